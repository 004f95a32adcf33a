"""A cluster in three regions with a read replica in a fourth, and its faults. `bench/wan` provides the network.

The clients reach every member at all times, also one whose region is cut off from the others.
"""

import time
from collections.abc import Callable
from functools import partial
from random import Random

from cluster import Cluster, Member
from history import History
from network import HOME, ORDER, REMOTE, Network, host
from waiting import until

KINDS = ["kill of a region", "isolation of a region", "cut link", "new order", "kill of the read replica"]
# The short outages end before a member counts as failed, and the long one after the leaders have gathered elsewhere.
OUTAGES_S = [1.5, 4.0, 10.0]
# Leaders return to a region after four times this period, so they also move during the later faults.
FLAGS = ["--failure-timeout-ms", "4000"]


class RegionFaults:
    def __init__(self, network: Network, cluster: Cluster, history: History, random: Random) -> None:
        self._network = network
        self._cluster = cluster
        self._history = history
        self._random = random
        self._regions: dict[Member, str] = {}

    def found(self) -> None:
        cluster = self._cluster
        voters = [self._start(region, []) for region in [HOME, *ORDER]]
        until("the bootstrap", lambda: cluster.bootstrap(self._random.choice([4, 8])))
        until("the order of regions", lambda: cluster.succeeds("region", "order", *ORDER, "--wait"))
        self._start(REMOTE, voters, "--read-replica")
        cluster.wait_until_healthy()

    def round(self) -> list[Callable[[], None]]:
        faults: list[Callable[[], None]] = [self._cut_link, self._cut_link, self._reorder, partial(self._kill, REMOTE)]
        faults += [partial(fault, region) for region in ORDER for fault in [self._kill, self._isolate]]
        self._random.shuffle(faults)
        return faults

    def _start(self, region: str, peers: list[Member], *flags: str) -> Member:
        address = host(region, len(self._regions) + 1)
        member = self._cluster.start_member(
            peers, address, ["--region", region, *FLAGS, *flags], partial(self._network.inside, region)
        )
        self._regions[member] = region
        return member

    def _kill(self, region: str) -> None:
        victims = [member for member, own in self._regions.items() if own == region]
        self._history.note_fault("kill of the read replica" if region == REMOTE else "kill of a region", region)
        for victim in victims:
            victim.require_no_exit()
            victim.kill()
        time.sleep(self._random.choice(OUTAGES_S))
        for victim in victims:
            victim.start()
        self._history.note_fault("restart", region)

    def _isolate(self, region: str) -> None:
        self._history.note_fault("isolation of a region", region)
        self._network.isolate(region)
        self._heal_after_outage()

    def _cut_link(self) -> None:
        one, other = self._random.sample(ORDER, 2)
        self._history.note_fault("cut link", f"{one}, {other}")
        self._network.cut([(one, other)])
        self._heal_after_outage()

    def _heal_after_outage(self) -> None:
        time.sleep(self._random.choice(OUTAGES_S))
        self._network.heal()
        self._history.note_fault("heal", "all links")

    def _reorder(self) -> None:
        order = self._random.sample(ORDER, len(ORDER))
        self._history.note_fault("new order", ", ".join(order))
        until("a new order", lambda: self._cluster.succeeds("region", "order", *order))
