"""The schedule per customer of 73b42ea4. Arguments: worker, or an action and customer IDs."""

import json
import os
import sys

import escapement

ADDRESS, TOKEN = os.environ["SCHEDULER"], os.environ["WORKER_TOKEN"]
CRON, ZONE = "0 8 1 1 *", "Europe/Berlin"
worker = escapement.Worker(ADDRESS, token=TOKEN)


@worker.task("digest", timeout=30, attempts=5)
def digest(email: str) -> str:
    return f"sent to {email}"


def save(client: escapement.Client, customer: str, zone: str = ZONE) -> list[str | None]:
    """Returns the invalid fields."""
    email = f"{customer}@example.com"
    try:
        client.schedules.set(
            f"digest-{customer}", "digest", email, cron=CRON, zone=zone, tenant=customer
        )
    except escapement.ScheduleError as error:
        return [error.field]
    return []


def pause(client: escapement.Client, customer: str) -> None:
    client.schedules.pause(f"digest-{customer}")


def sync(client: escapement.Client, *customers: str) -> list[str]:
    specs = (
        escapement.ScheduleSpec(
            f"digest-{c}", "digest", f"{c}@example.com", cron=CRON, zone=ZONE, tenant=c
        )
        for c in customers
    )
    return [result.outcome for result in client.schedules.set_each(specs)]


def show(client: escapement.Client) -> list[object]:
    return [[s.id, s.task, s.queue, s.tenant, s.paused, s.next] for s in client.schedules.list()]


def close(client: escapement.Client, customer: str) -> None:
    for schedule in client.schedules.list(tenant=customer):
        client.schedules.delete(schedule.id)


if __name__ == "__main__":
    if sys.argv[1] == "worker":
        worker.run()
    else:
        action = globals()[sys.argv[1]]
        with escapement.Client(ADDRESS, token=TOKEN) as client:
            print(json.dumps(action(client, *sys.argv[2:]), default=str))
