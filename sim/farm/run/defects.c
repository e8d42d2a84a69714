#include "sim/farm/run/defects.h"

#include "sim/base/arrays.h"
#include "sim/base/child.h"
#include "sim/base/host_memory.h"
#include "sim/base/save.h"
#include "sim/base/texts.h"
#include "sim/farm/database/failures.h"
#include "sim/farm/run/lists.h"
#include "sim/main/run/plan_folder.h"
#include "sim/plan/folder.h"

#include <errno.h>
#include <inttypes.h>

/* A temporary list gets so many runs of each symptom, and then so many that it does not explain. */
constexpr uint64_t RUNS_EACH = 32;
constexpr uint64_t RUNS_WITHOUT_CAUSE = 3; /* Nothing explains those, so each is examined. */
/* These limit the minimizing of linked code. That of programs has a limit of work. */
constexpr uint64_t MINIMIZER_NS = 20 * OCTO_SECOND;
constexpr uint64_t ALL_NS = 400 * OCTO_SECOND;

static const char interrupted[] = "the farm was interrupted";

/* A plan of --plans that fails today. */
struct regression {
    char *path;
    char scenario[OCTO_SCENARIO_NAME_BYTES]; /* "" for linked code */
    struct cause cause;
};

struct finder {
    struct farm_store *store;
    const struct farm_arguments *arguments;
    struct sim_progress *progress;
    const volatile sig_atomic_t *stop;
    struct sim_known plain; /* --known without its lines `avoid` */
    bool wants_plans;
    uint64_t last_ns;
    struct regression *regressions;
    size_t regression_count;
    bool has_replayed;
    /* the scenario at hand */
    const char *scenario;
    struct findings *findings; /* NULL: it has no list, because of `obstacle` */
    char obstacle[OCTO_SCENARIO_ERROR_BYTES];
    bool is_fed; /* The list of --findings has seen all runs of the database. */
};

/* Unlike a line of progress, this stays, and is written at once. */
#define say(finder, ...)                     \
    (sim_progress_clear((finder)->progress), \
     (finder)->progress->on ? farm_complain(__VA_ARGS__) : (void)0)

static bool is_linked(const struct finder *finder)
{
    return finder->findings->program->arguments.options.host != OCTO_SIM_HOST_PROGRAMS;
}

/* Says whether a defect of this scenario, or of linked code if that is "", can occur here. */
static bool applies(const struct finder *finder, const char *scenario)
{
    return strcmp(scenario, is_linked(finder) ? "" : finder->scenario) == 0;
}

/* ---- The plans that the folder has ----------------------------------------------------------- */

/* The plan keeps its own scenario, as in the commands that run the folder. */
static const struct task_report *plan_ask(const struct finder *finder, enum task_kind kind,
                                          const char *path)
{
    static struct sim_program program;
    static struct assignment assignment;
    static struct task_result result;

    program = *finder->findings->program;
    program.arguments.scenario_name = nullptr;
    program.arguments.test.words = nullptr;
    assignment = (struct assignment){
        {.kind = kind},
        .ends_ns =
            sim_clock_ns() + 3 * farm_budget_ns(finder->arguments, program.arguments.options.host),
        .jobs = 1};
    (void)snprintf(assignment.plan, sizeof assignment.plan, "%s", path);
    (void)task_perform(&(struct errand){&program, &finder->findings->folder,
                                        &finder->findings->list, nullptr, &assignment, nullptr},
                       nullptr, &result);
    return &result.report;
}

/* A plan that passes belongs to an earlier bug, whatever it expects. */
static void regression_take(struct finder *finder, const char *path)
{
    const struct task_report *report = plan_ask(finder, TASK_REPLAY, path);
    struct octo_plan plan = {};
    char error[OCTO_PLAN_ERROR_BYTES];

    if (report->ending != TASK_DONE || report->other[0] == '\0')
        return;
    report = plan_ask(finder, TASK_KNOWN, path);
    if (report->ending == TASK_DONE && plan_skim(&plan, path, error)) {
        finder->regressions =
            array_grown(finder->regressions, finder->regression_count, sizeof *finder->regressions);
        struct regression *const added = &finder->regressions[finder->regression_count++];
        *added = (struct regression){text_copy(path), .cause = report->cause};
        if (!is_linked(finder))
            octo_append(added->scenario, sizeof added->scenario, "%s", plan_scenario_name(&plan));
    }
    octo_plan_free(&plan);
}

