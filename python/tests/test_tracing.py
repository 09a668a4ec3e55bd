"""Spans of attempts, and trace context in handlers and calls."""

import json
import os

import pytest
from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

import escapement

TRACE, CALLER = 0xABC, 0xDEF
PARENT = f"00-{TRACE:032x}-{CALLER:016x}-01"


@pytest.fixture
def attempt(node, serve):
    """Execute one traced attempt, and return its report and spans."""

    def attempt(handler, isolation="thread", shared=True, parent=PARENT):
        spans, provider = InMemorySpanExporter(), TracerProvider()
        provider.add_span_processor(SimpleSpanProcessor(spans))
        serve(handler, tracer_provider=provider, isolation=isolation)
        node.next("Work").assign(1, traceparent=parent, shared_trace=shared)
        return node.report(), spans.get_finished_spans()

    return attempt


def observe(_):
    span = trace.get_current_span().get_span_context()
    return [f"{span.span_id:016x}", escapement.current().traceparent]


async def observe_async(_):
    return observe(None)


def decline(_):
    raise ValueError("card declined")


def crash(_):
    os._exit(7)


@pytest.mark.parametrize(
    ("handler", "isolation"), [(observe, "thread"), (observe_async, "thread"), (observe, "process")]
)
def test_handler_continues_shared_trace(attempt, handler, isolation):
    report, (span,) = attempt(handler, isolation)
    own = f"{span.context.span_id:016x}"
    assert (span.name, span.parent.span_id) == ("run task", CALLER)
    assert span.attributes["escapement.outcome"] == "succeeded"
    assert json.loads(report.result) == [own, f"00-{TRACE:032x}-{own}-01"]


def test_other_attempts_link_to_caller(attempt):
    _, (span,) = attempt(observe, shared=False)
    assert span.parent is None
    assert [link.context.span_id for link in span.links] == [CALLER]


def test_unsampled_caller_records_nothing(attempt):
    report, spans = attempt(observe, parent=PARENT[:-1] + "0")
    assert not spans
    assert json.loads(report.result)[1].endswith("-00")


def test_failure_has_error_and_stack(attempt):
    _, (span,) = attempt(decline)
    assert span.status.description == "ValueError: card declined"
    assert "in decline" in span.events[0].attributes["exception.stacktrace"]


def test_span_survives_crash_of_child(attempt):
    _, (span,) = attempt(crash, "process")
    assert "status 7" in span.status.description


def test_worker_without_provider_passes_trace_on(node, serve):
    with escapement.Client(node.address) as client:
        serve(lambda _: client.enqueue("next", None))
        node.next("Work").assign(1, traceparent=PARENT, shared_trace=True)
        node.report()
    assert node.next("Enqueue").traceparent == PARENT


def test_client_sends_current_span(node):
    tracer = TracerProvider().get_tracer("test")
    with escapement.Client(node.address) as client, tracer.start_as_current_span("request") as span:
        client.enqueue("task", None)
    assert f"-{span.context.span_id:016x}-" in node.next("Enqueue").traceparent
