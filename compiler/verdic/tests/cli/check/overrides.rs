//! `--system` and `--under`, and the commands that the ladder and `emit` suggest with them.

use crate::{Ended, Folder, verdic};

/// A duplicate breaks `once`, and a drop breaks `served`.
const PRINTING: &str = "system Printing(most: int = 3) {
  message Job(pages: int)
  node Client {
    input Print(pages: int)
    state sent: bool = false
    on input Print(pages) { sent := true; send Job(pages) to Printer }
  }
  node Printer {
    durable state printed: int = 0
    on message Job(pages) { printed += pages }
  }
  invariant once: Printer.printed <= most
  invariant served: Client.sent && packets.is_empty() ==> Printer.printed > 0
}
";

const ONE_JOB: &str = "check \"job\" Printing { under async; bound input <= 1; domain Print.pages = [3] }\n";

/// A file with [`PRINTING`] and some checks.
struct Model {
    folder: Folder,
    file: String,
}

impl Model {
    fn new(checks: &str) -> Self {
        let folder = Folder::new();
        let file = folder.file("a.verdi", format!("{PRINTING}{checks}"));
        Self { folder, file }
    }

    /// Runs a command on the file, and requires its exit code. `DIR` stands for the folder.
    #[track_caller]
    fn expect(&self, code: i32, command: &str) -> Ended {
        let words: Vec<String> =
            command.split(' ').map(|word| word.replace("DIR", &self.folder.path("."))).collect();
        let mut words: Vec<&str> = words.iter().map(String::as_str).collect();
        words.extend([&self.file, "--width", "500"]);

        let ended = verdic(&words);
        assert_eq!(ended.code, code, "{command}\n{}{}", ended.out, ended.err);
        ended
    }
}

/// Runs a command that a report has printed.
fn follow(command: &str) -> Ended {
    let mut words = Vec::new();
    for (position, part) in command.split('"').enumerate() {
        let is_quoted = position % 2 == 1;
        if is_quoted {
            words.push(part);
        } else {
            words.extend(part.split_whitespace());
        }
    }
    verdic(&words[1..])
}

#[track_caller]
fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "no `{part}` in:\n{text}");
}

#[test]
fn a_check_keeps_its_domains_and_bounds_with_another_system() {
    let model = Model::new(ONE_JOB);
    model.expect(1, "check --under duplicating --bound duplicate=1");

    let report = model
        .expect(0, "check --under duplicating --bound duplicate=1 --system seq_num(Printing) --json")
        .json();
    let row = &report["checks"][0];
    assert_eq!(row["system"], "seq_num(Printing)");
    assert_eq!(row["summary"], "holds within input <= 1, duplicate <= 1, domain Print.pages = [3]");
    assert_eq!(follow(row["again"].as_str().unwrap()).code, 0);
}

#[test]
fn a_system_can_use_the_values_of_a_table() {
    let model = Model::new(&ONE_JOB.replace("Printing", "Printing(n) for n in [3, 4]"));
    let report = model.expect(1, "check --system Printing(n-1) --json").json();
    assert_eq!(report["checks"][0]["system"], "Printing(3-1)");
    model.expect(0, "check --system Printing(n-1) --check 4");
}

#[test]
fn mistakes_are_shown_in_the_flag() {
    let model = Model::new(ONE_JOB);
    for command in ["check", "run", "explore", "emit --out DIR/crate"] {
        for system in ["Printng", "Printing(most:true)", "seq_num(Printing", "raft(Printing)", "Printing{}"] {
            let errors = model.expect(2, &format!("{command} --system {system}")).err;
            assert_has(&errors, "command line:1:");
            assert_has(&errors, "1 error");
        }
    }
}

#[test]
fn a_run_takes_its_domains_from_a_check_or_assumes_them() {
    let run = Model::new(ONE_JOB).expect(0, "run --system reliable(Printing)").out;
    assert_eq!(run.matches("Print(pages: 3)").count(), 1, "{run}");

    let unfitting = Model::new(&ONE_JOB.replace("under async", "under busy; bound drop Job <= 1"));
    assert_has(&unfitting.expect(0, "run --system seq_num(Printing(999))").out, "Print.pages = [3]");
    assert_has(&Model::new("").expect(0, "run --steps 1").out, "Print.pages = [0, 1]");
}

#[test]
fn a_system_that_needs_no_check_runs_without_bounds() {
    let run =
        verdic(&["run", "examples/lock_server.verdi", "--system", "LockServ(clients: 2)", "--json"]).json();
    assert_eq!(run["checks"][0]["network"], "async");
    assert_eq!(run["checks"][0]["length"], 50);
}

