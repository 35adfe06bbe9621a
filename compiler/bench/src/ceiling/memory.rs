//! A table of words in huge pages, and prefetching it.

#![expect(unsafe_code, reason = "bytes are used as atomic words, and prefetching has no safe form")]

use std::sync::atomic::AtomicU64;

use memmap2::{MmapMut, MmapRaw};

const HUGE_PAGE: usize = 2 << 20;

/// Words that are zero at first.
pub(super) struct Words {
    mapping: MmapRaw,
    /// The place in the mapping where a huge page can begin.
    offset: usize,
    len: usize,
}

impl Words {
    /// 2^`log2` words.
    ///
    /// # Panics
    /// If the system does not have so much memory.
    pub(super) fn new(log2: u32) -> Words {
        let len = 1usize << log2;
        let mapping = MmapMut::map_anon(len * size_of::<AtomicU64>() + HUGE_PAGE)
            .unwrap_or_else(|error| panic!("no memory for 2^{log2} words: {error}"));
        // Without huge pages, everything is only slower.
        #[cfg(target_os = "linux")]
        let _ = mapping.advise(memmap2::Advice::HugePage);
        Words { offset: mapping.as_ptr().align_offset(HUGE_PAGE), mapping: mapping.into(), len }
    }
}

impl std::ops::Deref for Words {
    type Target = [AtomicU64];

    fn deref(&self) -> &[AtomicU64] {
        // SAFETY: the mapping is one huge page longer than the words, so it holds them all from `offset` on, aligned and zeroed.
        unsafe { std::slice::from_raw_parts(self.mapping.as_mut_ptr().add(self.offset).cast(), self.len) }
    }
}

/// Asks for a word's cache line ahead of its use.
#[inline(always)]
pub(super) fn prefetch(word: &AtomicU64) {
    #[cfg(target_arch = "x86_64")]
    // SAFETY: prefetching reads nothing that the program could see.
    unsafe {
        use std::arch::x86_64::{_MM_HINT_T0, _mm_prefetch};
        _mm_prefetch::<_MM_HINT_T0>(std::ptr::from_ref(word).cast());
    }
    #[cfg(not(target_arch = "x86_64"))]
    let _ = word;
}
