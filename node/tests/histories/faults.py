"""Kills, pauses, adds and drains members, and splits and merges partitions. Every fault returns with all members running again."""

import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from random import Random

from cluster import FIRST_MEMBERS, Cluster, Member
from history import History
from waiting import until

KINDS = ["kill", "kill of all members", "pause", "lag", "join", "drain", "kill during the founding", "kill during a join"]
KINDS += ["split", "kill during a split", "merge", "kill during a merge"]
# The short outages end before an election, and the long ones after the member has been suspected.
OUTAGES_S = [0.0, 0.3, 1.5, 4.0]
PAUSES_S = [0.3, 1.5, 3.0, 6.0]
LAG_TURNS = 30
PARTITION_COUNTS = [1, 2, 3, 4, 8, 16]
MAX_PARTITIONS = 32


class Faults:
    def __init__(self, cluster: Cluster, history: History, random: Random) -> None:
        self._cluster = cluster
        self._history = history
        self._random = random

    def round(self) -> list[Callable[[], None]]:
        """Returns every kind of fault in a random order, in which the join precedes the drain."""
        faults = [self._kill, self._kill, self._kill_all, self._pause, self._pause, self._lag, self._join, self._drain]
        faults += [self._split, self._split, self._merge]
        self._random.shuffle(faults)
        first, second = sorted([faults.index(self._join), faults.index(self._drain)])
        faults[first] = self._join
        faults[second] = self._drain
        return faults

    def found(self) -> None:
        """Founds the cluster, and kills members between the moment they get an identity and the moment all serve."""
        cluster = self._cluster
        members = [cluster.start_member(peers=[]) for _ in range(FIRST_MEMBERS)]
        partitions = self._random.choice(PARTITION_COUNTS)
        victims = self._random.choices(members, k=self._random.randint(1, 3))
        with ThreadPoolExecutor(max_workers=1) as executor:
            founding = executor.submit(until, "the bootstrap", lambda: cluster.bootstrap(partitions))
            self._wait_for_identity(victims[0])
            for victim in victims:
                is_founded = all(member.is_ready() for member in members)
                self._restart("kill" if is_founded else "kill during the founding", [victim], OUTAGES_S[:3])
                time.sleep(self._random.uniform(0, 0.5))
            founding.result()
        cluster.wait_until_healthy()

    def outnumber_copies(self) -> None:
        """Adds two members, so that each member reads some partitions through its cache of remote partitions.

        The first one has the smallest cache that can be set, and so its journals hold only a few keys.
        """
        cluster = self._cluster
        for flags in (["--state-cache-mib", "1"], []):
            cluster.start_member(peers=cluster.members, flags=flags)
            cluster.wait_until_healthy()
        until("the end of the rebalance", lambda: cluster.succeeds("rebalance", "--wait"))

    def _kill(self) -> None:
        self._restart("kill", [self._choose_victim()], OUTAGES_S)

    def _kill_all(self) -> None:
        self._restart("kill of all members", self._cluster.members, OUTAGES_S[:1])

    def _pause(self) -> None:
        victim = self._choose_victim()
        self._history.note_fault("pause", victim.name)
        victim.set_paused(True)
        time.sleep(self._random.choice(PAUSES_S))
        victim.set_paused(False)
        self._history.note_fault("resume", victim.name)

    def _lag(self) -> None:
        """Lets a member run only in short turns. It serves its clients in each turn, while its followers are behind."""
        victim = self._random.choice(self._cluster.members)
        self._history.note_fault("lag", victim.name)
        for _ in range(LAG_TURNS):
            victim.set_paused(True)
            time.sleep(self._random.uniform(0.02, 0.2))
            victim.set_paused(False)
            time.sleep(self._random.uniform(0.005, 0.05))
        self._history.note_fault("resume", victim.name)

    def _join(self) -> None:
        """Kills the new member as soon as it has an identity, and any member while replicas move to the new one."""
        cluster = self._cluster
        joiner = cluster.start_member(peers=cluster.members)
        self._history.note_fault("join", joiner.name)
        self._wait_for_identity(joiner)
        time.sleep(self._random.choice([0.0, 0.02, 0.1]))
        self._restart("kill during a join", [joiner], OUTAGES_S[:3])
        cluster.wait_until_healthy()
        until("the start of a rebalance", lambda: cluster.succeeds("rebalance"))
        time.sleep(self._random.uniform(0, 0.5))
        self._restart("kill during a join", [self._random.choice(cluster.members)], OUTAGES_S[:3])
        until("the end of the rebalance", lambda: cluster.succeeds("rebalance", "--wait"))

    def _drain(self) -> None:
        cluster = self._cluster
        leaver = self._choose_victim()
        member_id = str(until(f"the id of {leaver.name}", lambda: cluster.identity_of(leaver))["member_id"])
        self._history.note_fault("drain", leaver.name)
        until(f"the start of the drain of {leaver.name}", lambda: cluster.succeeds("member", "drain", member_id, "--no-wait"))
        if self._random.random() < 0.5:
            self._restart("kill", [self._random.choice(cluster.members)], OUTAGES_S[:3])
        until(f"the drain of {leaver.name}", lambda: cluster.succeeds("member", "drain", member_id))
        until(f"the removal of {leaver.name}", lambda: cluster.succeeds("member", "remove", member_id))
        self._history.note_fault("removal", leaver.name)
        cluster.retire(leaver)

    def _split(self) -> None:
        """Doubles or quadruples the partitions, and kills members meanwhile."""
        target = self._random.choice([2, 4]) * len(self._cluster.status()["partitions"])
        if target <= MAX_PARTITIONS:
            self._change_partitions("split", target)

    def _merge(self) -> None:
        """Halves the partitions or returns to the founding ones, and kills members meanwhile."""
        least = self._cluster.status()["growth"]["least_partition_count"]
        if len(self._cluster.status()["partitions"]) == least:
            self._change_partitions("split", 2 * least)
        half = len(self._cluster.status()["partitions"]) // 2
        self._change_partitions("merge", self._random.choice([least, half]))

    def _change_partitions(self, kind: str, target: int) -> None:
        cluster = self._cluster
        self._history.note_fault(kind, str(target))
        until(f"the start of a {kind}", lambda: cluster.succeeds("scale", "--partitions", str(target)))
        for _ in range(3):
            time.sleep(self._random.uniform(0.1, 0.8))
            if len(cluster.status()["partitions"]) != target:
                self._restart(f"kill during a {kind}", [self._choose_victim()], OUTAGES_S[:3])
                cluster.wait_until_healthy()
        until(f"the end of the {kind}", lambda: cluster.succeeds("scale", "--partitions", str(target), "--wait"))

    def _choose_victim(self) -> Member:
        """Prefers the leader of the meta group, because it issues the timestamps and builds the indexes."""
        members = self._cluster.members
        victim = self._random.choice(members)
        if self._random.random() < 0.7:
            return victim
        status = self._cluster.status()
        leaders = [each["name"] for each in status["members"] if each["id"] == status["leader_member_id"]]
        return next((member for member in members if member.name in leaders), victim)

    def _wait_for_identity(self, member: Member) -> None:
        def has_identity() -> bool:
            return self._cluster.identity_of(member).get("assignment") == "assigned"

        until(f"{member.name} to get an identity", has_identity, interval_s=0.005)

    def _restart(self, kind: str, victims: list[Member], outages_s: list[float]) -> None:
        names = ", ".join(victim.name for victim in victims)
        self._history.note_fault(kind, names)
        for victim in victims:
            victim.require_no_exit()
            victim.kill()
        time.sleep(self._random.choice(outages_s))
        for victim in victims:
            victim.start()
        self._history.note_fault("restart", names)
