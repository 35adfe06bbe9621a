//! Cuts handlers and procs at their waits.

use super::cut::{LaterRounds, Remainder, remainders};
use super::ghost_code::{Ghosts, with_ghost_code};
use super::naming::WaitNames;
use super::rest::{
    Locals, change_exprs, change_stmts, free_variables, is_fixed, name_intermediates, prune, waits,
    with_used_variables,
};
use super::{
    Failure, HANDLER_PLACES_MAX, REPLY, Rest, Rewriter, Root, SYSTEM_PLACES_MAX, Site, Tickets, assign,
    countdown, send, update,
};
use crate::build::{self, block, block_with, either, fresh, int, named, nothing, op, run, unit, when};
use crate::hir::{
    Annotations, Arm, Clauses, Code, Countdown, CtorRef, Delay, Durability, Expr, ExprKind, FoldKind, Label,
    Local, LocalId, Proc, ProcId, ProcRole, Quorum, Span, Stmt, StmtKind, ThreadOrigin, Timer, Ty, Variant,
    Wait, WaitFor,
};
use smol_str::{SmolStr, format_smolstr};
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{CtorRole, FieldRole, HIDDEN, Op, PlaceNames, TimerRole};

/// A handler, or a copy of a proc, that is being cut.
struct Level {
    /// The beginning of the paths of its waits.
    owner: SmolStr,
    /// The parameters that hold the saved variables of what has awaited it.
    inherited: Vec<LocalId>,
    /// Positions in `inherited`.
    ghosts: Ghosts,
    /// The rest of what has awaited it, the innermost first.
    outer: Vec<Rest>,
    /// Of a proc: the type of its result.
    result: Option<Ty>,
}

impl Level {
    /// The level of code that nothing awaits.
    fn root(kind: &str, name: &str) -> Self {
        let owner = format_smolstr!("{kind}, {name}");
        Self { owner, inherited: Vec::new(), ghosts: Ghosts::default(), outer: Vec::new(), result: None }
    }
}

/// A wait of a level.
pub(super) struct Cut {
    pub(super) span: Span,
    pub(super) wait: Wait,
    operands: Vec<Expr>,
    /// Its value, in the code that follows it.
    value: Expr,
    saved: Vec<LocalId>,
    /// Positions in `saved`.
    ghosts: Ghosts,
}

/// What takes the place of a wait.
enum Target {
    /// The position of a [`Site`].
    Site(usize),
    /// The copy of a proc.
    Proc(ProcId),
}

