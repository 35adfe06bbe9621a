//! The system, properties and bounds of a check.

use std::collections::BTreeSet;

use smol_str::SmolStr;
use verdi_syntax::ast::{
    Arg, CheckDecl, Clause, ClauseKind, Expr, ExprKind, Item, MonitorDecl, Name, NodeItem, PropertyDecl,
    PropertyKind, SystemItem,
};

use super::constructors::{data, product};
use super::evaluator::{Access, Evaluator, Namespace};
use super::names::Program;
use super::system::{Network, System};
use super::time::{Clocks, default_step};
use super::value::{ConstructorType, Fields, Outcome, Value, unsupported};
use super::world::World;

/// A property that is evaluated in every world.
pub(super) struct Predicate<'a> {
    pub(super) name: SmolStr,
    /// The layer whose worlds it reads.
    pub(super) layer: usize,
    pub(super) kind: PredicateKind<'a>,
}

#[derive(Clone, Copy)]
pub(super) enum PredicateKind<'a> {
    Invariant(&'a Expr),
    Reaches(&'a Expr),
    /// The position of a monitor.
    Monitor(usize),
    Linearizable,
    /// A property of whole runs, or one that is not supported.
    Other,
}

/// A bound on the firings of a rule.
pub(super) struct Bound<'a> {
    pub(super) rule: &'a str,
    /// The message, input, timer or kind that it counts.
    pub(super) only: Option<&'a str>,
    pub(super) limit: i64,
    pub(super) per_node: bool,
}

/// A check that can be explored.
pub(super) struct CheckModel<'a> {
    pub(super) system: System<'a>,
    pub(super) predicates: Vec<Predicate<'a>>,
    pub(super) bounds: Vec<Bound<'a>>,
    pub(super) depth_max: Option<i64>,
    pub(super) packets_max: Option<i64>,
    pub(super) constraints: Vec<&'a Expr>,
    /// The inputs that `only` names. It is written only where it leaves out others.
    pub(super) only: Option<&'a [Name]>,
    /// Whether `domain` clauses leave out values of inputs.
    pub(super) has_domains: bool,
}

impl<'a> CheckModel<'a> {
    pub(super) fn new(program: &'a Program, check: &'a CheckDecl, row: &Fields) -> Outcome<Self> {
        let mut model = Self {
            only: None,
            system: System::apply(program, row, &check.subject)?,
            predicates: Vec::new(),
            bounds: Vec::new(),
            depth_max: None,
            packets_max: None,
            constraints: Vec::new(),
            has_domains: false,
        };
        let named = |clause: &Clause| {
            matches!(clause.kind, ClauseKind::Holds(_) | ClauseKind::Proves(_) | ClauseKind::Violates(_))
        };
        let mut clauses = Vec::new();
        for clause in &check.clauses {
            if clause.condition.as_ref().map_or(Ok(true), |e| constant(&model.system, e)?.as_bool())? {
                model.clause(program, &clause.kind)?;
                clauses.push(clause);
            }
        }
        if !clauses.iter().copied().any(named) {
            model.add_all();
        }
        for clause in &clauses {
            if let ClauseKind::Clocks(args) = &clause.kind {
                model.system.clocks = Some(clocks(&model.system, check, args)?);
                model.system.network.add_timeouts(program);
            }
        }
        let (domains, callers) = domains(&model.system, &clauses)?;
        model.system.inputs = inputs(&model.system, &domains, model.only, callers)?;
        model.has_domains = !domains.is_empty();
        model.system.records_trace = model.mentions_trace(program);
        Ok(model)
    }

