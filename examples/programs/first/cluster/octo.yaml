name: cluster
summary: the cluster keeps what it has acknowledged, and its replicas recover and agree
edition: 2  # Seeds kill and pause nodes, cut power, fail disks, and disturb the network and clocks.

nodes: 4  # The hosts n1 to n3, and the spare. Some bugs need five members: also search with --nodes 6.
programs:
  spares: 1  # Without the action 'join', remove this line and write 'nodes: 3'.
  # EDIT: start your server in the foreground. It has to listen on 0.0.0.0, and keep its data in the working
  # directory. $OCTO_MEMBERS lists the hosts in service. $OCTO_JOINS is 1 on a node that joins later.
  node: exec python3 $OCTO_FILES/server.py
  leader: is the leader  # EDIT: a text that a new leader prints. Remove this line if there is no leader.
  ready: python3 $OCTO_FILES/admin.py ready  # EDIT: passes if every host of $OCTO_MEMBERS is healthy.
  workload: set  # Octo adds and removes numbers, and checks that none is lost or comes back.
  functions: add, remove, read, local  # Remove 'local' unless every node holds all the data.
  consistency: linearizable  # Remove this line if reads may be stale.
  invoke: python3 $OCTO_FILES/client.py  # performs each operation
  client-nodes: any  # One such process serves all nodes.
  load: 40/s  # at most; fewer operations make a run cheaper
  survives: clock-step  # Wall clocks jump by minutes to days. Remove this line if yours must be in sync.
  ready-again: on  # 'ready' has to pass after the faults too. Remove this line if it works only once.
  last-restart: on  # Some seeds end with a restart of all nodes. Remove this line if that needs an operator.

# EDIT: an operator's commands, for the node $OCTO_TARGET. Each is optional: remove those that your server lacks.
actions:
  snapshot: python3 $OCTO_FILES/admin.py snapshot  # optional: take a snapshot, and compact the log
  transfer: python3 $OCTO_FILES/admin.py transfer  # optional: make the node the leader, or fail over to it
  # A request that fails may still take effect, so repeat a change of members until it succeeds.
  join:  # optional
    run: python3 $OCTO_FILES/admin.py join
    before: start  # The spare starts with an empty disk. Write 'after: start' if it must be added first.
    timeout: 10m
  leave:  # optional
    run: python3 $OCTO_FILES/admin.py leave
    after: stop  # The node becomes a spare.
    timeout: 10m

# EDIT: variables whose values seeds take in turn. Let your server take a snapshot every few writes, check for that
# every second, and keep only a few entries of its log. With the usual thresholds, no run would ever send a snapshot.
vary:
  LOG_ENTRIES: [4, 16]
