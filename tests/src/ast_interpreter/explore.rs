//! Breadth-first search of the worlds of a check.

use std::collections::{BTreeSet, VecDeque};

use smol_str::SmolStr;
use verdi_syntax::ast::RuleDecl;

use super::check::{CheckModel, Predicate, PredicateKind};
use super::constructors::is_name;
use super::evaluator::{Access, Evaluator, Namespace};
use super::value::{Outcome, Stop, Value};
use super::visible::Distances;
use super::waits::End;
use super::world::World;
use crate::oracle::picks::Picks;

/// The results of a search.
#[derive(Clone, Debug, Default)]
pub struct Findings {
    /// One answer for each property of the check.
    pub answers: Vec<Answer>,
    /// The lengths of the runs to the first faults that the search finds.
    pub faults: BTreeSet<usize>,
    /// Whether a fault ends some run. A run goes on after the fault of a property.
    pub has_error_horizon: bool,
    /// Whether one of the initial worlds faults.
    pub start_faults: bool,
    /// Whether a constraint is false in every initial world.
    is_constrained_at_start: bool,
    /// The number of distinct worlds, 0 if the first one faults.
    pub worlds: usize,
    /// Whether worlds are distinguished by the histories of operations. `verdic` then has fewer worlds.
    pub histories: bool,
    /// The limits of the check that took effect: bounded rules, `packets`, `depth`, `constraint` and `domain`.
    pub held_back: BTreeSet<String>,
    /// Whether time passes without a bound. `verdic` then forgets instants, and other limits may take effect.
    pub(super) is_endless: bool,
    /// Whether a handler waits in some world.
    pub has_waits: bool,
    /// The visible states, if a handler waits or time passes. The number of worlds then depends on the implementation.
    pub(super) visible: Option<Distances>,
}

/// The result for one property.
#[derive(Clone, Debug)]
pub struct Answer {
    /// Its name.
    pub name: SmolStr,
    /// The layer that declares it. The outermost layer is 0.
    pub layer: usize,
    /// Whether it is a `reaches` clause.
    pub reaches: bool,
    /// The length of a shortest run to a world that violates or reaches it.
    pub found: Option<usize>,
    /// Whether its evaluation faults in a world.
    pub faults: bool,
    /// Whether the interpreter supports it.
    pub is_supported: bool,
}

impl Findings {
    /// The number of earlier answers about a property with the same name.
    pub(super) fn namesakes_before(&self, at: usize, answer: &Answer) -> usize {
        self.answers[..at].iter().filter(|other| other.name == answer.name).count()
    }

    /// The verdict on a property, as `verdic` names it.
    pub fn verdict(&self, answer: &Answer) -> String {
        match (answer.found, answer.reaches) {
            (Some(steps), true) => format!("reached in {steps} steps"),
            (Some(steps), false) => format!("violated in {steps} steps"),
            (None, _) if answer.faults || self.worlds == 0 || self.start_faults => "inconclusive".to_owned(),
            (None, _) if self.is_constrained_at_start => "inconclusive".to_owned(),
            (None, true) => "unreached".to_owned(),
            (None, false) if self.held_back.is_empty() && !self.has_error_horizon => "exhaustive".to_owned(),
            (None, false) => "bounded".to_owned(),
        }
    }
}

#[derive(Clone, Copy)]
enum Rule {
    /// By its position in the network.
    Declared(usize),
    Resume,
    Down,
    Tick,
    Slip,
}

/// A rule with values for its binders.
struct Firing {
    rule: Rule,
    drawn: Vec<Value>,
    /// The variables that the binders bind.
    locals: Vec<(SmolStr, Value)>,
}

/// The possible firings in a world.
#[derive(Default)]
struct Firings {
    /// What the enabled firings lead to: a world, or `None` for a fault.
    enabled: Vec<Option<World>>,
    /// The positions of the bounds that prevent firings.
    held_back: BTreeSet<usize>,
    faults: bool,
    /// Whether no more time may pass before one of them, even if a bound prevents it.
    is_urgent: bool,
    /// The numbers of the waits that `resume` can end.
    resumable: BTreeSet<usize>,
}

