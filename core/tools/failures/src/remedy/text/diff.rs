//! Unified diffs: without secrets for a report, and exact for a patch file.
//!
//! A masked context line would keep `patch` from applying its hunk, so a hunk's context stops short of any
//! line that needs masking.
//!
//! `exact` writes the patch file. `of` writes the report's version, which may end up in a public CI log. It
//! passes each line through the masking functions at the top of this file, which hide too much when in doubt:
//! `--requirepass abc` becomes `--requirepass …`.

use super::lines::server_command;
use super::{syntax, yaml};
use similar::{Algorithm, DiffTag, capture_diff_slices};
use std::ops::Range;
use vitrine_collections::OrdSet;
use vitrine_import::incoming::is_directive;
use vitrine_import::outgoing::{Secrets, comment_start};
use vitrine_kubernetes::manifest::fields::{kind, name};
use vitrine_kubernetes::manifest::{Value, read_objects};
use vitrine_report::audit::Diff;
use vitrine_report::secrets::is_sensitive;

/// The number of unchanged lines around a change.
const CONTEXT_LINES: usize = 3;
/// What [`Secrets::hide`] puts in place of a secret.
const MASK: &str = "…";

/// Masks the rest of a line after the first variable or label that is not a known Redis setting.
/// Its value could be another program's secret.
fn without_variables(line: &str) -> String {
    const SETTINGS: [&str; 8] =
        ["_MODE", "_HOST", "_PORT", "_ENABLED", "_QUORUM", "_MILLISECONDS", "_EXTRA_FLAGS", "REDIS_ARGS"];
    let mut end = 0;
    let mut in_mapping = false;
    for word in line.split_inclusive([' ', '=', ',']) {
        end += word.len();
        let is_key = word.trim_end().ends_with(':') && (in_mapping || !word.contains(char::is_lowercase));
        let is_harmless =
            SETTINGS.iter().any(|it| word.contains(it)) || end == line.len() || line[end..].starts_with(MASK);
        if (is_key || word.ends_with('=')) && !is_harmless {
            return format!("{}{MASK}", &line[..end]);
        }
        in_mapping |= ["environment", "labels", "args"].iter().any(|it| word.contains(it));
    }
    line.to_owned()
}

/// Masks the shell commands before and after the server command, since their arguments may be secrets.
fn without_other_commands(line: &str) -> String {
    const SEPARATORS: [char; 3] = [';', '&', '|'];
    let Some((start, end)) = server_command(line) else { return line.to_owned() };
    let mut shown = line.to_owned();
    if line[end..].contains(SEPARATORS) && line[end..].contains(char::is_alphabetic) {
        shown.replace_range(end.., &format!(" {MASK}"));
    }
    if let Some(last) = line[..start].rfind(SEPARATORS) {
        let indent = line.len() - line.trim_start().len();
        let first_word_end = line[indent..last].find(' ').map_or(indent, |at| indent + at + 1);
        shown.replace_range(first_word_end..=last, MASK);
    }
    shown
}

/// Returns true if an argument is one variable and nothing else. `$ecret9` may be a password whose `$` was not escaped.
fn is_only_variable(argument: &str) -> bool {
    let Some(name) = argument.strip_prefix("$$").or(argument.strip_prefix('$')) else { return false };
    match name.strip_prefix(['{', '(']) {
        Some(inside) => {
            let after = inside.split_once(['}', ')']).map_or("", |it| it.1);
            !inside.contains(":-") && !after.contains(char::is_alphanumeric)
        }
        None => !name.contains(char::is_lowercase),
    }
}

