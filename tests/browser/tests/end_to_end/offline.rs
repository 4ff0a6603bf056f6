//! After one visit the page opens without its server, an update takes over whole or not at all, and the page can be installed.
//!
//! Without its server, the page and the browser's check for a new service worker log failed requests at any time. So these tests end with
//! `close_despite_console`.

use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use std::fs;
use std::path::Path;
use std::sync::Mutex;
use tempfile::TempDir;
use vitrine_browser_tests::browser::{Bench, Kind, Options, copy_all, dist};
use vitrine_browser_tests::host::Host;
use vitrine_browser_tests::in_every_browser;
use vitrine_browser_tests::page::Page;
use vitrine_core::sim::language::text_to_link;
use xtask::site::{Site, caching};

in_every_browser!(the_page_its_lessons_and_code_work_without_the_server, an_update_takes_over_whole);

/// The name of each cache, without what says whose it is.
const CACHES: &str = "caches.keys().then(names => names.map(name => name.split(' ').pop()))";
/// What a network with a login page answers.
const LOGIN: &str = "<!doctype html><title>Log in</title><p id=other>Log in";

fn copy_of_the_page() -> TempDir {
    let site = TempDir::new().unwrap();
    copy_all(&dist(), site.path());
    site
}

/// Serves a folder so that the browser's HTTP cache keeps nothing. What works without the server is then the service worker's doing.
fn serve(folder: &Path, port: u16) -> Host {
    Host::serving(Site { codings: &[], caching: |_| "no-store", ..Site::new(folder) }, port)
}

fn lesson(title: &str) -> String {
    format!("# {title}\n\n```vitrine\nvitrine 1\n```\n\n## Ask\n\nWhich color?\n\n- [x] blue\n- [ ] red\n")
}

/// The name of the release's file that begins so.
fn name_of(folder: &Path, stem: &str) -> String {
    let mut names =
        fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let is_plain = |name: &str| !name.ends_with(".gz") && !name.ends_with(".br");
    names.find(|name| name.starts_with(&format!("{stem}-")) && is_plain(name)).expect(stem)
}

/// Changes a file that has a hash in its name, as a build does. Gives its old name and its new one.
fn rebuild(folder: &Path, stem: &str, change: impl Fn(String) -> String) -> (String, String) {
    let old = name_of(folder, stem);
    let text = change(fs::read_to_string(folder.join(&old)).unwrap());
    let hash: String = Sha256::digest(&text)[..8].iter().map(|byte| format!("{byte:02x}")).collect();
    let new = format!("{stem}-{hash}.{}", old.split_once('.').unwrap().1);
    fs::remove_file(folder.join(&old)).unwrap();
    fs::write(folder.join(&new), text).unwrap();
    let index = fs::read_to_string(folder.join("index.html")).unwrap();
    fs::write(folder.join("index.html"), index.replace(&old, &new)).unwrap();
    (old, new)
}

/// Makes the next release of the page in a folder. Its page has `isNext`, and its engine and its lesson `keys` differ too.
fn release_next(folder: &Path) {
    let boot = rebuild(folder, "boot", |text| format!("self.isNext = true;\n{text}"));
    let engine = rebuild(folder, "engine", |text| format!("{text}// next\n"));
    fs::write(folder.join("lessons/keys.md"), lesson("Next")).unwrap();
    rebuild(folder, "contents", |text| {
        let text = text.replace(&boot.0, &boot.1).replace(&engine.0, &engine.1);
        let mut contents: Value = serde_json::from_str(&text).unwrap();
        contents["texts"]["lessons/keys.md"] = lesson("Next").into();
        contents.to_string()
    });
}

/// Whether the page and the lesson that it gets are of the next release.
async fn is_next(page: &Page) -> Value {
    page.js(
        "fetch('lessons/keys.md').then(r => r.text()).then(text => [!!self.isNext, text.includes('# Next')])",
    )
    .await
}

/// Waits until the service worker has done what this tab asked, and gives the result.
async fn offline(page: &Page) -> Value {
    page.until("the page knows whether it is kept", "document.documentElement.dataset.offline").await
}

async fn shows(page: &Page, words: &str) {
    page.until(words, &format!("document.body.textContent.includes({})", json!(words))).await;
}

