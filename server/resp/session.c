/* Who the client is and how it speaks: AUTH, HELLO, RESET. */
#include "server/resp/here.h"
#include "server/resp/label.h"
#include "server/resp/reply.h"

#include <sodium.h>

static_assert(OCTO_RESP_HASH_BYTES >= crypto_generichash_BYTES_MIN &&
                  OCTO_RESP_HASH_BYTES <= crypto_generichash_BYTES_MAX &&
                  OCTO_RESP_SALT_BYTES >= crypto_generichash_KEYBYTES_MIN,
              "BLAKE2b takes them");

/* ---- The password ---------------------------------------------------------------------------- */

static void hash(const uint8_t salt[OCTO_RESP_SALT_BYTES], const void *password, size_t size,
                 uint8_t out[OCTO_RESP_HASH_BYTES])
{
    const int failed =
        crypto_generichash(out, OCTO_RESP_HASH_BYTES, password, size, salt, OCTO_RESP_SALT_BYTES);
    octo_assert(failed == 0);
}

void octo_resp_server_password(struct octo_resp_server *server,
                               const uint8_t salt[OCTO_RESP_SALT_BYTES], const void *password,
                               size_t size)
{
    memcpy(server->password_salt, salt, OCTO_RESP_SALT_BYTES);
    hash(salt, password, size, server->password_hashes[0]);
    memcpy(server->password_hashes[1], server->password_hashes[0], OCTO_RESP_HASH_BYTES);
    server->password = true;
}

void octo_resp_server_second_password(struct octo_resp_server *server, const void *password,
                                      size_t size)
{
    octo_assert(server->password);
    hash(server->password_salt, password, size, server->password_hashes[1]);
}

static bool is_accepted(const struct octo_resp_server *server,
                        const uint8_t hashed[OCTO_RESP_HASH_BYTES])
{
    const bool first = sodium_memcmp(hashed, server->password_hashes[0], OCTO_RESP_HASH_BYTES) == 0;
    const bool second =
        sodium_memcmp(hashed, server->password_hashes[1], OCTO_RESP_HASH_BYTES) == 0;

    return server->password && (first || second);
}

/* How long it takes tells nothing but the length of what was tried. */
static bool password_take(struct octo_resp *client, struct octo_kv_argument tried)
{
    uint8_t hashed[OCTO_RESP_HASH_BYTES];

    hash(client->server->password_salt, tried.bytes, tried.size, hashed);
    if (!is_accepted(client->server, hashed))
        return false;
    client->access = RESP_ACCESS_PASSWORD;
    memcpy(client->password_hash, hashed, sizeof hashed);
    return true;
}

bool octo_resp_anonymous(const struct octo_resp *client)
{
    return client->access == RESP_ACCESS_ANONYMOUS;
}

/* Without a password, RESET would admit an anonymous client, whose user nobody has checked. */
bool octo_resp_revoke(struct octo_resp *client)
{
    const bool stays = client->access == RESP_ACCESS_PASSWORD
                           ? is_accepted(client->server, client->password_hash)
                           : client->server->password == octo_resp_anonymous(client);

    if (!stays)
        resp_client_close(client, OCTO_RESP_CLOSING_REVOKED);
    return !stays;
}

/* The only user there is. Without a password any will do for it, as in Redis. */
static bool authenticate(struct octo_resp *client, struct octo_kv_argument user,
                         struct octo_kv_argument password)
{
    const bool good = resp_word_is(user, "default") &&
                      (!client->server->password || password_take(client, password));
    if (good)
        resp_client_known(client, true);
    else
        resp_put_error(client, "WRONGPASS invalid username-password pair or user is disabled.");
    return good;
}

void resp_auth(struct octo_resp *client, struct resp_words *words)
{
    struct octo_kv_argument user = {(const uint8_t *)"default", 7};

    if (words->left > 2) {
        resp_put_error(client, "ERR syntax error");
        return;
    }
    if (words->left == 1 && !client->server->password) {
        resp_put_error(client, "ERR AUTH <password> called without any password configured for the "
                               "default user. Are you sure your configuration is correct?");
        return;
    }
    if (words->left == 2)
        user = resp_words_next(words);
    if (authenticate(client, user, resp_words_next(words)))
        resp_put_ok(client);
}

