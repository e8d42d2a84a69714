/* Command lines and files of settings. */
#include "common/command/command.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <string.h>

struct values {
    bool quiet;
    uint64_t node, timeout_ns, memory_bytes;
    const char *directory, *config;
};

static const struct command_flag flags[] = {
    {"quiet", 'q', "", "say less", COMMAND_SWITCH, COMMAND_INTO(struct values, quiet)},
    {"node", 0, "N", "which node", COMMAND_NUMBER, COMMAND_INTO(struct values, node), 1, 15},
    {"timeout", 't', "TIME", "how long", COMMAND_DURATION, COMMAND_INTO(struct values, timeout_ns),
     1000000, 60000000000},
    {"memory", 0, "SIZE", "how much", COMMAND_SIZE, COMMAND_INTO(struct values, memory_bytes),
     1 << 20, 1 << 30},
    {"directory", 0, "DIR", "where", COMMAND_TEXT, COMMAND_INTO(struct values, directory)},
    {"config", 0, "FILE", "the file", COMMAND_LINE_ONLY, COMMAND_INTO(struct values, config)},
};
static const struct command command = {
    .name = "thing",
    .usage = "thing [FLAG]... [WORD]",
    .about = "Does things.\n",
    .flags = flags,
    .flag_count = sizeof flags / sizeof flags[0],
    .words_max = 1,
};

static enum command_verdict parse(const char *line, struct values *values,
                                  struct command_given *given)
{
    static char text[256];
    static char *argv[16];
    int argc = 0;

    (void)snprintf(text, sizeof text, "thing %s", line);
    for (char *word = strtok(text, " "); word != NULL; word = strtok(NULL, " "))
        argv[argc++] = word;
    argv[argc] = NULL;
    return command_parse(&command, argc, argv, values, given);
}

Test(command, a_line_sets_what_it_names)
{
    const char *words[1];
    struct command_given given = {.words = words};
    struct values values = {.memory_bytes = 7};

    cr_assert_eq(parse("-q --node=3 word -t 250ms --directory d", &values, &given), COMMAND_RUN);
    cr_assert(values.quiet);
    cr_assert_eq(values.node, 3);
    cr_assert_eq(values.timeout_ns, 250000000);
    cr_assert_eq(values.memory_bytes, 7, "what is not given stays");
    cr_assert_str_eq(values.directory, "d");
    cr_assert_eq(given.word_count, 1);
    cr_assert_str_eq(words[0], "word");
}

static bool take_initial(void *member, const char *value)
{
    *(char *)member = value[0];
    return value[0] != '\0';
}

Test(command, rows_can_scale_convert_and_end_at_the_first_word)
{
    struct more {
        uint32_t ppm, behind;
        char initial;
    } more = {.behind = 7};
    const struct command_flag rows[] = {
        {"percent", 0, "N", "", COMMAND_NUMBER, COMMAND_INTO(struct more, ppm), 1, 50,
         .scale = 10000, .groups = 2},
        {"name", 0, "NAME", "", COMMAND_CUSTOM, COMMAND_INTO(struct more, initial),
         .take = take_initial, .groups = 4},
    };
    const struct command own = {.name = "own", .flags = rows, .flag_count = 2, .flags_first = true};
    char *argv[] = {"own", "--percent=3", "--name", "xy", "word", "--percent=99", NULL};
    struct command_given given = {.words = NULL};

    cr_assert_eq(command_parse(&own, 6, argv, &more, &given), COMMAND_RUN);
    cr_assert_eq(more.ppm, 30000);
    cr_assert_eq(more.behind, 7);
    cr_assert_eq(more.initial, 'x');
    cr_assert_eq(given.groups, 6);
    cr_assert_eq(given.rest, 4);
}

Test(command, a_wrong_line_is_refused_with_its_reason, .init = cr_redirect_stderr)
{
    static const struct {
        const char *line, *says;
    } rows[] = {
        {"--node 16", "--node needs a whole number from 1 to 15, not '16'"},
        {"--node", "--node needs a value"},
        {"--nod 3", "unknown flag '--nod' (flags are never abbreviated)"},
        {"--timeout 5", "--timeout needs a time (ns, us, ms, s, m, h) from 1ms to 1m, not '5'"},
        {"--timeout 99999999999999999999s", "needs a time"},
        {"--memory 1KiB", "--memory needs a size (B, KiB, MiB, GiB) from 1MiB to 1GiB"},
        {"--directory=", "--directory needs a value that is not empty"},
        {"-x", "unknown flag '-x'"},
        {"one two", "unexpected argument 'two'"},
        {"--node \x1b[31m", "not '?[31m'"},
    };
    char said[4096];
    size_t total = 0;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *words[1];
        struct command_given given = {.words = words};
        struct values values = {.node = 1};
        cr_assert_eq(parse(rows[i].line, &values, &given), COMMAND_REFUSED, "%s", rows[i].line);
    }
    (void)fflush(stderr);
    FILE *redirected = cr_get_redirected_stderr();
    total = fread(said, 1, sizeof said - 1, redirected);
    said[total] = '\0';
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        cr_assert_not_null(strstr(said, rows[i].says), "'%s' is not in:\n%s", rows[i].says, said);
}

