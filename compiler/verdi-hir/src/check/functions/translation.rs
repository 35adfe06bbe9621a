//! When each part of a program loses its functions as values. Nothing is translated after an error.

use crate::check::Checker;
use crate::check::body::BodyChecker;
use crate::functions::{self, Failure, Home, Specializer};
use crate::hir::{Expr, FnId};
use rustc_hash::FxHashSet;
use verdi_diagnostics::{Diagnostic, codes};

impl Checker<'_> {
    /// Translates all declarations but networks, checks and tests.
    pub(crate) fn translate_functions(&mut self) {
        if !self.functions.is_used {
            return;
        }
        self.fn_cycles();
        self.mark_world_readers();

        let systems = self.program.systems.iter().filter(|(_, system)| !system.is_node);
        let systems = systems.map(|(id, _)| Home::System(id));
        let homes: Vec<Home> =
            systems.chain(self.program.transformers.keys().map(Home::Transformer)).collect();
        for &home in &homes {
            if !self.has_errors() {
                let outcome = functions::defunctionalize(&mut self.program, home, &self.functions.sources);
                self.report_failure(outcome);
            }
        }

        let of_networks: FxHashSet<FnId> = self.network_fns().collect();
        let is_due = |id: &FnId| {
            !of_networks.contains(id)
                && !self.program.fns[*id].system.is_some_and(|it| self.is_library_node(it))
        };
        let fns: Vec<FnId> = self.program.fns.keys().filter(is_due).collect();
        self.specialize(fns, |specializer| {
            for home in homes {
                specializer.declaration(home);
            }
        });
    }

    /// Translates the networks. This comes last, because checks copy them with other arguments.
    pub(crate) fn translate_functions_of_networks(&mut self) {
        self.specialize(self.network_fns().collect(), |specializer| specializer.networks());
    }

    fn network_fns(&self) -> impl Iterator<Item = FnId> {
        self.program.networks.values().flat_map(|network| network.fns.iter().copied())
    }

    /// Specializes the calls in some functions, and in the code that `visit` presents.
    fn specialize(&mut self, fns: Vec<FnId>, visit: impl FnOnce(&mut Specializer<'_>)) {
        if !self.functions.is_used || self.has_errors() {
            return;
        }

        let mut specializer = Specializer::new(&mut self.program, &mut self.functions.specializations, fns);
        visit(&mut specializer);
        let outcome = specializer.finish();
        self.report_failure(outcome);
    }

    fn report_failure(&mut self, outcome: Result<(), Failure>) {
        let Err(failure) = outcome else { return };
        self.report(match failure {
            Failure::CapturesItself(span) => {
                Diagnostic::error(codes::V0408, span, "this function could capture itself")
                    .label("it captures a parameter, and is passed to that parameter again")
                    .note("such a function could grow without limit: pass the parameter on as it is")
            }
            Failure::TooManyCopies(span) => {
                Diagnostic::error(codes::V0340, span, "functions are passed in too many combinations")
                    .note("a `fn` is compiled once for each combination: wrap fewer function parameters in new literals")
            }
        });
    }
}

impl BodyChecker<'_, '_> {
    /// Translates the code of a check or test. All that it can call is complete by then.
    pub(crate) fn translate_late(&mut self, body: &mut Expr) {
        if self.checker.foresight.is_late {
            let home = self.env.owner.system().map_or(Home::Module, Home::System);
            let literals = std::mem::take(&mut self.checker.functions.late_literals);
            self.checker.specialize(literals, |specializer| specializer.expression(home, body));
        }
    }
}
