/* The sentences of faults in a story of programs. */
#include "sim/view/story_programs.h"

#include <string.h>

#define OUTAGE_US 30000000.0 /* A longer outage is told with its crash. */
#define CAUSED_US 1000000.0  /* A plan's trigger that is longer ago only sets the time. */

static bool has(struct text text, const char *words)
{
    return memmem(text.at, text.size, words, strlen(words)) != NULL;
}

/* Appends the words of a trace, with `own` in place of the first `theirs`. */
static void reworded_add(char *text, const char *words, const char *theirs, const char *own)
{
    const char *const at = strstr(words, theirs);

    if (at != NULL)
        story_add(text, "%.*s%s%s", (int)(at - words), words, own, at + strlen(theirs));
    else
        story_add(text, "%s", words);
}

enum fault_kind line_fault_kind(struct parts parts)
{
    enum fault_kind kind = 0;

    if (parts.what == WHAT_FAULT) {
        const struct text name = text_word(&parts.detail);
        return fault_kind_named(name.at, name.size);
    }
    for (const struct fault_row *row = fault_rows; kind < FAULT_KIND_NONE; row++, kind++) {
        if (row->trace_word != NULL && text_is(parts.word, row->trace_word) &&
            has(parts.detail, row->trace_phrase))
            break;
    }
    return kind;
}

/* ---- Triggers -------------------------------------------------------------------------------- */

/* Writes "just after n1 answers, ". A failed call needs no trigger that names the same call. */
static void trigger_write(const struct choice *choice, uint32_t fault, bool has_call, char *text)
{
    const uint32_t line = trigger_find(choice, fault);

    if (line == VIEW_NONE)
        return;
    const double delay = story_time(choice->story, fault) - story_time(choice->story, line);
    const struct parts parts = story_read(choice->story, line);
    const char *const colon =
        text_is(parts.word, "trigger") ? memchr(parts.detail.at, ':', parts.detail.size) : NULL;
    const size_t skipped = colon != NULL ? (size_t)(colon + 1 - parts.detail.at) : 0;
    struct text event = {parts.detail.at + skipped, parts.detail.size - skipped}, rest = event;
    const bool before = text_is(text_word(&rest), "before");

    if ((before && has_call) || (delay > CAUSED_US && has(parts.detail, "of the plan:")))
        return;
    if (text_is(parts.word, "aim"))
        story_add(text, before ? "just before" : "after ");
    else if (delay > HIT_US)
        story_add(text, "%.0f ms after", delay / 1000);
    else
        story_add(text, !before ? "just after" : delay > 0 ? "about when" : "just before");
    event = before ? rest : event;
    story_add(text, "%.*s, ", (int)event.size, event.at);
}

/* ---- Disks ----------------------------------------------------------------------------------- */

/* Adds "write of 40 bytes to journal.log fails with EIO". */
static void failed_call_write(struct story *story, uint32_t fault, uint32_t line, char *text)
{
    const struct caller caller = caller_read(story, line, 0);
    uint64_t length = 0, done, pages = 0;

    for (uint32_t at = fault + 1; at < line; at++)
        (void)text_number(story_read(story, at).detail, "pages", &pages);
    struct text rest = story_read(story, line).detail;
    const struct text call = text_word(&rest), file = text_word(&rest);
    const struct text error = programs_field(rest, "error=");
    if (text_is(call, "write") && text_number(rest, "length", &length))
        story_add(text, "write of %llu byte%s to", (unsigned long long)length,
                  length == 1 ? "" : "s");
    else if (caller.call[0] != '\0' && text_among(call, "sync datasync dirsync map") &&
             (strstr(caller.call, "sync") != NULL || text_is(call, "map")))
        story_add(text, "%s of", caller.call);
    else
        story_add(text, "%.*s of", (int)call.size, call.at);
    story_add(text, "%s %.*s ", text_is(call, "dirsync") ? " the directory" : "", (int)file.size,
              file.at);
    if (error.size > 0)
        story_add(text, "fails with %.*s", (int)error.size, error.at);
    else if (text_number(rest, "done", &done))
        story_add(text, "stops after %llu bytes", (unsigned long long)done);
    else
        story_add(text, "returns no error");
    if (pages > 0)
        story_add(text, ", and %llu page%s never reach%s the disk", (unsigned long long)pages,
                  pages == 1 ? "" : "s", pages == 1 ? "es" : "");
}

