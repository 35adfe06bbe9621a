//! The variant type of each slot, and the functions that apply and convert its values.

use super::flow::{Captured, Flow, SlotId};
use super::names::{UniqueNames, camel_case, constructor_names};
use super::{Home, add_param};
use crate::build::{self, ctor_pattern, fresh, int, nothing, op};
use crate::hir::{
    Arm, Code, CtorRef, Expr, ExprKind, FnId, FnRole, Program, Span, Ty, TypeDef, TypeId, Variant,
};
use cranelift_entity::PrimaryMap;
use rustc_hash::FxHashMap;
use smol_str::{SmolStr, format_smolstr};
use verdi_core::{CtorRole, DataRole, Op};

/// The first constructor of each variant, which no value has. Without it, a variant could be empty, or change
/// from a record to an enumeration in stored data when a second literal is written.
const UNUSED: &str = "Unused";

/// Adds types and functions to a program.
pub(super) struct Dispatch<'d> {
    program: &'d mut Program,
    home: Home,
    pub(super) flow: &'d Flow,
    types: PrimaryMap<SlotId, TypeId>,
    /// For each slot: the function from a value and its arguments to the result.
    appliers: PrimaryMap<SlotId, FnId>,
    conversions: FxHashMap<(SlotId, SlotId), FnId>,
}

impl<'d> Dispatch<'d> {
    /// `sources` has the text of functions by their spans.
    pub(super) fn new(
        program: &'d mut Program,
        home: Home,
        flow: &'d Flow,
        sources: &FxHashMap<Span, SmolStr>,
    ) -> Self {
        // Slots refer to each other, so all get their ids first.
        let mut types = PrimaryMap::new();
        let mut appliers = PrimaryMap::new();
        for slot in flow.slots.values() {
            let name = camel_case(&slot.path);
            let applier = home.dispatcher(format_smolstr!("apply_{name}"), build::code(nothing(slot.span)));
            appliers.push(program.fns.push(applier));
            types.push(program.types.push(TypeDef {
                name: name.into(),
                role: DataRole::Plain,
                span: slot.span,
                system: home.system(),
                params: Vec::new(),
                ctors: Vec::new(),
            }));
        }

        let names = constructor_names(program, flow);
        for (id, _) in flow.closures.keys() {
            let def = &mut program.fns[*id];
            if matches!(def.role, FnRole::Literal { .. }) {
                def.name = names[id].clone();
            }
        }

        let mut dispatch = Self { program, home, flow, types, appliers, conversions: FxHashMap::default() };
        for slot in flow.slots.keys() {
            dispatch.define_type(slot, &names, sources);
            dispatch.define_applier(slot);
        }
        dispatch
    }

    /// The type of a slot's values.
    pub(super) fn ty(&self, slot: SlotId) -> Ty {
        Ty::Data(self.types[slot], Vec::new())
    }

    /// The value of a slot for a closure that reaches it, or the unused value.
    pub(super) fn make(&self, span: Span, slot: SlotId, closure: Option<usize>, captures: Vec<Expr>) -> Expr {
        let tag = closure.map_or(0, |closure| self.flow.slots[slot].closures.range(..=closure).count());
        Expr {
            span,
            ty: self.ty(slot),
            kind: ExprKind::Make(CtorRef::Data(self.types[slot], tag as u32), captures),
        }
    }

    /// The closure that applies the value of a slot.
    pub(super) fn as_closure(&self, slot: SlotId, value: Expr) -> Expr {
        let ty = Ty::Fn(Box::new(self.flow.slots[slot].ty.clone()));
        Expr { span: value.span, ty, kind: ExprKind::Call(self.appliers[slot], Vec::new(), vec![value]) }
    }

    /// The value of a slot as one of the slot that it is passed on to.
    pub(super) fn convert(&mut self, from: SlotId, to: SlotId, value: Expr) -> Expr {
        if from == to {
            return value;
        }
        let known = self.conversions.get(&(from, to)).copied();
        let conversion = known.unwrap_or_else(|| self.define_conversion(from, to));
        Expr { span: value.span, ty: self.ty(to), kind: ExprKind::Call(conversion, Vec::new(), vec![value]) }
    }

