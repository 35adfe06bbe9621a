//! What is evaluated, and about which nodes.
//!
//! A proof considers a few nodes of each kind one by one: those that take part in a step, and those that a violated
//! property would be about. All others may be in any state. So a formula about the few that has no solution shows that
//! no system of any size has such a step. In a small instance, the nodes that are considered are all that exist.

mod elsewhere;
mod event;
mod expression;
mod node_lists;
mod operations;
mod quantifier;
mod show;
mod single_fields;
pub(crate) mod statement;
pub(crate) mod step;
pub(crate) mod subject_use;
mod totals;
mod types;
mod unknown;
pub(crate) mod world;

pub(crate) use node_lists::NodeList;
pub(crate) use types::combinations;

use crate::arguments::Arguments;
use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::circuit::Circuit;
use crate::structure::{
    OrderOfLists, adds_to_sizes, can_be_empty, compares_sizes, declares_any_nodes, has_totals, is_ring,
    listed_kind,
};
use crate::subject::Subject;
use crate::value::{Key, List, Node, OneOf, Rest, Value};
use elsewhere::Elsewhere;
use rustc_hash::{FxHashMap, FxHashSet};
use std::rc::Rc;
use subject_use::SubjectUse;
use totals::{Signs, Total};
use verdi_core::{KindId, Span};
use verdi_hir::hir::{self, Code, FieldId, Ty, TyParamId};
use world::World;

/// Something that cannot be translated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// Where it is.
    pub span: Span,
    /// What it is, as the subject of "cannot be proved yet".
    pub what: String,
}

pub(crate) type Result<T> = std::result::Result<T, Refusal>;

/// What is refused when the work is used up.
pub const TOO_MUCH_WORK: &str = "a system that takes as much work as this one";

/// The nodes of a kind.
#[derive(Clone, Debug)]
pub(crate) struct KindSpace {
    /// For each node that is considered whether it exists.
    pub(crate) exists: Vec<Bit>,
    /// The positions of these nodes in the kind.
    pub(crate) index: Vec<Linear>,
    /// How many nodes there are.
    pub(crate) count: Linear,
    /// Whether all nodes are considered.
    pub(crate) closed: bool,
}

/// How many nodes are considered.
#[derive(Clone, Debug)]
pub(crate) enum Size {
    /// Exactly these numbers of nodes exist, by kind. Then the arguments of the system, for those that have one.
    Exactly(Vec<u32>, Vec<Option<Code>>),
    /// These are considered, of any number.
    Some(Considered),
}

/// What is considered one by one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Considered {
    /// How many nodes of each kind.
    pub(crate) nodes: Vec<u32>,
    /// How many ints there may be that [`Evaluator::consider_int`] adds.
    pub(crate) places: usize,
    /// Whether it adds those in messages that are sent.
    pub(crate) sent_ints: bool,
    /// How many ints.
    pub(crate) ints: usize,
}

impl Considered {
    pub(crate) fn with_another(&self, kind: KindId) -> Self {
        let mut more = self.clone();
        more.nodes[kind.as_u32() as usize] += 1;
        more
    }
}

/// A truth value that stands for "one of the others does". It can be excluded if more things are considered.
#[derive(Clone, Debug)]
pub(crate) struct Other {
    pub(crate) bit: Bit,
    /// What follows from it, and stays true if the things are considered.
    pub(crate) claim: Bit,
    pub(crate) needs: Needs,
}

/// What has to be considered in addition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Needs {
    /// One node for each time that a kind is here.
    pub(crate) kinds: Vec<KindId>,
    pub(crate) ints: usize,
}

impl Needs {
    pub(crate) fn of_kind(kind: KindId) -> Self {
        Self { kinds: vec![kind], ints: 0 }
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.kinds.extend(&other.kinds);
        self.ints += other.ints;
    }

    /// How many nodes of a kind.
    pub(crate) fn of(&self, kind: KindId) -> usize {
        self.kinds.iter().filter(|it| **it == kind).count()
    }

