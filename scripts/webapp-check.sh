#!/usr/bin/env bash
# Runs the tests of examples/webapp on SQLite, and then on a temporary PostgreSQL
# server that listens only on a socket in its own directory.
set -euo pipefail
cd "$(dirname "$0")/.."

for dir in /usr/lib/postgresql/*/bin; do PATH=$dir:$PATH; done # Debian's location
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

"${GO:-go}" -C examples/webapp test -c -o "$work/webapp.test" .
cd "$work"
echo "test on SQLite"
TEST_DATABASE_URL='' ./webapp.test -test.timeout 5m "$@"

# PostgreSQL refuses to run as root.
as_owner=(env)
if [ "$(id -u)" = 0 ]; then
  chown nobody .
  as_owner=(setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups)
fi
"${as_owner[@]}" initdb -D pg -U webapp -A trust -E UTF8 --no-locale --no-sync >/dev/null
"${as_owner[@]}" pg_ctl -s -D pg -l pg/log -o "-k '$work' -h ''" start || { cat pg/log && exit 1; }
trap '"${as_owner[@]}" pg_ctl -s -D pg -m immediate stop; rm -rf "$work"' EXIT

echo "test on PostgreSQL"
TEST_DATABASE_URL="host=$work user=webapp dbname=postgres" ./webapp.test -test.timeout 5m "$@"
