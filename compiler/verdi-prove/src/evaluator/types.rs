//! Types: their constructors, and the values that are considered one by one.

use super::{DEPTH_MAX, Evaluator, KindSpace, Needs, Result, VALUES_MAX};
use crate::bit::Bit;
use crate::value::{Key, Node};
use smol_str::SmolStr;
use std::rc::Rc;
use verdi_core::{KindId, Span};
use verdi_hir::hir::{self, Ty};

impl Evaluator<'_> {
    pub(crate) fn resolve(&self, ty: &Ty) -> Ty {
        verdi_hir::lower::substitute(ty, &self.ty_args)
    }

    pub(super) fn kinds_of(&self, ty: &Ty) -> Vec<KindId> {
        match ty {
            Ty::Kind(_, kind) => vec![*kind],
            _ => self.system.members.kinds.keys().collect(),
        }
    }

    pub(crate) fn space(&self, kind: KindId) -> &KindSpace {
        &self.kinds[kind.as_u32() as usize]
    }

    /// Whether a kind has one node by declaration.
    pub(crate) fn is_single(&self, kind: KindId) -> bool {
        self.system.members.kinds[kind].count.is_none()
    }

    /// The nodes of a kind that are considered.
    pub(crate) fn nodes(&self, kind: KindId) -> impl Iterator<Item = (Node, Bit)> + use<> {
        let exists = self.space(kind).exists.clone();
        exists.into_iter().enumerate().map(move |(at, exists)| (Node { kind, at: Some(at as u32) }, exists))
    }

    pub(crate) fn exists(&self, node: Node) -> Bit {
        node.at.map_or(Bit::TRUE, |at| self.space(node.kind).exists[at as usize])
    }

    /// The constructors of a data type, with the types of their fields.
    pub(crate) fn constructors(&self, ty: &Ty) -> Option<Vec<Vec<Ty>>> {
        let members = &self.system.members;
        let fields = |variants: &[hir::Variant]| {
            let types = |variant: &hir::Variant| variant.fields.iter().map(|(_, ty)| ty.clone()).collect();
            Some(variants.iter().map(types).collect())
        };
        match ty {
            Ty::Data(id, args) => {
                let def = &self.program.types[*id];
                let args = def.params.iter().copied().zip(args.iter().cloned()).collect();
                let constructors: Vec<Vec<Ty>> = fields(&def.ctors)?;
                let resolve =
                    |types: Vec<Ty>| types.iter().map(|ty| verdi_hir::lower::substitute(ty, &args)).collect();
                Some(constructors.into_iter().map(resolve).collect())
            }
            Ty::Tuple(parts) => Some(vec![parts.clone()]),
            Ty::Message => fields(&members.messages),
            Ty::Input => fields(&members.inputs),
            Ty::Output => fields(&members.outputs),
            Ty::Timer => Some(vec![Vec::new(); members.timers.len()]),
            _ => None,
        }
    }

    /// The elements or keys of collections that are considered one by one.
    ///
    /// A collection of nodes of one kind can be used as one of any nodes. Both say by position what they contain, so they must have the
    /// same positions.
    pub(crate) fn members_of(&mut self, ty: &Ty, span: Span) -> Result<Rc<Vec<Key>>> {
        let ty = self.resolve(ty);
        if self.has_wide_collections {
            return self.universe(&with_any_nodes(&ty), span);
        }
        if !self.element_types.contains(&ty) {
            let wide = with_any_nodes(&ty);
            let related = |other: &Ty| with_any_nodes(other) == wide && (wide == ty || wide == *other);
            if self.element_types.iter().any(related) {
                return self.refuse(span, "a collection of nodes of one kind beside one of any nodes");
            }
            self.element_types.push(ty.clone());
        }
        self.universe(&ty, span)
    }

    /// Notes the collections in a type; see [`Self::members_of`].
    pub(crate) fn note_collections(&mut self, ty: &Ty, span: Span) -> Result<()> {
        if !matches!(ty, Ty::Set(_) | Ty::List(_) | Ty::Map(..) | Ty::Tuple(_) | Ty::Data(..) | Ty::Param(_))
            || self.noted.contains(ty)
        {
            return Ok(());
        }
        let ty = self.resolve(ty);
        if !self.noted.insert(ty.clone()) {
            return Ok(());
        }
        match &ty {
            Ty::Set(element) | Ty::List(element) => {
                self.members_of(element, span)?;
                self.note_collections(element, span)
            }
            Ty::Map(key, value) => {
                self.members_of(key, span)?;
                self.note_collections(value, span)
            }
            _ => {
                let fields = self.constructors(&ty).unwrap_or_default();
                fields.iter().flatten().try_for_each(|field| self.note_collections(field, span))
            }
        }
    }

    /// The values of a type that are considered one by one.
    pub(crate) fn universe(&mut self, ty: &Ty, span: Span) -> Result<Rc<Vec<Key>>> {
        let ty = self.resolve(ty);
        if let Some(known) = self.universes.get(&ty) {
            return Ok(Rc::clone(known));
        }
        let values = Rc::new(self.enumerate(&ty, span, 0)?);
        self.universes.insert(ty, Rc::clone(&values));
        Ok(values)
    }

    fn enumerate(&self, ty: &Ty, span: Span, depth: usize) -> Result<Vec<Key>> {
        let too_many = || self.refuse(span, "a collection or message with so many values");
        let values: Vec<Key> = match ty {
            Ty::Bool => vec![Key::Bool(false), Key::Bool(true)],
            Ty::Int | Ty::Caller => self.ints.iter().cloned().map(Key::Int).collect(),
            Ty::Node | Ty::Kind(..) => {
                let kinds = self.kinds_of(ty).into_iter();
                kinds.flat_map(|kind| self.nodes(kind).map(|(node, _)| Key::Node(node))).collect()
            }
            _ => {
                let Some(constructors) = self.constructors(ty) else {
                    return self.refuse(span, "a set, map or list inside another one, or in a message");
                };
                if depth == DEPTH_MAX {
                    return too_many();
                }
                let mut values = Vec::new();
                for (tag, fields) in constructors.iter().enumerate() {
                    let parts = fields.iter().map(|field| self.enumerate(field, span, depth + 1));
                    let parts: Vec<Vec<Key>> = parts.collect::<Result<_>>()?;
                    let Some(rows) = combinations(parts.iter().map(Vec::as_slice), VALUES_MAX) else {
                        return too_many();
                    };
                    values.extend(rows.into_iter().map(|row| Key::Data(tag as u32, row)));
                }
                values
            }
        };
        if values.len() > VALUES_MAX { too_many() } else { Ok(values) }
    }

    /// What has to be considered so that a further value of a type is.
    pub(crate) fn needs_of(&self, ty: &Ty, depth: usize) -> Needs {
        match ty {
            Ty::Int | Ty::Caller | Ty::Str => Needs { kinds: Vec::new(), ints: usize::from(!self.exact) },
            Ty::Node | Ty::Kind(..) => {
                let kinds = self.kinds_of(ty).into_iter();
                Needs { kinds: kinds.filter(|kind| !self.space(*kind).closed).collect(), ints: 0 }
            }
            _ if depth == DEPTH_MAX => Needs::default(),
            _ => {
                // One constructor at a time, so this is more than enough.
                let mut needs = Needs::default();
                for ty in self.constructors(ty).unwrap_or_default().iter().flatten() {
                    needs.add(&self.needs_of(ty, depth + 1));
                }
                needs
            }
        }
    }

    /// Whether a type has values that are not considered.
    pub(super) fn has_others(&self, ty: &Ty, depth: usize) -> bool {
        match ty {
            Ty::Int | Ty::Caller | Ty::Str => !self.exact,
            Ty::Node | Ty::Kind(..) => self.kinds_of(ty).into_iter().any(|kind| !self.space(kind).closed),
            _ => {
                let constructors = self.constructors(ty).unwrap_or_default();
                depth < DEPTH_MAX && constructors.iter().flatten().any(|ty| self.has_others(ty, depth + 1))
            }
        }
    }

    pub(crate) fn name_of(&self, node: Node) -> SmolStr {
        let kind = &self.system.members.kinds[node.kind];
        match (kind.count.is_some(), node.at) {
            (true, Some(at)) => smol_str::format_smolstr!("{}[{at}]", kind.name),
            (true, None) => smol_str::format_smolstr!("another {}", kind.name),
            (false, _) => kind.name.clone(),
        }
    }
}

/// The type with any nodes in place of those of a kind.
fn with_any_nodes(ty: &Ty) -> Ty {
    match ty {
        Ty::Kind(..) | Ty::Wrapper(..) => Ty::Node,
        Ty::Tuple(parts) => Ty::Tuple(parts.iter().map(with_any_nodes).collect()),
        Ty::Data(id, args) => Ty::Data(*id, args.iter().map(with_any_nodes).collect()),
        ty => ty.clone(),
    }
}

/// All rows with one of each of some parts. `None` if there are more than `most`.
pub(crate) fn combinations<'k, T: Clone + 'k>(
    parts: impl Iterator<Item = &'k [T]>,
    most: usize,
) -> Option<Vec<Vec<T>>> {
    let mut rows: Vec<Vec<T>> = vec![Vec::new()];
    for part in parts {
        if rows.len() * part.len() > most {
            return None;
        }
        let longer =
            rows.iter().flat_map(|row| part.iter().map(|value| row.iter().chain([value]).cloned().collect()));
        rows = longer.collect();
    }
    Some(rows)
}
