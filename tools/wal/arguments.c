/* The command line of octo-wal. */
#include "common/command/command.h"
#include "tools/wal/tool.h"

#define TOOL_FLAGS(F)                                                                      \
    F(TOPIC, "topic", "TOPIC", 0, "dump: main or recovery; only what that topic holds")    \
    F(SEGMENT, "segment", "N", 0, "dump: only segment N")                                  \
    F(FROM, "from", "SEQ", 0, "dump: only records of sequence SEQ and above")              \
    F(LIMIT, "limit", "N", 0, "dump: at most N records")                                   \
    F(CLUSTER, "cluster", "ID", 0,                                                         \
      "whose directory it is, where the identity is damaged; where "                       \
      "it is not, they are compared")                                                      \
    F(NODE, "node", "N", 0, "likewise: its number")                                        \
    F(JSON, "json", "", 0, "JSON, one object a line")                                      \
    F(QUIET, "quiet", "", 'q', "dump: no heading; verify: only damage; explain: no hints") \
    F(HELP, "help", "", 'h', "show this text")                                             \
    F(VERSION, "version", "", 0, "show the version")

enum { TOOL_FLAGS(LINE_ROW) };
enum flag { TOOL_FLAGS(LINE_FLAG_CODE) };
static const struct option options[] = {TOOL_FLAGS(LINE_OPTION){NULL, 0, NULL, 0}};

/* ---- Values ---------------------------------------------------------------------------------- */

static bool number(const struct line *line, uint64_t minimum, uint64_t maximum, uint64_t *value)
{
    if (command_number(line->value, minimum, maximum, value))
        return true;
    complain("--%s wants a whole number from %llu to %llu, not '%s'",
             command_flag_name(options, line->word), (unsigned long long)minimum,
             (unsigned long long)maximum, quoted(line->value));
    return false;
}

static bool small_number(const struct line *line, uint32_t maximum, uint32_t *value)
{
    uint64_t given;

    if (!number(line, 1, maximum, &given))
        return false;
    *value = (uint32_t)given;
    return true;
}

static bool topic(const struct line *line, struct tool_arguments *arguments)
{
    arguments->topics = strcmp(line->value, "main") == 0       ? IN_MAIN
                        : strcmp(line->value, "recovery") == 0 ? IN_RECOVERY
                                                               : 0;
    if (arguments->topics == 0)
        complain("--topic wants main or recovery, not '%s'", quoted(line->value));
    return arguments->topics != 0;
}

static bool flag_take(const struct line *line, struct tool_arguments *arguments)
{
    switch ((enum flag)line->flag) {
    case FLAG_TOPIC:
        return topic(line, arguments);
    case FLAG_SEGMENT:
        return small_number(line, UINT32_MAX, &arguments->segment);
    case FLAG_FROM:
        return number(line, 0, UINT64_MAX, &arguments->from);
    case FLAG_LIMIT:
        return number(line, 1, UINT64_MAX, &arguments->limit);
    case FLAG_CLUSTER:
        return number(line, 1, UINT64_MAX, &arguments->cluster);
    case FLAG_NODE:
        return small_number(line, OCTO_NODE_ID_MAX, &arguments->node);
    case FLAG_JSON:
        return arguments->json = true;
    case FLAG_QUIET:
        return arguments->quiet = true;
    case FLAG_HELP:
        return arguments->help = true;
    case FLAG_VERSION:
        return arguments->version = true;
    }
    return false;
}

/* ---- The line -------------------------------------------------------------------------------- */

static bool word_parse(struct tool_arguments *arguments, const char *word)
{
    static const char *const names[] = {"", "dump", "verify", "explain"};

    for (uint32_t i = TOOL_DUMP; i <= TOOL_EXPLAIN; i++) {
        if (strcmp(word, names[i]) == 0)
            arguments->command = (enum tool_command)i;
    }
    if (arguments->command == TOOL_NONE)
        complain("'%s' is no command: dump, verify or explain", quoted(word));
    return arguments->command != TOOL_NONE;
}

static bool word_take(const char *word, struct tool_arguments *arguments)
{
    if (arguments->command == TOOL_NONE)
        return word_parse(arguments, word);
    if (arguments->path != NULL) {
        complain("one directory at a time: what is '%s'?", quoted(word));
        return false;
    }
    arguments->path = word;
    return true;
}

static bool together(const struct tool_arguments *arguments)
{
    const bool dumps = arguments->topics != IN_BOTH || arguments->segment != 0 ||
                       arguments->from != 0 || arguments->limit != UINT64_MAX;

    if (arguments->command == TOOL_NONE) {
        complain("a command is wanted: dump, verify or explain; try --help");
        return false;
    }
    if (arguments->path == NULL || arguments->path[0] == '\0') {
        complain("a node's directory is wanted; try --help");
        return false;
    }
    if (dumps && arguments->command != TOOL_DUMP) {
        complain("--topic, --segment, --from and --limit go with dump only");
        return false;
    }
    return true;
}

/* Flags may stand before, between and after the two words. */
bool arguments_parse(struct tool_arguments *arguments, int argc, char **argv)
{
    struct line line = {.argc = argc, .argv = argv, .options = options, .letters = "+:qh"};
    bool good = true;

    *arguments = (struct tool_arguments){.topics = IN_BOTH, .limit = UINT64_MAX};
    while (good) {
        switch (line_next(&line)) {
        case LINE_END:
            return arguments->help || arguments->version || together(arguments);
        case LINE_WORD:
            good = word_take(line.word, arguments);
            break;
        case LINE_FLAG:
            good = flag_take(&line, arguments);
            break;
        case LINE_UNKNOWN:
            if (line.letter != 0)
                complain("no such flag: -%c; try --help", line.letter);
            else
                complain("no such flag: %s; try --help", quoted(line.word));
            return false;
        case LINE_NO_VALUE:
            complain("%s wants a value", quoted(line.word));
            return false;
        case LINE_VALUED:
            complain("%s takes no value", quoted(line.word));
            return false;
        }
    }
    return false;
}

/* ---- Help ------------------------------------------------------------------------------------ */

void help_print(FILE *out)
{
    fprintf(out,
            "usage: %s dump DIR [--topic TOPIC] [--segment N] [--from SEQ] [--limit N]\n"
            "       %s verify DIR\n"
            "       %s explain DIR\n\n",
            tool_name, tool_name, tool_name);
    fputs(
        "Looks at a node's directory and changes nothing. dump prints one line a record of the\n"
        "log; verify checks every file, says what is damaged, whether its twin has it and what a\n"
        "node would do about it; explain tells what happened here and what the next start does.\n"
        "\nFlags (never abbreviated; --flag VALUE or --flag=VALUE):\n",
        out);
    TOOL_FLAGS(LINE_HELP)
    fputs("\nExit status: 0 all is sound; 1 something is damaged, or the node would not start;\n"
          "2 bad usage, or no directory of a node; 3 the program itself failed. dump: 1 never.\n"
          "Colour appears only on a terminal; NO_COLOR turns it off.\n",
          out);
}

void version_print(FILE *out)
{
    fprintf(out, "%s " OCTO_VERSION "\n", tool_name);
}
