//! The defaults of fields. Each is a function, which serde calls for JSON that lacks the field, and the
//! runtime for a value that was stored without it.

use crate::Emitter;
use crate::names::{NameScope, bare, snake};
use smol_str::SmolStr;
use std::fmt::Write;
use verdi_hir::hir::{Ty, TyParamId, Variant};

const ENTRY: &str = "verdi_runtime::stored::FieldDefault";

/// The defaults of the types that have been declared.
#[derive(Default)]
pub(crate) struct Defaults {
    names: NameScope,
    /// The code of the functions.
    pub(crate) functions: String,
    /// The entries of `DEFAULTS`.
    entries: String,
}

/// A constructor as the runtime names it.
#[derive(Clone, Copy)]
pub(crate) struct Declared<'d> {
    pub(crate) rust_type: &'d str,
    pub(crate) label: &'d str,
}

impl Defaults {
    /// The constant `DEFAULTS`, if there are any.
    pub(crate) fn constant(&self) -> String {
        match self.entries.as_str() {
            "" => String::new(),
            entries => format!("const DEFAULTS: &'static [{ENTRY}] = &[{entries}];\n"),
        }
    }
}

impl Emitter<'_> {
    /// Emits the default of a field, if it has one. Returns the attribute for the field.
    pub(crate) fn field_default(
        &mut self,
        declared: Declared<'_>,
        variant: &Variant,
        field: &(SmolStr, Ty),
        is_boxed: bool,
    ) -> String {
        let (label, ty) = field;
        let Some(value) = self.program.field_defaults.get(&(variant.span, label.clone())) else {
            return String::new();
        };
        let name = self.defaults.names.unique(format!(
            "default_{}_{}",
            bare(&snake(declared.label)),
            bare(&snake(label))
        ));

        // A literal has no value of a type parameter, so its bytes are the same for all arguments.
        let mut params = Vec::new();
        self.free_params(ty, &mut params);
        let generics: Vec<String> =
            params.iter().map(|param| format!("{}: Data", self.names.generics[param])).collect();
        let (generics, arguments) = match generics.len() {
            0 => (String::new(), String::new()),
            count => (format!("<{}>", generics.join(", ")), format!("::<{}>", vec!["i64"; count].join(", "))),
        };

        let mut rust_type = self.ty(ty);
        let mut value = self.value(ty, value);
        if is_boxed {
            rust_type = format!("Box<{rust_type}>");
            value = format!("Box::new({value})");
        }

        let _ = writeln!(
            self.defaults.functions,
            "#[doc(hidden)]\npub fn {name}{generics}() -> {rust_type} {{ {value} }}\n"
        );
        let _ = write!(
            self.defaults.entries,
            "{ENTRY}::new({:?}, {:?}, {label:?}, || verdi_runtime::stored::encoded(&super::types::{name}{arguments}())),",
            declared.rust_type, declared.label
        );
        format!("#[serde(default = {name:?})]\n")
    }

    fn free_params(&self, ty: &Ty, params: &mut Vec<TyParamId>) {
        if let Ty::Param(param) = ty
            && !self.ty_args.contains_key(param)
            && !params.contains(param)
        {
            params.push(*param);
        }
        for part in ty.parts() {
            self.free_params(part, params);
        }
    }
}
