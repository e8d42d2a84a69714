octo-wal(1)

# NAME

octo-wal - shows, verifies and explains the directory of a node

# SYNOPSIS

*octo-wal dump* _DIR_ [*--topic* _TOPIC_] [*--segment* _N_] [*--from* _SEQ_] [*--limit* _N_] [_FLAG_]...

*octo-wal verify* _DIR_ [_FLAG_]...

*octo-wal explain* _DIR_ [_FLAG_]...

# DESCRIPTION

*octo-wal* looks at the files of a node: its identity, its term and vote, the two
topics of its log and its snapshots. It changes nothing, and needs nothing but the
permission to read. It may be used while a node is running on the directory; it
says so then, and what it shows may change meanwhile.

*dump* prints one line a record of the log, in the order of the places where they
stand, in fixed columns: the topic that holds it (_main_, _recovery_ or _both_),
segment, offset, type (_entry_, _marker_, _base_, _cut_), sequence, index, term,
chain, kind (_no-op_, _command_, _timed_, _call_, _open_, _close_, _limits_,
_tick_), client and client sequence (of a marker: term
and index of its floor), size of the command in bytes, log time (UTC) and state. The state is
_ok_, _twin lacks it_, _twin holds another_, or _passed over_ and why.

*verify* checks every file and prints one line for each, and then what was found:
a _note_ is nothing to worry about, _damage_ is something that a node can live
with, after a _fatal_ one it does not start. Each says where it is, whether the
twin has what is missing, and what a node will do about it. Records at the log's
end that no marker covers were being written when the node stopped; nobody was
told that they are safe, and it is no damage if they are not whole.

*explain* tells in words whose directory this is, what it promised, where the log
begins and ends, what is damaged or lost, what the next start of the node will do,
and what one might do before it.

Where the identity is damaged, cluster and node are found out: with them, and no
others, the other files' checksums are right. Where that fails, *--cluster* and
*--node* say them.

# FLAGS

Flags are never abbreviated. A value follows as the next word or after *=*.

*--topic* _TOPIC_
	*dump*: _main_ or _recovery_: only the records that this topic holds.

*--segment* _N_
	*dump*: only the records of this segment.

*--from* _SEQ_
	*dump*: only records of this sequence and above.

*--limit* _N_
	*dump*: at most so many records.

*--cluster* _ID_
	The cluster whose directory it is, where the identity cannot be read. Where
	it can, the two are compared.

*--node* _N_
	Likewise: its number.

*--json*
	Print JSON, one object a line. *dump*: a record. *verify*: a file (_file_,
	_state_, _what_), a finding (_finding_, _file_, _offset_, _bytes_, _what_,
	_twin_, _remedy_), and last one with _"summary": true_. *explain*: a
	paragraph (_topic_, _text_), and the same summary.

*-q*, *--quiet*
	*dump*: no heading. *verify*: only damage; nothing if there is none.
	*explain*: no hints.

*-h*, *--help*
	Show the flags.

*--version*
	Show the version.

# EXIT STATUS

*0*
	All is sound. *dump*: the records were printed, whatever their state.

*1*
	Something is damaged, or the node would not start.

*2*
	Bad usage, or no directory of a node: it cannot be read, it is empty, it was
	never formatted, or it is of another version.

*3*
	octo-wal itself failed: no memory, or its output could not be written.

# ENVIRONMENT

*NO_COLOR*
	If set to anything, no colour; it appears only on a terminal anyway.

# EXAMPLES

Is the directory of this node sound?

	$ octo-wal verify -q /var/lib/octo/node-2 && echo sound

What happened here?

	$ octo-wal explain /var/lib/octo/node-2

The last records that both topics hold:

	$ octo-wal dump --json /var/lib/octo/node-2 | tail -n 5

# SEE ALSO

*octo-sim*(1). @manual@/docs/formats.md describes every byte.
