//! `program` items: their nodes, and the rules that map lines of text to calls, inputs and outputs.
//!
//! A `program` leaves nothing in Core. `check/items/template.rs` checks the names in braces. `verdi-lines`
//! and `verdi-wire/src/rules.rs` match real lines against the rules, and `verdi-wire/src/lines/` writes
//! values into requests.

mod logs;

use super::template::Setting;
use crate::check::Checker;
use crate::check::body::build::{make, unit};
use crate::check::body::summaries::BodyId;
use crate::check::body::taint::Taint;
use crate::check::body::{BodyChecker, Context, Env};
use crate::check::resolve::owner::Owner;
use crate::check::resolve::suggest::{did_you_mean, listed};
use crate::editor::OfferKind;
use crate::elaborate;
use crate::hir::{
    Code, ExprKind, KindId, LineRule, MappedKind, Mapping, Pattern, PatternKind, Piece, Protocol, Role,
    Subject, SystemId, Template, Ty, Variant,
};
use indexmap::IndexMap;
use smol_str::SmolStr;
use verdi_core::ColdSort;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{self, MappingRuleKind as Rule};

/// The word after `is` for nodes that write logs.
const LOG: &str = "log";

impl Checker<'_> {
    /// Checks the `program` items of the files that the user has named. Calls must still be as they are written.
    pub(crate) fn mappings(&mut self) {
        let mut titles = IndexMap::new();
        for (module, decl) in std::mem::take(&mut self.declared.programs) {
            if self.sources[module].root {
                self.title(&mut titles, &decl.title);
                let mapping = self.mapping(module, decl);
                self.program.mappings.extend(mapping);
            }
        }
    }

    fn mapping(&mut self, module: usize, decl: &ast::ProgramDecl) -> Option<Mapping> {
        let system = self.modelled_system(module, &decl.subject)?;
        let before = self.diagnostics.len();
        let mut parameters = Vec::new();
        let mut kinds = Vec::new();
        let mut logs = Vec::new();
        let mut places: IndexMap<KindId, Span> = IndexMap::new();
        for node in decl.nodes.iter().flatten() {
            let Some(kind) = self.mapped_kind(system, &node.kind) else { continue };
            if let Some(first) = places.insert(kind, node.kind.span) {
                let report = Diagnostic::error(codes::V0530, node.kind.span, "this node is mapped twice");
                self.report(report.also(first, "first mapped here"));
            }
            let env = Env::new(module, Owner::System(system), Context::Const);
            let checker = NodeChecker { checker: self, env, system, kind, parameters: &mut parameters };
            match &node.role {
                ast::NodeRole::Is(role, names) if role.text == LOG => {
                    logs.push(checker.logged_node(names.as_ref(), &node.rules));
                }
                _ => kinds.extend(checker.node(node)),
            }
        }

        if !logs.is_empty() && !kinds.is_empty() {
            let message = "this program has both logs and nodes that `drive` runs";
            let note = "write one program for each; in that for logs, leave out the nodes that log nothing";
            self.report(Diagnostic::error(codes::V0530, decl.title.1, message).note(note));
        }

        let all = self.program.systems[system].members.kinds.iter();
        let missing: Vec<SmolStr> =
            all.filter(|(kind, _)| !places.contains_key(kind)).map(|(_, kind)| kind.name.clone()).collect();
        let is_sound = self.diagnostics.len() == before && decl.nodes.iter().all(Option::is_some);
        if let Some(first) = missing.first().filter(|_| is_sound && logs.is_empty()) {
            let message =
                format!("this program has no mapping for {}", listed(missing.iter().map(SmolStr::as_str)));
            let note = format!(
                "write `node {first} runs \"command\" {{ … }}` for a process, `node {first} is postgres \"5432\" {{ … }}` \
                 for a server, or `node {first} is http {{ … }}` to let the model play it"
            );
            self.report(Diagnostic::error(codes::V0530, decl.title.1, message).note(note));
        }
        kinds.cold_sort_by_key(|mapped| mapped.kind);
        Some(Mapping { title: decl.title.0.clone(), span: decl.span, system, kinds, logs, parameters })
    }

    fn modelled_system(&mut self, module: usize, name: &ast::Name) -> Option<SystemId> {
        self.offer_systems(name, module);
        let found = self.visible(module).find_map(|it| it.systems.get(&name.text).copied());
        let Some(declared) = found.filter(|id| !self.is_library_node(*id)) else {
            self.unknown_system(module, name);
            return None;
        };
        self.refer(name.span, self.program.systems[declared].span);
        let resolved = elaborate::resolve(&self.program, &Subject::System(declared, Vec::new(), Vec::new()));
        if resolved.is_none() && !matches!(self.program.systems[declared].alias, Some(Subject::Error)) {
            let report = Diagnostic::error(
                codes::V0530,
                name.span,
                "a transformed system cannot be the model of a program",
            );
            self.report(report.note("its nodes exchange messages, and only calls are seen on the wire"));
        }
        resolved.map(|(system, _)| system)
    }

    fn mapped_kind(&mut self, system: SystemId, name: &ast::Name) -> Option<KindId> {
        let kinds = self.program.systems[system].members.kinds.values();
        let known: Vec<_> = kinds.map(|kind| (kind.name.clone(), kind.span)).collect();
        let owner = format!("`{}`", self.program.systems[system].name);
        let at = self.one_of(name, &known, OfferKind::NodeKind, &owner)?;
        Some(KindId::from_u32(at as u32))
    }

    /// The position of a name among those that `owner` declares; reports if it has none.
    fn one_of(
        &mut self,
        name: &ast::Name,
        known: &[(SmolStr, Span)],
        kind: OfferKind,
        owner: &str,
    ) -> Option<usize> {
        self.offer_declared(name, kind, known);
        if let Some(at) = known.iter().position(|(text, _)| *text == name.text) {
            self.refer(name.span, known[at].1);
            return Some(at);
        }
        let (code, noun) = match kind {
            OfferKind::NodeKind => (codes::V0518, "kind of node"),
            OfferKind::Call => (codes::V0420, "call"),
            OfferKind::Timer => (codes::V0212, "timer"),
            OfferKind::Input => (codes::V0405, "input"),
            OfferKind::Output => (codes::V0405, "output"),
            OfferKind::Message => (codes::V0405, "message"),
            _ => (codes::V0207, "field"),
        };
        let names = || known.iter().map(|(text, _)| text.as_str());
        let report = Diagnostic::error(code, name.span, format!("{owner} has no {noun} `{}`", name.text));
        let report = did_you_mean(report, name.span, &name.text, names());
        self.report(if known.is_empty() {
            report
        } else {
            report.note(format!("it has {}", listed(names())))
        });
        None
    }
}

