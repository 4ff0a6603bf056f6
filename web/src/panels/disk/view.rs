//! The Disk pane: a node's files, and how much of a file would survive a power loss.
//!
//! A file has three parts, in this order:
//!
//! - *Durable* bytes have been fsynced, and survive.
//! - *Written* bytes are in the page cache. Some of them may have reached the disk.
//! - *Buffered* bytes are still in the process, and are lost.
//!
//! The *cut* is the offset at which a power loss truncates the file. The user chooses it by dragging the
//! *pin* through the written bytes, and a button then cuts the power. The *lens* is that slider: it draws the
//! whole file above its magnified tail, which has a box for each *record*, such as a command in an AOF.

use crate::browser::download;
use crate::panels::pane::Inspected;
use crate::state::act::Act;
use crate::state::asking::{ask_once, shown, use_answer};
use crate::widgets::markup::icon;
use crate::widgets::table;
use std::rc::Rc;
use vitrine_protocol::model::Process;
use vitrine_protocol::questions::disk::{
    DiskContents, File, Meaning, OpenedFile, Record, RecordBytes, RecordPart,
};
use vitrine_protocol::shared::commands::prefixed;
use vitrine_protocol::shared::hex::{hex, printable};
use vitrine_protocol::shared::words;
use yew::prelude::*;

/// The width of the drawing.
const WIDTH: f64 = 352.0;
/// The number of records listed on either side of the cut.
const AROUND: usize = 4;

/// How many rows of bytes are shown.
const BYTE_ROWS_MAX: usize = 64;

pub fn pane(inspected: &Inspected<'_>) -> Html {
    let up = inspected.node.process.is_up() || inspected.node.process == Process::Paused;
    html! { <Disk key={inspected.index} node={inspected.node.name.clone()} {up} beat={inspected.beat} act={inspected.act.clone()} /> }
}

#[derive(PartialEq, Properties)]
struct Props {
    node: String,
    /// Whether there is a process whose power can be cut.
    up: bool,
    beat: u64,
    act: Callback<Act>,
}

/// The offsets in a file at which its fsynced, written and still buffered bytes end.
#[derive(Clone, Copy, PartialEq)]
struct Boundaries {
    durable: u64,
    written: u64,
    end: u64,
}

/// The range of bytes that the magnified tail shows.
#[derive(Clone, Copy, PartialEq)]
struct LensRange {
    start: u64,
    end: u64,
}

impl LensRange {
    /// Converts a file offset to an x coordinate.
    fn x(self, byte: u64) -> f64 {
        byte.clamp(self.start, self.end).saturating_sub(self.start) as f64
            / (self.end - self.start).max(1) as f64
            * WIDTH
    }

    /// Converts a fraction of the drawing's width to a file offset.
    fn byte(self, x: f64) -> u64 {
        self.start + (x.clamp(0.0, 1.0) * (self.end - self.start) as f64) as u64
    }
}

