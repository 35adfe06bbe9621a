//! Why a command has no result.

use verdi_diagnostics::Diagnostic;

/// An error of the user's program, or of its environment. Bugs in verdic are panics.
#[derive(Debug)]
pub enum Error {
    /// What only lowering or searching a check reveals: wrong arguments, bounds and domains, or a reduction that is not sound here.
    Program(Vec<Diagnostic>),
    /// A flag names something that does not exist, or a file cannot be used.
    Environment(anyhow::Error),
}

impl Error {
    /// The diagnostics, for a caller that reports them and goes on.
    ///
    /// # Errors
    /// The error is one of the environment.
    pub fn into_diagnostics(self) -> anyhow::Result<Vec<Diagnostic>> {
        match self {
            Self::Program(diagnostics) => Ok(diagnostics),
            Self::Environment(error) => Err(error),
        }
    }

    /// Says what could not be done. Diagnostics have their places instead.
    #[must_use]
    pub fn context(self, what: String) -> Self {
        match self {
            Self::Program(_) => self,
            Self::Environment(error) => Self::Environment(error.context(what)),
        }
    }
}

impl From<Vec<Diagnostic>> for Error {
    fn from(diagnostics: Vec<Diagnostic>) -> Self {
        Self::Program(diagnostics)
    }
}

impl From<Diagnostic> for Error {
    fn from(diagnostic: Diagnostic) -> Self {
        Self::Program(vec![diagnostic])
    }
}

impl From<anyhow::Error> for Error {
    fn from(error: anyhow::Error) -> Self {
        Self::Environment(error)
    }
}
