//! The built-in procedure. As long as the circuit has a solution, it adds formulas that follow from the given ones and that the solution may not
//! fulfil: laws of equality, instances of quantifiers, and what is known of functions. Any choice of them is sound.

use super::circuit::Answer;
use super::ground::Ground;
use super::model::{Element, Model};
use super::refutation::{Derivation, Refutation};
use super::work::Work;
use crate::logic::total::Total;
use crate::logic::{Family, Head, Sort, Substitution, Symbol, Term, take_work};
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};
use std::collections::BTreeMap;

/// The oldest terms are tried first, and none of a later generation than this, or in a deep attempt than that.
const GENERATION_MAX: u32 = 3;
const DEEP_GENERATION_MAX: u32 = 5;

/// It gives up after so many solutions, or with so many terms in the circuit.
const ROUNDS_MAX: usize = 1_000;
const TERMS_MAX: usize = 30_000;

/// So many combinations of values are tried for a quantifier in one solution.
const TRIES_MAX: usize = 5_000;

/// So many nodes of a kind are counted one by one.
const NAMED_MAX: usize = 5;

/// With so many totals over ints, their lower bounds are tried first. The other lemmas bring witnesses, and
/// have an instance for each triple of witnesses.
const MANY_TOTALS: usize = 3;

/// A formula that holds if a term is relevant and, if it is a quantifier, has this truth value.
struct Consequence {
    of: (Term, bool),
    formula: Term,
    generation: u32,
    /// Whether the solution makes it false.
    is_violated: bool,
}

/// Whether some formulas are found to contradict each other.
pub(crate) fn refutes(formulas: &[Term], work: &Work<'_>) -> bool {
    refutation(formulas, false, work).is_some()
}

/// How they are. A deep attempt has longer chains of instances, and takes longer if it fails.
pub(crate) fn refutation(formulas: &[Term], is_deep: bool, work: &Work<'_>) -> Option<Refutation> {
    let last = if is_deep { DEEP_GENERATION_MAX } else { GENERATION_MAX };
    let (mut ground, mut chooser) = (Ground::new(work), Chooser { last, ..Chooser::default() });
    let mut consequences: FxHashMap<(Term, bool), Vec<Term>> = FxHashMap::default();
    let mut derivation = Derivation::default();
    formulas.iter().for_each(|formula| ground.require_if(Term::TRUE, *formula, 0));
    for _ in 0..ROUNDS_MAX {
        let solution = match ground.circuit.solve(&[]) {
            Answer::Unsatisfiable => {
                derivation.witnesses = chooser.witnesses;
                return Some(Refutation { formulas: formulas.to_vec(), derivation: Some(derivation) });
            }
            Answer::Satisfiable(solution) if ground.generations.len() < TERMS_MAX => solution,
            Answer::Satisfiable(_) | Answer::Unknown => return None,
        };
        let model = Model::new(&ground, solution, formulas.to_vec(), &consequences);
        work.add(model.relevant.len() as u64 + take_work());
        let new = if model.broken.is_empty() { chooser.choose(&model, work) } else { Vec::new() };
        let laws = model.broken;
        // Only now is it worth insisting on whole numbers.
        if laws.is_empty() && new.is_empty() && !std::mem::take(&mut ground.circuit.accepts_fractions) {
            return None;
        }
        derivation.inferences.extend(laws.iter().map(|law| (Term::TRUE, *law)));
        laws.into_iter().for_each(|law| ground.require(law, 0));
        for Consequence { of: (term, holds), formula, generation, .. } in new {
            let is_lemma = term.node().head != Head::Forall;
            let premise = if is_lemma { Term::TRUE } else { term.equals(Term::bool(holds)) };
            if is_lemma {
                derivation.lemmas.push(formula)
            } else {
                derivation.inferences.push((premise, formula))
            }
            ground.require_if(premise, formula, generation);
            consequences.entry((term, holds)).or_default().push(formula);
        }
    }
    None
}

/// Where the values of a variable come from.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Source {
    /// The terms that are this argument of a function, minus an int.
    Argument(Symbol, usize, Option<Term>),
    /// The nodes whose indices are this argument of a function.
    Index(Symbol, usize),
    Term(Term),
}

