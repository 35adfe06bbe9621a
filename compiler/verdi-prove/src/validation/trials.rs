//! Steps in arbitrary worlds of one instance.
//!
//! The interpreter is much faster than a comparison. So most steps are only taken, and a step is compared if
//! it goes a way that few have gone. Its worlds are then kept and changed further, as a fuzzer that is guided
//! by coverage does with its inputs. The branches that remain get a directed search (`near_misses`).

mod near_misses;

use super::instance::SmallInstance;
use super::recorder::{Log, Site};
use super::worlds::Draft;
use super::{Branches, Invalid};
use crate::Work;
use crate::instance::{is_of_limit, next};
use near_misses::NearMisses;
use std::collections::BTreeSet;
use verdi_core::{NodeId, Value, show};
use verdi_logic::validation::{Answer, Comparison, Translated};
use verdi_machine::{Choice, Event, Model, Step, World};

/// Each way that a statement goes is compared so often.
const REPEATS: u8 = 5;

/// In the second instance, it is compared again so often. In later ones, it is only compared if it is still
/// rare.
const REPEATS_AGAIN: u8 = 1;

/// A way is given up after so many comparisons that the solver could not decide.
const UNDECIDED_MAX: u8 = 12;

/// So many more steps are compared because their [shape](Trials::shape) is new.
const SHAPES_MAX: usize = 64;

/// The trials end after so many worlds, or after so many without a new way: the first if all branches have
/// run.
const WORLDS_MAX: usize = 4_000;
const PATIENCE: [usize; 2] = [40, 300];

/// The same after so many statements of the interpreter.
const STATEMENTS_MAX: usize = 5_000_000;

/// The most steps that are taken from a changed world, and the most first worlds that are compared.
const STEPS_MAX: usize = 6;
const FIRST_WORLDS_MAX: usize = 8;

/// The work of comparisons for each translated expression and statement.
const WORK_OF_PIECE: u64 = 10_000;

/// The work of comparing each branch once, at most.
pub(super) fn work_for_branches(translated: &Translated) -> u64 {
    WORK_OF_PIECE * translated.code.len() as u64
}

/// What was compared in the instances so far. These differ only in their constants, so they have the same
/// edges.
#[derive(Default)]
pub(super) struct History {
    /// The number of instances.
    pub(super) instances: usize,
    /// For each [edge](Log::edges), and then for each value of each invariant: how often it was in a
    /// question.
    asked: Vec<u8>,
    /// For each entry of `asked`: whether one of the questions was decided.
    decided: Vec<bool>,
    shapes: BTreeSet<Vec<u32>>,
}

impl History {
    fn add_instance(&mut self, edges: usize) {
        if self.asked.len() != edges {
            self.asked = vec![0; edges];
            self.decided = vec![false; edges];
        }
        if self.instances == 1 {
            self.asked.iter_mut().for_each(|it| *it = (*it).min(REPEATS - REPEATS_AGAIN));
        }
        self.instances += 1;
    }

    /// Whether an edge still needs a question that is decided.
    fn is_open(&self, edge: usize) -> bool {
        !self.decided[edge] && self.asked[edge] < UNDECIDED_MAX
    }
}

/// A step, and the [edges](Log::edges) that it has taken.
type TracedStep = (Step<World>, Vec<usize>);

pub(super) struct Trials<'t> {
    instance: &'t SmallInstance<'t>,
    comparison: &'t Comparison<'t>,
    translated: &'t Translated,
    work: &'t Work<'t>,
    /// So much of it is kept for ways that were never compared.
    reserved: u64,
    random: &'t mut u64,
    sites: Vec<Site>,
    /// The worlds that are changed to get new ones.
    corpus: Vec<Draft>,
    near_misses: NearMisses,
    history: &'t mut History,
    /// For each of its edges: whether it was taken in this instance, and whether in something that was
    /// compared.
    taken: Vec<bool>,
    compared: Vec<bool>,
    /// The number of worlds since an edge was new.
    idle: usize,
    statements: usize,
}

