//! `verdic history`, and `check --history`.

mod doubts;
mod generated;

use crate::{Folder, verdic, verdic_with};
use std::collections::BTreeMap;

fn json(args: &[&str]) -> serde_json::Value {
    verdic(&[&["check", "--json"], args].concat()).json()
}

#[test]
fn recorded_histories_have_the_published_verdicts() {
    for (file, machine, linearizable) in [
        ("etcd_002.log", "Register", true),
        ("etcd_022.log", "Register", false),
        ("etcd_100.log", "Register", true),
        ("kv-c01-bad.txt", "KV", false),
        ("kv-c01-ok.txt", "KV", true),
        ("kv-c10-ok.txt", "KV", true),
    ] {
        let path = format!("tests/data/histories/{file}");
        let ended = verdic(&["check", "--history", &path, "--as", machine]);
        let code = if linearizable { 0 } else { 1 };
        assert_eq!(ended.code, code, "{file}\n{}{}", ended.out, ended.err);
    }
}

#[test]
fn the_command_and_the_flag_print_the_same() {
    let [good, bad] = ["tests/data/histories/etcd_002.log", "tests/data/histories/etcd_022.log"];
    let cases: [(&[&str], i32); 5] = [
        (&["--as", "Register"], 1),
        (&["--as", "Register", "--history-fail", "nothing", "--time", "5m", "--memory", "8G"], 1),
        (&["--as", "Register", "--history-format", "json"], 2),
        (&["--as", "Regster", "--json"], 2),
        (&["--as", "missing.verdi:KV"], 2),
    ];
    for (options, code) in cases {
        let command = verdic(&[&["history", good, bad], options].concat());
        let flag = verdic(&[&["check", "--history", good, "--history", bad], options].concat());
        assert_eq!((command.code, flag.code), (code, code), "{options:?}: {}", command.err);
        assert_eq!(command.out, flag.out, "{options:?}");
    }
}

#[test]
fn a_history_is_read_from_standard_input() {
    for (read, code) in [(1, 0), (2, 1)] {
        let log = format!("0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :read nil\n0 :ok :read {read}\n");
        let ended = verdic_with(&["history", "-", "--as", "Register"], log.as_bytes());
        assert_eq!(ended.code, code, "{}{}", ended.out, ended.err);
    }
}

#[test]
fn a_narrow_terminal_gets_the_same_words_in_shorter_lines() {
    for (file, machine) in [("etcd_022.log", "Register"), ("kv-c01-bad.txt", "KV")] {
        let path = format!("tests/data/histories/{file}");
        let [narrow, wide] =
            ["70", "2000"].map(|width| verdic(&["history", &path, "--as", machine, "--width", width]).out);
        assert!(narrow.lines().all(|line| line.chars().count() <= 70), "{narrow}");
        assert!(narrow.lines().count() > wide.lines().count(), "{wide}");
        let [narrow, wide] = [narrow, wide].map(|text| text.replace(char::is_whitespace, ""));
        assert_eq!(narrow, wide);
    }
}

#[test]
fn an_unknown_machine_is_one_error_that_says_how_to_name_a_file() {
    let ended = verdic(&["history", "tests/data/histories/etcd_002.log", "--as", "Mine"]);
    assert!(
        ended.err.contains("the library has no machine `Mine`") && ended.err.contains("--as FILE.verdi:Mine"),
        "{}",
        ended.err
    );
    assert_eq!((ended.code, ended.err.matches("error[").count()), (2, 1), "{}", ended.err);
}

#[test]
fn a_machine_that_is_no_name_is_one_error() {
    for name in ["-", "", "models/kv.json", "two words", "7"] {
        let ended = verdic(&["history", "tests/data/histories/etcd_002.log", "--as", name]);
        assert!(ended.err.contains("this is not the name of a machine"), "{name}: {}", ended.err);
        assert_eq!((ended.code, ended.err.matches("error[").count()), (2, 1), "{name}: {}", ended.err);
    }
}

#[test]
fn an_empty_history_is_an_error_that_says_so() {
    let folder = Folder::new();
    for text in ["", " \r\n\n"] {
        let ended = verdic(&["history", &folder.file("a.edn", text), "--as", "examples/kv_raft.verdi:KV"]);
        assert!(ended.code == 2 && ended.err.contains("the history is empty"), "{text:?}: {}", ended.err);
    }
}

