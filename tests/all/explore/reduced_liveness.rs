//! The search for liveness has the same results with symmetry and eager steps as on the graph of all worlds.

use verdi_core::{Fire, Program, reduce};
use verdi_explore::{
    Answer, Doubt, Go, LivenessOutcome, LivenessQuestion, Options, StopReason, Unknown, explore_liveness,
    prove_reduced, replay,
};
use verdi_interp::Interp;
use verdi_jit::{CompiledMachine, Jit};
use verdi_machine::{Choice, Machine};
use verdi_tests::mutate::Random;
use verdi_tests::{assert_reached, liveness, models, on_all_cores, seeds};

/// Larger systems are left out.
const WORLDS_MAX: u64 = 4_000;

/// For how many ticks instants are remembered. That is enough for the generated systems.
const MEMORY: i64 = 3;

/// How the searches of one property compare.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Compared {
    holds: bool,
    is_doubted: bool,
    /// Whether there are fewer worlds with eager steps alone, and fewer still with symmetry.
    is_eager: bool,
    is_swapped: bool,
}

/// The outcome of the reduced graph if that is asked for and has a pass, or else of the exact one. Also
/// returns whether it is the former.
fn search(machine: &Machine, options: &Options) -> (LivenessOutcome, bool) {
    let program = machine.program();
    let model = CompiledMachine::new(machine, Jit::compiling_after(64, program.clone()));
    let is_input = |firing: &Choice| program.fires(firing.rule, |fire| matches!(fire, Fire::Input { .. }));
    let doubts = [Doubt { covers: &is_input, holds_time: false }];
    let question = LivenessQuestion { doubts: &doubts, ..LivenessQuestion::default() };
    match prove_reduced(&model, question, options, &mut |_| Go::On).filter(|it| !it.answers.is_empty()) {
        Some(proved) => (proved, true),
        None => (explore_liveness(&model, question, options, &mut |_| Go::On), false),
    }
}

fn first_answer(outcome: &LivenessOutcome) -> &Answer {
    outcome.answers.values().next().expect("the check has a claim about infinite runs")
}

/// Searches a program with one property in three ways. `None` if it is too large.
fn compare(text: &str, program: &Program) -> Option<Compared> {
    let machine = Machine::new(Interp::new(program.clone()));
    let plain = Options { worlds_max: Some(WORLDS_MAX), large_from: 0, ..Options::default() };
    let (all, _) = search(&machine, &Options { visits_all: true, ..plain.clone() });
    if all.stats.distinct > WORLDS_MAX.into() {
        return None;
    }
    assert_ne!(*first_answer(&all), Answer::Unknown(Unknown::Stopped(StopReason::Worlds)));
    let groups = reduce::symmetry(program).into_all_groups(program).into_iter();
    let interchangeable = groups.filter(|group| group.provisos.is_empty()).map(|group| group.nodes).collect();
    let swapping = Options { interchangeable, ..plain.clone() };
    let [(eager, _), (both, is_reduced)] = [&plain, &swapping].map(|options| search(&machine, options));
    let holds = *first_answer(&all) == Answer::NotFound;
    // A false alarm changes no verdict, but costs the search of all worlds. Eager steps may cause one.
    let is_provable = holds && !all.has_forgotten && !swapping.interchangeable.is_empty() && !program.waits();
    assert!(is_reduced || !is_provable, "the reduced graph has a false alarm:\n{text}");
    let result = |outcome: &LivenessOutcome| {
        // Of equally short lassos, a search may find any.
        let answer = Some(first_answer(outcome).clone()).filter(|it| !matches!(it, Answer::Lasso(_)));
        (
            answer,
            outcome.doubted.len(),
            outcome.vacuous.clone(),
            outcome.awaited.clone(),
            outcome.fault.is_some(),
            outcome.has_forgotten,
        )
    };
    let names: Vec<_> = program.properties.values().map(|it| &it.name).collect();
    for (how, outcome) in [("eager steps", &eager), ("symmetry", &both)] {
        assert_eq!(result(outcome), result(&all), "{names:?} with {how}:\n{text}");
        for doubted in &outcome.doubted {
            assert!(replay(&machine, &doubted.run).is_ok(), "{names:?} with {how}: {doubted:?}\n{text}");
        }
    }
    Some(Compared {
        holds,
        is_doubted: !all.doubted.is_empty(),
        is_eager: eager.stats.distinct < all.stats.distinct,
        is_swapped: both.stats.distinct < eager.stats.distinct,
    })
}

