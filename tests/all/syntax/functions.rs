//! Errors and formatting of function types, function literals and `let … else`.

use verdi_diagnostics::{Diagnostic, FileId};

fn errors(text: &str) -> Vec<Diagnostic> {
    verdi_syntax::parse(FileId(0), text).diagnostics
}

fn body(statement: &str) -> String {
    format!("fn f(): int {{\n  {statement}\n  1\n}}\n")
}

#[test]
fn each_mistake_has_one_message() {
    for (statement, message) in [
        ("g(fn(x): int { x })", "does not declare its result type"),
        ("g(fn(x) => x + 1)", "expected the body of this function"),
        ("g(fn(x) x + 1)", "expected the body of this function"),
        ("g(fn { 1 })", "expected parameters"),
        ("g(fn take(x) { x })", "must start with a capital letter"),
        ("g(fn(x) {\n    let = x\n    x\n  })", "expected a pattern"),
        ("g(fn(x) {\n    x\n  }", "this `(` is never closed"),
        ("fn := 1", "`fn` is a keyword"),
        ("fn g(x: int): int { x }", "cannot be declared inside a body"),
        ("fn g<T>(x: T): T { x }", "cannot be declared inside a body"),
        ("let g: fn(int) = h", "needs a result type"),
        ("let g: fn(x: int): int = h", "have no names"),
        ("if g(fn(x) { x }) return 1", "the body of this `if`"),
        ("let [x] = if a { b } else { c } else { return 0 }", "needs parentheses"),
        ("let [x] = match a { _ => b } else { return 0 }", "needs parentheses"),
        ("let [x] = a else return 0", "the body of this `else`"),
        ("var x = a else { return 0 }", "does not belong to an `if`"),
        ("if a { b }; else { c }", "does not belong to an `if`"),
        ("let else = 1", "`else`"),
    ] {
        let found = errors(&body(statement));
        assert!(found.len() == 1 && found[0].message.contains(message), "{statement}\n{found:?}");
    }
}

#[test]
fn fixes_give_the_intended_text() {
    for (wrong, right) in [
        ("g(fn(x): Set<int> { x })", "g(fn(x) { x })"),
        ("g(fn(x) -> int { x })", "g(fn(x) { x })"),
        ("let g: fn(int) -> bool = h", "let g: fn(int): bool = h"),
        ("let x = a if c else b", "let x = if c { a } else { b }"),
    ] {
        let mut text = body(wrong);
        let found = errors(&text);
        assert_eq!(found.len(), 1, "{wrong}\n{found:?}");

        let fix = found[0].fix.as_ref().unwrap();
        text.replace_range(fix.span.start as usize..fix.span.end as usize, &fix.text);
        assert_eq!(verdi_syntax::format(&text).unwrap(), body(right));
    }
}

const FORMATTED: &str = "node Web(unique: fn(K, V): Set<K> = fn(_, _) { set[] }) {
  on input Buy when any(fn(x) {
    x > 1
  }) {
    let Some(_) = await Redis.Eval(fn Reserve(entries) {
      let sold = entries.len()
      ([], Some(sold))
    }) else { return }
    let [first] = items
      else { return }
    each(
      items,
      fn(item: List<int>) {
        -item[0]
      },
    )
  }
}
";

#[test]
fn the_formatter_restores_indentation_and_spaces() {
    let flat: Vec<&str> = FORMATTED.lines().map(str::trim).collect();
    let untidy = flat.join("\n").replace("fn(", "fn ( ").replace(") else {", ")else{");
    assert_eq!(verdi_syntax::format(&untidy).unwrap(), FORMATTED);
    assert_eq!(verdi_syntax::format(FORMATTED).unwrap(), FORMATTED);
}

#[test]
fn the_parameters_of_a_literal_are_not_free_names() {
    assert_eq!(verdi_syntax::free_names("f(fn(x: int, (y, _)) { x + y + z }, w)"), ["f", "z", "w"]);
}
