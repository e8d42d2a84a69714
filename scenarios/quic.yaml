# Whole servers over QUIC, with the faults, the clients and the operator of the default seeds. These runs depend on the
# versions of ngtcp2 and GnuTLS, so the default seeds do not include them.
name: quic
summary: Whole servers over QUIC, and each seed chooses its faults
host: server
transport: quic
nodes: 3
operations: 300
mix: swarm
ceilings:
  excused: 80%     # nodes with wiped or swapped disks stay out
