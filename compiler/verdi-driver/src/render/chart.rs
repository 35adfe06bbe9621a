//! Runs as sequence charts in the terminal: a lane for each node, and an arrow for each packet that arrives.

mod step;

pub(super) use step::{labelled, step_chart};

use super::canvas::{Canvas, Symbols};
use super::lines::{indented, wrap_painted};
use super::trace_text::shown_line;
use crate::numbers::amount;
use crate::trace::{Act, Call, Event, Packet, Row, Step, Trace, shorten};
use std::collections::BTreeSet;
use verdi_diagnostics::render::{Paint, Style, clip, printable, width, wrap};

/// The range of the distance between lanes, in columns.
const SPACING: std::ops::RangeInclusive<usize> = 7..=24;

/// Lanes may move as close as this to make room for changes of state.
const ROOMY: usize = 16;

/// The least width of the column for changes of state.
const MARGIN: usize = 30;

/// About how many lines a label or a change may take in that column.
const ASIDE_LINES_MAX: usize = 3;

/// A chart of a trace.
struct Chart<'a> {
    trace: &'a Trace,
    style: Style,
    symbols: Symbols,
    layout: Layout,
    /// Whether packets are labelled with the steps that sent them.
    has_numbers: bool,
}

/// The positions of the lanes.
struct Layout {
    /// The nodes that have a lane, in order.
    lanes: Vec<usize>,
    spacing: usize,
    gutter: usize,
    /// The width of the column for changes of state, on the right; 0 if there is no room.
    margin: usize,
    /// The nodes that are crashed after the rows drawn so far.
    down: BTreeSet<usize>,
}

/// The whole chart, with a legend. If the lanes do not fit, a message that says so.
pub fn chart(trace: &Trace, style: &Style) -> String {
    if trace.nodes.is_empty() {
        return String::new();
    }

    let trace = &trace.condensed(style.all_steps);
    let rows = trace.rows();
    let Some(layout) = layout_of(trace, &rows, style) else { return no_room(trace, style) };
    let symbols = Symbols::new(style.ascii);
    let mut chart = Chart { trace, style: *style, symbols, layout, has_numbers: true };
    chart.header() + &chart.rows(&rows) + &chart.footer()
}

/// Whether the chart of a run has room for the changes of state, and for the whole label of each packet.
pub(super) fn has_room_for_changes(trace: &Trace, style: &Style) -> bool {
    let layout = layout_of(trace, &trace.rows(), style);
    layout.is_some_and(|layout| layout.margin > 0 && longest_label(trace) + 5 <= layout.spacing)
}

