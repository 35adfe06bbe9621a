//! Whether the translation agrees with the engine: every step of a small instance has to be one of the steps that a proof
//! considers, with the same result. Tests compare them.

mod abstraction;
mod any_number;

pub use any_number::compare_with_any_number;

use crate::bit::Bit;
use crate::circuit::Answer;
use crate::evaluator::step::Step;
use crate::evaluator::world::{Route, World, routes};
use crate::evaluator::{Evaluator, Refusal, Size};
use crate::instance::{Instance, Reader};
use crate::outcome::Outcome;
use crate::proof::prove;
use crate::structure::occurrences;
use crate::subject::Subject;
use crate::value::Value;
use smol_str::SmolStr;
use std::collections::BTreeSet;
use verdi_core::{FaultKind, PacketStore};
use verdi_hir::hir::{self, ExprKind, PropertyKind, Ty};
use verdi_machine::{Fired, Model};

/// What was compared.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Compared {
    /// Worlds, with the initial one.
    pub worlds: usize,
    /// Steps.
    pub steps: usize,
    /// Worlds and steps with a value that small instances do not consider.
    pub skipped: usize,
    /// Invariants that were proved.
    pub proofs: usize,
}

/// Steps from any world take long to compare, so only those of systems with so few packets are, in so many worlds.
const GENERAL_PACKETS_MAX: usize = 200;
const GENERAL_WORLDS_MAX: usize = 10;

/// Compares with a part of the work that a proof may do. What is not compared by then is left out.
pub fn with_part_of_work<T>(subject: Subject<'_>, part: f64, compare: impl FnOnce(Subject<'_>) -> T) -> T {
    subject.work.with_share(part, |work| compare(Subject { work, ..subject }))
}

/// Compares the steps of an instance of a check's system with `count` nodes of each kind. The error says what differs.
///
/// # Errors
/// The outer error: the system cannot be translated.
pub fn compare(
    subject: Subject<'_>,
    check: &hir::Check,
    network: hir::NetworkId,
    count: u32,
    worlds_max: usize,
) -> Result<Result<Compared, String>, Refusal> {
    let Some(instance) = Instance::new(subject.program, subject.system, check, network, count, 0) else {
        return Ok(Ok(Compared::default()));
    };
    let routes = routes(&subject.system.members);
    let mut evaluator = Evaluator::new(subject, &instance.size())?;
    let blank = evaluator.initial_world(&routes)?;
    let reader = Reader::new(instance.machine.program(), &blank);
    let is_small = blank.packets.len() <= GENERAL_PACKETS_MAX;
    let mut general = is_small.then(|| General::new(subject, &instance.size(), &routes)).transpose()?;
    let mut compared = Compared::default();
    let Ok(first) = instance.machine.initial() else { return Ok(Ok(compared)) };
    if evaluator.exceeded == Bit::FALSE
        && let Some(first) = reader.world(&mut evaluator, &blank, &first)
        && !is_same(&mut evaluator, &blank, &first)
    {
        return Ok(Err("the initial world differs".to_owned()));
    }
    let worlds = instance.worlds(worlds_max, subject.work);
    // The first worlds, and some of those that random runs reach.
    let every = worlds.len() / worlds_max.max(1) + 1;
    let random = worlds.iter().skip(worlds_max).step_by(every);
    for world in worlds.iter().take(worlds_max).chain(random) {
        let Some(before) = reader.world(&mut evaluator, &blank, world) else {
            compared.skipped += 1;
            continue;
        };
        compared.worlds += 1;
        let general_here = general.as_mut().filter(|_| compared.worlds <= GENERAL_WORLDS_MAX);
        let differing = differing_property(&mut evaluator, subject, &instance, &before, world)?;
        if let Some(name) = differing.or_else(|| general_here?.differing_property(&instance, &before, world))
        {
            return Ok(Err(format!("`{name}` differs in a world")));
        }
        let general = general.as_mut().filter(|_| compared.worlds <= GENERAL_WORLDS_MAX);
        let mut here = Here {
            evaluator: &mut evaluator,
            subject,
            instance: &instance,
            reader: &reader,
            blank: &blank,
            general,
        };
        if let Some(difference) = here.differing_step(world, &before, &mut compared)? {
            return Ok(Err(difference));
        }
    }
    Ok(Ok(compared))
}

/// Proves the invariants of a system without others, and looks for a violation of each in instances with up to `count` nodes of each kind.
/// The error names one that is proved and violated.
///
/// # Errors
/// The outer error: the system cannot be translated.
pub fn compare_verdicts(
    subject: Subject<'_>,
    check: &hir::Check,
    network: hir::NetworkId,
    count: u32,
    worlds_max: usize,
) -> Result<Result<Compared, String>, Refusal> {
    let mut proved = prove(subject, &|_| true, None, None)?.properties;
    proved.retain(|property| matches!(property.outcome, Outcome::Proved));
    let mut compared = Compared { proofs: proved.len(), ..Compared::default() };
    for count in 1..=count {
        let instance = Instance::new(subject.program, subject.system, check, network, count, 0);
        let Some(instance) = instance.filter(|_| !proved.is_empty()) else { continue };
        for world in instance.worlds(worlds_max, subject.work) {
            compared.worlds += 1;
            for (id, property) in &instance.machine.program().properties {
                let is_proved = proved.iter().any(|it| it.name == property.name);
                let holds =
                    || instance.machine.holds(id, &world).unwrap_or_else(|it| it.kind == FaultKind::Overflow);
                if is_proved && !holds() {
                    return Ok(Err(format!("`{}` is proved, and does not hold in {world:?}", property.name)));
                }
            }
        }
    }
    Ok(Ok(compared))
}

