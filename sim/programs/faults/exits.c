/* This judges how the processes of a node end. The report of a sanitizer is a crash by itself. */
#include "common/command/command.h"
#include "sim/base/texts.h"
#include "sim/programs/faults/faults.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>

#define PANIC_NS (5 * OCTO_SECOND) /* An exit is due to a panic this long before it. */

enum ending {
    ENDS_CLEANLY,
    ENDS_WITH_STATUS, /* also after an uncaught exception */
    ENDS_BY_SIGNAL,   /* such as SIGTERM, SIGKILL or SIGPIPE */
    ENDS_IN_PANIC,    /* also in the handler of a fatal signal */
    ENDS_BY_ABORT,    /* also SIGBUS, SIGILL, SIGTRAP and those of `excused-signals` */
    ENDS_BY_SIGSEGV,  /* or SIGFPE: no program gives up like that */
    ENDINGS,
};

enum ruling { CRASH, FAILED, ALLOWED, EXCUSED };

/* clang-format off */
static const enum ruling RULINGS[EXIT_UNASKED + 1][ENDINGS] = {
    /*                           cleanly  status   signal   panic    abort    SIGSEGV */
    [EXIT_JOB_DONE] =           {ALLOWED, EXCUSED, CRASH,   CRASH,   CRASH,   CRASH},
    [EXIT_ANNOUNCED] =          {EXCUSED, EXCUSED, EXCUSED, EXCUSED, EXCUSED, CRASH},
    [EXIT_DISK_ERROR] =         {EXCUSED, EXCUSED, EXCUSED, EXCUSED, EXCUSED, CRASH},
    [EXIT_IN_SETUP] =           {ALLOWED, CRASH,   CRASH,   CRASH,   CRASH,   CRASH},
    [EXIT_IN_CLOSE] =           {ALLOWED, CRASH,   CRASH,   CRASH,   CRASH,   CRASH},
    [EXIT_IN_SHUTDOWN] =        {ALLOWED, ALLOWED, ALLOWED, CRASH,   CRASH,   CRASH},
    [EXIT_IN_CHECK] =           {ALLOWED, FAILED,  FAILED,  FAILED,  CRASH,   CRASH},
    [EXIT_IN_REMOVAL] =         {ALLOWED, ALLOWED, ALLOWED, CRASH,   CRASH,   CRASH},
    [EXIT_ROTTEN_DISK] =        {EXCUSED, EXCUSED, EXCUSED, EXCUSED, EXCUSED, CRASH},
    [EXIT_RESTART_ALWAYS] =     {EXCUSED, CRASH,   CRASH,   CRASH,   CRASH,   CRASH},
    [EXIT_RESTART_ON_FAILURE] = {CRASH,   EXCUSED, CRASH,   CRASH,   CRASH,   CRASH},
    [EXIT_UNASKED] =            {CRASH,   CRASH,   CRASH,   CRASH,   CRASH,   CRASH},
};
/* clang-format on */

/* Go reports a fatal signal outside of its own code like this, and exits with status 2. */
static bool reports_signal(const char *line)
{
    static const char *const starts[] = {
        "SIGSEGV: ", "SIGABRT: ", "SIGBUS: ", "SIGILL: ", "SIGFPE: ", "SIGTRAP: "};

    return begins_with_any(line, starts, sizeof starts / sizeof starts[0]);
}

void exits_listen(struct octo_world *world, octo_node_id id, const char *line)
{
    const char *words = run_of(world)->programs->texts[PROGRAMS_EXCUSED_EXITS];
    const octo_time_ns now = octo_max_u64(world->now, 1);

    if (line[0] != ' ' && (panic_find(line) != NULL || reports_signal(line)))
        node_of(world, id)->panicked_at = now;
    if (words == NULL || run_of(world)->computers[id].command != PROGRAMS_NODE)
        return;
    while (*(words += strspn(words, ", \t\n")) != '\0') {
        char wanted[ENTRY_TEXT_BYTES];
        size_t size = 0;
        for (; strchr(",\n", *words) == NULL; words++) {
            words += words[0] == '\\' && words[1] == ',';
            wanted[size++] = *words;
        }
        if (memmem(line, strlen(line), wanted, size) != NULL)
            node_of(world, id)->announced_at = now;
    }
}

