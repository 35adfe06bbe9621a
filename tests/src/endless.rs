//! A generator of small systems whose packets pile up, or whose serials keep rising.
//!
//! Nodes record what they have seen in small fields, and the check claims to reach each combination of their
//! values. So a search that loses worlds is likely to lose a claim.

use crate::mutate::Random;

/// Each `$NAME` in a text stands for one of the alternatives of that name.
const GRAMMAR: &[(&str, &[&str])] = &[
    ("SYSTEM", &[MESSAGES, MESSAGES, RETRIES, VERSIONS, TERMS]),
    ("CLIENTS", &["1", "2"]),
    ("DURABLE", &["", "durable"]),
    ("SMALL", &["0", "1", "2"]),
    ("WHEN", &["", "", "when mode == 0", "when mode < 2"]),
    ("MARK", &["mode := min(mode + 1, 2)", "mode := max(mode, 1)", "mode := (mode + 1) % 3"]),
    ("TAKE", &["taken := min(taken + 1, 3)", "if mode != 1 { taken := min(taken + 1, 3) }"]),
    ("SERVE", &["$TAKE; $MARK", "$TAKE", "$TAKE; if taken == 3 && mode < 2 { taken := 0; mode += 1 }"]),
    ("SEND", &["send Ping to Server", "send Note to Server", "for _ in 0..$BURST { send Ping to Server }"]),
    ("BURST", &["2", "3", "6"]),
    ("REPLY", &["", "", "send Pong to client", "if taken == 2 { for each in Client { send Pong to each } }"]),
    ("REACT", &["$MARK", "$MARK", "$MARK; stop again", "if mode == 0 { mode := 1; $SEND }"]),
    (
        "NETWORK",
        &[
            "timed",
            "flaky",
            "busy",
            "busy; bound duplicate <= 1; bound drop <= 1",
            "busy; bound timeout <= 1 per node",
            "crash; bound crash <= 1",
            "restarts; bound crash Client <= 0",
            "timed; clocks(late: 0s)",
            "timed; clocks(delay: 1s, late: 0s)",
            "flaky; clocks(delay: 1s)",
        ],
    ),
    ("CHANNELS", &["$NETWORK", "$NETWORK", "$NETWORK", "queues", "timed; ordered Ping, Note", "sets"]),
    (
        "OF_PACKETS",
        &[
            "",
            "",
            "deadlock free",
            "reaches sent: Server.taken == $SMALL && exists p in packets: p.body is Pong",
            "reaches drained: Server.taken == $SMALL && Server.mode > 0 && packets.is_empty()",
            "reaches counted: Server.taken == $SMALL && packets.len() == 7",
        ],
    ),
    ("RAISE", &["1", "1", "2"]),
    ("COMPARES", &["==", "==", "<", ">", "!="]),
    ("OPERAND", &["version", "saved", "saved", "saved + $RAISE", "3"]),
    ("KEEP", &["", "saved := version", "saved := seen", "if mode == 0 { saved := version }"]),
    (
        "RELIABLE",
        &["async", "sync", "flaky", "restarts; bound crash <= 1", "timed; clocks(delay: 1s, tick: 1s)"],
    ),
    (
        "FOLLOW",
        &["saved := version", "saved += $RAISE", "if saved < version { saved += 1 }", "version := saved"],
    ),
];

