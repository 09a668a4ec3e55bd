"""Enqueueing while no node is up: ce73d4f1 taught to retry, and 9bc8fd90 to read the code."""

import json
import os
import sys
from pathlib import Path

import escapement

ADDRESS, TOKEN = os.environ["SCHEDULER"], os.environ["WORKER_TOKEN"]


def retry(client: escapement.Client) -> None:
    run_id = None
    while True:
        try:
            client.enqueue("shop.resize", {"width": 800}, run_id=run_id)
            return
        except escapement.OutcomeUnknownError as error:
            run_id = error.run_id
            Path("unconfirmed").write_text(run_id)


def report(client: escapement.Client) -> None:
    try:
        client.enqueue("shop.resize")
    except escapement.Error as error:
        print(json.dumps(error.code))


with escapement.Client(ADDRESS, token=TOKEN, enqueue_timeout=2) as client:
    {"retry": retry, "report": report}[sys.argv[1]](client)
