# shellcheck shell=sh
# NATS JetStream with a stream of three replicas, for `plumbline sim --server --workload log`.

# shellcheck disable=SC2034 # Plumbline reads it
READS_AT=any

start() {
  for peer in $HOSTS; do routes="${routes:-} nats://$peer:6222,"; done
  cat >"$TMPDIR/server.conf" <<CONF
server_name: n$NODE, listen: $HOST:4222, http: $HOST:8222
jetstream {store_dir: "$DATA", sync_interval: always}
cluster {name: c, listen: $HOST:6222, routes: [$routes]}
CONF
  exec nats-server -c "$TMPDIR/server.conf"
}

ready() { curl --noproxy '*' -fs "http://$HOST:8222/healthz"; }

setup_cluster() { REPLICAS=3 /usr/bin/python3 "$HERE/../../servers/nats_client.py" create; }

client() { exec /usr/bin/python3 "$HERE/../../servers/nats_client.py"; }