    /// Adds what is missing for these.
    pub(crate) fn at_least(&mut self, other: &Self) {
        for kind in other.kinds.iter().collect::<std::collections::BTreeSet<_>>() {
            let missing = other.of(*kind).saturating_sub(self.of(*kind));
            self.kinds.extend(std::iter::repeat_n(*kind, missing));
        }
        self.ints = self.ints.max(other.ints);
    }
}

/// An unknown part of a set.
#[derive(Clone, Copy, Debug)]
struct Part {
    occupied: Bit,
}

/// A set of nodes whose size was asked for.
#[derive(Clone, Debug)]
pub(crate) struct SizedSet {
    pub(crate) kind: KindId,
    pub(crate) has: Vec<Bit>,
    pub(crate) size: Linear,
    /// Whether it has all nodes that fulfil a condition.
    pub(crate) is_counted: bool,
    /// Where it was asked for. Elsewhere the set may be nonsense, such as one with a node that does not exist.
    pub(crate) path: Bit,
}

/// The longest lists that are considered element by element.
const WINDOW: usize = 2;
const WINDOW_EXACT: usize = 3;
/// The most values of a type that are considered one by one.
const VALUES_MAX: usize = 4096;
/// How deep data types may nest.
const DEPTH_MAX: usize = 6;
/// The ints of a small instance lie below this one.
const INTS_EXACT: i64 = 4;

pub(crate) struct Evaluator<'a> {
    pub(crate) circuit: Circuit<'a>,
    pub(crate) program: &'a hir::Program,
    pub(crate) system: &'a hir::System,
    pub(crate) network: &'a hir::Network,
    pub(crate) kinds: Vec<KindSpace>,
    /// Whether all nodes are considered.
    pub(crate) exact: bool,
    /// The ints that are considered.
    ints: Vec<Linear>,
    /// How many of them are for [`Self::consider_int`], and how many of those are left.
    reserved: usize,
    places: usize,
    pub(crate) sent_ints: bool,
    pub(crate) params: Vec<Option<Value>>,
    /// The parameters with an element for each node of a kind.
    pub(crate) node_lists: Vec<Option<NodeList>>,
    indicators: FxHashMap<Bit, Linear>,
    parts: Vec<Part>,
    /// The sizes of unknown parts, by their numbers.
    pub(crate) part_sizes: FxHashMap<u32, Linear>,
    /// Sets of nodes whose sizes were asked for, with their sizes.
    pub(crate) sized: Vec<SizedSet>,
    /// Unknown parts of sets that are defined by a condition on each node, and by some values that it reads besides.
    pub(crate) defined: FxHashMap<usize, Vec<(Vec<Value>, Rest)>>,
    /// For each field the values whose nodes were counted, with those nodes that are not considered.
    pub(crate) by_value: FxHashMap<(KindId, usize), Vec<(String, Rest)>>,
    /// Whether properties depend on how many packets there are in all, or add something up.
    pub(crate) has_totals: bool,
    pub(crate) totals: Vec<Total>,
    /// For each shape of an expression the address of the first one that has it, and for other addresses that one.
    pub(crate) shapes: FxHashMap<String, usize>,
    pub(crate) meanings: FxHashMap<usize, usize>,
    /// The parts of sums that belong to nodes which are not considered, by the meaning of the sum: for some values that it reads besides.
    pub(crate) sums_elsewhere: FxHashMap<usize, Vec<(Vec<Value>, Linear)>>,
    pub(crate) products: FxHashMap<(Linear, Linear), Linear>,
    /// Unknown numbers divided by known ones.
    pub(crate) quotients: FxHashMap<(Linear, i64), Linear>,
    /// Whether the world is the initial one, and the first node of each kind is considered.
    pub(crate) is_initial: bool,
    /// What was found to be impossible there, for certificates.
    pub(crate) impossible_at_start: Vec<Vec<Bit>>,
    pub(crate) others: Vec<Other>,
    /// What is known of the signs of fields.
    pub(crate) signs: FxHashMap<(KindId, FieldId), Signs>,
    /// What quantifiers say of nodes that are not considered, by the address of their body.
    pub(crate) elsewhere: FxHashMap<usize, Elsewhere>,
    /// For each part of a set that is not considered, whether some values are in it.
    pub(crate) memberships: FxHashMap<u32, Vec<(Value, Bit)>>,
    /// The others that the outermost quantifiers speak of.
    pub(crate) outermost: Vec<Other>,
    pub(crate) quantifiers: usize,
    /// Whether the value has to be right for a property to hold: then a fault that a quantifier reaches matters.
    pub(crate) is_goal: bool,
    /// Whether the property holds only if the current expression does, for every choice of variables so far.
    pub(crate) positive: bool,
    /// The quantifiers inside others whose variables were counted.
    pub(crate) counted: FxHashSet<usize>,
    /// What the variables of the outermost quantifier stand for at the moment.
    pub(crate) drawn: Vec<Value>,
    /// For each choice of these variables whether it is an example, or a counterexample of `forall`.
    pub(crate) examples: Vec<(Vec<Value>, Bit)>,
    /// How many steps to leave out before the only one that is wanted.
    pub(crate) skipped_steps: Option<usize>,

    /// The world that is read, and that statements change.
    pub(crate) world: World,
    /// The expression that is evaluated.
    pub(crate) at: Span,
    /// The node that runs a handler.
    pub(crate) node: Option<Node>,
    pub(crate) locals: Vec<Option<Value>>,
    pub(crate) ty_args: FxHashMap<TyParamId, Ty>,
    /// Whether the current expression or statement is reached.
    pub(crate) path: Bit,
    pub(crate) returned: Bit,
    /// Whether what the program may not reach is reached.
    perhaps: Bit,
    pub(crate) result: Option<Value>,
    /// Whether something faulted.
    pub(crate) fault: Bit,
    /// Whether that is because a small instance has no such value.
    pub(crate) exceeded: Bit,
    pub(crate) calls: usize,
    /// Where a transformer uses its subject.
    pub(crate) subject: SubjectUse,
    universes: FxHashMap<Ty, Rc<Vec<Key>>>,
    /// Whether collections of nodes of one kind say of all nodes whether they contain them, so that they can be used as collections of
    /// any nodes.
    has_wide_collections: bool,
    /// Whether handlers look at the size of a set itself, for example to find out whether all nodes are in it.
    pub(crate) has_full_sets: bool,
    /// Whether handlers count nodes besides those of a set.
    pub(crate) adds_to_sizes: bool,
    /// What is known of lists besides their elements. In a small instance, all elements are considered.
    pub(crate) order_of_lists: OrderOfLists,
    /// How many times the tail of a list was changed.
    pub(crate) tails: u32,
    /// The types of the elements and keys of collections.
    element_types: Vec<Ty>,
    /// The types whose collections were noted.
    noted: FxHashSet<Ty>,
}

