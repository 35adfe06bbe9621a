//! What a search has to know of steps in order to take some of them lazily (R. Lipton, "Reduction: A Method of
//! Proving Properties of Parallel Programs", 1975).
//!
//! A *thread* is a run of a handler across its waits. A step *depends* on an earlier one if it
//!
//! - draws a packet that this one has sent or copied,
//! - ends the wait that this one has begun, or is the timeout of a timer that this one has armed, or
//! - [disrupts](Cause::Disruption) the node of this one.
//!
//! A step is *quiet* if nothing sees it, and if it can change places with each later step that does not depend on
//! it. Such a step can be put off until just before the first step that does, or be left out if there is none. The
//! run gets no longer, and everything that properties read ends up the same.
//!
//! | module | job |
//! | --- | --- |
//! | `crashes` | which rules crash and reboot nodes, and when a node that is down does nothing |
//! | `eager` | when a quiet step may be taken at once instead |
//! | `network` | the rules whose steps can be quiet |
//! | `seen` | what properties, monitors and rules read |
//! | `time` | the steps that can change places with a tick |
//! | `touches` | the fields and timers that the code of a node reads and writes |
//! | `watch` | compares that with what the code does while a search runs |
//!
//! The search takes lazy steps in `verdi-explore/src/bfs/records/lazy.rs`.
//! `verdi-explore/src/bfs/records/delayed.rs` ensures that it still finds shortest runs.

mod crashes;
mod eager;
mod network;
mod seen;
mod time;
mod touches;
mod watch;

pub use eager::EagerAnalysis;

use super::classes::Class;
use super::{Firing, IndexedMachine, PacketOp, Update};
use crate::{Choice, Event};
use network::{RuleUse, check_free_order, uses_of_rules};
use seen::{Readers, Seen, step_monitor};
use touches::{Entry, KindCode, Touches};
use verdi_core::reduce::Reason;
use verdi_core::{FieldRole, KindId, Program, Span, Value};
use watch::Watch;

/// What makes a step happen, as far as an earlier step can matter for that. Its packet is not listed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Cause {
    /// Nothing of the following.
    #[default]
    Other,
    /// The declared timer at this position is armed.
    Timer(u32),
    /// There is a wait with the ticket of this id. The step is an answer, a timeout or a `resume`.
    Wait(u32),
    /// The node crashes. That is a disruption, after which nothing is left of a step that does not
    /// [last](Quiet::lasts).
    Crash(u32),
    /// The node is disrupted in another way: it reboots, or the network's variables change for it.
    Disruption(u32),
}

/// What a quiet step makes possible, and when it is not quiet after all.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Quiet {
    /// The id of the ticket of the wait that it begins, or that goes on after it.
    pub begins: Option<u32>,
    /// The declared timers that it arms.
    pub armed: Vec<u32>,
    /// The packets that it puts in flight.
    pub sent: Vec<u32>,
    /// Whether a crash of its node leaves anything of it: a packet, or a field that is not volatile.
    pub lasts: bool,
    /// The counters of each input whose thread would touch the same fields. The step is quiet only where, after it,
    /// one counter of each is 0.
    pub rivals: Vec<Vec<u32>>,
    /// Whether it chooses, and the next step of its thread may choose again at once. Such chains multiply.
    pub branches: bool,
}

/// Which steps are quiet.
pub trait Threads {
    /// Whether any step can be quiet. If not, the other questions must not be asked.
    fn allows_lazy_steps(&self) -> bool;

    /// Whether a property asks if any packet is in flight.
    fn sees_emptiness(&self) -> bool;

    /// Whether a monitor has `on step`. A quiet step changes nothing that the monitor reads, but the search
    /// has to check that the monitor does not count such steps.
    fn has_step_monitor(&self) -> bool;

    /// The cause of a firing that disrupts a node, whatever its effect is.
    fn disruption(&self, firing: &Firing) -> Option<Cause>;

    /// The cause of a step that disrupts no node, and whether it is quiet. The choice of the firing includes what its
    /// handler has chosen, and its target is in `state`.
    fn classify(&self, vars: u32, firing: &Firing, state: u32, update: &Update) -> (Cause, Option<Quiet>);

    /// Which steps the fast search may take at once, or else the graph. `None` if the program can have none.
    fn eager(&self, is_for_graph: bool) -> Option<EagerAnalysis<'_>>;
}

