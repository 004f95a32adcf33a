"""The processes of one cluster, and the `kotoba` commands that administer it."""

import http.client
import json
import os
import shutil
import signal
import subprocess
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager, nullcontext
from pathlib import Path
from typing import Any

from waiting import Failure, until

FIRST_MEMBERS = 3
COMMAND_TIMEOUT_S = 60
# With this prefix the kernel ends a member even if the run itself is killed. It ties the member to the thread that
# starts it, so only the main thread starts members.
END_WITH_PARENT = ["setpriv", "--pdeathsig", "KILL"] if shutil.which("setpriv") else []
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("KOTOBA_")}

# Gives the context in which a member's process is started, such as a network namespace.
Place = Callable[[], AbstractContextManager[None]]


class Member:
    def __init__(self, binary: Path, folder: Path, name: str, host: str, flags: list[str], place: Place) -> None:
        self.name = name
        self.host = host
        self.peer_address = f"{host}:7600"
        self.client_address = f"{host}:7700"
        self.bolt_uri = f"bolt://{host}:7687"
        self.log = folder / f"{name}.log"
        self.data_directory = folder / name
        self.is_paused = False
        self._process: subprocess.Popen[bytes] | None = None
        self._command = [str(binary), "serve", "--node-id", name, "--address", self.peer_address]
        self._command += ["--data-dir", str(self.data_directory), "--open", *flags]
        self._place = place

    def start(self) -> None:
        with self.log.open("ab") as log, self._place():
            command = END_WITH_PARENT + self._command
            self._process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=ENVIRONMENT)

    def kill(self) -> None:
        if self._process is not None:
            self._process.kill()
            self._process.wait()
            self._process = None
            self.is_paused = False

    def process_id(self) -> int:
        assert self._process is not None
        return self._process.pid

    def set_paused(self, is_paused: bool) -> None:
        assert self._process is not None
        self.is_paused = is_paused
        self._process.send_signal(signal.SIGSTOP if is_paused else signal.SIGCONT)

    def require_no_exit(self) -> None:
        if self._process is not None and (status := self._process.poll()) is not None:
            raise Failure(f"{self.name} exited by itself with the status {status}; see {self.log}")

    def is_ready(self) -> bool:
        self.require_no_exit()
        connection = http.client.HTTPConnection(self.host, 7680, timeout=5)
        try:
            connection.request("GET", "/readyz")
            return connection.getresponse().status == 200
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()


class Cluster:
    """Leaving the `with` block ends every process of the cluster."""

    def __init__(self, binary: Path, folder: Path, network: str) -> None:
        self.binary = binary
        self._folder = folder
        self.network = network
        self._started: list[Member] = []
        # Other threads read this list, so it is replaced and never changed in place.
        self.members: list[Member] = []
        self.last_command_error = ""
        folder.mkdir(parents=True)

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(self, *_: object) -> None:
        for member in self._started:
            member.kill()

    def start_member(
        self, peers: list[Member], host: str | None = None, flags: Sequence[str] = (), place: Place = nullcontext
    ) -> Member:
        """Starts a process with an empty disk. It joins `peers`, or waits for a bootstrap if there are none."""
        number = len(self._started) + 1
        flags = [*flags, *(["--peers", ",".join(peer.peer_address for peer in peers)] if peers else [])]
        member = Member(self.binary, self._folder, f"member{number}", host or f"{self.network}.{number}", flags, place)
        self._started.append(member)
        self.members = [*self.members, member]
        member.start()
        until(f"{member.name} to listen", lambda: self.identity_of(member), interval_s=0.01)
        return member

    def retire(self, member: Member) -> None:
        self.members = [other for other in self.members if other is not member]
        member.kill()

    def bootstrap(self, partitions: int) -> bool:
        peers = [member.peer_address for member in self.members]
        return self.succeeds("bootstrap", *peers, "--cluster-id", "histories", "--partitions", str(partitions))

    def identity_of(self, member: Member) -> dict[str, Any]:
        """Returns what `kotoba who-am-i` prints, or nothing if the member does not answer."""
        member.require_no_exit()
        _, rows = self.command("who-am-i", member.peer_address)
        return rows[0] if rows else {}

    def status(self) -> dict[str, Any]:
        return until("the status of the cluster", lambda: self.command("status")[1])[0]

    def wait_until_healthy(self) -> None:
        until("all members to be ready", lambda: all(member.is_ready() for member in self.members))
        until("a healthy cluster", lambda: self.succeeds("health"))

    def succeeds(self, *arguments: str) -> bool:
        return self.command(*arguments)[0]

    def addresses(self) -> str:
        return ",".join(member.client_address for member in self.members)

    def start_command(self, *arguments: str) -> subprocess.Popen[bytes]:
        """Starts a `kotoba` command that runs until the caller kills it."""
        command = [*END_WITH_PARENT, str(self.binary), *arguments, "--cluster", self.addresses()]
        with (self._folder / "commands.log").open("ab") as log:
            return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=ENVIRONMENT)

    def command(self, *arguments: str, through: Member | None = None) -> tuple[bool, list[dict[str, Any]]]:
        """Runs a `kotoba` command. It returns whether the command succeeded, and the JSON objects that it printed."""
        addresses = through.client_address if through else self.addresses()
        command = [str(self.binary), *arguments, "--cluster", addresses, "--output", "json"]
        try:
            ended = subprocess.run(
                command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=COMMAND_TIMEOUT_S, env=ENVIRONMENT
            )
        except subprocess.TimeoutExpired:
            self.last_command_error = f"kotoba {' '.join(arguments)}: no result within {COMMAND_TIMEOUT_S} s"
            return False, []
        if ended.returncode != 0:
            self.last_command_error = f"kotoba {' '.join(arguments)}: {ended.stderr.strip() or ended.stdout.strip()}"
        return ended.returncode == 0, [json.loads(line) for line in ended.stdout.splitlines() if line.startswith("{")]

    def panics(self) -> list[str]:
        logs = [(member.name, member.log.read_text(errors="replace")) for member in self._started]
        return [f"{name}: {line}" for name, log in logs for line in log.splitlines() if "panicked at" in line]
