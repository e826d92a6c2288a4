#!/bin/sh
# Runs a command in 8 shards with GNU parallel:
#
#   parallel.sh plumbline sim --seeds 100000
#   plumbline merge out/shard-* --out out/all
#
# Repeat the command after a shard was killed: each continues where it stopped. For other machines
# that share this folder, set PARALLEL='--sshlogin HOST,... --workdir .'.
export PLUMBLINE_SHARDS="${PLUMBLINE_SHARDS:-8}"
seq "$PLUMBLINE_SHARDS" |
  parallel --quote --env PLUMBLINE_SHARDS "$@" --shard auto --jobs 1 --out 'out/shard-{}'
