//! The list of all lessons: `lessons/README.md`, with a table for each kind. It is also readable without the
//! page.
//!
//! A table whose first column is `stop` is a *path*: a sequence of lessons called *stops*. A table whose fourth
//! column is `prerequisites` is a *topic*, with its own heading. The lessons of any other table are listed next to
//! the stop that is their first prerequisite.

use super::markdown::{Block, Inline, Problem, blocks, plain};

/// The word for a lesson on a path.
const STOP: &str = "stop";
/// The header of the fourth column that makes a section a topic.
const PREREQUISITES: &str = "prerequisites";

/// The names of released lessons that were merged into another, so that links to them keep working.
pub const MERGED: [(&str, &str); 7] = [
    ("all-power", "power-cut"),
    ("aof-turned-on", "both-files"),
    ("last-second", "append-only"),
    ("move-one-key", "resharding"),
    ("port", "configuration"),
    ("quiet-restart", "maintenance"),
    ("without-a-vote", "two-masters-gone"),
];

/// Lessons of one kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CourseSection {
    pub title: String,
    /// The text between the title and the table.
    pub about: String,
    /// The word for one of its lessons, from the header of the first column. `stop` makes them a path.
    pub kind: String,
    /// Whether its lessons stay under its own heading. Otherwise each is listed beside the stop that is its
    /// first prerequisite.
    pub is_topic: bool,
    pub entries: Vec<CourseEntry>,
}

impl CourseSection {
    pub fn is_path(&self) -> bool {
        self.kind == STOP
    }

    /// Returns the index of a lesson among its entries.
    pub fn position(&self, name: &str) -> Option<usize> {
        self.entries.iter().position(|entry| entry.name == name)
    }
}

/// A lesson in the list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CourseEntry {
    /// Its file name without the extension.
    pub name: String,
    pub title: String,
    pub about: String,
    pub minutes: String,
    /// Its prerequisites: names and titles.
    pub after: Vec<(String, String)>,
}

/// Returns the lesson's file name in a link, without the extension. The list and the site's pages are not lessons.
pub fn name_in(to: &str) -> Option<&str> {
    let name = to.strip_suffix(".md").filter(|_| !is_list(to) && site_page(to).is_none())?;
    (!name.is_empty() && !name.contains([':', '\\']) && !name.starts_with('/')).then_some(name)
}

/// Returns true for a link to the list of all lessons.
pub fn is_list(to: &str) -> bool {
    to.rsplit('/').next() == Some("README.md") && !to.contains(':') && site_page(to).is_none()
}

/// Returns the URL, relative to the page, for a link to the manual or to the answers. The static site has these
/// files as HTML, under the names that web/site/src/links.ts gives them.
pub fn site_page(to: &str) -> Option<String> {
    let (name, fragment) =
        to.split_once(".md").filter(|(_, rest)| rest.is_empty() || rest.starts_with('#'))?;
    let (folder, index, name) = match name.strip_prefix("../../docs/") {
        Some(name) => ("manual", "index", name.trim_start_matches("internals/")),
        None => ("learn", "answers", name.strip_prefix("../answers/")?),
    };

    // A teacher's own lessons can be in folders with these names.
    let is_manual = folder == "manual" && !name.contains(char::is_lowercase);
    if !is_manual && !name.starts_with("faq-") && !["README", "errors", "troubleshooting"].contains(&name) {
        return None;
    }

    let name = if name == "README" { index.to_owned() } else { name.to_ascii_lowercase() };
    Some(format!("{folder}/{name}.html{fragment}"))
}

fn links(words: &[Inline]) -> Vec<(String, String)> {
    let link = |word: &Inline| match word {
        Inline::Link { to, words } => Some((name_in(to)?.to_owned(), plain(words))),
        _ => None,
    };
    words.iter().filter_map(link).collect()
}

