//! Eager steps, eager reboots and the removal of abandoned reads change no report, for any kind of claim.

use verdi_driver::commands::check_all;
use verdi_driver::fs::Memory;
use verdi_driver::internal::on_large_stack;
use verdi_driver::notes::{Note, ReductionNote, TimeNote};
use verdi_driver::options::CheckOptions;
use verdi_driver::report::{CheckReport, Verdict};
use verdi_driver::{Session, SilentReporter};
use verdi_tests::mutate::Random;
use verdi_tests::reduced::{Compared, compare};
use verdi_tests::{assert_reached, on_all_cores, seeds};

/// Larger systems are left out.
const WORLDS_MAX: u64 = 6_000;

const NETWORKS: &str = "
network never_halts extends async {
  var down: Set<Node> = set[]
  rule crash(n in nodes) when n not in down { down.insert(n); crash n }
  fair rule reboot(n in down) { down.remove(n); reboot n }
}

network begins_down extends async {
  var down: Set<Node> = set[n for n in nodes]
  rule crash(n in nodes) when n not in down { down.insert(n); crash n }
  fair rule reboot(n in down) { down.remove(n); reboot n }
  restrict deliver(p) when p.dst not in down
  restrict input(n, i) when n not in down
}

network never_reboots extends timed {
  var gone: Set<Node> = set[]
  rule crash(n in nodes) when n not in gone && n != nodes[0] { gone.insert(n); crash n }
}
";

/// Only clients crash, once.
const ONE_CRASH: &str = "under restarts; bound crash Store <= 0; bound crash <= 1";

/// The parts of a program in which clients call a store.
#[derive(Clone, Copy, Default)]
struct Parts<'a> {
    store: &'a str,
    client: &'a str,
    /// The declaration of `claim`. If it is empty, the check claims `deadlock free`.
    claim: &'a str,
    check: &'a str,
}

impl Parts<'_> {
    fn text(self, clients: usize) -> String {
        let Self { store, client, claim, check } = self;
        let claimed = if claim.is_empty() { "deadlock free" } else { "holds claim" };
        format!(
            "{NETWORKS}
system S {{
  message Note | Again

  node Store {{
    durable state value: int = 0
    durable state noted: bool = false

    on call Get: int {{ value }}
    on call Risky: int {{ assert value == 0; value }}
    on call Bump: int {{ value := min(value + 1, 2); value }}
    on call Slow: int {{ yield; value }}
    on message Note {{ noted := true }}
    {store}
  }}

  node Client[{clients}] {{
    state busy: bool = false
    state hidden: int = 0
    durable state saved: int = 0
    durable state seen: int = 0
    {client}
  }}

  {claim}
}}

check \"it\" S {{ {check}; {claimed} }}
"
        )
    }
}

fn session_of(text: &str) -> Session {
    let session = Session::load(&Memory::new().with("program.verdi", text), &["program.verdi".into()]);
    assert!(!session.has_errors(), "{:?}\n{text}", session.diagnostics);
    session
}

fn compare_text(text: &str) -> Compared {
    let compared =
        on_large_stack(|| compare(&session_of(text), "it", WORLDS_MAX)).expect("it does not panic");
    compared.unwrap_or_else(|difference| panic!("{difference}\n{text}"))
}

fn reduced_report(text: &str) -> CheckReport {
    let options = CheckOptions { reduce: true, workers: Some(1), ..CheckOptions::default() };
    let check = || check_all(&session_of(text), &options, &mut SilentReporter).expect("it is valid").report;
    on_large_stack(check).expect("it does not panic").checks.remove(0)
}

/// Asserts that the reduced search finds a violation, which it would miss without one of its conditions.
fn assert_found(parts: Parts<'_>) {
    let text = parts.text(1);
    assert!(reduced_report(&text).rows.iter().any(|row| row.verdict == Verdict::Violated), "{text}");
    assert_ne!(compare_text(&text), Compared::Skipped);
}

/// No step of the first world is eager, so most clients below set `seen` to 2 before the step in question.
const UNSEEN: &str = "invariant claim: Client[0].seen != 1";

#[test]
fn a_step_that_a_claim_sees_is_not_eager() {
    let client = "on start { busy := true; await Store.Bump; busy := false }";
    let parts = Parts { client, check: "under async", ..Parts::default() };
    assert_found(Parts { claim: "invariant claim: !(Store.value == 1 && Client[0].busy)", ..parts });
    assert_found(Parts { claim: "liveness claim: Store.value == 1 && Client[0].busy ~> false", ..parts });
}

