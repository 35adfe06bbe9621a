//! Application of transformers. A transformer and its subject become one ordinary system, which is lowered like any
//! other and can be the subject of another transformer.
//!
//! - A kind of the transformer that wraps the subject's becomes one kind for each of those. Its fields come first, then
//!   those of the wrapped kind.
//! - The subject's handlers become procs that return their effects. Those of a machine become functions from state to
//!   state.
//! - The subject's messages, timers and states become data types, which the transformer's messages can carry.
//! - The subject's properties are checked in the lifted world.
//!
//! `elaborate/durable.rs` implements `durable inner`. The clock and the timers of a replicated machine are
//! fields of its state, and only its transformer advances them (`elaborate/timed.rs`,
//! `elaborate/advance.rs`).

mod advance;
mod deferred;
mod durable;
mod effects;
mod late_answers;
mod lift;
mod machine;
mod mapper;
mod node;
mod prune;
mod refusals;
mod subject;
mod timed;
mod timeless;
mod transformer;
mod types;
mod wrapped;

use crate::hir::{
    Code, CopyOnWrite, Expr, ExprKind, FieldId, FnDef, FnId, FnRole, KindId, Members, ProcId, Program,
    Subject, System, SystemId, Transformer, TransformerId, Ty, TyParamId, TypeId,
};
use rustc_hash::{FxHashMap, FxHashSet};
use smol_str::format_smolstr;
use verdi_core::{Span, TransformedSystem};

pub(crate) use deferred::{defers, may_defer};
pub use refusals::reads_caller;
pub(crate) use refusals::{not_extern, refusal};
pub use timed::is_timed;

/// The system that a subject stands for, with its type arguments. Aliases are followed. `None` if the subject has an
/// error, or a transformer in it was not applied.
pub(crate) fn resolve(program: &Program, subject: &Subject) -> Option<(SystemId, Vec<Ty>)> {
    match subject {
        Subject::Error => None,
        Subject::System(id, tys, _) => {
            let system = &program.systems[*id];
            let Some(alias) = &system.alias else { return Some((*id, tys.clone())) };
            let (inner, inner_tys) = resolve(program, alias)?;
            let map: FxHashMap<TyParamId, Ty> =
                system.type_params.iter().copied().zip(tys.iter().cloned()).collect();
            Some((inner, inner_tys.iter().map(|ty| crate::lower::substitute(ty, &map)).collect()))
        }
        Subject::Transformed(transformer, inner, _) => {
            let (system, tys) = resolve(program, inner)?;
            let applied = program.applied.get(&(*transformer, system, tys))?;
            Some((*applied, Vec::new()))
        }
    }
}

/// Applies a transformer to a system with these type arguments. [`refusal`] must have allowed it.
pub(crate) fn apply(
    program: &mut Program,
    transformer: TransformerId,
    subject: SystemId,
    tys: &[Ty],
) -> SystemId {
    let key = (transformer, subject, tys.to_vec());
    if let Some(known) = program.applied.get(&key) {
        return *known;
    }
    let (t, s) = (program.transformers[transformer].clone(), program.systems[subject].clone());
    let system = program.systems.push(CopyOnWrite::new(System {
        name: format_smolstr!("{}({})", t.name, s.name),
        span: t.span,
        doc: t.doc.clone(),
        external: false,
        type_params: Vec::new(),
        params: Vec::new(),
        alias: None,
        transformed: Some((transformer, subject)),
        lifting: None,
        subject_types: Vec::new(),
        members: Members::default(),
        written: None,
        is_node: false,
        resume: None,
        down: None,
        announcing: None,
    }));
    program.applied.insert(key, system);
    Elaboration {
        types: types::SubjectTypes::declare(program, &s, system),
        ty_args: s.type_params.iter().copied().zip(tys.iter().cloned()).collect(),
        program,
        defers: t.machine && defers(&s),
        time: None,
        fields: FxHashMap::default(),
        shortened: FxHashSet::default(),
        transformer: t,
        subject: s,
        subject_id: subject,
        system,
        transformer_kinds: FxHashMap::default(),
        subject_kinds: FxHashMap::default(),
        timers: Vec::new(),
        fns: FxHashMap::default(),
        generated: FxHashMap::default(),
    }
    .run(transformer);
    program.systems[system].define_rules();
    system
}

