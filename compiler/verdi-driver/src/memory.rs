//! Limits on memory, and amounts of memory as text.

use std::sync::OnceLock;
use verdi_explore::ResidentLimit;
use verdi_machine::resident_bytes;

/// The process needs about so much before it searches, and so much more for each thread. A smaller limit applies only to the tables of a search.
const PROCESS_BYTES: u64 = 64 << 20;
const THREAD_BYTES: u64 = 4 << 20;

/// What [`own_process`] was given.
static RELEASE: OnceLock<fn()> = OnceLock::new();

/// Declares that the memory of this process is that of its searches, so that limits apply to its resident size. `release` makes the allocator
/// return its free memory to the system.
///
/// A process that does other things meanwhile, such as other tests, must not call this. Its searches rely on their estimates.
pub fn own_process(release: fn()) {
    RELEASE.get_or_init(|| release);
}

/// The limit on the resident size for a search on some threads: a quarter more than the `memory` that the user has given, or than the default.
/// `None` without [`own_process`].
pub fn resident_limit(memory: Option<u64>, threads: usize) -> Option<ResidentLimit> {
    let release = *RELEASE.get()?;
    // What the process has already is not among the memory that is available.
    let memory = memory.unwrap_or_else(|| default_limit() + resident_bytes());
    Some(ResidentLimit {
        bytes: (memory + memory / 4).max(PROCESS_BYTES + THREAD_BYTES * threads as u64),
        release,
    })
}

/// The limit in bytes if the available memory is unknown.
const DEFAULT: u64 = 4 << 30;

/// The default limit on the memory of a search, in bytes: 70 % of the memory that is available on the machine or, if
/// that is less, in the container. 4 GiB if it is unknown.
pub fn default_limit() -> u64 {
    let machine = std::fs::read_to_string("/proc/meminfo").ok().and_then(|text| available(&text));
    let Some(machine) = machine else { return DEFAULT };
    let read =
        |path: &str| std::fs::read_to_string(path).ok().and_then(|text| text.trim().parse::<u64>().ok());
    let container = read("/sys/fs/cgroup/memory.max")
        .map(|max| max.saturating_sub(read("/sys/fs/cgroup/memory.current").unwrap_or(0)));
    container.map_or(machine, |limit| limit.min(machine)) / 10 * 7
}

/// The value of `MemAvailable` in the text of `/proc/meminfo`, in bytes.
fn available(meminfo: &str) -> Option<u64> {
    let line = meminfo.lines().find_map(|line| line.strip_prefix("MemAvailable:"))?;
    let kib: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
    kib.checked_mul(1024)
}

/// Reads a size such as `512M`, `2GiB`, `1.5g` or a number of bytes.
///
/// # Errors
/// The text is not a size. The message lists what is accepted.
pub fn parse_size(text: &str) -> Result<u64, String> {
    let wrong = || format!("`{text}` is not a size: write `512M`, `4G` or a number of bytes");
    let text = text.trim();
    let digits = text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len());
    let (number, unit) = text.split_at(digits);
    let number: f64 = number.parse().map_err(|_| wrong())?;
    let factor: u64 = match unit.trim().to_ascii_lowercase().trim_end_matches('b').trim_end_matches('i') {
        "" => 1,
        "k" => 1 << 10,
        "m" => 1 << 20,
        "g" => 1 << 30,
        "t" => 1 << 40,
        _ => return Err(wrong()),
    };
    let bytes = number * factor as f64;
    if bytes.is_finite() && (1.0..1e18).contains(&bytes) { Ok(bytes as u64) } else { Err(wrong()) }
}

/// A number of bytes as text, such as `1.5 GiB`.
pub fn show_size(bytes: u64) -> String {
    let units = ["B", "KiB", "MiB", "GiB", "TiB"];
    let mut value = bytes as f64;
    let mut unit = 0;
    while value >= 1024.0 && unit + 1 < units.len() {
        value /= 1024.0;
        unit += 1;
    }
    if unit == 0 || value >= 100.0 {
        format!("{value:.0} {}", units[unit])
    } else {
        format!("{value:.1} {}", units[unit])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_read_and_shown() {
        assert_eq!(parse_size("512M"), Ok(512 << 20));
        assert_eq!(parse_size("1.5 GiB"), Ok(3 << 29));
        assert_eq!(parse_size("4096"), Ok(4096));
        for wrong in ["", "G", "-1", "1X", "1e3", "0"] {
            assert!(parse_size(wrong).is_err(), "{wrong}");
        }
        assert_eq!(show_size(3 << 29), "1.5 GiB");
        assert_eq!(show_size(100), "100 B");
    }

    #[test]
    fn meminfo_is_read() {
        assert_eq!(available("MemTotal: 9 kB\nMemAvailable:    1024 kB\n"), Some(1 << 20));
        assert_eq!(available(""), None);
    }
}
