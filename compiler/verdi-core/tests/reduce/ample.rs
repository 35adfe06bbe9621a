//! Compares a search that leaves out steps, as the analysis permits, with one that does not.

use crate::independent::{event, kind};
use crate::programs::{Case, one, repository};
use std::collections::{BTreeSet, HashSet, VecDeque};
use verdi_core::reduce::{ActionAtNode, EventKind, Independence, PendingEvent, independence};
use verdi_core::{Program, PropertyId, PropertyKind, RuleId, Value};
use verdi_interp::Interp;
use verdi_machine::{Choice, Fired, Machine, Model, World};

/// The most worlds of a search.
const WORLDS: usize = 3000;

/// A search that takes the steps of one node alone, if that is sound.
pub(crate) struct Ample<'a> {
    program: &'a Program,
    found: Independence,
    machine: Machine,
}

/// The result of a search.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Findings {
    /// The positions of the properties for which a world was found.
    pub(crate) answers: BTreeSet<usize>,
    pub(crate) faults: bool,
    pub(crate) worlds: usize,
    /// The number of worlds in which steps were left out.
    reduced: usize,
}

impl<'a> Ample<'a> {
    pub(crate) fn new(program: &'a Program) -> Self {
        let machine = Machine::new(Interp::new(program.clone()));
        Self { program, found: independence(program), machine }
    }

    fn node(&self, choice: &Choice) -> Option<u32> {
        self.found.rules[choice.rule].at.map(|at| at.node(&choice.args))
    }

    fn bounded_away(&self, rule: RuleId) -> bool {
        self.program.bounds.iter().any(|bound| bound.rule == rule && bound.limit == 0)
    }

    /// Whether a rule may fire in this world or later.
    fn can_fire(&self, rule: RuleId, enabled: &[Choice]) -> bool {
        let used = &self.found.rules[rule];
        let now = enabled.iter().any(|choice| choice.rule == rule);
        !self.bounded_away(rule) && (now || used.action != ActionAtNode::Input || used.guarded)
    }

    /// The events that are pending at every node.
    fn pending(&self, world: &World, enabled: &[Choice]) -> Vec<PendingEvent> {
        let packet = |packet: &Value| {
            let (src, dst) = (packet.fields()[0].as_node(), packet.fields()[1].as_node());
            let event = EventKind::Message(packet.fields()[2].tag(), kind(self.program, src));
            PendingEvent { node: dst, event, sender: Some(src) }
        };
        let mut pending: Vec<PendingEvent> = world.packets().iter().map(packet).collect();
        for node in 0..world.node_count() {
            let at = |event| PendingEvent { node, event, sender: None };
            pending.extend(world.node(node).armed().iter().map(|timer| at(EventKind::Timeout(*timer))));
            for (id, rule) in self.found.rules.iter().filter(|(id, _)| self.can_fire(*id, enabled)) {
                let events = self.found.effects.keys().filter(|(of, _)| *of == kind(self.program, node));
                pending.extend(
                    events
                        .map(|(_, event)| *event)
                        .filter(|event| match (rule.action, event) {
                            (ActionAtNode::Input, EventKind::Input(tag)) => {
                                rule.guarded
                                    || enabled.iter().any(|choice| {
                                        choice.rule == id
                                            && self.node(choice) == Some(node)
                                            && choice.args.iter().any(|arg| {
                                                matches!(arg, Value::Data(..))
                                                    && arg.fields()[1].tag() == *tag
                                            })
                                    })
                            }
                            (ActionAtNode::Crash, EventKind::Crash)
                            | (ActionAtNode::Reboot, EventKind::Reboot) => true,
                            _ => false,
                        })
                        .map(at),
                );
            }
        }
        pending
    }

    /// An ample set of steps, if there is a smaller one than all. The search itself ensures condition C3.
    fn ample(&self, world: &World, enabled: &[Choice]) -> Option<Vec<Choice>> {
        let rules = || self.program.network.rules.keys().filter(|rule| self.can_fire(*rule, enabled));
        let entangled =
            rules().any(|a| self.found.rules[a].at.is_some() && rules().any(|b| self.found.entangled(a, b)));
        if !self.found.obstacles.is_empty() || entangled {
            return None;
        }
        let pending = self.pending(world, enabled);
        (0..world.node_count()).find_map(|node| {
            let steps: Vec<Choice> =
                enabled.iter().filter(|choice| self.node(choice) == Some(node)).cloned().collect();
            let fewer = !steps.is_empty() && steps.len() < enabled.len();
            let alone = fewer && !self.found.reaches(pending.iter().copied(), node);
            (alone && steps.iter().all(|step| self.invisible(world, step))).then_some(steps)
        })
    }

    fn invisible(&self, world: &World, choice: &Choice) -> bool {
        let step = self.machine.step(world, choice);
        let events =
            step.ran.iter().map(|ran| (kind(self.program, ran.node), event(self.program, &ran.event)));
        let mut effects = events.map(|at| &self.found.effects[&at]);
        self.found.rules[choice.rule].invisible && effects.all(|effects| effects.invisible)
    }

