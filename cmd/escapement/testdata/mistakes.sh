# Each drill makes an operator's mistake, and checks that it loses and repeats nothing.

if [ -n "${S3_URL:-}" ]; then BACKUP_SETTING=BACKUP_URL=$BACKUPS; else BACKUP_SETTING=BACKUP_DIR=$BACKUPS; fi

# has_runs COUNT SOURCE [FLAG...] reports whether a source holds that many unfinished runs.
has_runs() { [[ $(escapement inspect "${@:2}" --json) == *"\"unfinished_runs\": $1,"* ]]; }

# refused TEXT COMMAND... expects a conflict whose message contains the text.
refused() {
  exits_with 4 "${@:2}" 2>refusal || fail "not refused: ${*:2}"
  grep -- "$1" refusal
}

recover_outdated_directory() {
  provision a "$BACKUP_SETTING"
  restart a
  seed
  eventually has_runs 5 "$BACKUPS"
  stop a
  offline a restore "$BACKUPS" moved
  restart a DATA_DIR=moved
  seed
  eventually has_runs 10 "$BACKUPS"

  stop a
  refused outdated offline a recover data repaired --backups "$BACKUPS" --yes
  refused outdated offline a recover data repaired --yes
  restart a
  check a

  # Even a forced recovery leaves the newer history restorable.
  stop a
  newer=$(escapement backups list "$BACKUPS" | awk '/ true$/ { print $1 }')
  offline a recover data repaired --yes --force
  restart a DATA_DIR=repaired
  if [ -n "${S3_URL:-}" ]; then eventually reports_hold a; fi
  has_runs 9 "$BACKUPS" --history "$newer"
}

reports_hold() { [[ $(online "$1" health --json) == *'backups release'* ]]; }

recover_lagging_survivor() {
  start_cluster "$BACKUP_SETTING"
  seed
  ssh c signal_service KILL
  eventually online a runs enqueue echo '{}' --idempotency-key failover --wait
  seed
  eventually has_runs 10 "$BACKUPS"
  lose_disks a b

  refused 'newer changes' offline c recover data recovered --yes
  SURVIVOR=c OTHERS='a b' procedure
  check a b c
}

restore_after_wrong_clock() {
  provision a "$BACKUP_SETTING"
  restart a
  online a schedules pause heartbeat # or the wrong clock would add a run
  eventually has_runs 0 "$BACKUPS"
  stop a
  ssh a 'load_settings && CLOCK_OFFSET=720h "$SKEWED_NODE"'
  restart a
  seed
  restart a
  at=$(date -u +%FT%T.%NZ)
  online a runs enqueue echo '{}' --in 24h
  stop a

  offline a restore "$BACKUPS" restored --at "$at"
  has_runs 5 a/restored
  restart a DATA_DIR=restored
  check a
}

start_staging_copy() {
  provision a "$BACKUP_SETTING"
  provision b "$BACKUP_SETTING" RESTORE_IF_EMPTY=true
  restart a
  seed
  eventually has_runs 5 "$BACKUPS"

  ssh b systemctl restart escapement
  eventually grep -q 'another instance is still writing' b/service.log
  exits_with 6 online b health
  stop b
  refused 'still writing' offline b restore "$BACKUPS" staging --node b

  due=$(online a runs enqueue echo '{}' --in 24h)
  eventually has_runs 6 "$BACKUPS"
  offline b restore "$BACKUPS" staging --node b --copy
  restart b DATA_DIR=staging
  for node in b a; do online $node runs retry "$due"; done
  online a runs wait "$due"
  eventually reports_copy b
  [[ $(online b runs explain "$due") == *paused* ]] || fail "the copy is not paused"
  [ "$(escapement backups list "$BACKUPS" --json | grep -c '"current"')" = 1 ] || fail "the copy wrote backups"
  eventually has_runs 5 "$BACKUPS"
  check a
}

reports_copy() { [[ $(online "$1" health --json) == *'is a copy of'* ]]; }

reboot_after_handover() {
  deploy_single_node
  ssh a reboot
  [ -s a/status ] || fail "the old node started after a reboot"

  ssh a 'systemctl restart escapement && eventually test -s status'
  grep 'empty data directory and with --cluster-join' a/service.log
  restart a DATA_DIR=rejoined
  seed
  check a b
}

# hand_over SETTING_OF_A SETTING_OF_B replaces node a, and then loses its CLUSTER_JOIN.
hand_over() {
  provision_member a CLUSTER_HANDOVER=true "$1"
  provision_member b CLUSTER_HANDOVER=true "$2"
  restart a
  seed
  eventually has_runs 5 "$BACKUPS"
  procedure
  configure a CLUSTER_JOIN=
}

# start_fails TEXT [NAME=value...] expects node a to exit with the text in its log.
start_fails() {
  configure a "${@:2}"
  ssh a 'rm service.log && systemctl restart escapement && eventually test -s status'
  grep "$1.*set --cluster-join" a/service.log
}

start_empty_after_handover() {
  hand_over "$BACKUP_SETTING" "$BACKUP_SETTING"
  start_fails 'another node' DATA_DIR=empty
  [ "$(escapement backups list "$BACKUPS" --json | grep -c '"current"')" = 1 ] || fail "a second cluster wrote backups"
  restart a CLUSTER_JOIN="$(raft_address b)"
  check a b
}

# Each host has its own backup directory, so the old one is outdated but quiet.
restore_after_handover() {
  hand_over "$BACKUP_SETTING" "BACKUP_DIR=$WORK/b/backups"
  refused handover offline a restore "$BACKUPS" restored --node a
  refused handover offline a recover data recovered --yes
  start_fails 'handed over' DATA_DIR=empty
  start_fails handover DATA_DIR=automatic RESTORE_IF_EMPTY=true
  offline a restore "$BACKUPS" forced --node a --force
  has_runs 5 a/forced
  check b
}
