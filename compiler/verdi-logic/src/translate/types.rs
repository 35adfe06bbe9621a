//! Types, and the nodes of each kind.

use super::Translator;
use super::machine::{OF_MACHINE, machine_type};
use crate::logic::{Family, Sort, Term, any, forall, give_up};
use crate::value::{List, Part, Type, Value};
use verdi_hir::hir::{CtorRef, KindId, SubjectTy, Ty, TyParamId, Variant};

/// The greatest [size](Type::size) of a type.
const SIZE_MAX: usize = 5_000;

/// The most types around a type.
const DEPTH_MAX: u32 = 64;

pub(super) fn string_sort() -> Sort {
    Sort::named("string")
}

pub(crate) fn first_caller() -> Value {
    Family::named("first_caller", &[]).0.apply("", &[], Sort::named("Caller")).into()
}

/// Each text has a number, so two of them differ.
pub(crate) fn string(text: &str) -> Value {
    let (family, is_new) = Family::named(&format!("text {text}"), &[]);
    let value = family.apply("", &[], string_sort());
    if is_new {
        let number = Family::named("number_of_text", &[]).0.apply("", &[value], Sort::Int);
        family.add_fact(number.equals(Term::int(family.number().into())));
    }
    value.into()
}

fn kind_sort(kind: KindId) -> Sort {
    Sort::named(&format!("kind {kind:?}"))
}