/// Which of the two a piece of code comes from. The same id means different things in the transformer and in its
/// subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Origin {
    Transformer,
    Subject,
}

/// The application of a transformer to a subject.
struct Elaboration<'p> {
    program: &'p mut Program,
    transformer: Transformer,
    subject: CopyOnWrite<System>,
    subject_id: SystemId,
    /// The system that is being made.
    system: SystemId,
    /// `S.defers`: whether the subject is a machine that may give outputs to other callers than that of an input.
    defers: bool,
    /// Given if the subject is a timed machine.
    time: Option<timed::TimeFields>,
    /// The id that each field of a transformer of machines has after pruning.
    fields: FxHashMap<(KindId, FieldId), FieldId>,
    /// The types of the transformer that have lost their last constructor in pruning.
    shortened: FxHashSet<TypeId>,
    /// The type arguments of the subject.
    ty_args: FxHashMap<TyParamId, Ty>,
    types: types::SubjectTypes,
    /// The kinds of the new system that each kind of the transformer becomes.
    transformer_kinds: FxHashMap<KindId, Vec<KindId>>,
    /// The kind of the new system that each kind of the subject becomes. Empty for a machine.
    subject_kinds: FxHashMap<KindId, KindId>,
    /// The timer of the new system that each timer of the subject becomes.
    timers: Vec<u32>,
    /// The copies of functions that belong to the transformer or the subject.
    fns: FxHashMap<(FnId, Origin), FnId>,
    generated: FxHashMap<GeneratedFn, FnId>,
}

/// A function that elaboration adds. Each is made once, when it is first needed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum GeneratedFn {
    /// From a node to a field of a kind of the transformer that has become several kinds.
    Field(KindId, FieldId),
    /// `n.inner`: from a node to the state of the node that it wraps.
    InnerState,
    /// From a node to its state in the lifted world.
    LiftedState,
    /// The packets of the lifted world.
    LiftedPackets,
    /// Filters a list of lifted packets: it removes the answers that nobody waits for.
    WithoutLateAnswers,
    /// `S.init`.
    Init,
    /// `S.apply(state, input, caller)`.
    Apply,
    /// From an instant to the state and the outputs of a timed machine that starts then.
    Start,
    /// `S.due(state)`.
    Due,
    /// `S.advance(state, time)`.
    Advance,
    /// A proc of a machine, as a function from state to state.
    Proc(ProcId),
}

