//! Which invariants hold at the start and are preserved by every step, of any number of nodes: the largest inductive set
//! (C. Flanagan and K. Leino, "Houdini, an Annotation Assistant for ESC/Java", 2001).

use crate::bit::Bit;
use crate::certificate::Certificate;
use crate::circuit::Answer;
use crate::evaluator::world::routes;
use crate::evaluator::{Considered, Evaluator, Needs, Refusal, Result, Size};
use crate::induction::{Condition, Induction, Truth};
use crate::outcome::Outcome;
use crate::subject::Subject;
use crate::violation::Violation;
use std::collections::{BTreeMap, BTreeSet};
use verdi_hir::hir::Code;

/// The most nodes that are considered for what invariants say exists, besides those that a step and a violated property need.
pub(crate) const SPARE_MAX: usize = 8;

/// The same where an invariant follows from others. Most do not, and more nodes make it much harder to find that out.
const SPARE_TO_FOLLOW_MAX: usize = 3;

/// An invariant that is to be proved.
#[derive(Clone, Debug)]
pub(crate) struct Goal<'c> {
    pub(crate) code: &'c Code,
    /// The positions of others that probably suffice to prove it, if that is known.
    pub(crate) needs: Option<BTreeSet<usize>>,
    /// Whether it is taken for granted, to see what follows from it.
    pub(crate) is_given: bool,
}

/// The result for a set of invariants.
#[derive(Clone, Debug)]
pub(crate) struct Inductive {
    /// Whether each is proved, with the others that are.
    pub(crate) proved: Vec<bool>,
    /// For each that is not: a step that breaks it, if one is known.
    pub(crate) violations: Vec<Option<Box<Violation>>>,
    /// For each that is proved: the invariants that its proof uses.
    pub(crate) uses: Vec<BTreeSet<usize>>,
    pub(crate) refusals: Vec<Option<Refusal>>,
    /// The first one that was given up, although all others were assumed.
    pub(crate) unsupported: Option<usize>,
}

impl Inductive {
    /// The result for each invariant.
    pub(crate) fn outcomes(self) -> impl Iterator<Item = Outcome> {
        let open = self.refusals.into_iter().zip(self.violations);
        self.proved.into_iter().zip(open).map(|(proved, open)| match (proved, open) {
            (_, (Some(refusal), _)) => Outcome::Refused(refusal),
            (true, _) => Outcome::Proved,
            (false, (_, violation)) => Outcome::open(violation),
        })
    }
}

/// The largest set of these invariants that holds at the start and that every step preserves. Each condition that was proved is
/// passed to `certify`, if the subject asks for certificates.
pub(crate) fn inductive(
    subject: Subject<'_>,
    goals: &[Goal<'_>],
    certify: &mut dyn FnMut(Certificate),
) -> Result<Inductive> {
    let codes: Vec<&Code> = goals.iter().map(|goal| goal.code).collect();
    let mut result = Inductive {
        proved: vec![true; codes.len()],
        violations: vec![None; codes.len()],
        uses: vec![BTreeSet::new(); codes.len()],
        refusals: vec![None; codes.len()],
        unsupported: None,
    };
    start(subject, &codes, &mut result, certify)?;
    result.unsupported = result.proved.iter().position(|proved| !proved);
    goals.iter().zip(&mut result.proved).for_each(|(goal, proved)| *proved |= goal.is_given);
    let sizes = codes.iter().map(|code| subject.considered(&[code])).collect::<Result<Vec<_>>>()?;
    let steps = Steps { subject, properties: codes.len(), by_size: BTreeMap::new() };
    let spare = vec![0; codes.len()];
    let mut proofs = Proofs { subject, goals, codes, steps, sizes, spare, done: BTreeMap::new(), result };
    let mut changed = true;
    while std::mem::take(&mut changed) {
        for position in (0..goals.len()).filter(|position| !goals[*position].is_given) {
            changed |= !proofs.prove(position, certify)?;
        }
    }
    let Proofs { mut steps, codes, done, mut result, .. } = proofs;
    if !steps.are_sensible(&codes, &result.proved)? {
        result.proved = vec![false; codes.len()];
    }
    for ((_, position), used) in done {
        if result.proved[position] {
            result.uses[position].extend(used);
        }
    }
    Ok(result)
}

/// Where an invariant has to hold.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Case {
    /// After a step, given by its position.
    After(usize),
    /// In every world, because others hold there.
    Everywhere,
}