impl Rewriter<'_> {
    pub(super) fn split_all(&mut self) -> Result<(), Failure> {
        self.procs = self.kind.procs.clone();
        // Only their copies are called.
        let awaited = self.kind.procs.iter_mut().filter(|(id, _)| !self.threads.contains_key(id));
        for (_, proc) in awaited.filter(|(_, proc)| waits(&proc.code.body)) {
            proc.code = no_code(proc.span);
            (proc.name, proc.result) = (format_smolstr!("{HIDDEN}{}", proc.name), None);
        }
        self.proc_names = self.kind.procs.values().map(|proc| (proc.name.clone(), 1)).collect();
        let mut handlers = std::mem::take(&mut self.kind.handlers);
        for handler in handlers.iter_mut().filter(|handler| waits(&handler.code.body)) {
            let first_site = self.sites.len();
            self.handler_places = 0;
            let level = Level::root(&self.kind.name, &handler.name);
            self.split(&mut handler.code, &level)?;
            let origin = self.origin(&handler.event);
            self.roots.push(Root { sites: first_site..self.sites.len(), origin, spawned: None });
        }
        self.kind.handlers = handlers;
        for (id, name) in self.threads.clone() {
            let (mut code, first_site) = (self.procs[id].code.clone(), self.sites.len());
            self.handler_places = 0;
            let level = Level::root(&self.kind.name, "thread");
            self.split(&mut code, &level)?;
            self.name_first_place(first_site, &name);
            self.kind.procs[id].code = code;
            let sites = first_site..self.sites.len();
            self.roots.push(Root { sites, origin: ThreadOrigin::Node, spawned: Some(name) });
        }
        Ok(())
    }

    fn split(&mut self, code: &mut Code, level: &Level) -> Result<(), Failure> {
        name_intermediates(&mut code.body, &mut code.locals);
        prune(&mut code.body);
        let mut cuts = number_waits(code);
        cuts.iter().try_for_each(|found| self.count_place(found.span))?;
        let values: Vec<Expr> = cuts.iter().map(|found| found.value.clone()).collect();
        save_variables(code, &mut cuts, &values, level, self.system.ghost_code.as_ref());

        let (mut rests, mut targets) = (Vec::new(), Vec::new());
        for found in &cuts {
            let names = self.name_wait(&level.owner, found);
            let result = level.result.clone().map(|ty| self.system.option_of(ty));
            let proc = self.add_proc(
                &format!("after_line_{}", found.wait.line),
                found.span,
                result,
                no_code(found.span),
            );
            self.kind.procs[proc].emitted_name = Some(format_smolstr!("after_{}", names.awaited));
            let rest = Rest {
                proc,
                saved: found.saved.len(),
                value: found.value.ty.clone(),
                result: level.result.clone(),
            };
            let chain = std::iter::once(rest).chain(level.outer.iter().cloned()).collect();
            let saved: Vec<Local> = found.saved.iter().map(|local| code.locals[*local].clone()).collect();
            rests.push(proc);
            targets.push(match found.wait.until {
                WaitFor::Proc(id) => {
                    Target::Proc(self.copy_proc(id, names.path, saved, found.ghosts.clone(), chain)?)
                }
                _ => Target::Site(self.add_site(found, names, &code.locals, saved, chain)),
            });
        }

        let mut locals = code.locals.clone();
        let rounds = if self.system.ghost_code.is_some() {
            LaterRounds::SameVariables
        } else {
            LaterRounds::OwnVariables
        };
        let remainders = remainders(&code.body, &values, &mut locals, rounds);
        self.add_timeless_places(&remainders, &targets);
        for ((found, proc), remainder) in cuts.iter().zip(rests).zip(remainders) {
            let mut body = remainder.code;
            let params = take_saved(&mut body, &mut locals, found);
            self.suspend_all(&mut body, &mut locals, (&cuts, &targets), level);
            self.kind.procs[proc].code = self.part_of_code(params, body, &locals);
        }
        self.suspend_all(&mut code.body, &mut code.locals, (&cuts, &targets), level);
        Ok(())
    }

    fn count_place(&mut self, span: Span) -> Result<(), Failure> {
        self.handler_places += 1;
        self.system.count += 1;
        if self.handler_places > HANDLER_PLACES_MAX {
            Err(Failure::TooManyInHandler(span))
        } else if self.system.count > SYSTEM_PLACES_MAX {
            Err(Failure::TooManyInSystem(span))
        } else {
            Ok(())
        }
    }

    /// Adds what stands for the places of a level in tickets: first for the waits that follow others, then for the rest. The order is
    /// part of Core, by which a checkpoint identifies its program.
    fn add_timeless_places(&mut self, remainders: &[Remainder<Expr>], targets: &[Target]) {
        let mut left: BTreeMap<usize, &Target> = targets.iter().enumerate().collect();
        let following = remainders.iter().flat_map(|remainder| remainder.waits.iter().cloned());
        for numbers in following.chain(std::iter::once(0..targets.len())) {
            for (_, target) in left.extract_if(numbers, |_, _| true) {
                if let Target::Site(site) = target {
                    self.system.add_timeless_place(self.sites[*site].ctor);
                }
            }
        }
    }

    /// A part of some code as code of its own.
    fn part_of_code(&self, params: Vec<LocalId>, body: Expr, locals: &Locals) -> Code {
        if self.system.ghost_code.is_some() {
            Code { params, locals: locals.clone(), body }
        } else {
            with_used_variables(params, body, locals)
        }
    }

    pub(super) fn add_proc(&mut self, stem: &str, span: Span, result: Option<Ty>, code: Code) -> ProcId {
        let mut name = SmolStr::new(stem);
        let mut nth = self.proc_names.get(stem).copied().unwrap_or(1);
        while self.proc_names.contains_key(&name) {
            nth += 1;
            name = format_smolstr!("{stem}_{nth}");
        }
        self.proc_names.extend([(name.clone(), 1), (stem.into(), nth)]);
        self.kind.procs.push(Proc {
            name,
            emitted_name: None,
            span,
            result,
            role: ProcRole::Plain,
            depth: 0,
            code,
        })
    }

    /// A copy of a proc that also takes the saved variables of its caller, and returns `None` if it waits.
    fn copy_proc(
        &mut self,
        id: ProcId,
        owner: SmolStr,
        saved: Vec<Local>,
        ghosts: Ghosts,
        outer: Vec<Rest>,
    ) -> Result<ProcId, Failure> {
        if self.open.contains(&id) {
            return Err(Failure::Recursion);
        }
        let Proc { name, span, result, mut code, .. } = self.procs[id].clone();
        let inherited: Vec<LocalId> =
            saved.into_iter().map(|it| code.locals.push(Local { mutable: false, ..it })).collect();
        code.params.extend(&inherited);
        let system = &*self.system;
        change_stmts(&mut code.body, |stmt| {
            if let StmtKind::Return(value) = &mut stmt.kind {
                *value = Some(system.some(value.take().unwrap_or_else(|| nothing(span))));
            }
        });
        code.body = match &result {
            Some(ty) => system.some(Expr { ty: ty.clone(), ..code.body }),
            None => block_with(span, vec![run(code.body)], system.some(nothing(span))),
        };
        let result = result.unwrap_or_else(unit);
        self.open.push(id);
        self.split(&mut code, &Level { owner, inherited, ghosts, outer, result: Some(result.clone()) })?;
        self.open.pop();
        Ok(self.add_proc(&name, span, Some(self.system.option_of(result)), code))
    }

    fn add_site(
        &mut self,
        found: &Cut,
        names: WaitNames,
        locals: &Locals,
        saved: Vec<Local>,
        rests: Vec<Rest>,
    ) -> usize {
        let Cut { span, wait, .. } = *found;
        let mut fields: Vec<(SmolStr, Ty)> = saved
            .iter()
            .filter(|it| self.is_in_place(it))
            .map(|it| (it.name.clone(), it.ty.clone()))
            .collect();
        match wait.until {
            WaitFor::Answer(_) => fields.push(("#asked".into(), Ty::Node)),
            WaitFor::Answers(call, _) => fields.extend([
                ("#asked".into(), Ty::Set(Box::new(Ty::Node))),
                ("answers".into(), self.answers_ty(call)),
                ("#needed".into(), Ty::Int),
            ]),
            WaitFor::Proc(_) | WaitFor::Condition | WaitFor::Step => {}
        }
        // A variable that another one hides is not shown.
        for at in 0..fields.len() {
            if fields[at].0.is_empty() || fields[at + 1..].iter().any(|(later, _)| *later == fields[at].0) {
                fields[at].0 = format_smolstr!("{}{HIDDEN}{at}", fields[at].0);
            }
        }

        let in_place = |at: &usize| saved[..*at].iter().filter(|it| self.is_in_place(it)).count();
        let ghosts = Ghosts(found.ghosts.0.iter().map(in_place).collect());
        let fields = ghosts.move_to_end(fields);

        let WaitNames { awaited, path } = names;
        let line = wait.line;
        let ctor = self.system.places.len() as u32;
        let mut name = format_smolstr!("line {line}");
        if !self.system.lines.insert(line) {
            name = format_smolstr!("{name}{HIDDEN}{ctor}");
        }
        let role = CtorRole::Place(PlaceNames { stored: path, shown: format_smolstr!("line {line}") });
        self.system.places.push(Variant { name, role, span, fields });

        let is_ready = (wait.until == WaitFor::Condition).then(|| {
            let code = self.part_of_code(found.saved.clone(), found.operands[0].clone(), locals);
            let proc = self.add_proc(&format!("is_ready_at_line_{line}"), span, Some(Ty::Bool), code);
            self.kind.procs[proc].emitted_name = Some(format_smolstr!("meets_{awaited}"));
            self.kind.procs[proc].role = ProcRole::WaitCondition;
            proc
        });
        let timer = match (wait.until, wait.timeout_us) {
            (WaitFor::Step, Some(us)) => Some(self.timer("sleep", TimerRole::Sleep, us)),
            (WaitFor::Step | WaitFor::Condition, None) => Some(self.timer("#resume", TimerRole::Resume, 0)),
            (_, timeout) => timeout.map(|us| self.timer("within", TimerRole::Within, us)),
        };
        self.sites.push(Site { span, wait, ctor, saved, ghosts, timer, is_ready, rests });
        self.sites.len() - 1
    }

    pub(super) fn answers_ty(&self, call: u32) -> Ty {
        let result = self.system.calls[call as usize].result.clone();
        Ty::Map(Box::new(Ty::Node), Box::new(result.unwrap_or_else(unit)))
    }

    /// A timer of this kind, which is added if it is new.
    pub(super) fn timer(&mut self, name: &str, role: TimerRole, us: u64) -> u32 {
        let timer = Timer { name: name.into(), every: false, delays: Some([Delay::Fixed(us); 2]), role };
        let at = self.timers.iter().position(|known| *known == timer).unwrap_or_else(|| {
            self.timers.push(timer);
            self.timers.len() - 1
        }) as u32;
        self.kind.timers.extend((!self.kind.timers.contains(&at)).then_some(at));
        at
    }

    /// Replaces each wait by code that begins it and returns, and each `loop` by one round.
    fn suspend_all(
        &mut self,
        body: &mut Expr,
        locals: &mut Locals,
        (cuts, targets): (&[Cut], &[Target]),
        level: &Level,
    ) {
        change_exprs(body, |expr| {
            let ExprKind::Wait(wait, operands) = &mut expr.kind else { return };
            let (span, ty, number) = (expr.span, expr.ty.clone(), wait.number as usize);
            let value = level.result.clone().map(|result| self.system.none(span, result));
            let leave = Stmt { span, kind: StmtKind::Return(value) };
            *expr = match targets[number] {
                Target::Proc(proc) => {
                    let call = ExprKind::CallProc(proc, std::mem::take(operands));
                    self.or_leave(
                        Expr { span, ty: self.system.option_of(ty.clone()), kind: call },
                        ty,
                        leave,
                        locals,
                    )
                }
                Target::Site(site) => {
                    let saved = operands.split_off(cuts[number].operands.len());
                    self.suspend(site, (std::mem::take(operands), saved), (ty, leave), locals)
                }
            };
        });
        change_stmts(body, |stmt| {
            if let StmtKind::Loop(round) = &mut stmt.kind {
                self.system.has_loops = true;
                let value = level.result.clone().map(|result| self.system.none(stmt.span, result));
                *stmt = one_round(stmt.span, std::mem::replace(round, nothing(stmt.span)), value);
            }
        });
        prune(body);
    }

    /// `match call { Some(value) => value, None => leave }`.
    fn or_leave(&self, call: Expr, ty: Ty, leave: Stmt, locals: &mut Locals) -> Expr {
        let span = call.span;
        let (value, binds) = fresh(locals, "#value", span, ty.clone());
        let ctor = |tag, fields| {
            build::ctor_pattern(span, call.ty.clone(), CtorRef::Data(self.system.option, tag), fields)
        };
        let waiting = Expr { ty: ty.clone(), ..block(span, vec![leave]) };
        let arms = vec![
            Arm { pattern: ctor(1, vec![binds]), body: value },
            Arm { pattern: ctor(0, Vec::new()), body: waiting },
        ];
        Expr { span, ty, kind: ExprKind::Match(Box::new(call), arms) }
    }

    fn suspend(
        &mut self,
        site: usize,
        (operands, saved): (Vec<Expr>, Vec<Expr>),
        (ty, leave): (Ty, Stmt),
        locals: &mut Locals,
    ) -> Expr {
        let (Site { span, wait, .. }, mut stmts) = (&self.sites[site], Vec::new());
        let (span, wait) = (*span, *wait);
        let operands = operands.into_iter().filter(|_| wait.until != WaitFor::Condition);
        let mut operands: Vec<Expr> = operands
            .map(|it| if is_fixed(&it, locals) { it } else { named(locals, &mut stmts, "#operand", it) })
            .collect();
        let at_once = || Expr { span, ty: Ty::Duration, kind: ExprKind::Duration(0) };
        let duration = wait.timeout_us.and_then(|_| operands.pop()).unwrap_or_else(at_once);
        if let WaitFor::Answer(call) | WaitFor::Answers(call, _) = wait.until {
            operands.extend(self.process_in_request(span, call, (locals, &mut stmts)));
        }

        match wait.until {
            WaitFor::Answer(call) => {
                let peer = operands.remove(0);
                let ticket = self.begin(
                    (site, duration, operands.first()),
                    saved,
                    vec![peer.clone()],
                    (locals, &mut stmts),
                );
                operands.push(self.system.some(ticket));
                stmts.push(send(self.system.request(call), operands, peer));
            }
            WaitFor::Answers(call, quorum) => {
                let (asked, needed) = who_is_asked(quorum, &mut operands, (locals, &mut stmts));
                let answers = Expr { span, ty: self.answers_ty(call), kind: ExprKind::Map(Vec::new()) };
                let mut waiting = Vec::new();
                let ticket = self.begin(
                    (site, duration, operands.first()),
                    saved,
                    vec![asked.clone(), answers.clone(), needed.clone()],
                    (locals, &mut waiting),
                );
                let mut ask = |ticket: Expr| {
                    let (peer, binds) = fresh(locals, "#peer", span, Ty::Node);
                    let request = send(
                        self.system.request(call),
                        operands.iter().cloned().chain([ticket]).collect(),
                        peer,
                    );
                    Stmt { span, kind: StmtKind::For(binds, asked.clone(), block(span, vec![request])) }
                };
                waiting.extend([ask(self.system.some(ticket)), leave]);
                let value = if wait.timeout_us.is_some() { self.system.some(answers) } else { answers };
                let at_once =
                    block_with(span, vec![ask(self.system.none(span, self.system.ticket_ty()))], value);
                let waiting = Expr { ty: ty.clone(), ..block(span, waiting) };
                let must_wait = op(Ty::Bool, Op::Gt, vec![needed, int(span, 0)]);
                return block_with(span, stmts, either(ty, must_wait, waiting, at_once));
            }
            WaitFor::Proc(_) | WaitFor::Condition | WaitFor::Step => {
                drop(self.begin((site, duration, None), saved, Vec::new(), (locals, &mut stmts)))
            }
        }
        stmts.push(leave);
        Expr { ty, ..block(span, stmts) }
    }

    /// Stores a wait, and starts its timer. Returns its ticket. `argument` is the first of its call.
    fn begin(
        &mut self,
        (site, duration, argument): (usize, Expr, Option<&Expr>),
        saved: Vec<Expr>,
        asked: Vec<Expr>,
        (locals, stmts): (&mut Locals, &mut Vec<Stmt>),
    ) -> Expr {
        let Site { span, ctor, timer, .. } = self.sites[site];
        let (mut fields, mut reply) = (Vec::new(), None);
        for (local, value) in self.sites[site].saved.iter().zip(saved) {
            if self.is_in_place(local) { fields.push(value) } else { reply = Some(value) }
        }
        fields.extend(asked);
        let fields = self.sites[site].ghosts.move_to_end(fields);
        let wait = named(locals, stmts, "#wait", self.system.wait_at(span, ctor, fields));
        let place = self.system.timeless(ctor, &wait);
        let tag = self.tag_of_wait((self.sites[site].wait.until, argument), &wait, (locals, stmts));
        let ticket = self.new_ticket(&place, tag, (locals, stmts));
        let ticket = named(locals, stmts, "#ticket", ticket);
        stmts.push(update(&self.waits(span), Op::MapInsert, vec![ticket.clone(), wait]));
        if let Some(reply) = reply {
            let (asker, binds) = fresh(locals, REPLY, span, self.asker_ty());
            let keep = update(&self.replies(span), Op::MapInsert, vec![ticket.clone(), asker]);
            stmts.push(when(self.system.is_some(reply, binds), vec![keep], Vec::new()));
        }
        let begins = Countdown::BeginWait(ticket.clone(), Box::new(duration));
        stmts.extend(timer.map(|timer| countdown(span, timer, begins)));
        let timer = timer.filter(|timer| self.timers[*timer as usize].role != TimerRole::Resume);
        stmts.extend(timer.map(|timer| Stmt { span, kind: StmtKind::Start(timer) }));
        ticket
    }

    fn new_ticket(
        &mut self,
        wait: &Expr,
        tag: Option<Expr>,
        (locals, stmts): (&mut Locals, &mut Vec<Stmt>),
    ) -> Expr {
        let (span, waits) = (wait.span, self.waits(wait.span));
        let (ty, ctor, place) = (
            self.system.ticket_ty(),
            CtorRef::Data(self.system.ticket, 0),
            self.system.releases().then_some(wait),
        );
        let ticket = |number: Expr| Expr {
            span,
            ty: ty.clone(),
            kind: ExprKind::Make(
                ctor,
                std::iter::once(number).chain(place.cloned()).chain(tag.clone()).collect(),
            ),
        };
        if !matches!(self.system.tickets, Tickets::Reused | Tickets::OfOlderRun) {
            let count = self.field("#tickets", FieldRole::Tickets, Durability::Durable, int(span, 0));
            stmts.push(assign(&count, op(Ty::Int, Op::Add, vec![count.clone(), int(span, 1)])));
            return ticket(count);
        }
        // The least number that no equal wait has.
        let (number, binds) = fresh(locals, "#number", span, Ty::Int);
        let most = op(Ty::Int, Op::MapLen, vec![waits.clone()]);
        let numbers = op(Ty::List(Box::new(Ty::Int)), Op::RangeInclusive, vec![int(span, 0), most]);
        let is_free =
            op(Ty::Bool, Op::Not, vec![op(Ty::Bool, Op::MapContains, vec![waits, ticket(number.clone())])]);
        let free = Clauses { binders: vec![(binds, numbers)], filter: Some(Box::new(is_free)) };
        ticket(Expr { span, ty: Ty::Int, kind: ExprKind::Fold(FoldKind::Min, Box::new(number), free) })
    }
}

