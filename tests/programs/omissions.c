/* Makes runs that leave faults out, for test_omissions.py. Each line of standard input is
 * "SEED CLASSES [PLAN]", with "-" for no class, and gets a line of JSON about three runs: one from
 * a cache of checkpoints that all lines share, one from the start, and the replay of the latter's
 * recording. With PLAN, the seed also follows the rule of that minimized plan.
 *
 * usage: omissions SCENARIO */
#include "sim/plan/avoidance.h"
#include "sim/plan/fault_classes.h"
#include "sim/programs/programs.h"
#include "sim/run/checkpoints.h"

#include <stdlib.h>

static struct run_result cached, direct, replayed;
static struct omission omission;

static void omission_read(const char *classes, const char *path)
{
    char error[OCTO_PLAN_ERROR_BYTES];
    static struct octo_plan plan;

    omission = (struct omission){.rule_count = path != NULL};
    octo_assert(strcmp(classes, "-") == 0 || fault_set_parse(classes, &omission.classes));
    if (path == NULL)
        return;
    octo_assert(octo_plan_load(&plan, path, error));
    octo_assert(avoidance_derive(&plan, &omission.rules[0]) == NULL);
    octo_plan_free(&plan);
}

static void counts_print(const char *key, const struct fault_counts *counts)
{
    char text[FAULT_SET_BYTES];
    const char *separator = "";

    printf("\"%s\": {", key);
    for (fault_set rest = fault_counts_set(counts); rest != 0; rest &= rest - 1, separator = ", ")
        printf("%s\"%s\": %u", separator, fault_set_text(rest & -rest, text),
               counts->of[__builtin_ctzll(rest)]);
    printf("}, ");
}

static void runs_print(const struct octo_plan *recording)
{
    const struct fault_counts lines = plan_fault_counts(recording);

    printf("{\"hashes\": [\"%llx\", \"%llx\", \"%llx\"], ", (unsigned long long)cached.sim.hash,
           (unsigned long long)direct.sim.hash, (unsigned long long)replayed.sim.hash);
    counts_print("cached", &cached.faults);
    counts_print("had", &direct.faults);
    counts_print("replayed", &replayed.faults);
    counts_print("lines", &lines);
    printf("\"kinds\": {");
    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++)
        printf("%s\"%s\": %llu", kind > 0 ? ", " : "", octo_fault_text(kind),
               (unsigned long long)direct.sim.faults[kind]);
    printf("}, \"status\": %d, \"warns\": %d, \"stale\": %d}\n", run_status(&direct),
           run_warns(&direct), replayed.replay.stale[0] != '\0');
    (void)fflush(stdout);
}

int main(int argc, char **argv)
{
    static struct octo_scenario scenario;
    static struct octo_plan recording;
    char error[OCTO_SCENARIO_ERROR_BYTES], line[512];
    struct sim_block block;

    programs_use();
    if (argc != 2 || !octo_scenario_load(argv[1], &scenario, error) ||
        !octo_sim_host_narrow(&scenario.options, error)) {
        fprintf(stderr, "%s\n", argc != 2 ? "usage: omissions SCENARIO" : error);
        return SIM_EXIT_USAGE;
    }
    struct checkpoints *const cache =
        checkpoints_create(&(struct checkpoint_settings){.memory_bytes = checkpoints_memory(1)});
    octo_assert(cache != NULL && sim_block_map(&block, &scenario.options, 0, NULL));
    while (fgets(line, sizeof line, stdin) != NULL) {
        struct octo_sim_options options = scenario.options;
        octo_sim_options_seed(&options, strtoull(strtok(line, " \n"), NULL, 10));
        const char *const classes = strtok(NULL, " \n");
        omission_read(classes, strtok(NULL, " \n"));
        struct run_request request = {.machine = &octo_machine_kv,
                                      .options = &options,
                                      .omission = &omission,
                                      .block = &block};
        octo_assert(checkpoints_run(cache, &request,
                                    &(struct checkpoint_order){.keeps_start = true}, &cached));
        request.recording = &recording;
        octo_assert(run_make(&request, &direct));
        octo_assert(run_make(&(struct run_request){.machine = &octo_machine_kv,
                                                   .plan = &recording,
                                                   .compares = true},
                             &replayed));
        runs_print(&recording);
        octo_plan_free(&recording);
    }
    checkpoints_destroy(cache);
    sim_block_unmap(&block);
    return 0;
}
