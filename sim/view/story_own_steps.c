/* Chooses the programs' own steps for a story: their calls on files and connections. A mistake
 * shows in what a program does for the operations that go wrong, and just after an error. */
#include "sim/view/story_programs.h"

#include <string.h>

#define CALLER_LINES   8u   /* A caller precedes its call by at most so many lines. */
#define HIT_MAX        3u   /* operations that faults have hit */
#define FEW_OPERATIONS 12u  /* If a run has only so many, it probably needs them all. */
#define SOCKETS_MAX    4u   /* failed calls and connects of one operation */
#define ERROR_BYTES    24u  /* So much of an error identifies it. */
#define SENDS_LINES    400u /* A send is compared with those among so many earlier lines. */

/* Returns the last part of a frame's function, without what wrappers add to it. */
static struct text method_of(struct text frame)
{
    const char *const place = memmem(frame.at, frame.size, " at ", 4);
    const char *end = place != NULL ? place : frame.at + frame.size;

    end -= end - frame.at > 3 && memcmp(end - 3, "-fm", 3) == 0 ? 3 : 0;
    const char *start = end;
    while (start > frame.at && start[-1] != '.' && start[-1] != ':')
        start--;
    start += start < end && *start == '_';
    return (struct text){start, (size_t)(end - start)};
}

/* Of "f <- g <- h", this leaves out a function that only wraps one of its own name, whatever calls
 * `main`, and the source lines of all but the first two. */
static void functions_write(struct text rest, uint32_t most, char *text)
{
    struct text last = {"", 0};

    for (uint32_t count = 0; count < most && rest.size > 1 && !text_is(last, "main");) {
        const char *const arrow = memmem(rest.at + 1, rest.size - 1, " <- ", 4);
        const size_t size = arrow != NULL ? (size_t)(arrow - rest.at) : rest.size;
        const struct text frame = {rest.at + 1, size - 1}, method = method_of(frame);
        const char *const place = count >= 2 ? memmem(frame.at, frame.size, " at ", 4) : NULL;
        rest =
            arrow != NULL ? (struct text){arrow + 3, rest.size - size - 3} : (struct text){"", 0};
        if (method.size == last.size && memcmp(method.at, last.at, last.size) == 0)
            continue;
        story_add(text, "%s%.*s",
                  count == 0   ? ""
                  : count == 1 ? ", called from "
                               : ", from ",
                  (int)(place != NULL ? (size_t)(place - frame.at) : frame.size), frame.at);
        last = method;
        count++;
    }
}

struct caller caller_read(struct story *story, uint32_t line, uint32_t most)
{
    struct caller caller = {"", ""};
    struct text rest = {"", 0};

    for (uint32_t at = line; at-- > 0 && line - at <= CALLER_LINES && rest.size == 0;) {
        struct parts parts = story_read(story, at);
        if (parts.time != story_time(story, line) ||
            text_among(parts.word, "socket stall preempt") ||
            (text_is(parts.word, "file") &&
             !text_among(text_word(&parts.detail), "unwritten evict")))
            break;
        if (text_is(parts.word, "caller") && parts.node == story_node(story, line))
            rest = parts.detail;
    }
    (void)text_word(&rest);
    const struct text call = text_word(&rest);
    (void)snprintf(caller.call, sizeof caller.call, "%.*s", (int)call.size, call.at);
    (void)text_word(&rest);
    functions_write(rest, most, caller.functions);
    return caller;
}

static bool is_unknown(struct story *story, uint32_t reply)
{
    const struct parts parts = story_read(story, reply);

    return parts.what == WHAT_REPLY && !text_among(clients_status(parts.detail), "ok failed");
}

/* ---- Connections ----------------------------------------------------------------------------- */

/* Returns what a client does in a line, such as "sends to n1 'bytes'", or nothing. */
static struct text socket_step(const struct choice *choice, uint32_t line, uint32_t client)
{
    char name[WORD_BYTES];

    if (choice->parts[line] != PART_SOCKET)
        return (struct text){"", 0};
    struct text rest = story_read(choice->story, line).detail;
    (void)snprintf(name, sizeof name, "c%u", client);
    const bool is_own = text_is(text_word(&rest), name);
    (void)text_word(&rest);
    return is_own ? rest : (struct text){"", 0};
}

static bool step_is(struct text step, const char *words)
{
    return step.size > strlen(words) && memcmp(step.at + 1, words, strlen(words)) == 0;
}

static bool step_fails(struct text step)
{
    return step_is(step, "fails") || step_is(step, "reads the end");
}