/// What `verdic` does with a text.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Use {
    /// It compares lines with it, or sends it to a server that does not speak HTTP.
    Free,
    /// It sends it as an HTTP request.
    Request,
    /// It sends it as an HTTP response.
    Response,
}

impl Use {
    /// That of the texts which are sent to a node.
    fn towards(role: &Role) -> Self {
        if role.protocol() == Protocol::Http { Self::Request } else { Self::Free }
    }
}

/// Checks the rules for one kind of node.
struct NodeChecker<'c, 'a> {
    checker: &'c mut Checker<'a>,
    env: Env,
    system: SystemId,
    kind: KindId,
    parameters: &'c mut Vec<Code>,
}

impl NodeChecker<'_, '_> {
    fn node(mut self, node: &ast::MappedNode) -> Option<MappedKind> {
        let mut mapped = MappedKind {
            kind: self.kind,
            role: self.role(&node.role)?,
            environment: Vec::new(),
            start: None,
            resets: Vec::new(),
            inputs: Vec::new(),
            outputs: Vec::new(),
            calls: Vec::new(),
            states: Vec::new(),
            timeouts: Vec::new(),
            polls: Vec::new(),
        };
        let mut once: IndexMap<String, Span> = IndexMap::new();
        for rule in &node.rules {
            if let Some(subject) = single_subject(&rule.kind)
                && let Some(first) = once.insert(subject.clone(), rule.span)
            {
                let report = Diagnostic::error(codes::V0530, rule.span, format!("`{subject}` has two rules"));
                self.checker.report(report.also(first, "the first is here"));
            }
            match misfit(&rule.kind, &mapped.role) {
                Some(message) => self.checker.report(Diagnostic::error(codes::V0530, rule.span, message)),
                None => self.rule(rule, &mut mapped),
            }
        }
        if !self.checker.has_errors() {
            self.report_hidden_rules(&mapped);
        }
        Some(mapped)
    }

    /// Warns of each rule of a server whose request an earlier rule matches in the same way.
    fn report_hidden_rules(&mut self, mapped: &MappedKind) {
        let text =
            |piece: &Piece| if let Piece::Text(text) = piece { text.to_lowercase() } else { "{}".to_owned() };
        let mut first: IndexMap<String, &LineRule> = IndexMap::new();
        for rule in mapped.calls.iter().filter(|_| matches!(mapped.role, Role::Server(..))) {
            let earlier = *first.entry(rule.line.iter().map(text).collect()).or_insert(rule);
            if earlier.span != rule.span {
                let warning = Diagnostic::warning(codes::V0604, rule.span, "this rule never matches")
                    .also(earlier.span, "this one has the same pattern, and the first counts")
                    .note(format!("a statement is one call: make `{}` in both places", earlier.name));
                self.checker.report(warning);
            }
        }
    }

