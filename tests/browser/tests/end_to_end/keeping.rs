//! What people keep in the page is not lost: not to a second tab, nor to a store that cannot be read, a file that is opened, or an update.

use serde_json::{Value, json};
use std::time::{Duration, Instant};
use vitrine_browser_tests::browser::{Bench, Browser, Kind, page_with_script};
use vitrine_browser_tests::in_every_browser;
use vitrine_browser_tests::page::{PATIENCE, Page};

in_every_browser!(
    over_plain_http_one_tab_owns_the_store,
    a_tab_that_lost_the_store_overwrites_nothing,
    a_store_that_cannot_be_read_stays_until_the_visitor_decides,
    an_error_that_passes_is_not_an_empty_store,
    who_leaves_while_the_store_is_made_can_come_again,
    who_goes_back_to_a_page_that_had_only_begun_finds_a_cluster,
    who_leaves_and_comes_again_in_the_same_tab_finds_the_cluster,
    a_file_that_cannot_be_read_costs_nothing,
    the_cluster_before_an_opened_one_can_be_brought_back,
    what_the_first_release_stored_opens_whole,
    what_later_releases_stored_opens_whole,
);

/// What the page of the first release stored.
const RELEASED: &str = include_str!("../../../stored/ca545ae/clusters/hosts/indexeddb.json");

/// A dump of which no more than the beginning was copied.
const CUT_DUMP: &str = "new TextEncoder().encode('REDIS0012')";

async fn set(page: &Page, key: &str, value: &str) {
    assert_eq!(page.command("cluster", &["SET", key, value]).await, Ok(json!("OK")), "{key}");
}

async fn get(page: &Page, key: &str) -> Value {
    page.command("cluster", &["GET", key]).await.unwrap_or_else(|error| panic!("GET {key}: {error}"))
}

/// A browser that keeps a cluster with one key.
async fn open_with_a_key(bench: &Bench) -> Browser {
    let browser = bench.open().await;
    browser.page.ready().await;
    browser.page.promise().await;
    set(&browser.page, "color", "blue").await;
    browser
}

/// Does something with the database of the page, from a page of the same origin that runs no program.
async fn with_store(page: &Page, url: &str, body: &str) -> Value {
    page.goto(&format!("{url}icon.svg")).await;
    let script = format!(
        "new Promise((resolve, reject) => {{
            const opening = indexedDB.open('vitrine', 1);
            opening.onerror = () => reject(opening.error);
            opening.onupgradeneeded = () =>
                ['meta', 'names', 'blocks'].forEach(name => opening.result.createObjectStore(name));
            opening.onsuccess = () => {{
                const db = opening.result, tx = db.transaction(['meta', 'names', 'blocks'], 'readwrite');
                let result = null;
                tx.oncomplete = () => {{ db.close(); resolve(result); }};
                tx.onabort = () => reject(tx.error);
                {body}
            }};
        }})"
    );
    page.bare_js(&script).await
}

/// Drops a file on the dialog of free play.
async fn drop_file(page: &Page, name: &str, bytes: &str) {
    page.js(&format!(
        "(() => {{ const data = new DataTransfer(); data.items.add(new File([{bytes}], {}));
            document.querySelector('.topo').dispatchEvent(new DragEvent('drop', {{ bubbles: true, cancelable: true, dataTransfer: data }})); }})()",
        json!(name)
    ))
    .await;
}

async fn open_free_play(page: &Page) {
    page.new_cluster().await;
    page.find(".topo").await;
}

