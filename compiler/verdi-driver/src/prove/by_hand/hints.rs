//! Where the hints of a proof by hand are kept.

use super::Attempt;
use crate::prove::cache::Cache;
use crate::session::stdlib;
use verdi_logic::{Checking, Finding, Hints};

impl Attempt<'_, '_> {
    fn cache(&self) -> Option<Cache> {
        self.prover.options.cache.as_ref().map(|folder| Cache::of_hints(folder, &self.title()))
    }

    /// Those of the cache, or else those that come with the library.
    pub(super) fn hints(&self) -> anyhow::Result<Hints> {
        let lines = self.cache().map(|cache| cache.read()).transpose()?.unwrap_or_default();
        let cached = Hints::parse(lines.iter().map(String::as_str));
        Ok(if cached.has_core() { cached } else { Hints::parse(stdlib::hints(&self.title()).lines()) })
    }

    /// Writes some hints and those of the findings to the cache, if there is one.
    pub(super) fn keep_hints(&self, mut hints: Hints, findings: &[Finding]) -> anyhow::Result<()> {
        findings.iter().for_each(|finding| hints.extend(&finding.hints));
        self.cache().filter(|_| hints.has_core()).map_or(Ok(()), |cache| cache.write(&hints.lines()))
    }

    pub(super) fn checking<'h>(&self, hints: &'h Hints, with_conditions: bool) -> Checking<'h> {
        Checking { hints, with_hints: self.prover.options.cache.is_some(), with_conditions }
    }
}