impl<'a> Evaluator<'a> {
    pub(crate) fn new(subject: Subject<'a>, size: &Size) -> Result<Self> {
        let Subject { program, system, network, arguments, work, certifies, external } = subject;
        let mut evaluator = Self {
            circuit: Circuit::new(work),
            program,
            system,
            network,
            kinds: Vec::new(),
            exact: matches!(size, Size::Exactly(..)),
            ints: Vec::new(),
            reserved: 0,
            places: 0,
            sent_ints: false,
            params: vec![None; system.params.len()],
            node_lists: vec![None; system.params.len()],
            indicators: FxHashMap::default(),
            parts: Vec::new(),
            part_sizes: FxHashMap::default(),
            sized: Vec::new(),
            defined: FxHashMap::default(),
            by_value: FxHashMap::default(),
            has_totals: has_totals(program, system),
            totals: Vec::new(),
            shapes: FxHashMap::default(),
            meanings: FxHashMap::default(),
            sums_elsewhere: FxHashMap::default(),
            products: FxHashMap::default(),
            quotients: FxHashMap::default(),
            is_initial: false,
            impossible_at_start: Vec::new(),
            others: Vec::new(),
            signs: FxHashMap::default(),
            elsewhere: FxHashMap::default(),
            memberships: FxHashMap::default(),
            outermost: Vec::new(),
            quantifiers: 0,
            is_goal: false,
            positive: false,
            counted: FxHashSet::default(),
            drawn: Vec::new(),
            examples: Vec::new(),
            skipped_steps: None,
            world: World::default(),
            at: Span::default(),
            node: None,
            locals: Vec::new(),
            ty_args: FxHashMap::default(),
            path: Bit::TRUE,
            returned: Bit::FALSE,
            perhaps: Bit::TRUE,
            result: None,
            fault: Bit::FALSE,
            exceeded: Bit::FALSE,
            calls: 0,
            subject: SubjectUse::default(),
            universes: FxHashMap::default(),
            has_wide_collections: declares_any_nodes(program, system, network),
            has_full_sets: compares_sizes(program, system),
            adds_to_sizes: adds_to_sizes(program, system),
            order_of_lists: match size {
                Size::Exactly(..) => OrderOfLists::default(),
                Size::Some(_) => OrderOfLists::of(program, system),
            },
            tails: List::NO_TAIL,
            element_types: Vec::new(),
            noted: FxHashSet::default(),
        };
        // No proof rests on a small instance.
        evaluator.circuit.external = (!evaluator.exact).then_some(external);
        if certifies {
            evaluator.circuit.start_record();
        }
        // Values that do not matter are possible ones, if there is a node of each kind.
        if !evaluator.exact && system.members.kinds.values().any(can_be_empty) {
            evaluator.perhaps = evaluator.circuit.fresh();
        }
        evaluator.consider(size);
        let args = if let Size::Exactly(_, args) = size { args.as_slice() } else { &[] };
        evaluator.set_params(args, arguments)?;
        if evaluator.exact && evaluator.fault != Bit::FALSE {
            return evaluator.refuse(system.span, "a small instance of this system");
        }
        evaluator.assume_requirements();
        Ok(evaluator)
    }

