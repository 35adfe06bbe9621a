//! Answers what can be written at a place. The name that stands there is looked up like any other; each lookup first
//! offers everything that it could have found.

mod values;

use crate::check::Checker;
use crate::check::items::checks::CheckScope;
use crate::check::resolve::owner::Owner;
use crate::check::resolve::scope::TypeName;
use crate::check::resolve::types::TypeScope;
use crate::editor::{Completion, Offer, OfferKind, Signature};
use crate::hir::{KindId, NetworkId, SystemId};
use indexmap::IndexSet;
use smol_str::SmolStr;
use verdi_core::ColdSort;
use verdi_diagnostics::Span;
use verdi_syntax::ast;

/// Where an editor asks what can be written, and what was found.
#[derive(Clone)]
pub(crate) struct Cursor {
    /// The name at the place.
    name: Span,
    offers: Vec<Offer>,
    /// The innermost call so far, with its source.
    signature: Option<(Span, Signature)>,
    names_subject: bool,
}

impl Cursor {
    pub(crate) fn new(name: Span) -> Self {
        Self { name, offers: Vec::new(), signature: None, names_subject: false }
    }

    pub(crate) fn finish(self) -> Completion {
        let mut known: IndexSet<(SmolStr, OfferKind)> = IndexSet::new();
        let mut offers = self.offers;
        offers.cold_sort_by_key(|offer| !offer.fits);
        offers.retain(|offer| is_writable(offer) && known.insert((offer.name.clone(), offer.kind)));
        let signature = self.signature.map(|(_, signature)| signature);
        Completion { offers, signature, names_subject: self.names_subject }
    }
}

/// Whether a program can contain an offer. What the compiler has added has a name or a field that no source
/// has, such as `#waits`, `answer Get`, or the ticket of a request.
fn is_writable(offer: &Offer) -> bool {
    let is_name = !offer.name.is_empty() && offer.name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    is_name && !offer.arguments.iter().flatten().any(|argument| verdi_core::is_hidden(argument))
}

/// An offer of a name that is written alone.
fn plain(name: &str, kind: OfferKind, detail: impl Into<String>) -> Offer {
    Offer { name: name.into(), kind, detail: detail.into(), arguments: None, declaration: None, fits: false }
}

/// The same for a name that a file declares.
fn declared(name: &str, kind: OfferKind, detail: impl Into<String>, declaration: Span) -> Offer {
    let declaration = Some(declaration).filter(|span| *span != Span::default());
    Offer { declaration, ..plain(name, kind, detail) }
}

/// The names of types that no file declares.
const TYPES: [&str; 17] = [
    "bool", "int", "string", "Time", "Duration", "Node", "Caller", "Packet", "Event", "Message", "Input",
    "Output", "Timer", "List", "Set", "Map", "Option",
];

