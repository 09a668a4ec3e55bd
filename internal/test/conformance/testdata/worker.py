"""The Python worker under test. goworker_test.go describes its configuration and tasks."""

import asyncio
import ctypes
import json
import os
import signal
import sys
import time
from pathlib import Path

import grpc

import escapement

CONFIG = json.loads(os.environ["ESCAPEMENT_CONFORMANCE_WORKER"])
POLL = 0.02


class ReverseCodec:
    def encode(self, data):
        return data[::-1]

    decode = encode


access = {
    "token": CONFIG["Token"],
    "tls": grpc.ssl_channel_credentials(Path(CONFIG["CA"]).read_bytes()) if CONFIG["CA"] else None,
    "codec": ReverseCodec() if CONFIG["Codec"] else None,
}
client = escapement.Client(CONFIG["Addresses"], **access)
worker = escapement.Worker(
    CONFIG["Addresses"],
    name=CONFIG["Name"],
    concurrency=CONFIG["Concurrency"],
    isolation="process" if CONFIG["Isolated"] else "thread",
    labels=CONFIG["Labels"],
    resources=CONFIG["Resources"],
    directory=CONFIG["Dir"] or None,
    drain_timeout=CONFIG["Drain"] / 1e9,
    **access,
    **({"patience": CONFIG["Patience"] / 1e9} if CONFIG["Patience"] else {}),
)


def announce(event, script):
    os.write(1, f"{event} {script['Name']} {escapement.current().attempt}\n".encode())


def start(script):
    escapement.current().progress(0)  # starts the heartbeat timeout, which the tasks do not declare
    for line in script["Log"] or ():
        escapement.current().log.warning("%s", line)
    announce("started", script)
    if script["HoldGIL"]:
        ctypes.PyDLL(None).sleep(script["HoldGIL"])
    if script["Abort"]:
        signal.raise_signal(signal.SIGKILL)


def held(script):
    if script["Progress"]:
        escapement.current().progress(0.5, script["Progress"])
    return script["Hold"] and not Path(CONFIG["Gates"], script["Name"]).exists()


def finish(script, resumed):
    run = escapement.current()
    if run.attempt < script["FailUntil"]:
        raise (escapement.PermanentError if script["Permanent"] else OSError)("out of paper")
    return {
        "Worker": worker.name,
        "Attempt": run.attempt,
        "Key": run.idempotency_key,
        "Resumed": resumed,
        "GPUs": run.units("gpu") or None,
        "Padding": "x" * script["Pad"],
    }


def perform(script):
    run = escapement.current()
    resumed = run.resume("")
    if script["Checkpoint"] and run.attempt == 1:
        run.checkpoint(script["Checkpoint"])
    start(script)
    try:
        while held(script):
            (time.sleep if script["Stubborn"] else run.sleep)(POLL)
    except escapement.Stopped:
        if script["SaveOnStop"]:
            run.checkpoint(script["SaveOnStop"])
        announce("stopped", script)
        raise
    return finish(script, resumed)


async def perform_async(script):
    run = escapement.current()
    resumed = run.resume("")
    if script["Checkpoint"] and run.attempt == 1:
        await run.checkpoint_async(script["Checkpoint"])
    start(script)
    while held(script):
        try:
            await asyncio.sleep(POLL)
        except asyncio.CancelledError:
            if script["Stubborn"]:
                continue
            if script["SaveOnStop"]:
                await run.checkpoint_async(script["SaveOnStop"])
            announce("stopped", script)
            raise
    return finish(script, resumed)


def refusal(error):
    holder = error.run_id if isinstance(error, escapement.DuplicateError) else None
    return {"Result": holder, "Error": error.code}


def relay(order):
    try:
        run_id = client.enqueue(order["Task"], order["Input"], unique=order["Unique"] or None)
        return {"Result": client.wait(run_id)}
    except escapement.Error as error:
        return refusal(error)


async def relay_async(order):
    try:
        unique = order["Unique"] or None
        run_id = await client.enqueue_async(order["Task"], order["Input"], unique=unique)
        return {"Result": await client.wait_async(run_id)}
    except escapement.Error as error:
        return refusal(error)


async def echo_async(value):
    return value


async def serve():
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, worker.stop)
    await worker.run_async()


ASYNC = CONFIG["Async"]
worker.task("echo")(echo_async if ASYNC else lambda value: value)
worker.task("relay")(relay_async if ASYNC else relay)
worker.task("work")(perform_async if ASYNC else perform)
worker.task("pay", at_most_once=True, queue="payments", timeout=3600)(
    perform_async if ASYNC else perform
)

try:
    if ASYNC:  # asyncio.run would wait at exit for a stubborn handler
        asyncio.new_event_loop().run_until_complete(serve())
    else:
        worker.run()
except escapement.Error as error:
    print(error.code, error, sep="\n")
    sys.exit(1)
