//! The signatures of emitted functions.

use serde::{Deserialize, Serialize};

/// How to call a function.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Signature {
    pub(crate) name: String,
    /// For each parameter, whether it is borrowed.
    pub(crate) borrows: Vec<bool>,
    /// Whether it can fault.
    pub(crate) faults: bool,
}

impl Signature {
    /// A call of the function at this path, without `?`. Each argument is a variable, and whether it is
    /// a reference.
    pub(crate) fn call<const N: usize>(&self, path: &str, args: [(&str, bool); N]) -> String {
        let each = args.iter().zip(&self.borrows).map(|((arg, is_reference), borrows)| {
            match (*borrows, *is_reference) {
                (true, false) => format!("&{arg}"),
                (false, true) => format!("{arg}.clone()"),
                _ => (*arg).to_owned(),
            }
        });
        format!("{path}({})", each.collect::<Vec<_>>().join(", "))
    }

    /// What follows a call in a function that can fault.
    pub(crate) fn question_mark(&self) -> &'static str {
        if self.faults { "?" } else { "" }
    }
}
