#!/usr/bin/env bash
# Usage: install-check.sh MODULE_DIR...
#
# Installs each module of the HEAD commit on its own, outside the checkout and
# without a replace directive: first from a local Git URL, then from module
# zips. It then runs the README program, built both ways, on data directories
# written by each release. The commands are installed both ways too.
# Uncommitted changes are not installed.
set -euo pipefail
cd "$(dirname "$0")/.."

GO=${GO:-go}
repo=$PWD
root=github.com/escapement-go/scheduler
: "${1:?usage: install-check.sh MODULE_DIR...}"
modules=("$@")
max_zip_bytes=8000000

work=$(mktemp -d)
trap 'chmod -R u+w "$work" && rm -rf "$work"' EXIT

fail() {
  echo "install-check: $*" >&2
  exit 1
}

# Runs a command and prints its output only if it fails.
quietly() {
  "$@" >"$work/output" 2>&1 || fail "$* failed:"$'\n'"$(grep -v '^go: downloading' "$work/output")"
}

# Publishes HEAD with the root module's existing tags, on which ai's requirement is based.
publish() {
  git init -q --bare -b main "$work/origin.git"
  git -C "$work/origin.git" fetch -q --no-tags "$repo" HEAD:main 'refs/tags/v*:refs/tags/v*'
}

# Usage: install_module SOURCE MODULE_DIR
#
# Creates a project that requires one module and imports all of its libraries.
install_module() {
  local path=$root/$2 packages
  path=${path%/.}
  echo "install $path from $1"
  mkdir -p "$work/$1/${path##*/}"
  cd "$work/$1/${path##*/}"
  quietly "$GO" mod init example.com/app
  quietly "$GO" get "$path@$(version_query "$1" "$path")"
  quietly "$GO" mod download "$path" # caches all files that a proxy serves

  quietly "$GO" -C "$repo/$2" list -f '{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{end}}' ./...
  packages=$(grep "^$path" "$work/output" | grep -v /internal/)
  { echo 'package app' && echo "$packages" | sed 's/.*/import _ "&"/'; } >imports.go
  if [ "$2" = . ]; then
    cp -R "$repo/docs/hello" "$repo/scripts/testdata/verify" "$repo/examples/service" .
    build
    quietly "$GO" build -o bin/ ./hello ./verify ./service
    quietly bin/service -once
    GOBIN=$PWD/bin quietly "$GO" install "$root/cmd/escapement@$(version_query "$1" "$root")"
    quietly bin/escapement lint @daily
    return
  fi

  # "go install PACKAGE@VERSION" needs a tag; see install_tagged_advisor.
  quietly "$GO" mod edit -tool "$path/cmd/escapement-advisor"

  # A nested module must work with the oldest and the newest root it allows.
  build
  GOBIN=$PWD/bin quietly "$GO" install tool
  quietly bin/escapement-advisor --help
  quietly "$GO" list -f '{{join .Imports "\n"}}' "$path/..."
  if grep "^$root/internal/" "$work/output"; then
    fail "$path imports internal packages of the root module"
  fi
  quietly "$GO" get "$root@$(version_query "$1" "$root")"
  build
}

# Tags a copy of the repository as for a release, and resolves the advisor from it.
install_tagged_advisor() {
  echo "install the advisor from its tag"
  git clone -q "$work/origin.git" "$work/tagged"
  quietly "$work/tagged/scripts/tag-releases.sh"
  GOMODCACHE=$work/tagged-modcache GIT_CONFIG_KEY_0=url.file://$work/tagged.insteadOf \
    quietly "$GO" install -n "$root/ai/cmd/escapement-advisor@latest"
}

# Usage: version_query SOURCE MODULE_PATH
#
# A static proxy cannot resolve branches, so zips use the version Git selected.
version_query() {
  if [ "$1" = git ] && [ -n "$(git -C "$work/origin.git" tag)" ]; then
    echo main # latest would be the last tag
  elif [ "$1" = git ]; then
    echo latest
  else
    grep -o "$2 v[^ ]*" "$work/git/${2##*/}/go.mod" | cut -d ' ' -f 2
  fi
}

# Tidies and builds the current project. If a package is missing, even one that
# only a dependency's tests import, tidy silently upgrades the root module.
build() {
  local version
  version=$("$GO" list -m "$root")
  quietly "$GO" mod tidy
  [ "$("$GO" list -m "$root")" = "$version" ] || fail "$version lacks a required package; run scripts/pin-root.sh"
  quietly "$GO" build .
  echo "  builds with $version"
}

publish

# A private module cache keeps unpublished versions out of the user's cache,
# which serves dependencies as the first proxy. With -trimpath, their compiled
# packages are reused too.
proxies=file://$("$GO" env GOMODCACHE)/cache/download,$("$GO" env GOPROXY)
export GOMODCACHE=$work/modcache GOWORK=off GONOSUMDB=$root GOFLAGS="${GOFLAGS:-} -trimpath -modcacherw"

export GOPROXY=$proxies GONOPROXY=$root GIT_ALLOW_PROTOCOL=file
export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=url.file://$work/origin.git.insteadOf GIT_CONFIG_VALUE_0=https://$root
for module in "${modules[@]}"; do install_module git "$module"; done
install_tagged_advisor

# The go command has created the zips that a proxy would serve. Remove every
# other copy: with GONOPROXY set, a cached root module would hide a nested one.
mkdir -p "$work/proxy/${root%/*}"
mv "$GOMODCACHE/cache/download/$root" "$work/proxy/$root"
size=$(wc -c <"$work/proxy/$root/@v/$(version_query zip "$root").zip")
[ "$size" -lt "$max_zip_bytes" ] || fail "$root has $size bytes; a go.mod excludes a directory of test data"
rm -rf "$work/origin.git" "$GOMODCACHE/cache/vcs"
export GOPROXY=file://$work/proxy,$proxies GONOPROXY=none
for module in "${modules[@]}"; do
  rm -rf "${GOMODCACHE:?}/${root%/*}" "$GOMODCACHE/cache/download/$root"
  install_module zip "$module"
done

limit=
if command -v timeout >/dev/null; then limit='timeout -k 10 120'; fi
for source in git zip; do
  bin=$work/$source/scheduler/bin
  for fixture in "$repo"/internal/test/releasedata/testdata/*/{clean,killed}.tar.gz; do
    echo "run the README program from $source on ${fixture##*/testdata/}"
    cd "$(mktemp -d "$work/run.XXXXXX")"
    tar -xzf "$fixture"
    # shellcheck disable=SC2086 # word splitting is intended
    for program in hello verify; do quietly $limit "$bin/$program"; done
  done
done
