/* This is the table through which the world runs programs. */
#include "sim/programs/programs.h"
#include "sim/base/variables.h"
#include "sim/engine/registry.h"
#include "sim/faults/claim.h"
#include "sim/faults/exempt.h"
#include "sim/files/volume.h"
#include "sim/programs/compose/compose.h"
#include "sim/programs/inputs/sources.h"
#include "sim/programs/debug/debug.h"
#include "sim/programs/faults/avoid.h"
#include "sim/programs/phases/phases.h"
#include "sim/programs/tracer/tracer.h"
#include "sim/workload/clients.h"
#include "sim/world/socket.h"
#include "sim/scenario/date.h"
#include "sim/scenario/masks.h"

#include <inttypes.h>

#define ITEMS_MAX  (1ull << 40) /* The model limits the number of system calls instead. */
#define POOL_BYTES (2ull << 30) /* The disks of all nodes share this much address space. */

static const struct kind_hooks *const HOOKS[KIND_COUNT] = {
    [KIND_EXISTING] = &existing_test_hooks, [KIND_STORE] = &store_hooks,
    [KIND_WORKLOAD] = &workload_hooks,      [KIND_CLIENTS] = &own_clients_hooks,
    [KIND_CRASH] = &crash_test_hooks,       [KIND_SERVICES] = &services_hooks};

/* The state of a run, with that of each folder. */
struct parts {
    struct programs_run run;
    struct judgement judgement;
    struct census census;
    struct clues clues;
    struct cluster_run cluster;
    struct node nodes[OCTO_SIM_NODES_MAX + 1];
    struct policies policies;
    struct client_side clients;
    struct phases phases;
    max_align_t kind_state[];
};

/* ---- Verdicts -------------------------------------------------------------------------------- */

static const struct octo_verdict *verdict(const struct octo_world *world)
{
    return &run_of(world)->judgement->verdict;
}

static bool check_end(struct octo_world *world, bool rests)
{
    (void)rests;
    /* A node may stay down on a rotten disk. The world counts the nodes that are not held. */
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (world->hosts[id].held)
            continue;
        world->hosts[id].held = is_rotten(world, id);
        if (world->hosts[id].held)
            (world->hosts[id].up ? case_judged : case_exempted)(world, CHECK_RECOVERY);
    }
    if (!operations_judge(world) || !assertions_judge(world) || !unstopped_judge(world) ||
        !census_judge(world))
        return false;
    steps_judge(world);
    linux_loops_judge(run_of(world)->model, false);
    return !world->over;
}

/* Returns the bit of engine_checks for a file system that the seed has drawn, or 0. */
static uint32_t drawn_notice(const struct octo_world *world)
{
    static_assert((int)PROGRAMS_CHECK_COUNT <= (int)NOTICE_EXT4, "they share engine_checks");
    enum octo_fs_profile used;

    if (!octo_fs_profile_parse(run_of(world)->file_system, &used) ||
        used == world->options.tuning.file_system)
        return 0;
    return 1u << (used == OCTO_FS_EXT4  ? NOTICE_EXT4
                  : used == OCTO_FS_XFS ? NOTICE_XFS
                                        : NOTICE_BTRFS);
}

static void result(const struct octo_world *world, struct octo_sim_result *out)
{
    cluster_result(world, out);
    memcpy(out->own_marks, run_of(world)->probes, sizeof out->own_marks);
    out->engine_checks = run_of(world)->judgement->checks | drawn_notice(world) |
                         (uint32_t)claim_was_judged(world) << PROGRAMS_CHECKED_AVAILABILITY;
}

/* Each start of a node is a case of `crash`. An undecided run may have ended at an exit. */
static void cases(const struct octo_world *world, struct case_counts *counts)
{
#define CHECK_LIST(name, text, how, property) cases_add(counts, OCTO_PROPERTY_##property, 0);
    PROGRAMS_CHECKS(CHECK_LIST)
#undef CHECK_LIST
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        cases_add(counts, OCTO_PROPERTY_CRASH,
                  verdict(world)->undecided ? 0 : world->hosts[id].incarnation);
}

