//! Whether a step preserves an invariant, for any number of nodes.

use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::certificate::Certificate;
use crate::circuit::Answer;
use crate::evaluator::step::{Step, Used, reads_caller};
use crate::evaluator::world::{Route, World, routes};
use crate::evaluator::{Considered, Evaluator, Needs, Other, Result, Size};
use crate::structure::{compares_positions, names_positions, occurrences};
use crate::subject::Subject;
use crate::value::{Node, Value};
use crate::violation::Violation;
use rustc_hash::FxHashSet;
use smol_str::SmolStr;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::KindId;
use verdi_hir::hir::{Code, ExprKind, FoldKind, Ty};

/// A step from any world. Each step has a solver of its own, which then stays small.
pub(crate) struct Induction<'a> {
    pub(crate) evaluator: Evaluator<'a>,
    pub(crate) before: World,
    pub(crate) step: Step,
    /// For each invariant whether it holds before the step.
    holds: Vec<Option<Bit>>,
    /// For each invariant whether it holds afterwards.
    after: Vec<Option<Truth>>,
    /// For each invariant its counterexamples before the step.
    violated_before: Vec<FxHashSet<Bit>>,
    /// What was found to be impossible for the last invariant, if it is recorded.
    impossible: Vec<Vec<Bit>>,
    certifies: bool,
}

/// Whether a property holds in a world.
#[derive(Clone, Debug)]
pub(crate) struct Truth {
    pub(crate) holds: Bit,
    /// What its outermost quantifiers say of nodes that are not considered.
    pub(crate) others: Vec<Other>,
    /// If it says something `forall` choices: each choice, and whether it is a counterexample.
    counterexamples: Option<Vec<(Vec<Value>, Bit)>>,
}

/// Whether a condition holds.
#[derive(Clone, Debug)]
pub(crate) enum Condition {
    /// It holds, because of these invariants.
    Proved(Vec<usize>),
    /// No proof was found; a step that would violate it, from a world that may not be reachable.
    Open(Option<Box<Violation>>),
    /// No proof was found, but one might be if more nodes of this kind were considered.
    Crowded(KindId),
}

impl Subject<'_> {
    /// What has to be considered for each firing of a rule and each property.
    pub(crate) fn considered(&self, properties: &[&Code]) -> Result<Considered> {
        let kinds = &self.system.members.kinds;
        let one =
            Size::Some(Considered { nodes: vec![1; kinds.len()], ints: 1, places: 0, sent_ints: false });
        let mut evaluator = Evaluator::new(*self, &one)?;
        let routes = routes(&self.system.members);
        let mut most = Needs::default();
        let sums = |parts: Vec<Needs>| {
            let mut sum = Needs::default();
            parts.iter().for_each(|part| sum.add(part));
            sum
        };
        for rule in &self.network.rules {
            let mut needs = Needs::default();
            for (_, ty) in &rule.binders {
                needs.add(&match ty {
                    Ty::Packet => {
                        let mut packet = Needs::default();
                        for (message, from, to) in &routes {
                            let fields = &self.system.members.messages[*message as usize].fields;
                            let mut parts: Vec<Needs> =
                                fields.iter().map(|(_, ty)| evaluator.needs_of(ty, 0)).collect();
                            let ends = [*from, *to].into_iter().filter(|kind| kinds[*kind].count.is_some());
                            parts.extend(ends.map(Needs::of_kind));
                            packet.at_least(&sums(parts));
                        }
                        packet
                    }
                    Ty::Invocation => {
                        let mut input =
                            Needs { kinds: Vec::new(), ints: usize::from(kinds.values().any(reads_caller)) };
                        let caller = input.clone();
                        for variant in &self.system.members.inputs {
                            let parts = variant.fields.iter().map(|(_, ty)| evaluator.needs_of(ty, 0));
                            input.at_least(&sums(parts.chain([caller.clone()]).collect()));
                        }
                        input
                    }
                    ty => evaluator.needs_of(ty, 0),
                });
            }
            most.at_least(&needs);
        }
        let world = evaluator.any_world(&routes)?;
        let mut property = Needs::default();
        for code in properties {
            evaluator.outermost.clear();
            evaluator.world.clone_from(&world);
            evaluator.positive = true;
            evaluator.counted.clear();
            if evaluator.code(code, Vec::new()).is_ok() {
                let parts = evaluator.outermost.iter().map(|other| other.needs.clone());
                property.at_least(&sums(parts.collect()));
            }
        }
        most.add(&property);
        // At least one of each, so that every kind of packet and of element is considered.
        Ok(Considered {
            nodes: kinds.keys().map(|kind| most.of(kind).max(1) as u32).collect(),
            ints: most.ints.max(1),
            places: occurrences(self.program, self.system, |kind| {
                matches!(kind, ExprKind::Fold(FoldKind::Min | FoldKind::Max, ..))
            }),
            sent_ints: false,
        })
    }
}

