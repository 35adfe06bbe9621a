//! The order of the waits and effects in each handler that waits, read from the code as it is written.

use super::as_written;
use crate::Emitter;
use crate::fingerprint::hash;
use crate::handlers::without_layout;
use crate::outline::{Handler, Place, Step, Variable};
use crate::waits::stored_name;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::Durability;
use verdi_diagnostics::Span;
use verdi_hir::hir::{
    Condition, CtorRef, Expr, ExprKind, Kind, KindId, Label, PlaceRoot, ProcId, Stmt, StmtKind, Wait,
    WaitFor, WaitPlace,
};
use verdi_hir::visit::{TreeNode, Visitor, preorder};

/// The steps after which control may be at some point. It is empty if control never gets there.
type Frontier = Vec<usize>;

struct Flow<'e, 'a> {
    emitter: &'e Emitter<'a>,
    kind: &'a Kind,
    /// The places that no step has yet, by the waits that lead to them. The first one comes last.
    places: BTreeMap<Vec<Span>, Vec<&'a WaitPlace>>,
    steps: Vec<Step>,
    /// The source of the handler, and of the procs that it awaits.
    source: String,
    frontier: Frontier,
    /// The waits for the procs around the current code.
    awaiting: Vec<Span>,
    /// Where the current proc has returned, and where the scopes around the current code were left.
    returns: Frontier,
    scopes: Vec<(Label, Frontier)>,
}

/// The handlers and spawned procs that wait in a kind of the innermost system.
pub(super) fn handlers(emitter: &Emitter<'_>, id: KindId) -> Vec<Handler> {
    let Some(written) = &emitter.innermost().written else { return Vec::new() };
    let kind = &written.members.kinds[id];
    let mut flow = Flow::new(emitter, kind);
    for place in written.places.0.iter().rev().filter(|place| place.kind == id) {
        flow.places.entry(place.levels.iter().map(|level| level.span).collect()).or_default().push(place);
    }

    let mut handlers = Vec::new();
    let calls =
        written.members.calls.iter().filter(|call| call.kind == id).map(|call| (call.span, &call.code));
    for (head, code) in kind.handlers.iter().map(|handler| (handler.span, &handler.code)).chain(calls) {
        flow.begin(head);
        flow.run(&code.body);
        handlers.extend(flow.finish());
    }

    for (proc, first_wait) in written.members.spawned_procs(id) {
        flow.begin(proc.span);
        flow.awaiting.push(proc.span);
        flow.add_wait(proc.span, first_wait);
        flow.run(&proc.code.body);
        flow.awaiting.clear();
        handlers.extend(flow.finish());
    }
    handlers
}

impl<'e, 'a> Flow<'e, 'a> {
    fn new(emitter: &'e Emitter<'a>, kind: &'a Kind) -> Self {
        Self {
            emitter,
            kind,
            places: BTreeMap::new(),
            steps: Vec::new(),
            source: String::new(),
            frontier: Vec::new(),
            awaiting: Vec::new(),
            returns: Vec::new(),
            scopes: Vec::new(),
        }
    }

    fn text(&self, span: Span) -> String {
        without_layout(self.emitter.source.files.slice(span))
    }

    fn begin(&mut self, head: Span) {
        self.source = self.text(head);
        self.steps = vec![Step::default()];
        self.frontier = vec![0];
    }

    /// The handler so far, if it waits.
    fn finish(&mut self) -> Option<Handler> {
        let steps = std::mem::take(&mut self.steps);
        steps
            .iter()
            .any(|step| step.place.is_some())
            .then(|| Handler { code: Some(hash(&self.source)), steps })
    }

    /// Follows the body of a handler, or of a proc that is awaited.
    fn run(&mut self, body: &Expr) {
        self.source += &self.text(body.span);
        let outer = std::mem::take(&mut self.returns);
        self.visit_expr(body);
        let returns = std::mem::replace(&mut self.returns, outer);
        self.join(returns);
    }

    fn add(&mut self, step: Step) {
        if !self.frontier.is_empty() {
            let follows = std::mem::replace(&mut self.frontier, vec![self.steps.len()]);
            self.steps.push(Step { follows, ..step });
        }
    }

    /// Lets other paths meet the current one.
    fn join(&mut self, others: Frontier) {
        self.frontier.extend(others);
        self.frontier.sort_unstable();
        self.frontier.dedup();
        if self.frontier.len() > 1 {
            self.add(Step::default());
        }
    }

