/* Compares the digests of the nodes' states at common log indexes. Private to server/.
 *
 * Once in each interval, the leader opens a *round* for the last index in its log. Each node
 * computes its digest when it has applied exactly that far, and sends it to all others. Each node
 * then judges only itself, so the leader has no say that the others lack.
 */
#ifndef OCTO_SERVER_PROCESS_DIGESTS_H
#define OCTO_SERVER_PROCESS_DIGESTS_H

#include "common/json/json.h"
#include "server/server.h"

struct digest_report {
    octo_node_id node; /* 0 if the node has not reported */
    uint32_t code;     /* `version` of the node's struct octo_machine */
    uint64_t digest;
};

struct digest_round {
    octo_term term; /* term of the leader that opened the round; 0 before the first */
    uint64_t number;
    octo_index index;
    uint32_t slots; /* The leader knows that these nodes understand the frame. */
    struct digest_report reports[OCTO_NODES_MAX]; /* by slot - 1 */
};

enum digest_verdict {
    DIGEST_AGREES = 1, /* No member has reported another digest. */
    DIGEST_DIFFERS,    /* One has, but nothing shows that this node is the wrong one. */
    DIGEST_OUTVOTED,   /* A majority of the voters agrees on another digest. */
    DIGEST_NEWER,      /* Older code has another digest, and no older code has this one. */
};

/* digest_judge compares the report of the node in slot `own` with the others. More reports may
 * revoke the verdict NEWER, but not OUTVOTED. */
enum digest_verdict digest_judge(const struct digest_round *round, uint32_t own,
                                 const struct octo_members *members);

/* digest_stops returns true if a node with these options stops after the verdict. */
bool digest_stops(const struct octo_shim_options *options, enum digest_verdict verdict);

struct server_digests {
    struct digest_round round;
    bool awaited;           /* This node has yet to apply up to the round's index. */
    bool unsent;            /* It has yet to send its digest. */
    bool unjudged;          /* There are reports that it has yet to judge. */
    bool counted;           /* The round counts in `mismatches`. */
    octo_time_ns open_at;   /* A leader opens the next round at this time. */
    octo_time_ns sample_at; /* The node computes no digest before this time. */
    octo_time_ns settle_at; /* It waits for more reports until then. This is 0 if it does not. */

    /* The rest is for operators. The latest digest of this node was that of `index`. */
    octo_index index;
    uint64_t digest;
    uint64_t comparisons; /* number of peers' reports that were compared */
    uint64_t mismatches;  /* number of rounds in which a report differed */
    uint32_t compared;    /* The reports of these slots were compared in this round. */
    /* The latest digests of these peers differed from this node's. The index is slot - 1. */
    octo_node_id differing[OCTO_NODES_MAX];
};

/* server_digests_stepped must follow each step of the kernel while `awaited` is set. */
void server_digests_stepped(struct octo_server *server);
/* server_digests_frame takes a frame of the kind SERVER_FRAME_DIGEST. It ignores invalid ones. */
void server_digests_frame(struct octo_server *server, octo_node_id from, const uint8_t *bytes,
                          uint32_t size);
/* server_digests_iteration returns true if it has halted the kernel. */
bool server_digests_iteration(struct octo_server *server);
octo_time_ns server_digests_deadline(const struct octo_server *server);

/* These append members of the status, and lines of the metrics. */
void server_digests_status(const struct octo_server *server, struct octo_json *status);
void server_digests_metrics(const struct octo_server *server, struct octo_buffer *out);

#endif
