//! What a teacher needs: the speaker's window, large labels, the link for students, a handout, and a result that is handed in.

use crate::time::says;
use serde_json::json;
use vitrine_browser_tests::browser::{Bench, Options};
use vitrine_browser_tests::foot;
use vitrine_browser_tests::page::Page;
use vitrine_core::sim::language::text_to_link;

const TEXT: &str = "# Short\n\n```vitrine\nvitrine 1\nexpect formed within 60s\n```\n\n\
    ## Write\n\n```vitrine\ncluster> SET color blue\nexpect value color blue\n```\n\n<!-- Only for me. -->\n\n\
    ## Ask\n\nWhich color?\n\n- [x] blue\n- [ ] red\n\nIt was the sky's.\n\n**Remember**\n\n- Keys have values.\n";

async fn begin(bench: &Bench, page: &Page) {
    page.ready().await;
    page.goto(&format!("{}#l={}", bench.url(), text_to_link(TEXT).unwrap())).await;
    page.click("#lesson-begin").await;
    page.until("the lesson is open", "document.querySelector('#lesson-step')?.textContent === 'Write'").await;
    foot::offers(page, "Run").await;
}

async fn choose(page: &Page, option: &str) {
    page.press("#lesson-steps").await;
    page.press(option).await;
}

async fn speaker_reads(page: &Page, words: &str) {
    page.until(words, &format!("opened.document.body.textContent.includes('{words}')")).await;
}

#[tokio::test]
async fn the_speaker_has_a_window_and_the_audience_large_labels() {
    let bench = Bench::for_panels();
    let browser = bench.open_with(Options { size: (1920, 1080), ..Options::default() }).await;
    let page = &browser.page;
    begin(&bench, page).await;
    page.js("window.allowed = window.open.bind(window), window.open = () => null, null").await;
    choose(page, "#lesson-speaker").await;
    page.until("the advice", "document.querySelector('.banner')?.textContent.includes('Allow pop-ups')")
        .await;
    page.js("window.open = (...args) => window.opened = allowed(...args), null").await;
    page.click("#lesson-steps").await;
    page.click("#lesson-speaker").await;
    speaker_reads(page, "Only for me.").await;
    assert_eq!(page.js("document.body.textContent.includes('Only for me.')").await, false);
    let size = "parseFloat(getComputedStyle(label).fontSize) * label.getScreenCTM().a";
    page.until(
        "large labels",
        &format!("[...document.querySelectorAll('[data-label] text')].some(label => {size} >= 30)"),
    )
    .await;

    let forward = "opened.dispatchEvent(new KeyboardEvent('keydown', { key: 'PageDown' })), null";
    page.js(forward).await;
    speaker_reads(page, "Start step 2").await;
    page.js(forward).await;
    speaker_reads(page, "Correct answerblue").await;
    page.js("opened.document.getElementById('speaker-back').click(), null").await;
    page.until("the step before", "document.querySelector('#lesson-step').textContent === 'Write'").await;
    choose(page, "#lesson-invite").await;
    assert!(page.text(".invite .reach").await.contains("only on this computer"));
    browser.close().await;
}

#[tokio::test]
async fn a_handout_costs_no_place_and_a_result_proves_itself() {
    let bench = Bench::for_panels();
    let browser = bench.open().await;
    let page = &browser.page;
    begin(&bench, page).await;
    page.press("#lesson-teachers").await;
    page.press("#teach-handout").await;
    page.find("#handout .keytag").await;
    assert_eq!(page.js("document.querySelector('#handout samp').textContent").await, "OK");
    let has =
        |css: &str, words: &str| format!("document.querySelector('{css}').textContent.includes('{words}')");
    assert_eq!(page.js(&has(".handout__answers", "sky")).await, true);
    assert_eq!(page.js(&has("#handout", "Only for me")).await, false);
    let spoilers = "[...document.querySelectorAll('#handout > :is(section, .handout__remember)')]\
        .some(it => /sky|Keys have values/.test(it.textContent) || it.querySelector('#headline'))";
    assert_eq!(page.js(spoilers).await, false);
    let controls = "[...document.querySelectorAll('#handout :is(button, select)')].filter(it => it.checkVisibility()).length";
    assert_eq!(page.js(controls).await, 0);
    let answers = "getComputedStyle(document.querySelector('.handout__answers')).breakBefore";
    assert_eq!(page.js(answers).await, "page");
    page.key_on("body", "Escape").await;

    for meaning in ["Run", "Step", "Answer"] {
        foot::offers(page, meaning).await;
        let buttons = "[...document.querySelectorAll('.foot button')]";
        page.js(&format!("{buttons}.find(button => /Run|Next|blue/.test(button.textContent)).click(), null"))
            .await;
    }
    page.press("#lesson-hand-in").await;
    page.find("#result-totals").await;
    let link = page.js("document.getElementById('result-link').value").await;
    let link = link.as_str().unwrap();
    page.goto(link).await;
    page.reload().await;
    page.find("#result-watch").await;
    assert_eq!(page.js(&has("#result-totals", "2 of 2 steps passed1 of 1 answers correct")).await, true);
    assert!(page.text("#result-text").await.contains("not on this site"));
    page.goto(&link[..link.len() - 20]).await;
    assert!(page.text("#result-refused").await.contains("incomplete"));

    page.key_on("body", "Escape").await;
    page.press("#picker").await;
    page.press("#open-teachers").await;
    page.fill("#teach-result", &link.replace(bench.url(), "https://example.org/")).await;
    page.press("#teach-check").await;
    page.find("#result-watch").await;

    page.key_on("body", "Escape").await;
    the_class_table_passes_only_the_teachers_lesson(page, link).await;
    browser.close().await;
}

