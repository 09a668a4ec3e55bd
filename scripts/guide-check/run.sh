#!/usr/bin/env bash
# Usage: run.sh 'RELEASE...' [PYTEST_FLAG...]
#
# Sets up "escapement serve", sites, Go services and Python programs as each release's
# guides taught, upgrades them to the working tree, and compares their behavior. Releases
# without "serve" are skipped. CANDIDATE names a commit to test instead of the working
# tree. Requires Python with the venv module, and keeps its builds under .cache.
set -euo pipefail
cd "$(dirname "$0")/../.."
cache=$PWD/.cache/guide-check
applications=scripts/guide-check/testdata
# The Go applications, each with the release whose guides taught it.
declare -A taught_by=([billing]=3dd86e94 [invoices]=73b42ea4)

# Puts a commit's binaries and Python package in a directory named after it.
build_commit() {
  local dir=$cache/$1 source=$sources/$1 name
  mkdir -p "$dir" "$source"
  git archive "$1" python/src | tar -x -C "$dir"
  git archive "$1" | tar -x -C "$source"
  [ -x "$dir/escapement" ] || "${GO:-go}" -C "$source" build -o "$dir/" ./cmd/escapement
  for name in "${!taught_by[@]}"; do
    if git merge-base --is-ancestor "${taught_by[$name]}" "$1" && [ ! -x "$dir/$name" ]; then
      "${GO:-go}" -C "$source" build -o "$dir/$name" "$PWD/$applications/$name/main.go"
    fi
  done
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
  "${GO:-go}" build -o "$cache/$candidate/" ./cmd/escapement
  for name in "${!taught_by[@]}"; do
    "${GO:-go}" build -o "$cache/$candidate/$name" "$applications/$name/main.go"
  done
  ln -sfn "$PWD/python" "$cache/$candidate/python"
fi

[ -d "$cache/venv" ] || python3 -m venv "$cache/venv"
mapfile -t pinned < <(grep -E '^(grpcio|protobuf|pydantic)==' python/requirements-dev.txt)
"$cache/venv/bin/pip" install -q --disable-pip-version-check pytest "${pinned[@]}"

GUIDE_BUILDS=$cache GUIDE_RELEASES=${releases[*]} GUIDE_CANDIDATE=$candidate PYTHONDONTWRITEBYTECODE=1 \
  "$cache/venv/bin/python" -m pytest -v --tb=short -p no:cacheprovider scripts/guide-check "${@:2}"