impl CheckModel<'_> {
    /// Explores a check. Returns `None` if it has more than `worlds_max` worlds.
    pub(super) fn explore(&self, worlds_max: usize) -> Outcome<Option<Findings>> {
        let mut findings =
            Findings { answers: self.predicates.iter().map(unanswered).collect(), ..Findings::default() };
        findings.histories = self.system.machine.is_some();
        findings.is_endless = self.system.clocks.is_some() && !self.is_bounded("tick");
        findings.held_back.extend(self.only.map(|_| "only".to_owned()));
        if self.system.nodes.iter().any(|node| node.is_lenient) {
            findings.held_back.insert("strict:".to_owned());
        }
        if self.has_domains {
            findings.held_back.insert("domain".to_owned());
        }
        let counts = |per_node| if per_node { self.system.nodes.len() } else { 1 };
        let remaining: Vec<_> =
            self.bounds.iter().map(|bound| vec![bound.limit; counts(bound.per_node)]).collect();
        // For each fault, the depth at which the search finds it, and the length of the run to it. The search finds a fault
        // of a step or guard when it expands the world, one level later than faults of properties.
        let (mut visited, mut faults) = (BTreeSet::new(), BTreeSet::new());
        for first in self.system.first_worlds() {
            match first {
                Err(Stop::Fault(_)) => faults.insert((0, 0)),
                other => visited.insert(World { remaining: remaining.clone(), ..other? }),
            };
        }
        findings.start_faults = !faults.is_empty();
        findings.is_constrained_at_start = visited.iter().all(|it| matches!(self.is_open(it), Ok(false)));

        let mut property_faults = BTreeSet::new();
        let mut frontier: VecDeque<_> = visited.iter().map(|first| (first.clone(), 0)).collect();
        let mut expanded = Vec::new();
        while let Some((world, depth)) = frontier.pop_front() {
            for (predicate, answer) in self.predicates.iter().zip(&mut findings.answers) {
                if self.answer(predicate, answer, &world, depth)? {
                    property_faults.insert((depth, depth));
                }
            }
            for next in self.expand(&world, depth, &mut findings.held_back, &mut faults)? {
                if visited.insert(next.clone()) {
                    frontier.push_back((next, depth + 1));
                }
            }
            if visited.len() > worlds_max {
                return Ok(None);
            }
            expanded.push((world, depth));
        }
        findings.has_waits = visited.iter().flat_map(|world| &world.nodes).any(|node| !node.waits.is_empty());
        if findings.has_waits || self.system.clocks.is_some() {
            // Of equal keys, a map keeps the last.
            findings.visible =
                Some(expanded.iter().rev().map(|(world, depth)| (world.visible(), *depth)).collect());
        }
        findings.worlds = visited.len();

        findings.has_error_horizon = !faults.is_empty();
        faults.extend(property_faults);
        let first = faults.first().map(|(found_at, _)| *found_at);
        findings.faults = faults
            .into_iter()
            .filter(|(found_at, _)| Some(*found_at) == first)
            .map(|(_, steps)| steps)
            .collect();
        Ok(Some(findings))
    }

    /// Evaluates a property in a world. Returns whether that faults.
    fn answer(
        &self,
        predicate: &Predicate<'_>,
        answer: &mut Answer,
        world: &World,
        depth: usize,
    ) -> Outcome<bool> {
        let found = match predicate.kind {
            PredicateKind::Invariant(e) => {
                self.truth(world, predicate.layer, Namespace::Layer(predicate.layer), e)
            }
            PredicateKind::Reaches(e) => self.truth(world, 0, Namespace::Check(0), e),
            PredicateKind::Monitor(at) => Ok(world.monitors[at].is_some()),
            PredicateKind::Linearizable => self.system.is_linearizable(world),
            PredicateKind::Other => return Ok(false),
        };
        let faults = match found {
            Ok(truth) => {
                answer.found = answer.found.or((truth == answer.reaches).then_some(depth));
                false
            }
            Err(Stop::Fault(_)) => true,
            Err(other) => return Err(other),
        };
        answer.faults |= faults;
        Ok(faults)
    }

    fn truth(
        &self,
        world: &World,
        layer: usize,
        namespace: Namespace,
        e: &verdi_syntax::ast::Expr,
    ) -> Outcome<bool> {
        let world = self.system.lifted(world, layer)?;
        Evaluator::new(&self.system, world, namespace, Access::World).value(e)?.as_bool()
    }

    /// Whether all constraints hold in a world.
    fn is_open(&self, world: &World) -> Outcome<bool> {
        let holds = self.constraints.iter().map(|e| self.truth(world, 0, Namespace::Check(0), e));
        holds.reduce(|all, one| Ok(all? && one?)).unwrap_or(Ok(true))
    }

    /// The successors of a world. Records the limits that took effect, and faults.
    fn expand(
        &self,
        world: &World,
        depth: usize,
        held_back: &mut BTreeSet<String>,
        faults: &mut BTreeSet<(usize, usize)>,
    ) -> Outcome<Vec<World>> {
        let open = self.is_open(world);
        let firings = self.firings(world)?;
        if !matches!(open, Ok(true)) {
            match open {
                Err(Stop::Fault(_)) => drop(faults.insert((depth + 1, depth))),
                other => drop(other?),
            }
            if !firings.enabled.is_empty() || !firings.held_back.is_empty() || firings.faults {
                held_back.insert("constraint".to_owned());
            }
            return Ok(Vec::new());
        }
        held_back.extend(firings.held_back.iter().map(|at| self.bounds[*at].rule.to_owned()));
        if firings.faults {
            faults.insert((depth + 1, depth));
        }
        if self.depth_max.is_some_and(|most| depth as i64 >= most) {
            held_back.extend((!firings.enabled.is_empty()).then(|| "depth".to_owned()));
            return Ok(Vec::new());
        }
        let mut found = Vec::new();
        for next in firings.enabled {
            match next {
                Some(next) if self.packets_max.is_some_and(|most| next.packets.len() as i64 > most) => {
                    held_back.insert("packets".to_owned());
                }
                Some(next) => found.push(next),
                None => drop(faults.insert((depth + 1, depth + 1))),
            }
        }
        Ok(found)
    }

    fn firings(&self, world: &World) -> Outcome<Firings> {
        let mut found = Firings::default();
        let mut evaluator = Evaluator::new(&self.system, world.clone(), Namespace::Network(0), Access::Rule);
        for (at, (home, rule)) in self.system.network.rules().enumerate() {
            let firing = Firing { rule: Rule::Declared(at), drawn: Vec::new(), locals: Vec::new() };
            self.draw(&mut evaluator, (home, rule), firing, &mut found)?;
        }
        let added = |rule, drawn| Firing { rule, drawn, locals: Vec::new() };
        for (node, state) in world.nodes.iter().enumerate() {
            let resumes = state.waits_for(End::Resume).then_some(Rule::Resume);
            let notices = (!state.is_halted && !state.crashed_callers.is_empty()).then_some(Rule::Down);
            for rule in resumes.into_iter().chain(notices) {
                let firing = added(rule, vec![Value::Node(node)]);
                match self.passes_restrictions(&mut evaluator, "resume", &firing) {
                    Ok(true) => self.enable(world, &firing, &mut found)?,
                    Ok(false) => {}
                    Err(Stop::Fault(_)) => found.faults = true,
                    Err(other) => return Err(other),
                }
            }
        }

        if self.system.clocks.is_some() && !found.is_urgent {
            self.enable(world, &added(Rule::Tick, Vec::new()), &mut found)?;
            for node in (0..world.nodes.len()).filter(|_| self.is_bounded("slip")) {
                for steps in [0, 2] {
                    self.enable(
                        world,
                        &added(Rule::Slip, vec![Value::Node(node), Value::Int(steps)]),
                        &mut found,
                    )?;
                }
            }
        }
        Ok(found)
    }

    fn is_bounded(&self, rule: &str) -> bool {
        self.bounds.iter().any(|bound| bound.rule == rule)
    }

    fn declared(&self, at: usize) -> (usize, &RuleDecl) {
        self.system.network.rules().nth(at).expect("a firing is of a rule of the network")
    }

    /// Finds all values for the remaining binders of a rule.
    fn draw<'s>(
        &'s self,
        evaluator: &mut Evaluator<'s>,
        (home, rule): (usize, &'s RuleDecl),
        firing: Firing,
        found: &mut Firings,
    ) -> Outcome<()> {
        evaluator.frame.namespace = Namespace::Network(home);
        evaluator.locals.clone_from(&firing.locals);
        let Some((pattern, domain)) = rule.binders.get(firing.drawn.len()) else {
            match self.is_enabled(evaluator, rule, &firing) {
                Ok(true) => self.enable(&evaluator.world, &firing, found)?,
                Ok(false) => {}
                Err(Stop::Fault(_)) => found.faults = true,
                Err(other) => return Err(other),
            }
            return Ok(());
        };
        let mut values = match evaluator.value(domain).and_then(Value::elements) {
            Err(Stop::Fault(_)) => {
                found.faults = true;
                return Ok(());
            }
            other => other?,
        };
        if is_name(domain, "packets") {
            // Equal packets lead to the same world.
            values = values.into_iter().collect::<BTreeSet<_>>().into_iter().collect();
        }
        for value in values {
            evaluator.locals.clone_from(&firing.locals);
            if evaluator.matches(pattern, &value) {
                let drawn = [firing.drawn.as_slice(), &[value]].concat();
                let next = Firing { rule: firing.rule, drawn, locals: evaluator.locals.clone() };
                self.draw(evaluator, (home, rule), next, found)?;
            }
        }
        Ok(())
    }

    /// Records the results of a firing whose guards hold, or the bounds that prevent it.
    fn enable(&self, world: &World, firing: &Firing, found: &mut Firings) -> Outcome<()> {
        let used_up = self.counters(firing).filter(|(bound, node)| world.remaining[*bound][*node] <= 0);
        let used_up: Vec<usize> = used_up.map(|(bound, _)| bound).collect();
        let results = Picks::all(|picks| {
            let mut evaluator = Evaluator {
                picks,
                ..Evaluator::new(&self.system, world.clone(), Namespace::Network(0), Access::Rule)
            };
            let next = self.fire(&mut evaluator, firing, &found.resumable);
            if !matches!(next, Err(Stop::Disabled)) {
                found.is_urgent |= evaluator.is_urgent;
                found.resumable.extend(evaluator.resumed);
            }
            (evaluator.picks, next)
        });
        for result in results {
            match result {
                Err(Stop::Disabled) => {}
                _ if !used_up.is_empty() => found.held_back.extend(&used_up),
                Err(Stop::Fault(_)) => found.enabled.push(None),
                other => found.enabled.push(Some(other?)),
            }
        }
        Ok(())
    }

    fn is_enabled<'s>(
        &'s self,
        evaluator: &mut Evaluator<'s>,
        rule: &'s RuleDecl,
        firing: &Firing,
    ) -> Outcome<bool> {
        if let Some(guard) = &rule.guard
            && !evaluator.test(guard)?
        {
            return Ok(false);
        }
        self.passes_restrictions(evaluator, &rule.name.text, firing)
    }

    fn passes_restrictions<'s>(
        &'s self,
        evaluator: &mut Evaluator<'s>,
        rule: &str,
        firing: &Firing,
    ) -> Outcome<bool> {
        for (at, restriction) in self.system.network.restrictions(&rule.into()) {
            evaluator.frame.namespace = Namespace::Network(at);
            let names = restriction.binders.iter().map(|name| name.text.clone());
            evaluator.locals = names.zip(firing.drawn.iter().cloned()).collect();
            if !evaluator.test(&restriction.guard)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// The bounds that limit a firing, each with the position of its counter.
    fn counters(&self, firing: &Firing) -> impl Iterator<Item = (usize, usize)> {
        let rule = match firing.rule {
            Rule::Declared(at) => self.declared(at).1.name.text.as_str(),
            Rule::Resume => "resume",
            Rule::Down if self.system.network.rules().any(|(_, rule)| rule.name.text == "down") => "on down",
            Rule::Down => "down",
            Rule::Tick => "tick",
            Rule::Slip => "slip",
        };
        let node = firing.drawn.iter().find_map(|value| value.as_node().ok());
        let dst = || firing.drawn.iter().find_map(|value| value.field("dst")?.as_node().ok());
        let acted_on = node.or_else(dst).unwrap_or(0);
        let name_of = |value: &Value| match value {
            Value::Timer(_, name) => Some(name.clone()),
            Value::Data(data) => Some(data.name.clone()),
            _ => None,
        };
        let drawn = firing.drawn.iter().filter_map(|value| match value {
            Value::Tuple(invocation) => name_of(invocation.last()?),
            Value::Timer(..) => name_of(value),
            _ => name_of(&value.field("body")?.clone()),
        });
        let names: Vec<_> =
            drawn.chain(self.system.nodes.get(acted_on).map(|node| node.kind.into())).collect();
        let bounds = self.bounds.iter().enumerate().filter(move |(_, bound)| {
            bound.rule == rule && bound.only.is_none_or(|only| names.iter().any(|name| name == only))
        });
        bounds.map(move |(at, bound)| (at, if bound.per_node { acted_on } else { 0 }))
    }

    fn fire<'s>(
        &'s self,
        evaluator: &mut Evaluator<'s>,
        firing: &Firing,
        resumable: &BTreeSet<usize>,
    ) -> Outcome<World> {
        match firing.rule {
            Rule::Declared(at) => {
                let (home, rule) = self.declared(at);
                evaluator.frame.namespace = Namespace::Network(home);
                evaluator.locals.clone_from(&firing.locals);
                match evaluator.run(&rule.body) {
                    Ok(()) | Err(Stop::Return(_)) => {}
                    Err(other) => return Err(other),
                }
            }
            Rule::Resume => evaluator.end_a_wait(firing.drawn[0].as_node()?, End::Resume)?,
            Rule::Down => evaluator.notice_a_crash(firing.drawn[0].as_node()?)?,
            Rule::Tick | Rule::Slip => {
                let slip = match firing.drawn[..] {
                    [Value::Node(node), Value::Int(steps)] => Some((node, steps)),
                    _ => None,
                };
                let clocks = self.system.clocks.expect("time passes only with clocks");
                clocks.pass(&mut evaluator.world, slip, resumable);
            }
        }
        for (bound, node) in self.counters(firing) {
            evaluator.world.remaining[bound][node] -= 1;
        }
        self.system.observe(std::mem::take(&mut evaluator.world), &evaluator.events, true)
    }
}

fn unanswered(predicate: &Predicate<'_>) -> Answer {
    Answer {
        name: predicate.name.clone(),
        layer: predicate.layer,
        reaches: matches!(predicate.kind, PredicateKind::Reaches(_)),
        found: None,
        faults: false,
        is_supported: !matches!(predicate.kind, PredicateKind::Other),
    }
}

impl std::fmt::Display for Findings {
    /// `small violated in 1 steps; faults after 2; held back: input`.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let answers = self.answers.iter().map(|answer| format!("{} {}", answer.name, self.verdict(answer)));
        let faults = self.faults.iter().map(|steps| format!("faults after {steps}"));
        let held_back = Vec::from_iter(self.held_back.iter().map(String::as_str)).join(", ");
        let held_back = (!held_back.is_empty()).then(|| format!("held back: {held_back}"));
        let answers = answers.collect::<Vec<_>>().join(", ");
        let all: Vec<String> = std::iter::once(answers).chain(faults).chain(held_back).collect();
        f.write_str(&all.join("; "))
    }
}
