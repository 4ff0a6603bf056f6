//! `window.vitrine` is what docs/SCRIPTING.md shows.

use serde_json::json;
use vitrine_browser_tests::browser::Bench;

const GUIDE: &str = include_str!("../../../../docs/SCRIPTING.md");

/// Returns the names that the guide writes as calls, such as `nodes` for `nodes()` or `vitrine.nodes()`.
fn documented_methods() -> Vec<&'static str> {
    let code_spans = GUIDE.split('`').skip(1).step_by(2);
    let calls = code_spans.filter_map(|code| Some(code.trim_start_matches("vitrine.").split_once('(')?.0));
    calls.filter(|name| name.chars().all(char::is_alphabetic)).collect()
}

#[tokio::test]
async fn the_example_of_the_guide_runs_and_each_method_exists() {
    let bench = Bench::for_panels();
    let browser = bench.open().await;
    let page = &browser.page;

    let example = GUIDE.split("```js\n").nth(1).unwrap().split("```").next().unwrap();
    let mut results = Vec::new();
    for line in example.lines() {
        results.push(page.js(line.split("//").next().unwrap()).await);
    }
    assert_eq!((&results[1], &results.last().unwrap()["role"]), (&json!("OK"), &json!("master")));

    let methods = documented_methods();
    assert!(methods.contains(&"checkRunbook") && methods.contains(&"picture"), "{methods:?}");
    let missing = format!("{}.filter(name => typeof vitrine[name] !== 'function')", json!(methods));
    assert_eq!(page.js(&missing).await, json!([]));
    browser.close().await;
}
