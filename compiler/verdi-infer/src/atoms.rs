//! What can be said of the terms of a context.

use crate::shape::Form;
use crate::term::{Binder, Clause, Term, Total};
use crate::vocabulary::{Context, Typed, Vocabulary, keys_among};
use crate::world::World;
use std::rc::Rc;
use verdi_core::Value;

/// The cost of the simplest literal.
pub(crate) const LITERAL_COST: u32 = 2;

/// The most constants that a term is compared with, and the most terms that are added in pairs.
const CONSTANTS_MAX: usize = 5;
const SUMMANDS_MAX: usize = 8;

pub(crate) struct Atom {
    pub(crate) term: Rc<Term>,
    /// What it costs besides [`LITERAL_COST`].
    pub(crate) cost: u32,
    /// Whether it is only of use as a conclusion.
    pub(crate) is_conclusion: bool,
}

#[derive(Default)]
pub(crate) struct Atoms(pub(crate) Vec<Atom>);

fn term(typed: &Typed) -> Rc<Term> {
    Rc::clone(&typed.term)
}

/// Whether it is the index of a node whose successor may be the first one.
fn is_on_ring(typed: &Typed) -> bool {
    matches!(*typed.term, Term::Index(..)) && typed.shape.uses.is_cyclic
}

/// Whether it is the size of a collection that the code compares with a share of something, such as half of all nodes.
fn is_quorum(typed: &Typed) -> bool {
    matches!(*typed.term, Term::Len(_)) && typed.shape.uses.factors.iter().any(|it| *it > 1)
}

/// `factor * term + constant`.
pub(crate) fn scaled(factor: i64, term: &Rc<Term>, constant: i64) -> Rc<Term> {
    Rc::new(Term::Sum(vec![(factor, Rc::clone(term))], constant))
}

/// The clauses that an int is not negative, as far as they hold in some worlds.
pub(crate) fn signs(vocabulary: &Vocabulary<'_>, worlds: &[(World, bool)]) -> Vec<Clause> {
    let mut clauses = Vec::new();
    for items in [Vec::new()].into_iter().chain((0..vocabulary.items.len()).map(|it| vec![it])) {
        let Context { binders, terms } = vocabulary.context(&items);
        let is_own = |it: &&Typed| usize::from(it.items) == items.len() && !it.is_remote && it.cost == 0;
        let is_stored = |it: &&Typed| {
            matches!(*it.term, Term::State(..) | Term::Part(..) | Term::Key(_) | Term::Entry(_))
        };
        for typed in
            terms.iter().filter(is_own).filter(is_stored).filter(|it| matches!(it.shape.form, Form::Int))
        {
            let literals = vec![(Rc::new(Term::AtMost(Term::int(0), term(typed))), false)];
            clauses.push(Clause { binders: binders.clone(), literals });
        }
    }
    clauses.retain(|it| it.holds_in_all(worlds.iter().map(|it| &it.0), vocabulary.problem.work));
    clauses
}

impl Atoms {
    pub(crate) fn add(&mut self, term: Term, cost: u32) {
        self.0.push(Atom { term: Rc::new(term), cost, is_conclusion: false });
    }

    pub(crate) fn add_conclusion(&mut self, term: Term, cost: u32) {
        self.0.push(Atom { term: Rc::new(term), cost, is_conclusion: true });
    }

    /// The atoms without quantifiers. Sums are only for contexts that are `small`.
    pub(crate) fn of(context: &Context, is_small: bool) -> Self {
        let (mut atoms, terms) = (Self::default(), &context.terms);
        for (at, typed) in terms.iter().enumerate() {
            atoms.add_tests(typed);
            terms[..at].iter().for_each(|other| atoms.add_comparisons(typed, other));
            atoms.add_members(typed, terms);
        }
        atoms.add_arcs(terms);
        atoms.add_distances(terms, is_small);
        if is_small {
            atoms.add_sums(terms);
            // Threads have no copies.
            let is_message = |it: &Binder| matches!(it, Binder::Packet(of, _) if of.thread.is_none());
            for (at, _) in context.binders.iter().enumerate().filter(|it| is_message(it.1)) {
                atoms.add_conclusion(Term::AtMost(Rc::new(Term::Copies(at)), Term::int(1)), 0);
            }
        }
        atoms
    }

