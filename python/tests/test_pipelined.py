"""The overlap with which set_each encodes one batch while it sends another."""

import threading

import pytest

from escapement._blocking import Closed, pipelined, sleep

LIMIT = 30  # seconds; only a failing test waits this long


def never():
    pass


def test_produces_next_item_on_callers_thread_during_call():
    produced = [threading.Event() for _ in range(4)]
    threads = set()

    def items():
        for i in range(3):
            threads.add(threading.current_thread())
            produced[i].set()
            yield i
        produced[3].set()

    def call(i, _check):
        assert produced[i + 1].wait(LIMIT)
        return i * 2

    assert pipelined(items(), call, never) == [0, 2, 4]
    assert threads == {threading.current_thread()}


def test_starts_no_call_after_a_failure():
    called = []

    def call(i, _check):
        called.append(i)
        if i == 1:
            raise OSError("no node")

    with pytest.raises(OSError, match="no node"):
        pipelined(range(5), call, never)
    assert called == [0, 1]


def test_finishes_call_when_items_fail():
    failing, applied = threading.Event(), []

    def items():
        yield 0
        failing.set()
        raise OSError("cursor closed")

    def call(i, check):
        assert failing.wait(LIMIT)
        sleep(0.01, check)
        applied.append(i)

    with pytest.raises(OSError, match="cursor closed"):
        pipelined(items(), call, never)
    assert applied == [0]


def test_abandons_call_when_interrupted():
    started, abandoned = threading.Event(), threading.Event()

    def call(_item, check):
        started.set()
        try:
            sleep(LIMIT, check)
        except Closed:
            abandoned.set()

    def interrupt():
        if started.is_set():
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        pipelined([0], call, interrupt)
    assert abandoned.wait(LIMIT)