impl<'t> Trials<'t> {
    pub(super) fn new(
        instance: &'t SmallInstance<'t>,
        comparison: &'t Comparison<'t>,
        translated: &'t Translated,
        work: &'t Work<'t>,
        random: &'t mut u64,
        history: &'t mut History,
    ) -> Self {
        let edges = instance.recorder.edges() + 2 * instance.invariants.len();
        history.add_instance(edges);
        Self {
            instance,
            comparison,
            translated,
            work,
            reserved: work_for_branches(translated),
            random,
            sites: instance.sites(),
            corpus: Vec::new(),
            near_misses: NearMisses::default(),
            history,
            taken: vec![false; edges],
            compared: vec![false; edges],
            idle: 0,
            statements: 0,
        }
    }

    /// Adds what has run to the `branches`.
    pub(super) fn run(mut self, branches: &mut Branches) -> Result<(), Invalid> {
        self.first_worlds()?;
        for _ in 0..WORLDS_MAX {
            if self.idle == PATIENCE[0] {
                self.report(branches);
            }
            let is_done = self.idle == PATIENCE[0] && branches.have_all_run() || self.idle == PATIENCE[1];
            if is_done
                || self.corpus.is_empty()
                || self.statements > STATEMENTS_MAX
                || self.work.is_exhausted()
            {
                break;
            }
            self.idle += 1;
            self.try_world()?;
        }
        self.report(branches);

        if branches.unvalidated().is_some_and(|missed| !missed.is_empty()) {
            self.pursue_near_misses()?;
            self.report(branches);
        }
        Ok(())
    }

    fn report(&self, branches: &mut Branches) {
        let has_run = |site: &Site| (*site, self.compared[site.edge] || self.compared[site.edge + 1]);
        branches.add(self.translated, self.sites.iter().map(has_run).collect());
        let values = self.compared[self.instance.recorder.edges()..].chunks(2);
        for ((name, _), values) in self.instance.invariants.iter().zip(values) {
            branches.add_values(name, [values[0], values[1]]);
        }
    }

    /// If nodes choose how to begin, the first worlds follow from a hidden step.
    fn first_worlds(&mut self) -> Result<(), Invalid> {
        let machine = &self.instance.machine;
        // The log has the initial values since the machine was made.
        let (Ok(world), before) = (machine.initial(), self.take_log()) else { return Ok(()) };
        let mut worlds = Vec::new();
        if machine.has_started(&world) {
            worlds.push((world, before));
        } else {
            let starts = machine.choices(&world).enabled;
            for choice in starts.iter().step_by(starts.len().div_ceil(FIRST_WORLDS_MAX).max(1)) {
                self.take_log();
                let (after, mut log) = (machine.step(&world, choice).after, self.take_log());
                log.edges.extend(&before.edges);
                worlds.extend(after.ok().map(|after| (after, log)));
            }
        }
        for (world, log) in worlds {
            let has_effects =
                log.effects.iter().flat_map(|it| it.fields()).any(|it| !it.as_list().is_empty());
            if !(has_effects && self.instance.lift.is_some()) {
                let answer = self.comparison.start(&self.instance.observed(&world));
                self.note(&log.edges, answer, || "the initial world".to_owned(), &world)?;
            }
            self.corpus.push(Draft::of(machine, &world));
        }
        Ok(())
    }

    fn try_world(&mut self) -> Result<(), Invalid> {
        let SmallInstance { machine, generator, .. } = self.instance;
        // The later worlds have led further.
        let position = next(self.random, self.corpus.len()).max(next(self.random, self.corpus.len()));
        let mut draft = self.corpus[position].clone();
        let numbers = draft.numbers();
        for _ in 0..[0, 1, 1, 2, 3, 5, 10, 30][next(self.random, 8)] {
            generator.change(&mut draft, &numbers, self.random);
        }
        let Some(mut world) = draft.world(machine) else { return Ok(()) };
        let mut enabled = Vec::new();
        for _ in 0..STEPS_MAX {
            if enabled.is_empty() {
                self.try_invariants(&world)?;
                self.try_lift(&world)?;
                enabled = machine.choices(&world).enabled;
            }
            let by_rule = Vec::from_iter(enabled.chunk_by(|one, other| one.rule == other.rule));
            let Some(choices) = by_rule.get(next(self.random, by_rule.len())) else { break };
            let mut choice = choices[next(self.random, choices.len())].clone();
            self.vary_input(&mut choice, &numbers);
            // Chance rarely makes an answer that fits a wait, but a run does.
            let after = self.try_step(&world, &choice)?.and_then(|(step, _)| step.after.ok());
            if let Some(after) = after.filter(|_| next(self.random, 2) == 0) {
                (world, enabled) = (after, Vec::new());
            }
        }
        Ok(())
    }

