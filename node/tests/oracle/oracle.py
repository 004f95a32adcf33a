"""Compares the answers of KotobaDB with those of Neo4j. README.md describes the commands and the files."""

import argparse
import logging
import sys
from pathlib import Path

import batches
import date_patterns
from database import GRAPH, connect
from files import Answer, Difference, read_cases, read_differences, read_recording, write_recording

HERE = Path(__file__).resolve().parent
RANDOM_BATCHES = 1000
RANDOM_DATES = 2000


def record(address: str, files: list[Path]) -> list[str]:
    with connect(address) as database:
        for file in files:
            write_recording(file, [database.run_case(case) for case in read_cases(file)])
    return []


def write_random_cases(address: str, file: Path) -> None:
    """Writes batches of events, and dates with patterns. Neo4j 5.26 has APOC, and Neo4j 2026.08 has its own date functions."""
    with connect(address) as database:
        has_apoc = database.has_apoc()
    dates = date_patterns.random_case if has_apoc else date_patterns.random_case_2026
    cases = [batches.random_case(RANDOM_BATCHES, has_apoc), dates(RANDOM_DATES)]
    if has_apoc:
        cases.append(date_patterns.random_pairs(RANDOM_DATES))
    file.write_text("\n\n".join("\n".join(case) for case in cases) + "\n", encoding="utf-8")


def check(address: str, files: list[Path], known: list[Difference]) -> list[str]:
    """Returns a message for each answer that is not the recorded one, and for each known difference that did not occur."""
    failures: list[str] = []
    unused = list(known)
    statements = 0
    with connect(address) as database:
        for file in files:
            cases = read_cases(file)
            recording = read_recording(file)
            if [[*case, GRAPH] for case in cases] != [[answer.statement for answer in case] for case in recording]:
                failures.append(f"{file.name} has changed since its answers were recorded; run `record`\n")
                continue
            for case, recorded in zip(cases, recording):
                statements += len(case)
                for expected, answer in zip(recorded, database.run_case(case)):
                    if answer == expected:
                        continue
                    found = Difference(file.stem, answer)
                    covering = [difference for difference in known if difference.covers(found)]
                    unused = [difference for difference in unused if difference not in covering]
                    if not covering:
                        failures.append(found.text() + Answer(f"  Neo4j, in the case of {case[0]}", expected.lines).text())
    failures += [f"this known difference does not occur:\n{difference.text()}" for difference in unused]
    print(f"{statements} statements were compared, with {len(failures)} failures")
    return failures


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("command", choices=["record", "record-random", "check", "verify"])
    parser.add_argument("address", help="the Bolt address of an empty database, as HOST:PORT")
    parser.add_argument("files", nargs="*", type=Path, help="case files or folders; the default is cases/")
    arguments = parser.parse_args()
    logging.getLogger("neo4j").setLevel(logging.ERROR)
    paths: list[Path] = arguments.files or [HERE / "cases"]
    files = [file for path in paths for file in (sorted(path.glob("*.cypher")) if path.is_dir() else [path])]
    if arguments.command == "record":
        failures = record(arguments.address, files)
    elif arguments.command == "record-random":
        if len(arguments.files) != 1:
            parser.error("record-random needs the name of one file, which it overwrites")
        write_random_cases(arguments.address, files[0])
        failures = record(arguments.address, files)
    elif arguments.command == "verify":
        failures = check(arguments.address, files, [])
    else:
        # A difference that names no file at all is kept, so that it is reported.
        others = {file.stem for file in HERE.glob("cases*/*.cypher")} - {file.stem for file in files}
        known = [difference for difference in read_differences(HERE / "differences.txt") if difference.file not in others]
        failures = check(arguments.address, files, known)
    print("\n".join(failures), end="")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
