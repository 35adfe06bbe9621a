//! A transformer around any subject, as an ordinary system.
//!
//! Messages, inputs and timers of the subject are nodes of a kind of their own that do nothing: a transformer can only compare
//! them. Calls of the subject's handlers are noted (`translate::subject`). The body of a loop over effects becomes a handler of its own:
//! in a run of a transformed system it runs once for each effect, right after the handler that called the subject. This system
//! may run it at any time at which its node is not down, so it has these runs and others.

use super::loops::{CutLoop, Loop, promised_call};
use super::networks::{Allowed, event_class};
use super::unsupported::{has_ranks, unsupported};
use super::{Refusal, Result};
use cranelift_entity::PrimaryMap;
use verdi_core::{CtorRole, Op, Span};
use verdi_hir::hir::{
    Code, CopyOnWrite, CtorRef, Event, EventClass, Expr, ExprKind, Fire, Handler, Kind, KindId, Local,
    LocalId, Members, NetVar, Network, NetworkId, Param, Pattern, PatternKind, Program, Property,
    PropertyKind, Rule, Stmt, StmtKind, SubjectTy, System, SystemId, Transformer, TransformerId, Ty, Variant,
};
use verdi_hir::visit::{TreeNode, VisitorMut, preorder_with_calls};

/// The nodes of the transformed system.
pub(crate) const NODE: u32 = 0;
/// The values of the subject.
pub(crate) const VALUE: u32 = 1;

/// The name of the inputs that stand for effects of the subject.
pub(crate) const EFFECT: &str = "effect_of_subject";

/// A transformer around any subject, as an ordinary system. It lacks the invariants that read something of the subject.
#[derive(Clone, Debug)]
pub struct AnySubject {
    /// The program with this system and its network.
    pub program: Program,
    /// The system.
    pub system: SystemId,
    /// The network, which gives any input at any time.
    pub network: NetworkId,
    from: NetworkId,
    /// What each input stands for, by position.
    pub(super) inputs: Vec<Input>,
    /// The packets of the subject: the `lift` of the transformer.
    pub(crate) packets: Code,
    pub(super) allowed: Allowed,
    /// See [`Network::set_of_down_nodes`].
    pub(crate) down: Option<usize>,
}

/// What an input of this system stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Input {
    /// An input of the transformer itself.
    Own,
    /// An input of the subject.
    OfSubject,
    /// A timeout of the subject.
    Timeout,
    /// An effect of the subject: this field of `S.Effects`.
    Effect(u32),
    /// A round of a loop that delivers messages, which may have [promised](promised_call) that.
    Round { is_promised: bool },
}

