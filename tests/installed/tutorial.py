"""Follows the tutorial with an installed verdic, in an empty folder outside the checkout.

The arguments are the command that starts verdic, with absolute paths:

    python3 tests/installed/tutorial.py ~/.cargo/bin/verdic
    python3 tests/installed/tutorial.py wine "$PWD/verdic.exe"
"""

import re
import shlex
import subprocess
import sys
import tempfile
from itertools import pairwise
from pathlib import Path

TUTORIAL = Path(__file__).resolve().parents[2] / "spec/src/tutorial.md"
BLOCK = re.compile(r"^```(\S+)\n(.*?)^```$", re.MULTILINE | re.DOTALL)


def run(folder: Path, arguments: list[str]) -> str:
    """Returns the output of verdic, whose exit code must agree with its verdicts."""
    ended = subprocess.run(
        sys.argv[1:] + arguments, cwd=folder, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8"
    )
    output = ended.stderr + ended.stdout
    if ended.returncode != (1 if "✗" in output else 0):
        sys.exit(f"{output}\nerror: `verdic {shlex.join(arguments)}` ended with {ended.returncode}")
    return output


def compare(output: str, printed: str) -> None:
    """Requires the lines that the tutorial prints, in their order."""
    lines = iter(output.replace("\\", "/").splitlines())
    for line in printed.splitlines():
        if line != "…" and line not in lines:
            sys.exit(f"{output}\nerror: this output lacks a line of the tutorial:\n{line}")


def apply_diff(file: Path, diff: str) -> None:
    text = file.read_text("utf-8")
    for old, new in re.findall(r"^-(.*)\n\+(.*)$", diff, re.MULTILINE):
        text = text.replace(old, new)
    save(file, text)


def save(file: Path, text: str) -> None:
    """Writes a file as an editor on Windows does."""
    file.write_text(text, "utf-8", newline="\r\n")


def follow(folder: Path) -> int:
    """Runs each command whose output the tutorial shows. Returns the number of outputs."""
    page = TUTORIAL.read_text("utf-8")
    files = []
    compared = 0
    for (kind, text), (next_kind, printed) in pairwise(BLOCK.findall(page)):
        if name := re.match(r"verdi,.*name=(\w+)", kind):
            files.append(folder / f"{name[1]}.verdi")
            if f"verdic new {name[1]} " not in page:
                save(files[-1], text)
        elif kind == "diff":
            apply_diff(files[-1], text)
        elif kind == "sh" and next_kind == "text,printed":
            commands = text.replace("\\\n", "").splitlines()
            compare("".join(run(folder, shlex.split(command)[1:]) for command in commands), printed)
            compared += 1
    return compared


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)

    with tempfile.TemporaryDirectory(prefix="verdi tutorial ") as folder:
        compared = follow(Path(folder))
    if compared == 0:
        sys.exit("error: the tutorial shows no output")
    print(f"{compared} outputs are as in the tutorial")


if __name__ == "__main__":
    main()