    fn clause(&mut self, program: &'a Program, clause: &'a ClauseKind) -> Outcome<()> {
        match clause {
            ClauseKind::Under(used) => {
                self.system.network = Network::find(program, 0, &self.system.row, used)?
            }
            ClauseKind::Only(inputs) => self.only = Some(inputs),
            ClauseKind::Without(rules) => {
                self.bounds.extend(rules.iter().map(|rule| Bound {
                    rule: &rule.text,
                    only: None,
                    limit: 0,
                    per_node: false,
                }));
            }
            ClauseKind::Bound { what, only, limit, per_node } => {
                let only = only.as_ref().map(|name| name.text.as_str());
                let limit = constant(&self.system, limit)?.as_int()?;
                match what.text.as_str() {
                    "depth" => self.depth_max = Some(limit),
                    "packets" => self.packets_max = Some(limit),
                    rule => self.bounds.push(Bound { rule, only, limit, per_node: *per_node }),
                }
            }
            ClauseKind::Constraint(e) => self.constraints.push(e),
            ClauseKind::Holds(names) | ClauseKind::Proves(names) | ClauseKind::Violates(names) => {
                names.iter().for_each(|name| self.add_named(name));
            }
            ClauseKind::Reaches(name, e) => {
                let kind = if says_settled(e) { PredicateKind::Other } else { PredicateKind::Reaches(e) };
                self.predicates.push(Predicate { name: name.text.clone(), layer: 0, kind });
            }
            ClauseKind::Linearizable(machine) => {
                self.system.machine = Some(Box::new(System::apply(program, &self.system.row, machine)?));
                let kind = PredicateKind::Linearizable;
                self.predicates.push(Predicate { name: "linearizable".into(), layer: 0, kind });
            }
            ClauseKind::Domain(..) | ClauseKind::Clients(_) | ClauseKind::Clocks(_) => {}
            // These clauses change no verdict of a property.
            ClauseKind::Symmetric(_)
            | ClauseKind::Reduce
            | ClauseKind::Refines { .. }
            | ClauseKind::DeadlockFree => {}
            ClauseKind::Ordered(_) | ClauseKind::From { .. } => return unsupported("`ordered` and `from`"),
            ClauseKind::Error => return unsupported("what could not be parsed"),
        }
        Ok(())
    }

    /// The properties of a layer, followed by its monitors.
    fn claims(&self, layer: usize) -> impl Iterator<Item = Claim<'a>> + use<'a> {
        let items = self.system.layers[layer].items;
        let properties = items.iter().filter_map(|item| match item {
            SystemItem::Property(decl) => Some(Claim::Property(decl)),
            _ => None,
        });
        let monitors = items.iter().filter_map(|item| match item {
            SystemItem::Monitor(decl) => Some(Claim::Monitor(decl)),
            _ => None,
        });
        properties.chain(monitors)
    }

    fn add_all(&mut self) {
        for layer in 0..self.system.layers.len() {
            self.claims(layer).for_each(|claim| self.add(layer, claim));
        }
    }

    /// If several layers have a claim with this name, all of them are meant.
    fn add_named(&mut self, name: &Name) {
        for layer in 0..self.system.layers.len() {
            let named = self.claims(layer).filter(|claim| *claim.name() == name.text);
            named.for_each(|claim| self.add(layer, claim));
        }
    }

    fn add(&mut self, layer: usize, claim: Claim<'a>) {
        let kind = match claim {
            Claim::Property(PropertyDecl { kind: PropertyKind::Invariant { body, .. }, .. })
                if !says_settled(body) =>
            {
                PredicateKind::Invariant(body)
            }
            Claim::Property(_) => PredicateKind::Other,
            Claim::Monitor(decl) => {
                self.system.monitors.push((layer, decl));
                PredicateKind::Monitor(self.system.monitors.len() - 1)
            }
        };
        self.predicates.push(Predicate { name: claim.name().clone(), layer, kind });
    }

    /// Whether a property or constraint mentions `trace`, directly or in a function that it calls.
    fn mentions_trace(&self, program: &Program) -> bool {
        let of_predicates = self.predicates.iter().filter_map(|predicate| match predicate.kind {
            PredicateKind::Invariant(e) | PredicateKind::Reaches(e) => Some(e.span),
            _ => None,
        });
        let mut spans: Vec<_> = of_predicates.chain(self.constraints.iter().map(|e| e.span)).collect();
        let file = Evaluator::new(&self.system, World::default(), Namespace::Check(0), Access::Nothing);
        let mut known = BTreeSet::new();
        while let Some(span) = spans.pop() {
            for name in verdi_syntax::names(program.text(span)) {
                let functions = file.items().filter_map(|(_, item)| match item {
                    SystemItem::Fn(decl) if decl.name.text == name => Some(decl.span),
                    _ => None,
                });
                spans.extend(functions.filter(|span| known.insert(*span)));
                if name == "trace" {
                    return true;
                }
            }
        }
        false
    }
}

#[derive(Clone, Copy)]
enum Claim<'a> {
    Property(&'a PropertyDecl),
    Monitor(&'a MonitorDecl),
}

impl<'a> Claim<'a> {
    fn name(self) -> &'a SmolStr {
        match self {
            Self::Property(decl) => &decl.name.text,
            Self::Monitor(decl) => &decl.name.text,
        }
    }
}

