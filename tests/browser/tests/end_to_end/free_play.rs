//! The default layout of Play: the header, a large diagram, and one tool at a time.

use crate::access::{axe_source, looked_over};
use fantoccini::key::Key;
use serde_json::{Value, json};
use vitrine_browser_tests::browser::{Bench, Browser, Options};
use vitrine_browser_tests::foot::resize;
use vitrine_browser_tests::page::Page;
use vitrine_browser_tests::pictures::LEGIBLE;

const PANELS: [&str; 2] = [".insp", ".tape"];
/// The diagram's share of the window.
const SHARE: &str = "(box => box.width * box.height / innerWidth / innerHeight)(document.querySelector('.stage').getBoundingClientRect())";

async fn open(bench: &Bench) -> Browser {
    let browser = bench.open_with(Options { all_panels: false, ..Options::default() }).await;
    browser.page.ready().await;
    browser
}

async fn reload(page: &Page) {
    page.reload().await;
    page.find("#node-A1").await;
}

/// Waits until exactly these panels are visible.
async fn shows(page: &Page, panels: &[&str]) {
    let visible = format!("{}.filter(css => document.querySelector(css)?.checkVisibility())", json!(PANELS));
    page.until(&format!("only {panels:?}"), &format!("{visible}.join() === '{}'", panels.join(","))).await;
}

async fn has_focus(page: &Page, id: &str) {
    page.until(&format!("the focus is on {id}"), &format!("document.activeElement.id === '{id}'")).await;
}

async fn says(page: &Page, css: &str, text: &str) {
    page.until(text, &format!("document.querySelector('{css}')?.textContent.includes({})", json!(text)))
        .await;
}

/// Returns the matching elements that cannot be clicked without scrolling.
async fn out_of_reach(page: &Page, css: &str) -> Value {
    let is_hit = "e => (box => e.contains(document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2)))(e.getBoundingClientRect())";
    page.js(&format!("[...document.querySelectorAll('{css}')].filter(e => !({is_hit})(e)).map(e => e.id)"))
        .await
}

#[tokio::test]
async fn the_diagram_has_half_the_window_and_panels_are_remembered() {
    let bench = Bench::for_panels();
    let browser = open(&bench).await;
    let page = &browser.page;
    page.js("vitrine.pause()").await;
    page.find("#start-load").await;
    page.client().execute(&axe_source(), Vec::new()).await.expect("axe-core runs");
    for size in [(390, 844), (844, 390), (1440, 900), (1280, 720)] {
        resize(page, size).await;
        page.find(if size.0 < 900 { ".stage--compact" } else { ".stage:not(.stage--compact)" }).await;
        shows(page, &[]).await;
        let share = page.js(SHARE).await.as_f64().unwrap();
        assert!(size.0 < 900 || share >= 0.5, "{size:?}: {share}");
        assert_eq!(
            out_of_reach(page, ".top button, .mtabs button, #script-input, .script__menus button").await,
            json!([])
        );
        assert_eq!(page.js(LEGIBLE).await, json!([]), "{size:?}");
        assert_eq!(looked_over(page).await, [""; 0], "{size:?}");
    }

    page.click("#tool-inspect").await;
    shows(page, &[".insp"]).await;
    page.press("#node-B1").await;
    page.fill("#pane-choice", "3").await;
    page.find(".pane--disk").await;
    page.key_on("body", "/").await;
    has_focus(page, "script-input").await;
    page.click("#tool-inspect").await;
    reload(page).await;
    shows(page, &[".insp"]).await;

    page.click("#tool-more").await;
    page.click("#all-panels").await;
    has_focus(page, "fewer-panels").await;
    reload(page).await;
    shows(page, &PANELS).await;
    page.click("#fewer-panels").await;
    reload(page).await;
    shows(page, &[]).await;
    browser.close().await;
}

