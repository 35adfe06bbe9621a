//! What follows from a call to a quorum, such as `await majority of Replica.Write(v)`.
//!
//! After such a call, a quorum of nodes has some property: `v <= r.value`. During a later call, these nodes
//! also give no answer that denies the property. The solver knows that two quorums meet, so one of the
//! answers that end the later call confirms it.

use crate::atoms::{Atoms, scaled};
use crate::shape::{Constructor, Form, Shape};
use crate::term::{Answer, Binder, Literal, Term, Total};
use crate::threads::Stage;
use crate::vocabulary::{Context, Typed, Vocabulary};
use std::rc::Rc;
use verdi_core::Value;
use verdi_hir::hir::{KindId, Quorum, WaitFor};

/// The most properties of a node, and the most properties of its answer that each is combined with.
const PROPERTIES_MAX: usize = 40;
const ANSWERS_MAX: usize = 6;

/// The most sizes of quorums of a kind.
const THRESHOLDS_MAX: usize = 4;

/// A number of nodes is a quorum if `least <= factor * number + spare`.
struct Threshold {
    least: Rc<Term>,
    factor: i64,
    spare: Option<Rc<Term>>,
}

impl Threshold {
    fn at_least(least: Rc<Term>) -> Self {
        Self { least, factor: 1, spare: None }
    }

    fn is_reached_by(&self, nodes: Total) -> Term {
        let mut sum = vec![(self.factor, Rc::new(Term::Total(nodes)))];
        sum.extend(self.spare.iter().map(|it| (1, Rc::clone(it))));
        Term::AtMost(Rc::clone(&self.least), Rc::new(Term::Sum(sum, 0)))
    }
}

/// Something that a field of a node, or a part of an answer, may satisfy.
struct Property {
    literal: Literal,
    /// The shape of the field or part.
    shape: Rc<Shape>,
    /// The term of the context that it is related to.
    outer: Option<Rc<Term>>,
}

impl Property {
    /// Whether this property of an answer may follow from a property of the node that gives the answer.
    fn may_report(&self, of_node: &Self) -> bool {
        match (&self.outer, &of_node.outer) {
            (Some(own), Some(other)) => Rc::ptr_eq(own, other),
            (None, _) if matches!(self.shape.form, Form::Bool | Form::Data(_)) => true,
            (None, None) => self.shape.class == of_node.shape.class,
            _ => false,
        }
    }
}

impl Atoms {
    /// Adds the atoms about calls to several nodes. Nodes are counted only in contexts that are `small`.
    pub(crate) fn add_quorums(&mut self, context: &Context, vocabulary: &Vocabulary<'_>, is_small: bool) {
        // A count is expensive to check, and that for a thread covers its requests and answers.
        let has_peer = |binder: &Binder| matches!(binder, Binder::Packet(of, _) if of.thread.as_ref().is_some_and(|it| it.peer.is_some()));
        let has_counts = is_small && !context.binders.iter().any(has_peer);

        for kind in vocabulary.groups() {
            self.add_answered(context, vocabulary, kind);
            if has_counts {
                self.add_counts(context, vocabulary, kind);
            }
        }
    }

    /// That a node of the context has answered a thread of the context.
    fn add_answered(&mut self, context: &Context, vocabulary: &Vocabulary<'_>, kind: KindId) {
        for (thread, binder) in context.binders.iter().enumerate() {
            let Some(answers) = answers_to(binder, kind, vocabulary) else { continue };
            for (node, other) in context.binders.iter().enumerate() {
                if matches!(other, Binder::Node(own) if *own == kind) {
                    let binder = Binder::Packet(Rc::clone(answers), [None; 2]);
                    self.add_conclusion(Term::HasAnswer(Answer { thread, node, binder, filter: None }), 1);
                }
            }
        }
    }

    /// That a quorum of the nodes of a kind has a property.
    fn add_counts(&mut self, context: &Context, vocabulary: &Vocabulary<'_>, kind: KindId) {
        let thresholds = thresholds(context, vocabulary, kind);
        if thresholds.is_empty() {
            return;
        }

        let node = context.binders.len();
        let is_plain = |it: &&Typed| it.cost == 0 && !matches!(*it.term, Term::Count(_));
        let outers = Vec::from_iter(context.terms.iter().filter(is_plain).cloned());
        let answers = context.binders.first().and_then(|it| answers_to(it, kind, vocabulary));
        let denials = answers.map(|it| denials(it, node, &outers)).unwrap_or_default();

        let of_nodes = properties(&fields(context, &outers, vocabulary, kind), &outers);
        for property in of_nodes.into_iter().take(PROPERTIES_MAX) {
            // Of two atoms that cost the same, the search takes the first. So the stronger ones come first.
            let mut filters = Vec::new();
            for (_, denial) in denials.iter().filter(|it| it.0.may_report(&property)).take(ANSWERS_MAX) {
                let both = Term::All(vec![property.literal.clone(), (Rc::clone(denial), false)]);
                filters.push((Rc::new(both), true));
            }
            filters.push(property.literal);

            for filter in filters {
                let outer = property.outer.clone();
                let nodes = Total { binder: Binder::Node(kind), filter: Some(filter), weight: None, outer };
                for threshold in &thresholds {
                    self.add_conclusion(threshold.is_reached_by(nodes.clone()), 1);
                }
            }
        }
    }
}

/// The constructor for the answers to the threads of a binder, if they wait for several nodes of a kind.
fn answers_to<'v>(binder: &Binder, kind: KindId, vocabulary: &Vocabulary<'v>) -> Option<&'v Rc<Constructor>> {
    let Binder::Packet(message, _) = binder else { return None };
    let waiting = message.thread.as_ref().filter(|it| it.stage == Stage::Waiting)?;
    vocabulary.shapes.seen.iter().find(|message| {
        message.thread.as_ref().is_some_and(|it| {
            it.stage == Stage::Answered
                && it.peer == Some(kind)
                && it.kind == waiting.kind
                && it.names == waiting.names
        })
    })
}

