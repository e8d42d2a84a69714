#include "sim/farm/run/lists.h"

#include "sim/base/arrays.h"
#include "sim/base/host_memory.h"
#include "sim/base/texts.h"
#include "sim/farm/database/rows.h"
#include "sim/findings/copies.h"

#include <errno.h>
#include <ftw.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- Scenarios ------------------------------------------------------------------------------- */

char **farm_scenario_names(struct farm_store *store, uint32_t *count)
{
    sqlite3_stmt *const rows = farm_store_prepare(store, "SELECT name FROM scenario ORDER BY name");
    char **names = nullptr;

    for (*count = 0; *count < FARM_SCENARIOS_MAX && farm_store_step(store, rows); ++*count) {
        names = array_grown(names, *count, sizeof *names);
        names[*count] = text_copy((const char *)sqlite3_column_text(rows, 0));
    }
    (void)sqlite3_finalize(rows);
    return names;
}

static bool host_take(struct farm_store *store, struct octo_sim_options *options,
                      char error[OCTO_SCENARIO_ERROR_BYTES])
{
    char given[32];

    farm_store_says(store, "host", given, sizeof given);
    for (enum octo_sim_host host = 0; host < OCTO_SIM_HOST_PROGRAMS; host++) {
        if (strcmp(given, octo_sim_host_text(host)) == 0) {
            options->host = host;
            return octo_sim_host_narrow(options, error);
        }
    }
    return true;
}

/* The seeds of the database have avoided the plans of this file. */
static bool avoided_take(struct farm_list *list, const char *path,
                         char error[OCTO_SCENARIO_ERROR_BYTES])
{
    static struct sim_known known;
    static char file[PATH_MAX];
    char why[SIM_KNOWN_ERROR_BYTES];

    (void)snprintf(file, sizeof file, "%s", path);
    if (!sim_known_read(&known, file, why)) {
        octo_append(error, OCTO_SCENARIO_ERROR_BYTES, "%s", why);
        return false;
    }
    sim_known_avoid(&known, file, &list->program.arguments.scenario, 1, nullptr);
    return true;
}

/* A database is untrusted input, so it supplies only the values of two flags of a replay command.
 */
static bool scenario_recall(struct farm_list *list, struct farm_store *store, const char *name,
                            char error[OCTO_SCENARIO_ERROR_BYTES])
{
    struct octo_scenario *const scenario = &list->program.arguments.scenario;
    sqlite3_stmt *const row =
        farm_store_prepare(store, "SELECT replay FROM run WHERE scenario=?1"
                                  " ORDER BY replay GLOB '" SIM_REPLAY_AVOIDS "' DESC LIMIT 1");

    (void)sqlite3_bind_text(row, 1, name, -1, SQLITE_STATIC);
    const char *const replay =
        farm_store_step(store, row) ? (const char *)sqlite3_column_text(row, 0) : "";
    char *const path = farm_replay_value(replay, "--scenario");
    char *const known = farm_replay_value(replay, "--known");
    (void)sqlite3_finalize(row);
    if (path == nullptr)
        octo_append(error, OCTO_SCENARIO_ERROR_BYTES, "no replay command names the scenario");
    const bool loaded = path != nullptr && octo_scenario_load(path, scenario, error) &&
                        (known == nullptr || avoided_take(list, known, error)) &&
                        host_take(store, &scenario->options, error);
    (void)snprintf(list->scenario, sizeof list->scenario, "%s", loaded ? path : "");
    sqlite3_free(path);
    sqlite3_free(known);
    return loaded;
}

