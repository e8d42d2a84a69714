octod(1)

# NAME

octod - runs a node of a cluster that Redis clients use as one server

# SYNOPSIS

*octod* *--config* _FILE_ [_FLAG_]...

# DESCRIPTION

*octod* runs one node. Clients connect to any node, with any client library for
Redis; what they write is answered when a majority of the nodes has it on its
disks, and survives the loss of all others. A read never answers what is out of
date, unless the connection asks for that (_READONLY_).

The nodes know each other by their keys (*octoctl keygen*). The directory of each
is made once (*octoctl init*). Messages go to standard error, a line each: time,
level, what, and _key=value_ words. No key, value or password of a client is in
them.

SIGTERM and SIGINT stop the node in order: it takes no more requests, answers those
that it has, and closes its log. A node that is killed instead loses nothing that
it acknowledged.

# SETTINGS

Each is a line _name: value_ of the file, or a flag, which goes over the file.
Flags are never abbreviated; a value follows as the next word or after *=*. Times
have a unit (_500ms_, _10s_), sizes too (_256MiB_). Relative paths start from the
folder of the file; those of flags, from where the program was started.

*-c*, *--config* _FILE_
	The file of settings. Only on the command line.

*--cluster-id* _N_
	Names the cluster: the same on all its nodes, and no other cluster's.

*--node-id* _N_
	Which of the nodes this one is.

*--directory* _DIR_
	The node's own data.

*--client-listen* _HOST:PORT_
	For clients; 127.0.0.1:7001 by default. An address that other machines can
	reach wants *--password-file*.

*--node-listen* _HOST:PORT_
	For the other nodes; by default this node's address under _nodes_.

*--metrics-listen* _HOST:PORT_
	For Prometheus: _GET /metrics_. A port by itself is one on loopback. Nowhere by
	default. @manual@/docs/running.md explains each metric, and has alerts.

*--key-file* _FILE_
	This node's private key; by default _key_ in its directory.

*--keys* _DIR_
	The public keys of all nodes: _1.pub_, _2.pub_ ...; by default _keys_ beside
	the file of settings.

*--password-file* _FILE_
	Its first line is what clients must tell (_AUTH_).

*--memory-bytes* _SIZE_
	For keys and values, 1MiB to 1GiB; 256MiB by default. Alike on all nodes: a
	higher value counts once every node has it.

*--sessions-max* _N_
	Clients that write, in the whole cluster; 16384 by default. Likewise. One that
	has not written for three times the _request-timeout_ makes room for others.

*--clients-max* _N_
	Connections of clients to this node; 10000 by default.

*--request-bytes-max* _SIZE_
	One command of a client; 1MiB by default.

*--output-bytes-max* _SIZE_
	Answers that one client has not read yet; 32MiB by default. A client that is
	slower is disconnected.

*--request-timeout* _TIME_
	A client is answered within this, if only that the outcome is not known; 10s
	by default.

*--idle-timeout* _TIME_
	A client that says nothing for so long is disconnected; never by default.

*--election-timeout* _TIME_
	Without a word from the leader for so long, and up to twice as long, another
	is elected; 500ms by default. Many times the way between the nodes and back.

*--priority* _N_
	Who is to lead, 0 (default) to 1000: a leader hands over to a node with a
	higher priority than its own that has been up to date for ten election
	time-outs without a break. So does a leader that was chosen by *octoctl
	transfer*: that holds for as long.

*--never-leads*
	This node votes and keeps the data, and never leads. Some others have to.

*--lease-drift* _N_
	The leader answers reads without asking the others, as long as they have
	promised to elect nobody else. Safe where no node's clock gains or loses more
	than _N_ millionths of the time: 1000 is plenty for clocks that NTP steers. A
	clock that is seen to do so is not relied upon, and the others are asked. To be
	set on all nodes: those without it promise nothing. Not for virtual machines
	that may be paused or moved while they run: their clocks stand still meanwhile.
	0, the default: off. With it a node votes for nobody for an election time-out
	after its start.

*--follower-reads*
	Reads of this node's clients are answered by this node, as of now, whoever
	leads: the leader is only asked how far it has to be. By default the leader
	answers them.

*--joins*
	For *octoctl init* alone: the node joins a cluster that runs, of which
	*octoctl members* has made it a member.

*--stop-timeout* _TIME_
	A stop takes no longer than this; 5s by default.

*--log-level* _LEVEL_
	_error_, _warning_, _info_ (default) or _debug_.

*--log-format* _FORMAT_
	_text_ (default), or _json_: one object a line, with _time_, _level_, _event_ and
	what the words of the text say.

*-h*, *--help*
	Show the flags.

*--version*
	Show the version.

Two sections stand in the file alone. _nodes_ says where each node listens for the
others, _id: HOST:PORT_ a line; _clients_ where clients reach each, which _INFO_ then
tells. The nodes that begin a cluster all name each other. One that joins names itself
and a member that runs; members that are not named are known from the log.

# EXIT STATUS

*0*
	Stopped as asked.

*1*
	The node cannot go on, and a restart would not help; the last message says
	why, and what to do.

*2*
	Settings, directory or key are not usable.

# EXAMPLE

_/etc/octo/octod.yaml_ on the first of three machines:

```
cluster-id: 7411
node-id: 1
directory: /var/lib/octo
key-file: key
nodes:
  1: 10.0.0.1:7101
  2: 10.0.0.2:7101
  3: 10.0.0.3:7101
```

	$ octoctl keygen /etc/octo/key
	$ octoctl init --config /etc/octo/octod.yaml
	$ octod --config /etc/octo/octod.yaml

The first line makes _key_ and _key.pub_; before the second, the three _key.pub_
are copied to every machine as _/etc/octo/keys/1.pub_, _2.pub_ and _3.pub_.
@manual@/docs/running.md goes on from there: systemd, backup, upgrade, alarms.

# SEE ALSO

*octoctl*(1), *octo-wal*(1), *redis-cli*(1). @manual@/docs/commands.md lists the commands.
