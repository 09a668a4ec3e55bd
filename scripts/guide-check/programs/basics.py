"""Handlers, options and errors of ce73d4f1."""

import json
import os
import sys
from typing import Any

import escapement

ADDRESS, TOKEN = os.environ["SCHEDULER"], os.environ["WORKER_TOKEN"]
worker = escapement.Worker(ADDRESS, token=TOKEN, labels={"gpu": "h100"}, resources={"gpu": 1})


@worker.task("shop.resize", timeout=30, attempts=5)
def resize(image: dict[str, int]) -> dict[str, int]:
    escapement.current().log.info("resizing")
    return {"width": image["width"] // 2}


@worker.task("shop.export", backoff=0.01)
def export(pages: int) -> int:
    run = escapement.current()
    run.check()
    page: int = run.resume(0)
    if page < pages:
        run.checkpoint(page + 1)
        raise OSError("connection reset")
    return page


@worker.task("shop.infer", requires={"gpu": "h100"}, uses={"gpu": 1})
async def infer(_: None) -> list[int]:
    return list(escapement.current().units("gpu"))


@worker.task("shop.reject")
def reject(_: None) -> None:
    raise escapement.PermanentError("no such account")


def use(client: escapement.Client) -> dict[str, Any]:
    seen = {
        "resize": client.wait(client.enqueue("shop.resize", {"width": 800}, meta={"by": "web"})),
        "export": client.wait(client.enqueue("shop.export", 2)),
        "infer": client.wait(client.enqueue("shop.infer")),
    }
    try:
        client.wait(client.enqueue("shop.reject"))
    except escapement.RunError as error:
        seen["failure"] = error.code
    try:
        for _ in range(2):
            client.enqueue("shop.reject", unique="once", delay=3600)
    except escapement.DuplicateError as error:
        seen["duplicate"] = error.code
    try:
        client.enqueue("unknown")
    except escapement.Error as error:
        seen["unknown"] = error.code
    return seen


if __name__ == "__main__":
    if sys.argv[1] == "worker":
        worker.run()
    else:
        with escapement.Client(ADDRESS, token=TOKEN) as client:
            print(json.dumps(use(client)))
