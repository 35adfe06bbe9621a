//! Symmetry reduction gives the same verdicts and shortest runs as the full search. It visits one world of
//! each equivalence class; the classes are counted here by applying every renaming.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use verdi_core::{Program, reduce};
use verdi_driver::notes::{Note, ReductionNote};
use verdi_driver::options::{CheckOptions, SymbolicChoice};
use verdi_driver::report::CheckReport;
use verdi_explore::{Answer, Coverage, Go, Options, Outcome, StopReason, explore, explore_indexed};
use verdi_interp::Interp;
use verdi_jit::{CompiledMachine, Jit};
use verdi_machine::{
    Fired, IndexedMachine, IndexedModel, IndexedWorld, Machine, Mentions, Model, PacketOp, World, WorldPart,
};
use verdi_tests::{assert_reached, models, on_all_cores, sample, seeds, shown, systems};

type Key = (Vec<u32>, u32, u32, Vec<u32>, Vec<u32>);

/// All permutations of some items.
fn permutations(items: &[u32]) -> Vec<Vec<u32>> {
    let Some((first, rest)) = items.split_first() else { return vec![Vec::new()] };
    let mut all = Vec::new();
    for order in permutations(rest) {
        for at in 0..=order.len() {
            let mut longer = order.clone();
            longer.insert(at, *first);
            all.push(longer);
        }
    }
    all
}

/// All renamings that permute the nodes within the groups.
fn renamings(nodes: u32, groups: &[Vec<u32>]) -> Vec<Vec<u32>> {
    let mut all = vec![(0..nodes).collect::<Vec<u32>>()];
    for group in groups {
        let mut more = Vec::new();
        for renaming in &all {
            for order in permutations(group) {
                let mut renaming = renaming.clone();
                group.iter().zip(order).for_each(|(node, name)| renaming[*node as usize] = name);
                more.push(renaming);
            }
        }
        all = more;
    }
    all
}

/// A world with renamed nodes.
fn renamed(model: &impl IndexedModel, world: &IndexedWorld, renaming: &[u32], is_fifo: bool) -> Key {
    let mut nodes = world.nodes.clone();
    for (node, state) in world.nodes.iter().enumerate() {
        let kind = model.shape().kinds[node];
        nodes[renaming[node] as usize] = model.renaming().renamed_state(renaming, kind, *state);
    }
    let mut remaining = world.remaining.clone();
    for (counter, node) in model.counter_nodes().iter().enumerate() {
        if let Some(node) = node {
            remaining[counter - *node as usize + renaming[*node as usize] as usize] =
                world.remaining[counter];
        }
    }
    let mut packets: Vec<u32> =
        world.packets.iter().map(|packet| model.renaming().renamed_packet(renaming, *packet)).collect();
    if is_fifo {
        packets.sort_by_key(|packet| model.ends(*packet));
    } else {
        packets.sort_unstable();
    }
    (nodes, model.renaming().renamed_vars(renaming, world.vars), world.trace, remaining, packets)
}

/// The number of equivalence classes, computed by renaming every world in every way.
fn classes(machine: &Machine, groups: &[Vec<u32>]) -> usize {
    let model = IndexedMachine::new(machine);
    let renamings = renamings(model.shape().kinds.len() as u32, groups);
    let is_fifo = model.shape().packets == verdi_core::PacketStore::Fifo;
    let Ok(first) = machine.initial() else { return 0 };
    let mut visited = BTreeSet::new();
    let mut classes = BTreeSet::new();
    let mut queue: VecDeque<(World, u64)> = VecDeque::new();
    let mut add = |world: World, depth: u64, queue: &mut VecDeque<(World, u64)>| {
        if visited.insert(machine.key(&world)) {
            let ids = model.world_to_ids(&world);
            classes.insert(renamings.iter().map(|by| renamed(&model, &ids, by, is_fifo)).min());
            queue.push_back((world, depth));
        }
    };
    add(first, 0, &mut queue);
    while let Some((world, depth)) = queue.pop_front() {
        let deep = machine.depth_max().is_some_and(|max| depth >= max);
        if deep || !machine.expandable(&world).unwrap_or(false) {
            continue;
        }
        for choice in machine.choices(&world).enabled {
            if let Fired::World(next) = machine.fire(&world, &choice) {
                add(next, depth + 1, &mut queue);
            }
        }
    }
    classes.len()
}

