//! Machines whose code is the user's own: their state, and a comparison of the code with the model.
//!
//! `verdic emit` writes a trait for a machine that is declared `extern`. Implementing it does not require this module.

mod applied;
mod drawn;
#[cfg(test)]
mod tests;

pub(crate) use applied::{Applied, record, take_unhandled};
pub use applied::{applying, attempting, firing, postpone, unhandled};

use crate::process::{Caller, Process, Wire};
use crate::{Fault, List, Random};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

/// A value whose clones share memory until one of them is changed. Replicas keep several copies of the state of their machine.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Shared<T>(Arc<T>);

impl<T> Deref for Shared<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<T: Clone> DerefMut for Shared<T> {
    fn deref_mut(&mut self) -> &mut T {
        Arc::make_mut(&mut self.0)
    }
}

impl<T: fmt::Debug> fmt::Debug for Shared<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<T: Serialize> Serialize for Shared<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        T::serialize(self, serializer)
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Shared<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        /// Keeps a schema from describing the user's own types.
        #[derive(Deserialize)]
        struct Opaque<T>(T);

        Opaque::deserialize(deserializer).map(|Opaque(value)| Self(Arc::new(value)))
    }
}

/// Runs an input at a machine. Returns the state after it, and the outputs.
pub type Apply<P, M> =
    fn(Shared<M>, &<P as Process>::Input, Caller) -> Result<(Shared<M>, List<<P as Process>::Output>), Fault>;

/// The number of random runs.
const RUNS: u64 = 1_000;

/// The greatest number of inputs in a run.
const INPUTS_MAX: u64 = 40;

/// The number of callers that inputs come from.
const CALLERS: u64 = 3;

/// A difference between the code of a machine and its model.
#[derive(Clone, Debug, PartialEq)]
pub struct Difference<P: Process> {
    /// The inputs that lead to it. None of them can be left out.
    pub inputs: Vec<(Caller, P::Input)>,
    /// What is wrong after the last of them.
    pub what: String,
}

impl<P: Process> fmt::Display for Difference<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "after these inputs")?;
        for (at, (Caller(caller), input)) in (1..).zip(&self.inputs) {
            writeln!(f, "  {at}. {input:?} (of caller {caller})")?;
        }
        f.write_str(&self.what)
    }
}

impl<P: Process> std::error::Error for Difference<P> {}

/// Compares the code of a machine with its model: for random inputs with these names, both must return the same outputs. The state must
/// also be fit for replication: the same inputs must always lead to the same state, and writing and reading must not change it.
///
/// # Errors
/// The shortest run found that shows a difference.
pub fn check<P: Process, C: Wire + Default, M: Wire + Default>(
    names: &[&str],
    code: Apply<P, C>,
    model: Apply<P, M>,
) -> Result<(), Difference<P>> {
    let differs = |inputs: &[(Caller, P::Input)]| difference::<P, C, M>(inputs, code, model);
    for seed in 0..RUNS {
        let random = &mut Random::new(seed);
        let length = 1 + random.below(INPUTS_MAX);
        let inputs: Vec<(Caller, P::Input)> = (0..length)
            .map(|_| (Caller(1 + random.below(CALLERS)), drawn::input::<P>(names, random)))
            .collect();
        if differs(&inputs).is_some() {
            let inputs = shortest(inputs, |fewer| differs(fewer).is_some());
            let what = differs(&inputs).unwrap_or_default();
            return Err(Difference { inputs, what });
        }
    }
    Ok(())
}

/// Removes as many inputs as possible while the run still fails: first halves, in the end single inputs.
fn shortest<T: Clone>(mut all: Vec<T>, fails: impl Fn(&[T]) -> bool) -> Vec<T> {
    let mut size = all.len();
    while size > 0 {
        let mut at = 0;
        while at < all.len() {
            let end = (at + size).min(all.len());
            let fewer = [&all[..at], &all[end..]].concat();
            if fails(&fewer) { all = fewer } else { at = end }
        }
        size /= 2;
    }
    all
}

fn difference<P: Process, C: Wire + Default, M: Wire + Default>(
    inputs: &[(Caller, P::Input)],
    code: Apply<P, C>,
    model: Apply<P, M>,
) -> Option<String> {
    let (mut state, mut again, mut expected) =
        (Shared::<C>::default(), Shared::<C>::default(), Shared::<M>::default());
    for (caller, input) in inputs {
        // If the model itself faults, there is nothing to compare.
        let (after, outputs) = model(expected, input, *caller).ok()?;
        expected = after;
        let found = match code(state, input, *caller) {
            Ok((after, found)) => {
                state = after;
                found
            }
            Err(fault) => return Some(format!("the model answers {outputs:?}, but the code fails: {fault}")),
        };
        if found != outputs {
            return Some(format!("the model answers {outputs:?}, but the code answers {found:?}"));
        }
        again = code(again, input, *caller).ok()?.0;
    }
    unfit(&state, &again)
}

/// Why a state cannot be replicated.
fn unfit<C: Wire>(state: &C, again: &C) -> Option<String> {
    if state != again {
        return Some(format!(
            "the same inputs lead first to {state:?}, and then to {again:?}: replicas would differ"
        ));
    }
    let read = postcard::to_vec(state).ok().and_then(|bytes| postcard::from_bytes::<C>(&bytes).ok());
    match read {
        Some(read) if read == *state => {}
        Some(read) => {
            return Some(format!("{state:?} is written, but {read:?} is read: a restart would change it"));
        }
        None => return Some(format!("{state:?} cannot be written and read again")),
    }
    let error = serde_json::to_value(state).err()?;
    Some(format!("{state:?} cannot be shown as JSON: {error}"))
}
