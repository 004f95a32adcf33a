"""Runs the planted faults and then the clusters under faults. README.md describes both."""

import logging
import shutil
import signal
import sys
import tempfile
from collections import Counter
from pathlib import Path

import copies
import faults
import network
import planted
import regions
from history import Anomaly
from options import Options, parse
from tally import Tally
from trial import Trial
from waiting import Failure

PRINTED_PER_KIND = 3
CANNOT_RUN = 77


def main() -> int:
    options = parse()
    if options.only == "regions" and (reason := network.why_unavailable()):
        print(reason, file=sys.stderr)
        return CANNOT_RUN
    # The driver logs every lost connection, and the history already records those.
    logging.getLogger("neo4j").setLevel(logging.CRITICAL)
    _stop_on_signals(options.time_limit_s)
    if options.folder is not None:
        options.folder.mkdir(parents=True, exist_ok=True)
    folder = Path(tempfile.mkdtemp(prefix="histories-", dir=options.folder))
    print(f"seed {options.seed}, members on {options.network}.*, files in {folder}")
    try:
        if options.only in (None, "planted"):
            planted.run(options, folder / "planted")
            shutil.rmtree(folder / "planted")
        if options.only != "planted":
            _run_trials(options, folder)
    except Failure as failure:
        print(f"FAILED with --seed {options.seed}: {failure}\nThe history, the logs and the data are kept in {folder}")
        return 1
    shutil.rmtree(folder)
    return 0


def _stop_on_signals(time_limit_s: int) -> None:
    """Turns signals into a failure of the main thread, which then ends the members and keeps the history."""

    def stop(number: int, _: object) -> None:
        if number == signal.SIGALRM:
            raise Failure(f"the time limit of {time_limit_s} s has passed")
        raise Failure(f"the run was stopped by {signal.Signals(number).name}")

    for number in [signal.SIGALRM, signal.SIGTERM, signal.SIGINT, signal.SIGHUP]:
        signal.signal(number, stop)
    signal.alarm(time_limit_s)


def _run_trials(options: Options, folder: Path) -> None:
    tally = Tally()
    for number in range(1, options.clusters + 1):
        trial_folder = folder / f"cluster{number}"
        trial = Trial(options, number, trial_folder)
        anomalies = trial.run()
        trial.history.save(trial_folder)
        if anomalies:
            _report(anomalies, trial_folder / "anomalies.txt")
            raise Failure(f"cluster {number} has these anomalies: {dict(Counter(each.kind for each in anomalies))}")
        tally.add(trial.history)
        for data_directory in trial_folder.glob("*/"):
            shutil.rmtree(data_directory)
    print(tally)
    if gaps := tally.gaps(regions.KINDS if options.only == "regions" else faults.KINDS + copies.KINDS):
        raise Failure(f"these hardly occurred: {'; '.join(gaps)}")
    print(f"PASSED: {tally.committed} committed transactions in {options.clusters} clusters, and no anomaly")


def _report(anomalies: list[Anomaly], file: Path) -> None:
    file.write_text("".join(f"{anomaly}\n\n" for anomaly in anomalies))
    printed: Counter[str] = Counter()
    for anomaly in anomalies:
        printed[anomaly.kind] += 1
        if printed[anomaly.kind] <= PRINTED_PER_KIND:
            print(anomaly)


if __name__ == "__main__":
    sys.exit(main())
