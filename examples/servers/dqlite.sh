# shellcheck shell=sh
# dqlite, which replicates SQLite with Raft, and writes its log with AIO. It needs Debian's
# go-dqlite and curl.
# READS is local, or after-write for reads that first commit a write.

export READS="${READS:-local}"

# The demo creates its table at each start, and exits with status 1 if a write has locked the
# database just then. Any other exit is a crash.
start() {
  [ "$NODE" = 1 ] || first=${HOSTS%% *}:9000
  until dqlite-demo --dir "$DATA" --api "$HOST:8000" --db "$HOST:9000" ${first:+--join "$first"}; do
    [ $? = 1 ]
    sleep 1
  done
}

# The demo opens this port when it has joined the cluster, and created its table.
ready() { curl --noproxy '*' -fs "http://$HOST:8000/absent" | grep -q 'no rows'; }

leader() { /usr/bin/python3 "$HERE/dqlite_client.py" leader; }

client() { exec /usr/bin/python3 "$HERE/dqlite_client.py"; }
