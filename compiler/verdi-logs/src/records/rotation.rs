//! Which files are parts of one log, because a program or `logrotate` has renamed them when they were full.

use std::cmp::Reverse;
use std::path::{Path, PathBuf};

/// A file, and the log that it belongs to.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Rotated {
    /// The name of the log's newest file.
    pub(crate) base: PathBuf,
    pub(crate) age: Age,
}

/// The oldest comes first.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Age {
    /// The numbers in `x.log-20270104`, `x-2027-01-04T10-00-00.log` or `x.2027-01-04.3.log`.
    Dated(Vec<u64>),
    /// `x.log.2`.
    Numbered(Reverse<u64>),
    Newest,
}

impl Rotated {
    pub(crate) fn of(path: &Path) -> Self {
        let name = path.file_name().map(|name| name.to_string_lossy()).unwrap_or_default();
        let name = name.strip_suffix(".gz").unwrap_or(&name);
        let (base, age) = dated(name).or_else(|| numbered(name)).unwrap_or((name.to_owned(), Age::Newest));
        Self { base: path.with_file_name(base), age }
    }

    /// Whether the name alone shows that it is rotated. `node.1` and `10.0.0.1` could be different logs.
    pub(crate) fn is_evident(&self) -> bool {
        let has_extension =
            self.base.extension().is_some_and(|it| it.to_string_lossy().parse::<u64>().is_err());
        has_extension || !matches!(self.age, Age::Numbered(_))
    }
}

fn numbered(name: &str) -> Option<(String, Age)> {
    let (base, number) = name.rsplit_once('.')?;
    // A larger number is that of a process or a port.
    let number = number.parse().ok().filter(|it| *it < 1_000)?;
    Some((base.to_owned(), Age::Numbered(Reverse(number))))
}

/// A name without the date that ends it, or that ends it before its extension.
fn dated(name: &str) -> Option<(String, Age)> {
    let is_extension =
        |it: &str| it.starts_with(|sign: char| sign.is_ascii_alphabetic()) && !it.contains(['-', '_']);
    let end = name.rfind('.').filter(|dot| is_extension(&name[dot + 1..])).unwrap_or(name.len());
    let (stem, extension) = name.split_at(end);

    let is_date = |text: &str| {
        let is_sign = |sign: char| sign.is_ascii_digit() || "-_.:TZ".contains(sign);
        let digits = text.bytes().take_while(u8::is_ascii_digit).count();
        let has_day =
            matches!(text.as_bytes(), [_, _, _, _, b'-' | b'_' | b'.', _, _, b'-' | b'_' | b'.', _, _, ..]);
        // `logrotate` can append the seconds since 1970.
        let is_epoch = digits == 10 && text.starts_with('1');
        text.chars().all(is_sign)
            && (is_epoch || text.starts_with("20") && (digits >= 8 || digits == 4 && has_day))
    };
    let mut starts = std::iter::once(0).chain(stem.match_indices(['-', '_', '.']).map(|(at, _)| at + 1));
    let start = starts.find(|at| is_date(&stem[*at..]))?;

    let numbers = stem[start..].split(|sign: char| !sign.is_ascii_digit()).filter_map(|it| it.parse().ok());
    Some((format!("{}{extension}", &stem[..start.saturating_sub(1)]), Age::Dated(numbers.collect())))
}

/// The files `path.1`, `path.2` and so on that exist, the oldest first.
pub(crate) fn older_files(path: &Path) -> Vec<PathBuf> {
    let older = (1_u32..).map(|age| path.with_added_extension(age.to_string()));
    let mut files = Vec::from_iter(older.take_while(|path| path.exists()));
    files.reverse();
    files
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_files_of_a_log_have_one_base_and_rising_ages() {
        for names in [
            &["d/x.log.10.gz", "d/x.log.2.gz", "d/x.log.1", "d/x.log"][..],
            &["x.log-20261231.gz", "x.log-20270104", "x.log"],
            &["x.log.2026-12-31", "x.log.2027-01-04_10", "x.log"],
            &["x-2027-01-04T09-59-59.999.log.gz", "x-2027-01-04T10-00-00.000.log", "x.log"],
            &["x.2027-01-04.2.log", "x.2027-01-04.10.log", "x.log"],
            &["0.log.20270104-101010.gz", "0.log.20270104-111111", "0.log"],
        ] {
            let files = Vec::from_iter(names.iter().map(|name| Rotated::of(Path::new(name))));
            assert!(files.iter().all(|file| file.base == Path::new(names[names.len() - 1])), "{files:?}");
            assert!(files.is_sorted_by(|one, other| one.age < other.age), "{files:?}");
        }
    }

    #[test]
    fn the_number_of_a_node_is_no_age() {
        for name in ["node-1.log", "node.2.log", "port-2001.log", "x.log.4711", "10.0.0.1.log"] {
            assert_eq!(Rotated::of(Path::new(name)).age, Age::Newest, "{name}");
        }
        assert!(
            !Rotated::of(Path::new("node.1")).is_evident()
                && !Rotated::of(Path::new("10.0.0.1")).is_evident()
        );
    }
}
