"""Runs one program in two regions, whose schedules must stay where they are."""

import concurrent.futures
import contextlib
import sys

import escapement

ADDRESS = sys.argv[1]


@contextlib.contextmanager
def region(client, name):
    worker = escapement.Worker(ADDRESS, name=name, labels={"region": name})
    worker.task("export", requires={"region": name})(lambda _: name)
    worker.task(f"ping_{name}")(lambda _: None)
    with concurrent.futures.ThreadPoolExecutor() as threads:
        running = threads.submit(worker.run)
        try:
            while not running.done():
                try:
                    client.wait(client.enqueue(f"ping_{name}"))
                    break
                except escapement.Error as error:  # until the worker has connected
                    if error.code != "unknown_task":
                        raise
                    concurrent.futures.wait([running], 0.05)
            yield
        finally:
            worker.stop()
        running.result()


with escapement.Client(ADDRESS) as client, region(client, "eu"):
    schedules = client.schedules
    for name in ("untouched", "edited"):
        assert not schedules.set(name, "export", every=3600).warnings

    with region(client, "us"):
        assert not schedules.set("edited", "export", every=7200).warnings
        assert not schedules.set("chosen", "export", every=3600, requires={"region": "eu"}).warnings
        (warning,) = schedules.set("late", "export", every=3600).warnings
        assert warning.kind == "task_varies"

        ran = {s.id: client.wait(schedules.run_now(s.id)) for s in schedules.list()}
        assert ran == {"untouched": "eu", "edited": "eu", "chosen": "eu", "late": "us"}, ran