static void regressions_read(struct finder *finder)
{
    struct sim_plans plans;

    if (finder->has_replayed || finder->arguments->plans == nullptr)
        return;
    finder->has_replayed = true;
    const bool found = sim_plans_find(&plans, finder->arguments->plans);
    for (size_t i = 0; found && i < plans.count && !*finder->stop; i++) {
        (void)sim_progress_show(finder->progress, "replaying plan %zu of %zu", i + 1, plans.count);
        regression_take(finder, plans.paths[i]);
    }
    sim_plans_free(&plans);
}

static const struct regression *regression_of(const struct finder *finder,
                                              const struct cause *cause)
{
    for (size_t i = 0; i < finder->regression_count; i++) {
        const struct regression *const regression = &finder->regressions[i];
        if (applies(finder, regression->scenario) && cause_is_same(&regression->cause, cause))
            return regression;
    }
    return nullptr;
}

/* ---- A temporary list ------------------------------------------------------------------------ */

static bool is_wanted(const struct finder *finder, const struct farm_failure *row)
{
    return row->is_avoided || (row->is_listed ? finder->arguments->pictures : finder->wants_plans);
}

static bool can_repeat(const struct farm_failure *row)
{
    return strcmp(row->verdict, "memory") != 0 && row->left_out[0] == '\0';
}

static bool is_in_first_round(const struct finder *finder, const struct farm_failure *row)
{
    return is_wanted(finder, row) && can_repeat(row) &&
           (row->is_avoided || row->turn <= (row->has_cause ? RUNS_EACH : RUNS_WITHOUT_CAUSE));
}

static bool is_explained(const struct defect_list *list, const struct failure *failure)
{
    const struct defect *const suspect = list_suspect(list, failure);

    return suspect != nullptr && !cause_is_harsher(&failure->run, &suspect->cause);
}

/* Returns the number of failures that the list has got. */
static uint64_t failures_feed(struct finder *finder, bool is_first)
{
    struct defect_list *const list = &finder->findings->list;
    static struct farm_failure row;
    struct farm_rows rows;
    uint64_t count = 0;

    farm_failures_open(&rows, finder->store, finder->scenario);
    while (farm_failures_next(&rows, &finder->plain, &row)) {
        if (is_first ? !is_in_first_round(finder, &row)
                     : is_in_first_round(finder, &row) || !is_wanted(finder, &row) ||
                           !can_repeat(&row) || !row.has_cause || count == RUNS_EACH ||
                           is_explained(list, &row.failure))
            continue;
        list_take(list, &row.failure);
        count++;
    }
    return count;
}

/* A defect without a folder explains runs, and is not minimized. It has a rule's name only if it
 * stands for a line `avoid`. */
static void cause_lend(struct defect_list *list, const struct cause *cause)
{
    struct defect *const defect = list_add(list, 0);

    defect->cause = *cause;
    defect->stage = DEFECT_MINIMIZED;
    defect->is_foreign = true;
}

static bool is_lent(const struct defect *defect)
{
    return defect->is_foreign && defect->rule.name[0] == '\0';
}

/* A picture needs a minimized run of the farm, even if the folder has a plan. */
static void causes_lend(const struct finder *finder)
{
    struct defect_list *const list = &finder->findings->list;
    const struct farm_store *const store = finder->store;

    for (size_t i = 0; i < finder->regression_count && !finder->arguments->pictures; i++) {
        if (applies(finder, finder->regressions[i].scenario))
            cause_lend(list, &finder->regressions[i].cause);
    }
    for (size_t i = 0; i < store->defect_count; i++) {
        if (store->defects[i].text != nullptr && applies(finder, store->defects[i].scenario))
            cause_lend(list, &store->defects[i].cause);
    }
}

