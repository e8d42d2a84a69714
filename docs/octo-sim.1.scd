octo-sim(1)

# NAME

octo-sim - simulate a replicated cluster under injected faults, reproducibly from a seed

# SYNOPSIS

*octo-sim* _SCENARIO|PLAN|BUNDLE_ [_FLAG_]...

*octo-sim* [*--seeds* _A..B_] [_FLAG_]... *--* _COMMAND_ [_ARGUMENT_]...

*octo-sim* [*--seed* _N_] [*--nodes* _N_] [*--ops* _N_] [*--faults* _MIX_] [_FLAG_]...

*octo-sim* *--seeds* _A..B_ [*--keep-going*] [_FLAG_]...

*octo-sim* *--scenario* _NAME|FILE_ [*--seed* _N_|*--seeds* _A..B_] [_FLAG_]...

*octo-sim* *--list-scenarios* [*--json*]

# DESCRIPTION

*octo-sim* runs a whole cluster in virtual time. The nodes run the production code
with the built-in key-value state machine; the network, disks, clocks and clients
are simulated. A program that links the simulator with its own state machine
accepts the same flags. A scenario with *host: programs* runs unmodified Linux
programs instead; see @manual@/docs/programs/guide.md. Octo can generate their
operations; see @manual@/docs/programs/workloads.md.

Every random choice is derived from one number, the _seed_. That includes crashes,
partitions, message delays, lost or torn sectors and failed fsyncs. Checkers called
_oracles_ verify the properties of the protocol throughout the run. The run ends
when all client operations have finished and the cluster has healed.

The same seed produces the same run and the same trace hash with every compiler and on
every computer, given the same release of Octo. There are two exceptions. A run with QUIC
also depends on the versions of its libraries. A run of programs also depends on their
files and the processor, and does not repeat if a program uses RDRAND.

The first line of the report is the verdict:

*ok*
	All properties held.

*broken*
	A property was violated. The report names the property or the failed test,
	explains the violation, lists the faults, and prints the command that reproduces the run.

*undecided*
	The run could not be judged, because a check or a program met a limit.

# FLAGS

Flags cannot be abbreviated. Give a value as the next argument or after *=*. A file without a
flag is the value of *--scenario* or *--replay*, according to its content.

*--init* _KIND_
	Write _octo.yaml_ and its programs into the current folder, to test a *server*, a replicated
	*cluster*, a *queue* with workers, a *store*, a *client* or a *compose* file. For linked code,
	*machine* (a state machine) and *engine* (a protocol) write a C file and a Makefile. Nothing is overwritten.

*--try*
	For programs: make one run without faults, steps or preemptions. Show the listeners, each
	function with its answer, two overlapping operations with _concurrency_,
	each action, and an orderly restart of each node. After a failure,
	print the last ten lines of each program.

*--seed* _N_
	Run this seed: 0 to 18446744073709551615. The default is 1. For programs, seed 0 is the run without
	faults with which *--findings* begins.

*--seeds* _A..B_
	Run every seed from _A_ to _B_ inclusive, and stop at the first
	failure. Only runs that are not *ok* are reported individually. A summary follows.

	If *SIGTERM*, *SIGINT* or *SIGHUP* ends the search, a *--sweep* or *--verify*, it prints the
	summary of the runs that have ended, and dies of that signal. In JSON, that
	summary has _interrupted_: true.

*--for* _TIME_
	Search for this long, for example 90s, 10m or 2h: the seeds from 1 upwards, or those of *--seeds*.
	It also limits a *--sweep*, of one *--seed* or of one seed after another. Runs that have begun are finished,
	and there is at least one. A failure ends the search sooner, unless you give *--keep-going*.

*--findings* _FOLDER_
	With *--for* or *--seeds*: search on all cores, tell the failures apart, minimize each, and
	keep a plan, a diagram and a bug report for each defect in _FOLDER_. The same command continues, and first
	verifies the defects if the programs have changed. The status is 1 while one is open, and 4 while
	one is not verified as fixed, unless it is known. It is also 4 if an action or an operation has never succeeded.
	In JSON, only the summary is printed, with the list in _defects_, what no run has tested in _not_tested_, and the
	counts _step_runs_ and _cheap_runs_. See docs/searching.md.

*--junit* _FILE_++
*--markdown* _FILE_++
*--sarif* _FILE_
	With *--findings*, also write the list for a CI service, with one result for each defect. The name -
	means standard output.

