//! Finds the places to count in the typed program.

mod walk;

use super::report::{FunctionKind, Mark};
use super::rules::{Trigger, trigger};
use super::source::CountSource;
use crate::session::Session;
use smol_str::SmolStr;
use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use verdi_core::{FileId, Program, RuleId, Span};
use verdi_hir::hir::{
    self, ClaimKind, Code, CtorRef, Event, Expr, ExprKind, PatternKind, PropertyKind, Subject, SystemId,
    WaitFor,
};
use verdi_hir::visit::{TreeNode, Visitor, preorder};
use walk::{CodeRole, Walk};

/// The places to count in a session.
#[derive(Clone, Debug, Default)]
pub(super) struct Points {
    /// The files of the library. Reports do not mention their code.
    library: BTreeSet<FileId>,
    pub(super) functions: Vec<FunctionPoint>,
    pub(super) branches: Vec<BranchPoint>,
    /// The heads of handlers, each with its guard. The tests that select a handler are not counted.
    pub(super) heads: Vec<(Span, Option<Span>)>,
    /// Spans of code that lowering adds: names, whole declarations, and bindings of elements.
    pub(super) synthetic: BTreeSet<Span>,
    /// The formulas of liveness properties. They are evaluated after the search, which nothing counts.
    pub(super) uncounted: Vec<Span>,
    /// Every `await`, `sleep` and `yield`, with what it waits for. A proc that is spawned waits at its name.
    pub(super) waits: BTreeMap<Span, WaitFor>,
    /// Every `loop` and `while` that waits. A scope with such a span is one round.
    pub(super) loops: BTreeSet<Span>,
    /// The guards of calls and the conditions of `await until`. If one is false, its step is not enabled.
    pub(super) enabling: BTreeSet<Span>,
    pub(super) implications: Vec<Implication>,
    pub(super) draws: Vec<DrawPoint>,
}

/// A handler, proc, function or invariant.
#[derive(Clone, Debug)]
pub(super) struct FunctionPoint {
    pub(super) kind: FunctionKind,
    pub(super) name: String,
    /// The head of a handler, or the name of another function.
    pub(super) span: Span,
    /// The whole declaration.
    pub(super) whole: Span,
    pub(super) counter: CountSource,
    /// For a handler: the event that makes it run.
    pub(super) trigger: Option<Trigger>,
    /// For a handler: the message, input or timer that it is for, if it is for one only.
    pub(super) subject: Option<SmolStr>,
    /// Whether it is a handler of the timer that the rule `resume` fires.
    pub(super) resumes: bool,
}

/// A place where control flow branches.
#[derive(Clone, Debug)]
pub(super) struct BranchPoint {
    /// The keyword or operator, such as `if` or `match`.
    pub(super) word: &'static str,
    pub(super) span: Span,
    pub(super) sides: Vec<SidePoint>,
}

/// One side of a branch.
#[derive(Clone, Debug)]
pub(super) struct SidePoint {
    /// What a report points at if the side is never taken.
    pub(super) span: Span,
    pub(super) counter: CountSource,
    /// What a report says then.
    pub(super) mark: Mark,
}

/// `a ==> b` in an invariant.
#[derive(Clone, Debug)]
pub(super) struct Implication {
    /// The left side.
    pub(super) left: Span,
    /// How often the implication was evaluated.
    pub(super) evaluated: CountSource,
    /// How often the left side was true.
    pub(super) applied: CountSource,
}

/// `forall x in xs: p` in a property, a binder of a liveness property, or a kind that a property goes
/// through.
#[derive(Clone, Debug)]
pub(super) struct DrawPoint {
    /// The collection or the filter.
    pub(super) source: Span,
    pub(super) evaluated: CountSource,
    pub(super) drawn: CountSource,
    pub(super) kind: DrawKind,
}

/// What the source of a [`DrawPoint`] is.
#[derive(Clone, Copy, Debug)]
pub(super) enum DrawKind {
    /// A collection of a `forall`.
    Collection,
    /// The filter of a `forall`.
    Filter,
    /// The collection of a binder of a liveness property.
    Binder,
    /// A kind in an `exists`, a `count` or the like.
    Nodes,
}

impl Points {
    pub(super) fn new(session: &Session) -> Self {
        let library = session.files.ids().filter(|file| session.is_library(*file)).collect();
        let (program, mut points) = (&session.program, Self { library, ..Self::default() });
        for def in program.fns.values() {
            points.function(FunctionKind::Fn, def.name.to_string(), def.span, &def.code);
        }
        for system in program.systems.values() {
            let members = system.written.as_ref().map_or(&system.members, |written| &written.members);
            for (id, kind) in &members.kinds {
                points.kind(members, kind);
                points.waits.extend(members.spawned_procs(id).map(|(proc, wait)| (proc.span, wait.until)));
            }
            for call in &members.calls {
                points.call(members, call);
            }
            for property in &system.members.properties {
                points.property(&system.members, property);
            }
        }
        for network in program.networks.values() {
            points.network(network);
        }
        for check in &program.checks {
            points.check(check);
        }
        points.keep_own_once();
        points
    }

