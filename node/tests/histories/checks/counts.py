"""Checks that the counts of labels, relationship types and degrees agree with a scan in the same transaction."""

from collections import deque
from dataclasses import dataclass, field

from history import Anomaly, Outcome, Transaction

# A count does not say which write it has missed, so a report names this many of the preceding writers.
SUSPECTS = 4


@dataclass
class Change:
    action: str
    spoke: int
    hub: int


@dataclass
class Census:
    # The transaction makes this change before it counts.
    change: Change | None = None
    # Whether the plans of the counts, and not the plan of the scan, used kept counts. It is None without a profile.
    used_kept_counts: bool | None = None
    # Both map the name of a count to its value. A missing name stands for zero.
    counted: dict[str, int] | None = field(default=None, repr=False)
    scanned: dict[str, int] | None = field(default=None, repr=False)


Operation = Change | Census


def check(transactions: list[Transaction[Operation]]) -> list[Anomaly]:
    anomalies: list[Anomaly] = []
    writers: deque[Transaction[Operation]] = deque(maxlen=SUSPECTS)
    for each in transactions:
        census = each.operation
        if isinstance(census, Change):
            if each.outcome is not Outcome.ABORTED:
                writers.append(each)
        elif census.counted is not None and census.scanned is not None:
            differences = [
                f"{name} is counted as {census.counted.get(name, 0)} and scanned as {census.scanned.get(name, 0)}"
                for name in sorted(census.counted.keys() | census.scanned.keys())
                if census.counted.get(name, 0) != census.scanned.get(name, 0)
            ]
            if differences:
                explanation = f"in T{each.id}, {'; '.join(differences)}; these writers began last before it"
                anomalies.append(Anomaly("count differs from scan", explanation, [each, *writers]))
    return anomalies