impl AnySubject {
    /// From the network of the subject to that of the transformed system. `helpers` proposes more invariants of the nodes of a kind and type.
    ///
    /// # Errors
    /// The transformer or a network is not supported.
    pub fn new(
        program: &Program,
        id: TransformerId,
        [from, to]: [NetworkId; 2],
        helpers: fn(&Program, &Members, KindId, &Ty) -> Vec<Code>,
    ) -> Result<Self> {
        let transformer = &program.transformers[id];
        let networks = &program.networks;
        let allowed = Allowed::between(program, &networks[from], &networks[to], transformer.hides_crashes)?;
        let Some((_, Some(packets))) = &transformer.lift else {
            let what =
                "a transformer without a `lift` of packets\nAdd `packets = […]` to its `lift`.".to_owned();
            return Err(Refusal { span: transformer.span, what });
        };
        if let Some(refusal) = unsupported(program, id) {
            return Err(refusal);
        }
        if allowed.has_queues && !has_ranks(packets) {
            let what = "a `lift` to queues that does not draw from one set of tuples `(src, dst, rank, …)`\n\
                        Write it like that of `in_order`, or name a network without queues after `from`.";
            return Err(Refusal { span: packets.body.span, what: what.to_owned() });
        }

        let mut program = program.clone();
        let mut erase = Erase { transformer: id, system: program.systems.next_key() };
        for variant in program.types.values_mut().flat_map(|def| &mut def.ctors) {
            erase.variant(variant);
        }
        for function in program.fns.values_mut().filter(|function| function.transformer == Some(id)) {
            erase.visit_ty(function.span, &mut function.result);
            erase.visit_code(&mut function.code);
        }
        let Transformer { mut members, mut params, .. } = program.transformers[id].clone();
        let mut packets = packets.clone();
        erase.visit_code(&mut packets);
        erase.members(&mut members);
        params.iter_mut().for_each(|param| erase.param(param));
        let inputs = add_handlers(&mut members, &erase.kind(VALUE));
        let span = transformer.span;
        members.monitors.clear();
        members.properties.retain(
            |it| matches!(&it.kind, PropertyKind::Invariant { code, .. } if !reads_subject(&program, code)),
        );
        let helpers = helpers(&program, &members, KindId::from_u32(NODE), &erase.kind(NODE));
        members.properties.extend((1..).zip(helpers).map(|(number, code)| Property {
            name: format!("helper-{number}").into(),
            span,
            doc: String::new(),
            kind: PropertyKind::Invariant { inductive: false, code },
        }));
        members.kinds.push(values(span));
        // There is any number of each.
        for kind in members.kinds.values_mut() {
            let count = Expr { span, ty: Ty::Int, kind: ExprKind::Param(params.len() as u32) };
            kind.count = Some(Code { params: Vec::new(), locals: Default::default(), body: count });
            params.push(Param { name: kind.name.clone(), span, ty: Ty::Int, default: None });
        }
        let system = program.systems.push(CopyOnWrite::new(System {
            name: transformer.name.clone(),
            span,
            doc: String::new(),
            external: false,
            type_params: Vec::new(),
            params,
            alias: None,
            transformed: None,
            lifting: None,
            subject_types: Vec::new(),
            written: None,
            is_node: false,
            resume: None,
            down: None,
            announcing: None,
            members,
        }));
        let mut network = program.networks[to].clone();
        let down = network.set_of_down_nodes();
        network.rules.push(any_input(span, down.map(|at| &network.vars[at])));
        erase.network(&mut network);
        let network = program.networks.push(network);
        Ok(Self { program, system, network, from, inputs, packets, allowed, down })
    }

    /// The network of the subject.
    pub fn inner_network(&self) -> &Network {
        &self.program.networks[self.from]
    }

    /// The positions of the inputs that stand for something.
    pub(crate) fn tags(&self, input: Input) -> impl Iterator<Item = u32> {
        (0..).zip(&self.inputs).filter(move |it| *it.1 == input).map(|it| it.0)
    }

    /// The code of the handlers `on timeout inner`.
    pub(crate) fn timeouts(&self) -> impl Iterator<Item = &Code> {
        let handlers =
            self.program.systems[self.system].members.kinds.values().flat_map(|kind| &kind.handlers);
        let is_timeout = |handler: &&Handler| match handler.event {
            Event::Input(Pattern { kind: PatternKind::Ctor(CtorRef::Input(tag), _), .. }) => {
                self.inputs[tag as usize] == Input::Timeout
            }
            _ => false,
        };
        handlers.filter(is_timeout).map(|handler| &handler.code)
    }

    /// Whether the subject may have timers. Without `on timeout inner`, one would expire without its handler.
    pub fn allows_timers(&self) -> bool {
        let mut rules = self.program.networks[self.network].rules.iter();
        let has_timeouts = rules.any(|rule| event_class(rule) == Some(EventClass::Timeout));
        self.allowed.timeouts && (!has_timeouts || self.inputs.contains(&Input::Timeout))
    }
}

/// Whether an invariant reads what this system lacks, or what is different in it. The translation would
/// refuse it, and the whole transformer with it.
fn reads_subject(program: &Program, code: &Code) -> bool {
    let mut found = false;
    preorder_with_calls(program, [&code.body], |it| {
        let TreeNode::Expr(expr) = it else { return };
        found |= matches!(
            expr.kind,
            ExprKind::InnerState(_)
                | ExprKind::Trace
                | ExprKind::Monitor(..)
                | ExprKind::Timers(_)
                | ExprKind::Inputs(_)
                | ExprKind::Waiting(_)
        );
    });
    found
}

/// The kind of node that stands for values of the subject.
fn values(span: Span) -> Kind {
    Kind {
        name: "Value".into(),
        span,
        count: None,
        wraps_subject: false,
        invariants: Vec::new(),
        keeps_waits: false,
        strict: None,
        fields: Default::default(),
        inputs: Vec::new(),
        outputs: Vec::new(),
        timers: Vec::new(),
        handlers: Vec::new(),
        procs: Default::default(),
    }
}

/// Replaces the types of the subject.
struct Erase {
    transformer: TransformerId,
    system: SystemId,
}

