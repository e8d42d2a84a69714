/* CONFIG GET: parameters of Redis that mean something here. */
#include "server/resp/glob.h"
#include "server/resp/here.h"
#include "server/resp/reply.h"

#include <stdio.h>

#define VALUE_BYTES 96u

/* A parameter's value is text, or one of these numbers. */
enum value {
    VALUE_TEXT = 0,
    VALUE_PORT,
    VALUE_CLIENTS,
    VALUE_MEMORY,
    VALUE_ARGUMENT,
    VALUE_OUTPUT,
};

static const struct parameter {
    const char *name;
    const char *text;
    enum value value;
} PARAMETERS[] = {
    {"appendfsync", "always", VALUE_TEXT},
    {"appendonly", "yes", VALUE_TEXT},
    {"client-output-buffer-limit", "normal %llu 0 0", VALUE_OUTPUT},
    {"cluster-enabled", "no", VALUE_TEXT},
    {"databases", "1", VALUE_TEXT},
    {"maxclients", "%llu", VALUE_CLIENTS},
    {"maxmemory", "%llu", VALUE_MEMORY},
    {"maxmemory-policy", "noeviction", VALUE_TEXT},
    {"notify-keyspace-events", "", VALUE_TEXT},
    {"port", "%llu", VALUE_PORT},
    {"proto-max-bulk-len", "%llu", VALUE_ARGUMENT},
    {"replica-read-only", "no", VALUE_TEXT},
    {"save", "", VALUE_TEXT},
    {"slave-read-only", "no", VALUE_TEXT},
};

#define PARAMETER_COUNT (sizeof PARAMETERS / sizeof *PARAMETERS)

static uint64_t number_of(const struct octo_resp *client, enum value value)
{
    const struct octo_resp_facts *facts = &client->server->facts;

    switch (value) {
    case VALUE_PORT:
        return facts->port;
    case VALUE_CLIENTS:
        return facts->clients_max;
    case VALUE_MEMORY:
        return facts->memory_bytes_max;
    case VALUE_ARGUMENT:
        return client->limits.argument_bytes_max;
    case VALUE_OUTPUT:
        return client->limits.output_bytes_max;
    case VALUE_TEXT:
        break;
    }
    return 0;
}

static void parameter_put(struct octo_resp *client, const struct parameter *parameter)
{
    const char *percent = strstr(parameter->text, "%llu");
    char text[VALUE_BYTES];

    resp_put_text(client, parameter->name);
    if (percent == NULL) {
        resp_put_text(client, parameter->text);
        return;
    }
    const int size =
        snprintf(text, sizeof text, "%.*s%llu%s", (int)(percent - parameter->text), parameter->text,
                 (unsigned long long)number_of(client, parameter->value), percent + strlen("%llu"));
    octo_assert((size_t)size < sizeof text);
    resp_put_bulk(client, text, (size_t)size);
}

static void get(struct octo_resp *client, struct resp_words *words)
{
    bool wanted[PARAMETER_COUNT] = {false};
    uint32_t count = 0;

    if (!resp_words_few(client, *words))
        return;
    while (words->left > 0) {
        const struct octo_kv_argument pattern = resp_words_next(words);
        for (uint32_t i = 0; i < PARAMETER_COUNT; i++) {
            if (wanted[i] || !resp_glob(pattern, PARAMETERS[i].name))
                continue;
            wanted[i] = true;
            count++;
        }
    }
    resp_put_map(client, count);
    for (uint32_t i = 0; i < PARAMETER_COUNT; i++) {
        if (wanted[i])
            parameter_put(client, &PARAMETERS[i]);
    }
}

static void resetstat(struct octo_resp *client, struct resp_words *words)
{
    (void)words;
    client->server->commands_total = 0;
    resp_put_ok(client);
}

static void set(struct octo_resp *client, struct resp_words *words)
{
    (void)words;
    resp_put_error(client, "ERR CONFIG SET is not supported: octod's options are its own");
}

static void help(struct octo_resp *client, struct resp_words *words)
{
    static const char *const lines[] = {
        "CONFIG <subcommand> [<arg> [value] [opt] ...]. Subcommands are:",
        "GET <pattern> [<pattern> ...]",
        "    Return parameters matching the glob-like <pattern> and their values.",
        "RESETSTAT",
        "    Reset statistics reported by the INFO command.",
        "HELP",
        "    Print this help.",
        NULL,
    };
    (void)words;
    resp_help(client, lines);
}

void resp_config(struct octo_resp *client, struct resp_words *words)
{
    static const struct resp_here table[] = {
        {"config|get", -3, 0, get},
        {"config|help", 2, 0, help},
        {"config|resetstat", 2, 0, resetstat},
        {"config|set", -4, 0, set},
    };
    resp_here_sub(client, "config", table, sizeof table / sizeof *table, words);
}
