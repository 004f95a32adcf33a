"""The threads that run beside the faults, and the loop of a client."""

import threading
import time
import traceback
from collections.abc import Callable
from random import Random

from client import CONNECTION_LOST, Client
from cluster import Cluster
from history import Anomaly, History, Outcome
from waiting import PATIENCE_S, Failure, until
from workloads import Workload

TRANSACTIONS_PER_CONNECTION = 50
# A member that is starting refuses transactions at once. This delay keeps such refusals from filling the history.
DELAY_AFTER_ERROR_S = 0.01
DELAY_AFTER_NO_CONNECTION_S = 0.05


class Load:
    """Leaving the `with` block stops the threads and waits for them."""

    def __init__(self, cluster: Cluster, history: History) -> None:
        self._cluster = cluster
        self._history = history
        self._stop = threading.Event()
        self._threads: list[threading.Thread] = []

    def __enter__(self) -> "Load":
        return self

    def __exit__(self, error: type[BaseException] | None, *_: object) -> None:
        self._stop.set()
        # After a failure the threads may wait for a cluster that does not answer, so they get little time.
        deadline = time.monotonic() + (PATIENCE_S if error is None else 2)
        for thread in self._threads:
            thread.join(max(0, deadline - time.monotonic()))
        hanging = [thread.name for thread in self._threads if thread.is_alive()]
        if hanging and error is None:
            raise Failure(f"these threads got no answer within {PATIENCE_S} s: {', '.join(hanging)}")

    def start(self, name: str, work: Callable[[threading.Event], None]) -> None:
        def run() -> None:
            try:
                work(self._stop)
            except Exception:
                self._history.anomalies.append(Anomaly("failed thread", f"{name}: {traceback.format_exc()}", []))

        thread = threading.Thread(target=run, name=name, daemon=True)
        self._threads.append(thread)
        thread.start()

    def start_clients(self, count: int, workloads: list[Workload], random: Random, kind: type[Client] = Client) -> None:
        for number in range(count):
            self._start_client(number, workloads, Random(random.getrandbits(64)), kind)

    def _start_client(self, number: int, workloads: list[Workload], random: Random, kind: type[Client]) -> None:
        # Some requests should wait at a paused member, which may still take itself for a leader when it resumes. The
        # other clients avoid that member, so that there are newer writes for it to miss.
        avoids_paused = number % 3 != 0

        def work(stop: threading.Event) -> None:
            while not stop.is_set():
                member = random.choice([each for each in self._cluster.members if not (avoids_paused and each.is_paused)])
                with kind(self._history, member.name, member.bolt_uri) as client:
                    if not client.connect():
                        stop.wait(DELAY_AFTER_NO_CONNECTION_S)
                        continue
                    for _ in range(TRANSACTIONS_PER_CONNECTION):
                        transaction = random.choice(workloads).transact(client, random)
                        if transaction.outcome is not Outcome.COMMITTED:
                            stop.wait(DELAY_AFTER_ERROR_S)
                        if stop.is_set() or transaction.error_code == CONNECTION_LOST:
                            break

        self.start(f"client {number}", work)


def read_through_every_member(cluster: Cluster, history: History, workloads: list[Workload]) -> None:
    for member in cluster.members:
        with Client(history, member.name, member.bolt_uri) as client:
            for workload in workloads:
                until(f"the final read of {workload.name} through {member.name}", lambda: workload.read_all(client))
