//! How the work of checking and formatting grows with the size of a program.
//!
//! Valgrind counts instructions, which do not depend on the load of the machine. It takes seconds to start,
//! so one process reads all programs of a group.
//!
//! A *shape* is a program in which the text between `«` and `»` is repeated. `#` stands for the index of the
//! repetition, `§` for the next index, and `¶` for the number of repetitions.

use std::process::Command;

use crate::{Ended, Folder, verdic};

const CHECK: &[&str] = &["check", "--only-types"];
const FORMAT: &[&str] = &["fmt", "--check"];

/// Eight times the size takes 8 times the work if the growth is linear, and 64 times if it is quadratic.
const LINEAR_RATIO_MAX: u64 = 12;

const DECLARATIONS: &[&str] = &[
    "system S { «message M#\n» node A { «on message M# { send M# to A }\n» } }",
    "system S { message M(n: int); node A { on start { send M(0) to A }\n«on message M(#) {}\n» } }",
    "system S { node A { «input I#; output O#; on input I# { output O# }\n» } }",
    "system S { node A { «state f#: int = 0; proc p#() { f# := f# }; timer t# every 1s; on timeout t# { p#() }\n» } }",
    "type T = «| V#\n»\nfn _f(t: T): int { match t { «V# => #\n» } }",
    "system S { node A {}\n«invariant p#: true\n» }\ncheck \"c\" S { under async\n«holds p#\n» }",
];

const MISSPELT_NAMES: &str =
    "system S { node A { «state field#: int = 0\ninput I#\non input I# { feild# += 1 }\n» } }";

/// They have checks, because only those are lowered and verified.
const BRANCHES: &str =
    "system S { node A { state x: int = 0\ninput I\non input I {\n«if x == # { x += 1 }\n»} } }
