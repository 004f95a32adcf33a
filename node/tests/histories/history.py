"""The record of what the clients attempted and what they were told. Checkers read nothing else."""

import enum
import json
import threading
import time
from collections import Counter
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any, Generic, TypeVar

Operation = TypeVar("Operation")

# A time that is later than every time in a history.
NEVER = float("inf")


class Outcome(str, enum.Enum):
    COMMITTED = "committed"
    ABORTED = "aborted"
    # The transaction may take effect at any time after its start, even after the client has given up.
    UNKNOWN = "unknown"


@dataclass
class Transaction(Generic[Operation]):
    """One attempt. Its times are seconds on the monotonic clock, counted from the start of the history."""

    id: int
    operation: Operation
    start: float
    end: float = NEVER
    outcome: Outcome = Outcome.UNKNOWN
    workload: str = ""
    member: str = ""
    explicit: bool = True
    error_code: str = ""
    error_message: str = ""

    def __str__(self) -> str:
        mode = "explicit" if self.explicit else "auto-commit"
        error = f" ({self.error_code}: {self.error_message})" if self.error_code else ""
        return (
            f"T{self.id} {self.outcome.value}{error}, {mode} through {self.member}, "
            f"{self.start:.4f} s to {self.end:.4f} s: {self.operation}"
        )


@dataclass
class Anomaly:
    """Something that a correct database cannot do, with the transactions that show it."""

    kind: str
    explanation: str
    transactions: list[Transaction[Any]]

    def __str__(self) -> str:
        lines = [f"{self.kind}: {self.explanation}"]
        lines += [f"    {str(transaction)[:1000]}" for transaction in self.transactions]
        return "\n".join(lines)


class History:
    """The transactions and faults of one cluster. Any thread may add to it."""

    def __init__(self) -> None:
        self._origin = time.monotonic()
        self._lock = threading.Lock()
        self._transactions: list[Transaction[Any]] = []
        self._faults: list[tuple[float, str, str]] = []
        self.committed = 0
        # These anomalies were noticed during the run, and not by a checker.
        self.anomalies: list[Anomaly] = []

    def now(self) -> float:
        return time.monotonic() - self._origin

    def begin(self, workload: str, operation: Operation, member: str, explicit: bool) -> Transaction[Operation]:
        """Records an attempt before it is sent, so that one that never returns has an unknown outcome."""
        with self._lock:
            number = len(self._transactions) + 1
            transaction = Transaction(number, operation, self.now(), workload=workload, member=member, explicit=explicit)
            self._transactions.append(transaction)
        return transaction

    def finish(self, transaction: Transaction[Any], outcome: Outcome) -> None:
        with self._lock:
            transaction.end = self.now()
            transaction.outcome = outcome
            self.committed += outcome is Outcome.COMMITTED

    def note_fault(self, kind: str, target: str) -> None:
        with self._lock:
            self._faults.append((self.now(), kind, target))

    def fault_counts(self) -> Counter[str]:
        with self._lock:
            return Counter(kind for _, kind, _ in self._faults)

    def transactions(self, workload: str | None = None) -> list[Transaction[Any]]:
        with self._lock:
            return [each for each in self._transactions if workload in (None, each.workload)]

    def save(self, folder: Path) -> None:
        with (folder / "history.jsonl").open("w") as file:
            for transaction in self.transactions():
                fields = asdict(transaction)
                if transaction.end == NEVER:
                    fields["end"] = None
                print(json.dumps(fields), file=file)
        # The logs of the members use the wall clock, so this file gives both clocks.
        wall_origin = time.time() - self.now()
        with (folder / "faults.txt").open("w") as file:
            for seconds, kind, target in self._faults:
                wall = time.strftime("%H:%M:%S", time.gmtime(wall_origin + seconds))
                print(f"{seconds:.4f} s ({wall} UTC) {kind}: {target}", file=file)