fn lengths(outcome: &Outcome) -> Vec<Option<usize>> {
    let length = |answer: &Answer| match answer {
        Answer::NotFound | Answer::Untraced | Answer::Lasso(_) | Answer::Unknown(_) => None,
        Answer::Found(run) => Some(run.choices.len()),
    };
    outcome.answers.iter().map(length).collect()
}

/// Compares the reduced search of a program with the full one. Returns `false` for programs without
/// interchangeable nodes, and for those with more than `worlds_max` worlds.
pub(crate) fn compare(name: &str, program: &Program, worlds_max: u64) -> bool {
    let groups: Vec<Vec<u32>> = reduce::symmetry(program)
        .into_all_groups(program)
        .into_iter()
        .map(|group| group.nodes)
        .filter(|nodes| nodes.len() < 5)
        .collect();
    !groups.is_empty() && compare_with(name, program, &groups, worlds_max)
}

/// The same for some groups of interchangeable nodes.
fn compare_with(name: &str, program: &Program, groups: &[Vec<u32>], worlds_max: u64) -> bool {
    let machine = Machine::new(Interp::new(program.clone()));
    let options = Options { count_all: true, worlds_max: Some(worlds_max), ..Options::default() };
    let full = explore(&machine, &options, &mut |_| Go::On);
    if full.coverage == Coverage::Stopped(StopReason::Worlds) {
        return false;
    }
    let expected = classes(&machine, groups) as u128;
    // Nodes that mention each other are compared as graphs in one search, and by all renamings in the other.
    for (workers, few_renamings) in [(1, 0), (2, u64::MAX)] {
        let options = Options {
            count_all: true,
            workers,
            few_renamings,
            symmetric: groups.to_vec(),
            ..Options::default()
        };
        let interpreted = explore_indexed(|| IndexedMachine::new(&machine), &options, &mut |_| Go::On);
        let native = || CompiledMachine::new(&machine, Jit::new(program.clone()));
        let native = explore_indexed(native, &options, &mut |_| Go::On);
        // A search that was not asked to do this counts all worlds.
        let options =
            Options { symmetric: Vec::new(), interchangeable: groups.to_vec(), large_from: 0, ..options };
        let slow = explore_indexed(|| IndexedMachine::new(&machine), &options, &mut |_| Go::On);
        let fast = || CompiledMachine::new(&machine, Jit::new(program.clone()));
        let fast = explore_indexed(fast, &options, &mut |_| Go::On);
        for outcome in [&slow, &fast] {
            assert_eq!(outcome.stats.transitions, full.stats.transitions, "{name}: steps");
        }
        let all = full.stats.distinct;
        for (outcome, worlds) in [(interpreted, expected), (native, expected), (slow, all), (fast, all)] {
            assert_eq!(outcome.stats.distinct, worlds, "{name}: classes of worlds");
            assert_eq!(outcome.coverage, full.coverage, "{name}");
            assert_eq!(lengths(&outcome), lengths(&full), "{name}: shortest runs");
        }
    }
    true
}

