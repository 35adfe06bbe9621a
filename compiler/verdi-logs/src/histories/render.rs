//! `verdic history`: the results as text and JSON.

use super::{Counterexample, HistoryReport, HistoryVerdict, Lane};
use serde_json::{Value as Json, json};
use verdi_diagnostics::render::{Paint, Style, clip, json as diagnostics_json, width, wrap};
use verdi_diagnostics::{Diagnostic, Files};
use verdi_driver::numbers::amount;
use verdi_driver::report::Exit;

/// The number of columns for each moment.
const MOMENT: usize = 2;

/// The most columns for a value or a state. JSON has all of it.
const COLUMNS_MAX: usize = 400;

/// The verdict of a history. If it is not linearizable, also a diagram that shows why.
pub fn history_text(report: &HistoryReport, style: &Style) -> String {
    let (paint, verdict) = match &report.verdict {
        HistoryVerdict::Linearizable => (Paint::Good, "linearizable"),
        HistoryVerdict::NotLinearizable(_) => (Paint::Bad, "not linearizable"),
        HistoryVerdict::Inconclusive(_) => (Paint::Doubt, "inconclusive"),
    };
    let HistoryReport { file, machine, open, failed, passed_over, .. } = report;
    let mut page = Page { style, text: String::new() };
    page.text = format!("{} {} as {machine}", style.paint(paint, verdict), style.paint(Paint::Name, file));
    // A history that is not read to its end has no parts.
    if report.parts > 0 {
        let (operations, parts) =
            (amount(report.calls as u64, "operation"), amount(report.parts as u64, "part"));
        let counts = format!("{operations}, {open} open, {failed} failed, {passed_over} skipped, {parts}");
        page.end_line(width(&format!("{verdict} {file} as {machine}")), 2, None, &counts);
    } else {
        page.text += "\n";
    }
    if report.not_compared > 0 {
        let answers = amount(report.not_compared as u64, "answer");
        let doubt = format!("{answers} not compared: the history does not record their values");
        page.paragraph(2, Some(Paint::Doubt), &doubt);
    }
    for note in &report.notes {
        page.paragraph(2, Some(Paint::Doubt), note);
    }
    match &report.verdict {
        HistoryVerdict::Linearizable => {}
        HistoryVerdict::NotLinearizable(found) => page.counterexample(file, &printable(found, style)),
        HistoryVerdict::Inconclusive(reason) => page.paragraph(2, None, reason),
    }
    page.text
}

/// Text that is laid out for the width of a terminal.
struct Page<'a> {
    style: &'a Style,
    text: String,
}

impl Page<'_> {
    fn painted(&mut self, paint: Option<Paint>, text: &str) {
        self.text += &paint.map_or_else(|| text.into(), |paint| self.style.paint(paint, text));
    }

    /// Begins a text at column `indent`. Returns the column at which its last line ends.
    fn begin_line(&mut self, indent: usize, paint: Option<Paint>, text: &str) -> usize {
        let mut column = 0;
        for (at, line) in wrap(text, self.style.width.saturating_sub(indent)).iter().enumerate() {
            self.text += &format!("{}{:indent$}", if at > 0 { "\n" } else { "" }, "");
            self.painted(paint, line);
            column = indent + width(line);
        }
        column
    }

    /// Adds a text to the line that ends at `column`. If it does not fit there, it goes below, at column `indent`.
    fn continue_line(&mut self, column: usize, indent: usize, paint: Option<Paint>, text: &str) -> usize {
        let end = column + 2 + width(text);
        if end > self.style.width {
            self.text += "\n";
            return self.begin_line(indent, paint, text);
        }
        self.text += "  ";
        self.painted(paint, text);
        end
    }

    fn end_line(&mut self, column: usize, indent: usize, paint: Option<Paint>, text: &str) {
        self.continue_line(column, indent, paint, text);
        self.text += "\n";
    }

    fn paragraph(&mut self, indent: usize, paint: Option<Paint>, text: &str) {
        self.begin_line(indent, paint, text);
        self.text += "\n";
    }

    fn counterexample(&mut self, file: &str, counterexample: &Counterexample) {
        let Counterexample { blocked, line, left_out, order, order_length, state, .. } = counterexample;
        self.text += "\n";
        let finding = format!("no order explains the history up to the return of {blocked} ({file}:{line})");
        self.paragraph(2, None, &finding);
        self.text += "\n";
        if *left_out > 0 {
            self.paragraph(2, None, &format!("{} before these", amount(*left_out as u64, "operation")));
        }
        self.lanes(&counterexample.lanes);

        let length = amount(*order_length as u64, "operation");
        let shown = if order.len() < *order_length { "; the last of them" } else { "" };
        self.text += "\n";
        self.paragraph(2, None, &format!("the longest possible order has {length}{shown}:"));
        for placed in order {
            let place = format!("  {:>4}", placed.place);
            self.text += &place;
            let operation = format!("process {}: {}", placed.process, placed.text);
            let column = self.continue_line(place.len(), 8, None, &operation);
            self.end_line(column, 10, Some(Paint::Faint), &placed.state);
        }

        self.text += "\n";
        self.paragraph(2, None, &format!("the state after it: {state}"));
        self.paragraph(2, None, "the next operation could be");
        for next in &counterexample.next {
            let why = match next.agrees {
                true => "which agrees, but leads to nothing new".into(),
                false => format!("was answered {}, but the machine answers {}", next.recorded, next.machine),
            };
            let column = self.begin_line(4, None, &format!("process {}: {}", next.process, next.text));
            self.end_line(column, 6, Some(Paint::Bad), &why);
        }
        self.text += "\n";
    }

    fn lanes(&mut self, lanes: &[Lane]) {
        let named = lanes.iter().map(|lane| lane.process.len()).max().unwrap_or(0);
        let last = lanes.iter().flat_map(|lane| [Some(lane.from), lane.to]).flatten().max().unwrap_or(0);
        let mut lanes: Vec<&Lane> = lanes.iter().collect();
        // Process 2 comes before process 10.
        lanes.sort_by_key(|lane| (lane.process.len(), &lane.process, lane.from));
        for lane in lanes {
            let process = format!("  process {:>named$}  ", lane.process);
            let bar = bar(lane, last, self.style.ascii);
            let place = lane.place.map_or("    ".into(), |place| format!("  {place:>2}"));
            self.text += &process;
            self.painted(Some(if lane.blocked { Paint::Bad } else { Paint::Strong }), &bar);
            self.text += &place;
            self.end_line(width(&process) + width(&bar) + place.len(), 4, None, &lane.text);
        }
    }
}

