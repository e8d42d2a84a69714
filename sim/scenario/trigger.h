/* What programs do, as events, and the patterns that wait for them (docs/programs/triggers.md).
 * Private to sim/.
 *
 *     trigger = ("when" | "before" | [TIME] "after") pattern
 *     pattern = subject verb [text] ["for the" ORDINAL "time"] | "the cluster serves"
 *     subject = "any node" | ["any"] ROLE | HOST | "the leader" | "a follower"
 *
 * Each word is a keyword only at its place, so a role may have any of them as its name. */
#ifndef OCTO_SIM_SCENARIO_TRIGGER_H
#define OCTO_SIM_SCENARIO_TRIGGER_H

#include "sim/sim.h"

#define TRIGGER_TEXT_BYTES 128u
#define TRIGGER_COUNT_MAX  1000000u

/* The table lists (name, verb, what follows the verb). */
/* clang-format off */
#define EVENT_KINDS(E) \
    E(LINE, "prints", PHRASE) E(CREATE, "creates", PATH) E(RENAME, "renames", PATH) \
    E(DELETE, "deletes", PATH) E(SYNC, "syncs", PATH) E(CONNECTION, "accepts", NOTHING) \
    E(START, "starts", NOTHING) E(EXIT, "exits", NOTHING) E(OPERATION, "answers", NOTHING) \
    E(ACTION, "gets", NAME) E(LEADER, "leads", NOTHING) E(PROBE, "reaches", NAME) \
    E(ROT, "rots", NOTHING) E(WRITE, "writes", PATH) E(EXTEND, "extends", PATH) \
    E(SHRINK, "shrinks", PATH) E(SERVING, "serves", NOTHING)
/* clang-format on */

enum event_kind {
    EVENT_NONE = 0,
#define EVENT_ENUM(name, verb, object) EVENT_##name,
    EVENT_KINDS(EVENT_ENUM)
#undef EVENT_ENUM
        EVENT_KIND_COUNT,
};

/* The texts are valid only while the event is told. */
struct node_event {
    enum event_kind kind;
    octo_node_id node;
    bool before;        /* The file operation is about to be made. */
    const char *text;   /* a line, an absolute path, or a name up to its first blank; or NULL */
    const char *target; /* the new path of a rename, or NULL */
    octo_node_id peer;  /* This node has connected, */
    uint16_t port;      /* to this port. */
    const char *masked; /* the line as plans quote it (masks.h); NULL: it is the same */
};

struct trigger {
    enum event_kind kind; /* NONE: there is no trigger */
    bool before;
    uint32_t nodes; /* Bit n is node n. */
    uint32_t rank;  /* 0, OCTO_SIM_LEADER or OCTO_SIM_FOLLOWER */
    uint32_t count; /* It fires once, at this match, from 1. */
    octo_time_ns delay_ns;
    char text[TRIGGER_TEXT_BYTES];
};

/* trigger_begins says whether a sentence begins with a trigger. trigger_parse reads that, for the
 * options of a scenario of programs, and moves *text behind it. It returns NULL, or a static text
 * that says what it expected at *text. */
bool trigger_begins(const char *text);
const char *trigger_parse(const struct octo_sim_options *options, const char **text,
                          struct trigger *trigger);

/* trigger_matches ignores the count. `rank` is that of the event's node now. */
bool trigger_matches(const struct trigger *trigger, const struct node_event *event, uint32_t rank);

/* trigger_fires counts a match in *matches, and says whether the trigger fires at it. */
bool trigger_fires(const struct trigger *trigger, const struct node_event *event, uint32_t rank,
                   uint32_t *matches);
/* trigger_path_matches says whether a shell pattern matches a path, or the part after one of its
 * slashes. The path may be NULL. */
bool trigger_path_matches(const char *pattern, const char *path);

/* trigger_write is the reverse of trigger_parse, but writes "any node" for a role of several. */
void trigger_write(const struct trigger *trigger, char *text, size_t size);

/* event_describe writes a pattern that matches the event, such as "n2 renames 'state.tmp'". Of a
 * line it keeps the longest phrase without digits. */
void event_describe(const struct node_event *event, char text[TRIGGER_TEXT_BYTES]);

#endif