    fn role(&mut self, role: &ast::NodeRole) -> Option<Role> {
        let (name, address) = match role {
            ast::NodeRole::Runs(command) => {
                return Some(Role::Process(self.text(command, Setting::Process, Use::Free)));
            }
            ast::NodeRole::Is(name, address) => (name, address),
        };
        let names = [&Protocol::NAMES.map(|(name, _)| name)[..], &[LOG]].concat();
        self.checker.offer_words(name, &names);
        let protocol = Protocol::NAMES.iter().find(|(known, _)| name.text == *known).map(|(_, it)| *it);
        let report = match (protocol, address) {
            (Some(protocol), Some(address)) => {
                return Some(Role::Server(
                    protocol,
                    address.strings.iter().map(|(text, _)| text.as_str()).collect(),
                ));
            }
            (Some(Protocol::Http), None) => return Some(Role::Played),
            (Some(protocol), None) => {
                let port = if protocol == Protocol::Postgres { "5432" } else { "6379" };
                let report = Diagnostic::error(
                    codes::V0530,
                    name.span,
                    "the model can only play a service that speaks HTTP",
                );
                report.fix(
                    "give the port or address of a real server",
                    name.span.after(),
                    format!(" \"{port}\""),
                )
            }
            (None, _) => {
                let report = Diagnostic::error(
                    codes::V0530,
                    name.span,
                    format!("there is no protocol `{}`", name.text),
                );
                did_you_mean(report, name.span, &name.text, names.iter().copied())
                    .note(format!("there are {}", listed(names.iter().copied())))
            }
        };
        self.checker.report(report);
        None
    }

    fn rule(&mut self, rule: &ast::MappingRule, mapped: &mut MappedKind) {
        let sent = Use::towards(&mapped.role);
        match &rule.kind {
            Rule::Env(name, text) => {
                mapped.environment.push((name.text.clone(), self.text(text, Setting::Process, Use::Free)));
            }
            Rule::Start(text) => mapped.start = Some(self.text(text, Setting::Line, sent)),
            Rule::Reset(text) => mapped.resets.push(self.text(text, Setting::Line, sent)),
            Rule::Input(input) => mapped.inputs.extend(self.line_rule(
                rule.span,
                OfferKind::Input,
                input,
                &[],
                [sent; 2],
                Setting::Line,
            )),
            Rule::Output(output) => {
                mapped.outputs.extend(self.line_rule(
                    rule.span,
                    OfferKind::Output,
                    output,
                    &[],
                    [Use::Free; 2],
                    Setting::Line,
                ));
            }
            Rule::Call(request, answers) => {
                let answered = if matches!(mapped.role, Role::Played) { Use::Response } else { Use::Free };
                mapped.calls.extend(self.line_rule(
                    rule.span,
                    OfferKind::Call,
                    request,
                    answers,
                    [Use::Free, answered],
                    Setting::Line,
                ));
            }
            Rule::State(field, query) => {
                self.field(field);
                mapped.states.push((field.text.clone(), self.text(query, Setting::Line, sent)));
            }
            Rule::Timeout(timer, command) => {
                self.timer(timer);
                mapped.timeouts.push((timer.text.clone(), self.text(command, Setting::Timer, sent)));
            }
            Rule::Poll(timer, call) => {
                self.timer(timer);
                let system = &self.checker.program.systems[self.system];
                let calls = system.members.calls.iter().map(|it| (it.request.name.clone(), it.request.span));
                let owner = format!("`{}`", system.name);
                self.checker.one_of(call, &Vec::from_iter(calls), OfferKind::Call, &owner);
                mapped.polls.push((timer.text.clone(), call.text.clone()));
            }
            // These are for logs, and were reported.
            Rule::Message(_) | Rule::Crash(_) | Rule::Lines(_) | Rule::Receives(_) | Rule::Sends(_) => {}
            Rule::Key(_) | Rule::Ignore(_) | Rule::Error => {}
        }
    }

    fn own(&mut self, name: &ast::Name, known: &[(SmolStr, Span)], kind: OfferKind) -> Option<usize> {
        let owner = format!("`{}`", self.checker.program.systems[self.system].members.kinds[self.kind].name);
        self.checker.one_of(name, known, kind, &owner)
    }

