"""Passes IPv4 packets between TUN devices after a delay. `network.py` starts it.

The arguments are the descriptors of the devices and the matrix of one-way delays, both as JSON. The third byte of an address is
the number of its device. Each line of the standard input lists the pairs of devices whose packets are dropped from then on.
"""

import heapq
import itertools
import json
import os
import select
import sys
import time

MAX_PACKET_BYTES = 65_536
# Like a router, the forwarder drops what does not fit into its queue.
MAX_QUEUED_PACKETS = 100_000
DESTINATION_REGION_BYTE = 18
STANDARD_INPUT = 0


def forward(devices: list[int], delays_s: list[list[float]]) -> None:
    queue: list[tuple[float, int, int, bytes]] = []
    arrivals = itertools.count()
    cut: set[frozenset[int]] = set()
    while True:
        timeout_s = max(0.0, queue[0][0] - time.monotonic()) if queue else None
        readable, _, _ = select.select([STANDARD_INPUT, *devices], [], [], timeout_s)
        for descriptor in readable:
            if descriptor == STANDARD_INPUT:
                lines = os.read(STANDARD_INPUT, MAX_PACKET_BYTES).splitlines()
                if not lines:
                    return
                cut = {frozenset(pair) for pair in json.loads(lines[-1])}
                continue
            sender, packet = devices.index(descriptor), os.read(descriptor, MAX_PACKET_BYTES)
            receiver = packet[DESTINATION_REGION_BYTE]
            is_routable = packet[0] >> 4 == 4 and receiver < len(devices)
            if is_routable and frozenset([sender, receiver]) not in cut and len(queue) < MAX_QUEUED_PACKETS:
                heapq.heappush(queue, (time.monotonic() + delays_s[sender][receiver], next(arrivals), receiver, packet))
        while queue and queue[0][0] <= time.monotonic():
            _, _, receiver, packet = heapq.heappop(queue)
            os.write(devices[receiver], packet)


if __name__ == "__main__":
    forward(json.loads(sys.argv[1]), json.loads(sys.argv[2]))
