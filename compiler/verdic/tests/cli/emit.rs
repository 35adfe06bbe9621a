//! `emit`, and the commands that run emitted crates.

mod extern_machines;
mod refusals;

use crate::{Folder, verdic};

const FILE: &str = "examples/lock_server.verdi";

#[test]
fn tests_and_counterexamples_are_emitted_as_tests() {
    let folder = Folder::new();
    let (trace, out) = (folder.path("stale-grant.json"), folder.path("lock"));
    let check = "a duplicated Locked breaks it";
    assert_eq!(verdic(&["check", FILE, "--check", check, "--out", &trace, "--format", "json"]).code, 0);
    let emit = |system| verdic(&["emit", FILE, "--system", system, "--out", &out, "--test", &trace]);
    let ended = emit("LockServ(clients: 2)");
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
    let tests = folder.read("lock/tests/model_tests.rs");
    assert!(tests.contains("fn the_second_client_waits_its_turn()"), "{tests}");
    let run = folder.read("lock/tests/stale_grant/a_duplicated_locked_breaks_it.jsonl");
    assert!(run.lines().count() > 5 && run.contains("\"Acquired\""), "{run}");
    let other = emit("LockServ(clients: 3)");
    assert_eq!(other.code, 2, "{}{}", other.out, other.err);
}

#[test]
fn a_variant_that_the_file_calls_broken_is_deployed_only_by_name() {
    let system = "system S(fixed: bool) {
      node App {
        input Add
        state n: int = 0
        on input Add when !fixed || n < 1 { n += 1 }
      }
      invariant once: App.n <= 1
    }";
    let emit = |checks: &[&str], flags: &[&str]| {
        let folder = Folder::new();
        let file = folder.file("a.verdi", format!("{system}\n{}\n", checks.join("\n")));
        let command = ["emit", &file, "--out", &folder.path("s"), "--runtime", "."];
        let ended = verdic(&[&command[..], flags].concat());
        assert_eq!(ended.code, if flags.is_empty() { 2 } else { 0 }, "{}", ended.err);
        ended.err
    };
    let table = "check \"both\" S(it) for it in [false, true] { under async; violates once if !it }";
    let goal = "check \"goal\" S(false) { under async; holds no_fault; reaches one: App.n == 1 }";
    let bug = "check \"bug\" S(false) { under async; violates once }";
    let fix = "check \"fix\" S(true) { under async }";
    for checks in [&[table][..], &[goal, bug, fix]] {
        let refused = emit(checks, &[]);
        assert!(refused.contains("V0763") && refused.contains("\"S(true)\""), "{refused}");
    }
    assert!(emit(&[bug], &[]).contains("V0763"));
    assert!(!emit(&[fix, bug], &[]).contains("V0763"));
    assert!(!emit(&[bug, fix], &["--system", "S(false)"]).contains("V0763"));
}

#[test]
fn the_types_of_waits_do_not_have_the_comment_of_their_system() {
    let folder = Folder::new();
    let (file, out) = ("examples/damaged_log.verdi", folder.path("log"));
    assert_eq!(verdic(&["emit", file, "--system", "DamagedLog", "--out", &out, "--runtime", "."]).code, 0);
    let types = folder.read("log/src/types.rs");
    assert!(types.contains("/// `Ticket`.\n") && !types.contains("the first replica leads"), "{types}");
}

#[test]
fn a_folder_without_a_crate_is_rejected() {
    let folder = Folder::new();
    let path = folder.path("nothing");
    let commands: &[&str] = if cfg!(unix) { &["simulate", "torture"] } else { &["simulate"] };
    for command in commands {
        let ended = verdic(&[command, &path, "--as", "KV"]);
        assert_eq!((ended.code, ended.out.as_str()), (2, ""));
        assert!(ended.err.contains("`verdic emit` writes one"), "{}", ended.err);
    }
}

