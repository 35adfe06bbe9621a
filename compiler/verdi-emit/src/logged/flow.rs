//! The order of the waits and effects in each handler that waits, read from the code as it is written.

use super::as_written;
use super::effects::{Effects, change_effect, effect};
use crate::Emitter;
use crate::fingerprint::hash;
use crate::forms::bound_variables;
use crate::handlers::without_layout;
use crate::outline::{Block, Handler, Place, Step, Variable};
use crate::waits::stored_name;
use std::collections::{BTreeMap, BTreeSet};
use verdi_diagnostics::Span;
use verdi_hir::hir::{
    Code, Condition, Expr, ExprKind, Kind, KindId, Label, PlaceRoot, Proc, ProcId, Stmt, StmtKind, Wait,
    WaitFor, WaitPlace,
};
use verdi_hir::visit::Visitor;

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
    /// The handler or the proc that is being followed.
    code: Option<&'a Code>,
    /// The waits for the procs around the current code, and the branches and loops around it.
    awaiting: Vec<Span>,
    blocks: Vec<Block>,
    /// See [`Step::loops`] and [`Handler::tests`].
    loops: Vec<usize>,
    tests: Vec<u64>,
    loop_count: usize,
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
    let mut spawners = Vec::new();
    let calls =
        written.members.calls.iter().filter(|call| call.kind == id).map(|call| (call.span, &call.code));
    for (head, code) in kind.handlers.iter().map(|handler| (handler.span, &handler.code)).chain(calls) {
        flow.begin(head);
        flow.run(code);
        handlers.extend(flow.finish());
        spawners.push((head, Effects::of(emitter, kind, &code.body)));
    }

    let threads = Vec::from_iter(written.members.spawned_procs(id));
    spawners.extend(threads.iter().map(|(proc, _)| (proc.span, Effects::of(emitter, kind, &proc.code.body))));
    for (proc, first_wait) in threads {
        flow.begin(proc.span);
        flow.add_past(proc, &spawners);
        flow.awaiting.push(proc.span);
        flow.add_wait(proc.span, first_wait);
        flow.run(&proc.code);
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
            code: None,
            awaiting: Vec::new(),
            blocks: Vec::new(),
            loops: Vec::new(),
            tests: Vec::new(),
            loop_count: 0,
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
        self.loop_count = 0;
    }

    /// The handler so far, if it waits.
    fn finish(&mut self) -> Option<Handler> {
        let steps = std::mem::take(&mut self.steps);
        let tests = std::mem::take(&mut self.tests);
        let waits = steps.iter().any(|step| step.place.is_some());
        waits.then(|| Handler { code: Some(hash(&self.source)), steps, tests })
    }

    /// Follows the body of a handler, or of a proc that is awaited.
    fn run(&mut self, code: &'a Code) {
        self.source += &self.text(code.body.span);
        let outer_code = self.code.replace(code);
        let outer_returns = std::mem::take(&mut self.returns);
        self.visit_expr(&code.body);

        self.code = outer_code;
        let returns = std::mem::replace(&mut self.returns, outer_returns);
        self.join(returns);
    }

    fn add(&mut self, step: Step) {
        if !self.frontier.is_empty() {
            let follows = std::mem::replace(&mut self.frontier, vec![self.steps.len()]);
            self.steps.push(Step { follows, loops: self.loops.clone(), ..step });
        }
    }

    fn add_effects(&mut self, effects: impl IntoIterator<Item = (String, u64)>) {
        for (effect, code) in effects {
            self.add(Step { effect, code, ..Step::default() });
        }
    }

    /// Lets a thread begin with the effects of the other threads that start it, and of the threads that
    /// these start too. It must not repeat them.
    fn add_past(&mut self, proc: &Proc, spawners: &[(Span, Effects<'_, '_>)]) {
        let mut past = BTreeSet::new();
        for (_, effects) in spawners.iter().filter(|(head, _)| *head != proc.span) {
            if let Some(own) = effects.spawned.iter().find(|id| self.kind.procs[**id].span == proc.span) {
                past.extend(effects.clone().with_threads(Some(*own)));
            }
        }
        self.add_effects(past);
    }

    /// Adds the effects of a proc that is called or spawned, and of the threads that it starts.
    fn add_effects_of(&mut self, proc: ProcId) {
        let effects = Effects::of(self.emitter, self.kind, &self.kind.procs[proc].code.body);
        self.add_effects(effects.with_threads(None));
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

    fn visit_block(&mut self, block: Block, code: &Expr) {
        let outer_loops = self.loops.len();
        if matches!(block, Block::For(_) | Block::Loop) {
            self.loops.push(self.loop_count);
            self.loop_count += 1;
        }
        self.blocks.push(block);
        self.visit_expr(code);

        self.blocks.pop();
        self.loops.truncate(outer_loops);
    }

    /// Follows branches of which one runs. `None` is one without code.
    fn branch<'b>(&mut self, branches: impl IntoIterator<Item = Option<(Block, &'b Expr)>>) {
        let start = std::mem::take(&mut self.frontier);
        let mut ends = Vec::new();
        for branch in branches {
            self.frontier.clone_from(&start);
            branch.into_iter().for_each(|(block, code)| self.visit_block(block, code));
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

        let members = as_written(self.emitter.innermost());
        let callee = match wait.until {
            WaitFor::Answer(call) | WaitFor::Answers(call, _) => {
                Some(members.kinds[members.calls[call as usize].kind].name.to_string())
            }
            WaitFor::Proc(_) | WaitFor::Condition | WaitFor::Step => None,
        };
        let place = Place {
            name: stored_name(variant).to_owned(),
            variables,
            timeout_us: wait.timeout_us,
            callee,
            blocks: self.blocks.clone(),
        };
        let code = hash(&path.iter().map(|span| self.text(*span)).collect::<String>());
        self.add(Step { effect: place.effect(), code, place: Some(place), ..Step::default() });
    }

    /// The changes of variables in a statement. A variable that hides another one counts as a change of that.
    fn changes_of_variables(&self, stmt: &Stmt) -> Vec<String> {
        let Some(Code { locals, .. }) = self.code else { return Vec::new() };
        let mut changed = Vec::new();
        match &stmt.kind {
            StmtKind::Assign(place, _) | StmtKind::Update(place, ..) => {
                changed.extend(if let PlaceRoot::Local(local) = place.root { Some(local) } else { None });
            }
            StmtKind::Let(pattern, _) => {
                bound_variables(pattern, &mut changed);
                changed.retain(|own| locals.iter().any(|(id, it)| id < *own && it.name == locals[*own].name));
            }
            _ => {}
        }

        let names = changed.into_iter().map(|local| &locals[local].name);
        names.filter(|name| !verdi_core::is_hidden(name)).map(|name| change_effect(name)).collect()
    }
}

