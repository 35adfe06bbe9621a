//! Time, counted from the start of a run. Instants and durations are ints, in microseconds, and nothing is ever forgotten.

use std::collections::BTreeSet;

use smol_str::SmolStr;
use verdi_diagnostics::Span;
use verdi_syntax::ast::{Event, Expr, Fairness, NodeItem, Schedule};

use super::evaluator::{Access, Evaluator, Frame, Namespace};
use super::names::Program;
use super::value::{Outcome, Value, unsupported};
use super::waits::End;
use super::world::World;

/// The last field of a packet that has been in flight while time passed, if the check limits the delay.
const AGE: &str = "#age";

/// The arguments of `clocks`.
#[derive(Clone, Copy, Debug)]
pub(super) struct Clocks {
    pub(super) step: i64,
    pub(super) skew: i64,
    pub(super) delay: Option<i64>,
    pub(super) late: Option<i64>,
}

/// When a timer or a wait is due, by the clock of its node. Without `clocks`, all is 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Deadline {
    earliest: i64,
    latest: i64,
    /// The time that has passed since it had to fire, up to [`Clocks::late`].
    overdue: i64,
}

impl Deadline {
    pub(super) fn is_due(self, now: i64) -> bool {
        self.earliest <= now
    }
}

impl Clocks {
    /// Whether no more time may pass before a timer fires or a wait ends.
    pub(super) fn is_urgent(self, deadline: Deadline, now: i64) -> bool {
        deadline.latest <= now && Some(deadline.overdue) == self.late
    }

    /// Whether no more time may pass before a packet is delivered.
    pub(super) fn is_oldest(self, packet: &Value) -> bool {
        Some(age(packet)) == self.delay
    }

    /// Lets one step pass. The clock of one node may advance by another number of steps. `resumable` has the numbers of the waits that
    /// `resume` can end.
    pub(super) fn pass(self, world: &mut World, slip: Option<(usize, i64)>, resumable: &BTreeSet<usize>) {
        for (at, node) in world.nodes.iter_mut().enumerate() {
            let count = |deadline: &mut Deadline| {
                if deadline.latest <= node.clock {
                    deadline.overdue = (deadline.overdue + self.step).min(self.late.unwrap_or(0));
                }
            };
            node.timers.values_mut().for_each(count);
            for age in node.crashed_callers.values_mut() {
                *age = (*age + self.step).min(self.delay.unwrap_or(0));
            }
            for wait in &mut node.waits {
                match wait.end {
                    Some(End::Resume) if !resumable.contains(&wait.number) => wait.deadline.overdue = 0,
                    Some(_) => count(&mut wait.deadline),
                    None => {}
                }
            }
            node.clock += self.step * slip.filter(|(node, _)| *node == at).map_or(1, |(_, steps)| steps);
        }
        for packet in &mut world.packets {
            *packet = with_age(packet.clone(), (age(packet) + self.step).min(self.delay.unwrap_or(0)));
        }
    }
}

pub(super) fn age(packet: &Value) -> i64 {
    packet.field(AGE).and_then(|age| age.as_int().ok()).unwrap_or(0)
}

pub(super) fn with_age(mut packet: Value, age: i64) -> Value {
    if let Value::Data(data) = &mut packet {
        data.fields.retain(|(label, _)| label != AGE);
        data.fields.extend((age > 0).then(|| (AGE.into(), Value::Int(age))));
    }
    packet
}

/// The greatest common divisor of the durations in a check, and in the declarations that it names directly or through others.
pub(super) fn default_step(program: &Program, check: Span) -> i64 {
    const UNITS: [(&str, i64); 6] = [
        ("us", 1),
        ("ms", 1_000),
        ("s", 1_000_000),
        ("min", 60_000_000),
        ("h", 3_600_000_000),
        ("d", 86_400_000_000),
    ];
    let (mut todo, mut known, mut step) = (vec![check], BTreeSet::new(), 0);
    while let Some(span) = todo.pop() {
        let text = program.text(span);
        let named =
            verdi_syntax::names(text).filter_map(|name| program.declaration(span.file.0 as usize, name));
        todo.extend(named.filter(|span| known.insert(*span)));
        for (_, token) in verdi_syntax::tokens(span.file, text) {
            let word = text[token.start as usize..token.end as usize].replace('_', "");
            let us =
                |(unit, scale): &(&str, i64)| Some(word.strip_suffix(unit)?.parse::<i64>().ok()? * scale);
            let mut other = UNITS.iter().find_map(us).unwrap_or(0);
            while other != 0 {
                (step, other) = (other, step % other);
            }
        }
    }
    if step == 0 { 1_000_000 } else { step }
}

