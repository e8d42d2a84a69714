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

Test(service_members, a_node_takes_the_place_of_another)
{
    static struct nodes nodes;
    char directory[128], key_file[128], address[32];

    nodes_make(&nodes, 1);
    const char *first = nodes.options[0].directory;
    struct octo_service *one = started(&nodes.options[0], NULL);
    snprintf(directory, sizeof directory, "%s/new", nodes.home);
    snprintf(key_file, sizeof key_file, "%s/new.key", nodes.home);
    snprintf(address, sizeof address, "127.0.0.1:%u", free_ports(1));
    struct octo_shim_node both[] = {nodes.options[0].nodes[0], {.address = address}};
    cr_assert_eq(octo_shim_add(first, &both[1], &both[1].id, why, sizeof why), OCTO_ERR_RANGE);
    cr_assert_eq(octo_shim_key(key_file, both[1].public_key, why, sizeof why), OCTO_ERR_OK);
    SOON(octo_shim_add(first, &both[1], &both[1].id, why, sizeof why) == OCTO_ERR_OK)
    cr_assert_eq(both[1].id, 2);
    SOON(of(one).learners == 1u << 2)
    cr_assert_eq(octo_shim_change(first, OCTO_MEMBERS_PROMOTE, 2, why, sizeof why),
                 OCTO_ERR_BEHIND);
    cr_assert_eq(octo_shim_change(first, OCTO_MEMBERS_REMOVE, 1, why, sizeof why),
                 OCTO_ERR_LAST_VOTER);
    cr_assert_eq(octo_shim_change(first, OCTO_MEMBERS_SET, 1, why, sizeof why), OCTO_ERR_RANGE);

    struct octo_shim_options options = nodes.options[0];
    options.directory = directory;
    options.key_file = key_file;
    options.node_id = options.node_count = 2;
    options.nodes = both;
    options.joins = true;
    cr_assert_eq(octo_shim_format(&options, why, sizeof why), OCTO_ERR_OK, "%s", why);
    struct octo_service *two = started(&options, NULL);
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