#[test]
fn files_that_only_a_search_writes_are_refused() {
    let page = include_str!("../../../../spec/src/reference/options.md");
    let section = page.split("\n## ").find(|it| it.starts_with("`verdic check`")).unwrap();
    let usages = section.lines().filter_map(|row| row.strip_prefix("| `")?.split('`').next());
    let flags = usages.filter(|usage| usage.starts_with("--") && usage.contains("FILE"));
    let flags: Vec<&str> = flags.map(|usage| usage.split([' ', '[']).next().unwrap_or(usage)).collect();
    assert!(flags.contains(&"--junit") && flags.contains(&"--checkpoint"), "{section}");
    for flag in flags {
        let args = ["check", "--history", "tests/data/histories/etcd_002.log", "--as", "Register"];
        let ended = verdic(&[&args[..], &[&format!("{flag}=unwritten")]].concat());
        assert_eq!(ended.code, 2, "{flag} is ignored\n{}{}", ended.out, ended.err);
    }
}

#[test]
fn a_key_value_store_is_searched_key_by_key() {
    let found = json(&["--history", "tests/data/histories/kv-c01-ok.txt", "--as", "KV"]);
    assert_eq!(found["histories"][0]["parts"], 10, "{found}");
    let found = json(&["--history", "tests/data/histories/etcd_002.log", "--as", "Register"]);
    assert_eq!(found["histories"][0]["parts"], 1, "{found}");
}

/// A store that cannot be searched key by key, because it also counts all writes.
const COUNTING: &str = r#"
system KV {
  node Store {
    input  Get(key: string) | Put(key: string, value: string) | Append(key: string, value: string)
    output Value(value: string) | Stored
    state values: Map<string, string> = map[]
    state writes: int = 0
    on input Get(key) { output Value(values.get(key, "")) }
    on input Put(key, value) { values[key] := value; writes := writes + 1; output Stored }
    on input Append(key, value) { values[key] := values.get(key, "") ++ value; writes := writes + 1; output Stored }
  }
}
"#;

#[test]
fn the_search_by_key_has_the_same_verdicts() {
    let folder = Folder::new();
    let machine = folder.file("counting.verdi", COUNTING);
    for file in ["kv-c01-bad.txt", "kv-c01-ok.txt"] {
        let path = format!("tests/data/histories/{file}");
        let (split, whole) =
            (json(&["--history", &path, "--as", "KV"]), json(&["--history", &path, "--as", &machine]));
        assert_eq!(split["histories"][0]["verdict"], whole["histories"][0]["verdict"]);
        assert_eq!(whole["histories"][0]["parts"], 1);
    }
}

#[test]
fn a_stale_read_is_explained() {
    let folder = Folder::new();
    let history = folder.file(
        "stale.jsonl",
        r#"{"process": 0, "type": "invoke", "input": {"Write": {"value": 1}}}
{"process": 0, "type": "ok", "output": "Written"}
{"process": 1, "type": "invoke", "input": {"Write": {"value": 2}}}
{"process": 0, "type": "invoke", "input": "Read"}
{"process": 1, "type": "ok", "output": "Written"}
{"process": 0, "type": "ok", "output": {"Value": {"value": {"Some": [2]}}}}
{"process": 1, "type": "invoke", "input": "Read"}
{"process": 1, "type": "ok", "output": {"Value": {"value": {"Some": [1]}}}}
"#,
    );
    let ended = verdic(&["check", "--history", &history, "--as", "Register"]);
    assert_eq!(ended.code, 1, "{}{}", ended.out, ended.err);
    for part in [
        "not linearizable",
        "no order explains the history up to the return of Read",
        "the state after it: value = Some(2)",
        "was answered Value(value: Some(1)), but the machine answers Value(value: Some(2))",
        "1 history: 0 linearizable, 1 not",
    ] {
        assert!(ended.out.contains(part), "{part}\n{}", ended.out);
    }
    let found = json(&["--history", &history, "--as", "Register"]);
    assert_eq!(found["histories"][0]["stuck"]["order_length"], 3, "{found}");
}

