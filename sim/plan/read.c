/* Reads plans from text: docs/plans.md. */
#include "common/text_file/text_file.h"
#include "sim/base/arrays.h"
#include "sim/base/texts.h"
#include "sim/plan/bundle.h"
#include "sim/plan/folder.h"
#include "sim/plan/parse.h"
#include "sim/plan/portable.h"
#include "sim/plan/waits.h"
#include "sim/plan/routine.h"

#include <limits.h>
#include <unistd.h>

#define TEXT_BYTES PLAN_TEXT_LINE_BYTES

#define SETTLE_NS OCTO_SECOND /* from the last timed line to the default healing phase */

constexpr uint64_t STRICT_RULES = 7; /* Since these, scenarios have the strict defaults. */

/* The scenario that the plan names, and the lines of that scenario that the plan embeds. */
struct named {
    bool waits;         /* more embedded lines may follow */
    uint32_t line;      /* the line of the `scenario` header */
    const char *folder; /* the plan's folder, with its '/'; "": unknown or current */
    const char *file;   /* The text of this file replaces the embedded lines; or NULL. */
    const char *name;   /* It replaces the headers `scenario` and `folder`; or NULL. */
    const char *here;   /* A relative path counts from this folder; NULL: from the current one. */
    bool prefers_here;  /* See plan_folders_find. */
    uint64_t rules;     /* of a header that precedes `scenario`, as it does since 7; or 0 */
    struct scenario_origin *origin;
    char *text;
    size_t size;
};

static bool named_add(struct named *named, const char *line, char error[OCTO_PLAN_ERROR_BYTES])
{
    const size_t length = strlen(line);
    char *text = named->waits ? realloc(named->text, named->size + length + 1) : NULL;

    if (text == NULL) {
        (void)snprintf(error, OCTO_PLAN_ERROR_BYTES, "%s",
                       named->waits ? "out of memory"
                                    : "lines with '|' must directly follow 'scenario'");
        return false;
    }
    memcpy(text + named->size, line, length + 1);
    text[named->size + length] = '\n';
    named->text = text;
    named->size += length + 1;
    return true;
}

/* An empty or unreadable file leaves an empty scenario, which is refused. */
static void named_replace(struct named *named)
{
    FILE *const file = fopen(named->file, "re");
    size_t capacity = named->size;
    const ssize_t size = file != NULL ? getdelim(&named->text, &capacity, '\0', file) : 0;

    named->size = size > 0 ? (size_t)size : 0;
    if (file != NULL)
        (void)fclose(file);
}

/* Loads the scenario from its embedded lines, or else from the named file, or else from a file of
 * that name in the plan's folder. */
static bool named_load(const struct named *named, const char *name, struct octo_scenario *scenario,
                       char why[OCTO_SCENARIO_ERROR_BYTES])
{
    char beside[4096];
    char error[OCTO_SCENARIO_ERROR_BYTES];

    if (named->text != NULL)
        return scenario_read(name, named->text, named->size, named->origin, scenario, why);
    if (named->here != NULL)
        return (size_t)snprintf(beside, sizeof beside, "%s/%s", named->here, name) <
                   sizeof beside &&
               scenario_load(beside, named->origin, scenario, why);
    if (scenario_load(name, named->origin, scenario, why))
        return true;
    if (named->folder[0] == '\0' || name[0] == '/' || access(name, F_OK) == 0 ||
        (size_t)snprintf(beside, sizeof beside, "%s%s", named->folder, name) >= sizeof beside)
        return false;
    if (scenario_load(beside, named->origin, scenario, error))
        return true;
    if (access(beside, F_OK) == 0)
        memcpy(why, error, sizeof error);
    else
        (void)snprintf(why, OCTO_SCENARIO_ERROR_BYTES,
                       "there is no scenario '%.120s', neither here nor beside the plan", name);
    return false;
}

