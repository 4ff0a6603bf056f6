//! Every directive of redis.conf does something, or docs/SERVER.md says why it does nothing here.

use std::fs;
use std::path::Path;
use vitrine_core::config::directives;

/// The heading of the table of directives that have no effect.
const HEADING: &str = "## Lines that have no effect";

/// All code that could read a directive, without the table that declares them.
fn code(folder: &Path, text: &mut String) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            code(&path, text);
        } else if path.extension().is_some_and(|end| end == "rs")
            && !path.ends_with("config/table.rs")
            && !path.ends_with("tests.rs")
        {
            text.push_str(&fs::read_to_string(&path).unwrap());
        }
    }
}

/// Whether the field of a directive is read: `.name`, and no longer name that begins like it.
fn is_read(code: &str, field: &str) -> bool {
    let field = format!(".{field}");
    code.match_indices(&field).any(|(at, _)| {
        let next = code[at + field.len()..].chars().next();
        !next.is_some_and(|next| next.is_ascii_alphanumeric() || next == '_')
    })
}

#[test]
fn a_directive_that_nothing_reads_is_documented() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut text = String::new();
    code(&root.join("core/src"), &mut text);
    code(&root.join("core/server/src"), &mut text);
    let docs = fs::read_to_string(root.join("docs/SERVER.md")).unwrap();
    let section = docs.split(HEADING).nth(1).unwrap_or_else(|| panic!("{HEADING} is missing"));
    let section = section.split("\n## ").next().unwrap();
    let is_silent = |name: &&str| {
        // Special directives are read and written by functions of their own.
        !is_read(&text, &name.replace(['-', '.'], "_")) && !section.contains(&format!("`{name}`"))
    };
    let silent: Vec<&str> = directives().map(|directive| directive.name).filter(is_silent).collect();
    assert!(silent.is_empty(), "nothing reads these, and docs/SERVER.md does not say why: {silent:?}");
}
