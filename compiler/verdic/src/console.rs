//! Standard output, for results, and standard error, for everything else.

use crate::options::{Color, OutputArgs, Show};
use crate::shell::prepare_terminal;
use std::io::{self, ErrorKind, Write};
use std::path::Path;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use verdi_diagnostics::render::{Paint, RunForm, Style, human_styled, is_formatting, summary};
use verdi_diagnostics::{Diagnostic, Files};
use verdi_driver::Error;
use verdi_driver::report::Exit;

/// Where text goes, and how it can be shown there.
pub(crate) struct Console {
    /// Of standard output.
    pub(crate) style: Style,
    /// Of standard error.
    pub(crate) err_style: Style,
    /// Whether standard output is a terminal.
    pub(crate) out_is_terminal: bool,
    /// Whether standard error is a terminal.
    pub(crate) err_is_terminal: bool,
    /// Why standard output could not be written.
    out_error: OnceLock<io::Error>,
    /// Whether standard output is kept for a file, so that results go to standard error.
    out_is_reserved: AtomicBool,
}

impl Console {
    pub(crate) fn new(args: &OutputArgs) -> Self {
        let out = prepare_terminal(&io::stdout());
        let err = prepare_terminal(&io::stderr());

        let style = |is_terminal: bool, width: Option<usize>| Style {
            color: color(args.color, is_terminal),
            width: args.width.map(usize::from).or(width.filter(|_| is_terminal)).unwrap_or(100).max(20),
            ascii: args.ascii || (is_terminal && no_unicode()),
            all_steps: args.all_steps,
            verbose: args.verbose,
            run_form: args.show.map(|show| match show {
                Show::List => RunForm::List,
                Show::Chart => RunForm::Chart,
            }),
        };
        let columns = |size: Option<(terminal_size::Width, terminal_size::Height)>| {
            size.map(|(width, _)| width.0.into())
        };
        Self {
            style: style(out, columns(terminal_size::terminal_size_of(io::stdout()))),
            err_style: style(err, columns(terminal_size::terminal_size_of(io::stderr()))),
            out_is_terminal: out,
            err_is_terminal: err,
            out_error: OnceLock::new(),
            out_is_reserved: AtomicBool::new(false),
        }
    }

    /// Prints a result.
    pub(crate) fn out(&self, text: &str) {
        let text = guarded(text, &self.style, false);
        if self.out_is_reserved.load(Ordering::Relaxed) {
            let _ = io::stderr().lock().write_all(text.as_bytes());
        } else {
            self.out_unchanged(&text);
        }
    }

    /// Keeps standard output for the report that is named `-`, so that a pipe gets nothing else.
    pub(crate) fn reserve_out(&self) {
        self.out_is_reserved.store(true, Ordering::Relaxed);
    }

    /// Writes a report to the file that the command line names, or to standard output for `-`.
    pub(crate) fn write_report(&self, path: &Path, text: &str) -> anyhow::Result<()> {
        if !is_stdout(path) {
            return verdi_driver::saving::save(path, text);
        }
        if self.out_is_terminal {
            self.out_unchanged(&guarded(text, &Style::PLAIN, false));
        } else {
            self.out_unchanged(text);
        }
        Ok(())
    }

    /// Prints the text of a file, byte for byte. After an error nothing more is printed, so that the output has no gap.
    pub(crate) fn out_unchanged(&self, text: &str) {
        if self.out_error.get().is_none()
            && let Err(error) = flushed(io::stdout().write_all(text.as_bytes()))
        {
            self.out_error.get_or_init(|| error);
        }
    }

    /// Fails if some output is lost.
    pub(crate) fn check_out(&self) -> anyhow::Result<()> {
        match self.out_error.get() {
            Some(error) => anyhow::bail!("{CANNOT_WRITE}: {error}"),
            None => Ok(()),
        }
    }

    /// Prints something that is not a result.
    pub(crate) fn err(&self, text: &str) {
        let text = guarded(text, &self.err_style, self.err_is_terminal);
        let _ = io::stderr().lock().write_all(text.as_bytes());
    }

    /// Prints an error of the environment or the command line.
    pub(crate) fn error(&self, error: &anyhow::Error) {
        self.err(&format!("{} {error:#}\n", self.err_style.paint(Paint::Bad, "error:")));
    }

