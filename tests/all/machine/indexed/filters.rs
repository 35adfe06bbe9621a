//! Rules that drop some of the packets in flight, and rules that only look as if that were all they do.

use super::walk::Walk;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use verdi_core::{Context, FuncId, Program, Value};
use verdi_interp::Interp;
use verdi_machine::{Engine, Env, Fault, IndexedMachine, IndexedModel, Machine};
use verdi_tests::models;

const NOTES: &str = "
  message Note(n: int)
  node Left {
    timer again after 1s
    on start { send Note(1) to Right; send Note(2) to Right; send Note(1) to Right; start again }
    on timeout again {}
    on message Note(_) {}
    on reboot { send Note(3) to Right }
  }
  node Right {
    on start { send Note(0) to Left }
    on message Note(_) {}
  }";

/// The second request has the ticket that its own step releases.
const CALLS: &str = "
  node Server { on call Ask: int { 1 } }
  node Client { on start { loop { let _ = await Server.Ask } } }";

const FILTERS: [&str; 10] = [
    "(n in nodes) { for p in packets { if p.src == n || p.dst == n { packets.remove(p) } } }",
    "(n in nodes) { for p in [q for q in packets if q.src == n] { packets.remove(p) } }",
    "(n in nodes) { for p in packets { if p.src != n { continue }; packets.remove(p) }; crash n }",
    "(n in nodes) { for p in packets { if p.src == n { packets.remove(p) } }; reboot n }",
    "(n in nodes) { reboot n; for p in packets { if p.src == n { packets.remove(p) } } }",
    "(n in nodes) { off.insert(n); for p in packets { if p.dst in off { packets.remove(p) } } }",
    "(n in nodes) when exists p in packets: p.src == n { for p in packets { packets.remove(p) } }",
    "(q in packets) { for p in packets { if p.src == q.src { packets.remove(p) } }; packets.add(q) }",
    " { for n in nodes { for p in packets { if p.src == n { packets.remove(p) } } } }",
    " { var l: List<Packet> = []; for p in packets { l.push(p) }; for p in l { packets.remove(p) } }",
];

const LOOKALIKES: [&str; 15] = [
    " { for p in packets { packets.remove(p); break } }",
    " { var first = true; for p in packets { if first { packets.remove(p) }; first := false } }",
    " { for p in packets { off.insert(p.src); packets.remove(p) } }",
    " { for p in packets { packets.add(p) } }",
    " { for p in packets { packets.remove(packet(p.dst, p.src, p.body)) } }",
    " { for p in packets { if packets.len() > 2 { packets.remove(p) } } }",
    " { for p in packets { if timers(p.src).is_empty() { packets.remove(p) } } }",
    " { for p in packets.heads() { packets.remove(p) } }",
    " { for p in set[q for q in packets] { packets.remove(p) } }",
    "(n in nodes) { let old = [p for p in packets]; reboot n; for p in old { packets.remove(p) } }",
    "(q in packets) { for _ in nodes { for p in packets { packets.remove(p) }; packets.add(q) } }",
    "(n in nodes) { for p in packets { assert p.src != n; packets.remove(p) } }",
    "(n in nodes) { crash n; for p in packets { assert p.src != n }; assert n in off }",
    "(q in packets) { crash q.src; for p in packets { assert p != q }; packets.remove(q) }",
    "(q in packets) { for p in packets { var r = p; r := q; packets.remove(r) } }",
];

/// An interpreter that counts how often it runs the body of a rule.
struct Counting {
    interp: Interp,
    bodies: Arc<AtomicUsize>,
}

impl Engine for Counting {
    fn program(&self) -> &Program {
        Engine::program(&self.interp)
    }

    fn call(&self, func: FuncId, args: &[Value], env: &mut dyn Env) -> Result<Option<Value>, Fault> {
        self.bodies.fetch_add(usize::from(self.program().functions[func].context == Context::Rule), Relaxed);
        Engine::call(&self.interp, func, args, env)
    }

    fn another(&self, program: &Arc<Program>) -> Arc<dyn Engine> {
        self.interp.another(program)
    }
}

