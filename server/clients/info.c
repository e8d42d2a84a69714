/* The facts that INFO and CLIENT report to Redis clients. */
#include "server/process/state.h"

void server_info_peers(struct octo_server *server)
{
    struct octo_resp_facts *facts = &server->redis.protocol.facts;
    struct octo_address address;

    facts->process_id = server->setup.process_id;
    facts->node = server->options.node_id;
    facts->memory_bytes_max = server->options.memory_bytes;
    facts->clients_max = server->setup.clients_max;
    if (octo_address_listen(server->options.client_listen, &address) == OCTO_ERR_OK)
        facts->port = address.port;
    facts->node_count = 0;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id id = octo_server_peer(server, slot);
        if (id == 0)
            continue;
        const char *client_address = server->membership.table.nodes[slot - 1].client_address;
        octo_assert(facts->node_count < OCTO_NODES_MAX);
        struct octo_resp_node *node =
            id == facts->node ? &facts->self : &facts->nodes[facts->node_count++];
        *node = (struct octo_resp_node){.id = id};
        if (client_address != NULL && octo_address_parse(client_address, &address) == OCTO_ERR_OK) {
            memcpy(node->host, address.host, sizeof node->host);
            node->port = address.port;
        }
    }
}

static void expiring_count(const struct octo_machine_context *context, const uint8_t *command,
                           uint32_t size, struct octo_buffer *result)
{
    (void)command;
    (void)size;
    octo_put_u32(result->bytes, octo_kv_expiring(context));
    result->size = 4;
}

static bool readable(const struct octo_server *server)
{
    return server_kernel_runs(server) && octo_node_readable(server->kernel.node);
}

void server_info_refresh(struct octo_server *server)
{
    struct octo_resp_facts *facts = &server->redis.protocol.facts;
    const struct octo_node_view *view = &server->kernel.view;

    if (server->redis.count == 0)
        return;
    facts->ready = failover_ready(server);
    facts->machine_version = readable(server) ? octo_node_machine_version(server->kernel.node) : 0;
    facts->now = server->now;
    facts->started = server->lifecycle.began;
    facts->leader = server_kernel_runs(server) ? view->leader : 0;
    facts->term = view->term;
    facts->committed = view->commit;
    facts->applied = view->applied;
}

void server_info_complete(void *context)
{
    static const struct octo_machine counter = {.query = expiring_count};
    struct octo_server *server = context;
    struct octo_resp_facts *facts = &server->redis.protocol.facts;
    struct octo_node_report report;
    uint8_t count[4] = {0};

    if (readable(server) && server->machine == &octo_machine_kv)
        octo_node_query(server->kernel.node, &counter, count, 0,
                        &(struct octo_buffer){.bytes = count, .capacity = sizeof count});
    facts->keys_expiring = octo_get_u32(count);
    server_kernel_report(server, &report);
    facts->keys = report.things;
    facts->memory_bytes = report.things_bytes;
    for (uint32_t i = 0; i < facts->node_count; i++) {
        struct octo_resp_node *node = &facts->nodes[i];
        octo_assert(node->id != 0);
        node->connected = server_peers_up(server, node->id);
        node->match = report.nodes[octo_slot(node->id) - 1].match;
    }
}