/// Parses the list. Each row has the lesson, its topic, its minutes, and its prerequisites.
///
/// # Errors
/// The text cannot be parsed.
pub fn groups(text: &str) -> Result<Vec<CourseSection>, Problem> {
    let mut groups: Vec<CourseSection> = Vec::new();
    for placed in blocks(text)? {
        match (placed.block, groups.last_mut()) {
            (Block::Heading { level: 2, words }, _) => {
                groups.push(CourseSection {
                    title: plain(&words),
                    about: String::new(),
                    kind: String::new(),
                    is_topic: false,
                    entries: Vec::new(),
                });
            }
            (Block::Paragraph(words), Some(group)) if group.entries.is_empty() => group.about = plain(&words),
            (Block::Table(rows), Some(group)) => {
                let entry = |row: &Vec<Vec<Inline>>| {
                    let (name, title) = links(row.first()?).into_iter().next()?;
                    let text = |column: usize| row.get(column).map(|words| plain(words)).unwrap_or_default();
                    let after = row.get(3).map(|words| links(words)).unwrap_or_default();
                    Some(CourseEntry { name, title, about: text(1), minutes: text(2), after })
                };
                let header = |column: usize| Some(plain(rows.first()?.get(column)?).to_lowercase());
                group.kind = header(0).unwrap_or_default();
                group.is_topic = header(3).is_some_and(|header| header == PREREQUISITES);
                group.entries.extend(rows.iter().skip(1).filter_map(entry));
            }
            _ => {}
        }
    }
    groups.retain(|group| !group.entries.is_empty());
    Ok(groups)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lesson::text::Lesson;
    use std::path::Path;

    #[test]
    fn released_lessons_still_parse_and_keep_their_addresses() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        let releases = std::fs::read_dir(root.join("tests/stored")).unwrap();
        let folders =
            releases.filter_map(|release| std::fs::read_dir(release.unwrap().path().join("lessons")).ok());
        let files: Vec<_> = folders.flatten().map(|file| file.unwrap().path()).collect();
        assert!(files.len() >= 48, "{files:?}");
        for file in files {
            let problem = Lesson::parse(&std::fs::read_to_string(&file).unwrap()).err();
            assert_eq!(problem, None, "{}", file.display());
            let name = file.file_stem().unwrap().to_str().unwrap();
            let today = MERGED.iter().find(|(old, _)| *old == name).map_or(name, |(_, new)| *new);
            let exists = root.join(format!("static/lessons/{today}.md")).is_file();
            assert!(exists, "links to the released lesson `{name}` break: add it to MERGED");
        }
    }

    #[test]
    fn only_links_to_lessons_name_a_lesson() {
        let pages = [
            ("../../docs/MANAGED.md", "manual/managed.html"),
            ("../../docs/internals/LEDGER.md#limits", "manual/ledger.html#limits"),
            ("../../docs/README.md", "manual/index.html"),
            ("../answers/faq-slot-migration.md", "learn/faq-slot-migration.html"),
            ("../answers/README.md", "learn/answers.html"),
        ];
        for (to, page) in pages {
            assert_eq!((name_in(to), is_list(to), site_page(to).as_deref()), (None, false, Some(page)));
        }
        assert!(is_list("README.md") && is_list("../lessons/README.md") && name_in("README.md").is_none());
        assert!(!is_list("https://example.org/README.md"));
        for name in [
            "slots",
            "../mine",
            "lessons/slots",
            "docs/week-1",
            "../answers/week1",
            "../../docs/week1",
            "welcome.de",
        ] {
            assert_eq!(name_in(&format!("{name}.md")), Some(name));
        }
    }

    #[test]
    fn a_table_is_a_list_of_lessons() {
        let text = "# Lessons\n\n## One\n\nAbout.\n\n| a | b | c | d |\n| --- | --- | --- | --- |\n| [Keys](keys.md) | What *they* are | 3 | [Story](welcome.md) |\n| none | x | 1 | |\n";
        let found = groups(text).unwrap();
        assert_eq!((found.len(), found[0].title.as_str(), found[0].about.as_str()), (1, "One", "About."));
        let [entry] = &found[0].entries[..] else { panic!("{found:?}") };
        assert_eq!(
            (entry.name.as_str(), entry.about.as_str(), entry.minutes.as_str()),
            ("keys", "What they are", "3")
        );
        assert_eq!(entry.after, [("welcome".to_owned(), "Story".to_owned())]);
        assert_eq!(
            (name_in("https://x/y.md"), name_in("../a.md"), name_in("a.txt")),
            (None, Some("../a"), None)
        );
    }
}
