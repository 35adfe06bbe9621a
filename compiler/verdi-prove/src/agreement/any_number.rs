//! Whether proofs for any number of nodes allow what an engine does in a small instance, of which they consider only a part.

use super::Compared;
use super::abstraction::Names;
use crate::bit::Bit;
use crate::circuit::Answer;
use crate::evaluator::step::reads_caller;
use crate::evaluator::world::routes;
use crate::evaluator::{Considered, Evaluator, Refusal, Size};
use crate::induction::Induction;
use crate::instance::{Instance, next};
use crate::subject::Subject;
use verdi_core::{KindId, NodeId, Program, PropertyId, Value as CoreValue};
use verdi_hir::hir::{self, Code, PropertyKind};
use verdi_machine::{Choice, Fired, Model, World};

/// The most steps from one world that are compared.
const STEPS_MAX: usize = 4;

/// Looks up the initial world and steps of an instance with `count` nodes of each kind in what a proof considers, together with the values
/// of the invariants before and after each step. The error names what a proof excludes.
///
/// # Errors
/// The outer error: the system cannot be translated.
pub fn compare_with_any_number(
    subject: Subject<'_>,
    check: &hir::Check,
    network: hir::NetworkId,
    count: u32,
    worlds_max: usize,
) -> Result<Result<Compared, String>, Refusal> {
    let mut compared = Compared::default();
    let Some(instance) = Instance::new(subject.program, subject.system, check, network, count, 0) else {
        return Ok(Ok(compared));
    };
    let mut comparison = Comparison::new(subject, &instance)?;
    if let Some(difference) = comparison.excluded_start()? {
        return Ok(Err(difference));
    }
    let mut steps = comparison.steps()?;
    let worlds = instance.worlds(worlds_max, subject.work);
    for world in worlds.iter().step_by(worlds.len().div_ceil(worlds_max).max(1)) {
        compared.worlds += 1;
        let mut choices = instance.machine.choices(world).enabled;
        for _ in 0..STEPS_MAX.min(choices.len()) {
            let choice = choices.swap_remove(next(&mut comparison.random, choices.len()));
            let Fired::World(after) = instance.machine.fire(world, &choice) else { continue };
            if let Some(difference) = comparison.excluded_step(&mut steps, choice, [world, &after])? {
                return Ok(Err(difference));
            }
            if subject.work.is_exhausted() {
                return Ok(Ok(compared));
            }
            compared.steps += 1;
        }
    }
    Ok(Ok(compared))
}

struct Comparison<'a> {
    subject: Subject<'a>,
    instance: &'a Instance,
    size: Considered,
    /// Those that can be translated.
    invariants: Vec<(PropertyId, &'a Code)>,
    random: u64,
}

impl<'a> Comparison<'a> {
    fn new(subject: Subject<'a>, instance: &'a Instance) -> Result<Self, Refusal> {
        let mut size = Considered { places: 0, sent_ints: false, ..subject.considered(&[])? };
        size.nodes.iter_mut().for_each(|count| *count = (*count).max(2));
        let mut invariants = Vec::new();
        for (id, property) in &instance.machine.program().properties {
            let declared = subject.system.members.properties.iter().find(|it| it.name == property.name);
            if let Some(PropertyKind::Invariant { code, .. }) = declared.map(|it| &it.kind)
                && Induction::standstill(subject, &Size::Some(size.clone()), 1)?.holds_after(0, code).is_ok()
            {
                invariants.push((id, code));
            }
        }
        Ok(Self { subject, instance, size, invariants, random: 1 })
    }

