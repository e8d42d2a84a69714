/* The trace hash covers everything that happens in a run, and the trace text shows it line by line
 * (docs/traces.md). This is private to sim/. */
#ifndef OCTO_SIM_WORLD_TRACE_H
#define OCTO_SIM_WORLD_TRACE_H

#include "sim/sim.h"

/* ---- The hash (trace_hash.c) ----------------------------------------------------------------- */

/* The first word of a record says what it is. */
#define RECORD_EVENT  (1ull << 56)
#define RECORD_EFFECT (2ull << 56)
#define RECORD_FAULT  (3ull << 56)
#define RECORD_ANSWER (4ull << 56)

/* record_chain adds two words to a hash. It is one-to-one in each argument, so two runs that differ
 * in a single word never have the same hash. */
static inline uint64_t record_chain(uint64_t hash, uint64_t a, uint64_t b)
{
    const uint64_t product = (hash ^ a) * 0x9ddfea08eb382d69ull;
    return (product << 31 | product >> 33) + b;
}

/* record_fault counts a fault at node `a`, or between `a` and `b`, and adds it to hash and text. */
__attribute__((cold)) void record_fault(struct octo_world *world, enum octo_fault fault,
                                        octo_node_id a, octo_node_id b, uint64_t detail);
/* record_answer adds bytes to the hash. */
void record_answer(struct octo_world *world, const uint8_t *answer, uint32_t size);

/* ---- The text (trace_text.c) ----------------------------------------------------------------- */

#define TEXT_LINE_BYTES 512u

/* A line of the trace as data, for a survey (survey.h). Members that do not apply are 0. */
struct trace_event {
    uint64_t number; /* of the world's event */
    octo_time_ns at;
    octo_node_id node;
    uint32_t incarnation; /* of the node */
    const char *kind;     /* a word of docs/traces.md, or "apply" for a command in the log */
    const char *text;     /* the words after the kind, for people */

    /* Of "file" and "disk": such as "write", and its file as in the key of a decision. */
    const char *operation;
    uint64_t file;

    /* Of "apply", of the "answer" to a read, and of the "session" that a node has opened. */
    uint64_t client, sequence, token;
    bool returned; /* The state machine has run the command to its end. */
};

static inline bool trace_is(const struct trace_event *event, const char *kind)
{
    return strcmp(event->kind, kind) == 0;
}

struct text_line {
    char text[TEXT_LINE_BYTES];
    uint32_t size;
    struct trace_event event;
};

extern _Thread_local const struct octo_world *text_watched_world; /* NULL: none has a watcher */

static inline bool text_watched(const struct octo_world *world)
{
    return text_watched_world == world;
}

/* text_request writes a whole line about node `id`, or about the world if that is 0. It does
 * nothing without a watcher. */
__attribute__((format(printf, 4, 5))) void text_request(const struct octo_world *world,
                                                        octo_node_id id, const char *what,
                                                        const char *format, ...);

/* These build a line in pieces, and need a watcher. text_begin writes the fixed columns, and begins
 * line->event. Text that does not fit is cut off. */
void text_begin(const struct octo_world *world, octo_node_id id, const char *what,
                struct text_line *line);
__attribute__((format(printf, 2, 3))) void text_add(struct text_line *line, const char *format,
                                                    ...);
void text_add_disk(struct text_line *line, const struct octo_disk_op *op);
void text_end(const struct octo_world *world, struct text_line *line);

/* text_operation is text_request for `details`, which has a text, an operation and a file. */
void text_operation(const struct octo_world *world, octo_node_id id, const char *what,
                    const struct text_line *details);

/* text_dump writes one line of octo_world_dump, and empties it. */
void text_dump(const struct octo_world *world, const struct octo_watch *watch,
               struct text_line *line);

/* These write the lines for a fault, for the end of faults, and for a step that an assertion
 * interrupted. */
void text_fault(struct octo_world *world, enum octo_fault fault, octo_node_id a, octo_node_id b,
                uint64_t detail);
void text_faults_end(const struct octo_world *world);
void text_interrupted(struct octo_world *world, octo_node_id id);

/* The linker wraps the simulator's own calls, too. The simulator sets this where it may allocate
 * below a callback of a node: in the watcher of a trace, and in the recorder of a plan. */
extern _Thread_local bool octo_wrap_suspended;

#endif
