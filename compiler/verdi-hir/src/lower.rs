//! Lowering to Core. A check or test, with the arguments of its system and its network, becomes one closed program.
//!
//! Parameters of systems become constants, and node kinds become lists of nodes. Generic functions and types are
//! instantiated where they are used. Nested expressions become statements over locals, patterns become tests and
//! projections. `Lowering` holds the program, `FunctionBuilder` the function that is being written.

use crate::hir::{self, Subject};
use rustc_hash::FxHashMap;
use smol_str::SmolStr;
use verdi_core as core;
use verdi_core::{Const, ConstId, FaultKind, FuncId, KindId, Span, TyId, Value};
use verdi_diagnostics::{Diagnostic, codes};

mod beginning;
mod bounds;
mod branch;
mod callers;
mod choose;
mod claims;
mod clocks;
mod collect;
mod conversion;
mod countdowns;
mod expr;
mod forgetting;
mod function;
mod inputs;
mod kinds;
mod lenient;
mod linearizable;
mod lowered_system;
mod machine;
mod monitor;
mod network;
mod pattern;
mod reads;
mod refine;
mod requirements;
mod specification;
mod steps;
mod stmt;
mod stored_threads;
mod subject;
mod symmetric;
mod time;
mod types;
mod waits;
mod wrapped;

pub use clocks::{fired_timer, stopped_clocks};
pub use lenient::lenient_services;
pub use lowered_system::{LoweredSystem, lower_system};
pub use machine::lower_machine;
pub use refine::Refinement;
pub use steps::{LoweredTest, Step, StepKind};
pub use subject::substitute;

/// Calls a pure function without parameters. The caller of this module chooses the engine.
pub type Evaluate<'a> = &'a dyn Fn(&core::Program, FuncId) -> Result<Value, (FaultKind, Span, SmolStr)>;

/// Changes to a check for one run.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Replaces the check's network. Bounds on rules that the new one does not have are left out.
    pub network: Option<hir::NetworkId>,
    /// Bounds on rules. They replace the check's own bounds on the same rules.
    pub bounds: Vec<ExtraBound>,
    /// A bound on each rule that is not fair and has no other bound. Such rules are faults.
    pub faults_max: Option<u64>,
    /// Replaces the check's bound on depth.
    pub depth_max: Option<u64>,
    /// Replaces the check's bound on packets.
    pub packets_max: Option<u64>,
    /// The names of inputs that are never given.
    pub without: Vec<SmolStr>,
    /// How waits are told apart.
    pub tickets: crate::Tickets,
    /// Replace arguments of the check's `clocks`, if it has that clause.
    pub clocks: ClockArguments,
    /// An armed timer or a wait is always due, even with `clocks`, as it is in a proof.
    pub ignores_durations: bool,
    /// Nodes have no field that says whether they are up, as in a proof. Stored threads then run while their
    /// node is down.
    pub ignores_downtime: bool,
    /// Further code that reads the world, such as the expressions that a user types into a debugger.
    pub probes: Vec<hir::Code>,
    /// Every node has a clock that is set from outside, as a deployed one recorded it. The check must have no `clocks`.
    pub recorded_clocks: bool,
    /// With recorded clocks: each step [names its time](core::Program::time_of_steps).
    pub steps_name_times: bool,
    /// With recorded clocks: the rule that the check's `clocks` would add to a network without timers.
    pub timeout_rule: Option<hir::Rule>,
    /// A request whose guard is false is delivered, and waits in its node. The logs of deployed nodes have
    /// such events: of all without a transformer, and of those that earlier releases emitted.
    pub keeps_requests: bool,
    /// `resume` tests the conditions of all threads of a node before it chooses one, as emitted code does.
    /// Logs and scripts identify the chosen thread by its position among the threads that are ready.
    pub tests_all_conditions: bool,
    /// Handlers do not declare their fairness. That is a choice of their step, which logs do not record.
    pub ignores_fairness: bool,
    /// Is called before each function is lowered. It may abandon the work by unwinding the stack.
    pub poll: Option<fn()>,
}

/// Some arguments of `clocks`, in microseconds; see [`core::Clocks`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClockArguments {
    /// `tick`.
    pub tick: Option<i64>,
    /// `skew`.
    pub skew: Option<i64>,
    /// `delay`.
    pub delay: Option<i64>,
    /// `late`.
    pub late: Option<i64>,
}

/// A bound on a rule.
#[derive(Clone, Debug)]
pub struct ExtraBound {
    /// The name of the rule. Or the [name](hir::Bound::name) of a bound of the check that counts only some
    /// firings: then it changes the limit of that bound, and adds none.
    pub rule: SmolStr,
    /// How often it can fire.
    pub limit: u64,
    /// Whether the limit is for each node, rather than in total.
    pub per_node: bool,
}

