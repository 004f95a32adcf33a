"""The life of one cluster: its founding, the workloads under faults, the final reads, and the checks."""

import threading
import traceback
from collections import Counter
from contextlib import nullcontext
from pathlib import Path
from random import Random

from cluster import Cluster
from copies import Copies
from faults import Faults
from history import Anomaly, History, Outcome
from load import Load, read_through_every_member
from network import Network
from options import Options
from regions import RegionFaults
from schema import Schema
from waiting import Failure, until
from workloads import Workload
from workloads.append import Lists
from workloads.bank import Bank
from workloads.counts import Counts
from workloads.seek import Seeks
from workloads.unique import Claims

COMMITS_BETWEEN_FAULTS = 250
PROGRESS_INTERVAL_S = 15


def new_workloads() -> list[Workload]:
    return [Lists(), Bank(), Claims(), Seeks(), Counts()]


class Trial:
    def __init__(self, options: Options, number: int, folder: Path) -> None:
        self._options = options
        self._name = f"cluster {number} of {options.clusters}"
        self._folder = folder
        self._fails_over = number % 2 == 1
        self._has_five_members = number % 3 != 1
        self._random = Random(f"{options.seed} {number}")
        self._workloads = new_workloads()
        self.history = History()

    def run(self) -> list[Anomaly]:
        """Returns the anomalies. The history is checked even if the run could not be finished."""
        history = self.history
        with (
            Network() if self._options.only == "regions" else nullcontext() as network,
            Cluster(self._options.binary, self._folder, self._options.network) as cluster,
        ):
            try:
                self._exercise(cluster, network)
            except Failure as failure:
                explanation = f"{failure}\n    the last command that failed was {cluster.last_command_error or 'none'}"
                history.anomalies.append(Anomaly("unfinished run", explanation, []))
            except Exception:
                history.anomalies.append(Anomaly("unfinished run", traceback.format_exc(), []))
        anomalies = [anomaly for each in self._workloads for anomaly in each.check(history.transactions(each.name))]
        anomalies += [Anomaly("panic", line, []) for line in cluster.panics()]
        self._print_progress()
        return anomalies + history.anomalies

    def _exercise(self, cluster: Cluster, network: Network | None) -> None:
        random = Random(self._random.getrandbits(64))
        faults = RegionFaults(network, cluster, self.history, random) if network else Faults(cluster, self.history, random)
        schema = Schema(cluster, self.history, Random(self._random.getrandbits(64)))
        faults.found()
        if isinstance(faults, Faults) and self._has_five_members:
            faults.outnumber_copies()
        schema.create([text for workload in self._workloads for text in workload.setup])
        if network:
            self._run_workloads(cluster, faults, schema, None)
            return
        with Copies(cluster, self._folder, schema, self.history, Random(self._random.getrandbits(64))) as copies:
            copies.start()
            self._run_workloads(cluster, faults, schema, copies)
            copies.check()

    def _run_workloads(self, cluster: Cluster, faults: Faults | RegionFaults, schema: Schema, copies: Copies | None) -> None:
        with Load(cluster, self.history) as load:
            load.start("progress", self._print_progress_until)
            # The lists have the strongest checker, so they get a double share.
            load.start_clients(self._options.clients, [self._workloads[0], *self._workloads], self._random)
            load.start("schema changes", schema.change_until)
            if copies:
                load.start("migration", copies.migrate_until)
            self._inject(cluster, faults, copies)
            if copies and self._fails_over:
                copies.fail_over()
        cluster.wait_until_healthy()
        # A drop whose outcome was unknown may have taken effect after the last creation.
        schema.create(Seeks.setup)
        read_through_every_member(cluster, self.history, self._workloads)
        for member in cluster.members:
            schema.check_indexes(through=member)

    def _inject(self, cluster: Cluster, faults: Faults | RegionFaults, copies: Copies | None) -> None:
        """Runs one whole round of faults, and then further faults until the time is up."""
        is_first_round = True
        deadline = self.history.now() + self._options.seconds
        self._wait_for_commits(cluster)
        while True:
            for fault in faults.round():
                if self.history.anomalies or (not is_first_round and self.history.now() >= deadline):
                    return
                if copies:
                    copies.disturb()
                fault()
                cluster.wait_until_healthy()
                self._wait_for_commits(cluster)
            is_first_round = False

    def _wait_for_commits(self, cluster: Cluster) -> None:
        history = self.history
        goal = history.committed + COMMITS_BETWEEN_FAULTS
        while history.committed < goal and not history.anomalies:
            for member in cluster.members:
                member.require_no_exit()
            before = history.committed
            until("any transaction to commit", lambda: history.committed > before or bool(history.anomalies))

    def _print_progress_until(self, stop: threading.Event) -> None:
        while not stop.wait(PROGRESS_INTERVAL_S):
            self._print_progress()

    def _print_progress(self) -> None:
        outcomes = Counter(each.outcome for each in self.history.transactions())
        counts = ", ".join(f"{outcomes[outcome]} {outcome.value}" for outcome in Outcome)
        print(f"{self._name}, {self.history.now():.0f} s: {counts}")
