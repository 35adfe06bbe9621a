#!/usr/bin/env python3
"""Runs the programs of this folder with a release, and stores what they write in release-N.tar.gz."""

import argparse
import gzip
import json
import shutil
import subprocess
import tarfile
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]

# The first release that can emit each program.
FIRST_RELEASE = {
    "plain": 1,
    "machine": 1,
    "broker": 3,
    "cache": 3,
    "database": 3,
    "object_store": 3,
    "watched": 3,
    "persistent_cache": 4,
    "corrected": 4,
    "functions": 5,
    "waiting": 6,
    "one_wait": 6,
    "open_transaction": 6,
}

# The last release that can run a program, if a later one has made it an error.
LAST_RELEASE = {"corrected": 4}

# The first release that runs the model of a service only with `--model`.
FIRST_RELEASE_WITH_MODEL = 7

# Pairs of a node and an input. A snapshot has the first number, and the log after it has the second.
INPUTS = [["0", {"Save": {"n": 40}}], ["0", {"Save": {"n": 2}}]]

MANIFEST = """\
[package]
name = "recorder"
version = "0.0.0"
edition = "2024"

[dependencies]
serde = { version = "1", features = ["derive"] }
verdi-runtime = { path = "runtime", default-features = false }

[profile.dev]
debug = false
incremental = false

[workspace]
"""


def emit(verdic: str, release: int, name: str, work: Path) -> None:
    """Emits a program, and puts its modules and inputs into `data`."""
    crate = work / "crates" / name
    command = [verdic, "emit", f"{name}.verdi", "--system", "Stored", "--out", str(crate)]
    if release >= FIRST_RELEASE_WITH_MODEL and "std.services" in (HERE / f"{name}.verdi").read_text():
        command += ["--model", "Keeper"]
    subprocess.run(command, cwd=HERE, check=True)

    data = work / "data" / name
    shutil.copytree(crate / "src", data / "src", ignore=shutil.ignore_patterns("main.rs"))
    (data / "inputs.json").write_text(json.dumps(INPUTS))


def write_runtime(release: int, work: Path) -> None:
    """Adds the recorder to the runtime that the release has vendored."""
    runtime = work / "runtime"
    shutil.copytree(work / "crates/plain/runtime", runtime)
    shutil.copy(HERE / "recorder.rs", runtime / "src")
    shutil.copy(ROOT / "tests/all/emitted/harness/cluster.rs", runtime / "src/recorder_cluster.rs")

    library = runtime / "src/lib.rs"
    library.write_text(library.read_text() + "#[allow(unexpected_cfgs)]\npub mod recorder;\n")
    instruction = json.dumps(f'cargo::rustc-cfg=release="{release}"')
    (runtime / "build.rs").write_text(f"fn main() {{ println!({instruction}); }}\n")


def write_crate(names: list[str], work: Path) -> None:
    """Writes one crate that records all programs."""
    modules = "".join(f'#[path = "../data/{name}/src/lib.rs"]\npub mod {name};\n' for name in names)
    calls = "".join(f'verdi_runtime::recorder::record::<{name}::Member>("data/{name}");\n' for name in names)

    (work / "src").mkdir()
    (work / "src/main.rs").write_text(f"{modules}fn main() {{\n{calls}}}\n")
    (work / "Cargo.toml").write_text(MANIFEST)
    shutil.copy(ROOT / "Cargo.lock", work)


def anonymize(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ""
    entry.mtime = 0
    return entry


def pack(data: Path, name: str) -> None:
    """Writes an archive that does not depend on the user or the time."""
    with (
        gzip.GzipFile(HERE / f"{name}.tar.gz", "wb", mtime=0) as compressed,
        tarfile.open(fileobj=compressed, mode="w") as archive,
    ):
        archive.add(data, name, filter=anonymize)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("release", type=int, help="number of the release, from 1")
    parser.add_argument("verdic", type=Path, help="path of the release's verdic")
    arguments = parser.parse_args()
    release = arguments.release
    names = [
        name for name, first in FIRST_RELEASE.items() if first <= release <= LAST_RELEASE.get(name, release)
    ]

    with tempfile.TemporaryDirectory() as folder:
        work = Path(folder)
        for name in names:
            emit(str(arguments.verdic.resolve()), release, name, work)
        write_runtime(arguments.release, work)
        write_crate(names, work)

        subprocess.run(["cargo", "run", "--quiet"], cwd=work, check=True)
        pack(work / "data", f"release-{arguments.release}")


if __name__ == "__main__":
    main()
