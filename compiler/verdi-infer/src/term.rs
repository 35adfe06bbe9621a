//! Clauses, and their values in a world.

use crate::shape::Constructor;
use crate::world::{Relevance, World};
use std::cmp::Ordering;
use std::rc::Rc;
use verdi_core::Value;
use verdi_hir::hir::KindId;
use verdi_logic::solver::work::Work;

/// After so much work in one world, it asks whether the proof is stopped.
const WORK_OF_POLL: u64 = 300;

/// That some literals are never true together, for any values of some binders.
#[derive(Clone, Debug)]
pub(crate) struct Clause {
    pub(crate) binders: Vec<Binder>,
    pub(crate) literals: Vec<Literal>,
}

/// An atom with a truth value. It is false either way if the atom has no value.
pub(crate) type Literal = (Rc<Term>, bool);

#[derive(Clone, Debug)]
pub(crate) enum Binder {
    Node(KindId),
    /// With a message, and the kinds of its source and destination if the message does not tell.
    Packet(Rc<Constructor>, [Option<KindId>; 2]),
    /// Of a collection: whether it is a list, and whether it has values.
    Element(Rc<Term>, bool, bool),
}

/// A term has no value if a part is read that is not there.
#[derive(Debug)]
pub(crate) enum Term {
    /// By the position of its binder: a node, a packet, an element of a set, a key or a position.
    Key(usize),
    /// What the list or map of this binder has there.
    Entry(usize),
    /// The source or the destination of the packet of a binder.
    End(usize, usize, KindId),
    Body(usize),
    Constant(Value),
    /// In microseconds.
    Duration(i64),
    Param(usize),
    NetVar(usize),
    Single(KindId),
    Count(KindId),
    /// A field of a node. The one after the last says whether a timer is armed.
    State(Rc<Term>, KindId, usize),
    /// The clock of a node.
    Clock(Rc<Term>),
    Index(Rc<Term>, KindId),
    Part(Rc<Term>, Rc<Constructor>, usize),
    Get(Rc<Term>, Rc<Term>),
    GetOrZero(Rc<Term>, Rc<Term>),
    Last(Rc<Term>),
    Len(Rc<Term>),
    /// A value that is only looked up.
    Make(Rc<Constructor>, Vec<Rc<Term>>),
    /// Ints with positive factors, and a constant.
    Sum(Vec<(i64, Rc<Term>)>, i64),
    /// The first instant minus the second.
    Difference(Rc<Term>, Rc<Term>),
    Total(Total),
    /// That a total without a weight is not 0.
    Exists(Total),
    HasAnswer(Answer),
    /// That all literals are true. It always has a value.
    All(Vec<Literal>),
    /// 1 or 0.
    OneIf(Literal),
    /// The copies of the packet of a binder.
    Copies(usize),
    Is(Rc<Term>, Rc<Constructor>),
    Equal(Rc<Term>, Rc<Term>),
    /// That the option from which the first term is read is `Some` of the second.
    IsSome(Rc<Term>, Rc<Term>),
    AtMost(Rc<Term>, Rc<Term>),
    /// That the second int comes after the first and before the third, on a ring. If these are equal, all others do.
    Between([Rc<Term>; 3]),
    /// That a set or map has a key, or a list an element.
    Contains(Rc<Term>, Rc<Term>),
    IsEmpty(Rc<Term>),
}

/// The sum of a weight, or of 1, for the values of one more binder that pass a filter.
#[derive(Clone, Debug)]
pub(crate) struct Total {
    pub(crate) binder: Binder,
    pub(crate) filter: Option<Literal>,
    pub(crate) weight: Option<Rc<Term>>,
    /// A term in the filter without which the total has no value.
    pub(crate) outer: Option<Rc<Term>>,
}

/// An answer of a node to a thread, which passes a filter. It is in flight or has arrived.
#[derive(Debug)]
pub(crate) struct Answer {
    /// The position of the thread's binder.
    pub(crate) thread: usize,
    /// The position of the node's binder.
    pub(crate) node: usize,
    /// One more binder, for the answers to all threads at the same place.
    pub(crate) binder: Binder,
    pub(crate) filter: Option<Literal>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Known<'a> {
    Bool(bool),
    Int(i64),
    Node(u32),
    Other(&'a Value),
}

impl<'a> From<&'a Value> for Known<'a> {
    fn from(value: &'a Value) -> Self {
        match value {
            Value::Bool(truth) => Self::Bool(*truth),
            Value::Int(number) => Self::Int(*number),
            Value::Node(node) => Self::Node(*node),
            other => Self::Other(other),
        }
    }
}

