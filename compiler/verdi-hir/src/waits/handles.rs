//! Fresh handles, such as the transactions of `Database`: no request with an old handle reaches a new one.
//!
//! A node *issues* handles with its proc [`FRESH_HANDLE`], which counts. A loop of transactions would then
//! have no end of worlds. So where tickets are released, the proc is replaced, and numbers are used again.
//! Three things may still have an old number:
//!
//! - **The node itself.** It passes these numbers to the proc.
//! - **Requests that nobody waits for.** Their transaction has ended, so they would have no effect. The step
//!   that issues the number takes them out of the network; see [`verdi_core::Calls::statements`].
//! - **The client.** Most clients drop a handle when they end it. Any other client picks a *tag* for each new
//!   handle: the lowest that none of its handles has. The tag is the remainder of the handle's number. A
//!   ticket has the tag of its call, so a request that is awaited keeps its tag in use.
//!
//! If handles can reach a third node, a ghost field or a monitor, the proc stays as it is.

use super::rest::{Locals, change_exprs};
use super::{Rewriter, Shared, send};
use crate::build::{self, block_with, ctor_pattern, fresh, get, int, named, op, pair, wildcard};
use crate::check::subst;
use crate::hir::{
    Arm, Clauses, Code, CtorRef, Durability, Expr, ExprKind, FoldKind, KindId, Members, Pattern, PatternKind,
    ProcId, Program, Span, Stmt, Ty, TypeDef, TypeId, Variant, WaitFor, Written,
};
use crate::known::services::{ENDS_OF_TRANSACTIONS, FRESH_HANDLE, TRANSACTION_FIELDS};
use crate::visit::{TreeNode, preorder};
use cranelift_entity::PrimaryMap;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{CtorRole, HANDLE_TICKET, Op, TICKET_TAG};

/// More tags than a client can hold in any search or run. The last one is for handles that nobody waits for.
const TAGS: i64 = 1_000_000;

/// The position of the tag in a ticket.
const TAG_FIELD: u32 = 2;

/// When the number of a handle is used again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reuse {
    Never,
    /// As soon as its node is done with it.
    AtOnce,
    /// When its client is done with it too.
    ByTags,
}

/// The handles of a system.
pub(super) struct Handles {
    reuse: Reuse,
    types: Vec<Ty>,
    /// The calls that answer with a fresh handle, each with the proc that makes it.
    issuing: BTreeMap<u32, ProcId>,
    /// The calls whose first argument is a handle.
    taking: BTreeSet<u32>,
    /// The program's data types, if there are tags to look for.
    definitions: PrimaryMap<TypeId, TypeDef>,
}

impl Handles {
    /// `written` has the places of the first rewriting, if tickets are `released`.
    pub(super) fn of(program: &Program, written: &Written, released: bool) -> Self {
        let members = &written.members;
        let mut handles = Self {
            reuse: Reuse::Never,
            types: Vec::new(),
            issuing: BTreeMap::new(),
            taking: BTreeSet::new(),
            definitions: PrimaryMap::new(),
        };

        for (id, kind) in &members.kinds {
            let mut procs = kind.procs.keys();
            let Some(proc) = procs.find(|it| issues_handles(program, members, id, *it)) else { continue };
            let ty = kind.procs[proc].result.clone();
            for (at, call) in (0..).zip(&members.calls).filter(|(_, call)| call.kind == id) {
                if call.result == ty && calls_proc(&call.code, proc) {
                    handles.issuing.insert(at, proc);
                } else if call.request.fields.first().map(|(_, ty)| ty) == ty.as_ref() {
                    handles.taking.insert(at);
                }
            }
            handles.types.extend(ty);
        }

        if released && !handles.issuing.is_empty() && !handles.are_shared(program, members) {
            handles.reuse = Reuse::AtOnce;
            if handles.may_outlast_their_ends(program, written) {
                handles.reuse = Reuse::ByTags;
                handles.definitions.clone_from(&program.types);
            }
        }
        handles
    }

    fn are_in(&self, definitions: &PrimaryMap<TypeId, TypeDef>, ty: &Ty) -> bool {
        let in_fields = |id: &TypeId| {
            let mut fields = definitions[*id].ctors.iter().flat_map(|ctor| &ctor.fields);
            fields.any(|(_, ty)| self.are_in(definitions, ty))
        };
        self.types.contains(ty)
            || matches!(ty, Ty::Data(id, _) if in_fields(id))
            || ty.parts().any(|part| self.are_in(definitions, part))
    }

