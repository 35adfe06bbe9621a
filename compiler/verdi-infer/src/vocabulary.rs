//! What a clause can quantify over, and the terms that it then has.

use crate::shape::{Constructor, Form, Shape, Shapes, is_readable};
use crate::term::{Binder, Term};
use crate::threads::is_special_case;
use std::collections::BTreeSet;
use std::rc::Rc;
use verdi_core::Value;
use verdi_hir::hir::{Kind, KindId};
use verdi_logic::Problem;
use verdi_logic::finite::Finite;

/// The most nested collections that a clause looks into.
const NESTING_MAX: usize = 2;

/// Terms that cost more are left out.
const TERM_COST_MAX: u32 = 3;

/// What a [remote](Typed::is_remote) term costs more in a clause with several items. Few runs test a clause about so many nodes.
const REMOTE_COST: u32 = 3;

/// Something that a clause quantifies over: a node, a packet, or an element in one of these or in the rest of the world.
#[derive(Clone, Debug)]
pub(crate) struct Item {
    root: Root,
    /// For each further binder, which of the collections that came with the last one it draws from.
    path: Vec<usize>,
}

#[derive(Clone, Debug)]
enum Root {
    World,
    Node(KindId),
    /// The kinds at its ends, each with whether the message has others there.
    Packet(Rc<Constructor>, [(KindId, bool); 2]),
}

impl Item {
    /// What it adds to the cost of a clause.
    pub(crate) fn cost(&self) -> u32 {
        u32::from(!matches!(self.root, Root::World)) + self.path.len() as u32
    }

    pub(crate) fn is_node(&self) -> bool {
        matches!(self.root, Root::Node(_)) && self.path.is_empty()
    }

    pub(crate) fn is_in_packet(&self) -> bool {
        matches!(self.root, Root::Packet(..))
    }
}

/// A term with what is known of it.
#[derive(Clone)]
pub(crate) struct Typed {
    pub(crate) term: Rc<Term>,
    pub(crate) shape: Rc<Shape>,
    /// What it adds to the cost of a literal.
    pub(crate) cost: u32,
    /// A bit for each item that it depends on.
    pub(crate) items: u8,
    /// Whether it is in the state of a node that an item only names.
    pub(crate) is_remote: bool,
}

impl Typed {
    /// A term of some items that costs nothing.
    fn new(term: Term, shape: &Rc<Shape>, items: u8) -> Self {
        Self { term: Rc::new(term), shape: Rc::clone(shape), cost: 0, items, is_remote: false }
    }

    pub(crate) fn with(&self, term: Term, shape: &Rc<Shape>, cost: u32) -> Self {
        Self { term: Rc::new(term), shape: Rc::clone(shape), cost: self.cost + cost, ..self.clone() }
    }

    /// What a term costs that has this one and another. `None` if they are too far apart.
    pub(crate) fn cost_with(&self, other: &Self) -> Option<u32> {
        let are_apart = self.items != 0 && other.items != 0 && self.items != other.items;
        let remote = if are_apart { u32::from(self.is_remote) + u32::from(other.is_remote) } else { 0 };
        (remote < 2).then_some(self.cost + other.cost + remote)
    }
}

pub(crate) struct Vocabulary<'p> {
    pub(crate) problem: Problem<'p>,
    pub(crate) shapes: &'p Shapes,
    pub(crate) items: Vec<Item>,
    /// For each message that is [seen](Shapes::seen), the kinds that send it and those that get it.
    pub(crate) routes: Vec<[Vec<KindId>; 2]>,
    /// The parameters whose values all runs have.
    known_params: Vec<usize>,
    /// The shape of whether a timer is armed.
    flag: Rc<Shape>,
}

/// Some binders with their terms.
#[derive(Clone, Default)]
pub(crate) struct Context {
    pub(crate) binders: Vec<Binder>,
    pub(crate) terms: Vec<Typed>,
}

