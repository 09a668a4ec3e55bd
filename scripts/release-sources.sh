#!/usr/bin/env bash
# Usage: release-sources.sh COMMIT
#
# Prints a directory with the sources of a commit, which callers must not modify. The
# build cache is keyed by directory, so checks that share it compile a release once.
set -euo pipefail
cd "$(dirname "$0")/.."

commit=$(git rev-parse --verify "$1^{commit}")
dir=$PWD/.cache/releases/$commit
if [ ! -d "$dir" ]; then
  mkdir -p .cache/releases
  work=$(mktemp -d .cache/releases/partial.XXXXXX)
  trap 'rm -rf "$work"' EXIT
  git archive --prefix "$commit/" "$commit" | tar -x -C "$work"
  mv "$work/$commit" .cache/releases 2>/dev/null || [ -d "$dir" ] # another check may be first
fi
echo "$dir"
