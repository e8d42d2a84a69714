/* --plans: the folder of regression tests in the user's repository (defects.h). */
#include "sim/farm/run/defects.h"

#include "sim/base/host_memory.h"
#include "sim/base/save.h"
#include "sim/farm/database/rows.h"
#include "sim/main/run/plan_folder.h"
#include "sim/main/run/verify.h"
#include "sim/min/job.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#define NAME_BYTES 72u /* of the part of a file's name that comes from the signature */

bool farm_plans_check(const struct farm_arguments *arguments)
{
    const char *const folder = arguments->plans;

    if (folder == NULL)
        return true;
    if (mkdir(folder, 0777) == 0 || errno == EEXIST) {
        if (!sim_is_folder(folder))
            errno = ENOTDIR;
        else if (access(folder, R_OK | W_OK | X_OK) == 0)
            return true;
    }
    farm_complain("cannot write plans to %s: %s", folder, strerror(errno));
    return false;
}

char *farm_plan_story(const char *text)
{
    sqlite3_str *const story = sqlite3_str_new(NULL);

    for (const char *at = min_plan_story(text != NULL ? text : ""); at[strspn(at, "\n")] == '#';) {
        at += *at == '#';
        at += *at == ' ';
        const size_t size = strcspn(at, "\n");
        sqlite3_str_appendf(story, "%.*s\n", (int)size, at);
        at += size + (at[size] == '\n');
    }
    return sqlite3_str_finish(story);
}

const char *farm_plan_replay(const struct farm_arguments *arguments, const char *path,
                             char replay[SIM_REPLAY_BYTES])
{
    const struct sim_program program = {.path = arguments->simulator,
                                        .arguments = {.replay = path}};

    sim_replay_text(&program, &program.arguments.options, replay);
    return replay;
}

/* "machine: # seats are sold twice" becomes "machine-seats-are-sold-twice-". */
static void name_make(const char *signature, char name[NAME_BYTES + 2])
{
    size_t used = 0;

    for (const char *at = signature; *at != '\0' && used < NAME_BYTES; at++) {
        if (isascii(*at) && isalnum(*at))
            name[used++] = (char)tolower(*at);
        else if (used > 0 && name[used - 1] != '-')
            name[used++] = '-';
    }
    if (used > 0 && name[used - 1] != '-')
        name[used++] = '-';
    name[used] = '\0';
}

char *farm_plan_keep(const char *folder, const char *signature, const char *text)
{
    char name[NAME_BYTES + 2];

    name_make(signature, name);
    char *path;
    host_memory_require(asprintf(&path, "%s%s%s%08x.plan", folder,
                                 folder[strlen(folder) - 1] == '/' ? "" : "/", name,
                                 (unsigned)XXH64(text, strlen(text), 0)) >= 0);
    if (save_text(path, text))
        return path;
    farm_complain("cannot write %s: %s", path, strerror(errno));
    free(path);
    return NULL;
}

/* ---- Fixes of the baseline's failures -------------------------------------------------------- */

/* Another failure among the scenario's seeds has a group of its own, and says nothing of this one.
 */
static const char *status_of(const struct verification *result)
{
    switch (result->answer) {
    case VERIFY_FIXED:
        return "fixed";
    case VERIFY_KNOWN:
        return "known";
    case VERIFY_FAILS_DIFFERENTLY:
        return result->evidence.closed ? "open" : "unconfirmed";
    case VERIFY_STILL_FAILS:
        return "open";
    case VERIFY_SKIPPED:
    case VERIFY_UNFINISHED:
    case VERIFY_CANNOT_TELL:
    case VERIFY_INVALID:
    case VERIFY_NO_VERDICT:
        break;
    }
    return "unconfirmed";
}

static void answer_put(struct farm_store *store, const char *signature, const char *path,
                       const struct verification *result)
{
    sqlite3_stmt *const put = farm_store_prepare(
        store, "INSERT INTO temp.verified VALUES(?, ?, ? || ': ' || ? || ': ' || ?)");
    const char *const texts[] = {signature, status_of(result), path,
                                 verify_answer_text(result->answer), result->summary};

    for (int i = 0; i < 5 && put != NULL; i++)
        (void)sqlite3_bind_text(put, i + 1, texts[i], -1, SQLITE_TRANSIENT);
    (void)farm_store_step(store, put);
    (void)sqlite3_finalize(put);
}

/* Other programs, too, can lose a write or exit without a message. */
static bool scenario_failed(struct farm_store *store, const char *signature, const char *scenario)
{
    char *const query =
        sqlite3_mprintf("SELECT count(*) FROM temp.baseline WHERE signature=%Q AND scenario=%Q",
                        signature, scenario);
    const bool failed = query != NULL && farm_store_count(store, query) != 0;

    sqlite3_free(query);
    return failed;
}

static void group_verify(struct farm_store *store, struct verify_request request,
                         const struct sim_plans *plans, const volatile sig_atomic_t *stop)
{
    struct verification worst = {.answer = VERIFY_SKIPPED}, result;
    const char *path = NULL;

    for (size_t i = 0; i < plans->count && !*stop && worst.answer != VERIFY_STILL_FAILS; i++) {
        request.path = plans->paths[i];
        sim_plan_verify(&request, &result);
        if (result.note[0] != '\0')
            farm_complain("note: %s: %s", request.path, result.note);
        if (result.answer == VERIFY_FIXED &&
            !scenario_failed(store, request.signature, result.scenario))
            continue;
        if (result.answer > worst.answer) {
            worst = result;
            path = request.path;
        }
    }
    if (path != NULL && !*stop)
        answer_put(store, request.signature, path, &worst);
}

/* The query ends first, because it would keep a running farm from committing. */
void farm_fixes_verify(struct farm_store *store, const struct farm_arguments *arguments,
                       const volatile sig_atomic_t *stop)
{
    static char signatures[FARM_GROUPS_SHOWN][OCTO_SIGNATURE_BYTES];
    struct verify_request request = {
        .batch = {{.machine = arguments->machine, .known = &arguments->known},
                  .jobs = arguments->jobs}};
    struct farm_former_group group;
    struct farm_rows rows;
    struct sim_plans plans;
    uint32_t count = 0;

    if (store->failed || arguments->plans == NULL)
        return;
    farm_former_groups_open(&rows, store);
    while (count < FARM_GROUPS_SHOWN && farm_former_groups_next(&rows, &group))
        (void)snprintf(signatures[count++], OCTO_SIGNATURE_BYTES, "%s", group.signature);
    farm_rows_close(&rows);
    request.seeds = verify_seeds_create();
    const bool found = sim_plans_find(&plans, arguments->plans);
    for (uint32_t i = 0; found && i < count; i++) {
        request.signature = signatures[i];
        group_verify(store, request, &plans, stop);
    }
    verify_seeds_destroy(request.seeds);
    sim_plans_free(&plans);
}
