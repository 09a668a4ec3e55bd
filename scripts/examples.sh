#!/usr/bin/env bash
# Builds the programs in examples/ and ai/examples/ and runs each with -once.
# Each must exit with status 0 within two minutes.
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

failed=
for program in "$work"/bin/*; do
  name=${program##*/}
  echo "run examples/$name -once"
  # A separate directory keeps each program's data from the next one.
  mkdir "$work/$name"
  (cd "$work/$name" && $limit "$program" -once </dev/null) || failed+=" $name"
done

if [ -n "$failed" ]; then
  echo "failed:$failed" >&2
  exit 1
fi
