//! The primitive operations.

use super::Translator;
use super::types::{string, string_sort};
use crate::logic::{Family, Sort, Term, all, any, exists, forall, give_up};
use crate::value::{List, Part, Table, Type, Value, contains, size};
use verdi_core::Op;

impl Translator<'_> {
    pub(super) fn operation(&mut self, op: Op, args: &[Value]) -> Value {
        let (int, list, table) = (|at: usize| args[at].term(), || args[0].list(), || args[0].table());
        let combined = |has: fn(Term, Term) -> Term| {
            let (a, b) = (table(), args[1].table());
            Value::from(Table::set(&a.key.join(&b.key), |key| has(a.has(key), b.has(key))))
        };
        match op {
            Op::Add | Op::Sub | Op::Mul if overflows(op, int(0), int(1)) => {
                Family::fresh("overflow", &[]).apply("", &[], Sort::Int).into()
            }
            Op::Add => (int(0) + int(1)).into(),
            Op::Sub => (int(0) - int(1)).into(),
            Op::Neg => (Term::ZERO - int(0)).into(),
            Op::Mul => int(0).times(int(1)).into(),
            Op::Div | Op::Rem => {
                self.fault_if(int(1).equals(Term::ZERO));
                divided(int(0), int(1))[usize::from(op == Op::Rem)].into()
            }
            Op::Not => (!int(0)).into(),
            Op::Eq => args[0].equals(&args[1]).into(),
            Op::Ne => (!args[0].equals(&args[1])).into(),
            Op::Lt => precedes(&args[0], &args[1]).into(),
            Op::Le => (!precedes(&args[1], &args[0])).into(),
            Op::Gt => precedes(&args[1], &args[0]).into(),
            Op::Ge => (!precedes(&args[0], &args[1])).into(),
            Op::Min => Value::select(precedes(&args[1], &args[0]), &args[1], &args[0]),
            Op::Max => Value::select(precedes(&args[0], &args[1]), &args[1], &args[0]),
            Op::Range => List::new(int(0), int(1).greatest(int(0)), Value::from).into(),
            Op::RangeInclusive => {
                List::new(int(0), (int(1) + Term::ONE).greatest(int(0)), Value::from).into()
            }
            // Around a subject with several kinds, indices repeat.
            Op::NodeIndex if self.has_subject() => {
                give_up("the position of a node in a transformer\nCompare the nodes themselves, with `==`.")
            }
            Op::NodeIndex => self.index_of(&args[0]),
            Op::StrLen => Family::named("text_len", &[]).0.apply_natural("", &[int(0)]).into(),
            Op::StrIsEmpty => args[0].equals(&string("")).into(),
            Op::StrConcat => Family::named("texts", &[]).0.apply("", &[int(0), int(1)], string_sort()).into(),
            Op::ListLen => list().len().into(),
            Op::ListIsEmpty => list().len().at_most(Term::ZERO).into(),
            Op::ListFirst => Value::option(Term::ZERO.less_than(list().len()), list().nth(Term::ZERO)),
            Op::ListLast => {
                Value::option(Term::ZERO.less_than(list().len()), list().at(list().end() - Term::ONE))
            }
            Op::ListGet => Value::option(int(1).is_within(Term::ZERO, list().len()), list().nth(int(1))),
            Op::ListIndex => {
                self.fault_if(!int(1).is_within(Term::ZERO, list().len()));
                list().nth(int(1))
            }
            Op::ListSet => {
                let (list, position) = (list(), list().start() + int(1));
                self.fault_if(!int(1).is_within(Term::ZERO, list.len()));
                List::new(list.start(), list.end(), |at| {
                    Value::select(at.equals(position), &args[2], &list.at(at))
                })
                .into()
            }
            Op::ListSlice => {
                self.fault_if(
                    !(Term::ZERO.at_most(int(1)) & int(1).at_most(int(2)) & int(2).at_most(list().len())),
                );
                list().between(list().clamped(int(1)), list().clamped(int(2).greatest(int(1)))).into()
            }
            Op::ListTake => list().between(list().start(), list().clamped(int(1))).into(),
            Op::ListDrop => list().between(list().clamped(int(1)), list().end()).into(),
            Op::ListTakeBytes => {
                let fitting = self.unknown(&Type::Atom(Sort::Int), "fitting").term();
                list().between(list().start(), list().clamped(fitting.greatest(Term::ONE))).into()
            }
            Op::ListContains => contains(&list().parts(), &args[1]).into(),
            Op::ListIndexOf => self.position_of(&list(), &args[1]),
            Op::ListReverse => {
                let list = list();
                List::new(Term::ZERO, list.len(), |at| list.at(list.end() - Term::ONE - at))
                    .with_parts(list.parts())
                    .into()
            }
            // A property says that a list ascends by comparing it with this.
            Op::ListSorted if self.node.is_none() => {
                Value::select(ascends(&list()), &args[0], &self.sorted(&list()).into())
            }
            Op::ListSorted => self.sorted(&list()).into(),
            Op::ListConcat => list().concat(&args[1].list()).into(),
            Op::ListPush => list().concat(&List::of(&args[1].ty(), &args[1..])).into(),
            Op::ListPop => list().popped(false).into(),
            Op::ListPopFront => list().popped(true).into(),
            Op::ListClear | Op::SetClear | Op::MapClear => args[0].ty().filler(),
            Op::SetLen | Op::MapLen => size(&table().keys()).into(),
            Op::SetIsEmpty | Op::MapIsEmpty => {
                (!any(table().keys().iter().map(|it| exists(&it.variables, it.guard)))).into()
            }
            Op::SetContains | Op::MapContains => table().has(&args[1]).into(),
            Op::SetInsert => table().with(&args[1], Some(&Value::unit())).into(),
            Op::MapInsert => table().with(&args[1], Some(&args[2])).into(),
            Op::SetRemove | Op::MapRemove => table().with(&args[1], None).into(),
            Op::SetIsSubset => is_subset(&table(), &args[1].table()).into(),
            Op::SetSubsets => Table::set(&args[0].ty(), |set| is_subset(&set.table(), &table())).into(),
            Op::SetUnion => combined(|a, b| a | b),
            Op::SetIntersect => combined(|a, b| a & b),
            Op::SetDifference => combined(|a, b| a & !b),
            Op::MapIndex => {
                let (has, value) = table().entry(&args[1]);
                self.fault_if(!has);
                value
            }
            Op::MapGet => {
                let (has, value) = table().entry(&args[1]);
                Value::option(has, value)
            }
            Op::MapGetOr => {
                let (has, value) = table().entry(&args[1]);
                Value::select(has, &value, &args[2])
            }
            Op::MapKeys => Table::set(&table().key, |key| table().has(key)).into(),
            Op::MapValues => {
                List::unordered(&table().value_type(), table().parts(|_, value| value.clone()), &self.scope)
                    .into()
            }
            Op::OptionOr => args[0].by_case(|case| case.fields.first().unwrap_or(&args[1]).clone()),
            Op::SetToList => List::unordered(&table().key, table().keys(), &self.scope).into(),
            Op::MapToList => {
                let pairs = table().parts(|key, value| Value::tuple([key, value.clone()]));
                List::unordered(&Type::tuple([table().key.clone(), table().value_type()]), pairs, &self.scope)
                    .into()
            }
            Op::ListMax | Op::ListMin | Op::SetOf | Op::MapOf => {
                give_up("an operation that only lowering makes")
            }
        }
    }

    fn position_of(&self, list: &List, value: &Value) -> Value {
        let (is_there, (index, family)) =
            (contains(&[list.by_position()], value), Type::Atom(Sort::Int).unknown("position", &self.scope));
        let (index, earlier) = (index.term(), Term::variable(Sort::Int));
        let is_first = forall(
            &[earlier],
            earlier.is_within(Term::ZERO, index).implies(!list.nth(earlier).equals(value)),
        );
        family.add_fact(
            is_there
                .implies(index.is_within(Term::ZERO, list.len()) & list.nth(index).equals(value) & is_first),
        );
        Value::option(is_there, index.into())
    }

    /// Sorted ints. At least as many are not less than one of them as there are from its position on.
    fn ranked(&self, list: &List) -> List {
        let (parts, [position, earlier]) = (list.parts(), [(); 2].map(|()| Term::variable(Sort::Int)));
        let family = Family::fresh("ranked", &[&self.scope[..], &[position]].concat());
        let at = |position: Term| family.apply("", &[&self.scope[..], &[position]].concat(), Sort::Int);
        let not_less: Vec<Part> =
            parts.iter().map(|it| it.only_if(at(position).at_most(it.element.term()))).collect();
        let facts = [
            contains(&parts, &at(position).into()),
            (size(&parts) - position).at_most(size(&not_less)),
            forall(
                &[earlier],
                earlier.is_within(Term::ZERO, position).implies(at(earlier).at_most(at(position))),
            ),
        ];
        facts
            .into_iter()
            .for_each(|it| family.add_fact(position.is_within(Term::ZERO, size(&parts)).implies(it)));
        if !list.has_parts() && self.node.is_none() {
            family.add_fact(position.is_within(Term::ZERO, list.len()).implies(facts[2]));
        }
        List::new(Term::ZERO, list.len(), |position| at(position).into()).with_parts(parts)
    }

    fn sorted(&self, list: &List) -> List {
        if list.element_type() == Type::Atom(Sort::Int) {
            return self.ranked(list);
        }
        let (any, family) = Type::List(list.element_type().into()).unknown("sorted", &self.scope);
        let sorted = any.list().between(Term::ZERO, list.len());
        let [a, b] = [(); 2].map(|()| sorted.by_position().opened());
        family.add_fact(forall(&a.variables, a.guard.implies(contains(&[list.by_position()], &a.element))));
        let ascends = (a.guard & b.guard & a.variables[0].less_than(b.variables[0]))
            .implies(!precedes(&b.element, &a.element));
        family.add_fact(forall(&[a.variables[0], b.variables[0]], ascends));
        sorted.with_parts(list.parts())
    }
}

