//! Steps that would violate an invariant, in words.

use smol_str::SmolStr;
use verdi_core::Span;

/// A step that violates a property. Nothing is known of the world before it but that all invariants hold in it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The names and values of the parameters that the proof leaves open.
    pub arguments: Vec<(SmolStr, String)>,
    /// The names of the nodes that matter. Everything else refers to them by position.
    pub nodes: Vec<SmolStr>,
    /// The world before.
    pub before: ShownWorld,
    /// The rule that fires.
    pub rule: SmolStr,
    /// What happens, such as `deliver Lock from Client[0] to Server`.
    pub step: String,
    /// The event of the step.
    pub event: ShownEvent,
    /// The world afterwards.
    pub after: ShownWorld,
    /// How an invariant fails there. `None` if it is the refinement of a transformer that fails.
    pub failure: Option<Failure>,
    /// How the refinement of a transformer fails.
    pub of_subject: Option<SubjectStep>,
}

/// What a step of a transformer does to the packets of its subject, in words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubjectStep {
    /// The lifted packets before the step.
    pub before: Vec<String>,
    /// The packet that the subject receives.
    pub taken: Option<String>,
    /// The lifted packets after the step.
    pub after: Vec<String>,
    /// Why the subject's network cannot do this.
    pub reason: String,
}

/// How an invariant fails in the interpreter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// The conjunct that fails.
    pub span: Span,
    /// The names and values of the variables for which it does.
    pub bindings: Vec<(SmolStr, String)>,
    /// Its fault, if it has no value.
    pub fault: Option<String>,
    /// The invariants that are false before the step. The proof cannot use them.
    pub excluded_by: Vec<SmolStr>,
    /// All steps after which the invariant was found to fail, in words such as "after `drop`".
    pub steps: Vec<String>,
    /// Whether parts of the worlds are left out. They are as at the start.
    pub is_partial: bool,
}

/// A world in words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShownWorld {
    /// For each node the names and values of its fields.
    pub states: Vec<Vec<(SmolStr, String)>>,
    /// The names and values of the network's variables.
    pub vars: Vec<(SmolStr, String)>,
    /// The packets in flight. Each copy is listed.
    pub packets: Vec<ShownPacket>,
}

/// A packet in words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShownPacket {
    /// Its source.
    pub src: usize,
    /// Its destination.
    pub dst: usize,
    /// The message.
    pub body: String,
}

/// What a step makes happen at a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ShownEvent {
    /// The nodes start. The worlds before and after it are the initial one.
    Start,
    /// A node gets an input.
    Input(usize, String),
    /// A packet arrives.
    Deliver(ShownPacket),
    /// The timer of a node fires.
    Timeout(usize, String),
    /// A node crashes.
    Crash(usize),
    /// A node restarts.
    Reboot(usize),
    /// Nothing: only the network changes.
    Network,
}

/// The most lines for a world.
const LINES_MAX: usize = 24;

impl Violation {
    /// The world before the step, or the one after it: a line for each node, and for each packet in flight.
    pub fn lines(&self, world: &ShownWorld) -> Vec<String> {
        let states = self.nodes.iter().zip(&world.states).filter(|(_, fields)| !fields.is_empty());
        let mut lines: Vec<String> = states
            .map(|(node, fields)| {
                let fields: Vec<String> =
                    fields.iter().map(|(name, value)| format!("{name} = {value}")).collect();
                format!("{node}: {}", fields.join(", "))
            })
            .collect();
        lines.extend(world.packets.iter().map(|packet| {
            let (src, dst) = (&self.nodes[packet.src], &self.nodes[packet.dst]);
            format!("in flight: {} from {src} to {dst}", packet.body)
        }));
        let more = lines.len().saturating_sub(LINES_MAX);
        if more > 0 {
            lines.truncate(LINES_MAX);
            lines.push(format!("and {more} more"));
        }
        lines
    }
}
