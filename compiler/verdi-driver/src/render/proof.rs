//! Results of proofs as text and JSON.

use super::chart::{chart, labelled, step_chart};
use super::lines::indented;
use super::report_json::add_run;
use super::trace_text::{ascii_symbols, trace_text};
use crate::check::evidence::place;
use crate::numbers::amount;
use crate::options::Layer;
use crate::prove::{
    Counterexample, NamedArguments, ProofReport, ProofRow, ProofVerdict, SkippedClaim, Unprovable, listed,
    split_refusal,
};
use crate::report::Exit;
use serde_json::{Value, json};
use smol_str::SmolStr;
use verdi_core::{ColdSort, Span};
use verdi_diagnostics::Files;
use verdi_diagnostics::render::{Paint, Style, printable, width, wrap};
use verdi_explore::StopReason;
use verdi_prove::{Failure, Ignored, Obstacle, SearchEnd, ShownEvent, ShownWorld, SubjectStep, Violation};
use verdi_syntax::one_line;

/// The most invariants that were found which the text lists.
const FOUND_MAX: usize = 12;

/// The results for several systems. If all their proofs rest on the same assumptions, these are stated once, at the end.
pub fn proofs_text(files: &Files, reports: &[ProofReport], style: &Style) -> String {
    let bases: Vec<String> = reports.iter().filter_map(ProofReport::basis).collect();
    let is_shared = bases.len() > 1 && bases.iter().all(|basis| *basis == bases[0]);
    let text = |report: &ProofReport| proof_text(files, report, report.basis().filter(|_| !is_shared), style);
    let mut out = reports.iter().map(text).collect::<Vec<_>>().join("\n");
    if is_shared {
        out.push('\n');
        lines(&mut out, &format!("Proofs {}.", bases[0]), "", style);
    }
    ascii_symbols(out, style)
}

/// The results for a system, with what the proofs need and what is in their way.
fn proof_text(files: &Files, report: &ProofReport, basis: Option<String>, style: &Style) -> String {
    let mut out = String::new();
    let title = format!("{} under {}", report.subject(), report.surroundings());
    out.push_str(&format!("{}, {}\n", style.paint(Paint::Strong, &title), report.scope()));
    if let Some((span, what)) = &report.refused {
        out.push_str(&refusal(files, *span, what, "  ", style));
    }
    out.push_str(&rows_text(files, report, style));
    out + &closing_text(files, report, basis, style)
}

/// What is in the way of a proof that goes on.
pub fn blame_text(files: &Files, report: &ProofReport, style: &Style) -> String {
    let title = format!(
        "{} under {} is not inductive as it is written. The proof goes on.",
        report.subject(),
        report.surroundings()
    );
    ascii_symbols(format!("{title}\n{}\n", rows_text(files, report, style)), style)
}

/// A row for each claim, with what is in its way. If some only rest on others, the causes come first.
fn rows_text(files: &Files, report: &ProofReport, style: &Style) -> String {
    let mut rows = Vec::from_iter(report.rows());
    if rows.iter().any(|row| matches!(row.obstacle(), Some(Obstacle::RestsOn(_)))) {
        rows.cold_sort_by_key(|row| !matches!(row.obstacle(), Some(Obstacle::Step(_))));
    }

    let mut out = String::new();
    let longest = report.rows().map(|row| width(&row.name)).max().unwrap_or(0);
    for row in rows {
        let (mark, paint) = match &row.verdict {
            ProofVerdict::Proved => (if style.ascii { "+" } else { "✓" }, Paint::Good),
            ProofVerdict::Follows => ("~", Paint::Good),
            ProofVerdict::Violated => (if style.ascii { "X" } else { "✗" }, Paint::Bad),
            ProofVerdict::Inconclusive(_) | ProofVerdict::Refused(..) => ("?", Paint::Name),
        };
        let space = " ".repeat(longest - width(&row.name));
        let verdict = style.paint(paint, row.verdict.name());
        let scope = match row.obstacle() {
            _ if report.proves_states_only(row) => " for states only".to_owned(),
            Some(Obstacle::RestsOn(causes)) if report.why_unprovable(row).is_none() => {
                format!("  rests on {}", Vec::from_iter(causes.iter().map(|it| format!("`{it}`"))).join(", "))
            }
            _ => String::new(),
        };
        out.push_str(&format!("  {} {}{space}  {verdict}{scope}\n", style.paint(paint, mark), row.name));
        if let Some(unprovable) = report.why_unprovable(row) {
            lines(&mut out, &unprovable_text(report, unprovable), "      ", style);
            continue;
        }
        match &row.verdict {
            // It stands above.
            ProofVerdict::Refused(span, _) if report.refused.as_ref().is_some_and(|(at, _)| at == span) => {}
            ProofVerdict::Refused(span, what) => out.push_str(&refusal(files, *span, what, "      ", style)),
            ProofVerdict::Inconclusive(Some(obstacle)) => match &**obstacle {
                Obstacle::Step(violation) => out.push_str(&violation_text(files, violation, style)),
                Obstacle::Undecided { invariant, step } => {
                    lines(&mut out, &undecided_text(&row.name, invariant, step), "      ", style);
                }
                Obstacle::RestsOn(_) => {}
                Obstacle::Forwarding { step } => lines(&mut out, &forwarding_text(step), "      ", style),
            },
            ProofVerdict::Proved
            | ProofVerdict::Follows
            | ProofVerdict::Violated
            | ProofVerdict::Inconclusive(None) => {}
        }
    }
    out
}

