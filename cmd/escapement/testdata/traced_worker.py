"""The worker of docs/opentelemetry.md. Its arguments are a node's address and token."""

import sys

from opentelemetry import trace
from opentelemetry.exporter.otlp.proto.http.trace_exporter import OTLPSpanExporter
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor

import escapement

provider = TracerProvider()
provider.add_span_processor(BatchSpanProcessor(OTLPSpanExporter()))
trace.set_tracer_provider(provider)

worker = escapement.Worker(sys.argv[1], token=sys.argv[2], tracer_provider=provider)


@worker.task("charge")
def charge(_: object) -> None:
    if escapement.current().attempt == 1:
        raise ValueError("card declined")
    with escapement.Client(sys.argv[1], token=sys.argv[2]) as client:
        client.enqueue("report", None)


worker.run()