/// The set of nodes that a call asks, and the number of answers that it needs. Leaves only the arguments in `operands`.
fn who_is_asked(
    quorum: Quorum,
    operands: &mut Vec<Expr>,
    (locals, stmts): (&mut Locals, &mut Vec<Stmt>),
) -> (Expr, Expr) {
    let count = (quorum == Quorum::Count).then(|| operands.remove(0));
    let (nodes, ty) = (operands.remove(0), Ty::Set(Box::new(Ty::Node)));
    let span = nodes.span;
    let asked = match nodes.ty {
        Ty::Set(_) => nodes,
        _ => {
            let (node, binds) = fresh(locals, "#node", span, Ty::Node);
            let all = ExprKind::Comprehension(
                Box::new(node),
                Clauses { binders: vec![(binds, nodes)], filter: None },
            );
            named(locals, stmts, "#asked", Expr { span, ty, kind: all })
        }
    };
    let all = op(Ty::Int, Op::SetLen, vec![asked.clone()]);
    let needed = match quorum {
        Quorum::Majority => {
            op(Ty::Int, Op::Add, vec![op(Ty::Int, Op::Div, vec![all, int(span, 2)]), int(span, 1)])
        }
        Quorum::All | Quorum::Count => count.unwrap_or(all),
    };
    (asked, named(locals, stmts, "#needed", needed))
}

