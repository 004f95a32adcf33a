"""Checks transfers between accounts. The total never changes, and the balances follow from the transfers."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field

from history import Anomaly, Outcome, Transaction

ACCOUNTS = 16
OPENING_BALANCE = 100


@dataclass
class Transfer:
    source: int
    target: int
    amount: int
    # This is false if the source had too little money, and None if the client got no answer.
    moved: bool | None = None


@dataclass
class Balances:
    # Each row holds an account, its balance, and the transaction that wrote it last.
    rows: list[list[int]] | None = None
    # Every transfer stores its transaction id as a receipt. Only the final reads fetch the receipts.
    receipts: list[int] | None = field(default=None, repr=False)


Operation = Transfer | Balances


def check(transactions: list[Transaction[Operation]]) -> list[Anomaly]:
    by_id = {each.id: each for each in transactions}
    anomalies: list[Anomaly] = []
    for reader in transactions:
        read = reader.operation
        if not isinstance(read, Balances) or read.rows is None:
            continue
        total = sum(balance for _, balance, _ in read.rows)
        if total != ACCOUNTS * OPENING_BALANCE or sorted(row[0] for row in read.rows) != list(range(ACCOUNTS)):
            writers = [by_id[writer] for writer in sorted({row[2] for row in read.rows} & by_id.keys())]
            explanation = f"T{reader.id} reads a total of {total} in {len(read.rows)} accounts, after these transfers"
            anomalies.append(Anomaly("wrong total", explanation, [reader, *writers]))
        for account, balance, writer in read.rows:
            if balance < 0:
                explanation = f"T{writer} left {balance} in account {account}"
                anomalies.append(Anomaly("negative balance", explanation, [reader, by_id.get(writer, reader)]))
        if read.receipts is not None:
            anomalies += _audit(reader, read.rows, Counter(read.receipts), transactions)
    return anomalies


def _audit(
    reader: Transaction[Operation], rows: list[list[int]], receipts: Counter[int], transactions: list[Transaction[Operation]]
) -> Iterator[Anomaly]:
    expected = dict.fromkeys(range(ACCOUNTS), OPENING_BALANCE)
    for each in transactions:
        transfer = each.operation
        if not isinstance(transfer, Transfer):
            continue
        count = receipts[each.id]
        expected[transfer.source] -= count * transfer.amount
        expected[transfer.target] += count * transfer.amount
        explanation = f"T{reader.id} finds {count} receipts of T{each.id}"
        if count > 1:
            yield Anomaly("doubled transfer", explanation, [each, reader])
        elif count == 1 and (each.outcome is Outcome.ABORTED or transfer.moved is False):
            yield Anomaly("aborted transfer", explanation, [each, reader])
        elif count == 0 and each.outcome is Outcome.COMMITTED and transfer.moved and each.end < reader.start:
            yield Anomaly("lost transfer", explanation, [each, reader])
    for account, balance, writer in rows:
        if balance != expected.get(account):
            explanation = f"account {account} has {balance} after T{writer}, but the receipts give {expected.get(account)}"
            yield Anomaly("wrong balance", explanation, [reader])