/// Masks the known secrets in a line, and everything after a word that may introduce an unknown one.
fn masked(secrets: &Secrets, line: &str) -> String {
    let line = secrets.hide(line);
    let mut end = 0;
    for word in line.split_inclusive([' ', '\t', '=', ',']) {
        end += word.len();
        let bare = word.trim_matches(|c: char| c.is_whitespace() || "\"',".contains(c)).to_ascii_lowercase();
        // A reference such as `$PASSWORD` is not a secret, and does not introduce one.
        let is_reference = bare.starts_with('$') && !bare.contains(":-");
        let is_sensitive =
            is_sensitive(&bare) && !is_reference || ["value:", "-u", "--user"].contains(&bare.as_str());

        let next = line[end..].trim_start_matches([' ', '"', '\'']).trim_end();
        let argument = next.split([' ', '\t', '"', '\'', '\\', ',', ';', ']']).next().unwrap_or_default();
        let is_masked = argument.strip_prefix(MASK).is_some_and(|rest| !rest.contains(char::is_alphanumeric));
        let is_variable = is_only_variable(argument) && !next.contains(":-");

        if let Some(at) = word.find("://") {
            return format!("{}://{MASK}", &line[..end - word.len() + at]);
        } else if is_sensitive && !(is_masked || is_variable || ["", "true", "false"].contains(&next)) {
            return format!("{}{MASK}", &line[..end]);
        }
    }
    line
}

/// Returns the words of a line with their offsets, skipping the letter of an escape such as `\n`.
fn words(line: &str) -> impl Iterator<Item = (usize, &str)> {
    let all = line.split_inclusive(|c: char| !c.is_alphanumeric()).scan(0, |end, part| {
        let start = std::mem::replace(end, *end + part.len());
        let skip = usize::from(line[..start].ends_with('\\') && part.starts_with(['n', 'r', 't']));
        Some((start + skip, part[skip..].trim_end_matches(|c: char| !c.is_alphanumeric())))
    });
    all.filter(|it| !it.1.is_empty())
}

/// Adds the words of a value to `known`, except those in comments.
fn collect_words(value: &Value, known: &mut OrdSet<String>) {
    let mut add = |text: &str| {
        let lines = text.lines().map(|line| &line[..comment_start(line).unwrap_or(line.len())]);
        known.extend(lines.flat_map(words).map(|it| it.1.to_owned()));
    };
    match value {
        Value::String(text) => add(text),
        Value::Array(items) => items.iter().for_each(|item| collect_words(item, known)),
        Value::Object(map) => {
            for key in map.keys() {
                add(key);
            }
            for item in map.values() {
                collect_words(item, known);
            }
        }
        _ => add(&value.to_string()),
    }
}

/// Masks a line's comment, which may contain an old password.
///
/// YAML can fold a script's comment onto a line without `#`. So masking also starts at the first word
/// that is missing from `known`, the words that occur outside comments.
fn without_comment(line: &str, known: &OrdSet<String>) -> String {
    let folded = words(line).find(|it| !known.contains(it.1)).map(|it| it.0);
    let start = comment_start(line).into_iter().chain(folded).min().filter(|&at| at < line.trim_end().len());
    start.map_or_else(|| line.to_owned(), |at| format!("{}{MASK}", &line[..at]))
}

/// The Kubernetes object that a line belongs to.
struct Owner {
    /// ` KIND/NAME`, for a hunk's header. Empty unless the YAML document has exactly one object.
    title: String,
    /// The line may be part of a Secret's data or annotations.
    is_secret: bool,
}

/// Returns the owner of each line.
fn owners(lines: &[&str]) -> Vec<Owner> {
    let mut owners = Vec::new();
    for document in lines.chunk_by(|_, next| !next.starts_with("---")) {
        let objects = read_objects(&document.join("\n")).unwrap_or_default();
        let title =
            if let [it] = &objects[..] { format!(" {}/{}", kind(it), name(it)) } else { String::new() };
        let has_secret = objects.iter().any(|it| kind(it) == "Secret");

        // Inside a block such as `data:`, the indentation of its key.
        let mut data_indent: Option<usize> = None;
        for line in document {
            let indent = line.len() - line.trim_start().len();
            let has_content = line.trim_start().starts_with(|c| c != '#');
            if has_content && data_indent.is_some_and(|key_indent| indent <= key_indent) {
                data_indent = None;
            }

            let is_key = ["data:", "stringData:", "annotations:"]
                .iter()
                .any(|key| line.trim_start_matches([' ', '-']).starts_with(key));
            let is_hidden = data_indent.is_some() || is_key && line.contains('{');
            if is_key && data_indent.is_none() {
                data_indent = Some(indent);
            }
            owners.push(Owner { title: title.clone(), is_secret: has_secret && is_hidden });
        }
    }
    owners
}

