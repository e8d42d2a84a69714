/* octo-view: draws a diagram of a run from its trace. */
#include "common/output/output.h"
#include "common/command/command.h"
#include "sim/view/view.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

enum { EXIT_DONE = 0, EXIT_INPUT = 2, EXIT_HARNESS = 3 };

struct options {
    const char *output, *perfetto, *shiviz, *story;
    bool whole;
};

static const struct command_flag flags[] = {
    COMMAND_HEADING("The page"),
    {"output", 'o', "FILE",
     "write the page to this file; - is standard output (default: the trace's name with .html, or "
     "standard output if the trace is piped in)",
     COMMAND_TEXT, COMMAND_INTO(struct options, output)},
    {"whole", 0, "", "show the whole run at first, instead of its last second", COMMAND_SWITCH,
     COMMAND_INTO(struct options, whole)},

    COMMAND_HEADING("Instead of the page"),
    {"perfetto", 0, "FILE", "write trace events for Perfetto and chrome://tracing", COMMAND_TEXT,
     COMMAND_INTO(struct options, perfetto)},
    {"shiviz", 0, "FILE", "write a log with vector clocks for ShiViz", COMMAND_TEXT,
     COMMAND_INTO(struct options, shiviz)},
    {"story", 0, "FILE", "write the causes of the failure as text", COMMAND_TEXT,
     COMMAND_INTO(struct options, story)},
};

static const struct command command = {
    .name = "octo-view",
    .usage = "octo-view TRACE [-o FILE] [FLAG]...",
    .about = "Draws a trace of octo-sim as a self-contained HTML page, with the run's leaders,\n"
             "messages, faults and failure. TRACE may be - for standard input.\n",
    .examples = "  octo-sim --seed 42 --trace run.trace\n"
                "  %1$s run.trace -o run.html\n",
    .notes = "Exit status:\n"
             "  0  the output was written\n"
             "  2  bad usage, or a file cannot be read or written\n"
             "  3  the program failed\n",
    .flags = flags,
    .flag_count = sizeof flags / sizeof flags[0],
    .words_max = 1,
};

/* Builds the output name from the trace's name, with the extension .html. */
static bool output_name(const char *trace, char *out, size_t bytes)
{
    const char *const slash = strrchr(trace, '/');
    const char *const dot = strrchr(trace, '.');
    const bool ends = dot != NULL && dot > (slash == NULL ? trace : slash + 1);
    const int stem = ends ? (int)(dot - trace) : (int)strlen(trace);
    return (size_t)snprintf(out, bytes, "%.*s.html", stem, trace) < bytes;
}

static struct view *load(const char *path)
{
    const char *why = "no memory";
    FILE *const in = strcmp(path, "-") == 0 ? stdin : fopen(path, "r");
    if (in == NULL) {
        command_complain(&command, "cannot read '%s': %s", path, strerror(errno));
        return NULL;
    }
    struct view *view = view_create();
    if (view == NULL || !view_read(view, in, &why)) {
        command_complain(&command, "'%s': %s", path, why);
        view_destroy(view);
        view = NULL;
    }
    if (in != stdin)
        (void)fclose(in);
    return view;
}

static bool write_story(struct view *view, const struct view_about *about, FILE *out)
{
    (void)about;
    return view_story(view, out);
}

/* Writes one output to a file, or to standard output if the path is "-". */
static int write_to(const char *path, struct view *view, const struct view_about *about,
                    view_writer write)
{
    const bool standard = command_output_is_standard(path);
    if (standard && write != write_story && isatty(STDOUT_FILENO) == 1) {
        command_complain(&command, "this output is not for a terminal: name a file");
        return EXIT_INPUT;
    }
    const bool wrote = view_save(view, about, write, standard ? NULL : path);
    if (!wrote)
        command_complain(&command, "cannot write '%s': %s", path,
                         errno == 0 ? "no memory" : strerror(errno));
    return wrote ? EXIT_DONE : EXIT_INPUT;
}

static bool write_perfetto(struct view *view, const struct view_about *about, FILE *out)
{
    (void)about;
    return view_perfetto(view, out);
}

static bool write_shiviz(struct view *view, const struct view_about *about, FILE *out)
{
    (void)about;
    return view_shiviz(view, out);
}

/* The trace is never overwritten, under any of its names. */
static bool is_trace(const char *path, const char *trace)
{
    if (path == NULL || strcmp(path, "-") == 0 || strcmp(trace, "-") == 0 ||
        !command_same_file(path, trace))
        return false;
    command_complain(&command, "'%s' is the trace itself: name another file", path);
    return true;
}

static int write_page(struct view *view, const struct options *options, const char *trace)
{
    char name[4096];
    const bool standard = strcmp(trace, "-") == 0;
    const char *const slash = strrchr(trace, '/');
    const struct view_about about = {
        .title = standard        ? "a run"
                 : slash == NULL ? trace
                                 : slash + 1,
        .whole = options->whole,
        .despite_citations = options->whole,
    };
    if (options->output != NULL || standard)
        return write_to(options->output == NULL ? "-" : options->output, view, &about, view_page);
    if (!output_name(trace, name, sizeof name)) {
        command_complain(&command, "the trace's name is too long: give -o FILE");
        return EXIT_INPUT;
    }
    if (is_trace(name, trace))
        return EXIT_INPUT;
    const int status = write_to(name, view, &about, view_page);
    if (status == EXIT_DONE)
        (void)printf("%s\n", name);
    return status;
}

static int write_all(struct view *view, const struct options *options, const char *trace)
{
    int status = EXIT_DONE;
    if (is_trace(options->output, trace) || is_trace(options->perfetto, trace) ||
        is_trace(options->shiviz, trace) || is_trace(options->story, trace))
        return EXIT_INPUT;
    if (options->perfetto != NULL)
        status = write_to(options->perfetto, view, NULL, write_perfetto);
    if (options->shiviz != NULL && status == EXIT_DONE)
        status = write_to(options->shiviz, view, NULL, write_shiviz);
    if (options->story != NULL && status == EXIT_DONE)
        status = write_to(options->story, view, NULL, write_story);
    const bool others =
        options->perfetto != NULL || options->shiviz != NULL || options->story != NULL;
    if (status != EXIT_DONE || (options->output == NULL && others))
        return status;
    return write_page(view, options, trace);
}

int main(int argc, char **argv)
{
    struct options options = {.output = NULL};
    const char *words[1];
    struct command_given given = {.words = words};

    switch (command_parse(&command, argc, argv, &options, &given)) {
    case COMMAND_RUN:
        break;
    case COMMAND_SHOWN:
        return EXIT_DONE;
    case COMMAND_REFUSED:
        return EXIT_INPUT;
    }
    if (given.word_count == 0) {
        command_complain(&command, "needs the file of a trace, or '-'; see --help");
        return EXIT_INPUT;
    }
    struct view *const view = load(words[0]);
    const int status = view == NULL ? EXIT_INPUT : write_all(view, &options, words[0]);
    view_destroy(view);
    return status;
}
