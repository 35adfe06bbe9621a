//! `verdic new`.

use crate::book;
use crate::console::Console;
use anyhow::{Context, bail};
use clap::builder::{PossibleValue, PossibleValuesParser};
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};
use verdi_driver::options::quote;
use verdi_driver::report::Exit;

/// A model to start from.
struct Template {
    name: &'static str,
    about: &'static str,
    text: fn() -> String,
}

/// The model of a recipe of the book.
macro_rules! recipe {
    ($name:literal, $about:literal) => {
        Template { name: $name, about: $about, text: || book::first_block(book::page!("recipes/", $name)) }
    };
}

const TEMPLATES: [Template; 11] = [
    Template {
        name: "counter",
        about: "a lost update",
        text: || include_str!("new/counter.verdi").to_owned(),
    },
    recipe!("retries", "a request that is sent twice"),
    recipe!("database", "transactions and their isolation"),
    recipe!("queue", "workers that take jobs, and may crash"),
    recipe!("cache", "a cache in front of a database"),
    recipe!("saga", "steps across services, with compensation"),
    recipe!("lease", "a lease, and clocks that disagree"),
    recipe!("membership", "a cluster whose members change"),
    recipe!("disk", "writes that a crash loses"),
    recipe!("threads", "threads in one process"),
    recipe!("byzantine", "a node that lies"),
];

#[derive(Debug, clap::Args)]
pub(crate) struct NewArgs {
    /// File to write, such as `orders.verdi`
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Model to start from
    #[arg(long, value_name = "NAME", default_value = TEMPLATES[0].name, value_parser = template_names())]
    template: String,
}

fn template_names() -> PossibleValuesParser {
    PossibleValuesParser::new(TEMPLATES.iter().map(|it| PossibleValue::new(it.name).help(it.about)))
}

pub(crate) fn run(args: &NewArgs, console: &Console) -> anyhow::Result<Exit> {
    let template =
        TEMPLATES.iter().find(|it| it.name == args.template).context("there is no such template")?;
    let mut path = args.file.clone();
    if path.file_name().is_none() || path.as_os_str().to_string_lossy().ends_with(std::path::is_separator) {
        bail!(
            "`{}` is a folder: name a file, such as `{}`",
            path.display(),
            path.join("model.verdi").display()
        );
    }
    if path.extension().is_none_or(|extension| extension != "verdi") {
        path.as_mut_os_string().push(".verdi");
    }
    // In the suggested command, such a name would be an option.
    if path.to_string_lossy().starts_with('-') {
        path = Path::new(".").join(path);
    }
    let failed = || format!("cannot write `{}`", path.display());
    path.parent().map_or(Ok(()), fs::create_dir_all).with_context(failed)?;
    match File::create_new(&path) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            bail!("`{}` exists already: choose another name", path.display())
        }
        file => {
            file.and_then(|mut file| file.write_all((template.text)().as_bytes())).with_context(failed)?
        }
    }
    console.out(&format!(
        "wrote {}: {}\ncheck it with `verdic check {}`\n",
        path.display(),
        template.about,
        quote(&path.display().to_string())
    ));
    Ok(Exit::AsExpected)
}
