//! `node Kind is log`: the rules that say what the lines of a log mean.

use super::{NodeChecker, Use};
use crate::check::body::build::{make, unit};
use crate::check::body::summaries::BodyId;
use crate::check::body::{BodyChecker, Context};
use crate::check::items::template::Setting;
use crate::editor::OfferKind;
use crate::hir::{ExprKind, Hole, LineRule, LogRole, LoggedKind, Piece, Template};
use smol_str::SmolStr;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{self, MappingRuleKind as Rule};

impl NodeChecker<'_, '_> {
    pub(super) fn logged_node(mut self, names: Option<&ast::Text>, rules: &[ast::MappingRule]) -> LoggedKind {
        let names = names.map(|text| (self.text(text, Setting::Line, Use::Free), text.span));
        let rules = rules.iter().filter_map(|rule| self.log_rule(rule)).collect();
        LoggedKind { kind: self.kind, names, rules }
    }

    /// `None` after an error.
    fn log_rule(&mut self, rule: &ast::MappingRule) -> Option<(LogRole, LineRule)> {
        let span = rule.span;
        let mut with_pattern = |role, what, head, answers: &[ast::Correspondence], setting| {
            Some((role, self.line_rule(span, what, head, answers, [Use::Free; 2], setting)?))
        };
        let (role, name, line) = match &rule.kind {
            Rule::Input(head) => {
                return with_pattern(LogRole::Input, OfferKind::Input, head, &[], Setting::LoggedRequest);
            }
            Rule::Output(head) => {
                return with_pattern(LogRole::Output, OfferKind::Output, head, &[], Setting::LoggedRequest);
            }
            Rule::Message(head) => {
                return with_pattern(LogRole::Message, OfferKind::Message, head, &[], Setting::LoggedMessage);
            }
            Rule::Call(head, answers) => {
                return with_pattern(LogRole::Call, OfferKind::Call, head, answers, Setting::LoggedMessage);
            }
            Rule::State(field, text) => (LogRole::State, field.text.clone(), self.state_line(field, text)?),
            Rule::Timeout(timer, text) => {
                self.timer(timer);
                (LogRole::Timeout, timer.text.clone(), self.text(text, Setting::Log, Use::Free))
            }
            Rule::Crash(text) => (LogRole::Crash, "crash".into(), self.text(text, Setting::Log, Use::Free)),
            Rule::Lines(text) => (LogRole::Lines, "lines".into(), self.text(text, Setting::Log, Use::Free)),
            Rule::Receives(text) => (LogRole::Receives, "receives".into(), self.message_line(text)),
            Rule::Sends(text) => (LogRole::Sends, "sends".into(), self.message_line(text)),
            Rule::Key(text) => (LogRole::Key, "key".into(), self.key_line(text)),
            Rule::Ignore(text) => (LogRole::Ignore, "ignore".into(), self.ignored_line(text)),
            Rule::Env(..) | Rule::Start(_) | Rule::Reset(_) | Rule::Poll(..) => {
                let report =
                    Diagnostic::error(codes::V0530, span, "a node that `is log` cannot have this rule");
                self.checker.report(report.note("nothing is started or sent: its log is only read"));
                return None;
            }
            Rule::Error => return None,
        };
        Some((role, without_fields(span, name, line)))
    }

    fn message_line(&mut self, text: &ast::Text) -> Template {
        self.text(text, Setting::LoggedMessage, Use::Free)
    }

    fn key_line(&mut self, text: &ast::Text) -> Template {
        let line = self.text(text, Setting::LoggedKey, Use::Free);
        if !line.contains(&Piece::Hole(Hole::Key)) {
            let report = Diagnostic::error(codes::V0531, text.span, "this rule finds no key");
            self.checker.report(report.note("write `{key}` where the line has it"));
        }
        line
    }

    fn ignored_line(&mut self, text: &ast::Text) -> Template {
        let line = self.text(text, Setting::Log, Use::Free);
        if line.iter().any(|piece| matches!(piece, Piece::Hole(_))) {
            let report = Diagnostic::error(codes::V0531, text.span, "`ignore` compares no values");
            self.checker.report(report.note("write `...` for each part of the line that varies"));
        }
        line
    }

    /// The text of a `state` rule, in which the name of the field is a variable.
    fn state_line(&mut self, field: &ast::Name, text: &ast::Text) -> Option<Template> {
        self.field(field);
        let fields = &self.checker.program.systems[self.system].members.kinds[self.kind].fields;
        let ty = fields.values().find(|it| it.name == field.text)?.ty.clone();

        let mut body = BodyChecker::new(self.checker, self.env.clone());
        let local = body.declare_param(&field.text, field.span, ty);
        body.info[local].exempt = true;
        let line = body.template(text, (Setting::Log, false), self.parameters);
        let nothing = make(text.span, unit(), ExprKind::Tuple(Vec::new()));
        body.finish(BodyId::Other(Context::Const.class()), vec![local], nothing);

        if !line.iter().any(|piece| matches!(piece, Piece::Hole(hole) if hole.variable().is_some())) {
            let report = Diagnostic::error(codes::V0531, text.span, "this rule compares nothing");
            self.checker
                .report(report.note(format!("write `{{{}}}` where the line has the value", field.text)));
        }
        Some(line)
    }
}

fn without_fields(span: Span, name: SmolStr, line: Template) -> LineRule {
    LineRule { span, name, fields: Vec::new(), line, answers: Vec::new() }
}
