//! Steps of the subject that a transformer's calls of `inner` propose.
//!
//! Each call is one step. A packet is repeated before its last copy is delivered, if it is needed again.
//! Missing copies are made after the calls, and surplus packets are lost last. Each of these steps fires a
//! rule of the subject's network, so a wrong proposal can only fail.

use super::search::Search;
use super::{LIFTED_STEPS_MAX, RefinementMachine};
use crate::{Choice, Event, Model, PacketMove, Step, World};
use rustc_hash::FxHashSet;
use verdi_core::Value;

/// Finds out which handlers of the subject a step of the transformed system runs.
pub trait SubjectCalls: Sync {
    /// The events that the step gives to the subject, in order, each with its node.
    fn of(&self, world: &World, choice: &Choice) -> Vec<(u32, Event)>;

    /// Whether a handler of the subject accepts an input in the step. `None` if the subject gets none.
    fn accepts_input(&self, world: &World, choice: &Choice) -> Option<bool>;
}

/// Why the calls of a step are no steps of the subject.
#[derive(Clone, Debug)]
pub enum Obstacle {
    /// The subject's network cannot give this event to this node, with the inputs and outputs of the step.
    Call(u32, Event),
    /// The lifted world has a copy of this packet that the network cannot make.
    Extra(Value),
    /// The lifted world lacks a copy of this packet, which the network cannot lose.
    Missing(Value),
}

/// A world of the subject, and how many of the step's inputs and outputs have happened.
type Progress = (World, usize);

impl RefinementMachine<'_> {
    /// Whether the calls of a step lead the subject from the lifted world before it to the one after it.
    ///
    /// # Errors
    /// They do not, with the first obstacle if one is known.
    pub(super) fn replay_calls(&self, world: &World, choice: &Choice) -> Result<(), Option<Obstacle>> {
        if self.mapping.lift().is_none_or(|lift| lift.machine) {
            return Err(None);
        }
        let Step { ran, after: Ok(after), .. } = self.machine.step(world, choice) else { return Err(None) };
        let (Ok(start), Ok(goal)) = (self.lifted(world), self.lifted(&after)) else { return Err(None) };
        let events = self.shared_events(&ran);

        let calls = self.calls.of(world, choice);
        let mut reached = vec![(start, 0)];
        for (at, call) in calls.iter().enumerate() {
            let is_needed = |packet: &Value| goal.copies(packet) > 0 || calls[at + 1..].contains(call);
            if let Some(packet) = delivered_by(call).filter(is_needed) {
                self.add_copies(&mut reached, &packet);
            }
            reached = self.after_call(&reached, call, &events);
            if reached.is_empty() {
                return Err(Some(Obstacle::Call(call.0, call.1.clone())));
            }
        }

        let mut obstacle = None;
        for (world, matched) in reached {
            let is_goal =
                |it: &World| matched == events.len() && self.subject.key(it) == self.subject.key(&goal);
            match self.with_packets_of(world.clone(), &goal) {
                Ok(last) if is_goal(&last) => return Ok(()),
                Ok(_) => {}
                Err(found) => obstacle = obstacle.or(Some(found)),
            }
            // Other steps, such as a crash, count towards the limit.
            let search = || self.search(world, &goal, &events[matched..], LIFTED_STEPS_MAX);
            if !calls.is_empty() && matches!(search(), Search::Found(_)) {
                return Ok(());
            }
        }
        Err(obstacle)
    }

    /// Adds each world with a second copy of a packet, if it has only one.
    fn add_copies(&self, reached: &mut Vec<Progress>, packet: &Value) {
        let mut more = Vec::new();
        for (world, matched) in reached.iter().filter(|(world, _)| world.copies(packet) == 1) {
            more.extend(self.after_move(world, PacketMove::Added(packet.clone())).map(|it| (it, *matched)));
        }
        reached.append(&mut more);
    }

    /// The worlds after each step that does nothing but one call.
    fn after_call(
        &self,
        reached: &[Progress],
        (node, event): &(u32, Event),
        events: &[Value],
    ) -> Vec<Progress> {
        let mut seen = FxHashSet::default();
        let mut next = Vec::new();
        for (world, matched) in reached {
            for choice in self.subject.choices(world).enabled {
                let Step { ran, after: Ok(after), .. } = self.subject.step(world, &choice) else { continue };
                if matches!(&ran[..], [only] if only.node == *node && only.event == *event)
                    && let Some(more) = self.matching_events(&ran, &events[*matched..])
                    && seen.insert((self.subject.key(&after), matched + more))
                {
                    next.push((after, matched + more));
                }
            }
        }
        next
    }

    /// Repeats and loses packets until a world has as many copies of each as the goal.
    pub(super) fn with_packets_of(&self, mut world: World, goal: &World) -> Result<World, Obstacle> {
        for packet in goal.packets().iter() {
            if world.copies(packet) < goal.copies(packet) {
                let repeated = self.after_move(&world, PacketMove::Added(packet.clone()));
                world = repeated.ok_or_else(|| Obstacle::Extra(packet.clone()))?;
            }
        }
        for packet in world.packets().iter() {
            if world.copies(packet) > goal.copies(packet) {
                let lost = self.after_move(&world, PacketMove::Removed(packet.clone()));
                world = lost.ok_or_else(|| Obstacle::Missing(packet.clone()))?;
            }
        }
        Ok(world)
    }

    /// The world after the first step that moves one packet, and runs no handler.
    fn after_move(&self, world: &World, wanted: PacketMove) -> Option<World> {
        let mut steps =
            self.subject.choices(world).enabled.into_iter().map(|it| self.subject.step(world, &it));
        steps.find(|step| step.ran.is_empty() && step.moved == [wanted.clone()])?.after.ok()
    }
}

/// The packet that a call delivers.
fn delivered_by((node, event): &(u32, Event)) -> Option<Value> {
    let Event::Message { src, body } = event else { return None };
    Some(Value::data(0, vec![Value::Node(*src), Value::Node(*node), body.clone()]))
}