/* Applies the scenario's options. The headers that follow override them; `next` is the first. */
static bool named_take(struct named *named, const char *next, struct octo_plan *plan,
                       char error[OCTO_PLAN_ERROR_BYTES])
{
    struct octo_scenario scenario;
    char why[OCTO_SCENARIO_ERROR_BYTES];

    if (!named->waits)
        return true;
    named->waits = false;
    if (named->file != NULL && named->text != NULL)
        named_replace(named);
    char *const folder =
        named->text != NULL && named->origin->bundle == NULL
            ? plan_folder_find(named->here != NULL ? named->here : ".", plan->scenario,
                               named->folder, strncmp(next, "folder ", 7) == 0 ? next + 7 : NULL)
            : NULL;
    named->origin->compose_folder = named->origin->bundle != NULL ? "" : folder;
    named->origin->is_old =
        named->rules < STRICT_RULES && named->text != NULL && named->file == NULL;
    const bool loaded = named_load(named, plan->scenario, &scenario, why);
    named->origin->compose_folder = NULL;
    free(folder);
    if (!loaded) {
        (void)snprintf(error, OCTO_PLAN_ERROR_BYTES, "%.*s", (int)OCTO_PLAN_ERROR_BYTES - 1, why);
        return false;
    }
    plan->options = scenario.options;
    if (named->rules != 0 && programs_of(&plan->options) != NULL)
        plan->options.tuning.engine_values[PROGRAMS_RULES] = named->rules - 1;
    plan_programs_locate(plan, named->folder, named->text != NULL);
    /* The lines of a plan belong to one host, so the seed must not choose it. */
    if (plan->options.host == OCTO_SIM_HOST_DRAWN)
        plan->options.host = OCTO_SIM_HOST_KERNEL;
    return true;
}

/* Removes the comment and trailing blanks. `expect`, `window` and the lines of a scenario have no
 * comments. */
static void line_trim(char *text)
{
    char *comment = text[0] == '|' || plan_is_header(text, "expect") ||
                            plan_is_header(text, "window") || plan_is_header(text, "loses")
                        ? NULL
                        : strchr(text, '#');
    if (comment != NULL && strstr(text, "=\"") != NULL)
        comment = text + plan_span(text, "#"); /* a value in quotes may contain '#' */
    if (comment != NULL)
        *comment = '\0';
    size_t length = strlen(text);
    while (length > 0 && strchr(" \t\r\n", text[length - 1]) != NULL)
        text[--length] = '\0';
}

struct source {
    FILE *file;
    bool returned; /* the last line ended in CR, so a following LF is skipped */
};

/* Reads the next line, without its terminator. Returns false at the end of the file. If the line is
 * not valid text for a plan, `why` receives the reason. */
static bool line_read(struct source *source, char text[TEXT_BYTES], char *why, size_t why_bytes)
{
    size_t size = 0;
    int byte = getc_unlocked(source->file);

    if (source->returned && byte == '\n')
        byte = getc_unlocked(source->file);
    for (; byte != EOF && byte != '\n' && byte != '\r' && why[0] == '\0';
         byte = getc_unlocked(source->file)) {
        if ((byte < ' ' && byte != '\t') || byte == 0x7f)
            (void)snprintf(why, why_bytes, "has a byte that is not text (0x%02x)", (unsigned)byte);
        else if (size == TEXT_BYTES - 2)
            (void)snprintf(why, why_bytes, "is longer than %u bytes", TEXT_BYTES - 2);
        else
            text[size++] = (char)byte;
    }
    source->returned = byte == '\r';
    text[size] = '\0';
    return byte != EOF || size > 0;
}

/* Format 2 has other defaults, which suit a handwritten plan. */
static bool first_line(const char *text, struct octo_plan *plan, char *why, size_t why_bytes)
{
    if (strcmp(text, "octo-plan 2") == 0) {
        plan->base = OCTO_BASE_CALM;
        plan->quiet_ns = OCTO_NEVER; /* see plan_complete */
    } else if (why[0] == '\0' && strcmp(text, "octo-plan 1") != 0) {
        (void)snprintf(why, why_bytes, "expected 'octo-plan 1' or 'octo-plan 2', not '%.40s'",
                       text);
    }
    return why[0] == '\0';
}

/* Whether a timed fault names only nodes of the cluster. */
static bool nodes_exist(const struct octo_plan_line *line, uint32_t nodes)
{
    uint16_t links[OCTO_SIM_NODES_MAX + 1] = {0};

    if (plan_line_has(line, VALUE_CUT))
        plan_line_links(line, links);
    for (uint32_t id = 0; id <= OCTO_SIM_NODES_MAX; id++) {
        if (links[id] >= (id <= nodes ? 2u << nodes : 1))
            return false;
    }
    if (plan_line_has(line, VALUE_NODE) && plan_line_value(line, VALUE_NODE) > nodes)
        return false;
    if (line->key.purpose == OCTO_DECIDE_NETWORK)
        return (line->key.actor <= nodes || line->key.actor > OCTO_ACTOR_CLIENT) &&
               (line->key.target <= nodes || line->key.target > OCTO_ACTOR_CLIENT);
    return (line->key.actor <= nodes || line->key.purpose == OCTO_DECIDE_CLIENT_FAULT) &&
           line->key.target <= nodes;
}

