//! Finds the book, which has most templates, and sizes the memory of the module.

use std::env;

/// The stack in the module's memory. The browser has a second stack for calls, whose size is fixed.
const STACK_BYTES: u32 = 16 << 20;

/// Searches stop well before this limit. It keeps any other work from taking all the memory of a tab.
const MEMORY_BYTES_MAX: u32 = 2 << 30;

fn main() {
    let package = env::var("CARGO_MANIFEST_DIR").unwrap_or_default();
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-env=VERDI_BOOK={package}/../../spec/src");

    if env::var("CARGO_CFG_TARGET_FAMILY").is_ok_and(|family| family == "wasm") {
        println!("cargo::rustc-link-arg=-zstack-size={STACK_BYTES}");
        println!("cargo::rustc-link-arg=--max-memory={MEMORY_BYTES_MAX}");
    }
}
