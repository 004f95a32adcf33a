"""Creates and deletes spokes and their relationships to fixed hubs, and compares the counts with a scan.

The scan follows each relationship from its spoke, and a degree is counted at the hub. The two ends of a relationship
usually lie in different partitions, so the degrees also show whether both were written together.
"""

from collections import Counter
from random import Random
from typing import Any

from checks import counts
from checks.counts import Census, Change, Operation
from client import Client, Statements
from history import Outcome, Transaction

HUBS = 4
SPOKES = 20
BOTH = "MATCH (h:Hub {hub: $hub}) MERGE (s:Spoke {spoke: $spoke})"
CHANGES = {
    "link from hub": f"{BOTH} MERGE (h)-[:OWNS]->(s)",
    "link to hub": f"{BOTH} MERGE (s)-[:USES]->(h)",
    "unlink": "MATCH (:Spoke {spoke: $spoke})-[r]-(:Hub {hub: $hub}) DELETE r",
    "add label": "MERGE (s:Spoke {spoke: $spoke}) SET s:Marked",
    "remove label": "MATCH (s:Spoke {spoke: $spoke}) REMOVE s:Marked",
    "delete": "MATCH (s:Spoke {spoke: $spoke}) DETACH DELETE s",
}
ACTIONS = [*CHANGES, "link from hub", "link to hub"]
KEPT_COUNTS = {
    "Spoke": "MATCH (n:Spoke) RETURN count(n) AS Spoke",
    "Marked": "MATCH (n:Marked) RETURN count(n) AS Marked",
    "OWNS": "MATCH ()-[r:OWNS]->() RETURN count(r) AS OWNS",
    "USES": "MATCH ()-[r:USES]->() RETURN count(r) AS USES",
}
DEGREES = "MATCH (h:Hub) RETURN collect([h.hub, COUNT { (h)-[:OWNS]->() }, COUNT { (h)<-[:USES]-() }]) AS degrees"
SCAN = """MATCH (s:Spoke)
    RETURN collect([labels(s), [(s)<-[:OWNS]-(h) | h.hub], [(s)-[:USES]->(h) | h.hub]]) AS spokes"""


class Counts:
    name = "counts"
    setup = [
        "CREATE CONSTRAINT hub IF NOT EXISTS FOR (h:Hub) REQUIRE h.hub IS UNIQUE",
        "CREATE CONSTRAINT spoke IF NOT EXISTS FOR (s:Spoke) REQUIRE s.spoke IS UNIQUE",
        f"UNWIND range(0, {HUBS - 1}) AS hub MERGE (:Hub {{hub: hub}})",
    ]
    kinds = ["change", "census", "census with proven kept counts"]
    check = staticmethod(counts.check)

    def transact(self, client: Client, random: Random) -> Transaction[Operation]:
        explicit = random.random() < 0.5
        change = Change(random.choice(ACTIONS), random.randrange(SPOKES), random.randrange(HUBS))
        if random.random() < 0.6:
            return client.attempt(self.name, change, explicit, lambda statements: _change(statements, change))
        # A count after a write scans the whole graph, so it is rare.
        census = Census(change if random.random() < 0.05 else None)
        profile = explicit and census.change is None and random.random() < 0.5
        return client.attempt(self.name, census, explicit, lambda statements: _count(statements, census, profile))

    def read_all(self, client: Client) -> bool:
        """Compares the counts of this workload, and then those of every label and type in the graph."""
        census = Census()
        whole = Census()
        attempts = [
            client.attempt(self.name, census, True, lambda statements: _count(statements, census, True)),
            client.attempt(self.name, whole, True, lambda statements: _count_whole_graph(statements, whole)),
        ]
        return all(each.outcome is Outcome.COMMITTED for each in attempts)

    def kind_of(self, transaction: Transaction[Operation]) -> str:
        if isinstance(transaction.operation, Change):
            return "change"
        return "census with proven kept counts" if transaction.operation.used_kept_counts else "census"


def _change(statements: Statements, change: Change) -> None:
    statements.run(CHANGES[change.action], spoke=change.spoke, hub=change.hub)


def _count(statements: Statements, census: Census, profile: bool) -> None:
    texts = [*KEPT_COUNTS.values(), DEGREES, SCAN]
    row: dict[str, Any]
    if profile:
        answers = [statements.run(f"PROFILE {text}") for text in texts]
        is_kept = [any("CountStore" in operator for operator in answer.operators) for answer in answers]
        census.used_kept_counts = all(is_kept[: len(KEPT_COUNTS)]) and not is_kept[-1]
        row = {name: value for answer in answers for name, value in answer.row.items()}
    elif census.change is not None:
        change = census.change
        row = statements.run_all([CHANGES[change.action], *texts], spoke=change.spoke, hub=change.hub)
    else:
        row = statements.run_all(texts)

    counted = {name: row[name] for name in KEPT_COUNTS}
    for hub, owns, uses in row["degrees"]:
        counted[f"OWNS at hub {hub}"] = owns
        counted[f"USES at hub {hub}"] = uses
    scanned: Counter[str] = Counter()
    for labels, owners, used in row["spokes"]:
        scanned.update(labels)
        for name, hubs in [("OWNS", owners), ("USES", used)]:
            scanned[name] += len(hubs)
            scanned.update(f"{name} at hub {hub}" for hub in hubs)
    census.counted = counted
    census.scanned = dict(scanned)


def _count_whole_graph(statements: Statements, census: Census) -> None:
    row = statements.run_all(
        [
            "MATCH (n) RETURN count(n) AS nodes",
            "CALL kotoba.labelCounts() YIELD label, count RETURN collect([label, count]) AS labels",
            "CALL kotoba.relationshipCounts() YIELD type, count RETURN collect([type, count]) AS types",
            "MATCH (n) RETURN collect(labels(n) + [(n)-[r]->() | type(r)]) AS names",
        ]
    )
    census.counted = dict(row["labels"] + row["types"], nodes=row["nodes"])
    census.scanned = dict(Counter(name for names in row["names"] for name in names), nodes=len(row["names"]))