*--baseline* _FOLDER_
	With *--findings*, start from the list in _FOLDER_, and leave that alone.

*--shard* _I/N_
	With *--findings*, take share _I_ of _N_ of the seeds, and of verifying and minimizing the
	baseline's defects. Another shard's unverified defect does not count in the status.

*--only-new*
	With *--baseline*, do not count a defect that the baseline has as open or known.

*--merge* _FOLDER_...
	Add these lists to that of *--findings*, and run nothing. The status is that of the joined list,
	and 4 in place of 0 if a shard is missing or undecided.

*--mark* _N=STATUS_
	Set defect _N_ of *--findings* to _known_, _fixed_, _open_, or the number of the defect that it repeats.

*--why* _TEXT_
	The reason for *--mark*, which _known_ and _fixed_ need.

*--keep-going*
	With *--seeds*, *--for* or *--sweep*, continue after a failure. The
	report groups the failures by symptom and, unless that names its mistake, by their harshest sort of fault, and shows the
	mildest first. In JSON, the summary has them in _failures_.

*--jobs* _N_
	Run seeds, *--sweep* or *--near* in _N_ processes: 1 to 256. Report and status are those of one job,
	but what linked code prints is discarded.

*--coverage* _FILE_
	For programs: write the functions and lines that the nodes reach, as LCOV. Java and Python
	are not covered.

*--coverage-only* _PATTERN_
	Report only the source files or programs that match.

*--known* _FILE_
	With *--seeds*, *--sweep* or a folder of plans, expect the failures whose signatures are in _FILE_: they neither stop the runs nor change the exit
	status. Each line is a signature or a shell pattern, which may end with the limits *; scenario* _NAMES_ and
	*; faults* _KINDS_. The report of *--seeds* ends with the groups of
	failures, and with the entries that matched none.

	For programs, a line *avoid* _PLAN_ names a minimized plan, from the folder of _FILE_. Its failure is expected,
	and most seeds leave out the loss or the fault that it needs. The report counts that, and JSON does in _avoided_.
	With *--seed* or one plan, the flag only selects that run.

*--scenario* _NAME|FILE_
	Run a built-in scenario or a scenario file. An argument that contains a slash or
	a dot is a file name. A scenario sets the cluster size, the workload,
	the faults and all other parameters. Other flags override it, regardless of
	their position on the command line.

	Without *--seed* or *--seeds*, the seeds 1 to 50 are run; the scenario or
	*OCTO_SCENARIO_SEEDS* can set another count. A run in which the faults or events
	that a scenario file requires did not occur violates the property _non-vacuous_.
	With a built-in scenario, ten such runs fail the search if they are a quarter of all.

*--list-scenarios*
	List the built-in scenarios with a one-line summary of each. With *--json*,
	print one object per line.

*--schema*
	Print the JSON Schema of scenarios.

*--host* _ENGINE_
	Select the engine, which is what runs on each node. _ENGINE_ is one of:

	- *server*: the whole server of *octod*(1) and libocto, with its client
	  connections, peers, administration commands and restarts.
	- *kernel*: the bare replica, which the simulator drives directly.
	- *any*: each seed chooses one of the two.

	The default is *any*, or the engine that the scenario names. If only one supports a
	flag or a setting of the scenario, *any* selects that engine, and naming the other
	one is an error.

*--nodes* _N_
	Set the number of nodes: 1 to 15. The default is 5, or 3 for programs.

*--ops* _N_
	Set the number of client operations: 1 to 100000. The default is 1000.
	Programs support neither this flag nor *--crash-cycles*.

*--faults* _MIX_
	Select the kinds of fault to inject. _MIX_ is one of:

	- *swarm* (the default): each seed chooses which kinds are enabled and at what
	  rates. Some seeds enable none.
	- *none*: no faults are injected.
	- *all*: most kinds are enabled at once.
	- *disk*: only crashes and disk faults are enabled. Disk faults are failed and
	  short reads; failed writes and fsyncs; torn, lost and misdirected writes; bit
	  rot; and full, slow, wiped and swapped disks.

	The flag replaces only the key _mix_ of a scenario. Its _faults_ and _steps_
	still apply, and with *none* a note on standard error lists them.

*--io-errors* _PERCENT_
	Make reads, writes and fsyncs fail at this rate, and tear unsynced sectors on
	power loss, in addition to the faults that the seed chooses: 1 to 50. The
	reads of unmodified programs do not fail.