/// Parts of worlds that can occur in some world: the states that nodes get into with the packets that they send.
fn parts(model: &impl IndexedModel, max: usize) -> Vec<(u32, WorldPart)> {
    let Ok(first) = model.initial() else { return Vec::new() };
    let mut states: Vec<(u32, u32)> = (0..).zip(first.nodes.iter().copied()).collect();
    let mut packets: Vec<u32> = first.packets.clone();
    let mut done = (0, 0);
    while done != (states.len(), packets.len()) && states.len() + packets.len() < max {
        done = (states.len(), packets.len());
        for (node, state) in states.clone() {
            let driven = packets.iter().filter(|packet| model.ends(**packet).1 == node);
            let driven = driven.flat_map(|packet| model.driven(first.vars, *packet, true).firings);
            let firings: Vec<_> =
                model.anchored(first.vars, node, state).firings.iter().cloned().chain(driven).collect();
            let here = firings.iter().filter(|firing| firing.target == Some(node));
            let outcomes = here.flat_map(|firing| model.outcomes(firing.id, state).unwrap_or_default());
            for update in outcomes.filter_map(|outcome| outcome.update.ok()) {
                let next = (node, update.state.unwrap_or(state));
                if !states.contains(&next) {
                    states.push(next);
                }
                for op in &update.packets {
                    if let PacketOp::Add(packet) = op
                        && !packets.contains(packet)
                    {
                        packets.push(*packet);
                    }
                }
            }
        }
    }
    let kinds = &model.shape().kinds;
    let states = states.into_iter().map(|(node, state)| {
        let kind = kinds[node as usize];
        (node, WorldPart::State { kind, state })
    });
    states.chain(packets.into_iter().map(|packet| (0, WorldPart::Packet(packet)))).collect()
}

/// Checks that parts which mention nodes alike are renamings of each other, and that no others are. Returns the numbers of parts whose
/// mentions have no ties, and some.
fn compare_mentions(name: &str, program: &Program) -> (usize, usize) {
    let groups: Vec<Vec<u32>> =
        reduce::symmetry(program).into_all_groups(program).into_iter().map(|group| group.nodes).collect();
    if groups.is_empty() || groups.iter().any(|nodes| nodes.len() > 4) {
        return (0, 0);
    }
    let machine = Machine::new(Interp::new(program.clone()));
    let model = CompiledMachine::new(&machine, Jit::new(program.clone()));
    let nodes = model.shape().kinds.len() as u32;
    let group_of = |node: u32| (0..).zip(&groups).find(|(_, group)| group.contains(&node)).map(|(at, _)| at);
    let group_of_nodes: Vec<Option<u32>> = (0..nodes).map(group_of).collect();
    let renamings = renamings(nodes, &groups);
    let (mut classes, mut tied) = (BTreeMap::new(), 0);
    // Another model, which meets the parts in another order, and so has other ids and addresses.
    let other = CompiledMachine::new(&machine, Jit::new(program.clone()));
    for (_, part) in parts(&model, 300).into_iter().rev() {
        let mentions = model.renaming().mentions(part, &group_of_nodes);
        let there = other.storage().import(&model.storage().export(part));
        let there = there.map(|part| other.renaming().mentions(part, &group_of_nodes));
        assert_eq!(there.as_ref(), Some(&mentions), "{name}: in another model");
        let Some(Mentions { rest, places, .. }) = mentions.filter(|it| it.ties.is_empty()) else {
            tied += 1;
            continue;
        };
        let mut columns: Vec<(Option<u32>, u64)> = group_of_nodes.iter().copied().zip(places).collect();
        columns.sort_unstable();
        let renamed = |renaming: &Vec<u32>| match part {
            WorldPart::State { kind, state } => (kind, model.renaming().renamed_state(renaming, kind, state)),
            WorldPart::Packet(packet) => (u32::MAX, model.renaming().renamed_packet(renaming, packet)),
            WorldPart::Vars(vars) => (u32::MAX - 1, model.renaming().renamed_vars(renaming, vars)),
            WorldPart::Trace(_) => panic!("nothing renames it"),
        };
        let least = renamings.iter().map(renamed).min();
        let kind = least.map(|(kind, _)| kind);
        classes.entry((kind, rest, columns)).or_insert_with(BTreeSet::new).insert(least);
    }
    let known = classes.len();
    let orbits: BTreeSet<_> = classes.values().flatten().collect();
    assert!(
        classes.values().all(|least| least.len() == 1),
        "{name}: parts that are no renamings are mixed up"
    );
    assert_eq!(orbits.len(), known, "{name}: renamings of a part are told apart");
    (known, tied)
}

#[test]
fn mentions_determine_parts_up_to_renaming() {
    // Few programs have ties.
    let mut all = compare_mentions("peers", &peers("peers: 3, tells: true, notes: true", "under async"));
    for folder in ["examples", "tests/suite/lang", "tests/suite/net", "tests/suite/transformers"] {
        for path in sample(folder) {
            for (title, program) in models::of(&path) {
                let (known, tied) = compare_mentions(&format!("{}: {title}", shown(&path)), &program);
                all = (all.0 + known, all.1 + tied);
            }
        }
    }
    assert_reached("parts that their mentions determine", all.0, 30);
    assert_reached("parts with ties", all.1, 1);
}