impl Evaluator<'_> {
    /// Whether a property holds in a world: one that is to be proved, or one that is known.
    pub(crate) fn property(&mut self, world: &World, code: &Code, is_goal: bool) -> Result<Truth> {
        // What was evaluated before is not part of the property.
        let before = std::mem::take(&mut self.outermost);
        self.others.extend(before);
        self.world.clone_from(world);
        (self.path, self.fault) = (Bit::TRUE, Bit::FALSE);
        self.examples.clear();
        self.drawn.clear();
        self.positive = true;
        self.counted.clear();
        self.is_goal = is_goal;
        let holds = self.code(code, Vec::new());
        self.is_goal = false;
        let holds = holds?.as_bool();
        let fault = std::mem::replace(&mut self.fault, Bit::FALSE);
        let others = std::mem::take(&mut self.outermost);
        let examples = std::mem::take(&mut self.examples);
        // Each counterexample is examined where only the nodes exist that its values name, so it must come from no others.
        let is_universal = match &code.body.kind {
            ExprKind::Quantifier(true, clauses, _) if fault == Bit::FALSE => {
                clauses.binders.iter().all(|(_, domain)| self.names_its_elements(domain))
            }
            _ => false,
        };
        let holds = self.circuit.and(holds, !fault);
        Ok(Truth { holds, others, counterexamples: is_universal.then_some(examples) })
    }
}

impl<'a> Induction<'a> {
    /// A step, given by its position among all of them. `None` if there are not so many.
    pub(crate) fn new(
        subject: Subject<'a>,
        size: &Size,
        properties: usize,
        position: usize,
    ) -> Result<Option<Self>> {
        let routes: BTreeSet<Route> = routes(&subject.system.members);
        let mut evaluator = Evaluator::new(subject, size)?;
        let before = evaluator.any_world(&routes)?;
        let distinct = !evaluator.exact || !names_positions(subject.program, subject.system);
        let Some(step) = evaluator.step(&before, distinct, position)? else { return Ok(None) };
        let outermost = std::mem::take(&mut evaluator.outermost);
        evaluator.others.extend(outermost);
        Ok(Some(Self::of(evaluator, before, step, properties, subject.certifies)))
    }

    /// No step: what holds afterwards follows from what holds in the same world.
    pub(crate) fn standstill(subject: Subject<'a>, size: &Size, properties: usize) -> Result<Self> {
        let mut evaluator = Evaluator::new(subject, size)?;
        let before = evaluator.any_world(&routes(&subject.system.members))?;
        let outermost = std::mem::take(&mut evaluator.outermost);
        evaluator.others.extend(outermost);
        let step = Step {
            rule: SmolStr::default(),
            args: Vec::new(),
            possible: Bit::TRUE,
            faults: Bit::FALSE,
            exceeded: Bit::FALSE,
            after: before.clone(),
        };
        Ok(Self::of(evaluator, before, step, properties, subject.certifies))
    }

    fn of(evaluator: Evaluator<'a>, before: World, step: Step, properties: usize, certifies: bool) -> Self {
        Self {
            evaluator,
            before,
            step,
            holds: vec![None; properties],
            after: vec![None; properties],
            violated_before: vec![FxHashSet::default(); properties],
            impossible: Vec::new(),
            certifies,
        }
    }

    pub(crate) fn holds_before(&mut self, position: usize, code: &Code) -> Result<Bit> {
        if let Some(known) = self.holds[position] {
            return Ok(known);
        }
        let before = self.before.clone();
        let Truth { holds, others, counterexamples } = self.evaluator.property(&before, code, false)?;
        self.evaluator.others.extend(others);
        self.violated_before[position] =
            counterexamples.into_iter().flatten().map(|(_, violated)| violated).collect();
        self.holds[position] = Some(holds);
        Ok(holds)
    }

    pub(crate) fn holds_after(&mut self, position: usize, code: &Code) -> Result<Truth> {
        if let Some(known) = &self.after[position] {
            return Ok(known.clone());
        }
        let after = self.step.after.clone();
        let result = self.evaluator.property(&after, code, true)?;
        self.after[position] = Some(result.clone());
        Ok(result)
    }

