#!/usr/bin/env bash
# Lints (Biome) and type-checks (tsc) the TypeScript files added after commit
# d5bda56b. Tests and JavaScript are linted only. Older, vendored and generated
# files are exempt. Requires Node.js and npm.
set -euo pipefail
cd "$(dirname "$0")/.."

exempt_through=d5bda56b
tools=$PWD/scripts/typescript

paths=('*.ts' '*.tsx' '*.mts' '*.cts' '*.js' '*.mjs' ':!*/third_party/*' ':!console/dist')
added=$(
  git diff --name-only --find-renames --diff-filter=A "$exempt_through" -- "${paths[@]}" &&
    git ls-files --others --exclude-standard -- "${paths[@]}"
)
if [ -z "$added" ]; then
  echo 'no TypeScript files to check'
  exit 0
fi

files=() sources=()
while read -r file; do
  files+=("$file")
  case $file in
  *.js | *.mjs | *[._]test.* | *.spec.* | */test/* | */tests/* | */testdata/*) ;;
  *) sources+=("$file") ;;
  esac
done <<<"$added"

if [ ! "$tools/node_modules/.package-lock.json" -nt "$tools/package-lock.json" ]; then
  (cd "$tools" && npm ci --include=dev --ignore-scripts --no-audit --no-fund)
fi
PATH=$tools/node_modules/.bin:$PATH

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# tsc also reports errors in imported files, so those in exempt files are
# dropped. All other errors count, including those without a file.
check_types() {
  node -e '
    const [base, ...files] = process.argv.slice(1).map((file) => path.resolve(file));
    console.log(JSON.stringify({ extends: base, files, include: [] }));
  ' console/ui/tsconfig.json "${sources[@]}" >"$work/tsconfig.json" || return
  tsc -p "$work/tsconfig.json" --pretty false >"$work/errors" && return

  git ls-files -- '*.ts' | grep -vxF "$(printf '%s\n' "${sources[@]}")" >"$work/exempt"
  [ -s "$work/errors" ] && awk -F '(' '
    FILENAME == ARGV[1] { exempt[$0]; next }
    !/^ / { skip = ($1 in exempt) }
    !skip { print; failed = 1 }
    END { exit failed }
  ' "$work/exempt" "$work/errors"
}

status=0
biome lint --config-path="$tools" --error-on-warnings "${files[@]}" || status=1
[ ${#sources[@]} -eq 0 ] || check_types || status=1
echo "linted ${#files[@]} files, type-checked ${#sources[@]}"
exit "$status"