impl Translator<'_> {
    pub(crate) fn ty(&self, ty: &Ty) -> Type {
        self.ty_with(ty, &self.frame.types)
    }

    fn ty_with(&self, ty: &Ty, params: &[(TyParamId, Type)]) -> Type {
        // Transformers can put an input into an input.
        if self.depth_of_type.replace(self.depth_of_type.get() + 1) > DEPTH_MAX {
            give_up("a type that contains itself");
        }
        let (program, members) = (self.problem.program, &self.problem.system.members);
        let of = |ty: &Ty| self.ty_with(ty, params);
        let translated = match ty {
            Ty::Bool => Type::Atom(Sort::Bool),
            Ty::Int | Ty::Time | Ty::Duration => Type::Atom(Sort::Int),
            Ty::Str => Type::Atom(string_sort()),
            Ty::Caller => first_caller().ty(),
            Ty::Node => self.node_type(members.kinds.keys()),
            Ty::Kind(system, kind) if program.systems[*system].is(self.problem.system) => {
                self.node_type([*kind])
            }
            Ty::List(element) => Type::List(of(element).into()),
            Ty::Set(element) => Type::Table(of(element).into(), Type::unit().into()),
            Ty::Map(key, value) => Type::Table(of(key).into(), of(value).into()),
            Ty::Tuple(fields) => Type::tuple(fields.iter().map(of).collect::<Vec<_>>()),
            Ty::Data(id, args) => {
                let params: Vec<_> =
                    program.types[*id].params.iter().copied().zip(args.iter().map(of)).collect();
                let ctors = (0..).zip(&program.types[*id].ctors);
                self.variants(ctors.filter(|it| !self.unmade.contains(CtorRef::Data(*id, it.0))), &params)
            }
            Ty::Message => {
                let messages = (0..).zip(&members.messages);
                self.variants(messages.filter(|it| !self.unmade.contains(CtorRef::Message(it.0))), &[])
            }
            Ty::Input => {
                self.variants_or((0..).zip(&members.inputs), self.has_machine().then_some(SubjectTy::Input))
            }
            Ty::Output => {
                self.variants_or((0..).zip(&members.outputs), self.has_machine().then_some(SubjectTy::Output))
            }
            Ty::Wrapper(_, kind) if self.has_machine() => self.node_type([*kind]),
            Ty::Subject(ty @ (SubjectTy::State | SubjectTy::Input | SubjectTy::Output))
                if self.has_machine() =>
            {
                machine_type(*ty)
            }
            Ty::Timer => {
                Type::Data((0..members.timers.len().max(1) as u32).map(|tag| (tag, Vec::new())).collect())
            }
            Ty::Packet => Type::tuple([of(&Ty::Node), of(&Ty::Node), of(&Ty::Message)]),
            Ty::Invocation => Type::tuple([of(&Ty::Caller), of(&Ty::Input)]),
            Ty::Event => {
                let entry = |body: Ty| vec![of(&Ty::Node), of(&Ty::Caller), of(&body)];
                Type::Data([(0, entry(Ty::Input)), (1, entry(Ty::Output))].into())
            }
            Ty::Param(id) if let Some((_, ty)) = params.iter().find(|(param, _)| param == id) => ty.clone(),
            Ty::Param(id) if self.problem.system.type_params.contains(id) => {
                Type::Atom(Sort::named(&format!("type {id:?}")))
            }
            Ty::Param(_)
            | Ty::Kind(..)
            | Ty::Wrapper(..)
            | Ty::Subject(_)
            | Ty::Effects
            | Ty::Fn(_)
            | Ty::Infer(_)
            | Ty::Error => give_up("the nodes of a replicated machine"),
        };
        self.depth_of_type.set(self.depth_of_type.get() - 1);
        if translated.size() > SIZE_MAX { give_up("a type of this size") } else { translated }
    }

    /// Inputs or outputs, which may also be those of the machine.
    pub(super) fn variants_or<'v>(
        &self,
        variants: impl Iterator<Item = (u32, &'v Variant)>,
        of_machine: Option<SubjectTy>,
    ) -> Type {
        let mut variants = variants.peekable();
        let Some(ty) = of_machine else { return self.variants(variants, &[]) };
        let of_machine = Type::Data([(OF_MACHINE, vec![machine_type(ty)])].into());
        if variants.peek().is_none() { of_machine } else { of_machine.join(&self.variants(variants, &[])) }
    }

    /// A type without constructors gets one.
    fn variants<'v>(
        &self,
        variants: impl Iterator<Item = (u32, &'v Variant)>,
        params: &[(TyParamId, Type)],
    ) -> Type {
        let fields =
            |variant: &Variant| variant.fields.iter().map(|(_, ty)| self.ty_with(ty, params)).collect();
        let constructors: std::collections::BTreeMap<_, _> =
            variants.map(|(tag, variant)| (tag, fields(variant))).collect();
        if constructors.is_empty() { Type::unit() } else { Type::Data(constructors) }
    }

    /// A node of a kind that is declared with a count has one field, which says which of them it is.
    fn node_type(&self, kinds: impl IntoIterator<Item = KindId>) -> Type {
        let fields = |kind| self.sort_of(kind).map(Type::Atom).into_iter().collect();
        Type::Data(kinds.into_iter().map(|kind| (kind.as_u32(), fields(kind))).collect())
    }

    pub(super) fn sort_of(&self, kind: KindId) -> Option<Sort> {
        self.problem.system.members.kinds[kind].count.as_ref().map(|_| kind_sort(kind))
    }

    /// Says that `index` numbers the nodes of each kind.
    pub(super) fn declare_kinds(&mut self) {
        for (kind, count) in self.problem.system.members.kinds.keys().zip(&self.counts) {
            let Some(count) = *count else { continue };
            let (sort, count) = (kind_sort(kind), self.has_nodes(kind).select(count, Term::ONE));
            sort.set_size(count);
            let families = sort.numbering();
            let [node, position] = families.map(|family| family.parameters()[0]);
            let (index, nth) = (|node| sort.index(node), |position| sort.nth(position));
            families[0].add_fact(index(node).is_within(Term::ZERO, count) & nth(index(node)).equals(node));
            families[1].add_fact(
                position.is_within(Term::ZERO, count).implies(index(nth(position)).equals(position)),
            );
            // A loop over a few nodes names each by its index.
            if let Some(nodes) = List::new(Term::ZERO, count, |at| nth(at).into()).elements() {
                self.requirements.push(forall(&[node], any(nodes.iter().map(|it| it.term().equals(node)))));
            }
        }
    }

    pub(crate) fn index_of(&self, node: &Value) -> Value {
        node.by_case(|case| match case.fields.first() {
            Some(id) => id.term().sort().index(id.term()).into(),
            None => Term::ZERO.into(),
        })
    }

    /// All nodes of a kind, with a fresh variable.
    pub(crate) fn any_node(&self, kind: KindId) -> Part {
        let variables: Vec<Term> = self.sort_of(kind).map(Term::variable).into_iter().collect();
        let element = Value::data(kind.as_u32(), variables.iter().copied().map(Value::from).collect());
        Part { variables, guard: self.has_nodes(kind), element }
    }

    pub(super) fn has_nodes(&self, kind: KindId) -> Term {
        let has_nodes = self.has_nodes.get(kind.as_u32() as usize).copied();
        has_nodes.unwrap_or_else(|| give_up("a number of nodes that depends on other nodes"))
    }

    pub(crate) fn nodes(&self, kind: KindId) -> List {
        let (all, count) = (self.any_node(kind), self.counts[kind.as_u32() as usize]);
        let id = |at| self.sort_of(kind).map(|sort| sort.nth(at).into());
        let list = List::new(Term::ZERO, count.unwrap_or(Term::ONE), |at| {
            Value::data(kind.as_u32(), id(at).into_iter().collect())
        });
        list.with_parts(vec![all])
    }
}
