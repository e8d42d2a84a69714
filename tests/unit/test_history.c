/* Histories of clients as files. */
#include "sim/history/judge.h"
#include "sim/history/write.h"

#include "draw.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define TEXT(text)               \
    {                            \
        (text), sizeof(text) - 1 \
    }

Test(history, is_written_one_line_an_operation)
{
    static const struct octo_history_call calls[] = {
        {1, 10, 20, OCTO_HISTORY_WRITE, OCTO_HISTORY_DONE, TEXT("k"), TEXT("a b%\xff"), {0}, 0},
        {2, 11, 21, OCTO_HISTORY_READ, OCTO_HISTORY_DONE, TEXT("k"), TEXT(""), {0}, 0},
        {2, 22, 23, OCTO_HISTORY_READ, OCTO_HISTORY_DONE, TEXT("gone"), {0}, {0}, 0},
        {2, 24, 25, OCTO_HISTORY_READ, OCTO_HISTORY_DONE, TEXT("k"), TEXT("failed"), {0}, 0},
        {2, 26, 27, OCTO_HISTORY_READ, OCTO_HISTORY_FAILED, TEXT("k"), {0}, {0}, 0},
        {3, 12, 22, OCTO_HISTORY_DELETE, OCTO_HISTORY_DONE, TEXT("k"), {0}, {0}, 1},
        {4, 13, 23, OCTO_HISTORY_APPEND, OCTO_HISTORY_DONE, TEXT("k"), TEXT("xy"), {0}, 7},
        {5, 14, 24, OCTO_HISTORY_CAS, OCTO_HISTORY_REFUSED, TEXT("k"), TEXT("-"), {0}, 0},
        {5, 25, 26, OCTO_HISTORY_CAS, OCTO_HISTORY_DONE, TEXT("k"), TEXT("--"), TEXT("?"), 0},
        {6, 15, 0, OCTO_HISTORY_WRITE, OCTO_HISTORY_UNKNOWN, TEXT("k"), TEXT("v"), {0}, 0},
    };
    char *text = NULL;
    size_t size = 0;
    FILE *file = open_memstream(&text, &size);
    struct octo_history_writer writer;

    octo_history_writer_begin(&writer, file);
    octo_history_comment(&writer, "octo-load --clients 6\ncut 1 2");
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++)
        octo_history_write(&writer, &calls[i]);
    cr_assert_eq(octo_history_writer_end(&writer), 0);
    fclose(file);
    cr_assert_str_eq(text, "octo-history 1\n"
                           "# octo-load --clients 6\n"
                           "# cut 1 2\n"
                           "1 10 20 set k a%20b%25%FF = ok\n"
                           "2 11 21 get k = %\n"
                           "2 22 23 get gone = -\n"
                           "2 24 25 get k = %66ailed\n"
                           "2 26 27 get k = failed\n"
                           "3 12 22 del k = 1\n"
                           "4 13 23 append k xy = 7\n"
                           "5 14 24 cas k - %2D = no\n"
                           "5 25 26 cas k %3F -- = ok\n"
                           "6 15 - set k v = ?\n");
    free(text);
}

Test(history, keeps_the_first_error_of_its_file)
{
    FILE *file = fopen("/dev/full", "w");
    struct octo_history_writer writer;

    cr_assert_not_null(file);
    octo_history_writer_begin(&writer, file);
    cr_assert_eq(octo_history_writer_end(&writer), ENOSPC);
    octo_history_comment(&writer, "more");
    cr_assert_eq(octo_history_writer_end(&writer), ENOSPC);
    fclose(file);
}

/* ---- Appends --------------------------------------------------------------------------------- */

#define DRAWN_MAX 9u

/* Draws a short history of one key: each operation takes effect somewhere within its time, or says
 * so, and some answers are wrong. */