    /// Whether a handle can leave its client in another way than as the first argument of a call. Ghost
    /// fields and monitors count as outside, because they must not decide which handle comes next.
    fn are_shared(&self, program: &Program, members: &Members) -> bool {
        let events = members.messages.iter().chain(&members.inputs).chain(&members.outputs);
        let mut sent: Vec<&Ty> = events.flat_map(|event| &event.fields).map(|(_, ty)| ty).collect();
        for (at, call) in (0..).zip(&members.calls) {
            let fields = call.request.fields.iter().skip(usize::from(self.taking.contains(&at)));
            sent.extend(fields.map(|(_, ty)| ty));
            sent.extend(call.result.as_ref().filter(|_| !self.issuing.contains_key(&at)));
        }

        let fields = members.kinds.values().flat_map(|kind| kind.fields.values());
        sent.extend(fields.filter(|it| it.durability == Durability::Ghost).map(|it| &it.ty));
        sent.extend(members.monitors.iter().flat_map(|monitor| monitor.fields.values()).map(|it| &it.ty));
        sent.into_iter().any(|ty| self.are_in(&program.types, ty))
    }

    /// Whether a client may have a handle that the issuing node has forgotten.
    fn may_outlast_their_ends(&self, program: &Program, Written { members, places, .. }: &Written) -> bool {
        let has_handle = |ty: &Ty| self.are_in(&program.types, ty);
        let ends = |call: u32| {
            self.taking.contains(&call)
                && ENDS_OF_TRANSACTIONS.contains(&members.calls[call as usize].request.name.as_str())
        };

        let mut kept = places.0.iter().filter(|place| matches!(place.until, WaitFor::Answer(it) if ends(it)));
        let mut may_outlast = kept.any(|place| place.variables.iter().any(|it| has_handle(&it.ty)));

        let issues = |id: KindId| self.issuing.keys().any(|call| members.calls[*call as usize].kind == id);
        for (id, kind) in members.kinds.iter().filter(|(id, _)| !issues(*id)) {
            may_outlast |= kind.fields.values().any(|field| has_handle(&field.ty));
            for (proc, _) in members.spawned_procs(id) {
                may_outlast |= proc.code.params.iter().any(|param| has_handle(&proc.code.locals[*param].ty));
            }

            // The node takes back the handles of a client that may stop waiting for these calls.
            for wait in members.waits_of(id) {
                may_outlast |= match wait.until {
                    WaitFor::Answer(_) if wait.timeout_us.is_none() => false,
                    WaitFor::Answer(call) | WaitFor::Answers(call, _) => {
                        ends(call) || self.issuing.contains_key(&call)
                    }
                    WaitFor::Proc(_) | WaitFor::Condition | WaitFor::Step => false,
                };
            }
        }
        may_outlast
    }

    /// The tags of the handles in a value, as a set. `None` if its type has no handles.
    fn tags_in(&self, value: &Expr, locals: &mut Locals) -> Option<Expr> {
        let span = value.span;
        if self.types.contains(&value.ty) {
            return Some(Expr { span, ty: set_of_tags(), kind: ExprKind::Set(vec![tag_of(value)]) });
        }
        if !self.are_in(&self.definitions, &value.ty) {
            return None;
        }

        match &value.ty {
            Ty::List(item) | Ty::Set(item) => {
                let (item, binds) = fresh(locals, "#item", span, (**item).clone());
                let tags = self.tags_in(&item, locals)?;
                Some(gather(binds, value.clone(), tags, locals))
            }
            Ty::Map(key, item) => {
                let (patterns, tags) = self.take_apart(span, vec![(**key).clone(), (**item).clone()], locals);
                let [key, item] = <[Pattern; 2]>::try_from(patterns).ok()?;
                Some(gather(pair(key, item), value.clone(), tags, locals))
            }
            Ty::Tuple(parts) => {
                let (patterns, body) = self.take_apart(span, parts.clone(), locals);
                let pattern = Pattern { span, ty: value.ty.clone(), kind: PatternKind::Tuple(patterns) };
                Some(matching(value, vec![Arm { pattern, body }]))
            }
            Ty::Data(id, args) => {
                let definition = &self.definitions[*id];
                let args = Vec::from_iter(definition.params.iter().copied().zip(args.iter().cloned()));
                let mut arms = Vec::new();
                for (tag, ctor) in (0..).zip(&definition.ctors) {
                    let fields = ctor.fields.iter().map(|(_, ty)| subst(ty, &args)).collect();
                    arms.push(self.arm(value, CtorRef::Data(*id, tag), fields, locals));
                }
                Some(matching(value, arms))
            }
            _ => None,
        }
    }

