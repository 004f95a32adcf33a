"""A Bolt client that times only the exchange with the server. A driver would add more time than a short statement takes."""

import io
import socket
import struct
import time
from typing import Any

HELLO, RESET, RUN, BEGIN, COMMIT, PULL = 0x01, 0x0F, 0x10, 0x11, 0x12, 0x3F
RECORD, FAILURE = 0x71, 0x7F
MAX_CHUNK = 0xFFFF
CONSTANTS = {0xC0: None, 0xC2: False, 0xC3: True}
STRING, LIST, MAP = range(3)

Rows = list[list[Any]]


class Failure(Exception):
    """The server has refused a statement."""


def pack(value: Any) -> bytes:
    if isinstance(value, int):
        return struct.pack(">Bq", 0xCB, value)
    if isinstance(value, str):
        text = value.encode()
        return struct.pack(">BI", 0xD2, len(text)) + text
    if isinstance(value, list):
        return struct.pack(">BI", 0xD6, len(value)) + b"".join(map(pack, value))
    return struct.pack(">BI", 0xDA, len(value)) + b"".join(pack(key) + pack(item) for key, item in value.items())


def unpack(data: io.BytesIO) -> Any:
    marker = data.read(1)[0]
    if marker < 0x80 or marker >= 0xF0:
        return marker if marker < 0x80 else marker - 0x100
    if marker in CONSTANTS:
        return CONSTANTS[marker]
    if marker == 0xC1:
        return struct.unpack(">d", data.read(8))[0]
    if 0xC8 <= marker <= 0xCB:
        return int.from_bytes(data.read(1 << (marker - 0xC8)), "big", signed=True)
    if marker < 0xB0:
        kind, size = divmod(marker - 0x80, 16)
    elif marker >= 0xD0:
        kind, width = divmod(marker - 0xD0, 4)
        size = int.from_bytes(data.read(1 << width), "big")
    else:
        raise ValueError(f"the benchmark cannot compare values with the marker {marker:#x}")
    if kind == STRING:
        return data.read(size).decode()
    if kind == LIST:
        return [unpack(data) for _ in range(size)]
    return {unpack(data): unpack(data) for _ in range(size)}


def message(tag: int, *fields: Any) -> bytes:
    body = bytes([0xB0 + len(fields), tag]) + b"".join(map(pack, fields))
    chunks = (body[start : start + MAX_CHUNK] for start in range(0, len(body), MAX_CHUNK))
    return b"".join(struct.pack(">H", len(chunk)) + chunk for chunk in chunks) + b"\0\0"


class Connection:
    def __init__(self, address: str, uses_transactions: bool = False) -> None:
        """With `uses_transactions`, each statement runs in a transaction that may write, as in a driver's default call."""
        self.uses_transactions = uses_transactions
        host, port = address.split(":")
        self.socket = socket.create_connection((host, int(port)), timeout=3600)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")
        self.socket.sendall(bytes.fromhex("6060b017 00000005") + bytes(12))
        self.input.read(4)
        self.exchange([message(HELLO, {"user_agent": "kotoba-bench", "scheme": "none"})])

    def run(self, text: str, parameters: dict[str, Any] | None = None) -> tuple[Rows, float]:
        """Returns the rows of a statement, and its time in milliseconds."""
        requests = [message(RUN, text, parameters or {}, {}), message(PULL, {"n": -1})]
        if self.uses_transactions:
            requests.insert(0, message(BEGIN, {}))
        began = time.perf_counter()
        replies = self.exchange(requests)
        if self.uses_transactions:
            replies += self.exchange([message(COMMIT)])
        milliseconds = (time.perf_counter() - began) * 1000
        for reply in replies:
            if reply[1] == FAILURE:
                self.exchange([message(RESET)])
                raise Failure(f"{text}: {unpack(io.BytesIO(reply[2:]))['message']}")
        return [unpack(io.BytesIO(reply[2:])) for reply in replies if reply[1] == RECORD], milliseconds

    def exchange(self, requests: list[bytes]) -> list[bytes]:
        self.socket.sendall(b"".join(requests))
        replies = []
        unanswered = len(requests)
        while unanswered:
            reply = b""
            while size := struct.unpack(">H", self.input.read(2))[0]:
                reply += self.input.read(size)
            if reply:
                replies.append(reply)
                unanswered -= reply[1] != RECORD
        return replies
