//! The module of a kind: its state, handlers and procs.

use crate::Emitter;
use crate::body::{Body, ReturnForm, Site};
use crate::data::renamed;
use crate::logged::IS_NEWLY_LOGGED;
use crate::members::{field_names, fields, method, ticket_counter};
use crate::names::{NameScope, bare};
use crate::procs::Procs;
use crate::waits::DeployedKind;
use std::fmt::Write;
use verdi_core::Durability;
use verdi_hir::hir::{EventClass, Field, Kind, KindId, ProcId, ProcRole};

/// The methods that every kind has.
const METHODS: &[&str] = &["new", "crash", "take_changed", "start", "input", "message", "timeout", "reboot"];

/// The methods of its traits. Rust may prefer them to a proc of the same name.
const TRAIT_METHODS: &[&str] = &["clone", "clone_from", "eq", "ne", "fmt", "serialize", "into", "try_into"];

impl<'a> Emitter<'a> {
    /// The module of a kind.
    pub(crate) fn kind(&mut self, id: KindId, kind: &'a DeployedKind) -> String {
        let is_changed = kind.modelled.waits().is_some() || self.logged_depth().is_some();
        self.is_for_fingerprint = is_changed;
        let mut text = self.kind_code(id, kind);
        self.is_for_fingerprint = false;

        self.fingerprinted.push_str(&text);
        if is_changed && self.errors.is_empty() {
            text = self.kind_code(id, kind);
        }

        let doc = match self.nodes(id) {
            (_, true) => format!("The node `{}`.", kind.emitted.name),
            (nodes, false) => format!("The {nodes} nodes `{}`.", kind.emitted.name),
        };
        self.code_module(&self.names.kinds[&id].module.clone(), &doc, &text)
    }

    fn kind_code(&mut self, id: KindId, deployed: &'a DeployedKind) -> String {
        let kind = if self.is_for_fingerprint { &deployed.modelled } else { &deployed.emitted };
        let name = self.names.kinds[&id].ty.clone();
        let mut methods: NameScope = METHODS.iter().chain(TRAIT_METHODS).copied().collect();
        let detours = self.first_event_detours(kind);
        self.procs = Procs::new(kind, &Vec::from_iter(detours.iter().map(|(from, _)| *from)), &mut methods);

        let mut text = self.state(kind, &name);
        let _ = writeln!(text, "impl {name} {{");
        text.push_str(&self.timers(kind));
        text.push_str(&self.new_method(kind, &name));
        text.push_str(&self.crash_method(kind));
        for class in EventClass::ALL {
            text.push_str(&self.dispatch(kind, class, &mut methods));
        }

        let mut next = 0;
        while let Some(&proc) = self.procs.called.get(next) {
            let detour = detours.iter().find(|(from, _)| *from == proc).map(|(_, to)| *to);
            text.push_str(&self.proc(kind, proc, detour));
            next += 1;
        }
        if !self.is_for_fingerprint {
            text.push_str(&self.changes_method(id, deployed, &mut methods));
        }
        text + "}\n"
    }

    fn state(&mut self, kind: &'a Kind, name: &str) -> String {
        let doc = self.doc(kind.span, &format!("The state of a `{}`.", kind.name));
        let mut text = format!(
            "{doc}{DERIVE}pub struct {name} {{\n/// The node itself.\n#[serde(rename = \"self\")]\npub me: Node,\n"
        );
        let durable = fields(kind, Durability::Durable);
        if !durable.is_empty() {
            let _ = writeln!(
                text,
                "/// The state that survives a crash.\n#[serde(rename = \"durable state\")]\npub durable: Durable<{name}Durable>,"
            );
        }
        self.state_fields(&mut text, &fields(kind, Durability::Volatile));
        text.push_str("}\n\n");
        if !durable.is_empty() {
            // `Self_Durable` is not in camel case, but programs may name it.
            let allow = if name.ends_with('_') { "#[allow(non_camel_case_types)]\n" } else { "" };
            let _ = writeln!(
                text,
                "/// The durable state of a [`{name}`].\n{allow}{DERIVE}pub struct {name}Durable {{"
            );
            self.state_fields(&mut text, &durable);
            text.push_str("}\n\n");
        }
        text
    }

