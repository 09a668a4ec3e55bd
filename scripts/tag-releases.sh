#!/usr/bin/env bash
# Usage: tag-releases.sh
#
# Creates the missing tags of the releases in main's docs/compatibility.md, all or none.
# It moves no tag and pushes nothing. A commit cannot contain its own hash, so the
# newest row may name main instead.
#
# On main, ai requires the root module at a pseudo-version, which sorts below the
# release's own tag. Each ai tag therefore gets its own commit on top of
# the release, which requires the root's tag. Otherwise Go would keep an older root.
# That commit also drops the replace directive, which "go install PACKAGE@VERSION" rejects.
set -euo pipefail
cd "$(dirname "$0")/.."

root=github.com/escapement-go/scheduler
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fail() {
  echo "tag-releases: $*" >&2
  exit 1
}

# Usage: plan_tag TAG COMMIT
plan_tag() {
  local existing
  if ! existing=$(git rev-parse -q --verify "refs/tags/$1^{commit}"); then
    echo "create refs/tags/$1 $2" >>"$work/plan"
  elif [ "$existing" != "$2" ]; then
    fail "$1 is at $existing instead of $2; a new release needs a new number"
  fi
  tags+=("$1")
}

# Usage: ai_commit TAG COMMIT
#
# Prints a child of COMMIT whose ai module requires TAG. It copies the parent's author,
# committer and dates, so every clone computes the same hash.
ai_commit() (
  set -e
  export GIT_INDEX_FILE=$work/index
  edits=(-e "s|$root v[^ ]*|$root $1|")
  [[ $1 == v0.[0-6].* ]] || edits+=(-e "\|^replace $root |d") # earlier tags must keep their hashes
  blob=$(git show "$2:ai/go.mod" | sed "${edits[@]}" | git hash-object -w --stdin)
  git read-tree "$2"
  git update-index --cacheinfo "100644,$blob,ai/go.mod"
  tree=$(git write-tree)
  people=$(git cat-file commit "$2" | sed -n -E '1,/^$/{/^(author|committer) /p;}')
  printf 'tree %s\nparent %s\n%s\n\nai: require scheduler %s\n' "$tree" "$2" "$people" "$1" |
    git hash-object -t commit -w --stdin
)

[ $# = 0 ] || fail "usage: tag-releases.sh"
releases=$(git show main:docs/compatibility.md | sed -n '/^## Releases$/,/^## /p' |
  tr -d '` ' | awk -F '|' '$2 ~ /^[0-9]+\.[0-9]+\.[0-9]+$/ {print $2, $3}')
current=$(git show main:internal/version/version.go | sed -n 's/^const Release = "\(.*\)"$/\1/p')

# With only older tags, @latest would select an older release.
[ "${releases%% *}" = "$current" ] || fail "the table must start with main's release, $current"

tags=()
touch "$work/plan"
while read -r number revision; do
  [ "$revision" != main ] || [ "$number" = "$current" ] || fail "the row of $number needs its commit"
  commit=$(git rev-parse -q --verify "$revision^{commit}") || fail "$number: no commit \"$revision\"; is this a full clone?"
  git merge-base --is-ancestor "$commit" main || fail "$number: $revision is not on main"

  plan_tag "v$number" "$commit"
  if git cat-file -e "$commit:ai/go.mod" 2>/dev/null; then
    child=$(ai_commit "v$number" "$commit")
    plan_tag "ai/v$number" "$child"
  fi
done <<<"$releases"

git update-ref --stdin <"$work/plan"
echo "To publish: git push --atomic origin main ${tags[*]}"