static bool read(const char *text, size_t size, struct entries *entries, char *error)
{
    entries->file = "file";
    entries->what = "configuration";
    entries->error = error;
    return entries_read(entries, text, size);
}

Test(command, a_file_sets_the_same_values, .init = cr_redirect_stderr)
{
    static struct entries entries;
    char error[ENTRIES_ERROR_BYTES];
    struct values values = {.node = 1};
    static const char good[] = "# mine\nnode: 2\r\nquiet: on\ntimeout: 1m\nnodes:\n  1: here\n";
    static const char unknown[] = "nodee: 2\n";
    static const char wrong[] = "\ntimeout: soon\n";
    static const char line_only[] = "config: other\n";

    cr_assert(read(good, sizeof good - 1, &entries, error), "%s", error);
    cr_assert(command_settle(&command, &entries, &values));
    cr_assert_eq(values.node, 2);
    cr_assert(values.quiet);
    cr_assert_eq(values.timeout_ns, 60000000000);
    cr_assert(read(unknown, sizeof unknown - 1, &entries, error));
    cr_assert_not(command_settle(&command, &entries, &values));
    cr_assert(read(wrong, sizeof wrong - 1, &entries, error));
    cr_assert_not(command_settle(&command, &entries, &values));
    cr_assert(read(line_only, sizeof line_only - 1, &entries, error));
    cr_assert_not(command_settle(&command, &entries, &values));
}

Test(command, a_switch_is_read_as_yaml_writers_spell_it, .init = cr_redirect_stderr)
{
    static const struct {
        const char *word;
        bool good, on;
    } rows[] = {
        {"on", true, true},  {"off", true, false},  {"true", true, true},   {"false", true, false},
        {"yes", true, true}, {"no", true, false},   {"True", true, true},   {"FALSE", true, false},
        {"YES", true, true}, {"Off", true, false},  {"'true'", true, true}, {"", false, false},
        {"1", false, false}, {"tru", false, false}, {"none", false, false},
    };
    static struct entries entries;
    char error[ENTRIES_ERROR_BYTES];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct values values = {.quiet = !rows[i].on};
        char text[32];
        const int size = snprintf(text, sizeof text, "quiet: %s\n", rows[i].word);
        cr_assert(read(text, (size_t)size, &entries, error), "%s", error);
        cr_assert_eq(command_settle(&command, &entries, &values), rows[i].good, "%s", text);
        cr_assert_eq(values.quiet, rows[i].good ? rows[i].on : !rows[i].on, "%s", text);
    }
}

Test(command, a_value_of_several_lines_may_be_indented_with_tabs)
{
    static const char *const rows[][2] = {
        {"long:\n\tnode: |\n\t\tif a: b\n\n\t\t\tc\n\t\t  d\n\tnext: 1\n", "if a: b\n\n\tc\n  d\n"},
        {"long:\r\n\tnode: | # why\r\n\t  a\r\n\t  b\r\n\tnext: 1\r\n", "a\nb\n"},
        {"long:\n\tnode: >-\n\t\ta\n\t\tb\n  next: 1", "a b"},
        {"long:\n  node: |\n\ta\n\t# b\n  next: 1\n", "a\n# b\n"},
        {"long:\n\tnode: a\n\t\tb\n\tnext: 1\n", "a b"},
    };
    static struct entries entries = {.lists = true, .long_section = "long"};
    char error[ENTRIES_ERROR_BYTES];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        cr_assert(read(rows[i][0], strlen(rows[i][0]), &entries, error), "%zu: %s", i, error);
        cr_assert_eq(entries.count, 3, "%zu", i);
        cr_assert_str_eq(entry_text(&entries.items[1]), rows[i][1]);
        cr_assert_str_eq(entries.items[2].key, "next");
    }
}

/* As editors save it: with a byte-order mark, or in UTF-16. */
Test(command, a_file_is_read_in_the_encoding_that_its_mark_names)
{
    static struct entries entries;
    char error[ENTRIES_ERROR_BYTES];
    static const char text[] = "node: 2\n";
    char wide[2 * sizeof text + 2] = {(char)0xff, (char)0xfe};
    char marked[sizeof text + 3] = {(char)0xef, (char)0xbb, (char)0xbf};

    for (size_t i = 0; i < sizeof text - 1; i++)
        wide[2 + 2 * i] = text[i];
    memcpy(marked + 3, text, sizeof text - 1);
    cr_assert(read(marked, sizeof text + 2, &entries, error), "%s", error);
    cr_assert_str_eq(entries.items[0].key, "node");
    cr_assert(read(wide, 2 * sizeof text, &entries, error), "%s", error);
    cr_assert_str_eq(entries.items[0].key, "node");
    cr_assert_str_eq(entries.items[0].value, "2");
}

