"""Runs the steps of a check in order. A failed step does not end the check, so one run shows every difference."""

import sys
import traceback
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import NoReturn

ADDRESS = sys.argv[1]


def run(*steps: Callable[[], None]) -> NoReturn:
    failed = False
    for step in steps:
        try:
            step()
            print(f"ok: {step.__name__}")
        except Exception as error:
            line = traceback.extract_tb(error.__traceback__)[1]
            print(f"FAILED: {step.__name__}\n  {type(error).__name__}: {error}\n  line {line.lineno}: {line.line}")
            failed = True
    sys.exit(failed)


def same(found: object, expected: object) -> None:
    assert found == expected, f"found {found!r}, expected {expected!r}"


def contains(text: str, *parts: str) -> None:
    for part in parts:
        assert part in text, f"{part!r} is not in:\n{text}"


@contextmanager
def raises(kind: type[Exception], *parts: str) -> Iterator[None]:
    """Expects an error of this kind whose text has all the parts."""
    try:
        yield
    except kind as error:
        contains(str(error), *parts)
    else:
        raise AssertionError(f"{kind.__name__} was not raised")
