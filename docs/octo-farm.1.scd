octo-farm(1)

# NAME

octo-farm - run many seeds of many scenarios in parallel

# SYNOPSIS

*octo-farm* [*--scenario* _NAME_]... [*--seeds* _A..B_] [*--for* _TIME_] [*--db* _FILE_] [_FLAG_]...

*octo-farm* *report* [*--baseline* _DB_]... [*--known* _FILE_] [*--plans* _FOLDER_] [_FLAG_]... _DB_

*octo-farm* *merge* _OUT_ _IN_...

# DESCRIPTION

*octo-farm* runs the simulations of *octo-sim*(1) in worker processes and stores one row
per run in a SQLite database. If a worker dies, hangs or uses too much memory, the farm
replaces it and gives its run the verdict _crash_, _hang_ or _memory_. The results do not
depend on the number of workers.

The database records the build, the scenarios and the seeds. If a farm was stopped for
any reason, the same command with the same *--db* runs the missing seeds. The farm refuses
a database that was written by another build or with other flags.

It also refuses one if a file that the programs read has changed. If a program lists a
folder, as a shell does for a pattern and Python for its script, a name that comes or goes
there is such a change too. Octo's own outputs, the file of *--known*, editors' backups and
the system's folders are exempt. So are names of logs and databases, such as _nohup.out_,
unless they are in a folder below the scenario's or the programs open such files. A
database does not record the programs' files if it is from release 0.4.0 or earlier, or
would need more than 250,000 digests. It still works for reports and as a baseline.

*report* prints the summary of a database. Its flags must precede the name of the
database. The summary contains:

- your own coverage probes that were never hit, and the kinds of command that never
  succeeded;
- the number of runs of each scenario, by verdict;
- the counts of injected faults and coverage probes (_marks_), and the names of those
  that never occurred;
- the cases that each check judged, exempted and could not judge, the share of runs that
  ended with a node exempt, and the median failover;
- the failures, grouped by defect or else by symptom, each with its smallest seed and replay command;
- a digest that is equal for equal results.

For a user's own state machine, its failures and coverage probes precede the kernel's
counters. A user's simulator that links the package _octo-farm_ offers this program as
_PROGRAM_ *farm*.

*merge* combines the databases of shards into the new database _OUT_, even if some shards
were killed or are still running. It prints how many runs it has, and which shards are
present, stopped and missing. It skips an input that is empty or damaged with a warning.
It also skips an input that does not exist, but then exits with status 2. It refuses shards
of different builds, flags or tested programs.

A database uses a rollback journal. It may be on a network file system that supports file
locks, but only one farm may write to it at a time.

Both a farm and *report* can write more formats; see *OUTPUTS*. Every format states
when the results are incomplete, for example "13 of 40 runs: stopped, or still running" or
"20 of 40 runs: shard 1/2, complete".

# FLAGS

Flags cannot be abbreviated. A value follows as the next argument or after *=*.

*--scenario* _NAME_
	Run this built-in scenario or scenario file, or _all_ built-in scenarios. May be
	repeated. Default: all.

*--host* _ENGINE_
	Run the scenarios with this engine instead of their own: _kernel_, _server_, or _any_
	to let each seed choose (see *octo-sim*(1)). A scenario that needs the other engine is
	an error if it was named, and is left out of _all_.

*--seeds* _A..B_
	Run the seeds A to B, inclusive, of each scenario. Default: from 1 to the
	scenario's own seed count, or to *OCTO_SCENARIO_SEEDS*.

*--for* _TIME_
	Run seeds for this long, for example 90s, 10m or 2h: from 1 upwards, or those of
	*--seeds*. Seeds that a baseline has tried are left out. Named scenarios get
	equal shares of the time, and each shard starts at a different one. By default, and
	with _all_, most of the time goes to _short-servers_, _short-swarm_,
	_any-size_, _servers_ and _swarm_. The others get more of the rest while they hit rare
	coverage probes. A scenario without a run is reported as skipped.

*--shard* _I/N_
	Run only every Nth seed, or every Nth start group if seeds share their starts. N farms with different values of I
	share the work without communicating.

*--jobs* _N_
	The number of worker processes, 1 to 1024. Default: the number of CPUs that the affinity
	mask and the cgroup CPU quota allow.

*--budget* _SECONDS_
	A run is a _hang_ if its CPU time and the time that it spends asleep add up to more
	than this. Waiting for a CPU does not count. 1 to 86400. Default: 60, and 3600 for
	programs. To get a signature for an endless loop in linked code, keep it above twice
	the limit of a callback.

*--memory* _MIB_
	A run that needs more memory than this has the verdict _memory_, whatever its other
	results. 64 to 65536. Default: 1024. The checkpoints of a worker keep at most half of it.
	What simulated programs allocate counts for checkpoints, but not for that limit, so a run
	of programs that exceeds it is undecided instead.

