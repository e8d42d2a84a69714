/* What a run has seen of a mistake in the test itself, and the lines of a report that explain it.
 * Nothing here affects a run, its verdict or its trace hash. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_VERDICT_CLUES_H
#define OCTO_SIM_PROGRAMS_VERDICT_CLUES_H

#include "sim/programs/linux/linux.h"
#include "sim/programs/logs/last_error.h"
#include "sim/scenario/programs.h"

#define CLUES_KEPT      48u /* of each kind; a new one replaces the oldest */
#define CLUE_TEXT_BYTES 160u

/* These kinds follow those of the model. */
enum {
    CLUE_EXITS = LINUX_CLUE_KINDS, /* A command has ended. The text is its complaint. */
    CLUE_ANSWERS,                  /* It has answered an operation. */
    CLUE_ANSWERS_ON_ERRORS,        /* It has printed this answer on standard error. */
    CLUE_PRINTS_NO_ANSWER,         /* It has printed this line, which only begins like one. */
    CLUE_KINDS,
};

/* All that have the same kind, computer and text. The other members are those of the latest. */
struct clue {
    uint64_t order; /* 0: the place is free */
    octo_time_ns first_at, at;
    uint32_t count;
    int status; /* of CLUE_EXITS, as wait(2) gives it */
    uint16_t port;
    uint8_t computer, owner;
    uint8_t command; /* the enum programs_text that the computer ran */
    bool is_any, is_loopback;
    char text[CLUE_TEXT_BYTES]; /* printable */
};

/* Most are gathered only until the first success. A zeroed one is empty. */
struct clues {
    uint64_t order;
    uint32_t culprit; /* The run has ended with an exit on this computer, or 0. */
    /* The latest data between a computer and another came from that computer. */
    bool awaits_reply[LINUX_COMPUTERS];
    uint32_t hasty_client; /* It has answered a cited operation with `fail`, without a reply. */
    uint32_t doubts_date;  /* This computer has printed that a date is wrong, or 0. */
    uint32_t hit[OCTO_FAULT_COUNT];      /* the nodes that have had each kind of fault */
    uint32_t delays;                     /* of threads */
    uint32_t timeouts;                   /* operations with a short limit that did not succeed */
    octo_time_ns longest_ns, longest_at; /* the length and the start of the longest fault */
    enum octo_sim_action longest_action;
    octo_node_id longest_node;                  /* or 0 */
    octo_time_ns asked_at[LINUX_COMPUTERS];     /* when `ready` has last tried to connect to each */
    struct last_error errors[LINUX_CLIENT + 1]; /* of each node, since it has started or served */
    struct clue kept[CLUE_KINDS][CLUES_KEPT];
};

/* ---- clues.c ---- */

/* clues_take keeps a clue of the model. clues_line follows a line of a command that gets
 * operations, and clues_exited each exit of a process on a computer. */
void clues_take(struct octo_world *world, const struct linux_clue *told);
void clues_line(struct octo_world *world, uint32_t computer, const char *text, bool errors,
                bool is_answer);
void clues_exited(struct octo_world *world, const struct linux_exit *exit);

/* clues_printed follows every line. */
void clues_printed(struct octo_world *world, uint32_t computer, const char *text);

/* clues_fault follows a fault of the world, whose actor may be no node. clues_length follows one of
 * the injector. */
void clues_length(struct octo_world *world, enum octo_sim_action action, octo_node_id node,
                  octo_time_ns length_ns);
void clues_fault(struct octo_world *world, enum octo_fault kind, uint32_t actor);

/* clues_next returns the latest clue of a kind that is older than `after`, or NULL. `after` may be
 * NULL, and the computer 0 stands for all. */
const struct clue *clues_next(const struct octo_world *world, uint32_t kind, uint32_t computer,
                              const struct clue *after);
#define FOR_CLUES(each, world, kind, computer)                                            \
    for (const struct clue *each = clues_next(world, kind, computer, NULL); each != NULL; \
         each = clues_next(world, kind, computer, each))

/* test_has_started says whether an operation, a check or an assertion has succeeded. */
bool test_has_started(const struct octo_world *world);

/* ---- harms.c ---- */

/* harms_describe says what the faults of a run have hit. The world may have been destroyed. */
void harms_describe(const struct octo_world *world, struct programs_harms *harms);

/* ---- causes.c ---- */

/* These write indented lines for the report of a run that has failed, or nothing. The world may
 * have been destroyed. start_explain says why its test does not start, for which it looks at the
 * scenario's folder and the caller's environment. notes_write doubts what a later failure shows. */
void start_explain(const struct octo_world *world, FILE *out);
void notes_write(const struct octo_world *world, FILE *out);

#endif
