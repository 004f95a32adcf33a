"""KotobaDB and etcd on the wide-area network, each with one voting member in every region of the order."""

import base64
import http.client
import json
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from network import HOME, ORDER, REMOTE, Network, host

PATIENCE_S = 180
# With this prefix the kernel ends a server even if the measurement itself is killed.
END_WITH_PARENT = ["setpriv", "--pdeathsig", "KILL"]


def until(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {PATIENCE_S} s in vain for {what}")
        time.sleep(0.2)


class Servers:
    """Processes by their addresses. Leaving the `with` block ends them."""

    def __init__(self, network: Network, folder: Path) -> None:
        self.folder = folder
        self._network = network
        self._processes: dict[str, subprocess.Popen[bytes]] = {}

    def __enter__(self) -> "Servers":
        return self

    def __exit__(self, *_: object) -> None:
        for address in list(self._processes):
            self.kill(address)

    def start(self, region: str, address: str, command: list[str]) -> None:
        with self._network.inside(region), (self.folder / f"{address}.log").open("ab") as log:
            self._processes[address] = subprocess.Popen(
                END_WITH_PARENT + command, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def kill(self, address: str) -> None:
        process = self._processes.pop(address)
        process.kill()
        process.wait()


class Kotoba:
    def __init__(self, binary: str, servers: Servers) -> None:
        self._binary = binary
        self._servers = servers
        for region in ORDER:
            self.start(region)
        until("the order of regions", lambda: self._command("region", "order", *ORDER, "--wait") is not None)
        until("the leaders at home", lambda: self.region_of_all_leaders() == HOME)

    def start(self, region: str, number: int = 1, *flags: str) -> None:
        address = host(region, number)
        peers = ",".join(f"{host(other, 1)}:7600" for other in ORDER)
        command = [self._binary, "serve", "--region", region, "--address", f"{address}:7600", "--peers", peers, "--open"]
        self._servers.start(region, address, [*command, "--data-dir", str(self._servers.folder / address), *flags])

    def kill(self, region: str) -> None:
        self._servers.kill(host(region, 1))

    def add_read_replicas(self, count: int) -> None:
        for number in range(1, count + 1):
            self.start(REMOTE, number, "--read-replica")

        def active() -> int:
            return sum(row["read_replica"] and row["state"] == "active" for row in self._command("member", "list") or [])

        until("the read replicas", lambda: active() == count)

    def is_healthy(self) -> bool:
        return self._command("health") is not None

    def region_of_all_leaders(self, asked: str = HOME) -> str | None:
        """Returns the region that has the meta leader and the leaders of all partitions, as the member in `asked` says."""
        for status in self._command("status", asked=asked) or []:
            for region in status["regions"]:
                if region["is_home"] and region["leaders"] == len(status["partitions"]):
                    return str(region["name"])
        return None

    def _command(self, *arguments: str, asked: str = HOME) -> list[dict[str, Any]] | None:
        """Returns the JSON objects that a command prints, or nothing if it fails."""
        command = [self._binary, *arguments, "--cluster", f"{host(asked, 1)}:7700", "--output", "json"]
        ended = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE_S)
        return [json.loads(line) for line in ended.stdout.splitlines()] if ended.returncode == 0 else None


class EtcdClient:
    """One connection to the JSON gateway of the etcd member in a region."""

    def __init__(self, region: str) -> None:
        self._connection = http.client.HTTPConnection(host(region, 100), 2379, timeout=10)

    def call(self, path: str, **fields: object) -> dict[str, Any]:
        self._connection.request("POST", f"/v3/{path}", json.dumps(fields).encode())
        response = self._connection.getresponse()
        answer: dict[str, Any] = json.load(response)
        if response.status != 200:
            raise OSError(f"etcd has refused {path}: {answer}")
        return answer

    def put(self, key: str) -> None:
        self.call("kv/put", key=_encoded(key), value=_encoded("value"))

    def get(self, key: str, is_serializable: bool) -> None:
        assert self.call("kv/range", key=_encoded(key), serializable=is_serializable)["kvs"]


def start_etcd(binary: str, servers: Servers) -> None:
    """Starts etcd with its defaults, and moves its leader home."""
    members = ",".join(f"{region}=http://{host(region, 100)}:2380" for region in ORDER)
    for region in ORDER:
        address = host(region, 100)
        command = [binary, f"--name={region}", f"--data-dir={servers.folder / address}", f"--initial-cluster={members}"]
        command += [f"--{flag}-peer-urls=http://{address}:2380" for flag in ["listen", "initial-advertise"]]
        command += [f"--{flag}-client-urls=http://{address}:2379" for flag in ["listen", "advertise"]]
        servers.start(region, address, command)
    until("the leader of etcd at home", _moves_etcd_leader_home)


def _moves_etcd_leader_home() -> bool:
    try:
        statuses = {region: EtcdClient(region).call("maintenance/status") for region in ORDER}
        home = statuses[HOME]["header"]["member_id"]
        for region, status in statuses.items():
            if status.get("leader") == status["header"]["member_id"] != home:
                EtcdClient(region).call("maintenance/transfer-leadership", targetID=home)
        return bool(statuses[HOME].get("leader") == home)
    except OSError:
        return False


def _encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()
