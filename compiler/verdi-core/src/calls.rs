//! What is left of calls and waits in Core, where they are ordinary messages, fields and handlers.
//!
//! Calls in a loop have finitely many worlds, because their tickets are released and used again.
//! `verdi-machine/src/machine/releases.rs` releases tickets in worlds of values.
//! `verdi-machine/src/indexed/tickets.rs` and `verdi-machine/src/indexed/mover.rs` do the same on ids.
//! `Tickets` in `verdi-hir/src/waits.rs` says where tickets are numbered instead.

use crate::{
    Ctor, DataRole, Fairness, FieldRole, Fire, KindId, Program, RuleId, Rvalue, StmtKind, TimerRole, Ty,
    TyId, Value, VarId,
};
use serde::{Deserialize, Serialize};

/// Begins the names of the fields and types that the compiler adds. No source has such a name, and no report shows one.
pub const HIDDEN: char = '#';

/// The label of the field in which a ticket that is released has the place of its wait.
pub const TICKET_PLACE: &str = "#place";

/// The label of the field in which a ticket has the tag of a handle; see `verdi-hir/src/waits/handles.rs`.
pub const TICKET_TAG: &str = "#tag";

/// The constructor of the ticket that stands for the number of a handle; see [`Calls::statements`].
pub const HANDLE_TICKET: u32 = 1;

/// The label of the field in which a request to a node with `on down` says which process has sent it. It
/// precedes the ticket. Where tickets are released, it says only whether that process has crashed.
pub const PROCESS: &str = "#process";

/// The constructors of the type with [`DataRole::Fairness`]. A handler that declares its fairness begins by
/// choosing the one value with that constructor and its own position. So the steps in which it runs differ
/// from the other firings of their rule.
pub const FAIRNESS: [Fairness; 3] = [Fairness::None, Fairness::Weak, Fairness::Strong];

/// Whether no source can contain this name, so that reports and editors must not show it. What an item is
/// for is said by its role, such as a [`FieldRole`].
pub fn is_hidden(name: &str) -> bool {
    name.contains(HIDDEN)
}

/// The messages of calls whose tickets are used again.
///
/// A *ticket* names a wait. The last field of a request is the ticket of its wait or `None`, and that of an answer is a ticket. A node that no
/// longer waits for a peer *releases* the ticket: at once, its requests to the peer lose the ticket and the peer's answers leave the
/// network. So no packet ever has the ticket of a wait that has ended, and the next wait can have the same one.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Calls {
    /// The constructor of the first request. Each request is followed by its answer.
    pub first: u32,
    /// The constructor after the last answer. To send it is to release its field, or all tickets if that is `None`.
    pub release: u32,
    /// The kinds that keep tickets of others while they work on an answer, or that have `on down`. They handle
    /// a release in the same step.
    pub holders: Vec<KindId>,
    /// Each watched node with each of its watchers, in order. Its crash sets the field [`PROCESS`] of the
    /// requests between them. A node that watches its own kind is paired with itself, but is told nothing.
    pub watched: Vec<(u32, u32)>,
    /// Whether some `loop` or `while` waits. It may then ask again after each timeout, without an end.
    pub has_loops: bool,
    /// The constructors of the requests whose first field is a handle that is used again, in order. Once
    /// nobody waits for such a *statement*, it has the ticket of its handle, and counts as that of a dead
    /// process. It leaves the network when its receiver releases that ticket.
    pub statements: Vec<u32>,
}

