//! The meaning of functions in one world, and the values that terms then have.
//!
//! A *ground* term has no variables, and only the sorts `Bool` and `Int`: nodes, texts and the like are
//! numbered. Mostly it is a constant. It has unknowns where the model does not define a function, and where a
//! quantifier or total is about more values than can be listed.

use crate::logic::{Family, Head, Sort, Substitution, Symbol, Term, all, give_up, take_work};
use crate::solver::work::Work;
use indexmap::IndexSet;
use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};
use smallvec::SmallVec;
use std::cell::RefCell;
use std::rc::Rc;
use verdi_core::Value as Known;

/// Facts mention functions that have facts. So many rounds of them are used.
const FACT_ROUNDS: usize = 3;

/// Variables with ground terms as their values.
pub(super) type Env = [(Term, Term)];

/// The value of a function for all arguments that begin with some ground terms.
#[derive(Clone)]
pub(super) struct Row {
    pub(super) args: Vec<Term>,
    pub(super) value: Term,
}

/// Numbers the values that can only be compared. Its clones share the numbers.
#[derive(Clone, Default)]
pub(super) struct Numbers(Rc<RefCell<IndexSet<Known, FxBuildHasher>>>);

impl Numbers {
    pub(super) fn of(&self, value: &Known) -> i64 {
        self.0.borrow_mut().insert_full(value.clone()).0 as i64
    }
}

#[derive(Clone)]
pub(super) struct Model<'w> {
    pub(super) numbers: Numbers,
    pub(super) work: &'w Work<'w>,
    /// The number of values of each sort of nodes.
    pub(super) sizes: FxHashMap<Sort, i64>,
    /// The number of packets in flight before a step.
    pub(super) copies: i64,
    /// The first row that matches counts.
    rows: FxHashMap<Symbol, Rc<Vec<Row>>>,
    /// The families that have got rows since the last call of [`Self::complete`].
    defined: Vec<Family>,
    /// Those whose functions are 0 or false where they have no row.
    completed: FxHashSet<Family>,
    /// The application that each unknown stands for.
    unknowns: FxHashMap<Term, (Symbol, Vec<Term>)>,
    /// The families with facts that were applied, each with the values of its parameters.
    applied: IndexSet<(Family, Vec<Term>), FxBuildHasher>,
    /// Ground formulas that hold.
    required: Vec<Term>,
    /// By a term and the values of its free variables.
    cache: FxHashMap<(Term, SmallVec<Term, 4>), Term>,
}

impl<'w> Model<'w> {
    pub(super) fn new(work: &'w Work<'w>, numbers: Numbers) -> Self {
        Self {
            numbers,
            work,
            sizes: FxHashMap::default(),
            copies: 0,
            rows: FxHashMap::default(),
            defined: Vec::new(),
            completed: FxHashSet::default(),
            unknowns: FxHashMap::default(),
            applied: IndexSet::default(),
            required: Vec::new(),
            cache: FxHashMap::default(),
        }
    }

    pub(super) fn with_work(self, work: &'w Work<'w>) -> Self {
        Self { work, ..self }
    }

    pub(super) fn require(&mut self, formula: Term) {
        self.required.extend((formula != Term::TRUE).then_some(formula));
    }

    pub(super) fn add_row(&mut self, symbol: Symbol, args: Vec<Term>, value: Term) {
        Rc::make_mut(self.rows.entry(symbol).or_default()).push(Row { args, value });
        self.defined.push(symbol.data().family);
        self.cache.clear();
    }

    /// Gives a term a constant value, if it is one unknown, or that plus a number.
    pub(super) fn define_term(&mut self, term: Term, value: Term, env: &Env) {
        let ground = self.ground(term, env);
        let node = ground.node();
        let (unknown, value) = match &node.head {
            Head::Not => (node.args[0], !value),
            Head::Sum(factors, constant) if *factors == [1] => {
                (node.args[0], value - Term::sum([], *constant))
            }
            _ => (ground, value),
        };
        let Some((symbol, args)) = self.unknowns.get(&unknown).cloned() else { return };
        self.require(self.is_in_range(symbol, value));
        self.add_row(symbol, args, value);
    }

