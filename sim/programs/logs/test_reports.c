/* Reports in JUnit's XML, of which only this matters:
 *
 *     <testsuite> or <testsuites>, as the root
 *       <testcase classname="org.example.StoreTest" name="joins">
 *         <failure message="..."> or <error message="..."> or <skipped>
 *
 * A test counts once its element has ended. */
#include "common/json/json.h"
#include "sim/programs/logs/test_table.h"

#include <expat.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

constexpr uint32_t DEPTH_MAX = 256; /* Each open element takes memory. */

struct report {
    struct test_reader *reader;
    XML_Parser parser;
    uint32_t depth;
    struct failed_test test; /* Its name is "" outside of a <testcase>. */
    bool has_root, fails, is_skipped;
};

/* Writes "" if the attribute is absent. Control characters become spaces. */
static void attribute_get(const char **attributes, const char *name, char value[LINE_BYTES])
{
    while (*attributes != nullptr && strcmp(*attributes, name) != 0)
        attributes += 2;
    (void)snprintf(value, LINE_BYTES, "%s", *attributes != nullptr ? attributes[1] : "");
    for (char *at = value; (at = strpbrk(at, "\t\r\n\x7f")) != nullptr;)
        *at = ' ';
}

static void case_begin(struct report *report, const char **attributes)
{
    char class[LINE_BYTES], name[LINE_BYTES], whole[2 * LINE_BYTES];

    attribute_get(attributes, "classname", class);
    attribute_get(attributes, "name", name);
    const bool joins = class[0] != '\0' && strcmp(class, name) != 0;
    (void)snprintf(whole, sizeof whole, "%s%s%s", joins ? class : "", joins ? "." : "", name);
    test_name_make(REPORT, whole, "", report->test.name);
    report->test.message[0] = '\0';
    report->fails = report->is_skipped = false;
}

/* Maven and Gradle name a test in their reports more exactly than in their output, and only there
 * if it passes. Any other runner keeps the names that it prints, with or without a report. */
static bool reports_give_names(struct test_reader *reader)
{
    bool gives = true;

    FOR_TESTS (test, reader)
        gives &= test->state != TEST_FAILED || test->format == REPORT || test->format == MAVEN ||
                 test->format == GRADLE;
    return gives || reader->tallies[MAVEN].counted + reader->tallies[GRADLE].counted > 0;
}

static void case_fail(struct test_reader *reader, const struct failed_test *failed)
{
    FOR_TESTS (test, reader) {
        if (test->format == MAVEN || test->format == GRADLE)
            test->state = TEST_FREE;
    }
    reader->tallies[MAVEN].named = reader->tallies[GRADLE].named = 0;
    if (!reports_give_names(reader))
        return;
    const uint64_t named = reader->tallies[REPORT].named;
    struct tracked_test *const test = test_fails(reader, REPORT, failed->name);
    reader->tallies[REPORT].named = named + 1; /* Several tests may have one name. */
    if (test != nullptr && test->test.message[0] == '\0')
        memcpy(test->test.message, failed->message, TEST_MESSAGE_BYTES);
}

static void element_begin(void *context, const char *name, const char **attributes)
{
    struct report *const report = context;
    char message[LINE_BYTES];

    if (++report->depth == 1)
        report->has_root = strcmp(name, "testsuite") == 0 || strcmp(name, "testsuites") == 0;
    if (!report->has_root || report->depth > DEPTH_MAX) {
        (void)XML_StopParser(report->parser, XML_FALSE);
    } else if (strcmp(name, "testcase") == 0) {
        case_begin(report, attributes);
    } else if ((strcmp(name, "failure") == 0 || strcmp(name, "error") == 0) && !report->fails) {
        report->fails = true;
        attribute_get(attributes, "message", message);
        if (message[0] == '\0')
            attribute_get(attributes, "type", message);
        test_message_add(report->test.message, message);
    } else if (strcmp(name, "skipped") == 0) {
        report->is_skipped = report->reader->skipped = true;
        report->reader->results.skips++;
    }
}

static void element_end(void *context, const char *name)
{
    struct report *const report = context;

    report->depth--;
    if (strcmp(name, "testcase") != 0 || report->test.name[0] == '\0')
        return;
    if (report->fails)
        case_fail(report->reader, &report->test);
    else if (!report->is_skipped)
        test_passes(report->reader, report->test.name);
    report->test.name[0] = '\0';
}

/* No report declares entities or default attributes, which could multiply the work. */
static void doctype_begin(void *context, const char *, const char *, const char *, int has_subset)
{
    if (has_subset != 0)
        (void)XML_StopParser(((struct report *)context)->parser, XML_FALSE);
}

/* `text` follows "&#". A reference to a character that XML forbids becomes one to a tab. */
static void reference_mend(char *text)
{
    const bool is_hex = *text == 'x';
    char *const digits = text + is_hex;
    const size_t count = strspn(digits, is_hex ? "0123456789abcdefABCDEF" : "0123456789");

    if (count == 0)
        return;
    const unsigned long code = strtoul(digits, nullptr, is_hex ? 16 : 10);
    if (code < ' ' || code >> 11 == 0xd800 >> 11 || code >> 1 == 0xfffe >> 1) {
        memset(digits, '0', count - 1);
        digits[count - 1] = '9';
    }
}

/* Some runners copy a test's output into the report, with characters that XML forbids. */
static void forbidden_replace(char *text, size_t size)
{
    for (size_t at = 0, step; at < size; at += step > 0 ? step : 1) {
        step = (uint8_t)text[at] < 0x80 ? 1 : octo_utf8_size(text + at);
        if (step == 3 && memcmp(text + at, "\xef\xbf", 2) == 0 && (uint8_t)text[at + 2] >= 0xbe)
            step = 0; /* U+FFFE or U+FFFF */
        if (step == 0 || (uint8_t)text[at] < ' ')
            text[at] = (char)(step == 0 ? '?' : ' ');
        else if (text[at] == '&' && text[at + 1] == '#')
            reference_mend(text + at + 2);
    }
}

void test_reader_report(struct test_reader *reader, char *text, size_t size)
{
    struct report report = {.reader = reader, .parser = XML_ParserCreate("UTF-8")};

    octo_assert(report.parser != nullptr && size <= INT_MAX);
    forbidden_replace(text, size);
    XML_SetUserData(report.parser, &report);
    XML_SetElementHandler(report.parser, element_begin, element_end);
    XML_SetStartDoctypeDeclHandler(report.parser, doctype_begin);
    /* It gets all at once, because it would scan a long tag again for each piece. */
    const size_t blanks = strspn(text, " ");
    if (XML_Parse(report.parser, text + blanks, (int)(size - blanks), XML_TRUE) != XML_STATUS_OK)
        reader->tallies[REPORT].has_unnamed |= report.has_root && reports_give_names(reader);
    XML_ParserFree(report.parser);
}
