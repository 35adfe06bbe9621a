//! The mapping of a `program`, for the nodes of one check: which line is which call, and what to send.

use crate::commit_calls::CommitCalls;
use crate::lines::fill::Filled;
use crate::lines::secrets::Secrets;
use crate::lines::shown::Candidate;
use smol_str::SmolStr;
use std::collections::BTreeMap;
use std::sync::LazyLock;
use verdi_core::Program;
use verdi_hir::hir::{
    self, CtorRef, Hole, KindId, LineRule, LocalId, MappedKind, Mapping, PatternKind, Piece, Protocol, Role,
    System,
};
use verdi_lines::headers::RulePattern;
use verdi_lines::term::Term;
use verdi_lines::{Dialect, Found, Line};

/// The position of a node among all.
pub(crate) type NodeId = usize;

/// The response of a played call whose rule has no answers.
static SUCCESS: LazyLock<Vec<Piece>> = LazyLock::new(|| vec![Piece::Text("200 {}".to_owned())]);

pub(crate) struct Rules {
    pub(crate) nodes: Vec<Node>,
    /// The values of [`Mapping::parameters`].
    parameters: Vec<Term>,
    pub(crate) secrets: Secrets,
}

pub(crate) struct Node {
    pub(crate) name: SmolStr,
    /// Its position in its kind.
    pub(crate) index: u32,
    pub(crate) mapped: MappedKind,
    pub(crate) calls: Vec<Rule>,
    pub(crate) outputs: Vec<Rule>,
    pub(crate) commit_calls: Option<CommitCalls>,
}

/// A rule with its patterns compiled.
pub(crate) struct Rule {
    pub(crate) source: LineRule,
    line: RulePattern,
    answers: Vec<RulePattern>,
}

/// The names that programs have generated, by the name of their variable and the value of the model.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Generated(BTreeMap<(SmolStr, Term), String>);

/// The values of the holes of one rule at one node.
#[derive(Clone)]
pub(crate) struct Scope<'r> {
    rules: &'r Rules,
    node: NodeId,
    variables: Vec<(LocalId, Term)>,
    chosen: Option<Term>,
}

impl Rules {
    pub(crate) fn new(mapping: &Mapping, system: &System, program: &Program, parameters: Vec<Term>) -> Self {
        let node = |info: &verdi_core::NodeInfo| {
            let mapped = mapping.kinds[info.kind.as_u32() as usize].clone();
            let protocol = mapped.role.protocol();
            let compiled = |rules: &[LineRule]| rules.iter().map(|rule| Rule::new(rule, protocol)).collect();
            let calls: Vec<Rule> = compiled(&mapped.calls);
            Node {
                name: info.name.clone(),
                index: info.index,
                commit_calls: CommitCalls::of(system, mapped.kind, &calls),
                calls,
                outputs: compiled(&mapped.outputs),
                mapped,
            }
        };
        let text = |text: std::ffi::OsString| text.to_string_lossy().into_owned();
        let secrets = Secrets::new(std::env::vars_os().map(|(name, value)| (text(name), text(value))));
        let mut rules = Self { nodes: program.nodes.values().map(node).collect(), parameters, secrets };

        let requests = Vec::from_iter(rules.processes().flat_map(|node| rules.requests(node)));
        for value in requests.iter().flat_map(Filled::variables).filter_map(std::env::var_os) {
            rules.secrets.add(&text(value));
        }
        rules
    }

    /// The requests that the driver may send to a process.
    pub(crate) fn requests(&self, node: NodeId) -> Vec<Filled> {
        let mapped = &self.nodes[node].mapped;
        let others = mapped.timeouts.iter().chain(&mapped.states).map(|(_, request)| request);
        let inputs = mapped.inputs.iter().map(|rule| &rule.line);
        let all = mapped.start.iter().chain(&mapped.resets).chain(inputs).chain(others);
        all.map(|request| self.scope(node).fill(request)).collect()
    }

    pub(crate) fn name(&self, node: NodeId) -> &str {
        &self.nodes[node].name
    }

    pub(crate) fn ids(&self) -> std::ops::Range<NodeId> {
        0..self.nodes.len()
    }

    pub(crate) fn processes(&self) -> impl Iterator<Item = NodeId> {
        self.ids().filter(|node| self.nodes[*node].is_process())
    }

    pub(crate) fn first_of_kind(&self, node: NodeId) -> NodeId {
        node - self.nodes[node].index as usize
    }

    pub(crate) fn node_of(&self, kind: KindId, index: u32) -> Option<NodeId> {
        self.nodes.iter().position(|node| node.mapped.kind == kind && node.index == index)
    }

