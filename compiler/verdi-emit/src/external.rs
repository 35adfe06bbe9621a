//! The modules for an `extern` machine: a trait for the user's code, the model that implements it at first, and a test that compares the
//! two.

use crate::Emitter;
use crate::names::{NameScope, Names, camel, distinct, file_name, labels, snake};
use crate::signature::Signature;
use std::fmt::Write;
use verdi_diagnostics::{Diagnostic, codes};
use verdi_hir::hir::{CtorRef, FnId, Program, SystemId, TypeId};
use verdi_hir::{Replicated, innermost, only_reads, reads_caller};

/// An `extern` machine, and its names in Rust.
#[derive(Clone)]
pub(crate) struct ExternMachine {
    external: Replicated,
    /// Copies of `S.init` and `S.apply` for the model. Calls of the originals run the user's code.
    model_init: FnId,
    model_apply: FnId,
    /// The trait.
    name: String,
    /// The type of the state on nodes.
    state: String,
    /// The type of the model's state.
    model: String,
    /// The module with the trait.
    module: String,
    /// The module with the user's code.
    own: String,
    /// Whether the model is being emitted, so that `S.State` is the type of the model.
    in_model: bool,
}

/// The names and contents of the files for an `extern` machine.
pub(crate) struct MachineFiles {
    /// The module with the trait.
    pub(crate) module: (String, String),
    /// The initial content of the user's module.
    pub(crate) own: (String, String),
    /// See [`crate::Modules`].
    pub(crate) test: String,
}

impl ExternMachine {
    /// The `extern` machine of a system, if it has one.
    pub(crate) fn of(
        program: &mut Program,
        system: SystemId,
        names: &mut Names,
    ) -> Result<Option<Self>, Vec<Diagnostic>> {
        let machine = &program.systems[innermost(program, system)];
        let (name, span) = (machine.name.clone(), machine.span);
        if !machine.external {
            return Ok(None);
        }
        let Some(external) = Replicated::external(program, system) else {
            let message = format!("`{name}` is extern, and nothing here runs it as a machine");
            return Err(vec![Diagnostic::error(codes::V0761, span, message).note(format!(
                "deploy it within a transformer that takes a machine: `--system 'raft({name})'`"
            ))]);
        };
        let Names { types, modules, .. } = names;
        let mut copy = |id: FnId, what: &str| {
            let mut def = program.fns[id].clone();
            def.name = format!("{name}.{what}").into();
            program.fns.push(def)
        };
        Ok(Some(Self {
            model_init: copy(external.init, "init"),
            model_apply: copy(external.apply, "apply"),
            external,
            name: types.unique(camel(&name)),
            state: types.unique(camel(&format!("{name}.State"))),
            model: types.unique(camel(&format!("{name}.Model"))),
            module: modules.unique("machine".to_owned()),
            own: modules.unique(snake(&name)),
            in_model: false,
        }))
    }

    /// The type `S.State`, and its name in the model.
    pub(crate) fn model(&self) -> (TypeId, &str) {
        (self.external.state, &self.model)
    }

    /// An expression for the version of the user's code.
    pub(crate) fn version(&self) -> String {
        format!("<super::{}::State as super::{}::{}>::VERSION", self.own, self.module, self.name)
    }
}

/// The code for the inputs of a machine. Each has a method in the trait.
#[derive(Default)]
struct InputMethods {
    /// The declarations of the methods.
    methods: String,
    /// The arms of a `match` that calls the method for an input.
    arms: String,
    /// The methods of the model.
    model: String,
    /// Methods without content, for the documentation in the user's module.
    blank: String,
    /// The names of the inputs in the source.
    names: Vec<String>,
}

impl<'a> Emitter<'a> {
    /// Whether a type is `S.State` of the `extern` machine.
    pub(crate) fn is_external(&self, id: TypeId) -> bool {
        self.machine.as_ref().is_some_and(|machine| machine.external.state == id)
    }

    /// The type that replaces a type on nodes: the user's, or one that can also be that of an earlier program.
    pub(crate) fn type_on_nodes(&self, id: TypeId) -> Option<&str> {
        let user = self.machine.as_ref().filter(|machine| !machine.in_model && machine.external.state == id);
        let successor = self.succession().and_then(|succession| succession.type_on_nodes(id));
        user.map(|machine| machine.state.as_str()).or(successor)
    }

