/* octoctl snapshot, backup, restore and recover. */
#include "tools/octoctl/commands.h"
#include "tools/octod/settings.h"

#include <inttypes.h>
#include <time.h>

/* ---- snapshot -------------------------------------------------------------------------------- */

static bool snapshot_take(const struct command *command, const char *directory)
{
    char why[OCTO_SHIM_WHY_BYTES];
    octo_index index;

    if (octo_shim_snapshot(directory, &index, why, sizeof why) != OCTO_ERR_OK) {
        command_complain(command, "%s", why);
        return false;
    }
    printf("%s: snapshot of all up to entry %" PRIu64 "\n", directory, index);
    return true;
}

int octoctl_snapshot(int argc, char **argv)
{
    const struct command command = {
        .name = "octoctl snapshot",
        .usage = "octoctl snapshot DIR...",
        .about = "Has the nodes that run on these directories take a snapshot, and waits until it\n"
                 "is durable. All that clients were told is done by now is in it. Nodes take\n"
                 "snapshots by themselves, too, when their logs have grown.\n",
        .words_max = DIRECTORIES_MAX,
    };
    const char *directories[DIRECTORIES_MAX];
    struct command_given given = {.words = directories};
    int result = EXIT_DONE;

    if (!directories_parse(&command, argc, argv, NULL, &given, &result))
        return result;
    for (uint32_t i = 0; i < given.word_count; i++)
        if (!snapshot_take(&command, directories[i]))
            result = EXIT_FAILED;
    return result;
}

/* ---- backup ---------------------------------------------------------------------------------- */

struct date {
    char text[24];
};

static struct date date_of(octo_time_ns time)
{
    const time_t seconds = (time_t)(time / OCTO_SECOND);
    struct date date;
    struct tm utc;

    gmtime_r(&seconds, &utc);
    (void)strftime(date.text, sizeof date.text, "%Y-%m-%dT%H:%M:%SZ", &utc);
    return date;
}

/* Also of recover. */
struct backup {
    const char *output;
};

static const struct command_flag backup_flags[] = {
    {"output", 'o', "FILE",
     "where the backup goes; a file of that name is replaced when it is whole", COMMAND_TEXT,
     offsetof(struct backup, output), 0, 0}};

int octoctl_backup(int argc, char **argv)
{
    const struct command command = {
        .name = "octoctl backup",
        .usage = "octoctl backup DIR -o FILE",
        .about =
            "Copies the state of the node on this directory into one file: all that clients were\n"
            "told is done when the command began. The file holds every key and value: keep it as\n"
            "you keep the data. octoctl restore makes a new cluster of it.\n",
        .flags = backup_flags,
        .flag_count = 1,
        .words_max = 1,
    };
    const char *directory = NULL;
    struct command_given given = {.words = &directory};
    struct backup backup = {.output = NULL};
    struct octo_shim_backup told;
    char why[OCTO_SHIM_WHY_BYTES];

    const enum command_verdict verdict = command_parse(&command, argc, argv, &backup, &given);
    if (verdict != COMMAND_RUN)
        return verdict == COMMAND_SHOWN ? EXIT_DONE : EXIT_USAGE;
    if (directory == NULL || backup.output == NULL) {
        command_complain(&command, "wants the directory of a node, and -o FILE; see --help");
        return EXIT_USAGE;
    }
    if (octo_shim_backup(directory, backup.output, &told, why, sizeof why) != OCTO_ERR_OK) {
        command_complain(&command, "%s", why);
        return EXIT_FAILED;
    }
    printf("%s: all up to entry %" PRIu64 " (term %" PRIu64 ") of cluster %" PRIu64
           ", node %u, %" PRIu64 " bytes\n",
           backup.output, told.index, told.term, told.cluster, told.node, told.bytes);
    return EXIT_DONE;
}

/* ---- restore --------------------------------------------------------------------------------- */

int octoctl_restore(int argc, char **argv)
{
    static struct settings settings;
    const struct command command = {
        .name = "octoctl restore",
        .usage = "octoctl restore --config FILE BACKUP [FLAG]...",
        .about =
            "Makes the directory of a new node of a backup, as 'octoctl init' does of nothing.\n"
            "Once on each machine, from the same file: the nodes are a new cluster, with the keys\n"
            "and values of the backup. Nodes of the old cluster are refused, and so are nodes\n"
            "that were made by 'octoctl init' or from another backup.\n",
        .flags = settings_flags,
        .flag_count = settings_flag_count,
        .words_max = 1,
    };
    const char *file = NULL;
    struct command_given given = {.words = &file};
    struct octo_shim_backup told;
    char why[OCTO_SHIM_WHY_BYTES];

    const enum command_verdict verdict = settings_read(&command, argc, argv, &settings, &given);
    if (verdict != COMMAND_RUN)
        return verdict == COMMAND_SHOWN ? EXIT_DONE : EXIT_USAGE;
    if (file == NULL) {
        command_complain(&command, "wants the file of a backup; see --help");
        return EXIT_USAGE;
    }
    if (octo_shim_restore(&settings.options, file, &told, why, sizeof why) != OCTO_ERR_OK) {
        command_complain(&command, "%s", why);
        return EXIT_FAILED;
    }
    printf("%s: node %u of the new cluster %" PRIu64 ", with all up to entry %" PRIu64
           " of cluster %" PRIu64 ", backed up at %s\n",
           settings.options.directory, settings.options.node_id, told.restored, told.index,
           told.cluster, date_of(told.taken).text);
    return EXIT_DONE;
}

/* ---- recover --------------------------------------------------------------------------------- */

int octoctl_recover(int argc, char **argv)
{
    const struct command command = {
        .name = "octoctl recover",
        .usage = "octoctl recover PLACE... -o FILE",
        .about =
            "When most nodes of a cluster are lost for good: makes a backup of the one that lacks\n"
            "the least, of those that are left. Each PLACE is the directory of a node, which is\n"
            "stopped, or a backup of one from another machine. Writes that were acknowledged by\n"
            "lost nodes alone are lost; writes that were on their way may be done. octoctl "
            "restore\n"
            "makes a new cluster of it, which refuses nodes of the old one.\n",
        .flags = backup_flags,
        .flag_count = 1,
        .words_max = DIRECTORIES_MAX,
    };
    const char *places[DIRECTORIES_MAX];
    struct octo_shim_backup told[DIRECTORIES_MAX];
    struct command_given given = {.words = places};
    struct backup backup = {.output = NULL};
    char why[OCTO_SHIM_WHY_BYTES];
    uint32_t best = 0;

    const enum command_verdict verdict = command_parse(&command, argc, argv, &backup, &given);
    if (verdict != COMMAND_RUN)
        return verdict == COMMAND_SHOWN ? EXIT_DONE : EXIT_USAGE;
    if (given.word_count == 0 || backup.output == NULL) {
        command_complain(&command, "wants what is left of the nodes, and -o FILE; see --help");
        return EXIT_USAGE;
    }
    if (octo_shim_recover(places, given.word_count, backup.output, told, &best, why, sizeof why) !=
        OCTO_ERR_OK) {
        command_complain(&command, "%s", why);
        return EXIT_FAILED;
    }
    for (uint32_t i = 0; i < given.word_count; i++)
        printf("%s: node %u, up to entry %" PRIu64 " (term %" PRIu64 ")%s\n", places[i],
               told[i].node, told[i].index, told[i].term, i == best ? ", taken" : "");
    printf("%s: what the cluster acknowledged after entry %" PRIu64 " of term %" PRIu64
           ", if anything, is lost\n",
           backup.output, told[best].index, told[best].term);
    return EXIT_DONE;
}