    /// Gives the functions that were defined some value for all other arguments: that behind the end of a
    /// list, for instance. Those with facts may need another.
    pub(super) fn complete(&mut self) {
        self.completed.extend(self.defined.drain(..).filter(|it| it.facts().is_empty()));
        self.cache.clear();
    }

    /// The rows of a function, and whether it is 0 or false elsewhere.
    pub(super) fn rows(&self, symbol: Symbol) -> (Rc<Vec<Row>>, bool) {
        (self.rows.get(&symbol).cloned().unwrap_or_default(), self.completed.contains(&symbol.data().family))
    }

    /// A model for each value of a constant that is a node or a packet. Another constant stays unknown.
    pub(super) fn with_each_value(&self, constant: Term) -> Vec<Self> {
        // One packet stands for all that are not in flight.
        let packets = (constant.sort() == Sort::named("packet")).then_some(self.copies + 1);
        let Some(count) = self.sizes.get(&constant.sort()).copied().or(packets) else {
            return vec![self.clone()];
        };
        let with = |value: i64| {
            let mut model = self.clone();
            model.define_term(constant, Term::int(value), &[]);
            model
        };
        (0..count).map(with).collect()
    }

    /// That a ground term is a value which a function may have.
    fn is_in_range(&self, symbol: Symbol, value: Term) -> Term {
        match self.sizes.get(&symbol.data().sort) {
            Some(size) => value.is_within(Term::ZERO, Term::int(*size)),
            None if symbol.data().is_natural => Term::ZERO.at_most(value),
            None => Term::TRUE,
        }
    }

    /// A ground formula with all that is required, and with what is known of the functions that were applied.
    pub(super) fn with_facts(&mut self, formula: Term) -> Term {
        let mut done = 0;
        for _ in 0..FACT_ROUNDS {
            for at in std::mem::replace(&mut done, self.applied.len())..self.applied.len() {
                let (family, args) = self.applied[at].clone();
                let env: Substitution = family.parameters().into_iter().zip(args).collect();
                for fact in family.facts() {
                    let fact = self.ground(fact, &env);
                    self.require(fact);
                }
            }
        }
        let whole = all(self.required.iter().copied()) & formula;
        let parts = whole.subterms(|_| true).into_iter();
        whole & all(parts.filter_map(|it| Some(self.is_in_range(self.unknowns.get(&it)?.0, it))))
    }

    pub(super) fn ground(&mut self, term: Term, env: &Env) -> Term {
        let node = term.node();
        let value = |variable: &Term| value_in(env, *variable).unwrap_or_else(|| give_up("a free variable"));
        match node.head {
            Head::Variable(_) | Head::Bound(_) => return value(&term),
            Head::True | Head::Sum(..) if node.args.is_empty() => return term,
            _ => {}
        }
        let key = (term, node.free.iter().map(value).collect());
        if let Some(known) = self.cache.get(&key) {
            return *known;
        }
        self.work.add(take_work());
        if !self.work.step() {
            give_up("so much work");
        }
        let mut arg = |at: usize| self.ground(node.args[at], env);
        let ground = match &node.head {
            Head::True | Head::Variable(_) | Head::Bound(_) => term,
            Head::Not => !arg(0),
            Head::And => all_until_false((0..node.args.len()).map(arg)),
            Head::Equal => arg(0).equals(arg(1)),
            Head::AtMostZero => arg(0).at_most(Term::ZERO),
            Head::Sum(factors, constant) => {
                Term::sum(factors.iter().copied().zip((0..node.args.len()).map(arg)), *constant)
            }
            Head::If => match arg(0) {
                Term::TRUE => arg(1),
                Term::FALSE => arg(2),
                condition => condition.select(arg(1), arg(2)),
            },
            Head::Apply(symbol) => {
                let args = Vec::from_iter((0..node.args.len()).map(arg));
                self.total(*symbol, &args).unwrap_or_else(|| self.application(*symbol, args))
            }
            Head::Forall => self.quantifier(&node.args, env),
        };
        self.cache.insert(key, ground);
        ground
    }

