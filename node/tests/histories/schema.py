"""Sets up the workloads, drops and creates indexes while they run, and compares the indexes with the graph."""

import threading
from random import Random

from client import Client
from cluster import Cluster, Member
from history import Anomaly, History
from waiting import until
from workloads.seek import INDEXES

KINDS = ["index drop", "index creation"]
MAX_ONLINE_S = 6.0
MAX_ABSENT_S = 1.0


class Schema:
    def __init__(self, cluster: Cluster, history: History, random: Random) -> None:
        self._cluster = cluster
        self._history = history
        self._random = random

    def execute(self, statements: list[str]) -> None:
        """Repeats each statement through random members until it succeeds."""
        for text in statements:
            until(f"the statement {text}", lambda: self._try(text))

    def create(self, statements: list[str]) -> None:
        """Runs the statements, and waits until all indexes are online."""
        self.execute([*statements, "CALL db.awaitIndexes(20)"])

    def _try(self, text: str) -> bool:
        member = self._random.choice(self._cluster.members)
        with Client(self._history, member.name, member.bolt_uri) as client:
            return client.administer(text) is not None

    def change_until(self, stop: threading.Event) -> None:
        """Drops and creates one index after another. All of them are online when this returns."""
        while not stop.wait(self._random.uniform(0, MAX_ONLINE_S)):
            name = self._random.choice(list(INDEXES))
            # The drop would destroy the evidence of a wrong entry.
            self.check_indexes()
            self._history.note_fault("index drop", name)
            self.execute([INDEXES[name].drop])
            stop.wait(self._random.uniform(0, MAX_ABSENT_S))
            self._history.note_fault("index creation", name)
            self.create([INDEXES[name].create])

    def check_indexes(self, through: Member | None = None) -> None:
        def is_checked() -> bool:
            succeeded, rows = self._cluster.command("index", "check", through=through)
            wrong = [row for row in rows if row.get("missing") or row.get("surplus")]
            if wrong:
                explanation = f"at {self._history.now():.4f} s, `kotoba index check` reports {wrong}"
                self._history.anomalies.append(Anomaly("wrong index entries", explanation, []))
            return bool(wrong) or (succeeded and bool(rows))

        until("a result of `kotoba index check`", is_checked)