    /// Whether the step is possible in some world.
    pub(crate) fn is_possible(&mut self) -> bool {
        !matches!(self.evaluator.circuit.solve(&[self.step.possible]), Answer::Unsatisfiable(_))
    }

    /// Whether the step preserves an invariant, if those in `assumed` hold before it.
    pub(crate) fn preserves(
        &mut self,
        position: usize,
        codes: &[&Code],
        assumed: &[usize],
    ) -> Result<Condition> {
        self.impossible.clear();
        let after = self.holds_after(position, codes[position])?;
        let used = self.evaluator.used_by(&self.step);
        let mut needs = Needs::default();
        after.others.iter().for_each(|other| needs.add(&other.needs));
        if used.ints + needs.ints > self.evaluator.ints_considered() {
            return Ok(Condition::Open(None));
        }
        if let Err(kind) = self.evaluator.absent(&used, &needs) {
            return Ok(Condition::Crowded(kind));
        }
        let mut bits = Vec::new();
        for position in assumed {
            bits.push((*position, self.holds_before(*position, codes[*position])?));
        }
        let Some(counterexamples) = after.counterexamples else {
            let others = after.others.iter().map(|other| !other.bit);
            let violated: Vec<Bit> = [!after.holds].into_iter().chain(others).collect();
            return Ok(self.excludes(&violated, &bits, &used, &needs));
        };
        let mut by_use: BTreeMap<Used, Vec<usize>> = BTreeMap::new();
        for (at, (values, violated)) in counterexamples.iter().enumerate() {
            // What the step does not change was a counterexample before it. Nodes that the step does not name are
            // interchangeable, so they are named in order.
            let used =
                values.iter().try_fold(used.clone(), |used, value| self.evaluator.use_in_order(&used, value));
            if let (Some(used), false) = (used, self.violated_before[position].contains(violated)) {
                by_use.entry(used).or_default().push(at);
            }
        }
        let others: Vec<Bit> = after.others.iter().map(|other| !other.bit).collect();
        let with_others =
            |violated: Bit| [violated].into_iter().chain(others.iter().copied()).collect::<Vec<_>>();
        let mut uses = BTreeSet::new();
        let compares_nodes = compares_positions(self.evaluator.program, codes[position]);
        for (used, all) in by_use {
            let any = self.evaluator.circuit.any(all.iter().map(|at| counterexamples[*at].1));
            match self.excludes(&with_others(any), &bits, &used, &Needs::default()) {
                Condition::Proved(used) => uses.extend(used),
                Condition::Open(Some(violation)) if !compares_nodes => {
                    return Ok(Condition::Open(Some(violation)));
                }
                // One by one, they may need fewer nodes.
                Condition::Open(_) | Condition::Crowded(_) => {
                    for at in all {
                        let violated = match compares_nodes {
                            true => self.evaluator.is_first(at, &counterexamples),
                            false => counterexamples[at].1,
                        };
                        match self.excludes(&with_others(violated), &bits, &used, &Needs::default()) {
                            Condition::Proved(used) => uses.extend(used),
                            open => return Ok(open),
                        }
                    }
                }
            }
        }
        Ok(Condition::Proved(uses.into_iter().collect()))
    }

    /// Whether the step cannot lead to a violation, if some invariants hold before it. The violation is about the nodes that are
    /// `used`, and those that it `needs` besides.
    pub(crate) fn excludes(
        &mut self,
        violated: &[Bit],
        assumed: &[(usize, Bit)],
        used: &Used,
        needs: &Needs,
    ) -> Condition {
        let Step { possible, faults, .. } = self.step;
        let fixed: Vec<Bit> = [possible, !faults].into_iter().chain(violated.iter().copied()).collect();
        let fixed: Vec<Bit> = fixed.into_iter().chain(assumed.iter().map(|(_, bit)| *bit)).collect();
        let mut others = self.evaluator.others.clone();
        others.sort_by_key(|other| other.bit);
        others.dedup_by_key(|other| other.bit);
        let mut core = BTreeSet::new();
        if let Some(open) = self.witnesses(used, &others, &fixed, needs, &mut Vec::new(), &mut core) {
            return open;
        }
        let used = assumed.iter().filter(|(_, bit)| core.contains(bit));
        Condition::Proved(used.map(|(position, _)| *position).collect())
    }

