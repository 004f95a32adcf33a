"""Checks appends to lists for strict serializability, by the method of Elle (Kingsbury and Alvaro, VLDB 2020).

Every value is appended once, so a list shows the order of its writers. That order gives the write-write (ww),
write-read (wr) and read-write (rw) dependencies, which together with real time must have no cycle.

A transaction with an unknown outcome counts as committed if another one has read one of its values. A transaction that
did not commit has still read one snapshot, so it takes part as a read-only transaction.
"""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass

from checks.cycles import Graph
from history import NEVER, Anomaly, Outcome, Transaction


@dataclass
class Append:
    key: int
    value: int


@dataclass
class Read:
    key: int
    # The list of each node that has the key, or None if the read got no answer.
    lists: list[list[int]] | None = None


Steps = list[Append | Read]


@dataclass
class Write:
    transaction: Transaction[Steps]
    # The value that the same transaction appended to the same key before this one.
    previous: int | None
    is_last: bool = True


@dataclass
class View:
    """What a transaction has read of one key, without its own appends."""

    transaction: Transaction[Steps]
    values: list[int]


def check(transactions: list[Transaction[Steps]]) -> list[Anomaly]:
    writes: defaultdict[int, dict[int, Write]] = defaultdict(dict)
    views: defaultdict[int, list[View]] = defaultdict(list)
    anomalies: list[Anomaly] = []
    for transaction in transactions:
        anomalies += _collect(transaction, writes, views)

    committed = {each.id for each in transactions if each.outcome is Outcome.COMMITTED}
    orders: dict[int, list[int]] = {}
    for key, views_of_key in views.items():
        longest = max(views_of_key, key=lambda view: len(view.values))
        found = [*_check_order(key, longest, writes[key]), *_check_views(key, views_of_key, longest, writes[key])]
        anomalies += found
        # Dependencies that are derived from an impossible list would only repeat its anomaly.
        if not found:
            orders[key] = longest.values
            committed.update(writes[key][value].transaction.id for value in longest.values)

    graph = Graph()
    for key, order in orders.items():
        _add_dependencies(graph, key, [writes[key][value].transaction.id for value in order], views[key])
        unread = [(value, writes[key][value].transaction) for value in sorted(writes[key].keys() - set(order))]
        latest = max((view.transaction for view in views[key]), key=lambda reader: reader.start)
        for value, writer in unread:
            if writer.outcome is Outcome.COMMITTED and writer.end < latest.start:
                explanation = f"T{writer.id} appended {value} to key {key}, and the later T{latest.id} does not see it"
                anomalies.append(Anomaly("lost append", explanation, [writer, latest]))
            elif writer.id in committed:
                graph.add(latest.id, writer.id, f"rw on key {key}")

    intervals: dict[int, tuple[float, float]] = {}
    for each in transactions:
        may_commit_late = each.outcome is Outcome.UNKNOWN and each.id in committed
        intervals[each.id] = (each.start, NEVER if may_commit_late else each.end)
    graph.add_real_time(intervals)
    return [*anomalies, *graph.cycles({each.id: each for each in transactions})]


def _collect(
    transaction: Transaction[Steps], writes: defaultdict[int, dict[int, Write]], views: defaultdict[int, list[View]]
) -> Iterator[Anomaly]:
    """Adds the writes and views of a transaction, and checks that it reads its own appends."""
    appended: defaultdict[int, list[int]] = defaultdict(list)
    for step in transaction.operation:
        own = appended[step.key]
        if isinstance(step, Append):
            if own:
                writes[step.key][own[-1]].is_last = False
            writes[step.key][step.value] = Write(transaction, own[-1] if own else None)
            own.append(step.value)
        elif step.lists is not None:
            values = step.lists[0] if step.lists else []
            foreign = len(values) - len(own)
            if len(step.lists) > 1:
                yield Anomaly("doubled list", f"key {step.key} has the lists {step.lists}", [transaction])
            elif foreign < 0 or values[foreign:] != own:
                yield Anomaly("own writes", f"key {step.key} is {values}, which does not end in {own}", [transaction])
            else:
                views[step.key].append(View(transaction, values[:foreign]))


def _check_order(key: int, longest: View, writes: dict[int, Write]) -> Iterator[Anomaly]:
    reader = longest.transaction
    seen: set[int] = set()
    previous = None
    for value in longest.values:
        write = writes.get(value)
        subject = f"T{reader.id} reads {value} in key {key}"
        if write is None:
            yield Anomaly("unwritten value", f"{subject}, but no transaction appended it", [reader])
        elif value in seen:
            yield Anomaly("doubled append", f"{subject} twice", [write.transaction, reader])
        elif write.transaction.outcome is Outcome.ABORTED:
            yield Anomaly("aborted read", f"{subject}, but its writer aborted", [write.transaction, reader])
        elif write.previous not in (None, previous):
            yield Anomaly("torn appends", f"{subject}, but not right after {write.previous}", [write.transaction, reader])
        seen.add(value)
        previous = value


def _check_views(key: int, views: list[View], longest: View, writes: dict[int, Write]) -> Iterator[Anomaly]:
    for view in views:
        reader = view.transaction
        last = writes.get(view.values[-1]) if view.values else None
        if view.values != longest.values[: len(view.values)]:
            explanation = f"key {key} is read as {view.values} and as {longest.values}"
            yield Anomaly("incompatible orders", explanation, [reader, longest.transaction])
        elif last is not None and last.transaction is reader:
            yield Anomaly("own writes", f"key {key} has {view.values[-1]} before it is appended", [reader])
        elif last is not None and not last.is_last:
            explanation = f"T{reader.id} sees only some appends of T{last.transaction.id} to key {key}"
            yield Anomaly("intermediate read", explanation, [last.transaction, reader])


def _add_dependencies(graph: Graph, key: int, writers: list[int], views: list[View]) -> None:
    for earlier, later in zip(writers, writers[1:]):
        graph.add(earlier, later, f"ww on key {key}")
    for view in views:
        length = len(view.values)
        if length > 0:
            graph.add(writers[length - 1], view.transaction.id, f"wr on key {key}")
        if length < len(writers):
            graph.add(view.transaction.id, writers[length], f"rw on key {key}")
