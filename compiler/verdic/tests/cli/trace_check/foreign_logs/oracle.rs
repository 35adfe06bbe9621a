//! The shortcuts for the library's networks change no verdict. A network that extends one has the same steps,
//! and gets the plain search.

use super::check_named_with;
use crate::history::Random;
use verdi_sample::seeds;

const NODES: [&str; 3] = ["store", "c0", "c1"];

const SYSTEM: &str = r#"
system Sums {
  message Put(n: int) | Ack(total: int)
  node Store {
    state total: int = 0
    on message Put(n) from client { total := (total + n) % 4; send Ack(total) to client }
  }
  node Client[2] {
    input Add(is_big: bool)
    output Done(total: int)
    state n: int = 0
    timer retry after 1s
    on input Add(is_big) when n == 0 { n := if is_big { 2 } else { 1 }; send Put(n) to Store; start retry }
    on timeout retry when n > 0 { send Put(n) to Store }
    on message Ack(total) when n > 0 { n := 0; stop retry; output Done(total) }
  }
  invariant few: INVARIANT
}"#;

const INVARIANTS: [&str; 3] = ["true", "Store.total != 3", "count(c in Client if c.n == 2) < 2"];

/// The rules of the store and of the clients, each with the first word of its lines and its forms.
const STORE: [(&str, &[&str]); 3] = [
    ("put", &[r#"message Put(n) = "... put {n} from {from}""#, r#"message Put(n) = "... put {n} ...""#]),
    ("total", &[r#"state total = "... total {total}""#]),
    ("store", &[r#"crash = "... store restarts""#]),
];
const CLIENT: [(&str, &[&str]); 5] = [
    ("add", &[r#"input Add(is_big) = "... add {is_big}""#, r#"input Add = "... add ...""#]),
    ("retry", &[r#"timeout retry = "... retry""#]),
    ("ack", &[r#"message Ack(n) = "... ack {n} from {from}""#, r#"message Ack = "... ack ...""#]),
    ("done", &[r#"output Done(n) = "... done {n}""#]),
    ("client", &[r#"crash = "... client restarts""#]),
];

/// A run of the protocol, without the compiler: the node and the text of each line.
struct Simulation<'r> {
    random: &'r mut Random,
    network: &'static str,
    total: u64,
    /// For each node: what it waits for, and whether its timer is armed.
    waits: [(u64, bool); 3],
    /// Each with its sender, its receiver and its value.
    packets: Vec<(usize, usize, u64)>,
    lines: Vec<(usize, String)>,
}

impl Simulation<'_> {
    fn step(&mut self) {
        let client = 1 + self.random.below(2) as usize;
        let (n, is_armed) = self.waits[client];
        match self.random.below(10) {
            0..3 if n == 0 => {
                let n = 1 + self.random.below(2);
                self.waits[client] = (n, true);
                self.packets.push((client, 0, n));
                self.lines.push((client, format!("add {}", n == 2)));
            }
            3 if is_armed && !matches!(self.network, "sync" | "async") => {
                self.waits[client].1 = false;
                self.packets.push((client, 0, n));
                self.lines.push((client, "retry".to_owned()));
            }
            4 if self.network == "crash" && n > 0 => {
                self.waits[client] = (0, false);
                self.lines.push((client, "client restarts".to_owned()));
            }
            _ if !self.packets.is_empty() => self.deliver(),
            _ => {}
        }
    }

    fn deliver(&mut self) {
        let at =
            if self.network == "sync" { 0 } else { self.random.below(self.packets.len() as u64) as usize };
        let (from, to, value) = self.packets[at];
        if !matches!(self.network, "busy" | "crash") || self.random.below(4) > 0 {
            self.packets.remove(at);
        }

        if to == 0 {
            self.total = (self.total + value) % 4;
            self.packets.push((0, from, self.total));
            self.lines.push((0, format!("put {value} from {}", NODES[from])));
            self.lines.push((0, format!("total {}", self.total)));
            return;
        }
        self.lines.push((to, format!("ack {value} from store")));
        if std::mem::take(&mut self.waits[to]).0 > 0 {
            self.lines.push((to, format!("done {value}")));
        }
    }
}

/// Some rules for the lines of a run. In half of the programs, each step has one.
fn program(random: &mut Random, lines: &[(usize, String)]) -> String {
    let is_complete = random.below(2) == 0;
    let mut rules = |all: &[(&str, &[&str])]| {
        let mut chosen = Vec::new();
        for (word, forms) in all {
            let is_silent =
                ["total", "done"].contains(word) && !lines.iter().any(|(_, text)| text.starts_with(word));
            if !is_silent && (is_complete || random.below(4) > 0) {
                chosen.push(forms[usize::from(random.below(4) == 0) % forms.len()]);
            }
        }
        chosen.join("\n")
    };

    let store = format!("node Store is log \"store\" {{\n{}\n}}", rules(&STORE));
    let clients = format!("node Client is log \"c{{index}}\" {{\n{}\n}}", rules(&CLIENT));
    let system = SYSTEM.replace("INVARIANT", INVARIANTS[random.below(3) as usize]);
    format!("{system}\nprogram \"p\" for Sums {{\n{store}\n{clients}\n}}\n")
}

fn alter(random: &mut Random, lines: &mut Vec<(usize, String)>) {
    let at = random.below(lines.len() as u64) as usize;
    match random.below(3) {
        0 => _ = lines.remove(at),
        1 => lines.insert(at, lines[at].clone()),
        _ => lines[at].1 = lines[at].1.replacen(['0', '1', '2'], "3", 1).replace("true", "false"),
    }
}

/// The exit codes with the shortcuts and without.
fn verdicts(seed: u64) -> [i32; 2] {
    let random = &mut Random(seed);
    let network = ["sync", "async", "timed", "flaky", "busy", "crash"][random.below(6) as usize];
    let mut run = Simulation {
        random,
        network,
        total: 0,
        waits: [(0, false); 3],
        packets: Vec::new(),
        lines: Vec::new(),
    };
    while run.lines.len() < 12 {
        run.step();
    }
    let mut lines = run.lines;
    let is_right = random.below(2) == 0;
    if !is_right {
        alter(random, &mut lines);
    }

    // A line takes 100 ms, and the clocks are up to 0.9 s apart.
    let skews_ms = [0; 3].map(|_| random.below(900));
    let mut logs = [const { String::new() }; 3];
    for (at, (node, text)) in (0..).zip(&lines) {
        logs[*node] += &format!("{} {text}\n", 1_799_056_800_000 + 100 * at + skews_ms[*node]);
    }
    let names = [["store.log", "c0.log", "c1.log"], ["x.log", "y.log", "z.log"]][random.below(2) as usize];
    let files = Vec::from_iter(names.into_iter().zip(logs.iter().map(String::as_str)));

    let program = program(random, &lines) + &format!("network plain extends {network} {{}}\n");
    let codes = [network, "plain"].map(|under| {
        // The plain search never runs out of copies.
        let limit = if matches!(network, "busy" | "crash") { "--memory 100M" } else { "" };
        let ended =
            check_named_with(&format!("{program}check \"c\" Sums {{ under {under} }}"), &files, limit);
        assert!([0, 1, 3].contains(&ended.code), "seed {seed}: {}{}", ended.out, ended.err);
        assert!(
            !is_right || !ended.out.contains("unexplained"),
            "seed {seed}, {under}: {}\n{program}{files:#?}",
            ended.out
        );
        ended.code
    });
    assert!(codes[0] == codes[1] || codes.contains(&3), "seed {seed}: {codes:?}\n{program}{files:#?}");
    codes
}

#[test]
#[ignore = "long"]
fn both_searches_agree_whenever_both_end() {
    let all = Vec::from_iter(seeds(320).into_iter().map(verdicts));
    for code in [0, 1] {
        let agreeing = all.iter().filter(|codes| **codes == [code; 2]).count();
        assert!(10 * agreeing >= all.len(), "{agreeing} of {} end with {code}", all.len());
    }
}
