//! The types of the new system, `S.Message` and the like among them.

use super::{Elaboration, Origin};
use crate::hir::{FieldId, KindId, Program, SubjectTy, System, SystemId, Ty, TypeDef, TypeId, Variant};
use rustc_hash::FxHashMap;
use smol_str::{SmolStr, format_smolstr};
use verdi_core::{CtorRole, DataRole, Span};

/// Data types for what the subject declares. Messages, timers and packets of the new system are the transformer's.
pub(super) struct SubjectTypes {
    /// `S.Message`.
    pub(super) message: TypeId,
    /// `S.Timer`.
    pub(super) timer: TypeId,
    /// `S.State`: a constructor for each kind.
    pub(super) state: TypeId,
    /// `S.Effects`.
    pub(super) effects: TypeId,
    /// `S.Output`: an output with the caller that it goes to. Outputs of a machine have no such record.
    pub(super) output: TypeId,
    /// A packet of the lifted world.
    pub(super) packet: TypeId,
    /// What each data type has become: a copy if it mentions a type that is another one in the new system.
    copies: FxHashMap<(TypeId, Origin), TypeId>,
}

impl SubjectTypes {
    /// Reserves their ids. [`Elaboration::define_types`] adds the constructors, which may mention each other.
    pub(super) fn declare(program: &mut Program, subject: &System, new: SystemId) -> Self {
        let mut declare = |name: &str| {
            program.types.push(TypeDef {
                name: format_smolstr!("{}.{name}", subject.name),
                role: DataRole::Plain,
                span: subject.span,
                system: Some(new),
                params: Vec::new(),
                ctors: Vec::new(),
            })
        };
        Self {
            message: declare("Message"),
            timer: declare("Timer"),
            state: declare("State"),
            effects: declare("Effects"),
            output: declare("Output"),
            packet: declare("Packet"),
            copies: FxHashMap::default(),
        }
    }
}

fn variant(name: impl Into<SmolStr>, span: Span, fields: Vec<(SmolStr, Ty)>) -> Variant {
    Variant { name: name.into(), role: CtorRole::Plain, span, fields }
}

