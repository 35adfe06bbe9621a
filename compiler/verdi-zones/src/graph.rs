//! The graph of shapes, built as far as searches ask for it. It is a timed automaton, whose edges have guards
//! and assign variables. An edge may be impossible in every zone that is reached.

mod claims;
mod rules;
mod starts;
mod time;
mod urgency;

pub(crate) use starts::Start;

use crate::code::{Code, Path, Range};
use crate::finding::Finding;
use crate::shape::{Instance, ShapeId, Shapes, Successor};
use crate::work::{Halt, Work};
use crate::zone::{Atom, Source, TICKS_MAX, Ticks, Var};
use crate::{Obstacle, Request};
use cranelift_entity::SecondaryMap;
use rustc_hash::FxHashSet;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;
use verdi_core::{Program, Span, Value};
use verdi_machine::{Choice, Machine, World, WorldParts};

/// The work of storing a successor, and the further work for each of its packets and each renaming.
const SUCCESSOR_WORK: usize = 6_000;
const PART_WORK: usize = 100;

/// The bytes of an edge and its successor, apart from its guard and its sources.
const EDGE_BYTES: usize = 400;

#[derive(Clone, Debug)]
pub(crate) enum Target {
    Shape(Successor),
    Finding(Finding),
    Obstacle(Obstacle),
}

#[derive(Clone, Debug)]
pub(crate) struct Edge {
    pub(crate) guard: Vec<Atom>,
    /// Whether any number of ticks comes first, for as long as the guard stays true.
    pub(crate) waits: bool,
    /// The step, with terms for its times. `None` if the world itself shows a finding.
    pub(crate) choice: Option<Choice>,
    pub(crate) target: Target,
    /// The variables of the packet or the countdowns for which time may wait for this step.
    pub(crate) subjects: Vec<Var>,
}

impl Edge {
    fn new(guard: &[Atom], choice: Option<&Choice>, target: Target) -> Self {
        Self { guard: guard.to_vec(), waits: false, choice: choice.cloned(), target, subjects: Vec::new() }
    }
}

/// All that can happen in a shape.
#[derive(Default)]
pub(crate) struct Steps {
    pub(crate) edges: Vec<Edge>,
    /// In most shapes, time passes while some ages stay within limits. The others have edges for their ticks.
    pub(crate) deadlines: Option<Vec<Atom>>,
    /// For each packet and countdown that time may wait for, the test whether it is at its limit.
    pub(crate) at_limit: Vec<Atom>,
}

pub(crate) struct Graph<'a, 'w> {
    pub(crate) program: &'a Arc<Program>,
    pub(crate) code: Arc<Code>,
    pub(crate) machine: Machine,
    pub(crate) shapes: Shapes,
    pub(crate) work: &'a Work<'w>,
    /// The findings that are known to be real, and need no more edges.
    pub(crate) known: BTreeSet<Finding>,
    /// An estimate of its memory.
    pub(crate) bytes: usize,
    steps: SecondaryMap<ShapeId, Option<Rc<Steps>>>,
    /// The number of ticks that `bound tick` allows.
    ticks_max: Option<Ticks>,
    /// The declared fields of each first world.
    first_fields: FxHashSet<Vec<Value>>,
}

impl<'a, 'w> Graph<'a, 'w> {
    /// `offsets` is [`Code::offsets`].
    pub(crate) fn new(request: &'a Request, offsets: &[Range], work: &'a Work<'w>) -> Self {
        let program = request.milestones.program();
        let code = Arc::new(Code::new(&request.milestones, offsets));
        let machine = Machine::without_keys(Arc::clone(&code));

        // Nodes whose clocks have different ranges are not interchangeable.
        let is_alike = |one: &u32, other: &u32| offsets.get(*one as usize) == offsets.get(*other as usize);
        let groups = request.groups.iter().flat_map(|group| group.chunk_by(is_alike)).map(<[u32]>::to_vec);
        let shapes = Shapes::new(Arc::clone(&code), &Vec::from_iter(groups), machine.counter_nodes());

        let limits = program.bounds_on(code.clocks.tick).map(|bound| bound.limit);
        let ticks_max = limits.min().map(|limit| limit.min(TICKS_MAX as u64) as Ticks);
        Self {
            program,
            code,
            machine,
            shapes,
            work,
            known: BTreeSet::new(),
            bytes: 0,
            steps: SecondaryMap::new(),
            ticks_max,
            first_fields: FxHashSet::default(),
        }
    }

