/* This is the table through which the world runs a user's engine, as it runs Octo's own two. */
#include "sim/engine/history.h"

#include "sim/faults/claim.h"
#include "sim/workload/clients.h"
#include "sim/world/network.h"

#include <inttypes.h>
#include <stdio.h>

#define MESSAGES_IN_FLIGHT 256u /* The address space has room for so many of the largest size. */

static size_t bytes(const struct octo_sim_options *options)
{
    const struct octo_engine *const table = user_engine();

    /* Capacities are rounded up to powers of two, and freed blocks wait before they are reused. */
    return user_nodes_bytes(options) + 4 * (size_t)table->heap_bytes_max * options->node_count +
           MESSAGES_IN_FLIGHT * (size_t)table->message_bytes_max;
}

static bool create(struct octo_world *world)
{
    struct user_engine *const user = user_of(world);

    /* The minimizer tries smaller clusters without asking. */
    if (world->options.node_count < user->table->nodes_min ||
        world->options.node_count > user->table->nodes_max)
        world->over = true;
    user->heap = user_heap_create(world);
    network_reserve(world, user->table->message_bytes_max);
    user_ticks_begin(world);
    return user->heap != NULL && user_nodes_create(world) && user_requests_create(world);
}

static bool survives(const struct octo_world *world, enum octo_fault fault)
{
    (void)world;
    return user_survives(fault);
}

static void item(struct octo_world *world, const struct octo_item *due)
{
    if (due->kind == OCTO_ITEM_CLIENT || due->kind == ITEM_REQUEST || due->kind == ITEM_REPLY)
        user_requests_item(world, due);
    else if (due->kind == ITEM_TICK)
        user_ticks_item(world, due->token);
    else if (due->kind == ITEM_AUDIT)
        user_audit_item(world);
    else
        user_nodes_item(world, due);
}

static octo_node_id leader(const struct octo_world *world)
{
    const struct octo_at *latest = NULL;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct octo_at *const at = &user_of(world)->nodes[id];
        if (at->leads && (latest == NULL || at->epoch > latest->epoch))
            latest = at;
    }
    return latest != NULL ? latest->id : 0;
}

static uint64_t epoch(const struct octo_world *world, octo_node_id id)
{
    return user_of(world)->nodes[id].epoch;
}

/* ---- Checks ---------------------------------------------------------------------------------- */

static const struct octo_verdict *verdict(const struct octo_world *world)
{
    return &user_of(world)->verdict;
}

static void violated(struct octo_world *world, enum octo_property property, const char *why)
{
    struct octo_verdict *const first = &user_of(world)->verdict;

    octo_at_forget();
    world->over = true;
    if (first->property != OCTO_PROPERTY_NONE)
        return;
    first->event = world->events;
    verdict_set(first, property, why, true); /* Plans and JSON quote the signature. */
}

static void undecided(struct octo_world *world, const char *why)
{
    world->over = true;
    verdict_undecided(&user_of(world)->verdict, why);
}

static bool check_end(struct octo_world *world, bool rests)
{
    (void)rests;
    return user_heap_check(world) &&
           ((world->options.tuning.unjudged >> OCTO_PROPERTY_LINEARIZABLE & 1) != 0 ||
            user_history_check(world));
}

static uint64_t progress(struct octo_world *world)
{
    return user_of(world)->phase + user_of(world)->history->audited;
}

static void describe(const struct octo_world *world, char *text, size_t size)
{
    size_t used = 0;

    for (octo_node_id id = 1; id <= world->options.node_count && used < size; id++) {
        const struct octo_at *const at = &user_of(world)->nodes[id];
        if (at->epoch != 0)
            used += (size_t)snprintf(text + used, size - used, "; n%u %s %s %" PRIu64, id,
                                     !at->host->up ? "is down, and was in"
                                     : at->leads   ? "leads"
                                                   : "is in",
                                     user_of(world)->raft != NULL ? "term" : "epoch", at->epoch);
    }
}