    fn define_type(
        &mut self,
        slot: SlotId,
        names: &FxHashMap<FnId, SmolStr>,
        sources: &FxHashMap<Span, SmolStr>,
    ) {
        let declared = &self.flow.slots[slot];
        let mut taken = UniqueNames::default();
        let mut ctors = Vec::new();
        for ((id, _), closure) in declared.closures.iter().filter_map(|at| self.flow.closures.get_index(*at))
        {
            let def = &self.program.fns[*id];
            let mut labels = UniqueNames::default();
            let labels = def.code.params.iter().map(|param| labels.add(&def.code.locals[*param].name));
            let tys = closure.captures.iter().map(|captured| match captured {
                Captured::Data(ty) => ty.clone(),
                Captured::Function(inner) => self.ty(*inner),
            });
            let role = CtorRole::Function(sources.get(&def.span).cloned().unwrap_or_default());
            ctors.push(Variant {
                name: taken.add(&names[id]),
                role,
                span: def.span,
                fields: labels.zip(tys).collect(),
            });
        }

        let role = CtorRole::Function(SmolStr::default());
        ctors.insert(0, Variant { name: taken.add(UNUSED), role, span: declared.span, fields: Vec::new() });
        self.program.types[self.types[slot]].ctors = ctors;
    }

    fn define_applier(&mut self, slot: SlotId) {
        let span = self.flow.slots[slot].span;
        let ty = &self.flow.slots[slot].ty;
        let mut code = build::code(nothing(span));
        let value = add_param(&mut code, "function", self.ty(slot));
        let args: Vec<Expr> =
            ty.params.iter().map(|param| add_param(&mut code, "argument", param.clone())).collect();

        self.match_on(&mut code, slot, value, |closure, fields| {
            let Some(((id, type_args), closure)) = closure.and_then(|at| self.flow.closures.get_index(at))
            else {
                return fault(span, ty.result.clone());
            };
            let captures = closure.captures.iter().zip(fields).map(|(captured, field)| match captured {
                Captured::Data(_) => field,
                Captured::Function(inner) => self.as_closure(*inner, field),
            });
            let kind = ExprKind::Call(*id, type_args.clone(), captures.chain(args.clone()).collect());
            Expr { span, ty: ty.result.clone(), kind }
        });

        let def = &mut self.program.fns[self.appliers[slot]];
        def.result = ty.result.clone();
        def.code = code;
    }

    fn define_conversion(&mut self, from: SlotId, to: SlotId) -> FnId {
        let span = self.flow.slots[from].span;
        let mut code = build::code(nothing(span));
        let value = add_param(&mut code, "function", self.ty(from));
        self.match_on(&mut code, from, value, |closure, fields| self.make(span, to, closure, fields));

        let name = format_smolstr!("to_{}", self.program.types[self.types[to]].name);
        let id = self.program.fns.push(self.home.dispatcher(name, code));
        self.conversions.insert((from, to), id);
        id
    }

    /// Makes the body of some code a `match` on the value of a slot. `arm` gets each closure with its fields,
    /// and `None` for the unused constructor.
    fn match_on(
        &self,
        code: &mut Code,
        slot: SlotId,
        value: Expr,
        arm: impl Fn(Option<usize>, Vec<Expr>) -> Expr,
    ) {
        let span = value.span;
        let id = self.types[slot];
        let closures = std::iter::once(None).chain(self.flow.slots[slot].closures.iter().copied().map(Some));

        let mut arms = Vec::new();
        for ((tag, ctor), closure) in (0..).zip(&self.program.types[id].ctors).zip(closures) {
            let fields = ctor.fields.iter().map(|(name, ty)| fresh(&mut code.locals, name, span, ty.clone()));
            let (fields, patterns) = fields.unzip();
            let pattern = ctor_pattern(span, self.ty(slot), CtorRef::Data(id, tag), patterns);
            arms.push(Arm { pattern, body: arm(closure, fields) });
        }
        code.body = Expr { span, ty: arms[0].body.ty.clone(), kind: ExprKind::Match(Box::new(value), arms) };
    }
}

/// `[][0]`: an expression of any type that has no value.
fn fault(span: Span, ty: Ty) -> Expr {
    let empty = Expr { span, ty: Ty::List(Box::new(ty.clone())), kind: ExprKind::List(Vec::new()) };
    op(ty, Op::ListIndex, vec![empty, int(span, 0)])
}