/// Opens pages of the static site. They must not be the app, and must have their style and their script.
async fn the_static_site_is_shown(page: &Page, url: &str) {
    let seen = "[document.querySelector('.contents [aria-current]')?.getAttribute('href') ?? null, \
        getComputedStyle(document.querySelector('.columns')).display, 'theme' in document.documentElement.dataset]";
    for (path, current) in
        [("manual/scenario.html#site-content", json!("../manual/scenario.html")), ("learn/", json!(null))]
    {
        page.goto(&format!("{url}{path}")).await;
        assert_eq!(page.bare_js(seen).await, json!([current, "grid", true]), "{path}");
    }
}

async fn the_page_its_lessons_and_code_work_without_the_server(kind: Kind) {
    let site = TempDir::new().unwrap();
    let folder = site.path().join("courses/redis");
    copy_all(&dist(), &folder);
    fs::write(folder.join("mine.md"), lesson("Monday")).unwrap();
    // Some hosts add to every HTML file.
    for name in ["index.html".to_owned(), name_of(&folder, "code-frame")] {
        let html = fs::read_to_string(folder.join(&name)).unwrap();
        fs::write(folder.join(&name), html + "<!-- host -->").unwrap();
    }
    fs::write(folder.join("mine.vitrine"), "vitrine 1\nseed 41\nrun for 60s\n").unwrap();
    let host = serve(site.path(), 0);
    let port = host.port();
    let url = format!("http://127.0.0.1:{port}/courses/redis/");
    let bench = Bench::at(format!("{url}?lesson=mine.md")).using(kind);
    let browser = bench.open_with(Options { welcome: true, ..Options::default() }).await;
    let page = &browser.page;
    assert_eq!(offline(page).await, "kept");
    drop(host);
    the_static_site_is_shown(page, &url).await;
    page.goto(&format!("{url}index.html?lesson=mine.md")).await;
    shows(page, "Monday").await;
    crate::search::finds(page, "CROSSSLOT", "Reproduces CROSSSLOT").await;
    page.key_on("body", "Escape").await;

    let host = serve(site.path(), port);
    fs::write(folder.join("mine.md"), lesson("Tuesday")).unwrap();
    let text_of = |path: &str| format!("fetch('{path}').then(response => response.text())");
    assert!(page.js(&text_of("mine.md")).await.as_str().unwrap().contains("Tuesday"), "fresh when online");
    page.js(&text_of("mine.vitrine")).await;
    page.js("codeEditor().then(() => null)").await;
    for name in ["mine.vitrine".to_owned(), name_of(&folder, "code-worker")] {
        page.until(&name, &format!("caches.match('{name}', {{ ignoreVary: true }}).then(Boolean)")).await;
    }
    drop(host);
    assert!(page.js(&text_of("mine.md")).await.as_str().unwrap().contains("Tuesday"), "and kept so");
    for file in fs::read_dir(folder.join("lessons")).unwrap().map(|entry| entry.unwrap().path()) {
        if file.extension().is_some_and(|ending| ending == "md") {
            let path = format!("lessons/{}", file.file_name().unwrap().display());
            assert_eq!(page.js(&text_of(&path)).await, fs::read_to_string(&file).unwrap(), "{path}");
        }
    }
    let incident = fs::read_to_string(folder.join("incidents/20.md")).unwrap();
    assert_eq!(page.js(&text_of("incidents/20.md")).await, incident);
    page.goto(&format!("{url}?run=mine.vitrine")).await;
    page.until("the run is open", "vitrine.scenario().then(text => text.includes('seed 41'), () => false)")
        .await;
    let code = "vitrine 1\nat 100ms code app \"import 'ioredis'; console.log(6 * 7)\"\nrun for 60s\n";
    page.goto(&format!("{url}#s={}", text_to_link(code).unwrap())).await;
    page.until(
        "the code may run",
        "document.getElementById('code-allow')?.dispatchEvent(new MouseEvent('click', { bubbles: true }))",
    )
    .await;
    page.until("the code has run", "document.getElementById('code-out')?.textContent.includes('42line')")
        .await;
    let sandboxed = "[...document.querySelectorAll('iframe')].map(frame => frame.contentDocument === null)";
    assert_eq!(page.js(sandboxed).await, json!([true]), "the frame has an origin of its own");
    browser.close_despite_console().await;
}

