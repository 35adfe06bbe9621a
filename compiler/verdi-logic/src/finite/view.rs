//! Reads the worlds of a solution.

use super::gates::{Assignment, Gates};
use super::number::Number;
use super::unfold::Unfolder;
use crate::logic::{Sort, Term};
use crate::solver::bit::Bit;
use crate::translate::{Translator, World};
use crate::value::{Part, Value};
use verdi_core::Value as Known;

/// The parts of a world.
#[derive(Clone, Debug)]
pub struct Snapshot<T> {
    /// The parameters of the system.
    pub params: Vec<T>,
    /// By kind, for each node: its fields, and then for each timer of the system whether it is armed. Last comes the clock,
    /// if there are clocks.
    pub nodes: Vec<Vec<Vec<T>>>,
    /// The variables of the network.
    pub vars: Vec<T>,
    /// The packets in flight, with copies.
    pub packets: Vec<T>,
    /// For each node and packet above, whether it may be missing. Empty once the world is known.
    presence: Vec<Bit>,
}

/// A value in a counterexample.
#[derive(Clone, Debug)]
pub struct Seen {
    /// A node is its kind as a constructor, with its index unless it is a single one. A string is its position in
    /// [`Scope::texts`](super::Scope::texts), or a greater int, and a caller is an int. A set is a map. Keys are in any order.
    /// Instants and durations are numbers of [units](crate::Time::unit_us).
    pub value: Known,
    /// Whether the step or the violation depends on it.
    pub matters: bool,
}

/// A value in all solutions.
pub(super) enum View {
    Atom(Sort, Number),
    /// The tag of each constructor, whether it applies, and its fields.
    Data(Vec<(u32, Bit, Vec<View>)>),
    /// The elements, each with whether it is there.
    List(Vec<(Bit, View)>),
    /// The same for pairs of keys and values.
    Table(Vec<(Bit, View)>),
}

impl View {
    fn of(unfolder: &mut Unfolder<'_>, value: &Value) -> Self {
        match value {
            Value::Atom(term) => Self::Atom(term.sort(), unfolder.term(*term)),
            Value::Data(cases) => {
                let case = |case: &crate::value::Case| {
                    let fields = case.fields.iter().map(|it| Self::of(unfolder, it)).collect();
                    (case.tag, unfolder.formula(case.when), fields)
                };
                Self::Data(cases.iter().map(case).collect())
            }
            Value::List(list) => Self::List(Self::elements(unfolder, &[list.by_position()])),
            Value::Table(table) => {
                Self::Table(Self::elements(unfolder, &table.parts(|key, it| Value::tuple([key, it.clone()]))))
            }
        }
    }

    fn elements(unfolder: &mut Unfolder<'_>, parts: &[Part]) -> Vec<(Bit, Self)> {
        let mut elements = Vec::new();
        for Part { variables, guard, element } in parts {
            unfolder.for_each(variables, *guard, &mut |unfolder, exist| {
                let guard = unfolder.formula(*guard);
                let is_there = unfolder.gates.and(exist, guard);
                if is_there != Bit::FALSE {
                    elements.push((is_there, Self::of(unfolder, element)));
                }
            });
        }
        elements
    }

    fn read(&self, gates: &Gates, assignment: &mut Assignment, matters: &mut bool) -> Known {
        let mut holds = |assignment: &mut Assignment, bit: Bit| {
            *matters |= assignment.matters(gates, bit);
            assignment.value(gates, bit)
        };
        match self {
            Self::Atom(sort, number) => {
                number.bits().for_each(|bit| _ = holds(assignment, bit));
                let value = number.read(gates, assignment);
                if *sort == Sort::Bool { Known::Bool(value == 1) } else { Known::Int(value) }
            }
            Self::Data(cases) => match cases.iter().find(|it| holds(assignment, it.1)).or(cases.last()) {
                Some((tag, _, fields)) => {
                    Known::data(*tag, fields.iter().map(|it| it.read(gates, assignment, matters)).collect())
                }
                None => Known::unit(0),
            },
            Self::List(elements) | Self::Table(elements) => {
                let present: Vec<_> = elements.iter().filter(|it| holds(assignment, it.0)).collect();
                let values = present.into_iter().map(|it| it.1.read(gates, assignment, matters));
                let entry = |pair: Known| (pair.fields()[0].clone(), pair.fields()[1].clone());
                match self {
                    Self::List(_) => Known::list(values.collect()),
                    _ => Known::map(values.map(entry).collect()),
                }
            }
        }
    }
}

impl Snapshot<View> {
    pub(super) fn of(unfolder: &mut Unfolder<'_>, translator: &Translator<'_>, world: &World) -> Self {
        let (mut presence, mut nodes) = (Vec::new(), Vec::new());
        for kind in translator.problem.system.members.kinds.keys() {
            let (Part { variables, element, .. }, mut own) = (translator.any_node(kind), Vec::new());
            let state: Vec<Value> = (0..).map_while(|at| world.read(&element.cases()[0], at)).collect();
            unfolder.for_each(&variables, Term::TRUE, &mut |unfolder, exists| {
                presence.push(exists);
                own.push(state.iter().map(|it| View::of(unfolder, it)).collect());
            });
            nodes.push(own);
        }
        let (in_flight, packets): (Vec<Bit>, _) =
            View::elements(unfolder, &world.packets).into_iter().unzip();
        presence.extend(in_flight);
        let [params, vars] = [&translator.params, &world.vars]
            .map(|all| all.iter().map(|it| View::of(unfolder, it)).collect());
        Self { params, nodes, vars, packets, presence }
    }

    pub(super) fn read(&self, gates: &Gates, assignment: &mut Assignment) -> Snapshot<Seen> {
        let mut presence =
            Vec::from_iter(self.presence.iter().map(|it| assignment.value(gates, *it))).into_iter();
        let mut is_there = || presence.next() == Some(true);
        let mut seen = |view: &View| {
            let mut matters = false;
            Seen { value: view.read(gates, assignment, &mut matters), matters }
        };
        let of_kind = |nodes: &Vec<Vec<View>>| {
            nodes.iter().filter(|_| is_there()).map(|state| state.iter().map(&mut seen).collect()).collect()
        };
        Snapshot {
            nodes: self.nodes.iter().map(of_kind).collect(),
            packets: self.packets.iter().filter(|_| is_there()).map(&mut seen).collect(),
            params: self.params.iter().map(&mut seen).collect(),
            vars: self.vars.iter().map(&mut seen).collect(),
            presence: Vec::new(),
        }
    }
}