    /// Gives the input of a choice other fields.
    fn vary_input(&mut self, choice: &mut Choice, numbers: &[i64]) {
        if let Some((at, input)) = self.variable_input(choice)
            && let Some(other) = self.instance.generator.invocation(input, numbers, self.random)
        {
            choice.args[at] = other;
        }
    }

    /// The position and the constructor of a choice's input, unless later arguments may depend on its fields.
    fn variable_input(&self, choice: &Choice) -> Option<(usize, u32)> {
        let program = self.instance.program();
        let binders = &program.network.rules[choice.rule].binders;
        let at = binders.iter().position(|it| it.ty == program.special.invocation)?;
        (at + 1 == choice.args.len()).then(|| (at, choice.args[at].fields()[1].tag()))
    }

    fn try_invariants(&mut self, world: &World) -> Result<(), Invalid> {
        for (position, (name, func)) in self.instance.invariants.iter().enumerate() {
            self.take_log();
            let value = match self.instance.machine.evaluate(world, *func, &[]) {
                Ok(value) => Some(value.as_bool()),
                Err(it) if is_of_limit(&it) => continue,
                Err(_) => None,
            };
            let mut edges = self.take_log().edges;
            edges.push(self.instance.recorder.edges() + 2 * position + usize::from(value == Some(true)));
            self.keep_if_new(&edges, &[world]);
            if self.is_rare(&edges) {
                let answer = self.comparison.invariant(position, &self.instance.observed(world), value);
                let verb = value.map_or("faults".to_owned(), |it| format!("is {it}"));
                self.note(&edges, answer, || format!("that `{name}` {verb} in a world"), world)?;
            }
        }
        Ok(())
    }

    fn try_lift(&mut self, world: &World) -> Result<(), Invalid> {
        let Some(func) = self.instance.lift else { return Ok(()) };
        self.take_log();
        let (packets, edges) = (self.instance.machine.evaluate(world, func, &[]), self.take_log().edges);
        self.keep_if_new(&edges, &[world]);
        let packets = packets.ok().filter(|_| self.is_rare(&edges));
        let Some(packets) = packets.and_then(|it| self.instance.plain_result(func, &it)) else {
            return Ok(());
        };
        let answer = self.comparison.lift(&self.instance.observed(world), packets.as_list());
        self.note(&edges, answer, || "the packets that the `lift` gives in a world".to_owned(), world)
    }

    /// Returns `None` if the guard of the rule is false.
    fn try_step(&mut self, world: &World, choice: &Choice) -> Result<Option<TracedStep>, Invalid> {
        let (machine, program) = (&self.instance.machine, self.instance.program());
        let (rule, drawn) = (&program.network.rules[choice.rule], choice.drawn(program));
        self.take_log();
        // These run for the log, and the guard also because the input may have changed.
        rule.binders
            .iter()
            .enumerate()
            .for_each(|(at, it)| _ = machine.evaluate(world, it.domain, &drawn[..at]));
        if rule.guard.is_some_and(|guard| machine.evaluate(world, guard, drawn) != Ok(Value::Bool(true))) {
            return Ok(None);
        }
        let (step, Log { edges, effects }) = (machine.step(world, choice), self.take_log());
        // Proofs say nothing of a step that faults.
        let Ok(after) = &step.after else { return Ok(Some((step, edges))) };
        self.keep_if_new(&edges, &[world, after]);
        let shape = (self.history.shapes.len() < SHAPES_MAX && self.may_repeat())
            .then(|| self.shape(world, &step, after));
        if shape.is_some_and(|it| self.history.shapes.insert(it)) || self.is_rare(&edges) {
            let [before, reached] = [world, after].map(|it| self.instance.observed(it));
            let answer = self.comparison.step(&before, &self.instance.firing(&step, &effects), &reached);
            let what = || {
                let args = rule.binders.iter().zip(drawn).map(|(binder, it)| show(program, binder.ty, it));
                format!("the step `{}({})` from a world", rule.name, Vec::from_iter(args).join(", "))
            };
            self.note(&edges, answer, what, world)?;
        }
        self.note_near_misses(world, &step, &edges);
        Ok(Some((step, edges)))
    }

