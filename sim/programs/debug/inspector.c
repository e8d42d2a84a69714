/* This makes the first pass, and then one job for each thing that the user has asked for. */
#include "sim/programs/debug/debug.h"
#include "sim/programs/gdb/gdb.h"

static struct {
    struct mark stop;           /* Its number is 0 if there was none. */
    struct command_job command; /* Without a command, the job prints the stacks. */
} * shared;

static bool run(struct octo_world *world, struct until *until)
{
    struct mark stop;

    if (shared != NULL && until->kind != UNTIL_LINE) /* That repeats a known stop. */
        return until_follow(world, until, &shared->stop);
    if (until->kind != UNTIL_END)
        return until_follow(world, until, &stop);
    octo_world_run(world, UINT64_MAX);
    return true;
}

static void stop_await(void)
{
    if (!timeline_is_at(&shared->stop))
        return;
    if (shared->command.command != NULL) {
        exec_begin(&shared->command);
        return;
    }
    stacks_print(timeline_inspection()->out);
    timeline_done();
}

static void job_begin(void)
{
    static const struct listener listener = {.mark = stop_await};

    followed.listener = &listener;
}

/* Returns the next computer of a set, or 0. */
static uint32_t computer_after(const struct programs_computers *set, uint32_t computer)
{
    while (++computer <= LINUX_ACTION) {
        if (computer <= LINUX_CLIENT ? (set->nodes >> computer & 1) != 0
                                     : (set->clients >> (computer - LINUX_CLIENT - 1) & 1) != 0)
            return computer;
    }
    return 0;
}

static enum inspected stop_inspect(const struct inspection *inspection)
{
    const struct addressed *const debugged = &inspection->debugged;
    enum inspected result = INSPECTED;

    if (inspection->stacks && !timeline_job(&shared->stop, job_begin))
        return INSPECTION_FAILED;
    for (uint32_t i = 0; i < inspection->command_count; i++) {
        const struct addressed *const command = &inspection->commands[i];
        for (uint32_t at = 0; (at = computer_after(&command->computers, at)) != 0;) {
            shared->command = (struct command_job){
                .computer = at, .command = command->text, .time = shared->stop.time};
            if (!timeline_job(&shared->stop, job_begin))
                return INSPECTION_FAILED;
            result = result != INSPECTED ? result : shared->command.result;
        }
    }
    if (debugged->text == NULL)
        return result;
    const enum inspected session =
        gdb_session(&shared->stop, computer_after(&debugged->computers, 0));
    return session != INSPECTED ? session : result;
}

static enum inspected inspect(const struct inspection *inspection, int *status)
{
    enum inspected result = INSPECTION_FAILED;

    shared = timeline_share(sizeof *shared);
    if (inspection->debugged.text != NULL && !gdb_prepare(inspection))
        return INSPECTION_REFUSED;
    timeline_open(inspection);
    if (timeline_first(status))
        result = shared->stop.number != 0 ? stop_inspect(inspection) : INSPECTED;
    timeline_close();
    return result;
}

const struct inspector debug_inspector = {run, inspect};
