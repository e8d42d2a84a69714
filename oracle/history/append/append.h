/* The parts of the list-append checker, which follows Elle (Kingsbury and Alvaro, 2020).
 *
 * Each value is appended to a key once, so a read names the transactions that wrote its version,
 * and shows their order. The longest read of a key is its version order. From those orders follow
 * the dependencies between transactions (Adya, 1999), and each level of isolation forbids some
 * cycles of dependencies.
 *
 *     index.c    numbers the micro-operations, the keys and the appended values
 *     orders.c   derives the version orders, and finds the anomalies that need no graph
 *     graph.c    infers the dependencies
 *     cycles.c   decides which kinds of cycles exist, and searches for a short one
 *     explain.c  writes findings
 *     check.c    applies these steps for a level of isolation
 */
#ifndef OCTO_ORACLE_HISTORY_APPEND_APPEND_H
#define OCTO_ORACLE_HISTORY_APPEND_APPEND_H

#include "oracle/history/operations.h"

#define NONE UINT32_MAX

/* An append of any transaction, or a read of one that is OK. Accesses are numbered in the order of
 * the history, and all links are such numbers, or NONE. */
struct access {
    const struct octo_micro_op *micro;
    uint32_t op;
    uint32_t key;
    uint32_t previous, next; /* the transaction's neighbouring appends to the key */
    union {
        struct {                        /* of an append */
            uint32_t position;          /* in the version order; NONE if no read shows it */
            uint32_t next_acknowledged; /* the next append to the key that is OK */
            uint32_t shown_by;          /* the read that was last examined and contains it */
        };
        struct {                    /* of a read */
            uint32_t external;      /* This many elements precede the transaction's own appends. */
            uint32_t previous_read; /* of the key, in the same transaction */
        };
    };
};

struct key {
    int64_t name;
    uint32_t longest;      /* the longest read */
    uint32_t length;       /* of that read */
    uint32_t *order;       /* the append of each element of that read */
    uint32_t acknowledged; /* the first append that is OK */
    uint32_t successor;    /* a read of the whole order whose transaction then appends to the key */
};

/* Every edge of a cycle says that its source precedes its target. */
enum edge_kind {
    EDGE_WW, /* The target appended after the source. */
    EDGE_WR, /* The target read the source's append. */
    EDGE_RW, /* The source's read lacks the target's append. */
    /* Like EDGE_RW, but the source also appended to the key, and no read shows either append. It
     * counts as EDGE_WW, because the other order of the appends is a G-single by itself. */
    EDGE_OVERWRITE,
    EDGE_ONWARD, /* the second half of an EDGE_RW that passes through a key's vertex */
    EDGE_RT,     /* The source completed before the target was invoked. Only cycles have these. */
};

struct edge {
    enum edge_kind kind;
    uint32_t target;   /* a vertex */
    uint32_t from, to; /* the accesses of the source and the target that cause the edge */
};

/* The vertices are the operations, followed by the keys. The edges of the vertex v are those from
 * first[v] up to first[v + 1]. No path leads from a transaction to itself without another one. */
struct graph {
    uint32_t vertex_count;
    uint32_t *first;
    struct edge *edges;
};

/* The kinds of cycles, from the most serious. A search for one kind also finds those before it. */
enum shape {
    SHAPE_G0,          /* only ww edges */
    SHAPE_G1C,         /* ww and wr edges */
    SHAPE_SINGLE,      /* one rw edge */
    SHAPE_NONADJACENT, /* several rw edges, none directly after another */
    SHAPE_G2,          /* any edges */
};

/* The source of an edge is the target of the one before it. No transaction occurs twice. */
struct cycle {
    struct edge *edges;
    uint32_t length; /* 0: there is no cycle */
    enum shape shape;
    bool realtime;
    bool one_key; /* All edges concern the same key. */
};

struct check {
    const struct octo_op *ops;
    uint32_t op_count;
    struct octo_arena scratch;
    bool exhausted; /* An allocation has failed. */
    struct octo_ops_finding *finding;
    struct octo_citation *citations; /* those of the finding */

    struct access *accesses;
    uint32_t access_count;
    struct key *keys;
    uint32_t key_count;
    uint32_t *appends; /* a hash table of the appends, by key and value */
    uint32_t table_mask;
    bool *committed; /* for each operation: it is OK, or a read shows one of its appends */
};

/* Returns uninitialized memory for `count` items, or sets `exhausted` and returns NULL. */
static inline void *check_alloc(struct check *check, size_t count, size_t size)
{
    void *items = octo_arena_alloc(&check->scratch, count * size);

    check->exhausted |= items == NULL;
    return items;
}

/* Returns `count` numbers that are NONE, or fails like check_alloc. */
static inline uint32_t *check_alloc_none(struct check *check, size_t count)
{
    uint32_t *numbers = check_alloc(check, count, sizeof *numbers);

    return numbers != NULL ? memset(numbers, 0xff, count * sizeof *numbers) : NULL;
}

/* A function that returns bool returns false if the check ends there: it has written a finding, or
 * set `exhausted`. */

/* index.c */
bool octo_append_index(struct check *check);
/* Returns the append of `value` to the key, or NONE. */
uint32_t octo_append_find(const struct check *check, uint32_t key, int64_t value);

/* orders.c. The first function fills in the version orders, and checks what every level demands of
 * reads. The second looks for lost updates and for reads that change within a transaction. */
bool octo_append_orders(struct check *check);
bool octo_append_snapshots(struct check *check);

/* graph.c */
bool octo_append_graph(struct check *check, struct graph *graph);

/* cycles.c. Finds a cycle if the level forbids one; false only if memory is exhausted. */
bool octo_append_cycle(struct check *check, const struct graph *graph,
                       enum octo_isolation isolation, struct cycle *cycle);

/* explain.c. octo_append_violated replaces the finding with one that has no citations yet, and
 * octo_append_cite adds at most CITATIONS_MAX. A cycle's finding has as many as it needs. */
#define CITATIONS_MAX 4u
void octo_append_violated(struct check *check, const char *anomaly, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void octo_append_cite(struct check *check, uint32_t op, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Cites the access's transaction with "appended 7 to key 1" or "read key 1 as [5 6]". A long list
 * is shortened to the elements around the position `focus`, or to its end if that is NONE. */
void octo_append_cite_access(struct check *check, uint32_t access, uint32_t focus);
void octo_append_explain_cycle(struct check *check, const struct cycle *cycle);

#endif
