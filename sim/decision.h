/* Decisions: whatever chance decides is one question with a stable key. Private to sim/.
 *
 * A key names the purpose, the actors, the incarnation and a semantic identity, never a position in
 * a stream: removing one decision re-rolls no other. The value is the plan's line if there is one,
 * else base(key): seeded (xoshiro256** seeded by splitmix64 from seed and key,
 * Blackman and Vigna 2018) or calm (the constant that stands for "nothing happens").
 */
#ifndef OCTO_SIM_DECISION_H
#define OCTO_SIM_DECISION_H

#include "kernel/kernel.h"

OCTO_C_BEGIN

/* Every purpose: name, text. */
#define OCTO_DECISIONS(D)                                                                          \
    D(DRAWING, "drawing")                 /* swarm: which kinds are on, and how much */            \
    D(MESSAGE_LATENCY, "message-latency") /* ns on top of the base latency */                      \
    D(MESSAGE_LOST, "message-lost")                                                                \
    D(MESSAGE_DUPLICATED, "message-duplicated")                                                    \
    D(MESSAGE_DELAYED, "message-delayed")                                                          \
    D(MESSAGE_CORRUPTED, "message-corrupted")                                                      \
    D(DISK, "disk")                     /* the disk's own questions; kind rides in identity */     \
    D(TIE, "tie")                       /* order among events of one instant */                    \
    D(JITTER, "jitter")                 /* the boot seed of a node */                              \
    D(CLOCK, "clock")                   /* offset and drift of a node's incarnation */             \
    D(PARTITION, "partition")           /* schedule: window -> shape, members, length */           \
    D(CRASH, "crash")                   /* schedule: window -> node, kind, downtime */             \
    D(CRASH_AT_IO, "crash-at-io")       /* at a disk operation */                                  \
    D(PAUSE, "pause")                   /* schedule */                                             \
    D(DAMAGE, "damage")                 /* schedule: window -> what befalls a disk */              \
    D(CLIENT_COMMAND, "client-command") /* what a client asks */                                   \
    D(CLIENT_TARGET, "client-target")   /* whom it asks */                                         \
    D(CLIENT_THINK, "client-think")     /* how long it waits between operations */                 \
    D(CLIENT_CRASH, "client-crash")                                                                \
    D(CLIENT_DUPLICATE, "client-duplicate")                                                        \
    D(CLIENT_READ, "client-read")         /* it reads without a log entry */                       \
    D(CLIENT_TOLD, "client-told")         /* its node leads no more, and says so */                \
    D(CLIENT_OPENS, "client-opens")       /* its session is opened by the cluster */               \
    D(CLIENT_CLOSES, "client-closes")     /* and closed when it is left */                         \
    D(ROOM, "room")                       /* nodes begin with less room than they get later */     \
    D(SECTOR, "sector")                   /* their sectors have 4096 bytes, and not 512 */         \
    D(STAGE, "stage")                     /* what breaks for good beside a sound majority */       \
    D(SNAPSHOT, "snapshot")               /* somebody asks a node for one */                       \
    D(TURN, "turn")                       /* they gather what comes in a turn of their loop */     \
    D(STEP, "step")                       /* a scenario's: it takes place */                       \
    D(NO_PRE_VOTE, "no-pre-vote")         /* nodes stand for election without asking before */     \
    D(NO_CHECK_QUORUM, "no-check-quorum") /* a leader that hears nobody stays one */               \
    D(NODE_ASKS, "node-asks")             /* a node asks another one for something */              \
    D(SMALL_LOG, "small-log")             /* its segments are, and there is little room for it */  \
    D(LULL, "lull")                       /* half way faults pause, and all has to come to rest */ \
    D(MEMBERS, "members")                 /* who is to belong to the cluster */                    \
    D(CHUNK, "chunk")                     /* snapshots travel in small pieces */                   \
    D(TRANSFERS, "transfers")             /* leaders are asked to hand over, and nodes to stand */ \
    D(LEASES, "leases")                   /* leaders answer reads without asking */                \
    D(NEAR_READS, "near-reads")           /* clients read at a node of their own, whoever leads */ \
    D(CHURN, "churn")                     /* not all nodes vote at first, and members change */    \
    D(SUCCESSOR, "successor")             /* a node that joins has the slot of an earlier one */

enum octo_decision {
    OCTO_DECIDE_NONE = 0,
#define OCTO_DECISION_ENUM(name, text) OCTO_DECIDE_##name,
    OCTO_DECISIONS(OCTO_DECISION_ENUM)
#undef OCTO_DECISION_ENUM
        OCTO_DECISION_COUNT,
};

