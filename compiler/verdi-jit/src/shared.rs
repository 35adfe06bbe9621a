//! What everything that handles words needs: the program, how its values are laid out, and where interned ones are.
#![expect(unsafe_code, reason = "comparison walks through the objects of a value")]

use crate::cold::ColdCases;
use crate::heap::Heap;
use crate::layout::{Data, Kind, Layouts, deeper};
use crate::object::Object;
use cranelift_entity::PrimaryMap;
use std::cmp::Ordering;
use std::sync::Arc;
use verdi_core::{FieldId, KindId, Program, TyId, VarId};
use verdi_machine::Milestones;

/// A program, the layouts of its types, and the interned objects.
pub(crate) struct Shared {
    pub(crate) program: Arc<Program>,
    pub(crate) layouts: Layouts,
    pub(crate) heap: Heap,
    pub(crate) cold: ColdCases,
    /// Those that compiled code records. It has the positions of their flags.
    pub(crate) milestones: Option<Arc<Milestones>>,
    /// For each node, its position in its kind, and its kind.
    pub(crate) node_index: Box<[u64]>,
    pub(crate) node_kind: Box<[u64]>,
    /// By kind, the first word of each field of its state, then the number of words of all.
    field_from: PrimaryMap<KindId, Vec<usize>>,
    /// The same for the network's variables.
    var_from: Vec<usize>,
}

impl Shared {
    pub(crate) fn new(program: Arc<Program>, milestones: Option<Arc<Milestones>>) -> Self {
        let nodes = program.nodes.values();
        let node_index = nodes.clone().map(|node| u64::from(node.index)).collect();
        let node_kind = nodes.map(|node| u64::from(node.kind.as_u32())).collect();
        let layouts = Layouts::new(&program);
        let field_from = program
            .kinds
            .values()
            .map(|kind| positions(&layouts, kind.fields.values().map(|field| field.ty)))
            .collect();
        let var_from = positions(&layouts, program.network.vars.values().map(|var| var.ty));
        Self {
            layouts,
            heap: Heap::new(),
            cold: ColdCases::of(&program),
            milestones,
            node_index,
            node_kind,
            field_from,
            var_from,
            program,
        }
    }

    /// The first word of a field in its kind's state, and its number of words.
    pub(crate) fn field(&self, kind: KindId, field: FieldId) -> (usize, usize) {
        let (from, at) = (&self.field_from[kind], field.as_u32() as usize);
        (from[at], from[at + 1] - from[at])
    }

    /// The number of words of all fields of a kind.
    pub(crate) fn fields_words(&self, kind: KindId) -> usize {
        self.field_from[kind].last().copied().unwrap_or(0)
    }

    /// The first word of a variable of the network, and its number of words.
    pub(crate) fn var(&self, var: VarId) -> (usize, usize) {
        let at = var.as_u32() as usize;
        (self.var_from[at], self.var_from[at + 1] - self.var_from[at])
    }

    /// The number of words of all variables.
    pub(crate) fn vars_words(&self) -> usize {
        self.var_from.last().copied().unwrap_or(0)
    }

    /// For each word of a value, whether it is an object.
    pub(crate) fn objects_in(&self, ty: TyId, words: &[u64]) -> Vec<bool> {
        let mut found = vec![false; words.len()];
        self.mark_objects(ty, words, &mut found);
        found
    }

    fn mark_objects(&self, ty: TyId, words: &[u64], found: &mut [bool]) {
        match &self.layouts.get(ty).kind {
            Kind::Scalar => {}
            Kind::Flat(data) => {
                let tag = if data.tagged { words[0] } else { 0 };
                for (from, ty) in &data.ctors[tag as usize].fields {
                    let to = from + self.words(*ty);
                    self.mark_objects(*ty, &words[*from..to], &mut found[*from..to]);
                }
            }
            Kind::Str | Kind::List(_) | Kind::Set(_) | Kind::Map(..) | Kind::Boxed(_) => found[0] = true,
        }
    }

    /// The number of words of a value of a type.
    pub(crate) fn words(&self, ty: TyId) -> usize {
        self.layouts.words(ty)
    }

    /// The canonical order of two values of a type. It compares what they contain, never the addresses in their words.
    ///
    /// # Safety
    /// `a` and `b` must be [valid](crate::object) for `ty`.
    pub(crate) unsafe fn cmp(&self, ty: TyId, a: &[u64], b: &[u64]) -> Ordering {
        // SAFETY: the words are valid, and this is called only for types whose values are objects.
        let object = |words: &[u64]| unsafe { Object::of(words[0]) };
        match &self.layouts.get(ty).kind {
            Kind::Scalar => (a[0] as i64).cmp(&(b[0] as i64)),
            _ if a == b => Ordering::Equal,
            // SAFETY: both are strings.
            Kind::Str => unsafe { object(a).text().cmp(object(b).text()) },
            Kind::List(item) | Kind::Set(item) => self.cmp_sequences(&[*item], object(a), object(b)),
            Kind::Map(key, value) => self.cmp_sequences(&[*key, *value], object(a), object(b)),
            Kind::Flat(data) => self.cmp_data(data, a, b),
            Kind::Boxed(data) => deeper(|| self.cmp_data(data, object(a).words(), object(b).words())),
        }
    }

    fn cmp_sequences(&self, tys: &[TyId], a: Object, b: Object) -> Ordering {
        let width: usize = tys.iter().map(|ty| self.words(*ty)).sum();
        let (a_words, b_words) = (a.words(), b.words());
        for at in 0..a.len().min(b.len()) {
            let mut from = at * width;
            for ty in tys {
                let to = from + self.words(*ty);
                // SAFETY: only `cmp` leads here, with valid words, and these are parts of them.
                let order = unsafe { self.cmp(*ty, &a_words[from..to], &b_words[from..to]) };
                if order.is_ne() {
                    return order;
                }
                from = to;
            }
        }
        a.len().cmp(&b.len())
    }

    fn cmp_data(&self, data: &Data, a: &[u64], b: &[u64]) -> Ordering {
        let tag = if data.tagged { a[0] } else { 0 };
        if data.tagged && a[0] != b[0] {
            return a[0].cmp(&b[0]);
        }
        for (from, ty) in &data.ctors[tag as usize].fields {
            let to = from + self.words(*ty);
            // SAFETY: only `cmp` leads here, with valid words, and these are parts of them.
            let order = unsafe { self.cmp(*ty, &a[*from..to], &b[*from..to]) };
            if order.is_ne() {
                return order;
            }
        }
        Ordering::Equal
    }
}

/// Where each of several values begins that lie one after the other, then where the last one ends.
fn positions(layouts: &Layouts, tys: impl Iterator<Item = TyId>) -> Vec<usize> {
    let mut all = vec![0];
    let mut end = 0;
    for ty in tys {
        end += layouts.words(ty);
        all.push(end);
    }
    all
}
