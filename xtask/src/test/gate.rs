//! Which tests the gate runs beyond `cargo xtask test`. An entry selects the tests whose names contain it.

use super::pool::TestResult;
use super::steps::Steps;
use anyhow::ensure;

/// The packages whose tests `cargo xtask test` leaves out, by their folders. Most of those tests run a whole audit, runbook or incident.
pub const LONG_PACKAGES: &[&str] =
    &["core/cli", "core/tools/audit", "core/tools/oncall", "core/tools/runbook"];

/// The other native tests that it leaves out, because they take several seconds and have no cases to sample.
pub const LONG: &[&str] = &[
    // The course and the page
    "lessons::every_lesson_can_be_done_to_its_end",
    "panels::faults::quick::tests::isolating_the_master_loses_writes_wherever_failover_is_automatic",
    // The simulator
    "compare::tests::accuracy::",
    "evidence::fault_table::no_condition_passes_right_after_a_fault_that_makes_it_false",
    "planted::the_sweep_finds_",
    "sweep::what_a_lying_disk_loses_is_found_and_made_small",
    // The session
    "answers::compare::tests::other_options_are_tried_against_the_same_fault",
    "answers::outcome::tests::agreement::",
    "answers::stage::failover::tests::votes_and_times_equal_the_trace_in_sweep_seeds",
    "answers::stage::storage::tests::a_restart_loads_what_the_view_says_in_100_sweep_seeds",
    "engine::tests::code::",
    "engine::tests::examples::",
    "engine::tests::long_run::",
    "engine::tests::rehearsal::dropped_servers_join_as_a_shard_and_get_slots",
];

/// In Chromium, one journey for each job of a user.
const JOURNEYS: &[&str] = &[
    // Play
    "first_visit::one_click_shows_the_loss_within_15_seconds",
    "outcome::a_write_is_lost_in_three_clicks_rewound_in_one_and_compared_in_two",
    "terminal::lines_are_completed_hinted_and_remembered",
    "script::a_link_opens_on_the_senders_script_view_and_instant",
    "code::chromium::an_example_runs_and_an_error_stands_at_its_line",
    "search::the_search_loads_on_demand_and_leads_to_actions_and_lessons",
    // Learn and teach
    "lessons::chromium::a_newcomer_sees_a_master_replaced_within_eight_clicks",
    "small_stage::a_lesson_shows_little_and_answers_to_fingers",
    "paths::a_path_that_took_two_visits_is_graded_from_one_link",
    "on_call::a_student_resolves_an_incident_and_the_teacher_verifies_it",
    "figure::a_shared_figure_plays_reruns_and_stores_nothing",
    "offline::chromium::the_page_its_lessons_and_code_work_without_the_server",
    // Test
    "package::the_archive_installs_and_its_tests_pass",
    "it_does_what_the_npm_package_does",
    "failed_test::the_page_shows_the_name_the_line_and_the_commands",
    "scripting::the_example_of_the_guide_runs_and_each_method_exists",
    // Operate
    "audit::a_setup_is_audited_and_a_finding_is_watched",
    "runbook::a_dropped_runbook_is_checked_corrected_and_watched",
];

/// What the browser stores must not be lost.
const STORAGE: &[&str] = &[
    "backups::",
    "code::a_draft_outlives_an_example_a_travel_and_a_reload",
    "drafts::",
    "keeping::",
    "returning::",
    "storage::",
    "stored::",
    "offline::chromium::an_update_takes_over_whole",
    "script::an_edit_reruns_the_script_and_is_stored",
    "script::new_keeps_earlier_scripts_in_a_list",
    "story::chromium::a_cluster_forms_serves_fails_over_and_survives_a_reload",
    "story::chromium::what_was_acknowledged_survives_a_killed_browser",
    "teaching::homework_from_an_earlier_release_is_graded_by_its_own_text",
];

/// Short checks of the published page that a change to any part of it can break.
const BUILD: &[&str] = &[
    "download::the_first_visit_and_each_program_are_within_their_budgets",
    "download::a_first_visit_needs_no_part_before_the_cluster_serves",
    "release::names_carry_the_hash_of_the_content",
    "release::only_the_worker_has_the_engine",
    "safety::hostile_names_and_values_are_text_wherever_they_are_shown",
    "safety::nothing_is_asked_of_another_site_and_the_policy_would_stop_it",
    "same_run::",
    "site::",
];

/// Returns the gate's tests in Chromium. The layer `chromium` of the release check runs all others.
pub fn in_chromium() -> Vec<&'static str> {
    [JOURNEYS, STORAGE, BUILD].concat()
}

impl Steps<'_> {
    /// Fails if an entry has selected no test. Renaming a test would otherwise take it out of the gate unnoticed.
    pub(super) fn all_have_run(&mut self, what: &str, entries: &[&str]) {
        let missing = without_a_result(entries, &self.summary.tests);
        self.step(&format!("the list of {what}"), |_| {
            ensure!(missing.is_empty(), "no test matches {missing:?}. Update xtask/src/test/gate.rs");
            Ok(())
        });
    }
}

fn without_a_result<'a>(entries: &[&'a str], results: &[TestResult]) -> Vec<&'a str> {
    // A result's name begins with that of its program.
    let has_result = |entry: &&str| results.iter().any(|test| test.name.contains(&format!(" {entry}")));
    entries.iter().copied().filter(|entry| !has_result(entry)).collect()
}

#[test]
fn an_entry_needs_a_test_that_begins_with_it() {
    let result = |name: &str| TestResult { name: format!("program-1 {name}"), passed: true, seconds: 1.0 };
    let results = ["drafts::a_test", "answers::storage::a_test"].map(result);
    assert_eq!(without_a_result(&["drafts::", "storage::"], &results), ["storage::"]);
}