static bool scenario_take(struct farm_list *list, struct farm_store *store,
                          const struct farm_arguments *arguments, const char *name,
                          char error[OCTO_SCENARIO_ERROR_BYTES])
{
    char machine[256];

    for (uint32_t i = 0; arguments->command == FARM_RUN && i < arguments->scenario_count; i++) {
        if (strcmp(arguments->scenarios[i].name, name) != 0)
            continue;
        list->program.arguments.scenario = arguments->scenarios[i];
        (void)snprintf(list->scenario, sizeof list->scenario, "%s",
                       arguments->given[i] != nullptr ? arguments->given[i] : name);
        if (arguments->test.words != nullptr && arguments->scenario_count == 1)
            list->program.arguments.test = arguments->test;
        return true;
    }
    farm_store_says(store, "machine", machine, sizeof machine);
    if (strcmp(machine, arguments->machine->name) == 0)
        return scenario_recall(list, store, name, error);
    octo_append(error, OCTO_SCENARIO_ERROR_BYTES,
                "this program has another state machine than the database");
    return false;
}

/* A plan for the repository names its scenario by a relative path, which works in every checkout.
 */
static void path_shorten(char path[PATH_MAX])
{
    char here[PATH_MAX];
    const size_t size = getcwd(here, sizeof here) != nullptr ? strlen(here) : 0;

    if (size < 2 || strncmp(path, here, size) != 0 || path[size] != '/')
        return;
    path[0] = '.';
    memmove(path + 1, path + size, strlen(path + size) + 1);
}

/* ---- One list -------------------------------------------------------------------------------- */

static void program_complete(struct farm_list *list, const struct farm_arguments *arguments)
{
    struct sim_program *const program = &list->program;
    struct sim_arguments *const own = &program->arguments;

    if (arguments->plans != nullptr || !list->is_temporary)
        path_shorten(list->scenario);
    program->path = arguments->simulator;
    program->name = last_name(arguments->simulator);
    program->machine = arguments->machine;
    program->known = arguments->known_path != nullptr ? &list->findings.known : nullptr;
    program->findings = &list->findings;
    program->began_ns = sim_clock_ns();
    program->out = stderr;
    own->options = own->scenario.options;
    own->scenario_name = list->scenario;
    own->many = true;
    own->first = arguments->first;
    own->for_ns = list->is_temporary ? 0 : arguments->for_ns;
    own->jobs = arguments->jobs;
    own->known = arguments->known_path;
    own->findings = list->folder;
    own->no_checkpoints = arguments->no_checkpoints;
    own->quiet = true; /* The farm has its own progress and reports. */
    list->findings.program = program;
    list->findings.known = arguments->known;
    list->findings.known.plan_count = 0;
    list->findings.folder = (struct findings_folder){list->folder, .teller = farm_called};
}

static int file_remove(const char *path, const struct stat *, int, struct FTW *)
{
    return remove(path);
}

static void list_drop(struct farm_list *list)
{
    if (list->is_temporary)
        (void)nftw(list->folder, file_remove, 4, FTW_DEPTH | FTW_PHYS);
    list_free(&list->findings.list);
    free(list);
}

static bool temporary_make(struct farm_list *list, char error[OCTO_SCENARIO_ERROR_BYTES])
{
    const char *const folder = getenv("TMPDIR");

    (void)snprintf(list->folder, sizeof list->folder, "%s/octo-farm-XXXXXX",
                   folder != nullptr && folder[0] != '\0' ? folder : "/tmp");
    list->is_temporary = mkdtemp(list->folder) != nullptr;
    if (!list->is_temporary)
        octo_append(error, OCTO_SCENARIO_ERROR_BYTES, "cannot create a temporary folder: %s",
                    strerror(errno));
    return list->is_temporary;
}