impl<'p> Vocabulary<'p> {
    pub(crate) fn new(
        problem: Problem<'p>,
        shapes: &'p Shapes,
        finite: &Finite<'_>,
        known_params: Vec<usize>,
    ) -> Self {
        let kinds = || problem.named_kinds().map(|it| it.0);
        let at_end = |message: usize, end: usize| -> Vec<KindId> {
            kinds().filter(|it| finite.is_routed(message, it.as_u32() as usize)[end]).collect()
        };
        let route = |message: &Rc<Constructor>| match &message.thread {
            Some(thread) => [vec![thread.kind], Vec::from_iter(thread.peer)],
            None if let Some(request) = message.tag.checked_sub(shapes.layout.first_request) => {
                let places = problem.system.written.iter().flat_map(|it| &it.places.0);
                let askers = places
                    .filter(|it| it.call() == Some(request / 2))
                    .map(|it| it.kind)
                    .collect::<BTreeSet<_>>();
                [askers.into_iter().collect(), vec![problem.system.members.calls[request as usize / 2].kind]]
            }
            None => [0, 1].map(|end| at_end(message.tag as usize, end)),
        };
        let routes = Vec::from_iter(shapes.seen.iter().map(route));
        let mut roots = vec![Root::World];
        roots.extend(kinds().filter(|it| problem.system.members.kinds[*it].count.is_some()).map(Root::Node));
        for (message, [from, to]) in shapes.seen.iter().zip(&routes) {
            let to = if message.thread.is_some() && to.is_empty() { from } else { to };
            let ends =
                from.iter().flat_map(|a| to.iter().map(|b| [(*a, from.len() > 1), (*b, to.len() > 1)]));
            roots.extend(ends.map(|ends| Root::Packet(Rc::clone(message), ends)));
        }
        let flag = Shape {
            ty: verdi_hir::hir::Ty::Bool,
            class: crate::flows::SYSTEM,
            uses: Default::default(),
            form: Form::Bool,
        };
        let mut this = Self { problem, shapes, items: Vec::new(), routes, known_params, flag: flag.into() };
        let mut next: Vec<Item> =
            roots.into_iter().map(|root| Item { root, path: Vec::new() }).rev().collect();
        while let Some(item) = next.pop() {
            let collections = this.add_item(&mut this.world(), &item, 1).len();
            let inner = (0..collections).filter(|_| item.path.len() < NESTING_MAX);
            next.extend(
                inner
                    .rev()
                    .map(|at| Item { root: item.root.clone(), path: [&item.path[..], &[at]].concat() }),
            );
            this.items.extend((item.cost() > 0).then_some(item));
        }
        this
    }

