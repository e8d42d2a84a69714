/* The model of a Redis connection. This is private to oracle/.
 *
 *     connection.c   the checks that every command passes, transactions and WATCH
 *     commands.c     the other commands that a server answers by itself
 *     reports.c      the replies that do not depend on the connection
 */
#ifndef OCTO_ORACLE_OUTCOME_CONNECTION_H
#define OCTO_ORACLE_OUTCOME_CONNECTION_H

#include "oracle/outcome/state.h"

#define LENGTH(array) ((uint32_t)(sizeof(array) / sizeof *(array)))
#define LINE_BYTES    120u  /* The model knows only local commands that are shorter. */
#define REPORT_BYTES  1024u /* The pattern of a report is shorter. */

struct step {
    struct octo_redis_model *model;
    struct octo_redis_setup *setup;
    struct octo_redis_due *due;
    const struct octo_kv_argument *words;
    uint32_t count;
    bool queued;           /* EXEC runs the command. */
    char line[LINE_BYTES]; /* step_line_make writes the words here, in lower case. */
};

enum {
    OPEN = 1u << 0,     /* It needs no authentication. */
    AT_ONCE = 1u << 1,  /* A transaction does not queue it, */
    NO_MULTI = 1u << 2, /* or refuses it. */
    KEYS = 1u << 3,     /* Only the key-value store has it. */
};

struct rule {
    const char *name;
    int8_t arity; /* This is as Redis counts it. */
    uint8_t flags;
    void (*run)(struct step *step); /* This is NULL if a subcommand must follow. */
};

static inline struct octo_kv_argument word_of(const char *text)
{
    return (struct octo_kv_argument){(const uint8_t *)text, (uint32_t)strlen(text)};
}

static inline bool step_is(const struct step *step, const char *pattern)
{
    return outcome_text_matches(pattern, step->line, 3);
}

static inline void buffer_append(struct octo_buffer *buffer, const void *bytes, size_t size)
{
    octo_assert(size <= buffer->capacity - buffer->size);
    memcpy(buffer->bytes + buffer->size, bytes, size);
    buffer->size += (uint32_t)size;
}

void step_line_make(struct step *step);

/* step_rule_in returns the rule of the subcommand if there is one, else that of the command, or one
 * without a name. A command precedes its subcommands. step_rule searches the table of commands.c.
 */
struct rule step_rule_in(const struct step *step, const struct rule *rules, uint32_t count);
struct rule step_rule(const struct step *step);

/* step_reply_with adds a pattern. Each `$` takes the next of the words, or matches any word if that
 * has no bytes. Each `@` takes the next of the numbers, which are digits. step_reply takes the
 * command's last word, and NULL for a reply that is not known. step_refuse also spoils a
 * transaction. */
void step_reply_with(struct step *step, const char *pattern, const struct octo_kv_argument *words,
                     const uint32_t *numbers);
void step_reply(struct step *step, const char *pattern);
void step_refuse(struct step *step, const char *pattern, struct octo_kv_argument word);

/* step_reset is the part of RESET that does not concern transactions. */
void step_reset(struct step *step);

/* step_report adds the reply to a command that does not depend on the connection. */
void step_report(struct step *step);

#endif