    /// Whether a span is in the user's code, and not in the library.
    pub(super) fn is_own(&self, span: Span) -> bool {
        !self.library.contains(&span.file)
    }

    /// Whether the user has written a rule, and neither the library nor the compiler.
    pub(super) fn is_own_rule(&self, program: &Program, rule: RuleId) -> bool {
        self.is_own(program.network.rules[rule].span) && !program.is_resume(rule)
    }

    /// Removes the functions and branches of the library, and copies. Each instance of a node has a copy of its code, and
    /// counts are found by spans, so all copies have the same.
    fn keep_own_once(&mut self) {
        let (mut functions, mut branches) = (take(&mut self.functions), take(&mut self.branches));
        let (mut known_functions, mut known_branches) = (BTreeSet::new(), BTreeSet::new());
        functions.retain(|it| self.is_own(it.span) && known_functions.insert((it.span, it.whole, it.kind)));
        branches.retain(|it| self.is_own(it.span) && known_branches.insert((it.span, it.word)));
        (self.functions, self.branches) = (functions, branches);
        let mut known_draws = BTreeSet::new();
        self.draws.retain(|it| known_draws.insert(it.source));
    }

    fn function(&mut self, kind: FunctionKind, name: String, span: Span, code: &Code) {
        let body = code.body.span;
        let counter = CountSource::Within(body);
        self.functions.push(FunctionPoint {
            kind,
            name,
            span,
            whole: span.to(body),
            counter,
            trigger: None,
            subject: None,
            resumes: false,
        });
        self.code(&code.body, CodeRole::Action);
    }

    fn code(&mut self, expr: &Expr, role: CodeRole) {
        Walk { points: self, role }.visit_expr(expr);
    }

    fn kind(&mut self, members: &hir::Members, kind: &hir::Kind) {
        self.synthetic.insert(kind.span);
        for field in kind.fields.values() {
            self.code(&field.init.body, CodeRole::Action);
        }
        // Those of a wrapped node have been rewritten. Its own system has them as they are written.
        for proc in kind.procs.values().filter(|proc| proc.depth == 0) {
            let name = format!("{}: proc {}", kind.name, proc.name);
            self.function(FunctionKind::Proc, name, proc.span, &proc.code);
        }
        for handler in &kind.handlers {
            self.handler(members, kind, handler);
        }
    }

    fn handler(&mut self, members: &hir::Members, kind: &hir::Kind, handler: &hir::Handler) {
        let (head, body) = (handler.span, handler.code.body.span);
        let counter = handler_counter(head, body);
        let guard = handler.guard.as_ref().map(|guard| guard.span);
        let resumes = match handler.event {
            hir::Event::Timeout(Some(timer)) => members.resume_timer() == Some(timer),
            _ => false,
        };

        self.heads.push((head, guard));
        self.functions.push(FunctionPoint {
            kind: FunctionKind::Handler,
            name: format!("{}: {}", kind.name, handler.name),
            span: head,
            whole: head.to(body),
            counter: counter.clone(),
            trigger: Some(trigger(&handler.event)),
            subject: subject(members, &handler.event),
            resumes,
        });
        if let Some(guard) = &handler.guard {
            self.guard(guard, counter);
        }
        self.code(&handler.code.body, CodeRole::Action);
    }

    fn call(&mut self, members: &hir::Members, call: &hir::Call) {
        let (head, body) = (call.span, call.code.body.span);
        let counter = handler_counter(head, body);
        self.heads.push((head, call.guard.as_ref().map(|guard| guard.span)));
        self.functions.push(FunctionPoint {
            kind: FunctionKind::Handler,
            name: format!("{}: on call {}", members.kinds[call.kind].name, call.request.name),
            span: head,
            whole: head.to(body),
            counter: counter.clone(),
            trigger: None,
            subject: None,
            resumes: false,
        });
        if let Some(guard) = &call.guard {
            self.enabling.insert(guard.span);
            // The guard was true even if the body then had nothing to choose from.
            self.guard(guard, CountSource::First(vec![CountSource::Tried(body), counter]));
        }
        self.code(&call.code.body, CodeRole::Action);
    }

    /// The guard of a handler, which was true as often as `passed` says.
    fn guard(&mut self, guard: &Expr, passed: CountSource) {
        let failed = CountSource::Less(Box::new(CountSource::Within(guard.span)), Box::new(passed.clone()));
        self.branches.push(BranchPoint {
            word: "when",
            span: guard.span,
            sides: vec![
                SidePoint { span: guard.span, counter: passed, mark: Mark::NeverHolds },
                SidePoint { span: guard.span, counter: failed, mark: Mark::AlwaysHolds },
            ],
        });
        self.code(guard, CodeRole::Action);
    }

    fn property(&mut self, members: &hir::Members, property: &hir::Property) {
        let (binders, premise, goal) = match &property.kind {
            PropertyKind::Invariant { code, .. } => {
                self.invariant(property, code);
                return self.draws_of_nodes(members, property, code);
            }
            PropertyKind::LeadsTo(binders, premise, goal) => (binders, Some(premise), goal),
            PropertyKind::Eventually(_, binders, goal) => (binders, None, goal),
        };
        self.uncounted.push(property.span.to(goal.body.span));
        for domain in &binders.domains {
            self.draw_of_nodes(members, property, &domain.body, DrawKind::Binder);
        }
        for code in premise.into_iter().chain([goal]) {
            self.draws_of_nodes(members, property, code);
        }
    }

