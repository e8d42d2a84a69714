/* --exec runs a command beside the programs. They go on, but the scenario stands still: no fault
 * begins or heals, and nothing is judged. So this also works after a verdict. */
#include "common/command/command.h"
#include "sim/programs/debug/debug.h"
#include "sim/programs/faults/faults.h"
#include "sim/scenario/values.h"

#include <stdlib.h>
#include <sys/wait.h>

#define LIMIT_SECONDS  60u /* of virtual time */
#define QUOTED_BYTES   72u
#define CANNOT_EXECUTE 126 /* These two are exit statuses of shells and of the dynamic linker. */
#define NOT_FOUND      127

static struct {
    struct command_job *job;
    uint64_t lines;
    bool ended;
    int status;
    char last_line[LAST_LINE_BYTES];
    char lack[OCTO_WHY_BYTES];     /* the latest that the command has met in a bundle */
    char obstacle[OCTO_WHY_BYTES]; /* why the copy cannot go on */
} own;

static bool line_is_new(void)
{
    if (++own.lines <= own.job->lines)
        return false;
    own.job->lines++;
    return true;
}

static void line_print(struct octo_world *world, uint32_t computer, char *text, size_t size,
                       bool errors)
{
    FILE *const out = timeline_inspection()->out;

    (void)world;
    (void)errors;
    if (computer != LINUX_VISITOR)
        return;
    (void)snprintf(own.last_line, sizeof own.last_line, "%s", text);
    if (!line_is_new())
        return;
    (void)fwrite(text, 1, size, out);
    (void)fputc('\n', out);
    (void)fflush(out);
}

static void exited(struct octo_world *world, const struct linux_exit *exit)
{
    (void)world;
    if (exit->computer != LINUX_VISITOR || !exit->first)
        return;
    own.ended = true;
    own.status = exit->status;
}

static void sdk_line_ignore(struct octo_world *world, uint32_t computer, const char *text,
                            size_t size, bool ended)
{
    (void)world;
    (void)computer;
    (void)text;
    (void)size;
    (void)ended;
}

static void event_ignore(struct octo_world *world, const struct node_event *event)
{
    (void)world;
    (void)event;
}

/* What a bundle lacks is simply not there, as for a shell that searches its PATH. */
static void undecided(struct octo_world *world, const char *why)
{
    const bool lacks = strstr(why, "which the bundle lacks") != NULL;

    (void)snprintf(lacks ? own.lack : own.obstacle, OCTO_WHY_BYTES, "%s", why);
    world->over |= !lacks;
}

static void verdicts_divert(struct octo_world *world)
{
    static struct world_engine engine;
    static struct octo_engine_checks checks;

    engine = *world->engine;
    checks = *engine.checks;
    checks.undecided = undecided;
    engine.checks = &checks;
    world->engine = &engine;
    world->over = false;
}

/* An image may have no shell. */
static void bare_launch(struct octo_world *world)
{
    char **words;

    if (words_split(own.job->command, &words) == '\0' && words[0] != NULL) {
        linux_kill_guests(followed.model, own.job->computer, LINUX_VISITOR);
        world->over = false;
        linux_start_program(followed.model, own.job->computer, LINUX_VISITOR, words);
    }
    free(words);
}

static void command_launch(struct octo_world *world)
{
    const uint32_t computer = own.job->computer;
    const octo_node_id id = computer <= LINUX_CLIENT ? computer : 0;
    char *text = NULL;
    size_t size = 0;
    FILE *const out = open_memstream(&text, &size);

    octo_assert(out != NULL);
    command_variables(world, id, out);
    if (id != 0)
        command_members(world, id, out);
    fprintf(out, "export PAGER=; %s", own.job->command);
    const bool written = fclose(out) == 0;
    octo_assert(written);
    if (id != 0 && node_of(world, id)->computer == COMPUTER_FAILING)
        node_power_cut(world, id);
    linux_start_guest(followed.model, computer, LINUX_VISITOR, text);
    free(text);
    if (world->over)
        bare_launch(world);
}

static void command_await(struct octo_world *world)
{
    const octo_time_ns limit = world->now + LIMIT_SECONDS * OCTO_SECOND;
    struct octo_item item;

    while (!own.ended && !world->over && queue_pop(world->queue, &item) && item.time <= limit) {
        world->now = item.time;
        if (item.kind >= OCTO_ITEM_ENGINE && item.kind < OCTO_ITEM_ENGINE + LINUX_ITEMS)
            linux_item(followed.model, &item);
    }
}

static enum inspected end_report(const struct octo_world *world, const char *host)
{
    const struct inspection *const inspection = timeline_inspection();
    const int code = WIFEXITED(own.status) ? WEXITSTATUS(own.status) : 0;
    char command[QUOTED_BYTES], why[OCTO_WHY_BYTES + LAST_LINE_BYTES] = "";

    if (world->over)
        (void)snprintf(why, sizeof why, "%s", own.obstacle);
    else if (!own.ended)
        (void)snprintf(why, sizeof why, "it has not ended after %u s of virtual time",
                       LIMIT_SECONDS);
    else if (code == CANNOT_EXECUTE || code == NOT_FOUND)
        (void)snprintf(why, sizeof why, "%s%s",
                       own.last_line[0] != '\0' ? own.last_line : "not found",
                       run_of(world)->programs->bundle != NULL
                           ? "; a bundle has only the files that its run has used"
                           : "");
    else if (WIFSIGNALED(own.status))
        fprintf(inspection->out, "(killed by signal %d)\n", WTERMSIG(own.status));
    else if (code != 0)
        fprintf(inspection->out, "(exit status %d%s%s)\n", code, own.lack[0] != '\0' ? "; " : "",
                own.lack);
    if (why[0] == '\0')
        return INSPECTED;
    (void)command_quote(own.job->command, command, sizeof command);
    verdict_text_clean(why);
    octo_complain_as(inspection->name, "cannot run '%s' on %s: %s", command, host, why);
    return INSPECTION_REFUSED;
}

static const char *state_remark(const struct octo_world *world, uint32_t computer)
{
    if (computer > LINUX_CLIENT)
        return "";
    if (!world->hosts[computer].up)
        return " (down)";
    return host_is_paused(world, computer) ? " (paused)" : "";
}

/* The thread that runs at the stop first finishes its system call. */
static void item_await(void)
{
    struct octo_world *const world = followed.world;
    const char *const host = linux_name(followed.model, own.job->computer);

    if (followed.mark.moment != 0)
        return;
    verdicts_divert(world);
    world->now = octo_max_u64(world->now, own.job->time);
    world->faults_until = 0;
    if (line_is_new())
        fprintf(timeline_inspection()->out, "\n%s%s$ %s\n", host,
                state_remark(world, own.job->computer), own.job->command);
    (void)fflush(NULL);
    command_launch(world);
    command_await(world);
    own.job->result = end_report(world, host);
    timeline_done();
}

void exec_begin(struct command_job *job)
{
    static const struct listener listener = {.mark = item_await};
    struct linux_observer *const observer = linux_detach(followed.model);

    timeline_leave();
    own.job = job;
    observer->line = line_print;
    observer->exited = exited;
    observer->sdk_line = sdk_line_ignore;
    observer->event = event_ignore;
    followed.listener = &listener;
    linux_interrupt(followed.model);
    item_await();
}
