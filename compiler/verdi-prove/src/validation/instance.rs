//! A small instance in the interpreter, and its worlds and steps as the translation is asked about them.

use super::recorder::{Recorder, Site};
use super::worlds::Generator;
use crate::arguments::constant;
use crate::instance::{int, is_of_limit};
use crate::self_test::Claimed;
use crate::structure::{claims_of, invariants};
use crate::timing::lower_timed;
use std::sync::Arc;
use verdi_core::{FieldRole, FuncId, Operand, Program, StmtKind, TyId, Value};
use verdi_hir::hir::{self, Check, Claim, ClaimKind, Expr, ExprKind, PropertyRef};
use verdi_hir::lower::{self, LoweredCheck};
use verdi_logic::agreement::Sample;
use verdi_logic::time_to_ints;
use verdi_logic::validation::{Effects, Firing, Instance, Observed};
use verdi_machine::{Event, Machine, Model, Step, World};

/// The values of each input that a node may get. Each step changes them further.
const INPUT_VALUES: usize = 3;

pub(super) struct SmallInstance<'s> {
    pub(super) machine: Machine,
    pub(super) recorder: Arc<Recorder>,
    pub(super) generator: Generator<'s>,
    /// The invariants of the translation, with their functions.
    pub(super) invariants: Vec<(&'s str, FuncId)>,
    /// The function for the packets of the subject, if the translation has these.
    pub(super) lift: Option<FuncId>,
    counts: Vec<usize>,
    arguments: Vec<Value>,
    texts: Vec<Value>,
}

impl<'s> SmallInstance<'s> {
    /// The instance of a check, with arbitrary inputs. `None` if there is none, or if it lacks a kind of
    /// nodes.
    pub(super) fn new(
        claimed: Claimed<'s>,
        system: &'s hir::System,
        check: Check,
        has_lift: bool,
        random: &mut u64,
    ) -> Option<Self> {
        let expr = |ty: &hir::Ty, kind| constant(Expr { span: system.span, ty: ty.clone(), kind });
        let params = (0..).zip(&system.params).map(|(at, it)| expr(&it.ty, ExprKind::Param(at)));
        let declared = invariants(&system.members);
        let code = |name: &&str| Some(declared.iter().find(|it| it.name == name)?.code.clone());
        let codes: Vec<_> = claimed.invariants.iter().map(code).collect::<Option<_>>()?;
        let lift = system.lifting.as_ref().filter(|_| has_lift).map(|it| {
            expr(&claimed.program.fns[it.packets].result, ExprKind::Call(it.packets, Vec::new(), Vec::new()))
        });
        let probes = params.chain(codes).chain(lift).collect();
        // Without clients, no input needs a domain. A check that names no property has all those of the
        // system.
        let mut claims =
            claims_of(&system.members, check.span, |_, it| matches!(it, PropertyRef::Monitor(_)));
        claims.push(Claim { span: check.span, kind: ClaimKind::Holds(PropertyRef::NoFault) });
        let check = Check {
            clients: Some(constant(int(system, 0))),
            claims,
            clocks: check.clocks.filter(|_| claimed.time.clocks.is_some()),
            ..check
        };
        let options = lower::Options {
            network: Some(claimed.network),
            probes,
            ignores_downtime: true,
            ..lower::Options::default()
        };
        let LoweredCheck { mut program, probes, .. } =
            lower_timed(claimed.program, &check, claimed.time, options)?;
        let counts = Vec::from_iter(program.kinds.values().map(|kind| kind.nodes.len()));
        if counts.contains(&0) {
            return None;
        }
        let generator = Generator::new(claimed, system, &check.subject, &program);
        add_inputs(&mut program, &generator, random);
        let texts = generator.texts.clone();
        let recorder = Arc::new(Recorder::new(program));
        let machine = Machine::without_keys(Arc::clone(&recorder));
        let (params, others) = probes.split_at(system.params.len());
        let (world, program) = (machine.initial().ok()?, machine.program());
        let argument = |func: &FuncId| {
            Some(plain(
                program,
                program.functions[*func].result?,
                &machine.evaluate(&world, *func, &[]).ok()?,
            ))
        };
        let arguments = params.iter().map(argument).collect::<Option<_>>()?;
        let invariants = claimed.invariants.iter().copied().zip(others.iter().copied()).collect();
        let lift = others.get(claimed.invariants.len()).copied();
        Some(Self { machine, recorder, generator, invariants, lift, counts, arguments, texts })
    }

    pub(super) fn program(&self) -> &Program {
        self.machine.program()
    }

