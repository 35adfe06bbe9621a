//! Generates a list of the files of `verdi-runtime`, of which emitted crates can contain a copy, and the
//! declarations of the modules that this crate shares with it.

use std::fmt::Write;
use std::path::{Path, PathBuf};

fn main() -> std::io::Result<()> {
    // The folder of this build: the script may have been compiled in another one.
    let folder = std::env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default();
    // A package has a copy, in which the manifest has another name: Cargo would leave out the folder. In a checkout,
    // `runtime` has links for packaging, which not every system follows.
    let checkout = Path::new(&folder).join("../verdi-runtime");
    let (root, manifest) = match checkout.join("Cargo.toml").is_file() {
        true => (checkout, "Cargo.toml"),
        false => (Path::new(&folder).join("runtime"), "manifest.toml"),
    };
    let mut files = vec![root.join(manifest)];
    collect_files(&root.join("src"), &mut files)?;
    files.sort();
    println!("cargo::rerun-if-changed={}", root.join("src").display());
    let mut list = String::from("&[\n");
    for file in files {
        let name = file.strip_prefix(&root).map_err(std::io::Error::other)?;
        let name = if name == Path::new(manifest) { Path::new("Cargo.toml") } else { name };
        let _ = writeln!(
            list,
            "({:?}, include_str!({:?})),",
            name.display().to_string().replace('\\', "/"),
            file.display().to_string()
        );
    }
    let out = std::env::var_os("OUT_DIR").map(PathBuf::from).unwrap_or_default();
    std::fs::write(out.join("runtime.rs"), list + "]")?;

    let mut shared = String::new();
    for module in ["former_services", "outline", "pairing"] {
        let path = root.join("src").join(module).with_extension("rs").display().to_string();
        let allowed = "#[allow(dead_code, reason = \"only the runtime needs some items\")]";
        let _ = writeln!(shared, "{allowed}\n#[path = {path:?}]\nmod {module};");
    }
    std::fs::write(out.join("shared.rs"), shared)
}

fn collect_files(folder: &Path, files: &mut Vec<PathBuf>) -> std::io::Result<()> {
    for entry in std::fs::read_dir(folder)? {
        let path = entry?.path();
        if path.is_dir() { collect_files(&path, files)? } else { files.push(path) }
    }
    Ok(())
}
