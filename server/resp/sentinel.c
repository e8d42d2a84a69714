/* Sentinel's discovery commands, and ROLE. Every node is a sentinel, and also the master that it
 * reports: any node takes any command, so a change of leader need not move a client. A node that is
 * not ready reports no master, and the client asks the next one. A node that loses a peer publishes
 * a switch to itself, for the libraries that never ask again. */
#include "server/base/address.h"
#include "server/resp/here.h"
#include "server/resp/reply.h"

#include <stdio.h>

#define LENGTH(array) ((uint32_t)(sizeof(array) / sizeof(*(array))))

#define MASTER_NAME "mymaster"
#define REFERRAL_NS (5 * OCTO_SECOND)

/* ---- Referrals ------------------------------------------------------------------------------- */

static struct octo_resp_referral *referral_of(const struct octo_resp *client)
{
    const char *port = strrchr(client->peer, ':');
    const size_t size = port != NULL ? (size_t)(port - client->peer) : 0;

    return &client->server->referrals[octo_hash((const uint8_t *)client->peer, size, 0) %
                                      OCTO_RESP_REFERRALS];
}

static void referral_note(const struct octo_resp *client)
{
    struct octo_resp_referral *referral = referral_of(client);
    const octo_time_ns now = client->server->facts.now;

    referral->count = now < referral->until ? referral->count + 1 : 1;
    referral->until = now + REFERRAL_NS;
}

bool resp_sentinel_referred(struct octo_resp *client)
{
    struct octo_resp_referral *referral = referral_of(client);

    if (referral->count == 0 || client->server->facts.now >= referral->until)
        return false;
    referral->count--;
    return true;
}

/* ---- Discovery ------------------------------------------------------------------------------- */

bool octo_resp_is_sentinel(const struct octo_resp_server *server, const char *local)
{
    struct octo_address address;

    return server->facts.sentinel_port != 0 && octo_address_parse(local, &address) == OCTO_ERR_OK &&
           address.port == server->facts.sentinel_port;
}

/* Without a configured address, the client is given the one at which it has reached this node. */
static struct octo_resp_node self_of(const struct octo_resp *client)
{
    struct octo_resp_node self = client->server->facts.self;
    struct octo_address address;

    if (self.port == 0 && octo_address_parse(client->local, &address) == OCTO_ERR_OK) {
        memcpy(self.host, address.host, sizeof self.host);
        self.port = client->sentinel ? client->server->facts.port : address.port;
    }
    self.id = client->server->facts.node;
    self.connected = client->server->facts.ready;
    return self;
}

static void put_decimal(struct octo_resp *client, uint32_t value)
{
    char text[16];

    (void)snprintf(text, sizeof text, "%u", value);
    resp_put_text(client, text);
}

/* Writes the fields that every instance has. The caller adds `more` pairs. */
static void put_instance(struct octo_resp *client, const struct octo_resp_node *node,
                         struct octo_kv_argument name, const char *role, uint32_t more)
{
    char text[64];

    resp_put_map(client, 5 + more);
    resp_put_text(client, "name");
    resp_put_bulk(client, name.bytes, name.size);
    resp_put_text(client, "ip");
    resp_put_text(client, node->host);
    resp_put_text(client, "port");
    put_decimal(client, node->port);
    resp_put_text(client, "runid");
    (void)snprintf(text, sizeof text, "%040u", node->id);
    resp_put_text(client, text);
    resp_put_text(client, "flags");
    (void)snprintf(text, sizeof text, "%s%s", role, node->connected ? "" : ",s_down,disconnected");
    resp_put_text(client, text);
}

/* Counts the other nodes whose address for clients is known. */
static uint32_t others_count(const struct octo_resp_facts *facts)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < facts->node_count; i++)
        count += facts->nodes[i].port != 0;
    return count;
}

/* Lettuce and node-redis ask only the first Sentinel that accepts a connection. A node that is not
 * ready cannot know which one is, so it names another at random, and a wrong guess makes them ask
 * again. Other libraries are better served by the next Sentinel. */
static struct octo_resp_node master_of(struct octo_resp *client)
{
    const struct octo_resp_facts *facts = &client->server->facts;

    if (facts->ready || others_count(facts) == 0 ||
        !(resp_client_uses(client, "Lettuce") || resp_client_uses(client, "node-redis")))
        return self_of(client);
    uint64_t skipped = octo_mix(++client->server->guesses) % others_count(facts);
    const struct octo_resp_node *node = facts->nodes;
    while (node->port == 0 || skipped-- > 0)
        node++;
    octo_assert(node < facts->nodes + facts->node_count);
    struct octo_resp_node other = *node;
    other.connected = true;
    return other;
}

static void put_master(struct octo_resp *client, struct octo_kv_argument name)
{
    const struct octo_resp_facts *facts = &client->server->facts;
    const struct octo_resp_node node = master_of(client);

    put_instance(client, &node, name, "master", 3);
    resp_put_text(client, "num-slaves");
    put_decimal(client, others_count(facts));
    resp_put_text(client, "num-other-sentinels");
    put_decimal(client, facts->node_count);
    resp_put_text(client, "quorum");
    put_decimal(client, (facts->node_count + 1) / 2 + 1);
}

