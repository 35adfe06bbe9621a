//! The errors for a call that a node does not have, or that a service has in another form.

use crate::check::body::BodyChecker;
use crate::check::body::foreign_services::{STATEMENTS, command_note};
use crate::check::resolve::suggest::{closest, listed};
use crate::hir::{KindId, Ty, Variant};
use crate::known::services::{CACHE, DATABASE};
use smol_str::SmolStr;
use verdi_diagnostics::{Diagnostic, codes};
use verdi_syntax::ast;

impl BodyChecker<'_, '_> {
    /// The name of the library's service of which a kind is an instance.
    fn service_of(&self, kind: KindId) -> Option<SmolStr> {
        let mut instances = self.checker.declared.instances.iter();
        let instance = instances.find(|it| (Some(it.system), it.kind) == (self.env.owner.system(), kind))?;
        let node = &self.checker.program.systems[instance.node];
        self.checker.program.library_files.contains(&node.span.file).then(|| node.name.clone())
    }

    pub(crate) fn no_such_call(&self, kind: KindId, name: &ast::Name) -> Option<Diagnostic> {
        let members = self.checker.members(self.env.owner)?;
        let names = || members.calls.iter().filter(|it| it.kind == kind).map(|it| it.request.name.as_str());
        let message = format!("`{}` has no call `{}`", members.kinds[kind].name, name.text);
        let mut report = Diagnostic::error(codes::V0420, name.span, message);

        let service = self.service_of(kind);
        let command = service.as_ref().and_then(|service| command_note(service, &name.text));
        // A service's call with a shorter name does less: `SetNX` is no `Set`.
        let may_be_meant = |known: &&str| service.is_none() || name.text.len() < known.len() + 2;
        if let Some(note) = command {
            report = report.note(note);
        } else if let Some(known) = closest(&name.text, names().filter(may_be_meant)) {
            report = report.fix(format!("did you mean `{known}`?"), name.span, known);
        }

        Some(report.note(match (service, names().next()) {
            (Some(service), _) => format!("`verdic stdlib {service}` lists all calls"),
            (None, Some(_)) => format!("it has {}", listed(names())),
            (None, None) => format!("declare it there: `on call {} {{ … }}`", name.text),
        }))
    }

    /// The error for a call of a database that has a transaction too many or lacks one, or for one of a cache
    /// with options.
    pub(super) fn wrong_twin(
        &self,
        node: &Ty,
        request: &Variant,
        (name, args): (&ast::Name, &[ast::Arg]),
    ) -> Option<Diagnostic> {
        let Ty::Kind(_, kind) = node else { return None };
        match self.service_of(*kind).filter(|_| args.len() != request.fields.len())?.as_str() {
            CACHE => return (args.len() > request.fields.len()).then(|| set_with_options(name, args))?,
            DATABASE => {}
            _ => return None,
        }

        let text = &name.text;
        let (alone, within) =
            STATEMENTS.into_iter().find(|(alone, within)| text == alone || text == within)?;
        let error = |message: String| Diagnostic::error(codes::V0303, name.span, message);
        if text == alone && args.len() == request.fields.len() + 1 {
            let report = error(format!("`{alone}` is a statement of its own, outside any transaction"));
            Some(report.fix(format!("in a transaction, write `{within}(t, …)`"), name.span, within))
        } else if text == within && args.len() + 1 == request.fields.len() {
            let report = error(format!("`{within}` takes a transaction first, as in `{within}(t, …)`"));
            Some(
                report.note(format!(
                    "`let t = await Db.Begin` begins one. Without a transaction, write `{alone}`"
                )),
            )
        } else {
            None
        }
    }
}

/// The error for the options of Redis's `SET`. Without them, the model would do less than the program.
fn set_with_options(name: &ast::Name, args: &[ast::Arg]) -> Option<Diagnostic> {
    let report = Diagnostic::error(codes::V0303, name.span, format!("`{}` has no options", name.text));
    let is_conditional =
        |arg: &ast::Arg| arg.label.as_ref().is_some_and(|it| it.text.eq_ignore_ascii_case("nx"));
    let note = match name.text.as_str() {
        "Set" if !args.iter().any(is_conditional) => "with a time to live, write `SetFor(key, value, 30s)`",
        "Set" | "SetIfAbsent" => {
            "`NX` is `SetIfAbsent(key, value)`, or `SetIfAbsentFor(key, value, 30s)` with a time to live"
        }
        _ => return None,
    };
    Some(report.note(note))
}
