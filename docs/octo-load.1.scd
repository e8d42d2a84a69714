octo-load(1)

# NAME

octo-load - generate load on a cluster, measure it and record a history

# SYNOPSIS

*octo-load* [*--connect* _HOST:PORT_,...] [_FLAG_]...

# DESCRIPTION

*octo-load* is a single-threaded load generator. It connects clients to an
*octod*(1) cluster or to a Redis server, and runs reads and writes for a given
time. It then reports:

- for each kind of operation, the count, the throughput, and the p50, p99 and
  p99.9 latencies
- for each node, the number of operations that it served, the number of broken
  connections, and its longest silence
- the longest period in which no operation succeeded

Every operation has one of three outcomes:

_ok_
	The operation succeeded. Only these operations count towards the latencies.

_failed_
	The operation definitely had no effect.

_unknown_
	The operation may have taken effect, or may still do so. Either the
	connection broke, the operation timed out, or the node returned _UNKNOWN_ or
	_FORGOTTEN_.

After a failure, a client backs off for 10 ms. The delay grows to at most 500 ms
if the failures continue.

*octo-load* asks each node five times per second, on a separate connection,
whether it is the leader. A node's _silence_ is a period in which it answered
neither these requests nor any operation.

On SIGINT or SIGTERM, *octo-load* waits for the operations in flight and prints
its report. A second signal makes it report immediately.

# FLAGS

Flags cannot be abbreviated. A value follows as the next argument or after *=*.
Durations have a unit, as in _500ms_ or _10s_.

*--connect* _HOST:PORT_,...
	The client addresses of up to 16 nodes. The default is the local cluster that
	_tools/cluster_ starts, on ports 7001 to 7003 of 127.0.0.1.

*--at* _PLACE_
	The node that the clients use. If that node is unavailable, they use another
	until it returns.

	- _leader_ (the default): the current leader, following leader changes
	- _spread_: the listed nodes, assigned to the clients round-robin
	- _first_: the first listed node

*-c*, *--clients* _N_
	The number of connections. The default is 64. 10,000 or more are possible if
	the limit on open files (_ulimit -n_) allows it.

*--pipeline* _N_
	The number of operations that each client keeps in flight. The default is 1.

*-t*, *--time* _TIME_
	The duration of the run, measured from when all clients are connected. The
	default is 10s.

*--rate* _N/s_
	Send a fixed total number of operations per second (open loop). Latency is
	measured from each operation's scheduled time, which avoids coordinated
	omission: a slow reply also shows in the operations that queued behind it.
	Operations for which no client became free before the end are counted
	separately.

	By default, each client sends its next operation when the previous one
	completes (closed loop). A stall then shows in only one operation per client.

*--mix* _KIND=N_,...
	The relative weights of the operation kinds. The default is _get=50,set=50_.
	The kinds are _get_, _set_, _cas_, _append_ and _del_. A _cas_ sets a key if
	it holds the last value that was seen to be set. It uses _SET_ ... _IFEQ_,
	which octod and Valkey support.

*--keys* _N_
	The number of distinct keys, which are chosen uniformly. The default is 1000.

*--value-bytes* _N_
	The size of the values that are set. The default is 256. Each value begins
	with a tag that identifies the write, such as _17.42_ for operation 42 of
	client 17, and is never shorter than that tag. An _append_ adds the tag and a
	comma.

*--read* _HOW_
	Either _linearizable_ (the default) or _stale_. Stale reads use _READONLY_ and
	are served from the node's local state, which may lag.

*--timeout* _TIME_
	Abandon an operation that has had no reply for this long, and reconnect its
	client. The default is 5s.

*--history* _FILE_
	Record every operation for *octo-check*(1). If _FILE_ is *-* or standard output,
	the report goes to standard error. The run uses its own keys, so that
	every key starts without a value. After an operation with an unknown outcome,
	the client continues under a new client number. With *--pipeline*, each
	operation in flight has its own client number. Stale reads are recorded as
	comments, because no consistency guarantee applies to them.

*--password-file* _FILE_
	Send the first line of this file as the password (_AUTH_).

*--seed* _N_
	The seed for the choice of operation kinds and keys. The same seed repeats the
	same choices. The default is a random seed.

*--json*
	Print the report as one JSON object; see *JSON OUTPUT*.

*-h*, *--help*
	Show the flags.

*--version*
	Show the version.

# JSON OUTPUT

*operations*, *ok*, *failed*, *unknown*
	The number of operations, in total and by outcome.

*per_second*
	The throughput in operations per second.

*p50_us*, *p99_us*, *p999_us*, *max_us*
	The latencies in microseconds.

*kinds*
	The fields above for each kind of operation.

*longest_gap_ms*, *longest_gap_at_ms*
	The longest period without a successful operation, and its offset from the
	start of the run.

*unsent*
	The number of operations that *--rate* scheduled but no client was free to
	send.

*time_ms*, *processor_ms*
	The duration of the run, and the CPU time of *octo-load* itself.

*clients*, *seed*
	The number of clients and the seed.

*nodes*
	For each address: *ok*, *broken*, *longest_gap_ms*, *longest_gap_at_ms* and
	*leader*.

*errors*
	The number of times that each error was returned.

# EXIT STATUS

*0*
	The run completed, even if some operations failed.

*2*
	The command line is invalid.

*3*
	No node responded or accepted the password, or the history or the report could
	not be written.

# EXAMPLES

Measure the throughput with 64 clients:

	$ octo-load --connect 10.0.0.1:7001,10.0.0.2:7001,10.0.0.3:7001 --clients 64 --time 30s

Measure the latency at a typical production load:

	$ octo-load --connect 10.0.0.1:7001 --rate 2000/s --mix get=90,set=10 --time 5m

Record a history while you kill nodes, then check it for linearizability:

```
$ octo-load --time 60s --keys 100 --mix get=40,set=40,cas=20 --history history
$ octo-check history
```

# SEE ALSO

*octod*(1), *octoctl*(1), *octo-check*(1). @manual@/docs/kernel/commands.md explains the error codes.
