//! The values of a solution, as an engine has them.

use super::{Condition, Example};
use crate::agreement::Sample;
use crate::finite::number::VALUE_MAX;
use crate::finite::unfold::Unfolder;
use crate::logic::{Head, Term};
use crate::solver::bit::Bit;
use crate::translate::{Step, Translator, World, place, string};
use crate::value::{Part, Value};
use rustc_hash::FxHashSet;
use std::collections::BTreeSet;
use verdi_core::Value as Known;
use verdi_hir::hir::{Expr, ExprKind, FiredEvent, PropertyKind, Ty, Variant};
use verdi_hir::lower::substitute;
use verdi_hir::visit::{TreeNode, preorder};

/// The most elements of a list that is read.
const LENGTH_MAX: i64 = 1_000;

/// The constants of some formulas.
pub(super) struct Literals {
    /// Without their signs.
    pub(super) numbers: BTreeSet<i64>,
    /// They are the first values of their sort.
    pub(super) texts: Vec<String>,
}

impl Literals {
    pub(super) fn of(translator: &Translator<'_>, formulas: &[Term]) -> Self {
        let (mut numbers, mut seen, mut next) = (BTreeSet::new(), FxHashSet::default(), formulas.to_vec());
        while let Some(term) = next.pop() {
            if !seen.insert(term) {
                continue;
            }
            let node = term.node();
            next.extend(&node.args);
            match node.head {
                Head::Sum(_, constant) => {
                    numbers.extend(i64::try_from(constant.abs()).ok().filter(|it| *it < VALUE_MAX))
                }
                Head::Apply(symbol) => next.extend(symbol.data().family.summand().map(|it| it.1)),
                _ => {}
            }
        }
        let mut texts = BTreeSet::from([String::new()]);
        for root in expressions(translator) {
            preorder(root, |node| {
                if let TreeNode::Expr(Expr { kind: ExprKind::Str(text), .. }) = node {
                    texts.insert(text.to_string());
                }
            });
        }
        Self { numbers, texts: texts.into_iter().filter(|it| seen.contains(&string(it).term())).collect() }
    }

    /// `None` if it has a value that no engine has.
    pub(super) fn example(
        &self,
        translator: &Translator<'_>,
        condition: &Condition<'_>,
        solved: &mut Unfolder<'_>,
    ) -> Option<Example> {
        let system = translator.problem.system;
        let counts = system.members.kinds.keys().map(|kind| solved.value(translator.nodes(kind).len()));
        let counts: Vec<i64> = counts.collect();
        let mut reader = Reader { translator, counts: &counts, texts: &self.texts, solved };
        let params = translator.params.iter().zip(&system.params);
        let arguments = params.map(|(value, param)| reader.value(value, &param.ty)).collect::<Option<_>>()?;
        let Some(before) = condition.before else {
            return Some(Example { arguments, before: None, trace: Vec::new(), inputs: Vec::new() });
        };
        if translator.has_subject() {
            let inputs = reader.given_inputs(condition.step)?;
            return Some(Example {
                arguments,
                before: Some(reader.world(before)?),
                trace: Vec::new(),
                inputs,
            });
        }

        let (trace, longer) =
            (reader.list(&before.trace, &Ty::Event)?, reader.list(&condition.step.after.trace, &Ty::Event)?);
        let input = |event: &Known| match event {
            Known::Data(0, fields) => Some((fields[1].as_caller(), fields[2].clone())),
            _ => None,
        };
        let inputs = longer.iter().skip(trace.len()).filter_map(input).collect();
        Some(Example { arguments, before: Some(reader.world(before)?), trace, inputs })
    }
}

