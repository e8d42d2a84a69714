/* Runs a command, from parsing its arguments to printing its report. */
#include "tools/wal/wal.h"
#include "tools/wal/tool.h"

/* Fails if the output was not fully written, because a script might act on a partial report. */
static enum tool_exit finish(enum tool_exit status)
{
    if (fflush(stdout) == 0 && ferror(stdout) == 0)
        return status;
    complain("cannot write to standard output");
    return TOOL_BROKEN;
}

static void report(struct survey *survey)
{
    switch (survey->arguments->command) {
    case TOOL_DUMP:
        dump_print(survey, stdout);
        survey->status = TOOL_SOUND;
        break;
    case TOOL_VERIFY:
        verify_print(survey, stdout);
        break;
    case TOOL_EXPLAIN:
        explain_print(survey, stdout);
        break;
    case TOOL_NONE:
        break;
    }
}

int wal_tool_run(const char *name, int argc, char **argv)
{
    struct tool_arguments arguments;
    struct survey survey;

    tool_name = name;
    if (!arguments_parse(&arguments, argc, argv)) {
        texts_free(NULL);
        return TOOL_USAGE;
    }
    if (arguments.shown)
        return (int)finish(TOOL_SOUND);
    if (!survey_make(&survey, &arguments)) {
        survey_free(&survey);
        texts_free(NULL);
        return TOOL_USAGE;
    }
    survey_judge(&survey);
    if (survey.directory.locked)
        complain("a node is running on %s; what you see may change", quoted(arguments.path));
    report(&survey);
    const enum tool_exit status = survey.status;
    survey_free(&survey);
    texts_free(NULL);
    return (int)finish(status);
}