#[test]
fn a_step_that_stops_a_timer_is_not_eager() {
    let client = "timer alarm after 1s; on start { yield; seen := 2; start alarm; yield; stop alarm }; on timeout alarm { seen := 1 }";
    assert_found(Parts { client, claim: UNSEEN, check: "under timed", ..Parts::default() });
}

#[test]
fn a_step_that_races_with_an_input_is_not_eager() {
    let client = "input Go; on start { yield; seen := 2; yield; hidden := 1 }
      on input Go { if seen == 2 && hidden == 0 { seen := 1 } }";
    assert_found(Parts { client, claim: UNSEEN, check: "under async; bound input <= 1", ..Parts::default() });
}

#[test]
fn a_timeout_is_not_eager_while_an_answer_can_come() {
    for call in ["Get", "Slow"] {
        let client =
            &format!("on start {{ if await Store.{call} within 1s is Some(_) {{ send Note to Store }} }}");
        let claim = "invariant claim: !Store.noted";
        assert_found(Parts { client, claim, check: "under timed", ..Parts::default() });
    }
}

#[test]
fn an_answer_that_can_be_dropped_is_not_eager_in_fair_runs() {
    let client = "on start { await Store.Bump; send Note to Store; send Note to Store }";
    let parts = Parts { client, check: "under flaky; bound drop <= 1", ..Parts::default() };
    assert_found(Parts { claim: "liveness claim: Store.value > 0 ~> Store.noted", ..parts });
    assert_found(Parts { claim: "invariant claim: settled && Store.value > 0 ==> Store.noted", ..parts });
}

#[test]
fn a_step_that_outlasts_a_crash_is_not_eager() {
    let client = "on start { yield; seen := 2; yield; saved := 1 }
      on reboot { if seen == 2 && saved == 0 { seen := 1 } }";
    assert_found(Parts { client, claim: UNSEEN, check: ONE_CRASH, ..Parts::default() });
}

#[test]
fn a_crash_may_come_before_what_an_eager_step_sends() {
    let claim = "liveness claim: Client[0].seen == 2 ~> Store.value > 0 || Store.noted";
    for sends in ["await Store.Bump", "send Note to Store"] {
        let client = &format!("on start {{ yield; seen := 2; yield; {sends} }}");
        assert_found(Parts { client, claim, check: ONE_CRASH, ..Parts::default() });
    }

    assert_found(Parts {
        store: "state phase: bool = false; timer tick every 1s
          on timeout tick when !noted || value == 2 { phase := !phase }
          on message Again { value := 2 }",
        client: "on start { yield; send Note to Store; yield; send Again to Store }",
        check: "under never_reboots",
        ..Parts::default()
    });
}

#[test]
fn a_timer_that_stops_between_two_stored_worlds_is_not_owed() {
    let client = "timer alarm after 1s
      on start { loop { stop alarm; busy := !busy; yield; start alarm; yield } }
      on timeout alarm { seen := 1 }";
    let claim = "liveness claim: eventually Client[0].seen == 1";
    assert_found(Parts { client, claim, check: "under timed", ..Parts::default() });
}

#[test]
fn a_reboot_is_not_eager_if_anything_can_tell() {
    let client = "on start { busy := true; yield }; on reboot { busy := true }
      on message Note { seen := if busy { 2 } else { 1 } }";
    let parts = Parts { store: "on start { send Note to Client[0] }", client, ..Parts::default() };
    assert_found(Parts { claim: "invariant claim: Client[0].busy", check: ONE_CRASH, ..parts });

    let check = "under never_halts; bound crash <= 1";
    assert_found(Parts { claim: "invariant claim: Client[0].seen != 1", check, ..parts });

    let check = "under restarts; bound crash Store <= 0";
    assert_found(Parts { claim: "liveness claim: eventually Client[0].seen > 0", check, ..parts });
}

#[test]
fn a_strong_timer_that_eager_steps_enable_early_is_not_owed() {
    let store = "on call Visit from c: Client { await c.Open; send Note to c }";
    let client = "timer poll every 1s
      on call Open { busy := true }
      on message Note { busy := false }
      strong fair on timeout poll when busy { seen := 1 }
      on timeout poll { await Store.Visit }";
    assert_found(Parts {
        store,
        client,
        claim: "liveness claim: eventually Client[0].seen == 1",
        check: "under timed",
    });
}

