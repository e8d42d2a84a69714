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
(@manual@/docs/stories.md).

The search has these steps:

. If the state machine fails, it sends the commands of the run one after another
  to a single node without faults. If the failure remains, it skips the next step.
. For at most half of the time, it looks for another run with the same failure
  in a smaller cluster with fewer operations, preferably with default delays.
  It tries other random decisions under the same swarm configuration, and other
  seeds.
. It deletes lines of the plan, first many at a time and then few. It also tries
  fewer operations, fewer nodes, earlier faults, and a swarm configuration under
  which the failure needs fewer messages. It repeats this until nothing improves.
. It lists the client operations as _op_ lines, removes single ones, and
  simplifies the commands, clients and start times of the rest. If commands
  depend on each other, it replaces some while it removes others.
. It writes faults with their nodes, times and durations, and rounds these.

Each candidate is replayed within the fault budget, like any run. Verdicts are
cached. The report counts operations separately from the other lines.

The result lists its commands, so it remains a regression test when the workload
changes. Replay it with *octo-sim*(1) and its strict flag to detect when it no
longer does what was recorded. _docs/plans.md_ describes the format.

# FLAGS

Flags cannot be abbreviated. A value follows as the next word or after *=*.

*--seed*, *--scenario*, *--host*, *--nodes*, *--ops*, *--faults*, *--io-errors*, *--crash-cycles*, *--file-system*, *--unbounded*
	Select the run to minimize, as in *octo-sim*(1). They cannot be combined with
	a plan. The minimized run has the same host as the given one.

*-o*, *--output* _PLAN_
	Write the plan to this file instead of standard output.

*--html* _FILE_
	Write the run of the minimized plan as an HTML page (see *octo-view*(1)).

*--same-seed*
	Start from the given run. Do not look for another run with the same failure.

*--jobs* _N_
	Replay candidates in _N_ processes, 1 to 64. The default is one per core. The
	result does not depend on _N_.

*--for* _SECONDS_
	Stop after this time, 1 to 86400, with the best plan so far. With 0, stop
	only when nothing improves. The default is 60.

*--json*
	Print the figures as one JSON object instead of the report. The plan is
	written only if *--output* is given.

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
	The minimizer itself failed.

# EXAMPLES

Minimize a seed that failed in a farm, and trace the result:

```
octo-min --seed 4711 --nodes 5 --faults disk -o small.plan
octo-sim --replay small.plan --trace -
```

# SEE ALSO

*octo-sim*(1), *octo-view*(1)
