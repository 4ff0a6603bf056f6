//! Runs the commands of sed on a text.

use super::UNSUPPORTED;
use super::script::{Action, Address, Command, Pattern, Substitution};
use crate::matcher::Matcher;
use crate::work::Work;
use crate::{Run, within_limit};
use std::mem::{swap, take};

/// The state of a command's address range.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Range {
    Waiting,
    /// With the line in which it began.
    Active(usize),
    Closed,
}

/// How the commands for a line end.
enum End {
    Print,
    Delete,
    /// `D`: they run again without a new line.
    Restart,
    Quit,
}

/// The pattern space or the hold space.
#[derive(Clone, Default)]
struct Space {
    text: String,
    /// Whether it is a last line that has no newline.
    is_open: bool,
}

struct Editor<'a> {
    input: &'a str,
    number: usize,
    line: Space,
    hold: Space,
    /// The text of `a` commands, which follows the line.
    appended: Option<String>,
    has_replaced: bool,
    /// For each command, whether it has put text into the output.
    has_edited: Vec<bool>,
    last_pattern: Option<&'a Matcher>,
    is_quiet: bool,
    output: Space,
    work: &'a Work,
}

impl Space {
    fn append(&mut self, other: &Space) {
        self.text.extend(["\n", &other.text]);
        self.is_open = other.is_open;
    }

    /// Writes a text. A line without a newline gets one if more follows.
    fn write(&mut self, text: &str) {
        self.text.extend([if take(&mut self.is_open) { "\n" } else { "" }, text]);
    }

    fn write_line(&mut self, text: &str, is_open: bool) {
        self.write(text);
        self.text.extend((!is_open).then_some('\n'));
        self.is_open = is_open;
    }
}

impl<'a> Editor<'a> {
    fn print(&mut self) {
        self.output.write_line(&self.line.text, self.line.is_open);
    }

    fn print_unless_quiet(&mut self) {
        if !self.is_quiet {
            self.print();
        }
    }

    fn flush(&mut self) {
        if let Some(text) = self.appended.take() {
            self.output.write(&text);
        }
    }

    /// Appends the next line of the input to the pattern space.
    fn read(&mut self) {
        self.flush();
        let split = self.input.split_once('\n');
        let (line, rest) = split.unwrap_or((self.input, ""));
        self.line.text += line;
        self.line.is_open = split.is_none();
        (self.input, self.number, self.has_replaced) = (rest, self.number + 1, false);
    }

