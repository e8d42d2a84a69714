/* Steps: what each line of a trace means, and how to find the lines of one kind. */
#include "sim/view/story.h"
#include "sim/base/arrays.h"

#include <stdlib.h>
#include <string.h>

/* One form of line. The first row that matches counts. */
struct form {
    const char *name; /* of the message, record, fault or disk operation; else the `what` column */
    const char *with; /* a word of the line, or NULL; one that ends with * is a prefix */
    enum step_kind kind;
    const char *first, *last; /* the fields with the entries; without `first`, they start at 1 */
    const char *text; /* {name} is a field of the line; {Name} is a phrase (story_words.h) */
};

/* A row whose name starts with "=" begins the section for one `what` column, and `name` is looked
 * up within that section. The text of a message is a noun phrase. */
/* clang-format off */
static const struct form forms[] = {
    {"=message", NULL, STEP_NONE, NULL, NULL, ""},
    {"append-request", "entry_count=0", STEP_ENTRIES, NULL, NULL,
     "a heartbeat (term {term}, after entry {prev_index} of term {prev_term}, commit index {commit})"},
    {"append-request", NULL, STEP_ENTRIES, NULL, NULL,
     "{Entries} (term {term}, after entry {prev_index} of term {prev_term}, commit index {commit})"},
    {"append-response", "granted=1", STEP_ACK, NULL, "index",
     "an acknowledgement up to entry {index} (term {term}){Durable}"},
    {"append-response", "lost=1", STEP_REJECT, "index", "index",
     "a rejection at entry {index}: it has lost entries after {hint_index} (term {term})"},
    {"append-response", NULL, STEP_REJECT, "index", "index",
     "a rejection at entry {index}, with the hint to try entry {hint_index} (term {term})"},
    {"pre-vote-request", NULL, STEP_PRE_VOTE_REQUEST, NULL, "last_index",
     "a pre-vote request for term {term} (last entry {last_index} of term {last_term})"},
    {"pre-vote-response", "granted=1", STEP_PRE_VOTE, NULL, NULL, "a pre-vote for term {term}{Voter}"},
    {"pre-vote-response", NULL, STEP_PRE_VOTE, NULL, NULL, "a refusal of the pre-vote{Voter}"},
    {"vote-request", NULL, STEP_VOTE_REQUEST, NULL, "last_index",
     "a vote request for term {term} (last entry {last_index} of term {last_term})"},
    {"transfer-vote-request", NULL, STEP_VOTE_REQUEST, NULL, "last_index",
     "a vote request for term {term}, as part of a leadership transfer"},
    {"vote-response", "granted=1", STEP_VOTE, NULL, NULL, "a vote for term {term}{Voter}"},
    {"vote-response", NULL, STEP_VOTE, NULL, NULL, "a refusal of the vote in term {term}{Voter}"},
    {"snapshot-request", NULL, STEP_CHUNK, NULL, "index",
     "the snapshot at entry {index}, from byte {offset}{Transfer}"},
    {"chunk-request", NULL, STEP_CHUNK, NULL, "index",
     "the snapshot at entry {index}, from byte {offset} of {file_bytes}{Transfer}"},
    {"snapshot-response", "installed=1", STEP_ACK, NULL, "index",
     "an acknowledgement of the snapshot at entry {index}"},
    {"snapshot-response", NULL, STEP_CHUNK_ACK, NULL, "index",
     "a request for the snapshot at entry {index} from byte {offset}"},
    {"chunk-response", NULL, STEP_CHUNK_ACK, NULL, "index",
     "a request for the snapshot at entry {index} from byte {offset}"},
    {"confirm-request", NULL, STEP_CONFIRM_REQUEST, NULL, NULL,
     "a request to confirm its leadership (term {term}, round {round})"},
    {"confirm-response", NULL, STEP_CONFIRMATION, NULL, NULL,
     "a confirmation of leadership (term {term}, round {round})"},
    {"lease-request", NULL, STEP_CONFIRM_REQUEST, NULL, NULL, "a lease request (term {term}, round {round})"},
    {"lease-response", NULL, STEP_CONFIRMATION, NULL, NULL, "a lease of {Lease} ms (term {term}, round {round})"},
    {"read-index-request", NULL, STEP_CONFIRM_REQUEST, NULL, NULL, "a request for a read index"},
    {"read-index-response", NULL, STEP_CONFIRMATION, NULL, NULL, "the read index {index} (term {term})"},
    {"fetch-request", NULL, STEP_MESSAGE, "index", "index", "a request for its lost entries from {index} on"},
    {"fetch-response", NULL, STEP_MESSAGE, NULL, NULL, "{entry_count} requested entries after entry {prev_index}"},
    {"log-end", NULL, STEP_MESSAGE, NULL, NULL, "the end of its log, entry {last_index} of term {last_term}"},
    {"timeout-now", NULL, STEP_MESSAGE, NULL, NULL, "the order to take over as leader (term {term})"},
    {"damaged", NULL, STEP_MESSAGE, NULL, NULL, "a damaged message"},
    {"", NULL, STEP_MESSAGE, NULL, NULL, "the message{Rest}"},

    {"=trace", NULL, STEP_NONE, NULL, NULL, ""},
    {"append", NULL, STEP_APPEND, "first", "last", "appends {Entries}{Source}"},
    {"apply", NULL, STEP_APPLY, "index", "index", "applies entry {index}{Command}"},
    {"commit", NULL, STEP_COMMIT, "from", "to", "moves its commit index from {from} to {to}{Role}{Durable}"},
    {"durable", NULL, STEP_DURABLE, NULL, "index", "considers its log durable up to entry {index}"},
    {"truncate", NULL, STEP_TRUNCATE, "from", "last", "removes {Entries} from its log"},
    {"role", "to=leader", STEP_LEADER, NULL, NULL, "becomes leader of term {term}{Votes}{Log}{Members}"},
    {"role", "from=leader", STEP_RESIGN, NULL, NULL, "steps down as leader{Trigger}"},
    {"term", NULL, STEP_TERM, "from", "to", "{Term}{Trigger}"},
    {"vote-saved", "term=0", STEP_NONE, NULL, NULL, ""},
    {"vote-saved", NULL, STEP_VOTE_SAVED, NULL, NULL, "has saved term {term} with {Vote}"},
    {"vote-from", "granted=1", STEP_VOTE_COUNTED, NULL, "pre", ""},
    {"members", NULL, STEP_MEMBERS, "index", "index", "switches to the membership of entry {index}: {Sets}"},
    {"limits", NULL, STEP_LIMITS, NULL, NULL, "raises the limits:{Rest}"},
    {"ready", NULL, STEP_READY, NULL, "last",
     "has restarted in term {term} with {Vote} and a log up to entry {last}{Restored}"},
    {"recovering", NULL, STEP_RECOVERY, "lost-from", "floor-index",
     "finds that it has lost entries from {lost-from} on{Floor}"},
    {"recovered", NULL, STEP_RECOVERY, NULL, "last", "considers itself recovered, with a log up to entry {last}"},
    {"no-space", NULL, STEP_NO_SPACE, NULL, NULL, "finds no space on its disk"},
    {"snapshot-begun", NULL, STEP_SNAPSHOT_BEGUN, NULL, "index", "{Begins} at entry {index} (term {term}){Applied}{Unsaved}"},
    {"snapshot-saved", NULL, STEP_SNAPSHOT_SAVED, NULL, "index",
     "has saved its snapshot at entry {index} as snapshot.{number}{Applied}"},
    {"snapshot-failed", NULL, STEP_SNAPSHOT_FAILED, NULL, "index", "discards the snapshot at entry {index}: {Error}"},
    {"snapshot-installed", NULL, STEP_SNAPSHOT_INSTALLED, NULL, "index",
     "installs the snapshot at entry {index} (term {term}){OldLog}"},
    {"segment", "recycled=1", STEP_SEGMENT, NULL, NULL, "reuses an old file as log segment {number}"},
    {"compact", NULL, STEP_COMPACT, NULL, "base",
     "compacts its log, which then starts after entry {base} (term {term}){Freed}"},

    {"=disk", NULL, STEP_NONE, NULL, NULL, ""},
    {"write", NULL, STEP_DISK_WRITE, NULL, NULL, "writes {length} bytes to {File} at offset {offset}{Durability}"},
    {"sync", NULL, STEP_DISK_SYNC, NULL, NULL, ""},
    {"read", NULL, STEP_DISK_READ, NULL, NULL, ""},
    {"dirsync", NULL, STEP_DISK_DIRSYNC, NULL, NULL, ""},
    {"create", NULL, STEP_DISK_NAME, NULL, NULL, "creates {File}{Durability}"},
    {"rename", NULL, STEP_DISK_NAME, NULL, NULL, "renames {File}{Durability}"},
    {"unlink", NULL, STEP_DISK_NAME, NULL, NULL, "deletes {File}{Durability}"},

    {"=fault", NULL, STEP_NONE, NULL, NULL, ""},
    {"power-loss", NULL, STEP_CRASH, NULL, NULL, "loses power"},
    {"crash-at-io", NULL, STEP_CRASH, NULL, NULL, "loses power during a disk operation"},
    {"kill", NULL, STEP_CRASH, NULL, NULL, "is killed"},
    {"pause", NULL, STEP_FAULT, NULL, NULL, "is paused until {Resume} ms"},
    {"node-deaf", NULL, STEP_FAULT, NULL, NULL, "stops receiving messages, but can still send{Until}"},
    {"node-mute", NULL, STEP_FAULT, NULL, NULL, "can no longer send messages, but still receives them{Until}"},
    {"node-alone", NULL, STEP_FAULT, NULL, NULL, "is cut off from all nodes, but not from clients{Until}"},
    {"node-cut-off", NULL, STEP_FAULT, NULL, NULL, "is cut off from all nodes and clients{Until}"},
    {"node-late", NULL, STEP_FAULT, NULL, NULL, "has all its messages delayed{Until}"},
    {"partition-stays", NULL, STEP_FAULT, NULL, NULL, "loses some or all of its links{Until}"},
    {"clock-runs-away", NULL, STEP_FAULT, NULL, NULL, "has a clock that runs many times too fast or too slow"},
    {"disk-full", NULL, STEP_FAULT, NULL, NULL, "has a full disk{Until}"},
    {"disk-stays-full", NULL, STEP_FAULT, NULL, NULL, "has a full disk{Until}"},
    {"disk-slow", NULL, STEP_FAULT, NULL, NULL, "has a slow disk{Until}"},
    {"disk-crawls", NULL, STEP_FAULT, NULL, NULL, "has a very slow disk{Until}"},
    {"disk-hung", NULL, STEP_FAULT, NULL, NULL, "has a disk that completes no operation{Until}"},
    {"disk-dead", NULL, STEP_FAULT, NULL, NULL, "has a disk that fails every operation{Until}"},
    {"disk-wipe", NULL, STEP_FAULT, NULL, NULL, "loses the contents of its disk"},
    {"disk-swap", NULL, STEP_FAULT, NULL, NULL, "gets the disk of another node"},
    {"disk-rot", NULL, STEP_FAULT, NULL, NULL, "has {Sector} corrupted on disk"},
    {"disk-rot-double", NULL, STEP_FAULT, NULL, NULL, "has {Sector} corrupted on disk, with no intact copy"},
    {"disk-unreadable", NULL, STEP_FAULT, NULL, NULL, "can no longer read {Sector}"},
    {"disk-sector-lost", NULL, STEP_DISK_FAULT, NULL, NULL, "loses a sector that was not synced"},
    {"disk-sector-torn", NULL, STEP_DISK_FAULT, NULL, NULL, "is left with a torn sector that was not synced"},
    {"disk-sector-garbage", NULL, STEP_DISK_FAULT, NULL, NULL, "is left with garbage in a sector that was not synced"},
    {"disk-entry-lost", NULL, STEP_DISK_FAULT, NULL, NULL, "loses an unsynced directory change of {Target}"},
    {"disk-size-wrong", NULL, STEP_DISK_FAULT, NULL, NULL, "is left with a wrong size of {Target}"},
    {"disk-stall", NULL, STEP_DISK_FAULT, NULL, NULL, "has a disk operation on {Target} stall"},
    {"disk-short-read", NULL, STEP_DISK_FAULT, NULL, NULL, "gets a short read from {Target}"},
    {"disk-lost-write", NULL, STEP_DISK_FAULT, NULL, NULL, "has a write to {Target} silently dropped"},
    {"disk-misdirected-write", NULL, STEP_DISK_FAULT, NULL, NULL, "has a write to {Target} land in the wrong place"},
    {"disk-misdirected-read", NULL, STEP_DISK_FAULT, NULL, NULL, "reads the wrong place of {Target}"},
    {"clock-drift", "detail=0", STEP_NONE, NULL, NULL, ""},
    {"clock-drift", NULL, STEP_DRIFT, NULL, NULL, "has a clock that drifts by {Drift} ppm"},
    {"clock-offset", NULL, STEP_CLOCK, NULL, NULL, "has a clock offset of {Offset} ms"},
    {"message-lost", NULL, STEP_MESSAGE_FAULT, NULL, NULL, "sends {Receiver} a message that is lost"},
    {"message-duplicated", NULL, STEP_MESSAGE_FAULT, NULL, NULL, "sends {Receiver} a message that is duplicated"},
    {"message-delayed", NULL, STEP_MESSAGE_FAULT, NULL, NULL, "sends {Receiver} a message that is delayed"},
    {"message-corrupted", NULL, STEP_MESSAGE_FAULT, NULL, NULL, "sends {Receiver} a message that is corrupted"},
    {"connection-reset", NULL, STEP_FAULT, NULL, NULL, "has a connection reset"},
    {"allocation-failed", NULL, STEP_FAULT, NULL, NULL, "fails to allocate memory"},
    {"look-up-failed", NULL, STEP_FAULT, NULL, NULL, "has a name look-up fail, take long or return an old address"},
    {"apply-crash", NULL, STEP_FAULT, NULL, NULL, "dies while it applies an entry, or its state machine fails"},
    {"state-corrupted", NULL, STEP_FAULT, NULL, NULL, "has its state corrupted"},
    {"open-failed", NULL, STEP_FAULT, NULL, NULL, "cannot open its directory"},
    {"intruder", NULL, STEP_FAULT, NULL, NULL, "is contacted by a stranger at its port for peers"},
    {"operator-grow", NULL, STEP_OPERATOR, NULL, NULL, "the operator adds a node"},
    {"operator-shrink", NULL, STEP_OPERATOR, NULL, NULL, "the operator removes a node"},
    {"operator-replace", NULL, STEP_OPERATOR, NULL, NULL, "the operator replaces a node"},
    {"operator-transfer", NULL, STEP_OPERATOR, NULL, NULL, "the operator transfers the leadership"},
    {"operator-restart", NULL, STEP_OPERATOR, NULL, NULL, "the operator restarts the nodes one by one"},
    {"operator-backup", NULL, STEP_OPERATOR, NULL, NULL, "the operator takes a backup"},
    {"operator-restore", NULL, STEP_OPERATOR, NULL, NULL, "the operator restores a backup"},
    {"operator-recover", NULL, STEP_OPERATOR, NULL, NULL, "the operator recovers from the remaining nodes"},
    {"operator-rollback", NULL, STEP_OPERATOR, NULL, NULL, "the operator starts a node on an older directory"},
    {"operator-mistake", NULL, STEP_OPERATOR, NULL, NULL, "the operator makes a mistake"},
    {"partition-flapping", NULL, STEP_PARTITION, NULL, NULL, "{Cut}, on and off{Until}"},
    {"partition-", NULL, STEP_PARTITION, NULL, NULL, "{Cut}{Until}"},

    {"=event", NULL, STEP_NONE, NULL, NULL, ""},
    {"disk", "ok", STEP_NONE, NULL, NULL, ""},
    {"disk", "found", STEP_NONE, NULL, NULL, ""}, /* "not found" is an answer, not a failure */
    {"disk", NULL, STEP_DISK_FAILED, NULL, NULL, "{Failure}"},
    {"timer", NULL, STEP_TIMER, NULL, NULL, "has a timer expire"},
    {"request", NULL, STEP_REQUEST, "client", "client", "receives command {sequence} of {Client}{Own}{Unanswered}"},
    {"read", NULL, STEP_READ, "client", "client", "receives a read from {Client}{Own}{Unanswered}"},
    {"boot", "incarnation=1", STEP_NONE, NULL, NULL, ""},
    {"boot", NULL, STEP_BOOT, NULL, NULL, "starts to boot{Restored}"},
    {"members", NULL, STEP_MEMBERS_REQUEST, NULL, NULL, "is asked to {Change}"},
    {"transfer", NULL, STEP_HANDOVER, NULL, NULL, "is asked to transfer its leadership"},
    {"campaign", NULL, STEP_HANDOVER, NULL, NULL, "is asked to start an election"},
    {"asks", NULL, STEP_RPC, "request", "request", "sends request {request} to {Receiver}, for handler {handler}"},
    {"tells", NULL, STEP_RPC, "request", "request", "sends one-way request {request} to {Receiver}"},
    {"runs", NULL, STEP_RPC, "request", "request", "runs handler {handler} for request {request} of {Receiver}"},
    {"ended", NULL, STEP_RPC, "request", "request", "sees request {request} to {Receiver} end:{End}"},
    {"sends", NULL, STEP_OPERATION, NULL, NULL, "is sent operation {operation} on connection {connection}{Own}"},
    {"outcome", NULL, STEP_OPERATION, NULL, NULL, "reports on operation {operation}:{Rest}"},
    {"received", "size=0", STEP_NONE, NULL, NULL, ""},
    {"received", "size=1", STEP_NONE, NULL, NULL, ""},
    {"received", "client.*", STEP_CLIENT_IO, NULL, NULL, "receives on {Connection}{Bytes}"},
    {"received", "admin.*", STEP_ADMIN_IO, NULL, NULL, "receives the administration command{Bytes}"},
    {"call", NULL, STEP_CLIENT_IO, NULL, NULL, "is called by its program{Bytes}"},
    {"closed", "client.*", STEP_CLIENT_IO, NULL, NULL, "loses {Connection}"},
    {"closed", "peer.*", STEP_PEER_CLOSED, NULL, NULL, "loses {Connection}"},
    {"sigterm", NULL, STEP_FAULT, NULL, NULL, "is asked to stop"},
    {"calm", NULL, STEP_CALM, NULL, NULL, "all faults end"},

    {"=effect", NULL, STEP_NONE, NULL, NULL, ""},
    {"reply", NULL, STEP_REPLY, "client", "client", "answers command {sequence} of {Client}{Reply}"},
    {"read", NULL, STEP_READ_REPLY, "client", "client", "answers the read of {Client}{Reply}"},
    {"answer", NULL, STEP_ANSWER, "client", "client", "answers a read of {Client}{Own}"},
    {"write", "client.*", STEP_CLIENT_IO, NULL, NULL, "writes to {Connection}{Bytes}"},
    {"write", "\"{\"*", STEP_ADMIN_IO, NULL, NULL, "answers the administration command{Bytes}"},
    {"return", NULL, STEP_CLIENT_IO, NULL, NULL, "ends a call with {Detail}"},
    {"close", "client.*", STEP_CLIENT_IO, NULL, NULL, "closes {Connection}"},
    {"close", "peer.*", STEP_PEER_CLOSED, NULL, NULL, "closes {Connection}"},
    {"log", "error", STEP_LOG, NULL, NULL, "logs an error:{Rest}"},
    {"log", "warning", STEP_LOG, NULL, NULL, "logs a warning:{Rest}"},
    {"exit", NULL, STEP_CRASH, NULL, NULL, "exits with {Detail}"},
    {"halt", NULL, STEP_HALT, NULL, NULL, "halts: {Detail}"},
    {"=", NULL, STEP_NONE, NULL, NULL, ""},
};
/* clang-format on */
#define FORMS (sizeof forms / sizeof forms[0])
static_assert(FORMS <= UINT8_MAX, "a step keeps its form in a byte");

