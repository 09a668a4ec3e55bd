"""The Escapement worker that compare.py starts, with its options as JSON."""

import json
import os
import sys

import escapement


def noop(_: str) -> None:
    pass


if __name__ == "__main__":
    worker = escapement.Worker(token=os.environ["WORKER_TOKEN"], **json.loads(sys.argv[1]))
    worker.task("noop")(noop)
    worker.run()
