#!/usr/bin/env bash
# Usage: run.sh [FLAG...]
#
# Compares the working tree's Python package with Dramatiq; see ../README.md. The first
# run installs its dependencies under .cache. ESCAPEMENT names a binary to use instead of
# building one.
set -euo pipefail
cd "$(dirname "$0")/../../.."

here=bench/peers/python
cache=$PWD/.cache/peers-python
if ! cmp -s "$here/requirements.txt" "$cache/installed"; then
  python3 -m venv --clear "$cache/venv"
  "$cache/venv/bin/pip" install --quiet --disable-pip-version-check -r "$here/requirements.txt" -r <(grep -E '^(grpcio|protobuf)==' python/requirements-dev.txt)
  cp "$here/requirements.txt" "$cache/installed"
fi
if [ -z "${ESCAPEMENT:-}" ]; then
  ESCAPEMENT=$cache/escapement
  "${GO:-go}" build -o "$ESCAPEMENT" ./cmd/escapement
fi

export PYTHONPATH=$PWD/python/src PYTHONPYCACHEPREFIX=$cache/pycache
exec "$cache/venv/bin/python" "$here/compare.py" --binary "$ESCAPEMENT" "$@"
