//! Functions are compiled when they are first called, with all that they call.
#![expect(unsafe_code, reason = "machine code is made into functions here")]

use crate::context::Code;
use crate::emit::{Links, emit};
use crate::shared::Shared;
use crate::uses::{Uses, add_after_callees};
use cranelift_codegen::settings::Configurable;
use cranelift_codegen::{Context, ir, settings};
use cranelift_entity::{PrimaryMap, SecondaryMap};
use cranelift_frontend::FunctionBuilderContext;
use cranelift_jit::{JITBuilder, JITModule};
use cranelift_module::{Module, default_libcall_names};
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU32, AtomicUsize, Ordering};
use std::sync::{Mutex, OnceLock, PoisonError};
use verdi_core::{COMPILED_STMTS_MAX, FuncId};

/// A compiled function, ready to be called.
#[derive(Clone, Copy)]
pub(crate) struct Entry {
    pub(crate) code: Code,
    /// The most bytes of the stack that it needs, with all that it calls.
    pub(crate) stack: usize,
}

/// The compiled functions of a program.
pub(crate) struct Functions {
    /// The functions that were compiled; `None` for those that cannot be, or if this machine has no backend.
    entries: PrimaryMap<FuncId, OnceLock<Option<Entry>>>,
    /// The number of calls of each function before it was compiled.
    calls: PrimaryMap<FuncId, AtomicU32>,
    /// The number of calls that a small function is not compiled for, and the same for each function that was called.
    compile_after: u32,
    thresholds: PrimaryMap<FuncId, OnceLock<u32>>,
    /// Their addresses, for calls from compiled code.
    addresses: Box<[AtomicUsize]>,
    compiler: Mutex<Compiler>,
}

/// What compiling more functions needs.
struct Compiler {
    module: Option<JITModule>,
    context: Context,
    builder: FunctionBuilderContext,
    links: Links,
    /// The most bytes of the stack that each compiled function needs, with all that it calls.
    stacks: SecondaryMap<FuncId, usize>,
    compiled: BTreeSet<FuncId>,
}

impl Functions {
    pub(crate) fn new(shared: &Shared, compile_after: u32) -> Self {
        let count = shared.program.functions.len();
        let addresses: Box<[AtomicUsize]> = (0..count).map(|_| AtomicUsize::new(0)).collect();
        let compiler = Compiler {
            module: module(shared.program.calls.is_some()),
            context: Context::new(),
            builder: FunctionBuilderContext::new(),
            links: Links::to_run(&addresses),
            stacks: SecondaryMap::with_capacity(count),
            compiled: BTreeSet::new(),
        };
        let entries = shared.program.functions.keys().map(|_| OnceLock::new()).collect();
        let calls = shared.program.functions.keys().map(|_| AtomicU32::new(0)).collect();
        let thresholds = shared.program.functions.keys().map(|_| OnceLock::new()).collect();
        Self { entries, calls, compile_after, thresholds, addresses, compiler: Mutex::new(compiler) }
    }

    /// The code of a function that is called now; `None` if this call is not to run natively.
    pub(crate) fn get(
        &self,
        shared: &Shared,
        uses: &PrimaryMap<FuncId, Uses>,
        func: FuncId,
    ) -> Option<Entry> {
        if self.entries[func].get().is_none() && self.count_calls(func, 1) < self.threshold(uses, func) {
            return None;
        }
        self.compile(shared, uses, func)
    }

    /// Counts calls that the reference engine has run. Returns the earlier count.
    pub(crate) fn count_calls(&self, func: FuncId, calls: u32) -> u32 {
        self.calls[func].fetch_add(calls, Ordering::Relaxed)
    }

    /// The number of calls after which a function is compiled. Like the time for that, it grows with the code of all that it calls.
    fn threshold(&self, uses: &PrimaryMap<FuncId, Uses>, func: FuncId) -> u32 {
        *self.thresholds[func].get_or_init(|| {
            let mut all = Vec::new();
            add_after_callees(uses, func, &mut BTreeSet::new(), &mut all);
            let stmts: usize = all.iter().map(|func| uses[*func].stmts).sum();
            self.compile_after.saturating_mul(stmts.div_ceil(STMTS_SMALL) as u32)
        })
    }

    /// A function's code, which is compiled now if it was not before; `None` if it cannot be.
    pub(crate) fn compile(
        &self,
        shared: &Shared,
        uses: &PrimaryMap<FuncId, Uses>,
        func: FuncId,
    ) -> Option<Entry> {
        *self.entries[func].get_or_init(|| {
            // A panic while compiling leaves functions out, and none half done.
            let mut compiler = self.compiler.lock().unwrap_or_else(PoisonError::into_inner);
            compiler.compile(shared, uses, func, &self.addresses)
        })
    }
}

