/* A verdict is data. A check reports a violation with one printf format, in which the macros below
 * say what each argument is:
 *
 *     oracle_break(oracles, OCTO_PROPERTY_DURABLE_ACK, SAY_NODE " has lost entry " SAY_ENTRY,
 *                  node->id, index);
 *
 * The macros expand to tags, which survive formatting, so a report may be assembled from pieces.
 * verdict_set turns a report into the sentence, the subject and the signature. It reads only the
 * tags, so rewording a check changes no story.
 */
#ifndef OCTO_ORACLE_VERDICT_VERDICT_H
#define OCTO_ORACLE_VERDICT_VERDICT_H

#include "oracle/oracle.h"

#include <inttypes.h>

#define VERDICT_REPORT_BYTES    (3 * OCTO_WHY_BYTES) /* of a report, with its tags */
#define VERDICT_SIGNATURE_BYTES 192u

/* ---- Reports --------------------------------------------------------------------------------- */

/* These conversions add their argument to the subject. */
#define SAY_NODE      "\037nn%u"
#define SAY_ENTRY     "\037i%" PRIu64
#define SAY_EVENT     "\037e%" PRIu64
#define SAY_CLIENT    "\037c%" PRIu64
#define SAY_SEQUENCE  "\037s%" PRIu64 /* of the client's command */
#define SAY_OPERATION "\037o%u"
#define SAY_REQUEST   "\037r%u" /* between nodes */
#define SAY_FILE      "\037f%s" /* a path without spaces, followed by a space or by nothing */

/* These print nothing. They say what the check is about, beyond what its property implies. */
#define ABOUT_ELECTION "\037A"
#define ABOUT_DISK     "\037B"
#define ABOUT_STATE    "\037C" /* the contents of the state machine */
#define ABOUT_READ     "\037D"
#define ABOUT_SNAPSHOT "\037E"
#define ABOUT_STALL    "\037F" /* something did not happen, so that no event is at fault */
#define ABOUT_RESTORE  "\037G" /* the subject's first node was restored in its first event */
#define ABOUT_APPLY    "\037H" /* the state machine failed while it applied an entry, */
#define ABOUT_QUERY    "\037I" /* or in a query, */
#define ABOUT_ANSWER   "\037J" /* or its answer to a query is wrong */
#define ABOUT_TRACE    "\037K" /* only a traced run fails */
#define ABOUT_PLAN     "\037L" /* the run misses a coverage probe of its plan */

/* These are their names in a trace, in the same order. */
#define VERDICT_TOPICS                                                                     \
    "election", "disk", "state", "read", "snapshot", "stall", "restore", "apply", "query", \
        "answer", "trace", "plan"

/* Plain text goes into the sentence and the signature. A signature ends at the first ';', and has
 * '#' for each word with a digit. These macros send a part of a format elsewhere:
 *
 *                  sentence   signature
 *     SAY_DATA     yes        '#'         keys, values, commands and results
 *     SAY_NOTE     yes                    explanations, and what varies between runs of one bug
 *     SAY_SIGNATURE           yes         a cause that the sentence quotes whole
 */
#define SAY_DATA(format)      SAY_SIGNATURE("#") SAY_NOTE(format)
#define SAY_NOTE(format)      "\0371" format "\037)"
#define SAY_SIGNATURE(format) "\0372" format "\037)"

/* This puts new words into the sentence, while the signature keeps those that users have stored.
 * Neither part may contain a conversion. */
#define SAY_REWORDED(words, released) SAY_NOTE(words) SAY_SIGNATURE(released)

/* This is a name such as G2-item, whose first word keeps its digits in a signature. */
#define SAY_NAME(format) SAY_SIGNATURE("\177") format

/* This prints nothing. It ends the signature. */
#define SAY_SIGNATURE_ENDS SAY_SIGNATURE(";")

