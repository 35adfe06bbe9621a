//! Random programs: whatever an analysis accepts must behave as it claims.

use crate::core::reduce::interchangeable::difference_among;
use crate::core::reduce::packets;
use crate::core::reduce::symmetry::{PLAIN, Text};
use verdi_core::reduce::{Collapse, collapse};
use verdi_tests::{assert_reached, seeds};

/// Random numbers from a seed: SplitMix64 (Steele, Lea and Flood, 2014).
struct Random(u64);

impl Random {
    fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        ((mixed ^ (mixed >> 31)) % end as u64) as usize
    }

    fn of<'a>(&mut self, all: &[&'a str]) -> &'a str {
        all[self.below(all.len())]
    }
}

/// The number of programs in all shards.
const PROGRAMS: u64 = 960;

/// Statements of a handler. `nodes` are the variables in scope that are clients.
fn statements(random: &mut Random, nodes: &mut Vec<&'static str>, depth: usize) -> String {
    let many = 1 + random.below(2);
    (0..many).map(|_| statement(random, nodes, depth) + "\n").collect()
}

fn statement(random: &mut Random, nodes: &mut Vec<&'static str>, depth: usize) -> String {
    let (a, b) = (random.of(nodes), random.of(nodes));
    if depth > 0 && random.below(2) == 0 {
        let name = ["z", "y", "x"][depth - 1];
        let list = random.of(&["Client", "seen", "seen", "Client", "order", "votes.keys()", "[c, c]"]);
        nodes.push(name);
        let body = statements(random, nodes, depth - 1);
        nodes.pop();
        return format!("for {name} in {list} {{\n{body}}}");
    }
    if depth > 0 && random.below(3) == 0 {
        let cond = condition(random, a, b);
        let (yes, no) = (statements(random, nodes, depth - 1), statements(random, nodes, depth - 1));
        return if random.below(2) == 0 {
            format!("if {cond} {{\n{yes}}}")
        } else {
            format!("if {cond} {{\n{yes}}} else {{\n{no}}}")
        };
    }
    match random.below(18) {
        0 => format!("send Tell({a}) to {b}"),
        1 => format!("seen.insert({a})"),
        2 => format!("seen.remove({a})"),
        3 => format!("votes[{a}] := 1"),
        4 => format!("votes[{a}] := votes.get({b}, 0) % 3 + 1"),
        5 => format!("votes.remove({a})"),
        6 => "total := total + 1".into(),
        7 => "total := 0".into(),
        8 => format!("total := max(total, votes.get({a}, 0))"),
        9 => format!("one := Some({a})"),
        10 => "one := None".into(),
        11 => format!("if order.len() < 3 {{ order.push({a}) }}"),
        12 => "return".into(),
        13 => "found := true".into(),
        14 => "start late".into(),
        15 => format!("total := count(w in seen if w != {a})"),
        16 => format!("seen := set[w for w in Client if w == {a} || w in seen]"),
        _ => format!("votes := map[w: if w == {a} {{ 1 }} else {{ 2 }} for w in seen]"),
    }
}

fn condition(random: &mut Random, a: &str, b: &str) -> String {
    match random.below(8) {
        0 => format!("{a} == {b}"),
        1 => format!("{a} in seen"),
        2 => format!("votes.get({a}, 0) > 1"),
        3 => "found".into(),
        4 => "total > 1".into(),
        5 => format!("one == Some({a})"),
        6 => format!("exists w in Client: w != {a} && w in seen"),
        _ => format!("order.first() == Some({a})"),
    }
}