async fn an_update_takes_over_whole(kind: Kind) {
    let site = copy_of_the_page();
    let host = serve(site.path(), 0);
    let bench = Bench::at(format!("http://127.0.0.1:{}/", host.port())).using(kind);
    let browser = bench.open().await;
    let page = &browser.page;
    assert_eq!(offline(page).await, "kept");
    let old_release = name_of(site.path(), "contents");

    // The server is being updated: one file is only half there.
    release_next(site.path());
    let engine = site.path().join(name_of(site.path(), "engine"));
    let whole = fs::read(&engine).unwrap();
    fs::write(&engine, &whole[..whole.len() / 2]).unwrap();
    // In Firefox, WebDriver's reload goes past the service worker, as Shift+Reload does.
    page.goto(&bench.free_play()).await;
    page.ready().await;
    assert_eq!(is_next(page).await, json!([false, false]));

    fs::write(&engine, whole).unwrap();
    let old_tab = page.in_new_tab(&bench.free_play()).await;
    assert_eq!(is_next(page).await, json!([true, true]), "the first load after the update has it");
    assert_eq!(offline(page).await, "kept");
    page.client().close_window().await.unwrap();

    // The old tab's files are gone from the server, and its engine still starts again.
    page.switch_to(old_tab).await;
    assert_eq!(is_next(page).await, json!([false, false]));
    page.js("void vitrine.panicEngine()").await;
    page.press("#engine-stopped button").await;
    page.ready().await;

    drop(host);
    page.goto(&bench.free_play()).await;
    page.ready().await;
    assert_eq!(is_next(page).await, json!([true, true]));
    assert_eq!(offline(page).await, "kept");
    let caches = page.js(CACHES).await.to_string();
    assert!(caches.contains(&name_of(site.path(), "contents")) && !caches.contains(&old_release), "{caches}");
    browser.close_despite_console().await;
}

#[tokio::test]
async fn a_tab_that_leaves_at_once_does_not_keep_its_release() {
    let site = copy_of_the_page();
    let host = serve(site.path(), 0);
    let bench = Bench::at(format!("http://127.0.0.1:{}/", host.port()));
    let browser = bench.open().await;
    let page = &browser.page;
    assert_eq!(offline(page).await, "kept");
    let old_release = name_of(site.path(), "contents");

    // This visit ends before the page reports to its service worker, however slow the test is.
    let silent = "if (location.search.includes('short')) ServiceWorker.prototype.postMessage = () => {}";
    page.devtools("Page.addScriptToEvaluateOnNewDocument", json!({ "source": silent })).await;
    page.goto(&format!("{}&short", bench.free_play())).await;
    page.ready().await;

    release_next(site.path());
    page.goto(&bench.free_play()).await;
    assert_eq!(offline(page).await, "kept");
    let caches = page.js(CACHES).await.to_string();
    assert!(!caches.contains(&old_release), "{caches}");
    browser.close().await;
}

#[tokio::test]
async fn a_first_visit_downloads_nothing_twice_and_can_be_installed() {
    static SERVED: Mutex<Vec<String>> = Mutex::new(Vec::new());
    let counting = |name: &str| {
        SERVED.lock().unwrap().push(name.to_owned());
        caching(name)
    };
    let bench = Bench::of(Site { caching: counting, ..Site::new(dist()) });
    let browser = bench.open().await;
    let page = &browser.page;
    assert_eq!(offline(page).await, "kept");
    let served = SERVED.lock().unwrap().clone();
    // The two kilobytes that start the worker have a query in the page, so they are another entry of the HTTP cache.
    for name in
        served.iter().filter(|name| caching(name).contains("immutable") && !name.starts_with("engine-"))
    {
        assert_eq!(served.iter().filter(|other| *other == name).count(), 1, "{name}");
        assert!(!name.starts_with("code-"), "{name} is loaded before the Code panel opens");
    }
    let verdict = page.devtools("Page.getInstallabilityErrors", json!({})).await;
    assert_eq!(verdict["installabilityErrors"], json!([]));
    let icon = "fetch(document.querySelector('[rel=apple-touch-icon]').href).then(r => r.blob()).then(createImageBitmap)";
    assert_eq!(page.js(&format!("{icon}.then(icon => icon.width)")).await, 180);
    page.js("void dispatchEvent(new Event('appinstalled'))").await;
    let code =
        format!("caches.match('{}', {{ ignoreVary: true }}).then(Boolean)", name_of(&dist(), "code-worker"));
    page.until("an installed page has the Code panel", &code).await;
    browser.close().await;
}