    /// `args` has its variables and then its body.
    fn quantifier(&mut self, args: &[Term], env: &Env) -> Term {
        let (variables, body) = (&args[..args.len() - 1], args[args.len() - 1]);
        match self.bindings(variables, !body, env) {
            Some(bindings) => all_until_false(bindings.iter().map(|it| self.ground(body, &it.env))),
            None => open_formula(),
        }
    }

    /// `None` if the function is no total, or if its summands cannot be listed.
    fn total(&mut self, symbol: Symbol, args: &[Term]) -> Option<Term> {
        let family = symbol.data().family;
        let (variables, weight) = family.summand()?;
        let env: Substitution = family.parameters().into_iter().zip(args.iter().copied()).collect();
        let bindings = self.bindings(&variables, may_count(weight), &env)?;
        let summands =
            bindings.iter().map(|it| (1, it.is_new.select(self.ground(weight, &it.env), Term::ZERO)));
        Some(Term::sum(summands, 0))
    }

    fn application(&mut self, symbol: Symbol, args: Vec<Term>) -> Term {
        let data = symbol.data();
        if !data.family.facts().is_empty() {
            self.applied.insert((data.family, args[..data.family.parameters().len()].to_vec()));
        }
        let (rows, is_complete) = self.rows(symbol);
        let mut matching = Vec::new();
        for row in rows.iter() {
            let matches = all_until_false(row.args.iter().zip(&args).map(|(own, arg)| same(*own, *arg)));
            matching.extend((matches != Term::FALSE).then_some((matches, row.value)));
            if matches == Term::TRUE {
                break;
            }
        }
        let last = match matching.pop_if(|it| it.0 == Term::TRUE) {
            Some((_, value)) => value,
            None if !is_complete => self.unknown(symbol, args),
            None if data.sort == Sort::Bool => Term::FALSE,
            None => Term::ZERO,
        };
        matching.into_iter().rfold(last, |later, (matches, value)| matches.select(value, later))
    }

    fn unknown(&mut self, symbol: Symbol, args: Vec<Term>) -> Term {
        let sort = if symbol.data().sort == Sort::Bool { Sort::Bool } else { Sort::Int };
        let unknown = Family::named("unknown", &[]).0.apply(&format!("{symbol:?}"), &args, sort);
        self.unknowns.insert(unknown, (symbol, args));
        unknown
    }
}

/// A ground formula that may be true or false.
pub(super) fn open_formula() -> Term {
    Family::fresh("open", &[]).apply("", &[], Sort::Bool)
}

pub(super) fn value_in(env: &Env, variable: Term) -> Option<Term> {
    env.iter().rfind(|it| it.0 == variable).map(|it| it.1)
}

/// That two ground terms are equal. It is faster than [`Term::equals`] for numbers.
pub(super) fn same(one: Term, other: Term) -> Term {
    if one != other && one.as_int().is_some() && other.as_int().is_some() {
        Term::FALSE
    } else {
        one.equals(other)
    }
}

/// A conjunction. The formulas after one that is false are not computed.
pub(super) fn all_until_false(formulas: impl IntoIterator<Item = Term>) -> Term {
    let mut open = Vec::new();
    for formula in formulas {
        match formula {
            Term::FALSE => return Term::FALSE,
            Term::TRUE => {}
            _ => open.push(formula),
        }
    }
    if open.is_empty() { Term::TRUE } else { all(open) }
}

/// A formula that holds where a weight is not 0.
fn may_count(weight: Term) -> Term {
    let node = weight.node();
    match (&node.head, &node.args[..]) {
        _ if weight == Term::ZERO => Term::FALSE,
        (Head::If, [condition, yes, Term::ZERO]) => *condition & may_count(*yes),
        (Head::If, [condition, Term::ZERO, no]) => !*condition & may_count(*no),
        _ => Term::TRUE,
    }
}
