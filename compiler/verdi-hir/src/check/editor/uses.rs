//! Records what names refer to, for editors.

use crate::check::Checker;
use crate::check::resolve::owner::Owner;
use crate::check::resolve::scope::CtorOrKind;
use crate::editor::{KnownLocal, Names};
use crate::hir::{FieldId, KindId, SystemId, TyParamId};
use rustc_hash::FxHashMap;
use smol_str::SmolStr;
use verdi_core::{ColdSort, Op};
use verdi_diagnostics::Span;
use verdi_syntax::ast;

/// The uses of names so far, and the places of names that HIR does not keep.
#[derive(Default)]
pub(crate) struct Uses {
    names: Names,
    /// Fields and parameters, by the name of what declares them and their own.
    labels: FxHashMap<(Span, SmolStr), Span>,
    ty_params: FxHashMap<TyParamId, Span>,
    /// Timers by their owner and name, in order.
    timers: FxHashMap<(Owner, SmolStr), Vec<DeclaredTimer>>,
}

/// The kind that declares a timer, its position among the timers of the owner, and the place of its name.
type DeclaredTimer = (KindId, u32, Span);

impl Uses {
    /// The result, without repetitions: some code is checked more than once.
    pub(crate) fn finish(self) -> Names {
        let Names { mut uses, mut operations, mut locals } = self.names;
        uses.sort_unstable();
        uses.dedup();
        operations.sort_unstable();
        operations.dedup();
        locals.cold_sort_by_key(|known| known.local.span);
        locals.dedup_by_key(|known| known.local.span);
        Names { uses, operations, locals }
    }

    pub(crate) fn declare_timer(&mut self, owner: Owner, kind: KindId, name: &ast::Name, at: u32) {
        self.timers.entry((owner, name.text.clone())).or_default().push((kind, at, name.span));
    }

    /// The position of the timer that a kind declares with a name.
    pub(crate) fn timer(&self, owner: Owner, kind: KindId, name: &SmolStr) -> Option<u32> {
        let namesakes = self.timers.get(&(owner, name.clone()))?;
        namesakes.iter().find(|(of, ..)| *of == kind).map(|(_, at, _)| *at)
    }

    pub(crate) fn locals(&mut self, locals: impl Iterator<Item = KnownLocal>) {
        let is_written = |name: &str| !name.is_empty() && !verdi_core::is_hidden(name);
        self.names.locals.extend(locals.filter(|known| is_written(&known.local.name)));
    }
}

impl Checker<'_> {
    /// Records that the name at `place` refers to a declaration. Built-in names have none.
    pub(crate) fn refer(&mut self, place: Span, declaration: Span) {
        if declaration != Span::default() && place != declaration {
            self.uses.names.uses.push((place, declaration));
        }
    }

    pub(crate) fn refer_to_operation(&mut self, place: Span, op: Op) {
        self.uses.names.operations.push((place, op));
    }

    /// Remembers the fields or parameters that the declaration of a name has.
    pub(crate) fn declare_labels<'n>(&mut self, of: Span, labels: impl Iterator<Item = &'n ast::Name>) {
        for label in labels {
            self.uses.labels.entry((of, label.text.clone())).or_insert(label.span);
        }
    }

    /// Records the use of a field or parameter of what is declared at `of`.
    pub(crate) fn refer_to_label(&mut self, place: Span, of: Span, label: &SmolStr) {
        if let Some(&declaration) = self.uses.labels.get(&(of, label.clone())) {
            self.refer(place, declaration);
        }
    }

    pub(crate) fn declare_ty_param(&mut self, id: TyParamId, name: &ast::Name) {
        self.uses.ty_params.insert(id, name.span);
    }

    pub(crate) fn refer_to_ty_param(&mut self, place: Span, id: TyParamId) {
        if let Some(&declaration) = self.uses.ty_params.get(&id) {
            self.refer(place, declaration);
        }
    }

    pub(crate) fn refer_to_field(&mut self, place: Span, owner: Owner, kind: KindId, field: FieldId) {
        if let Some(declaration) = self.members(owner).map(|members| members.kinds[kind].fields[field].span) {
            self.refer(place, declaration);
        }
    }

    pub(crate) fn refer_to_ctor_or_kind(&mut self, place: Span, owner: Owner, found: CtorOrKind) {
        let declaration = match found {
            CtorOrKind::Ctor(ctor) => self.variant(owner, ctor).map(|variant| variant.span),
            CtorOrKind::Kind(kind) => self.members(owner).map(|members| members.kinds[kind].span),
        };
        if let Some(declaration) = declaration {
            self.refer(place, declaration);
        }
    }

    /// Records the use of a name that stands for the message and all the calls that have it.
    pub(crate) fn refer_to_messages(&mut self, name: &ast::Name, system: SystemId) {
        let members = &self.program.systems[system].members;
        let messages = members.messages.iter().take(members.first_request() as usize);
        let all = messages.chain(members.calls.iter().map(|call| &call.request));
        let declarations: Vec<Span> = all.filter(|it| it.name == name.text).map(|it| it.span).collect();
        for declaration in declarations {
            self.refer(name.span, declaration);
        }
    }

    /// The name in the declaration of a timer; of any kind if none is given.
    pub(crate) fn timer_span(&self, owner: Owner, kind: Option<KindId>, name: &str) -> Option<Span> {
        let transformed = owner.system().and_then(|system| self.program.systems[system].transformed);
        if let Some((transformer, subject)) = transformed {
            let of_transformer = self.timer_span(Owner::Transformer(transformer), None, name);
            return of_transformer.or_else(|| self.timer_span(Owner::System(subject), None, name));
        }
        let is_meant = |of: KindId| kind.is_none_or(|kind| kind == of);
        let namesakes = self.uses.timers.get(&(owner, name.into()));
        if let Some((.., span)) = namesakes.into_iter().flatten().find(|(of, ..)| is_meant(*of)) {
            return Some(*span);
        }
        // The timers of a node from a library are declared there.
        let instances = self.declared.instances.iter();
        let mut instances = instances.filter(|it| Owner::System(it.system) == owner && is_meant(it.kind));
        instances.find_map(|it| self.timer_span(Owner::System(it.node), None, name))
    }

    pub(crate) fn refer_to_timer(&mut self, place: Span, owner: Owner, kind: Option<KindId>, name: &str) {
        if let Some(declaration) = self.timer_span(owner, kind, name) {
            self.refer(place, declaration);
        }
    }
}