/* Progress and convergence are judged once, when the audit ends. */
static void cases(const struct octo_world *world, struct case_counts *counts)
{
    const uint32_t ended = user_of(world)->phase == AUDIT_OVER ? user_of(world)->checks : 0;

#define CHECK_LIST(name, text, how, property) cases_add(counts, OCTO_PROPERTY_##property, 0);
    ENGINE_CHECKS(CHECK_LIST)
#undef CHECK_LIST
    cases_add(counts, OCTO_PROPERTY_LIVENESS, ended >> CHECK_PROGRESS & 1);
    cases_add(counts, OCTO_PROPERTY_CONVERGENCE, ended >> CHECK_CONVERGENCE & 1);
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        cases_add(counts, OCTO_PROPERTY_CRASH, world->hosts[id].incarnation);
}

static void result(const struct octo_world *world, struct octo_sim_result *out)
{
    const struct user_engine *const user = user_of(world);

    memcpy(out->own_marks, user->sometimes, sizeof out->own_marks);
    out->engine_checks = user->checks | (uint32_t)claim_was_judged(world) << CHECK_ANSWERS;
    out->engine_causes = user->causes;
    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (world->faults[fault] != 0 && fault != OCTO_FAULT_CLOCK_OFFSET &&
            fault != OCTO_FAULT_CLOCK_DRIFT)
            out->engine_causes |= user_cause_of(fault);
    }
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        out->engine_causes |= world->hosts[id].clock_steps_ns != 0 ? OCTO_SURVIVES_CLOCK_JUMPS : 0;
}

/* ---- Text ------------------------------------------------------------------------------------ */

static bool label(const struct octo_world *world, octo_node_id id, struct text_line *line)
{
    const struct octo_at *const at = &user_of(world)->nodes[id];

    if (at->host->up)
        text_add(line, "%c%5" PRIu64, at->leads ? 'L' : 'F', at->epoch);
    return at->host->up;
}

static void dump(const struct octo_world *world, octo_node_id id, const struct octo_watch *watch)
{
    const struct octo_at *const at = &user_of(world)->nodes[id];
    struct text_line line = {.size = 0};

    text_add(&line, "  epoch=%" PRIu64 " leads=%d ready=%d heap=%" PRIu64, at->epoch, at->leads,
             at->host->ready_seen, at->heap.bytes);
    text_dump(world, watch, &line);
}

#define USER_CHECKS                                                                           \
    .verdict = verdict, .violated = violated, .undecided = undecided, .check_end = check_end, \
    .healing_began = user_audit_begin, .progress = progress, .describe = describe,            \
    .explain = user_stall_explain, .result = result, .cases = cases

static const struct octo_engine_checks checks = {USER_CHECKS};
static const struct octo_engine_checks claim_checks = {
    USER_CHECKS, .survey = user_survey, .answer_bound = user_answer_bound,
    .check_waited = user_check_waited, .permanent_phase_began = claim_permanent_phase_began};
static const struct octo_engine_text text = {.label = label, .dump = dump};

/* Nodes have many timers and disks of their own, so `timer` and `disk_done` are never called. */
#define USER_ENGINE_MEMBERS                                                              \
    .bytes = bytes, .configure = user_configure, .create = create, .survives = survives, \
    .may_crash = octo_at_may_crash, .start = user_nodes_start, .stop = user_nodes_stop,  \
    .receive = user_message_receive, .item = item, .clients_continue = clients_resume,   \
    .clients_waiting = clients_waiting, .at_rest = user_audit_at_rest,                   \
    .item_load = user_item_load, .storage = &user_disk_storage, .text = &text

const struct world_engine user_engine_plain = {USER_ENGINE_MEMBERS, .checks = &checks};

void user_table_choose(struct octo_world *world, bool led)
{
    static const struct world_engine with_leader = {USER_ENGINE_MEMBERS, .checks = &checks,
                                                    .leader = leader, .epoch = epoch};
    static const struct world_engine with_claim = {USER_ENGINE_MEMBERS, .checks = &claim_checks};
    static const struct world_engine with_both = {USER_ENGINE_MEMBERS, .checks = &claim_checks,
                                                  .leader = leader, .epoch = epoch};

    if (user_claim()->made && world->options.node_count >= CLAIM_NODES_MIN)
        world->engine = led ? &with_both : &with_claim;
    else
        world->engine = led ? &with_leader : &user_engine_plain;
}
