/* Addresses, keys and quoted text are read and written as their headers say. */
#include "server/transport/transport.h"
#include "tests/drills/server/bench.h"

#include <sodium.h>
#include <stdio.h>

static const struct host {
    const char *text, *host; /* `host` is NULL if the text is invalid. */
    bool numeric, loopback;
} hosts[] = {
    {"10.0.0.1", "10.0.0.1", true, false},
    {"127.9.0.1", "127.9.0.1", true, true},
    {"[::1]", "::1", true, true},
    {"[fe80::1]", "fe80::1", true, false},
    {"!~", "!~", false, false},
    {"localhost", "localhost", false, true},
    {.text = ""},
    {.text = "[]"},
    {.text = "[a]"},
    {.text = "::1"},
    {.text = "[::1"},
    {.text = "a::1]"},
    {.text = "a b"},
    {.text = "a\x7f"},
    {.text = "a[b"},
    {.text = "a]"},
};

static const struct port {
    const char *text;
    int value; /* This is -1 if the text is invalid. */
} ports[] = {{"0", 0},       {"07090", 7090}, {"65535", 65535}, {"65536", -1},
             {"000001", -1}, {"", -1},        {"1/", -1},       {"1a", -1}};

static void address_try(const struct host *host, const struct port *port)
{
    char text[2 * OCTO_HOST_BYTES], written[OCTO_END_BYTES];
    const bool valid = host->host != NULL && port->value >= 0;
    struct octo_address address, listened;
    struct octo_udp_address udp;

    memset(&address, 'x', sizeof address);
    memset(&udp, 'x', sizeof udp);
    (void)snprintf(text, sizeof text, "%s:%s", host->text, port->text);
    EXPECT(octo_address_parse(text, &address) == (valid ? OCTO_ERR_OK : OCTO_ERR_RANGE));
    EXPECT(octo_address_listen(text, &listened) == (valid ? OCTO_ERR_OK : OCTO_ERR_RANGE));
    if (!valid)
        return;
    EXPECT(strcmp(address.host, host->host) == 0 && address.port == port->value);
    EXPECT(octo_address_numeric(&address) == host->numeric);
    EXPECT(octo_address_loopback(&address) == host->loopback);
    EXPECT(octo_udp_address_of(&address, &udp) == host->numeric);
    (void)snprintf(text, sizeof text, "%s:%d", host->text, port->value);
    EXPECT(!host->numeric || strcmp(octo_address_text(&listened, written), text) == 0);
    EXPECT(!host->numeric || strcmp(octo_udp_address_text(&udp, written), text) == 0);
}

static void addresses_drill(void)
{
    char name[OCTO_HOST_BYTES + 1] = "";

    memset(name, 'a', OCTO_HOST_BYTES);
    address_try(&(struct host){.text = name}, &ports[0]);
    address_try(&(struct host){.text = name + 1, .host = name + 1}, &ports[0]);
    for (const struct port *port = ports; port < ports + LENGTH(ports); port++) {
        struct octo_address address = {.port = 1};
        for (uint32_t i = 0; i < LENGTH(hosts); i++)
            address_try(&hosts[i], port);
        EXPECT(octo_address_parse(port->text, &address) == OCTO_ERR_RANGE);
        EXPECT((octo_address_listen(port->text, &address) == OCTO_ERR_OK) == (port->value >= 0));
        EXPECT(port->value < 0 || (octo_address_loopback(&address) && address.port == port->value));
    }
}

static bool key_refused(enum octo_key_kind kind, const char *text, size_t size, const char *why)
{
    uint8_t key[OCTO_KEY_BYTES] = {0};
    const char *error = NULL;

    return !octo_key_parse(kind, text, size, key, &error) && strstr(error, why) != NULL &&
           sodium_is_zero(key, sizeof key);
}

/* The format is that of docs/kernel/transport.md. */
static void key_drill(struct drill *drill, enum octo_key_kind kind, enum octo_key_kind other)
{
    const char *const prefix = kind == OCTO_KEY_PUBLIC ? "octo-public-" : "octo-private-";
    const size_t start = strlen(prefix), size = start + 73;
    uint8_t summed[64], *const key = summed + start, sum[16], read[OCTO_KEY_BYTES];
    char digits[65], check[9], wanted[128], text[OCTO_KEY_TEXT_BYTES];
    const char *error = "";

    memcpy(summed, prefix, start + 1);
    drill_draw_bytes(drill, key, OCTO_KEY_BYTES);
    (void)crypto_generichash(sum, sizeof sum, summed, start + OCTO_KEY_BYTES, NULL, 0);
    (void)snprintf(wanted, sizeof wanted, "\t %s%s-%s\r\n", prefix,
                   sodium_bin2hex(digits, sizeof digits, key, OCTO_KEY_BYTES),
                   sodium_bin2hex(check, sizeof check, sum, 4));
    octo_key_text(kind, key, text);
    EXPECT(strlen(text) == size && memcmp(text, wanted + 2, size) == 0);
    EXPECT(octo_key_parse(kind, wanted, size + 4, read, &error));
    EXPECT(memcmp(read, key, sizeof read) == 0);
    EXPECT(key_refused(other, text, size, other == OCTO_KEY_PUBLIC ? "a private" : "a public"));
    EXPECT(key_refused(kind, wanted, 2, kind == OCTO_KEY_PUBLIC ? "no public" : "no private"));
    EXPECT(key_refused(kind, text, start - 1, "begin") && key_refused(kind, text, start, "length"));
    for (size_t at = start; at < size; at += 8) {
        const char right = text[at];
        text[at] = 'x';
        EXPECT(key_refused(kind, text, size, "characters"));
        text[at] = right == '0' ? '1' : '0';
        EXPECT(key_refused(kind, text, size, right == '-' ? "characters" : "checksum"));
        text[at] = right;
    }
}

static void quotes_drill(void)
{
    char text[OCTO_LOG_QUOTE_BYTES], out[OCTO_LOG_QUOTE_BYTES];
    struct octo_buffer page = {.bytes = (uint8_t *)text, .capacity = sizeof text};
    uint32_t number = 0;

    memset(out, 'x', sizeof out);
    EXPECT(strcmp(octo_log_quote(" ~\"\\\x1f\x7f\xe9z", 7, out),
                  "\" ~\\x22\\x5c\\x1f\\x7f\\xe9\"") == 0);
    for (uint32_t plain = 0; plain < 4; plain++) {
        memset(text, '\n', sizeof text);
        memset(text, 'a', plain);
        EXPECT(strlen(octo_log_quote(text, sizeof text, out)) + 8 >= sizeof out);
    }
    octo_put_gauge(&page, "name", 7, "Help.");
    octo_put_seconds(&page, 2 * OCTO_SECOND + 30);
    EXPECT(strcmp(text, "# HELP name Help.\n# TYPE name gauge\nname 7\n2.000000030") == 0);
    EXPECT(octo_command_number("add  123456789", "add", &number) && number == 123456789);
    static const char *const wrong[] = {"add ", "add 1234567890", "add 1x", "sub 1"};
    for (uint32_t i = 0; i < LENGTH(wrong); i++)
        EXPECT(!octo_command_number(wrong[i], "add", &number));
}

void drill_of_texts(struct drill *drill)
{
    addresses_drill();
    key_drill(drill, OCTO_KEY_PUBLIC, OCTO_KEY_PRIVATE);
    key_drill(drill, OCTO_KEY_PRIVATE, OCTO_KEY_PUBLIC);
    quotes_drill();
}
