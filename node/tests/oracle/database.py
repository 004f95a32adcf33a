"""Runs cases on a database over Bolt, and describes each answer as lines of text."""

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from neo4j import GraphDatabase, Query, Result, Session, Transaction
from neo4j.exceptions import BrokenRecordError, GqlError, Neo4jError

from files import Answer, Case
from notation import string_text, value_text

# The last answer of each case is the graph, under this name.
GRAPH = ":graph"

# An unusual argument can make a procedure run for ever.
ATTEMPT_SECONDS = 10

INDEXES = "SHOW INDEXES YIELD type, labelsOrTypes, properties WHERE type <> 'LOOKUP' RETURN [type, labelsOrTypes, properties]"

COUNTERS = (
    "nodes_created",
    "nodes_deleted",
    "relationships_created",
    "relationships_deleted",
    "properties_set",
    "labels_added",
    "labels_removed",
    "indexes_added",
    "indexes_removed",
    "constraints_added",
    "constraints_removed",
)


def is_ordered(statement: str) -> bool:
    """Tells whether the statement has an ORDER BY outside of its subqueries."""
    removed = 1
    while removed:
        statement, removed = re.subn(r"\{[^{}]*\}", "", statement)
    return re.search(r"\bORDER\s+BY\b", statement, re.IGNORECASE) is not None


def result_lines(statement: str, result: Result) -> list[str]:
    columns = [string_text(column) for column in result.keys()]
    rows = ["row: " + ", ".join(value_text(value) for value in record.values()) for record in result]
    summary = result.consume()
    counts = {name: getattr(summary.counters, name) for name in COUNTERS}
    counters = [f"{name} {count}" for name, count in counts.items() if count]
    lines = ["columns: " + ", ".join(columns)] if columns else []
    lines += rows if is_ordered(statement) else sorted(rows)
    lines.append(", ".join([f"type: {summary.query_type}", *counters]))
    return lines


def status_lines(error: BaseException | None) -> list[str]:
    """Returns the GQL status of an error, and those of its causes."""
    if not isinstance(error, GqlError):
        return []
    name = error.gql_status_description.split(". ")[0]
    return [f"status: {error.gql_status} {error.gql_raw_classification} {name}", *status_lines(error.__cause__)]


def graph(runner: Session | Transaction) -> list[str]:
    nodes = runner.run("MATCH (n) RETURN n").value()
    if not nodes:
        return []
    paths = runner.run("MATCH p = ()-->() RETURN p").value()
    return sorted(value_text(value) for value in nodes + paths)


class Database:
    def __init__(self, session: Session) -> None:
        self.session = session
        self.transaction: Transaction | None = None
        self.parameters: dict[str, Any] = {}

    def has_apoc(self) -> bool:
        return bool(self.session.run("SHOW PROCEDURES YIELD name WHERE name STARTS WITH 'apoc.'").value())

    def run_case(self, case: Case) -> list[Answer]:
        """Runs a case, and leaves the database empty."""
        try:
            answers = [Answer(statement, tuple(self.answer(statement))) for statement in case]
            self.roll_back()
            return [*answers, Answer(GRAPH, tuple(graph(self.session)))]
        finally:
            self.roll_back()
            self.parameters = {}
            self.session.run("MATCH (n) DETACH DELETE n").consume()
            for command in self.commands_that_drop_the_schema():
                self.session.run(command).consume()

    def answer(self, statement: str) -> list[str]:
        try:
            if statement.startswith(":try "):
                return self.attempt(statement.removeprefix(":try "))
            if statement.startswith(":run "):
                return self.run_and_clear(statement.removeprefix(":run "))
            if statement.startswith(":status "):
                return self.statuses(statement.removeprefix(":status "))
            if statement.startswith(":"):
                self.run_directive(statement)
                return []
            runner = self.transaction or self.session
            if self.transaction and self.transaction.closed():
                return ["not run: the transaction has failed"]
            return result_lines(statement, runner.run(statement, self.parameters))
        except Neo4jError as error:
            if self.transaction:
                self.transaction.close()
            return [f"error: {error.code}"]
        except BrokenRecordError:
            return ["error: the driver cannot represent a value"]

    def statuses(self, statement: str) -> list[str]:
        try:
            statuses = self.session.run(statement).consume().gql_status_objects
        except Neo4jError as error:
            return [f"error: {error.code}", *status_lines(error)]
        return sorted(f"status: {status.gql_status} {status.raw_classification}" for status in statuses)

    def attempt(self, statement: str) -> list[str]:
        """Runs a statement and rolls it back. Returns its rows, and the graph if it has changed that."""
        try:
            with self.session.begin_transaction(timeout=ATTEMPT_SECONDS) as transaction:
                result = transaction.run(statement, self.parameters)
                lines = [line for line in result_lines(statement, result) if line.startswith("row: ")] or ["no rows"]
                written = graph(transaction) if "w" in (result.consume().query_type or "") else None
                transaction.rollback()
            if written is not None and written != graph(self.session):
                lines.append(" ".join(["graph:", *written]))
            return lines
        except Neo4jError:
            return ["error"]

    def run_and_clear(self, statement: str) -> list[str]:
        """Runs a statement that commits by itself. Returns its rows, the graph and the indexes, and then empties the graph."""
        try:
            result = self.session.run(Query(statement, timeout=ATTEMPT_SECONDS), self.parameters)
            lines = [line for line in result_lines(statement, result) if line.startswith("row: ")]
            lines.append(" ".join(["graph:", *graph(self.session)]))
            lines += sorted(f"index: {value_text(index)}" for index in self.session.run(INDEXES).value())
        except Neo4jError:
            lines = ["error"]
        self.session.run("MATCH (n) DETACH DELETE n").consume()
        return lines

    def run_directive(self, line: str) -> None:
        directive, _, argument = line.partition(" ")
        if directive == ":params":
            self.parameters = json.loads(argument)
        elif directive == ":begin" and not self.transaction:
            self.transaction = self.session.begin_transaction()
        elif directive == ":commit" and self.transaction:
            transaction, self.transaction = self.transaction, None
            if not transaction.closed():
                transaction.commit()
        elif directive == ":rollback" and self.transaction:
            self.roll_back()
        else:
            raise SystemExit(f"this directive is unknown or out of place: {line}")

    def roll_back(self) -> None:
        if self.transaction:
            self.transaction.close()
            self.transaction = None

    def commands_that_drop_the_schema(self) -> Iterator[str]:
        """The indexes are listed after the constraints were dropped, because a constraint takes its index with it."""
        for name in self.session.run("SHOW CONSTRAINTS YIELD name").value():
            yield f"DROP CONSTRAINT `{name.replace('`', '``')}`"
        for name in self.session.run("SHOW INDEXES YIELD name, type WHERE type <> 'LOOKUP'").value():
            yield f"DROP INDEX `{name.replace('`', '``')}`"


@contextmanager
def connect(address: str) -> Iterator[Database]:
    """Connects to a database. It must be empty, because each case deletes all data."""
    with GraphDatabase.driver(f"bolt://{address}") as driver, driver.session() as session:
        database = Database(session)
        if session.run("MATCH (n) RETURN 1 LIMIT 1").value() or any(database.commands_that_drop_the_schema()):
            raise SystemExit(f"the database at {address} is not empty, and the cases would delete its data")
        yield database
