octo-sweep(1)

# NAME

octo-sweep - inject a fault at every disk operation of a node, exhaustively

# SYNOPSIS

*octo-sweep* [*--only* _SWEEP_] [*--nodes* _N_] [*--config* _NAME_ | *--split*] [*--quick*] [*--every*] [*--json*]

*octo-sweep* *--only* _SWEEP_ *--point* _N_

# DESCRIPTION

*octo-sweep* runs a fixed workload on simulated disks in virtual time and counts the
disk operations of one node. It then repeats the workload once for every _point_,
which is one kind of fault at one of those operations. Nothing is random and
nothing is skipped: *octo-sim*(1) samples the faults of large, long runs, whereas
*octo-sweep* covers every fault of a small run.

## Workloads

In the first workload, a single voter is formatted and elected. It receives small
commands, empty commands, and commands larger than a log segment. The log rolls
over, segments are recycled, snapshots are taken, the process is killed, and the
power fails.

In the second workload, three voters do the same. In addition, one node stays down
until it needs a snapshot from the leader, and a leader is partitioned and later
has its last entries truncated. The sweep is repeated for the disk of each node.

## Configurations

Each workload runs under two configurations of the kernel:

*basic*
	The defaults of the bare kernel, with 512-byte sectors.

*production*
	The switches of every server: group commit, overlapping batches, capacity for 15
	members, limits from the log, a snapshot window, and 4096-byte sectors. They
	come from the function that configures *octod*(1). Only the sizes are smaller.

## Sweeps

*fail*
	Each operation fails in every way that applies to it:

	- an error, either once or for 300 ms
	- a partial write
	- a failed fsync that drops the dirty pages, or that leaves them readable but
	  never makes them durable
	- a short read or a short write
	- no space on the disk
	- a lost or misdirected write, in one of the two log copies
	- a misdirected read, which once returns the next sector

*crash*
	The process is killed, or the power fails, immediately before and immediately
	after each operation is submitted. These outcomes are tried:

	- Unsynced data is kept, lost, kept in every second sector, torn in the middle,
	  or replaced with garbage.
	- New directory entries are kept or lost.
	- The size of a file disagrees with its data.

*twice*
	The power fails immediately before and after each operation. It then fails again
	immediately before and after each operation of the recovery that follows.

*damage*
	After the workload and a clean kill, each sector is corrupted in three ways: a
	bit is flipped, or the sector is overwritten with garbage or with zeros. The
	required result depends on the file:

	- One log copy: the node must start without data loss and repair the sector. To
	  verify the repair, the same sector of the other copy is corrupted next.
	- One copy of the vote: the node must start without data loss. There is no
	  second corruption.
	- The identity file: the node may stay out of the cluster.
	- The snapshot, which has only one copy: a single node must report that it is
	  recovering, and a node with peers must regain all its data.

*mend*
	A sector of one log copy or of one copy of the vote is corrupted as in *damage*.
	The power then fails immediately before and after each operation of the recovery
	that repairs it.

## Checks

After every step, *octo-sweep* checks that:

- every command is applied once and in order
- no acknowledged command is missing
- the state of each node equals the result of replaying the log
- no node retracts a term or vote that it has promised
- no term has two leaders
- no assertion fails

Every run continues to the end of the workload. All nodes must then have come up
in time and have identical state. Finally all nodes lose power at once, which drops
all unsynced data, and their state must be identical again after recovery.

## Equivalent points

Only the disk survives a power loss, so many points lead to the same situation. Two
points are equivalent if they leave the same bytes on the disk, the same roles,
terms and logs on the other nodes, and the same submitted and committed commands.
They may still differ in the current time, the messages in flight and the random
election timeouts. A point that is equivalent to an earlier one is counted as _same_
and is not run, unless *--every* is given.

## Output

The table has a row for each sweep, configuration, workload and target node. It reports:

- the number of points, how many were run, and how many were equivalent
- the runs in which a node stayed out of the cluster and was allowed to
- the runs with data loss, with diverging nodes, and with other failures
- the injected faults, by kind
- the coverage probes (_marks_), which count how often rare code paths ran

# FLAGS

Flags cannot be abbreviated. Give a value as the next argument or after *=*.

*--only* _SWEEP_
	Run only one sweep: _fail_, _crash_, _twice_, _damage_ or _mend_.

*--nodes* _N_
	Run only the workload with one voter (1) or the one with three (3).

*--config* _NAME_
	Run only one configuration: _basic_ or _production_.

*--split*
	Run each sweep of a workload and target node under one configuration only,
	alternating between the two. This takes about half the time.

*--quick*
	Run only every 7th point. The summary states that the result is not exhaustive.

*--every*
	Also run equivalent points. This takes many times as long.

*--point* _N_
	With *--only*, run only this point, and print every transition from the injected
	fault onward. Points are numbered consecutively across the workloads. With
	*--nodes*, *--config* or *--split*, the numbers refer to the selected rows alone.

*--failures* _N_
	Report at most _N_ failures per row, each with its point. The default is 10.

*--json*
	Print one JSON object instead of the table. Failures go to standard error.

*-h*, *--help*
	Print a summary of the flags.

*--version*
	Print the version.

# EXIT STATUS

*0*
	All points passed.

*1*
	At least one point failed.

*2*
	The command line is invalid.

*3*
	The program itself failed.

# EXAMPLES

Run all sweeps:

	octo-sweep

Repeat one failed point and print its trace:

	octo-sweep --only crash --point 4711

# SEE ALSO

*octo-sim*(1), *octo-wal*(1)