/// The removed and the added lines of one change.
struct Change {
    removed: Range<usize>,
    added: Range<usize>,
}

/// Formats a range of lines as `START,COUNT` for a hunk's header. Lines count from 1, and an empty range
/// names the line before it.
fn header_range(start: usize, end: usize) -> String {
    format!("{},{}", start + usize::from(end > start), end - start)
}

/// Returns the ranges of lines in which two texts differ.
fn changes(old: &[&str], new: &[&str]) -> Vec<Change> {
    let mut all = Vec::new();
    let mut old_end = 0;
    let mut new_end = 0;
    for op in capture_diff_slices(Algorithm::Myers, old, new) {
        let removed = old_end..old_end + op.old_range().len();
        let added = new_end..new_end + op.new_range().len();
        old_end = removed.end;
        new_end = added.end;
        if op.tag() != DiffTag::Equal {
            all.push(Change { removed, added });
        }
    }
    all
}

/// Returns `after` with the byte order mark and the line ends of `before`.
pub fn with_line_ends(before: &str, after: &str) -> String {
    let body = before.trim_start_matches('\u{feff}');
    let (old, new): (Vec<&str>, Vec<&str>) = (body.lines().collect(), after.lines().collect());
    let end = if 2 * body.matches("\r\n").count() > body.matches('\n').count() { "\r\n" } else { "\n" };
    let complete = |line: &str| if line.ends_with('\n') { line.to_owned() } else { format!("{line}{end}") };

    // Apply the changes to the original lines, so that each unchanged line keeps its own line end.
    let mut lines: Vec<String> = body.split_inclusive('\n').map(complete).collect();
    for Change { removed, added } in changes(&old, &new).into_iter().rev() {
        lines.splice(removed, new[added].iter().map(|line| complete(line)));
    }

    let text = before[..before.len() - body.len()].to_owned() + &lines.concat();
    text.strip_suffix(end).filter(|_| !body.ends_with('\n')).unwrap_or(&text).to_owned()
}

/// Writes a unified diff.
///
/// `is_safe` decides whether an old line may appear as context, and `title` names the hunk that starts
/// at one. `line` returns a line with its newline: from the new text for `+`, otherwise from the old.
fn unified(
    path: &str,
    changes: &[Change],
    old_len: usize,
    is_safe: &dyn Fn(usize) -> bool,
    title: &dyn Fn(usize) -> String,
    line: &dyn Fn(char, usize) -> String,
) -> String {
    let are_near = |a: &Change, b: &Change| {
        let mut between = a.removed.end..b.removed.start;
        between.len() <= 2 * CONTEXT_LINES && between.all(is_safe)
    };

    // A tab ends a name that has spaces.
    let name = format!("{}{}", path.trim_start_matches('/'), if path.contains(' ') { "\t" } else { "" });
    let mut patch = format!("--- a/{name}\n+++ b/{name}\n");
    let signed = |sign: char, range: Range<usize>| range.map(move |at| format!("{sign}{}", line(sign, at)));

    for hunk in changes.chunk_by(are_near) {
        let first = &hunk[0];
        let last = &hunk[hunk.len() - 1];
        // Use equal context on both sides, because `patch` reads a shorter side as the start or end of the
        // file.
        let is_safe_at = |distance: &usize| {
            let sides = [first.removed.start.checked_sub(distance + 1), Some(last.removed.end + distance)];
            sides.into_iter().flatten().filter(|&at| at < old_len).all(is_safe)
        };
        let context = (0..CONTEXT_LINES).take_while(is_safe_at).count();
        let above = context.min(first.removed.start);
        let below = context.min(old_len - last.removed.end);

        patch += &format!(
            "@@ -{} +{} @@{}\n",
            header_range(first.removed.start - above, last.removed.end + below),
            header_range(first.added.start - above, last.added.end + below),
            title(first.removed.start)
        );

        let mut at = first.removed.start - above;
        for Change { removed, added } in hunk {
            patch.extend(
                signed(' ', at..removed.start)
                    .chain(signed('-', removed.clone()))
                    .chain(signed('+', added.clone())),
            );
            at = removed.end;
        }
        patch.extend(signed(' ', at..at + below));
    }
    patch
}

