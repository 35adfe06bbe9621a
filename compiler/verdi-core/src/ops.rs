//! The table of primitive operations, one row each. The type checker reads it for methods, operators and functions, the
//! verifier for signatures, and the documentation for its list. The meaning of a row is one function in `verdi-values`.

use serde::{Deserialize, Serialize};
use verdi_values::FaultKind::{self, *};

/// A type in a signature. `A` and `B` are any types, the same throughout a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SigTy {
    /// `bool`.
    Bool,
    /// `int`.
    Int,
    /// `string`.
    Str,
    /// A node of any kind.
    Node,
    /// Any type.
    A,
    /// Any other type.
    B,
    /// A list.
    List(&'static SigTy),
    /// A set.
    Set(&'static SigTy),
    /// A map.
    Map(&'static SigTy, &'static SigTy),
    /// An option.
    Option(&'static SigTy),
    /// A pair.
    Pair(&'static SigTy, &'static SigTy),
}

impl SigTy {
    /// Whether it stands for any type.
    pub(crate) fn is_variable(self) -> bool {
        matches!(self, Self::A | Self::B)
    }
}

/// How an operation is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Surface {
    /// `a.name(b)`, where `a` is the first parameter.
    Method(&'static str),
    /// A method that is also a statement: `place.name(b)` stores the result in the place.
    Mutator(&'static str),
    /// `a.name`, without parentheses.
    Property(&'static str),
    /// `name(a, b)`.
    Function(&'static str),
    /// An operator: a symbol of `ast::BinaryOp`, the prefixes `-` and `!`, or `[]` for indexing.
    Operator(&'static str),
    /// Not at all: only lowering generates it.
    Internal,
}

/// A row of the table.
#[derive(Clone, Copy, Debug)]
pub struct OpInfo {
    /// Its name in printed Core.
    pub name: &'static str,
    /// How it is written.
    pub surface: Surface,
    /// The types of its parameters.
    pub params: &'static [SigTy],
    /// The type of its result.
    pub result: SigTy,
    /// Whether `A` must be an ordered type: int, string, bool, or tuples and lists of such.
    pub ordered: bool,
    /// Whether it walks its operands, which costs fuel for their elements (see [`verdi_values::FUEL_MAX`]). An
    /// operation that reads a few places of a collection does not.
    pub walks: bool,
    /// The faults that it may cause.
    pub faults: &'static [FaultKind],
    /// Its result in words, for the reference.
    pub doc: &'static str,
}

macro_rules! ops {
    ($($op:ident $surface:expr, [$($param:expr),*] => $result:expr, $ordered:ident, $walks:ident, [$($fault:expr),*], $doc:literal;)*) => {
        /// A primitive operation. It is pure, and has a result unless it causes a fault that its row names.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Deserialize, Serialize)]
        pub enum Op { $(#[doc = $doc] $op),* }

        impl Op {
            /// Every operation, in the table's order.
            pub const ALL: &'static [Op] = &[$(Op::$op),*];

            /// Its row.
            pub fn info(self) -> &'static OpInfo {
                const ROWS: &[OpInfo] = &[$(OpInfo {
                    name: stringify!($op),
                    surface: $surface,
                    params: &[$($param),*],
                    result: $result,
                    ordered: $ordered,
                    walks: $walks,
                    faults: &[$($fault),*],
                    doc: $doc,
                }),*];
                &ROWS[self as usize]
            }
        }
    };
}

#[allow(non_upper_case_globals, reason = "so that a row reads as a type does")]
mod short {
    use super::SigTy;
    pub(super) const ListA: SigTy = SigTy::List(&SigTy::A);
    pub(super) const ListB: SigTy = SigTy::List(&SigTy::B);
    pub(super) const ListInt: SigTy = SigTy::List(&SigTy::Int);
    pub(super) const SetA: SigTy = SigTy::Set(&SigTy::A);
    pub(super) const SetSetA: SigTy = SigTy::Set(&SetA);
    pub(super) const MapAB: SigTy = SigTy::Map(&SigTy::A, &SigTy::B);
    pub(super) const PairAB: SigTy = SigTy::Pair(&SigTy::A, &SigTy::B);
    pub(super) const ListAB: SigTy = SigTy::List(&PairAB);
    pub(super) const OptionA: SigTy = SigTy::Option(&SigTy::A);
    pub(super) const OptionB: SigTy = SigTy::Option(&SigTy::B);
    pub(super) const OptionInt: SigTy = SigTy::Option(&SigTy::Int);
    /// `A` must be ordered.
    pub(super) const ORDERED: bool = true;
    /// `A` may be anything.
    pub(super) const ANY: bool = false;
    /// It costs fuel for the elements of its operands.
    pub(super) const WALKS: bool = true;
    /// It costs one unit of fuel, however large its operands are.
    pub(super) const FLAT: bool = false;
}
use SigTy::{A, B, Bool, Int, Node, Str};
use Surface::{Function, Internal, Method, Mutator, Operator, Property};
use short::*;

ops! {
    Add Operator("+"), [Int, Int] => Int, ANY, FLAT, [Overflow], "the sum";
    Sub Operator("-"), [Int, Int] => Int, ANY, FLAT, [Overflow], "the difference";
    Mul Operator("*"), [Int, Int] => Int, ANY, FLAT, [Overflow], "the product";
    Div Operator("/"), [Int, Int] => Int, ANY, FLAT, [Overflow, DivisionByZero], "the quotient, rounded towards zero";
    Rem Operator("%"), [Int, Int] => Int, ANY, FLAT, [DivisionByZero], "the remainder, with the sign of the dividend";
    Neg Operator("-"), [Int] => Int, ANY, FLAT, [Overflow], "the negation";
    Not Operator("!"), [Bool] => Bool, ANY, FLAT, [], "the negation";
    Eq Operator("=="), [A, A] => Bool, ANY, WALKS, [], "whether both are equal";
    Ne Operator("!="), [A, A] => Bool, ANY, WALKS, [], "whether they differ";
    Lt Operator("<"), [A, A] => Bool, ORDERED, WALKS, [], "whether the first is less";
    Le Operator("<="), [A, A] => Bool, ORDERED, WALKS, [], "whether the first is not greater";
    Gt Operator(">"), [A, A] => Bool, ORDERED, WALKS, [], "whether the first is greater";
    Ge Operator(">="), [A, A] => Bool, ORDERED, WALKS, [], "whether the first is not less";
    Min Function("min"), [A, A] => A, ORDERED, WALKS, [], "the lesser of two";
    Max Function("max"), [A, A] => A, ORDERED, WALKS, [], "the greater of two";
    Range Operator(".."), [Int, Int] => ListInt, ANY, FLAT, [TooLarge], "the ints from the first up to, not including, the second";
    RangeInclusive Operator("..="), [Int, Int] => ListInt, ANY, FLAT, [TooLarge], "the ints from the first to the second";
    NodeIndex Property("index"), [Node] => Int, ANY, FLAT, [], "the node's position in its kind";
    StrLen Method("len"), [Str] => Int, ANY, WALKS, [], "the number of characters";
    StrIsEmpty Method("is_empty"), [Str] => Bool, ANY, FLAT, [], "whether the string is empty";
    StrConcat Operator("++"), [Str, Str] => Str, ANY, WALKS, [TooLarge], "the concatenation of both";
    ListLen Method("len"), [ListA] => Int, ANY, FLAT, [], "the number of elements";
    ListIsEmpty Method("is_empty"), [ListA] => Bool, ANY, FLAT, [], "whether it is empty";
    ListFirst Method("first"), [ListA] => OptionA, ANY, FLAT, [], "the first element, if any";
    ListLast Method("last"), [ListA] => OptionA, ANY, FLAT, [], "the last element, if any";
    ListGet Method("get"), [ListA, Int] => OptionA, ANY, FLAT, [], "the element at a position, if there is one";
    ListIndex Operator("[]"), [ListA, Int] => A, ANY, FLAT, [IndexOutOfRange], "the element at a position";
    ListSlice Method("slice"), [ListA, Int, Int] => ListA, ANY, WALKS, [IndexOutOfRange], "the elements from one position up to, not including, another";
    ListTake Method("take"), [ListA, Int] => ListA, ANY, WALKS, [], "the first n elements, or all";
    ListDrop Method("drop"), [ListA, Int] => ListA, ANY, WALKS, [], "all but the first n elements";
    ListTakeBytes Method("take_bytes"), [ListA, Int] => ListA, ANY, WALKS, [], "the longest prefix that fits in n bytes of a message, but at least one element";
    ListContains Method("contains"), [ListA, A] => Bool, ANY, WALKS, [], "whether it contains the element";
    ListIndexOf Method("index_of"), [ListA, A] => OptionInt, ANY, WALKS, [], "the first position of an element, if it is there";
    ListReverse Method("reverse"), [ListA] => ListA, ANY, WALKS, [], "the elements backwards";
    ListSorted Method("sorted"), [ListA] => ListA, ORDERED, WALKS, [], "the elements in ascending order";
    ListConcat Operator("++"), [ListA, ListA] => ListA, ANY, WALKS, [TooLarge], "the concatenation of both";
    ListPush Mutator("push"), [ListA, A] => ListA, ANY, WALKS, [TooLarge], "with an element added at the end";
    ListPop Mutator("pop"), [ListA] => ListA, ANY, WALKS, [], "without its last element; an empty list stays as it is";
    ListPopFront Mutator("pop_front"), [ListA] => ListA, ANY, WALKS, [], "without its first element; an empty list stays as it is";
    ListClear Mutator("clear"), [ListA] => ListA, ANY, FLAT, [], "the empty list";
    ListSet Internal, [ListA, Int, A] => ListA, ANY, WALKS, [IndexOutOfRange], "with the element at a position replaced: `xs[i] := x`";
    ListMax Internal, [ListA] => A, ORDERED, WALKS, [Empty], "the greatest element: `max(e for …)`";
    ListMin Internal, [ListA] => A, ORDERED, WALKS, [Empty], "the least element: `min(e for …)`";
    SetLen Method("len"), [SetA] => Int, ANY, FLAT, [], "the number of elements";
    SetIsEmpty Method("is_empty"), [SetA] => Bool, ANY, FLAT, [], "whether it is empty";
    SetContains Method("contains"), [SetA, A] => Bool, ANY, FLAT, [], "whether it contains the element";
    SetInsert Mutator("insert"), [SetA, A] => SetA, ANY, WALKS, [TooLarge], "with an element";
    SetRemove Mutator("remove"), [SetA, A] => SetA, ANY, WALKS, [], "without an element; one that is absent changes nothing";
    SetClear Mutator("clear"), [SetA] => SetA, ANY, FLAT, [], "the empty set";
    SetSubsets Method("subsets"), [SetA] => SetSetA, ANY, WALKS, [TooLarge], "every subset, including the empty set and the set itself";
    SetIsSubset Method("is_subset"), [SetA, SetA] => Bool, ANY, WALKS, [], "whether every element is in the other set";
    SetUnion Operator("|"), [SetA, SetA] => SetA, ANY, WALKS, [TooLarge], "the union of both sets";
    SetIntersect Operator("&"), [SetA, SetA] => SetA, ANY, WALKS, [], "the intersection of both sets";
    SetDifference Operator("-"), [SetA, SetA] => SetA, ANY, WALKS, [], "the elements of the first set that are not in the second";
    SetOf Internal, [ListA] => SetA, ANY, WALKS, [], "the set of a list's elements: `set[…]`";
    SetToList Internal, [SetA] => ListA, ANY, FLAT, [], "the elements in canonical order, to loop over them";
    MapIndex Operator("[]"), [MapAB, A] => B, ANY, FLAT, [MissingKey], "the value of a key";
    MapGet Method("get"), [MapAB, A] => OptionB, ANY, FLAT, [], "the value of a key, if it is there";
    MapGetOr Method("get"), [MapAB, A, B] => B, ANY, FLAT, [], "the value of a key, or else the default";
    MapKeys Method("keys"), [MapAB] => SetA, ANY, WALKS, [], "the set of keys";
    MapValues Method("values"), [MapAB] => ListB, ANY, WALKS, [], "the values, in the order of their keys";
    MapLen Method("len"), [MapAB] => Int, ANY, FLAT, [], "the number of keys";
    MapIsEmpty Method("is_empty"), [MapAB] => Bool, ANY, FLAT, [], "whether the map is empty";
    MapContains Method("contains"), [MapAB, A] => Bool, ANY, FLAT, [], "whether it contains the key";
    MapInsert Mutator("insert"), [MapAB, A, B] => MapAB, ANY, WALKS, [TooLarge], "with a key's value set: `m[k] := v`";
    MapRemove Mutator("remove"), [MapAB, A] => MapAB, ANY, WALKS, [], "without a key; one that is absent changes nothing";
    MapClear Mutator("clear"), [MapAB] => MapAB, ANY, FLAT, [], "the empty map";
    MapOf Internal, [ListAB] => MapAB, ANY, WALKS, [], "the map of a list of pairs, with the last value for each key: `map[…]`";
    MapToList Internal, [MapAB] => ListAB, ANY, WALKS, [], "the pairs in the order of their keys, to loop over them";
    OptionOr Method("or"), [OptionA, A] => A, ANY, WALKS, [], "the contained value, or the default for `None`";
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_with_equal_first_parameter_and_arity_are_unique() {
        let mut seen = Vec::new();
        for op in Op::ALL {
            let info = op.info();
            if info.surface == Internal {
                continue;
            }
            let key = (info.surface, info.params.first(), info.params.len());
            assert!(!seen.contains(&key), "{op:?} is written like another operation");
            seen.push(key);
        }
    }
}