impl Visitor for Flow<'_, '_> {
    fn visit_expr(&mut self, e: &Expr) {
        match &e.kind {
            ExprKind::If(Condition::Expr(test) | Condition::Let(_, test), then, otherwise) => {
                self.visit_expr(test);
                let test = self.emitter.hash_of(test.span);
                self.tests.push(test);
                self.branch([
                    Some((Block::Then(test), &**then)),
                    otherwise.as_deref().map(|it| (Block::Else(test), it)),
                ]);
            }
            ExprKind::Match(value, arms) => {
                self.visit_expr(value);
                let arms = arms.iter().map(|arm| Some((Block::Arm(self.text(arm.pattern.span)), &arm.body)));
                self.branch(Vec::from_iter(arms));
            }
            ExprKind::Scope(label, body) => {
                self.scopes.push((*label, Vec::new()));
                self.visit_expr(body);
                let left = self.scopes.pop().map(|(_, left)| left).unwrap_or_default();
                self.join(left);
            }
            ExprKind::CallProc(proc, _) => {
                self.walk_expr(e);
                self.add_effects_of(*proc);
            }
            ExprKind::Wait(Wait { until: WaitFor::Proc(proc), .. }, _) => {
                self.walk_expr(e);
                self.awaiting.push(e.span);
                self.run(&self.kind.procs[*proc].code);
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
            StmtKind::For(pattern, source, body) => {
                self.visit_expr(source);
                self.branch([Some((Block::For(self.text(pattern.span)), body)), None]);
            }
            StmtKind::Loop(body) => self.visit_block(Block::Loop, body),
            StmtKind::Spawn { proc, call, .. } => {
                self.walk_expr(call);
                self.add_effects_of(*proc);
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

        let mut effects = self.changes_of_variables(stmt);
        effects.extend(effect(self.emitter.innermost(), self.kind, stmt));
        let emitter = self.emitter;
        self.add_effects(effects.into_iter().map(|effect| (effect, emitter.hash_of(stmt.span))));
    }
}
