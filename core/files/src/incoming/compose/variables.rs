//! `${NAME}` in a docker-compose.yml, and the files that say what it is.

use vitrine_collections::{OrdMap, OrdSet};

/// How deep a default may hold further variables.
const DEPTH_MAX: u32 = 8;
/// How long a text may get through its variables, in bytes.
const LEN_MAX: usize = 1 << 20;
/// How many bytes variables may put into one file.
const ADDED_LEN_MAX: usize = 16 << 20;

/// Variables by name.
#[derive(Clone, Debug, Default)]
pub(super) struct Variables {
    pub values: OrdMap<String, String>,
    /// Those that were used and are not set.
    pub unset: OrdSet<String>,
    /// Those of them without which Docker does not start: `${NAME:?error}`.
    pub required: OrdSet<String>,
    added_len: usize,
}

/// Takes a value from the lines of an .env file. Gives it without quotes, and whether variables in it count.
fn take_value(rest: &mut &str) -> (String, bool) {
    let text = rest.trim_start_matches([' ', '\t']);
    let Some(quote) = text.chars().next().filter(|c| "\"'".contains(*c)) else {
        let (line, after) = rest.split_once('\n').unwrap_or((rest, ""));
        *rest = after;
        return (line.split(" #").next().unwrap_or_default().trim().to_owned(), true);
    };
    let (mut value, mut chars) = (String::new(), text[1..].chars());
    while let Some(c) = chars.next().filter(|c| *c != quote) {
        match (c, if c == '\\' { chars.next() } else { None }) {
            (_, None) => value.push(c),
            (_, Some(next)) if next == quote => value.push(next),
            (_, Some('n')) if quote == '"' => value.push('\n'),
            (_, Some('t')) if quote == '"' => value.push('\t'),
            (_, Some('\\')) if quote == '"' => value.push('\\'),
            (_, Some('$')) if quote == '"' => value.push_str("$$"),
            (_, Some(next)) => value.extend([c, next]),
        }
    }
    *rest = chars.as_str().split_once('\n').map_or("", |(_, after)| after);
    (value, quote == '"')
}

impl Variables {
    /// Variables with these values.
    pub fn new(values: impl IntoIterator<Item = (String, String)>) -> Variables {
        Variables { values: values.into_iter().collect(), ..Variables::default() }
    }

    /// The lines of an .env file: `NAME=value`, with quotes and comments. A value may use these variables, and those above it.
    pub fn parse_env(&self, text: &str) -> Vec<(String, String)> {
        let (mut known, mut pairs, mut rest) = (Variables::new(self.values.clone()), Vec::new(), text);
        while !rest.is_empty() {
            let (line, after) = rest.split_once('\n').unwrap_or((rest, ""));
            let Some(at) = line.find(['=', ':']).filter(|_| !line.trim_start().starts_with('#')) else {
                rest = after;
                continue;
            };
            let name = line[..at].trim().trim_start_matches("export ").trim().to_owned();
            rest = &rest[at + 1..];
            let (value, has_variables) = take_value(&mut rest);
            let value = if has_variables { known.fill(&value) } else { value };
            if !self.values.contains_key(&name) {
                known.values.insert(name.clone(), value.clone());
            }
            pairs.push((name, value));
        }
        pairs
    }

