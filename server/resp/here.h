/* Commands that are answered here, without the cluster. */
#ifndef OCTO_SERVER_RESP_HERE_H
#define OCTO_SERVER_RESP_HERE_H

#include "server/resp/client.h"

#define RESP_NOAUTH "NOAUTH Authentication required."

/* The Redis whose commands and words these are: clients ask. */
#define RESP_REDIS_VERSION "7.2.4"

/* The arguments of a command, its name left out, from the next one on. */
struct resp_words {
    const uint8_t *at;
    uint32_t left;
};

/* resp_words_next returns the next argument; there must be one. */
struct octo_kv_argument resp_words_next(struct resp_words *words);

/* resp_words_few limits the arguments of a command that searches a table for each of them. If they
 * are too long, it replies an error and returns false. */
bool resp_words_few(struct octo_resp *client, struct resp_words words) OCTO_MUST_USE;

/* resp_word_is says whether word is text, upper or lower case. */
bool resp_word_is(struct octo_kv_argument word, const char *text);

/* A command that is answered here, or a subcommand of one: then `name` is "client|setname". */
struct resp_here {
    const char *name; /* in lower case */
    int8_t arity;     /* as Redis counts it: the name included, negative: at least so many */
    uint8_t flags;
    void (*run)(struct octo_resp *client, struct resp_words *words);
};

#define RESP_HERE_STRANGER    1u   /* also before the password */
#define RESP_HERE_AT_ONCE     2u   /* also between MULTI and EXEC */
#define RESP_HERE_SUBCOMMANDS 8u   /* If it has arguments, it only calls resp_here_sub. */
#define RESP_HERE_KV          128u /* only with the state machine `kv` */

/* resp_here_offered returns false for a command that the server's state machine cannot execute. */
bool resp_here_offered(const struct octo_resp *client, const struct resp_here *here);

/* resp_here answers the command that the parser has read, or says what is wrong with it. */
void resp_here(struct octo_resp *client);

/* resp_here_at returns the table's lines one after the other, position 0 first, and NULL after the
 * last. */
const struct resp_here *resp_here_at(uint32_t position);

/* resp_here_sub runs the subcommand that words begins with, of `count` in table. In a
 * transaction it checks the subcommand, and queues it. */
void resp_here_sub(struct octo_resp *client, const char *command, const struct resp_here *table,
                   uint32_t count, struct resp_words *words);

/* resp_help answers "HELP": title and lines, NULL behind the last. */
void resp_help(struct octo_resp *client, const char *const *lines);

/* A transaction. resp_multi_replies writes EXEC's answer from the replies of `done` calls, as
 * resp_put_replies does; resp_multi_over forgets it. */
bool resp_multi_replies(struct octo_resp *client, struct resp_piece *piece,
                        uint32_t done) OCTO_MUST_USE;
void resp_multi_over(struct octo_resp *client);

/* resp_multi_abort ends a transaction without effect. It replies the error, or else a null. */
void resp_multi_abort(struct octo_resp *client, const char *error);

/* resp_watch_answered takes the reply to a pending WATCH, and returns false if that is no revision.
 * resp_watch_guard begins a transaction with the call that verifies the watched keys. */
bool resp_watch_answered(struct octo_resp *client, struct resp_piece reply) OCTO_MUST_USE;
void resp_watch_guard(struct octo_resp *client);
void resp_watch_clear(struct octo_resp *client);

/* resp_watch_failed follows the error reply to a WATCH. resp_watch_settle follows each command, and
 * closes the connection if that was such a WATCH and no byte is `unread` behind it. */
void resp_watch_failed(struct octo_resp *client);
void resp_watch_settle(struct octo_resp *client, size_t unread);

/* resp_sentinel_referred returns true, once for each referral, if SENTINEL has just sent a client
 * from the same host to this node. */
bool resp_sentinel_referred(struct octo_resp *client);

/* resp_subscription_count returns to how many channels, or patterns, the client has subscribed. */
uint32_t resp_subscription_count(const struct octo_resp *client, bool patterns);

/* resp_multi_refused says that a command was refused: if it should have been queued, EXEC fails. */
void resp_multi_refused(struct octo_resp *client);

/* resp_multi_forbids refuses a command and returns true if a transaction is being queued. */
bool resp_multi_forbids(struct octo_resp *client, const char *name) OCTO_MUST_USE;

/* resp_multi_queue keeps a command that is answered here for EXEC: number `here` of the table. */
void resp_multi_queue(struct octo_resp *client, uint32_t here);

void resp_multi(struct octo_resp *client, struct resp_words *words);
void resp_exec(struct octo_resp *client, struct resp_words *words);
void resp_discard(struct octo_resp *client, struct resp_words *words);
void resp_unwatch(struct octo_resp *client, struct resp_words *words);
void resp_sentinel(struct octo_resp *client, struct resp_words *words);
void resp_role(struct octo_resp *client, struct resp_words *words);
void resp_subscribe(struct octo_resp *client, struct resp_words *words);
void resp_psubscribe(struct octo_resp *client, struct resp_words *words);
void resp_unsubscribe(struct octo_resp *client, struct resp_words *words);
void resp_punsubscribe(struct octo_resp *client, struct resp_words *words);
void resp_auth(struct octo_resp *client, struct resp_words *words);
void resp_hello(struct octo_resp *client, struct resp_words *words);
void resp_reset(struct octo_resp *client, struct resp_words *words);
void resp_client(struct octo_resp *client, struct resp_words *words);
void resp_command(struct octo_resp *client, struct resp_words *words);
void resp_config(struct octo_resp *client, struct resp_words *words);
void resp_info(struct octo_resp *client, struct resp_words *words);

#endif
