//! Notes on where worlds were stored: in bits, on disk, in checkpoints and on other hosts.

use crate::numbers::{grouped, show_size};
use crate::options::quote;
use std::path::{Path, PathBuf};
#[cfg(not(target_family = "wasm"))]
use verdi_cluster::Incident;
use verdi_explore::SwarmCoverage;

/// Strings are the names of things in the program, unless a variant says otherwise.
#[derive(Clone, Debug, PartialEq)]
#[expect(missing_docs, reason = "the text of a note says what it means")]
pub enum StorageNote {
    Bitstate {
        coverage: SwarmCoverage,
        hash_factor: f64,
    },
    BitstateOverflowed {
        searches: u64,
    },
    BitstateCouldCoverMore,
    OnDisk {
        worlds: u64,
    },
    CheckpointFailed {
        file: PathBuf,
        error: String,
    },
    Resumable(PathBuf),
    #[cfg(not(target_family = "wasm"))]
    Workers(verdi_cluster::Incident),
}

impl StorageNote {
    pub(super) fn text(&self) -> String {
        match self {
            Self::Bitstate { coverage, hash_factor } => bitstate(coverage, *hash_factor),
            Self::BitstateOverflowed { searches } => format!(
                "in {searches} of them, the frontier was full, so that some worlds were not explored further"
            ),
            Self::BitstateCouldCoverMore => {
                "more memory (`--memory`) or more searches (`--swarm=N`) would cover more".into()
            }
            Self::OnDisk { worlds } => {
                format!("the memory was full: {} of the worlds were stored on disk", grouped(*worlds))
            }
            Self::CheckpointFailed { file, error } => {
                format!("the last checkpoint could not be written to {}: {error}", path(file))
            }
            Self::Resumable(file) => format!("`--resume {}` continues this search", path(file)),
            #[cfg(not(target_family = "wasm"))]
            Self::Workers(incident) => match incident {
                Incident::NotSaved(why) => format!("a checkpoint could not be written: {why}"),
                Incident::WorkerReturned => {
                    "a worker was lost, and the search continued when it was back".into()
                }
                Incident::WorkerLostRepeatedly => {
                    "a worker was lost repeatedly: it may have too little memory".into()
                }
                Incident::WorkerUnreachable(why) => why.clone(),
            },
        }
    }
}

fn path(file: &Path) -> String {
    quote(&file.display().to_string())
}

fn bitstate(coverage: &SwarmCoverage, hash_factor: f64) -> String {
    let SwarmCoverage { rounds, bits, set, .. } = *coverage;
    let one_in = 1.0 / coverage.omitted();
    let searches = match rounds {
        0 => "unfinished bitstate searches".to_owned(),
        1 => "1 bitstate search".to_owned(),
        _ => format!("{rounds} bitstate searches"),
    };
    format!(
        "{searches} with {} each: the fullest array had {:.2} % of its bits set (hash factor \
         {hash_factor:.1}), so about one new world in {} was mistaken for a visited one",
        show_size(bits / 8),
        set as f64 / bits.max(1) as f64 * 100.0,
        if one_in < 1e6 { format!("{one_in:.0}") } else { format!("{one_in:.1e}") },
    )
}
