/* Describes files in the story of a user's engine: what an event did to them, and which of their
 * unsynced changes survived a power loss. */
#include "sim/view/story.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define PHRASE_BYTES 120u
#define STEPS_MAX    6u /* most steps of an event in one sentence; the last ones are kept */
#define ITEMS_MAX    2u /* most changes harmed by a power loss that a sentence names */
#define ERROR        "error="

/* The latest phrases. Consecutive equal ones count as one. */
struct phrases {
    char last[STEPS_MAX][PHRASE_BYTES];
    uint32_t count;
};

static void phrase_keep(struct phrases *phrases, const char *phrase)
{
    if (phrases->count == 0 || strcmp(phrases->last[(phrases->count - 1) % STEPS_MAX], phrase) != 0)
        (void)snprintf(phrases->last[phrases->count++ % STEPS_MAX], PHRASE_BYTES, "%s", phrase);
}

static void phrases_add(char *text, const struct phrases *phrases)
{
    const uint32_t first = phrases->count > STEPS_MAX ? phrases->count - STEPS_MAX : 0;

    for (uint32_t i = first; i < phrases->count; i++)
        story_add(text, "%s%s", i > first ? ", " : "", phrases->last[i % STEPS_MAX]);
}

/* ---- Operations ------------------------------------------------------------------------------ */

/* Returns the files of an operation: "db", or "a to b". *rest then has its fields. */
static struct text files_of(struct text *rest)
{
    struct text after = *rest;

    if (rest->size > 1 && rest->at[1] == ' ') /* A bad descriptor has no path. */
        return (struct text){"a closed file", strlen("a closed file")};
    struct text files = text_word(&after);
    *rest = after;
    if (text_is(text_word(&after), "to")) {
        const struct text target = text_word(&after);
        files.size = (size_t)(target.at + target.size - files.at);
        *rest = after;
    }
    return files;
}

/* Takes the name of an operation. A `truncate` that makes its file longer is called "extend". */
static struct text operation_of(struct text *rest)
{
    const struct text op = text_word(rest);
    uint64_t size, was;

    if (text_is(op, "truncate") && text_number(*rest, "size", &size) &&
        text_number(*rest, "was", &was) && size > was)
        return (struct text){"extend", strlen("extend")};
    return op;
}

/* Writes "syncs db" for "sync db". Returns false for a successful operation that changes
 * nothing. */
static bool operation_phrase(struct parts parts, char phrase[PHRASE_BYTES])
{
    static const char *const verbs[][3] = {
        {"write", "writes", "write"},
        {"sync", "syncs", "sync"},
        {"datasync", "syncs the data of", "sync the data of"},
        {"truncate", "truncates", "truncate"},
        {"extend", "extends", "extend"},
        {"allocate", "allocates space in", "allocate space in"},
        {"punch", "punches a hole in", "punch a hole in"},
        {"dirsync", "syncs directory", "sync directory"},
        {"rename", "renames", "rename"},
        {"link", "links", "link"},
        {"symlink", "links", "link"},
        {"unlink", "deletes", "delete"},
        {"mkdir", "creates", "create"},
        {"rmdir", "deletes", "delete"},
        {"record", "appends record", "append record"},
        {"unwritten", "never writes some pages of", ""},
        {"evict", "evicts the unwritten pages of", ""},
        {"map", NULL, "map"},
        {"read", NULL, "read"},
        {"open", NULL, "open"},
    };
    const struct text op = operation_of(&parts.detail), files = files_of(&parts.detail);
    const char *how = text_is(parts.word, "submit") ? "starts to " : NULL, *verb = NULL;
    char result[48] = "";
    uint64_t done;

    if (text_number(parts.detail, "done", &done))
        (void)snprintf(result, sizeof result, " (only %llu bytes)", (unsigned long long)done);
    for (struct text word; (word = text_word(&parts.detail)).size > 0;) {
        if (text_is(word, "interrupted")) {
            how = "is about to ";
        } else if (text_is(word, "created")) {
            verb = "creates";
        } else if (word.size > strlen(ERROR) && memcmp(word.at, ERROR, strlen(ERROR)) == 0) {
            how = "fails to ";
            (void)snprintf(result, sizeof result, " (%.*s)", (int)(word.size - strlen(ERROR)),
                           word.at + strlen(ERROR));
        }
    }
    for (size_t i = 0; verb == NULL && i < sizeof verbs / sizeof verbs[0]; i++)
        verb = text_is(op, verbs[i][0]) ? verbs[i][how != NULL ? 2 : 1] : NULL;
    if (verb != NULL)
        (void)snprintf(phrase, PHRASE_BYTES, "%s%s %.*s%s", how != NULL ? how : "", verb,
                       (int)files.size, files.at, result);
    return verb != NULL;
}