#[tokio::test]
async fn another_program_on_the_port_is_shown_and_another_copy_stays() {
    let site = copy_of_the_page();
    copy_all(&dist(), &site.path().join("second"));
    let host = serve(site.path(), 0);
    let port = host.port();
    let bench = Bench::at(format!("http://127.0.0.1:{port}/"));
    let browser = bench.open().await;
    let page = &browser.page;
    assert_eq!(offline(page).await, "kept");
    page.goto(&format!("{}second/?free-play", bench.url())).await;
    assert_eq!(offline(page).await, "kept");
    drop(host);

    let other = TempDir::new().unwrap();
    fs::write(other.path().join("index.html"), "<p id=other>Another program").unwrap();
    let host = serve(other.path(), port);
    page.goto(bench.url()).await;
    page.find("#other").await;
    let left = "(async () => { \
        while ((await caches.keys()).some(name => !name.includes('/second/'))) await new Promise(later => setTimeout(later, 50)); \
        return (await navigator.serviceWorker.getRegistrations()).map(({ scope }) => new URL(scope).pathname); })()";
    assert_eq!(page.bare_js(left).await, json!(["/second/"]));
    drop(host);
    page.goto(&format!("{}second/?free-play", bench.url())).await;
    page.ready().await;
    browser.close_despite_console().await;
}

/// Chromium finds `school.localhost` on this machine and trusts it like https. The service worker takes it for a server far away.
#[tokio::test]
async fn a_login_page_a_missing_page_and_a_silent_network_cost_nothing() {
    let site = copy_of_the_page();
    fs::write(site.path().join("mine.md"), lesson("Monday")).unwrap();
    let host = serve(site.path(), 0);
    let port = host.port();
    let bench = Bench::at(format!("http://school.localhost:{port}/"));
    let browser = bench.open().await;
    let page = &browser.page;
    assert_eq!(offline(page).await, "kept");
    let texts = "Promise.all(['mine.md', 'lessons/keys.md'].map(path => fetch(path).then(r => r.text())))";
    let before = page.js(texts).await;
    page.until("the lesson is kept", "caches.match('mine.md').then(Boolean)").await;

    for name in ["index.html", "service-worker.js", "mine.md", "lessons/keys.md"] {
        fs::write(site.path().join(name), LOGIN).unwrap();
    }
    assert_eq!(page.js(texts).await, before);
    page.reload().await;
    page.find("#other").await;

    fs::remove_file(site.path().join("index.html")).unwrap();
    page.reload().await;
    page.ready().await;

    drop(host);
    let _host = Host::silent(port);
    page.reload().await;
    page.ready().await;
    assert_eq!(page.js(texts).await, before);
    browser.close_despite_console().await;
}

#[tokio::test]
async fn without_room_for_an_update_it_runs_from_the_server_and_the_old_release_stays() {
    let site = copy_of_the_page();
    // Chromium's own limit takes half a minute to apply.
    let full = "const { put } = Cache.prototype; Cache.prototype.put = async function (url, response) { \
        if (await caches.has('full')) throw new DOMException('full', 'QuotaExceededError'); return put.call(this, url, response); };";
    let worker = site.path().join("service-worker.js");
    fs::write(&worker, format!("{full}\n{}", fs::read_to_string(&worker).unwrap())).unwrap();
    let host = serve(site.path(), 0);
    let bench = Bench::at(format!("http://127.0.0.1:{}/", host.port()));
    let browser = bench.open().await;
    let page = &browser.page;
    assert_eq!(offline(page).await, "kept");
    page.js("caches.open('full').then(() => null)").await;
    release_next(site.path());
    page.reload().await;
    page.ready().await;
    assert_eq!(is_next(page).await, json!([true, true]));
    drop(host);
    page.reload().await;
    page.ready().await;
    assert_eq!(is_next(page).await, json!([false, false]));
    browser.close_despite_console().await;
}

