#include "shim/contacts.h"
#include "shim/system/clock.h"
#include "shim/host/host.h"
#include "shim/system/log.h"
#include "shim/transport/transport.h"

#include <stdio.h>

#define FRAME_EXTRA 64u
#define OPEN_PAUSE  (5 * OCTO_SECOND)

/* In the lane of requests, beside the gateways' frames: this byte, then members as in an entry. */
#define FRAME_INTRODUCTION 3

/* ---- What the others say --------------------------------------------------------------------- */

static void on_message(void *context, octo_time_ns now, const uint8_t *bytes, uint32_t size)
{
    struct octo_event event = {.kind = OCTO_EVENT_MESSAGE,
                               .message = {.bytes = bytes, .size = size}};

    (void)now;
    octo_host_step(context, &event);
}

static void on_request(void *context, octo_time_ns now, octo_node_id from, const uint8_t *bytes,
                       uint32_t size)
{
    struct octo_host *host = context;
    struct octo_members members;

    if (size == 0 || bytes[0] != FRAME_INTRODUCTION ||
        octo_members_decode(bytes + 1, size - 1, &members) != OCTO_ERR_OK) {
        octo_gateway_received(host->gateway, now, from, bytes, size);
        return;
    }
    octo_roster_introduce(&host->contacts.roster, &members);
    host->contacts.changed = true;
}

static void on_up(void *context, octo_time_ns now, octo_node_id node, bool up)
{
    struct octo_host *host = context;

    if (up)
        host->contacts.untold |= octo_members_bit(octo_slot(node));
    else
        octo_gateway_lost(host->gateway, now, node);
}

/* ---- Start ----------------------------------------------------------------------------------- */

static void present_publish(struct octo_contacts *contacts)
{
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++)
        contacts->present[slot - 1] = octo_roster_at(&contacts->roster, slot);
}

void octo_contacts_init(struct octo_host *host)
{
    octo_roster_init(&host->contacts.roster, &host->options);
    present_publish(&host->contacts);
}

bool octo_contacts_open(struct octo_host *host, char *why, size_t why_bytes)
{
    struct octo_roster *roster = &host->contacts.roster;
    const struct octo_peers_host callbacks = {.context = host,
                                              .message = on_message,
                                              .request = on_request,
                                              .up = on_up,
                                              .roster = roster,
                                              .lanes = octo_tenants_lanes(host),
                                              .lane_message = octo_tenants_message,
                                              .lane_up = octo_tenants_up};
    const struct octo_config *config = &host->core.config;
    const uint32_t frame =
        FRAME_EXTRA + (uint32_t)octo_max_u64(config->command_bytes_max, config->result_bytes_max);
    uint8_t secret[OCTO_TRANSPORT_KEY_BYTES];
    char path[4096];
    char error[OCTO_KEY_ERROR_BYTES];

    if (host->peers != NULL)
        return true;
    (void)snprintf(path, sizeof path, "%s/key", host->options.directory);
    const char *key_file = host->options.key_file != NULL ? host->options.key_file : path;
    if (!octo_key_read(OCTO_KEY_PRIVATE, key_file, secret, error)) {
        (void)snprintf(why, why_bytes, "%s", error);
        return false;
    }
    if (host->options.node_count == 1) /* such settings have no public key */
        octo_key_public(secret, roster->nodes[octo_slot(host->options.node_id) - 1].public_key);
    host->peers = octo_peers_open(&host->loop, &host->options, secret,
                                  (uint32_t)octo_max_u64(frame, config->message_bytes_max),
                                  &callbacks, why, why_bytes);
    explicit_bzero(secret, sizeof secret);
    return host->peers != NULL;
}

/* ---- Changes --------------------------------------------------------------------------------- */

bool octo_contacts_has(const struct octo_host *host, octo_node_id id)
{
    return id != 0 && host->contacts.present[octo_slot(id) - 1] == id;
}

static void log_follow(struct octo_host *host)
{
    struct octo_contacts *contacts = &host->contacts;
    struct octo_members members;

    octo_node_members(host->core.node, &members);
    octo_roster_log(&contacts->roster, &members);
    contacts->logged = false;
    contacts->changed = true;
    contacts->untold = contacts->roster.present;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id id = members.items[slot - 1].id;
        if (id > octo_roster_at(&contacts->roster, slot) && id > contacts->roster.gone[slot - 1] &&
            slot != octo_slot(host->options.node_id))
            octo_log(
                OCTO_SHIM_WARNING, "node-unknown",
                "node=%u do=\"If it is still a member, name it under 'nodes' in the settings.\"",
                id);
    }
}

/* A leader that has removed itself is heard until it has handed over. */
static void removals_follow(struct octo_host *host)
{
    struct octo_contacts *contacts = &host->contacts;

    for (uint32_t slot = 1; contacts->roster.present >> slot != 0; slot++) {
        const octo_node_id id = octo_roster_at(&contacts->roster, slot);
        if (id == 0 || id == host->options.node_id || id == host->core.view.leader ||
            !octo_node_removed(host->core.node, id))
            continue;
        octo_roster_remove(&contacts->roster, id);
        contacts->changed = true;
    }
}

static void introduce(struct octo_host *host)
{
    uint8_t frame[1 + OCTO_MEMBERS_BYTES_MAX] = {FRAME_INTRODUCTION};
    struct octo_members members;

    octo_node_members(host->core.node, &members);
    const uint32_t size = 1 + octo_members_encode(&members, frame + 1);
    const uint32_t untold = members.index == 0 ? 0 : host->contacts.untold;
    host->contacts.untold = 0;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id id = octo_roster_at(&host->contacts.roster, slot);
        if ((untold & octo_members_bit(slot)) != 0 && octo_peers_up(host->peers, id) &&
            octo_peers_try(host->peers, id, OCTO_LANE_REQUEST, frame, size) == OCTO_ERR_FULL)
            host->contacts.untold |= octo_members_bit(slot);
    }
}

/* The settings name this node alone, and its log says that others have joined. */
static void open_late(struct octo_host *host)
{
    char why[OCTO_SHIM_WHY_BYTES];
    char quoted[OCTO_LOG_QUOTE_BYTES];

    if (octo_clock() < host->contacts.open_at || octo_contacts_open(host, why, sizeof why))
        return;
    host->contacts.open_at = octo_clock() + OPEN_PAUSE;
    octo_log(OCTO_SHIM_ERROR, "nodes-not-reached", "why=%s",
             octo_log_quote(why, strlen(why), quoted));
}

void octo_contacts_follow(struct octo_host *host)
{
    struct octo_contacts *contacts = &host->contacts;

    if (host->core.node == NULL || host->stopping)
        return;
    if (contacts->logged)
        log_follow(host);
    removals_follow(host);
    if (contacts->changed) {
        contacts->changed = false;
        present_publish(contacts);
        if (host->peers != NULL)
            octo_peers_renew(host->peers);
        if (host->clients != NULL)
            octo_host_facts(host);
    }
    if (host->peers == NULL && octo_members_count(contacts->roster.present) > 1)
        open_late(host);
    if (host->peers != NULL && contacts->untold != 0)
        introduce(host);
}
