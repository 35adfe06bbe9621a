//! Fairness that a model assumes and a real system may lack. A pass that needs it gets a note, or is tested
//! again with `clocks`.

use crate::notes::{Note, TimeNote};
use crate::trace::{is_ignored, list};
use std::collections::BTreeSet;
use std::sync::Arc;
use verdi_core::{Fairness, FieldRole, Fire, NodeAction, Operand, Program, PropertyId, Stmt, StmtKind};
use verdi_explore::{Doubt, Doubted, replay};
use verdi_interp::Interp;
use verdi_machine::{Choice, Machine, Model};

/// The positions of the doubts about inputs and about restarted timers. The other one is about `disconnect`.
const INPUTS: usize = 0;
const RESTARTS: usize = 2;

/// Says whether a doubt covers a firing.
type Covers = Box<dyn Fn(&Choice) -> bool + Sync>;

/// For some properties, something that their passes need.
type Needs<T> = Vec<(PropertyId, T)>;

/// The doubts about a program.
pub(super) struct Doubts {
    machine: Machine,
    restarted: BTreeSet<u32>,
    covers: [Covers; 3],
}

impl Doubts {
    pub(super) fn new(program: &Arc<Program>) -> Self {
        let restarted = restarted_timers(program);
        let [first, second, third] = [(); 3].map(|()| Arc::clone(program));
        let timers = restarted.clone();
        let covers: [Covers; 3] = [
            Box::new(move |firing| is_fair_by_input_rule(&first, firing)),
            Box::new(move |firing| is_forced_disconnect(&second, firing)),
            Box::new(move |firing| timer_of(&third, firing).is_some_and(|it| timers.contains(&it))),
        ];
        Self { machine: Machine::new(Interp::new(Arc::clone(program))), restarted, covers }
    }

    pub(super) fn all(&self) -> [Doubt<'_>; 3] {
        let [inputs, disconnects, restarts] = &self.covers;
        [
            Doubt { covers: inputs, holds_time: false },
            Doubt { covers: disconnects, holds_time: is_punctual(self.machine.program()) },
            Doubt { covers: restarts, holds_time: false },
        ]
    }

    /// The notes on some doubted passes, and the restarted timers that the others need.
    pub(super) fn explain(&self, doubted: &[Doubted]) -> (Needs<Note>, Needs<BTreeSet<u32>>) {
        let (by_restarts, others): (Vec<&Doubted>, Vec<_>) =
            doubted.iter().partition(|it| it.doubt == RESTARTS);
        let notes = others.into_iter().map(|it| (it.property, doubt_note(&self.machine, it)));
        let timers = by_restarts
            .into_iter()
            .map(|it| (it.property, unfired_timers(&self.machine, it, &self.restarted)));
        (notes.collect(), timers.collect())
    }
}

/// The declared timers whose time one step may begin anew, in a program without clocks: by `start … after`,
/// or by `stop` and `start`. Such a timer stays armed, so fairness lets it fire.
pub(in crate::check) fn restarted_timers(program: &Program) -> BTreeSet<u32> {
    if program.clocks.is_some() {
        return BTreeSet::new();
    }
    let dispatchers =
        program.kinds.values().flat_map(|kind| [kind.on_input, kind.on_message, kind.on_timeout]).flatten();

    let mut timers = program.restarted_timers.clone();
    for handler in dispatchers.flat_map(|func| &program.functions[func].body.stmts) {
        let own = || std::iter::once(handler).chain(handler.blocks().flat_map(|block| block.walk()));
        let called = program.with_callees(own().filter_map(Stmt::callee));

        let mut started = BTreeSet::new();
        let mut stopped = BTreeSet::new();
        for stmt in own().chain(called.into_iter().flat_map(|func| program.functions[func].body.walk())) {
            match stmt.kind {
                StmtKind::Node(NodeAction::StartTimer(Operand::Const(timer))) => {
                    started.insert(program.consts[timer].value.tag())
                }
                StmtKind::Node(NodeAction::StopTimer(Operand::Const(timer))) => {
                    stopped.insert(program.consts[timer].value.tag())
                }
                _ => continue,
            };
        }
        timers.extend(&started & &stopped);
    }
    timers.retain(|timer| !program.timers[*timer as usize].ends_waits());
    timers
}

