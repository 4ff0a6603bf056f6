//! New runs have the newest model, and recordings keep theirs.

use vitrine_core::cost::CostModel::{self, Calibrated, Corrected, Fifth, Fourth, Original};
use vitrine_core::cost::{CpuCosts, Fix};
use vitrine_core::sim::Scenario;
use vitrine_core::sim::scenario::text_to_link;

fn parse(lines: &str) -> Scenario {
    Scenario::parse(&format!("vitrine 1\n{lines}")).unwrap()
}

fn model_of_link(link: &str) -> CostModel {
    let opened = Scenario::from_link(link).unwrap();
    assert_eq!(opened.warning, None);
    opened.scenario.setup.cpu.model()
}

#[test]
fn cpu_costs_do_not_select_the_model() {
    assert_eq!(CpuCosts::free().model(), Fifth);
    let costs_of_model_1 =
        "cpu freed 65ns\ncpu scanned-key 18ns\ncpu saved-key 650ns\ncpu saved-byte 4ns\ncpu gossip-entry 7ns";
    for (line, model) in [
        ("", Fifth),
        ("model 4", Fourth),
        ("model 3", Corrected),
        ("model 1", Original),
        ("model 2", Calibrated),
        ("cost-model 2", Calibrated),
    ] {
        let scenario = parse(&format!("{line}\n{costs_of_model_1}"));
        assert_eq!((scenario.setup.cpu.model(), scenario.setup.cpu.table().last()), (model, Some(&7)));
        assert_eq!(Scenario::parse(&scenario.to_text()).unwrap(), scenario);
        assert_eq!(model_of_link(&scenario.to_link().unwrap()), model);
    }
}

#[test]
fn a_link_without_the_line_has_the_model_of_its_engine() {
    assert_eq!(model_of_link(include_str!("../stored/21f5954/shared.link")), Calibrated);
    assert_eq!(model_of_link(&text_to_link("vitrine 1").unwrap()), Fifth);
    assert_eq!(model_of_link(&parse("engine ecef85fa939cee07\nmodel 3").to_link().unwrap()), Corrected);
}

#[test]
fn nodes_know_the_model() {
    for (line, model) in [("", Fifth), ("model 3", Corrected), ("model 2", Calibrated)] {
        let (world, _) = parse(&format!("{line}\nnodes A1\nrun for 1ms")).run(1_000).unwrap();
        let node = world.node("A1").unwrap();
        assert_eq!((node.model(), node.has_known_defects()), (model, model >= Corrected));
    }
}

#[test]
fn released_models_gain_no_fixes() {
    let count = |model: CostModel| Fix::ALL.iter().filter(|&&fix| model.has(fix)).count();
    assert_eq!(
        [Original, Calibrated, Corrected, Fourth].map(count),
        [0, 3, 35, 54],
        "a new fix needs a new model"
    );
    assert_eq!(count(CostModel::default()), Fix::ALL.len());
}

#[test]
fn the_manual_lists_the_fixes() {
    const HEADER: &str = "| Fix | First model | With the fix |\n| --- | --- | --- |\n";
    let row = |fix: &Fix| format!("| `{}` | {} | {} |\n", fix.name(), fix.since().number(), fix.about());
    let rows: String = Fix::ALL.iter().map(row).collect();

    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/internals/MODELS.md");
    let manual = std::fs::read_to_string(path).unwrap().replace("\r\n", "\n");
    let (before, listed) = manual.split_once(HEADER).unwrap();
    if std::env::var_os("VITRINE_BLESS").is_some() {
        return std::fs::write(path, format!("{before}{HEADER}{rows}")).unwrap();
    }
    assert_eq!(listed, rows, "VITRINE_BLESS=1 regenerates it");
}
