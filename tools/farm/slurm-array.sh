#!/bin/sh
#SBATCH --job-name=octo-farm
#SBATCH --ntasks=1
#SBATCH --cpus-per-task=1
#SBATCH --requeue
#SBATCH --open-mode=append
#SBATCH --output=shard-%a.log
# Runs a farm as a Slurm array. Each task is one shard with its own database.
#
#   sbatch --array=1-16 tools/farm/slurm-array.sh --scenario all --seeds 1..10000
#   octo-farm merge farm.db shard-*.db
#   octo-farm report --require-complete farm.db
#
# The arguments after the script are passed to octo-farm. The databases and logs are written to the
# directory in which sbatch was run. It may be on a network file system that supports file locks
# (see docs/farm.md). A task that is requeued or submitted again resumes its shard. To repeat only
# some tasks: OCTO_SHARDS=16 sbatch --array=3,7 ...
#
# OCTO_FARM    the path of the program on every node (default: octo-farm in the PATH)
# OCTO_SHARDS  the number of shards (default: the number of tasks in the array)
set -eu
index=${SLURM_ARRAY_TASK_ID:?not a task of an array: sbatch --array=1-N}
shards=${OCTO_SHARDS:-}
if [ -z "$shards" ]; then
    shards=$SLURM_ARRAY_TASK_COUNT
    if [ "$SLURM_ARRAY_TASK_MIN" -ne 1 ] || [ "$SLURM_ARRAY_TASK_MAX" -ne "$shards" ]; then
        echo "slurm-array.sh: the array is not 1-$shards: say how many shards in OCTO_SHARDS" >&2
        exit 2
    fi
fi
exec "${OCTO_FARM:-octo-farm}" "$@" --shard "$index/$shards" --jobs "${SLURM_CPUS_PER_TASK:-1}" \
    --db "shard-$index.db"
