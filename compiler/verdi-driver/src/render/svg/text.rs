//! The text of a chart in SVG, in lines of a monospaced font.

use super::{AMBER, COLUMNS_MAX, INK, QUIET, RED};
use crate::render::junit::escape;
use crate::trace::{Act, Event, Packet, Step, Trace, shorten};
use std::fmt::Write;
use verdi_diagnostics::render::{printable, width, wrap};

/// An upper bound for the width of a character.
pub(super) const CHARACTER: f64 = 7.3;
/// The height of a line.
pub(super) const LINE: usize = 16;
/// The distance from the middle of a line to its baseline.
const BASELINE: usize = 4;
/// About how many lines a sentence may take.
const LINES_MAX: usize = 6;
/// The most effects of a step that are listed.
const EFFECTS_MAX: usize = 12;

/// The most characters of a message that never arrives.
const PENDING_MAX: usize = 24;

/// The width of so many characters.
pub(super) fn length(columns: usize) -> usize {
    (columns as f64 * CHARACTER).ceil() as usize
}

#[derive(Clone)]
pub(super) struct Line {
    text: String,
    /// In characters.
    indent: usize,
    color: &'static str,
    is_bold: bool,
}

impl Line {
    pub(super) fn new(text: &str, color: &'static str) -> Self {
        Self { text: printable(text).into_owned(), indent: 0, color, is_bold: false }
    }

    pub(super) fn bold(text: &str, color: &'static str) -> Self {
        Self { is_bold: true, ..Self::new(text, color) }
    }

    /// Its text in lines that end within `columns`. Those after the first are indented more.
    fn wrapped(self, indent: usize, columns: usize) -> Vec<Self> {
        let room = columns - indent - 2;
        let lines = wrap(&shorten(&self.text, LINES_MAX * room, false), room).into_iter().enumerate();
        lines
            .map(|(at, text)| Self { text, indent: if at == 0 { indent } else { indent + 2 }, ..self })
            .collect()
    }
}

/// The `text` elements so far.
#[derive(Default)]
pub(super) struct Page {
    pub(super) elements: String,
    /// Where the longest line ends.
    pub(super) right: usize,
}

impl Page {
    /// Writes lines. The middle of the first is at the height `y`.
    pub(super) fn write(&mut self, x: usize, y: usize, lines: &[Line]) {
        for (at, line) in lines.iter().enumerate().filter(|(_, line)| !line.text.is_empty()) {
            let (x, y) = (x + length(line.indent), y + at * LINE + BASELINE);
            let weight = if line.is_bold { " font-weight=\"600\"" } else { "" };
            // Viewers would make one space of several.
            let (color, text) = (line.color, escape(&line.text).replace("  ", " \u{a0}"));
            let _ =
                writeln!(self.elements, "<text x=\"{x}\" y=\"{y}\" fill=\"{color}\"{weight}>{text}</text>");
            self.right = self.right.max(x + length(width(&line.text)));
        }
    }
}

pub(super) fn of_title(title: &str) -> Vec<Line> {
    Line::bold(title, INK).wrapped(0, COLUMNS_MAX + 12)
}

/// The event of a step, and those of its effects that no arrow explains.
pub(super) fn of_step(trace: &Trace, step: &Step) -> Vec<Line> {
    let color = match step.event {
        _ if step.is_tick() => QUIET,
        Event::Start | Event::Rounds(_) | Event::Folded { .. } => QUIET,
        Event::Crash { .. } => RED,
        Event::Network => AMBER,
        Event::Input { .. } | Event::Deliver(_) | Event::Timeout { .. } | Event::Reboot { .. } => INK,
    };
    let told =
        |act: &Act| match act {
            Act::Send(packet) => trace.in_flight.iter().any(|it| it.id == packet.id).then(|| {
                Act::Send(Packet { body: shorten(&packet.body, PENDING_MAX, false), ..packet.clone() })
            }),
            Act::Add(_) | Act::Lose(_) | Act::Output { .. } => Some(act.clone()),
            Act::StartTimer(..) | Act::StopTimer(..) => None,
        };
    let acts = step.acts.iter().filter_map(told).collect();
    let shown = step.abridged().elided(|change| change.value_width() > COLUMNS_MAX);
    let mut effects = trace.effects(&Step { acts, fault: None, ..shown });
    if effects.len() > EFFECTS_MAX {
        let more = effects.split_off(EFFECTS_MAX - 1).len();
        effects.push(format!("and {more} more"));
    }
    let effects = effects.iter().map(|effect| Line::new(effect, QUIET));
    let fault = step.fault.iter().map(|fault| Line::new(&format!("runtime error: {fault}"), RED));
    let mut lines =
        Line { is_bold: color == INK, ..Line::new(&trace.headline(step), color) }.wrapped(0, COLUMNS_MAX);
    lines.extend(effects.chain(fault).flat_map(|line| line.wrapped(2, COLUMNS_MAX)));
    lines
}

/// What follows the last row, in lines of at most `columns`.
pub(super) fn of_ending(trace: &Trace, columns: usize) -> Vec<Line> {
    let ending = &trace.ending;
    let mut lines: Vec<(usize, Line)> = Vec::new();
    lines.extend(trace.continuation().map(|text| (0, Line::new(&text, AMBER))));
    lines.extend(trace.handle_lines().iter().map(|text| (0, Line::new(text, QUIET))));
    if !lines.is_empty() {
        lines.push((0, Line::new("", INK)));
    }
    lines.push((0, Line::bold(&ending.headline, RED)));
    lines.extend(ending.details.iter().map(|detail| (2, Line::new(detail, INK))));
    for waiter in &ending.waiting {
        lines.push((0, Line::bold(&waiter.text, AMBER)));
        lines.extend(waiter.reasons.iter().map(|reason| (2, Line::new(reason, INK))));
    }
    lines.into_iter().flat_map(|(indent, line)| line.wrapped(indent, columns)).collect()
}
