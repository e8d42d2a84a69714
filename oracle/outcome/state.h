/* This is the state of the property `outcome`. It is private to oracle/. */
#ifndef OCTO_ORACLE_OUTCOME_STATE_H
#define OCTO_ORACLE_OUTCOME_STATE_H

#include "oracle/oracle_state.h"
#include "oracle/outcome/outcome.h"

#define OUTCOME_NONE UINT32_MAX

/* Each command is also a struct oracle_operation with the same number. */
struct outcome_command {
    struct octo_outcome_command sent; /* The oracles own the bytes. */
    uint32_t next, previous;          /* These are its neighbours on the connection, or NONE. */
    uint32_t queries_before;          /* This many queries had run when it was sent. */
    octo_index least_index;           /* A read must see the entries up to this one. */
    enum { ROUTE_NONE = 0, ROUTE_QUERY, ROUTE_LOG } route; /* Its latest request went this way. */
    bool forgotten;
};

struct outcome_connection {
    uint32_t current;      /* The latest request began with this command. */
    uint32_t last;         /* This is the latest command. */
    octo_index read_index; /* The latest read without a log entry saw this state. */
    /* The final check of the order keeps the highest numbers so far here, plus 1. */
    uint32_t passed, passed_in_log;
};

/* A request is what a server sends under one session and sequence number. */
struct outcome_request {
    octo_client_id session; /* This is 0 in a free slot. */
    uint64_t sequence;
    uint64_t hash;  /* This is the hash of its bytes. */
    uint32_t first; /* This is the number of its first command. */
    bool frees;
};

/* This is what a node's state machine has answered to one read-only command. */
struct outcome_query {
    uint64_t command_hash, result_hash;
    struct octo_read_state state;
    uint32_t capacity; /* The result buffer had this size. */
    octo_node_id node;
};

#define OUTCOME_WATCHED_MAX 4u

struct oracle_outcomes {
    bool redis;
    struct octo_kv_argument watched[OUTCOME_WATCHED_MAX]; /* Clients watch these keys. */
    uint32_t watched_count;
    struct oracle_table commands, connections, queries;
    uint32_t connection_count, query_count;
    struct outcome_request *requests; /* This is a hash table with open addressing. */
    uint32_t request_count, request_capacity;
};

static inline struct outcome_command *outcome_command_at(const struct octo_oracles *oracles,
                                                         uint32_t number)
{
    return oracle_table_at(&oracles->outcomes->commands, number);
}

static inline struct outcome_connection *outcome_connection_at(const struct octo_oracles *oracles,
                                                               uint32_t number)
{
    return oracle_table_at(&oracles->outcomes->connections, number - 1);
}

/* outcome_is_transaction requires a valid command of kernel/kv_calls.h. */
static inline bool outcome_is_transaction(const uint8_t *command)
{
    return (command[1] & OCTO_KV_CALLS_ALL) != 0;
}

/* outcome_request_find returns the request, or the free slot for it. */
struct outcome_request *outcome_request_find(const struct oracle_outcomes *outcomes,
                                             octo_client_id session, uint64_t sequence);

/* outcome_broken records a violation. The verdict names the command and continues with the text. */
void outcome_broken(struct octo_oracles *oracles, enum octo_property property, uint32_t number,
                    const char *format, ...) __attribute__((cold, format(printf, 4, 5)));

/* outcome_read_explain finds the query that has produced the result of a read. */
void outcome_read_explain(struct octo_oracles *oracles, uint32_t number, const uint8_t *result,
                          uint32_t size);

/* outcome_text_matches compares a text with a pattern of octo_reply_matches. */
bool outcome_text_matches(const char *pattern, const char *text, uint32_t protocol);

/* ---- For the replay of the committed log (verdict.c) ----------------------------------------- */

/* outcome_entry_command returns the first command of a log entry, or NONE if no server has sent
 * such a request. */
uint32_t outcome_entry_command(const struct octo_oracles *oracles,
                               const struct oracle_committed *entry);

/* This iterates over the commands that an entry has executed. It overwrites the entry's result. */
struct outcome_executed {
    uint32_t number;           /* This is the current command. */
    struct octo_buffer result; /* This is its result, as if it had been executed alone. */
    uint32_t next, left;
    uint8_t *at, *end;
    bool splits; /* The result holds the replies of pipelined Redis commands. */
};
struct outcome_executed outcome_executed_begin(const struct octo_oracles *oracles, uint32_t first,
                                               const struct octo_buffer *result);
bool outcome_executed_next(const struct octo_oracles *oracles, struct outcome_executed *executed);

/* This follows the watched keys through the replay (watch.c). A moment is twice the index of an
 * entry, plus 1 once its command has been applied. */
struct outcome_watches {
    struct outcome_watched {
        uint64_t seen;    /* This is a hash of the key's value and expiry time. */
        uint64_t changed; /* It certainly changed at this moment. */
        uint64_t touched; /* At this moment, something may have ended its watch. */
    } keys[OUTCOME_WATCHED_MAX];
};

/* outcome_watch_sent notes the keys of a command if it is WATCH. outcome_watch_matches compares a
 * transaction that follows WATCH with the bytes of a request. */
void outcome_watch_sent(struct oracle_outcomes *outcomes, const struct octo_outcome_command *sent);
bool outcome_watch_matches(const struct octo_outcome_command *sent, const uint8_t *bytes,
                           uint32_t size);

/* outcome_watches_observe looks at the state. outcome_watches_executed judges a command that the
 * entry at `index` has executed; `effects` is as in struct outcome_replayed. */
void outcome_watches_observe(const struct octo_oracles *oracles, struct outcome_watches *watches,
                             const struct octo_machine_context *context, uint64_t moment);
void outcome_watches_executed(struct octo_oracles *oracles, struct outcome_watches *watches,
                              const struct outcome_executed *executed, const octo_index *effects,
                              octo_index index);

/* This is what the replay has found. */
struct outcome_replayed {
    const octo_index *effects; /* Each command took effect at this index, or nowhere (0). */
    const uint32_t *order;     /* The commands took effect, or read the state, in this order. */
    uint32_t count;
    uint32_t different; /* This command was told a result that its entry does not give, or NONE. */
};
void outcome_judge(struct octo_oracles *oracles, const struct outcome_replayed *replayed);

#endif