    pub(crate) fn kind(&self, kind: KindId) -> &'p Kind {
        &self.problem.system.members.kinds[kind]
    }

    /// Whether some items are some other ones, with at least one [special case](is_special_case) among them.
    pub(crate) fn are_special_cases(&self, special: &[usize], general: &[usize]) -> bool {
        let message = |item: usize| match &self.items[item] {
            Item { root: Root::Packet(message, _), path } if path.is_empty() => Some(message),
            _ => None,
        };
        let fits = |own: usize, other: usize| {
            own == other || message(own).zip(message(other)).is_some_and(|it| is_special_case(it.0, it.1))
        };
        special.len() == general.len()
            && special.iter().any(|own| !general.contains(own))
            && special.iter().all(|own| general.iter().any(|other| fits(*own, *other)))
            && general.iter().all(|other| special.iter().any(|own| fits(*own, *other)))
    }

    /// The kinds that may have several nodes.
    pub(crate) fn groups(&self) -> impl Iterator<Item = KindId> {
        self.problem.named_kinds().filter(|it| it.1.count.is_some()).map(|it| it.0)
    }

    /// The context of some items, by their positions, without entries of maps and lists.
    pub(crate) fn context(&self, items: &[usize]) -> Context {
        let mut context = self.world();
        (0..).zip(items).for_each(|(at, item)| _ = self.add_item(&mut context, &self.items[*item], 1 << at));
        for term in context.terms.iter_mut().filter(|it| it.is_remote && items.len() > 1) {
            term.cost += REMOTE_COST;
        }
        context
    }

    /// The terms that need no binder.
    fn world(&self) -> Context {
        let mut context = Context::default();
        let mut add = |term: Term, shape: &Rc<Shape>, cost: u32| {
            self.add_term(&mut context, Typed { cost, ..Typed::new(term, shape, 0) }, true);
        };
        for (id, kind) in self.problem.named_kinds() {
            match kind.count {
                Some(_) => add(Term::Count(id), &self.shapes.kind(id).count, 0),
                None => add(Term::Single(id), &self.shapes.kind(id).node, 0),
            }
        }
        let is_count = |at: usize| {
            let mut counts = self.problem.system.members.kinds.values().filter_map(|it| it.count.as_ref());
            counts
                .any(|it| matches!(it.body.kind, verdi_hir::hir::ExprKind::Param(own) if own as usize == at))
        };
        self.known_params
            .iter()
            .filter(|at| !is_count(**at))
            .for_each(|at| add(Term::Param(*at), &self.shapes.params[*at], 0));
        let (vars, of_network) = (self.shapes.vars.iter().enumerate(), self.shapes.of_network);
        for ((at, shape), var) in vars.clone().zip(&self.problem.network.vars) {
            if !var.name.contains(verdi_core::HIDDEN) {
                add(Term::NetVar(at), shape, if var.ghost_name().is_some() { 0 } else { 2 });
            }
        }
        let fields_of_monitors = vars.skip(of_network + self.problem.system.members.monitors.len());
        fields_of_monitors.for_each(|(at, shape)| add(Term::NetVar(at), shape, 0));
        context
    }

    /// Adds one more binder for the nodes of a kind.
    pub(crate) fn add_node(&self, context: &mut Context, kind: KindId, items: u8) {
        self.add_item(context, &Item { root: Root::Node(kind), path: Vec::new() }, items);
    }

    /// Returns the collections that came with its last binder.
    fn add_item(&self, context: &mut Context, item: &Item, items: u8) -> Vec<Typed> {
        let (binder, mut first) = (context.binders.len(), context.terms.len());
        let add = |context: &mut Context, term: Term, shape: &Rc<Shape>| {
            self.add_term(context, Typed::new(term, shape, items), true);
        };
        match &item.root {
            Root::World => first = 0,
            Root::Node(kind) => {
                context.binders.push(Binder::Node(*kind));
                add(context, Term::Key(binder), &self.shapes.kind(*kind).node);
            }
            Root::Packet(message, ends) => {
                context.binders.push(Binder::Packet(
                    Rc::clone(message),
                    ends.map(|(kind, is_open)| is_open.then_some(kind)),
                ));
                let ends =
                    &ends[..if message.thread.as_ref().is_some_and(|it| it.peer.is_none()) { 1 } else { 2 }];
                for (end, (kind, _)) in ends.iter().enumerate().filter(|it| self.kind(it.1.0).count.is_some())
                {
                    add(context, Term::End(binder, end, *kind), &self.shapes.kind(*kind).node);
                }
                for (at, (_, shape)) in message.fields.iter().enumerate() {
                    add(context, Term::Part(Rc::new(Term::Body(binder)), Rc::clone(message), at), shape);
                }
            }
        }
        let collections = |terms: &[Typed], items: u8| -> Vec<Typed> {
            let is_own = |it: &&Typed| {
                it.items == items
                    && !it.is_remote
                    && !matches!(*it.term, Term::NetVar(at)
                        if self.problem.network.vars.get(at).is_some_and(|var| var.ghost_name().is_none()))
            };
            terms.iter().filter(is_own).filter(|it| it.shape.collection().is_some()).cloned().collect()
        };
        let mut last =
            collections(&context.terms[first..], if matches!(item.root, Root::World) { 0 } else { items });
        for at in &item.path {
            let (binder, first, whole) = (context.binders.len(), context.terms.len(), &last[*at]);
            let Some(collection) = whole.shape.collection() else { break };
            context.binders.push(Binder::Element(
                Rc::clone(&whole.term),
                collection.is_list,
                collection.value.is_some(),
            ));
            add(context, Term::Key(binder), &collection.key);
            if let Some(shape) = &collection.value {
                add(context, Term::Entry(binder), shape);
            }
            last = collections(&context.terms[first..], items);
        }
        last
    }

    /// Adds a term with its parts. `has_states`: whether the states of the nodes in it are added, too.
    fn add_term(&self, context: &mut Context, typed: Typed, has_states: bool) {
        if typed.cost > TERM_COST_MAX {
            return;
        }
        context.terms.push(typed.clone());
        let whole = || Rc::clone(&typed.term);
        match &typed.shape.form {
            Form::Node(Some(kind)) => {
                if has_states {
                    self.add_state(context, &typed, *kind);
                }
                let index = &self.shapes.kind(*kind).index;
                if self.kind(*kind).count.is_some() && index.uses.is_used {
                    context.terms.push(typed.with(Term::Index(whole(), *kind), index, 0));
                }
            }
            Form::Data(constructors) => {
                for constructor in constructors {
                    for (at, (_, shape)) in constructor.fields.iter().enumerate() {
                        let part = typed.with(Term::Part(whole(), Rc::clone(constructor), at), shape, 0);
                        self.add_term(context, part, has_states && constructor.is_only);
                    }
                }
            }
            Form::Collection(collection) => {
                if collection.is_list || collection.size.uses.is_used {
                    context.terms.push(typed.with(Term::Len(whole()), &collection.size, 0));
                }
                if let Some(element) = collection.value.as_ref().filter(|_| collection.is_list) {
                    self.add_term(context, typed.with(Term::Get(whole(), Term::int(0)), element, 0), false);
                    self.add_term(context, typed.with(Term::Last(whole()), element, 1), false);
                }
            }
            _ => {}
        }
    }

    fn add_state(&self, context: &mut Context, node: &Typed, id: KindId) {
        let (kind, fields) = (self.kind(id), &self.shapes.kind(id).fields);
        if kind.count.is_none() && !matches!(*node.term, Term::Single(_)) {
            return;
        }
        let is_bound = matches!(*node.term, Term::Key(at) if matches!(context.binders[at], Binder::Node(_)));
        let node = Typed { is_remote: kind.count.is_some() && !is_bound, ..node.clone() };
        let state = |at: usize| Term::State(Rc::clone(&node.term), id, at);
        for (at, (shape, _)) in
            fields.iter().zip(kind.fields.values()).enumerate().filter(|it| is_readable(it.1.1))
        {
            self.add_term(context, node.with(state(at), shape, 0), false);
        }
        // A field may hide the clock. Otherwise, that of the node at the end of a packet is as near as the instants in the packet.
        let is_read =
            |clock: &&Rc<Shape>| clock.uses.is_used && kind.fields.values().all(|it| it.name != "now");
        if let Some(shape) = self.shapes.clock.as_ref().filter(is_read) {
            let clock = node.with(Term::Clock(Rc::clone(&node.term)), shape, 0);
            context.terms.push(Typed { is_remote: false, ..clock });
        }
        let timers = &self.problem.system.members.timers;
        let is_plain = |it: &u32| !timers[*it as usize].every && !timers[*it as usize].ends_waits();
        if !kind.timers.is_empty() && kind.timers.iter().all(is_plain) {
            context.terms.push(node.with(state(fields.len()), &self.flag, 1));
        }
    }

    /// Adds what the maps and lists of a context have for its terms, and what those in them have.
    pub(crate) fn add_entries(&self, context: &mut Context) {
        let (keys, mut first) = (context.terms.clone(), 0);
        for _ in 0..NESTING_MAX {
            let wholes = context.terms[std::mem::replace(&mut first, context.terms.len())..].to_vec();
            for (whole, collection) in wholes.iter().filter_map(|it| Some((it, it.shape.collection()?))) {
                let Some(value) = &collection.value else { continue };
                for key in keys_among(&collection.key, &keys) {
                    let is_own = |binder: &Binder| matches!(binder, Binder::Element(of, ..) if Rc::ptr_eq(of, &whole.term));
                    let is_known = matches!(*key.term, Term::Key(at) if is_own(&context.binders[at]))
                        || matches!(&*key.term, Term::Len(of) if Rc::ptr_eq(of, &whole.term));
                    let Some(cost) = whole.cost_with(&key).filter(|_| !is_known) else { continue };
                    let has_default =
                        !collection.is_list && matches!(value.form, Form::Int) && value.uses.is_ordered;
                    let entry = |term: Term, cost: u32| Typed {
                        term: Rc::new(term),
                        shape: Rc::clone(value),
                        cost,
                        items: whole.items | key.items,
                        is_remote: whole.is_remote || key.is_remote,
                    };
                    let get = Term::Get(Rc::clone(&whole.term), Rc::clone(&key.term));
                    self.add_term(
                        context,
                        entry(get, cost + u32::from(has_default || collection.is_list)),
                        false,
                    );
                    if has_default {
                        context
                            .terms
                            .push(entry(Term::GetOrZero(Rc::clone(&whole.term), Rc::clone(&key.term)), cost));
                    }
                }
            }
        }
    }
}