check \"c\" S { under async; bound input <= 1 }";
const CALLS: &str = "system S {
node A { state x: int = 0\n«input I#\non input I# { x := await B.C# }\n» }
node B {\n«on call C#: int { # }\n» } }
check \"c\" S { under async; bound input <= 1 }";

const FUNCTIONS: &str = "«fn _f#(x: int): int { x + # }\n»";

const CHAINS: &[&str] = &[
    "«type T# = T§\n»type T¶ = int",
    "«type T#(x: T§)\n»type T¶ = A | B",
    "«fn f#(x: int): int { f§(x) }\n»fn f¶(x: int): int { f0(x) }",
    "system S { node N { state x: int = 0\non start { p0() }\n«proc p#() { p§() }\n»proc p¶() { x := 1 } } }",
    "«network n# extends n§ { }\n»network n¶ extends n0 { }",
    "fn f(x: int): int { match x {\n«# => #,\n»_ => 0 } }",
];

/// Types, patterns and aliases whose expansion is much larger than their text.
const EXPANSIONS: &[&str] = &[
    "fn f(): int {\nlet x0 = 1\n«let x§ = (x#, x#)\n»0\n}",
    "fn f(): int {\nlet x0 = []\n«let x§ = (x#, x#)\n»0\n}",
    "«type T# = (T§, T§)\n»type T¶ = int",
    "fn f(x: («bool, »bool)): int { match x { («true | false, »true) => 1, } }",
    "fn f(): int {\nlet x0 = 1\n«let x§ = [x#]\n»0\n}",
    "«system S# = S§\n»system S¶ = S0",
];

const LONG_LINES: &[&str] = &[
    "fn f(a: int): int { «a+»1 }\n",
    "fn f(a: int): int { «a+» }\n",
    "fn f(a: int): int { [«a,»] }\n",
    "fn f(a: int): int { «x := 1; » }\n",
    "fn f(a: int): int { let s = \"«x»\" }\n",
    "//«x»",
    "fn f(a: int): int { «x y; » }\n",
    "«(»",
    "«}»",
    "«{)»",
    "«[(»«))»",
    "«\"»",
    "«@ »",
    "«\0»",
    "fn f(a: int): int { «count(a + » }\n",
    "«a<»",
    "«type T = int; »",
];

fn expand(shape: &str, size: usize) -> String {
    let mut text = String::new();
    for (position, part) in shape.split(['«', '»']).enumerate() {
        if position % 2 == 1 {
            for index in 0..size {
                text.push_str(&part.replace('#', &index.to_string()).replace('§', &(index + 1).to_string()));
            }
        } else {
            text.push_str(&part.replace('¶', &size.to_string()));
        }
    }
    text
}

/// Counts the instructions of a command on programs of one size. Its exit code may be at most `code_max`.
fn count_instructions(command: &[&str], shapes: &[&str], size: usize, code_max: i32) -> u64 {
    let folder = Folder::new();
    let mut valgrind = Command::new("valgrind");
    valgrind.args(["--quiet", "--tool=callgrind"]);
    valgrind.arg(format!("--callgrind-out-file={}", folder.path("profile")));
    valgrind.arg(env!("CARGO_BIN_EXE_verdic")).args(command);
    for (index, shape) in shapes.iter().enumerate() {
        valgrind.arg(folder.file(&format!("shape_{index}.verdi"), expand(shape, size)));
    }

    let ended = Ended::from(valgrind.output().expect("valgrind is installed"));
    assert!(ended.code <= code_max, "{}", ended.err);
    assert!(ended.code < 2 || ended.err.contains("V0"), "no program was read: {}", ended.err);

    let profile = folder.read("profile");
    let total = profile.lines().find_map(|line| line.strip_prefix("summary: "));
    total.expect("a profile has a summary").parse().expect("it is a number")
}

#[track_caller]
fn assert_ratio([small, large]: [u64; 2], ratio_max: u64) {
    assert!(
        large < small * ratio_max,
        "{small} instructions grow to {large}, over {ratio_max} times as many"
    );
}

#[test]
#[ignore = "long: needs valgrind"]
fn checking_is_linear() {
    let counts = [200, 1600].map(|size| count_instructions(CHECK, DECLARATIONS, size, 0));
    assert_ratio(counts, LINEAR_RATIO_MAX);
}

#[test]
#[ignore = "long: needs valgrind"]
fn branches_calls_and_functions_are_linear() {
    for (shape, small) in [(BRANCHES, 1000), (CALLS, 300), (FUNCTIONS, 1000)] {
        let counts = [small, 8 * small].map(|size| count_instructions(CHECK, &[shape], size, 0));
        assert_ratio(counts, LINEAR_RATIO_MAX);
    }
}

#[test]
#[ignore = "long: needs valgrind"]
fn suggesting_names_is_linear() {
    let counts = [200, 1600].map(|size| count_instructions(CHECK, &[MISSPELT_NAMES], size, 2));
    assert_ratio(counts, LINEAR_RATIO_MAX);
}

#[test]
fn only_the_first_errors_have_suggestions() {
    let folder = Folder::new();
    let file = folder.file("typos.verdi", expand(MISSPELT_NAMES, 150));
    let report = verdic(&["check", "--only-types", "--json", &file]).json();

    let diagnostics = report["diagnostics"].as_array().expect("it is a list");
    let with_suggestion = diagnostics.iter().filter(|it| it.to_string().contains("did you mean"));
    assert_eq!((diagnostics.len(), with_suggestion.count()), (150, 100));
}

#[test]
#[ignore = "long: needs valgrind"]
fn formatting_is_linear() {
    let shapes = ["«fn f#(): int { # }\n»", "«// line #\n»fn f(): int { 0 }\n"];
    let counts = [500, 4000].map(|size| count_instructions(FORMAT, &shapes, size, 1));
    assert_ratio(counts, LINEAR_RATIO_MAX);
}

#[test]
#[ignore = "long: needs valgrind"]
fn parsing_long_lines_is_linear() {
    let counts = [1000, 8000].map(|size| count_instructions(FORMAT, LONG_LINES, size, 2));
    assert_ratio(counts, LINEAR_RATIO_MAX);
}

#[test]
#[ignore = "long: needs valgrind"]
fn reporting_errors_in_long_texts_is_linear() {
    let one_line = "«x» @ ".repeat(100);
    let many_lines = "«\n»@".repeat(100);
    let shapes = [one_line.as_str(), many_lines.as_str()];

    let counts = [500, 4000].map(|size| count_instructions(FORMAT, &shapes, size, 2));
    assert_ratio(counts, LINEAR_RATIO_MAX);
}

/// A part of this work grows faster than the chain: the ratio is about 21.
#[test]
#[ignore = "long: needs valgrind"]
fn chains_of_declarations_stay_cheap() {
    let counts = [100, 800].map(|size| count_instructions(CHECK, CHAINS, size, 2));
    assert_ratio(counts, 32);
}

#[test]
#[ignore = "long: needs valgrind"]
fn expansions_are_not_exponential() {
    let counts = [30, 60].map(|size| count_instructions(CHECK, EXPANSIONS, size, 2));
    assert_ratio(counts, 8);
}