    fn consider(&mut self, size: &Size) {
        let (counts, ints) = match size {
            Size::Exactly(counts, _) => (counts, 0),
            Size::Some(Considered { nodes, ints, places, sent_ints }) => {
                (self.places, self.reserved, self.sent_ints) = (*places, *places, *sent_ints);
                (nodes, ints + places)
            }
        };
        for ((id, kind), considered) in self.system.members.kinds.iter().zip(counts) {
            let space = if kind.count.is_none() {
                let index = vec![Linear::constant(0)];
                KindSpace { exists: vec![Bit::TRUE], index, count: Linear::constant(1), closed: true }
            } else if self.exact {
                KindSpace {
                    exists: vec![Bit::TRUE; *considered as usize],
                    index: (0..*considered).map(|index| Linear::constant(index.into())).collect(),
                    count: Linear::constant((*considered).into()),
                    closed: true,
                }
            } else {
                // A parameter that is a number of nodes is at least 1. What is computed from one can be 0.
                let is_param =
                    matches!(kind.count.as_ref().map(|code| &code.body.kind), Some(hir::ExprKind::Param(_)));
                self.some_nodes(*considered, is_param)
            };
            if !self.exact && is_ring(self.program, self.system, id) {
                self.order(&space.index);
            }
            self.kinds.push(space);
        }
        if self.exact {
            self.ints = (0..INTS_EXACT).map(Linear::constant).collect();
            return;
        }
        for _ in 0..ints {
            let new = self.circuit.fresh_int();
            for known in self.ints.clone() {
                let same = self.equal_ints(&new, &known);
                self.circuit.require(!same);
            }
            self.ints.push(new);
        }
    }

    /// Nodes of a kind with any number of nodes.
    fn some_nodes(&mut self, considered: u32, has_one: bool) -> KindSpace {
        let count = self.circuit.fresh_int();
        let mut space = KindSpace { exists: Vec::new(), index: Vec::new(), count, closed: false };
        let mut existing = Linear::constant(0);
        let least = self.less(&space.count, &Linear::constant(has_one.into()));
        self.circuit.require(!least);
        for _ in 0..considered {
            // None of them has to exist: a place may be needed for a witness.
            let exists = self.circuit.fresh();
            let index = self.circuit.fresh_int();
            let negative = self.less(&index, &Linear::constant(0));
            let beyond = !self.less(&index, &space.count);
            self.circuit.require_any(&[!exists, !negative]);
            self.circuit.require_any(&[!exists, !beyond]);
            for (other, other_exists) in space.index.clone().iter().zip(space.exists.clone()) {
                let same = self.equal_ints(&index, other);
                self.circuit.require_any(&[!exists, !other_exists, !same]);
            }
            let one = self.indicator(exists);
            existing = self.sum(&existing, &one);
            space.exists.push(exists);
            space.index.push(index);
        }
        let enough = !self.less(&space.count, &existing);
        self.circuit.require(enough);
        space
    }

