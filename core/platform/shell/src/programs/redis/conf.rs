//! Reads a server's configuration line by line, and expands `include` as the server does.
//!
//! An included file takes the place of its line, and may include others. Its path may be a glob, which need not
//! match anything. A relative path starts at the last `dir`, because the server changes its working directory as
//! it reads each one.

use crate::Run;
use crate::path::join;
use std::borrow::Cow;
use vitrine_node::resp::quoting::split_args;

const INCLUDES_MAX: u32 = 8;

/// A line of a configuration.
pub struct ConfLine<'a> {
    pub text: &'a str,
    /// The directive in lowercase. It is empty for a comment, or if a quote is not closed.
    pub name: String,
    words: Vec<Vec<u8>>,
}

impl<'a> ConfLine<'a> {
    pub fn of(text: &'a str) -> ConfLine<'a> {
        let is_comment = text.trim_start().starts_with('#');
        let words = if is_comment { Vec::new() } else { split_args(text.as_bytes()).unwrap_or_default() };
        let name =
            words.first().map_or_else(String::new, |name| String::from_utf8_lossy(name).to_lowercase());
        ConfLine { text, name, words }
    }

    /// Returns an argument, counted from 1, or nothing if the line is shorter.
    pub fn argument(&self, at: usize) -> Cow<'_, str> {
        String::from_utf8_lossy(self.words.get(at).map_or(&[], |word| word))
    }
}

/// The host's side of a [`ConfLoader`]: it has the files, and receives the lines.
pub trait ConfFiles {
    /// Returns the path for `matching` or `read` that an `include` names, with `dir` as the working directory.
    fn locate(&self, dir: &str, path: &str) -> String;

    fn matching(&mut self, pattern: &str) -> Run<Vec<String>>;

    /// Reads a file. If it is missing, this fails, or reports that and returns `None`.
    fn read(&mut self, path: &str) -> Run<Option<String>>;

    /// Receives each line other than an `include`. `dir` is the working directory after that line.
    fn add_line(&mut self, dir: &str, line: &ConfLine<'_>) -> Run<()>;
}

/// Reads the parts of one configuration in order: the file, the standard input and the options.
pub struct ConfLoader {
    /// The server's working directory.
    pub dir: String,
    /// The nesting of files.
    depth: u32,
}

impl ConfLoader {
    pub fn new(dir: &str) -> ConfLoader {
        ConfLoader { dir: dir.to_owned(), depth: 0 }
    }

    /// Reads a file, or those that match a glob.
    pub fn add_file(&mut self, files: &mut dyn ConfFiles, path: &str) -> Run<()> {
        if self.depth > INCLUDES_MAX {
            return Err(format!("`include` can be nested {INCLUDES_MAX} levels deep here.").into());
        }
        let paths =
            if path.contains(['*', '?', '[']) { files.matching(path)? } else { vec![path.to_owned()] };

        self.depth += 1;
        for path in paths {
            if let Some(text) = files.read(&path)? {
                self.add_text(files, &text)?;
            }
        }
        self.depth -= 1;
        Ok(())
    }

    pub fn add_text(&mut self, files: &mut dyn ConfFiles, text: &str) -> Run<()> {
        for line in text.lines().map(ConfLine::of) {
            if line.name == "dir" {
                self.dir = join(&self.dir, &line.argument(1));
            }
            if line.name == "include" {
                let path = files.locate(&self.dir, &line.argument(1));
                self.add_file(files, &path)?;
            } else {
                files.add_line(&self.dir, &line)?;
            }
        }
        Ok(())
    }
}
