#include "server/peers/about.h"
#include "server/base/address.h"

#include <stdio.h>

static_assert(OCTO_SHIM_KEY_BYTES + OCTO_SHIM_ADDRESSES_MAX == OCTO_MEMBER_ABOUT_MAX,
              "key and addresses fill a member's about");

enum { AT_TERM = 1, AT_NUMBER = 5 }; /* These are offsets in the record of moves. */

/* A record that has lost a hash has this one, which stands for every address. */
#define HASH_ANY   UINT32_MAX
#define HASHES_MAX (OCTO_SHIM_ADDRESSES_MAX / OCTO_MOVE_HASH_BYTES + 3)

/* These are HASH_ANY and the hashes of all replaced addresses that are known, newest first. */
struct hashes {
    uint32_t items[HASHES_MAX];
    uint32_t count;
};

static bool address_ok(const char *text)
{
    struct octo_address address;

    return text != NULL && octo_address_parse(text, &address) == OCTO_ERR_OK && address.port != 0;
}

static bool node_ok(const struct octo_shim_node *node)
{
    static const uint8_t none[OCTO_SHIM_KEY_BYTES];

    return memcmp(node->public_key, none, sizeof none) != 0 && address_ok(node->address) &&
           (node->client_address == NULL || address_ok(node->client_address));
}

bool octo_about_encode(const struct octo_shim_node *node, struct octo_member *member)
{
    const bool both = node->client_address != NULL;
    char text[OCTO_SHIM_ADDRESSES_MAX + 1];

    member->about_size = 0;
    if (!node_ok(node))
        return false;
    const size_t size = (size_t)snprintf(text, sizeof text, "%s%s%s", node->address,
                                         both ? " " : "", both ? node->client_address : "");
    if (size >= sizeof text)
        return false;
    memcpy(member->about, node->public_key, OCTO_SHIM_KEY_BYTES);
    memcpy(member->about + OCTO_SHIM_KEY_BYTES, text, size);
    member->about_size = OCTO_SHIM_KEY_BYTES + (uint32_t)size;
    return true;
}

/* Returns the offset of the zero byte that begins the record of moves, or else about_size. */
static uint32_t addresses_end(const struct octo_member *member)
{
    uint32_t end = OCTO_SHIM_KEY_BYTES;

    while (end < member->about_size && member->about[end] != 0)
        end++;
    return end;
}

bool octo_about_decode(const struct octo_member *member, struct octo_shim_node *node,
                       char text[OCTO_SHIM_ADDRESSES_MAX + 1])
{
    octo_assert(member->about_size <= OCTO_MEMBER_ABOUT_MAX); /* The kernel accepts no more. */
    if (member->about_size <= OCTO_SHIM_KEY_BYTES)
        return false;
    const uint32_t size = addresses_end(member) - OCTO_SHIM_KEY_BYTES;
    const uint32_t rest = member->about_size - addresses_end(member);
    if (rest != 0 &&
        (rest < OCTO_MOVE_HEAD_BYTES || (rest - OCTO_MOVE_HEAD_BYTES) % OCTO_MOVE_HASH_BYTES != 0))
        return false;
    memcpy(text, member->about + OCTO_SHIM_KEY_BYTES, size);
    text[size] = '\0';
    char *space = strchr(text, ' ');
    if (space != NULL)
        *space++ = '\0';
    *node = (struct octo_shim_node){.address = text, .client_address = space};
    memcpy(node->public_key, member->about, OCTO_SHIM_KEY_BYTES);
    return node_ok(node);
}

/* ---- Moves ----------------------------------------------------------------------------------- */

static const uint8_t *record_of(const struct octo_member *member)
{
    return member->about + addresses_end(member);
}

static uint32_t address_hash(const char *address)
{
    return (uint32_t)octo_hash(address, strlen(address), 0);
}

bool octo_about_moved(const struct octo_member *member)
{
    char text[OCTO_SHIM_ADDRESSES_MAX + 1];
    struct octo_shim_node node;

    return addresses_end(member) < member->about_size && octo_about_decode(member, &node, text);
}

static bool has_hash(const struct octo_member *member, uint32_t hash)
{
    for (uint32_t at = addresses_end(member) + OCTO_MOVE_HEAD_BYTES; at < member->about_size;
         at += OCTO_MOVE_HASH_BYTES) {
        if (octo_get_u32(member->about + at) == hash)
            return true;
    }
    return false;
}

