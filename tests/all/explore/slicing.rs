//! Leaving out unread data and the dead code of services changes no report, for any kind of claim.

use verdi_core::Program;
use verdi_core::reduce::{pruned, slice};
use verdi_driver::commands::check_all;
use verdi_driver::fs::Memory;
use verdi_driver::internal::{assert_verified, on_large_stack};
use verdi_driver::notes::{Note, RestartNote};
use verdi_driver::options::CheckOptions;
use verdi_driver::report::{CheckReport, Verdict};
use verdi_driver::{Session, SilentReporter};
use verdi_tests::mutate::Random;
use verdi_tests::reduced::{Compared, compare};
use verdi_tests::{agree, assert_reached, models, on_all_cores, seeds, systems};

/// Larger systems are left out.
const WORLDS_MAX: u64 = 4_000;

const FIELDS: &str = "
    durable state seen: int = 0
    durable state cell: int = 0
    durable state count: int = 0
    durable state flag: bool = false
    durable state pair: Pair = Pair(0, 0)
    durable state maybe: Option<int> = None
    durable state log: List<int> = []
    durable state table: Map<int, int> = map[]
    durable state keys: Set<int> = set[]
    durable state shape: Shape = Dot";

/// A program in which a client calls a store. All handlers have the numbers `x` and `y`, which are 0 or 1.
#[derive(Clone, Copy)]
struct Parts<'a> {
    on_call: &'a str,
    answer: &'a str,
    on_note: &'a str,
    client: &'a str,
    /// The declaration of `claim`. If it is empty, the check claims `deadlock free`.
    claim: &'a str,
    check: &'a str,
}

/// Nothing reads `Store.audit`, so each program has a slice.
const PLAIN: Parts<'static> = Parts {
    on_call: "",
    answer: "0",
    on_note: "",
    client: "",
    claim: "invariant claim: Store.seen == 0",
    check: "under async",
};

