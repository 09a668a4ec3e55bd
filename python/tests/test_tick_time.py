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
