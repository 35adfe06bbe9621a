//! Programs that take over from an earlier one whose types differ, or whose handlers around the machine do.
//!
//! The new crate contains the modules of the earlier one. It translates messages, inputs and outputs between
//! the two, and the state of nodes. The state of the machine that the nodes replicate stays that of the
//! earlier program until the first input that was taken when all nodes ran the new one.

mod losses;
mod pairing;
mod states;
mod time;
mod translation;

use super::manifest::{Machine, MachineCode};
use super::stored_names::StoredNames;
use super::types::{Side, Type};
use super::{Earlier, NO_MACHINE, Refusal, Successors, Takeover};
use crate::Emitter;
use crate::data::CARRIER;
use crate::external::fill;
use crate::names::Names;
use crate::package::{ALLOWED_IN_CODE, format};
use crate::signature::Signature;
use pairing::Pairing;
use states::{Continuation, Owner};
use translation::{Translator, Way};
use verdi_hir::Replicated;
use verdi_hir::hir::{FnId, TypeId};

/// How a new crate takes over from an earlier one with other types.
pub(crate) struct Succession {
    machine: Replicated,
    /// The type on nodes that stands for the state of the machine, in either program.
    state: String,
    /// The module with this type and all translations, and the module with the earlier program.
    module: String,
    pub(crate) before: String,
    /// The machine of the earlier program.
    code_before: MachineCode,
    /// Whether the machine itself is being emitted, so that its state is its own.
    in_machine: bool,
}

/// The functions of the machine, which replace those of the earlier program.
pub(crate) struct MachineFunctions {
    apply: Signature,
    init: Signature,
    advance: Option<Signature>,
    due: Option<Signature>,
}

impl Succession {
    pub(super) fn new(machine: Replicated, names: &mut Names, before: &Machine) -> Result<Self, Refusal> {
        Ok(Self {
            machine,
            state: names.types.unique("Machine".to_owned()),
            module: names.modules.unique("succession".to_owned()),
            before: names.modules.unique("before".to_owned()),
            code_before: before.code.clone().ok_or(NO_MACHINE)?,
            in_machine: false,
        })
    }

    /// How the nodes of this program run their machine.
    pub(super) fn code(&self) -> MachineCode {
        let function = |name: &str, borrows: &[bool], faults: bool| Signature {
            name: name.to_owned(),
            borrows: borrows.to_vec(),
            faults,
        };
        MachineCode {
            module: self.module.clone(),
            state: self.state.clone(),
            init: None,
            apply: function("apply", &[false, true, false], true),
            advance: self.machine.advance.map(|_| function("advance", &[false, false], true)),
            due: self.machine.due.map(|_| function("due", &[true], false)),
            defers: self.machine.defers,
        }
    }

    /// The items of `Process` for the earlier program.
    pub(super) fn items(&self, has_carriers: bool) -> String {
        let ty = "verdi_runtime::succession::Translation";
        let mut text = format!("const BEFORE: Option<{ty}> = Some({ty}::of::<Self>());\n");
        if has_carriers {
            text += &format!(
                "\nfn current_output(output: Output) -> Output {{ super::{}::current_output(output) }}\n\n",
                self.module
            );
        }
        text
    }

    pub(crate) fn is_timed(&self) -> bool {
        self.machine.advance.is_some()
    }

    /// See [`Emitter::type_on_nodes`].
    pub(crate) fn type_on_nodes(&self, id: TypeId) -> Option<&str> {
        (self.machine.state == id && !self.in_machine).then_some(&self.state)
    }

    /// See [`Emitter::function_on_nodes`].
    pub(crate) fn function_on_nodes(&self, id: FnId) -> Option<Signature> {
        if self.in_machine {
            return None;
        }
        if id == self.machine.init {
            let name = format!("{}::default", self.state);
            return Some(Signature { name, borrows: Vec::new(), faults: false });
        }

        let code = self.code();
        let function = match Some(id) {
            it if it == self.machine.advance => code.advance?,
            it if it == self.machine.due => code.due?,
            _ if id == self.machine.apply => code.apply,
            _ => return None,
        };
        Some(Signature { name: format!("super::{}::{}", self.module, function.name), ..function })
    }