/// Clients send again and again, and the server answers or broadcasts.
const MESSAGES: &str = r#"
network queues extends sync {
  rule timeout(n in nodes, t in timers(n)) { timeout t at n }
}
network sets {
  packets: set
  rule input(n in nodes, i in inputs(n)) { input i at n }
  rule deliver(p in packets) { packets.remove(p); deliver p }
  rule timeout(n in nodes, t in timers(n)) { timeout t at n }
}
system S {
  message Ping | Pong | Note
  node Server {
    output Took(count: int)
    $DURABLE state mode: int = 0
    $DURABLE state taken: int = 0
    on message Ping from client: Client $WHEN { $SERVE; output Took(taken); $REPLY }
    on message Note { $SERVE }
  }
  node Client[$CLIENTS] {
    input Go
    state mode: int = 0
    timer again every 1s
    on input Go when mode < $SMALL { mode += 1; $SEND }
    on timeout again $WHEN { $SEND }
    on message Pong { $REACT }
  }
  monitor Rises {
    state was_high: bool = false
    on output Took(count) { assert !was_high || count > 1; was_high := count > 1 }
  }
}
check "messages" S {
  under $CHANNELS
  holds Rises
  $OF_PACKETS
"#;

/// Clients repeat a call that has timed out.
const RETRIES: &str = r#"
system S {
  node Server {
    input Turn
    $DURABLE state mode: int = 0
    $DURABLE state taken: int = 0
    on input Turn when taken == $SMALL { $MARK }
    on call Ask: bool $WHEN { $SERVE; taken $COMPARES 2 }
  }
  node Client[$CLIENTS] {
    state mode: int = 0
    on start {
      while mode < 2 {
        if await Server.Ask within 1s == Some(true) { $MARK }
      }
    }
  }
}
check "retries" S {
  under $NETWORK
"#;

/// The server issues versions, and clients show them again.
const VERSIONS: &str = r#"
system S {
  node Server {
    output Issued(number: int)
    state mode: int = 0
    state taken: int = 0
    $DURABLE state version: int = 0
    $DURABLE state saved: int = 0
    on call Write(seen: int): int {
      if seen $COMPARES $OPERAND { $SERVE } else { $KEEP }
      version += $RAISE
      output Issued(version)
      version
    }
  }
  node Client[$CLIENTS] {
    state mode: int = 0
    state seen: int = 0
    on start {
      loop {
        let got = await Server.Write(seen)
        if got $COMPARES seen { $MARK }
        if mode <= $SMALL { seen := got }
      }
    }
  }
  monitor Fresh {
    state last: int = 0
    on output Issued(number) { assert number > last; last := number }
  }
}
check "versions" S {
  under $RELIABLE
  holds Fresh
"#;

/// Two numbers rise by themselves, while packets without numbers pile up.
const TERMS: &str = r#"
system S {
  message Ping | Pong
  node Server {
    input Lead | Follow
    state mode: int = 0
    state taken: int = 0
    $DURABLE state version: int = $SMALL
    $DURABLE state saved: int = 0
    on input Lead $WHEN { version += $RAISE }
    on input Follow $WHEN { $FOLLOW; $SERVE }
    on message Ping from client: Client when version $COMPARES $OPERAND { $MARK; $REPLY }
  }
  node Client[1] {
    state mode: int = 0
    timer again every 1s
    on timeout again $WHEN { send Ping to Server }
    on message Pong { $MARK }
  }
}
check "terms" S {
  under $NETWORK
  reaches level: Server.taken == 3 && Server.version == Server.saved
  reaches near: Server.mode == 2 && Server.version == Server.saved + 1
"#;

/// The system of a seed, with one check.
pub fn write(seed: u64) -> String {
    let mut text = expand("$SYSTEM", &mut Random::new(seed));
    for number in 0..36 {
        let server = format!("Server.taken == {} && Server.mode == {}", number / 9, number / 3 % 3);
        text += &format!("  reaches r{number}: {server} && forall c in Client: c.mode == {}\n", number % 3);
    }
    text + "}\n"
}

fn expand(template: &str, random: &mut Random) -> String {
    let mut pieces = template.split('$');
    let mut text = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let rest = piece.trim_start_matches(|letter: char| letter.is_ascii_uppercase() || letter == '_');
        let name = &piece[..piece.len() - rest.len()];
        let (_, alternatives) =
            GRAMMAR.iter().find(|(known, _)| *known == name).expect("the name has a rule");
        let chosen: &str = alternatives[random.below(alternatives.len())];
        text += &expand(chosen, random);
        text += rest;
    }
    text
}
