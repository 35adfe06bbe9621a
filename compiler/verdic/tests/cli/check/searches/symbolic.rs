//! `verdic check --symbolic`.

use crate::{Ended, Folder, counter, verdic};

const TOGETHER: &str = "were explored together";

fn leases(check: &str, more: &[&str]) -> Ended {
    verdic(&[&["check", "tests/suite/large/leases.verdi", "--check", check, "--verbose"], more].concat())
}

/// The verdicts and counts of a report.
fn results(ended: &Ended) -> Vec<&str> {
    ended
        .out
        .lines()
        .take_while(|line| !line.starts_with("  note:") && !line.starts_with("  to repeat:"))
        .collect()
}

#[test]
fn it_takes_over_by_itself_and_has_the_results_of_the_fast_search() {
    let (auto, off) = (leases("a short time", &[]), leases("a short time", &["--symbolic", "off"]));
    assert!(auto.out.contains(TOGETHER) && !off.out.contains(TOGETHER), "{}{}", auto.out, off.out);
    assert!(auto.out.contains("787,492 worlds"), "{}", auto.out);
    assert_eq!((auto.code, results(&auto)), (0, results(&off)));
}

#[test]
fn runs_do_not_depend_on_threads_and_are_as_short_as_those_of_the_fast_search() {
    let folder = Folder::new();
    let run = |more: &[&str]| {
        let report = leases("a short time", &[&["--json"], more].concat()).json();
        report["checks"][1]["trace"].clone()
    };
    let expected = run(&["--workers", "1"]);
    assert!(!expected.is_null());
    assert_eq!(run(&["--workers", "3"]), expected);

    let length = |trace: &serde_json::Value| trace.as_array().map(Vec::len);
    assert_eq!(length(&run(&["--checkpoint", &folder.path("saved")])), length(&expected));
}

#[test]
#[ignore = "long"]
fn it_counts_billions_of_worlds_and_keeps_to_its_limits() {
    let all = leases("a long time", &[]);
    assert!(all.out.contains("3,433,622,053 worlds"), "{}", all.out);
    let stopped = leases("a long time", &["--memory", "32M"]);
    assert!(stopped.out.contains("the memory limit") && stopped.out.contains(TOGETHER), "{}", stopped.out);
    assert_eq!((all.code, stopped.code), (0, 3));
}

#[test]
fn a_check_that_it_does_not_support_says_so() {
    let folder = Folder::new();
    let file = folder.file("counter.verdi", counter("bound input <= 2\nholds low\ndeadlock free"));
    let ended = verdic(&["check", &file, "--symbolic", "on"]);
    assert!(ended.out.contains("`--symbolic on` was not applied"), "{}", ended.out);
    assert_eq!(ended.code, 0);
}
