//! What a learner broke besides what the lesson breaks, and the line that mends it.

use super::text::{Lesson, Task};
use crate::panels::faults::name_in_line;
use crate::protocol::model::{Cluster, NodeIndex, Process};

/// Something that may keep a check from holding.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Obstacle {
    /// What it is, in words.
    pub text: String,
    /// The line that ends it.
    pub undo: String,
}

/// The lines that a lesson has up to a step, those before the first step too.
fn lines(lesson: &Lesson, step: usize) -> Vec<String> {
    let of_world = lesson.world.steps.iter().map(|step| step.what.to_string());
    let tasks = lesson.steps.iter().take(step + 1).flat_map(|step| &step.tasks);
    let of_steps = tasks.filter_map(|task| match task {
        Task::Line(line) => Some(line.command.to_string()),
        _ => None,
    });
    of_world.chain(of_steps).collect()
}

/// What is in the way in this step.
pub fn obstacles(lesson: &Lesson, step: usize, cluster: &Cluster) -> Vec<Obstacle> {
    let lines = lines(lesson, step);
    // A fault is listed without how long it lasts.
    let is_own = |line: &str| {
        lines.iter().any(|own| {
            own.strip_prefix(line).is_some_and(|rest| rest.is_empty() || rest.starts_with(" for "))
        })
    };
    let faults = cluster.faults.iter().filter(|fault| !is_own(&fault.line));
    let faults = faults.map(|fault| Obstacle { text: fault.text.clone(), undo: fault.undo.clone() });
    // A lesson that stops a node, in whatever way, means it to be off.
    let stops = |name: &str| {
        let named = |line: &&String| line.split([' ', '|']).any(|word| word == name);
        lines.iter().filter(named).any(|line| !line.contains('>') && !line.starts_with("expect"))
            || lines.iter().any(|line| {
                line.to_ascii_lowercase().contains("shutdown") || line.contains("CONFIG SET port")
            })
    };
    let down = cluster
        .nodes
        .iter()
        .enumerate()
        .filter(|(_, node)| !node.process.is_up() && node.process != Process::Loading);
    let by_fault = |at: usize| cluster.faults.iter().any(|fault| fault.nodes.contains(&(at as NodeIndex)));
    let down = down.filter(|(at, node)| !by_fault(*at) && !stops(&node.name)).map(|(_, node)| Obstacle {
        text: format!("{} is off", node.name),
        undo: format!("start {}", name_in_line(&node.name)),
    });
    faults.chain(down).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::panels::tests::formed;
    use crate::protocol::{Answer, FromWorker, ToEngine};

    #[test]
    fn what_the_lesson_breaks_is_no_obstacle() {
        let text = "# T\n\n```vitrine\nvitrine 1\n```\n\n## One\n\n```vitrine\ncrash A1\nexpect role A2 master\n```\n";
        let lesson = Lesson::parse(text).unwrap();
        let mut engine = formed();
        for line in ["crash A1", "kill B1", "cut C1 C2"] {
            engine.handle(ToEngine::Line { id: 1, line: line.into() });
        }
        engine.take_out();
        engine.handle(ToEngine::State { id: 2 });
        let state = engine.take_out().into_iter().find_map(|message| match message {
            FromWorker::Answer { id: 2, result: Ok(Answer::State(state)) } => Some(state),
            _ => None,
        });
        let found = obstacles(&lesson, 0, &state.unwrap().cluster);
        let undo: Vec<&str> = found.iter().map(|obstacle| obstacle.undo.as_str()).collect();
        assert_eq!(undo, ["end 2", "end 3"], "{found:?}");
    }
}
