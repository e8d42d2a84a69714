/* What a trace comes to: tables, a row for each thing that a page shows. Private to sim/view/.
 *
 * line.c takes a line apart, model.c deals it out: to messages.c, faults.c, clients.c; text.c keeps
 * the lines themselves. Times are microseconds of virtual time.
 */
#ifndef OCTO_SIM_VIEW_MODEL_H
#define OCTO_SIM_VIEW_MODEL_H

#include "sim/view/view.h"

#define VIEW_NONE  UINT32_MAX
#define VIEW_NODES 16u /* 0: clients, or nobody */

/* ---- Tables ---------------------------------------------------------------------------------- */

struct table {
    void *rows;
    uint32_t count, capacity;
    uint32_t row_bytes;
};

/* table_add returns a zeroed row behind the others, NULL if there is no memory. Rows move. */
void *table_add(struct table *table);

/* Words that occur again and again, by number. 0 is the first that was added. */
#define WORDS_MAX  255u
#define WORD_BYTES 48u
struct words {
    char text[WORDS_MAX][WORD_BYTES];
    uint8_t sizes[WORDS_MAX];
    uint32_t count;
};

/* words_find adds the word if it is new; 0 if there is no room for it. */
uint8_t words_find(struct words *words, const char *text, size_t size);

/* From 64 bits to a row. */
struct map {
    struct map_slot {
        uint64_t key; /* 0: free */
        uint32_t row;
    } * slots;
    uint32_t count, capacity;
};

/* map_at is where the row of a key stands, VIEW_NONE in it if it is new. NULL: no memory. */
uint32_t *map_at(struct map *map, uint64_t key);

/* ---- Lines ----------------------------------------------------------------------------------- */

/* The kinds of line, as the trace names them; effects have two blanks before them. */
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

/* A line, taken apart. */
struct parts {
    double time;
    uint64_t event;
    uint64_t term;
    uint8_t node; /* 0: nobody's */
    char role;    /* as in the trace; 0: the line does not say */
    enum view_what what;
    struct text word; /* `what` as the line spells it; empty in an episode */
    struct text detail;
    bool untimed; /* of an episode: time and event are not the line's */
};

/* line_parse takes a line of a trace, or of an episode in tests/golden/, apart. False: it is none.
 */
bool line_parse(struct text line, struct parts *parts);

/* The next word of a text, which begins behind it then. Empty at the end. */
struct text text_word(struct text *text);
bool text_is(struct text text, const char *word);
/* The number after " name=" in a text; false: there is none. */
bool text_number(struct text text, const char *name, uint64_t *value);
/* Decimal digits that the text begins with. */
uint64_t text_digits(struct text *text);
/* The hexadecimal number after "detail=" in a fault's text; 0 if there is none. */
uint64_t text_detail(struct text words);
/* "n1": 1. 0: it is none. */
uint8_t text_node(struct text word);

/* ---- Rows ------------------------------------------------------------------------------------ */

struct line_row {
    double time;
    uint32_t event;
    uint32_t cause; /* a line */
    uint8_t node, what;
};

/* What became of a message. */
#define VIEW_FATES(F)                           \
    F(ARRIVED, "arrived")                       \
    F(LATE, "late")                             \
    F(DUPLICATE, "duplicate") /* once more */   \
    F(DAMAGED, "damaged")     /* and refused */ \
    F(LOST, "lost")                             \
    F(CUT_OFF, "cut off") /* by a partition */  \
    F(NODE_DOWN, "node down")                   \
    F(ON_ITS_WAY, "on its way") /* when the trace ends */

enum fate {
#define VIEW_FATE_ENUM(name, text) FATE_##name,
    VIEW_FATES(VIEW_FATE_ENUM)
#undef VIEW_FATE_ENUM
        FATE_COUNT,
};

const char *view_fate_text(enum fate fate);

struct message_row {
    double sent, arrived;
    double term;
    uint32_t entries;
    uint32_t sent_line, arrived_line;
    uint8_t from, to, kind, fate;
    uint32_t before; /* of the same words, sent before it */
};

struct state_row {
    double from, to, term;
    uint32_t line;
    uint8_t node, role;
};

struct band_row {
    double from, to;
    uint32_t line;
    uint16_t cuts[VIEW_NODES]; /* bit b of cuts[a]: b does not hear a */
    uint8_t kind, node;
};

struct link_row {
    uint32_t band;
    uint8_t from, to;
};

struct operation_row {
    double client, asked, answered;
    uint32_t asked_line, answered_line;
    uint8_t node, status, read;
};

