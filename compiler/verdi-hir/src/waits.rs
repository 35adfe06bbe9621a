//! Calls and waits, rewritten into ordinary messages, fields, timers and handlers. Nothing below knows of them, apart from
//! [releases](verdi_core::Calls).
//!
//! A handler that comes to a wait stores its *place* and the variables that it still needs in a field of its node, under a *ticket*, and
//! returns. The handler of the answer or timeout takes the entry out, and calls a proc with the rest of the code.
//!
//! - [`ghost_code`] ties the code of a proof to its place, and gives it its variables.
//! - [`threads`] turns each `spawn` into the call of a proc that begins with a wait.
//! - [`prepare`] makes explicit what the rest of a handler needs: its caller, its answer, its timer.
//! - [`rest`] names what has been computed when a wait begins, and [`cut`] finds the code that follows it.
//! - [`split`] cuts handlers and procs at their waits. A proc that waits is copied for each place that awaits it.
//! - [`naming`] gives each wait a name that depends on no line.
//! - [`dispatch`] adds the handlers that end waits.
//! - [`down`] lets a node notice the crashes of its callers.
//! - [`handles`] keeps the handles of transactions fresh.
//! - [`views`] describes the places, and defines what properties read of them.
//!
//! A request whose guard is false stays in flight: its step is [not enabled](Stmt::is_not_enabled). With
//! numbered tickets, a wait for the guard follows, which no check, test or proof reaches. It gives the model
//! the fields and places of deployed nodes, which can [keep such a
//! request](crate::lower::Options::keeps_requests).

mod cut;
mod dispatch;
mod down;
mod ghost_code;
mod handles;
mod naming;
mod prepare;
mod reach;
pub(crate) mod rest;
mod split;
mod threads;
mod unmade;
mod views;

use crate::build::{self};
use crate::hir::{
    Annotations, Call, Code, Countdown, CtorRef, Durability, Event, Expr, ExprKind, Field, FieldId, Fire,
    FnId, Kind, KindId, Local, Members, Network, NetworkId, Pattern, Place, PlaceRoot, ProcId, Program, Rule,
    Span, Stmt, StmtKind, Subject, System, SystemId, ThreadOrigin, Timer, Ty, TypeDef, TypeId, Variant, Wait,
    WaitFor, WaitPlace, WaitPlaces, Watchers, Written,
};
use crate::visit::{TreeNode, preorder};
use cranelift_entity::PrimaryMap;
use ghost_code::Ghosts;
use handles::Handles;
use rustc_hash::{FxHashMap, FxHashSet};
use smol_str::{SmolStr, format_smolstr};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{
    CtorRole, DataRole, Fairness, FieldRole, HIDDEN, Op, PROCESS, PlaceNames, TICKET_PLACE, TimerRole,
};

pub(crate) use reach::reached;
pub use rest::waits;
pub(crate) use rest::{free_variables, operands, stmt_operands, with_own_variables};
pub use unmade::Unmade;
pub(crate) use views::define_view;

/// The most places at which one handler can wait. One in a proc counts once for each way to reach it. The code that follows a wait is
/// copied as far as it can run in one step, so its size can grow with the square of this number.
pub(crate) const HANDLER_PLACES_MAX: usize = 2_000;

/// The most places at which all handlers of a system can wait.
pub(crate) const SYSTEM_PLACES_MAX: usize = 20_000;

/// The name of the rule that ends `yield` and `await until`, and begins threads.
pub(crate) const RESUME: &str = "resume";

/// The name of the rule that runs `on down`.
pub(crate) const DOWN: &str = "down";

/// The name of the type of tickets, and of its constructor.
const TICKET: &str = "#Ticket";

/// The variable with the asker and the ticket of the call that a handler has to answer.
const REPLY: &str = "#reply";

/// How waits are told apart.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Tickets {
    /// Each has a new number, also after a crash. Old answers stay in flight and are ignored. This is what is
    /// deployed, proved and transformed.
    #[default]
    Numbered,
    /// Each is named by its place and variables, and is [released](verdi_core::Calls) at its end. This has the fewest worlds.
    Reused,
    /// They are released too, but are numbered in order, so that a test can take the oldest.
    Ordered,
    /// They are reused, in a run that was saved without the steps of the rule `down`.
    OfOlderRun,
}