*--crash-cycles* _N_
	Crash and restart every node at least _N_ times, extending the run as needed:
	1 to 100. A node is exempt if its disk was wiped or swapped, or it is out of service.

*--file-system* _PROFILE_
	Select what a power loss may do to the files of engines and programs: *posix*,
	*sqlite*, *atomic-sectors*, *ext4*, *xfs*, *btrfs* or *prefix*. With *any*,
	each seed draws *ext4*, *xfs* or *btrfs*. The default is the engine's choice.
	Octo's own nodes are not affected.

*--machine-memory* _SIZE_
	Give the state machine on every node at least this much memory: 64KiB to
	256MiB. Without this flag, the state machine and the seed decide.

*--unbounded*
	Disable the fault budget, so that any node, or even a majority, may lose any
	data. The cluster is then not required to make progress or to keep data of
	which every copy was lost. The oracles check only that no node gives a wrong
	answer, crashes or diverges. This flag needs *--host kernel*.

*--trace* _FILE_
	Write a trace with one line per transition. The columns are fixed, so two
	traces can be compared with *diff*(1). If _FILE_ is _-_, the trace goes to
	standard output and the report to standard error.

*--html* _FILE_
	Write the run as an interactive diagram in a self-contained HTML file that
	works offline in any browser (see *octo-view*(1)). The page initially shows the
	last second before the verdict, or the whole run if a plan was replayed. If
	_FILE_ is _-_, the page goes to standard output and the report to standard
	error.

*--record* _PLAN_
	Record the run as a _plan_: a text file with one line for each command, fault,
	delay and random choice. You can read, edit, replay and minimize a plan (see
	*octo-min*(1)). If _PLAN_ is _-_, the plan goes to standard output and the report
	to standard error.

*--pack* _FILE_
	Programs: write a _bundle_, which holds the plan and every file that the run
	has read. The files from outside the system's folders are listed
	(@manual@/docs/failures.md).

*--pack-secrets*
	Let the bundle hold secrets, such as _.env_, a private key, or a password in a
	service's variables. Without this flag, *--pack* then fails with status 2.

*--replay* _PLAN_
	Run a plan or a bundle instead of a seed. A bundle runs the programs in it, so
	replay only those that you trust. The plan defines the cluster, the operations
	and the faults. If _PLAN_ is _-_, it is read from standard input.

	If _PLAN_ is a folder, every file \*.plan and \*.bundle in and below it is
	replayed, and reported as _passed_, _failed_, _known_, _stale_, _undecided_ or
	_invalid_.

	Replaying a recording reproduces the trace hash of the recorded run. A replay
	fails the property _non-vacuous_ only if it misses one of the plan's *marks*.
	*octo-sim* reports plan lines that matched no decision of the run, and a
	result that differs from the failure that the plan expects.

	A plan is _stale_ if the replay does not do what the plan says: a line never
	matches, a fault has no effect, or a leader, a result or the meaning of a
	command differs from the recorded one. The report then has a line that starts
	with _stale_. A bundle is also stale if its trace hash differs. If a plan of
	programs has lost its failure, the report begins with a warning that this shows
	nothing about a fix.

*--verify* _PLAN_
	Try a plan, the plan of a bundle, or all of a folder against today's
	code, with other schedules and variants, and search its scenario. The exit
	status is 1 if a run fails; its plan is saved as _PLAN_.failed, or where *--record*
	says. It is 0, _fixed_, if enough tries and seeds pass. Otherwise it is 4, _cannot
	tell_, as it is without the rate that *octo-min*(1) records. *--known*, *--json*,
	*--quiet*, *--jobs*, *--fail-on-warning* and *--no-checkpoints* apply.

*--* _COMMAND_ [_ARGUMENT_]...
	Run an existing test in the current folder and environment, without changing any
	file. Its output goes to standard output, and the report to standard error. With
	*--verify*, the command replaces that of the plan; without one, *--verify* compiles
	a test of Go or Cargo again. With *--gdb*, the words are for
	gdb. See @manual@/docs/programs/existing-tests.md.

*--stall* _TIME_
	Stall the test's threads and processes for up to _TIME_, at most 10s. The default is
	100ms, and 0 turns stalls off.

*--limit* _TIME_
	Fail if the test has not ended after _TIME_ of virtual time, from 100ms to 24h. The
	default is 1h.

