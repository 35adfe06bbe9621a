//! The rules for the nodes of one check, and what they make of a line. No world is known here.

use super::line::{Captured, LinePattern, LogLine, Unfit};
use super::streams::Home;
use super::values::is_irrefutable;
use anyhow::anyhow;
use std::cell::{Cell, RefCell};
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
    /// What the model calls each node.
    model_names: Vec<String>,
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
    /// Whether such a line has reported an output, a sent message or a field, and which answers were
    /// reported.
    pub(super) has_reported: Cell<bool>,
    pub(super) reported_answers: RefCell<BTreeSet<usize>>,
}

/// What the rules make of a line.
#[derive(Default)]
pub(super) struct Meaning<'r> {
    /// The ways to read it. There is none if no rule maps it.
    pub(super) readings: Vec<Reading<'r>>,
    /// What the rule `key` finds in it.
    pub(super) key: Option<String>,
    /// A rule with placeholders that it nearly matches, and that nothing stands in for.
    pub(super) near_miss: Option<(&'r Rule<'r>, Unfit)>,
}

/// Tries the rules on a line.
struct Trial<'l, 'r> {
    line: &'l LogLine,
    near_misses: Vec<(&'r Rule<'r>, Unfit)>,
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
    /// The position of the kind in [`Rules::kinds`].
    pub(super) kind: usize,
    /// The nodes that may have written it.
    pub(super) nodes: Vec<u32>,
    /// The name that the line gives its writer.
    pub(super) writer: Option<String>,
    pub(super) step: Option<Evidence<'r>>,
    /// What it says about the last step, and about the state.
    pub(super) claims: Vec<Evidence<'r>>,
    /// The parameters that it shows to the rules `lines` and `key`.
    pub(super) parameters: Vec<Captured>,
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

