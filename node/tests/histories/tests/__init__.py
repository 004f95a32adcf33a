"""Tests of the checkers on small constructed histories. They need neither a database nor a driver."""

from typing import Any

from history import Anomaly, Outcome, Transaction

ABORTED = Outcome.ABORTED
UNKNOWN = Outcome.UNKNOWN


def transaction(id: int, start: float, end: float, operation: Any, outcome: Outcome = Outcome.COMMITTED) -> Transaction[Any]:
    return Transaction(id, operation, start, end, outcome)


def named(anomalies: list[Anomaly]) -> list[tuple[str, set[int]]]:
    """Reduces each anomaly to its kind and the ids of the transactions that it names."""
    return [(anomaly.kind, {each.id for each in anomaly.transactions}) for anomaly in anomalies]