#[test]
#[ignore = "long"]
fn saved_runs_remember_their_system() {
    let system = "logged(seq_num(Printing(0)))";
    for (checks, command) in [(ONE_JOB, "check"), (ONE_JOB, "run"), ("", "check"), ("", "run")] {
        let model = Model::new(checks);
        let command =
            format!("{command} --system {system} --under duplicating --bound input=4 --bound duplicate=1");
        model.expect(1, &format!("{command} --out DIR/run.html"));
        assert_has(&model.folder.read("run.html"), "Numbered");

        model.expect(1, &format!("{command} --out DIR/run.json"));
        assert_has(&model.expect(1, "check --replay DIR/run.json").out, "Numbered");
        model.expect(0, &format!("emit --system {system} --out DIR/crate --runtime . --test DIR/run.json"));
    }
}

#[test]
fn the_ladder_names_bounds_and_suggests_transformers_that_pass() {
    let model = Model::new(ONE_JOB);
    let ladder = model.expect(0, "check --ladder").out;
    assert_has(&ladder, "once: holds within input <= 1, domain Print.pages = [3] under sync, async");

    let commands: Vec<&str> = ladder.lines().filter_map(|line| line.strip_prefix("  try: ")).collect();
    let [against_drops, against_duplicates] = commands[..] else { panic!("{ladder}") };
    assert_has(against_drops, "reliable(Printing)");
    assert_has(against_duplicates, "seq_num(Printing)");
    assert_eq!(follow(against_drops).code, 0);
    assert_has(&follow(against_duplicates).out, "✓ bounded      once");
}

#[test]
fn the_ladder_suggests_logged_for_state_that_a_crash_resets() {
    let model = Model::new(ONE_JOB);
    model.folder.file("a.verdi", model.folder.read("a.verdi").replace("durable ", ""));
    let ladder = model.expect(0, "check --ladder --bound drop=0 --bound duplicate=0").out;
    assert!(ladder.contains("broken from crash on"), "{ladder}");
    let command = ladder.lines().find_map(|line| line.strip_prefix("  try: ")).expect("a suggestion");
    assert_has(command, "logged(Printing)");
    assert_eq!(follow(command).code, 0);
}

#[test]
fn emit_names_the_faults_that_no_check_covers() {
    let warning = |checks: &str, flags: &str| {
        let model = Model::new(checks);
        let code = if flags.is_empty() { 2 } else { 0 };
        let warning = model.expect(code, &format!("emit --out DIR/crate --runtime .{flags}")).err;
        let command = warning.lines().find_map(|line| line.strip_prefix("to check these faults: "));
        (command.map(|command| follow(command).code), warning)
    };

    let (code, text) = warning(ONE_JOB, "");
    assert_has(&text, "V0764");
    assert_has(&text, "covers lost packets, duplicated packets or crashes");
    assert_eq!(code, Some(1));
    assert_eq!(warning("", "").0, Some(1));
    assert_eq!(warning(ONE_JOB, " --system reliable_durable(Printing)").0, Some(0));

    assert_has(&warning(&ONE_JOB.replace("async", "crash; without drop"), "").1, "covers lost packets\n");
    assert_has(&warning(&ONE_JOB.replace("async", "crash; violates once"), "").1, "V0764");
    for clause in ["bound input Print <= 0", "bound packets <= 1"] {
        assert_eq!(
            warning(&ONE_JOB.replace("async", &format!("crash; {clause}")), "").0,
            Some(1),
            "{clause}"
        );
    }
    let partial = ONE_JOB.replace("job", "faults").replace("async", "crash; holds served");
    assert_has(&warning(&format!("{ONE_JOB}{partial}"), "").1, "crashes for `once`");
    assert_eq!(warning(&ONE_JOB.replace("async", "crash"), " --system Printing(7)").1, "");
}

#[test]
fn a_proof_covers_the_faults_that_its_search_excludes() {
    let emit = |network: &str, claims: &str| {
        let check = ONE_JOB.replace("async", &format!("{network}; {claims}")).replace("<= 1", "<= 0");
        Model::new(&check).expect(0, "emit --system Printing --out DIR/crate --runtime .").err
    };
    let crash = "crash; without drop, duplicate, crash";

    assert_eq!(emit(crash, "proves once"), "");
    assert_has(&emit(crash, "holds once"), "covers lost packets, duplicated packets or crashes");
    assert_has(&emit("busy", "proves once"), "covers crashes\n");
}
