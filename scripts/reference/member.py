"""A temporary cluster of one member on loopback, which tells the generators its functions and metrics."""

from __future__ import annotations

import json
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass
from http.client import HTTPConnection
from pathlib import Path

from page import environment

# `kotoba dev` cannot let the system choose its ports. It exits if one is taken, and then the next address is tried.
PEER_PORTS = range(26300, 26310)
HTTP_PORT_OFFSET = 80
TIMEOUT_S = 60
POLL_S = 0.05


class QueryError(Exception):
    """The member refused a statement."""

    def __init__(self, statement: str, message: str) -> None:
        super().__init__(f"{statement}: {message}")
        self.message = message


@dataclass
class Member:
    http_port: int

    def query(self, statement: str) -> list[list[str]]:
        """Returns the rows of a statement whose columns are strings."""
        answer = json.loads(self.request("POST", "/db/neo4j/query/v2", json.dumps({"statement": statement})))
        if "errors" in answer:
            raise QueryError(statement, answer["errors"][0]["message"])
        rows: list[list[str]] = answer["data"]["values"]
        return rows

    def accepts(self, statement: str) -> bool:
        try:
            self.query(statement)
        except QueryError:
            return False
        return True

    def metrics_with(self, name: str) -> str:
        """Waits until the member reports a metric, and returns all its metrics in the OpenMetrics format."""
        deadline = time.monotonic() + TIMEOUT_S
        while time.monotonic() < deadline:
            text = self.request("GET", "/metrics", None, accept="application/openmetrics-text")
            if f"# TYPE {name} " in text:
                return text
            time.sleep(POLL_S)
        raise SystemExit(f"the member did not report {name} within {TIMEOUT_S} s")

    def request(self, method: str, path: str, body: str | None, accept: str = "application/json") -> str:
        with closing(HTTPConnection("127.0.0.1", self.http_port, timeout=TIMEOUT_S)) as connection:
            connection.request(method, path, body, {"Content-Type": "application/json", "Accept": accept})
            return connection.getresponse().read().decode()


@contextmanager
def running(kotoba: Path) -> Iterator[Member]:
    """Starts the member. It is killed and its data is deleted when the block ends."""
    printed = ""
    for port in PEER_PORTS:
        with tempfile.TemporaryDirectory() as folder:
            log = Path(folder, "log")
            command = [str(kotoba), "dev", "--members=1", f"--address=127.0.0.1:{port}", f"--data-dir={folder}/data"]
            with log.open("w") as output:
                process = subprocess.Popen(command, env=environment(), stdout=output, stderr=output)
            try:
                if becomes_ready(process, log):
                    yield Member(port + HTTP_PORT_OFFSET)
                    return
            finally:
                process.kill()
                process.wait()
            printed = log.read_text(encoding="utf-8")
    raise SystemExit(f"`kotoba dev` did not start:\n{printed}")


def becomes_ready(process: subprocess.Popen[bytes], log: Path) -> bool:
    """Waits until the process prints the address of its metrics, which it does when it is ready, or until it exits."""
    deadline = time.monotonic() + TIMEOUT_S
    while process.poll() is None:
        if b"/metrics" in log.read_bytes():
            return True
        if time.monotonic() > deadline:
            raise SystemExit(f"`kotoba dev` was not ready within {TIMEOUT_S} s:\n{log.read_text(encoding='utf-8')}")
        time.sleep(POLL_S)
    return False