bool story_is_file_call(const struct parts *parts)
{
    return text_is(parts->word, "file") || text_is(parts->word, "submit");
}

uint32_t story_file_calls(struct story *story, uint32_t line, char *text)
{
    const double time = story_time(story, line);
    struct phrases phrases = {.count = 0};
    char phrase[PHRASE_BYTES];

    for (; line < story->end && story_time(story, line) == time; line++) {
        const struct parts parts = story_read(story, line);
        if (!story_is_file_call(&parts))
            break;
        if (operation_phrase(parts, phrase))
            phrase_keep(&phrases, phrase);
    }
    if (phrases.count > 0)
        story_add(text, phrases.count > STEPS_MAX ? "; ..., " : "; ");
    phrases_add(text, &phrases);
    return line - 1;
}

bool story_file_call(struct parts parts, char *text)
{
    char phrase[PHRASE_BYTES];

    if (!story_is_file_call(&parts) || !operation_phrase(parts, phrase))
        return false;
    story_add(text, "%s", phrase);
    return true;
}

/* ---- Power losses ---------------------------------------------------------------------------- */

enum { KEPT, TORN, GARBAGE, ZEROS, LOST, OUTCOMES };

static const char *const outcomes[OUTCOMES][2] = {
    [KEPT] = {"kept", "keeps"},
    [TORN] = {"disk-sector-torn", "keeps only part of"},
    [GARBAGE] = {"disk-sector-garbage", "has garbage in"},
    [ZEROS] = {"disk-size-wrong", "keeps only the size of"},
    [LOST] = {"disk-sector-lost", "loses"},
};

/* Returns the row of `outcomes`, or OUTCOMES if the line is none. *parts then starts at the change.
 */
static size_t outcome_of(struct parts *parts)
{
    const struct text name = parts->what == WHAT_FAULT ? text_word(&parts->detail) : parts->word;
    struct text rest = parts->detail;
    size_t row = 0;

    if (text_is(name, "disk-entry-lost") ||
        (text_is(name, "disk-size-wrong") && !text_is(text_word(&rest), "write")))
        return LOST;
    while (row < OUTCOMES && !text_is(name, outcomes[row][0]))
        row++;
    return row;
}

bool story_is_file_outcome(struct parts parts)
{
    return outcome_of(&parts) < OUTCOMES;
}

/* A name such as "log" or "1" may be an ordinary word of the message. */
bool story_names_file(const char *message, const char *path)
{
    const char *const slash = strrchr(path, '/'), *const name = slash != NULL ? slash + 1 : path;

    for (const char *at = message; name[0] != '\0' && (at = strstr(at, name)) != NULL; at++) {
        const int before = at > message ? (unsigned char)at[-1] : ' ',
                  after = (unsigned char)at[strlen(name)];
        if (!isalnum(before) && !isalnum(after) &&
            (before == '/' ||
             (strpbrk(name, "._-0123456789") != NULL && name[strspn(name, "0123456789")] != '\0')))
            return true;
    }
    return false;
}

struct change {
    uint32_t line;
    size_t outcome;
    bool of_name;  /* A sync of its directory would have made it durable. */
    bool implied;  /* No decision chose its outcome. */
    bool promised; /* An acknowledgement has followed it. */
    bool is_named; /* The failure names its file. */
    char phrase[PHRASE_BYTES];
    char file[PHRASE_BYTES];   /* empty for a record */
    char before[PHRASE_BYTES]; /* the later step that depended on it, or empty */
};

static const char *harmed_path(const struct change *change)
{
    const char *const space = strrchr(change->file, ' '); /* A rename has two. */

    return space != NULL ? space + 1 : change->file;
}

/* Returns false if the line is not the outcome of a power loss. The trace has times in
 * nanoseconds. */
