/* The story of a failed run: the chain of events that led to the violation. Private to sim/view/.
 *
 *     story_steps.c    classifies each line of the trace as a step, and finds steps
 *     story_verdict.c  reads the nodes, entries and events of the verdict's subject
 *     story_roots.c    chooses the steps at which the search starts
 *     story_causes.c   follows each step back to its causes, the nearest first
 *     story_facts.c    derives what no single line says, such as whether a write was synced
 *     story_words*.c   turn a step into a sentence
 *     story_engine.c   does all of that for a run of a user's engine
 *     story_rounds.c   folds the rounds that such a run repeats
 *     story_files.c    has the words for that engine's files
 *     story_programs.h does it for unmodified programs
 *     story_lead*.c    say first what went wrong, what it took, and where to look
 *     story.c          runs these in order and prints the result
 *
 * Everything is derived from the text of the trace. A step is identified by its line number.
 */
#ifndef OCTO_SIM_VIEW_STORY_H
#define OCTO_SIM_VIEW_STORY_H

#include "common/text/text.h"
#include "sim/view/model.h"

/* ---- Steps ----------------------------------------------------------------------------------- */

#define SLOTS 15u /* ids above this belong to members that replaced others (kernel/base.h) */

enum step_kind {
    STEP_NONE = 0,
    /* Messages. Each has one step where it is sent, and one for each arrival. */
    STEP_PRE_VOTE_REQUEST,
    STEP_PRE_VOTE,
    STEP_VOTE_REQUEST,
    STEP_VOTE,
    STEP_ENTRIES, /* an append request; a heartbeat has first > last */
    STEP_ACK,
    STEP_REJECT,
    STEP_CHUNK,
    STEP_CHUNK_ACK,
    STEP_CONFIRM_REQUEST,
    STEP_CONFIRMATION, /* of leadership, for a read: a round, a lease or a read index */
    STEP_MESSAGE,      /* any other */
    /* Consensus */
    STEP_LEADER,
    STEP_RESIGN,
    STEP_TERM,
    STEP_VOTE_SAVED,
    STEP_VOTE_COUNTED,
    STEP_HANDOVER,
    STEP_APPEND,
    STEP_TRUNCATE,
    STEP_DURABLE,
    STEP_COMMIT,
    STEP_APPLY,
    STEP_MEMBERS_REQUEST,
    STEP_MEMBERS,
    STEP_LIMITS,
    /* Storage */
    STEP_BOOT,
    STEP_READY,
    STEP_HALT,
    STEP_RECOVERY,
    STEP_NO_SPACE,
    STEP_SNAPSHOT_BEGUN,
    STEP_SNAPSHOT_SAVED,
    STEP_SNAPSHOT_FAILED,
    STEP_SNAPSHOT_INSTALLED,
    STEP_SEGMENT,
    STEP_COMPACT,
    STEP_DISK_READ,
    STEP_DISK_WRITE,
    STEP_DISK_NAME, /* create, rename or unlink */
    STEP_DISK_SYNC,
    STEP_DISK_DIRSYNC,
    STEP_DISK_FAILED,
    /* Clients, and requests between nodes */
    STEP_REQUEST,
    STEP_REPLY,
    STEP_READ,
    STEP_READ_REPLY,
    STEP_ANSWER,
    STEP_RPC,
    STEP_TIMER,
    /* Servers */
    STEP_OPERATION, /* a client sends one or learns its outcome; `first` is its number plus 1 */
    STEP_CLIENT_IO, /* bytes from or to a client, a call of the library, or its outcome */
    STEP_ADMIN_IO,
    STEP_PEER_CLOSED,
    STEP_LOG,
    STEP_OPERATOR,
    /* Injected faults */
    STEP_CRASH,
    STEP_FAULT,
    STEP_DISK_FAULT,
    STEP_MESSAGE_FAULT,
    STEP_CLOCK,
    STEP_DRIFT,
    STEP_PARTITION,
    STEP_CALM,
    STEP_KINDS,
};

enum step_file {
    FILE_OTHER = 0,
    FILE_IDENTITY,
    FILE_VOTE,
    FILE_MAIN,
    FILE_RECOVERY,
    FILE_SNAPSHOT
};