/// What is known of some invariants.
struct Proofs<'a, 'g> {
    subject: Subject<'a>,
    goals: &'g [Goal<'g>],
    codes: Vec<&'g Code>,
    steps: Steps<'a>,
    /// For each invariant what is considered, and how many nodes were added to that.
    sizes: Vec<Considered>,
    spare: Vec<usize>,
    /// The invariants because of which another one holds.
    done: BTreeMap<(Case, usize), Vec<usize>>,
    result: Inductive,
}

impl Proofs<'_, '_> {
    /// Proves an invariant with the others that are not given up. Returns whether that is still possible.
    fn prove(&mut self, position: usize, certify: &mut dyn FnMut(Certificate)) -> Result<bool> {
        if !self.result.proved[position] || self.is_done(Case::Everywhere, position) {
            return Ok(true);
        }
        self.done.remove(&(Case::Everywhere, position));
        let mut number = 0;
        let mut may_follow = true;
        loop {
            if self.is_done(Case::After(number), position) {
                number += 1;
                continue;
            }
            let Some(step) = self.steps.get(&self.sizes[position], number)? else { return Ok(true) };
            let condition = preserves(step, position, self.goals, &self.codes, &self.result.proved)?;
            if let Condition::Proved(used) = condition {
                step.certificate(position, number + 1).into_iter().for_each(&mut *certify);
                self.done.insert((Case::After(number), position), used);
                number += 1;
                continue;
            }
            if std::mem::take(&mut may_follow) && self.follows(position, number + 1, certify)? {
                return Ok(true);
            }
            let violation = match condition {
                Condition::Crowded(kind) if self.spare[position] < SPARE_MAX => {
                    self.spare[position] += 1;
                    let larger = self.sizes[position].with_another(kind);
                    // What was shown with fewer nodes is true of any number.
                    if !self.steps.are_the_same(&self.sizes[position], &larger)? {
                        self.done.retain(|(_, it), _| *it != position);
                        number = 0;
                    }
                    self.sizes[position] = larger;
                    continue;
                }
                Condition::Open(violation) => violation,
                Condition::Proved(_) | Condition::Crowded(_) => None,
            };
            self.result.proved[position] = false;
            self.result.violations[position] = violation;
            self.result.unsupported.get_or_insert(position);
            return Ok(false);
        }
    }

    /// Whether a proof rests on nothing that was given up since.
    fn is_done(&self, case: Case, position: usize) -> bool {
        let used = self.done.get(&(case, position));
        used.is_some_and(|used| used.iter().all(|it| self.result.proved[*it]))
    }

    /// Whether an invariant holds in every world in which others do. To avoid a circle, these have to be proved otherwise.
    fn follows(
        &mut self,
        position: usize,
        number: usize,
        certify: &mut dyn FnMut(Certificate),
    ) -> Result<bool> {
        let is_independent = |it: &usize| {
            *it != position && self.result.proved[*it] && !self.done.contains_key(&(Case::Everywhere, *it))
        };
        let others: Vec<usize> = (0..self.codes.len()).filter(is_independent).collect();
        let mut size = self.subject.considered(&[self.codes[position]])?;
        for _ in 0..=SPARE_TO_FOLLOW_MAX {
            let all = Size::Some(size.clone());
            let mut world = Induction::standstill(self.subject, &all, self.codes.len())?;
            match world.preserves(position, &self.codes, &others)? {
                Condition::Proved(used) => {
                    world.certificate(position, number).into_iter().for_each(&mut *certify);
                    self.done.retain(|(_, it), _| *it != position);
                    self.done.insert((Case::Everywhere, position), used);
                    return Ok(true);
                }
                Condition::Crowded(kind) => size = size.with_another(kind),
                Condition::Open(_) => break,
            }
        }
        Ok(false)
    }
}

/// Whether a step preserves an invariant: by itself or with those that it probably needs, or else with all that are proved.
fn preserves(
    step: &mut Induction<'_>,
    position: usize,
    goals: &[Goal<'_>],
    codes: &[&Code],
    proved: &[bool],
) -> Result<Condition> {
    let with = |others: &dyn Fn(&usize) -> bool| -> Vec<usize> {
        let others = (0..codes.len()).filter(|it| proved[*it] && *it != position).filter(others);
        [position].into_iter().chain(others).collect()
    };
    // Most steps matter little for most invariants. What is not assumed needs no witnesses.
    let needs = goals[position].needs.as_ref();
    let probable =
        step.preserves(position, codes, &with(&|other| needs.is_some_and(|needs| needs.contains(other))))?;
    if matches!(probable, Condition::Proved(_)) {
        return Ok(probable);
    }
    step.preserves(position, codes, &with(&|_| true))
}

/// The steps of a system, for each number of nodes that is considered.
struct Steps<'a> {
    subject: Subject<'a>,
    /// The number of invariants.
    properties: usize,
    by_size: BTreeMap<Considered, Vec<Induction<'a>>>,
}

