//! Compares the formulas of a proof with the worlds and steps that an engine has computed.
//!
//! The system is translated once, as for the proof. Each question then gives the functions of the formulas
//! the meaning that they have in one world, and computes the formulas (`model`). The translation may know
//! less than is true, so a question is only whether it *excludes* what the engine did. If so, it is wrong.
//!
//! A transformer is translated around any subject, and the engine runs it around one (`instance`).

mod instance;
mod model;
mod support;
mod values;

pub use crate::translate::Translated;
pub use instance::{Effects, Firing, Instance, Observed};

use crate::Problem;
use crate::logic::{Head, Term, scratch, with_store};
use crate::solver::refutes;
use crate::solver::work::Work;
use crate::transformer::{AnySubject, Loop};
use crate::translate::{Step, Translator, World};
use crate::value::{Part, Value};
use instance::{Drawing, Encoded, Encoding};
use model::Model;
use rustc_hash::FxHashSet;
use std::collections::BTreeSet;
use verdi_core::{Span, Value as Known};
use verdi_hir::hir::Code;

/// The most work of a question, and of the solver on what is left of a formula.
const WORK_OF_QUESTION: u64 = 1_000_000;
const WORK_OF_SOLVER: u64 = 10_000;

/// The most effects of the subject in a step that is compared. Each may be for several handlers.
const EFFECTS_MAX: usize = 4;

/// What the translation says of something that an engine has computed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Answer {
    /// It cannot happen, so the translation is wrong.
    Excluded,
    /// The two were not compared.
    Unknown,
    /// Nothing was found against it.
    Allowed,
}

impl Answer {
    /// The answer for something that is allowed if one of some alternatives is.
    fn of_any(answers: impl IntoIterator<Item = Self>) -> Self {
        let mut best = Self::Excluded;
        for answer in answers {
            best = best.max(answer);
            if best == Self::Allowed {
                break;
            }
        }
        best
    }
}

/// A system with its formulas.
pub struct Formulas<'p> {
    translator: Translator<'p>,
    subject: Option<&'p AnySubject>,
    before: World,
    /// Each with its [definitions]. The first is the start.
    steps: Vec<(Step, Vec<Term>)>,
    /// For each invariant: that it holds, and that it may fault.
    invariants: Vec<[Term; 2]>,
    /// The packets of the subject, and when the `lift` may fault.
    lifted: Option<(Vec<Part>, Term)>,
}

/// Translates a system and some invariants. The system of a `subject` is that of the problem.
///
/// # Errors
/// As [`prove`](crate::prove).
pub fn with_formulas<T>(
    problem: Problem<'_>,
    subject: Option<&AnySubject>,
    invariants: &[&Code],
    run: impl FnOnce(&Formulas<'_>) -> T,
) -> Result<T, &'static str> {
    with_store(|| {
        let mut translator = Translator::new(problem);
        translator.translated = Some(Translated::default());
        let before = translator.any_world();
        let steps = [translator.start()].into_iter().chain(translator.steps(&before)).map(|step| {
            let states = step.after.states().flat_map(|it| it.1).chain(&step.after.vars);
            let roots = states.flat_map(Value::terms).chain(step.after.packets.iter().flat_map(Part::terms));
            let definitions = definitions(roots.chain([step.given]).collect());
            (step, definitions)
        });
        let steps = steps.collect();
        let invariants = invariants.iter().map(|it| [translator.holds(it, &before), translator.may_fault()]);
        let invariants = invariants.collect();
        let lifted = subject.map(|it| translator.lifted(&it.packets, &before));
        run(&Formulas { translator, subject, before, steps, invariants, lifted })
    })
}

/// The applications in some terms that have facts and no variables. A solver gets these facts whether or not
/// the code that they come from runs, so they must be true anyway.
fn definitions(mut next: Vec<Term>) -> Vec<Term> {
    let (mut found, mut seen) = (Vec::new(), FxHashSet::default());
    while let Some(term) = next.pop() {
        if seen.insert(term) {
            let node = term.node();
            let has_facts = matches!(node.head, Head::Apply(it) if !it.data().family.facts().is_empty());
            found.extend((has_facts && node.free.is_empty()).then_some(term));
            next.extend(&node.args);
        }
    }
    found
}