/* This stands for a secret in a program's text. A signature has '#' for it, as for most tokens. */
#define VERDICT_SECRET "[secret]"

/* ---- Findings -------------------------------------------------------------------------------- */

#define VERDICT_LIST_MAX   4u
#define VERDICT_FILE_BYTES 32u

/* Lists are in the order of the report, and end at their first 0. */
struct verdict_subject {
    uint64_t client;
    uint32_t sequence, request;
    uint32_t entries[VERDICT_LIST_MAX], events[VERDICT_LIST_MAX];
    uint32_t operations[VERDICT_LIST_MAX]; /* Each is a number plus 1. */
    uint8_t nodes[VERDICT_LIST_MAX];
    uint32_t topics;               /* Bit n is topic n of VERDICT_TOPICS. */
    char file[VERDICT_FILE_BYTES]; /* the end of a longer path; empty if the report names none */
};

struct verdict_finding {
    struct verdict_subject subject;
    /* This names the property, the check and the cause. It is empty if nothing was violated. */
    char signature[VERDICT_SIGNATURE_BYTES];
};

/* verdict_set makes a violation of a report, in place of any earlier one. It leaves verdict->event
 * alone. With `unquoted`, quotes, backslashes and control characters are replaced. */
void verdict_set(struct octo_verdict *verdict, enum octo_property property, const char *report,
                 bool unquoted);

/* verdict_extend puts text around the report of a violation. Both parts are reports too. */
void verdict_extend(struct octo_verdict *verdict, enum octo_property property, const char *before,
                    const char *after);

/* verdict_rename gives a violation another sentence, and a signature that is taken as it is. */
void verdict_rename(struct octo_verdict *verdict, const char *signature, const char *why);

/* verdict_describe appends " {description}" to the signature of a violation, unless `description`
 * is empty. That has no digits and no semicolon. If it is too long, a hash stands for its end, and
 * if not even that fits, the signature stays as it is. What precedes the braces never changes, so
 * sim_signature_bare can restore it. */
void verdict_describe(struct octo_verdict *verdict, const char *description);

/* verdict_undecided records that a check could not finish. */
void verdict_undecided(struct octo_verdict *verdict, const char *why);

/* If the simulator itself has failed, the run says nothing about the code under test. It is then
 * undecided, and its reason begins with these words. Farms' databases store them.
 * verdict_is_internal_error is false if a property was violated too, because that comes first. */
#define VERDICT_INTERNAL_ERROR "internal error of the simulator"
bool verdict_is_internal_error(const struct octo_verdict *verdict);

/* verdict_finding returns the data of a verdict. If that was not made by verdict_set, it has no
 * subject, and its sentence counts as plain text. */
struct verdict_finding verdict_finding(const struct octo_verdict *verdict);

/* verdict_text_clean makes a user's text safe for a terminal. It puts spaces in place of the
 * control characters but tab and newline: C0, DEL, and C1 both in UTF-8 and as single bytes. It
 * puts '?' in place of each other byte that is not UTF-8. */
void verdict_text_clean(char *text);

/* verdict_is_about says whether a subject has a topic, which is one of the ABOUT_ macros. */
static inline bool verdict_is_about(const struct verdict_subject *subject, const char *topic)
{
    return (subject->topics >> (topic[1] - 'A') & 1) != 0;
}

/* verdict_subject_text writes fields such as "nodes=n1+n2 entries=7 about=disk" (docs/traces.md).
 */
void verdict_subject_text(const struct verdict_subject *subject, char text[OCTO_WHY_BYTES]);

/* ---- Why there is no leader ------------------------------------------------------------------ */

/* These are the latest virtual times of each thing, or 0. */
struct verdict_elections {
    octo_time_ns campaigned, granted, refused, elected;
};

/* verdict_elections_fail returns the way in which elections have failed after the time `since`. */
const char *verdict_elections_fail(const struct verdict_elections *elections, octo_time_ns since);

#endif