/// What the proofs of a report need and rest on, how the work has ended, and its runs.
fn closing_text(files: &Files, report: &ProofReport, basis: Option<String>, style: &Style) -> String {
    let mut out = String::new();
    report.notes.iter().for_each(|note| lines(&mut out, note, "  ", style));
    if !report.found.is_empty() {
        let count = report.found.len();
        let (what, them) = match count {
            1 => ("an invariant that was found".to_owned(), "it"),
            _ => (format!("{count} invariants that were found"), "them"),
        };
        lines(&mut out, &format!("with {what} (`--write` adds {them} to the file):"), "  ", style);
        for invariant in report.found.iter().take(FOUND_MAX) {
            lines(&mut out, invariant, "    ", style);
        }
        if count > FOUND_MAX {
            out.push_str(&format!("    and {} more\n", count - FOUND_MAX));
        }
    }

    if let Some(basis) = basis {
        lines(&mut out, &format!("Proofs {basis}."), "  ", style);
    }
    if let Some(places) = report.unvalidated_lines(files) {
        let text = format!(
            "The translation is not validated against the interpreter for code that no small world has run: {places}."
        );
        lines(&mut out, &text, "  ", style);
    }
    if let Some(certified) = &report.certified {
        let conditions = amount(certified.files as u64, "condition");
        let note = match &certified.solver {
            Some(solver) => format!("`{solver}` agrees with all certificates: {conditions}."),
            None => format!("The certificates were written: {conditions}."),
        };
        lines(&mut out, &note, "  ", style);
    }

    let end = match report.search {
        SearchEnd::Complete => None,
        SearchEnd::Limit => Some("The search for supporting invariants reached its limit."),
        SearchEnd::TooLarge => Some(
            "The system is too large for the search for supporting invariants. Use `verdic check`, or write all \
             of them in a `proof` block.",
        ),
        SearchEnd::NotTried => Some(
            "Supporting invariants are only searched for in the systems of your files, and in their transformers of systems.",
        ),
    };
    if report.is_refuted {
        let note = "A proof was found, but a random run violates its invariant, so no proof of this system counts. This is a bug in \
                    verdic. Please report this program.";
        lines(&mut out, note, "  ", style);
    } else if let Some(what) = &report.mistranslated {
        let note = "Internal error: a proof was found, but its translation differs from the interpreter, so it does not \
                    count. This is a bug in verdic. Please report this program.";
        lines(&mut out, note, "  ", style);
        lines(&mut out, &printable(&format!("The translation excludes {what}.")), "  ", style);
    } else if let Some(why) = report.why_stopped() {
        lines(&mut out, &format!("Stopped early: {why}."), "  ", style);
    } else if let Some(end) = end.filter(|_| report.unexplained().next().is_some()) {
        lines(&mut out, end, "  ", style);
    }
    if report.faults {
        let note = "A step has a runtime error in a small instance. The proofs are about runs without one.";
        lines(&mut out, note, "  ", style);
    }
    if let Some(run) = &report.counterexample {
        out.push_str(&run_text(run, "in a small instance", style));
    }
    if let Some(first) = report.rows().find_map(|row| report.why_unprovable(row)) {
        out.push_str(&run_text(&first.run, "in a run that a proof must cover", style));
    }
    out
}

