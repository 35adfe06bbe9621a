//! Matching of arguments with fields or parameters, by position or label.

use super::BodyChecker;
use crate::check::resolve::suggest::{did_you_mean, listed};
use crate::hir::Ty;
use smol_str::SmolStr;
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// The arguments of a call, by parameter.
pub(crate) struct MatchedArgs<'e> {
    /// One for each parameter; `None` if it has no argument.
    pub(crate) slots: Vec<Option<&'e ast::Arg>>,
    /// Whether an error was reported.
    pub(crate) failed: bool,
}

impl BodyChecker<'_, '_> {
    /// Assigns arguments to fields and reports wrong ones, but not missing ones. `what` names the callee in messages,
    /// such as ``the function `f` ``.
    pub(crate) fn match_args<'e>(
        &mut self,
        what: &str,
        fields: &[(SmolStr, Ty)],
        args: impl IntoIterator<Item = &'e ast::Arg>,
    ) -> MatchedArgs<'e> {
        let mut matched = MatchedArgs { slots: vec![None; fields.len()], failed: false };
        let callee = std::mem::take(&mut self.callee);
        let args: Vec<&ast::Arg> = args.into_iter().collect();
        self.offer_labels(what, fields, &args);
        let mut position = 0;
        // Labels are mostly written in the order of the fields, so the search begins after the last one.
        let mut next = 0;
        let given = args.len();
        for arg in args {
            let slot = match &arg.label {
                None => {
                    position += 1;
                    position - 1
                }
                Some(label) => {
                    match (next..fields.len()).chain(0..next).find(|&at| fields[at].0 == label.text) {
                        Some(slot) => {
                            next = slot + 1;
                            self.checker.refer_to_label(label.span, callee, &label.text);
                            slot
                        }
                        None => {
                            self.unknown_label(what, fields, label);
                            matched.failed = true;
                            continue;
                        }
                    }
                }
            };
            match matched.slots.get_mut(slot) {
                None => matched.failed = true,
                Some(Some(first)) => {
                    let first: &ast::Arg = first;
                    let message = format!("{what} is given `{}` twice", fields[slot].0);
                    self.report(
                        Diagnostic::error(codes::V0306, arg.span, message)
                            .also(first.span, "first given here"),
                    );
                    matched.failed = true;
                }
                Some(free) => *free = Some(arg),
            }
        }
        if position > fields.len() {
            matched.failed = true;
            // The error marks the whole call.
            self.too_many(what, fields, given);
        }
        matched
    }

    /// Reports an argument with `..` where no record is made. Returns whether there is one.
    pub(crate) fn refuse_spread(&mut self, args: &[ast::Arg]) -> bool {
        let Some(spread) = args.iter().find(|arg| arg.spread) else { return false };
        self.error(codes::V0321, spread.span, "only a record can be copied with `..`");
        true
    }

    fn too_many(&mut self, what: &str, fields: &[(SmolStr, Ty)], given: usize) {
        let span = self.call_span;
        let message = format!("{what} takes {}, but {given} {} given", arguments(fields.len()), are(given));
        let mut report = Diagnostic::error(codes::V0303, span, message);
        if !fields.is_empty() {
            report = report
                .note(format!("its arguments are {}", listed(fields.iter().map(|(name, _)| name.as_str()))));
        }
        self.report(report);
    }

    fn unknown_label(&mut self, what: &str, fields: &[(SmolStr, Ty)], label: &ast::Name) {
        let report = Diagnostic::error(codes::V0305, label.span, format!("{what} has no `{}`", label.text));
        let names = || fields.iter().map(|(name, _)| name.as_str());
        let mut report = did_you_mean(report, label.span, &label.text, names());
        if !fields.is_empty() {
            report = report.note(format!("it has {}", listed(names())));
        }
        self.report(report);
    }

    /// Reports fields without an argument.
    pub(crate) fn missing_args(
        &mut self,
        what: &str,
        span: Span,
        fields: &[(SmolStr, Ty)],
        matched: &MatchedArgs<'_>,
    ) {
        let missing: Vec<String> = fields
            .iter()
            .zip(&matched.slots)
            .filter(|(_, slot)| slot.is_none())
            .map(|((name, ty), _)| {
                let ty = self.show(ty);
                if name.is_empty() { format!("a value of type {ty}") } else { format!("{name}: {ty}") }
            })
            .collect();
        if missing.is_empty() || matched.failed {
            return;
        }
        let message = format!("{what} needs {}", listed(missing.iter().map(String::as_str)));
        let mut report = Diagnostic::error(codes::V0304, span, message).label("missing here");

        let before =
            self.checker.sources[self.env.module].text.get(..span.start as usize).unwrap_or_default();
        let name = self.checker.source_of(span);
        if ["==", "!="].iter().any(|sign| before.trim_end().ends_with(sign))
            && name.starts_with(char::is_uppercase)
            && !name.contains('(')
        {
            let blanks = vec!["_"; fields.len()].join(", ");
            report = report.note(format!("to test for any `{name}`, write `is {name}({blanks})`"));
        }
        self.report(report);
    }
}

/// "no arguments", "1 argument", "3 arguments".
pub(crate) fn arguments(count: usize) -> String {
    match count {
        0 => "no arguments".into(),
        1 => "1 argument".into(),
        n => format!("{n} arguments"),
    }
}

pub(crate) fn are(count: usize) -> &'static str {
    if count == 1 { "is" } else { "are" }
}
