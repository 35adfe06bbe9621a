//! Checks across bodies: recursion, reads of the world, reads of network variables, cyclic aliases of systems.

use crate::check::Checker;
use crate::check::body::effects::REQUIREMENT_NOTE;
use crate::check::body::summaries::{BodyId, ContextClass, Effects, NetVarRead};
use crate::check::resolve::owner::Owner;
use crate::hir::{FnId, KindId, NetworkId, ProcId, Subject};
use cranelift_entity::SecondaryMap;
use rustc_hash::{FxHashMap, FxHashSet};
use smol_str::SmolStr;
use verdi_core::ColdSort;
use verdi_diagnostics::{Diagnostic, Span, codes};

impl Checker<'_> {
    pub(crate) fn recursion(&mut self) {
        self.fn_cycles();
        self.proc_cycles();
        self.world_readers();
        self.net_vars_of_checks();
        self.net_vars_of_claims();
    }

    /// The calls of each function.
    fn fn_graph(&self) -> SecondaryMap<FnId, Vec<(FnId, Span)>> {
        let mut graph: SecondaryMap<FnId, Vec<(FnId, Span)>> = SecondaryMap::new();
        for (body_id, effects) in &self.effects.bodies {
            if let BodyId::Fn(id) = body_id {
                graph[*id].extend(effects.calls.iter().map(|call| (call.callee, call.span)));
            }
        }
        graph
    }

    pub(crate) fn fn_cycles(&mut self) {
        let graph = self.fn_graph();
        let nodes: Vec<FnId> = self.program.fns.keys().collect();
        for (path, span) in cycles(&nodes, |id| graph[id].clone()) {
            let names: Vec<SmolStr> = path.iter().map(|id| self.program.fns[*id].name.clone()).collect();
            let Some(first) = path.first().map(|id| self.program.fns[*id].span) else { continue };
            self.recursive(self.noun_of(path[0]), &names, first, span);
        }
    }

    fn proc_cycles(&mut self) {
        type Key = (Owner, KindId, ProcId);
        let calls: FxHashMap<Key, Vec<(Key, Span)>> = self
            .effects
            .procs
            .iter()
            .map(|(key, effects)| {
                let callee = |(span, id): &(Span, ProcId)| ((key.0, key.1, *id), *span);
                (*key, effects.proc_calls.iter().map(callee).collect())
            })
            .collect();
        let nodes: Vec<Key> = self.effects.procs.keys().copied().collect();
        for (path, span) in cycles(&nodes, |key| calls.get(&key).cloned().unwrap_or_default()) {
            let name = |(owner, kind, id): &Key| {
                self.members(*owner).map(|m| m.kinds[*kind].procs[*id].name.clone())
            };
            let names: Vec<SmolStr> = path.iter().filter_map(name).collect();
            let head = |(owner, kind, id): &Key| self.members(*owner).map(|m| m.kinds[*kind].procs[*id].span);
            let Some(first) = path.first().and_then(head) else { continue };
            self.recursive("proc", &names, first, span);
        }
    }

    fn recursive(&mut self, what: &str, names: &[SmolStr], head: Span, span: Span) {
        let Some(first) = names.first() else { return };
        let chain: Vec<String> = names.iter().chain([first]).map(|name| format!("`{name}`")).collect();
        let message = match names {
            [name, ..] if !matches!(what, "function" | "proc") => {
                format!("the {what} `{name}` depends on itself")
            }
            [name] => format!("the {what} `{name}` calls itself"),
            _ => format!("these {what}s call each other: {}", chain.join(" calls ")),
        };
        self.report(
            Diagnostic::error(codes::V0408, head, message).also(span, "this call closes the cycle").note(
                "recursion is not allowed, so that every handler terminates; use a `for` or a comprehension",
            ),
        );
    }

    /// Marks functions that read the world, directly or through others, and returns where each does. A
    /// transformer copies functions with their marks, so this comes before it is applied.
    pub(crate) fn mark_world_readers(&mut self) -> SecondaryMap<FnId, Option<Span>> {
        let mut callers: SecondaryMap<FnId, Vec<FnId>> = SecondaryMap::new();
        let mut readers: Vec<(FnId, Span)> = Vec::new();
        for (body_id, effects) in &self.effects.bodies {
            let BodyId::Fn(id) = body_id else { continue };
            effects.calls.iter().for_each(|call| callers[call.callee].push(*id));
            readers.extend(effects.world.map(|span| (*id, span)));
        }
        let mut why: SecondaryMap<FnId, Option<Span>> = SecondaryMap::new();
        while let Some((id, span)) = readers.pop() {
            if why[id].is_none() {
                why[id] = Some(span);
                self.program.fns[id].reads_world = true;
                readers.extend(callers[id].iter().map(|caller| (*caller, span)));
            }
        }
        why
    }

    /// Reports calls of functions that read the world from code that may not read it.
    fn world_readers(&mut self) {
        let why = self.mark_world_readers();
        let (mut found, mut requirements) = (Vec::new(), Vec::new());
        for (body_id, effects) in &self.effects.bodies {
            let place = match body_id {
                BodyId::Fn(_)
                | BodyId::Property(..)
                | BodyId::CheckCode(_)
                | BodyId::Other(ContextClass::World) => {
                    continue;
                }
                BodyId::Proc(..) | BodyId::Other(ContextClass::Node) => "a node",
                BodyId::Other(ContextClass::Rule) => "a network",
                BodyId::Other(ContextClass::Const) => "an initial value or argument",
                BodyId::Other(ContextClass::Requirement) => {
                    for call in &effects.calls {
                        requirements.extend(why[call.callee].map(|read| (call.span, read, call.callee)));
                    }
                    continue;
                }
            };
            for call in &effects.calls {
                found.extend(why[call.callee].map(|read| (call.span, read, call.callee, place)));
            }
        }
        for (span, read, id, place) in found {
            let message = format!(
                "`{}` reads the state of the world, which {place} cannot see",
                self.program.fns[id].name
            );
            self.report(Diagnostic::error(codes::V0410, span, message).also(read, "it is read here").note(
                "only properties can use such a function: pass what a node knows as arguments instead",
            ));
        }
        for (span, read, id) in requirements {
            let name = &self.program.fns[id].name;
            let message = format!("a requirement cannot call `{name}`, which reads the state of the world");
            self.report(
                Diagnostic::error(codes::V0417, span, message)
                    .also(read, "it is read here")
                    .note(REQUIREMENT_NOTE),
            );
        }
    }

    /// The network variables that properties read, directly or through functions, with the position of the property.
    pub(crate) fn net_vars_of_properties(&self) -> FxHashMap<Owner, Vec<(u32, NetVarRead)>> {
        let fns = self.fn_effects();
        let mut found: FxHashMap<Owner, Vec<(u32, NetVarRead)>> = FxHashMap::default();
        for (body_id, effects) in &self.effects.bodies {
            if let BodyId::Property(owner, at) = *body_id {
                let reads = self.net_vars_of(effects, &fns).into_iter().map(|read| (at, read));
                found.entry(owner).or_default().extend(reads);
            }
        }
        found
    }

    /// The effects of each function.
    fn fn_effects(&self) -> FxHashMap<FnId, &Effects> {
        let bodies = self.effects.bodies.iter();
        bodies
            .filter_map(|(id, effects)| if let BodyId::Fn(id) = id { Some((*id, effects)) } else { None })
            .collect()
    }

    /// The network variables that a body reads, directly or through functions. Each is listed once.
    fn net_vars_of(&self, effects: &Effects, fns: &FxHashMap<FnId, &Effects>) -> Vec<NetVarRead> {
        let mut found: Vec<NetVarRead> = effects.net_vars.clone();
        let mut seen: FxHashSet<FnId> = FxHashSet::default();
        let mut todo: Vec<FnId> = effects.calls.iter().map(|call| call.callee).collect();
        while let Some(id) = todo.pop() {
            if self.program.fns[id].reads_world
                && seen.insert(id)
                && let Some(effects) = fns.get(&id)
            {
                found.extend(effects.net_vars.iter().cloned());
                todo.extend(effects.calls.iter().map(|call| call.callee));
            }
        }
        found.cold_sort_by(|a, b| (&a.name, a.span).cmp(&(&b.name, b.span)));
        found.dedup_by(|a, b| a.name == b.name && a.ty == b.ty);
        found
    }

    /// Reports functions, called by checks and tests, that read a variable which the network does not have.
    fn net_vars_of_checks(&mut self) {
        let fns = self.fn_effects();
        let mut found = Vec::new();
        for (body_id, effects) in &self.effects.bodies {
            let BodyId::CheckCode(network) = body_id else { continue };
            let Some(call) = effects.calls.first() else { continue };
            found.extend(self.net_vars_of(effects, &fns).into_iter().map(|read| (call.span, *network, read)));
        }
        for (span, network, read) in found {
            self.net_var_is_there(span, network, &read, "the function that is called here");
        }
    }

    /// Reports a variable that a network does not have, or has with another type.
    pub(crate) fn net_var_is_there(&mut self, span: Span, network: NetworkId, read: &NetVarRead, what: &str) {
        let network = &self.program.networks[network];
        let var = &read.name;
        let message = match network.vars.iter().find(|known| known.name == *var) {
            Some(known) if known.ty == read.ty => return,
            Some(known) => {
                let (ty, other) = (self.show(&read.ty), self.show(&known.ty));
                format!(
                    "{what} reads `{var}` as a `{ty}`, but in the network `{}` it is a `{other}`",
                    network.name
                )
            }
            None => format!("{what} reads `{var}`, which the network `{}` does not have", network.name),
        };
        self.report(Diagnostic::error(codes::V0516, span, message).also(read.span, "it is read here"));
    }

    /// Reports systems that are aliases of themselves: `system A = B`, `system B = A`.
    pub(crate) fn reject_alias_cycles(&mut self) {
        let ids: Vec<_> = self.program.systems.keys().collect();
        for id in ids {
            let mut path = vec![id];
            let mut subject = self.program.systems[id].alias.as_ref();
            while let Some(inner) = subject {
                subject = match inner {
                    Subject::Transformed(_, inner, _) => Some(inner.as_ref()),
                    Subject::System(next, ..) => {
                        if path.contains(next) {
                            break;
                        }
                        path.push(*next);
                        self.program.systems[*next].alias.as_ref()
                    }
                    Subject::Error => None,
                };
            }
            if subject.is_some() {
                let system = &mut self.program.systems[id];
                system.alias = Some(Subject::Error);
                let (span, name) = (system.span, system.name.clone());
                self.report(Diagnostic::error(
                    codes::V0520,
                    span,
                    format!("the system `{name}` refers to itself"),
                ));
            }
        }
    }
}