fn compare_folder(folder: &str, worlds_max: u64) -> usize {
    let mut compared = 0;
    for path in sample(folder) {
        for (title, program) in models::of(&path) {
            compared += usize::from(compare(&format!("{}: {title}", shown(&path)), &program, worlds_max));
        }
    }
    compared
}

#[test]
#[ignore = "long"]
fn examples_have_the_same_verdicts_and_one_world_per_class() {
    let compared = compare_folder("examples", 8_000);
    assert_reached("small checks with interchangeable nodes", compared, 1);
}

#[test]
#[ignore = "long"]
fn the_suite_has_the_same_verdicts_and_one_world_per_class() {
    let compared =
        ["lang", "net", "peers"].map(|folder| compare_folder(&format!("tests/suite/{folder}"), 8_000));
    assert_reached("small checks with interchangeable nodes", compared.iter().sum(), 1);
}

#[test]
fn random_systems_have_one_world_per_class() {
    // The systems of other seeds name their nodes.
    let seeds: Vec<u64> = seeds(400).iter().map(|seed| 2 * seed).collect();
    let compared = compare_random_systems(&seeds, systems::write_reducible);
    assert_reached("systems that have interchangeable nodes", compared, 1);
}

#[test]
fn random_systems_that_wait_have_one_world_per_class() {
    let seeds: Vec<u64> = seeds(200).iter().map(|seed| 4 * seed).collect();
    let compared = compare_random_systems(&seeds, systems::write_with_waits);
    assert_reached("systems with interchangeable nodes", compared, 2);
}

/// Returns the number of systems that have interchangeable nodes.
fn compare_random_systems(seeds: &[u64], write: fn(u64) -> systems::System) -> usize {
    let compared = on_all_cores(seeds, |seed| {
        let text = write(*seed).text;
        let (_, mut program) = models::of_text(&text).pop().expect("there is a check");
        let groups = reduce::symmetry(&program)
            .into_all_groups(&program)
            .into_iter()
            .filter(|group| group.provisos.is_empty());
        let groups: Vec<Vec<u32>> = groups.map(|group| group.nodes).collect();
        // Most of them have too many worlds, so the depth is bounded until they are few enough.
        let mut is_compared = |depth_max: u64| {
            program.depth_max = Some(depth_max);
            compare_with(&format!("seed {seed}:\n{text}"), &program, &groups, 1_000)
        };
        !groups.is_empty() && [8, 5, 3, 2].into_iter().any(&mut is_compared)
    });
    compared.iter().filter(|compared| **compared).count()
}

/// Peers that choose each other. With `tells`, a packet names three of them. With `notes`, states and packets map them to others.
const PEERS: &str = "
system Peers(peers: int, tells: bool, notes: bool = false) {
  message Chosen(instead: Option<Peer>, known: Map<Peer, Set<Peer>>)

  node Peer[peers] {
    input Choose(whom: Peer)

    state choice: Option<Peer> = None
    state chosen_by: Set<Peer> = set[]
    state known: Map<Peer, Set<Peer>> = map[]

    on input Choose(whom) {
      if notes { known[self] := set[whom] }
      send Chosen(if tells { choice } else { None }, known) to whom
      choice := Some(whom)
    }

    on message Chosen(_, theirs) from peer: Peer {
      chosen_by.insert(peer)
      known := theirs
    }
  }

  invariant few: forall peer in Peer: peer.chosen_by.len() <= peers
}

network queues {
  packets: fifo
  rule input(n in nodes, i in inputs(n)) { input i at n }
  rule deliver(p in packets.heads()) { packets.remove(p); deliver p }
}
";

fn peers(arguments: &str, clauses: &str) -> Program {
    let text = format!("{PEERS}\ncheck \"peers\" Peers({arguments}) {{\n{clauses}\nholds few\n}}\n");
    models::of_text(&text).swap_remove(0).1
}