/// A check in Core.
#[derive(Clone, Debug)]
pub struct LoweredCheck {
    /// The program.
    pub program: core::Program,
    /// Notes for the reader of the verdict.
    pub notes: Vec<String>,
    /// The claims that the system refines its subject.
    pub refinements: Vec<Refinement>,
    /// A World function for each of [`Options::probes`].
    pub probes: Vec<FuncId>,
}

/// Lowers a check.
///
/// # Errors
/// If the value of an argument, bound or domain is not allowed.
///
/// # Panics
/// If the program has errors.
pub fn lower_check(
    program: &hir::Program,
    check: &hir::Check,
    options: &Options,
    evaluate: Evaluate<'_>,
) -> Result<LoweredCheck, Vec<Diagnostic>> {
    let network = declared(options.network.or(check.network));
    let program = &*crate::waits::with_tickets(program, &check.subject, network, options.tickets);
    let empty = Lowering { poll: options.poll, ..Lowering::empty(program, &check.subject_text, evaluate) };
    let mut lowering = empty.with_nodes(&check.subject)?;
    let slips = clocks::may_slip(program, check, options);
    lowering.define_clocks(check.clocks.as_ref(), options.clocks, slips);
    (lowering.time.is_real, lowering.time.is_recorded) = (options.recorded_clocks, options.recorded_clocks);
    lowering.time.ignores_durations = options.ignores_durations;
    lowering.ignores_downtime = options.ignores_downtime || options.keeps_requests;
    lowering.keeps_requests = options.keeps_requests;
    lowering.tests_all_conditions = options.tests_all_conditions;
    lowering.define_surroundings(network, &check.ordered);
    lowering.without.clone_from(&options.without);
    lowering.replaced_bounds.clone_from(&options.bounds);
    let lost_fairness = if options.ignores_fairness { None } else { lowering.note_liveness(check) };
    lowering.refuse_disorder(check.span);
    let inputs = lowering.check_inputs(check);
    lowering.define_kinds(&inputs);
    let mut details = lowering.add_check(check, &inputs, options);
    lowering.define_recorded_time(options);
    details.notes.extend(lost_fairness);
    details.notes.extend(lowering.note_numbered_processes(&program.networks[network]));
    if check.clocks.is_none() && !options.recorded_clocks {
        details.notes.extend(stopped_clocks(program, lowering.system));
    }
    lowering.core.lenient_services = lowering.lenient_services(&|_| false);

    lowering.finish_clocks(check.span, true);
    match &check.from {
        Some(from) => lowering.match_beginning(check, from, &inputs),
        None => lowering.define_start(),
    }
    let lifted = details.refinements.iter().find(|it| it.mapping.lift().is_some());
    if let (Some(_), Some(claim)) = (lowering.core.start, lifted) {
        let error = Diagnostic::error(codes::V0419, claim.span, "a refinement needs one initial world");
        return Err(vec![error.note(
            "give each field its initial value with `=`, or check the properties of the transformed system",
        )]);
    }
    let probes = options.probes.iter().map(|code| lowering.probe(code)).collect();
    let timeless = lowering.missing_clocks();
    lowering.diagnostics.extend(timeless);
    let program = lowering.finish()?;
    symmetric::refuse(&program)?;
    Ok(LoweredCheck { program, notes: details.notes, refinements: details.refinements, probes })
}

/// Lowers a test and its steps. Numbered tickets are for deployed nodes, and imply
/// [`Options::tests_all_conditions`].
///
/// # Errors
/// If the value of an argument or input is not allowed.
///
/// # Panics
/// If the program has errors.
pub fn lower_test(
    program: &hir::Program,
    test: &hir::Test,
    tickets: crate::Tickets,
    evaluate: Evaluate<'_>,
) -> Result<LoweredTest, Vec<Diagnostic>> {
    lower_test_with_tick(program, test, tickets, None, evaluate)
}

/// Lowers a test with a tick that replaces its own, in microseconds.
///
/// # Errors
/// As [`lower_test`].
///
/// # Panics
/// As [`lower_test`].
pub fn lower_test_with_tick(
    program: &hir::Program,
    test: &hir::Test,
    tickets: crate::Tickets,
    tick: Option<i64>,
    evaluate: Evaluate<'_>,
) -> Result<LoweredTest, Vec<Diagnostic>> {
    let network = declared(test.network);
    let program = &*crate::waits::with_tickets(program, &test.subject, network, tickets);
    let mut lowering = Lowering::new(program, &test.subject, &test.subject_text, evaluate)?;
    lowering.tests_all_conditions = tickets == crate::Tickets::Numbered;
    lowering.define_clocks(test.clocks.as_ref(), ClockArguments { tick, ..ClockArguments::default() }, true);
    lowering.with_steps(network, &test.steps, test.span)
}