bool octo_about_overflowed(const struct octo_member *member)
{
    return has_hash(member, HASH_ANY);
}

bool octo_about_replaces(const struct octo_member *member, const char *address)
{
    return address != NULL &&
           (has_hash(member, address_hash(address)) || octo_about_overflowed(member));
}

static void hashes_add(struct hashes *hashes, uint32_t hash)
{
    for (uint32_t i = 0; i < hashes->count; i++) {
        if (hashes->items[i] == hash)
            return;
    }
    octo_assert(hashes->count < HASHES_MAX);
    hashes->items[hashes->count++] = hash;
}

/* The first of the hashes is HASH_ANY, which is needed only if the others do not fit. */
static void hashes_append(struct octo_member *member, const struct hashes *hashes, bool overflowed)
{
    const uint32_t capacity = (OCTO_MEMBER_ABOUT_MAX - member->about_size) / OCTO_MOVE_HASH_BYTES;
    const uint32_t first = overflowed || hashes->count - 1 > capacity ? 0 : 1;
    const uint32_t kept = (uint32_t)octo_min_u64(hashes->count - first, capacity);

    for (uint32_t i = 0; i < kept; i++) {
        octo_put_u32(member->about + member->about_size, hashes->items[first + i]);
        member->about_size += OCTO_MOVE_HASH_BYTES;
    }
}

bool octo_about_move(const struct octo_member *before, const struct octo_shim_node *node,
                     octo_term term, struct octo_member *after)
{
    char text[OCTO_SHIM_ADDRESSES_MAX + 1];
    struct octo_shim_node old;

    if (!octo_about_decode(before, &old, text))
        return false;
    struct octo_shim_node moved = old;
    moved.address = node->address;
    if (node->client_address != NULL)
        moved.client_address = node->client_address;
    if (!octo_about_encode(&moved, after) ||
        after->about_size > OCTO_SHIM_KEY_BYTES + OCTO_MOVE_ADDRESSES_MAX)
        return false;

    uint8_t *const record = after->about + after->about_size;
    const uint32_t earlier =
        octo_about_moved(before) ? octo_get_u16(record_of(before) + AT_NUMBER) : 0;
    record[0] = 0;
    octo_put_u32(record + AT_TERM, (uint32_t)term);
    octo_put_u16(record + AT_NUMBER, (uint16_t)(earlier % UINT16_MAX + 1)); /* 0 marks a restore. */
    after->about_size += OCTO_MOVE_HEAD_BYTES;

    struct hashes hashes = {.items = {HASH_ANY}, .count = 1};
    if (strcmp(old.address, moved.address) != 0)
        hashes_add(&hashes, address_hash(old.address));
    if (old.client_address != NULL && strcmp(old.client_address, moved.client_address) != 0)
        hashes_add(&hashes, address_hash(old.client_address));
    for (uint32_t at = addresses_end(before) + OCTO_MOVE_HEAD_BYTES; at < before->about_size;
         at += OCTO_MOVE_HASH_BYTES)
        hashes_add(&hashes, octo_get_u32(before->about + at));
    hashes_append(after, &hashes, octo_about_overflowed(before));
    return true;
}

void octo_about_restore(struct octo_member *member)
{
    if (octo_about_moved(member))
        octo_put_u16(member->about + addresses_end(member) + AT_NUMBER, 0);
}

bool octo_about_restored(const struct octo_member *member)
{
    return octo_get_u16(record_of(member) + AT_NUMBER) == 0;
}

/* Terms and numbers are stored without their high bits, and are compared as in RFC 1982. */
bool octo_about_precedes(const struct octo_member *member, octo_term term)
{
    const uint32_t ahead = (uint32_t)term - octo_get_u32(record_of(member) + AT_TERM);

    return ahead != 0 && ahead <= INT32_MAX;
}

bool octo_about_later(const struct octo_member *member, const struct octo_member *other)
{
    const uint32_t term = octo_get_u32(record_of(member) + AT_TERM);
    const uint16_t ahead = (uint16_t)(octo_get_u16(record_of(member) + AT_NUMBER) -
                                      octo_get_u16(record_of(other) + AT_NUMBER));

    if (term != octo_get_u32(record_of(other) + AT_TERM))
        return octo_about_precedes(other, term);
    return ahead != 0 && ahead <= INT16_MAX;
}
