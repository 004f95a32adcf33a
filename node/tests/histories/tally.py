"""Counts what a run has exercised. A run in which a kind of transaction or fault hardly occurred proves nothing."""

from collections import Counter

import schema
from history import History, Outcome
from trial import new_workloads

# Every kind of transaction must make up at least this share of the committed ones.
MIN_SHARE = 0.002


class Tally:
    def __init__(self) -> None:
        self.committed = 0
        self._clusters = 0
        self._workloads = {workload.name: workload for workload in new_workloads()}
        self._transactions: Counter[str] = Counter()
        self._faults: Counter[str] = Counter()
        self._errors: Counter[str] = Counter()

    def add(self, history: History) -> None:
        self.committed += history.committed
        self._clusters += 1
        self._faults += history.fault_counts()
        for each in history.transactions():
            if each.outcome is Outcome.COMMITTED:
                self._transactions[f"{each.workload}: {self._workloads[each.workload].kind_of(each)}"] += 1
                self._transactions[f"{each.workload}: {'explicit' if each.explicit else 'auto-commit'}"] += 1
            else:
                self._errors[f"{each.outcome.value}: {each.error_code}"] += 1

    def gaps(self, fault_kinds: list[str]) -> list[str]:
        kinds = [f"{name}: {kind}" for name, each in self._workloads.items() for kind in [*each.kinds, "explicit", "auto-commit"]]
        rare = [kind for kind in kinds if self._transactions[kind] <= MIN_SHARE * self.committed]
        return rare + [kind for kind in fault_kinds + schema.KINDS if self._faults[kind] < self._clusters / 2]

    def __str__(self) -> str:
        lines: list[str] = []
        for title, counts in [("Committed", self._transactions), ("Not committed", self._errors), ("Faults", self._faults)]:
            lines += [title, *(f"{count:>9}  {name}" for name, count in sorted(counts.items()))]
        return "\n".join(lines)
