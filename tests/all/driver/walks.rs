//! Random walks through the checks of the examples, and the tests that are written for them.

use serde_json::{Value, json};
use std::path::PathBuf;
use std::sync::Arc;
use verdi_driver::commands::check_all;
use verdi_driver::fs::{Disk, Memory};
use verdi_driver::options::CheckOptions;
use verdi_driver::walk::{Walkable, path_of_row, run_of_row};
use verdi_driver::{Session, SilentReporter};

fn examples() -> Vec<PathBuf> {
    let folder = verdi_tests::root().join("examples");
    let entries =
        std::fs::read_dir(folder).expect("it exists").map(|entry| entry.expect("it can be read").path());
    let mut paths: Vec<PathBuf> =
        entries.filter(|path| path.extension().is_some_and(|e| e == "verdi")).collect();
    paths.sort();
    paths
}

/// A walk of at most `length` steps that change something. The same seed gives the same walk.
fn walk(model: &Walkable, mut seed: u64, length: usize) -> Vec<usize> {
    let mut path = Vec::new();
    for _ in 0..length {
        let view = model.view(&path).expect("every step was possible");
        let steps = view["possible"]["steps"].as_array().cloned().unwrap_or_default();
        let useful = (0..steps.len()).filter(|at| steps[*at]["outcome"] == "changes");
        let useful: Vec<usize> = useful.collect();
        if useful.is_empty() {
            break;
        }
        seed = seed.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
        path.push(useful[(seed >> 33) as usize % useful.len()]);
    }
    path
}

/// A test that is written has passed, so it only has to be written.
#[test]
fn walks_can_be_written_as_tests() {
    for path in verdi_tests::shard(examples()) {
        let session = Arc::new(Session::load(&Disk, std::slice::from_ref(&path)));
        for check in 0..session.checks().count().min(3) {
            let model = Walkable::new(Arc::clone(&session), check).expect("it is right");
            let steps = walk(&model, check as u64 + 7, 12);

            let written = model.first_test(&steps);
            let (text, _) = written.unwrap_or_else(|error| panic!("{} {check}: {error:#}", path.display()));
            assert!(text.starts_with("test ") && text.matches("\n  ").count() >= steps.len(), "{text}");
        }
    }
}

#[test]
fn a_path_is_found_again_by_its_steps() {
    for path in verdi_tests::shard(examples()) {
        let session = Arc::new(Session::load(&Disk, &[path]));
        let model = Walkable::new(session, 0).expect("it is right");
        let steps = walk(&model, 1, 12);
        let view = model.view(&steps).expect("every step was possible");
        let taken = view["steps"].as_array().expect("it has steps");
        assert_eq!(model.path_of(taken), steps);
        assert!(model.chart(&steps).expect("it is possible").starts_with("<svg"));
        assert_eq!(
            model.itf(&steps).expect("it is possible")["states"].as_array().map(Vec::len),
            Some(steps.len() + 1)
        );
    }
}

/// The transformer delivers a repeated packet twice, so the client gets a lock that the server did not give again.
#[test]
fn a_step_without_a_counterpart_is_seen() {
    let file = verdi_tests::root().join("tests/suite/transformers/bugs/no_dedup.verdi");
    let session = Arc::new(Session::load(&Disk, &[file]));
    let at = session.checks().position(|check| check.title == "two clients hold the lock");
    let model = Walkable::new(session, at.expect("it exists")).expect("it is right");
    let mut path = Vec::new();
    let wanted = [
        "Acquire at Client[0]",
        "Lock) from Client[0] to Server",
        "duplicate",
        "Locked) from Server to Client[0]",
        "Release at Client[0]",
    ];
    let claim = |view: &Value| {
        let properties = view["properties"].as_array().cloned().unwrap_or_default();
        properties.into_iter().find(|property| property["name"] == "refines LockServ under async")
    };
    for text in wanted {
        let view = model.view(&path).expect("every step was possible");
        assert_eq!(claim(&view).expect("the check has it")["truth"][path.len()], true);
        let steps = view["possible"]["steps"].as_array().expect("there are steps");
        let named = |step: &Value| step["text"].as_str().is_some_and(|known| known.contains(text));
        path.push(steps.iter().position(|step| named(step) || step["rule"] == text).expect(text));
    }
    let view = model.view(&path).expect("every step was possible");
    let steps = view["possible"]["steps"].as_array().expect("there are steps");
    let breaks = |step: &Value| step["breaks"][0] == "refines LockServ under async";
    path.push(steps.iter().position(breaks).expect("the copy can be delivered"));
    let view = model.view(&path).expect("every step was possible");
    let subject = &view["subjects"][0];
    assert_eq!(subject["title"], "LockServ under async");
    assert_eq!(subject["changes"][0]["field"], "held");
    let why = &claim(&view).expect("the check has it")["why"]["headline"];
    assert!(why.as_str().is_some_and(|why| why.starts_with("step 6 does not correspond")), "{why}");
}