/// Compares the steps of some rules with those of the machine. Returns whether they all come from caches.
fn compare(system: &str, network: &str, rules: &[&str], clauses: &str) -> bool {
    let rules: Vec<String> =
        rules.iter().enumerate().map(|(at, rule)| format!("rule cut{at}{rule}")).collect();
    let rules = rules.join("\n");
    let text = format!(
        "system Pair {{ {system} }}
        network own extends {network} {{ var off: Set<Node> = set[]\n{rules} }}
        check \"cuts\" Pair {{ under own; holds no_fault\n{clauses} }}"
    );

    let (_, program) = models::of_text(&text).swap_remove(0);
    let bodies = Arc::new(AtomicUsize::new(0));
    let machine = Machine::new(Counting { interp: Interp::new(program), bodies: Arc::clone(&bodies) });
    let mut walk = Walk::new(&machine, text);
    walk.visit(20);
    if !machine.program().bounds.is_empty() {
        assert_spent_rules_hide_nothing(&walk);
    }

    let first = walk.indexed.initial().expect("the start has no fault");
    let before = bodies.load(Relaxed);
    walk.indexed.world_moves(&first);
    bodies.load(Relaxed) == before
}

fn assert_spent_rules_hide_nothing(walk: &Walk<'_>) {
    let model = &walk.indexed;
    let worlds: Vec<_> = walk.reached(20).into_iter().collect();
    for world in worlds {
        let moves = |recorded: &[bool]| {
            let remaining = |counter: u32| world.remaining[counter as usize];
            model.unspent_moves(&world, model.shape().world_rule_bounds.spent(remaining, recorded))
        };
        let all = model.world_moves(&world);
        assert_eq!(moves(&[]), all);
        assert_eq!(moves(&[true; 8]).moves, all.moves);
    }
}

#[test]
fn spent_rules_hide_no_steps_and_no_bounds() {
    let bounds = "bound cut0 <= 0; bound cut1 <= 1 per node; bound cut2 <= 2; bound cut2 Left <= 0";
    compare(NOTES, "sync", &[FILTERS[2]; 3], bounds);
}

#[test]
fn a_rule_that_may_exceed_a_limit_is_never_spent() {
    let is_spent = |head: &str| {
        let text = format!(
            "system Crowd {{ node Member[33] {{}} }}
            network own extends async {{ rule cut{head} {{ for p in packets {{ packets.remove(p) }} }} }}
            check \"cuts\" Crowd {{ under own; bound cut <= 0; holds no_fault }}"
        );
        let (_, program) = models::of_text(&text).swap_remove(0);
        let machine = Machine::new(Interp::new(program));
        let model = IndexedMachine::new(&machine);
        let bounds = &model.shape().world_rule_bounds;
        bounds.are_all_in(bounds.spent(|_| 0, &[true]))
    };

    assert!(is_spent("(a in nodes, b in nodes) when a != b"));
    assert!(!is_spent("(a in nodes, b in nodes, c in nodes, d in nodes)"));
    assert!(!is_spent("(a in packets, b in packets)"));
    assert!(!is_spent(" when forall a in packets: forall b in packets: a == b"));
}

#[test]
fn filters_are_cached() {
    assert!(compare(NOTES, "sync", &FILTERS, ""));
    assert!(compare(NOTES, "async", &FILTERS, "bound cut0 <= 1"));
}

#[test]
fn other_loops_over_packets_keep_their_meaning() {
    assert!(!compare(NOTES, "sync", &LOOKALIKES, ""));
}

#[test]
fn filters_respect_ordered_messages() {
    let rules = [
        " { for p in packets { packets.remove(p) } }",
        "(q in packets) { packets.remove(q); for p in packets { if p.src == q.dst { packets.remove(p) } } }",
        "(q in packets) { for p in packets { if p.src == q.dst { packets.remove(p) } }; deliver q }",
    ];
    compare(NOTES, "async", &rules, "ordered Note");
}

#[test]
fn filters_respect_releases() {
    let rules = [
        "(n in nodes) { crash n; for p in packets { if p.src == n { packets.remove(p) } } }",
        "(n in nodes) { for p in packets { if p.dst == n { packets.remove(p) } }; crash n }",
        "(q in packets) { deliver q; for p in packets { packets.remove(p) } }",
    ];
    compare(CALLS, "async", &rules, "");
}

/// The fuel suffices for three packets, and four are in flight.
#[test]
fn a_filter_can_run_out_of_fuel() {
    let rule = " when packets.len() == 4 {
      var long = [0]
      for _ in 0..16 { long := long ++ long }
      for p in packets { for _ in 0..6000 { assert long.contains(0) }; packets.remove(p) }
    }";
    assert!(!compare(NOTES, "sync", &[rule], ""));
}
