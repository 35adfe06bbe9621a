//! The warnings about faults of a deployment that no check covers.

use super::{applied, heading, violation};
use crate::check::prepare::try_lower;
use crate::check::rules::{NetworkFault, bound_name, gives_inputs};
use crate::numbers::alternatives;
use crate::options::{BoundFlag, CheckOptions};
use crate::session::{Overrides, Session};
use smol_str::SmolStr;
use verdi_core::{Program, PropertyKind, Selector, Value};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_hir::hir::{Check, CheckOrigin, Event};

/// The network of the library that has the faults of a deployment.
const NETWORK: &str = "crash";

/// A warning if an emitted system can meet a fault that none of its checks allows. A check that claims a violation does not count.
pub fn unchecked_faults(session: &Session, emitted: &Check) -> Option<Diagnostic> {
    let members = session.program.members_of(&emitted.subject)?;
    let sends = !members.messages.is_empty();
    let has_timers = members.timers.iter().any(|timer| !timer.role.has_own_rule());
    let faults = [
        (NetworkFault::Drop, sends, "lost packets"),
        (NetworkFault::Duplicate, sends, "duplicated packets"),
        (NetworkFault::Timeout, has_timers, "timeouts"),
        (NetworkFault::Crash, true, "crashes"),
    ];

    let checks = session.checks().filter(|check| vouches_for(session, check, emitted));
    let evidence: Vec<Evidence<'_>> =
        checks.filter_map(|check| Evidence::of(session, check, members.inputs.len())).collect();

    // The first invariant that lacks a fault is named, unless no check at all has that fault.
    let mut names = Vec::new();
    for (fault, _, name) in faults.into_iter().filter(|(_, can_happen, _)| *can_happen) {
        let covered: Vec<Vec<&str>> = evidence.iter().filter_map(|it| it.invariants_with(fault)).collect();
        let is_lacking = |invariant: &&str| !covered.iter().any(|it| it.contains(invariant));
        if covered.is_empty() {
            names.push(name.to_owned());
        } else if let Some(invariant) = evidence.iter().flat_map(Evidence::invariants).find(is_lacking) {
            names.push(format!("{name} for `{invariant}`"));
        }
    }

    let names = alternatives(names.iter())?;
    let message = format!("no check of `{}` covers {names}", emitted.subject_text);
    let advice = format!("add a check of this system with `under {NETWORK}`, and bounds on the faults");
    let warning = Diagnostic::warning(codes::V0764, heading(session, emitted), message);
    Some(warning.label("a deployment has these faults").note(advice))
}

/// What a check shows if it passes.
struct Evidence<'a> {
    program: Program,
    /// The invariants that it proves. Its bounds limit only the search, and not these proofs.
    proved: &'a [SmolStr],
    /// Whether its search gives inputs to the system, if that has any.
    has_inputs: bool,
}

impl<'a> Evidence<'a> {
    /// `None` if the check shows nothing. `inputs` is the number of inputs that the system declares.
    fn of(session: &Session, check: &'a Check, inputs: usize) -> Option<Self> {
        let program = try_lower(session, check, &CheckOptions::default())?;
        let has_inputs = !excludes_inputs(&program, inputs);
        (has_inputs || !check.proves.is_empty()).then_some(Self {
            program,
            proved: &check.proves,
            has_inputs,
        })
    }

    /// The invariants that it claims.
    fn invariants(&self) -> Vec<&str> {
        let invariants = self.program.properties.values().filter(|it| it.kind == PropertyKind::Invariant);
        invariants
            .filter(|it| self.has_inputs || self.proved.contains(&it.name))
            .map(|it| it.name.as_str())
            .collect()
    }

    /// The invariants that it claims in spite of a fault. `None` if it says nothing about that fault.
    fn invariants_with(&self, fault: NetworkFault) -> Option<Vec<&str>> {
        if self.has_inputs && allows(&self.program, fault) {
            return Some(self.invariants());
        }

        let mut rules = self.program.network.rules.keys();
        let has_fault = rules.any(|rule| NetworkFault::of(&self.program, rule) == Some(fault));
        (has_fault && !self.proved.is_empty()).then(|| self.proved.iter().map(SmolStr::as_str).collect())
    }
}

/// A warning if the user's code of an emitted system has `on down`.
pub fn unnoticed_crashes(session: &Session, emitted: &Check) -> Option<Diagnostic> {
    let systems = &session.program.systems;
    let mut layers = std::iter::successors(session.program.system_of(&emitted.subject), |it| {
        Some(systems[*it].transformed?.1)
    });
    let written = layers.find_map(|layer| systems[layer].written.as_deref())?;

    let mut handlers = written.members.kinds.values().flat_map(|kind| &kind.handlers);
    let is_own = |span: Span| !session.program.library_files.contains(&span.file);
    let handler = handlers.find(|it| matches!(it.event, Event::Down(_)) && is_own(it.span))?;
    let message = "a deployed node notices the crash of a caller only when that restarts";
    Some(
        Diagnostic::warning(codes::V0767, handler.span, message)
            .label("this never runs for a caller that stays down"),
    )
}

