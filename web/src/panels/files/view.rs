//! The import view: the files' types and contents, and the choice of where to load the data.
//!
//! The worker inspects the files and reports a `FilesState`. An *offer* is one way to open them: as servers,
//! as data alone, or as a scenario, lesson or runbook. For data alone, the user chooses a `Plan` (one node or
//! a cluster), and the worker's `Outlook` says whether that can work.

use super::running::IntoRunning;
use crate::browser::events::value_of;
use crate::browser::file_drop::{self, PageFile, use_file_drop};
use crate::shared::snapshot::Shared;
use crate::state::act::Act;
use crate::state::asking::ask;
use crate::state::audit::{AuditAct, Subject};
use crate::state::check::Part;
use crate::state::lessons;
use crate::widgets::field::Field;
use crate::widgets::markup::with_code;
use vitrine_protocol::ToHost;
use vitrine_protocol::files::{DataSeen, FilesState, KeySeen, OfferSeen, Outlook, Plan, Reading};
use vitrine_protocol::model::{Cluster, Logins, NodeIndex};
use vitrine_protocol::shared::words;
use yew::prelude::*;

/// The default cluster for imported data: masters, and replicas per master.
const DEFAULT_CLUSTER: (u32, u32) = (3, 1);

#[derive(PartialEq, Properties)]
pub struct DropProps {
    pub act: Callback<Act>,
}

/// Imports files dropped anywhere on the page.
#[component]
pub fn FileDrop(props: &DropProps) -> Html {
    let act = props.act.clone();
    use_file_drop(Callback::from(move |dropped: Result<Vec<PageFile>, String>| match dropped {
        Ok(files) if files.is_empty() => {
            act.emit(Act::Notice(Some("There are no files in this folder.".into())))
        }
        Ok(files) => act.emit(Act::Bring(files)),
        Err(why) => act.emit(Act::Notice(Some(why))),
    }));
    Html::default()
}

/// Opens the offer at index `at`, then shows the simulator.
///
/// # Errors
/// Returns a lesson's parse error. The worker reports all other errors.
pub fn open(offer: &OfferSeen, at: u32, act: &Callback<Act>) -> Result<(), String> {
    if let OfferSeen::Lesson { text, .. } = offer {
        return crate::panels::on_call::open_text(text, act)
            .unwrap_or_else(|| lessons::act::offer(text, act).map(|()| act.emit(Act::Check(None))));
    }
    if let OfferSeen::Runbook { text, .. } = offer {
        crate::panels::runbook::view::open_with(text, act);
        return Ok(());
    }
    let done = act.clone();
    let leave = move |_| [Act::Dialog(None), Act::Check(None)].into_iter().for_each(|it| done.emit(it));
    ask(act, move |id| ToHost::OpenFiles { id, offer: at }, |answer| answer.into_iter().for_each(leave));
    Ok(())
}

#[derive(PartialEq, Properties)]
pub struct Props {
    pub state: Shared<FilesState>,
    pub files: Shared<Vec<PageFile>>,
    /// The part of the Check section to which Cancel returns.
    pub back: Option<Part>,
    /// The running simulation, its selected node, and the logins that redis-cli uses there.
    pub cluster: Shared<Cluster>,
    pub selected: Option<NodeIndex>,
    pub logins: Logins,
    pub act: Callback<Act>,
}