struct step {
    /* The entries that the step is about. For a disk operation: the kind and number of its file.
     * For a client's step: both are the client. For a request between nodes: both are its number.
     */
    uint64_t first, last;
    uint64_t term;
    /* The line at which a disk operation or a sent message ended (for a lost message, its own),
     * the operation of a client's step or of an applied entry, or the number of a snapshot.
     * VIEW_NONE if there is none. */
    uint32_t link;
    uint8_t kind, form; /* `form` is a row of the table in story_steps.c */
    uint8_t peer;       /* the other node, or 0 */
    uint8_t outcome;    /* of a message: enum fate. Of a reply: its status, in status_words */
    bool received;      /* a message arrives */
    bool leads;         /* the node is the leader after this event */
    bool described;     /* the line ends with text from the state machine */
};

/* Which steps to find. A member that is 0 matches everything, except for `kind` and `received`. */
struct query {
    enum step_kind kind;
    uint8_t node, peer;
    bool received;
    uint64_t index; /* lies in first .. last */
    uint64_t term;
};

/* ---- The verdict ----------------------------------------------------------------------------- */

enum topic {
    TOPIC_ELECTION = 1u << 0,
    TOPIC_DISK = 1u << 1,
    TOPIC_STATE = 1u << 2,   /* the contents of the state machine, or the result of a command */
    TOPIC_MACHINE = 1u << 3, /* a user's state machine failed a check of its own */
    TOPIC_READ = 1u << 4,
    TOPIC_TIME = 1u << 5,
    TOPIC_MEMBERS = 1u << 6,
    TOPIC_SNAPSHOT = 1u << 7,
    TOPIC_STALL = 1u << 8,    /* something failed to happen, so no single event is at fault */
    TOPIC_CLIENTS = 1u << 9,  /* what a server told its clients */
    TOPIC_ADMIN = 1u << 10,   /* what a server told its operator */
    TOPIC_RESTORE = 1u << 11, /* the first node was restored from a snapshot in the first event */
};

#define NAMED_MAX 4u

struct named {
    uint64_t items[NAMED_MAX];
    uint32_t count;
};

struct subject {
    struct text property; /* this and `why` point into view->verdict */
    const char *why;
    uint32_t topics;
    uint32_t nodes; /* bit n stands for node n */
    uint8_t node;   /* the first of them, or 0 if the trace does not say */
    struct named entries, events;
    struct named
        operations; /* These are the numbers of the servers' clients' operations, plus 1. */
    uint64_t client, command, request; /* 0 if the verdict names none */
    enum step_kind call; /* the kind of step in which a state machine failed, or STEP_NONE */
    bool eventless;      /* something failed to happen, so the last event is not at fault */
    bool at_event;       /* the verdict is about the last event */
};

/* ---- The story ------------------------------------------------------------------------------- */

#define DISTANCE_MAX     5u /* causes that are further from the violation are not followed */
#define LEAD_MAX         8u
#define STORY_HEAD_LINES 4u /* the lead of the kernel or an engine, and a note */
#define CAUSES_MAX       1024u
#define SENTENCE_BYTES   400u
#define STALL_US         1000000.0 /* minimum length of the final part of a stall that is examined */
#define REPEATS_MIN      3u        /* in a stall, this many equal steps are reported as one */

struct cause {
    uint32_t line;
    uint64_t index; /* the entry that led the search here, or 0 */
    uint8_t distance;
    bool told; /* false: the search passes through this step without reporting it */
    bool followed;
};

struct sentence {
    uint32_t line;
    char text[SENTENCE_BYTES];
};

/* An operation that shows an anomaly in the history of programs. */
#define CITATIONS_MAX 12u
struct citation {
    uint32_t operation;
    uint32_t transaction, to;  /* its number and that of the next one in a cycle, from 1, or 0 */
    bool is_wrong, is_witness; /* Neither is set if the trace does not say. */
    char edge[8];              /* "" outside a cycle */
    char text[SENTENCE_BYTES]; /* its role, or the reason for the edge */
};

struct story {
    struct view *view;
    struct subject subject;
    uint32_t end; /* the number of lines before the verdict */

    struct step *steps; /* one for each line */
    uint32_t *order;    /* lines, sorted by kind and then by number */
    uint32_t starts[STEP_KINDS + 1];
    bool slots_reused; /* members have been replaced, so a slot is not a node's number */
    char *block;       /* the unpacked block of the line that was read last */
    uint32_t block_number, block_bytes;
    uint32_t read_line, read_at; /* that line, and where it begins in the block */

    struct cause causes[CAUSES_MAX];
    uint32_t cause_count;
    uint32_t waits_since; /* the first request of the client that waits in a stall, or 0 */

