"""Waits for conditions, each with a deadline."""

import time
from collections.abc import Callable
from typing import TypeVar

Value = TypeVar("Value")

# An election or a move takes seconds. This bound leaves room for a machine that is busy with other work.
PATIENCE_S = 180


class Failure(Exception):
    """The run cannot go on."""


def until(what: str, condition: Callable[[], Value | None], interval_s: float = 0.1) -> Value:
    """Calls `condition` until it returns a true value, and returns that value."""
    deadline = time.monotonic() + PATIENCE_S
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise Failure(f"waited {PATIENCE_S} s in vain for {what}")
        time.sleep(interval_s)
    return value