static bool change_read(struct story *story, uint32_t line, struct change *change)
{
    static const char *const nouns[][2] = {
        {"truncate", "the truncation of"}, {"extend", "the extension of"},
        {"allocate", "the allocation in"}, {"punch", "the hole in"},
        {"create", "the creation of"},     {"mkdir", "the creation of"},
        {"symlink", "the creation of"},    {"link", "the link"},
        {"unlink", "the deletion of"},     {"rmdir", "the deletion of"},
        {"rename", "the rename of"},
    };
    static const char *const steps[][2] = {
        {"replied", "the reply"}, {"promised", "the promise"}, {"renamed", "its rename"}};
    enum { FIRST_NAME = 4, RENAMED = 2 };
    struct parts parts = story_read(story, line);
    uint64_t offset, length, number;
    char noun[PHRASE_BYTES / 2 + 10] = "record";

    *change = (struct change){.line = line, .outcome = outcome_of(&parts)};
    if (change->outcome == OUTCOMES)
        return false;
    const struct text op = operation_of(&parts.detail), files = files_of(&parts.detail);
    if (text_number(parts.detail, "offset", &offset) &&
        text_number(parts.detail, "length", &length))
        (void)snprintf(noun, sizeof noun, "the write of %llu bytes at %llu of",
                       (unsigned long long)length, (unsigned long long)offset);
    for (size_t i = 0; i < sizeof nouns / sizeof nouns[0]; i++) {
        if (text_is(op, nouns[i][0])) {
            (void)snprintf(noun, sizeof noun, "%s", nouns[i][1]);
            change->of_name = i >= FIRST_NAME;
        }
    }
    (void)snprintf(change->phrase, PHRASE_BYTES, "%s %.*s", noun, (int)files.size, files.at);
    if (!text_is(op, "record"))
        (void)snprintf(change->file, PHRASE_BYTES, "%.*s", (int)files.size, files.at);
    change->is_named = story_names_file(story->subject.why, harmed_path(change));
    change->implied = text_number(parts.detail, "implied", &number);
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        if (!text_number(parts.detail, steps[i][0], &number))
            continue;
        const uint64_t us = (number + 500) / 1000;
        change->promised |= i != RENAMED;
        (void)snprintf(change->before, PHRASE_BYTES, "%s at %.9g ms", steps[i][1],
                       (double)us / 1000);
    }
    return true;
}

bool story_file_harmed(struct story *story, uint32_t line, char *text)
{
    struct change change;

    if (!change_read(story, line, &change) || change.outcome == KEPT || change.implied)
        return false;
    story_add(text, "%s", harmed_path(&change));
    return true;
}

/* A file that the failure names matters most, and then an acknowledged change. A lost directory
 * entry loses all the data of its file. */
static uint32_t weight_of(const struct change *change)
{
    return 1 + 8u * change->is_named + 4u * change->promised + 2u * (change->before[0] != '\0') +
           change->of_name;
}

uint32_t story_file_worst(struct story *story, uint32_t line)
{
    struct change change, worst = {.line = VIEW_NONE};

    for (; line < story->end && change_read(story, line, &change); line++) {
        if (change.outcome != KEPT && !change.implied &&
            (worst.line == VIEW_NONE || weight_of(&worst) <= weight_of(&change)))
            worst = change;
    }
    return worst.line;
}

/* A torn in-place write does not indicate a missing sync, unless something relied on it. Returns
 * whether a sync was missing. */
static bool harm_add(char *text, const struct change *harm, const struct change *survivor)
{
    const bool overtaken = survivor->line != VIEW_NONE && survivor->line > harm->line;
    const char *const before = harm->before[0] != '\0' ? harm->before
                               : overtaken             ? survivor->phrase
                               : harm->outcome == LOST ? "the power loss"
                                                       : NULL;

    story_add(text, " %s %s", outcomes[harm->outcome][1], harm->phrase);
    if (before == NULL || harm->file[0] == '\0')
        return false;
    story_add(text, ", because %s was not synced before %s",
              harm->of_name ? "its directory" : harm->file, before);
    return true;
}

/* Names the system call that would have made a change durable. */
static void missing_call_add(char *text, const struct change *harm)
{
    const char *const path = harmed_path(harm);
    const char *const slash = strrchr(path, '/');

    if (!harm->of_name)
        story_add(text, " (missing: fsync of %s)", path);
    else if (slash != NULL)
        story_add(text, " (missing: fsync of the directory %.*s)", (int)(slash - path), path);
    else
        story_add(text, " (missing: fsync of the working directory)");
}

