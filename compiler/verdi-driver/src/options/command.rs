//! The command that repeats a check, as reports print it.

use super::{CheckOptions, SearchOrder, flag_value};
use crate::numbers::exact_size;
use clap::ValueEnum;
use std::fmt::Display;
use verdi_diagnostics::render::is_formatting;

impl CheckOptions {
    /// The command that runs one check of a file with these options.
    pub fn command(&self, file: &str, check: &str) -> String {
        // Every field is listed, so that a new one cannot be forgotten: those that are ignored do not change the findings.
        let Self {
            check: _,
            generic,
            system,
            under,
            bounds,
            clocks,
            tests: _,
            engine,
            workers: _,
            hosts: _,
            search,
            seed,
            runs,
            steps,
            count_all: _,
            reduce,
            no_reduce,
            symmetry,
            collapse,
            symbolic,
            zones,
            depth,
            worlds_max,
            memory,
            disk,
            time,
            checkpoint: _,
            checkpoint_every: _,
            resume: _,
            coverage: _,
            large_from: _,
            layer,
        } = self;
        let mut line = CommandLine("verdic check".to_owned());
        match generic {
            Some((name, files)) => {
                files.iter().for_each(|file| line.word(&quote(&file.display().to_string())));
                line.flag("generic", Some(quote(name)));
            }
            None => line.word(&quote(file)),
        }
        line.flag("check", Some(quote(check)));
        line.flag("system", system.as_deref().map(quote));
        line.flag("under", under.as_deref().map(quote));
        bounds.iter().for_each(|bound| line.flag("bound", Some(quote(&bound.to_string()))));
        line.flag("clocks", *clocks);
        line.flag("depth", *depth);
        if *reduce {
            line.word("--reduce");
        }
        if *no_reduce {
            line.word("--no-reduce");
        }
        line.changed("symmetry", *symmetry);
        line.changed("collapse", *collapse);
        line.changed("symbolic", *symbolic);
        line.changed("zones", *zones);
        line.changed("engine", *engine);
        match *search {
            SearchOrder::Bfs | SearchOrder::Dfs | SearchOrder::RANDOM => line.changed("search", *search),
            SearchOrder::Random(strategy) => line.word(&format!("--simulate={strategy}")),
            SearchOrder::Swarm(searches) => line.word(&format!("--swarm={searches}")),
        }
        if matches!(search, SearchOrder::Random(_)) {
            let defaults = Self::default();
            line.flag("steps", Some(steps).filter(|steps| **steps != defaults.steps));
            line.flag("runs", Some(runs).filter(|runs| **runs != defaults.runs));
        }
        line.flag("max-worlds", *worlds_max);
        line.flag("memory", memory.map(exact_size));
        line.flag("disk", disk.as_ref().map(|folder| quote(&folder.to_string_lossy())));
        line.flag("time", time.map(|time| time.as_secs_f64()));
        line.flag("seed", (search.is_seeded() || *seed != 0).then_some(seed));
        line.changed("layer", *layer);
        line.0
    }
}

/// A command that is written word by word.
struct CommandLine(String);

impl CommandLine {
    fn word(&mut self, word: &str) {
        self.0.push(' ');
        self.0.push_str(word);
    }

    /// Adds a flag if it has a value.
    fn flag(&mut self, name: &str, value: Option<impl Display>) {
        if let Some(value) = value {
            self.word(&flag_text(name, &value.to_string()));
        }
    }

    /// Adds a flag if its value is not the default.
    fn changed<T: ValueEnum + Default + PartialEq>(&mut self, name: &str, value: T) {
        self.flag(name, (value != T::default()).then(|| flag_value(&value)));
    }
}

/// A flag with a value that is quoted already. A value that begins with `-` would be read as another flag if it stood alone.
pub fn flag_text(name: &str, value: &str) -> String {
    let looks_like_flag = value.trim_start_matches(['"', '\'', '$']).starts_with('-');
    format!("--{name}{}{value}", if looks_like_flag { '=' } else { ' ' })
}

/// A word as the shells of this system read it.
pub fn quote(word: &str) -> String {
    if cfg!(windows) { quote_for_windows(word) } else { quote_for_unix(word) }
}

