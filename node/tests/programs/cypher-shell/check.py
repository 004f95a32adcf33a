"""Pipes scripts into cypher-shell, and compares what it prints."""

import subprocess

from steps import ADDRESS, contains, raises, run, same


class ShellError(Exception):
    pass


def shell(script: str, scheme: str = "bolt") -> list[str]:
    command = ["java", "-XX:TieredStopAtLevel=1", "org.neo4j.shell.Main", "--address", f"{scheme}://{ADDRESS}"]
    command += ["--username", "neo4j", "--password", "any", "--history", "in-memory", "--format", "plain"]
    result = subprocess.run(command, input=script, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise ShellError(result.stdout + result.stderr)
    return result.stdout.splitlines()


def parameters_and_transactions_work() -> None:
    script = """
        :param {name: 'Ada', born: date('1815-12-10')}
        :begin
        CREATE (:Person {name: $name})-[:KNOWS {since: 1833}]->(:Person {name: 'Charles'});
        :commit
        :begin
        MATCH (p:Person) DETACH DELETE p;
        :rollback
        MATCH (a)-[k]->() RETURN a, k, $born AS born;
    """
    same(shell(script), ["a, k, born", '(:Person {name: "Ada"}), [:KNOWS {since: 1833}], 1815-12-10'])


def an_error_ends_the_script() -> None:
    with raises(ShellError, "/ by zero"):
        shell("RETURN 1 / 0; CREATE (:Unreached);")
    same(shell("MATCH (n:Unreached) RETURN count(n) AS n;"), ["n", "0"])


def a_plan_tells_the_type_of_its_statement() -> None:
    contains("\n".join(shell("EXPLAIN CREATE (n:Person);")), 'Statement: "WRITE_ONLY"')


def the_system_database_lists_the_databases() -> None:
    script = """
        :use system
        SHOW DATABASES YIELD name, type, writer, currentStatus WHERE name = 'system';
        :use neo4j
        USE neo4j MATCH (p:Person) RETURN count(p) AS n;
    """
    expected = ["name, type, writer, currentStatus", '"system", "system", TRUE, "online"', "n", "2"]
    same(shell(script), expected)
    same(shell(script, scheme="neo4j"), expected)


def sysinfo_lists_the_databases() -> None:
    contains("\n".join(shell(":sysinfo\n")), '"system"', '"primary"', '"online"')


run(
    parameters_and_transactions_work,
    an_error_ends_the_script,
    a_plan_tells_the_type_of_its_statement,
    the_system_database_lists_the_databases,
    sysinfo_lists_the_databases,
)
