#!/bin/sh
# Runs the recipes of docs/searching.md for GNU parallel and Slurm on the Redis of examples/project, with a setting that
# loses writes. In each first night, shard 1 is killed once it has found that, and shard 2 at its start. The second
# night is not disturbed.
#
#   tests/farm-recipes.sh BUILD      (with the programs built)
#
# Needs root and the Debian packages parallel, slurmctld, slurmd, slurm-client, slurm-wlm-basic-plugins, munge,
# iproute2 and redis-server. None of their services has to run. The test has its own network, host name and process
# namespaces, so its daemons are reachable only on a private loopback interface, and no process outlives it.
#
# Exit status: 0 passed; 77 root or a package is missing; anything else is a failure.
set -eu
PATH=$PATH:/usr/sbin

die() {
    echo "farm-recipes: $2" >&2
    exit "$1"
}

[ $# -eq 1 ] || die 2 "usage: tests/farm-recipes.sh BUILD"
source=$(cd "$(dirname "$0")/.." && pwd)
sim=$(realpath "$1")/tools/octo-sim
[ -x "$sim" ] || die 2 "$sim does not exist: build it first"

if [ -z "${FARM_RECIPES_ISOLATED:-}" ]; then
    for program in parallel munged slurmctld slurmd sbatch ip redis-server; do
        command -v "$program" >/dev/null || die 77 "$program is missing; the top of $0 lists the packages"
    done
    unshare --net --uts --pid --fork --mount-proc true || die 77 "creating namespaces needs root"
    # The outer shell is the namespace's init, and reaps the processes that Slurm orphans.
    # shellcheck disable=SC2016  # the inner shell expands it
    FARM_RECIPES_ISOLATED=yes exec unshare --net --uts --pid --kill-child --mount-proc \
        sh -c '"$0" "$1"; exit $?' "$0" "$1"
fi
hostname localhost
ip link set lo up
ip address add 127.0.0.2/8 dev lo # with 127.0.0.1 alone, getaddrinfo sees no IPv4 for Slurm

work=$(mktemp -d)
chmod 755 "$work" # munged wants its socket to be within everyone's reach
daemons=
# shellcheck disable=SC2086  # a list of words
trap '[ -z "$daemons" ] || { kill $daemons; wait $daemons; } || true; rm -rf "$work"' EXIT

# wait_for WHAT COMMAND...
wait_for() {
    what=$1 left=2400
    shift
    until "$@" >/dev/null 2>&1; do
        [ $((left -= 1)) -gt 0 ] || die 1 "not within two minutes: $what
$(tail ./*.txt ./*.out "$work"/*.log 2>/dev/null)"
        sleep 0.05
    done
}

start_slurm() {
    mkdir "$work/state" "$work/spool"
    (umask 077 && head -c 1024 /dev/urandom >"$work/munge.key")
    export SLURM_CONF="$work/slurm.conf"
    cat >"$SLURM_CONF" <<CONF
ClusterName=octo
SlurmctldHost=localhost(127.0.0.1)
SlurmUser=root
AuthType=auth/munge
AuthInfo=socket=$work/munge.socket
CredType=cred/munge
StateSaveLocation=$work/state
SlurmdSpoolDir=$work/spool
SlurmctldPidFile=$work/slurmctld.pid
SlurmdPidFile=$work/slurmd.pid
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
SwitchType=switch/none
MpiDefault=none
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
ReturnToService=2
AccountingStorageType=accounting_storage/none
JobAcctGatherType=jobacct_gather/none
SchedulerParameters=batch_sched_delay=0,sched_min_interval=0,sched_interval=5
NodeName=one NodeHostname=localhost NodeAddr=127.0.0.1 CPUs=$(nproc) State=UNKNOWN
PartitionName=main Nodes=one Default=YES MaxTime=INFINITE State=UP
CONF
    munged --foreground --force --key-file="$work/munge.key" --socket="$work/munge.socket" \
        --pid-file="$work/munge.pid" --seed-file="$work/munge.seed" 2>"$work/munged.log" &
    daemons=$!
    wait_for "munged starts" test -S "$work/munge.socket"
    slurmctld -D >"$work/slurmctld.log" 2>&1 &
    daemons="$! $daemons"
    slurmd -D -N one >"$work/slurmd.log" 2>&1 &
    daemons="$! $daemons"
    wait_for "the node comes up" sh -c 'sinfo -h -o %t | grep -qx idle'
}

# The recipes find this wrapper in the PATH. While the file `doomed` exists, shard 1 has no end, and says how to kill it.
mkdir "$work/bin"
cat >"$work/bin/octo-sim" <<'WRAPPER'
#!/bin/sh
case "$*" in
*"--shard 2/"*) [ ! -e doomed ] || kill -KILL $$ ;;
*"--shard 1/"*)
    if [ -e doomed ]; then
        if [ -n "${SLURM_JOB_ID:-}" ]; then echo "scancel --full --signal=KILL ${SLURM_ARRAY_JOB_ID}_1"; else echo "kill -KILL $$"; fi >doomed
        exec "$REAL_SIM" "$@" --for 1h
    fi ;;
esac
case "$*" in *--shard*) set -- "$@" --for 5s ;; esac
exec "$REAL_SIM" "$@"
WRAPPER
chmod +x "$work/bin/octo-sim"
export PATH="$work/bin:$PATH" REAL_SIM="$sim" HOME="$work" OCTO_PROGRESS=off

# ends PID STATUS OUTPUT
ends() {
    status=0
    wait "$1" || status=$?
    [ "$status" -eq "$2" ] || die 1 "the recipe exits with $status: $(cat "$3")"
    grep -q '^  1 .*acknowledged write is lost' "$3" || die 1 "the list lacks the defect: $(cat "$3")"
}

# two_nights HEADING
two_nights() {
    echo "== $1"
    mkdir "$work/$1"
    cd "$work/$1"
    cp "$source"/examples/project/scenarios/redis* .
    mv redis.yaml octo.yaml
    sed -i s/always/everysec/ redis.conf
    sed -n "/^### $1/,/^\`\`\`\$/p" "$source/docs/searching.md" | sed '1,/^```sh$/d; $d' >recipe.sh
    [ -s recipe.sh ] || die 1 "docs/searching.md has no recipe for $1"

    : >doomed
    sh recipe.sh >first.txt 2>&1 &
    recipe=$!
    wait_for "shard 1 finds the defect" sh -c 'ls shard-1/*/failure.plan'
    sh doomed
    ends "$recipe" 1 first.txt
    grep 'is missing' first.txt >missing.txt || true
    [ "$(cat missing.txt)" = "octo-sim: the shard 2/4 is missing" ] || die 1 "only shard 2 is missing: $(cat first.txt)"
    "$sim" --findings killed --merge shard-1 >killed.txt 2>&1 &
    ends $! 1 killed.txt

    rm doomed
    sh recipe.sh >second.txt 2>&1 &
    ends $! 1 second.txt
    ! grep 'is missing' second.txt || die 1 "the second night is incomplete"
    "$sim" findings/1-*/failure.plan >replay.txt || [ $? -eq 1 ]
    grep 'broken: consistency' replay.txt
    grep -h 'missing\|defects* in' first.txt second.txt
}

two_nights "GNU parallel"
start_slurm
two_nights Slurm