#[component]
fn Disk(props: &Props) -> Html {
    // The user's choices: the open file, an offset in the record whose bytes are shown, and the cut.
    let path = use_state(|| None::<String>);
    let at = use_state(|| None::<u64>);
    let pin = use_state(|| None::<u64>);

    let question =
        vitrine_protocol::questions::disk::Disk { node: props.node.clone(), path: (*path).clone(), at: *at };
    let answer = use_answer(Some(question), props.beat / 2, &props.act);
    let contents = match shown(&answer) {
        Ok(contents) => contents,
        Err(placeholder) => return placeholder,
    };
    let Some(opened) = &contents.opened else {
        return html! { <p class="empty">{ "This node has no files yet." }</p> };
    };

    let file = &opened.file;
    let in_process = file.pending + if file.path.ends_with(".incr.aof") { contents.buffered } else { 0 };
    let durable = file.durable;
    let written = file.written;
    let boundaries = Boundaries { durable, written, end: written + in_process };
    let cut = pin.unwrap_or(written).clamp(durable, written.max(durable));
    let first = opened.records.first().map_or(0, |record| record.from);
    // Show as many durable bytes as unsynced ones, so that the boundary is in view.
    let unsynced = (boundaries.end - durable.min(boundaries.end)).max(512);
    let scale = LensRange { start: durable.saturating_sub(unsynced).max(first), end: boundaries.end.max(1) };

    let pick_file = {
        let path = path.clone();
        let pin = pin.clone();
        let at = at.clone();
        Callback::from(move |to: String| {
            path.set(Some(to));
            pin.set(None);
            at.set(None);
        })
    };
    let pick_byte = Callback::from(move |byte: u64| at.set(Some(byte)));
    let cell = |class: &'static str, bytes: u64, what: &'static str| {
        html! { <div><b>{ words::bytes(bytes) }</b><svg class="swt dk" aria-hidden="true"><rect {class} width="14" height="9" /></svg>{ what }</div> }
    };

    html! {
        <>
        { headline(&file.path, boundaries, contents.appendfsync.as_deref()) }
        <div class="trio">
            { cell("dk-sync", boundaries.durable, "fsynced") }
            { cell("dk-writ", written - durable.min(written), "written") }
            { cell("dk-buff", in_process, "buffered") }
        </div>
        <div class="h3"><b class="mono path">{ wrapping_path(&file.path) }</b><span class="num">{ words::bytes(written) }</span></div>
        if file.modeled > 0 {
            <p class="note">{ format!("With the declared size, this file has {}. The bytes and records here are only its real ones.", modeled_len(file)) }</p>
        }
        <Lens {boundaries} {scale} {cut} records={Rc::new(opened.records.clone())} {pin} />
        { power_loss_button(props, opened, cut, boundaries) }
        <div class="h3">{ "Around the cut" }<span>{ if opened.whole { "byte, record" } else { "byte, record; end of file only" } }</span></div>
        { records_around_cut(&opened.records, cut, durable, &pick_byte) }
        if let Some(bytes) = &opened.bytes { { hex_dump(bytes) } }
        { files(contents, opened, &pick_file, &save_file(&props.node, &props.act)) }
        <div class="row"><label class="btn btn--sm disk__upload">{ "Upload a file …" }<input class="sr" type="file" id="disk-upload"
            onchange={props.act.reform(|event: Event| Act::Bring(crate::browser::file_drop::chosen(&event)))} /></label></div>
        </>
    }
}

/// Renders how much of the open file a power loss could destroy.
fn headline(path: &str, boundaries: Boundaries, appendfsync: Option<&str>) -> Html {
    let is_aof = path.ends_with(".aof");
    let (figure, risk) = match boundaries.end.saturating_sub(boundaries.durable) {
        0 => ("Fully fsynced".to_owned(), "A power loss would keep all of this file"),
        bytes => {
            (format!("{} not fsynced", words::bytes(bytes)), "A power loss could drop that much of this file")
        }
    };
    let policy = appendfsync.filter(|_| is_aof).map(|policy| format!(" (appendfsync {policy})"));
    table::answer(&figure, &format!("{risk}{}.", policy.unwrap_or_default()))
}

/// Renders a path that wraps after a slash, unless one of its parts is longer than a line.
fn wrapping_path(path: &str) -> Html {
    path.split_inclusive('/').map(|part| html! { <i class="path__part">{ part }</i> }).collect()
}

fn modeled_len(file: &File) -> String {
    words::marked(true, words::bytes(file.written + file.modeled))
}

/// Renders what a power loss at `cut` would lose, and the button that causes it.
fn power_loss_button(props: &Props, opened: &OpenedFile, cut: u64, boundaries: Boundaries) -> Html {
    if !props.up {
        return html! { <p class="empty">{ format!("{} is down. Start it first.", props.node) }</p> };
    }
    let line = format!("crash {} keeping {} up to {cut}B", props.node, quoted(&opened.file.path));
    html! {
        <>
        <p class="note note--alert" id="cut-says">{ verdict(&opened.records, cut, boundaries) }</p>
        <div class="row disk__cut">
            <button class="btn" title={prefixed(&line)} onclick={props.act.reform(move |_: MouseEvent| Act::Line(line.clone()))}>{ "Cut power here" }</button></div>
        </>
    }
}

