"""The workloads. Each one sends random transactions on labels of its own, and has a checker of the same name."""

from random import Random
from typing import Any, Protocol

from client import Client
from history import Anomaly, Transaction


class Workload(Protocol):
    """All client threads share one instance, which serves one cluster."""

    name: str
    # These statements create the constraints and the first data. Each of them can be repeated.
    setup: list[str]
    # A run must commit transactions of each of these kinds.
    kinds: list[str]

    def transact(self, client: Client, random: Random) -> Transaction[Any]:
        """Attempts one random transaction."""

    def read_all(self, client: Client) -> bool:
        """Reads all data of the workload, and returns whether that succeeded."""

    def check(self, transactions: list[Transaction[Any]]) -> list[Anomaly]:
        """Returns the anomalies among the transactions of this workload."""

    def kind_of(self, transaction: Transaction[Any]) -> str:
        """Classifies a committed transaction."""