impl Parts<'_> {
    fn text(self) -> String {
        let Self { on_call, answer, on_note, client, claim, check } = self;
        let claimed = if claim.is_empty() { "deadlock free" } else { "holds claim" };
        format!(
            "type Shape = Dot | Line(length: int) | Box(width: int, height: int)
type Pair(left: int, right: int)
fn second(first: int, other: int): int {{ other }}

system S {{
  message Note(x: int, y: int)

  node Store {{ {FIELDS}
    durable state audit: int = 0
    on call Put(x: int, y: int): int {{ audit := x; {on_call}; {answer} }}
    on message Note(x, y) {{ {on_note} }}
  }}

  node Client {{ {FIELDS}
    on start {{
      choose y in [0, 1]
      choose first in [0, 1]
      let x = await Store.Put(first, y)
      {client}
    }}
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

fn report(text: &str) -> CheckReport {
    let options = CheckOptions { workers: Some(1), worlds_max: Some(WORLDS_MAX), ..CheckOptions::default() };
    let check = || check_all(&session_of(text), &options, &mut SilentReporter).expect("it is valid").report;
    on_large_stack(check).expect("it does not panic").checks.remove(0)
}

/// The fields and messages that lose some data.
fn holders(text: &str) -> Vec<String> {
    let (_, program) = models::of_text(text).remove(0);
    slice(&program).map(|slice| slice.holders).unwrap_or_default()
}

/// Asserts that the search finds a violation, which it would miss if it left out more.
fn assert_found(parts: Parts<'_>) {
    let text = parts.text();
    assert!(report(&text).rows.iter().any(|row| row.verdict == Verdict::Violated), "{text}");
    assert_ne!(compare_text(&text), Compared::Skipped);
}

#[test]
fn unread_fields_parts_and_arguments_are_left_out() {
    let text = Parts {
        on_call: "count += 1; table[y] := x; pair := Pair(x, y); log.push(x); seen := pair.right * log.len()",
        client: "send Note(y, 0) to Store",
        claim: "invariant claim: Store.table.len() < 2 && Store.seen < 2",
        ..PLAIN
    }
    .text();

    let expected = ["Note", "Put", "Store.audit", "Store.count", "Store.log", "Store.pair", "Store.table"];
    assert_eq!(holders(&text), expected);
    assert_eq!(compare_text(&text), Compared::Reduced);
}

#[test]
fn data_stays_if_a_condition_reads_it() {
    // A search that finds something wrong in a slice begins again, so verdicts alone could hide a mistake.
    let text = Parts { on_call: "flag := x == 1; if flag { seen := 1 }", ..PLAIN }.text();
    assert_eq!(holders(&text), ["Put", "Store.audit"]);

    for on_call in [
        "flag := x == 1; if flag { seen := 1 }",
        "cell := x; if cell == 1 { seen := 1 }",
        "pair := Pair(x, 0); if pair == Pair(1, 0) { seen := 1 }",
        "maybe := Some(x); if maybe == Some(1) { seen := 1 }",
        "log.push(x); if 1 in log { seen := 1 }",
        "table[x] := 0; if 1 in table { seen := 1 }",
        "table[0] := x; table := map[key: item for (key, item) in table]; seen := table.get(0, 0)",
        "count += 1; count += 1; if count > 1 { seen := 1 }",
        "shape := if x == 1 { Line(0) } else { Dot }; if shape != Dot { seen := 1 }",
    ] {
        assert_found(Parts { on_call, ..PLAIN });
    }
}

#[test]
fn data_stays_if_it_can_cause_a_runtime_error() {
    for on_call in [
        "cell := x; count := 1 / (1 - cell)",
        "cell := x; log.push(0); count := log[cell]",
        "cell := x; assert cell == 0",
        "count := 9223372036854775807; count += 1",
        "cell := x * 9223372036854775807; cell += 1",
    ] {
        assert_found(Parts { on_call, ..PLAIN });
    }
}

#[test]
fn a_counter_that_nothing_reads_does_not_make_a_search_endless() {
    let text = Parts { on_call: "count += 1", client: "loop { await Store.Put(0, 0) }", ..PLAIN }.text();
    assert_eq!(report(&text).rows[0].verdict, Verdict::Exhaustive);
}

#[test]
fn a_finding_that_all_data_would_confirm_is_not_kept_secret() {
    let claim = "invariant claim: settled ==> Store.seen == 1";
    let text =
        Parts { on_call: "count += 1", client: "loop { await Store.Put(0, 0) }", claim, ..PLAIN }.text();
    let report = report(&text);
    assert_eq!(report.rows[0].verdict, Verdict::Inconclusive);
    assert!(report.notes.contains(&Note::Restart(RestartNote::AllDataDidNotEnd)), "{:?}", report.notes);
}

#[test]
fn a_run_has_the_data_of_the_program() {
    let client = "send Note(7, y) to Store; send Note(8, 0) to Store";
    let text = Parts { client, on_note: "cell := x; seen := y", ..PLAIN }.text();
    assert!(holders(&text).contains(&"Note".to_owned()));
    assert_eq!(report(&text).rows[0].verdict, Verdict::Violated);
    assert_ne!(compare_text(&text), Compared::Skipped);
}

#[test]
fn a_step_that_changes_only_unread_data_is_no_deadlock() {
    let text = "system S {
      node Store { on call Get: int { 0 } }
      node Client {
        state phase: int = 0
        state other: int = 1
        timer flip every 1s
        on start { await Store.Get }
        on timeout flip { let old = phase; phase := other; other := old }
      }
    }
    check \"it\" S { under timed; deadlock free }";
    assert_eq!(report(text).rows[0].verdict, Verdict::Exhaustive);
}

#[test]
fn fair_runs_tell_packets_apart_by_unread_data() {
    assert_found(Parts {
        client: "loop { send Note(0, 0) to Store; await Store.Put(0, 0) }",
        claim: "liveness claim: eventually Store.seen == 1",
        check: "under async",
        ..PLAIN
    });

    let claim = "liveness claim: eventually Store.seen == 0";
    let text = Parts { client: "send Note(y, 0) to Store", claim, ..PLAIN }.text();
    assert!(!holders(&text).contains(&"Note".to_owned()));
}

/// Reads that time out again and again. They end only if a search removes the abandoned ones.
const POLLS: &[(&str, &str)] = &[
    ("ObjectStore<int>()", "Get(\"a\")"),
    ("Cache<string, int>()", "Get(\"a\")"),
    ("Log<int>()", "End(0)"),
    ("Log<int>()", "Committed(\"group\", 0)"),
    ("Database<string, int>(ReadCommitted)", "Get(\"a\")"),
];

#[test]
fn no_service_lets_abandoned_reads_pile_up() {
    for (service, read) in POLLS {
        let text = format!(
            "use std.services.{{Cache, Database, Isolation, Log, ObjectStore}}
            system S {{
              node Service = {service}
              node Client {{
                state is_answered: bool = false
                timer poll every 1s
                on timeout poll {{ is_answered := await Service.{read} within 1s != None }}
              }}
              invariant claim: Client.is_answered || !Client.is_answered
            }}
            check \"it\" S {{ under timed; holds claim }}"
        );
        let options = CheckOptions { reduce: true, worlds_max: Some(WORLDS_MAX), ..CheckOptions::default() };
        let checked = verdi_tests::run::check_text(&text, &options);
        assert_eq!(checked.report.checks[0].rows[0].verdict, Verdict::Exhaustive, "{service}.{read}");
    }
}

/// In these, each `#` stands for one of the [`NUMBERS`].
const MOVES: &[&str] = &[
    "cell := #",
    "cell := second(#, #)",
    "count += 1",
    "count := # + 1",
    "flag := # == 1",
    "pair := Pair(#, #)",
    "pair := Pair(pair.right, #)",
    "maybe := Some(#)",
    "maybe := log.last()",
    "maybe := table.get(#)",
    "log.push(#)",
    "log := [#, #]",
    "log := [item for item in log] ++ [#]",
    "log := table.values()",
    "table[#] := #",
    "table[0] := #",
    "table.remove(#)",
    "table := map[key: item for (key, item) in table if key != #]",
    "table := map[#: #]",
    "keys.insert(#)",
    "shape := Line(#)",
    "shape := Box(#, #)",
    "shape := match shape { Line(length) => Box(length, #), _ => Dot }",
    "send Note(#, #) to Store",
];

const USES: &[&str] = &[
    "seen := #",
    "seen := #",
    "if flag { seen := 1 }",
    "if # == 1 { seen := 1 }",
    "if # > # { cell := 1 }",
    "if pair == Pair(1, 0) { seen := 1 }",
    "if maybe == None { seen := 1 }",
    "if maybe == Some(1) { seen := 1 }",
    "if 1 in log { seen := 1 }",
    "if shape is Box(_, 1) { seen := 1 }",
    "for item in log { seen := item }",
    "assert # < 2",
    "assert # + # != 2",
    "cell := 1 / (2 - #)",
    "if !log.is_empty() { cell := log[#] }",
];

const NUMBERS: &[&str] = &[
    "x",
    "x",
    "y",
    "y",
    "1",
    "cell",
    "count",
    "pair.left",
    "pair.right",
    "maybe.or(0)",
    "log.len()",
    "log.first().or(0)",
    "table.get(0, 0)",
    "table.len()",
    "keys.len()",
    "(match shape { Line(length) => length, Box(_, height) => height, Dot => 0 })",
];

const CLAIMS: &[&str] = &[
    "",
    "invariant claim: Store.seen == 0",
    "invariant claim: Client.seen == 0",
    "invariant claim: Client.seen <= Store.seen",
    "invariant claim: Store.cell + Client.pair.right < 2",
    "invariant claim: forall (_, item) in Store.table: item == 0",
    "invariant claim: Store.log.len() < 3",
    "invariant claim: packets.len() < 3",
    "invariant claim: settled ==> Store.seen == Client.seen",
    "invariant claim: settled ==> Store.seen < 2",
    "liveness claim: eventually always Store.seen == 0",
    "liveness claim: Store.seen > 0 ~> Client.seen > 0",
    "liveness claim: Store.seen > 1 ~> Client.cell > 0",
];

const CHECKS: &[&str] = &[
    "under async",
    "under async",
    "under crash; bound crash <= 0; bound drop <= 1; bound duplicate <= 1",
    "under restarts; bound crash <= 1",
    "under crash; bound crash <= 1; bound drop <= 1; without duplicate",
];

fn with_numbers(random: &mut Random, form: &str) -> String {
    let mut parts = form.split('#');
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        text += *random.pick(NUMBERS);
        text += part;
    }
    text
}

/// Some statements. Those that answer a note send none.
fn body(random: &mut Random, may_send: bool) -> String {
    let mut statements = Vec::new();
    for _ in 0..1 + random.below(4) {
        let forms = if random.below(4) == 0 { USES } else { MOVES };
        let form = *random.pick(forms);
        if may_send || !form.starts_with("send") {
            statements.push(with_numbers(random, form));
        }
    }
    statements.join("; ")
}

fn generated(seed: u64) -> String {
    let random = &mut Random::new(seed);
    let again = with_numbers(random, "let x = await Store.Put(#, #)");
    let client = &format!("{}; {again}; {}", body(random, true), body(random, true));
    Parts {
        on_call: &body(random, true),
        answer: &with_numbers(random, "#"),
        on_note: &body(random, false),
        client,
        claim: random.pick::<&str>(CLAIMS),
        check: random.pick::<&str>(CHECKS),
    }
    .text()
}

fn compare_generated(seeds: &[u64]) {
    let compared = on_all_cores(seeds, |seed| compare_text(&generated(*seed)));
    let reduced = compared.iter().filter(|it| **it == Compared::Reduced).count();
    assert_reached("reduced systems", reduced, compared.len() / 2);
}

#[test]
fn generated_systems_have_the_reports_of_the_full_search() {
    compare_generated(&seeds(240));
}

#[test]
#[ignore = "long"]
fn a_thousand_generated_systems_have_the_reports_of_the_full_search() {
    compare_generated(&Vec::from_iter(1_000..2_200));
}

/// Prunes all code of a program, as if it were of the library. Returns whether it has become shorter.
fn compare_pruned(text: &str) -> bool {
    let (_, whole) = models::of_text(text).pop().expect("there is a check");
    let library_files = whole.functions.values().map(|function| function.span.file).collect();
    let whole = Program { depth_max: Some(agree::depth_within(&whole, 200, 8)), library_files, ..whole };
    let pruned = pruned(&whole);
    assert_verified(&pruned);

    if let [Some(one), Some(other)] = [&pruned, &whole].map(|it| agree::reference_search(it, 1_000, true)) {
        agree::assert_same(text, &one, &other);
    }
    pruned.to_string().len() < whole.to_string().len()
}

#[test]
fn pruning_changes_no_world() {
    let on_call =
        "var level = 0; if x == 1 { level := 1 }; if level == 0 { seen := 1 }; if 1 > 2 { seen := 2 }";
    assert!(compare_pruned(&Parts { on_call, ..PLAIN }.text()));

    let shortened = on_all_cores(&seeds(160), |seed| compare_pruned(&systems::write_with_waits(*seed).text));
    assert_reached("shorter programs", shortened.iter().filter(|it| **it).count(), shortened.len() / 2);
}