/// The analysis of a program whose steps can be quiet.
pub(super) struct Analysis {
    /// By rule.
    uses: Vec<RuleUse>,
    readers: Readers,
    seen: Seen,
    /// By kind of node.
    code: Vec<KindCode>,
    watch: Watch,
}

/// What keeps all steps of a program that waits from being taken lazily. Bounds have the default span.
///
/// `bound packets` and `on step` are obstacles only if a search `was_not_lazy` although it was reduced.
pub fn what_prevents_lazy_steps(program: &Program, was_not_lazy: bool) -> Option<Reason> {
    program.calls.as_ref()?;
    let obstacle = Analysis::of(program, Readers::Lazy).err();
    if obstacle.is_some() || !was_not_lazy {
        return obstacle;
    }

    let monitor = step_monitor(program);
    let of_monitor = monitor.map(|monitor| format!("`{}` observes every step", monitor.name));
    let of_bound = program.packets_max.map(|_| "`bound packets` counts the packets in flight".to_owned());
    let texts: Vec<String> = of_monitor.into_iter().chain(of_bound).collect();
    let span = monitor.map_or_else(Span::default, |monitor| monitor.span);
    (!texts.is_empty()).then(|| Reason { span, text: texts.join(", and ") })
}

impl Analysis {
    fn of(program: &Program, readers: Readers) -> Result<Self, Reason> {
        check_free_order(program)?;
        time::check_no_deadlines(program)?;

        let uses = uses_of_rules(program)?;
        let seen = Seen::of(program, readers)?;
        let code = program.kinds.keys().map(|kind| KindCode::of(program, kind)).collect::<Result<_, _>>()?;
        Ok(Self { uses, readers, seen, code, watch: Watch::default() })
    }
}

/// A step at a node that runs a handler, and is no disruption.
struct Handled<'a> {
    node: u32,
    kind: KindId,
    entry: Entry,
    /// The ticket of the wait that it ends.
    ends: Option<&'a Value>,
    /// The state of the node before it.
    state: u32,
}