/// Compares the searches for each liveness property of a text's first check, one at a time.
fn compare_each(text: &str) -> Vec<Compared> {
    let (_, mut program) = models::of_text(text).swap_remove(0);
    if let Some(clocks) = program.clocks.as_mut().filter(|it| it.needs_all_instants.is_none()) {
        clocks.memory = Some(verdi_core::Memory { us: MEMORY * clocks.step, longer: Default::default() });
    }
    let live = program.properties.values().filter(|property| property.kind.is_live());
    let alone = live.map(|it| Program { properties: [it.clone()].into_iter().collect(), ..program.clone() });
    alone.map_while(|program| compare(text, &program)).collect()
}

/// What generated properties have to reach.
#[derive(Clone, Copy, Debug)]
enum Reached {
    Violated,
    Eager,
    Swapped,
    DoubtedOnReducedGraph,
}

impl Reached {
    fn is_in(self, compared: &Compared) -> bool {
        match self {
            Self::Violated => !compared.holds,
            Self::Eager => compared.is_eager,
            Self::Swapped => compared.is_swapped,
            Self::DoubtedOnReducedGraph => compared.is_doubted && (compared.is_eager || compared.is_swapped),
        }
    }
}

/// Compares the searches for some seeds. `floors` has the least number of properties for each case.
fn assert_generated(seeds: &[u64], text: impl Fn(u64) -> String + Sync, floors: &[(Reached, usize)]) {
    let found = on_all_cores(seeds, |seed| compare_each(&text(*seed))).concat();
    for (case, floor) in floors {
        let count = found.iter().filter(|compared| case.is_in(compared)).count();
        assert_reached(&format!("{case:?}"), count, *floor);
    }
}

#[test]
fn generated_systems_with_clocks_and_faults_keep_their_verdicts() {
    let text = |seed: u64| liveness::with_clients(seed, if seed.is_multiple_of(3) { 3 } else { 2 });
    let floors = [(Reached::Violated, 3), (Reached::Swapped, 3)];
    assert_generated(&seeds(160), text, &floors);
}

#[test]
fn generated_services_keep_their_verdicts() {
    let floors = [
        (Reached::Violated, 3),
        (Reached::Eager, 1),
        (Reached::Swapped, 6),
        (Reached::DoubtedOnReducedGraph, 1),
    ];
    let doubted_seed = 38;
    assert_generated(&[seeds(160), vec![doubted_seed]].concat(), liveness::services, &floors);
}

#[test]
fn generated_threads_and_loops_keep_their_verdicts() {
    let floors = [(Reached::Violated, 1), (Reached::Eager, 1), (Reached::Swapped, 1)];
    let eager_seed = 7;
    assert_generated(&[seeds(80), vec![eager_seed]].concat(), liveness::services_with_threads, &floors);
}

/// A client that calls `First` and then runs `{rest}`. The server then steps twice by itself, and may get an
/// input.
const CALLER: &str = "
system S {
  message Soon | Later | Done | Note(value: int)

  node Server {
    input Go
    state calls: int = 0
    state stage: int = 0
    state noted: int = 0
    state done: bool = false
    state went: bool = false
    {fields}

    on call First: int {
      {first}
      calls += 1
      if calls == 1 { send Soon to self }
      calls
    }
    on message Soon { stage := 1; send Later to self; {soon} }
    on message Later { stage := 2 }
    {fair}on message Done { done := true }
    on message Note(value) { noted := value }
    on input Go when calls > 0 && !went { went := true }
  }

  node Client {
    state busy: bool = false
    state seen: bool = false

    on start {
      busy := true
      let got = await Server.First
      {rest}
    }
    on message Done { seen := true }
  }

  liveness claim: {claim}
}

check \"it\" S { {check} }
";

