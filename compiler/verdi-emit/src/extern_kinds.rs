//! The files for `--extern`: a module with a trait for each extern kind, and a submodule for each in which
//! the user implements it. The kind's own module stays as it is, because simulations and tests run the model.

mod eligibility;
mod wrapped;

use crate::external::fill;
use crate::names::{NameScope, Names, bare, file_name, labels, snake};
use crate::{Emitter, Layout, Source};
use std::collections::BTreeSet;
use std::fmt::Write;
use verdi_diagnostics::Diagnostic;
use verdi_hir::hir::{Call, CtorRef, Kind, KindId, Program, SystemId, Ty};

/// The first line of the module with the traits.
const ABOUT: &str = "The traits of the extern nodes. Your code implements them in the submodules.";

/// The kinds whose calls the user's code answers.
#[derive(Clone)]
pub(crate) struct ExternKinds {
    /// In the innermost system.
    ids: BTreeSet<KindId>,
    /// The module with the traits.
    pub(crate) module: String,
}

impl ExternKinds {
    /// Looks up the kinds that `--extern` names. `None` if it names none.
    pub(crate) fn of(
        program: &Program,
        system: SystemId,
        source: &Source<'_>,
        names: &mut Names,
    ) -> Result<Option<Self>, Vec<Diagnostic>> {
        let mut ids = BTreeSet::new();
        let mut errors = Vec::new();
        for name in BTreeSet::from_iter(source.extern_kinds) {
            match eligibility::find(program, system, name) {
                Ok(id) => {
                    ids.insert(id);
                }
                Err(more) => errors.extend(more),
            }
        }

        if !errors.is_empty() {
            return Err(errors);
        }
        Ok((!ids.is_empty()).then(|| Self { ids, module: names.modules.unique("externs".to_owned()) }))
    }
}

/// What a crate has for its extern kinds.
#[derive(Default)]
pub(crate) struct ExternFiles {
    /// The name and text of the module with the traits.
    pub(crate) module: Option<(String, String)>,
    /// See [`crate::Modules::stubs`].
    pub(crate) stubs: Vec<(String, String)>,
    /// For each kind, a line that says where its code belongs.
    pub(crate) notes: Vec<String>,
}

/// The code for the calls of a kind.
#[derive(Default)]
struct CallMethods {
    /// The methods of the trait.
    declarations: String,
    /// The methods in the user's file, which fail until they are written.
    stubs: String,
    /// The arms of a `match` that calls the method for a request.
    arms: String,
}

impl<'a> Emitter<'a> {
    pub(crate) fn is_extern_kind(&self, kind: &Kind) -> bool {
        self.source.extern_kinds.iter().any(|name| name == kind.name.as_str())
    }

    /// The method through which the runtime finds the user's code.
    pub(crate) fn implementation_method(&self) -> String {
        let Some(ExternKinds { module, .. }) = &self.extern_kinds else { return String::new() };
        format!(
            "\nfn implementation(node: Node) -> {LOOKUP_RESULT} {{ super::{module}::implementation(node) }}\n"
        )
    }

    /// The files for the extern kinds. They use no types besides those of messages.
    pub(crate) fn extern_files(&mut self, layout: Layout) -> ExternFiles {
        let mut files = ExternFiles::default();
        let Some(ExternKinds { ids, module }) = self.extern_kinds.clone() else { return files };
        let system = self.innermost();
        let message = self.innermost_message();
        let message = self.ty(&message);
        let is_wrapped = self.has_wrapped_extern_kinds();
        let mut submodules = NameScope::from_iter(["r#mod", "std", "verdi_runtime"]);
        let mut text = IMPORTS.to_owned();
        let mut lookups = String::new();

        for id in ids {
            let kind = &system.members.kinds[id];
            let methods = self.call_methods(id);
            let names = &self.names.kinds[&id];
            let own = submodules.unique(names.module.clone());

            // Text from the source comes last, because it may contain something like a placeholder.
            let values = [
                ("kind", kind.name.as_str()),
                ("name", &names.ty),
                ("is", &names.is()),
                ("own", &own),
                ("bare", bare(&own)),
                ("message", &message),
                ("key", if is_wrapped { "key" } else { "_" }),
                ("repetition", if is_wrapped { REPEATED } else { NOT_REPEATED }),
                ("arms", &methods.arms),
                ("stubs", &methods.stubs),
                ("declarations", &methods.declarations),
            ];
            text.push_str(&fill(TRAIT, &values));
            lookups.push_str(&fill(LOOKUP, &values));

            let code = format!("{IMPORTS}{}", fill(STUB, &values));
            let stub = self.module(&module, &fill(ABOUT_STUB, &values), ALLOWED_IN_STUB, &code);
            let path = format!("{module}/{}", file_name(&own));
            files.notes.push(format!("`{}` is extern: your code in src/{path} answers its calls", kind.name));
            // The stub is one level below the other modules.
            files.stubs.push((path, layout(stub.replace("use super::", "use crate::"))));
        }

        let _ = writeln!(
            text,
            "pub(crate) fn implementation(node: Node) -> {LOOKUP_RESULT} {{ {lookups} None }}"
        );
        let text = self.module(&module, ABOUT, ALLOWED_IN_TRAITS, &text);
        files.module = Some((module, text));
        files
    }

    fn call_methods(&mut self, kind: KindId) -> CallMethods {
        let mut names = NameScope::from_iter(["new"]);
        let mut methods = CallMethods::default();
        for (call, request) in self.requests_to(kind) {
            let method = names.unique(snake(&call.request.name));
            self.add_call_method(&mut methods, call, request, &method);
        }
        methods
    }