/* The parts of the table, in its order. */
enum section { IN_MESSAGE, IN_TRACE, IN_DISK, IN_FAULT, IN_EVENT, IN_EFFECT, SECTIONS };

const char *story_template(const struct step *step)
{
    return forms[step->form].text;
}

/* ---- Classifying ----------------------------------------------------------------------------- */

static bool has_word(struct text text, const char *wanted)
{
    const size_t size = strlen(wanted);

    for (struct text word = text_word(&text); word.size > 0; word = text_word(&text)) {
        if (wanted[size - 1] == '*' ? word.size >= size && memcmp(word.at, wanted, size - 1) == 0
                                    : text_is(word, wanted))
            return true;
    }
    return false;
}

/* A name that is empty or ends with a hyphen is a prefix. Row 0 stands for no match. */
static uint8_t form_find(uint32_t row, struct text name, struct text detail)
{
    for (; forms[row].name[0] != '='; row++) {
        const struct form *const form = &forms[row];
        const size_t size = strlen(form->name);
        const bool prefix = size == 0 || form->name[size - 1] == '-';
        if ((prefix ? name.size >= size : name.size == size) &&
            memcmp(name.at, form->name, size) == 0 &&
            (form->with == NULL || has_word(detail, form->with)))
            return (uint8_t)row;
    }
    return 0;
}

