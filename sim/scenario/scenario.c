/* The public functions, which load built-in scenarios and files. */
#include "common/text_file/text_file.h"
#include "sim/scenario.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sim/scenario/user_code.h"
#include "sim/scenario/builtin.h"
#include "sim/scenario/keys.h"
#include "sim/scenario/compose.h"
#include "sim/scenario/source.h"

#define FILE_BYTES_MAX 65536u
#define LIST_KEYS_MAX  64u
#define WORD_BYTES     64u /* the edit distance uses this many bytes of a word */

uint32_t octo_scenario_distance(const char *a, const char *b)
{
    uint32_t row[WORD_BYTES + 1];
    const uint32_t width = (uint32_t)octo_min_u64(strlen(b), WORD_BYTES);

    for (uint32_t j = 0; j <= width; j++)
        row[j] = j;
    for (uint32_t i = 1; a[i - 1] != '\0'; i++) {
        uint32_t diagonal = row[0];
        row[0] = i;
        for (uint32_t j = 1; j <= width; j++) {
            const uint32_t above = row[j];
            const uint32_t change = diagonal + (a[i - 1] != b[j - 1]);
            const uint32_t gap = 1 + (above < row[j - 1] ? above : row[j - 1]);
            row[j] = change < gap ? change : gap;
            diagonal = above;
        }
    }
    return row[width];
}

/* Stores the names of the keys with a kind of list from `least` to `most`, and then NULL. */
static const char *const *list_keys(enum key_list least, enum key_list most,
                                    const char *names[LIST_KEYS_MAX])
{
    size_t count = 0;

    for (const struct key *key = scenario_keys; key->name != NULL; key++) {
        octo_assert(count < LIST_KEYS_MAX - 1);
        if (least <= key->list && key->list <= most)
            names[count++] = key->name;
    }
    names[count] = NULL;
    return names;
}

static compose_translator *compose_reader;

void compose_translator_use(compose_translator *translator)
{
    compose_reader = translator;
}

/* Sets *text to that of the translated scenario, if it is valid. */
static bool composed_apply(const struct entries *entries, struct scenario_origin *origin,
                           struct scenario_entry *own, struct octo_scenario *scenario, char **text)
{
    const uint32_t line = entry_find(entries, "programs", "compose")->line;
    char *const folder = origin->compose_folder != NULL ? strdup(origin->compose_folder)
                                                        : file_folder(entries->file);
    struct entries *const translated = malloc(sizeof *translated);
    char *ignored = NULL;
    bool good;

    octo_assert(translated != NULL);
    *translated = *entries;
    if (folder == NULL || folder[0] == '\0')
        good = entries_refuse(entries, line,
                              "the folder of this scenario, with its compose file, is not found");
    else
        good = compose_reader(entries, folder, translated, &ignored) &&
               entries_apply(translated, origin, own, scenario);
    if (good) {
        programs_draft(&scenario->options)->ignored = ignored;
        char *const untranslated = source_text(entries, NULL);
        *text = source_text(translated, untranslated);
        free(untranslated);
    } else {
        free(ignored);
    }
    free(translated);
    free(folder);
    return good;
}

static bool entries_take(const struct entries *entries, const char *untranslated,
                         struct scenario_origin *origin, struct octo_scenario *scenario)
{
    struct scenario_entry *const own = scenario_entry_add(entries->file);
    char *text = NULL;
    bool good;

    if (own == NULL)
        return entries_refuse(entries, 0, "no memory for a scenario");
    if (compose_reader != NULL && entry_find(entries, "programs", "compose") != NULL)
        good = composed_apply(entries, origin, own, scenario, &text);
    else if ((good = entries_apply(entries, origin, own, scenario)))
        text = source_text(entries, untranslated);
    scenario_entry_end(good ? scenario : NULL, text);
    if (good && origin->use == USE_ALONE)
        programs_seal(&scenario->options);
    return good;
}