    pub(crate) fn search(&self, reduce: bool) -> Option<Findings> {
        let machine = &self.machine;
        let first = machine.initial().ok()?;
        let mut known = HashSet::from([machine.key(&first)]);
        let mut findings = Findings { answers: BTreeSet::new(), faults: false, worlds: 1, reduced: 0 };
        self.answer(&first, &mut findings);
        let mut waiting = VecDeque::from([first]);
        while let Some(world) = waiting.pop_front() {
            if machine.expandable(&world) != Ok(true) {
                continue;
            }
            let choices = machine.choices(&world);
            findings.faults |= !choices.faults.is_empty();
            let enabled = choices.enabled;
            let ample = self.ample(&world, &enabled).filter(|_| reduce);
            let mut fresh = |steps: &[Choice], findings: &mut Findings| {
                let before = known.len();
                for choice in steps {
                    match machine.fire(&world, choice) {
                        Fired::World(next) => {
                            if known.insert(machine.key(&next)) {
                                self.answer(&next, findings);
                                waiting.push_back(next);
                            }
                        }
                        Fired::Fault(_) => findings.faults = true,
                        Fired::TooManyPackets => {}
                    }
                }
                known.len() > before
            };
            match ample {
                Some(steps) if fresh(&steps, &mut findings) => findings.reduced += 1,
                _ => {
                    fresh(&enabled, &mut findings);
                }
            }
            findings.worlds = known.len();
            if findings.worlds > WORLDS {
                return None;
            }
        }
        Some(findings)
    }

    fn answer(&self, world: &World, findings: &mut Findings) {
        for (at, kind) in self.machine.properties().into_iter().enumerate() {
            let holds = self.machine.holds(PropertyId::from_u32(at as u32), world);
            let found = match kind {
                PropertyKind::Invariant => holds == Ok(false),
                PropertyKind::Reach => holds == Ok(true),
                _ => false,
            };
            findings.faults |= holds.is_err();
            findings.answers.extend(found.then_some(at));
        }
    }
}

#[test]
fn a_reduced_search_has_the_same_answers() {
    let (mut compared, mut reduced, mut all, mut fewer) = (0, 0, 0, 0);
    let mut cases = repository();
    for network in ["async", "sync", "flaky"] {
        for invariant in [
            "forall h in Hub: h.heard < 3",
            "forall h in Hub: h.heard < 4",
            "forall h in Hub: h.order != [1, 0] && h.order != [2, 1, 0]",
            "forall s in Source, f in Friend: s.said == 1 ==> f.count == 0",
            "exists h in Hub: h.heard == 2 ==> exists f in Friend: f.count == 0",
            "forall f in Friend: f.count <= 1 && Hub[0].waited == 0",
        ] {
            cases.push(relay(3, network, "", invariant));
        }
    }
    cases.push(relay(2, "busy", "bound duplicate <= 1 per node", "forall h in Hub: h.heard < 4"));
    cases.push(relay(2, "crash", "bound crash <= 1\n bound duplicate <= 0", "forall h in Hub: h.heard < 2"));
    cases.push(chain());
    for case in cases {
        let search = Ample::new(&case.program);
        if !search.found.obstacles.is_empty() {
            continue;
        }
        let (Some(full), Some(part)) = (search.search(false), search.search(true)) else { continue };
        assert_eq!((&full.answers, full.faults), (&part.answers, part.faults), "{}", case.title);
        assert!(part.worlds <= full.worlds);
        compared += 1;
        reduced += usize::from(part.worlds < full.worlds);
        (all, fewer) = (all + full.worlds, fewer + part.worlds);
    }
    println!("{compared} checks compared, {reduced} with fewer worlds: {fewer} of {all}");
    assert!(compared >= 20 && reduced >= 5, "{compared} {reduced}");
}

/// A system of sources that each send to a friend, who forwards to a hub.
pub(crate) fn relay(sources: usize, network: &str, clauses: &str, invariant: &str) -> Case {
    one(&format!(
        "system Relay {{
           message Word | Echo(of: int)
           node Source[{sources}] {{
             input Say
             state said: int = 0
             on input Say {{
               said := said + 1
               send Word to Friend[self.index]
             }}
           }}
           node Friend[{sources}] {{
             state count: int = 0
             on message Word {{
               count := count + 1
               send Echo(self.index) to Hub[0]
             }}
           }}
           node Hub[1] {{
             state heard: int = 0
             state order: List<int> = []
             state waited: int = 0
             timer patience after 1ms..2ms
             on start {{ start patience }}
             on message Echo(of) {{
               heard := heard + 1
               order.push(of)
             }}
             on timeout patience {{ waited := waited + 1 }}
           }}
           invariant p: {invariant}
         }}
         check \"it\" Relay {{
           under {network}
           bound input <= 1 per node
           {clauses}
         }}"
    ))
}

/// A chain of nodes that forward messages in one direction.
fn chain() -> Case {
    one("system Chain {
           message Pass(n: int)
           node Link[4] {
             input Begin
             state last: int = 0
             on input Begin { go(self.index) }
             on message Pass(n) { go(n) }
             proc go(n: int) {
               last := n
               if self.index < 3 { send Pass(n) to Link[self.index + 1] }
             }
           }
           invariant p: Link[3].last != 1
         }
         check \"it\" Chain {
           under sync
           bound input <= 1 per node
           violates p
         }")
}