#[test]
fn open_operations_may_have_taken_effect_or_not() {
    let folder = Folder::new();
    let history = |value: &str| {
        let text = format!(
            "jepsen.util - 0 :invoke :write 7\njepsen.util - 0 :info :write :timed-out\n\
             jepsen.util - 1 :invoke :read nil\njepsen.util - 1 :ok :read nil\n\
             jepsen.util - 1 :invoke :read nil\njepsen.util - 1 :ok :read {value}\n"
        );
        verdic(&["check", "--history", &folder.file("open.log", text), "--as", "Register"]).code
    };
    assert_eq!((history("7"), history("nil"), history("8")), (0, 0, 1));
}

#[test]
fn errors_in_histories_and_machines_are_reported() {
    let folder = Folder::new();
    let assert_error = |text: &str, machine: &str, expected: &str| {
        let file = folder.file("wrong.log", text);
        let ended = verdic(&["check", "--history", &file, "--as", machine]);
        assert_eq!(ended.code, 2, "{}{}", ended.out, ended.err);
        assert!(ended.err.contains(expected), "{expected}\n{}", ended.err);
    };
    let line = "{:process 0, :type :invoke, :f :get, :key \"a\"}\n";
    assert_error("what is this", "KV", "V0741");
    assert_error("{:process 0, :type", "KV", "wrong.log:1:1");
    assert_error(&line.repeat(2), "KV", "process 0 still has an open operation");
    assert_error(
        "{:process 0, :type :ok, :f :get, :key \"a\"}",
        "KV",
        "this answer does not belong to an operation",
    );
    assert_error(line, "Register", "there is no input `get`");
    assert_error(
        "{:process 0, :type :invoke, :f :get, :key true}",
        "KV",
        "true is not a value of type `string`",
    );
    assert_error(line, "Nothing", "V0209");
    assert_error(line, "examples/lock_server.verdi", "V0740");
}

#[test]
fn a_search_without_enough_memory_is_inconclusive() {
    let folder = Folder::new();
    // Every order of these operations leads to a different number, and none of them is read.
    let machine = folder.file(
        "mixer.verdi",
        "system Mixer {
  node Bowl {
    input Stir(by: int) | Taste
    output Number(n: int)
    state n: int = 1
    on input Stir(by) { n := (n * 31 + by) % 1000003 }
    on input Taste { output Number(n) }
  }
}
",
    );
    let mut text = String::new();
    for process in 0..40 {
        text += &format!("{{:process {process}, :type :invoke, :f :stir, :value {process}}}\n");
    }
    text += "{:process 99, :type :invoke, :f :taste, :value nil}\n";
    text += "{:process 99, :type :ok, :f :taste, :value -1}\n";
    let file = folder.file("long.log", text);
    let ended = verdic(&["check", "--history", &file, "--as", &machine, "--memory", "1M"]);
    assert_eq!(ended.code, 3, "{}{}", ended.out, ended.err);
    assert!(ended.out.contains("more orders than fit into memory"), "{}", ended.out);
}

/// The verdict, and the numbers of operations, failed ones, ignored entries, and answers that were not compared.
fn summary(text: impl AsRef<[u8]>, args: &[&str]) -> (String, [u64; 4]) {
    let folder = Folder::new();
    let file = folder.file("history", text);
    let found = json(&[&["--history", &file, "--as"], args].concat());
    let report = &found["histories"][0];
    let verdict = report["verdict"].as_str().unwrap_or_else(|| panic!("{found}"));
    let counts = ["operations", "failed", "passed_over", "not_compared"];
    (verdict.into(), counts.map(|count| report[count].as_u64().expect("it is a number")))
}

const YES: &str = "linearizable";
const NO: &str = "not linearizable";

