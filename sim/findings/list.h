/* The list of defects that --findings keeps, and all decisions about it. This is pure, apart from
 * its heap. Private to sim/findings/.
 *
 *     failing run ──► explained? ──yes──► counted for that defect
 *                         │no
 *                      waiting ──► examined ──► minimized
 *
 * All failures that wait with one symptom share an entry. Examining the mildest of them finds the
 * classes of fault that it needs, and the entry becomes that defect, or joins an earlier one. */
#ifndef OCTO_SIM_FINDINGS_LIST_H
#define OCTO_SIM_FINDINGS_LIST_H

#include "sim/min/cause.h"
#include "sim/plan/avoidance.h"

#define DEFECT_FOLDER_BYTES 64u
#define DEFECT_NOTE_BYTES   1024u
#define DEFECT_RULES_MAX    64u /* Only defects with a lower number have a rule. */

/* What a seed leaves out. Bit n of `rules` stands for the rule of the defect with that number. */
struct steering {
    fault_set classes;
    uint64_t rules;
};

struct failure {
    uint64_t seed;
    struct steering steering;
    char signature[OCTO_SIGNATURE_BYTES], why[OCTO_WHY_BYTES];
    struct cause run;
    /* The rest is not stored. */
    bool is_old;     /* An earlier command has found it, perhaps with other programs. */
    bool from_plan;  /* Its seed no longer fails, so the plan of its entry stands for it. */
    bool is_refused; /* The minimizer could not take it. */
    bool is_taken;   /* It is the subject of its entry's task. */
};

enum defect_stage { DEFECT_WAITING, DEFECT_EXAMINED, DEFECT_MINIMIZED };
extern const char *const defect_stages[]; /* their names in state.txt and JSON */
enum defect_status { DEFECT_OPEN, DEFECT_FIXED, DEFECT_UNDECIDED };

struct defect {
    uint64_t number; /* from 1 */
    char folder[DEFECT_FOLDER_BYTES];
    uint64_t stage, status; /* enum defect_stage; enum defect_status */
    struct cause cause;     /* While it waits, this has only the symptom. */
    char signature[OCTO_SIGNATURE_BYTES];
    uint64_t seed, runs;
    uint64_t unkept; /* of those runs: they were only counted, because the minimizer has given up */
    uint64_t failed, tries; /* the rate of its plan; 0 tries: none */
    uint64_t strays;  /* It has failed to explain or prevent so many runs that were its own. */
    uint64_t retries; /* Other runs have been minimized so often, for a better rate. */
    uint64_t has_plan, has_story;     /* The story and the diagram are those of the plan. */
    char note[DEFECT_NOTE_BYTES];     /* the grounds of its status, or an obstacle; or "" */
    char settings[DEFECT_NOTE_BYTES]; /* the headers of its plan that a bug report needs */
    char *story;                      /* The list owns it. Each line ends with a newline. */
    /* The rest is not stored. */
    uint64_t turns;        /* This command has begun to shrink its plan so often. */
    bool is_known;         /* --known lists it, */
    bool is_avoided;       /* perhaps by a line `avoid`. */
    bool is_unlisted;      /* It has a run of this command, which --known did not list. */
    bool is_foreign;       /* It is only such a line, and has no folder. */
    bool is_busy;          /* A worker has a task for it. */
    bool is_spent;         /* This command does not minimize it any further. */
    bool has_slipped;      /* Shrinking its plan has led to another cause. */
    bool is_unrecorded;    /* Recording it has failed. */
    bool is_news;          /* It has changed since it was last shown. */
    struct avoidance rule; /* if that is narrower than leaving out a class; otherwise zeroed */
    struct failure spare;  /* the mildest run that it has explained, if `has_spare` */
    bool has_spare;
    fault_set shared; /* by all those runs */
    char *told_plan;  /* that of the story, once a shorter one has replaced it; the list owns it */
};

/* A zeroed one is empty. A pointer to a defect is valid until that is removed. */
struct defect_list {
    char scenario[OCTO_SIGNATURE_BYTES]; /* tells this test from others */
    uint64_t first_seed, next_seed;      /* These have been searched, */
    uint64_t mixed;                      /* so many first ones in another order (order.c). */
    uint64_t runs, undecided;            /* of all commands */
    struct defect **defects;             /* by number */
    size_t count;
    struct failure *waiting;
    size_t waiting_count;
    /* This is not stored. It counts the runs that left nothing out and had each class. */
    uint64_t runs_with[FAULT_CLASS_COUNT];
};

/* ---- list.c ---------------------------------------------------------------------------------- */

/* list_add inserts a zeroed defect. If `number` is 0, it takes the lowest that is free. It and
 * list_wait end the process if memory is exhausted. */
struct defect *list_add(struct defect_list *list, uint64_t number);
/* list_open adds an entry that waits, with a folder's name for its symptom. list_last_free returns
 * a high number that is free, for a defect that is never shown. */
struct defect *list_open(struct defect_list *list, const char *symptom);
uint64_t list_last_free(const struct defect_list *list);
struct defect *list_find(const struct defect_list *list, uint64_t number); /* or NULL */
void list_remove(struct defect_list *list, struct defect *defect);
void list_free(struct defect_list *list);

/* list_dismiss removes a defect, and the failures that wait with it. */
void list_dismiss(struct defect_list *list, struct defect *defect);

/* list_wait appends a failure to those that wait, and list_unwait removes one. */
void list_wait(struct defect_list *list, const struct failure *failure);
void list_unwait(struct defect_list *list, struct failure *failure);

/* list_take counts a failure for the defect that explains it, or lets it wait. list_settle does the
 * same for those that wait, and follows each change of a cause. Both may add entries. */
void list_take(struct defect_list *list, const struct failure *failure);
void list_settle(struct defect_list *list);

/* For an entry that waits, list_mildest returns the failure to examine, or NULL. With `any`, that
 * may be one that the minimizer has refused. list_shared returns the classes that all its failures
 * have. */
struct failure *list_mildest(const struct defect_list *list, const struct defect *entry, bool any);
fault_set list_shared(const struct defect_list *list, const struct defect *entry);

/* list_twin returns another defect with this cause, an open one if possible, or NULL. list_absorb
 * adds to that the runs of a duplicate, which had the cause. */
struct defect *list_twin(const struct defect_list *list, const struct defect *defect,
                         const struct cause *cause);
void list_absorb(struct defect *twin, const struct cause *cause, uint64_t runs);

/* list_next returns the defect that gains most from the minimizer, or NULL. Its stage says how:
 * a minimized one wants its spare run tried. */
struct defect *list_next(const struct defect_list *list);

/* list_steer returns what a seed leaves out, so that the open defects do not hide others.
 * list_left_out puts that into words for one defect, or returns NULL if there is nothing.
 * list_omission looks the rules of a steering up. */
struct steering list_steer(const struct defect_list *list, uint64_t seed);
const char *list_left_out(const struct defect_list *list, const struct defect *defect,
                          char text[CAUSE_TEXT_BYTES]);
void list_omission(const struct defect_list *list, struct steering steering, struct omission *out);

/* ---- state.c --------------------------------------------------------------------------------- */

#define STATE_HEAD        "octo-findings "
#define STATE_ERROR_BYTES 160u

/* state_read fills an empty list from the text of state_write, which it changes. False: `error`
 * says which line is wrong. Call list_free in either case. */
void state_write(const struct defect_list *list, FILE *out);
bool state_read(struct defect_list *list, char *text, char error[STATE_ERROR_BYTES]) OCTO_MUST_USE;

#endif