    /* The result */
    struct sentence lead[LEAD_MAX]; /* what went wrong, what it took, and where to look */
    uint32_t lead_count;
    struct text overflow; /* the part of the verdict for which lead[0] has no space */
    const char *states;   /* the "; n1 ..." that ends the verdict of a stall, or NULL */
    struct sentence sentences[VIEW_STORY_LINES];
    uint32_t count;
    bool incomplete;                /* there were more causes than lines */
    uint32_t faults, untold_faults; /* in a run of programs */
    uint32_t operation;             /* the client operation at fault, or VIEW_NONE */
    struct citation citations[CITATIONS_MAX];
    uint32_t citation_count;
};

/* story_create builds the story of a view that has ended. The story has no sentences if the run
 * violated no property. It returns NULL if memory is exhausted. The view must outlive the story. */
struct story *story_create(struct view *view);
void story_destroy(struct story *story);

static inline uint8_t story_node(const struct story *story, uint32_t line)
{
    return view_line_at(story->view, line)->node;
}

static inline double story_time(const struct story *story, uint32_t line)
{
    return view_line_at(story->view, line)->time;
}

static inline bool story_about(const struct story *story, uint32_t topics)
{
    return (story->subject.topics & topics) != 0;
}

static inline bool step_is_message(const struct step *step)
{
    return step->kind >= STEP_PRE_VOTE_REQUEST && step->kind <= STEP_MESSAGE;
}

/* ---- story_steps.c --------------------------------------------------------------------------- */

bool story_index(struct story *story); /* false: no memory */

/* story_read returns the parts of a line. They are valid until the next call. */
struct parts story_read(struct story *story, uint32_t line);

/* story_template returns the sentence of a step, with the placeholders of story_words.c. */
const char *story_template(const struct step *step);

/* story_before finds the last match before `line`. story_after finds the first match after `line`
 * and before `end`. Both return VIEW_NONE if there is none, or if `line` is VIEW_NONE. */
uint32_t story_before(const struct story *story, uint32_t line, struct query query);
uint32_t story_after(const struct story *story, uint32_t line, uint32_t end, struct query query);

/* story_alike tells whether one step repeats another. story_repeats counts the steps up to `line`
 * that are like it, and sets *since to the first of them. */
bool story_alike(const struct story *story, uint32_t one, uint32_t other);
uint32_t story_repeats(const struct story *story, uint32_t line, uint32_t *since);

/* ---- story_facts.c --------------------------------------------------------------------------- */

/* The later of two lines, either of which may be VIEW_NONE. */
uint32_t story_later(uint32_t one, uint32_t other);

/* The line of the event that had `line` as an effect, or VIEW_NONE. */
uint32_t story_trigger(const struct story *story, uint32_t line);

/* The step in which a leader created the entry that `node` holds at `index` before `line`. */
uint32_t story_origin(const struct story *story, uint8_t node, uint64_t index, uint32_t line);

/* The last step before `line` that moved the end of the node's log. */
uint32_t story_log_end(const struct story *story, uint8_t node, uint32_t line);

/* The step that saved or installed the snapshot which a node read while it booted. `line` is the
 * boot, or the step at which the node became ready. */
uint32_t story_restored(const struct story *story, uint32_t line);

/* The earlier step that applied the same command as `line`, as another entry. */
uint32_t story_applied_before(const struct story *story, uint32_t line);

/* The request in which the read that `line` answers last reached this node. */
uint32_t story_read_asked(const struct story *story, uint32_t line);

/* Whether a message arrived twice, late, or after its receiver's pause. */
bool story_unusual(const struct story *story, uint32_t line);

/* Whether a message is the last of its kind on its link, long before the end of a stall, although
 * another was due because it is an append request or never arrived. */
bool story_falls_silent(const struct story *story, uint32_t line);

enum durability {
    WRITE_DURABLE,
    WRITE_IN_FLIGHT,
    WRITE_FAILED,
    WRITE_NOT_SYNCED,
    WRITE_SYNC_IN_FLIGHT,
    WRITE_SYNC_FAILED,
};

/* Returns the state of a write or a directory change at the node's next crash, or else at the
 * violation. *until is the line of the crash, or story->end. */
enum durability story_durability(const struct story *story, uint32_t line, uint32_t *until);

/* The step that created the file which `line` writes, if that is not durable. Else VIEW_NONE. */
uint32_t story_unsynced_name(const struct story *story, uint32_t line);

/* story_of_engine writes the sentences for a run of a user's engine, in place of the search. It
 * returns false if memory is exhausted. */
