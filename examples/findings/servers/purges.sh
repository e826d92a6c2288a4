# shellcheck shell=sh disable=SC2034 # Plumbline reads the settings
# A stream of NATS JetStream with three replicas. Its client publishes and purges messages.

ANSWER_WITHIN=30 FAILOVER_WITHIN=0

start() {
  for peer in $HOSTS; do routes="${routes:-} nats://$peer:6222,"; done
  cat >"$TMPDIR/server.conf" <<CONF
server_name: n$NODE, listen: $HOST:4222, http: $HOST:8222
jetstream {store_dir: "$DATA", sync_interval: ${SYNC_INTERVAL:-always}}
cluster {name: c, listen: $HOST:6222, routes: [$routes]}
CONF
  exec nats-server -c "$TMPDIR/server.conf"
}

ready() { curl --noproxy '*' -fs "http://$HOST:8222/healthz"; }

purges() { /usr/bin/python3 -S "$HERE/../servers/purges.py" "$@"; }

setup_cluster() { purges create; }
client() { purges client; }
generate_final() { echo '{"function": "read"}'; }
check() { purges check; }
