/* A list of defects, and which failure belongs to which. This is pure, apart from its heap. Private
 * to sim/.
 *
 *     failing run ──► explained? ──yes──► counted for that defect ──► a sample is examined
 *                         │no
 *                      waiting ──► examined ──► minimized
 *
 * All failures that wait with one symptom share an entry. Examining the mildest of them finds the
 * classes of fault that it needs, and the entry joins an open defect with that cause. Otherwise the
 * same pass minimizes it, and the entry becomes that defect. */
#ifndef OCTO_SIM_DEFECTS_LIST_H
#define OCTO_SIM_DEFECTS_LIST_H

#include "sim/defects/cause.h"
#include "sim/defects/evidence.h"
#include "sim/defects/life.h"
#include "sim/plan/avoidance.h"
#include "sim/scenario/shard.h"

#include <stdio.h>

constexpr uint32_t DEFECT_FOLDER_BYTES = 256;
constexpr uint32_t DEFECT_NOTE_BYTES = 1024;
constexpr uint32_t DEFECT_RESUME_BYTES = 256;
constexpr uint32_t DEFECT_WHY_BYTES = 512;
constexpr uint32_t DEFECT_RULES_MAX = 64;   /* Only defects with a lower number have a rule. */
constexpr uint32_t DEFECT_AIMED_SEEDS = 64; /* See `through`. */

/* What a seed leaves out. Bit n of `rules` stands for the rule of the defect with that number. */
struct steering {
    fault_set classes;
    uint64_t rules;
    bool is_brief; /* These two are as in struct omission. */
    uint64_t step;
};

struct failure {
    uint64_t seed;
    struct steering steering;
    uint64_t plan; /* Unless this is 0, the run is that of the saved plan with this digest. */
    char signature[OCTO_SIGNATURE_BYTES], why[OCTO_WHY_BYTES];
    struct cause run;
    bool is_inherited; /* The baseline has it too. */
    /* The rest is not stored. */
    bool is_old;     /* An earlier command has found it, perhaps with other programs. */
    bool from_entry; /* Its seed no longer fails, so the plan of its entry stands for it. */
    bool is_refused; /* The minimizer could not take it. */
    bool is_taken;   /* It is the subject of its entry's task. */
};

enum defect_stage : uint8_t { DEFECT_WAITING, DEFECT_EXAMINED, DEFECT_MINIMIZED };
extern const char *const defect_stages[]; /* their names in state.txt and JSON */

/* What the verifier has found with one version of the programs. A later command goes on from here
 * if its replay of the plan gives the same digest. */
struct proof {
    uint64_t programs; /* a digest of all that the latest replay has depended on; 0: none */
    enum proof_answer : uint8_t { PROOF_NONE, PROOF_FAILS, PROOF_CANNOT_TELL, PROOF_FIXED } answer;
    char resume[DEFECT_RESUME_BYTES]; /* the verifier's own record of how far it has come */
    uint64_t aimed;                   /* So many aimed seeds have had a verdict. */
    char warnings[DEFECT_NOTE_BYTES];
};

/* A member is "" if it is not known. */
struct sighting {
    char date[sizeof "2027-01-31"]; /* in UTC */
    char commit[64 + 1];            /* Git's full hash */
};

enum defect_mark : uint8_t { MARK_NONE, MARK_KNOWN, MARK_FIXED, MARK_OPEN, MARK_DUPLICATE };
extern const char *const defect_marks[]; /* their names in state.txt and JSON, up to NULL */

/* What the user has said of a defect, with --mark. */
struct triage {
    enum defect_mark mark;
    uint64_t original; /* the number of the defect that a duplicate repeats */
    uint64_t revision; /* It grows with each change, so a merge keeps the latest. */
    char why[DEFECT_WHY_BYTES];
};

/* What a defect was when its list was copied from a baseline. It is zeroed for a new one. */
struct origin {
    uint64_t id, runs, programs;
    enum defect_state state;
    bool is_tried; /* Since then, its plan has been replayed, or a run has shown it. */
};

/* What one command knows about its work on a defect. */
struct defect_work {
    bool is_busy;                   /* A worker has a task for it. */
    bool is_replayed;               /* This command has run its plan. */
    bool fails_anew;                /* That run had a symptom that is not old. */
    bool is_spent;                  /* It is not minimized any further. */
    bool is_cut_off;                /* A task of the minimizer has reached its limit. */
    bool is_owed;                   /* The status hangs on a task for which no time is left. */
    bool is_unrecorded;             /* Recording it has failed. */
    bool is_unlisted;               /* It has a run that --known did not list. */
    uint64_t turns;                 /* Shrinking its plan has begun so often. */
    uint64_t plain_runs;            /* of its runs: they have left nothing out */
    uint64_t doubts;                /* So many harsher runs were examined, and were its own. */
    uint64_t aiming, aimed_in_vain; /* aimed seeds that are running; that had no verdict */
    struct failure spare, sample;   /* of the runs that it explains: the mildest; one to examine */
    bool has_spare, has_sample;
    fault_set shared; /* by all those runs */
};

