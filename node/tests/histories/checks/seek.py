"""Checks that a search by an index finds exactly the rows that a scan in the same transaction finds."""

from collections import Counter
from dataclasses import dataclass, field

from history import Anomaly, Transaction

# A row holds the id of an entity, its indexed value, and the transaction that wrote it last.
Row = list[int | None]


@dataclass
class Change:
    action: str
    shelf: int
    value: int | None


@dataclass
class Search:
    """Looks for the values from `low` to `high`, both included, in the property that an index covers."""

    index: str
    low: int
    high: int
    # The transaction makes this change before it searches.
    change: Change | None = None
    # Whether the plan of the search used an index. It is None unless the statements were profiled.
    used_index: bool | None = None
    scan_used_index: bool = False
    found: list[Row] | None = None
    scanned: list[Row] | None = field(default=None, repr=False)


Operation = Change | Search


def check(transactions: list[Transaction[Operation]]) -> list[Anomaly]:
    by_id = {each.id: each for each in transactions}
    anomalies: list[Anomaly] = []
    for reader in transactions:
        search = reader.operation
        if not isinstance(search, Search) or search.found is None or search.scanned is None:
            continue
        if search.scan_used_index:
            anomalies.append(Anomaly("same plan", "the scan used an index, so the comparison proves nothing", [reader]))
        expected = Counter(tuple(row) for row in search.scanned if row[1] is not None and search.low <= row[1] <= search.high)
        found = Counter(tuple(row) for row in search.found)
        if found != expected:
            missing = list((expected - found).elements())
            surplus = list((found - expected).elements())
            writers = {row[2] for row in missing + surplus}
            explanation = f"the search of T{reader.id} misses the rows {missing} and has the surplus rows {surplus}"
            culprits = [by_id[writer] for writer in sorted(by_id.keys() & writers)]
            anomalies.append(Anomaly("seek differs from scan", explanation, [reader, *culprits]))
    return anomalies
