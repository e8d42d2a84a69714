#include "tools/load/options.h"

#include "server/server.h"

#include <netdb.h>
#include <string.h>
#include <sys/random.h>

#define SECOND_NS  UINT64_C(1000000000)
#define WEIGHT_MAX 1000000u
#define RATE_MAX   10000000u
#define QUOTED     80u
#define PART_BYTES 300u
#define CONNECT    "127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003"

#define ROW(name, letter, value, kind, field, least, most, help)                             \
    {                                                                                        \
        (name), (letter), (value), (help), (kind), COMMAND_INTO(struct load_options, field), \
            (least), (most)                                                                  \
    }

static const struct command_flag flags[] = {
    COMMAND_HEADING("Servers"),
    ROW("connect", 0, "HOST:PORT,...", COMMAND_LINE_ONLY, connect, 0, 0,
        "the addresses of the nodes (default " CONNECT ")"),
    ROW("at", 0, "PLACE", COMMAND_LINE_ONLY, at, 0, 0,
        "where clients connect: leader (default), spread (over all nodes), or first (the first "
        "node that answers)"),
    ROW("password-file", 0, "FILE", COMMAND_LINE_ONLY, password_file, 0, 0,
        "authenticate with the first line of this file"),
    ROW("timeout", 0, "TIME", COMMAND_DURATION, timeout_ns, SECOND_NS / 100, 3600 * SECOND_NS,
        "give up on an operation after this time, with an unknown outcome (default 5s)"),

    COMMAND_HEADING("Load"),
    ROW("clients", 'c', "N", COMMAND_NUMBER, clients, 1, 100000,
        "the number of connections (default 64)"),
    ROW("pipeline", 0, "N", COMMAND_NUMBER, pipeline, 1, 1000,
        "the number of operations in flight on each connection (default 1)"),
    ROW("time", 't', "TIME", COMMAND_DURATION, time_ns, SECOND_NS / 10, 7 * 86400 * SECOND_NS,
        "the duration of the test (default 10s)"),
    ROW("rate", 0, "N/s", COMMAND_LINE_ONLY, rate_text, 0, 0,
        "operations per second, over all clients; latency counts from the scheduled start "
        "(default: as fast as replies arrive)"),

    COMMAND_HEADING("Operations"),
    ROW("mix", 0, "KIND=N,...", COMMAND_LINE_ONLY, mix, 0, 0,
        "the weights of get, set, cas (SET ... IFEQ), append and del (default get=50,set=50)"),
    ROW("keys", 0, "N", COMMAND_NUMBER, keys, 1, 100000000, "the number of keys (default 1000)"),
    ROW("value-bytes", 0, "N", COMMAND_NUMBER, value_bytes, 1, 1048576,
        "the size of each value (default 256)"),
    ROW("read", 0, "HOW", COMMAND_LINE_ONLY, read, 0, 0,
        "linearizable (default), or stale to read a node's local state (READONLY)"),
    ROW("seed", 0, "N", COMMAND_NUMBER, seed, 0, UINT64_MAX,
        "repeat a choice of operations and keys (default: random)"),

    COMMAND_HEADING("Output"),
    ROW("history", 0, "FILE", COMMAND_LINE_ONLY, history, 0, 0,
        "use fresh keys, and record every operation for octo-check; - is standard output"),
    ROW("json", 0, "", COMMAND_SWITCH, json, 0, 0, "print JSON instead of the table"),
};

const struct command load_command = {
    .name = "octo-load",
    .usage = "octo-load [FLAG]...",
    .about = "Generates load for a cluster of octod or a Redis server, and prints throughput and\n"
             "latency. It can record a history for octo-check.\n",
    .examples = "  %1$s --connect 127.0.0.1:7001 --clients 16 --time 30s --history load.history\n",
    .notes = "Exit status:\n"
             "  0  the test ran, even if operations failed\n"
             "  2  bad usage\n"
             "  3  no server answered, or the history could not be written\n",
    .flags = flags,
    .flag_count = sizeof flags / sizeof flags[0],
};

static const char *const kind_names[] = {
#define KIND_NAME(name, word) #word,
    LOAD_KINDS(KIND_NAME)
#undef KIND_NAME
};

const char *load_kind_name(enum load_kind kind)
{
    return kind_names[kind];
}

/* ---- Words of a list ------------------------------------------------------------------------- */

static bool refuse(const char *flag, const char *word, const char *wants)
{
    char quoted[QUOTED];

    command_complain(&load_command, "--%s needs %s, not '%s'", flag, wants,
                     command_quote(word, quoted, sizeof quoted));
    return false;
}

/* Takes the next item of a comma-separated list, and returns false at the end. An item that is too
 * long is truncated, and is then invalid. */
static bool part_next(const char **list, char part[PART_BYTES])
{
    if (*list == NULL)
        return false;
    const size_t size = strcspn(*list, ",");
    (void)snprintf(part, PART_BYTES, "%.*s", (int)(size < PART_BYTES ? size : PART_BYTES), *list);
    *list = (*list)[size] == ',' ? *list + size + 1 : NULL;
    return true;
}

/* ---- Nodes ----------------------------------------------------------------------------------- */

