"""The measured curves: when they count as level, and their plot."""

from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from statistics import median

from matplotlib.figure import Figure


@dataclass(frozen=True)
class Quantity:
    """A curve is level if the summary of its last third is at most `tolerance` times that of its middle third."""

    name: str
    summary: Callable[[list[float]], float]
    tolerance: float


# The use of a resource falls at each checkpoint, so its peaks are compared.
MEMORY = Quantity("Resident memory (MiB)", max, 1.1)
DISK = Quantity("Disk (MiB)", max, 1.1)
OPEN_FILES = Quantity("Open files", max, 1.2)
LATENCY = Quantity("p99 latency (ms)", median, 1.3)


class Curves:
    def __init__(self, interval_s: float) -> None:
        self._interval_s = interval_s
        self._samples: dict[Quantity, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))

    def add(self, quantity: Quantity, owner: str, value: float) -> None:
        self._samples[quantity][owner].append(value)

    def latest(self) -> str:
        return "; ".join(
            f"{quantity.name}: {' '.join(f'{values[-1]:.0f}' for values in owners.values())}"
            for quantity, owners in self._samples.items()
        )

    def still_rising(self) -> list[str]:
        rising = []
        for quantity, owners in self._samples.items():
            for owner, values in owners.items():
                third = len(values) // 3
                middle = quantity.summary(values[-2 * third : -third])
                last = quantity.summary(values[-third:])
                if last > middle * quantity.tolerance:
                    rising.append(f"{quantity.name} of {owner} rose from {middle:.0f} to {last:.0f}")
        return rising

    def plot(self, file: Path) -> None:
        figure = Figure(figsize=(10, 6), layout="constrained")
        for axes, (quantity, owners) in zip(figure.subplots(2, 2).flat, self._samples.items()):
            for owner, values in owners.items():
                minutes = [(number + 1) * self._interval_s / 60 for number in range(len(values))]
                axes.plot(minutes, values, label=owner)
            axes.set(title=quantity.name, xlabel="Minutes", ylim=(0, None))
            axes.legend()
        figure.savefig(file)
