//! Finds the places to count in the typed program.

mod choices;
pub(super) mod claims;
mod walk;

use super::report::{FunctionKind, Mark};
use super::rules::{Trigger, trigger};
use super::source::CountSource;
use crate::session::Session;
use smol_str::SmolStr;
use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use verdi_core::{FileId, Program, RuleId, Span, is_hidden};
use verdi_hir::hir::{
    self, ClaimKind, Code, CtorRef, Event, Expr, FnRole, PatternKind, PropertyKind, Subject, SystemId,
    WaitFor,
};
use verdi_hir::known::services::DROPS_UNUSED_CALLS;
use verdi_hir::visit::Visitor;
use walk::{CodeRole, Walk};

/// The places to count in a session.
#[derive(Clone, Debug, Default)]
pub(crate) struct Points {
    /// The files of the library. Reports do not mention their code.
    library: BTreeSet<FileId>,
    pub(super) functions: Vec<FunctionPoint>,
    pub(super) branches: Vec<BranchPoint>,
    /// The heads of handlers, each with its guard. The tests that select a handler are not counted.
    pub(super) heads: Vec<(Span, Option<Span>)>,
    /// Spans of code that lowering adds: names, whole declarations, and bindings of elements.
    pub(super) synthetic: BTreeSet<Span>,
    /// The claims that are decided on the graph of all steps. Nothing counts their evaluations.
    pub(super) uncounted: Vec<Span>,
    /// Every `await`, `sleep` and `yield`, with what it waits for. A proc that is spawned waits at its name.
    pub(super) waits: BTreeMap<Span, WaitFor>,
    /// Every `loop` and `while` that waits. A scope with such a span is one round.
    pub(super) loops: BTreeSet<Span>,
    /// The guards of calls and the conditions of `await until`. If one is false, its step is not enabled.
    pub(super) enabling: BTreeSet<Span>,
    /// By the head of a handler that begins with choices: the rest of its body.
    after_choices: BTreeMap<Span, Span>,
    pub(super) claims: Vec<claims::ClaimPoint>,
    /// The first `settled` of each invariant that has one, by the span of the invariant.
    pub(super) settled: BTreeMap<Span, Span>,
    /// The filter of each liveness property that has one, by the span of the property.
    pub(super) filters: BTreeMap<Span, Span>,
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

impl Points {
    pub(super) fn new(session: &Session) -> Self {
        let library = session.files.ids().filter(|file| session.is_library(*file)).collect();
        let (program, mut points) = (&session.program, Self { library, ..Self::default() });
        let written = program.fns.values().filter(|def| !is_hidden(&def.name));
        for def in written.filter(|def| !def.role.asks_instance() && def.role != FnRole::Dispatch) {
            points.function(FunctionKind::Fn, def.name.to_string(), def.span, &def.code);
        }

        // The instances of these nodes may lack some of their code, so only the instances count.
        let tailoring =
            program.fns.values().filter(|def| def.role.asks_instance() || def.name == DROPS_UNUSED_CALLS);
        let tailored: Vec<_> = tailoring.filter_map(|def| def.system).collect();
        for (_, system) in program.systems.iter().filter(|(id, it)| !(it.is_node && tailored.contains(id))) {
            let members = system.written.as_ref().map_or(&system.members, |written| &written.members);
            for (id, kind) in &members.kinds {
                points.kind(members, kind);
                points.waits.extend(members.spawned_procs(id).map(|(proc, wait)| (proc.span, wait.until)));
            }
            for call in &members.calls {
                points.call(members, call);
            }
            for property in &system.members.properties {
                points.property(property);
            }
            points.add_claims(program, &system.members);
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
        self.is_own(program.network.rules[rule].span) && program.own_timer(rule).is_none()
    }

    /// Removes the functions and branches of the library, and copies. Each instance of a node has a copy of its code, and
    /// counts are found by spans, so all copies have the same.
    fn keep_own_once(&mut self) {
        let (mut functions, mut branches) = (take(&mut self.functions), take(&mut self.branches));
        let (mut known_functions, mut known_branches) = (BTreeSet::new(), BTreeSet::new());
        functions.retain(|it| self.is_own(it.span) && known_functions.insert((it.span, it.whole, it.kind)));
        branches.retain(|it| self.is_own(it.span) && known_branches.insert((it.span, it.word)));
        (self.functions, self.branches) = (functions, branches);
        let mut known_claims = BTreeSet::new();
        self.claims.retain(|it| known_claims.insert((it.property, it.source, it.need)));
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

        // The code that restarts stored timers has the span of the node's name.
        for handler in kind.handlers.iter().filter(|handler| handler.span != kind.span) {
            self.handler(members, kind, handler);
        }
        self.branches.retain(|branch| branch.span != kind.span);
    }

    fn handler(&mut self, members: &hir::Members, kind: &hir::Kind, handler: &hir::Handler) {
        let (head, body) = (handler.span, handler.code.body.span);
        let counter = handler_counter(head, body);
        let guard = handler.guard.as_ref().map(|guard| guard.span);
        let resumes = match handler.event {
            hir::Event::Timeout(Some(timer)) => members.timers[timer as usize].role.has_own_rule(),
            _ => false,
        };

        self.add_choices(head, &handler.code.body);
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
        self.add_choices(head, &call.code.body);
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

    fn property(&mut self, property: &hir::Property) {
        match &property.kind {
            PropertyKind::Invariant { code, .. } => self.invariant(property, code),
            PropertyKind::Settled { code, .. }
            | PropertyKind::LeadsTo(_, _, code)
            | PropertyKind::Eventually(_, _, code) => {
                self.uncounted.push(property.span.to(code.body.span));
            }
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
            match &claim.kind {
                ClaimKind::Reaches(_, code) => self.code(&code.body, CodeRole::Claim),
                ClaimKind::ReachesSettled(..) => self.uncounted.push(claim.span),
                _ => {}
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
        Event::Start | Event::Reboot | Event::Down(_) => None,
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