/// Renders a record's bytes, eight per row.
fn hex_dump(record: &RecordBytes) -> Html {
    let rows = record.parts.iter().flat_map(|part| {
        let rows = (part.at..).step_by(8).zip(part.bytes.chunks(8)).enumerate();
        rows.map(|(i, (at, bytes))| (at, bytes, if i == 0 { meaning(part) } else { String::new() }))
    });
    html! {
        <>
        <div class="h3">{ "Raw bytes" }<span class="mono path">{ &record.label }</span></div>
        <table class="keys hex" aria-label="Bytes around the cut"><tbody>{ for rows.take(BYTE_ROWS_MAX).map(|(at, bytes, meaning)| html! {
            <tr><td>{ at }</td><td>{ hex(bytes) }</td><td>{ printable(bytes) }</td><td>{ meaning }</td></tr> }) }</tbody></table>
        </>
    }
}

fn meaning(part: &RecordPart) -> String {
    match part.meaning {
        Meaning::Plain => String::new(),
        Meaning::Words(n) => words::count(n, "argument follows", "arguments follow"),
        Meaning::Bytes(n) => words::count(n, "byte follows", "bytes follow"),
        Meaning::Word(0) => "the command".to_owned(),
        Meaning::Word(n) => format!("argument {n}"),
        Meaning::Broken => "incomplete command".to_owned(),
    }
}

/// Returns a callback that downloads the node's file at a given path.
fn save_file(node: &str, act: &Callback<Act>) -> Callback<String> {
    let node = node.to_owned();
    let act = act.clone();
    Callback::from(move |path: String| {
        let name = path.rsplit('/').next().unwrap_or_default().to_owned();
        let notify = act.clone();
        ask_once(
            &act,
            vitrine_protocol::questions::disk::SavedFile { node: node.clone(), path },
            move |answer| {
                if let Err(why) = answer.and_then(|file| download::bytes(&name, &file)) {
                    notify.emit(Act::Notice(Some(why)));
                }
            },
        );
    })
}

/// Lists the node's files. Clicking one opens it.
fn files(
    contents: &DiskContents,
    opened: &OpenedFile,
    pick: &Callback<String>,
    save: &Callback<String>,
) -> Html {
    html! {
        <>
        <div class="h3">{ "Files" }<span>{ "fsynced of written" }</span></div>
        <table class="keys" aria-label="Files"><tbody>{ for contents.files.iter().map(|file| {
            let path = file.path.clone();
            let saved = file.path.clone();
            html! { <tr aria-selected={(file.path == opened.file.path).to_string()}>
                <td><button onclick={pick.reform(move |_: MouseEvent| path.clone())}>{ wrapping_path(&file.path) }</button></td>
                <td>{ if file.modeled > 0 { modeled_len(file) } else { format!("{} of {}", words::thousands(file.durable), words::bytes(file.written)) } }</td>
                <td class="save"><button class="ib ib--sm" title="Save this file" aria-label={format!("Save {}", file.path)}
                    onclick={save.reform(move |_: MouseEvent| saved.clone())}>{ icon("i-export") }</button></td></tr> }
        }) }</tbody></table>
        </>
    }
}

/// Quotes a path for a scenario command, if it has special characters.
fn quoted(path: &str) -> String {
    let plain = path.chars().all(|c| c.is_ascii_alphanumeric() || "._-/".contains(c));
    if plain { path.to_owned() } else { words::cli_word(path, false) }
}