struct octo_key {
    uint8_t purpose;      /* enum octo_decision */
    uint8_t detail;       /* purpose's own: a message type, a disk chance, a drawing's item */
    uint8_t actor;        /* node id, or OCTO_ACTOR_CLIENT + client; 0 for the world */
    uint8_t target;       /* likewise */
    uint32_t incarnation; /* of the actor */
    uint64_t
        identity[2];  /* e.g. (term, index) of a message, (file, occurrence) of a disk question */
    uint32_t attempt; /* how many equal keys came before in this run */
};

#define OCTO_ACTOR_CLIENT 32u

/* Details of keys. Of CRASH, by a node (0: a window's): at a moment that matters. */
enum octo_crash_detail {
    OCTO_CRASH_AGAIN = 3,      /* while the node recovers from a crash */
    OCTO_CRASH_FORMAT = 8,     /* while it formats its directory */
    OCTO_CRASH_ELECTED = 16,   /* as a new leader */
    OCTO_CRASH_TRUNCATED = 17, /* while it writes entries in place of others */
    OCTO_CRASH_OUTLASTS = 18,  /* no crash: it stays down until the next term has begun */
};

/* Of messages between a client and a node; among nodes the detail is the message's type. */
enum octo_packet_detail {
    OCTO_PACKET_REQUEST = 1,
    OCTO_PACKET_REPLY = 2,
    OCTO_PACKET_COPY = 3,      /* the second request of a client that sent it twice */
    OCTO_PACKET_ABANDONED = 4, /* the node that took the request leads no more */
};

/* Of a client's command, beside what it asks: */
enum octo_command_detail {
    OCTO_COMMAND_REDIS = 1, /* whether it asks as Redis's clients do */
};

#define OCTO_MESSAGE_COPY 0x80u /* on top of the type: the second copy of a duplicated message */

__extension__ typedef unsigned __int128 octo_u128;

/* octo_fold multiplies two words and folds the 128 bits of the product into 64. */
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

/* Odd constants without structure: the fractional bits of pi. */
#define OCTO_FOLD_A 0x243f6a8885a308d3ull
#define OCTO_FOLD_B 0x13198a2e03707345ull
#define OCTO_FOLD_C 0xa4093822299f31d1ull
#define OCTO_FOLD_D 0x082efa98ec4e6c89ull

#define OCTO_SPLITMIX_STEP 0x9e3779b97f4a7c15ull

/* What the hashes of keys have in common that differ in purpose and detail alone: several questions
 * are asked about one message, or one disk operation. */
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

/* octo_stem_hash is octo_key_hash of the stem's key with this purpose and detail. */
static inline uint64_t octo_stem_hash(const struct octo_key_stem *stem, uint8_t purpose,
                                      uint8_t detail)
{
    const uint64_t what = (uint64_t)purpose | (uint64_t)detail << 8;
    return octo_mix(octo_fold(stem->who ^ what, stem->identity) ^ stem->rest);
}

/* octo_stem_seeded is octo_base_seeded, likewise. */
static inline uint64_t octo_stem_seeded(const struct octo_key_stem *stem, uint8_t purpose,
                                        uint8_t detail)
{
    const uint64_t s1 = octo_mix(octo_stem_hash(stem, purpose, detail) + 2 * OCTO_SPLITMIX_STEP);
    const uint64_t product = s1 * 5;
    return (product << 7 | product >> 57) * 9;
}

/* octo_key_hash stands for the key, its attempt included; different seeds give unrelated hashes. */
static inline uint64_t octo_key_hash(uint64_t seed, const struct octo_key *key)
{
    const struct octo_key_stem stem = octo_stem_of(seed, key);
    return octo_stem_hash(&stem, key->purpose, key->detail);
}

/* octo_base_seeded returns 64 bits for key: the first output of xoshiro256**, seeded by four
 * outputs of splitmix64. It is made of s[1] alone, so that the other three need not be computed. */
static inline uint64_t octo_base_seeded(uint64_t seed, const struct octo_key *key)
{
    const struct octo_key_stem stem = octo_stem_of(seed, key);
    return octo_stem_seeded(&stem, key->purpose, key->detail);
}

/* octo_range maps 64 random bits to 0 .. bound - 1 (bound > 0) by multiplication (Lemire 2019). */
static inline uint64_t octo_range(uint64_t bits, uint64_t bound)
{
    return (uint64_t)(((octo_u128)bits * bound) >> 64);
}

/* octo_strikes: an event of probability ppm parts per million. */
static inline bool octo_strikes(uint64_t bits, uint32_t ppm)
{
    return octo_range(bits, 1000000) < ppm;
}

const char *octo_decision_text(enum octo_decision decision);

OCTO_C_END

#endif
