/* The story of a run of unmodified programs. Private to sim/view/.
 *
 *     story_programs.c        chooses operations and faults
 *     story_hits.c            chooses the likely causes among the faults, and what they hit
 *     story_own_steps.c       chooses the programs' calls on files and connections
 *     story_delays.c          chooses among the delays of threads
 *     story_clues.c           chooses among the lines that the programs print
 *     story_words_programs.c  writes the sentences
 *     story_words_faults.c    writes those of faults
 *     story_lead.c            says first what went wrong, what it took, and where to look */
#ifndef OCTO_SIM_VIEW_STORY_PROGRAMS_H
#define OCTO_SIM_VIEW_STORY_PROGRAMS_H

#include "sim/base/fault_kinds.h"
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
    PART_FAILED,  /* the call on a file that a fault makes fail; the fault's sentence tells it */
    PART_SOCKET,  /* a call on a connection */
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
    uint32_t calm;   /* the line at which the faults end, or VIEW_NONE */
    uint32_t cited;  /* the author whose output the verdict cites, or 0 */
    /* the first and last lines of the operations that it cites, and the nodes that answered */
    struct span {
        uint32_t first, last;
        uint32_t asked; /* all nodes that got the request, as bits */
        uint32_t client;
        uint8_t node;
        bool moved; /* The client began on another node. */
        bool alone; /* The node answered without hearing from another one. */
    } spans[SPANS_MAX];
    uint32_t span_count;
    /* A node sends nothing between these lines. The first may be VIEW_NONE, the second the end. */
    uint32_t silent_from, silent_to;
    /* The lead tells these lines. Each may be VIEW_NONE. */
    uint32_t fault, hit, warnings[2], panic, last_words;
    uint32_t named_loss;  /* outcomes that harm a file which the failure names, or VIEW_NONE */
    uint32_t cited_error; /* a fault that fails a call during a cited operation, or VIEW_NONE */
    uint32_t test_fails;  /* the line of output that says so, or VIEW_NONE */
    uint32_t
        last_step; /* A client that is stuck makes no later call on a connection; or VIEW_NONE. */
    uint32_t own_step;      /* the most telling call on a file or connection, or VIEW_NONE */
    const char *own_remark; /* why it is so, or "" */
    uint32_t first_error;   /* the first reply with the error of a stuck client, or VIEW_NONE */
    uint32_t cut;           /* where the only node shortens a file as it recovers, or VIEW_NONE */
    uint32_t summary;       /* A test runner prints its summary from this line on; or VIEW_NONE. */
};

/* choice_tell adds a line to the story, unless it is VIEW_NONE or the story is full. */
void choice_tell(struct choice *choice, uint32_t line);

/* choice_is_check says whether a fault belongs to the final check, which every run has.
 * choice_is_fault says whether a line is any other fault, and precedes the failure. */
bool choice_is_check(const struct choice *choice, uint32_t line);
bool choice_is_fault(const struct choice *choice, uint32_t line);

/* line_fault_kind returns the kind of such a line. It is FAULT_KIND_NONE if the line tells only of
 * a fault's end or result, or is a line `fault` of a later release. */
enum fault_kind line_fault_kind(struct parts parts);

/* is_timing_fault says whether a kind mostly changes the timing, so that runs have it by chance. */
bool is_timing_fault(enum fault_kind kind);

/* choice_cites says whether a line falls into an operation that the verdict cites. */
bool choice_cites(const struct choice *choice, uint32_t line);

/* is_void_fault says whether the line of a fault only describes others, or changes nothing. */
bool is_void_fault(struct parts parts);

/* is_clock_step says whether the line of a fault moves a wall clock by minutes or more. */
bool is_clock_step(struct parts parts);

/* author_of returns 1 to 15 for a line of a node, and more for one of a client or an action. */
uint32_t author_of(struct parts parts);

/* suspects_tell adds the faults that are likely causes however long ago they were, and sets
 * `named_loss` and `cited_error`. */
