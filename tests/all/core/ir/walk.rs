use crate::core::ir::sample::span;
use verdi_core::*;

/// A function of asserts, each with its position in the text as its reason.
fn numbered() -> (Program, FuncId) {
    let mut program = Program::empty("test");
    let (int, yes) = (program.special.int, program.bool(true));
    let list = program.types.intern(Ty::List(int));
    let none = program.constant(list, Value::list(vec![]));
    let mut f = FunctionBuilder::new("main", Context::Pure, &[], None, span());
    let note = |f: &mut FunctionBuilder, text: &str| f.stmt(StmtKind::Assert(yes, text.into()));
    note(&mut f, "0");
    f.branch(
        yes,
        |f| {
            note(f, "1");
            f.scope(|f, _| note(f, "2"));
            note(f, "3");
        },
        |f| note(f, "4"),
    );
    f.each("x", int, none, |f, _, _| note(f, "5"));
    note(&mut f, "6");
    let func = f.finish(&mut program);
    (program, func)
}

#[test]
fn a_walk_visits_every_statement_in_the_order_of_the_text() {
    let (program, func) = numbered();
    let body = &program.functions[func].body;
    let reasons = body.walk().filter_map(|stmt| match &stmt.kind {
        StmtKind::Assert(_, reason) => Some(reason.as_str()),
        _ => None,
    });
    assert_eq!(reasons.collect::<String>(), "0123456");
    assert_eq!(body.walk().count(), 7 + 3, "the branch, the scope and the loop come too");
}
