/* What the operator does at a bad moment or in a bad form. These commands go beside the procedure,
 * and nothing waits for their answers. If a server accepts one after all, the result is at worst an
 * absent member or another leader, so the cluster stays within the fault budget. */
#include "sim/octo/server/operator/state.h"
#include "sim/world/network.h"

#define MISTAKE_PPM  300000u /* This is the rate for each window and each command. */
#define FLOOD_COUNT  10u     /* This is more than a server accepts at once. */
#define PATIENCE_MAX 6u

/* The order is that of the words of `how=` in a plan. */
enum mistake {
    MISTAKE_HANG_UP,   /* Close the connection before the answer. */
    MISTAKE_ADD,       /* Add another member at the same time, or at a follower. */
    MISTAKE_DUPLICATE, /* Add a node with the key or the address of a member. */
    MISTAKE_MEMBER,    /* Name a node that is no member, or promote an absent one. */
    MISTAKE_TRANSFER,  /* Transfer leadership to any node, or campaign at any node. */
    MISTAKE_MALFORMED,
    MISTAKE_FLOOD,
    MISTAKE_COUNT,
};

enum {
    CHOICE_MISTAKE,
    CHOICE_AT_LEADER,
    CHOICE_MACHINE,
    CHOICE_OTHER,
    CHOICE_FORM,
    CHOICE_TIME,
    CHOICE_FORWARD
};

static const char *malformed_line(uint64_t bits)
{
    static const char *const lines[] = {
        "",
        "statuses",
        "stop now",
        "snapshot 1",
        "campaign 1",
        "transfer 1x",
        "transfer one",
        "promote",
        "promote 1 2",
        "demote 1x",
        "remove",
        "remove 1 2",
        "remove 4294967297",
        "add",
        "add @",
        "add @ nowhere",
        "add @ nowhere:0",
        "add @ nowhere:7101 \"elsewhere\"",
        "add key nowhere:7101",
        ("add @ a-host-whose-name-is-longer-than-the-space-for-it.example:7101 "
         "a-host-whose-name-is-longer-than-the-space-for-it.example:7001"),
        ("status                                                                                  "
         "                                                                                        "
         "                                                                                       "
         "."),
    };

    return lines[octo_range(bits, sizeof lines / sizeof *lines)];
}

static void hang_up_plan(struct command *command, uint64_t bits)
{
    command->patience = 1 + (uint32_t)octo_range(operator_bits(bits, CHOICE_TIME), PATIENCE_MAX);
    command->ending = operator_bits(bits, CHOICE_FORM) % 2 == 0 ? SOCKET_CLOSE : SOCKET_RESET;
}

/* Returns a command for the machine `at`; `other` is a member. */
static struct command mistake_command(struct octo_world *world, enum mistake mistake,
                                      octo_node_id at, octo_node_id other, uint64_t bits)
{
    const uint64_t form = operator_bits(bits, CHOICE_FORM);
    struct command command = {.verb = VERB_SNAPSHOT, .machine = at};

    if (mistake == MISTAKE_ADD || mistake == MISTAKE_DUPLICATE) {
        command.verb = VERB_ADD;
        command.newcomer = newcomer_absent(world);
    }
    /* A leader that has yet to reload cannot know that a new key is a member's. */
    if (mistake == MISTAKE_DUPLICATE && form % 2 == 0 && !operator_of(world)->reloads) {
        command.newcomer.key_of = newcomer_of(world, other).key_of;
    } else if (mistake == MISTAKE_DUPLICATE) {
        command.newcomer.address_of = newcomer_of(world, other).address_of;
    } else if (mistake == MISTAKE_MEMBER && form % 2 == 0 && member_absent(world) != 0) {
        command.verb = VERB_PROMOTE;
        command.id = member_absent(world);
    } else if (mistake == MISTAKE_MEMBER) {
        /* This ID has the slot of a member, but will not be assigned. */
        command.verb = (enum verb)(VERB_PROMOTE + octo_range(form, 3));
        command.id = replicas_of(world)->ids[other] + 1000 * OCTO_NODES_MAX;
    } else if (mistake == MISTAKE_TRANSFER) {
        command.verb = form % 4 == 0 ? VERB_CAMPAIGN : VERB_TRANSFER;
        command.id = form % 4 <= 1 ? 0 : replicas_of(world)->ids[other];
    } else if (mistake == MISTAKE_MALFORMED) {
        command.verb = VERB_MALFORMED;
        command.text = malformed_line(form);
        command.newcomer = newcomer_absent(world);
    } else if (mistake == MISTAKE_HANG_UP) {
        hang_up_plan(&command, bits);
    }
    return command;
}

/* A leader that has just been cut off still appends a change, which is truncated later. */
static bool leader_cut_off(const struct octo_world *world)
{
    const octo_node_id leader = replicas_leader(world);
    const uint32_t voters = machines_voters(world);
    uint32_t cut = 0;

    for (octo_node_id other = 1; leader != 0 && other <= world->options.node_count; other++)
        cut += (voters >> other & 1) != 0 && network_is_cut(world, leader, other);
    return 2 * cut >= octo_members_count(voters);
}

void mistake_decide(struct octo_world *world, uint64_t window, uint64_t number,
                    struct command *command)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_OPERATOR, .detail = DECIDE_MISTAKE, .identity = {window, number}};
    const uint32_t members = machines_members(world);
    uint64_t bits;

    if (!world->swarm.on[OCTO_FAULT_OPERATOR_MISTAKE] || !operator_on_duty(world))
        return;
    const bool cut_off = command == NULL && leader_cut_off(world);
    if (!world_chance(world, &key, cut_off ? 3 * MISTAKE_PPM : MISTAKE_PPM, false, &bits))
        return;
    /* Half of the mistakes with a command of the procedure are hang-ups. */
    uint64_t drawn = octo_range(operator_bits(bits, CHOICE_MISTAKE),
                                command == NULL ? MISTAKE_COUNT : 2 * MISTAKE_COUNT - 2);
    if (cut_off || drawn >= MISTAKE_COUNT)
        drawn = cut_off ? MISTAKE_ADD : MISTAKE_HANG_UP;
    const enum mistake mistake = (enum mistake)world_value(world, VALUE_HOW, drawn);
    const octo_node_id leader = replicas_leader(world);
    octo_node_id at = machines_pick(members, operator_bits(bits, CHOICE_MACHINE));
    if (operator_bits(bits, CHOICE_AT_LEADER) % 4 != 0 && leader != 0)
        at = command != NULL ? command->machine : leader;
    record_fault(world, OCTO_FAULT_OPERATOR_MISTAKE, at, 0, mistake);
    if (mistake == MISTAKE_HANG_UP && command != NULL) {
        hang_up_plan(command, bits);
        return;
    }
    struct command made = mistake_command(
        world, mistake, at, machines_pick(members, operator_bits(bits, CHOICE_OTHER)), bits);
    if (made.verb != VERB_SNAPSHOT && made.verb != VERB_CAMPAIGN && !cut_off &&
        operator_bits(bits, CHOICE_FORWARD) % 3 == 0) {
        made.forward = true;
        made.machine = machines_pick(members, operator_bits(bits, CHOICE_MACHINE));
    }
    if (made.forward && made.verb == VERB_MALFORMED)
        made.text = "stop"; /* Only a command for the leader may be forwarded. */
    for (uint32_t i = 0; i < (mistake == MISTAKE_FLOOD ? FLOOD_COUNT : 1); i++)
        (void)request_send(world, &made);
}