void suspects_tell(struct choice *choice);

/* hits_tell adds what the told faults have hit. outcomes_find returns the line at which the
 * outcomes of a power loss begin, if it has any. The others may return VIEW_NONE: trigger_find
 * gives the event that a fault has waited for, lost_call_find the call of the worst harm among such
 * outcomes, and failed_call_find the call on a file that a fault has made fail. */
void hits_tell(struct choice *choice);
uint32_t outcomes_find(struct story *story, uint32_t fault);
uint32_t trigger_find(const struct choice *choice, uint32_t fault);
uint32_t lost_call_find(const struct choice *choice, uint32_t outcomes);
uint32_t failed_call_find(struct story *story, uint32_t fault);

/* own_steps_tell adds the operations that faults have hit, and the calls that the programs make for
 * those, for the cited ones, and after an error or a restart. */
void own_steps_tell(struct choice *choice);

/* has_run_out says whether that row of view->attempts begins an operation that ends without an
 * outcome at its time limit. */
bool has_run_out(const struct choice *choice, uint32_t row);

/* caller_read writes the system call of a line about a file or a connection, and up to `most` of
 * the functions that make it: "f, called from g, from h". Either is empty if the trace lacks it. */
struct caller {
    char call[WORD_BYTES];
    char functions[SENTENCE_BYTES];
};
struct caller caller_read(struct story *story, uint32_t line, uint32_t most);

/* send_repeated returns the earlier line of an operation that sends the same bytes, or VIEW_NONE.
 */
uint32_t send_repeated(const struct choice *choice, uint32_t line);

/* thread_place_read writes where a stall or a preemption has stopped its thread, with the
 * caller of that function. thread_places_equal ignores the line within the function. */
void thread_place_read(struct story *story, uint32_t line, char text[SENTENCE_BYTES]);
bool thread_places_equal(const char *one, const char *other);

/* needless_delays_forget takes the delays after the point of no return out of `parts`.
 * other_delay_find returns the last told delay before that of `line` that is in other functions, or
 * VIEW_NONE. */
void needless_delays_forget(struct choice *choice);
bool is_told_delay(const struct choice *choice, uint32_t line);
uint32_t other_delay_find(const struct choice *choice, uint32_t line);

/* test_failure_find returns the line of output that says that the verdict's test has failed, or
 * VIEW_NONE. panic_write adds the message of choice->panic, and panic_place_write where it is. */
uint32_t test_failure_find(const struct choice *choice);
void panic_write(const struct choice *choice, char *text);
void panic_place_write(const struct choice *choice, char *text);

/* last_words_tell adds the last output of the cited author, and of a panic its head. clues_tell
 * fills the story with other output, and returns false if memory is exhausted. */
void last_words_tell(struct choice *choice);
bool clues_tell(struct choice *choice);

/* programs_field returns the value of a field of an operation, such as "node=", or nothing.
 * citation_read returns false if a line `cites` gives its operation no role. */
struct text programs_field(struct text detail, const char *name);
bool citation_read(const struct parts *parts, struct citation *citation);

/* line_write writes the sentence of any line, and fault_write that of a fault with its trigger.
 * step_write writes a call on a file or a connection without its surroundings. */
void line_write(const struct choice *choice, uint32_t line, char *text);
void fault_write(const struct choice *choice, uint32_t line, char *text);
void step_write(const struct choice *choice, uint32_t line, char *text);

/* choice_write writes the sentences of the chosen lines, and lead_write the lead. */
void choice_write(const struct choice *choice);
void lead_write(const struct choice *choice);

/* lead_add returns the text of a new line, which is discarded if the lead is full. lead_why_add
 * adds the whole verdict, even if that is longer than a sentence, and lead_faults_add the line
 * "Faults". */
char *lead_add(const struct choice *choice, uint32_t line, const char *label);
void lead_why_add(struct story *story, char *text);
void lead_faults_add(const struct choice *choice);

#endif
