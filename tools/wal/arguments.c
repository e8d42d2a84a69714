/* The command line of octo-wal. */
#include "common/command/command.h"
#include "common/cluster_id/cluster_id.h"
#include "tools/wal/tool.h"

static bool copy_take(void *member, const char *value)
{
    uint32_t *log_copies = member;

    *log_copies = strcmp(value, "main") == 0       ? IN_MAIN
                  : strcmp(value, "recovery") == 0 ? IN_RECOVERY
                                                   : 0;
    return *log_copies != 0;
}

#define INTO(field) COMMAND_INTO(struct tool_arguments, field)

static const struct command_flag flags[] = {
    COMMAND_HEADING("What to dump"),
    {"topic", 0, "TOPIC", "only one copy of the log: main or recovery", COMMAND_CUSTOM,
     INTO(log_copies), .take = copy_take, .wants = "main or recovery"},
    {"segment", 0, "N", "only segment N", COMMAND_NUMBER, INTO(segment), 1, UINT32_MAX},
    {"from", 0, "SEQ", "only records from this sequence number on", COMMAND_NUMBER, INTO(from), 0,
     UINT64_MAX},
    {"limit", 0, "N", "at most N records", COMMAND_NUMBER, INTO(limit), 1, UINT64_MAX},

    COMMAND_HEADING(
        "Identity (needed if the identity file is damaged, and otherwise compared with it)"),
    {"cluster", 0, "ID", "the ID of the cluster; hexadecimal after 0x", COMMAND_CUSTOM,
     INTO(cluster), .take = cluster_id_take, .wants = CLUSTER_ID_WANTS},
    {"node", 0, "N", "the ID of the node", COMMAND_NUMBER, INTO(node), 1, OCTO_NODE_ID_MAX},

    COMMAND_HEADING("Output"),
    {"json", 0, "", "print one JSON object per line", COMMAND_SWITCH, INTO(json)},
    {"quiet", 'q', "", "leave out headings, undamaged files and hints", COMMAND_SWITCH,
     INTO(quiet)},
};

static const char usage[] = "%1$s dump DIR [--topic TOPIC] [--segment N] [--from SEQ] [--limit N]\n"
                            "       %1$s verify DIR\n"
                            "       %1$s explain DIR";

static const char about[] =
    "Inspects a node's directory without changing it.\n"
    "  dump     prints one line for each record of the log\n"
    "  verify   checks every file, and says whether a node could repair the damage\n"
    "  explain  says what happened to the node, and what its next start will do\n";

static const char notes[] = "NO_COLOR turns colour off.\n"
                            "\n"
                            "Exit status:\n"
                            "  0  nothing is damaged; dump also returns this if something is\n"
                            "  1  something is damaged, or the node would not start\n"
                            "  2  bad usage, or DIR is not the directory of a node\n"
                            "  3  the program failed\n";

static bool word_parse(struct tool_arguments *arguments, const char *word)
{
    static const char *const names[] = {"", "dump", "verify", "explain"};

    for (uint32_t i = TOOL_DUMP; i <= TOOL_EXPLAIN; i++) {
        if (strcmp(word, names[i]) == 0)
            arguments->command = (enum tool_command)i;
    }
    if (arguments->command == TOOL_NONE)
        complain("unknown command '%s'; expected dump, verify or explain", quoted(word));
    return arguments->command != TOOL_NONE;
}

static bool together(const struct tool_arguments *arguments)
{
    const bool dumps = arguments->log_copies != IN_BOTH || arguments->segment != 0 ||
                       arguments->from != 0 || arguments->limit != UINT64_MAX;

    if (arguments->command == TOOL_NONE) {
        complain("expected a command: dump, verify or explain; try --help");
        return false;
    }
    if (arguments->path == NULL || arguments->path[0] == '\0') {
        complain("expected a node's directory; try --help");
        return false;
    }
    if (dumps && arguments->command != TOOL_DUMP) {
        complain("--topic, --segment, --from and --limit go with dump only");
        return false;
    }
    return true;
}

/* Flags may come before, between and after the two positional arguments. */
bool arguments_parse(struct tool_arguments *arguments, int argc, char **argv)
{
    const struct command command = {
        .name = tool_name,
        .usage = usage,
        .about = about,
        .examples = "  %1$s verify /var/lib/octo\n"
                    "  %1$s dump /var/lib/octo --from 1000 --limit 20\n",
        .notes = notes,
        .flags = flags,
        .flag_count = sizeof flags / sizeof flags[0],
        .words_max = 2,
        .refusals.unknown = "no such flag: %s; try --help",
        .refusals.unknown_letter = "no such flag: %s; try --help",
        .refusals.no_value = "%s needs a value",
        .refusals.valued = "%s takes no value",
        .refusals.unexpected = "unexpected argument '%s': give one directory",
    };
    const char *words[2] = {NULL, NULL};
    struct command_given given = {.words = words};

    *arguments = (struct tool_arguments){.log_copies = IN_BOTH, .limit = UINT64_MAX};
    const enum command_verdict verdict = command_parse(&command, argc, argv, arguments, &given);
    arguments->shown = verdict == COMMAND_SHOWN;
    arguments->path = words[1];
    if (verdict != COMMAND_RUN)
        return arguments->shown;
    return (words[0] == NULL || word_parse(arguments, words[0])) && together(arguments);
}
