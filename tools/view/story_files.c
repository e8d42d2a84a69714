/* The words for files in the story of a user's engine: what an event did to them, and what a power
 * loss left of their unsynced changes. */
#include "tools/view/story.h"

#include <stdio.h>
#include <string.h>

#define PHRASE_BYTES 120u
#define STEPS_MAX    6u /* A sentence has the last so many steps of an event. */
#define ITEMS_MAX    2u /* It names the last so many changes with the same outcome. */

/* This keeps the latest phrases. Equal ones in a row count as one. */
struct phrases {
    char last[STEPS_MAX][PHRASE_BYTES];
    uint32_t count;
};

static void phrase_keep(struct phrases *phrases, const char *phrase)
{
    if (phrases->count == 0 || strcmp(phrases->last[(phrases->count - 1) % STEPS_MAX], phrase) != 0)
        (void)snprintf(phrases->last[phrases->count++ % STEPS_MAX], PHRASE_BYTES, "%s", phrase);
}

static void phrases_add(char *text, const struct phrases *phrases, uint32_t most)
{
    const uint32_t first = phrases->count > most ? phrases->count - most : 0;

    for (uint32_t i = first; i < phrases->count; i++)
        story_add(text, "%s%s", i > first ? ", " : "", phrases->last[i % STEPS_MAX]);
}

/* ---- Operations ------------------------------------------------------------------------------ */

/* Writes "syncs db" for "sync db". Returns false if the operation changes nothing, and succeeds. */
static bool operation_phrase(struct parts parts, char phrase[PHRASE_BYTES])
{
    static const char *const verbs[][3] = {
        {"write", "writes", "write"},
        {"sync", "syncs", "sync"},
        {"truncate", "truncates", "truncate"},
        {"dirsync", "syncs directory", "sync directory"},
        {"rename", "renames", "rename"},
        {"unlink", "deletes", "delete"},
        {"mkdir", "creates", "create"},
        {"rmdir", "deletes", "delete"},
        {"record", "appends record", "append record"},
        {"read", NULL, "read"},
        {"open", NULL, "open"},
    };
    const struct text op = text_word(&parts.detail);
    struct text object = text_word(&parts.detail);
    const char *how = text_is(parts.word, "submit") ? "starts to" : NULL;

    for (struct text word; (word = text_word(&parts.detail)).size > 0;) {
        if (text_is(word, "to") && (word = text_word(&parts.detail)).size > 0)
            object.size = (size_t)(word.at + word.size - object.at);
        else if (text_is(word, "interrupted"))
            how = "is about to";
        else if (text_is(word, "error=EIO") || text_is(word, "error=ENOSPC"))
            how = "fails to";
    }
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        if (!text_is(op, verbs[i][0]) || (how == NULL && verbs[i][1] == NULL))
            continue;
        (void)snprintf(phrase, PHRASE_BYTES, "%s%s%s %.*s", how != NULL ? how : "",
                       how != NULL ? " " : "", verbs[i][how != NULL ? 2 : 1], (int)object.size,
                       object.at);
        return true;
    }
    return false;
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
    phrases_add(text, &phrases, STEPS_MAX);
    return line - 1;
}

/* ---- Power losses ---------------------------------------------------------------------------- */

static const char *const outcomes[][2] = {
    {"kept", "keeps"},
    {"disk-sector-torn", "keeps only part of"},
    {"disk-sector-garbage", "has garbage in"},
    {"disk-size-wrong", "keeps only the size of"},
    {"disk-sector-lost", "loses"},
};
#define OUTCOMES (sizeof outcomes / sizeof outcomes[0])

/* Returns the row of `outcomes`, or OUTCOMES if the line is none. *parts then starts at the change.
 */
static size_t outcome_of(struct parts *parts)
{
    const struct text name = parts->what == WHAT_FAULT ? text_word(&parts->detail) : parts->word;
    struct text rest = parts->detail;
    size_t row = 0;

    if (text_is(name, "disk-entry-lost") ||
        (text_is(name, "disk-size-wrong") && text_is(text_word(&rest), "truncate")))
        return OUTCOMES - 1;
    while (row < OUTCOMES && !text_is(name, outcomes[row][0]))
        row++;
    return row;
}

bool story_is_file_outcome(struct parts parts)
{
    return outcome_of(&parts) < OUTCOMES;
}

static void change_phrase(struct text change, char phrase[PHRASE_BYTES])
{
    static const char *const nouns[][2] = {
        {"create", "the creation of"}, {"mkdir", "the creation of"},
        {"unlink", "the deletion of"}, {"rmdir", "the deletion of"},
        {"rename", "the rename of"},   {"truncate", "the truncation of"},
    };
    const struct text op = text_word(&change);
    struct text rest = change;
    struct text path = text_word(&rest);
    const char *noun = "record";
    uint64_t offset, length;

    if (text_number(change, "offset", &offset) && text_number(change, "length", &length)) {
        (void)snprintf(phrase, PHRASE_BYTES, "the write of %llu bytes at %llu of %.*s",
                       (unsigned long long)length, (unsigned long long)offset, (int)path.size,
                       path.at);
        return;
    }
    for (size_t i = 0; i < sizeof nouns / sizeof nouns[0]; i++)
        noun = text_is(op, nouns[i][0]) ? nouns[i][1] : noun;
    if (text_is(op, "rename"))
        path.size += rest.size;
    (void)snprintf(phrase, PHRASE_BYTES, "%s %.*s", noun, (int)path.size, path.at);
}

void story_file_outcomes(struct story *story, uint32_t line, char *text)
{
    struct phrases phrases[OUTCOMES] = {{.count = 0}};
    char phrase[PHRASE_BYTES];
    const char *before = " ";

    for (; line < story->end; line++) {
        struct parts parts = story_read(story, line);
        const size_t row = outcome_of(&parts);
        if (row == OUTCOMES)
            break;
        change_phrase(parts.detail, phrase);
        phrase_keep(&phrases[row], phrase);
    }
    for (size_t row = 0; row < OUTCOMES; row++) {
        if (phrases[row].count == 0)
            continue;
        story_add(text, "%s%s ", before, outcomes[row][1]);
        phrases_add(text, &phrases[row], ITEMS_MAX);
        if (phrases[row].count > ITEMS_MAX)
            story_add(text, " and %u earlier changes", phrases[row].count - ITEMS_MAX);
        before = "; ";
    }
}