/* ---- HELLO ----------------------------------------------------------------------------------- */

/* What HELLO asks for; it takes effect as a whole. */
struct hello {
    uint32_t protocol;
    bool named;
    char name[RESP_LABEL_BYTES];
    bool authenticates;
    struct octo_kv_argument user;
    struct octo_kv_argument password;
};

static bool hello_read(struct octo_resp *client, struct resp_words *words, struct hello *hello)
{
    int64_t version = 0;

    if (words->left == 0)
        return true;
    const struct octo_kv_argument first = resp_words_next(words);
    if (!resp_integer(first.bytes, first.size, &version)) {
        resp_put_error(client, "ERR Protocol version is not an integer or out of range");
        return false;
    }
    if (version < 2 || version > 3) {
        resp_put_error(client, "NOPROTO unsupported protocol version");
        return false;
    }
    hello->protocol = (uint32_t)version;
    while (words->left > 0) {
        const struct octo_kv_argument option = resp_words_next(words);
        if (resp_word_is(option, "auth") && words->left >= 2) {
            hello->authenticates = true;
            hello->user = resp_words_next(words);
            hello->password = resp_words_next(words);
        } else if (resp_word_is(option, "setname") && words->left >= 1) {
            hello->named = true;
            if (!resp_label_set(client, hello->name, resp_words_next(words), "Client names"))
                return false;
        } else {
            resp_put_errorf(client, "ERR Syntax error in HELLO option '%.*s'",
                            (int)octo_min_u64(option.size, RESP_NAME_MAX),
                            (const char *)option.bytes);
            return false;
        }
    }
    return true;
}

static void hello_reply(struct octo_resp *client)
{
    const struct octo_resp_facts *facts = &client->server->facts;

    resp_put_map(client, 7);
    resp_put_text(client, "server");
    resp_put_text(client, "redis");
    resp_put_text(client, "version");
    resp_put_text(client, RESP_REDIS_VERSION);
    resp_put_text(client, "proto");
    resp_put_integer(client, client->protocol);
    resp_put_text(client, "id");
    resp_put_integer(client, (int64_t)client->id);
    resp_put_text(client, "mode");
    resp_put_text(client, "standalone");
    resp_put_text(client, "role");
    resp_put_text(client, facts->leader == facts->node ? "master" : "replica");
    resp_put_text(client, "modules");
    resp_put_array(client, 0);
}

void resp_hello(struct octo_resp *client, struct resp_words *words)
{
    struct hello hello = {.protocol = client->protocol};

    if (!hello_read(client, words, &hello))
        return;
    if (hello.authenticates && !authenticate(client, hello.user, hello.password))
        return;
    if (!client->known) {
        resp_put_error(client,
                       "NOAUTH HELLO must be called with the client already authenticated, "
                       "otherwise the HELLO <proto> AUTH <user> <pass> option can be used to "
                       "authenticate the client and select the RESP protocol version at the same "
                       "time");
        return;
    }
    if (hello.named)
        memcpy(client->name, hello.name, sizeof client->name);
    client->protocol = hello.protocol;
    hello_reply(client);
}

/* ---- RESET ----------------------------------------------------------------------------------- */

void resp_reset(struct octo_resp *client, struct resp_words *words)
{
    (void)words;
    resp_multi_over(client);
    resp_flow_clear(client);
    resp_watch_clear(client);
    client->subscriptions = 0;
    resp_client_known(client, !client->server->password);
    client->protocol = 2;
    client->stale = false;
    if (client->mute != RESP_MUTE_THIS) /* CLIENT REPLY SKIP also applies to RESET. */
        client->mute = RESP_MUTE_NONE;
    client->name[0] = 0;
    resp_put_status(client, "RESET");
}
