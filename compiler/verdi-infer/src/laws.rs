//! Conservation laws: linear equations between quantities, such as that each credit is held or in flight.
//!
//! The quantities in the worlds of runs without faults are the rows of a matrix, and each vector of its null space is such an equation. Either
//! direction of it becomes an atom, because it may hold only under a condition, or only one way if packets get lost.

use crate::atoms::Atoms;
use crate::shape::{Constructor, Form};
use crate::term::{Binder, Binding, Literal, Term, Total};
use crate::threads::Stage;
use crate::vocabulary::{Context, Typed, Vocabulary};
use crate::world::World;
use std::collections::BTreeSet;
use std::rc::Rc;

/// Matrices are reduced modulo this prime. The factors of laws are small, so they can be read off.
const PRIME: i64 = (1 << 31) - 1;
const FACTOR_MAX: i64 = 3;

/// The most quantities of a law, and the most laws, quantities, conditions and worlds of a context.
const TERMS_MAX: usize = 6;
const LAWS_MAX: usize = 40;
const QUANTITIES_MAX: usize = 40;
const CONDITIONS_MAX: usize = 8;
const WORLDS_MAX: usize = 800;

/// In so many orders the quantities are solved for. Each gives other laws.
const ORDERS: usize = 6;

/// Adds the laws of a context that has no binder, or one for a node.
pub(crate) fn add_laws(
    atoms: &mut Atoms,
    context: &Context,
    vocabulary: &Vocabulary<'_>,
    worlds: &[(World, bool)],
) {
    let (mut quantities, conditions) = (quantities(context, vocabulary, worlds), tests(&context.terms));
    quantities.truncate(QUANTITIES_MAX);
    // Later quantities are expressed by earlier ones: a semaphore by the threads that hold its permits.
    quantities.sort_by_key(|it| !is_of_place(it));
    let conditions: Vec<Literal> = conditions
        .into_iter()
        .flat_map(|it| [(Rc::clone(&it), true), (it, false)])
        .take(CONDITIONS_MAX)
        .collect();
    let mut tables = vec![BTreeSet::new(); 1 + conditions.len()];
    for (world, _) in worlds.iter().filter(|it| it.1).take(WORLDS_MAX) {
        let mut binding = Binding::new(world);
        let mut add = |binding: &mut Binding<'_>| add_row(binding, &quantities, &conditions, &mut tables);
        match context.binders.first() {
            Some(Binder::Node(kind)) => world.nodes(*kind).for_each(|node| {
                binding.values = vec![[crate::term::Known::Node(node); 2]];
                add(&mut binding);
            }),
            _ => add(&mut binding),
        }
        vocabulary.problem.work.add(binding.work / 2);
    }

    // What a thread holds across several waits is counted once for each of their places.
    let places = vocabulary.problem.system.written.as_ref().map_or(0, |it| it.places.0.len());
    let mut laws: Vec<Vec<i64>> = Vec::new();
    for (at, rows) in tables.into_iter().enumerate() {
        vocabulary.problem.work.add((rows.len() * quantities.len() * quantities.len() / 30) as u64);
        let mut new = equations(rows.into_iter().collect(), TERMS_MAX.max(places + 2));
        new.retain(|law| !laws.contains(law));
        laws.extend(new.into_iter().take(if at == 0 { LAWS_MAX / 2 } else { LAWS_MAX / CONDITIONS_MAX }));
    }
    for law in laws {
        let [left, right] = [1, -1].map(|sign| {
            let terms = law[1..].iter().zip(&quantities).filter(|it| sign * it.0 > 0);
            Rc::new(Term::Sum(
                terms.map(|(factor, it)| (factor.abs(), Rc::clone(it))).collect(),
                (sign * law[0]).max(0),
            ))
        });
        let cost = size(&law).min(TERMS_MAX) as u32 / 2;
        atoms.add_conclusion(Term::Equal(Rc::clone(&left), Rc::clone(&right)), cost);
        atoms.add_conclusion(Term::AtMost(Rc::clone(&left), Rc::clone(&right)), cost + 1);
        atoms.add_conclusion(Term::AtMost(right, left), cost + 1);
    }
}