/// A small instance, and the same system as proofs see it.
struct Here<'r, 'a> {
    evaluator: &'r mut Evaluator<'a>,
    subject: Subject<'a>,
    instance: &'r Instance,
    reader: &'r Reader<'r>,
    blank: &'r World,
    general: Option<&'r mut General<'a>>,
}

impl Here<'_, '_> {
    /// Whether a proof may go on where the engine faults, because it does not know at which element a quantifier stops.
    fn overlooks_faults(&self) -> bool {
        let can_fault = |kind: &ExprKind| matches!(kind, ExprKind::Quantifier(_, _, body) if self.evaluator.can_fault(body));
        occurrences(self.subject.program, self.subject.system, can_fault) > 0
    }

    /// How the steps of the engine from a world differ from those that a proof considers.
    fn differing_step(
        &mut self,
        world: &verdi_machine::World,
        before: &World,
        compared: &mut Compared,
    ) -> Result<Option<String>, Refusal> {
        let steps = self.evaluator.steps(before, false)?;
        let choices = self.instance.machine.choices(world);
        let mut taken: Vec<&Step> = Vec::new();
        // Without bounds, queues and unread values, the engine takes every step.
        let mut is_complete = choices.held_back.is_empty()
            && choices.faults.is_empty()
            && self.subject.network.packets != PacketStore::Fifo;
        for choice in choices.enabled {
            let rule = &self.subject.network.rules[choice.rule.as_u32() as usize].name;
            let Some(args) = self.reader.args(self.evaluator, &choice) else {
                compared.skipped += 1;
                is_complete = false;
                continue;
            };
            let step = steps.iter().find(|step| step.rule == *rule && step.args == args);
            taken.extend(step);
            if step.is_some_and(|step| step.exceeded != Bit::FALSE) {
                compared.skipped += 1;
                continue;
            }
            let after = match self.instance.machine.fire(world, &choice) {
                Fired::World(after) => self.reader.world(self.evaluator, self.blank, &after),
                // In a proof, ints never overflow.
                Fired::Fault(fault) if fault.kind != FaultKind::Overflow => {
                    if step.is_none_or(|step| step.faults != Bit::TRUE) && !self.overlooks_faults() {
                        return Ok(Some(format!("`{rule} {args:?}` does not fault")));
                    }
                    continue;
                }
                Fired::Fault(_) | Fired::TooManyPackets => continue,
            };
            let Some(after) = after else {
                compared.skipped += 1;
                continue;
            };
            let agrees = step.is_some_and(|step| {
                step.possible == Bit::TRUE
                    && step.faults != Bit::TRUE
                    && is_same(self.evaluator, &step.after, &after)
            }) && self.general.as_mut().is_none_or(|it| it.allows(rule, &args, before, &after));
            if !agrees {
                let what =
                    step.map_or_else(|| format!("{rule} {args:?}"), |step| self.evaluator.describe(step));
                return Ok(Some(format!("the step `{what}` differs")));
            }
            compared.steps += 1;
        }
        let is_taken = |step: &Step| taken.iter().any(|it| it.rule == step.rule && it.args == step.args);
        // A check may choose the inputs.
        let mut others = steps.iter().filter(|step| !draws_input(self.subject, &step.rule));
        let more = others.find(|step| step.possible == Bit::TRUE && !is_taken(step)).filter(|_| is_complete);
        Ok(more.map(|step| format!("the step `{}` is not possible", self.evaluator.describe(step))))
    }
}

fn draws_input(subject: Subject<'_>, rule: &str) -> bool {
    let mut rules = subject.network.rules.iter().filter(|it| it.name == rule);
    rules.any(|rule| rule.binders.iter().any(|(_, ty)| *ty == Ty::Invocation))
}

/// The steps from any world, as proofs see them. In a world that is given, conditions are constant, so a step from it alone
/// does not show whether they are respected.
struct General<'a> {
    evaluator: Evaluator<'a>,
    before: World,
    steps: Vec<Step>,
    /// Whether each invariant holds before the step, as far as they can be translated, and whether it needs values that small instances
    /// do not have.
    invariants: Vec<(SmolStr, Bit, Bit)>,
}

