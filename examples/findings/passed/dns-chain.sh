# shellcheck shell=sh disable=SC2034 # Plumbline reads the settings
# A zone with dynamic updates at node 1, for `plumbline sim --server --workload set`. Node 2
# transfers it from node 1 with IXFR, and node 3 from node 2. SERVER is knot or bind.

FAILOVER_WITHIN=0 RECOVER_WITHIN=90

setup() {
  [ "$NODE" != 1 ] || printf '@ 60 SOA ns admin 1 5 2 86400 60\n@ 60 NS ns\nns 60 A %s\n' \
    "$HOST" >test.zone
  sync -f .
}

run_knot() {
  cat >"$TMPDIR/server.conf" <<CONF
server:
  listen: $HOST@53
  rundir: $TMPDIR
  udp-workers: 1
  tcp-workers: 1
  background-workers: 2
log:
  - target: stderr
    any: info
database:
  storage: $DATA
remote:
  - id: before
    address: ${before:-$HOST}
  - id: after
    address: ${after:-$HOST}
acl:
  - id: all
    action: [update, transfer, notify]
zone:
  - domain: test
    storage: $DATA
    acl: all
    zonefile-sync: -1
    zonefile-load: $([ -n "$before" ] && echo none || echo whole)
    journal-content: $([ -n "$before" ] && echo all || echo changes)
    journal-max-depth: 8
    ${before:+master: before}
    ${after:+notify: after}
CONF
  exec knotd -c "$TMPDIR/server.conf"
}

run_bind() {
  role="primary; allow-update { any; }"
  [ -z "$before" ] || role="secondary; primaries { $before; }"
  cat >"$TMPDIR/server.conf" <<CONF
options { directory "$DATA"; pid-file none; session-keyfile none; listen-on { $HOST; };
  listen-on-v6 { none; }; recursion no; dnssec-validation no; allow-transfer { any; };
  notify explicit; notify-delay 0; min-refresh-time 5; min-retry-time 2; max-journal-size 4k; };
controls { };
zone test { type $role; file "test.zone"; ${after:+also-notify { $after; \};} };
CONF
  exec named -g -n 1 -c "$TMPDIR/server.conf"
}

start() {
  before=$(echo "- $HOSTS" | cut -d ' ' -f "$NODE" | tr -d -)
  after=$(echo "$HOSTS " | cut -d ' ' -f $((NODE + 1)))
  "run_${SERVER:-knot}"
}

ready() { bash -c ": </dev/tcp/$HOST/53"; }
leader() { [ "$NODE" = 1 ]; }
client() { PYTHONPATH=$HERE/../servers exec /usr/bin/python3 "$HERE/dns_client.py"; }