async fn the_class_table_passes_only_the_teachers_lesson(page: &Page, link: &str) {
    page.press("#picker").await;
    page.press("#open-teachers").await;
    page.press("#teach-class").await;
    page.fill("#class-links", &format!("Ada: {link}, again {link}\nBob: {}", &link[..link.len() - 20])).await;

    let link_to = |text: &str| format!("https://example.org/#l={}", text_to_link(text).unwrap());
    let cells = "[...document.querySelectorAll('#class-table td:nth-child(-n+3)')].map(cell => cell.textContent).join()";
    for (lesson, expected) in [
        (String::new(), "Unverified,,Invalid,"),
        (link_to(TEXT), "Passed,3 of 3,Invalid,"),
        (link_to(&TEXT.replace("color blue", "color green")), "Unverified,,Invalid,"),
    ] {
        page.fill("#class-lesson", &lesson).await;
        page.press("#class-verify").await;
        page.until(expected, &format!("{cells} === '{expected}'")).await;
    }
}

#[tokio::test]
async fn a_projector_shows_the_whole_premise_of_a_question() {
    let bench = Bench::for_panels();
    let browser = bench.open_at(&format!("{}?lesson=lost-in-failover", bench.url())).await;
    let page = &browser.page;
    foot::resize(page, (1280, 720)).await;
    foot::offers(page, "Answer").await;
    page.press("#lesson-teachers").await;
    page.press("#teach-present").await;

    let fits = "(text => !!text && text.scrollHeight <= text.clientHeight)(document.querySelector('.app--talk #card-text'))";
    page.until("the text fits above the answers", fits).await;
    browser.close().await;
}

#[tokio::test]
async fn play_is_presented_with_its_tools() {
    let bench = Bench::for_panels();
    let browser = bench.open().await;
    let page = &browser.page;
    page.ready().await;
    page.press("#tool-more").await;
    page.press("#play-present").await;
    page.find(".app--talk:not(.app--all)").await;

    page.click("#tool-script").await;
    page.open_faults().await;
    page.find(".app--talk ~ #menu #fault-isolate").await;
    page.click("#close-break").await;
    page.key_on("body", "PageDown").await;
    page.until("the clicker pauses", "vitrine.time().then(time => !time.playing)").await;

    page.key_on("body", "Escape").await;
    page.find(".app--all:not(.app--talk)").await;
    browser.close().await;
}

#[tokio::test]
async fn homework_from_an_earlier_release_is_graded_by_its_own_text() {
    let result = |name: &str, text: &str| {
        let heading = json!({ "learner": "Ada", "file": name, "language": "en", "text": text });
        let record = json!({ "heading": heading, "engine": 0xede6_efcd_f7b5_847c_u64, "cost_model": 3, "entries": [] });
        format!("https://example.org/#r={}\n", text_to_link(&format!("result 1\n{record}")).unwrap())
    };
    let released = include_str!("../../../stored/4e898c8/lessons/memory-full.md");
    let edited = released.replacen("expect ", "# expect ", 1);

    let bench = Bench::for_panels();
    let browser = bench.open().await;
    let page = &browser.page;
    for button in ["#picker", "#open-teachers", "#teach-class"] {
        page.press(button).await;
    }
    page.fill("#class-links", &(result("memory-full", released) + &result("memory-full", &edited))).await;
    page.press("#class-verify").await;

    says(page, "#class-progress", "2 of 2").await;
    let cells =
        "[...document.querySelectorAll('#class-table td:nth-child(-n+3)')].map(cell => cell.textContent)";
    assert_eq!(page.js(cells).await, json!(["Not passed", "0 of 4", "Unverified", ""]));
    says(page, "#class-table", "in an earlier release").await;
    browser.close().await;
}
