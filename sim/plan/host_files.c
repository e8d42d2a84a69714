/* The header `host-files`: what a run has seen of one directory, besides its `input` files.
 *
 *     host-files ITEM... DIRECTORY/
 *
 *     NAME=sDDDDDDDDTTTT   it was looked up: digests of its status and of its time of modification
 *     NAME=cDDDDDDDDTTTT   it was opened: the first digest is of its contents
 *     .=aHHHHHHHH...       the hashes of names that were looked for, and did not exist
 *     .=lHHHHHH...         the directory was listed: the hashes of all its names
 *     .=xNNNNHHHHHHHH      likewise, of many names: their number, and the XOR of their hashes
 *
 * An item without TTTT has that of the one before it in its line, and the first has 0000. A NAME
 * that ends in a bare % has the same extension, from the first dot on, as the one before it.
 *
 * Hashes keep a plan short, and tell its readers neither the host's other files nor a secret that a
 * test has tried as a name. */
#include "sim/base/arrays.h"
#include "sim/base/project.h"
#include "sim/base/texts.h"
#include "sim/plan/parse.h"
#include "sim/results/input_log.h"
#include "sim/scenario/programs.h"

#include <inttypes.h>
#include <limits.h>

#define HEADER        "host-files"
#define WRAP_COLUMNS  2000 /* A line ends before the next item after this column. */
#define LISTED_MAX    32u  /* More names have one hash, which shows a single new name. */
#define ABSENT_DIGITS 8
#define LISTED_DIGITS 6
#define STATE_BYTES   sizeof "cDDDDDDDDTTTT"
#define TIME_DIGITS   4
#define SUM_BYTES     sizeof "xNNNNHHHHHHHH"
#define KEY_BYTES     (PATH_MAX + NAME_MAX + 1)
#define RETIMED       "has another time of modification"

static uint64_t digest_of(const struct programs *programs, enum input_aspect aspect,
                          const char *key)
{
    return programs_support()->fact_digest(&(struct input_fact){programs, aspect, key, 0, NULL});
}

/* Writes "" if the key does not exist. */
static void state_spell(const struct programs *programs, const char *key, bool opened,
                        char state[STATE_BYTES])
{
    const uint64_t status = digest_of(programs, INPUT_STATUS, key);

    state[0] = '\0';
    if (status != 0)
        (void)snprintf(
            state, STATE_BYTES, "%c%08x%04x", opened ? 'c' : 's',
            (uint32_t)((opened ? digest_of(programs, INPUT_CONTENTS, key) : status) >> 32),
            (uint16_t)digest_of(programs, INPUT_TIME, key));
}

/* What an item may leave out. */
struct previous {
    char time[TIME_DIGITS + 1];
    char extension[NAME_MAX + 1];
};

static const char *extension_of(const char *name)
{
    return name + strcspn(name, ".");
}

static void previous_set(struct previous *previous, const char *name, const char *state)
{
    (void)snprintf(previous->time, sizeof previous->time, "%.4s", state + strlen("cDDDDDDDD"));
    (void)snprintf(previous->extension, sizeof previous->extension, "%s", extension_of(name));
}

static uint32_t name_number(const char *name, size_t size)
{
    return (uint32_t)octo_hash(name, size, 0);
}

static void name_hash(const char *name, int digits, char hash[ABSENT_DIGITS + 1])
{
    (void)snprintf(hash, ABSENT_DIGITS + 1, "%08x", name_number(name, strlen(name)));
    hash[digits] = '\0';
}

/* Returns the names in a directory, each before a slash. The caller frees them. */
static char *names_of(const struct programs *programs, const char *directory)
{
    struct input_listing listing;

    (void)programs_support()->fact_digest(
        &(struct input_fact){programs, INPUT_NAMES, directory, 0, &listing});
    free(listing.outputs);
    memmove(listing.names, listing.names + 1, strlen(listing.names));
    return listing.names;
}

static size_t names_count(const char *names)
{
    size_t count = 0;

    for (; *names != '\0'; names++)
        count += *names == '/';
    return count;
}

static void sum_spell(uint32_t sum, size_t count, char state[SUM_BYTES])
{
    (void)snprintf(state, SUM_BYTES, "x%04x%08x", (uint16_t)count, sum);
}

static uint32_t names_sum(const char *names)
{
    uint32_t sum = 0;

    for (; *names != '\0'; names += strcspn(names, "/") + 1)
        sum ^= name_number(names, strcspn(names, "/"));
    return sum;
}

