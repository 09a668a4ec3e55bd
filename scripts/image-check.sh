#!/usr/bin/env bash
# Usage: scripts/image-check.sh [PODMAN BUILD OPTION...]
#
# Builds deploy/Dockerfile with Podman, and runs three nodes and a worker that
# share an isolated loopback network. A run must succeed after each node's
# restart, and every container must stop cleanly.
set -euo pipefail
cd "$(dirname "$0")/.."

prefix=escapement-check-$$
image=localhost/escapement-service
secret=$(openssl rand -hex 16)
containers=()

cleanup() {
  local status=$? container
  for container in "${containers[@]}"; do
    [ "$status" = 0 ] || podman logs --tail 10 "$container" || true
    podman rm --force --volumes --time 0 "$container" >/dev/null
  done
}
trap cleanup EXIT

start() {
  containers=("$prefix-$1" "${containers[@]}")
  podman run --detach --pull never --name "$prefix-$1" --read-only --cap-drop all \
    -e WORKER_TOKEN="$secret" "${@:2}" "$image" >/dev/null
}

await_ready() {
  for _ in {1..60}; do
    podman healthcheck run "$prefix-$1" >/dev/null && return
    sleep 1
  done
  echo "container $1 is not ready" >&2
  return 1
}

stop() {
  podman stop --time 20 "$prefix-$1"
  [ "$(podman inspect --format '{{.State.ExitCode}}' "$prefix-$1")" = 0 ]
}

podman build --format docker -f deploy/Dockerfile -t "$image" "$@" .

start worker --network none -e MODE=worker -e NODES=127.0.0.1:7441,127.0.0.1:7442,127.0.0.1:7443
for n in 1 2 3; do
  start $n --network "container:$prefix-worker" --volume /data --volume /backups \
    -e NODE_ID=n$n -e CONCURRENCY=0 -e BACKUP_DIR=/backups -e HTTP_ADDR=:808$n -e GRPC_ADDR=:744$n \
    -e CONSOLE_TOKEN="$secret" -e CLUSTER_SECRET="$secret" -e CLUSTER_ADDR=127.0.0.1:740$n \
    -e CLUSTER_PEERS=n1=127.0.0.1:7401,n2=127.0.0.1:7402,n3=127.0.0.1:7403
done
for name in 1 2 3 worker; do await_ready $name; done

for n in 1 2 3; do
  stop $n
  podman start "$prefix-$n"
  await_ready $n
  timeout 60 podman exec -e ESCAPEMENT_URL=http://127.0.0.1:808$n -e ESCAPEMENT_TOKEN="$secret" "$prefix-$n" \
    escapement runs enqueue echo '{"message": "hello"}' --wait
done
stop worker
