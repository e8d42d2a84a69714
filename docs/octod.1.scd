octod(1)

# NAME

octod - replicated, linearizable key-value server that speaks the Redis protocol

# SYNOPSIS

*octod* *--config* _FILE_ [_FLAG_]...

# DESCRIPTION

*octod* runs one node of a cluster. Clients may connect to any node. A write is
acknowledged once it is durable on a majority of the nodes, and it survives the
loss of any minority. Reads are linearizable unless the connection has requested
stale reads with _READONLY_.

Redis client libraries work for string commands and _MULTI_ transactions. Lock
and rate-limit libraries need server-side scripts, and do not work.

With a request ID (*SESSION* and *ONCE*), a client can repeat a write at any node,
and it takes effect at most once. *AWAIT* waits until a key changes.

Nodes authenticate each other with the keys that *octoctl keygen* generates.
Each node's data directory must be created once with *octoctl init*.

A setting whose value is one of several words, such as *log-level*, accepts any
letter case.

The log goes to standard error, one event per line, with a time, a level, an
event name and _key=value_ fields. It never contains a client's keys, values or
password.

SIGTERM and SIGINT shut the node down gracefully: it stops accepting requests,
completes those in flight, hands over leadership, and closes its write-ahead
log. A node that is removed from the cluster does the same. Killing a node does
not lose any acknowledged write.

SIGHUP makes the node read its configuration again. It applies the passwords,
the TLS certificate, the peers' public keys, *log-level* and *log-format*; the
other settings need a restart; _settings-ignored_ names those that have changed.
If the configuration has an error, the node logs _not-reloaded_ and changes nothing.
Connections whose password is no longer accepted are closed.

The node reports its start and its shutdown to a service manager that sets
_NOTIFY_SOCKET_, and feeds the watchdog that _WATCHDOG_USEC_ announces.

# SETTINGS

Each setting can be given as a _name: value_ line in the YAML configuration file
or as a flag. Flags override the file and cannot be abbreviated. A flag's value
follows as the next argument or after *=*.

- Durations and sizes have a unit: _500ms_, _10s_, _256MiB_.
- A switch is a flag without a value, such as *--follower-reads*. In the file,
  enable it with _on_, _true_ or _yes_, and disable it with _off_, _false_ or
  _no_.
- An IPv6 address is written in brackets, as in _[::1]:7001_. It needs no quotes
  in the file.
- Relative paths in the file are resolved from the file's directory. Relative
  paths in flags are resolved from the working directory.

*-c*, *--config* _FILE_
	The configuration file. This setting is valid only on the command line.

*--cluster-id* _N_
	The cluster's ID. It must be the same on all nodes of the cluster and
	different from that of any other cluster. It is decimal, or hexadecimal after
	*0x*. The status of a node has it in hexadecimal, without that prefix.

*--node-id* _N_
	This node's ID.

*--directory* _DIR_
	This node's data directory.

*--client-listen* _HOST:PORT_
	The address for client connections. The default is 127.0.0.1:7001. Any
	address other than loopback requires *--password-file*. If _HOST_ is a name,
	the node listens at each of its addresses that this computer has. The same holds
	for *--sentinel-listen* and *--metrics-listen*.

*--sentinel-listen* _HOST:PORT_
	A second port for clients, with the same password and TLS settings. There,
	ROLE answers _sentinel_, which redis-rs requires, and a node without a
	leader closes every connection. It is disabled by default. See
	@manual@/docs/kernel/clients.md.

*--node-listen* _HOST:PORT_
	The address for peer connections. The default is this node's address in the
	_nodes_ section.

*--transport* _NAME_
	The transport between nodes: *tcp* (the default) or *quic*. With *quic*, the
	node also listens at the same port for UDP. It uses QUIC with the peers that
	have it too, and TCP with the others, so you can change it node by node.

*--allow-old-ngtcp2*
	Use QUIC although ngtcp2 is older than 1.0. Anybody who reaches the UDP port
	may then be able to crash the node.

