/* Which changes of the options a reload does not apply. */
#include "server/base/text.h"
#include "server/process/options.h"

#include <stdio.h>

static bool texts_differ(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a != b : strcmp(a, b) != 0;
}

static const struct octo_shim_node *node_of(const struct octo_shim_options *options,
                                            octo_node_id id)
{
    static const struct octo_shim_node none = {.id = 0};

    for (uint32_t i = 0; i < options->node_count; i++) {
        if (options->nodes[i].id == id)
            return &options->nodes[i];
    }
    return &none;
}

/* Returns true if `other` lacks an address of `options`, for clients or for peers. */
static bool lacks_address(const struct octo_shim_options *options,
                          const struct octo_shim_options *other, bool clients)
{
    for (uint32_t i = 0; i < options->node_count; i++) {
        const struct octo_shim_node *a = &options->nodes[i], *b = node_of(other, a->id);
        if (clients ? texts_differ(a->client_address, b->client_address)
                    : texts_differ(a->address, b->address))
            return true;
    }
    return false;
}

void octo_shim_ignored(const struct octo_shim_options *running,
                       const struct octo_shim_options *fresh, struct octo_buffer *names)
{
    const struct octo_shim_options a = octo_shim_filled(running), b = octo_shim_filled(fresh);
#define NUMBER(name, member)         \
    {                                \
        (name), a.member != b.member \
    }
#define TEXT(name, member)                       \
    {                                            \
        (name), texts_differ(a.member, b.member) \
    }
    const struct {
        const char *name;
        bool differs;
    } settings[] = {
        NUMBER("cluster-id", cluster_id),
        NUMBER("node-id", node_id),
        TEXT("directory", directory),
        {"nodes", lacks_address(&a, &b, false) || lacks_address(&b, &a, false)},
        {"clients", lacks_address(&a, &b, true) || lacks_address(&b, &a, true)},
        TEXT("client-listen", client_listen),
        {"node-listen", texts_differ(a.node_listen, b.node_listen) &&
                            (running->node_listen != NULL || fresh->node_listen != NULL)},
        NUMBER("transport", transport),
        TEXT("metrics-listen", metrics_listen),
        TEXT("key-file", key_file),
        {"own-key", memcmp(node_of(&a, a.node_id)->public_key, node_of(&b, a.node_id)->public_key,
                           OCTO_SHIM_KEY_BYTES) != 0},
        NUMBER("memory-bytes", memory_bytes),
        NUMBER("sessions-max", sessions_max),
        NUMBER("clients-max", clients_max),
        NUMBER("request-bytes-max", request_bytes_max),
        NUMBER("reply-bytes-max", reply_bytes_max),
        NUMBER("output-bytes-max", output_bytes_max),
        NUMBER("request-timeout", request_timeout_ms),
        NUMBER("session-timeout", session_timeout_ms),
        NUMBER("idle-timeout", idle_timeout_ms),
        NUMBER("election-timeout", election_timeout_ms),
        NUMBER("stop-timeout", stop_timeout_ms),
        NUMBER("priority", priority),
        NUMBER("never-leads", never_leads),
        NUMBER("lease-drift", lease_drift_ppm),
        NUMBER("follower-reads", follower_reads),
        NUMBER("defer-upgrade", defer_upgrade),
        NUMBER("digest-check", digest_check),
        NUMBER("trust-local-users", trust_local_users),
    };
#undef NUMBER
#undef TEXT

    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++) {
        if (settings[i].differs)
            octo_put(names, ",%s", settings[i].name);
    }
}

bool octo_shim_ignored_fields(const struct octo_shim_options *running,
                              const struct octo_shim_options *fresh, const char *running_sentinel,
                              const char *fresh_sentinel, char fields[OCTO_IGNORED_FIELDS_BYTES])
{
    char text[OCTO_IGNORED_BYTES] = "";
    struct octo_buffer names = {.bytes = (uint8_t *)text, .capacity = sizeof text - 1};

    octo_shim_ignored(running, fresh, &names);
    if (texts_differ(running_sentinel, fresh_sentinel))
        octo_put(&names, ",sentinel-listen");
    (void)snprintf(fields, OCTO_IGNORED_FIELDS_BYTES,
                   "settings=%s do=\"These need a restart. To change the address of a peer without "
                   "one, run octoctl members DIR move, with --local if there is no leader.\"",
                   text + 1);
    return names.size != 0;
}