    /// The value of a variable.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.values.get(name).map(String::as_str)
    }

    /// Puts the values in: `$NAME`, `${NAME}`, `${NAME:-default}`, `${NAME-default}`, `${NAME:+other}`, `${NAME:?error}`, and `$$` for one `$`.
    pub fn fill(&mut self, text: &str) -> String {
        self.fill_in(text, 0)
    }

    fn fill_in(&mut self, text: &str, depth: u32) -> String {
        let (mut out, mut rest) = (String::with_capacity(text.len()), text);
        while let Some((before, after)) = rest.split_once('$') {
            if out.len() > LEN_MAX || self.added_len > ADDED_LEN_MAX {
                break;
            }
            out.push_str(before);
            if let Some(after) = after.strip_prefix('$') {
                out.push('$');
                rest = after;
            } else if let Some(after) = after.strip_prefix('{') {
                let Some(end) = closing(after).filter(|_| depth < DEPTH_MAX) else {
                    out.push_str("${");
                    rest = after;
                    continue;
                };
                out.push_str(&self.expression(&after[..end], depth));
                rest = &after[end + 1..];
            } else {
                let len = if after.starts_with(|c: char| c.is_ascii_digit()) { 0 } else { name_len(after) };
                match len {
                    0 => out.push('$'),
                    _ => out.push_str(&self.value(&after[..len], None)),
                }
                rest = &after[len..];
            }
        }
        out + rest
    }

    fn expression(&mut self, inside: &str, depth: u32) -> String {
        let (name, operation) = inside.split_at(name_len(inside));
        let set = self.values.get(name).cloned();
        let full = set.clone().filter(|value| !value.is_empty());
        self.added_len += set.as_ref().map_or(0, String::len);
        if operation.starts_with(":?") && full.is_none() || operation.starts_with('?') && set.is_none() {
            self.required.insert(name.to_owned());
        }
        match operation.split_at_checked(2) {
            Some((":-", default)) => full.unwrap_or_else(|| self.fill_in(default, depth + 1)),
            Some((":+", other)) => full.map_or(String::new(), |_| self.fill_in(other, depth + 1)),
            Some((":?", _)) => self.value(name, full),
            _ => match operation.split_at_checked(1) {
                Some(("-", default)) => set.unwrap_or_else(|| self.fill_in(default, depth + 1)),
                Some(("+", other)) => set.map_or(String::new(), |_| self.fill_in(other, depth + 1)),
                _ => self.value(name, set),
            },
        }
    }

    fn value(&mut self, name: &str, value: Option<String>) -> String {
        match (value.or_else(|| self.values.get(name).cloned()), name) {
            (Some(value), _) => {
                self.added_len += value.len();
                value
            }
            // The folder of the file, which paths are relative to.
            (None, "PWD") => ".".into(),
            (None, _) => {
                self.unset.insert(name.to_owned());
                String::new()
            }
        }
    }
}

fn name_len(text: &str) -> usize {
    text.bytes().take_while(|b| b.is_ascii_alphanumeric() || *b == b'_').count()
}

/// Where the brace closes that is open at the beginning.
fn closing(text: &str) -> Option<usize> {
    let mut open = 1;
    text.bytes().position(|b| {
        open += i32::from(b == b'{') - i32::from(b == b'}');
        open == 0
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variables_have_defaults_and_files() {
        let env =
            Variables::default().parse_env("# comment\nexport PORT=7000 # why\nEMPTY=\nPASSWORD='a b#c'\n");
        let mut variables = Variables::new(env);
        for (text, filled) in [
            ("$PORT:${PORT}", "7000:7000"),
            ("${NOT:-x${PORT:-1}}y", "x7000y"),
            ("${EMPTY:-d}${EMPTY-d}", "d"),
            ("${PORT:+on}${EMPTY:+on}", "on"),
            ("cost $$5 $ 5", "cost $5 $ 5"),
            ("${PASSWORD:?needed}", "a b#c"),
            ("${PWD}/redis.conf", "./redis.conf"),
            ("${open", "${open"),
        ] {
            assert_eq!(variables.fill(text), filled, "{text}");
        }
        assert!(variables.unset.is_empty());
        assert_eq!(variables.fill("<$NOPE>"), "<>");
        assert!(variables.unset.contains("NOPE"));
    }

    #[test]
    fn values_of_an_env_file_use_those_above_them() {
        let text = "A=1\nB=${A}2 # c\nC='$A'\nD=\"x\\\"\\$A\n$B\" # c\nE: yaml\nALONE\nF=a#b";
        let values: Vec<String> = Variables::default().parse_env(text).into_iter().map(|it| it.1).collect();
        assert_eq!(values, ["1", "12", "$A", "x\"$A\n12", "yaml", "a#b"]);
    }
}
