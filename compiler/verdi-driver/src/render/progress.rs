//! The progress of a search as text.

use crate::numbers::show_size;
use crate::numbers::{abbreviated, grouped};
use verdi_diagnostics::render::{Style, clip, width};
use verdi_explore::{Phase, Stats};

/// The progress in one line: `title: 12,345 worlds (45,678 generated) · queue 910 · depth 11 · 56,789/s · 12.3 MiB`.
pub fn progress_text(title: &str, stats: &Stats) -> String {
    match stats.phase {
        Phase::Reconnect => title.to_owned(),
        _ => format!("{title}: {}", figures(stats, grouped)),
    }
}

/// The same for a terminal. If it is too narrow, the title gets a line of its own, and then numbers are abbreviated.
pub fn progress_lines(title: &str, stats: &Stats, style: &Style) -> Vec<String> {
    // The cursor takes the last column.
    let columns = style.width.saturating_sub(1);
    let (whole, exact) = (progress_text(title, stats), figures(stats, grouped));
    let lines = match stats.phase {
        _ if width(&whole) <= columns => vec![whole],
        Phase::Reconnect => vec![whole],
        _ if width(&exact) <= columns => vec![title.to_owned(), exact],
        _ => vec![title.to_owned(), figures(stats, abbreviated)],
    };
    lines.iter().map(|line| clip(line, columns, style.ascii)).collect()
}

fn figures(stats: &Stats, number: fn(u128) -> String) -> String {
    let rate = stats.transitions as f64 / stats.elapsed.as_secs_f64().max(0.001);
    let mut parts = Vec::new();
    if stats.counts_zones {
        parts.push(format!("{} zones ({} generated)", number(stats.distinct), number(stats.transitions)));
    } else if stats.distinct > 0 {
        parts.push(format!("{} worlds ({} generated)", number(stats.distinct), number(stats.transitions)));
        parts.push(format!("queue {}", number(stats.queue.into())));
        parts.push(format!("depth {}", stats.levels.saturating_sub(1)));
    } else if stats.runs > 0 {
        parts.push(format!("{} runs, {} steps", number(stats.runs.into()), number(stats.transitions)));
    } else {
        parts.push(format!("{} steps", number(stats.transitions)));
    }
    parts.push(format!("{}/s", number(rate as u128)));
    parts.push(show_size(stats.bytes));
    parts.join(" · ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn all_figures_fit_into_80_columns() {
        let stats = Stats {
            distinct: 12_345_678,
            transitions: 999_600_000,
            queue: 45_678_901,
            levels: 1001,
            bytes: 99 << 20,
            elapsed: Duration::from_secs(20),
            ..Stats::default()
        };
        let lines = |width| progress_lines("a check", &stats, &Style { width, ..Style::PLAIN });
        let figures = "12.3M worlds (1.0G generated) · queue 45.7M · depth 1000 · 50.0M/s · 99.0 MiB";
        assert_eq!(lines(80), ["a check", figures]);
        assert!(lines(100)[1].starts_with("12,345,678 worlds"), "{:?}", lines(100));
        assert_eq!(lines(120), [progress_text("a check", &stats)]);
    }
}
