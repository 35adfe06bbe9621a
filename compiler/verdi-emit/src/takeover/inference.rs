//! Recovers the [`Manifest`] of a crate from its code. The releases up to 0.3.0 wrote none, and their code no
//! longer changes.

use super::manifest::{Layer, Machine, MachineCode, Manifest};
use crate::canonical::reachable_types;
use crate::fingerprint::fingerprint;
use crate::meanings::{self, SentFunctions};
use crate::names::{APPLY, INIT};
use crate::signature::Signature;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// How the module with the traits of extern nodes begins.
const EXTERN_MODULE: &str = "//! The traits of the extern nodes.";

/// `modules` are names and texts.
pub(super) fn manifest(modules: &[(String, String)]) -> Manifest {
    let find = |is_it: &dyn Fn(&str, &str) -> bool| modules.iter().find(|(name, text)| is_it(name, text));
    let text = |name: &str| find(&|found, _| found == name).map_or("", |(_, text)| text);
    let system = text("system");
    let nodes = nodes(system);

    let functions =
        find(&|name, text| name.starts_with("functions") && text.contains("//! The functions that"));
    let mut types = meanings::find(text("types"), functions.map_or("", |(_, text)| text), system);
    for function in types.values_mut().flatten() {
        function.stored_name = Some(function.label.clone());
    }

    let wire = constant_in(system, "WIRE").and_then(|wire| number(&wire));
    let shape = wire.and_then(|_| meanings::wire_shape(&[text("types"), system], &nodes, &types));

    Manifest {
        version: 0,
        protocol: constant_in(system, "PROTOCOL").unwrap_or_default(),
        handlers: constant_in(system, "HANDLERS").and_then(|handlers| number(&handlers)),
        is_durable: constant_in(system, "DURABLE").as_deref() == Some("true"),
        has_predecessor: constant_in(system, "PREDECESSOR").is_some(),
        nodes,
        extern_module: find(&|_, text| text.starts_with(EXTERN_MODULE)).map(|(name, _)| name.clone()),
        extern_kinds: Vec::new(),
        outline: None,
        functions: SentFunctions { types, shape, wire, salt: 0 },
        machine: machine(modules, system, text("types")),
    }
}

/// The kinds that have traits in the module for extern nodes.
pub(super) fn extern_kinds(module: &str) -> Vec<String> {
    let names = module.lines().filter_map(|line| line.strip_prefix("/// The calls of `")?.split_once('`'));
    names.map(|(name, _)| name.to_owned()).collect()
}

fn machine(modules: &[(String, String)], system: &str, types: &str) -> Option<Machine> {
    let applies =
        |name: &str, text: &str| name.starts_with("functions") && text.contains(&format!("pub fn {APPLY}("));
    let functions = modules.iter().find(|(name, text)| applies(name, text));
    let is_extern = constant_in(system, "PROTOCOL").is_some_and(|it| it.ends_with("::VERSION"));

    let mut logic = numbers_in(system, "LOGIC");
    if logic.is_empty() {
        logic.extend(functions.and_then(|(_, text)| fingerprint(text, system)));
    }
    if logic.is_empty() && !is_extern {
        return None;
    }

    let code = functions.and_then(|(name, text)| code(modules, name, text));
    let layers = layers(types, functions.map_or("", |(_, text)| text));
    Some(Machine { logic, first_states: numbers_in(system, "FIRST_STATES"), layers, code })
}

/// `module` is the name of the module with the functions, and `text` its code.
fn code(modules: &[(String, String)], module: &str, text: &str) -> Option<MachineCode> {
    let (_, after_name) = text.split_once(&format!("pub fn {APPLY}("))?;
    let defers = after_name.split_once('{').is_some_and(|(head, _)| head.contains("Option<Caller>"));

    for (module, text) in modules.iter().filter(|(name, _)| name.starts_with("succession")) {
        let Some((before, _)) = text.split_once(" = Versioned<") else { continue };
        let mut functions = signatures(text);
        let mut take = |name: &str| functions.remove(name).map(|(signature, _)| signature);
        return Some(MachineCode {
            module: module.clone(),
            state: before.rsplit_once("pub type ")?.1.to_owned(),
            init: None,
            apply: take("apply")?,
            advance: take("advance"),
            due: take("due"),
            defers,
        });
    }

    let functions = signatures(text);
    let (apply, parameters) = functions.get(APPLY)?.clone();
    let state = parameters.into_iter().next()?;
    // Each layer of the machine has such a function, with a number after its name.
    let of_state = |name: &str| {
        let found = functions
            .values()
            .find(|(it, types)| without_number(&it.name) == name && types.first() == Some(&state));
        found.map(|(signature, _)| signature.clone())
    };
    Some(MachineCode {
        module: module.to_owned(),
        init: functions.get(INIT).map(|(init, _)| init.clone()),
        apply,
        advance: of_state("s_advance"),
        due: of_state("s_due"),
        state,
        defers,
    })
}

