"""The pytest fixture of this package. pytest finds it through an entry point."""

from collections.abc import Iterator

import pytest

from .database import Database, start


@pytest.fixture
def kotoba() -> Iterator[Database]:
    """An empty database for one test, which is deleted when the test ends."""
    with start() as database:
        yield database