/// The timer that a firing draws.
fn timer_of(program: &Program, firing: &Choice) -> Option<u32> {
    let mut drawn = program.network.rules[firing.rule].binders.iter().zip(&firing.args);
    drawn.find(|(binder, _)| binder.ty == program.special.timer).map(|(_, timer)| timer.tag())
}

/// Those of some timers that could fire in a world of a loop; all of them if none could.
fn unfired_timers(machine: &Machine, doubted: &Doubted, timers: &BTreeSet<u32>) -> BTreeSet<u32> {
    let worlds = replay(machine, &doubted.run).unwrap_or_default();
    let enabled = worlds.last().map(|world| machine.choices(world).enabled).unwrap_or_default();
    let armed = enabled.iter().filter_map(|choice| timer_of(machine.program(), choice)).collect();
    Some(timers & &armed).filter(|unfired| !unfired.is_empty()).unwrap_or_else(|| timers.clone())
}

/// Whether a firing is an input that is fair only because its rule is. Clients may stop sending it.
fn is_fair_by_input_rule(program: &Program, firing: &Choice) -> bool {
    program.network.rules[firing.rule].fairness != Fairness::None
        && program.fires(firing.rule, |fire| matches!(fire, Fire::Input { .. }))
        && firing.own_fairness(program).is_none()
}

/// Whether a firing is the timeout by which the library's `Database` ends a transaction. That cannot tell a
/// client that has crashed from one that has forgotten to commit.
pub(in crate::check) fn is_disconnect(program: &Program, firing: &Choice) -> bool {
    let rule = &program.network.rules[firing.rule];
    let is_library_node =
        |node: u32| program.kind_of(node).fields.values().any(|it| it.role == FieldRole::Internal);
    timer_of(program, firing).is_some_and(|timer| program.timers[timer as usize].name == "disconnect")
        && rule.acts_on.is_some_and(|acts_on| is_library_node(acts_on.node(&firing.args)))
}

/// Whether a firing is a `disconnect` on which a run can rely. Time does not wait for an unfair one.
fn is_forced_disconnect(program: &Program, firing: &Choice) -> bool {
    is_disconnect(program, firing) && firing.own_fairness(program) != Some(Fairness::None)
}

/// Whether time waits for timers.
fn is_punctual(program: &Program) -> bool {
    program.clocks.as_ref().is_some_and(|clocks| clocks.late.is_some())
}

/// The note for a property that holds only because of some fairness that is in doubt.
fn doubt_note(machine: &Machine, doubted: &Doubted) -> Note {
    let program = machine.program();
    let property = program.properties[doubted.property].name.to_string();
    if doubted.doubt != INPUTS {
        return Note::Time(TimeNote::NeedsDisconnect { property });
    }
    let (network, inputs) = (program.network.name.to_string(), missing_inputs(machine, doubted));
    Note::Time(TimeNote::NeedsFairInputs { property, network, inputs })
}

/// The inputs that are enabled in a world of a loop and that some handler would accept, but that the loop
/// does not take.
fn missing_inputs(machine: &Machine, doubted: &Doubted) -> Option<String> {
    let program = machine.program();
    let worlds = replay(machine, &doubted.run).ok()?;
    let last = worlds.last()?;
    let is_missing = |choice: &Choice| {
        is_fair_by_input_rule(program, choice)
            && !doubted.repeated.contains(choice)
            && !is_ignored(&machine.step(last, choice).ran)
    };
    let missing: Vec<Choice> = machine.choices(last).enabled.into_iter().filter(is_missing).collect();
    (!missing.is_empty()).then(|| list(program, &missing))
}
