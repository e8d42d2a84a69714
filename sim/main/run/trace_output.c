#include "sim/main/run/trace_output.h"

#include "common/output/output.h"
#include "sim/run/isolation/supervisor.h"
#include "sim/plan/routine.h"
#include "sim/plan/tries.h"
#include "sim/world/trap.h"
#include "sim/view/view.h"

#include <errno.h>
#include <inttypes.h>

#define TRACE_BUFFER_BYTES (1u << 20)

static bool complain(const struct sim_program *program, const char *flag, const char *path)
{
    sim_complain(program, "cannot write '%s': %s; %s needs a file that can be written, or -", path,
                 strerror(errno), flag);
    return false;
}

bool sim_watching_open(const struct sim_program *program, struct sim_watching *watching)
{
    static char buffer[TRACE_BUFFER_BYTES];
    const struct sim_arguments *const arguments = &program->arguments;

    *watching = (struct sim_watching){.trace = NULL};
    if (arguments->trace != NULL) {
        watching->trace =
            command_output_is_standard(arguments->trace) ? stdout : fopen(arguments->trace, "w");
        if (watching->trace == NULL ||
            (watching->lines = sim_shared_map(sizeof *watching->lines)) == NULL)
            return complain(program, "--trace", arguments->trace);
        (void)setvbuf(watching->trace, buffer, _IOFBF, sizeof buffer);
    }
    if (arguments->html == NULL)
        return true;
    if (!save_prepare(&watching->page, arguments->html))
        return complain(program, "--html", arguments->html);
    watching->view = view_create();
    return true;
}

/* Flushes before the buffer is full, so that the stream never writes part of a line by itself. */
static void trace_line(struct sim_watching *watching, const char *text)
{
    if (watching->skip > 0) {
        watching->skip--;
        return;
    }
    fputs(text, watching->trace);
    fputc('\n', watching->trace);
    watching->lines->buffered++;
    watching->unflushed += strlen(text) + 1;
    if (watching->unflushed < TRACE_BUFFER_BYTES / 2)
        return;
    (void)fflush(watching->trace); /* an error is reported when the file is closed */
    watching->lines->flushed = watching->lines->buffered;
    watching->unflushed = 0;
}

static void take_line(void *context, uint64_t event, const char *text)
{
    struct sim_watching *const watching = context;
    (void)event;
    if (watching->trace != NULL)
        trace_line(watching, text);
    if (watching->view != NULL)
        (void)view_line(watching->view, text, strlen(text)); /* a failure is reported at the end */
}

const struct octo_watch *sim_watching_begin(struct sim_watching *watching,
                                            const struct octo_plan *plan)
{
    struct sim_trace_lines *const lines = watching->lines;
    /* Only a watched run calls `text` for every command, and has `describe` write text. */
    const bool needs_text = plan != NULL && (strstr(plan->expect, " " TRAP_TEXT_CALL) != NULL ||
                                             strstr(plan->expect, " " TRAP_DESCRIBE_CALL) != NULL);

    watching->plan = plan;
    watching->watch = (struct octo_watch){.context = watching, .line = take_line};
    if (lines != NULL) {
        watching->skip = sim_crash_flushed() ? lines->buffered : lines->flushed;
        lines->buffered = lines->flushed = watching->skip;
    }
    return watching->trace != NULL || watching->page.path != NULL || needs_text ? &watching->watch
                                                                                : NULL;
}

/* Such a line passes on to the story what the minimizer has found out. */
static void header_line(struct sim_watching *watching, const struct octo_sim_result *result,
                        const char *word, const char *text)
{
    char line[2 * VIEW_KINDS_BYTES];

    (void)snprintf(line, sizeof line, "%8" PRIu64 " %13" PRIu64 ".%03u -- -     - %-8s %s",
                   result->events, result->virtual_ns / 1000, (unsigned)(result->virtual_ns % 1000),
                   word, text);
    take_line(watching, result->events, line);
}

static void last_lines(const struct sim_program *program, struct sim_watching *watching,
                       const struct run_result *outcome)
{
    const struct octo_watch watch = {.context = watching, .line = take_line};
    struct sim_program anywhere = *program; /* traces do not depend on where the program is */
    char command[SIM_REPLAY_BYTES], kinds[VIEW_KINDS_BYTES];
    const struct plan_rate *const rate =
        watching->plan != NULL ? plan_rate_of(watching->plan) : NULL;

    if (watching->plan != NULL && plan_routine(watching->plan, kinds))
        header_line(watching, &outcome->sim, "routine", kinds);
    if (rate != NULL)
        header_line(watching, &outcome->sim, "minimized", "plan");
    if (rate != NULL && rate->needs_losses)
        header_line(watching, &outcome->sim, "needed", "losses");
    anywhere.path = program->name;
    sim_replay_text(&anywhere, &outcome->options, command);
    octo_sim_last_lines(&outcome->sim, command, &watch);
}

static bool close_trace(const struct sim_program *program, FILE *file)
{
    errno = 0;
    const bool wrote = (fflush(file) == 0 && ferror(file) == 0) ||
                       complain(program, "--trace", program->arguments.trace);
    if (file != stdout)
        (void)fclose(file);
    return wrote;
}

static bool write_page(const struct sim_program *program, struct sim_watching *watching,
                       const struct run_result *outcome)
{
    const struct sim_arguments *const arguments = &program->arguments;
    char title[160];
    (void)snprintf(title, sizeof title, "%.60s%sseed %llu, %u %s",
                   arguments->scenario_name != NULL ? arguments->scenario.name : "",
                   arguments->scenario_name != NULL ? ", " : "",
                   (unsigned long long)outcome->options.seed, outcome->options.node_count,
                   outcome->options.host == OCTO_SIM_HOST_SERVER ? "servers" : "nodes");
    const struct view_about about = {.title = title, .whole = arguments->replay != NULL};
    struct save *const page = &watching->page;
    (void)fflush(stdout); /* The page may follow other output there. */
    if (!save_resume(page))
        return complain(program, "--html", page->path);
    if ((watching->view != NULL && view_page(watching->view, &about, page->file)) ||
        ferror(page->file) != 0)
        return save_end(page, true) || complain(program, "--html", page->path);
    save_drop(page);
    sim_complain(program, "cannot write the page: the run is too long, or memory ran out");
    return false;
}

bool sim_watching_close(const struct sim_program *program, struct sim_watching *watching,
                        const struct run_result *outcome)
{
    if (watching->trace == NULL && watching->page.path == NULL)
        return true;
    watching->skip = 0;
    last_lines(program, watching, outcome);
    bool good = watching->trace == NULL || close_trace(program, watching->trace);
    if (watching->page.path != NULL)
        good = write_page(program, watching, outcome) && good;
    view_destroy(watching->view);
    sim_shared_unmap(watching->lines, sizeof *watching->lines);
    return good;
}
