# Redis for `plumbline real --server`. Node 1 takes the writes, and the others are its replicas.
# It needs Debian's redis-server and python3-redis. APPENDFSYNC is always, everysec or no.

export PRIMARY=${HOSTS%% *}
FAILOVER_WITHIN=0

start() {
  [ "$HOST" = "$PRIMARY" ] || set -- --replicaof "$PRIMARY" 6379
  exec redis-server --bind "$HOST" --protected-mode no --save '' --repl-diskless-sync-delay 0 \
    --appendonly yes --appendfsync "${APPENDFSYNC:-always}" "$@"
}

ready() { redis-cli -h "$HOST" info replication | grep -q 'role:master\|master_link_status:up'; }

leader() { [ "$HOST" = "$PRIMARY" ]; }

client() { exec /usr/bin/python3 "$HERE/redis_client.py"; }