/* ---- Writing --------------------------------------------------------------------------------- */

struct use {
    char *directory;
    const char *name; /* "" for the listing */
    bool opened;
    bool exists; /* of a name */
};

struct writer {
    FILE *file;
    const char *directory; /* of the line that has begun, or NULL */
    int column;
    char kind;      /* of the last item, which further hashes may continue */
    bool is_listed; /* The directory's hashes of all names say which ones are absent. */
    struct previous previous;
};

static int use_compare(const void *left, const void *right)
{
    const struct use *const a = left, *const b = right;
    const int directories = strcmp(a->directory, b->directory), names = strcmp(a->name, b->name);

    if (directories != 0 || a->exists != b->exists)
        return directories != 0 ? directories : a->exists - b->exists;
    return names != 0 ? names : b->opened - a->opened;
}

static void line_end(struct writer *writer)
{
    if (writer->directory != NULL)
        fprintf(writer->file, " %s/\n", writer->directory);
    *writer = (struct writer){.file = writer->file, .previous.time = "0000"};
}

static void item_begin(struct writer *writer, const struct use *use, char kind)
{
    if (writer->directory != NULL &&
        (writer->column > WRAP_COLUMNS || strcmp(writer->directory, use->directory) != 0))
        line_end(writer);
    if (writer->directory == NULL)
        fputs(HEADER, writer->file);
    if (kind == 'c' || kind == 's')
        fputc(' ', writer->file);
    else if (kind != writer->kind)
        writer->column += fprintf(writer->file, " .=%c", kind);
    writer->directory = use->directory;
    writer->kind = kind;
}

/* A time counts for the column even if it is left out, so that a copy has the same lines. */
static void file_write(struct writer *writer, const struct use *use, const char *state)
{
    item_begin(writer, use, state[0]);
    const char *const extension = extension_of(use->name);
    const bool repeats = extension[0] != '\0' && strcmp(extension, writer->previous.extension) == 0;
    const int digits = (int)strlen(state) - TIME_DIGITS;

    for (const char *at = use->name; *at != '\0' && !(repeats && at == extension); at++)
        writer->column +=
            fprintf(writer->file, *at <= ' ' || strchr("%=<\"", *at) != NULL ? "%%%02X" : "%c",
                    (unsigned char)*at);
    writer->column +=
        fprintf(writer->file, "%s=%.*s", repeats ? "%" : "", digits, state) + TIME_DIGITS;
    if (strcmp(state + digits, writer->previous.time) != 0)
        fputs(state + digits, writer->file);
    previous_set(&writer->previous, use->name, state);
}

/* The hashes are sorted, because the order of the host's names means nothing. */
static void listing_write(struct writer *writer, const struct programs *programs,
                          const struct use *use)
{
    char *const names = names_of(programs, use->directory), *rest = names;
    const size_t count = names_count(names);
    int64_t hashes[LISTED_MAX];
    char hash[SUM_BYTES];

    item_begin(writer, use, count <= LISTED_MAX ? 'l' : 'x');
    writer->is_listed = count <= LISTED_MAX;
    if (!writer->is_listed) {
        sum_spell(names_sum(names), count, hash);
        writer->column += fprintf(writer->file, "%s", hash + 1);
        free(names);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        name_hash(strsep(&rest, "/"), LISTED_DIGITS, hash);
        hashes[i] = strtoll(hash, NULL, 16);
    }
    qsort(hashes, count, sizeof *hashes, int64_compare);
    for (size_t i = 0; i < count; i++)
        writer->column += fprintf(writer->file, "%0*" PRIx64, LISTED_DIGITS, (uint64_t)hashes[i]);
    free(names);
}

/* Test runners search the folders above a project, whose paths would tell where that is. A hidden
 * file may hold a password, which a digest of its contents would help to guess. */
static void use_write(struct writer *writer, const struct programs *programs, const struct use *use)
{
    const char *const project = programs_project(programs);
    const bool is_above = project != NULL && strcmp(use->directory, project) != 0 &&
                          folder_contains(use->directory, project);
    char key[KEY_BYTES], state[STATE_BYTES];

    if (use->name[0] == '\0') {
        if (!is_above)
            listing_write(writer, programs, use);
        return;
    }
    (void)snprintf(key, sizeof key, "%s/%s", use->directory, use->name);
    if (project != NULL && folder_contains(key, project))
        return;
    state_spell(programs, key, use->opened && strstr(key, "/.") == NULL, state);
    const bool is_listed = writer->is_listed && strcmp(writer->directory, use->directory) == 0;
    if (state[0] != '\0') {
        file_write(writer, use, state);
    } else if (!is_above && !is_listed) {
        item_begin(writer, use, 'a');
        name_hash(use->name, ABSENT_DIGITS, state);
        writer->column += fprintf(writer->file, "%s", state);
    }
}

