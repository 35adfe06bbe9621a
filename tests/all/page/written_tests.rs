//! "Write a test": the tests that the page writes are added to their programs, and run.

use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use verdi_driver::commands::{check_all, test_all};
use verdi_driver::fs::Memory;
use verdi_driver::options::{CheckOptions, Layer};
use verdi_driver::render::steps_json;
use verdi_driver::report::TestOutcome;
use verdi_driver::session::Overrides;
use verdi_driver::walk::run_of_row;
use verdi_driver::{Session, SilentReporter};
use verdi_page::{Api, run_json};
use verdi_tests::{assert_reached, programs, root, shard_by};

const FILE: &str = "program.verdi";

/// A program, and what answers the questions of its page.
struct Explored {
    name: String,
    text: String,
    api: Api,
}

impl Explored {
    fn new(name: &str, text: &str) -> Self {
        let api = Api::new(Memory::new().with(FILE, text), vec![FILE.into()], Overrides::default());
        Self { name: name.to_owned(), text: text.to_owned(), api }
    }

    fn ask(&self, name: &str, question: &Value) -> Value {
        let answer = self.api.answer(name, &question.to_string());
        answer
            .unwrap_or_else(|error| panic!("{} {question}: {error:#}", self.name))
            .expect("the question exists")
    }

    /// The runs that Results offers for the checks at some positions, each with the name of its property.
    fn runs(&self, is_wanted: impl Fn(usize) -> bool) -> Vec<(String, Value)> {
        let session = Arc::new(load(&self.text));
        let mut runs: Vec<(String, Value)> = Vec::new();
        for (_, check) in session.checks().enumerate().filter(|(at, _)| is_wanted(*at)) {
            let options = CheckOptions {
                check: Some(check.title.to_string()),
                tests: false,
                worlds_max: Some(2_000_000),
                ..CheckOptions::default()
            };
            let reports =
                check_all(&session, &options, &mut SilentReporter).expect("it can run").report.checks;

            for report in reports.iter().filter(|report| report.name == check.title) {
                for row in report.rows.iter().filter(|row| row.trace.is_some()) {
                    let (variant, path) = run_of_row(&session, report, row).expect("the run can be walked");
                    runs.push((row.property.clone(), run_json(&variant, &path)));
                }
            }
        }
        runs
    }

    /// Presses the button. The test must pass in the program, and its last steps must do what those of the run do.
    fn written_test(&self, run: &Value) -> Value {
        let written: Value = self.ask("test", run);
        let test: &str = written["text"].as_str().expect("it has a text");
        let session: Session = load(&format!("{}\n{test}", self.text));
        let reports = test_all(&session, Layer::All, &mut SilentReporter).report.tests;
        let report = reports.last().expect("the test has run");
        assert!(matches!(report.outcome, TestOutcome::Passed), "{}: {:?}\n{test}", self.name, report.outcome);

        let view: Value = self.ask("walk", run);
        assert_eq!(hidden_name(&view), None, "{}", self.name);
        let (mut expected, taken) = (events(&view["steps"]), events(&steps_json(&report.trace)));
        if view["fault"].is_string() {
            expected.pop();
        }
        assert!(taken.ends_with(&expected), "{}: {test}{taken:#?}\n{expected:#?}", self.name);
        written
    }

    /// The run that takes, in each world, the last of the next steps that contain a text.
    fn run_of(&self, texts: &[&str]) -> Value {
        let mut path: Vec<usize> = Vec::new();
        for text in texts {
            let view: Value = self.ask("walk", &json!({ "check": 0, "path": path }));
            let steps = view["possible"]["steps"].as_array().expect("there are steps");
            let is_meant = |step: &Value| format!("{} {}", step["text"], step["origin"]).contains(text);
            path.push(steps.iter().rposition(is_meant).unwrap_or_else(|| panic!("{text}: {steps:#?}")));
        }
        json!({ "check": 0, "path": path })
    }
}

fn load(text: &str) -> Session {
    let session = Session::load(&Memory::new().with(FILE, text), &[FILE.into()]);
    assert!(!session.has_errors(), "{:?}", session.diagnostics);
    session
}

/// The rule and the node of each step but the ticks, and the parts of the world that it changes. The page has
/// other words for handles and waits than a test, so these are left out.
fn events(steps: &Value) -> Vec<String> {
    let event = |step: &Value| {
        let changes = step["changes"].as_array().into_iter().flatten();
        let fields = changes.filter_map(|change| change["field"].as_str()?.split(['[', '.']).next());
        let mut fields: Vec<&str> = fields.filter(|it| !it.starts_with('_') && *it != "waits at").collect();
        fields.dedup();
        format!("{} {} {} {fields:?}", step["rule"], step["node"], step["packet"]["src"])
    };
    steps.as_array().into_iter().flatten().filter(|step| step["rule"] != "tick").map(event).collect()
}