*--date* _YYYY-MM-DD_
	Start the test's clock on this day, at midnight in UTC. The default is the plan's date
	with *--verify*, and otherwise *OCTO_DATE*, or the next midnight.

*--print-scenario*
	Print the scenario that the command stands for, and do not run it.

*--no-search*
	With *--verify*: run only the plan and its variants.

*--tries* _N_
	Likewise, but make _N_ tries, 1 to 100000, and not as many as the plan's rate needs.

*--near* _N_
	Programs, with *--replay*: run the plan's faults under _N_ other schedules, 1 to
	100000, and count the tries that show its failure. *--record* and *--pack* save
	the first of them. The exit status is 1 if any try fails.

*--strict*
	With *--replay*: if the plan is stale and no property was violated, give the
	verdict *stale* and exit with status 5. Use this in regression tests. With seeds
	of the kernel: fail a run as soon as it is late or breaks a prediction.

*--branch* _TIME_:_SEED_
	Follow the seed or the plan up to this virtual time, at most 365 days, and
	draw every later decision from this other seed, as in *1.5s:7*. Several seeds
	show how likely a failure was at that time (@manual@/docs/failures.md).

*--until* _WHERE_
	Stop at *failure*, after the event with this number, or at a virtual time such as
	*4.2s*. Programs also stop at a trigger such as *'n2 prints "TEXT"'*
	(@manual@/docs/programs/debugging.md). If no property has been violated by then, the
	verdict is *ok* up to that event. One of Octo's own servers first finishes its
	event-loop iteration, which may take a few more events. For an anomaly in the history of programs,
	*failure* is where the wrong operation completes, and the report covers the whole run.

*--exec* '_NODE_: _COMMAND_'
	For programs: run a command on that computer at the stop, or at the end of the
	run, and print its output. Each of up to 16 commands gets its own copy of the run.

*--stacks*
	For programs: print the stacks of all threads there, with source lines.

*--gdb* _NODE_[:_PROCESS_]
	For programs: open gdb there on a process, which a name or an ID may choose. It can
	run forwards and backwards. The arguments after two dashes go to gdb. With *--json*,
	these three flags print to standard error.

	A session covers one process from its exec or fork to its end, and does not stop at
	signals that the program handles. It can have 256 breakpoints and watchpoints, of up to
	4096 bytes each. Watchpoints also see what system calls write, and are slow on a host
	without debug registers. So is a step back inside a long loop without system calls.
	*rwatch*, *awatch*, *hbreak*, *catch syscall*, thread-local variables and the upper
	halves of AVX registers are not supported.

*--dump* _NODE_
	Print the state of this node (role, term, vote, log and disk) at the event given
	by *--until*, or at the end of the run.

*--history* _FILE_
	For programs: write the history of their operations in Jepsen's EDN. If _FILE_ is
	_-_, it goes to standard output and the report to standard error.

*--keep* _FOLDER_
	For programs: save the output and the working directory of each computer in this
	new folder, and a core file of each process that a signal such as SIGSEGV ends.
	With *--dump*, also save a core file of each process of that node.

*--sweep* _FOLDER_
	For programs: try a power loss, a kill and each disk error at each file operation, as far as
	the scenario enables them, and write a plan for each group of failures into this folder.
	Its points come in such an order that a sweep that is cut short has sampled the whole run.
	It takes *--seed* or *--seeds*, *--for*, *--keep-going*, *--known* and *--fail-on-warning*.

*--calls*
	For programs: add a line to the trace for each system call, and quote the first
	bytes that clients send and receive, which may be passwords.

*--fail-on-warning*
	Exit with status 1 instead of 0 if a run has a warning, such as a suspected run or a node
	that served no operation. A late run has none. The verdicts stay as they are, and a range runs to its end.

*--no-checkpoints*
	For programs: begin every run of a range or a sweep at the start, not at a copy of an
	earlier run. No result changes.

*--env* _NAME_=_VALUE_
	For programs: set this variable for all of them, for example to turn on debug logs in
	a replay. It may be given for up to 8 names, and a recorded plan keeps them,
	except for the values of secrets.

*--cost*
	For programs: report where the CPU time went, and how to save some.

*--memory-hash*
	For programs: also report a hash of their writable memory at the end of the run.

