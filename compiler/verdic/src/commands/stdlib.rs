//! `verdic stdlib`.

use crate::console::Console;
use anyhow::bail;
use verdi_driver::report::Exit;
use verdi_driver::session::services;
use verdi_driver::stdlib::{self, LibraryModule};

#[derive(Debug, clap::Args)]
pub(crate) struct StdlibArgs {
    /// Module or service to print, such as `std.network` or `Cache` [default: all modules]
    #[arg(value_name = "NAME")]
    name: Option<String>,
    /// List the modules
    #[arg(long)]
    list: bool,
}

/// `raft` is `std.transformers.raft`.
fn by_last_name(name: &str) -> Option<&'static LibraryModule> {
    stdlib::MODULES.iter().find(|module| module.name.rsplit('.').next() == Some(name))
}

pub(crate) fn run(args: &StdlibArgs, console: &Console) -> anyhow::Result<Exit> {
    let mut names: Vec<&str> = stdlib::MODULES.iter().map(|module| module.name).collect();
    names.dedup();

    if args.list {
        console.out(&format!("{}\n", names.join("\n")));
        return Ok(Exit::AsExpected);
    }
    match &args.name {
        None => {
            let texts: Vec<String> =
                names.iter().map(|name| format!("// {name}\n\n{}", stdlib::text_of(name))).collect();
            console.out(&texts.join("\n"));
        }
        Some(name) => match stdlib::find(name).or_else(|| by_last_name(name)) {
            Some(module) => console.out(&stdlib::text_of(module.name)),
            None => {
                let Some(source) = services::source_of(name) else {
                    let services: Vec<&str> = services::all().map(|(service, _)| service).collect();
                    bail!(
                        "the standard library has no module `{name}`; its modules are {}, and its services are {}",
                        names.join(", "),
                        services.join(", ")
                    );
                };
                console.out(&source);
            }
        },
    }
    Ok(Exit::AsExpected)
}
