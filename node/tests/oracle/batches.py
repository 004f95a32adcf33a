"""Makes random statements that apply a batch of events with several clauses that write, read or call procedures.

The statements leave out the differences that `docs/cypher.md` names under "The order of writes".
"""

import json
from random import Random

from files import Case

GRAPH = [
    "UNWIND [1, 2, 3] AS id CREATE (:N {id: id, p: 0, n: 0})",
    "MATCH (a:N), (b:N) WHERE b.id = a.id % 3 + 1 CREATE (a)-[:NEXT {w: 0}]->(b)",
]

# No beginning projects a value such as `e.b`. Neo4j would take it for a possible node, which conflicts with every creation.
BEGINNINGS = (
    "MERGE (a:N {id: e.a}) MERGE (b:N {id: e.b})",
    "MATCH (a:N {id: e.a}), (b:N {id: e.b}) WITH * ORDER BY e.v",
    "MATCH (a:N {id: e.a}) MATCH (b:N {id: e.b})",
    "MATCH (a:N {id: e.a}) UNWIND [e.b, 1] AS other MATCH (b:N {id: other})",
)

# A returned value moves barriers. It must not come from the graph, because Neo4j finds false conflicts for such values.
ENDINGS = ("FINISH", "FINISH", "RETURN count(*)", "RETURN e.v", "RETURN e")

# This share of the written values is read from the graph.
SHARE_OF_READ_VALUES = 0.12


