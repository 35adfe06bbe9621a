use super::*;

fn shape(packets: PacketStore) -> Shape {
    Shape {
        kinds: vec![0, 1, 1],
        packets,
        has_vars: true,
        has_trace: false,
        has_events: false,
        counters: vec![3, 0],
        counter_bounds: Vec::new(),
        packets_max: None,
        start: None,
        depth_max: None,
        has_world_rules: false,
        has_later_world_rules: false,
        world_rule_bounds: verdi_machine::WorldRuleBounds::default(),
        chooses: false,
        has_clocks: false,
        has_tickets: false,
        holders: Vec::new(),
        sorts_queues: false,
        may_get_stuck: false,
        shares_promises: false,
        tick: None,
        input_rules: Vec::new(),
        guards: 0..0,
        properties: Vec::new(),
        predicates: Vec::new(),
        premises: Vec::new(),
        constraint: None,
        observer_reads: None,
    }
}

fn world() -> IndexedWorld {
    IndexedWorld { nodes: vec![5, 2, 3], vars: 1, trace: 0, remaining: vec![3, 0], packets: vec![0, 2, 2, 2] }
}

#[test]
fn packing_can_be_undone() {
    let shape = shape(PacketStore::Bag);
    let mut census = Census::new(&shape);
    let packed = loop {
        let layout = Layout::new(&shape, &census).unwrap();
        match layout.pack(&world(), &[]) {
            Ok(word) => break (layout, word),
            Err(overflow) => census.add(overflow),
        }
    };
    let (layout, word) = packed;
    assert_eq!(layout.unpack(word).0, world());
    assert_eq!(layout.packet_count(word), 4);
    assert_eq!(layout.present_and_full(word).0.count_ones(), 2);
    census.add(Overflow::Copies { packet: 7, copies: 9 });
    let wider = Layout::new(&shape, &census).unwrap();
    assert_eq!(wider.unpack(layout.moves_to(&wider).apply(word)).0, world());
}

#[test]
fn a_layout_is_extended_into_unused_bits() {
    let shape = shape(PacketStore::Bag);
    let mut census = Census::new(&shape);
    for overflow in
        [Overflow::State { kind: 0, id: 5 }, Overflow::State { kind: 1, id: 3 }, Overflow::Vars(1)]
    {
        census.add(overflow);
    }
    census.add(Overflow::Copies { packet: 2, copies: 3 });
    let mut layout = Layout::new(&shape, &census).unwrap();
    let word = layout.pack(&world(), &[]).unwrap();
    for id in [9, 40, 300] {
        layout = layout.extended(Overflow::State { kind: 1, id }).unwrap();
        assert_eq!(layout.unpack(word).0, world());
        let with = layout.put_state(word, 2, id).unwrap();
        assert_eq!((layout.nodes[2].get(with), layout.nodes[1].get(with)), (id, 2));
        assert_eq!(layout.put_state(with, 2, 3), Ok(word));
        // The next extension is not adjacent to this one.
        layout = layout
            .extended(Overflow::Copies { packet: layout.packets.len() as u32, copies: 1 })
            .unwrap_or(layout);
        if id == 40 {
            assert_eq!(layout.extended(Overflow::State { kind: 1, id: 300 }), None, "too many pieces");
            return;
        }
    }
}

#[test]
fn a_count_is_full_where_one_more_would_spill() {
    let shape = shape(PacketStore::Bag);
    let mut census = Census::new(&shape);
    census.add(Overflow::Copies { packet: 0, copies: 3 });
    census.add(Overflow::Copies { packet: 1, copies: 1 });
    let layout = Layout::new(&shape, &census).unwrap();
    let full = |copies: u32| {
        let word = layout.put_packet(0, 0, copies).unwrap();
        layout.present_and_full(word).1.count_ones()
    };
    assert_eq!([0, 1, 2, 3].map(full), [0, 0, 0, 1]);
    assert_eq!(layout.put_packet(0, 0, 4), Err(Overflow::Copies { packet: 0, copies: 4 }));
}

#[test]
fn a_census_that_does_not_fit_has_no_layout() {
    let shape = shape(PacketStore::Bag);
    let mut census = Census::new(&shape);
    census.add(Overflow::Copies { packet: 70, copies: 1 });
    assert!(Layout::new(&shape, &census).is_none());
}
