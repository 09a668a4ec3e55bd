#!/usr/bin/env bash
# Usage: run.sh 'RELEASE...' [PYTEST_FLAG...]
#
# Sets up "escapement serve" and Python programs as each release's guides taught, upgrades
# them to the working tree, and compares their behavior. Releases without "serve" are
# skipped. CANDIDATE names a commit to test instead of the working
# tree. Requires Python with the venv module, and keeps its builds under .cache.
set -euo pipefail
cd "$(dirname "$0")/../.."
cache=$PWD/.cache/guide-check

# Puts a commit's binary and Python package in a directory named after it.
build_commit() {
  local dir=$cache/$1
  [ ! -x "$dir/escapement" ] || return 0
  mkdir -p "$dir"
  git archive "$1" python/src | tar -x -C "$dir"
  mkdir "$sources/$1"
  git archive "$1" | tar -x -C "$sources/$1"
  "${GO:-go}" -C "$sources/$1" build -o "$dir/escapement" ./cmd/escapement
}
sources=$(mktemp -d)
trap 'rm -rf "$sources"' EXIT

releases=()
for release in $1; do
  guide=$(git ls-tree --name-only "$release" docs/serve.md)
  if [ -n "$guide" ]; then
    releases+=("$(git rev-parse "$release^{commit}" | cut -c 1-8)")
    build_commit "${releases[-1]}"
  fi
done

if [ -n "${CANDIDATE:-}" ]; then
  candidate=$(git rev-parse "$CANDIDATE^{commit}" | cut -c 1-8)
  build_commit "$candidate"
else
  candidate=working-tree
  "${GO:-go}" build -o "$cache/$candidate/escapement" ./cmd/escapement
  ln -sfn "$PWD/python" "$cache/$candidate/python"
fi

[ -d "$cache/venv" ] || python3 -m venv "$cache/venv"
mapfile -t pinned < <(grep -E '^(grpcio|protobuf)==' python/requirements-dev.txt)
"$cache/venv/bin/pip" install -q --disable-pip-version-check pytest "${pinned[@]}"

GUIDE_BUILDS=$cache GUIDE_RELEASES=${releases[*]} GUIDE_CANDIDATE=$candidate PYTHONDONTWRITEBYTECODE=1 \
  "$cache/venv/bin/python" -m pytest -v --tb=short -p no:cacheprovider scripts/guide-check "${@:2}"
