"""Results that wait for a node, in memory and on disk."""

import os
import queue
import shutil
import threading
from pathlib import Path

import grpc
import pytest

import escapement
from escapement import _pb as pb
from escapement import _spool

HANG = 120
GOLDEN = Path(__file__).parent / "testdata" / "version1.result"  # never regenerate it


class Outage:
    """Fails every Report until end is called."""

    def __init__(self, answer):
        self._answer = answer
        self.noticed, self.ended = threading.Event(), threading.Event()
        self.end = self.ended.set

    def answer(self, method, request, context):
        if method == "Report" and not self.ended.is_set():
            self.noticed.set()
            context.abort(grpc.StatusCode.UNKNOWN, "outage")
        return self._answer(method, request, context)


@pytest.fixture
def outage(node, monkeypatch):
    outage = Outage(node._answer)
    monkeypatch.setattr(node, "_answer", outage.answer)
    return outage


@pytest.fixture
def saved(monkeypatch):
    """The paths of the results that are written to disk."""
    paths, write = queue.SimpleQueue(), _spool._write

    def record(path, data):
        write(path, data)
        if path.suffix == ".result":
            paths.put(path)

    monkeypatch.setattr(_spool, "_write", record)
    return paths


@pytest.mark.parametrize("why", [pb.Refused.NOT_LEADING, pb.Refused.ENDED])
def test_result_of_lost_lease_is_delivered_before_credit(node, serve, outage, why):
    serve(lambda _: "paid")
    stream = node.next("Work")
    stream.assign(1)
    assert outage.noticed.wait(HANG)
    stream.send(cancel=pb.Cancel(ended=[pb.Ended(run=b"\1" * 16, fence=1, why=pb.Ended.LOST)]))
    stream.send(refused=pb.Refused(why=why))

    stream = node.next("Work")
    for _ in range(2):  # credit would follow the first
        stream.pings.get(timeout=HANG)
    assert stream.attach.credit.any == 0
    assert stream.credits.empty()

    outage.end()
    request = node.next("Report")
    assert (request.session, request.reports[0].result) == (1, b'"paid"')
    assert stream.credits.get(timeout=HANG).any > 0


def test_result_after_lost_lease_is_reported_as_canceled(node, serve):
    started = threading.Event()

    def pay(_):
        started.set()
        with pytest.raises(escapement.Stopped):
            escapement.current().sleep(HANG)
        return "paid"

    serve(pay)
    stream = node.next("Work")
    stream.assign(1)
    assert started.wait(HANG)
    stream.send(cancel=pb.Cancel(ended=[pb.Ended(run=b"\1" * 16, fence=1, why=pb.Ended.LOST)]))
    report = node.report()
    assert (report.outcome, report.result) == (pb.Report.CANCELED, b'"paid"')


@pytest.mark.parametrize(("options", "want"), [({}, 0), ({"patience": 10}, 10**10)])
def test_patience_is_sent_only_if_set(node, options, want):
    worker = escapement.Worker(node.address, **options)
    worker.task("task")(lambda _: worker.stop())
    threading.Thread(target=lambda: node.next("Work").assign(1)).start()
    worker.run()
    assert node.next("Open").patience == want


def test_rejected_report_does_not_withhold_credit(node, serve):
    node.faults["Report"] += [(grpc.StatusCode.RESOURCE_EXHAUSTED, "resource_exhausted")] * 1000
    serve(lambda _: "paid")
    stream = node.next("Work")
    stream.assign(1)
    node.report()
    stream.send(refused=pb.Refused(why=pb.Refused.NOT_LEADING))
    assert node.next("Work").credits.get(timeout=HANG).any > 0
    node.faults["Report"].clear()


def test_waiting_results_are_saved_until_acknowledged(node, serve, outage, saved, tmp_path):
    serve(lambda _: "paid", directory=tmp_path)
    stream = node.next("Work")
    stream.assign(1)
    assert outage.noticed.wait(HANG)
    stream.assign(2)  # it waits behind the first
    paths = [saved.get(timeout=HANG) for _ in range(2)]
    assert {_spool.decode(path.read_bytes()).reports[0].fence for path in paths} == {1, 2}

    outage.end()
    assert [node.report().fence, node.report().fence] == [1, 2]
    stream.assign(3)
    node.report()
    assert not any(path.exists() for path in paths)


def test_result_and_name_survive_a_shutdown(node, serve, outage, tmp_path, monkeypatch):
    monkeypatch.setattr(_spool, "SAVE_AFTER", HANG)
    monkeypatch.setattr("escapement._worker.GRACE", 0)
    worker = escapement.Worker(node.address, directory=tmp_path / "new", patience=3600)
    worker.task("task")(lambda _: worker.stop() or "paid")
    threading.Thread(target=lambda: node.next("Work").assign(1)).start()
    with pytest.raises(escapement.Error, match="not reported"):
        worker.run()
    node.next("Open")
    assert len(list(tmp_path.glob("new/*.result"))) == 1

    outage.end()
    serve(print, directory=tmp_path / "new")
    assert node.next("Open").name == worker.name
    assert node.requests["Report"].get_nowait().reports[0].result == b'"paid"'
    assert os.listdir(tmp_path / "new") == ["name"]


def test_damaged_files_are_kept_and_others_delivered(node, serve, tmp_path, caplog):
    data = GOLDEN.read_bytes()
    damaged = {"a.result": b"", "b.result": data[:-1], "c.result": data.replace(b"paid", b"laid")}
    for name, content in {**damaged, "d.result": data}.items():
        (tmp_path / name).write_bytes(content)
    node.faults["Report"].append((grpc.StatusCode.RESOURCE_EXHAUSTED, "overloaded"))

    serve(print, directory=tmp_path)
    node.next("Open")
    request = node.next("Report")
    assert (request.session, request.reports[0].result) == (7, b'"paid"')
    assert node.next("Report") == request
    assert sorted(os.listdir(tmp_path)) == [*damaged, "name"]
    assert all(name in caplog.text for name in damaged)


def test_wrong_token_stops_the_worker_and_keeps_results(node, serve, tmp_path):
    shutil.copy(GOLDEN, tmp_path)
    node.faults["Report"].append((grpc.StatusCode.UNAUTHENTICATED, "unauthenticated"))
    assert serve(print, directory=tmp_path).exception(HANG).code == "unauthenticated"
    assert (tmp_path / GOLDEN.name).exists()


def test_failing_disk_does_not_stop_delivery(node, serve, tmp_path, monkeypatch, caplog):
    monkeypatch.setattr(_spool, "SAVE_AFTER", 0)
    serve(lambda _: shutil.rmtree(tmp_path / "gone"), directory=tmp_path / "gone")
    node.next("Work").assign(1)
    assert node.report().outcome == pb.Report.SUCCEEDED
    assert "in memory only" in caplog.text
