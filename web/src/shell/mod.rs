//! The page: draws what the worker says, and hands on what the visitor does.
//!
//! It holds no state of the cluster but the last one it was told. One component, [`app::App`], owns everything and
//! passes shared, never-changing snapshots down; the components below it are functions of what they are given, so that a
//! display frame in which only the clock moved redraws only the clock and the marks.

pub mod address;
pub mod api;
pub mod app;
pub mod asking;
pub mod browser;
pub mod card;
pub mod clipboard;
mod code;
pub mod cover;
pub mod dialog;
pub mod dock;
pub mod download;
pub mod drafts;
pub mod fetch;
pub mod field;
pub mod file_drop;
pub mod focus;
pub mod frame;
mod halt;
pub mod inspector;
mod keyboard_room;
mod lesson_drafts;
pub mod lessons;
pub mod media;
pub mod notice;
mod panel_tabs;
pub mod preferences;
mod pressing;
pub mod run_line;
#[cfg(test)]
mod same_instant_tests;
pub mod select;
pub mod shortcuts;
pub mod skips;
pub mod state;
pub mod tab;
pub mod table;
pub mod teaching;
pub mod time_bar;
pub mod tip;
pub mod tools;
pub mod topbar;
pub mod ui;
pub mod worker_handle;

/// Draws the page, for as long as it is open.
pub fn run() {
    std::panic::set_hook(Box::new(|info| {
        halt::say_page_died(&info.to_string());
    }));
    let root = browser::document().get_element_by_id("page").expect("index.html has #page");
    root.set_inner_html("");
    keyboard_room::follow();
    yew::Renderer::<app::App>::with_root(root).render();
}