impl IndexedMachine<'_> {
    fn analysis(&self) -> Option<&Analysis> {
        self.analysis.get_or_init(|| self.analyse(Readers::Lazy)).as_ref()
    }

    fn analyse(&self, readers: Readers) -> Option<Analysis> {
        let program = self.machine.program();
        program.calls.as_ref()?;
        let mut world_rules = self.rules.iter().filter(|rule| rule.class == Class::World);
        let is_local = world_rules.all(|rule| program.start == Some(rule.id) || program.passes_time(rule.id));
        is_local.then(|| Analysis::of(program, readers).ok())?
    }

    /// The map in a field of a state that has an entry for some waits. It is empty if there is no such field.
    fn by_ticket(&self, kind: KindId, state: u32, role: FieldRole) -> Value {
        match self.machine.program().kinds[kind].own_field(role) {
            Some(field) => self.states.field(kind.as_u32(), state, field),
            None => Value::map(Vec::new()),
        }
    }

    fn handled<'a>(
        &self,
        (node, kind): (u32, KindId),
        state: u32,
        event: &'a Event,
        choice: &'a Choice,
    ) -> Handled<'a> {
        let program = self.machine.program();
        let (ends, entry) = match event {
            Event::Start | Event::Crash | Event::Reboot => unreachable!("{event:?} is a disruption"),
            Event::Input { body, .. } => (None, Entry::Input(body.tag())),
            Event::Timeout(timer) => (choice.ticket(program), Entry::Timer(*timer)),
            Event::Message { body, .. } => {
                let calls = program.calls.as_ref();
                (calls.and_then(|it| it.ticket(body).filter(|_| it.is_answer(body))), Entry::Message)
            }
        };
        let place = ends.and_then(|ends| {
            let waits = self.by_ticket(kind, state, FieldRole::Waits);
            waits.as_map().iter().find(|(ticket, _)| ticket == ends).map(|(_, wait)| Entry::Place(wait.tag()))
        });
        Handled { node, kind, entry: place.unwrap_or(entry), ends, state }
    }

    /// What a step of a thread makes possible, if it is quiet as far as its node is concerned.
    fn quiet_at_node(&self, all: &Analysis, vars: u32, step: &Handled<'_>, after: u32) -> Option<Quiet> {
        let (program, code) = (self.machine.program(), &all.code[step.kind.as_u32() as usize]);
        // The step does the same whenever it is taken if nobody else writes what it touches. Messages can always
        // arrive, which settles it for most steps of services.
        let own = code.step(step.entry).touches;
        let disturbs = |other: Touches| other.writes & (own.reads | own.writes) != 0;
        if disturbs(code.thread(Entry::Message)) {
            return None;
        }
        if time::uses_time(&program.kinds[step.kind], own) {
            return None;
        }

        let waits = [step.state, after].map(|state| self.by_ticket(step.kind, state, FieldRole::Waits));
        let [old, new] = waits.each_ref().map(Value::as_map);
        let changed = code.changes(&*self.states, step.kind.as_u32(), step.state, after);
        // What is seen has to be the same without the step, which may be left out.
        if all.seen.is_changed(step.kind, changed, old.len() != new.len()) {
            return None;
        }
        // The others do the same without it if they read nothing that it changes.
        let conflicts = |other: Touches| disturbs(other) || other.reads & changed != 0;
        // These can run before a step that depends on this one, with all that they lead to.
        let other_waits = || old.iter().filter(|(ticket, _)| Some(ticket) != step.ends);
        let [was_armed, is_armed] = [step.state, after].map(|it| self.states.armed(step.kind.as_u32(), it));
        let declared = is_armed.iter().copied().filter(|it| !program.timers[*it as usize].ends_waits());
        let (still_armed, armed): (Vec<u32>, _) = declared.partition(|it| was_armed.contains(it));
        // A step that comes too early must not stop a timer that could have fired before it.
        let is_stopped = |timer: &u32| {
            all.readers != Readers::Lazy
                && !program.timers[*timer as usize].ends_waits()
                && !is_armed.contains(timer)
                && step.entry != Entry::Timer(*timer)
        };
        let stopped = was_armed.iter().copied().filter(is_stopped);
        let mut others = std::iter::once(Entry::Message)
            .chain(other_waits().map(|(_, wait)| Entry::Place(wait.tag())))
            .chain(still_armed.into_iter().chain(stopped).map(Entry::Timer));
        if others.any(|other| conflicts(code.thread(other))) {
            return None;
        }
        let rivals = code.inputs().filter(|tag| conflicts(code.thread(Entry::Input(*tag))));
        let rivals = self.counters_of_inputs(vars, (step.node, after), &rivals.collect::<Vec<_>>())?;

        let mut begun = new.iter().filter(|(ticket, _)| other_waits().all(|(other, _)| other != ticket));
        let next = begun.next();
        // A chain follows one thread, so it ends at a step that spawns a second one.
        if begun.next().is_some() {
            return None;
        }
        let has_countdown = |ticket: &Value| {
            self.by_ticket(step.kind, after, FieldRole::Deadlines)
                .as_map()
                .iter()
                .any(|(key, _)| key == ticket)
        };
        if next.is_some_and(|(ticket, _)| has_countdown(ticket)) {
            return None;
        }

        let begins = next.map(|(ticket, _)| self.ticket_to_id(ticket));
        let branches = code.step(step.entry).chooses
            && next.is_some_and(|(_, wait)| code.step(Entry::Place(wait.tag())).chooses);
        Some(Quiet { begins, armed, sent: Vec::new(), lasts: changed & code.lasting != 0, rivals, branches })
    }

    /// The counters of all inputs with some constructors that a node can get. `None` if there is no limit to these.
    /// Only a loud step can enable others, and after that a step is classified again.
    fn counters_of_inputs(
        &self,
        vars: u32,
        (node, state): (u32, u32),
        tags: &[u32],
    ) -> Option<Vec<Vec<u32>>> {
        if tags.is_empty() {
            return Some(Vec::new());
        }
        let is_meant = |firing: &&Firing| {
            let script = self.scripts.at(firing.id);
            matches!(&script.event, Some((_, Event::Input { body, .. })) if tags.contains(&body.tag()))
        };
        let listed = self.find_anchored(vars, node, state);
        let counters = |firing: &Firing| firing.counters.iter().map(|(_, counter)| *counter).collect();
        let mut all: Vec<Vec<u32>> = listed.firings.iter().filter(is_meant).map(counters).collect();
        all.sort_unstable();
        all.dedup();
        Some(all).filter(|all| !all.iter().any(Vec::is_empty))
    }

    /// Like [`Threads::classify`], but only fields make a step [last](Quiet::lasts).
    fn classify_with(
        &self,
        all: &Analysis,
        vars: u32,
        firing: &Firing,
        state: u32,
        update: &Update,
    ) -> (Cause, Option<Quiet>) {
        let (script, choice) = (self.scripts.at(firing.id), self.choices.get(firing.choice));
        let rule = all.uses[choice.rule.as_u32() as usize];
        // Monitors and the history see inputs and outputs in their order.
        let may_be_quiet = rule == RuleUse::MayBeQuiet && firing.needs.are_none() && update.events.is_empty();
        let added = |op: &PacketOp| if let PacketOp::Add(packet) = op { Some(*packet) } else { None };
        let sent: Vec<u32> = update.packets.iter().filter_map(added).collect();
        let Some((node, event)) = &script.event else {
            let is_copy = may_be_quiet && matches!(update.packets[..], [PacketOp::Add(_)]);
            return (Cause::Other, is_copy.then(|| Quiet { sent, ..Quiet::default() }));
        };
        let kind = KindId::from_u32(self.shape.kinds[*node as usize]);
        let step = self.handled((*node, kind), state, event, &choice);
        let code = &all.code[kind.as_u32() as usize];
        if all.watch.is_due(kind, step.entry) {
            self.watch(code, &step, event, &choice);
        }
        let cause = match (step.ends, step.entry) {
            (Some(ticket), _) => Cause::Wait(self.ticket_to_id(ticket)),
            (None, Entry::Timer(timer)) => Cause::Timer(timer),
            (None, _) => Cause::Other,
        };
        // Each step has to depend on one chain of quiet ones at most, so a chain ends where it comes to
        // another thread: no message or request arrives quietly, and no answer is sent quietly.
        let joins = step.entry == Entry::Message || sent.iter().any(|packet| self.is_answer(*packet));
        // Otherwise there might be no end to the threads that could begin before a crash.
        let is_endless = matches!(step.entry, Entry::Input(_)) && firing.counters.is_empty();
        if !may_be_quiet || joins || is_endless {
            return (cause, None);
        }
        let quiet = self.quiet_at_node(all, vars, &step, update.state.unwrap_or(state));
        (cause, quiet.map(|quiet| Quiet { sent, ..quiet }))
    }

    fn is_answer(&self, packet: u32) -> bool {
        let (calls, packet) = (&self.machine.program().calls, self.packets.get(packet));
        let body = &packet.fields()[2];
        calls.as_ref().is_some_and(|calls| calls.ticket(body).is_some() && calls.is_answer(body))
    }
}

