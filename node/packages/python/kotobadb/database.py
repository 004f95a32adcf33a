"""A database that runs as a child process."""

import atexit
import json
import os
import selectors
import subprocess
import sys
import tempfile
import threading
from collections.abc import Sequence

from .program import PROGRAM

# The process stops when its standard input closes, which also happens if this process is killed.
FLAGS = ["--address=127.0.0.1:0", "--generate-password", "--ready-json", "--stop-with-stdin"]
READY_WITHIN_S = 120
STOPS_WITHIN_S = 60
# These variables would direct a command to another cluster, or give it another login.
CLIENT_VARIABLES = {
    "KOTOBA_BOLT",
    "KOTOBA_CA",
    "KOTOBA_CERT",
    "KOTOBA_KEY",
    "KOTOBA_PASSWORD_FILE",
    "KOTOBA_TLS_DIR",
    "KOTOBA_TOKEN_FILE",
}


class KotobaError(RuntimeError):
    """The database could not start, or a command has failed. The message is that of the program."""


class Database:
    """A running database. It stops at the end of a `with` block, with `stop`, or when this process ends."""

    def __init__(self, process: subprocess.Popen[bytes], ready: dict[str, str]) -> None:
        self.uri = ready["uri"]
        """The address for Neo4j's driver."""
        self.auth = (ready["user"], ready["password"])
        """The user and the password for Neo4j's driver."""
        self.console = ready["console"]
        """The address of the console, for a browser."""
        self.cluster = ready["cluster"]
        """The address for the command `kotoba`."""
        self.pid = process.pid
        self._process = process
        self._owner = os.getpid()
        self._stopping = threading.Lock()
        _running.add(self)

    def run(self, *arguments: str | os.PathLike[str]) -> str:
        """Runs a command of `kotoba`, such as `load`, against this database, and returns its output."""
        environment = {name: value for name, value in os.environ.items() if name not in CLIENT_VARIABLES}
        environment.update(KOTOBA_CLUSTER=self.cluster, KOTOBA_USER=self.auth[0], KOTOBA_PASSWORD=self.auth[1])
        # The standard error has the warnings of a command that succeeds, and the cause of a failure.
        done = subprocess.run(
            [PROGRAM, *arguments], env=environment, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8"
        )
        if done.returncode != 0:
            raise KotobaError(done.stderr.strip() or done.stdout.strip())
        print(done.stderr, end="", file=sys.stderr)
        return done.stdout

    def stop(self) -> None:
        """Stops the database, and waits until it has ended. A second call does nothing."""
        # A forked process must not stop the database of its parent.
        if os.getpid() != self._owner:
            return
        with self._stopping:
            _stop_process(self._process)
            _running.discard(self)

    def __enter__(self) -> "Database":
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()


# A program may keep only its driver, so a database must not stop when the program drops its object.
_running: set[Database] = set()


# This is registered at the import, so the program's own handlers run first and can still use their database.
@atexit.register
def _stop_all() -> None:
    for database in list(_running):
        database.stop()


def start(folder: str | os.PathLike[str] | None = None, *, members: int = 1, flags: Sequence[str] = ()) -> Database:
    """Starts a database, and returns when it answers.

    The data is kept in `folder`, or is temporary without one. `flags` are further flags of `kotoba dev`.
    """
    command = [os.fspath(PROGRAM), "dev", f"--members={members}", *FLAGS, *flags]
    if folder is not None:
        command.append(f"--data-dir={os.path.expanduser(folder)}")
    with tempfile.TemporaryFile() as errors:
        # A session of its own keeps Ctrl-C in an interactive interpreter from stopping the database.
        process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, start_new_session=True
        )
        try:
            line = _first_line(process)
            if line:
                return Database(process, json.loads(line))
        except BaseException:
            _stop_process(process)
            raise
        _stop_process(process)
        errors.seek(0)
        message = errors.read().decode(errors="replace").strip()
    raise KotobaError(message or f"the database has ended with status {process.returncode} before it was ready")


def _first_line(process: subprocess.Popen[bytes]) -> bytes:
    assert process.stdout is not None
    with process.stdout, selectors.DefaultSelector() as selector:
        selector.register(process.stdout, selectors.EVENT_READ)
        if not selector.select(READY_WITHIN_S):
            raise KotobaError(f"the database is not ready after {READY_WITHIN_S} s")
        return process.stdout.readline()


def _stop_process(process: subprocess.Popen[bytes]) -> None:
    assert process.stdin is not None
    process.stdin.close()
    # A forked process may still hold the pipe open.
    process.terminate()
    try:
        process.wait(STOPS_WITHIN_S)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()