/// A world, and the key and the entry of each binder.
#[derive(Clone)]
pub(crate) struct Binding<'a> {
    pub(crate) world: &'a World,
    pub(crate) values: Vec<[Known<'a>; 2]>,
    /// How many terms were evaluated.
    pub(crate) work: u64,
}

impl<'a> Binding<'a> {
    pub(crate) fn new(world: &'a World) -> Self {
        Self { world, values: Vec::new(), work: 0 }
    }

    /// Whether a test passes for some value of one more binder. Then the binder keeps this value. `copies`: whether each copy of a packet counts.
    pub(crate) fn any(
        &mut self,
        binder: &'a Binder,
        copies: bool,
        test: &mut dyn FnMut(&mut Self) -> bool,
    ) -> bool {
        let mut with = |this: &mut Self, key: Known<'a>, entry: Known<'a>| {
            this.values.push([key, entry]);
            let passes = test(this);
            this.values.truncate(this.values.len() - usize::from(!passes));
            passes
        };
        let world = self.world;
        self.work += 1;
        match binder {
            Binder::Node(kind) => world.nodes(*kind).map(Known::Node).any(|it| with(self, it, it)),
            Binder::Packet(message, ends) => world.packets.iter().enumerate().any(|(at, packet)| {
                let parts = packet.fields();
                parts[2].tag() == message.tag
                    && ends
                        .iter()
                        .zip(parts)
                        .all(|(kind, it)| kind.is_none_or(|kind| world.nodes(kind).contains(&it.as_node())))
                    && (copies || at == 0 || world.packets[at - 1] != *packet)
                    && with(self, packet.into(), packet.into())
            }),
            Binder::Element(collection, ..) => match self.whole(collection) {
                Some(Value::List(all)) => {
                    (0..).zip(all.iter()).any(|(at, it)| with(self, Known::Int(at), it.into()))
                }
                Some(Value::Set(all)) => all.iter().any(|it| with(self, it.into(), it.into())),
                Some(Value::Map(all)) => all.iter().any(|(key, it)| with(self, key.into(), it.into())),
                _ => false,
            },
        }
    }

