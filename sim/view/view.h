/* A run to look at: reads its trace (docs/formats.md), works out who sent what to whom and what
 * became of it, and writes that as one HTML page, or for other programs that draw.
 *
 *     view = view_create(); view_line(view, ...) ...; view_page(view, &about, out);
 * view_destroy(view);
 *
 * A layer of its own below sim/: it knows the trace's text and nothing else. It keeps some 60 bytes
 * a line, for VIEW_LINES_MAX lines at most.
 */
#ifndef OCTO_SIM_VIEW_VIEW_H
#define OCTO_SIM_VIEW_VIEW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#define VIEW_LINES_MAX (8u << 20)

struct view;

struct view *view_create(void);       /* NULL: no memory */
void view_destroy(struct view *view); /* NULL is fine */

/* view_line takes one line, without its end. What is no line of a trace is kept as text. False:
 * there is no memory, or there are too many lines; so it is for all lines that follow, and
 * view_page tells it again. */
bool view_line(struct view *view, const char *text, size_t size);

/* view_read takes all lines of a file. False: *why says what is wrong (a constant). */
bool view_read(struct view *view, FILE *in, const char **why) __attribute__((warn_unused_result));

/* An operation of a recorded history (octo-check): a page may show those instead of a run. */
struct view_operation {
    uint64_t client;
    double asked, answered; /* any clock; answered below asked: never */
    bool read;
    uint32_t place; /* in the longest order that explains its answers; UINT32_MAX: in none */
    const char *text;
};

/* view_operation takes one; they come sorted by when they were asked. view_judge says what the
 * history came to: result ("ok", "broken", "undecided"), the property if it is broken, why, and
 * which operation, from 0, cannot be placed (UINT32_MAX: none). False: no memory. */
bool view_operation(struct view *view, const struct view_operation *operation);
bool view_judge(struct view *view, const char *result, const char *property, const char *why,
                uint32_t blocked);

/* What the trace does not say. */
struct view_about {
    const char *title;
    bool whole; /* the page opens with all of the run in sight, not with its last second */
};

/* view_page writes the page, view_perfetto Chrome's trace events, view_shiviz a log for ShiViz.
 * After one of them the view takes no more lines. False: no memory, or out does not take it
 * (errno). */
bool view_page(struct view *view, const struct view_about *about, FILE *out)
    __attribute__((warn_unused_result));
bool view_perfetto(struct view *view, FILE *out) __attribute__((warn_unused_result));
bool view_shiviz(struct view *view, FILE *out) __attribute__((warn_unused_result));

#define VIEW_STORY_LINES 40u

/* view_story writes why the run broke a property: the events that led to the violation, one
 * sentence each, and then the verdict, in at most VIEW_STORY_LINES lines. The page shows the same
 * events. `why` replaces the verdict's text, which a trace may have cut off; NULL keeps it. For a
 * run that broke nothing, view_story writes one line that says so. Afterwards the view takes no
 * more lines. False: no memory, or writing failed (errno). */
bool view_story(struct view *view, const char *why, FILE *out) __attribute__((warn_unused_result));

#endif
