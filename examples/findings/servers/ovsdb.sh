#!/bin/bash
# shellcheck disable=SC2034 # Plumbline reads the settings
# A cluster of Open vSwitch's ovsdb-server, for the workloads register, set and set-full.
# READS is after-write for reads in a transaction that also writes, or leader for plain reads at
# the leader. With COMPACT_EVERY, each node compacts its log at about that interval in seconds.

RECOVER_WITHIN=40 ANSWER_WITHIN=10
export READS="${READS:-after-write}" OVS_RUNDIR="${TMPDIR:-/tmp}"
[ "$READS" != leader ] || READS_AT=any WRITES_AT=any

control() { ovs-appctl --timeout 10 -t "$TMPDIR/control" "$@"; }

# The call of sync keeps a loss of power from undoing the creation of the file.
join() {
  for peer in $HOSTS; do [ "$peer" = "$HOST" ] || set -- "$@" "tcp:$peer:6644"; done
  ovsdb-tool join-cluster db test "tcp:$HOST:6644" "$@" && sync .
}

setup() {
  [ "$NODE" = 1 ] || { join && return; }
  echo '{"name": "test", "tables": {"rows": {"columns": {"key": {"type": "string"},
    "value": {"type": "integer"}}}}}' >"$TMPDIR/schema"
  ovsdb-tool create-cluster db "$TMPDIR/schema" "tcp:$HOST:6644"
}

start() {
  [ -z "${COMPACT_EVERY:-}" ] || while sleep "$COMPACT_EVERY.$((NODE * 2))"; do
    control ovsdb-server/compact || true
  done &
  exec ovsdb-server --remote "ptcp:6640:$HOST" --unixctl "$TMPDIR/control" -vsyslog:off db
}

is() {
  exec 3<>"/dev/tcp/$HOST/6640"
  echo '{"id": 0, "method": "transact", "params": ["_Server", {"op": "select", "table": "Database",
    "where": [["name", "==", "test"]], "columns": ["'"$1"'"]}]}' >&3
  read -r -d ] -u 3 reply && [[ $reply = *true* ]]
}
ready() { is connected; }
leader() { is leader; }

setup_cluster() { /usr/bin/python3 "$HERE/ovsdb_client.py" create; }
client() { exec /usr/bin/python3 "$HERE/ovsdb_client.py"; }