struct farm_list *farm_list_open(struct farm_store *store, const struct farm_arguments *arguments,
                                 const char *scenario, const char *folder,
                                 char error[OCTO_SCENARIO_ERROR_BYTES])
{
    struct farm_list *const list = calloc(1, sizeof *list);
    char name[OCTO_SIGNATURE_BYTES] = "";

    host_memory_require(list != nullptr);
    octo_assert(list != nullptr);
    error[0] = '\0';
    (void)snprintf(list->folder, sizeof list->folder, "%s", folder != nullptr ? folder : "");
    if (scenario_take(list, store, arguments, scenario, error) &&
        (folder != nullptr || temporary_make(list, error))) {
        program_complete(list, arguments);
        findings_name(&list->program, name);
        const struct findings_start start = {name, .is_shard = arguments->shards > 1};
        if (list->is_temporary ? folder_open(&list->findings.folder, name, &list->findings.list)
                               : copies_open(&list->findings.folder, &start, &list->findings.list))
            return list;
    }
    list_drop(list);
    return nullptr;
}

void farm_list_close(struct farm_list *list)
{
    if (list == nullptr)
        return;
    folder_close(&list->findings.folder, &list->findings.list);
    list_drop(list);
}

struct farm_list *farm_list_of(struct findings *findings)
{
    static_assert(offsetof(struct farm_list, findings) == 0);
    return (struct farm_list *)findings;
}

/* ---- The lists of --findings ----------------------------------------------------------------- */

static bool has_list(const char *folder)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%.4000s/state.txt", folder);
    return access(path, F_OK) == 0;
}

/* A change of the number of scenarios must not set an existing list aside. */
static bool list_add_to(struct farm_store *store, const struct farm_arguments *arguments,
                        const char *scenario, bool is_alone)
{
    char folder[PATH_MAX], error[OCTO_SCENARIO_ERROR_BYTES];
    const int size = snprintf(folder, sizeof folder, "%.3000s/", arguments->findings);

    octo_append(folder, sizeof folder, "%s", scenario);
    for (char *at = folder + size; *at != '\0'; at++)
        *at = (char)(*at == '/' || (*at == '.' && at == folder + size) ? '_' : *at);
    if (!is_alone && has_list(arguments->findings)) {
        farm_complain("cannot keep findings in '%s': it is the list of one scenario; for several, "
                      "move that list to a folder in it that has the scenario's name",
                      arguments->findings);
        return false;
    }
    is_alone &= has_list(arguments->findings) || !has_list(folder);
    if (arguments->command == FARM_REPORT && !has_list(is_alone ? arguments->findings : folder)) {
        farm_complain("'%s' has no list of defects for %s, and report makes none; give --findings "
                      "to the farm itself, or use --plans",
                      arguments->findings, scenario);
        return false;
    }
    (void)mkdir(arguments->findings, 0777);
    struct farm_list *const list =
        farm_list_open(store, arguments, scenario, is_alone ? arguments->findings : folder, error);
    if (list != nullptr)
        store->lists[store->list_count++] = &list->findings;
    else if (error[0] != '\0')
        farm_complain("cannot keep the findings of %s: %s", scenario, error);
    return list != nullptr;
}

bool farm_lists_open(struct farm_store *store, const struct farm_arguments *arguments)
{
    uint32_t count = 0;
    char **const names =
        arguments->findings != nullptr ? farm_scenario_names(store, &count) : nullptr;
    bool good = true;

    for (uint32_t i = 0; i < count; i++) {
        good = good && list_add_to(store, arguments, names[i], count == 1);
        free(names[i]);
    }
    free(names);
    return good;
}

bool farm_lists_close(struct farm_store *store)
{
    bool saved = true;

    while (store->list_count > 0) {
        struct findings *const findings = store->lists[--store->list_count];
        saved &= !findings->folder.has_failed;
        farm_list_close(farm_list_of(findings));
    }
    return saved;
}

struct loop_feed farm_feed_of(const struct farm_arguments *arguments, struct findings *const *lists,
                              uint32_t count, const volatile sig_atomic_t *stop)
{
    return (struct loop_feed){
        lists, count, &arguments->known, stop,
        .search = {.jobs = arguments->jobs,
                   .machine = arguments->machine,
                   .largest = count > 0 ? &lists[0]->program->arguments.options : nullptr,
                   .no_checkpoints = arguments->no_checkpoints}};
}