    fn state_fields(&mut self, text: &mut String, fields: &[&'a Field]) {
        for (field, name) in fields.iter().zip(field_names(fields)) {
            let (doc, ty) = (self.doc(field.span, ""), self.ty(&field.ty));
            let renamed = renamed(&field.name, bare(&name));
            let _ = writeln!(text, "{doc}{renamed}pub {name}: {ty},");
        }
    }

    fn timers(&self, kind: &Kind) -> String {
        let timers: Vec<String> = kind.timers.iter().map(|timer| self.timer(*timer)).collect();
        format!(
            "/// The timers that it uses.\npub const TIMERS: &'static [Timer] = &[{}];\n\n",
            timers.join(", ")
        )
    }

    fn new_method(&mut self, kind: &'a Kind, name: &str) -> String {
        let mut faults = false;
        let mut values = |emitter: &mut Self, fields: &[&'a Field]| {
            let mut text = String::new();
            for (field, name) in fields.iter().zip(field_names(fields)) {
                let mut body = Body::new(emitter, &field.init, Site::Initial);
                let _ = write!(text, "{name}: {}, ", body.initial());
                faults |= body.faults;
            }
            text
        };
        let volatile = values(self, &fields(kind, Durability::Volatile));
        let durable = fields(kind, Durability::Durable);
        let durable = match durable.is_empty() {
            true => String::new(),
            false => format!("durable: Durable::new({name}Durable {{ {} }}), ", values(self, &durable)),
        };
        format!(
            "/// The initial state of a node.\n///\n/// # Errors\n/// Returns the fault of an initial value.\npub fn new(me: Node) -> Result<Self, Fault> {{ Ok(Self {{ me, {durable}{volatile} }}) }}\n\n"
        )
    }

    /// Statements that compute the initial values of some fields again.
    pub(crate) fn reset_fields(&mut self, kind: &'a Kind, is_new: fn(&Field) -> bool) -> String {
        let mut text = String::new();
        for (id, field) in kind.fields.iter().filter(|(_, field)| is_new(field)) {
            if field.durability == Durability::Ghost {
                self.unsupported(field.span, "ghost state with several initial values");
                continue;
            }
            let mut body = Body::new(self, &field.init, Site::Node(kind));
            let _ = writeln!(text, "{} = {};", body.field(id), body.initial());
        }
        text
    }

    fn crash_method(&mut self, kind: &'a Kind) -> String {
        let chosen =
            self.reset_fields(kind, |field| field.is_chosen && field.durability == Durability::Volatile);
        let (keeps, changed) = match fields(kind, Durability::Durable).is_empty() {
            true => ("*self = Self::new(self.me)?;", "false"),
            false => (
                "let durable = self.durable.clone();\n*self = Self { durable, ..Self::new(self.me)? };",
                "self.durable.take_changed()",
            ),
        };
        format!(
            "/// Resets all state that does not survive a crash.\n///\n/// # Errors\n/// Returns the fault of an initial value.\npub fn crash(&mut self) -> Result<(), Fault> {{ {keeps} {chosen}Ok(()) }}\n\n/// Whether durable state may have changed since the last call.\npub fn take_changed(&mut self) -> bool {{ {changed} }}\n\n"
        )
    }

    /// The method of `Member` through which the runtime reserves tickets. Empty if no handler waits.
    pub(crate) fn ticket_counter_method(&self) -> String {
        let kinds = &self.system.members.kinds;
        if kinds.values().all(|kind| ticket_counter(kind).is_none()) {
            return String::new();
        }

        let mut arms = String::new();
        for (kind, names) in kinds.values().zip(self.names.kinds.values()) {
            let _ = match ticket_counter(kind) {
                Some(counter) => writeln!(arms, "Self::{}(node) => Some(&mut node.{counter}),", names.ty),
                None => writeln!(arms, "Self::{}(_) => None,", names.ty),
            };
        }
        format!("\nfn ticket_counter(&mut self) -> Option<&mut i64> {{ match self {{ {arms} }} }}\n")
    }

    /// The method for a proc, which may have a [detour](Self::first_event_detours).
    fn proc(&mut self, kind: &'a Kind, id: ProcId, detour: Option<ProcId>) -> String {
        let proc = &kind.procs[id];
        let name = self.procs.called(id);
        let result = proc.result.as_ref().map_or_else(|| "()".to_owned(), |ty| self.ty(ty));
        let is_innermost = proc.depth as usize == self.transformers();
        let mut code = String::new();
        if let Some(other) = detour {
            let fx = if self.procs.is_read_only(other) { "" } else { "fx" };
            let _ =
                writeln!(code, "if {IS_NEWLY_LOGGED} {{ return self.{}({fx}); }}", self.procs.called(other));
        }

        let mut body = Body::new(self, &proc.code, Site::Node(kind));
        if is_innermost && proc.role == ProcRole::Handlers(EventClass::Input) {
            body.report_unhandled();
        }
        body.returns = ReturnForm { has_value: proc.result.is_some(), in_result: true };
        let params: Vec<String> = proc.code.params.iter().map(|param| body.param(*param, false)).collect();
        let own_code = body.function_body();

        if is_innermost && proc.role == ProcRole::Handlers(EventClass::Message) {
            code += &self.answers_of_users_code(kind, proc, &params);
        }
        code += &own_code;
        let doc = self.doc(proc.span, "");
        method(&doc, &name, &params, &result, &code, self.procs.is_read_only(id))
    }
}

const DERIVE: &str = "#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]\n";
