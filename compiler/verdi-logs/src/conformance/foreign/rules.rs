//! The rules for the nodes of one check, and what they make of a line. No world is known here.

use super::line::{Captured, LinePattern, LogLine};
use super::values::is_irrefutable;
use anyhow::anyhow;
use std::cell::Cell;
use std::collections::BTreeSet;
use verdi_core::{FuncId, Program, TyId, Value};
use verdi_diagnostics::{Diagnostic, codes};
use verdi_driver::Error;
use verdi_hir::hir::{Hole, KindId, LineRule, LogRole, LoggedKind, Mapping, Members, Piece};
use verdi_lines::term::Term;
use verdi_machine::Machine;

pub(super) struct Rules<'m> {
    pub(super) kinds: Vec<KindRules<'m>>,
    /// What the logs call each node.
    pub(super) node_names: Vec<String>,
    /// The types and values of [`Mapping::parameters`].
    pub(super) parameters: Vec<(TyId, Value)>,
    /// Whether every input of every node has a rule, whatever its values are.
    pub(super) maps_all_inputs: bool,
    /// The nodes for which another node has `on down`.
    pub(super) watched: BTreeSet<u32>,
}

pub(super) struct KindRules<'m> {
    /// Its nodes, in the order of their indices.
    pub(super) nodes: Vec<u32>,
    pub(super) rules: Vec<Rule<'m>>,
}

pub(super) struct Rule<'m> {
    pub(super) role: LogRole,
    pub(super) source: &'m LineRule,
    line: LinePattern,
    answers: Vec<LinePattern>,
    /// Whether a line has matched it.
    pub(super) is_used: Cell<bool>,
}

/// A rule that a line matches.
pub(super) struct Evidence<'r> {
    pub(super) rule: &'r Rule<'r>,
    /// The position of the answer, if the line matches that of a call.
    pub(super) answer: Option<usize>,
    pub(super) captures: Vec<Captured>,
}

/// What a line says if a node of one kind has written it.
pub(super) struct Reading<'r> {
    /// The nodes that may have written it.
    pub(super) nodes: Vec<u32>,
    /// The name that the line gives its writer.
    pub(super) writer: Option<String>,
    pub(super) step: Option<Evidence<'r>>,
    /// What it says about the last step, and about the state.
    pub(super) claims: Vec<Evidence<'r>>,
}

impl<'m> Rules<'m> {
    pub(super) fn new(
        mapping: &'m Mapping,
        members: &Members,
        machine: &Machine,
        probes: &[FuncId],
    ) -> Result<Self, Error> {
        let program = machine.program();
        let fails = |_| anyhow!("the model has a runtime error at its start; `verdic check` shows it");
        let world = machine.initial_step().1.map_err(fails)?;
        let mut parameters = Vec::new();
        for probe in probes {
            let value = machine.evaluate(&world, *probe, &[]).map_err(fails)?;
            parameters.extend(program.functions[*probe].result.map(|ty| (ty, value)));
        }

        let mut node_names = Vec::from_iter(program.nodes.values().map(|node| node.name.to_string()));
        let mut kinds = Vec::new();
        for logged in &mapping.logs {
            let own = program.nodes.iter().filter(|(_, node)| node.kind.as_u32() == logged.kind.as_u32());
            let nodes = Vec::from_iter(own.map(|(id, _)| id.as_u32()));
            let parameter = |at: usize| Term::of(program, parameters[at].0, &parameters[at].1).text();
            for (node, name) in nodes.iter().zip(written_names(logged, nodes.len(), &parameter)?) {
                node_names[*node as usize] = name;
            }
            kinds.push(KindRules { nodes, rules: logged.rules.iter().map(Rule::new).collect() });
        }

        let is_mapped = |kind: KindId, input: u32| {
            let mut rules = mapping.logs.iter().filter(|it| it.kind == kind).flat_map(|it| &it.rules);
            rules.any(|(role, rule)| {
                *role == LogRole::Input
                    && rule.name == members.inputs[input as usize].name
                    && rule.fields.iter().all(is_irrefutable)
            })
        };
        let maps_all_inputs =
            members.kinds.iter().all(|(id, kind)| kind.inputs.iter().all(|it| is_mapped(id, *it)));
        Ok(Self { kinds, node_names, parameters, maps_all_inputs, watched: watched_nodes(members, program) })
    }

