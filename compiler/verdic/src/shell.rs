//! What shells and terminals do for a program on Unix, and leave to the program on Windows.

pub(crate) use os::{arguments, prepare_terminal};

#[cfg(not(windows))]
mod os {
    pub(crate) use std::env::args_os as arguments;
    use std::io::IsTerminal;

    /// Returns whether a stream is a terminal that obeys escape sequences.
    pub(crate) fn prepare_terminal(stream: &impl IsTerminal) -> bool {
        stream.is_terminal()
    }
}

#[cfg(windows)]
mod os {
    use std::io::IsTerminal;
    /// Expands patterns such as `*.verdi`, unless they are quoted.
    pub(crate) use wild::args_os as arguments;
    use winapi_util::{AsHandleRef, console};

    const ENABLE_VIRTUAL_TERMINAL_PROCESSING: u32 = 4;

    /// Turns escape sequences on. Returns whether the stream is a terminal that obeys them.
    pub(crate) fn prepare_terminal(stream: &(impl IsTerminal + AsHandleRef)) -> bool {
        match console::mode(stream) {
            Ok(mode) => console::set_mode(stream, mode | ENABLE_VIRTUAL_TERMINAL_PROCESSING).is_ok(),
            // The terminal of Git Bash is a pipe, and always obeys them.
            Err(_) => stream.is_terminal(),
        }
    }
}