/// Each layer has a function such as `s_apply_2`, which takes its state, an input and a caller. That state
/// contains those of the layers inside it.
fn layers(types: &str, functions: &str) -> Vec<Layer> {
    let mut states = BTreeSet::new();
    for (name, (_, parameters)) in signatures(functions) {
        if let [state, input, caller] = &parameters[..]
            && without_number(&name).ends_with("_apply")
            && without_number(state).ends_with("State")
            && (input.as_str(), caller.as_str()) == ("Input", "Caller")
        {
            states.insert(state.clone());
        }
    }

    let types = meanings::parse(types);
    let mut layers = Vec::from_iter(states.into_iter().map(|state| Layer { state, ..Layer::default() }));
    layers.sort_by_cached_key(|layer| {
        Reverse(reachable_types(types.clone(), &[&layer.state]).map(|reached| reached.names.len()))
    });
    layers
}

/// A name without the number that makes it unique.
fn without_number(name: &str) -> &str {
    name.trim_end_matches(|c: char| c == '_' || c.is_ascii_digit())
}

/// The names of nodes, which the module `system` gives to a macro.
fn nodes(system: &str) -> Vec<String> {
    let names = system.split_once("identity!").and_then(|(_, rest)| rest.split_once(';'));
    let names = names.map_or("", |(names, _)| names);
    names.split('"').skip(1).step_by(2).map(str::to_owned).collect()
}

fn number(text: &str) -> Option<u64> {
    u64::from_str_radix(text.trim().trim_start_matches("0x"), 16).ok()
}

/// The numbers in an associated constant that is a list. Empty if the module has no such constant.
fn numbers_in(text: &str, name: &str) -> Vec<u64> {
    let list = constant_in(text, name).unwrap_or_default();
    list.trim_matches(['&', '[', ']', ' ']).split(',').filter_map(number).collect()
}

/// The value of an associated constant in the text of a module.
fn constant_in(text: &str, name: &str) -> Option<String> {
    // A parameter may have the same name, but it is not indented.
    let (_, rest) = text.split_once(&format!("  const {name}: "))?;
    let (_, value) = rest.split_once('=')?;
    Some(value.split(';').next()?.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// For each function of a module: how to call it, and the names of its parameters' types.
fn signatures(module: &str) -> BTreeMap<String, (Signature, Vec<String>)> {
    let mut all = BTreeMap::new();
    for item in meanings::parse(module) {
        let syn::Item::Fn(syn::ItemFn { sig, .. }) = item else { continue };
        let mut types = Vec::new();
        for param in &sig.inputs {
            if let syn::FnArg::Typed(param) = param {
                types.push(&*param.ty);
            }
        }

        let signature = Signature {
            name: sig.ident.to_string(),
            borrows: types.iter().map(|ty| matches!(ty, syn::Type::Reference(_))).collect(),
            faults: matches!(&sig.output, syn::ReturnType::Type(_, ty) if meanings::type_name(ty) == "Result"),
        };
        let parameters = types.into_iter().map(meanings::type_name).collect();
        all.insert(signature.name.clone(), (signature, parameters));
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_machine_of_a_crate_is_found() {
        let system =
            "impl P for M {\n  const PROTOCOL: u64 = 0x1f;\n  const LOGIC: &'static [u64] = &[0xa, 0xb]; }";
        let functions =
            "pub fn s_apply(state: S, input: &I, _caller: Caller) -> Result<S, Fault> { Ok(state) }";
        let modules = [("system", system), ("functions", functions)];

        let manifest = manifest(&modules.map(|(name, text)| (name.into(), text.into())));
        let Machine { logic, code, .. } = manifest.machine.unwrap();
        let MachineCode { apply, state, .. } = code.unwrap();
        assert_eq!((manifest.protocol.as_str(), logic, state.as_str()), ("0x1f", vec![10, 11], "S"));
        assert_eq!((apply.borrows, apply.faults), (vec![false, true, false], true));
    }
}