uint32_t send_repeated(const struct choice *choice, uint32_t line)
{
    struct text rest = story_read(choice->story, line).detail, name = text_word(&rest);
    char own[SENTENCE_BYTES] = "";

    name = (struct text){name.at + (name.size > 0), name.size - (name.size > 0)};
    const uint32_t client = (uint32_t)text_digits(&name);
    rest = socket_step(choice, line, client);
    if (!step_is(rest, "sends"))
        return VIEW_NONE;
    story_add(own, "%.*s", (int)rest.size, rest.at);
    bool broke = false; /* Callers at once may send equal bytes by chance. */
    for (uint32_t at = line; at-- > 0 && line - at < SENDS_LINES;) {
        uint64_t asker = 0;
        if (view_line_at(choice->story->view, at)->what == WHAT_REQUEST &&
            text_number(story_read(choice->story, at).detail, "client", &asker) && asker == client)
            break;
        const struct text step = socket_step(choice, at, client);
        if (broke && text_is(step, own))
            return at;
        broke |= step_fails(step) || step_is(step, "closes");
    }
    return VIEW_NONE;
}

/* Tells the failed calls and the connects of an operation, and what it sends twice. Without those,
 * it tells the first send and the last read. */
static void sockets_tell(struct choice *choice, const struct span *span)
{
    uint32_t sent = VIEW_NONE, read = VIEW_NONE, failed = VIEW_NONE, again = VIEW_NONE, count = 0;

    for (uint32_t line = span->first; line < span->last; line++) {
        const struct text step = socket_step(choice, line, span->client);
        const bool fails = step_fails(step);
        const bool sends = step_is(step, "sends"), reads = step_is(step, "reads from");
        if ((fails || step_is(step, "connects") || step_is(step, "closes")) &&
            count++ < SOCKETS_MAX)
            choice_tell(choice, line);
        failed = fails && failed == VIEW_NONE ? line : failed;
        sent = sends && sent == VIEW_NONE ? line : sent;
        read = reads ? line : read;
        if (sends && again == VIEW_NONE && send_repeated(choice, line) != VIEW_NONE)
            again = line;
    }
    choice_tell(choice, again != VIEW_NONE ? send_repeated(choice, again) : sent);
    choice_tell(choice, again);
    choice_tell(choice, read);
    const bool waits = failed == VIEW_NONE && is_unknown(choice->story, span->last);
    if ((waits ? sent : failed) >= choice->own_step)
        return;
    choice->own_step = waits ? sent : failed;
    choice->own_remark = waits && read == VIEW_NONE ? " and reads no answer in time" : "";
}

/* ---- Files ----------------------------------------------------------------------------------- */

/* Returns a node's first or last line from `first` to `end` that is at least `part`. */
static uint32_t file_call_find(const struct choice *choice, const struct span *span, enum part part,
                               bool is_last)
{
    uint32_t found = VIEW_NONE;

    for (uint32_t line = span->first; line < span->last && (is_last || found == VIEW_NONE);
         line++) {
        if (choice->parts[line] >= part && story_node(choice->story, line) == span->node)
            found = line;
    }
    return found;
}

/* Tells what a node does with its files next after an error, or how it recovers after a restart. */
static void sequel_tell(struct choice *choice, uint32_t line, bool is_error)
{
    struct span span = {line + 1, line + 1, .node = story_node(choice->story, line)};
    const double until = story_time(choice->story, line) + HIT_US;

    while (span.last < choice->focus && story_time(choice->story, span.last) <= until)
        span.last++;
    if (is_error)
        choice_tell(choice, file_call_find(choice, &span, PART_FILE, false));
    choice_tell(choice, file_call_find(choice, &span, PART_FILE_NAME, false));
}

/* ---- Operations ------------------------------------------------------------------------------ */

/* Returns false unless that row of view->attempts begins an operation. */
static bool span_read(const struct choice *choice, uint32_t row, struct span *span)
{
    const struct view *const view = choice->story->view;
    const struct attempt_row *const attempts = view->attempts.rows;
    const struct operation_row *const operations = view->operations.rows;
    const double client = operations[attempts[row].operation].client;
    const bool ends = row + 1 < view->attempts.count &&
                      attempts[row + 1].operation == attempts[row].operation &&
                      attempts[row + 1].line <= choice->focus;

    *span = (struct span){attempts[row].line, ends ? attempts[row + 1].line : choice->focus,
                          .client = client < UINT32_MAX ? (uint32_t)client : 0};
    return attempts[row].kind == ATTEMPT_ASKED && span->first <= choice->focus;
}

bool has_run_out(const struct choice *choice, uint32_t row)
{
    struct span span;
    uint64_t ms;

    return span_read(choice, row, &span) && is_unknown(choice->story, span.last) &&
           text_number(story_read(choice->story, span.first).detail, "timeout-ms", &ms) &&
           story_time(choice->story, span.last) - story_time(choice->story, span.first) >=
               1000 * (double)ms;
}

