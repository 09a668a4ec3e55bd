#!/usr/bin/env bash
# Usage: dist.sh DIR GOOS/GOARCH...
#
# Builds escapement and escapement-advisor for each platform, and writes the archives
# and SHA256SUMS to DIR. The archive for this machine is also unpacked and tried.
# VERSION names the archives; the default is the release number and the commit.
set -euo pipefail

: "${2:?usage: dist.sh DIR GOOS/GOARCH...}"
mkdir -p "$1"
out=$(cd "$1" && pwd)
shift
cd "$(dirname "$0")/.."

GO=${GO:-go}
release=$(sed -n 's/^const Release = "\(.*\)"$/\1/p' internal/version/version.go)
version=${VERSION:-v$release-$(git describe --always --dirty --exclude '*')}
modified=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}
native=$("$GO" env GOHOSTOS)/$("$GO" env GOHOSTARCH)

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Copies the licenses of Go and of the linked modules, as they require.
# Usage: copy_licenses DIR MODULE_DIR
copy_licenses() {
  local modules module dir
  modules=$("$GO" -C "$2" list -deps -f '{{with .Module}}{{if not (or .Main .Replace)}}{{.Path}} {{.Dir}}{{end}}{{end}}' ./cmd/... | sort -u)
  while read -r module dir; do
    [ -n "$module" ] || continue
    mkdir -p "$1/$module"
    find "$dir/" -maxdepth 1 -type f \( -iname 'licen[cs]e*' -o -iname 'copying*' -o -iname 'notice*' \) -exec cp -f {} "$1/$module" \;
  done <<<"$modules"$'\n'"go $("$GO" env GOROOT)"
}

# Usage: try_archive NAME
try_archive() {
  mkdir "$work/try"
  tar -xzf "$out/$1.tar.gz" -C "$work/try"
  local program
  for program in "$work/try/$1"/escapement{,-advisor}; do
    if ldd "$program" >/dev/null 2>&1; then
      echo "dist: ${program##*/} in $1 is linked dynamically" >&2
      return 1
    fi
    "$program" --version | tee -a "$work/versions"
  done
  if [ "$(awk '{print $NF}' "$work/versions" | sort -u | wc -l)" != 1 ]; then
    echo "dist: the programs in $1 report different versions" >&2
    return 1
  fi
  "$work/try/$1/escapement" import - --zone Europe/Berlin --dry-run <<<'@daily /bin/true' >/dev/null
}

archives=()
for platform in "$@"; do
  name=escapement-$version-${platform/\//-}
  echo "build $name"
  mkdir "$work/$name"
  (
    export CGO_ENABLED=0 GOOS=${platform%/*} GOARCH=${platform#*/}
    "$GO" build -trimpath -ldflags '-s -w' -o "$work/$name/" ./cmd/...

    # The tags of ai are not on main, so Go would record v0.0.0 for the advisor.
    recorded=$("$GO" version -m "$work/$name" | awk '$1 == "mod" {print $3}')
    "$GO" -C ai build -trimpath -ldflags "-s -w -X $("$GO" list -m)/internal/version.stamp=$recorded" -o "$work/$name/" ./cmd/...

    for module in . ai; do
      copy_licenses "$work/$name/licenses" "$module"
    done
  )
  cp LICENSE NOTICE deploy/serve/escapement.service "$work/$name"

  # Fixed order, owners, modes and times make the archive reproducible.
  tar -c -C "$work" --sort=name --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX --mtime="@$modified" "$name" |
    gzip -n >"$out/$name.tar.gz"
  archives+=("$name.tar.gz")
  if [ "$platform" = "$native" ]; then
    try_archive "$name"
  fi
done

cd "$out"
sha256sum "${archives[@]}" >SHA256SUMS
sha256sum --check SHA256SUMS