/* Derives the headers that follow from the lines. Returns what is wrong, or NULL. */
static const char *plan_complete(struct octo_plan *plan)
{
    const uint32_t operations = plan_commands(plan);
    octo_time_ns end = 0, last_operation = 0;

    for (uint32_t i = 0; i < plan->count; i++) {
        const struct octo_plan_line *line = &plan->lines[i];
        const enum plan_value length = plan_line_has(line, VALUE_FOR) ? VALUE_FOR : VALUE_DOWN;
        if (line->timed)
            end = octo_max_u64(
                end,
                line->at_ns + (plan_line_has(line, length) ? plan_line_value(line, length) : 0));
        if (line->timed && line->key.purpose == OCTO_PLAN_OP)
            last_operation = octo_max_u64(last_operation, line->at_ns);
    }
    if (plan->quiet_ns == OCTO_NEVER)
        plan->quiet_ns = end + SETTLE_NS;
    if (operations > 0)
        plan->options.operations = operations;
    if (last_operation > PLAN_IDLE_NS && last_operation - PLAN_IDLE_NS > plan->quiet_ns)
        return "has an operation more than 600 s after quiet-ns";
    return NULL;
}

/* Adds a line as often as it says. *operations counts the `op` lines. */
static bool line_add(struct octo_plan *plan, struct octo_plan_line *line, uint32_t *operations,
                     char reason[OCTO_PLAN_ERROR_BYTES])
{
    uint64_t repeat = plan_line_has(line, VALUE_REPEAT) ? plan_line_value(line, VALUE_REPEAT) : 1;

    plan_line_unset(line, VALUE_REPEAT);
    *operations += line->key.purpose == OCTO_PLAN_OP ? (uint32_t)repeat : 0;
    while (repeat > 0 && *operations <= PLAN_OPERATIONS_MAX && octo_plan_add(plan, line))
        repeat--;
    if (repeat > 0)
        (void)snprintf(reason, OCTO_PLAN_ERROR_BYTES, "%s",
                       *operations > PLAN_OPERATIONS_MAX ? "a plan has at most 100000 operations"
                                                         : "out of memory");
    return repeat == 0;
}

/* The reader's state between lines. */
struct reading {
    struct named named;
    struct plan_folders folders;
    uint32_t operations;
    octo_time_ns no_return;         /* This header becomes the last line of the plan. */
    char routine[VIEW_KINDS_BYTES]; /* likewise */
    /* Faults, operations and decisions depend on the headers, which may follow them. */
    struct kept_line {
        char *text;
        uint32_t number;
    } *kept;
    size_t kept_count;
};

static bool fault_take(char *text, struct reading *reading, struct octo_plan *plan,
                       char reason[OCTO_PLAN_ERROR_BYTES])
{
    struct octo_plan_line line;
    char start[64];

    (void)snprintf(start, sizeof start, "%.63s", text);
    if (!plan_line_read(text, plan, &line, reason))
        return false;
    if (line.timed && line.key.purpose != OCTO_PLAN_OP &&
        !nodes_exist(&line, plan->options.node_count))
        return plan_refuse(reason, start, "expected only nodes of the cluster");
    const char *flaw = plan_clients_take(plan, &line);
    flaw = flaw != nullptr ? flaw : plan_line_flaw(plan, &line);
    if (flaw != NULL)
        return plan_refuse(reason, start, flaw);
    return line_add(plan, &line, &reading->operations, reason);
}

/* Takes the kept lines if the headers are `valid`, and frees them. On an error, *number is the
 * faulty line. */
static void kept_take(struct reading *reading, bool valid, struct octo_plan *plan, uint32_t *number,
                      char reason[OCTO_PLAN_ERROR_BYTES])
{
    for (size_t i = 0; i < reading->kept_count; i++) {
        if (valid && !fault_take(reading->kept[i].text, reading, plan, reason)) {
            valid = false;
            *number = reading->kept[i].number;
        }
        free(reading->kept[i].text);
    }
    free(reading->kept);
}

