/* What the runs of a farm have found out about their inputs. Runs take place in many processes, any
 * of which may be killed, so the log is in shared memory and has no lock. Private to sim/. */
#ifndef OCTO_SIM_RESULTS_INPUT_LOG_H
#define OCTO_SIM_RESULTS_INPUT_LOG_H

#include <stdint.h>

#define INPUT_LOG_FACTS_MAX 250000u

/* Databases store these numbers. */
enum input_aspect {
    INPUT_NAME = 1, /* whether it exists, its type, whether it is executable, and a link's target */
    INPUT_CONTENTS, /* the bytes of a file; in release 0.5.0 also the names in a directory */
    INPUT_LISTING,  /* the names in a directory, which has the digest 1 if it can be listed */
    INPUT_ENTRY,    /* only in databases: one name of a listing */
    INPUT_STATUS,   /* only in plans: INPUT_NAME, and the size */
    INPUT_NAMES,    /* only in plans: INPUT_LISTING with generated files, and without `outputs` */
    INPUT_TIME,     /* only in plans: the time of modification, as far as programs see it */
};

/* In `inputs` of struct programs_cache, one of these precedes the key of a file of the host that is
 * no program or library. */
enum input_use { INPUT_LOOKED_UP = '?', INPUT_OPENED = '=', INPUT_LISTED = '*' };

/* Each text has a slash before, between and after its names, or is a single slash. */
struct input_listing {
    char *names;
    char *outputs; /* what Octo has written or is writing; NULL in the log */
};

struct input_fact {
    const struct programs *programs; /* the scenario */
    enum input_aspect aspect;
    const char *key;               /* the path at which programs see it */
    uint64_t digest;               /* 0: it is missing or unreadable */
    struct input_listing *listing; /* for INPUT_LISTING; otherwise NULL */
};

/* input_log_open starts a log for this process and its later forks. False: there is no memory. */
bool input_log_open(void);
void input_log_close(void);
bool input_log_is_open(void);

/* These need an open log. A `version` is cheaper to get than the digest, and changes whenever that
 * does. input_log_has ignores the digest. input_log_add copies a fact, unless the log has it. */
bool input_log_has(const struct input_fact *fact, uint64_t version);
void input_log_add(const struct input_fact *fact, uint64_t version);

/* input_log_take visits the facts that have been added since its last call, some perhaps twice. It
 * returns false once a fact did not fit. */
typedef void input_fact_visitor(void *context, const struct input_fact *fact);
bool input_log_take(input_fact_visitor *visit, void *context);

#endif
