//! The table of diagnostic codes. Each code is a row in the file of the phase that reports it.
//!
//! Codes are stable: a released code never gets another meaning. `V0754` is retired, and stays unused.
//!
//! | codes | subject |
//! | --- | --- |
//! | `V01xx` | syntax |
//! | `V02xx` | names |
//! | `V03xx` | types |
//! | `V04xx` | effects, ghost state and roles |
//! | `V05xx` | checks, networks and tests |
//! | `V06xx` | likely mistakes |
//! | `V070x` | runs that cannot start or be complete |
//! | `V072x` | values of parameters, bounds and domains |
//! | `V073x` | claims and code that no check tests |
//! | `V074x` | machines and histories |
//! | `V075x` | passes that may mislead |
//! | `V076x` | emission |
//! | `V08xx` | files |

use std::fmt;

mod checks;
mod driver;
mod effects;
mod emission;
mod histories;
mod lints;
mod lower;
mod names;
mod passes;
mod run;
mod syntax;
mod types;
mod vacuity;

pub use checks::*;
pub use driver::*;
pub use effects::*;
pub use emission::*;
pub use histories::*;
pub use lints::*;
pub use lower::*;
pub use names::*;
pub use passes::*;
pub use run::*;
pub use syntax::*;
pub use types::*;
pub use vacuity::*;

/// A stable diagnostic code, such as `V0203`.
#[derive(Clone, Copy)]
pub struct Code(pub(crate) &'static Entry);

/// A row of the table.
pub struct Entry {
    /// The name, such as `V0203`.
    pub name: &'static str,
    /// A description in one line.
    pub title: &'static str,
    /// The meaning, with an example and how to fix it, in Markdown.
    pub explanation: &'static str,
}

impl Code {
    /// The name, such as `V0203`.
    pub fn name(self) -> &'static str {
        self.0.name
    }

    /// A description in one line.
    pub fn title(self) -> &'static str {
        self.0.title
    }

    /// The explanation that `verdic explain` prints, in Markdown.
    pub fn explanation(self) -> &'static str {
        self.0.explanation
    }

    /// All codes, sorted.
    pub fn all() -> impl Iterator<Item = Code> {
        [
            syntax::TABLE,
            names::TABLE,
            types::TABLE,
            effects::TABLE,
            checks::TABLE,
            lints::TABLE,
            run::TABLE,
            lower::TABLE,
            vacuity::TABLE,
            histories::TABLE,
            passes::TABLE,
            emission::TABLE,
            driver::TABLE,
        ]
        .into_iter()
        .flatten()
        .copied()
    }

    /// The code with a name, which may be in lower case and without the `V`.
    pub fn find(name: &str) -> Option<Code> {
        let digits = name.trim().trim_start_matches(['v', 'V']);
        Self::all().find(|code| code.name()[1..] == *digits)
    }
}

impl fmt::Debug for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl PartialEq for Code {
    fn eq(&self, other: &Self) -> bool {
        self.name() == other.name()
    }
}

impl Eq for Code {}

impl PartialOrd for Code {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Code {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.name().cmp(other.name())
    }
}

impl std::hash::Hash for Code {
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        self.name().hash(state);
    }
}

/// Declares the codes of a phase in rows `NAME "title" "explanation";`.
macro_rules! codes {
    ($($name:ident $title:literal $explanation:literal;)*) => {
        $(
            #[doc = $title]
            pub const $name: $crate::Code = $crate::Code(&$crate::codes::Entry {
                name: stringify!($name),
                title: $title,
                explanation: $explanation,
            });
        )*
        pub(super) const TABLE: &[$crate::Code] = &[$($name),*];
    };
}
pub(crate) use codes;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_are_sorted_unique_and_explained() {
        let names: Vec<_> = Code::all().map(Code::name).collect();
        let mut sorted = names.clone();
        sorted.sort_unstable();
        sorted.dedup();
        assert_eq!(names, sorted);
        for code in Code::all() {
            assert!(code.explanation().len() > 40, "{code} needs an explanation");
        }
    }
}