/* Handles line `*number`, which is trimmed and not empty. On an error it returns false, and *number
 * is the faulty line. */
static bool line_take(char *text, uint32_t *number, struct reading *reading, struct octo_plan *plan,
                      char reason[OCTO_PLAN_ERROR_BYTES])
{
    struct named *const named = &reading->named;

    if (text[0] == '|')
        return named_add(named, text + 1 + (text[1] == ' '), reason);
    if (!named_take(named, text, plan, reason)) {
        *number = named->line;
        return false;
    }
    if (plan_text_is_line(text)) {
        reading->kept = array_grown(reading->kept, reading->kept_count, sizeof *reading->kept);
        reading->kept[reading->kept_count++] = (struct kept_line){text_copy(text), *number};
        return true;
    }
    if ((named->origin->use == USE_SKIMMED && plan_is_header(text, "input")) ||
        (named->name != nullptr && plan_is_header(text, "folder")))
        return true;
    if (plan_is_header(text, "bundle"))
        return plan->scenario[0] == '\0' && named->origin->bundle == NULL && text[6] == ' '
                   ? plan_bundle_open(named->origin, text + 7, named->folder, reason)
                   : plan_refuse(reason, text, "bundle needs a file, once, and before 'scenario'");
    if (strncmp(text, "rules ", 6) == 0 && plan->scenario[0] == '\0')
        return (plan_number(text + 6, 10, PROGRAMS_NEWEST_RULES, &named->rules) &&
                named->rules > 0) ||
               plan_refuse(reason, text + 6,
                           "rules needs the number of this release or an earlier one");
    if (plan_is_header(text, "project"))
        return (plan->scenario[0] == '\0' && text[7] == ' ' &&
                plan_folders_find(&reading->folders, text + 8, named->folder,
                                  named->prefers_here)) ||
               plan_refuse(reason, text, "project needs a hexadecimal digest, before 'scenario'");
    if (strncmp(text, "routine ", 8) == 0)
        return (text[8 + strspn(text + 8, "0123456789abcdef ")] == '\0' &&
                (size_t)snprintf(reading->routine, sizeof reading->routine, "%s", text + 8) <
                    sizeof reading->routine) ||
               plan_refuse(reason, text + 8,
                           "routine needs up to 64 words of six hexadecimal digits");
    const int header = plan_header_parse(text, plan, &reading->no_return, reason);
    named->waits = header == 1 && strncmp(text, "scenario ", 9) == 0;
    if (named->waits)
        named->line = *number;
    if (named->waits && named->name != nullptr)
        (void)snprintf(plan->scenario, sizeof plan->scenario, "%s", named->name);
    if (header == 1 && named->origin->is_old && programs_of(&plan->options) != NULL &&
        programs_rules(&plan->options) >= STRICT_RULES)
        return plan_refuse(reason, text, "these rules have to precede an embedded scenario");
    return header != 0 ? header == 1
                       : fault_take(text, reading, plan, reason); /* which refuses it */
}