    /// Whether literals are true for some values of the binders that have none yet. Each literal is tested once so many binders have values.
    pub(crate) fn satisfy(&mut self, binders: &'a [Binder], literals: &[(usize, &'a Literal)]) -> bool {
        let depth = self.values.len();
        literals.iter().all(|(needed, literal)| *needed != depth || self.holds(literal))
            && binders
                .get(depth)
                .is_none_or(|next| self.any(next, false, &mut |it| it.satisfy(binders, literals)))
    }

    pub(crate) fn holds(&mut self, (atom, truth): &'a Literal) -> bool {
        self.value(atom) == Some(Known::Bool(*truth))
    }

    pub(crate) fn int(&mut self, term: &'a Term) -> Option<i64> {
        if let Known::Int(number) = self.value(term)? { Some(number) } else { None }
    }

    fn node(&mut self, term: &'a Term) -> Option<u32> {
        if let Known::Node(node) = self.value(term)? { Some(node) } else { None }
    }

    fn whole(&mut self, term: &'a Term) -> Option<&'a Value> {
        if let Known::Other(value) = self.value(term)? { Some(value) } else { None }
    }

    fn packet(&self, binder: usize) -> Option<&'a Value> {
        if let Known::Other(packet) = self.values[binder][0] { Some(packet) } else { None }
    }

    /// The position of a term among some values, which may be none.
    fn position(
        &mut self,
        key: &'a Term,
        mut values: impl Iterator<Item = &'a Value>,
    ) -> Option<Option<usize>> {
        if let Term::Make(constructor, fields) = key {
            let fields: Vec<Known<'a>> = fields.iter().map(|it| self.value(it)).collect::<Option<_>>()?;
            let is_key = |it: &Value| {
                it.tag() == constructor.tag && it.fields().iter().map(Known::from).eq(fields.iter().copied())
            };
            return Some(values.position(is_key));
        }
        let key = self.value(key)?;
        Some(values.position(|it| key == it.into()))
    }

    /// The option from which a term is read.
    fn option(&mut self, term: &'a Term) -> Option<Option<&'a Value>> {
        Some(match term {
            Term::Part(whole, constructor, at) => {
                Some(self.whole(whole)?).filter(|it| it.tag() == constructor.tag).map(|it| &it.fields()[*at])
            }
            Term::Get(collection, key) | Term::GetOrZero(collection, key) => match self.whole(collection)? {
                Value::Map(all) => self.position(key, all.iter().map(|it| &it.0))?.map(|at| &all[at].1),
                list => usize::try_from(self.int(key)?).ok().and_then(|at| list.as_list().get(at)),
            },
            Term::Last(list) => self.whole(list)?.as_list().last(),
            _ => None,
        })
    }

    pub(crate) fn value(&mut self, term: &'a Term) -> Option<Known<'a>> {
        let world = self.world;
        self.work += 1;
        Some(match term {
            Term::Key(binder) => self.values[*binder][0],
            Term::Entry(binder) => self.values[*binder][1],
            Term::End(binder, end, _) => (&self.packet(*binder)?.fields()[*end]).into(),
            Term::Body(binder) => (&self.packet(*binder)?.fields()[2]).into(),
            Term::Constant(value) => value.into(),
            Term::Duration(us) => Known::Int(*us),
            Term::Param(at) => world.params[*at].as_ref()?.into(),
            Term::NetVar(at) => world.vars.get(*at)?.into(),
            Term::Single(kind) => Known::Node(world.nodes(*kind).start),
            Term::Count(kind) => Known::Int(world.nodes(*kind).len() as i64),
            Term::State(node, _, field) => world.states[self.node(node)? as usize].get(*field)?.into(),
            Term::Clock(node) => world.states[self.node(node)? as usize].last()?.into(),
            Term::Difference(a, b) => Known::Int(self.int(a)?.checked_sub(self.int(b)?)?),
            Term::Index(node, kind) => {
                Known::Int(i64::from(self.node(node)?) - i64::from(world.nodes(*kind).start))
            }
            Term::Part(..) | Term::Get(..) | Term::Last(_) => self.option(term)??.into(),
            Term::GetOrZero(..) => self.option(term)?.map_or(Known::Int(0), Known::from),
            Term::Len(collection) => Known::Int(self.whole(collection)?.size() as i64),
            Term::Make(..) => return None,
            Term::Sum(terms, constant) => {
                Known::Int(terms.iter().try_fold(*constant, |sum, (factor, it)| {
                    sum.checked_add(factor.checked_mul(self.int(it)?)?)
                })?)
            }
            Term::Total(total) => Known::Int(self.total(total)?),
            Term::Exists(total) => Known::Bool(self.total(total)? > 0),
            Term::HasAnswer(answer) => Known::Bool(self.has_answer(answer)),
            Term::All(literals) => Known::Bool(literals.iter().all(|it| self.holds(it))),
            Term::OneIf(literal) => Known::Int(self.holds(literal).into()),
            Term::Copies(binder) => {
                Known::Int(world.packets.iter().filter(|it| Some(*it) == self.packet(*binder)).count() as i64)
            }
            Term::Is(value, constructor) => Known::Bool(self.whole(value)?.tag() == constructor.tag),
            Term::Equal(a, b) => Known::Bool(self.value(a)? == self.value(b)?),
            Term::IsSome(a, b) => Known::Bool(self.option(a)?.map(Known::from) == Some(self.value(b)?)),
            Term::AtMost(a, b) => Known::Bool(self.value(a)?.cmp(&self.value(b)?) != Ordering::Greater),
            Term::Between([a, b, c]) => {
                let (a, b, c) = (self.int(a)?, self.int(b)?, self.int(c)?);
                Known::Bool(if a < c { a < b && b < c } else { a < b || b < c })
            }
            Term::Contains(collection, key) => Known::Bool(match self.whole(collection)? {
                Value::List(all) | Value::Set(all) => self.position(key, all.iter())?.is_some(),
                map => self.position(key, map.as_map().iter().map(|it| &it.0))?.is_some(),
            }),
            Term::IsEmpty(collection) => Known::Bool(self.whole(collection)?.size() == 0),
        })
    }

    fn total(&mut self, Total { binder, filter, weight, outer }: &'a Total) -> Option<i64> {
        if let Some(outer) = outer {
            self.value(outer)?;
        }
        let mut total = 0_i64;
        self.any(binder, true, &mut |this| {
            if filter.iter().all(|it| this.holds(it)) {
                total = total.saturating_add(weight.as_ref().map_or(Some(1), |it| this.int(it)).unwrap_or(0));
            }
            false
        });
        Some(total)
    }

    fn has_answer(&mut self, Answer { thread, node, binder, filter }: &'a Answer) -> bool {
        let own = self.values.len();
        let is_found = self.any(binder, false, &mut |this| {
            let (Some(answer), Some(thread)) = (this.packet(own), this.packet(*thread)) else { return false };
            // The first field of each body is the thread itself.
            Known::from(&answer.fields()[1]) == this.values[*node][0]
                && answer.fields()[2].fields()[0] == thread.fields()[2].fields()[0]
                && filter.iter().all(|it| this.holds(it))
        });
        self.values.truncate(own);
        is_found
    }

    /// Whether a counterexample depends on all fields that a term reads.
    pub(crate) fn matters(&mut self, term: &'a Term, relevance: &Relevance) -> bool {
        match term {
            Term::State(node, _, field) => {
                self.node(node).is_some_and(|it| relevance.states[it as usize][*field])
            }
            Term::Clock(node) => {
                self.node(node).is_some_and(|it| relevance.states[it as usize].last() == Some(&true))
            }
            Term::Total(_) | Term::Exists(_) | Term::HasAnswer(_) => true,
            _ => !term.has_part(&mut |it| !self.matters(it, relevance)),
        }
    }
}

impl Term {
    pub(crate) fn int(number: i64) -> Rc<Self> {
        Rc::new(Self::Constant(Value::Int(number)))
    }

    /// Whether one of the terms directly in it passes a test.
    fn has_part<'a>(&'a self, test: &mut dyn FnMut(&'a Self) -> bool) -> bool {
        match self {
            Self::Key(_) | Self::Entry(_) | Self::End(..) | Self::Body(_) | Self::Copies(_) => false,
            Self::Constant(_) | Self::Param(_) | Self::NetVar(_) | Self::Single(_) | Self::Count(_) => false,
            Self::State(a, ..) | Self::Index(a, _) | Self::Part(a, ..) | Self::Last(a) | Self::Len(a) => {
                test(a)
            }
            Self::Duration(_) => false,
            Self::OneIf((a, _)) | Self::Is(a, _) | Self::IsEmpty(a) | Self::Clock(a) => test(a),
            Self::Difference(a, b) => test(a) || test(b),
            Self::Get(a, b) | Self::GetOrZero(a, b) | Self::Contains(a, b) => test(a) || test(b),
            Self::Equal(a, b) | Self::IsSome(a, b) | Self::AtMost(a, b) => test(a) || test(b),
            Self::Make(_, all) => all.iter().any(|it| test(it)),
            Self::Between(all) => all.iter().any(|it| test(it)),
            Self::Sum(all, _) => all.iter().any(|it| test(&it.1)),
            Self::All(all) => all.iter().any(|it| test(&it.0)),
            Self::HasAnswer(answer) => answer.filter.iter().any(|it| test(&it.0)),
            Self::Total(Total { binder, filter, weight, .. })
            | Self::Exists(Total { binder, filter, weight, .. }) => {
                matches!(binder, Binder::Element(it, ..) if test(it))
                    || filter.iter().map(|it| &it.0).chain(weight).any(|it| test(it))
            }
        }
    }

    /// Whether it reads a part that may not be there.
    pub(crate) fn is_partial(&self) -> bool {
        self.has(&|it| {
            matches!(it, Term::Get(..) | Term::Last(_)) || matches!(it, Term::Part(_, of, _) if !of.is_only)
        })
    }

    /// Whether it, or a term anywhere in it, passes a test.
    pub(crate) fn has(&self, test: &dyn Fn(&Self) -> bool) -> bool {
        test(self) || self.has_part(&mut |it| it.has(test))
    }
}

impl Clause {
    /// The literals, each with the number of binders that it needs.
    pub(crate) fn by_depth(&self) -> Vec<(usize, &Literal)> {
        let reads = |term: &Term, binder: usize| match term {
            Term::Key(at) | Term::Entry(at) | Term::End(at, ..) | Term::Body(at) | Term::Copies(at) => {
                *at == binder
            }
            // Its own binder comes after all others.
            Term::Total(_) | Term::Exists(_) | Term::HasAnswer(_) => true,
            _ => false,
        };
        let depth = |atom: &Term| {
            (0..self.binders.len()).rfind(|at| atom.has(&|it| reads(it, *at))).map_or(0, |at| at + 1)
        };
        self.literals.iter().map(|it| (depth(&it.0), it)).collect()
    }

    pub(crate) fn holds(&self, world: &World) -> bool {
        !Binding::new(world).satisfy(&self.binders, &self.by_depth())
    }

    /// May be `false` if the proof is stopped.
    pub(crate) fn holds_in_all<'w>(
        &self,
        mut worlds: impl Iterator<Item = &'w World>,
        work: &Work<'_>,
    ) -> bool {
        let literals = self.by_depth();
        worlds.all(|world| {
            let mut binding = Binding::new(world);
            let is_false = binding.satisfy(&self.binders, &literals);
            work.add(1 + binding.work / 3);
            !is_false && (binding.work < WORK_OF_POLL || !work.is_stopped())
        })
    }
}
