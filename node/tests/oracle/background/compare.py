"""Compares triggers and jobs with those of APOC. ../README.md describes it."""

import argparse
import json
import sys
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import cycle
from pathlib import Path
from typing import Any

from neo4j import Driver, GraphDatabase, Result, Session, Transaction
from neo4j.exceptions import Neo4jError

HERE = Path(__file__).resolve().parent
ANSWERS = HERE / "answers.txt"
DATABASE = "neo4j"
INDENT = "    "
TITLE = "case: "
WAIT_SECONDS = 15
POLL_SECONDS = 0.02
COUNTERS = ("nodes_created", "nodes_deleted", "relationships_created", "relationships_deleted", "properties_set")
INSTALL = "CALL apoc.trigger.install($database, $name, $statement, {phase: $phase}) YIELD name RETURN name"
NEW_ENTRIES = "MATCH (entry:Log) WHERE NOT elementId(entry) IN $seen RETURN elementId(entry), properties(entry)"

# The lines of text that describe what a step has returned.
Answer = list[str]


@dataclass(frozen=True)
class Case:
    title: str
    steps: list[str]


def read_cases() -> Iterator[Case]:
    for paragraph in (HERE / "cases.cypher").read_text(encoding="utf-8").split("\n\n"):
        heading, *lines = paragraph.splitlines()
        title = heading.removeprefix("// ")
        steps = [line for line in lines if not line.startswith("//")]
        if steps[0].startswith(":phases "):
            for phase in steps[0].split()[1:]:
                yield Case(f"{title} ({phase})", [step.replace("PHASE", phase) for step in steps[1:]])
        else:
            yield Case(title, steps)


def read_answers(path: Path) -> dict[str, list[tuple[str, Answer]]]:
    """Returns the steps of each case with their answers, by the title of the case."""
    cases: dict[str, list[tuple[str, Answer]]] = {}
    steps: list[tuple[str, Answer]] = []
    for line in path.read_text(encoding="utf-8").splitlines():
        if line.startswith(TITLE):
            steps = cases.setdefault(line.removeprefix(TITLE), [])
        elif line.startswith(INDENT):
            steps[-1][1].append(line.removeprefix(INDENT))
        elif line and not line.startswith("//"):
            steps.append((line, []))
    return cases


def step_text(step: str, answer: Answer) -> str:
    return f"\n{INDENT}".join([step, *answer]) + "\n"


def value_text(value: Any) -> str:
    return json.dumps(value, sort_keys=True, ensure_ascii=False)


def describe(result: Result) -> Answer:
    columns = [f"columns: {', '.join(result.keys())}"] if result.keys() else []
    rows = sorted("row: " + ", ".join(value_text(value) for value in record.values()) for record in result)
    counters = result.consume().counters
    counts = [f"{name} {getattr(counters, name)}" for name in COUNTERS if getattr(counters, name)]
    return columns + rows + ([", ".join(counts)] if counts else [])


def becomes_true(condition: Callable[[], bool]) -> bool:
    deadline = time.monotonic() + WAIT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(POLL_SECONDS)
    return True


