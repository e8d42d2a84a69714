/* EDN, as far as histories need it: one form after the other, each as it stands in the text.
 *
 * White space, commas, comments, discarded forms (#_) and metadata are skipped. A tag (#inst) is
 * part of the form that follows it.
 */
#ifndef OCTO_SIM_HISTORY_EDN_H
#define OCTO_SIM_HISTORY_EDN_H

#include "sim/history/read.h"

#define EDN_DEPTH_MAX 64u
#define EDN_TOO_DEEP  "collections are nested more than 64 deep"

enum edn_form {
    EDN_END = 0, /* of the text, or a closing bracket stands here */
    EDN_ATOM = 1,
    EDN_STRING = 2, /* with its quotes */
    EDN_LIST = 3,   /* [] or () */
    EDN_MAP = 4,
    EDN_SET = 5,
    EDN_BROKEN = 6, /* `at` is where */
    EDN_TAG = 7,    /* only from edn_peek_tag */
};

struct edn {
    const char *text;
    uint32_t at;
    uint32_t end;
    bool too_deep; /* EDN_BROKEN was returned because of EDN_DEPTH_MAX */
};

/* edn_peek moves to the next form, past its tags, and returns its kind. edn_next reads the next
 * form whole, with its tags. edn_enter enters the list, map or set that edn_peek found, and returns
 * its closing bracket. edn_leave moves past that bracket, and returns false if it is not next. */
enum edn_form edn_peek(struct edn *edn);
enum edn_form edn_next(struct edn *edn, struct history_slice *form);
char edn_enter(struct edn *edn);
bool edn_leave(struct edn *edn, char closing);

/* edn_peek_tag is edn_peek, but it stops at a tag. edn_take_tag then reads that tag. */
enum edn_form edn_peek_tag(struct edn *edn);
struct history_slice edn_take_tag(struct edn *edn);

/* edn_pair: whether a form is a list of exactly two, and which. */
bool edn_pair(const char *text, struct history_slice form, struct history_slice pair[2]);

#endif
