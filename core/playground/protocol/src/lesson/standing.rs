//! Compares the lesson in a result link with the site's.
//!
//! A learner's result link contains the lesson's text, which the learner could have made easier. The
//! `Standing` tells the teacher whether it is graded like the original. In the comparisons, `a` is from the
//! site and `b` from the link.

use super::released::is_released;
use super::text::{Answer, Lesson, LessonStep, Question, Task};

/// How the text in a link compares with the lesson on this site.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    Same,
    /// It is the text that the lesson had in an earlier release.
    Released,
    /// Only the explanations differ, as after an update of the site.
    Reworded,
    /// The site's lesson has the same steps, and more after them. A learner could have cut those off.
    Shorter,
    Differs,
    /// The link names no file, or one that this site does not have.
    NotOfSite,
    /// The site did not answer.
    Unknown,
}

impl Standing {
    /// Compares a text with those that the site has under its name: the original and its translations. In
    /// `found`, `Ok(None)` is a missing file and `Err` a failed download.
    pub fn of(text: &str, found: &[Result<Option<String>, String>]) -> Standing {
        if found.iter().flatten().flatten().any(|site_text| site_text.lines().eq(text.lines())) {
            Standing::Same
        } else if found.iter().flatten().flatten().any(|site_text| have_same_tasks(site_text, text)) {
            Standing::Reworded
        } else if found.iter().flatten().flatten().any(|site_text| has_more_steps(site_text, text)) {
            Standing::Shorter
        } else if found.iter().any(Result::is_err) {
            Standing::Unknown
        } else if found.iter().flatten().any(Option::is_some) {
            Standing::Differs
        } else {
            Standing::NotOfSite
        }
    }

    /// As [`Standing::of`], for a lesson that has a name on the site. Its released texts count as originals too.
    pub fn of_named(name: &str, text: &str, found: &[Result<Option<String>, String>]) -> Standing {
        match Standing::of(text, found) {
            Standing::Same => Standing::Same,
            _ if is_released(name, text) => Standing::Released,
            other => other,
        }
    }

    /// Returns true if passing every step of the text in the link passes the lesson.
    pub fn is_complete(self) -> bool {
        matches!(self, Standing::Same | Standing::Released | Standing::Reworded)
    }

    pub fn words(self) -> &'static str {
        match self {
            Standing::Same => "The lesson's text is the same as on this site.",
            Standing::Released => {
                "The result is graded by the lesson's text in an earlier release of Vitrine."
            }
            Standing::Reworded => {
                "The lesson has the same setup, commands, checks and answers as on this site. Its wording differs."
            }
            Standing::Shorter => {
                "The steps in this result match the lesson on this site, but that has more steps at its end. They may have been added since."
            }
            Standing::Differs => {
                "The lesson's text differs from the one on this site. The result applies to the text in the link, which may be easier."
            }
            Standing::NotOfSite => {
                "This lesson is not on this site. The result applies to the text in the link: compare it with the one you handed out."
            }
            Standing::Unknown => {
                "This site did not respond, so the text in the link was not compared with the site's."
            }
        }
    }
}

fn all_match<T>(a: &[T], b: &[T], is_same: fn(&T, &T) -> bool) -> bool {
    a.len() == b.len() && a.iter().zip(b).all(|(a, b)| is_same(a, b))
}

fn is_same_question(a: &Question, b: &Question) -> bool {
    // Conditions change a grade only if one of them can overrule the marked answer.
    let can_overrule = |answer: &Answer| !answer.right && answer.proof.is_some();
    let proofs_matter = a.answers.iter().chain(&b.answers).any(can_overrule);
    all_match(&a.answers, &b.answers, |a, b| a.words == b.words && a.right == b.right)
        && (!proofs_matter || all_match(&a.answers, &b.answers, |a, b| a.proof == b.proof))
}

/// `a` is the site's task. A `hold` pauses the simulation, which helps the learner, so only the site may add
/// one.
fn is_same_task(a: &Task, b: &Task) -> bool {
    match (a, b) {
        (Task::Line(a), Task::Line(b)) => {
            a.command == b.command && a.hinted == b.hinted && (a.held || !b.held)
        }
        (Task::Check(a), Task::Check(b)) => {
            a.expect == b.expect && a.strict == b.strict && a.is_goal == b.is_goal
        }
        (Task::Question(a), Task::Question(b)) => is_same_question(a, b),
        _ => false,
    }
}

