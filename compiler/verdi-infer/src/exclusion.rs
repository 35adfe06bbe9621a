//! The simplest clauses that exclude a world and hold in all examples.
//!
//! For some nodes, packets and elements of the world, such a clause denies some of the literals that are true of them. Each example must make one
//! of these false, so they are a hitting set. Only the examples that have refuted an earlier guess are kept for that.

use crate::atoms::{Atom, Atoms, LITERAL_COST};
use crate::laws::add_laws;
use crate::term::{Binder, Binding, Clause, Known, Term};
use crate::text::text;
use crate::vocabulary::Vocabulary;
use crate::world::{Relevance, World};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use verdi_logic::solver::work::Work;

/// The most items of a clause, and what each costs besides its binders if there are so many.
const ITEMS_MAX: usize = 3;
const COST_OF_ITEMS: [u32; ITEMS_MAX + 1] = [0, 0, 1, 4];

/// The most clauses for one world, and the most partial sets that are tried for some items.
const CLAUSES_MAX: usize = 3;
const TRIES_MAX: u64 = 20_000;

/// So many of the rows that are most like a world guide the search, and so many are added for a wrong guess.
const NEAREST: usize = 48;
const ROWS_AT_ONCE: usize = 2;

/// The most literals that [`Exclusion::ordered`] combines, and the most worlds that it looks at.
const ORDERED_LITERALS_MAX: usize = 100;
const ORDERED_WORLDS_MAX: usize = 8_000;

/// The worlds in which clauses have to hold.
#[derive(Clone, Copy)]
pub(crate) struct Examples<'w> {
    /// Each with whether its run has had no fault.
    pub(crate) reached: &'w [(World, bool)],
    /// Worlds that may not be reached, but follow from one that no clause excludes.
    pub(crate) conceded: &'w [World],
}

/// A clause with its text and its cost.
pub(crate) type Found = (Clause, String, u32);

/// Which clauses are tried.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Grammar {
    pub(crate) cost_max: u32,
    /// What a literal costs more if the counterexample does not depend on it. For a packet, that is one more.
    pub(crate) irrelevant_cost: u32,
    pub(crate) has_totals: bool,
}

pub(crate) struct Exclusion<'v> {
    vocabulary: &'v Vocabulary<'v>,
    grammar: Grammar,
    /// By their items.
    templates: BTreeMap<Vec<usize>, Template>,
    /// Those of each item.
    binders: Vec<Vec<Binder>>,
}

/// A set of small numbers.
type Bits = Vec<u64>;

fn has(bits: &[u64], at: usize) -> bool {
    bits[at / 64] >> (at % 64) & 1 == 1
}

fn members(bits: impl Iterator<Item = u64>) -> impl Iterator<Item = usize> {
    bits.enumerate().flat_map(|(at, word)| {
        let rests = std::iter::successors(Some(word), |it| Some(it & it.wrapping_sub(1)));
        rests.take_while(|it| *it != 0).map(move |it| 64 * at + it.trailing_zeros() as usize)
    })
}

/// The clauses of some items. The literals of atom `i` are `2 * i` for false and `2 * i + 1` for true.
struct Template {
    binders: Vec<Binder>,
    atoms: Vec<Atom>,
    /// For some values of the binders in examples, the literals that are true.
    rows: Vec<Bits>,
    /// For each literal, the rows that have it.
    columns: Vec<Bits>,
}

/// Some items in the world that is to be excluded.
struct Occurrence {
    items: Vec<usize>,
    /// For each item, which of its values it has.
    choices: Vec<usize>,
    cost: u32,
    cube: Option<Cube>,
    /// Whether there is no clause for it, or the search for one takes too long.
    is_hopeless: bool,
}

/// The literals that are true of an occurrence.
struct Cube {
    literals: Bits,
    /// By atom.
    costs: Vec<u32>,
}

