# shellcheck shell=sh disable=SC2034 # Plumbline reads the settings
# Sets that PySyncObj replicates, with a journal and a dump file, for the workload set.
# COMPACT_AFTER is its logCompactionMinEntries.

RECOVER_WITHIN=20
export COMPACT_AFTER="${COMPACT_AFTER:-5000}"

start() { exec python3 -B "$HERE/pysyncobj_node.py"; }

is() { bash -c "exec 3<>/dev/tcp/$HOST/8000 && echo '[\"$1\"]' >&3 && grep -q true <&3"; }
ready() { is ready; }
leader() { is leader; }

client() { exec /usr/bin/python3 "$HERE/pysyncobj_client.py"; }
