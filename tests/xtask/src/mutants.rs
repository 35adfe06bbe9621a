//! The planted mistakes of `tests/mutants`, whose README has the format.
//!
//! All mistakes are built into one copy of the project, and a variable says which of them is made (R. Untch,
//! A. Offutt and M. Harrold, "Mutation Analysis Using Mutant Schemata", 1993).

mod caught;
mod copy;

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use verdi_sample::SHARDS;

use crate::repository::read;
pub(crate) use caught::Caught;
pub(crate) use copy::plant;

/// The variable with the number of the mistake to make.
pub(crate) const MUTANT_VARIABLE: &str = "VERDI_MUTANT";

const LISTS: [&str; 4] = [
    "tests/mutants/proofs.txt",
    "tests/mutants/searches.txt",
    "tests/mutants/endless.txt",
    "tests/mutants/zones.txt",
];

pub(crate) struct Mutant {
    pub(crate) number: usize,
    pub(crate) description: String,
    /// The source file, relative to the root.
    pub(crate) file: PathBuf,
    /// The test that catches the mistake.
    pub(crate) guard: String,
    /// The shard in which the guard does so.
    pub(crate) shard: u64,
    /// A piece of the file, in three parts.
    before: String,
    right: String,
    after: String,
    /// The expression that replaces `right`.
    wrong: String,
}

pub(crate) fn load() -> Result<Vec<Mutant>> {
    let mut mutants = Vec::new();
    for list in LISTS {
        parse(&read(list)?, &mut mutants).context(list)?;
    }
    Ok(mutants)
}

fn parse(text: &str, mutants: &mut Vec<Mutant>) -> Result<()> {
    let mut lines = (1..).zip(text.lines()).filter(|(_, line)| !line.is_empty() && !line.starts_with('#'));
    let mut file = None;
    while let Some((line_number, line)) = lines.next() {
        if let Some(header) = line.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
            file = Some(Path::new("compiler").join(header));
            continue;
        }

        let file = file.as_deref().context("the list has to begin with a file in brackets")?;
        let guard = lines.next().map_or("", |(_, line)| line);
        let mutant = Mutant::parse(mutants.len(), file, line, guard);
        mutants.push(mutant.with_context(|| format!("line {line_number}"))?);
    }
    Ok(())
}

impl Mutant {
    fn parse(number: usize, file: &Path, mistake: &str, guard: &str) -> Result<Self> {
        let [description, piece, wrong] = Vec::from_iter(mistake.split(" ¦ "))[..] else {
            bail!("write `description ¦ piece ¦ wrong expression`");
        };
        let [before, right, after] = Vec::from_iter(piece.split(['⟦', '⟧']))[..] else {
            bail!("put one expression of the piece between ⟦ and ⟧");
        };

        let (guard, shard) = match Vec::from_iter(guard.split_whitespace())[..] {
            ["caught", "by", test] => (test, 1),
            ["caught", "by", test, "in", "shard", shard] => (test, shard.parse()?),
            _ => bail!("the next line has to be `caught by TEST` or `caught by TEST in shard N`"),
        };
        ensure!((1..=SHARDS).contains(&shard), "the shards are 1 to {SHARDS}");

        Ok(Self {
            number,
            description: description.to_owned(),
            file: file.to_owned(),
            guard: guard.to_owned(),
            shard,
            before: before.to_owned(),
            right: right.to_owned(),
            after: after.to_owned(),
            wrong: wrong.to_owned(),
        })
    }

    fn crate_folder(&self) -> PathBuf {
        self.file.iter().take(2).collect()
    }

    /// The source of the mutant's file, with a switch between the right expression and the wrong one.
    fn apply(&self, source: &str) -> Result<String> {
        let Self { number, file, before, right, after, wrong, .. } = self;
        let original = format!("{before}{right}{after}");
        let count = source.matches(&original).count();
        ensure!(count == 1, "{} has this piece {count} times instead of once: {original}", file.display());

        let switch = format!("(if *crate::MUTANT == Some({number}) {{ {wrong} }} else {{ {right} }})");
        Ok(source.replace(&original, &format!("{before}{switch}{after}")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MISTAKE: &str = "[a/src/b.rs]\noff by one ¦ f(⟦n⟧); ¦ n + 1\n";

    #[test]
    fn a_mistake_becomes_a_switch_at_its_only_place() -> Result<()> {
        let mut mutants = Vec::new();
        parse(&format!("{MISTAKE}  caught by all::b in shard 3\n"), &mut mutants)?;
        let mutant = &mutants[0];

        assert_eq!((mutant.guard.as_str(), mutant.shard), ("all::b", 3));
        assert_eq!(
            mutant.apply("g(n); f(n);")?,
            "g(n); f((if *crate::MUTANT == Some(0) { n + 1 } else { n }));"
        );
        assert!(mutant.apply("f(n); f(n);").is_err());
        assert!(mutant.apply("g(n);").is_err());
        Ok(())
    }

    #[test]
    fn a_mistake_needs_a_guard() {
        for guard in ["", "  caught by\n", "  caught by all::b in shard 9\n"] {
            assert!(parse(&format!("{MISTAKE}{guard}"), &mut Vec::new()).is_err(), "{guard}");
        }
    }

    #[test]
    fn the_listed_mistakes_fit_the_source() -> Result<()> {
        assert!(!copy::mutated_sources(&load()?)?.is_empty());
        Ok(())
    }
}
