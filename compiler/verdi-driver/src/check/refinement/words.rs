//! The words for the worlds and changes of a subject.

use verdi_core::{Program, Value, show};
use verdi_machine::{Change, Machine, World};

/// A world of the subject in full.
pub(super) fn world_lines(subject: &Machine, world: &World) -> Vec<String> {
    let program = subject.program();
    let mut lines = Vec::new();
    for node in 0..world.node_count() {
        let kind = program.kind_of(node);
        let fields = kind.fields.iter().map(|(id, field)| {
            format!("{} = {}", field.name, show(program, field.ty, world.node(node).field(id)))
        });
        lines.push(format!("  {}: {}", program.node_name(node), fields.collect::<Vec<_>>().join(", ")));
    }
    lines.extend(world.packets().iter().map(|packet| format!("  {}", packet_text(program, packet))));
    lines
}

pub(super) fn change_text(program: &Program, change: &Change) -> String {
    match change {
        Change::Field { node, field, ty, from, to } => {
            let name = &program.kind_of(*node).fields[*field].name;
            let (from, to) = (show(program, *ty, from), show(program, *ty, to));
            format!("{}.{name}: {from} → {to}", program.node_name(*node))
        }
        Change::Armed { node, timer } => {
            format!("{} arms {}", program.node_name(*node), program.timers[*timer as usize].name)
        }
        Change::Disarmed { node, timer } => {
            format!("{} disarms {}", program.node_name(*node), program.timers[*timer as usize].name)
        }
        Change::Var { var, ty, from, to } => {
            let name = &program.network.vars[*var].name;
            format!("{name}: {} → {}", show(program, *ty, from), show(program, *ty, to))
        }
        Change::PacketAdded { packet, copies } => format!("+{copies} {}", packet_text(program, packet)),
        Change::PacketRemoved { packet, copies } => format!("-{copies} {}", packet_text(program, packet)),
        Change::Event(event) => event_text(program, event),
    }
}

pub(super) fn packet_text(program: &Program, packet: &Value) -> String {
    let fields = packet.fields();
    let body = show(program, program.special.message, &fields[2]);
    let (from, to) = (fields[0].as_node(), fields[1].as_node());
    format!("{body} from {} to {}", program.node_name(from), program.node_name(to))
}

pub(super) fn event_text(program: &Program, event: &Value) -> String {
    let fields = event.fields();
    let (word, ty) = match event.tag() {
        0 => ("input", program.special.input),
        _ => ("output", program.special.output),
    };
    format!("{word} {} at {}", show(program, ty, &fields[2]), program.node_name(fields[0].as_node()))
}