/* `where` has the folders and the origin. */
static bool text_read(struct octo_plan *plan, FILE *file, struct named where,
                      char error[OCTO_PLAN_ERROR_BYTES])
{
    char text[TEXT_BYTES];
    char why[OCTO_PLAN_ERROR_BYTES - 16] = "";
    char reason[OCTO_PLAN_ERROR_BYTES] = "";
    struct source source = {.file = octo_text_open(file)};
    struct reading reading = {.named = where, .no_return = OCTO_NEVER};
    uint32_t number = 0;

    while (source.file != NULL && line_read(&source, text, why, sizeof why)) {
        number++;
        line_trim(text);
        if ((number == 1 && !first_line(text, plan, why, sizeof why)) || why[0] != '\0')
            break;
        char *const whole = plan_folders_expand(&reading.folders, text);
        const bool taken = number == 1 || text[0] == '\0' ||
                           line_take(whole != NULL ? whole : text, &number, &reading, plan, reason);
        free(whole);
        if (!taken)
            break;
    }
    if (why[0] == '\0' && reason[0] == '\0' && (source.file == NULL || ferror(source.file)))
        (void)snprintf(why, sizeof why, "cannot be read: %s", octo_text_error(errno));
    if (source.file != NULL)
        (void)fclose(source.file);
    if (why[0] == '\0' && reason[0] == '\0' && !named_take(&reading.named, "", plan, reason))
        number = reading.named.line;
    kept_take(&reading, why[0] == '\0' && reason[0] == '\0', plan, &number, reason);
    free(reading.named.text);
    plan_folders_note(&reading.folders, plan);
    if (!plan_routine_set(plan, reading.routine) ||
        (reading.no_return != OCTO_NEVER && !plan_no_return_set(plan, reading.no_return)))
        (void)snprintf(reason, sizeof reason, "out of memory");
    if (reason[0] != '\0')
        (void)snprintf(why, sizeof why, "%.*s", (int)sizeof why - 1, reason);
    if (why[0] == '\0' && number == 0)
        (void)snprintf(why, sizeof why, "is empty: expected 'octo-plan 1' or 'octo-plan 2'");
    const char *wrong = why[0] == '\0' ? plan_complete(plan) : NULL;
    if (why[0] == '\0' && wrong == NULL && where.origin->use != USE_SKIMMED &&
        plan_programs_lost(plan, reason))
        wrong = reason;
    if (wrong != NULL)
        (void)snprintf(why, sizeof why, "%.*s", (int)sizeof why - 1, wrong);
    if (why[0] == '\0' && !octo_sim_host_narrow(&plan->options, reason))
        (void)snprintf(why, sizeof why, "%.*s", (int)sizeof why - 1, reason);
    if (why[0] == '\0')
        return true;
    (void)snprintf(error, OCTO_PLAN_ERROR_BYTES, "%u: %s", number == 0 ? 1 : number, why);
    return false;
}

static bool packed_read(struct octo_plan *plan, struct scenario_origin *origin,
                        char error[OCTO_PLAN_ERROR_BYTES])
{
    char *const text = programs_support()->bundles->run_of(origin->bundle)->plan;
    FILE *const file = text[0] != '\0' ? fmemopen(text, strlen(text), "r") : NULL;

    origin->packed = true;
    const bool read = file != NULL &&
                      text_read(plan, file, (struct named){.folder = "", .origin = origin}, error);
    if (file != NULL)
        (void)fclose(file);
    if (file != NULL && (!read || programs_of(&plan->options) != NULL))
        return read;
    (void)snprintf(error, OCTO_PLAN_ERROR_BYTES, "the bundle has no plan of programs");
    return false;
}

/* The file is a plan or a bundle. `path` may be NULL. */
static bool plan_read(struct octo_plan *plan, FILE *file, const char *path, struct named where,
                      char error[OCTO_PLAN_ERROR_BYTES])
{
    struct scenario_origin *const origin = where.origin;
    const bool is_bundle = ungetc(getc(file), file) == (uint8_t)BUNDLE_MAGIC[0];

    *plan = (struct octo_plan){.options = octo_sim_options_default()};
    const bool read =
        is_bundle ? plan_unpack(origin, file, path, error) && packed_read(plan, origin, error)
                  : text_read(plan, file, where, error);
    plan_origin_release(origin);
    if (read)
        plan_bundle_compare(&plan->options);
    programs_seal(&plan->options);
    return read;
}

bool octo_plan_read(struct octo_plan *plan, FILE *file, char error[OCTO_PLAN_ERROR_BYTES])
{
    struct scenario_origin origin = {.use = USE_IN_PLAN};

    return plan_read(plan, file, NULL, (struct named){.folder = "", .origin = &origin}, error);
}

static char *folder_copy(const char *path)
{
    const char *const slash = strrchr(path, '/');

    return strndup(path, slash == NULL ? 0 : (size_t)(slash - path) + 1);
}

static bool file_load(struct octo_plan *plan, const char *path, struct scenario_origin origin,
                      struct named where, char error[OCTO_PLAN_ERROR_BYTES])
{
    char *folder = folder_copy(path);
    char why[OCTO_PLAN_ERROR_BYTES];
    FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "r");

    *plan = (struct octo_plan){.count = 0};
    if (file == NULL || folder == NULL) {
        (void)snprintf(error, OCTO_PLAN_ERROR_BYTES, "cannot read '%.160s': %s", path,
                       strerror(errno));
        free(folder);
        return false;
    }
    where.folder = folder;
    where.origin = &origin;
    const bool read = plan_read(plan, file, file != stdin ? path : NULL, where, why);
    if (!read)
        (void)snprintf(error, OCTO_PLAN_ERROR_BYTES, "%.100s:%s%.*s", path,
                       why[0] >= '0' && why[0] <= '9' ? "" : " ", (int)OCTO_PLAN_ERROR_BYTES - 110,
                       why);
    if (file != stdin)
        (void)fclose(file);
    free(folder);
    return read;
}

