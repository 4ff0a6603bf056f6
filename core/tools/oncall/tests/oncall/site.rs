//! The incidents of static/incidents. `vitrine check FILE --seeds 20` checks more variants.

use std::collections::BTreeSet;
use std::path::PathBuf;
use vitrine_experiment::task::finish;
use vitrine_oncall::check::problems;
use vitrine_protocol::on_call::incident::Incident;

fn folder() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../../static/incidents")
}

/// Returns the name and the text of each incident.
pub fn incidents() -> Vec<(String, String)> {
    let names =
        std::fs::read_dir(folder()).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let names: BTreeSet<String> = names.filter(|name| name != "README.md").collect();
    let read =
        |name: String| (name.replace(".md", ""), std::fs::read_to_string(folder().join(&name)).unwrap());
    names.into_iter().map(read).collect()
}

#[test]
fn the_list_has_every_incident_with_its_level_and_title() {
    let list = std::fs::read_to_string(folder().join("README.md")).unwrap();
    let row = |(name, text): (String, String)| {
        let incident = Incident::parse(&text, 0).unwrap();
        format!("| [{name}]({name}.md) | {} | {} |", incident.rules.level, incident.title)
    };
    let rows: Vec<String> = incidents().into_iter().map(row).collect();
    assert_eq!(list.lines().filter(|line| line.starts_with("| [")).collect::<Vec<_>>(), rows);
    assert_eq!(rows.len(), 22);
}

#[test]
fn the_reference_solution_varies_and_links_lead_to_lessons() {
    for (name, text) in incidents() {
        let variants: Vec<Incident> = (0..20).map(|seed| Incident::parse(&text, seed).unwrap()).collect();
        let solutions: BTreeSet<_> = variants.iter().map(|it| &it.solutions[0]).collect();
        assert!(solutions.len() >= 2, "{name}");
        let links = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
        for link in links.filter(|link| !link.starts_with("https://")) {
            assert!(folder().join("../lessons").join(link).is_file(), "{name}: {link}");
        }
    }
}

fn check_level(level: u8) {
    let has_level = |(seed, (_, text)): &(u64, (String, String))| {
        Incident::parse(text, *seed).unwrap().rules.level == level
    };
    for (seed, (name, text)) in vitrine_launch::sample((0..).zip(incidents()).filter(has_level), 4) {
        assert_eq!(finish(problems(&text, seed)), [""; 0], "{name}, seed {seed}");
    }
}

#[test]
fn level_1_passes_its_checks() {
    check_level(1);
}

#[test]
fn level_2_passes_its_checks() {
    check_level(2);
}

#[test]
fn level_3_passes_its_checks() {
    check_level(3);
}
