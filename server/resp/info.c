/* INFO: the host's facts, in the words that Redis's tools look for. */
#include "server/resp/here.h"
#include "server/resp/reply.h"

#include <stdarg.h>
#include <stdio.h>

/* All sections with fifteen nodes of the longest names. */
#define PAGE_BYTES 16384u

#define HANDSHAKE_COMMANDS 8u

struct page {
    const struct octo_resp_server *server;
    bool master; /* The node reports itself as a master, even if it does not lead. */
    size_t size;
    char text[PAGE_BYTES];
};

__attribute__((format(printf, 2, 3))) static void line(struct page *page, const char *format, ...)
{
    const size_t left = sizeof page->text - page->size;
    va_list arguments;

    va_start(arguments, format);
    const int size = vsnprintf(page->text + page->size, left, format, arguments);
    va_end(arguments);
    octo_assert(size >= 0 && (size_t)size + 2 < left);
    page->size += (size_t)size;
    memcpy(page->text + page->size, "\r\n", 2);
    page->size += 2;
}

static void number(struct page *page, const char *name, uint64_t value)
{
    line(page, "%s:%llu", name, (unsigned long long)value);
}

/* A number of bytes, and the same for people. */
static void bytes(struct page *page, const char *name, uint64_t value)
{
    static const char units[] = "BKMGT";
    uint32_t unit = 0;
    uint64_t tenths = value * 10;

    while (tenths >= 10240 && unit < sizeof units - 2) {
        tenths /= 1024;
        unit++;
    }
    number(page, name, value);
    line(page, "%s_human:%llu.%llu%c", name, (unsigned long long)(tenths / 10),
         (unsigned long long)(tenths % 10), units[unit]);
}

/* ---- Sections -------------------------------------------------------------------------------- */

static void server_section(struct page *page)
{
    const struct octo_resp_facts *facts = &page->server->facts;
    const uint64_t uptime =
        facts->now > facts->started ? (facts->now - facts->started) / OCTO_SECOND : 0;

    line(page, "redis_version:%s", RESP_REDIS_VERSION);
    line(page, "redis_mode:standalone");
    line(page, "arch_bits:%zu", sizeof(void *) * 8);
    number(page, "process_id", facts->process_id);
    number(page, "tcp_port", facts->port);
    number(page, "uptime_in_seconds", uptime);
    number(page, "uptime_in_days", uptime / 86400);
}

static void clients_section(struct page *page)
{
    number(page, "connected_clients", page->server->clients);
    number(page, "maxclients", page->server->facts.clients_max);
    number(page, "blocked_clients", 0);
}

static void memory_section(struct page *page)
{
    bytes(page, "used_memory", page->server->facts.memory_bytes);
    bytes(page, "maxmemory", page->server->facts.memory_bytes_max);
    line(page, "maxmemory_policy:noeviction");
}

static void persistence_section(struct page *page)
{
    line(page, "loading:0");
    line(page, "aof_enabled:1");
    line(page, "aof_last_write_status:ok");
}

static void stats_section(struct page *page)
{
    number(page, "total_connections_received", page->server->facts.connections_total);
    number(page, "total_commands_processed", page->server->commands_total);
    number(page, "rejected_connections", page->server->facts.connections_refused);
}

static void follower(struct page *page, const struct octo_resp_facts *facts)
{
    const struct octo_resp_node *leader = NULL;

    for (uint32_t i = 0; i < facts->node_count; i++) {
        if (facts->nodes[i].id == facts->leader)
            leader = &facts->nodes[i];
    }
    line(page, "role:slave");
    line(page, "master_host:%s", leader != NULL ? leader->host : "");
    number(page, "master_port", leader != NULL ? leader->port : 0);
    line(page, "master_link_status:%s", leader != NULL && leader->connected ? "up" : "down");
    line(page, "master_sync_in_progress:0");
    number(page, "slave_repl_offset", facts->applied);
    line(page, "slave_priority:100");
    line(page, "slave_read_only:0"); /* any node takes any command */
    line(page, "connected_slaves:0");
}

static void leader(struct page *page, const struct octo_resp_facts *facts)
{
    uint32_t connected = 0;

    for (uint32_t i = 0; i < facts->node_count; i++)
        connected += facts->nodes[i].connected;
    line(page, "role:master");
    number(page, "connected_slaves", connected);
    connected = 0;
    for (uint32_t i = 0; i < facts->node_count; i++) {
        const struct octo_resp_node *node = &facts->nodes[i];
        if (node->connected)
            line(page, "slave%u:ip=%s,port=%u,state=online,offset=%llu,lag=0", connected++,
                 node->host, node->port, (unsigned long long)node->match);
    }
}

static void replication_section(struct page *page)
{
    const struct octo_resp_facts *facts = &page->server->facts;

    if (page->master || (facts->leader == facts->node && facts->leader != 0))
        leader(page, facts);
    else
        follower(page, facts);
    number(page, "master_repl_offset", facts->committed);
}

static void cluster_section(struct page *page)
{
    line(page, "cluster_enabled:0"); /* Redis Cluster: keys spread over nodes */
}

static void octo_section(struct page *page)
{
    const struct octo_resp_facts *facts = &page->server->facts;

    number(page, "octo_node", facts->node);
    number(page, "octo_nodes", facts->node_count + 1);
    number(page, "octo_leader", facts->leader);
    number(page, "octo_term", facts->term);
    number(page, "octo_committed", facts->committed);
    number(page, "octo_applied", facts->applied);
}

static void keyspace_section(struct page *page)
{
    if (page->server->facts.keys > 0)
        line(page, "db0:keys=%llu,expires=%llu,avg_ttl=0",
             (unsigned long long)page->server->facts.keys,
             (unsigned long long)page->server->facts.keys_expiring);
}

/* ---- The command ----------------------------------------------------------------------------- */

static const struct section {
    const char *name;
    void (*write)(struct page *page);
} SECTIONS[] = {
    {"Server", server_section},     {"Clients", clients_section},
    {"Memory", memory_section},     {"Persistence", persistence_section},
    {"Stats", stats_section},       {"Replication", replication_section},
    {"Cluster", cluster_section},   {"Octo", octo_section},
    {"Keyspace", keyspace_section},
};

static bool is_wanted(const char *section, struct resp_words words)
{
    bool wanted = words.left == 0;

    while (words.left > 0 && !wanted) {
        const struct octo_kv_argument word = resp_words_next(&words);
        wanted = resp_word_is(word, section) || resp_word_is(word, "default") ||
                 resp_word_is(word, "all") || resp_word_is(word, "everything");
    }
    return wanted;
}

void resp_info(struct octo_resp *client, struct resp_words *words)
{
    struct page page;

    page.server = client->server;
    /* ioredis verifies a discovered master with a plain INFO after its handshake. Other programs
     * find the leader by its role, so only that one reply may differ. */
    page.master = words->left == 0 && client->commands <= HANDSHAKE_COMMANDS &&
                  page.server->facts.ready && resp_sentinel_referred(client);
    page.size = 0;
    for (size_t i = 0; i < sizeof SECTIONS / sizeof *SECTIONS; i++) {
        if (!is_wanted(SECTIONS[i].name, *words))
            continue;
        if (page.size > 0)
            line(&page, "%s", "");
        line(&page, "# %s", SECTIONS[i].name);
        SECTIONS[i].write(&page);
    }
    resp_put_page(client, page.text, page.size);
}