/// Also shows that the parts of every formula of the examples can be lowered and evaluated.
#[test]
fn a_formula_has_the_value_of_its_property() {
    let mut compared = 0;
    for file in examples() {
        let session = Arc::new(Session::load(&Disk, std::slice::from_ref(&file)));
        let model = Walkable::new(session, 0).expect("it is right");
        let path = walk(&model, 3, 8);
        let view = model.view(&path).expect("every step was possible");
        let properties = view["properties"].as_array().expect("it has properties");
        for property in properties.iter().filter(|property| property["source"].is_string()) {
            let name = property["name"].as_str().expect("it has a name");
            let evaluation = model.evaluate_property(&path, name).expect("it has a formula");
            let values = evaluation["worlds"].as_array().expect("it has no mistake").iter();
            let truth: Vec<Option<bool>> =
                values.map(|part| Some(part["value"].as_str()? == "true")).collect();
            assert_eq!(json!(truth), property["truth"], "{name} in {}", file.display());
            compared += 1;
        }
    }
    assert!(compared > 50, "{compared}");
}

const LAMP: &str = r#"system Lamp {
  node Switch[2] {
    input Flip
    state lit: bool in [false, true]
    state last: Option<int> = None
    on input Flip { lit := !lit; last := Some(self.index) }
  }
  liveness settles: eventually always Switch[0].lit
}
network idle {
  packets: bag
  rule input(n in nodes, i in inputs(n)) { input i at n }
}
check "lamp" Lamp { under idle }
"#;

fn lamp() -> Walkable {
    let session = Session::load(&Memory::new().with("lamp.verdi", LAMP), &["lamp.verdi".into()]);
    assert!(!session.has_errors(), "{:?}", session.diagnostics);
    Walkable::new(Arc::new(session), 0).expect("it is right")
}

/// A part and those below it, one on each line.
fn outline(part: &Value, depth: usize) -> String {
    let bindings = part["bindings"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let bindings: String = bindings.map(|binding| format!("[{binding}] ")).collect();
    let (text, value) =
        (part["text"].as_str().unwrap_or_default(), part["value"].as_str().unwrap_or("fault"));
    let below = part["parts"].as_array().into_iter().flatten().map(|part| outline(part, depth + 1));
    format!("{}{bindings}{text} = {value}\n{}", "  ".repeat(depth), below.collect::<String>())
}

#[test]
fn the_parts_of_an_expression_are_those_that_were_evaluated() {
    // Both switches start unlit, and the second is flipped.
    let (model, path) = (lamp(), [0, 1]);
    let last = |text: &str| {
        outline(&model.evaluate_expression(&path, text).expect("it is possible")["worlds"][2], 0)
    };
    let expected = "forall s in Switch: s.last is Some(n) ==> n + 1 < 2 = false
  [s = Switch[1]] s.last is Some(n) ==> n + 1 < 2 = false
    s.last is Some(n) = true
      s.last = Some(1)
    [n = 1] n + 1 < 2 = false
      n + 1 = 2
";
    assert_eq!(last("forall s in Switch: s.last is Some(n) ==> n + 1 < 2"), expected);
    let expected =
        "count(s in Switch if s.lit) = 1\n  [s = Switch[0]] s.lit = false\n  [s = Switch[1]] s.lit = true\n";
    assert_eq!(last("count(s in Switch if s.lit)"), expected);
    assert_eq!(
        last("Switch[1].lit || 1 / 0 == 0"),
        "Switch[1].lit || 1 / 0 == 0 = true\n  Switch[1].lit = true\n"
    );
    assert_eq!(last("Switch[5].lit"), "Switch[5].lit = fault\n");
    let expected = "Switch[0].last in [None, Some(0)] = true\n  Switch[0].last = None\n";
    assert_eq!(last("Switch[0].last in [None, Some(0)]"), expected);
    assert_eq!(last("{ var n = 1; n += 2; n }"), "{ var n = 1; n += 2; n } = 3\n");
    // The check itself keeps no history.
    assert!(last("trace.len()").starts_with("trace.len() = 1\n"));
}

#[test]
fn a_mistake_in_an_expression_is_explained() {
    let model = lamp();
    let error =
        |text: &str| model.evaluate_expression(&[0], text).expect("it is possible")["error"].to_string();
    assert!(error("Switch[0].lid").contains("did you mean `lit`?"));
    assert!(error("true\nexpect false").contains("expected a single expression"));
    for text in ["", "1 +", "(", "1 + true", "self", "await Switch[0].Flip", "{ Switch[0].lit := true }"] {
        assert!(error(text).contains("message"), "{text}");
    }
}

#[test]
fn a_claim_about_settled_worlds_has_the_parts_that_decide_it() {
    let text = "system Late {
      node A { state n: int = 0; on start { yield; n := 1 } }
      invariant done: settled ==> A.n == 2
    }
    check \"late\" Late { under async; holds done; deadlock free }";
    let session = Arc::new(Session::load(&Memory::new().with("a.verdi", text), &["a.verdi".into()]));
    let model = Walkable::new(session, 0).expect("it is right");
    let worlds = |name: &str| model.evaluate_expression(&[0], name).expect("it is possible")["worlds"].take();

    let done: Value = worlds("done");
    assert_eq!(outline(&done[0], 0), "settled ==> A.n == 2 = true\n  settled = false\n");
    let expected = "settled ==> A.n == 2 = false\n  settled = true\n  A.n == 2 = false\n    A.n = 1\n";
    assert_eq!(outline(&done[1], 0), expected);
    assert_eq!(outline(&worlds("deadlock_free")[0], 0), "deadlock_free = true\n");
}