bool plan_load_for(struct octo_plan *plan, const char *path, const char *scenario,
                   const struct environment *given, char error[OCTO_PLAN_ERROR_BYTES])
{
    char name[OCTO_PLAN_SCENARIO_BYTES];

    if (scenario != nullptr && !plan_scenario_path(scenario, name)) {
        *plan = (struct octo_plan){};
        (void)snprintf(error, OCTO_PLAN_ERROR_BYTES,
                       "the scenario '%.120s' is missing, or its path from here is too long",
                       scenario);
        return false;
    }
    return file_load(plan, path, (struct scenario_origin){.environment = given, .use = USE_IN_PLAN},
                     (struct named){.name = scenario != nullptr ? name : nullptr}, error);
}

bool plan_load_with(struct octo_plan *plan, const char *path, const struct environment *given,
                    char error[OCTO_PLAN_ERROR_BYTES])
{
    return plan_load_for(plan, path, nullptr, given, error);
}

bool octo_plan_load(struct octo_plan *plan, const char *path, char error[OCTO_PLAN_ERROR_BYTES])
{
    return plan_load_with(plan, path, NULL, error);
}

/* A handwritten plan may name its scenario from the top of its project. The error is that of the
 * current folder. */
bool plan_skim(struct octo_plan *plan, const char *path, char error[OCTO_PLAN_ERROR_BYTES])
{
    const struct scenario_origin origin = {.use = USE_SKIMMED};
    char whole[PATH_MAX], here[PATH_MAX], other[OCTO_PLAN_ERROR_BYTES];
    bool found = file_load(plan, path, origin, (struct named){}, error);

    if (found || realpath(path, whole) == NULL)
        return found;
    memcpy(here, whole, strlen(whole) + 1);
    for (char *slash; !found && (slash = strrchr(here, '/')) != here;) {
        *slash = '\0';
        octo_plan_free(plan);
        found = file_load(plan, whole, origin, (struct named){.here = here}, other);
    }
    return found;
}

bool plan_unbundle(struct octo_plan *plan, const char *path, char error[OCTO_PLAN_ERROR_BYTES])
{
    struct scenario_origin origin = {.use = USE_IN_PLAN};
    char why[OCTO_PLAN_ERROR_BYTES] = "cannot write a temporary file";

    if (programs_of(&plan->options) == nullptr || programs_of(&plan->options)->bundle == NULL)
        return true;
    char *const folder = folder_copy(path);
    FILE *const file = tmpfile();
    bool read = folder != NULL && file != NULL && plan_write_unbound(plan, file, "") &&
                fseek(file, 0, SEEK_SET) == 0;
    octo_plan_free(plan);
    read = read &&
           plan_read(plan, file, NULL, (struct named){.folder = folder, .origin = &origin}, why);
    (void)snprintf(error, OCTO_PLAN_ERROR_BYTES, "without the files of its bundle: %.200s",
                   why + strspn(why, "0123456789: "));
    if (file != NULL)
        (void)fclose(file);
    free(folder);
    return read;
}

bool plan_text_read(struct octo_plan *plan, char *text, const struct plan_text_origin *from,
                    char error[OCTO_PLAN_ERROR_BYTES])
{
    struct scenario_origin origin = {.use = USE_IN_PLAN};
    char folder[PATH_MAX + 1];
    FILE *const file = text != NULL ? fmemopen(text, strlen(text), "r") : NULL;
    const struct named where = {.folder = folder,
                                .file = from->scenario,
                                .origin = &origin,
                                .prefers_here = from->prefers_here};

    *plan = (struct octo_plan){.count = 0};
    (void)snprintf(error, OCTO_PLAN_ERROR_BYTES, "out of memory");
    (void)snprintf(folder, sizeof folder, "%s/", from->folder != NULL ? from->folder : ".");
    const bool read = file != NULL && plan_read(plan, file, NULL, where, error);
    if (file != NULL)
        (void)fclose(file);
    return read;
}
