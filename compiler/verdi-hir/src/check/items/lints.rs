//! Warnings about likely mistakes, in the files that the user named. A file with only types and functions is a
//! library for others, so its functions may be unused.

use super::handlers::Handled;
use crate::check::Checker;
use crate::check::editor::missing::any_of;
use crate::check::resolve::owner::Owner;
use crate::check::resolve::scope::TypeName;
use crate::check::resolve::signatures::index_of;
use crate::hir::{Durability, KindId, Members};
use rustc_hash::{FxHashMap, FxHashSet};
use smol_str::SmolStr;
use verdi_diagnostics::{Diagnostic, Span, codes};

/// The warning for an unused name.
pub(crate) fn unused(name: &str, span: Span, what: &str) -> Diagnostic {
    Diagnostic::warning(codes::V0601, span, format!("the {what} `{name}` is never used")).fix(
        format!("to keep it anyway, write `_{name}`"),
        span,
        format!("_{name}"),
    )
}

impl Checker<'_> {
    pub(crate) fn lints(&mut self) {
        let owners: Vec<(Owner, usize)> =
            self.owners.iter().map(|(owner, scope)| (*owner, scope.module)).collect();
        let mut found: Vec<Diagnostic> = Vec::new();
        for (owner, module) in owners {
            if !self.is_root(module) || self.is_transformed(owner) {
                continue;
            }
            self.unused_owned(owner, &mut found);
            let written = owner.system().and_then(|id| self.program.systems[id].written.as_deref());
            let Some(members) = written.map(|it| &it.members).or(self.members(owner)) else { continue };
            self.unused_in_kinds(owner, members, &mut found);
            self.messages(owner, members, &mut found);
            self.inputs_and_timers(owner, members, &mut found);
        }
        for module in 0..self.modules.len() {
            if self.is_root(module) && self.is_application(module) {
                let file = self.sources[module].file;
                let ids = self.modules[module].fns.values().copied();
                self.unused_fns(ids.filter(|id| self.program.fns[*id].span.file == file), &mut found);
            }
        }
        found.extend(self.program.checks.iter().filter_map(|check| self.waits_without_timeouts(check)));
        // A name that could not be resolved may refer to any of these.
        if self.diagnostics.iter().any(Diagnostic::is_error) {
            return;
        }
        found.extend(self.unforwarded());
        let suspects = self.used.if_unchanged.iter().filter(|(field, _)| !self.used.changed.contains(field));
        found.extend(suspects.map(|(_, warning)| warning.clone()));
        found.extend(self.doubts_about_databases());
        // Warnings within an unused function are left out.
        let unused_fns = self.declared.fns.iter().filter(|def| !self.used.fns.contains(&def.id));
        let reported: FxHashSet<Span> = found.iter().map(|warning| warning.primary.span).collect();
        let unused_fns = unused_fns.filter(|def| reported.contains(&def.decl.name.span));
        let mut whole: Vec<Span> = unused_fns.map(|def| def.decl.span).collect();
        whole.sort_unstable();
        let goes_without = |warning: &Diagnostic| {
            let at = warning.primary.span;
            let before =
                &whole[..whole.partition_point(|span| (span.file, span.start) <= (at.file, at.start))];
            before.last().is_some_and(|span| span.file == at.file && at.end <= span.end)
        };
        self.diagnostics.retain(|warning| warning.code != codes::V0601 || !goes_without(warning));
        self.diagnostics.extend(found);
    }

    /// Whether a file declares more than types and functions.
    fn is_application(&self, module: usize) -> bool {
        use verdi_syntax::ast::Item;
        let runs =
            |item: &Item| matches!(item, Item::System(_) | Item::Network(_) | Item::Check(_) | Item::Test(_));
        self.sources[module].module.items.iter().any(runs)
    }

    /// Whether a system is the result of a transformer, and has no source of its own.
    fn is_transformed(&self, owner: Owner) -> bool {
        matches!(owner, Owner::System(id) if self.program.systems[id].transformed.is_some())
    }

    /// Whether a check reads the copy that a transformed system has of the field with this declaration.
    fn is_read_when_transformed(&self, declaration: Span) -> bool {
        self.used.fields.iter().filter(|it| self.is_transformed(it.0)).any(|(owner, kind, at)| {
            let field = self.members(*owner).and_then(|it| it.kinds[*kind].fields.values().nth(*at as usize));
            field.is_some_and(|field| field.span == declaration)
        })
    }

    fn is_root(&self, module: usize) -> bool {
        self.sources.get(module).is_some_and(|source| source.root)
    }

    fn unused_fns(&self, ids: impl Iterator<Item = crate::hir::FnId>, found: &mut Vec<Diagnostic>) {
        for id in ids {
            let def = &self.program.fns[id];
            if !self.used.fns.contains(&id) && !def.name.starts_with('_') {
                found.push(unused(&def.name, def.span, self.noun_of(id)));
            }
        }
    }

    /// Functions, types and parameters of a system.
    fn unused_owned(&self, owner: Owner, found: &mut Vec<Diagnostic>) {
        let Some(scope) = self.owner(owner) else { return };
        self.unused_fns(scope.fns.values().copied().chain(scope.node_fns.values().copied()), found);
        for (name, ty) in &scope.types {
            let used = match ty {
                TypeName::Data(id) => self.used.types.contains(id),
                TypeName::Alias(index) => self.used.aliases.contains(index),
            };
            if !used && !name.starts_with('_') {
                found.push(unused(name, self.type_name_span(*ty), "type"));
            }
        }
        let is_alias = matches!(owner, Owner::System(id) if self.program.systems[id].alias.is_some());
        for (at, param) in self.value_params(owner).iter().enumerate() {
            if !is_alias && !self.used.params.contains(&(owner, at as u32)) && !param.name.starts_with('_') {
                found.push(unused(&param.name, param.span, "parameter"));
            }
        }
    }

    fn unused_in_kinds(&self, owner: Owner, members: &Members, found: &mut Vec<Diagnostic>) {
        for (kind_id, kind) in members.kinds.iter().filter(|(id, _)| !self.is_instance(owner, *id)) {
            for (id, field) in &kind.fields {
                // The state of a node from a library is there for the properties of its users.
                if owner.system().is_some_and(|id| self.is_library_node(id)) {
                    continue;
                }
                // The ghost state of a transformer is there for the properties of its users.
                if field.durability == Durability::Ghost && matches!(owner, Owner::Transformer(_)) {
                    continue;
                }
                let is_read = self.used.fields.contains(&(owner, kind_id, index_of(id)))
                    || self.is_read_when_transformed(field.span);
                if !is_read && !field.name.starts_with('_') {
                    found.push(
                        Diagnostic::warning(
                            codes::V0601,
                            field.span,
                            format!("the field `{}` is never read", field.name),
                        )
                        .note(
                            "a field that nothing reads has no effect, and can only make the search slower",
                        ),
                    );
                }
            }
            for (id, proc) in &kind.procs {
                if !self.used.procs.contains(&(owner, kind_id, id)) && !proc.name.starts_with('_') {
                    found.push(unused(&proc.name, proc.span, "proc"));
                }
            }
        }
    }

    /// Messages that are sent but not handled, or never sent.
    fn messages(&self, owner: Owner, members: &Members, found: &mut Vec<Diagnostic>) {
        let sends = self.used.sent.get(&owner).map_or(&[][..], Vec::as_slice);
        let by_any = Handled::by(members.kinds.values().flat_map(|kind| &kind.handlers));
        let by_kind: FxHashMap<KindId, Handled> =
            members.kinds.iter().map(|(id, kind)| (id, Handled::by(&kind.handlers))).collect();
        let mut said: FxHashSet<(u32, Option<KindId>)> = FxHashSet::default();
        for sent in sends {
            let Some(message) = sent.message else { continue };
            let anywhere = by_any.message(message);
            let to = sent.to.filter(|_| anywhere);
            let lost = to.map_or(!anywhere, |kind| !by_kind[&kind].message(message));
            if !lost || !said.insert((message, to)) {
                continue;
            }
            let variant = &members.messages[message as usize];
            let (name, kind) = (&variant.name, to.map(|kind| &members.kinds[kind].name));
            let text = match kind {
                Some(kind) => format!("`{name}` is sent to `{kind}`, which never handles it"),
                None => format!("`{name}` is sent, but no node handles it"),
            };
            let warning = Diagnostic::warning(codes::V0602, variant.span, text)
                .also(sent.span, "it is sent here")
                .note("an event without a handler is ignored");
            let event = format!("message {}", any_of(variant));
            found.push(match sent.to {
                Some(kind) => self.with_handler(warning, owner, kind, &event),
                None => warning.note(format!("handle it with `on message {name}`")),
            });
        }
        // `None` may be any message.
        let sent: FxHashSet<Option<u32>> = sends.iter().map(|sent| sent.message).collect();
        for (at, message) in (0..).zip(&members.messages) {
            if !sent.contains(&Some(at)) && !sent.contains(&None) && !message.name.starts_with('_') {
                found.push(Diagnostic::warning(
                    codes::V0603,
                    message.span,
                    format!("the message `{}` is never sent", message.name),
                ));
            }
        }
    }

    fn inputs_and_timers(&self, owner: Owner, members: &Members, found: &mut Vec<Diagnostic>) {
        for (kind_id, kind) in &members.kinds {
            let handled = Handled::by(&kind.handlers);
            for &input in &kind.inputs {
                let variant = &members.inputs[input as usize];
                if !handled.input(input) && !variant.name.starts_with('_') {
                    let message = format!("`{}` never handles its input `{}`", kind.name, variant.name);
                    let warning = Diagnostic::warning(codes::V0608, variant.span, message)
                        .note("such an input still counts against a bound on inputs");
                    let event = format!("input {}", any_of(variant));
                    found.push(self.with_handler(warning, owner, kind_id, &event));
                }
            }
            for &output in &kind.outputs {
                let variant = &members.outputs[output as usize];
                if !self.used.outputs.contains(&(owner, output)) && !variant.name.starts_with('_') {
                    found.push(unused(&variant.name, variant.span, "output"));
                }
            }
            self.timers(owner, members, kind_id, &handled, found);
        }
    }

    fn timers(
        &self,
        owner: Owner,
        members: &Members,
        kind_id: KindId,
        handled: &Handled,
        found: &mut Vec<Diagnostic>,
    ) {
        let kind = &members.kinds[kind_id];
        for &at in kind.timers.iter().filter(|_| !self.is_instance(owner, kind_id)) {
            let timer = &members.timers[at as usize];
            let span = self.timer_span(owner, None, &timer.name).unwrap_or(kind.span);
            let started = timer.every || self.used.started.contains(&(owner, at));
            let what: SmolStr = match (started, handled.timer(at)) {
                _ if timer.name.starts_with('_') => continue,
                (true, true) => continue,
                (false, _) => format!("the timer `{}` is never started", timer.name).into(),
                (true, false) => format!("there is no handler for the timer `{}`", timer.name).into(),
            };
            let warning = Diagnostic::warning(codes::V0607, span, what.as_str());
            let event = format!("timeout {}", timer.name);
            found.push(match started {
                true => self.with_handler(warning, owner, kind_id, &event),
                false => warning,
            });
        }
    }
}
