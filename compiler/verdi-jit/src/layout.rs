//! How values of each type lie in words.

use cranelift_entity::{PrimaryMap, SecondaryMap};
use verdi_core::{DataId, Program, Ty, TyId, Types};

/// Values of a data type of more words are boxed.
const FLAT_MAX: usize = 64;

/// How values of a type lie in words.
#[derive(Clone, Debug, Default)]
pub(crate) struct Layout {
    /// The number of words of a value.
    pub(crate) words: usize,
    pub(crate) kind: Kind,
    /// Whether a value may contain a node.
    pub(crate) has_node: bool,
}

#[derive(Clone, Debug, Default)]
pub(crate) enum Kind {
    /// One word: `false` is 0 and `true` is 1; an int's bits; the number of a node or caller.
    #[default]
    Scalar,
    /// One word: an object of text.
    Str,
    /// One word: an object of the elements of this type.
    List(TyId),
    /// One word: an object of the elements of this type, strictly ascending.
    Set(TyId),
    /// One word: an object of keys and values, the keys strictly ascending.
    Map(TyId, TyId),
    /// The words of the constructor's fields, after its position. All constructors share the same words.
    Flat(Data),
    /// One word: an object of the words that a flat value would have, always with the constructor's position. The
    /// object's `len` is the value's [`crate::measure::Measure`].
    Boxed(Data),
}

/// The constructors of a data type.
#[derive(Clone, Debug)]
pub(crate) struct Data {
    /// Whether the first word is the constructor's position, which a flat type with one constructor does not need.
    pub(crate) tagged: bool,
    /// The number of words of a value, or of its box if it is boxed.
    pub(crate) words: usize,
    pub(crate) ctors: Vec<Ctor>,
    /// Whether the type contains itself. Such a type is boxed, and the nesting of its values is limited.
    pub(crate) recursive: bool,
}

/// A constructor. Its fields lie one after the other, and the words that only other constructors need are zero.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ctor {
    /// The first word of each field, and its type.
    pub(crate) fields: Vec<(usize, TyId)>,
}

/// The layouts of all types of a program.
#[derive(Clone, Debug)]
pub(crate) struct Layouts {
    all: PrimaryMap<TyId, Layout>,
}

impl Layouts {
    pub(crate) fn new(program: &Program) -> Self {
        let types = &program.types;
        let mut known = DataLayouts::new();
        Self { all: types.all().map(|ty| layout_of(types, ty, &mut known)).collect() }
    }

    pub(crate) fn get(&self, ty: TyId) -> &Layout {
        &self.all[ty]
    }

    pub(crate) fn words(&self, ty: TyId) -> usize {
        self.all[ty].words
    }

    /// The constructors of a data type, and whether its values are boxed.
    pub(crate) fn data(&self, ty: TyId) -> Option<(&Data, bool)> {
        match &self.all[ty].kind {
            Kind::Flat(data) => Some((data, false)),
            Kind::Boxed(data) => Some((data, true)),
            Kind::Scalar | Kind::Str | Kind::List(_) | Kind::Set(_) | Kind::Map(..) => None,
        }
    }

    /// Whether a value of a type is the word of a collection, which may be a scratch object.
    pub(crate) fn is_collection(&self, ty: TyId) -> bool {
        matches!(self.all[ty].kind, Kind::Str | Kind::List(_) | Kind::Set(_) | Kind::Map(..))
    }
}

/// The layouts of data types that have been determined.
type DataLayouts = SecondaryMap<DataId, Option<Data>>;

fn layout_of(types: &Types, ty: TyId, known: &mut DataLayouts) -> Layout {
    let kind = match *types.get(ty) {
        Ty::Bool | Ty::Int | Ty::Node | Ty::Caller => Kind::Scalar,
        Ty::Str => Kind::Str,
        Ty::List(item) => Kind::List(item),
        Ty::Set(item) => Kind::Set(item),
        Ty::Map(key, value) => Kind::Map(key, value),
        Ty::Data(id) => {
            let data = data_of(types, id, known);
            if is_boxed(&data) { Kind::Boxed(data) } else { Kind::Flat(data) }
        }
    };
    let words = if let Kind::Flat(data) = &kind { data.words } else { 1 };
    Layout { words, kind, has_node: types.holds_nodes(ty) }
}

fn is_boxed(data: &Data) -> bool {
    data.recursive || data.words > FLAT_MAX
}

/// The layout of a data type. This ends, because a recursive type is one word wherever it occurs.
fn data_of(types: &Types, id: DataId, known: &mut DataLayouts) -> Data {
    if known[id].is_none() {
        let data = deeper(|| lay_out(types, id, known));
        known[id] = Some(data);
    }
    known[id].clone().unwrap_or_else(|| unreachable!("it was just determined"))
}

/// Runs a step that recurses along types, values or blocks, with more stack if there is not enough left.
pub(crate) fn deeper<T>(then: impl FnOnce() -> T) -> T {
    stacker::maybe_grow(64 << 10, 1 << 20, then)
}

fn lay_out(types: &Types, id: DataId, known: &mut DataLayouts) -> Data {
    let recursive = types.is_recursive(id);
    let mut fields_of = |start: usize| -> (usize, Vec<Ctor>) {
        let mut most = start;
        let mut ctors = Vec::new();
        for ctor in &types.data(id).ctors {
            let (mut at, mut fields) = (start, Vec::new());
            for (_, ty) in &ctor.fields {
                fields.push((at, *ty));
                at += field_words(types, *ty, known);
            }
            most = most.max(at);
            ctors.push(Ctor { fields });
        }
        (most, ctors)
    };
    let single = types.data(id).ctors.len() == 1;
    let (words, ctors) = fields_of(usize::from(!single));
    let mut data = Data { tagged: !single, words, ctors, recursive };
    if is_boxed(&data) && single {
        let (words, ctors) = fields_of(1);
        data = Data { tagged: true, words, ctors, recursive: data.recursive };
    }
    data
}

fn field_words(types: &Types, ty: TyId, known: &mut DataLayouts) -> usize {
    match *types.get(ty) {
        Ty::Data(id) if !types.is_recursive(id) => {
            let data = data_of(types, id, known);
            if is_boxed(&data) { 1 } else { data.words }
        }
        Ty::Bool | Ty::Int | Ty::Str | Ty::Node | Ty::Caller => 1,
        Ty::List(_) | Ty::Set(_) | Ty::Map(..) | Ty::Data(_) => 1,
    }
}
