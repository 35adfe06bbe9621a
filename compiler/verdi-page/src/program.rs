//! The program that the page shows, read again when its files change.

use anyhow::{Context, bail};
use serde_json::{Value as Json, json};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use verdi_diagnostics::render::human;
use verdi_driver::Session;
use verdi_driver::fs::Disk;
use verdi_driver::session::stamps::Stamps;
use verdi_driver::walk::{Opening, Walkable, opening};

/// A version of the program.
pub(crate) struct Version {
    /// Counts the changes of its files.
    pub(crate) number: u64,
    pub(crate) session: Arc<Session>,
    stamps: Stamps,
    /// The models of its checks, made when they are asked for.
    models: Mutex<BTreeMap<usize, Arc<Walkable>>>,
    /// Where the page opens, for one check or for all.
    openings: Mutex<BTreeMap<Option<usize>, Opening>>,
}

/// The files of the page, and their last version.
pub(crate) struct Program {
    files: Vec<PathBuf>,
    version: Mutex<Option<Arc<Version>>>,
}

impl Program {
    pub(crate) fn new(files: Vec<PathBuf>) -> Self {
        Self { files, version: Mutex::new(None) }
    }

    /// The program as its files are now.
    pub(crate) fn version(&self) -> Arc<Version> {
        let mut known = self.version.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(version) = known.as_ref().filter(|version| version.stamps.now() == version.stamps) {
            return Arc::clone(version);
        }
        let session = Session::load(&Disk, &self.files);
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
        let session = &self.session;
        let checks = session.checks().map(|check| {
            let (line, _) = session.files.position(check.span.file, check.span.start);
            let network = check.network.map(|network| session.program.networks[network].name.as_str());
            json!({
                "title": check.title.as_str(),
                "system": check.subject_text.as_str(),
                "network": network,
                "file": session.files.name(check.span.file),
                "line": line,
            })
        });
        let files = session
            .roots
            .iter()
            .map(|&file| json!({ "name": session.files.name(file), "text": session.files.text(file) }));
        let errors = session.has_errors().then(|| human(&session.files, &session.diagnostics, false));
        json!({
            "version": self.number,
            "checks": checks.collect::<Vec<_>>(),
            "files": files.collect::<Vec<_>>(),
            "errors": errors,
        })
    }

    /// The model of a check.
    pub(crate) fn model(&self, check: usize) -> anyhow::Result<Arc<Walkable>> {
        if self.session.has_errors() {
            bail!("the program has errors");
        }
        let mut models = self.models.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(model) = models.get(&check) {
            return Ok(Arc::clone(model));
        }
        match Walkable::new(Arc::clone(&self.session), check)? {
            Ok(model) => Ok(Arc::clone(models.entry(check).or_insert(Arc::new(model)))),
            Err(diagnostics) => bail!("{}", human(&self.session.files, &diagnostics, false)),
        }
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
