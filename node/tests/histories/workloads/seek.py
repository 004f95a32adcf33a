"""Changes indexed values, and compares a search by an index with a scan.

The `Shelf` nodes stay. Each of them may also have the label `Item`, and one outgoing `TAG` relationship.
"""

from dataclasses import dataclass
from random import Random
from typing import Any

from checks import seek
from checks.seek import Change, Operation, Search
from client import Client, Statements
from history import Outcome, Transaction

# The ids of the shelves and the values both lie below this number.
SHELVES = 24


@dataclass(frozen=True)
class Index:
    create: str
    drop: str
    # The search starts with this pattern, and tests this property of `x`.
    pattern: str
    property: str
    # This pattern finds the same entities by a scan.
    scan_pattern: str


# These indexes are created and dropped while the clients run.
INDEXES = {
    "item_value": Index(
        "CREATE INDEX item_value IF NOT EXISTS FOR (x:Item) ON (x.value)",
        "DROP INDEX item_value IF EXISTS",
        "(x:Item)",
        "value",
        "(x:Item)",
    ),
    "item_code": Index(
        "CREATE CONSTRAINT item_code IF NOT EXISTS FOR (x:Item) REQUIRE x.code IS UNIQUE",
        "DROP CONSTRAINT item_code IF EXISTS",
        "(x:Item)",
        "code",
        "(x:Item)",
    ),
    "tag_value": Index(
        "CREATE INDEX tag_value IF NOT EXISTS FOR ()-[x:TAG]-() ON (x.value)",
        "DROP INDEX tag_value IF EXISTS",
        "()-[x:TAG]->()",
        "value",
        "(:Shelf)-[x:TAG]->()",
    ),
}
SHELF = "MATCH (s:Shelf {shelf: $shelf})"
CHANGES = {
    "set value": f"{SHELF} SET s:Item, s.value = $value, s.code = $shelf, s.writer = $id",
    "remove code": f"{SHELF} SET s.code = null, s.writer = $id",
    "add label": f"{SHELF} SET s:Item, s.writer = $id",
    "remove label": f"{SHELF} REMOVE s:Item SET s.writer = $id",
    "set tag": f"""{SHELF} MATCH (next:Shelf {{shelf: ($shelf + 1) % {SHELVES}}})
        MERGE (s)-[t:TAG]->(next) SET t.shelf = $shelf, t.value = $value, t.writer = $id""",
    "delete tag": f"{SHELF}-[t:TAG]->() DELETE t",
}
ACTIONS = [*CHANGES, "set value", "set value", "set tag", "set tag"]


class Seeks:
    name = "seek"
    setup = [
        "CREATE CONSTRAINT shelf IF NOT EXISTS FOR (s:Shelf) REQUIRE s.shelf IS UNIQUE",
        *(index.create for index in INDEXES.values()),
        f"UNWIND range(0, {SHELVES - 1}) AS shelf MERGE (:Shelf {{shelf: shelf}})",
    ]
    kinds = ["change", "search", "search with a proven index plan"]
    check = staticmethod(seek.check)

    def transact(self, client: Client, random: Random) -> Transaction[Operation]:
        explicit = random.random() < 0.5
        value = random.randrange(SHELVES) if random.random() < 0.9 else None
        change = Change(random.choice(ACTIONS), random.randrange(SHELVES), value)
        if random.random() < 0.5:
            return client.attempt(self.name, change, explicit, lambda statements: _change(statements, change))
        low = random.randrange(SHELVES)
        search = Search(random.choice(list(INDEXES)), low, low + random.choice([0, 3, SHELVES]))
        if random.random() < 0.2:
            search.change = change
        profile = explicit and random.random() < 0.6
        return client.attempt(self.name, search, explicit, lambda statements: _search(statements, search, profile))

    def read_all(self, client: Client) -> bool:
        """The indexes are online when this runs, so it succeeds only if the member's plans use them."""
        for index in INDEXES:
            search = Search(index, 0, SHELVES)
            transaction = client.attempt(self.name, search, True, lambda statements: _search(statements, search, True))
            if transaction.outcome is not Outcome.COMMITTED or not search.used_index:
                return False
        return True

    def kind_of(self, transaction: Transaction[Operation]) -> str:
        if isinstance(transaction.operation, Change):
            return "change"
        return "search with a proven index plan" if transaction.operation.used_index else "search"


def _change(statements: Statements, change: Change) -> None:
    statements.run(CHANGES[change.action], shelf=change.shelf, value=change.value)


def _search(statements: Statements, search: Search, profile: bool) -> None:
    index = INDEXES[search.index]
    value = f"x.{index.property}"
    rows = f"collect([x.shelf, {value}, x.writer])"
    condition = f"{value} = $low" if search.low == search.high else f"{value} >= $low AND {value} <= $high"
    seek_text = f"MATCH {index.pattern} WHERE {condition} RETURN {rows} AS found"
    # The scan has no condition that an index could serve. The checker filters its rows.
    scan_text = f"MATCH {index.scan_pattern} RETURN {rows} AS scanned"
    parameters: dict[str, Any] = {"low": search.low, "high": search.high}
    changes: list[str] = []
    if search.change is not None:
        changes.append(CHANGES[search.change.action])
        parameters.update(shelf=search.change.shelf, value=search.change.value)
    if profile:
        statements.run_all(changes, **parameters)
        found = statements.run(f"PROFILE {seek_text}", **parameters)
        scanned = statements.run(f"PROFILE {scan_text}")
        search.used_index = any("Index" in operator for operator in found.operators)
        search.scan_used_index = any("Index" in operator for operator in scanned.operators)
        row = found.row | scanned.row
    else:
        row = statements.run_all([*changes, seek_text, scan_text], **parameters)
    search.found = row["found"]
    search.scanned = row["scanned"]