    /// The function that replaces a function on nodes, like [`Self::type_on_nodes`].
    pub(crate) fn function_on_nodes(&self, id: FnId) -> Option<Signature> {
        if let Some(succession) = self.succession() {
            return succession.function_on_nodes(id);
        }
        let machine = self.machine.as_ref()?;
        if id == machine.external.init {
            let name = format!("{}::default", machine.state);
            return Some(Signature { name, borrows: Vec::new(), faults: false });
        }
        let name = format!("super::{}::apply", machine.module);
        let runs = id == machine.external.apply;
        runs.then(|| Signature { name, borrows: vec![false, true, false], faults: true })
    }

    /// The path of the module with the type that replaces the state of a machine, and its name.
    pub(crate) fn machine_place(&self) -> Option<(String, Vec<String>)> {
        if let Some(succession) = self.succession() {
            return Some(succession.place());
        }
        let machine = self.machine.as_ref()?;
        Some((format!("super::{}", machine.module), vec![machine.state.clone()]))
    }

    /// A function of the model.
    fn model_function(&mut self, id: FnId) -> Signature {
        self.machine.iter_mut().for_each(|machine| machine.in_model = true);
        let signature = self.function(id);
        self.machine.iter_mut().for_each(|machine| machine.in_model = false);
        signature
    }

    /// The files for the `extern` machine, if there is one.
    pub(crate) fn machine_files(&mut self) -> Option<MachineFiles> {
        let machine = self.machine.clone()?;
        let system = &self.program.systems[machine.external.machine];
        let mut locals = NameScope::default();
        for (label, _) in system.members.inputs.iter().flat_map(|input| &input.fields) {
            locals.unique(snake(label));
        }
        let caller = reads_caller(&system.members).then(|| locals.unique("caller".to_owned()));
        let state = locals.unique("state".to_owned());
        let inputs = self.inputs(&machine, caller.as_deref(), &state);
        let (init, apply) =
            (self.model_function(machine.model_init), self.model_function(machine.model_apply));
        let borrowed = |at: usize| if apply.borrows.get(at) == Some(&true) { "&" } else { "" };
        let (whole, input) = (borrowed(0), borrowed(1));
        let fault = apply.question_mark();
        let apply = format!("{}({whole}std::mem::take(state), {input}input, caller){fault}", apply.name);
        let fault = if init.faults { ".unwrap_or_else(|fault| panic!(\"{fault}\"))" } else { "" };
        let init = format!("{}(){fault}", init.name);
        let doc = self.doc(system.span, &format!("`{}`.", system.name));
        // Text from the source comes last, because it may contain something like a placeholder.
        let values = [
            ("source", system.name.as_str()),
            ("name", &machine.name),
            ("nodes", &machine.state),
            ("model", &machine.model),
            ("module", &machine.module),
            ("own", &machine.own),
            ("file", &file_name(&machine.own)),
            ("init", &init),
            ("apply", &apply),
            ("state", &state),
            ("caller", caller.as_deref().unwrap_or("_")),
            ("arms", &inputs.arms),
            ("models", &inputs.model),
            ("blank", &inputs.blank),
            ("inputs", &inputs.names.join(", ")),
            ("methods", &inputs.methods),
            ("doc", &doc),
        ];
        let about =
            fill("The interface to the code of the machine `<source>`, which is in `<file>`.", &values);
        let module = self.module(&machine.module, &about, "", &fill(TEXT, &values));
        Some(MachineFiles {
            module: (machine.module.clone(), module),
            own: (machine.own.clone(), fill(OWN, &values)),
            test: fill(TEST, &values),
        })
    }

