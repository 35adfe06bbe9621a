//! Lowers the checks of a file to Core.

use std::path::Path;

use verdi_core::{Bound, Program};
use verdi_driver::Session;
use verdi_driver::fs::{Disk, FileSystem, Memory};
use verdi_driver::session::constants::evaluate;
use verdi_hir::Tickets;
use verdi_hir::lower::{self, lower_check};

/// The title and Core program of each check in a file. Time that would pass forever gets a bound, because only the driver lets a program
/// forget instants.
///
/// # Panics
/// If the file has errors.
pub fn of(path: &Path) -> Vec<(String, Program)> {
    let mut found = as_written(path);
    found.iter_mut().for_each(|(_, program)| bound_time(program));
    found
}

/// A check of a model that other tools were run on.
///
/// # Panics
/// If there is no such check.
pub fn peer(file: &str, title: &str) -> Program {
    let found = of(&crate::root().join("tests/suite/peers").join(file));
    found.into_iter().find(|(name, _)| name == title).expect("the check is there").1
}

/// The checks of a file without a bound that they do not have.
///
/// # Panics
/// If the file has errors.
pub fn as_written(path: &Path) -> Vec<(String, Program)> {
    in_files(&Disk, path, None, &[], Tickets::Reused)
}

/// The title and Core program of each check in a text.
///
/// # Panics
/// If the text has errors.
pub fn of_text(text: &str) -> Vec<(String, Program)> {
    with_tickets(text, Tickets::Reused)
}

/// The same with any tickets for waits. `verdic check` reuses them.
///
/// # Panics
/// If the text has errors.
pub fn with_tickets(text: &str, tickets: Tickets) -> Vec<(String, Program)> {
    let fs = Memory::new().with("program.verdi", text);
    in_files(&fs, Path::new("program.verdi"), None, &[], tickets)
}

/// The checks of a file under another network and with further bounds, which count per node. Checks that cannot be lowered
/// with this network are left out. So are those with `clocks`, which rule out the reductions that depend on the network.
///
/// # Panics
/// If the file has errors.
pub fn under(path: &Path, network: Option<&str>, bounds: &[(&str, u64)]) -> Vec<(String, Program)> {
    let mut found = in_files(&Disk, path, network, bounds, Tickets::Reused);
    found.retain(|(_, program)| program.clocks.is_none());
    found
}

/// Lets the longest duration pass about twice, unless the program has its own bound on ticks.
fn bound_time(program: &mut Program) {
    let Some(clocks) = &program.clocks else { return };
    let timers = program.timers.iter().map(|timer| timer.to_us);
    let longest = timers.fold(clocks.longest.unsigned_abs(), u64::max);
    let limit = 2 * (longest / clocks.step.unsigned_abs() + 1);
    if program.bounds_on(clocks.tick).next().is_none() {
        program.bounds.push(Bound {
            rule: clocks.tick,
            only: None,
            limit,
            per_node: false,
            span: clocks.span,
        });
    }
}

fn in_files(
    fs: &dyn FileSystem,
    path: &Path,
    network: Option<&str>,
    bounds: &[(&str, u64)],
    tickets: Tickets,
) -> Vec<(String, Program)> {
    let session = Session::load(fs, &[path.to_owned()]);
    let errors: Vec<_> = session.diagnostics.iter().filter(|diagnostic| diagnostic.is_error()).collect();
    assert!(errors.is_empty(), "{}: {errors:?}", path.display());
    let mut found = Vec::new();
    let named = session.program.networks.iter().find(|(_, known)| Some(known.name.as_str()) == network);
    let bounds = bounds.iter().map(|(rule, limit)| lower::ExtraBound {
        rule: (*rule).into(),
        limit: *limit,
        per_node: true,
    });
    let (network_id, bounds) = (named.map(|(id, _)| id), bounds.collect());
    let options = lower::Options { network: network_id, bounds, tickets, ..Default::default() };
    for check in session.program.checks.iter().filter(|check| session.roots.contains(&check.span.file)) {
        let lowered = match lower_check(&session.program, check, &options, &evaluate) {
            Ok(lowered) => lowered,
            Err(_) if network.is_some() => continue,
            Err(errors) => panic!("{}: {errors:?}", path.display()),
        };
        found.push((check.title.to_string(), lowered.program));
    }
    found
}
