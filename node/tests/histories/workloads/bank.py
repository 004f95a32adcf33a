"""Moves money between accounts, and reads all balances."""

from random import Random

from checks import bank
from checks.bank import ACCOUNTS, OPENING_BALANCE, Balances, Operation, Transfer
from client import Client, Statements
from history import Outcome, Transaction

MAX_AMOUNT = 40
ROWS = "collect([a.number, a.balance, a.writer])"
TRANSFER = """
    MATCH (source:Account {number: $source}), (target:Account {number: $target}) WHERE source.balance >= $amount
    SET source.balance = source.balance - $amount, source.writer = $id
    SET target.balance = target.balance + $amount, target.writer = $id
    CREATE (:Receipt {transfer: $id})
    RETURN count(*) AS moved"""


class Bank:
    name = "bank"
    setup = [
        "CREATE CONSTRAINT account_number IF NOT EXISTS FOR (a:Account) REQUIRE a.number IS UNIQUE",
        f"""UNWIND range(0, {ACCOUNTS - 1}) AS number
            MERGE (a:Account {{number: number}}) ON CREATE SET a.balance = {OPENING_BALANCE}, a.writer = 0""",
    ]
    kinds = ["transfer", "total"]
    check = staticmethod(bank.check)

    def transact(self, client: Client, random: Random) -> Transaction[Operation]:
        explicit = random.random() < 0.5
        if random.random() < 0.4:
            balances = Balances()
            boundary = random.randrange(1, ACCOUNTS)
            return client.attempt(self.name, balances, explicit, lambda statements: _read(statements, balances, boundary))
        source, target = random.sample(range(ACCOUNTS), 2)
        transfer = Transfer(source, target, random.randint(1, MAX_AMOUNT))
        return client.attempt(self.name, transfer, explicit, lambda statements: _transfer(statements, transfer))

    def read_all(self, client: Client) -> bool:
        balances = Balances()

        def audit(statements: Statements) -> None:
            texts = [f"MATCH (a:Account) RETURN {ROWS} AS rows", "MATCH (r:Receipt) RETURN collect(r.transfer) AS receipts"]
            row = statements.run_all(texts)
            balances.rows = row["rows"]
            balances.receipts = row["receipts"]

        return client.attempt(self.name, balances, True, audit).outcome is Outcome.COMMITTED

    def kind_of(self, transaction: Transaction[Operation]) -> str:
        if isinstance(transaction.operation, Balances):
            return "total"
        return "transfer" if transaction.operation.moved else "too little money"


def _read(statements: Statements, balances: Balances, boundary: int) -> None:
    """Reads the accounts in two parts, which must come from the same snapshot."""
    texts = [
        f"MATCH (a:Account) WHERE a.number < $boundary RETURN {ROWS} AS lower",
        f"MATCH (a:Account) WHERE a.number + 0 >= $boundary RETURN {ROWS} AS upper",
    ]
    row = statements.run_all(texts, boundary=boundary)
    balances.rows = row["lower"] + row["upper"]


def _transfer(statements: Statements, transfer: Transfer) -> None:
    if not statements.explicit:
        row = statements.run(TRANSFER, source=transfer.source, target=transfer.target, amount=transfer.amount).row
        transfer.moved = row["moved"] > 0
        return
    # Some transfers lock their accounts, in an order that can deadlock. Faults take these locks away at any moment.
    if transfer.amount % 4 == 0:
        for number in (transfer.source, transfer.target):
            statements.run("MATCH (a:Account {number: $number}) SET a._lock = true REMOVE a._lock", number=number)
    # The client computes the new balances, so only the conflict check of the commit prevents a lost update.
    read = """MATCH (source:Account {number: $source}), (target:Account {number: $target})
        RETURN source.balance AS source, target.balance AS target"""
    row = statements.run(read, source=transfer.source, target=transfer.target).row
    assert row, f"T{statements.id} does not find the accounts of {transfer}"
    transfer.moved = row["source"] >= transfer.amount
    if transfer.moved:
        write = "MATCH (a:Account {number: $number}) SET a.balance = $balance, a.writer = $id"
        statements.run(write, number=transfer.source, balance=row["source"] - transfer.amount)
        statements.run(f"{write} CREATE (:Receipt {{transfer: $id}})", number=transfer.target, balance=row["target"] + transfer.amount)
