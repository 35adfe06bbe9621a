//! Small systems that are proved however they are written.

use super::{prove_text, with_verdict};

#[test]
fn selections_and_quantifiers_over_comprehensions_are_proved() {
    let reports = prove_text(
        "
system S(n: int = 2) {
  message Wake
  node Boss {
    input Go
    on input Go { broadcast Wake to set[w for w in W if w.index < 4] }
  }
  node W[n] {
    state woken: int = 0
    on message Wake { woken := woken + 1 }
  }
  invariant first_four: forall p in packets: p.dst.index < 4
  invariant counts: forall k in [w.woken for w in W]: k >= 0
}
check \"c\" S { under async }",
    );
    assert_eq!(with_verdict(&reports[0], "proved"), ["first_four", "counts"], "{reports:?}");
}

#[test]
fn functions_that_only_nodes_can_call_do_not_stop_the_search() {
    let text = "
system Votes(voters: int = 3) {
  message Ask | Yes
  node Voter[voters] {
    state asked: bool = false
    on message Ask from boss: Boss when !asked && weight(self) > 0 { asked := true; send Yes to boss }
    fn weight(voter: Voter): int { voter.index + 1 }
  }
  node Boss {
    input Go
    state yes: Set<Voter> = set[]
    on input Go { broadcast Ask to Voter }
    on message Yes from voter: Voter { yes.insert(voter) }
  }
  invariant counted: forall v in Voter: v in Boss.yes ==> v.asked
}
check \"votes\" Votes { under async; bound input <= 1 }";
    let reports = prove_text(text);
    assert_eq!(reports[0].properties[0].verdict.name(), "proved", "{reports:?}");
}

#[test]
fn a_majority_may_be_written_in_several_ways() {
    for (element, is_majority) in
        [("Node", "yes.len() * 2 > n"), ("P", "yes.len() >= quorum()"), ("P", "yes.len() >= (n + 2) / 2")]
    {
        let reports = prove_text(&format!(
            "
system Terms(n: int = 3) {{
  message Ask(term: int) | Yes(term: int)
  node P[n] {{
    input Stand
    state term: int = 0
    state promised: int = 0
    state yes: Set<{element}> = set[]
    state leads: bool = false
    on input Stand {{ term := term + 1; yes := set[]; leads := false; broadcast Ask(term) to P }}
    on message Ask(t) from p when t > promised {{ promised := t; send Yes(t) to p }}
    on message Yes(t) from p: P when t == term {{ yes.insert(p); if {is_majority} {{ leads := true }} }}
    fn quorum(): int {{ n / 2 + 1 }}
  }}
  invariant one_leader: forall a in P, b in P: a.leads && b.leads && a.term == b.term ==> a == b
}}
check \"terms\" Terms {{ under busy; bound input <= 1 }}"
        ));
        assert_eq!(reports[0].properties[0].verdict.name(), "proved", "{is_majority} of {element}");
    }
}

#[test]
fn a_step_counts_for_a_nested_quantifier_if_it_changes_what_it_reads() {
    let program = |handlers: &str| {
        format!(
            "
system Teams(leaders: int = 2, workers: int = 2) {{
  node Leader[leaders] {{
    input Note | Hire(worker: Worker)
    state team: Set<Worker> = set[]
    state is_ready: bool = false
    state notes: int = 0
    on input Note {{ notes := notes + 1 }}
    on input Hire(worker) {{ {handlers} }}
  }}
  node Worker[workers] {{
    input Work
    state is_busy: bool = false
    on input Work {{ is_busy := true }}
  }}
  inductive invariant one_is_free: forall k in Leader:
    k.is_ready ==> exists l in Leader: l.is_ready && forall w in Worker: w not in l.team
}}
check \"teams\" Teams {{ under async }}"
        )
    };
    for (handlers, verdict) in [("notes := 0", "proved"), ("team.insert(worker)", "inconclusive")] {
        let reports = prove_text(&program(handlers));
        assert_eq!(reports[0].properties[0].verdict.name(), verdict, "{handlers}: {reports:?}");
    }
}

#[test]
fn a_kind_may_have_no_nodes() {
    let reports = prove_text(
        "
system Spares<T>(first: T, all: int = 2) {
  message Put(value: T)
  node Main {
    input Copy
    state value: T = first
    on input Copy { broadcast Put(value) to Spare }
  }
  node Spare[all - 1] {
    state value: T = first
    on message Put(v) { value := v }
  }
  inductive invariant kept: Main.value == first && forall s in Spare: s.value == first
  inductive invariant sent: forall p in packets: p.body == Put(first)
  inductive invariant some: exists s in Spare: s.value == first
}
check \"c\" Spares(first: 0) { under async }",
    );
    assert_eq!(with_verdict(&reports[0], "proved"), ["kept", "sent"]);
}