static uint64_t field(const struct parts *parts, const char *name)
{
    uint64_t value = 0;
    (void)text_number(parts->detail, name, &value);
    return value;
}

/* Parses "main.5". */
static void file_take(struct step *step, struct text word)
{
    static const char *const names[] = {"", "identity", "vote", "main", "recovery", "snapshot"};
    const char *const dot = memchr(word.at, '.', word.size);
    const struct text name = {word.at, dot == NULL ? word.size : (size_t)(dot - word.at)};

    for (uint32_t kind = FILE_IDENTITY; kind <= FILE_SNAPSHOT; kind++)
        step->first = text_is(name, names[kind]) ? kind : step->first;
    if (dot != NULL)
        step->last = (uint32_t)text_digits(&(struct text){dot + 1, word.size - name.size - 1});
}

static void form_take(struct step *step, const struct parts *parts, const uint32_t *sections)
{
    struct text rest = parts->detail;
    struct text name = text_word(&rest);
    enum section section = parts->what == WHAT_TRACE ? IN_TRACE : IN_FAULT;

    if (parts->what == WHAT_SEND || parts->what == WHAT_MESSAGE) {
        section = IN_MESSAGE;
        step->peer = text_node(name);
        name = step->peer != 0 ? text_word(&rest) : name;
    } else if (parts->what == WHAT_DISK_DO) {
        section = IN_DISK;
        name = text_word(&rest);
        file_take(step, text_word(&rest));
        if (text_is(text_word(&rest), "to")) /* a rename counts for the new name */
            file_take(step, text_word(&rest));
    } else if (parts->what == WHAT_TRACE || parts->what == WHAT_FAULT) {
        step->peer = text_node(text_word(&rest));
    } else {
        section = parts->what >= WHAT_SEND && parts->what <= WHAT_OTHER_DONE ? IN_EFFECT : IN_EVENT;
        step->peer = text_node(name);
        name = parts->word;
    }
    step->form = form_find(sections[section], name, parts->detail);
    const struct form *const form = &forms[step->form];
    step->kind = (uint8_t)form->kind;
    if (form->last != NULL) {
        step->first = form->first == NULL ? 1 : field(parts, form->first);
        step->last = field(parts, form->last);
    }
}