    /// The arm that finds the tags in the values with a constructor.
    fn arm(&self, value: &Expr, ctor: CtorRef, fields: Vec<Ty>, locals: &mut Locals) -> Arm {
        let (patterns, body) = self.take_apart(value.span, fields, locals);
        Arm { pattern: ctor_pattern(value.span, value.ty.clone(), ctor, patterns), body }
    }

    /// A pattern for each of some parts, and the tags in all of them.
    fn take_apart(&self, span: Span, parts: Vec<Ty>, locals: &mut Locals) -> (Vec<Pattern>, Expr) {
        let (parts, patterns): (Vec<Expr>, _) =
            parts.into_iter().map(|ty| fresh(locals, "#part", span, ty)).unzip();
        let tags = Vec::from_iter(parts.iter().filter_map(|part| self.tags_in(part, locals)));
        (patterns, union(span, tags))
    }
}

/// Whether a proc has the name and the type of [`FRESH_HANDLE`], and only the handlers of calls use it.
fn issues_handles(program: &Program, members: &Members, kind: KindId, id: ProcId) -> bool {
    let kind = &members.kinds[kind];
    let proc = &kind.procs[id];
    let Some(ty @ Ty::Data(handle, _)) = proc.result.as_ref().filter(|_| proc.name == FRESH_HANDLE) else {
        return false;
    };

    let [client, number] = TRANSACTION_FIELDS;
    let fields = [(client.into(), Ty::Node), (number.into(), Ty::Int)];
    let params = proc.code.params.iter().map(|param| proc.code.locals[*param].ty.clone());
    let mut others = kind.handlers.iter().map(|it| &it.code).chain(kind.procs.values().map(|it| &it.code));
    matches!(&program.types[*handle].ctors[..], [only] if only.fields == fields)
        && params.eq([Ty::Node, Ty::Set(Box::new(ty.clone()))])
        && !others.any(|code| calls_proc(code, id))
}

fn calls_proc(code: &Code, proc: ProcId) -> bool {
    let mut is_found = false;
    preorder(&code.body, |node| {
        is_found |=
            matches!(node, TreeNode::Expr(Expr { kind: ExprKind::CallProc(it, _), .. }) if *it == proc);
    });
    is_found
}

impl Shared {
    /// The constructors of the type of tickets, given that of waits without a tag.
    pub(super) fn ticket_ctors(&self, mut of_wait: Variant) -> Vec<Variant> {
        let span = of_wait.span;
        let reuse = self.handles.reuse;
        of_wait.fields.extend((reuse == Reuse::ByTags).then(|| (TICKET_TAG.into(), Ty::Int)));
        let fields = vec![("#number".into(), Ty::Int)];
        let of_handle = Variant { name: "#Handle".into(), role: CtorRole::Plain, span, fields };
        std::iter::once(of_wait).chain((reuse != Reuse::Never).then_some(of_handle)).collect()
    }

    /// See [`verdi_core::Calls::statements`].
    pub(super) fn statements(&self) -> Vec<u32> {
        let taking = self.handles.taking.iter().filter(|_| self.handles.reuse != Reuse::Never);
        taking.map(|call| self.first + 2 * call).collect()
    }

    /// See [`Written::copy_guard`]. `messages` are those of the rewritten system.
    pub(super) fn copy_guard(&self, span: Span, messages: &[Variant]) -> Option<Code> {
        let mut patterns = Vec::new();
        for call in self.handles.issuing.keys().chain(&self.handles.taking) {
            for tag in [0, 1].map(|is_answer| self.first + 2 * call + is_answer) {
                let fields = messages[tag as usize].fields.iter().map(|(_, ty)| wildcard(span, ty.clone()));
                patterns.push(ctor_pattern(span, Ty::Message, CtorRef::Message(tag), fields.collect()));
            }
        }
        if patterns.is_empty() {
            return None;
        }

        let mut locals = Locals::new();
        let packet = fresh(&mut locals, "p", span, Ty::Packet).0;
        let any = Pattern { span, ty: Ty::Message, kind: PatternKind::Or(patterns) };
        let body = op(Ty::Bool, Op::Not, vec![build::is(get(&packet, CtorRef::Packet, 2, Ty::Message), any)]);
        Some(Code { params: locals.keys().collect(), locals, body })
    }

