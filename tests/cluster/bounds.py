"""How long clients may have to wait, in seconds: here, and nowhere else."""

ELECTION_TIMEOUT = 0.5  # the nodes' setting, and octod's default

# A leader is missed after one to two time-outs, and two that want to follow it at once cost a round.
FAILOVER = 2 * 2 * ELECTION_TIMEOUT

# Disks are shared, and two cores have three nodes, their clients and whatever else runs. Where a thread of
# theirs waits for a processor for long, busy.py says so.
BUSY = 3.0

# A leader that hands over keeps clients waiting for no longer than it would try to.
TRANSFERRED = ELECTION_TIMEOUT + BUSY

# Nodes that nothing is wrong with answer within this, whatever happens to the others.
SERVED = FAILOVER + BUSY

# A node notices after 4 s that a connection is dead, and calls again within 1 s (docs/kernel/transport.md).
# So long after the end of all faults every node answers.
RECOVERED = SERVED + 5.0

SETTINGS = f"election-timeout: {int(ELECTION_TIMEOUT * 1000)}ms\n"