/// The checks in the file of the program, without those of its imports.
pub(super) fn checks(program: &Program) -> impl Iterator<Item = &CheckDecl> {
    program.items().iter().filter_map(|item| match item {
        Item::Check(check) => Some(check),
        _ => None,
    })
}

fn constant<'a>(system: &System<'a>, e: &'a Expr) -> Outcome {
    Evaluator::new(system, World::default(), Namespace::Check(0), Access::Nothing).value(e)
}

fn clocks<'a>(system: &System<'a>, check: &CheckDecl, args: &'a [Arg]) -> Outcome<Clocks> {
    let given = |name: &str| {
        let arg = args.iter().find(|arg| arg.label.as_ref().is_some_and(|label| label.text == name));
        arg.map(|arg| constant(system, &arg.value)?.as_int()).transpose()
    };
    Ok(Clocks {
        step: given("tick")?.unwrap_or_else(|| default_step(system.program, check.span)),
        skew: given("skew")?.unwrap_or(0),
        delay: given("delay")?,
        late: given("late")?,
    })
}

/// The values in the `domain` clauses of a check, by input and field.
type Domains<'a> = Vec<(&'a str, &'a str, Vec<Value>)>;

/// The domains and the number of callers.
fn domains<'a>(system: &System<'a>, clauses: &[&'a Clause]) -> Outcome<(Domains<'a>, i64)> {
    let (mut domains, mut callers) = (Vec::new(), 1);
    for clause in clauses {
        match &clause.kind {
            ClauseKind::Domain(input, field, values) => {
                let mut distinct = Vec::new();
                for value in constant(system, values)?.elements()? {
                    if !distinct.contains(&value) {
                        distinct.push(value);
                    }
                }
                domains.push((input.text.as_str(), field.text.as_str(), distinct));
            }
            ClauseKind::Clients(many) => callers = constant(system, many)?.as_int()?,
            _ => {}
        }
    }
    Ok((domains, callers))
}

/// The inputs of each node from every caller, for all layers that declare or wrap it, starting with the innermost.
fn inputs(
    system: &System<'_>,
    domains: &Domains<'_>,
    only: Option<&[Name]>,
    callers: i64,
) -> Outcome<Vec<Vec<Value>>> {
    let mut all = Vec::new();
    for node in 0..system.nodes.len() {
        let mut found = Vec::new();
        for layer in (0..=system.nodes[node].home).rev() {
            let items = system.declaration(layer, node).map_or(&[][..], |decl| &decl.items);
            let [_, of_layer, _] = system.events_of(layer);
            let own = items.iter().filter_map(|item| match item {
                NodeItem::Input(inputs) => Some(inputs),
                _ => None,
            });
            for input in own.flatten() {
                let name = &input.name.text;
                let rank = of_layer.iter().position(|known| known.name.text == *name).unwrap_or(0);
                let evaluator =
                    Evaluator::new(system, World::default(), Namespace::Layer(layer), Access::Nothing);
                let given: Vec<&(&str, &str, Vec<Value>)> =
                    domains.iter().filter(|(of, ..)| of == name).collect();
                if given.iter().any(|(.., values)| values.is_empty())
                    || only.is_some_and(|only| only.iter().all(|it| it.text != *name))
                {
                    continue;
                }
                let fields = input.fields.iter().map(|field| {
                    let given = given.iter().find(|(_, label, _)| *label == field.name.text);
                    given.map_or_else(|| evaluator.values_of(&field.ty), |(.., values)| Ok(values.clone()))
                });
                for row in product(&fields.collect::<Outcome<Vec<_>>>()?) {
                    let body = data(&ConstructorType::Input(layer), (rank, name), &input.fields, row);
                    let from = |caller| Value::Tuple(vec![Value::Caller(caller as usize), body.clone()]);
                    found.extend((0..callers).map(from));
                }
            }
        }
        all.push(found);
    }
    Ok(all)
}

/// Whether a claim is about settled worlds, which no single world decides.
fn says_settled(claim: &Expr) -> bool {
    match &claim.kind {
        ExprKind::Binary(_, _, left, right) => says_settled(left) || says_settled(right),
        ExprKind::Quantifier(_, _, body) => says_settled(body),
        ExprKind::Name(name) => name.text == "settled",
        _ => false,
    }
}
