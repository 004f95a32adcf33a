"""Times single statements whose cost once depended on data that they do not need, and prints the seconds as a JSON object.

Usage: statements.py ADDRESS SIZE.
"""

import json
import random
import statistics
import sys
import time
from collections.abc import Callable

import neo4j

from applications import Client, expect

TAKE = "MATCH (j:Job) WHERE j.seq IS NOT NULL WITH j ORDER BY j.seq {} LIMIT $count DELETE j RETURN count(*)"
JOBS_PER_BATCH = 100


def seconds_of(work: Callable[[], object]) -> float:
    began = time.monotonic()
    work()
    return time.monotonic() - began


def jobs(client: Client, size: int, order: str) -> dict[str, float]:
    """Twenty jobs wait. A new job sorts behind them, so the deleted ones are where each search begins."""
    sign = 1 if order == "ASC" else -1
    take = TAKE.format(order)
    created = 0

    def add(count: int) -> None:
        nonlocal created
        numbers = [sign * number for number in range(created, created + count)]
        client.write("UNWIND $numbers AS seq CREATE (:Job {seq: seq})", numbers=numbers)
        created += count

    def time_of_one() -> float:
        times = []
        for _ in range(300):
            add(1)
            times.append(seconds_of(lambda: expect(client.write(take, count=1), [[1]])))
        return statistics.mean(times[100:])

    client.write("CREATE INDEX FOR (j:Job) ON (j.seq)")
    client.write("CALL db.awaitIndexes()")
    add(20)
    first = time_of_one()
    for _ in range(5 * size // JOBS_PER_BATCH):
        add(JOBS_PER_BATCH)
        client.write(take, count=JOBS_PER_BATCH)
    return {f"take the first job, {order}": first, f"take a late job, {order}": time_of_one()}


def chunks(client: Client, size: int) -> dict[str, float]:
    for _ in range(size // 50):
        client.write(
            "UNWIND range(1, 50) AS i CREATE (:Chunk {text: $text, embedding: [x IN range(1, 1536) | rand()]})",
            text=random.randbytes(1_000).hex(),
        )
    update = "MATCH (c:Chunk) SET c.rank = $rank RETURN count(*)"
    times = [seconds_of(lambda: expect(client.write(update, rank=random.random()), [[size]])) for _ in range(5)]
    return {"SET on nodes with embeddings": statistics.median(times)}


def merges(client: Client, size: int) -> dict[str, float]:
    def time_of(items: int, rows: int) -> float:
        statement = (
            "CALL () { UNWIND range(1, $items) AS i CREATE (:Item {k: i}) } "
            "UNWIND range(1, $rows) AS i MERGE (:Tag {k: i % 20})"
        )
        return statistics.median(seconds_of(lambda: client.write(statement, items=items, rows=rows)) for _ in range(7))

    # The creates take their own time, which is not that of the merges.
    rows = 5_000
    return {"MERGE alone": time_of(0, rows), "MERGE after new nodes": time_of(size, rows) - time_of(size, 0)}


def indexes(client: Client, size: int) -> dict[str, float]:
    for first in range(0, 20 * size, 5_000):
        client.write("UNWIND range($first, $first + 4999) AS i CREATE (:Row {a: i, b: 'row ' + i})", first=first)

    def build(statement: str) -> None:
        client.write(statement)
        client.write("CALL db.awaitIndexes()")

    return {
        "build an index": seconds_of(lambda: build("CREATE INDEX FOR (r:Row) ON (r.b)")),
        "build a constraint": seconds_of(lambda: build("CREATE CONSTRAINT FOR (r:Row) REQUIRE r.a IS UNIQUE")),
    }


def main() -> None:
    address, size = sys.argv[1], int(sys.argv[2])
    with neo4j.GraphDatabase.driver(f"neo4j://{address}", notifications_min_severity="OFF") as driver:
        seconds = jobs(Client(driver), size, "ASC") | jobs(Client(driver), size, "DESC")
        for case in [merges, indexes, chunks]:
            seconds |= case(Client(driver), size)
    print(json.dumps(seconds))


if __name__ == "__main__":
    main()