/// Adds 1 and the quantities to the first table, and to those whose conditions hold.
fn add_row(
    binding: &mut Binding<'_>,
    quantities: &[Rc<Term>],
    conditions: &[Literal],
    tables: &mut [BTreeSet<Vec<i64>>],
) {
    let mut own = Binding { work: 0, ..binding.clone() };
    let row: Vec<i64> = [1].into_iter().chain(quantities.iter().map(|it| own.int(it).unwrap_or(0))).collect();
    for (at, table) in tables.iter_mut().enumerate() {
        if at == 0 || own.holds(&conditions[at - 1]) {
            table.insert(row.clone());
        }
    }
    binding.work += own.work;
}

/// Whether a term always has a value, and is a plain part of the state.
fn is_plain(typed: &&Typed) -> bool {
    typed.cost <= 1 && !typed.term.is_partial()
}

/// The flags, constructors and empty collections among some terms.
fn tests(terms: &[Typed]) -> Vec<Rc<Term>> {
    let mut atoms = Atoms::default();
    let is_choice =
        |it: &&Typed| !matches!(it.shape.form, Form::Int | Form::Text | Form::Time | Form::Duration);
    terms.iter().filter(is_plain).filter(is_choice).for_each(|it| atoms.add_tests(it));
    atoms.0.into_iter().map(|it| it.term).collect()
}

/// The ints and the sizes of collections among some terms.
fn numbers(terms: &[Typed]) -> Vec<Rc<Term>> {
    let number = |it: &Typed| match (&*it.term, &it.shape.form) {
        (Term::Len(_) | Term::Index(..), _) => None,
        (Term::Count(_) | Term::Param(_), Form::Int) => Some(Rc::clone(&it.term)),
        (_, Form::Int) => (it.shape.uses.is_counter || it.shape.uses.is_added).then(|| Rc::clone(&it.term)),
        (_, Form::Collection(_)) => Some(Rc::new(Term::Len(Rc::clone(&it.term)))),
        _ => None,
    };
    terms.iter().filter(is_plain).filter_map(number).collect()
}

/// The positions of the flags in which the threads at a place differ. A flag may say whether its thread holds
/// a lock or a permit.
fn varying_flags(message: &Constructor, worlds: &[(World, bool)]) -> Vec<usize> {
    let varies = |field: &usize| {
        let bodies = worlds.iter().flat_map(|it| &it.0.packets).map(|it| &it.fields()[2]);
        let mut flags = bodies.filter(|it| it.tag() == message.tag).map(|it| &it.fields()[*field]);
        flags.next().is_some_and(|first| flags.any(|it| it != first))
    };
    let is_flag = |at: &usize| message.thread.is_some() && matches!(message.fields[*at].1.form, Form::Bool);
    (0..message.fields.len()).filter(is_flag).filter(varies).collect()
}

/// Whether a quantity is a total over the threads at one place.
fn is_of_place(quantity: &Term) -> bool {
    let Term::Total(Total { binder: Binder::Packet(message, _), .. }) = quantity else { return false };
    message.thread.as_ref().is_some_and(|it| it.place.is_some() && it.stage == Stage::Waiting)
}

