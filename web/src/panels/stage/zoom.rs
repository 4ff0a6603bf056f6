//! Zoom and pan controls. The wheel, a pinch or the buttons zoom, dragging the background pans, and a double
//! click resets.
//!
//! A `View` is a rectangle `(x, y, width, height)` in diagram units. A *share* is a position as fractions of
//! the visible area, so `(0.5, 0.5)` is its center.

use crate::panels::stage::viewport::{View, Zoom, share_of};
use crate::shared::geometry::Point;
use crate::widgets::markup::icon;
use wasm_bindgen::JsCast;
use yew::prelude::*;

/// The zoom factor per wheel step or button click.
const ZOOM_STEP: f64 = 1.25;
/// The drag threshold, as a fraction of the visible area.
const DRAG_THRESHOLD: f64 = 0.005;

/// The zoom state and its event handlers.
pub struct Looking {
    /// The visible area.
    pub view: View,
    /// Whether the view is zoomed in. A touch then pans the drawing instead of scrolling the page.
    pub near: bool,
    pub wheel: Callback<WheelEvent>,
    pub down: Callback<PointerEvent>,
    pub moved: Callback<PointerEvent>,
    pub up: Callback<PointerEvent>,
    /// Resets the zoom on a double click.
    pub all: Callback<MouseEvent>,
    /// The buttons that zoom in and out.
    pub buttons: Html,
}

fn target(event: &web_sys::Event) -> Option<web_sys::Element> {
    event.target()?.dyn_into().ok()
}

/// Returns true if an event is on the diagram's background. Buttons and nodes have their own gestures.
fn is_on_background(event: &web_sys::Event) -> bool {
    let inside = |css| target(event).and_then(|t| t.closest(css).ok().flatten()).is_some();
    inside(".scene") && !inside("[role=button], g[data-node]")
}

fn scene(event: &web_sys::Event) -> Option<web_sys::Element> {
    target(event)?.closest(".stage").ok()??.query_selector(".scene").ok()?
}

/// Converts a window position to fractions of the visible area of the event's drawing.
fn share_at(event: &web_sys::Event, at: (f64, f64), view: View) -> Option<(f64, f64)> {
    let rect = scene(event)?.get_bounding_client_rect();
    Some(share_of((rect.width(), rect.height()), (at.0 - rect.left(), at.1 - rect.top()), view))
}

/// Formats an SVG `viewBox` attribute.
pub fn view_box(view: View) -> String {
    format!("{:.2} {:.2} {:.2} {:.2}", view.0, view.1, view.2, view.3)
}

/// Returns a pointer event's position in diagram units. `view` is the visible area.
pub fn point_at(event: &web_sys::MouseEvent, view: View) -> Option<Point> {
    let share = share_at(event, place(event), view)?;
    Some(Point { x: view.0 + share.0 * view.2, y: view.1 + share.1 * view.3 })
}

/// Returns an event's position in viewport pixels.
fn place(event: &web_sys::MouseEvent) -> (f64, f64) {
    (event.client_x().into(), event.client_y().into())
}

/// The state of a drag or pinch.
#[derive(Default)]
struct Gesture {
    /// The ID and viewport position of up to two pointers that are down.
    pointers: Vec<(i32, (f64, f64))>,
    start: Option<GestureStart>,
}

#[derive(Clone, Copy)]
struct GestureStart {
    /// The pointers' midpoint, as fractions of the visible area.
    at: (f64, f64),
    zoom: Zoom,
    /// The distance between the pointers.
    distance: f64,
}

impl Gesture {
    /// Returns the midpoint of the pointers, and the distance between them.
    fn at(&self) -> ((f64, f64), f64) {
        match self.pointers[..] {
            [(_, a), (_, b), ..] => (((a.0 + b.0) / 2.0, (a.1 + b.1) / 2.0), (a.0 - b.0).hypot(a.1 - b.1)),
            [(_, a)] => (a, 0.0),
            [] => ((0.0, 0.0), 0.0),
        }
    }

