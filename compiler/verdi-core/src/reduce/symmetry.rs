//! Which nodes are interchangeable.
//!
//! The nodes of a kind are *interchangeable* if the program cannot distinguish them. That is, for every renaming `π` of
//! them, the first world is its own image, every step from `w` to `w'` has a counterpart from `π(w)` to `π(w')`, and
//! every property and the constraint have the same value in `π(w)` as in `w`. Then a search need only visit one of the
//! worlds that are renamings of each other, and what it finds holds for all of them (Ip and Dill, "Better verification
//! through symmetry", 1996; Clarke, Emerson, Jha and Sistla, 1998). Renamings of several kinds combine.
//! Only the `cases` of a liveness property may change places.
//!
//! The analysis is an abstract interpretation of every function. For each value it only tracks what a renaming does to
//! it (`domain`). Most values are *renamed with the world*. A list of nodes in order, such as quantifiers and `for`
//! draw from, is not: its elements are renamed, but its order is not. Such a *shuffled* list may be counted, turned
//! into a set, or sorted if its elements are no nodes. A loop over it is accepted if its rounds commute. They may send,
//! add up, and collect into a set or into a map by their own keys, and the loop may stop early with a result that is
//! the same whichever round gives it. They may give outputs only if no observer sees their order and,
//! with `deadlock free`, if the order does not decide whether there are any. Every other use of
//! the order is refused, as are a node's `index`, a constant that names a node, and the history.
//! An `index` that only names its node can be replaced by the node beforehand (`names`).
//!
//! A constant that names a node is no obstacle to renamings that leave this node alone. So the analysis of a refused kind can be repeated for
//! the nodes that no constant singles out.
//!
//! Limits on work and size are ignored (fuel, the size of collections and the nesting of values): a call that exceeds
//! one in some world may stay just within it in a renaming of that world. If a loop stops early, a fault in it may
//! occur in one order of the nodes and not in another. Functions that the system runs are refused then. For properties
//! it is a proviso of the group, because there only the property would fault, and no run of the system. Most properties have a
//! `strict` form without provisos.
//!
//! `verdi-explore/src/reduce/symmetry.rs` applies the result in a search, as the `SymmetryStrategy` of its
//! setup says. `verdi-driver/src/check/reductions/` interprets `--symmetry`.

mod analysis;
mod cases;
mod domain;
mod flow;
mod names;
mod operations;
mod renaming;
mod shuffled;
mod strict;
mod transfer;
mod writes;

use super::Reason;
use crate::{
    ColdSort, FuncId, KindId, Lift, LocalId, Observer, ObserverKind, Operand, PacketStore, Program, Span,
    Specification,
};
use analysis::Analysis;
pub use cases::case_arguments;
pub use names::{NameDecoder, may_swap_domains, swappable_domains, with_nodes_for_names};
use renaming::Renaming;
pub use strict::with_strict_properties;
use writes::Writes;

/// Which nodes are interchangeable.
#[derive(Clone, Debug, Default)]
pub struct Symmetry {
    /// The kinds whose nodes are interchangeable, in order. Every combination of renamings within these kinds is sound.
    pub groups: Vec<Group>,
    /// The other kinds with several nodes, in order.
    pub refused: Vec<Refused>,
    /// The positions in [`Program::bounds`] of the bounds that have a counter for each node. These counters are renamed
    /// with the nodes.
    pub counters: Vec<usize>,
}

/// Interchangeable nodes of a kind.
#[derive(Clone, Debug)]
pub struct Group {
    /// The kind.
    pub kind: KindId,
    /// The nodes, at least two.
    pub nodes: Vec<u32>,
    /// Places in properties that may fault in some orders of the nodes and not in others. A reduced search may miss or
    /// find such a fault where a full one does the opposite. Other properties are not affected.
    pub provisos: Vec<Reason>,
    /// The statements that cause them.
    hazards: Vec<Hazard>,
}

/// A statement of a property because of which it may fault in only some orders of the nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Hazard {
    /// A loop that may stop before a round that would fault.
    EarlyExit(Span),
    /// An addition to a sum, and the position of the operand that may be large.
    Term(Span, usize),
}

/// A kind whose nodes the program distinguishes.
#[derive(Clone, Debug)]
pub struct Refused {
    /// The kind.
    pub kind: KindId,
    /// The places that distinguish them, at least one, and each once.
    pub reasons: Vec<Reason>,
    /// Fewer of them, but at least two, which may be interchangeable: the only reasons are constants, and these name all of them or none.
    alike: Option<Vec<u32>>,
}