impl Checker<'_> {
    pub(crate) fn is_cursor(&self, place: Span) -> bool {
        self.cursor.as_ref().is_some_and(|cursor| cursor.name == place)
    }

    /// The same for the place of a system, a transformer or a network, which it records.
    fn is_cursor_at_subject(&mut self, place: Span) -> bool {
        let cursor = self.cursor.as_mut().filter(|cursor| cursor.name == place);
        cursor.map(|cursor| cursor.names_subject = true).is_some()
    }

    fn offer(&mut self, offers: impl IntoIterator<Item = Offer>) {
        if let Some(cursor) = &mut self.cursor {
            cursor.offers.extend(offers);
        }
    }

    /// Offers words that have a meaning only at the place of `name`.
    pub(crate) fn offer_words(&mut self, name: &ast::Name, words: &[&str]) {
        if self.is_cursor(name.span) {
            self.offer(words.iter().map(|word| plain(word, OfferKind::Word, "")));
        }
    }

    /// Remembers the signature of a call if the cursor is in its arguments.
    fn signature_of(&mut self, call: Span, args: &[&ast::Arg], signature: impl FnOnce(&Self) -> Signature) {
        let Some(cursor) = &self.cursor else { return };
        let within = |outer: Span| crate::check::proofs::proof::contains(outer, cursor.name);
        let inner = cursor
            .signature
            .as_ref()
            .is_none_or(|(known, _)| call.end - call.start < known.end - known.start);
        let Some(active) = args.iter().position(|arg| within(arg.span)) else { return };
        if !inner || !within(call) {
            return;
        }
        let label = args[active].label.as_ref().map(|label| format!("{}:", label.text));
        let mut signature = signature(self);
        let labelled =
            label.and_then(|label| signature.parameters.iter().position(|p| p.starts_with(&label)));
        signature.active = labelled.unwrap_or(active);
        if let Some(cursor) = &mut self.cursor {
            cursor.signature = Some((call, signature));
        }
    }

    pub(crate) fn offer_types(&mut self, name: &ast::Name, scope: &TypeScope) {
        if !self.is_cursor(name.span) {
            return;
        }
        let mut offers: Vec<Offer> = Vec::new();
        offers.extend(scope.params.iter().map(|(name, _)| plain(name, OfferKind::Type, "type parameter")));
        let mut types: Vec<(SmolStr, TypeName)> = Vec::new();
        if let Some(owner) = self.owner(scope.owner) {
            offers.extend(
                owner.ty_params.iter().map(|(name, _)| plain(name, OfferKind::Type, "type parameter")),
            );
            types.extend(owner.types.iter().map(|(name, ty)| (name.clone(), *ty)));
            let kinds = self.members(scope.owner).map(|members| &members.kinds);
            offers.extend(
                kinds
                    .into_iter()
                    .flat_map(|kinds| kinds.values())
                    .map(|kind| declared(&kind.name, OfferKind::NodeKind, "kind of node", kind.span)),
            );
        }
        let visible = self.visible(scope.module).flat_map(|module| &module.types);
        types.extend(visible.map(|(name, ty)| (name.clone(), *ty)));
        offers.extend(
            types.iter().map(|(name, ty)| declared(name, OfferKind::Type, "type", self.type_name_span(*ty))),
        );
        offers.extend(TYPES.iter().map(|name| plain(name, OfferKind::Type, "built in")));
        self.offer(offers);
    }

    pub(crate) fn offer_exported(&mut self, name: &ast::Name, from: usize) {
        if !self.is_cursor(name.span) {
            return;
        }
        let module = &self.modules[from];
        let mut offers: Vec<Offer> = Vec::new();
        for (name, ty) in &module.types {
            offers.push(declared(name, OfferKind::Type, "type", self.type_name_span(*ty)));
        }
        for (name, id) in &module.fns {
            offers.push(declared(name, OfferKind::Function, self.noun_of(*id), self.program.fns[*id].span));
        }
        offers.extend(self.systems_of(&[from]).into_iter().map(|offer| Offer { arguments: None, ..offer }));
        self.offer(offers);
        self.offer_networks_of(std::iter::once(from).collect());
    }

    pub(crate) fn offer_networks(&mut self, name: &ast::Name, module: usize) {
        if self.is_cursor_at_subject(name.span) {
            self.offer_networks_of(self.visible_modules(module));
        }
    }

    /// The positions of the modules that a module can see.
    fn visible_modules(&self, module: usize) -> Vec<usize> {
        (0..self.modules.len()).filter(|&at| at == module || self.modules[at].library).collect()
    }

    fn offer_networks_of(&mut self, modules: Vec<usize>) {
        let networks = modules.iter().flat_map(|&at| self.modules[at].networks.values());
        let offers: Vec<Offer> = networks
            .map(|id| &self.program.networks[*id])
            .map(|network| {
                declared(&network.name, OfferKind::Network, first_line(&network.doc), network.span)
            })
            .collect();
        self.offer(offers);
    }

    pub(crate) fn offer_systems(&mut self, name: &ast::Name, module: usize) {
        if self.is_cursor_at_subject(name.span) {
            let offers = self.systems_of(&self.visible_modules(module));
            self.offer(offers.into_iter().filter(|offer| offer.kind != OfferKind::NodeKind));
        }
    }

    /// Offers what can follow `node Name =`.
    pub(crate) fn offer_library_nodes(&mut self, name: &ast::Name, module: usize) {
        if self.is_cursor(name.span) {
            let offers = self.systems_of(&self.visible_modules(module));
            self.offer(offers.into_iter().filter(|offer| offer.kind == OfferKind::NodeKind));
        }
    }

    /// The systems, the transformers and the nodes at the top of some modules.
    fn systems_of(&self, modules: &[usize]) -> Vec<Offer> {
        let mut offers = Vec::new();
        let names = |params: &[crate::hir::Param]| -> Option<Vec<SmolStr>> {
            let needed: Vec<SmolStr> = params
                .iter()
                .filter(|param| param.default.is_none())
                .map(|param| param.name.clone())
                .collect();
            (!needed.is_empty()).then_some(needed)
        };
        for &at in modules {
            for id in self.modules[at].systems.values() {
                let system = &self.program.systems[*id];
                let kind = if system.is_node { OfferKind::NodeKind } else { OfferKind::System };
                let offer = declared(&system.name, kind, first_line(&system.doc), system.span);
                // The types of a node come before its parentheses.
                let needs_types = system.is_node && !system.type_params.is_empty();
                let arguments = if needs_types { None } else { names(&system.params) };
                offers.push(Offer { arguments, ..offer });
            }
            for id in self.modules[at].transformers.values() {
                let transformer = &self.program.transformers[*id];
                let mut arguments = vec![transformer.subject.clone()];
                arguments.extend(names(&transformer.params).into_iter().flatten());
                let detail = first_line(&transformer.doc);
                let offer = declared(&transformer.name, OfferKind::Transformer, detail, transformer.span);
                offers.push(Offer { arguments: Some(arguments), ..offer });
            }
        }
        offers
    }

    pub(crate) fn offer_rules(&mut self, name: &ast::Name, network: NetworkId, further: &[&str]) {
        if !self.is_cursor(name.span) {
            return;
        }
        let rules = self.program.networks[network].rules.iter();
        let mut offers: Vec<Offer> = rules
            .map(|rule| declared(&rule.name, OfferKind::Rule, first_line(&rule.doc), rule.span))
            .collect();
        offers.extend(further.iter().map(|name| plain(name, OfferKind::Word, "of the whole world")));
        self.offer(offers);
    }

    /// Offers the rules that the clocks of a check and the waits of its system add to its network.
    pub(crate) fn offer_added_rules(&mut self, name: &ast::Name, scope: &CheckScope) {
        if !self.is_cursor(name.span) {
            return;
        }
        let mut offers: Vec<Offer> = Vec::new();
        if let Some(clocks) = &scope.clocks {
            offers.extend(clocks.rules.iter().map(|rule| plain(&rule.name, OfferKind::Rule, "of `clocks`")));
        }
        self.offer(offers);
        if scope.system.is_some_and(|id| self.program.systems[id].resume.is_some()) {
            self.offer_resume(name);
        }
    }

    pub(crate) fn offer_resume(&mut self, name: &ast::Name) {
        if self.is_cursor(name.span) {
            let detail = "ends a `yield` or an `await until`, or begins a thread";
            self.offer(vec![plain(crate::waits::RESUME, OfferKind::Rule, detail)]);
        }
    }

    /// Offers the names of the messages and the calls of a system.
    pub(crate) fn offer_message_names(&mut self, name: &ast::Name, system: SystemId) {
        if !self.is_cursor(name.span) {
            return;
        }
        let members = &self.program.systems[system].members;
        let messages = members.messages.iter().take(members.first_request() as usize);
        let offers: Vec<Offer> =
            messages.map(|it| declared(&it.name, OfferKind::Message, "message", it.span)).collect();
        self.offer(offers);
        self.offer_call_names(name, Owner::System(system), None);
    }

    /// Offers the names of the calls that a kind answers; of any kind if none is given.
    pub(crate) fn offer_call_names(&mut self, name: &ast::Name, owner: Owner, kind: Option<KindId>) {
        if !self.is_cursor(name.span) {
            return;
        }
        let Some(members) = self.members(owner) else { return };
        let calls = members.calls.iter().filter(|call| kind.is_none_or(|kind| kind == call.kind));
        let offers: Vec<Offer> = calls
            .map(|call| declared(&call.request.name, OfferKind::Call, "call", call.request.span))
            .collect();
        self.offer(offers);
    }

    pub(crate) fn offer_timers(&mut self, name: &ast::Name, owner: Owner, kind: Option<KindId>) {
        if !self.is_cursor(name.span) {
            return;
        }
        let Some(members) = self.members(owner) else { return };
        let timers = members.timers.iter().enumerate();
        let of_kind = |at: usize| kind.is_none_or(|kind| members.kinds[kind].timers.contains(&(at as u32)));
        let names: Vec<SmolStr> =
            timers.filter(|(at, _)| of_kind(*at)).map(|(_, timer)| timer.name.clone()).collect();
        let offers: Vec<Offer> = names
            .iter()
            .map(|name| {
                let declaration = self.timer_span(owner, kind, name).unwrap_or_default();
                declared(name, OfferKind::Timer, "timer", declaration)
            })
            .collect();
        self.offer(offers);
    }

    pub(crate) fn offer_domains(&mut self, system: SystemId, input: &ast::Name, field: &ast::Name) {
        let inputs = &self.program.systems[system].members.inputs;
        let offers: Vec<Offer> = if self.is_cursor(input.span) {
            let with_fields = inputs.iter().filter(|variant| !variant.fields.is_empty());
            with_fields.map(|input| declared(&input.name, OfferKind::Input, "input", input.span)).collect()
        } else if self.is_cursor(field.span) {
            let fields = inputs.iter().find(|variant| variant.name == input.text).map(|input| &input.fields);
            let fields = fields.into_iter().flatten();
            fields.map(|(name, ty)| plain(name, OfferKind::Field, self.show(ty))).collect()
        } else {
            return;
        };
        self.offer(offers);
    }

    pub(crate) fn offer_inputs(&mut self, name: &ast::Name, system: SystemId) {
        if self.is_cursor(name.span) {
            let inputs = self.program.systems[system].members.inputs.iter();
            self.offer(Vec::from_iter(
                inputs.map(|it| declared(&it.name, OfferKind::Input, "input", it.span)),
            ));
        }
    }

    /// What a bound can count, with the declarations.
    pub(crate) fn offer_selections<'n>(
        &mut self,
        name: &ast::Name,
        known: impl Iterator<Item = (&'n SmolStr, Span)>,
    ) {
        if self.is_cursor(name.span) {
            self.offer(known.map(|(name, declaration)| {
                declared(name, OfferKind::Word, "only these firings", declaration)
            }));
        }
    }

    pub(crate) fn offer_kinds(&mut self, name: &ast::Name, system: SystemId) {
        if self.is_cursor(name.span) {
            let kinds = self.program.systems[system].members.kinds.values();
            let offers: Vec<Offer> = kinds
                .map(|kind| declared(&kind.name, OfferKind::NodeKind, "kind of node", kind.span))
                .collect();
            self.offer(offers);
        }
    }

    /// Offers the names that a rule of a `program` can be about.
    pub(crate) fn offer_declared(&mut self, name: &ast::Name, kind: OfferKind, known: &[(SmolStr, Span)]) {
        if self.is_cursor(name.span) {
            self.offer(known.iter().map(|(name, declaration)| declared(name, kind, "", *declaration)));
        }
    }

    pub(crate) fn offer_properties(&mut self, name: &ast::Name, system: Option<SystemId>) {
        if !self.is_cursor(name.span) {
            return;
        }
        let mut offers: Vec<Offer> = Vec::new();
        if let Some(system) = system {
            let members = &self.program.systems[system].members;
            offers.extend(members.properties.iter().map(|property| {
                let name = crate::hir::declared_name(&property.name);
                declared(name, OfferKind::Property, first_line(&property.doc), property.span)
            }));
            let monitors = members.monitors.iter();
            offers.extend(
                monitors.map(|monitor| declared(&monitor.name, OfferKind::Property, "monitor", monitor.span)),
            );
        }
        let no_fault = "no handler has a runtime error, and every `assert` holds";
        offers.push(plain(verdi_core::PropertyKind::NO_FAULT, OfferKind::Property, no_fault));
        self.offer(offers);
    }
}

fn first_line(doc: &str) -> &str {
    doc.lines().next().unwrap_or_default()
}
