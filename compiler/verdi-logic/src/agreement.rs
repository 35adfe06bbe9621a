//! Has the solver compare the translation with what an engine has computed. Unlike
//! [`validation`](crate::validation), this is slow and also tries the solver and its lemmas. Only tests use
//! it.

use crate::Problem;
use crate::logic::{Sort, Term, all, any, forall, with_store};
use crate::solver::refutes;
use crate::translate::{Translator, World, first_caller, string};
use crate::value::{List, Part, Table, Type, Value, size};
use verdi_hir::hir::{Code, KindId};

/// The part of the work that one question may take.
const SHARE: f64 = 0.002;

/// A world of an instance. Instants and durations are ints.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sample {
    /// For each node, in the order of their kinds: its fields, and then for each timer of the system whether it is armed.
    /// Last comes the clock, if there are clocks.
    pub states: Vec<Vec<verdi_core::Value>>,
    /// The variables of the network.
    pub vars: Vec<verdi_core::Value>,
    /// The packets in flight, with copies.
    pub packets: Vec<verdi_core::Value>,
}

/// What the translation is asked about.
#[derive(Clone, Copy, Debug)]
pub enum Claim<'c> {
    /// This is the first world.
    Start(&'c Sample),
    /// A step leads from the first world to the second.
    Step(&'c Sample, &'c Sample),
    /// In this world, an invariant is true without a fault, or is not. If it is, the translation may still see a fault.
    Invariant(&'c Sample, &'c Code, bool),
}

/// Whether the translation excludes a claim about an instance with so many nodes of each kind. If the claim is true, it is wrong.
///
/// # Errors
/// As [`prove`](crate::prove).
pub fn excludes(problem: Problem<'_>, counts: &[usize], claim: Claim<'_>) -> Result<bool, &'static str> {
    let problem = Problem { work: &problem.work.afresh(), ..problem };
    with_store(|| {
        let mut translator = Translator::new(problem);
        let before = translator.any_world();
        let instance = Instance::new(&translator, counts);
        let cases: Vec<Term> = match claim {
            Claim::Start(world) => vec![instance.is(&translator.start().after, world)],
            Claim::Invariant(world, code, is_true) => {
                // An engine leaves a quantifier at the element that decides it, even if a later one would fault.
                let (holds, may_fault) = (translator.holds(code, &before), translator.may_fault());
                vec![instance.is_exactly(&before, world) & if is_true { holds | may_fault } else { !holds }]
            }
            Claim::Step(from, to) => {
                let (is_before, steps) = (instance.is_exactly(&before, from), translator.steps(&before));
                steps.iter().map(|step| is_before & step.given & instance.is(&step.after, to)).collect()
            }
        };
        let given = all(translator.requirements.iter().copied()) & instance.facts;
        let is_refuted = |case: Term| {
            problem.work.afresh().with_share(SHARE, |work| refutes(&(given & case).conjuncts(), work))
        };
        cases.into_iter().all(is_refuted)
    })
}

struct Instance {
    nodes: Vec<Value>,
    packet: Type,
    is_set: bool,
    /// That there are exactly these nodes.
    facts: Term,
}

impl Instance {
    fn new(translator: &Translator<'_>, counts: &[usize]) -> Self {
        let (mut nodes, mut facts) = (Vec::new(), Vec::new());
        for (kind, count) in (0..).map(KindId::from_u32).zip(counts) {
            let list = translator.nodes(kind);
            let own: Vec<Value> = (0..*count as i64).map(|at| list.nth(Term::int(at))).collect();
            let Part { variables, element, .. } = translator.any_node(kind);
            facts.extend([
                list.len().equals(Term::int(*count as i64)),
                forall(&variables, any(own.iter().map(|it| it.equals(&element)))),
            ]);
            nodes.extend(own);
        }
        let is_set = translator.problem.network.packets == verdi_core::PacketStore::Set;
        Self { nodes, packet: translator.ty(&verdi_hir::hir::Ty::Packet), is_set, facts: all(facts) }
    }

