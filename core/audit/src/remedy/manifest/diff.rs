//! The unified diff of two manifests, without secrets.
//!
//! A masked line would keep `patch` from applying its hunk, so the context ends before one.

use crate::Diff;
use similar::{Algorithm, DiffTag, capture_diff_slices};
use std::ops::Range;
use vitrine_collections::OrdSet;
use vitrine_data::secrets::is_sensitive;
use vitrine_files::outgoing::{Secrets, comment_start};
use vitrine_kubernetes::manifest::fields::{kind, name};
use vitrine_kubernetes::manifest::{Value, read_objects};

/// The number of unchanged lines around a change.
const CONTEXT_LINES: usize = 3;
/// What [`Secrets::hide`] puts in place of a secret.
const MASK: &str = "…";

/// Returns a line without secrets. It may have one that no server uses, so any doubt masks its rest.
fn masked(secrets: &Secrets, line: &str) -> String {
    let (line, mut end) = (secrets.hide(line), 0);
    for word in line.split_inclusive([' ', '\t', '=', ',']) {
        end += word.len();
        let bare = word.trim_matches(|c: char| c.is_whitespace() || "\"',".contains(c)).to_ascii_lowercase();
        // A variable's name is no secret, and announces none.
        let is_reference = bare.starts_with('$') && !bare.contains(":-");
        let is_sensitive = is_sensitive(&bare) && !is_reference || bare == "value:";
        let next = line[end..].trim_start_matches([' ', '"', '\'']).trim_end();
        let is_variable = next.starts_with('$') && !next.contains(":-");
        if let Some(at) = word.find("://") {
            return format!("{}://{MASK}", &line[..end - word.len() + at]);
        } else if is_sensitive
            && !(next.starts_with(MASK) || is_variable || ["", "true", "false"].contains(&next))
        {
            return format!("{}{MASK}", &line[..end]);
        }
    }
    line
}

/// Returns the words of a line with their offsets. The letter of an escape such as `\n` is in none.
fn words(line: &str) -> impl Iterator<Item = (usize, &str)> {
    let all = line.split_inclusive(|c: char| !c.is_alphanumeric()).scan(0, |end, part| {
        let start = std::mem::replace(end, *end + part.len());
        let skip = usize::from(line[..start].ends_with('\\') && part.starts_with(['n', 'r', 't']));
        Some((start + skip, part[skip..].trim_end_matches(|c: char| !c.is_alphanumeric())))
    });
    all.filter(|it| !it.1.is_empty())
}

/// Adds the words of a value that are in no comment.
fn collect_words(value: &Value, known: &mut OrdSet<String>) {
    let mut add = |text: &str| {
        let lines = text.lines().map(|line| &line[..comment_start(line).unwrap_or(line.len())]);
        known.extend(lines.flat_map(words).map(|it| it.1.to_owned()));
    };
    match value {
        Value::String(text) => add(text),
        Value::Array(items) => items.iter().for_each(|item| collect_words(item, known)),
        Value::Object(map) => {
            map.keys().for_each(|key| add(key));
            map.values().for_each(|item| collect_words(item, known));
        }
        _ => add(&value.to_string()),
    }
}

/// Returns a line without its comment, which may have an old password. YAML can fold a long comment of a script over
/// several lines, so a word that is `known` only from comments counts as one too.
fn without_comment(line: &str, known: &OrdSet<String>) -> String {
    let folded = words(line).find(|it| !known.contains(it.1)).map(|it| it.0);
    let start = comment_start(line).into_iter().chain(folded).min().filter(|&at| at < line.trim_end().len());
    start.map_or_else(|| line.to_owned(), |at| format!("{}{MASK}", &line[..at]))
}

