/* The commands of docs/kernel/library.md: SESSION, ONCE and AWAIT for every state machine, and
 * PROPOSE and QUERY for a user's. Each is a request of its own, which no other command joins. */
#ifndef OCTO_SERVER_RESP_REMOTE_H
#define OCTO_SERVER_RESP_REMOTE_H

#include "server/resp/resp.h"

struct resp_words;

/* This describes the command that is being read or is in flight. It is zero for other commands. */
struct resp_remote {
    enum {
        RESP_REMOTE_NONE = 0,
        RESP_REMOTE_CALLS, /* ONCE or AWAIT precedes a command or a transaction of `kv`. */
        RESP_REMOTE_PROPOSE,
        RESP_REMOTE_QUERY,
        RESP_REMOTE_OPEN,
        RESP_REMOTE_CLOSE,
    } kind;
    bool frees;
    octo_client_id session;
    uint64_t sequence;
    bool awaits;
    uint32_t wait_ms;
    uint64_t tag;
};

void resp_session(struct octo_resp *client, struct resp_words *words);
void resp_once(struct octo_resp *client, struct resp_words *words);
void resp_await(struct octo_resp *client, struct resp_words *words);
void resp_propose(struct octo_resp *client, struct resp_words *words);
void resp_query(struct octo_resp *client, struct resp_words *words);

/* resp_remote_request completes the request for such a command. */
void resp_remote_request(struct octo_resp *client, struct octo_resp_request *request);

/* resp_remote_reply begins the reply to such a command. It returns true if the reply is complete,
 * and false if the usual reply to the calls must follow. */
bool resp_remote_reply(struct octo_resp *client, enum octo_resp_outcome fate, const uint8_t *result,
                       uint32_t size) OCTO_MUST_USE;

#endif
