//! Programs that are extremely deep, or grow extremely. The checker must come to an end and not panic.

use super::common::check_text;

/// Programs with the deepest nesting that the parser accepts, for each construct that can be nested.
fn deep_programs(depth: usize) -> Vec<String> {
    let nest = |open: &str, inner: &str, close: &str| open.repeat(depth) + inner + &close.repeat(depth);
    let function = |body: String| format!("fn f(x: int): int {{\n{body}\n}}\n");
    vec![
        function(nest("(1 + ", "x", ")")),
        function(nest("-", "x", "")),
        function(nest("max(1, ", "x", ")")),
        function(nest("if x == 0 { 1 } else { ", "x", " }")),
        function(nest("{ let y = 1; ", "x", " }")),
        function(nest("match x { 0 => 1, _ => ", "x", " }")),
        function(nest("[", "x", "]") + &"[0]".repeat(depth)),
        function(nest("sum(", "x", " for y in [x])")),
        function("x".to_string() + &".index".repeat(depth)),
        function(nest("if let Some(x) = Some(", "x", ") { x } else { 0 }")),
        function("let y = ".to_string() + &nest("Some(", "x", ")") + "\nx"),
        function("let y = x is ".to_string() + &nest("Some(", "x", ")") + "\nx"),
        function("let ".to_string() + &nest("(", "x", ", _)") + " = x\nx"),
        format!("fn f(x: {}): int {{ 0 }}", nest("List<", "int", ">")),
        format!(
            "system S {{ node N {{ on start {{\n{}\n}} }} }}",
            nest("for x in [1] { ", "send 1 to self", " }")
        ),
        format!("system S {{ node N {{ }} invariant i: {} }}", nest("forall n in N: ", "true", "")),
        format!("system S {{ node N {{ }} invariant i: {} }}", nest("!(true && ", "true", ")")),
    ]
}

#[test]
fn deep_programs_do_not_overflow_the_stack() {
    for depth in [20, 60, 95, 190, 400] {
        deep_programs(depth).iter().for_each(|text| drop(check_text(text)));
    }
}

/// Small programs that need a lot of work, such as types whose size doubles with every line.
#[test]
fn growing_programs_come_to_an_end() {
    let lines =
        |count: usize, line: &dyn Fn(usize) -> String| (0..count).map(line).collect::<Vec<_>>().join("\n");
    let doubling = lines(60, &|i| format!("let x{} = (x{i}, x{i})", i + 1));
    let nested = lines(300, &|i| format!("let x{} = [x{i}]", i + 1));
    let programs = [
        format!("fn f(): int {{\nlet x0 = 1\n{doubling}\n0\n}}"),
        format!("fn f(): int {{\nlet x0 = []\n{doubling}\n0\n}}"),
        format!("fn f(): int {{\nlet x0 = 1\n{nested}\n0\n}}"),
        lines(3000, &|i| format!("type T{i} = T{}", i + 1)) + "\ntype T3000 = int",
        lines(3000, &|i| format!("type T{i}(x: T{})", i + 1)) + "\ntype T3000 = A | B",
        lines(40, &|i| format!("type T{i} = (T{n}, T{n})", n = i + 1)) + "\ntype T40 = int",
        lines(3000, &|i| format!("fn f{i}(x: int): int {{ f{}(x) }}", i + 1))
            + "\nfn f3000(x: int): int { f0(x) }",
        format!(
            "system S {{ node N {{ state x: int = 0\n on start {{ p0() }}\n{}\nproc p1500() {{ x := 1 }} }} }}",
            lines(1500, &|i| format!("proc p{i}() {{ p{}() }}", i + 1))
        ),
        lines(500, &|i| format!("network n{i} extends n{} {{ }}", i + 1)) + "\nnetwork n500 extends n0 { }",
        lines(500, &|i| format!("system S{i} = S{}", i + 1)) + "\nsystem S500 = S0",
        format!("fn f(x: int): int {{ match x {{\n{}\n_ => 0 }} }}", lines(800, &|i| format!("{i} => {i},"))),
        format!(
            "fn f(x: ({}bool)): int {{ match x {{ ({}true) => 1, }} }}",
            "bool, ".repeat(30),
            "true | false, ".repeat(30)
        ),
    ];
    for program in &programs {
        check_text(program);
    }
}
