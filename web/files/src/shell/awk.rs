//! The part of awk that picks lines and fields: conditions, `print` and `exit`.

use super::escapes::{Escapes, unescaped};
use super::options::Options;
use super::pattern::{lines, regex};

use super::syntax::is_name_char;
use super::{Run, within_limit};
use regex_lite::Regex;

enum Value {
    Text(String),
    /// `$1`; 0 is the whole line.
    Field(usize),
    LastField,
    FieldCount,
    LineNumber,
}

enum Test {
    Like(Value, Regex),
    Compare(Value, &'static str, Value),
}

/// A condition and what is done where it holds.
struct Rule {
    /// Alternatives, each of tests that must all give the value beside them.
    condition: Vec<Vec<(Test, bool)>>,
    /// Each `print`.
    prints: Vec<Vec<Value>>,
    exits: bool,
}

/// The text up to a delimiter that has no backslash before it, and what follows the delimiter.
fn delimited(text: &str, delimiter: char) -> Option<(String, &str)> {
    let (mut inside, mut chars) = (String::new(), text.chars());
    loop {
        match chars.next()? {
            c if c == delimiter => return Some((inside, chars.as_str())),
            '\\' => match chars.next()? {
                c if c == delimiter => inside.push(c),
                c => inside.extend(['\\', c]),
            },
            c => inside.push(c),
        }
    }
}

/// A program while it is read. `None` stands for anything that is not understood.
struct Reader<'a> {
    rest: &'a str,
    variables: Vec<(&'a str, &'a str)>,
}

impl Reader<'_> {
    fn eat(&mut self, text: &str) -> bool {
        let found = self.rest.trim_start().strip_prefix(text);
        self.rest = found.unwrap_or(self.rest);
        found.is_some()
    }

    fn is_at(&self, signs: &[char]) -> bool {
        self.rest.trim_start().chars().next().is_none_or(|c| signs.contains(&c))
    }

    fn up_to(&mut self, delimiter: char) -> Option<String> {
        let (text, rest) = delimited(self.rest, delimiter)?;
        self.rest = rest;
        Some(text)
    }

    fn value(&mut self) -> Option<Value> {
        if self.eat("\"") {
            return Some(Value::Text(unescaped(&self.up_to('"')?, Escapes::C)));
        }
        let is_field = self.eat("$");
        let rest = self.rest.trim_start();
        let (name, rest) = rest.split_at(rest.find(|c| !is_name_char(c)).unwrap_or(rest.len()));
        self.rest = rest;
        Some(match (is_field, name, name.parse()) {
            (_, "", _) => return None,
            (true, "NF", _) => Value::LastField,
            (true, _, number) => Value::Field(number.ok()?),
            (_, "NF", _) => Value::FieldCount,
            (_, "NR", _) => Value::LineNumber,
            (_, _, Ok(_)) => Value::Text(name.to_owned()),
            _ => Value::Text(self.variables.iter().find(|(other, _)| *other == name)?.1.to_owned()),
        })
    }

    fn pattern(&mut self) -> Option<Regex> {
        let text = match self.eat("/") {
            true => self.up_to('/')?,
            false => self
                .value()
                .and_then(|value| if let Value::Text(text) = value { Some(text) } else { None })?,
        };
        regex(&text, false).ok()
    }

    fn test(&mut self) -> Option<(Test, bool)> {
        let wanted = !self.eat("!");
        if self.is_at(&['/']) {
            return Some((Test::Like(Value::Field(0), self.pattern()?), wanted));
        }
        let left = self.value()?;
        Some(match ["!~", "~", "==", "!=", "<=", ">=", "<", ">"].into_iter().find(|sign| self.eat(sign))? {
            sign @ ("~" | "!~") => (Test::Like(left, self.pattern()?), wanted == (sign == "~")),
            sign => (Test::Compare(left, sign, self.value()?), wanted),
        })
    }

    fn rule(&mut self) -> Option<Rule> {
        let mut rule = Rule { condition: vec![Vec::new()], prints: Vec::new(), exits: false };
        while !self.is_at(&['{', ';']) {
            if self.eat("||") {
                rule.condition.push(Vec::new());
            }
            self.eat("&&");
            rule.condition.last_mut()?.push(self.test()?);
        }
        if !self.eat("{") {
            rule.prints.push(vec![Value::Field(0)]);
            return Some(rule);
        }
        while !self.eat("}") {
            if self.eat("exit") {
                rule.exits = true;
            } else if self.eat("print") {
                let mut values = Vec::new();
                while !self.is_at(&[';', '}']) {
                    values.push(if self.eat(",") { Value::Text(" ".into()) } else { self.value()? });
                }
                rule.prints.push(if values.is_empty() { vec![Value::Field(0)] } else { values });
            } else if !self.eat(";") {
                return None;
            }
        }
        Some(rule)
    }
}