bool story_of_engine(struct story *story);

/* story_of_programs does the same for unmodified programs. */
bool story_of_programs(struct story *story);

/* story_linked_lead writes the lead for the kernel or an engine, after the sentences. It returns
 * false if memory is exhausted. */
bool story_linked_lead(struct story *story);

/* story_add appends to a sentence of at most SENTENCE_BYTES. */
#define story_add(text, ...) octo_append(text, SENTENCE_BYTES, __VA_ARGS__)

/* story_fault_add adds " has a failed write" for a kind of fault. */
void story_fault_add(char *text, struct text kind);

/* These describe consecutive lines of one kind, from `line` on: the file calls of an event, or the
 * outcomes of a power loss. story_file_calls returns the last of its lines. `with_call` adds the
 * system call that was missing. */
bool story_is_file_call(const struct parts *parts);
uint32_t story_file_calls(struct story *story, uint32_t line, char *text);
bool story_is_file_outcome(struct parts parts);
void story_file_outcomes(struct story *story, uint32_t line, bool with_call, char *text);
/* story_names_file says whether a message has the last part of a path. */
bool story_names_file(const char *message, const char *path);
/* story_file_harmed writes the file of a change that a decision has harmed, or returns false. */
bool story_file_harmed(struct story *story, uint32_t line, char *text);
/* story_file_worst returns the harm that story_file_outcomes names first, or VIEW_NONE. */
uint32_t story_file_worst(struct story *story, uint32_t line);
/* story_file_call adds "syncs db", or returns false unless the line is such a call. */
bool story_file_call(struct parts parts, char *text);
/* story_file_damage adds what rot has done to a file, or returns false for any other line. */
bool story_file_damage(struct parts parts, char *text);

/* ---- The search ------------------------------------------------------------------------------ */

/* story_stacks_next returns the first line from `line` on that says where stuck programs wait, or
 * VIEW_NONE. It writes the text of that line, indented by its level. */
uint32_t story_stacks_next(struct story *story, uint32_t line, char text[SENTENCE_BYTES]);
/* story_stacks_print writes all such lines. */
void story_stacks_print(struct story *story, FILE *out);
/* story_stacks_place describes the first of those stacks, and returns its line. It returns
 * VIEW_NONE unless that stack is likely to be the stuck one. */
uint32_t story_stacks_place(struct story *story, char text[SENTENCE_BYTES]);
/* story_stacks_error writes "log: " and the gravest last error of a stuck node, and returns its
 * line. It returns VIEW_NONE if there is none, only one of a connection, or if nodes have different
 * ones that are equally grave. */
uint32_t story_stacks_error(struct story *story, char text[SENTENCE_BYTES]);

/* story_verdict_read fills story->subject. It returns false if the run violated no property. */
bool story_verdict_read(struct story *story);

/* story_old_verdict_read completes the subject of a trace that has no line for it. */
void story_old_verdict_read(struct subject *subject);

/* text_among says whether a word is in a list of words. named_add ignores 0 and repetitions. */
bool text_among(struct text word, const char *list);
void named_add(struct named *named, uint64_t value);

/* story_verdict_summary finds the next "; n2 " in a verdict, where the state of a node begins, or
 * NULL.
 */
const char *story_verdict_summary(const char *why);

/* story_roots adds the first causes, and sets story->operation. It returns false if memory is
 * exhausted. */
bool story_roots(struct story *story);

/* story_tell adds a step to the search. It ignores VIEW_NONE. */
void story_tell(struct story *story, uint32_t line, uint32_t distance, uint64_t index);

/* Each of these adds the steps before `line` that explain one part of a node's state. */
void story_tell_entry(struct story *story, uint8_t node, uint64_t index, uint32_t line,
                      uint32_t distance);
void story_tell_disk(struct story *story, uint8_t node, uint32_t line, uint32_t distance);
void story_tell_members(struct story *story, uint8_t node, uint32_t line, uint32_t distance);
void story_tell_operation(struct story *story, uint32_t operation, uint32_t distance);

/* story_follow runs the search, writes at most `most` steps to `lines`, the nearest first, and
 * returns their number. */
uint32_t story_follow(struct story *story, uint32_t *lines, uint32_t most);

/* story_sentence writes the sentence of a step. `peers` are the receivers of a message, as bits. */
void story_sentence(struct story *story, uint32_t line, uint32_t peers, char text[SENTENCE_BYTES]);

#endif
