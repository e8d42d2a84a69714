/* The sentences of a story of programs. */
#include "sim/view/operation_words.h"
#include "sim/view/output.h"
#include "sim/view/story_programs.h"

#include <string.h>

#define CITED_BYTES  120u   /* of an operation that has a role to tell */
#define CALLERS_MAX  2u     /* functions in the sentence of a call */
#define SHORT_BYTES  3      /* a slash and a name such as "v0" */
#define AROUND_US    5000.0 /* A call on a file is told with what its node does so near to it, */
#define AROUND_MAX   4u     /* in at most so many steps on each side, */
#define AROUND_LINES 2000u  /* among so many lines. */

/* Returns what follows the bar in a line about an operation. */
static struct text after_bar(struct text detail)
{
    const char *const bar = memchr(detail.at, '|', detail.size);
    const size_t skipped = bar != NULL ? (size_t)(bar - detail.at) + 2 : detail.size;

    return skipped < detail.size ? (struct text){bar + 2, detail.size - skipped}
                                 : (struct text){"", 0};
}

struct text programs_field(struct text detail, const char *name)
{
    const size_t size = strlen(name);

    for (struct text word = text_word(&detail); word.size > 0 && !text_is(word, "|");
         word = text_word(&detail)) {
        if (word.size > size && memcmp(word.at, name, size) == 0)
            return (struct text){word.at + size, word.size - size};
    }
    return (struct text){"", 0};
}

bool citation_read(const struct parts *parts, struct citation *citation)
{
    const struct text role = after_bar(parts->detail);
    const struct text fields = {parts->detail.at, parts->detail.size - role.size};
    const struct text edge = programs_field(fields, "edge=");
    uint64_t transaction = 0, to = 0;

    (void)text_number(fields, "transaction", &transaction);
    (void)text_number(fields, "to", &to);
    *citation =
        (struct citation){.transaction = (uint32_t)transaction,
                          .to = (uint32_t)to,
                          .is_wrong = text_is(programs_field(fields, "role="), "wrong"),
                          .is_witness = text_is(programs_field(fields, "role="), "witness")};
    (void)snprintf(citation->edge, sizeof citation->edge, "%.*s", (int)edge.size, edge.at);
    story_add(citation->text, "%.*s", (int)role.size, role.at);
    return role.size > 0;
}

/* Writes the words of the operation at a line, and returns true if they are what it has read. */
static bool operation_words(struct story *story, uint32_t line, char words[SENTENCE_BYTES])
{
    const struct operation_row *const rows = story->view->operations.rows;
    struct parts parts = story_read(story, line);
    const uint32_t operation = clients_find(story->view, &parts, false);
    char asked[SENTENCE_BYTES] = "";
    const bool is_ok = text_is(clients_status(parts.detail), "ok");

    if (parts.what == WHAT_REPLY && operation != VIEW_NONE) {
        const struct text invocation =
            after_bar(story_read(story, rows[operation].asked_line).detail);
        story_add(asked, "%.*s", (int)invocation.size, invocation.at);
    }
    const struct text what = after_bar(story_read(story, line).detail);
    const struct text invocation = {asked, strlen(asked)};
    if (is_ok && operation_result_say(invocation, what, words))
        return true;
    operation_end_say(invocation, what, is_ok, words);
    return false;
}