/* If nobody wants its plan, a defect is shrunk only if it may then turn out to be a known one. */
static void shrinking_spare(const struct defect_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        struct defect *const defect = list->defects[i];
        bool may_join = defect->stage == DEFECT_WAITING;
        for (size_t k = 0; k < list->count; k++)
            may_join |= list->defects[k]->is_foreign &&
                        cause_explains(&list->defects[k]->cause, &defect->cause, true);
        defect->work.is_spent |= !may_join;
    }
}

static bool goes_on(void *context)
{
    struct finder *const finder = context;

    if (!finder->wants_plans)
        shrinking_spare(&finder->findings->list);
    (void)sim_progress_show(finder->progress, "examining the failures of %s", finder->scenario);
    return true;
}

static void list_work(struct finder *finder)
{
    static const struct sim_known none;
    const struct farm_arguments *const arguments = finder->arguments;
    struct loop_feed feed = farm_feed_of(arguments, &finder->findings, 1, finder->stop);

    feed.search.context = finder;
    feed.search.goes_on = goes_on;
    feed.wants_only_causes = !finder->wants_plans;
    if (is_linked(finder)) {
        feed.minimizer_ns = octo_min_u64(MINIMIZER_NS, arguments->budget_ns);
        feed.task_ns = feed.minimizer_ns + 3 * arguments->budget_ns;
        feed.last_ns = finder->last_ns;
    }
    causes_lend(finder);
    say(finder, "examining the failures of %s", finder->scenario);
    for (int round = 0; round < 2 && !*finder->stop && failures_feed(finder, round == 0) > 0;
         round++) {
        if (!loop_feed_run(&feed))
            farm_complain("cannot examine the failures: %s", strerror(errno));
        feed.known = &none;
    }
}

/* ---- From a list to the reports -------------------------------------------------------------- */

static char *file_read(const struct finder *finder, const struct defect *defect, const char *name)
{
    char path[PATH_MAX];
    char *const text = folder_read(folder_path(&finder->findings->folder, defect, name, path));
    char *stamp = text != nullptr ? strstr(text, " " STAMP_WORDS) : nullptr;

    while (stamp != nullptr && stamp > text && stamp[-1] != '\n')
        stamp--;
    if (stamp != nullptr)
        *stamp = '\0';
    return text;
}

/* For the page farm.html, the files are farm-SCENARIO-SEED.plan and farm-SCENARIO-SEED.html. */
static char *picture_save(const struct finder *finder, uint64_t seed, const char *extension,
                          const char *text)
{
    const char *const page = finder->arguments->outputs[FARM_HTML];
    const size_t size = strlen(page);
    const int stem = (int)(size > 5 && strcmp(page + size - 5, ".html") == 0 ? size - 5 : size);
    char *path;

    host_memory_require(asprintf(&path, "%.*s-%.60s-%" PRIu64 ".%s", stem, page, finder->scenario,
                                 seed, extension) >= 0);
    for (char *at = path + stem; (at = strchr(at, '/')) != nullptr;)
        *at = '_';
    if (text != nullptr && save_text(path, text))
        return path;
    if (text != nullptr)
        farm_complain("cannot write %s: %s", path, strerror(errno));
    free(path);
    return nullptr;
}

struct drawing {
    const struct finder *finder;
    uint64_t seed;
    char path[PATH_MAX];
};