Test(command, an_ipv6_address_needs_no_quotes)
{
    static const struct {
        const char *text, *values; /* the values of all entries, each followed by '|' */
    } rows[] = {
        {"a: [::1]:7001", "[::1]:7001|"},
        {"a:\t[::]:7001 \t# not [::2]:7002\n", "[::]:7001|"},
        {"a: [fe80::1%eth0]:1\nb: [::ffff:10.0.0.1]:2\n", "[fe80::1%eth0]:1|[::ffff:10.0.0.1]:2|"},
        {"nodes:\n  1: [::1]:1\n  2: '[::2]:2'\n  3: [fd00::]:3\n", "|[::1]:1|[::2]:2|[fd00::]:3|"},
        {"a: [::1]:1\nnodes:\n\t1: [::2]:2\n\t2: [::3]:3\n", "[::1]:1||[::2]:2|[::3]:3|"},
        {"nodes: {1: [::1]:1, 2: [::2]:2}\n", "|[::1]:1|[::2]:2|"},
        {"a:\n  [::1]:1\n", "[::1]:1|"},
        {"k\xc3\xb6: [::1]:1\r\nb: [::2]:2\rc: [::3]:3\r", "[::1]:1|[::2]:2|[::3]:3|"},
        {"a: \"b: [::1]:1\"\nc: at [::2]:2\nd: [::3]:3\n", "b: [::1]:1|at [::2]:2|[::3]:3|"},
    };
    static struct entries entries;
    char error[ENTRIES_ERROR_BYTES];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char values[128] = "";
        cr_assert(read(rows[i].text, strlen(rows[i].text), &entries, error), "%zu: %s", i, error);
        for (uint32_t n = 0; n < entries.count; n++)
            strcat(strcat(values, entries.items[n].value), "|");
        cr_assert_str_eq(values, rows[i].values);
    }
}

Test(command, an_address_that_cannot_be_read_gets_a_hint)
{
    static const char *const texts[] = {
        "a: [::1]:1\nb: [::1]\n",  "a: 1\nb: [::1]:",        "a: 1\nb: [::1]: 7001\n",
        "a: 1\nb: [ ::1 ]:7001\n", "a:\n  [fd00::]: 7001\n",
    };
    static const char wide[] = "\xff\xfe"
                               "a\0:\0 \0[\0:\0:\0]\0:\0"
                               "1\0";
    static struct entries entries;
    char error[ENTRIES_ERROR_BYTES];

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        cr_assert_not(read(texts[i], strlen(texts[i]), &entries, error), "%s", texts[i]);
        cr_assert_not_null(strstr(error, "file:2: "), "%s", error);
        cr_assert_not_null(strstr(error, "in quotes"), "%s", error);
    }
    cr_assert_not(read(wide, sizeof wide - 1, &entries, error));
    cr_assert_not_null(strstr(error, "in quotes"), "%s", error);
}

Test(command, a_measure_is_written_as_people_would)
{
    static const struct {
        enum command_unit unit;
        uint64_t value;
        const char *text;
    } rows[] = {
        {COMMAND_TIME, 250000000, "250ms"}, {COMMAND_TIME, 7200000000000, "2h"},
        {COMMAND_TIME, 0, "0ns"},           {COMMAND_BYTES, 3u << 20, "3MiB"},
        {COMMAND_BYTES, 1000, "1000B"},     {COMMAND_COUNT, 12, "12"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char text[32];
        uint64_t back = 1;
        command_measure_text(rows[i].unit, rows[i].value, text, sizeof text);
        cr_assert_str_eq(text, rows[i].text);
        cr_assert(command_measure(text, rows[i].unit, &back));
        cr_assert_eq(back, rows[i].value);
    }
}

Test(command, a_measure_is_read_as_people_write_it)
{
    static const struct {
        const char *text;
        enum command_unit unit;
        bool good;
        uint64_t value;
    } rows[] = {
        {"0.5s", COMMAND_TIME, true, 500000000}, {"500 ms", COMMAND_TIME, true, 500000000},
        {"1m", COMMAND_TIME, true, 60000000000}, {"1.000001h", COMMAND_TIME, true, 3600003600000},
        {"1.5 KiB", COMMAND_BYTES, true, 1536},  {"3.0", COMMAND_COUNT, true, 3},
        {"0.5ns", COMMAND_TIME, false, 0}, /* not a whole one */
        {"2.5", COMMAND_COUNT, false, 0},        {"1.s", COMMAND_TIME, false, 0},
        {".5s", COMMAND_TIME, false, 0},         {"1.0000001h", COMMAND_TIME, false, 0},
        {"5  s", COMMAND_TIME, false, 0},        {"5 ", COMMAND_COUNT, false, 0},
        {"5124095.9h", COMMAND_TIME, false, 0},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint64_t value = 0;
        cr_assert_eq(command_measure(rows[i].text, rows[i].unit, &value), rows[i].good, "'%s'",
                     rows[i].text);
        cr_assert(!rows[i].good || value == rows[i].value, "'%s'", rows[i].text);
    }
}
