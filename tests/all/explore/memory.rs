//! Each site of an instant is remembered only for as long as its own comparisons need.

use verdi_driver::commands::{check_all, replay_trace};
use verdi_driver::fs::Memory;
use verdi_driver::options::{CheckOptions, ZoneUse};
use verdi_driver::report::Verdict;
use verdi_driver::{Reporter, Session, SilentReporter, replay};
use verdi_tests::run;

/// The number of worlds of the only check of a text, whose verdicts must be as it states.
fn worlds(text: &str) -> u128 {
    let options = CheckOptions {
        zones: ZoneUse::Off,
        workers: Some(1),
        worlds_max: Some(100_000),
        ..CheckOptions::default()
    };
    let checked = run::check_text(text, &options);
    let [check] = &checked.report.checks[..] else { panic!("{}\n{text}", checked.rendered) };
    assert!(check.rows.iter().all(|row| row.expected), "{:#?}\n{text}", check.rows);
    check.work.distinct
}

/// A system whose node `Main` has these members. Beside it, `Other` has an instant that needs no memory, and
/// so has two values. With a memory of 13 ticks, it would have 15.
fn beside_recent_instant(members: &str, claims: &str) -> String {
    format!(
        "type Span = Span(from: Time, to: Time)
         system S {{
           message Ping(at: Time)
           node Main {{
             input Go | Look
             state is_late: bool = false
             {members}
           }}
           node Other {{
             input Touch
             state touched: Time = now
             on input Touch when touched < now {{ touched := now }}
           }}
           invariant sane: Other.touched <= Other.now
           invariant punctual: !Main.is_late
         }}
         check \"it\" S {{ under async; clocks(tick: 1s); holds sane; violates punctual; {claims} }}"
    )
}

const FIELD: &str = "state seen: Time = now
    on input Go { seen := now }
    on input Look { is_late := now - seen > 13s }";

#[test]
fn a_field_is_remembered_exactly_as_long_as_it_is_compared() {
    // `seen` has 15 values, and each goes with both values of `is_late`.
    assert_eq!(worlds(&beside_recent_instant(FIELD, "")), 15 * 2 * 2);
    // This is no step of the sequence in which a memory grows if no run tells more.
    assert_eq!(worlds(&beside_recent_instant(&FIELD.replace("13s", "40s"), "")), 42 * 2 * 2);
}

#[test]
fn an_instant_has_its_own_memory_wherever_it_is_kept() {
    let spellings = [
        "state seen: Option<Time> = None
         on input Go { seen := Some(now) }
         on input Look { if let Some(at) = seen { is_late := now - at > 13s } }",
        "state seen: Map<int, Time> = map[]
         on input Go { seen[1] := now }
         on input Look { is_late := exists (_, at) in seen: now > at + 13s }",
        "state span: Span = Span(now, now)
         on input Go { choose both in [true, false]; span := Span(if both { now } else { span.from }, now) }
         on input Look { is_late := span.to < now && now - span.from > 13s }",
        "state is_sent: bool = false
         on input Go when !is_sent { is_sent := true; send Ping(now) to self }
         on message Ping(at) { is_sent := false; is_late := now - at > 13s }",
        "state is_busy: bool = false
         on input Go when !is_busy {
           is_busy := true
           let began = now
           yield
           is_late := now - began > 13s
           is_busy := false
         }",
        "state seen: Time = now
         on input Go { seen := max(seen, now - 2s) }
         on input Look { let age = now - seen; is_late := age * 2 > 26s }",
    ];
    // With one memory for all instants, each has more than 390 worlds.
    for members in spellings {
        let found = worlds(&beside_recent_instant(members, ""));
        assert!(found <= 150, "{found} worlds with\n{members}");
    }
}

#[test]
fn a_memory_is_no_longer_than_an_instant_can_be_old_when_it_is_compared() {
    let members = "state seen: Time = now
        timer soon
        on input Go { seen := now; start soon after 2s }
        on input Look { is_late := true }
        on timeout soon { assert now - seen < 100s }";
    let text = beside_recent_instant(members, "").replace("tick: 1s", "tick: 1s, late: 0s");
    // So many worlds have a memory of 2 ticks at all sites.
    assert!(worlds(&text) <= 46);
}

#[test]
fn a_search_for_deadlocks_has_one_memory() {
    assert_eq!(worlds(&beside_recent_instant(FIELD, "deadlock free")), 15 * 2 * 15);
}

