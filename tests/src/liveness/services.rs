//! Draws systems in which interchangeable clients make several calls in a row, so that many answers are
//! silent.

use super::print::CRASHES;
use crate::mutate::Random;

/// The calls that a client may make. `got` is its last answer. The first five wait for nothing else.
const CALLS: &[&str] = &[
    "got := await Store.Get",
    "got := await Store.Get",
    "got := await Store.Set(1 - got)",
    "got := await Store.Set(1)",
    "got := await Store.Set(0)",
    "got := await Store.Take",
    "got := await Store.Any",
    "got := await Store.Owns",
    "got := await Front.Pass",
    "got := (await Store.Get within 1s).or(0)",
    "got := (await Front.Pass within 1s).or(1)",
    "if got == 0 { got := await Store.Set(1) }",
];

/// What it may do between them.
const OTHERS: &[&str] = &[
    "x := got",
    "got := x",
    "send Note(got) to Store",
    "send Note(1) to Store",
    "yield",
    "send Poke to Store",
    "choose coin in [0, 1]; got := coin",
    "if got == 1 { return }",
];

/// Each has the clauses of a check, and the further rules of its network.
const FAULTS: &[(&str, &str)] = &[
    ("", ""),
    ("", ""),
    ("", ""),
    ("bound drop <= 1", "rule drop(p in packets) { packets.remove(p) }"),
    ("bound copy <= 1", "rule copy(p in packets) { packets.add(p) }"),
    ("", "rule drop(p in packets) { packets.remove(p) }"),
    ("bound crash <= 1", CRASHES),
    ("bound crash Client <= 1; bound crash Store <= 0; bound crash Front <= 0", CRASHES),
    ("bound crash Store <= 0; bound crash Front <= 0; bound crash <= 1 per node", CRASHES),
    ("bound input <= 1 per node", ""),
    ("bound timeout <= 2 per node", ""),
    ("bound deliver <= 5", ""),
    ("bound packets <= 2", ""),
    ("", "var is_cut: bool = false\nrule cut { is_cut := true }\nrestrict deliver(p) when !is_cut"),
    ("", "restrict timeout(n, t) when packets.len() <= 1"),
    ("", "restrict deliver(p) when packets.len() <= 2"),
];

/// Statements about a world and the client `c`.
const ATOMS: &[&str] = &[
    "c.x == 0",
    "c.x == 1",
    "c.busy",
    "!c.busy",
    "!c.busy",
    "Store.x == 0",
    "Store.x == 1",
    "Store.noted == 0",
    "Store.noted == 1",
    "Store.owner == Some(c)",
    "Store.owner != Some(c)",
    "(exists d in Client: d != c && d.x == 1)",
    "(forall d in Client: !d.busy)",
    "waiting(c) == 0",
    "packets.len() != 1",
];

const CLAIMS: usize = 6;

/// The program of a seed. It has one check, and may have infinitely many worlds.
pub fn services(seed: u64) -> String {
    service_with(seed, "{calls}")
}

/// Such a program whose clients make their calls in a loop or in threads.
pub fn services_with_threads(seed: u64) -> String {
    const FORMS: &[&str] = &[
        "loop { {calls}\nif got == 1 { break } }",
        "while x == 0 { {calls}\nx := got }",
        "loop { {calls}\nif got == x { continue }\nx := got }",
        "if !has_spawned { has_spawned := true; spawn helper(1) }\n{calls}",
        "got := await Store.Get\nif !has_spawned { has_spawned := true; spawn helper(got) }\n{calls}",
    ];
    const HELPER: &str = "state has_spawned: bool = false
    proc helper(first: int) { var got = first; while got != x { got := await Store.Set(got) }; x := 1 - got }
    state busy";
    service_with(seed, FORMS[seed as usize % FORMS.len()]).replace("state busy", HELPER)
}

/// `form` is the code of a client, in which `{calls}` stands for what is drawn.
fn service_with(seed: u64, form: &str) -> String {
    let mut random = Random::new(seed);
    let mut pick = |things: &[&'static str]| *random.pick(things);
    let clients = pick(&["1", "2", "2", "2", "3"]);
    let deliver = pick(&["fair", "fair", "fair", "strong fair", "strong fair", ""]);
    let timeout = pick(&["fair", "strong fair"]);
    let store = pick(&["bag", "bag", "bag", "bag", "bag", "fifo"]);
    let drawn = if store == "bag" { "packets" } else { "packets.heads()" };
    let takes = pick(&["", "", "strong fair "]);
    let event = pick(&["start", "start", "timeout work when !busy", "input Go when !busy"]);
    let end = pick(&["", "x := got", "x := 1"]);
    let claims = (0..CLAIMS).map(|at| {
        let [one, other, goal] = [ATOMS; 3].map(&mut pick);
        // A trigger that is rarely true, and a goal that never is, show which worlds a search has missed.
        let claim = match pick(&["~>", "~>", "never", "eventually", "always eventually", "eventually always"])
        {
            "~>" => format!("{one} && {other} ~> {goal}"),
            "never" => format!("{one} && {other} && {goal} ~> false"),
            form => format!("{form} {other} || {goal}"),
        };
        format!("liveness live{at}(c in Client): {claim}")
    });
    let claims = claims.collect::<Vec<_>>().join("\n  ");
    let mut body = vec![pick(&CALLS[..5])];
    for _ in 0..=random.below(2) {
        if random.below(3) == 0 {
            body.push(*random.pick(OTHERS));
        }
        body.push(*random.pick(CALLS));
    }
    let body = form.replace("{calls}", &body.join("\n      "));
    let declared = match event.split(' ').next() {
        Some("timeout") => "timer work every 1s",
        Some("input") => "input Go",
        _ => "",
    };
    let (clauses, rules) = *random.pick(FAULTS);
    format!(
        "network net {{
  packets: {store}
  fair rule input(n in nodes, i in inputs(n)) {{ input i at n }}
  {deliver} rule deliver(p in {drawn}) {{ packets.remove(p); deliver p }}
  {timeout} rule timeout(n in nodes, t in timers(n)) {{ timeout t at n }}
  {rules}
}}

system Services {{
  message Poke | Note(value: int)

  node Store {{
    state x: int = 0
    state noted: int = 0
    state owner: Option<Client> = None

    on call Get: int {{ x }}
    on call Set(to_be: int): int {{ let old = x; x := to_be; old }}
    {takes}on call Take: int from c: Client when x == 0 {{ x := 1; owner := Some(c); 1 }}
    on call Any: int {{ choose any_one in [0, 1]; any_one }}
    on call Owns: int from c: Client {{ if owner == Some(c) {{ x := 0; owner := None; 1 }} else {{ 0 }} }}
    on message Note(value) {{ noted := value }}
    on message Poke {{ x := 1 - x }}
  }}

  node Front {{
    on call Pass: int {{ await Store.Get }}
  }}

  node Client[{clients}] {{
    state x: int = 0
    state busy: bool = false
    {declared}

    on {event} {{
      busy := true
      var got = 0
      {body}
      {end}
      busy := false
    }}
  }}

  {claims}
}}

check \"all\" Services {{
  under net
  {clauses}
}}
"
    )
}