    /// What is said of a term alone.
    pub(crate) fn add_tests(&mut self, typed: &Typed) {
        let (uses, cost) = (&typed.shape.uses, typed.cost);
        match &typed.shape.form {
            Form::Bool => self.0.push(Atom { term: term(typed), cost, is_conclusion: false }),
            // Values that are only passed on and compared are all alike.
            Form::Data(all) if uses.is_inspected || all.iter().any(|it| !it.fields.is_empty()) => {
                for constructor in
                    all.iter().take(if all.len() <= 2 { all.len().saturating_sub(1) } else { all.len() })
                {
                    self.add(Term::Is(term(typed), Rc::clone(constructor)), cost);
                }
            }
            Form::Duration => self.add_limits(typed),
            Form::Collection(_) => self.add(Term::IsEmpty(term(typed)), cost),
            Form::Int | Form::Text if !matches!(*typed.term, Term::Count(_)) && !is_quorum(typed) => {
                let is_size = matches!(*typed.term, Term::Len(_));
                let is_ordered = matches!(typed.shape.form, Form::Int) && (uses.is_ordered || is_size);
                let mut constants = uses.constants.clone();
                let is_index = matches!(*typed.term, Term::Index(..));
                constants.extend((is_ordered && !is_index).then_some(Value::Int(0)));
                constants.retain(|it| !is_size || *it > Value::Int(0));
                constants.extend(is_size.then_some(Value::Int(1)));
                for constant in
                    constants.into_iter().take(CONSTANTS_MAX).map(|it| Rc::new(Term::Constant(it)))
                {
                    let cost = cost + u32::from(is_size);
                    if is_ordered {
                        self.add(Term::AtMost(term(typed), Rc::clone(&constant)), cost);
                        self.add(Term::AtMost(Rc::clone(&constant), term(typed)), cost);
                    }
                    self.add(Term::Equal(term(typed), constant), cost + u32::from(is_ordered));
                }
            }
            _ => {}
        }
    }

    pub(crate) fn add_comparisons(&mut self, a: &Typed, b: &Typed) {
        let Some(cost) = a.cost_with(b) else { return };
        if is_quorum(a) || is_quorum(b) {
            for (part, all) in [(a, b), (b, a)] {
                if matches!(*all.term, Term::Count(_)) && all.shape.takes(&part.shape) {
                    self.add_shares(&part.term, all, cost, Self::add);
                }
            }
            return;
        }
        // Their nodes are compared.
        let are_indices = matches!((&*a.term, &*b.term), (Term::Index(..), Term::Index(..)));
        let (uses, is_int) =
            (&a.shape.uses, matches!((&a.shape.form, &b.shape.form), (Form::Int, Form::Int)));
        if !a.shape.takes(&b.shape) && !b.shape.takes(&a.shape) {
            // Counters may go in step although no value passes between them.
            if is_int && uses.is_counter && b.shape.uses.is_counter {
                self.add_orders(a, b, cost + 1, true);
            }
            return;
        }
        let is_optional = |it: &Typed| {
            matches!(&*it.term, Term::Get(..) | Term::Last(_))
                || matches!(&*it.term, Term::Part(_, of, _) if of.is_some())
        };
        match (is_optional(a), is_optional(b)) {
            (true, false) if a.shape.takes(&b.shape) => self.add(Term::IsSome(term(a), term(b)), cost),
            (_, true) if b.shape.takes(&a.shape) => self.add(Term::IsSome(term(b), term(a)), cost),
            _ => {}
        }
        let is_said = is_optional(a) != is_optional(b)
            && matches!(a.shape.form, Form::Node(_))
            && a.shape.ty == b.shape.ty;
        if !is_said && !are_indices {
            let is_rare = matches!(a.shape.form, Form::Bool) || is_optional(a) != is_optional(b);
            self.add(Term::Equal(term(b), term(a)), cost + u32::from(is_rare));
        }
        let is_size = |it: &Typed| matches!(*it.term, Term::Len(_) | Term::Count(_));
        if is_on_ring(a) || is_on_ring(b) {
            return;
        }
        if uses.is_ordered || is_int && (is_size(a) || is_size(b)) {
            self.add_orders(a, b, cost, is_int && uses.is_counter);
        }
        for (part, all) in [(a, b), (b, a)].into_iter().filter(|it| matches!(*it.1.term, Term::Count(_))) {
            self.add_shares(&part.term, all, cost, Self::add);
        }
    }

    fn add_orders(&mut self, a: &Typed, b: &Typed, cost: u32, has_steps: bool) {
        for (a, b) in [(a, b), (b, a)] {
            self.add(Term::AtMost(term(a), term(b)), cost);
            if has_steps {
                self.add(Term::AtMost(term(a), scaled(1, &b.term, 1)), cost + 1);
            }
        }
    }

    /// That a number is more than a part of all nodes, such as a majority, also with one more.
    fn add_shares(&mut self, part: &Rc<Term>, all: &Typed, cost: u32, add: fn(&mut Self, Term, u32)) {
        for whole in all.shape.uses.factors.iter().copied().filter(|it| (2..=4).contains(it)) {
            for (share, more) in (1..whole)
                .flat_map(|it| [(it, 0), (it, 1)])
                .filter(|it| it.1 == 0 || all.shape.uses.is_counter)
            {
                let needed = scaled(share, &all.term, 1);
                add(self, Term::AtMost(needed, scaled(whole, part, whole * more)), cost + more as u32);
            }
        }
    }