    /// `ty` has at least the types of the elements of empty collections.
    fn value(&self, value: &verdi_core::Value, ty: &Type) -> Option<Value> {
        use verdi_core::Value as Known;
        let each = |values: &[Known], ty: &Type| {
            values.iter().map(|it| self.value(it, ty)).collect::<Option<Vec<_>>>()
        };
        Some(match (value, ty) {
            (Known::Bool(truth), _) => Term::bool(*truth).into(),
            (Known::Int(number), _) => Term::int(*number).into(),
            (Known::Str(text), _) => string(text),
            (Known::Node(node), _) => self.nodes[*node as usize].clone(),
            (Known::Caller(0), _) => first_caller(),
            (Known::Caller(number), _) => crate::logic::Family::named("caller", &[])
                .0
                .apply(&number.to_string(), &[], first_caller().term().sort())
                .into(),
            (Known::List(elements), Type::List(ty)) => List::of(ty, &each(elements, ty)?).into(),
            (Known::Set(keys), Type::Table(key, _)) => Table::set_of(
                key,
                &each(keys, key)?.into_iter().map(|it| Part::single(Term::TRUE, it)).collect::<Vec<_>>(),
            )
            .into(),
            (Known::Map(entries), Type::Table(key, of)) => {
                let with = |map: Table, (own, value): &(Known, Known)| {
                    Some(map.with(&self.value(own, key)?, Some(&self.value(value, of)?)))
                };
                entries.iter().try_fold(Table::empty(key, of), with)?.into()
            }
            (Known::Data(tag, fields), Type::Data(types)) => Value::data(
                *tag,
                fields
                    .iter()
                    .zip(types.get(tag)?)
                    .map(|(it, ty)| self.value(it, ty))
                    .collect::<Option<_>>()?,
            ),
            _ => return None,
        })
    }

    fn equals(&self, value: &Value, known: &verdi_core::Value) -> Term {
        self.value(known, &value.ty()).map_or(Term::FALSE, |known| value.equals(&known))
    }

    fn has_states(&self, world: &World, sample: &Sample) -> Term {
        let states = self.nodes.iter().zip(&sample.states).flat_map(|(node, state)| {
            (0..).zip(state).map(|(at, known)| {
                world.read(&node.cases()[0], at).map_or(Term::FALSE, |it| self.equals(&it, known))
            })
        });
        all(states.chain(world.vars.iter().zip(&sample.vars).map(|(var, known)| self.equals(var, known))))
    }

    fn packets(&self, sample: &Sample) -> Vec<Value> {
        sample.packets.iter().filter_map(|packet| self.value(packet, &self.packet)).collect()
    }

    /// That a world is a sample.
    fn is(&self, world: &World, sample: &Sample) -> Term {
        let (packets, parts): (_, Vec<Part>) =
            (self.packets(sample), world.packets.iter().map(Part::opened).collect());
        let is_known = |part: &Part| {
            forall(
                &part.variables,
                part.guard.implies(any(packets.iter().map(|it| it.equals(&part.element)))),
            )
        };
        let has_copies = |(packet, known): (&Value, &verdi_core::Value)| {
            let copies =
                size(&parts.iter().map(|part| part.only_if(part.element.equals(packet))).collect::<Vec<_>>());
            let count = Term::int(sample.packets.iter().filter(|it| *it == known).count() as i64);
            if self.is_set { Term::ONE.at_most(copies) } else { copies.equals(count) }
        };
        self.has_states(world, sample)
            & all(parts.iter().map(is_known))
            & all(packets.iter().zip(&sample.packets).map(has_copies))
    }

    /// The same for an arbitrary world, with a name for each copy of a packet.
    fn is_exactly(&self, world: &World, sample: &Sample) -> Term {
        let (mut facts, mut copies) = (vec![self.has_states(world, sample)], Vec::<Term>::new());
        for part in world.packets.iter().map(Part::opened) {
            let sort: Sort = part.variables[0].sort();
            for packet in self.packets(sample) {
                let copy = Type::Atom(sort).unknown("copy", &[]).0.term();
                let Part { guard, element, .. } = part.at(&[copy]);
                facts.push(
                    guard & element.equals(&packet) & !any(copies.iter().map(|other| other.equals(copy))),
                );
                copies.push(copy);
            }
            facts.push(forall(
                &part.variables,
                part.guard.implies(any(copies.iter().map(|it| it.equals(part.variables[0])))),
            ));
        }
        all(facts)
    }
}