    /// The places at which some code of a property goes through the nodes of a kind.
    fn draws_of_nodes(&mut self, members: &hir::Members, property: &hir::Property, code: &Code) {
        preorder(&code.body, |node| {
            let TreeNode::Expr(expr) = node else { return };
            let (clauses, kind) = match &expr.kind {
                ExprKind::Quantifier(true, clauses, _) => (clauses, DrawKind::Collection),
                ExprKind::Quantifier(false, clauses, _)
                | ExprKind::Comprehension(_, clauses)
                | ExprKind::MapComprehension(_, _, clauses)
                | ExprKind::Fold(_, _, clauses)
                | ExprKind::Count(clauses) => (clauses, DrawKind::Nodes),
                _ => return,
            };
            for (_, source) in &clauses.binders {
                self.draw_of_nodes(members, property, source, kind);
            }
        });
    }

    /// Adds a point if `source` is a kind in one of the user's properties. The number of its nodes is known
    /// even where code is not counted.
    fn draw_of_nodes(
        &mut self,
        members: &hir::Members,
        property: &hir::Property,
        source: &Expr,
        kind: DrawKind,
    ) {
        if let ExprKind::Nodes(Some(id)) = source.kind
            && let Some(declared) = members.kinds.get(id)
            && self.is_own(property.span)
        {
            let evaluated = CountSource::Claimed(property.span);
            // In a transformed system, the kind may have another name. Then it does not count as empty.
            let drawn =
                CountSource::First(vec![CountSource::Nodes(declared.name.clone()), evaluated.clone()]);
            self.draws.push(DrawPoint { source: source.span, evaluated, drawn, kind });
        }
    }

    fn invariant(&mut self, property: &hir::Property, code: &Code) {
        let body = code.body.span;
        self.functions.push(FunctionPoint {
            kind: FunctionKind::Invariant,
            name: format!("invariant {}", property.name),
            span: property.span,
            whole: property.span.to(body),
            // Each part of a conjunction becomes a function.
            counter: CountSource::Most(body),
            trigger: None,
            subject: None,
            resumes: false,
        });
        self.code(&code.body, CodeRole::Claim);
    }

    fn network(&mut self, network: &hir::Network) {
        for var in &network.vars {
            self.code(&var.init.body, CodeRole::Action);
        }
        for guard in &network.resume_guards {
            self.code(&guard.body, CodeRole::Action);
        }
        for rule in &network.rules {
            self.synthetic.insert(rule.span);
            for code in rule.domains.iter().chain(&rule.guards).chain([&rule.body]) {
                self.code(&code.body, CodeRole::Action);
            }
        }
    }

    fn check(&mut self, check: &hir::Check) {
        self.synthetic.insert(check.span);
        for claim in &check.claims {
            if let ClaimKind::Reaches(_, code) = &claim.kind {
                self.code(&code.body, CodeRole::Query);
            }
        }
    }
}

/// How often a handler ran. The only statement of an empty body is the return.
fn handler_counter(head: Span, body: Span) -> CountSource {
    CountSource::First(vec![CountSource::Within(body), CountSource::Return(head)])
}

/// The system that a subject is applied to, aliases resolved; `None` for a transformed system.
pub(super) fn system_of(program: &hir::Program, subject: &Subject) -> Option<SystemId> {
    let Subject::System(id, ..) = subject else { return None };
    program.systems[*id].alias.as_ref().map_or(Some(*id), |alias| system_of(program, alias))
}

/// The message, input or timer that a handler is for; `None` if it is for several.
fn subject(members: &hir::Members, event: &Event) -> Option<SmolStr> {
    match event {
        Event::Start | Event::Reboot => None,
        Event::Timeout(timer) => members.timers.get((*timer)? as usize).map(|timer| timer.name.clone()),
        Event::Input(pattern) | Event::Message(pattern, _) => match pattern.kind {
            PatternKind::Ctor(CtorRef::Message(tag), _) => {
                members.messages.get(tag as usize).map(|message| message.name.clone())
            }
            PatternKind::Ctor(CtorRef::Input(tag), _) => {
                members.inputs.get(tag as usize).map(|input| input.name.clone())
            }
            _ => None,
        },
    }
}

/// Whether an expression depends only on literals and the parameters of the system.
fn is_fixed(expr: &Expr) -> bool {
    match &expr.kind {
        ExprKind::Int(_) | ExprKind::Bool(_) | ExprKind::Str(_) | ExprKind::Param(_) | ExprKind::Nodes(_) => {
            true
        }
        ExprKind::Op(_, args) | ExprKind::Tuple(args) | ExprKind::List(args) => args.iter().all(is_fixed),
        ExprKind::And(a, b) | ExprKind::Or(a, b) => is_fixed(a) && is_fixed(b),
        _ => false,
    }
}
