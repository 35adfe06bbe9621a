//! Runs as numbered lists: the event of each step, and what it changed.

use super::lines::{indented, wrap_painted};
use crate::trace::{Ending, Event, Row, SourceLine, Step, Trace, shorten};
use verdi_diagnostics::render::{Paint, Style, printable, width, wrap};

/// From this width on, the effects of a step are beside its headline instead of below.
const BESIDE_FROM: usize = 72;

/// The most lines of a value or sentence.
const LINES_MAX: usize = 6;

/// About how many lines a long line of the source may take.
const SOURCE_LINES_MAX: usize = 2;

/// The steps, and an explanation of the last world.
pub fn trace_text(trace: &Trace, style: &Style) -> String {
    let trace = &trace.condensed(style.all_steps);
    let gap = if trace.ending.headline.is_empty() { "" } else { "\n" };
    [&steps_text(trace, style), gap, &ending_text(trace, style), &in_flight_text(trace, style)].concat()
}

/// The rows of a run, and what its names stand for.
pub(super) fn steps_text(trace: &Trace, style: &Style) -> String {
    let mut out = String::new();
    let mut rows = trace.rows();
    if trace.is_brief {
        rows.retain(|row| {
            row.at > 0
                || trace.is_empty()
                || !row.step.choosing.is_empty()
                || !trace.effects(&row.step).is_empty()
        });
    }
    let widest = rows.iter().map(|row| row.numbers.len()).max().unwrap_or(0);
    let digits = trace.len().to_string().len().max(2).max(widest.saturating_sub(3));
    let widths = rows.iter().map(|row| width(&shown_line(&trace.headline(&row.step), style)));
    let longest = widths.filter(|&columns| columns <= style.width / 2).max().unwrap_or(0);
    let beside = (style.width >= BESIDE_FROM).then_some(longest);
    for Row { numbers, step, .. } in &rows {
        let number = format!("{numbers:>width$}", width = digits + 3);
        step_text(&mut out, trace, step, &style.paint(Paint::Faint, &number), digits + 5, beside, style);
    }
    if let Some(text) = trace.continuation() {
        let sign = if style.ascii { "@" } else { "↺" };
        out.push_str(&format!("{sign:>width$}  {}\n", style.paint(Paint::Doubt, &text), width = digits + 3));
    }
    out.push_str(&legend_text(trace, digits + 5, style));
    if trace.steps.iter().any(|step| matches!(step.event, Event::Rounds(_))) {
        let hint = wrap_painted("`--all-steps` shows every round", digits + 5, Paint::Faint, style);
        out.push_str(&indented(&hint, digits + 5, 0));
    }
    out
}

/// What the names of handles stand for.
pub(super) fn legend_text(trace: &Trace, indent: usize, style: &Style) -> String {
    let line = |handle: &String| indented(&wrap_painted(handle, indent + 2, Paint::Faint, style), indent, 2);
    trace.handle_lines().iter().map(line).collect()
}

fn step_text(
    out: &mut String,
    trace: &Trace,
    step: &Step,
    number: &str,
    indent: usize,
    beside: Option<usize>,
    style: &Style,
) {
    let headline = shown_line(&trace.headline(step), style);
    let room = style.width.saturating_sub(indent + beside.unwrap_or(0) + 5).max(16);
    let mut effects = effects(trace, step, room, style);
    let is_cramped =
        |column: usize| width(&headline) > column || effects.iter().any(|it| width(&it.text) + 2 > room);
    let beside = beside.filter(|column| !(trace.is_brief && is_cramped(*column)));
    if trace.is_brief && beside.is_none() {
        effects = self::effects(trace, step, style.width.saturating_sub(indent + 6).max(16), style);
    }

    let paint = headline_paint(step);
    let Some(column) = beside.filter(|column| width(&headline) <= *column) else {
        let lines = limited(wrap(&headline, style.width.saturating_sub(indent)), style);
        for (i, line) in lines.iter().enumerate() {
            let gutter = if i == 0 { number.to_owned() } else { " ".repeat(indent - 2) };
            out.push_str(&format!("{gutter}  {}\n", style.paint(paint, line)));
        }
        let below = beside.map_or(indent + 4, |column| indent + column + 3);
        return effect_lines(out, &effects, below, style, None);
    };
    let pad = " ".repeat(column - width(&headline));
    let head = format!("{number}  {}{pad}", style.paint(paint, &headline));
    effect_lines(out, &effects, indent + column + 3, style, Some(head));
}

/// Writes effects from a column on. The first line follows `head`.
fn effect_lines(out: &mut String, effects: &[Effect], column: usize, style: &Style, head: Option<String>) {
    let room = style.width.saturating_sub(column).max(16);
    let mut lines = Vec::new();
    for effect in effects {
        for (i, line) in limited(wrap(&effect.text, room - 2), style).into_iter().enumerate() {
            let line = if i == 0 { line } else { format!("  {line}") };
            lines.push(style.paint(effect.paint, &line));
        }
    }
    if let Some(head) = head {
        let first = if lines.is_empty() { String::new() } else { format!("   {}", lines.remove(0)) };
        out.push_str(format!("{head}{first}").trim_end());
        out.push('\n');
    }
    out.push_str(&indented(&lines, column, 0));
}

struct Effect {
    text: String,
    paint: Paint,
}

