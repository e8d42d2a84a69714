/* This tells which files and threads the faults of a run have hit, the latest first. */
#include "sim/programs/verdict/verdict.h"

#include <inttypes.h>

#define LONG_FAULT_NS (30 * OCTO_SECOND)
#define SHOWN_MAX     3u /* files of a node, errors, or places of threads */

static void losses_write(const struct octo_world *world, FILE *out)
{
    char name[SERVICE_HOST_BYTES];

    if (world->faults[OCTO_FAULT_POWER_LOSS] + world->faults[OCTO_FAULT_CRASH_AT_IO] > 0 &&
        clues_next(world, CLUE_LOSES, 0, NULL) == NULL)
        fputs("no data on a disk was lost by a power loss\n", out);
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        uint32_t count = 0;
        FOR_CLUES (loss, world, CLUE_LOSES, id) {
            if (count == 0)
                fprintf(out, "%s lost unsynced changes of ",
                        computer_name(run_of(world), id, name));
            if (count < SHOWN_MAX)
                fprintf(out, "%s%s", count > 0 ? ", " : "", loss->text);
            count++;
        }
        if (count > 0)
            fputs(count > SHOWN_MAX ? " and other files\n" : "\n", out);
    }
}

static void clue_write(const struct octo_world *world, const struct clue *clue, FILE *out)
{
    char name[SERVICE_HOST_BYTES];

    if (!kind_of_run(world)->reports_tests)
        fprintf(out, "on %s, ", computer_name(run_of(world), clue->computer, name));
    fputs(clue->text, out);
    if (clue->count > 1)
        fprintf(out, " (%u times)", clue->count);
    fputc('\n', out);
}

static void errors_write(const struct octo_world *world, FILE *out)
{
    uint32_t count = 0;

    FOR_CLUES (error, world, CLUE_DISK_FAULT, 0) {
        if (count++ < SHOWN_MAX)
            clue_write(world, error, out);
    }
    if (count > SHOWN_MAX)
        fputs("and there were earlier faults of files\n", out);
}

/* Where threads were delayed at many places, no single one means much. */
static void delays_write(const struct octo_world *world, FILE *out)
{
    uint32_t places = 0;

    FOR_CLUES (delay, world, CLUE_DELAYED, 0)
        places++;
    FOR_CLUES (delay, world, CLUE_DELAYED, 0) {
        if (places <= SHOWN_MAX && delay->text[0] != '\0')
            clue_write(world, delay, out);
    }
}

static void longest_write(const struct octo_world *world, octo_time_ns lasted, FILE *out)
{
    const struct clues *const clues = run_of(world)->clues;
    const enum octo_sim_action action = clues->longest_action;
    char name[SERVICE_HOST_BYTES];

    if (clues->longest_node != 0 && (action == OCTO_SIM_STOP || action == OCTO_SIM_POWER_LOSS ||
                                     action == OCTO_SIM_TERMINATE || action == OCTO_SIM_PAUSE))
        fprintf(out, "%s was %s for", computer_name(run_of(world), clues->longest_node, name),
                action == OCTO_SIM_PAUSE ? "paused" : "down");
    else
        fprintf(out, "a %s lasted",
                action == OCTO_SIM_CUT || action == OCTO_SIM_MUTE ? "partition" : "fault");
    fprintf(out, " %" PRIu64 " s\n", (uint64_t)((lasted + OCTO_SECOND / 2) / OCTO_SECOND));
}

/* Neither of these has a kind of its own, but a failure may need it. */
static void waits_write(const struct octo_world *world, FILE *out)
{
    const struct clues *const clues = run_of(world)->clues;
    const octo_time_ns end =
        world->quiet && world->quiet_since >= clues->longest_at ? world->quiet_since : world->now;
    const octo_time_ns lasted = octo_min_u64(clues->longest_ns, end - clues->longest_at);

    if (lasted >= LONG_FAULT_NS)
        longest_write(world, lasted, out);
    if (clues->timeouts > 0)
        fprintf(out, "Octo gave a short time limit to %u operation%s that then did not succeed\n",
                clues->timeouts, clues->timeouts == 1 ? "" : "s");
}

void harms_describe(const struct octo_world *world, struct programs_harms *harms)
{
    *harms = (struct programs_harms){.delays = run_of(world)->clues->delays};
    memcpy(harms->nodes, run_of(world)->clues->hit, sizeof harms->nodes);
    FILE *const out = fmemopen(harms->lines, sizeof harms->lines - 1, "w");
    octo_assert(out != NULL);
    waits_write(world, out);
    errors_write(world, out);
    losses_write(world, out);
    delays_write(world, out);
    (void)fclose(out);
    verdict_text_clean(harms->lines);
}