/* If several calls would have been needed to save all, the failure may not depend on this one. */
static bool one_call_saves_all(struct story *story, uint32_t line, const struct change *harm)
{
    char own[SENTENCE_BYTES] = "";
    struct change change;

    missing_call_add(own, harm);
    for (; line < story->end && change_read(story, line, &change); line++) {
        char other[SENTENCE_BYTES] = "";
        missing_call_add(other, &change);
        if (change.outcome != KEPT && !change.implied && strcmp(own, other) != 0)
            return false;
    }
    return true;
}

/* Names the last change that has overtaken a harmed one, although no decision chose it. */
static void overtakers_add(struct story *story, const struct change *harm, char *text)
{
    struct change change, last = {.line = VIEW_NONE};
    uint32_t count = 0;

    for (uint32_t line = harm->line; line < story->end && change_read(story, line, &change);
         line++) {
        if (change.outcome == KEPT) {
            last = change;
            count++;
        }
    }
    if (count > 0)
        story_add(text, "; keeps %s", last.phrase);
    if (count > 1)
        story_add(text, " and %u more change%s", count - 1, count > 2 ? "s" : "");
}

/* After `min`, a power loss harms only the changes that the failure needs. Otherwise this reports
 * the most likely causes, and counts the rest. */
void story_file_outcomes(struct story *story, uint32_t line, bool with_call, char *text)
{
    struct change change, harms[ITEMS_MAX], survivor = {.line = VIEW_NONE};
    const uint32_t first = line;
    uint32_t told = 0, harmed = 0, kept = 0;

    for (; line < story->end && change_read(story, line, &change); line++) {
        *(change.outcome == KEPT ? &kept : &harmed) += 1;
        if (change.outcome == KEPT && !change.implied)
            survivor = change;
        if (change.outcome == KEPT || change.implied)
            continue;
        uint32_t place = told < ITEMS_MAX ? told++ : ITEMS_MAX;
        for (; place > 0 && weight_of(&harms[place - 1]) <= weight_of(&change); place--) {
            if (place < ITEMS_MAX)
                harms[place] = harms[place - 1];
        }
        if (place < ITEMS_MAX)
            harms[place] = change;
    }
    for (uint32_t i = 0; i < told; i++) {
        story_add(text, "%s", i > 0 ? ";" : "");
        if (harm_add(text, &harms[i], &survivor) && with_call && i == 0 &&
            one_call_saves_all(story, first, &harms[i]))
            missing_call_add(text, &harms[i]);
    }
    if (harmed > told)
        story_add(text, "; loses %u more change%s", harmed - told, harmed - told > 1 ? "s" : "");
    if (survivor.line != VIEW_NONE)
        story_add(text, "%s keeps %s", harmed > 0 ? ";" : "", survivor.phrase);
    else if (told > 0)
        overtakers_add(story, &harms[0], text);
    else if (harmed == 0 && kept > 0)
        story_add(text, " loses no data");
}

/* ---- Rot ------------------------------------------------------------------------------------- */

/* A path may have spaces, so it ends at the last occurrence of the field that follows it. */
bool story_file_damage(struct parts parts, char *text)
{
    const struct text fault = text_word(&parts.detail), what = text_word(&parts.detail);
    const bool truncated = text_is(what, "truncated");
    const char *const field = truncated ? " size=" : " offset=";
    const char *const path = parts.detail.at + 1;
    size_t size = parts.detail.size;
    uint64_t number = 0, was = 0;

    if (parts.what != WHAT_FAULT || (!truncated && !text_is(what, "sector")))
        return false;
    while (size > 0 && (size + strlen(field) > parts.detail.size ||
                        memcmp(parts.detail.at + size, field, strlen(field)) != 0))
        size--;
    const struct text fields = {parts.detail.at + size, parts.detail.size - size};
    if (size == 0 || !text_number(fields, truncated ? "size" : "offset", &number))
        return false;
    if (truncated && text_number(fields, "was", &was))
        story_add(text, " has %.*s truncated from %llu to %llu bytes", (int)size - 1, path,
                  (unsigned long long)was, (unsigned long long)number);
    else
        story_add(text, " has the sector at %llu of %.*s %s", (unsigned long long)number,
                  (int)size - 1, path, text_is(fault, "disk-rot") ? "rot" : "become unreadable");
    return true;
}