/// A text with a name that only the compiler has.
fn hidden_name(json: &Value) -> Option<&str> {
    match json {
        Value::String(text) => Some(text.as_str()).filter(|text| verdi_core::is_hidden(text)),
        Value::Array(items) => items.iter().find_map(hidden_name),
        Value::Object(fields) => fields.values().find_map(hidden_name),
        Value::Null | Value::Bool(_) | Value::Number(_) => None,
    }
}

/// A program, or the first one on a page of the book.
fn text_of(path: &Path) -> String {
    let text: String = std::fs::read_to_string(root().join(path)).expect("the file exists");
    if path.extension().is_some_and(|it| it == "verdi") {
        return text;
    }

    let is_no_fence = |line: &&str| !line.starts_with("```");
    text.lines()
        .skip_while(is_no_fence)
        .skip(1)
        .take_while(is_no_fence)
        .flat_map(|line| [line, "\n"])
        .collect()
}

/// The files from which `verdic new` takes its examples and templates.
fn shipped() -> Vec<PathBuf> {
    let recipes = std::fs::read_dir(root().join("spec/src/recipes")).expect("the folder exists").flatten();
    let pages = recipes.map(|entry| entry.path()).chain([root().join("spec/src/tutorial.md")]);
    let files = ["examples", "compiler/verdic/src/commands/new"].into_iter().flat_map(programs);
    files.chain(pages).collect()
}

/// Writes the tests of some checks of a file, and returns how many expect a property.
fn write_all(path: &Path, is_wanted: impl Fn(usize) -> bool) -> usize {
    let explored = Explored::new(&path.display().to_string(), &text_of(path));
    let mut expecting: usize = 0;
    for (property, run) in explored.runs(is_wanted) {
        let written: Value = explored.written_test(&run);
        let view: Value = explored.ask("walk", &run);

        // Liveness has no value in a world, and no test can compare a run with another system.
        let has_value: bool =
            view["properties"].as_array().into_iter().flatten().any(|it| it["name"] == property);
        if has_value && property != "linearizable" && !property.starts_with("refines") {
            let mut question: Value = run.clone();
            question["property"] = property.as_str().into();
            let text: Value = explored.written_test(&question)["text"].take();
            assert!(text.as_str().is_some_and(|it| it.contains("\n  expect ")), "{text}");
            assert!(written["property"].is_string(), "{}: {written}", explored.name);
            expecting += 1;
        }
    }
    expecting
}

#[test]
#[ignore = "long"]
fn every_shipped_run_becomes_a_test() {
    let files: Vec<PathBuf> = shard_by(shipped(), PathBuf::clone);
    let expecting: usize = files.iter().map(|path| write_all(path, |_| true)).sum();
    assert_reached("tests that expect a property", expecting, 5);
}

#[test]
fn runs_with_services_transformers_and_dead_processes_become_tests() {
    for (file, check) in [
        ("spec/src/recipes/cache.md", 0),
        ("examples/saga_bug.verdi", 0),
        ("examples/outbox_bug.verdi", 0),
        ("examples/counter_primary_backup_bug.verdi", 0),
        ("examples/bank_layers.verdi", 2),
        ("examples/socket_bug.verdi", 0),
        ("examples/leader_lease.verdi", 1),
    ] {
        let is_about_liveness: bool = file.contains("outbox");
        assert_eq!(write_all(Path::new(file), |at| at == check) == 0, is_about_liveness, "{file}");
    }
}

/// The lines between the braces of the test that is written for a run.
fn body(explored: &Explored, run: &Value) -> Vec<String> {
    let written: Value = explored.written_test(run);
    let lines = written["text"].as_str().unwrap_or_default().lines();
    lines.filter_map(|line| line.strip_prefix("  ")).map(str::to_owned).collect()
}

#[test]
fn a_test_says_which_of_two_equal_requests_arrives() {
    let explored = Explored::new("socket_bug", &text_of(Path::new("examples/socket_bug.verdi")));
    for (origin, number) in [("sent at the start, before Client[0] crashed", 1), ("sent in step 2", 2)] {
        let run: Value =
            explored.run_of(&["crash", "reboot", "Server notices that Client[0] has crashed", origin]);
        let last: String = format!("deliver Open from Client[0] to Server choosing alternative({number})");
        assert_eq!(body(&explored, &run)[2..], ["down Server choosing Client[0]", &last]);
    }
}