fn quantities(context: &Context, vocabulary: &Vocabulary<'_>, worlds: &[(World, bool)]) -> Vec<Rc<Term>> {
    let (at, node) =
        (context.binders.len(), context.terms.iter().find(|it| matches!(*it.term, Term::Key(0))));
    let total = |binder: &Binder, filter: Option<Rc<Term>>, weight: Option<Rc<Term>>| {
        Rc::new(Term::Total(Total {
            binder: binder.clone(),
            filter: filter.map(|it| (it, true)),
            weight,
            outer: None,
        }))
    };

    let mut own = context.terms.clone();
    own.retain(|it| node.is_none() || it.items != 0 || matches!(*it.term, Term::Count(_) | Term::Param(_)));
    let mut all = numbers(&own);
    for (message, ends) in vocabulary.shapes.seen.iter().zip(&vocabulary.routes) {
        // The request of a thread is counted as a request.
        let is_twice = message.thread.as_ref().is_some_and(|it| matches!(it.stage, Stage::Requested(_)));
        if is_twice || ends[0].is_empty() && message.tag >= vocabulary.shapes.layout.first_request {
            continue;
        }
        let filters: Vec<Option<Rc<Term>>> = match (node, context.binders.first()) {
            (Some(node), Some(Binder::Node(kind))) => (0..2)
                .filter(|end| ends[*end].contains(kind))
                .map(|end| {
                    Some(Rc::new(Term::Equal(Rc::new(Term::End(at, end, *kind)), Rc::clone(&node.term))))
                })
                .collect(),
            _ => vec![None],
        };

        let outcomes = crate::threads::outcomes(message, at);
        let amounts = message.fields.iter().enumerate().filter(|it| it.1.1.uses.is_added);
        let weights = amounts
            .map(|(field, _)| Some(Rc::new(Term::Part(Rc::new(Term::Body(at)), Rc::clone(message), field))));
        for weight in [None].into_iter().chain(weights) {
            let binder = Binder::Packet(Rc::clone(message), [None; 2]);
            all.extend(filters.iter().map(|it| total(&binder, it.clone(), weight.clone())));
            for outcome in &outcomes {
                if node.is_none() {
                    all.push(total(&binder, Some(Rc::clone(outcome)), weight.clone()));
                } else if weight.is_none() {
                    let one_if = Some(Rc::new(Term::OneIf((Rc::clone(outcome), true))));
                    all.extend(filters.iter().map(|it| total(&binder, it.clone(), one_if.clone())));
                }
            }
        }

        for field in varying_flags(message, worlds) {
            let binder = Binder::Packet(Rc::clone(message), [None; 2]);
            let flag = Rc::new(Term::Part(Rc::new(Term::Body(at)), Rc::clone(message), field));
            for filter in &filters {
                let both = filter.iter().chain([&flag]).map(|it| (Rc::clone(it), true)).collect();
                all.push(total(&binder, Some(Rc::new(Term::All(both))), None));
            }
        }
    }
    // What the terms of another node, or of the whole world, say of this node.
    let mentions = |terms: &[Typed], node: &Typed| {
        let mut atoms = Atoms::default();
        for other in
            terms.iter().filter(|it| it.cost == 0 && !matches!(*it.term, Term::Key(_) | Term::Single(_)))
        {
            atoms.add_comparisons(other, node);
            atoms.add_members(other, std::slice::from_ref(node));
        }
        atoms
            .0
            .into_iter()
            .filter(|it| matches!(*it.term, Term::IsSome(..) | Term::Contains(..)))
            .map(|it| it.term)
            .collect::<Vec<_>>()
    };
    for kind in vocabulary.groups() {
        let (mut inner, binder) =
            (Context { binders: context.binders.clone(), terms: Vec::new() }, Binder::Node(kind));
        vocabulary.add_node(&mut inner, kind, 0);
        let filters = node.map_or_else(|| tests(&inner.terms), |node| mentions(&inner.terms, node));
        all.extend(filters.into_iter().map(|it| total(&binder, Some(it), None)));
        all.extend(
            numbers(&inner.terms)
                .into_iter()
                .filter(|_| node.is_none())
                .map(|it| total(&binder, None, Some(it))),
        );
    }
    let shared: Vec<Typed> = context.terms.iter().filter(|it| it.items == 0).cloned().collect();
    let flags = tests(&own).into_iter().chain(node.into_iter().flat_map(|node| mentions(&shared, node)));
    all.extend(flags.map(|it| Rc::new(Term::OneIf((it, true)))));
    all
}