    /// The scope of a text without a pattern.
    pub(crate) fn scope(&self, node: NodeId) -> Scope<'_> {
        Scope { rules: self, node, variables: Vec::new(), chosen: None }
    }

    /// The scope of a rule for a call, an input or an output, if its pattern matches that.
    pub(crate) fn bind(&self, node: NodeId, rule: &LineRule, value: &Term) -> Option<Scope<'_>> {
        let mut scope = self.scope(node);
        (rule.name == value.name() && scope.bind_all(&rule.fields, value.fields())).then_some(scope)
    }

    /// The first of some rules whose pattern matches a value, with its position and its scope.
    pub(crate) fn first_for(
        &self,
        node: NodeId,
        rules: &[LineRule],
        value: &Term,
    ) -> Option<(usize, Scope<'_>)> {
        rules.iter().enumerate().find_map(|(at, rule)| Some((at, self.bind(node, rule, value)?)))
    }
}

impl Node {
    pub(crate) fn is_process(&self) -> bool {
        matches!(self.mapped.role, Role::Process(_))
    }

    pub(crate) fn is_played(&self) -> bool {
        matches!(self.mapped.role, Role::Played)
    }

    pub(crate) fn protocol(&self) -> Protocol {
        self.mapped.role.protocol()
    }

    /// Whether the process is a server of HTTP. A worker need not be one.
    pub(crate) fn listens(&self) -> bool {
        let MappedKind { role, environment, start, inputs, calls, resets, states, timeouts, .. } =
            &self.mapped;
        let Role::Process(command) = role else { return false };
        let mut texts = environment.iter().map(|(_, text)| text).chain([command]);
        let counts = [inputs.len(), calls.len(), resets.len(), states.len(), timeouts.len()];
        texts.any(|text| text.contains(&Piece::Hole(Hole::Port))) || start.is_some() || counts != [0; 5]
    }

    /// Whether the process sends a call by itself again and again, so that it is held until its timer fires.
    pub(crate) fn polls_with(&self, call: &str) -> bool {
        self.mapped.polls.iter().any(|(_, polled)| polled == call)
    }

    /// The command that fires a timer.
    pub(crate) fn command_of(&self, timer: &str) -> Option<&[Piece]> {
        self.mapped.timeouts.iter().find(|(name, _)| name == timer).map(|(_, command)| &command[..])
    }
}

/// The position of the first rule that reads a line. That one counts.
pub(crate) fn first_reading(rules: &[Rule], line: &Line) -> Option<usize> {
    rules.iter().position(|rule| rule.line.reads(line))
}

impl Rule {
    fn new(source: &LineRule, protocol: Protocol) -> Self {
        let (of_requests, of_answers) = match protocol {
            Protocol::Postgres => (Dialect::Sql, Dialect::Rows),
            Protocol::Redis => (Dialect::Plain, Dialect::Reply),
            Protocol::Http => (Dialect::Plain, Dialect::Plain),
        };
        let answers = source.answers.iter().map(|(_, line)| RulePattern::new(line, of_answers)).collect();
        Self { line: RulePattern::new(&source.line, of_requests), answers, source: source.clone() }
    }

    /// Whether a line has the values of a scope of this rule.
    pub(crate) fn fits(&self, scope: &Scope<'_>, line: &Line, generated: &mut Generated) -> bool {
        scope.fits(&self.line, line, generated)
    }

    /// Its pattern for a request, or for an output.
    pub(crate) fn request_pattern(&self) -> Candidate<'_> {
        (&self.line, &self.source.line)
    }

    pub(crate) fn answer_patterns(&self) -> impl Iterator<Item = Candidate<'_>> {
        self.answers.iter().zip(&self.source.answers).map(|(pattern, (_, text))| (pattern, text.as_slice()))
    }

    pub(crate) fn reads_answer(&self, line: &Line) -> bool {
        self.answers.iter().any(|answer| answer.reads(line))
    }

    /// Whether the first answer that reads a line stands for a value of the model.
    pub(crate) fn answer_fits(
        &self,
        scope: &Scope<'_>,
        value: &Term,
        line: &Line,
        generated: &mut Generated,
    ) -> bool {
        let Some(at) = self.answers.iter().position(|answer| answer.reads(line)) else { return false };
        let mut scope = scope.clone();
        scope.bind(&self.source.answers[at].0, value) && scope.fits(&self.answers[at], line, generated)
    }

    /// The response with which a played service gives an answer, and the scope of that.
    pub(crate) fn response<'r>(&self, scope: &Scope<'r>, value: &Term) -> Option<(Scope<'r>, &[Piece])> {
        if self.source.answers.is_empty() {
            return Some((scope.clone(), &*SUCCESS));
        }
        self.source.answers.iter().find_map(|(pattern, line)| {
            let mut scope = scope.clone();
            scope.bind(pattern, value).then_some((scope, &line[..]))
        })
    }

    /// A response for the time in which no model plays the service: the first, with 1 in each hole.
    pub(crate) fn sample_response(&self) -> Filled {
        Filled::new(self.source.answers.first().map_or(&*SUCCESS, |(_, line)| line), |_| Term::Int(1))
    }
}