/* Says whether a node has had all restarts of `on-failure:N`. As in Docker, 0 is no limit. */
static bool restarts_are_spent(const struct octo_world *world, octo_node_id id)
{
    const char *const restart = programs_text(run_of(world)->programs, id, PROGRAMS_RESTART);
    const char *const colon = restart != NULL ? strchr(restart, ':') : NULL;
    const unsigned long limit = colon != NULL ? strtoul(colon + 1, NULL, 10) : 0;

    return limit != 0 && node_of(world, id)->restarts >= limit;
}

/* A supervisor gives up when `recovery` ends, except in the watch for flapping. A rotten disk
 * explains a panic at any time. */
static enum exit_context context_of(const struct octo_world *world, octo_node_id id,
                                    enum ending ending)
{
    const struct node *const node = node_of(world, id);
    const char *const restart = programs_text(run_of(world)->programs, id, PROGRAMS_RESTART);
    const bool supervised =
        !world->quiet || run_of(world)->phase == PHASE_WATCH ||
        world->now < octo_max_u64(world->quiet_since, host_late(world)) + recovery_time(world) ||
        world->now < run_of(world)->judgement->restarted_at + recovery_time(world) ||
        (run_of(world)->cluster->last_restart.rescued != 0 &&
         world->now < run_of(world)->judgement->rescued_at + recovery_time(world));
    const struct node_status status = node_status(world, id);
    const bool explained = ending == ENDS_IN_PANIC && is_rotten(world, id);

    if (service_of(world, id)->job && node->state == NODE_RUNNING && ending == ENDS_CLEANLY)
        return EXIT_JOB_DONE;
    if (node->announced_at != 0 && supervised)
        return EXIT_ANNOUNCED;
    if (node->set_up && linux_disk_failed(run_of(world)->model, id) && !status.has_to_go_on)
        return EXIT_DISK_ERROR;
    if (node->state == NODE_SETTING_UP)
        return EXIT_IN_SETUP;
    if (node->state == NODE_STOPPING && !explained)
        return EXIT_IN_SHUTDOWN;
    if (status.closes && !explained)
        return EXIT_IN_CLOSE;
    if (node->state == NODE_CHECKING)
        return EXIT_IN_CHECK;
    if (world->now < run_of(world)->computers[id].leaves_until && !explained)
        return EXIT_IN_REMOVAL;
    if (is_rotten(world, id))
        return EXIT_ROTTEN_DISK;
    if (restart == NULL || !supervised || strcmp(restart, "no") == 0 ||
        restarts_are_spent(world, id))
        return service_of(world, id)->job && supervisor_is_optional(world, id) ? EXIT_JOB_DONE
                                                                               : EXIT_UNASKED;
    /* Either policy restarts a node that has failed. */
    return strcmp(restart, "always") == 0 && ending == ENDS_CLEANLY ? EXIT_RESTART_ALWAYS
                                                                    : EXIT_RESTART_ON_FAILURE;
}

/* A script may hide the status of a server that has panicked. Where an end is `expected`, though,
 * status 0 and SIGTERM show that the program has survived. */
static enum ending ending_of(const struct octo_world *world, const struct linux_exit *exit,
                             bool expected)
{
    const struct programs *const programs = run_of(world)->programs;
    const octo_time_ns panicked_at = node_of(world, exit->computer)->panicked_at;
    const int signal = WIFSIGNALED(exit->status) ? WTERMSIG(exit->status) : 0;
    const bool orderly =
        exit->status == 0 || signal == SIGTERM || WEXITSTATUS(exit->status) == 128 + SIGTERM;

    if (signal == SIGSEGV || signal == SIGFPE)
        return (signal == SIGSEGV ? programs->excuses_sigsegv : programs->excuses_sigfpe)
                   ? ENDS_BY_ABORT
                   : ENDS_BY_SIGSEGV;
    if (signal == SIGABRT || signal == SIGBUS || signal == SIGILL || signal == SIGTRAP)
        return ENDS_BY_ABORT;
    if (panicked_at != 0 && world->now <= panicked_at + PANIC_NS && !(expected && orderly))
        return ENDS_IN_PANIC;
    /* A shell passes the signal of its child on as a status. */
    if (signal != 0 || WEXITSTATUS(exit->status) == 128 + SIGPIPE ||
        WEXITSTATUS(exit->status) == 128 + SIGKILL)
        return ENDS_BY_SIGNAL;
    return exit->status != 0 ? ENDS_WITH_STATUS : ENDS_CLEANLY;
}