/* Returns the migrated text in place of `text`, which it frees, or NULL if that is invalid. */
static char *text_migrate(struct entries *entries, char *text)
{
    const bool good = entries_read(entries, text, strlen(text)) && entries_imply(entries) &&
                      entries_migrate(entries);
    char *const migrated = good ? source_text(entries, nullptr) : nullptr;

    free(text);
    return migrated;
}

/* A built-in scenario has no origin, and needs no entry in the table. */
static bool text_load(const char *file, const char *text, size_t size,
                      struct scenario_origin *origin, struct octo_scenario *scenario, char *error)
{
    struct entries *entries = malloc(sizeof *entries);
    const char *joined[LIST_KEYS_MAX], *items[LIST_KEYS_MAX], *pairs[LIST_KEYS_MAX];

    if (entries == NULL) {
        (void)snprintf(error, OCTO_SCENARIO_ERROR_BYTES, "no memory for a scenario");
        return false;
    }
    entries->file = file;
    entries->what = "scenario";
    entries->error = error;
    entries->lists = true;
    entries->long_section = "programs";
    entries->group_sections[0] = "roles";
    entries->group_sections[1] = "actions";
    entries->list_section = "vary";
    entries->list_keys = list_keys(LIST_JOINED, LIST_JOINED, joined);
    entries->item_keys = list_keys(LIST_ITEMS, LIST_PAIRS, items);
    entries->pair_keys = list_keys(LIST_PAIRS, LIST_PAIRS, pairs);
    entries->name_section = "require";
    const bool is_old = origin != NULL && origin->is_old;
    char *untranslated = source_untranslated(text, size);
    if (is_old && untranslated != NULL)
        untranslated = text_migrate(entries, untranslated);
    const char *const folder = origin != NULL ? origin->compose_folder : NULL;
    bool good = untranslated != NULL && folder != NULL && folder[0] != '\0'
                    ? entries_read(entries, untranslated, strlen(untranslated))
                    : entries_read(entries, text, size);
    good = good && entries_imply(entries) && (!is_old || entries_migrate(entries)) &&
           (origin != NULL ? entries_take(entries, untranslated, origin, scenario)
                           : entries_apply(entries, NULL, NULL, scenario));
    free(untranslated);
    free(entries);
    return good;
}

static bool file_load(const char *path, struct scenario_origin *origin,
                      struct octo_scenario *scenario, char *error)
{
    size_t size;
    char *const text = octo_text_read(path, FILE_BYTES_MAX, &size);

    if (text == NULL && errno == EFBIG)
        (void)snprintf(error, OCTO_SCENARIO_ERROR_BYTES, "%.120s: a scenario has at most %u bytes",
                       path, FILE_BYTES_MAX);
    else if (text == NULL)
        (void)snprintf(error, OCTO_SCENARIO_ERROR_BYTES, "cannot read the scenario '%.120s': %s",
                       path, octo_text_error(errno));
    const bool good = text != NULL && text_load(path, text, size, origin, scenario, error);
    free(text);
    return good;
}

static bool builtin_load(uint32_t number, struct octo_scenario *scenario, char *error)
{
    const struct scenario_builtin *builtin = &scenario_builtins[number];

    return text_load(builtin->file, (const char *)builtin->text, builtin->size, NULL, scenario,
                     error);
}

static bool builtin_has(const struct scenario_builtin *builtin, const char *text)
{
    return memmem(builtin->text, builtin->size, text, strlen(text)) != NULL;
}

/* Returns true if this program has the transport that the scenario needs, if any. A user's engine
 * gets only the swarm, because the others are timed for Octo and require its coverage probes. */
static bool builtin_usable(const struct scenario_builtin *builtin)
{
    if (user_engine() != NULL)
        return builtin_has(builtin, "\nname: swarm\n");
    if (builtin_has(builtin, "\ntransport: quic") || builtin_has(builtin, "\ntransport: mixed"))
        return octo_sim_quic() != NULL;
    return octo_sim_transport() != NULL || !builtin_has(builtin, "\ntransport:");
}

uint32_t octo_scenario_count(void)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < scenario_builtin_count; i++)
        count += builtin_usable(&scenario_builtins[i]);
    return count;
}