fn layout_of(trace: &Trace, rows: &[Row<'_>], style: &Style) -> Option<Layout> {
    let all: Vec<usize> = (0..trace.nodes.len()).collect();
    let digits = rows.iter().map(|row| row.numbers.len()).max().unwrap_or(0);
    Layout::new(all, digits, longest_label(trace), style)
        .or_else(|| Layout::new(taking_part(trace), digits, longest_label(trace), style))
}

fn no_room(trace: &Trace, style: &Style) -> String {
    let count = trace.nodes.len();
    let (verb, pronoun) = if count == 1 { ("does", "it") } else { ("do", "them") };
    format!(
        "{} {verb} not fit into a chart of {} columns; `--chart FILE.svg` has room for {pronoun}\n",
        amount(count as u64, "node"),
        style.width
    )
}

impl Layout {
    /// A layout with lanes for these nodes, and numbers of so many `digits`; `None` if they do not fit.
    fn new(lanes: Vec<usize>, digits: usize, label: usize, style: &Style) -> Option<Self> {
        let gutter = digits.max(2) + 2;
        let room = style.width.saturating_sub(gutter + 2);
        if lanes.is_empty() || lanes.len() * SPACING.start() > room {
            return None;
        }
        let preferred = label + 5;
        let most = room / lanes.len();
        let with_margin = (room.saturating_sub(MARGIN) / lanes.len()).max(ROOMY);
        // Labels beside the only lane cannot extend into other lanes.
        let widest = if lanes.len() == 1 { 2 * SPACING.end() } else { preferred.min(*SPACING.end()) };
        let spacing = widest.max(*SPACING.start()).min(most).min(with_margin);
        let margin = room.saturating_sub(spacing * lanes.len());
        let margin = if margin >= MARGIN { margin } else { 0 };
        Some(Self { lanes, spacing, gutter, margin, down: BTreeSet::new() })
    }
}

impl Chart<'_> {
    /// The names of the nodes, with the blanks before them.
    fn header(&self) -> String {
        format!("{}{}\n", " ".repeat(self.layout.gutter), self.names().render(&self.style).trim_end())
    }

    /// The names of the nodes.
    fn names(&self) -> Canvas {
        self.texts(self.layout.lanes.iter().map(|&node| self.trace.node(node)), Paint::Strong)
    }

    /// A row with a text in the middle of each lane.
    fn texts<'t>(&self, texts: impl Iterator<Item = &'t str>, paint: Paint) -> Canvas {
        let mut canvas = self.canvas(false);
        for (position, text) in texts.enumerate() {
            let text = clip(text, self.layout.spacing - 1, self.style.ascii);
            let start = self.column(position).saturating_sub(width(&text) / 2);
            canvas.text(start, &text, paint);
        }
        canvas
    }

    fn rows(&mut self, rows: &[Row<'_>]) -> String {
        rows.iter().map(|row| self.step(row)).collect()
    }

    /// The lines of one step or call.
    fn step(&mut self, row: &Row<'_>) -> String {
        let step = &*row.step;
        if let Event::Reboot { at } = step.event {
            self.layout.down.remove(&at);
        }
        let mut rows = Vec::new();
        match (row.request, &step.call) {
            (Some(request), Some(call)) => rows.push(self.call(request, call)),
            _ => self.event_row(&mut rows, step),
        }
        for act in &step.acts {
            match act {
                Act::Add(packet) => rows.push(self.arrow(packet, End::Copied)),
                Act::Lose(packet) => rows.push(self.arrow(packet, End::Lost)),
                Act::Output { at, body, .. } => {
                    rows.push(self.mark(*at, self.symbols.output, body, Paint::Good))
                }
                Act::Send(_) | Act::StartTimer(..) | Act::StopTimer(..) => {}
            }
        }
        if let Some(fault) = &step.fault {
            rows.push(self.fault_row(step, fault));
        }
        if let Event::Crash { at } = step.event {
            self.layout.down.insert(at);
        }
        self.join(row, &rows)
    }

    /// The packets in flight at the end, and the legend.
    fn footer(&self) -> String {
        let mut out = String::new();
        let gutter = self.layout.gutter;
        let mut drawn: Vec<(usize, usize, &str, usize)> = Vec::new();
        for packet in &self.trace.in_flight {
            let like = (packet.src, packet.dst, packet.body.as_str(), packet.sent_in);
            if drawn.contains(&like) {
                continue;
            }
            drawn.push(like);
            out.push_str(&self.lines("", &[self.arrow(packet, End::InFlight)], Vec::new()));
        }
        if let Some(text) = self.trace.continuation() {
            out.push_str(&indented(&wrap_painted(&text, gutter, Paint::Doubt, &self.style), gutter, 0));
        }
        let legend = self.legend();
        if !legend.is_empty() {
            let line = shown_line(&legend.join(" · "), &self.style);
            out.push_str(&indented(&wrap_painted(&line, gutter, Paint::Faint, &self.style), gutter, 0));
        }
        out
    }

    fn legend(&self) -> Vec<String> {
        let symbols = &self.symbols;
        let acts = || self.trace.steps.iter().flat_map(|step| &step.acts);
        let mut out = Vec::new();
        let rows = self.trace.rows();
        let is_numbered =
            |row: &Row<'_>| row.request.is_none() && matches!(row.step.event, Event::Deliver(_));
        if rows.iter().any(is_numbered) {
            out.push("@n sent in step n".to_owned());
        }
        if rows.iter().any(|row| row.request.is_some()) {
            out.push(format!("{} a call and its answer", symbols.call));
        }
        if acts().any(|act| matches!(act, Act::Lose(_))) {
            out.push(format!("{} lost", symbols.lost));
        }
        if acts().any(|act| matches!(act, Act::Add(_))) {
            out.push(format!("{} one more copy", symbols.copied));
        }
        if self.trace.steps.iter().any(|step| matches!(step.event, Event::Crash { .. })) {
            out.push(format!("{} crash", symbols.crash));
        }
        if !self.trace.in_flight.is_empty() {
            out.push(format!("{} still in flight", symbols.dashed));
        }
        if self.layout.lanes.len() < self.trace.nodes.len() {
            out.push(match self.trace.nodes.len() - self.layout.lanes.len() {
                1 => "1 node takes no part".to_owned(),
                idle => format!("{idle} nodes take no part"),
            });
        }
        out
    }

    fn event_row(&self, rows: &mut Vec<Canvas>, step: &Step) {
        let symbols = &self.symbols;
        match &step.event {
            Event::Start => {}
            Event::Input { at, body, .. } => rows.push(self.mark(*at, symbols.input, body, Paint::Name)),
            Event::Deliver(packet) => rows.push(self.arrow(packet, End::Arrives)),
            Event::Timeout { at, timer } => {
                let noticed = step.noticed.map(|node| crate::trace::notice_text(self.trace.node(node)));
                let label =
                    noticed.as_ref().or(step.thread.as_ref()).filter(|_| timer.is_empty()).unwrap_or(timer);
                rows.push(self.mark(*at, symbols.timeout, label, Paint::Doubt))
            }
            Event::Crash { at } => rows.push(self.mark(*at, symbols.crash, &step.rule, Paint::Bad)),
            Event::Reboot { at } => rows.push(self.mark(*at, symbols.reboot, &step.rule, Paint::Good)),
            Event::Rounds(text) => {
                for line in wrap(text, self.canvas(false).width()) {
                    let mut canvas = self.canvas(false);
                    canvas.text(0, &line, Paint::Faint);
                    rows.push(canvas);
                }
            }
            Event::Folded { .. } => {
                let mut canvas = self.canvas(true);
                let text = clip(&self.trace.headline(step), canvas.width(), self.style.ascii);
                canvas.text(0, &text, Paint::Faint);
                rows.push(canvas);
            }
            Event::Network if step.acts.is_empty() => {
                let mut canvas = self.canvas(true);
                canvas.text(0, &self.trace.headline(step), Paint::Doubt);
                rows.push(canvas);
            }
            Event::Network => {}
        }
    }

    fn fault_row(&self, step: &Step, fault: &str) -> Canvas {
        let at = step.event.node().or(step.handlers.last().map(|(at, _)| *at)).unwrap_or(0);
        self.mark(at, self.symbols.lost, fault, Paint::Bad)
    }

    /// Adds the step's number on the left and its changes of state on the right.
    fn join(&self, row: &Row<'_>, canvases: &[Canvas]) -> String {
        let changes = if self.layout.margin > 0 { self.change_lines(&row.step) } else { Vec::new() };
        match canvases {
            [] if row.at > 0 => self.lines(&row.numbers, &[self.canvas(true)], changes),
            _ => self.lines(&row.numbers, canvases, changes),
        }
    }

    /// The changes of a step as lines of the margin. A change that is too long loses its unchanged parts, and
    /// is wrapped if that is not enough.
    fn change_lines(&self, step: &Step) -> Vec<String> {
        let fits = |text: &str| width(&shown_line(text, &self.style)) <= self.layout.margin;
        let step = step.abridged().elided(|change| !fits(&self.trace.change(change)));

        let mut lines = Vec::new();
        for change in self.trace.changes(&step) {
            let room = if fits(&change) { self.layout.margin } else { self.layout.margin - 2 };
            let text = shorten(&shown_line(&change, &self.style), ASIDE_LINES_MAX * room, self.style.ascii);
            let mut parts = wrap(&text, room).into_iter();
            lines.extend(parts.next());
            lines.extend(parts.map(|part| format!("  {part}")));
        }
        lines
    }

    /// Drawn rows between the gutter and the margin. Labels come first in the margin, each beside its row. Without a
    /// margin, they get lines of their own.
    fn lines(&self, number: &str, canvases: &[Canvas], changes: Vec<String>) -> String {
        let (lanes, nothing, margin) = (self.canvas(true), Canvas::new(0), self.layout.margin);
        let room = if margin > 0 { margin } else { self.style.width.saturating_sub(self.layout.gutter + 2) };
        let mut lines: Vec<(&Canvas, Option<(String, Paint)>)> = Vec::new();
        for canvas in canvases {
            let Some((label, paint)) = &canvas.aside else {
                lines.push((canvas, None));
                continue;
            };
            let label = shorten(&shown_line(label, &self.style), ASIDE_LINES_MAX * room, self.style.ascii);
            let mut parts = wrap(&label, room).into_iter().map(|part| (part, *paint));
            lines.push((canvas, if margin > 0 { parts.next() } else { None }));
            lines.extend(parts.map(|part| (if margin > 0 { &lanes } else { &nothing }, Some(part))));
        }
        let mut changes = changes.into_iter().map(|change| (change, Paint::Faint));
        for (_, text) in lines.iter_mut().filter(|(_, text)| text.is_none()) {
            *text = changes.next();
        }
        lines.extend(changes.map(|change| (&lanes, Some(change))));
        let mut out = String::new();
        for (at, (canvas, text)) in lines.iter().enumerate() {
            let gutter = format!("{:>w$}  ", if at == 0 { number } else { "" }, w = self.layout.gutter - 2);
            let text = text.as_ref().map_or_else(String::new, |(text, paint)| self.style.paint(*paint, text));
            let line =
                format!("{}{}  {text}", self.style.paint(Paint::Faint, &gutter), canvas.render(&self.style));
            out.push_str(line.trim_end());
            out.push('\n');
        }
        out
    }

    /// A row with a symbol on the lane of a node. Its label stands beside it, up to the next lane, or else aside.
    fn mark(&self, node: usize, sign: char, text: &str, paint: Paint) -> Canvas {
        let mut canvas = self.canvas(true);
        let Some(position) = self.position(node) else { return canvas };
        let text = &*printable(text);
        let (column, between) = (self.column(position), self.layout.spacing.saturating_sub(3));
        canvas.put(column, sign, paint);
        let is_last = position + 1 == self.layout.lanes.len();
        let right = if is_last { canvas.width().saturating_sub(column + 2) } else { between };
        let left = if position == 0 { column.saturating_sub(1) } else { between };
        if width(text) <= right {
            canvas.text(column + 2, text, paint);
        } else if width(text) <= left {
            canvas.text(column - width(text) - 1, text, paint);
        } else {
            canvas.aside = Some((text.to_owned(), paint));
        }
        canvas
    }

    /// A row with a double line from a caller to the node that answers.
    fn call(&self, request: &Packet, call: &Call) -> Canvas {
        let label = shown_line(&format!("{} → {}", call.request, call.answer), &self.style);
        let (Some(src), Some(dst)) = (self.position(request.src), self.position(request.dst)) else {
            return self.canvas(true);
        };
        if src == dst {
            return self.mark(request.src, self.symbols.itself, &label, Paint::Name);
        }
        let head = self.sign(End::Arrives, src < dst);
        let (mut canvas, room) = self.shaft([src, dst], [self.symbols.call, head], Paint::Name);
        let mut shown = label.as_str();
        if width(&label) > room {
            shown = call.request.split('(').next().unwrap_or_default();
            canvas.aside = Some((label.clone(), Paint::Name));
        }
        self.label_shaft(&mut canvas, [src, dst], &shorten(shown, room, self.style.ascii), Paint::Name);
        canvas
    }

    /// A row with a line and a head between the lanes at two positions, and the room for a label on it.
    fn shaft(&self, [src, dst]: [usize; 2], [line, head]: [char; 2], paint: Paint) -> (Canvas, usize) {
        let (mut canvas, rightward) = (self.canvas(true), src < dst);
        let (low, high) = (self.column(src.min(dst)) + 1, self.column(src.max(dst)) - 1);
        canvas.line(low, high, line, paint);
        let leave = if rightward { self.symbols.leave_right } else { self.symbols.leave_left };
        canvas.put(self.column(src), leave, paint);
        canvas.put(if rightward { high } else { low }, head, paint);
        (canvas, (high - low).saturating_sub(3))
    }

    /// Writes a label that fits into the middle of such a line.
    fn label_shaft(&self, canvas: &mut Canvas, [src, dst]: [usize; 2], label: &str, paint: Paint) {
        let (low, high) = (self.column(src.min(dst)) + 1, self.column(src.max(dst)) - 1);
        canvas.text(
            low + 1 + (high - low).saturating_sub(width(label) + usize::from(src < dst)) / 2,
            label,
            paint,
        );
    }

    /// A row with an arrow from the source of a packet to its destination.
    fn arrow(&self, packet: &Packet, end: End) -> Canvas {
        let (Some(src), Some(dst)) = (self.position(packet.src), self.position(packet.dst)) else {
            return self.canvas(true);
        };
        let number = if self.has_numbers { format!(" @{}", packet.sent_in) } else { String::new() };
        let label = format!("{}{number}", packet.body);
        let (line, paint) = match end {
            End::Arrives => (self.symbols.line, Paint::Name),
            End::Copied => (self.symbols.line, Paint::Doubt),
            End::Lost => (self.symbols.line, Paint::Bad),
            End::InFlight => (self.symbols.dashed, Paint::Faint),
        };
        if src == dst {
            let sign = if end == End::Arrives { self.symbols.itself } else { self.sign(end, true) };
            return self.mark(packet.src, sign, &label, paint);
        }
        let (mut canvas, room) = self.shaft([src, dst], [line, self.sign(end, src < dst)], paint);
        if room > 0 {
            let label = if width(&label) > room { &packet.body } else { &label };
            self.label_shaft(&mut canvas, [src, dst], &shorten(label, room, self.style.ascii), paint);
        }
        canvas
    }

    fn sign(&self, end: End, rightward: bool) -> char {
        match end {
            End::Lost => self.symbols.lost,
            End::Copied => self.symbols.copied,
            End::Arrives | End::InFlight if rightward => self.symbols.head_right,
            End::Arrives | End::InFlight => self.symbols.head_left,
        }
    }

    /// A row with the lanes, or an empty one.
    fn canvas(&self, lines: bool) -> Canvas {
        let mut canvas = Canvas::new(self.layout.spacing * self.layout.lanes.len());
        for (position, node) in self.layout.lanes.iter().enumerate().filter(|_| lines) {
            let sign = if self.layout.down.contains(node) { self.symbols.down } else { self.symbols.lane };
            canvas.put(self.column(position), sign, Paint::Faint);
        }
        canvas
    }

    fn position(&self, node: usize) -> Option<usize> {
        self.layout.lanes.iter().position(|&lane| lane == node)
    }

    fn column(&self, position: usize) -> usize {
        position * self.layout.spacing + self.layout.spacing / 2
    }
}

