/* A node of a cluster: who it is, where it listens, what it has room for, where its data are. */
#ifndef OCTO_SHIM_NODE_H
#define OCTO_SHIM_NODE_H

#include "kernel/kernel.h"

OCTO_C_BEGIN

#define OCTO_SHIM_KEY_BYTES 32u  /* of a public key */
#define OCTO_SHIM_WHY_BYTES 512u /* room for any complaint of this header, its end included */

/* Bytes of a member's two addresses, with one between them, that its cluster can keep. */
#define OCTO_SHIM_ADDRESSES_MAX 96u

enum octo_shim_level {
    OCTO_SHIM_ERROR = 1, /* somebody has to do something */
    OCTO_SHIM_WARNING = 2,
    OCTO_SHIM_INFO = 3,
    OCTO_SHIM_DEBUG = 4,
};

/* A node of the cluster, as every other node knows it. Addresses are text everywhere: HOST:PORT,
 * an IPv6 address in brackets. */
struct octo_shim_node {
    octo_node_id id;     /* 1 .. OCTO_NODE_ID_MAX; no two of a list have one slot */
    const char *address; /* where it listens for the other nodes */
    uint8_t public_key[OCTO_SHIM_KEY_BYTES]; /* it is who holds this key, and nobody else is */
    const char *client_address;              /* where clients reach it, for INFO; NULL: not told */
};

/* All that a node needs to know. Strings and arrays stay the caller's, unchanged as long
 * as the node runs. 0 or NULL means the default that is told, but where it says "needed". */
struct octo_shim_options {
    const char *directory; /* needed: this node's own; made by octo_shim_format */
    uint64_t cluster_id;   /* needed */
    octo_node_id node_id;  /* needed */

    /* Needed. The nodes that begin a cluster all name each other and themselves, as 1 ..
     * node_count. One that joins names itself and a member that runs, or more. Members that are not
     * named here are known from the log; what is said here goes before that. */
    const struct octo_shim_node *nodes;
    uint32_t node_count;
    const char *key_file; /* this node's private key; NULL: "key" in the directory */

    const char *client_listen; /* for Redis clients; NULL: 127.0.0.1:7001 */
    const char *node_listen;   /* for the other nodes; NULL: this node's address in `nodes` */
    const char *password;      /* clients must tell it (AUTH); NULL: none. Without one the node
                                  listens for clients on loopback only */

    uint64_t memory_bytes;          /* for keys and values, 1 MiB .. 1 GiB; 0: 256 MiB */
    uint32_t sessions_max;          /* clients with a session, in the whole cluster; 0: 16384 */
    uint32_t clients_max;           /* connections of clients to this node; 0: 10000 */
    uint32_t request_bytes_max;     /* one command of a client, 4 KiB .. 16 MiB; 0: 1 MiB */
    uint64_t output_bytes_max;      /* answers that one client has not read yet, twice
                                       request_bytes_max or more; 0: 32 MiB */
    uint32_t request_timeout_ms;    /* a client is answered within this, if only that the outcome is
                                       not known; 0: 10000 */
    uint32_t idle_timeout_ms;       /* a client that says nothing is disconnected; 0: never */
    uint32_t election_timeout_ms;   /* the least; 0: 500 */
    uint32_t stop_timeout_ms;       /* a stop takes no longer than this; 0: 5000 */
    enum octo_shim_level log_level; /* 0: OCTO_SHIM_INFO */
    const char *metrics_listen; /* for Prometheus; a port by itself: on loopback; NULL: nowhere */
    bool log_json;              /* lines are JSON objects */

    /* What the cluster replicates; NULL: keys and values, for Redis clients (octod). A directory is
     * of one machine for good: its name is kept there. Its `init` has 16 MiB, `apply` memory_bytes,
     * which are then 16 MiB or more. */
    const struct octo_machine *machine;

    /* Who is to lead. Of nodes that can, one with the highest priority does, as soon as it has been
     * up to date for ten election time-outs; one that never leads votes, and keeps the data. */
    uint32_t priority; /* 0 .. 1000 */
    bool never_leads;
    /* The leader answers reads without asking the others, as long as they have promised to elect
     * nobody else. Safe where no clock gains or loses more than so many millionths, 1 .. 200000; on
     * all nodes, or it has no effect. 0: it asks. */
    uint32_t lease_drift_ppm;
    bool follower_reads; /* this node answers its clients' reads from its own state, when the leader
                            has said how far that has to be; else the leader answers them */

    /* octo_shim_format: the node joins a cluster that runs, of which it is a member by the time
     * that it starts (octo_shim_add). Without, it is one of those that begin one. */
    bool joins;
};

/* octo_shim_defaults clears options and fills in every default that the comments above tell. */
void octo_shim_defaults(struct octo_shim_options *options);

/* octo_shim_check says whether a node can be run with these options: OK, or RANGE and a complaint
 * in `why` that begins with the option's name: its member's, with dashes. It looks at no file and
 * no socket. */
enum octo_err octo_shim_check(const struct octo_shim_options *options, char *why,
                              size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_config gives the kernel's configuration for these options, for real disks: sectors of
 * 4096 bytes, memory for the log in line with that for the data. options must pass octo_shim_check.
 */
void octo_shim_config(const struct octo_shim_options *options, struct octo_config *config);

/* octo_shim_format makes the directory (its parent must be there) this node's, and returns when
 * that is durable. Once per node, explicitly: a node whose directory was lost has forgotten its
 * votes, and must not come back under the same id. `why` tells what went wrong: RANGE: the options;
 * IDENTITY: it is a node's already; LOCKED: in use; else as octo_posixdisk_open, or what the kernel
 * halted with. */
enum octo_err octo_shim_format(const struct octo_shim_options *options, char *why,
                               size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_key gives the public half of the private key in key_file, for public_key of struct
 * octo_shim_node. If there is no such file, it draws a key, and makes the file, with key_file.pub
 * for the other machines beside it. RANGE: the file holds no key, or others may read it; IO: what
 * the system says. */
enum octo_err octo_shim_key(const char *key_file, uint8_t public_key[OCTO_SHIM_KEY_BYTES],
                            char *why, size_t why_bytes) OCTO_MUST_USE;

OCTO_C_END

#endif
