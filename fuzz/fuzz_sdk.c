/* A line that a program has written for Antithesis. Every record in it has clean texts, and no
 * beginning of a line hides a false assertion that follows, unless the line is reported. */
#include "common/json/json.h"
#include "fuzz/replay.h"
#include "sim/programs/logs/sdk_lines.h"

#include <stdlib.h>

#define ASSERTION(members) "{\"antithesis_assert\":{" members "}}"
#define ALWAYS             "\"assert_type\":\"always\",\"condition\":false,\"hit\":true"

static const char last[] = ASSERTION(ALWAYS ",\"id\":\"the last one\"");

static void text_check(const char *text, const char *banned)
{
    for (size_t size; *text != '\0'; text += size) {
        size = octo_utf8_size(text);
        octo_assert(size > 0 && (unsigned char)*text >= ' ' && strchr(banned, *text) == NULL);
    }
}

static void take(void *context, const struct sdk_record *record)
{
    text_check(record->name, "\177");
    text_check(record->short_name, "\177;\"\\");
    text_check(record->context, "\177");
    octo_assert(record->kind == SDK_SETUP || (record->name[0] != 0 && record->short_name[0] != 0));
    *(bool *)context = strcmp(record->name, "the last one") == 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *const line = calloc(1, size + sizeof last);
    bool found = false;

    octo_assert(line != NULL);
    if (size > 0)
        memcpy(line, data, size);
    (void)sdk_line_read(line, size, take, &found);
    memcpy(line + size, last, sizeof last);
    found = false;
    const bool read = sdk_line_read(line, size + sizeof last - 1, take, &found);
    octo_assert(found || !read);
    free(line);
    return 0;
}

void fuzz_seeds(const char *directory)
{
    SEED_TEXT(directory, "setup", "{\"antithesis_setup\": {\"details\": null}}");
    SEED_TEXT(directory, "always",
              ASSERTION(ALWAYS ",\"id\":\"a;\\u0000\",\"message\":\"\\ud83d\\ude00\\udc80\","
                               "\"location\":{\"file\":\"a.go\",\"begin_line\":7}"));
    SEED_TEXT(directory, "details",
              ASSERTION("\"details\" : {\"x\": [NaN, \"\\\"}\"]},\"id\":\"b\",\"must_hit\":false,"
                        "\"assert_type\":\"reachability\""));
    SEED_TEXT(directory, "torn", "{\"antithesis_assert\":{\"id\":\"a" ASSERTION(ALWAYS));
    SEED_TEXT(directory, "event", "{\"event\":{\"antithesis_assert\":1}}");
}
