import unittest
from typing import Any

from checks.bank import ACCOUNTS, OPENING_BALANCE, Balances, Transfer, check
from history import Outcome, Transaction
from tests import ABORTED, UNKNOWN, named, transaction


def transfer(outcome: Outcome = Outcome.COMMITTED) -> Transaction[Any]:
    return transaction(1, 0, 1, Transfer(source=0, target=1, amount=10, moved=True), outcome)


def read(withdrawn: int, deposited: int, receipts: list[int] | None = None) -> Transaction[Any]:
    rows = [[0, OPENING_BALANCE - withdrawn, 1], [1, OPENING_BALANCE + deposited, 1]]
    rows += [[account, OPENING_BALANCE, 0] for account in range(2, ACCOUNTS)]
    return transaction(2, 2, 3, Balances(rows, receipts))


class Bank(unittest.TestCase):
    def test_a_whole_transfer_passes(self) -> None:
        self.assertEqual(check([transfer(), read(10, 10, [1])]), [])

    def test_an_unknown_transfer_may_have_either_outcome(self) -> None:
        self.assertEqual(check([transfer(UNKNOWN), read(10, 10, [1])]), [])
        self.assertEqual(check([transfer(UNKNOWN), read(0, 0, [])]), [])

    def test_half_a_transfer_is_found(self) -> None:
        self.assertEqual(named(check([transfer(), read(10, 0)])), [("wrong total", {1, 2})])

    def test_a_negative_balance_is_found(self) -> None:
        self.assertEqual(named(check([transfer(), read(101, 101)])), [("negative balance", {1, 2})])

    def test_a_lost_transfer_is_found(self) -> None:
        self.assertEqual(named(check([transfer(), read(0, 0, [])])), [("lost transfer", {1, 2})])

    def test_a_doubled_transfer_is_found(self) -> None:
        self.assertEqual(named(check([transfer(), read(20, 20, [1, 1])])), [("doubled transfer", {1, 2})])

    def test_an_aborted_transfer_with_an_effect_is_found(self) -> None:
        self.assertEqual(named(check([transfer(ABORTED), read(10, 10, [1])])), [("aborted transfer", {1, 2})])

    def test_a_receipt_without_its_money_is_found(self) -> None:
        self.assertEqual(named(check([transfer(), read(0, 0, [1])])), [("wrong balance", {2})] * 2)