    /// See [`Emitter::machine_place`].
    pub(crate) fn place(&self) -> (String, Vec<String>) {
        (format!("super::{}", self.module), vec![self.state.clone()])
    }

    /// An expression that tells the protocol from that of a program which does not take over from the earlier
    /// one.
    pub(crate) fn protocol(&self) -> String {
        let before = &self.before;
        format!("<super::{before}::system::Member as verdi_runtime::Process>::PROTOCOL.rotate_left(1)")
    }

    /// The path of a function of the earlier machine.
    fn path_before(&self, function: &Signature) -> String {
        format!("{}::{}::{}", self.before, self.code_before.module, function.name)
    }

    /// An expression for the first state of the earlier machine.
    fn init_before(&self) -> String {
        match &self.code_before.init {
            Some(init) => format!("{}(){}", self.path_before(init), init.question_mark()),
            None => {
                format!("{}::{}::{}::default()", self.before, self.code_before.module, self.code_before.state)
            }
        }
    }
}

impl Emitter<'_> {
    /// Emits something that belongs to the machine itself, and not to the nodes that replicate it.
    pub(crate) fn in_machine<T>(&mut self, is_in_machine: bool, emit: impl FnOnce(&mut Self) -> T) -> T {
        let set = |emitter: &mut Self, to: bool| match &mut emitter.takeover {
            Some(Takeover::NewTypes(succession)) => std::mem::replace(&mut succession.in_machine, to),
            _ => false,
        };
        let before = set(self, is_in_machine);
        let emitted = emit(self);
        set(self, before);
        emitted
    }

    /// Whether a type is the state of the machine that takes over from an earlier one.
    pub(crate) fn is_succeeding(&self, id: TypeId) -> bool {
        self.succession().is_some_and(|succession| succession.machine.state == id)
    }

    /// `None` if this program takes over from none.
    pub(crate) fn machine_functions(&mut self) -> Option<MachineFunctions> {
        let machine = self.succession()?.machine.clone();
        self.in_machine(true, |emitter| {
            Some(MachineFunctions {
                apply: emitter.function(machine.apply),
                init: emitter.function(machine.init),
                advance: machine.advance.map(|id| emitter.function(id)),
                due: machine.due.map(|id| emitter.function(id)),
            })
        })
    }

    /// The modules with the earlier program and the translations. `modules` are the others of the crate.
    ///
    /// # Errors
    /// What cannot be translated.
    pub(super) fn succession_modules(
        &self,
        succession: &Succession,
        earlier: &Earlier,
        machine: &MachineFunctions,
        modules: &[(String, String)],
    ) -> Result<Successors, Refusal> {
        let Succession { state, before, code_before, .. } = succession;
        let mut old = Side::new(before, earlier.modules(), &code_before.state, &earlier.manifest.nodes);
        let mut new = self.side(modules, state);
        old.label_functions(&earlier.manifest.functions.types);
        new.label_functions(&self.sent_functions.types);

        // The state comes first, because it may hold inputs and outputs that only an option can give up.
        let pairing = Pairing::new(&earlier.changes, users_names(earlier, &old))?;
        let mut translator = Translator::new(&old, &new, pairing, self.has_carriers)?;
        let own = self.data_name_of(succession.machine.state);
        let continued = self.continued(&mut translator, earlier, &own)?;
        let members = translator.members()?;
        let unions = translator.unions()?;

        let loses_time = code_before.advance.is_some() && !succession.is_timed();
        if loses_time && translator.pairing.lacks_part_of_transformer() {
            return Err(Refusal {
                reason: "its machine has a clock or timers and this one has none, so the new nodes could not keep the times in the log".to_owned(),
                advice: vec!["keep one timer, even if it is never started".to_owned()],
            });
        }
        translator.pairing.check()?;

        let [input, output] = ["Input", "Output"].map(Type::named);
        let input_before = translator.function(Way::Back, &input, &input)?;
        let kept_output = translator.function(Way::Keep, &output, &output)?;
        let input_now = translator.function(Way::Forward, &input, &input)?;
        let output_now = translator.function(Way::Forward, &output, &output)?;

        let call = |signature: &Signature, path: &str, state: &str, is_reference: bool| {
            let args = [(state, false), ("input", is_reference), ("caller", false)];
            signature.call(path, args) + signature.question_mark()
        };
        let path = |function: &Signature| format!("super::{}::{}", self.names.functions, function.name);
        let (time, started) = self.time_functions(succession, machine)?;
        let (output_type, outputs) = outputs(code_before.defers, succession.machine.defers);
        let with_carriers = |text: &'static str| if self.has_carriers { text } else { "" };
        let values = [
            ("time", time.as_str()),
            ("unpack", with_carriers(UNPACK)),
            ("current_output", with_carriers(CURRENT_OUTPUT)),
            ("Carrier", CARRIER),
            ("started", &started),
            ("Output", output_type),
            ("outputs", outputs),
            ("before", before.as_str()),
            ("Machine", state),
            ("Own", &new.path(&own)),
            ("Before", &old.path(&code_before.state)),
            ("generation", &earlier.manifest.generations().0.len().to_string()),
            ("nodes", &new.nodes.len().to_string()),
            ("nodes_before", &old.nodes.len().to_string()),
            ("input_before", &input_before),
            ("input_now", &input_now),
            ("output_now", &output_now),
            ("output", &kept_output),
            ("init_before", &succession.init_before()),
            (
                "apply_before",
                &call(&code_before.apply, &succession.path_before(&code_before.apply), "before", false),
            ),
            ("init", &format!("{}(){}", path(&machine.init), machine.init.question_mark())),
            ("apply", &call(&machine.apply, &path(&machine.apply), "machine", true)),
            ("now", if old.current().is_some() { "let it = &it.clone().now()?;" } else { "" }),
            ("continued", &continued),
            ("members", &members),
            ("unions", &unions),
            ("translations", &translator.text),
        ];

        let about =
            "//! How this program takes over from the one before it, whose data it cannot use as it is.";
        let own_module = format(&format!("{about}\n{ALLOWED_IN_CODE}\n{}", fill(TEXT, &values)));
        Ok(Successors {
            modules: vec![(before.clone(), earlier.as_module()), (succession.module.clone(), own_module)],
            notes: translator.notes.into_iter().collect(),
            needs_carriers: translator.is_lossy,
        })
    }

    /// An expression for the state of the type `own` that goes on from the earlier state `it`.
    fn continued(
        &self,
        translator: &mut Translator<'_>,
        earlier: &Earlier,
        own: &str,
    ) -> Result<String, Refusal> {
        let layers = self.layers();
        let layers_before = earlier.manifest.layers();
        if layers.len() != layers_before.len() {
            return Err(Refusal {
                reason: "its machine has other transformers, so its state has no place in this one"
                    .to_owned(),
                advice: vec![
                    "a transformer such as `sessions` can only be added or removed in a new cluster"
                        .to_owned(),
                ],
            });
        }

        // The state of the earlier program may itself have gone on from another one.
        let from = translator.before.current().unwrap_or_else(|| Type::named(&translator.before.machine));
        let state = Continuation {
            from: &from,
            to: &Type::named(own),
            place: "it".to_owned(),
            initial: "new".to_owned(),
        };
        translator.is_in_state = true;
        let continued = translator.state(Way::Forward, &state, Owner::Layers(layers_before, &layers));
        translator.is_in_state = false;
        continued
    }
}