static void operation_write(struct story *story, uint32_t line, char *text)
{
    char words[SENTENCE_BYTES] = "";
    const bool reads = operation_words(story, line, words);
    struct parts parts = story_read(story, line);
    const struct text status = clients_status(parts.detail);
    const uint32_t operation = clients_find(story->view, &parts, false);
    const struct text target = programs_field(parts.detail, "node=");
    const struct citation *cited = NULL;
    uint64_t client = 0, limit_ms = 0;

    for (uint32_t i = story->citation_count; i-- > 0;)
        cited = story->citations[i].operation == operation ? &story->citations[i] : cited;
    (void)text_number(parts.detail, "client", &client);
    story_add(text, "%c%u %s", parts.node != 0 ? 'n' : 'c',
              parts.node != 0 ? parts.node : (unsigned)client,
              parts.what == WHAT_REQUEST  ? "begins"
              : reads                     ? "reads"
              : text_is(status, "ok")     ? "succeeds"
              : text_is(status, "failed") ? "fails"
                                          : "learns no outcome");
    if (target.size > 0 && parts.what == WHAT_REQUEST)
        story_add(text, " on %.*s", (int)target.size, target.at);
    if (parts.what == WHAT_REQUEST && text_number(parts.detail, "timeout-ms", &limit_ms))
        story_add(text, " with a limit of %u ms", (unsigned)limit_ms);
    if (cited != NULL && cited->transaction != 0)
        story_add(text, " (T%u)", cited->transaction);
    const bool cut = cited != NULL && cited->text[0] != '\0' && strlen(words) > CITED_BYTES;
    story_add(text, "%s%s%.*s%s", reads ? "" : ":", words[0] != '\0' ? " " : "",
              (int)(cut ? CITED_BYTES : sizeof words), words, cut ? "..." : "");
    if (cited != NULL && cited->to == 0 && cited->text[0] != '\0' && parts.what == WHAT_REPLY)
        story_add(text, " [%s%s]", cited->is_wrong ? "wrong: " : "", cited->text);
}

/* Writes a line that holds a program's own text, in which nothing is renamed. */
static void quotation_write(const struct story *story, struct parts parts, char *text)
{
    const bool acts = text_is(parts.word, "action");
    char brief[OUTPUT_BYTES];

    output_brief(parts, brief);
    const struct text first = parts.node == 0 || acts ? text_word(&parts.detail) : parts.word;

    if (acts)
        story_add(text, "the action '%.*s' for n%u", (int)first.size, first.at, parts.node);
    else if (parts.node != 0)
        story_add(text, "n%u", parts.node);
    else
        story_add(text, "%.*s", (int)first.size, first.at);
    roles_rename(story->view, text, SENTENCE_BYTES);
    if (acts)
        story_add(text, "%.*s", (int)parts.detail.size, parts.detail.at);
    else if (text_is(parts.word, "exit") && strncmp(brief, "it ", 3) == 0)
        story_add(text, "%s", brief + 2);
    else
        story_add(text, text_is(parts.word, "exit") ? ": %s" : " | %s", brief);
}

static void sentence_write(const struct choice *choice, uint32_t line, char *text)
{
    struct story *const story = choice->story;
    struct parts parts = story_read(story, line);
    struct citation citation;

    if (parts.what == WHAT_REQUEST || parts.what == WHAT_REPLY) {
        operation_write(story, line, text);
        return;
    }
    if (text_is(parts.word, "cites") && citation_read(&parts, &citation)) {
        story_add(text, "T%u, %s -> T%u: %s", citation.transaction, citation.edge, citation.to,
                  citation.text);
        return;
    }
    if (story_is_file_outcome(parts)) {
        story_add(text, "n%u", parts.node);
        story_file_outcomes(story, line, story->view->needs_losses, text);
        return;
    }
    if (text_is(parts.word, "restart")) {
        story_add(text, "%.*s", (int)parts.detail.size, parts.detail.at);
        return;
    }
    if (parts.what == WHAT_CALM) {
        story_add(text, "faults end");
        return;
    }
    if (parts.node != 0) {
        story_add(text, "n%u ", parts.node);
    } else {
        const struct text client = text_word(&parts.detail);
        story_add(text, "%.*s", (int)client.size, client.at);
    }
    if (parts.what == WHAT_BOOT)
        story_add(text, "starts again");
    else if (text_is(parts.word, "close"))
        story_add(text, "is asked to close the store and exit");
    else if (text_is(parts.word, "check"))
        story_add(text, " starts the command 'check'");
    else
        story_add(text, "%.*s", (int)parts.detail.size, parts.detail.at);
}

/* ---- What a node was doing ------------------------------------------------------------------- */

