/* octoctl members. */
#include "shim/transport/transport.h"
#include "tools/octoctl/commands.h"
#include "tools/octod/settings.h"

#include <jansson.h>
#include <string.h>

#define ANSWER_BYTES (64u * 1024u)
#define STATUS_MS    2000u

static json_t *status_ask(const struct command *command, const char *directory)
{
    static uint8_t bytes[ANSWER_BYTES];
    struct octo_buffer answer = {.bytes = bytes, .capacity = sizeof bytes};
    char why[OCTO_SHIM_WHY_BYTES];

    if (octo_shim_ask(directory, "status", STATUS_MS, &answer, why, sizeof why) != OCTO_ERR_OK) {
        command_complain(command, "%s", why);
        return NULL;
    }
    json_t *object = json_loads((const char *)bytes, JSON_REJECT_DUPLICATES, NULL);
    if (object == NULL)
        command_complain(command, "%s: the node's answer is invalid", directory);
    return object;
}

static const char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text != NULL ? text : "-";
}

static int show(const struct command *command, const char *directory)
{
    json_t *status = status_ask(command, directory);
    const json_t *nodes = json_object_get(status, "nodes");

    if (status == NULL)
        return EXIT_FAILED;
    printf("%4s  %-8s %12s  %s\n", "node", "member", "has", "address");
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        const json_t *match = json_object_get(node, "match");
        const json_int_t id = json_integer_value(json_object_get(node, "id"));
        if (id == json_integer_value(json_object_get(status, "node")))
            match = json_object_get(status, "durable");
        printf("%4d  %-8s ", (int)id, text_of(node, "member"));
        if (match != NULL)
            printf("%12lld", (long long)json_integer_value(match));
        else
            printf("%12s", "-");
        printf("  %s\n", text_of(node, "address"));
    }
    json_decref(status);
    return EXIT_DONE;
}

/* `words` are the directory, "add", the address, the key file, and the client address or NULL. */
static int add(const struct command *command, const char *const *words)
{
    struct octo_shim_node node = {.address = words[2], .client_address = words[4]};
    char why[OCTO_SHIM_WHY_BYTES];
    const enum octo_err err =
        octo_key_read(OCTO_KEY_PUBLIC, words[3], node.public_key, why)
            ? octo_shim_add_with(words[0], &node, OCTO_SHIM_FORWARD, &node.id, why, sizeof why)
            : OCTO_ERR_RANGE;

    if (err != OCTO_ERR_OK) {
        command_complain(command, "%s", why);
        return err == OCTO_ERR_RANGE ? EXIT_USAGE : EXIT_FAILED;
    }
    printf("%s: node %u is a learner: run octoctl init --joins on its computer, and start it\n",
           words[0], node.id);
    return EXIT_DONE;
}

struct switches {
    bool force, local;
};

/* `words` are the directory, "move", the node, the address, and the client address or NULL. */
static int move(const struct command *command, const char *const *words, octo_node_id id,
                struct switches given)
{
    const struct octo_shim_node node = {.id = id, .address = words[3], .client_address = words[4]};
    char why[OCTO_SHIM_WHY_BYTES];
    const uint32_t how =
        given.local ? OCTO_SHIM_LOCAL : OCTO_SHIM_FORWARD | (given.force ? OCTO_SHIM_FORCE : 0);
    const enum octo_err err = octo_shim_move(words[0], &node, how, why, sizeof why);

    if (err != OCTO_ERR_OK) {
        command_complain(command, "%s%s", why,
                         err == OCTO_ERR_NOT_LEADER
                             ? ". If wrong addresses prevent an election, first add --local on "
                               "each of the other members"
                             : "");
        return err == OCTO_ERR_RANGE ? EXIT_USAGE : EXIT_FAILED;
    }
    if (given.local)
        printf("%s: this node dials node %u at %s until it stops: once there is a leader, repeat "
               "the command without --local\n",
               words[0], id, node.address);
    else
        printf("%s: node %u is at %s: start it with that address in its own settings\n", words[0],
               id, node.address);
    return EXIT_DONE;
}

