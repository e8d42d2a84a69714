octo-wal(1)

# NAME

octo-wal - dump, verify and explain a node's data directory

# SYNOPSIS

*octo-wal dump* _DIR_ [*--topic* _TOPIC_] [*--segment* _N_] [*--from* _SEQ_] [*--limit* _N_] [_FLAG_]...

*octo-wal verify* _DIR_ [_FLAG_]...

*octo-wal explain* _DIR_ [_FLAG_]...

# DESCRIPTION

*octo-wal* inspects the files of a node: its identity, its term and vote, its
write-ahead log and its snapshots. It never modifies them and needs only read
permission. You can run it while a node is using the directory. It then reports
that the node is running, because the files may change while it reads them.

The log is stored twice, in the _main_ and _recovery_ copies. Flags and output
call a log copy a _topic_, and the other copy its _twin_.

If the identity file is damaged, *octo-wal* infers the cluster ID and node ID
from the other files, whose checksums match only with the correct IDs. If that
fails, specify the IDs with *--cluster* and *--node*.

# COMMANDS

## dump

Print one line per log record, in on-disk order, with these fixed columns:

- The log copy that holds the record: _main_, _recovery_ or _both_.
- The segment and the offset.
- The record type: _entry_, _marker_ (a commit marker), _base_ or _cut_ (a
  truncation record).
- The sequence number, the index, the term and the chain hash.
- The entry kind: _no-op_, _command_, _timed_, _call_, _open_, _close_, _limits_,
  _tick_ or _members_.
- The client and the client's sequence number. For a commit marker, these columns
  hold the term and index of the acknowledged high-water mark (_floor_).
- The size of the command in bytes.
- The log time, in UTC.
- The state of the record.

The state is one of:

_ok_
	Both copies hold the record, and it is valid.

_twin lacks it_
	The other copy does not have the record.

_twin holds another_
	The other copy has a different record at this position.

_passed over_
	Recovery ignores the record. The reason follows.

## verify

Check every file, print one line for each, and then list the findings. Each
finding gives its location, whether the other log copy has the missing data, and
what a node will do about it. There are three severities:

_note_
	The finding is harmless.

_damage_
	Data is damaged, but the node can still start.

_fatal_
	The node will not start.

Records at the end of the log that no commit marker covers were being written
when the node stopped. They were never acknowledged, so an incomplete one does
not count as damage.

## explain

Describe the directory in plain language:

- which cluster and node it belongs to
- what the node has promised with its vote and its acknowledgements
- where the log begins and ends
- what is damaged or lost
- in which entry the last process died, and whether the node stopped because its
  state differed (_crashed_index_ and _diverged_index_ in the JSON summary)
- what the node will do at its next start, and what you can do beforehand

# FLAGS

Flags cannot be abbreviated. A value follows as the next argument or after *=*.

*--topic* _TOPIC_
	For *dump*: print only the records in this log copy, _main_ or _recovery_.

*--segment* _N_
	For *dump*: print only the records in this segment.

*--from* _SEQ_
	For *dump*: print only records with this sequence number or a higher one.

*--limit* _N_
	For *dump*: print at most _N_ records.

*--cluster* _ID_
	The cluster ID to use if the identity file is unreadable. If the file is
	readable, the two IDs are compared. It is decimal, or hexadecimal after *0x*.

*--node* _N_
	The node ID, which is used in the same way as *--cluster*.

*--json*
	Print one JSON object per line.

	*dump* prints one object per record.

	*verify* prints one object per file (_file_, _state_, _what_), one per finding
	(_finding_, _file_, _offset_, _bytes_, _what_, _twin_, _remedy_), and a final
	one with _"summary": true_.

	*explain* prints one object per paragraph (_topic_, _text_), followed by the
	same summary.

*-q*, *--quiet*
	*dump* omits the header. *verify* prints only damage, and nothing if there is
	none. *explain* omits the hints.

*-h*, *--help*
	Show the flags.

*--version*
	Show the version.

# EXIT STATUS

*0*
	The directory is intact. For *dump*, the records were printed, whatever their
	state.

*1*
	Something is damaged, or the node would not start.

*2*
	The command line is invalid, or _DIR_ is not a node's data directory: it is
	unreadable, empty, unformatted or in another format version.

*3*
	*octo-wal* ran out of memory or could not write its output.

# ENVIRONMENT

*NO_COLOR*
	If set to any value, this disables colour. Colour is used only on a terminal.

# EXAMPLES

Check that a node's directory is intact:

	$ octo-wal verify -q /var/lib/octo/node-2 && echo intact

Find out what happened to a node:

	$ octo-wal explain /var/lib/octo/node-2

Show the last five log records:

	$ octo-wal dump --json /var/lib/octo/node-2 | tail -n 5

# SEE ALSO

*octod*(1), *octoctl*(1), *octo-sim*(1). @manual@/docs/internals/formats.md specifies the on-disk formats.
