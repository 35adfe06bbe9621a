//! Runs that change one world in place.

use crate::machine::steps::support::{lock::*, network::network, packet};
use std::sync::Arc;
use verdi_core::{FieldId, PacketStore, Value};
use verdi_interp::Interp;
use verdi_machine::{Event, LoggedEvent, Machine, Model, World};

fn queue(world: &World) -> &Arc<Vec<Value>> {
    world.node(SERVER).field(FieldId::from_u32(0)).as_list()
}

/// Delivers a message of a client to the server.
fn deliver(machine: &Machine, world: &mut World, client: u32, message: u32) {
    let body = Value::unit(message);
    machine.add_packet(world, packet(client, SERVER, body.clone()));
    let arrives = LoggedEvent::Event(SERVER, Event::Message { src: client, body });
    let choice = machine.firing_for(world, &arrives).expect("no guard faults").expect("it is in flight");
    machine.advance(world, &choice, &[], None).expect("no handler faults");
}

#[test]
fn unshared_states_are_changed_in_place() {
    let mut sketch = lock_server(3, None);
    network(&mut sketch, PacketStore::Bag, &["deliver"]);
    let machine = Machine::without_keys(Interp::new(sketch.program));
    let mut world = machine.initial().expect("there is an initial world");
    deliver(&machine, &mut world, 1, LOCK);
    let place = Arc::as_ptr(queue(&world));
    deliver(&machine, &mut world, 2, LOCK);
    deliver(&machine, &mut world, 1, UNLOCK);
    assert_eq!((Arc::as_ptr(queue(&world)), queue(&world).as_slice()), (place, &[Value::Node(2)][..]));

    let older = world.clone();
    deliver(&machine, &mut world, 3, LOCK);
    assert_eq!((queue(&older).len(), queue(&world).len()), (1, 2));
}