    fn field(&mut self, name: &ast::Name) {
        let fields = &self.checker.program.systems[self.system].members.kinds[self.kind].fields;
        let known: Vec<_> = fields.values().map(|field| (field.name.clone(), field.span)).collect();
        let shown: Vec<_> = fields
            .values()
            .filter(|field| !field.role.is_hidden())
            .map(|field| (field.name.clone(), field.span))
            .collect();
        self.own(name, &shown, OfferKind::Field);
        let at = known.iter().position(|(known, _)| *known == name.text);
        self.checker.used.fields.extend(at.map(|at| (self.env.owner, self.kind, at as u32)));
    }

    fn timer(&mut self, name: &ast::Name) {
        let members = &self.checker.program.systems[self.system].members;
        let names = members.kinds[self.kind].timers.iter().map(|at| &members.timers[*at as usize].name);
        let place =
            |name: &str| self.checker.timer_span(self.env.owner, Some(self.kind), name).unwrap_or_default();
        let known: Vec<_> = names.map(|name| (name.clone(), place(name))).collect();
        if matches!(&*name.text, "within" | "sleep") && !known.iter().any(|(known, _)| *known == name.text) {
            let report = Diagnostic::error(codes::V0530, name.span, format!("`{}` needs no rule", name.text));
            return self.checker.report(
                report.note(
                    "a real process does its own sleeping, and `--timeouts` controls how its waits end",
                ),
            );
        }
        self.own(name, &known, OfferKind::Timer);
    }

    fn text(&mut self, text: &ast::Text, setting: Setting, used: Use) -> Template {
        BodyChecker::new(self.checker, self.env.clone()).used_template(text, setting, used, self.parameters)
    }

    /// The calls, inputs or outputs of the node, each with the type of its answer.
    fn declared(&self, what: OfferKind) -> Vec<(Variant, Ty)> {
        let members = &self.checker.program.systems[self.system].members;
        let kind = &members.kinds[self.kind];
        let among =
            |all: &[Variant], own: &[u32]| own.iter().map(|at| (all[*at as usize].clone(), unit())).collect();
        match what {
            OfferKind::Input => among(&members.inputs, &kind.inputs),
            OfferKind::Output => among(&members.outputs, &kind.outputs),
            OfferKind::Message => members.messages.iter().map(|it| (it.clone(), unit())).collect(),
            _ => {
                let calls = members.calls.iter().filter(|call| call.kind == self.kind);
                calls.map(|call| (call.request.clone(), call.result.clone().unwrap_or_else(unit))).collect()
            }
        }
    }

    /// `uses` has that of the rule's own line, and that of its answers.
    fn line_rule(
        &mut self,
        span: Span,
        what: OfferKind,
        head: &ast::Correspondence,
        answers: &[ast::Correspondence],
        uses: [Use; 2],
        setting: Setting,
    ) -> Option<LineRule> {
        let declared = self.declared(what);
        let known: Vec<_> = declared.iter().map(|(it, _)| (it.name.clone(), it.span)).collect();
        let name = match &head.pattern.kind {
            ast::PatternKind::Constructor { qualifier: None, name, .. } | ast::PatternKind::Bind(name) => {
                name
            }
            ast::PatternKind::Error => return None,
            _ => {
                let names = listed(known.iter().map(|(name, _)| name.as_str()));
                let report = Diagnostic::error(
                    codes::V0530,
                    head.pattern.span,
                    "this rule must name the event that it maps",
                );
                self.checker.report(if known.is_empty() {
                    report
                } else {
                    report.note(format!("write one of {names}"))
                });
                return None;
            }
        };
        let (variant, result) = &declared[self.own(name, &known, what)?];
        let mut body = BodyChecker::new(self.checker, self.env.clone());
        let fields = body.field_patterns(&head.pattern, variant)?;
        let line = body.used_template(&head.text, setting, uses[0], self.parameters);
        let answer = |answer: &ast::Correspondence| {
            body.scoped(|body| {
                let pattern = body.bind_pattern(&answer.pattern, result, Taint::default());
                (pattern, body.used_template(&answer.text, setting, uses[1], self.parameters))
            })
        };
        let answers = answers.iter().map(answer).collect();
        // A variable may stand in a pattern just to name a field.
        for local in body.locals.keys() {
            body.info[local].exempt = true;
        }
        body.finish(
            BodyId::Other(Context::Const.class()),
            Vec::new(),
            make(span, unit(), ExprKind::Tuple(Vec::new())),
        );
        Some(LineRule { span, name: name.text.clone(), fields, line, answers })
    }
}

