"""Measures one phase of the part `regions` on a new cluster, and prints its rows as JSON.

Usage: measure.py latency|faults|replicas FOLDER SECONDS KOTOBA [ETCD]. A row has a name, a number, and its figures.
"""

import json
import logging
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import neo4j

from clients import UNKNOWN, Client, calls, connect, numbered_writes, running, sample, statements
from network import FAR, HOME, NEAR, ORDER, REMOTE, Network, host, round_trip_ms
from servers import EtcdClient, Kotoba, Servers, start_etcd, until

Row = tuple[str, int, list[float | None]]

GRAPH = """
UNWIND range(0, 999) AS id CREATE (p:Person {id: id}) WITH collect(p) AS people
UNWIND range(0, 999) AS id UNWIND range(1, 5) AS step
WITH people[id] AS one, people[(id * 7 + step * 31) % 1000] AS other CREATE (one)-[:KNOWS]->(other)
"""
CREATE = "CREATE (:Item {at: $now})"
TWO_HOPS = "MATCH (:Person {id: 7})-[:KNOWS]->()-[:KNOWS]->(other) RETURN count(other)"
EVENTUAL = "?consistency=eventual"
SCANNED_NODES = 32
# A lost region stays away for longer than the cluster takes to count its member as failed.
OUTAGE_S = 20


@dataclass
class Setup:
    network: Network
    kotoba: Kotoba
    seconds: float
    has_etcd: bool

    def etcd_ms(self, region: str, client: Client) -> float | None:
        return sample(self.network, region, [client], self.seconds).median_ms() if self.has_etcd else None

    def median_ms(self, region: str, client: Client) -> float:
        return sample(self.network, region, [client], self.seconds).median_ms()


def etcd_puts(name: str) -> Client:
    def prepare() -> Callable[[int], None]:
        client = EtcdClient(HOME)
        return lambda number: client.put(f"{name} {number}")

    return calls(prepare)


def etcd_gets(region: str, is_serializable: bool) -> Client:
    def prepare() -> Callable[[int], None]:
        client = EtcdClient(region)
        return lambda _: client.get("read", is_serializable)

    return calls(prepare)


def latency(setup: Setup) -> Iterator[Row]:
    setup.kotoba.add_read_replicas(1)
    for region in ORDER:
        distance = round_trip_ms(region, HOME)
        create = setup.median_ms(region, statements(region, CREATE))
        yield "create", distance, [create, setup.etcd_ms(region, etcd_puts(region)), None]
        read = setup.median_ms(region, statements(region, TWO_HOPS, neo4j.READ_ACCESS))
        yield "Strong read", distance, [read, setup.etcd_ms(region, etcd_gets(HOME, False)), None]
        theirs = setup.etcd_ms(region, etcd_gets(region, True))
        ours, age_s = eventual_reads(setup, region)
        yield "Eventual read", distance, [ours, theirs, age_s]
    ours, age_s = eventual_reads(setup, REMOTE)
    yield "Eventual read at a read replica", round_trip_ms(REMOTE, HOME), [ours, None, age_s]
    scan = partial(statements, HOME, "MATCH (n:Scanned) RETURN sum(n.at)", neo4j.READ_ACCESS)
    yield "label scan alone", 0, [setup.median_ms(HOME, scan()), None, None]
    update = "MATCH (n:Scanned {id: $id}) SET n.at = $now"
    with running(setup.network, HOME, [statements(HOME, update, id=id) for id in range(SCANNED_NODES)]):
        beside = setup.median_ms(HOME, scan())
    yield "label scan beside 32 writers", 0, [beside, None, None]


def eventual_reads(setup: Setup, region: str) -> tuple[float, float]:
    """Returns the median time of a read, and the largest age of a clock that a writer at home keeps setting."""
    read = partial(statements, region, mode=neo4j.READ_ACCESS, query=EVENTUAL)
    with running(setup.network, HOME, [statements(HOME, "MATCH (c:Clock) SET c.at = $now")], pause_s=0.01):
        # The member may still have a snapshot from before the writer began.
        sample(setup.network, region, [read(TWO_HOPS)], 2)
        with running(setup.network, region, [read("MATCH (c:Clock) RETURN $now - c.at")], pause_s=0.05) as ages:
            median_ms = setup.median_ms(region, read(TWO_HOPS))
    return median_ms, max(ages.values)


