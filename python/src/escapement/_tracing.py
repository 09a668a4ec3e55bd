"""OpenTelemetry spans and W3C trace context.

OpenTelemetry is optional, so it is imported only if the application has imported it.
"""

from __future__ import annotations

import sys
import uuid
from typing import TYPE_CHECKING

from . import _pb as pb
from ._attempt import Attempt, Failure, Outcome

if TYPE_CHECKING:
    from opentelemetry.context import Context
    from opentelemetry.trace import Span, Tracer

SCOPE = "github.com/escapement-go/scheduler"

_OUTCOMES = {v.number: v.name.lower() for v in pb.Report.DESCRIPTOR.enum_values_by_name.values()}
_FAILURES = (pb.Report.FAILED, pb.Report.PERMANENT, pb.Report.UNREADABLE)
_MAX_MESSAGE = 1 << 10  # characters
_MAX_STACK = 4 << 10  # characters


def start_span(tracer: Tracer, attempt: Attempt) -> Span:
    """Start an attempt's span, and make it the attempt's trace context."""
    from opentelemetry import trace

    a = attempt.assignment
    caller = trace.get_current_span(_extract(a.traceparent)).get_span_context()
    span = tracer.start_span(
        f"run {a.task}",
        context=_extract(attempt.traceparent),
        kind=trace.SpanKind.CONSUMER,
        links=[trace.Link(caller)] if caller.is_valid and not a.shared_trace else [],
        attributes={
            "escapement.task": a.task,
            "escapement.run.id": str(uuid.UUID(bytes=a.run)),
            "escapement.attempt": a.attempt,
        },
    )
    attempt.traceparent = _traceparent_of(span)
    return span


def end_span(span: Span, report: pb.Report | None, outcome: Outcome) -> None:
    from opentelemetry import trace

    name = _OUTCOMES[report.outcome] if report else "lease_lost"
    span.set_attribute("escapement.outcome", name)
    if report and report.outcome in _FAILURES:
        message = report.error[:_MAX_MESSAGE]
        event = {"exception.message": message}
        if isinstance(outcome, Failure) and outcome.details:
            stack = outcome.details[-_MAX_STACK:]  # the innermost frames are last
            event["exception.stacktrace"] = stack.encode(errors="backslashreplace").decode()
        span.add_event("exception", event)
        span.set_status(trace.Status(trace.StatusCode.ERROR, message))
    span.end()


def activate(attempt: Attempt) -> None:
    """Make the attempt's span current. The caller discards its contextvars afterward."""
    if not attempt.traceparent or not _imported():
        return
    from opentelemetry import context, trace

    if attempt.span:
        context.attach(trace.set_span_in_context(attempt.span))
    else:
        context.attach(_extract(attempt.traceparent))


def current_traceparent() -> str:
    """Return the traceparent of the current span, or "" if there is none."""
    if not _imported():
        return ""
    from opentelemetry import trace

    return _traceparent_of(trace.get_current_span())


def _imported() -> bool:
    return "opentelemetry.trace" in sys.modules


def _extract(traceparent: str) -> Context:
    from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

    return TraceContextTextMapPropagator().extract({"traceparent": traceparent})


def _traceparent_of(span: Span) -> str:
    c = span.get_span_context()
    return f"00-{c.trace_id:032x}-{c.span_id:016x}-{c.trace_flags:02x}" if c.is_valid else ""