fn run_text(Counterexample { row, arguments }: &Counterexample, setting: &str, style: &Style) -> String {
    let Some(trace) = &row.trace else { return String::new() };
    let with = if arguments.is_empty() { String::new() } else { format!(" with {}", listed(arguments)) };
    format!(
        "\n  `{}` {setting}{with}:\n\n{}\n{}",
        row.property,
        trace_text(trace, style),
        chart(trace, style)
    )
}

/// Why no invariant can help, and what to do instead.
fn unprovable_text(report: &ProofReport, unprovable: &Unprovable) -> String {
    let (reason, advice) = match unprovable.ignored {
        Ignored::Timing => (
            "It is false without assumptions about timing. Proofs ignore `delay`, `late`, `tick`, the number \
             of slips, and the durations of timers and waits"
                .to_owned(),
            "Use `verdic check`, which takes them into account",
        ),
        Ignored::Order => {
            return format!(
                "It is false if packets are reordered. A proof relies on the order that `{}` keeps only if an \
                 invariant describes it. Add one with `packets.queued()`, or use `verdic check`.",
                report.network
            );
        }
        Ignored::Arguments => (
            format!("It is false with `{}`. A proof covers that instance", listed(&unprovable.run.arguments)),
            "Fix the system, or exclude the instance with `requires`",
        ),
        Ignored::Inputs => (
            "It is false if any input may arrive. Proofs ignore `domain`, `only` and `clients`".to_owned(),
            "Make the handlers reject other inputs, or use `verdic check`",
        ),
    };
    format!("{reason}, so no invariant can help. {advice}.")
}

/// A row for each claim that was skipped. The text follows that of the proofs.
pub fn skipped_text(claims: &[SkippedClaim], style: &Style) -> String {
    let Some(longest) = claims.iter().map(|claim| width(&claim.name)).max() else { return String::new() };
    let mut out = format!("\n{}\n", style.paint(Paint::Strong, "Not proved, and left to `verdic check`"));
    for SkippedClaim { name, check, .. } in claims {
        let space = " ".repeat(longest - width(name));
        let verdict = style.paint(Paint::Name, "skipped");
        out.push_str(&format!("  - {name}{space}  {verdict}  in \"{}\"\n", printable(check)));
    }
    out
}

/// The claims that were skipped, as a JSON array.
pub fn skipped_json(files: &Files, claims: &[SkippedClaim]) -> Value {
    let row = |SkippedClaim { name, check, span }: &SkippedClaim| {
        let (line, column) = files.position(span.file, span.start);
        json!({ "name": name, "check": check.as_str(), "file": files.name(span.file), "line": line, "column": column })
    };
    claims.iter().map(row).collect()
}

fn run_json(Counterexample { row, arguments }: &Counterexample) -> Option<Value> {
    let mut run = json!({ "property": row.property, "arguments": named_json(arguments) });
    add_run(&mut run, row.trace.as_ref()?, Layer::default());
    Some(run)
}

fn unprovable_json(unprovable: &Unprovable) -> Value {
    let ignored = match unprovable.ignored {
        Ignored::Timing => "timing",
        Ignored::Order => "order",
        Ignored::Arguments => "arguments",
        Ignored::Inputs => "inputs",
    };
    json!({ "depends_on": ignored, "run": run_json(&unprovable.run) })
}