static void put_others(struct octo_resp *client, const char *role)
{
    const struct octo_resp_facts *facts = &client->server->facts;
    char name[OCTO_RESP_HOST_BYTES + 8];

    resp_put_array(client, others_count(facts));
    for (uint32_t i = 0; i < facts->node_count; i++) {
        const struct octo_resp_node *node = &facts->nodes[i];
        if (node->port == 0)
            continue;
        const int size = snprintf(name, sizeof name, "%s:%u", node->host, node->port);
        put_instance(client, node, (struct octo_kv_argument){(const uint8_t *)name, (uint32_t)size},
                     role, 0);
    }
}

static void master_address(struct octo_resp *client, struct resp_words *words)
{
    const struct octo_resp_node node = master_of(client);
    const struct octo_kv_argument name = resp_words_next(words);

    if (name.size < sizeof client->service) {
        memcpy(client->service, name.bytes, name.size);
        client->service[name.size] = '\0';
    }
    if (!node.connected) {
        resp_put_null_array(client);
        return;
    }
    referral_note(client);
    resp_put_array(client, 2);
    resp_put_text(client, node.host);
    put_decimal(client, node.port);
}

static void master(struct octo_resp *client, struct resp_words *words)
{
    put_master(client, resp_words_next(words));
}

static void masters(struct octo_resp *client, struct resp_words *words)
{
    (void)words;
    resp_put_array(client, 1);
    put_master(client,
               (struct octo_kv_argument){(const uint8_t *)MASTER_NAME, sizeof MASTER_NAME - 1});
}

static void replicas(struct octo_resp *client, struct resp_words *words)
{
    (void)words;
    put_others(client, "slave");
}

static void sentinels(struct octo_resp *client, struct resp_words *words)
{
    (void)words;
    put_others(client, "sentinel");
}

static void help(struct octo_resp *client, struct resp_words *words)
{
    static const char *const lines[] = {
        "SENTINEL <subcommand> [<name>]. Subcommands are:",
        "GET-MASTER-ADDR-BY-NAME <name>",
        "    Return the address of this node if it is ready.",
        "MASTER <name>, MASTERS",
        "    Describe this node.",
        "REPLICAS <name>, SENTINELS <name>",
        "    Describe the other nodes.",
        NULL,
    };
    (void)words;
    resp_help(client, lines);
}

void resp_sentinel(struct octo_resp *client, struct resp_words *words)
{
    static const struct resp_here table[] = {
        {"sentinel|get-master-addr-by-name", 3, 0, master_address},
        {"sentinel|help", 2, 0, help},
        {"sentinel|master", 3, 0, master},
        {"sentinel|masters", 2, 0, masters},
        {"sentinel|replicas", 3, 0, replicas},
        {"sentinel|sentinels", 3, 0, sentinels},
        {"sentinel|slaves", 3, 0, replicas},
    };
    resp_here_sub(client, "sentinel", table, LENGTH(table), words);
}

/* Clients verify with ROLE that the node which they have discovered is still a master, and
 * some also that they are asking a Sentinel. One port cannot give both answers. */
void resp_role(struct octo_resp *client, struct resp_words *words)
{
    const struct octo_resp_facts *facts = &client->server->facts;

    (void)words;
    if (client->sentinel) {
        resp_put_array(client, 2);
        resp_put_text(client, "sentinel");
        resp_put_array(client, 1);
        resp_put_text(client, MASTER_NAME);
        return;
    }
    resp_put_array(client, facts->ready ? 3 : 5);
    resp_put_text(client, facts->ready ? "master" : "slave");
    if (facts->ready) {
        resp_put_integer(client, (int64_t)facts->applied);
        resp_put_array(client, 0);
        return;
    }
    resp_put_text(client, "");
    resp_put_integer(client, 0);
    resp_put_text(client, "connect");
    resp_put_integer(client, -1);
}

/* ---- Subscriptions --------------------------------------------------------------------------- */

/* Sentinel clients subscribe to these, and some give up if they cannot. Only the first one has
 * messages. Other channels are refused, so that no
 * application waits for a message in vain. */
static const char *const CHANNELS[] = {
    "+switch-master",
    "switch-master",
    "+slave-reconf-done",
    "+replica-reconf-done",
    "+slave",
    "+sentinel",
    "+sdown",
    "-sdown",
    "+odown",
    "-odown",
    "[-+]sdown",
    "[-+]odown",
    "*",
    "+convert-to-slave",
    "+elected-leader",
    "+failover-end",
    "+failover-end-for-timeout",
    "+fix-slave-config",
    "+new-epoch",
    "+promoted-slave",
    "+reboot",
    "+reset-master",
    "+role-change",
    "-role-change",
    "+try-failover",
    "failover-end",
    "failover-end-for-timeout",
    "fix-slave-config",
};

