//! `verdic new`.

mod examples;
mod templates;

use crate::console::Console;
use anyhow::{Context, bail};
use clap::builder::{PossibleValue, PossibleValuesParser};
use examples::{Contents, EXAMPLES};
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};
use templates::TEMPLATES;
use verdi_driver::options::quote;
use verdi_driver::report::Exit;

#[derive(Debug, clap::Args)]
pub(crate) struct NewArgs {
    /// File to write, such as `orders.verdi`
    #[arg(value_name = "FILE", required_unless_present_any = ["example", "skill"])]
    file: Option<PathBuf>,
    /// Model to start from
    #[arg(long, value_name = "NAME", default_value = TEMPLATES[0].name, value_parser = template_names())]
    template: String,
    /// Write an example instead, such as `paxos`
    ///
    /// An example is a file or a folder. The copy is named after the example unless you give FILE.
    /// `--example` without a name lists the examples.
    #[arg(long, value_name = "NAME", value_parser = example_names())]
    #[arg(hide_possible_values = true, conflicts_with = "template")]
    example: Option<Option<String>>,
    /// Write a skill for coding assistants instead
    ///
    /// The folder `verdi` is in the Agent Skills format, and teaches the way from code to a confirmed race.
    /// It is written into the folder FILE, such as `.agents/skills`, or else into the current one.
    #[arg(long, conflicts_with_all = ["template", "example"])]
    skill: bool,
}

/// The name of the skill, which its folder must have too.
const SKILL: &str = "verdi";

const SKILL_FILES: [(&str, &str); 3] = [
    ("SKILL.md", include_str!("../../skill/SKILL.md")),
    ("assets/coupon.py", include_str!("../../skill/assets/coupon.py")),
    ("assets/coupon.verdi", include_str!("../../skill/assets/coupon.verdi")),
];

fn template_names() -> PossibleValuesParser {
    PossibleValuesParser::new(TEMPLATES.iter().map(|it| PossibleValue::new(it.name).help(it.about)))
}

fn example_names() -> PossibleValuesParser {
    PossibleValuesParser::new(EXAMPLES.iter().map(|it| it.name()))
}

pub(crate) fn run(args: &NewArgs, console: &Console) -> anyhow::Result<Exit> {
    let file = args.file.as_deref();
    match &args.example {
        None if args.skill => {
            let folder = file.unwrap_or(Path::new("")).join(SKILL);
            let files = SKILL_FILES.map(|(name, text)| (folder.join(name), text));
            write_all(&files, "remove it, or name another folder", console)?;
        }
        Some(None) => {
            for example in EXAMPLES {
                console.out(&format!("{}\n", example.name()));
            }
        }
        Some(Some(name)) => write_example(name, file, console)?,
        None => write_template(&args.template, file.context("name the file to write")?, console)?,
    }
    Ok(Exit::AsExpected)
}

fn write_template(name: &str, file: &Path, console: &Console) -> anyhow::Result<()> {
    let template = TEMPLATES.iter().find(|it| it.name == name).context("there is no such template")?;
    let path = file_path(file, OsStr::new("verdi"))?;
    write_new(&path, &(template.text)())?;

    let shown = path.display().to_string();
    console.out(&format!("wrote {shown}: {}\n", template.about));
    console.out(&format!("check it with `verdic check {}`\n", quote(&shown)));
    Ok(())
}

fn write_example(name: &str, destination: Option<&Path>, console: &Console) -> anyhow::Result<()> {
    let example = EXAMPLES.iter().find(|it| it.name() == name).context("there is no such example")?;
    let original = Path::new(example.file_name);
    let destination = destination.unwrap_or(original);

    let files = match example.contents {
        Contents::File(text) => {
            vec![(file_path(destination, original.extension().unwrap_or_default())?, text)]
        }
        Contents::Folder(files) => files.iter().map(|(name, text)| (destination.join(name), *text)).collect(),
    };

    write_all(&files, &format!("choose another name, as in `verdic new my_{name} --example {name}`"), console)
}

/// Writes the files that the user does not have already. If one has other contents, none is written.
fn write_all(files: &[(PathBuf, &str)], advice: &str, console: &Console) -> anyhow::Result<()> {
    let is_written =
        |path: &Path, text: &str| path.is_file() && fs::read_to_string(path).is_ok_and(|old| old == text);
    if let Some((path, _)) = files.iter().find(|(path, text)| path.exists() && !is_written(path, text)) {
        bail!("`{}` already exists: {advice}", path.display());
    }

    for (path, text) in files {
        if is_written(path, text) {
            console.out(&format!("{} is up to date\n", path.display()));
        } else {
            write_new(path, text)?;
            console.out(&format!("wrote {}\n", path.display()));
        }
    }
    Ok(())
}

/// The path that the user gave, with the extension added if it is missing.
fn file_path(given: &Path, extension: &OsStr) -> anyhow::Result<PathBuf> {
    if given.file_name().is_none() || given.to_string_lossy().ends_with(std::path::is_separator) {
        let suggested = given.join("model").with_extension(extension);
        bail!("`{}` is a folder: name a file, such as `{}`", given.display(), suggested.display());
    }

    let mut path = given.to_owned();
    if path.extension() != Some(extension) {
        path.add_extension(extension);
    }

    // In the suggested command, such a name would be an option.
    if path.to_string_lossy().starts_with('-') {
        path = Path::new(".").join(path);
    }
    Ok(path)
}

/// Writes a file and creates its folder. It never replaces a file.
fn write_new(path: &Path, text: &str) -> anyhow::Result<()> {
    let failed = || format!("cannot write `{}`", path.display());
    path.parent().map_or(Ok(()), fs::create_dir_all).with_context(failed)?;

    match File::create_new(path) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            bail!("`{}` already exists: choose another name", path.display())
        }
        file => file.and_then(|mut file| file.write_all(text.as_bytes())).with_context(failed),
    }
}
