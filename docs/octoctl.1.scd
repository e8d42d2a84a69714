octoctl(1)

# NAME

octoctl - set up, inspect and administer the nodes of an Octo cluster

# SYNOPSIS

*octoctl keygen* _FILE_

*octoctl init* *--config* _FILE_ [_FLAG_]...

*octoctl status* [*--json*] [*--require-leader*] [*--require-ready*] _DIR_...

*octoctl can-stop* _DIR_ [*--wait* _TIME_]

*octoctl stop* _DIR_...

*octoctl transfer* _DIR_ [_NODE_]

*octoctl members* _DIR_ [*add* _ADDRESS_ _KEY_ [_CLIENTS_]|*promote* _N_|*demote* _N_|*remove* _N_]

*octoctl members* _DIR_ *move* _N_ _ADDRESS_ [_CLIENTS_|*--local*]

*octoctl campaign* _DIR_

*octoctl upgrade* _DIR_

*octoctl snapshot* _DIR_...

*octoctl backup* _DIR_ *-o* _FILE_ [*--accept-stale*] [*--before-crash*]

*octoctl restore* *--config* _FILE_ _BACKUP_ [*--founders* _ID_,_ID_...] [*--reset-time*] [_FLAG_]...

*octoctl recover* _PLACE_... *-o* _FILE_ [*--accept-loss*]

*octoctl wal* *dump*|*verify*|*explain* _DIR_ [_FLAG_]...

# DESCRIPTION

*octoctl* administers nodes on the local computer. A node is identified by its data
directory, _DIR_.

# COMMANDS

*keygen*
	Generate a key pair. _FILE_ is the private key, which must stay on its node.
	_FILE.pub_ is the public key, which is copied to every node. Existing files
	are never overwritten.

*init*
	Create the data directory of a new node from its *octod*(1) settings. Run
	this only once per node ID. A node that has lost its directory has no record
	of its votes and must not rejoin under the same ID. Here and with *restore*,
	a directory in memory needs *--allow-tmpfs*.

*status*
	Print one line for each node that runs on one of the given directories. Further
	lines say why a node is not ready, whether its disk is full or fails, and why it
	last halted. The first line shows:

	- the role, the term and the leader; the role is _recovering_ while a node
	  fetches log entries that its disk has lost
	- the last log index, the commit index and the applied index
	- the number of client connections
	- the number of connected peers

*can-stop*
	Say whether the cluster would keep its majority without this node. The node
	asks the other voters. Those that are ready and hold all that it knows to be
	committed must contain a quorum whose nodes all reach each other, and of which
	one may lead.
	Otherwise the exit status is 1, and the message says what is missing.
	Nothing is stopped or reserved, so ask about one node at a time.

*stop*
	Shut the nodes down gracefully, and wait up to 30 seconds for them to exit.

*transfer*
	Transfer leadership to _NODE_. Any node can be asked for that. Without _NODE_,
	a leader hands over to the best candidate, and any other node does nothing.
	Clients see a short delay, and no request is lost. The command returns when
	the other node has become the leader. If that does not happen within an
	election timeout, the leader stays and the exit status is 1.

*members*
	List the members, or change the membership while the cluster is serving.
	Any node can be asked, and passes a change on to the leader. Each
	change returns when it is complete, and the cluster remains available
	throughout.

	*add* adds a learner, which receives all data but does not vote, and prints
	its ID. _ADDRESS_ is its peer address, _KEY_ is its public key file, and
	_CLIENTS_ is its client address. Afterwards, run *init --joins* on the new
	computer to create its data directory.

	*promote* makes a learner a voter, provided that it has caught up.

	*demote* makes a voter a learner.

	*remove* removes a member permanently. Its ID is never reused. If the node is
	running and connected, it logs _removed_ and exits.

	*move* changes a member's addresses in the log, once every member runs a
	release that can follow. With *--local* it needs no leader, and changes only
	where this node dials the member, until the node stops or learns of a later
	move. *add* and *move* refuse a wildcard address.

	The leader refuses a change if the resulting voters would lack a responsive
	majority or a node that may lead, and names the nodes concerned. Before it
	demotes or removes itself, it checks their links as *can-stop* does. *--force*
	overrides these checks and that of *promote*. The cluster then stops serving
	until enough of the voters respond.