#[tokio::test]
async fn each_tool_does_its_job() {
    let bench = Bench::for_panels();
    let browser = open(&bench).await;
    let page = &browser.page;
    resize(page, (1280, 720)).await;
    a_setting_is_changed_on_all_nodes(page).await;

    page.open_load().await;
    page.click("#open-workloads").await;
    page.fill("#workload-f2", "20").await;
    assert_eq!(out_of_reach(page, "#workload-start").await, json!([]));
    page.press("#workload-start").await;
    page.find("body:not(:has(.sheet))").await;
    page.click("#tool-script").await;
    page.find("#script-load").await;

    // Soon after the partition, the diagram has no room left for the clients' card.
    page.js("vitrine.pause()").await;
    page.open_faults().await;
    page.fill("#menu-search", "network partition").await;
    page.press(".menu__l--found .mi").await;
    says(page, "#menu-line", "partition A1").await;
    page.press("#menu-run").await;
    says(page, "#client-load", "reaches both sides").await;
    page.press("#client-load .client__b").await;
    let entry = "[...document.querySelectorAll('#menu .mi')].find(e => e.textContent.includes('to A1'))";
    page.until(
        "the menu moves the clients",
        &format!("{entry}?.dispatchEvent(new MouseEvent('click', {{ bubbles: true }})) !== undefined"),
    )
    .await;
    says(page, "#client-load", "on A1's side").await;
    page.line("heal").await;
    page.js("vitrine.run({ forUs: 3e6 })").await;
    page.line("play").await;
    labels_stay_legible_with_all_panels(page).await;

    page.in_more("#open-add-nodes").await;
    says(page, ".sheet", "Add nodes").await;
    page.key_on("body", "Escape").await;

    page.click("#place-check").await;
    page.fill("#paste-text", "vitrine 1\nnodes solo\n").await;
    page.press("#paste-open").await;
    page.find("#node-solo").await;
    browser.close().await;
}

#[tokio::test]
async fn the_chosen_version_and_mixed_versions_are_named() {
    let bench = Bench::for_panels();
    let browser = bench.open().await;
    let page = &browser.page;
    page.ready().await;
    says(page, "#cluster-state", "Redis 7.0").await;
    page.new_cluster().await;
    page.fill("#scenario-version", "valkey-9").await;
    let is_chosen = "document.getElementById('scenario-text').value.includes('version valkey-9')";
    page.until("the scenario names the version", is_chosen).await;
    page.press("#scenario-begin").await;
    says(page, "#cluster-state", "shards Valkey 9.1").await;

    page.key_on("#node-A2", "Enter").await;
    page.fill("#menu-search", "Restart as Redis 8.8").await;
    page.press(".menu__l--found .mi").await;
    page.recorded("restart A2 as redis-8").await;
    // A2 cannot read Valkey's files and exits. The overview names its version all the same.
    page.js("document.querySelector('[aria-label=\"Back to the cluster\"]')?.click()").await;
    says(page, ".insp__h--plain p", "Redis 8.8 and Valkey 9.1").await;
    browser.close().await;
}

async fn a_setting_is_changed_on_all_nodes(page: &Page) {
    page.in_more("#action-setting").await;
    has_focus(page, "config-find").await;
    page.fill("#config-find", "AppendFsync").await;
    page.until(
        "it and no-appendfsync-on-rewrite",
        "document.querySelectorAll('.setting__value').length === 2",
    )
    .await;
    has_focus(page, "config-find").await;
    page.click(".setting__value").await;
    has_focus(page, "config-value").await;
    page.fill("#config-value", "sometimes").await;
    says(page, ".setting code", ":A1> CONFIG SET appendfsync sometimes").await;
    page.press("#config-all").await;
    page.key(Key::Enter).await;
    says(page, ".setting .refused", "CONFIG SET failed").await;
    page.fill("#config-value", "no").await;
    says(page, ".setting code", ":each> CONFIG SET appendfsync no").await;
    page.key(Key::Enter).await;
    says(page, ".setting__value", "no").await;
    assert_eq!(page.command("C2", &["CONFIG", "GET", "appendfsync"]).await, Ok(json!(["appendfsync", "no"])));
}