/* The power may also fail after a reply or a promise, and then no call precedes this line. */
static void crash_at_io_write(struct story *story, uint32_t line, uint32_t node, char *text)
{
    const uint32_t before = line - (line > 0);
    const struct parts call = story_read(story, before);

    story_add(text, "n%u ", node);
    if (story_time(story, before) == story_time(story, line) && call.node == node &&
        story_file_call(call, text))
        story_add(text, ", and loses power");
    else
        story_add(text, "loses power");
}

static void clock_step_write(struct parts parts, char *text)
{
    static const struct {
        const char *name;
        uint64_t ms;
    } units[] = {
        {"days", 86400000}, {"hours", 3600000}, {"minutes", 60000}, {"s", 1000}, {"ms", 1}};
    const uint64_t shift = text_detail(parts.detail);
    const bool back = (int64_t)shift < 0;
    const uint64_t ms = (back ? -shift : shift) / 1000000;
    size_t unit = 0;

    while (units[unit].ms > 1 && ms < 2 * units[unit].ms)
        unit++;
    story_add(text, "the wall clock of n%u jumps %s by %.3g %s", parts.node,
              back ? "back" : "forward", (double)ms / (double)units[unit].ms, units[unit].name);
}

/* The line after such a fault says where the reset came. Returns false if there is none. */
static bool reset_write(struct story *story, uint32_t line, char *text)
{
    if (line + 1 >= story->end || !text_is(story_read(story, line + 1).word, "reset"))
        return false;
    const struct parts parts = story_read(story, line + 1);
    if (parts.node != 0)
        story_add(text, "n%u ", parts.node);
    story_add(text, "%.*s", (int)parts.detail.size, parts.detail.at);
    return true;
}

/* The length of an outage matters to those who wait for the node. */
static void outage_add(const struct choice *choice, uint32_t crash, char *text)
{
    const struct story *const story = choice->story;
    uint32_t line = crash;

    while (line < story->end && (view_line_at(story->view, line)->what != WHAT_BOOT ||
                                 story_node(story, line) != story_node(story, crash)))
        line++;
    const double us = line < story->end ? story_time(story, line) - story_time(story, crash) : 0;
    if (us >= OUTAGE_US)
        story_add(text, ", and stays down for %.0f s", us / 1e6);
}

/* ---- Threads --------------------------------------------------------------------------------- */

void thread_place_read(struct story *story, uint32_t line, char text[SENTENCE_BYTES])
{
    const struct caller caller = caller_read(story, line, 2);
    const struct text detail = story_read(story, line).detail;
    const char *const in = memmem(detail.at, detail.size, " in ", 4);
    const size_t skipped = in != NULL ? (size_t)(in + 4 - detail.at) : 0;

    if (caller.functions[0] != '\0')
        memcpy(text, caller.functions, SENTENCE_BYTES);
    else
        (void)snprintf(text, SENTENCE_BYTES, "%.*s", (int)(detail.size - skipped),
                       detail.at + skipped);
}

bool thread_places_equal(const char *one, const char *other)
{
    const char *const line = strstr(one, " at "), *const caller = strstr(one, ", called from ");
    const char *const others = strstr(other, ", called from ");

    if (line == NULL || (caller != NULL && caller < line))
        return strcmp(one, other) == 0;
    return strncmp(one, other, (size_t)(line + 4 - one)) == 0 &&
           strcmp(caller != NULL ? caller : "", others != NULL ? others : "") == 0;
}

static void repeats_add(const struct choice *choice, uint32_t line, char *text)
{
    char own[SENTENCE_BYTES], other[SENTENCE_BYTES];
    uint32_t count = 0, first = line;

    thread_place_read(choice->story, line, own);
    for (uint32_t at = 0; at <= line; at++) {
        if (choice->parts[at] != choice->parts[line])
            continue;
        thread_place_read(choice->story, at, other);
        if (thread_places_equal(own, other) && count++ == 0)
            first = at;
    }
    if (count > 1)
        story_add(text, " [the last of %u delays there since %.3f ms]", count,
                  story_time(choice->story, first) / 1000);
}