/// Lowers steps for the system of a check, under its network or another.
///
/// # Errors
/// As [`lower_test`].
///
/// # Panics
/// As [`lower_test`].
pub fn lower_script(
    program: &hir::Program,
    check: &hir::Check,
    network: Option<hir::NetworkId>,
    steps: &[hir::TestStep],
    evaluate: Evaluate<'_>,
) -> Result<LoweredTest, Vec<Diagnostic>> {
    let network = declared(network.or(check.network));
    let program = &*crate::waits::with_tickets(program, &check.subject, network, crate::Tickets::Ordered);
    let mut lowering = Lowering::new(program, &check.subject, &check.subject_text, evaluate)?;
    lowering.define_clocks(check.clocks.as_ref(), ClockArguments::default(), true);
    lowering.with_steps(network, steps, check.span)
}

/// The value of code without parameters. It may read those of a system.
///
/// # Errors
/// It faults, or the arguments of the system are not allowed.
pub(crate) fn value_of(
    program: &hir::Program,
    system: Option<(&Subject, &SmolStr)>,
    code: &hir::Code,
    evaluate: Evaluate<'_>,
) -> Result<Value, Vec<Diagnostic>> {
    let mut lowering = match system {
        Some((subject, name)) => Lowering::new(program, subject, name, evaluate)?,
        None => Lowering::empty(program, "", evaluate),
    };
    let ty = lowering.ty(&code.body.ty);
    lowering.constant_value(code, ty).ok_or(lowering.diagnostics)
}

/// The network of a check or test without errors.
fn declared(network: Option<hir::NetworkId>) -> hir::NetworkId {
    let Some(network) = network else { unreachable!("a check without a network is an error") };
    network
}

/// A Core program that is being made.
struct Lowering<'a> {
    hir: &'a hir::Program,
    core: core::Program,
    evaluate: Evaluate<'a>,
    /// The system of the check, with aliases followed.
    system: hir::SystemId,
    /// Not used without a check or test.
    network: hir::NetworkId,
    /// The values of the system's parameters.
    params: Vec<ConstId>,
    /// Where each of these values is written: in an argument or a default.
    arguments: Vec<Span>,
    /// The type arguments of the system.
    ty_args: FxHashMap<hir::TyParamId, hir::Ty>,
    data: FxHashMap<types::DataKey, TyId>,
    consts: FxHashMap<(TyId, Value), ConstId>,
    fns: FxHashMap<(hir::FnId, Vec<TyId>), FuncId>,
    procs: FxHashMap<(KindId, hir::ProcId), FuncId>,
    /// The observers of monitors, by the positions of these.
    monitors: std::collections::BTreeMap<u32, core::ObserverId>,
    /// How many functions have each name.
    names: FxHashMap<SmolStr, u32>,
    /// Whether the check has a liveness property, or one that says `settled`.
    has_liveness: bool,
    /// See [`Options::ignores_downtime`].
    ignores_downtime: bool,
    /// See [`Options::keeps_requests`].
    keeps_requests: bool,
    /// See [`Options::tests_all_conditions`].
    tests_all_conditions: bool,
    /// See [`Options::poll`].
    poll: Option<fn()>,
    /// See [`Options::without`].
    without: Vec<SmolStr>,
    /// The bounds of [`Options::bounds`].
    replaced_bounds: Vec<ExtraBound>,
    time: clocks::TimeInLowering<'a>,
    diagnostics: Vec<Diagnostic>,
}

impl<'a> Lowering<'a> {
    /// Adds a network in which some messages keep their order, with the rules that waits and clocks need.
    fn define_surroundings(&mut self, network: hir::NetworkId, ordered: &[u32]) {
        self.network = network;
        self.define_network(ordered);
        self.refuse_second_resume();
        self.define_clock_rules();
        self.define_calls();
        self.define_wait_spans();
    }

    /// Begins a program with the nodes of a system.
    fn new(
        hir: &'a hir::Program,
        subject: &'a Subject,
        name: &SmolStr,
        evaluate: Evaluate<'a>,
    ) -> Result<Self, Vec<Diagnostic>> {
        Self::empty(hir, name, evaluate).with_nodes(subject)
    }