/// The names in the state, the inputs and the outputs of the innermost machine of the earlier program.
fn users_names(earlier: &Earlier, old: &Side) -> StoredNames {
    let state = earlier.manifest.layers().last().map(|layer| layer.state.clone());
    StoredNames::reached_from(old, state.into_iter().chain(["Input", "Output"].map(str::to_owned)))
}

/// The type of the outputs that the function for inputs returns, and a template for the steps that translate
/// those of the earlier program. A machine that defers returns each with the caller that it names.
fn outputs(deferred_before: bool, defers: bool) -> (&'static str, &'static str) {
    let ty = if defers { "(Option<Caller>, super::types::Output)" } else { "super::types::Output" };
    let steps = match (deferred_before, defers) {
        (false, false) => ".map(<output>)",
        (false, true) => ".map(|it| Some((None, <output>(it)?)))",
        (true, false) => ".filter(|(to, _)| to.is_none_or(|to| to == caller)).map(|(_, it)| <output>(it))",
        (true, true) => {
            ".map(|(to, it)| Some((to.map(|to| to.renumbered(<nodes_before>, <nodes>).unwrap_or(to)), <output>(it)?)))"
        }
    };
    (ty, steps)
}

const TEXT: &str = r#"
use super::<before>;
use verdi_runtime::succession::{Continues, Versioned};
use verdi_runtime::{Caller, Fault, FaultKind, List};

