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


class Jobs(Client):
    """Twenty jobs wait. A new job sorts behind them, so the deleted ones are where each search begins."""

    def __init__(self, driver: neo4j.Driver, order: str) -> None:
        super().__init__(driver)
        self.order = order
        self.created = 0
        self.write("CREATE INDEX FOR (j:Job) ON (j.seq)")
        self.write("CALL db.awaitIndexes()")
        self.add(20)

    def add(self, count: int) -> None:
        sign = 1 if self.order == "ASC" else -1
        numbers = [sign * number for number in range(self.created, self.created + count)]
        self.write("UNWIND $numbers AS seq CREATE (:Job {seq: seq})", numbers=numbers)
        self.created += count

    def add_and_take(self, count: int) -> float:
        """Returns the seconds that taking the jobs needs."""
        self.add(count)
        return seconds_of(lambda: expect(self.write(TAKE.format(self.order), count=count), [[count]]))


def jobs(driver: neo4j.Driver, size: int, order: str) -> dict[str, float]:
    new_queue = Jobs(driver, order)
    old_queue = Jobs(driver, order)
    for _ in range(5 * size // JOBS_PER_BATCH):
        old_queue.add_and_take(JOBS_PER_BATCH)
    # The two queues take turns, so that the noise of the machine affects both alike.
    pairs = [(new_queue.add_and_take(1), old_queue.add_and_take(1)) for _ in range(300)]
    first, late = (statistics.mean(times) for times in zip(*pairs[100:], strict=True))
    return {f"take the first job, {order}": first, f"take a late job, {order}": late}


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
    create = f"UNWIND range(1, $items) AS i CREATE (:Item{client.suffix} {{k: i}})"
    merge = f"UNWIND range(1, 5000) AS i MERGE (:Tag{client.suffix} {{k: i % 20}})"

    def time_after(items: int) -> float:
        with client.driver.session(database="neo4j") as session, session.begin_transaction() as transaction:
            transaction.run(create, items=items).consume()
            return seconds_of(lambda: transaction.run(merge).consume())

    pairs = [(time_after(0), time_after(size)) for _ in range(9)]
    alone, after = (statistics.median(times) for times in zip(*pairs, strict=True))
    return {"MERGE alone": alone, "MERGE after new nodes": after}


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
        seconds = jobs(driver, size, "ASC") | jobs(driver, size, "DESC")
        for case in [merges, indexes, chunks]:
            seconds |= case(Client(driver), size)
    print(json.dumps(seconds))


if __name__ == "__main__":
    main()
