"""Sends settings, which it gets in the syntax of schedule files, as Python's own values."""

import concurrent.futures
import json
import re
import sys
import tempfile
import threading
from datetime import date, datetime, timedelta
from pathlib import Path

import escapement

UNITS = {"s": "seconds", "m": "minutes", "h": "hours"}


def native(value):
    if isinstance(value, dict):
        return {"except_" if key == "except" else key: native(v) for key, v in value.items()}
    if isinstance(value, list):
        return [native(item) for item in value]
    if not isinstance(value, str):
        return value
    if re.fullmatch(r"\d+[smh]", value):
        return timedelta(**{UNITS[value[-1]]: int(value[:-1])})
    if re.fullmatch(r"\d{4}-\d\d-\d\d", value):
        return date.fromisoformat(value)
    if re.fullmatch(r"\d{4}-.*Z", value):
        return datetime.fromisoformat(value.replace("Z", "+00:00"))
    if value.startswith("BEGIN:VCALENDAR"):
        path = Path(directory, "calendar.ics")
        path.write_text(value)
        return path
    return value


worker = escapement.Worker(sys.argv[1], app="press", patience=3600)
with tempfile.TemporaryDirectory() as directory:
    settings = native(json.loads(sys.argv[2]))
    for name, options in settings["Schedules"].items():
        worker.schedule(name, options.pop("task", None), options.pop("input", None), **options)
for name, options in settings["Tasks"].items():
    worker.task(name, **options)(print)
for name, options in settings["Queues"].items():
    worker.queue(name, **options)

declared = threading.Event()
worker.task("declared")(lambda _: declared.set())
worker.schedule("zz-last", "declared", every=1, max_runs=1)
with concurrent.futures.ThreadPoolExecutor() as threads:
    running = threads.submit(worker.run)
    running.add_done_callback(lambda _: declared.set())
    declared.wait()
    worker.stop()
    running.result()

with escapement.Client(sys.argv[1]) as client:
    for name, options in settings["Runs"].items():
        client.enqueue(name, **options)
