# shellcheck shell=sh disable=SC2034
# One node of MongoDB, for the workload set. It needs mongod in the PATH, such as that of
# conda-forge's package mongodb. Each write has the write concern w: 1. With JOURNAL=true it also has
# j: true, and is on disk before it is acknowledged. With JOURNAL=false it is only in memory.

DEFAULT_NODES=1
export JOURNAL="${JOURNAL:-true}"

start() {
  exec mongod --dbpath "$DATA" --bind_ip "$HOST" --nounixsocket --quiet --wiredTigerCacheSizeGB 0.25
}

ready() { /usr/bin/python3 -S "$HERE/mongodb_client.py" ping; }

client() { exec /usr/bin/python3 -S "$HERE/mongodb_client.py"; }