impl Calls {
    /// A packet after `asker` has released a ticket, or all, towards `peer`. `None` if it leaves the network.
    pub fn released(
        &self,
        packet: &Value,
        (asker, peer): (u32, u32),
        ticket: Option<&Value>,
    ) -> Option<Value> {
        let [src, dst, body, ..] = packet.fields() else { return Some(packet.clone()) };
        let ends = (src.as_node(), dst.as_node());
        let is_meant = |it: &Value| ticket.is_none_or(|ticket| it == ticket);
        if ends == (peer, asker) && self.ticket_of_handle(body).as_ref().is_some_and(is_meant) {
            return None;
        }

        let left = match self.ticket(body) {
            Some(held) if self.is_answer(body) && ends == (peer, asker) && is_meant(held) => return None,
            Some(held) if !self.is_answer(body) && ends == (asker, peer) && is_meant(held) => {
                self.abandoned(packet)
            }
            _ => packet.clone(),
        };
        let dies = ticket.is_none()
            && ends == (asker, peer)
            && self.has_living_sender(&left)
            && self.ticket_of_handle(&left.fields()[2]).is_none();
        Some(if dies { Self::with_dead_sender(&left) } else { left })
    }

    /// The ticket of the handle in a [statement](Self::statements) that nobody waits for.
    pub fn ticket_of_handle(&self, message: &Value) -> Option<Value> {
        let is_abandoned = self.statements.contains(&message.tag()) && self.ticket(message).is_none();
        is_abandoned.then(|| Value::data(HANDLE_TICKET, vec![message.fields()[0].fields()[1].clone()]))
    }

    /// Whether a packet is a request to a node that watches its sender, and that process has not crashed.
    pub fn has_living_sender(&self, packet: &Value) -> bool {
        let [src, dst, body, ..] = packet.fields() else { return false };
        (self.first..self.release).contains(&body.tag())
            && !self.is_answer(body)
            && self.watched.binary_search(&(src.as_node(), dst.as_node())).is_ok()
            && matches!(body.fields(), [.., Value::Bool(false), _])
    }

    /// Such a request after the crash.
    pub fn with_dead_sender(packet: &Value) -> Value {
        let mut parts = packet.fields().to_vec();
        let mut fields = parts[2].fields().to_vec();
        if let [.., is_dead, _] = &mut fields[..] {
            *is_dead = Value::Bool(true);
        }
        parts[2] = Value::data(parts[2].tag(), fields);
        Value::data(0, parts)
    }

    /// A request once nobody waits for it.
    pub fn abandoned(&self, packet: &Value) -> Value {
        let left = self.without_ticket(packet);
        let dies = self.statements.contains(&left.fields()[2].tag()) && self.has_living_sender(&left);
        if dies { Self::with_dead_sender(&left) } else { left }
    }

    /// A packet with `None` in place of its ticket, if it has one.
    pub fn without_ticket(&self, packet: &Value) -> Value {
        let mut parts = packet.fields().to_vec();
        if self.ticket(&parts[2]).is_some() {
            let mut fields = parts[2].fields().to_vec();
            fields.pop();
            fields.push(Value::unit(0));
            parts[2] = Value::data(parts[2].tag(), fields);
        }
        Value::data(0, parts)
    }

    /// The ticket of a request or an answer.
    pub fn ticket<'v>(&self, message: &'v Value) -> Option<&'v Value> {
        let last = message.fields().last().filter(|_| (self.first..self.release).contains(&message.tag()))?;
        if self.is_answer(message) { Some(last) } else { last.fields().first() }
    }

    /// Whether a message with a ticket is an answer, and no request.
    pub fn is_answer(&self, message: &Value) -> bool {
        (message.tag() - self.first) % 2 == 1
    }
}

impl Ctor {
    /// Its name in reports, without the number that tells it from others of that name.
    pub fn shown_name(&self) -> &str {
        match self.role.place_names() {
            Some(names) => &names.shown,
            None => self.name.split(HIDDEN).next().unwrap_or_default(),
        }
    }

    /// Its name in traces and in the data of emitted programs.
    pub fn stored_name(&self) -> &str {
        self.role.place_names().map_or(&self.name, |names| &names.stored).as_str()
    }
}

