"""Typed handlers, schedules, process isolation and queries of 9bc8fd90."""

import json
import os
import sys
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from typing import Any

import escapement
from escapement.testing import run_task

ADDRESS, TOKEN = os.environ["SCHEDULER"], os.environ["WORKER_TOKEN"]
worker = escapement.Worker(ADDRESS, token=TOKEN, app="shop", prune=True, concurrency=1)
worker.schedule("yearly", "shop.crash", cron="0 9 1 1 *", zone="Europe/Berlin")


@dataclass
class Invoice:
    due: datetime


@worker.task("shop.extend", typed=True)
def extend(invoice: Invoice) -> Invoice:
    return Invoice(invoice.due + timedelta(days=30))


@worker.task("shop.crash", isolation="process", attempts=1)
def crash(_: None) -> None:
    os._exit(3)


def use(client: escapement.Client) -> dict[str, Any]:
    invoice = Invoice(datetime(2030, 1, 1, tzinfo=timezone.utc))
    ids = client.enqueue_many("shop.extend", [invoice, invoice])
    seen = {
        "days": [client.wait(run_id, result_type=Invoice).due.day for run_id in ids],
        "state": client.get(ids[0]).state,
        "canceled": [client.cancel(ids[0]), client.cancel(client.enqueue("shop.crash", delay=60))],
        "tested": run_task(worker, "shop.extend", invoice),
    }
    try:
        client.wait(client.enqueue("shop.crash"))
    except escapement.RunError as error:
        seen["crash"] = error.code
    return seen


if __name__ == "__main__":
    if sys.argv[1] == "worker":
        worker.run()
    else:
        with escapement.Client(ADDRESS, token=TOKEN) as client:
            print(json.dumps(use(client)))
