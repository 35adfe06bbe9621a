//! Steps of tests and scripts. Each selects one firing of a rule.

use super::Lowering;
use super::claims::CheckDetails;
use super::function::FunctionBuilder;
use super::inputs::Inputs;
use crate::hir::{self, Code, ExprKind, PropertyRef, TestStep, TestStepKind, Ty};
use rustc_hash::FxHashMap;
use verdi_core::{self as core, Expect, FuncId, Op, Operand, PropertyId, RuleId, Rvalue, Span, Value};
use verdi_diagnostics::{Diagnostic, codes};

/// A test in Core.
#[derive(Clone, Debug)]
pub struct LoweredTest {
    /// Its program.
    pub program: core::Program,
    /// Its steps.
    pub steps: Vec<Step>,
}

/// A step of a test.
#[derive(Clone, Debug)]
pub struct Step {
    /// The source.
    pub span: Span,
    /// The kind.
    pub kind: StepKind,
    /// World functions without parameters: what its handler chooses first.
    pub choosing: Vec<FuncId>,
    /// See [`TestStep::alternative`].
    pub alternative: Option<usize>,
}

/// The kinds of steps.
#[derive(Clone, Debug)]
pub enum StepKind {
    /// A World function `() -> bool` that must return `true`.
    Expect(FuncId),
    /// An expectation about properties of the program.
    Claim {
        /// The properties.
        properties: Vec<PropertyId>,
        /// Whether all of them must hold, or not all.
        holds: bool,
    },
    /// The firing of [`core::Program::start`].
    Start,
    /// The one firing of a rule that `select` accepts.
    Fire {
        /// The rule.
        rule: RuleId,
        /// A World function from the binders of the rule to `bool`.
        select: FuncId,
    },
}

impl<'a> Lowering<'a> {
    /// Completes the program of the test at `span`.
    pub(super) fn with_steps(
        mut self,
        network: hir::NetworkId,
        steps: &'a [TestStep],
        span: Span,
    ) -> Result<LoweredTest, Vec<Diagnostic>> {
        self.define_surroundings(network, &[]);
        self.has_liveness = steps.iter().any(|step| self.expects_settled(step));
        let inputs = self.step_inputs(steps);
        self.define_kinds(&inputs);

        let mut claimed: FxHashMap<&PropertyRef, PropertyId> = FxHashMap::default();
        let steps: Vec<Step> = steps.iter().filter_map(|step| self.step(step, &mut claimed)).collect();
        self.finish_clocks(span, false);

        // The clocks agree at first, unless the test sets them.
        let has_start: bool = steps.iter().any(|step| matches!(step.kind, StepKind::Start));
        if let Some(clocks) = self.core.clocks.as_mut().filter(|_| !has_start) {
            clocks.skew = 0;
        }
        self.define_start();
        Ok(LoweredTest { program: self.finish()?, steps })
    }

    /// The inputs that the steps name, from all callers up to the highest that they name.
    pub(super) fn step_inputs(&mut self, steps: &'a [TestStep]) -> Inputs {
        let mut bodies: Vec<Vec<Value>> = vec![Vec::new(); self.members().inputs.len()];
        let mut callers = 1;
        for step in steps {
            let TestStepKind::Input { input, from, .. } = &step.kind else { continue };
            let ty = self.core.special.input;
            if let Some(Value::Data(tag, fields)) = self.constant_value(input, ty) {
                let value = Value::Data(tag, fields);
                let known = &mut bodies[tag as usize];
                if !known.contains(&value) {
                    known.push(value);
                }
            }
            if let Some(caller) =
                from.as_ref().and_then(|code| self.constant_count(code, "a caller's number", 63))
            {
                callers = callers.max(caller as u32 + 1);
            }
        }
        Inputs::new(bodies, callers)
    }

    /// Whether a step expects an invariant with `settled`, whose truth depends on the fairness of handlers.
    fn expects_settled(&self, step: &TestStep) -> bool {
        let TestStepKind::Claim { properties, .. } = &step.kind else { return false };
        properties.iter().any(|property| {
            matches!(property, PropertyRef::Property(at)
                if matches!(self.members().properties[*at as usize].kind, hir::PropertyKind::Settled { .. }))
        })
    }