static void draw(const void *context, void *)
{
    const struct drawing *const drawing = context;
    const struct sim_program *const program = drawing->finder->findings->program;
    struct octo_sim_options options = program->arguments.options;

    octo_sim_options_seed(&options, drawing->seed);
    const struct avoidances *const avoided = avoidances_of(&options, drawing->seed);
    char *words[8] = {sqlite3_mprintf("%s", program->path),
                      sqlite3_mprintf("--scenario=%s", program->arguments.scenario_name),
                      sqlite3_mprintf("--seed=%llu", (unsigned long long)drawing->seed),
                      sqlite3_mprintf("--html=%s", drawing->path)};
    int count = 4;
    if (is_linked(drawing->finder))
        words[count++] = sqlite3_mprintf("--host=%s", octo_sim_host_text(options.host));
    if (avoided != nullptr)
        words[count++] = sqlite3_mprintf("--known=%s", avoided->path);
    sim_child_silence();
    sim_child_end_at(sim_clock_ns() + 3 * farm_budget_ns(drawing->finder->arguments, options.host));
    (void)octo_sim_main(count, words, program->machine);
}

/* A failure that the minimizer refuses, such as a vacuous run, gets a diagram of the whole run. */
static char *whole_diagram(const struct finder *finder, const struct farm_failure *row)
{
    struct drawing drawing = {finder, .seed = row->failure.seed};
    char unused = 0;

    if (*finder->stop || !can_repeat(row) || strcmp(row->verdict, "broken") != 0)
        return nullptr;
    (void)remove(folder_work_path(&finder->findings->folder, 0, DEFECT_DIAGRAM, drawing.path));
    (void)run_in_child(draw, &drawing, &unused, sizeof unused);
    return folder_read(drawing.path);
}

/* Returns why a defect has no plan to keep, or NULL. */
static const char *obstacle_of(const struct finder *finder, const struct defect *defect)
{
    static const char refusal[] = "it cannot be minimized: ";

    if (defect->is_foreign)
        return "a line of --known has its plan";
    if (defect->has_plan &&
        (defect->stage == DEFECT_MINIMIZED ||
         (defect->stage == DEFECT_EXAMINED && (defect->work.is_spent || !*finder->stop))))
        return nullptr;
    if (*finder->stop)
        return interrupted;
    return begins_with(defect->note, refusal) ? defect->note + strlen(refusal) : "no time was left";
}

static void files_make(struct finder *finder, struct farm_defect *own, const struct defect *defect,
                       const struct farm_failure *first, bool is_known)
{
    const struct farm_arguments *const arguments = finder->arguments;
    const struct regression *const regression =
        defect->stage != DEFECT_WAITING ? regression_of(finder, &defect->cause) : nullptr;
    const char *const obstacle = obstacle_of(finder, defect);

    own->text = obstacle == nullptr ? file_read(finder, defect, DEFECT_PLAN) : nullptr;
    if (arguments->pictures && !defect->is_foreign) {
        char *diagram = file_read(finder, defect, DEFECT_DIAGRAM);
        diagram = diagram != nullptr ? diagram : whole_diagram(finder, first);
        own->plan = picture_save(finder, first->failure.seed, "plan", own->text);
        own->picture = picture_save(finder, first->failure.seed, "html", diagram);
        free(diagram);
    }
    if (regression != nullptr) {
        free(own->text);
        own->kept = text_copy(regression->path);
        own->text = folder_read(regression->path);
    } else if (own->text == nullptr) {
        if (!is_known || arguments->pictures)
            own->reason = text_copy(obstacle != nullptr ? obstacle : "its plan cannot be read");
    } else if (arguments->plans != nullptr && !is_known) {
        own->kept = farm_plan_keep(arguments->plans, defect->signature, own->text);
        if (own->kept != nullptr)
            say(finder, "wrote %s", own->kept);
        else
            own->reason = text_copy("its plan cannot be written to the folder");
    }
}

static struct farm_defect *defect_add(struct finder *finder, const struct cause *cause)
{
    struct farm_store *const store = finder->store;

    store->defects = array_grown(store->defects, store->defect_count, sizeof *store->defects);
    store->defects[store->defect_count] = (struct farm_defect){.cause = *cause};
    return &store->defects[store->defect_count++];
}

/* The runs of a symptom that no list has seen are a group, which says why. */
static struct farm_defect *leftover_get(struct finder *finder, const struct farm_failure *row)
{
    struct farm_store *const store = finder->store;

