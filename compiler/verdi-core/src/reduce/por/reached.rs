//! The events that may follow from an event, and why a search may be unable to use them.

use super::{EventKind, Independence, PendingEvent};
use crate::reduce::Reason;
use crate::{KindId, Program};
use std::collections::BTreeSet;

/// The most nodes whose sets fit into a word.
const NODES_MAX: usize = 64;

impl Independence {
    /// The reasons why a search cannot take the steps of some nodes alone.
    ///
    /// These are the [`Independence::obstacles`] and the rules that change variables of the network, as those make
    /// steps at several nodes depend on each other in most worlds.
    pub fn refusals(&self, program: &Program) -> Vec<Reason> {
        let mut found = self.obstacles.clone();
        for (id, used) in
            self.rules.iter().filter(|(id, used)| !used.writes.is_empty() && !program.never_fires(*id))
        {
            let rule = &program.network.rules[id];
            let vars: Vec<String> =
                used.writes.iter().map(|var| format!("`{}`", program.network.vars[*var].name)).collect();
            let text = format!("the rule `{}` changes {}, of all nodes together", rule.name, vars.join(", "));
            found.push(Reason::new(rule.span, text));
        }
        if self.kinds.len() > NODES_MAX {
            let whole = program.properties.values().map(|property| property.span).next().unwrap_or_default();
            found.push(Reason::new(whole, format!("there are more than {NODES_MAX} nodes")));
        }
        found
    }

    /// The nodes that may receive a message because of an event or of the events that follow from it, a bit for each.
    pub fn reached(&self, pending: PendingEvent) -> u64 {
        let (mut reached, mut todo) = (0, vec![pending]);
        let mut known = BTreeSet::from([pending]);
        while let Some(pending) = todo.pop() {
            for next in self.follows(pending) {
                if matches!(next.event, EventKind::Message(..)) {
                    reached |= 1_u64.checked_shl(next.node).unwrap_or(0);
                }
                if known.insert(next) {
                    todo.push(next);
                }
            }
        }
        reached
    }

    /// Whether a message may cause others that lead to a message of its own kind again.
    pub fn comes_back(&self, kind: KindId, event: EventKind) -> bool {
        let mut known = BTreeSet::new();
        let mut todo = vec![(kind, event)];
        while let Some((at, event)) = todo.pop() {
            let sends = self.effects.get(&(at, event)).map(|effects| &effects.sends);
            for (tag, receivers) in sends.into_iter().flatten() {
                let message = EventKind::Message(*tag, at);
                let next = receivers.kinds(at, event).into_iter().map(|to| (to, message));
                todo.extend(next.filter(|next| known.insert(*next)));
            }
        }
        known.contains(&(kind, event))
    }
}