/// Returns for each line the kind and name of its document's object, and whether the line may be a Secret's.
fn owners(lines: &[&str]) -> Vec<(String, bool)> {
    let of_document = |document: &[&str]| {
        let objects = read_objects(&document.join("\n")).unwrap_or_default();
        let title =
            if let [it] = &objects[..] { format!(" {}/{}", kind(it), name(it)) } else { String::new() };
        let has_secret = objects.iter().any(|it| kind(it) == "Secret");
        let mut data_indent = None;
        let of_line = |line: &&str| {
            let indent = line.len() - line.trim_start().len();
            data_indent.take_if(|own| indent <= *own && line.trim_start().starts_with(|c| c != '#'));
            let is_key = ["data:", "stringData:", "annotations:"]
                .iter()
                .any(|key| line.trim_start_matches([' ', '-']).starts_with(key));
            let is_hidden = data_indent.is_some() || is_key && line.contains('{');
            data_indent = data_indent.or(is_key.then_some(indent));
            (title.clone(), has_secret && is_hidden)
        };
        document.iter().map(of_line).collect::<Vec<_>>()
    };
    lines.chunk_by(|_, next| !next.starts_with("---")).flat_map(of_document).collect()
}

/// The removed and the added lines of one change.
type Change = (Range<usize>, Range<usize>);

/// Returns the range of a hunk's header. An empty one names the line before it.
fn header_range(start: usize, end: usize) -> String {
    format!("{},{}", start + usize::from(end > start), end - start)
}

pub fn of(before: &str, after: &str, secrets: &Secrets) -> Diff {
    let (old, new): (Vec<&str>, Vec<&str>) = (before.lines().collect(), after.lines().collect());
    let (owners, mut known) = (owners(&old), OrdSet::new());
    let objects = [before, after].into_iter().flat_map(|text| read_objects(text).unwrap_or_default());
    objects.for_each(|object| collect_words(&object, &mut known));
    let hide = |line: &str| masked(secrets, &without_comment(&secrets.hide(line), &known));
    let shown = |at: usize| match owners[at].1 {
        true => format!("{}{MASK}", &old[at][..old[at].len() - old[at].trim_start().len()]),
        false => hide(old[at]),
    };
    let is_safe = |at: usize| shown(at) == old[at];
    let ops = capture_diff_slices(Algorithm::Myers, &old, &new);
    let changes =
        ops.iter().filter(|op| op.tag() != DiffTag::Equal).map(|op| (op.old_range(), op.new_range()));
    let changes: Vec<Change> = changes.collect();
    let are_near = |a: &Change, b: &Change| {
        let mut between = a.0.end..b.0.start;
        between.len() <= 2 * CONTEXT_LINES && between.all(is_safe)
    };
    let mut diff = Diff { file: "manifest".into(), ..Diff::default() };
    let mut patch = vec!["--- a/manifest.yaml".to_owned(), "+++ b/manifest.yaml".to_owned()];
    for hunk in changes.chunk_by(are_near) {
        let (first, last) = (&hunk[0], &hunk[hunk.len() - 1]);
        // `patch` takes less context on one side to mean that the file ends there.
        let is_usable = |distance: &usize| {
            let sides = [first.0.start.checked_sub(distance + 1), Some(last.0.end + distance)];
            sides.into_iter().flatten().filter(|&at| at < old.len()).all(is_safe)
        };
        let context = (0..CONTEXT_LINES).take_while(is_usable).count();
        let (above, below) = (context.min(first.0.start), context.min(old.len() - last.0.end));
        patch.push(format!(
            "@@ -{} +{} @@{}",
            header_range(first.0.start - above, last.0.end + below),
            header_range(first.1.start - above, last.1.end + below),
            owners.get(first.0.start.saturating_sub(1)).map_or("", |it| &it.0)
        ));
        let mut at = first.0.start - above;
        for (removed, added) in hunk {
            patch.extend(old[at..removed.start].iter().map(|line| format!(" {line}")));
            at = removed.end;
            for line in removed.clone().map(shown) {
                patch.push(format!("-{line}"));
                diff.removed.push(line);
            }
            for line in new[added.clone()].iter().map(|line| hide(line)) {
                patch.push(format!("+{line}"));
                diff.added.push(line);
            }
        }
        patch.extend(old[at..at + below].iter().map(|line| format!(" {line}")));
    }
    Diff { patch: patch.join("\n") + "\n", ..diff }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hunks(before: &str, from: &str, to: &str) -> String {
        let patch = of(before, &before.replace(from, to), &Secrets::default()).patch;
        patch.split_inclusive('\n').skip(2).collect()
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
