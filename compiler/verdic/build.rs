//! Finds the book, which has the guide and the templates of `verdic new`.

use std::path::PathBuf;

fn main() {
    let folder = PathBuf::from(std::env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default());
    // A package has a copy. In a checkout, `book` is a link for packaging, which not every system follows.
    let places = [folder.join("../../spec/src"), folder.join("book")];
    let found = places.iter().find(|place| place.join("guide.md").is_file()).unwrap_or(&places[0]);
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-env=VERDI_BOOK={}", found.display());
}