#[test]
fn histories_in_edn_are_read() {
    let write = "{:process 0, :type :invoke, :f :write, :value 1, :time 5} {:process 0, :type :ok, :f :write, :value 1}";
    let read = |value: &str| {
        format!(
            "{{:process 2, :type :invoke, :f :read, :value nil}} {{:process 2, :type :ok, :f :read, :value {value}}}"
        )
    };
    let (right, wrong) = (read("1"), read("7"));
    for (text, expected) in [
        (format!("{write}\n{right}"), (YES, [2, 0, 0, 0])),
        (format!("[{write}\n {wrong}]"), (NO, [2, 0, 0, 0])),
        (format!("; a list\n({write} #_{{:a 1}} {right})\n"), (YES, [2, 0, 0, 0])),
        (write.replace('{', "#jepsen.history.Op{:index 0, "), (YES, [1, 0, 0, 0])),
        (
            format!("{{:process :nemesis, :type :info, :f :start, :value [:cut {{\"n1\" #{{\"n2\"}}}}]}}\n{write}"),
            (YES, [1, 0, 1, 0]),
        ),
        (
            "{:process 0, :type :invoke, :f :write, :value 1}
             {:process 0, :type :info, :f :write, :value 1, :error \"Read timed out\",
              :exception {:at [java.net.SocketInputStream socketRead0 \"SocketInputStream.java\" -2], :since #inst \"2026-01-05\"}}"
                .into(),
            (YES, [1, 0, 0, 0]),
        ),
    ] {
        assert_eq!(summary(&text, &["Register"]), (expected.0.into(), expected.1), "{text}");
    }
}

#[test]
fn logs_of_every_version_of_jepsen_are_read() {
    for prefix in [
        "INFO  jepsen.util - ",
        "INFO [2017-03-30 22:26:45,322] jepsen worker 4 - jepsen.util ",
        "2026-01-05 10:00:00,000{GMT}\tINFO\t[jepsen worker 4] jepsen.print: ",
        "",
    ] {
        let log = |value: &str| {
            let lines = ["4\t:invoke\t:write\t1", "4\t:ok\t:write\t1", "2\t:invoke\t:read\tnil"];
            let lines = lines.map(|line| format!("{prefix}{line}\n")).concat();
            format!("{lines}INFO  jepsen.core - what is said between\n{prefix}2\t:ok\t:read\t{value}")
        };
        assert_eq!(summary(log("1"), &["Register"]), (YES.into(), [2, 0, 1, 0]), "{prefix}");
        assert_eq!(summary(log("7"), &["Register"]), (NO.into(), [2, 0, 1, 0]), "{prefix}");
    }
}

#[test]
fn encodings_and_line_ends_are_detected() {
    let text =
        "{:process 0, :type :invoke, :f :write, :value 1}\n\n{:process 0, :type :ok, :f :write, :value 1}\n";
    let wide = |text: &str, bytes: fn(u16) -> [u8; 2]| -> Vec<u8> {
        format!("\u{feff}{text}").encode_utf16().flat_map(bytes).collect()
    };
    let log = "4 :invoke :write 1\n4 :ok :write 1\n";
    let objects = r#"{"process": 0, "type": "invoke", "f": "write", "value": 1}
{"process": 0, "type": "ok", "f": "write", "value": 1}
"#;
    for text in [text, log, objects] {
        for saved in [
            text.trim_end().as_bytes().to_vec(),
            text.replace('\n', "\r\n").into_bytes(),
            format!("\u{feff}{text}\n\n").into_bytes(),
            wide(text, u16::to_le_bytes),
            wide(text, u16::to_be_bytes),
        ] {
            assert_eq!(summary(&saved, &["Register"]), (YES.into(), [1, 0, 0, 0]), "{saved:?}");
        }
    }
}

#[test]
fn independent_keys_are_fields_or_separate_machines() {
    let text = "{:process 0, :type :invoke, :f :write, :value [7 1]} {:process 0, :type :ok, :f :write, :value [7 1]}
                {:process 0, :type :invoke, :f :cas, :value [8 [1 2]]} {:process 0, :type :fail, :f :cas, :value [8 [1 2]]}
                {:process 0, :type :invoke, :f :read, :value [7 nil]} {:process 0, :type :ok, :f :read, :value [7 1]}";
    let folder = Folder::new();
    let keyed = folder.file(
        "keyed.verdi",
        "system Keyed {
  node Store {
    input Read(key: int) | Write(key: int, value: int) | Cas(key: int, from: int, to: int)
    output Value(value: Option<int>) | Written | Swapped | Failed
    state values: Map<int, int> = map[]
    on input Read(key) { output Value(values.get(key)) }
    on input Write(key, value) { values[key] := value; output Written }
    on input Cas(key, from, to) {
      if values.get(key) == Some(from) { values[key] := to; output Swapped } else { output Failed }
    }
  }
}
",
    );
    for machine in ["Register", &keyed] {
        assert_eq!(summary(text, &[machine]), (YES.into(), [2, 1, 0, 0]), "{machine}");
        let other = text.replace("[7 nil]", "[8 nil]").replace(":read, :value [7 1]", ":read, :value [8 1]");
        assert_eq!(summary(other, &[machine]).0, NO);
    }
}

#[test]
fn a_failed_operation_is_an_answer_or_had_no_effect() {
    let cas = |fail: &str| {
        format!(
            "{{:process 0, :type :invoke, :f :write, :value 1}} {{:process 0, :type :ok, :f :write, :value 1}}
             {{:process 1, :type :invoke, :f :cas, :value [1 2]}} {{:process 1, :type :fail, :f :cas, :value [1 2]{fail}}}"
        )
    };
    let reason = ", :error :connection-refused";
    assert_eq!(summary(cas(reason), &["Register"]), (YES.into(), [1, 1, 0, 0]));
    assert_eq!(summary(cas(""), &["Register"]), (YES.into(), [1, 1, 0, 0]));
    assert_eq!(summary(cas(""), &["Register", "--history-fail", "answer"]), (NO.into(), [2, 0, 0, 0]));
    assert_eq!(summary(cas(""), &["Register", "--history-fail", "nothing"]), (YES.into(), [1, 1, 0, 0]));
    assert_eq!(summary(cas(reason), &["Register", "--history-fail", "answer"]), (YES.into(), [1, 1, 0, 0]));
    let acquire = "0 :invoke :acquire nil\n0 :fail :acquire nil\n";
    assert_eq!(summary(acquire, &["Lock"]), (YES.into(), [0, 1, 0, 0]));
    assert_eq!(summary(acquire, &["Lock", "--history-fail", "answer"]), (NO.into(), [1, 0, 0, 0]));
}

#[test]
fn a_history_can_be_wrong_whatever_its_unrecorded_answers_were() {
    let get = |answer: &str| {
        format!(
            "0 :invoke :put [\"a\" \"x\"]\n0 :ok :put [\"a\" \"x\"]\n0 :invoke :get \"a\"\n0 :ok :get {answer}\n"
        )
    };
    assert_eq!(summary(get("\"x\""), &["KV"]), (YES.into(), [2, 0, 0, 0]));
    assert_eq!(summary(get("[\"a\" \"x\"]"), &["KV"]), (YES.into(), [2, 0, 0, 0]));
    assert_eq!(summary(get("\"never written\""), &["KV"]), (NO.into(), [2, 0, 0, 0]));
    // The answer of the `get` only repeats its input.
    let text = get("\"a\"") + "0 :invoke :put [\"a\" \"y\"]\n0 :ok :put :failed\n";
    let folder = Folder::new();
    let machine = folder.file("kv.verdi", COUNTING.replace("| Stored", "| Stored | Failed"));
    let ended = verdic(&["check", "--history", &folder.file("h", text), "--as", &machine]);
    assert_eq!(ended.code, 1, "{}{}", ended.out, ended.err);
    assert!(ended.out.contains("1 answer not compared"), "{}", ended.out);
}

#[test]
fn a_history_without_operations_is_rejected() {
    let folder = Folder::new();
    for text in
        ["", "[]", "{:process :nemesis, :type :info, :f :start, :value nil}", "INFO jepsen.core - nothing"]
    {
        let file = folder.file("none", text);
        let ended = verdic(&["check", "--history", &file, "--as", "Register"]);
        assert_eq!(ended.code, 2, "{text}\n{}{}", ended.out, ended.err);
        assert!(ended.err.contains("V0741"), "{text}\n{}", ended.err);
    }
}

#[test]
fn histories_of_deployed_nodes_are_read() {
    let text = |answer: &str| {
        format!(
            r#"[{{"process": 0, "type": "invoke", "input": "Read"}}, {{"process": 0, "type": "ok", "output": {{"Value": {{"value": null}}}}}},
{{"process": 0, "type": "invoke", "input": {{"Write": {{"value": 3}}}}}}, {{"process": 0, "type": "ok", "output": "Written"}},
{{"process": 0, "type": "invoke", "input": "Read"}}, {{"process": 0, "type": "ok", "output": {{"Value": {{"value": {answer}}}}}}}]"#
        )
    };
    assert_eq!(summary(text("3"), &["Register"]), (YES.into(), [3, 0, 0, 0]));
    assert_eq!(summary(text("null"), &["Register"]), (NO.into(), [3, 0, 0, 0]));
}

/// A random number generator (SplitMix64).
pub(crate) struct Random(pub(crate) u64);

impl Random {
    pub(crate) fn below(&mut self, end: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ self.0 >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ mixed >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ mixed >> 31) % end
    }
}

