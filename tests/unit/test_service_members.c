/* A program's own cluster takes in a node, hands over to it, and lets the first one go. */
#include "service_rig.h"
#include "shim/shim.h"

#define PATIENCE 3000u /* attempts, 10 ms apart */

#define SOON(condition)                                             \
    for (uint32_t attempt = 0; !(condition); attempt++) {           \
        cr_assert_lt(attempt, PATIENCE, "%s: %s", #condition, why); \
        usleep(10000);                                              \
    }

static struct octo_service_metrics of(struct octo_service *service)
{
    struct octo_service_metrics metrics;

    octo_service_metrics(service, &metrics);
    return metrics;
}

struct newcomer {
    char directory[128], key_file[128], address[32];
    struct octo_shim_node both[2]; /* the first node, and this one */
};

static void newcomer_make(struct newcomer *newcomer, const struct nodes *nodes)
{
    snprintf(newcomer->directory, sizeof newcomer->directory, "%s/new", nodes->home);
    snprintf(newcomer->key_file, sizeof newcomer->key_file, "%s/new.key", nodes->home);
    snprintf(newcomer->address, sizeof newcomer->address, "127.0.0.1:%u", free_ports(1));
    newcomer->both[0] = nodes->options[0].nodes[0];
    newcomer->both[1] = (struct octo_shim_node){.address = newcomer->address};
    cr_assert_eq(octo_shim_key(newcomer->key_file, newcomer->both[1].public_key, why, sizeof why),
                 OCTO_ERR_OK);
}

static struct octo_service *newcomer_start(const struct newcomer *newcomer,
                                           const struct nodes *nodes,
                                           const struct octo_service_options *service)
{
    struct octo_shim_options options = nodes->options[0];

    options.directory = newcomer->directory;
    options.key_file = newcomer->key_file;
    options.node_id = newcomer->both[1].id;
    options.node_count = 2;
    options.nodes = newcomer->both;
    options.joins = true;
    cr_assert_eq(octo_shim_format(&options, why, sizeof why), OCTO_ERR_OK, "%s", why);
    return started(&options, service);
}

Test(service_members, a_node_takes_the_place_of_another)
{
    static struct nodes nodes;
    struct newcomer newcomer;

    nodes_make(&nodes, 1);
    const char *first = nodes.options[0].directory;
    struct octo_service *one = started(&nodes.options[0], NULL);
    newcomer_make(&newcomer, &nodes);
    struct octo_shim_node *node = &newcomer.both[1];
    const struct octo_shim_node keyless = {.address = node->address};
    cr_assert_eq(octo_shim_add(first, &keyless, &node->id, why, sizeof why), OCTO_ERR_RANGE);
    SOON(octo_shim_add(first, node, &node->id, why, sizeof why) == OCTO_ERR_OK)
    cr_assert_eq(node->id, 2);
    SOON(of(one).learners == 1u << 2)
    cr_assert_eq(octo_shim_change(first, OCTO_MEMBERS_PROMOTE, 2, why, sizeof why),
                 OCTO_ERR_BEHIND);
    cr_assert_not_null(strstr(why, "node 2 lagged behind or did not respond"), "%s", why);
    cr_assert_eq(octo_shim_change(first, OCTO_MEMBERS_REMOVE, 1, why, sizeof why),
                 OCTO_ERR_LAST_VOTER);
    cr_assert_eq(octo_shim_change(first, OCTO_MEMBERS_SET, 1, why, sizeof why), OCTO_ERR_RANGE);

    struct octo_service *two = newcomer_start(&newcomer, &nodes, NULL);
    SOON(octo_shim_change(first, OCTO_MEMBERS_PROMOTE, 2, why, sizeof why) == OCTO_ERR_OK)
    SOON(of(one).match[1] > 0 && of(two).voters == (1u << 1 | 1u << 2))
    cr_assert_eq(octo_shim_change(first, OCTO_MEMBERS_REMOVE, 1, why, sizeof why), OCTO_ERR_OK,
                 "%s", why);
    SOON(of(two).role == OCTO_ROLE_LEADER && of(two).nodes_connected == 0)
    cr_assert_eq(of(one).elections[OCTO_CAUSE_NO_LEADER], 1);
    cr_assert_eq(of(two).elections[OCTO_CAUSE_TRANSFER], 1);
    octo_service_free(one);
    octo_service_free(two);
    nodes_drop(&nodes);
}

/* Either node may lead, so each is asked to hand over to the other. */
static bool handed_over(const struct nodes *nodes)
{
    for (octo_node_id from = 1; from <= 2; from++) {
        const char *directory = nodes->options[from - 1].directory;
        octo_node_id leader;
        if (octo_shim_transfer(directory, 3 - from, &leader, why, sizeof why) == OCTO_ERR_OK) {
            cr_assert_eq(leader, 3 - from);
            return true;
        }
    }
    return false;
}

Test(service_members, the_leader_transfers_its_leadership)
{
    static struct nodes nodes;

    nodes_make(&nodes, 2);
    struct octo_service *one = started(&nodes.options[0], NULL);
    struct octo_service *two = started(&nodes.options[1], NULL);
    SOON(handed_over(&nodes))
    SOON(of(one).elections[OCTO_CAUSE_TRANSFER] + of(two).elections[OCTO_CAUSE_TRANSFER] > 0)
    octo_service_free(one);
    octo_service_free(two);
    nodes_drop(&nodes);
}

Test(service_members, a_change_that_needs_a_stopped_node_has_to_be_forced)
{
    static struct nodes nodes;
    struct newcomer newcomer;

    nodes_make(&nodes, 1);
    const char *first = nodes.options[0].directory;
    struct octo_service *one = started(&nodes.options[0], NULL);
    newcomer_make(&newcomer, &nodes);
    struct octo_shim_node *node = &newcomer.both[1];
    SOON(octo_shim_add(first, node, &node->id, why, sizeof why) == OCTO_ERR_OK)
    cr_assert_eq(
        octo_shim_change_with(first, OCTO_MEMBERS_PROMOTE, 2, OCTO_SHIM_FORCE, why, sizeof why),
        OCTO_ERR_TIMED_OUT, "the leader has lost its majority: %s", why);
    struct octo_service *two = newcomer_start(&newcomer, &nodes, NULL);
    SOON(of(two).voters == (1u << 1 | 1u << 2) && of(two).leader != 0)
    octo_service_free(one);
    octo_service_free(two);
    nodes_drop(&nodes);
}

static bool asker_tell(void *context, const struct octo_rpc_event *asked,
                       struct octo_buffer *answer)
{
    (void)context;
    octo_put_u32(answer->bytes, asked->node);
    answer->size = 4;
    return true;
}

static void offered(void *context, octo_shipment shipment, const struct octo_ship_offer *offer)
{
    (void)shipment;
    *(_Atomic octo_node_id *)context = offer->node;
}

static void shipped(void *context, octo_shipment shipment, enum octo_ship_end end,
                    const uint8_t *digest)
{
    (void)context, (void)shipment, (void)end, (void)digest;
}

/* Fourteen learners come and go; node 16 would have the slot of node 1. */
Test(service_members, node_17_is_asked_and_shipped_to_by_that_number)
{
    static struct nodes nodes;
    static _Atomic octo_node_id offering;
    const struct octo_rpc_served handler = {1, asker_tell, NULL};
    const struct octo_rpc_options rpc = {.handlers = &handler, .handler_count = 1};
    const struct octo_ships_options ships = {.context = (void *)&offering, .offered = offered};
    const struct octo_service_options lane_handlers = {.rpc = &rpc, .ships = &ships};
    struct newcomer newcomer;
    uint8_t bytes[4] = {0};
    struct octo_buffer answer = {.bytes = bytes, .capacity = sizeof bytes};
    octo_shipment shipment;

    nodes_make(&nodes, 1);
    const char *first = nodes.options[0].directory;
    struct octo_service *one = started(&nodes.options[0], &lane_handlers);
    newcomer_make(&newcomer, &nodes);
    struct octo_shim_node *node = &newcomer.both[1];
    for (;;) {
        SOON(octo_shim_add(first, node, &node->id, why, sizeof why) == OCTO_ERR_OK)
        if (node->id > OCTO_NODES_MAX)
            break;
        SOON(octo_shim_change(first, OCTO_MEMBERS_REMOVE, node->id, why, sizeof why) == OCTO_ERR_OK)
    }
    cr_assert_eq(node->id, 17);
    struct octo_service *two = newcomer_start(&newcomer, &nodes, &lane_handlers);
    SOON(octo_service_reaches(one, 17) && octo_service_reaches(two, 1))
    cr_assert(!octo_service_reaches(one, 2));
    cr_assert_eq(octo_service_call_node(one, 17, 1, NULL, 0, 10000, &answer), OCTO_RPC_ANSWERED);
    cr_assert_eq(octo_service_call_node(two, 1, 1, NULL, 0, 10000, &answer), OCTO_RPC_ANSWERED);
    cr_assert_eq(octo_get_u32(bytes), 17);
    struct octo_ship_source source = {.to = 2, .name = "cargo", .bytes = bytes, .size = 4};
    cr_assert_eq(octo_service_ship(one, &source, shipped, NULL, &shipment), OCTO_ERR_RANGE);
    source.to = 17;
    cr_assert_eq(octo_service_ship(one, &source, shipped, NULL, &shipment), OCTO_ERR_OK);
    SOON(offering == 1)
    source.to = 1;
    cr_assert_eq(octo_service_ship(two, &source, shipped, NULL, &shipment), OCTO_ERR_OK);
    SOON(offering == 17 && of(one).members[1] == 17)
    octo_service_free(one);
    octo_service_free(two);
    nodes_drop(&nodes);
}
