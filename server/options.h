/* This header defines the options of a server: its identity, its addresses and its capacity.
 * Programs include it through shim/node.h. */
#ifndef OCTO_SERVER_OPTIONS_H
#define OCTO_SERVER_OPTIONS_H

#include "kernel/kernel.h"

OCTO_C_BEGIN

#define OCTO_SHIM_KEY_BYTES 32u /* This is the size of a public key. */
/* A `why` buffer of this size holds any error message of this header, including the terminator. */
#define OCTO_SHIM_WHY_BYTES 512u

/* The cluster stores at most this many bytes for a member's two addresses, including one
 * separator. */
#define OCTO_SHIM_ADDRESSES_MAX 96u

enum octo_shim_level {
    OCTO_SHIM_ERROR = 1, /* An operator has to take action. */
    OCTO_SHIM_WARNING = 2,
    OCTO_SHIM_INFO = 3,
    OCTO_SHIM_DEBUG = 4,
};

enum octo_shim_transport {
    OCTO_SHIM_TCP = 0,
    OCTO_SHIM_QUIC = 1,
};

/* The nodes compare the digests of their states once in ten election timeouts. A node logs an alarm
 * if another one differs. This says when it also stops, with OCTO_ERR_DIVERGED. */
enum octo_digest_check {
    OCTO_DIGEST_DEFAULT = 0, /* This is the same as STOP. */
    /* It stops if a majority of the voters agrees on another digest, or if it differs from nodes
     * with an older version of its code. */
    OCTO_DIGEST_STOP = 1,
    OCTO_DIGEST_ALARM = 2, /* It never stops, and starts even if it has stopped before. */
    OCTO_DIGEST_OFF = 3,   /* In addition, it never calls `digest`, and compares nothing. */
};

/* This describes a node of the cluster to the other nodes. All addresses are strings of the form
 * HOST:PORT, with an IPv6 address in brackets. */
struct octo_shim_node {
    /* The range is 1 .. OCTO_NODE_ID_MAX. No two nodes in a list may share a slot (octo_slot). */
    octo_node_id id;
    const char *address; /* The node listens for its peers at this address. */
    /* Only the holder of the matching private key is accepted as this node. */
    uint8_t public_key[OCTO_SHIM_KEY_BYTES];
    const char *client_address; /* INFO reports this address for clients. It may be NULL. */
};

/* These are the options of a node. The caller owns all strings and arrays, and must keep them
 * unchanged while the node runs. Unless an option is required, 0 or NULL selects its default. */
struct octo_shim_options {
    /* This is the node's data directory, which octo_shim_format creates. It is required. */
    const char *directory;
    uint64_t cluster_id;  /* This is required. */
    octo_node_id node_id; /* This is required. */

    /* The list of nodes is required. Each initial node of a cluster lists all initial nodes,
     * including itself, with the IDs 1 .. node_count. A joining node lists itself and at least one
     * running member. The node learns about other members from the log, and this list takes
     * precedence over the log. */
    const struct octo_shim_node *nodes;
    uint32_t node_count;
    /* This file holds the node's private key. The default is "key" in the data directory. */
    const char *key_file;

    /* The node listens for Redis clients at this address. The default is 127.0.0.1:7001. */
    const char *client_listen;
    /* The node listens for its peers at this address. The default is its own address in `nodes`. */
    const char *node_listen;
    /* Clients must send this password with AUTH. If it is NULL, the node listens for clients only
     * on loopback, and admits only those of its own user and of root. */
    const char *password;

    /* This is the memory for keys and values (1 MiB .. 32 GiB), which is taken as it is needed. The
     * default is 256 MiB. */
    uint64_t memory_bytes;
    /* This limits the client sessions in the whole cluster. The default is 16384. */
    uint32_t sessions_max;
    /* This limits the client connections to this node. The default is 10000. */
    uint32_t clients_max;
    /* This limits the size of a client command (4 KiB .. 16 MiB). The default is 1 MiB. */
    uint32_t request_bytes_max;
    /* This limits the unread replies buffered for one client. It is at least twice
     * request_bytes_max. The default is 32 MiB. */
    uint64_t output_bytes_max;
    /* A client gets a reply within this time, even if it only says that the outcome is
     * indeterminate. 0 selects 2500, because Redis client libraries resend a command after as
     * little as 3 s, or five election timeouts up to 10000 if that is longer. */
    uint32_t request_timeout_ms;
    /* A client that is idle for this long is disconnected. By default, there is no limit. */
    uint32_t idle_timeout_ms;
    uint32_t election_timeout_ms;   /* This is the minimum election timeout. The default is 500. */
    uint32_t stop_timeout_ms;       /* A shutdown takes at most this long. The default is 5000. */
    enum octo_shim_level log_level; /* The default is OCTO_SHIM_INFO. */
    /* The node serves Prometheus metrics at this address. A port without a host means loopback. By
     * default, metrics are not served. */
    const char *metrics_listen;
    bool log_json; /* Each log line is a JSON object. */

