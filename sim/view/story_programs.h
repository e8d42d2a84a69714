/* The story of a run of unmodified programs. Private to sim/view/.
 *
 *     story_programs.c        chooses operations and faults, and the events that those hit
 *     story_clues.c           chooses among the lines that the programs print
 *     story_words_programs.c  writes the sentences */
#ifndef OCTO_SIM_VIEW_STORY_PROGRAMS_H
#define OCTO_SIM_VIEW_STORY_PROGRAMS_H

#include "sim/view/story.h"

#define HIT_US 30000.0 /* A fault has hit an event if it follows so soon. */

/* What a line of the trace is to the story. */
enum part {
    PART_NONE = 0,
    PART_FAULT,       /* of a node, a link or a disk; also what an operator does */
    PART_SMALL_FAULT, /* of a message or a clock */
    PART_EVENT,       /* a restart, an exit, a new leader, the outcome of a power loss */
    PART_STALL,
    PART_PREEMPTION,
    PART_TRIGGER, /* names the event that the next fault was aimed at */
    PART_OUTPUT,
    PART_FILE,      /* a call that changes or syncs a file, or fails */
    PART_FILE_NAME, /* one that renames, deletes or truncates it */
};

#define SPANS_MAX 16u

struct choice {
    struct story *story;
    uint8_t *parts;  /* enum part of each line */
    bool *told;      /* for each line */
    uint32_t left;   /* sentences */
    uint32_t focus;  /* the line that shows the failure */
    uint32_t serves; /* the line at which the cluster begins to serve, or 0 */
    uint32_t cited;  /* the author whose output the verdict cites, or 0 */
    /* the first and last lines of the operations that it cites, and the nodes that answered */
    struct span {
        uint32_t first, last;
        uint32_t asked; /* all nodes that got the request, as bits */
        uint8_t node;
        bool moved; /* The client began on another node. */
        bool alone; /* The node answered without hearing from another one. */
    } spans[SPANS_MAX];
    uint32_t span_count;
    /* A node sends nothing between these lines. The first may be VIEW_NONE, the second the end. */
    uint32_t silent_from, silent_to;
    /* The lead tells these lines. Each may be VIEW_NONE. */
    uint32_t fault, hit, warnings[2], panic, last_words;
};

/* choice_tell adds a line to the story, unless it is VIEW_NONE or the story is full. */
void choice_tell(struct choice *choice, uint32_t line);

/* is_clock_step says whether the line of a fault moves a wall clock by minutes or more. */
bool is_clock_step(struct parts parts);

/* author_of returns 1 to 15 for a line of a node, and more for one of a client or an action. */
uint32_t author_of(struct parts parts);

/* last_words_tell adds the last output of the cited author, and of a panic its head. clues_tell
 * fills the story with other output, and returns false if memory is exhausted. */
void last_words_tell(struct choice *choice);
bool clues_tell(struct choice *choice);

/* programs_field returns the value of a field of an operation, such as "node=", or nothing.
 * citation_read returns false if a line `cites` gives its operation no role. */
struct text programs_field(struct text detail, const char *name);
bool citation_read(const struct parts *parts, struct citation *citation);

/* choice_write writes the sentences of the chosen lines, and the lead. */
void choice_write(const struct choice *choice);

#endif