    /// Replaces the calls of [`FRESH_HANDLE`] in the handler of a call. `reply` has its asker and ticket.
    pub(super) fn reuse_handles(&self, call: u32, code: &mut Code, reply: &Expr) {
        let Some(proc) = self.handles.issuing.get(&call).filter(|_| self.handles.reuse != Reuse::Never)
        else {
            return;
        };
        let Code { locals, body, .. } = code;
        change_exprs(body, |expr| {
            if let ExprKind::CallProc(called, args) = &expr.kind
                && called == proc
            {
                *expr = self.unused_handle(expr, [&args[0], &args[1]], reply, locals);
            }
        });
    }

    /// The lowest handle of a client that is not among the used ones, and has the tag of the request.
    fn unused_handle(&self, call: &Expr, args: [&Expr; 2], reply: &Expr, locals: &mut Locals) -> Expr {
        let Expr { span, ty: Ty::Data(ty, _), .. } = *call else { unreachable!("a handle is a record") };
        let mut stmts = Vec::new();
        let [client, used] = args.map(|arg| named(locals, &mut stmts, "#operand", arg.clone()));
        let handle = |number: Expr| Expr {
            kind: ExprKind::Make(CtorRef::Data(ty, 0), vec![client.clone(), number]),
            ..call.clone()
        };

        let (mut first, mut distance) = (int(span, 0), int(span, 1));
        if self.handles.reuse == Reuse::ByTags {
            let (ticket, binds) = fresh(locals, "#ticket", span, self.ticket_ty());
            let is_awaited = self.is_some(reply.clone(), pair(wildcard(span, Ty::Node), binds));
            let tag = build::either(Ty::Int, is_awaited, self.tag_in(&ticket), int(span, TAGS - 1));
            first = named(locals, &mut stmts, "#tag", tag);
            distance = int(span, TAGS);
        }

        let nth = |n: Expr| {
            op(Ty::Int, Op::Add, vec![first.clone(), op(Ty::Int, Op::Mul, vec![n, distance.clone()])])
        };
        let number = nth(first_missing(&used, |n| handle(nth(n)), locals));
        let number = named(locals, &mut stmts, "#number", number);

        let kind = ExprKind::Make(CtorRef::Data(self.ticket, HANDLE_TICKET), vec![number.clone()]);
        let ticket = Expr { span, ty: self.ticket_ty(), kind };
        stmts.push(send(self.release(), vec![self.some(ticket)], client.clone()));
        block_with(span, stmts, handle(number))
    }

    fn tag_in(&self, ticket: &Expr) -> Expr {
        get(ticket, CtorRef::Data(self.ticket, 0), TAG_FIELD, Ty::Int)
    }
}

