#!/usr/bin/env bash
# Usage: generate.sh COMMIT
#
# Builds the generator against a release and writes its missing fixtures to
# ../COMMIT. Existing fixtures are never replaced. COMMIT.go adapts main.go to
# the API of the release, and levelN.go uses the features of a format level.
set -euo pipefail

release=$1
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

mkdir -p "$work/src/generate" "$here/../$release"
git -C "$(git -C "$here" rev-parse --show-toplevel)" archive "$release" | tar -x -C "$work/src"
cp "$here/main.go" "$here/$release.go" "$work/src/generate"
kinds=(clean killed killed-bolt killed-early cluster backup)
case $release in
a39920b) shared=(snapshot) ;;
d5bda56b) shared=(snapshot workflow) ;;
a098e0ee) shared=(snapshot workflow level2) ;;
ce73d4f1) shared=(snapshot workflow level2 level3) kinds+=(encrypted) ;;
9bc8fd90) shared=(snapshot workflow level2 level3 level4) kinds+=(encrypted) ;;
3dd86e94) shared=(snapshot workflow level2 level3 level4 level5) kinds+=(encrypted hub) ;;
73b42ea4) shared=(snapshot workflow level2 level3 level4 level5 level6) kinds+=(encrypted hub customers) ;;
4001e350) shared=(snapshot workflow level2 level3 level4 level5 level6 level7) kinds+=(encrypted hub customers billing) ;;
ccd718cc) shared=(snapshot workflow level2 level3 level4 level5 level6 level7 level8) kinds+=(encrypted hub customers billing regions) ;;
*) shared=(snapshot workflow level2 level3 level4 level5 level6 level7 level8 level9) kinds+=(encrypted hub customers billing regions branches) ;;
esac
for name in "${shared[@]}"; do
	sed 's/^package .*/package main/' "$here/../../${name}_test.go" >"$work/src/generate/shared_$name.go"
	if [ -e "$here/$name.go" ]; then cp "$here/$name.go" "$work/src/generate"; fi
done
go -C "$work/src" build -o "$work/generate" ./generate

for kind in "${kinds[@]}"; do
	fixture=$here/../$release/$kind.tar.gz
	[ -e "$fixture" ] && continue
	mkdir "$work/$kind"
	(cd "$work/$kind" && exec "$work/generate" "$kind") || [ $? = 137 ]
	find "$work/$kind" -name in-use-by -delete # contains the host name
	tar -C "$work/$kind" --owner=0 --group=0 --numeric-owner -c . | gzip -9n >"$fixture"
done
