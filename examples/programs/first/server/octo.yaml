name: server
summary: the server keeps what it has acknowledged
edition: 2  # Seeds kill and pause nodes, cut power, fail disks, and disturb the network and clocks.

nodes: 1  # EDIT: the nodes are the hosts n1, n2 and so on.
programs:
  # EDIT: start your server in the foreground. It has to listen on 0.0.0.0, and keep its data in
  # the working directory, which is its disk. $OCTO_FILES is the folder of this file.
  node: exec python3 $OCTO_FILES/server.py
  workload: set  # Octo adds numbers to a set, and checks that none is lost.
  invoke: python3 $OCTO_FILES/client.py  # performs each operation
  client-nodes: any  # One such process serves all nodes.
  load: 40/s  # at most; fewer operations make a run cheaper
  time: 5s  # of faults, in virtual time; EDIT: remove this line for a cluster.
