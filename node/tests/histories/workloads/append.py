"""Reads lists and appends to them. The unique constraint spreads the lists over the partitions by their keys."""

import threading
from random import Random

from checks import append
from checks.append import Append, Read, Steps
from client import Client, Statements
from history import Outcome, Transaction

ACTIVE_KEYS = 10
# A key is replaced after this many attempted appends, so the size of a history is linear in its transactions.
APPENDS_PER_KEY = 24
MAX_STEPS = 4


class Lists:
    name = "append"
    setup = ["CREATE CONSTRAINT list_key IF NOT EXISTS FOR (l:List) REQUIRE l.key IS UNIQUE"]
    kinds = ["read-only", "write-only", "read-write"]
    check = staticmethod(append.check)

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._active = list(range(ACTIVE_KEYS))
        # The number of attempted appends to each key that was ever active.
        self._appends = [0] * ACTIVE_KEYS

    def transact(self, client: Client, random: Random) -> Transaction[Steps]:
        steps = [self._choose_step(random) for _ in range(random.randint(1, MAX_STEPS))]
        return client.attempt(self.name, steps, random.random() < 0.5, lambda statements: _run(statements, steps))

    def _choose_step(self, random: Random) -> Append | Read:
        position = random.randrange(ACTIVE_KEYS)
        with self._lock:
            key = self._active[position]
            if random.random() < 0.5:
                return Read(key)
            self._appends[key] += 1
            if self._appends[key] == APPENDS_PER_KEY:
                self._active[position] = len(self._appends)
                self._appends.append(0)
            return Append(key, self._appends[key])

    def read_all(self, client: Client) -> bool:
        reads = [Read(key) for key in range(len(self._appends))]

        def scan(statements: Statements) -> None:
            lists: dict[int, list[list[int]]] = {read.key: [] for read in reads}
            for key, values in statements.run("MATCH (l:List) RETURN collect([l.key, l.values]) AS rows").row["rows"]:
                lists[key].append(values)
            for read in reads:
                read.lists = lists[read.key]

        return client.attempt(self.name, reads, False, scan).outcome is Outcome.COMMITTED

    def kind_of(self, transaction: Transaction[Steps]) -> str:
        reads = [isinstance(step, Read) for step in transaction.operation]
        if all(reads):
            return "read-only"
        return "read-write" if any(reads) else "write-only"


def _run(statements: Statements, steps: Steps) -> None:
    texts: list[str] = []
    parameters: dict[str, int] = {}
    for number, step in enumerate(steps):
        parameters[f"key{number}"] = step.key
        if isinstance(step, Append):
            parameters[f"value{number}"] = step.value
            texts.append(f"MERGE (l:List {{key: $key{number}}}) SET l.values = coalesce(l.values, []) + $value{number}")
        else:
            texts.append(f"MATCH (l:List {{key: $key{number}}}) RETURN collect(l.values) AS read{number}")
    row = statements.run_all(texts, **parameters)
    for number, step in enumerate(steps):
        if isinstance(step, Read):
            step.lists = row[f"read{number}"]
