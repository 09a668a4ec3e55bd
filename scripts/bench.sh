#!/usr/bin/env bash
# Usage: bench.sh full|once [REGEXP]
#
# Runs the Go benchmarks of all modules, then the programs in bench/ and
# ai/bench/. "once" is a smoke test with one short iteration of each.
set -euo pipefail
cd "$(dirname "$0")/.."

GO=${GO:-go}
mode=${1:-full}
only=${2:-.}

flags="-benchmem -timeout 2h"
program_flags=
if [ "$mode" = once ]; then
  flags="-benchtime 1x -short -timeout 10m"
  program_flags=-once
fi

# Run one package at a time so that benchmarks do not compete for the CPU, and
# skip packages without benchmarks to avoid linking their tests.
packages=$($GO list -f '{{.Dir}}' ./... | while read -r dir; do
  if grep -qs '^func Benchmark' "$dir"/*_test.go; then $GO -C "$dir" list; fi
done)
# shellcheck disable=SC2086 # word splitting is intended
$GO test -p 1 -run '^$' -bench "$only" $flags $packages

# These benchmarks skip databases that are not installed.
# shellcheck disable=SC2086
$GO -C outbox/outboxtest test -run '^$' -bench "$only" $flags .

cd bench
# shellcheck disable=SC2086
$GO test -p 1 -run '^$' -bench "$only" $flags ./...
[ "$only" = . ] || exit 0

bin=$(mktemp -d)
trap 'rm -rf "$bin"' EXIT
for target in bench:./... ai:./bench/...; do
  module=../${target%%:*}
  programs=$($GO -C "$module" list -f '{{if eq .Name "main"}}{{.ImportPath}}{{end}}' "${target#*:}")
  for pkg in $programs; do
    echo "run $pkg $program_flags"
    $GO -C "$module" build -o "$bin/program" "$pkg"
    # shellcheck disable=SC2086
    "$bin/program" $program_flags </dev/null
  done
done
