# Simulates the runbook's hosts. Each is a subdirectory of $WORK, with the
# loopback addresses $HTTP_<host> and $RAFT_<host>.

console_url() { echo "http://$(printenv "HTTP_$1")"; }
raft_address() { printenv "RAFT_$1"; }

ssh() (
  cd "$WORK/$1" || exit
  command="${*:2}"
  eval "${command//\/etc\//./}"
)

load_settings() {
  while IFS= read -r setting; do export "${setting?}"; done <escapement.env
}

systemd-run() {
  while [[ $1 == --* ]]; do shift; done
  load_settings
  "$@"
}

reboot() {
  signal_service KILL
  [ ! -e enabled ] || systemctl restart escapement
}

systemctl() {
  case $1 in
  enable) touch enabled && return ;;
  disable) rm -f enabled ;; # with --now
  esac
  signal_service TERM
  [ "$1" = restart ] || return 0
  rm -f pid status
  (
    load_settings
    "$SERVICE" &
    echo $! >pid
    wait $! && echo 0 >status || echo $? >status
  ) </dev/null >>service.log 2>&1 &
  eventually test -s pid
}

# signal_service SIGNAL signals the host's service, if running, and waits for its exit.
signal_service() {
  [ -s pid ] && [ ! -s status ] || return 0
  kill "-$1" "$(cat pid)"
  eventually test -s status
}

# eventually COMMAND... repeats a command until it succeeds or the test times out.
eventually() {
  until "$@"; do sleep 0.1; done
}

# provision HOST [NAME=value...] creates a host with a stopped service.
provision() {
  mkdir "$WORK/$1"
  printf '%s\n' "NODE_ID=$1" DATA_DIR=data "HTTP_ADDR=$(printenv "HTTP_$1")" \
    "CONSOLE_TOKEN=$ESCAPEMENT_TOKEN" CONSOLE_ALLOW_BACKUP=true "${@:2}" >"$WORK/$1/escapement.env"
}

# lose_disks HOST... kills the services and deletes their data.
lose_disks() {
  for host; do ssh "$host" 'signal_service KILL && rm -r data'; done
}
