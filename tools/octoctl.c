/* octoctl: the administration tool for the nodes of a cluster. */
#include "shim/transport/transport.h"
#include "tools/octoctl/commands.h"
#include "tools/octod/settings.h"
#include "tools/octod/status.h"
#include "tools/wal/wal.h"

#include <octo_version.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define ANSWER_MS    2000u
#define ANSWER_BYTES (64u * 1024u)
#define STOP_LOOK_NS (20 * OCTO_MS)
#define STOP_WAIT_NS (30 * OCTO_SECOND)

static const char usage[] =
    "usage: octoctl COMMAND [ARGUMENT]...\n"
    "\n"
    "Sets up and operates a cluster of octod. DIR is the data directory of a node on\n"
    "this computer. 'octoctl COMMAND --help' describes each command.\n"
    "\n"
    "For example:\n"
    "  octoctl status /var/lib/octo\n"
    "  octoctl backup /var/lib/octo -o monday.backup\n"
    "\n"
    "Set up:\n"
    "  keygen FILE                   create a node's key pair, FILE and FILE.pub\n"
    "  init --config FILE            create the directory of a new node\n"
    "\n"
    "Inspect:\n"
    "  status [--json] DIR...        show the state of running nodes\n"
    "  can-stop DIR                  say whether a majority remains without this node\n"
    "  wal dump|verify|explain DIR   inspect a node's files, like octo-wal\n"
    "\n"
    "Operate:\n"
    "  stop DIR...                   shut nodes down gracefully, and wait for them\n"
    "  transfer DIR [NODE]           move leadership to another node\n"
    "  campaign DIR                  start an election, if there is no leader\n"
    "  members DIR [CHANGE]          list, add, promote, demote, move or remove members\n"
    "  upgrade DIR                   complete a deferred upgrade of the state machine\n"
    "  snapshot DIR...               take snapshots now\n"
    "\n"
    "Back up and restore:\n"
    "  backup DIR -o FILE            copy a node's state into a file\n"
    "  restore --config FILE BACKUP  create a node of a new cluster from a backup\n"
    "  recover PLACE... -o FILE      make a backup after a majority of nodes is lost\n"
    "\n"
    "Exit status:\n"
    "  0  the command succeeded\n"
    "  1  it failed, or a node is not running\n"
    "  2  bad usage\n";

bool directories_parse(const struct command *command, int argc, char **argv, void *values,
                       struct command_given *given, int *status)
{
    const enum command_verdict verdict = command_parse(command, argc, argv, values, given);

    *status = verdict == COMMAND_REFUSED ? EXIT_USAGE : EXIT_DONE;
    if (verdict == COMMAND_RUN && given->word_count == 0) {
        command_complain(command, "needs the directory of a node; see --help");
        *status = EXIT_USAGE;
    }
    return verdict == COMMAND_RUN && given->word_count > 0;
}

/* ---- keygen ---------------------------------------------------------------------------------- */

static int keygen(int argc, char **argv)
{
    const struct command command = {
        .name = "octoctl keygen",
        .usage = "octoctl keygen FILE",
        .about =
            "Creates a key pair. FILE is the private key, which stays on its node. Copy FILE.pub\n"
            "to every node, as N.pub in the folder that the setting 'keys' names.\n",
        .words_max = 1,
    };
    const char *file = NULL;
    struct command_given given = {.words = &file};
    uint8_t random[OCTO_KEY_BYTES], secret[OCTO_KEY_BYTES], key[OCTO_KEY_BYTES];
    char error[OCTO_KEY_ERROR_BYTES];
    char path[SETTINGS_PATH_BYTES];

    const enum command_verdict verdict = command_parse(&command, argc, argv, NULL, &given);
    if (verdict != COMMAND_RUN)
        return verdict == COMMAND_SHOWN ? EXIT_DONE : EXIT_USAGE;
    if (file == NULL || strcmp(file, "-") == 0 ||
        (size_t)snprintf(path, sizeof path, "%s.pub", file) >= sizeof path) {
        command_complain(&command, "needs the name of a file; see --help");
        return EXIT_USAGE;
    }
    octo_key_random(random, sizeof random);
    octo_key_make(random, secret, key);
    if (octo_key_write(OCTO_KEY_PRIVATE, file, secret, error) &&
        octo_key_write(OCTO_KEY_PUBLIC, path, key, error))
        return EXIT_DONE;
    command_complain(&command, "%s", error);
    return EXIT_FAILED;
}

