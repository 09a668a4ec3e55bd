"""Adapts Schemathesis to the HTTP API."""

import json
import random
from typing import Any

import schemathesis
from schemathesis import (
    Case,
    CheckContext,
    DeserializationContext,
    HookContext,
    Response,
)

EXPECTED_PROBLEMS = {
    503: "urn:escapement:problem:overloaded",
    504: "urn:escapement:problem:no-reply",
}

MINIMAL_BODIES: dict[str, dict[str, object]] = {
    "POST /runs": {"task": "send"},
    "POST /runs/change": {"options": {"priority": "high"}},
    "POST /runs/{id}/change": {"priority": "high"},
    "POST /runs/{id}/reschedule": {"priority": "high"},
    "POST /schedules": {"id": "digest", "task": "send", "cron": "@daily"},
    "POST /triggers/preview": {"cron": "@daily"},
    "POST /updates/{name}": {"start": {"task": "desk", "unique": "on demand"}},
    "PUT /schedules/{id}": {"note": "tuning"},
}


@schemathesis.hook
def map_body(ctx: HookContext, body: object) -> object:
    """Reduce a body with many optional fields to a valid one plus one field.

    Dozens of generated fields are almost never all valid, so such requests
    would not get past validation.
    """
    minimal = MINIMAL_BODIES.get(ctx.operation.label) if ctx.operation else None
    if minimal is None or not isinstance(body, dict):
        return body
    fields = random.Random(repr(body)).sample(sorted(body), min(len(body), 1))
    return minimal | {name: body[name] for name in fields}


@schemathesis.hook
def map_query(_ctx: HookContext, query: object) -> object:
    """Remove the site, since the target has none and would only return 404."""
    if not isinstance(query, dict):
        return query
    return {name: value for name, value in query.items() if name != "site"}


@schemathesis.check
def no_unexpected_server_error(
    _ctx: CheckContext, response: Response, _case: Case[Any]
) -> None:
    """Fail on any 5xx except backpressure and an unanswered update.

    A generated request may lower a queue's max_waiting, and later enqueues must
    then be rejected with 503. An update times out with 504 if its run is paused
    or does not receive updates.
    """
    if response.status_code < 500:
        return
    expected = EXPECTED_PROBLEMS.get(response.status_code)
    if expected and response.json().get("type") == expected:
        return
    raise AssertionError(f"server error {response.status_code}")


@schemathesis.deserializer("text/event-stream")
def event_payloads(_ctx: DeserializationContext, response: Response) -> list[object]:
    """Return each event's data, which is what a stream's schema describes."""
    lines = response.content.decode().split("\n")
    return [
        json.loads(line.removeprefix("data: "))
        for line in lines
        if line.startswith("data: ")
    ]