/// Describes which records a power loss at `cut` would lose.
fn verdict(records: &[Record], cut: u64, boundaries: Boundaries) -> String {
    let lost_records = records.iter().filter(|record| record.to > cut);
    let count = lost_records.clone().count();
    let torn = lost_records.clone().find(|record| record.from < cut);
    let rest = if boundaries.end > boundaries.written { " Buffered data is always lost." } else { "" };
    let lost = words::count(count, "record", "records");
    match (torn, count) {
        (Some(record), _) => {
            format!(
                "The cut falls inside {}. A restart drops it and everything after it: {lost}.{rest}",
                record.label
            )
        }
        (None, 0) => format!("A cut here keeps everything that was written.{rest}"),
        (None, _) => format!("The cut falls between two records. It would lose the {lost} after it.{rest}"),
    }
}

/// Lists the records next to the cut, and whether each would survive.
fn records_around_cut(records: &[Record], cut: u64, durable: u64, pick: &Callback<u64>) -> Html {
    let place = records.iter().position(|record| record.to > cut).unwrap_or(records.len());
    let shown = records.iter().enumerate().skip(place.saturating_sub(AROUND)).take(2 * AROUND);
    html! {
        <ol class="cmds">{ for shown.map(|(i, record)| {
            let from = record.from;
            let (class, state) = if record.to <= durable {
                ("", "durable")
            } else if record.to <= cut {
                ("", "kept")
            } else if from < cut {
                ("gone", "torn")
            } else {
                ("gone", "gone")
            };
            html! { <>if i == place && i > 0 { <li class="cutrow" aria-label="the cut"></li> }
                <li {class}><span>{ words::thousands(from) }</span><button onclick={pick.reform(move |_: MouseEvent| from)}>{ &record.label }</button><span class="st">{ state }</span></li></> }
        }) }</ol>
    }
}

#[derive(PartialEq, Properties)]
struct LensProps {
    boundaries: Boundaries,
    scale: LensRange,
    /// The offset at which a power loss would truncate the file.
    cut: u64,
    records: Rc<Vec<Record>>,
    /// The cut that the user has chosen, if any.
    pin: UseStateHandle<Option<u64>>,
}

