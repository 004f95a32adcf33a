import unittest

from checks.counts import Census, Change, check
from tests import named, transaction


def anomalies(counted: dict[str, int], scanned: dict[str, int]) -> list[tuple[str, set[int]]]:
    writer = transaction(1, 0, 1, Change("link to hub", 0, 0))
    return named(check([writer, transaction(2, 2, 3, Census(counted=counted, scanned=scanned))]))


class Counts(unittest.TestCase):
    def test_equal_counts_pass(self) -> None:
        self.assertEqual(anomalies({"Spoke": 1, "OWNS": 0}, {"Spoke": 1}), [])

    def test_a_wrong_count_is_found(self) -> None:
        self.assertEqual(anomalies({"Spoke": 2}, {"Spoke": 1}), [("count differs from scan", {1, 2})])

    def test_a_missing_count_is_found(self) -> None:
        self.assertEqual(anomalies({}, {"USES at hub 0": 1}), [("count differs from scan", {1, 2})])
