/* octoctl snapshot, backup, restore and recover. */
#include "common/output/output.h"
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
        .about =
            "Takes a snapshot on each of these nodes, and waits until it is durable. It holds\n"
            "every write acknowledged so far. Nodes also take snapshots as their logs grow.\n",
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

/* recover uses these options too. */
struct backup {
    const char *output;
    bool before_crash;
    bool accept_stale;
    bool accept_loss;
};

#define OUTPUT_HELP "the file, which is replaced atomically, or a pipe; - is standard output"

static const struct command_flag backup_flags[] = {
    {"output", 'o', "FILE", OUTPUT_HELP, COMMAND_TEXT, COMMAND_INTO(struct backup, output)},
    {"before-crash", 0, "", "for a stopped node, save the state before the entry that crashed it",
     COMMAND_SWITCH, COMMAND_INTO(struct backup, before_crash)},
    {"accept-stale", 0, "", "back up a stopped member, which may be behind; replace a newer backup",
     COMMAND_SWITCH, COMMAND_INTO(struct backup, accept_stale)}};

int octoctl_backup(int argc, char **argv)
{
    const struct command command = {
        .name = "octoctl backup",
        .usage = "octoctl backup DIR -o FILE [--accept-stale] [--before-crash]",
        .about =
            "Copies a node's state into one file, with every write that was acknowledged before\n"
            "the command began. The file holds all keys and values, so protect it like the data.\n"
            "'octoctl restore' creates a new cluster from it.\n",
        .flags = backup_flags,
        .flag_count = 3,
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
        command_complain(&command, "needs the directory of a node, and -o FILE; see --help");
        return EXIT_USAGE;
    }
    FILE *const report = command_output_is_standard(backup.output) ? stderr : stdout;
    const uint32_t flags = (backup.before_crash ? OCTO_BACKUP_BEFORE_CRASH : 0) |
                           (backup.accept_stale ? OCTO_BACKUP_ACCEPT_STALE : 0);
    if (octo_shim_backup_flags(NULL, directory, backup.output, flags, &told, why, sizeof why) !=
        OCTO_ERR_OK) {
        command_complain(&command, "%s", why);
        return EXIT_FAILED;
    }
    fprintf(report,
            "%s: all up to entry %" PRIu64 " (term %" PRIu64 ") of cluster %" PRIu64
            ", node %u, %" PRIu64 " bytes\n",
            backup.output, told.index, told.term, told.cluster, told.node, told.bytes);
    return EXIT_DONE;
}

/* ---- restore --------------------------------------------------------------------------------- */

/* The settings come first, because the rows of settings_flags hold offsets into them. */
struct restore {
    struct settings settings;
    const char *founders;
    bool reset_time;
};

static const struct command_flag founders_flag = {
    .name = "founders",
    .value = "ID,ID...",
    .help = "the voters of the new cluster; give the same list for every node",
    .kind = COMMAND_LINE_ONLY,
    COMMAND_INTO(struct restore, founders)};

static const struct command_flag reset_time_flag = {
    .name = "reset-time",
    .value = "",
    .help = "reset a cluster time that lies in the future; give it for every node",
    .kind = COMMAND_SWITCH,
    COMMAND_INTO(struct restore, reset_time)};

/* This returns the number of IDs, or 0 if the text is not a list of them. */
static uint32_t founders_parse(const char *text, octo_node_id ids[OCTO_NODES_MAX])
{
    for (uint32_t count = 0; count < OCTO_NODES_MAX; text++) {
        const size_t size = strcspn(text, ",");
        char word[16];
        uint64_t id;
        if (size >= sizeof word)
            return 0;
        (void)snprintf(word, sizeof word, "%.*s", (int)size, text);
        if (!command_number(word, 1, OCTO_NODE_ID_MAX, &id))
            return 0;
        ids[count++] = (octo_node_id)id;
        text += size;
        if (*text == '\0')
            return count;
    }
    return 0;
}

/* This prints nothing if all slots are empty. */
static void ids_print(const char *label, const octo_node_id ids[OCTO_NODES_MAX])
{
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++) {
        if (ids[i] == 0)
            continue;
        printf("%s%u", label, ids[i]);
        label = ",";
    }
}

