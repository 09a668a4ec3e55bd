#!/usr/bin/env bash
# Usage: latest-check.sh [MODULE@VERSION...]
#
# Copies the working tree, upgrades every requirement of the public modules to
# its newest version, builds all packages and tests those that wrap a dependency.
# Each argument holds a module at the given version instead.
set -euo pipefail
cd "$(dirname "$0")/.."

GO=${GO:-go}

# Later versions of armon/go-metrics declare another module path. raft-boltdb 2.3.1
# imports a package that hashicorp/go-metrics 0.7 removed, and Raft 1.8 requires 0.7.
held=(github.com/armon/go-metrics@v0.4.1 github.com/hashicorp/raft-boltdb/v2@v2.3.0 "$@")

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
git ls-files -z --cached --others --exclude-standard | tar --null --ignore-failed-read -T - -c | tar -x -C "$work"

# Usage: upgrade direct|indirect
upgrade() {
  local path query hold queries=()
  for path in $("$GO" mod edit -print | awk -v kind="$1" '/^\t/ && ($NF == "indirect") == (kind == "indirect") {print $1}'); do
    [ "$path" != github.com/escapement-go/scheduler ] || continue
    query=$path@upgrade
    for hold in "${held[@]}"; do
      [ "${hold%@*}" != "$path" ] || query=$hold
    done
    queries+=("$query")
  done
  "$GO" get "${queries[@]}"
  "$GO" mod tidy
}

# Usage: check MODULE_DIR PACKAGE...
check() {
  cd "$work/$1"
  shift
  upgrade direct # first, since it drops indirect requirements that cannot be upgraded
  upgrade indirect
  "$GO" build ./...
  "$GO" test "$@"
}

check . . ./cluster ./store ./store/boltstore ./cluster/boltlog ./internal/test/releasedata ./internal/test/archtest \
  ./internal/schedule/icalendar ./internal/schedule/importer ./internal/schedule/schedfile \
  ./internal/backup/objstore ./offsite ./encryption ./internal/telemetry ./internal/service ./internal/cli ./worker/remote
check ai ./mcp ./openai
