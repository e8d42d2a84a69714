/* The search for an order of one key's operations. Private to oracle/linearizable*.c. */
#ifndef OCTO_ORACLE_HISTORY_SEARCH_H
#define OCTO_ORACLE_HISTORY_SEARCH_H

#include "oracle/history/linearizable.h"

#define SEARCH_NONE UINT32_MAX

/* What the register must hold for some operation: a value, or any value of a size. */
struct search_need {
    struct octo_history_value value; /* hash: SEARCH_SIZE if only the size matters */
    uint32_t finder;    /* of those that must find it, the one that returns first, or SEARCH_NONE */
    uint32_t maker;     /* of those that can make it, the one called first */
    bool from_anywhere; /* an append whose place is not known may make it, too */
};

/* Hashes that no value has. */
#define SEARCH_SIZE    UINT64_MAX
#define SEARCH_UNKNOWN (UINT64_MAX - 1)

enum search_list {
    SEARCH_FINDS = 0,
    SEARCH_MAKES = 1, /* a value */
    SEARCH_SIZES = 2, /* something of a size */
    SEARCH_TWINS = 3, /* what has the same effect and says the same, by return */
    SEARCH_LISTS = 4,
};

/* A place in a list of operations that are not in the order yet. */
struct search_link {
    uint32_t
        owner; /* of the list: number in search->needs, or the first of its twins; SEARCH_NONE */
    uint32_t next;
    uint32_t previous;
};

/* The needs that a register meets: by its value and by its size; or SEARCH_NONE. */
struct search_held {
    uint32_t value;
    uint32_t size;
};

/* One operation of the key. */
struct search_operation {
    const struct octo_history_operation *history;
    uint64_t power[2]; /* stands for it in the memo's hash of a set */
    uint32_t number;   /* in the caller's history */
    uint32_t call;     /* its moment; SEARCH_NONE: unknown outcome */
    bool taken;        /* unknown outcome: is in the order */
    struct search_link links[SEARCH_LISTS];
    uint32_t twin; /* head of the list that this owns */
};

/* A call or a return of an operation with a known outcome, in real time. A circular list: item 0 is
 * its head. What is in the order is unlinked. */
struct search_moment {
    uint64_t time;
    uint32_t operation;
    uint32_t next;
    uint32_t previous;
    uint32_t other; /* of a call, its return; SEARCH_NONE for a return */
};

/* One decision on the way to here. */
struct search_frame {
    struct octo_history_value before; /* the register */
    uint32_t operation;
    uint32_t moment; /* its call; SEARCH_NONE: unknown outcome */
    struct search_held held;
    uint32_t due; /* a write: search_writes_due */
    bool forced;  /* it only looked: no other choice is better */
    bool early;   /* it was tried before its turn */
};

/* Sets of operations that were tried with a register, and lead nowhere: 128-bit hashes. */
struct search_memo {
    uint64_t (*items)[2]; /* {0, 0} is free */
    uint32_t capacity;    /* a power of two */
    uint32_t count;
};

struct search {
    struct octo_arena *scratch;
    struct search_memo memo;
    struct search_operation *operations; /* known ones, then unknown ones; each by call */
    uint32_t known;
    uint32_t count;
    struct search_moment *moments; /* 2 * known + 1 */
    struct search_frame *frames;   /* count */
    struct search_need *needs;     /* NULL: they are not looked at, and all is tried */
    uint32_t *need_slots;          /* number + 1, by hash; 0: free */
    uint32_t need_count;
    uint32_t slot_count; /* a power of two */
    bool needs_sizes;
    bool merges; /* values that nobody knows are one */
    bool prunes; /* what somebody must still find is not changed */
    uint64_t steps_max;
    uint64_t salt; /* not 0: it roams, and this draws where */
    bool out_of_memory;

    /* Where it is. */
    struct octo_history_value value;
    struct search_held held;
    uint64_t set[2]; /* hash of what is in the order, the key included */
    uint32_t depth;
    uint64_t steps;

    /* The best attempt. */
    uint32_t explained;
    uint32_t blocked; /* operation */
    uint32_t *order;  /* NULL, or its operations, explained of them */
    uint32_t same;    /* that are still those of frames[] */
};

/* search_looks_only: whether an operation with these outcomes changes nothing, wherever it stands.
 * (A write of what the register holds already is not one: it may be needed later, after a different
 * one.) */
bool search_looks_only(const struct octo_history_operation *operation);

/* search_run looks for an order. Unless there is one, explained and blocked tell how far it came.
 */
enum octo_linearizability search_run(struct search *search);

/* search_apply is what operation does to value: true if its outcome is one that it may have had. */
bool search_apply(const struct octo_history_operation *operation, struct octo_history_value *value);

/* ---- What must be found (requirements.c) ------------------------------------------------
 */

/* search_needs_make lists who must find and who can make what. returns: the known operations by
 * their returns. False: no memory. */
bool search_needs_make(struct search *search, const uint32_t *returns);

/* search_needs_of are the needs that a register with this value meets. A value that no operation
 * can tell from others of its size becomes SEARCH_UNKNOWN, and where no size matters, of size 1. */
struct search_held search_needs_of(const struct search *search, struct octo_history_value *value);

/* search_is_first: whether no other operation with the same effect, called before bound, returns
 * earlier. If one does it may as well come first: where the two stand can be exchanged. */
bool search_is_first(const struct search *search, uint32_t operation, uint64_t bound);

/* search_may_change: whether operation may change the register, so that it meets `after`. Not if
 * somebody must still find what it holds, and nobody can make that again in time. */
bool search_may_change(const struct search *search, uint32_t operation, struct search_held after);

/* search_finder_here is an operation, called before bound, that finds what it must and changes
 * nothing; SEARCH_NONE if there is none. */
uint32_t search_finder_here(const struct search *search, uint64_t bound);

/* search_last_chance is an append, called before bound, that the register has the right size for,
 * while nobody else who was called by then can make that size again; SEARCH_NONE if there is none.
 */
uint32_t search_last_chance(const struct search *search, uint64_t bound);

/* search_maker_of is who can make what operation must find: of those called before bound, the one
 * that returns first, for others may still wait. SEARCH_NONE if there is none, or the register
 * meets it already. */
uint32_t search_maker_of(const struct search *search, uint32_t operation, uint64_t bound);

/* search_needs_take takes an operation that comes into the order off its lists.
 * search_needs_give_back puts it back, if it was the last one. */
void search_needs_take(struct search *search, uint32_t operation);
void search_needs_give_back(struct search *search, uint32_t operation);

/* ---- What was in vain (pruning.c) ---------------------------------------------------
 */

/* search_writes_due is how many writes that are not in the order return before `operation`, which
 * is not in it either. */
uint32_t search_writes_due(const struct search *search, uint32_t operation);

/* search_was_in_vain: whether next, which would leave `after`, need not be tried behind the last
 * operation, since it would do the same without that. */
bool search_was_in_vain(const struct search *search, const struct octo_history_operation *next,
                        struct octo_history_value after);

#endif