impl Compiler {
    fn compile(
        &mut self,
        shared: &Shared,
        uses: &PrimaryMap<FuncId, Uses>,
        root: FuncId,
        addresses: &[AtomicUsize],
    ) -> Option<Entry> {
        let (mut seen, mut order, mut made) = (self.compiled.clone(), Vec::new(), Vec::new());
        add_after_callees(uses, root, &mut seen, &mut order);
        for func in order {
            made.push((func, self.define(shared, uses, func)?));
        }
        let module = self.module.as_mut()?;
        module.finalize_definitions().ok()?;
        for (func, id) in made {
            let address = module.get_finalized_function(id) as usize;
            addresses[func.as_u32() as usize].store(address, Ordering::Release);
            self.compiled.insert(func);
        }
        let address = addresses[root.as_u32() as usize].load(Ordering::Acquire);
        // SAFETY: `emit` gave the function this signature, and its memory lives as long as the module, which
        // `Functions` owns.
        let code = unsafe { std::mem::transmute::<*const (), Code>(address as *const ()) };
        Some(Entry { code, stack: self.stacks[root] })
    }

    fn define(
        &mut self,
        shared: &Shared,
        uses: &PrimaryMap<FuncId, Uses>,
        func: FuncId,
    ) -> Option<cranelift_module::FuncId> {
        if uses[func].stmts > COMPILED_STMTS_MAX {
            return None;
        }
        let module = self.module.as_mut()?;
        module.clear_context(&mut self.context);
        self.context.func.name = ir::UserFuncName::user(0, func.as_u32());
        let frame = emit(
            shared,
            func,
            &mut self.links,
            &mut self.context.func,
            &mut self.builder,
            module.target_config(),
        );
        let id = module.declare_anonymous_function(&self.context.func.signature).ok()?;
        if let Err(error) = module.define_function(id, &mut self.context) {
            assert!(!verifies_ir(), "{error:?}\n{}", self.context.func.display());
            return None;
        }
        // The register allocator would clear its tables at their largest size for each value of all later functions.
        if uses[func].stmts > STMTS_REUSED_MAX {
            self.context = Context::new();
        }
        let deepest = uses[func].callees.iter().map(|callee| self.stacks[*callee]).max();
        self.stacks[func] = frame + deepest.unwrap_or(HELPERS);
        Some(id)
    }
}

/// A function is small if it has at most so many statements, with all that it calls.
const STMTS_SMALL: usize = 256;

/// The memory for compiling a function of more statements is not used again.
const STMTS_REUSED_MAX: usize = 500;

/// The most bytes of the stack that helpers need. Those that follow nested values make sure of more by themselves.
const HELPERS: usize = 16 << 10;

/// Whether Cranelift verifies each function: in debug builds, and if `VERDI_VERIFY_IR` is set. A function
/// that Cranelift rejects then causes a panic. Otherwise it is left to the interpreter.
fn verifies_ir() -> bool {
    cfg!(debug_assertions) || std::env::var_os("VERDI_VERIFY_IR").is_some()
}

/// The module that holds compiled code; `None` on machines without a backend.
///
/// The quick register allocator makes loops take twice as long. That pays for services, which have much code
/// and few loops.
fn module(is_quick: bool) -> Option<JITModule> {
    let mut flags = settings::builder();
    let verifier = if verifies_ir() { "true" } else { "false" };
    for (name, value) in [
        // Optimizing makes compiling half as long again, which it does not gain back.
        ("opt_level", "none"),
        ("regalloc_algorithm", if is_quick { "single_pass" } else { "backtracking" }),
        ("enable_verifier", verifier),
        ("use_colocated_libcalls", "false"),
        ("is_pic", "false"),
        ("unwind_info", "false"),
        // Windows grows a stack one page at a time, so a larger frame has to touch its pages in order.
        ("enable_probestack", "true"),
        ("probestack_strategy", "inline"),
    ] {
        flags.set(name, value).ok()?;
    }
    let isa = cranelift_native::builder().ok()?.finish(settings::Flags::new(flags)).ok()?;
    Some(JITModule::new(JITBuilder::with_isa(isa, default_libcall_names())))
}

impl Drop for Compiler {
    fn drop(&mut self) {
        if let Some(module) = self.module.take() {
            // SAFETY: no compiled code is called any more, as entries are handed out only while `Functions` is
            // borrowed.
            unsafe { module.free_memory() };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn large_frames_probe_each_page_of_the_stack() {
        let module = module(false).expect("this machine has a backend");
        let flags = module.isa().flags();
        assert!(flags.enable_probestack());
        assert_eq!(flags.probestack_strategy(), settings::ProbestackStrategy::Inline);
        assert_eq!(flags.probestack_size_log2(), 12);
    }
}
