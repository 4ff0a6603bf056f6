//! Lua's patterns.

use crate::lua::Fault;
use crate::store::float::is_space;
use smallvec::SmallVec;

const CAPTURES_MAX: usize = 32;
/// How deep the parts of a pattern may call each other, and how much may be tried before it is given up: a hostile pattern would never end.
const DEPTH_MAX: u32 = 200;
const STEPS_MAX: u64 = 50_000_000;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Capture {
    Open(usize),
    Text(usize, usize),
    /// `()`: where it stands.
    Position(usize),
}

pub(super) type Captures = SmallVec<[Capture; 2]>;

type Matched = Result<Option<usize>, Fault>;

/// A search of a pattern in a text.
pub(super) struct Matcher<'a> {
    text: &'a [u8],
    pattern: &'a [u8],
    pub captures: Captures,
    depth: u32,
    pub steps: u64,
}

fn malformed(why: &str) -> Fault {
    Fault::new(why)
}

impl<'a> Matcher<'a> {
    /// The `^` at the beginning of a pattern is not part of it.
    pub fn new(text: &'a [u8], pattern: &'a [u8]) -> Matcher<'a> {
        let end = pattern.iter().position(|byte| *byte == 0).unwrap_or(pattern.len());
        Matcher { text, pattern: &pattern[..end], captures: Captures::new(), depth: 0, steps: 0 }
    }

    /// The end of the match that begins here, if one does.
    pub fn match_at(&mut self, at: usize) -> Matched {
        self.captures.clear();
        self.depth = 0;
        self.go(at, 0)
    }

    fn byte(&self, at: usize) -> Option<u8> {
        self.pattern.get(at).copied()
    }

    /// The pattern from `p` on, at `s`.
    fn go(&mut self, s: usize, p: usize) -> Matched {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return Err(malformed("pattern too complex"));
        }
        let matched = self.follow(s, p);
        self.depth -= 1;
        matched
    }

    fn follow(&mut self, mut s: usize, mut p: usize) -> Matched {
        loop {
            self.steps += 1;
            if self.steps > STEPS_MAX {
                return Err(malformed("pattern too complex"));
            }
            match (self.byte(p), self.byte(p + 1)) {
                (None, _) => return Ok(Some(s)),
                (Some(b'('), Some(b')')) => return self.with_capture(Capture::Position(s), s, p + 2),
                (Some(b'('), _) => return self.with_capture(Capture::Open(s), s, p + 1),
                (Some(b')'), _) => return self.close(s, p + 1),
                (Some(b'$'), None) => return Ok((s == self.text.len()).then_some(s)),
                (Some(b'%'), Some(b'b')) => match self.balanced(s, p + 2)? {
                    Some(end) => (s, p) = (end, p + 4),
                    None => return Ok(None),
                },
                (Some(b'%'), Some(b'f')) => {
                    p += 2;
                    if self.byte(p) != Some(b'[') {
                        return Err(malformed("missing '[' after '%f' in pattern"));
                    }
                    let end = self.class_end(p)?;
                    let before = s.checked_sub(1).map_or(0, |before| self.text[before]);
                    let here = self.text.get(s).copied().unwrap_or(0);
                    if self.in_set(before, p, end - 1) || !self.in_set(here, p, end - 1) {
                        return Ok(None);
                    }
                    p = end;
                }
                (Some(b'%'), Some(digit @ b'0'..=b'9')) => {
                    let number = usize::from(digit).wrapping_sub(usize::from(b'1'));
                    let Some(Capture::Text(from, to)) = self.captures.get(number).copied() else {
                        return match self.captures.get(number) {
                            Some(Capture::Position(_)) => Ok(None),
                            _ => Err(malformed("invalid capture index")),
                        };
                    };
                    if !self.text[s..].starts_with(&self.text[from..to]) {
                        return Ok(None);
                    }
                    (s, p) = (s + to - from, p + 2);
                }
                _ => {
                    let end = self.class_end(p)?;
                    let fits = self.fits(s, p, end);
                    match self.byte(end) {
                        Some(b'?') => {
                            if fits && let Some(matched) = self.go(s + 1, end + 1)? {
                                return Ok(Some(matched));
                            }
                            p = end + 1;
                        }
                        Some(b'*') => return self.most(s, p, end),
                        Some(b'+') => return if fits { self.most(s + 1, p, end) } else { Ok(None) },
                        Some(b'-') => return self.least(s, p, end),
                        _ if !fits => return Ok(None),
                        _ => (s, p) = (s + 1, end),
                    }
                }
            }
        }
    }

    fn with_capture(&mut self, capture: Capture, s: usize, p: usize) -> Matched {
        if self.captures.len() >= CAPTURES_MAX {
            return Err(malformed("too many captures"));
        }
        self.captures.push(capture);
        let level = self.captures.len();
        let matched = self.go(s, p)?;
        if matched.is_none() {
            self.captures.truncate(level - 1);
        }
        Ok(matched)
    }

    fn close(&mut self, s: usize, p: usize) -> Matched {
        let open = self.captures.iter().rposition(|capture| matches!(capture, Capture::Open(_)));
        let Some(number) = open else { return Err(malformed("invalid pattern capture")) };
        let was = self.captures[number];
        if let Capture::Open(from) = was {
            self.captures[number] = Capture::Text(from, s);
        }
        let matched = self.go(s, p)?;
        if matched.is_none() {
            self.captures[number] = was;
        }
        Ok(matched)
    }

    /// As often as possible, then less and less.
    fn most(&mut self, s: usize, p: usize, end: usize) -> Matched {
        let mut count = 0;
        while self.fits(s + count, p, end) {
            count += 1;
        }
        self.steps += count as u64;
        loop {
            if let Some(matched) = self.go(s + count, end + 1)? {
                return Ok(Some(matched));
            }
            let Some(less) = count.checked_sub(1) else { return Ok(None) };
            count = less;
        }
    }

    /// As seldom as possible, then more and more.
    fn least(&mut self, mut s: usize, p: usize, end: usize) -> Matched {
        loop {
            if let Some(matched) = self.go(s, end + 1)? {
                return Ok(Some(matched));
            }
            if !self.fits(s, p, end) {
                return Ok(None);
            }
            s += 1;
        }
    }

    fn balanced(&self, s: usize, p: usize) -> Matched {
        let (Some(open), Some(close)) = (self.byte(p), self.byte(p + 1)) else {
            return Err(malformed("unbalanced pattern"));
        };
        if self.text.get(s) != Some(&open) {
            return Ok(None);
        }
        let mut depth = 1;
        for (at, &byte) in self.text.iter().enumerate().skip(s + 1) {
            if byte == close {
                depth -= 1;
                if depth == 0 {
                    return Ok(Some(at + 1));
                }
            } else if byte == open {
                depth += 1;
            }
        }
        Ok(None)
    }

    /// Where the class that begins at `p` ends: one character, an escape, or a set.
    fn class_end(&self, p: usize) -> Result<usize, Fault> {
        match self.byte(p) {
            Some(b'%') => {
                if self.byte(p + 1).is_none() {
                    return Err(malformed("malformed pattern (ends with '%')"));
                }
                Ok(p + 2)
            }
            Some(b'[') => {
                let mut at = p + 1 + usize::from(self.byte(p + 1) == Some(b'^'));
                loop {
                    // The first character is part of the set even if it is `]`.
                    let byte = self.byte(at).ok_or_else(|| malformed("malformed pattern (missing ']')"))?;
                    at += 1;
                    if byte == b'%' && self.byte(at).is_some() {
                        at += 1;
                    }
                    if self.byte(at) == Some(b']') {
                        return Ok(at + 1);
                    }
                }
            }
            _ => Ok(p + 1),
        }
    }

    fn fits(&self, s: usize, p: usize, end: usize) -> bool {
        let Some(&byte) = self.text.get(s) else { return false };
        match self.pattern[p] {
            b'.' => true,
            b'%' => in_class(byte, self.pattern[p + 1]),
            b'[' => self.in_set(byte, p, end - 1),
            other => byte == other,
        }
    }

    /// Whether a character is in the set between these brackets.
    fn in_set(&self, byte: u8, open: usize, close: usize) -> bool {
        let negated = self.byte(open + 1) == Some(b'^');
        let mut at = open + 1 + usize::from(negated);
        while at < close {
            let this = self.pattern[at];
            if this == b'%' {
                at += 1;
                if in_class(byte, self.pattern[at]) {
                    return !negated;
                }
            } else if self.pattern[at + 1] == b'-' && at + 2 < close {
                at += 2;
                if (this..=self.pattern[at]).contains(&byte) {
                    return !negated;
                }
            } else if this == byte {
                return !negated;
            }
            at += 1;
        }
        negated
    }
}

fn in_class(byte: u8, class: u8) -> bool {
    let is_in = match class.to_ascii_lowercase() {
        b'a' => byte.is_ascii_alphabetic(),
        b'c' => byte.is_ascii_control(),
        b'd' => byte.is_ascii_digit(),
        b'l' => byte.is_ascii_lowercase(),
        b'p' => byte.is_ascii_punctuation(),
        b's' => is_space(byte),
        b'u' => byte.is_ascii_uppercase(),
        b'w' => byte.is_ascii_alphanumeric(),
        b'x' => byte.is_ascii_hexdigit(),
        b'z' => byte == 0,
        _ => return class == byte,
    };
    is_in == class.is_ascii_lowercase()
}