class Clauses:
    """Makes the clauses of one statement. Every pattern has at most one match, because the order of matches is undefined."""

    def __init__(self, random: Random, has_apoc: bool) -> None:
        self.random = random
        self.has_apoc = has_apoc
        self.beginning = random.choice(BEGINNINGS)
        self.nodes = ["a", "b"]
        self.variables = 0

    def variable(self) -> str:
        self.variables += 1
        return f"x{self.variables}"

    def new_node(self) -> str:
        self.nodes.append(self.variable())
        return self.nodes[-1]

    def node(self) -> str:
        return self.random.choice(self.nodes)

    def value(self) -> str:
        if self.random.random() < SHARE_OF_READ_VALUES:
            return f"{self.node()}.{self.random.choice('pqn')}"
        return f"e.v * {self.random.randint(1, 9)}"

    def simple_write(self) -> str:
        node = self.node()
        key = self.random.choice("pq")
        label = self.random.choice("XY")
        value = self.value()
        return self.random.choice(
            [
                *[f"SET {node}.{key} = {value}"] * 3,
                f"SET {node} += {{{key}: {value}}}",
                f"REMOVE {node}.{key}",
                f"SET {node}:{label}",
                f"REMOVE {node}:{label}",
            ]
        )

    def write(self) -> str:
        write = self.simple_write()
        condition = self.random.choice(["e.flag", "NOT e.flag"])
        relationship = self.variable()
        return self.random.choice(
            [
                *[write] * 5,
                f"FOREACH (_ IN CASE WHEN {condition} THEN [1] ELSE [] END | {write})",
                f"WITH * CALL (*) {{ WITH * WHERE {condition} {write} }}",
                f"WITH * WHERE {condition} {write}",
                "CREATE (a)-[:R {v: e.v}]->(b)",
                f"CREATE (:Log {{v: e.v, seen: {self.value()}}})",
                f"MERGE (a)-[{relationship}:M]->(b) SET {relationship}.w = {self.value()}",
            ]
        )

    def search(self) -> str:
        known = self.node()
        found = self.new_node()
        return self.random.choice(
            [
                f"WITH * MATCH ({found}:N {{id: e.c}})",
                f"WITH * OPTIONAL MATCH ({found}:N {{id: e.c}})",
                f"WITH * CALL (e) {{ MATCH ({found}:N {{id: e.c}}) RETURN {found} }}",
                f"WITH * MATCH ({known})-[:NEXT]->({found}:N)",
                f"MERGE ({found}:N {{id: e.c}})",
            ]
        )

    def selection(self) -> str:
        node = self.node()
        clauses = [
            # Neo4j reads ahead when a limit is reached, so this one never is.
            "WITH * LIMIT 9",
            "WITH * SKIP 1",
            f"WITH * WHERE {node}.p < 8",
            f"WITH * WHERE NOT {node}:X",
            "WITH * ORDER BY e.v DESC, other" if "other" in self.beginning else "WITH * ORDER BY e.v DESC",
        ]
        # Neo4j 5.26 has no NEXT, and its DISTINCT reads one row ahead.
        if not self.has_apoc:
            clauses += ["WITH DISTINCT *", "RETURN * NEXT"] * 2
        return self.random.choice(clauses)

    def call_that_yields_a_node(self) -> str:
        node = self.random.choice("ab")
        key = self.random.choice("pq")
        label = self.random.choice("XY")
        value = self.value()
        merge_arguments = f"['N'], {{id: e.c}}, {{{key}: {value}}}, {{{key}: {value}}}"
        call = self.random.choice(
            [
                f"apoc.create.setProperty({node}, '{key}', {value})",
                f"apoc.create.addLabels({node}, ['{label}'])",
                f"apoc.create.removeLabels({node}, ['{label}'])",
                *[f"apoc.merge.node({merge_arguments})"] * 2,
                f"apoc.merge.node.eager({merge_arguments})",
            ]
        )
        return f"WITH * CALL {call} YIELD node AS {self.new_node()}"

    def other_call(self) -> str:
        node = self.random.choice("ab")
        key = self.random.choice("pq")
        value = self.value()
        result = self.variable()
        branches = f"'SET n.{key} = v RETURN 1', 'REMOVE n.{key} RETURN 1'"
        call = self.random.choice(
            [
                f"apoc.atomic.add({node}, 'n', e.v) YIELD newValue AS {result}",
                f"apoc.merge.relationship(a, 'M', {{}}, {{w: {value}}}, b, {{w: {value}}}) YIELD rel AS {result}",
                f"apoc.create.relationship(a, 'R', {{v: {value}}}, b) YIELD rel AS {result}",
                f"apoc.do.when(e.flag, {branches}, {{n: {node}, v: {value}}}) YIELD value AS {result}",
                f"apoc.cypher.run('RETURN n.{key} AS v', {{n: {node}}}) YIELD value AS {result} "
                f"CREATE (:Log {{v: e.v, seen: {result}.v}})",
            ]
        )
        return f"WITH * CALL {call}"

    def text(self) -> str:
        kinds = [*[self.write] * 4, self.search, self.selection]
        if self.has_apoc:
            kinds += [self.call_that_yields_a_node, self.other_call]
        clauses = [self.random.choice(kinds)() for _ in range(self.random.randint(2, 5))]
        text = " ".join([self.beginning, *clauses, self.write()])
        ending = self.random.choice(ENDINGS)
        # Between a condition and a procedure, Neo4j's estimates decide where the barrier for a returned value stands.
        has_estimated_barrier = "WHERE" in text and "CALL apoc." in text
        return f"{text} {'FINISH' if has_estimated_barrier else ending}"


def event(random: Random, number: int) -> dict[str, int]:
    """The node `c` does not always exist."""
    flag = random.random() < 0.5
    return {"v": number, "a": random.randint(1, 3), "b": random.randint(1, 3), "c": random.randint(1, 4), "flag": flag}


def random_case(statements: int, has_apoc: bool) -> Case:
    """Returns the same statements for the same arguments. Each is rolled back after its graph was compared."""
    random = Random(1)
    case = list(GRAPH)
    for _ in range(statements):
        case.append(":params " + json.dumps({"events": [event(random, number) for number in range(1, 5)]}))
        case.append(f":try UNWIND $events AS e {Clauses(random, has_apoc).text()}")
    return case
