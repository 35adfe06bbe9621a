//! What `--time` and `--memory` mean for every command.

mod system;

use crate::internal::STACK_BYTES;
use crate::reporter::Reporter;
use std::sync::OnceLock;
use std::time::Duration;
use verdi_machine::platform::Instant;
use verdi_machine::{Budget, Exhausted, MemoryLimit, Meter, resident_bytes};

pub use verdi_machine::Stall;

/// The process needs about so much before it searches, and so much more for each thread. A smaller limit applies only to the tables of a search.
const PROCESS_BYTES: u64 = 64 << 20;
const THREAD_BYTES: u64 = 4 << 20;

/// What [`own_process`] was given.
static RELEASE: OnceLock<fn()> = OnceLock::new();

/// Declares that the memory of this process is that of its command, so that limits apply to its resident size. `release` makes the
/// allocator return its free memory to the system.
///
/// A process that does other things meanwhile, such as other tests, must not call this. Its searches rely on their estimates.
pub fn own_process(release: fn()) {
    RELEASE.get_or_init(|| release);
}

/// The budget of work on some threads that begins now, and that the user of a reporter can interrupt.
pub fn budget(
    time: Option<Duration>,
    memory: Option<u64>,
    threads: usize,
    reporter: &dyn Reporter,
) -> Budget {
    let until = time.map(|time| Instant::now() + time);
    Budget { until, memory: resident_limit(memory, threads), interrupt: reporter.interrupt() }
}

/// The time that compiling may take in any case. With a shorter limit, a command still reports on each of its checks.
const COMPILATION_TIME_MIN: Duration = Duration::from_secs(1);

/// The limits of a compilation that begins now. Small limits are meant for searches, so it gets what any process needs.
pub fn compilation_meter(time: Option<Duration>, memory: Option<u64>, reporter: &dyn Reporter) -> Meter {
    let time = time.map(|time| time.max(COMPILATION_TIME_MIN));
    Meter::new(budget(time, memory.map(|bytes| bytes.max(PROCESS_BYTES)), 1, reporter))
}

/// The limit on the resident size: the `memory` that the user has given, or the default. Until its work has stopped, the process may take a
/// quarter more. `None` without [`own_process`].
pub fn resident_limit(memory: Option<u64>, threads: usize) -> Option<MemoryLimit> {
    let release = *RELEASE.get()?;
    // What the process has already is not among the memory that is available.
    let bytes = memory.unwrap_or_else(|| default_limit() + resident_bytes());
    let ceiling = (bytes + bytes / 4).max(PROCESS_BYTES + THREAD_BYTES * threads as u64);
    Some(MemoryLimit { bytes, ceiling, release })
}

/// What has happened to work that a limit has stopped, as the predicate of a sentence.
pub fn stopped_by(limit: Exhausted) -> &'static str {
    match limit {
        Exhausted::Time => "reached the time limit",
        Exhausted::Memory => "reached the memory limit",
        Exhausted::Interrupted => "was interrupted",
    }
}

/// The limit in bytes if the available memory is unknown. WebAssembly has only 4 GiB of addresses.
const DEFAULT: u64 = if cfg!(target_family = "wasm") { 1 << 30 } else { 4 << 30 };

/// The default limit on memory, in bytes: 70 % of the memory that is available on the machine or, if
/// that is less, in the container. 4 GiB if it is unknown.
pub fn default_limit() -> u64 {
    let Some(machine) = system::available_bytes() else { return DEFAULT };
    let read =
        |path: &str| std::fs::read_to_string(path).ok().and_then(|text| text.trim().parse::<u64>().ok());
    let container = read("/sys/fs/cgroup/memory.max")
        .map(|max| max.saturating_sub(read("/sys/fs/cgroup/memory.current").unwrap_or(0)));
    (container.map_or(machine, |limit| limit.min(machine)) / 10 * 7).min(within_address_space())
}

/// Under `ulimit -v`, a third of the address space that the stack leaves, because the allocator reserves more than it uses.
fn within_address_space() -> u64 {
    let limits = std::fs::read_to_string("/proc/self/limits").unwrap_or_default();
    let line = limits.lines().find_map(|line| line.strip_prefix("Max address space"));
    let cap = line.and_then(|line| line.split_whitespace().next()?.parse::<u64>().ok());
    cap.map_or(u64::MAX, |cap| cap.saturating_sub(STACK_BYTES as u64) / 3)
}
