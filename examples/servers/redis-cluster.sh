# shellcheck shell=sh disable=SC2034 # plumbline reads the declarations
# Redis Cluster with three shards, and a replica of each. It needs Debian's redis-server and
# python3-redis. A write counts when WAIT_FOR replicas have it.

export WAIT_FOR="${WAIT_FOR:-0}"
DEFAULT_NODES=6

start() {
  exec redis-server --protected-mode no --cluster-enabled yes --appendonly yes --appendfsync always
}

ask() { redis-cli -h "$HOST" "$@"; }

# Before setup_cluster, each node is alone.
ready() {
  ask cluster info | grep 'cluster_state:ok\|cluster_known_nodes:1'
  ask info replication | grep 'role:master\|master_link_status:up'
}

setup_cluster() {
  for peer in $HOSTS; do set -- "$@" "$peer:6379"; done
  redis-cli --cluster create "$@" --cluster-replicas 1 --cluster-yes
}

leader() { ask info replication | grep role:master; }

client() { exec /usr/bin/python3 "$HERE/redis_cluster_client.py"; }
