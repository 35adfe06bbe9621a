//! Numbers that only name nodes: a program with nodes in their place has the same worlds and runs.

use crate::core::reduce::programs::{one, repository};
use crate::core::reduce::worlds::{all_nodes, verdicts};
use verdi_core::reduce::symmetry::{swappable_domains, symmetry, with_nodes_for_names};
use verdi_core::{Program, verify};
use verdi_machine::Choice;

const WORLDS_MAX: usize = 2000;

/// Each guest sends `number` to a desk. The desk runs `code` with that `id`, and keeps it in `last`.
fn desk(number: &str, code: &str) -> String {
    format!(
        "let size = 3
         fn number_of(n: Node): int {{ n.index + 1 }}
         fn nobody(is_far: bool): int {{ if is_far {{ return -2 }}; -1 }}
         system Hotel {{
           type Card(holder: Option<int>, uses: int)
           message Enter(id: int)
           node Desk {{
             state last: int = -1
             state cards: Map<int, Card> = map[]
             state rang: bool = false
             on message Enter(id) from sender {{ let _ = sender; {code}; last := id }}
           }}
           node Guest[3] {{ on start {{ send Enter({number}) to Desk }} }}
           node Cook[2] {{}}
           invariant quiet: !Desk.rang
         }}
         check \"desk\" Hotel {{ under async; holds quiet }}"
    )
}

fn swapped_guests(text: &str) -> usize {
    swapped_nodes(text, "Guest")
}

/// The number of interchangeable nodes of a kind, after comparing the rewritten program with the original.
fn swapped_nodes(text: &str, kind: &str) -> usize {
    let original = one(text).program;
    let domains = Vec::from_iter(0..swappable_domains(&original).len());
    let Some((named, decoder)) = with_nodes_for_names(&original, &domains) else { return 0 };
    assert_eq!(verify(&named), Ok(()), "{text}");
    let worlds = |program: &Program| all_nodes(program, WORLDS_MAX).map(|(_, count)| count);
    assert_eq!(worlds(&named), worlds(&original), "{text}");

    let mut found = verdicts(&named, WORLDS_MAX as u64);
    for choice in found.iter_mut().flat_map(|verdict| &mut verdict.run) {
        let mut args = decoder.drawn(choice.rule, choice.drawn(&named));
        let chosen = choice.chosen(&named).map(|(ty, value)| decoder.chosen(ty, value));
        args.extend(chosen.map(|(ty, value)| Choice::typed(ty, value)));
        choice.args = args;
    }
    assert_eq!(found, verdicts(&original, WORLDS_MAX as u64), "{text}");

    let groups = symmetry(&named).into_all_groups(&named);
    groups.iter().filter(|group| named.kinds[group.kind].name == kind).map(|group| group.nodes.len()).sum()
}

#[test]
fn names_keep_symmetry() {
    for (number, code, swapped) in [
        ("self.index", "rang := last != -1", 3),
        ("self.index + 1", "cards[id] := Card(Some(last), cards.len()); rang := 0 in cards", 3),
        ("10 + self.index", "choose other in 10..13; rang := other == last", 3),
        ("self.index + 1", "rang := exists g in Guest: g == Guest[0] && g.index + 1 == id", 2),
        ("self.index + 1", "let guest = Guest[id - 1]; rang := exists g in Guest: g == guest", 3),
        ("self.index", "rang := id == 2", 2),
        ("self.index", "rang := last >= 0", 3),
        ("self.index + 1", "rang := 0 > last", 3),
        ("self.index", "rang := last > -1 && id < size", 3),
        ("self.index", "rang := last == nobody(false)", 3),
        ("self.index", "var none = -1; if last >= 0 { none := -2 }; rang := last == none", 3),
        ("self.index", "rang := last in set[0, 1, 2]", 3),
        ("number_of(self)", "rang := exists i in 1..Guest.len() + 1: i == last", 3),
        ("self.index", "rang := sender.index == id; send Enter(id) to sender", 3),
        (
            "self.index",
            "let others = [g for g in Guest if g != sender]; rang := exists g in others: g.index == last",
            3,
        ),
    ] {
        assert_eq!(swapped_guests(&desk(number, code)), swapped, "{code}");
    }
}

