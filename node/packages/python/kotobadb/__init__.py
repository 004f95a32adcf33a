"""Starts a local KotobaDB, to which Neo4j's driver connects."""

from .database import Database, KotobaError, start

__all__ = ["Database", "KotobaError", "start"]
