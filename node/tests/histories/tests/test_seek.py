import unittest

from checks.seek import Change, Row, Search, check
from tests import named, transaction

INSIDE: Row = [0, 5, 1]
OUTSIDE: Row = [1, 9, 2]
WITHOUT_VALUE: Row = [2, None, 2]


def anomalies(found: list[Row], scan_used_index: bool = False) -> list[tuple[str, set[int]]]:
    search = Search("index", 3, 5, found=found, scanned=[INSIDE, OUTSIDE, WITHOUT_VALUE], scan_used_index=scan_used_index)
    writers = [transaction(1, 0, 1, Change("set value", 0, 5)), transaction(2, 0, 1, Change("set value", 1, 9))]
    return named(check([*writers, transaction(3, 2, 3, search)]))


class Seeks(unittest.TestCase):
    def test_the_rows_within_the_range_pass(self) -> None:
        self.assertEqual(anomalies([INSIDE]), [])

    def test_a_missing_row_is_found(self) -> None:
        self.assertEqual(anomalies([]), [("seek differs from scan", {1, 3})])

    def test_a_surplus_row_is_found(self) -> None:
        self.assertEqual(anomalies([INSIDE, OUTSIDE]), [("seek differs from scan", {2, 3})])

    def test_a_doubled_row_is_found(self) -> None:
        self.assertEqual(anomalies([INSIDE, INSIDE]), [("seek differs from scan", {1, 3})])

    def test_a_scan_that_uses_the_index_is_reported(self) -> None:
        self.assertEqual(anomalies([INSIDE], scan_used_index=True), [("same plan", {3})])
