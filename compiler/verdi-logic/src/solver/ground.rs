//! Formulas as a circuit. Each application of a function and each quantifier is a variable of its own there, so whatever contradicts the circuit
//! contradicts the formulas.

use super::arithmetic::Linear;
use super::bit::Bit;
use super::circuit::Circuit;
use super::work::Work;
use crate::logic::{Head, Sort, Term};
use rustc_hash::FxHashMap;

pub(super) struct Ground<'w> {
    pub(super) circuit: Circuit<'w>,
    pub(super) bits: FxHashMap<Term, Bit>,
    pub(super) ints: FxHashMap<Term, Linear>,
    /// The equations between values that can only be compared.
    pub(super) equations: Vec<Term>,
    /// For each term: the length of the chain of instances that has led to it.
    pub(super) generations: FxHashMap<Term, u32>,
    generation: u32,
    /// What is to be required of the terms that were added.
    pending: Vec<Term>,
}

impl<'w> Ground<'w> {
    pub(super) fn new(work: &'w Work<'w>) -> Self {
        let mut circuit = Circuit::new(work);
        // A solution only suggests instances.
        circuit.accepts_fractions = true;
        Self {
            circuit,
            bits: FxHashMap::default(),
            ints: FxHashMap::default(),
            equations: Vec::new(),
            generations: FxHashMap::default(),
            generation: 0,
            pending: Vec::new(),
        }
    }

    /// Adds a formula without free variables. Its new terms are of this generation.
    pub(super) fn require(&mut self, formula: Term, generation: u32) {
        self.generation = generation;
        self.pending.push(formula);
        while let Some(formula) = self.pending.pop() {
            let clause: Vec<Bit> =
                (!formula).conjuncts().into_iter().map(|denied| !self.bit(denied)).collect();
            self.circuit.require_any(&clause);
        }
    }

    /// Adds a formula that holds if another one does. A solution will have a truth value for each of its parts.
    pub(super) fn require_if(&mut self, premise: Term, formula: Term, generation: u32) {
        self.generation = generation;
        self.add(formula);
        self.require(premise.implies(formula), generation);
    }

    /// The variable of a formula without free variables, which is not required.
    pub(super) fn assumption(&mut self, formula: Term) -> Bit {
        self.add(formula);
        // This also requires what holds of its new terms.
        self.require(Term::TRUE, 0);
        self.bits[&formula]
    }

    fn bit(&mut self, formula: Term) -> Bit {
        self.add(formula);
        self.bits[&formula]
    }

    /// Gives a term and its parts their variables.
    fn add(&mut self, term: Term) {
        if self.generations.contains_key(&term) {
            return;
        }
        self.generations.insert(term, self.generation);
        let node = term.node();
        if node.head != Head::Forall {
            node.args.iter().for_each(|arg| self.add(*arg));
        }
        match node.sort {
            Sort::Bool => {
                let bit = self.formula(term);
                self.bits.insert(term, bit);
            }
            Sort::Int => {
                // Of a sum that is too large, nothing is known.
                let sum = self.sum(term).unwrap_or_else(|| self.circuit.fresh_int());
                self.ints.insert(term, sum);
            }
            Sort::Opaque(_) => {}
        }
        match node.head {
            Head::If => {
                let condition = node.args[0];
                self.pending.extend([
                    condition.implies(term.equals(node.args[1])),
                    condition | term.equals(node.args[2]),
                ]);
            }
            Head::Apply(symbol) if symbol.data().is_natural => self.pending.push(Term::ZERO.at_most(term)),
            _ => {}
        }
    }

    fn formula(&mut self, formula: Term) -> Bit {
        let node = formula.node();
        let int = |at: usize| &self.ints[&node.args[at]];
        match node.head {
            Head::True => Bit::TRUE,
            Head::Not => !self.bits[&node.args[0]],
            Head::And => self.circuit.all(node.args.iter().map(|arg| self.bits[arg])),
            Head::AtMostZero => self.circuit.at_most_zero(int(0)),
            Head::Equal if node.args[0].sort() == Sort::Int => {
                match (int(0).plus(int(1), -1), int(1).plus(int(0), -1)) {
                    (Some(one), Some(other)) => {
                        let [at_most, at_least] = [one, other].map(|it| self.circuit.at_most_zero(&it));
                        self.circuit.and(at_most, at_least)
                    }
                    _ => self.circuit.fresh(),
                }
            }
            Head::Equal => {
                self.equations.push(formula);
                self.circuit.fresh()
            }
            _ => self.circuit.fresh(),
        }
    }

    fn sum(&self, term: Term) -> Option<Linear> {
        let node = term.node();
        let Head::Sum(factors, constant) = &node.head else { return None };
        let constant = Linear::constant((*constant).try_into().ok()?).times(1)?;
        node.args
            .iter()
            .zip(factors)
            .try_fold(constant, |sum, (arg, factor)| sum.plus(&self.ints[arg], (*factor).try_into().ok()?))
    }
}
