"""A wide-area network on one machine. It needs root.

Each region is a network namespace with a TUN device. One process, `forward.py`, passes the packets on after the delay of their
pair of regions. The namespaces have no names and no link to the machine's own network, so they end with this process.
"""

import ctypes
import fcntl
import json
import os
import struct
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

HOME, NEAR, FAR, REMOTE = "eu-west", "eu-central", "us-east", "tokyo"
# The regions with voting members, in the order that the cluster is given.
ORDER = [HOME, NEAR, FAR]
# This place reaches every region at once, and its links are never cut. Commands and observers run there.
OBSERVER = "observer"
PLACES = [OBSERVER, *ORDER, REMOTE]
ROUND_TRIPS_MS = {
    frozenset([HOME, NEAR]): 20,
    frozenset([HOME, FAR]): 80,
    frozenset([NEAR, FAR]): 70,
    frozenset([HOME, REMOTE]): 80,
    frozenset([NEAR, REMOTE]): 80,
    frozenset([FAR, REMOTE]): 80,
}

CLONE_NEWNET = 0x4000_0000
TUNSETIFF = 0x4004_54CA
IFF_TUN_WITHOUT_HEADER = 0x1001
OWN_NAMESPACE = "/proc/thread-self/ns/net"
LIBC = ctypes.CDLL(None, use_errno=True)


def round_trip_ms(one: str, other: str) -> int:
    return ROUND_TRIPS_MS.get(frozenset([one, other]), 0)


def host(place: str, number: int) -> str:
    """Returns an address in a place, for any number from 1 to 253."""
    return f"10.77.{PLACES.index(place)}.{number}"


def why_unavailable() -> str | None:
    try:
        with ThreadPoolExecutor(max_workers=1) as executor:
            for descriptor in executor.submit(_create, OBSERVER).result():
                os.close(descriptor)
    except (OSError, subprocess.CalledProcessError) as error:
        return f"the wide-area network needs root, /dev/net/tun and the program ip: {error}"
    return None


class Network:
    """Inside the `with` block, the calling thread is in the observer's place. So are the threads and processes that it starts."""

    def __init__(self) -> None:
        self._namespaces: dict[str, int] = {}
        devices = []
        for place in PLACES:
            # The thread moves into the new namespace, and ends afterwards.
            with ThreadPoolExecutor(max_workers=1) as executor:
                self._namespaces[place], device = executor.submit(_create, place).result()
            devices.append(device)
        delays_s = [[round_trip_ms(sender, receiver) / 2000 for receiver in PLACES] for sender in PLACES]
        command = [sys.executable, str(Path(__file__).with_name("forward.py")), json.dumps(devices), json.dumps(delays_s)]
        self._forwarder = subprocess.Popen(command, stdin=subprocess.PIPE, pass_fds=devices, text=True)
        for device in devices:
            os.close(device)
        self._outside = os.open(OWN_NAMESPACE, os.O_RDONLY)

    def __enter__(self) -> "Network":
        self.enter(OBSERVER)
        return self

    def __exit__(self, *_: object) -> None:
        _check(LIBC.setns(self._outside, CLONE_NEWNET))
        self._forwarder.kill()
        self._forwarder.wait()
        for descriptor in [self._outside, *self._namespaces.values()]:
            os.close(descriptor)

    def enter(self, place: str) -> None:
        """Moves the calling thread. Sockets that it has opened before stay where they are."""
        _check(LIBC.setns(self._namespaces[place], CLONE_NEWNET))

    @contextmanager
    def inside(self, place: str) -> Iterator[None]:
        """Moves the calling thread from the observer's place to another, and back afterwards."""
        self.enter(place)
        try:
            yield
        finally:
            self.enter(OBSERVER)

    def cut(self, links: list[tuple[str, str]]) -> None:
        """Silently drops all packets on these links, in both directions. All other links work again."""
        pairs = [[PLACES.index(place) for place in link] for link in links]
        print(json.dumps(pairs), file=self._forwarder.stdin, flush=True)

    def isolate(self, region: str) -> None:
        self.cut([(region, other) for other in PLACES if other not in (region, OBSERVER)])

    def heal(self) -> None:
        self.cut([])


def _create(place: str) -> tuple[int, int]:
    """Moves the calling thread into a new namespace. It returns the descriptors of the namespace and of its device."""
    _check(LIBC.unshare(CLONE_NEWNET))
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", b"wan", IFF_TUN_WITHOUT_HEADER))
    commands = [
        "link set lo up",
        "link set wan txqueuelen 10000 up",
        f"address add {host(place, 254)}/16 dev wan",
        f"route add local {host(place, 0)}/24 dev lo",
    ]
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)
    return os.open(OWN_NAMESPACE, os.O_RDONLY), device


def _check(result: int) -> None:
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
