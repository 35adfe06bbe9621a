//! Time in Core. Instants and durations are data, a clock is a field of its node, and the machine lets time pass.
//!
//! Core has no instructions for time. The clock is a hidden field, and so are the countdowns of a node's
//! timers and waits (`verdi-hir/src/lower/clocks.rs`, `verdi-hir/src/lower/countdowns.rs`). A handler
//! therefore still depends only on its event and its state. With `delay`, a packet has its age as a fourth
//! field.
//!
//! The rules `tick` and `slip` have no code. The machine decides whether time may pass
//! (`verdi-machine/src/machine/time.rs`), and ages each part of the world separately
//! (`verdi-machine/src/machine/aging.rs`). The fast search caches the result by the id of each part
//! (`verdi-machine/src/indexed/moves/time.rs`).
//!
//! `verdi-driver/src/check/time.rs` explains how a search ends although time passes without a bound.

use crate::{
    Ambient, DataStyle, Field, FieldRole, Kind, ObserverKind, Program, RuleId, Rvalue, Span, StmtKind, Timer,
    Ty, TyId, Types, Value,
};
use serde::{Deserialize, Serialize};
use std::fmt::{self, Display, Formatter};

/// The rule in which all clocks advance.
pub const TICK: &str = "tick";

/// The rule in which one clock stands still or jumps.
pub const SLIP: &str = "slip";

/// The reason of the `assert` that fails if a result depends on an instant that was forgotten.
pub const UNDECIDED: &str = "#undecided";

/// What a check assumes about time. Durations are in microseconds, and all are multiples of `step`.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Clocks {
    /// The clause.
    pub span: Span,
    /// The time that passes in a tick.
    pub step: i64,
    /// How far the clocks may be apart at first.
    pub skew: i64,
    /// The greatest age at which a packet is delivered. If it is given, packets have their age as a fourth field.
    pub delay: Option<i64>,
    /// How long after it is due a timer fires at the latest, unless it is one of [`Kind::unfair_timers`].
    pub late: Option<i64>,
    /// The longest duration that can limit the age of an instant.
    pub longest: i64,
    /// The rule in which all clocks advance by a step. Its body is empty.
    pub tick: RuleId,
    /// The rule in which the clock of the node that it draws advances by the number of steps that it draws.
    pub slip: Option<RuleId>,
    /// If it is given, instants count from the slowest clock, and old ones are forgotten. Otherwise they
    /// count from the start of the run.
    pub memory: Option<crate::Memory>,
    /// Why no instant may be forgotten, if that is so.
    pub needs_all_instants: Option<(Span, String)>,
    /// Whether code has an instant as a constant, so that worlds cannot even be shifted in time.
    pub has_fixed_instant: bool,
}

impl Clocks {
    /// Whether time passes in the steps of a rule.
    pub fn passes_in(&self, rule: RuleId) -> bool {
        rule == self.tick || Some(rule) == self.slip
    }

    /// How long after the end of its range a timer of a kind fires at the latest.
    pub fn late_of(&self, kind: &Kind, timer: u32) -> Option<i64> {
        self.late.filter(|_| !kind.unfair_timers.contains(&timer))
    }

    /// How long after its end a countdown holds time, given the role of its field and its key there. The
    /// range of a notice is the delay, and it is never late.
    pub fn late_in(&self, kind: &Kind, role: FieldRole, key: &Value) -> Option<i64> {
        match role {
            FieldRole::Notices => Some(0),
            FieldRole::Countdowns => self.late_of(kind, key.tag()),
            _ => self.late,
        }
    }

    /// The countdown of a timer of a kind that has just been armed. Without a deadline, the end of its range
    /// does not matter.
    pub fn countdown(&self, kind: &Kind, timers: &[Timer], id: u32) -> Countdown {
        let timer = &timers[id as usize];
        let us = |us: u64| i64::try_from(us).unwrap_or(i64::MAX);
        let slack = if self.late_of(kind, id).is_some() { us(timer.to_us - timer.from_us) } else { 0 };
        Countdown { left: us(timer.from_us), slack, over: 0 }
    }
}

/// The clause that has these assumptions.
impl Display for Clocks {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let all = [
            ("tick", Some(self.step)),
            ("skew", Some(self.skew)),
            ("delay", self.delay),
            ("late", self.late),
        ];
        let given = all.into_iter().filter_map(|(name, us)| Some(format!("{name}: {}", Micros::exact(us?))));
        write!(f, "clocks({})", given.collect::<Vec<_>>().join(", "))
    }
}

