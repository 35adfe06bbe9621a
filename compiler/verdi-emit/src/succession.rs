//! Programs that take over from an earlier one whose types differ, or whose handlers around the machine do.
//!
//! The new crate contains the modules of the earlier one. It translates messages, inputs and outputs between the two, and the state of
//! nodes. The state of the machine that the nodes replicate stays that of the earlier program until the first input that was taken when all
//! nodes ran the new one.

mod time;
mod translation;
mod types;

use crate::Emitter;
use crate::earlier::{Earlier, NO_MACHINE, signature};
use crate::external::fill;
use crate::names::{APPLY, INIT, Names};
use crate::package::{ALLOWED_IN_CODE, format};
use crate::signature::Signature;
use translation::{Translator, Way};
use types::{Side, Type};
use verdi_hir::Replicated;
use verdi_hir::hir::{FnId, Program, SystemId, TypeId};

/// How a new crate takes over from an earlier one with other types.
pub(crate) struct Succession {
    machine: Replicated,
    /// The type on nodes that stands for the state of the machine, in either program.
    state: String,
    /// The module with this type and all translations, and the module with the earlier program.
    module: String,
    before: String,
    earlier: Earlier,
    /// The fingerprints of the logic of the earlier programs.
    logic: Vec<u64>,
    /// Whether the machine itself is being emitted, so that its state is its own.
    in_machine: bool,
}

/// What a crate needs in order to take over from an earlier one.
#[derive(Default)]
pub(crate) struct Successors {
    /// Names and texts.
    pub(crate) modules: Vec<(String, String)>,
    /// What changes for the data, a line each.
    pub(crate) notes: Vec<String>,
}

/// The functions of the machine, which replace those of the earlier program.
pub(crate) struct MachineFunctions {
    apply: Signature,
    init: Signature,
    advance: Option<Signature>,
    due: Option<Signature>,
}

/// The machine of the earlier program.
struct MachineBefore {
    /// The type of its state on nodes.
    state: String,
    /// An expression for its first state.
    init: String,
    /// The module with its functions, and the one that applies inputs.
    module: String,
    apply: Signature,
}

impl Succession {
    /// # Errors
    /// Why the earlier crate cannot be taken over.
    pub(crate) fn new(
        program: &Program,
        system: SystemId,
        names: &mut Names,
        earlier: &Earlier,
    ) -> Result<Self, String> {
        let machine = Replicated::outermost(program, system).ok_or(NO_MACHINE)?;
        Ok(Self {
            machine,
            state: names.types.unique("Machine".to_owned()),
            module: names.modules.unique("succession".to_owned()),
            before: names.modules.unique("before".to_owned()),
            earlier: earlier.clone(),
            logic: earlier.logic()?,
            in_machine: false,
        })
    }

    pub(crate) fn logic(&self) -> &[u64] {
        &self.logic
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
        let (name, borrows, faults) = match Some(id) {
            it if it == self.machine.advance => ("advance", vec![false, false], true),
            it if it == self.machine.due => ("due", vec![true], false),
            _ if id == self.machine.apply => ("apply", vec![false, true, false], true),
            _ => return None,
        };
        Some(Signature { name: format!("super::{}::{name}", self.module), borrows, faults })
    }

    /// See [`Emitter::machine_place`].
    pub(crate) fn place(&self) -> (String, Vec<String>) {
        (format!("super::{}", self.module), vec![self.state.clone()])
    }

    /// An expression that tells the protocol from that of a program which does not take over from the earlier one.
    pub(crate) fn protocol(&self) -> String {
        let before = &self.before;
        format!("<super::{before}::system::Member as verdi_runtime::Process>::PROTOCOL.rotate_left(1)")
    }

    fn machine_before(&self) -> Result<MachineBefore, String> {
        let before = &self.before;
        if let Some((module, state)) = self.earlier.machine_on_nodes() {
            return Ok(MachineBefore {
                init: format!("{before}::{module}::{state}::default()"),
                state,
                module,
                apply: Signature {
                    name: "apply".to_owned(),
                    borrows: vec![false, true, false],
                    faults: true,
                },
            });
        }
        let (module, functions) = self.earlier.functions().ok_or(NO_MACHINE)?;
        let (signature, init) = (signature(functions, APPLY), signature(functions, INIT));
        let (Some((signature, Some(state))), Some((init, _))) = (signature, init) else {
            return Err(NO_MACHINE.to_owned());
        };
        Ok(MachineBefore {
            state,
            init: format!("{before}::{module}::{INIT}(){}", init.question_mark()),
            module: module.to_owned(),
            apply: signature,
        })
    }
}

