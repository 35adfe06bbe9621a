//! Formulas in SMT-LIB, with all that is known of their symbols.

use super::total::Total;
use super::{Head, Sort, Symbol, Term, all};
use rustc_hash::FxHashSet;
use std::collections::BTreeSet;
use std::fmt::Write;

/// A formula that holds for all values of its free variables. It is needed where these terms occur.
struct Assertion {
    formula: Term,
    patterns: Vec<Term>,
}

/// A script that asks whether some formulas can hold together.
pub(crate) fn script(formulas: &[Term]) -> String {
    Script::new(formulas, Totals::All).text()
}

/// The totals whose lemmas a script has. The others are unknown functions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Totals {
    None,
    /// Those of the last formula, each alone and with any other.
    OfGoal,
    All,
    /// All, but only that majorities meet.
    Majorities,
}

/// The symbols of the totals in a formula.
pub(crate) fn totals_in(formula: Term) -> BTreeSet<Symbol> {
    let symbol = |it: Term| if let Head::Apply(symbol) = it.node().head { Some(symbol) } else { None };
    let symbols = formula.subterms(|_| true).into_iter().filter_map(symbol);
    symbols.filter(|it| it.data().family.summand().is_some()).collect()
}

/// Some formulas, and what is known of their symbols.
pub(crate) struct Script {
    sorts: BTreeSet<Sort>,
    symbols: BTreeSet<Symbol>,
    assertions: Vec<Assertion>,
}

impl Script {
    pub(crate) fn new(formulas: &[Term], known: Totals) -> Self {
        let of_goal =
            formulas.last().filter(|_| known == Totals::OfGoal).map(|it| totals_in(*it)).unwrap_or_default();
        let is_known = |symbol: Symbol| known == Totals::All || of_goal.contains(&symbol);
        let plain = |formula: Term| Assertion { formula, patterns: Vec::new() };
        let mut assertions: Vec<Assertion> = formulas.iter().copied().map(plain).collect();
        let (mut symbols, mut families, mut sorts) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
        let (mut totals, mut next) = (Vec::new(), 0);
        while let Some(assertion) = assertions.get(next) {
            next += 1;
            let terms =
                assertion.patterns.iter().chain([&assertion.formula]).flat_map(|it| it.subterms(|_| true));
            for node in terms.map(Term::node).collect::<Vec<_>>() {
                sorts.insert(node.sort);
                let Head::Apply(symbol) = node.head else { continue };
                if !symbols.insert(symbol) {
                    continue;
                }
                let (data, any) = (symbol.data(), any_application(symbol));
                if families.insert(data.family) {
                    assertions.extend(data.family.facts().into_iter().map(plain));
                }
                if data.is_natural {
                    assertions.push(Assertion { formula: Term::ZERO.at_most(any), patterns: vec![any] });
                }
                let Some(total) = Total::of(any).filter(|_| known != Totals::None) else { continue };
                if is_known(symbol) {
                    assertions.push(Assertion { formula: all(total.lemmas()), patterns: vec![any] });
                }
                totals.push(symbol);
                if known == Totals::Majorities {
                    for other in totals.iter().copied().map(any_application) {
                        let lemmas =
                            Total::of(other).map(|other| total.of_majorities(&other)).unwrap_or_default();
                        assertions.push(Assertion { formula: all(lemmas), patterns: vec![any, other] });
                    }
                }
                for other in
                    totals.iter().copied().filter(|it| is_known(symbol) || is_known(*it)).map(any_application)
                {
                    let lemmas = Total::of(other).map(|other| total.lemmas_with(&other)).unwrap_or_default();
                    assertions.push(Assertion { formula: all(lemmas), patterns: vec![any, other] });
                }
            }
        }
        assertions.retain(|it| it.formula != Term::TRUE);
        Self { sorts, symbols, assertions }
    }

    /// Leaves out assertions.
    pub(crate) fn retain(&mut self, mut is_kept: impl FnMut(Term) -> bool) {
        self.assertions.retain(|it| is_kept(it.formula));
    }

    /// It asks whether the assertions can hold together.
    pub(crate) fn text(&self) -> String {
        let assertions = self.assertions.iter().map(|it| format!("(assert {})\n", closed(it)));
        self.declarations() + &assertions.collect::<String>() + "(check-sat)\n"
    }

    /// It also asks which of them cannot.
    pub(crate) fn text_for_core(&self) -> String {
        let named = |(at, it)| format!("(assert (! {} :named a{at}))\n", closed(it));
        let assertions: String = self.assertions.iter().enumerate().map(named).collect();
        self.declarations() + &assertions + "(check-sat)\n(get-unsat-core)\n"
    }

