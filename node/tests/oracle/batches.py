"""Makes random statements that apply a batch of events with several writing clauses."""

from random import Random

from files import Case

GRAPH = "UNWIND [1, 2, 3] AS id CREATE (:N {id: id, p: 0})"

BEGINNINGS = (
    "MERGE (a:N {id: e.a}) MERGE (b:N {id: e.b})",
    "MATCH (a:N {id: e.a}), (b:N {id: e.b}) WITH * ORDER BY e.v",
)


def event(random: Random, number: int) -> str:
    flag = random.choice(["true", "false"])
    return f"{{v: {number}, a: {random.randint(1, 3)}, b: {random.randint(1, 3)}, flag: {flag}}}"


def simple_write(random: Random) -> str:
    node = random.choice("ab")
    key = random.choice("pq")
    label = random.choice("XY")
    value = f"e.v * {random.randint(1, 9)}"
    return random.choice(
        [
            f"SET {node}.{key} = {value}",
            f"SET {node}.{key} = {value}",
            f"SET {node} += {{{key}: {value}}}",
            f"REMOVE {node}.{key}",
            f"SET {node}:{label}",
            f"REMOVE {node}:{label}",
        ]
    )


def clause(random: Random) -> str:
    write = simple_write(random)
    condition = random.choice(["e.flag", "NOT e.flag"])
    return random.choice(
        [
            write,
            write,
            f"FOREACH (_ IN CASE WHEN {condition} THEN [1] ELSE [] END | {write})",
            f"WITH * CALL (a, b, e) {{ WITH * WHERE {condition} {write} }}",
            f"WITH * WHERE {condition} {write}",
            "CREATE (a)-[:R {v: e.v}]->(b)",
        ]
    )


def statement(random: Random) -> str:
    events = ", ".join(event(random, number) for number in range(1, 5))
    clauses = [clause(random) for _ in range(random.randint(2, 4))]
    return " ".join([f"UNWIND [{events}] AS e", random.choice(BEGINNINGS), *clauses])


def random_case(statements: int) -> Case:
    """Returns the same statements for the same number. Each is rolled back after its graph was compared."""
    random = Random(1)
    return [GRAPH, *(f":try {statement(random)}" for _ in range(statements))]
