#!/usr/bin/env bash
# Usage: neighbors-check.sh RELEASE MODULE_DIR...
#
# Checks what upgrading from RELEASE to the working tree does to an application:
#
#  1. The newest upgrade notes list each requirement below version 1 that the modules
#     have raised or added, since such a version may remove an API.
#  2. The application in testdata/neighbors builds and runs after those notes' "go get". It
#     names the OpenTelemetry schema of RELEASE, so it fails if the SDK's has changed.
#  3. It still does after the "go get -u" of docs/compatibility.md. The newest dependencies
#     may require the newest patch of Go, so UPGRADE_TOOLCHAIN selects this step's toolchain.
set -euo pipefail
cd "$(dirname "$0")/.."

GO=${GO:-go}
repo=$PWD
root=github.com/escapement-go/scheduler
: "${2:?usage: neighbors-check.sh RELEASE MODULE_DIR...}"
release=$1
modules=("${@:2}")

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fail() {
  echo "neighbors-check: $*" >&2
  exit 1
}

# Runs a command and prints its output only if it fails.
quietly() {
  "$@" >"$work/output" 2>&1 || fail "$* failed:"$'\n'"$(grep -v '^go: \(downloading\|upgraded\|added\)' "$work/output")"
}

# Prints "PATH VERSION" for each requirement in a go.mod, except the root module.
requirements() {
  "$GO" mod edit -print "$1" | sed 's/^require //' | awk -v root=$root '$1 ~ /\./ && $2 ~ /^v[0-9]/ && $1 != root {print $1, $2}'
}

# Usage: raised_requirements MODULE_DIR
#
# Prints the requirements that were below version 1, or are new and still are, and have risen.
raised_requirements() {
  local path version before
  requirements "$work/release/$1/go.mod" >"$work/before"
  requirements "$1/go.mod" | while read -r path version; do
    before=$(awk -v path="$path" '$1 == path {print $2}' "$work/before")
    [[ ${before:-$version} = v0.* ]] || continue
    printf '%s\n' "$version" "$before" | sort -C -V || echo "$path $version"
  done
}

build_and_run() {
  quietly "$GO" mod tidy
  quietly "$GO" run . "$@"
  echo "  $(tail -n 1 "$work/output")"
}

mkdir "$work/release"
git archive "$release" | tar -x -C "$work/release"
notes=$(awk '/^## [0-9]/ {n++} n == 1' docs/upgrading.md)

echo "compare the requirements with those of $release"
for module in "${modules[@]}"; do raised_requirements "$module"; done | sort -u >"$work/raised"
unlisted=$(grep -vxFf <(echo "$notes") "$work/raised" || true)
[ -z "$unlisted" ] || fail "add these lines to the newest section of docs/upgrading.md:"$'\n'"$unlisted"

upgrade_all=$(grep '^go get -u ' docs/compatibility.md) || fail 'docs/compatibility.md has no "go get -u"'
read -ra upgrade_all <<<"${upgrade_all#go get }"
mapfile -t noted < <(echo "$notes" | grep '^go get ' | tr ' ' '\n' | grep @ | grep -v "^$root@")
mapfile -t neighbors < <(grep -v '^#' scripts/testdata/neighbors/versions.txt)

# "go get -u" looks for a newer version of the root module too. An empty repository stands in
# for the published one, and a private module cache keeps it out of the user's.
git init -q "$work/origin"
git -C "$work/origin" -c user.name=check -c user.email=check@example.com commit -q --allow-empty -m empty
export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=url.file://$work/origin.insteadOf GIT_CONFIG_VALUE_0=https://$root
export GONOPROXY=$root GONOSUMDB=$root GIT_ALLOW_PROTOCOL=file
export GOMODCACHE=$work/modcache GOWORK=off GOFLAGS="${GOFLAGS:-} -trimpath -modcacherw"

cp -R scripts/testdata/neighbors "$work/app"
cd "$work/app"
quietly "$GO" mod init example.com/app
quietly "$GO" mod edit -require $root@v0.0.0 -replace "$root=$work/release" "${neighbors[@]/#/-require=}"
quietly "$GO" mod tidy

echo "upgrade the application from $release: go get ${noted[*]}"
quietly "$GO" mod edit -replace "$root=$repo"
quietly "$GO" get $root@v0.0.0 "${noted[@]}"
build_and_run -schema

echo "upgrade all of its dependencies: go get ${upgrade_all[*]}"
[ -z "${UPGRADE_TOOLCHAIN:-}" ] || export GOTOOLCHAIN=$UPGRADE_TOOLCHAIN
quietly "$GO" get "${upgrade_all[@]}"
build_and_run