/// Why a system cannot be rewritten.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Failure {
    /// A proc awaits itself, which is reported as any recursion.
    Recursion,
    /// This wait is one too many for its handler.
    TooManyInHandler(Span),
    /// This wait is one too many for its system.
    TooManyInSystem(Span),
}

impl System {
    /// Defines the rules that follow those of the network.
    pub(crate) fn define_rules(&mut self) {
        self.resume = self.rule_of_timer(RESUME, TimerRole::Resume);
        self.down = self.rule_of_timer(DOWN, TimerRole::Down);
        self.announcing = self.announcing_rule();
    }

    /// These rules, each with its guards. What keeps a node from resuming also keeps it from `on down`.
    pub fn added_rules<'s>(&'s self, network: &'s Network) -> impl Iterator<Item = (&'s Rule, &'s [Code])> {
        let at_nodes = self.resume.iter().chain(&self.down).map(|rule| (rule, &network.resume_guards[..]));
        at_nodes.chain(self.announcing.iter().map(|rule| (rule, &rule.guards[..])))
    }

    /// The guards of a rule of the network, with the one that keeps it from copying statements.
    pub fn guards_of<'s>(&'s self, rule: &'s Rule) -> impl Iterator<Item = &'s Code> {
        let written = self.written.as_deref().filter(|_| rule.only_copies());
        rule.guards.iter().chain(written.and_then(|written| written.copy_guard.as_ref()))
    }

    /// The rule that fires the timer with a role, if there is such a timer.
    fn rule_of_timer(&self, name: &str, role: TimerRole) -> Option<Rule> {
        let timer = self.members.timer_with(role)?;
        let span = self.span;
        let mut locals = PrimaryMap::new();
        let kinds = self.members.kinds.iter().filter(|(_, kind)| kind.timers.contains(&timer));
        let nodes = kinds.map(|(id, kind)| nodes_of(span, id, kind));
        let nodes = nodes.reduce(|all, more| build::op(all.ty.clone(), Op::ListConcat, vec![all, more]))?;

        let at = build::fresh(&mut locals, "n", span, Ty::Node).0;
        let timer = Expr { span, ty: Ty::Timer, kind: ExprKind::Make(CtorRef::Timer(timer), Vec::new()) };
        let body = build::block(span, vec![Stmt { span, kind: StmtKind::Fire(Fire::Timeout { timer, at }) }]);
        Some(Rule {
            name: name.into(),
            span,
            doc: String::new(),
            fairness: Fairness::Weak,
            binders: vec![("n".into(), Ty::Node)],
            domains: vec![build::code(nodes)],
            guards: Vec::new(),
            body: Code { params: locals.keys().collect(), locals, body },
        })
    }
}

/// The list of the nodes of a kind.
fn nodes_of(span: Span, id: KindId, kind: &Kind) -> Expr {
    let kind = match kind.count {
        Some(_) => ExprKind::Nodes(Some(id)),
        None => ExprKind::List(vec![Expr { span, ty: Ty::Node, kind: ExprKind::SingleNode(id) }]),
    };
    Expr { span, ty: Ty::List(Box::new(Ty::Node)), kind }
}

impl Program {
    /// Whether this is a type of tickets.
    pub fn is_ticket(&self, ty: &Ty) -> bool {
        matches!(ty, Ty::Data(id, _) if self.types[*id].role == DataRole::Ticket)
    }
}

impl Stmt {
    /// A choice from nothing.
    fn not_enabled(span: Span) -> Self {
        let nothing = Expr { span, ty: Ty::List(Box::new(Ty::Bool)), kind: ExprKind::List(Vec::new()) };
        build::run(Expr { span, ty: Ty::Bool, kind: ExprKind::Choose(Box::new(nothing)) })
    }

    /// Whether it disables the step of a request whose guard is false. Every other choice is from a
    /// comprehension.
    pub fn is_not_enabled(&self) -> bool {
        let StmtKind::Expr(Expr { kind: ExprKind::Choose(among), .. }) = &self.kind else { return false };
        matches!(among.kind, ExprKind::List(_))
    }
}

