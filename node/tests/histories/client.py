"""Sends transactions through Neo4j's driver, and records each attempt with its outcome.

The client never lets the driver retry, because a hidden attempt could commit without a record. It also sends no
bookmarks, because they would hide a stale read.
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

import neo4j
from neo4j.exceptions import DriverError, Neo4jError, ServiceUnavailable, SessionExpired

from history import Anomaly, History, Operation, Outcome, Transaction

TRANSACTION_TIMEOUT_S = 30
CONNECTION_TIMEOUT_S = 15

CONNECTION_LOST = "connection lost"
# The database promises that a transaction which ends with one of these errors has changed nothing.
ABORTING_ERRORS = {
    "Neo.TransientError.Transaction.Outdated",
    "Neo.TransientError.Transaction.DeadlockDetected",
    "Neo.TransientError.Transaction.LeaseExpired",
    "Neo.TransientError.Transaction.LockAcquisitionTimeout",
    "Neo.TransientError.General.DatabaseUnavailable",
    "Neo.TransientError.General.MemoryPoolOutOfMemoryError",
}
# These errors leave the outcome unknown, unless the client has not yet asked for the commit.
INDETERMINATE_ERRORS = {
    CONNECTION_LOST,
    "Neo.DatabaseError.Transaction.TransactionCommitFailed",
    "Neo.ClientError.Transaction.TransactionTimedOut",
    "Neo.ClientError.Transaction.TransactionTimedOutClientConfiguration",
}
DRIVER_ERRORS = (Neo4jError, DriverError, OSError)


@dataclass
class Answer:
    """The only row of a statement, and the operators of its plan if it was profiled."""

    row: dict[str, Any]
    operators: list[str]


Send = Callable[[str, dict[str, Any]], Answer]


class Statements:
    """The means by which a workload runs the statements of one transaction. A statement returns at most one row."""

    def __init__(self, transaction: Transaction[Any], send: Send) -> None:
        self.id = transaction.id
        self.explicit = transaction.explicit
        self._send = send
        self._is_used = False

    def run(self, text: str, **parameters: Any) -> Answer:
        """Runs one statement, in which `$id` is the id of the transaction."""
        assert self.explicit or not self._is_used, "an auto-commit transaction has only one statement"
        self._is_used = True
        return self._send(text, {"id": self.id, **parameters})

    def run_all(self, texts: list[str], **parameters: Any) -> dict[str, Any]:
        """Runs statements in order, and merges their rows. In auto-commit they are subqueries of one statement."""
        if self.explicit or len(texts) == 1:
            return {name: value for text in texts for name, value in self.run(text, **parameters).row.items()}
        calls = " ".join(f"CALL () {{ {text} }}" for text in texts)
        return self.run(f"WITH 0 AS unused {calls} RETURN *", **parameters).row


Body = Callable[[Statements], None]


class Client:
    """One thread's connection to one member."""

    def __init__(self, history: History, member: str, uri: str) -> None:
        self.history = history
        self.member = member
        self._has_asked_to_commit = False
        self._driver = neo4j.GraphDatabase.driver(
            uri,
            connection_timeout=CONNECTION_TIMEOUT_S,
            connection_acquisition_timeout=CONNECTION_TIMEOUT_S,
            disable_auto_commit_retries=True,
        )

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self._driver.close()

    def connect(self) -> bool:
        try:
            self._driver.verify_connectivity()
        except DRIVER_ERRORS:
            return False
        return True

    def administer(self, text: str) -> Answer | None:
        """Runs a statement that is not part of the history. It returns None after an error that a fault can cause."""
        try:
            return self._auto_commit(text, {})
        except DRIVER_ERRORS as error:
            if _code_of(error) in ABORTING_ERRORS | INDETERMINATE_ERRORS:
                return None
            raise

    def attempt(
        self, workload: str, operation: Operation, explicit: bool, body: Body, refusal: str | None = None
    ) -> Transaction[Operation]:
        """Runs `body` once as a transaction. `refusal` is the code of an error that is a valid answer to it."""
        transaction = self.history.begin(workload, operation, self.member, explicit)
        self._has_asked_to_commit = False
        try:
            outcome = self._transact(transaction, body)
        except DRIVER_ERRORS as error:
            code = _code_of(error)
            transaction.error_code = code
            transaction.error_message = error.message or "" if isinstance(error, Neo4jError) else str(error)
            is_refused = code in ABORTING_ERRORS or code == refusal
            outcome = Outcome.UNKNOWN if self._has_asked_to_commit and not is_refused else Outcome.ABORTED
            if not is_refused and code not in INDETERMINATE_ERRORS:
                self.history.anomalies.append(Anomaly("unexpected error", code, [transaction]))
        self.history.finish(transaction, outcome)
        return transaction

    def _transact(self, transaction: Transaction[Any], body: Body) -> Outcome:
        if not transaction.explicit:
            body(Statements(transaction, self._auto_commit))
            return Outcome.COMMITTED
        with self._driver.session() as session, session.begin_transaction(timeout=TRANSACTION_TIMEOUT_S) as opened:
            body(Statements(transaction, lambda text, parameters: _answer_of(opened.run(text, parameters))))
            return self._commit(opened)

    def _commit(self, opened: neo4j.Transaction) -> Outcome:
        self._has_asked_to_commit = True
        opened.commit()
        return Outcome.COMMITTED

    def _auto_commit(self, text: str, parameters: dict[str, Any]) -> Answer:
        self._has_asked_to_commit = True
        with self._driver.session() as session:
            return _answer_of(session.run(neo4j.Query(text, timeout=TRANSACTION_TIMEOUT_S), parameters))


def _answer_of(result: neo4j.Result) -> Answer:
    rows = [dict(record) for record in result]
    assert len(rows) <= 1, f"a statement returned several rows: {rows}"
    profile = result.consume().profile
    return Answer(rows[0] if rows else {}, list(_operators_of(profile)) if profile else [])


def _operators_of(plan: Mapping[str, Any]) -> Iterator[str]:
    yield plan["operatorType"]
    for child in plan.get("children", []):
        yield from _operators_of(child)


def _code_of(error: Exception) -> str:
    if isinstance(error, Neo4jError):
        return str(error.code)
    if isinstance(error, (ServiceUnavailable, SessionExpired, neo4j.exceptions.ConnectionAcquisitionTimeoutError, OSError)):
        return CONNECTION_LOST
    return type(error).__name__