impl Refused {
    /// Some of the nodes that are interchangeable, if the program only singles out the others. This repeats the analysis.
    pub fn unnamed(&self, program: &Program) -> Option<Group> {
        let (mut nodes, writes) = (self.alike.clone()?, Writes::new(program));
        loop {
            match group_of(program, &writes, &[], self.kind, nodes) {
                Ok(group) => return Some(group),
                Err(refused) => nodes = refused.alike?,
            }
        }
    }
}

impl Symmetry {
    /// The groups that have all nodes of a kind and those that have some, in the order of their kinds. Their renamings combine too.
    pub fn into_all_groups(self, program: &Program) -> Vec<Group> {
        let mut groups = self.groups;
        groups.extend(self.refused.iter().filter_map(|refused| refused.unnamed(program)));
        groups.cold_sort_by_key(|group| group.kind);
        groups
    }

    /// The most nodes that each of these groups can have.
    pub fn sizes_max(&self) -> impl Iterator<Item = usize> + Clone {
        let alike = self.refused.iter().filter_map(|refused| refused.alike.as_ref());
        self.groups.iter().map(|group| &group.nodes).chain(alike).map(Vec::len)
    }

    /// The group of a kind, if its nodes are interchangeable.
    pub fn group(&self, kind: KindId) -> Option<&Group> {
        self.groups.iter().find(|group| group.kind == kind)
    }

    /// The kinds that the check could declare `symmetric` and does not.
    pub fn suggestion(&self, program: &Program) -> Vec<KindId> {
        let declared = |kind: KindId| program.symmetric.iter().any(|(known, _)| *known == kind);
        self.groups.iter().map(|group| group.kind).filter(|kind| !declared(*kind)).collect()
    }

    /// The kinds that the check declares `symmetric` although they are not, with the place of the declaration.
    pub fn unsound(&self, program: &Program) -> Vec<(&Refused, Span)> {
        let refused = |kind: KindId| self.refused.iter().find(|refused| refused.kind == kind);
        program.symmetric.iter().filter_map(|(kind, span)| Some((refused(*kind)?, *span))).collect()
    }
}

/// Finds the kinds of a verified program whose nodes are interchangeable.
pub fn symmetry(program: &Program) -> Symmetry {
    let counters = program.bounds.iter().enumerate().filter(|(_, bound)| bound.per_node);
    let mut symmetry = Symmetry { counters: counters.map(|(at, _)| at).collect(), ..Symmetry::default() };
    let writes = Writes::new(program);
    for (id, kind) in program.kinds.iter().filter(|(_, kind)| kind.nodes.len() > 1) {
        match group_of(program, &writes, &[], id, kind.nodes.iter().map(|node| node.as_u32()).collect()) {
            Ok(group) => symmetry.groups.push(group),
            Err(refused) => symmetry.refused.push(refused),
        }
    }
    symmetry
}

/// The groups of a program for which a step has a counterpart in the subject exactly if its renamings have one.
pub fn symmetry_of_refinement(program: &Program, lift: &Lift, subject: &Program) -> Vec<Group> {
    let state = &program.functions[lift.state];
    let node = Operand::Local(LocalId::from_u32(0));
    // The one node of a machine may have the same state under all renamings.
    let is_invariant = lift.machine
        && !state.body.walk().any(|stmt| stmt.operands().contains(&node))
        && state.result.is_some_and(|ty| !program.types.holds_nodes(ty))
        && subject.network.vars.is_empty();
    let of_subject = symmetry(subject).groups;
    let is_shared = |nodes: &Vec<u32>| {
        is_invariant || !lift.machine && of_subject.iter().any(|group| group.nodes == *nodes)
    };
    let lifts = [(lift.state, false), (lift.packets, subject.network.packets != PacketStore::Fifo)];
    let (writes, kinds) = (Writes::new(program), program.kinds.iter());
    let kinds = kinds.map(|(id, kind)| (id, kind.nodes.iter().map(|node| node.as_u32()).collect::<Vec<_>>()));
    let kinds = kinds.filter(|(_, nodes)| nodes.len() > 1 && is_shared(nodes));
    let groups = kinds.filter_map(|(id, nodes)| group_of(program, &writes, &lifts, id, nodes).ok());
    groups.filter(|group| group.provisos.is_empty()).collect()
}

