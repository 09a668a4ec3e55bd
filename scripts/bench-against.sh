#!/usr/bin/env bash
# Usage: bench-against.sh COMMIT [FLAGS]
#
# Builds bench/customers against a commit and against the working tree, alternates
# them three times, and prints the median and range of each measurement. FLAGS are
# passed to the program, as in: bench-against.sh 73b42ea4 -n 100000 -rounds 5
set -euo pipefail
cd "$(dirname "$0")/.."

GO=${GO:-go}
release=$(scripts/release-sources.sh "${1:?usage: bench-against.sh COMMIT [FLAGS]}")
shift
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# The baseline is today's program with the commit's library and dependencies.
mkdir "$work/bench"
cp -R bench/customers bench/internal "$release/bench/go.mod" "$release/bench/go.sum" "$work/bench"
$GO -C "$work/bench" mod edit -replace "github.com/escapement-go/scheduler=$release"
$GO -C "$work/bench" build -o "$work/baseline" ./customers
$GO -C bench build -o "$work/customers" ./customers

"$work/customers" -baseline "$work/baseline" -rounds 3 -steps idle,restart,storm "$@"