/* ---- init ------------------------------------------------------------------------------------ */

static int init(int argc, char **argv)
{
    static struct settings settings;
    const struct command command = {
        .name = "octoctl init",
        .usage = "octoctl init --config FILE [FLAG]...",
        .about =
            "Creates the directory of a new node from the settings of octod. Run it only once\n"
            "for each node ID: a node that has lost its directory has forgotten its votes, and\n"
            "must join under a new ID.\n",
        .flags = settings_flags,
        .flag_count = settings_flag_count,
    };
    struct command_given given = {.words = NULL};
    char why[OCTO_SHIM_WHY_BYTES];

    const enum command_verdict verdict = settings_read(&command, argc, argv, &settings, &given);
    if (verdict != COMMAND_RUN)
        return verdict == COMMAND_SHOWN ? EXIT_DONE : EXIT_USAGE;
    if (octo_shim_format(&settings.options, why, sizeof why) == OCTO_ERR_OK)
        return EXIT_DONE;
    command_complain(&command, "%s", why);
    return EXIT_FAILED;
}

/* ---- status ---------------------------------------------------------------------------------- */

struct show {
    bool json, require_leader, require_ready;
};

static const struct command_flag show_flags[] = {
    {"json", 0, "", "print one line of JSON for each node", COMMAND_SWITCH,
     COMMAND_INTO(struct show, json)},
    {"require-leader", 0, "", "fail if a node knows of no leader", COMMAND_SWITCH,
     COMMAND_INTO(struct show, require_leader)},
    {"require-ready", 0, "", "fail if a node is not ready, as /ready does", COMMAND_SWITCH,
     COMMAND_INTO(struct show, require_ready)}};

static int status(int argc, char **argv)
{
    static uint8_t bytes[ANSWER_BYTES];
    const struct command command = {
        .name = "octoctl status",
        .usage = "octoctl status [--json] [--require-leader] [--require-ready] DIR...",
        .about = "Shows the state of the nodes that run on these directories.\n",
        .flags = show_flags,
        .flag_count = 3,
        .words_max = DIRECTORIES_MAX,
    };
    const char *directories[DIRECTORIES_MAX];
    struct command_given given = {.words = directories};
    struct show show = {.json = false};
    int result = EXIT_DONE;

    if (!directories_parse(&command, argc, argv, &show, &given, &result))
        return result;
    if (!show.json)
        status_heading(stdout);
    for (uint32_t i = 0; i < given.word_count; i++) {
        struct octo_buffer answer = {.bytes = bytes, .capacity = sizeof bytes};
        char why[OCTO_SHIM_WHY_BYTES];
        if (octo_shim_ask(directories[i], "status", ANSWER_MS, &answer, why, sizeof why) !=
            OCTO_ERR_OK) {
            command_complain(&command, "%s", why);
            result = EXIT_FAILED;
            continue;
        }
        if (show.require_leader && !status_has_leader((const char *)bytes)) {
            command_complain(&command, "%s: the node knows of no leader", directories[i]);
            result = EXIT_FAILED;
        }
        if (show.require_ready && !status_is_ready((const char *)bytes, why, sizeof why)) {
            command_complain(&command, "%s: %s", directories[i], why);
            result = EXIT_FAILED;
        }
        if (show.json) {
            puts((const char *)bytes);
        } else if (!status_row(stdout, (const char *)bytes)) {
            command_complain(&command, "%s: the node's answer is invalid", directories[i]);
            result = EXIT_FAILED;
        }
    }
    return result;
}

