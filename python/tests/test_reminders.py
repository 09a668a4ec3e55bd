"""Finding a run by its key, moving it, and zones."""

import asyncio
import copy
from collections.abc import Callable
from datetime import datetime, timedelta, timezone
from typing import Any
from uuid import UUID
from zoneinfo import ZoneInfo

import grpc
import pytest

import escapement
from escapement import _pb as pb
from escapement.testing import FakeClient, FakeExecution

RUN = str(UUID(int=0))
NINE = datetime(2030, 1, 2, 9, tzinfo=ZoneInfo("Asia/Tokyo"))


def test_find_and_reschedule_send_their_arguments(node: Any) -> None:
    with escapement.Client(node.address, enqueue_timeout=120) as client:
        assert asyncio.run(client.find_async("remind", "renewal", tenant="acme")) == RUN
        asyncio.run(client.reschedule_async(RUN, at=NINE, queue="late"))
        client.reschedule(RUN, delay=0)
        client.reschedule(RUN, priority="low")

    find = node.next("Find")
    assert (find.task, find.key, find.tenant) == ("remind", "renewal", "acme")
    sent = [node.next("Reschedule") for _ in range(3)]
    assert [(q.at, q.due_now, q.priority, q.queue) for q in sent] == [
        (NINE.timestamp() * 1e9, False, "", "late"),
        (0, True, "", ""),
        (0, False, "low", ""),
    ]


def test_older_node_is_named_as_the_cause(node: Any) -> None:
    for method in ("Find", "Reschedule"):
        node.faults[method].append((grpc.StatusCode.UNIMPLEMENTED, "unimplemented"))
    with escapement.Client(node.address, enqueue_timeout=120) as client:
        for call in (lambda: client.find("remind", "k"), lambda: client.reschedule(RUN, delay=1)):
            with pytest.raises(escapement.Error, match="upgrade it") as raised:
                call()
            assert raised.value.code == "unimplemented"


def test_conflict_after_lost_response_is_unknown(node: Any) -> None:
    conflict = (grpc.StatusCode.FAILED_PRECONDITION, "conflict")
    node.faults["Reschedule"] += [(grpc.StatusCode.UNAVAILABLE, "no_leader"), conflict]
    with (
        escapement.Client(node.address, enqueue_timeout=120) as client,
        pytest.raises(escapement.OutcomeUnknownError),
    ):
        client.reschedule(RUN, delay=0)


@pytest.mark.parametrize(
    "arguments",
    [
        {},
        {"delay": 1, "at": NINE},
        {"delay": -1},
        {"at": NINE.replace(tzinfo=None)},
        {"priority": "urgent"},
        {"queue": ""},
    ],
)
def test_reschedule_rejects(arguments: dict[str, Any]) -> None:
    with pytest.raises((TypeError, ValueError)):
        FakeClient().reschedule(RUN, **arguments)


def test_find_does_not_take_none_for_every_tenant() -> None:
    tenant: Any = None
    with pytest.raises(TypeError, match="tenant"):
        FakeClient().find("remind", "renewal", tenant=tenant)


def test_fake_client_finds_moves_signals_and_cancels() -> None:
    client = FakeClient()
    first = client.enqueue("remind", unique="renewal", delay=60)
    client.enqueue("remind", unique="renewal")
    assert client.find("remind", "renewal") == first
    client.reschedule(first, at=NINE)
    client.reschedule(first, delay=timedelta(minutes=1), priority="high")
    client.signal(client.find("remind", "renewal"), "paid")
    assert client.cancel(first)
    assert client.cancel(first)

    assert client.rescheduled == [(first, {"at": NINE}), (first, {"delay": 60, "priority": "high"})]
    assert (client.canceled, client.signals) == ([first], [(first, "paid", None)])
    assert client.find("remind", "renewal") == first
    second = client.enqueue("remind", unique="renewal")
    assert client.find("remind", "renewal") == second

    for code, call in [
        ("conflict", lambda: client.reschedule(first, delay=1)),
        ("not_found", lambda: client.cancel(RUN)),
        ("not_found", lambda: client.find("other", "renewal")),
        ("not_found", lambda: client.find("remind", "renewal", tenant="acme")),
    ]:
        with pytest.raises(escapement.Error) as raised:
            call()
        assert raised.value.code == code