impl Kind {
    /// The field with its handlers that wait, if any can.
    pub fn waits(&self) -> Option<FieldId> {
        self.fields.iter().find(|(_, field)| field.role == FieldRole::Waits).map(|(id, _)| id)
    }
}

/// Rewrites a system, if it has calls or waits.
pub(crate) fn rewrite(program: &mut Program, system: SystemId) -> Result<(), Failure> {
    let members = &program.systems[system].members;
    if members.calls.is_empty() && !members.kinds.values().any(kind_waits) {
        return Ok(());
    }
    let (mut members, span) = (members.clone(), program.systems[system].span);
    ghost_code::prepare(program, &mut members);
    let [ticket, wait] = [(TICKET, DataRole::Ticket), ("#Wait", DataRole::Wait)].map(|(name, role)| {
        let def = TypeDef {
            name: name.into(),
            role,
            span,
            system: Some(system),
            params: Vec::new(),
            ctors: Vec::new(),
        };
        program.types.push(def)
    });
    let notice = down::declare(program, system, &members);
    let places = WaitPlaces::default();
    let written = Written { members, ticket, wait, notice, places, statements: Vec::new(), copy_guard: None };
    program.systems[system].written = Some(Box::new(written));
    rewrite_with(program, system, Tickets::Numbered)
}

/// The program with other tickets for the system of a subject. They stay numbered under a transformer, and under a network
/// that makes packets or keeps them in its variables, where a release would not reach them.
#[expect(clippy::expect_used, reason = "the system has been rewritten once, and other tickets add no places")]
pub(crate) fn with_tickets<'p>(
    program: &'p Program,
    subject: &Subject,
    network: NetworkId,
    tickets: Tickets,
) -> Cow<'p, Program> {
    let system = crate::elaborate::resolve(program, subject).map(|(system, _)| system);
    let keeps_packets = hides_packets(program, &program.networks[network]);
    let mut program = Cow::Borrowed(program);
    let system = system.filter(|system| program.systems[*system].written.is_some());
    if let Some(system) = system.filter(|_| tickets != Tickets::Numbered && !keeps_packets) {
        rewrite_with(program.to_mut(), system, tickets).expect("it has no more places than with numbers");
    }
    program
}

pub(crate) fn hides_packets(program: &Program, network: &Network) -> bool {
    let mut hides = network.vars.iter().any(|var| has_packets(program, &var.ty));
    for code in network.rules.iter().flat_map(|rule| rule.domains.iter().chain([&rule.body])) {
        preorder(&code.body, |node| {
            if let TreeNode::Expr(expr) = node
                && let ExprKind::Make(..) | ExprKind::Copy(..) | ExprKind::Call(..) = expr.kind
            {
                hides |= has_packets(program, &expr.ty);
            }
        });
    }
    hides
}

pub(crate) fn has_packets(program: &Program, ty: &Ty) -> bool {
    let in_fields = |id: &TypeId| {
        program.types[*id].ctors.iter().flat_map(|ctor| &ctor.fields).any(|(_, ty)| has_packets(program, ty))
    };
    matches!(ty, Ty::Packet | Ty::Message)
        || matches!(ty, Ty::Data(id, _) if in_fields(id))
        || ty.parts().any(|part| has_packets(program, part))
}

fn timed_types(program: &Program) -> BTreeSet<TypeId> {
    let mut found = BTreeSet::new();
    loop {
        let is_timed = |def: &TypeDef| {
            let mut fields = def.ctors.iter().flat_map(|ctor| &ctor.fields);
            def.role == DataRole::Plain && fields.any(|(_, ty)| has_time(ty, &found))
        };
        let more: BTreeSet<TypeId> =
            program.types.iter().filter(|(_, def)| is_timed(def)).map(|(id, _)| id).collect();
        if more == found {
            return found;
        }
        found = more;
    }
}

fn has_time(ty: &Ty, timed_types: &BTreeSet<TypeId>) -> bool {
    matches!(ty, Ty::Time | Ty::Duration)
        || matches!(ty, Ty::Data(id, _) if timed_types.contains(id))
        || ty.parts().any(|part| has_time(part, timed_types))
}

