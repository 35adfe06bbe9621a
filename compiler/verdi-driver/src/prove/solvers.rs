//! Which solvers a proof may use, and what a report says of them.

use super::watch::Watch;
use super::{ProofReport, ProofRow, ProveOptions, Prover};
use crate::session::Session;
use anyhow::ensure;
use verdi_prove::{ExternalSolvers, Obstacle, SmtSolver};

/// Who gets the conditions that the built-in solver leaves undecided.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub enum SolverChoice {
    /// `z3` and then `cvc5`, if they are installed
    #[default]
    Auto,
    /// No other solver
    Builtin,
    /// `z3`
    Z3,
    /// `cvc5`
    Cvc5,
}

/// Proves something with the solvers that were chosen, and adds to its report what they did and whether it was stopped.
///
/// # Errors
/// A solver that was asked for is not installed, or `prove` fails.
pub(super) fn with_solvers(
    session: &Session,
    options: &ProveOptions,
    watch: &Watch<'_>,
    prove: impl FnOnce(Prover<'_, '_>) -> anyhow::Result<ProofReport>,
) -> anyhow::Result<ProofReport> {
    let solvers: &[SmtSolver] = match options.solver {
        SolverChoice::Auto => &[SmtSolver::Z3, SmtSolver::Cvc5],
        SolverChoice::Builtin => &[],
        SolverChoice::Z3 => &[SmtSolver::Z3],
        SolverChoice::Cvc5 => &[SmtSolver::Cvc5],
    };
    if let [only] = solvers {
        ensure!(
            only.is_installed(),
            "`{}` is not on `PATH`: install it, or leave out `--solver`",
            only.name()
        );
    }
    let external = ExternalSolvers::new(solvers);
    let mut report = prove(Prover { session, options, external: &external, watch })?;
    report.solvers = external.trusted().into_iter().map(SmtSolver::name).collect();
    let is_undecided = |row: &ProofRow| matches!(row.obstacle(), Some(Obstacle::Undecided { .. }));
    if let Some(reason) = watch.stopped() {
        report.stopped = Some(reason);
        // The proofs that were asked for are those with certificates.
        if options.certificates.is_some() || options.check_with.is_some() {
            report.withdraw_proofs();
        }
    } else if report.properties.iter().any(is_undecided)
        && !solvers.iter().any(|solver| solver.is_installed())
    {
        let note = "The built-in solver left a condition undecided. With `z3` or `cvc5` on `PATH`, the proof may succeed.";
        report.notes.push(note.to_owned());
    }
    Ok(report)
}
