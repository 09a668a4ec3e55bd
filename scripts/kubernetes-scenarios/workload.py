"""Enqueues jobs during a scenario, and checks the runs afterward."""

import threading
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timezone
from typing import Any
from urllib.parse import urlencode

from installation import REQUEST_ERRORS, Installation, is_ready, wait_for

TICK_SECONDS = 3
TICK_SCHEDULE = {
    "id": "tick",
    "task": "echo",
    "input": {"message": "tick"},
    "cron": f"*/{TICK_SECONDS} * * * * *",
    "overlap": "allow",
    "catch_up": "all",
}


def timestamp(text: str) -> float:
    return datetime.fromisoformat(text).timestamp()


class Workload:
    """Enqueues a 3 s job every 3 s, without retries, and counts the ready nodes."""

    def __init__(self, site: Installation) -> None:
        self.site = site
        self.start = self.end = int(time.time()) + 1
        self.acknowledged: list[str] = []
        self.errors: list[Exception] = []
        self.ready_nodes: list[int] = []
        self.runs: list[Any] = []
        self.stopped = threading.Event()
        self.pool = ThreadPoolExecutor(max_workers=8)
        self.loop = self.pool.submit(self.generate)

    def generate(self) -> None:
        while not self.stopped.is_set():
            self.pool.submit(self.enqueue)
            self.ready_nodes.append(sum(map(is_ready, self.site.pods())))
            self.stopped.wait(3)

    def enqueue(self) -> None:
        try:
            job = {"task": "echo", "input": {"message": "job", "sleep": "3s"}}
            self.acknowledged.append(self.site.api("runs", job)["id"])
        except REQUEST_ERRORS as error:
            self.errors.append(error)

    def stop(self) -> None:
        self.end = int(time.time())
        self.stopped.set()
        self.loop.result()
        self.pool.shutdown()

    def is_complete(self) -> bool:
        since = datetime.fromtimestamp(self.start - 60, timezone.utc).isoformat()
        query = {"state": "succeeded", "from": since, "limit": "200"}
        self.runs = []
        while True:
            page = self.site.api(f"runs?{urlencode(query)}")
            self.runs += page["runs"]
            if not page.get("next"):
                break
            query["after"] = page["next"]

        ticks = sorted(timestamp(run["nominal"]) for run in self.ticks())
        missing_jobs = set(self.acknowledged) - {run["id"] for run in self.runs}
        due = [t for t in range(self.start, self.end) if t % TICK_SECONDS == 0]
        return not missing_jobs and ticks == due

    def ticks(self) -> list[Any]:
        ticks = (run for run in self.runs if run.get("schedule") == "tick")
        return [run for run in ticks if self.start <= timestamp(run["nominal"]) < self.end]

    def verify(self) -> str:
        """Requires one successful run per acknowledged job and tick, and returns a summary."""
        wait_for("every job and tick to succeed", self.is_complete, 300)
        jobs = [run for run in self.runs if run["id"] in self.acknowledged]
        reassigned = sum(run["attempt"] > 1 for run in jobs + self.ticks())
        delay = max(timestamp(run["started"]) - timestamp(run["nominal"]) for run in self.ticks())
        return (
            f"{self.end - self.start} s, none lost, {reassigned} reassigned, "
            f"ticks up to {delay:.1f} s late, "
            f"{len(self.errors)}/{len(self.errors) + len(jobs)} enqueues failed, "
            f"at least {min(self.ready_nodes)} nodes ready"
        )