/// The state of the machine on a node. Until all nodes have run this program, it is that of the earlier one.
pub type <Machine> = Versioned<<Before>, <Own>>;

/// Applies an input as the program did that took it.
///
/// # Errors
/// Returns the fault of the machine.
pub fn apply(
    machine: <Machine>,
    input: &super::types::Input,
    caller: Caller,
) -> Result<(<Machine>, List<<Output>>), Fault> {
    if caller.generation() < <generation>
        && !matches!(machine, Versioned::Now(_))
        && let Some(input) = <input_before>(input)
        && let Some(caller) = caller.renumbered(<nodes>, <nodes_before>)
    {
        let before = match machine {
            Versioned::Before(before, _) => before,
            _ => <init_before>,
        };
        let (after, outputs) = <apply_before>;
        let outputs = outputs.iter()<outputs>.collect::<Option<List<_>>>();
        return Ok((Versioned::before(after), outputs.ok_or_else(unknown)?));
    }
    let machine = machine.now()?;
    <unpack>
    let (after, outputs) = <apply>;
    Ok((Versioned::Now(after), outputs))
}

<time>

<current_output>

impl Continues<<Before>> for <Own> {
    fn initial() -> Result<Self, Fault> {
        Self::continuing(&<init_before>)
    }

    fn continuing(it: &<Before>) -> Result<Self, Fault> {
        <now>
        let new = <init>;
        <started>
        Ok(<continued>)
    }
}

impl verdi_runtime::succession::Successor for super::system::Member {
    type Before = <before>::system::Member;

    <members>

    <unions>
}

fn unknown() -> Fault {
    FaultKind::Assert("this program has every value of the earlier one").here()
}

<translations>
"#;

/// What the new machine does with an input in a carrier.
const UNPACK: &str = r#"
let unpacked = match input {
    super::types::Input::<Carrier> { value } => <input_now>(value),
    _ => Some(input.clone()),
};
let Some(input) = &unpacked else {
    verdi_runtime::machine::unhandled();
    return Ok((Versioned::Now(machine), List::new()));
};
"#;

const CURRENT_OUTPUT: &str = r#"
/// Takes an output of the earlier program out of its carrier, if this program has its constructor.
pub fn current_output(output: super::types::Output) -> super::types::Output {
    match &output {
        super::types::Output::<Carrier> { value } => <output_now>(value).unwrap_or(output),
        _ => output,
    }
}
"#;
