//! The program that the page shows, read again when its files change.

use anyhow::{Context, bail};
use serde_json::{Value as Json, json};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use verdi_diagnostics::render::human;
use verdi_driver::Session;
use verdi_driver::fs::FileSystem;
use verdi_driver::session::Overrides;
use verdi_driver::session::stamps::Stamps;
use verdi_driver::walk::{Opening, Variant, Walkable, opening};

/// A version of the program.
pub(crate) struct Version {
    /// Counts the changes of its files.
    pub(crate) number: u64,
    pub(crate) session: Arc<Session>,
    stamps: Stamps,
    /// The models of its checks, made when they are asked for.
    models: Mutex<Vec<(Variant, Arc<Walkable>)>>,
    /// Where the page opens, for one check or for all.
    openings: Mutex<BTreeMap<Option<usize>, Opening>>,
}

/// The files of the page, and their last version.
pub(crate) struct Program {
    fs: Box<dyn FileSystem + Send + Sync>,
    files: Vec<PathBuf>,
    overrides: Overrides,
    version: Mutex<Option<Arc<Version>>>,
}

impl Program {
    pub(crate) fn new(
        fs: Box<dyn FileSystem + Send + Sync>,
        files: Vec<PathBuf>,
        overrides: Overrides,
    ) -> Self {
        Self { fs, files, overrides, version: Mutex::new(None) }
    }

    /// The program as its files are now.
    pub(crate) fn version(&self) -> Arc<Version> {
        let mut known = self.version.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(version) = known.as_ref().filter(|version| version.stamps.now() == version.stamps) {
            return Arc::clone(version);
        }
        let session = Session::load_for(&*self.fs, &self.files, &self.overrides);
        let version = Arc::new(Version {
            number: known.as_ref().map_or(1, |known| known.number + 1),
            stamps: Stamps::new(&session, &self.files),
            session: Arc::new(session),
            models: Mutex::default(),
            openings: Mutex::default(),
        });
        *known = Some(Arc::clone(&version));
        version
    }
}

impl Version {
    /// What the page shows of the program itself.
    pub(crate) fn json(&self) -> Json {
        program_json(&self.session, self.number, |_| true)
    }

    /// The model of a check.
    pub(crate) fn model(&self, variant: &Variant) -> anyhow::Result<Arc<Walkable>> {
        if self.session.has_errors() {
            bail!("the program has errors");
        }
        let mut models = self.models.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, model)) = models.iter().find(|(known, _)| known == variant) {
            return Ok(Arc::clone(model));
        }
        let model = Arc::new(walkable(&self.session, variant)?);
        models.push((variant.clone(), Arc::clone(&model)));
        Ok(model)
    }

    /// The counterexample of one check, or of any, on which the page opens.
    pub(crate) fn opening(&self, check: Option<usize>) -> Opening {
        if self.session.has_errors() {
            return Opening::Nothing;
        }
        let mut known = self.openings.lock().unwrap_or_else(PoisonError::into_inner);
        known.entry(check).or_insert_with(|| opening(&self.session, check)).clone()
    }

    /// The title of a check.
    pub(crate) fn title(&self, check: usize) -> anyhow::Result<String> {
        let check = self.session.checks().nth(check).context("there is no such check")?;
        Ok(check.title.to_string())
    }
}

/// The checks of a program and its files. Of the files that these use, it has those whose names are `wanted`.
pub(crate) fn program_json(session: &Session, version: u64, wanted: impl Fn(&str) -> bool) -> Json {
    let files = &session.files;
    let checks = session.checks().map(|check| {
        let (line, _) = files.position(check.span.file, check.span.start);
        let network = check.network.map(|network| session.program.networks[network].name.as_str());
        json!({
            "title": check.title.as_str(),
            "system": check.subject_text.as_str(),
            "network": network,
            "file": files.name(check.span.file),
            "line": line,
        })
    });
    let file_json = |file| json!({ "name": files.name(file), "text": files.text(file) });
    let is_imported = |file| session.module(file).is_some() && !session.roots.contains(&file);
    let imported = files.ids().filter(|&file| is_imported(file) && wanted(files.name(file)));
    json!({
        "version": version,
        "checks": checks.collect::<Vec<_>>(),
        "files": session.roots.iter().copied().map(file_json).collect::<Vec<_>>(),
        "imported": imported.map(file_json).collect::<Vec<_>>(),
        "errors": session.has_errors().then(|| human(files, &session.diagnostics, false)),
    })
}

/// The model of a check.
pub(crate) fn walkable(session: &Arc<Session>, variant: &Variant) -> anyhow::Result<Walkable> {
    match Walkable::new(Arc::clone(session), variant.clone()) {
        Ok(model) => Ok(model),
        Err(error) => bail!("{}", human(&session.files, &error.into_diagnostics()?, false)),
    }
}

/// Reads the position of a check or a step. In a browser, `usize` has only 32 bits.
pub(crate) fn index_from(number: &Json) -> Option<usize> {
    number.as_u64()?.try_into().ok()
}

/// Reads the fields `check`, `under`, `bounds` and `clocks` of a question. Only the first is required.
pub(crate) fn variant_from(question: &Json) -> anyhow::Result<Variant> {
    let check = index_from(&question["check"]).context("`check` must be a number")?;
    let bounds = question["bounds"].as_array().into_iter().flatten().map(|bound| {
        bound.as_str().context("`bounds` must be a list of strings")?.parse().map_err(anyhow::Error::msg)
    });
    let under = question["under"].as_str().map(str::to_owned);
    let clocks = question["clocks"].as_str().map(str::parse).transpose().map_err(anyhow::Error::msg)?;
    Ok(Variant { check, under, bounds: bounds.collect::<anyhow::Result<_>>()?, clocks })
}

/// A run in the form in which questions name it.
pub fn run_json(Variant { check, under, bounds, clocks }: &Variant, path: &[usize]) -> Json {
    let bounds: Vec<String> = bounds.iter().map(ToString::to_string).collect();
    let clocks: Option<String> = clocks.map(|it| it.to_string());
    json!({ "check": check, "under": under, "bounds": bounds, "clocks": clocks, "path": path })
}