impl<'p> Formulas<'p> {
    /// The code that has become a part of them.
    pub fn translated(&self) -> Translated {
        // A rule with nothing to draw, such as one for timers in a system without any, is no part of a step.
        let has_steps =
            |rule: usize| self.steps.iter().any(|it| it.0.notes.rule.as_ref().is_some_and(|it| it.0 == rule));
        let idle = self.translator.rules().enumerate().filter(|it| !has_steps(it.0));
        let idle = idle.flat_map(|(_, rule)| rule.domains.iter().chain(&rule.guards));
        // Nor is the timeout of a subject, if the proof is for subjects without timers.
        let timeouts =
            self.subject.filter(|it| !it.allows_timers()).into_iter().flat_map(AnySubject::timeouts);
        let mut translated = self.translator.translated.clone().unwrap_or_default();
        for Span { file, start, end } in idle.chain(timeouts).map(|it| it.body.span) {
            let is_outside = |it: &Span| it.file != file || it.start < start || it.end > end;
            translated.code.retain(is_outside);
            translated.skipped.retain(is_outside);
        }
        translated
    }

    /// Whether they have the `lift` of a transformer.
    pub fn has_lift(&self) -> bool {
        self.lifted.is_some()
    }

    /// The formulas for an instance.
    ///
    /// # Errors
    /// What they say of its arguments, unless they allow them.
    pub fn of<'c>(&'c self, instance: Instance<'c>, work: &'c Work<'c>) -> Result<Comparison<'c>, Answer> {
        let encoding = Encoding::new(&self.translator, self.subject, instance);
        let mut model = encoding.model(work);
        let required = self.translator.requirements.iter().map(|it| model.ground(*it, &[]));
        let required = crate::logic::all(required.collect::<Vec<_>>());
        model.require(required);
        let is_limited =
            self.translator.problem.system.members.proof.iter().any(|it| !it.requires.is_empty());
        match possible(model.clone(), Term::TRUE, &[]) {
            Answer::Allowed => Ok(Comparison { formulas: self, encoding, model }),
            // The engine knows nothing of what a proof by hand requires.
            Answer::Excluded if !is_limited => Err(Answer::Excluded),
            Answer::Excluded | Answer::Unknown => Err(Answer::Unknown),
        }
    }
}

/// Whether a formula of a model may hold, together with what is known of its functions and of some
/// `definitions`.
fn possible(mut model: Model<'_>, formula: Term, definitions: &[Term]) -> Answer {
    if formula == Term::FALSE {
        return Answer::Excluded;
    }
    definitions.iter().for_each(|it| _ = model.ground(*it, &[]));
    let rest = model.with_facts(formula).conjuncts();
    if rest.is_empty() {
        return Answer::Allowed;
    }
    model.work.with_at_most(WORK_OF_SOLVER, |work| match refutes(&rest, work) {
        true => Answer::Excluded,
        false if work.is_exhausted() => Answer::Unknown,
        false => Answer::Allowed,
    })
}

/// Answers questions about the worlds of an instance.
pub struct Comparison<'c> {
    formulas: &'c Formulas<'c>,
    encoding: Encoding<'c>,
    /// It has the nodes and the arguments.
    model: Model<'c>,
}