/// That a list is one of ints, and none of them is greater than a later one.
fn ascends(list: &List) -> Term {
    if list.element_type() != Type::Atom(Sort::Int) {
        return Term::FALSE;
    }
    let [a, b] = [(); 2].map(|()| list.by_position().opened());
    let is_earlier = a.guard & b.guard & a.variables[0].less_than(b.variables[0]);
    forall(&[a.variables[0], b.variables[0]], is_earlier.implies(a.element.term().at_most(b.element.term())))
}

fn is_subset(set: &Table, other: &Table) -> Term {
    all(set
        .keys()
        .iter()
        .map(Part::opened)
        .map(|it| forall(&it.variables, it.guard.implies(other.has(&it.element)))))
}

/// `a < b`. The order of texts and of lists is not known.
pub(super) fn precedes(a: &Value, b: &Value) -> Term {
    match (a, b) {
        (Value::Atom(a), Value::Atom(b)) if a.sort() == Sort::Int => a.less_than(*b),
        (Value::Atom(a), Value::Atom(b)) if a.sort() == Sort::Bool => !*a & *b,
        (Value::Atom(a), Value::Atom(b)) => {
            !a.equals(*b) & Family::named("text_order", &[]).0.apply("", &[*a, *b], Sort::Bool)
        }
        (Value::Data(a), Value::Data(b)) => {
            let fields = a[0].fields.iter().zip(&b[0].fields);
            fields.rfold(Term::FALSE, |later, (a, b)| precedes(a, b) | a.equals(b) & later)
        }
        _ => {
            let free: Vec<Term> = Value::tuple([a.clone(), b.clone()]).free_variables().into_iter().collect();
            !a.equals(b) & Type::Atom(Sort::Bool).unknown("list_order", &free).0.term()
        }
    }
}

