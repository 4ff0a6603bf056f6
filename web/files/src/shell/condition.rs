//! `test`, `[ … ]` and `[[ … ]]`.

use super::arithmetic::Arithmetic;
use super::pattern::{escape_glob, regex};
use super::posix::{Tool, translated};
use super::syntax::{Word, literal};
use super::variables::Variables;
use super::{Expand, Host, Run, UNKNOWN, shortened};

/// How many words a test has at the most. It also limits how deep one is nested.
const WORDS_MAX: usize = 200;
const NUMERIC: [&str; 6] = ["-eq", "-ne", "-lt", "-le", "-gt", "-ge"];
const TEXTUAL: [&str; 6] = ["=", "==", "!=", "=~", "<", ">"];

/// Whether a test has `-z` or `-n`.
pub fn asks_whether_set(words: &[Word]) -> bool {
    words.iter().any(|word| matches!(literal(word), "-z" | "-n"))
}

fn is_comparison(operator: &str) -> bool {
    NUMERIC.contains(&operator) || TEXTUAL.contains(&operator)
}

fn not_understood<T>(words: &[&str]) -> Run<T> {
    let test = shortened(&words.join(" "));
    Err(format!(
        "The test `{test}` is not understood. Compare two words, and put variables in double quotes."
    )
    .into())
}

/// Answers tests. An answer is `None` if it is not known.
pub trait Conditions: Host {
    /// `[[ … ]]`: words are not split, and the right side of `==` is a pattern.
    async fn extended_test(&mut self, words: &[Word]) -> Run {
        let outer = (self.is_testing, self.asks_whether_set);
        (self.is_testing, self.asks_whether_set) = (true, asks_whether_set(words));
        let args = self.operands(words).await;
        (self.is_testing, self.asks_whether_set) = outer;
        self.test(&args?, true)
    }

    async fn operands(&mut self, words: &[Word]) -> Run<Vec<String>> {
        let (mut args, mut before) = (Vec::new(), "");
        // One word more than a test can have is enough to refuse it.
        for word in words.iter().take(WORDS_MAX + 1) {
            let escape: fn(&str) -> String = match before {
                "=" | "==" | "!=" => escape_glob,
                "=~" => regex_lite::escape,
                _ => str::to_owned,
            };
            args.push(self.escaped(word, escape).await?);
            before = literal(word);
        }
        Ok(args)
    }

    /// The status of a test.
    fn test(&mut self, args: &[String], extended: bool) -> Run {
        let args: Vec<&str> = args.iter().map(String::as_str).collect();
        let answer =
            if args.len() > WORDS_MAX { not_understood(&args) } else { self.answer(&args, extended) };
        Ok(answer?.map_or(UNKNOWN, |holds| i32::from(!holds)))
    }

    fn answer(&mut self, args: &[&str], extended: bool) -> Run<Option<bool>> {
        if args.len() < 3 || (args.len() == 3 && is_comparison(args[1])) {
            return self.term(args, extended);
        }
        let (or, and) = if extended { ("||", "&&") } else { ("-o", "-a") };
        for (sign, decides) in [(or, true), (and, false)] {
            let mut open = 0;
            let is_sign = |arg: &&str| {
                open += i32::from(*arg == "(") - i32::from(*arg == ")");
                open == 0 && *arg == sign
            };
            let parts: Vec<&[&str]> = args.split(is_sign).collect();
            if parts.len() == 1 {
                continue;
            }
            let mut all = Some(!decides);
            for part in parts {
                match self.answer(part, extended)? {
                    Some(holds) if holds == decides => return Ok(Some(decides)),
                    other => all = all.and(other),
                }
            }
            return Ok(all);
        }
        match args {
            ["!", rest @ ..] => Ok(self.answer(rest, extended)?.map(|holds| !holds)),
            ["(", inside @ .., ")"] => self.answer(inside, extended),
            _ => self.term(args, extended),
        }
    }

    fn term(&mut self, term: &[&str], extended: bool) -> Run<Option<bool>> {
        if let [left, "=~", right] = term
            && extended
        {
            self.spend(left.len().saturating_mul(right.len() / 16))?;
        }
        Ok(Some(match *term {
            _ if term.iter().any(|word| Self::is_unknown(word)) => return Ok(None),
            [] => false,
            [text] | ["-n", text] => !text.is_empty(),
            ["-z" | "!", text] => text.is_empty(),
            ["-v", name] => self.element(name, 0).is_some(),
            // A variable without quotes was empty. The shell complains, and the test fails.
            [operator, _] if is_comparison(operator) => false,
            [operator, path] if operator.len() == 2 && operator.starts_with('-') => {
                return self.test_file(operator, path);
            }
            [left, operator @ ("=" | "==" | "!="), right] => {
                if left.strip_suffix('\r') == Some(right) {
                    self.compared_carriage_return();
                }
                (if extended { self.is_like(right, left)? } else { left == right }) == (operator != "!=")
            }
            [left, "<", right] => left < right,
            [left, ">", right] => left > right,
            [left, "=~", right] => {
                let groups = regex(&translated(right, Tool::Bash, true)?, false)?.captures(left);
                let texts = groups
                    .iter()
                    .flat_map(|groups| groups.iter())
                    .map(|group| group.map_or("", |group| group.as_str()));
                self.set("BASH_REMATCH", texts.map(str::to_owned).collect())?;
                groups.is_some()
            }
            [left, operator, right] if NUMERIC.contains(&operator) => {
                if [left, right].iter().any(|name| {
                    extended && self.element(name, 0).is_some_and(|value| Self::is_unknown(&value))
                }) {
                    return Ok(None);
                }
                let (Some(left), Some(right)) =
                    (self.compared(left, extended), self.compared(right, extended))
                else {
                    return Ok(Some(false));
                };
                match operator {
                    "-eq" => left == right,
                    "-ne" => left != right,
                    "-lt" => left < right,
                    "-le" => left <= right,
                    "-gt" => left > right,
                    _ => left >= right,
                }
            }
            _ => return not_understood(term),
        }))
    }

    /// A side of `-eq` and its like. In `[[ ]]` it is an expression.
    fn compared(&mut self, text: &str, extended: bool) -> Option<i64> {
        if text.ends_with('\r') {
            self.compared_carriage_return();
        }
        if extended { self.evaluate(text).ok() } else { text.trim_matches(' ').parse().ok() }
    }
}

impl<H: Host> Conditions for H {}
