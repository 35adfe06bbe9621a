//! `refines` and `linearizable as`: how events are matched, and what becomes of runtime errors.

use crate::{Folder, verdic};

/// The codes of the errors, and the verdict of each row.
fn results(text: &str) -> Vec<String> {
    let folder = Folder::new();
    let report = verdic(&["check", &folder.file("a.verdi", text), "--json"]).json();
    let list = |name: &str| report[name].as_array().expect("a report has this list").iter();
    let text = |value: &serde_json::Value| value.as_str().unwrap_or_default().to_owned();

    let errors = list("diagnostics").filter(|it| it["severity"] == "error").map(|it| text(&it["code"]));
    errors.chain(list("checks").map(|row| text(&row["verdict"]))).collect()
}

/// The results of both claims for a design with some declarations, whose handler gives an answer.
fn compare(declarations: &str, input: &str, output: &str, answer: &str) -> Vec<String> {
    results(&format!(
        "system Spec {{
           type Count = Empty | Counted(free: int, held: int)
           node Shelf {{
             input Split(all: int, taken: int)
             output Stock(free: int, held: int, counts: Set<Count>)
             on input Split(all, taken) {{
               output Stock(all - taken, taken, set[Empty, Counted(all - taken, taken), Counted(0, 9)])
             }}
           }}
         }}
         system Design {{
           {declarations}
           node Bay {{
             input Split({input})
             output Stock({output})
             on input Split(taken, all) {{ output Stock({answer}) }}
           }}
         }}
         check \"steps\" Design {{
           under async; domain Split.all = [3]; domain Split.taken = [1]; refines Spec under async by {{}}
         }}
         check \"answers\" Design {{
           under async; domain Split.all = [3]; domain Split.taken = [1]; linearizable as Spec
         }}"
    ))
}

const COUNT: &str = "type Count = Counted(held: int, free: int) | Empty";
const SPLIT: &str = "taken: int, all: int";
const STOCK: &str = "counts: Set<Count>, held: int, free: int";
const COUNTS: &str = "set[Empty, Counted(taken, all - taken), Counted(9, 0)]";

#[test]
fn fields_and_constructors_are_matched_by_name() {
    assert_eq!(compare(COUNT, SPLIT, STOCK, &format!("{COUNTS}, taken, all - taken")), ["bounded"; 2]);

    let swapped_inside = COUNTS.replace("taken, all - taken", "all - taken, taken");
    for wrong in [format!("{COUNTS}, all - taken, taken"), format!("{swapped_inside}, taken, all - taken")] {
        assert_eq!(compare(COUNT, SPLIT, STOCK, &wrong), ["violated"; 2], "{wrong}");
    }
}

#[test]
fn fields_with_other_names_are_matched_unless_they_could_be_confused() {
    let answer = format!("{COUNTS}, taken, all - taken");
    assert_eq!(compare(COUNT, SPLIT, &STOCK.replace("held", "sold"), &answer), ["bounded"; 2]);
    assert_eq!(
        compare(COUNT, SPLIT, "counts: Set<Count>, sold: int, left: int", &answer),
        ["V0533", "V0729"]
    );
}

/// A counter whose second step is wrong, with more code in its handler, a mapping, and a claim.
fn counter(code: &str, mapped: &str, claim: &str) -> String {
    format!(
        "system Spec {{ node Count {{ input Up; state n: int = 0; on input Up {{ n += 1 }} }} }}
         system Design {{
           node Count {{
             input Up | Poke
             state n: int = 0
             on input Up {{ n += n + 1 }}
             on input Poke {{ {code} }}
           }}
         }}
         check \"counter\" Design {{ under async; {claim} Spec under async by {{ Count.n = {mapped} }} }}"
    )
}

#[test]
fn a_refinement_reports_the_runtime_error_that_it_meets() {
    let asserts = "assert n > 0";
    assert_eq!(results(&counter(asserts, "Count.n", "violates refines")), ["violated"; 2]);
    assert_eq!(
        results(&counter(asserts, "Count.n", "bound input <= 1; refines")),
        ["inconclusive", "violated"]
    );

    let expected = counter(asserts, "Count.n", "bound input <= 2; violates no_fault; violates refines");
    assert_eq!(results(&expected), ["violated"; 2]);
}

#[test]
fn an_error_of_the_mapping_has_a_place_and_a_run_that_replays() {
    for (mapped, steps) in [("[0][Count.n]", "in 1 step"), ("1 / Count.n", "in 0 steps")] {
        let folder = Folder::new();
        let file = folder.file("a.verdi", counter("", mapped, "refines"));
        let trace = folder.file("run.json", "");

        for flags in [&["--out", &trace, "--format", "json"][..], &["--replay", &trace]] {
            let ended = verdic(&[&["check", &file, "--width", "200"], flags].concat());
            assert_eq!(ended.code, 1, "{}{}", ended.out, ended.err);
            for phrase in
                ["no_fault", steps, "the refinement mapping has a runtime error here", "a.verdi:10:"]
            {
                assert!(ended.out.contains(phrase), "{phrase}: {}", ended.out);
            }
        }
    }
}
