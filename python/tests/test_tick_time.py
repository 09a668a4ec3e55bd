"""The tick's time in its schedule's zone."""

import json
from datetime import datetime
from zoneinfo import ZoneInfo

import pytest

import escapement
from escapement.testing import FakeExecution

TICK = datetime(2027, 3, 1, 9, tzinfo=ZoneInfo("Australia/Sydney"))


@pytest.mark.parametrize(
    ("zone", "hours", "want"),
    [
        ("Australia/Sydney", 11, "2027-03-01 09:00 Australia/Sydney"),
        ("Australia/Sydney", 10, "2027-03-01 08:00 UTC+10:00"),  # the node has other rules
        ("Pacific/Newly_Added", -10, "2027-02-28 12:00 UTC-10:00"),
        ("", 0, "2027-02-28 22:00 UTC"),
    ],
)
def test_tick_time_has_the_offset_of_the_node(node, serve, zone, hours, want):
    def handler(_):
        tick = escapement.current().tick_time
        return f"{tick:%Y-%m-%d %H:%M} {tick.tzinfo}"

    serve(handler)
    at = int(TICK.timestamp()) * 10**9
    node.next("Work").assign(1, tick_time=at, tick_zone=zone, tick_offset=hours * 3600)
    assert json.loads(node.report().result) == want


def test_fake_execution():
    run = FakeExecution(scheduled_at=TICK)
    assert (run.tick_time.month, run.scheduled_at.month) == (3, 2)
    assert FakeExecution(schedule="bill").tick_time is not None
    assert FakeExecution().tick_time is None


@pytest.mark.parametrize("zone", ["Australia/Sydney", "Pacific/Newly_Added"])
def test_period_has_the_offset_of_each_end(node, serve, zone):
    serve(lambda _: [at.isoformat() for at in escapement.current().period])
    start = datetime(2026, 9, 1, 9, tzinfo=TICK.tzinfo)
    node.next("Work").assign(
        1,
        tick_time=int(TICK.timestamp()) * 10**9,
        tick_zone=zone,
        tick_offset=11 * 3600,
        period_start=int(start.timestamp()) * 10**9,
        period_start_offset=10 * 3600,
    )
    want = ["2026-09-01T09:00:00+10:00", "2027-03-01T09:00:00+11:00"]
    assert json.loads(node.report().result) == want


def test_no_period_from_an_older_node(node, serve):
    serve(lambda _: [escapement.current().period])
    node.next("Work").assign(1, tick_time=int(TICK.timestamp()) * 10**9)
    assert json.loads(node.report().result) == [None]


def test_fake_period():
    period = (TICK.replace(month=2), TICK)
    run = FakeExecution(period=period)
    assert (run.period, run.tick_time) == (period, TICK)
    assert FakeExecution(schedule="bill").period is None
