/* The model of a trace: tables with one row for each item that a page shows. Private to sim/view/.
 *
 * line.c parses a line, and model.c dispatches it to messages.c, faults.c and clients.c. packed.c
 * stores the text of the lines. Times are microseconds of virtual time. */
#ifndef OCTO_SIM_VIEW_MODEL_H
#define OCTO_SIM_VIEW_MODEL_H

#include "sim/view/view.h"

#define VIEW_NONE  UINT32_MAX
#define VIEW_NODES 16u /* index 0 means the clients, or no node */

/* ---- Tables ---------------------------------------------------------------------------------- */

struct table {
    void *rows;
    uint32_t count, capacity;
    uint32_t row_bytes;
};

/* table_add appends a zeroed row and returns it, or NULL if memory is exhausted. It may move the
 * existing rows. */
void *table_add(struct table *table);

/* Interned words, numbered from 0 in the order in which they were added. */
#define WORDS_MAX  255u
#define WORD_BYTES 48u
struct words {
    char text[WORDS_MAX][WORD_BYTES];
    uint8_t sizes[WORDS_MAX];
    uint32_t count;
};

/* words_find returns the number of a word, and adds the word if it is new. It returns 0 if the
 * table is full. */
uint8_t words_find(struct words *words, const char *text, size_t size);

/* A map from 64-bit keys to row numbers. */
struct map {
    struct map_slot {
        uint64_t key; /* 0: free */
        uint32_t row;
    } *slots;
    uint32_t count, capacity;
};

/* map_at returns a pointer to the key's row number, which is VIEW_NONE for a new key. It returns
 * NULL if memory is exhausted. */
uint32_t *map_at(struct map *map, uint64_t key);

/* ---- Lines ----------------------------------------------------------------------------------- */

/* The kinds of line, as the trace names them. Effects are indented by two spaces. */
#define VIEW_WHATS(W)            \
    W(OTHER, "other")            \
    W(BOOT, "boot")              \
    W(TIMER, "timer")            \
    W(MESSAGE, "message")        \
    W(DISK, "disk")              \
    W(REQUEST, "request")        \
    W(SESSION, "session")        \
    W(READ, "read")              \
    W(SNAPSHOT, "snapshot")      \
    W(SEND, "  send")            \
    W(DISK_DO, "  disk")         \
    W(REPLY, "  reply")          \
    W(READ_DONE, "  read")       \
    W(LEAVES, "  leaves")        \
    W(TRACE, "  trace")          \
    W(HALT, "  halt")            \
    W(SESSION_DONE, "  session") \
    W(OTHER_DONE, "  other")     \
    W(FAULT, "fault")            \
    W(CALM, "calm")              \
    W(RUN, "run")                \
    W(VERDICT, "verdict")        \
    W(NOTE, "note")              \
    W(SUBJECT, "subject")

enum view_what {
#define VIEW_WHAT_ENUM(name, text) WHAT_##name,
    VIEW_WHATS(VIEW_WHAT_ENUM)
#undef VIEW_WHAT_ENUM
        WHAT_COUNT,
};

const char *view_what_text(enum view_what what);

struct text {
    const char *at;
    size_t size;
};

/* A parsed line. */
struct parts {
    double time;
    uint64_t event;
    uint64_t term;
    uint8_t node; /* 0: no node */
    char role;    /* as in the trace; 0: the line does not say */
    enum view_what what;
    struct text word; /* `what` as the line spells it; empty in an episode */
    struct text detail;
    bool untimed; /* The line is from an episode, so it has no time or event number. */
};

/* line_parse parses a line of a trace, or of an episode in tests/golden/. It returns false if the
 * line is neither. */
bool line_parse(struct text line, struct parts *parts);

/* Returns the next word, and advances the text past it. The word is empty at the end of the
 * text. */
struct text text_word(struct text *text);
bool text_is(struct text text, const char *word);
/* Finds the number after " name=" in a text. Returns false if there is none. */
bool text_number(struct text text, const char *name, uint64_t *value);
/* Consumes the leading decimal digits of the text, and returns their value. */
uint64_t text_digits(struct text *text);
/* The hexadecimal number after "detail=" in a fault's text; 0 if there is none. */
uint64_t text_detail(struct text words);
/* Returns 1 for "n1", or 0 if the word is not a node's name. */
uint8_t text_node(struct text word);

/* ---- Rows ------------------------------------------------------------------------------------ */

struct line_row {
    double time;
    uint32_t event;
    uint32_t cause; /* a line */
    uint8_t node, what;
};

