# shellcheck shell=sh
# Tarantool with a synchronous space. Node 1 takes the writes, and the others are its replicas.
# It needs Debian's tarantool. $LOG_LEVEL is from 1 to 7.

export PRIMARY="${HOSTS%% *}"
# shellcheck disable=SC2034 # Plumbline reads it
FAILOVER_WITHIN=0

start() { exec tarantool "$HERE/tarantool_node.lua"; }

ready() { tarantool "$HERE/tarantool_client.lua" ready; }

leader() { [ "$HOST" = "$PRIMARY" ]; }

client() { exec tarantool "$HERE/tarantool_client.lua"; }
