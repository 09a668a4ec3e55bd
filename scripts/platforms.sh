#!/usr/bin/env bash
# Usage: platforms.sh GOOS/GOARCH...
#
# Runs the tests that depend on the platform, on a linux/amd64 host: linux/386
# natively, linux/arm and linux/arm64 with qemu-user, and windows/amd64 with Wine
# (see wine.sh), which also runs the tutorial's program.
#
# PACKAGES replaces the selection with all tests of the given packages.
set -euo pipefail
cd "$(dirname "$0")/.."

GO=${GO:-go}
: "${1:?usage: platforms.sh GOOS/GOARCH...}"

# The long variants would take many minutes under emulation.
unset ESCAPEMENT_THOROUGH
export CGO_ENABLED=0

packages=(./engine/cron ./internal/disk ./internal/runlog ./cluster/seglog ./store/boltstore)

# Prefixes of test names, after Test or TestLong.
tests=(
  # The width of integers.
  Corpus
  # Locks and errors.
  Lock_ IsFull_ Open_DirectoryInUse Open_RejectsLockedDirectory
  # Replacing or removing files that are open or mapped.
  OpenRemovable_ Store_Reopens Compact_ Log_PrefixDeletion Purge_RemovesSealedRuns Purge_StopsWhen Restore_
  # Golden files, and a scheduler on the data directory of each release.
  Open_Format1 'Format[0-9]+_' SingleNode_OpensWhole
)

# Prints the program that runs a platform's binaries.
runner() {
  case $1 in
  linux/386) echo env ;;
  linux/arm) echo qemu-arm ;;
  linux/arm64) echo qemu-aarch64 ;;
  windows/amd64) echo "$PWD/scripts/wine.sh" ;;
  *) echo "platforms: cannot run $1" >&2 && return 1 ;;
  esac
}

# Usage: test_platform RUNNER
test_platform() {
  local test=("$GO" test -exec "$1") status=0

  if [ "$GOOS" = windows ]; then
    # This runs alone, because concurrent programs would each create Wine's directory.
    "$1" wineboot >/dev/null 2>&1 || {
      echo "platforms: Wine is not installed or does not start; try: $1 wineboot" >&2
      return 1
    }
    # A program that starts Wine's services leaves its output open, and go test would
    # wait for them. This shell keeps them running until the script exits.
    exec 3> >("$1" cmd >/dev/null 2>&1)
  fi

  if [ -n "${PACKAGES:-}" ]; then
    # shellcheck disable=SC2086 # word splitting is intended
    "${test[@]}" $PACKAGES
    return
  fi

  # This package doubles the build time and is slow under emulation.
  local releases=(./internal/test/releasedata)
  [[ $GOARCH != arm* ]] || releases=()
  "${test[@]}" -run "^Test(Long)?($(IFS='|' && echo "${tests[*]}"))" "${packages[@]}" "${releases[@]}" || status=1

  if [ "$GOOS" = windows ]; then
    "${test[@]}" ./worker/exec ./internal/dirlock ./internal/postmortem || status=1
    scripts/tutorial-check.sh "$1" || status=1
  fi
  return $status
}

failed=
for platform in "$@"; do
  echo "test $platform"
  program=$(runner "$platform")
  if ! command -v "$program" >/dev/null; then
    echo "platforms: $platform needs $program, which is not installed" >&2
    failed+=" $platform"
  elif ! GOOS=${platform%/*} GOARCH=${platform#*/} test_platform "$program"; then
    failed+=" $platform"
  fi
done
if [ -n "$failed" ]; then
  echo "platforms: failed:$failed" >&2
  exit 1
fi
