//! Right programs: the checker accepts them without a warning.

use super::common::{check_text, check_texts, programs};
use verdi_diagnostics::render;

#[test]
fn right_programs_are_accepted_without_a_word() {
    for path in programs(&["examples", "stdlib", "tests/suite/contract", "tests/all/hir/accepted"]) {
        let text = std::fs::read_to_string(&path).expect("an example can be read");
        let checked = check_text(&text);
        let report = render::human(&checked.files, &checked.diagnostics, false);
        assert!(checked.diagnostics.is_empty(), "{}:\n{report}", path.display());
    }
}

#[test]
fn names_are_imported() {
    let shapes =
        "type Shape = Dot | Box(size: int)\nfn area(s: Shape): int { match s { Dot => 0, Box(n) => n * n } }";
    let main = "use \"shapes.verdi\".{Shape, area}\nfn two(): int { area(Box(2)) + area(Shape.Dot) }";
    let checked = check_texts(&[("main.verdi", main), ("shapes.verdi", shapes)]);
    assert!(checked.diagnostics.is_empty(), "{:#?}", checked.diagnostics);
    let hidden = check_texts(&[
        ("main.verdi", "use \"shapes.verdi\".{area}\nfn f(): int {\n  let s = Dot\n  area(s)\n}"),
        ("shapes.verdi", shapes),
    ]);
    assert_eq!(hidden.diagnostics.iter().map(|d| d.code.name()).collect::<Vec<_>>(), ["V0204"]);
}

#[test]
fn checks_of_imported_files_are_not_ours() {
    let lib =
        "system A { node N { } }\ncheck \"theirs\" A { under async }\ntest \"theirs\" for A under async { }";
    let main = "use \"lib.verdi\".{A}\ncheck \"ours\" A { under sync }";
    let checked = check_texts(&[("main.verdi", main), ("lib.verdi", lib)]);
    assert!(checked.diagnostics.is_empty(), "{:#?}", checked.diagnostics);
    assert_eq!(checked.program.checks.iter().map(|check| check.title.as_str()).collect::<Vec<_>>(), ["ours"]);
    assert!(checked.program.tests.is_empty());
}
