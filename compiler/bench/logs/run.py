"""Measures how long `verdic trace check` takes on two generated logs. Needs Linux."""

import argparse
import os
import statistics
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

HERE = Path(__file__).resolve().parent
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", HERE.parents[2] / "target")).resolve()
# So many clients wait for the lock, and so many orders are open, at a time.
OVERLAP = 10


def locks() -> Iterator[str]:
    for _ in range(33_000):
        yield "lock client=0"
        yield "granted client=0"
        for client in range(1, OVERLAP):
            yield f"lock client={client}"

        yield "unlock client=0"
        for client in range(1, OVERLAP):
            yield f"granted client={client}"
            yield f"unlock client={client}"


def orders() -> Iterator[str]:
    """The first order of each batch is paid too late."""
    for late in range(0, 100_000, OVERLAP):
        batch = range(late, late + OVERLAP)
        for order in batch:
            yield f"order={order} reserved"
        for order in batch:
            yield f"order={order} payment {'refused' if order == late else 'accepted'}"
        for order in batch[1:]:
            yield f"order={order} shipped"


def write_log(path: Path, lines: Iterator[str]) -> int:
    """Returns the number of lines. They are not kept, because a child's peak memory includes its parent's."""
    count = 0
    with path.open("w") as log:
        for line in lines:
            print(line, file=log)
            count += 1
    return count


def measure(verdic: str, model: Path, log: Path) -> tuple[float, float]:
    """Returns the processor seconds and the most resident MiB of one check."""
    process = subprocess.Popen([verdic, "trace", "check", model, log], stdout=subprocess.DEVNULL)
    _, status, usage = os.wait4(process.pid, 0)
    if status != 0:
        raise RuntimeError(f"{model.name} does not explain its log")
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--verdic", default=str(TARGET / "release" / "verdic"), help="the verdic that checks")
    parser.add_argument("--rounds", type=int, default=3, help="how often each log is checked")
    options = parser.parse_args()

    print("| model | lines | processor time, s | memory, MiB |")
    print("| --- | ---: | ---: | ---: |")
    for name, lines in (("locks", locks()), ("orders", orders())):
        with tempfile.TemporaryDirectory() as folder:
            log = Path(folder) / f"{name}.log"
            count = write_log(log, lines)
            runs = [measure(options.verdic, HERE / f"{name}.verdi", log) for _ in range(options.rounds)]

        seconds = statistics.median(time for time, _ in runs)
        memory_mib = max(memory for _, memory in runs)
        print(f"| `{name}` | {count:,} | {seconds:.1f} | {memory_mib:.0f} |")


if __name__ == "__main__":
    main()