async fn over_plain_http_one_tab_owns_the_store(kind: Kind) {
    let bench = Bench::new().await.using(kind);
    let url = bench.plain_url();
    let browser = bench.open_at(&url).await;
    let page = &browser.page;
    page.ready().await;
    assert_eq!(page.js("[isSecureContext, 'locks' in navigator]").await, json!([false, false]));
    page.promise().await;
    set(page, "color", "blue").await;
    let first = page.in_new_tab(&url).await;
    page.ready().await;
    let said = page.text("#storage").await;
    assert!(said.contains("in memory") && said.contains("another tab"), "{said}");
    // If this tab wrote to the store too, the reply would now wait until it has.
    page.promise().await;
    set(page, "color", "red").await;
    let second = page.client().window().await.expect("a window");
    page.switch_to(first.clone()).await;
    set(page, "city", "Oslo").await;
    page.reload().await;
    page.ready().await;
    assert_eq!(get(page, "color").await, json!("blue"));
    assert_eq!(get(page, "city").await, json!("Oslo"));
    page.client().close_window().await.expect("the first tab closes");
    page.switch_to(second).await;
    page.reload().await;
    page.ready().await;
    assert_eq!(get(page, "color").await, json!("blue"), "the second tab has the store after the first one");
    page.kept().await;
    browser.close().await;
}

async fn a_tab_that_lost_the_store_overwrites_nothing(kind: Kind) {
    let bench = Bench::new().await.using(kind);
    let browser = open_with_a_key(&bench).await;
    let page = &browser.page;
    // Another tab took over while this one was frozen.
    let take = "new Promise((resolve, reject) => {
        const opening = indexedDB.open('vitrine', 1);
        opening.onsuccess = () => {
            const db = opening.result, tx = db.transaction('meta', 'readwrite');
            tx.objectStore('meta').put({ id: 'another', beat_ms: Date.now() }, 'owner');
            tx.oncomplete = () => { db.close(); resolve(); };
            tx.onabort = () => reject(tx.error);
        };
    })";
    page.js(take).await;
    set(page, "color", "red").await;
    page.until(
        "the tab says that it lost the store",
        "document.querySelector('#storage[role=alert]') && true || null",
    )
    .await;
    let said = page.text(".banner").await;
    assert!(said.contains("Another tab took over the cluster"), "{said}");
    page.reload().await;
    page.ready().await;
    assert_eq!(get(page, "color").await, json!("blue"));
    browser.close().await;
}

async fn a_store_that_cannot_be_read_stays_until_the_visitor_decides(kind: Kind) {
    let bench = Bench::new().await.using(kind);
    let browser = open_with_a_key(&bench).await;
    let page = &browser.page;
    // One record cannot be read now.
    let damage = "const names = tx.objectStore('names');
        names.getAllKeys().onsuccess = event => {
            const key = event.target.result[0];
            names.get(key).onsuccess = event => { result = [key, event.target.result]; names.put('damaged', key); };
        };";
    let record = with_store(page, bench.url(), damage).await;
    page.goto(&bench.free_play()).await;
    page.ready().await;
    let said = page.text(".banner").await;
    assert!(said.contains("left unchanged") && said.contains("only in memory"), "{said}");
    set(page, "color", "red").await;
    page.click("#storage-again").await;
    page.ready().await;
    page.find("#storage-again").await;
    let heal = format!("tx.objectStore('names').put({}, {});", record[1], record[0]);
    with_store(page, bench.url(), &heal).await;
    page.goto(&bench.free_play()).await;
    page.ready().await;
    assert_eq!(get(page, "color").await, json!("blue"));
    // The visitor may also say that the new cluster takes its place.
    with_store(page, bench.url(), damage).await;
    page.goto(&bench.free_play()).await;
    page.ready().await;
    set(page, "color", "green").await;
    page.click("#storage-replace").await;
    page.kept().await;
    page.promise().await;
    set(page, "city", "Oslo").await;
    page.reload().await;
    page.ready().await;
    assert_eq!((get(page, "color").await, get(page, "city").await), (json!("green"), json!("Oslo")));
    browser.close().await;
}

/// Makes the first read of each worker fail, as WebKit does it at times.
const FIRST_READ_FAILS: &str = "{
    const { getAll } = IDBObjectStore.prototype;
    IDBObjectStore.prototype.getAll = function (...range) {
        IDBObjectStore.prototype.getAll = getAll;
        const request = getAll.apply(this, range);
        this.transaction.abort();
        return request;
    };
}
";

