/* The metadata of a member: its key, its addresses, and the addresses from which it has moved
 * (docs/internals/formats.md, "Members"). Pure; private to server/. */
#ifndef OCTO_SERVER_PEERS_ABOUT_H
#define OCTO_SERVER_PEERS_ABOUT_H

#include "server/options.h"

#define OCTO_MOVE_HEAD_BYTES 7u /* These are the separator, the term and the number. */
#define OCTO_MOVE_HASH_BYTES 4u
/* The addresses of a member that moves have at most this many bytes, including one separator. */
#define OCTO_MOVE_ADDRESSES_MAX \
    (OCTO_SHIM_ADDRESSES_MAX - OCTO_MOVE_HEAD_BYTES - 2 * OCTO_MOVE_HASH_BYTES)

/* octo_about_encode writes a node's key and addresses into member->about. It returns false and
 * leaves that empty if the key is missing, an address is invalid, or the addresses are longer than
 * OCTO_SHIM_ADDRESSES_MAX. */
bool octo_about_encode(const struct octo_shim_node *node, struct octo_member *member);

/* octo_about_decode reads them into *node, whose strings then point into `text` and whose id is 0.
 * It returns false for data that neither octo_about_encode nor octo_about_move would write. */
bool octo_about_decode(const struct octo_member *member, struct octo_shim_node *node,
                       char text[OCTO_SHIM_ADDRESSES_MAX + 1]) OCTO_MUST_USE;

/* octo_about_move writes the metadata of a member that the leader of `term` gives the addresses of
 * `node`. It keeps the key of `before`, and its client address unless `node` has one. If the
 * replaced addresses do not all fit, the record overflows, for good. It returns false if `before`
 * or an address is invalid, or if the addresses are longer than OCTO_MOVE_ADDRESSES_MAX. */
bool octo_about_move(const struct octo_member *before, const struct octo_shim_node *node,
                     octo_term term, struct octo_member *after) OCTO_MUST_USE;

/* octo_about_moved returns true if the metadata is valid, and comes from a move. The other
 * functions require that of their arguments. */
bool octo_about_moved(const struct octo_member *member);

/* octo_about_replaces returns true if a move may have replaced this address, spelled in this way.
 * That holds for every address but NULL once octo_about_overflowed returns true. */
bool octo_about_replaces(const struct octo_member *member, const char *address);
bool octo_about_overflowed(const struct octo_member *member);

/* octo_about_restore marks the move, if there is one, as that of an earlier cluster.
 * octo_about_restored returns true for such a move. */
void octo_about_restore(struct octo_member *member);
bool octo_about_restored(const struct octo_member *member);

/* octo_about_later returns true if the first of two moves of a member was begun later.
 * octo_about_precedes returns true if the move was begun before `term`. */
bool octo_about_later(const struct octo_member *member, const struct octo_member *other);
bool octo_about_precedes(const struct octo_member *member, octo_term term);

#endif
