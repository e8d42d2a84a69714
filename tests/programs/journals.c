/* Prints all that a survey is told of four runs of a plan, and their recordings, for
 * test_checkpoints.py. With `journal`, the runs share checkpoints, and a journal does the telling.
 *
 * usage: journals direct|journal PLAN */
#include "sim/plan/file_words.h"
#include "sim/plan/tries.h"
#include "sim/programs/programs.h"
#include "sim/run/checkpoints.h"
#include "sim/world/survey.h"
#include "sim/world/trace.h"

#include <inttypes.h>

static const char *shown(const char *text)
{
    return text != nullptr ? text : "(none)";
}

static void traced_print(void *, const struct trace_event *event)
{
    printf("traced %" PRIu64 " %" PRIu64 " %u %u %s %s %" PRIx64 " %s\n", event->number, event->at,
           event->node, event->incarnation, event->kind, shown(event->operation), event->file,
           event->text);
}

static void event_print(void *, octo_time_ns now, const struct node_event *event,
                        octo_node_id leader, uint64_t number)
{
    printf("event %" PRIu64 " %" PRIu64 " %u %d %u %d %u %u %s %s\n", number, now, leader,
           event->kind, event->node, event->before, event->peer, event->port, shown(event->text),
           shown(event->target));
}

static void cited_print(void *, uint32_t client, octo_time_ns began)
{
    printf("cited %u %" PRIu64 "\n", client, began);
}

static void lost_print(void *, octo_time_ns now, octo_node_id node, const char *word,
                       const char *path)
{
    printf("lost %" PRIu64 " %u %s %s\n", now, node, word, shown(path));
}

static void site_print(void *, octo_time_ns now, const struct octo_key *key, uint32_t faults)
{
    printf("site %" PRIu64 " %" PRIx64 " %u\n", now, octo_key_hash(0, key), faults);
}

static void fault_print(void *, uint32_t fault)
{
    printf("injects %u\n", fault);
}

static void failed_print(void *, uint32_t detail, const char *path)
{
    printf("failed %u %s\n", detail, shown(path));
}

static struct checkpoints *cache; /* NULL: direct */
static struct journal *journal;
static struct sim_block block;

static void run_print(const struct octo_plan *plan, struct journal_extras extras)
{
    static struct run_result result;
    struct octo_plan recording = {.form = OCTO_PLAN_READABLE};
    const struct run_survey survey = {.traced = extras.trace ? traced_print : nullptr,
                                      .event = event_print,
                                      .cited = cited_print,
                                      .lost = lost_print,
                                      .may_fail = site_print,
                                      .injects = fault_print,
                                      .failed = failed_print};
    const struct run_request bare = {.machine = &octo_machine_kv, .plan = plan, .block = &block};
    struct run_request request = bare;
    struct checkpoint_order order = {};

    request.recording = &recording;
    request.survey = &survey;
    if (!extras.losses)
        order = (struct checkpoint_order){
            .keeps_until = plan->quiet_ns, .keeps_every = 1, .keeps_from = plan_start_end(plan)};
    simfs_record_losses = extras.losses;
    if (cache == nullptr) {
        octo_assert(run_make(&request, &result));
    } else {
        octo_assert(journal_suits(&request, &order.extras));
        octo_assert(checkpoints_run(cache, &bare, &order, &result));
        octo_assert(journal_tell(journal, &request, &result));
    }
    printf("hash %" PRIx64 "\n", result.sim.hash);
    octo_assert(octo_plan_write(&recording, stdout, "journals"));
    octo_plan_free(&recording);
}

int main(int argc, char **argv)
{
    static struct octo_plan plan;
    char error[OCTO_PLAN_ERROR_BYTES];

    programs_use();
    if (argc != 3 || !octo_plan_load(&plan, argv[2], error)) {
        fprintf(stderr, "%s\n", argc != 3 ? "usage: journals direct|journal PLAN" : error);
        return SIM_EXIT_USAGE;
    }
    octo_assert(sim_block_map(&block, &plan.options, 8 * plan.count, nullptr));
    if (strcmp(argv[1], "journal") == 0) {
        journal = journal_create();
        cache = checkpoints_create(&(struct checkpoint_settings){
            .memory_bytes = checkpoints_memory(1), .journal = journal});
        octo_assert(journal != nullptr && cache != nullptr);
    }
    plan.count--;
    run_print(&plan, (struct journal_extras){});
    plan.count++;
    run_print(&plan, (struct journal_extras){});
    run_print(&plan, (struct journal_extras){.losses = true});
    run_print(&plan, (struct journal_extras){.trace = true});
    checkpoints_destroy(cache);
    journal_destroy(journal);
    sim_block_unmap(&block);
    octo_plan_free(&plan);
    return 0;
}