/// A step that would violate an invariant, the part of it that fails, and what would help.
fn violation_text(files: &Files, violation: &Violation, style: &Style) -> String {
    let mut out = String::new();
    let failure = violation.failure.as_ref();
    if let Some(steps) = failure.map(|it| &it.steps).filter(|it| !it.is_empty()) {
        out.push_str(&labelled("broken", steps, 6, style));
    }
    if !violation.arguments.is_empty() {
        out.push_str(&labelled("with", &[listed(&violation.arguments)], 6, style));
    }
    out.push_str(&step_chart(violation, 6, style));
    let mut notes = Vec::new();
    if let Some(Failure { span, bindings, fault, is_partial, .. }) = failure {
        let bindings: Vec<String> =
            bindings.iter().map(|(name, value)| format!("{name} = {value}")).collect();
        let mut details = vec![one_line(files.slice(*span))];
        details.extend((!bindings.is_empty()).then(|| format!("for {}", bindings.join(", "))));
        details.extend(fault.iter().map(|fault| format!("its evaluation fails: {fault}")));
        details.push(place(files, *span));
        out.push_str(&labelled("fails", &details, 6, style));
        notes.extend(is_partial.then(|| "State that is not shown has its initial value.".to_owned()));
    }
    if let Some(step) = &violation.of_subject {
        out.push_str(&subject_step_text(step, style));
        notes.push("Each `Value` stands for a message of the subject.".to_owned());
    }
    notes.push(match failure.and_then(|it| it.excluded_by.first()) {
        _ if violation.event == ShownEvent::Start => "A check of this instance shows the violation.".to_owned(),
        Some(other) => format!("`{other}` excludes the world before this step, but the proof cannot rest on it."),
        None => "No run to the world before this step is known. If that world is unreachable, add an invariant that excludes it.".to_owned(),
    });
    lines(&mut out, &notes.join(" "), "      ", style);
    out
}

/// What a step of a transformer does to the packets of its subject, and why that fails.
fn subject_step_text(step: &SubjectStep, style: &Style) -> String {
    let packets =
        |packets: &[String]| if packets.is_empty() { "none".to_owned() } else { packets.join(", ") };
    let mut rows = vec![format!("packets before: {}", packets(&step.before))];
    rows.extend(step.taken.iter().map(|packet| format!("receives {packet}")));
    rows.push(format!("packets after: {}", packets(&step.after)));
    labelled("subject", &rows, 6, style) + &labelled("fails", std::slice::from_ref(&step.reason), 6, style)
}

fn undecided_text(name: &str, invariant: &str, step: &str) -> String {
    let (before, it) = match name == invariant || invariant.is_empty() {
        true => (String::new(), "it".to_owned()),
        false => (format!("It rests on `{invariant}`. "), "that".to_owned()),
    };
    format!(
        "{before}No solver has proved that {it} holds {step}, and no counterexample was found. An invariant that says more \
         about what this step reads may help."
    )
}

fn forwarding_text(step: &str) -> String {
    format!(
        "It is proved for states only. The transformer may lose, add or change an input or an output of its \
         subject {step}. Pass each input on with its caller, and give each of `effects.outputs` once."
    )
}

fn violation_json(files: &Files, violation: &Violation) -> Value {
    let world = |world: &ShownWorld| {
        let vars = world.vars.iter().map(|(name, value)| format!("{name} = {value}"));
        violation.lines(world).into_iter().chain(vars).collect::<Vec<_>>()
    };
    let mut object = json!({ "before": world(&violation.before), "step": violation.step, "after": world(&violation.after) });
    object["arguments"] = named_json(&violation.arguments);
    if let Some(Failure { span, bindings, fault, excluded_by, steps, .. }) = &violation.failure {
        object["broken"] = json!(steps);
        object["fails"] = place_json(files, span, &one_line(files.slice(*span)));
        object["bindings"] = named_json(bindings);
        object["fault"] = json!(fault);
        object["excluded_by"] = excluded_by.iter().map(SmolStr::as_str).collect();
    }
    if let Some(SubjectStep { before, taken, after, reason }) = &violation.of_subject {
        object["subject"] = json!({ "before": before, "receives": taken, "after": after, "reason": reason });
    }
    object
}

fn place_json(files: &Files, span: &Span, what: &str) -> Value {
    let (line, column) = files.position(span.file, span.start);
    json!({ "file": files.name(span.file), "line": line, "column": column, "what": what })
}

fn named_json(values: &NamedArguments) -> Value {
    values.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect()
}

