//! What expectations ask of apps.

use super::{CodeState, Found, found};
use crate::sim::clients::app::AppState;
use crate::sim::world::World;

/// Begins the warnings that the runtime prints, and not the code (web/code/src/problems.ts).
const RUNTIME_PREFIX: &str = "[vitrine] ";

fn state_of(world: &World, name: &str) -> Result<AppState, String> {
    let app = world.app_number(name).and_then(|client| world.app_view(client));
    app.map(|app| app.state).ok_or_else(|| format!("there is no code `{name}`"))
}

fn described(state: &AppState) -> String {
    match state {
        AppState::Running => "it is running".into(),
        AppState::Stopped => "it was stopped".into(),
        AppState::Exited => "it has finished".into(),
        AppState::Failed { line: 0, text, .. } => format!("it has failed: {text}"),
        AppState::Failed { line, text, .. } => format!("it has failed at line {line}: {text}"),
        AppState::Silent => {
            "JavaScript cannot run here, and the scenario has no recording of the code; run it on the page, and save the scenario there".into()
        }
    }
}

/// Checks that no turn of the code was skipped, also if it was stopped afterwards. Passes for a name that is no code.
pub(super) fn ran_throughout(world: &World, name: &str) -> Found {
    found(!world.clients.app_was_silent(&world.hosts, name), || described(&AppState::Silent))
}

/// Checks that the code has had a turn. Passes for a name that is no code.
pub(super) fn has_run(world: &World, name: &str) -> Found {
    if world.clients.app_turns(&world.hosts, name) != Some(0) {
        return Ok(());
    }
    ran_throughout(world, name)?;
    Err(format!("the code {name} has not run yet"))
}

pub(super) fn is(world: &World, name: &str, wanted: CodeState) -> Found {
    let state = state_of(world, name)?;
    has_run(world, name)?;
    ran_throughout(world, name)?;
    let is = match state {
        AppState::Running => Some(CodeState::Running),
        AppState::Stopped | AppState::Exited => Some(CodeState::Ended),
        AppState::Failed { .. } => Some(CodeState::Failed),
        AppState::Silent => None,
    };
    found(is == Some(wanted), || described(&state))
}

pub(super) fn prints(world: &World, name: &str, is_wanted: impl Fn(&str) -> bool) -> Found {
    let state = state_of(world, name)?;
    let mut own =
        world.app_log(name).rev().filter(|line| !(line.is_warning && line.text.starts_with(RUNTIME_PREFIX)));
    found(own.any(|line| is_wanted(&line.text)), || {
        format!("it has printed no such line, and {}", described(&state))
    })
}
