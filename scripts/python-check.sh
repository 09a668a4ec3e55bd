#!/usr/bin/env bash
# Usage: python-check.sh [--short] [GO_TEST_FLAG...]
#
# Lints the Python sources, installs the package in python/ as users do, and runs its
# unit tests and the conformance suite. Requires Python 3.11 or later with the venv
# module; the first run installs tools under .cache.
#
# --short omits the installation from Git, the oldest dependencies, the unit tests named
# test_long, the conformance scenarios about a worker's lifecycle, and process isolation
# in all but three scenarios.
set -euo pipefail
cd "$(dirname "$0")/.."

short=false
if [ "${1:-}" = --short ]; then
  short=true
  scenarios='^Test(Client|Run)_/^(go|python|python_async)$|^TestRun_(Fails|IsCanceled|Logs)$'
  set -- -run "$scenarios" "${@:2}"
fi

cache=$PWD/.cache/python
venv=$cache/venv
export PYTHONPYCACHEPREFIX=$cache/pycache RUFF_CACHE_DIR=$cache/ruff MYPY_CACHE_DIR=$cache/mypy
export PIP_QUIET=1 PIP_DISABLE_PIP_VERSION_CHECK=1
export no_grpc_proxy=127.0.0.1
unset PYTHONDONTWRITEBYTECODE # the tests start many interpreters

pip_install() { "$venv/bin/pip" install --no-compile "$@"; }

# The oldest grpcio has no wheels for later versions of Python.
floors_installable() { python3 -c 'import sys; sys.exit(sys.version_info >= (3, 12))'; }

inputs=$(cat python/pyproject.toml python/requirements-dev.txt bench/peers/python/requirements.txt scripts/schemathesis/requirements.txt | cksum)
if [ "$(cat "$cache/installed" 2>/dev/null)" != "$inputs" ]; then
  rm -rf "$cache"
  python3 -m venv "$venv"
  pip_install -r python/requirements-dev.txt
  if floors_installable; then
    mapfile -t floors < <(sed -n 's/^dependencies = //p' python/pyproject.toml | grep -o '[a-z]*>=[0-9.]*' | sed 's/>=/==/')
    pip_install --target "$cache/oldest" "${floors[@]}"
  fi
  echo "$inputs" >"$cache/installed"
fi

echo 'lint'
typed=(python/src bench/peers/python examples/remote/worker.py scripts/schemathesis/hooks.py)
tests=(python/tests internal/test/conformance/testdata scripts/guide-check)
"$venv/bin/ruff" check --config python/pyproject.toml "${typed[@]}" "${tests[@]}" scripts/live-model
"$venv/bin/ruff" format --config python/pyproject.toml --diff python bench/peers/python examples/remote scripts/live-model "${tests[@]}"
"$venv/bin/mypy" --config-file python/pyproject.toml "${typed[@]}"
# The converter's libraries are too large to install for their types alone.
"$venv/bin/mypy" --config-file python/pyproject.toml --ignore-missing-imports scripts/live-model

rm -rf "$cache/git" "$cache/wheel"
if ! $short; then
  echo 'install HEAD from a Git URL'
  pip_install --no-deps --target "$cache/git" "git+file://$PWD@$(git rev-parse HEAD)#subdirectory=python"
  PYTHONPATH=$cache/git "$venv/bin/python" -c 'import escapement, sys; assert escapement.__file__.startswith(sys.argv[1])' "$cache/git"
fi

echo 'install the working tree from a wheel'
"$venv/bin/pip" wheel --no-deps --no-build-isolation --wheel-dir "$cache/wheel" ./python
pip_install --no-deps --force-reinstall "$cache"/wheel/*.whl

# PyPI has an unrelated project of the same name. A local stand-in takes its place.
echo 'upgrade from an index with a namesake'
namesake=$cache/namesake
rm -rf "$namesake"
mkdir -p "$namesake"
touch "$namesake/escapement.py"
cat >"$namesake/pyproject.toml" <<'EOF'
build-system = { requires = ["flit_core"], build-backend = "flit_core.buildapi" }
project = { name = "escapement", version = "9999", description = "A stand-in" }
EOF
"$venv/bin/pip" wheel --no-deps --no-build-isolation --wheel-dir "$namesake" "$namesake"
pip_install --no-deps --no-index --find-links "$namesake" --upgrade escapement
"$venv/bin/python" -c 'from escapement import Worker'

echo 'test with the newest dependencies'
pytest=(env PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 "$venv/bin/python" -m pytest -q -p no:cacheprovider python/tests)
if $short; then pytest+=(-k 'not test_long'); fi
"${pytest[@]}"
if $short; then
  echo 'skip the oldest dependencies'
elif floors_installable; then
  echo 'test with the oldest dependencies'
  PYTHONPATH=$cache/oldest "${pytest[@]}"
else
  echo 'skip the oldest dependencies, which need Python 3.11'
fi

echo 'conformance'
ESCAPEMENT_PYTHON=$venv/bin/python "${GO:-go}" test -count 1 -parallel 12 ./internal/test/conformance "$@"
