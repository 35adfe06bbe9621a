//! Formulas that any SMT solver can check.

use crate::solver::arithmetic::Row;
use crate::solver::bit::Bit;
use std::collections::BTreeSet;
use std::fmt::Write;

/// A condition of a proof in SMT-LIB. A solver that agrees answers `unsat`.
#[derive(Clone, Debug)]
pub struct Certificate {
    /// The position of the invariant among those that are proved together.
    pub invariant: usize,
    /// 0 for the initial world, and from 1 on for the steps.
    pub number: usize,
    /// Where the invariant holds, in words.
    pub title: String,
    /// The formula: it has a solution if the invariant is violated.
    pub formula: String,
}

/// What is required of every solution.
#[derive(Clone, Debug)]
pub(super) enum Requirement {
    /// The first holds if both others do, and only then.
    And(Bit, Bit, Bit),
    /// The truth value of `row <= bound`.
    AtMost(Bit, Row, i64),
    /// One of these holds.
    Any(Vec<Bit>),
}

/// A formula that has a solution if one of some combinations can hold.
pub(super) fn formula(requirements: &[Requirement], combinations: &[Vec<Bit>]) -> String {
    let mut text = assertions(requirements, &combinations.concat()) + "(assert (or false";
    for combination in combinations {
        let _ = write!(text, "\n  (and true {})", words(combination));
    }
    text + "))\n(check-sat)\n"
}

/// Asks which assumptions contradict the requirements. They are called `a0`, `a1` and so on.
pub(super) fn query(requirements: &[Requirement], assumptions: &[Bit]) -> String {
    let mut text =
        "(set-option :produce-unsat-cores true)\n".to_owned() + &assertions(requirements, assumptions);
    for (position, assumption) in assumptions.iter().enumerate() {
        let _ = writeln!(text, "(assert (! {} :named a{position}))", bit(*assumption));
    }
    text + "(check-sat)\n(get-unsat-core)\n"
}

/// The requirements, after the declarations of their variables and of some others.
fn assertions(requirements: &[Requirement], others: &[Bit]) -> String {
    let mut bits: BTreeSet<u32> = others.iter().map(|bit| bit.variable()).collect();
    let mut ints = BTreeSet::new();
    let mut text = String::new();
    for requirement in requirements {
        let _ = match requirement {
            Requirement::And(all, a, b) => {
                bits.extend([all, a, b].map(|bit| bit.variable()));
                // Solvers spend much longer on an equation.
                let clauses = [vec![!*all, *a], vec![!*all, *b], vec![*all, !*a, !*b]];
                clauses.iter().try_for_each(|clause| writeln!(text, "(assert (or {}))", words(clause)))
            }
            Requirement::AtMost(atom, row, bound) => {
                bits.insert(atom.variable());
                ints.extend(row.iter().map(|(variable, _)| *variable));
                let term = |(variable, factor): &(u32, i64)| format!("(* {} i{variable})", int(*factor));
                let terms: Vec<String> = row.iter().map(term).collect();
                writeln!(text, "(assert (= {} (<= (+ 0 {}) {})))", bit(*atom), terms.join(" "), int(*bound))
            }
            Requirement::Any(clause) => {
                bits.extend(clause.iter().map(|bit| bit.variable()));
                writeln!(text, "(assert (or false {}))", words(clause))
            }
        };
    }
    let mut head = "(set-logic QF_LIA)\n".to_owned();
    bits.remove(&Bit::TRUE.variable());
    bits.iter().for_each(|bit| head += &format!("(declare-const b{bit} Bool)\n"));
    ints.iter().for_each(|int| head += &format!("(declare-const i{int} Int)\n"));
    head + &text
}

fn words(bits: &[Bit]) -> String {
    bits.iter().map(|it| bit(*it)).collect::<Vec<_>>().join(" ")
}

fn bit(bit: Bit) -> String {
    match bit.known() {
        Some(value) => value.to_string(),
        None if bit.is_negated() => format!("(not b{})", bit.variable()),
        None => format!("b{}", bit.variable()),
    }
}

fn int(value: i64) -> String {
    if value < 0 { format!("(- {})", value.unsigned_abs()) } else { value.to_string() }
}
