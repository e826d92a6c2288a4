#!/bin/sh
# Runs a command in 8 shards, in a folder that all nodes share:
#
#   sbatch --wait slurm.sbatch plumbline sim --seeds 100000
#   plumbline merge out/shard-* --out out/all
#
# After a task was killed, submit the whole array again: each shard continues where it stopped.
#SBATCH --job-name=plumbline
#SBATCH --array=1-8
#SBATCH --cpus-per-task=1
#SBATCH --requeue

# The size of the array. An array of some of its tasks would divide the seeds differently.
export PLUMBLINE_SHARDS="${PLUMBLINE_SHARDS:-8}"
exec "$@" --shard auto --jobs "$SLURM_CPUS_PER_TASK" --out "out/shard-$SLURM_ARRAY_TASK_ID"