#[component]
pub fn FilesView(props: &Props) -> Html {
    let chosen = use_state(|| 0);
    let open_error = use_state(String::new);
    let state = &props.state;
    let offer_index = (*chosen).min(state.offers.len().saturating_sub(1));
    let offer = state.offers.get(offer_index);

    let open_chosen = {
        let act = props.act.clone();
        let offer = offer.cloned();
        let open_error = open_error.clone();
        Callback::from(move |_| {
            if let Some(Err(why)) = offer.as_ref().map(|offer| open(offer, offer_index as u32, &act)) {
                open_error.set(why);
            }
        })
    };
    let back = props.back;
    let files = props.files.clone();
    let audit = state.auditable(offer_index).map(|from| Subject::Files(files, Some(from.into())));
    let audit = audit.map(|subject| props.act.reform(move |_| Act::Audit(AuditAct::Of(subject.clone()))));

    // The worker reads files either to summarize their data, or to create the cluster (`makes`).
    let reads_data = state.reading.is_some_and(|reading| !reading.makes);
    let is_too_large =
        matches!(offer, Some(OfferSeen::Keys { .. })) && state.data.is_some() && !state.outlook.can_be_tried;
    let cannot_open = is_too_large
        || state.reading.is_some_and(|reading| reading.makes)
        || (reads_data && matches!(offer, Some(OfferSeen::Keys { .. })));

    html! {
        <div class="topo files">
            <h2>{ "Your files" }</h2>
            <ul class="files__l" id="files-found">{ for state.files.iter().map(|file| html! {
                <li class={(!file.usable).then_some("al")}>{ &file.says }</li>
            }) }</ul>
            <div>{ for state.notes.iter().map(|note| html! { <p class="note">{ with_code(note) }</p> }) }</div>
            if state.offers.len() > 1 { { offers(&state.offers, offer_index, &chosen) } }
            if let Some(OfferSeen::Servers { says, .. }) = offer { <p class="sheet__p files__d" id="files-says">{ says }</p> }
            if let Some(data) = &state.data { { data_summary(data) } }
            { match offer {
                Some(OfferSeen::Keys { .. }) if state.data.is_some() => plan(state.plan, &state.outlook, &props.act),
                Some(OfferSeen::Servers { missing, notes, .. }) => servers(missing, notes),
                _ => Html::default(),
            } }
            <div>
                if let Some(reading) = state.reading { { progress(reading) } }
                { for [&state.wrong, &*open_error].into_iter().filter(|why| !why.is_empty()).map(|why| html! {
                    <p class="al" role="alert" id="files-wrong">{ why }</p>
                }) }
                <div class="row">
                    if audit.is_some() { <button class="btn btn--go" id="files-audit" onclick={audit.clone()}>{ "Audit this setup" }</button> }
                    if offer.is_some() { <button class={classes!("btn", audit.is_none().then_some("btn--go"))} id="files-open" disabled={cannot_open} onclick={open_chosen}>
                        { if matches!(offer, Some(OfferSeen::Lesson { .. } | OfferSeen::Runbook { .. })) { "Open" } else { "Open in Play" } }</button> }
                    <label class="btn">{ "Add files …" }<input class="sr" type="file" multiple=true onchange={props.act.reform(|event: Event| Act::Bring(file_drop::chosen(&event)))} /></label>
                    <button class="btn" id="files-stop" onclick={props.act.reform(move |_| Act::Check(back))}>{ if state.reading.is_some() { "Stop" } else { "Cancel" } }</button>
                    if matches!(offer, Some(OfferSeen::Servers { .. } | OfferSeen::Keys { .. })) { <span class="dim">{ "Opening replaces your cluster in Play. You can restore it." }</span> }
                </div>
            </div>
            <IntoRunning usable={state.usable.clone()} cluster={props.cluster.clone()} selected={props.selected} logins={props.logins.clone()} counts={reads_data}
                busy={state.reading.is_some_and(|reading| reading.makes)} act={props.act.clone()} />
        </div>
    }
}

/// Renders a radio button for each way to open the files.
fn offers(offers: &[OfferSeen], at: usize, chosen: &UseStateHandle<usize>) -> Html {
    let radio = |(index, offer): (usize, &OfferSeen)| {
        let says = match offer {
            OfferSeen::Text { path } | OfferSeen::Lesson { path, .. } => format!("Open {path}"),
            OfferSeen::Servers { from, .. } => format!("The servers in {from}"),
            OfferSeen::Runbook { path, .. } => format!("Check the runbook {path}"),
            OfferSeen::Keys { paths } => format!("Only the data in {}", paths.join(", ")),
        };
        let set = chosen.clone();
        html! { <label><input type="radio" name="offer" checked={index == at} onchange={Callback::from(move |_: Event| set.set(index))} />
        <span>{ says }</span></label> }
    };
    html! { <fieldset class="files__o"><legend>{ "What to open" }</legend>{ for offers.iter().enumerate().map(radio) }</fieldset> }
}