/* Writes "syncs db" or "sends to n2". Returns false for a line of another kind. */
static bool activity_read(struct story *story, uint32_t line, char text[SENTENCE_BYTES])
{
    struct parts parts = story_read(story, line);

    text[0] = '\0';
    if (parts.what != WHAT_SEND && parts.what != WHAT_MESSAGE)
        return story_file_call(parts, text);
    const struct text peer = text_word(&parts.detail);
    story_add(text, "%s %.*s", parts.what == WHAT_SEND ? "sends to" : "hears from", (int)peer.size,
              peer.at);
    return text_among(text_word(&parts.detail), "data datagram");
}

/* Returns the most distant line on one side of `line` that its sentence covers. */
static uint32_t activity_end(const struct choice *choice, uint32_t line, bool later)
{
    struct story *const story = choice->story;
    char step[SENTENCE_BYTES], last[SENTENCE_BYTES];
    uint32_t end = line;

    (void)activity_read(story, line, last);
    for (uint32_t i = 1, steps = 0; i < AROUND_LINES && steps < AROUND_MAX; i++) {
        if (later ? line + i >= story->end : i > line)
            break;
        const uint32_t at = later ? line + i : line - i;
        const double apart = story_time(story, at) - story_time(story, line);
        if (apart > AROUND_US || apart < -AROUND_US || choice->parts[at] == PART_FAULT ||
            choice->parts[at] == PART_FAILED ||
            (story->view->node_count == 1 && view_line_at(story->view, at)->what == WHAT_REQUEST))
            break;
        if (story_node(story, at) != story_node(story, line) || !activity_read(story, at, step))
            continue;
        if (choice->told[at])
            return later ? end : line; /* An earlier sentence has these steps. */
        steps += strcmp(step, last) != 0;
        memcpy(last, step, sizeof last);
        end = at;
    }
    return end;
}

/* Returns the first line of a sentence, which repeats no step of the node's sentence before. */
static uint32_t activity_start(const struct choice *choice, uint32_t line)
{
    const uint32_t start = activity_end(choice, line, false);

    for (uint32_t at = start; at-- > 0 && start - at < AROUND_LINES;) {
        if (choice->told[at] && choice->parts[at] >= PART_FILE &&
            story_node(choice->story, at) == story_node(choice->story, line)) {
            const uint32_t next = activity_end(choice, at, true) + 1;
            return next > start && next <= line ? next : start;
        }
    }
    return start;
}

/* Adds a step without the folders of its paths, unless the name is too short to tell much, and
 * with "it" for the file of the step before. */
static void step_add(char *text, const char *step, const char *before)
{
    const char *const file = strrchr(before, ' ');
    struct text rest = {step, strlen(step)};

    for (struct text word; (word = text_word(&rest)).size > 0;) {
        const char *const slash = memrchr(word.at, '/', word.size - 1);
        const char *const name =
            slash != NULL && word.at + word.size - slash > SHORT_BYTES ? slash + 1 : word.at;
        if (file != NULL && text_is(word, file + 1) && word.size > sizeof "n15")
            story_add(text, " it");
        else
            story_add(text, " %.*s", (int)(word.at + word.size - name), name);
    }
}

static void callers_add(struct story *story, uint32_t line, char *text)
{
    const struct caller caller = caller_read(story, line, CALLERS_MAX);

    if (caller.functions[0] != '\0')
        story_add(text, " (%s in %s)", caller.call, caller.functions);
}

/* The line of a socket is "c1 port=40002 sends to n1 5 bytes first=812", or ends with a quote. */
void step_write(const struct choice *choice, uint32_t line, char *text)
{
    struct parts parts = story_read(choice->story, line);
    char step[SENTENCE_BYTES] = "";
    uint64_t port = 0;

    if (story_file_call(parts, step)) {
        story_add(text, "n%u", parts.node);
        roles_rename(choice->story->view, text, SENTENCE_BYTES);
        story_add(text, " %s", step);
        return;
    }
    const struct text who = text_word(&parts.detail);
    (void)text_number(text_word(&parts.detail), "port", &port);
    const char *const quote = memchr(parts.detail.at, '\'', parts.detail.size);
    const char *const first = memmem(parts.detail.at, parts.detail.size, " first=", 7);
    if (quote == nullptr && first != nullptr)
        parts.detail.size = (size_t)(first - parts.detail.at);
    const size_t size = quote != NULL ? (size_t)(quote - parts.detail.at) : parts.detail.size;
    story_add(text, "%.*s (port %u)%.*s", (int)who.size, who.at, (unsigned)port, (int)size,
              parts.detail.at);
    story_add(step, "%.*s", (int)(parts.detail.size - size), parts.detail.at + size);
    roles_rename(choice->story->view, text, SENTENCE_BYTES);
    story_add(text, "%s%s", step, send_repeated(choice, line) != VIEW_NONE ? " again" : "");
}