/// A number such as `1.25`.
fn fraction(text: &str) -> Option<f64> {
    text.trim().parse().ok().filter(|_| !text.contains(char::is_alphabetic))
}

/// A line of the input.
struct Record<'a> {
    number: usize,
    line: &'a str,
    fields: Vec<&'a str>,
}

impl Record<'_> {
    fn get(&self, value: &Value) -> String {
        match value {
            Value::Text(text) => text.clone(),
            Value::Field(0) => self.line.to_owned(),
            Value::Field(at) => self.fields.get(at - 1).copied().unwrap_or_default().to_owned(),
            Value::LastField => self.fields.last().copied().unwrap_or_default().to_owned(),
            Value::FieldCount => self.fields.len().to_string(),
            Value::LineNumber => self.number.to_string(),
        }
    }

    fn passes(&self, test: &Test) -> bool {
        match test {
            Test::Like(value, pattern) => pattern.is_match(&self.get(value)),
            Test::Compare(left, sign, right) => {
                let (left, right) = (self.get(left), self.get(right));
                let order = match (left.trim().parse::<i64>(), right.trim().parse::<i64>()) {
                    (Ok(left), Ok(right)) => left.cmp(&right),
                    _ => match (fraction(&left), fraction(&right)) {
                        (Some(left), Some(right)) => left.total_cmp(&right),
                        _ => left.cmp(&right),
                    },
                };
                match *sign {
                    "!=" => order.is_ne(),
                    _ => sign.contains(if order.is_eq() {
                        '='
                    } else if order.is_lt() {
                        '<'
                    } else {
                        '>'
                    }),
                }
            }
        }
    }
}

/// What awk prints.
pub fn awk(options: &Options<'_>, program: &str, input: &str) -> Run<String> {
    options.only("awk", "F v")?;
    let mut reader = Reader {
        rest: program,
        variables: options.values("v").filter_map(|pair| pair.split_once('=')).collect(),
    };
    let mut rules = Vec::new();
    while !reader.is_at(&[]) {
        rules.push(reader.rule().ok_or("This program for `awk` is not understood. The check knows conditions and `print`, as in `awk '$3 ~ /master/ {print $1}'`.")?);
        reader.eat(";");
    }
    let separator = options.value("F").filter(|separator| *separator != " ");
    let separator = separator
        .map(|text| regex(&if text.len() == 1 { regex_lite::escape(text) } else { text.to_owned() }, false))
        .transpose()?;
    let mut out = String::new();
    for (number, line) in (1..).zip(lines(input)) {
        let fields = match &separator {
            Some(separator) => separator.split(line).collect(),
            None => line.split([' ', '\t']).filter(|field| !field.is_empty()).collect(),
        };
        let record = Record { number, line, fields };
        let holds = |all: &Vec<(Test, bool)>| all.iter().all(|(test, wanted)| record.passes(test) == *wanted);
        for rule in rules.iter().filter(|rule| rule.condition.iter().any(holds)) {
            for values in &rule.prints {
                for value in values {
                    out += &record.get(value);
                    within_limit(out.len())?;
                }
                out.push('\n');
            }
            if rule.exits {
                return Ok(out);
            }
        }
    }
    Ok(out)
}
