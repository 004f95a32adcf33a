"""Clients in the regions. Each group of them is a process, so that one group's interpreter does not delay another's."""

import itertools
import multiprocessing
import statistics
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, field
from multiprocessing.connection import Connection

import neo4j
from neo4j.exceptions import IncompleteCommit

from network import Network, host

# A client is a generator that connects, yields once, and then makes one request for each further item. An item is a number
# that the measurement wants to have.
Client = Iterator[float]
# The connection was lost during the commit, and drivers do not retry that.
UNKNOWN = -1
PROCESSES = multiprocessing.get_context("fork")


@dataclass
class Samples:
    times_s: list[float] = field(default_factory=list)
    values: list[float] = field(default_factory=list)

    def median_ms(self) -> float:
        return 1000 * statistics.median(self.times_s)


@contextmanager
def running(network: Network, region: str, clients: list[Client], pause_s: float = 0) -> Iterator[Samples]:
    """Runs the clients while the `with` block lasts. Afterwards, the result has the samples of all of them."""
    ours, theirs = PROCESSES.Pipe()
    process = PROCESSES.Process(target=_run, args=(network, region, clients, pause_s, theirs), daemon=True)
    process.start()
    theirs.close()
    samples = Samples()
    try:
        ours.recv()
        yield samples
        ours.send("stop")
        for each in ours.recv():
            samples.times_s += each.times_s
            samples.values += each.values
    finally:
        process.kill()
        process.join()


def sample(network: Network, region: str, clients: list[Client], seconds: float, pause_s: float = 0) -> Samples:
    with running(network, region, clients, pause_s) as samples:
        time.sleep(seconds)
    return samples


def _run(network: Network, region: str, clients: list[Client], pause_s: float, parent: Connection) -> None:
    def repeat(client: Client) -> Samples:
        samples = Samples()
        while not is_stopped:
            began = time.monotonic()
            samples.values.append(next(client))
            samples.times_s.append(time.monotonic() - began)
            time.sleep(pause_s)
        return samples

    network.enter(region)
    is_stopped = False
    with ThreadPoolExecutor(max_workers=len(clients)) as executor:
        list(executor.map(next, clients))
        parent.send("connected")
        results = executor.map(repeat, clients)
        parent.recv()
        is_stopped = True
        parent.send(list(results))


def connect(region: str, query: str = "") -> neo4j.Driver:
    """Connects to the first member of a region, with routing and the driver's defaults."""
    return neo4j.GraphDatabase.driver(f"neo4j://{host(region, 1)}:7687{query}")


def statements(region: str, text: str, mode: str = neo4j.WRITE_ACCESS, query: str = "", **parameters: object) -> Client:
    """Runs a statement in auto-commit mode. `$now` is the time, and the items are the first value of the result, if any."""
    with connect(region, query) as driver, driver.session(database="neo4j", default_access_mode=mode) as session:
        while True:
            rows = session.run(text, parameters, now=time.monotonic()).value()
            yield rows[0] if rows else 0


def numbered_writes(region: str, first: int) -> Client:
    """Creates nodes in managed transactions, which the driver retries. The items are the acknowledged numbers, or UNKNOWN."""
    with connect(region) as driver:
        for number in itertools.count(first):
            try:
                driver.execute_query("CREATE (:Written {number: $number})", number=number, database_="neo4j")
                yield number
            except IncompleteCommit:
                yield UNKNOWN


def calls(prepare: Callable[[], Callable[[int], None]]) -> Client:
    """Repeats the call that `prepare` returns, with a new number each time."""
    call = prepare()
    for number in itertools.count():
        call(number)
        yield 0