#[test]
fn a_node_that_begins_down_has_threads() {
    let client = "on start { yield; seen := 2; yield; if !busy { seen := 1 } }; on reboot { busy := true }";
    assert_found(Parts { client, claim: UNSEEN, check: "under begins_down; bound crash <= 1", store: "" });
}

#[test]
fn worlds_and_loops_that_are_not_real_change_no_note() {
    let client = "on start { yield; saved := 1; await Store.Bump }";
    let claim = "invariant claim: settled && Client[0].saved == 1 && Store.value == 0 ==> Store.value < 5";
    compare_text(&Parts { client, claim, check: ONE_CRASH, store: "" }.text(1));

    let store = "input Go; timer flip every 1s; timer enter every 1s
      on input Go { value := 1 }
      on timeout flip { noted := !noted }
      strong fair on timeout enter when noted { value := 1 }";
    let claim = "liveness claim: eventually Store.value == 1";
    let text = Parts { store, client: "on start { await Store.Get }", claim, check: ONE_CRASH }.text(1);
    let notes = reduced_report(&text).notes;
    assert!(
        !notes.iter().any(|note| matches!(note, Note::Time(TimeNote::NeedsFairInputs { .. }))),
        "{notes:?}"
    );
}

#[test]
fn an_abandoned_read_stays_if_it_has_a_guard_or_may_hide_a_deadlock() {
    let store = "on call Later: int when value > 0 { value }";
    let client = "on start { await Store.Later within 1s; await Store.Bump }";
    compare_text(&Parts { store, client, claim: UNSEEN, check: "under timed" }.text(1));
    compare_text(&Parts { store, client, claim: "", check: "under timed" }.text(1));
}

#[test]
fn an_abandoned_request_stays_if_it_may_write_or_fault() {
    let claim = "invariant claim: !(Client[0].seen == 1 && Store.value == 1)";
    let client = "on start { await Store.Bump within 1s; seen := 1 + await Store.Get }";
    assert_found(Parts { client, claim, check: "under timed", ..Parts::default() });

    // This write cannot overflow.
    assert_found(Parts {
        store: "on call Mark { noted := true }; on call Count: int { if noted { 2 } else { 1 } }",
        client: "on start { await Store.Mark within 1s; seen := await Store.Count }",
        claim: "invariant claim: !(Client[0].seen == 1 && Store.noted)",
        check: "under timed",
    });

    let client = "on start { await Store.Risky within 1s; await Store.Bump }";
    assert_found(Parts { client, claim: UNSEEN, check: "under timed", ..Parts::default() });
}

#[test]
fn an_expected_run_comes_from_the_eager_search_and_can_be_replayed() {
    let client = "on start { await Store.Bump; await Store.Slow; await Store.Get; seen := 2 }";
    let check = format!("{ONE_CRASH}; reaches both: forall c in Client: c.seen == 2");
    let text = Parts { client, claim: UNSEEN, check: &check, ..Parts::default() }.text(2);

    assert!(reduced_report(&text).notes.contains(&Note::Reduction(ReductionNote::Detours)));
    assert_eq!(compare_text(&text), Compared::Reduced);
}

#[test]
fn abandoned_reads_do_not_pile_up() {
    let client = "timer poll every 1s; on timeout poll { hidden := (await Store.Get within 1s).or(0) }";
    for claim in [UNSEEN, "liveness claim: eventually always Client[0].seen == 0"] {
        let report =
            reduced_report(&Parts { client, claim, check: "under timed", ..Parts::default() }.text(1));
        assert_eq!(report.rows[0].verdict, Verdict::Exhaustive, "{claim}");
        assert!(report.work.distinct < 10, "{} worlds", report.work.distinct);
    }
}

#[test]
fn a_node_that_is_down_adds_no_worlds() {
    let client = "state side: int in [0, 1]; on start { await Store.Bump }";
    let worlds = |check: &str| {
        reduced_report(&Parts { client, claim: UNSEEN, check, store: "" }.text(1)).work.distinct
    };
    assert_eq!(worlds("under restarts; bound crash Client <= 0"), worlds("under timed"));
}