    /// Prepares for the initial world: the node at position 0 has to be among those that are considered, which needs a place for it.
    pub(crate) fn consider_first_nodes(&mut self) {
        self.is_initial = true;
        for space in self.kinds.clone().into_iter().filter(|space| !space.closed) {
            let mut first = Vec::new();
            for (exists, index) in space.exists.iter().zip(&space.index) {
                let is_first = self.equal_ints(index, &Linear::constant(0));
                first.push(self.circuit.and(*exists, is_first));
            }
            let none = self.less(&space.count, &Linear::constant(1));
            first.push(none);
            self.circuit.require_any(&first);
        }
    }

    /// 1 if it holds, 0 if not.
    pub(crate) fn indicator(&mut self, bit: Bit) -> Linear {
        if let Some(known) = bit.known() {
            return Linear::constant(known.into());
        }
        if let Some(known) = self.indicators.get(&bit) {
            return known.clone();
        }
        let value = self.circuit.fresh_int();
        for (bit, constant) in [(bit, 1), (!bit, 0)] {
            let same = self.equal_ints(&value, &Linear::constant(constant));
            self.circuit.require_any(&[!bit, same]);
        }
        self.indicators.insert(bit, value.clone());
        value
    }

    /// The values of the parameters. A parameter that is the number of nodes of a kind is that number. Another one that is not
    /// `fixed` may be any in a proof, and is the default in a small instance.
    fn set_params(&mut self, args: &[Option<Code>], fixed: &Arguments) -> Result<()> {
        for (position, param) in self.system.params.iter().enumerate() {
            let kinds = self.system.members.kinds.values().zip(&self.kinds);
            let counted = kinds.into_iter().find(|(kind, _)| {
                let count = kind.count.as_ref().map(|code| &code.body.kind);
                matches!(count, Some(hir::ExprKind::Param(it)) if *it as usize == position)
            });
            let given = args.get(position).and_then(Option::as_ref).or(fixed.get(position));
            if let (Some(kind), Ty::List(element)) =
                (listed_kind(&self.system.members, position as u32), &param.ty)
            {
                self.node_lists[position] = Some(self.any_node_list(kind, element, given, param.span)?);
                self.world.lists = self.lists();
                continue;
            }
            let value = match (counted, given.or(param.default.as_ref())) {
                (Some((_, space)), _) => Value::Int(OneOf::only(space.count.clone())),
                (None, Some(default)) if self.exact => self.code(default, Vec::new())?,
                (None, Some(argument)) if given.is_some() => self.code(argument, Vec::new())?,
                (None, _) => self.any(&param.ty, param.span, 0)?,
            };
            self.params[position] = Some(value);
        }
        self.order_numbers();
        for (kind, space) in self.system.members.kinds.values().zip(self.kinds.clone()) {
            let Some(count) = &kind.count else { continue };
            if matches!(count.body.kind, hir::ExprKind::Param(_)) {
                continue;
            }
            let Value::Int(value) = self.code(count, Vec::new())? else { continue };
            for (value, when) in value.0 {
                let same = self.equal_ints(&value, &space.count);
                self.circuit.require_any(&[!when, same]);
            }
        }
        Ok(())
    }

    /// What the system requires of its parameters holds in every world. What cannot be translated is not used.
    fn assume_requirements(&mut self) {
        let world = World { lists: self.lists(), ..World::default() };
        for required in &self.system.members.requires {
            if let Ok(truth) = self.property(&world, required, false) {
                self.others.extend(truth.others);
                self.circuit.require(truth.holds);
            }
        }
    }

    pub(crate) fn refuse<T>(&self, span: Span, what: impl Into<String>) -> Result<T> {
        Err(Refusal { span, what: what.into() })
    }