impl Program {
    /// The name of a timer in the logs of deployed nodes. There is a timer `within` for each literal duration, and one for all others. Kinds of nodes can have
    /// different timers of one name, which are numbered from the second on.
    pub fn logged_timer(&self, at: usize) -> String {
        let timer = &self.timers[at];
        if timer.ends_waits() && timer.from_us > 0 {
            return format!("{} {:?}", timer.name, std::time::Duration::from_micros(timer.from_us));
        }
        match self.timers[..at].iter().filter(|earlier| earlier.name == timer.name).count() {
            0 => timer.name.to_string(),
            earlier => format!("{} {}", timer.name, earlier + 1),
        }
    }

    /// Whether some function chooses.
    pub fn chooses(&self) -> bool {
        let mut stmts = self.functions.values().flat_map(|function| function.body.walk());
        stmts.any(|stmt| matches!(stmt.kind, StmtKind::Assign(_, Rvalue::Choose(_))))
    }

    /// Whether the result of an event can be anything but one new state of its node, and some more packets at the end of their queues.
    pub fn chooses_or_releases(&self) -> bool {
        self.calls.is_some() || self.ordered.is_some() || self.chooses()
    }

    /// Whether a handler can wait.
    pub fn waits(&self) -> bool {
        self.kinds.values().flat_map(|kind| kind.fields.values()).any(|field| field.role == FieldRole::Waits)
    }

    /// Whether the body of a rule causes an event for which `is_match` is true.
    pub fn fires(&self, rule: RuleId, is_match: fn(&Fire) -> bool) -> bool {
        self.functions[self.network.rules[rule].body].body.fires().any(is_match)
    }

    /// The number of steps with which each run begins, and that are not counted: that of [`Program::start`].
    pub fn uncounted_steps(&self) -> usize {
        usize::from(self.start.is_some())
    }

    /// Whether this is the variable that the rule [`Program::start`] sets. No report shows it.
    pub fn is_start_flag(&self, var: VarId) -> bool {
        self.start.is_some() && self.network.vars.keys().next_back() == Some(var)
    }

    /// Whether this is the rule that ends `yield` and `await until`, and begins threads.
    pub fn is_resume(&self, rule: RuleId) -> bool {
        self.own_timer(rule) == Some(TimerRole::Resume)
    }

    /// The role of the timer that a rule fires, if it is `resume` or `down`. No other rule names a timer.
    pub fn own_timer(&self, rule: RuleId) -> Option<TimerRole> {
        let body = &self.functions[self.network.rules[rule].body];
        let timer = body.body.stmts.iter().find_map(|stmt| match stmt.kind {
            StmtKind::Assign(local, Rvalue::Make(timer, _))
                if body.locals[local].ty == self.special.timer =>
            {
                Some(timer)
            }
            _ => None,
        })?;
        Some(self.timers[timer as usize].role).filter(|role| role.has_own_rule())
    }

    /// Whether this is the type of what a step of `down` chooses.
    pub fn is_notice(&self, ty: TyId) -> bool {
        self.types.as_data(ty).is_some_and(|(_, data)| data.role == DataRole::Notice)
    }

    /// Whether only the compiler has values of this type, so that no report shows that one was chosen.
    pub fn is_hidden_ty(&self, ty: TyId) -> bool {
        self.types.as_data(ty).is_some_and(|(_, data)| data.role != DataRole::Plain)
    }

    /// The fairness that a handler declares, if it has chosen this value to say so; see [`FAIRNESS`].
    pub fn fairness_in(&self, ty: TyId, chosen: &Value) -> Option<Fairness> {
        self.types.as_data(ty).filter(|(_, data)| data.role == DataRole::Fairness)?;
        FAIRNESS.get(chosen.tag() as usize).copied()
    }

    /// Whether this is the type of tickets.
    pub fn is_ticket(&self, ty: TyId) -> bool {
        matches!(self.types.get(ty), Ty::Data(id) if self.types.data(*id).role == DataRole::Ticket)
    }
}