    for (struct farm_defect *own = store->defects; own < store->defects + store->defect_count;
         own++) {
        if (own->is_leftover && strcmp(own->cause.symptom, row->failure.run.symptom) == 0)
            return own;
    }
    struct farm_defect *const own = defect_add(finder, &row->failure.run);
    own->is_leftover = true;
    own->reason = text_copy(strcmp(row->verdict, "memory") == 0 ? "the run exceeds the memory limit"
                            : row->left_out[0] != '\0' && finder->arguments->findings == nullptr
                                ? "its seed has left faults out, so give --findings"
                            : *finder->stop               ? interrupted
                            : finder->obstacle[0] != '\0' ? finder->obstacle
                                                          : "no defect explains these runs");
    return own;
}

/* Entries of two lists of linked code are one defect if they have one cause and one status. */
static struct farm_defect *defect_get(struct finder *finder, const struct defect *defect,
                                      const struct farm_failure *row, bool is_known)
{
    struct farm_store *const store = finder->store;
    const bool is_understood = defect->stage != DEFECT_WAITING;
    const bool is_kept = !farm_list_of(finder->findings)->is_temporary;
    char needs[CAUSE_TEXT_BYTES];

    for (struct farm_defect *own = store->defects; own < store->defects + store->defect_count;
         own++) {
        if (own->defect == defect)
            return own;
    }
    for (struct farm_defect *own = store->defects; own < store->defects + store->defect_count;
         own++) {
        if (is_understood && own->needs != nullptr && applies(finder, own->scenario) &&
            (own->findings != finder->findings || is_lent(defect)) &&
            cause_is_same(&own->cause, &defect->cause) && (is_known || !own->is_known))
            return own;
    }
    struct farm_defect *const own = defect_add(finder, &defect->cause);
    own->findings = finder->findings;
    own->defect = defect;
    own->is_known = is_known;
    own->needs = is_understood ? text_copy(cause_text(&defect->cause, needs)) : nullptr;
    if (!is_linked(finder))
        octo_append(own->scenario, sizeof own->scenario, "%s", finder->scenario);
    if (finder->wants_plans || is_kept)
        files_make(finder, own, defect, row, is_known);
    return own;
}

/* The list counts a run without noting it, so this asks again. A run that it has not seen belongs
 * to a known defect only if that explains it. */
static const struct defect *owner_of(const struct defect_list *list, const struct farm_failure *row,
                                     bool is_seen)
{
    const struct failure *const failure = &row->failure;
    const struct defect *own = nullptr, *kin = nullptr;
    bool waits = false;

    for (size_t i = 0; i < list->waiting_count; i++)
        waits |= list->waiting[i].seed == failure->seed &&
                 strcmp(list->waiting[i].run.symptom, failure->run.symptom) == 0;
    for (size_t i = 0; i < list->count; i++) {
        const struct defect *const defect = list->defects[i];
        if (strcmp(defect->cause.symptom, failure->run.symptom) != 0)
            continue;
        if (waits && defect->stage == DEFECT_WAITING)
            return defect;
        own = is_seen && !defect->is_foreign && defect->seed == failure->seed ? defect : own;
        if (defect->state == DEFECT_OPEN && (kin == nullptr || kin->is_known))
            kin = defect;
    }
    const struct defect *const suspect = list_suspect(list, failure);
    const struct defect *const best = own != nullptr ? own : suspect != nullptr ? suspect : kin;
    if (best == nullptr || is_seen || is_explained(list, failure))
        return best;
    return (suspect != nullptr || !row->has_cause || best->stage == DEFECT_WAITING) &&
                   (!best->is_known || is_lent(best))
               ? best
               : nullptr;
}

/* A plan of --plans may be the one that a line `avoid` names. */
static bool is_avoided(const struct defect_list *list, const struct defect *defect)
{
    for (size_t i = 0; i < list->count && defect->stage != DEFECT_WAITING; i++) {
        const struct defect *const other = list->defects[i];
        if (other->is_foreign && !is_lent(other) && cause_is_same(&other->cause, &defect->cause))
            return true;
    }
    return false;
}

