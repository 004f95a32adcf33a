"""The command line."""

import argparse
import os
import random
import re
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Options:
    binary: Path
    only: str | None
    seed: int
    seconds: int
    clusters: int
    clients: int
    time_limit_s: int
    network: str
    folder: Path | None


def parse() -> Options:
    parser = argparse.ArgumentParser(prog="run.sh", description="Checks histories of Cypher transactions under faults.")
    add = parser.add_argument
    add("binary", type=_executable, help="the `kotoba` program to test")
    parts = "run only the planted faults, or only the clusters under faults, or instead of both the clusters in regions"
    add("--only", choices=["planted", "faults", "regions"], help=parts)
    add("--seed", type=int, default=random.randrange(10**9), help="seed of all random choices (default: random)")
    duration = "how long faults are injected into each cluster; every kind occurs even if that takes longer (default: %(default)s)"
    add("--seconds", type=_positive, default=150, help=duration)
    add("--clusters", type=_positive, default=3, help="new clusters, one after the other (default: %(default)s)")
    add("--clients", type=_positive, default=10, help="concurrent clients (default: %(default)s)")
    add("--time-limit-s", type=_positive, default=3600, help="the run fails after this time (default: %(default)s)")
    own_network = f"127.{100 + os.getpid() // 256 % 100}.{os.getpid() % 256}"
    add("--network", type=_network, default=own_network, help="members listen on NETWORK.1 and up (default: by process id)")
    add("--folder", type=Path, help="where the run creates its own folder (default: the temporary directory)")
    return Options(**vars(parser.parse_args()))


def _executable(text: str) -> Path:
    if not os.path.isfile(text) or not os.access(text, os.X_OK):
        raise argparse.ArgumentTypeError(f"{text} is not an executable file")
    return Path(text).resolve()


def _positive(text: str) -> int:
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"{text} is not a positive integer")
    return int(text)


def _network(text: str) -> str:
    match = re.fullmatch(r"127\.(\d+)\.(\d+)", text)
    if match is None or any(int(part) > 255 for part in match.groups()):
        raise argparse.ArgumentTypeError(f"{text} is not the first three numbers of a loopback address, such as 127.0.5")
    return text