#[derive(Default)]
struct Chooser {
    /// The generation that is tried now, and the last one.
    generation: u32,
    last: u32,
    added: FxHashSet<((Term, bool), Term)>,
    /// For each variable of a quantifier.
    sources: FxHashMap<Term, Vec<Vec<Source>>>,
    /// What is known of an application, or of two totals together, if so many of the `named` nodes are counted one by one.
    facts: FxHashMap<(Term, Option<Term>, Option<usize>), Vec<Term>>,
    /// See [`Total::lower_bounds`].
    lower_bounds: FxHashMap<Term, Vec<Term>>,
    counterexamples: FxHashMap<Term, Term>,
    /// The constants that these have introduced.
    witnesses: Vec<Term>,
    /// The nodes that are counted one by one.
    named: FxHashMap<Sort, Vec<Term>>,
}

impl Chooser {
    /// What a solution violates, or else what it does not determine. Later generations are tried if there is nothing.
    fn choose(&mut self, model: &Model<'_, '_>, work: &Work<'_>) -> Vec<Consequence> {
        loop {
            let mut found = self.consequences(model, work);
            if found.iter().any(|it| it.is_violated) {
                found.retain(|it| it.is_violated);
            }
            found.retain(|it| self.added.insert((it.of, it.formula)));
            if found.is_empty() {
                found = self.counting(model);
                found.retain(|it| self.added.insert((it.of, it.formula)));
            }
            if !found.is_empty() || self.generation == self.last {
                return found;
            }
            self.generation += 1;
        }
    }

    /// What is known of totals over nodes, if those that the given formulas name are counted one by one.
    fn counting(&mut self, model: &Model<'_, '_>) -> Vec<Consequence> {
        let given = || model.applications().map(|it| it.1).filter(|it| model.generation(*it) == 0);
        let total = |it: Term| Total::of(it).and_then(|total| Some((it, total.kind()?, total)));
        let mut totals: Vec<(Term, Sort, Total)> =
            model.applications().filter_map(|it| total(it.1)).collect();
        let age = |total: Term| total.node().args.iter().map(|it| model.generation(*it)).max().unwrap_or(0);
        totals.retain(|it| age(it.0) < self.generation.max(1));
        totals.sort_by_key(|it| it.0);
        let (mut found, mut known) = (Vec::new(), FxHashMap::default());
        for (at, (term, kind, total)) in totals.iter().enumerate() {
            let nodes = self.named.entry(*kind).or_default();
            for arg in given().flat_map(|it| it.node().args.clone()).filter(|it| it.sort() == *kind) {
                let mut value = |term: Term| model.value(term, &mut known);
                if nodes.len() < NAMED_MAX && nodes.iter().all(|it| value(*it) != value(arg)) {
                    nodes.push(arg);
                }
            }
            let others = totals[..at].iter().filter(|it| it.1 == *kind).map(Some);
            for other in [None].into_iter().chain(others) {
                let lemmas = self.facts.entry((*term, other.map(|it| it.0), Some(nodes.len())));
                let (lemmas, generations) = match other {
                    None => (lemmas.or_insert_with(|| total.lemmas_besides(nodes)), &[0, 0, 1, 2][..]),
                    Some(other) => {
                        let is_alike = other.0.node().head == term.node().head;
                        (
                            lemmas.or_insert_with(|| total.lemmas_with_besides(&other.2, nodes)),
                            if is_alike { &[0, 2, 2][..] } else { &[0, 1, 1][..] },
                        )
                    }
                };
                for (formula, _) in lemmas.iter().zip(generations).filter(|it| *it.1 <= self.generation) {
                    if model.value(*formula, &mut known) != Some(Element::Bool(true)) {
                        let generation = age(*term).max(other.map_or(0, |it| age(it.0))) + 1;
                        found.push(Consequence {
                            of: (*term, true),
                            formula: *formula,
                            generation,
                            is_violated: false,
                        });
                    }
                }
            }
        }
        found
    }