static void failure(const struct octo_world *world, struct programs_failure *out)
{
    const struct programs_run *const run = run_of(world);

    out->missing = run->judgement->missing;
    out->idle_faults = census_idle_faults(world);
    out->has_struck = run->cluster->reference.has_struck;
    out->assertion = run->reached.assertions.first_false;
    out->tests = run->judgement->tests.results;
    for (uint32_t i = 0; i < out->tests.failed_count; i++) { /* They may be from a file of XML. */
        text_mask(run->programs, out->tests.failed[i].name, TEST_NAME_BYTES);
        text_mask(run->programs, out->tests.failed[i].message, TEST_MESSAGE_BYTES);
    }
    (void)snprintf(out->evidence, sizeof out->evidence, "%s", stacks_text(world));
    if (run->judgement->verdict.property == OCTO_PROPERTY_NONE &&
        !run->judgement->verdict.undecided)
        return;
    harms_describe(world, &out->harms);
    FILE *const lines = fmemopen(out->evidence, sizeof out->evidence - 1, "w");
    octo_assert(lines != NULL);
    KIND_OR(start_explain(world, lines), explain, world, lines);
    fputs(run->judgement->evidence, lines);
    fputs(stacks_text(world), lines);
    notes_write(world, lines);
    trial_tails_write(world, lines);
    (void)fclose(lines);
    if (strnlen(out->evidence, sizeof out->evidence - 1) >=
        sizeof out->evidence - 2) /* It has been cut off. */
        memcpy(out->evidence + sizeof out->evidence - sizeof "...\n", "...\n", sizeof "...\n");
    text_mask_secrets(run->programs, out->evidence, sizeof out->evidence);
}

/* ---- The world's calls ----------------------------------------------------------------------- */

static size_t parts_bytes(const struct octo_sim_options *options)
{
    const struct kind_hooks *const hooks = HOOKS[options_kind(options)->id];

    return sizeof(struct parts) + (hooks != NULL ? hooks->bytes : 0);
}

static size_t bytes(const struct octo_sim_options *options)
{
    return parts_bytes(options) + ((size_t)LINUX_STREAMS_MIB << 20) +
           (programs_have_disks(options) ? POOL_BYTES : 0) + trial_bytes(options);
}

static void input(struct octo_world *world, const char *path)
{
    if (strpbrk(path, "#\n\r") == NULL) /* A plan could not hold it. */
        programs_add_line(&run_of(world)->programs->cache->inputs, path);
}

static void received(struct octo_world *world, uint32_t computer, uint32_t sender)
{
    service_received(world, computer, sender);
    if (sender <= LINUX_CLIENT)
        search_sent(world, sender, computer);
}

static void line_unfinished(struct octo_world *world, uint32_t computer)
{
    KIND_CALL(line_unfinished, world, computer);
}

static void clue(struct octo_world *world, const struct linux_clue *told)
{
    if (told->kind == CLUE_LISTENS)
        trial_listens(world, told->computer, told->text);
    clues_take(world, told);
}

static void sdk_line(struct octo_world *world, uint32_t computer, const char *text, size_t size,
                     bool ended)
{
    char *const masked = text_masked(run_of(world)->programs, MASK_SECRETS, text, &size);

    assertions_line(world, computer, masked != nullptr ? masked : text, size, ended);
    free(masked);
}

static void spins(struct octo_world *world, const char *text)
{
    observations_add(&run_of(world)->reached, OBSERVED_SPIN, text, 1);
}