/// The sizes of quorums that the calls to a kind suggest. `all` needs none, because a clause can quantify
/// over all nodes.
fn thresholds(context: &Context, vocabulary: &Vocabulary<'_>, kind: KindId) -> Vec<Threshold> {
    let mut has_majority = false;
    let mut counts: Vec<&Shape> = Vec::new();
    for message in &vocabulary.shapes.seen {
        let Some(thread) = message.thread.as_ref().filter(|it| it.peer == Some(kind)) else { continue };
        has_majority |= vocabulary.shapes.kind(kind).count.uses.factors.contains(&2);
        match thread.place.as_ref().map(|it| it.until) {
            Some(WaitFor::Answers(_, Quorum::Majority)) => has_majority = true,
            Some(WaitFor::Answers(_, Quorum::Count)) => {
                // The number of answers that the thread needs is its last variable.
                let needed: &Shape = &message.fields[thread.variables.len()].1;
                if counts.iter().all(|it| it.class != needed.class) {
                    counts.push(needed);
                }
            }
            _ => {}
        }
    }

    let all = Rc::new(Term::Count(kind));
    let mut thresholds = Vec::new();
    if has_majority {
        thresholds.push(Threshold { least: scaled(1, &all, 1), factor: 2, spare: None });
    }
    for needed in counts {
        let is_param = |it: &&Typed| matches!(*it.term, Term::Param(_)) && needed.takes(&it.shape);
        let params = || context.terms.iter().filter(is_param).map(|it| Rc::clone(&it.term));
        let constants = needed.uses.constants.iter().filter(|it| **it > Value::Int(1));
        thresholds.extend(params().map(Threshold::at_least));
        thresholds.extend(constants.map(|it| Threshold::at_least(Term::int(it.as_int()))));
        if needed.uses.is_counter {
            thresholds.extend(params().map(|it| Threshold::at_least(scaled(1, &it, 1))));
        }
        if needed.uses.is_added {
            thresholds.extend(params().map(|it| Threshold {
                least: Rc::clone(&all),
                factor: 1,
                spare: Some(it),
            }));
        }
    }
    thresholds.truncate(THRESHOLDS_MAX);
    thresholds
}

/// The state of one more node, with what its maps have for some terms of the context.
fn fields(context: &Context, keys: &[Typed], vocabulary: &Vocabulary<'_>, kind: KindId) -> Vec<Typed> {
    let node = context.binders.len();
    let mut inner = Context { binders: context.binders.clone(), terms: Vec::new() };
    vocabulary.add_node(&mut inner, kind, 0);
    inner.terms.extend(keys.iter().filter(|it| it.shape.is_flat()).cloned());
    vocabulary.add_entries(&mut inner);

    let is_field = |term: &Term| matches!(term, Term::State(owner, ..) if matches!(**owner, Term::Key(at) if at == node));
    inner.terms.retain(|it| it.cost == 0 && it.term.has(&is_field));
    inner.terms
}

/// Each property of an answer, with the atom that the node of a binder has given the thread of the first
/// binder an answer without it.
fn denials(answers: &Rc<Constructor>, node: usize, outers: &[Typed]) -> Vec<(Property, Rc<Term>)> {
    let at = 1 + answers.thread.as_ref().map_or(0, |it| it.variables.len());
    let Some((_, shape)) = answers.fields.get(at) else { return Vec::new() };
    let term = Rc::new(Term::Part(Rc::new(Term::Body(node + 1)), Rc::clone(answers), at));
    let value = Typed { term, shape: Rc::clone(shape), cost: 0, items: 0, is_remote: false };

    let with_denial = |property: Property| {
        let binder = Binder::Packet(Rc::clone(answers), [None; 2]);
        let filter = Some((Rc::new(Term::All(vec![property.literal.clone()])), false));
        (property, Rc::new(Term::HasAnswer(Answer { thread: 0, node, binder, filter })))
    };
    properties(&with_parts(&value), outers).into_iter().map(with_denial).collect()
}

/// A value and all its nested fields.
fn with_parts(value: &Typed) -> Vec<Typed> {
    let mut all = vec![value.clone()];
    let Form::Data(constructors) = &value.shape.form else { return all };
    for constructor in constructors {
        for (at, (_, shape)) in constructor.fields.iter().enumerate() {
            let part = Term::Part(Rc::clone(&value.term), Rc::clone(constructor), at);
            all.extend(with_parts(&value.with(part, shape, 0)));
        }
    }
    all
}

/// The simplest relations of some terms with those of the context, and then their tests.
fn properties(terms: &[Typed], outers: &[Typed]) -> Vec<Property> {
    let mut properties = Vec::new();
    for outer in outers.iter().map(Some).chain([None]) {
        for own in terms {
            let mut atoms = Atoms::default();
            if let Some(outer) = outer {
                atoms.add_comparisons(own, outer);
                atoms.add_members(own, std::slice::from_ref(outer));
            } else {
                atoms.add_tests(own);
            }

            for atom in atoms.0.into_iter().filter(|it| it.cost == 0) {
                let may_be_denied = outer.is_none() || matches!(*atom.term, Term::Contains(..));
                for truth in [true, false].into_iter().filter(|it| *it || may_be_denied) {
                    properties.push(Property {
                        literal: (Rc::clone(&atom.term), truth),
                        shape: Rc::clone(&own.shape),
                        outer: outer.map(|it| Rc::clone(&it.term)),
                    });
                }
            }
        }
    }
    properties
}