    fn consequences(&mut self, model: &Model<'_, '_>, work: &Work<'_>) -> Vec<Consequence> {
        // The facts about a term that the model does not make true. They belong to the next generation.
        let mut known = FxHashMap::default();
        let mut unmet_facts = |term: Term, formulas: &[Term], generation: u32| {
            let values = formulas.iter().map(|formula| (*formula, model.value(*formula, &mut known)));
            let unmet = values.filter(|(_, value)| *value != Some(Element::Bool(true)));
            Vec::from_iter(unmet.map(|(formula, value)| Consequence {
                of: (term, true),
                formula,
                generation: generation + 1,
                is_violated: value.is_some(),
            }))
        };

        let limit = self.generation;
        let over_ints = model.applications().filter_map(|it| Total::of(it.1)).filter(Total::is_over_ints);
        let has_only_bounds = limit < GENERATION_MAX - 1 && over_ints.count() >= MANY_TOTALS;

        let mut found = Vec::new();
        let mut applications: BTreeMap<Symbol, Vec<Term>> = BTreeMap::new();
        let mut totals: Vec<Term> = Vec::new();
        for (symbol, term) in model.applications() {
            applications.entry(symbol).or_default().push(term);
            let (generation, total) = (model.generation(term), Total::of(term));
            // For nodes, these lemmas are the last resort.
            if limit < GENERATION_MAX && total.as_ref().is_some_and(|it| it.kind().is_some()) {
                continue;
            }

            if has_only_bounds && let Some(total) = &total {
                let bounds = self.lower_bounds.entry(term).or_insert_with(|| total.lower_bounds());
                let unmet = unmet_facts(term, bounds, generation);
                if generation <= limit {
                    found.extend(unmet);
                }
                continue;
            }

            let others = totals
                .iter()
                .filter(|other| total.is_some() && generation.max(model.generation(**other)) < limit);
            for other in [None].into_iter().chain(others.copied().map(Some)).filter(|_| generation <= limit) {
                let pair = other.map_or((term, None), |other: Term| (term.max(other), Some(term.min(other))));
                let formulas = self.facts.entry((pair.0, pair.1, None)).or_insert_with(|| facts(pair));
                let generation = generation.max(other.map_or(0, |it| model.generation(it)));
                found.extend(unmet_facts(pair.0, formulas, generation));
            }
            totals.extend(total.map(|_| term));
        }

        for quantifier in model.relevant.iter().copied().filter(|it| it.node().head == Head::Forall) {
            if model.is_true(quantifier) {
                self.add_instances(quantifier, (model, &applications), work, &mut found);
            } else {
                let formula = *self
                    .counterexamples
                    .entry(quantifier)
                    .or_insert_with(|| counterexample(quantifier, &mut self.witnesses));
                found.push(Consequence {
                    of: (quantifier, false),
                    formula,
                    generation: model.generation(quantifier),
                    is_violated: true,
                });
            }
        }
        found.retain(|it| !self.added.contains(&(it.of, it.formula)));
        found
    }

    fn add_instances(
        &mut self,
        quantifier: Term,
        (model, applications): (&Model<'_, '_>, &BTreeMap<Symbol, Vec<Term>>),
        work: &Work<'_>,
        found: &mut Vec<Consequence>,
    ) {
        let node = quantifier.node();
        let Some((body, variables)) = node.args.split_last() else { return };
        let sources = self
            .sources
            .entry(quantifier)
            .or_insert_with(|| variables.iter().map(|it| sources(*it, *body)).collect());
        let candidates: Vec<_> = variables
            .iter()
            .zip(sources)
            .map(|(it, sources)| candidates(it.sort(), sources, model, applications))
            .collect();
        let mut next: Vec<Vec<Candidate>> = vec![Vec::new()];
        for _ in 0..TRIES_MAX {
            let Some(chosen) = next.pop() else { return };
            let mut known =
                variables.iter().zip(&chosen).map(|(variable, it)| (*variable, it.value)).collect();
            let value = model.value(*body, &mut known);
            work.add(known.len() as u64);
            let generation =
                chosen.iter().map(|it| it.generation).max().unwrap_or(0).max(model.generation(quantifier));
            match candidates.get(chosen.len()) {
                _ if value == Some(Element::Bool(true)) => {}
                Some(further) => next.extend(further.iter().rev().map(|it| [&chosen[..], &[*it]].concat())),
                None if value.is_some() || generation <= self.generation => {
                    let pairs: Substitution =
                        variables.iter().zip(&chosen).map(|(variable, it)| (*variable, it.term)).collect();
                    let formula = body.replace(&pairs);
                    found.push(Consequence {
                        of: (quantifier, true),
                        formula,
                        generation: generation + 1,
                        is_violated: value.is_some(),
                    });
                }
                None => {}
            }
        }
    }
}