#[test]
fn a_lease_remembers_only_when_it_was_asked_for() {
    let text = "use std.services.{Cache}
        system Lease(ttl: Duration) {
          node Redis = Cache<string, Worker>(evicts: false, persists: false)
          node Worker[2] {
            timer job every 1s
            state until: Time = now
            on timeout job {
              let asked = now
              if !await Redis.SetIfAbsentFor(\"lock\", self, ttl) { return }
              until := asked + ttl
              yield
              until := now
              await Redis.DeleteIfEqual(\"lock\", self)
            }
          }
          invariant one_holder: count(w in Worker if w.now < w.until) <= 1
        }
        check \"it\" Lease(10s) { under async; clocks(tick: 1s); holds one_holder }";
    // With one memory for all instants, there are 537,637.
    let found = worlds(text);
    assert!(found < 40_000, "{found} worlds");
}

/// `alive` needs a memory of 60 ticks for one site. With that memory for all, there are millions of worlds.
const DOG: &str = "system S {
      node N[4] {
        input Touch
        state touched: Time = now
        on input Touch { touched := now }
      }
      node Dog {
        input Feed
        state fed: Time = now
        state left: int = 1
        on input Feed when left > 0 { left -= 1; fed := now }
      }
      invariant past: forall n in N: n.touched <= n.now
      liveness alive: always eventually Dog.now - Dog.fed < 60s
    }
    check \"it\" S { under async; clocks(tick: 1s); holds past; violates alive }";

#[test]
fn a_limit_that_stops_the_search_for_liveness_is_no_runtime_error() {
    let options = CheckOptions {
        zones: ZoneUse::Off,
        workers: Some(1),
        worlds_max: Some(500),
        ..CheckOptions::default()
    };
    let checked = run::check_text(&DOG.replace("left -= 1; ", ""), &options);
    let past = &checked.report.checks[0].rows[0];
    assert!(past.reason.as_ref().is_some_and(|it| it.contains("limit on worlds")), "{}", checked.rendered);
    assert!(!checked.rendered.contains("runtime error"), "{}", checked.rendered);
}

/// The length of the lasso that violates `alive`. It must replay, and all verdicts must be as stated.
fn steps_of_replayed_lasso(text: &str, worlds_max: u64) -> usize {
    let session = Session::load(&Memory::new().with("a.verdi", text), &["a.verdi".into()]);
    let options = CheckOptions {
        zones: ZoneUse::Off,
        workers: Some(1),
        worlds_max: Some(worlds_max),
        ..CheckOptions::default()
    };
    let report = check_all(&session, &options, &mut SilentReporter).expect("no check is named").report;
    let check = &report.checks[0];
    let row = check.rows.iter().find(|row| row.property == "alive").expect("it is claimed");
    let mut stated = check.rows.iter().filter(|row| row.property != "no_fault");
    assert!(stated.all(|row| row.expected), "{:#?}", check.rows);
    let file = replay::trace_file(check, row).to_string();
    let again = replay_trace(&session, &file, &CheckOptions::default(), &mut SilentReporter);
    let again = again.expect("the steps are possible").report;
    let replayed = again.checks[0].rows.iter().find(|row| row.property == "alive");
    assert_eq!(replayed.map(|row| row.verdict), Some(Verdict::Violated), "{file}");
    // The first step of a trace is the start.
    row.trace.as_ref().expect("it is violated").steps.len() - 1
}

#[test]
fn a_lasso_closes_in_a_replay_as_soon_as_in_the_search() {
    let text = "system S {
          node N {
            input Touch
            state touched: Time = now
            state fed: Time = now
            state touches: int = 0
            state is_over: bool = false
            timer t after 8s
            on start { start t }
            on timeout t { touched := now; is_over := true }
            on input Touch when !is_over { touches += 1 }
          }
          liveness alive: always eventually N.now - N.fed < 6s || N.touched > N.now
        }
        check \"it\" S { under async; clocks(tick: 1s, late: 0s); violates alive }";
    // With one memory for all instants, it takes 5 more ticks until `touched` is forgotten.
    assert_eq!(steps_of_replayed_lasso(text, 1_000), 12);
}

#[test]
fn a_violation_of_liveness_needs_no_search_with_one_memory() {
    steps_of_replayed_lasso(DOG, 10_000);
}

/// Counts the searches of a command.
struct Searches(usize);

impl Reporter for Searches {
    fn done(&mut self) {
        self.0 += 1;
    }
}

/// The number of searches of a system that fills a set, and then compares instants one after another.
fn searches_of_chain(sites: usize, elements: usize, age: &str) -> usize {
    let site = |at: usize| {
        let next = if at + 1 < sites { format!("t{} := Some(now)", at + 1) } else { "phase := 2".to_owned() };
        format!(
            "state t{at}: Option<Time> = None
             on input Go when t{at} is Some(t) && now - t > {age} {{ t{at} := None; {next} }}"
        )
    };
    let members = (0..sites).map(site).collect::<Vec<_>>().join("\n");
    let text = format!(
        "system S {{
           node N {{
             input Up(i: int) | Go
             state bits: Set<int> = set[]
             state phase: int = 0
             on input Up(i) {{ bits.insert(i) }}
             on input Go when phase == 0 && bits.len() == {elements} {{ phase := 1; t0 := Some(now) }}
             {members}
           }}
           invariant sane: N.phase <= 2
         }}
         check \"it\" S {{ under async; clocks(tick: 1s); domain Up.i = 0..{elements} }}"
    );
    let session = Session::load(&Memory::new().with("a.verdi", text.as_str()), &["a.verdi".into()]);
    let options = CheckOptions { zones: ZoneUse::Off, workers: Some(1), ..CheckOptions::default() };
    let mut searches = Searches(0);
    let report = check_all(&session, &options, &mut searches).expect("no check is named").report;
    assert!(report.checks[0].rows.iter().all(|row| row.expected), "{:#?}", report.checks[0].rows);
    searches.0
}

#[test]
fn many_sites_do_not_take_a_large_search_each() {
    let searches = searches_of_chain(12, 12, "1s");
    assert!(searches <= 7, "{searches} searches");
}

#[test]
fn many_sites_do_not_take_long_replays_each() {
    // One memory for all sites takes 14 searches, and no replays.
    let searches = searches_of_chain(30, 2, "30s");
    assert!(searches <= 24, "{searches} searches");
}