/* Returns the first of the sorted lines that is not less than a text, or "". */
static const char *line_seek(char *const *lines, size_t count, const char *text)
{
    size_t at = 0;

    BINARY_SEARCH(at, count, strcmp(lines[at], text) >= 0);
    return at < count ? lines[at] : "";
}

/* An `input` line says enough about its file, and so does any use below a directory about that. */
static bool is_implied(char *const *lines, size_t count, const char *line)
{
    char below[KEY_BYTES];

    (void)snprintf(below, sizeof below, "%s/", line);
    return (line[1] != '\0' && strcmp(line_seek(lines, count, line + 1), line + 1) == 0) ||
           (line[0] == INPUT_LOOKED_UP && begins_with(line_seek(lines, count, below), below));
}

void plan_host_files_write(const struct programs *programs, FILE *file)
{
    if (programs->bundle != NULL || programs->cache->inputs == NULL)
        return;
    char *const text = text_copy(programs->cache->inputs), **lines = NULL;
    struct writer writer = {.file = file, .previous.time = "0000"};
    struct use *uses = NULL;
    size_t line_count = 0, count = 0;

    for (char *rest = text; rest != NULL && *rest != '\0';) {
        lines = array_grown(lines, line_count, sizeof *lines);
        lines[line_count++] = strsep(&rest, "\n");
    }
    if (line_count > 0)
        qsort(lines, line_count, sizeof *lines, text_compare);
    for (size_t i = 0; i < line_count; i++) {
        const char *const line = lines[i];
        if (strlen(line) >= PATH_MAX || line[0] == '/' || line[0] == '\0' ||
            is_implied(lines, line_count, line))
            continue;
        char *const key = text_copy(line + 1);
        char *const slash = line[0] == INPUT_LISTED ? NULL : strrchr(key, '/');
        uses = array_grown(uses, count, sizeof *uses);
        uses[count++] = (struct use){key, slash != NULL ? slash + 1 : "", line[0] == INPUT_OPENED,
                                     slash != NULL && digest_of(programs, INPUT_STATUS, key) != 0};
        if (slash != NULL)
            *slash = '\0';
    }
    if (count > 0)
        qsort(uses, count, sizeof *uses, use_compare);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || strcmp(uses[i].name, uses[i - 1].name) != 0 ||
            strcmp(uses[i].directory, uses[i - 1].directory) != 0)
            use_write(&writer, programs, &uses[i]);
    }
    line_end(&writer);
    for (size_t i = 0; i < count; i++)
        free(uses[i].directory);
    free(uses);
    free(lines);
    free(text);
}

/* ---- Comparing ------------------------------------------------------------------------------- */

static void change_add(struct programs *programs, const char *directory, const char *name,
                       const char *change)
{
    char note[KEY_BYTES + sizeof RETIMED + 1];

    (void)snprintf(note, sizeof note, "%s/%s %s", directory, name, change);
    programs_add_line(&programs->changes, name_clean(note));
}

static bool hashes_have(const char *hashes, const char *name, int digits)
{
    char hash[ABSENT_DIGITS + 1];

    name_hash(name, digits, hash);
    for (; *hashes != '\0'; hashes += digits) {
        if (begins_with(hashes, hash))
            return true;
    }
    return false;
}

static void names_compare(struct programs *programs, const char *directory, const char *state)
{
    const bool listed = state[0] == 'l';
    char *const names = names_of(programs, directory);
    size_t kept = 0;

    for (char *rest = names; *rest != '\0';) {
        const char *const name = strsep(&rest, "/");
        if (hashes_have(state + 1, name, listed ? LISTED_DIGITS : ABSENT_DIGITS) != listed)
            change_add(programs, directory, name, "is new");
        else
            kept++;
    }
    if (digest_of(programs, INPUT_STATUS, directory) == 0)
        change_add(programs, directory, "", "is missing");
    else if (listed && kept < strlen(state + 1) / LISTED_DIGITS)
        change_add(programs, directory, "", "has lost names");
    free(names);
}