impl VisitorMut for Erase {
    fn visit_ty(&mut self, _span: Span, ty: &mut Ty) {
        let (node, value) = (self.kind(NODE), self.kind(VALUE));
        ty.replace(&|ty| match ty {
            Ty::Node | Ty::Subject(SubjectTy::Node) => Some(node.clone()),
            Ty::Wrapper(transformer, _) if *transformer == self.transformer => Some(node.clone()),
            Ty::Subject(_) => Some(value.clone()),
            Ty::Effects => Some(Ty::Bool),
            _ => None,
        });
    }

    fn visit_expr(&mut self, expr: &mut Expr) {
        if let ExprKind::Nodes(kind @ None) = &mut expr.kind {
            *kind = Some(KindId::from_u32(NODE));
        }
        self.walk_expr(expr);
    }
}

impl Erase {
    fn kind(&self, kind: u32) -> Ty {
        Ty::Kind(self.system, KindId::from_u32(kind))
    }

    fn variant(&mut self, variant: &mut Variant) {
        variant.fields.iter_mut().for_each(|(_, ty)| self.visit_ty(variant.span, ty));
    }

    fn param(&mut self, param: &mut Param) {
        self.visit_ty(param.span, &mut param.ty);
        param.default.iter_mut().for_each(|default| self.visit_code(default));
    }

    fn network(&mut self, network: &mut Network) {
        for var in &mut network.vars {
            self.visit_ty(network.span, &mut var.ty);
            self.visit_code(&mut var.init);
        }
        for guard in &mut network.resume_guards {
            self.visit_code(guard);
        }
        for rule in &mut network.rules {
            let parts = rule.domains.iter_mut().chain(&mut rule.guards).chain([&mut rule.body]);
            parts.for_each(|code| self.visit_code(code));
            rule.binders.iter_mut().for_each(|(_, ty)| self.visit_ty(rule.span, ty));
        }
    }

    fn members(&mut self, members: &mut Members) {
        let variants = members.messages.iter_mut().chain(&mut members.inputs).chain(&mut members.outputs);
        variants.for_each(|variant| self.variant(variant));
        for kind in members.kinds.values_mut() {
            for field in kind.fields.values_mut() {
                self.visit_ty(field.span, &mut field.ty);
                self.visit_code(&mut field.init);
            }
            for handler in &mut kind.handlers {
                // What the handler has of the subject becomes an input of its own.
                if !matches!(&handler.event, Event::Input(pattern) if pattern.ty == Ty::Subject(SubjectTy::Input))
                {
                    handler.event.pattern_mut().into_iter().for_each(|pattern| self.visit_pattern(pattern));
                }
                handler.guard.iter_mut().for_each(|guard| self.visit_expr(guard));
                self.visit_code(&mut handler.code);
            }
            kind.procs.values_mut().for_each(|procedure| self.visit_code(&mut procedure.code));
        }
        for property in &mut members.properties {
            if let PropertyKind::Invariant { code, .. } = &mut property.kind {
                self.visit_code(code);
            }
        }
    }
}