/// What is left of a `loop` whose waits return. The checker has found that no path comes to the end of the round, but the code may
/// not show that. Nothing leaves the scope: it shows coverage where a round begins.
fn one_round(span: Span, round: Expr, result: Option<Expr>) -> Stmt {
    let end = Span { start: span.end - 1, ..span };
    let is_not_reached = StmtKind::Assert(build::boolean(end, false), "each round of a loop waits".into());
    let ends = [is_not_reached, StmtKind::Return(result)].map(|kind| Stmt { span: end, kind });
    let body = block(span, std::iter::once(run(round)).chain(ends).collect());
    run(Expr { span, ty: unit(), kind: ExprKind::Scope(Label(u32::MAX), Box::new(body)) })
}

fn no_code(span: Span) -> Code {
    build::code(block(span, Vec::new()))
}

/// Numbers the waits of some code in postorder. Returns them, without their saved variables.
fn number_waits(code: &mut Code) -> Vec<Cut> {
    let Code { locals, body, .. } = code;
    let mut cuts: Vec<Cut> = Vec::new();
    change_exprs(body, |expr| {
        let ExprKind::Wait(wait, operands) = &mut expr.kind else { return };
        wait.number = cuts.len() as u32;
        let value = if expr.ty == unit() {
            nothing(expr.span)
        } else {
            fresh(locals, "#value", expr.span, expr.ty.clone()).0
        };
        cuts.push(Cut {
            span: expr.span,
            wait: *wait,
            operands: operands.clone(),
            value,
            saved: Vec::new(),
            ghosts: Ghosts::default(),
        });
    });
    cuts
}