/* Fills in what depends on the kind of the step, or on earlier lines. */
static void details_take(struct story *story, uint32_t line, const struct parts *parts)
{
    struct step *const step = &story->steps[line];
    const uint32_t cause = view_line_at(story->view, line)->cause;

    if (step->kind == STEP_ENTRIES) {
        step->first = field(parts, "prev_index") + 1;
        step->last = step->first + field(parts, "entry_count") - 1;
    } else if (step->kind == STEP_OPERATION) {
        step->first = step->last = field(parts, "operation") + 1;
    } else if (step->kind == STEP_COMMIT) {
        step->first++;
    } else if (step->kind == STEP_APPEND && !step->leads && cause != VIEW_NONE) {
        step->peer = story->steps[cause].peer;
    } else if (step->kind == STEP_VOTE_COUNTED) {
        const uint32_t id = (uint32_t)field(parts, "voter");
        const uint32_t node = id <= SLOTS ? id : (id - 1) / SLOTS;
        step->peer = node < VIEW_NODES ? (uint8_t)node : 0;
    } else if (step->kind == STEP_VOTE_SAVED) {
        story->slots_reused |= field(parts, "vote") > SLOTS;
    } else if (step->kind == STEP_MEMBERS_REQUEST) {
        story->slots_reused |= field(parts, "id") > SLOTS;
    } else if (step->kind == STEP_SNAPSHOT_SAVED || step->kind == STEP_SNAPSHOT_INSTALLED) {
        step->link = (uint32_t)field(parts, "number");
    } else if (step->kind == STEP_APPLY || step->kind == STEP_ANSWER) {
        step->link = clients_find(story->view, parts, step->kind == STEP_ANSWER);
    } else if (parts->what == WHAT_DISK && cause != VIEW_NONE) {
        story->steps[cause].link = line;
        if (has_word(parts->detail, "found"))
            story->steps[cause].kind = STEP_NONE;
        step->first = story->steps[cause].first;
        step->last = story->steps[cause].last;
        step->outcome = story->steps[cause].form;
    }
}