impl<'v> Exclusion<'v> {
    pub(crate) fn new(vocabulary: &'v Vocabulary<'v>, grammar: Grammar) -> Self {
        let binders = (0..vocabulary.items.len()).map(|item| vocabulary.context(&[item]).binders).collect();
        Self { vocabulary, grammar, templates: BTreeMap::new(), binders }
    }

    /// Short clauses about two nodes of a kind that need the order of their indices. A proof may be an induction along that order.
    pub(crate) fn ordered(&self, examples: Examples<'_>) -> Vec<Clause> {
        let (vocabulary, mut found) = (self.vocabulary, Vec::new());
        for item in (0..vocabulary.items.len()).filter(|it| vocabulary.items[*it].is_node()) {
            let mut template = Template::new(vocabulary, &[item, item], false, examples);
            let is_index =
                |term: &Term| matches!(term, Term::Index(node, _) if matches!(**node, Term::Key(_)));
            let is_order = |it: &Atom| matches!(&*it.term, Term::AtMost(a, b) if is_index(a) && is_index(b));
            let Some(order) = template.atoms.iter().position(is_order) else { continue };
            template.add_rows(
                &examples.reached[..examples.reached.len().min(ORDERED_WORLDS_MAX)],
                vocabulary.problem.work,
            );
            let is_simple = |it: &usize| {
                let atom = &template.atoms[it / 2];
                atom.cost == 0 && !is_order(atom) && !atom.term.is_partial()
            };
            let literals =
                Vec::from_iter((0..2 * template.atoms.len()).filter(is_simple).take(ORDERED_LITERALS_MAX));
            // Smaller sets come first. What contains one that holds says less.
            let (mut next, mut holding) = (VecDeque::from([Vec::<usize>::new()]), Vec::<Vec<usize>>::new());
            while let Some(chosen) = next.pop_front() {
                let ordered = [&chosen[..], &[2 * order]].concat();
                if holding.iter().any(|it| it.iter().all(|it| chosen.contains(it))) {
                    continue;
                }
                if !template.excludes(&ordered) {
                    let further = literals
                        .iter()
                        .filter(|it| chosen.len() < 3 && chosen.last().is_none_or(|last| *it > last));
                    next.extend(further.map(|it| [&chosen[..], &[*it]].concat()));
                    continue;
                }
                if chosen.len() > 1 && !template.excludes(&chosen) {
                    found.push(template.denial(ordered));
                }
                holding.push(chosen);
            }
        }
        found
    }

    /// The cheapest clauses that are false in a world, other than those with `known` texts.
    pub(crate) fn exclude(
        &mut self,
        (world, relevance): (&World, &Relevance),
        examples: Examples<'_>,
        known: &BTreeSet<String>,
    ) -> Vec<Found> {
        let (vocabulary, work) = (self.vocabulary, self.vocabulary.problem.work);
        let Grammar { cost_max, irrelevant_cost, has_totals } = self.grammar;
        let values: Vec<_> = self.binders.iter().map(|it| values_of(it, world)).collect();
        let mut occurrences = occurrences(vocabulary, &values, relevance, irrelevant_cost);
        let mut found: Vec<Found> = Vec::new();
        let mut found_items: Vec<Vec<usize>> = Vec::new();
        for budget in 1..=cost_max {
            for occurrence in occurrences.iter_mut().filter(|it| !it.is_hopeless && it.cost <= budget) {
                if work.is_exhausted() || found.len() == CLAUSES_MAX {
                    return found;
                }
                // Its clause would most likely be a weaker form of one that is found.
                if found_items.iter().any(|it| vocabulary.are_special_cases(&occurrence.items, it)) {
                    continue;
                }

                let template = self.templates.entry(occurrence.items.clone());
                let template = template
                    .or_insert_with(|| Template::new(vocabulary, &occurrence.items, has_totals, examples));
                let cube = occurrence.cube.get_or_insert_with(|| {
                    let values = occurrence
                        .items
                        .iter()
                        .zip(&occurrence.choices)
                        .flat_map(|(item, at)| &values[*item][*at]);
                    template.cube(
                        Binding { world, values: values.copied().collect(), work: 0 },
                        (relevance, irrelevant_cost),
                        vocabulary,
                    )
                });
                match template.clause(cube, budget - occurrence.cost, examples, vocabulary) {
                    Ok(None) => {}
                    Ok(Some(clause)) => {
                        let text = text(&clause, vocabulary.problem);
                        occurrence.is_hopeless = true;
                        if !known.contains(&text) && found.iter().all(|it| it.1 != text) {
                            found.push((clause, text, budget));
                            found_items.push(occurrence.items.clone());
                        }
                    }
                    Err(Hopeless) => occurrence.is_hopeless = true,
                }
            }
            if !found.is_empty() {
                break;
            }
        }
        found
    }
}