/// Draws the file and its magnified tail, as a slider for the cut. Arrow keys move the cut by a record, or
/// with Shift by a byte.
#[component]
fn Lens(props: &LensProps) -> Html {
    let boundaries = props.boundaries;
    let scale = props.scale;
    let dragged = use_mut_ref(|| false);
    let node = use_node_ref();
    // Only bytes that are written but not fsynced can be cut off.
    let min_cut = boundaries.durable;
    let max_cut = boundaries.written.max(boundaries.durable);

    let drag = {
        let node = node.clone();
        let pin = props.pin.clone();
        let dragged = dragged.clone();
        move |begin: bool| {
            let (node, pin, dragged) = (node.clone(), pin.clone(), dragged.clone());
            Callback::from(move |event: PointerEvent| {
                let Some(element) = node.cast::<web_sys::Element>() else { return };
                if begin {
                    event.prevent_default();
                    *dragged.borrow_mut() = true;
                    let _ = element.set_pointer_capture(event.pointer_id());
                }
                if *dragged.borrow() {
                    let rect = element.get_bounding_client_rect();
                    let x = (f64::from(event.client_x()) - rect.left()) / rect.width().max(1.0);
                    pin.set(Some(scale.byte(x).clamp(min_cut, max_cut)));
                }
            })
        }
    };
    let end_drag = Callback::from(move |_: PointerEvent| *dragged.borrow_mut() = false);

    let keys = {
        let (pin, cut) = (props.pin.clone(), props.cut);
        let record_ends: Vec<u64> = props
            .records
            .iter()
            .map(|record| record.to)
            .filter(|end| (min_cut..=max_cut).contains(end))
            .collect();
        Callback::from(move |event: KeyboardEvent| {
            let to = match (event.key().as_str(), event.shift_key()) {
                ("ArrowLeft" | "ArrowDown", true) => cut.saturating_sub(1),
                ("ArrowRight" | "ArrowUp", true) => cut + 1,
                ("ArrowLeft" | "ArrowDown", false) => {
                    record_ends.iter().rev().find(|&&b| b < cut).copied().unwrap_or(min_cut)
                }
                ("ArrowRight" | "ArrowUp", false) => {
                    record_ends.iter().find(|&&b| b > cut).copied().unwrap_or(max_cut)
                }
                ("Home", _) => min_cut,
                ("End", _) => max_cut,
                _ => return,
            };
            event.prevent_default();
            event.stop_propagation();
            pin.set(Some(to.clamp(min_cut, max_cut)));
        })
    };

    let whole = boundaries.end.max(1) as f64;
    let width_of = |bytes: u64| bytes as f64 / whole * WIDTH;
    let (durable_width, written_width) = (width_of(boundaries.durable), width_of(boundaries.written));
    let x = scale.x(props.cut);
    let (durable_x, written_x) = (scale.x(boundaries.durable), scale.x(boundaries.written));
    let bar = |class: &'static str, from: f64, to: f64, y: &'static str, h: &'static str| {
        html! { if to > from { <rect {class} x={format!("{from:.1}")} {y} width={format!("{:.1}", to - from)} height={h} /> } }
    };

    html! {
        <div class="lens"><svg ref={node} viewBox="0 -4 352 104" id="lens" role="slider" tabindex="0" aria-label="Where a power loss would cut the file, in bytes"
            aria-valuemin={min_cut.to_string()} aria-valuemax={max_cut.to_string()} aria-valuenow={props.cut.to_string()}
            onpointerdown={drag(true)} onpointermove={drag(false)} onpointerup={end_drag.clone()} onpointercancel={end_drag} onkeydown={keys}>
            { bar("lz-sync", 0.0, durable_width, "0", "8") }{ bar("lz-writ", durable_width, written_width, "0", "8") }{ bar("lz-buff", written_width, WIDTH, "0", "8") }
            <path class="lz-beam" d={format!("M{:.1} 10L0 46H352V10Z", width_of(scale.start))} />
            <rect class="lz-frame" x={format!("{:.1}", width_of(scale.start))} y="-2.5" width={format!("{:.1}", WIDTH - width_of(scale.start))} height="13" />
            { for props.records.iter().filter(|record| record.to > scale.start).map(|record| {
                let class = if record.to <= boundaries.durable { "lz-sync" } else { "lz-writ" };
                let (a, b) = (scale.x(record.from), scale.x(record.to));
                html! { <rect {class} x={format!("{:.1}", a + 0.4)} y="48" width={format!("{:.1}", (b - a - 0.8).max(0.4))} height="26"><title>{ &record.label }</title></rect> }
            }) }
            { bar("lz-buff", written_x, WIDTH, "48", "26") }
            { bar("lz-gone", x, WIDTH, "46", "30") }
            <path class="lz-cut" d={format!("M{x:.1} 35V86")} /><path class="lz-grip" d={format!("M{:.1} 82h10v8l-5 5-5-5Z", x - 5.0)} />
            if props.pin.is_none() {
                <text class="t t--dim" x="176" y="30" text-anchor="middle">{ "Drag to choose where a power loss cuts the file" }</text>
            } else {
                <text class="t lz-flag" x={format!("{:.1}", x.clamp(78.0, 274.0))} y="30" text-anchor="middle">{ format!("power loss at {}", words::thousands(props.cut)) }</text>
            }
            <path class="lz-tick" d={format!("M.5 77V81M{durable_x:.1} 77V81M{written_x:.1} 77V81M351.5 77V81")} />
            <text class="t t--dim" x="0" y="92">{ "durable" }</text>
            if written_x - durable_x > 60.0 { <text class="t t--dim" x={format!("{:.1}", durable_x + 2.0)} y="92">{ "at risk" }</text> }
            if WIDTH - written_x > 30.0 { <text class="t t--dim" x="352" y="92" text-anchor="end">{ "gone" }</text> }
        </svg></div>
    }
}