/// Some nodes of a kind as a group, if they are interchangeable. `more` are further functions that must not distinguish them, each with whether
/// its result is a list whose order does not matter.
fn group_of(
    program: &Program,
    writes: &Writes,
    more: &[(FuncId, bool)],
    kind: KindId,
    nodes: Vec<u32>,
) -> Result<Group, Refused> {
    let mut check =
        ProgramCheck { analysis: Analysis::new(program, writes, kind, &nodes), reasons: Vec::new() };
    more.iter().for_each(|(func, draws)| check.function(*func, *draws));
    check.program();
    let ProgramCheck { analysis: Analysis { provisos, hazards, alike, singled_out, .. }, reasons } = check;
    if reasons.is_empty() {
        return Ok(Group { kind, nodes, provisos: unique(provisos), hazards });
    }
    let may_be_group = singled_out == reasons.len() && (2..nodes.len()).contains(&alike.len());
    Err(Refused { kind, reasons: unique(reasons), alike: may_be_group.then_some(alike) })
}

/// Removes repeated reasons.
fn unique(reasons: Vec<Reason>) -> Vec<Reason> {
    let mut unique: Vec<Reason> = Vec::new();
    for reason in reasons {
        if !unique.contains(&reason) {
            unique.push(reason);
        }
    }
    unique
}

/// The analysis of every function that the machine calls.
struct ProgramCheck<'a> {
    analysis: Analysis<'a>,
    reasons: Vec<Reason>,
}

impl ProgramCheck<'_> {
    fn program(&mut self) {
        let program = self.analysis.program;
        // Until the start, such a field has the first of its values.
        let fields = program.kinds.values().flat_map(|kind| kind.fields.values());
        for field in fields.filter(|field| field.is_chosen && program.types.holds_nodes(field.ty)) {
            let text = "this initial value is chosen among nodes: choose it in `on start` instead";
            self.reasons.push(Reason::new(program.functions[field.init].span, text));
        }
        for kind in program.kinds.values() {
            for field in kind.fields.values() {
                self.function(field.init, false);
            }
            let handlers = [kind.on_start, kind.on_input, kind.on_message, kind.on_timeout, kind.on_reboot];
            for func in handlers.into_iter().flatten() {
                self.function(func, false);
            }
            self.function(kind.inputs, true);
        }
        for var in program.network.vars.values() {
            self.function(var.init, false);
        }
        for rule in program.network.rules.values() {
            for binder in &rule.binders {
                self.function(binder.domain, true);
            }
            for func in rule.guard.into_iter().chain([rule.body]) {
                self.function(func, false);
            }
        }
        for observer in program.observers.values() {
            self.observer(observer);
        }
        self.analysis.lenient = true;
        for property in program.properties.values() {
            self.analysis.takes_arguments = cases::are_permuted(program, property, &self.analysis.renaming);
            property.parts.iter().for_each(|part| self.function(part.func, false));
        }
        self.analysis.takes_arguments = false;
        if let Some(constraint) = program.constraint {
            self.function(constraint, false);
        }
    }

    /// The state of an observer must not depend on which node is which.
    fn observer(&mut self, observer: &Observer) {
        if let ObserverKind::Monitor(monitor) = &observer.kind {
            self.function(monitor.init, false);
            // Searches do not rename the states of observers.
            if self.analysis.program.types.holds_nodes(monitor.state) {
                let text = format!("`{}` remembers nodes by their names", observer.name);
                self.reasons.push(Reason::new(observer.span, text));
            }
        }
        for func in observer.functions() {
            self.function(func, false);
        }
        if observer.specification().is_some_and(|specification| self.operations_name_nodes(specification)) {
            let text = format!("`{}` compares inputs and outputs that name nodes", observer.name);
            self.reasons.push(Reason::new(observer.span, text));
        }
    }

    /// Whether a node may occur in the inputs or outputs of operations.
    fn operations_name_nodes(&self, specification: &Specification) -> bool {
        let program = self.analysis.program;
        let fields = |ty, wanted: &crate::Conversion| {
            let ctors = program.types.as_data(ty).map_or(&[][..], |(_, data)| &data.ctors);
            let operations = ctors.iter().zip(wanted.tags()).filter(|(_, wanted)| wanted.is_some());
            operations.flat_map(|(ctor, _)| ctor.fields.iter().map(|(_, ty)| *ty)).collect::<Vec<_>>()
        };
        let inputs = fields(program.special.input, &specification.inputs);
        let outputs = fields(program.special.output, &specification.outputs);
        inputs.into_iter().chain(outputs).any(|ty| program.types.holds_nodes(ty))
    }

    /// Analyses a function. `draws` says that its result is a list whose order does not matter.
    fn function(&mut self, func: FuncId, draws: bool) {
        self.reasons.extend(self.analysis.root(func, draws).err());
    }
}