/// An instant or a duration. One that was computed from a forgotten instant is only a bound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Micros {
    /// The microseconds.
    pub us: i64,
    /// Whether it may be less.
    pub or_less: bool,
    /// Whether it may be more.
    pub or_more: bool,
}

impl Micros {
    /// The labels of its fields in Core, which are ints.
    pub const FIELDS: [&str; 3] = ["#us", "#or_less", "#or_more"];

    /// One that is known.
    pub fn exact(us: i64) -> Self {
        Self { us, or_less: false, or_more: false }
    }

    /// Reads a value of a type with the style [`DataStyle::Time`] or [`DataStyle::Duration`].
    pub fn of(value: &Value) -> Self {
        let [us, or_less, or_more] = [0, 1, 2].map(|at| value.fields()[at].as_int());
        Self { us, or_less: or_less != 0, or_more: or_more != 0 }
    }

    /// Whether it is known.
    pub fn is_exact(self) -> bool {
        !self.or_less && !self.or_more
    }

    /// Whether it may be so many microseconds.
    pub fn covers(self, us: i64) -> bool {
        (us >= self.us || self.or_less) && (us <= self.us || self.or_more)
    }
}

impl From<Micros> for Value {
    fn from(Micros { us, or_less, or_more }: Micros) -> Self {
        Self::tuple([us, or_less.into(), or_more.into()].map(Self::Int).into())
    }
}

/// Writes the largest unit that leaves no fraction: `90s`, `1500ms`, `2h`.
impl Display for Micros {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        const UNITS: [(i64, &str); 5] = [
            (86_400_000_000, "d"),
            (3_600_000_000, "h"),
            (60_000_000, "min"),
            (1_000_000, "s"),
            (1_000, "ms"),
        ];
        let fits = |(scale, unit): &(i64, &str)| self.us % scale == 0 && (self.us != 0 || *unit == "s");
        let (scale, unit) = UNITS.into_iter().find(fits).unwrap_or((1, "us"));
        match (self.or_less, self.or_more) {
            (false, false) => write!(f, "{}{unit}", self.us / scale),
            (true, false) => write!(f, "at most {}{unit}", self.us / scale),
            (false, true) => write!(f, "at least {}{unit}", self.us / scale),
            (true, true) => f.write_str("unknown"),
        }
    }
}

/// How far a timer or a wait is from its end. In Core, it is a tuple.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Countdown {
    /// The time until it may fire, by the clock of its node.
    pub left: i64,
    /// The time from then to the end of its range.
    pub slack: i64,
    /// The time since then, up to [`Clocks::late`].
    pub over: i64,
}

impl Countdown {
    /// Reads the tuple.
    pub fn of(value: &Value) -> Self {
        let [left, slack, over] = [0, 1, 2].map(|at| value.fields()[at].as_int());
        Self { left, slack, over }
    }

    /// Whether the end of its range has come.
    pub fn is_over(self) -> bool {
        self.left == 0 && self.slack == 0
    }
}

impl From<Countdown> for Value {
    fn from(Countdown { left, slack, over }: Countdown) -> Self {
        Self::tuple([left, slack, over].map(Self::Int).into())
    }
}

impl Types {
    /// How the values of a data type are written. `None` for other types.
    pub fn style(&self, ty: TyId) -> Option<DataStyle> {
        self.as_data(ty).map(|(_, data)| data.style)
    }

    /// Whether this is the type of instants or that of durations.
    pub fn is_time(&self, ty: TyId) -> bool {
        matches!(self.style(ty), Some(DataStyle::Time | DataStyle::Duration))
    }

    /// The types directly inside one.
    pub fn parts(&self, ty: TyId) -> Vec<TyId> {
        match *self.get(ty) {
            Ty::Bool | Ty::Int | Ty::Str | Ty::Node | Ty::Caller => Vec::new(),
            Ty::List(item) | Ty::Set(item) => vec![item],
            Ty::Map(key, value) => vec![key, value],
            Ty::Data(id) => self.data(id).ctors.iter().flat_map(|ctor| &ctor.fields).map(|it| it.1).collect(),
        }
    }

