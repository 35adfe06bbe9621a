//! The memory of a visited set.
//!
//! On Unix, address space costs nothing until it is written to, so a table reserves its limit and grows in
//! place. Windows would commit all of such a mapping, and WebAssembly has no mappings. There, a table is on
//! the heap and is copied when it grows. Unit tests on Unix have both kinds.

use super::line::Line;
use std::io;

/// A table of fewer bytes is not worth clearing a huge page.
#[cfg(target_os = "linux")]
const HUGE_FROM: usize = 1 << 18;

/// So many bytes at the beginning of a table may be in small pages, because it began small.
#[cfg(target_os = "linux")]
const SMALL_PAGES: usize = 1 << 21;

/// Consecutive lines, which are empty at first.
#[derive(Debug)]
pub(super) enum Memory {
    #[cfg(unix)]
    Reserved(memmap2::MmapMut),
    #[cfg(any(test, not(unix)))]
    Heap { lines: Vec<Line>, bytes_max: usize },
}

impl Memory {
    /// Reserves as much address space as possible, between two sizes.
    #[cfg(unix)]
    pub(super) fn new(bytes_min: usize, mut bytes_max: usize) -> io::Result<Self> {
        loop {
            match memmap2::MmapOptions::new().len(bytes_max).no_reserve_swap().map_anon() {
                Ok(mapping) => return Ok(Self::Reserved(mapping)),
                Err(error) if bytes_max == bytes_min => return Err(error),
                Err(_) => bytes_max = (bytes_max / 2).max(bytes_min),
            }
        }
    }

    /// Allocates nothing yet.
    #[cfg(not(unix))]
    pub(super) fn new(_bytes_min: usize, bytes_max: usize) -> io::Result<Self> {
        Ok(Self::Heap { lines: Vec::new(), bytes_max })
    }

    /// The size that the memory must not exceed, even while it grows.
    pub(super) fn bytes_max(&self) -> usize {
        match self {
            #[cfg(unix)]
            Self::Reserved(mapping) => mapping.len(),
            #[cfg(any(test, not(unix)))]
            Self::Heap { bytes_max, .. } => *bytes_max,
        }
    }

    /// The bytes that [`Self::extend_to`] needs for a moment, in addition to the new size.
    pub(super) fn copied_bytes(&self) -> u64 {
        match self {
            #[cfg(unix)]
            Self::Reserved(_) => 0,
            #[cfg(any(test, not(unix)))]
            Self::Heap { lines, .. } => size_of_val(lines.as_slice()) as u64,
        }
    }

    /// Appends empty lines until there are `count`.
    ///
    /// # Errors
    /// That exceeds the limit, or the system has too little memory. Nothing has changed then.
    pub(super) fn extend_to(&mut self, count: usize) -> io::Result<()> {
        if count > self.bytes_max() / size_of::<Line>() {
            return Err(io::ErrorKind::OutOfMemory.into());
        }

        match self {
            #[cfg(target_os = "linux")]
            Self::Reserved(mapping) => advise(mapping, count * size_of::<Line>()),
            #[cfg(all(unix, not(target_os = "linux")))]
            Self::Reserved(_) => {}
            #[cfg(any(test, not(unix)))]
            Self::Heap { lines, .. } => {
                lines.try_reserve_exact(count - lines.len())?;
                lines.resize_with(count, || Line(Default::default()));
            }
        }
        Ok(())
    }

    /// The first `count` lines.
    #[inline]
    pub(super) fn lines(&self, count: usize) -> &[Line] {
        match self {
            #[cfg(unix)]
            Self::Reserved(mapping) => {
                assert!(count <= mapping.len() / size_of::<Line>(), "the lines are reserved");
                // SAFETY: the mapping is page-aligned, zero-filled, at least this long and lives as long as
                // `self`; every bit pattern is a valid line; and all access is atomic.
                unsafe { std::slice::from_raw_parts(mapping.as_ptr().cast::<Line>(), count) }
            }
            #[cfg(any(test, not(unix)))]
            Self::Heap { lines, .. } => &lines[..count],
        }
    }
}

/// Tells the system how many bytes will be used. It may ignore this advice; nothing depends on it.
#[cfg(target_os = "linux")]
fn advise(mapping: &memmap2::MmapMut, bytes: usize) {
    if bytes >= HUGE_FROM {
        let _ = mapping.advise(memmap2::Advice::HugePage);
    }
    // Otherwise each small page would take two faults: one when it is read, and one when it is written.
    let _ = mapping.advise_range(memmap2::Advice::PopulateWrite, 0, bytes.min(SMALL_PAGES));
}