static void history_draw(uint64_t *seed, FILE *file)
{
    static const char *const verbs[] = {"get", "set", "append", "append", "append", "cas", "del"};
    char held[DRAWN_MAX * 4] = "";
    const uint32_t count = 2 + draw_below(seed, DRAWN_MAX - 1);

    fputs("octo-history 1\n", file);
    for (uint32_t i = 0; i < count; i++) {
        const char *verb = verbs[draw_below(seed, sizeof verbs / sizeof verbs[0])];
        const uint32_t begin = 10 * i - draw_below(seed, 10 * i + 1) % 40;
        char value[8], before[sizeof held];
        snprintf(value, sizeof value, "%c%s", 'a' + (char)i, draw_below(seed, 4) == 0 ? "a" : "");
        snprintf(before, sizeof before, "%s", held[0] == '\0' ? "-" : held);
        const bool lies = draw_below(seed, 15) == 0;
        const bool unknown = verb[0] != 'g' && draw_below(seed, 6) == 0;
        fprintf(file, "%u %u ", i, begin);
        if (unknown)
            fputs("- ", file);
        else
            fprintf(file, "%u ", 10 * i + 5 + draw_below(seed, 40));
        if (verb[0] == 'g') {
            fprintf(file, "get k = %s\n", lies ? "a" : before);
            continue;
        }
        const bool happens = !unknown || draw_below(seed, 2) == 0;
        if (verb[0] == 'c') {
            const bool differs = draw_below(seed, 3) == 0;
            fprintf(file, "cas k %s %s = %s\n", differs ? "aa" : before, value,
                    unknown                                ? "?"
                    : differs && strcmp(before, "aa") != 0 ? "no"
                                                           : "ok");
            if (happens && (!differs || strcmp(before, "aa") == 0))
                snprintf(held, sizeof held, "%s", value);
            continue;
        }
        if (verb[0] == 'd') {
            fprintf(file, "del k = %s\n", unknown ? "?" : held[0] == '\0' ? "0" : "1");
            held[0] = (char)(happens ? '\0' : held[0]);
            continue;
        }
        fprintf(file, "%s k %s = ", verb, value);
        if (happens && verb[0] == 's')
            held[0] = '\0';
        if (happens)
            strcat(held, value);
        if (unknown)
            fputs("?\n", file);
        else if (verb[0] == 's')
            fputs("ok\n", file);
        else
            fprintf(file, "%zu\n", strlen(held) + lies);
    }
}

/* One of several ways to write the same bytes. */
static void word_draw(uint64_t *seed, FILE *file, const char *bytes)
{
    if (bytes == NULL || bytes[0] == '\0') {
        fputs(bytes == NULL ? " -" : " %", file);
        return;
    }
    fputc(' ', file);
    for (; *bytes != '\0'; bytes++)
        fprintf(file, draw_below(seed, 8) == 0 ? "%%%02X" : "%c", *bytes);
}

/* The same with few values, which come again; the empty one is among them. */
static void repeats_draw(uint64_t *seed, FILE *file)
{
    static const char *const values[] = {"a", "b", "cc", "d", "", "ab", "ba", "aa", "acc", "az"};
    char held[DRAWN_MAX * 4] = "";
    bool present = false;

    fputs("octo-history 1\n", file);
    for (uint32_t i = 0; i < DRAWN_MAX; i++) {
        const char verb = "gggsaaaacd"[draw_below(seed, 10)];
        const char *value = values[draw_below(seed, verb == 'a' ? 4 : 5)];
        const char *other = values[draw_below(seed, 10)];
        const bool unknown = verb != 'g' && draw_below(seed, 6) == 0;
        const bool refused = verb == 'c' && (!present || strcmp(held, other) != 0);
        char answer[24];
        fprintf(file, "%u %u ", i, 40 + 10 * i - draw_below(seed, 40));
        fprintf(file, unknown ? "- " : "%u ", 45 + 10 * i + draw_below(seed, 40));
        if (verb == 'g') {
            fputs("get k =", file);
            word_draw(seed, file, draw_below(seed, 6) == 0 ? other : present ? held : NULL);
            fputc('\n', file);
            continue;
        }
        fputs(verb == 'a'   ? "append k"
              : verb == 's' ? "set k"
              : verb == 'c' ? "cas k"
                            : "del k",
              file);
        if (verb == 'c')
            word_draw(seed, file, other);
        if (verb != 'd')
            word_draw(seed, file, value);
        snprintf(answer, sizeof answer, "%zu",
                 verb == 'd' ? present : strlen(held) + strlen(value));
        fprintf(file, " = %s\n",
                unknown                      ? "?"
                : refused                    ? "no"
                : verb == 'a' || verb == 'd' ? answer
                                             : "ok");
        if (refused || (unknown && draw_below(seed, 2) == 0))
            continue;
        if (verb != 'a')
            held[0] = '\0';
        present = verb != 'd';
        if (present)
            strcat(held, value);
    }
}