/// What is known of an application, or of two totals together.
fn facts((term, other): (Term, Option<Term>)) -> Vec<Term> {
    let node = term.node();
    let facts = match (Total::of(term), other.and_then(Total::of), &node.head) {
        (Some(total), Some(other), _) => total.lemmas_with(&other),
        (Some(total), None, _) => total.lemmas().into_iter().chain(total.pigeonhole()).collect(),
        (None, _, Head::Apply(symbol)) => {
            let family = symbol.data().family;
            let args: Substitution = family.parameters().into_iter().zip(node.args.iter().copied()).collect();
            family.facts().into_iter().map(|fact| fact.replace(&args)).collect()
        }
        (None, ..) => Vec::new(),
    };
    facts.into_iter().flat_map(Term::conjuncts).collect()
}

/// That the body of a quantifier is false for some new constants, which are added to the `witnesses`.
fn counterexample(quantifier: Term, witnesses: &mut Vec<Term>) -> Term {
    let node = quantifier.node();
    let Some((body, variables)) = node.args.split_last() else { return Term::TRUE };
    let pairs: Substitution =
        variables.iter().map(|it| (*it, Family::fresh("witness", &[]).apply("", &[], it.sort()))).collect();
    witnesses.extend(pairs.iter().map(|it| it.1));
    !body.replace(&pairs)
}

/// The places at which a formula has a variable, and the terms that it compares it with.
fn sources(variable: Term, body: Term) -> Vec<Source> {
    // The value for which a sum is 0.
    let root = |sum: Term| [variable - sum, variable + sum].into_iter().find(|it| it.node().free.is_empty());
    let mut sources = Vec::new();
    for node in body
        .subterms(|it| it.mentions(&[variable]))
        .into_iter()
        .filter(|it| it.mentions(&[variable]))
        .map(Term::node)
    {
        match node.head {
            Head::Apply(symbol) => {
                for (at, arg) in node.args.iter().enumerate() {
                    if *arg == variable {
                        sources.push(Source::Argument(symbol, at, None));
                    } else if variable.sort().size().is_some() && *arg == variable.sort().index(variable) {
                        sources.push(Source::Index(symbol, at));
                    } else if variable.sort() == Sort::Int
                        && arg.sort() == Sort::Int
                        && (*arg - variable).node().free.is_empty()
                    {
                        sources.push(Source::Argument(symbol, at, Some(*arg - variable)));
                    }
                }
            }
            Head::Equal if node.args.contains(&variable) => {
                sources.extend(
                    node.args.iter().filter(|it| it.node().free.is_empty()).copied().map(Source::Term),
                );
            }
            Head::AtMostZero if variable.sort() == Sort::Int => {
                sources.extend(root(node.args[0]).map(Source::Term))
            }
            _ => {}
        }
    }
    sources.sort_unstable();
    sources.dedup();
    sources
}

#[derive(Clone, Copy)]
struct Candidate {
    term: Term,
    value: Option<Element>,
    generation: u32,
}

/// The oldest term for each value that a variable may get. If it is no argument of a function that has any, they are all those of its sort.
fn candidates(
    sort: Sort,
    sources: &[Source],
    model: &Model<'_, '_>,
    applications: &BTreeMap<Symbol, Vec<Term>>,
) -> Vec<Candidate> {
    let mut terms: Vec<(u32, Term)> = Vec::new();
    for source in sources {
        match *source {
            Source::Term(term) => terms.push((model.generation(term), term)),
            Source::Index(symbol, at) => {
                let args = applications.get(&symbol).into_iter().flatten().map(|it| it.node().args[at]);
                terms.extend(args.map(|arg| (model.generation(arg) + 1, sort.nth(arg))));
            }
            Source::Argument(symbol, at, offset) => {
                let args = applications.get(&symbol).into_iter().flatten().map(|it| it.node().args[at]);
                terms.extend(
                    args.map(|arg| (model.generation(arg), offset.map_or(arg, |offset| arg - offset))),
                );
            }
        }
    }
    let is_argument = sources.iter().any(|it| matches!(it, Source::Argument(..)));
    if (terms.is_empty() || !is_argument) && sort != Sort::Int {
        terms.extend(
            model.relevant.iter().filter(|it| it.sort() == sort).map(|it| (model.generation(*it), *it)),
        );
    }
    if terms.is_empty() {
        terms.push((1, if sort == Sort::Int { Term::ZERO } else { sort.nth(Term::ZERO) }));
    }
    terms.sort_unstable();
    let (mut distinct, mut known) = (IndexMap::<_, _, FxBuildHasher>::default(), FxHashMap::default());
    for (generation, term) in terms {
        let value = model.value(term, &mut known);
        distinct.entry(value.ok_or(term)).or_insert(Candidate { term, value, generation });
    }
    distinct.into_values().collect()
}
