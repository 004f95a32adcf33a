import unittest
from typing import Any

from checks.append import Append, Read, check
from history import Outcome, Transaction
from tests import ABORTED, UNKNOWN, named, transaction

X = 0
Y = 1


def read(key: int, *values: int) -> Read:
    return Read(key, [list(values)] if values else [])


def concurrent(id: int, *steps: Append | Read, outcome: Outcome = Outcome.COMMITTED) -> Transaction[Any]:
    return transaction(id, 0, 1, list(steps), outcome)


def later(id: int, *steps: Append | Read) -> Transaction[Any]:
    """Starts after all concurrent transactions, and after every later one with a smaller id."""
    return transaction(id, 2 * id, 2 * id + 1, list(steps))


class Lists(unittest.TestCase):
    def expect(self, kind: str, ids: set[int], *history: Transaction[Any]) -> None:
        self.assertEqual(named(check(list(history))), [(kind, ids)])

    def test_a_long_serial_history_passes(self) -> None:
        steps = [[read(id // 4, *range(id - id % 4, id)), Append(id // 4, id)] for id in range(4, 3000)]
        self.assertEqual(check([later(id, *each) for id, each in enumerate(steps, start=4)]), [])

    def test_concurrent_transactions_may_take_effect_in_any_order(self) -> None:
        history = [concurrent(1, read(X, 2), Append(X, 1), read(X, 2, 1)), concurrent(2, Append(X, 2)), later(3, read(X, 2, 1))]
        self.assertEqual(check(history), [])

    def test_a_write_cycle_is_found(self) -> None:
        writers = [concurrent(1, Append(X, 1), Append(Y, 1)), concurrent(2, Append(X, 2), Append(Y, 2))]
        self.expect("cycle", {1, 2}, *writers, later(3, read(X, 1, 2), read(Y, 2, 1)))

    def test_circular_information_flow_is_found(self) -> None:
        self.expect("cycle", {1, 2}, concurrent(1, Append(X, 1), read(Y, 2)), concurrent(2, Append(Y, 2), read(X, 1)))

    def test_write_skew_is_found(self) -> None:
        writers = [concurrent(1, read(Y), Append(X, 1)), concurrent(2, read(X), Append(Y, 2))]
        self.expect("cycle", {1, 2}, *writers, later(3, read(X, 1), read(Y, 2)))

    def test_a_stale_read_is_found_by_real_time(self) -> None:
        self.expect("cycle", {1, 3}, later(1, Append(X, 1)), later(2, read(Y)), later(3, read(X)), concurrent(4, read(Y)),
                    transaction(5, 0, 99, [read(X, 1)]))

    def test_an_aborted_transaction_must_read_one_snapshot(self) -> None:
        reader = concurrent(2, read(X), read(Y, 1), outcome=ABORTED)
        self.expect("cycle", {1, 2}, concurrent(1, Append(X, 1), Append(Y, 1)), reader, later(3, read(X, 1)))

    def test_an_unknown_transaction_may_commit_late_or_never(self) -> None:
        writers = [concurrent(1, Append(X, 1), outcome=UNKNOWN), concurrent(2, read(X), Append(X, 2), outcome=UNKNOWN)]
        self.assertEqual(check([*writers, later(3, read(X)), later(4, read(X, 1))]), [])

    def test_an_unknown_transaction_commits_wholly_or_not_at_all(self) -> None:
        writer = concurrent(1, Append(X, 1), Append(Y, 1), outcome=UNKNOWN)
        self.expect("cycle", {1, 2, 3}, writer, later(2, read(X, 1)), later(3, read(Y)))

    def test_an_aborted_read_is_found(self) -> None:
        self.expect("aborted read", {1, 2}, concurrent(1, Append(X, 1), outcome=ABORTED), later(2, read(X, 1)))

    def test_an_intermediate_read_is_found(self) -> None:
        self.expect("intermediate read", {1, 2}, concurrent(1, Append(X, 1), Append(X, 2)), concurrent(2, read(X, 1)))

    def test_reordered_appends_of_one_transaction_are_found(self) -> None:
        history = [concurrent(1, Append(X, 1), Append(X, 2)), later(2, Append(X, 3)), later(3, read(X, 2, 1, 3))]
        self.expect("torn appends", {1, 3}, *history)

    def test_a_lost_append_is_found(self) -> None:
        self.expect("lost append", {1, 3}, concurrent(1, Append(X, 1)), concurrent(2, Append(X, 2)), later(3, read(X, 2)))

    def test_a_doubled_append_is_found(self) -> None:
        self.expect("doubled append", {1, 2}, concurrent(1, Append(X, 1)), later(2, read(X, 1, 1)))

    def test_an_unwritten_value_is_found(self) -> None:
        self.expect("unwritten value", {1}, later(1, read(X, 7)))

    def test_two_nodes_for_one_key_are_found(self) -> None:
        self.expect("doubled list", {1}, later(1, Read(X, [[1], [2]])))

    def test_incompatible_orders_are_found(self) -> None:
        writers = [concurrent(1, Append(X, 1)), concurrent(2, Append(X, 2))]
        self.expect("incompatible orders", {3, 4}, *writers, later(3, read(X, 1, 2)), later(4, read(X, 2, 1)))

    def test_a_missed_own_append_is_found(self) -> None:
        self.expect("own writes", {1}, later(1, Append(X, 1), read(X)))

    def test_a_read_of_a_later_own_append_is_found(self) -> None:
        self.expect("own writes", {1}, later(1, read(X, 1), Append(X, 1)))