impl<'a> General<'a> {
    fn new(subject: Subject<'a>, size: &Size, routes: &BTreeSet<Route>) -> Result<Self, Refusal> {
        let mut evaluator = Evaluator::new(subject, size)?;
        let before = evaluator.any_world(routes)?;
        let steps = evaluator.steps(&before, false)?;
        let mut invariants = Vec::new();
        for property in &subject.system.members.properties {
            evaluator.exceeded = Bit::FALSE;
            if let PropertyKind::Invariant { code, .. } = &property.kind
                && let Ok(truth) = evaluator.property(&before, code, false)
            {
                invariants.push((property.name.clone(), truth.holds, evaluator.exceeded));
            }
        }
        Ok(Self { evaluator, before, steps, invariants })
    }

    /// An invariant that can have another value in a world than the engine says.
    fn differing_property(
        &mut self,
        instance: &Instance,
        before: &World,
        world: &verdi_machine::World,
    ) -> Option<String> {
        let same = equality(&mut self.evaluator, &self.before, before);
        let properties = instance.machine.program().properties.iter();
        let differing = properties.into_iter().find(|(id, property)| {
            let known = self.invariants.iter().find(|(name, ..)| *name == property.name);
            let (Some((_, value, exceeded)), Ok(holds)) = (known, instance.machine.holds(*id, world)) else {
                return false;
            };
            let other = if holds { !*value } else { *value };
            matches!(self.evaluator.circuit.solve(&[same, other, !*exceeded]), Answer::Satisfiable(_))
        });
        differing.map(|(_, property)| property.name.to_string())
    }

    /// Whether a firing can lead from one world to another.
    fn allows(&mut self, rule: &str, args: &[Value], before: &World, after: &World) -> bool {
        let Some(step) = self.steps.iter().find(|step| step.rule == rule && step.args == args) else {
            return false;
        };
        let same_before = equality(&mut self.evaluator, &self.before, before);
        let same_after = equality(&mut self.evaluator, &step.after, after);
        let all = [step.possible, !step.faults, same_before, same_after];
        !matches!(self.evaluator.circuit.solve(&all), Answer::Unsatisfiable(_))
    }
}

/// An invariant that the engine and the translation evaluate differently.
fn differing_property(
    evaluator: &mut Evaluator<'_>,
    subject: Subject<'_>,
    instance: &Instance,
    before: &World,
    world: &verdi_machine::World,
) -> Result<Option<String>, Refusal> {
    let program = instance.machine.program();
    for (id, property) in &program.properties {
        let declared = subject.system.members.properties.iter().find(|it| it.name == property.name);
        let Some(PropertyKind::Invariant { code, .. }) = declared.map(|it| &it.kind) else { continue };
        evaluator.world.clone_from(before);
        (evaluator.path, evaluator.fault, evaluator.exceeded) = (Bit::TRUE, Bit::FALSE, Bit::FALSE);
        let Ok(value) = evaluator.code(code, Vec::new()) else { continue };
        let Ok(holds) = instance.machine.holds(id, world) else { continue };
        let other = if holds { !value.as_bool() } else { value.as_bool() };
        if evaluator.exceeded == Bit::FALSE
            && is_possible(evaluator, other)
            && !evaluator.circuit.is_exhausted()
        {
            return Ok(Some(property.name.to_string()));
        }
    }
    Ok(None)
}

/// Whether something can be true. Without unknown values there is nothing to solve.
fn is_possible(evaluator: &mut Evaluator<'_>, bit: Bit) -> bool {
    bit.known().unwrap_or_else(|| !matches!(evaluator.circuit.solve(&[bit]), Answer::Unsatisfiable(_)))
}

/// Whether two worlds can be equal. Only the number of copies of a packet is not always known.
fn is_same(evaluator: &mut Evaluator<'_>, a: &World, b: &World) -> bool {
    let same = equality(evaluator, a, b);
    is_possible(evaluator, same)
}

/// Whether two worlds are equal.
fn equality(evaluator: &mut Evaluator<'_>, a: &World, b: &World) -> Bit {
    let mut same = Bit::TRUE;
    let states = a.nodes.iter().zip(&b.nodes).flat_map(|(a, b)| a.iter().zip(b.iter()));
    for (a, b) in states {
        for (a, b) in a.fields.iter().zip(&b.fields).map(|(a, b)| (a.clone(), b.clone())) {
            let Ok(equal) = evaluator.same(&a, &b) else { return Bit::FALSE };
            same = evaluator.circuit.and(same, equal);
        }
        for (a, b) in a.armed.iter().zip(&b.armed) {
            let equal = evaluator.circuit.iff(*a, *b);
            same = evaluator.circuit.and(same, equal);
        }
    }
    for (a, b) in a.copies.iter().zip(&b.copies) {
        for (a, b) in [(a.any, b.any), (a.several, b.several)] {
            let equal = evaluator.circuit.iff(a, b);
            same = evaluator.circuit.and(same, equal);
        }
    }
    for (a, b) in a.vars.iter().zip(&b.vars) {
        let Ok(equal) = evaluator.same(a, b) else { return Bit::FALSE };
        same = evaluator.circuit.and(same, equal);
    }
    same
}
