/* Every random choice in the simulator is a decision with a stable key. This header is installed
 * because sim/plan.h needs it; it is otherwise internal to the simulator.
 *
 * A key consists of the purpose, the actors, the incarnation and a semantic identity. It never
 * contains a position in a random stream, so removing one decision does not change any other. If
 * the plan has a line for the key, that line gives the value. Otherwise the base gives it: the
 * seeded base uses xoshiro256**, seeded by splitmix64 from the seed and the key (Blackman and Vigna
 * 2018), and the calm base uses a constant that means "no fault".
 */
#ifndef OCTO_SIM_DECISION_H
#define OCTO_SIM_DECISION_H

#include "kernel/kernel.h"

OCTO_C_BEGIN

/* The table lists every decision purpose as (name, text). Each comment says what is decided. */
#define OCTO_DECISIONS(D)                                                                          \
    D(DRAWING, "drawing")                 /* the swarm configuration: fault kinds and rates */     \
    D(MESSAGE_LATENCY, "message-latency") /* nanoseconds added to the base latency */              \
    D(MESSAGE_LOST, "message-lost")                                                                \
    D(MESSAGE_DUPLICATED, "message-duplicated")                                                    \
    D(MESSAGE_DELAYED, "message-delayed")                                                          \
    D(MESSAGE_CORRUPTED, "message-corrupted")                                                      \
    D(DISK, "disk")                     /* a disk fault or latency (vfs/vfs.h) */                  \
    D(TIE, "tie")                       /* the order of simultaneous events */                     \
    D(JITTER, "jitter")                 /* the boot seed of a node */                              \
    D(CLOCK, "clock")                   /* clock offset and drift of an incarnation */             \
    D(PARTITION, "partition")           /* a window's partition: shape, nodes, duration */         \
    D(CRASH, "crash")                   /* a window's crash: node, kind, downtime */               \
    D(CRASH_AT_IO, "crash-at-io")       /* a power loss at a disk operation */                     \
    D(PAUSE, "pause")                   /* a window's process pause */                             \
    D(DAMAGE, "damage")                 /* a window's disk fault */                                \
    D(CLIENT_COMMAND, "client-command") /* the command that a client sends */                      \
    D(CLIENT_TARGET, "client-target")   /* the node that a client contacts */                      \
    D(CLIENT_THINK, "client-think")     /* a client's delay between operations */                  \
    D(CLIENT_CRASH, "client-crash")                                                                \
    D(CLIENT_DUPLICATE, "client-duplicate")                                                        \
    D(CLIENT_READ, "client-read")         /* whether a read bypasses the log */                    \
    D(CLIENT_TOLD, "client-told")         /* whether a client is told of a step-down */            \
    D(CLIENT_OPENS, "client-opens")       /* whether the cluster opens a session */                \
    D(CLIENT_CLOSES, "client-closes")     /* whether a client closes its session */                \
    D(ROOM, "room")                       /* whether capacity starts low and grows later */        \
    D(SECTOR, "sector")                   /* whether sectors have 4096 bytes instead of 512 */     \
    D(STAGE, "stage")                     /* the permanent fault outside a healthy quorum */       \
    D(SNAPSHOT, "snapshot")               /* whether a node is asked for a snapshot */             \
    D(TURN, "turn")                       /* whether nodes batch per event-loop iteration */       \
    D(STEP, "step")                       /* whether a scenario step takes place */                \
    D(NO_PRE_VOTE, "no-pre-vote")         /* whether pre-vote is disabled */                       \
    D(NO_CHECK_QUORUM, "no-check-quorum") /* whether check-quorum is disabled */                   \
    D(NODE_ASKS, "node-asks")             /* a request from one node to another */                 \
    D(SMALL_LOG, "small-log")             /* whether segments and log capacity are small */        \
    D(LULL, "lull")                       /* whether the run has a fault-free interval */          \
    D(MEMBERS, "members")                 /* a membership change */                                \
    D(CHUNK, "chunk")                     /* whether snapshots are sent in small chunks */         \
    D(TRANSFERS, "transfers")             /* leadership transfers and forced elections */          \
    D(LEASES, "leases")                   /* whether leaders serve lease reads */                  \
    D(NEAR_READS, "near-reads")           /* whether clients read at a fixed, local node */        \
    D(CHURN, "churn")                     /* whether the membership changes during the run */      \
    D(SUCCESSOR, "successor")             /* whether a joining node reuses a slot */               \
    D(READ_BACK_ROT, "read-back-rot")     /* whether a log sector rots under a read */             \
    D(SERVER, "server")                   /* a setting of a world of whole servers */              \
    D(STREAM, "stream")                   /* where a byte stream is split */                       \
    D(CONNECTION_RESET, "connection-reset")                                                        \
    D(ALLOCATION, "allocation")               /* whether an allocation fails */                    \
    D(LOOK_UP, "look-up")                     /* how a name look-up ends */                        \
    D(OPEN, "open")                           /* whether a data directory fails to open */         \
    D(OPERATOR, "operator")                   /* a procedure or a mistake of the operator */       \
    D(CLIENT_CONNECTION, "client-connection") /* how a client of a server uses its connection */   \
    D(FILE_KEPT, "file-kept")                 /* an unsynced change survives a power loss */       \
    D(ENGINE, "engine")                       /* an action or a restart of a user's engine */      \
    D(FEATURE, "feature")                     /* a workload or a way to inject faults */           \
    D(AIMED, "aimed")                         /* a fault just after a coverage probe */            \
    D(FILE_LOST, "file-lost")                 /* an unsynced change is lost at a power loss */     \
    D(FILE_FAULT, "file-fault")               /* what a file system makes of a disk error */       \
    D(SETTING, "setting")                     /* a size or tunable; only a plan decides it */      \
    D(BRANCH, "branch")                       /* the time from which another seed decides */       \
    D(ACTION, "action")                       /* a window's action of an operator of programs */   \
    D(RELEASE, "release")                     /* a window's upgrade or rollback of programs */     \
    D(CLIENT_FAULT, "client-fault")           /* a window's fault of a client that is a program */ \
    D(PREEMPTION, "preemption")               /* whether a thread of a program is preempted */     \
    D(WAIT, "wait")                           /* a plan of programs waits for an event */          \
    D(IO_FAULT, "io-fault") /* an error or a kill at a file operation of programs */               \
    D(NETWORK, "network")   /* a window's fault of connections or addresses of programs */

