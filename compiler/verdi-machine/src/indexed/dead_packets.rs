//! Decides whether anything can see a packet that no longer has an effect.
//!
//! If nothing can, `--collapse dead` may take such packets out of flight. `verdi-explore/src/reduce/dead.rs`
//! does so during a search, and has the argument.

use super::classes::{Class, ClassifiedRule};
use super::footprint::Footprint;
use verdi_core::reduce::Reason;
use verdi_core::{FuncId, ObserverKind, PacketStore, Program, PropertyKind, Span};

/// What could tell whether a packet is in flight that has no effect any more. If there is nothing, a search may take such packets out of
/// flight.
pub fn what_sees_dead_packets(program: &Program) -> Vec<Reason> {
    let mut found = Vec::new();
    let mut see = |span: Span, text: String| found.push(Reason { span, text });
    let sees = |func: FuncId| Footprint::of(program, func).reads_packets;
    for (id, rule) in &program.network.rules {
        let ClassifiedRule { class, guard, .. } = ClassifiedRule::of(program, id, false);
        let is_plain = guard.is_none() && !program.chooses_or_releases();
        if !matches!(class, Class::Driven { .. }) || !is_plain {
            let functions =
                rule.binders.iter().map(|binder| binder.domain).chain(rule.guard).chain([rule.body]);
            if functions.into_iter().any(sees) {
                see(
                    rule.span,
                    format!("`{}` depends on more than one packet and the network's variables", rule.name),
                );
            }
        } else if program.network.packets == PacketStore::Fifo {
            see(rule.span, "in a queue, dropping a packet unblocks the next one".to_owned());
        } else if program.packets_max.is_some() {
            see(rule.span, format!("`bound packets` counts what `{}` draws", rule.name));
        }
    }
    for property in program.properties.values() {
        let name = &property.name;
        match property.kind {
            PropertyKind::NoFault => {}
            PropertyKind::NoDeadlock => {
                see(property.span, format!("`{name}` asks whether a packet can be delivered"))
            }
            PropertyKind::LeadsTo
            | PropertyKind::Eventually(_)
            | PropertyKind::SettledInvariant
            | PropertyKind::SettledReach => {
                see(property.span, format!("`{name}` is about whole runs, so it needs every step"));
            }
            PropertyKind::Invariant | PropertyKind::Reach => {
                if property.parts.iter().any(|part| sees(part.func)) {
                    see(property.span, format!("`{name}` reads the packets in flight"));
                }
            }
        }
    }
    if let Some(constraint) = program.constraint.filter(|constraint| sees(*constraint)) {
        see(program.functions[constraint].span, "the constraint reads the packets in flight".to_owned());
    }
    for observer in program.observers.values() {
        if let ObserverKind::Monitor(monitor) = &observer.kind
            && let Some(func) = monitor.on_step
        {
            see(program.functions[func].span, format!("`{}` observes every step", observer.name));
        }
        if let Some(func) = observer.functions().find(|func| sees(*func)) {
            see(program.functions[func].span, format!("`{}` reads the packets in flight", observer.name));
        }
    }
    found
}