/* The outcome of a message. */
#define VIEW_DELIVERIES(F)                               \
    F(ARRIVED, "arrived")                                \
    F(LATE, "late")                                      \
    F(DUPLICATE, "duplicate") /* once more */            \
    F(DAMAGED, "damaged")     /* and refused */          \
    F(LOST, "lost")                                      \
    F(CUT_OFF, "cut off") /* by a partition */           \
    F(NODE_DOWN, "node down")                            \
    F(IN_FLIGHT, "on its way") /* when the trace ends */ \
    F(UNSENT, "never sent")

enum delivery {
#define VIEW_DELIVERY_ENUM(name, text) DELIVERY_##name,
    VIEW_DELIVERIES(VIEW_DELIVERY_ENUM)
#undef VIEW_DELIVERY_ENUM
        DELIVERY_COUNT,
};

const char *view_delivery_text(enum delivery delivery);

struct message_row {
    double sent, arrived;
    double term;
    uint32_t entries;
    uint32_t sent_line, arrived_line;
    uint8_t from, to, kind, delivery;
    uint32_t before; /* the previous message with the same text */
};

struct state_row {
    double from, to, term;
    uint32_t line;
    uint8_t node, role;
};

struct band_row {
    double from, to;
    uint32_t line;
    uint16_t cuts[VIEW_NODES]; /* bit b of cuts[a]: b cannot receive from a */
    uint8_t kind, node;
    uint8_t step;    /* of a scenario, from 1; 0: none holds it */
    bool ended;      /* The trace has said so. */
    uint64_t detail; /* of its fault */
};

struct link_row {
    uint32_t band;
    uint8_t from, to;
};

struct operation_row {
    double client, asked, answered;
    uint32_t asked_line, answered_line;
    uint8_t node, status, read, function;
};

/* An attempt is one request for an operation, or one reply from a node. */
enum attempt_kind {
    ATTEMPT_ASKED = 0,
    ATTEMPT_ANSWERED,
    ATTEMPT_LOST, /* an answer that did not reach its client */
};

struct attempt_row {
    uint32_t operation, line;
    uint32_t says; /* for a reply, the size of the result in bytes; for a read, its index */
    uint8_t kind, status;
};

struct commit_row {
    double time, index;
    uint32_t line;
    uint8_t node;
};

/* Changes to a node's log. The page's scripts depend on these numbers. */
enum log_kind {
    LOG_APPEND = 0,
    LOG_TRUNCATE,  /* removes the entries from `first` on */
    LOG_READY,     /* after a boot, the log ends at `last` */
    LOG_INSTALLED, /* after a snapshot, the log begins after `last` */
    LOG_COMPACT,   /* likewise */
};

struct log_row {
    double time, first, last, term;
    uint32_t line;
    uint8_t node, kind;
};

struct mark_row {
    double time;
    uint32_t line;
    double first, last; /* the entries that it concerns; 0: none */
    uint8_t node, kind;
};

struct output_row {
    uint32_t line;
    uint32_t kind; /* see routine_kind */
    uint8_t level; /* enum log_level */
};

/* Disk operations that have not completed, indexed by their number. */
#define PENDING 512u
struct pending {
    uint64_t id;
    uint32_t line; /* the line that submitted it */
    bool ended;    /* It has completed, but no step has shown that yet. */
};

struct node {
    uint32_t state; /* row of its current state; VIEW_NONE: none yet */
    uint32_t crash; /* line of its crash; VIEW_NONE: it is up */
    uint32_t waits; /* the last band of its disk; VIEW_NONE: none */
    uint64_t term;  /* the term on its disk; `vote` is the vote there */
    uint8_t vote;
    bool in_service; /* Otherwise a node of programs is off rather than down. */
    struct pending pending[PENDING];
};

/* ---- The lines themselves -------------------------------------------------------------------- */

#define BLOCK_BYTES (256u << 10)

struct block_row {
    uint32_t at, bytes, line;
};

struct packed {
    struct table blocks; /* block_row */
    char *open;          /* BLOCK_BYTES */
    uint32_t open_bytes, open_line;
    uint8_t *bytes;
    size_t size, capacity;
};

bool packed_add(struct packed *packed, uint32_t line, struct text text);
bool packed_end(struct packed *packed); /* compresses the open block */

/* packed_read decompresses block `number` into `out`, which holds BLOCK_BYTES, and returns the size
 * in bytes. */
uint32_t packed_read(const struct packed *packed, uint32_t number, char *out);

#define CUTTING_MAX 16u

/* ---- The model ------------------------------------------------------------------------------- */

