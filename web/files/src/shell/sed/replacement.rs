//! What the command `s` puts in the place of a match.

use crate::shell::escapes::sed_escape;
use crate::shell::{Run, within_limit};
use regex_lite::{Captures, Regex};

enum Item {
    Char(char),
    /// `\1`; 0 is the whole match.
    Group(usize),
    /// The letter of `\U`, `\L`, `\E`, `\u` or `\l`.
    Case(char),
}

/// The text between the second and the third delimiter.
pub struct Replacement(Vec<Item>);

impl Replacement {
    /// Reads it and its delimiter, and gives what follows. `old` has the groups that it can use.
    pub fn read<'a>(text: &'a str, delimiter: char, old: &Regex) -> Option<(Replacement, &'a str)> {
        let (mut items, mut chars) = (Vec::new(), text.chars());
        loop {
            let c = chars.next().filter(|c| *c != '\n')?;
            let rest = chars.as_str();
            items.push(match c {
                _ if c == delimiter => return Some((Replacement(items), rest)),
                '&' => Item::Group(0),
                '\\' => match chars.next()? {
                    c if c == delimiter => Item::Char(c),
                    c @ '0'..='9' => {
                        Item::Group(Some(c as usize - '0' as usize).filter(|&n| n < old.captures_len())?)
                    }
                    c @ ('U' | 'L' | 'E' | 'u' | 'l') => Item::Case(c),
                    _ => {
                        let (c, rest) = sed_escape(rest)?;
                        chars = rest.chars();
                        Item::Char(c)
                    }
                },
                _ => Item::Char(c),
            });
        }
    }

    fn write(&self, groups: &Captures<'_>, out: &mut String) -> Run<()> {
        let (mut lasting, mut once, mut buffer) = ('E', None, [0; 4]);
        for item in &self.0 {
            let text = match *item {
                Item::Char(c) => c.encode_utf8(&mut buffer),
                Item::Group(number) => groups.get(number).map_or("", |group| group.as_str()),
                Item::Case(letter) => {
                    if letter.is_lowercase() {
                        once = Some(letter)
                    } else {
                        lasting = letter
                    }
                    ""
                }
            };
            for c in text.chars() {
                match once.take().unwrap_or(lasting) {
                    'U' | 'u' => out.extend(c.to_uppercase()),
                    'L' | 'l' => out.extend(c.to_lowercase()),
                    _ => out.push(c),
                }
            }
            within_limit(out.len())?;
        }
        Ok(())
    }

    /// A line with it in the place of the first match, or of all.
    pub fn apply(&self, old: &Regex, line: &str, everywhere: bool) -> Run<String> {
        let (mut out, mut end) = (String::new(), 0);
        for (count, groups) in
            old.captures_iter(line).take(if everywhere { usize::MAX } else { 1 }).enumerate()
        {
            let Some(found) = groups.get(0) else { break };
            within_limit(count.saturating_mul(self.0.len()))?;
            out += &line[end..found.start()];
            self.write(&groups, &mut out)?;
            end = found.end();
        }
        Ok(out + &line[end..])
    }
}
