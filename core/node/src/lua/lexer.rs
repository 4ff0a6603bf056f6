//! From text to words.

use super::strings::Strings;
use super::value::StrId;
use crate::store::float::strtod;

/// A word of the language.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Token {
    /// A keyword or a sign, as it is written.
    Word(&'static str),
    /// A character that means nothing.
    Stray(u8),
    Name(StrId),
    Text(StrId),
    Number(f64),
    End,
}

const KEYWORDS: [&str; 21] = [
    "and", "break", "do", "else", "elseif", "end", "false", "for", "function", "if", "in", "local", "nil",
    "not", "or", "repeat", "return", "then", "true", "until", "while",
];

/// The longer ones first.
const SIGNS: [&str; 26] = [
    "...", "..", "==", "~=", "<=", ">=", "+", "-", "*", "/", "%", "^", "#", "<", ">", "=", "(", ")", "{",
    "}", "[", "]", ";", ":", ",", ".",
];

/// Why a text is no program: the message without its place, and the line.
pub(super) struct Bad {
    pub line: u32,
    pub message: Vec<u8>,
}

pub(super) struct Lexer<'a> {
    text: &'a [u8],
    at: usize,
    pub line: u32,
    /// The line on which the word before the current one ended.
    pub last_line: u32,
    pub token: Token,
    /// The current word for a message.
    shown: Vec<u8>,
    ahead: Option<(Token, Vec<u8>, u32)>,
    pub strings: &'a mut Strings,
}

