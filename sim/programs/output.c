/* This reads the lines that programs print, and keeps their output and files for the user.
 *
 * Whatever decides about the run gets a line as it was printed. Reports get it masked. */
#include "sim/programs/logs/clean_line.h"
#include "sim/programs/phases/phases.h"
#include "sim/scenario/masks.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>

#define OUTPUT_MIB_MAX 256u /* in a run */

/* ---- Keeping --------------------------------------------------------------------------------- */

static const char *kept_path(const struct octo_world *world, uint32_t computer, const char *suffix,
                             char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%s/%s%s", world->hooks.diagnostics.keep,
                   computer != 0 ? linux_name(run_of(world)->model, computer) : "", suffix);
    return path;
}

static void line_keep(struct octo_world *world, uint32_t computer, const char *text, size_t size)
{
    struct computer_state *const computer_state = &run_of(world)->computers[computer];
    char path[PATH_MAX];

    if (computer_state->log == NULL &&
        (computer_state->log = fopen(kept_path(world, computer, ".log", path), "we")) == NULL) {
        inspection_fail(world, path, errno);
        return;
    }
    char *const masked = text_masked(run_of(world)->programs, MASK_SECRETS, text, &size);
    (void)fwrite(masked != nullptr ? masked : text, 1, size, computer_state->log);
    free(masked);
    (void)fputc('\n', computer_state->log);
}

void output_keep(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    const octo_node_id cores = world->hooks.diagnostics.cores;
    char path[PATH_MAX];

    for (uint32_t computer = 0; computer < LINUX_COMPUTERS; computer++) {
        if (run->computers[computer].log != NULL && fclose(run->computers[computer].log) != 0 &&
            world->hooks.diagnostics.keep != NULL)
            inspection_fail(world, kept_path(world, computer, ".log", path), errno);
    }
    if (world->hooks.diagnostics.keep == NULL)
        return;
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        inspection_fail(world, path, linux_save(run->model, id, kept_path(world, id, "", path)));
    inspection_fail(world, path,
                    linux_save(run->model, LINUX_CLIENT + 1, kept_path(world, 0, "clients", path)));
    if (cores != 0)
        inspection_fail(world, path,
                        linux_save_cores(run->model, cores, kept_path(world, cores, "", path)));
}

/* ---- Reading --------------------------------------------------------------------------------- */

static void leader_follow(struct octo_world *world, uint32_t computer, const char *text)
{
    struct programs_run *const run = run_of(world);
    const char *const words = run->programs->texts[PROGRAMS_LEADER];

    if (words == NULL || computer > LINUX_CLIENT || strstr(text, words) == NULL ||
        (computer == run->leader && world->hosts[computer].incarnation == run->leader_incarnation))
        return;
    run->leader = computer;
    run->leader_incarnation = world->hosts[computer].incarnation;
    output_trace(world, computer, "leader", "is the leader");
    world->elections++;
    event_tell(world, &(struct node_event){.kind = EVENT_LEADER, .node = computer});
}

static void sanitizer_judge(struct octo_world *world, uint32_t computer, const char *text)
{
    struct sanitizer_report *const report = &run_of(world)->computers[computer].sanitizer;
    char cause[SANITIZER_CAUSE_BYTES];

    if (!sanitizer_follow(report, text, cause))
        return;
    output_trace(world, computer, "cites", "output");
    world_break(world, OCTO_PROPERTY_CRASH, "%s; on %s%s%s", cause,
                linux_name(run_of(world)->model, computer), report->place[0] != '\0' ? ", at " : "",
                report->place);
}

/* Returns false if the line is neither an answer nor a client's own operation. */
static bool operation_follow(struct octo_world *world, uint32_t computer, const char *text,
                             const char *shown, bool errors)
{
    if (command_answers(world, run_of(world)->computers[computer].command)) {
        const bool answers = !errors && KIND_ASK(answer, world, computer, text, strlen(text));
        clues_line(world, computer, shown, errors, answers);
        if (answers)
            return true;
    }
    if (kind_of_run(world)->generates_operations || kind_of_run(world)->reports_tests ||
        !operations_take(world, computer, 0, text))
        return false;
    trial_printed(world, computer, shown);
    return true;
}

static void line_follow(struct octo_world *world, uint32_t computer, const char *text,
                        const char *shown, bool errors)
{
    struct programs_run *const run = run_of(world);
    const char *const unwrapped =
        shown[0] != '\0' ? wrappers_remove(&run->computers[computer].wrappers, shown) : shown;

    trial_line(world, computer, shown);
    clues_printed(world, computer, unwrapped);
    if (run->computers[computer].command == PROGRAMS_CHECK)
        (void)tests_line(world, shown);
    KIND_CALL(line, world, computer, shown);
    if (text[0] == '\0' || operation_follow(world, computer, text, shown, errors)) {
        assertions_printed(world, computer, shown);
        return;
    }
    (void)snprintf(run->computers[computer].last_line, LAST_LINE_BYTES, "%.*s",
                   (int)LAST_LINE_BYTES - 1, shown);
    run->computers[computer].last_line_at = world->now;
    fatal_line_follow(&run->computers[computer].fatal, unwrapped, world->now);
    if (computer <= LINUX_CLIENT && run->judgement->stall[0] == '\0')
        uncaught_follow(&run->computers[computer].uncaught, unwrapped, world->now);
    output_trace(world, computer, "log", "%s", shown);
    leader_follow(world, computer, text);
    event_tell(world, &(struct node_event){.kind = EVENT_LINE,
                                           .node = computer,
                                           .text = text,
                                           .masked = shown != text ? shown : nullptr});
    sanitizer_judge(world, computer, shown);
    assertions_printed(world, computer, shown);
}

void output_line(struct octo_world *world, uint32_t computer, char *text, size_t size, bool errors)
{
    if (computer > LINUX_HEALTH) {
        size = line_clean(text, size);
        char *const masked = text_masked(run_of(world)->programs, MASK_SECRETS, text, &size);
        health_line(world, computer, masked != nullptr ? masked : text);
        free(masked);
        return;
    }
    struct programs_run *const run = run_of(world);

    if ((run->output_bytes += size + 1) > (uint64_t)OUTPUT_MIB_MAX << 20) {
        (void)operations_refuse(
            world, "the programs exceed the limit of %u MiB of output; %s printed last",
            OUTPUT_MIB_MAX, linux_name(run->model, computer));
        return;
    }
    if (world->hooks.diagnostics.keep != NULL)
        line_keep(world, computer, text, size);
    if (computer <= LINUX_CLIENT && node_has(world, computer, PROGRAMS_CHECK_NODE) &&
        run->computers[computer].command == PROGRAMS_NODE)
        linux_output_add(run->model, computer, text, size);
    if (world->hooks.diagnostics.output != NULL && run->kind->reports_tests) {
        (void)fwrite(text, 1, size, world->hooks.diagnostics.output);
        (void)fputc('\n', world->hooks.diagnostics.output);
    }
    tests_raw_line(world, text);
    size = line_clean(text, size);
    char *const masked = text_masked(run->programs, MASK_SECRETS_AND_FOLDERS, text, &size);
    line_follow(world, computer, text, masked != nullptr ? masked : text, errors);
    free(masked);
}