    /* This is the replicated state machine. NULL selects the key-value store for Redis clients
     * (octod). A directory records the name of its state machine and cannot be used with another
     * one. A user-defined state machine has 16 MiB of memory in `init` and memory_bytes in `apply`,
     * so memory_bytes must be at least 16 MiB. */
    const struct octo_machine *machine;

    /* These two options control which node leads. Among the nodes that can lead, one with the
     * highest priority takes over once it has been up to date for ten election timeouts. A node
     * with never_leads votes and stores the data. It leads only if no other node wins an
     * election, and then hands over as soon as it can. */
    uint32_t priority; /* The range is 0 .. 1000. */
    bool never_leads;
    /* A value in 1 .. 200000 enables lease reads: the leader answers reads without contacting the
     * followers, as long as they have promised to elect no other node. This is safe if no clock
     * drifts by more than this many parts per million. It has no effect unless it is set on all
     * nodes. With 0, the leader confirms reads with a quorum. */
    uint32_t lease_drift_ppm;
    /* If this is set, the node serves its clients' reads from its own state, after it has obtained
     * the read index from the leader. Otherwise the leader serves them. */
    bool follower_reads;

    /* octo_shim_format uses this option. If it is set, the node joins a running cluster, and must
     * be added with octo_shim_add before it starts. Otherwise it is one of the initial nodes of a
     * new cluster. */
    bool joins;

    /* Clients may send this password in place of `password`, which lets you rotate it. It may be
     * NULL, and must be if `password` is. */
    const char *second_password;

    /* If these are set, the client port speaks only TLS 1.2 or 1.3. They name PEM files with the
     * node's certificate chain and its unencrypted private key. Set both or neither. */
    const char *tls_certificate;
    const char *tls_key;

    /* If any member sets this, the state machine's version rises only after octo_shim_upgrade, so
     * nodes can be rolled back until then. Otherwise it rises when all members run newer code. */
    bool defer_upgrade;

    /* A session expires when it has had no write for this long (request_timeout_ms .. 24 hours).
     * This is how long a client can repeat a command with ONCE. The cluster uses the lowest value
     * of its nodes. 0 selects 30000, or three request timeouts if that is longer. */
    uint32_t session_timeout_ms;

    /* With QUIC, the node also listens at the UDP port of node_listen, and uses QUIC with each peer
     * that answers there. It uses TCP with the others. If Octo was built without QUIC, such a node
     * does not start. The default is TCP alone. */
    enum octo_shim_transport transport;

    enum octo_digest_check digest_check; /* This says what follows if states differ. */

    /* This limits the size of a reply or result (request_bytes_max .. 16 MiB). The default is
     * request_bytes_max. */
    uint32_t reply_bytes_max;

    /* Without a password, the node admits the clients of all users of its computer. */
    bool trust_local_users;
    /* A new directory may be on a file system in memory, which loses it when the computer stops. */
    bool allow_tmpfs;
    /* QUIC may use an ngtcp2 before 1.0, in which anybody who reaches the UDP port may be able to
     * trigger an assertion. */
    bool allow_old_ngtcp2;
};

/* octo_shim_defaults clears the options and sets the defaults that depend on no other option. */
void octo_shim_defaults(struct octo_shim_options *options);

/* octo_shim_check validates the options without accessing files or sockets. It returns OK or RANGE.
 * With RANGE, the message in `why` begins with the name of the invalid option, written with dashes
 * instead of underscores. */
enum octo_err octo_shim_check(const struct octo_shim_options *options, char *why,
                              size_t why_bytes) OCTO_MUST_USE;

/* octo_shim_config derives the kernel configuration for real disks from the options. It uses
 * 4096-byte sectors and sizes the in-memory log in proportion to the data. The options must pass
 * octo_shim_check. */
void octo_shim_config(const struct octo_shim_options *options, struct octo_config *config);

OCTO_C_END

#endif