async fn an_error_that_passes_is_not_an_empty_store(kind: Kind) {
    let site = page_with_script("engine", FIRST_READ_FAILS);
    let bench = Bench::of_copy(&site).using(kind);
    let browser = open_with_a_key(&bench).await;
    let page = &browser.page;
    page.reload().await;
    page.ready().await;
    assert_eq!(get(page, "color").await, json!("blue"));
    page.kept().await;
    browser.close().await;
}

/// Makes the browser take seconds to make a new database, in which a visitor may leave.
const SLOW_TO_MAKE: &str = "{
    const { open } = IDBFactory.prototype;
    IDBFactory.prototype.open = function (...wanted) {
        const request = open.apply(this, wanted);
        request.addEventListener('upgradeneeded', () => {
            const until = Date.now() + 2000;
            const store = request.result.createObjectStore('slow');
            const wait = () => { if (Date.now() < until) store.count().onsuccess = wait; };
            wait();
        });
        return request;
    };
}
";

async fn who_leaves_while_the_store_is_made_can_come_again(kind: Kind) {
    let site = page_with_script("engine", SLOW_TO_MAKE);
    let bench = Bench::of_copy(&site).using(kind).with_own_profile();
    // Over plain http too, where no Web Lock makes the browser give up the page that it keeps for the way back.
    for url in [bench.free_play(), bench.plain_url()] {
        let browser = bench.open_at(&url).await;
        let page = &browser.page;
        page.until("the worker opens the store", "document.body.textContent.includes('Reading stored data')")
            .await;
        page.goto(&url.replace("?free-play=all", "icon.svg")).await;
        page.goto(&url).await;
        page.ready().await;
        page.kept().await;
        browser.close().await;
    }
}

async fn who_goes_back_to_a_page_that_had_only_begun_finds_a_cluster(kind: Kind) {
    let site = page_with_script("engine", SLOW_TO_MAKE);
    let bench = Bench::of_copy(&site).using(kind);
    let browser = bench.open().await;
    let page = &browser.page;
    page.goto(&format!("{}icon.svg", bench.url())).await;
    go_back(page).await;
    page.kept().await;
    browser.close().await;
}