#[test]
fn a_fair_loop_that_violates_liveness_is_recognised() {
    let model = lamp();
    let endings = |path: &[usize]| model.view(path).expect("it is possible")["endings"].clone();
    assert_eq!(endings(&[]), json!([]));
    // Nobody has to give an input, so the run may stay where the lamp is off, but not where it is on.
    assert_eq!(endings(&[0])[0]["loop"], 1);
    assert_eq!(endings(&[0, 0]), json!([]));
    let ending = &endings(&[0, 0, 0, 0])[0];
    assert_eq!((&ending["headline"], &ending["loop"]), (&json!("settles fails"), &json!(2)));
    assert_eq!(
        ending["parts"],
        json!([{ "text": "Switch[0].lit", "truth": [false, false, true, false, true] }])
    );
    assert_eq!(ending["reads"].as_array().map(Vec::len), Some(1));
}

#[test]
fn a_walk_with_clocks_has_times_and_can_be_written_as_a_test() {
    let path = verdi_tests::root().join("examples/failure_detector.verdi");
    let model = Walkable::new(Arc::new(Session::load(&Disk, &[path])), 0).expect("it is right");
    let steps = walk(&model, 3, 12);
    let view = model.view(&steps).expect("every step was possible");
    let last = view["steps"].as_array().and_then(|steps| steps.last()).expect("it has steps");
    assert!(last["at_ms"].as_f64().is_some_and(|at| at > 0.0), "{last}");
    let test = model.test(&steps, None).expect("a test can take these steps");
    assert!(test.contains("\n  clocks(tick: ") && test.contains("\n  tick\n"), "{test}");

    let timeless = lamp().evaluate_expression(&[0], "Switch[0].now").expect("it is possible");
    assert!(timeless["error"].to_string().contains("no time passes"), "{timeless}");
}

#[test]
fn a_run_with_a_shorter_tick_opens_in_a_variant_of_its_check() {
    let text = "system Window {
      node App { state began: Time = now }
      invariant whole: App.now == App.began || App.now >= App.began + 2s
    }
    check \"window\" Window { under async; clocks }";
    let session = Arc::new(Session::load(&Memory::new().with("a.verdi", text), &["a.verdi".into()]));
    let result = check_all(&session, &CheckOptions::default(), &mut SilentReporter).unwrap();
    let report = &result.report.checks[0];

    let (variant, path) = run_of_row(&session, report, &report.rows[0]).expect("the run can be walked");
    assert_eq!((variant.clocks.unwrap().to_string(), path.len()), ("tick=1s".to_owned(), 1));
    assert_eq!(path_of_row(&session, report, &report.rows[0]), None);
}