/// A counterexample whose texts from the history are short, and cannot control the terminal.
fn printable(counterexample: &Counterexample, style: &Style) -> Counterexample {
    let mut copy = counterexample.clone();
    let texts = [&mut copy.state, &mut copy.blocked]
        .into_iter()
        .chain(copy.lanes.iter_mut().flat_map(|lane| [&mut lane.process, &mut lane.text]))
        .chain(
            copy.order
                .iter_mut()
                .flat_map(|placed| [&mut placed.process, &mut placed.text, &mut placed.state]),
        )
        .chain(
            copy.next
                .iter_mut()
                .flat_map(|next| [&mut next.process, &mut next.text, &mut next.recorded, &mut next.machine]),
        );
    for text in texts {
        *text = clip(&text.replace(char::is_control, "?"), COLUMNS_MAX, style.ascii);
    }
    copy
}

/// An operation as a bar. The right end is open if the operation never returned or returned later.
fn bar(lane: &Lane, last: usize, ascii: bool) -> String {
    let (open, line, close, goes_on) =
        if ascii { ('|', '-', '|', '>') } else { ('├', '─', '┤', '┄') };
    let end = lane.to.unwrap_or(last) * MOMENT + 1;
    let start = lane.from * MOMENT;
    (0..=last * MOMENT + 1)
        .map(|column| match column {
            c if c == start => open,
            c if c == end && lane.to.is_some() => close,
            c if c == end => goes_on,
            c if c > start && c < end => line,
            _ => ' ',
        })
        .collect()
}

/// One line for several histories.
pub fn histories_summary(all: &[HistoryReport]) -> String {
    let of = |exit: Exit| all.iter().filter(|report| exit_of(report) == exit).count();
    let (bad, open) = (of(Exit::Failed), of(Exit::Inconclusive));
    let what = if all.len() == 1 { "history" } else { "histories" };
    let mut text = format!("{} {what}: {} linearizable, {bad} not", all.len(), all.len() - bad - open);
    if open > 0 {
        text += &format!(", {open} inconclusive");
    }
    text
}

fn exit_of(report: &HistoryReport) -> Exit {
    match report.verdict {
        HistoryVerdict::Linearizable => Exit::AsExpected,
        HistoryVerdict::NotLinearizable(_) => Exit::Failed,
        HistoryVerdict::Inconclusive(_) => Exit::Inconclusive,
    }
}

/// The exit code for the results. Wrong input takes precedence, then a history that is not linearizable.
pub fn histories_exit(all: &[HistoryReport], wrong: bool) -> Exit {
    let found = |exit: Exit| all.iter().any(|report| exit_of(report) == exit).then_some(exit);
    let first = wrong.then_some(Exit::BadInput).or_else(|| found(Exit::Failed));
    first.or_else(|| found(Exit::Inconclusive)).unwrap_or(Exit::AsExpected)
}

/// The object that `--json` prints.
pub fn histories_json(files: &Files, diagnostics: &[Diagnostic], all: &[HistoryReport], exit: Exit) -> Json {
    json!({
        "version": 1,
        "histories": all.iter().map(history_json).collect::<Vec<_>>(),
        "diagnostics": diagnostics_json(files, diagnostics),
        "exit_code": exit.code(),
    })
}

fn history_json(report: &HistoryReport) -> Json {
    let mut value = json!({
        "file": report.file,
        "machine": report.machine,
        "operations": report.calls,
        "open": report.open,
        "failed": report.failed,
        "passed_over": report.passed_over,
        "not_compared": report.not_compared,
        "parts": report.parts,
        "remembered": report.remembered,
        "notes": report.notes,
    });
    match &report.verdict {
        HistoryVerdict::Linearizable => value["verdict"] = "linearizable".into(),
        HistoryVerdict::Inconclusive(reason) => {
            value["verdict"] = "inconclusive".into();
            value["reason"] = reason.as_str().into();
        }
        HistoryVerdict::NotLinearizable(counterexample) => {
            value["verdict"] = "not linearizable".into();
            value["stuck"] = counterexample_json(counterexample);
        }
    }
    value
}

fn counterexample_json(counterexample: &Counterexample) -> Json {
    let order = counterexample.order.iter().map(|placed| {
        json!({ "place": placed.place, "process": placed.process, "operation": placed.text, "state": placed.state })
    });
    let next = counterexample.next.iter().map(|next| {
        json!({
            "process": next.process,
            "operation": next.text,
            "recorded": next.recorded,
            "machine": next.machine,
            "agrees": next.agrees,
        })
    });
    json!({
        "operation": counterexample.blocked,
        "line": counterexample.line,
        "order": order.collect::<Vec<_>>(),
        "order_length": counterexample.order_length,
        "state": counterexample.state,
        "next": next.collect::<Vec<_>>(),
    })
}
