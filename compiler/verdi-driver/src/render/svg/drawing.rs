//! The lines of a chart in SVG: lanes, arrows, and a symbol for each event. They stay left of the text, and all
//! their coordinates are absolute.

use super::text::LINE;
use super::{AMBER, BLUE, GREEN, INK, LANE, Layout, MARGIN, PlacedRow, QUIET, RED};
use crate::trace::{Act, Event, Packet};
use std::fmt::Write;

/// The radius of the symbol of an event.
const DOT: f64 = 4.0;
/// The distance from a lane to the middle of the gap beside it.
const BULGE: f64 = LANE as f64 / 2.0;
/// The height within which an arrow turns into such a gap.
const BEND: f64 = 24.0;
/// How far a lost packet gets on its way.
const LOST_AT: f64 = 0.6;
/// The extent of the arrow of a packet that is still in flight.
const STUB: Point = (14.0, 14.0);
/// The distance between the arrows of a request and its answer.
const CALL_GAP: f64 = 7.0;

const DASHED: &str = " stroke-dasharray=\"4 3\"";

type Point = (f64, f64);

struct Drawing<'l> {
    layout: &'l Layout<'l>,
    out: String,
}

/// The elements of all lines and symbols.
pub(super) fn draw(layout: &Layout<'_>) -> String {
    let mut drawing = Drawing { layout, out: String::from("<g fill=\"none\" stroke-linejoin=\"round\">\n") };
    layout.rows.iter().for_each(|row| drawing.leader(row));
    (0..layout.trace.nodes.len()).for_each(|node| drawing.lifeline(node));
    layout.rows.iter().for_each(|row| drawing.packets(row));
    layout.trace.in_flight.iter().for_each(|packet| drawing.stub(packet));
    layout.rows.iter().for_each(|row| drawing.symbols(row));
    drawing.cycle();
    drawing.out + "</g>\n"
}