    /// `claimed` has the properties that earlier steps have added to the program.
    fn step(
        &mut self,
        step: &'a TestStep,
        claimed: &mut FxHashMap<&'a PropertyRef, PropertyId>,
    ) -> Option<Step> {
        let span = step.span;
        let kind = match &step.kind {
            TestStepKind::Expect(code) => StepKind::Expect(self.world_test("expect", code, &code.body)),
            TestStepKind::Claim { properties, holds } => {
                let ids = properties.iter().map(|property| {
                    *claimed.entry(property).or_insert_with(|| {
                        let id: PropertyId = self.core.properties.next_key();
                        self.property(property, Expect::Holds, span, &mut CheckDetails::default());
                        id
                    })
                });
                StepKind::Claim { properties: ids.collect(), holds: *holds }
            }
            TestStepKind::Start => StepKind::Start,
            TestStepKind::Input { input, at, from } => {
                let rule = self.step_rule(span, "input")?;
                let binder = [self.binder(rule, span, &Ty::Node)?, self.binder(rule, span, &Ty::Invocation)?];
                let select = self.binder_test("input", span, rule, |builder, binders| {
                    builder.input_step(span, binders, binder, input, at, from.as_ref())
                });
                StepKind::Fire { rule, select }
            }
            TestStepKind::Packet { rule, matches, from, to } => {
                let rule = self.step_rule(span, rule)?;
                let packet = self.binder(rule, span, &Ty::Packet)?;
                let select = self.binder_test("packet", span, rule, |builder, binders| {
                    builder.packet_step(span, binders[packet], matches, from, to)
                });
                StepKind::Fire { rule, select }
            }
            TestStepKind::Timeout { timers, at } => {
                let rule = self.step_rule(span, "timeout")?;
                let (node, which) =
                    (self.binder(rule, span, &Ty::Node)?, self.binder(rule, span, &Ty::Timer)?);
                let select = self.binder_test("timeout", span, rule, |builder, binders| {
                    let list = builder.lowering.list_of(builder.lowering.core.special.timer);
                    let wanted = builder
                        .constant(list, Value::list(timers.iter().map(|it| Value::unit(*it)).collect()));
                    let is_wanted = builder.test(span, Op::ListContains, vec![wanted, binders[which]]);
                    let (at, yes) = (builder.argument(at), builder.bool(true));
                    builder.all_equal(span, &[(binders[node], at), (is_wanted, yes)])
                });
                StepKind::Fire { rule, select }
            }
            TestStepKind::Rule { rule, args } => {
                let rule = self.step_rule(span, rule)?;
                let select = self.binder_test("step", span, rule, |builder, binders| {
                    let args: Vec<_> = args.iter().map(|arg| builder.argument(arg)).collect();
                    let pairs: Vec<_> = binders.iter().copied().zip(args).collect();
                    builder.all_equal(span, &pairs)
                });
                StepKind::Fire { rule, select }
            }
        };

        let choosing = step.choosing.iter().map(|code| {
            let ty = self.ty(&code.body.ty);
            self.add_function("choosing", core::Context::World, code, Some(ty))
        });
        Some(Step { span, kind, choosing: choosing.collect(), alternative: step.alternative })
    }

    fn step_rule(&mut self, span: Span, name: &str) -> Option<RuleId> {
        let rule = self.rule_named(name);
        if rule.is_none() {
            let network = &self.core.network;
            let rules: Vec<_> = network.rules.values().map(|rule| format!("`{}`", rule.name)).collect();
            let message = format!("the network `{}` has no rule `{name}`", network.name);
            let error = Diagnostic::error(codes::V0726, span, message)
                .note(format!("its rules are {}", rules.join(", ")));
            self.diagnostics.push(error);
        }
        rule
    }

    /// The position of the first binder of a rule that has this type.
    fn binder(&mut self, rule: RuleId, span: Span, ty: &Ty) -> Option<usize> {
        let ty = self.ty(ty);
        let rule = &self.core.network.rules[rule];
        let position = rule.binders.iter().position(|binder| binder.ty == ty);
        if position.is_none() {
            let message = format!("the rule `{}` cannot be written this way", rule.name);
            let error = Diagnostic::error(codes::V0726, span, message)
                .also(rule.span, "it draws other values")
                .note(format!("write `{}(…)` with a value for each of its binders", rule.name));
            self.diagnostics.push(error);
        }
        position
    }
}

impl<'a> FunctionBuilder<'_, 'a> {
    /// Computes code without parameters.
    fn argument(&mut self, code: &'a Code) -> Operand {
        self.enter(code);
        self.expr(&code.body)
    }

    /// Whether the values of each pair are equal.
    fn all_equal(&mut self, span: Span, pairs: &[(Operand, Operand)]) -> Operand {
        self.passes(span, |builder, differ| {
            for (a, b) in pairs {
                builder.leave_unless_equal(span, *a, *b, differ);
            }
        })
    }

    fn input_step(
        &mut self,
        span: Span,
        binders: &[Operand],
        [node, invocation]: [usize; 2],
        input: &'a Code,
        at: &'a Code,
        from: Option<&'a Code>,
    ) -> Operand {
        let special = self.lowering.core.special;
        let at = self.argument(at);
        let wanted = self.argument(input);
        let caller = match from.map(|code| (&code.body.kind, code)) {
            Some((ExprKind::Int(caller), _)) => *caller as u32,
            Some((_, code)) => {
                self.lowering.constant_count(code, "a caller's number", 63).unwrap_or(0) as u32
            }
            None => 0,
        };
        let caller = self.constant(special.caller, Value::Caller(caller));
        let wanted = self.assign(span, special.invocation, Rvalue::Make(0, vec![caller, wanted]));
        self.all_equal(span, &[(binders[node], at), (binders[invocation], wanted)])
    }

    fn packet_step(
        &mut self,
        span: Span,
        packet: Operand,
        matches: &'a Code,
        from: &'a Code,
        to: &'a Code,
    ) -> Operand {
        let (src, dst, message) =
            (self.get(span, packet, 0, 0), self.get(span, packet, 0, 1), self.get(span, packet, 0, 2));
        let (from, to) = (self.argument(from), self.argument(to));
        let message_ty = self.lowering.core.special.message;
        self.enter(matches);
        if let Some(&parameter) = matches.params.first() {
            let local = self.temp(message_ty);
            self.set(span, local, Rvalue::Use(message));
            self.bind(parameter, local);
        }
        self.passes(span, |builder, differs| {
            builder.leave_unless_equal(span, src, from, differs);
            builder.leave_unless_equal(span, dst, to, differs);
            builder.condition(&matches.body, differs);
        })
    }
}