/// Whether a check claims that the emitted system is right. Arguments of type `int` may differ, because checks use small instances.
fn vouches_for(session: &Session, check: &Check, emitted: &Check) -> bool {
    let variant = |it: &Check| {
        let mut applied = applied(session, &it.subject, &it.subject_text).ok()?;
        applied.params.retain(|value| !matches!(value, Value::Int(_)));
        Some((applied.system, applied.params))
    };
    check.origin == CheckOrigin::Written && violation(check).is_none() && variant(check) == variant(emitted)
}

/// Whether bounds of 0 exclude every input. `inputs` is the number of inputs that the system declares.
fn excludes_inputs(program: &Program, inputs: usize) -> bool {
    let bounds =
        || program.bounds.iter().filter(|bound| bound.limit == 0 && gives_inputs(program, bound.rule));
    let by_name =
        bounds().filter(|bound| bound.only.as_ref().is_some_and(|it| matches!(it.by, Selector::Input(_))));
    inputs > 0 && (bounds().any(|bound| bound.only.is_none()) || by_name.count() >= inputs)
}

/// Whether a fault can happen to every node and packet of a check.
fn allows(program: &Program, fault: NetworkFault) -> bool {
    if fault == NetworkFault::Duplicate && program.packets_max.is_some_and(|most| most < 2) {
        return false;
    }

    let is_excluded = |rule| program.bounds.iter().any(|bound| bound.rule == rule && bound.limit == 0);
    program
        .network
        .rules
        .keys()
        .any(|rule| NetworkFault::of(program, rule) == Some(fault) && !is_excluded(rule))
}

/// A command that checks the emitted system with each fault, if a check of the file can be used for that.
pub fn check_with_faults(session: &Session, emitted: &Check) -> Option<String> {
    let inputs = session.program.members_of(&emitted.subject)?.inputs.len();
    let mut checks: Vec<&Check> =
        session.related_checks(emitted).into_iter().map(|(_, check)| check).collect();
    checks.sort_by_cached_key(|check| {
        let program = try_lower(session, check, &CheckOptions::default());
        let adds_nothing = program.is_some_and(|it| {
            excludes_inputs(&it, inputs) || fault_bounds(&it).is_empty() && allows(&it, NetworkFault::Crash)
        });
        (violation(check).is_some(), adds_nothing)
    });

    checks.into_iter().chain([emitted]).find_map(|check| command_with_faults(session, check, emitted, inputs))
}

/// The command that runs one check on the emitted system, with each fault. `None` if the check does not fit that system.
fn command_with_faults(
    session: &Session,
    check: &Check,
    emitted: &Check,
    input_count: usize,
) -> Option<String> {
    let is_as_written = check.origin == CheckOrigin::Written && check.subject_text == emitted.subject_text;
    let mut options = CheckOptions {
        check: Some(check.title.to_string()),
        system: (!is_as_written).then(|| emitted.subject_text.to_string()),
        under: Some(NETWORK.to_owned()),
        ..CheckOptions::default()
    };

    let trial = session.reload(&Overrides::of(&options));
    if trial.has_errors() {
        return None;
    }

    let program = try_lower(&trial, trial.main_check().ok()?, &options)?;
    options.bounds = fault_bounds(&program);
    if excludes_inputs(&program, input_count) {
        let exclusions = program.bounds.iter().filter(|it| it.limit == 0 && gives_inputs(&program, it.rule));
        options.bounds.extend(exclusions.map(|it| BoundFlag {
            rule: bound_name(&program, it),
            limit: 1,
            per_node: false,
        }));
        // The inputs that are allowed now may lack domains.
        try_lower(&trial, trial.main_check().ok()?, &options)?;
    }
    if program.packets_max.is_some_and(|most| most < 2) {
        options.bounds.push(BoundFlag { rule: BoundFlag::PACKETS.into(), limit: 2, per_node: false });
    }
    if check.origin == CheckOrigin::Implicit {
        options.bounds.push(BoundFlag { rule: "input".into(), limit: 2, per_node: false });
    }
    Some(options.command(session.file_of(check.span), &check.title))
}

/// The flags that let each fault happen once, if the check excludes it or does not bound it.
fn fault_bounds(program: &Program) -> Vec<BoundFlag> {
    let mut names = Vec::new();
    for (id, rule) in &program.network.rules {
        let Some(fault) = NetworkFault::of(program, id) else { continue };
        let exclusions = program.bounds.iter().filter(|bound| bound.rule == id && bound.limit == 0);
        names.extend(exclusions.map(|bound| bound_name(program, bound)));

        // With clocks, a bound on timeouts could stop time.
        let follows_clocks = fault == NetworkFault::Timeout && program.clocks.is_some();
        if program.bounds_on(id).next().is_none() && !follows_clocks {
            names.push(rule.name.clone());
        }
    }
    names.into_iter().map(|rule| BoundFlag { rule, limit: 1, per_node: false }).collect()
}