/// Summarizes imported data: its biggest keys, its databases, and the keys that are skipped.
fn data_summary(data: &DataSeen) -> Html {
    let number = |n: u64| words::thousands(n);
    html! {
        <div class="files__d" id="files-data">
            <p class="sheet__p">{ &data.says }</p>
            if !data.biggest.is_empty() {
                <table class="words"><thead><tr><th scope="col">{ "Biggest keys" }</th><th scope="col">{ "Type" }</th><th scope="col">{ "Length" }</th>
                    <th scope="col">{ "Memory" }</th></tr></thead><tbody>
                    { for data.biggest.iter().map(|KeySeen { name, kind, len, bytes }| html! {
                        <tr><th scope="row">{ name }</th><td>{ kind }</td><td>{ number(*len) }</td><td>{ words::bytes(*bytes) }</td></tr>
                    }) }
                </tbody></table>
            }
            if data.databases.len() > 1 {
                <p class="dim">{ "Keys by database: " }{ data.databases.iter().map(|(db, keys)| format!("{db}: {}", number(*keys))).collect::<Vec<_>>().join(", ") }</p>
            }
            if !data.left_out.is_empty() {
                <p class="note note--alert">{ "Skipped, because not usable here: " }
                    { data.left_out.iter().map(|(module, keys)| format!("{} of {module}", words::count(*keys as usize, "key", "keys"))).collect::<Vec<_>>().join(", ") }</p>
            }
        </div>
    }
}

/// The form that chooses between one node and a cluster. Every change is sent to the worker.
fn plan(plan: Plan, outlook: &Outlook, act: &Callback<Act>) -> Html {
    let send = |plan: Plan| Act::Send(ToHost::PlanFiles(plan).into());
    let layout = |cluster: Option<(u32, u32)>, says: &'static str, id: &'static str| {
        let onchange = act.reform(move |_: Event| send(Plan { cluster, ..plan }));
        html! { <label><input type="radio" name="layout" {id} checked={plan.cluster.is_some() == cluster.is_some()} {onchange} /><span>{ says }</span></label> }
    };
    let count = |id: &'static str,
                 name: &'static str,
                 value: u32,
                 with: fn((u32, u32), u32) -> (u32, u32)| {
        let cluster = plan.cluster.unwrap_or(DEFAULT_CLUSTER);
        // Update on commit rather than on each keystroke, because the field may be empty in between.
        let onchange = act.reform(move |e: Event| {
            let count = value_of(&e).trim().parse().unwrap_or(value);
            send(Plan { cluster: Some(with(cluster, count)), ..plan })
        });
        html! { <label><span>{ name }</span><Field {id} step="1" value={value.to_string()} {onchange} /></label> }
    };
    let databases = |leaves_databases_out: bool, says: &'static str| {
        let onchange = act.reform(move |_: Event| send(Plan { leaves_databases_out, ..plan }));
        html! { <label><input type="radio" name="databases" checked={plan.leaves_databases_out == leaves_databases_out} {onchange} /><span>{ says }</span></label> }
    };

    // Wrap each list in an element. Otherwise a growing list would recreate the fields before it, which would
    // lose the focus.
    html! {
        <>
        <fieldset class="files__o"><legend>{ "Where does the data go?" }</legend>
            { layout(None, "One node", "files-one") }
            { layout(Some(plan.cluster.unwrap_or(DEFAULT_CLUSTER)), "Distribute across a cluster", "files-cluster") }
        </fieldset>
        if let Some((masters, replicas)) = plan.cluster {
            <div class="wl__f">
                { count("files-masters", "Masters", masters, |(_, replicas), masters| (masters.max(1), replicas)) }
                { count("files-replicas", "Replicas each", replicas, |(masters, _), replicas| (masters, replicas)) }
            </div>
        }
        <div>{ for outlook.obstacles.iter().map(|obstacle| html! { <p class="note">{ obstacle }</p> }) }</div>
        if outlook.asks_for_databases {
            <fieldset class="files__o"><legend>{ "Keys in other databases" }</legend>
                { databases(false, "Move them into database 0") }{ databases(true, "Skip them") }
            </fieldset>
        }
        <p class={if outlook.fits { "dim" } else { "al" }} id="files-memory">{ &outlook.memory }</p>
        </>
    }
}

/// Warnings and notes about the servers before they start.
fn servers(missing: &[String], notes: &[String]) -> Html {
    html! {
        <div id="files-servers">
            { for missing.iter().map(|missing| html! { <p class="note note--alert">{ with_code(missing) }</p> }) }
            if !missing.is_empty() { <p class="dim">{ "Add what is missing, or open the setup as it is." }</p> }
            { for notes.iter().map(|note| html! { <p class="note">{ with_code(note) }</p> }) }
        </div>
    }
}

fn progress(reading: Reading) -> Html {
    let Reading { makes, done, total } = reading;
    let what = if makes { "Creating the cluster" } else { "Reading" };
    html! {
        <div class="files__p" role="status"><progress max={total.max(1).to_string()} value={done.to_string()} aria-label={what}></progress>
            <span class="num">{ format!("{what}: {} of {}", words::bytes(done), words::bytes(total)) }</span></div>
    }
}