async fn labels_stay_legible_with_all_panels(page: &Page) {
    let tiny = "[...document.querySelectorAll('.scene text')].filter(text => text.checkVisibility() && text.getBoundingClientRect().width > 0 \
        && parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a < 8).length === 0";
    resize(page, (1440, 900)).await;
    page.in_more("#all-panels").await;
    page.open_ledger().await;
    page.click("#ledger-at-risk").await;
    page.find("#writes tbody tr:nth-child(4)").await;
    page.until("no label is under 8 px", tiny).await;
    page.key_on("body", "Escape").await;
    page.press("#fewer-panels").await;
}

#[tokio::test]
async fn four_clicks_lose_writes() {
    let bench = Bench::for_panels();
    let browser = bench.open_with(Options { welcome: true, ..Options::default() }).await;
    let page = &browser.page;
    page.ready().await;
    page.click("#place-play").await;
    page.click("#start-load").await;
    page.js("vitrine.run({ forUs: 1e6 })").await;
    page.find("#script-load").await;
    page.click("#script-break").await;
    page.click("#fault-isolate").await;
    page.js("vitrine.run({ forUs: 18e6 })").await;
    assert_eq!(page.js("vitrine.ledger().then(ledger => ledger.lost > 0)").await, true);
    browser.close().await;
}

#[tokio::test]
async fn the_script_or_the_search_switches_the_topology() {
    let bench = Bench::for_panels();
    let browser = open(&bench).await;
    let page = &browser.page;
    for (option, nodes) in [("0", 1), ("1", 2), ("3", 6)] {
        page.fill("#script-topology", option).await;
        page.has_nodes(nodes).await;
        page.ready().await;
    }
    page.click("#place-on-call").await;
    page.click("#search").await;
    page.fill("#search-input", "switch to sentinel").await;
    says(page, "#search-results [role=option]", "Switch to Sentinel").await;
    page.key_on("#search-input", "Enter").await;
    page.find("#node-S1").await;
    browser.close().await;
}

#[tokio::test]
async fn switching_places_keeps_the_lesson_and_what_was_typed() {
    let bench = Bench::for_panels();
    let browser = bench.open_at(&format!("{}?lesson=slots&step=2", bench.url())).await;
    let page = &browser.page;
    let is_at = async |search: &str| page.until(search, &format!("location.search === '{search}'")).await;
    page.ready().await;
    resize(page, (1280, 720)).await;
    for tool in ["more", "inspect", "script"] {
        page.press(&format!("#tool-{tool}")).await;
        assert!(page.js(SHARE).await.as_f64() >= Some(0.5), "{tool} in a lesson");
    }
    page.fill("#script-input", "GET half").await;
    for (place, search) in [("check", "?check"), ("on-call", "?on-call"), ("play", "?free-play")] {
        page.click(&format!("#place-{place}")).await;
        is_at(search).await;
        page.click("#help").await;
        page.key_on("#theme", "Escape").await;
    }
    assert_eq!(page.js("document.getElementById('script-input').value").await, "GET half");
    for place in ["on-call", "check"] {
        page.js("history.back()").await;
        page.find(&format!("#place-{place}[aria-current]")).await;
    }
    page.click("#picker").await;
    page.press("#lesson-continue").await;
    page.until("the step", "/^.lesson=slots&step=[2-9]-/.test(location.search)").await;
    browser.close().await;
}

#[tokio::test]
async fn the_primary_name_follows_a_managed_failover_after_its_ttl() {
    let bench = Bench::for_panels();
    let browser = open(&bench).await;
    let page = &browser.page;
    page.switch_topology("Managed service").await;
    says(page, "#endpoints", "primary.redis.test → A1").await;
    page.js("vitrine.run({ forUs: 2e6 })").await;
    page.click("#tool-script").await;
    page.open_faults().await;
    page.click("#fault-failover").await;
    page.js("vitrine.run({ forUs: 2e6 })").await;
    says(page, "#endpoints", "A1 cached; A2 in").await;
    page.js("vitrine.run({ forUs: 5e6 })").await;
    says(page, "#endpoints", "primary.redis.test → A2").await;
    browser.close().await;
}