/* The order of writes, syncs and messages shows what a node has promised too early. */
static void activity_write(const struct choice *choice, uint32_t line, char *text)
{
    struct story *const story = choice->story;
    const uint32_t end = activity_end(choice, line, true);
    char step[SENTENCE_BYTES], last[SENTENCE_BYTES] = "";

    story_add(text, "n%u", story_node(story, line));
    for (uint32_t at = activity_start(choice, line); at <= end; at++) {
        if (story_node(story, at) != story_node(story, line) || !activity_read(story, at, step) ||
            strcmp(step, last) == 0)
            continue;
        story_add(text, "%s", last[0] != '\0' ? "," : "");
        step_add(text, step, last);
        uint64_t number;
        if (at == line && text_number(story_read(story, at).detail, "offset", &number))
            story_add(text, " at offset %llu", (unsigned long long)number);
        else if (at == line && strncmp(step, "truncates ", 10) == 0 &&
                 text_number(story_read(story, at).detail, "size", &number))
            story_add(text, " to %llu bytes", (unsigned long long)number);
        memcpy(last, step, sizeof last);
    }
    callers_add(story, line, text);
}

/* ---- Any line -------------------------------------------------------------------------------- */

static void server_write(const struct choice *choice, uint32_t line, char *text)
{
    for (uint32_t i = 0; i < choice->span_count; i++) {
        const struct span *const span = &choice->spans[i];
        if (span->last == line && (span->moved || span->alone) &&
            text_is(clients_status(story_read(choice->story, line).detail), "ok")) {
            story_add(text, " (n%u answers%s)", span->node,
                      span->alone ? " without hearing from a peer" : "");
            return;
        }
    }
}

static void silence_write(const struct choice *choice, struct parts parts, char *text)
{
    const struct story *const story = choice->story;
    const struct text peer = text_word(&parts.detail);

    story_add(text, "n%u sends to %.*s, and then sends nothing ", parts.node, (int)peer.size,
              peer.at);
    if (choice->silent_to == story->end)
        story_add(text, "for the rest of the run");
    else
        story_add(text, "until %.0f ms", story_time(story, choice->silent_to) / 1000);
}

void line_write(const struct choice *choice, uint32_t line, char *text)
{
    const struct parts parts = story_read(choice->story, line);

    if (text_among(parts.word, "log exit action")) {
        quotation_write(choice->story, parts, text);
        return;
    }
    if (text_is(parts.word, "differs")) { /* It has the hosts' names, and the programs' data. */
        story_add(text, "the replicas differ: %.*s", (int)parts.detail.size, parts.detail.at);
        return;
    }
    if (choice->parts[line] == PART_SOCKET) {
        step_write(choice, line, text);
        callers_add(choice->story, line, text);
        return;
    }
    if (choice->parts[line] == PART_FILE || choice->parts[line] == PART_FILE_NAME)
        activity_write(choice, line, text);
    else if (line == choice->silent_from)
        silence_write(choice, parts, text);
    else if (choice->parts[line] >= PART_FAULT && choice->parts[line] <= PART_PREEMPTION &&
             choice->parts[line] != PART_EVENT)
        fault_write(choice, line, text);
    else
        sentence_write(choice, line, text);
    server_write(choice, line, text);
    roles_rename(choice->story->view, text, SENTENCE_BYTES);
}

void choice_write(const struct choice *choice)
{
    struct story *const story = choice->story;

    for (uint32_t line = 0; line < story->end; line++) {
        if (!choice->told[line])
            continue;
        story->sentences[story->count].line = line;
        line_write(choice, line, story->sentences[story->count++].text);
    }
}