/// The workload of clients that use `put`, `append` and `get`.
#[derive(Clone, Copy)]
struct Load {
    clients: u64,
    /// The number of operations of each client.
    operations: u64,
    keys: u64,
    /// The percentage of `append`. Half of all operations are `get`, and the rest are `put`.
    appends: u64,
}

/// A linearizable history. With `is_wrong`, one of the later reads returns an old value.
fn random_history(seed: u64, load: Load, mut is_wrong: bool) -> String {
    let Load { clients, keys, appends, .. } = load;
    let mut random = Random(seed);
    let mut operations = Vec::new();
    for process in 0..clients {
        let mut now = random.below(1000);
        for _ in 0..load.operations {
            let (effect, end) = (now + 1 + random.below(900), now + 1000 + random.below(1000));
            operations.push((effect, process, now, end));
            now = end + 1 + random.below(1000);
        }
    }
    operations.sort_unstable();
    let mut values = BTreeMap::<u64, String>::new();
    let mut old = BTreeMap::new();
    let mut events = Vec::new();
    let later = clients * load.operations * 3 / 5;
    for (n, (_, process, begin, end)) in operations.into_iter().enumerate() {
        let (key, what) = (random.below(keys), random.below(100));
        let value = values.entry(key).or_default();
        let (name, asked) = match what {
            0..50 => ("get", "nil".into()),
            _ if what < 50 + appends => ("append", format!("\"{n},\"")),
            _ => ("put", format!("\"{n},\"")),
        };
        let mut answer = asked.clone();
        match name {
            "get" => {
                answer = format!("{value:?}");
                let first = old.entry(key).or_insert_with(|| answer.clone());
                if is_wrong && n as u64 > later && *first != answer {
                    answer.clone_from(first);
                    is_wrong = false;
                }
            }
            "append" => *value += asked.trim_matches('"'),
            _ => *value = asked.trim_matches('"').into(),
        }
        let line = |kind, value| {
            format!("{{:process {process}, :type :{kind}, :f :{name}, :key \"{key}\", :value {value}}}\n")
        };
        events.push((begin, process, line("invoke", asked)));
        events.push((end, process, line("ok", answer)));
    }
    events.sort_unstable();
    events.into_iter().map(|(.., line)| line).collect()
}

