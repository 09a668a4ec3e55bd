"""Queues, debouncing, holidays, literal unions and the fake client of 73b42ea4."""

import json
import os
import sys
from dataclasses import dataclass
from datetime import date
from typing import Literal

import escapement
from escapement.testing import FakeClient

ADDRESS, TOKEN = os.environ["SCHEDULER"], os.environ["WORKER_TOKEN"]
worker = escapement.Worker(ADDRESS, token=TOKEN, app="shop", prune=True)
worker.queue("mail", limit=20, key_limit=1, rate={"n": 100, "per": 1})
worker.schedule(
    "yearly", "shop.send", "team", cron="0 6 1 1 *", except_=[{"days": [date(2099, 1, 1)]}]
)


@dataclass
class Charge:
    cents: int
    kind: Literal["charge"] = "charge"


@dataclass
class Refund:
    cents: int
    kind: Literal["refund"] = "refund"


@worker.task("shop.send", queue="mail")
def send(to: str) -> str:
    return f"sent to {to}"


@worker.task("shop.book", typed=True)
def book(entry: Charge | Refund) -> str:
    return type(entry).__name__


def checkout(client: escapement.Client) -> str:
    run_id = client.enqueue("order", {"cents": 500})
    client.signal(run_id, "paid", key="payment-1")
    return run_id


def use(client: escapement.Client) -> dict[str, object]:
    drafts = [
        client.enqueue("shop.send", to, debounce="draft", debounce_delay=3600) for to in ("a", "b")
    ]
    merged = client.get(drafts[0]).input
    client.cancel(drafts[0])

    fake = FakeClient()
    order = checkout(fake)
    assert fake.signals == [(order, "paid", None)]
    return {
        "debounced": [drafts[0] == drafts[1], merged],
        "sent": client.wait(client.enqueue("shop.send", "team", key="team")),
        "booked": client.wait(client.enqueue("shop.book", {"cents": 500, "kind": "refund"})),
        "faked": fake.enqueued,
    }


if __name__ == "__main__":
    if sys.argv[1] == "worker":
        worker.run()
    else:
        with escapement.Client(ADDRESS, token=TOKEN) as client:
            print(json.dumps(use(client)))