#[test]
fn nodes_that_mention_each_other_have_one_world_per_class() {
    let checks = [
        ("peers: 5, tells: false", "under async\nbound input <= 2", vec![vec![0, 1, 2, 3, 4]]),
        ("peers: 5, tells: false", "under queues\nbound input <= 2", vec![vec![0, 1, 2, 3, 4]]),
        ("peers: 5, tells: false", "under async\nbound input <= 2", vec![vec![0, 1], vec![2, 3, 4]]),
        ("peers: 4, tells: false", "under async\nbound input <= 1 per node", vec![vec![0, 1, 2, 3]]),
        ("peers: 5, tells: true", "under async\nbound input <= 2", vec![vec![0, 1, 2, 3, 4]]),
        ("peers: 3, tells: true", "under queues\nbound input <= 3", vec![vec![0, 1, 2]]),
        ("peers: 5, tells: true, notes: true", "under async\nbound input <= 2", vec![vec![0, 1, 2, 3, 4]]),
        (
            "peers: 5, tells: false, notes: true",
            "under queues\nbound input <= 2",
            vec![vec![0, 1], vec![2, 3, 4]],
        ),
        ("peers: 3, tells: true, notes: true", "under async\nbound input <= 3", vec![vec![0, 1, 2]]),
    ];
    on_all_cores(&checks, |(arguments, clauses, groups)| {
        assert!(compare_with(&format!("{arguments} {clauses}"), &peers(arguments, clauses), groups, 8_000));
    });
}

#[test]
fn nine_nodes_that_mention_each_other_are_all_interchangeable() {
    let search = |nodes: u32, how: &str, is_asked: bool| {
        let program = peers(&format!("peers: {nodes}, {how}"), "under async\nbound input <= 2");
        let machine = Machine::new(Interp::new(program.clone()));
        let (all, options) = (vec![(0..nodes).collect()], Options { count_all: true, ..Options::default() });
        let options = match is_asked {
            true => Options { symmetric: all, ..options },
            false => Options { interchangeable: all, large_from: 0, ..options },
        };
        let model = || CompiledMachine::new(&machine, Jit::new(program.clone()));
        let plain = Options { count_all: true, ..Options::default() };
        [options, plain].map(|options| explore_indexed(model, &options, &mut |_| Go::On).stats.distinct)
    };
    for how in ["tells: false", "tells: true", "tells: false, notes: true"] {
        // Two inputs involve four nodes at most, so further ones add no class.
        assert_eq!(search(9, how, true)[0], search(4, how, true)[0], "{how}");
        let [counted, visited] = search(9, how, false);
        assert_eq!(counted, visited, "{how}");
    }
}

#[test]
fn the_symbolic_search_takes_over_from_one_with_interchangeable_nodes() {
    let text = "system Chatter {
      message Word(n: int)
      node Hub {
        state heard: bool = false
        on message Word(_) { heard := true }
      }
      node Talker[3] {
        input Say
        state said: int = 0
        on input Say when said < 7 {
          said := said + 1
          send Word(said) to Hub
        }
      }
      invariant few: forall t in Talker: t.said <= 7
    }
    check \"chatter\" Chatter { under async; holds few }";
    let [fast, raced] = [SymbolicChoice::Off, SymbolicChoice::Auto].map(|symbolic| {
        let options = CheckOptions { symbolic, ..CheckOptions::default() };
        verdi_tests::run::check_text(text, &options).report.checks.swap_remove(0)
    });
    let has_sets = |report: &CheckReport| {
        report.notes.iter().any(|note| matches!(note, Note::Reduction(ReductionNote::Symbolic { .. })))
    };
    assert!(!has_sets(&fast) && has_sets(&raced), "{:?} {:?}", fast.notes, raced.notes);

    let [fast, raced] = [fast.work, raced.work];
    // A talker has said up to seven words, any of which may be in flight.
    assert_eq!((fast.distinct, raced.distinct), (255_u128.pow(3), 255_u128.pow(3)));
    assert_eq!((raced.transitions, raced.levels), (fast.transitions, fast.levels));
}
