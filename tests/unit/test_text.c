/* The writer of JSON, the reader of text, and its buffer. */
#include "common/json/json.h"
#include "common/text_file/text_file.h"
#include "common/text/text.h"

#include <criterion/criterion.h>
#include <errno.h>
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

Test(text, only_a_mark_decides_the_encoding)
{
#define ROW(in, out, good)                           \
    {                                                \
        in, out, sizeof in - 1, sizeof out - 1, good \
    }
    static const struct {
        const char *in, *out;
        size_t size, out_size;
        bool good;
    } rows[] = {
        ROW("\xff\xfez\0\xe9\0\xac\x20", "z\xc3\xa9\xe2\x82\xac", true),
        ROW("\xfe\xff\xd8\x3d\xde\x00\0z", "\xf0\x9f\x98\x80z", true),
        ROW("\xfe\xff\0y\xd8\x3d\0z", "y", false),
        ROW("\xfe\xff\xde\x00\xdc\x3d", "", false),
        ROW("\xfe\xff\xd8\x3d", "", false),
        ROW("\xff\xfez\0z", "z", false),
        ROW("\xff\xfe", "", true),
        ROW("\xef\xbb\xbfz\r\n\xff", "z\r\n\xff", true),
        ROW("\xef\xbb", "\xef\xbb", true),
        ROW("z\0y\0", "z\0y\0", true),
        ROW("z", "z", true),
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char out[16];
        FILE *const file = fmemopen((void *)rows[i].in, rows[i].size, "r");
        FILE *const text = octo_text_open(file);
        cr_assert_eq(fread(out, 1, sizeof out, text), rows[i].out_size, "row %zu", i);
        cr_assert(rows[i].good ? !ferror(text) : ferror(text) && errno == EILSEQ, "row %zu", i);
        cr_assert_arr_eq(out, rows[i].out, rows[i].out_size, "row %zu", i);
        fclose(text);
        fclose(file);
    }
}

Test(text, a_file_is_read_up_to_a_limit)
{
    size_t size;

    cr_assert(octo_text_read("/dev/zero", 300000, &size) == NULL && errno == EFBIG);
    cr_assert(octo_text_read("/", 300000, &size) == NULL && errno == EISDIR);
    char *const text = octo_text_read("/dev/null", 0, &size);
    cr_assert(text != NULL && size == 0 && text[0] == '\0');
    free(text);
}

Test(text, a_buffer_cuts_what_does_not_fit)
{
    char bytes[8];
    struct octo_text text = {bytes, sizeof bytes, 0};

    cr_assert(octo_text_add(&text, "%d", 1234567));
    cr_assert_not(octo_text_add(&text, "8"));
    cr_assert_str_eq(bytes, "1234567");
    bytes[2] = '\0';
    cr_assert_str_eq(octo_append(bytes, sizeof bytes, "%s", "abcdefgh"), "12abcde");
    text.used = 0;
    octo_text_say(&text, "abc\xc3\xa9zzz");
    octo_text_say(&text, "more");
    cr_assert_str_eq(bytes, "abc...");
}