#[tokio::test]
async fn a_second_switch_archives_the_cluster_with_typed_keys() {
    let bench = Bench::for_panels();
    let browser = open(&bench).await;
    let page = &browser.page;
    page.type_line("SET color blue").await;
    page.js("vitrine.run({ forUs: 2e6 })").await;
    page.kept().await;
    page.switch_topology("Single server").await;
    page.find("#bring-back").await;
    reload(page).await;
    page.switch_topology("Sentinel").await;
    page.find(".stage:has(#node-S1) #bring-back").await;
    reload(page).await;

    page.new_cluster().await;
    page.click("#archive-restore-0").await;
    page.find(".stage:has(#node-C2) #bring-back").await;
    page.ready().await;
    let (_, owner) = page.owner("color").await;
    assert_eq!(page.command(&owner, &["GET", "color"]).await, Ok(json!("blue")));

    page.new_cluster().await;
    page.press("#archive-delete-0").await;
    says(page, "#archive-delete-0", "permanently").await;
    page.js("document.getElementById('archive-delete-0').click()").await;
    page.find(".saved-clusters:not(:has(#archive-restore-0))").await;
    browser.close().await;
}

#[tokio::test]
async fn undoing_a_switch_restores_keys_that_were_only_in_memory() {
    let bench = Bench::for_panels();
    let browser = open(&bench).await;
    let page = &browser.page;
    page.kept().await;
    let (_, owner) = page.owner("color").await;
    page.command(&owner, &["CONFIG", "SET", "appendonly", "no"]).await.expect("the AOF is off");
    page.command(&owner, &["SET", "color", "blue"]).await.expect("the key is set");

    page.switch_topology("Single server").await;
    page.click("#bring-back").await;
    page.has_nodes(6).await;
    assert_eq!(page.command(&owner, &["GET", "color"]).await, Ok(json!("blue")));
    browser.close().await;
}

#[tokio::test]
async fn the_code_and_the_timeline_can_take_the_whole_width() {
    let bench = Bench::for_panels();
    let browser = open(&bench).await;
    let page = &browser.page;
    page.click("#tool-tape").await;
    page.open_tool("code").await;
    page.click("#enlarge-tool").await;
    for tool in ["tape", "code"] {
        let is_wide = format!("document.getElementById('{tool}')?.offsetWidth === innerWidth");
        page.until("it is as wide as the window", &is_wide).await;
    }

    page.click("#tool-tape").await;
    shows(page, &[]).await;
    page.click("#enlarge-tool").await;
    page.find(".app:not(.app--enlarged)").await;
    browser.close().await;
}

#[tokio::test]
async fn the_side_panel_is_resized_by_pointer_and_keyboard() {
    let bench = Bench::for_panels();
    let browser = open(&bench).await;
    let page = &browser.page;
    let has_width = async |width: u32| {
        let is_near = format!("Math.abs(document.querySelector('.script')?.offsetWidth - {width}) < 3");
        page.until(&format!("the panel is {width} px wide"), &is_near).await;
    };
    resize(page, (1440, 900)).await;
    has_width(490).await;

    let edge = page.middle("the edge", "document.getElementById('side-edge')").await;
    page.drag(edge, (edge.0 + 100.0, edge.1)).await;
    has_width(590).await;
    reload(page).await;
    has_width(590).await;

    page.key_on("#side-edge", "Home").await;
    has_width(344).await;
    page.key_on("#side-edge", "ArrowRight").await;
    has_width(360).await;
    browser.close().await;
}

#[tokio::test]
async fn a_command_typed_while_paused_offers_to_resume() {
    let bench = Bench::for_panels();
    let browser = open(&bench).await;
    let page = &browser.page;
    page.js("vitrine.pause()").await;
    page.type_line("PING").await;
    says(page, ".term__paused", "Time is paused").await;

    page.click("#script-resume").await;
    page.terminal_shows("PONG").await;
    has_focus(page, "script-input").await;
    browser.close().await;
}