/// Fills the holes of [`CALLER`]. `rules` declares the network `net`.
fn caller(holes: &[(&str, &str)]) -> String {
    let fill = |text: String, (hole, with): &(&str, &str)| text.replace(&format!("{{{hole}}}"), with);
    let defaults =
        [("first", ""), ("soon", ""), ("rest", ""), ("fields", ""), ("fair", ""), ("check", "under async")];
    let network = holes.iter().filter(|(hole, _)| *hole == "rules").map(|(_, rules)| *rules);
    let text = holes.iter().chain(&defaults).fold(CALLER.to_owned(), fill);
    network.fold(text, |text, rules| format!("{text}network net {rules}"))
}

/// Asserts that a claim about [`CALLER`] does not hold. It would if the answer always came first.
fn assert_not_eager(holes: &[(&str, &str)]) {
    let text = caller(holes);
    assert!(!compare_each(&text)[0].holds, "{text}");
}

/// What may fill the holes of [`CALLER`].
const FILLINGS: &[(&str, &[&str])] = &[
    ("first", &["", "", "yield"]),
    ("soon", &["", "send Done to Client", "send Done to self"]),
    ("fair", &["", "", "", "fair "]),
    (
        "rest",
        &[
            "",
            "send Done to Server; send Done to Server",
            "send Note(got) to Server",
            "choose it in [got, 2]; send Note(it) to Server",
            "if seen { await Server.First; send Done to Server }",
            "if await Server.First within 1s == None { send Done to Server }",
            "send Note(await Server.First) to Server; busy := false",
        ],
    ),
    (
        "claim",
        &[
            "eventually Server.done",
            "eventually always !Server.done",
            "eventually always !Server.went",
            "eventually always Server.noted < 2",
            "eventually always Server.stage < 2",
            "Server.calls > 0 && Client.busy ~> Server.done",
            "Server.stage == 2 && !Server.done ~> Server.done",
            "Server.stage == 2 && waiting(Client) > 0 ~> Server.done",
            "Server.stage == 2 && packets.len() == 1 ~> false",
        ],
    ),
    (
        "check",
        &[
            "under net",
            "under net",
            "under net",
            "under flaky; without drop",
            "under flaky; bound drop <= 1",
            "under async; bound deliver <= 3",
            "under async; bound packets <= 2",
            "under crash; without drop, duplicate; bound crash Server <= 0; bound crash <= 1",
        ],
    ),
    (
        "rules",
        &[
            "extends async { restrict input(n, i) when packets.len() == 2 }",
            "extends async { restrict deliver(p) when packets.len() <= 2 }",
            "{ packets: bag; rule deliver(p in packets) { packets.remove(p); deliver p } }",
            "{ packets: bag; strong fair rule deliver(p in packets) { packets.remove(p); deliver p } }",
        ],
    ),
];

#[test]
fn generated_callers_keep_their_verdicts() {
    let text = |seed: u64| {
        let mut random = Random::new(seed);
        caller(&FILLINGS.iter().map(|(hole, all)| (*hole, *random.pick(all))).collect::<Vec<_>>())
    };
    let floors = [(Reached::Violated, 8), (Reached::Eager, 1)];
    assert_generated(&seeds(800), text, &floors);
}

#[test]
fn a_quiet_answer_comes_first() {
    let text = caller(&[("rest", "send Done to Server"), ("claim", "eventually Server.done")]);
    let [found] = compare_each(&text)[..] else { panic!("it has one property") };
    assert!(found.holds && found.is_eager);
}

#[test]
fn an_answer_does_not_come_first_if_that_could_enable_a_strong_promise() {
    let text = "system Door {
      message Close | Knock
      node Server {
        state open: bool = false
        state inside: bool = false
        on call Open { if !open { open := true; send Close to self } }
        on message Close { open := false }
        strong fair on message Knock when open { inside := true }
        on message Knock { send Knock to Client }
      }
      node Client {
        on start { send Knock to self }
        on message Knock { await Server.Open; send Knock to Server }
      }
      liveness enters: eventually Server.inside
    }
    check \"it\" Door { under async }";
    let [found] = compare_each(text)[..] else { panic!("it has one property") };
    assert!(!found.holds);
}

