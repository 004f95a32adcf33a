"""Runs one workload through Neo4j's Python driver with its default retries, and prints its figures as a JSON list.

Usage: workloads.py ADDRESS[,ADDRESS...] WORKLOAD MODE CLIENTS SECONDS. The clients are spread evenly over the addresses.
"""

import itertools
import json
import logging
import os
import random
import re
import sys
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import neo4j
from neo4j.exceptions import DriverError, Neo4jError

# A client that has not finished this long after the end of a workload counts as a failure.
GRACE_S = 40
# Each run has labels of its own, so it needs no empty database.
LABEL_SUFFIX = f"_{random.getrandbits(32):x}"
BULK_NODES = 100_000

Parameters = dict[str, Any]


@dataclass
class Workload:
    statement: str
    parameters: Callable[[int], Parameters]
    unique_labels: list[str]
    # After the run, this statement must return the number of commits.
    commits: str | None
    setup: str = "RETURN 1"


def people(batch: int) -> Parameters:
    return {"rows": [[50 * batch + row, random.randrange(5)] for row in range(50)]}


def sorted_people(batch: int) -> Parameters:
    return {"rows": sorted(people(batch)["rows"], key=lambda row: row[1])}


def links(batch: int) -> Parameters:
    return {"rows": [[10 * batch + random.randrange(500) for _ in range(2)] for _ in range(50)]}


IMPORT = "UNWIND $rows AS row MERGE (p:Person {id: row[0]}) MERGE (c:City {id: row[1]}) MERGE (p)-[:IN]->(c)"
IMPORTED = "MATCH (p:Person) RETURN count(p) / 50"
WORKLOADS = {
    "counter": Workload(
        "MATCH (c:Counter {id: 0}) SET c.n = c.n + 1 RETURN c.n",
        lambda _: {},
        ["Counter"],
        commits="MATCH (c:Counter) RETURN c.n",
        setup="CREATE (:Counter {id: 0, n: 0})",
    ),
    "hub": Workload(
        "MATCH (h:Hub {id: 0}) CREATE (h)<-[:TO]-(:Spoke)",
        lambda _: {},
        ["Hub"],
        commits="MATCH (:Hub)<-[r]-() RETURN count(r)",
        setup="CREATE (:Hub {id: 0})",
    ),
    "import": Workload(IMPORT, people, ["Person", "City"], IMPORTED),
    "import with SET": Workload(IMPORT + " SET c.last = row[0]", sorted_people, ["Person", "City"], IMPORTED),
    "edge list": Workload(
        "UNWIND $rows AS row MERGE (a:Page {id: row[0]}) MERGE (b:Page {id: row[1]}) MERGE (a)-[:TO]->(b)",
        links,
        ["Page"],
        commits=None,
    ),
    "no index": Workload(
        "MERGE (:Tag {name: $name})", lambda number: {"name": f"tag {number}"}, [], "MATCH (t:Tag) RETURN count(t)"
    ),
}


def run(session: neo4j.Session, statement: str, mode: str = "auto-commit", **parameters: Any) -> list[Any]:
    text = re.sub(r":[A-Z][a-z]+", lambda label: label[0] + LABEL_SUFFIX, statement)
    if mode == "auto-commit":
        return session.run(text, parameters).values()
    if mode == "execute_write":
        return session.execute_write(lambda transaction: transaction.run(text, parameters).values())
    with session.begin_transaction() as transaction:
        return transaction.run(text, parameters).values()


def prepare(session: neo4j.Session, unique_labels: list[str], setup: str) -> None:
    for label in unique_labels:
        run(session, f"CREATE CONSTRAINT FOR (n:{label}) REQUIRE n.id IS UNIQUE")
    run(session, setup)


def contend(sessions: list[neo4j.Session], workload: Workload, mode: str, seconds: float) -> list[float]:
    """Returns the commits per second, the longest wait and the failures. The mode `plain` makes 100 attempts."""
    prepare(sessions[0], workload.unique_labels, workload.setup)
    numbers = itertools.count()
    waits: list[float] = []
    failures: list[Exception] = []
    began = time.monotonic()

    def client(session: neo4j.Session) -> None:
        for number in numbers:
            sent = time.monotonic()
            is_over = number >= 100 if mode == "plain" else sent >= began + seconds
            if is_over:
                return
            try:
                run(session, workload.statement, mode, **workload.parameters(number))
            except (Neo4jError, DriverError) as error:
                failures.append(error)
            waits.append(time.monotonic() - sent)

    threads = [threading.Thread(target=client, args=[session], daemon=True) for session in sessions]
    for thread in threads:
        thread.start()
    time.sleep(seconds)
    rate = (len(waits) - len(failures)) / (time.monotonic() - began)
    for thread in threads:
        thread.join(max(0, began + seconds + GRACE_S - time.monotonic()))
    unfinished = sum(thread.is_alive() for thread in threads)
    if failures:
        print(f"the first failure: {failures[0]}", file=sys.stderr)
    if unfinished:
        return [rate, max([GRACE_S, *waits]), len(failures) + unfinished]
    if workload.commits and run(sessions[0], workload.commits) != [[len(waits) - len(failures)]]:
        sys.exit("the graph does not match the number of commits")
    return [rate, max(waits), len(failures)]


def timed(session: neo4j.Session, statement: str, mode: str = "auto-commit") -> float:
    began = time.monotonic()
    run(session, statement, mode)
    return time.monotonic() - began


def large_beside_small(sessions: list[neo4j.Session], mode: str) -> list[float]:
    """Returns the longest time of five statements that each change 2,000 nodes, beside 30 small updates a second."""
    own, *others = sessions
    prepare(own, ["Item"], "UNWIND range(0, 1999) AS id CREATE (:Item {id: id, n: 0})")

    def update(session: neo4j.Session) -> None:
        while True:
            run(session, "MATCH (i:Item {id: $id}) SET i.n = i.n + 1", mode, id=random.randrange(2000))
            time.sleep(random.expovariate(30 / len(others)))

    for session in others:
        threading.Thread(target=update, args=[session], daemon=True).start()
    return [max(timed(own, f"MATCH (i:Item) SET i.score = i.n * 2 + {turn}", mode) for turn in range(5))]


def batches(session: neo4j.Session, clause: str) -> list[float]:
    """Returns the time of a clause in one transaction, and in batches."""
    times = []
    for label, rest in [("Whole", clause), ("Batched", f"CALL (n) {{ {clause} }} IN TRANSACTIONS")]:
        run(session, f"UNWIND range(1, {BULK_NODES}) AS id CREATE (:{label} {{id: id}})")
        run(session, f"MATCH (n:{label}) RETURN sum(n.id)")
        times.append(timed(session, f"MATCH (n:{label}) {rest}"))
    return times


def main() -> None:
    addresses, name, mode, clients, seconds = sys.argv[1:]
    # The driver would print a warning for each retry.
    logging.getLogger("neo4j").setLevel(logging.ERROR)
    drivers = [
        neo4j.GraphDatabase.driver(f"bolt://{address}", notifications_min_severity="OFF")
        for address in addresses.split(",")
    ]
    sessions = [drivers[client % len(drivers)].session(database="neo4j") for client in range(int(clients))]
    if name == "batches":
        figures = batches(sessions[0], clause=mode)
    elif name == "large beside small":
        figures = large_beside_small(sessions, mode)
    else:
        figures = contend(sessions, WORKLOADS[name], mode, float(seconds))
    print(json.dumps(figures), flush=True)
    # Closing the sessions would wait for the clients that have not finished.
    os._exit(0)


if __name__ == "__main__":
    main()
