/* octoctl transfer and campaign. */
#include "tools/octoctl/commands.h"
#include "tools/octod/settings.h"

static bool node_parse(const struct command *command, const char *word, octo_node_id *node)
{
    uint64_t number;
    char quoted[80];

    if (!command_number(word, 1, OCTO_NODE_ID_MAX, &number)) {
        command_complain(command, "'%s' is not a node ID from 1 to %u",
                         command_quote(word, quoted, sizeof quoted), OCTO_NODE_ID_MAX);
        return false;
    }
    *node = (octo_node_id)number;
    return true;
}

int octoctl_transfer(int argc, char **argv)
{
    const struct command command = {
        .name = "octoctl transfer",
        .usage = "octoctl transfer DIR [NODE]",
        .about =
            "Transfers leadership to NODE; any node can be asked for that. Without NODE, the node\n"
            "that runs on this directory hands over to the best candidate, if it leads. Clients\n"
            "see a short delay, and no request is lost. If no node takes over within an election\n"
            "timeout, the leader stays.\n",
        .words_max = 2,
    };
    const char *words[2];
    struct command_given given = {.words = words};
    char why[OCTO_SHIM_WHY_BYTES];
    octo_node_id to = 0;
    octo_node_id leader = 0;
    int result = EXIT_DONE;

    if (!directories_parse(&command, argc, argv, NULL, &given, &result))
        return result;
    if (given.word_count == 2 && !node_parse(&command, words[1], &to))
        return EXIT_USAGE;
    /* Without a target, the command only moves leadership away from this node. */
    const enum octo_err err = octo_shim_transfer_with(words[0], to, to != 0 ? OCTO_SHIM_FORWARD : 0,
                                                      &leader, why, sizeof why);
    const bool is_so = err == OCTO_ERR_OK ||
                       (leader != 0 && (to == 0 ? err == OCTO_ERR_NOT_LEADER : to == leader));
    if (is_so) {
        printf("%s: node %u leads\n", words[0], leader);
        return EXIT_DONE;
    }
    if (err == OCTO_ERR_NOT_LEADER && leader != 0)
        command_complain(&command, "%s: node %u leads: send the request to it", words[0], leader);
    else
        command_complain(&command, "%s", why);
    return EXIT_FAILED;
}

int octoctl_campaign(int argc, char **argv)
{
    const struct command command = {
        .name = "octoctl campaign",
        .usage = "octoctl campaign DIR",
        .about = "Makes this node start an election now, if it has not heard from a leader for an\n"
                 "election timeout. To replace a working leader, use 'octoctl transfer'.\n",
        .words_max = 1,
    };
    const char *directory;
    struct command_given given = {.words = &directory};
    char why[OCTO_SHIM_WHY_BYTES];
    octo_node_id leader = 0;
    int result = EXIT_DONE;

    if (!directories_parse(&command, argc, argv, NULL, &given, &result))
        return result;
    const enum octo_err err = octo_shim_campaign(directory, &leader, why, sizeof why);
    if (err == OCTO_ERR_OK) {
        printf("%s: the node %s\n", directory, leader == 0 ? "stands for election" : "leads");
        return EXIT_DONE;
    }
    if (err == OCTO_ERR_NOT_LEADER && leader != 0)
        command_complain(&command, "%s: node %u leads", directory, leader);
    else if (err == OCTO_ERR_NOT_LEADER)
        command_complain(&command, "%s: the next leader is being elected", directory);
    else
        command_complain(&command, "%s", why);
    return EXIT_FAILED;
}
