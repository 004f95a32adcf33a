"""Plants faults in the clients of a real cluster, and requires that the checkers report them.

The unit tests show that a checker rejects a wrong history. This shows that the workloads record enough to produce one.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from random import Random
from typing import Any

import neo4j

from client import Answer, Body, Client, Statements
from cluster import FIRST_MEMBERS, Cluster
from history import Anomaly, History, Outcome, Transaction
from load import Load, read_through_every_member
from options import Options
from schema import Schema
from waiting import Failure, until
from workloads import Workload
from workloads.append import Lists
from workloads.bank import Bank
from workloads.counts import Counts
from workloads.seek import Seeks
from workloads.unique import Claims

CLIENTS = 6
COMMITS_BETWEEN_CHECKS = 100


class Splitting(Client):
    """Commits each statement of an explicit transaction separately."""

    def _transact(self, transaction: Transaction[Any], body: Body) -> Outcome:
        body(Statements(transaction, self._auto_commit))
        return Outcome.COMMITTED


class Stale(Client):
    """Answers a read from memory if it has sent the same read before."""

    def __init__(self, history: History, member: str, uri: str) -> None:
        super().__init__(history, member, uri)
        self._answers: dict[str, Answer] = {}

    def _auto_commit(self, text: str, parameters: dict[str, Any]) -> Answer:
        if any(word in text for word in ["MERGE", "CREATE", "DELETE"]):
            return super()._auto_commit(text, parameters)
        question = f"{text} {parameters | {'id': None}}"
        if question not in self._answers:
            self._answers[question] = super()._auto_commit(text, parameters)
        return self._answers[question]


class Forgetting(Client):
    """Rolls an explicit transaction back, and reports a commit."""

    def _commit(self, opened: neo4j.Transaction) -> Outcome:
        opened.rollback()
        return Outcome.COMMITTED


class Denying(Client):
    """Commits an explicit transaction, and reports an abort."""

    def _commit(self, opened: neo4j.Transaction) -> Outcome:
        super()._commit(opened)
        return Outcome.ABORTED


class Repeating(Client):
    """Sends an auto-commit statement twice, as a retry after a lost answer would."""

    def _auto_commit(self, text: str, parameters: dict[str, Any]) -> Answer:
        answer = super()._auto_commit(text, parameters)
        super()._auto_commit(text, parameters)
        return answer


@dataclass
class Plant:
    description: str
    workload: Callable[[], Workload]
    client: type[Client]
    expected_kind: str
    statements: list[str] = field(default_factory=list)


PLANTS = [
    Plant("split transactions", Lists, Splitting, "cycle"),
    Plant("stale reads", Lists, Stale, "cycle"),
    Plant("forgotten commits", Lists, Forgetting, "lost append"),
    Plant("denied commits", Lists, Denying, "aborted read"),
    Plant("repeated statements", Lists, Repeating, "doubled append"),
    Plant("split transactions", Bank, Splitting, "wrong total"),
    Plant("forgotten commits", Bank, Forgetting, "lost transfer"),
    Plant("forgotten commits", Claims, Forgetting, "lost holder"),
    Plant("a dropped constraint", Claims, Client, "two holders", ["DROP CONSTRAINT claim_key IF EXISTS"]),
    Plant("split transactions", Seeks, Splitting, "seek differs from scan"),
    Plant("split transactions", Counts, Splitting, "count differs from scan"),
]


def run(options: Options, folder: Path) -> None:
    """Raises `Failure` if a checker misses its fault."""
    random = Random(options.seed)
    with Cluster(options.binary, folder, options.network) as cluster:
        for _ in range(FIRST_MEMBERS):
            cluster.start_member(peers=[])
        until("the bootstrap", lambda: cluster.bootstrap(partitions=4))
        cluster.wait_until_healthy()
        for plant in PLANTS:
            history = History()
            try:
                anomaly = _provoke(plant, cluster, history, random)
            except Failure:
                history.save(folder)
                raise
            print(f"planted {plant.description}, and found {anomaly.kind}: {anomaly.explanation[:150]}")


def _provoke(plant: Plant, cluster: Cluster, history: History, random: Random) -> Anomaly:
    workload = plant.workload()
    Schema(cluster, history, random).create(["MATCH (n) DETACH DELETE n", *workload.setup, *plant.statements])

    def run_and_check() -> Anomaly | None:
        goal = history.committed + COMMITS_BETWEEN_CHECKS
        with Load(cluster, history) as load:
            load.start_clients(CLIENTS, [workload], random, plant.client)
            until("commits", lambda: history.committed >= goal or bool(history.anomalies))
        if history.anomalies:
            raise Failure(f"with {plant.description} in the workload {workload.name}: {history.anomalies[0]}")
        read_through_every_member(cluster, history, [workload])
        anomalies = workload.check(history.transactions())
        return next((each for each in anomalies if each.kind == plant.expected_kind), None)

    return until(f"the checker of {workload.name} to notice {plant.description}", run_and_check)