impl<'a> Evaluator<'a> {
    /// Chooses the first value of each clock. The slowest shows 0.
    pub(super) fn set_clocks(&mut self) -> Outcome<()> {
        let Some(Clocks { step, skew, .. }) = self.system.clocks else { return Ok(()) };
        let mut all = vec![Vec::new()];
        for _ in &self.world.nodes {
            let longer = |clocks: &Vec<i64>| {
                Vec::from_iter((0..=skew / step).map(|steps| [clocks.as_slice(), &[steps * step]].concat()))
            };
            all = all.iter().flat_map(longer).collect();
        }
        all.retain(|clocks| clocks.contains(&0));
        let Some(clocks) = self.picks.one_of(&all) else { return unsupported("clocks without nodes") };
        self.world.nodes.iter_mut().zip(clocks).for_each(|(node, clock)| node.clock = *clock);
        Ok(())
    }

    /// The deadline of something that the current node begins to wait for now.
    pub(super) fn deadline_after(&mut self, from: &'a Expr, to: Option<&'a Expr>) -> Outcome<Deadline> {
        let from = self.value(from)?.as_int()?;
        let to = to.map_or(Ok(from), |to| self.value(to)?.as_int())?;
        Ok(match (self.system.clocks, self.frame.node) {
            (Some(_), Some(node)) => {
                let now = self.world.nodes[node].clock;
                Deadline { earliest: now + from.max(0), latest: now + to.max(0), overdue: 0 }
            }
            _ => Deadline::default(),
        })
    }

    /// The deadline of a timer that is armed now, for its declared duration.
    pub(super) fn declared_deadline(
        &mut self,
        node: usize,
        (layer, name): &(usize, SmolStr),
    ) -> Outcome<Deadline> {
        let items = self.system.declaration(*layer, node).map_or(&[][..], |decl| &decl.items);
        let range = items.iter().find_map(|item| match item {
            NodeItem::Timer(timer) if timer.name.text == *name => match &timer.schedule {
                Schedule::Every(period) => Some((period, None)),
                Schedule::After { from, to } => Some((from, to.as_ref())),
                Schedule::None => None,
            },
            _ => None,
        });
        let Some((from, to)) = range else { return unsupported("a timer without a duration") };
        self.in_declaration(node, *layer, |it| it.deadline_after(from, to))
    }

    /// Evaluates something in the declaration of a node, where its state is not known.
    fn in_declaration<T>(&mut self, node: usize, layer: usize, evaluate: impl FnOnce(&mut Self) -> T) -> T {
        let frame = Frame {
            namespace: Namespace::Layer(layer),
            access: Access::Nothing,
            node: Some(node),
            caller: None,
        };
        // No variable is in scope, and whether a timer was armed is no part of the context of a wait.
        let before =
            (std::mem::replace(&mut self.frame, frame), std::mem::take(&mut self.locals), self.run.take());
        let result = evaluate(self);
        (self.frame, self.locals, self.run) = before;
        result
    }

    /// Whether only `unfair` handlers take a timer, so that it has no deadline. An instance lacks the
    /// handlers whose guards are false in every state.
    pub(super) fn is_unfair(&mut self, node: usize, (layer, name): &(usize, SmolStr)) -> bool {
        let is_instance = self.system.nodes[node].library.is_some();
        let items = self.system.declaration(*layer, node).map_or(&[][..], |decl| &decl.items);

        let mut declared = Vec::new();
        for item in items {
            let NodeItem::Handler(handler) = item else { continue };
            if !matches!(&handler.event, Event::Timeout { inner: false, timer } if timer.text == *name) {
                continue;
            }
            if let Some(guard) = handler.guard.as_ref().filter(|_| is_instance)
                && let Ok(Value::Bool(false)) = self.in_declaration(node, *layer, |it| it.value(guard))
            {
                continue;
            }
            declared.push(handler.fairness);
        }
        !declared.is_empty() && declared.iter().all(|it| matches!(it, Some(Fairness::None)))
    }

    /// Arms the timers that are not armed yet.
    pub(super) fn arm(
        &mut self,
        node: usize,
        timers: impl IntoIterator<Item = (usize, SmolStr)>,
    ) -> Outcome<()> {
        for timer in timers {
            let deadline = self.declared_deadline(node, &timer)?;
            self.world.nodes[node].timers.entry(timer).or_insert(deadline);
        }
        Ok(())
    }

    /// Notes that the current step fires a timer or ends a wait.
    pub(super) fn meet(&mut self, node: usize, deadline: Deadline) {
        let now = self.world.nodes[node].clock;
        self.is_urgent |= self.system.clocks.is_some_and(|clocks| clocks.is_urgent(deadline, now));
    }
}