enum octo_decision {
    OCTO_DECIDE_NONE = 0,
#define OCTO_DECISION_ENUM(name, text) OCTO_DECIDE_##name,
    OCTO_DECISIONS(OCTO_DECISION_ENUM)
#undef OCTO_DECISION_ENUM
        OCTO_DECISION_COUNT,
};

struct octo_key {
    uint8_t purpose; /* enum octo_decision */
    /* The meaning depends on the purpose. It is, for example, a message type, a kind of disk fault
     * or an item of the swarm configuration. */
    uint8_t detail;
    /* This is a node ID, OCTO_ACTOR_CLIENT plus a client number, or 0 for the world. */
    uint8_t actor;
    /* This is encoded like `actor`. For a disk decision it is the kind of operation. */
    uint8_t target;
    uint32_t incarnation; /* This is the incarnation of the actor. */
    /* These words identify the subject, such as (term, index) for a message or (file, occurrence)
     * for a disk decision. */
    uint64_t identity[2];
    uint32_t attempt; /* This counts the equal keys that occurred earlier in the run. */
};

#define OCTO_ACTOR_CLIENT   32u
#define OCTO_ACTOR_OPERATOR 255u

/* These details of a CRASH key select a critical moment for the node in `actor`. A scheduled crash
 * has detail 0. */
enum octo_crash_detail {
    OCTO_CRASH_AGAIN = 3,       /* The node is recovering from a crash. */
    OCTO_CRASH_FORMAT = 8,      /* The node is formatting its directory. */
    OCTO_CRASH_ELECTED = 16,    /* The node has just become leader. */
    OCTO_CRASH_TRUNCATED = 17,  /* The node is overwriting truncated entries. */
    OCTO_CRASH_OUTLASTS = 18,   /* The crashed node stays down until the next term has begun. */
    OCTO_CRASH_TERMINATED = 19, /* The process of a server gets SIGTERM. */
    OCTO_CRASH_MOMENT = 20,     /* The node of an engine has called octo_moment. */
};

/* These details identify the bytes on a connection of a server, by the end that writes them. */
enum octo_stream_detail {
    OCTO_STREAM_DIALED = 96,
    OCTO_STREAM_ACCEPTED = 97,
};

/* These details identify messages between a client and a node. For messages between nodes, the
 * detail is the message type. */
enum octo_packet_detail {
    OCTO_PACKET_REQUEST = 1,
    OCTO_PACKET_REPLY = 2,
    OCTO_PACKET_COPY = 3,      /* This is the second copy of a duplicated request. */
    OCTO_PACKET_ABANDONED = 4, /* The node that accepted the request has lost leadership. */
};