static void restore_report(const struct octo_shim_options *options,
                           const struct octo_shim_backup *told)
{
    static const char *const sources[] = {[OCTO_FOUNDERS_OPTIONS] = "the settings",
                                          [OCTO_FOUNDERS_BACKUP] = "the backup",
                                          [OCTO_FOUNDERS_NAMED] = "--founders"};

    printf("%s: node %u of the new cluster %" PRIu64 ", with all up to entry %" PRIu64
           " of cluster %" PRIu64 ", backed up at %s\n",
           options->directory, options->node_id, told->restored, told->index, told->cluster,
           date_of(told->taken).text);
    printf("%s: the founding members are taken from %s", options->directory,
           sources[told->founders_source]);
    ids_print(": voters ", told->founding_voters);
    ids_print(" and learners ", told->founding_learners);
    if (told->founders_source == OCTO_FOUNDERS_BACKUP)
        printf(". To choose others, restore all nodes with --founders");
    if (told->founders_source == OCTO_FOUNDERS_OPTIONS)
        printf(
            ". The backup does not record its members, so the cluster begins only with node %u, "
            "which must list the same nodes. To do without it, restore all nodes with --founders",
            told->node);
    printf("\n");
}

#define AHEAD_NS (2 * OCTO_SECOND) /* A node warns from this difference on. */

static void time_report(const struct restore *restore, const struct octo_shim_backup *told)
{
    const char *directory = restore->settings.options.directory;
    const bool ahead = told->taken != 0 && told->time > told->taken;

    if (ahead && restore->reset_time)
        printf("%s: the cluster's time is set back from %s to %s\n", directory,
               date_of(told->time).text, date_of(told->taken).text);
    else if (restore->reset_time)
        printf("%s: the cluster's time stays at %s, which was not ahead of the clock that dated "
               "the backup\n",
               directory, date_of(told->time).text);
    else if (ahead && told->time - told->taken >= AHEAD_NS)
        printf("%s: the cluster's time is ahead, at %s. To set it back, restore all nodes with "
               "--reset-time\n",
               directory, date_of(told->time).text);
}

int octoctl_restore(int argc, char **argv)
{
    static struct restore restore;
    struct command_flag flags[COMMAND_FLAGS_MAX];
    const struct command command = {
        .name = "octoctl restore",
        .usage = "octoctl restore --config FILE BACKUP [FLAG]...",
        .about =
            "Creates the directory of a new node from a backup. Run it once for each node, with\n"
            "the same file. The nodes form a new cluster with the keys and values of the backup.\n"
            "They reject nodes of the old cluster, and nodes that were made by 'octoctl init' or\n"
            "from another backup.\n"
            "The founding members are the members in the backup, unless --founders names others.\n"
            "The command prints them. The limits may be lower than in the old cluster, if the\n"
            "data fit and all nodes have the same.\n",
        .flags = flags,
        .flag_count = settings_flag_count + 3,
        .words_max = 1,
    };
    const char *file = NULL;
    struct command_given given = {.words = &file};
    octo_node_id founders[OCTO_NODES_MAX];
    struct octo_shim_backup told;
    char why[OCTO_SHIM_WHY_BYTES];

    octo_assert(command.flag_count <= COMMAND_FLAGS_MAX);
    memcpy(flags, settings_flags, settings_flag_count * sizeof *flags);
    flags[settings_flag_count] = (struct command_flag)COMMAND_HEADING("The new cluster");
    flags[settings_flag_count + 1] = founders_flag;
    flags[settings_flag_count + 2] = reset_time_flag;
    const enum command_verdict verdict =
        settings_read(&command, argc, argv, &restore.settings, &given);
    if (verdict != COMMAND_RUN)
        return verdict == COMMAND_SHOWN ? EXIT_DONE : EXIT_USAGE;
    const uint32_t count =
        restore.founders != NULL ? founders_parse(restore.founders, founders) : 0;
    if (file == NULL || (restore.founders != NULL && count == 0)) {
        command_complain(&command, "%s; see --help",
                         file == NULL ? "needs the file of a backup"
                                      : "--founders needs 1 to 15 node IDs, such as 1,2,3");
        return EXIT_USAGE;
    }
    const struct octo_shim_options *options = &restore.settings.options;
    const uint32_t time = restore.reset_time ? OCTO_RESTORE_RESET_TIME : 0;
    enum octo_err err =
        octo_shim_restore_with(options, file, founders, count, time, &told, why, sizeof why);
    const bool lowers = err == OCTO_ERR_ROOM_SESSIONS || err == OCTO_ERR_ROOM_RESULTS ||
                        err == OCTO_ERR_ROOM_MEMORY;
    if (lowers)
        err = octo_shim_restore_with(options, file, founders, count,
                                     time | OCTO_RESTORE_LOWER_LIMITS, &told, why, sizeof why);
    if (err != OCTO_ERR_OK) {
        command_complain(&command, "%s", why);
        return EXIT_FAILED;
    }
    restore_report(options, &told);
    if (lowers)
        printf("%s: the limits are lower than in the old cluster. Restore all nodes with the same "
               "memory-bytes, sessions-max, request-bytes-max and reply-bytes-max\n",
               options->directory);
    time_report(&restore, &told);
    return EXIT_DONE;
}

