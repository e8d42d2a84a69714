/* The search for an order of one key's operations. Private to oracle/history/. */
#ifndef OCTO_ORACLE_HISTORY_SEARCH_H
#define OCTO_ORACLE_HISTORY_SEARCH_H

#include "oracle/history/linearizable.h"

#define SEARCH_NONE UINT32_MAX

/* A need is a value, or any value of a size, that the register must hold for some operation. */
struct search_need {
    struct octo_history_value value; /* hash: SEARCH_SIZE if only the size matters */
    uint32_t finder;    /* of the operations that need it, the first to return, or SEARCH_NONE */
    uint32_t maker;     /* of the operations that can produce it, the first to be called */
    bool from_anywhere; /* an append with an unknown position may also produce it */
};

/* Hashes that no value has. */
#define SEARCH_SIZE    UINT64_MAX
#define SEARCH_UNKNOWN (UINT64_MAX - 1)

enum search_list {
    SEARCH_FINDS = 0,
    SEARCH_MAKES = 1, /* operations that produce a value */
    SEARCH_SIZES = 2, /* operations that produce a size */
    SEARCH_TWINS = 3, /* operations with the same effect and answer, in order of return */
    SEARCH_LISTS = 4,
};

/* A link in a list of operations that are not in the order yet. */
struct search_link {
    uint32_t
        /* The list's owner: an index in search->needs, the first of the equivalent operations, or
         * SEARCH_NONE. */
        owner;
    uint32_t next;
    uint32_t previous;
};

/* The needs that a register meets by its value and by its size. Each may be SEARCH_NONE. */
struct search_held {
    uint32_t value;
    uint32_t size;
};

/* One operation of the key. */
struct search_operation {
    const struct octo_history_operation *history;
    uint64_t power[2]; /* its contribution to the memo's hash of a set */
    uint32_t number;   /* index in the caller's history */
    uint32_t call;     /* the moment of its call; SEARCH_NONE: unknown outcome */
    struct search_link links[SEARCH_LISTS];
    uint32_t twin; /* head of the SEARCH_TWINS list that it owns */
};

/* A call or a return of an operation with a known outcome. The moments form a circular list in
 * real-time order, whose head is item 0. Operations that are in the order are unlinked.
 *
 * A second list follows if there are operations with unknown outcomes. It has the calls of those
 * that lead their twins. */
struct search_moment {
    uint64_t time;
    uint32_t operation;
    uint32_t next;
    uint32_t previous;
    uint32_t other; /* for a call, its return; SEARCH_NONE for a return */
};

/* One choice on the current search path. */
struct search_frame {
    struct octo_history_value before; /* the register's previous value */
    uint32_t operation;
    uint32_t moment; /* its call; SEARCH_NONE: unknown outcome */
    struct search_held held;
    uint32_t due; /* for a write: the result of search_writes_due */
    bool forced;  /* it is read-only, so no other choice is better */
    bool early;   /* it was tried ahead of the normal order */
};

/* 128-bit hashes of the operation sets and register values that have been tried and led to a dead
 * end. */
struct search_memo {
    uint64_t (*items)[2]; /* {0, 0} marks a free slot */
    uint32_t capacity;    /* a power of two */
    uint32_t count;
};

struct search {
    struct octo_arena *scratch;
    struct search_memo memo;
    struct search_operation *operations; /* known, then unknown outcomes; each in order of call */
    uint32_t known;
    uint32_t count;
    struct search_moment *moments; /* 2 * count + 1 */
    struct search_frame *frames;   /* count */
    struct search_need *needs;     /* NULL: needs are ignored, and every order is tried */
    uint32_t *need_slots;          /* number + 1, by hash; 0: free */
    uint32_t need_count;
    uint32_t slot_count; /* a power of two */
    bool needs_sizes;
    bool merges; /* values that no operation needs are treated as equal */
    bool prunes; /* a value that is still needed is not overwritten */
    uint64_t steps_max;
    uint64_t salt; /* nonzero while roaming: the seed of the random choices */
    bool out_of_memory;