#[test]
#[ignore = "long"]
fn histories_of_fifty_clients_need_few_states() {
    let folder = Folder::new();
    for (keys, appends) in [(10, 45), (10, 0), (1, 0)] {
        let load = Load { clients: 50, operations: 34, keys, appends };
        for seed in 0..3 {
            for is_wrong in [false, true] {
                let file = folder.file("fifty.edn", random_history(seed, load, is_wrong));
                let found = json(&["--history", &file, "--as", "KV"]);
                let report = &found["histories"][0];
                let case = format!("seed {seed}, {keys} keys, {appends} % appends: {report}");
                assert_eq!(report["verdict"], if is_wrong { NO } else { YES }, "{case}");
                assert_eq!(report["operations"], 1700);
                assert!(report["remembered"].as_u64().is_some_and(|sets| sets < 30_000), "{case}");
            }
        }
    }
}

#[test]
fn optimisations_for_key_value_stores_change_no_verdict() {
    let folder = Folder::new();
    let machine = folder.file("counting.verdi", COUNTING);
    let mut args = Vec::new();
    for seed in 0..60 {
        let load = Load { clients: 4, operations: 6, keys: 1, appends: seed % 3 * 20 };
        let file = folder.file(&format!("{seed}.edn"), random_history(seed, load, seed % 2 == 0));
        args.extend(["--history".to_owned(), file]);
    }
    let verdicts = |machine: &str| -> Vec<String> {
        let args: Vec<&str> = args.iter().map(String::as_str).chain(["--as", machine]).collect();
        let found = json(&args);
        let all = found["histories"].as_array().expect("it is a list").iter();
        all.map(|report| report["verdict"].as_str().expect("it is a text").to_owned()).collect()
    };
    let known = verdicts("KV");
    assert_eq!(known, verdicts(&machine));
    assert!(
        known.iter().any(|verdict| verdict == YES) && known.iter().any(|verdict| verdict == NO),
        "{known:?}"
    );
}