/* These details select additional decisions about a client command. */
enum octo_command_detail {
    OCTO_COMMAND_REDIS = 1, /* This decides whether the client sends a Redis command. */
};

/* This bit is added to the message type for the second copy of a duplicated message. */
#define OCTO_MESSAGE_COPY 0x80u

__extension__ typedef unsigned __int128 octo_u128;

/* octo_fold multiplies two words and folds the 128-bit product into 64 bits. */
static inline uint64_t octo_fold(uint64_t a, uint64_t b)
{
#if defined(__x86_64__) && \
    !defined(__clang__) /* gcc 12 takes a product of 128 bits through memory */
    uint64_t high;
    __asm__("mulq %2" : "+a"(a), "=d"(high) : "rm"(b) : "cc");
    return a ^ high;
#else
    const octo_u128 product = (octo_u128)a * b;
    return (uint64_t)product ^ (uint64_t)(product >> 64);
#endif
}

/* These constants are derived from the fractional bits of pi. They are odd and have no
 * structure. */
#define OCTO_FOLD_A 0x243f6a8885a308d3ull
#define OCTO_FOLD_B 0x13198a2e03707345ull
#define OCTO_FOLD_C 0xa4093822299f31d1ull
#define OCTO_FOLD_D 0x082efa98ec4e6c89ull

#define OCTO_SPLITMIX_STEP 0x9e3779b97f4a7c15ull

/* A stem is the part of the hash that is shared by keys that differ only in purpose and detail. It
 * saves work when several decisions concern the same message or disk operation. */
struct octo_key_stem {
    uint64_t who;
    uint64_t identity;
    uint64_t rest;
};

static inline struct octo_key_stem octo_stem_of(uint64_t seed, const struct octo_key *key)
{
    const uint64_t who =
        (uint64_t)key->actor << 16 | (uint64_t)key->target << 24 | (uint64_t)key->incarnation << 32;
    const uint64_t rest =
        octo_fold(key->identity[1] ^ OCTO_FOLD_C, key->attempt ^ seed ^ OCTO_FOLD_D);
    const struct octo_key_stem stem = {who ^ seed ^ OCTO_FOLD_A, key->identity[0] ^ OCTO_FOLD_B,
                                       octo_mix(rest + OCTO_SPLITMIX_STEP)};
    return stem;
}

/* octo_stem_hash returns octo_key_hash of the stem's key with this purpose and detail. */
static inline uint64_t octo_stem_hash(const struct octo_key_stem *stem, uint8_t purpose,
                                      uint8_t detail)
{
    const uint64_t what = (uint64_t)purpose | (uint64_t)detail << 8;
    return octo_mix(octo_fold(stem->who ^ what, stem->identity) ^ stem->rest);
}

/* octo_stem_seeded returns octo_base_seeded of the stem's key with this purpose and detail. */
static inline uint64_t octo_stem_seeded(const struct octo_key_stem *stem, uint8_t purpose,
                                        uint8_t detail)
{
    const uint64_t s1 = octo_mix(octo_stem_hash(stem, purpose, detail) + 2 * OCTO_SPLITMIX_STEP);
    const uint64_t product = s1 * 5;
    return (product << 7 | product >> 57) * 9;
}

/* octo_key_hash hashes the whole key, including `attempt`. Different seeds give unrelated
 * hashes. */
static inline uint64_t octo_key_hash(uint64_t seed, const struct octo_key *key)
{
    const struct octo_key_stem stem = octo_stem_of(seed, key);
    return octo_stem_hash(&stem, key->purpose, key->detail);
}

/* octo_base_seeded returns 64 random bits for the key: the first output of xoshiro256**, seeded by
 * four outputs of splitmix64. That output depends only on s[1], so the other three state words are
 * not computed. */
static inline uint64_t octo_base_seeded(uint64_t seed, const struct octo_key *key)
{
    const struct octo_key_stem stem = octo_stem_of(seed, key);
    return octo_stem_seeded(&stem, key->purpose, key->detail);
}

/* octo_range maps 64 random bits to 0 .. bound - 1 by multiplication (Lemire 2019). `bound` must be
 * greater than 0. */
static inline uint64_t octo_range(uint64_t bits, uint64_t bound)
{
    return (uint64_t)(((octo_u128)bits * bound) >> 64);
}

/* octo_strikes returns true with a probability of `ppm` parts per million, given random bits. */
static inline bool octo_strikes(uint64_t bits, uint32_t ppm)
{
    return octo_range(bits, 1000000) < ppm;
}

/* octo_decision_text returns the text of a purpose from the table, as a static string. */
const char *octo_decision_text(enum octo_decision decision);

OCTO_C_END

#endif
