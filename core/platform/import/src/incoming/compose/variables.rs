//! `${NAME}` in a docker-compose.yml. Source: compose-go, template/template.go.

use super::name_hints::is_password;
use super::rejection::Rejections;
use super::yaml::Yaml;
use vitrine_collections::{OrdMap, OrdSet};
use vitrine_report::secrets::is_sensitive;

/// The maximum nesting depth of defaults, as in `${A:-${B:-x}}`.
const DEPTH_MAX: u32 = 32;
/// The maximum length of one text after substitution, in bytes.
const LEN_MAX: usize = 1 << 20;
/// How many bytes variables may put into one file.
const ADDED_LEN_MAX: usize = 16 << 20;
/// What messages call a variable whose name may be a part of a password.
const UNNAMED: &str = "the variable after an unescaped `$`";

/// A set of variables, and the errors from substituting them.
#[derive(Clone, Debug, Default)]
pub(super) struct Variables {
    pub values: OrdMap<String, String>,
    /// The variables that were used and are not set.
    pub unset: OrdSet<String>,
    /// The unset variables that Compose insists on, because of `${NAME:?error}`.
    required: OrdSet<String>,
    /// The variables that have an encrypted value. They count as unset, but their defaults do not apply.
    pub encrypted: OrdSet<String>,
    /// The default of `COMPOSE_PROJECT_NAME`.
    pub project_name: String,
    /// The values are those of this sample file, so the real ones may differ.
    pub sample: Option<&'static str>,
    /// The line of each variable in that file.
    pub sample_lines: OrdMap<String, usize>,
    /// Substitution stopped at a size or depth limit.
    pub is_over_limit: bool,
    has_syntax_error: bool,
    /// The bytes substituted so far, which `ADDED_LEN_MAX` limits.
    added_len: usize,
}

impl Variables {
    /// Variables with these values.
    pub fn new(values: impl IntoIterator<Item = (String, String)>) -> Variables {
        Variables { values: values.into_iter().collect(), ..Variables::default() }
    }

    /// Substitutes variables in all strings of a value. Returns the unset variables that it uses.
    pub fn interpolate(
        &mut self,
        value: &mut Yaml,
        place: &str,
        rejections: &mut Rejections,
    ) -> OrdSet<String> {
        let mut unset = OrdSet::new();
        value.change_texts(&mut |text| {
            self.unset.clear();
            let filled = self.fill(text);
            if !self.unset.is_empty() || self.sample.is_some() && filled != text {
                let name = self.unset.first().map_or("its variable", String::as_str);
                // Several variables may lead to the same text.
                let known = rejections.guessed.entry(filled.clone()).or_insert_with(|| name.into());
                if known != name {
                    *known = "its variable".into();
                }
            }
            unset.extend(self.unset.iter().cloned());
            filled
        });
        self.report(place, rejections);
        unset
    }

    /// Reports the errors since the last call.
    pub fn report(&mut self, place: &str, rejections: &mut Rejections) {
        if std::mem::take(&mut self.has_syntax_error) {
            rejections.add(place, "a `${` starts no valid variable. Write `${NAME}` or `${NAME:-default}`, or `$$` for a literal `$`");
        }
        for name in std::mem::take(&mut self.required) {
            rejections.add_unset(place, name);
        }
    }

    /// The value of a variable.
    pub fn get(&self, name: &str) -> Option<&str> {
        let project = Some(&self.project_name).filter(|it| name == "COMPOSE_PROJECT_NAME" && !it.is_empty());
        let value = self.values.get(name).filter(|it| !it.is_empty() || project.is_none());
        value.or(project).map(String::as_str)
    }

    /// Substitutes `$NAME`, `${NAME}`, `${NAME:-default}`, `${NAME-default}`, `${NAME:+other}` and
    /// `${NAME:?error}`. `$$` is a literal `$`.
    pub fn fill(&mut self, text: &str) -> String {
        self.fill_in(text, 0)
    }

    fn fill_in(&mut self, text: &str, depth: u32) -> String {
        let mut out = String::with_capacity(text.len());
        let mut rest = text;
        while let Some((before, after)) = rest.split_once('$') {
            if out.len() > LEN_MAX || self.added_len > ADDED_LEN_MAX || depth > DEPTH_MAX {
                self.is_over_limit = true;
                break;
            }
            out.push_str(before);
            if let Some(after) = after.strip_prefix('$') {
                out.push('$');
                rest = after;
            } else if let Some(after) = after.strip_prefix('{') {
                let Some(end) = closing_brace(after) else {
                    self.has_syntax_error = true;
                    return out + "${" + after;
                };
                out.push_str(&self.expression(&after[..end], depth));
                rest = &after[end + 1..];
            } else {
                let len = if after.starts_with(|c: char| c.is_ascii_digit()) { 0 } else { name_len(after) };
                match &after[..len] {
                    "" => out.push('$'),
                    name if self.get(name).is_none() && may_be_in_password(&out, name) => {
                        self.unset.insert(UNNAMED.to_owned());
                    }
                    name => out.push_str(&self.value(name, None)),
                }
                rest = &after[len..];
            }
        }
        out + rest
    }