impl Emitter<'_> {
    /// Emits something that belongs to the machine itself, and not to the nodes that replicate it.
    pub(crate) fn in_machine<T>(&mut self, is_in_machine: bool, emit: impl FnOnce(&mut Self) -> T) -> T {
        let set = |emitter: &mut Self, to: bool| {
            emitter
                .succession
                .as_mut()
                .is_some_and(|succession| std::mem::replace(&mut succession.in_machine, to))
        };
        let before = set(self, is_in_machine);
        let emitted = emit(self);
        set(self, before);
        emitted
    }

    /// Whether a type is the state of the machine that takes over from an earlier one.
    pub(crate) fn is_succeeding(&self, id: TypeId) -> bool {
        self.succession.as_ref().is_some_and(|succession| succession.machine.state == id)
    }

    /// `None` if this program takes over from none.
    pub(crate) fn machine_functions(&mut self) -> Option<MachineFunctions> {
        let machine = self.succession.as_ref()?.machine.clone();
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
    pub(crate) fn succession_modules(
        &self,
        machine: &MachineFunctions,
        modules: &[(String, String)],
    ) -> Result<Successors, String> {
        let Some(succession) = &self.succession else { return Ok(Successors::default()) };
        let (Succession { state, before, earlier, .. }, MachineFunctions { apply, init, .. }) =
            (succession, machine);
        let machine_before = succession.machine_before()?;
        let old = Side::new(before, earlier.modules(), &machine_before.state);
        let texts = modules.iter().map(|(name, text)| (name.as_str(), text.as_str()));
        let new = Side::new("super", texts, state);
        let mut translator = Translator::new(&old, &new)?;
        let members = translator.members()?;
        let unions = translator.unions()?;
        let own = self.data_name_of(succession.machine.state);
        // The state of the earlier program may itself have gone on from another one.
        let (state_before, now) = match old.current() {
            Some(current) => (current, "let it = &it.clone().now()?;"),
            None => (Type::named(&machine_before.state), ""),
        };
        let continued = translator.state(&state_before, &Type::named(&own), "it", "new")?;
        let functions = &self.names.functions;
        let call = |signature: &Signature, path: &str, state: &str, is_reference: bool| {
            let args = [(state, false), ("input", is_reference), ("caller", false)];
            signature.call(path, args) + signature.question_mark()
        };
        let (time, started) = self.time_functions(succession, &machine_before, machine)?;
        let path = format!("{before}::{}::{}", machine_before.module, machine_before.apply.name);
        let apply_before = call(&machine_before.apply, &path, "before", false);
        let apply = call(apply, &format!("super::{functions}::{}", apply.name), "machine", true);
        let init = format!("super::{functions}::{}(){}", init.name, init.question_mark());
        let input_before = translator.function(Way::Back, &Type::named("Input"), &Type::named("Input"))?;
        let output = translator.function(Way::Forward, &Type::named("Output"), &Type::named("Output"))?;
        let (output_type, outputs) = outputs(earlier.defers(), succession.machine.defers);
        let values = [
            ("time", time.as_str()),
            ("started", &started),
            ("Output", output_type),
            ("outputs", outputs),
            ("before", before.as_str()),
            ("Machine", state),
            ("Own", &new.path(&own)),
            ("Before", &old.path(&machine_before.state)),
            ("generation", &succession.logic.len().to_string()),
            ("nodes", &new.nodes.len().to_string()),
            ("nodes_before", &old.nodes.len().to_string()),
            ("input_before", &input_before),
            ("output", &output),
            ("init_before", &machine_before.init),
            ("apply_before", &apply_before),
            ("init", &init),
            ("apply", &apply),
            ("now", now),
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
        })
    }
}

/// The type of the outputs that the function for inputs returns, and a template for the steps that translate those of the earlier program.
/// A machine that defers returns each with the caller that it names.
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
    let (after, outputs) = <apply>;
    Ok((Versioned::Now(after), outputs))
}

<time>

impl Continues<<Before>> for <Own> {
    fn initial() -> Result<Self, Fault> {
        Self::continuing(&<init_before>)
    }

    fn continuing(it: &<Before>) -> Result<Self, Fault> {
        <now>
        let new = <init>;
        <started>
        let state = || Some(<continued>);
        state().ok_or_else(unknown)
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