impl BodyChecker<'_, '_> {
    /// A pattern for each field of a call, input or output. Without parentheses, it takes any values.
    fn field_patterns(&mut self, pattern: &ast::Pattern, variant: &Variant) -> Option<Vec<Pattern>> {
        let span = pattern.span;
        let (args, has_rest) = match &pattern.kind {
            ast::PatternKind::Constructor { args: Some(args), rest, .. } => (&args[..], *rest),
            _ => (&[][..], true),
        };
        let mut parts = vec![ast::Pattern { span, kind: ast::PatternKind::Wildcard }; variant.fields.len()];
        let mut fits = has_rest || args.len() == parts.len() || args.iter().any(|arg| arg.label.is_some());
        for (position, arg) in args.iter().enumerate() {
            let labelled = |label: &ast::Name| {
                self.checker.refer_to_label(label.span, variant.span, &label.text);
                variant.fields.iter().position(|(name, _)| *name == label.text)
            };
            match arg.label.as_ref().map_or(Some(position), labelled).and_then(|at| parts.get_mut(at)) {
                Some(part) => *part = arg.pattern.clone(),
                None => fits = false,
            }
        }
        if !fits {
            let names: Vec<&str> = variant.fields.iter().map(|(name, _)| name.as_str()).collect();
            let report = Diagnostic::error(
                codes::V0303,
                span,
                format!("these are not the fields of `{}`", variant.name),
            );
            let note = format!(
                "its form is `{}({})`; without parentheses, a rule takes any values",
                variant.name,
                names.join(", ")
            );
            self.report(report.note(note));
            return None;
        }
        let types = Ty::Tuple(variant.fields.iter().map(|(_, ty)| ty.clone()).collect());
        match self
            .bind_pattern(
                &ast::Pattern { span, kind: ast::PatternKind::Tuple(parts) },
                &types,
                Taint::default(),
            )
            .kind
        {
            PatternKind::Tuple(fields) => Some(fields),
            _ => None,
        }
    }

    /// The template of a text, which must have the form that its use needs.
    fn used_template(
        &mut self,
        text: &ast::Text,
        setting: Setting,
        used: Use,
        parameters: &mut Vec<Code>,
    ) -> Template {
        let template = self.template(text, (setting, used != Use::Free), parameters);
        let piece =
            |piece: &Piece| if let Piece::Text(text) = piece { text.clone() } else { "200".to_owned() };
        let sample: String = template.iter().map(piece).collect();
        let words: Vec<&str> = sample.split(' ').collect();
        let is_method = |word: &str| !word.is_empty() && word.chars().all(|c| c.is_ascii_uppercase());
        let is_status = |word: &str| word.parse().is_ok_and(|status: u16| (200..600).contains(&status));
        let (message, note) = match (used, &words[..]) {
            (Use::Free, _) => return template,
            _ if words.contains(&"...") => {
                ("this line is sent, so it cannot contain `...`", "write it out in full")
            }
            (Use::Request, [method, path, ..]) if is_method(method) && path.starts_with('/') => {
                return template;
            }
            (Use::Response, [status, ..]) if is_status(status) => return template,
            (Use::Request, _) => (
                "this is not an HTTP request",
                "write a method, a path and a body, if it has one: `POST /pay amount=10`",
            ),
            (Use::Response, _) => {
                ("this is not an HTTP response", "write a status and a body, if it has one: `200 {}`")
            }
        };
        self.report(Diagnostic::error(codes::V0530, text.span, message).note(note));
        template
    }
}

/// What a rule is about, if there can be only one rule for that.
fn single_subject(rule: &Rule) -> Option<String> {
    match rule {
        Rule::Env(name, _) => Some(format!("env {}", name.text)),
        Rule::State(name, _) => Some(format!("state {}", name.text)),
        Rule::Timeout(name, _) | Rule::Poll(name, _) => Some(format!("timeout {}", name.text)),
        Rule::Start(_) => Some("start".to_owned()),
        _ => None,
    }
}

/// Why a node cannot have a rule.
fn misfit(rule: &Rule, role: &Role) -> Option<&'static str> {
    match (rule, role) {
        (Rule::Message(_) | Rule::Crash(_) | Rule::Lines(_) | Rule::Receives(_) | Rule::Sends(_), _)
        | (Rule::Key(_) | Rule::Ignore(_), _) => Some("only a node that `is log` can have this rule"),
        (Rule::Call(..) | Rule::Error, _) | (_, Role::Process(_)) => None,
        (Rule::Env(..) | Rule::Start(_) | Rule::Output(_) | Rule::Poll(..), _) => {
            Some("only a node that `runs` a command can have this rule")
        }
        (_, Role::Played) => Some("the model plays this node, so it only needs rules for its calls"),
        (_, Role::Server(..)) => None,
    }
}
