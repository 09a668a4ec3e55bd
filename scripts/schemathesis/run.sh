#!/usr/bin/env bash
# Tests the HTTP API of a temporary node on loopback against its OpenAPI document.
# Arguments are passed to "schemathesis run". Requires Python 3.11 or later with
# the venv module; the first run installs Schemathesis under .cache.
set -euo pipefail
cd "$(dirname "$0")/../.."

tools=$PWD/scripts/schemathesis
venv=$PWD/.cache/schemathesis

if ! cmp -s "$tools/requirements.txt" "$venv/requirements.txt"; then
  python3 -m venv --clear "$venv"
  "$venv/bin/pip" install --quiet --disable-pip-version-check --no-compile --no-deps -r "$tools/requirements.txt"
  cp "$tools/requirements.txt" "$venv"
fi

# A proxy in the environment must not receive the requests.
export no_proxy=127.0.0.1
export SCHEMATHESIS_HOOKS=$tools/hooks.py

# shellcheck disable=SC2016 # apitarget sets API_URL
"${GO:-go}" run ./internal/test/apitarget sh -c 'exec "$@" "$API_URL/openapi.json"' sh \
  "$venv/bin/schemathesis" --config-file "$tools/schemathesis.toml" run "$@"