    fn matcher(&mut self, pattern: &'a Pattern) -> Run<&'a Matcher> {
        self.last_pattern = pattern.as_ref().or(self.last_pattern);
        Ok(self.last_pattern.ok_or(UNSUPPORTED)?)
    }

    fn is_at(&mut self, address: &'a Address) -> Run<bool> {
        Ok(match address {
            Address::Number(number) | Address::Following(number) => self.number == *number,
            Address::Step(first, step) => self.number.checked_sub(*first).is_some_and(|n| n % step == 0),
            Address::Last => self.input.is_empty(),
            Address::Like(pattern) => self.matcher(pattern)?.is_match(&self.line.text, self.work)?,
        })
    }

    fn selects(&mut self, command: &'a Command, range: &mut Range) -> Run<bool> {
        let Some(from) = &command.from else { return Ok(true) };
        let Some(to) = &command.to else { return self.is_at(from) };
        let (began, is_new) = match (*range, from) {
            (Range::Active(began), _) => (began, false),
            (Range::Waiting, Address::Number(0)) => (0, false),
            // The first line of the range may have been skipped.
            (Range::Waiting, Address::Number(first)) if self.number >= *first => (self.number, true),
            (_, Address::Number(_)) => return Ok(false),
            _ if self.is_at(from)? => (self.number, true),
            _ => return Ok(false),
        };
        let (is_last, is_selected) = match to {
            Address::Number(last) => {
                (self.number >= *last, self.number <= *last || self.is_at(from)? && is_new)
            }
            Address::Following(count) => (self.number - began >= *count, true),
            Address::Like(_) if is_new => (false, true),
            _ => (self.is_at(to)?, true),
        };
        *range = if is_last { Range::Closed } else { Range::Active(began) };
        Ok(is_selected)
    }

    fn substitute(&mut self, command: &'a Substitution, at: usize) -> Run<()> {
        let (old, (first, last)) = (self.matcher(&command.old)?, command.matches);
        if command.new.last_group() >= old.groups() {
            return Err(UNSUPPORTED.into());
        }
        let all = old.find_all(&self.line.text, last, self.work)?;
        if all.len() >= first {
            self.line.text = command.new.apply(&self.line.text, &all[first - 1..], self.work)?;
            (self.has_replaced, self.has_edited[at]) = (true, true);
            if command.prints {
                self.print();
            }
        }
        Ok(())
    }

    /// Runs a command that is only a letter.
    fn plain(&mut self, letter: char) -> Option<End> {
        match letter {
            'p' => self.print(),
            'P' => match self.line.text.split_once('\n') {
                Some((first, _)) => self.output.write_line(first, false),
                None => self.print(),
            },
            'd' => return Some(End::Delete),
            'D' => {
                let Some(at) = self.line.text.find('\n') else { return Some(End::Delete) };
                self.line.text.drain(..=at);
                return Some(End::Restart);
            }
            'n' | 'N' if self.input.is_empty() => return Some(End::Print),
            'n' => {
                self.print_unless_quiet();
                self.line.text.clear();
                self.read();
            }
            'N' => {
                self.line.text.push('\n');
                self.read();
            }
            'g' => self.line = self.hold.clone(),
            'G' => self.line.append(&self.hold),
            'h' => self.hold = self.line.clone(),
            'H' => self.hold.append(&self.line),
            'x' => swap(&mut self.line, &mut self.hold),
            'z' => self.line.text.clear(),
            '=' => self.output.write_line(&self.number.to_string(), false),
            'q' => {
                self.print_unless_quiet();
                self.output.write(&self.appended.take().unwrap_or_default());
                return Some(End::Quit);
            }
            _ => return Some(End::Quit),
        }
        None
    }

    /// Runs the commands for one line.
    fn cycle(&mut self, commands: &'a [Command], ranges: &mut [Range]) -> Run<End> {
        let mut at = 0;
        while let Some(command) = commands.get(at) {
            let held = self.line.text.len() + self.hold.text.len();
            within_limit(held.max(self.output.text.len() + self.appended.as_ref().map_or(0, String::len)))?;
            self.work.spend(4 + held / 64)?;
            let is_selected = self.selects(command, &mut ranges[at])? != command.is_negated;
            let is_in_range = matches!(ranges[at], Range::Active(_));
            self.has_edited[at] |= is_selected && matches!(command.action, Action::Text(..));
            at += 1;
            match &command.action {
                Action::Block(end) if !is_selected => at = *end,
                _ if !is_selected => {}
                Action::Block(_) => {}
                Action::Plain(letter) => {
                    if let Some(end) = self.plain(*letter) {
                        return Ok(end);
                    }
                }
                Action::Text('a', text) => self.appended.get_or_insert_default().push_str(text),
                Action::Text('i', text) => self.output.write(text),
                Action::Text(_, text) => {
                    if !is_in_range {
                        self.output.write(text);
                    }
                    return Ok(End::Delete);
                }
                Action::Jump(letter, target) => {
                    if *letter == 'b' || take(&mut self.has_replaced) == (*letter == 't') {
                        at = *target;
                    }
                }
                Action::Substitute(command) => self.substitute(command, at - 1)?,
                Action::Transliterate(map) => {
                    self.work.spend(self.line.text.len())?;
                    self.line.text = self.line.text.chars().map(|c| *map.get(&c).unwrap_or(&c)).collect();
                }
            }
        }
        Ok(End::Print)
    }
}

/// What sed made of a text.
pub struct Edited {
    pub text: String,
    /// An `s`, `a`, `i` or `c` of the script matched no line.
    pub has_missed: bool,
}

/// Runs the commands on a text.
pub fn edit(commands: &[Command], input: &str, is_quiet: bool, work: &Work) -> Run<Edited> {
    let mut editor = Editor {
        input,
        number: 0,
        line: Space::default(),
        hold: Space::default(),
        appended: None,
        has_replaced: false,
        has_edited: vec![false; commands.len()],
        last_pattern: None,
        is_quiet,
        output: Space::default(),
        work,
    };
    let (mut ranges, mut end) = (vec![Range::Waiting; commands.len()], End::Delete);
    loop {
        match end {
            End::Restart => {}
            End::Quit => break,
            _ if editor.input.is_empty() => {
                editor.flush();
                break;
            }
            _ => {
                editor.line.text.clear();
                editor.read();
            }
        }
        end = editor.cycle(commands, &mut ranges)?;
        if matches!(end, End::Print) {
            editor.print_unless_quiet();
        }
    }
    within_limit(editor.output.text.len())?;
    let adds_text = |command: &Command| matches!(command.action, Action::Substitute(_) | Action::Text(..));
    let has_missed = commands
        .iter()
        .zip(&editor.has_edited)
        .any(|(command, has_edited)| adds_text(command) && !has_edited);
    Ok(Edited { text: editor.output.text, has_missed })
}