    pub(crate) fn add_members(&mut self, whole: &Typed, terms: &[Typed]) {
        let Some(collection) = whole.shape.collection() else { return };
        let shape = collection.value.as_ref().filter(|_| collection.is_list).unwrap_or(&collection.key);
        for key in keys_among(shape, terms) {
            if let Some(cost) = whole.cost_with(&key) {
                self.add(Term::Contains(term(whole), key.term), cost);
            }
        }
    }

    /// That a node of a ring lies between two others.
    fn add_arcs(&mut self, terms: &[Typed]) {
        let all: Vec<&Typed> = terms.iter().filter(|it| is_on_ring(it)).collect();
        let positions = || 0..all.len();
        for [a, b, c] in
            positions().flat_map(|a| positions().flat_map(move |b| positions().map(move |c| [a, b, c])))
        {
            if a != b
                && b != c
                && a != c
                && all[a].shape.takes(&all[b].shape)
                && all[b].shape.takes(&all[c].shape)
            {
                self.add(
                    Term::Between([a, b, c].map(|it| term(all[it]))),
                    all[a].cost + all[b].cost + all[c].cost,
                );
            }
        }
    }

    /// That two amounts together are at most a third, or at least.
    fn add_sums(&mut self, terms: &[Typed]) {
        let is_amount = |it: &&Typed| matches!(it.shape.form, Form::Int) && it.shape.uses.is_added;
        let mut amounts: Vec<&Typed> = terms.iter().filter(is_amount).collect();
        amounts.sort_by_key(|it| it.cost);
        amounts.truncate(SUMMANDS_MAX);
        for (at, a) in amounts.iter().enumerate() {
            for b in amounts[..at].iter().filter(|it| a.shape.takes(&it.shape)) {
                let sum = Rc::new(Term::Sum(vec![(1, term(b)), (1, term(a))], 0));
                let is_third = |it: &&&Typed| {
                    a.shape.takes(&it.shape) && [a, b].iter().all(|own| !Rc::ptr_eq(&own.term, &it.term))
                };
                for c in amounts.iter().filter(is_third) {
                    self.add_conclusion(Term::AtMost(Rc::clone(&sum), term(c)), a.cost + b.cost + c.cost + 1);
                    self.add_conclusion(Term::AtMost(term(c), Rc::clone(&sum)), a.cost + b.cost + c.cost + 1);
                }
            }
        }
    }

    /// That some node, or a majority, has a field that is related to a term of the context, or that passes a test.
    pub(crate) fn add_witnesses(&mut self, context: &Context, vocabulary: &Vocabulary<'_>) {
        for kind in vocabulary.groups() {
            let mut inner = Context { binders: context.binders.clone(), terms: Vec::new() };
            vocabulary.add_node(&mut inner, kind, 0);
            let all = inner.terms[0].with(Term::Count(kind), &vocabulary.shapes.kind(kind).count, 0);
            let is_plain = |it: &&Typed| it.cost == 0 && !it.is_remote && !matches!(*it.term, Term::Count(_));
            let mut tests = Self::default();
            for own in inner.terms[1..].iter().filter(is_plain) {
                tests.add_tests(own);
                for count in context.terms.iter().filter(|it| matches!(*it.term, Term::Count(_))) {
                    if own.cost_with(count).is_some() && own.shape.takes(&count.shape) {
                        tests.add_shares(&own.term, count, 0, Self::add);
                    }
                }
            }
            for atom in tests.0.into_iter().filter(|it| it.cost == 0) {
                for truth in [true, false] {
                    let (binder, filter) = (Binder::Node(kind), Some((Rc::clone(&atom.term), truth)));
                    self.add_conclusion(Term::Exists(Total { binder, filter, weight: None, outer: None }), 2);
                }
            }
            for outer in context.terms.iter().filter(is_plain) {
                let mut related = Self::default();
                for own in inner.terms[1..].iter().filter(is_plain) {
                    related.add_comparisons(own, outer);
                    related.add_members(own, std::slice::from_ref(outer));
                }
                for atom in related.0.into_iter().filter(|it| it.cost == 0) {
                    let (binder, filter) = (Binder::Node(kind), Some((atom.term, true)));
                    let total = Total { binder, filter, weight: None, outer: Some(term(outer)) };
                    self.add_conclusion(Term::Exists(total.clone()), 2);
                    self.add_shares(&Rc::new(Term::Total(total)), &all, 3, Self::add_conclusion);
                }
            }
        }
    }
}
