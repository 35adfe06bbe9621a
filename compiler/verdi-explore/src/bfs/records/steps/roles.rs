//! What each step is to a search that takes quiet steps lazily.

use super::NONE;
use crate::bfs::prefetch::prefetch;
use crate::bfs::steps::Step;
use crate::reduce::waits::Lazy;
use crate::vec_map::entry_or;
use indexmap::IndexSet;
use rustc_hash::FxBuildHasher;
use verdi_machine::{Cause, Firing, IndexedModel, PacketOp, Quiet, Update};

/// A step, and what it may depend on.
#[derive(Clone, Copy, Debug)]
pub(in crate::bfs::records) struct Role {
    pub(in crate::bfs::records) class: Class,
    /// The node at which it happens, and the packet that it draws, or [`NONE`].
    pub(in crate::bfs::records) node: u32,
    pub(in crate::bfs::records) packet: u32,
    pub(in crate::bfs::records) cause: Cause,
}

/// How a step is taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::bfs::records) enum Class {
    /// The world after it is stored.
    Loud,
    /// It is not, in most worlds. This is the position of what the step makes possible.
    Quiet(u32),
    /// It only uses up packets, or firings of bounded rules. Whatever can follow it can happen without it, one step
    /// sooner, so it is not taken.
    Futile,
    /// The same, except that it may leave no packet in flight, and that is seen. It is loud.
    Loss,
    /// A bound of 0 holds it back.
    Disabled,
    /// It faults, or its rule does.
    Faults,
}

/// The roles of steps.
#[derive(Debug, Default)]
pub(in crate::bfs::records) struct Roles {
    /// By the position of a delta.
    roles: Vec<Role>,
    /// With the node of each.
    quiet: IndexSet<(u32, Quiet), FxBuildHasher>,
}

impl Roles {
    /// The role of a rule's fault, which belongs to no firing.
    const OF_RULE: Role = Role { class: Class::Faults, node: NONE, packet: NONE, cause: Cause::Other };

    #[inline(always)]
    pub(in crate::bfs::records) fn get(&self, delta: u32) -> Role {
        self.roles.get(delta as usize).copied().unwrap_or(Self::OF_RULE)
    }

    #[inline(always)]
    pub(in crate::bfs::records) fn prefetch(&self, delta: u32) {
        prefetch(self.roles.as_ptr().wrapping_add(delta as usize));
    }

    pub(super) fn set(&mut self, delta: u32, role: Role) {
        *entry_or(&mut self.roles, delta as usize, || Self::OF_RULE) = role;
    }

    /// What a quiet step makes possible, and its node. One that only copies a packet has none.
    #[inline(always)]
    pub(in crate::bfs::records) fn quiet(&self, at: u32) -> &(u32, Quiet) {
        &self.quiet[at as usize]
    }

    /// The role of a step of a firing whose target is in a state.
    pub(super) fn role_of(
        &mut self,
        model: &dyn IndexedModel,
        lazy: &Lazy,
        (vars, state): (u32, u32),
        (firing, step): (&Firing, &Step),
        driver: Option<u32>,
    ) -> Role {
        let (node, packet) = (firing.target.unwrap_or(NONE), driver.unwrap_or(NONE));
        let threads = model.tickets().threads();
        // A disruption may have an effect after quiet steps even where it has none without them. No packet drives one.
        let disruption = driver.is_none().then(|| threads.disruption(firing)).flatten();
        let plain = |class: Class| Role { class, node, packet, cause: disruption.unwrap_or_default() };
        let update = match step {
            Step::SelfLoop | Step::Futile(_) => return plain(Class::Futile),
            Step::Disabled => return plain(Class::Disabled),
            Step::Deferred(_) => unreachable!("a reduced search defers no step"),
            Step::Fault(_) | Step::TooMany(_) => return plain(Class::Faults),
            Step::Change(update) => update,
        };
        let (cause, quiet) =
            disruption.map_or_else(|| threads.classify(vars, firing, state, update), |it| (it, None));
        let removes =
            !update.releases.is_empty() || update.packets.iter().any(|op| matches!(op, PacketOp::Remove(_)));
        let class = match quiet {
            _ if !firing.counters.iter().all(|(bound, _)| lazy.reached.contains(bound)) => Class::Loud,
            _ if only_uses_up(firing, update) => {
                if lazy.sees_emptiness && removes {
                    Class::Loss
                } else {
                    Class::Futile
                }
            }
            // Without a quiet step at the end of a run, some packet has to be in flight exactly if one is with it.
            Some(quiet) if lazy.sees_emptiness && removes && quiet.sent.is_empty() => Class::Loud,
            // The search has to reach `bound packets` if any run does; see `assumptions`.
            Some(quiet) if model.shape().packets_max.is_some() && adds_packets(&quiet, update, packet) => {
                Class::Loud
            }
            Some(quiet) => Class::Quiet(self.quiet.insert_full((node, quiet)).0 as u32),
            None => Class::Loud,
        };
        Role { class, node, packet, cause }
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> usize {
        size_of_val(self.roles.as_slice()) + 160 * self.quiet.len()
    }
}

/// Whether a step may leave more packets in flight. Only its driver is certain to be there for removal.
fn adds_packets(quiet: &Quiet, update: &Update, driver: u32) -> bool {
    quiet.sent.len() > usize::from(update.packets.contains(&PacketOp::Remove(driver)))
}

/// Whether a step changes nothing but counters, and takes packets out of flight.
fn only_uses_up(firing: &Firing, update: &Update) -> bool {
    (update.state, update.vars) == (None, None)
        && update.events.is_empty()
        && update.releases.is_empty()
        && update.packets.iter().all(|op| matches!(op, PacketOp::Remove(_)))
        && firing.needs.are_none()
}