/// All code that formulas may come from.
fn expressions<'p>(translator: &Translator<'p>) -> Vec<&'p Expr> {
    let crate::Problem { program, system, network, arguments, .. } = translator.problem;
    let mut codes: Vec<_> = program.fns.values().map(|it| &it.code).collect();
    codes.extend(arguments.iter().flatten().copied().chain(&system.members.requires));
    codes.extend(network.vars.iter().map(|it| &it.init));
    codes.extend(&network.resume_guards);
    codes.extend(network.rules.iter().flat_map(|it| it.domains.iter().chain(&it.guards).chain([&it.body])));
    codes.extend(system.members.properties.iter().filter_map(|it| match &it.kind {
        PropertyKind::Invariant { code, .. } => Some(code),
        PropertyKind::Settled { .. } | PropertyKind::LeadsTo(..) | PropertyKind::Eventually(..) => None,
    }));
    let mut guards = Vec::new();
    for monitor in &system.members.monitors {
        codes.extend(
            monitor.fields.values().map(|it| &it.init).chain(monitor.handlers.iter().map(|it| &it.code)),
        );
        guards.extend(monitor.handlers.iter().flat_map(|it| &it.guard));
    }
    for kind in system.members.kinds.values() {
        codes.extend(kind.fields.values().map(|it| &it.init).chain(kind.procs.values().map(|it| &it.code)));
        codes.extend(kind.handlers.iter().map(|it| &it.code));
        guards.extend(kind.handlers.iter().flat_map(|it| &it.guard));
    }
    codes.into_iter().map(|it| &it.body).chain(guards).collect()
}

struct Reader<'r, 'p, 'w> {
    translator: &'r Translator<'p>,
    /// The number of nodes of each kind.
    counts: &'r [i64],
    texts: &'r [String],
    solved: &'r mut Unfolder<'w>,
}