/// Both `cmd` and PowerShell read double quotes, but they have no escapes in common. These are PowerShell's,
/// and none of them ends the quotes for `cmd`.
fn quote_for_windows(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_./=:+".contains(c);
    if !word.is_empty() && word.chars().all(plain) {
        return word.to_owned();
    }

    let escaped = |c: char| match c {
        '"' => "\"\"".to_owned(),
        '$' | '`' | '“' | '”' | '„' => format!("`{c}"),
        c if is_formatting(c) => format!("$([char]::ConvertFromUtf32({}))", u32::from(c)),
        c => c.to_string(),
    };
    // Backslashes at the end are doubled, or the last one would escape the closing quote.
    let backslashes = &word[word.trim_end_matches('\\').len()..];
    format!("\"{}{backslashes}\"", word.chars().map(escaped).collect::<String>())
}

fn quote_for_unix(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "-_./=:@%+,".contains(c);
    if !word.is_empty() && word.chars().all(plain) {
        word.to_owned()
    } else if word.contains(is_formatting) {
        // A terminal would obey these characters, so the command must not contain them.
        let escaped = |c: char| match c {
            '\'' | '\\' => format!("\\{c}"),
            c if is_formatting(c) => c.to_string().bytes().map(|byte| format!("\\{byte:03o}")).collect(),
            c => c.to_string(),
        };
        format!("$'{}'", word.chars().map(escaped).collect::<String>())
    } else if !word.contains(['"', '$', '`', '\\', '!']) {
        format!("\"{word}\"")
    } else {
        format!("'{}'", word.replace('\'', "'\\''"))
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::parsed;
    use super::*;
    use verdi_explore::Strategy;

    #[test]
    fn a_command_yields_the_options_that_it_was_made_of() {
        let flags = "--check c --system S --under busy --bound drop=1 --clocks skew=2s --depth 9 --symmetry auto --collapse drops \
                     --engine interp --simulate=uniform --steps 7 --runs 8 --max-worlds 6 --memory 5G --disk d --time 1.5 --seed 3";
        let options = parsed(&flags.split_whitespace().collect::<Vec<_>>());
        assert_eq!(options.command("a.verdi", "c"), format!("verdic check a.verdi {flags}"));
    }

    #[test]
    fn a_strategy_is_part_of_the_command() {
        let options = CheckOptions {
            search: SearchOrder::Random(Strategy::Uniform),
            runs: 9,
            ..CheckOptions::default()
        };
        let command = options.command("a.verdi", "c");
        assert_eq!(command, "verdic check a.verdi --check c --simulate=uniform --runs 9 --seed 0");
    }

    #[test]
    fn a_title_is_not_taken_for_a_flag() {
        assert_eq!(CheckOptions::default().command("a", "-1 jobs"), "verdic check a --check=\"-1 jobs\"");
    }

    #[test]
    fn a_swarm_is_part_of_the_command() {
        let options = CheckOptions { search: SearchOrder::Swarm(9), ..CheckOptions::default() };
        assert_eq!(options.command("a.verdi", "c"), "verdic check a.verdi --check c --swarm=9 --seed 0");
    }

    #[test]
    fn words_for_windows_have_double_quotes() {
        for (word, quoted) in [
            ("lock.verdi", "lock.verdi"),
            ("", r#""""#),
            (r"models\lock.verdi", r#""models\lock.verdi""#),
            (r"C:\my disk\", r#""C:\my disk\\""#),
            ("drop,crash", r#""drop,crash""#),
            (r#"it's "$1" & more"#, r#""it's ""`$1"" & more""#),
            ("a\x1b", r#""a$([char]::ConvertFromUtf32(27))""#),
        ] {
            assert_eq!(quote_for_windows(word), quoted);
        }
    }

    #[test]
    fn commands_can_be_pasted() {
        let options = CheckOptions {
            under: Some("busy".into()),
            bounds: vec!["duplicate=1".parse().unwrap()],
            search: SearchOrder::RANDOM,
            seed: 7,
            ..CheckOptions::default()
        };
        assert_eq!(
            options.command("a b.verdi", "it's $1"),
            "verdic check \"a b.verdi\" --check 'it'\\''s $1' --under busy --bound duplicate=1 --search random --seed 7"
        );
    }
}
