"""What a handler does to its process or event loop affects only its own run."""

import asyncio
import logging
import sys
import threading

import escapement
from escapement import _pb as pb

HANG = 120


async def exits_in_subtask(exits):
    async def step():
        sys.exit(2)

    if exits:
        await asyncio.gather(step())


def check_exit_fails_one_run(node):
    stream = node.next("Work")
    stream.assign(1, input=b"true")
    report = node.report()
    assert report.outcome == pb.Report.FAILED
    assert "SystemExit" in report.error
    stream.assign(2)
    assert node.report().outcome == pb.Report.SUCCEEDED


def test_exit_in_subtask(node, serve):
    serve(exits_in_subtask)
    check_exit_fails_one_run(node)


def test_exit_in_subtask_on_shared_loop(node):
    worker = escapement.Worker(node.address, patience=3600)
    worker.task("task")(exits_in_subtask)

    async def main():
        running = asyncio.create_task(worker.run_async())
        try:
            await asyncio.to_thread(check_exit_fails_one_run, node)
        finally:
            worker.stop()
        await running
        assert asyncio.get_running_loop().get_task_factory() is None

    asyncio.run(main())


def test_closed_loop_stops_worker(node, monkeypatch):
    monkeypatch.setattr("escapement._worker._EXCHANGE_TIMEOUT", HANG)
    worker = escapement.Worker(node.address, patience=3600)
    worker.task("task")(exits_in_subtask)
    loop = asyncio.new_event_loop()
    running = loop.create_task(worker.run_async())
    loop.run_until_complete(asyncio.to_thread(node.next, "Work"))
    running.get_coro().close()
    loop.close()
    assert node.next("Close").session == 1


def test_failed_thread_stops_worker(node, serve, monkeypatch):
    def fail(*_):
        raise MemoryError

    monkeypatch.setattr("escapement._logs.LogSender.take", fail)
    assert "the logs thread failed" in str(serve(lambda _: None).exception(HANG))


def test_standard_logging_reaches_run_log(node, serve, caplog):
    caplog.set_level(logging.DEBUG, "app")
    log, private = logging.getLogger("app"), logging.getLogger("app.private")
    private.propagate = False

    def handler(_):
        log.info("page %d", 7)
        escapement.current().log.warning("once")
        log.debug("too detailed")
        private.error("not propagated")
        other = threading.Thread(target=log.info, args=["outside the handler"])
        other.start()
        other.join()

    handlers = list(logging.root.handlers)
    serve(handler, capture_logs=True)  # pytest has logging handlers of its own
    node.next("Work").assign(1)
    node.report()
    assert node.logged() == ["page 7", "once"]
    assert "page 7" in caplog.messages
    assert logging.root.handlers == handlers
