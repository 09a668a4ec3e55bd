#!/usr/bin/env bash
# Usage: check.sh
#
# Exports telemetry from a node, a Go worker and a Python worker through a real
# OpenTelemetry Collector on loopback. Requires Python with the venv module.
set -euo pipefail
cd "$(dirname "$0")/../.."

cache=$PWD/.cache/otel
"${GO:-go}" -C scripts/collector build -o "$cache/collector" .

[ -x "$cache/venv/bin/pip" ] || python3 -m venv "$cache/venv"
mapfile -t pinned < <(grep -E '^(grpcio|protobuf|opentelemetry-sdk)=' python/requirements-dev.txt)
"$cache/venv/bin/pip" install -q --disable-pip-version-check --no-compile "${pinned[@]}" opentelemetry-exporter-otlp-proto-http

ESCAPEMENT_COLLECTOR=$cache/collector ESCAPEMENT_OTEL_PYTHON=$cache/venv/bin/python \
  "${GO:-go}" test -count 1 -v -run '^TestLongOTel_' ./cmd/escapement