/// Returns the diff for `git apply`. Secrets are not masked.
pub fn exact(path: &str, before: &str, after: &str) -> String {
    let [old, new] = [before, after].map(|text| Vec::from_iter(text.split_inclusive('\n')));
    let line = |sign, at: usize| match if sign == '+' { new[at] } else { old[at] } {
        line if line.ends_with('\n') => line.to_owned(),
        line => format!("{line}\n\\ No newline at end of file\n"),
    };
    unified(path, &changes(&old, &new), old.len(), &|_| true, &|_| String::new(), &line)
}

/// Returns whether a line of a Compose file is safe to show as context: it is blank, only opens a section, or
/// belongs to a key that holds no secrets.
fn is_structure(lines: &[&str], at: usize) -> bool {
    const KEYS: [&str; 8] =
        ["image", "container_name", "restart", "ports", "volumes", "networks", "depends_on", "mem_limit"];
    // Collect the keys that enclose the line, by walking up to ever smaller indentations.
    let mut path = Vec::new();
    let mut indent = usize::MAX;
    for line in lines[..=at].iter().rev().filter(|line| syntax::is_content(line) && !syntax::is_item(line)) {
        if syntax::indent_of(line) < indent {
            indent = syntax::indent_of(line);
            path.insert(0, yaml::key_of(line));
        }
    }
    match path[..] {
        _ if lines[at].trim().is_empty() => true,
        ["services", _, key, ..] => KEYS.contains(&key) && !lines[at].contains('{'),
        ["services" | "volumes" | "networks", ..] => path.len() <= 2 && lines[at].ends_with(':'),
        _ => false,
    }
}

