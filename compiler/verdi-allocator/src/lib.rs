//! The memory allocator of `verdic`.
//!
//! Every allocation passes through the crate that declares the allocator. This crate is optimized, so that
//! `verdic` itself need not be.

/// Searches and proofs allocate many small values on several threads, and read large tables at random. This
/// allocator is faster at the first, and uses huge pages for the second.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Returns freed memory to the operating system.
pub fn release_memory() {
    mimalloc::collect(true);
}