    /// What tells steps apart besides their branches: the handler, the kind of the sender, whether that is
    /// the node itself, and which fields change.
    fn shape(&self, before: &World, step: &Step<World>, after: &World) -> Vec<u32> {
        let (program, mut shape) = (self.instance.program(), vec![step.choice.rule.as_u32()]);
        for ran in &step.ran {
            shape.extend(ran.handler.map(|it| it as u32));
            if let (Event::Message { src, .. }, Some(_)) = (&ran.event, ran.handler) {
                shape
                    .extend([program.nodes[NodeId::from_u32(*src)].kind.as_u32(), (*src == ran.node).into()]);
            }
            let [before, after] = [before, after].map(|it| it.node(ran.node));
            shape.extend(
                program
                    .kind_of(ran.node)
                    .fields
                    .keys()
                    .map(|it| u32::from(before.field(it) == after.field(it))),
            );
        }
        shape
    }

    fn take_log(&mut self) -> Log {
        let log = self.instance.recorder.take_log();
        self.statements += log.edges.len();
        log
    }

    fn may_repeat(&self) -> bool {
        self.work.left() > self.reserved
    }

    fn is_rare(&self, edges: &[usize]) -> bool {
        let most = if self.may_repeat() { REPEATS } else { 1 };
        edges.iter().any(|it| self.history.asked[*it] < most || self.history.is_open(*it))
    }

    /// Adds some worlds to the corpus if they have led along a new edge.
    fn keep_if_new(&mut self, edges: &[usize], worlds: &[&World]) {
        if edges.iter().any(|it| !self.taken[*it]) {
            edges.iter().for_each(|it| self.taken[*it] = true);
            self.corpus.extend(worlds.iter().map(|it| Draft::of(&self.instance.machine, it)));
            self.idle = 0;
        }
    }

    /// Records the answer about something that has happened in a world.
    fn note(
        &mut self,
        edges: &[usize],
        answer: Answer,
        what: impl FnOnce() -> String,
        world: &World,
    ) -> Result<(), Invalid> {
        if answer == Answer::Excluded {
            return Err(Invalid::Excludes(format!(
                "{} of `{}`: {}",
                what(),
                self.instance.program().name,
                self.shown(world)
            )));
        }
        for edge in BTreeSet::from_iter(edges) {
            self.history.decided[*edge] |= answer == Answer::Allowed;
            self.history.asked[*edge] = self.history.asked[*edge].saturating_add(1);
            self.compared[*edge] |= answer == Answer::Allowed;
        }
        Ok(())
    }

    /// The declared fields and the packets of a world.
    fn shown(&self, world: &World) -> String {
        let program = self.instance.program();
        let fields = (0..world.node_count()).flat_map(|node| {
            let fields = program.kind_of(node).fields.iter().filter(|it| !it.1.role.is_hidden());
            fields.map(move |(id, it)| {
                format!(
                    "{}.{} = {}",
                    program.node_name(node),
                    it.name,
                    show(program, it.ty, world.node(node).field(id))
                )
            })
        });
        let packets =
            Vec::from_iter(world.packets().iter().map(|it| show(program, program.special.packet, it)));
        Vec::from_iter(fields.chain([format!("packets = [{}]", packets.join(", "))])).join(", ")
    }
}
