"""Keeps a follower and an archive of the cluster under test, and compares both with it at the end.

A migration drops and creates a constraint and an index in a fixed cycle, and breaks the constraint while it is absent. After each
change it writes the number of its step. The data of a copy therefore say which rules that copy must have.
"""

import subprocess
import threading
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any

from cluster import Cluster
from history import Anomaly, History
from schema import Schema
from waiting import Failure, until

KINDS = ["migration step", "kill of the follower", "kill of a carrier", "split of the follower", "recovery", "promotion"]
MAX_STEP_INTERVAL_S = 2.0
RECOVERIES = 2
FIRST_PARTITIONS = 2
MAX_FOLLOWER_PARTITIONS = 16
NODES = "MATCH (n) RETURN id(n) AS id, cid(n) AS cid ORDER BY id"
RELATIONSHIPS = "MATCH ()-[r]->() RETURN id(r) AS id, cid(r) AS cid ORDER BY id"
LAST_STEP = "MATCH (s:MigrationStep) RETURN max(s.number) AS number"
RULES = "SHOW INDEXES YIELD name WHERE name STARTS WITH 'migrated' RETURN name ORDER BY name"
# The first step lies before the backup.
STEP_TIMESTAMPS = """
    CALL db.cdc.earliest() YIELD id AS start
    CALL db.cdc.query(start, [{select: 'n', labels: ['MigrationStep']}]) YIELD txId, event
    WITH txId, event.state.after.properties.number AS number WHERE number > 0
    RETURN txId, number"""
DUPLICATE = "CREATE (:Migrated {mail: 'first'})"


@dataclass(frozen=True)
class Step:
    """Both statements can be repeated."""

    change: str
    write: str
    rules_afterwards: list[str]


CYCLE = [
    Step(
        "CREATE CONSTRAINT migrated_mail IF NOT EXISTS FOR (n:Migrated) REQUIRE n.mail IS UNIQUE",
        "MERGE (:Migrated {mail: 'first'})",
        ["migrated_mail"],
    ),
    Step(
        "CREATE FULLTEXT INDEX migrated_words IF NOT EXISTS FOR (n:Migrated) ON EACH [n.mail]",
        "",
        ["migrated_mail", "migrated_words"],
    ),
    Step("DROP CONSTRAINT migrated_mail IF EXISTS", "MERGE (:Migrated:Twin {mail: 'first'})", ["migrated_words"]),
    Step("DROP INDEX migrated_words IF EXISTS", "OPTIONAL MATCH (twin:Twin) DELETE twin", []),
]


def step_of(number: int) -> Step:
    return CYCLE[number % len(CYCLE)]


def rows_of(cluster: Cluster, *arguments: str) -> list[dict[str, Any]]:
    """Repeats a command until it succeeds."""

    def attempt() -> list[list[dict[str, Any]]]:
        succeeded, rows = cluster.command(*arguments)
        return [rows] if succeeded else []

    try:
        return until(f"kotoba {' '.join(arguments)}", attempt)[0]
    except Failure as failure:
        raise Failure(f"{failure}: {cluster.last_command_error}") from None


