//! `--clocks skew=2s,late=0s`.

use std::fmt::{self, Display};
use verdi_core::Micros;
use verdi_hir::lower::ClockArguments;

/// Arguments that replace those of the clause `clocks`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClocksFlag(pub ClockArguments);

impl ClocksFlag {
    /// Each argument with its name and its least value.
    fn arguments(&mut self) -> [(&'static str, i64, &mut Option<i64>); 4] {
        let ClockArguments { tick, skew, delay, late } = &mut self.0;
        [("tick", 1, tick), ("skew", 0, skew), ("delay", 1, delay), ("late", 0, late)]
    }
}

impl std::str::FromStr for ClocksFlag {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut flag = Self::default();
        for part in text.split(',').map(str::trim) {
            let wrong = || {
                format!(
                    "`{part}` is not an argument of `clocks`: write `tick`, `skew`, `delay` or `late`, as in `skew=2s`"
                )
            };
            let (name, value) = part.split_once(['=', ':']).ok_or_else(wrong)?;
            let (_, least, slot) =
                flag.arguments().into_iter().find(|it| it.0 == name.trim()).ok_or_else(wrong)?;
            let us = verdi_syntax::duration(value.trim()).and_then(|us| i64::try_from(us).ok());
            let us = us.ok_or_else(|| format!("`{value}` is not a duration, such as `2s` or `150ms`"))?;
            if us < least {
                return Err(format!("`{name}` must be more than 0s"));
            }
            *slot = Some(us);
        }
        Ok(flag)
    }
}

impl Display for ClocksFlag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut flag = *self;
        let given = flag
            .arguments()
            .into_iter()
            .filter_map(|(name, _, us)| Some(format!("{name}={}", Micros::exact((*us)?))));
        f.write_str(&given.collect::<Vec<_>>().join(","))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arguments_are_read_and_shown() {
        assert_eq!("late: 0s, skew=1500ms".parse::<ClocksFlag>().unwrap().to_string(), "skew=1500ms,late=0s");
        for wrong in ["", "skew", "skew=2", "skew=-1s", "drift=1s", "delay=0s"] {
            assert!(wrong.parse::<ClocksFlag>().is_err(), "{wrong}");
        }
    }
}