def faults(setup: Setup) -> Iterator[Row]:
    for number, (region, is_silent) in enumerate([(HOME, False), (HOME, True), (NEAR, False), (FAR, False)], start=1):
        others = [other for other in ORDER if other != region]
        with ExitStack() as stack:
            groups = []
            for position, other in enumerate(others):
                first = (100 * number + 10 * position) * 10**6
                writers = [numbered_writes(other, first + writer * 10**6) for writer in range(2)]
                groups.append(stack.enter_context(running(setup.network, other, writers)))
            together_s, back_s = lose(setup, region, others[0], is_silent)
        with connect(HOME) as driver:
            stored = {record[0] for record in driver.execute_query("MATCH (n:Written) RETURN n.number").records}
        lost = sum(value != UNKNOWN and value not in stored for group in groups for value in group.values)
        longest_s = max(time_s for group in groups for time_s in group.times_s)
        name = f"{region} {'is cut off silently' if is_silent else 'is killed'}"
        yield name, 2 * len(others), [lost, longest_s, together_s, back_s]


def lose(setup: Setup, region: str, next_home: str, is_silent: bool) -> tuple[float, float]:
    """Returns the seconds until the leaders are together after the loss, and until all is well after the return."""
    kotoba = setup.kotoba
    time.sleep(2)
    lost_at = time.monotonic()
    if is_silent:
        setup.network.isolate(region)
    else:
        kotoba.kill(region)
    until(f"the leaders in {next_home}", lambda: kotoba.region_of_all_leaders(asked=next_home) == next_home)
    together_s = time.monotonic() - lost_at
    time.sleep(max(0, OUTAGE_S - together_s))
    back_at = time.monotonic()
    if is_silent:
        setup.network.heal()
    else:
        kotoba.start(region)
    until("a healthy cluster that is led at home", lambda: kotoba.is_healthy() and kotoba.region_of_all_leaders() == HOME)
    return together_s, time.monotonic() - back_at


def replicas(setup: Setup) -> Iterator[Row]:
    def rate(clients: list[Client]) -> float:
        return len(sample(setup.network, HOME, clients, 2 * setup.seconds).times_s) / (2 * setup.seconds)

    theirs = rate([etcd_puts(f"client {number}") for number in range(8)]) if setup.has_etcd else None
    yield "creates", 0, [rate([statements(HOME, CREATE) for _ in range(8)]), theirs]
    setup.kotoba.add_read_replicas(3)
    readers = [read_at_replica(number) for number in range(1, 4)]
    with running(setup.network, REMOTE, readers, pause_s=0.01):
        beside = rate([statements(HOME, CREATE) for _ in range(8)])
    yield "creates", 3, [beside, None]


def read_at_replica(number: int) -> Client:
    query = neo4j.Query(TWO_HOPS, metadata={"kotoba.consistency": "eventual"})
    with neo4j.GraphDatabase.driver(f"bolt://{host(REMOTE, number)}:7687") as driver, driver.session() as session:
        while True:
            yield session.run(query).value()[0]


def load() -> None:
    with connect(HOME) as driver:
        for label in ["Person", "Scanned"]:
            driver.execute_query(f"CREATE CONSTRAINT FOR (n:{label}) REQUIRE n.id IS UNIQUE")
        driver.execute_query(GRAPH)
        driver.execute_query("UNWIND range(0, $count - 1) AS id CREATE (:Scanned {id: id, at: 0})", count=SCANNED_NODES)
        driver.execute_query("CREATE (:Clock {at: $now})", now=time.monotonic())


def main(phase: str, folder: str, seconds: str, binary: str, etcd: str | None = None) -> None:
    # The driver logs every lost connection and every retry.
    logging.getLogger("neo4j").setLevel(logging.CRITICAL)
    measure = {"latency": latency, "faults": faults, "replicas": replicas}[phase]
    with Network() as network, Servers(network, Path(folder)) as servers:
        has_etcd = etcd is not None and phase != "faults"
        if etcd is not None and has_etcd:
            start_etcd(etcd, servers)
            EtcdClient(HOME).put("read")
        setup = Setup(network, Kotoba(binary, servers), float(seconds), has_etcd)
        load()
        rows = []
        for row in measure(setup):
            print(" ", *row, file=sys.stderr)
            rows.append(row)
    print(json.dumps(rows))


if __name__ == "__main__":
    main(*sys.argv[1:])