/// For each wait, the variables that its condition and the code after it need.
fn needed_variables(body: &Expr, locals: &Locals, cuts: &[Cut], values: &[Expr]) -> Vec<BTreeSet<LocalId>> {
    let needed_by = |(found, remainder): (&Cut, Remainder<Expr>)| {
        let mut rest = remainder.code;
        prune(&mut rest);
        let mut needed = &free_variables(&rest) - &free_variables(&found.value);
        needed.extend(
            found.operands.iter().filter(|_| found.wait.until == WaitFor::Condition).flat_map(free_variables),
        );
        needed
    };
    let remainders = remainders(body, values, &mut locals.clone(), LaterRounds::OwnVariables);
    cuts.iter().zip(remainders).map(needed_by).collect()
}

/// Adds to the operands of each wait the variables that it has to save.
fn save_variables(
    code: &mut Code,
    cuts: &mut [Cut],
    values: &[Expr],
    level: &Level,
    ghost_code: Option<&Annotations>,
) {
    let Code { locals, body, .. } = code;
    let by_system = needed_variables(body, locals, cuts, values);
    let with_proof = ghost_code.map(|it| needed_variables(&with_ghost_code(body, it), locals, cuts, values));

    for (number, (found, needed)) in cuts.iter_mut().zip(by_system).enumerate() {
        found.saved = level.inherited.iter().chain(&needed).copied().collect();
        found.ghosts.clone_from(&level.ghosts);
        for local in with_proof.iter().flat_map(|all| &all[number] - &needed) {
            found.ghosts.0.insert(found.saved.len());
            found.saved.push(local);
        }
    }

    change_exprs(body, |expr| {
        let ExprKind::Wait(wait, operands) = &mut expr.kind else { return };
        let saved = cuts[wait.number as usize].saved.iter();
        operands.extend(saved.map(|local| build::read(expr.span, *local, locals[*local].ty.clone())));
    });
}

/// Returns the parameters of the code that follows a wait: its saved variables and its value.
fn take_saved(rest: &mut Expr, locals: &mut Locals, found: &Cut) -> Vec<LocalId> {
    let mut stmts = Vec::new();
    let params = found.saved.iter().copied().chain(free_variables(&found.value)).map(|local| {
        if !locals[local].mutable {
            return local;
        }
        let param = locals.push(Local { mutable: false, ..locals[local].clone() });
        stmts.push(build::define(
            found.span,
            local,
            build::read(found.span, param, locals[param].ty.clone()),
        ));
        param
    });
    let params = params.collect();
    if !stmts.is_empty() {
        *rest = block_with(found.span, stmts, rest.clone());
    }
    params
}