    /// Follows branches of which one runs. `None` is one without code.
    fn branch<'b>(&mut self, branches: impl IntoIterator<Item = Option<&'b Expr>>) {
        let start = std::mem::take(&mut self.frontier);
        let mut ends = Vec::new();
        for branch in branches {
            self.frontier.clone_from(&start);
            branch.into_iter().for_each(|code| self.visit_expr(code));
            ends.append(&mut self.frontier);
        }
        self.join(ends);
    }

    fn add_wait(&mut self, span: Span, wait: Wait) {
        let path = [&self.awaiting[..], &[span]].concat();
        let Some(place) = self.places.get_mut(&path).and_then(Vec::pop) else { return };
        let Some(written) = &self.emitter.innermost().written else { return };
        let variant = &self.emitter.program.types[written.wait].ctors[place.ctor as usize];

        let mut variables = Vec::new();
        for (position, (name, _)) in variant.fields.iter().enumerate() {
            let kept = place.variables.iter().position(|kept| kept.field == position);
            let level = kept.and_then(|at| place.levels.iter().position(|level| at < level.variables));
            variables.push(Variable { name: name.to_string(), level });
        }

        let place = Place { name: stored_name(variant).to_owned(), variables, timeout_us: wait.timeout_us };
        let code = hash(&path.iter().map(|span| self.text(*span)).collect::<String>());
        self.add(Step { follows: Vec::new(), effect: place.effect(), code, place: Some(place) });
    }

    /// Adds the effects of a proc that does not wait, with those of the procs that it calls.
    fn add_effects_of(&mut self, proc: ProcId, call: Span) {
        let mut effects = BTreeSet::new();
        let (mut open, mut called) = (vec![proc], BTreeSet::from([proc]));
        while let Some(proc) = open.pop() {
            let mut spawned = BTreeSet::new();
            preorder(&self.kind.procs[proc].code.body, |node| match node {
                TreeNode::Stmt(stmt) => {
                    effects.extend(self.effect(stmt));
                    if let StmtKind::Spawn { call, .. } = &stmt.kind {
                        spawned.insert(call.span);
                    }
                }
                TreeNode::Expr(Expr { kind: ExprKind::CallProc(id, _), span, .. })
                    if !spawned.contains(span) =>
                {
                    open.extend(called.insert(*id).then_some(*id));
                }
                _ => {}
            });
        }

        let code = hash(&self.text(call));
        effects.into_iter().for_each(|effect| self.add(Step { effect, code, ..Step::default() }));
    }

    /// See [`Step::effect`]. An output that comes twice or never loses no work.
    fn effect(&self, stmt: &Stmt) -> Option<String> {
        let system = self.emitter.innermost();
        let timer = |timer: &u32| &as_written(system).timers[*timer as usize].name;
        Some(match &stmt.kind {
            StmtKind::Assign(place, _) | StmtKind::Update(place, ..) => {
                let PlaceRoot::Field(field) = place.root else { return None };
                let field = Some(&self.kind.fields[field]).filter(|it| it.durability != Durability::Ghost)?;
                format!("a change of `{}`", field.name.trim_start_matches(verdi_core::HIDDEN))
            }
            StmtKind::Send(message, _) | StmtKind::Broadcast(message, _) => match message.kind {
                ExprKind::Make(CtorRef::Message(at), _) => {
                    format!("the message `{}`", system.members.messages.get(at as usize)?.name)
                }
                _ => "a message".to_owned(),
            },
            StmtKind::Spawn { proc, .. } => format!("`spawn {}`", self.kind.procs[*proc].name),
            StmtKind::Start(at) => format!("`start {}`", timer(at)),
            StmtKind::Stop(at) => format!("`stop {}`", timer(at)),
            _ => return None,
        })
    }
}

impl Visitor for Flow<'_, '_> {
    fn visit_expr(&mut self, e: &Expr) {
        match &e.kind {
            ExprKind::If(Condition::Expr(test) | Condition::Let(_, test), then, otherwise) => {
                self.visit_expr(test);
                self.branch([Some(&**then), otherwise.as_deref()]);
            }
            ExprKind::Match(value, arms) => {
                self.visit_expr(value);
                self.branch(arms.iter().map(|arm| Some(&arm.body)));
            }
            ExprKind::Scope(label, body) => {
                self.scopes.push((*label, Vec::new()));
                self.visit_expr(body);
                let left = self.scopes.pop().map(|(_, left)| left).unwrap_or_default();
                self.join(left);
            }
            ExprKind::CallProc(proc, _) => {
                self.walk_expr(e);
                self.add_effects_of(*proc, e.span);
            }
            ExprKind::Wait(Wait { until: WaitFor::Proc(proc), .. }, _) => {
                self.walk_expr(e);
                self.awaiting.push(e.span);
                self.run(&self.kind.procs[*proc].code.body);
                self.awaiting.pop();
            }
            ExprKind::Wait(wait, _) => {
                self.walk_expr(e);
                self.add_wait(e.span, *wait);
            }
            _ => self.walk_expr(e),
        }
    }

    /// The end of the body of a loop leads to the code after the loop, by way of further rounds.
    fn visit_stmt(&mut self, stmt: &Stmt) {
        match &stmt.kind {
            StmtKind::For(_, source, body) => {
                self.visit_expr(source);
                self.branch([Some(body), None]);
            }
            // The thread has its own steps.
            StmtKind::Spawn { call, .. } if matches!(call.kind, ExprKind::CallProc(..)) => {
                self.walk_expr(call)
            }
            StmtKind::Return(_) => {
                self.walk_stmt(stmt);
                self.returns.append(&mut self.frontier);
            }
            StmtKind::Leave(label) => {
                if let Some((_, left)) = self.scopes.iter_mut().rfind(|(own, _)| own == label) {
                    left.append(&mut self.frontier);
                }
            }
            _ => self.walk_stmt(stmt),
        }

        if let Some(effect) = self.effect(stmt) {
            self.add(Step { effect, code: hash(&self.text(stmt.span)), ..Step::default() });
        }
    }
}