/* Says whether a told fault of a client's connection, or of the only node, falls into a span. */
static bool is_hit(const struct choice *choice, const struct span *span, const uint32_t *faults,
                   uint32_t count)
{
    char name[WORD_BYTES];

    (void)snprintf(name, sizeof name, "c%u", span->client);
    for (const uint32_t *fault = faults; fault < faults + count; fault++) {
        char text[SENTENCE_BYTES] = "";
        if (*fault < span->first || *fault > span->last)
            continue;
        fault_write(choice, *fault, text);
        if (text_among((struct text){name, strlen(name)}, text) ||
            (choice->story->view->node_count == 1 && story_node(choice->story, *fault) == 1))
            return true;
    }
    return false;
}

static void end_tell(struct choice *choice, const struct span *span)
{
    const bool ends = view_line_at(choice->story->view, span->last)->what == WHAT_REPLY;

    choice_tell(choice, ends ? span->last : span->first);
}

/* Returns the last told crash that is not of the final check, or VIEW_NONE. */
static uint32_t crash_find(const struct choice *choice)
{
    for (uint32_t line = choice->focus + 1; line-- > 0;) {
        if (choice->told[line] && choice->story->steps[line].kind == STEP_CRASH &&
            choice_is_fault(choice, line))
            return line;
    }
    return VIEW_NONE;
}

static void hit_operations_tell(struct choice *choice)
{
    uint32_t faults[VIEW_STORY_LINES], count = 0, hit = 0;
    struct span span, hits[HIT_MAX];

    for (uint32_t line = 0; line <= choice->focus; line++) {
        if (choice->told[line] && choice->parts[line] != PART_PREEMPTION &&
            choice_is_fault(choice, line))
            faults[count++] = line;
    }
    for (uint32_t row = 0; row < choice->story->view->attempts.count; row++) {
        if (span_read(choice, row, &span) &&
            (is_hit(choice, &span, faults, count) || (count == 0 && has_run_out(choice, row))))
            hits[hit++ % HIT_MAX] = span;
    }
    for (uint32_t i = 0; i < hit && i < HIT_MAX; i++) {
        choice_tell(choice, hits[i].first);
        end_tell(choice, &hits[i]);
        sockets_tell(choice, &hits[i]);
    }
    /* A crash breaks the connections of any client. That is a lead only if one then repeats a
     * request. */
    bool repeats = false;
    for (uint32_t line = 0; line <= choice->focus; line++)
        repeats |= choice->told[line] && choice->parts[line] == PART_SOCKET &&
                   send_repeated(choice, line) != VIEW_NONE;
    if (!repeats && crash_find(choice) != VIEW_NONE)
        choice->own_step = VIEW_NONE;
}

/* Those before the cluster serves, and after the faults, are the same in every run. */
static void few_operations_tell(struct choice *choice)
{
    struct span span, few[FEW_OPERATIONS];
    uint32_t count = 0;

    for (uint32_t row = 0; row < choice->story->view->attempts.count; row++) {
        if (!span_read(choice, row, &span) || span.first < choice->serves ||
            span.first > choice->calm || story_time(choice->story, span.first) == 0)
            continue;
        if (count == FEW_OPERATIONS)
            return;
        few[count++] = span;
    }
    while (count-- > 0) {
        end_tell(choice, &few[count]);
        if (is_unknown(choice->story, few[count].last))
            choice_tell(choice, few[count].first);
    }
}

/* ---- A client that does not recover ---------------------------------------------------------- */

/* Tells when the client first gives the error that it ends with, and the error before that. */
static void first_error_tell(struct choice *choice, uint32_t client, const char *error)
{
    struct span span, first = {.last = VIEW_NONE}, before = {.last = 0};
    const size_t size = strnlen(error, ERROR_BYTES);

    for (uint32_t pass = 0; pass < 2; pass++) {
        for (uint32_t row = 0; row < choice->story->view->attempts.count; row++) {
            if (!span_read(choice, row, &span) || span.client != client || span.last >= first.last)
                continue;
            const struct text reply = story_read(choice->story, span.last).detail;
            if (pass == 0 && memmem(reply.at, reply.size, error, size) != NULL)
                first = span;
            if (pass == 1 && span.last > before.last && is_unknown(choice->story, span.last))
                before = span;
        }
    }
    choice_tell(choice, first.last);
    choice->first_error = first.last;
    if (first.last == VIEW_NONE || before.last == 0)
        return;
    choice_tell(choice, before.first);
    choice_tell(choice, before.last);
    sockets_tell(choice, &before);
}

/* The verdict has "; c1 has failed to". Returns false for any other. If the client has given up its
 * connections before the faults ended, its last call on one shows where. */
