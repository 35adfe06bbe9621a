//! Runs as sequence charts in SVG. Time runs down, and a packet is a slanted line from the step that sent it to the
//! step that removed it from flight.
//!
//! The lanes are narrow, and all text about a step is in a column to their right. So no label covers a line or
//! another label, whatever the run is.

mod drawing;
mod text;

use crate::trace::{Row, Trace};
use std::collections::BTreeMap;
use text::{CHARACTER, LINE, Line};
use verdi_diagnostics::render::Style;

/// The space around the chart. Like all lengths here, it is in pixels.
const MARGIN: usize = 16;
const LANE: usize = 48;
/// The space between the texts of two rows.
const ROW_GAP: usize = 12;
/// The most characters in a line beside the lanes.
const COLUMNS_MAX: usize = 60;

const INK: &str = "#1f2430";
const QUIET: &str = "#5d6675";
const BLUE: &str = "#2456a6";
const RED: &str = "#b3261e";
const AMBER: &str = "#8a5c00";
const GREEN: &str = "#1a7f37";

/// Where the lanes and the rows are.
struct Layout<'t> {
    trace: &'t Trace,
    /// Where the numbers of the steps end.
    numbers_end: usize,
    /// Where the names of the nodes begin. Each has a line, and its lane begins below it.
    top: usize,
    rows: Vec<PlacedRow<'t>>,
    /// For each number of a step, the height of its first row.
    y_of_step: BTreeMap<usize, usize>,
    /// Where the lanes end.
    bottom: usize,
}

struct PlacedRow<'t> {
    row: Row<'t>,
    /// The height of its event, and of the middle of its first line.
    y: usize,
    lines: Vec<Line>,
}

impl<'t> Layout<'t> {
    fn new(trace: &'t Trace, top: usize) -> Self {
        let rows = trace.rows();
        let digits = rows.iter().map(|row| row.numbers.len()).max().unwrap_or(0);
        let mut y = top + LINE * trace.nodes.len() + LINE + ROW_GAP / 2;
        let (mut placed, mut y_of_step) = (Vec::new(), BTreeMap::new());
        for row in rows {
            y_of_step.entry(trace.steps[row.at].number).or_insert(y);
            y_of_step.entry(row.step.number).or_insert(y);
            let lines = text::of_step(trace, &row.step);
            let height = lines.len() * LINE + ROW_GAP;
            placed.push(PlacedRow { row, y, lines });
            y += height;
        }
        Self { trace, numbers_end: MARGIN + text::length(digits), top, rows: placed, y_of_step, bottom: y }
    }

    fn lane(&self, node: usize) -> usize {
        self.numbers_end + LANE / 2 + LANE * node
    }

    /// Where the text beside the lanes begins.
    fn text_start(&self) -> usize {
        self.lane(self.trace.nodes.len().max(1) - 1) + LANE * 2 / 3
    }

    /// Where the name of a node begins, and the height of its middle.
    fn name(&self, node: usize) -> (usize, usize) {
        (self.lane(node) - CHARACTER as usize, self.top + LINE * node + LINE / 2)
    }
}

/// The chart with a title, on a white background. Of the style, only `all_steps` applies.
pub fn svg(trace: &Trace, title: &str, style: &Style) -> String {
    let trace = &trace.condensed(style.all_steps);
    let heading = text::of_title(title);
    let layout = Layout::new(trace, MARGIN + heading.len() * LINE + ROW_GAP);
    let columns = COLUMNS_MAX + ((layout.text_start() - MARGIN) as f64 / CHARACTER) as usize;
    let ending = text::of_ending(trace, columns);
    let mut page = text::Page::default();
    page.write(MARGIN, MARGIN + LINE / 2, &heading);
    for (node, name) in trace.nodes.iter().enumerate() {
        let (x, y) = layout.name(node);
        page.write(x, y, &[Line::bold(name, INK)]);
    }
    for PlacedRow { row, y, lines } in &layout.rows {
        page.write(
            layout.numbers_end - text::length(row.numbers.len()),
            *y,
            &[Line::new(&row.numbers, QUIET)],
        );
        page.write(layout.text_start(), *y, lines);
    }
    page.write(MARGIN, layout.bottom + LINE, &ending);
    let (width, height) =
        (page.right.max(layout.text_start()) + MARGIN, layout.bottom + ending.len() * LINE + 2 * MARGIN);
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{width}\" height=\"{height}\" viewBox=\"0 0 {width} {height}\" \
         style=\"max-width:100%;height:auto\" font-family=\"ui-monospace, 'DejaVu Sans Mono', Menlo, Consolas, monospace\" \
         font-size=\"12\">\n<title>{}</title>\n<rect width=\"{width}\" height=\"{height}\" fill=\"#ffffff\"/>\n{}{}</svg>\n",
        super::junit::escape(title),
        drawing::draw(&layout),
        page.elements,
    )
}