/// How many quantities a law has.
fn size(law: &[i64]) -> usize {
    law[1..].iter().filter(|it| **it != 0).count()
}

/// Short vectors whose products with all rows are 0, the shortest first.
fn equations(rows: Vec<Vec<i64>>, terms_max: usize) -> Vec<Vec<i64>> {
    let Some(columns) = rows.first().map(Vec::len) else { return Vec::new() };
    let mut basis: Vec<Vec<i64>> = rows;
    let mut laws = BTreeSet::new();
    for round in 0..ORDERS {
        // The constant is always solved for.
        let mut order: Vec<usize> = (0..columns).collect();
        order[1..]
            .sort_by_key(|at| if round == 0 { *at } else { (at * (2 * round + 5) + round * round) % 41 });
        let reduced = reduced(basis, &order);
        for free in (0..columns).filter(|column| reduced.iter().all(|it| it.0 != *column)) {
            let mut vector = vec![0; columns];
            vector[free] = 1;
            reduced.iter().for_each(|(pivot, row)| vector[*pivot] = (PRIME - row[free]) % PRIME);
            laws.extend(
                small(&vector).filter(|it| (2..=terms_max).contains(&size(it))).map(|it| (size(&it), it)),
            );
        }
        basis = reduced.into_iter().map(|it| it.1).collect();
    }
    laws.into_iter().map(|it| it.1).collect()
}

/// For each pivot its column, and a row with 1 there and 0 in the columns of the others. Earlier columns of the order are preferred.
fn reduced(rows: Vec<Vec<i64>>, order: &[usize]) -> Vec<(usize, Vec<i64>)> {
    let mut reduced: Vec<(usize, Vec<i64>)> = Vec::new();
    let eliminate = |row: &mut [i64], pivot: usize, other: &[i64]| {
        let factor = row[pivot];
        row.iter_mut()
            .zip(other)
            .filter(|_| factor != 0)
            .for_each(|(it, other)| *it = (*it - factor * other).rem_euclid(PRIME));
    };
    for mut row in rows {
        row.iter_mut().for_each(|it| *it = it.rem_euclid(PRIME));
        reduced.iter().for_each(|(pivot, known)| eliminate(&mut row, *pivot, known));
        let Some(pivot) = order.iter().copied().find(|at| row[*at] != 0) else { continue };
        // By Fermat's little theorem.
        let inverse = (0..31).rfold(1, |power, bit| {
            power * power % PRIME * if (PRIME - 2) >> bit & 1 == 1 { row[pivot] } else { 1 } % PRIME
        });
        row.iter_mut().for_each(|it| *it = *it * inverse % PRIME);
        reduced.iter_mut().for_each(|(_, known)| eliminate(known, pivot, &row));
        reduced.push((pivot, row));
    }
    reduced
}

/// A multiple of a vector with small factors, the first of which is positive. The constant may be greater.
fn small(vector: &[i64]) -> Option<Vec<i64>> {
    let scaled = |factor: i64| {
        vector.iter().map(|it| (it * factor + PRIME / 2) % PRIME - PRIME / 2).collect::<Vec<_>>()
    };
    let is_small =
        |law: &Vec<i64>| law[0].abs() <= 10_000 && law[1..].iter().all(|it| it.abs() <= FACTOR_MAX);
    let law = (1..=FACTOR_MAX).map(scaled).find(is_small)?;
    let sign = law[1..].iter().find(|it| **it != 0)?.signum();
    Some(law.into_iter().map(|it| it * sign).collect())
}

#[cfg(test)]
mod tests {
    #[test]
    fn what_is_sent_is_in_flight_or_answered() {
        let rows = [[1, 0, 0, 0, 7], [1, 1, 1, 0, 2], [1, 2, 1, 1, 9], [1, 3, 2, 1, 1], [1, 5, 2, 3, 4]];
        assert_eq!(super::equations(rows.map(Vec::from).into(), 3), [[0, 1, -1, -1, 0]]);
    }
}