fn kind_waits(kind: &Kind) -> bool {
    let handlers = kind.handlers.iter().map(|handler| &handler.code);
    let mut codes = handlers.chain(kind.procs.values().map(|proc| &proc.code));
    codes.any(|code| waits(&code.body) || threads::spawns(&code.body))
}

fn rewrite_with(program: &mut Program, system: SystemId, tickets: Tickets) -> Result<(), Failure> {
    let Some(written) = program.systems[system].written.as_deref() else { return Ok(()) };
    let (mut members, ticket, wait) = (written.members.clone(), written.ticket, written.wait);
    // Checks and tests name timers by their positions in the first rewriting.
    members.timers.clone_from(&program.systems[system].members.timers);
    let calls = members.calls.clone();
    let option = program.builtin.option.unwrap_or_default();
    let span = program.systems[system].span;
    let watchers = down::watchers(&members);
    let announcements = usize::from(!watchers.is_empty());
    members.messages.extend((!watchers.is_empty()).then(|| down::crash_message(span)));
    members.watchers.clone_from(&watchers);

    let first = members.messages.len() as u32;
    let mut shared = Shared {
        written: written.members.clone(),
        handles: Handles::of(program, written, tickets != Tickets::Numbered),
        watchers,
        notice: written.notice,
        is_down_fns: down::is_down_fns(program),
        id: system,
        described: Vec::new(),
        tickets,
        option,
        ticket,
        wait,
        calls,
        first,
        places: Vec::new(),
        spans: BTreeMap::new(),
        has_loops: false,
        unlimited: BTreeSet::new(),
        lines: FxHashSet::default(),
        path_counts: FxHashMap::default(),
        timeless_places: FxHashMap::default(),
        count: 0,
        ghost_code: members.proof.as_ref().map(|proof| proof.annotations.clone()),
        timed_types: timed_types(program),
    };
    let Members { kinds, timers, messages, .. } = &mut members;
    for (id, kind) in kinds.iter_mut() {
        Rewriter {
            system: &mut shared,
            id,
            down: down::DownProcs::default(),
            timers,
            kind,
            procs: PrimaryMap::new(),
            sites: Vec::new(),
            roots: Vec::new(),
            open: Vec::new(),
            threads: BTreeMap::new(),
            handler_places: 0,
            proc_names: FxHashMap::default(),
            arming_procs: FxHashMap::default(),
            free_tag: None,
        }
        .run()?;
    }

    let mut names: FxHashSet<SmolStr> = messages.iter().map(|known| known.name.clone()).collect();
    for mut message in shared.messages(span) {
        if names.contains(&message.name) {
            // Saved runs have these names, so the announcement does not count.
            message.name = format_smolstr!("{}{HIDDEN}{}", message.name, messages.len() - announcements);
        }
        names.insert(message.name.clone());
        messages.push(message);
    }
    let mut fields = vec![("#number".into(), Ty::Int)];
    fields.extend(shared.releases().then(|| (TICKET_PLACE.into(), shared.wait_ty())));
    let of_wait = Variant { name: TICKET.into(), role: CtorRole::Plain, span, fields };
    program.types[ticket].ctors = shared.ticket_ctors(of_wait);
    let statements = shared.statements();
    let copy_guard = shared.copy_guard(span, messages);
    members.wait_spans = shared.spans;
    members.has_loops = shared.has_loops;
    members.unlimited_waits = shared.unlimited.into_iter().collect();
    for place in shared.described.iter().filter(|place| matches!(place.origin, ThreadOrigin::Call(_))) {
        let ctor = &mut shared.places[place.ctor as usize];
        if let Some(names) = ctor.role.place_names().cloned() {
            ctor.role = CtorRole::PlaceInCall(names);
        }
    }
    // A type needs a constructor.
    let nowhere = shared.places.is_empty().then(|| Variant {
        name: "Nowhere".into(),
        role: CtorRole::Plain,
        span,
        fields: Vec::new(),
    });
    program.types[wait].ctors = shared.places.into_iter().chain(nowhere).collect();
    ghost_code::renumber_timers(program, system, &mut members);
    program.systems[system].members = members;
    program.systems[system].define_rules();
    if let Some(written) = &mut program.systems[system].written {
        written.places = WaitPlaces(shared.described);
        written.statements = statements;
        written.copy_guard = copy_guard;
    }
    for view in program.thread_views.clone().iter().filter(|it| it.system == system) {
        define_view(program, view);
    }
    Ok(())
}

