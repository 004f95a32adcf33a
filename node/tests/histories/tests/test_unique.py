import unittest
from typing import Any

from checks.unique import CONSTRAINT_VIOLATED, Action, Claim, check
from history import Outcome, Transaction
from tests import ABORTED, UNKNOWN, named, transaction


def claim(
    id: int, action: Action, holders: list[int] | None, target: int | None = None, outcome: Outcome = Outcome.COMMITTED
) -> Transaction[Any]:
    """The transactions run one after another, in the order of their ids."""
    return transaction(id, 2 * id, 2 * id + 1, Claim(action, 0, target, holders), outcome)


def refused(id: int) -> Transaction[Any]:
    creation = claim(id, "create", None, outcome=ABORTED)
    creation.error_code = CONSTRAINT_VIOLATED
    return creation


FIRST = claim(1, "merge", [1])


class Claims(unittest.TestCase):
    def test_a_key_may_be_claimed_again_after_a_deletion(self) -> None:
        history = [FIRST, claim(2, "merge", [1]), refused(3), claim(4, "delete", [1], 1), claim(5, "scan", []), claim(6, "create", [6])]
        self.assertEqual(check(history), [])

    def test_unknown_transactions_may_take_effect_late(self) -> None:
        creation = [claim(1, "merge", None, outcome=UNKNOWN), claim(2, "seek", []), claim(3, "seek", [1])]
        deletion = [claim(4, "delete", None, 1, UNKNOWN), claim(5, "seek", [1]), claim(6, "merge", [6])]
        self.assertEqual(check(creation + deletion), [])

    def test_two_holders_in_one_read_are_found(self) -> None:
        history = [claim(1, "create", None, outcome=UNKNOWN), claim(2, "create", None, outcome=UNKNOWN), claim(3, "scan", [1, 2])]
        self.assertIn(("two holders", {1, 2, 3}), named(check(history)))

    def test_two_concurrent_creations_are_found(self) -> None:
        history = [transaction(id, 0, 1, Claim("merge", 0, None, [id])) for id in [1, 2]]
        self.assertEqual(named(check(history)), [("two holders", {1, 2})])

    def test_a_lost_holder_is_found(self) -> None:
        history = [FIRST, claim(2, "delete", [1], 1, ABORTED), claim(3, "seek", [])]
        self.assertEqual(named(check(history)), [("lost holder", {1, 3})])

    def test_a_deleted_holder_that_returns_is_found(self) -> None:
        history = [FIRST, claim(2, "delete", [1], 1), claim(3, "seek", [1])]
        self.assertEqual(named(check(history)), [("deleted holder", {2, 3})])

    def test_the_holder_of_an_aborted_transaction_is_found(self) -> None:
        history = [claim(1, "merge", [1], outcome=ABORTED), claim(2, "seek", [1])]
        self.assertEqual(named(check(history)), [("uncreated holder", {1, 2})])

    def test_the_refusal_of_a_free_key_is_found(self) -> None:
        self.assertEqual(named(check([FIRST, claim(2, "delete", [1], 1), refused(3)])), [("free key refused", {3})])
