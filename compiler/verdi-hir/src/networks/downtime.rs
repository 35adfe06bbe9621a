//! How long a crashed node is down, which matters for the threads that survive its crash, and for `on down`.

use super::{contains, fires, reads, writes};
use crate::hir::{Durability, Expr, ExprKind, Field, FiredEvent, Kind, NetVar, Network, Rule};
use crate::visit::TreeNode;
use verdi_core::FieldRole;

/// When the threads that have survived a crash may run again.
pub(crate) enum Downtime<'a> {
    /// After the reboot, and never if the network has none.
    UntilReboot,
    /// Whenever the restrictions of `resume` allow it. Without any, a crash takes no time.
    AsRestricted,
    /// A crash changes this variable, and the network does not say what that means for threads.
    Unclear(&'a NetVar),
}

impl<'a> Downtime<'a> {
    pub(crate) fn of(network: &'a Network) -> Self {
        let restrictions = &network.resume_guards;
        let reboots = network.rules.iter().any(|rule| fires(rule, FiredEvent::Reboot));
        let reads_variable =
            |it: TreeNode<'_>| matches!(it, TreeNode::Expr(Expr { kind: ExprKind::NetVar(_), .. }));
        let is_unconditional = restrictions.iter().any(|it| !contains(it, reads_variable));
        let is_always_up = !reboots && is_unconditional;

        let mut unclear = None;
        let mut is_said = is_unconditional;
        for var in network.vars.iter().filter(|var| is_written_in(network, FiredEvent::Crash, var)) {
            // A restriction that reads only other variables is about something else, such as a pause.
            let is_restricted = is_always_up || restrictions.iter().any(|it| reads(it, var));
            if !is_restricted && lasts_until_reboot(network, var) {
                return Self::UntilReboot;
            }
            is_said |= is_restricted;
            unclear.get_or_insert(var);
        }
        unclear.filter(|_| !is_said).map_or(Self::AsRestricted, Self::Unclear)
    }
}

impl Kind {
    /// Whether a field survives a crash in checks, tests and proofs. A deployed node keeps only those that
    /// are declared durable: it loses its waits as a network loses requests, and always restarts.
    pub fn durability_under(&self, field: &Field, network: &Network) -> Durability {
        let survives = match field.role {
            FieldRole::Waits | FieldRole::Replies => self.keeps_waits,
            // A watcher that is up again at once goes on noticing crashes. A numbered process needs the
            // reset.
            FieldRole::Running => {
                self.fields.values().all(|it| it.role != FieldRole::Process)
                    && network.has_crashes()
                    && matches!(Downtime::of(network), Downtime::AsRestricted)
            }
            _ => false,
        };
        if survives { Durability::Durable } else { field.durability }
    }
}

/// Whether only crashes and reboots change a variable, and a reboot resets it or it holds back events.
fn lasts_until_reboot(network: &Network, var: &NetVar) -> bool {
    let is_crash_or_reboot = |rule: &Rule| fires(rule, FiredEvent::Crash) || fires(rule, FiredEvent::Reboot);
    if network.rules.iter().any(|rule| writes(rule, var) && !is_crash_or_reboot(rule)) {
        return false;
    }

    let holds_back_events = |rule: &Rule| {
        let events = [FiredEvent::Deliver, FiredEvent::Input, FiredEvent::Timeout];
        let mut parts = rule.domains.iter().chain(&rule.guards).chain([&rule.body]);
        events.into_iter().any(|event| fires(rule, event)) && parts.any(|code| reads(code, var))
    };
    is_written_in(network, FiredEvent::Reboot, var) || network.rules.iter().any(holds_back_events)
}

fn is_written_in(network: &Network, event: FiredEvent, var: &NetVar) -> bool {
    network.rules.iter().any(|rule| fires(rule, event) && writes(rule, var))
}