/// What the kinds of a system have in common.
struct Shared {
    id: SystemId,
    /// The system before this rewriting.
    written: Members,
    watchers: Watchers,
    handles: Handles,
    /// See [`Written::notice`].
    notice: Option<TypeId>,
    is_down_fns: BTreeSet<FnId>,
    /// See [`Written::places`].
    described: Vec<WaitPlace>,
    tickets: Tickets,
    option: TypeId,
    ticket: TypeId,
    /// The type with a constructor for each place.
    wait: TypeId,
    calls: Vec<Call>,
    /// The message of the first request.
    first: u32,
    places: Vec<Variant>,
    /// See [`Members::wait_spans`].
    spans: BTreeMap<u32, Vec<Span>>,
    /// See [`verdi_core::Calls::has_loops`].
    has_loops: bool,
    /// See [`Members::unlimited_waits`].
    unlimited: BTreeSet<u32>,
    /// The lines that have a place.
    lines: FxHashSet<u32>,
    /// How many waits have each path, apart from their numbers.
    path_counts: FxHashMap<SmolStr, u32>,
    /// For each place with instants or durations, the one without fields that stands for it in tickets.
    timeless_places: FxHashMap<u32, u32>,
    /// The number of places, and of copies of procs.
    count: usize,
    /// The code of the system's proof by hand, if it has one. It refers to variables by their numbers.
    ghost_code: Option<Annotations>,
    /// The data types whose values may contain instants or durations, whatever their type arguments are.
    timed_types: BTreeSet<TypeId>,
}

impl Shared {
    fn releases(&self) -> bool {
        self.tickets != Tickets::Numbered
    }

    /// Adds the constructor that stands for a place in tickets, if it needs one.
    fn add_timeless_place(&mut self, ctor: u32) {
        let Variant { span, fields, role, .. } = &self.places[ctor as usize];
        if let Some(names) = role.place_names()
            && self.releases()
            && fields.iter().any(|(_, ty)| has_time(ty, &self.timed_types))
        {
            let stored = format_smolstr!("{}, without variables", names.stored);
            let place = Variant {
                name: format_smolstr!("{HIDDEN}{ctor}"),
                role: CtorRole::Place(PlaceNames { stored, shown: SmolStr::default() }),
                span: *span,
                fields: Vec::new(),
            };
            self.timeless_places.insert(ctor, self.places.len() as u32);
            self.places.push(place);
        }
    }

    /// What a ticket says of its wait. It has no instants or durations: tickets that differ only in these would be equal once they are forgotten.
    fn timeless(&self, ctor: u32, wait: &Expr) -> Expr {
        let Some(at) = self.timeless_places.get(&ctor) else { return wait.clone() };
        Expr { kind: ExprKind::Make(CtorRef::Data(self.wait, *at), Vec::new()), ..wait.clone() }
    }

    fn ticket_ty(&self) -> Ty {
        Ty::Data(self.ticket, Vec::new())
    }

    fn wait_ty(&self) -> Ty {
        Ty::Data(self.wait, Vec::new())
    }

    /// A wait at a place, with the fields of that place.
    fn wait_at(&self, span: Span, place: u32, fields: Vec<Expr>) -> Expr {
        Expr { span, ty: self.wait_ty(), kind: ExprKind::Make(CtorRef::Data(self.wait, place), fields) }
    }

    fn option_of(&self, ty: Ty) -> Ty {
        Ty::Data(self.option, vec![ty])
    }

    fn some(&self, value: Expr) -> Expr {
        let (span, ty) = (value.span, self.option_of(value.ty.clone()));
        Expr { span, ty, kind: ExprKind::Make(CtorRef::Data(self.option, 1), vec![value]) }
    }

    fn none(&self, span: Span, of: Ty) -> Expr {
        Expr { span, ty: self.option_of(of), kind: ExprKind::Make(CtorRef::Data(self.option, 0), Vec::new()) }
    }

