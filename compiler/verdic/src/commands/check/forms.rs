//! `--print`: the intermediate forms of a program, as text.

use crate::console::Console;
use clap::ValueEnum;
use verdi_driver::commands::core_of;
use verdi_driver::options::CheckOptions;
use verdi_driver::report::Exit;
use verdi_driver::{Error, Session};

/// The intermediate forms of a program.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Form {
    /// The closed program of each check, in Core
    Core,
    /// The code that handlers and properties are compiled to, before Cranelift optimizes it
    Clif,
    /// The syntax tree
    Ast,
    /// The tokens
    Tokens,
    /// The program with resolved names and types
    Hir,
}

pub(super) fn print(
    session: &Session,
    form: Form,
    options: &CheckOptions,
    console: &Console,
) -> anyhow::Result<Exit> {
    let needs_program = match form {
        Form::Core | Form::Clif | Form::Hir => true,
        Form::Ast | Form::Tokens => false,
    };
    if session.has_errors() && needs_program {
        console.diagnostics(&session.files, &session.diagnostics);
        return Ok(Exit::BadInput);
    }
    match text(session, form, options) {
        Ok(text) => {
            console.out(&text);
            Ok(Exit::AsExpected)
        }
        Err(error) => console.reject(&session.files, error),
    }
}

/// A form of all files.
fn text(session: &Session, form: Form, options: &CheckOptions) -> Result<String, Error> {
    let mut out = String::new();
    match form {
        Form::Ast => {
            for module in session.roots.iter().filter_map(|&root| session.module(root)) {
                out += &format!("{module:#?}\n");
            }
        }
        Form::Tokens => {
            for &root in &session.roots {
                for (name, span) in verdi_syntax::tokens(root, session.files.text(root)) {
                    let (line, column) = session.files.position(root, span.start);
                    out += &format!("{line}:{column}\t{name}\t{:?}\n", session.files.slice(span));
                }
            }
        }
        Form::Hir => out += &format!("{:#?}\n", session.program),
        Form::Core | Form::Clif => {
            for (title, program) in core_of(session, options)? {
                if form == Form::Clif {
                    out += &format!("; check \"{title}\"\n{}\n", verdi_driver::print_clif(&program));
                } else {
                    out += &format!("// check \"{title}\"\n{program}\n");
                }
            }
        }
    }
    Ok(out)
}
