//! Log compaction for the library's `Watched`, whose versions are positions in a growing list of changes.
//!
//! If nothing looks into the past, the store only appends to its log, takes the length as the latest version,
//! and replays the whole log. A counter can then stand for the length, and a replay needs only the last write
//! of each key that exists. The versions are then only raised by 1, copied and compared.
//!
//! Only the program of a search is rewritten. The library, emitted programs and reported runs keep the whole
//! log.

use crate::{
    Ambient, Block, Context, Field, FieldId, FieldRole, FuncId, FunctionBuilder, HIDDEN, KindId, NodeAction,
    Op, Operand, Program, Rvalue, Stmt, StmtKind, Ty, TyId,
};
use std::collections::BTreeSet;

/// The fields of the library's `Change`.
const VERSION: usize = 0;
const KEY: u32 = 1;
const VALUE: u32 = 2;

/// The constructor of an option that has a value.
const SOME: u32 = 1;

/// The program with compacted [logs](Program::change_logs), or `None` if every log is needed.
///
/// Both programs have the same runs, choice by choice, with the same packets and values of properties. The
/// exception is a run in which a log exceeds the limits on fuel or on the size of collections.
pub fn with_compacted_logs(program: &Program) -> Option<Program> {
    let mut compacted: Option<Program> = None;
    for &(kind, log) in &program.change_logs {
        if let Some(next) = compact(compacted.as_ref().unwrap_or(program), kind, log) {
            compacted = Some(next);
        }
    }
    compacted
}

fn compact(original: &Program, kind: KindId, log: FieldId) -> Option<Program> {
    // A property, monitor or constraint would miss the changes that are dropped.
    if is_observed(original, kind, log) {
        return None;
    }

    let dispatch = original.kinds[kind].on_message?;
    let log_ty = original.kinds[kind].fields[log].ty;
    let Ty::List(change_ty) = *original.types.get(log_ty) else { return None };
    let mut program = original.clone();
    remove_idle_handlers(&mut program, dispatch);

    // Watches, caches and informers find a change by its position.
    let reachable = program.with_callees([dispatch]);
    if reachable.iter().any(|func| uses_positions(&program, *func, log_ty)) {
        return None;
    }

    let counter = add_counter(&mut program, kind, log);
    let append = add_append(&mut program, kind, log_ty, change_ty)?;
    for func in reachable {
        let mut body = std::mem::take(&mut program.functions[func].body);
        Rewriter { program: &program, func, log_ty, change_ty, counter, append }.rewrite(&mut body);
        program.functions[func].body = body;
    }
    program.change_logs.retain(|it| *it != (kind, log));
    Some(program)
}

/// Whether code outside the store reads its log.
fn is_observed(program: &Program, kind: KindId, log: FieldId) -> bool {
    program.functions.values().flat_map(|function| function.body.walk()).any(|stmt| {
        let StmtKind::Assign(_, Rvalue::Read(ambient)) = &stmt.kind else { return false };
        matches!(ambient, Ambient::NodeField(_, of, field) if (*of, *field) == (kind, log))
    })
}

/// Removes the handlers of the calls that no code makes. Each handler is a scope that begins by testing the
/// constructor of the request. A request is never a constant.
fn remove_idle_handlers(program: &mut Program, dispatch: FuncId) {
    let mut made = BTreeSet::new();
    for function in program.functions.values() {
        for stmt in function.body.walk() {
            if let StmtKind::Assign(local, Rvalue::Make(tag, _)) = &stmt.kind
                && function.locals[*local].ty == program.special.message
            {
                made.insert(*tag);
            }
        }
    }

    let handlers = program.kinds.values().flat_map(|kind| &kind.handlers);
    let idle: Vec<u32> = handlers.filter_map(|it| it.request).filter(|tag| !made.contains(tag)).collect();
    program.functions[dispatch].body.stmts.retain(|stmt| {
        let StmtKind::Scope(_, handler) = &stmt.kind else { return true };
        let test = handler.stmts.first().map(|first| &first.kind);
        !matches!(test, Some(StmtKind::Assign(_, Rvalue::Is(_, tag))) if idle.contains(tag))
    });
}

/// Whether a function applies an operation to the log other than `len` and `push`.
fn uses_positions(program: &Program, func: FuncId, log_ty: TyId) -> bool {
    program.functions[func].body.walk().any(|stmt| {
        let StmtKind::Assign(_, Rvalue::Op(op, args)) = &stmt.kind else { return false };
        !matches!(op, Op::ListLen | Op::ListPush)
            && args.iter().any(|arg| type_of(program, func, *arg) == log_ty)
    })
}

