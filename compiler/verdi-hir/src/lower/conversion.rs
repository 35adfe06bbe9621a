//! Matches the inputs or outputs of a system with those of its specification, by name.
//!
//! Constructors and fields are matched by name at every depth. Fields that the two programs name differently
//! keep their order, unless that could confuse two of them.

use smol_str::SmolStr;
use verdi_core::{Conversion, Ctor, CtorConversion, Program, Ty, TyId, TypeConversion};

/// What a specification has in common with its system, besides plain data.
#[derive(Clone, Copy, Default)]
pub(super) struct Common {
    /// Both are instances of one system, so their nodes are comparable.
    pub(super) nodes: bool,
    /// The system has the specification's inputs or outputs first, so one inside a field is shared too.
    pub(super) nested_events: bool,
}

/// An input or output whose fields differ: its position in the system, and in the specification.
pub(super) struct Mismatch {
    pub(super) own: usize,
    pub(super) theirs: usize,
}

/// Matches the constructors of the input or output types of a system and its specification.
pub(super) fn match_events(
    (system, own): (&Program, TyId),
    (specification, theirs): (&Program, TyId),
    common: Common,
) -> (Conversion, Vec<Mismatch>) {
    let root = common.nested_events.then_some((own, theirs));
    let mut matcher =
        Matcher { system, specification, common, types: vec![(root, TypeConversion::Identity)] };
    let others = ctors(specification, theirs);

    let mut matched = Vec::new();
    let mut mismatches = Vec::new();
    for (position, ctor) in ctors(system, own).iter().enumerate() {
        let converted = matcher.ctor(ctor, others);
        if let (None, Some(other)) = (&converted, others.iter().position(|it| it.name == ctor.name)) {
            mismatches.push(Mismatch { own: position, theirs: other });
        }
        matched.push(converted);
    }

    matcher.types[0].1 = TypeConversion::Data(matched);
    (Conversion { types: matcher.types.into_iter().map(|(_, it)| it).collect() }, mismatches)
}

fn ctors(program: &Program, ty: TyId) -> &[Ctor] {
    program.types.as_data(ty).map_or(&[], |(_, data)| &data.ctors)
}

type Field = (SmolStr, TyId);

struct Matcher<'p> {
    system: &'p Program,
    specification: &'p Program,
    common: Common,
    /// The conversions so far, each with its pair of types. A recursive type finds its own entry here.
    types: Vec<(Option<(TyId, TyId)>, TypeConversion)>,
}

impl Matcher<'_> {
    /// The position of the conversion between two types. `None` if they do not have the same values.
    fn ty(&mut self, own: TyId, theirs: TyId) -> Option<usize> {
        if let Some(known) = self.types.iter().position(|(pair, _)| *pair == Some((own, theirs))) {
            return Some(known);
        }
        let position = self.types.len();
        self.types.push((Some((own, theirs)), TypeConversion::Identity));

        match self.parts(own, theirs) {
            Some(conversion) => self.types[position].1 = conversion,
            None => self.types.truncate(position),
        }
        (position < self.types.len()).then_some(position)
    }

    fn parts(&mut self, own: TyId, theirs: TyId) -> Option<TypeConversion> {
        Some(match (self.system.types.get(own), self.specification.types.get(theirs)) {
            (Ty::Bool, Ty::Bool) | (Ty::Int, Ty::Int) | (Ty::Str, Ty::Str) | (Ty::Caller, Ty::Caller) => {
                TypeConversion::Identity
            }
            (Ty::Node, Ty::Node) if self.common.nodes => TypeConversion::Identity,
            (Ty::List(own), Ty::List(theirs)) => TypeConversion::List(self.ty(*own, *theirs)?),
            (Ty::Set(own), Ty::Set(theirs)) => TypeConversion::Set(self.ty(*own, *theirs)?),
            (Ty::Map(own_key, own), Ty::Map(their_key, theirs)) => {
                TypeConversion::Map(self.ty(*own_key, *their_key)?, self.ty(*own, *theirs)?)
            }
            (Ty::Data(_), Ty::Data(_)) => {
                let others = ctors(self.specification, theirs);
                let matched = Vec::from_iter(ctors(self.system, own).iter().map(|it| self.ctor(it, others)));
                if matched.len() != others.len() || matched.iter().any(Option::is_none) {
                    return None;
                }
                TypeConversion::Data(matched)
            }
            _ => return None,
        })
    }

    /// The conversion to the constructor of the same name. `None` if there is none, or its fields differ.
    fn ctor(&mut self, own: &Ctor, others: &[Ctor]) -> Option<CtorConversion> {
        let (tag, other) = (0..).zip(others).find(|(_, it)| it.name == own.name)?;
        if own.fields.len() != other.fields.len() || self.could_confuse(&own.fields, &other.fields) {
            return None;
        }

        let mut unmatched = without_namesakes(&own.fields, &other.fields).into_iter();
        let mut fields = Vec::new();
        for (label, ty) in &other.fields {
            let source = position_of(label, &own.fields).or_else(|| unmatched.next())?;
            fields.push((source, self.ty(own.fields[source].1, *ty)?));
        }
        Some(CtorConversion { tag, fields })
    }

    /// Whether two fields that have other names in the specification would also fit the other way round. The
    /// parts of a tuple have no names.
    fn could_confuse(&mut self, own: &[Field], theirs: &[Field]) -> bool {
        let their_rest = without_namesakes(theirs, own);
        for (rank, source) in without_namesakes(own, theirs).into_iter().enumerate() {
            for target in their_rest.iter().skip(rank + 1) {
                let (label, ty) = &own[source];
                if !label.is_empty() && self.ty(*ty, theirs[*target].1).is_some() {
                    return true;
                }
            }
        }
        false
    }
}

fn position_of(label: &str, fields: &[Field]) -> Option<usize> {
    fields.iter().position(|(other, _)| !label.is_empty() && other == label)
}

/// The positions of the fields whose labels are not among some others.
fn without_namesakes(fields: &[Field], others: &[Field]) -> Vec<usize> {
    (0..fields.len()).filter(|at| position_of(&fields[*at].0, others).is_none()).collect()
}
