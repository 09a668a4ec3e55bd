"""Valid calls of which the node warns."""

import json
import os

import escapement

with escapement.Client(os.environ["SCHEDULER"], token=os.environ["WORKER_TOKEN"]) as client:
    client.enqueue("python", queue="emial", delay=3600, expire_after=60, unique="k", tenant="a")
    try:
        client.enqueue("python", unique="k", tenant="b")
    except escapement.DuplicateError as error:
        print(json.dumps(error.code))