    fn with_nodes(mut self, subject: &'a Subject) -> Result<Self, Vec<Diagnostic>> {
        if !self.apply_subject(subject) {
            assert!(!self.diagnostics.is_empty(), "`{}` has an error and cannot be lowered", self.core.name);
            return Err(self.diagnostics);
        }
        self.define_special_types();
        self.define_timers();
        self.define_nodes();
        self.check_requirements();
        if self.diagnostics.is_empty() { Ok(self) } else { Err(self.diagnostics) }
    }

    /// Begins a program without a system.
    fn empty(hir: &'a hir::Program, name: &str, evaluate: Evaluate<'a>) -> Self {
        Self {
            hir,
            core: core::Program::empty(name),
            evaluate,
            system: hir::SystemId::from_u32(0),
            network: hir::NetworkId::from_u32(0),
            params: Vec::new(),
            arguments: Vec::new(),
            ty_args: FxHashMap::default(),
            data: FxHashMap::default(),
            consts: FxHashMap::default(),
            fns: FxHashMap::default(),
            procs: FxHashMap::default(),
            monitors: Default::default(),
            names: FxHashMap::default(),
            has_liveness: false,
            ignores_downtime: false,
            keeps_requests: false,
            tests_all_conditions: false,
            poll: None,
            without: Vec::new(),
            replaced_bounds: Vec::new(),
            time: clocks::TimeInLowering::default(),
            diagnostics: Vec::new(),
        }
    }

    fn finish(mut self) -> Result<core::Program, Vec<Diagnostic>> {
        self.claim_monitors_that_are_read();
        self.core.transformed = self.wrapped_layers();
        let timeless = self.missing_clocks();
        self.diagnostics.extend(timeless);
        if self.diagnostics.is_empty() { Ok(self.core) } else { Err(self.diagnostics) }
    }

    fn members(&self) -> &'a hir::Members {
        &self.hir.systems[self.system].members
    }

    fn constant(&mut self, ty: TyId, value: Value) -> ConstId {
        if let Some(&known) = self.consts.get(&(ty, value.clone())) {
            return known;
        }
        let id = self.core.consts.push(Const { ty, value: value.clone() });
        self.consts.insert((ty, value), id);
        id
    }

    /// Makes the name of a function unique.
    fn unique(&mut self, name: &str) -> SmolStr {
        let count = self.names.entry(name.into()).or_insert(0);
        *count += 1;
        if *count == 1 { name.into() } else { smol_str::format_smolstr!("{name}#{count}") }
    }

    /// The value of code without parameters. Reports an error if it faults.
    fn constant_value(&mut self, code: &'a hir::Code, ty: TyId) -> Option<Value> {
        self.limited_value(code, ty, &collection_limit())
    }

    /// The value of code without parameters. If a collection in it is too large, the error has `limit` as its note.
    fn limited_value(&mut self, code: &'a hir::Code, ty: TyId, limit: &str) -> Option<Value> {
        let function = self.function("const", core::Context::Pure, FxHashMap::default(), code, Some(ty));
        self.result_of(function, limit)
    }

    /// The result of a pure function without parameters. See [`Self::limited_value`] for `limit`.
    fn result_of(&mut self, function: core::Function, limit: &str) -> Option<Value> {
        if let [core::Stmt { kind: core::StmtKind::Return(Some(core::Operand::Const(id))), .. }] =
            function.body.stmts.as_slice()
        {
            return Some(self.core.consts[*id].value.clone());
        }
        if !self.diagnostics.is_empty() {
            return None;
        }

        let whole = function.span;
        let mut scratch = self.core.clone();
        let func = scratch.functions.push(function);
        match (self.evaluate)(&scratch, func) {
            Ok(value) => Some(value),
            Err((kind, span, detail)) => {
                let detail = if detail.is_empty() { String::new() } else { format!(": {detail}") };
                let error = Diagnostic::error(codes::V0720, whole, "this has no value")
                    .label(format!("{kind}{detail}"));
                let error = if kind == FaultKind::TooLarge { error.note(limit) } else { error };
                self.diagnostics.push(if span == whole { error } else { error.also(span, "here") });
                None
            }
        }
    }

    /// The value of code without parameters that must be an int from 0 to `most`.
    fn constant_count(&mut self, code: &'a hir::Code, what: &str, most: u64) -> Option<u64> {
        let int = self.core.special.int;
        let Value::Int(value) = self.constant_value(code, int)? else { return None };
        match u64::try_from(value) {
            Ok(value) if value <= most => Some(value),
            _ => {
                self.diagnostics.push(
                    Diagnostic::error(codes::V0721, code.body.span, format!("{what} cannot be {value}"))
                        .label(format!("must lie between 0 and {most}")),
                );
                None
            }
        }
    }
}

/// The note of an error about a collection that is too large.
fn collection_limit() -> String {
    format!("a collection has at most {} elements", core::COLLECTION_MAX)
}