static void sum_compare(struct programs *programs, const char *directory, const char *recorded)
{
    char *const names = names_of(programs, directory), state[SUM_BYTES];
    const size_t count = names_count(names);
    const uint32_t sum = names_sum(names);
    const char *added = nullptr;

    for (char *rest = names; *rest != '\0' && added == nullptr;) {
        const char *const name = strsep(&rest, "/");
        sum_spell(sum ^ name_number(name, strlen(name)), count - 1, state);
        added = strcmp(state, recorded) == 0 ? name : nullptr;
    }
    sum_spell(sum, count, state);
    if (digest_of(programs, INPUT_STATUS, directory) == 0)
        change_add(programs, directory, "", "is missing");
    else if (added != nullptr)
        change_add(programs, directory, added, "is new");
    else if (strcmp(state, recorded) != 0)
        change_add(programs, directory, "", "has other names");
    free(names);
}

/* A copy of a folder has other times throughout, so one of them is enough. */
static void file_compare(struct programs *programs, const char *directory, const char *name,
                         const char *recorded)
{
    char key[KEY_BYTES], state[STATE_BYTES];

    (void)snprintf(key, sizeof key, "%s/%s", directory, name);
    state_spell(programs, key, recorded[0] == 'c', state);
    if (state[0] == '\0')
        change_add(programs, directory, name, "is missing");
    else if (strncmp(state, recorded, strlen("cDDDDDDDD")) != 0)
        change_add(programs, directory, name, "has changed");
    else if (strcmp(state, recorded) != 0 &&
             (programs->changes == NULL || strstr(programs->changes, RETIMED) == NULL))
        change_add(programs, directory, name, RETIMED);
}

static bool name_read(char *escaped, const struct previous *previous, char name[NAME_MAX + 1])
{
    const size_t size = strlen(escaped);
    const bool repeats = size > 0 && escaped[size - 1] == '%';
    const char *const extension = repeats ? previous->extension : "";

    escaped[size - repeats] = '\0';
    if ((repeats && extension[0] == '\0') ||
        !plan_unescape(escaped, name, NAME_MAX + 1 - strlen(extension)))
        return false;
    memcpy(name + strlen(name), extension, strlen(extension) + 1);
    return name[0] != '\0' && strchr(name, '/') == NULL;
}

static bool item_compare(struct programs *programs, const char *directory, char *item,
                         struct previous *previous)
{
    char *const escaped = strsep(&item, "=");
    char name[NAME_MAX + 1], state[STATE_BYTES];

    if (item == NULL || item[0] == '\0' || item[1 + strspn(item + 1, "0123456789abcdef")] != '\0' ||
        !name_read(escaped, previous, name))
        return false;
    const size_t digits = strlen(item + 1);
    const bool hashes = (item[0] == 'a' && digits % ABSENT_DIGITS == 0) ||
                        (item[0] == 'l' && digits % LISTED_DIGITS == 0);
    const bool is_sum = item[0] == 'x' && digits + 2 == SUM_BYTES;
    const bool has_time = digits + 2 == STATE_BYTES;
    const bool is_file =
        strchr("cs", item[0]) != NULL && (has_time || digits + 2 + TIME_DIGITS == STATE_BYTES);
    if (strcmp(name, ".") == 0 ? !hashes && !is_sum : !is_file)
        return false;
    if (is_file) {
        (void)snprintf(state, sizeof state, "%.9s%.4s", item,
                       has_time ? item + strlen("cDDDDDDDD") : previous->time);
        previous_set(previous, name, state);
    }
    if (programs->bundle != NULL || programs_support()->fact_digest == NULL)
        return true;
    if (is_file)
        file_compare(programs, directory, name, state);
    else if (is_sum)
        sum_compare(programs, directory, item);
    else
        names_compare(programs, directory, item);
    return true;
}

bool plan_host_files_compare(struct programs *programs, const char *value)
{
    char *const items = text_copy(value), *const space = strstr(items, " /");
    struct previous previous = {.time = "0000"};
    bool valid = space != NULL && strlen(space) < PATH_MAX && last_name(space)[0] == '\0';

    if (valid) {
        space[strlen(space) - 1] = '\0';
        *space = '\0';
    }
    for (char *rest = items; valid && rest != NULL;)
        valid = item_compare(programs, space + 1, strsep(&rest, " "), &previous);
    free(items);
    return valid;
}