/// The effects of a step. Short ones are joined into one line.
fn effects(trace: &Trace, step: &Step, room: usize, style: &Style) -> Vec<Effect> {
    let step = step.clone().elided(|change| change.value_width() > room);
    let all = trace.effects(&step).into_iter().map(|text| shown_line(&text, style));
    let changes = step.changes.len() + step.thread_changes.len();
    // A fault is the last effect.
    let fault = step.fault.as_ref().map(|_| all.len() - 1);
    let mut out: Vec<Effect> = Vec::new();
    for (i, text) in all.enumerate() {
        let paint = if fault == Some(i) {
            Paint::Bad
        } else if i < changes {
            Paint::Strong
        } else {
            Paint::Faint
        };
        match out.last_mut() {
            Some(last) if last.paint == paint && width(&last.text) + width(&text) + 2 <= room => {
                last.text.push_str("; ");
                last.text.push_str(&text);
            }
            _ => out.push(Effect { text, paint }),
        }
    }
    out
}

fn headline_paint(step: &Step) -> Paint {
    match step.event {
        _ if step.fault.is_some() => Paint::Bad,
        _ if step.is_tick() => Paint::Faint,
        _ if step.moment.as_ref().is_some_and(|moment| moment.late > 0) => Paint::Doubt,
        Event::Crash { .. } | Event::Network => Paint::Doubt,
        Event::Start | Event::Rounds(_) | Event::Folded { .. } => Paint::Faint,
        _ => Paint::Name,
    }
}

pub(super) fn limited(mut lines: Vec<String>, style: &Style) -> Vec<String> {
    if lines.len() > LINES_MAX {
        lines.truncate(LINES_MAX);
        if let Some(last) = lines.last_mut() {
            *last = format!("{last} {}", if style.ascii { "..." } else { "…" });
        }
    }
    lines
}

/// The explanation of the last world.
pub(super) fn ending_text(trace: &Trace, style: &Style) -> String {
    let mut out = String::new();
    let Ending { headline, details, claim, .. } = &trace.ending;
    let claim = claim.as_ref().filter(|_| trace.is_brief);
    let place = claim.map(|line| format!("at {}:{}", line.file, line.number));
    if !headline.is_empty() {
        let headline = place.iter().fold(headline.clone(), |text, place| format!("{text} {place}"));
        out.push_str(&indented(&wrap_painted(&headline, 4, Paint::Bad, style), 2, 0));
    }
    out.extend(claim.map(|line| source_text(line, true, style)));

    let repeats_place =
        |detail: &&String| place.as_ref().is_some_and(|place| detail.starts_with(&format!("{place}:")));
    for detail in details.iter().filter(|detail| !repeats_place(detail)) {
        out.push_str(&indented(&limited(wrap(detail, style.width.saturating_sub(10)), style), 4, 2));
    }
    waiters(&mut out, trace, style);
    out
}

/// The packets in flight in the last world.
pub(super) fn in_flight_text(trace: &Trace, style: &Style) -> String {
    let room = style.width.saturating_sub(4);
    let packets: Vec<String> = grouped(trace);
    let what = if packets.is_empty() { "nothing".to_owned() } else { packets.join("; ") };
    let lines =
        limited(wrap(&shown_line(&format!("in flight: {what}"), style), room.saturating_sub(2)), style);
    let lines: Vec<String> = lines.iter().map(|line| style.paint(Paint::Faint, line)).collect();
    indented(&lines, 2, 2)
}

/// A line of the source behind its number. Only a line of another file than the first has its file's name.
pub(super) fn source_text(line: &SourceLine, is_at_home: bool, style: &Style) -> String {
    let place = if is_at_home { line.number.to_string() } else { format!("{}:{}", line.file, line.number) };
    let bar = if style.ascii { '|' } else { '│' };
    let gutter = format!("{place:>4} {bar} ");
    let room = style.width.saturating_sub(width(&gutter) + 6).max(16);

    let mut out = String::new();
    let text = shorten(&line.text, SOURCE_LINES_MAX * room, style.ascii);
    for (at, part) in wrap(&text, room).iter().enumerate() {
        let gutter = if at == 0 { gutter.clone() } else { format!("{:>1$} {bar} ", "", width(&gutter) - 3) };
        out.push_str(&format!("      {}\n", style.paint(Paint::Faint, &format!("{gutter}{part}"))));
    }
    out
}

/// Who waits for what.
fn waiters(out: &mut String, trace: &Trace, style: &Style) {
    for waiter in &trace.ending.waiting {
        let text = shown_line(&waiter.text, style);
        out.push_str(&indented(&limited(wrap_painted(&text, 8, Paint::Doubt, style), style), 2, 6));
        for reason in &waiter.reasons {
            let lines = wrap(&shown_line(reason, style), style.width.saturating_sub(6));
            out.push_str(&indented(&limited(lines, style), 4, 2));
        }
    }
}

/// The packets in flight, with the number of equal ones. Those between two nodes keep their order.
fn grouped(trace: &Trace) -> Vec<String> {
    let mut out: Vec<((usize, usize), String, usize)> = Vec::new();
    for packet in &trace.in_flight {
        let (ends, shown) = ((packet.src, packet.dst), trace.packet(packet));
        match out.iter_mut().rfind(|(known, ..)| *known == ends) {
            Some((_, last, count)) if *last == shown => *count += 1,
            _ => out.push((ends, shown, 1)),
        }
    }
    out.into_iter()
        .map(|(_, shown, count)| if count > 1 { format!("{count} × {shown}") } else { shown })
        .collect()
}

/// A line without colours, as the terminal can show it.
pub fn shown_line(text: &str, style: &Style) -> String {
    ascii_symbols(printable(text).into_owned(), style)
}

/// Replaces the symbols that verdic itself writes if only ASCII can be shown.
pub(crate) fn ascii_symbols(text: String, style: &Style) -> String {
    if !style.ascii {
        return text;
    }
    text.replace('→', "->").replace('×', "x").replace('…', "...").replace('·', "-")
}
