#!/usr/bin/env bash
# Usage: pin-root.sh REVISION
#
# Makes the ai module require the root module at REVISION, a commit on main.
# The version is computed locally and based on no tag, so it resolves whether or not
# tags are pushed. tag-releases.sh replaces it in the tagged versions of ai.
set -euo pipefail
cd "$(dirname "$0")/.."

revision=${1:?usage: pin-root.sh REVISION}
commit=$(git rev-parse --verify "$revision^{commit}")
if ! git merge-base --is-ancestor "$commit" main; then
  echo "$revision is not on main, so users could not download it" >&2
  exit 1
fi

# See https://go.dev/ref/mod#pseudo-versions.
suffix=$(TZ=UTC git log -1 --date=format-local:%Y%m%d%H%M%S --format=%cd "$commit")-${commit:0:12}
version=v0.0.0-$suffix

"${GO:-go}" -C ai mod edit -require="github.com/escapement-go/scheduler@$version"
echo "ai requires the root module at $version"

# Pseudo-versions from the same second sort by hash. Make sure that the next
# commit has a later timestamp, or Go could treat it as the older version.
sleep 1
