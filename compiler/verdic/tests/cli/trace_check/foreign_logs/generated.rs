//! Logs of random runs of a small protocol, which this file implements without the compiler.

use super::check;
use crate::history::Random;
use serde_json::{Value as Json, json};

const CLIENTS: u64 = 3;
const STEPS: usize = 40;

const MODEL: &str = r#"
system Sums {
  message Put(n: int) | Ack(total: int)
  node Store {
    state total: int = 0
    on message Put(n) from client { total += n; send Ack(total) to client }
  }
  node Client[3] {
    input Add(n: int)
    output Done(total: int)
    state is_busy: bool = false
    on input Add(n) when !is_busy { is_busy := true; send Put(n) to Store }
    on message Ack(total) { is_busy := false; output Done(total) }
  }
}
check "c" Sums { under async; domain Add.n = [1, 2]; bound input <= 1 }
"#;

/// The name of a field in a line, and that of its hole.
type Field = (&'static str, &'static str);

/// Each kind of line: its `event`, its rule, and its fields. The first three are the
/// store's.
const LINES: [(&str, &str, &[Field]); 6] = [
    ("put", "message Put(n)", &[("peer", "from"), ("n", "n")]),
    ("acked", "message Ack(n)", &[("n", "n")]),
    ("total", "state total", &[]),
    ("add", "input Add(n)", &[("node", "self"), ("n", "n")]),
    ("ack", "message Ack(n)", &[("node", "self"), ("n", "n")]),
    ("done", "output Done(n)", &[("node", "self"), ("n", "n")]),
];

/// The model, with rules for some events and for each subset of their fields, the largest first.
fn program(events: &[&str]) -> String {
    let mut rules = [String::new(), String::new()];
    for (at, (event, rule, fields)) in LINES.iter().enumerate().filter(|(_, it)| events.contains(&it.0)) {
        let fixed = match *event {
            "acked" => " peer: {to};",
            "total" => " n: {total};",
            _ => "",
        };
        for subset in (0..1 << fields.len()).rev() {
            let shown = fields.iter().enumerate().filter(|(bit, _)| subset >> bit & 1 == 1);
            let named = String::from_iter(shown.map(|(_, (name, hole))| format!(" {name}: {{{hole}}};")));
            rules[at / 3] += &format!("{rule} = \"event: {event};{fixed}{named}\"\n");
        }
    }

    let [store, clients] = rules;
    format!(
        "{MODEL}program \"p\" for Sums {{\nnode Store is log {{\n{store}}}\nnode Client is log \"c{{index}}\" {{\n{clients}}}\n}}"
    )
}

/// All lines of a random run.
fn run(random: &mut Random) -> Vec<Json> {
    enum Client {
        Idle,
        Putting(u64),
        Acked(u64),
    }

    let mut clients = Vec::from_iter((0..CLIENTS).map(|_| Client::Idle));
    let mut total = 0;
    let mut lines = Vec::new();
    for _ in 0..STEPS {
        let at = random.below(CLIENTS) as usize;
        let name = format!("c{at}");
        clients[at] = match clients[at] {
            Client::Idle => {
                let n = 1 + random.below(2);
                lines.push(json!({ "event": "add", "node": name, "n": n }));
                Client::Putting(n)
            }
            Client::Putting(n) => {
                total += n;
                lines.push(json!({ "event": "put", "peer": name, "n": n }));
                lines.push(json!({ "event": "acked", "peer": name, "n": total }));
                lines.push(json!({ "event": "total", "n": total }));
                Client::Acked(total)
            }
            Client::Acked(n) => {
                lines.extend(["ack", "done"].map(|event| json!({ "event": event, "node": name, "n": n })));
                Client::Idle
            }
        };
    }
    lines
}

fn text(lines: &[Json]) -> String {
    lines.iter().map(|line| format!("{line}\n")).collect()
}

#[test]
fn a_log_with_gaps_is_never_unexplained() {
    const SEEDS: u64 = 40;
    let mut explained = 0;
    for seed in 0..SEEDS {
        let random = &mut Random(seed);
        let mut events = Vec::from_iter(LINES.iter().map(|it| it.0).filter(|_| random.below(3) > 0));
        events.push("done");

        let mut lines = run(random);
        let is_step = |line: &Json| ["put", "add", "ack"].iter().any(|event| line["event"] == *event);
        lines.retain(|line| is_step(line) || random.below(4) > 0);
        for line in &mut lines {
            let fields = LINES.iter().find(|it| line["event"] == it.0).unwrap().2;
            for (name, _) in fields.iter().filter(|_| random.below(3) == 0) {
                line.as_object_mut().unwrap().remove(*name);
            }
        }

        let ended = check(&program(&events), &[text(&lines).as_bytes()], &[]);
        assert!([0, 3].contains(&ended.code), "seed {seed}: {}{}", ended.out, ended.err);
        explained += u64::from(ended.code == 0);
    }
    assert!(10 * explained >= 9 * SEEDS, "{explained}");
}

#[test]
fn an_altered_value_is_found_at_its_line() {
    let program = program(&LINES.map(|it| it.0));
    for seed in 0..20 {
        let random = &mut Random(seed);
        let mut lines = run(random);
        // The value of an input is not compared with anything.
        let compared = Vec::from_iter((0..lines.len()).filter(|at| lines[*at]["event"] != "add"));
        let at = compared[random.below(compared.len() as u64) as usize];
        lines[at]["n"] = json!(999);

        let ended = check(&program, &[text(&lines).as_bytes()], &[]);
        assert!(
            ended.code == 1 && ended.out.contains(&format!("0.log:{}: ", at + 1)),
            "seed {seed}: {}",
            ended.out
        );
    }
}