#[test]
fn operators_learn_about_replicas() {
    let folder = Folder::new();
    let out = folder.path("store");
    let runtime = ["--runtime", "compiler/verdi-runtime"];
    let args = ["emit", "examples/kv_raft.verdi", "--system", "Store", "--out", &out];
    assert_eq!(verdic(&[&args[..], &runtime].concat()).code, 0);
    let system = folder.read("store/src/system.rs");
    // The operator's inputs, and no others, never have an output.
    let silent = ["Transfer", "AddServer", "RemoveServer"].map(|name| format!("Input::{name} {{ .. }}"));
    let (_, rest) = system.split_once("!matches!(").expect("some inputs are never answered");
    let list: Vec<&str> = rest.split(')').next().unwrap_or_default().split('|').map(str::trim).collect();
    assert_eq!(list[1..], silent[1..]);
    assert!(list[0].ends_with(&silent[0]), "{list:?}");
    assert!(system.contains("members.contains(&other)"), "{system}");
    for field in ["term", "role", "leader", "commit"] {
        assert!(system.contains(&format!("(\"{field}\", format!(")), "{system}");
    }
}

#[test]
fn every_handler_of_an_input_counts_for_its_answers_and_numbers() {
    let folder = Folder::new();
    let text = "system Meter {
      node Cell {
        input Do(reset: Option<int>) | Arm | Get
        output Value(of: int)
        state value: int = 1
        timer alarm after 1s
        on input Do(Some(_)) {}
        on input Do(None) { value += 1; output Value(value) }
        on input Arm { start alarm }
        on input Get { output Value(value) }
        on timeout alarm { value := 0 }
      }
    }
    system Bell {
      node Cell {
        input Get | Do
        output Rung
        state waiter: Option<Caller> = None
        on input Do { if let Some(other) = waiter { output Rung to other } }
      }
    }
    transformer armed(S: machine) from async to async {
      node Shell {
        input Arm
        state machine: S.State = S.init
        on input Arm { machine := S.init }
      }
      lift { state _n = Shell.machine }
    }";
    let file = folder.file("a.verdi", text);
    let function = |system: &str, module: &str, name: &str| {
        let ended =
            verdic(&["emit", &file, "--system", system, "--out", &folder.path("m"), "--runtime", "."]);
        assert_eq!(ended.code, 0, "{}", ended.err);
        let code = folder.read(&format!("m/src/{module}.rs"));
        let body = code.split("fn ").find(|function| function.starts_with(name)).expect("it is emitted");
        ["Do", "Arm", "Get"].map(|input| body.contains(&format!("Input::{input}")))
    };

    // The first function lists the inputs without an answer.
    assert_eq!(function("Meter", "system", "may_answer"), [false, true, false]);
    assert_eq!(function("sessions(Meter)", "service", "is_numbered"), [true, true, false]);
    assert_eq!(function("reliable_durable(Meter)", "system", "may_answer"), [false, true, false]);
    assert_eq!(function("sessions(Bell)", "service", "is_numbered"), [true, false, false]);
    assert_eq!(function("sessions(armed(Bell))", "service", "is_numbered"), [false, true, false]);
}

#[test]
fn a_machine_cannot_know_its_node_anywhere() {
    let folder = Folder::new();
    for member in ["state id: int = self.index", "on input Next from c { output Done to [c][self.index] }"] {
        let text = format!(
            "system Ids {{\n  node Source {{\n    input Next\n    output Done\n    {member}\n  }}\n}}\n"
        );
        let ended = verdic(&["check", &folder.file("a.verdi", text), "--system", "sessions(Ids)"]);
        assert!(ended.code == 2 && ended.err.contains("V0515"), "{}", ended.err);
    }
}

#[test]
fn an_invariant_about_queues_is_no_obstacle() {
    let text = "system Notes {
      message Note
      node Desk { on start { send Note to self }; on message Note {} }
      invariant alone: forall (_, ahead) in packets.queued(): ahead.is_empty()
    }";
    let folder = Folder::new();
    let file = folder.file("a.verdi", text);
    let ended = verdic(&["emit", &file, "--system", "Notes", "--out", &file.replace("a.verdi", "notes")]);
    assert_eq!(ended.code, 0, "{}", ended.err);
}
