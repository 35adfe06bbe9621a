//! Checking and formatting take time in proportion to the size of a program.

use crate::{Folder, verdic};
use std::time::{Duration, Instant};

/// Programs in which the text between `«` and `»` is repeated, with `#` for the number of the repetition.
const SHAPES: &[&str] = &[
    "system S { «message M#\n» node A { «on message M# { send M# to A }\n» } }",
    "system S { message M(n: int); node A { on start { send M(0) to A }\n«on message M(#) {}\n» } }",
    "system S { node A { «input I#; output O#; on input I# { output O# }\n» } }",
    "system S { node A { «state f#: int = 0; proc p#() { f# := f# }; timer t# every 1s; on timeout t# { p#() }\n» } }",
    "type T = «| V#\n»\nfn _f(t: T): int { match t { «V# => #\n» } }",
    "system S { node A {}\n«invariant p#: true\n» }\ncheck \"c\" S { under async\n«holds p#\n» }",
];

/// The shorter time of two runs of a command on a program of some size.
fn time(command: &[&str], shape: &str, size: usize) -> Duration {
    let repeated = |part: &str| (0..size).map(|number| part.replace('#', &number.to_string())).collect();
    let parts = shape.split(['«', '»']).enumerate();
    let text: String =
        parts.map(|(at, part)| if at % 2 == 1 { repeated(part) } else { part.to_owned() }).collect();
    let folder = Folder::new();
    let file = folder.file("large.verdi", text);
    let run = || {
        let started = Instant::now();
        let ended = verdic(&[command, &[&file]].concat());
        assert!(ended.code < 2, "{shape}: {}", ended.err);
        started.elapsed()
    };
    run().min(run())
}

/// A program of 16 times the size takes 16 times as long if the time is linear, and 256 times if it is quadratic.
fn assert_linear(command: &[&str], shape: &str, size: usize) {
    // Another process may slow down one measurement, but not all.
    let is_linear = |_| time(command, shape, size) < time(command, shape, size / 16) * 32;
    assert!((0..3).any(is_linear), "{shape}");
}

#[test]
fn checking_is_linear() {
    SHAPES.iter().for_each(|shape| assert_linear(&["check", "--only-types"], shape, 3000));
}

#[test]
fn formatting_is_linear() {
    for shape in ["«fn f#(): int { # }\n»", "«// line #\n»fn f(): int { 0 }\n"] {
        assert_linear(&["fmt", "--check"], shape, 16_000);
    }
}