/// The quotient, which is rounded towards zero, and the remainder.
fn divided(dividend: Term, divisor: Term) -> [Term; 2] {
    let [a, b] = [(); 2].map(|()| Term::variable(Sort::Int));
    // A constant divisor has functions of its own, whose facts are linear.
    let (b, parameters, args) = match (dividend.as_int(), divisor.as_int()) {
        (Some(a), Some(b)) if b != 0 => return [a / b, a % b].map(|it| Term::sum([], it)),
        (_, Some(_)) => (divisor, vec![a], vec![dividend]),
        _ => (b, vec![a, b], vec![dividend, divisor]),
    };
    let (family, is_new) = Family::named(&format!("division {:?}", divisor.as_int()), &parameters);
    let results = |args: &[Term]| ["quotient", "remainder"].map(|name| family.apply(name, args, Sort::Int));
    if is_new {
        let ([quotient, remainder], size) = (results(&parameters), b.greatest(Term::ZERO - b));
        let is_small = Term::ZERO.at_most(a).select(
            remainder.is_within(Term::ZERO, size),
            (Term::ZERO - remainder).is_within(Term::ZERO, size),
        );
        let fits = |times: i64| {
            let rest = a - b.times(Term::int(times));
            rest.is_within(Term::ZERO, b).implies(quotient.equals(Term::int(times)) & remainder.equals(rest))
        };
        let is_exact =
            if b.as_int().is_some() { a.equals(quotient.times(b) + remainder) } else { fits(0) & fits(1) };
        family.add_fact(b.equals(Term::ZERO) | is_small & is_exact);
    }
    results(&args)
}

/// Whether two numbers are known, and the result of an operation is no int. That is a fault, so any value will do.
fn overflows(op: Op, a: Term, b: Term) -> bool {
    let Some((a, b)) = a.as_int().zip(b.as_int()) else { return false };
    let result = match op {
        Op::Add => a + b,
        Op::Sub => a - b,
        _ => a * b,
    };
    i64::try_from(result).is_err()
}