        let model_names = Vec::from_iter(program.nodes.values().map(|node| node.name.to_string()));
        let mut node_names = model_names.clone();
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
        let watched = watched_nodes(members, program);
        Ok(Self { kinds, node_names, model_names, parameters, maps_all_inputs, watched })
    }

    /// The rules of a node, if it logs.
    pub(super) fn of(&self, node: u32) -> Option<&KindRules<'m>> {
        self.kinds.iter().find(|kind| kind.nodes.contains(&node))
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &Rule<'m>> {
        self.kinds.iter().flat_map(|kind| &kind.rules)
    }

    /// The node with a log that the logs or the model call so. Case matters only between two such nodes.
    pub(super) fn logging_node(&self, name: &str) -> Option<u32> {
        let find = |is_same: &dyn Fn(&str) -> bool| {
            let mut nodes = self.kinds.iter().flat_map(|kind| kind.nodes.iter().copied());
            nodes.find(|it| {
                is_same(&self.node_names[*it as usize]) || is_same(&self.model_names[*it as usize])
            })
        };
        find(&|own| own == name).or_else(|| find(&|own| own.eq_ignore_ascii_case(name)))
    }

    pub(super) fn ignores(&self, line: &LogLine) -> anyhow::Result<bool> {
        for rule in self.all().filter(|rule| rule.role == LogRole::Ignore) {
            if rule.line.fit(line)?.is_ok() {
                rule.is_used.set(true);
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether a text has the name of a field that some rule reads, as JSON would.
    pub(super) fn read_field_in(&self, text: &str) -> bool {
        let mut names =
            self.all().filter(|rule| rule.role != LogRole::Ignore).flat_map(|rule| rule.line.field_names());
        names.any(|name| name.split('.').any(|part| text.contains(&format!("\"{part}\""))))
    }

    /// `home` is that of the line's stream.
    pub(super) fn meaning(&self, line: &LogLine, home: Option<Home>) -> anyhow::Result<Meaning<'_>> {
        let trial = &mut Trial { line, near_misses: Vec::new() };
        let mut readings = Vec::new();
        for (at, kind) in self.kinds.iter().enumerate() {
            readings.extend(kind.reading(at, trial, &self.node_names)?);
        }

        // A name of another kind's node says that the line is not this kind's.
        let is_known = |name: &String| self.node_names.contains(name);
        readings.retain(|it| !it.nodes.is_empty() || !it.writer.as_ref().is_some_and(is_known));
        if let Some(home) = home {
            give_to_home(&mut readings, home);
        }
        // The line of a step often shows a state too, which must not excuse a step that is impossible.
        if readings.iter().any(|reading| reading.step.is_some()) {
            readings.retain(|reading| reading.evidence().any(|it| it.rule.role != LogRole::State));
        }

        let mut key = None;
        for reading in &mut readings {
            reading.mark_rules_as_used();
            let captures = self.kinds[reading.kind].first(LogRole::Key, trial)?.unwrap_or_default();
            let parts =
                Vec::from_iter(captures.iter().filter(|it| it.hole == Hole::Key).map(|it| it.text.as_str()));
            key = key.or((!parts.is_empty()).then(|| parts.join(" ")));
            reading
                .parameters
                .extend(captures.into_iter().filter(|it| matches!(it.hole, Hole::Parameter(_))));
        }

        let near_miss =
            trial.near_misses.iter().copied().find(|(rule, _)| !readings.iter().any(|it| it.covers(rule)));
        Ok(Meaning { readings, key, near_miss })
    }
}

/// Lets the node of a stream be the writer, if the line names none.
fn give_to_home(readings: &mut Vec<Reading<'_>>, home: Home) {
    let fits = |reading: &Reading<'_>| reading.writer.is_none() && reading.nodes.contains(&home.node);
    if !home.is_stated && !readings.iter().any(fits) {
        return;
    }

    readings.retain(|reading| reading.writer.is_some() || fits(reading));
    for reading in readings.iter_mut().filter(|reading| reading.writer.is_none()) {
        reading.nodes = vec![home.node];
    }
}

impl<'r> Trial<'_, 'r> {
    /// What the holes of a rule's line match, or those of one of its answers.
    fn captures(
        &mut self,
        rule: &'r Rule<'r>,
        answer: Option<usize>,
    ) -> anyhow::Result<Option<Vec<Captured>>> {
        let (pattern, template) = match answer {
            Some(at) => (&rule.answers[at], &rule.source.answers[at].1),
            None => (&rule.line, &rule.source.line),
        };
        let fit = pattern.fit(self.line)?;
        let is_near = |unfit: &&Unfit| match unfit {
            Unfit::FurtherWords => template.iter().any(|it| matches!(it, Piece::Hole(_))),
            // Not every line of a kind need show its state.
            Unfit::MissingField => rule.role != LogRole::State && !rule.only_selects(),
            Unfit::OtherForm => false,
        };
        self.near_misses.extend(fit.as_ref().err().filter(is_near).map(|unfit| (rule, *unfit)));
        Ok(fit.ok())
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
    fn first(&'m self, role: LogRole, trial: &mut Trial<'_, 'm>) -> anyhow::Result<Option<Vec<Captured>>> {
        for rule in self.with_role(role) {
            if let Some(captures) = trial.captures(rule, None)? {
                rule.is_used.set(true);
                return Ok(Some(captures));
            }
        }
        Ok(None)
    }

    fn reading(
        &'m self,
        kind: usize,
        trial: &mut Trial<'_, 'm>,
        names: &[String],
    ) -> anyhow::Result<Option<Reading<'m>>> {
        let of_lines = self.first(LogRole::Lines, trial)?;
        if of_lines.is_none() && self.has(LogRole::Lines) {
            return Ok(None);
        }

        let is_parameter = |it: &&Captured| matches!(it.hole, Hole::Parameter(_));
        let parameters = of_lines.iter().flatten().filter(is_parameter).cloned().collect();
        let nodes = self.nodes.clone();
        let mut reading = Reading { kind, nodes, writer: None, step: None, claims: Vec::new(), parameters };
        let sends = self.first(LogRole::Sends, trial)?;
        let receives = self.first(LogRole::Receives, trial)?;
        for rule in &self.rules {
            self.apply(rule, trial, [sends.as_deref(), receives.as_deref()], &mut reading)?;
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
        trial: &mut Trial<'_, 'm>,
        [sends, receives]: [Option<&[Captured]>; 2],
        reading: &mut Reading<'m>,
    ) -> anyhow::Result<()> {
        let is_first_claim = reading.claims.iter().all(|it| it.rule.role != rule.role);
        let is_sent = self.maps_send(rule) && (sends.is_some() || rule.has(&Hole::Receiver));
        let (is_step, direction) = match rule.role {
            _ if rule.only_selects() => return Ok(()),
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
        if is_wanted && let Some(mut captures) = trial.captures(rule, None)? {
            captures.extend_from_slice(direction.unwrap_or_default());
            let evidence = Evidence { rule, answer: None, captures };
            if is_step { reading.step = Some(evidence) } else { reading.claims.push(evidence) }
        }

        // A line that serves one call gives no answer to another.
        let is_other_call =
            |it: &Evidence<'_>| it.rule.role == LogRole::Call && it.rule.source.name != rule.source.name;
        if is_first_claim && !reading.step.as_ref().is_some_and(is_other_call) {
            for at in 0..rule.answers.len() {
                if let Some(captures) = trial.captures(rule, Some(at))? {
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
        Self {
            role: *role,
            source,
            line: LinePattern::new(&source.line),
            answers,
            is_used: Cell::new(false),
            has_reported: Cell::new(false),
            reported_answers: RefCell::default(),
        }
    }

    /// Whether a line has reported what it is about, or one of its answers.
    pub(super) fn has_matched(&self, answer: Option<usize>) -> bool {
        answer.map_or(self.has_reported.get(), |at| self.reported_answers.borrow().contains(&at))
    }

    /// Whether it says which lines the other rules see, and nothing about the model.
    fn only_selects(&self) -> bool {
        matches!(
            self.role,
            LogRole::Lines | LogRole::Sends | LogRole::Receives | LogRole::Key | LogRole::Ignore
        )
    }

    pub(super) fn has(&self, hole: &Hole) -> bool {
        self.source.line.iter().any(|piece| matches!(piece, Piece::Hole(own) if own == hole))
    }
}

impl<'r> Reading<'r> {
    pub(super) fn evidence(&self) -> impl Iterator<Item = &Evidence<'r>> {
        self.step.iter().chain(&self.claims)
    }

    /// Whether its step receives a message or a request.
    pub(super) fn is_receipt(&self) -> bool {
        self.step.as_ref().is_some_and(|step| matches!(step.rule.role, LogRole::Message | LogRole::Call))
    }

    fn mark_rules_as_used(&self) {
        self.evidence().for_each(|evidence| evidence.rule.is_used.set(true));
        for Evidence { rule, answer, .. } in &self.claims {
            rule.has_reported.set(true);
            rule.reported_answers.borrow_mut().extend(*answer);
        }
    }

    /// Whether it has what a rule would add to it.
    fn covers(&self, rule: &Rule<'_>) -> bool {
        match rule.role {
            _ if rule.only_selects() => true,
            LogRole::State => self
                .claims
                .iter()
                .any(|it| it.rule.role == rule.role && it.rule.source.name == rule.source.name),
            LogRole::Input | LogRole::Timeout | LogRole::Crash => self.step.is_some(),
            role => self.evidence().any(|it| it.rule.role == role),
        }
    }
}
