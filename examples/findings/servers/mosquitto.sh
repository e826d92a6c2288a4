# shellcheck shell=sh disable=SC2034 # Plumbline reads the settings
# Two brokers of Mosquitto. Node 1 has a bridge to node 2, with QoS 2 in both directions.
# It takes the workload set. NOTIFICATIONS is the option of the bridge.

DEFAULT_NODES=2 FAILOVER_WITHIN=0 RECOVER_WITHIN=15

start() {
  cat >"$TMPDIR/server.conf" <<CONF
user root
listener 1883 $HOST
allow_anonymous true
max_queued_messages 0
persistence true
CONF
  [ "$NODE" = 2 ] || cat >>"$TMPDIR/server.conf" <<CONF
connection bridge
address ${HOSTS#* }
topic set/# both 2
cleansession false
keepalive_interval 5
restart_timeout 1
notifications ${NOTIFICATIONS:-true}
CONF
  exec mosquitto -c "$TMPDIR/server.conf"
}

ready() { bash -c ": </dev/tcp/$HOST/1883"; }

# The pause lets the bridge subscribe before the first message.
setup_cluster() { sleep 3 && /usr/bin/python3 "$HERE/mqtt.py" subscribe; }

client() { exec /usr/bin/python3 "$HERE/mqtt.py"; }

check() { /usr/bin/python3 "$HERE/mqtt.py" check; }