static bool create(struct octo_world *world)
{
    static const struct linux_observer observer = {.line = output_line,
                                                   .exited = command_exited,
                                                   .input = input,
                                                   .power_fails = node_power_fails,
                                                   .received = received,
                                                   .refused = service_refused,
                                                   .unwatched = service_unwatched,
                                                   .sdk_line = sdk_line,
                                                   .repeat = run_repeat,
                                                   .heard = events_heard,
                                                   .event = event_tell,
                                                   .unfinished = line_unfinished,
                                                   .io_fault = node_io_fault,
                                                   .severed = network_severed,
                                                   .resets = reset_precedes,
                                                   .clue = clue,
                                                   .promised_early = service_promised_early,
                                                   .spins = spins,
                                                   .gives_up = run_give_up};
    struct programs_run *const run = run_of(world);
    struct linux_settings settings = {.observer = &observer,
                                      .inputs = run->programs,
                                      .shown = run->shown,
                                      .clients = run->client_count,
                                      .date_ns = programs_date(run->programs),
                                      .traces_calls = world->hooks.diagnostics.calls,
                                      .hashes_memory = world->hooks.diagnostics.memory};

    settings.environment[0] = PROGRAMS_SDK_FILE_VARIABLE "=" LINUX_SDK_FILE;
    settings.environment[1] = PROGRAMS_SDK_FOLDER_VARIABLE "=" LINUX_SDK_FOLDER;
    settings.cores = world->hooks.diagnostics.keep;
    settings.keeps_output = has(world, PROGRAMS_CHECK_NODE) || run->kind->drives_node;
    settings.actions = run->programs->cluster.action_count;
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        (void)programs_host(run->programs, id, settings.hosts[id]);
    for (uint32_t i = 0; i < run->programs->vary.count; i++)
        settings.environment[2 + i] = vary_setting(&world->options, i);
    const struct environment *const given = &run->programs->environment;
    for (uint32_t i = 0; i < given->count; i++)
        settings.environment[2 + run->programs->vary.count + i] = given->settings[i];
    settings.preempts =
        run->programs->texts[PROGRAMS_PREEMPTION] == NULL || run->programs->preempts;
    settings.tests_threads = !run->kind->has_clients && !kind_of_run(world)->tests_storage &&
                             programs_check_data(run->programs);
    run->file_system = "none";
    if (programs_have_disks(&world->options)) {
        run->pool = (struct block_pool){.arena = &world->arena, .left = POOL_BYTES};
        settings.pool = &run->pool;
        settings.file_system = simfs_profile_draw(world, programs_profile(&world->options));
        run->file_system = octo_fs_profile_text(settings.file_system);
        settings.disk_guide = programs_aim(&world->options) ? search_guide : NULL;
        settings.disks_fail = programs_disks_fail(&world->options);
        settings.error_guide =
            settings.disks_fail || kind_of_run(world)->tests_storage ? search_error_guide : NULL;
    }
    world->items_max = ITEMS_MAX;
    inputs_shown(run->programs, run->shown);
    if (!trial_create(world))
        return false;
    if (has(world, PROGRAMS_SETUP_ONCE))
        setup_begin(world);
    if (!clients_create(world, 1, 1) || (run->model = linux_create(world, &settings)) == NULL)
        return false;
    commands_begin(world);
    return avoid_create(world);
}

static void destroy(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);

    if (run->model == NULL)
        return;
    if (world->hooks.diagnostics.memory) {
        world->memory_hash = linux_memory_hash(run->model);
        text_request(world, 0, "memory", "hash=%016" PRIx64, world->memory_hash);
    }
    output_keep(world);
    operations_end(world);
    assertions_end(world);
    stacks_end(world);
    KIND_CALL(destroy, world);
    answer_free(&run->clients->answer);
    linux_destroy(run->model);
    run->model = NULL;
}

static bool survives(const struct octo_world *world, enum octo_fault fault)
{
    return programs_survive(&world->options, fault);
}

static bool may_crash(const struct octo_world *world, octo_node_id id)
{
    return (world->roles.barred[TARGET_CRASH] >> id & 1) == 0;
}

static void item(struct octo_world *world, const struct octo_item *due)
{
    if (due->kind >= ITEM_LOOK)
        commands_item(world, due);
    else
        linux_item(run_of(world)->model, due);
    start_look(world);
}

static void clients_continue(struct octo_world *world)
{
    (void)world;
}

static octo_node_id leader(const struct octo_world *world)
{
    return run_of(world)->leader;
}

