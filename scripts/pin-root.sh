#!/usr/bin/env bash
# Usage: pin-root.sh REVISION
#
# Makes the ai module require the root module at REVISION, a commit on main.
# The version is computed locally. It is based on the last release's tag, if there is one,
# so that Go ranks it above that release. Fetch the tags first, and push any that are only
# local. tag-releases.sh replaces the version in the tagged versions of ai.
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
tag=$(git tag --merged "$commit" --sort=version:refname | sed -n -E '/^v[0-9]+\.[0-9]+\.[0-9]+$/p' | tail -n 1)
if [ -z "$tag" ]; then
  version=v0.0.0-$suffix
elif [ "$(git rev-parse "$tag^{commit}")" = "$commit" ]; then
  version=$tag
else
  version=${tag%.*}.$((${tag##*.} + 1))-0.$suffix
fi

"${GO:-go}" -C ai mod edit -require="github.com/escapement-go/scheduler@$version"
echo "ai requires the root module at $version"

# Pseudo-versions from the same second sort by hash. Make sure that the next
# commit has a later timestamp, or Go could treat it as the older version.
sleep 1