*--check-determinism*
	Execute the run three times and compare the executions after every event:

	. in this process;
	. in another process, at another address, with memory and stack prefilled with
	  another pattern;
	. in this process again, with the state saved midway, overwritten and restored.

	If the state machine has a heap of its own, the third execution is not saved
	and restored, and the report says that the state is outside the world. For
	programs it is left out, and the check also compares system calls and memory.

	The check stops at the first event after which two executions differ, and
	prints both trace lines. Finally it replays the plan recorded by the first
	execution, which must produce the same trace hash.

*--counters*
	Report every counter and table instead of a summary, with the kinds of fault that
	never occurred and the system calls that were refused.

*--json*
	Print one JSON object per run, one per line. With *--seeds*, the output ends with
	an object that contains _"summary": true_.

*-q*, *--quiet*
	Report failures only.

*-h*, *--help*
	Print a summary of the flags.

*--version*
	Print the version.

# JSON

The object for a run has at least these members:

_seed_, _nodes_, _scenario_, _ops_, _fault_mix_, _machine_, _build_
	The parameters of the run, the name of the state machine and the build of the
	program. Without *--scenario*, _scenario_ is "default".

_host_
	The engine, such as "server", "kernel" or "programs". The summary has "any" if the seeds choose, and counts the
	runs of servers in _server_runs_.

_verdict_
	"ok", "broken", "suspected", "undecided" or, with *--strict*, "stale". A late run
	also has _late_, which names the check.

_property_, _event_, _why_
	Details of the verdict. They are null where they do not apply.

_signature_
	Identifies the bug, or is null if no property was violated.

_repeats_, _warning_
	With *--seeds*, the first run of each signature is repeated with its replay command
	in a fresh process. _repeats_ says whether it failed alike. If not, _warning_ says
	what happened.

_complete_
	False if *--until* stopped the run.

_replay_
	The command that reproduces the run.

_caveat_
	Only in a replay of programs: why a run that passed shows nothing about a fix,
	or null.

_stale_
	Only in a replay: why the plan is stale, or null.

_hash_
	The trace hash, as 16 hexadecimal digits.

_events_
	The number of events that the nodes processed.

_virtual_ns_, _wall_ns_
	The duration of the run in virtual time and in real time, in nanoseconds.

_cpu_ns_
	The CPU time of the simulator and the programs. A run from a checkpoint counts only what follows that.

_used_bytes_
	The memory that the simulation used at the end of the run.

_acked_, _failed_, _unknown_
	The number of client operations that were acknowledged, that failed, and whose
	outcome is indeterminate.

_elections_, _crashes_, _restarts_
	The number of elections, crashes and restarts.

_impaired_
	The number of nodes that the fault budget allows to lose data. Such a node may
	lose both copies of a record, or its whole disk.

_lies_told_, _lies_ended_
	The number of sectors whose contents silently differed from what was written,
	and how many of those were later rewritten.

_faults_, _marks_, _excuses_
	Objects that map a name to a count, for injected faults, coverage probes and
	liveness exemptions. If the state machine defines its own coverage probes, they
	appear in _own_marks_.

_properties_
	An object that maps each property to its _status_ (_held_, _broken_ or _not judged_),
	its number of _cases_, and its _broken_runs_. *--counters* prints this table.

_operations_, _excused_cases_
	Only for programs: objects that map each function to its counts of _ok_, _fail_ and
	_info_, and each excuse to its cases. Functions after the 32nd count as _(others)_.

_probes_, _refused_calls_
	Only for programs: objects that map each probe and each refused call to its count.

_idle_clients_, _failing_functions_, _failed_actions_
	Warnings of programs, as are the keys in the next four entries. Each is an object that
	maps a subject to its runs (@manual@/docs/programs/checks.md). These name what never succeeded.

_idle_nodes_, _unread_nodes_, _isolated_nodes_, _absent_nodes_, _fixed_clients_
	Nodes without an operation, without final reads, without traffic, or without any
	after the faults; adapters that ask only one node.

_missed_faults_, _missed_triggers_, _missed_steps_, _missing_evidence_
	What never occurred, and any other sign that a check had nothing to examine.

_killed_shutdowns_, _hung_nodes_, _spinning_programs_, _flapping_services_
	Programs that do not stop, hang after a disk error, spin, or keep restarting.

_store_errors_, _lost_at_close_, _early_promises_, _cpuid_leaks_
	A store's errors and losses without a fault, promises before *io_submit* had
	completed, and code that may see the host's processor. _vanished_failures_ remains
	for older readers, and is empty.