    /// The rules of a node, if it logs.
    pub(super) fn of(&self, node: u32) -> Option<&KindRules<'m>> {
        self.kinds.iter().find(|kind| kind.nodes.contains(&node))
    }

    /// The ways to read a line. There is none if no rule maps it.
    pub(super) fn readings(&self, line: &LogLine) -> anyhow::Result<Vec<Reading<'_>>> {
        let mut readings = Vec::new();
        for kind in &self.kinds {
            readings.extend(kind.reading(line, &self.node_names)?);
        }

        // A name of another kind's node says that the line is not this kind's.
        let is_known = |name: &String| self.node_names.contains(name);
        readings.retain(|it| !it.nodes.is_empty() || !it.writer.as_ref().is_some_and(is_known));
        // The line of a step often shows a state too, which must not excuse a step that is impossible.
        if readings.iter().any(|reading| reading.step.is_some()) {
            readings.retain(|reading| reading.evidence().any(|it| it.rule.role != LogRole::State));
        }
        for evidence in readings.iter().flat_map(Reading::evidence) {
            evidence.rule.is_used.set(true);
        }
        Ok(readings)
    }
}

fn watched_nodes(members: &Members, program: &Program) -> BTreeSet<u32> {
    let mut watched = BTreeSet::new();
    for (watcher, watching) in &program.nodes {
        let Some(kinds) = members.watchers.get(&watching.kind) else { continue };
        let others = program.nodes.iter().filter(|(id, node)| *id != watcher && kinds.contains(&node.kind));
        watched.extend(others.map(|(id, _)| id.as_u32()));
    }
    watched
}

/// The names after `is log`, for so many nodes. There are none if the logs use those of the model.
fn written_names(
    logged: &LoggedKind,
    count: usize,
    parameter: &dyn Fn(usize) -> String,
) -> Result<Vec<String>, Error> {
    let Some((template, span)) = &logged.names else { return Ok(Vec::new()) };
    let filled = |index: usize| -> String {
        let text = |piece: &Piece| match piece {
            Piece::Text(text) => text.clone(),
            Piece::Hole(Hole::Parameter(at)) => parameter(*at),
            Piece::Hole(_) => index.to_string(),
        };
        template.iter().map(text).collect()
    };
    if template.contains(&Piece::Hole(Hole::Index)) {
        return Ok((0..count).map(filled).collect());
    }

    let names = Vec::from_iter(filled(0).split_whitespace().map(str::to_owned));
    if names.len() < count {
        let message = format!("the number of names is {}, but that of the nodes is {count}", names.len());
        let note = "separate the names with spaces, or write one with `{index}`";
        return Err(Diagnostic::error(codes::V0530, *span, message).note(note).into());
    }
    Ok(names)
}