/// Turns events of the subject and loops over its effects into inputs. Returns what each input stands for.
fn add_handlers(members: &mut Members, value: &Ty) -> Vec<Input> {
    let mut inputs = vec![Input::Own; members.inputs.len()];
    let Members { inputs: variants, kinds, .. } = members;
    let mut add = |span: Span, input: Input, types: Vec<Ty>| {
        let name = match input {
            Input::Own | Input::OfSubject => "input_of_subject",
            Input::Timeout => "timeout_of_subject",
            Input::Effect(_) => EFFECT,
            Input::Round { .. } => "round",
        };
        variants.push(Variant {
            name: name.into(),
            role: CtorRole::Plain,
            span,
            fields: types.into_iter().map(|ty| (Default::default(), ty)).collect(),
        });
        inputs.push(input);
        inputs.len() as u32 - 1
    };
    for kind in kinds.values_mut() {
        let rounds = Vec::from_iter(CutLoop::all_of(kind).iter().map(|it| (it.round(), input_for(it))));
        // Timeouts and effects are no inputs of the subject, so no other handler may take them.
        let (timeouts, others): (Vec<Handler>, Vec<Handler>) =
            kind.handlers.drain(..).partition(|handler| matches!(handler.event, Event::Timeout(None)));
        kind.handlers.extend(timeouts.into_iter().chain(others));
        let mut of_subject = None;
        for handler in &mut kind.handlers {
            let span = handler.span;
            match &mut handler.event {
                Event::Input(pattern) if pattern.ty == Ty::Subject(SubjectTy::Input) => {
                    let number =
                        *of_subject.get_or_insert_with(|| add(span, Input::OfSubject, vec![value.clone()]));
                    *pattern = payload(number, vec![Pattern { ty: value.clone(), ..pattern.clone() }]);
                }
                Event::Timeout(None) => {
                    let number = add(span, Input::Timeout, vec![value.clone()]);
                    let timer = handler.code.params.first().copied();
                    let kind = timer.map_or(PatternKind::Wildcard, PatternKind::Bind);
                    handler.event =
                        Event::Input(payload(number, vec![Pattern { span, ty: value.clone(), kind }]));
                    handler.code.params = event_params(&mut handler.code, span);
                }
                _ => {}
            }
        }
        for ((mut code, patterns), input) in rounds {
            let span = patterns[0].span;
            let is_effect = matches!(input, Input::Effect(_));
            let name = if is_effect { "an effect of the subject" } else { "a round of its loop" };
            let number = add(span, input, patterns.iter().map(|it| it.ty.clone()).collect());
            code.params = event_params(&mut code, span);
            let event = Event::Input(payload(number, patterns));
            kind.handlers
                .insert(0, Handler { name: name.into(), span, fairness: None, event, guard: None, code });
        }
    }
    kinds.values_mut().for_each(|kind| kind.inputs = (0..inputs.len() as u32).collect());
    inputs
}

fn input_for(cut: &CutLoop<'_>) -> Input {
    match cut.kind {
        Loop::Effects(field) => Input::Effect(field),
        Loop::Deliveries => Input::Round { is_promised: promised_call(&cut.body).is_some() },
    }
}

fn payload(number: u32, fields: Vec<Pattern>) -> Pattern {
    Pattern { span: fields[0].span, ty: Ty::Input, kind: PatternKind::Ctor(CtorRef::Input(number), fields) }
}

/// New variables for the caller and the input of an event.
fn event_params(code: &mut Code, span: Span) -> Vec<LocalId> {
    let variable = |ty| Local { name: Default::default(), span, ty, mutable: false };
    [Ty::Caller, Ty::Input].map(|ty| code.locals.push(variable(ty))).to_vec()
}

/// A rule that gives any input to any node that is not `down`: effects are inputs, which a network may not
/// hold back.
fn any_input(span: Span, down: Option<&NetVar>) -> Rule {
    let expr = |ty, kind| Expr { span, ty, kind };
    let mut locals = PrimaryMap::new();
    let mut variable = |ty| locals.push(Local { name: Default::default(), span, ty, mutable: false });
    let (node, input) = (variable(Ty::Node), variable(Ty::Invocation));
    let code = |params: &[LocalId], body| Code { params: params.to_vec(), locals: locals.clone(), body };
    let read = |local, ty| expr(ty, ExprKind::Local(local));
    let nodes = expr(Ty::List(Box::new(Ty::Node)), ExprKind::Nodes(None));
    let inputs = ExprKind::Inputs(Box::new(read(node, Ty::Node)));
    let inputs = expr(Ty::List(Box::new(Ty::Invocation)), inputs);
    let fire = Fire::Input { invocation: read(input, Ty::Invocation), at: read(node, Ty::Node) };
    let fire = ExprKind::Block(vec![Stmt { span, kind: StmtKind::Fire(fire) }], None);

    let is_up = |down: &NetVar| {
        let operands = vec![expr(down.ty.clone(), ExprKind::NetVar(down.name.clone())), read(node, Ty::Node)];
        let is_down = expr(Ty::Bool, ExprKind::Op(Op::SetContains, operands));
        code(&[node, input], expr(Ty::Bool, ExprKind::Op(Op::Not, vec![is_down])))
    };
    Rule {
        name: "any input".into(),
        span,
        doc: String::new(),
        fairness: verdi_core::Fairness::None,
        binders: vec![("n".into(), Ty::Node), ("i".into(), Ty::Invocation)],
        domains: vec![code(&[], nodes), code(&[node], inputs)],
        guards: Vec::from_iter(down.map(is_up)),
        body: code(&[node, input], expr(Ty::Tuple(Vec::new()), fire)),
    }
}
