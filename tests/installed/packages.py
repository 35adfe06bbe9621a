"""Tests the wheel and the archive of this system, as `compiler/package` makes them.

It installs both outside the checkout, follows the tutorial with each, and checks the archive's examples.
The argument is a folder with the packages of one platform:

    python3 tests/installed/packages.py target/dist
"""

import shutil
import subprocess
import sys
import tempfile
import venv
from pathlib import Path

TUTORIAL = Path(__file__).with_name("tutorial.py")
SCRIPTS, EXE = ("Scripts", ".exe") if sys.platform == "win32" else ("bin", "")


def run(*command: str | Path) -> None:
    print("+", *command, flush=True)
    code = subprocess.run(command, stdin=subprocess.DEVNULL).returncode
    if code != 0:
        sys.exit(f"error: the command ended with {code}")


def find_one(folder: Path, *patterns: str) -> Path:
    found = [path for pattern in patterns for path in folder.glob(pattern)]
    if len(found) != 1:
        sys.exit(f"error: {folder} must have one {' or '.join(patterns)}, but has {len(found)}")
    return found[0]


def test_wheel(wheel: Path, folder: Path) -> None:
    venv.create(folder, with_pip=True, symlinks=sys.platform != "win32")
    run(folder / SCRIPTS / f"pip{EXE}", "install", "--disable-pip-version-check", "--no-index", wheel)
    run(sys.executable, TUTORIAL, folder / SCRIPTS / f"verdic{EXE}")


def test_archive(archive: Path, folder: Path) -> None:
    shutil.unpack_archive(archive, folder)
    program = find_one(folder, f"*/verdic{EXE}")
    run(sys.executable, TUTORIAL, program)
    # Each example states its verdicts, also those with a bug.
    run(program, "check", "--no-progress", *sorted(program.parent.glob("examples/*.verdi")))


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)

    packages = Path(sys.argv[1])
    wheel = find_one(packages, "*.whl")
    archive = find_one(packages, "*.tar.gz", "*.zip")
    with tempfile.TemporaryDirectory() as folder:
        test_wheel(wheel, Path(folder, "wheel"))
        test_archive(archive, Path(folder, "archive"))


if __name__ == "__main__":
    main()