    fn inputs(&mut self, machine: &ExternMachine, caller: Option<&str>, state: &str) -> InputMethods {
        let members = &self.program.systems[machine.external.machine].members;
        let mut all = InputMethods::default();
        // The inputs of the machine are the first inputs of the system.
        let inputs = &self.system.members.inputs[..members.inputs.len()];
        let names = distinct(inputs.iter().map(|input| input.name.as_str()), snake);
        for ((at, input), name) in (0..).zip(inputs).zip(names) {
            let reads = only_reads(self.program, members, at);
            let (mut params, mut args, mut fields) = (String::new(), String::new(), Vec::new());
            for ((_, ty), field) in input.fields.iter().zip(labels(&input.fields)) {
                let (is_copy, ty) = (self.is_copy(ty), self.ty(ty));
                let _ = write!(params, ", {field}: {}{ty}", if is_copy { "" } else { "&" });
                let _ = write!(args, ", {}{field}", if is_copy { "*" } else { "" });
                fields.push((field.clone(), if is_copy { field } else { field + ".clone()" }));
            }
            if let Some(caller) = caller {
                let _ = write!(params, ", {caller}: Caller");
                let _ = write!(args, ", {caller}");
            }
            let (names, values) = fields.into_iter().unzip();
            let ctor = CtorRef::Input(at);
            let (pattern, value) = (self.make(ctor, names), self.make(ctor, values));
            let (own, passed, run) =
                if reads { ("&self", "&*", "&mut self.clone()") } else { ("&mut self", "&mut *", "self") };
            let asks = caller.unwrap_or("Caller::ANYBODY");
            let head = format!("fn {name}({own}{params}) -> Result<Vec<Output>, Fault>");
            let doc = self.doc(input.span, &format!("`{}`.", input.name));
            let _ = writeln!(all.methods, "{doc}{head};\n");
            let _ = writeln!(all.arms, "{pattern} => {}::{name}({passed}{state}{args})?,", machine.name);
            let _ = writeln!(all.model, "{head} {{ self::run({run}, {value}, {asks}) }}\n");
            let _ = writeln!(all.blank, "//!     {head} {{ Ok(vec![]) }}");
            all.names.push(format!("{:?}", input.name));
        }
        if members.inputs.len() < self.system.members.inputs.len() {
            all.arms.push_str("_ => Vec::new(),\n");
        }
        all
    }
}

/// Replaces the placeholders in a template.
pub(crate) fn fill(template: &str, values: &[(&str, &str)]) -> String {
    values.iter().fold(template.to_owned(), |text, (name, value)| text.replace(&format!("<{name}>"), value))
}

const TEXT: &str = r#"
/// The state of the machine on a node.
pub type <nodes> = Shared<super::<own>::State>;

<doc>///
/// The type that implements this trait is the state of the machine, which starts with its default. The same inputs must lead to the same
/// state and outputs on every node: nothing may depend on clocks, random numbers, or anything else outside. An error or a panic
/// fails the request, and the state stays as it was.
pub trait <name>: Wire + Default {
    /// Change this number whenever you change the type of the state. Nodes of different versions reject each other, and each other's folders.
    const VERSION: u64 = 0;

    <methods>
}

/// Handles an input. Returns the new state and the outputs.
///
/// # Errors
/// Returns the error of the machine's code, which fails the request.
pub fn apply<M: <name>>(mut <state>: Shared<M>, input: &Input, <caller>: Caller) -> Result<(Shared<M>, List<Output>), Fault> {
    let outputs = match input { <arms> };
    Ok((<state>, outputs.into_iter().collect()))
}

impl Default for <model> {
    fn default() -> Self { <init> }
}

impl <name> for <model> { <models> }

fn run(state: &mut <model>, input: Input, caller: Caller) -> Result<Vec<Output>, Fault> {
    let (after, outputs) = <apply>;
    *state = after;
    Ok(outputs.into_iter().collect())
}
"#;

const OWN: &str = r#"//! The code of the machine `<source>`. This file is yours: `verdic emit` never overwrites it.
//!
//! At first it uses the model that was checked. Replace it with your own type:
//!
//! ```ignore
//! use super::<module>::<name>;
//! use super::types::Output;
//! use serde::{Deserialize, Serialize};
//! use verdi_runtime::{Caller, Fault, List, Map, Set, Text};
//!
//! #[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
//! pub struct State {}
//!
//! impl <name> for State {
<blank>//! }
//! ```
//!
//! `cargo test` compares its outputs with those of the model.

pub use super::types::<model> as State;
"#;

const TEST: &str = r#"//! Compares the code in `src/<file>` with the machine `<source>` that was checked.

use {library}::<module>::apply;
use {library}::types::<model>;
use {library}::{Member, <own>};

#[test]
fn the_code_behaves_like_its_model() {
    let result = verdi_runtime::machine::check::<Member, <own>::State, <model>>(&[<inputs>], apply, apply);
    result.unwrap_or_else(|difference| panic!("the code of `<source>` differs from its model: {difference}"));
}
"#;