fn type_of(program: &Program, func: FuncId, operand: Operand) -> TyId {
    match operand {
        Operand::Local(local) => program.functions[func].locals[local].ty,
        Operand::Const(constant) => program.consts[constant].ty,
    }
}

/// Adds the field with the latest version. It is as durable as the log.
fn add_counter(program: &mut Program, kind: KindId, log: FieldId) -> FieldId {
    let log = program.kinds[kind].fields[log].clone();
    let name = format!("{HIDDEN}version");
    let ty = program.special.int;

    let init_name = format!("{}.{name}", program.kinds[kind].name);
    let span = program.functions[log.init].span;
    let mut builder = FunctionBuilder::new(&init_name, Context::Node(kind), &[], Some(ty), span);
    builder.ret(program.int(0));
    let init = builder.finish(program);

    program.kinds[kind].fields.push(Field { name: name.into(), role: FieldRole::Internal, ty, init, ..log })
}

/// Adds the function `(log, change) -> log` that replaces `push`. It drops the earlier change of the same
/// key, and keeps no deletion.
fn add_append(program: &mut Program, kind: KindId, log_ty: TyId, change_ty: TyId) -> Option<FuncId> {
    let fields = &program.types.as_data(change_ty)?.1.ctors[0].fields;
    let key_ty = fields[KEY as usize].1;
    let value_ty = fields[VALUE as usize].1;
    let bool_ty = program.special.bool;

    let name = format!("{}.{HIDDEN}append", program.kinds[kind].name);
    let span = program.functions[program.kinds[kind].inputs].span;
    let params = [("log", log_ty), ("change", change_ty)];
    let mut builder = FunctionBuilder::new(&name, Context::Pure, &params, Some(log_ty), span);
    let log = builder.param(0);
    let change = builder.param(1);
    let kept = builder.local("kept", log_ty);
    let pushed = |item: Operand| Rvalue::Op(Op::ListPush, vec![Operand::Local(kept), item]);

    builder.assign(kept, Rvalue::List(Vec::new()));
    let key = builder.temp(key_ty, Rvalue::Get(change, 0, KEY));
    builder.each("earlier", change_ty, log, |builder, _, earlier| {
        let earlier_key = builder.temp(key_ty, Rvalue::Get(earlier, 0, KEY));
        let differs = builder.op(bool_ty, Op::Ne, &[earlier_key, key]);
        builder.when(differs, |builder| builder.assign(kept, pushed(earlier)));
    });

    let value = builder.temp(value_ty, Rvalue::Get(change, 0, VALUE));
    let is_write = builder.temp(bool_ty, Rvalue::Is(value, SOME));
    builder.when(is_write, |builder| builder.assign(kept, pushed(change)));
    builder.ret(Operand::Local(kept));
    Some(builder.finish(program))
}

/// Makes a function of the store use the counter and the compacted log.
struct Rewriter<'a> {
    program: &'a Program,
    func: FuncId,
    log_ty: TyId,
    change_ty: TyId,
    counter: FieldId,
    append: FuncId,
}

impl Rewriter<'_> {
    fn rewrite(&self, block: &mut Block) {
        let has_type = |operand: Operand, ty: TyId| type_of(self.program, self.func, operand) == ty;
        for mut stmt in std::mem::take(&mut block.stmts) {
            for inner in stmt.blocks_mut() {
                self.rewrite(inner);
            }

            if let StmtKind::Assign(local, value) = &mut stmt.kind {
                match value.clone() {
                    Rvalue::Op(Op::ListLen, args) if has_type(args[0], self.log_ty) => {
                        *value = Rvalue::Read(Ambient::Field(self.counter));
                    }
                    Rvalue::Op(Op::ListPush, args) if has_type(args[0], self.log_ty) => {
                        *value = Rvalue::Call(self.append, args);
                    }
                    // The store appends each change that it makes, and the version is the new length.
                    Rvalue::Make(_, fields) if has_type(Operand::Local(*local), self.change_ty) => {
                        let store = NodeAction::StoreField(self.counter, fields[VERSION]);
                        block.stmts.push(Stmt { span: stmt.span, kind: StmtKind::Node(store) });
                    }
                    _ => {}
                }
            }
            block.stmts.push(stmt);
        }
    }
}