*--no-checkpoints*
	For programs: begin every run at the start, not at a copy of an earlier run. No result
	changes.

*--db* _FILE_
	Store the results in this database. Without it, they are discarded after the report.

*--mended*
	Accept a database of an earlier build, or whose tested programs have changed. The
	farm discards its results, and uses them as a baseline.

*--baseline* _DB_
	An earlier database, which may be of any build of the same state machine. May be
	repeated. A farm starts with the runs that failed in it. With *--for*, it then runs
	seeds that neither this baseline nor its own baselines have tried.

	A failure group is _new_, or _open_ if the baseline has it too; without *--known*, that
	mark is _known_. A group that occurs only in the baseline is _fixed_ if at least one of
	its runs was repeated and passed, and _unconfirmed_ otherwise. Its plans in *--plans*, which programs
	need, decide instead, as with *octo-sim --verify*. If one of those fails,
	the group is _open_, and the exit status is 1.

*--findings* _FOLDER_
	Keep a list of defects, as *octo-sim*(1) does. With several scenarios, each has its own
	in _FOLDER/NAME_. An open entry gives status 1, and an unverified one 4. What a seed
	leaves out then depends on the list, and is part of its run's key, as _left_out_.

*--coverage* _FILE_, *--coverage-only* _PATTERN_
	For programs: write the functions and lines that the nodes reach, as LCOV; with a
	pattern, only of the files that match. Java and Python are not covered.

*--known* _FILE_
	Failures whose signatures are in _FILE_ are marked _known_, and do not change the exit
	status. Each line is a signature, a shell pattern, or a comment that begins with #.
	An entry may end with the limits *; scenario* _NAMES_ and *; faults* _KINDS_, and reports
	offer it so. They name the entries that matched no failure, and warn of known failures
	that are far more frequent than in the baseline.

	Lines *avoid* _PLAN_ are as in *octo-sim*(1). They change what a seed does, so give the
	same file to *octo-min*(1) and to every shard, and resume with *--mended* after an edit.
	Only seeds that avoid nothing count for frequencies and as repeated runs. If nine tenths
	of ten or more runs that avoid fail anyway, the search has tested little, and exits with status 1.

	Such a line applies to scenarios with the plan's _name_, and excuses only the plan's
	defect, for which the farm examines those runs. Its limits narrow that. A file may have 32 of
	them. A plan with over 16 faults, or none to leave out, is refused. Steps, sweeps and
	faults that _require_ demands are never left out.

*--plans* _FOLDER_
	Minimize each defect that is not known, and write its plan into this folder, unless a
	plan there shows it. *octo-sim --verify* _FOLDER_ checks them. Without *--findings*, the
	farm examines up to 32 runs of each symptom, and 32 that no defect explains. This time is not a part of *--for*.

*--ndjson* _FILE_, *--junit* _FILE_, *--html* _FILE_, *--markdown* _FILE_, *--sarif* _FILE_, *--pairs* _FILE_
	Also write the report in this format. Each format needs its own file. The name -
	means standard output; the summary then goes to standard error. A file that cannot
	be opened is refused before the first run.

*--pictures*
	With *--html* _FILE_: minimize each defect, and write the plan and its diagram
	(see *octo-view*(1)) next to the
	report. All formats name the files, or say why a group could not be minimized. A search
	in linked code lasts at most 20 seconds, and no longer than *--budget*.

*--counters*
	For programs: print every table instead of a summary.

*--relative-paths*
	Replay commands name the program and the scenario files as they were given, and not
	by absolute paths. They then work in another checkout.

*--fail-on-warning*
	Exit with status 1 instead of 0 if a run has a warning. In JUnit, the test _warning_
	then fails instead of being skipped.

*--stall* _TIME_, *--limit* _TIME_, *--date* _YYYY-MM-DD_
	For an existing test, whose command follows *--*, as in *octo-sim*(1). A resumed
	farm keeps its date.

*--require-complete*
	Exit with status 3 instead of 0 if planned runs or shards are missing, or if a
	scenario had no run.

*--list-scenarios*
	List the built-in scenarios, one per line.

*-q*, *--quiet*
	Show no progress, and print the summary only if something failed.

*-h*, *--help*
	Show a summary of the flags.

*--version*
	Show the version.

# OUTPUTS

