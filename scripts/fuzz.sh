#!/usr/bin/env bash
# Usage: fuzz.sh TIME PARSER_TIME [REGEXP]
#
# Runs each fuzz target of the cron parser for PARSER_TIME and every other target
# for TIME. If TIME is empty, the other targets share ten minutes.
#
# With FUZZ_DEPENDENCIES=0, only the coverage of this module guides the fuzzer. That
# saves recompiling its dependencies, which takes longer than a short run itself.
set -euo pipefail
cd "$(dirname "$0")/.."

GO=${GO:-go}
each=${1:-}
parser=$2
only=${3:-.}

# Find targets in the sources; `go test -list` would link every test binary.
files=$($GO list -f '{{range .TestGoFiles}}{{$.ImportPath}} {{$.Dir}}/{{.}}{{"\n"}}{{end}}{{range .XTestGoFiles}}{{$.ImportPath}} {{$.Dir}}/{{.}}{{"\n"}}{{end}}' ./...)
targets=$(while read -r pkg file; do
  [ -z "$pkg" ] || sed -n "s|^func \(Fuzz[A-Za-z0-9_]*\)(.*|$pkg \1|p" "$file"
done <<<"$files" | grep -E "$only" || true)
if [ -z "$targets" ]; then
  echo 'no fuzz targets'
  exit 0
fi

count=$(wc -l <<<"$targets")
if [ -z "$each" ]; then
  others=$(grep -vc '/engine/cron ' <<<"$targets") || others=1
  each=$((600 / others))
  [ "$each" -ge 5 ] || each=5
  each=${each}s
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
out=$work/output

# `go test -fuzz` always instruments every package, so build the test separately.
fuzz_module_only() { # PACKAGE TARGET TIME
  local binary=$work/${1//\//_}.test
  [ -e "$binary" ] || $GO test -c -o "$binary" -gcflags "$($GO list -m)/...=-d=libfuzzer -dwarf=false" "$1" || return
  (cd "$($GO list -f '{{.Dir}}' "$1")" &&
    "$binary" -test.run '^$' -test.fuzz "^$2\$" -test.fuzztime "$3" -test.fuzzcachedir "$($GO env GOCACHE)/fuzz/$1")
}

fuzz() { # PACKAGE TARGET
  local span=$each
  [[ $1 != */engine/cron ]] || span=$parser
  echo "fuzz $2 for $span ($1)"
  if [ "${FUZZ_DEPENDENCIES:-1}" = 0 ]; then
    fuzz_module_only "$1" "$2" "$span"
  else
    $GO test -run '^$' -fuzz "^$2\$" -fuzztime "$span" "$1"
  fi 2>&1 | tee "$out"
}

# Through Go 1.26, the fuzzer can report its own deadline as a failure, without a
# failing input (go.dev/issue/75804). A retry distinguishes that from a bug.
at_deadline() {
  grep -q '^ *context deadline exceeded$' "$out" && ! grep -qE 'Failing input|panic:|hung or terminated' "$out"
}

failed=
while read -r pkg name; do
  if ! fuzz "$pkg" "$name"; then
    if ! at_deadline || { echo 'spurious fuzzer timeout; retrying' && ! fuzz "$pkg" "$name"; }; then
      failed="$failed $name"
    fi
  fi
done <<<"$targets"

if [ -n "$failed" ]; then
  echo "failed:$failed" >&2
  exit 1
fi
echo "$count fuzz targets, none failed"
