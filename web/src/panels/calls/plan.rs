//! Divides the available area among the diagram, the code and the lanes. The fixed sizes are also in
//! style.css.
//!
//! The Client view draws one client's calls along two horizontal time lines, the *lanes*: one for writes and
//! one for reads. Sizes inside the lanes are in SVG *units*, and `Plan::scale` converts them to pixels.

/// The height of the bar under the lanes, in pixels.
const BAR: f64 = 36.0;
/// The fraction of the width that the drawing keeps beside the code.
const DRAWING_SHARE: f64 = 0.42;
/// The margins in units: on the left for the lanes' names, and on the right.
const NAMES: f64 = 66.0;
const MARGIN: f64 = 16.0;

/// The vertical layout of the lanes, in units from their top.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Rows {
    /// The y coordinates of the write lane and the read lane.
    pub lanes: [f64; 2],
    /// Whether the write lane has two rows of labels above it and two below.
    pub is_roomy: bool,
    pub height: f64,
}

const ROOMY: Rows = Rows { lanes: [82.0, 164.0], is_roomy: true, height: 204.0 };
const TIGHT: Rows = Rows { lanes: [53.0, 109.0], is_roomy: false, height: 146.0 };

#[derive(Clone, Copy)]
pub struct PlanOptions {
    /// Whether the caller has code to show.
    pub has_code: bool,
    /// For projectors and print.
    pub large: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Plan {
    /// The width and height left for the diagram, in pixels. `None` if only the lanes fit, as on a phone.
    pub drawing: Option<(f64, f64)>,
    /// Whether the code is beside the drawing.
    pub has_code: bool,
    pub rows: Rows,
    /// The width of the lanes' picture in units, and how many pixels a unit is.
    pub width: f64,
    pub scale: f64,
}

impl Plan {
    /// Returns the layout for a size in pixels, or `None` if it is too low.
    pub fn of((width, height): (f64, f64), options: PlanOptions) -> Option<Plan> {
        let base_size = if options.large { (760.0, 500.0) } else { (1000.0, 574.0) };
        let scale = (width / base_size.0).min(height / base_size.1).clamp(1.0, 1.8);

        // The height that remains for the diagram decides between the roomy and the tight lanes.
        let left = |rows: Rows| height - BAR - rows.height * scale;
        let is_alone = width < 560.0 || left(TIGHT) < 72.0;
        let rows = if left(ROOMY) >= if is_alone { 0.0 } else { 230.0 } { ROOMY } else { TIGHT };
        let has_code = options.has_code && !is_alone;
        let drawing = (if has_code { width * DRAWING_SHARE } else { width }, left(rows));

        // Scale down if the area is slightly too low.
        let scale = scale.min((height - BAR) / rows.height);
        (scale >= 0.92).then(|| Plan {
            drawing: (!is_alone).then_some(drawing),
            has_code,
            rows,
            width: width / scale,
            scale,
        })
    }

    /// The left and the right end of the lanes, in units.
    pub fn ends(&self) -> (f64, f64) {
        (if self.width < 560.0 { NAMES - 8.0 } else { NAMES }, self.width - MARGIN)
    }
}
