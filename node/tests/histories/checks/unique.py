"""Checks claims of keys under a unique constraint. A key has at most one holder, which stays until it is deleted.

A holder is named by the transaction that created it, and a deletion names the holder that it deletes. The history thus
gives each holder a period in which it certainly existed. No transaction within that period may see anything else.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import accumulate
from typing import Literal

from history import NEVER, Anomaly, Outcome, Transaction

CONSTRAINT_VIOLATED = "Neo.ClientError.Schema.ConstraintValidationFailed"

Action = Literal["merge", "create", "delete", "seek", "scan"]


@dataclass
class Claim:
    action: Action
    key: int
    # The holder that a deletion deletes if it finds it.
    target: int | None = None
    # The holders after a merge or a creation, and before a deletion. It is None if the client got no answer.
    holders: list[int] | None = None


@dataclass
class Period:
    """A holder certainly existed from `start` to `end`. The witnesses prove that."""

    holder: int
    start: float
    end: float
    witnesses: list[Transaction[Claim]]


def check(transactions: list[Transaction[Claim]]) -> list[Anomaly]:
    by_key: defaultdict[int, list[Transaction[Claim]]] = defaultdict(list)
    for each in transactions:
        by_key[each.operation.key].append(each)
    return [anomaly for key, of_key in by_key.items() for anomaly in _check_key(key, of_key)]


def _check_key(key: int, transactions: list[Transaction[Claim]]) -> Iterator[Anomaly]:
    creators = {each.id: each for each in transactions if _may_have_created(each)}
    by_id = {each.id: each for each in transactions}
    committed = [each for each in transactions if each.outcome is Outcome.COMMITTED]
    observers: defaultdict[int, list[Transaction[Claim]]] = defaultdict(list)
    for each in committed:
        holders = each.operation.holders or []
        if len(holders) > 1:
            culprits = [by_id[holder] for holder in holders if holder in by_id]
            yield Anomaly("two holders", f"T{each.id} finds the holders {holders} of key {key}", [each, *culprits])
        for holder in holders:
            observers[holder].append(each)
    deleters: defaultdict[int | None, list[Transaction[Claim]]] = defaultdict(list)
    for each in filter(_may_have_deleted, transactions):
        deleters[each.operation.target].append(each)

    periods: list[Period] = []
    deleted_by: dict[int, float] = {}
    for holder, seen_by in observers.items():
        first = min(seen_by, key=lambda each: each.end)
        last = max(seen_by, key=lambda each: each.start)
        if holder not in creators or first.end < creators[holder].start:
            explanation = f"T{first.id} finds the holder {holder} of key {key}, which was not created"
            yield Anomaly("uncreated holder", explanation, [first, *([by_id[holder]] if holder in by_id else [])])
        acknowledged = [each for each in deleters[holder] if each.outcome is Outcome.COMMITTED]
        if acknowledged:
            deleted_by[holder] = acknowledged[0].end
            if len(acknowledged) > 1 or acknowledged[0].end < last.start:
                explanation = f"the holder {holder} of key {key} is found after its deletion"
                yield Anomaly("deleted holder", explanation, [*acknowledged, last])
        end = max(last.start, min((each.start for each in deleters[holder]), default=NEVER))
        if first.end < end:
            periods.append(Period(holder, first.end, end, [first] if first is last else [first, last]))

    yield from _check_periods(key, sorted(periods, key=lambda period: period.start), committed)
    yield from _check_refusals(key, transactions, list(creators.values()), deleted_by)


def _may_have_created(transaction: Transaction[Claim]) -> bool:
    claim = transaction.operation
    is_own = claim.holders is None or transaction.id in claim.holders
    return claim.action in ("merge", "create") and transaction.outcome is not Outcome.ABORTED and is_own


def _may_have_deleted(transaction: Transaction[Claim]) -> bool:
    claim = transaction.operation
    is_found = claim.holders is None or claim.target in claim.holders
    return claim.action == "delete" and transaction.outcome is not Outcome.ABORTED and is_found


def _check_periods(key: int, periods: list[Period], committed: list[Transaction[Claim]]) -> Iterator[Anomaly]:
    for earlier, later in zip(periods, periods[1:]):
        if later.start < earlier.end:
            explanation = f"key {key} has the holders {earlier.holder} and {later.holder} at {later.start:.4f} s"
            yield Anomaly("two holders", explanation, earlier.witnesses + later.witnesses)
    starts = [period.start for period in periods]
    for each in committed:
        begun = bisect_left(starts, each.start)
        if begun == 0:
            continue
        period = periods[begun - 1]
        holders = each.operation.holders or []
        if each.end < period.end and period.holder not in holders:
            explanation = f"T{each.id} finds {holders} while {period.holder} holds key {key}"
            yield Anomaly("two holders" if holders else "lost holder", explanation, [each, *period.witnesses])


def _check_refusals(
    key: int, transactions: list[Transaction[Claim]], creators: list[Transaction[Claim]], deleted_by: dict[int, float]
) -> Iterator[Anomaly]:
    """The constraint may refuse a creation only if the key can have had a holder during that transaction."""
    creators = sorted(creators, key=lambda each: each.start)
    starts = [each.start for each in creators]
    held_until = list(accumulate((deleted_by.get(each.id, NEVER) for each in creators), max))
    for each in transactions:
        if each.error_code == CONSTRAINT_VIOLATED:
            begun = bisect_left(starts, each.end)
            if begun == 0 or held_until[begun - 1] < each.start:
                yield Anomaly("free key refused", f"key {key} had no holder during T{each.id}", [each])
