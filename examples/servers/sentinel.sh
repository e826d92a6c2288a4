# shellcheck shell=sh
# Redis with a Sentinel on each node. It needs Debian's redis-server and python3-redis.
# A write counts when WAIT_FOR replicas have it.

export WAIT_FOR="${WAIT_FOR:-0}"
first=${HOSTS%% *}

setup() {
  cat >redis.conf <<END
protected-mode no
appendonly yes
appendfsync always
repl-diskless-sync-delay 0
END
  [ "$HOST" = "$first" ] || echo "replicaof $first 6379" >>redis.conf
  cat >sentinel.conf <<END
sentinel monitor main $first 6379 $(($(echo "$HOSTS" | wc -w) / 2 + 1))
END
}

start() {
  redis-server "$DATA/sentinel.conf" --sentinel &
  exec redis-server "$DATA/redis.conf"
}

# A Sentinel can replace the primary only when it knows all others.
ready() {
  nodes=$(echo "$HOSTS" | wc -w)
  redis-cli -h "$HOST" -p 26379 info sentinel | grep "slaves=$((nodes - 1)),sentinels=$nodes"
  redis-cli -h "$HOST" ping | grep PONG
}

leader() { redis-cli -h "$HOST" info replication | grep role:master; }

client() { exec /usr/bin/python3 "$HERE/sentinel_client.py"; }