impl Rewriter<'_> {
    /// The tag in the ticket of a wait that begins, if tickets have tags. `argument` is the first of its
    /// call.
    pub(super) fn tag_of_wait(
        &mut self,
        (until, argument): (WaitFor, Option<&Expr>),
        wait: &Expr,
        (locals, stmts): (&mut Locals, &mut Vec<Stmt>),
    ) -> Option<Expr> {
        let span = wait.span;
        let handles = Some(&self.system.handles).filter(|it| it.reuse == Reuse::ByTags)?;
        let (WaitFor::Answer(call) | WaitFor::Answers(call, _)) = until else { return Some(int(span, -1)) };
        if !handles.issuing.contains_key(&call) {
            let handle = argument.filter(|_| handles.taking.contains(&call));
            return Some(handle.map_or_else(|| int(span, -1), tag_of));
        }

        // The proc gets its code when all places are known.
        let nothing = || build::code(int(span, 0));
        let proc = self.free_tag.unwrap_or_else(|| self.add_proc("free_tag", span, Some(Ty::Int), nothing()));
        self.free_tag = Some(proc);
        let tag = Expr { span, ty: Ty::Int, kind: ExprKind::CallProc(proc, vec![wait.clone()]) };
        Some(named(locals, stmts, "#tag", tag))
    }

    /// Defines the proc that finds the lowest tag which neither the node nor a new wait has.
    pub(super) fn define_free_tag(&mut self) {
        let Some(proc) = self.free_tag else { return };
        let span = self.kind.procs[proc].span;
        let mut locals = Locals::new();
        let new = fresh(&mut locals, "#wait", span, self.system.wait_ty()).0;
        let params = locals.keys().collect();

        let (ticket, binds_ticket) = fresh(&mut locals, "#ticket", span, self.system.ticket_ty());
        let (old, binds_old) = fresh(&mut locals, "#wait", span, self.system.wait_ty());
        let of_call =
            Expr { span, ty: set_of_tags(), kind: ExprKind::Set(vec![self.system.tag_in(&ticket)]) };
        let of_thread = union(span, vec![of_call, self.tags_in_wait(&old, &mut locals)]);
        let of_threads = gather(pair(binds_ticket, binds_old), self.waits(span), of_thread, &mut locals);

        let mut all = vec![of_threads, self.tags_in_wait(&new, &mut locals)];
        for (id, field) in self.kind.fields.iter().filter(|(_, it)| !it.role.holds_threads()) {
            let value = Expr { span, ty: field.ty.clone(), kind: ExprKind::Field(id) };
            all.extend(self.system.handles.tags_in(&value, &mut locals));
        }

        let mut stmts = Vec::new();
        let held = named(&mut locals, &mut stmts, "#held", union(span, all));
        let body = block_with(span, stmts, first_missing(&held, |n| n, &mut locals));
        self.kind.procs[proc].code = Code { params, locals, body };
    }

    fn tags_in_wait(&self, wait: &Expr, locals: &mut Locals) -> Expr {
        let handles = &self.system.handles;
        let mut arms = Vec::new();
        for site in &self.sites {
            let fields = self.system.places[site.ctor as usize].fields.iter();
            let fields = Vec::from_iter(fields.map(|(_, ty)| ty.clone()));
            if fields.iter().any(|ty| handles.are_in(&handles.definitions, ty)) {
                arms.push(handles.arm(wait, CtorRef::Data(self.system.wait, site.ctor), fields, locals));
            }
        }
        arms.push(Arm { pattern: wildcard(wait.span, wait.ty.clone()), body: union(wait.span, Vec::new()) });
        matching(wait, arms)
    }
}

fn set_of_tags() -> Ty {
    Ty::Set(Box::new(Ty::Int))
}

fn tag_of(handle: &Expr) -> Expr {
    let Ty::Data(ty, _) = handle.ty else { unreachable!("a handle is a record") };
    op(Ty::Int, Op::Rem, vec![get(handle, CtorRef::Data(ty, 0), 1, Ty::Int), int(handle.span, TAGS)])
}

fn union(span: Span, sets: Vec<Expr>) -> Expr {
    let all = sets.into_iter().reduce(|all, more| op(set_of_tags(), Op::SetUnion, vec![all, more]));
    all.unwrap_or(Expr { span, ty: set_of_tags(), kind: ExprKind::Set(Vec::new()) })
}

fn matching(value: &Expr, arms: Vec<Arm>) -> Expr {
    Expr { span: value.span, ty: set_of_tags(), kind: ExprKind::Match(Box::new(value.clone()), arms) }
}

/// `set[tag for pattern in collection, tag in tags]`.
fn gather(pattern: Pattern, collection: Expr, tags: Expr, locals: &mut Locals) -> Expr {
    let span = collection.span;
    let (tag, binds) = fresh(locals, "#tag", span, Ty::Int);
    let clauses = Clauses { binders: vec![(pattern, collection), (binds, tags)], filter: None };
    Expr { span, ty: set_of_tags(), kind: ExprKind::Comprehension(Box::new(tag), clauses) }
}

/// The least `n` from 0 on for which a set lacks `element(n)`.
fn first_missing(set: &Expr, element: impl FnOnce(Expr) -> Expr, locals: &mut Locals) -> Expr {
    let span = set.span;
    let (n, binds) = fresh(locals, "#n", span, Ty::Int);
    let most = op(Ty::Int, Op::SetLen, vec![set.clone()]);
    let numbers = op(Ty::List(Box::new(Ty::Int)), Op::RangeInclusive, vec![int(span, 0), most]);
    let is_there = op(Ty::Bool, Op::SetContains, vec![set.clone(), element(n.clone())]);
    let filter = Some(Box::new(op(Ty::Bool, Op::Not, vec![is_there])));
    let missing = Clauses { binders: vec![(binds, numbers)], filter };
    Expr { span, ty: Ty::Int, kind: ExprKind::Fold(FoldKind::Min, Box::new(n), missing) }
}
