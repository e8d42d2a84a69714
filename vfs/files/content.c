/* The sparse content of a file: a radix tree of pages, and the space that is reserved. */
#include "vfs/files/content.h"

#define FAN_BITS   6u
#define FAN        (1u << FAN_BITS)
#define NODE_BYTES (FAN * sizeof(void *))
#define HEIGHT_MAX 5u
static_assert(OCTO_FS_FILE_BYTES_MAX / FS_BLOCK <= 1ull << FAN_BITS * HEIGHT_MAX, "a file fits");

/* ---- Pages ----------------------------------------------------------------------------------- */

/* Returns the page, or else NULL and the level of the subtree that is missing. */
static struct fs_page *descend(const struct fs_content *content, uint64_t number, uint32_t *level)
{
    void *node = content->root;

    for (*level = content->height; *level > 0 && node != NULL;)
        node = ((void **)node)[number >> FAN_BITS * --*level & (FAN - 1)];
    return node;
}

static bool in_tree(const struct fs_content *content, uint64_t number)
{
    return number >> FAN_BITS * content->height == 0;
}

struct fs_page *simfs_page(const struct fs_content *content, uint64_t number)
{
    uint32_t level;

    return in_tree(content, number) ? descend(content, number, &level) : NULL;
}

struct fs_page *simfs_page_next(const struct fs_content *content, uint64_t *number)
{
    for (uint32_t level; in_tree(content, *number);) {
        struct fs_page *const page = descend(content, *number, &level);
        if (page != NULL)
            return page;
        *number = ((*number >> FAN_BITS * level) + 1) << FAN_BITS * level;
    }
    return NULL;
}

void simfs_page_fail(struct fs_content *content, struct fs_page *page, bool failed)
{
    content->failed_pages = content->failed_pages - page->failed + failed;
    page->failed = failed;
}

static void *zeroed(struct block_pool *pool, size_t size, size_t *cost)
{
    void *const block = pool_try(pool, size);

    *cost += size;
    return block != NULL ? memset(block, 0, size) : NULL;
}

static bool page_make(struct block_pool *pool, struct fs_content *content, uint64_t number,
                      size_t *cost)
{
    for (; !in_tree(content, number); content->height++) {
        if (content->root == NULL)
            continue;
        void **const node = zeroed(pool, NODE_BYTES, cost);
        if (node == NULL)
            return false;
        node[0] = content->root;
        content->root = node;
    }
    void **link = &content->root;
    for (uint32_t level = content->height; level-- > 0;) {
        if (*link == NULL && (*link = zeroed(pool, NODE_BYTES, cost)) == NULL)
            return false;
        link = (void **)*link + (number >> FAN_BITS * level & (FAN - 1));
    }
    if (*link != NULL)
        return true;
    struct fs_page *const page = zeroed(pool, sizeof *page, cost);
    uint8_t *const bytes = page != NULL ? zeroed(pool, 2 * FS_BLOCK, cost) : NULL;
    if (bytes == NULL) {
        pool_give(pool, page, sizeof *page);
        return false;
    }
    *page = (struct fs_page){.bytes = {bytes, bytes + FS_BLOCK}};
    *link = page;
    return true;
}

bool simfs_prepare(struct block_pool *pool, struct fs_content *content, uint64_t from, uint64_t to,
                   size_t *cost)
{
    for (uint64_t number = from / FS_BLOCK; number * FS_BLOCK < to; number++) {
        if (!page_make(pool, content, number, cost))
            return false;
    }
    return true;
}

/* Frees the nodes above a block that have become empty. */
static void path_prune(struct block_pool *pool, void **const links[HEIGHT_MAX + 1], uint32_t height)
{
    for (uint32_t level = 1; level <= height; level++) {
        void **const node = *links[level];
        for (uint32_t i = 0; i < FAN; i++) {
            if (node[i] != NULL)
                return;
        }
        pool_give(pool, node, NODE_BYTES);
        *links[level] = NULL;
    }
}

