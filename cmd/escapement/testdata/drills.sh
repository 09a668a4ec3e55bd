# Each drill causes a situation, calls "procedure", which holds the runbook's
# commands for it, and checks the result.

export ESCAPEMENT_TOKEN=drill-token
OLD=old-secret-0123456789abcdef0123456789
NEW=new-secret-0123456789abcdef0123456789
BACKUPS=${S3_URL:-$WORK/backups}

fail() {
  echo "FAILED: $*" >&2
  exit 1
}

# online NODE ARGUMENT... runs escapement against a node.
online() { escapement "${@:2}" --url "$(console_url "$1")"; }

# exits_with CODE COMMAND... reports whether a command exits with the given code.
exits_with() {
  local code=0
  "${@:2}" || code=$?
  [ "$code" = "$1" ]
}

provision_member() { provision "$1" "CLUSTER_ADDR=$(raft_address "$1")" "CLUSTER_SECRET=$OLD" "${@:2}"; }

start_cluster() {
  for node in a b c; do
    provision_member $node "CLUSTER_PEERS=a=$(raft_address a),b=$(raft_address b),c=$(raft_address c)" "$@"
    ssh $node systemctl restart escapement
  done
  for node in a b c; do online $node health --wait 5m; done
}

# seed enqueues five pending runs on node a.
seed() {
  for _ in 1 2 3 4 5; do online a runs enqueue echo '{}' --in 24h; done >>acknowledged
}

has_seed() { [[ $(escapement inspect "$1" --json) == *'"unfinished_runs": 5,'* ]]; }

# enqueue_anywhere KEY sends a request to all nodes, and prints the ID of its one run.
enqueue_anywhere() {
  local node ids
  # Trying them in turn could follow a rolling restart, and find each node down.
  ids=$(for node in a b c; do
    [ -d "$WORK/$node" ] || continue
    online $node runs enqueue echo '{"sleep": "300ms"}' --idempotency-key "$1" &
  done | sort -u)
  [ "$(wc -w <<<"$ids")" = 1 ] && echo "$ids"
}

# under_load COMMAND runs a command while a client enqueues runs, none of which may fail.
under_load() {
  for ((i = 0; ; i++)); do
    enqueue_anywhere "load-$i" >>load || fail "request $i did not create exactly one run"
    [ ! -e finished ] || break
    sleep 0.1
  done &
  "$1"
  touch finished
  wait $!
  cat load >>acknowledged
}

has_voters() { [ "$(online "$1" nodes list --json | grep -c '"voter": true')" = $# ]; }
load_succeeded() { ! grep -qvxFf <(online "$1" runs list --limit 0 --state succeeded | cut -d ' ' -f 1) load; }

# check NODE... verifies that the nodes form one working cluster with every
# acknowledged run.
check() {
  eventually has_voters "$@"
  for node; do
    online "$node" health --wait 5m
    online "$node" runs enqueue echo '{}' --wait
    online "$node" runs list --limit 0 | cut -d ' ' -f 1 >stored
    if grep -vxFf stored acknowledged; then fail "node $node lacks these runs"; fi
  done
  [ ! -e load ] || eventually load_succeeded "$1"

  pending=$(online "$1" runs list --state scheduled | grep -oFf acknowledged | tail -n 1)
  online "$1" runs retry "$pending"
  online "$1" runs wait "$pending"
}

replace_node() {
  start_cluster
  seed
  lose_disks c
  under_load procedure
  check a b c
}

lose_quorum() {
  start_cluster "BACKUP_DIR=$BACKUPS"
  seed
  lose_disks b c
  eventually exits_with 6 online a health
  online a backup leaderless.backup
  has_seed leaderless.backup
  SURVIVOR=a OTHERS='b c' procedure
  check a b c
}

lose_every_disk() {
  if [ -n "${S3_URL:-}" ]; then start_cluster "BACKUP_URL=$BACKUPS"; else start_cluster "BACKUP_DIR=$BACKUPS"; fi
  seed
  eventually has_seed "$BACKUPS"
  lose_disks a b c
  procedure
  check a b c

  for node in a b c; do ssh $node signal_service KILL; done
  for node in a b c; do
    printf '%s\n' DATA_DIR=automatic RESTORE_IF_EMPTY=true >>$node/escapement.env
    ssh $node systemctl restart escapement
  done
  check a b c
}

corrupt_database() {
  provision a "BACKUP_DIR=$BACKUPS"
  restart a
  corrupt_and_repair 0

  # A recovered log lacks the early entries, as a compacted one does, so the
  # second repair depends on the backups.
  stop a
  rm -r original without-backups a/data
  mv a/repaired a/data
  restart a DATA_DIR=data
  corrupt_and_repair 8
}

has_backup() { [[ $(online a health --json) == *'.backup"'* ]]; }

# corrupt_and_repair CODE also checks the exit code of a recovery without backups.
corrupt_and_repair() {
  eventually has_backup
  seed
  ssh a signal_service KILL
  printf '%032768d' 0 | dd of=a/data/state.db conv=notrunc
  ssh a 'systemctl restart escapement && eventually test -s status'
  grep 'corrupt.*escapement \(inspect\|verify\|recover\)' a/service.log

  cp -R a/data original
  exits_with 8 offline a verify data
  exits_with "$1" escapement recover a/data without-backups --yes
  procedure
  diff -r original a/data
  check a
}

rotate_secret() {
  start_cluster
  seed
  under_load procedure
  check a b c

  ssh c "echo CLUSTER_SECRET=$OLD >>escapement.env && systemctl restart escapement"
  eventually reports_wrong_secret c
}

reports_wrong_secret() { [[ $(online "$1" health --json) == *'"ok": false'*[Ss]ecret* ]]; }

deploy_single_node() {
  provision_member a CLUSTER_HANDOVER=true
  provision_member b CLUSTER_HANDOVER=true
  restart a
  seed
  under_load procedure
  [ "$(cat a/status)" = 0 ] || fail "the old node did not stop cleanly"
  check b
}
