#!/usr/bin/env bash
# Fails if go generate modifies the working tree. Existing uncommitted changes
# are ignored.
set -euo pipefail
cd "$(dirname "$0")/.."

GO=${GO:-go}
if ! git grep -q --untracked '^//go:generate ' -- '*.go'; then
  echo 'no go:generate lines'
  exit 0
fi

# Prints the diff of tracked files and the checksums of untracked files.
tree() {
  git diff HEAD
  git ls-files --others --exclude-standard -z | sort -z | xargs -0 cksum
}

before=$(tree)
$GO generate ./...
after=$(tree)
if [ "$before" != "$after" ]; then
  echo 'generated files are stale; run make generate and commit the result:' >&2
  diff <(echo "$before") <(echo "$after") >&2 || true
  exit 1
fi
echo 'generated files are up to date'