static void page_free(struct block_pool *pool, struct fs_content *content, uint64_t number)
{
    void **links[HEIGHT_MAX + 1];

    links[content->height] = &content->root;
    for (uint32_t level = content->height; level-- > 0;)
        links[level] = (void **)*links[level + 1] + (number >> FAN_BITS * level & (FAN - 1));
    struct fs_page *const page = *links[0];
    octo_assert(page != NULL);
    simfs_page_fail(content, page, false);
    pool_give(pool, page->bytes[0], 2 * FS_BLOCK);
    pool_give(pool, page, sizeof *page);
    *links[0] = NULL;
    path_prune(pool, links, content->height);
}

/* ---- Bytes ----------------------------------------------------------------------------------- */

/* Notes a change of the bytes from .. to - 1 of a block. A sector that is replaced up to the end of
 * the file is readable again. */
static void page_touch(struct fs_content *content, struct fs_page *page, enum fs_side side,
                       uint64_t from, uint64_t to)
{
    const uint64_t base = from / FS_BLOCK * FS_BLOCK;
    const uint64_t first = (from - base + FS_SECTOR - 1) / FS_SECTOR;
    const uint64_t end = (to - base + (to >= content->size[side] ? FS_SECTOR - 1 : 0)) / FS_SECTOR;

    if (first < end)
        page->unreadable[side] &= (uint8_t) ~((1u << end) - (1u << first));
    page->modified = content->modified = true;
}

static uint64_t block_end(uint64_t at)
{
    return (at / FS_BLOCK + 1) * FS_BLOCK;
}

void simfs_grow(struct fs_content *content, enum fs_side side, uint64_t size)
{
    content->size[side] = octo_max_u64(content->size[side], size);
}

void simfs_put(struct fs_content *content, enum fs_side side, uint64_t offset, const void *data,
               uint64_t size)
{
    for (uint64_t at = offset, end; at < offset + size; at = end) {
        struct fs_page *const page = simfs_page(content, at / FS_BLOCK);
        octo_assert(page != NULL);
        end = octo_min_u64(block_end(at), offset + size);
        memcpy(page->bytes[side] + at % FS_BLOCK, (const uint8_t *)data + (at - offset), end - at);
        page->used[side] = true;
        page_touch(content, page, side, at, end);
        simfs_grow(content, side, end);
    }
}

bool simfs_preload(struct block_pool *pool, struct fs_content *content, const void *data,
                   uint64_t size)
{
    const uint64_t at = content->size[FS_DURABLE];
    size_t cost = 0;

    if (!simfs_prepare(pool, content, at, at + size, &cost))
        return false;
    simfs_put(content, FS_CACHED, at, data, size);
    simfs_put(content, FS_DURABLE, at, data, size);
    return true;
}

void simfs_get(const struct fs_content *content, uint64_t offset, void *buffer, uint64_t size)
{
    for (uint64_t at = offset, end; at < offset + size; at = end) {
        const struct fs_page *const page = simfs_page(content, at / FS_BLOCK);
        uint8_t *const into = (uint8_t *)buffer + (at - offset);
        end = octo_min_u64(block_end(at), offset + size);
        if (page != NULL)
            memcpy(into, page->bytes[FS_CACHED] + at % FS_BLOCK, end - at);
        else
            memset(into, 0, end - at);
    }
}

static void cleared_note(struct fs_content *content, uint64_t number)
{
    const bool first = content->cleared_to == 0;

    content->cleared_from =
        first ? number * FS_BLOCK : octo_min_u64(content->cleared_from, number * FS_BLOCK);
    content->cleared_to = octo_max_u64(content->cleared_to, (number + 1) * FS_BLOCK);
}

void simfs_clear(struct fs_content *content, enum fs_side side, uint64_t from, uint64_t to)
{
    struct fs_page *page;

    for (uint64_t number = from / FS_BLOCK;
         (page = simfs_page_next(content, &number)) != NULL && number * FS_BLOCK < to; number++) {
        const uint64_t at = octo_max_u64(from, number * FS_BLOCK);
        const uint64_t end = octo_min_u64(to, block_end(at));
        if (!page->used[side] || at >= end)
            continue;
        memset(page->bytes[side] + at % FS_BLOCK, 0, end - at);
        page_touch(content, page, side, at, end);
        if (end - at < FS_BLOCK)
            continue;
        page->used[side] = false;
        if (side == FS_CACHED)
            simfs_page_fail(content, page, false);
        cleared_note(content, number);
    }
}

