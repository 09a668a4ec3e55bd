#!/usr/bin/env bash
# Usage: run.sh RELEASE [SCENARIO...]
#
# Runs a cluster, workers and clients on separate hosts under network faults. RELEASE is the
# commit to upgrade from. Each scenario has its own network, mount and PID namespaces, with no
# link to the machine's network. Requires Linux, root, iproute2, nftables, dnsmasq, OpenSSL 3
# and Python. Logs stay in .cache/network.
#
# BINARIES names a directory that already has escapement and app, and those of RELEASE in previous/.
set -euo pipefail
cd "$(dirname "$0")/../.."
here=$PWD/scripts/network-check cache=$PWD/.cache/network
bin=${BINARIES:-$cache/bin} python=$cache/venv/bin/python
export PATH=$PATH:/usr/sbin PYTHONPATH=$PWD/python/src PYTHONPYCACHEPREFIX=$cache/pycache

if [ -z "${BINARIES:-}" ]; then
  "${GO:-go}" build -o "$bin/escapement" ./cmd/escapement
  "${GO:-go}" build -o "$bin/app" "$here/testdata/app.go"
  release=$(mktemp -d)
  trap 'rm -rf "$release"' EXIT
  git archive "$1" | tar -x -C "$release"
  "${GO:-go}" -C "$release" build -o "$bin/previous/escapement" ./cmd/escapement
  "${GO:-go}" -C "$release" build -o "$bin/previous/app" "$here/testdata/app.go"
fi
if ! "$python" -c 'import escapement' 2>/dev/null; then
  python3 -m venv "$cache/venv"
  "$python" -m pip install -q -c python/requirements-dev.txt grpcio protobuf
fi

scenarios=("${@:2}")
known=$("$python" "$here/faults.py")
[ ${#scenarios[@]} -gt 0 ] || mapfile -t scenarios <<<"$known"
status=0
for name in "${scenarios[@]}"; do
  grep -qxF -e "$name" <<<"$known" || { echo "unknown scenario: $name" && exit 2; }
  echo "$name"
  rm -rf "$cache/logs/$name"
  mkdir -p "$cache/logs/$name"
  cd "$cache/logs/$name"
  if ! timeout -s KILL 360 unshare --net --mount --propagation private --pid --kill-child --mount-proc \
    "$python" -u "$here/faults.py" "$bin" "$name"; then
    echo "FAIL $name; see $PWD"
    status=1
  fi
done
exit $status
