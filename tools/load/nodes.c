#include "tools/load/nodes.h"

#include <stdlib.h>
#include <string.h>

#define MS_NS      UINT64_C(1000000)
#define ASK_NS     (200 * MS_NS)  /* between two polls, or attempts to connect */
#define SILENCE_NS (1000 * MS_NS) /* a node that is silent for this long is down */

static const char question[] = "*2\r\n$4\r\nINFO\r\n$11\r\nreplication\r\n"
                               "*2\r\n$4\r\nINFO\r\n$4\r\nocto\r\n";
#define QUESTIONS 2u

/* ---- What is found --------------------------------------------------------------------------- */

/* The leader is the node that claims to be. Of two, the one with the higher term counts, because an
 * old leader that was cut off may not know yet. */
static void settle(struct nodes *nodes)
{
    struct node *leader = NULL;

    for (uint32_t i = 0; i < nodes->count; i++) {
        struct node *node = &nodes->items[i];
        if (node->state == NODE_UP && node->leads && (leader == NULL || node->term > leader->term))
            leader = node;
    }
    if (leader != nodes->leader)
        nodes->epoch++;
    nodes->leader = leader;
}

static void node_set(struct node *node, enum node_state state)
{
    if (node->state != state) {
        node->state = state;
        node->nodes->epoch++;
    }
    settle(node->nodes);
}

static void node_down(struct node *node, const char *why)
{
    (void)snprintf(node->why, sizeof node->why, "%s", why);
    node->leads = false;
    node_set(node, NODE_DOWN);
}

/* Returns the number after `name`, which begins a line and ends in a colon, or 0 if there is
 * none. */
static uint64_t field(const char *text, const char *name)
{
    const char *at = strstr(text, name);

    return at != NULL ? strtoull(at + strlen(name), NULL, 10) : 0;
}

static void node_learn(struct node *node, const struct answer *answer)
{
    char text[4096];
    const size_t size = answer->size < sizeof text - 1 ? answer->size : sizeof text - 1;

    node->replies--;
    if (answer->kind == ANSWER_VALUE) {
        memcpy(text, answer->bytes, size);
        text[size] = '\0';
        if (node->replies == QUESTIONS - 1)
            node->leads = strstr(text, "\nrole:master\r") != NULL;
        else
            node->term = field(text, "\nocto_term:");
    }
    if (node->replies == 0)
        node_set(node, NODE_UP);
}

/* ---- Its connection -------------------------------------------------------------------------- */

static void node_drop(struct node *node, const char *why)
{
    link_close(node->link);
    node->link = NULL;
    node_down(node, why);
}

static void node_ask(struct node *node, uint64_t now)
{
    node->asked = now;
    node->replies = QUESTIONS;
    if (!link_write(node->link, (const uint8_t *)question, sizeof question - 1))
        node_drop(node, "the connection broke");
}

static void on_opened(void *owner)
{
    struct node *node = owner;
    const struct login *login = &node->nodes->login;

    if (!link_write(node->link, login->bytes.bytes, login->bytes.size))
        node_drop(node, "the connection broke");
}

static void on_answered(void *owner, const struct answer *answer, uint64_t now)
{
    struct node *node = owner;
    char why[NODE_WHY_BYTES] = "it sent a reply without a request";

    gap_end(&node->gap, now);
    if (node->greetings > 0 && login_take(&node->nodes->login, answer, &node->greetings, why)) {
        if (node->greetings == 0)
            node_ask(node, now);
    } else if (node->greetings == 0 && node->replies > 0) {
        node_learn(node, answer);
    } else {
        node_drop(node, why);
    }
}

static void on_settled(void *owner, uint64_t now)
{
    (void)owner;
    (void)now;
}

static void on_lost(void *owner, const char *why)
{
    struct node *node = owner;

    node->link = NULL;
    node_down(node, why);
}

static void node_open(struct node *node, uint64_t now)
{
    static const struct link_events events = {on_opened, on_answered, on_settled, on_lost};
    const char *why = NULL;

    node->asked = now;
    node->replies = 0;
    node->greetings = node->nodes->login.count;
    node->link = link_open(node->nodes->loop, &node->address->socket, &events, node, &why);
    if (node->link == NULL)
        node_down(node, why);
}

