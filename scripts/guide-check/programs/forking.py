"""A handler whose forked child enqueues with a client of its own."""

import json
import multiprocessing
import os
import sys
from typing import Any

import escapement

ADDRESS, TOKEN = os.environ["SCHEDULER"], os.environ["WORKER_TOKEN"]
worker = escapement.Worker(ADDRESS, token=TOKEN)


@worker.task("shop.double")
def double(n: int) -> int:
    return 2 * n


def enqueue_double(n: int) -> str:
    with escapement.Client(ADDRESS, token=TOKEN) as own:
        return own.enqueue("shop.double", n)


@worker.task("shop.delegate", attempts=1)
def delegate(n: int) -> Any:
    context = multiprocessing.get_context("fork")
    receiver, sender = context.Pipe(duplex=False)
    child = context.Process(target=lambda: sender.send(enqueue_double(n)))
    child.start()
    sender.close()
    try:
        assert receiver.poll(30), "the child hangs"
        return receiver.recv()
    finally:
        child.kill()
        child.join()


def use(client: escapement.Client) -> Any:
    return client.wait(client.wait(client.enqueue("shop.delegate", 21)))


if __name__ == "__main__":
    if sys.argv[1] == "worker":
        worker.run()
    else:
        with escapement.Client(ADDRESS, token=TOKEN) as client:
            print(json.dumps(use(client)))