impl Threads for IndexedMachine<'_> {
    fn allows_lazy_steps(&self) -> bool {
        self.analysis().is_some()
    }

    fn sees_emptiness(&self) -> bool {
        self.analysis().is_some_and(|all| all.seen.emptiness)
    }

    fn has_step_monitor(&self) -> bool {
        step_monitor(self.machine.program()).is_some()
    }

    fn disruption(&self, firing: &Firing) -> Option<Cause> {
        let choice = self.choices.get(firing.choice);
        match self.scripts.at(firing.id).event {
            Some((node, Event::Crash)) => Some(Cause::Crash(node)),
            Some((node, Event::Start | Event::Reboot)) => Some(Cause::Disruption(node)),
            _ => {
                let rule = self.analysis()?.uses[choice.rule.as_u32() as usize];
                (rule == RuleUse::ChangesNode).then(|| Cause::Disruption(choice.args[0].as_node()))
            }
        }
    }

    fn classify(&self, vars: u32, firing: &Firing, state: u32, update: &Update) -> (Cause, Option<Quiet>) {
        let Some(all) = self.analysis() else { unreachable!("no step of this program can be quiet") };
        let (cause, quiet) = self.classify_with(all, vars, firing, state, update);
        let with_packets = |quiet: Quiet| Quiet {
            lasts: quiet.lasts || !quiet.sent.is_empty(),
            branches: quiet.branches && quiet.sent.is_empty(),
            ..quiet
        };
        (cause, quiet.map(with_packets))
    }

    fn eager(&self, is_for_graph: bool) -> Option<EagerAnalysis<'_>> {
        EagerAnalysis::of(self, if is_for_graph { Readers::Graph } else { Readers::Eager })
    }
}