#[test]
fn an_answer_that_something_sees_does_not_come_first() {
    assert_not_eager(&[("claim", "Server.stage == 2 && waiting(Client) > 0 ~> false")]);
    assert_not_eager(&[("claim", "Server.stage == 2 && packets.len() > 0 ~> false")]);
    assert_not_eager(&[
        ("soon", "send Done to Client"),
        ("rest", "if seen { await Server.First; send Done to Server }"),
        ("claim", "eventually always !Server.done"),
    ]);
    assert_not_eager(&[
        ("rules", "extends async { restrict input(n, i) when packets.len() == 2 }"),
        ("claim", "eventually always !Server.went"),
        ("check", "under net"),
    ]);
    assert_not_eager(&[
        ("soon", "send Done to self"),
        ("claim", "eventually Server.done"),
        ("check", "under async; bound packets <= 2"),
    ]);
    assert_not_eager(&[
        ("claim", "eventually always Server.stage < 2"),
        ("check", "under async; bound deliver <= 3"),
    ]);
    assert_not_eager(&[
        ("soon", "send Done to Client"),
        ("claim", "eventually always !Client.seen"),
        ("check", "under async; bound deliver Client <= 1"),
    ]);
    assert_not_eager(&[
        ("rest", "send Done to Server"),
        ("claim", "Server.now - Server.began > 2s && !Server.done ~> false"),
        ("check", "under async; clocks(tick: 1s, delay: 1s)"),
        ("fields", "state began: Time = now"),
    ]);
}

#[test]
fn an_answer_that_may_never_arrive_does_not_come_first() {
    let twice = ("rest", "send Done to Server; send Done to Server");
    let claim = ("claim", "Server.calls > 0 && Client.busy ~> Server.done");
    assert_not_eager(&[twice, claim, ("check", "under flaky; bound drop <= 1")]);
    let crashes = "under crash; without drop, duplicate; bound crash Server <= 0; bound crash <= 1";
    assert_not_eager(&[twice, claim, ("check", crashes)]);
    assert_not_eager(&[
        ("rules", "extends async { restrict deliver(p) when packets.len() <= 2 }"),
        ("soon", "send Done to self"),
        ("claim", "eventually Server.done"),
        ("check", "under net"),
    ]);
    assert_not_eager(&[
        ("rules", "{ packets: bag; rule deliver(p in packets) { packets.remove(p); deliver p } }"),
        ("rest", "send Done to Server"),
        ("claim", "Server.stage == 2 && !Server.done ~> Server.done"),
        ("check", "under net"),
        ("fair", "fair "),
    ]);
    // The input keeps a run from ending before the answer, and the timeout is owed after it.
    let only_deliveries_are_unfair = "{
      packets: bag
      rule deliver(p in packets) { packets.remove(p); deliver p }
      fair rule input(n in nodes, i in inputs(n)) { input i at n }
      fair rule timeout(n in nodes, t in timers(n)) { timeout t at n }
    }";
    assert_not_eager(&[
        ("rules", only_deliveries_are_unfair),
        ("rest", "sleep 1s; seen := true"),
        ("claim", "Server.calls > 0 ~> Client.seen"),
        ("check", "under net"),
    ]);
}

#[test]
fn one_of_several_answers_does_not_come_first() {
    let holes = [
        ("rest", "send Note(got) to Server"),
        ("claim", "eventually always Server.noted < 2"),
        ("check", "under busy; without drop; bound duplicate <= 1"),
    ];
    assert_not_eager(&holes);
    assert_not_eager(&[&holes[..], &[("first", "yield")]].concat());
}

/// Three clients that pass a token around forever. Two of them are enough for a fair run.
const RING: &str = "
system S {
  message Token

  node Server {
    state last: Option<Client> = None

    on start { send Token to self }
    on message Token {
      choose next in [c for c in Client if Some(c) != last]
      last := Some(next)
      send Token to next
    }
  }

  node Client[3] {
    on message Token { send Token to Server }
  }

  liveness claim{claim}
}

check \"it\" S { under async }
";

#[test]
fn a_case_is_followed_through_renamings() {
    let compared = |claim: &str| compare_each(&RING.replace("{claim}", claim))[0];
    assert!(!compared("(c in Client): always eventually Server.last == Some(c)").holds);
    let moves_on = compared("(c in Client): always eventually Server.last != Some(c)");
    assert!(moves_on.holds && moves_on.is_swapped);
}