impl Comparison<'_> {
    /// Whether this may be the first world, if the subject of a transformer has had no effects.
    pub fn start(&self, world: &Observed) -> Answer {
        self.ask(|model| {
            let world = self.encoding.world(&self.formulas.before, world)?;
            Some(self.leads_to(model, &self.formulas.steps[0], &world))
        })
    }

    /// Whether an invariant may have a value in a world. `None` stands for a fault.
    pub fn invariant(&self, position: usize, world: &Observed, value: Option<bool>) -> Answer {
        self.ask(|model| {
            let mut model = self.in_world(model, &self.encoding.world(&self.formulas.before, world)?);
            let terms = self.formulas.invariants[position];
            let [holds, may_fault] = terms.map(|it| model.ground(it, &[]));
            let claim = if value == Some(true) { holds | may_fault } else { !holds };
            Some(possible(model, claim, &definitions(terms.into())))
        })
    }

    /// Whether the `lift` of a transformer may give these packets in a world.
    pub fn lift(&self, world: &Observed, packets: &[Known]) -> Answer {
        self.ask(|model| {
            let mut model = self.in_world(model, &self.encoding.world(&self.formulas.before, world)?);
            let (parts, may_fault) = self.formulas.lifted.as_ref()?;
            let packets = self.encoding.packets_of_subject(packets)?;
            // The parts may list a packet several times, each time with what tells it from equal ones.
            let distinct = model.read_elements(parts, &[]).map(BTreeSet::from_iter);
            let distinct = Vec::from_iter(distinct?.iter().map(|it| it.fields()[1].clone()));
            let [distinct, packets] = [distinct, packets].map(|mut all| {
                all.sort();
                all
            });
            let claim = Term::bool(distinct == packets) | model.ground(*may_fault, &[]);
            Some(possible(model, claim, &[]))
        })
    }

    /// Whether a firing may lead from one world to another.
    pub fn step(&self, before: &Observed, firing: &Firing, after: &Observed) -> Answer {
        self.ask(|model| {
            let firings = self.encoding.firings(before, firing)?;
            let [before, after] = [before, after].map(|it| self.encoding.world(&self.formulas.before, it));
            let effects = firing.effects.as_ref();
            if effects.is_some_and(|it| it.fields.iter().map(Vec::len).sum::<usize>() > EFFECTS_MAX) {
                return None;
            }
            let after = after?;
            let in_world = self.in_world(model.clone(), &before?);
            let cases = firings.iter().flat_map(|(rule, drawn)| self.cases(&in_world, *rule, drawn));
            Some(Answer::of_any(cases.map(|(mut own, step)| {
                let mut left = Vec::new();
                for noted in &step.0.notes.loops {
                    match (own.ground(noted.when, &[]), effects, noted.what.kind) {
                        (Term::FALSE, ..) => {}
                        (Term::TRUE, Some(effects), Loop::Effects(field)) => {
                            left.extend(self.encoding.effects(effects, field))
                        }
                        _ => return Answer::Unknown,
                    }
                }
                self.continued(&model, (own, step), &left, &after)
            })))
        })
    }

    /// Runs a question with limited work, and forgets its terms.
    fn ask(&self, question: impl FnOnce(Model<'_>) -> Option<Answer>) -> Answer {
        let answer = self
            .model
            .work
            .with_at_most(WORK_OF_QUESTION, |work| scratch(|| question(self.model.clone().with_work(work))));
        answer.flatten().unwrap_or(Answer::Unknown)
    }

    /// A model in which the world before a step is this one.
    fn in_world<'w>(&self, mut model: Model<'w>, world: &Encoded) -> Model<'w> {
        self.encoding.define_first_clocks(&mut model, world);
        self.encoding.define(&mut model, &self.formulas.before, world);
        self.encoding.define_packets(&mut model, &self.formulas.before, world);
        model.complete();
        model
    }

    /// The cases of a rule that may draw some values, each with a model in which it does. Without a rule,
    /// time passes.
    fn cases<'w>(
        &self,
        model: &Model<'w>,
        rule: Option<usize>,
        drawn: &[Known],
    ) -> impl Iterator<Item = (Model<'w>, &(Step, Vec<Term>))> {
        let steps = self.formulas.steps[1..].iter();
        steps.filter(move |it| it.0.notes.rule.as_ref().map(|it| it.0) == rule).flat_map(move |step| {
            let notes = &step.0.notes;
            let args = notes.rule.iter().flat_map(|it| &it.1);
            let mut models = vec![model.clone()];
            for ((arg, constants), known) in args.zip(&notes.drawn).zip(drawn) {
                let Some(known) = self.encoding.value(known, &arg.ty()) else { return Vec::new() };
                for constant in constants {
                    models = models.iter().flat_map(|it| it.with_each_value(*constant)).collect();
                }
                models.retain_mut(|model| {
                    model.define(arg, &known, &[]);
                    let is_drawn = model.is(arg, &known, &[]);
                    model.require(is_drawn);
                    is_drawn != Term::FALSE
                });
            }
            models.retain_mut(|model| model.ground(step.0.given, &[]) != Term::FALSE);
            models.into_iter().map(|model| (model, step)).collect()
        })
    }

    /// Whether a step may lead to a world, after one more step for each effect of the subject. An effect is
    /// one of some firings. `outer` has no world yet.
    fn continued(
        &self,
        outer: &Model<'_>,
        (mut model, step): (Model<'_>, &(Step, Vec<Term>)),
        effects: &[Vec<Drawing>],
        last: &Encoded,
    ) -> Answer {
        let Some((firings, later)) = effects.split_first() else { return self.leads_to(model, step, last) };
        let Some(between) = self.encoding.read(&mut model, &step.0.after) else { return Answer::Unknown };
        if self.leads_to(model, step, &between) == Answer::Excluded {
            return Answer::Excluded;
        }
        let in_world = self.in_world(outer.clone(), &between);
        let cases = firings.iter().flat_map(|(rule, drawn)| self.cases(&in_world, *rule, drawn));
        Answer::of_any(cases.map(|case| self.continued(outer, case, later, last)))
    }

    fn leads_to(
        &self,
        mut model: Model<'_>,
        (step, definitions): &(Step, Vec<Term>),
        world: &Encoded,
    ) -> Answer {
        // What the translation does not know of the step may have any value, so it gets the right one.
        self.encoding.define(&mut model, &step.after, world);
        let claim = model.ground(step.given, &[]) & self.encoding.is(&mut model, &step.after, world);
        possible(model, claim, definitions)
    }
}