/// The cycles that a depth-first search finds, each with the span of the edge that closes it.
pub(crate) fn cycles<N: Copy + Eq + std::hash::Hash>(
    nodes: &[N],
    edges: impl Fn(N) -> Vec<(N, Span)>,
) -> Vec<(Vec<N>, Span)> {
    #[derive(Clone, Copy, PartialEq)]
    enum State {
        OnPath,
        Done,
    }
    let mut state: FxHashMap<N, State> = FxHashMap::default();
    let mut found = Vec::new();
    for &first in nodes {
        if state.contains_key(&first) {
            continue;
        }
        let mut path: Vec<(N, Vec<(N, Span)>)> = vec![(first, edges(first))];
        state.insert(first, State::OnPath);
        while let Some((node, rest)) = path.last_mut() {
            let Some((next, span)) = rest.pop() else {
                state.insert(*node, State::Done);
                path.pop();
                continue;
            };
            match state.get(&next) {
                Some(State::Done) => {}
                Some(State::OnPath) => {
                    let from = path.iter().position(|(on_path, _)| *on_path == next).unwrap_or(0);
                    found.push((path[from..].iter().map(|(on_path, _)| *on_path).collect(), span));
                }
                None => {
                    state.insert(next, State::OnPath);
                    path.push((next, edges(next)));
                }
            }
        }
    }
    found
}
