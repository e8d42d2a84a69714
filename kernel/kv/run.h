/* Executes Redis's commands. Private to kernel/kv/.
 *
 * Each call is a function of a struct kv_run. It consumes its arguments, whose number has been
 * checked against the table of calls, and writes one reply. */
#ifndef OCTO_KERNEL_KV_RUN_H
#define OCTO_KERNEL_KV_RUN_H

#include "kernel/kv_calls.h"
#include "kernel/kv/reply.h"
#include "kernel/kv/state.h"

/* The first FLUSHDB of a transaction sets the entries aside, because it may have to be undone. */
struct kv_flush {
    bool pending;
    uint32_t cells; /* Those entries take this many cells. */
    struct kv_store before;
};

struct kv_run {
    struct octo_allocator *allocator;
    struct kv_store *store;
    octo_time_ns time; /* ns since 1970; 0: the host has no clock */
    const struct octo_kv_call_info *info;
    struct octo_kv_calls calls; /* the arguments that are left */
    struct octo_buffer *out;
    uint32_t reply_at; /* where the reply begins */
    uint32_t keys;     /* number of keys that the calls have visited */
    uint32_t version;  /* the state machine's version in force */
    struct kv_flush flush;
};

/* Errors that several calls share, in Redis's wording. */
#define KV_NOT_A_NUMBER   "ERR value is not an integer or out of range"
#define KV_KEY_TOO_LONG   "ERR key is longer than 4096 bytes"
#define KV_VALUE_TOO_LONG "ERR string exceeds maximum allowed size (proto-max-bulk-len)"

/* The outcome of a call. */
enum kv_outcome {
    KV_DONE = 0,      /* there is a reply */
    KV_REFUSED = 1,   /* the reply is an error; nothing was changed */
    KV_NO_SPACE = 2,  /* the reply does not fit; nothing was changed */
    KV_NO_MEMORY = 3, /* the data does not fit; nothing was changed */
    KV_CHANGED = 4,   /* A watched key has changed, so the transaction must have no effect. */
};

/* octo_kv_run runs a command that consists of calls, whose bytes begin with OCTO_KV_CALLS, and
 * writes its result. It uses the context's time. Calls that write are allowed only if `writes` is
 * true. It returns the number of keys visited. */
uint32_t octo_kv_run(const struct octo_machine_context *context, const uint8_t *command,
                     uint32_t size, bool writes, struct octo_buffer *result);

/* ---- For calls ------------------------------------------------------------------------------- */

/* octo_kv_refuse replaces any partial reply with an error. A '%' in `text` stands for the call's
 * name, or for `detail`. */
enum kv_outcome octo_kv_refuse(struct kv_run *run, const char *text);
enum kv_outcome octo_kv_refuse_name(struct kv_run *run, const char *text);
enum kv_outcome octo_kv_refuse_with(struct kv_run *run, const char *text,
                                    struct octo_kv_argument detail);

/* octo_kv_run_key consumes the next argument as a key. octo_kv_run_number consumes it as a number,
 * and returns false if it is not one. octo_kv_word_is compares an argument with a lower-case
 * word. */
struct kv_key octo_kv_run_key(struct kv_run *run);
bool octo_kv_run_number(struct kv_run *run, int64_t *value);
bool octo_kv_word_is(struct octo_kv_argument argument, const char *word);

/* octo_kv_run_find is octo_kv_store_find. octo_kv_run_write is octo_kv_store_write, but refuses
 * keys and values that are too long. If it returns KV_DONE, it has written no reply. */
kv_at octo_kv_run_find(const struct kv_run *run, const struct kv_key *key);
enum kv_outcome octo_kv_run_write(struct kv_run *run, const struct kv_key *key, uint32_t keep,
                                  struct octo_kv_argument value, uint64_t when);

/* Replies. octo_kv_answer_value replies with an entry's value, or with null if `at` is 0. */
enum kv_outcome octo_kv_answer_integer(struct kv_run *run, int64_t value);
enum kv_outcome octo_kv_answer_ok(struct kv_run *run);
enum kv_outcome octo_kv_answer_value(struct kv_run *run, kv_at at);

/* A time to live as a client gives it: a number of seconds or milliseconds, from now or since
 * 1970. */
struct kv_lifetime {
    int64_t number;
    bool seconds;
    bool absolute;
};

/* octo_kv_lifetime_end computes when the lifetime ends, in ms since 1970. *when may be in the past,
 * and is 0 for any time before 1970. It returns KV_REFUSED if the time is out of range or there is
 * no clock. With `positive`, it also refuses a number that is not positive. */
enum kv_outcome octo_kv_lifetime_end(struct kv_run *run, const struct kv_lifetime *lifetime,
                                     bool positive, uint64_t *when);

/* octo_kv_expiry_set changes the expiry time of an entry, and removes it if that time has come. */
enum kv_outcome octo_kv_expiry_set(struct kv_run *run, const struct kv_key *key, kv_at at,
                                   uint64_t when);

/* ---- The calls ------------------------------------------------------------------------------- */

enum kv_outcome octo_kv_get(struct kv_run *run);      /* GET */
enum kv_outcome octo_kv_set(struct kv_run *run);      /* SET */
enum kv_outcome octo_kv_setnx(struct kv_run *run);    /* SETNX */
enum kv_outcome octo_kv_setex(struct kv_run *run);    /* SETEX, PSETEX */
enum kv_outcome octo_kv_getset(struct kv_run *run);   /* GETSET */
enum kv_outcome octo_kv_getdel(struct kv_run *run);   /* GETDEL */
enum kv_outcome octo_kv_mget(struct kv_run *run);     /* MGET */
enum kv_outcome octo_kv_mset(struct kv_run *run);     /* MSET, MSETNX */
enum kv_outcome octo_kv_del(struct kv_run *run);      /* DEL, UNLINK */
enum kv_outcome octo_kv_delifeq(struct kv_run *run);  /* DELIFEQ */
enum kv_outcome octo_kv_exists(struct kv_run *run);   /* EXISTS */
enum kv_outcome octo_kv_strlen(struct kv_run *run);   /* STRLEN */
enum kv_outcome octo_kv_append(struct kv_run *run);   /* APPEND */
enum kv_outcome octo_kv_increase(struct kv_run *run); /* INCR, DECR, INCRBY, DECRBY */
enum kv_outcome octo_kv_dbsize(struct kv_run *run);   /* DBSIZE */
enum kv_outcome octo_kv_scan(struct kv_run *run);     /* SCAN */
enum kv_outcome octo_kv_expire(struct kv_run *run);   /* [P]EXPIRE, [P]EXPIREAT */
enum kv_outcome octo_kv_ttl(struct kv_run *run);      /* [P]TTL, [P]EXPIRETIME */
enum kv_outcome octo_kv_persist(struct kv_run *run);  /* PERSIST */
enum kv_outcome octo_kv_type(struct kv_run *run);     /* TYPE */
enum kv_outcome octo_kv_getex(struct kv_run *run);    /* GETEX */
enum kv_outcome octo_kv_delex(struct kv_run *run);    /* DELEX */
enum kv_outcome octo_kv_watch(struct kv_run *run);    /* WATCH */
enum kv_outcome octo_kv_flushdb(struct kv_run *run);  /* FLUSHDB */

/* octo_kv_flush_settle completes or undoes the FLUSHDB of a transaction, if it had one. It must
 * precede octo_kv_store_settle. */
void octo_kv_flush_settle(struct kv_run *run, bool undo);

#endif