#[test]
fn a_client_that_is_stuck_is_not_mistaken_for_one_that_moves() {
    let text = "
system S {
  message Stop

  node Server {
    on start { choose c in Client; send Stop to c }
  }

  node Client[2] {
    input Step
    state x: int = 0
    state stuck: bool = false

    on input Step when !stuck { x := (x + 1) % 16 }
    on message Stop when x == {at} { stuck := true }
  }

  liveness moves(c in Client): always eventually !c.stuck
}

check \"it\" S { under async }
";
    // Hashes decide whether the two change places as one of them counts.
    for at in 0..4 {
        assert!(!compare_each(&text.replace("{at}", &at.to_string()))[0].holds);
    }
    let never_stuck = compare_each(&text.replace("{at}", "16"))[0];
    assert!(never_stuck.holds && never_stuck.is_swapped);
}

/// Weak fairness does not catch a ball that changes its direction in each step, although one is always in the
/// air.
#[test]
fn a_promise_is_followed_through_renamings() {
    let text = |fairness: &str| {
        format!(
            "
network net extends async {{
  {fairness} rule catch(p in packets) {{ packets.remove(p) }}
}}

system S {{
  message Serve(other: Client) | Ball

  node Server {{
    on start {{
      choose c in Client
      choose d in [d for d in Client if d != c]
      send Serve(d) to c
    }}
  }}

  node Client[2] {{
    on message Serve(other) {{ send Ball to other }}
    on message Ball from other {{ send Ball to other }}
  }}

  liveness ends: eventually always packets.is_empty()
}}

check \"it\" S {{ under net }}
"
        )
    };
    assert!(!compare_each(&text("fair"))[0].holds);
    let strong = compare_each(&text("strong fair"))[0];
    assert!(strong.holds && strong.is_swapped);
}

#[test]
fn counters_are_renamed_with_their_nodes() {
    let text = "
system S {
  node Client[3] {
    input Step
    state x: int = 0

    on input Step { x := min(x + 1, 4) }
  }

  liveness counts(c in Client): eventually always c.x == 3
}

check \"it\" S { under async; bound input <= 3 per node }
";
    let found = compare_each(text)[0];
    assert!(found.holds && found.is_swapped);
}

#[test]
fn a_property_that_faults_is_not_proved() {
    let in_goal = "eventually Server.done || 1 / (1 - Server.stage) == 7";
    let in_trigger = "1 / (1 - Server.stage) == 1 ~> Server.done";
    for claim in [in_goal, in_trigger] {
        let text = caller(&[("rest", "send Done to Server"), ("claim", claim)]);
        assert!(!compare_each(&text)[0].holds, "{claim}");
    }
}

#[test]
fn nodes_are_interchangeable_only_if_renamings_permute_the_cases() {
    let nodes = |claim: &str| {
        let (_, program) = models::of_text(&RING.replace("{claim}", claim)).swap_remove(0);
        reduce::symmetry(&program).groups.iter().map(|group| group.nodes.len()).sum::<usize>()
    };
    assert_eq!(nodes("(c in Client): eventually Server.last == Some(c)"), 3);
    assert_eq!(nodes("(i in 0..2, c in Client, d in Client): i == 0 && c != d ~> Server.last == Some(d)"), 3);
    assert_eq!(nodes("(c in [Client[0], Client[1]]): eventually Server.last == Some(c)"), 0);
    assert_eq!(nodes("(c in Client): eventually Server.last == Some(c) || c.index == 0"), 0);
    assert_eq!(nodes("(c in Client): eventually Server.last == Some(c) || c == Client[0]"), 0);
}

#[test]
fn a_goal_faults_on_the_reduced_graph_only_where_it_is_owed() {
    for (forgets, holds) in [(false, true), (true, false)] {
        let text = format!(
            "system Jobs {{
               message Ask | Run | Ran
               node Queue {{
                 state done: Map<Worker, bool> = map[]
                 on message Ask from w: Worker {{ done[w] := false; send Run to w }}
                 on message Ran from w: Worker {{ if {forgets} {{ done.remove(w) }} else {{ done[w] := true }} }}
               }}
               node Worker[3] {{
                 on start {{ send Ask to Queue }}
                 on message Run {{ send Ran to Queue }}
               }}
               liveness finishes(w in Worker): w in Queue.done ~> Queue.done[w]
             }}
             check \"jobs\" Jobs {{ under async }}"
        );
        let compared = compare_each(&text)[0];
        assert_eq!((compared.holds, compared.is_swapped), (holds, holds), "{text}");
    }
}
