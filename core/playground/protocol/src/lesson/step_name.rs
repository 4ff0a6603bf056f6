//! Names a step in a link or in stored progress, so that it is found again after its lesson was reworked.
//!
//! A name has the step's number and its heading, as in `3-hash-tags`. Releases up to b17a129 wrote only the number.
//! A reworked lesson says with `<!-- was: 3 -->` where such a number leads, so `was:` always counts the steps of
//! that release, however often the lesson changes.

use super::text::Lesson;
use std::fmt;

/// A longer heading is cut off. In characters.
const SLUG_LEN_MAX: usize = 40;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StepName {
    /// The step's index when the name was made.
    pub index: usize,
    /// Its heading, in lowercase and with hyphens. A released name has none.
    pub slug: Option<String>,
}

fn slug(heading: &str) -> String {
    let words = heading.split(|character: char| !character.is_alphanumeric()).filter(|word| !word.is_empty());
    Vec::from_iter(words).join("-").to_lowercase().chars().take(SLUG_LEN_MAX).collect()
}

impl StepName {
    pub fn of(lesson: &Lesson, index: usize) -> StepName {
        StepName {
            index,
            slug: Some(lesson.steps.get(index).map_or_else(String::new, |step| slug(&step.title))),
        }
    }

    /// Reads `3` or `3-hash-tags`. The number counts from 1.
    pub fn parse(text: &str) -> Option<StepName> {
        let (number, slug) = text.split_once('-').map_or((text, None), |(number, slug)| (number, Some(slug)));
        Some(StepName { index: number.parse::<usize>().ok()?.checked_sub(1)?, slug: slug.map(str::to_owned) })
    }

    /// Returns the index of the step that it names today, if the lesson has one.
    pub fn find(&self, lesson: &Lesson) -> Option<usize> {
        let mut steps = lesson.steps.iter();
        let by_number = (self.index < steps.len()).then_some(self.index);
        match &self.slug {
            // A heading can be repeated. If none matches, it was reworded or translated.
            Some(wanted) => {
                let same = steps.enumerate().filter(|(_, step)| slug(&step.title) == *wanted);
                same.map(|(index, _)| index).min_by_key(|index| index.abs_diff(self.index)).or(by_number)
            }
            None if lesson.is_reworked() => {
                steps.position(|step| step.was.contains(&self.index.saturating_add(1)))
            }
            None => by_number,
        }
    }

    /// Like [`StepName::find`], but returns the last step if there is no such step.
    pub fn index_in(&self, lesson: &Lesson) -> usize {
        self.find(lesson).unwrap_or(lesson.steps.len() - 1)
    }
}

impl fmt::Display for StepName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.index.saturating_add(1))?;
        self.slug.iter().try_for_each(|slug| write!(f, "-{slug}"))
    }
}

impl Lesson {
    /// Returns true if it has a `was:` comment.
    pub fn is_reworked(&self) -> bool {
        self.steps.iter().any(|step| !step.was.is_empty())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lesson::course::MERGED;
    use std::path::{Path, PathBuf};
    use std::rc::Rc;

    /// The last release whose links had only a number.
    const NUMBERED_RELEASE: &str = "b17a129";

    fn lesson(steps: &[&str]) -> Rc<Lesson> {
        let steps = String::from_iter(steps.iter().map(|step| format!("## {step}\n\n- [x] a\n- [ ] b\n\n")));
        Lesson::parse(&format!("# T\n\n```vitrine\nvitrine 1\n```\n\n{steps}")).unwrap()
    }

    fn find(name: &str, lesson: &Lesson) -> Option<usize> {
        StepName::parse(name).unwrap().find(lesson)
    }

    #[test]
    fn a_released_number_follows_was_and_a_new_name_does_not() {
        let reworked = lesson(&["New", "One\n\n<!-- was: 1 -->", "Two, three\n\n<!-- was: 2 3 -->"]);
        assert_eq!(["1", "2", "3", "4"].map(|name| find(name, &reworked)), [Some(1), Some(2), Some(2), None]);

        let names = [0, 1, 2].map(|index| StepName::of(&reworked, index).to_string());
        assert_eq!(names, ["1-new", "2-one", "3-two-three"]);
        assert_eq!(names.map(|name| find(&name, &reworked)), [Some(0), Some(1), Some(2)]);
    }

    #[test]
    fn a_name_survives_a_later_rework() {
        let later = lesson(&["Again", "Eins", "Again", "Two", "?"]);
        assert_eq!(find("2-two", &later), Some(3), "moved");
        assert_eq!(find("2-one", &later), Some(1), "translated");
        assert_eq!(["1-again", "3-again"].map(|name| find(name, &later)), [Some(0), Some(2)]);
        assert_eq!(find(&StepName::of(&later, 4).to_string(), &later), Some(4));
        assert_eq!(StepName::parse("9-gone").unwrap().index_in(&later), 4);
    }

    fn root() -> PathBuf {
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")
    }

    /// Returns each lesson of a release with its name, and the lesson that this name opens today.
    fn released(release: &Path) -> Vec<(String, Rc<Lesson>, Rc<Lesson>)> {
        let read = |file: &Path| Lesson::parse(&std::fs::read_to_string(file).unwrap()).unwrap();
        let files = std::fs::read_dir(release.join("lessons")).into_iter().flatten();
        let pair = |file: PathBuf| {
            let name = file.file_stem().unwrap().to_str().unwrap().to_owned();
            let today = MERGED.iter().find(|(old, _)| *old == name).map_or(name.as_str(), |(_, new)| new);
            let today = read(&root().join(format!("static/lessons/{today}.md")));
            (name, read(&file), today)
        };
        files.map(|file| pair(file.unwrap().path())).collect()
    }

    #[test]
    fn every_released_step_leads_to_a_step() {
        let mut wrong = Vec::new();
        for release in std::fs::read_dir(root().join("tests/stored")).unwrap().map(|it| it.unwrap().path()) {
            for (name, then, today) in released(&release) {
                for step in (0..then.steps.len()).map(|index| StepName { index, slug: None }) {
                    assert!(step.index_in(&today) < today.steps.len());
                    if is_numbered(&release) && step.find(&today).is_none() {
                        wrong
                            .push(format!("{name}.md: no `was:` names step {step} of {}", release.display()));
                    }
                }
            }
        }
        assert_eq!(wrong, [""; 0]);
    }

    /// Earlier releases had no links to a step, and later ones name it by its heading.
    fn is_numbered(release: &Path) -> bool {
        ["21f5954", "4e898c8", NUMBERED_RELEASE].iter().any(|name| release.ends_with(name))
    }

    #[test]
    fn a_lesson_whose_steps_have_changed_says_where_they_went() {
        let titles = |lesson: &Lesson| Vec::from_iter(lesson.steps.iter().map(|step| step.title.clone()));
        let lessons = released(&root().join("tests/stored").join(NUMBERED_RELEASE));
        assert!(lessons.len() > 50);

        let mut wrong = Vec::new();
        for (name, then, today) in lessons {
            let mut claimed = Vec::from_iter(today.steps.iter().flat_map(|step| step.was.clone()));
            claimed.sort_unstable();
            let is_unchanged = claimed.is_empty() && titles(&today).starts_with(&titles(&then));
            if !is_unchanged && claimed != Vec::from_iter(1..=then.steps.len()) {
                wrong.push(format!("{name}.md: `was:` must name each of {} steps once", then.steps.len()));
            }
        }
        assert_eq!(wrong, [""; 0]);
    }
}