/* What reads tell of the places of appends makes a search short, and changes no verdict. */
Test(history, places_of_appends_change_no_verdict)
{
    const struct history_options options = {.initial = NULL};
    uint32_t counts[3] = {0};
    uint32_t placed = 0;
    uint32_t among = 0;
    struct octo_arena scratch;

    octo_arena_init(&scratch, aligned_alloc(4096, 1u << 20), 1u << 20);
    for (uint64_t round = 0; round < 60000; round++) {
        uint64_t seed = round;
        struct history history = {.text = NULL};
        struct history_judgement with, without;
        char *text = NULL;
        size_t size = 0;
        FILE *file = open_memstream(&text, &size);
        (round < 20000 ? history_draw : repeats_draw)(&seed, file);
        fclose(file);
        cr_assert(history_take(&history, text, size));
        cr_assert(history_parse(&history, &options), "%s: %s", history.text, history.error);
        for (uint32_t i = 0; round >= 40000 && i < history.count; i++)
            history.operations[i].length = 0; /* as other formats have it */
        history_judge(&history, scratch, 100000, &with);
        for (uint32_t i = 0; i < history.count; i++) {
            placed += history.operations[i].before == OCTO_APPEND_BEHIND;
            among += history.operations[i].before == OCTO_APPEND_AMONG;
            history.operations[i].before = OCTO_APPEND_ANYWHERE;
        }
        history_judge(&history, scratch, 100000, &without);
        cr_assert_eq(with.verdict, without.verdict, "round %llu:\n%s", (unsigned long long)round,
                     history.text);
        counts[with.verdict - 1]++;
        history_judgement_free(&with);
        history_judgement_free(&without);
        history_free(&history);
    }
    cr_assert_gt(counts[0], 2000, "%u are linearizable", counts[0]);
    cr_assert_gt(counts[1], 2000, "%u are not", counts[1]);
    cr_assert_gt(placed, 5000, "%u appends have a place", placed);
    cr_assert_gt(among, 5000, "%u appends have several", among);
    free(scratch.base);
}

/* ---- Recorded -------------------------------------------------------------------------------- */

#define SCRATCH_BYTES (64u << 20)
#define STEPS_MAX     20000000u

/* The folder of recorded histories: OCTO_HISTORIES, or the one beside this file's. */
static const char *recorded(const char *name)
{
    static char path[4096];
    /* Reads: tests/histories/ */
    const char *slash = strrchr(__FILE__, '/');
    const int folder = slash == NULL ? 0 : (int)(slash - __FILE__ + 1);
    const char *given = getenv("OCTO_HISTORIES");

    if (given != NULL)
        snprintf(path, sizeof path, "%s/%s", given, name);
    else
        snprintf(path, sizeof path, "%.*s../histories/%s", folder, __FILE__, name);
    return path;
}

/* initial: as the file would write it, or NULL: what the content tells. */
static void recorded_check(const char *name, const char *initial, bool ok)
{
    const struct history_options options = {.initial = initial};
    struct history history = {.text = NULL};
    struct history_judgement judgement;
    struct octo_arena scratch;

    octo_arena_init(&scratch, aligned_alloc(4096, SCRATCH_BYTES), SCRATCH_BYTES);
    cr_assert(history_load(&history, recorded(name)), "%s: %s", name, history.error);
    cr_assert(history_parse(&history, &options), "%s:%u: %s", name, history.error_line,
              history.error);
    cr_assert_gt(history.count, 0, "%s is empty", name);
    history_judge(&history, scratch, STEPS_MAX, &judgement);
    cr_assert_eq(judgement.verdict, ok ? OCTO_LINEARIZABLE : OCTO_NOT_LINEARIZABLE,
                 "%s: verdict %d after %llu steps", name, judgement.verdict,
                 (unsigned long long)judgement.steps);
    history_judgement_free(&judgement);
    history_free(&history);
    free(scratch.base);
}

Test(history, recorded_ones_are_judged_as_is_known)
{
    char line[256];
    uint32_t count = 0;
    FILE *verdicts = fopen(recorded("VERDICTS"), "r");

    cr_assert_not_null(verdicts, "%s cannot be read", recorded("VERDICTS"));
    while (fgets(line, sizeof line, verdicts) != NULL) {
        char name[128], model[64], initial[64], verdict[64];
        if (line[0] == '#' || line[0] == '\n')
            continue;
        cr_assert_eq(sscanf(line, "%127s %63s %63s %63s", name, model, initial, verdict), 4, "%s",
                     line);
        recorded_check(name, NULL, strcmp(verdict, "ok") == 0);
        recorded_check(name, initial, strcmp(verdict, "ok") == 0);
        count++;
    }
    fclose(verdicts);
    cr_assert_gt(count, 0);
}
