/* The writer of JSON and the decoder of UTF-16. */
#include "common/json/json.h"
#include "common/text/text.h"

#include <criterion/criterion.h>
#include <string.h>

static void append(void *sink, const char *bytes, size_t size)
{
    memcpy((char *)sink + strlen(sink), bytes, size);
}

Test(text, json_separates_and_closes_nested_items)
{
    char text[256] = "";
    struct octo_json object = {.put = append, .sink = text};
    struct octo_json list = octo_json_open_list(&object, "list");
    struct octo_json empty = octo_json_open(&list, NULL);

    octo_json_close(&empty);
    octo_json_text(&list, NULL, NULL);
    octo_json_numbers(&list, NULL, (const uint64_t[]){0, UINT64_MAX}, 2);
    octo_json_close(&list);
    octo_json_numbers(&object, "none", NULL, 0);
    octo_json_hash(&object, "hash", 255);
    octo_json_format(&object, "time", "%.1f", 1.5);
    octo_json_bool(&object, "a\"b", false);
    octo_json_line(&object);
    cr_assert_str_eq(text, "{\"list\":[{},null,[0,18446744073709551615]],\"none\":[],"
                           "\"hash\":\"00000000000000ff\",\"time\":1.5,\"a\\\"b\":false}\n");
}

Test(text, json_escapes_strings_by_its_options)
{
    static const struct {
        uint32_t escapes;
        const char *in;
        size_t size;
        const char *out;
    } rows[] = {
        {0, "a\"\\\n\0\x7f", 6, "\"a\\\"\\\\\\u000a\\u0000\x7f\""},
        {0, "\xc3\xa9\xf0\x9f\x98\x80", 6, "\"\xc3\xa9\xf0\x9f\x98\x80\""},
        {0, "\xc3\xa9", 1, "\"\\ufffd\""}, /* The size ends within a character. */
        {0, "\xed\xa0\x80", 3, "\"\\ufffd\\ufffd\\ufffd\""},
        {0, "\\x41", 4, "\"\\\\x41\""},
        {OCTO_JSON_LATIN_1, "\xc3\xa9\x7f\"", 4, "\"\\u00c3\\u00a9\\u007f\\\"\""},
        {OCTO_JSON_HEX_QUOTES, "\"\\\xc3\xa9", 4, "\"\\u0022\\u005c\xc3\xa9\""},
        {OCTO_JSON_HEX_INPUT, "\\xe9\\xz1\\x41", 11, "\"\\u00e9\\\\xz1\\\\x4\""},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char text[64] = "";
        const struct octo_json json = {.put = append, .sink = text, .escapes = rows[i].escapes};
        octo_json_string(json, rows[i].in, rows[i].size);
        cr_assert_str_eq(text, rows[i].out, "row %zu: %s", i, text);
    }
}

Test(text, utf16_becomes_utf8)
{
    static const struct {
        const char *in;
        size_t size;
        bool big_endian, good;
        const char *out;
    } rows[] = {
        {"z\0\xe9\0\xac\x20", 6, false, true, "z\xc3\xa9\xe2\x82\xac"},
        {"\xd8\x3d\xde\x00\0z", 6, true, true, "\xf0\x9f\x98\x80z"},
        {"\xd8\x3d\0z", 4, true, false, "\xef\xbf\xbdz"},
        {"\xde\x00\xd8\x3d", 4, true, false, "\xef\xbf\xbd\xef\xbf\xbd"},
        {"z\0z", 3, false, false, "z"},
        {"", 0, false, true, ""},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char out[16] = "";
        size_t size;
        const bool good =
            octo_utf16_decode(rows[i].in, rows[i].size, rows[i].big_endian, out, &size);
        cr_assert_eq(good, rows[i].good, "row %zu", i);
        cr_assert_eq(size, strlen(rows[i].out), "row %zu", i);
        cr_assert_str_eq(out, rows[i].out, "row %zu", i);
    }
}
