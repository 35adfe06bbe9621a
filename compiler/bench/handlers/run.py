"""Measures the processor time that a deployed node needs for its waiting handlers. Needs Linux."""

import argparse
import json
import os
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path

HERE = Path(__file__).resolve().parent
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", HERE.parents[2] / "target")).resolve()
SYSTEM = "reliable_durable(logged(Claims))"
OFFICE, BANK = 0, 1
COUNTS = (1_000, 10_000)
PHASES = ("accepting", "restarting", "finishing")
CLIENTS = 8
PATIENCE_S = 600


def wait_until(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError("the cluster makes no progress")
        time.sleep(0.05)


class Cluster:
    """The two nodes, with their files in a folder."""

    def __init__(self, program: Path, folder: Path, port: int) -> None:
        self.program = program
        self.folder = folder
        self.port = port
        self.nodes: dict[int, subprocess.Popen[bytes]] = {}
        self.run("init", "--port", str(port))
        self.secret = (folder / "secret").read_text().strip()

    def run(self, *arguments: str) -> str:
        return subprocess.check_output([self.program, *arguments], cwd=self.folder, text=True)

    def start(self, *nodes: int) -> None:
        for node in nodes:
            with open(self.folder / f"{node}.log", "w") as log:
                command = [str(self.program), "serve", str(node)]
                self.nodes[node] = subprocess.Popen(command, cwd=self.folder, stderr=log)
        wait_until(lambda: all(self.is_ready(node) for node in nodes))

    def kill(self, node: int) -> None:
        self.nodes[node].kill()
        self.nodes[node].wait()

    def close(self) -> None:
        for node in self.nodes:
            self.kill(node)

    def request(self, node: int, path: str, body: str | None = None) -> tuple[int, bytes]:
        # Each node has three ports, and the last is for HTTP.
        with closing(HTTPConnection("127.0.0.1", self.port + 3 * node + 2)) as connection:
            headers = {"Authorization": f"Bearer {self.secret}"}
            connection.request("GET" if body is None else "POST", path, body, headers)
            response = connection.getresponse()
            return response.status, response.read()

    def is_ready(self, node: int) -> bool:
        if self.nodes[node].poll() is not None:
            raise RuntimeError((self.folder / f"{node}.log").read_text())
        try:
            return self.request(node, "/ready")[0] == 200
        except ConnectionError:
            return False

    def ask(self, node: int, value: object) -> object:
        status, body = self.request(node, "/input", json.dumps(value))
        if status != 200:
            raise RuntimeError(f"{value} gets {status}: {body!r}")
        return json.loads(body)

    def processor_s(self, node: int) -> float:
        # This is what `clock_getcpuclockid` returns. The clock includes the threads that have ended.
        return time.clock_gettime(~self.nodes[node].pid << 3 | 2)


def measure(cluster: Cluster, count: int) -> list[float]:
    """Returns the processor seconds of the office for each phase."""
    cluster.start(OFFICE, BANK)
    before = cluster.processor_s(OFFICE)
    with ThreadPoolExecutor(CLIENTS) as clients:
        list(clients.map(lambda claim: cluster.ask(OFFICE, {"File": {"claim": claim}}), range(1, count + 1)))
    accepting = cluster.processor_s(OFFICE) - before

    cluster.kill(OFFICE)
    cluster.start(OFFICE)
    restarting = cluster.processor_s(OFFICE)

    cluster.ask(OFFICE, {"Approve": {"up_to": count}})
    wait_until(lambda: cluster.ask(BANK, "Count") == {"Paid": {"claims": count}})
    wait_until(lambda: " at claims.verdi:" not in cluster.run("status"))
    return [accepting, restarting, cluster.processor_s(OFFICE) - restarting]


def build(verdic: str) -> Path:
    crate = TARGET / "bench" / "claims"
    emit = [verdic, "emit", str(HERE / "claims.verdi"), "--system", SYSTEM, "--out", str(crate)]
    subprocess.run(emit, check=True, stdout=subprocess.DEVNULL)
    subprocess.run(["cargo", "build", "--release", "--target-dir", "target"], cwd=crate, check=True)
    return crate / "target" / "release" / "claims"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--verdic", default=str(TARGET / "release" / "verdic"), help="the verdic that emits")
    parser.add_argument("--program", type=Path, help="a build of claims.verdi, instead of a new one")
    parser.add_argument("--rounds", type=int, default=3, help="how often each number of handlers runs")
    parser.add_argument("--port", type=int, default=7100, help="the first of six ports")
    options = parser.parse_args()
    program = options.program.resolve() if options.program else build(options.verdic)

    runs: dict[int, list[list[float]]] = {count: [] for count in COUNTS}
    for count in COUNTS * options.rounds:
        with (
            tempfile.TemporaryDirectory() as folder,
            closing(Cluster(program, Path(folder), options.port)) as cluster,
        ):
            runs[count].append(measure(cluster, count))

    print(f"| phase | {COUNTS[0]:,} handlers, s | {COUNTS[1]:,} handlers, s | ratio |")
    print("| --- | ---: | ---: | ---: |")
    for index, phase in enumerate(PHASES):
        few, many = (statistics.median(run[index] for run in runs[count]) for count in COUNTS)
        print(f"| {phase} | {few:.3f} | {many:.3f} | {many / few:.1f}× |")


if __name__ == "__main__":
    main()