/// All values of some binders in a world.
fn values_of<'a>(binders: &'a [Binder], world: &'a World) -> Vec<Vec<[Known<'a>; 2]>> {
    let mut all = vec![Vec::new()];
    for binder in binders {
        let mut longer = Vec::new();
        for values in all {
            Binding { world, values, work: 0 }.any(binder, false, &mut |it| {
                longer.push(it.values.clone());
                false
            });
        }
        all = longer;
    }
    all
}

/// The combinations of different values of items, the cheapest first.
fn occurrences(
    vocabulary: &Vocabulary<'_>,
    values: &[Vec<Vec<[Known<'_>; 2]>>],
    relevance: &Relevance,
    irrelevant_cost: u32,
) -> Vec<Occurrence> {
    let mut singles = Vec::new();
    for (item, values) in values.iter().enumerate() {
        for (at, values) in values.iter().enumerate() {
            let is_irrelevant = vocabulary.items[item].is_in_packet()
                && !relevance.packets.iter().any(|it| values[0][0] == it.into());
            singles.push((
                item,
                at,
                vocabulary.items[item].cost() + if is_irrelevant { 1 + irrelevant_cost } else { 0 },
            ));
        }
    }
    let (mut all, mut next) = (Vec::new(), vec![Vec::<usize>::new()]);
    while let Some(chosen) = next.pop() {
        let parts = || chosen.iter().map(|at| singles[*at]);
        let cost = parts().map(|it| it.2).sum::<u32>() + COST_OF_ITEMS[chosen.len()];
        let (items, choices) = parts().map(|it| (it.0, it.1)).unzip();
        all.push(Occurrence { items, choices, cost, cube: None, is_hopeless: false });
        // Of three items, each is a node or a packet that matters.
        let is_simple = |at: &usize| singles[*at].2 == 1;
        let further = (chosen.last().map_or(0, |it| it + 1)..singles.len()).filter(|at| {
            chosen.len() < 2 || chosen.len() < ITEMS_MAX && chosen.iter().chain([at]).all(is_simple)
        });
        next.extend(further.rev().map(|at| [&chosen[..], &[at]].concat()));
    }
    all.sort_by_key(|it| it.cost);
    all
}

struct Hopeless;

impl Template {
    fn new(vocabulary: &Vocabulary<'_>, items: &[usize], has_totals: bool, examples: Examples<'_>) -> Self {
        let mut context = vocabulary.context(items);
        vocabulary.add_entries(&mut context);
        let mut atoms = Atoms::of(&context, items.len() <= 1);
        if has_totals && items.len() <= 1 {
            atoms.add_witnesses(&context, vocabulary);
            if items.iter().all(|it| vocabulary.items[*it].is_node()) {
                add_laws(&mut atoms, &context, vocabulary, examples.reached);
            }
        }
        atoms.add_quorums(&context, vocabulary, items.len() <= 1);
        let Atoms(mut atoms) = atoms;
        atoms.sort_by_key(|it| it.cost);
        vocabulary.problem.work.add(4 * atoms.len() as u64);
        Self { binders: context.binders, columns: vec![Vec::new(); 2 * atoms.len()], atoms, rows: Vec::new() }
    }

    fn row<'a>(atoms: &'a [Atom], binding: &mut Binding<'a>) -> Bits {
        let mut row = vec![0; (2 * atoms.len()).div_ceil(64)];
        for (at, atom) in atoms.iter().enumerate() {
            if let Some(Known::Bool(truth)) = binding.value(&atom.term) {
                row[at / 32] |= 1 << (2 * (at % 32) + usize::from(truth));
            }
        }
        row
    }

    fn cube<'a>(
        &'a self,
        mut binding: Binding<'a>,
        (relevance, irrelevant_cost): (&Relevance, u32),
        vocabulary: &Vocabulary<'_>,
    ) -> Cube {
        let mut literals = Self::row(&self.atoms, &mut binding);
        for (at, _) in self.atoms.iter().enumerate().filter(|it| it.1.is_conclusion) {
            literals[at / 32] &= !(2 << (2 * (at % 32)));
        }
        let cost = |atom: &'a Atom| {
            LITERAL_COST
                + atom.cost
                + if binding.matters(&atom.term, relevance) { 0 } else { irrelevant_cost }
        };
        let costs = self.atoms.iter().map(cost).collect();
        vocabulary.problem.work.add(binding.work / 3);
        Cube { literals, costs }
    }

    fn add_row(&mut self, row: Bits) {
        let at = self.rows.len();
        if at.is_multiple_of(64) {
            self.columns.iter_mut().for_each(|column| column.push(0));
        }
        members(row.iter().copied()).for_each(|literal| self.columns[literal][at / 64] |= 1 << (at % 64));
        self.rows.push(row);
    }

    /// A clause that denies literals of a cube, which cost at most so much.
    fn clause(
        &mut self,
        cube: &Cube,
        budget: u32,
        examples: Examples<'_>,
        vocabulary: &Vocabulary<'_>,
    ) -> Result<Option<Clause>, Hopeless> {
        let work = vocabulary.problem.work;
        let distance =
            |row: &Bits| cube.literals.iter().zip(row).map(|(own, it)| (own & !it).count_ones()).sum::<u32>();
        let mut nearest: Vec<(u32, usize)> = self.rows.iter().map(distance).zip(0..).collect();
        let mut tries = 0;
        work.add((self.rows.len() * (4 + cube.literals.len()) / 40) as u64);
        loop {
            if nearest.len() > NEAREST {
                nearest.select_nth_unstable(NEAREST);
                nearest.truncate(NEAREST);
            }
            nearest.sort_unstable();
            if nearest.first().is_some_and(|it| it.0 == 0) || work.is_exhausted() {
                return Err(Hopeless);
            }
            let mut hitting = Hitting {
                template: self,
                cube,
                nearest: &nearest,
                allowed: cube.literals.clone(),
                chosen: Vec::new(),
                tries,
                work: 0,
            };
            let mut rows = vec![u64::MAX; self.rows.len() / 64];
            rows.extend((!self.rows.len().is_multiple_of(64)).then(|| (1 << (self.rows.len() % 64)) - 1));
            let is_found = hitting.hit(&rows, budget);
            work.add(hitting.work / 8);
            tries = hitting.tries;
            if !is_found {
                return if tries > TRIES_MAX { Err(Hopeless) } else { Ok(None) };
            }
            let clause = self.denial(hitting.chosen);
            let refuting = self.refute(&clause, examples, vocabulary);
            if refuting.is_empty() {
                return Ok(Some(clause));
            }
            for row in refuting {
                nearest.push((distance(&row), self.rows.len()));
                self.add_row(row);
            }
        }
    }

    /// Adds the rows of some worlds, each once.
    fn add_rows(&mut self, worlds: &[(World, bool)], work: &Work<'_>) {
        let mut rows = BTreeSet::new();
        for (world, _) in worlds {
            for values in values_of(&self.binders, world) {
                let mut binding = Binding { world, values, work: 0 };
                rows.insert(Self::row(&self.atoms, &mut binding));
                work.add(binding.work / 3);
            }
        }
        rows.into_iter().for_each(|row| self.add_row(row));
    }

    /// Whether no row has all of some literals.
    fn excludes(&self, literals: &[usize]) -> bool {
        (0..self.rows.len().div_ceil(64))
            .all(|word| literals.iter().fold(u64::MAX, |rows, it| rows & self.columns[*it][word]) == 0)
    }

    /// The clause that some literals are not all true. It ends with the one whose opposite makes the best conclusion.
    fn denial(&self, mut literals: Vec<usize>) -> Clause {
        let rank = |literal: &usize| {
            let (atom, truth) = (&self.atoms[literal / 2], literal % 2 == 1);
            let is_order = matches!(*atom.term, Term::AtMost(..));
            let is_test = matches!(*atom.term, Term::Is(..) | Term::State(..));
            (atom.is_conclusion, !is_test && (is_order || !truth), !truth, *literal)
        };
        literals.sort_by_key(rank);
        let literals =
            literals.into_iter().map(|it| (Rc::clone(&self.atoms[it / 2].term), it % 2 == 1)).collect();
        Clause { binders: self.binders.clone(), literals }
    }

    /// A few rows of examples in which a clause is false.
    fn refute(&self, clause: &Clause, examples: Examples<'_>, vocabulary: &Vocabulary<'_>) -> Vec<Bits> {
        let (literals, mut rows, mut work) = (clause.by_depth(), Vec::new(), 0);
        let (mut values, mut last) = (Vec::new(), usize::MAX);
        for (at, world) in examples.conceded.iter().chain(examples.reached.iter().map(|it| &it.0)).enumerate()
        {
            let mut binding = Binding { world, values, work: 1 };
            if binding.satisfy(&clause.binders, &literals) {
                rows.push(Self::row(&self.atoms, &mut binding));
                // It is not worth waiting long for another one.
                last = last.min(2 * at + 8);
            }
            work += binding.work;
            values = binding.values;
            values.clear();
            if rows.len() == ROWS_AT_ONCE || at >= last {
                break;
            }
        }
        vocabulary.problem.work.add(work / 3);
        rows
    }
}

