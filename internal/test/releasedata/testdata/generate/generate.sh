#!/usr/bin/env bash
# Usage: generate.sh COMMIT
#
# Builds the generator against a release and writes its missing fixtures to
# ../COMMIT. Existing fixtures are never replaced. COMMIT.go adapts main.go to
# the API of the release.
set -euo pipefail

release=$1
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

mkdir -p "$work/src/generate" "$here/../$release"
git -C "$(git -C "$here" rev-parse --show-toplevel)" archive "$release" | tar -x -C "$work/src"
cp "$here/main.go" "$here/$release.go" "$work/src/generate"
case $release in
a39920b) shared=(snapshot) ;;
d5bda56b) shared=(snapshot workflow) ;;
*) shared=(snapshot workflow level2) ;;
esac
for name in "${shared[@]}"; do
	sed 's/^package .*/package main/' "$here/../../${name}_test.go" >"$work/src/generate/$name.go"
done
go -C "$work/src" build -o "$work/generate" ./generate

for kind in clean killed killed-bolt killed-early cluster backup; do
	fixture=$here/../$release/$kind.tar.gz
	[ -e "$fixture" ] && continue
	mkdir "$work/$kind"
	(cd "$work/$kind" && exec "$work/generate" "$kind") || [ $? = 137 ]
	find "$work/$kind" -name in-use-by -delete # contains the host name
	tar -C "$work/$kind" --owner=0 --group=0 --numeric-owner -c . | gzip -9n >"$fixture"
done