static void member_take(struct finder *finder, const struct farm_failure *row)
{
    const struct defect_list *const list =
        finder->findings != nullptr ? &finder->findings->list : nullptr;
    const bool is_kept = finder->arguments->findings != nullptr;
    const bool is_asked = is_kept ? !row->is_listed : is_wanted(finder, row);
    const struct defect *const defect =
        list != nullptr && is_asked
            ? owner_of(list, row, is_kept ? finder->is_fed : is_in_first_round(finder, row))
            : nullptr;
    const bool is_known =
        row->is_listed ||
        (defect != nullptr && (is_kept ? defect_status(defect) == STATUS_KNOWN
                                       : row->is_avoided && is_avoided(list, defect)));
    const struct farm_defect *const own = defect != nullptr
                                              ? defect_get(finder, defect, row, is_known)
                                          : is_asked ? leftover_get(finder, row)
                                                     : nullptr;

    farm_member_put(finder->store, finder->scenario, row,
                    own != nullptr ? own - finder->store->defects : -1, is_known);
}

static bool has_work(struct finder *finder)
{
    static struct farm_failure row;
    struct farm_rows rows;
    bool has = false;

    farm_failures_open(&rows, finder->store, finder->scenario);
    while (!has && farm_failures_next(&rows, &finder->plain, &row))
        has = finder->findings != nullptr || is_wanted(finder, &row);
    farm_rows_close(&rows);
    return has;
}

static void scenario_take(struct finder *finder)
{
    struct farm_store *const store = finder->store;
    struct farm_list *temporary = nullptr;
    static struct farm_failure row;
    struct farm_rows rows;

    if (!has_work(finder))
        return;
    if (finder->findings == nullptr && !*finder->stop) {
        temporary =
            farm_list_open(store, finder->arguments, finder->scenario, nullptr, finder->obstacle);
        finder->findings = temporary != nullptr ? &temporary->findings : nullptr;
    }
    if (finder->findings != nullptr)
        regressions_read(finder);
    if (temporary != nullptr)
        list_work(finder);
    farm_failures_open(&rows, store, finder->scenario);
    while (farm_failures_next(&rows, &finder->plain, &row))
        member_take(finder, &row);
    for (size_t i = 0; i < store->defect_count && temporary != nullptr; i++) {
        store->defects[i].findings = nullptr;
        store->defects[i].defect = nullptr;
    }
    farm_list_close(temporary);
}

void farm_defects_find(struct farm_store *store, const struct farm_arguments *arguments,
                       struct sim_progress *progress, const volatile sig_atomic_t *stop)
{
    static struct finder finder;
    char findings[8];
    uint32_t count;

    finder = (struct finder){store,
                             arguments,
                             progress,
                             stop,
                             arguments->known,
                             .wants_plans = arguments->pictures || arguments->plans != nullptr ||
                                            arguments->outputs[FARM_MARKDOWN] != nullptr,
                             .last_ns = sim_clock_ns() + ALL_NS};
    finder.plain.plan_count = 0;
    if (store->failed ||
        (!finder.wants_plans && store->list_count == 0 && arguments->known.plan_count == 0))
        return;
    farm_store_says(store, "findings", findings, sizeof findings);
    finder.is_fed = strcmp(findings, "yes") == 0 && arguments->command == FARM_RUN;
    char **const names = farm_scenario_names(store, &count);
    for (uint32_t i = 0; i < count; i++) {
        finder.scenario = names[i];
        finder.findings = i < store->list_count ? store->lists[i] : nullptr;
        finder.obstacle[0] = '\0';
        scenario_take(&finder);
        free(names[i]);
    }
    free(names);
    for (size_t i = 0; i < finder.regression_count; i++)
        free(finder.regressions[i].path);
    free(finder.regressions);
    sim_progress_clear(progress);
}