*--metrics-listen* _HOST:PORT_
	The address for _GET /metrics_ (Prometheus), _/health_ and _/ready_. A port
	alone means loopback. The endpoints are disabled by default.
	@manual@/docs/kernel/monitoring.md describes the metrics and provides alerting rules.

*--key-file* _FILE_
	This node's private key. The default is _key_ in the data directory.

*--keys* _DIR_
	The directory with the public keys of all nodes, named _1.pub_, _2.pub_ and
	so on. The default is _keys_ next to the configuration file.

*--password-file* _FILE_
	A file whose first line is the password that clients must send with _AUTH_,
	within 10 s. Without a password, the node admits only clients of its own user
	and of root. It refuses a password file or a TLS key that its group or others
	may write.

*--trust-local-users*
	Without a password, admit the clients of all users of this computer. This is
	also needed where sock_diag(7) is not available.

*--second-password-file* _FILE_
	A file with another password that _AUTH_ accepts. Use it while you rotate the
	password.

*--tls-certificate* _FILE_
	A PEM file with the node's certificate chain. If it is set, the client port
	speaks only TLS. SIGHUP reloads it and its key.

*--tls-key* _FILE_
	A PEM file with the unencrypted private key of that certificate.

*--memory-bytes* _SIZE_
	The memory limit for keys and values, from 1MiB to 32GiB. The default is
	256MiB. Use the same value on all nodes. A higher value takes effect once
	every node has it, and above 1GiB only when no upgrade is deferred. Memory
	is taken as it is needed. The node logs _memory-too-small_ at start if the
	computer or its cgroup has less.

*--sessions-max* _N_
	The maximum number of sessions (client connections that write) in the whole
	cluster. The default is 16384. A higher value takes effect once every node
	has it. A session from *SESSION* counts too. See _session-timeout_.

*--clients-max* _N_
	The maximum number of client connections to this node. The default is 10000.

*--request-bytes-max* _SIZE_
	The maximum size of a client command, from 4KiB to 16MiB. The default is
	1MiB. A higher value takes effect once every node has it, here or as its
	_reply-bytes-max_. From then on, a node with less halts.

*--reply-bytes-max* _SIZE_
	The maximum size of a reply, such as that of MGET or EXEC, from
	_request-bytes-max_ (the default) to 16MiB. A higher value takes effect once
	every node has it.

*--output-bytes-max* _SIZE_
	The maximum size of the replies that one client has not yet read. A client
	that exceeds it is disconnected. The default is 32MiB, and the value must be
	at least twice _request-bytes-max_ and twice _reply-bytes-max_.

*--request-timeout* _TIME_
	The time within which every request gets a reply, even if the reply is that
	the outcome is unknown. Keep it below the read timeout of your clients, which
	may otherwise send a write again. The default is 2500ms, or five times
	_election-timeout_ if that is longer, up to 10s.

*--session-timeout* _TIME_
	A session expires when it has had no write for this long. This is how long a
	client can repeat a command with *ONCE*, and how long the sessions of a node
	that was killed stay in the table. The cluster uses the lowest value of its
	nodes. The range is _request-timeout_ to 24h. The default is 30s, or three
	times _request-timeout_ if that is longer.

*--idle-timeout* _TIME_
	Disconnect a client that has sent nothing for this long. By default, idle
	clients stay connected.

*--election-timeout* _TIME_
	A node starts an election when it has not heard from the leader for a random
	period between one and two times this value. The default is 500ms. Choose a
	value many times the round-trip time between the nodes.

*--priority* _N_
	This node's leader priority, from 0 (the default) to 1000. A leader transfers
	leadership to a node with a higher priority once that node has been
	continuously up to date for ten election timeouts. This also applies to a
	leader chosen with *octoctl transfer*, so such a choice lasts only that long.
	A leader forgets a priority, or a refusal to lead, that a responding follower
	has not repeated for four election timeouts.