/// The search for literals of a cube of which each row lacks one.
struct Hitting<'h> {
    template: &'h Template,
    cube: &'h Cube,
    /// Rows that lack few of them, with their number.
    nearest: &'h [(u32, usize)],
    /// Those that an earlier branch has not tried.
    allowed: Bits,
    chosen: Vec<usize>,
    tries: u64,
    work: u64,
}

impl Hitting<'_> {
    /// `rows` have all literals that are chosen.
    fn hit(&mut self, rows: &[u64], budget: u32) -> bool {
        let nearest = self.nearest.iter().map(|it| it.1).find(|it| has(rows, *it));
        let Some(row) = nearest.or_else(|| members(rows.iter().copied()).next()) else { return true };
        self.tries += 1;
        if budget < LITERAL_COST || self.tries > TRIES_MAX {
            return false;
        }
        let (template, cube, mut options) = (self.template, self.cube, Vec::new());
        for literal in members(self.allowed.iter().zip(&template.rows[row]).map(|(own, it)| own & !it)) {
            let cost = cube.costs[literal / 2];
            self.work += 1;
            if LITERAL_COST + template.atoms[literal / 2].cost > budget {
                break;
            }
            let is_enough = || rows.iter().zip(&template.columns[literal]).all(|(a, b)| a & b == 0);
            if cost + LITERAL_COST <= budget || cost <= budget && is_enough() {
                options.push((cost, literal));
            }
        }
        options.sort_unstable();
        self.work += (20 + self.allowed.len() + options.len() * rows.len()) as u64;
        let mut left = Vec::with_capacity(rows.len());
        for (cost, literal) in options.iter().copied() {
            self.allowed[literal / 64] &= !(1 << (literal % 64));
            left.clear();
            left.extend(rows.iter().zip(&template.columns[literal]).map(|(a, b)| a & b));
            self.chosen.push(literal);
            if self.hit(&left, budget - cost) {
                return true;
            }
            self.chosen.pop();
        }
        options.into_iter().for_each(|(_, literal)| self.allowed[literal / 64] |= 1 << (literal % 64));
        false
    }
}
