octo-check(1)

# NAME

octo-check - check recorded client histories for linearizability

# SYNOPSIS

*octo-check* [_FLAG_]... _FILE_...

# DESCRIPTION

*octo-check* searches for a total order of the operations in a history that
respects real time and explains every response. It searches each key separately.
An operation with an indeterminate outcome may take effect at any time after its
invocation, or never.

It reads histories recorded by *octo-load*(1), Jepsen's EDN histories (one
vector, or one map per event), Jepsen's logs, and Porcupine's key-value
histories. It detects the format and the model from the content. The file name
_-_ means standard input. @manual@/docs/histories.md describes the formats.

If no valid order exists, *octo-check* prints the longest order that it found,
the operation that cannot follow it, the value that this operation requires, and
the operations that write that value.

# FLAGS

Flags cannot be abbreviated. A value follows as the next argument or after *=*.

*-f*, *--format* _FORMAT_
	Read the files as _octo_, _edn_ or _log_.

*-m*, *--model* _MODEL_
	Use the model _register_ (read, write), _cas-register_ (read, write, cas) or
	_kv_ (get, put, append, delete, cas; keys are initially empty).

*--initial* _VALUE_
	Set the initial value of every key, in the syntax of the file. By default a key
	is initially absent (nil), or empty in the _kv_ model of Jepsen and Porcupine.
	The initial value is never inferred from the history.

*--failed-cas* _MEANING_
	Set the meaning of a failed compare-and-set. With _different_, the key held a
	different value. With _nothing_, the operation may have failed for any reason.
	The default is _different_ for a line of a Jepsen log that has no error after
	the value, and _nothing_ for EDN. The Octo format records the meaning itself.

*--nil-read* _MEANING_
	Set the meaning of a successful read of nil. With _absent_, the default for a
	log, the key held nil. With _unwritten_, the default for EDN, the key held nil
	or had not been written yet; this differs from _absent_ only with *--initial*.
	With _nothing_, the read is ignored, as in Knossos, so a lost write can go
	unnoticed.

*--steps* _N_
	Stop a search after _N_ steps and report the history as undecided. The default
	is 1,000,000,000.

*--memory* _SIZE_
	Stop a search that needs more than _SIZE_ of memory, not counting the history
	itself, and report the history as undecided. The default is 2GiB. Only the
	pages that the search uses become resident. Under a lower limit, such as
	*ulimit -v*, the search uses what is left.

*--html* _FILE_
	Write an HTML page that shows operations as bars, with one lane per client. If
	the history is not linearizable, the page shows the operations of the affected
	key, numbers those in the longest valid order, and marks the one that cannot be
	placed. This flag requires a single history.

*--json*
	Print one JSON object per file. See *JSON OUTPUT*.

*-q*, *--quiet*
	Print nothing for linearizable histories.

*-h*, *--help*
	Print a summary of the flags.

*--version*
	Print the version.

# JSON OUTPUT

_file_, _verdict_
	The file name, and one of _ok_, _broken_ (not linearizable), _undecided_ and
	_refused_ (invalid input).

_format_, _model_, _operations_, _steps_
	How the file was read, the number of operations, and the number of search
	steps. These fields are absent if the file was refused or does not fit in memory.

_key_, _key\_operations_
	The key that has no valid order, and the number of operations on it.

_order_, _holds_
	The longest valid order as line numbers, and the value of the key after it.

_operation_, _client_, _called\_line_, _answered\_line_, _needs_
	The operation that cannot be placed, its client, the lines of its invocation
	and response, and the value that it requires.

_line_, _error_
	The location and the reason, if the file was refused or does not fit in
	memory.

# EXIT STATUS

With several files, the exit status is the first of 3, 1, 2 and 4 that applies
to any of them.

*0*
	All histories are linearizable.

*1*
	A history is not linearizable.

*2*
	The usage is wrong, or a file is not a valid history. The message gives the
	line.

*3*
	*octo-check* itself failed: it could not write its output.

*4*
	A history is undecided, because a search reached its step or memory limit, or
	because the history does not fit in memory.

# EXAMPLES

Record and check the history of a cluster:

	$ octo-load --connect 127.0.0.1:7001 --time 30s --history run.txt
	$ octo-check run.txt

List the line numbers of the operations in the longest valid order:

	$ octo-check --json history.edn | jq .order

# SEE ALSO

*octo-load*(1), *octo-sim*(1)
