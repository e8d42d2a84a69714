#include "common/command/words.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

const char *command_digits(const char *word, uint64_t *value)
{
    const char *at = word;
    for (*value = 0; *at >= '0' && *at <= '9'; at++) {
        const uint64_t digit = (uint64_t)(*at - '0');
        if (*value > (UINT64_MAX - digit) / 10)
            return NULL;
        *value = *value * 10 + digit;
    }
    return at == word ? NULL : at;
}

bool command_number(const char *word, uint64_t minimum, uint64_t maximum, uint64_t *value)
{
    const char *rest = command_digits(word, value);
    return rest != NULL && *rest == '\0' && minimum <= *value && *value <= maximum;
}

bool command_range(const char *word, uint64_t maximum, uint64_t *first, uint64_t *last)
{
    const char *rest = command_digits(word, first);
    return rest != NULL && rest[0] == '.' && rest[1] == '.' &&
           command_number(rest + 2, *first, maximum, last);
}

bool command_switch(const char *word, bool *on)
{
    static const char *const words[] = {"off", "on", "false", "true", "no", "yes"};

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strcasecmp(word, words[i]) == 0) {
            *on = i % 2 == 1;
            return true;
        }
    }
    return false;
}

/* ---- Numbers with units ---------------------------------------------------------------------- */

#define DECIMALS_MAX 6 /* more could overflow with the largest unit */

struct measure {
    const char *name;
    uint64_t times;
};

static const struct measure counts[] = {{"", 1}, {NULL, 0}};
static const struct measure times[] = {{"ns", 1},         {"us", 1000},       {"ms", 1000000},
                                       {"s", 1000000000}, {"m", 60000000000}, {"h", 3600000000000},
                                       {NULL, 0}};
static const struct measure sizes[] = {
    {"B", 1}, {"KiB", 1u << 10}, {"MiB", 1u << 20}, {"GiB", 1u << 30}, {NULL, 0}};

static const struct measure *measures(enum command_unit unit)
{
    return unit == COMMAND_TIME ? times : unit == COMMAND_BYTES ? sizes : counts;
}

/* Reads the digits after a decimal point as the fraction `part` / `scale`. Returns the text after
 * them, or NULL if there are none or too many. */
static const char *decimals(const char *word, uint64_t *part, uint64_t *scale)
{
    const char *rest = command_digits(word, part);

    if (rest == NULL || rest - word > DECIMALS_MAX)
        return NULL;
    for (const char *at = word; at < rest; at++)
        *scale *= 10;
    return rest;
}

bool command_measure(const char *word, enum command_unit unit, uint64_t *value)
{
    uint64_t part = 0;
    uint64_t scale = 1;
    const char *rest = command_digits(word, value);

    if (rest != NULL && *rest == '.')
        rest = decimals(rest + 1, &part, &scale);
    if (rest == NULL)
        return false;
    if (*rest == ' ' && rest[1] != '\0')
        rest++;
    for (const struct measure *at = measures(unit); at->name != NULL; at++) {
        if (strcmp(rest, at->name) != 0)
            continue;
        const uint64_t more = part * at->times / scale;
        const bool fits =
            part * at->times % scale == 0 && *value <= (UINT64_MAX - more) / at->times;
        *value = *value * at->times + more;
        return fits;
    }
    return false;
}

void command_measure_text(enum command_unit unit, uint64_t value, char *out, size_t bytes)
{
    const struct measure *best = measures(unit);

    for (const struct measure *at = best; at->name != NULL; at++) {
        if (value != 0 && value % at->times == 0)
            best = at;
    }
    (void)snprintf(out, bytes, "%llu%s", (unsigned long long)(value / best->times), best->name);
}

const char *command_unit_text(enum command_unit unit)
{
    switch (unit) {
    case COMMAND_COUNT:
        return "a whole number";
    case COMMAND_TIME:
        return "a time (ns, us, ms, s, m, h)";
    case COMMAND_BYTES:
        return "a size (B, KiB, MiB, GiB)";
    }
    return "a value";
}

/* ---- Text ------------------------------------------------------------------------------------ */

char *command_quote(const char *word, char *out, size_t bytes)
{
    size_t used = 0;

    for (; word[used] != '\0' && used < bytes - 4; used++) {
        const unsigned char letter = (unsigned char)word[used];
        out[used] = (char)(letter < 32 || letter == 127 ? '?' : word[used]);
    }
    memcpy(out + used, word[used] == '\0' ? "" : "...", word[used] == '\0' ? 1 : 4);
    return out;
}

/* ---- Files ----------------------------------------------------------------------------------- */

/* Locates a file that need not exist, by its directory's stat and its name. */
static bool place(const char *path, struct stat *folder, const char **name)
{
    char text[PATH_MAX];
    const char *slash = strrchr(path, '/');

    *name = slash == NULL ? path : slash + 1;
    if (slash == NULL)
        return stat(".", folder) == 0;
    if ((size_t)snprintf(text, sizeof text, "%.*s", (int)(slash - path + 1), path) >= sizeof text)
        return false;
    return stat(text, folder) == 0;
}

bool command_same_file(const char *a, const char *b)
{
    struct stat one, other;
    const char *name, *other_name;
    const bool there = stat(a, &one) == 0;

    if (there != (stat(b, &other) == 0))
        return false;
    if (there)
        return S_ISREG(one.st_mode) && one.st_dev == other.st_dev && one.st_ino == other.st_ino;
    return place(a, &one, &name) && place(b, &other, &other_name) && one.st_dev == other.st_dev &&
           one.st_ino == other.st_ino && strcmp(name, other_name) == 0;
}
