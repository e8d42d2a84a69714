octo-view(1)

# NAME

octo-view - render the trace of a simulated run as an interactive diagram

# SYNOPSIS

*octo-view* _TRACE_ [*-o* _FILE_] [_FLAG_]...

# DESCRIPTION

*octo-view* reads a trace written by *octo-sim --trace* and writes a self-contained
HTML page that works offline in any browser. If _TRACE_ is _-_, the trace is read from
standard input. The page shows:

- the latency of operations by function and outcome, over the faults
- one lane per node, with the node's role and term
- each message from sender to receiver, and whether it arrived
- partitions and other injected faults
- client operations and commits
- the event at which a property was violated, and the chain of its causes
- the logs of all nodes in one order of time, with a search
- for each event, the command that stops the run there

*octo-sim*(1) and *octo-min*(1) write the same page when given *--html*.

*octo-view* also reads traces from older versions and the golden traces in
tests/golden/. A trace can have at most 8,388,608 lines.

# FLAGS

Flags cannot be abbreviated. Give a value as the next argument or after *=*.

*-o*, *--output* _FILE_
	Write the page to _FILE_, or to standard output if _FILE_ is _-_. By default the
	page is named after the trace, with the extension _.html_, and that name is
	printed. If the trace comes from standard input, the default is standard output.

*--whole*
	Make the page open with the whole run in view instead of the operations that
	the verdict cites, or else its last second.

*--perfetto* _FILE_
	Write trace events for Perfetto and chrome://tracing instead of the page. Each
	node is a process, and each message is a flow.

*--shiviz* _FILE_
	Write a log with vector clocks for ShiViz instead of the page. The first line
	is the regular expression that parses the log.

*--story* _FILE_
	Write the causes of the violation as text instead of the page, in at most 40
	lines. This is the story that *octo-min*(1) prints. _FILE_ may be _-_.

*-h*, *--help*
	Print a summary of the flags.

*--version*
	Print the version.

# EXIT STATUS

*0*
	The output was written.

*2*
	The command line is invalid, the input is not a trace, or a file could not be
	read or written.

*3*
	The program itself failed.

# EXAMPLES

	$ octo-sim --seed 4711 --trace run.trace
	$ octo-view run.trace
	run.html

# SEE ALSO

*octo-sim*(1), *octo-min*(1), *octo-check*(1)
