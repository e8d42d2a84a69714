/* A connection to a server: bytes out, answers in. */
#ifndef OCTO_TOOLS_LOAD_LINK_H
#define OCTO_TOOLS_LOAD_LINK_H

#include "tools/load/answer.h"

#include <sys/socket.h>
#include <uv.h>

struct link;

/* The link's callbacks. `answered` may close the link. After `lost`, it is closed already. */
struct link_events {
    void (*opened)(void *owner);
    void (*answered)(void *owner, const struct answer *answer, uint64_t now); /* uv_hrtime */
    void (*settled)(void *owner, uint64_t now); /* all received answers have been delivered */
    void (*lost)(void *owner, const char *why);
};

/* link_open begins to connect. On failure it returns NULL and sets *why. */
struct link *link_open(uv_loop_t *loop, const struct sockaddr_storage *address,
                       const struct link_events *events, void *owner, const char **why);

/* link_write sends as much as it can at once, and keeps a copy of the rest. It returns false if the
 * connection broke. `lost` is then not called, and the caller must call link_close. */
bool link_write(struct link *link, const uint8_t *bytes, size_t size);

/* link_close closes the link. No callback follows, and the link must not be used again. */
void link_close(struct link *link);

#endif