struct defect {
    uint64_t number; /* from 1 */
    uint64_t id;     /* It is the same in each copy of the list, and never 0. */
    char folder[DEFECT_FOLDER_BYTES];
    enum defect_stage stage;
    enum defect_state state;
    struct cause cause; /* While it waits, this has only the symptom. */
    char signature[OCTO_SIGNATURE_BYTES];
    uint64_t seed, runs;
    uint64_t unkept; /* of those runs: they were only counted, because the minimizer has given up */
    uint64_t failed, tries;   /* the rate of its plan; 0 tries: none */
    uint64_t strays;          /* It has failed to explain or prevent so many runs of its own. */
    uint64_t retries;         /* Other runs have been minimized so often, for a better rate. */
    uint64_t samples;         /* So many of the runs that it explains have been examined. */
    uint64_t cut_off_ns;      /* Its latest task of the minimizer was cut off after so long. */
    bool has_plan, has_story; /* The story and the diagram are those of the plan. */
    bool is_begun; /* It waits, and its plan is what a pass has made of the run of `seed`. */
    bool
        lacks_extras; /* Its plan has yet to get the values of `vary` and the point of no return. */
    bool has_passed;  /* Its plan is a regression test now, so nothing replaces it. */
    bool is_former;   /* It is from a list of version 1, and has not been replayed. */
    bool has_stopped; /* Its plan has just stopped failing, and others have yet to be replayed. */
    /* Its plan may have reached it only through the defect with this number, which the same change
     * has fixed. So it also has to survive DEFECT_AIMED_SEEDS seeds that aim at it. Or 0. */
    uint64_t through;
    struct proof proof;
    struct triage triage;
    struct sighting first_seen, last_seen;
    struct origin origin;
    /* It is open, and was neither open nor known in the baseline, or else before the latest search
     * or merge. */
    bool is_new;
    bool is_listed;                   /* --known lists it. */
    char note[DEFECT_NOTE_BYTES];     /* the grounds of its state, or an obstacle; or "" */
    char settings[DEFECT_NOTE_BYTES]; /* the headers of its plan that a bug report needs */
    char *story;                      /* The list owns it. Each line ends with a newline. */
    /* The rest is not stored. */
    bool is_known;         /* It is listed, or its mark excuses it. */
    bool is_foreign;       /* It is only a line `avoid` there, and has no folder. */
    bool is_news;          /* It has changed since it was last shown. */
    struct avoidance rule; /* if that is narrower than leaving out a class; otherwise zeroed */
    struct defect_work work;
};

/* A zeroed one is empty. A pointer to a defect is valid until that is removed. */
struct defect_list {
    char scenario[OCTO_SIGNATURE_BYTES]; /* tells this test from others */
    uint64_t first_seed, next_seed;      /* These have been searched, */
    uint64_t mixed;                      /* so many first ones in another order. */
    uint64_t runs, undecided;            /* of all commands */
    struct defect **defects;             /* by number */
    size_t count;
    struct failure *waiting;
    size_t waiting_count;
    uint64_t seed_end;     /* No seed from this one on has run. */
    struct keys dismissed; /* the defects and failures that a merge must not bring back */
    struct keys merged;    /* the lists that the latest merges have taken */
    /* A list that has begun as a copy of another is a *fork*. */
    struct fork {
        bool exists;
        uint64_t baseline;        /* its digest; 0: the list has forked from its own past */
        uint64_t runs, undecided; /* at that time */
        bool has_failed;          /* Its latest search has a failure without an entry, */
        bool is_unmet;            /* or has not met a requirement on all its runs. */
        struct keys inherited;    /* its defects and failures */
    } fork;
    struct shard shard; /* Its `count` is 0 if the list has all seeds. */
    struct evidence evidence;
    /* The rest is about this command, and is not stored. */
    struct defect_list *baseline; /* to which "new" refers, or NULL; the list owns it */
    bool only_new;
    struct sighting today;
    uint64_t runs_with[FAULT_CLASS_COUNT]; /* the runs that left nothing out and had each class */
    uint32_t tests_left_out;               /* the most failed tests that one run did not name */
    bool has_other_failure;                /* A plan has failed in a new way, which has no entry. */
};

/* Only such a defect explains runs, and is left out by seeds. */
static inline bool defect_is_understood(const struct defect *defect)
{
    return defect->stage != DEFECT_WAITING && defect->state == DEFECT_OPEN;
}

/* Its runs keep coming with other faults than those of its plan; see cause_explains. */
static inline bool defect_is_wide(const struct defect *defect)
{
    return defect->strays >= 2;
}

/* All failures of such an entry have been explained. */
static inline bool defect_is_empty(const struct defect *entry)
{
    return entry->stage == DEFECT_WAITING && entry->state == DEFECT_OPEN &&
           entry->runs == entry->unkept;
}