static void node_tick(struct node *node, uint64_t now)
{
    const uint64_t passed = now - node->asked;
    const bool waits = node->greetings > 0 || node->replies > 0;
    /* A node that answers clients is only busy. */
    const bool silent = passed >= SILENCE_NS && now - node->gap.last >= SILENCE_NS;

    if (node->link == NULL) {
        if (node->state == NODE_UNTRIED || passed >= ASK_NS)
            node_open(node, now);
    } else if (!waits) {
        if (passed >= ASK_NS)
            node_ask(node, now);
    } else if (silent && node->state != NODE_DOWN) {
        node_down(node, "no answer");
    } else if (silent && passed >= node->nodes->options->timeout_ns) {
        node_drop(node, "no answer");
    }
}

/* ---- All of them ----------------------------------------------------------------------------- */

static void login_add(struct login *login, const char *command, const char *argument)
{
    const size_t space = strlen(command) + strlen(argument) + 64;
    char *out = (char *)load_bytes_space(&login->bytes, space);
    const char *const second = argument[0] != '\0' ? argument : NULL;
    int size = snprintf(out, space, "*%d\r\n$%zu\r\n%s\r\n", second != NULL ? 2 : 1,
                        strlen(command), command);

    if (second != NULL)
        size +=
            snprintf(out + size, space - (size_t)size, "$%zu\r\n%s\r\n", strlen(second), second);
    login->bytes.size += (size_t)size;
    login->commands[login->count++] = command;
}

bool login_take(const struct login *login, const struct answer *answer, uint32_t *left,
                char why[NODE_WHY_BYTES])
{
    const char *command = login->commands[login->count - *left];
    const size_t shown = answer->size < LOAD_COMPLAINT_SIZE ? answer->size : LOAD_COMPLAINT_SIZE;

    if (answer->kind == ANSWER_TEXT) {
        --*left;
        return true;
    }
    if (answer->kind != ANSWER_ERROR)
        (void)snprintf(why, NODE_WHY_BYTES, "%s got an invalid reply", command);
    else if (answer->size > 6 && memcmp(answer->bytes, "NOAUTH", 6) == 0)
        (void)snprintf(why, NODE_WHY_BYTES, "it needs a password: --password-file");
    else
        (void)snprintf(why, NODE_WHY_BYTES, "%s was refused: %.*s", command, (int)shown,
                       (const char *)answer->bytes);
    return false;
}

void nodes_init(struct nodes *nodes, uv_loop_t *loop, const struct load_options *options)
{
    *nodes = (struct nodes){.loop = loop, .options = options, .count = options->node_count};
    for (uint32_t i = 0; i < nodes->count; i++) {
        nodes->items[i].nodes = nodes;
        nodes->items[i].address = &options->nodes[i];
    }
    if (options->password[0] != '\0')
        login_add(&nodes->login, "AUTH", options->password);
    if (options->stale)
        login_add(&nodes->login, "READONLY", "");
    login_add(&nodes->login, "PING", "");
}

void nodes_close(struct nodes *nodes)
{
    for (uint32_t i = 0; i < nodes->count; i++) {
        if (nodes->items[i].link != NULL)
            link_close(nodes->items[i].link);
        nodes->items[i].link = NULL;
    }
    free(nodes->login.bytes.bytes);
}

void nodes_tick(struct nodes *nodes, uint64_t now)
{
    for (uint32_t i = 0; i < nodes->count; i++)
        node_tick(&nodes->items[i], now);
}

uint32_t nodes_count(const struct nodes *nodes, enum node_state state)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < nodes->count; i++)
        count += nodes->items[i].state == state;
    return count;
}

struct node *nodes_pick(struct nodes *nodes, uint32_t client, struct node *present)
{
    uint32_t first = 0;

    if (nodes->options->place == LOAD_AT_SPREAD) {
        first = client % nodes->count;
    } else if (nodes->options->place == LOAD_AT_LEADER) {
        if (nodes->leader != NULL)
            return nodes->leader;
        if (present != NULL && present->state == NODE_UP)
            return present;
        first = client % nodes->count;
    }
    for (uint32_t i = 0; i < nodes->count; i++) {
        struct node *node = &nodes->items[(first + i) % nodes->count];
        if (node->state == NODE_UP)
            return node;
    }
    return NULL;
}