    /// The formulas that a solver names in its answer to that.
    pub(crate) fn core(&self, answer: &str) -> Option<Vec<Term>> {
        let names = answer.trim().strip_prefix('(')?.strip_suffix(')')?.split_whitespace();
        let named = |name: &str| self.assertions.get(name.strip_prefix('a')?.parse::<usize>().ok()?);
        names.map(|name| Some(named(name)?.formula)).collect()
    }

    fn declarations(&self) -> String {
        let mut text = "(set-logic UFLIA)\n".to_owned();
        for sort in self.sorts.iter().filter(|sort| matches!(sort, Sort::Opaque(_))) {
            let _ = writeln!(text, "(declare-sort {} 0)", sort_name(*sort));
        }
        for symbol in &self.symbols {
            let data = symbol.data();
            let params: Vec<String> = data.params.iter().copied().map(sort_name).collect();
            let _ = writeln!(
                text,
                "(declare-fun {} ({}) {})",
                symbol.name(),
                params.join(" "),
                sort_name(data.sort)
            );
        }
        text
    }
}

fn any_application(symbol: Symbol) -> Term {
    Term::apply(symbol, &symbol.data().params.iter().copied().map(Term::variable).collect::<Vec<_>>())
}

fn closed(Assertion { formula, patterns }: &Assertion) -> String {
    let terms = patterns.iter().chain([formula]);
    let variables: BTreeSet<Term> = terms.flat_map(|it| it.node().free.clone()).collect();
    let body = with_lets(*formula);
    let patterns = patterns.iter().filter(|it| !it.node().free.is_empty());
    let patterns: Vec<String> = patterns.map(|it| with_lets(*it)).collect();
    match (variables.is_empty(), patterns.is_empty()) {
        (true, _) => body,
        (false, true) => format!("(forall ({}) {body})", binders(&variables)),
        (false, false) => {
            format!("(forall ({}) (! {body} :pattern ({})))", binders(&variables), patterns.join(" "))
        }
    }
}

fn binders<'t>(variables: impl IntoIterator<Item = &'t Term>) -> String {
    variables.into_iter().map(|it| format!("(t{} {})", it.id(), sort_name(it.sort()))).collect()
}

/// A term in which each part that occurs several times is written once.
fn with_lets(term: Term) -> String {
    let is_entered = |it: Term| it.node().head != Head::Forall;
    let (mut seen, mut shared) = (FxHashSet::default(), BTreeSet::<Term>::new());
    for parent in term.subterms(is_entered).into_iter().filter(|it| is_entered(*it)) {
        shared.extend(
            parent.node().args.iter().filter(|arg| !arg.node().args.is_empty() && !seen.insert(**arg)),
        );
    }
    // The arguments of a term are older than it.
    let lets: String =
        shared.iter().map(|it| format!("(let ((t{} {})) ", it.id(), written(*it, &shared))).collect();
    lets + &written(term, &shared) + &")".repeat(shared.len())
}

fn written(term: Term, shared: &BTreeSet<Term>) -> String {
    let node = term.node();
    let arg = |it: &Term| if shared.contains(it) { format!("t{}", it.id()) } else { written(*it, shared) };
    let call = |name: &str| format!("({name} {})", node.args.iter().map(arg).collect::<Vec<_>>().join(" "));
    let int = |value: i128| if value < 0 { format!("(- {})", -value) } else { value.to_string() };
    match &node.head {
        Head::True => "true".to_owned(),
        Head::Variable(_) | Head::Bound(_) => format!("t{}", term.id()),
        Head::Apply(symbol) if node.args.is_empty() => symbol.name(),
        Head::Apply(symbol) => call(&symbol.name()),
        Head::Not => call("not"),
        Head::And => call("and"),
        Head::Equal => call("="),
        Head::If => call("ite"),
        Head::AtMostZero => format!("(<= {} 0)", arg(&node.args[0])),
        Head::Sum(_, constant) if node.args.is_empty() => int(*constant),
        Head::Sum(factors, constant) => {
            let product = |(factor, it): (&i128, &Term)| match factor {
                1 => format!(" {}", arg(it)),
                _ => format!(" (* {} {})", int(*factor), arg(it)),
            };
            format!(
                "(+ {}{})",
                int(*constant),
                factors.iter().zip(&node.args).map(product).collect::<String>()
            )
        }
        Head::Forall => {
            let last = node.args.len() - 1;
            format!("(forall ({}) {})", binders(&node.args[..last]), with_lets(node.args[last]))
        }
    }
}

fn sort_name(sort: Sort) -> String {
    match sort {
        Sort::Bool => "Bool".to_owned(),
        Sort::Int => "Int".to_owned(),
        Sort::Opaque(id) => format!("S{id}"),
    }
}