/* ---- recover --------------------------------------------------------------------------------- */

static const struct command_flag recover_flags[] = {
    {"output", 'o', "FILE", OUTPUT_HELP, COMMAND_TEXT, COMMAND_INTO(struct backup, output)},
    {"accept-loss", 0, "", "save what is left if the survivors have lost acknowledged writes too",
     COMMAND_SWITCH, COMMAND_INTO(struct backup, accept_loss)}};

/* `loss` describes survivors->loss, if that is set. */
static void recover_report(const struct octo_survivors *survivors, const char *output,
                           const char *loss)
{
    FILE *const report = command_output_is_standard(output) ? stderr : stdout;
    const struct octo_shim_backup *best = &survivors->told[survivors->best];

    for (uint32_t i = 0; i < survivors->count; i++) {
        const struct octo_shim_backup *told = &survivors->told[i];
        fprintf(report, "%s: node %u, ", survivors->places[i], told->node);
        if (told->index == 0)
            fprintf(report, "nothing is left\n");
        else
            fprintf(report, "up to entry %" PRIu64 " (term %" PRIu64 ")%s\n", told->index,
                    told->term, told == best ? ", taken" : "");
    }
    if (survivors->loss.index != 0)
        fprintf(report, "%s: %s\n", output, loss);
    fprintf(report,
            "%s: what the cluster acknowledged after entry %" PRIu64 " of term %" PRIu64
            ", if anything, is lost\n",
            output, best->index, best->term);
}

int octoctl_recover(int argc, char **argv)
{
    const struct command command = {
        .name = "octoctl recover",
        .usage = "octoctl recover PLACE... -o FILE [--accept-loss]",
        .about =
            "After the permanent loss of a majority, makes a backup of the surviving node with\n"
            "the most recent log. Each PLACE is the directory of a stopped node, or a backup of\n"
            "one. Writes that only the lost nodes had are lost, and writes that were in flight\n"
            "may take effect. 'octoctl restore' then creates a new cluster, which rejects nodes\n"
            "of the old one.\n"
            "If the survivors have lost entries too, as when the only node's logs are gone, the\n"
            "command says which, and needs --accept-loss.\n",
        .flags = recover_flags,
        .flag_count = 2,
        .words_max = DIRECTORIES_MAX,
    };
    const char *places[DIRECTORIES_MAX];
    struct octo_shim_backup told[DIRECTORIES_MAX];
    struct command_given given = {.words = places};
    struct backup backup = {.output = NULL};
    char why[OCTO_SHIM_WHY_BYTES];

    const enum command_verdict verdict = command_parse(&command, argc, argv, &backup, &given);
    if (verdict != COMMAND_RUN)
        return verdict == COMMAND_SHOWN ? EXIT_DONE : EXIT_USAGE;
    if (given.word_count == 0 || backup.output == NULL) {
        command_complain(
            &command,
            "needs the directories or backups of the surviving nodes, and -o FILE; see --help");
        return EXIT_USAGE;
    }
    struct octo_survivors survivors = {.places = places,
                                       .told = told,
                                       .count = given.word_count,
                                       .accepts_loss = backup.accept_loss};
    if (octo_shim_recover_from(NULL, &survivors, backup.output, why, sizeof why) == OCTO_ERR_OK) {
        recover_report(&survivors, backup.output, why);
        return EXIT_DONE;
    }
    if (survivors.loss.index != 0 && !backup.accept_loss && told[survivors.best].time != 0)
        command_complain(&command, "%s. That keeps the state of %s", why,
                         date_of(told[survivors.best].time).text);
    else
        command_complain(&command, "%s", why);
    return EXIT_FAILED;
}
