"""Runs three members under a steady load, and checks that they reach a steady state. README.md describes the check."""

import argparse
import os
import re
import shutil
import sys
import tempfile
import threading
import time
from collections import deque
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait
from contextlib import ExitStack, suppress
from pathlib import Path
from statistics import quantiles

import mix
from cluster import FIRST_MEMBERS, Cluster, Member
from curves import DISK, LATENCY, MEMORY, OPEN_FILES, Curves
from neo4j import Driver, GraphDatabase
from waiting import Failure

CLIENTS = 8
SAMPLES_PER_MINUTE = 2
SAMPLE_INTERVAL_S = 60 / SAMPLES_PER_MINUTE
MAINTENANCE_INTERVAL_S = 240
# With the default of a day, no old version could be removed during the run.
CHANGE_RETENTION_S = 600
MIB = 1 << 20
# See proc_pid_clear_refs(5).
RESET_PEAK_MEMORY = "5"
COMPLAINT = re.compile(r"\b(WARN|ERROR)\b|panicked at")


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="run.sh", description=__doc__)
    parser.add_argument("binary", type=Path, help="the `kotoba` program to test")
    parser.add_argument("--minutes", type=int, default=60, help="the length of the run (default: %(default)s)")
    parser.add_argument("--rate", type=int, default=200, help="transactions per second (default: %(default)s)")
    parser.add_argument("--folder", type=Path, default=Path("target/soak"), help="for data and plot (default: %(default)s)")
    options = parser.parse_args()
    if options.minutes < 2 or options.rate < 1:
        parser.error("a run needs at least two minutes, and one transaction per second")
    if not os.access(options.binary, os.X_OK):
        parser.error(f"{options.binary} is not an executable file")
    return options


def require_success(cluster: Cluster, *arguments: str) -> None:
    if not cluster.succeeds(*arguments):
        raise Failure(cluster.last_command_error)


def found(cluster: Cluster) -> None:
    members = [cluster.start_member(peers=[]) for _ in range(FIRST_MEMBERS)]
    require_success(cluster, "bootstrap", *(member.peer_address for member in members))
    cluster.wait_until_healthy()
    require_success(cluster, "changes", "enable", "--retention-s", str(CHANGE_RETENTION_S))


def maintain(cluster: Cluster, driver: Driver, store: str, stop: threading.Event) -> None:
    while not stop.wait(MAINTENANCE_INTERVAL_S):
        require_success(cluster, "backup", "create", store, "--verify", "--keep", "2")
        mix.run_algorithm(driver)
        mix.require_steady_size(driver)


def take_peak_memory_bytes(process: Path) -> int:
    """Returns the largest resident memory since the previous call.

    Memory peaks for a few seconds while a state file is rewritten, and a sample of the present value would meet that only by chance.
    """
    fields = dict(line.split(":", 1) for line in (process / "status").read_text().splitlines())
    (process / "clear_refs").write_text(RESET_PEAK_MEMORY)
    return int(fields["VmHWM"].removesuffix("kB")) * 1024


def sample_resources(member: Member, curves: Curves) -> None:
    member.require_no_exit()
    process = Path(f"/proc/{member.process_id()}")
    disk_bytes = 0
    for folder, _, names in os.walk(member.data_directory):
        for name in names:
            with suppress(FileNotFoundError):
                disk_bytes += Path(folder, name).stat().st_blocks * 512
    curves.add(MEMORY, member.name, take_peak_memory_bytes(process) / MIB)
    curves.add(DISK, member.name, disk_bytes / MIB)
    curves.add(OPEN_FILES, member.name, len(os.listdir(process / "fd")))


def measure(cluster: Cluster, driver: Driver, store: str, options: argparse.Namespace, curves: Curves) -> None:
    latencies_s: deque[float] = deque()
    stop = threading.Event()
    with ExitStack() as cleanup:
        archiver = cleanup.enter_context(cluster.start_command("backup", "archive", store))
        cleanup.callback(archiver.kill)
        threads = cleanup.enter_context(ThreadPoolExecutor(CLIENTS + 1))
        cleanup.callback(stop.set)
        tasks = [threads.submit(maintain, cluster, driver, store, stop)]
        for seed in range(CLIENTS):
            tasks.append(threads.submit(mix.run_client, driver, seed, options.rate / CLIENTS, latencies_s, stop))
        began = time.monotonic()
        for number in range(1, options.minutes * SAMPLES_PER_MINUTE + 1):
            if wait(tasks, began + number * SAMPLE_INTERVAL_S - time.monotonic(), FIRST_EXCEPTION).done:
                break
            if archiver.poll() is not None:
                raise Failure("the archiver has ended; see commands.log")
            for member in cluster.members:
                sample_resources(member, curves)
            recent = [latencies_s.popleft() for _ in range(len(latencies_s))]
            rate = len(recent) / SAMPLE_INTERVAL_S
            if rate < options.rate / 4:
                raise Failure(f"the cluster served only {rate:.0f} of {options.rate} transactions per second")
            curves.add(LATENCY, "clients", quantiles(recent, n=100)[-1] * 1000)
            print(f"{number / SAMPLES_PER_MINUTE:4.1f} min; {rate:.0f} per second; {curves.latest()}")
    for task in tasks:
        task.result()


def run(options: argparse.Namespace, folder: Path, curves: Curves) -> list[str]:
    """Returns the problems of a run that has reached its end."""
    network = f"127.{200 + os.getpid() // 256 % 50}.{os.getpid() % 256}"
    store = str(folder / "store")
    with Cluster(options.binary.resolve(), folder / "cluster", network) as cluster:
        found(cluster)
        with GraphDatabase.driver(f"neo4j://{cluster.members[0].host}") as driver:
            mix.create_graphs(driver)
            require_success(cluster, "backup", "create", store)
            measure(cluster, driver, store, options, curves)
            mix.require_steady_size(driver)
        require_success(cluster, "index", "check")
        require_success(cluster, "health")
        lines = [f"{member.name}: {line}" for member in cluster.members for line in member.log.read_text().splitlines()]
    return curves.still_rising() + [line for line in lines if COMPLAINT.search(line)]


def main() -> int:
    options = parse_options()
    options.folder.mkdir(parents=True, exist_ok=True)
    folder = Path(tempfile.mkdtemp(prefix="endurance-", dir=options.folder)).resolve()
    plot = options.folder / "endurance.svg"
    print(f"The logs and the data are in {folder}. The plot will be {plot}.")
    curves = Curves(SAMPLE_INTERVAL_S)
    try:
        problems = run(options, folder, curves)
    except Failure as failure:
        problems = [str(failure)]
    finally:
        curves.plot(plot)
    if problems:
        print("FAILED:", *problems, sep="\n  ")
        return 1
    shutil.rmtree(folder)
    print("PASSED: all curves have levelled off, and no member has logged a warning or an error")
    return 0


if __name__ == "__main__":
    sys.exit(main())