    /// Whether a type, or one at any depth inside it, is wanted.
    pub fn contains(&self, ty: TyId, is_wanted: impl Fn(TyId) -> bool) -> bool {
        let (mut todo, mut seen) = (vec![ty], std::collections::BTreeSet::from([ty]));
        while let Some(ty) = todo.pop() {
            if is_wanted(ty) {
                return true;
            }
            todo.extend(self.parts(ty).into_iter().filter(|part| seen.insert(*part)));
        }
        false
    }

    /// Whether the values of a type may contain instants.
    pub fn has_instants(&self, ty: TyId) -> bool {
        self.contains(ty, |part| self.style(part) == Some(DataStyle::Time))
    }
}

impl Program {
    /// A packet that has just been sent.
    pub fn new_packet(&self, src: u32, dst: u32, body: Value) -> Value {
        let age = self.has_packet_ages().then_some(Value::Int(0));
        Value::data(0, [Value::Node(src), Value::Node(dst), body].into_iter().chain(age).collect())
    }

    /// Whether packets have an age; see [`Clocks::delay`].
    pub fn has_packet_ages(&self) -> bool {
        self.clocks.as_ref().is_some_and(|clocks| clocks.delay.is_some())
    }

    /// The *stream* of a packet: what it has in common with those that differ from it only in their
    /// instants, their ages and the waits that they belong to.
    pub fn stream_of(&self, packet: &Value) -> Value {
        let [src, dst, body] = [0, 1, 2].map(|at| &packet.fields()[at]);
        self.new_packet(src.as_node(), dst.as_node(), self.without_identity(self.special.message, body))
    }

    /// A value in which all instants are equal, and all tickets, and each packet is its stream. Where instants
    /// are kept, durations are equal too, because they may be ages.
    pub fn without_identity(&self, ty: TyId, value: &Value) -> Value {
        if ty == self.special.packet {
            return self.stream_of(value);
        }
        let each = |ty: TyId, items: &[Value]| items.iter().map(|it| self.without_identity(ty, it)).collect();
        match (self.types.get(ty), value) {
            (Ty::List(item), Value::List(items)) => Value::list(each(*item, items)),
            (Ty::Set(item), Value::Set(items)) => Value::set(each(*item, items)),
            (Ty::Map(key, item), Value::Map(entries)) => {
                let entry = |(at, it): &(Value, Value)| {
                    Value::tuple(vec![self.without_identity(*key, at), self.without_identity(*item, it)])
                };
                Value::set(entries.iter().map(entry).collect())
            }
            (Ty::Data(id), Value::Data(tag, fields)) => {
                let data = self.types.data(*id);
                let is_optional_ticket = data.ctors.len() == 2
                    && matches!(self.types.parts(ty)[..], [part] if self.is_ticket(part));
                let is_age =
                    data.style == DataStyle::Duration && self.clocks.is_some() && self.keeps_instants();
                if data.style == DataStyle::Time || is_age || self.is_ticket(ty) || is_optional_ticket {
                    return Value::unit(0);
                }
                let fields = data.ctors[*tag as usize].fields.iter().zip(fields.iter());
                Value::data(*tag, fields.map(|((_, ty), it)| self.without_identity(*ty, it)).collect())
            }
            _ => value.clone(),
        }
    }

    /// Whether a world may have other instants than its clocks.
    pub fn keeps_instants(&self) -> bool {
        let fields = self
            .kinds
            .values()
            .flat_map(|kind| kind.fields.values())
            .filter(|field| field.role != FieldRole::Clock);
        let monitors = self.observers.values().filter_map(|observer| match &observer.kind {
            ObserverKind::Monitor(monitor) => Some(monitor.state),
            ObserverKind::Linearizable(_) => None,
        });
        let kept =
            fields.map(|field| field.ty).chain(self.network.vars.values().map(|var| var.ty)).chain(monitors);
        kept.chain([self.special.message, self.special.event]).any(|ty| self.types.has_instants(ty))
    }

    /// Whether the initial value of a field reads the clock. If it is volatile, it is computed again when its node reboots.
    pub fn starts_from_clock(&self, field: &Field) -> bool {
        let mut stmts = self.functions[field.init].body.walk();
        stmts.any(|stmt| matches!(stmt.kind, StmtKind::Assign(_, Rvalue::Read(Ambient::Field(_)))))
    }

    /// Whether this is the rule `tick` or `slip` of the clocks.
    pub fn passes_time(&self, rule: RuleId) -> bool {
        self.clocks.as_ref().is_some_and(|clocks| clocks.passes_in(rule))
    }
}