impl Drawing<'_> {
    fn point(&self, node: usize, y: usize) -> Point {
        (self.layout.lane(node) as f64, y as f64)
    }

    fn origin(&self, packet: &Packet) -> Point {
        let first = self.layout.rows.first().map_or(self.layout.top, |row| row.y);
        // A row of folded steps has the number of the last one.
        let row = self.layout.y_of_step.range(packet.sent_in..).next();
        self.point(packet.src, row.map_or(first, |(_, y)| *y))
    }

    /// Straight lines through some points.
    fn lines(&mut self, points: &[Point], color: &str, look: &str) {
        let points: Vec<String> = points.iter().map(|(x, y)| format!("{x:.1} {y:.1}")).collect();
        let _ = writeln!(self.out, "<path d=\"M{}\" stroke=\"{color}\"{look}/>", points.join("L"));
    }

    fn shape(&mut self, corners: &[Point], color: &str) {
        self.lines(&[corners, &corners[..1]].concat(), color, &format!(" fill=\"{color}\""));
    }

    fn circle(&mut self, (x, y): Point, color: &str, fill: &str) {
        let _ = writeln!(
            self.out,
            "<circle cx=\"{x}\" cy=\"{y}\" r=\"{DOT}\" stroke=\"{color}\" stroke-width=\"1.5\" fill=\"{fill}\"/>"
        );
    }

    /// The head of an arrow that comes from the direction of a point.
    fn head(&mut self, from: Point, tip: Point, color: &str) {
        let angle = (tip.1 - from.1).atan2(tip.0 - from.0);
        let corner = |turn: f64| (tip.0 - 7.0 * (angle + turn).cos(), tip.1 - 7.0 * (angle + turn).sin());
        self.shape(&[tip, corner(0.38), corner(-0.38)], color);
    }

    /// An arrow that ends at the edge of the symbol at `to`. A long one follows the gap beside its destination, so
    /// that it touches no event on its way.
    fn arrow(&mut self, from: Point, to: Point, color: &str, look: &str) {
        let rows_above = |y: f64| self.layout.rows.partition_point(|row| (row.y as f64) < y);
        let passes_rows = rows_above(to.1) > rows_above(from.1) + 1;
        let gap = to.0 + if from.0 < to.0 { -BULGE } else { BULGE };
        let bend = BEND.min((to.1 - from.1) / 3.0);
        let is_curved = passes_rows || (from.0 - to.0).abs() < DOT;
        let [leaving, via] = if is_curved { [(gap, from.1 + bend), (gap, to.1 - bend)] } else { [from; 2] };
        let share = (DOT + 1.5) / (to.0 - via.0).hypot(to.1 - via.1);
        let tip = (to.0 - (to.0 - via.0) * share, to.1 - (to.1 - via.1) * share);
        let [start, first, second, end] = [from, leaving, via, tip].map(|(x, y)| format!("{x:.1} {y:.1}"));
        let _ = writeln!(
            self.out,
            "<path d=\"M{start}C{first} {second} {end}\" stroke=\"{color}\" stroke-width=\"1.3\"{look}/>"
        );
        self.head(via, tip, color);
    }

    /// A faint line that leads the eye from an event to its text.
    fn leader(&mut self, PlacedRow { row, y, .. }: &PlacedRow<'_>) {
        let Some(node) = row.step.event.node().max(row.request.map(|request| request.dst)) else { return };
        let end = (self.layout.text_start() as f64 - 6.0, *y as f64);
        self.lines(&[self.point(node, *y), end], "#c9d1de", " stroke-dasharray=\"1 3\"");
    }

    /// The lane of a node. It is dotted while the node is crashed.
    fn lifeline(&mut self, node: usize) {
        let (mut from, mut is_down) = (self.layout.name(node).1 + LINE / 2 + 1, false);
        let mut stretch = |to: usize, will_be_down: bool| {
            let (color, look) =
                if is_down { ("#d9a3a3", " stroke-dasharray=\"2 5\"") } else { ("#aab6ca", "") };
            let stretch = ([from, to], color, look);
            (from, is_down) = (to, will_be_down);
            stretch
        };
        let mut stretches = Vec::new();
        for PlacedRow { row, y, .. } in &self.layout.rows {
            match row.step.event {
                Event::Crash { at } if at == node => stretches.push(stretch(*y, true)),
                Event::Reboot { at } if at == node => stretches.push(stretch(*y, false)),
                _ => {}
            }
        }
        stretches.push(stretch(self.layout.bottom - LINE / 2, false));
        for (ends, color, look) in stretches {
            self.lines(&ends.map(|y| self.point(node, y)), color, look);
        }
    }

    /// The paths of the packets that a row takes out of flight.
    fn packets(&mut self, PlacedRow { row, y, .. }: &PlacedRow<'_>) {
        match (row.request, &row.step.event) {
            (Some(request), _) => {
                let (caller, callee) = (self.point(request.src, *y), self.point(request.dst, *y));
                let shifted = |(x, y): Point, by: f64| (x, y + by * CALL_GAP / 2.0);
                if request.src == request.dst {
                    self.arrow(shifted(caller, -3.0), caller, BLUE, "");
                } else {
                    self.arrow(shifted(caller, -1.0), shifted(callee, -1.0), BLUE, "");
                    self.arrow(shifted(callee, 1.0), shifted(caller, 1.0), BLUE, DASHED);
                }
            }
            (None, Event::Deliver(packet)) => {
                let look = if row.step.call.is_some() { DASHED } else { "" };
                self.arrow(self.origin(packet), self.point(packet.dst, *y), BLUE, look);
            }
            (None, _) => {}
        }
        for act in &row.step.acts {
            if let Act::Lose(packet) = act {
                self.loss(packet, *y);
            }
        }
    }

    /// The path of a packet that ends in a cross.
    fn loss(&mut self, packet: &Packet, y: usize) {
        let (from, to) = (self.origin(packet), self.point(packet.dst, y));
        let way = if packet.src == packet.dst { BULGE } else { to.0 - from.0 };
        let (x, y) = (from.0 + way * LOST_AT, to.1);
        self.lines(&[from, (x, y)], RED, DASHED);
        for side in [DOT, -DOT] {
            self.lines(&[(x - side, y - DOT), (x + side, y + DOT)], RED, " stroke-width=\"2\"");
        }
    }

    /// The beginning of the path of a packet that is still in flight.
    fn stub(&mut self, packet: &Packet) {
        let from = self.origin(packet);
        let tip = (from.0 + if packet.dst < packet.src { -STUB.0 } else { STUB.0 }, from.1 + STUB.1);
        self.lines(&[from, tip], QUIET, "");
        self.head(from, tip, QUIET);
    }

    /// The symbols of a row's event, and of the copies and outputs that it makes.
    fn symbols(&mut self, PlacedRow { row, y, .. }: &PlacedRow<'_>) {
        let around = |(x, y): Point, corners: &[Point]| -> Vec<Point> {
            corners.iter().map(|(right, down)| (x + right, y + down)).collect()
        };
        if let Some(at) = row.step.event.node().map(|node| self.point(node, *y)) {
            match row.step.event {
                Event::Input { .. } => {
                    self.shape(&around(at, &[(-5.0, -4.0), (5.0, -4.0), (0.0, 5.0)]), BLUE)
                }
                Event::Timeout { .. } => self.circle(at, AMBER, "#ffffff"),
                Event::Crash { .. } => {
                    let bolt = [(3.0, -9.0), (-5.0, 2.0), (0.0, 2.0), (-3.0, 9.0), (5.0, -2.0), (0.0, -2.0)];
                    self.shape(&around(at, &bolt), RED);
                }
                Event::Reboot { .. } => self.circle(at, GREEN, GREEN),
                _ => self.circle(at, INK, INK),
            }
        }
        for act in &row.step.acts {
            match act {
                Act::Add(packet) => self.circle(self.point(packet.src, *y), AMBER, AMBER),
                Act::Output { at, .. } => {
                    let corners = [(-4.0, 15.0), (4.0, 15.0), (0.0, 8.0)];
                    self.shape(&around(self.point(*at, *y), &corners), GREEN);
                }
                Act::Send(_) | Act::Lose(_) | Act::StartTimer(..) | Act::StopTimer(..) => {}
            }
        }
    }

    /// For an infinite run: an arrow back to the start of the cycle, left of the numbers.
    fn cycle(&mut self) {
        let start = self.layout.trace.loop_start();
        let Some(first) = self.layout.rows.iter().find(|it| Some(it.row.at) == start) else { return };
        let (left, right) = (3.0, MARGIN as f64 - 2.0);
        let (top, bottom) = (first.y as f64, (self.layout.bottom - LINE) as f64);
        self.lines(&[(right, bottom), (left, bottom), (left, top), (right, top)], AMBER, "");
        self.head((left, top), (right, top), AMBER);
    }
}