void simfs_resize(struct fs_content *content, enum fs_side side, uint64_t size)
{
    if (size < content->size[side])
        simfs_clear(content, side, size, block_end(content->size[side]));
    content->size[side] = size;
}

uint64_t simfs_readable(const struct fs_content *content, uint64_t from, uint64_t to)
{
    const struct fs_page *page;

    for (uint64_t number = from / FS_BLOCK;
         (page = simfs_page_next(content, &number)) != NULL && number * FS_BLOCK < to; number++) {
        for (uint32_t bad = page->unreadable[FS_CACHED]; bad != 0; bad &= bad - 1) {
            const uint64_t at = number * FS_BLOCK + (uint64_t)__builtin_ctz(bad) * FS_SECTOR;
            if (at + FS_SECTOR > from)
                return octo_min_u64(octo_max_u64(at, from), to);
        }
    }
    return to;
}

uint64_t simfs_reserved(const struct fs_content *content, uint64_t at)
{
    uint64_t end = UINT64_MAX;

    for (const struct fs_range *range = content->ranges; range != NULL; range = range->older) {
        if (range->from <= at && at < range->to)
            return range->reserves ? octo_min_u64(end, range->to) : at;
        if (range->from > at)
            end = octo_min_u64(end, range->from);
    }
    return at;
}

/* ---- The whole content ----------------------------------------------------------------------- */

void simfs_page_reset(struct fs_content *content, struct fs_page *page)
{
    memcpy(page->bytes[FS_CACHED], page->bytes[FS_DURABLE], FS_BLOCK);
    page->used[FS_CACHED] = page->used[FS_DURABLE];
    page->unreadable[FS_CACHED] = page->unreadable[FS_DURABLE];
    simfs_page_fail(content, page, false);
}

void simfs_content_reset(struct fs_content *content)
{
    struct fs_page *page;

    for (uint64_t number = 0;
         content->modified && (page = simfs_page_next(content, &number)) != NULL; number++) {
        if (page->modified)
            simfs_page_reset(content, page);
        if (!page->used[FS_DURABLE])
            cleared_note(content, number);
        page->modified = false;
    }
    content->size[FS_CACHED] = content->size[FS_DURABLE];
    content->modified = false;
}

/* A range goes if its change was lost, or if the newest one covers it. */
static void ranges_settle(struct block_pool *pool, struct fs_content *content)
{
    const struct fs_range *newest = NULL;

    for (struct fs_range **link = &content->ranges, *range; (range = *link) != NULL;) {
        if (range->durable &&
            (newest == NULL || range->from < newest->from || range->to > newest->to)) {
            newest = newest != NULL ? newest : range;
            link = &range->older;
            continue;
        }
        *link = range->older;
        pool_give(pool, range, sizeof *range);
    }
}

void simfs_content_settle(struct block_pool *pool, struct fs_content *content)
{
    const struct fs_page *page;

    for (uint64_t number = content->cleared_from / FS_BLOCK;
         (page = simfs_page_next(content, &number)) != NULL &&
         number * FS_BLOCK < content->cleared_to;
         number++) {
        if (!page->used[FS_CACHED] && !page->used[FS_DURABLE])
            page_free(pool, content, number);
    }
    content->cleared_from = content->cleared_to = 0;
    ranges_settle(pool, content);
}

void simfs_content_free(struct block_pool *pool, struct fs_content *content)
{
    for (uint64_t number = 0; simfs_page_next(content, &number) != NULL; number++)
        page_free(pool, content, number);
    for (struct fs_range *range = content->ranges; range != NULL; range = range->older)
        range->durable = false;
    ranges_settle(pool, content);
}
