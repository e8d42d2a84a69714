/* A growing run of bytes in the host's memory. A zeroed one is empty. */
#ifndef OCTO_SERVER_RESP_BLOCK_H
#define OCTO_SERVER_RESP_BLOCK_H

#include "server/resp/resp.h"

struct resp_block {
    uint8_t *bytes; /* NULL if capacity is 0; moves when it grows */
    size_t size;
    size_t capacity;
};

/* resp_block_reserve makes room for `more` bytes behind size. false: the host has none left; the
 * block is as it was. */
bool resp_block_reserve(const struct octo_resp_memory *memory, struct resp_block *block,
                        size_t more) OCTO_MUST_USE;

/* Bytes that somebody reads on from. */
struct resp_piece {
    const uint8_t *at;
    size_t left;
};

/* resp_block_piece is what stands from `from` on, valid until the block grows. */
struct resp_piece resp_block_piece(const struct resp_block *block, size_t from);

/* resp_block_empty forgets the bytes; a large block goes back to the host. */
void resp_block_empty(const struct octo_resp_memory *memory, struct resp_block *block);

void resp_block_free(const struct octo_resp_memory *memory, struct resp_block *block);

#endif
