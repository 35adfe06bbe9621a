//! `verdic check --reduce` with clients that only send requests.

use crate::{Folder, verdic};

const NOTE: &str = "inputs that only send requests were given at the start";

/// Three clients that each add twice to a sum. The arguments are further declarations of a client, and further clauses of the check.
fn program(client: &str, clauses: &str) -> String {
    format!(
        "system Sum {{
          message Add(amount: int) | Added
          node Server {{
            state sum: int = 0
            on message Add(amount) from c {{ sum := sum + amount; send Added to c }}
          }}
          node Client[3] {{
            input Ask(much: bool)
            state left: int = 2
            state answers: int = 0
            on input Ask(much) when left > 0 {{
              left := left - 1
              send Add(if much {{ 2 }} else {{ 1 }}) to Server
            }}
            {client}
            on message Added {{ answers := answers + 1 }}
          }}
          invariant small: Server.sum <= 12
          invariant empty: Server.sum == 0
        }}
        check \"sum\" Sum {{
          under async
          {clauses}
        }}"
    )
}

/// The report of a check that is as expected, and the number of its worlds.
fn check(text: &str, flags: &[&str]) -> (String, u64) {
    let folder = Folder::new();
    let ran = verdic(&[&["check", &folder.file("sum.verdi", text)], flags].concat());
    assert_eq!(ran.code, 0, "{}{}", ran.out, ran.err);
    let worlds = ran
        .out
        .lines()
        .find_map(|line| line.trim().split_once(" worlds · ")?.0.replace(',', "").parse().ok());
    (ran.out.clone(), worlds.expect("worlds are counted"))
}

#[test]
fn requests_are_sent_first_and_counterexamples_stay_shortest() {
    let text = program("", "holds small; violates empty; reaches full: Server.sum == 12");
    let ((reduced, fewer), (plain, all)) =
        (check(&text, &["--reduce"]), check(&text, &["--collapse", "auto", "--symmetry", "auto"]));
    assert!(reduced.contains(NOTE) && !plain.contains(NOTE), "{reduced}{plain}");
    assert!(fewer < all, "{fewer} of {all}");
    for steps in ["in 2 steps", "in 12 steps"] {
        assert!(reduced.contains(steps) && plain.contains(steps), "{reduced}{plain}");
    }
}

#[test]
fn an_input_that_depends_on_anything_is_given_in_every_world() {
    for (client, clauses) in [
        ("on message Added when left == 2 { }", "holds small"),
        ("on message Added when answers == 3 { left := 1 }", "holds small"),
        ("input Forget; on input Forget { answers := 0 }", "holds small; bound input <= 2 per node"),
        ("", "holds small; reaches idle: forall c in Client: c.left == 2"),
        ("", "holds small; constraint Server.sum < 3"),
        ("", "holds small; bound depth <= 6"),
        ("", "violates empty"),
    ] {
        let (report, _) = check(&program(client, clauses), &["--reduce"]);
        assert!(!report.contains(NOTE), "{client} {clauses}: {report}");
    }
}

#[test]
fn inputs_that_go_round_in_a_circle_hide_nothing() {
    let toggle = "input Turn; state is_up: bool = false; on input Turn { is_up := !is_up }";
    let (report, _) = check(&program(toggle, "holds small; violates empty"), &["--reduce"]);
    assert!(report.contains(NOTE) && report.contains("in 2 steps"), "{report}");
}

#[test]
fn requests_without_end_get_no_head_start() {
    let endless = "input Pester; on input Pester { send Add(13) to Server }";
    let folder = Folder::new();
    let ran = verdic(&["check", &folder.file("sum.verdi", program(endless, "holds small")), "--reduce"]);
    assert_eq!(ran.code, 1, "{}{}", ran.out, ran.err);
    assert!(ran.out.contains("in 2 steps") && !ran.out.contains(NOTE), "{}", ran.out);
}