impl Elaboration<'_> {
    pub(super) fn define_types(&mut self) {
        let span = self.subject.span;
        let messages = self.variants(Origin::Subject, self.subject.members.messages.clone());
        self.program.types[self.types.message].ctors = messages;
        self.program.types[self.types.timer].ctors = self
            .subject
            .members
            .timers
            .iter()
            .map(|timer| variant(timer.name.clone(), span, Vec::new()))
            .collect();
        let states = self.subject.members.kinds.values().map(|kind| {
            let fields = kind.fields.values().map(|field| (field.name.clone(), field.ty.clone()));
            variant(kind.name.clone(), kind.span, fields.collect())
        });
        let states = states.collect();
        let states = self.variants(Origin::Subject, states);
        self.program.types[self.types.state].ctors = states;
        let message = Ty::Data(self.types.message, Vec::new());
        let sends = self.sends_ty();
        let outputs = Ty::List(Box::new(self.output_ty()));
        self.program.types[self.types.effects].ctors =
            vec![variant("Effects", span, vec![("sends".into(), sends), ("outputs".into(), outputs)])];
        let to = self.option(Ty::Caller);
        self.program.types[self.types.output].ctors =
            vec![variant("Output", span, vec![("body".into(), Ty::Output), ("to".into(), to)])];
        self.program.types[self.types.packet].ctors = vec![variant(
            "packet",
            span,
            vec![("src".into(), Ty::Node), ("dst".into(), Ty::Node), ("body".into(), message)],
        )];
    }

    pub(super) fn option(&self, ty: Ty) -> Ty {
        self.program.builtin.option.map_or(Ty::Error, |id| Ty::Data(id, vec![ty]))
    }

    pub(super) fn effects_ty(&self) -> Ty {
        Ty::Data(self.types.effects, Vec::new())
    }

    pub(super) fn state_ty(&self) -> Ty {
        Ty::Data(self.types.state, Vec::new())
    }

    /// `S.Output`. Of a machine it is the bare output: `S.apply` and `S.deferred` say whom it is for.
    pub(super) fn output_ty(&self) -> Ty {
        if self.transformer.machine { Ty::Output } else { Ty::Data(self.types.output, Vec::new()) }
    }

    /// The type of a field of the subject.
    pub(super) fn subject_field_ty(&mut self, kind: KindId, field: FieldId) -> Ty {
        let ty = self.subject.members.kinds[kind].fields[field].ty.clone();
        self.ty(Origin::Subject, &ty)
    }

    /// The variants with the types that those of their fields have become.
    pub(super) fn variants(&mut self, origin: Origin, mut variants: Vec<Variant>) -> Vec<Variant> {
        for (_, ty) in variants.iter_mut().flat_map(|variant| &mut variant.fields) {
            *ty = self.ty(origin, ty);
        }
        variants
    }

    /// The type that a type has become.
    pub(super) fn ty(&mut self, origin: Origin, ty: &Ty) -> Ty {
        let data = |id: TypeId| Ty::Data(id, Vec::new());
        match ty {
            Ty::List(inner) => Ty::List(Box::new(self.ty(origin, inner))),
            Ty::Set(inner) => Ty::Set(Box::new(self.ty(origin, inner))),
            Ty::Map(key, value) => Ty::Map(Box::new(self.ty(origin, key)), Box::new(self.ty(origin, value))),
            Ty::Tuple(parts) => Ty::Tuple(parts.iter().map(|part| self.ty(origin, part)).collect()),
            Ty::Fn(_) => {
                let mut mapped = ty.clone();
                for part in mapped.parts_mut() {
                    *part = self.ty(origin, part);
                }
                mapped
            }
            Ty::Data(id, args) => {
                let args = args.iter().map(|arg| self.ty(origin, arg)).collect();
                Ty::Data(self.data(origin, *id), args)
            }
            Ty::Param(param) => self.ty_args.get(param).cloned().unwrap_or_else(|| ty.clone()),
            Ty::Wrapper(..) => Ty::Node,
            Ty::Kind(system, kind) if *system == self.subject_id => match self.subject_kinds.get(kind) {
                Some(kind) => Ty::Kind(self.system, *kind),
                None => Ty::Node,
            },
            Ty::Effects => self.effects_ty(),
            Ty::Subject(SubjectTy::Message) => data(self.types.message),
            Ty::Subject(SubjectTy::Input) => Ty::Input,
            Ty::Subject(SubjectTy::Output) => self.output_ty(),
            Ty::Subject(SubjectTy::Timer) => data(self.types.timer),
            Ty::Subject(SubjectTy::State) => self.state_ty(),
            Ty::Subject(SubjectTy::Node) => Ty::Node,
            Ty::Subject(SubjectTy::Packet) => data(self.types.packet),
            Ty::Message if origin == Origin::Subject => data(self.types.message),
            Ty::Timer if origin == Origin::Subject => data(self.types.timer),
            Ty::Packet if origin == Origin::Subject => data(self.types.packet),
            Ty::Bool
            | Ty::Int
            | Ty::Str
            | Ty::Time
            | Ty::Duration
            | Ty::Node
            | Ty::Kind(..)
            | Ty::Caller
            | Ty::Message
            | Ty::Input
            | Ty::Output
            | Ty::Timer
            | Ty::Packet
            | Ty::Invocation
            | Ty::Event
            | Ty::Infer(_)
            | Ty::Error => ty.clone(),
        }
    }

    /// The data type that a data type has become.
    pub(super) fn data(&mut self, origin: Origin, id: TypeId) -> TypeId {
        if let Some(known) = self.types.copies.get(&(id, origin)) {
            return *known;
        }
        self.types.copies.insert((id, origin), id);
        let before = self.program.types[id].ctors.clone();
        let mut after = before.clone();
        if origin == Origin::Transformer && self.shortened.contains(&id) {
            after.pop();
        }
        let after = self.variants(origin, after);
        let same =
            before.len() == after.len() && before.iter().zip(&after).all(|(a, b)| a.fields == b.fields);
        if same {
            return id;
        }
        let mut copy = self.program.types[id].clone();
        copy.ctors = after;
        copy.system = Some(self.system);
        let new = self.program.types.push(copy);
        self.types.copies.insert((id, origin), new);
        new
    }
}