/// Goes back in the history, and waits for a page with an engine: one from the back/forward cache loads itself anew first, which ends a
/// script that is asking.
async fn go_back(page: &Page) {
    page.client().back().await.expect("there is a page before this one");
    let begin = Instant::now();
    while let Err(why) = page.try_js("vitrine.ready()").await {
        assert!(begin.elapsed() < PATIENCE, "{why}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

async fn who_leaves_and_comes_again_in_the_same_tab_finds_the_cluster(kind: Kind) {
    let bench = Bench::new().await.using(kind).with_own_profile();
    for url in [bench.free_play(), bench.plain_url()] {
        let browser = bench.open_at(&url).await;
        let page = &browser.page;
        page.ready().await;
        page.promise().await;
        set(page, "color", "blue").await;
        // By a link, while the first page may be in the back/forward cache.
        page.goto(&url.replace("?free-play=all", "icon.svg")).await;
        page.goto(&url).await;
        page.ready().await;
        assert_eq!(get(page, "color").await, json!("blue"), "{url}");
        page.promise().await;
        set(page, "color", "red").await;
        // Back to that first page, which must have what was written since.
        page.client().back().await.expect("there is a page before this one");
        go_back(page).await;
        assert_eq!(get(page, "color").await, json!("red"), "{url}");
        page.kept().await;
        browser.close().await;
    }
}

/// Stops the engine if a transaction that writes begins before the last one has ended.
const NO_TWO_TRANSACTIONS: &str = "{
    const { transaction } = IDBDatabase.prototype;
    let open = 0;
    IDBDatabase.prototype.transaction = function (...wanted) {
        const tx = transaction.apply(this, wanted);
        if (tx.mode === 'readonly') return tx;
        if (open++) postMessage('two transactions at once');
        for (const end of ['complete', 'abort']) tx.addEventListener(end, () => open--);
        return tx;
    };
}";

/// In WebKit a transaction that waits when its worker ends may block the store. That is a race, so the test looks for its cause.
#[tokio::test]
async fn signs_of_life_and_commits_take_turns() {
    let site = page_with_script("engine", NO_TWO_TRANSACTIONS);
    let bench = Bench::of_copy(&site);
    let browser = bench.open().await;
    let page = &browser.page;
    page.goto(&bench.plain_url()).await;
    page.ready().await;
    page.promise().await;
    page.js("(async until => { while (Date.now() < until) await vitrine.command('cluster', 'INCR n'); })(Date.now() + 2500)").await;
    // After a reload the first commit and the first sign of life are due together.
    page.reload().await;
    page.ready().await;
    page.kept().await;
    browser.close().await;
}

/// Makes a time limit end with an `AbortError`, as in Chrome and Edge 103 to 123.
const TIME_LIMITS_ABORT: &str = "AbortSignal.timeout = ms => {
    const controller = new AbortController();
    setTimeout(() => controller.abort(), ms);
    return controller.signal;
};";

#[tokio::test]
async fn a_second_tab_of_an_older_chrome_leaves_the_store_to_the_first() {
    let site = page_with_script("engine", TIME_LIMITS_ABORT);
    let bench = Bench::of_copy(&site);
    let browser = open_with_a_key(&bench).await;
    let page = &browser.page;
    let first = page.in_new_tab(&bench.free_play()).await;
    page.ready().await;
    let said = page.text("#storage").await;
    assert!(said.contains("another tab"), "{said}");
    page.switch_to(first).await;
    set(page, "color", "red").await;
    page.kept().await;
    browser.close().await;
}

async fn a_file_that_cannot_be_read_costs_nothing(kind: Kind) {
    let bench = Bench::new().await.using(kind);
    let browser = open_with_a_key(&bench).await;
    let page = &browser.page;
    open_free_play(page).await;
    drop_file(page, "dump.rdb", CUT_DUMP).await;
    page.find("#files-wrong").await;
    let said = page.text("#files-wrong").await;
    assert!(said.contains("is truncated"), "{said}");
    assert_eq!(get(page, "color").await, json!("blue"));
    page.reload().await;
    page.ready().await;
    assert_eq!(get(page, "color").await, json!("blue"));
    browser.close().await;
}

async fn the_cluster_before_an_opened_one_can_be_brought_back(kind: Kind) {
    let bench = Bench::new().await.using(kind);
    let browser = open_with_a_key(&bench).await;
    let page = &browser.page;
    page.js("vitrine.reset({ seed: 7 })").await;
    page.ready().await;
    set(page, "color", "red").await;
    page.find("#bring-back").await;
    page.reload().await;
    page.ready().await;
    assert_eq!(page.js("vitrine.time().then(t => t.seed)").await, json!("0x00000007"));
    // After a reload the offer stands under Free play.
    open_free_play(page).await;
    page.click("#dialog-bring-back").await;
    page.until("the old cluster is back", "vitrine.time().then(t => t.seed !== '0x00000007' || null)").await;
    page.ready().await;
    assert_eq!(get(page, "color").await, json!("blue"));
    page.kept().await;
    page.reload().await;
    page.ready().await;
    assert_eq!(get(page, "color").await, json!("blue"));
    browser.close().await;
}

/// Opens the page on a store that has these records.
async fn open_stored(bench: &Bench, page: &Page, saved: &str) {
    let fill = format!(
        "const bytes = value => value && value.u8 !== undefined ? Uint8Array.from(atob(value.u8), c => c.charCodeAt(0)) : value;
         const saved = {saved};
         for (const [store, records] of Object.entries(saved[0].stores)) {{
             tx.objectStore(store).clear();
             for (const [key, value] of records) tx.objectStore(store).put(bytes(value), key);
         }}"
    );
    with_store(page, bench.url(), &fill).await;
    page.goto(&bench.free_play()).await;
    page.ready().await;
}

/// Checks the replies that a release has recorded, and the 200 keys that each of them stored.
async fn has_answers(page: &Page, answers: &str) {
    for (node, command, reply) in serde_json::from_str::<Vec<(&str, &str, Value)>>(answers).unwrap() {
        let words: Vec<&str> = command.split(' ').collect();
        assert_eq!(page.command(node, &words).await, Ok(reply), "{command}");
    }
    let all =
        "Promise.all(Array.from({ length: 200 }, (_, n) => vitrine.command('cluster', ['GET', 'key:' + n])))";
    assert_eq!(page.js(all).await, json!((0..200).map(|n| format!("value:{n}")).collect::<Vec<_>>()));
}

async fn what_later_releases_stored_opens_whole(kind: Kind) {
    let bench = Bench::new().await.using(kind);
    let browser = bench.open().await;
    let page = &browser.page;
    let releases = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../stored")).unwrap();
    let folders = releases.filter_map(|it| std::fs::read_dir(it.unwrap().path().join("clusters")).ok());
    let mut clusters = Vec::from_iter(folders.flatten().map(|it| it.unwrap().path()));
    // The first release has a test of its own.
    clusters.retain(|folder| !folder.ends_with("ca545ae/clusters/hosts"));
    assert!(clusters.len() >= 10, "{clusters:?}");

    for folder in clusters {
        let read = |name: &str| std::fs::read_to_string(folder.join(name)).expect(name);
        open_stored(&bench, page, &read("indexeddb.json")).await;
        has_answers(page, &read("answers.json")).await;
        if folder.ends_with("ae4e1d8/clusters/hosts") {
            let ttl = page.command("cluster", &["HPTTL", "cart", "FIELDS", "1", "f"]).await.unwrap();
            assert!(ttl[0].as_f64().is_some_and(|ms| ms > 1e10), "{ttl}");
        }
    }
    browser.close().await;
}

async fn what_the_first_release_stored_opens_whole(kind: Kind) {
    let bench = Bench::new().await.using(kind);
    let browser = bench.open().await;
    let page = &browser.page;
    open_stored(&bench, page, RELEASED).await;
    released_data_is_there(page).await;
    // The same store as a file, in a browser that has another cluster.
    page.js("vitrine.reset()").await;
    page.ready().await;
    open_free_play(page).await;
    drop_file(page, "cluster.vitrine.json", &json!(RELEASED).to_string()).await;
    page.until("the file is opened", "document.querySelector('.topo') === null || null").await;
    page.ready().await;
    released_data_is_there(page).await;
    browser.close().await;
}

async fn released_data_is_there(page: &Page) {
    for (command, reply) in [
        ("GET color", json!("blue")),
        ("LRANGE list 0 -1", json!(["a", "b", "c"])),
        ("HGET user:1 city", json!("Paris")),
        ("SCARD tags", json!(3)),
        ("ZSCORE rank two", json!("2")),
        ("XLEN events", json!(1)),
        ("GETBIT bits 7", json!(1)),
        ("STRLEN big", json!(20000)),
    ] {
        let words: Vec<&str> = command.split(' ').collect();
        assert_eq!(page.command("cluster", &words).await, Ok(reply), "{command}");
    }
    let all = "Promise.all(Array.from({ length: 300 }, (_, n) => vitrine.command('cluster', ['GET', 'key:' + n]))) \
               .then(all => all.every((value, n) => value === 'value:' + n))";
    assert_eq!(page.js(all).await, json!(true));
    let ttl = page.command("cluster", &["TTL", "session:{42}"]).await;
    assert!(ttl.as_ref().is_ok_and(|ttl| ttl.as_i64().is_some_and(|ttl| ttl > 90_000)), "{ttl:?}");
}

#[tokio::test]
async fn the_seed_can_be_copied_over_plain_http() {
    let bench = Bench::new().await;
    let browser = bench.open().await;
    let page = &browser.page;
    page.goto(&bench.plain_url()).await;
    page.ready().await;
    // Only a real click may write to the clipboard.
    page.press("#tool-more").await;
    page.click("#seed").await;
    let said = page.text(".banner").await;
    assert!(said.contains("copied"), "{said}");
    set(page, "color", "blue").await;
    browser.close().await;
}