    /// The calls of a kind of the innermost system, each with the position of its request among the messages.
    fn requests_to(&self, kind: KindId) -> impl Iterator<Item = (&'a Call, u32)> + use<'a> {
        let members = &self.innermost().members;
        // Each request is followed by its answer.
        let requests = (members.first_request()..).step_by(2);
        members.calls.iter().zip(requests).filter(move |(call, _)| call.kind == kind)
    }

    /// The constructor of a message of the innermost system, and its fields.
    fn innermost_ctor(&self, position: u32) -> (CtorRef, &'a [(smol_str::SmolStr, Ty)]) {
        match self.innermost_message() {
            Ty::Data(id, _) => {
                (CtorRef::Data(id, position), &self.program.types[id].ctors[position as usize].fields)
            }
            _ => (CtorRef::Message(position), &self.system.members.messages[position as usize].fields),
        }
    }

    /// Adds the code for a call, whose request is at a position among the messages.
    fn add_call_method(&mut self, methods: &mut CallMethods, call: &Call, request: u32, method: &str) {
        let name = call.request.name.as_str();
        let (answer, answer_fields) = self.innermost_ctor(request + 1);
        let (request, all) = self.innermost_ctor(request);
        let declared = &all[..call.request.fields.len()];
        let has_key = self.has_wrapped_extern_kinds();

        let mut locals =
            NameScope::from_iter(["service", "asker", "ticket"].into_iter().chain(has_key.then_some("key")));
        let mut params = if has_key { ", key: &str".to_owned() } else { String::new() };
        let mut fields = Vec::new();
        for ((_, ty), label) in declared.iter().zip(labels(declared)) {
            let field = locals.unique(label);
            let _ = write!(params, ", {field}: {}", self.ty(ty));
            fields.push(field);
        }

        let result = call.result.as_ref().map_or_else(|| "()".to_owned(), |_| self.ty(&answer_fields[0].1));
        let head = format!("fn {method}(&self, asker: Node{params}) -> Result<{result}>");
        let doc = self.doc(call.span, &format!("`on call {name}`."));
        let _ = writeln!(methods.declarations, "{doc}{head};\n");
        let _ = writeln!(methods.stubs, "{head} {{ Err(\"it is not implemented\".into()) }}\n");

        let key = if has_key { "key, " } else { "" };
        let run = format!(
            "{}::{method}(service, asker, {key}{})",
            self.names.kinds[&call.kind].ty,
            fields.join(", ")
        );
        fields.resize(all.len() - 1, "_".to_owned());
        fields.push("ticket".to_owned());
        let pattern = self.ctor_pattern(request, &fields);
        let (binding, values) = match call.result {
            Some(_) => ("let value = ", vec!["value".to_owned(), "ticket".to_owned()]),
            None => ("", vec!["ticket".to_owned()]),
        };
        let answer = self.make(answer, values);
        let _ = writeln!(
            methods.arms,
            "{pattern} => {{ {binding}verdi_runtime::external::named({name:?}, {run})?; \
             Ok(ticket.map(|ticket| {answer})) }}"
        );
    }
}

/// What a later crate has in place of the module with the traits.
pub(crate) const WITHOUT_USERS_CODE: &str = "//! The traits of the extern nodes. They are left out here.

use super::system::{Member, Node};

pub fn implementation(_: Node) -> Option<verdi_runtime::external::Implementation<Member>> { None }
";

const IMPORTS: &str = "use verdi_runtime::external::Result;\n";

const ALLOWED_IN_TRAITS: &str = r#"#![allow(clippy::all, reason = "the calls are those of the source")]"#;

const TRAIT: &str = r"
pub mod <own>;

/// The calls of `<kind>`. They run on threads of their own, and may block.
///
<repetition>
pub trait <name>: std::marker::Send + std::marker::Sync + std::marker::Sized + 'static {
    /// The number of calls that may run at once. Further ones wait in a queue.
    const CONCURRENT_CALLS: usize = 32;

    /// Runs whenever the node starts. After an error, the node does not start.
    fn new(node: Node) -> Result<Self>;

    <declarations>
}

fn call_<bare>(service: &<own>::<name>, request: <message>, asker: Node, <key>: &str) -> Result<Option<<message>>> {
    match request { <arms> _ => Ok(None) }
}
";

const NOT_REPEATED: &str = "/// If a call returns an error or panics, the node that asked gets no answer.";

const REPEATED: &str = "\
/// A call runs again if it returns an error or panics, or if the node stops before it has stored the result.
/// Every repetition has the same `key`, and no other call has it. Pass it on as an idempotency key.";

const LOOKUP_RESULT: &str = "Option<verdi_runtime::external::Implementation<Member>>";

const LOOKUP: &str = r"
if node.<is>() {
    return Some(verdi_runtime::external::Implementation::<Member>::new(
        <<own>::<name> as <name>>::CONCURRENT_CALLS,
        <<own>::<name> as <name>>::new,
        call_<bare>,
    ));
}
";

const ABOUT_STUB: &str = "The code of `<kind>`. This file is yours: `verdic emit` never overwrites it.";

const ALLOWED_IN_STUB: &str = r#"#![allow(unused_variables, reason = "the calls are not implemented yet")]"#;

const STUB: &str = r"
/// What the calls share, such as a pool of connections.
pub struct <name> {}

impl super::<name> for <name> {
    fn new(node: Node) -> Result<Self> { Ok(Self {}) }

    <stubs>
}
";