    fn is_some(&self, value: Expr, content: Pattern) -> Expr {
        let pattern =
            build::ctor_pattern(value.span, value.ty.clone(), CtorRef::Data(self.option, 1), vec![content]);
        build::is(value, pattern)
    }

    fn request(&self, call: u32) -> CtorRef {
        CtorRef::Message(self.first + 2 * call)
    }

    fn answer(&self, call: u32) -> CtorRef {
        CtorRef::Message(self.first + 2 * call + 1)
    }

    fn release(&self) -> CtorRef {
        self.request(self.calls.len() as u32)
    }

    /// Each request and its answer, and the release. Kinds may have calls of the same name.
    fn messages(&self, span: Span) -> Vec<Variant> {
        let ticket = |ty: Ty| (SmolStr::new_static("#ticket"), ty);
        let mut messages = Vec::new();
        for call in &self.calls {
            let mut request = Variant { role: CtorRole::Request, ..call.request.clone() };
            request.fields.extend(self.process_ty(call.kind).map(|ty| (PROCESS.into(), ty)));
            request.fields.push(ticket(self.option_of(self.ticket_ty())));
            let value = call.result.iter().map(|ty| (SmolStr::new_static("value"), ty.clone()));
            let fields = value.chain([ticket(self.ticket_ty())]).collect();
            let answer = Variant {
                name: format_smolstr!("answer {}", request.name),
                role: CtorRole::Answer(request.name.clone()),
                span: request.span,
                fields,
            };
            messages.extend([request, answer]);
        }
        let fields = vec![ticket(self.option_of(self.ticket_ty()))];
        messages.extend(self.releases().then(|| Variant {
            name: "#Release".into(),
            role: CtorRole::Release,
            span,
            fields,
        }));
        messages
    }
}

/// A place at which a handler waits.
struct Site {
    span: Span,
    wait: Wait,
    /// Its constructor in [`Shared::wait`]. Its fields are the saved variables, and then who is asked.
    ctor: u32,
    /// The variables that the rest of the code needs, those of the outermost handler or proc first.
    saved: Vec<Local>,
    /// Positions among the saved variables that are [in its place](Rewriter::is_in_place).
    ghosts: Ghosts,
    timer: Option<u32>,
    /// Of `await until`: a proc of the saved variables that says whether it can go on.
    is_ready: Option<ProcId>,
    /// The rest of the code, then the rest of what has awaited that, and so on.
    rests: Vec<Rest>,
}

/// A handler that waits, or the beginning of a spawned proc.
struct Root {
    /// The positions of its sites.
    sites: std::ops::Range<usize>,
    origin: ThreadOrigin,
    /// The name of the proc.
    spawned: Option<SmolStr>,
}

/// A proc with the code that follows a wait. It takes some of the saved variables, and the value of the wait if that has one. If the code is
/// that of a proc, it returns the result, or `None` if it waits again.
#[derive(Clone)]
struct Rest {
    proc: ProcId,
    saved: usize,
    value: Ty,
    result: Option<Ty>,
}

/// The rewriting of one kind.
struct Rewriter<'r> {
    system: &'r mut Shared,
    id: KindId,
    down: down::DownProcs,
    timers: &'r mut Vec<Timer>,
    kind: &'r mut Kind,
    /// The procs before they were cut.
    procs: PrimaryMap<ProcId, crate::hir::Proc>,
    sites: Vec<Site>,
    /// The handlers and spawned procs that were cut.
    roots: Vec<Root>,
    /// The procs that begin threads, each with the name of the one that it spawns.
    threads: BTreeMap<ProcId, SmolStr>,
    /// The procs that are being copied.
    open: Vec<ProcId>,
    /// The part of [`Shared::count`] that belongs to the handler that is being cut.
    handler_places: usize,
    /// The names of the procs, each with the last number that was appended to it to make another name.
    proc_names: FxHashMap<SmolStr, u32>,
    /// For each timer that ends very many waits, the proc that arms it if one of them is left.
    arming_procs: FxHashMap<u32, ProcId>,
    /// The proc that picks the tag of a new handle.
    free_tag: Option<ProcId>,
}