impl Reader<'_, '_, '_> {
    fn world(&mut self, world: &World) -> Option<Sample> {
        let (problem, mut states) = (self.translator.problem, Vec::new());
        let members = &problem.system.members;
        for ((id, kind), count) in members.kinds.iter().zip(self.counts) {
            for index in 0..*count {
                let node = self.translator.nodes(id).nth(Term::int(index));
                let types =
                    kind.fields.values().map(|it| &it.ty).chain(members.timers.iter().map(|_| &Ty::Bool));
                let types = types.chain(problem.time.clocks.map(|_| &Ty::Time));
                let state =
                    (0..).zip(types).map(|(at, ty)| self.value(&world.read(&node.cases()[0], at)?, ty));
                states.push(state.collect::<Option<_>>()?);
            }
        }
        let vars = world.vars.iter().zip(problem.variables());
        let vars = vars.map(|(value, var)| self.value(value, &var.ty)).collect::<Option<_>>()?;
        Some(Sample { states, vars, packets: self.packets(world)? })
    }

    /// The packets of an arbitrary world, in the order of their places if the formulas have these.
    fn packets(&mut self, world: &World) -> Option<Vec<Known>> {
        if !self.translator.has_packet_order() {
            return self.elements(&world.packets, &Ty::Packet);
        }

        let with_place = |part: &Part| Part {
            element: Value::tuple([place(part.variables[0]).into(), part.element.clone()]),
            ..part.clone()
        };
        let parts = Vec::from_iter(world.packets.iter().map(with_place));
        let mut placed = self.elements(&parts, &Ty::Tuple(vec![Ty::Int, Ty::Packet]))?;
        placed.sort();
        Some(placed.iter().map(|it| it.fields()[1].clone()).collect())
    }

    /// The inputs that a step gives to a transformer around any subject, which keeps no history.
    fn given_inputs(&mut self, step: &Step) -> Option<Vec<(u32, Known)>> {
        let mut inputs = Vec::new();
        for event in step.notes.events.iter().filter(|it| it.what == FiredEvent::Input) {
            if self.solved.value(event.when) == 1 {
                inputs.push((0, self.value(&event.values[1], &Ty::Input)?));
            }
        }
        Some(inputs)
    }

    fn value(&mut self, value: &Value, ty: &Ty) -> Option<Known> {
        Some(match (value, ty) {
            (Value::Atom(term), Ty::Bool) => Known::Bool(self.solved.value(*term) == 1),
            (Value::Atom(term), Ty::Int | Ty::Time | Ty::Duration) => Known::Int(self.solved.value(*term)),
            (Value::Atom(term), Ty::Caller) => Known::Caller(self.solved.value(*term) as u32),
            (Value::Atom(term), Ty::Str) => {
                let others = ('a'..='z').map(String::from).filter(|it| !self.texts.contains(it));
                Known::text(&self.texts.iter().cloned().chain(others).nth(self.solved.value(*term) as usize)?)
            }
            (Value::List(_), Ty::List(element)) => Known::list(self.list(value, element)?),
            (Value::Table(table), Ty::Set(key)) => Known::set(self.elements(&table.keys(), key)?),
            (Value::Table(table), Ty::Map(..)) => {
                let entries = table.parts(|key, value| Value::tuple([key, value.clone()]));
                let entries = self.elements(&entries, &Ty::Tuple(ty.parts().cloned().collect()))?;
                Known::map(
                    entries.iter().map(|it| (it.fields()[0].clone(), it.fields()[1].clone())).collect(),
                )
            }
            (Value::Data(cases), _) => {
                let case = cases.iter().find(|case| self.solved.value(case.when) == 1)?;
                if matches!(ty, Ty::Node | Ty::Kind(..)) {
                    let index = case.fields.first().map_or(0, |id| self.solved.value(id.term()));
                    let first: i64 = self.counts[..case.tag as usize].iter().sum();
                    return Some(Known::Node((first + index) as u32));
                }
                let fields = case.fields.iter().zip(self.field_types(ty, case.tag as usize)?);
                Known::data(case.tag, fields.map(|(it, ty)| self.value(it, &ty)).collect::<Option<_>>()?)
            }
            _ => return None,
        })
    }

    fn list(&mut self, value: &Value, element: &Ty) -> Option<Vec<Known>> {
        let list = value.list();
        let len = Some(self.solved.value(list.len())).filter(|len| *len <= LENGTH_MAX)?;
        (0..len).map(|at| self.value(&list.nth(Term::int(at)), element)).collect()
    }

    fn elements(&mut self, parts: &[Part], ty: &Ty) -> Option<Vec<Known>> {
        let Self { translator, counts, texts, .. } = *self;
        let mut elements = Vec::new();
        for Part { variables, guard, element } in parts {
            self.solved.for_each(variables, *guard, &mut |solved, exist| {
                if exist == Bit::TRUE && solved.value(*guard) == 1 {
                    elements.push(Reader { translator, counts, texts, solved }.value(element, ty));
                }
            });
        }
        elements.into_iter().collect()
    }

    fn field_types(&self, ty: &Ty, tag: usize) -> Option<Vec<Ty>> {
        let (program, members) = (self.translator.problem.program, &self.translator.problem.system.members);
        let of = |variants: &[Variant]| -> Option<Vec<Ty>> {
            Some(variants.get(tag)?.fields.iter().map(|it| it.1.clone()).collect())
        };
        match ty {
            Ty::Tuple(fields) => Some(fields.clone()),
            Ty::Data(id, args) => {
                let args = program.types[*id].params.iter().copied().zip(args.iter().cloned()).collect();
                Some(of(&program.types[*id].ctors)?.iter().map(|it| substitute(it, &args)).collect())
            }
            Ty::Message => of(&members.messages),
            Ty::Input => of(&members.inputs),
            Ty::Output => of(&members.outputs),
            Ty::Timer => Some(Vec::new()),
            Ty::Packet => Some(vec![Ty::Node, Ty::Node, Ty::Message]),
            Ty::Invocation => Some(vec![Ty::Caller, Ty::Input]),
            Ty::Event => Some(vec![Ty::Node, Ty::Caller, if tag == 0 { Ty::Input } else { Ty::Output }]),
            _ => None,
        }
    }
}