    pub(crate) fn is_loose(&self) -> bool {
        !self.code.offsets.is_empty()
    }

    pub(crate) fn steps(&mut self, shape: ShapeId) -> Result<Rc<Steps>, Halt> {
        if let Some(known) = &self.steps[shape] {
            return Ok(Rc::clone(known));
        }

        let mut builder = Builder::new(self, shape);
        builder.add_claims()?;
        if builder.add_constraint()? {
            let mut urgent =
                builder.urgent_subjects().map_err(|reason| builder.graph.code.obstacle(reason))?;
            builder.add_rules(&mut urgent)?;
            builder.add_time(&urgent)?;
        }

        let steps = Rc::new(builder.steps);
        self.bytes += steps.edges.len() * (EDGE_BYTES + self.shapes.sites(shape).len() * size_of::<Source>());
        self.steps[shape] = Some(Rc::clone(&steps));
        Ok(steps)
    }
}

/// Finds the steps of one shape.
struct Builder<'g, 'a, 'w> {
    graph: &'g mut Graph<'a, 'w>,
    shape: ShapeId,
    instance: Instance,
    world: World,
    steps: Steps,
}

impl<'g, 'a, 'w> Builder<'g, 'a, 'w> {
    fn new(graph: &'g mut Graph<'a, 'w>, shape: ShapeId) -> Self {
        let instance = graph.shapes.instance(shape);
        let world = graph.machine.assemble(instance.world.clone());
        Self { graph, shape, instance, world, steps: Steps::default() }
    }

    fn var_count(&self) -> usize {
        self.graph.shapes.sites(self.shape).len()
    }

    fn horizon(&self) -> Option<Var> {
        self.graph.ticks_max.map(|_| self.var_count() - 1)
    }

    /// The paths of the code at `span` that have a result. Adds the edges to their milestones, and to the
    /// obstacles of the other paths.
    fn paths<T>(&mut self, span: Span, run: impl Fn(&Self) -> T) -> Result<Vec<(Path, T)>, Halt> {
        let mut paths = self.graph.code.paths(span, self.graph.work, || run(self))?;
        for (path, _) in &paths {
            match path.obstacle {
                Some(obstacle) => self.add_obstacle(&path.guard, obstacle),
                None => self.add_milestones(&path.guard, &path.flags),
            }
        }
        paths.retain(|(path, _)| path.obstacle.is_none());
        Ok(paths)
    }

    fn add_milestones(&mut self, guard: &[Atom], flags: &[usize]) {
        for flag in flags {
            self.add_finding(guard, None, Finding::Milestone(*flag));
        }
    }

    fn add_finding(&mut self, guard: &[Atom], choice: Option<&Choice>, finding: Finding) {
        if !self.graph.known.contains(&finding) {
            self.steps.edges.push(Edge::new(guard, choice, Target::Finding(finding)));
        }
    }

    fn add_obstacle(&mut self, guard: &[Atom], obstacle: Obstacle) {
        self.steps.edges.push(Edge::new(guard, None, Target::Obstacle(obstacle)));
    }

    /// The positions of the bounds that forbid a firing.
    fn forbidding_bounds(&self, firing: &Choice) -> Vec<usize> {
        let counters = self.graph.machine.counters_of(firing).into_iter();
        counters.filter(|(_, counter)| self.instance.world.remaining[*counter] == 0).map(|it| it.0).collect()
    }

    /// Adds an edge for each bound that forbids a firing. Returns whether there is one.
    fn add_bounds(&mut self, guard: &[Atom], firing: &Choice) -> bool {
        let bounds = self.forbidding_bounds(firing);
        for bound in &bounds {
            self.add_finding(guard, None, Finding::Bound(*bound));
        }
        !bounds.is_empty()
    }

    /// The target of a step of the code at `span` that leads to a world.
    fn target(&mut self, after: WorldParts, span: Span) -> Result<Target, Halt> {
        let parts = after.packets.len() + self.graph.shapes.renaming_count();
        self.graph.work.spend(SUCCESSOR_WORK + PART_WORK * parts)?;

        let horizon = self.horizon().map(|var| Source::exact(var, 0));
        let added = self.graph.shapes.add(after, Some(&self.instance), horizon);
        Ok(added.map_or_else(|reason| Target::Obstacle(Obstacle { span, reason }), Target::Shape))
    }
}