class Copies(ExitStack):
    """Leaving the `with` block ends the copies and their carriers, which are `follow run` and `backup archive`."""

    def __init__(self, source: Cluster, folder: Path, schema: Schema, history: History, random: Random) -> None:
        super().__init__()
        self._source = source
        self._folder = folder
        self._store = str(folder / "store")
        self._schema = schema
        self._history = history
        self._random = random
        self._is_promoted = False
        self._follower_partitions = FIRST_PARTITIONS
        self._copies: list[Cluster] = []
        self._carriers: dict[str, subprocess.Popen[bytes]] = {}

    def start(self) -> None:
        rows_of(self._source, "changes", "enable")
        self._take_step(0)
        rows_of(self._source, "backup", "create", self._store)
        self._follower = self._restore("follower", "--follower")
        self.callback(self._kill_carriers)
        self._start_carriers()

    def migrate_until(self, stop: threading.Event) -> None:
        number = 0
        while not stop.wait(self._random.uniform(0, MAX_STEP_INTERVAL_S)):
            number += 1
            self._take_step(number)

    def _take_step(self, number: int) -> None:
        step = step_of(number)
        self._history.note_fault("migration step", str(number))
        self._schema.execute([step.change, f"{step.write} MERGE (:MigrationStep {{number: {number}}})"])

    def disturb(self) -> None:
        """Comes between two faults of the source. A carrier that is killed stays away until the next call, so it lags."""
        self._start_carriers()
        follower = self._follower
        if self._random.random() < 0.2 and self._follower_partitions < MAX_FOLLOWER_PARTITIONS:
            self._follower_partitions *= 2
            self._history.note_fault("split of the follower", str(self._follower_partitions))
            rows_of(follower, "scale", "--partitions", str(self._follower_partitions))
        if self._random.random() < 0.3:
            self._history.note_fault("kill of the follower", follower.members[0].name)
            follower.members[0].require_no_exit()
            follower.members[0].kill()
            follower.members[0].start()
        if self._random.random() < 0.5:
            name = self._random.choice(sorted(self._carriers))
            self._history.note_fault("kill of a carrier", name)
            self._kill_carrier(name)

    def fail_over(self) -> None:
        """Promotes the follower at whatever position it has reached."""
        self._promote("--failover", "--yes")

    def check(self) -> None:
        """Recovers clusters to random steps of the migration, and switches over unless there was a failover."""
        # The members that a running carrier knows may all have been drained.
        self._kill_carriers()
        self._start_carriers()
        steps = rows_of(self._source, "query", STEP_TIMESTAMPS)
        for step in self._random.sample(steps, min(RECOVERIES, len(steps))):
            # The rules of a step are in force before its write.
            timestamp = step["txId"] - self._random.randrange(2)
            self._history.note_fault("recovery", str(timestamp))
            recovered = self._restore(f"recovery{timestamp}", "--to", str(timestamp))
            self._compare(recovered, timestamp, [step["number"]])
            recovered.members[0].kill()
        if not self._is_promoted:
            self._promote("--source", self._source.addresses())
        self._history.anomalies += [Anomaly("panic", line, []) for copy in self._copies for line in copy.panics()]

    def _promote(self, *flags: str) -> None:
        self._history.note_fault("promotion", flags[0])
        [promoted] = rows_of(self._follower, "follow", "promote", *flags)
        self._is_promoted = True
        [last] = rows_of(self._follower, "query", LAST_STEP)
        # A failover can fall between the next step's change of the schema and its write.
        steps = [last["number"], last["number"] + 1] if "--failover" in flags else [last["number"]]
        self._compare(self._follower, promoted["timestamp"], steps)

    def _compare(self, copy: Cluster, timestamp: int, possible_steps: list[int]) -> None:
        def report(difference: str) -> None:
            self._history.anomalies.append(Anomaly("wrong copy", f"at timestamp {timestamp}, {difference}", []))

        rules = [row["name"] for row in rows_of(copy, "query", RULES)]
        if rules not in [step_of(number).rules_afterwards for number in possible_steps]:
            report(f"the rules {rules} are not those of the steps {possible_steps}")
        if "migrated_mail" in rules and copy.succeeds("query", DUPLICATE):
            report("the constraint is listed, but a duplicate was accepted")
        for statement in [NODES, RELATIONSHIPS]:
            if rows_of(copy, "query", statement) != rows_of(self._source, "query", "--as-of", str(timestamp), statement):
                report(f"the source has other rows for {statement}")
        rows_of(copy, "query", "CALL db.awaitIndexes(50)")
        rows_of(copy, "index", "check")

    def _restore(self, name: str, *flags: str) -> Cluster:
        copy = self.enter_context(Cluster(self._source.binary, self._folder / name, self._source.network))
        self._copies.append(copy)
        member = copy.start_member(peers=[], host=f"{copy.network}.{200 + len(self._copies)}")
        rows_of(copy, "bootstrap", member.peer_address, "--cluster-id", name, "--partitions", str(FIRST_PARTITIONS))
        copy.wait_until_healthy()
        rows_of(copy, "restore", self._store, *flags)
        return copy

    def _start_carriers(self) -> None:
        if "archive" not in self._carriers:
            self._carriers["archive"] = self._source.start_command("backup", "archive", self._store, "--interval-s", "2")
        if "follow" not in self._carriers and not self._is_promoted:
            self._carriers["follow"] = self._follower.start_command("follow", "run", "--source", self._source.addresses())
        for name, carrier in self._carriers.items():
            if carrier.poll() not in (None, 0):
                raise Failure(f"the carrier {name} has failed; see the files commands.log")

    def _kill_carrier(self, name: str) -> None:
        carrier = self._carriers.pop(name)
        carrier.kill()
        carrier.wait()

    def _kill_carriers(self) -> None:
        for name in list(self._carriers):
            self._kill_carrier(name)
