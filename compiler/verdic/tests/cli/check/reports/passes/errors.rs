use super::check;
use crate::Folder;

/// A gauge whose third step runs `last`.
fn gauge(last: &str, claims: &str) -> String {
    format!(
        "system Gauge {{
           node Needle {{ input Rise; state n: int = 0; on input Rise {{ if n == 2 {{ {last} }} else {{ n += 1 }} }} }}
           {claims}
         }}
         check \"gauge\" Gauge {{ under async }}"
    )
}

const LOW: &str = "invariant low: Needle.n < 3";
const HUGE: &str = "n := (0..n * 9000000).len()";

#[test]
fn an_invariant_holds_only_up_to_a_runtime_error() {
    for engine in ["jit", "interp"] {
        let report = check(&gauge("assert n < 2; n := 3", LOW), &["--engine", engine]);
        assert_eq!(report.verdicts(), ["bounded", "violated"]);
        report.assert_says("holds up to a runtime error");
    }
    check(&gauge("assert n < 2", LOW), &["--ladder"]).assert_says("a runtime error");
}

#[test]
fn an_error_of_another_property_hides_no_world() {
    let report = check(&gauge("", &format!("{LOW}\n invariant odd: 1 / Needle.n < 9")), &[]);
    assert_eq!(report.verdicts(), ["exhaustive", "inconclusive", "violated"]);
}

#[test]
fn liveness_is_undecided_only_if_an_error_comes_before_its_goal() {
    let claims = "liveness early: eventually Needle.n == 1\n liveness late: eventually Needle.n == 3";
    assert_eq!(
        check(&gauge("assert n < 2", claims), &[]).verdicts(),
        ["bounded", "inconclusive", "violated"]
    );
}

#[test]
fn an_error_in_one_initial_world_leaves_passes_undecided() {
    let text = gauge("", &format!("{LOW}\n invariant flat: Needle.n < 2"));
    let text = text.replace("int = 0;", "int in 0..2; on start { assert n > 0 };");
    assert_eq!(check(&text, &[]).verdicts(), ["inconclusive", "violated", "violated"]);
}

#[test]
fn a_limit_of_the_checker_counts_even_after_an_earlier_error() {
    let text = gauge(HUGE, LOW).replace("input Rise;", "input Rise | Drop; on input Drop { assert n > 0 };");
    for engine in ["jit", "interp"] {
        let report = check(&text, &["--engine", engine]);
        assert_eq!(report.verdicts(), ["inconclusive", "violated"]);
        report.assert_says("the checker's limit on");
    }
}

#[test]
fn a_checkpoint_remembers_a_limit_of_the_checker() {
    let text = format!(
        "system Long {{
           node Needle {{
             input Rise | Drop
             state n: int = 0
             on input Rise when n < 3000 {{ n += 1 }}
             on input Drop {{ assert n > 0; if n == 2 {{ {HUGE} }} }}
           }}
           invariant up: Needle.n >= 0
         }}
         check \"long\" Long {{ under async }}"
    );
    let folder = Folder::new();
    let saved = folder.path("saved");
    check(&text, &["--checkpoint", &saved, "--max-worlds", "500"]).assert_says("--resume");
    check(&text, &["--resume", &saved]).assert_says("the checker's limit on");
}