static bool node_take(struct load_options *options, const char *word)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct octo_address address;
    struct addrinfo *found = NULL;
    char port[8];

    if (options->node_count == LOAD_NODES_MAX) {
        command_complain(&load_command, "--connect takes at most %u nodes", LOAD_NODES_MAX);
        return false;
    }
    if (octo_address_parse(word, &address) != OCTO_ERR_OK || address.port == 0)
        return refuse("connect", word, "HOST:PORT, or several with commas between them");
    (void)snprintf(port, sizeof port, "%u", address.port);
    const int error = getaddrinfo(address.host, port, &hints, &found);
    if (error != 0 || found == NULL) {
        command_complain(&load_command, "--connect: cannot resolve '%s': %s", address.host,
                         gai_strerror(error));
        return false;
    }
    /* The first IPv4 address is preferred: "localhost" is also ::1, where servers seldom listen. */
    const struct addrinfo *best = found;
    for (const struct addrinfo *each = found; each != NULL; each = each->ai_next) {
        if (each->ai_family == AF_INET && best->ai_family != AF_INET)
            best = each;
    }
    struct load_address *node = &options->nodes[options->node_count++];
    memcpy(&node->socket, best->ai_addr, best->ai_addrlen);
    freeaddrinfo(found);
    node->name = strdup(word);
    return node->name != NULL;
}

static bool connect_read(struct load_options *options)
{
    const char *list = options->connect;
    char word[PART_BYTES];

    while (part_next(&list, word)) {
        if (!node_take(options, word))
            return false;
    }
    return true;
}

/* ---- The others ------------------------------------------------------------------------------ */

static bool weight_take(struct load_options *options, char *word, bool given[LOAD_KIND_COUNT])
{
    char *equals = strchr(word, '=');
    uint64_t weight;

    if (equals != NULL) {
        *equals = '\0';
        for (uint32_t i = 0; i < LOAD_KIND_COUNT; i++) {
            if (strcmp(word, kind_names[i]) != 0 || given[i] ||
                !command_number(equals + 1, 0, WEIGHT_MAX, &weight))
                continue;
            given[i] = true;
            options->weights[i] = (uint32_t)weight;
            options->weights_total += (uint32_t)weight;
            return true;
        }
    }
    return false;
}

static bool mix_read(struct load_options *options)
{
    const char *list = options->mix;
    bool given[LOAD_KIND_COUNT] = {false};
    char word[PART_BYTES];

    while (part_next(&list, word)) {
        if (!weight_take(options, word, given))
            return refuse(
                "mix", options->mix,
                "each of get, set, cas, append and del once at most, as in get=90,set=10");
    }
    return options->weights_total > 0 || refuse("mix", options->mix, "at least one weight above 0");
}

static bool rate_read(struct load_options *options)
{
    char word[PART_BYTES];

    if (options->rate_text == NULL)
        return true;
    (void)snprintf(word, sizeof word, "%s", options->rate_text);
    const size_t size = strlen(word);
    if (size > 2 && strcmp(word + size - 2, "/s") == 0)
        word[size - 2] = '\0';
    return command_number(word, 1, RATE_MAX, &options->rate) ||
           refuse("rate", options->rate_text,
                  "operations per second (1 to 10000000), as in 5000/s");
}

/* Finds the text in `words`. Its position is the value. */
static bool word_read(const char *flag, const char *word, const char *const *words,
                      const char *wants, uint32_t *value)
{
    for (uint32_t i = 0; words[i] != NULL; i++) {
        if (strcmp(word, words[i]) == 0) {
            *value = i;
            return true;
        }
    }
    return refuse(flag, word, wants);
}

static bool settle(struct load_options *options)
{
    static const char *const places[] = {"leader", "spread", "first", NULL};
    static const char *const reads[] = {"linearizable", "stale", NULL};
    uint32_t place = 0;
    uint32_t stale = 0;

    if (!word_read("at", options->at, places, "leader, spread or first", &place) ||
        !word_read("read", options->read, reads, "linearizable or stale", &stale))
        return false;
    options->place = (enum load_place)place;
    options->stale = stale != 0;
    if (!mix_read(options) || !rate_read(options) ||
        (options->password_file != NULL &&
         !command_password(&load_command, options->password_file, options->password,
                           sizeof options->password)))
        return false;
    return connect_read(options);
}

enum command_verdict load_options_read(int argc, char **argv, struct load_options *options)
{
    struct command_given given = {.words = NULL};

    *options = (struct load_options){
        .connect = CONNECT,
        .mix = "get=50,set=50",
        .read = "linearizable",
        .at = "leader",
        .clients = 64,
        .pipeline = 1,
        .time_ns = 10 * SECOND_NS,
        .timeout_ns = 5 * SECOND_NS,
        .keys = 1000,
        .value_bytes = 256,
    };
    if (getrandom(&options->seed, sizeof options->seed, 0) != (ssize_t)sizeof options->seed)
        options->seed = 1;
    const enum command_verdict verdict = command_parse(&load_command, argc, argv, options, &given);
    if (verdict != COMMAND_RUN)
        return verdict;
    return settle(options) ? COMMAND_RUN : COMMAND_REFUSED;
}
