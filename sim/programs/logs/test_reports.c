/* Reports in JUnit's XML, of which only this matters:
 *
 *     <testsuite> or <testsuites>, as the root
 *       <testcase classname="org.example.StoreTest" name="joins">
 *         <failure message="..."> or <error message="..."> or <skipped>
 *
 * The reader takes one byte at a time and keeps only the current tag, so no file needs more memory
 * than another. A test counts once its element has ended. */
#include "sim/programs/logs/test_table.h"

#include <stdio.h>
#include <stdlib.h>

#define BLANKS " \t\r\n"

/* Decodes the reference at *at, and moves to its last byte. One beyond ASCII stays as it is. */
static char reference_take(const char **at)
{
    static const struct {
        const char *name;
        char byte;
    } entities[] = {
        {"&lt;", '<'}, {"&gt;", '>'}, {"&amp;", '&'}, {"&quot;", '"'}, {"&apos;", '\''}};
    char *end = NULL;

    for (size_t i = 0; i < sizeof entities / sizeof entities[0]; i++) {
        if (strncmp(*at, entities[i].name, strlen(entities[i].name)) == 0) {
            *at += strlen(entities[i].name) - 1;
            return entities[i].byte;
        }
    }
    if ((*at)[1] != '#')
        return '&';
    const bool is_hex = (*at)[2] == 'x';
    const unsigned long code = strtoul(*at + 2 + is_hex, &end, is_hex ? 16 : 10);
    if (*end != ';' || code >= 0x80)
        return '&';
    *at = end;
    return (char)code;
}

/* Writes "" if the tag lacks the attribute. Control characters become spaces. */
static void attribute_get(const char *tag, const char *name, char value[LINE_BYTES])
{
    size_t used = 0;

    for (const char *at = tag + strcspn(tag, BLANKS); *(at += strspn(at, BLANKS)) != '\0';) {
        const bool is_sought =
            strcspn(at, BLANKS "=") == strlen(name) && strncmp(at, name, strlen(name)) == 0;
        const char quote = *(at += strcspn(at, "\"'"));
        for (at += quote != '\0'; *at != quote && *at != '\0'; at++) {
            if (!is_sought || used + 1 == LINE_BYTES)
                continue;
            const char byte = (char)(*at == '&' ? reference_take(&at) : *at);
            value[used++] = (char)((unsigned char)byte < ' ' || byte == 0x7f ? ' ' : byte);
        }
        at += *at != '\0';
    }
    value[used] = '\0';
}

static bool is_named(const char *tag, const char *name)
{
    return strncmp(tag, name, strlen(name)) == 0 && strchr(BLANKS "/", tag[strlen(name)]) != NULL;
}

static void case_begin(struct test_report *report)
{
    char class[LINE_BYTES], name[LINE_BYTES], whole[2 * LINE_BYTES];

    attribute_get(report->tag, "classname", class);
    attribute_get(report->tag, "name", name);
    const bool joins = class[0] != '\0' && strcmp(class, name) != 0;
    (void)snprintf(whole, sizeof whole, "%s%s%s", joins ? class : "", joins ? "." : "", name);
    test_name_make(REPORT, whole, "", report->test.name);
    report->test.message[0] = '\0';
    report->fails = report->is_skipped = false;
}

/* Maven and Gradle name a test in their reports more exactly than in their output, and only there
 * if it passes. Any other runner keeps the names that it prints, with or without a report. */
static bool report_names(struct test_reader *reader)
{
    struct test_tally *const tallies = reader->tallies;
    bool names = true;

    FOR_TESTS (test, reader) {
        if (test->format == MAVEN || test->format == GRADLE)
            test->state = TEST_FREE;
        names &= test->state != TEST_FAILED || test->format == REPORT;
    }
    tallies[MAVEN].named = tallies[GRADLE].named = 0;
    return names || tallies[MAVEN].counted + tallies[GRADLE].counted > 0;
}

static void case_end(struct test_reader *reader, struct test_report *report)
{
    if (report->test.name[0] == '\0')
        return;
    if (report->fails && report_names(reader)) {
        const uint64_t named = reader->tallies[REPORT].named;
        struct tracked_test *const test = test_fails(reader, REPORT, report->test.name);
        reader->tallies[REPORT].named = named + 1; /* Several tests may have one name. */
        if (test != NULL && test->test.message[0] == '\0')
            memcpy(test->test.message, report->test.message, TEST_MESSAGE_BYTES);
    } else if (!report->fails && !report->is_skipped) {
        test_passes(reader, report->test.name);
    }
    report->test.name[0] = '\0';
}

static void tag_take(struct test_reader *reader, struct test_report *report)
{
    const char *const tag = report->tag;
    char message[LINE_BYTES];

    report->place = IN_TEXT;
    if (tag[0] == '?' || tag[0] == '!')
        return;
    if (!report->has_root) {
        report->has_root = is_named(tag, "testsuite") || is_named(tag, "testsuites");
        report->place = report->has_root ? IN_TEXT : IN_OTHER_FILE;
    } else if (is_named(tag, "testcase")) {
        case_begin(report);
    } else if ((is_named(tag, "failure") || is_named(tag, "error")) && !report->fails) {
        report->fails = true;
        attribute_get(tag, "message", message);
        if (message[0] == '\0')
            attribute_get(tag, "type", message);
        test_message_add(report->test.message, message);
    } else if (is_named(tag, "skipped")) {
        report->is_skipped = reader->skipped = true;
    }
    if (is_named(tag, "/testcase") || (is_named(tag, "testcase") && report->last[1] == '/'))
        case_end(reader, report);
}

static void tag_add(struct test_reader *reader, struct test_report *report, char byte)
{
    if (byte == '>' && report->quote == '\0') {
        tag_take(reader, report);
        return;
    }
    if (byte == report->quote)
        report->quote = '\0';
    else if (report->quote == '\0' && (byte == '"' || byte == '\''))
        report->quote = byte;
    if (report->tag_size + 1 < sizeof report->tag) {
        report->tag[report->tag_size++] = byte;
        report->tag[report->tag_size] = '\0';
    }
    if (strcmp(report->tag, "!--") == 0)
        report->place = IN_COMMENT;
    else if (strcmp(report->tag, "![CDATA[") == 0)
        report->place = IN_CDATA;
}

void test_reader_report(struct test_reader *reader, struct test_report *report, const char *bytes,
                        size_t size)
{
    for (size_t i = 0; i < size && report->place != IN_OTHER_FILE; i++) {
        const char end = (char)(report->place == IN_COMMENT ? '-' : ']');
        if (report->place == IN_TAG) {
            tag_add(reader, report, bytes[i]);
        } else if (report->place == IN_TEXT && bytes[i] == '<') {
            report->place = IN_TAG;
            report->tag[report->tag_size = 0] = '\0';
        } else if (bytes[i] == '>' && report->last[0] == end && report->last[1] == end) {
            report->place = IN_TEXT;
        }
        report->last[0] = report->last[1];
        report->last[1] = bytes[i];
    }
}