#[test]
fn other_uses_of_numbers_tell_nodes_apart() {
    for code in [
        "rang := id < last",
        "rang := (id + 1) * 2 == 6",
        "rang := id == last + 1",
        "rang := exists c in Cook: c.index == id",
        "if last == -1 { last := 9223372036854775807 }; rang := last + 1 == 0",
        "choose a in [id]; choose b in [id + 1]; rang := a == last && b != 0",
        "cards[id] := Card(None, 0); for (key, _) in cards { rang := key == id }",
    ] {
        assert_eq!(swapped_guests(&desk("self.index", code)), 0, "{code}");
    }
}

#[test]
fn values_of_a_domain_are_swapped_unless_code_tells_them_apart() {
    for (ty, none, domain, test, swapped) in [
        ("int", "0", "1..=3", "id == last", 3),
        ("int", "99", "[10, 20, 40]", "id == last", 3),
        ("int", "-1", "1..=3", "last > 0", 3),
        ("int", "0", "1..=3", "id == 2", 2),
        ("int", "0", "1..=3", "id < last", 0),
        ("int", "0", "1..=3", "id + 1 == 3", 0),
        ("int", "0", "[1, 3]", "[7, 7, 8, 7][id] == 8", 0),
        ("string", r#""""#, r#"["a", "b", "c"]"#, "id == last", 3),
        ("string", r#""""#, r#"["a", "bc"]"#, "id.len() == 2", 0),
    ] {
        let text = format!(
            "system Shop {{
               node Till {{
                 input Pay(id: {ty})
                 state last: {ty} = {none}
                 state rang: bool = false
                 on input Pay(id) {{ rang := {test}; last := id }}
               }}
               invariant quiet: !Till.rang
             }}
             check \"till\" Shop {{ under crash; bound crash <= 1; domain Pay.id = {domain}; holds quiet }}"
        );
        assert_eq!(swapped_nodes(&text, "Pay.id"), swapped, "{test}");
    }
}

#[test]
fn no_nodes_are_added_under_skew() {
    let text = "system Shop {
          node Till[2] { input Pay(id: int); state last: int = 0; on input Pay(id) { last := id } }
          invariant idle: forall t in Till: t.last == 0
        }
        check \"skew\" Shop { under async; clocks(tick: 1s, skew: 1s); domain Pay.id = [1, 2]; holds idle }";
    assert!(swappable_domains(&one(text).program).is_empty());
}

#[test]
fn an_index_of_several_kinds_is_no_name() {
    for code in [
        "var n: Node = Guest[0]; if last != -1 { n := Cook[0] }; rang := n.index != id",
        "rang := [n for n in Node if n.index == id].len() == 4",
        "rang := sender.index == id; send Enter(id) to self",
    ] {
        let text = desk("0", code).replace("node Desk", "node Maid[2] {}\n node Desk");
        assert!(with_nodes_for_names(&one(&text).program, &[]).is_none(), "{code}");
    }
}

#[test]
fn a_forged_packet_may_come_from_any_kind() {
    let network = "network forging extends async {
          rule forge(p in packets, n in nodes) { packets.remove(p); deliver packet(n, p.dst, p.body) }
        }";
    let text = desk("self.index", "rang := sender.index == id").replace("under async", "under forging");
    assert!(with_nodes_for_names(&one(&format!("{network}\n{text}")).program, &[]).is_none());
}

#[test]
fn numbers_that_observers_keep_are_no_names() {
    let monitor = "monitor Log { state seen: int = -1; on step { seen := Desk.last } }\n invariant";
    let monitored =
        desk("self.index", "rang := false").replace("invariant", monitor).replace("holds quiet", "holds Log");
    let specified = "
        system Zero { node M { input Ask; output Told(n: int); on input Ask { output Told(0) } } }
        system Own { node M[2] { input Ask; output Told(n: int); on input Ask { output Told(self.index) } } }
        check \"own\" Own { under async; bound input <= 1; linearizable as Zero }";
    for text in [monitored.as_str(), specified] {
        assert!(with_nodes_for_names(&one(text).program, &[]).is_none(), "{text}");
    }
}

#[test]
#[ignore = "long"]
fn rewritten_programs_of_the_repository_are_well_typed() {
    for case in repository() {
        if let Some((named, _)) = with_nodes_for_names(&case.program, &[]) {
            assert_eq!(verify(&named), Ok(()), "{}", case.title);
        }
    }
}