impl Rewriter<'_> {
    fn run(mut self) -> Result<(), Failure> {
        let id = self.id;
        let declared = self.kind.handlers.iter().filter(|it| !matches!(it.event, Event::Down(_))).count();
        self.add_watching();
        self.add_call_handlers(id);
        if kind_waits(self.kind) {
            self.add_threads();
            self.pass_callers();
            self.hold_timers();
            self.split_all()?;
            self.define_free_tag();
            self.add_ends_of_waits();
            self.describe_places(id);
            for Site { wait, span, ctor, rests, .. } in &self.sites {
                let awaiting = rests.iter().skip(1).map(|rest| self.kind.procs[rest.proc].span);
                self.system.spans.insert(*ctor, std::iter::once(*span).chain(awaiting).collect());
                if wait.timeout_us.is_none()
                    && matches!(wait.until, WaitFor::Answer(_) | WaitFor::Answers(..))
                {
                    self.system.unlimited.insert(wait.line);
                }
            }
        }

        self.add_release_handler();
        self.ignore_old_answers(declared);
        // A handler of any message must not take those of calls.
        self.kind.handlers.rotate_left(declared);
        self.note_running();
        Ok(())
    }

    /// The value of a field, which is added if it is new.
    fn field(&mut self, name: &str, role: FieldRole, durability: Durability, init: Expr) -> Expr {
        let (span, ty) = (init.span, init.ty.clone());
        let known = self.kind.fields.iter().find(|(_, field)| field.role == role).map(|(id, _)| id);
        let id = known.unwrap_or_else(|| {
            let init = build::code(init);
            let field = Field {
                name: name.into(),
                role,
                depth: 0,
                span,
                ty: ty.clone(),
                durability,
                init,
                is_chosen: false,
            };
            self.kind.fields.push(field)
        });
        Expr { span, ty, kind: ExprKind::Field(id) }
    }

    /// A volatile map from tickets.
    fn by_ticket(&mut self, name: &str, role: FieldRole, span: Span, ty: Ty) -> Expr {
        let ty = Ty::Map(Box::new(self.system.ticket_ty()), Box::new(ty));
        self.field(name, role, Durability::Volatile, Expr { span, ty, kind: ExprKind::Map(Vec::new()) })
    }

    fn waits(&mut self, span: Span) -> Expr {
        self.by_ticket("#waits", FieldRole::Waits, span, self.system.wait_ty())
    }

    fn replies(&mut self, span: Span) -> Expr {
        self.by_ticket("#replies", FieldRole::Replies, span, self.asker_ty())
    }

    fn asker_ty(&self) -> Ty {
        Ty::Tuple(vec![Ty::Node, self.system.ticket_ty()])
    }

    /// Whether a saved variable is a field of its place. A reply is not where tickets are made of places.
    fn is_in_place(&self, saved: &Local) -> bool {
        saved.name != REPLY || !self.system.releases()
    }
}

fn place(field: &Expr) -> Place {
    let root = match field.kind {
        ExprKind::Local(local) => PlaceRoot::Local(local),
        ExprKind::Field(field) => PlaceRoot::Field(field),
        _ => PlaceRoot::Field(FieldId::from_u32(u32::MAX - 1)),
    };
    Place { root, ty: field.ty.clone(), path: Vec::new() }
}

/// `target := value`, for a field or variable.
pub(crate) fn assign(target: &Expr, value: Expr) -> Stmt {
    Stmt { span: value.span, kind: StmtKind::Assign(place(target), value) }
}

/// `target.op(args)`, for a field or variable.
pub(crate) fn update(target: &Expr, op: Op, args: Vec<Expr>) -> Stmt {
    Stmt { span: target.span, kind: StmtKind::Update(place(target), op, args) }
}

fn send(ctor: CtorRef, fields: Vec<Expr>, to: Expr) -> Stmt {
    let message = Expr { span: to.span, ty: Ty::Message, kind: ExprKind::Make(ctor, fields) };
    Stmt { span: to.span, kind: StmtKind::Send(message, to) }
}

pub(crate) fn countdown(span: Span, timer: u32, change: Countdown) -> Stmt {
    Stmt { span, kind: StmtKind::Countdown(timer, change) }
}