impl<'a> Steps<'a> {
    /// A step, given by its position. `None` if there are not so many.
    fn get(&mut self, size: &Considered, position: usize) -> Result<Option<&mut Induction<'a>>> {
        if !self.by_size.contains_key(size) {
            let all = Size::Some(size.clone());
            let mut steps = Vec::new();
            while let Some(step) = Induction::new(self.subject, &all, self.properties, steps.len())? {
                steps.push(step);
            }
            self.by_size.insert(size.clone(), steps);
        }
        Ok(self.by_size.get_mut(size).and_then(|steps| steps.get_mut(position)))
    }

    /// Whether the same steps have the same positions with two numbers of nodes.
    fn are_the_same(&mut self, one: &Considered, other: &Considered) -> Result<bool> {
        let mut number = 0;
        loop {
            let one = self.get(one, number)?.map(|it| it.evaluator.key(&it.step));
            let other = self.get(other, number)?.map(|it| it.evaluator.key(&it.step));
            match (one, other) {
                (None, None) => return Ok(true),
                (Some(Some(one)), Some(Some(other))) if one == other => number += 1,
                _ => return Ok(false),
            }
        }
    }

    /// Whether every step is possible in some world, and some world agrees with all that is proved. If the conditions on all
    /// worlds excluded them, a proof would say nothing.
    fn are_sensible(&mut self, codes: &[&Code], proved: &[bool]) -> Result<bool> {
        let mut steps = self.by_size.values_mut().flatten();
        if !steps.all(|step| step.is_possible()) {
            return Ok(false);
        }
        let Some(step) = self.by_size.values_mut().flatten().next() else { return Ok(true) };
        let mut all = Vec::new();
        for position in (0..codes.len()).filter(|position| proved[*position]) {
            all.push(step.holds_before(position, codes[position])?);
        }
        Ok(!matches!(step.evaluator.circuit.solve(&all), Answer::Unsatisfiable(_)))
    }
}

/// Which invariants hold in the initial world.
fn start(
    subject: Subject<'_>,
    codes: &[&Code],
    result: &mut Inductive,
    certify: &mut dyn FnMut(Certificate),
) -> Result<()> {
    let routes = routes(&subject.system.members);
    // One node more of each kind: the first one, which may start in another state than the others.
    let mut size = subject.considered(codes)?;
    size.nodes.iter_mut().for_each(|count| *count += 1);
    let mut evaluator = Evaluator::new(subject, &Size::Some(size.clone()))?;
    evaluator.consider_first_nodes();
    let world = evaluator.initial_world(&routes)?;
    let fault = std::mem::replace(&mut evaluator.fault, Bit::FALSE);
    for (position, code) in codes.iter().enumerate() {
        match evaluator.property(&world, code, true) {
            Err(refusal) => {
                result.proved[position] = false;
                result.refusals[position] = Some(refusal);
            }
            Ok(Truth { holds, others, .. }) => {
                let mut needs = Needs::default();
                others.iter().for_each(|other| needs.add(&other.needs));
                let kinds = subject.system.members.kinds.keys().zip(&size.nodes);
                let has_room =
                    |(kind, nodes): (_, &u32)| needs.of(kind) == 0 || needs.of(kind) < *nodes as usize;
                if needs.ints > size.ints || !kinds.into_iter().all(has_room) {
                    result.proved[position] = false;
                    continue;
                }
                let others = others.iter().map(|other| !other.bit);
                let assumptions: Vec<Bit> = [!holds, !fault].into_iter().chain(others).collect();
                let answer = evaluator.circuit.solve(&assumptions);
                result.proved[position] = matches!(answer, Answer::Unsatisfiable(_));
                if let (Answer::Unsatisfiable(core), true) = (answer, subject.certifies) {
                    let impossible = [evaluator.impossible_at_start.as_slice(), &[core]].concat();
                    let (title, formula) =
                        ("in the initial world".to_owned(), evaluator.circuit.formula(&impossible));
                    certify(Certificate { invariant: position, number: 0, title, formula });
                }
            }
        }
    }
    Ok(())
}