static bool at_rest(const struct octo_world *world, char *why, size_t size)
{
    (void)snprintf(why, size, "the clients have not ended");
    return run_of(world)->phase == PHASE_DONE;
}

static bool label(const struct octo_world *world, octo_node_id id, struct text_line *line)
{
    const struct programs_run *const run = run_of(world);
    const bool leads = run->leader == id && run->leader_incarnation == world->hosts[id].incarnation;

    if (world->hosts[id].up)
        text_add(line, "%c%5u", leads ? 'L' : 'F', 0u);
    return world->hosts[id].up;
}

static void dump(const struct octo_world *world, octo_node_id id, const struct octo_watch *watch)
{
    linux_dump(run_of(world)->model, id, watch);
}

#define CHECKS_MEMBERS                                                        \
    .verdict = verdict, .violated = run_violated, .undecided = run_undecided, \
    .check_end = check_end, .healing_began = sockets_retry, .result = result, .cases = cases

static const struct octo_engine_checks checks = {CHECKS_MEMBERS};
static const struct octo_engine_checks claim_checks = {
    CHECKS_MEMBERS, .survey = programs_survey, .answer_bound = programs_answer_bound,
    .check_waited = programs_check_waited, .permanent_phase_began = claim_permanent_phase_began};
static const struct octo_engine_text text = {.label = label, .dump = dump};

/* Programs use neither the timers of the world's hosts nor its disks of sectors. */
#define ENGINE_MEMBERS                                                                          \
    .bytes = bytes, .configure = configure, .create = create, .survives = survives,             \
    .destroy = destroy, .start = node_start, .stop = node_stop, .timer_kind = LINUX_ITEM_TIMER, \
    .item = item, .clients_continue = clients_continue, .clients_waiting = clients_waiting,     \
    .at_rest = at_rest, .may_crash = may_crash, .injector = &programs_injector,                 \
    .storage = &programs_storage, .text = &text, .copier = &programs_copier

static bool configure(struct octo_world *world)
{
    static const struct world_engine plain = {ENGINE_MEMBERS, .checks = &claim_checks},
                                     led = {ENGINE_MEMBERS, .checks = &claim_checks,
                                            .leader = leader};
    const struct test_kind *const kind = options_kind(&world->options);
    struct parts *const parts = octo_arena_alloc(&world->arena, parts_bytes(&world->options));

    if (world->options.tuning.engine_values[PROGRAMS_AVAILABILITY] != 0)
        world->engine = world->engine->leader != NULL ? &led : &plain;
    if (parts == NULL)
        return false;
    memset(parts, 0, parts_bytes(&world->options));
    parts->run = (struct programs_run){
        .programs = programs_of(&world->options),
        .kind = kind,
        .hooks = HOOKS[kind->id],
        .client_count = kind->has_clients ? programs_client_count(&world->options) : 1,
        .judgement = &parts->judgement,
        .census = &parts->census,
        .clues = &parts->clues,
        .cluster = &parts->cluster,
        .nodes = parts->nodes,
        .policies = &parts->policies,
        .clients = &parts->clients,
        .kind_state = parts->kind_state,
        .phases = &parts->phases};
    world->engine_state = &parts->run;
    cluster_create(world);
    programs_draw(world);
    return true;
}

void programs_use(void)
{
    static const struct world_engine plain = {ENGINE_MEMBERS, .checks = &checks},
                                     led = {ENGINE_MEMBERS, .checks = &checks, .leader = leader};
    static const struct programs_support support = {
        .unsupported = tracer_unsupported,
        .engine = &plain,
        .engine_led = &led,
        .digest = inputs_digest,
        .processor = tracer_processor,
        .prepare = setup_prepare,
        .observe = warnings_observe,
        .failure = failure,
        .bundles = &bundle_support,
        .fact_digest = inputs_fact_digest,
        .containers_check = containers_check,
        .compose_init = compose_init,
    };

    variables_warn();
    programs_support_use(&support);
    programs_inspector = &debug_inspector;
    compose_translator_use(compose_translate);
}