/// Returns true if two texts agree in everything that is graded.
fn have_same_tasks(a: &str, b: &str) -> bool {
    let (Ok(a), Ok(b)) = (Lesson::parse(a), Lesson::parse(b)) else { return false };
    a.world == b.world && all_match(&a.steps, &b.steps, is_same_step)
}

/// Returns true if `a` is graded like `b`, and then continues.
fn has_more_steps(a: &str, b: &str) -> bool {
    let (Ok(a), Ok(b)) = (Lesson::parse(a), Lesson::parse(b)) else { return false };
    let shared = b.steps.len();
    a.world == b.world && a.steps.len() > shared && all_match(&a.steps[..shared], &b.steps, is_same_step)
}

fn is_same_step(a: &LessonStep, b: &LessonStep) -> bool {
    a.optional == b.optional && all_match(&a.tasks, &b.tasks, is_same_task)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_released_text_is_complete_whatever_the_site_has_now() {
        let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        let files = std::fs::read_dir(root.join("tests/stored/4e898c8/lessons")).unwrap();
        for file in files.map(|file| file.unwrap().path()) {
            let name = file.file_stem().unwrap().to_str().unwrap();
            let text = std::fs::read_to_string(&file).unwrap();
            let today = std::fs::read_to_string(root.join(format!("static/lessons/{name}.md"))).ok();
            for site in [Ok(today), Ok(None), Err("offline".to_owned())] {
                assert!(Standing::of_named(name, &text, &[site]).is_complete(), "{name}");
            }
        }
    }

    #[test]
    fn only_the_site_may_add_a_hold() {
        let old = include_str!("../../../../../tests/stored/21f5954/lessons/announced-address.md");
        let new = include_str!("../../../../../static/lessons/announced-address.md");
        assert_eq!(Standing::of(old, &[Ok(Some(new.to_owned()))]), Standing::Reworded);
        assert_eq!(Standing::of(new, &[Ok(Some(old.to_owned()))]), Standing::Differs);
    }

    #[test]
    fn a_text_is_the_sites_if_it_is_the_original_or_a_translation() {
        let site = [Ok(Some("a\r\nb".to_owned())), Ok(Some("c".to_owned()))];
        assert_eq!(
            ["a\nb", "c", "a"].map(|text| Standing::of(text, &site)),
            [Standing::Same, Standing::Same, Standing::Differs]
        );
        assert_eq!(Standing::of("a", &[Ok(None)]), Standing::NotOfSite);
        assert_eq!(Standing::of("a", &[Ok(Some("b".into())), Err(String::new())]), Standing::Unknown);
    }

    #[test]
    fn a_released_text_is_only_reworded_unless_it_is_graded_differently() {
        let released = include_str!("../../../../../tests/stored/21f5954/lessons/failover.md");
        let current = include_str!("../../../../../tests/stored/b17a129/lessons/failover.md");
        let with_goal = [Ok(Some(current.to_owned()))];
        assert_eq!(Standing::of(released, &with_goal), Standing::Shorter);
        assert_eq!(Standing::of(&released.replace("crash A2", "kill A2"), &with_goal), Standing::Differs);

        let site = [Ok(Some(current.split_once("## Your turn").unwrap().0.to_owned()))];
        assert_eq!(Standing::of(released, &site), Standing::Reworded);
        for (from, to) in [
            ("timeout 5s", "timeout 4s"),
            ("both stay masters", "both stay masters `expect role A2 master`"),
            ("```vitrine\nresume", "```vitrine strict\nresume"),
            ("within 8s", "within 80s"),
            ("crash A2", "kill A2"),
            ("- [ ] both stay masters\n", ""),
            ("[x] nothing\n- [ ]", "[ ] nothing\n- [x]"),
        ] {
            assert_eq!(Standing::of(&released.replace(from, to), &site), Standing::Differs, "{from}");
        }
    }
}