impl<'m> KindRules<'m> {
    pub(super) fn with_role(&self, role: LogRole) -> impl Iterator<Item = &Rule<'m>> {
        self.rules.iter().filter(move |rule| rule.role == role)
    }

    fn has(&self, role: LogRole) -> bool {
        self.with_role(role).next().is_some()
    }

    /// Whether some lines of a rule are steps.
    pub(super) fn maps_step(&self, rule: &Rule<'_>) -> bool {
        match rule.role {
            LogRole::Input | LogRole::Timeout | LogRole::Crash | LogRole::Call => true,
            LogRole::Message if rule.has(&Hole::Sender) || rule.has(&Hole::Receiver) => {
                !rule.has(&Hole::Receiver)
            }
            LogRole::Message => self.has(LogRole::Receives) || !self.has(LogRole::Sends),
            _ => false,
        }
    }

    /// Whether some lines of a rule say that a message was sent.
    pub(super) fn maps_send(&self, rule: &Rule<'_>) -> bool {
        rule.role == LogRole::Message
            && (rule.has(&Hole::Receiver) || self.has(LogRole::Sends) && !rule.has(&Hole::Sender))
    }

    /// The captures of the first rule with a role that a line matches.
    fn first(&self, role: LogRole, line: &LogLine) -> anyhow::Result<Option<Vec<Captured>>> {
        for rule in self.with_role(role) {
            if let Some(captures) = rule.line.captures(line)? {
                rule.is_used.set(true);
                return Ok(Some(captures));
            }
        }
        Ok(None)
    }

    fn reading(&'m self, line: &LogLine, names: &[String]) -> anyhow::Result<Option<Reading<'m>>> {
        let of_lines = self.first(LogRole::Lines, line)?;
        if of_lines.is_none() && self.has(LogRole::Lines) {
            return Ok(None);
        }

        let mut reading = Reading { nodes: self.nodes.clone(), writer: None, step: None, claims: Vec::new() };
        let sends = self.first(LogRole::Sends, line)?;
        let receives = self.first(LogRole::Receives, line)?;
        for rule in &self.rules {
            self.apply(rule, line, [sends.as_deref(), receives.as_deref()], &mut reading)?;
        }

        let own = reading.evidence().flat_map(|it| &it.captures);
        let naming =
            of_lines.iter().flatten().chain(own).filter(|it| matches!(it.hole, Hole::Writer | Hole::Index));
        for Captured { hole, text, .. } in Vec::from_iter(naming.cloned()) {
            let indexed = text.parse().ok().and_then(|at: usize| self.nodes.get(at));
            reading.nodes.retain(|node| match hole {
                Hole::Writer => names[*node as usize] == text,
                _ => indexed == Some(node),
            });
            reading.writer = Some(text);
        }
        Ok(Some(reading).filter(|it| it.step.is_some() || !it.claims.is_empty()))
    }

    /// Adds what one rule makes of a line. Of the rules for steps, outputs, messages and answers, only the
    /// first counts. `sends` and `receives` have the captures of these rules.
    fn apply(
        &self,
        rule: &'m Rule<'m>,
        line: &LogLine,
        [sends, receives]: [Option<&[Captured]>; 2],
        reading: &mut Reading<'m>,
    ) -> anyhow::Result<()> {
        let is_first_claim = reading.claims.iter().all(|it| it.rule.role != rule.role);
        let is_sent = self.maps_send(rule) && (sends.is_some() || rule.has(&Hole::Receiver));
        let (is_step, direction) = match rule.role {
            LogRole::Lines | LogRole::Sends | LogRole::Receives => return Ok(()),
            LogRole::Message if is_sent => (false, sends),
            LogRole::Message if !self.maps_step(rule) => return Ok(()),
            LogRole::Message
                if self.has(LogRole::Receives) && receives.is_none() && !rule.has(&Hole::Sender) =>
            {
                return Ok(());
            }
            LogRole::Message => (true, receives),
            _ => (self.maps_step(rule), None),
        };

        let is_wanted =
            if is_step { reading.step.is_none() } else { is_first_claim || rule.role == LogRole::State };
        if is_wanted && let Some(mut captures) = rule.line.captures(line)? {
            captures.extend_from_slice(direction.unwrap_or_default());
            let evidence = Evidence { rule, answer: None, captures };
            if is_step { reading.step = Some(evidence) } else { reading.claims.push(evidence) }
        }

        // A line that serves one call gives no answer to another.
        let is_other_call =
            |it: &Evidence<'_>| it.rule.role == LogRole::Call && it.rule.source.name != rule.source.name;
        if is_first_claim && !reading.step.as_ref().is_some_and(is_other_call) {
            for (at, answer) in rule.answers.iter().enumerate() {
                if let Some(captures) = answer.captures(line)? {
                    reading.claims.push(Evidence { rule, answer: Some(at), captures });
                    break;
                }
            }
        }
        Ok(())
    }
}

impl<'m> Rule<'m> {
    fn new((role, source): &'m (LogRole, LineRule)) -> Self {
        let answers = source.answers.iter().map(|(_, line)| LinePattern::new(line)).collect();
        Self { role: *role, source, line: LinePattern::new(&source.line), answers, is_used: Cell::new(false) }
    }

    fn has(&self, hole: &Hole) -> bool {
        self.source.line.iter().any(|piece| matches!(piece, Piece::Hole(own) if own == hole))
    }
}

impl<'r> Reading<'r> {
    pub(super) fn evidence(&self) -> impl Iterator<Item = &Evidence<'r>> {
        self.step.iter().chain(&self.claims)
    }
}
