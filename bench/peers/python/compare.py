"""Runs no-op tasks on Escapement and Dramatiq in turn, and prints a Markdown table."""

import argparse
import collections
import json
import os
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from importlib import metadata

from systems import BATCH, Dramatiq, Escapement, Process, Processes, System

EXECUTION = "Execution in one worker process (tasks/s)"
BULK = "Enqueueing many (tasks/s)"
P50 = "Single enqueue, p50 (ms)"
P99 = "Single enqueue, p99 (ms)"

WARM_UP = 20  # enqueue calls
SINGLES = 500
POLL = 0.025  # seconds
STALL_TIMEOUT = 60  # seconds


def measure(system: System, tasks: int, threads: int) -> dict[str, float]:
    """Fill an empty queue, and then have one worker drain it."""
    latencies = []
    for _ in range(WARM_UP + SINGLES):
        start = time.perf_counter()
        system.enqueue()
        latencies.append(1000 * (time.perf_counter() - start))
    percentiles = statistics.quantiles(latencies[WARM_UP:], n=100)

    start = time.perf_counter()
    system.enqueue_many(tasks)
    bulk = tasks / (time.perf_counter() - start)

    total = WARM_UP + SINGLES + tasks
    if (stored := system.unfinished()) != total:
        raise RuntimeError(f"the server has {stored} of {total} tasks")
    worker = system.start_worker(threads)
    left, start = drain(system, worker, tasks)  # the single tasks warm the worker up
    _, end = drain(system, worker, 0)
    if left == 0:
        raise RuntimeError("the queue drained between two polls; raise --tasks")
    system.verify(total)
    return {EXECUTION: left / (end - start), BULK: bulk, P50: percentiles[49], P99: percentiles[98]}


def drain(system: System, worker: Process, target: int) -> tuple[int, float]:
    """Wait until at most target tasks are unfinished. Return their number and the time."""
    previous, progressed = -1, time.perf_counter()
    while (left := system.unfinished()) > target:
        if left != previous:
            previous, progressed = left, time.perf_counter()
        if worker.poll() is not None or time.perf_counter() - progressed > STALL_TIMEOUT:
            raise RuntimeError(f"the worker stopped with {left} tasks left")
        time.sleep(POLL)
    return left, time.perf_counter()


def summarize(values: list[float]) -> str:
    """Return the median and the range, to three significant digits."""
    median, low, high = (
        f"{float(f'{value:.3g}'):,g}"
        for value in (statistics.median(values), min(values), max(values))
    )
    return f"{median} ({low} to {high})"


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter
    )
    add = parser.add_argument
    add("--binary", required=True, help="the escapement program")
    add("--rounds", type=int, default=5, help="rounds of each system")
    add("--tasks", type=int, default=10_000, help="tasks per round")
    add("--threads", type=int, default=8, help="handlers that run at once")
    add("--only", choices=["Escapement", "Dramatiq"], help="skip the other system")
    reuse = '{"reuse_threads": true}'  # as Dramatiq does
    add("--worker-options", type=json.loads, default=reuse, help="arguments of Worker, as JSON")
    add("--prefetch", type=int, default=0, help="Dramatiq's prefetch; 0 is its default")
    arguments = parser.parse_args()
    if min(arguments.rounds, arguments.tasks, arguments.threads) < 1:
        parser.error("--rounds, --tasks and --threads must be positive")
    if not shutil.which("redis-server"):
        parser.error("redis-server is not on the PATH; on Debian, install redis-server")
    return arguments


def main() -> None:
    arguments = parse_arguments()
    binary, load = os.path.abspath(arguments.binary), os.getloadavg()[0]
    systems: dict[str, Callable[[Processes], System]] = {
        "Escapement": lambda processes: Escapement(processes, binary, arguments.worker_options),
        "Dramatiq": lambda processes: Dramatiq(processes, arguments.prefetch),
    }
    names = [arguments.only] if arguments.only else list(systems)

    samples: dict[tuple[str, str], list[float]] = collections.defaultdict(list)
    for number in range(arguments.rounds):
        for name in reversed(names) if number % 2 else names:
            with tempfile.TemporaryDirectory() as directory, Processes(directory) as processes:
                values = measure(systems[name](processes), arguments.tasks, arguments.threads)
            print(f"{name:10}", *(f"{value:10.2f}" for value in values.values()), file=sys.stderr)
            for metric, value in values.items():
                samples[metric, name].append(value)

    columns = [*names, "Ratio"] if len(names) == 2 else names
    print(f"| Measurement | {' | '.join(columns)} |\n| --- |{' ---: |' * len(columns)}")
    for metric in (EXECUTION, BULK, P50, P99):
        series = [samples[metric, name] for name in names]
        if len(series) == 2:
            series.append([ours / theirs for ours, theirs in zip(*series, strict=True)])
        print(f"| {metric} | {' | '.join(map(summarize, series))} |")

    redis = re.findall(r"v=(\S+)", subprocess.check_output(["redis-server", "-v"], text=True))[0]
    print(
        f"\nMedian and range of {arguments.rounds} rounds of {arguments.tasks:,} tasks, "
        f"with {arguments.threads} threads and batches of {BATCH:,}.\n"
        f"Dramatiq {metadata.version('dramatiq')} on Redis {redis}; "
        f"Python {sys.version.split()[0]}. "
        f"Cores: {os.cpu_count()}, with a load average of {load:.2f} at the start."
    )


if __name__ == "__main__":
    main()
