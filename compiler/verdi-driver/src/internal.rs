//! Bugs in verdic: panics ask the user for a report. Also runs code on a stack that is large enough for deeply nested
//! programs.

use std::io::Write;
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};

/// Enough for recursion over a tree of the maximum depth, even in a build without optimisations.
pub const STACK_BYTES: usize = 256 << 20;

/// Runs `work` on a large stack. `None` if it panics; the panic hook has then printed a message.
pub fn on_large_stack<T>(work: impl FnOnce() -> T) -> Option<T> {
    panic::catch_unwind(AssertUnwindSafe(|| stacker::grow(STACK_BYTES, work))).ok()
}

/// Makes panics print a message that identifies them as a bug in verdic and says how to report it.
pub fn install_panic_hook(version: &'static str) {
    panic::set_hook(Box::new(move |info| {
        #[cfg(not(target_family = "wasm"))]
        if verdi_cluster::reports_lost_connection(info) {
            return;
        }
        let text = message(info, version);
        // Nothing can be done if standard error cannot be written.
        let _ = std::io::stderr().write_all(text.as_bytes());
    }));
}

fn message(info: &PanicHookInfo<'_>, version: &str) -> String {
    let what = info.payload();
    let what = what
        .downcast_ref::<&str>()
        .map(|text| (*text).to_owned())
        .or_else(|| what.downcast_ref::<String>().cloned())
        .unwrap_or_default();
    let place = info.location().map_or(String::new(), |at| format!(" at {}:{}", at.file(), at.line()));
    format!(
        "internal error: {what}{place}\n\n\
         This is a bug in verdic {version}, not in your program. Please report it where you got verdic from, with\n\
         the file that was checked and this command line:\n  {}\n",
        std::env::args().collect::<Vec<_>>().join(" ")
    )
}

/// Panics if the verifier rejects a lowered program: that is a bug in lowering and must not look like a verdict.
#[track_caller]
pub fn assert_verified(program: &verdi_core::Program) {
    let verified = verdi_core::verify(program);
    assert!(verified.is_ok(), "the verifier rejects the Core of {}: {verified:?}", program.name);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn deep_recursion_is_fine_there() {
        fn deep(n: u32) -> u64 {
            let pad = std::hint::black_box([n as u64; 64]);
            if n == 0 { pad[0] } else { deep(n - 1) + pad[63] }
        }
        assert_eq!(on_large_stack(|| deep(100_000)), Some((0..=100_000).sum()));
    }
}
