octo-min(1)

# NAME

octo-min - minimize a failing simulation run

# SYNOPSIS

*octo-min* [*--seed* _N_] [*--nodes* _N_] [*--ops* _N_] [*--faults* _MIX_] [_FLAG_]...

*octo-min* _PLAN_ [_FLAG_]...

# DESCRIPTION

*octo-min* takes a run that violates a property and searches for the shortest
plan with the same failure. The run is given as a seed, with the flags that
*octo-sim*(1) had, or as a plan. Two failures are the same if they violate the
same property for the same reason, apart from node ids, numbers and times. If
the state machine fails at a command, the kind of that command must be the same
as well.

*octo-min* prints the size of the run before and after, the plan, and the story:
the events that caused the violation, in at most 40 lines
(@manual@/docs/failures.md).

If a scenario for programs has the section _vary_, it also says with which other
values the plan still fails (@manual@/docs/programs/nothing-found.md).

For a generated workload of programs, the search begins with the operations that
the verdict cites, and also removes parts of transactions. For linked code, it has these steps:

. If the state machine fails, it sends the commands of the run one after another
  to a single node without faults. If the failure remains, it continues with
  that run.
. It deletes lines of the plan, first many at a time and then few. It also tries
  fewer operations, fewer nodes, fewer incarnations and earlier faults. It repeats
  this until nothing improves.
. It lists the client operations as _op_ lines and removes single ones. It waits
  instead of those that pass time, and lowers the settings that others only serve
  to reach. If commands depend on each other, it replaces some while it removes
  others. It simplifies the commands, clients and start times of the rest.
. It writes faults with their nodes, times and durations, and rounds these.
. If the plan is still long, it looks for a smaller run with the same failure,
  first under the same seed and then under others, and minimizes that. It moves
  to that run only if the result is much shorter, and then says so.
. It finds the point of no return, from which nearly every future fails in the
  same way, and marks it in the story and the diagram.

Each candidate is replayed within the fault budget, like any run. Verdicts are
cached. The report counts operations separately from the other lines.

The result lists its commands, so it remains a regression test when the workload
changes. Replay it with *octo-sim*(1) and its strict flag to detect when it no
longer does what was recorded. For programs, verify it instead
(@manual@/docs/failures.md). @manual@/docs/plans.md describes the format.

# FLAGS

Flags cannot be abbreviated. A value follows as the next word or after *=*.

*--seed*, *--scenario*, *--known*, *--host*, *--nodes*, *--ops*, *--faults*, *--io-errors*, *--crash-cycles*, *--machine-memory*, *--file-system*, *--unbounded*
	Select the run to minimize, as in *octo-sim*(1). They cannot be combined with
	a plan. The minimized run has the same engine as the given one.

*-o*, *--output* _PLAN_
	Write the plan to this file instead of standard output. If the given plan is a
	bundle, this acts as *--pack*, unless the name ends in _.plan_. For programs,
	the file gets each better plan as soon as it is found. If _PLAN_ is _-_,
	standard output has only the plan.

*--pack* _FILE_
	Programs: also write the minimized plan as a bundle, with the files that it
	needs (@manual@/docs/failures.md).

*--pack-secrets*
	Let the bundle hold secrets, such as _.env_ or a private key.

*--html* _FILE_
	Write the run of the minimized plan as an HTML page (see *octo-view*(1)).

*--stall* _TIME_, *--limit* _TIME_, *--date* _YYYY-MM-DD_
	For an existing test, whose command follows *--seed* _N_ *--*, as in *octo-sim*(1).

*--same-seed*
	Never move to another run, which may have the same signature because of
	another bug. For programs, never move from a skipped record of a log to the
	loss of that record.

*--jobs* _N_
	Replay candidates in _N_ processes, 1 to 64. The default is one per core. For
	programs it is one, except for the rate. The result does not depend on _N_.

*--for* _TIME_
	Stop after this time, such as _90s_, _10m_ or _2h_, with the best plan so far, and
	say so. A number from 1 to 86400 means seconds. With 0, stop only when nothing
	improves. The default is a limit of work, whatever time that takes: 20 million
	events, or for programs 100 runs.

*--no-checkpoints*
	Programs: begin every replay at the start. The result is the same.

*--json*
	Print the figures as one JSON object instead of the report. The plan is
	written only if *--output* is given. _seed_ is the seed of the plan, _moved_
	says whether it comes from another run, and _no_return_ns_ is the point of no
	return, or null if the search stopped before it. If only an interval is known,
	that is its end, and _no_return_after_ns_ its start. _finished_ is false if the search
	reached its limit or was interrupted. _cannot_verify_ says why a plan of programs
	cannot show a fix, or is null.

*-q*, *--quiet*
	Print only the plan.

*-h*, *--help*
	Show the flags.

*--version*
	Show the version.

Ctrl-C stops the search and writes the best plan so far.

# EXIT STATUS

*0*
	A plan was written.

*1*
	The run does not fail.

*2*
	Bad usage or bad input.

*3*
	The minimizer itself failed, or the plan does not fail in a fresh process of
	your own program. The likely cause of that is state outside the heap. It is also the
	status if a run ends with an internal error of the simulator. If that run
	was only a candidate, the plan is still written.

# EXAMPLES

Minimize a seed that failed in a farm, and trace the result:

```
octo-min --seed 4711 --nodes 5 --faults disk -o small.plan
octo-sim --replay small.plan --trace -
```

# SEE ALSO

*octo-sim*(1), *octo-view*(1)