#[test]
fn accepted_kinds_are_symmetric() {
    let (mut accepted, mut refused, mut rightly) = (0, 0, 0);
    for seed in seeds(PROGRAMS) {
        let mut random = Random(seed);
        let body = statements(&mut random, &mut vec!["c"], 3);
        let handler = format!("var found = false\n{body}");
        let network = random.of(&["async", "sync", "flaky"]);
        let (case, found) = Text { handler: &handler, network, ..PLAIN }.judged();
        let nodes = &case.program.kinds[verdi_core::KindId::from_u32(1)].nodes;
        let apart = || {
            nodes.windows(2).find_map(|pair| {
                crate::core::reduce::renamed::difference(&case.program, pair[0], pair[1], 300)
            })
        };
        if found.refused.is_empty() {
            accepted += 1;
            assert_eq!(apart(), None, "seed {seed}: {handler}");
        } else {
            refused += 1;
            rightly += usize::from(apart().is_some());
        }
    }
    println!("{accepted} accepted, {refused} refused, {rightly} of them shown to be told apart");
    assert_reached("accepted kinds", accepted, 20);
    assert_reached("kinds that are rightly refused", rightly, 10);
}

#[test]
fn accepted_parts_of_kinds_are_symmetric() {
    let mut accepted = 0;
    for seed in seeds(PROGRAMS) {
        let mut random = Random(seed);
        let named = random.of(&["Client[0]", "Client[1]", "Client[2]"]);
        let handler = format!("var found = false\n{}", statements(&mut random, &mut vec!["c", named], 3));
        let (case, found) = Text { handler: &handler, ..PLAIN }.judged();
        for group in found.refused.iter().filter_map(|refused| refused.unnamed(&case.program)) {
            accepted += 1;
            assert_eq!(difference_among(&case, &group, 300), None, "seed {seed}: {handler}");
        }
    }
    assert_reached("accepted programs", accepted, 20);
}

/// A random property of the packets in flight. `packets` are the variables in scope that are packets.
fn property(random: &mut Random, depth: usize, packets: &mut Vec<&'static str>) -> String {
    let of = |random: &mut Random, packets: &[&'static str]| match packets {
        [] => random.of(&["N[0].x < 2", "N[1].x == 0", "packets.is_empty()", "calm()", "true"]).to_owned(),
        names => {
            let name = random.of(names);
            match random.below(4) {
                0 => format!("{name}.body == A"),
                1 => format!("{name}.dst == N[0]"),
                2 => format!("{name}.dst != {name}.src"),
                _ => random.of(&["N[0].x < 2", "packets.is_empty()", "N[1].x == 0"]).to_owned(),
            }
        }
    };
    if depth == 0 {
        return of(random, packets);
    }
    let mut part = |random: &mut Random| property(random, depth - 1, packets);
    match random.below(10) {
        0 => format!("({} && {})", part(random), part(random)),
        1 => format!("({} || {})", part(random), part(random)),
        2 => format!("({} ==> {})", part(random), part(random)),
        3 => format!("!({})", part(random)),
        4 => format!("(forall n in N: n.x < 2 || {})", part(random)),
        5 => format!("(if {} {{ {} }} else {{ {} }})", part(random), part(random), part(random)),
        kind => {
            let name = ["p", "q", "r", "s"][packets.len().min(3)];
            packets.push(name);
            let inner = property(random, depth - 1, packets);
            packets.pop();
            format!("({} {name} in packets: {inner})", if kind < 9 { "forall" } else { "exists" })
        }
    }
}

#[test]
fn accepted_properties_stay_true_without_packets() {
    let (mut accepted, mut refused, mut rightly) = (0, 0, 0);
    for seed in seeds(PROGRAMS) {
        let invariant = property(&mut Random(seed), 3, &mut Vec::new());
        let case = packets::case("flaky", "", "", &invariant);
        let stays = packets::stays_true(&case);
        if collapse(&case.program, Collapse::Drops).is_ok() {
            accepted += 1;
            assert!(stays, "seed {seed}: {invariant}");
        } else {
            refused += 1;
            rightly += usize::from(!stays);
        }
    }
    println!("{accepted} accepted, {refused} refused, {rightly} of them shown to become false");
    assert_reached("accepted properties", accepted, 20);
    assert_reached("properties that are rightly refused", rightly, 10);
}