void octo_scenario_at(uint32_t number, struct octo_scenario *scenario)
{
    char error[OCTO_SCENARIO_ERROR_BYTES];

    uint32_t at = 0;
    for (uint32_t left = number;; at++) {
        octo_assert(at < scenario_builtin_count);
        if (builtin_usable(&scenario_builtins[at]) && left-- == 0)
            break;
    }
    const bool good = builtin_load(at, scenario, error);
    octo_assert(good); /* tests load every one */
}

/* The names of built-in scenarios have no dot. */
static bool is_path(const char *name)
{
    return strpbrk(name, "/.") != NULL;
}

static bool named_load(const char *name, struct octo_scenario *scenario, char *error)
{
    uint32_t best = 0;
    uint32_t least = UINT32_MAX;

    for (uint32_t i = 0; i < scenario_builtin_count; i++) {
        const uint32_t distance = octo_scenario_distance(name, scenario_builtins[i].name);
        if (distance == 0)
            return builtin_load(i, scenario, error);
        if (distance < least) {
            best = i;
            least = distance;
        }
    }
    const bool near = least <= 1 + strlen(name) / 3;
    (void)snprintf(error, OCTO_SCENARIO_ERROR_BYTES,
                   "no scenario '%.60s'%s%s%s; --list-scenarios names them, and the name of a file "
                   "needs a '/' or a '.'",
                   name, near ? " (did you mean '" : "", near ? scenario_builtins[best].name : "",
                   near ? "'?)" : "");
    return false;
}

/* The message may quote the user's input, but must stay on one line. */
static bool one_line(char *error)
{
    for (char *at = error; *at != '\0'; at++) {
        if ((unsigned char)*at < 32 || *at == 127)
            *at = '?';
    }
    return false;
}

bool scenario_load(const char *name, struct scenario_origin *origin, struct octo_scenario *scenario,
                   char error[OCTO_SCENARIO_ERROR_BYTES])
{
    const bool good = is_path(name) ? file_load(name, origin, scenario, error)
                                    : named_load(name, scenario, error);
    return good || one_line(error);
}

bool scenario_read(const char *name, const char *text, size_t size, struct scenario_origin *origin,
                   struct octo_scenario *scenario, char error[OCTO_SCENARIO_ERROR_BYTES])
{
    return text_load(name, text, size, origin, scenario, error) || one_line(error);
}

bool octo_scenario_load(const char *name, struct octo_scenario *scenario,
                        char error[OCTO_SCENARIO_ERROR_BYTES])
{
    return scenario_load(name, &(struct scenario_origin){.use = USE_ALONE}, scenario, error);
}

bool octo_scenario_read(const char *name, const char *text, size_t size,
                        struct octo_scenario *scenario, char error[OCTO_SCENARIO_ERROR_BYTES])
{
    return scenario_read(name, text, size, &(struct scenario_origin){.use = USE_ALONE}, scenario,
                         error);
}

char *octo_scenario_source(const char *name)
{
    const struct scenario_entry *const entry = scenario_entry_named(name);

    return entry != NULL ? strdup(entry->text) : NULL;
}

bool octo_scenario_seeds(uint32_t default_count, uint32_t *count,
                         char error[OCTO_SCENARIO_ERROR_BYTES])
{
    const char *text = getenv(OCTO_SCENARIO_SEEDS_VARIABLE);
    uint64_t value = 0;

    *count = default_count;
    if (text == NULL || text[0] == '\0')
        return true;
    const char *at = text;
    for (; *at >= '0' && *at <= '9' && value <= OCTO_SCENARIO_SEEDS_MAX; at++)
        value = value * 10 + (uint64_t)(*at - '0');
    if (*at != '\0' || value == 0 || value > OCTO_SCENARIO_SEEDS_MAX) {
        (void)snprintf(error, OCTO_SCENARIO_ERROR_BYTES,
                       OCTO_SCENARIO_SEEDS_VARIABLE
                       " needs a whole number from 1 to %u, not '%.60s'",
                       OCTO_SCENARIO_SEEDS_MAX, text);
        return one_line(error);
    }
    *count = (uint32_t)value;
    return true;
}
