//! What a tracer learns about a call.

use crate::interp::support::{NoEnv, ints, span};
use verdi_core::*;
use verdi_interp::{Interp, Tracer};
use verdi_machine::Engine;

#[derive(Default)]
struct Traced(Vec<String>);

impl Tracer for Traced {
    fn ran(&mut self, func: FuncId, stmt: u32) {
        self.0.push(format!("{func} {stmt}"));
    }

    fn entered(&mut self, func: FuncId, stmt: u32) {
        self.0.push(format!("{func} {stmt} entered"));
    }
}

/// The statements are: 0 a loop with 1 a scope, 2 a test, 3 a branch with 4 and 5, and 6 a call; then 7 the return.
#[test]
fn statements_are_identified_by_their_position() {
    let mut program = Program::empty("test");
    let (int, bool) = (program.special.int, program.special.bool);
    let mut f = FunctionBuilder::new("helper", Context::Pure, &[], None, span());
    f.stmt(StmtKind::Return(None));
    let helper = f.finish(&mut program);
    let list = program.types.intern(Ty::List(int));
    let (items, one) = (program.constant(list, ints(&[1, 2])), program.int(1));
    let mut f = FunctionBuilder::new("main", Context::Pure, &[], None, span());
    f.each("x", int, items, |f, _, x| {
        f.scope(|f, end| {
            let first = f.op(bool, Op::Eq, &[x, one]);
            f.branch(
                first,
                |f| f.stmt(StmtKind::Leave(end)),
                |f| f.stmt(StmtKind::Assert(first, "no".into())),
            );
            f.stmt(StmtKind::Call(helper, Vec::new()));
        });
    });
    f.stmt(StmtKind::Return(None));
    let main = f.finish(&mut program);
    let interp = Interp::new(program);
    let mut traced = Traced::default();
    let result = interp.call_traced(main, &[], &mut NoEnv, &mut traced);
    assert!(result.is_err(), "the second element is not one");
    let expected = [
        "fn1 0",
        "fn1 0 entered",
        "fn1 2",
        "fn1 3",
        "fn1 3 entered",
        "fn1 4",
        "fn1 0 entered",
        "fn1 2",
        "fn1 3",
        "fn1 5",
    ];
    assert_eq!(traced.0, expected);
    assert_eq!(result, interp.call(main, &[], &mut NoEnv), "tracing changes nothing");
}