#[test]
fn a_test_says_which_thread_goes_on_and_how_the_nodes_start() {
    let explored = Explored::new(
        "threads",
        r#"system S {
          node A {
            state last: int in [0, 5]
            on start { spawn set_to(1); spawn set_to(2) }
            proc set_to(n: int) { last += n }
          }
          invariant small: A.last < 7
        }
        check "c" S { under async }"#,
    );
    let runs: Vec<(String, Value)> = explored.runs(|_| true);
    let expected = ["start choosing 5", "resume A choosing alternative(2)", "expect !small"];
    assert_eq!(body(&explored, &runs[0].1), expected);
}

#[test]
fn a_test_sets_clocks_that_disagree() {
    let explored = Explored::new(
        "skew",
        r#"system S {
          node A[2] { state began: Time = now }
          invariant agree: A[0].began >= A[1].began
        }
        check "c" S { under async; clocks(tick: 1s, skew: 1s); bound tick <= 1 }"#,
    );
    let runs: Vec<(String, Value)> = explored.runs(|_| true);
    let expected = ["clocks(tick: 1s, skew: 1s)", "start choosing 0s, 1s", "expect !agree"];
    assert_eq!(body(&explored, &runs[0].1), expected);
}

#[test]
fn a_test_repeats_the_beginning_of_its_check_and_the_values_of_its_row() {
    let explored = Explored::new(
        "row",
        r#"system S {
          node A { input Add; state n: int = 0; on input Add { n += 1 } }
        }
        test "once" for S under async { input Add at A; expect A.n == 1 }
        check "c" S for goal in [2] {
          under async
          from "once"
          bound input <= 1
          reaches there: settled && A.n == goal
        }"#,
    );
    let runs: Vec<(String, Value)> = explored.runs(|_| true);
    assert_eq!(body(&explored, &runs[0].1), ["input Add at A", "input Add at A", "expect A.n == 2"]);
}

#[test]
fn a_rule_whose_values_cannot_be_written_has_only_an_alternative() {
    let explored = Explored::new(
        "redirect",
        r#"network astray {
          packets: bag
          fair rule deliver(p in packets) { packets.remove(p); deliver p }
          rule redirect(p in packets, n in nodes) { packets.remove(p); packets.add(packet(p.src, n, p.body)) }
        }
        system S {
          message Hello
          node A[2] {
            state is_greeted: bool = false
            on start { if self.index == 0 { send Hello to self } }
            on message Hello { is_greeted := true }
          }
          invariant private: !A[1].is_greeted
        }
        check "c" S { under astray }"#,
    );
    let runs: Vec<(String, Value)> = explored.runs(|_| true);
    assert_eq!(
        body(&explored, &runs[0].1),
        ["redirect choosing alternative(2)", "deliver Hello from A[0] to A[1]", "expect !private"]
    );
}

#[test]
fn a_test_leaves_out_what_only_its_check_chooses() {
    let explored = Explored::new(
        "ordered",
        r#"system S {
          message First | Second
          node A { on start { send First to B; send Second to B; send First to B } }
          node B { on message First { }; on message Second { } }
        }
        check "c" S { under busy; ordered First, Second; bound duplicate <= 1 }"#,
    );
    let run: Value = explored.run_of(&["duplicate First from A to B choosing"]);
    assert_eq!(body(&explored, &run), ["duplicate First from A to B"]);
}

#[test]
fn a_test_expects_a_deadlock() {
    let explored = Explored::new(
        "stuck",
        r#"system S {
          node A { state go: bool = false; on start { yield; await until go } }
        }
        check "c" S { under async; deadlock free }"#,
    );
    let runs: Vec<(String, Value)> = explored.runs(|_| true);
    assert_eq!(body(&explored, &runs[0].1), ["resume A", "expect !deadlock_free"]);
}

#[test]
fn a_step_with_a_runtime_error_becomes_a_comment() {
    let explored = Explored::new(
        "fault",
        r#"system S {
          node A { input Add; state n: int = 0; on input Add { n += 1; assert n < 2 } }
        }
        check "c" S { under async; bound input <= 2 }"#,
    );
    let lines: Vec<String> = body(&explored, &explored.runs(|_| true)[0].1);
    assert_eq!([&lines[0], &lines[2]], ["input Add at A", "// input Add at A"]);
    assert!(lines[1].starts_with("// The next step has a runtime error: "), "{lines:?}");
}