    /* The current position. */
    struct octo_history_value value;
    struct search_held held;
    uint64_t set[2]; /* hash of the key and the operations in the order */
    uint32_t depth;
    uint64_t steps;

    /* The best attempt. */
    uint32_t explained;
    uint32_t blocked; /* the operation that it could not place */
    uint32_t *order;  /* NULL, or its `explained` operations */
    uint32_t same;    /* how many of them still match frames[] */
};

/* search_looks_only returns true if an operation with these outcomes changes nothing at any
 * position. A write of the register's current value does not qualify, because it may be needed
 * later, after a different write. */
bool search_looks_only(const struct octo_history_operation *operation);

/* search_run looks for an order. If it finds none, `explained` and `blocked` tell how far it
 * got. */
enum octo_linearizability search_run(struct search *search);

/* search_apply applies the operation to *value. It returns true if the resulting outcome is one
 * that the operation may have had. */
bool search_apply(const struct octo_history_operation *operation, struct octo_history_value *value);

/* ---- What must be found (requirements.c) ------------------------------------------------
 */

/* search_needs_make lists the operations that need each value, and those that can produce it.
 * `returns` holds the known operations in order of return. It returns false if memory runs out. */
bool search_needs_make(struct search *search, const uint32_t *returns);

/* search_needs_of returns the needs that a register with this value meets. A value that no
 * operation can distinguish from others of its size becomes SEARCH_UNKNOWN. If sizes do not matter,
 * its size also becomes 1. */
struct search_held search_needs_of(const struct search *search, struct octo_history_value *value);

/* search_leads_twins returns true if an operation with an unknown outcome is the first such one
 * with its effect that is not in the order. The others need not be tried. */
bool search_leads_twins(const struct search *search, uint32_t operation);

/* Below, `bound` is the time of the first return of an operation that is not in the order. */

/* search_is_first returns true if no other operation with the same effect, called before `bound`,
 * returns earlier. If one does, it may as well come first, because the two can be swapped. */
bool search_is_first(const struct search *search, uint32_t operation, uint64_t bound);

/* search_may_change returns true if the operation may change the register so that it meets `after`.
 * It may not if another operation still needs the current value, and none can produce that again in
 * time. */
bool search_may_change(const struct search *search, uint32_t operation, struct search_held after);

/* search_finder_here returns a read-only operation that may come next and needs the register's
 * current value, or SEARCH_NONE. */
uint32_t search_finder_here(const struct search *search);

/* search_last_chance returns an append, called before `bound`, that needs the register's current
 * size, provided that no operation called by then can produce that size again. Otherwise it returns
 * SEARCH_NONE. */
uint32_t search_last_chance(const struct search *search, uint64_t bound);

/* search_maker_of returns an operation that can produce the value which `operation` needs. Among
 * those called before `bound`, it picks the first to return, because the others can still wait. It
 * returns SEARCH_NONE if there is none, or if the register already meets the need. */
uint32_t search_maker_of(const struct search *search, uint32_t operation, uint64_t bound);

/* search_needs_take removes an operation from its lists when it enters the order.
 * search_needs_give_back reverses that for the operation that was removed last. */
void search_needs_take(struct search *search, uint32_t operation);
void search_needs_give_back(struct search *search, uint32_t operation);

/* ---- What was in vain (pruning.c) ---------------------------------------------------
 */

/* search_writes_due counts the writes that are not in the order and return before `operation`,
 * which is not in the order either. */
uint32_t search_writes_due(const struct search *search, uint32_t operation);

/* search_was_in_vain returns true if `next`, which would leave `after`, need not be tried after the
 * last operation, because it would do the same without that operation. */
bool search_was_in_vain(const struct search *search, const struct octo_history_operation *next,
                        struct octo_history_value after);

#endif
