//! The unified diff of two manifests, without secrets.

use crate::Diff;
use similar::{Algorithm, DiffTag, capture_diff_slices, group_diff_ops};
use vitrine_files::outgoing::Secrets;
use vitrine_kubernetes::manifest::fields::{kind, name};
use vitrine_kubernetes::manifest::read_objects;

/// The number of unchanged lines around a change.
const CONTEXT_LINES: usize = 3;
/// What [`Secrets::hide`] puts in place of a secret.
const MASK: &str = "…";
/// Parts of the names of variables, options and directives whose value may be a secret.
const SENSITIVE: [&str; 6] = ["pass", "auth", "secret", "token", "credential", "rename-command"];

/// Returns a line without secrets. It may have one that no server uses, so any doubt masks its rest.
fn masked(secrets: &Secrets, line: &str) -> String {
    let (line, mut end) = (secrets.hide(line), 0);
    for word in line.split_inclusive([' ', '\t', '=', ',']) {
        end += word.len();
        let bare = word.trim_matches(|c: char| c.is_whitespace() || "\"',".contains(c)).to_ascii_lowercase();
        // A variable's name is no secret, and announces none.
        let is_reference = bare.starts_with('$') && !bare.contains(":-");
        let is_sensitive =
            SENSITIVE.iter().any(|part| bare.contains(part)) && bare != "--no-auth-warning" && !is_reference
                || ["-a", "user", "value:"].contains(&bare.as_str());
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
            data_indent.take_if(|own| indent <= *own && !line.trim().is_empty());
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

pub fn of(before: &str, after: &str, secrets: &Secrets) -> Diff {
    let (old, new): (Vec<&str>, Vec<&str>) = (before.lines().collect(), after.lines().collect());
    let owners = owners(&old);
    let shown = |at: usize| match owners[at].1 {
        true => format!("{}{MASK}", &old[at][..old[at].len() - old[at].trim_start().len()]),
        false => masked(secrets, old[at]),
    };
    let mut diff = Diff { file: "manifest".into(), ..Diff::default() };
    let mut patch = vec!["--- a/manifest.yaml".to_owned(), "+++ b/manifest.yaml".to_owned()];
    for hunk in group_diff_ops(capture_diff_slices(Algorithm::Myers, &old, &new), CONTEXT_LINES) {
        let (Some(first), Some(last)) = (hunk.first(), hunk.last()) else { continue };
        let (from, to) = (first.old_range().start, first.new_range().start);
        let (old_len, new_len) = (last.old_range().end - from, last.new_range().end - to);
        let title = owners.get(from + first.old_range().len().saturating_sub(1)).map_or("", |it| &it.0);
        patch.push(format!("@@ -{},{old_len} +{},{new_len} @@{title}", from + 1, to + 1));
        for (tag, removed, added) in hunk.iter().map(|op| op.as_tag_tuple()) {
            if tag == DiffTag::Equal {
                patch.extend(removed.map(|at| format!(" {}", shown(at))));
                continue;
            }
            let hide = |line: &&str| masked(secrets, line);
            let (removed, added): (Vec<_>, Vec<_>) =
                (removed.map(shown).collect(), new[added].iter().map(hide).collect());
            patch.extend(
                removed
                    .iter()
                    .map(|line| format!("-{line}"))
                    .chain(added.iter().map(|line| format!("+{line}"))),
            );
            diff.removed.extend(removed);
            diff.added.extend(added);
        }
    }
    Diff { patch: patch.join("\n") + "\n", ..diff }
}