static int change(const struct command *command, const char *directory,
                  enum octo_members_change_kind kind, octo_node_id node, bool force)
{
    char why[OCTO_SHIM_WHY_BYTES];

    if (octo_shim_change_with(directory, kind, node,
                              OCTO_SHIM_FORWARD | (force ? OCTO_SHIM_FORCE : 0), why,
                              sizeof why) != OCTO_ERR_OK) {
        command_complain(command, "%s", why);
        return EXIT_FAILED;
    }
    if (why[0] != '\0')
        command_complain(command, "warning: %s", why);
    printf("%s: done\n", directory);
    return EXIT_DONE;
}

static const struct command_flag flags[] = {
    {.name = "force",
     .value = "",
     .help = "make the change even if the cluster may stop serving",
     .kind = COMMAND_SWITCH,
     COMMAND_INTO(struct switches, force)},
    {.name = "local",
     .value = "",
     .help = "with move: change only this node, until it stops; needs no leader",
     .kind = COMMAND_SWITCH,
     COMMAND_INTO(struct switches, local)},
};

int octoctl_members(int argc, char **argv)
{
    static const struct {
        const char *verb;
        enum octo_members_change_kind kind;
    } changes[] = {{"promote", OCTO_MEMBERS_PROMOTE},
                   {"demote", OCTO_MEMBERS_DEMOTE},
                   {"remove", OCTO_MEMBERS_REMOVE}};
    const struct command command = {
        .name = "octoctl members",
        .usage = "octoctl members DIR [add ADDRESS KEY [CLIENTS]|promote N|demote N|remove N]\n"
                 "       octoctl members DIR move N ADDRESS [CLIENTS|--local]",
        .about =
            "Lists the members of a running cluster, or changes them. Any node accepts a change.\n"
            "  add      adds a learner, which gets all data but does not vote. It listens for\n"
            "           nodes at ADDRESS and for clients at CLIENTS. KEY is its public key file.\n"
            "  promote  makes a learner a voter, once it has caught up\n"
            "  demote   makes a voter a learner\n"
            "  remove   removes a member permanently; its ID is never reused\n"
            "  move     changes a member's addresses; the other members need no restart\n"
            "The command returns when the change is done. A change is refused if the resulting\n"
            "voters would lack a responsive, connected majority, or a node that may lead.\n",
        .flags = flags,
        .flag_count = sizeof flags / sizeof *flags,
        .words_max = 5,
    };
    const char *words[5] = {NULL};
    struct command_given given = {.words = words};
    uint64_t node;
    struct switches switches = {.force = false};
    int result = EXIT_DONE;

    if (!directories_parse(&command, argc, argv, &switches, &given, &result))
        return result;
    if (switches.local && (given.word_count < 2 || strcmp(words[1], "move") != 0)) {
        command_complain(&command, "--local is only for 'move'");
        return EXIT_USAGE;
    }
    if (given.word_count == 1)
        return show(&command, words[0]);
    if (given.word_count >= 4 && strcmp(words[1], "add") == 0)
        return add(&command, words);
    if (given.word_count >= 4 && strcmp(words[1], "move") == 0 &&
        command_number(words[2], 1, OCTO_NODE_ID_MAX, &node))
        return move(&command, words, (octo_node_id)node, switches);
    for (uint32_t i = 0; given.word_count == 3 && i < sizeof changes / sizeof *changes; i++) {
        if (strcmp(words[1], changes[i].verb) == 0 &&
            command_number(words[2], 1, OCTO_NODE_ID_MAX, &node))
            return change(&command, words[0], changes[i].kind, (octo_node_id)node, switches.force);
    }
    command_complain(&command,
                     "needs 'add', an address and a key's file, or 'promote', 'demote' "
                     "or 'remove' and a node, or 'move', a node and an address; see --help");
    return EXIT_USAGE;
}
