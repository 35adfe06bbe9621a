//! What the reason in `#[ignore = "…"]` says about a test: when it runs, and which tools it needs.

use std::str::FromStr;

use anyhow::{Context, Error, Result};
use clap::ValueEnum;

use super::Tool;

#[derive(Clone, Copy, Debug, Default, PartialEq, ValueEnum)]
pub(crate) enum Tier {
    /// The tests of every change
    #[default]
    Ci,
    /// The tests that only the long suite runs
    Long,
    /// The tests that are never required
    Soak,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Label {
    pub(crate) tier: Tier,
    pub(crate) tools: Vec<Tool>,
}

impl FromStr for Label {
    type Err = Error;

    fn from_str(reason: &str) -> Result<Self> {
        let (first, rest) = reason.split_once(": ").unwrap_or((reason, ""));
        let (tier, needs) = match first {
            "long" => (Tier::Long, rest),
            "soak" => (Tier::Soak, rest),
            _ => (Tier::Ci, reason),
        };
        if tier != Tier::Ci && needs.is_empty() {
            return Ok(Self { tier, tools: Vec::new() });
        }

        let names = needs.strip_prefix("needs ").with_context(|| {
            format!("`{reason}` is no label: write `long`, `soak`, `needs z3` or `long: needs node, redis`")
        })?;
        Ok(Self { tier, tools: names.split(", ").map(Tool::named).collect::<Result<_>>()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_label_has_a_tier_or_tools_or_both() -> Result<()> {
        let both = vec![Tool::named("node")?, Tool::named("redis")?];
        assert_eq!("long".parse::<Label>()?, Label { tier: Tier::Long, tools: Vec::new() });
        assert_eq!("needs node, redis".parse::<Label>()?, Label { tier: Tier::Ci, tools: both.clone() });
        assert_eq!("soak: needs node, redis".parse::<Label>()?, Label { tier: Tier::Soak, tools: both });
        Ok(())
    }

    #[test]
    fn a_test_cannot_be_ignored_for_another_reason() {
        for reason in ["", "flaky", "long: takes minutes", "needs luck", "needs z3: long"] {
            assert!(reason.parse::<Label>().is_err(), "{reason}");
        }
    }
}