    pub(super) fn translated(&self) -> Instance<'_> {
        let (Generator { program, system, .. }, Self { counts, arguments, texts, .. }) =
            (&self.generator, self);
        Instance { program, system, counts, arguments, texts }
    }

    /// The statements of all code that can run.
    pub(super) fn sites(&self) -> Vec<Site> {
        let mut roots = Vec::from_iter(self.invariants.iter().map(|it| it.1).chain(self.lift));
        for kind in self.program().kinds.values() {
            roots.extend(kind.fields.values().map(|it| it.init));
            roots.extend(
                [kind.on_start, kind.on_input, kind.on_message, kind.on_timeout, kind.on_reboot]
                    .iter()
                    .flatten(),
            );
        }
        for rule in self.program().network.rules.values() {
            roots.extend(rule.binders.iter().map(|it| it.domain).chain(rule.guard).chain([rule.body]));
        }
        roots.extend(self.program().observers.values().flat_map(verdi_core::Observer::functions));
        roots.extend(self.program().observers.values().filter_map(|it| Some(it.monitor()?.init)));
        self.recorder.sites(roots)
    }

    /// The value of a function in a world, with ints for instants and durations.
    pub(super) fn plain_result(&self, func: FuncId, value: &Value) -> Option<Value> {
        Some(plain(self.program(), self.program().functions[func].result?, value))
    }

    pub(super) fn observed(&self, world: &World) -> Observed {
        let program = self.program();
        let state = |node: u32| {
            // Countdowns follow the clock.
            let fields =
                program.kind_of(node).fields.iter().take_while(|(_, field)| field.role != FieldRole::Clock);
            let fields = fields.map(|(id, field)| plain(program, field.ty, world.node(node).field(id)));
            let timers = (0..program.timers.len() as u32)
                .map(|it| Value::Bool(world.node(node).armed().contains(&it)));
            fields.chain(timers).chain(self.machine.clock(world, node).map(Value::Int)).collect()
        };
        let vars = program.network.vars.iter().take(self.generator.network.vars.len());
        let sample = Sample {
            states: (0..world.node_count()).map(state).collect(),
            vars: vars
                .map(|(id, var)| plain(program, var.ty, world.var(id)))
                .chain(self.of_monitors(world))
                .collect(),
            packets: world.packets().iter().map(|it| plain(program, program.special.packet, it)).collect(),
        };
        let events = world.trace().iter().map(|it| plain(program, program.special.event, it));
        Observed { sample, trace: program.keeps_trace.then(|| Value::list(events.collect())) }
    }

    /// The first [values of the monitors](Machine::monitor_values), as far as a translation has to agree with them.
    fn of_monitors(&self, world: &World) -> impl Iterator<Item = Value> {
        let observers = &self.program().observers;
        let failures =
            Vec::from_iter(observers.keys().filter_map(|it| self.machine.observer_state(world, it).err()));
        let count = match failures.as_slice() {
            [] => usize::MAX,
            some if some.iter().any(is_of_limit) => 0,
            _ => observers.len(),
        };
        let values = self.machine.monitor_types().into_iter().zip(self.machine.monitor_values(world));
        values.take(count).map(|(ty, it)| plain(self.program(), ty, &it))
    }

    /// `effects` has the results of the subject's handlers in this step.
    pub(super) fn firing(&self, step: &Step<World>, effects: &[Value]) -> Firing {
        let program = self.program();
        let rule = &program.network.rules[step.choice.rule];
        let drawn =
            rule.binders.iter().zip(&step.choice.args).map(|(binder, it)| plain(program, binder.ty, it));
        let event = step.ran.first();
        let effects = match (event, effects) {
            (Some(event), [only]) => {
                let fields = only.fields().iter().map(|it| it.as_list().to_vec());
                Some(Effects { node: event.node, fields: fields.collect() })
            }
            _ => None,
        };
        Firing {
            rule: (!program.passes_time(step.choice.rule)).then(|| rule.name.clone()),
            drawn: drawn.collect(),
            timeout: event.and_then(|it| {
                if let Event::Timeout(timer) = it.event { Some((it.node, timer)) } else { None }
            }),
            effects,
        }
    }
}

fn plain(program: &Program, ty: TyId, value: &Value) -> Value {
    time_to_ints(&program.types, ty, value, &|us, _| us)
}

/// Fills the lists of inputs, each of which is the constant that a function returns.
fn add_inputs(program: &mut Program, generator: &Generator<'_>, random: &mut u64) {
    for (id, kind) in &program.kinds {
        let inputs = generator.inputs_of(id).flat_map(|input| std::iter::repeat_n(input, INPUT_VALUES));
        let mut invocations =
            Vec::from_iter(inputs.filter_map(|input| generator.invocation(input, &[], random)));
        invocations.sort();
        invocations.dedup();
        for stmt in program.functions[kind.inputs].body.walk() {
            if let StmtKind::Return(Some(Operand::Const(list))) = stmt.kind {
                program.consts[list].value = Value::list(invocations.clone());
            }
        }
    }
}