/* The line is "thread 9 (name) is preempted for 1.000 ms in place". That place may be in an
 * interpreter, so the thread's own function replaces it. */
static void delay_write(const struct choice *choice, uint32_t line, char *text)
{
    char place[SENTENCE_BYTES], words[SENTENCE_BYTES] = "";

    thread_place_read(choice->story, line, place);
    const struct parts parts = story_read(choice->story, line);
    const char *const in = memmem(parts.detail.at, parts.detail.size, " in ", 4);
    story_add(words, "%.*s", in != NULL ? (int)(in + 4 - parts.detail.at) : 0, parts.detail.at);
    if (parts.node != 0 && !choice->story->view->of_test)
        story_add(text, "n%u ", parts.node);
    reworded_add(text, words, " is preempted ", " is delayed ");
    story_add(text, "%s", place);
    repeats_add(choice, line, text);
    const char *const length = strstr(words, " for ");
    const double waited = story_time(choice->story, choice->focus) - parts.time;
    if (length != NULL &&
        waited + 1 < 1000 * (double)text_digits(&(struct text){length + 5, strlen(length + 5)}))
        story_add(text, "; the failure comes before it continues");
}

/* ---- Any fault ------------------------------------------------------------------------------- */

static void kind_write(const struct choice *choice, uint32_t line, char *text)
{
    struct story *const story = choice->story;
    const uint8_t node = story_node(story, line);
    const enum fault_kind kind = line_fault_kind(story_read(story, line));
    char sentence[SENTENCE_BYTES];

    if (kind == FAULT_KIND_CONNECTION_RESET && reset_write(story, line, text))
        return;
    if (is_clock_step(story_read(story, line))) {
        clock_step_write(story_read(story, line), text);
    } else if (kind == FAULT_KIND_CRASH_AT_IO) {
        crash_at_io_write(story, line, node, text);
    } else if (kind == FAULT_KIND_TERMINATE) {
        story_add(text, "n%u gets SIGTERM", node);
    } else if (story->steps[line].kind != STEP_NONE && kind != FAULT_KIND_CONNECTION_RESET) {
        story_sentence(story, line, 0, sentence);
        story_add(text, "%s", sentence);
    } else {
        story_add(text, node != 0 ? "n%u" : "a client", node);
        struct text detail = story_read(story, line).detail;
        story_fault_add(text, text_word(&detail));
    }
}

void fault_write(const struct choice *choice, uint32_t line, char *text)
{
    struct story *const story = choice->story;
    const uint32_t call = failed_call_find(story, line);
    const uint8_t node = story_node(story, line);
    char subject[WORD_BYTES];

    if (choice->parts[line] == PART_FAULT && choice_is_fault(choice, line))
        trigger_write(choice, line, call != VIEW_NONE, text);
    const struct parts parts = story_read(story, line);
    (void)snprintf(subject, sizeof subject, "after n%u ", node);
    if (call != VIEW_NONE) {
        story_add(text, strstr(text, subject) != NULL ? "its " : "n%u's ", node);
        failed_call_write(story, line, call, text);
    } else if (choice->parts[line] == PART_STALL || choice->parts[line] == PART_PREEMPTION) {
        delay_write(choice, line, text);
    } else if (parts.what != WHAT_FAULT) {
        if (node != 0)
            story_add(text, "n%u ", node);
        char words[SENTENCE_BYTES] = "";
        story_add(words, "%.*s", (int)parts.detail.size, parts.detail.at);
        reworded_add(text, words, " closed after ", " cut after ");
        if (text_is(parts.word, "network") && has(parts.detail, " silently"))
            story_add(text, ": packets vanish, and neither end is told");
    } else if (!story_file_damage(parts, (char[SENTENCE_BYTES]){""})) {
        kind_write(choice, line, text);
    } else {
        story_add(text, "n%u", node);
        (void)story_file_damage(parts, text);
    }
    if (story->steps[line].kind == STEP_CRASH)
        outage_add(choice, line, text);
    if (choice_is_check(choice, line))
        story_add(text, ", for the final check");
}
