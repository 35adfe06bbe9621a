//! The static facts about a program that partial-order reduction needs.

use crate::Choice;
use verdi_core::reduce::{ActionAtNode, EventKind, Independence, PendingEvent, Reason, independence};
use verdi_core::{ActsOn, KindId, Program};

/// Bounds on the causal effects of firings, for partial-order reduction; see `verdi_core::reduce::por`.
#[derive(Debug)]
pub struct Influences {
    independence: Independence,
    kinds: Vec<KindId>,
}

/// The possible effects of a firing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Influence {
    /// The node that takes the step, if there is one.
    pub node: Option<u32>,
    /// The nodes that may receive a message as a direct or indirect consequence, as a bit set.
    pub reaches: u64,
    /// Whether the handler sends only messages that can never cause another message of the delivered kind.
    /// Chains of such deliveries are finite.
    pub descends: bool,
}

impl Influences {
    /// Analyses a verified program.
    ///
    /// # Errors
    /// The reasons why partial-order reduction could change the results.
    pub fn of(program: &Program) -> Result<Self, Vec<Reason>> {
        let independence = independence(program);
        let refusals = independence.refusals(program);
        if !refusals.is_empty() {
            return Err(refusals);
        }
        Ok(Self { independence, kinds: program.nodes.values().map(|node| node.kind).collect() })
    }

    /// The possible effects of a firing that is within the bounds.
    pub fn of_choice(&self, choice: &Choice) -> Influence {
        let used = &self.independence.rules[choice.rule];
        let Some(at) = used.at else { return Influence::default() };
        let node = at.node(&choice.args);
        let kind = self.kinds[node as usize];
        let delivered = match at {
            ActsOn::PacketDst(place) => choice.args.get(place),
            ActsOn::Node(_) => None,
        };
        let events = self.independence.effects.keys().filter(|(of, _)| *of == kind).map(|(_, event)| *event);
        let pending: Vec<PendingEvent> = match (used.action, delivered) {
            (ActionAtNode::Deliver, Some(packet)) => {
                let sender = packet.fields()[0].as_node();
                let event = EventKind::Message(packet.fields()[2].tag(), self.kinds[sender as usize]);
                vec![PendingEvent { node, event, sender: Some(sender) }]
            }
            (action, _) => {
                let meant = events.filter(|event| is_of(action, *event));
                meant.map(|event| PendingEvent { node, event, sender: None }).collect()
            }
        };
        let descends = |pending: &PendingEvent| !self.independence.comes_back(kind, pending.event);
        Influence {
            node: Some(node),
            reaches: pending.iter().fold(0, |all, pending| all | self.independence.reached(*pending)),
            descends: used.action == ActionAtNode::Deliver && pending.iter().all(descends),
        }
    }
}

/// Whether a rule with this action can cause such an event.
fn is_of(action: ActionAtNode, event: EventKind) -> bool {
    match action {
        ActionAtNode::Input => matches!(event, EventKind::Input(_)),
        ActionAtNode::Deliver => matches!(event, EventKind::Message(..)),
        ActionAtNode::Timeout => matches!(event, EventKind::Timeout(_)),
        ActionAtNode::Crash => event == EventKind::Crash,
        ActionAtNode::Reboot => event == EventKind::Reboot,
        ActionAtNode::Move | ActionAtNode::Nowhere => false,
    }
}