impl Scope<'_> {
    /// The scope with a value for `{chosen}`.
    pub(crate) fn choosing(self, chosen: Option<Term>) -> Self {
        Self { chosen, ..self }
    }

    fn bind_all(&mut self, patterns: &[hir::Pattern], values: &[Term]) -> bool {
        patterns.iter().zip(values).all(|(pattern, value)| self.bind(pattern, value))
    }

    /// Whether a pattern matches a value. Its variables are added to the scope.
    pub(crate) fn bind(&mut self, pattern: &hir::Pattern, value: &Term) -> bool {
        match (&pattern.kind, value) {
            (PatternKind::Wildcard, _) => true,
            (PatternKind::Bind(local), _) => {
                self.variables.push((*local, value.clone()));
                true
            }
            (PatternKind::Int(own), Term::Int(it)) => own == it,
            (PatternKind::Bool(own), Term::Bool(it)) => own == it,
            (PatternKind::Str(own), Term::Str(it)) => own == it,
            (PatternKind::Ctor(CtorRef::Data(_, tag), fields), Term::Data(data)) => {
                *tag == data.tag && self.bind_all(fields, &data.fields)
            }
            (PatternKind::Tuple(parts), Term::Data(data)) => self.bind_all(parts, &data.fields),
            (PatternKind::List(front, rest), Term::List(items)) => {
                let Some(others) = items.get(front.len()..) else { return false };
                self.variables.extend(rest.flatten().map(|local| (local, Term::List(others.to_vec()))));
                (rest.is_some() || others.is_empty()) && self.bind_all(front, items)
            }
            (PatternKind::Or(alternatives), _) => {
                alternatives.iter().any(|alternative| self.bind(alternative, value))
            }
            _ => false,
        }
    }

    /// The value of a hole. Those for ports and addresses have none here.
    pub(crate) fn value(&self, hole: &Hole) -> Option<Term> {
        match hole {
            // An alternative that has failed may have left a binding before the one that counts.
            Hole::Variable(local) | Hole::Generated(local, _) => {
                self.variables.iter().rfind(|(known, _)| known == local).map(|(_, value)| value.clone())
            }
            Hole::Parameter(at) => Some(self.rules.parameters[*at].clone()),
            Hole::Index => Some(Term::Int(self.rules.nodes[self.node].index.into())),
            Hole::Chosen => self.chosen.clone(),
            Hole::Port | Hole::Address { .. } => None,
            Hole::Writer | Hole::Sender | Hole::Receiver | Hole::Caller | Hole::Key => None,
        }
    }

    fn fits(&self, pattern: &RulePattern, line: &Line, generated: &mut Generated) -> bool {
        let accepts = |hole: &Hole, found: Found<'_>| match (self.value(hole), found) {
            _ if matches!(hole, Hole::Generated(..)) => true,
            (Some(value), Found::Quoted(text)) => value.is_quoted_as(text),
            // `Database` answers with the rows of a statement, of which a server may tell only the number.
            (Some(Term::Map(rows)), Found::Bare(text)) if text == rows.len().to_string() => true,
            (Some(value), Found::Bare(text)) => value.is_spelled(text),
            (None, _) => false,
        };
        let Some(captures) = pattern.captures(line, &accepts) else { return false };
        captures.into_iter().all(|(hole, found)| match (hole, self.value(hole)) {
            (Hole::Generated(_, name), Some(value)) => generated.learn(name, value, found.text()),
            _ => true,
        })
    }

    /// A text of a rule that has no variables.
    pub(crate) fn fill(&self, template: &[Piece]) -> Filled {
        self.fill_naming(template, &mut Generated::default())
    }

    /// A text of the rule. A value without a generated name gets one.
    pub(crate) fn fill_naming(&self, template: &[Piece], generated: &mut Generated) -> Filled {
        Filled::new(template, |hole| {
            let value = self.value(hole).unwrap_or_else(Term::unit);
            if let Hole::Generated(_, name) = hole { generated.name_for(name, value) } else { value }
        })
    }
}

impl Generated {
    /// Notes that a text names a value. Returns whether names are still equal exactly if their values are.
    fn learn(&mut self, variable: &SmolStr, value: Term, text: &str) -> bool {
        let mut known = self.0.iter().filter(|((name, _), _)| name == variable);
        let is_consistent = known.all(|((_, other), name)| (*other == value) == (name == text));
        self.0.entry((variable.clone(), value)).or_insert_with(|| text.to_owned());
        is_consistent
    }

    fn name_for(&mut self, variable: &SmolStr, value: Term) -> Term {
        let own = value.text();
        let name = self.0.entry((variable.clone(), value)).or_insert(own);
        // JSON is to have a number where the program has used one.
        name.parse()
            .ok()
            .filter(|number: &i64| number.to_string() == *name)
            .map_or_else(|| Term::Str(name.clone()), Term::Int)
    }
}
