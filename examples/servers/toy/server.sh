# shellcheck shell=sh
# A server for `plumbline real --server`. Put your own in place of the toy. `sh -e` runs this file.
#
# $NODE is the node's number and $HOST its address. $HOSTS has all addresses, and $HERE is the
# folder of this file. Faults of disks reach only $DATA.

export BUG="${BUG:-none}" # see toy_server.py

# Optional. Runs on the host, in $DATA, when that folder is new.
setup() { touch journal; }

# Runs on the host, in $DATA. The server must stay in the foreground.
start() { exec python3 "$HERE/toy_server.py"; }

# Succeeds if the node serves.
ready() { bash -c ": </dev/tcp/$HOST/7000"; }

# Optional. Succeeds if the node leads, so that faults can aim at it, and last until another
# node leads. If none ever does, FAILOVER_WITHIN=0 saves that wait.
leader() { if [ -e "$DATA/failed-over" ]; then [ "$NODE" = 2 ]; else [ "$NODE" = 1 ]; fi; }

# Answers the operations of $WORKLOAD, through the node at $HOST.
client() { exec python3 "$HERE/client.py"; }
