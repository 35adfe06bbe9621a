//! Steps that would violate an invariant, in words.

use crate::bit::Bit;
use crate::circuit::Solution;
use crate::evaluator::Evaluator;
use crate::evaluator::step::Step;
use crate::evaluator::world::World;
use crate::value::{Key, Node, Value};
use smol_str::SmolStr;
use verdi_core::Span;
use verdi_hir::hir::{Effect, FiredEvent, Rule, Ty};
use verdi_hir::visit::{TreeNode, preorder};

/// A step that violates a property. Nothing is known of the world before it but that all invariants hold in it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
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
    /// What the interpreter finds there. `None` if it has not taken the step, as in the proof of a transformer for any system.
    pub failure: Option<Failure>,
}

/// How an invariant fails in the interpreter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// The names and values of the parameters that the proof leaves open.
    pub arguments: Vec<(SmolStr, String)>,
    /// The conjunct that fails.
    pub span: Span,
    /// The names and values of the variables for which it does.
    pub bindings: Vec<(SmolStr, String)>,
    /// Its fault, if it has no value.
    pub fault: Option<String>,
    /// The invariants that are false before the step. The proof cannot use them.
    pub excluded_by: Vec<SmolStr>,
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

impl Evaluator<'_> {
    /// A step from a world, as a solution has them.
    pub(crate) fn violation(&self, before: &World, step: &Step, solution: &Solution) -> Violation {
        let kinds = self.system.members.kinds.keys();
        let all = kinds.flat_map(|kind| self.nodes(kind).map(|(node, _)| node).collect::<Vec<_>>());
        let nodes: Vec<Node> = all.filter(|node| solution.value(self.exists(*node))).collect();
        let within = |arg: &Value| {
            arg.map(&|bit| Bit::constant(solution.value(bit)), &|int| int.within(&solution.ints))
        };
        let step = Step { args: step.args.iter().map(within).collect(), ..step.clone() };
        Violation {
            before: self.show_world(&before.within(solution), &nodes),
            event: self.event_of(&step, &nodes).unwrap_or(ShownEvent::Network),
            step: self.describe(&step),
            rule: step.rule,
            after: self.show_world(&step.after.within(solution), &nodes),
            nodes: nodes.into_iter().map(|node| self.name_of(node)).collect(),
            failure: None,
        }
    }

    fn show_world(&self, world: &World, nodes: &[Node]) -> ShownWorld {
        let state = |node: &Node| {
            let fields = self.system.members.kinds[node.kind].fields.values();
            let state = world.node(*node).into_iter().flat_map(|state| &state.fields);
            fields
                .zip(state)
                .map(|(field, value)| (field.name.clone(), self.show(value, &field.ty)))
                .collect()
        };
        let vars = self.network.vars.iter().zip(&world.vars);
        let mut packets = Vec::new();
        for (packet, copies) in world.packets.iter().zip(&world.copies) {
            let position = |end: Node| nodes.iter().position(|node| *node == end);
            if let (Some(true), Some(src), Some(dst)) =
                (copies.any.known(), position(packet.src), position(packet.dst))
            {
                let body = self.show_key(&Key::Data(packet.message, packet.fields.clone()), &Ty::Message);
                packets.push((ShownPacket { src, dst, body }, 1 + usize::from(copies.several == Bit::TRUE)));
            }
        }
        // Packets that differ only in numbers can look the same.
        packets.dedup();
        ShownWorld {
            states: nodes.iter().map(state).collect(),
            vars: vars.map(|(var, value)| (var.name.clone(), self.show(value, &var.ty))).collect(),
            packets: packets.into_iter().flat_map(|(it, copies)| std::iter::repeat_n(it, copies)).collect(),
        }
    }

    /// The event that a step causes with what its rule draws. `None` if it causes none, or one with other values.
    fn event_of(&self, step: &Step, nodes: &[Node]) -> Option<ShownEvent> {
        let rule = self.network.rules.iter().find(|rule| rule.name == step.rule)?;
        let drawn = |wanted: fn(&Ty) -> bool| {
            let mut binders = rule.binders.iter().zip(&step.args);
            binders.find(|((_, ty), _)| wanted(ty)).map(|(_, value)| value)
        };
        let position = |value: &Value| {
            let Value::Node(choice) = value else { return None };
            nodes.iter().position(|node| choice.single() == Some(node))
        };
        let at = || position(drawn(|ty| matches!(ty, Ty::Node | Ty::Kind(..)))?);
        Some(match fired(rule)? {
            FiredEvent::Input => {
                let input = drawn(|ty| *ty == Ty::Invocation)?;
                ShownEvent::Input(at()?, self.show(input, &Ty::Invocation))
            }
            FiredEvent::Deliver => {
                let Value::Data(packet) = drawn(|ty| *ty == Ty::Packet)? else { return None };
                let [src, dst, body] = packet.single()?.1.as_slice() else { return None };
                let (src, dst) = (position(src)?, position(dst)?);
                let body = self.show(body, &Ty::Message);
                ShownEvent::Deliver(ShownPacket { src, dst, body })
            }
            FiredEvent::Timeout => {
                let timer = drawn(|ty| *ty == Ty::Timer)?;
                ShownEvent::Timeout(at()?, self.show(timer, &Ty::Timer))
            }
            FiredEvent::Crash => ShownEvent::Crash(at()?),
            FiredEvent::Reboot => ShownEvent::Reboot(at()?),
        })
    }
}

/// The event that a rule causes. It causes one at most.
fn fired(rule: &Rule) -> Option<FiredEvent> {
    let mut found = None;
    preorder(&rule.body.body, |node| {
        if let TreeNode::Stmt(stmt) = node
            && let Effect::Fire(event) = stmt.kind.effect()
        {
            found = Some(event);
        }
    });
    found
}