_search_off_, _coverage_, _cost_
	Only for programs: the strategies that the scenario turns off, and the results of
	*--coverage* and *--cost*.

_failed_tests_, _tests_, _plan_, _stall_ns_
	Only for an existing test: the tests that failed in a run, and in a summary those of
	each signature; for a run that was saved, its plan and its stall.

_assertions_, _never_held_, _late_signals_
	Only for programs: the number of their assertions, a list of those that never
	held, and a warning (@manual@/docs/programs/assertions.md).

_vary_
	Only for a scenario with that section: the value of each variable. In a summary,
	it has the _runs_ and the _failed_ runs of each value, and so has each signature
	in _groups_ (@manual@/docs/programs/nothing-found.md).

_availability_
	An object that shows how much of the run this property has checked: the virtual
	time with a sound majority (_sound_ns_), the part of it with a faulty minority
	(_degraded_ns_), the _requests_ answered in it, the longest wait (_longest_ns_)
	and its bound (_bound_ns_).

*--check-determinism* adds _deterministic_. If that is false, _differs_in_,
_differs_at_, _differs_first_ and _differs_second_ describe the first difference.

# EXIT STATUS

*0*
	All properties held, or *--until* stopped the run before any was violated.

*1*
	A property was violated.

*2*
	The command line, plan or scenario is invalid, or a file could not be written.

*3*
	The simulator itself failed, or two runs of the same seed differed. If the oracles disagree
	with each other, or an assertion of the simulator fails in a run of programs, that run is
	undecided with an _internal error_ as its reason, and a search goes on. The status is then
	3, unless another run has failed.

*4*
	The verdict is undecided, or *--verify* cannot tell.

*5*
	With *--strict*: the plan is stale.

If a user's state machine gets a fatal signal, the program writes its report and
its files, and then ends with that signal. @manual@/docs/linked/machines.md lists the
exceptions.

# ENVIRONMENT

*NO_COLOR*
	If this is set to any value, the output is not colored. Color is used only on
	a terminal.

*OCTO_PROGRESS*
	Without a terminal, searches, farms and *--verify* write a line of progress to
	standard error at most this often: a time, or *off*. The default is 30s.

*OCTO_CACHE*
	The folder for the unpacked layers of container images. The default is
	*$XDG_CACHE_HOME/octo*, or *~/.cache/octo*.

*OCTO_DATE*
	The default of *--date*.

*OCTO_CPUID*
	With the value *patch*, the instruction cpuid of unmodified programs is
	patched, as on a processor that cannot trap it.

*OCTO_CALLBACK_LIMIT*
	The CPU time that one callback of a user's state machine may take: 20ms to 24h,
	or *off*. The default is 3s, and more with a sanitizer or under Valgrind.

*OCTO_COMPUTE_SECONDS*
	The CPU time for which a simulated program may compute without a system call: 2 to
	30, which is the default (@manual@/docs/programs/linux.md).

*OCTO_GDB*
	The program that *--gdb* starts. The default is *gdb*.

*OCTO_ISOLATE*
	If this is *off*, a user's callbacks run in the simulator's own process, and a
	crash in them gets no verdict.

*OCTO_COMMIT*
	The commit that *--findings* records for the defects that it sees. By default, it asks Git for _HEAD_.

*OCTO_SCENARIO_SEEDS*
	The number of seeds to run for a scenario when neither *--seed* nor *--seeds* is
	given: 1 to 1000000000. It overrides the count in the scenario.

# EXAMPLES

Search your own programs, and later verify the fix of a minimized failure:

```
octo-sim --scenario mine.yaml --seeds 1..100
octo-sim --verify lost.plan
```

Run one seed, then inspect node 2 after event 9000 of the same run:

```
octo-sim --seed 42 --nodes 5
octo-sim --seed 42 --nodes 5 --until 9000 --dump 2
```

Run a thousand seeds and list every failure:

```
octo-sim --seeds 1..1000 --nodes 3 --keep-going
```

Run a scenario on three nodes over its default seeds, then run it with one seed:

```
octo-sim --scenario partition-leader --nodes 3 --keep-going
octo-sim --scenario partition-leader --seed 7
```

Find where the runs of two seeds diverge:

```
diff <(octo-sim --seed 1 --trace - 2>&-) <(octo-sim --seed 2 --trace - 2>&-)
```

# SEE ALSO

*octo-farm*(1), *octo-min*(1), *octo-sweep*(1), *octo-view*(1)