/* Copies what the view already knows about messages and client operations. */
static void outcomes_take(struct story *story)
{
    const struct message_row *const messages = story->view->messages.rows;
    const struct attempt_row *const attempts = story->view->attempts.rows;

    for (uint32_t row = 0; row < story->view->messages.count; row++) {
        const struct message_row *const message = &messages[row];
        const uint32_t line =
            message->arrived_line == VIEW_NONE ? message->sent_line : message->arrived_line;
        if (line >= story->end || message->delivery == DELIVERY_IN_FLIGHT)
            continue;
        story->steps[line].outcome = message->delivery;
        story->steps[message->sent_line].link = line;
    }
    for (uint32_t row = 0; row < story->view->attempts.count; row++) {
        if (attempts[row].line >= story->end)
            continue;
        story->steps[attempts[row].line].link = attempts[row].operation;
        story->steps[attempts[row].line].outcome = attempts[row].status;
    }
}

static void order_build(struct story *story)
{
    uint32_t next[STEP_KINDS];

    for (uint32_t line = 0; line < story->end; line++)
        story->starts[story->steps[line].kind + 1]++;
    for (uint32_t kind = 0; kind < STEP_KINDS; kind++) {
        next[kind] = story->starts[kind];
        story->starts[kind + 1] += story->starts[kind];
    }
    for (uint32_t line = 0; line < story->end; line++)
        story->order[next[story->steps[line].kind]++] = line;
}