def test_fake_client_enforces_unique_keys_on_request() -> None:
    client = FakeClient(enforce_unique=True)
    tenants = ["acme", "zeta"]
    ids = [client.enqueue("remind", unique="k", unique_per_tenant=True, tenant=t) for t in tenants]
    assert [client.find("remind", "k", tenant=t) for t in tenants] == ids
    with pytest.raises(escapement.DuplicateError) as raised:
        client.enqueue("remind", unique="k", unique_per_tenant=True, tenant="zeta")
    assert (raised.value.run_id, len(client.enqueued)) == (ids[1], 2)


def test_zone_may_be_a_zoneinfo() -> None:
    client, berlin = FakeClient(), ZoneInfo("Europe/Berlin")
    client.schedules.set("bill", "charge", cron="@daily", zone=berlin)
    assert client.schedules.get("bill").definition["zone"] == "Europe/Berlin"

    client.reject_schedules("zone", berlin)
    offset: Any = timezone(timedelta(hours=1))
    specs = [escapement.ScheduleSpec("b", "c", cron="@daily", zone=z) for z in (berlin, offset)]
    rejected, unnamed = client.schedules.set_each(specs)
    assert "invalid value" in str(rejected.error)
    assert "zone must be a name or a ZoneInfo" in str(unnamed.error)


def test_find_defaults_to_the_tenant_of_a_handler() -> None:
    client = FakeClient()
    foreign = client.enqueue("remind", unique="k", tenant="zeta")
    with FakeExecution(tenant="acme"):
        with pytest.raises(escapement.Error, match="not found"):
            client.find("remind", "k")
        assert client.find("remind", "k", tenant="") == foreign


def test_handler_finds_the_reminder_that_it_has_set() -> None:
    client = FakeClient()
    plain = client.enqueue("remind", unique="k")
    with FakeExecution(tenant="acme"):
        own = client.enqueue("remind", unique="k", unique_per_tenant=True)
        assert client.find("remind", "k") == own
        client.cancel(own)
        assert client.find("remind", "k") == plain

        other = client.enqueue("remind", unique="other")
        assert asyncio.run(client.find_async("remind", "other")) == other
        assert client.find("remind", "other", tenant="acme") == other


def test_older_node_ignores_the_tenant_of_a_handler(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    client = FakeClient()
    response = pb.EditSchedulesResponse(results=[pb.ScheduleResult(outcome="created")])
    monkeypatch.setattr(client, "_edit_schedules", lambda *_: (copy.deepcopy(response), False))
    assert not client.schedules.set("a", "bill", cron="@daily").warnings
    with FakeExecution(tenant="acme"):
        assert not client.schedules.set("a", "bill", cron="@daily", tenant="acme").warnings
        (warning,) = client.schedules.set("a", "bill", cron="@daily").warnings
    assert warning.kind == "tenant_ignored"
    assert warning.text in caplog.text


def test_handler_reads_a_tenant_that_an_older_node_has_not_sent() -> None:
    client = FakeClient()
    run_id = client.enqueue("sign_up", tenant="acme")
    client.enqueue("remind", unique="k", unique_per_tenant=True, tenant="acme")
    spec = escapement.ScheduleSpec("each", "bill", cron="@daily")
    calls: list[Callable[[], object]] = [
        lambda: client.schedules.set("one", "bill", cron="@daily"),
        lambda: asyncio.run(client.schedules.set_async("async", "bill", cron="@daily")),
        lambda: client.schedules.set_each([spec]),
        lambda: client.find("remind", "k"),
    ]
    for call in calls:
        execution = FakeExecution(run_id=run_id)
        execution._assignment.tenant_known = False
        with execution:
            call()
    assert [schedule.tenant for schedule in client.schedules.list()] == ["acme"] * 3


def test_older_node_ignores_the_tenant_of_a_run(
    node: Any, caplog: pytest.LogCaptureFixture
) -> None:
    with escapement.Client(node.address) as client, FakeExecution(tenant="acme"):
        client.enqueue("remind", tenant="zeta")
        assert not caplog.text
        client.enqueue("remind")
    assert "ignores the handler's tenant 'acme'" in caplog.text
