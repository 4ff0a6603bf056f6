//! What releases stored in a browser beside the current cluster, and their links, still open. tests/stored/README.md describes the samples.

use crate::time::says;
use serde_json::json;
use vitrine_browser_tests::browser::Bench;
use vitrine_browser_tests::foot;
use vitrine_browser_tests::page::Page;

const ARCHIVE: &str = include_str!("../../../stored/b17a129/archive.json");
const DATABASES: &str = include_str!("../../../stored/c3b4b3b/profile/indexeddb.json");
const LOCAL_STORAGE: &str = include_str!("../../../stored/c3b4b3b/profile/local-storage.json");

/// Creates or overwrites each database of a sample.
const FILL: &str = "databases => Promise.all(databases.map(({ name, version, stores }) => new Promise((resolve, reject) => {
    const decode = value => value?.u8 === undefined ? value : Uint8Array.from(atob(value.u8), c => c.charCodeAt(0));
    const opening = indexedDB.open(name, version);
    opening.onerror = () => reject(opening.error);
    opening.onupgradeneeded = () => Object.keys(stores).forEach(store => opening.result.createObjectStore(store));
    opening.onsuccess = () => {
        const db = opening.result, transaction = db.transaction(Object.keys(stores), 'readwrite');
        transaction.oncomplete = () => { db.close(); resolve(null); };
        transaction.onabort = () => reject(transaction.error);
        for (const [store, records] of Object.entries(stores)) {
            transaction.objectStore(store).clear();
            for (const [key, value] of records) transaction.objectStore(store).put(decode(value), key);
        }
    };
})))";

/// Waits for the cluster whose key `name` has this value, and checks its nodes and its other keys.
async fn assert_restored(page: &Page, name: &str, nodes: &str) {
    // Replacing the cluster rejects a pending command.
    let is_running =
        format!("vitrine.command('cluster', 'GET name').then(it => it === '{name}', () => false)");
    page.until(&format!("the cluster `{name}` runs"), &is_running).await;
    page.ready().await;

    let names = page.js("vitrine.nodes().then(nodes => nodes.map(node => node.name).sort().join(' '))").await;
    assert_eq!(names, nodes);
    let values =
        "Promise.all(Array.from({ length: 200 }, (_, n) => vitrine.command('cluster', `GET key:${n}`)))";
    assert_eq!(page.js(values).await, json!(Vec::from_iter((0..200).map(|n| format!("{name}:{n}")))));
}

#[tokio::test]
async fn every_cluster_that_b17a129_stored_opens_whole() {
    let bench = Bench::for_panels();
    let browser = bench.open().await;
    let page = &browser.page;

    for (button, name, nodes) in [
        ("#dialog-bring-back", "previous", "A1 A2 A3 S1 S2 S3"),
        ("#archive-restore-0", "oldest", "A1 A2 B1 B2 C1 C2"),
        ("#archive-restore-1", "older", "A1"),
    ] {
        // A restore rewrites the databases, so each starts from the sample. The icon runs no script.
        page.goto(&format!("{}icon.svg", bench.url())).await;
        page.bare_js(&format!("({FILL})({ARCHIVE})")).await;
        page.goto(&bench.free_play()).await;
        assert_restored(page, "current", "A1 A2").await;

        page.new_cluster().await;
        page.click(button).await;
        assert_restored(page, name, nodes).await;
    }
    browser.close().await;
}

#[tokio::test]
async fn a_profile_keeps_its_script_load_draft_attempt_and_result() {
    let bench = Bench::for_panels();
    let browser = bench.open_at(&format!("{}icon.svg", bench.url())).await;
    let page = &browser.page;
    page.bare_js(&format!("({FILL})({DATABASES})")).await;
    page.bare_js(&format!("void Object.assign(localStorage, {LOCAL_STORAGE})")).await;

    page.goto(&bench.default_free_play()).await;
    page.ready().await;
    for step in ["SET color blue", "RPUSH jobs one two", "A1 loses power", "Wait until A2 is a master"] {
        page.terminal_shows(step).await;
    }
    assert_eq!(page.command("cluster", &["LRANGE", "jobs", "0", "-1"]).await, Ok(json!(["one", "two"])));
    page.press("#restart-loads").await;
    page.recorded("workload shop clients 2 rate 5").await;

    page.press("#place-check").await;
    page.press("#open-runbook, #runbook-text").await;
    let draft = "document.getElementById('runbook-text')?.value === 'redis-cli -p 7001 BGSAVE  # größe'";
    page.until("the draft is in its editor", draft).await;

    page.press("#place-on-call").await;
    page.press("#oc-resume").await;
    page.find("#term-out").await;
    page.terminal_shows("77mb").await;

    let result = page.js("JSON.parse(localStorage['vitrine.result.hashes']).link").await;
    foot::come_back(page, &format!("{}#r={}", bench.url(), result.as_str().unwrap())).await;
    says(page, "#result-totals", "5 of 5").await;
    browser.close().await;
}

/// The session's tests open the other links.
#[tokio::test]
async fn links_that_only_the_page_can_read_open() {
    let bench = Bench::for_panels();
    let browser = bench.open_at(&format!("{}icon.svg", bench.url())).await;
    let page = &browser.page;
    let open = async |name: &str| {
        let file = format!("{}/../stored/c3b4b3b/links/{name}.link", env!("CARGO_MANIFEST_DIR"));
        foot::come_back(page, &format!("{}{}", bench.url(), std::fs::read_to_string(file).unwrap().trim()))
            .await;
    };

    open("lesson").await;
    says(page, ".offer", "A server forgets").await;
    open("incident").await;
    page.find("#oc-name").await;
    open("instant").await;
    page.until("the sender's instant is shown", "vitrine.time().then(time => time.nowUs === 20969527)").await;
    open("failed-test").await;
    page.terminal_shows("first.test.mjs:13").await;
    open("figure").await;
    says(page, ".figure", "What a power loss costs").await;
    open("audit").await;
    page.find("#audit-save").await;
    browser.close().await;
}