fn refusal(files: &Files, span: Span, what: &str, indent: &str, style: &Style) -> String {
    let (line, column) = files.position(span.file, span.start);
    let (what, instead) = split_refusal(what);
    let mut out = format!("{indent}{}:{line}:{column}: {what} cannot be proved yet\n", files.name(span.file));
    instead.into_iter().for_each(|instead| lines(&mut out, instead, &format!("{indent}  "), style));
    out
}

fn refusal_json(files: &Files, span: &Span, what: &str) -> Value {
    let (what, instead) = split_refusal(what);
    let mut object = place_json(files, span, what);
    if let Some(instead) = instead {
        object["instead"] = instead.into();
    }
    object
}

fn lines(out: &mut String, text: &str, indent: &str, style: &Style) {
    out.push_str(&indented(&wrap(text, style.width.saturating_sub(indent.len() + 2)), indent.len(), 2));
}

/// The results as one JSON object.
pub fn proofs_json(files: &Files, reports: &[ProofReport], exit: Exit) -> Value {
    let place = |span: &Span, what: &str| place_json(files, span, what);
    let property = |report: &ProofReport, row: &ProofRow| {
        let mut object = json!({ "name": row.name.as_str(), "verdict": row.verdict.name() });
        if let Some(unprovable) = report.why_unprovable(row) {
            object["unprovable"] = unprovable_json(unprovable);
        }
        if report.proves_states_only(row) {
            object["states_only"] = true.into();
        }
        match &row.verdict {
            ProofVerdict::Refused(span, what) => object["refused"] = refusal_json(files, span, what),
            ProofVerdict::Inconclusive(Some(obstacle)) => match &**obstacle {
                Obstacle::Step(violation) => object["violation"] = violation_json(files, violation),
                Obstacle::Undecided { invariant, step } => {
                    object["undecided"] = json!({ "invariant": invariant.as_str(), "step": step });
                }
                Obstacle::RestsOn(causes) => {
                    object["rests_on"] = causes.iter().map(SmolStr::as_str).collect()
                }
                Obstacle::Forwarding { step } => object["not_forwarded"] = json!({ "step": step }),
            },
            ProofVerdict::Proved
            | ProofVerdict::Follows
            | ProofVerdict::Violated
            | ProofVerdict::Inconclusive(None) => {}
        }
        object
    };
    let proof = |report: &ProofReport| {
        let mut object = json!({
            "system": report.system.as_str(),
            "network": report.network.as_str(),
            "arguments": named_json(&report.arguments),
            "properties": report.rows().map(|row| property(report, row)).collect::<Vec<_>>(),
            "found": report.found,
            "search": match report.search {
                SearchEnd::Complete => "complete",
                SearchEnd::Limit => "limit",
                SearchEnd::NotTried | SearchEnd::TooLarge => "not tried",
            },
            "stopped": report.stopped.map(|reason| match reason {
                StopReason::Time => "time",
                StopReason::Memory => "memory",
                _ => "interrupted",
            }),
            "refuted": report.is_refuted,
            "mistranslated": report.mistranslated,
            "unvalidated": Vec::from_iter(report.unvalidated.iter().map(|it| place(it, &one_line(files.slice(*it))))),
            "faults": report.faults,
            "assumptions": report.assumptions,
            "without": report.limits.without.iter().map(|it| it.as_str()).collect::<Vec<_>>(),
            "solvers": report.solvers,
            "notes": report.notes,
            "refused": report.refused.as_ref().map(|(span, what)| refusal_json(files, span, what)),
        });
        if let Some(clocks) = report.clocks {
            object["clocks"] = json!({ "skew_us": clocks.skew_us, "slips": clocks.slips > 0 });
        }
        if !report.lenient_services.is_empty() {
            object["not_strict"] = report.lenient_services.iter().map(|it| it.as_str()).collect();
        }
        if let Some(certified) = &report.certified {
            object["certificates"] = json!({ "files": certified.files, "solver": certified.solver });
        }
        if let Some(run) = report.counterexample.as_deref().and_then(run_json) {
            object["counterexample"] = run;
        }
        object
    };
    json!({ "version": 1, "proofs": reports.iter().map(proof).collect::<Vec<_>>(), "exit_code": exit.code() })
}