/* Says whether the whole command ends with this process. `node` may leave a daemon behind, except
 * in a container or a job. */
static bool ends_command(const struct octo_world *world, const struct linux_exit *exit,
                         enum exit_context context)
{
    const bool failed = exit->first && exit->status != 0;
    const struct service *const service = service_of(world, exit->computer);
    const bool last = service->container || service->job ? exit->first : exit->last;

    if (context == EXIT_IN_SHUTDOWN || context == EXIT_IN_REMOVAL)
        return last;
    if (run_of(world)->computers[exit->computer].command != PROGRAMS_NODE)
        return exit->first;
    return failed || (last && (context <= EXIT_DISK_ERROR ||
                               !node_status(world, exit->computer).works_alone));
}

static const char *command_name(const struct octo_world *world, octo_node_id id)
{
    const struct programs_run *const run = run_of(world);

    if (run->computers[id].command == PROGRAMS_SETUP)
        return run->programs->makes_images ? "the command 'setup-once'" : "the command 'setup'";
    if (run->computers[id].command != PROGRAMS_NODE)
        return "the command 'check-node'";
    if (node_status(world, id).name != NULL)
        return node_status(world, id).name;
    if (service_of(world, id)->job)
        return "the job";
    return node_has(world, id, PROGRAMS_NODE) ? "the command 'node'" : "the service";
}

bool node_exited(struct octo_world *world, const struct linux_exit *exit)
{
    const octo_node_id id = exit->computer;
    struct node *const node = node_of(world, id);

    if (exit->crash != NULL)
        node->panicked_at = octo_max_u64(world->now, 1);
    const bool stops =
        node->state == NODE_STOPPING ||
        (node->state == NODE_RUNNING && world->now < run_of(world)->computers[id].leaves_until);
    const struct node_status status = node_status(world, id);
    const bool expected =
        stops || node->state != NODE_RUNNING || status.works_alone || status.closes;
    const enum ending ending = ending_of(world, exit, expected);
    const enum exit_context context = context_of(world, id, ending);
    const bool fatal = ending >= ENDS_BY_ABORT || (stops && ending == ENDS_IN_PANIC);
    const bool ends = ends_command(world, exit, context) || (fatal && context == EXIT_ROTTEN_DISK);
    const enum ruling ruling = ends || fatal ? RULINGS[context][ending] : ALLOWED;

    if (ruling == EXCUSED && (fatal || !(stops || (expected && ending == ENDS_CLEANLY))))
        case_exempted(world, CHECK_EXIT);
    else if (exit->first || ruling == CRASH)
        case_judged(world, CHECK_EXIT);
    if (ruling == CRASH || ruling == FAILED) {
        if (ending == ENDS_CLEANLY && service_of(world, id)->stated)
            evidence_set(
                world, "  hint      if it is meant to end, give the role '%s' the key 'job: on'\n",
                programs_role(run_of(world)->programs, id)->name);
        else if (restarts_are_spent(world, id))
            evidence_set(world,
                         "  hint      it has reached the limit of 'restart: on-failure:%u'\n",
                         node->restarts);
        exit_break(world, exit, ruling == CRASH ? OCTO_PROPERTY_CRASH : OCTO_PROPERTY_ALWAYS,
                   ending >= ENDS_BY_ABORT ? exit->name : command_name(world, id));
        return false;
    }
    if (context == EXIT_JOB_DONE && ruling == EXCUSED)
        supervisor_waive(world, id);
    if (ends) {
        node->excuse = context;
        node->exited_at = world->now;
    }
    if (ends && world->quiet && ending != ENDS_CLEANLY) {
        struct computer_state *const state = &run_of(world)->computers[id];
        uncaught_exited(&state->uncaught, &state->fatal, world->now);
    }
    return ends;
}