#define PATTERNS 32u /* The bits of patterns begin here in the set of subscriptions. */

static_assert(LENGTH(CHANNELS) <= PATTERNS, "each channel has two bits");

static uint64_t channel_bit(struct octo_kv_argument name)
{
    for (uint32_t i = 0; i < LENGTH(CHANNELS); i++) {
        if (resp_word_is(name, CHANNELS[i]))
            return 1ull << i;
    }
    return 0;
}

uint32_t resp_subscription_count(const struct octo_resp *client, bool patterns)
{
    uint32_t count = 0;

    for (uint32_t set = (uint32_t)(client->subscriptions >> (patterns ? PATTERNS : 0)); set != 0;
         set &= set - 1)
        count++;
    return count;
}

bool octo_resp_subscribed(const struct octo_resp *client)
{
    return client->subscriptions != 0;
}

void octo_resp_announce(struct octo_resp *client, const struct octo_resp_node *lost)
{
    if (client->subscriptions == 0 || client->closing != OCTO_RESP_OPEN)
        return;
    const struct octo_resp_node self = self_of(client);
    const uint32_t mute = client->mute;
    char text[RESP_SERVICE_BYTES + 2 * OCTO_RESP_HOST_BYTES + 16];

    (void)snprintf(text, sizeof text, "%s %s %u %s %u",
                   client->service[0] != '\0' ? client->service : MASTER_NAME,
                   lost->port != 0 ? lost->host : "0.0.0.0", lost->port, self.host, self.port);
    client->mute = RESP_MUTE_NONE; /* CLIENT REPLY does not apply to what is pushed. */
    for (uint32_t bit = 0; bit < PATTERNS + LENGTH(CHANNELS); bit++) {
        const bool pattern = bit >= PATTERNS;
        if ((client->subscriptions >> bit & 1) == 0)
            continue;
        octo_assert(bit % PATTERNS < LENGTH(CHANNELS));
        const char *name = CHANNELS[bit % PATTERNS];
        if (bit % PATTERNS != 0 && !(pattern && strcmp(name, "*") == 0))
            continue;
        resp_put_push(client, pattern ? 4 : 3);
        resp_put_text(client, pattern ? "pmessage" : "message");
        if (pattern)
            resp_put_text(client, name);
        resp_put_text(client, CHANNELS[0]);
        resp_put_text(client, text);
    }
    client->mute = mute;
}

/* The reply is named after the command. A name without bytes is a null. It is pushed like a
 * message, so CLIENT REPLY does not apply. */
static void put_subscription(struct octo_resp *client, struct octo_kv_argument name)
{
    const uint32_t mute = client->mute;

    client->mute = RESP_MUTE_NONE;
    resp_put_push(client, 3);
    resp_put_text(client, client->last);
    if (name.bytes != NULL)
        resp_put_bulk(client, name.bytes, name.size);
    else
        resp_put_null(client);
    resp_put_integer(client, resp_subscription_count(client, false) +
                                 resp_subscription_count(client, true));
    client->mute = mute;
}

static void subscribe(struct octo_resp *client, struct resp_words *words, uint32_t shift)
{
    if (resp_multi_forbids(client, client->last))
        return;
    for (struct resp_words names = *words; names.left > 0;) {
        if (channel_bit(resp_words_next(&names)) == 0) {
            resp_put_error(client, "ERR Octo has no Pub/Sub: only Sentinel's channels exist");
            return;
        }
    }
    while (words->left > 0) {
        const struct octo_kv_argument name = resp_words_next(words);
        client->subscriptions |= channel_bit(name) << shift;
        put_subscription(client, name);
    }
}

static void unsubscribe(struct octo_resp *client, struct resp_words *words, uint32_t shift)
{
    const uint64_t before = client->subscriptions;

    if (resp_multi_forbids(client, client->last))
        return;
    for (uint32_t i = 0; words->left == 0 && i < LENGTH(CHANNELS); i++) {
        if ((before & 1ull << (i + shift)) == 0)
            continue;
        client->subscriptions &= ~(1ull << (i + shift));
        put_subscription(client, (struct octo_kv_argument){(const uint8_t *)CHANNELS[i],
                                                           (uint32_t)strlen(CHANNELS[i])});
    }
    if (words->left == 0 && client->subscriptions == before)
        put_subscription(client, (struct octo_kv_argument){NULL, 0});
    while (words->left > 0) {
        const struct octo_kv_argument name = resp_words_next(words);
        client->subscriptions &= ~(channel_bit(name) << shift);
        put_subscription(client, name);
    }
}

void resp_subscribe(struct octo_resp *client, struct resp_words *words)
{
    subscribe(client, words, 0);
}

void resp_psubscribe(struct octo_resp *client, struct resp_words *words)
{
    subscribe(client, words, PATTERNS);
}

void resp_unsubscribe(struct octo_resp *client, struct resp_words *words)
{
    unsubscribe(client, words, 0);
}

void resp_punsubscribe(struct octo_resp *client, struct resp_words *words)
{
    unsubscribe(client, words, PATTERNS);
}
