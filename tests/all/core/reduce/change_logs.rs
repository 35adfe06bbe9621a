//! A `Watched` with a compacted log takes the same steps as one with all its changes.

use std::collections::HashSet;
use verdi_core::reduce::with_compacted_logs;
use verdi_core::{Program, PropertyKind, verify};
use verdi_interp::Interp;
use verdi_machine::{Fired, Machine, Model};
use verdi_tests::models;

/// A client that makes four changes to two keys, and then a call.
fn store(call: &str, claim: &str) -> Program {
    let text = format!(
        "use std.services.{{Condition, Watched}}
         system Shelf {{
           node Api = Watched<int, int>()
           node App {{
             on start {{
               await Api.Put(1, 10, IfAbsent)
               await Api.Put(2, 20, Always)
               await Api.Put(1, 11, IfMatch(1))
               await Api.Put(1, 12, IfMatch(1))
               await Api.Delete(2, IfMatch(2))
               await Api.{call}
             }}
           }}
           invariant claim: {claim}
         }}
         check \"shelf\" Shelf {{ under crash; bound crash <= 1; bound duplicate <= 0 }}"
    );
    models::of_text(&text).remove(0).1
}

/// Compares all steps of a program and its compacted form. Returns the greatest length of the latter's log.
fn longest_log(program: Program) -> usize {
    let compacted = with_compacted_logs(&program).unwrap_or_else(|| program.clone());
    assert_eq!(verify(&compacted), Ok(()));
    let (_, log) = program.change_logs[0];
    let (claim, _) = program.properties.iter().find(|(_, it)| it.kind == PropertyKind::Invariant).unwrap();
    let whole = Machine::new(Interp::new(program));
    let short = Machine::new(Interp::new(compacted));

    let mut open = vec![(whole.initial().unwrap(), short.initial().unwrap())];
    let mut seen = HashSet::new();
    let mut longest = 0;
    while let Some((world, twin)) = open.pop() {
        assert_eq!(world.packets(), twin.packets());
        assert_eq!(whole.holds(claim, &world), short.holds(claim, &twin));
        longest = longest.max(twin.node(0).field(log).as_list().len());
        if !seen.insert(whole.key(&world)) {
            continue;
        }

        let choices = whole.choices(&world).enabled;
        assert_eq!(choices, short.choices(&twin).enabled);
        for choice in &choices {
            match (whole.fire(&world, choice), short.fire(&twin, choice)) {
                (Fired::World(world), Fired::World(twin)) => open.push((world, twin)),
                _ => panic!("{choice:?} has a runtime error"),
            }
        }
    }
    longest
}

#[test]
fn a_log_that_nothing_reads_has_one_change_for_each_key() {
    for call in ["List", "Get(1)", "Put(3, 30, IfAbsent)"] {
        assert_eq!(longest_log(store(call, "Api.objects.len() < 3")), 2, "{call}");
    }
}

#[test]
fn a_log_that_a_property_reads_is_kept() {
    assert_eq!(longest_log(store("List", "Api.changes.len() < 3")), 4);
}

#[test]
fn a_log_that_a_call_looks_into_is_kept() {
    for call in ["Watch(0)", "ListCached(0)", "InformerGet(\"all\", 1)"] {
        assert_eq!(longest_log(store(call, "Api.objects.len() < 3")), 4, "{call}");
    }
}
