use crate::emit::{Links, emit};
use crate::shared::Shared;
use cranelift_codegen::ir;
use cranelift_codegen::isa::CallConv;
use cranelift_codegen::settings;
use cranelift_frontend::FunctionBuilderContext;
use std::fmt::Write as _;
use std::sync::Arc;
use verdi_core::Program;

/// The functions of a program in Cranelift's intermediate language, the same text on every machine that has a backend.
/// A number stands for whatever lies outside of a function; the lines before the function explain each.
pub fn print_clif(program: &Program) -> String {
    let shared = Shared::new(Arc::new(program.clone()), None);
    let flags = settings::Flags::new(settings::builder());
    let isa = cranelift_native::builder().ok().and_then(|isa| isa.finish(flags).ok());
    let Some(mut target) = isa.map(|isa| isa.frontend_config()) else {
        return "; there is no backend for this host\n".into();
    };
    target.default_call_conv = CallConv::SystemV;
    let (mut builder, mut text) = (FunctionBuilderContext::new(), String::new());
    for (func, function) in &program.functions {
        let (mut links, mut to) = (Links::to_print(), ir::Function::new());
        to.name = ir::UserFuncName::user(0, func.as_u32());
        emit(&shared, func, &mut links, &mut to, &mut builder, target);
        // Writing to a string does not fail.
        let _ = writeln!(text, "; {}\n{}{}", function.name, links.legend(&shared), to.display());
    }
    text
}