    /// The same, where no more nodes exist than `needs` says. The rest of the argument is by cases: of those `others` because of
    /// which nothing is excluded yet, either none has a witness that is not considered, or the first that has one gets a place
    /// for it. In `settled` are those that have one, or need none.
    ///
    /// Returns `None` if a violation is excluded in all cases, because of what is added to `core`.
    fn witnesses(
        &mut self,
        used: &Used,
        others: &[Other],
        fixed: &[Bit],
        needs: &Needs,
        settled: &mut Vec<Bit>,
        core: &mut BTreeSet<Bit>,
    ) -> Option<Condition> {
        let absent = match self.evaluator.absent(used, needs) {
            Ok(absent) => absent,
            Err(kind) => return Some(Condition::Crowded(kind)),
        };
        let fixed_here = [fixed, &absent, settled].concat();
        let all: Vec<Bit> =
            others.iter().map(|other| !other.bit).filter(|it| !settled.contains(it)).collect();
        let circuit = &mut self.evaluator.circuit;
        let (open, used_here) = match circuit.solve(&[&fixed_here[..], &all].concat()) {
            Answer::Unsatisfiable(core) => circuit.needed(&fixed_here, &all, core),
            Answer::Unknown => return Some(Condition::Open(None)),
            Answer::Satisfiable(solution) => {
                let violation = self.evaluator.violation(&self.before, &self.step, &solution);
                return Some(Condition::Open(Some(Box::new(violation))));
            }
        };
        if self.certifies {
            self.impossible.push(used_here.clone());
        }
        core.extend(used_here);
        let before = settled.len();
        for open in open {
            settled.push(open);
            // Ints that are considered all exist, so none can be left free for what an invariant says of another one.
            let Some(other) = others.iter().find(|other| !other.bit == open && other.needs.ints == 0) else {
                return Some(Condition::Open(None));
            };
            let mut needs = needs.clone();
            needs.add(&other.needs);
            let fixed: Vec<Bit> = fixed.iter().copied().chain([other.claim]).collect();
            if let Some(open) = self.witnesses(used, others, &fixed, &needs, settled, core) {
                return Some(open);
            }
        }
        settled.truncate(before);
        None
    }

    /// The condition that was proved last. `None` if the step changes nothing that matters for it, or if nothing is recorded.
    pub(crate) fn certificate(&self, invariant: usize, number: usize) -> Option<Certificate> {
        (!self.impossible.is_empty()).then(|| Certificate {
            invariant,
            number,
            title: match self.step.rule.is_empty() {
                true => "in every world in which others do".to_owned(),
                false => format!("after `{}`", self.evaluator.describe(&self.step)),
            },
            formula: self.evaluator.circuit.formula(&self.impossible),
        })
    }
}

impl Evaluator<'_> {
    /// Whether one of some counterexamples is one, and no node in it can be replaced by one before it. If there are any, this is true of
    /// one of them.
    fn is_first(&mut self, at: usize, counterexamples: &[(Vec<Value>, Bit)]) -> Bit {
        let (values, violated) = &counterexamples[at];
        let mut first = *violated;
        for (others, violated) in counterexamples {
            let mut different = values.iter().zip(others).filter(|(value, other)| value != other);
            let (Some((Value::Node(node), Value::Node(other))), None) = (different.next(), different.next())
            else {
                continue;
            };
            let (Some(node), Some(other)) = (node.single(), other.single()) else { continue };
            let (Some(place), Some(before)) = (self.place_of(*node), self.place_of(*other)) else { continue };
            if node.kind == other.kind {
                let earlier = self.less(&before, &place);
                let excluded = self.circuit.and(earlier, *violated);
                first = self.circuit.and(first, !excluded);
            }
        }
        first
    }

    /// The position of a node that is considered among all of its kind.
    fn place_of(&self, node: Node) -> Option<Linear> {
        self.space(node.kind).index.get(node.at? as usize).cloned()
    }

    /// That no nodes exist but those that are `used`, and so many more. The error is a kind of which fewer are considered.
    fn absent(&self, used: &Used, more: &Needs) -> std::result::Result<Vec<Bit>, KindId> {
        let mut absent = Vec::new();
        for ((kind, space), used) in self.system.members.kinds.keys().zip(&self.kinds).zip(&used.nodes) {
            let exist = *used as usize + more.of(kind);
            let others = space.exists.get(exist..).ok_or(kind)?;
            absent.extend(others.iter().filter(|_| !space.closed).map(|exists| !*exists));
        }
        Ok(absent)
    }
}
