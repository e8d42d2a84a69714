/* Helpers for the phrases of a story. Private to the files story_words*.c.
 *
 * The template of a step (story_steps.c) has placeholders: {name} is a field of the step's line,
 * and {Name} is a phrase. A phrase states only what the trace shows, and is empty where the trace
 * does not show it. */
#ifndef OCTO_SIM_VIEW_STORY_WORDS_H
#define OCTO_SIM_VIEW_STORY_WORDS_H

#include "sim/view/story.h"

#include <string.h>

struct writer {
    struct story *story;
    const struct step *step;
    uint32_t line, peers;
    uint8_t node;
    char *text;
};

#define put(out, ...) story_add((out)->text, __VA_ARGS__)

static inline void put_text(struct writer *out, const char *before, struct text text)
{
    put(out, "%s%.*s", before, (int)text.size, text.at);
}

/* "n1, n2 and n3" */
static inline void put_set(struct writer *out, uint32_t set, const char *prefix)
{
    for (uint32_t id = 0; id <= SLOTS; id++) {
        if ((set >> id & 1) == 0)
            continue;
        const uint32_t rest = (set & 0xffffu) >> id >> 1;
        if (id == 0)
            put(out, "clients");
        else
            put(out, "%s%u", prefix, id);
        put(out, "%s", rest == 0 ? "" : (rest & (rest - 1)) == 0 ? " and " : ", ");
    }
}

/* The detail of the step's line, after its first `skip` words. */
static inline struct text detail_of(struct writer *out, uint32_t line, uint32_t skip)
{
    struct text detail = story_read(out->story, line).detail;
    for (uint32_t i = 0; i < skip; i++)
        (void)text_word(&detail);
    return detail;
}

static inline unsigned long long field_of(struct writer *out, uint32_t line, const char *name)
{
    uint64_t value = 0;
    (void)text_number(detail_of(out, line, 0), name, &value);
    return value;
}

static inline unsigned long long field(struct writer *out, const char *name)
{
    return field_of(out, out->line, name);
}

static inline uint32_t last_of(const struct writer *out, enum step_kind kind)
{
    return story_before(out->story, out->line, (struct query){kind, .node = out->node});
}

/* Whether `line` lies in the node's current incarnation. */
static inline bool since_boot(const struct writer *out, uint32_t line)
{
    return line != VIEW_NONE && story_later(line, last_of(out, STEP_BOOT)) == line;
}

static inline double ms_of(const struct writer *out, uint32_t line)
{
    return story_time(out->story, line) / 1000;
}

/* Sessions that the cluster opened have ids from 2^63 on. */
static inline void put_client(struct writer *out, uint32_t line)
{
    const unsigned long long id = field_of(out, line, "client");
    put(out, id >> 63 != 0 ? "session %llu" : "client %llu", id & (UINT64_MAX >> 1));
}

static inline void put_role(struct writer *out)
{
    put(out, " as %s in term %llu", out->step->leads ? "leader" : "follower",
        (unsigned long long)story_read(out->story, out->line).term);
}

struct phrase {
    const char *name; /* NULL ends a list */
    void (*write)(struct writer *out);
};

extern const struct phrase story_raft_phrases[], story_server_phrases[], story_storage_phrases[];

#endif
