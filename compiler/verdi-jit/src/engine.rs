#![expect(unsafe_code, reason = "reads the words that compiled code has written")]

mod surroundings;

use crate::compile::{Entry, Functions};
use crate::context::{Context, record};
use crate::shared::Shared;
use crate::uses::Uses;
use cranelift_entity::PrimaryMap;
use std::cell::RefCell;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use surroundings::Surroundings;
use verdi_core::{FuncId, Program, TyId, Value, VarId};
use verdi_interp::Interp;
use verdi_machine::{Effect, Engine, Env, Fault, Milestones};

/// The native engine of one verified program. The reference engine runs the calls that fault, and those of environments
/// that watch loops.
pub struct Jit {
    pub(crate) shared: Arc<Shared>,
    pub(crate) uses: Arc<PrimaryMap<FuncId, Uses>>,
    functions: Arc<Functions>,
    /// A flag for each milestone that the code records.
    flags: Arc<[AtomicU64]>,
    interp: Interp,
}

impl fmt::Debug for Jit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Jit").field("program", &self.shared.program.name).finish_non_exhaustive()
    }
}

thread_local! {
    #[expect(clippy::vec_box, reason = "a context is taken out for every call, and is large")]
    /// Contexts that are not in use. One call may lead to another, which needs a second context.
    static CONTEXTS: RefCell<Vec<Box<Context>>> = const { RefCell::new(Vec::new()) };
}

impl Jit {
    /// The engine of a program that [`verdi_core::verify`] accepts. A function is compiled when it is first called.
    pub fn new(program: impl Into<Arc<Program>>) -> Self {
        Self::compiling_after(0, program)
    }

    /// As [`Jit::new`], but the reference engine runs the first `calls` calls of a small function, and more of a larger one.
    /// Compiling takes as long as hundreds of calls, which a short search does not make.
    pub fn compiling_after(calls: u32, program: impl Into<Arc<Program>>) -> Self {
        let program = program.into();
        Self::beside(Interp::new(Arc::clone(&program)), calls, program)
    }

    /// As [`Jit::compiling_after`] for the program of some milestones. It records those that it passes.
    pub fn recording(calls: u32, milestones: &Arc<Milestones>) -> Self {
        Self::beside(Interp::recording(milestones), calls, Arc::clone(milestones.program()))
    }

    fn beside(interp: Interp, calls: u32, program: Arc<Program>) -> Self {
        let shared = Arc::new(Shared::new(program, interp.milestones().cloned()));
        let uses = Arc::new(Uses::of_all(&shared.program, &shared.cold));
        let flags = interp.milestones().map_or_default(|milestones| Arc::clone(milestones.flags()));
        Self { functions: Arc::new(Functions::new(&shared, calls)), shared, uses, flags, interp }
    }

    /// An engine with the same code, which records other milestones or none.
    ///
    /// # Panics
    /// If they are not [like](Milestones::is_like) those that the code is for.
    #[must_use]
    pub fn recording_to(&self, milestones: Option<&Arc<Milestones>>) -> Self {
        let (interp, flags) = match milestones {
            Some(milestones) => {
                assert!(self.shared.milestones.as_ref().is_some_and(|own| own.is_like(milestones)));
                (Interp::recording(milestones), Arc::clone(milestones.flags()))
            }
            None => {
                let all_set = self.flags.iter().map(|_| AtomicU64::new(1));
                (Interp::new(Arc::clone(&self.shared.program)), all_set.collect())
            }
        };
        let Self { shared, uses, functions, .. } = self;
        Self {
            shared: Arc::clone(shared),
            uses: Arc::clone(uses),
            functions: Arc::clone(functions),
            flags,
            interp,
        }
    }

    /// Compiles every function now. Returns the number of functions that can be compiled.
    pub fn compile_all(&self) -> usize {
        let functions = self.shared.program.functions.keys();
        functions.filter(|func| self.functions.compile(&self.shared, &self.uses, *func).is_some()).count()
    }

    /// The approximate size in bytes of the interned collections.
    pub fn bytes(&self) -> u64 {
        self.shared.heap.bytes()
    }

    /// A function's code, if it can be compiled.
    pub(crate) fn entry(&self, func: FuncId) -> Option<Entry> {
        self.functions.get(&self.shared, &self.uses, func)
    }

    /// Counts runs of a function in the reference engine, which bring its compilation nearer.
    pub(crate) fn count_calls(&self, func: FuncId, calls: usize) {
        self.functions.count_calls(func, calls as u32);
    }