/* ---- stop ------------------------------------------------------------------------------------ */

/* Waits until the node's pid file is gone. */
static bool ended(const char *directory)
{
    const struct timespec pause = {.tv_nsec = (long)STOP_LOOK_NS};
    char path[SETTINGS_PATH_BYTES];
    char control[SETTINGS_PATH_BYTES]; /* A node on a full disk has no pid file. */

    (void)snprintf(path, sizeof path, "%s/%s", directory, OCTO_SHIM_PID_FILE);
    (void)snprintf(control, sizeof control, "%s/%s", directory, OCTO_SHIM_SOCKET);
    for (uint64_t waited = 0; waited < STOP_WAIT_NS; waited += STOP_LOOK_NS) {
        if (access(path, F_OK) != 0 && access(control, F_OK) != 0)
            return true;
        (void)nanosleep(&pause, NULL);
    }
    return false;
}

static int stop(int argc, char **argv)
{
    static uint8_t bytes[ANSWER_BYTES];
    const struct command command = {
        .name = "octoctl stop",
        .usage = "octoctl stop DIR...",
        .about = "Shuts down the nodes that run on these directories, and waits for them to exit.\n"
                 "They first answer the requests that they can, and close their logs.\n",
        .words_max = DIRECTORIES_MAX,
    };
    const char *directories[DIRECTORIES_MAX];
    struct command_given given = {.words = directories};
    bool asked[DIRECTORIES_MAX] = {false};
    int result = EXIT_DONE;

    if (!directories_parse(&command, argc, argv, NULL, &given, &result))
        return result;
    for (uint32_t i = 0; i < given.word_count; i++) {
        struct octo_buffer answer = {.bytes = bytes, .capacity = sizeof bytes};
        char why[OCTO_SHIM_WHY_BYTES];
        asked[i] = octo_shim_ask(directories[i], "stop", ANSWER_MS, &answer, why, sizeof why) ==
                   OCTO_ERR_OK;
        if (!asked[i]) {
            command_complain(&command, "%s", why);
            result = EXIT_FAILED;
        }
    }
    for (uint32_t i = 0; i < given.word_count; i++) {
        if (asked[i] && !ended(directories[i])) {
            command_complain(&command, "%s: the node has not ended after 30 s", directories[i]);
            result = EXIT_FAILED;
        }
    }
    return result;
}

/* ---- wal ------------------------------------------------------------------------------------- */

static int wal(int argc, char **argv)
{
    return wal_tool_run("octoctl wal", argc, argv);
}

/* ---- All of them ----------------------------------------------------------------------------- */

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        int (*run)(int argc, char **argv);
    } commands[] = {{"keygen", keygen},
                    {"init", init},
                    {"status", status},
                    {"can-stop", octoctl_can_stop},
                    {"stop", stop},
                    {"transfer", octoctl_transfer},
                    {"campaign", octoctl_campaign},
                    {"upgrade", octoctl_upgrade},
                    {"members", octoctl_members},
                    {"snapshot", octoctl_snapshot},
                    {"backup", octoctl_backup},
                    {"restore", octoctl_restore},
                    {"recover", octoctl_recover},
                    {"wal", wal}};
    char quoted[80];

    if (argc < 2) {
        fputs(usage, stderr);
        return EXIT_USAGE;
    }
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        if (strcmp(argv[1], commands[i].name) == 0)
            return commands[i].run(argc - 1, argv + 1);
    }
    if (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0) {
        fputs(usage, stdout);
        return EXIT_DONE;
    }
    if (strcmp(argv[1], "--version") == 0) {
        printf("octoctl %s\n", OCTO_VERSION);
        return EXIT_DONE;
    }
    fprintf(stderr, "octoctl: there is no command '%s'; see octoctl --help\n",
            command_quote(argv[1], quoted, sizeof quoted));
    return EXIT_USAGE;
}
