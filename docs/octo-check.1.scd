octo-check(1)

# NAME

octo-check - check recorded client histories for anomalies

# SYNOPSIS

*octo-check* [_FLAG_]... _FILE_...

# DESCRIPTION

*octo-check* checks a history of client operations against a model. An
operation with an indeterminate outcome may take effect at any time after its
invocation, or never.

It reads histories recorded by *octo-sim*(1) and *octo-load*(1), Jepsen's
histories in EDN or JSON (one list, or one map per event), Jepsen's logs, and
Porcupine's key-value histories. It detects the format and the model from the
content. The file name _-_ means standard input. @manual@/docs/histories.md
describes the formats and defines the anomalies.

For registers and key-value stores, it searches for a total order of each key's
operations that respects real time and explains every response. If none exists,
it prints the operations that conflict, the longest order that it found, and the
operation that cannot follow it.

For transactions, sets, logs, queues, locks and banks, it prints an anomaly
and the operations that show it. For a dependency cycle, it gives the reason for
each edge. Histories of other workloads, such as long-fork and read-write
register transactions, are refused.

A history of *octo-sim*(1) has the settings of its scenario, which replace the
defaults of the flags.

# FLAGS

Flags cannot be abbreviated. A value follows as the next argument or after *=*.

*-f*, *--format* _FORMAT_
	Read the files as _octo_, _edn_, _json_ or _log_.

*-m*, *--model* _MODEL_
	Use the model _register_ (read, write), _cas-register_ (read, write, cas), _kv_
	(get, put, append, delete, cas; keys are initially empty), _set_ (add, remove, read),
	_list-append_ (txn), _log_ (send, poll), _queue_ (enqueue, dequeue, drain,
	abandon), _bank_ (transfer, read), _store_ (put, get, delete, batch, scan, sync,
	compact, open) or _lock_ (acquire, release; also called _mutex_).

*--isolation* _LEVEL_
	Check list-append transactions for _read-committed_, _snapshot-isolation_,
	_serializable_ or _strict-serializable_, which is the default. A history of
	another model is refused.

*--consistency* _LEVEL_
	With _eventual_, the default, stale reads of a set before the final reads are
	only counted. With _linearizable_, they are violations, and a removed element
	is _resurrected_ in any later read, not only in a final one. Registers are always
	checked for linearizability. A history of another model is refused.

*--duplicates*
	Allow at-least-once delivery in a log or a queue. A history of another model is
	refused.

*--negative-balances*
	Allow overdrawn accounts in a bank.

*--initial* _VALUE_
	Set the initial value of every register or key, in the syntax of the file. By default a key
	is initially absent (nil), or empty in the _kv_ model of Jepsen and Porcupine.
	The initial value is never inferred from the history. For a bank, give its
	total, by default 100, or its balances, such as _[100 0 0]_.

*--failed-cas* _MEANING_
	Set the meaning of a failed compare-and-set. With _different_, the key held a
	different value. With _nothing_, the operation may have failed for any reason.
	The default is _different_ for a line of a Jepsen log that has no error after
	the value, and _nothing_ for EDN and JSON. The Octo format records the meaning itself.

*--nil-read* _MEANING_
	Set the meaning of a successful read of nil. With _absent_, the default for a
	log, the key held nil. With _unwritten_, the default for EDN and JSON, the key held nil
	or had not been written yet; this differs from _absent_ only with *--initial*.
	With _nothing_, the read is ignored, as in Knossos, so a lost write can go
	unnoticed.

*--steps* _N_
	Stop a search after _N_ steps and report the history as undecided. The default
	is 1,000,000,000.

*--memory* _SIZE_
	Stop a check that needs more than _SIZE_ of memory, not counting the history
	itself, and report the history as undecided. The default is 2GiB. Only the
	pages that the search uses become resident. Under a lower limit, such as
	*ulimit -v*, the search uses what is left.

*--html* _FILE_
	Write an HTML page, to standard output if _FILE_ is _-_.
	It shows operations as bars, with one lane per client. If
	the history is not linearizable, the page shows the operations of the affected
	key, numbers those in the longest valid order, and marks the one that cannot be
	placed. For the other models, it joins the cited operations by a line. This
	flag requires a single history.

*--json*
	Print one JSON object per file. See *JSON OUTPUT*.

*-q*, *--quiet*
	Print nothing for valid histories.

*-h*, *--help*
	Print a summary of the flags.

*--version*
	Print the version.

# JSON OUTPUT

_file_, _verdict_
	The file name, and one of _ok_, _broken_ (a violation), _undecided_ and
	_refused_ (invalid input).

_format_, _model_, _operations_, _steps_
	How the file was read, the number of operations, and the number of steps of a
	search for a linearization. These fields are absent if the file was refused or does not fit in memory.

_key_, _key\_operations_
	The key that has no valid order, and the number of operations on it.

_order_, _holds_
	The longest valid order as line numbers, and the value of the key after it.

_operation_, _client_, _called\_line_, _answered\_line_, _needs_
	The operation that cannot be placed, its client, the lines of its invocation
	and response, and the value that it requires.

_level_, _checked_, _stale\_reads_
	For transactions, sets, logs, queues, locks and banks: the guarantee that was checked,
	the number of operations that were evidence, and the stale reads of a set.

_excused_
	The missing elements of a queue, elements of a set that may or may not be
	removed, compacted records of a log, holds of a lock
	with an unknown end, or inexact final reads of a bank, if there are any.

_anomaly_, _why_, _cycle_, _citations_
	For those models, unless the history is valid: the anomaly's name, a sentence
	about it, whether it is a cycle, and the operations that show it. A citation
	has _operation_, _client_, _called\_line_, _answered\_line_, _reason_ and, in a
	cycle, the kind of its _edge_ to the next one.

_line_, _error_
	The location and the reason, if the file was refused or does not fit in
	memory.

# EXIT STATUS

With several files, the exit status is the first of 3, 1, 2 and 4 that applies
to any of them.

*0*
	All histories are valid.

*1*
	A history has a violation.

*2*
	The usage is wrong, or a file cannot be read as a history. The message gives
	the line.

*3*
	*octo-check* itself failed: it could not write its output.

*4*
	A history is undecided, because a search reached its step or memory limit,
	because the history does not fit in memory, or because it has too little
	evidence, such as a set that is never read.

# EXAMPLES

Record and check the history of a cluster:

	$ octo-load --connect 127.0.0.1:7001 --time 30s --history run.txt
	$ octo-check run.txt

Check a Jepsen history of transactions for snapshot isolation:

	$ octo-check --model list-append --isolation snapshot-isolation history.edn

List the line numbers of the operations in the longest valid order:

	$ octo-check --json history.edn | jq .order

# SEE ALSO

*octo-load*(1), *octo-sim*(1)