    /// Refuses to go on if the caller has stopped the proof. It is for loops that evaluate no expression.
    pub(crate) fn poll(&self) -> Result<()> {
        if self.circuit.work.is_stopped() { self.refuse(self.system.span, TOO_MUCH_WORK) } else { Ok(()) }
    }

    /// Notes a fault of what is reached now. Nothing after it is reached.
    pub(crate) fn fault_if(&mut self, when: Bit) {
        let here = self.circuit.and(self.path, when);
        self.fault = self.circuit.or(self.fault, here);
        self.path = self.circuit.and(self.path, !when);
    }

    /// Runs `f` where a condition holds.
    pub(crate) fn when<T>(&mut self, condition: Bit, f: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        let before = self.path;
        self.path = self.circuit.and(before, condition);
        let result = f(self);
        self.resume(before);
        result
    }

    /// Continues on a path, except where the code has returned or faulted since.
    pub(crate) fn resume(&mut self, path: Bit) {
        let path = self.circuit.and(path, !self.returned);
        self.path = self.circuit.and(path, !self.fault);
    }

    /// Notes that a small instance does not consider what is reached now. Nothing after it is reached.
    pub(crate) fn exceed_if(&mut self, when: Bit) {
        let here = self.circuit.and(self.path, when);
        self.exceeded = self.circuit.or(self.exceeded, here);
        self.fault_if(when);
    }

    /// Evaluates something that the program may not reach here, so that it excludes no world.
    pub(crate) fn perhaps<T>(&mut self, f: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        self.without_faults(|this| this.when(this.perhaps, f))
    }

    /// Evaluates something, and forgets where it faults.
    pub(crate) fn without_faults<T>(&mut self, f: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        let (path, fault) = (self.path, self.fault);
        let result = f(self);
        (self.path, self.fault) = (path, fault);
        result
    }

    // ---- ints ----

    pub(crate) fn sum(&mut self, a: &Linear, b: &Linear) -> Linear {
        a.plus(b, 1).unwrap_or_else(|| self.circuit.fresh_int())
    }

    pub(crate) fn less(&mut self, a: &Linear, b: &Linear) -> Bit {
        let difference = a.plus(b, -1).and_then(|it| it.plus(&Linear::constant(1), 1));
        match difference {
            Some(difference) => self.circuit.at_most_zero(&difference),
            None => self.circuit.fresh(),
        }
    }

    /// Says at once how some ints can be ordered, where many comparisons are expected. The solver would find out step by step.
    pub(crate) fn order(&mut self, ints: &[Linear]) {
        for a in ints {
            for b in ints.iter().filter(|b| *b != a) {
                let (below, above) = (self.less(a, b), self.less(b, a));
                self.circuit.require_any(&[!below, !above]);
                for c in ints.iter().filter(|c| *c != a && *c != b) {
                    // `a < b && b <= c` and `a <= b && b < c` imply `a < c`.
                    let (result, known) = (self.less(a, c), [self.less(c, b), self.less(b, c)]);
                    self.circuit.require_any(&[!below, known[0], result]);
                    self.circuit.require_any(&[above, !known[1], result]);
                }
            }
        }
    }

    pub(crate) fn equal_ints(&mut self, a: &Linear, b: &Linear) -> Bit {
        if a == b {
            return Bit::TRUE;
        }
        let (less, more) = (self.less(a, b), self.less(b, a));
        self.circuit.and(!less, !more)
    }

    /// The ints that are considered.
    pub(crate) fn ints(&self) -> &[Linear] {
        &self.ints
    }

    /// How many ints are considered, besides those that [`Self::consider_int`] adds.
    pub(crate) fn ints_considered(&self) -> usize {
        self.ints.len() - self.reserved
    }

    /// Requires that an int is among those that are considered, if there is a place for it.
    pub(crate) fn consider_int(&mut self, value: &Linear) {
        if self.places > 0 && !self.ints.contains(value) {
            self.places -= 1;
            let ints = self.ints.clone();
            let same: Vec<Bit> = ints.iter().map(|int| self.equal_ints(int, value)).collect();
            self.circuit.require_any(&same);
        }
    }

    /// The position of an int that is considered.
    pub(crate) fn position_of_int(&self, value: &Linear) -> Option<usize> {
        self.ints.iter().position(|it| it == value)
    }
}