/// The most keys that are put together for a collection.
const KEYS_MAX: usize = 24;

/// The most texts of the code that are looked up in it.
const TEXTS_MAX: usize = 3;

/// The terms that may be looked up in a collection with keys of a shape: some of the given ones, and those that are made of them.
pub(crate) fn keys_among(shape: &Rc<Shape>, terms: &[Typed]) -> Vec<Typed> {
    let fitting =
        |shape: &Shape| terms.iter().filter(|it| shape.takes(&it.shape)).cloned().collect::<Vec<_>>();
    let mut keys = fitting(shape);
    // Applications name what they store.
    let texts = shape.uses.constants.iter().filter(|it| matches!(it, Value::Str(_))).take(TEXTS_MAX);
    keys.extend(texts.map(|text| Typed::new(Term::Constant(text.clone()), shape, 0)));
    let Form::Data(constructors) = &shape.form else { return keys };
    for constructor in constructors.iter().filter(|it| it.is_only || it.fields.is_empty()) {
        let mut rows: Vec<Vec<Typed>> = vec![Vec::new()];
        for choices in constructor.fields.iter().map(|it| fitting(&it.1)) {
            rows = rows
                .iter()
                .flat_map(|row| choices.iter().map(|it| [&row[..], std::slice::from_ref(it)].concat()))
                .collect();
            rows.sort_by_key(|row| row.iter().map(|it| it.cost).sum::<u32>());
            rows.truncate(KEYS_MAX);
        }
        keys.extend(rows.into_iter().map(|row| Typed {
            term: Rc::new(Term::Make(
                Rc::clone(constructor),
                row.iter().map(|it| Rc::clone(&it.term)).collect(),
            )),
            shape: Rc::clone(shape),
            cost: row.iter().map(|it| it.cost).sum::<u32>() + u32::from(row.is_empty()),
            items: row.iter().fold(0, |items, it| items | it.items),
            is_remote: row.iter().any(|it| it.is_remote),
        }));
    }
    keys
}