impl Elaboration<'_> {
    fn run(&mut self, transformer: TransformerId) {
        if self.transformer.machine {
            self.add_time_fields();
            self.prune(transformer);
        }
        self.kinds();
        self.timers();
        self.define_types();
        self.interface();
        self.parameters();
        self.requirements();
        let own: Vec<_> =
            self.transformer.members.kinds.iter().map(|(id, kind)| (id, kind.wraps_subject)).collect();
        for (own, wraps) in own {
            match wraps {
                true => {
                    let kinds: Vec<KindId> = self.subject.members.kinds.keys().collect();
                    kinds.into_iter().for_each(|subject| self.node(own, Some(subject)));
                }
                false => self.node(own, None),
            }
        }
        self.functions();
        self.delays();
        self.strict_arguments();
        self.properties();
    }

    /// Numbers the kinds of the new system.
    fn kinds(&mut self) {
        let mut next = 0;
        let mut take = || {
            next += 1;
            KindId::from_u32(next - 1)
        };
        for (own, kind) in &self.transformer.members.kinds {
            if !kind.wraps_subject {
                self.transformer_kinds.insert(own, vec![take()]);
                continue;
            }
            for subject in self.subject.members.kinds.keys() {
                let id = take();
                self.transformer_kinds.entry(own).or_default().push(id);
                self.subject_kinds.insert(subject, id);
            }
        }
    }

    /// The kinds that a kind of the transformer has become. None if the code names a kind that does not exist.
    fn kinds_of(&self, kind: KindId) -> Vec<KindId> {
        self.transformer_kinds.get(&kind).cloned().unwrap_or_default()
    }

    /// The transformer's timers, then the subject's. Names of the subject that are taken get `inner.` before them.
    fn timers(&mut self) {
        let mut timers = self.transformer.members.timers.clone();
        for timer in &self.subject.members.timers {
            let mut timer = timer.clone();
            while timers.iter().any(|known| known.name == timer.name) {
                timer.name = format_smolstr!("{}{}", TransformedSystem::INNER, timer.name);
            }
            self.timers.push(timers.len() as u32);
            timers.push(timer);
        }
        self.program.systems[self.system].members.timers = timers;
    }

    /// Lets timers refer to the copies of their constants.
    fn delays(&mut self) {
        let mut timers = self.program.systems[self.system].members.timers.clone();
        for (at, timer) in (0..).zip(&mut timers) {
            let origin = if self.timers.contains(&at) { Origin::Subject } else { Origin::Transformer };
            timer.constants_mut().for_each(|constant| *constant = self.function(origin, *constant));
        }
        self.program.systems[self.system].members.timers = timers;
    }

    /// Lets wrapped services refer to the copies of their `strict` arguments.
    fn strict_arguments(&mut self) {
        let kinds = self.subject.members.kinds.iter();
        let services = kinds.filter_map(|(id, kind)| Some((*self.subject_kinds.get(&id)?, kind.strict?)));
        for (kind, strict) in Vec::from_iter(services) {
            let strict = self.function(Origin::Subject, strict);
            self.program.systems[self.system].members.kinds[kind].strict = Some(strict);
        }
    }

    /// The transformer's messages, and the inputs and outputs of both, the subject's first.
    fn interface(&mut self) {
        let messages = self.variants(Origin::Transformer, self.transformer.members.messages.clone());
        let mut inputs = self.variants(Origin::Subject, self.subject.members.inputs.clone());
        let mut outputs = self.variants(Origin::Subject, self.subject.members.outputs.clone());
        inputs.extend(self.variants(Origin::Transformer, self.transformer.members.inputs.clone()));
        outputs.extend(self.variants(Origin::Transformer, self.transformer.members.outputs.clone()));
        let members = &mut self.program.systems[self.system].members;
        (members.messages, members.inputs, members.outputs) = (messages, inputs, outputs);
    }

    /// The subject's parameters, then the transformer's.
    fn parameters(&mut self) {
        for (origin, params) in [
            (Origin::Subject, self.subject.params.clone()),
            (Origin::Transformer, self.transformer.params.clone()),
        ] {
            for mut param in params {
                param.ty = self.ty(origin, &param.ty);
                if let Some(default) = &mut param.default {
                    self.world_code(origin, default);
                }
                self.program.systems[self.system].params.push(param);
            }
        }
    }

    /// What the subject and the transformer require.
    fn requirements(&mut self) {
        let mut requires = Vec::new();
        for (origin, members) in
            [(Origin::Subject, &self.subject.members), (Origin::Transformer, &self.transformer.members)]
        {
            requires.extend(members.requires.iter().map(|code| (origin, code.clone())));
        }
        for (origin, mut code) in requires {
            self.world_code(origin, &mut code);
            self.program.systems[self.system].members.requires.push(code);
        }
    }

    /// Copies all functions of both, so that checks can call them.
    fn functions(&mut self) {
        let (t, s) = (self.program.systems[self.system].transformed.map(|(t, _)| t), self.subject_id);
        let of = |origin: Origin, def: &FnDef| match origin {
            Origin::Transformer => def.transformer.is_some() && def.transformer == t,
            Origin::Subject => def.system == Some(s),
        };
        for origin in [Origin::Transformer, Origin::Subject] {
            let ids: Vec<FnId> = self
                .program
                .fns
                .iter()
                .filter(|(_, def)| of(origin, def) && !def.role.is_for_argument())
                .map(|(id, _)| id)
                .collect();
            ids.into_iter().for_each(|id| {
                self.function(origin, id);
            });
        }
    }

    /// The function that a function has become: a copy if it belongs to the transformer or the subject.
    fn function(&mut self, origin: Origin, id: FnId) -> FnId {
        if let Some(known) = self.fns.get(&(id, origin)) {
            return *known;
        }
        let def = &self.program.fns[id];
        let owned = match origin {
            Origin::Transformer => def.transformer.is_some(),
            Origin::Subject => def.system == Some(self.subject_id),
        };
        if !owned {
            return id;
        }
        let mut def = def.clone();
        (def.system, def.transformer) = (Some(self.system), None);
        def.result = self.ty(origin, &def.result);
        let mut code = def.code.clone();
        let new = self.program.fns.push(def);
        self.fns.insert((id, origin), new);
        self.world_code(origin, &mut code);
        self.program.fns[new].code = code;
        new
    }

    /// A function that elaboration adds. It is made if it is new.
    fn generated_fn(&mut self, which: GeneratedFn) -> FnId {
        if let Some(known) = self.generated.get(&which) {
            return *known;
        }
        let id = match which {
            GeneratedFn::Field(kind, field) => self.add_field_fn(kind, field),
            GeneratedFn::InnerState => self.add_inner_state(),
            GeneratedFn::LiftedState => self.add_lifted_state(),
            GeneratedFn::LiftedPackets => self.add_lifted_packets(),
            GeneratedFn::WithoutLateAnswers => self.add_without_late_answers(),
            GeneratedFn::Init => self.add_init(),
            GeneratedFn::Apply => self.add_apply(),
            GeneratedFn::Start => self.add_start(),
            GeneratedFn::Due => self.add_due(),
            GeneratedFn::Advance => self.add_advance(),
            GeneratedFn::Proc(proc) => self.add_machine_proc(proc),
        };
        self.generated.insert(which, id);
        id
    }

    /// A call of a function that elaboration adds.
    fn call(&mut self, which: GeneratedFn, args: Vec<Expr>) -> ExprKind {
        ExprKind::Call(self.generated_fn(which), Vec::new(), args)
    }

    /// Adds a function of the new system.
    fn add_fn(&mut self, name: &str, span: Span, result: Ty, reads_world: bool, code: Code) -> FnId {
        self.program.fns.push(FnDef {
            name: name.into(),
            role: FnRole::Plain,
            span,
            doc: String::new(),
            system: Some(self.system),
            transformer: None,
            of_node: false,
            is_constant: false,
            type_params: Vec::new(),
            result,
            reads_world,
            machine_op: None,
            read_inputs: Vec::new(),
            code,
        })
    }
}

impl Program {
    /// What a kind of a transformed system is made of: a kind of the transformer, and the kind of the subject
    /// that it wraps. `None` if the system is not transformed.
    pub(crate) fn origin_of_kind(&self, system: SystemId, kind: KindId) -> Option<(KindId, Option<KindId>)> {
        let (transformer, subject) = self.systems[system].transformed?;
        let mut origins = Vec::new();
        for (own, declared) in &self.transformers[transformer].members.kinds {
            if declared.wraps_subject {
                origins
                    .extend(self.systems[subject].members.kinds.keys().map(|wrapped| (own, Some(wrapped))));
            } else {
                origins.push((own, None));
            }
        }
        origins.get(kind.as_u32() as usize).copied()
    }
}
