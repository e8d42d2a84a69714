/* A view of a run. It reads the trace (docs/traces.md), reconstructs the messages and their
 * outcomes, and writes the result as one HTML page or in the formats of other viewers.
 *
 * Call view_create, then view_line for each line, then view_page, and finally view_destroy.
 *
 * This is a separate layer below sim/, which depends only on the text of the trace. It keeps about
 * 60 bytes per line, for at most VIEW_LINES_MAX lines. */
#ifndef OCTO_SIM_VIEW_VIEW_H
#define OCTO_SIM_VIEW_VIEW_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#define VIEW_LINES_MAX (8u << 20)

struct view;

struct view *view_create(void);       /* NULL: no memory */
void view_destroy(struct view *view); /* accepts NULL */

/* view_line adds one line, given without its newline. A line that is not part of a trace is kept as
 * text. It returns false if memory is exhausted or there are too many lines. All later calls then
 * fail too, and so does view_page. */
bool view_line(struct view *view, const char *text, size_t size);

/* view_read adds all lines of a file. On failure it returns false, and sets *why to a static
 * message. */
bool view_read(struct view *view, FILE *in, const char **why) __attribute__((warn_unused_result));

/* An operation of a recorded history (octo-check). A page may show a history instead of a run. */
struct view_operation {
    uint64_t client;
    double asked, answered; /* on any clock; answered < asked means no answer */
    bool read;
    /* position in the longest order that explains the answers; UINT32_MAX: not in it */
    uint32_t place;
    const char *text;
};

/* view_operation adds one operation. Operations must be added in the order of `asked`. view_judge
 * sets the history's verdict: the result ("ok", "broken", "undecided"), the property if it is
 * broken, the reason, and the index, from 0, of the operation that cannot be placed (UINT32_MAX:
 * none). Both return false if memory is exhausted. */
bool view_operation(struct view *view, const struct view_operation *operation);
bool view_judge(struct view *view, const char *result, const char *property, const char *why,
                uint32_t blocked);

/* Information that is not in the trace. */
struct view_about {
    const char *title;
    bool whole;             /* the page initially shows the whole run, not just its last second */
    bool despite_citations; /* It does so even if the verdict cites operations. */
};

/* view_page writes the page, view_perfetto Chrome's trace events, and view_shiviz a log for ShiViz.
 * After any of them, the view accepts no more lines. They return false if memory is exhausted or
 * writing fails (see errno). */
bool view_page(struct view *view, const struct view_about *about, FILE *out)
    __attribute__((warn_unused_result));
bool view_perfetto(struct view *view, FILE *out) __attribute__((warn_unused_result));
bool view_shiviz(struct view *view, FILE *out) __attribute__((warn_unused_result));

/* view_save saves what `write` writes, as sim/base/save.h describes. After an error, it returns
 * false and sets errno, which is 0 if `write` has given no reason. */
typedef bool (*view_writer)(struct view *view, const struct view_about *about, FILE *out);
bool view_save(struct view *view, const struct view_about *about, view_writer write,
               const char *path) __attribute__((warn_unused_result));

/* This is the set of the kinds of line that programs print in a run without faults. A zeroed one is
 * empty. view_routine_add takes the node and the text of each `log` event of that run.
 *
 * After view_routine_learn, the view accepts no more lines, and its story leaves such output out.
 * It returns the kinds that made a difference, as hexadecimal words in the view's memory. A trace
 * that has those in a line `routine` gives the same story. */
#define VIEW_ROUTINE_BYTES (1u << 21)
#define VIEW_KINDS_BYTES   448u
struct view_routine {
    uint8_t bits[VIEW_ROUTINE_BYTES];
};
void view_routine_add(struct view_routine *routine, uint32_t node, const char *text);
const char *view_routine_learn(struct view *view, const struct view_routine *routine);

/* After view_losses_are_needed, or a line `needed` in the trace, the story of programs takes it
 * that the failure needs what the power losses have lost. Only then does it call a sync missing. */
void view_losses_are_needed(struct view *view);

/* Without view_is_minimized, or a line `minimized` in the trace, a story warns that the failure may
 * not need all of its faults. */
void view_is_minimized(struct view *view);

#define VIEW_STORY_LINES 40u

/* view_story writes what went wrong, the faults, where to look, and then the events that led to the
 * violation, one sentence each, in at most VIEW_STORY_LINES lines. The stacks of stuck programs
 * follow. The page shows the same. For a
 * run that violated nothing, view_story writes one line that says so. Afterwards the view accepts
 * no more lines. It returns false if memory is exhausted or writing fails (see errno). */
bool view_story(struct view *view, FILE *out) __attribute__((warn_unused_result));

#endif