/* Each time that an operation is asked for, and each answer that a node gives. */
enum attempt_kind {
    ATTEMPT_ASKED = 0,
    ATTEMPT_ANSWERED,
    ATTEMPT_LOST, /* an answer that did not reach its client */
};

struct attempt_row {
    uint32_t operation, line;
    uint32_t says; /* of an answer: bytes of the result; of a read the index that it is read at */
    uint8_t kind, status;
};

struct commit_row {
    double time, index;
    uint32_t line;
    uint8_t node;
};

/* What happens to a node's log: page scripts know the numbers. */
enum log_kind {
    LOG_APPEND = 0,
    LOG_TRUNCATE,  /* from first on */
    LOG_READY,     /* a boot: it ends at last */
    LOG_INSTALLED, /* a snapshot: it begins behind last */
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
    uint32_t first, last; /* entries that it is about; 0: none */
    uint8_t node, kind;
};

/* Operations of a disk that did not return yet, by their number. */
#define PENDING 512u
struct pending {
    uint64_t id;
    uint32_t line; /* that asked for it */
};

struct node {
    uint32_t state; /* its row; VIEW_NONE: none yet */
    uint32_t crash; /* the line; VIEW_NONE: it is up */
    uint32_t waits; /* the last band of its disk; VIEW_NONE: none */
    uint64_t term;  /* as its disk has it, with its vote */
    uint8_t vote;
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
bool packed_end(struct packed *packed); /* what is open yet */

/* packed_read unpacks block `number` into out, BLOCK_BYTES; returns how many bytes that is. */
uint32_t packed_read(const struct packed *packed, uint32_t number, char *out);

#define CUTTING_MAX 16u

/* ---- The model ------------------------------------------------------------------------------- */

struct view {
    struct table lines, messages, copies, states, bands, links, operations, attempts, commits, logs,
        marks, places;
    struct words message_words, fault_words, status_words, mark_words;
    struct packed packed;
    struct map by_words;     /* of messages: the newest of the same from, to and words */
    struct map by_operation; /* client, sequence */
    struct node nodes[VIEW_NODES];
    uint32_t node_count;
    uint32_t event_line; /* of the event whose effects come */
    uint32_t send_line;  /* the first send of the event, as a row of messages */
    uint32_t partition;  /* the last one's band; VIEW_NONE: none */
    uint32_t cutting[CUTTING_MAX], cutting_count;
    double usual; /* how long messages take that no fault affects */
    uint64_t verdict_event;
    uint32_t verdict_line;         /* VIEW_NONE: the trace has none */
    uint32_t broke_line;           /* where the property broke; VIEW_NONE: nowhere */
    char run[1024], verdict[1024]; /* as their lines say it */
    char subject[512];             /* likewise; empty in the traces of earlier releases */
    bool known;                    /* there was a line of a trace */
    bool is_history;               /* of clients: lines are their operations */
    bool of_programs;              /* The nodes run unmodified programs. */
    bool untimed;
    bool failed, ended;
};

struct line_row *view_line_at(const struct view *view, uint32_t line);

/* Each takes what its name says from a line; false: no memory. */
bool messages_sent(struct view *view, const struct parts *parts, uint32_t line);
bool messages_arrived(struct view *view, const struct parts *parts, uint32_t line);
bool messages_affected(struct view *view, const struct parts *parts, uint32_t line);
bool messages_end(struct view *view);

bool faults_affected(struct view *view, const struct parts *parts, uint32_t line);
void faults_heard(struct view *view, uint8_t from, uint8_t to, double sent); /* the link is open */
bool faults_disk(struct view *view, const struct parts *parts, uint32_t line);
bool faults_down(struct view *view, uint8_t node, double time);
bool faults_cut(const struct view *view, const struct message_row *message);
void faults_calm(struct view *view, double time);
bool faults_end(struct view *view);

bool clients_asked(struct view *view, const struct parts *parts, uint32_t line);
bool clients_answered(struct view *view, const struct parts *parts, uint32_t line);
/* The operation that a line names by its client and its sequence or read number, or VIEW_NONE. */
uint32_t clients_find(struct view *view, const struct parts *parts, bool read);
/* The status in an answer: "ok" in "client=7 sequence=3 ok size=3". */
struct text clients_status(struct text detail);
/* What a node answered the client in its last event is lost. */
void clients_missed(struct view *view, uint8_t node, uint64_t client);
void clients_end(struct view *view); /* attempts stand operation by operation then */

bool mark_add(struct view *view, const char *kind, uint8_t node, double time, uint32_t line);

/* view_end closes what is open; view_page and the others begin with it. False: it failed before. */
bool view_end(struct view *view);

#endif
