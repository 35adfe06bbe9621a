use super::check;

const SEARCHES: [&[&str]; 5] = [
    &["--no-reduce", "--workers", "1"],
    &["--workers", "4"],
    &["--reduce"],
    &["--symbolic", "on"],
    &["--engine", "interp"],
];

#[track_caller]
fn assert_warnings(text: &str, codes: &[&str]) {
    for flags in SEARCHES {
        check(text, flags).assert_passes_with(codes);
    }
}

/// A correct program may have a premise that is true only in the initial state, so only `--coverage` says so.
#[track_caller]
fn assert_only_at_first(text: &str, others: &[&str]) {
    assert_warnings(text, others);
    for flags in [&["--coverage"][..], &["--coverage", "--engine", "interp"]] {
        let report = check(text, flags);
        report.assert_passes_with(&[&["V0730"], others].concat());
        report.assert_says("true only before anything happens");
    }
}

/// A clerk that files letters, and then dozes forever.
fn office(claim: &str) -> String {
    format!(
        "system Office {{
           node Archive {{ state filed: int = 0; state lost: Set<int> = set[]; on call File {{ filed += 1 }} }}
           node Clerk {{
             input Letter
             state letters: int = 0
             on input Letter {{ letters += 1; await Archive.File; loop {{ sleep 1s }} }}
           }}
           {claim}
         }}
         check \"office\" Office {{ under timed; bound input <= 2 }}"
    )
}

#[test]
fn the_left_side_of_an_implication_must_be_true_after_a_change() {
    assert_warnings(&office("invariant i: Archive.filed > 5 ==> Clerk.letters == 7"), &["V0730"]);
    assert_warnings(&office("invariant i: Archive.filed == 2 ==> Clerk.letters == 2"), &[]);

    let at_first = office("invariant i: waiting(Clerk) == 0 ==> Archive.filed == 0");
    assert_only_at_first(&at_first, &[]);
}

#[test]
fn a_change_that_the_claim_does_not_read_is_a_witness() {
    let unread = office("invariant i: Archive.filed == 0 ==> Archive.lost.is_empty()");
    check(&unread, &["--coverage"]).assert_passes_with(&[]);

    let packed = "system Switches {
      node A { input Up; state up: bool = false; state was_up: bool = false; on input Up { up := true; was_up := true } }
      node B { input Down; state down: bool = false; on input Down { down := true } }
      invariant i: !A.up ==> !A.was_up
    }
    check \"switches\" Switches { under async }";
    check(packed, &["--coverage"]).assert_passes_with(&[]);
    assert_only_at_first(&packed.replace("down := true", "down := false"), &[]);
}

#[test]
fn no_initial_world_is_a_change() {
    let text = "system Dice {
      node Die { input Roll; state eyes: int in 1..4; on input Roll { eyes := 6 } }
      invariant i: Die.eyes == 2 ==> Die.eyes > 0
      liveness l: eventually Die.eyes > 0
    }
    check \"dice\" Dice { under async }";
    assert_only_at_first(text, &["V0738"]);
}

#[test]
fn quantifiers_and_claimed_functions_need_witnesses() {
    assert_warnings(&office("invariant i: forall n in Archive.lost: n > 9"), &["V0731"]);
    assert_warnings(
        &office("fn ok(): bool { Archive.filed > 5 ==> Clerk.letters == 7 }\n invariant i: ok()"),
        &["V0730"],
    );
}

#[test]
fn some_run_must_wait_for_the_goal_of_a_liveness_property() {
    for (claim, codes) in [
        ("eventually Archive.filed == Clerk.letters", &["V0738"][..]),
        ("always eventually Archive.filed == Clerk.letters", &[]),
        ("eventually always Archive.filed >= 0", &["V0738"]),
        ("Archive.filed > 0 ~> Clerk.letters > 0", &["V0738"]),
        ("Clerk.letters > 0 ~> Archive.filed > 0", &[]),
    ] {
        assert_warnings(&office(&format!("liveness l: {claim}")), codes);
    }
}

#[test]
fn monitors_must_assert_and_operations_must_be_answered() {
    let text = "system Echo { node Wall { input Shout; output Back(n: int); on input Shout { output Back(1) } } }
    system Padded {
      node Wall { input Shout; output Back(n: int); state hard: bool = false; on input Shout { if hard { output Back(1) } } }
      monitor Soft { on output Back(n) { assert n == 1; if n > 5 { assert false } } }
    }
    check \"echo\" Padded { under async; clients 2; linearizable as Echo }";
    assert_warnings(text, &["V0738"; 2]);
    assert_warnings(&text.replace("assert n == 1;", ""), &["V0738"; 2]);
    assert_warnings(&text.replace("bool = false", "bool = true"), &[]);
}

#[test]
fn time_must_pass_and_a_constraint_keeps_the_notes() {
    let text = "system Kettle {
      node Cook {
        input Look
        state looks: int = 0
        state boils: bool = false
        on start { spawn watch(); sleep 2s; boils := true }
        on input Look { looks += 1 }
        proc watch() { while !boils { yield } }
      }
    }
    check \"kettle\" Kettle { under timed; clocks(late: 0s); constraint Cook.looks < 2 }";
    assert_warnings(text, &["V0739"]);
    check(text, &[]).assert_says("`sleep 2s` (line 6) never ended");
    assert_warnings(&text.replace("yield", "sleep 1s"), &[]);
}

#[test]
fn a_handler_beyond_the_constraint_has_not_run() {
    let text = "system Stairs {
      node Walker {
        input Step | Jump
        state height: int = 0
        on input Step { height += 1 }
        on input Jump when height == 2 { choose next in [0, 1]; height := next }
      }
    }
    check \"stairs\" Stairs { under async; constraint Walker.height < 2 }";
    assert_warnings(text, &["V0732"]);
}

#[test]
fn a_handler_that_faults_between_its_choices_has_run() {
    let text = "system Shares {
      node Cook {
        input Cut
        state guests: int = 0
        on input Cut { choose cakes in [1, 2]; let share = cakes / guests; choose n in [share]; guests := n }
      }
      invariant few: Cook.guests < 9
    }
    check \"shares\" Shares { under async; bound input <= 1; violates no_fault; holds few }";
    assert_warnings(text, &[]);
}

#[test]
fn a_faulty_variant_is_no_witness_for_its_fix() {
    let text = "system Shop(declines: bool) {
      node Bank { state charges: int = 0; on call Charge: bool { if !declines { charges += 1 }; !declines } }
      node Web[2] { state paid: bool = false; on start { paid := await Bank.Charge } }
      invariant once: forall w in Web: w.paid ==> Bank.charges == 1
    }
    check \"fix\" Shop(fixed) for fixed in [false, true] { under async; violates once if !fixed; holds once if fixed }";
    assert_warnings(text, &["V0730"]);
}

#[test]
fn each_claim_needs_its_own_witness_in_a_shared_function() {
    let text = "fn every(items: List<int>, test: fn(int): bool): bool { forall item in items: test(item) }
    system Shop {
      node Till { input Sell; state sales: List<int> = []; state refunds: List<int> = []; on input Sell { sales.push(1) } }
      invariant positive: every(Till.sales, fn(n) { n > 0 })
      invariant negative: every(Till.refunds, fn(n) { n < 0 })
    }
    check \"signs\" Shop { under async; bound input <= 1 }";
    assert_warnings(text, &["V0731"]);
    assert_warnings(&text.replace("sales.push(1)", "sales.push(1); refunds.push(-1)"), &[]);
}