#[tokio::test]
async fn an_edit_of_a_built_in_lesson_is_kept_at_the_first_visit() {
    let site = copy_of_the_page();
    fs::write(site.path().join("lessons/keys.md"), lesson("Keys, my way")).unwrap();
    // Online, the static site comes from the server too, and not from the release's copy.
    fs::write(site.path().join("learn/keys.html"), "<!doctype html><p id=edited>Keys, my way").unwrap();
    let host = serve(site.path(), 0);
    let bench = Bench::at(format!("http://127.0.0.1:{}/?lesson=keys", host.port()));
    let browser = bench.open_with(Options { welcome: true, ..Options::default() }).await;
    let page = &browser.page;
    shows(page, "Keys, my way").await;
    assert_eq!(offline(page).await, "kept");
    let app = page.in_new_tab(&bench.url().replace("?lesson=keys", "learn/keys.html")).await;
    page.find("#edited").await;
    page.switch_to(app).await;
    drop(host);
    assert_eq!(text_of(page, "keys").await, lesson("Keys, my way"));
    browser.close_despite_console().await;
}

/// The text of a built-in lesson, as the page gets it.
async fn text_of(page: &Page, lesson: &str) -> Value {
    page.js(&format!("fetch('lessons/{lesson}.md').then(response => response.text())")).await
}

#[tokio::test]
async fn an_update_keeps_an_edit_and_does_not_wait_for_a_lesson_or_a_code_file() {
    let site = copy_of_the_page();
    let host = serve(site.path(), 0);
    let bench = Bench::at(format!("http://127.0.0.1:{}/", host.port()));
    let browser = bench.open().await;
    let page = &browser.page;
    assert_eq!(offline(page).await, "kept");
    let edit = lesson("Gossip, my way");
    fs::write(site.path().join("lessons/gossip.md"), &edit).unwrap();
    assert_eq!(text_of(page, "gossip").await, edit);
    let kept =
        "caches.match('lessons/gossip.md').then(copy => copy.text()).then(text => text.includes('my way'))";
    page.until("the edit is kept", kept).await;
    let is_kept = |name: &str| format!("caches.match('{name}', {{ ignoreVary: true }}).then(Boolean)");
    page.js("codeEditor().then(() => null)").await;
    page.until("the Code panel is kept", &is_kept(&name_of(site.path(), "code-worker"))).await;

    release_next(site.path());
    let (old, new) = rebuild(site.path(), "code-redis", |text| text + "// next");
    rebuild(site.path(), "contents", |text| text.replace(&old, &new));
    fs::rename(site.path().join(&new), site.path().join("late")).unwrap();
    fs::remove_file(site.path().join("lessons/keys.md")).unwrap();
    page.goto(&bench.free_play()).await;
    assert_eq!(offline(page).await, "kept");
    assert_eq!(is_next(page).await, json!([true, true]), "the release brings the missing lesson");
    fs::rename(site.path().join("late"), site.path().join(&new)).unwrap();
    page.js("dispatchEvent(new Event('online'))").await;
    page.until("the missing file is fetched later", &is_kept(&new)).await;
    drop(host);
    assert_eq!(is_next(page).await, json!([true, true]));
    assert_eq!(text_of(page, "gossip").await, edit);
    browser.close_despite_console().await;
}

#[tokio::test]
async fn a_page_that_has_its_service_worker_does_not_wait_to_register_it() {
    let site = copy_of_the_page();
    let host = serve(site.path(), 0);
    let browser = Bench::at(format!("http://127.0.0.1:{}/", host.port())).open().await;
    let page = &browser.page;
    assert_eq!(offline(page).await, "kept");
    page.js("void (navigator.serviceWorker.register = () => new Promise(() => {}))").await;
    page.js("delete document.documentElement.dataset.offline").await;
    page.js("dispatchEvent(new Event('appinstalled'))").await;
    assert_eq!(offline(page).await, "kept");
    browser.close().await;
}
