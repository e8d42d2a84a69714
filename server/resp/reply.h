/* Replies: written in the protocol that the client speaks. */
#ifndef OCTO_SERVER_RESP_REPLY_H
#define OCTO_SERVER_RESP_REPLY_H

#include "server/resp/client.h"

/* resp_put writes bytes as they are. All of these write nothing while the client wants no replies,
 * and close the connection when there is no memory or too much is not read. */
void resp_put(struct octo_resp *client, const void *bytes, size_t size);

void resp_put_ok(struct octo_resp *client);
void resp_put_status(struct octo_resp *client, const char *text);
void resp_put_integer(struct octo_resp *client, int64_t value);
void resp_put_null(struct octo_resp *client);
void resp_put_null_array(struct octo_resp *client);
void resp_put_bulk(struct octo_resp *client, const void *bytes, size_t size);
void resp_put_text(struct octo_resp *client, const char *text); /* a bulk string */

/* resp_put_page writes text for people (INFO): RESP3 has a type for it. */
void resp_put_page(struct octo_resp *client, const char *text, size_t size);

/* What follows belongs to it: `count` elements, or pairs of key and value. */
void resp_put_array(struct octo_resp *client, uint64_t count);
void resp_put_set(struct octo_resp *client, uint64_t count);
void resp_put_push(struct octo_resp *client, uint64_t count);
void resp_put_map(struct octo_resp *client, uint64_t pairs);

/* resp_put_error writes an error; text begins with its code ("ERR ..."). Line ends become blanks.
 */
void resp_put_error(struct octo_resp *client, const char *text);
void resp_put_errorf(struct octo_resp *client, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* resp_put_replies passes on `count` replies of the machine, which writes RESP3, and moves piece
 * behind them. false: they are none; some may have been written. */
bool resp_put_replies(struct octo_resp *client, struct resp_piece *piece,
                      uint32_t count) OCTO_MUST_USE;

#endif