static void line_take(struct story *story, uint32_t line, struct text text,
                      const uint32_t *sections, uint32_t *restarted)
{
    struct step *const step = &story->steps[line];
    struct parts parts;

    *step = (struct step){.link = VIEW_NONE};
    if (!line_parse(text, &parts) || parts.untimed)
        return;
    const char *const bar = memmem(parts.detail.at, parts.detail.size, " | ", 3);
    if (bar != NULL) /* a user's text is never parsed as fields */
        parts.detail.size = (size_t)(bar - parts.detail.at);
    uint64_t term = parts.term;
    (void)text_number(parts.detail, "term", &term);
    step->term = term;
    step->received = parts.what == WHAT_MESSAGE;
    step->leads = parts.role == 'L';
    step->described = bar != NULL;
    form_take(step, &parts, sections);
    details_take(story, line, &parts);
    *restarted |= (uint32_t)(step->kind == STEP_BOOT) << parts.node;
    if (step->kind == STEP_READY && (*restarted >> parts.node & 1) == 0)
        step->kind = STEP_NONE; /* the first start explains nothing */
    if (has_word(parts.detail, "partition-stays") && line > 0 && step[-1].kind == STEP_FAULT &&
        story_node(story, line - 1) == parts.node)
        step->kind = STEP_NONE; /* the fault before it says which links are cut */
}

