/* This is the content of a file, in the cache and on the disk. It is sparse: only the blocks that
 * were written take memory. */
#ifndef OCTO_VFS_FILES_CONTENT_H
#define OCTO_VFS_FILES_CONTENT_H

#include "vfs/files/requests.h"
#include "vfs/pool/pool.h"

#define FS_SECTOR ((uint64_t)OCTO_FS_SECTOR_BYTES)
#define FS_BLOCK  ((uint64_t)OCTO_FS_BLOCK_BYTES)

enum fs_side { FS_CACHED, FS_DURABLE };

/* A page holds one block. The arrays are indexed by enum fs_side. Bytes beyond the size are 0. */
struct fs_page {
    uint8_t *bytes[2];
    bool used[2];          /* The block has been written, and is no hole. */
    uint8_t unreadable[2]; /* Bit n stands for sector n. */
    bool modified;         /* It has changed since the last power loss. */
    bool failed;           /* A sync has failed to write it, and takes it for clean. */
};

/* Space is reserved where the newest range that covers it says so. */
struct fs_range {
    struct fs_range *older;
    uint64_t from, to;
    bool reserves, durable;
};

/* A zeroed content is empty. */
struct fs_content {
    uint64_t size[2];
    void *root; /* This is a radix tree. With a height of 0, it is the first page. */
    uint32_t height;
    struct fs_range *ranges;
    uint64_t failed_pages;
    uint64_t cleared_from, cleared_to; /* Pages in this range of bytes may have become unused. */
    bool modified;
};

/* simfs_page returns the page of a block, or NULL. simfs_page_next returns the first page from
 * block *number on and sets *number to its block, or returns NULL. */
struct fs_page *simfs_page(const struct fs_content *content, uint64_t number);
struct fs_page *simfs_page_next(const struct fs_content *content, uint64_t *number);
void simfs_page_fail(struct fs_content *content, struct fs_page *page, bool failed);

/* simfs_prepare creates the pages for the bytes from .. to - 1, and adds their memory to *cost. It
 * returns false if the pool is exhausted. */
bool simfs_prepare(struct block_pool *pool, struct fs_content *content, uint64_t from, uint64_t to,
                   size_t *cost) OCTO_MUST_USE;

/* simfs_put writes prepared bytes, and extends the size to their end. simfs_get reads bytes of the
 * cached side. simfs_clear turns bytes into a hole. simfs_grow never lowers the size. */
void simfs_put(struct fs_content *content, enum fs_side side, uint64_t offset, const void *data,
               uint64_t size);
void simfs_get(const struct fs_content *content, uint64_t offset, void *buffer, uint64_t size);
void simfs_clear(struct fs_content *content, enum fs_side side, uint64_t from, uint64_t to);
void simfs_resize(struct fs_content *content, enum fs_side side, uint64_t size);
void simfs_grow(struct fs_content *content, enum fs_side side, uint64_t size);

/* simfs_preload appends durable bytes to a file without unsynced changes. It returns false if the
 * pool is exhausted. */
bool simfs_preload(struct block_pool *pool, struct fs_content *content, const void *data,
                   uint64_t size) OCTO_MUST_USE;

/* simfs_readable returns where the first unreadable sector in from .. to - 1 begins, but at least
 * `from`. If there is none, it returns `to`. */
uint64_t simfs_readable(const struct fs_content *content, uint64_t from, uint64_t to);

/* simfs_reserved returns the end of the reserved space that begins at `at`, or else `at`. */
uint64_t simfs_reserved(const struct fs_content *content, uint64_t at);

/* simfs_page_reset gives the cached side of a page the durable state, and simfs_content_reset does
 * so for the size and all pages. */
void simfs_page_reset(struct fs_content *content, struct fs_page *page);
void simfs_content_reset(struct fs_content *content);

/* simfs_content_settle frees what is unused. The file must have no unsynced change. */
void simfs_content_settle(struct block_pool *pool, struct fs_content *content);
void simfs_content_free(struct block_pool *pool, struct fs_content *content);

#endif