    /// Restarts the gesture from the pointers' current positions.
    fn begin(&mut self, event: &web_sys::Event, zoom: Zoom, whole: View) {
        let (at, distance) = self.at();
        self.start = share_at(event, at, zoom.of(whole)).map(|at| GestureStart { at, zoom, distance });
    }
}

/// Lets the user zoom and pan within the bounds `whole`.
#[hook]
pub fn use_zoom(whole: View) -> Looking {
    let zoom = use_state(Zoom::default);
    let gesture = use_mut_ref(Gesture::default);
    let view = zoom.of(whole);

    let wheel = {
        let zoom = zoom.clone();
        Callback::from(move |e: WheelEvent| {
            e.prevent_default();
            if let Some(at) = share_at(&e, place(&e), view) {
                zoom.set(zoom.nearer(if e.delta_y() > 0.0 { 1.0 / ZOOM_STEP } else { ZOOM_STEP }, at));
            }
        })
    };

    let down = {
        let zoom = zoom.clone();
        let gesture = gesture.clone();
        Callback::from(move |e: PointerEvent| {
            let mut gesture = gesture.borrow_mut();
            if e.is_primary() {
                gesture.pointers.clear();
            }
            if gesture.pointers.len() < 2 {
                gesture.pointers.push((e.pointer_id(), place(&e)));
                gesture.begin(&e, *zoom, whole);
            }
            // A single pointer pans only from the background. Two fingers zoom from anywhere.
            if e.is_primary() && !is_on_background(&e) {
                gesture.start = None;
            }
        })
    };

    let moved = {
        let zoom = zoom.clone();
        let gesture = gesture.clone();
        Callback::from(move |e: PointerEvent| {
            let mut gesture = gesture.borrow_mut();
            let Some(pointer) = gesture.pointers.iter_mut().find(|p| p.0 == e.pointer_id()) else { return };
            pointer.1 = place(&e);
            if e.buttons() & 1 == 0 {
                return;
            }
            let (at, distance) = gesture.at();
            if let Some(start) = gesture.start
                && let Some(at) = share_at(&e, at, start.zoom.of(whole))
            {
                let moved = (at.0 - start.at.0, at.1 - start.at.1);
                // Capture the pointer, so that the drag causes no click and can continue outside the diagram.
                if (start.distance > 0.0 || moved.0.hypot(moved.1) > DRAG_THRESHOLD)
                    && let Some(scene) = scene(&e)
                {
                    let _ = scene.set_pointer_capture(e.pointer_id());
                }
                let factor = if start.distance > 0.0 { distance / start.distance } else { 1.0 };
                zoom.set(start.zoom.moved(moved).nearer(factor, at));
            }
        })
    };

    let up = {
        let zoom = zoom.clone();
        let gesture = gesture.clone();
        Callback::from(move |e: PointerEvent| {
            let mut gesture = gesture.borrow_mut();
            gesture.pointers.retain(|p| p.0 != e.pointer_id());
            gesture.begin(&e, *zoom, whole);
        })
    };
    let all = {
        let zoom = zoom.clone();
        Callback::from(move |e: MouseEvent| {
            if is_on_background(&e) {
                zoom.set(Zoom::default());
            }
        })
    };

    let button = |name: &'static str, symbol: &'static str, factor: f64, is_disabled: bool| {
        let zoom = zoom.clone();
        html! {
            <button class="ib ib--sm" aria-label={name} title={name} disabled={is_disabled}
                onclick={Callback::from(move |_| zoom.set(zoom.nearer(factor, (0.5, 0.5))))}>{ icon(symbol) }</button>
        }
    };
    let buttons = html! {
        <div class="zoom" role="group" aria-label="Diagram zoom">
            { button("Zoom out", "i-minus", 1.0 / ZOOM_STEP, zoom.times <= 1.0) }
            { button("Zoom in", "i-plus", ZOOM_STEP, zoom.times >= crate::panels::stage::viewport::NEAREST) }</div>
    };
    Looking { view, near: zoom.times > 1.0, wheel, down, moved, up, all, buttons }
}