/// Returns the diff for a report, with secrets and anything that might be one masked.
pub fn of(path: &str, before: &str, after: &str, secrets: &Secrets) -> Diff {
    let (old, new): (Vec<&str>, Vec<&str>) = (before.lines().collect(), after.lines().collect());
    let owners = owners(&old);

    // Collect the words outside comments, by which `without_comment` recognizes a folded comment.
    let mut known = OrdSet::new();
    let objects = [before, after].into_iter().flat_map(|text| read_objects(text).unwrap_or_default());
    for object in objects {
        collect_words(&object, &mut known);
    }
    let is_manifest = !known.is_empty();
    if !is_manifest {
        collect_words(&[before, after].into(), &mut known);
    }

    let hide = |line: &str| {
        let line = without_comment(&secrets.hide(line), &known);
        let line = masked(secrets, &without_other_commands(&line));
        if is_manifest { line } else { without_variables(&line) }
    };
    let display_line = |sign: char, at: usize| {
        let lines = if sign == '+' { &new } else { &old };
        // In a list of arguments, a password has a line of its own.
        let previous = lines[..at]
            .last()
            .and_then(|it| it.split([' ', '"', '\'', ',', '\\']).rfind(|it| !it.is_empty()));
        if sign != '+' && owners[at].is_secret
            || previous.is_some_and(|it| it.starts_with("--") && is_sensitive(it))
        {
            return format!("{}{MASK}", &lines[at][..lines[at].len() - lines[at].trim_start().len()]);
        }

        let hidden = hide(lines[at]);
        // A mask for the rest of a line must not hide the option that the fix adds.
        let mut options = lines[at].match_indices("--").map(|(start, _)| &lines[at][start..]);
        let is_new = |rest: &&str| {
            rest.split([' ', '"', '\'', ','])
                .next()
                .is_some_and(|it| is_directive(&it[2..]) && !before.contains(it) && !hidden.contains(it))
        };
        match options.find(is_new) {
            Some(rest) => format!("{hidden} {}", hide(rest)),
            None => hidden,
        }
    };

    let lines: Vec<String> = old.iter().map(|&it| it.to_owned()).collect();
    let root = yaml::read(before).unwrap_or_default();
    // Context lines must be free of secrets. That can be established only for a manifest, and for certain
    // keys of a Compose file.
    let is_compose = root["services"].is_object();
    let is_safe =
        |at: usize| (is_manifest || is_compose && is_structure(&old, at)) && display_line(' ', at) == old[at];

    // A hunk's header names its Compose service, the top-level `volumes` or its Kubernetes object.
    let title = |at: usize| {
        let is_in_service =
            |name: &str, at| yaml::find(&lines, &["services", name]).is_some_and(|it| it.contains(&at));
        let changed = if old.get(at).is_some_and(|it| !new.contains(it)) { at } else { at.saturating_sub(1) };
        let service =
            root["services"].as_object().and_then(|all| all.keys().find(|name| is_in_service(name, changed)));
        let owner = owners.get(at.saturating_sub(1)).map(|it| it.title.clone());
        let is_in_volumes =
            is_compose && yaml::find(&lines, &["volumes"]).is_some_and(|it| it.contains(&changed));
        let volumes = is_in_volumes.then(|| " volumes:".into());
        service.map(|name| format!(" service {name}")).or(volumes).or(owner).unwrap_or_default()
    };

    let changes = changes(&old, &new);
    Diff {
        file: path.into(),
        removed: changes.iter().flat_map(|it| it.removed.clone()).map(|at| display_line('-', at)).collect(),
        added: changes.iter().flat_map(|it| it.added.clone()).map(|at| display_line('+', at)).collect(),
        patch: unified(path, &changes, old.len(), &is_safe, &title, &|sign, at| {
            display_line(sign, at) + "\n"
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hunks(before: &str, from: &str, to: &str) -> String {
        let patch = of("a.yaml", before, &before.replace(from, to), &Secrets::default()).patch;
        patch.split_inclusive('\n').skip(2).collect()
    }

    #[test]
    fn a_changed_line_loses_the_variables_of_other_programs() {
        for variables in ["{api_key: hunter2}", "[dsn=hunter2]"] {
            let patch = hunks(&format!("db: {{restart: no, environment: {variables}}}\n"), "no", "always");
            assert!(patch.contains("always") && !patch.contains("hunter2"), "{patch}");
        }
    }

    #[test]
    fn the_context_ends_before_a_comment() {
        let text = "kind: A\na: 1\nb: 2\nc: 3\n# was hunter2\nd: 4\ne: 5 # swordfish\n";
        assert_eq!(hunks(text, "b: 2", "b: 7"), "@@ -2,3 +2,3 @@ A/\n a: 1\n-b: 2\n+b: 7\n c: 3\n");
        assert_eq!(hunks(text, "d: 4\n", "d: 4\nf: 6\n"), "@@ -6,0 +7,1 @@ A/\n+f: 6\n");
    }

    #[test]
    fn a_changed_line_loses_its_comment() {
        for value in [
            "1 # hunter2",
            "'# old: hunter2\n\n  hz 1'",
            "\"hz 1\\n#hunter2\\n\"",
            "\"hz 1\\n# it was\n  hunter2\\n\"",
            ">\n  # it was\n  hunter2",
        ] {
            let patch = hunks(&format!("kind: A\nconf: {value}\n"), value, "2");
            assert!(patch.contains("+conf: 2") && !patch.contains("hunter2"), "{patch}");
        }
    }
}
