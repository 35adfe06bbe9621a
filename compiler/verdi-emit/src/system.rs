//! The module for the system as a whole: its parameters, nodes and timers, and the interface to the runtime.

use crate::Emitter;
use crate::data::renamed;
use crate::fingerprint::hash;
use crate::members::{field_names, fields};
use crate::names::input_patterns;
use crate::takeover::Manifest;
use std::fmt::Write;
use verdi_core::{Durability, FieldRole, TimerRole};
use verdi_hir::hir::{Kind, Ty};
use verdi_hir::known;

impl Emitter<'_> {
    /// The text of the module, and the manifest of the crate.
    pub(crate) fn system_module(&mut self) -> (String, Manifest) {
        let parameters = self.parameters();
        let declarations = self.identity() + &self.timer_type();
        let mut text = parameters.clone() + &declarations;

        let outline = self.outline();
        let mut methods = self.replicated_log().unwrap_or_default() + &self.leadership() + &self.source_of();
        methods += &self.logged_items(&outline);
        self.identify_functions(&parameters, &declarations);
        if let Some(wire) = self.sent_functions.wire {
            let _ = write!(methods, "\nconst WIRE: u64 = {wire:#x};\n");
        }

        let declarations = declarations + &self.recorded();
        let handlers =
            self.handlers().unwrap_or_else(|| self.handlers_without_machine(&parameters, &declarations));
        text.push_str(&self.member(&parameters, handlers, &methods));

        let about = "The parameters, nodes and timers of the system, and the interface to `verdi-runtime`.";
        (self.module("system", about, "", &text), self.manifest(handlers, outline))
    }

    pub(crate) fn parameters(&mut self) -> String {
        let mut text = String::new();
        for at in 0..self.system.params.len() as u32 {
            let (param, value) = self.param(at);
            let (ty, value) = (self.ty(&param.ty), self.value(&param.ty, value));
            let (doc, name) = (
                format!("/// The parameter `{}` of the system.\n", param.name),
                &self.names.params[at as usize],
            );
            let _ = match self.is_copy(&param.ty) {
                true => writeln!(text, "{doc}pub const {name}: {ty} = {value};\n"),
                false => writeln!(text, "{doc}pub fn {name}() -> {ty} {{ {value} }}\n"),
            };
        }
        text
    }

    /// The type of nodes.
    fn identity(&self) -> String {
        let core = &self.applied.core;
        let all: Vec<String> = (0..core.nodes.len()).map(|node| format!("Self({node})")).collect();
        let mut text = format!(
            "/// A node of the system.\n#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]\npub struct Node(u32);\n\nimpl Node {{\n/// All nodes.\npub const ALL: [Self; {}] = [{}];\n",
            all.len(),
            all.join(", ")
        );
        let mut firsts = String::new();
        for (id, kind) in &core.kinds {
            let (names, shown) = (&self.names.kinds[&id], &kind.name);
            let name = &names.nodes;
            let first = kind.nodes.first().map_or(0, |node| node.as_u32());
            let past = first as usize + kind.nodes.len();
            let nodes = all[first as usize..past].join(", ");
            let _ = match kind.single {
                true => writeln!(text, "/// The node `{shown}`.\npub const {name}: Self = {nodes};"),
                false => writeln!(
                    text,
                    "/// The nodes `{shown}`.\npub const {name}: [Self; {}] = [{nodes}];",
                    kind.nodes.len()
                ),
            };
            let is = match kind.nodes.len() {
                0 => "false".to_owned(),
                1 => format!("self.0 == {first}"),
                _ => format!("({first}..{past}).contains(&self.0)"),
            };
            let _ = writeln!(
                firsts,
                "/// Whether it is a `{shown}`.\npub fn {}(self) -> bool {{ {is} }}\n",
                names.is()
            );
        }
        let starts: Vec<String> = core
            .kinds
            .values()
            .filter_map(|kind| kind.nodes.first())
            .map(|node| node.as_u32().to_string())
            .rev()
            .collect();
        let _ = writeln!(
            text,
            "\n{firsts}/// Its position among the nodes of its kind.\npub fn position(self) -> i64 {{ let first = [{}].into_iter().find(|first| *first <= self.0); i64::from(self.0 - first.unwrap_or(0)) }}\n}}\n",
            starts.join(", ")
        );
        let names: Vec<String> = core.nodes.values().map(|node| format!("{:?}", node.name)).collect();
        let _ = writeln!(text, "verdi_runtime::identity!(Node, [{}]);\n", names.join(", "));
        text
    }

    fn timer_type(&self) -> String {
        let timers = &self.system.members.timers;
        let (mut variants, mut names, mut schedules) = (String::new(), String::new(), String::new());
        let mut purposes = String::new();
        for (at, (timer, name)) in self.applied.core.timers.iter().zip(&self.names.timers).enumerate() {
            let logged = self.applied.core.logged_timer(at);
            let _ = writeln!(variants, "/// `{logged}`.\n{}{name},", renamed(&logged, name));
            let _ = writeln!(names, "Self::{name} => {logged:?},");
            let purpose = match timer.role {
                TimerRole::Declared => "Declared",
                TimerRole::Within | TimerRole::Sleep => "EndsWaits",
                TimerRole::Resume | TimerRole::Down => "Resumes",
            };
            let _ = writeln!(purposes, "Self::{name} => verdi_runtime::process::Purpose::{purpose},");
            let _ = writeln!(
                schedules,
                "Self::{name} => Schedule {{ every: {}, from: std::time::Duration::from_micros({}), to: std::time::Duration::from_micros({}) }},",
                timer.every, timer.from_us, timer.to_us
            );
        }
        let all: Vec<String> = self.names.timers.iter().map(|name| format!("Self::{name}")).collect();
        let purposes = match timers.iter().any(|timer| timer.ends_waits()) {
            true => format!(
                "\nfn purpose(self) -> verdi_runtime::process::Purpose {{ match self {{ {purposes} }} }}\n"
            ),
            false => String::new(),
        };
        format!(
            "/// The timers of all nodes.\n#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]\npub enum Timer {{ {variants} }}\n\nimpl verdi_runtime::process::Timer for Timer {{\nconst ALL: &'static [Self] = &[{}];\n\nfn name(self) -> &'static str {{ match self {{ {names} }} }}\n\nfn schedule(self) -> Schedule {{ match self {{ {schedules} }} }}\n{purposes}}}\n\n",
            all.join(", ")
        )
    }

    /// The type for the state of any node, which passes events to the handlers of its kind. `methods` are further methods for the runtime.
    fn member(&mut self, parameters: &str, handlers: u64, methods: &str) -> String {
        let core = &self.applied.core;
        let channel_items = self.channel_items();
        let kinds: Vec<&str> = self.names.kinds.values().map(|kind| kind.ty.as_str()).collect();
        let each = |code: &str| -> String {
            kinds.iter().map(|kind| format!("Self::{kind}(node) => {code},\n")).collect()
        };
        let variants: String = core
            .kinds
            .values()
            .zip(&kinds)
            .map(|(kind, ty)| format!("/// A `{}`.\n{}{ty}({ty}),\n", kind.name, renamed(&kind.name, ty)))
            .collect();
        let mut makes = String::new();
        for (at, kind) in self.names.kinds.values().enumerate() {
            let make = format!("Ok(Self::{ty}({ty}::new(node)?))", ty = kind.ty);
            // The last kind needs no test.
            let _ = match at + 1 == kinds.len() {
                true => write!(makes, "{make}"),
                false => writeln!(makes, "if node.{}() {{ return {make}; }}", kind.is()),
            };
        }

        let has_durable = self.is_durable();
        format!(
            "/// A node of any kind.\n#[allow(clippy::large_enum_variant, reason = \"there are few nodes, and they are not moved\")]\n#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]\npub enum Member {{ {variants} }}\n\n/// The effects of a handler.\npub type Effects = verdi_runtime::Effects<Member>;\n\nimpl verdi_runtime::Process for Member {{\ntype Node = Node;\ntype Message = Message;\ntype Input = Input;\ntype Output = Output;\ntype Timer = Timer;\n\nconst SYSTEM: &'static str = {:?};\nconst PROTOCOL: u64 = {};\nconst LOGIC: &'static [u64] = {};\nconst HANDLERS: u64 = {handlers:#x};\n{}{}{}const DURABLE: bool = {has_durable};\n\nfn new(node: Node) -> Result<Self, Fault> {{ {makes} }}\n\nfn timers(&self) -> &'static [Timer] {{ match self {{ {} }} }}\n\nfn start(&mut self, fx: &mut Effects) -> Handled {{ match self {{ {} }} }}\n\nfn input(&mut self, input: Input, caller: Caller, fx: &mut Effects) -> Handled {{ match self {{ {} }} }}\n\nfn message(&mut self, message: Message, source: Node, fx: &mut Effects) -> Handled {{ match self {{ {} }} }}\n\nfn timeout(&mut self, timer: Timer, fx: &mut Effects) -> Handled {{ match self {{ {} }} }}\n\nfn reboot(&mut self, fx: &mut Effects) -> Handled {{ match self {{ {} }} }}\n\nfn crash(&mut self) -> Result<(), Fault> {{ match self {{ {} }} }}\n\nfn take_changed(&mut self) -> bool {{ match self {{ {} }} }}\n{}}}\n",
            self.applied.core.name,
            self.protocol(),
            numbers(&self.logic(parameters)),
            match &self.first_states(parameters)[..] {
                [] => String::new(),
                all => format!("const FIRST_STATES: &'static [u64] = {};\n", numbers(all)),
            },
            self.stored_values(),
            self.takeover_items(),
            kinds.iter().map(|kind| format!("Self::{kind}(_) => {kind}::TIMERS,\n")).collect::<String>(),
            each("node.start(fx)"),
            each("node.input(input, caller, fx)"),
            each("node.message(message, source, fx)"),
            each("node.timeout(timer, fx)"),
            each("node.reboot(fx)"),
            each("node.crash()"),
            each("node.take_changed()"),
            self.recorded()
                + &self.implementation_method()
                + &self.ticket_counter_method()
                + &self.wait_items()
                + &channel_items
                + &self.may_answer()
                + &self.session_requests()
                + &self.keeps_state()
                + &self.recover_from()
                + &self.summary()
                + &self.relies_on()
                + methods,
        )
    }

    /// Whether nodes keep anything on their disks. A clock must not go back, so it is durable too.
    pub(crate) fn is_durable(&self) -> bool {
        let mut fields = self.system.members.kinds.values().flat_map(|kind| kind.fields.values());
        self.reads_clock() || fields.any(|field| field.durability == Durability::Durable)
    }

    /// The constants with which the runtime reads the values that other programs have stored.
    fn stored_values(&self) -> String {
        let transformers = format!("const TRANSFORMERS: Option<usize> = Some({});\n", self.transformers());
        transformers + &self.defaults.constant() + &self.sent_functions.constant()
    }

    /// What the runtime has to record besides events: choices, and the time.
    fn recorded(&self) -> String {
        let chooses = self.applied.core.chooses() || self.has_wrapped_extern_kinds();
        let all = [("CHOOSES", chooses), ("READS_CLOCK", self.reads_clock())];
        all.iter()
            .filter(|(_, is_so)| *is_so)
            .map(|(name, _)| format!("\nconst {name}: bool = true;\n"))
            .collect()
    }

    /// Whether any node reads `now`.
    pub(crate) fn reads_clock(&self) -> bool {
        self.applied.core.kinds.values().any(|kind| kind.own_field(FieldRole::Clock).is_some())
    }

    /// The function that says which inputs never have an output.
    fn may_answer(&self) -> String {
        let mut members = &self.system.members;
        let mut layer = self.applied.system;
        while let Some((name, subject)) = self.library_transformer(layer)
            && known::TRANSPARENT.contains(&name)
        {
            members = &self.program.systems[subject].members;
            layer = subject;
        }

        let patterns = input_patterns(&self.system.members.inputs);
        let silent = (0..members.inputs.len() as u32)
            .filter(|input| !verdi_hir::may_answer(self.program, members, *input));
        let silent: Vec<&str> = silent.map(|input| &*patterns[input as usize]).collect();
        if silent.is_empty() {
            return String::new();
        }
        format!("\nfn may_answer(input: &Input) -> bool {{ !matches!(input, {}) }}\n", silent.join(" | "))
    }

    /// The method for the fields with short values.
    fn summary(&self) -> String {
        let mut has_any = false;
        let kinds = self.system.members.kinds.values().zip(self.names.kinds.values());
        let arms: String = kinds
            .map(|(kind, names)| {
                let owners = [(Durability::Durable, "node.durable"), (Durability::Volatile, "node")];
                let mut shown = String::new();
                for (durability, owner) in owners {
                    let fields = fields(kind, durability);
                    for (field, name) in fields.iter().zip(field_names(&fields)) {
                        if self.is_short(&field.ty) && !field.role.is_hidden() && !self.is_extern_kind(kind) {
                            let _ =
                                write!(shown, "({:?}, format!(\"{{:?}}\", {owner}.{name})), ", field.name);
                        }
                    }
                }
                has_any |= !shown.is_empty();
                let node = if shown.is_empty() { "_" } else { "node" };
                format!("Self::{}({node}) => vec![{shown}],\n", names.ty)
            })
            .collect();
        if !has_any {
            return String::new();
        }
        let [vec, string] = ["std::vec::Vec", "std::string::String"].map(|path| self.names.prelude(path));
        format!("\nfn summary(&self) -> {vec}<(&'static str, {string})> {{ match self {{ {arms} }} }}\n")
    }

    /// Whether all values of a type are short and have no parts: numbers, nodes and constructors.
    pub(crate) fn is_short(&self, ty: &Ty) -> bool {
        match ty {
            Ty::Bool | Ty::Int | Ty::Time | Ty::Duration => true,
            Ty::Data(id, args) if self.program.builtin.option == Some(*id) => args.iter().all(is_node),
            Ty::Data(id, _) => {
                let ctors = &self.program.types[*id].ctors;
                !ctors.is_empty() && ctors.iter().all(|ctor| ctor.fields.is_empty())
            }
            ty => is_node(ty),
        }
    }

    /// The methods that say which nodes are members, if a kind keeps that in `members`: a set of nodes, or a list of such sets.
    fn relies_on(&self) -> String {
        let members = |kind: &Kind, in_list: &str| {
            [(Durability::Volatile, "node"), (Durability::Durable, "node.durable")].iter().find_map(
                |(durability, owner)| {
                    let fields = fields(kind, *durability);
                    let at = fields.iter().position(|field| field.name == known::raft::MEMBERS)?;
                    let place = format!("{owner}.{}", field_names(&fields).get(at)?);
                    match &fields[at].ty {
                        Ty::Set(node) if is_node(node) => Some(format!("{place}.contains(&other)")),
                        Ty::List(sets) if matches!(&**sets, Ty::Set(node) if is_node(node)) => {
                            Some(format!("{place}.iter().{in_list}(|members| members.contains(&other))"))
                        }
                        _ => None,
                    }
                },
            )
        };
        let kinds = || self.system.members.kinds.values().zip(self.names.kinds.values());
        if kinds().all(|(kind, _)| members(kind, "any").is_none()) {
            return String::new();
        }
        let method = |name: &str, in_list: &str| {
            let arms = kinds().map(|(kind, names)| match members(kind, in_list) {
                Some(members) => format!("Self::{}(node) => {members},\n", names.ty),
                None => format!("Self::{}(_) => true,\n", names.ty),
            });
            format!(
                "\nfn {name}(&self, other: Node) -> bool {{ match self {{ {} }} }}\n",
                arms.collect::<String>()
            )
        };
        format!(
            "\nconst HAS_MEMBERS: bool = true;\n{}{}",
            method("relies_on", "any"),
            method("is_member", "last().is_some_and")
        )
    }

    /// An expression for a number that identifies the protocol, so that incompatible nodes reject each other. It is the FNV-1a hash of the
    /// names of all nodes and of all types, with the meanings of functions.
    pub(crate) fn protocol(&self) -> String {
        let core = &self.applied.core;
        let types = core.types.all_data().flat_map(|(_, data)| {
            // The places of waits are named by their lines, which a comment changes.
            let is_named = !verdi_core::is_hidden(&data.name);
            let ctors = data
                .ctors
                .iter()
                .map(move |ctor| format!("{}{:?}", if is_named { &ctor.name } else { "" }, ctor.fields));
            std::iter::once(data.name.to_string()).chain(ctors)
        });
        let mut text: String = core.nodes.values().map(|node| node.name.to_string()).chain(types).collect();
        // Its snapshots have the time after the state.
        text.extend(self.reads_clock().then_some("#now"));
        let number = hash(&text) ^ self.sent_functions.salt;
        match (&self.machine, self.succession()) {
            (Some(machine), _) => format!("{number:#x} ^ {}", machine.version()),
            (None, Some(succession)) => format!("{number:#x} ^ {}", succession.protocol()),
            (None, None) => format!("{number:#x}"),
        }
    }
}

/// A slice of fingerprints.
fn numbers(all: &[u64]) -> String {
    let all: Vec<String> = all.iter().map(|number| format!("{number:#x}")).collect();
    format!("&[{}]", all.join(", "))
}

pub(crate) fn is_node(ty: &Ty) -> bool {
    matches!(ty, Ty::Node | Ty::Kind(..) | Ty::Wrapper(..))
}
