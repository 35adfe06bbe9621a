//! Time in a run: how much has passed, what the clocks say, and which timers are late.

use std::collections::BTreeMap;
use verdi_core::{Countdown, FieldRole, Value};
use verdi_machine::{Choice, Event, Machine, NodeEvent, World};

/// The time of a step, in a run with clocks. All durations are in microseconds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Moment {
    /// The time from the start to the end of the step.
    pub at: i64,
    /// The clock of each node after it.
    pub clocks: Vec<i64>,
    /// The time that passes in it.
    pub passes: i64,
    /// Of a slip: the node, and how far its clock advances.
    pub slip: Option<(usize, i64)>,
    /// Of a timeout: how long it has been due.
    pub late: i64,
}

/// Follows a run.
#[derive(Default)]
pub(super) struct Stopwatch {
    at: i64,
    /// Since when each countdown has been over, or when it will be, by node and by timer or ticket.
    over_since: BTreeMap<(u32, Value), i64>,
}

impl Stopwatch {
    /// The moment of the next step. `world` is the one after it or, if it faults, before it.
    pub(super) fn moment(
        &mut self,
        machine: &Machine,
        choice: Option<&Choice>,
        ran: &[NodeEvent],
        world: &World,
    ) -> Option<Moment> {
        let (program, clocks) = (machine.program(), machine.program().clocks.as_ref()?);
        let slip = choice.filter(|choice| clocks.slip == Some(choice.rule));
        let passes = choice.map_or(0, |choice| choice.tick_count(program)) as i64 * clocks.step;
        self.at += passes;
        let fired = ran.first().and_then(|ran| {
            let Event::Timeout(timer) = ran.event else { return None };
            let info = &program.timers[timer as usize];
            let ticket = choice?.chosen(program).find(|(ty, _)| info.ends_waits() && program.is_ticket(*ty));
            let since =
                self.over_since.remove(&(ran.node, ticket.map_or(Value::unit(timer), |it| it.1.clone())))?;
            // Without a limit on lateness, a countdown is over where its range begins.
            let late = clocks.late_of(program.kind_of(ran.node), timer);
            Some(since + if late.is_none() { (info.to_us - info.from_us) as i64 } else { 0 })
        });

        let countdowns = (0..world.node_count()).flat_map(|node| {
            let fields = [FieldRole::Countdowns, FieldRole::Deadlines]
                .into_iter()
                .filter_map(move |it| program.kind_of(node).own_field(it));
            let entries = fields.flat_map(move |field| world.node(node).field(field).as_map().iter());
            entries.map(move |(key, it)| ((node, key.clone()), Countdown::of(it)))
        });
        // A countdown may end inside a leap, so its end is noted in advance.
        let ends = countdowns.map(|(key, countdown)| {
            let end = if countdown.is_over() {
                self.over_since.get(&key).map_or(self.at, |end| self.at.min(*end))
            } else {
                let rest = countdown.left.saturating_add(countdown.slack).saturating_add(clocks.step - 1);
                self.at.saturating_add(rest - rest % clocks.step)
            };
            (key, end)
        });
        self.over_since = ends.collect();

        Some(Moment {
            at: self.at,
            clocks: (0..world.node_count()).filter_map(|node| machine.clock(world, node)).collect(),
            passes,
            slip: slip.and_then(|it| {
                Some((it.args.first()?.as_node() as usize, it.args.get(1)?.as_int() * passes))
            }),
            late: fired.map_or(0, |since| (self.at - since).max(0)),
        })
    }
}
