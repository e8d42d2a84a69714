/* What the checker of stores knows of a history. Private to oracle/history/. */
#ifndef OCTO_ORACLE_HISTORY_STORE_H
#define OCTO_ORACLE_HISTORY_STORE_H

#include "oracle/history/checker.h"

#define NONE  UINT32_MAX /* no write */
#define NEVER OCTO_OP_NEVER

/* Times are positions of the history plus 1, so that 0 precedes all of them. */
struct write {
    int64_t value;
    uint32_t op, key;
    uint32_t previous, next_kept, next_live; /* in the lists of its key, from the newest */
    uint32_t began;
    uint32_t ended;      /* It precedes each write that begins later. */
    uint32_t settled;    /* Its own process had it in effect by then. */
    uint32_t shown;      /* The last read of it in that process began then; at least `began`. */
    uint32_t overwriter; /* It precedes this write, which it overlaps, or NONE. */
    uint32_t order_read; /* the read that shows that */
    bool is_durable;     /* This is set when its process has ended. */
    bool is_replaced;    /* by a later part of its batch */
    bool follows_error;  /* Its process has answered another operation with an error before. */

    /* These begin anew in each process. */
    uint32_t effective; /* It is in effect for the reads that begin later. */
    uint32_t gone;      /* It is hidden from those, because a read has returned something else. */
    bool is_hidden;     /* from the latest read of its key */
    uint32_t hider;     /* the write that hides it, or will when it is `gone` */
    uint32_t reader;    /* the latest read that it can explain */
    uint32_t witness;   /* It is in effect because this read has shown another part of its batch. */
};

struct key {
    int64_t name;
    uint32_t last, kept, live; /* all writes; those that no durable one hides; the visible ones */
    uint32_t read;             /* the latest in this process, or NEVER */
    uint32_t seen;             /* Of the writes that can explain that read, this one ends last. */
    bool is_certain;           /* No other write can. */
    uint32_t listed;           /* 1 + the scan that has last had it */
    bool has_changed;
    uint32_t next_changed;
};

struct store {
    struct checker checker;
    struct numbering numbering;
    struct key *keys;
    struct write *writes; /* Write K stands for the absence that key K begins with. */
    uint32_t write_count;
    uint32_t first_own; /* the first write of this process */
    uint32_t opened;    /* by this operation, or NEVER */
    uint32_t added;     /* So many operations have had their writes added. */
    uint32_t synced;    /* The last successful sync of this process began then. */
    uint32_t completed; /* the latest completion so far */
    uint32_t erred;     /* This process has first answered with an error then, or NEVER. */
    uint32_t changed;   /* the first key of those that the next start has to look at, or NONE */
    bool needs_sync, has_deadlines;
};

static inline uint32_t time_of(uint32_t position)
{
    return position != NEVER ? position + 1 : NEVER;
}

static inline uint32_t sooner(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

static inline uint32_t later(uint32_t a, uint32_t b)
{
    return a > b ? a : b;
}

static inline bool has_outcome(const struct store *store, uint32_t write,
                               enum octo_op_outcome outcome)
{
    return store->writes[write].op != NEVER &&
           store->checker.ops[store->writes[write].op].outcome == outcome;
}

static inline bool precedes(const struct store *store, uint32_t first, uint32_t second)
{
    const struct write *const a = &store->writes[first], *const b = &store->writes[second];

    return first != second &&
           (a->ended < b->began || a->settled < b->shown || a->overwriter == second);
}

/* `read` may also be the operation that opens the store. */
static inline bool is_in_effect(const struct store *store, uint32_t write, uint32_t read)
{
    return store->writes[write].effective < time_of(store->checker.ops[read].invoked) ||
           store->writes[write].witness == read;
}

/* These (store_anomalies.c) report a violation, and return false. In the first, the read `lacking`
 * lacks a part of a batch that the read `shown` has shown. In the second, no write that may be
 * visible explains a read. */
bool octo_store_half_report(struct store *store, const struct key *key, uint32_t part,
                            uint32_t shown, uint32_t lacking);
bool octo_store_read_report(struct store *store, uint32_t read, const struct key *key,
                            int64_t value);

#endif