    /// Runs `work` with a context that is ready for a call.
    pub(crate) fn with_context<T>(&self, work: impl FnOnce(&mut Context) -> T) -> T {
        let known = CONTEXTS.with_borrow_mut(Vec::pop);
        let mut context = known.unwrap_or_else(Context::new);
        context.begin(&self.shared);
        context.flags = self.flags.as_ptr();
        let result = work(&mut context);
        CONTEXTS.with_borrow_mut(|contexts| contexts.push(context));
        result
    }

    /// Runs a function natively. `None` if it does not come to its end: then it has changed nothing, and
    /// [`Engine::call`] leaves it to the reference engine.
    ///
    /// # Errors
    /// The fault of an event that a rule fired.
    ///
    /// # Panics
    /// If the number of arguments differs from the number of parameters.
    pub fn call_natively(
        &self,
        func: FuncId,
        args: &[Value],
        env: &mut dyn Env,
    ) -> Option<Result<Option<Value>, Fault>> {
        let function = &self.shared.program.functions[func];
        // Compiled code reads its parameters through a pointer, without a check of bounds.
        assert_eq!(args.len(), function.params, "wrong number of arguments for `{}`", function.name);
        let entry = self.entry(func)?;
        self.with_context(|context| {
            let mut world = Surroundings::read(self, func, env);
            world.lend(self, func, env, context);
            let mut words = Vec::new();
            for (local, arg) in function.locals.values().zip(args) {
                self.shared.push_words(local.ty, arg, &mut words);
            }
            let mut result = vec![0; function.result.map_or(0, |ty| self.shared.words(ty))];
            context.run(entry.code, entry.stack, &words, &mut result)?;
            world.write(self, func, env);
            if let Err(fault) = self.apply(context, env) {
                return Some(Err(fault));
            }
            // SAFETY: the call came to its end and wrote its result, and the context still has its objects.
            Some(Ok(function.result.map(|ty| unsafe { self.shared.to_value(ty, &result) })))
        })
    }

    /// Applies what a call did to its environment, in order.
    fn apply(&self, context: &Context, env: &mut dyn Env) -> Result<(), Fault> {
        let (shared, special) = (&self.shared, &self.shared.program.special);
        let mut rest = context.effects();
        let mut take = |words: usize| {
            let (taken, more) = rest.split_at_checked(words)?;
            rest = more;
            Some(taken)
        };
        while let Some(&[kind]) = take(1) {
            // SAFETY: each record is read by the types that the call wrote it with, and the context still has its objects.
            let mut value = |ty: TyId| {
                take(shared.words(ty)).map_or(Value::Bool(false), |w| unsafe { shared.to_value(ty, w) })
            };
            match kind {
                record::SEND => {
                    let to = value(special.node).as_node();
                    env.effect(Effect::Send { to, body: value(special.message) });
                }
                record::OUTPUT => {
                    let given = value(special.bool).as_bool();
                    let to = value(special.caller).as_caller();
                    env.effect(Effect::Output { to: given.then_some(to), body: value(special.output) });
                }
                record::START_TIMER => env.effect(Effect::StartTimer(value(special.node).as_node())),
                record::STOP_TIMER => env.effect(Effect::StopTimer(value(special.node).as_node())),
                record::STORE_VAR => {
                    let var = VarId::from_u32(value(special.node).as_node());
                    env.store_var(var, value(shared.program.network.vars[var].ty));
                }
                record::ADD_PACKET => env.add_packet(value(special.packet)),
                record::REMOVE_PACKET => env.remove_packet(&value(special.packet)),
                record::INPUT => {
                    let at = value(special.node).as_node();
                    env.fire_input(value(special.invocation), at)?;
                }
                record::DELIVER => env.fire_deliver(value(special.packet))?,
                record::TIMEOUT => {
                    let at = value(special.node).as_node();
                    env.fire_timeout(Value::unit(value(special.node).as_node()), at)?;
                }
                record::CRASH => env.fire_crash(value(special.node).as_node())?,
                record::REBOOT => env.fire_reboot(value(special.node).as_node())?,
                other => unreachable!("compiled code writes no record {other}"),
            }
        }
        Ok(())
    }
}

impl Engine for Jit {
    fn program(&self) -> &Program {
        &self.shared.program
    }

    fn call(&self, func: FuncId, args: &[Value], env: &mut dyn Env) -> Result<Option<Value>, Fault> {
        // Compiled code would make the list of a `choose`, only to leave the choice to the interpreter.
        if !env.observes_loops()
            && !env.can_repeat_choice()
            && let Some(result) = self.call_natively(func, args, env)
        {
            return result;
        }
        self.interp.call(func, args, env)
    }

    fn another(&self, program: &Arc<Program>) -> Arc<dyn Engine> {
        self.interp.another(program)
    }

    fn milestones(&self) -> Option<&Arc<Milestones>> {
        self.interp.milestones()
    }
}
