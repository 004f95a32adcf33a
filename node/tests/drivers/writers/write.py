"""Writes through the Python driver with its default settings, until the input ends. README.md describes the arguments."""

import itertools
import os
import sys
import threading
import time

from neo4j import Driver, GraphDatabase, ManagedTransaction

DATABASE = "neo4j"
PAUSE_BETWEEN_WRITES_S = 0.4
HURRY_S = 2
STATEMENT, STYLES, *CLIENTS = sys.argv[1:]
hurry_until = 0.0


def report(line: str) -> None:
    # One system call writes the whole line, so the lines of the threads do not mix.
    os.write(1, (line.replace("\n", " ") + "\n").encode())


def write_and_pause(transaction: ManagedTransaction, key: str, pause_ms: int) -> None:
    transaction.run(STATEMENT, key=key).consume()
    time.sleep(pause_ms / 1000)
    report(f"committing {key}")


def write(driver: Driver, style: str, key: str) -> None:
    if style == "query":
        report(f"committing {key}")
        driver.execute_query(STATEMENT, key=key, database_=DATABASE)
    else:
        with driver.session(database=DATABASE) as session:
            session.execute_write(write_and_pause, key, int(style))


def keep_writing(driver: Driver, client: str, style: str) -> None:
    for number in itertools.count():
        key = f"{client}/{style}/{number}"
        try:
            write(driver, style, key)
            report(f"acknowledged {key}")
        except Exception as error:
            report(f"failed {key} {type(error).__name__} {getattr(error, 'code', '')} {error}")
        if time.monotonic() > hurry_until:
            time.sleep(PAUSE_BETWEEN_WRITES_S)


def main() -> None:
    global hurry_until
    for argument in CLIENTS:
        client, address = argument.split("=")
        driver = GraphDatabase.driver(address)
        for style in STYLES.split(","):
            threading.Thread(target=keep_writing, args=(driver, client, style), daemon=True).start()
    for _ in sys.stdin:
        hurry_until = time.monotonic() + HURRY_S
    os._exit(0)


main()
