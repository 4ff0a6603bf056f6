//! A seeded random walk through Play (walk.js) checks its layout in states that nobody has listed.

use serde_json::{Value, json};
use vitrine_browser_tests::browser::{Bench, page_with_script};
use vitrine_browser_tests::foot::resize;
use vitrine_browser_tests::pictures::LEGIBLE;

/// Stops the worker's clock at the walk's first message, and moves it by each message's milliseconds.
const WORKER_CLOCK: &str = "{ const channel = new BroadcastChannel('clock');
    channel.onmessage = ({ data }) => {
        const nowMs = performance.now() + data;
        performance.now = () => nowMs;
        channel.postMessage('moved');
    }; }";

/// Leaves the page's repeating timers to the walk.
const PAGE_INTERVALS: &str = "{ let lastId = 0;
    self.intervals = new Map();
    self.setInterval = (callback) => (intervals.set(++lastId, callback), lastId);
    self.clearInterval = (id) => intervals.delete(id); }";

/// Returns each click's control with the problems after it. Chromium runs the page `slowdown` times slower.
async fn walk(seed: u32, size: (u32, u32), clicks: usize, slowdown: u32) -> Vec<(Value, Value)> {
    let site = page_with_script("engine", WORKER_CLOCK);
    let bench = Bench::of_copy(&site);
    let browser = bench.open_at(&format!("{}icon.svg", bench.url())).await;
    let page = &browser.page;
    page.devtools("Page.addScriptToEvaluateOnNewDocument", json!({ "source": PAGE_INTERVALS })).await;
    page.goto(&bench.default_free_play()).await;
    page.ready().await;
    resize(page, size).await;

    // A new setup takes its seed from Math.random.
    page.js("void (Math.random = () => 0.5)").await;
    page.js(&format!("({})({seed}).then(walk => void (window.walk = walk))", include_str!("walk.js"))).await;
    page.js("vitrine.reset({ seed: 7 }).then(() => vitrine.ready()).then(() => vitrine.pause())").await;
    page.drawn().await;
    page.devtools("Emulation.setCPUThrottlingRate", json!({ "rate": slowdown })).await;

    let step = format!("[await walk.click(), walk.problems().concat({LEGIBLE})]");
    let mut path = Vec::new();
    for _ in 0..clicks {
        path.push(serde_json::from_value(page.js(&step).await).unwrap());
    }
    browser.close().await;
    path
}

#[tokio::test]
async fn the_diagram_stays_large_the_controls_few_and_the_text_legible() {
    let mut problems = Vec::new();
    for (seed, size) in [(1, (1280, 720)), (2, (1440, 900))] {
        for (number, (control, found)) in (1..).zip(walk(seed, size, 200, 1).await) {
            if found != json!([]) {
                problems.push(format!("{size:?}, click {number} on {control}: {found}"));
            }
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

#[tokio::test]
async fn a_slow_machine_takes_the_same_path() {
    let (fast, slow) = tokio::join!(walk(1, (1280, 720), 50, 1), walk(1, (1280, 720), 50, 4));
    assert_eq!(fast, slow);
}
