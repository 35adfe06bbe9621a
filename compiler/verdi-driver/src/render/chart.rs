//! Runs as sequence charts in the terminal: a lane for each node, and an arrow for each packet that arrives.

mod step;

pub(super) use step::{labelled, step_chart};

use super::canvas::{Canvas, Symbols};
use super::lines::{indented, wrap_painted};
use super::trace_text::shown_line;
use crate::numbers::amount;
use crate::trace::{Act, Event, Packet, Step, Trace};
use std::collections::BTreeSet;
use verdi_diagnostics::render::{Paint, Style, clip, width};

/// The range of the distance between lanes, in columns.
const SPACING: std::ops::RangeInclusive<usize> = 7..=24;

/// Lanes may move as close as this to make room for changes of state.
const ROOMY: usize = 16;

/// The least width of the column for changes of state.
const MARGIN: usize = 30;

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
    let visible = trace.visible();
    let trace = &*visible.with_ticks_joined();
    let all: Vec<usize> = (0..trace.nodes.len()).collect();
    let layout = Layout::new(all, trace.len(), longest_label(trace), style)
        .or_else(|| Layout::new(taking_part(trace), trace.len(), longest_label(trace), style));
    let Some(layout) = layout else { return no_room(trace, style) };
    let symbols = Symbols::new(style.ascii);
    let mut chart = Chart { trace, style: *style, symbols, layout, has_numbers: true };
    chart.header() + &chart.rows(0) + &chart.footer()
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

/// A chart that is drawn while its run continues. The width of the lanes is chosen before the labels are known.
pub struct LiveChart {
    style: Style,
    layout: Option<Layout>,
    drawn: usize,
}

impl LiveChart {
    /// The width that is reserved for labels.
    const LABEL: usize = 14;

    /// Starts the chart of a run with at most `steps_max` steps. Also returns its first rows.
    pub fn new(trace: &Trace, steps_max: usize, style: &Style) -> (Self, String) {
        let all: Vec<usize> = (0..trace.nodes.len()).collect();
        let layout = Layout::new(all, steps_max, Self::LABEL.max(longest_label(trace)), style);
        let mut live = Self { style: *style, layout, drawn: 0 };
        let header = live.draw(trace, |chart| chart.header()).unwrap_or_else(|| no_room(trace, style));
        let rows = live.rows(trace);
        (live, header + &rows)
    }

    /// The rows for the steps since the last call.
    pub fn rows(&mut self, trace: &Trace) -> String {
        let from = std::mem::replace(&mut self.drawn, trace.steps.len());
        self.draw(trace, |chart| chart.rows(from)).unwrap_or_default()
    }

    /// What follows the last row.
    pub fn footer(mut self, trace: &Trace) -> String {
        self.draw(trace, |chart| chart.footer()).unwrap_or_default()
    }

    fn draw(&mut self, trace: &Trace, draw: impl FnOnce(&mut Chart<'_>) -> String) -> Option<String> {
        let symbols = Symbols::new(self.style.ascii);
        let layout = self.layout.take()?;
        let mut chart = Chart { trace, style: self.style, symbols, layout, has_numbers: true };
        let drawn = draw(&mut chart);
        self.layout = Some(chart.layout);
        Some(drawn)
    }
}

impl Layout {
    /// A layout with lanes for these nodes; `None` if they do not fit.
    fn new(lanes: Vec<usize>, steps: usize, label: usize, style: &Style) -> Option<Self> {
        let gutter = steps.to_string().len().max(2) + 2;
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

    /// The rows for the steps from a position on.
    fn rows(&mut self, from: usize) -> String {
        let steps = self.trace.steps.iter().enumerate().skip(from);
        steps.map(|(at, step)| self.step(at, step)).collect()
    }

    /// The rows of one step.
    fn step(&mut self, at: usize, step: &Step) -> String {
        if let Event::Reboot { at } = step.event {
            self.layout.down.remove(&at);
        }
        let mut rows = Vec::new();
        self.event_row(&mut rows, step);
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
        self.join(at, step, rows)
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
            let row = self.arrow(packet, End::InFlight).render(&self.style);
            out.push_str(&format!("{}{}\n", " ".repeat(gutter), row.trim_end()));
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
        if self.trace.steps.iter().any(|step| matches!(step.event, Event::Deliver(_))) {
            out.push("@n sent in step n".to_owned());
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
            Event::Timeout { at, timer } => rows.push(self.mark(*at, symbols.timeout, timer, Paint::Doubt)),
            Event::Crash { at } => rows.push(self.mark(*at, symbols.crash, &step.rule, Paint::Bad)),
            Event::Reboot { at } => rows.push(self.mark(*at, symbols.reboot, &step.rule, Paint::Good)),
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
    fn join(&self, at: usize, step: &Step, mut rows: Vec<Canvas>) -> String {
        let number = if self.trace.is_numbered(at) { step.number.to_string() } else { String::new() };
        let changes: Vec<String> = step.changes.iter().map(|change| self.trace.change(change)).collect();
        let shown = if self.layout.margin > 0 { changes.len() } else { 0 };
        while rows.len() < shown.max(usize::from(at > 0)) {
            rows.push(self.canvas(true));
        }
        let mut out = String::new();
        for (i, row) in rows.iter().enumerate() {
            let gutter = if i == 0 {
                format!("{number:>w$}  ", w = self.layout.gutter - 2)
            } else {
                " ".repeat(self.layout.gutter)
            };
            let mut line = format!("{}{}", self.style.paint(Paint::Faint, &gutter), row.render(&self.style));
            if let Some(change) = changes.get(i).filter(|_| self.layout.margin > 0) {
                let change = clip(&shown_line(change, &self.style), self.layout.margin, self.style.ascii);
                line.push_str(&format!("  {}", self.style.paint(Paint::Faint, &change)));
            }
            out.push_str(line.trim_end());
            out.push('\n');
        }
        out
    }

    /// A row with a symbol on the lane of a node and a label beside it.
    fn mark(&self, node: usize, sign: char, text: &str, paint: Paint) -> Canvas {
        let mut canvas = self.canvas(true);
        let Some(position) = self.position(node) else { return canvas };
        let column = self.column(position);
        canvas.put(column, sign, paint);
        let right = canvas.width().saturating_sub(column + 2);
        if right >= width(text) || right >= column {
            canvas.text(column + 2, &clip(text, right, self.style.ascii), paint);
        } else {
            let text = clip(text, column.saturating_sub(1), self.style.ascii);
            canvas.text(column.saturating_sub(width(&text) + 1), &text, paint);
        }
        canvas
    }

    /// A row with an arrow from the source of a packet to its destination.
    fn arrow(&self, packet: &Packet, end: End) -> Canvas {
        let mut canvas = self.canvas(true);
        let (Some(src), Some(dst)) = (self.position(packet.src), self.position(packet.dst)) else {
            return canvas;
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
        let (from, to) = (self.column(src), self.column(dst));
        let rightward = from < to;
        let (low, high) = if rightward { (from + 1, to - 1) } else { (to + 1, from - 1) };
        canvas.line(low, high, line, paint);
        canvas.put(from, if rightward { self.symbols.leave_right } else { self.symbols.leave_left }, paint);
        canvas.put(if rightward { high } else { low }, self.sign(end, rightward), paint);
        let room = (high - low).saturating_sub(3);
        if room > 0 {
            let label = if width(&label) > room { &packet.body } else { &label };
            let label = clip(label, room, self.style.ascii);
            let start = low + 1 + (high - low).saturating_sub(width(&label) + usize::from(rightward)) / 2;
            canvas.text(start, &label, paint);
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