    /// Prints diagnostics, and a line that counts them.
    pub(crate) fn diagnostics(&self, files: &Files, diagnostics: &[Diagnostic]) {
        if !diagnostics.is_empty() {
            self.err(&human_styled(files, diagnostics, &self.err_style));
            self.err(&format!("{}\n\n", summary(diagnostics)));
        }
    }

    /// Ends a command that has no result. Prints an error of the program, and passes on one of the environment.
    pub(crate) fn reject(&self, files: &Files, error: Error) -> anyhow::Result<Exit> {
        self.diagnostics(files, &error.into_diagnostics()?);
        Ok(Exit::BadInput)
    }
}

/// Begins the error for output that is lost.
pub(crate) const CANNOT_WRITE: &str = "cannot write to standard output";

/// Completes a write to standard output. It is no error if the reader has gone away, as `head` does.
pub(crate) fn flushed(written: io::Result<()>) -> io::Result<()> {
    match written.and_then(|()| io::stdout().flush()) {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(()),
        result => result,
    }
}

/// Makes a terminal remove the line of progress.
const CLEAR_LINE: &str = "\r\x1b[2K";
/// Removes one more line, where progress takes two on a narrow terminal.
const CLEAR_LINE_ABOVE: &str = "\x1b[A\r\x1b[2K";

/// Escapes whatever a terminal would obey, except line breaks and the sequences of verdic itself. Reports escape the
/// text that they quote; this is for what they miss, such as the names of files. JSON keeps its meaning, because the
/// escapes are its own.
fn guarded(text: &str, style: &Style, has_progress: bool) -> String {
    let (mut out, mut rest) = (String::with_capacity(text.len()), text);
    while let Some((at, c)) = rest.char_indices().find(|&(_, c)| c != '\n' && is_formatting(c)) {
        out.push_str(&rest[..at]);
        rest = &rest[at..];
        let clears =
            [CLEAR_LINE, CLEAR_LINE_ABOVE].into_iter().find(|own| has_progress && rest.starts_with(*own));
        let own = style.color_at(rest).or(clears.map(str::len));
        match own {
            Some(length) => out.push_str(&rest[..length]),
            None => out.push_str(&format!("\\u{:04x}", u32::from(c))),
        }
        rest = &rest[own.unwrap_or(c.len_utf8())..];
    }
    out + rest
}

/// Whether the name of a report stands for standard output.
pub(crate) fn is_stdout(path: &Path) -> bool {
    path.as_os_str() == "-"
}

fn color(flag: Color, is_terminal: bool) -> bool {
    let set = |name: &str| std::env::var_os(name).is_some_and(|value| !value.is_empty());
    match flag {
        Color::Always => true,
        Color::Never => false,
        Color::Auto => {
            is_terminal && !set("NO_COLOR") && std::env::var_os("TERM").is_none_or(|term| term != "dumb")
        }
    }
}

/// Whether the locale allows only ASCII.
fn no_unicode() -> bool {
    let locale = ["LC_ALL", "LC_CTYPE", "LANG"].into_iter().filter_map(|name| std::env::var(name).ok());
    locale.into_iter().find(|value| !value.is_empty()).is_some_and(|value| value == "C" || value == "POSIX")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_lines_of_progress_are_removed() {
        let both = [CLEAR_LINE; 2].join("\x1b[A");
        assert_eq!(guarded(&both, &Style::PLAIN, true), both);
        assert_eq!(guarded("\x1b[A", &Style::PLAIN, true), "\\u001b[A");
    }

    #[test]
    fn only_colours_and_progress_reach_a_terminal() {
        let colors = Style { color: true, ..Style::PLAIN };
        let own = format!("{CLEAR_LINE}{}\n", colors.paint(Paint::Bad, "é"));
        assert_eq!(guarded(&own, &colors, true), own);
        assert_eq!(guarded(&own, &Style::PLAIN, false), "\\u000d\\u001b[2K\\u001b[1;31mé\\u001b[0m\n");
        // A title for the window, hidden text, and a change of direction.
        let foreign = guarded("\x1b]0;x\x07\x1b[8m\u{202e}", &colors, true);
        assert_eq!(foreign, "\\u001b]0;x\\u0007\\u001b[8m\\u202e");
    }
}
