#!/usr/bin/env bash
# Usage: run.sh 'RELEASE...' [PYTEST_FLAG...]
#
# Runs each release's own Python tests, unchanged, against the package in the working tree.
# They show changes in behavior that a comparison of signatures misses. A test must pass
# unless expected_failures.toml explains why it fails. Releases without the package are
# skipped. Requires Python 3.11 or later with the venv module, and installs under .cache.
set -euo pipefail
cd "$(dirname "$0")/../.."
cache=$PWD/.cache/python-releases

[ -d "$cache/venv" ] || python3 -m venv "$cache/venv"
mapfile -t pinned < <(grep -hE '^(grpcio|hypothesis|opentelemetry-sdk|protobuf|pydantic|pytest|trustme)==' python/requirements-dev.txt scripts/schemathesis/requirements.txt)
"$cache/venv/bin/pip" install -q --disable-pip-version-check --no-compile "${pinned[@]}"

export PYTHONPATH=$PWD/python/src:$PWD/scripts/python-releases PYTHONPYCACHEPREFIX=$cache/pycache
export PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 no_grpc_proxy=127.0.0.1
unset PYTHONDONTWRITEBYTECODE # the tests start many interpreters

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

status=0
for release in $1; do
  release=$(git rev-parse "$release^{commit}" | cut -c 1-8)
  tests=$(git ls-tree --name-only "$release" python/tests)
  [ -n "$tests" ] || continue

  echo "tests of $release"
  git archive --prefix "$release/" "$release" ':!python/src' | tar -x -C "$work"
  # test_pool.py assembles a worker from private classes, so it counts only from 0.7.0 on.
  ignored=()
  git merge-base --is-ancestor 73b42ea4 "$release" || ignored=(--ignore tests/test_pool.py)
  (cd "$work/$release/python" && "$cache/venv/bin/python" -m pytest -q --tb=short -rfEx -p no:cacheprovider \
    -p release_plugin --release "$release" "${ignored[@]}" tests "${@:2}") || status=1
done
exit $status
