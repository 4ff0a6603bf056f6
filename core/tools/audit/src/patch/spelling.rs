//! Decides how a setting's value is written into the user's files.
//!
//! A password that the user keeps in a variable or a secret is never copied into them. So a patch has the password
//! itself only if the files already do, and otherwise their reference to it, such as `$PASSWORD`.

use super::project::Project;
use vitrine_failures::directives::{conf_line, word};

/// A value in the two forms that the files need.
pub struct Spelling {
    /// As an item of a list of arguments, or as the value of a variable.
    pub argument: String,
    /// As a part of a line, with quotes if it needs them.
    pub in_line: String,
}

impl Spelling {
    /// Returns the line of a configuration file that sets a directive to this value.
    pub fn line(&self, directive: &str) -> String {
        format!("{directive} {}", self.in_line)
    }
}

impl Project<'_> {
    /// Returns how to write a setting's value, or `None` for a password that the files neither have nor refer to.
    pub fn spelling(&self, setting: &str, value: &str) -> Option<Spelling> {
        if ["masterauth", "auth-pass"].contains(&setting) {
            return self.password_spelling(value);
        }
        let in_line = conf_line(setting, value)[setting.len() + 1..].into();
        Some(Spelling { argument: value.into(), in_line })
    }

    fn password_spelling(&self, password: &str) -> Option<Spelling> {
        let files = self.sources.definitions.iter().chain(self.texts.keys());
        let lines: Vec<&str> = files
            .flat_map(|path| self.sources.texts[path].lines())
            .filter(|line| !line.trim_start().starts_with('#'))
            .collect();
        let written = written_passwords(&lines);

        // A password with a space or a quote is not a single word, so also search whole lines.
        let is_in_line = lines.iter().any(|line| sets_literal_password(line) && line.contains(password));
        if is_in_line || written.contains(&password) {
            return Some(Spelling { argument: password.into(), in_line: word(password) });
        }

        let reference = written.into_iter().find(|it| it.starts_with('$'))?;
        Some(Spelling { argument: reference.into(), in_line: reference.into() })
    }
}

/// Returns the words that follow `requirepass` or a password variable. Each is a password or a reference to one.
fn written_passwords<'a>(lines: &[&'a str]) -> Vec<&'a str> {
    let precedes_password = |word: &str| {
        word.ends_with("requirepass")
            || ["REDIS_PASSWORD", "VALKEY_PASSWORD"].contains(&word.trim_end_matches(':'))
    };
    let words = lines.iter().flat_map(|&line| line.split([' ', '\t', '=', ',', '"', '\'', '[', ']']));
    let words: Vec<&str> = words.filter(|it| !["", "-"].contains(it)).collect();
    words.windows(2).filter(|pair| precedes_password(pair[0])).map(|pair| pair[1]).collect()
}

/// Returns true for an ACL rule, and for a `requirepass` without a variable.
fn sets_literal_password(line: &str) -> bool {
    line.starts_with("user ") || (line.contains("requirepass") && !line.contains("${"))
}