struct view {
    struct table lines, messages, copies, states, bands, links, operations, attempts, commits, logs,
        marks, places, outputs;
    struct words message_words, fault_words, status_words, mark_words, function_words;
    struct packed packed;
    struct map by_words;     /* the newest message for each sender, receiver and text */
    struct map by_operation; /* keyed by client and sequence number */
    struct node nodes[VIEW_NODES];
    uint32_t node_count;
    uint32_t planned_nodes; /* of programs, including spares that never get a line */
    uint32_t event_line;    /* line of the event whose effects follow */
    uint32_t send_line;     /* the first send of the event, as a row of messages */
    uint32_t partition;     /* band of the last partition; VIEW_NONE: none */
    uint32_t cutting[CUTTING_MAX], cutting_count;
    struct { /* the step whose faults follow, and those of its nodes that have had none */
        uint64_t step, nodes, from, left;
        double time;
    } holds;
    double usual; /* average latency of messages that no fault affects */
    uint64_t verdict_event;
    uint32_t verdict_line;              /* VIEW_NONE: the trace has none */
    uint32_t broke_line;                /* line of the violation; VIEW_NONE: none */
    char run[1024], verdict[1024];      /* the text of the `run` and `verdict` lines */
    char subject[512];                  /* likewise; empty in the traces of earlier releases */
    bool known;                         /* at least one line was recognized */
    bool is_history;                    /* The lines are the operations of a client history. */
    char hosts[VIEW_NODES][WORD_BYTES]; /* the names of nodes that have roles; otherwise "" */
    bool of_programs;                   /* The nodes run unmodified programs. */
    const struct view_routine *routine; /* only during view_routine_learn */
    char routine_kinds[VIEW_KINDS_BYTES];
    bool needs_losses; /* See view_losses_are_needed. */
    bool is_minimized; /* See view_is_minimized. */
    bool of_test;      /* The only node runs an existing test, whose user knows no nodes. */
    /* The trace has the line `format`, so it names messages and tells the ends of everything. For
     * the traces of earlier releases, the view infers these. */
    bool is_exact;
    char counts[128]; /* the text of the `counts` line, if there is one */
    bool untimed;
    bool failed, ended;
};

struct line_row *view_line_at(const struct view *view, uint32_t line);

/* Each of these updates the model from a line. They return false if memory is exhausted. */
bool messages_sent(struct view *view, const struct parts *parts, uint32_t line);
bool messages_arrived(struct view *view, const struct parts *parts, uint32_t line);
bool messages_affected(struct view *view, const struct parts *parts, uint32_t line);
void messages_dropped(struct view *view, const struct parts *parts, uint32_t line);
bool messages_end(struct view *view);

bool faults_affected(struct view *view, const struct parts *parts, uint32_t line);
void faults_held(struct view *view, const struct parts *parts);              /* the line `holds` */
void faults_heard(struct view *view, uint8_t from, uint8_t to, double sent); /* the link is up */
bool faults_disk(struct view *view, const struct parts *parts, uint32_t line);
bool faults_ended(struct view *view, const struct parts *parts, uint32_t line); /* or resumed */
bool faults_down(struct view *view, uint8_t id, double time);
bool faults_cut(const struct view *view, const struct message_row *message);
void faults_calm(struct view *view, double time);
bool faults_end(struct view *view, double time);

bool clients_asked(struct view *view, const struct parts *parts, uint32_t line);
bool clients_answered(struct view *view, const struct parts *parts, uint32_t line);
/* The operation that a line names by its client and its sequence or read number, or VIEW_NONE. */
uint32_t clients_find(struct view *view, const struct parts *parts, bool read);
/* The status in an answer: "ok" in "client=7 sequence=3 ok size=3". */
struct text clients_status(struct text detail);
/* Marks as lost the reply that the node sent to the client in the last event. */
void clients_missed(struct view *view, uint8_t node, uint64_t client);
void clients_end(struct view *view); /* sorts the attempts by operation */

bool mark_add(struct view *view, const char *kind, uint8_t node, double time, uint32_t line);

/* view_end closes everything that is still open. view_page and the other writers call it first. It
 * returns false if the view has failed. */
bool view_end(struct view *view);

/* ---- roles.c --------------------------------------------------------------------------------- */

/* roles_line reads a line of a run of programs that names the roles, or tells of an action, an
 * upgrade, a spare or a fault of a client or network. It returns false if memory is exhausted.
 * is_cluster_event says whether a line's word is one of the latter. */
bool roles_line(struct view *view, const struct parts *parts, uint32_t line);
bool is_cluster_event(struct text word);
/* roles_rename replaces the words n1, n2 and so on by the names that their roles give them. */
void roles_rename(const struct view *view, char *text, size_t size);

static inline bool is_effect(enum view_what what)
{
    return what >= WHAT_SEND && what <= WHAT_OTHER_DONE;
}

#endif