*campaign*
	Make the node start an election immediately, provided that no leader has been
	heard from for an election timeout. It still needs a majority of the votes to
	win.

*upgrade*
	Raise the state machine's version in force to that of the members' code, and
	wait until that is committed. Any node can be asked. The command fails, and
	names the members, if some run older code or do not answer. Afterwards, no
	node can be rolled back. Without the setting *defer-upgrade*, the cluster
	does this by itself.

*snapshot*
	Make running nodes take a snapshot, and wait until it is durable.

*backup*
	Copy the state of any one node into a single file. The backup of a running
	node includes every write that was acknowledged before the command started.
	The file is verified before it is renamed to _FILE_, which replaces any
	existing file. It contains every key and value, and has mode 0600.

	A symbolic link is followed. If _FILE_ is a pipe, a device or *-*, the backup
	is made and verified in _$TMPDIR_ or _/var/tmp_, and then sent. The command
	fails if a write fails, and refuses a terminal.

	The backup of a stopped node includes every entry in its log, even writes that
	were still in flight. The command uses _FILE.node_ as a temporary copy of the
	node.

*restore*
	Create the data directory of a new node from a backup. Run it once on each
	computer, in place of *init*, with the same backup file. The restored nodes form a
	new cluster with the keys, values and expiry times of the backup. That cluster
	rejects nodes of the old cluster, nodes created with a plain *init*, and nodes
	restored from other backups.

	The founding members of the new cluster are the members in the backup, and
	the command prints them. *--founders* names other voters; give the same list
	on every computer. The command refuses a node that is no founder. Unless it takes
	their addresses from the backup, it also refuses a configuration that lists
	other nodes than the backup's voters. The message says what to add.

	If the cluster's time was ahead of the clock of the computer that took the
	backup, *--reset-time* sets it back to that clock's time. Each key keeps its
	remaining lifetime. Give the flag on every computer.

	The settings *memory-bytes*, *sessions-max*, *request-bytes-max* and
	*reply-bytes-max* may be lower than in the old cluster, and must then be the
	same on every computer. If the data do not fit, the command names the size
	that they need.

	Nodes that are left from an earlier restore of the same backup are refused.

*recover*
	Recover from the permanent loss of a majority of the nodes. Each _PLACE_ is
	the directory of a stopped surviving node, or a backup of a survivor on
	another computer. The command reports what each survivor holds, picks the one with
	the most recent log, and writes a backup of it for *restore*.

	Writes that only the lost nodes had acknowledged are lost. Writes that were in
	flight may take effect. The command refuses to run on the directories of a
	majority, because those nodes can be restarted without losing data.

	A service with its own state machine calls _octo\_shim\_recover\_with_ instead,
	and _octo\_shim\_backup\_with_ for the backup of a stopped node.

*wal*
	Inspect the node's files. This is the same as *octo-wal*(1).

# FLAGS

*-o*, *--output* _FILE_
	For *backup* and *recover*: the backup file to write, or *-* for standard
	output. If the backup goes there, the summary goes to standard error.

*--accept-stale*
	With *backup*, save a stopped node although other voters may have later
	writes, and replace a newer backup of the same cluster.

*--before-crash*
	For *backup* of a stopped node whose process died while it applied an entry:
	save the state before that entry. This works for any state machine. The node
	must have been started once since, so that it has taken a snapshot.

*--accept-loss*
	For *recover*: save what is left, although a directory has lost acknowledged
	entries that no _PLACE_ has.

*--json*
	For *status*: print each node's full status as a JSON object, one per line.

*--require-leader*
	For *status*: exit with status 1 if a node knows of no leader.

*--require-ready*
	For *status*: exit with status 1 if a node is not ready, which is when
	_GET /ready_ fails.

*--wait* _TIME_
	For *can-stop*: ask again for up to this long, such as _10m_. The command does
	not wait if the other voters are too few ever to form a majority.

*-h*, *--help*
	Show the description and flags of a command. *init* and *restore* accept the
	flags of *octod*(1).

*--version*
	Show the version.

# EXIT STATUS

*0*
	The command succeeded.

*1*
	The command failed, or a node is not running.

*2*
	The command line or the configuration is invalid.

# SEE ALSO

*octod*(1), *octo-wal*(1). @manual@/docs/kernel/running.md describes the operating procedures.