    /// Evaluates the text between `${` and `}`. With a colon, an operator treats an empty value as unset.
    fn expression(&mut self, inside: &str, depth: u32) -> String {
        let (name, operation) = inside.split_at(name_len(inside));
        self.has_syntax_error |= !name.starts_with(|c: char| !c.is_ascii_digit())
            || !(operation.is_empty()
                || operation.strip_prefix(':').unwrap_or(operation).starts_with(['-', '+', '?']));

        let set = self.get(name).map(str::to_owned);
        let non_empty = set.clone().filter(|value| !value.is_empty());
        self.added_len += set.as_ref().map_or(0, String::len);
        if operation.starts_with(":?") && non_empty.is_none() || operation.starts_with('?') && set.is_none() {
            self.required.insert(name.to_owned());
        }
        if set.is_none() && self.encrypted.contains(name) {
            return self.value(name, None);
        }

        match operation.split_at_checked(2) {
            Some((":-", default)) => non_empty.unwrap_or_else(|| self.fill_in(default, depth + 1)),
            Some((":+", other)) => non_empty.map_or(String::new(), |_| self.fill_in(other, depth + 1)),
            Some((":?", _)) => self.value(name, non_empty),
            _ => match operation.split_at_checked(1) {
                Some(("-", default)) => set.unwrap_or_else(|| self.fill_in(default, depth + 1)),
                Some(("+", other)) => set.map_or(String::new(), |_| self.fill_in(other, depth + 1)),
                _ => self.value(name, set),
            },
        }
    }

    /// Returns `value`, or else the variable's own. An unset variable is recorded, and is empty.
    fn value(&mut self, name: &str, value: Option<String>) -> String {
        match (value.or_else(|| self.get(name).map(str::to_owned)), name) {
            (Some(value), _) => {
                self.added_len += value.len();
                value
            }
            // The folder of the file, which paths are relative to.
            (None, "PWD") => ".".into(),
            (None, _) => {
                if self.encrypted.contains(name) {
                    self.required.insert(name.to_owned());
                }
                self.unset.insert(name.to_owned());
                String::new()
            }
        }
    }
}

/// Returns true if `$name` after this text may be a password with an unescaped `$`, so that messages must not show the name.
fn may_be_in_password(before: &str, name: &str) -> bool {
    // Shorter names are usually a script's own, such as `$i`.
    const NAME_LEN_MIN: usize = 3;
    if name.len() < NAME_LEN_MIN || name == "PWD" || is_password(name) {
        return false;
    }

    let continues_word = before.ends_with(|c: char| !c.is_whitespace() && !"\"'=:/,.-_([".contains(c));
    let mut words = before.split_whitespace().rev().take(1 + usize::from(continues_word));
    let is_announced = words.any(is_sensitive);
    if name.contains(char::is_lowercase) {
        continues_word || is_announced
    } else {
        continues_word && is_announced
    }
}

/// Returns the length of the variable name at the start of a text.
pub(super) fn name_len(text: &str) -> usize {
    text.bytes().take_while(|b| b.is_ascii_alphanumeric() || *b == b'_').count()
}

/// Returns the offset of the `}` that closes a `${` just before `text`. If the line's braces are unbalanced,
/// returns its last `}`.
fn closing_brace(text: &str) -> Option<usize> {
    let mut open = 1;
    let mut last = None;
    for (at, byte) in text.bytes().enumerate().take_while(|it| it.1 != b'\n') {
        open += i32::from(byte == b'{') - i32::from(byte == b'}');
        last = (byte == b'}').then_some(at).or(last);
        if open == 0 {
            break;
        }
    }
    last
}

#[cfg(test)]
mod tests {
    use super::super::env_file::variables_in_env_file;
    use super::*;

    #[test]
    fn variables_have_defaults_and_files() {
        let env = variables_in_env_file("# comment\nexport PORT=7000 # why\nEMPTY=\nPASSWORD='a b#c'\n");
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
        let values: Vec<String> = variables_in_env_file(text).into_iter().map(|it| it.1).collect();
        assert_eq!(values, ["1", "12", "$A", "x\"$A\n12", "yaml", "a#b"]);
    }
}