*--ndjson*
	One JSON object per line. A run has the fields of *octo-sim --json*, among them
	_seed_, _scenario_, _host_, _verdict_, _property_, _why_, _signature_, _replay_ and _hash_. The fields
	_faults_, _marks_ and _excuses_ are objects of counts, and so is _own_marks_ if the
	state machine's tests define coverage probes. The farm adds _ended_ms_
	(milliseconds since 1970). A missing value, such as the hash of a run that crashed,
	is null.

	The last line has _summary_: true, the totals, _planned_ (null with *--for*),
	_complete_, _progress_ (a sentence) and _digest_. Its field _skipped_ counts the
	scenarios without a run, and _scenario_runs_ maps each scenario to its number of runs.
	Its field _groups_ maps each signature to _runs_, _replay_, _status_ (with a baseline),
	_known_entry_, _plan_ and _picture_ (with *--pictures*), _regression_test_ and the list _regression_tests_ (with *--plans*).
	_known_ counts the runs that *--known* lists, and _unused_known_ maps line numbers to the
	entries that matched none. _seeds_covered_ counts the distinct seeds of the farm and its
	baselines, and _seeds_new_ those of the farm alone. _never_hit_ and _never_succeeded_ are
	texts that list probes and kinds of command, and _warnings_ is the text of the warnings about an
	engine or programs. Programs also have _probes_ and the other objects that *octo-sim*(1) lists.
	_properties_ and _operations_ are the sums of those of the runs.
	_checks_ maps each check to its cases, _exempted_percent_, _relying_runs_ and _failed_.
	_failover_ has _runs_, _median_permille_, _limit_permille_ and _failed_.

*--junit*
	JUnit XML, with one suite per scenario and one test per run. A violated property is a
	failure whose type is the property and whose text contains the replay command. A
	vacuous run is a failure of type _non-vacuous_. The verdicts _crash_, _hang_ and
	_memory_ are errors, and an undecided run or a known failure is skipped.

	The properties of a suite include _property.NAME_, as in "held, 812 cases", and for
	programs _operations.FUNCTION_, as in "40 ok, 2 fail, 1 info".

	Each suite ends with tests of the whole scenario: that all runs were made (an error if
	the farm was stopped, skipped in a shard), that each of its two ceilings held, and
	that its runs together met its requirements, if it has any. A test that had too few
	runs to check anything is skipped. In a scenario with more than
	1000 runs, the passing runs are combined into one test per 1000 seeds. After enough runs,
	the suite _all scenarios_ tests that the checks judged cases, and the median failover.

*--html*
	A self-contained page without scripts. It shows the failure groups with their replay
	commands and the stories of their plans, the scenarios, heat maps of faults and coverage probes, and the slowest
	runs. It also plots failures by property, the time to each group's first failure, and
	runs per second.

*--markdown*
	The summary of a CI job. New failures come first, each with its story and its replay
	command, for which the farm minimizes it.

*--sarif*
	SARIF 2.1.0 for code scanning, with one result for each group of failures.

*--pairs*
	A text table of the pairs of features, faults and coverage probes that never occurred
	close together in one run, that is, in the same or in adjacent intervals of 250 ms of
	virtual time. Each row has the number of runs that would contain both if they were
	independent, the number that did, and the two names. Other lines begin with #.

# ENVIRONMENT

*OCTO_SCENARIO_SEEDS*
	The number of seeds of every scenario, if neither *--seeds* nor *--for* is given.

# EXIT STATUS

*0*
	All properties held in the runs that were made, or *--known* lists every failure.

*1*
	A property was violated, a run crashed, hung or exceeded the memory limit, more runs
	were excused than the scenario allows, or a requirement of the scenario was not met.
	Or a check judged no case in 300 runs or more that rely on it, or the median of 100
	failovers or more is above its limit. Or the check _exercised_ left at least ten runs,
	and a quarter of those that it counts, not judged, in all or in one scenario.

*2*
	Invalid usage or input, or a file could not be opened.

*3*
	The farm itself failed, an output could not be written, or the farm was interrupted
	before any run had failed. With *--require-complete*, runs are missing. It is also the
	status if a tested program changed while the farm ran, or if a run ended
	with an internal error of the simulator and no other run failed.

*4*
	More checks were undecided than the scenario allows, or a list has an unverified
	defect, or an action or operation that never succeeds, even without faults.

# EXAMPLES

Run 1000 seeds of every scenario and keep the results:

	octo-farm --seeds 1..1000 --db farm.db

Run the first of four shards, and merge all four:

	octo-farm --seeds 1..1000 --shard 1/4 --db 1.db

	octo-farm merge farm.db 1.db 2.db 3.db 4.db

Run a night on new seeds, and keep a plan of each new failure:

	octo-farm --for 1h --db today.db --baseline yesterday.db --known known.txt --plans plans

Compare with an earlier farm, and minimize each failure group:

	octo-farm report --baseline yesterday.db --html farm.html --pictures farm.db

Write the report in all formats:

	octo-farm report --ndjson farm.ndjson --junit farm.xml --html farm.html farm.db

Print the replay command of every run that violated a property:

	octo-farm report -q --ndjson - farm.db | jq -r 'select(.property) | .replay'

# SEE ALSO

*octo-sim*(1), *octo-min*(1), *octo-view*(1), *octo-sweep*(1)
