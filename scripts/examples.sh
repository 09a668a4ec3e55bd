#!/usr/bin/env bash
# Builds the programs in examples/ and ai/examples/ and runs each with -once.
# Each must exit with status 0 within two minutes. Neither they nor the Example
# functions may cause a warning of docs/reference/warnings.md.
set -euo pipefail
cd "$(dirname "$0")/.."

GO=${GO:-go}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
limit=
if command -v timeout >/dev/null; then limit='timeout -k 10 120'; fi

for module in . ai; do
  $GO -C $module build -o "$work/bin/" ./examples/...
done
$GO -C examples/webapp build -o "$work/bin/" .

export TEST_ESCAPEMENT_EFFECTS_FILE=$work/warnings
: >"$TEST_ESCAPEMENT_EFFECTS_FILE"
for module in . ai; do
  mapfile -t packages < <($GO -C $module list -f '{{.Dir}}' ./... | while read -r dir; do
    if grep -qs '^func Example' "$dir"/*_test.go; then echo "$dir"; fi
  done)
  $GO -C $module test -count 1 -run '^Example' "${packages[@]}"
done

failed=
for program in "$work"/bin/*; do
  name=${program##*/}
  echo "run examples/$name -once"
  # A separate directory keeps each program's data from the next one.
  mkdir "$work/$name"
  (cd "$work/$name" && $limit "$program" -once </dev/null) || failed+=" $name"
done

if grep . "$TEST_ESCAPEMENT_EFFECTS_FILE" >&2; then
  failed+=" (warnings)"
fi
if [ -n "$failed" ]; then
  echo "failed:$failed" >&2
  exit 1
fi