#[test]
fn an_answer_adds_no_worlds() {
    let worlds = |client: &str| {
        let parts = Parts { client, claim: UNSEEN, check: "under async", store: "" };
        reduced_report(&parts.text(1)).work.distinct
    };
    assert_eq!(worlds("on start { await Store.Bump }"), 2);
    assert_eq!(worlds("on start { await Store.Bump; await Store.Bump }"), 3);
}

const STATEMENTS: &[&str] = &[
    "await Store.Get",
    "await Store.Bump",
    "hidden := await Store.Get",
    "hidden := await Store.Slow",
    "saved := await Store.Bump",
    "hidden := (await Store.Get within 1s).or(1)",
    "if await Store.Bump within 1s == None { seen := 2 }",
    "if await Store.Get == 2 { send Note to Store }",
    "await until hidden > 0",
    "yield",
    "sleep 1s",
    "start alarm",
    "stop alarm",
    "seen := hidden",
    "seen := saved",
    "busy := !busy",
    "hidden := 1",
    "if hidden == 0 { send Note to Store }",
    "if busy { choose it in [0, 2]; hidden := it }",
];

const CLAIMS: &[&str] = &[
    "",
    "",
    "invariant claim: forall c in Client: c.seen < 2",
    "invariant claim: forall c in Client: c.seen <= Store.value",
    "invariant claim: Store.noted ==> Store.value > 0",
    "invariant claim: settled ==> Store.value > 0",
    "invariant claim: settled ==> forall c in Client: !c.busy",
    "invariant claim: settled && Store.value > 0 ==> Store.noted",
    "liveness claim: eventually Store.value > 0",
    "liveness claim: eventually always forall c in Client: c.seen != 1",
    "liveness claim: Store.value > 0 ~> Store.noted",
    "liveness claim(c in Client): c.busy ~> !c.busy",
];

const CHECKS: &[&str] = &[
    "under timed",
    "under timed",
    "under timed; bound timeout within <= 1",
    "under restarts; bound crash <= 1",
    "under restarts; bound crash <= 2; bound timeout within <= 0",
    "under restarts; bound crash Client <= 0",
    "under restarts; bound crash Store <= 0",
    "under crash; bound crash <= 1; bound drop <= 1; without duplicate",
    "under crash; bound crash <= 0; bound duplicate <= 1",
    "under never_reboots",
    ONE_CRASH,
];

fn generated(seed: u64) -> String {
    let mut random = Random::new(seed);
    let body = |random: &mut Random, most: usize| {
        let statements: Vec<&str> = (0..=random.below(most)).map(|_| *random.pick(STATEMENTS)).collect();
        statements.join("; ")
    };
    let fairness = |random: &mut Random| *random.pick(&["", "", "", "unfair ", "strong fair "]);

    let mut check = (*random.pick(CHECKS)).to_owned();
    let first = if check.contains("within") { "await Store.Get within 1s" } else { "await Store.Get" };
    let mut client = format!("timer alarm after 1s\non start {{ {first}; {} }}\n", body(&mut random, 4));
    client += &format!("{}on timeout alarm {{ {} }}\n", fairness(&mut random), body(&mut random, 2));
    match random.below(5) {
        0 => client += &format!("on reboot {{ {} }}", body(&mut random, 2)),
        1 => client += &format!("timer poll every 1s\non timeout poll {{ {} }}", body(&mut random, 2)),
        2 => {
            client +=
                &format!("input Go\n{}on input Go {{ {} }}", fairness(&mut random), body(&mut random, 2));
            check += "; bound input <= 1";
        }
        _ => {}
    }

    let store = *random.pick(&["", "", "", "on down _client { value := 0 }"]);
    let clients = if random.below(4) == 0 { 2 } else { 1 };
    Parts { store, client: &client, claim: random.pick::<&str>(CLAIMS), check: &check }.text(clients)
}

fn compare_generated(seeds: &[u64]) {
    let compared = on_all_cores(seeds, |seed| compare_text(&generated(*seed)));
    let reduced = compared.iter().filter(|it| **it == Compared::Reduced).count();
    assert_reached("reduced systems", reduced, compared.len() / 2);
}

#[test]
fn generated_clients_have_the_reports_of_the_full_search() {
    compare_generated(&seeds(320));
}

#[test]
#[ignore = "long"]
fn a_thousand_generated_clients_have_the_reports_of_the_full_search() {
    compare_generated(&Vec::from_iter(1_000..2_200));
}