static bool stuck_client_tell(struct choice *choice)
{
    static const char mark[] = "; its last error: ";
    const char *const why = choice->story->subject.why, *const error = strstr(why, mark);
    const char *const name = strstr(why, "; c");
    uint32_t step = VIEW_NONE, output = VIEW_NONE;

    if (name == NULL || error == NULL || !text_is(choice->story->subject.property, "liveness"))
        return false;
    const uint32_t client = (uint32_t)text_digits(&(struct text){name + 3, strlen(name + 3)});
    first_error_tell(choice, client, error + strlen(mark));
    for (uint32_t line = 0; line <= choice->focus; line++) {
        if (choice->parts[line] == PART_EVENT &&
            text_is(story_read(choice->story, line).word, "control"))
            break;
        step = socket_step(choice, line, client).size > 0 ? line : step;
        if (choice->parts[line] == PART_OUTPUT &&
            author_of(story_read(choice->story, line)) == VIEW_NODES + client)
            output = line;
    }
    choice->last_step = step < choice->calm ? step : VIEW_NONE;
    choice_tell(choice, choice->last_step);
    choice_tell(choice, output);
    return true;
}

/* ---- The whole ------------------------------------------------------------------------------- */

/* A wrong answer may be the late one to the client's operation before. */
static void predecessor_tell(struct choice *choice, const struct span *wrong)
{
    struct span span, latest = {.last = 0};

    for (uint32_t row = 0; row < choice->story->view->attempts.count; row++) {
        if (span_read(choice, row, &span) && span.client == wrong->client &&
            span.last < wrong->first && span.last > latest.last)
            latest = span;
    }
    const uint32_t left = choice->left;
    sockets_tell(choice, &latest);
    if (choice->left < left)
        choice_tell(choice, latest.last);
}

/* Returns the first call with which the only node shortens a file after its last restart. */
static uint32_t cut_find(const struct choice *choice)
{
    uint32_t cut = VIEW_NONE;
    uint64_t size, was;

    for (uint32_t line = choice->focus + 1; line-- > 0;) {
        if (view_line_at(choice->story->view, line)->what == WHAT_BOOT)
            return story_time(choice->story, line) > 0 ? cut : VIEW_NONE;
        if (choice->parts[line] != PART_FILE_NAME)
            continue;
        const struct text detail = story_read(choice->story, line).detail;
        if (text_number(detail, "size", &size) && text_number(detail, "was", &was) && size > 0 &&
            size < was)
            cut = line;
    }
    return VIEW_NONE;
}

/* What a single node does for the cited operations is on its files. If it does not crash, they may
 * be wrong because of the client. */
static void cited_steps_tell(struct choice *choice)
{
    const uint32_t crash = crash_find(choice);
    uint32_t call = VIEW_NONE;

    choice->cut = choice->span_count > 0 ? cut_find(choice) : VIEW_NONE;
    choice_tell(choice, choice->cut);
    for (uint32_t i = 0; i < choice->span_count; i++) {
        struct span span = choice->spans[i];
        const uint32_t left = choice->left;
        span.node = 1;
        if (crash == VIEW_NONE)
            sockets_tell(choice, &span);
        const uint32_t own = file_call_find(choice, &span, PART_FILE, true);
        choice_tell(choice, choice->left == left ? own : VIEW_NONE);
        call = call == VIEW_NONE && own != VIEW_NONE && choice->told[own] ? own : call;
    }
    if (crash == VIEW_NONE && choice->span_count == 1)
        predecessor_tell(choice, &choice->spans[0]);
    if (crash != VIEW_NONE && choice->span_count > 0) /* This shows how far it has come. */
        call = file_call_find(choice, &(struct span){0, crash, .node = 1}, PART_FILE, true);
    choice_tell(choice, call);
    if (choice->own_step != VIEW_NONE ||
        (crash != VIEW_NONE && call != VIEW_NONE &&
         story_time(choice->story, crash) - story_time(choice->story, call) > HIT_US))
        return;
    choice->own_step = call;
    choice->own_remark =
        crash != VIEW_NONE
            ? " (its last call on a file before it goes down; see also how it recovers)"
            : "";
}

/* In a cluster, the nodes do much at once, and the clients are seldom what is tested. */
void own_steps_tell(struct choice *choice)
{
    bool restarted = false;

    if (!stuck_client_tell(choice))
        hit_operations_tell(choice);
    for (uint32_t line = choice->focus + 1; line-- > 0;) {
        if (!choice->told[line])
            continue;
        const bool boots = view_line_at(choice->story->view, line)->what == WHAT_BOOT;
        if (boots ? !restarted : failed_call_find(choice->story, line) != VIEW_NONE)
            sequel_tell(choice, line, !boots);
        restarted |= boots;
    }
    if (choice->story->view->node_count == 1)
        cited_steps_tell(choice);
    few_operations_tell(choice);
}
