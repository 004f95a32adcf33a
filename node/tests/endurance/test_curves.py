import unittest

from curves import DISK, LATENCY, MEMORY, OPEN_FILES, Curves


def rises(quantity, value_at):
    curves = Curves(interval_s=60)
    for minute in range(60):
        curves.add(quantity, "member", value_at(minute))
    return bool(curves.still_rising())


class CurvesTest(unittest.TestCase):
    def test_steady_growth_is_reported(self):
        for quantity in [MEMORY, DISK, OPEN_FILES, LATENCY]:
            self.assertTrue(rises(quantity, lambda minute: 20 + minute), quantity.name)

    def test_a_cache_that_fills_is_level(self):
        self.assertFalse(rises(MEMORY, lambda minute: min(minute, 30)))

    def test_a_sawtooth_is_level_unless_its_peaks_grow(self):
        self.assertFalse(rises(DISK, lambda minute: 100 + minute % 13 * 10))
        self.assertTrue(rises(DISK, lambda minute: 100 + minute % 13 * 10 + 3 * minute))

    def test_one_slow_minute_is_no_trend(self):
        self.assertFalse(rises(LATENCY, lambda minute: 500 if minute == 55 else 10))
