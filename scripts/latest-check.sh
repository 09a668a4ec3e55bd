#!/usr/bin/env bash
# Usage: latest-check.sh [MODULE@VERSION...]
#
# Copies the working tree, upgrades every requirement of the public modules to
# its newest version, builds all packages and tests those that wrap a dependency.
# Each argument holds a module at the given version instead.
set -euo pipefail
cd "$(dirname "$0")/.."

GO=${GO:-go}

# Later versions of armon/go-metrics declare another module path.
held=(github.com/armon/go-metrics@v0.4.1 "$@")

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
git ls-files -z --cached --others --exclude-standard | tar --null --ignore-failed-read -T - -c | tar -x -C "$work"

# Prints the module's requirements, except the root module, as "path version" lines.
requirements() {
  "$GO" mod edit -print | awk '/^\t/ && $1 != "github.com/escapement-go/scheduler" {print $1, $2}'
}

# Usage: check MODULE_DIR PACKAGE...
check() {
  local before path query hold queries=()
  cd "$work/$1"
  shift

  before=$(requirements)
  while read -r path _; do
    query=$path@upgrade
    for hold in "${held[@]}"; do
      [ "${hold%@*}" != "$path" ] || query=$hold
    done
    queries+=("$query")
  done <<<"$before"
  "$GO" get "${queries[@]}"
  "$GO" mod tidy

  "$GO" build ./...
  "$GO" test "$@"
}

check . . ./store ./store/boltstore ./cluster/boltlog ./internal/test/releasedata ./internal/test/archtest \
  ./internal/schedule/icalendar ./internal/schedule/importer ./internal/schedule/schedfile \
  ./internal/backup/objstore ./offsite ./encryption ./internal/telemetry ./internal/service ./internal/cli ./worker/remote
check ai ./mcp ./openai