class Database:
    """Runs cases. Its statements go to the addresses in turn."""

    def __init__(self, drivers: list[Driver], installs_later: bool) -> None:
        self.sessions = cycle([driver.session(database=DATABASE) for driver in drivers])
        self.system_sessions = cycle([driver.session(database="system") for driver in drivers])
        self.installs_later = installs_later
        self.transaction: Transaction | None = None
        self.seen_entries: list[str] = []
        contents = ("MATCH (n) RETURN 1 LIMIT 1", "CALL apoc.trigger.list()", "CALL apoc.periodic.list()", "SHOW CONSTRAINTS")
        if any(self.rows(statement) for statement in contents):
            raise SystemExit("the database is not empty, and the cases would delete its contents")

    def run_case(self, case: Case) -> list[Answer]:
        """Runs a case, and leaves the database empty."""
        answers = [self.answer(step) for step in case.steps]
        if self.rows("CALL apoc.trigger.list()"):
            self.run_on_system("CALL apoc.trigger.dropAll($database)")
        for (name,) in self.rows("CALL apoc.periodic.list() YIELD name RETURN name"):
            self.rows("CALL apoc.periodic.cancel($name)", name=name)
        for (name,) in self.rows("SHOW CONSTRAINTS YIELD name"):
            self.rows(f"DROP CONSTRAINT `{name}`")
        self.rows("MATCH (n) DETACH DELETE n")
        self.seen_entries = []
        return answers

    def answer(self, step: str) -> Answer:
        line, _, words = step.partition(" // says: ")
        try:
            return self.run_step(line)
        except Neo4jError as error:
            lacks_words = [] if words in str(error.message) else [f"other message: {value_text(error.message)}"]
            return [f"error: {error.code}", *lacks_words]

    def run_step(self, line: str) -> Answer:
        if not line.startswith(":"):
            runner: Session | Transaction = self.transaction or next(self.sessions)
            return describe(runner.run(line))
        directive, _, argument = line.partition(" ")
        if directive == ":system":
            return self.run_on_system(argument)
        if directive == ":trigger":
            name, phase, statement = argument.split(" ", 2)
            if statement.endswith(".cypher"):
                statement = (HERE / statement).read_text(encoding="utf-8")
            self.run_on_system(INSTALL, name=name, phase=phase, statement=statement)
            return []
        if directive == ":until":
            return [] if becomes_true(lambda: self.rows(argument) == [[True]]) else ["timed out"]
        if directive == ":log":
            return self.new_log_entries()
        if directive == ":begin":
            self.transaction = next(self.sessions).begin_transaction(metadata=json.loads(argument or "{}"))
            return []
        if directive in (":commit", ":rollback") and self.transaction:
            end = self.transaction.commit if directive == ":commit" else self.transaction.rollback
            self.transaction = None
            end()
            return []
        raise SystemExit(f"this directive is unknown or out of place: {line}")

    def rows(self, statement: str, /, **parameters: Any) -> list[list[Any]]:
        return list(next(self.sessions).run(statement, parameters).values())

    def run_on_system(self, statement: str, /, **parameters: Any) -> Answer:
        answer = describe(next(self.system_sessions).run(statement, parameters, database=DATABASE))
        if self.installs_later and not becomes_true(self.are_triggers_in_effect):
            raise SystemExit("Neo4j has not applied its triggers: set apoc.trigger.refresh")
        return answer

    def are_triggers_in_effect(self) -> bool:
        stored = next(self.system_sessions).run("CALL apoc.trigger.show($database)", database=DATABASE)
        return describe(stored) == describe(next(self.sessions).run("CALL apoc.trigger.list()"))

    def new_log_entries(self) -> Answer:
        if not becomes_true(lambda: bool(self.rows(NEW_ENTRIES, seen=self.seen_entries))):
            return ["timed out"]
        entries = self.rows(NEW_ENTRIES, seen=self.seen_entries)
        self.seen_entries += [element_id for element_id, _ in entries]
        return sorted(value_text(properties) for _, properties in entries)


def check(database: Database) -> list[str]:
    cases = list(read_cases())
    recorded = read_answers(ANSWERS)
    if cases != [Case(title, [step for step, _ in steps]) for title, steps in recorded.items()]:
        return ["cases.cypher has changed since its answers were recorded; run `record`"]
    differences = read_answers(HERE / "differences.txt")
    failures = [
        f"differences.txt has an entry that is no difference:\n{TITLE}{title}\n{step}"
        for title, steps in differences.items()
        for step, answer in steps
        if dict(recorded.get(title, [])).get(step, answer) == answer
    ]
    for case in cases:
        known = dict(differences.get(case.title, []))
        for (step, of_neo4j), actual in zip(recorded[case.title], database.run_case(case)):
            expected = known.get(step, of_neo4j)
            if actual != expected:
                failures.append(f"{TITLE}{case.title}\n{step_text(step, actual)}{step_text('instead of', expected)}")
    print(f"{len(cases)} cases were compared, with {len(failures)} failures")
    return failures


def record(database: Database) -> list[str]:
    paragraphs = []
    for case in read_cases():
        steps = map(step_text, case.steps, database.run_case(case))
        paragraphs.append(f"{TITLE}{case.title}\n{''.join(steps)}")
    ANSWERS.write_text("\n".join(paragraphs), encoding="utf-8")
    return [text for text in paragraphs if f"{INDENT}timed out" in text or f"{INDENT}other message" in text]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("command", choices=["record", "check"])
    parser.add_argument("addresses", nargs="+", help="the Bolt addresses of the members of an empty database, as HOST:PORT")
    arguments = parser.parse_args()
    drivers = [GraphDatabase.driver(f"bolt://{address}", notifications_min_severity="OFF") for address in arguments.addresses]
    is_recording = arguments.command == "record"
    database = Database(drivers, installs_later=is_recording)
    failures = record(database) if is_recording else check(database)
    print("\n".join(failures))
    for driver in drivers:
        driver.close()
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