*--never-leads*
	This node votes and stores the data, but leaves the lead to others, which
	must remain eligible. It makes one exception, so that the cluster stays
	available. It stands itself if it is the only voter, has refused four
	requests for its vote because its own log is more recent, or has had no
	leader for twelve election rounds. It then passes on its log and hands
	over.

*--lease-drift* _N_
	Enable lease reads. The leader then serves reads without contacting a quorum
	for as long as the followers have promised not to elect another leader. The
	default is 0, which disables leases.

	Leases are safe if no node's clock drifts by more than _N_ parts per million;
	1000 is ample for clocks disciplined by NTP. If a clock is observed to exceed
	the bound, the leader does not rely on it and falls back to quorum reads. Do
	not use leases on virtual machines that may be paused or live-migrated,
	because their clocks stop in the meantime.

	Set the option on all nodes, because a node without it grants no lease. A
	node with it does not vote for one election timeout after it starts. If it
	restarts with a shorter timeout or without the option, it waits for the
	earlier timeout once more.

*--defer-upgrade*
	Keep the state machine's version in force until *octoctl upgrade* raises it,
	so that nodes can be rolled back until then. It is enough that one member
	sets this. By default, the version rises as soon as every member runs the
	newer release.

*--digest-check* _MODE_
	The nodes compare digests of their states once in ten election timeouts, and
	log _digest-mismatch_ if they differ. With _stop_, the default, a node that
	differs from a majority of the voters, or from nodes with an older state
	machine, exits with status 1 and does not start again. With _alarm_, it runs
	on, and starts even if it has stopped before. With _off_, it also takes no
	part in the comparison.

*--follower-reads*
	Serve the reads of this node's clients locally, even when it is a follower.
	The reads remain linearizable, because the node first obtains a read index
	from the leader. By default, reads are forwarded to the leader.

*--joins*
	Used only by *octoctl init*. The node joins a running cluster to which it has
	been added with *octoctl members*.

*--allow-tmpfs*
	Used only by *octoctl init* and *restore*. The new directory may be on tmpfs or
	ramfs, where a reboot loses it.

*--stop-timeout* _TIME_
	The maximum duration of a graceful shutdown. The default is 5s.

*--log-level* _LEVEL_
	One of _error_, _warning_, _info_ (the default) and _debug_.

*--log-format* _FORMAT_
	Either _text_ (the default) or _json_. The JSON format has one object per
	line, with _time_, _level_, _event_ and the same fields as the text format.

*-h*, *--help*
	Show the flags.

*--version*
	Show the version.

Two sections exist only in the configuration file. Each has one _id: HOST:PORT_
line per node.

_nodes_
	The peer address of each node. The initial members of a cluster must all list
	each other. A node that joins later lists itself and at least one running
	member, and learns the other members from the log.

_clients_
	The client address of each node, as reported by _INFO_.

# EXIT STATUS

*0*
	The node was shut down on request.

*1*
	The node cannot continue, and a restart would not help. The last log message
	gives the reason and the remedy. Never start a node on an older copy of its
	directory, or initialize it again under the same ID. If the leader notices
	that, the node halts, and has to be removed and added again.

*2*
	The configuration, the data directory or the key is not usable.

# EXAMPLE

This is _/etc/octo/octod.yaml_ on the first of three computers:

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

On each computer, generate _key_ and _key.pub_:

```
$ octoctl keygen /etc/octo/key
```

Copy the three _key.pub_ files to every computer as _/etc/octo/keys/1.pub_, _2.pub_
and _3.pub_. Then initialize and start each node:

```
$ octoctl init --config /etc/octo/octod.yaml
$ octod --config /etc/octo/octod.yaml
```

@manual@/docs/kernel/running.md covers systemd, and leads to backups, upgrades and alerts.

# SEE ALSO

*octoctl*(1), *octo-load*(1), *octo-wal*(1), *redis-cli*(1).
@manual@/docs/kernel/commands.md lists the supported commands.
@manual@/docs/kernel/library.md describes *SESSION*, *ONCE* and *AWAIT*.