static void block_load(struct story *story, uint32_t number)
{
    if (story->block_number != number) {
        story->block_bytes = packed_read(&story->view->packed, number, story->block);
        story->read_line = VIEW_NONE;
    }
    story->block_number = number;
}

/* Takes the next line from the unpacked text. */
static struct text line_next(struct text *rest)
{
    const char *const stop = memchr(rest->at, '\n', rest->size);
    const struct text line = {rest->at, stop == NULL ? rest->size : (size_t)(stop - rest->at)};
    const size_t size = line.size + (stop != NULL);

    rest->at += size;
    rest->size -= size;
    return line;
}

bool story_index(struct story *story)
{
    const struct table *const blocks = &story->view->packed.blocks;
    const struct block_row *const rows = blocks->rows;
    uint32_t sections[SECTIONS + 1], count = 0, restarted = 0;

    story->steps = calloc(story->end + 1, sizeof *story->steps);
    story->order = calloc(story->end + 1, sizeof *story->order);
    story->block = malloc(BLOCK_BYTES);
    story->block_number = VIEW_NONE;
    if (story->steps == NULL || story->order == NULL || story->block == NULL)
        return false;
    for (uint32_t row = 0; row < FORMS && count <= SECTIONS; row++) {
        if (forms[row].name[0] == '=')
            sections[count++] = row + 1;
    }
    for (uint32_t number = 0; number < blocks->count; number++) {
        const uint32_t end = number + 1 < blocks->count ? rows[number + 1].line : story->end;
        block_load(story, number);
        struct text rest = {story->block, story->block_bytes};
        for (uint32_t line = rows[number].line; line < end && line < story->end; line++)
            line_take(story, line, line_next(&rest), sections, &restarted);
    }
    outcomes_take(story);
    order_build(story);
    return true;
}