impl<'a> Lexer<'a> {
    /// Begins before the first word.
    pub fn new(text: &'a [u8], strings: &'a mut Strings) -> Lexer<'a> {
        let at = if text.first() == Some(&b'#') { end_of_line(text, 0) } else { 0 };
        Lexer { text, at, line: 1, last_line: 1, token: Token::End, shown: Vec::new(), ahead: None, strings }
    }

    /// Goes to the next word.
    pub fn advance(&mut self) -> Result<(), Bad> {
        self.last_line = self.line;
        if let Some((token, shown, line)) = self.ahead.take() {
            (self.token, self.shown, self.line) = (token, shown, line);
            return Ok(());
        }
        self.token = self.read()?;
        Ok(())
    }

    /// The word after the current one.
    pub fn peek(&mut self) -> Result<Token, Bad> {
        let (line, shown) = (self.line, std::mem::take(&mut self.shown));
        let token = self.read()?;
        let shown = std::mem::replace(&mut self.shown, shown);
        self.ahead = Some((token, shown, std::mem::replace(&mut self.line, line)));
        Ok(token)
    }

    /// An error at the current word.
    pub fn bad_word(&self, message: &str) -> Bad {
        let near: &[u8] = match &self.token {
            Token::Word(word) => word.as_bytes(),
            Token::End => b"<eof>",
            _ => &self.shown,
        };
        self.bad_near(message, near)
    }

    fn bad_near(&self, message: &str, near: &[u8]) -> Bad {
        Bad { line: self.line, message: [message.as_bytes(), b" near '", near, b"'"].concat() }
    }

    /// An error that names no word.
    pub fn bad(&self, message: String) -> Bad {
        Bad { line: self.line, message: message.into_bytes() }
    }

    fn current(&self) -> Option<u8> {
        self.text.get(self.at).copied()
    }

    /// Steps over a line's end, which may be two characters.
    fn new_line(&mut self) {
        let first = self.current();
        self.at += 1;
        if matches!((first, self.current()), (Some(b'\n'), Some(b'\r')) | (Some(b'\r'), Some(b'\n'))) {
            self.at += 1;
        }
        self.line += 1;
    }

    fn read(&mut self) -> Result<Token, Bad> {
        loop {
            let Some(byte) = self.current() else { return Ok(Token::End) };
            match byte {
                b'\n' | b'\r' => self.new_line(),
                b' ' | b'\t' | 0x0b | 0x0c => self.at += 1,
                b'-' if self.text[self.at..].starts_with(b"--") => self.comment()?,
                b'[' => match self.bracket_level() {
                    Some(level) => return self.long_text(level, "string").map(Token::Text),
                    None if self.text.get(self.at + 1) == Some(&b'=') => {
                        let end = self.text[self.at + 1..].iter().take_while(|byte| **byte == b'=').count();
                        let near = &self.text[self.at..=self.at + end];
                        return Err(self.bad_near("invalid long string delimiter", near));
                    }
                    None => return Ok(self.sign()),
                },
                b'"' | b'\'' => return self.quoted(byte).map(Token::Text),
                b'.' if self.text.get(self.at + 1).is_some_and(u8::is_ascii_digit) => return self.number(),
                b'0'..=b'9' => return self.number(),
                b'a'..=b'z' | b'A'..=b'Z' | b'_' => return Ok(self.name()),
                _ => return Ok(self.sign()),
            }
        }
    }

    fn sign(&mut self) -> Token {
        let rest = &self.text[self.at..];
        if let Some(sign) = SIGNS.iter().find(|sign| rest.starts_with(sign.as_bytes())) {
            self.at += sign.len();
            return Token::Word(sign);
        }
        self.at += 1;
        let byte = rest[0];
        self.shown = if byte.is_ascii_control() { format!("char({byte})").into_bytes() } else { vec![byte] };
        Token::Stray(byte)
    }

    fn name(&mut self) -> Token {
        let rest = &self.text[self.at..];
        let len = rest.iter().take_while(|byte| byte.is_ascii_alphanumeric() || **byte == b'_').count();
        let name = &rest[..len];
        self.at += len;
        if let Some(keyword) = KEYWORDS.iter().find(|keyword| keyword.as_bytes() == name) {
            return Token::Word(keyword);
        }
        self.shown = name.to_vec();
        Token::Name(self.strings.intern(name))
    }

    fn number(&mut self) -> Result<Token, Bad> {
        let begin = self.at;
        while self.current().is_some_and(|byte| byte.is_ascii_digit() || byte == b'.') {
            self.at += 1;
        }
        if self.current().is_some_and(|byte| matches!(byte, b'e' | b'E')) {
            self.at += 1;
            if self.current().is_some_and(|byte| matches!(byte, b'+' | b'-')) {
                self.at += 1;
            }
        }
        while self.current().is_some_and(|byte| byte.is_ascii_alphanumeric() || byte == b'_') {
            self.at += 1;
        }
        let text = &self.text[begin..self.at];
        self.shown = text.to_vec();
        to_number(text).map(Token::Number).ok_or_else(|| self.bad_near("malformed number", text))
    }

    /// How many `=` stand between the brackets that open a long text; none if this is no such text.
    fn bracket_level(&self) -> Option<usize> {
        let rest = &self.text[self.at + 1..];
        let level = rest.iter().take_while(|byte| **byte == b'=').count();
        (rest.get(level) == Some(&b'[')).then_some(level)
    }

    fn comment(&mut self) -> Result<(), Bad> {
        self.at += 2;
        if self.current() == Some(b'[')
            && let Some(level) = self.bracket_level()
        {
            self.long_text(level, "comment")?;
        } else {
            self.at = end_of_line(self.text, self.at);
        }
        Ok(())
    }

    fn long_text(&mut self, level: usize, what: &str) -> Result<StrId, Bad> {
        let close = [b"]", "=".repeat(level).as_bytes(), b"]"].concat();
        self.at += level + 2;
        if matches!(self.current(), Some(b'\n' | b'\r')) {
            self.new_line();
        }
        let mut text = Vec::new();
        loop {
            match self.current() {
                None => return Err(self.bad_near(&format!("unfinished long {what}"), b"<eof>")),
                Some(b'\n' | b'\r') => {
                    text.push(b'\n');
                    self.new_line();
                }
                Some(b']') if self.text[self.at..].starts_with(&close) => {
                    self.at += close.len();
                    self.shown = [b"[", &close[1..close.len() - 1], b"[", &text[..], &close].concat();
                    return Ok(self.strings.intern(&text));
                }
                Some(b'[') if level == 0 && self.bracket_level() == Some(0) => {
                    return Err(self.bad_near("nesting of [[...]] is deprecated", b"["));
                }
                Some(byte) => {
                    text.push(byte);
                    self.at += 1;
                }
            }
        }
    }

    fn quoted(&mut self, quote: u8) -> Result<StrId, Bad> {
        self.at += 1;
        let mut text = vec![quote];
        loop {
            match self.current() {
                None => return Err(self.bad_near("unfinished string", b"<eof>")),
                Some(b'\n' | b'\r') => return Err(self.bad_near("unfinished string", &text)),
                Some(b'\\') => {
                    self.at += 1;
                    self.escape(&mut text)?;
                }
                Some(byte) => {
                    text.push(byte);
                    self.at += 1;
                    if byte == quote {
                        let id = self.strings.intern(&text[1..text.len() - 1]);
                        self.shown = text;
                        return Ok(id);
                    }
                }
            }
        }
    }

    fn escape(&mut self, text: &mut Vec<u8>) -> Result<(), Bad> {
        let Some(byte) = self.current() else { return Ok(()) };
        let meant = match byte {
            b'a' => 7,
            b'b' => 8,
            b'f' => 12,
            b'n' => b'\n',
            b'r' => b'\r',
            b't' => b'\t',
            b'v' => 11,
            b'\n' | b'\r' => {
                text.push(b'\n');
                self.new_line();
                return Ok(());
            }
            b'0'..=b'9' => {
                let digits = self.text[self.at..].iter().take(3).take_while(|byte| byte.is_ascii_digit());
                let (len, code) =
                    digits.fold((0, 0), |(len, code), digit| (len + 1, code * 10 + u32::from(digit - b'0')));
                self.at += len;
                let code =
                    u8::try_from(code).map_err(|_| self.bad_near("escape sequence too large", text))?;
                text.push(code);
                return Ok(());
            }
            other => other,
        };
        text.push(meant);
        self.at += 1;
        Ok(())
    }
}

fn end_of_line(text: &[u8], from: usize) -> usize {
    let rest = &text[from..];
    from + rest.iter().position(|byte| matches!(byte, b'\n' | b'\r')).unwrap_or(rest.len())
}

/// The number that a text is from end to end, white space around it allowed (`luaO_str2d`).
pub(super) fn to_number(text: &[u8]) -> Option<f64> {
    // What C reads ends at a zero byte.
    if text.contains(&0) {
        return None;
    }
    let (number, len) = strtod(text);
    let rest = &text[len..];
    (len > 0 && rest.iter().all(|byte| matches!(byte, b' ' | b'\t'..=b'\r'))).then_some(number)
}