/// How the path of a packet ends.
#[derive(Clone, Copy, PartialEq, Eq)]
enum End {
    Arrives,
    Lost,
    Copied,
    InFlight,
}

/// The nodes that take part in the run.
fn taking_part(trace: &Trace) -> Vec<usize> {
    let mut nodes = BTreeSet::new();
    for step in &trace.steps {
        nodes.extend(step.event.node());
        if let Event::Deliver(packet) = &step.event {
            nodes.insert(packet.src);
        }
        for act in &step.acts {
            if let Act::Send(packet) | Act::Add(packet) | Act::Lose(packet) = act {
                nodes.extend([packet.src, packet.dst]);
            }
        }
        nodes.extend(step.changes.iter().filter_map(|change| change.node));
    }
    nodes.into_iter().collect()
}

/// The width of the longest label.
fn longest_label(trace: &Trace) -> usize {
    let packets = trace.steps.iter().flat_map(|step| &step.acts).filter_map(|act| match act {
        Act::Send(packet) | Act::Add(packet) | Act::Lose(packet) => Some(width(&packet.body) + 4),
        Act::Output { body, .. } => Some(width(body)),
        Act::StartTimer(..) | Act::StopTimer(..) => None,
    });
    packets.chain(trace.nodes.iter().map(|name| width(name))).max().unwrap_or(0)
}