struct parts story_read(struct story *story, uint32_t line)
{
    const struct table *const blocks = &story->view->packed.blocks;
    const struct block_row *const rows = blocks->rows;
    uint32_t number = blocks->count - 1;
    struct parts parts;

    while (rows[number].line > line)
        number--;
    block_load(story, number);
    if (story->read_line > line) {
        story->read_line = rows[number].line;
        story->read_at = 0;
    }
    struct text rest = {story->block + story->read_at, story->block_bytes - story->read_at};
    for (; story->read_line < line; story->read_line++)
        (void)line_next(&rest);
    story->read_at = (uint32_t)(rest.at - story->block);
    (void)line_parse(line_next(&rest), &parts);
    return parts;
}

/* ---- Finding --------------------------------------------------------------------------------- */

/* The position in story->order of the first step of this kind at or after `line`. */
static uint32_t position_of(const struct story *story, enum step_kind kind, uint32_t line)
{
    uint32_t at = story->starts[kind];

    BINARY_SEARCH(at, story->starts[kind + 1], story->order[at] >= line);
    return at;
}

static bool matches(const struct story *story, uint32_t line, const struct query *query)
{
    const struct step *const step = &story->steps[line];
    return step->received == query->received && (query->peer == 0 || step->peer == query->peer) &&
           (query->term == 0 || step->term == query->term) &&
           (query->index == 0 || (step->first <= query->index && query->index <= step->last)) &&
           (query->node == 0 || story_node(story, line) == query->node);
}

uint32_t story_before(const struct story *story, uint32_t line, struct query query)
{
    if (line == VIEW_NONE)
        return VIEW_NONE;
    for (uint32_t at = position_of(story, query.kind, line); at-- > story->starts[query.kind];) {
        if (matches(story, story->order[at], &query))
            return story->order[at];
    }
    return VIEW_NONE;
}

uint32_t story_after(const struct story *story, uint32_t line, uint32_t end, struct query query)
{
    if (line == VIEW_NONE)
        return VIEW_NONE;
    for (uint32_t at = position_of(story, query.kind, line + 1);
         at < story->starts[query.kind + 1] && story->order[at] < end; at++) {
        if (matches(story, story->order[at], &query))
            return story->order[at];
    }
    return VIEW_NONE;
}

bool story_alike(const struct story *story, uint32_t one, uint32_t other)
{
    const struct step *const a = &story->steps[one], *const b = &story->steps[other];
    const bool election =
        a->kind == STEP_TERM || a->kind == STEP_PRE_VOTE_REQUEST || a->kind == STEP_VOTE_REQUEST;
    /* The sentences of these say more than a step records. */
    if (a->kind == STEP_PARTITION || a->kind == STEP_DISK_WRITE || a->kind == STEP_DISK_NAME ||
        a->kind == STEP_CLIENT_IO || a->kind == STEP_ADMIN_IO || a->kind == STEP_LOG)
        return false;
    return a->form == b->form && a->peer == b->peer && a->received == b->received &&
           a->outcome == b->outcome && (election || (a->first == b->first && a->last == b->last)) &&
           story_node(story, one) == story_node(story, other);
}

uint32_t story_repeats(const struct story *story, uint32_t line, uint32_t *since)
{
    const enum step_kind kind = (enum step_kind)story->steps[line].kind;
    const uint32_t from = kind >= STEP_REQUEST && kind <= STEP_ANSWER ? story->waits_since : 0;
    uint32_t count = 1;

    *since = line;
    for (uint32_t at = position_of(story, kind, line); at-- > story->starts[kind];) {
        if (story->order[at] < from || !story_alike(story, line, story->order[at]))
            continue;
        *since = story->order[at];
        count++;
    }
    return count;
}