enum defect_status defect_status(const struct defect *defect);
bool defect_awaits_replay(const struct defect *defect);
bool defect_owes_seeds(const struct defect *defect);
void defect_folder_name(struct defect *defect); /* by its number and its symptom */
uint64_t failure_id(const struct failure *failure);

/* failure_is_begun says whether the plan of an entry is what a pass has left of this failure. */
bool failure_is_begun(const struct defect *entry, const struct failure *failure);

/* list_add inserts a zeroed defect. If `number` is 0, it takes the lowest that is free. It and
 * list_wait end the process if memory is exhausted. */
struct defect *list_add(struct defect_list *list, uint64_t number);
/* list_open adds an entry that waits, with a folder's name for its symptom. list_last_free returns
 * a high number that is free, for a defect that is never shown. */
struct defect *list_open(struct defect_list *list, const char *symptom);
uint64_t list_last_free(const struct defect_list *list);
struct defect *list_find(const struct defect_list *list, uint64_t number); /* or NULL */
size_t list_count(const struct defect_list *list, enum defect_status status);
void list_remove(struct defect_list *list, struct defect *defect);
void list_entries_clear(struct defect_list *list); /* with the failures that wait */
void list_free(struct defect_list *list);

/* list_place returns the index of the first defect with at least this number. list_entry returns
 * the entry that waits with a symptom, or NULL. */
size_t list_place(const struct defect_list *list, uint64_t number);
struct defect *list_entry(const struct defect_list *list, const char *symptom);

/* list_identify gives a defect an id that no other has, and that follows from `digest` if it can.
 * list_ids_add adds those of all defects and failures to a set. */
void list_identify(const struct defect_list *list, struct defect *defect, uint64_t digest);
void list_ids_add(const struct defect_list *list, struct keys *ids);

/* list_see notes that a run has shown a defect today. */
void list_see(const struct defect_list *list, struct defect *defect);

/* list_baseline_set hands over a list on the heap. */
void list_baseline_set(struct defect_list *list, struct defect_list *baseline);

/* list_begin starts a command on a list that has been read. */
void list_begin(struct defect_list *list);

/* list_dismiss removes a defect, and the failures that wait with it. Those may have stood against
 * the fix of another defect, which is therefore verified again. */
void list_dismiss(struct defect_list *list, struct defect *defect);

/* list_wait appends a failure to those that wait, and list_unwait removes one. */
void list_wait(struct defect_list *list, const struct failure *failure);
void list_unwait(struct defect_list *list, struct failure *failure);

/* list_take counts a failure for the defect that explains it, or lets it wait. list_settle does the
 * same for those that wait, and decides which verified defects are fixed. Both may add entries. */
void list_take(struct defect_list *list, const struct failure *failure);
void list_settle(struct defect_list *list);

/* list_fixes_review takes back each fix that the defects and failures of a merge put in doubt. */
void list_fixes_review(struct defect_list *list);

/* list_suspect returns the open defect that seems to explain a failure, or NULL. The failure still
 * waits if its faults are harsher, or if it is *contested*: it may also have the cause of a defect
 * whose plan passes. */
struct defect *list_suspect(const struct defect_list *list, const struct failure *failure);
bool list_is_contested(const struct defect_list *list, const struct failure *failure);

/* For an entry that waits, list_mildest returns the failure to examine, or NULL. With `any`, that
 * may be one that the minimizer has refused. list_shared returns the classes that all its failures
 * have. */
struct failure *list_mildest(const struct defect_list *list, const struct defect *entry, bool any);
fault_set list_shared(const struct defect_list *list, const struct defect *entry);

/* list_twin returns another open defect with this cause, or NULL. */
struct defect *list_twin(const struct defect_list *list, const struct defect *defect,
                         const struct cause *cause);

/* ---- gate.c ---------------------------------------------------------------------------------- */

/* defect_gate says what a defect means for the command's exit status: 0, 4 or 1. list_gate counts
 * those with one meaning. */
enum gate { GATE_PASSES, GATE_UNVERIFIED, GATE_FAILS };
enum gate defect_gate(const struct defect_list *list, const struct defect *defect);
size_t list_gate(const struct defect_list *list, enum gate gate);

/* These say whether the baseline has the defect, or one with the symptom, as open or known. */
bool defect_is_old(const struct defect_list *list, const struct defect *defect);
bool symptom_is_old(const struct defect_list *list, const char *symptom);

/* gate_ignores says whether --only-new passes whatever the defect's status is. */
bool gate_ignores(const struct defect_list *list, const struct defect *defect);

/* gate_hangs_on says whether minimizing the entry decides if --only-new fails. */
bool gate_hangs_on(const struct defect_list *list, const struct defect *defect);

/* list_shares says whether another shard verifies and minimizes a defect, and list_shares_failure
 * whether one examines a failure. list_leaves says whether this command leaves a plan as it is. */
bool list_shares(const struct defect_list *list, const struct defect *defect);
bool list_shares_failure(const struct defect_list *list, const struct failure *failure);
bool list_leaves(const struct defect_list *list, const struct defect *defect);

#endif