    fn steps(&self) -> Result<Vec<Induction<'a>>, Refusal> {
        let (size, mut steps) = (Size::Some(self.size.clone()), Vec::new());
        while let Some(step) = Induction::new(self.subject, &size, self.invariants.len(), steps.len())? {
            steps.push(step);
        }
        Ok(steps)
    }

    fn names(&mut self, evaluator: &Evaluator<'_>, named: &[CoreValue]) -> Names<'a> {
        Names::new(self.instance.machine.program(), evaluator, named, &mut |below| {
            next(&mut self.random, below)
        })
    }

    fn holds(&self, invariant: PropertyId, world: &World) -> bool {
        self.instance.machine.holds(invariant, world).unwrap_or(false)
    }

    /// Why a proof excludes the initial world, if it does.
    fn excluded_start(&mut self) -> Result<Option<String>, Refusal> {
        let Ok(known) = self.instance.machine.initial() else { return Ok(None) };
        let mut evaluator = Evaluator::new(self.subject, &Size::Some(self.size.clone()))?;
        evaluator.consider_first_nodes();
        let world = evaluator.initial_world(&routes(&self.subject.system.members))?;
        let kinds = self.instance.machine.program().kinds.values();
        let first = kinds.filter_map(|kind| Some(CoreValue::Node(kind.nodes.first()?.as_u32())));
        let names = self.names(&evaluator, &first.collect::<Vec<_>>());
        let same =
            [!evaluator.fault, names.has_ints(&mut evaluator, 0), evaluator.is_world(&world, &known, &names)];
        let mut facts = Vec::new();
        for (id, code) in self.invariants.iter().filter(|(id, _)| !self.holds(*id, &known)) {
            facts.push((!evaluator.property(&world, code, true)?.holds, *id, "is false"));
        }
        Ok(self.excluded(&mut evaluator, &same, &facts).map(|why| format!("the initial world {why}")))
    }

    /// Why all steps of a proof exclude one of the engine, if they do.
    fn excluded_step(
        &mut self,
        steps: &mut [Induction<'a>],
        choice: Choice,
        [before, after]: [&World; 2],
    ) -> Result<Option<String>, Refusal> {
        let rule = &self.subject.network.rules[choice.rule.as_u32() as usize];
        let args = without_unread_caller(self.subject.system, self.instance.machine.program(), choice.args);
        let mut reasons = Vec::new();
        for induction in steps.iter_mut().filter(|it| it.step.rule == rule.name) {
            let Induction { evaluator, before: world, step, .. } = induction;
            let names = self.names(evaluator, &args);
            let mut same = vec![step.possible, !step.faults];
            for ((arg, known), (_, ty)) in step.args.iter().zip(&args).zip(&rule.binders) {
                same.push(evaluator.describes(arg, known, ty, &names));
            }
            if same.contains(&Bit::FALSE) {
                continue;
            }
            let named = evaluator.used_by(step).ints;
            same.push(names.has_ints(evaluator, named));
            same.push(evaluator.is_world(world, before, &names));
            same.push(evaluator.is_world(&step.after, after, &names));
            let mut facts = Vec::new();
            for (position, (id, code)) in self.invariants.iter().enumerate() {
                if self.holds(*id, before) {
                    facts.push((induction.holds_before(position, code)?, *id, "holds before it"));
                }
                if !self.holds(*id, after) {
                    facts.push((!induction.holds_after(position, code)?.holds, *id, "is false after it"));
                }
            }
            match self.excluded(&mut induction.evaluator, &same, &facts) {
                Some(why) => reasons.push(why),
                None => return Ok(None),
            }
        }
        let why = reasons.into_iter().max_by_key(String::len).unwrap_or_else(|| "is missing".to_owned());
        Ok(Some(format!("the step `{} {args:?}` {why}, in {before:?}", rule.name)))
    }

    /// Which facts about invariants contradict what is known of some worlds. `None` if all of it is possible.
    fn excluded(
        &self,
        evaluator: &mut Evaluator<'_>,
        worlds: &[Bit],
        facts: &[(Bit, PropertyId, &str)],
    ) -> Option<String> {
        let bits: Vec<Bit> = facts.iter().map(|(bit, ..)| *bit).collect();
        let Answer::Unsatisfiable(core) = evaluator.circuit.solve(&[worlds, &bits].concat()) else {
            return None;
        };
        let (needed, _) = evaluator.circuit.needed(worlds, &bits, core);
        let properties = &self.instance.machine.program().properties;
        let needed = facts.iter().filter(|(bit, ..)| needed.contains(bit));
        let needed: String =
            needed.map(|(_, id, what)| format!(" if `{}` {what}", properties[*id].name)).collect();
        Some(format!("is impossible{needed}"))
    }
}

/// The values of a firing's binders. Callers that no handler looks at are all taken for the first one.
fn without_unread_caller(
    system: &hir::System,
    program: &Program,
    mut args: Vec<CoreValue>,
) -> Vec<CoreValue> {
    let node = args.iter().find_map(|arg| match arg {
        CoreValue::Node(node) => Some(&program.nodes[NodeId::from_u32(*node)]),
        _ => None,
    });
    if node.is_some_and(|node| !reads_caller(&system.members.kinds[KindId::from_u32(node.kind.as_u32())])) {
        for arg in &mut args {
            if let CoreValue::Data(_, fields) = arg
                && let [CoreValue::Caller(_), body] = &**fields
            {
                *arg = CoreValue::Data(0, [CoreValue::Caller(0), body.clone()].into());
            }
        }
    }
    args
}
