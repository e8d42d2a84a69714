/* Counts how often each key has occurred, in an extendible hash table of 64-bit fingerprints.
 *
 * A page holds up to PAGE_FULL words. Each word has the upper 40 bits of a fingerprint, and a
 * count. A full page is split by one more bit of the fingerprint, so the table grows by a page at a
 * time, and no large region is ever cleared or moved. Two keys with the same fingerprint share a
 * count. That is rare, harmless, and the same in every run. */
#include "sim/world/world.h"

#define PAGE_WORDS      512u
#define PAGE_FULL       384u /* three quarters */
#define DEPTH_FIRST_MAX 6u
#define DEPTH_MAX       20u

#define COUNT_BITS 24u
#define COUNT_MASK ((1ull << COUNT_BITS) - 1)

#define RECENT_BITS 7u

struct attempts_page {
    uint32_t depth; /* number of fingerprint bits that all words in this page share */
    uint32_t used;
    uint64_t words[PAGE_WORDS]; /* tag << COUNT_BITS | count; 0 is free (counts begin at 1) */
};

/* A recently used key, and its word. */
struct attempts_recent {
    uint64_t who; /* 0: free (a real key has a nonzero purpose) */
    uint64_t identity[2];
    uint64_t *word;
};

struct octo_attempts {
    struct octo_arena *arena;
    struct attempts_page **pages; /* by the lowest `depth` bits of the fingerprint */
    uint32_t depth;
    struct attempts_recent recent[1u << RECENT_BITS]; /* cleared when words move */
};

static struct attempts_page *page_create(struct octo_arena *arena, uint32_t depth)
{
    struct attempts_page *page = octo_arena_alloc(arena, sizeof *page);
    if (page == NULL)
        return NULL;
    memset(page, 0, sizeof *page);
    page->depth = depth;
    return page;
}

struct octo_attempts *attempts_create(struct octo_arena *arena, uint64_t keys)
{
    struct octo_attempts *attempts = octo_arena_alloc(arena, sizeof *attempts);
    if (attempts == NULL)
        return NULL;
    *attempts = (struct octo_attempts){.arena = arena};
    while (attempts->depth < DEPTH_FIRST_MAX && PAGE_FULL << attempts->depth < keys)
        attempts->depth++;
    attempts->pages = octo_arena_alloc(arena, sizeof(struct attempts_page *) << attempts->depth);
    if (attempts->pages == NULL)
        return NULL;
    for (uint32_t i = 0; i < 1u << attempts->depth; i++) {
        attempts->pages[i] = page_create(arena, attempts->depth);
        if (attempts->pages[i] == NULL)
            return NULL;
    }
    return attempts;
}

/* Returns the word of a tag, or the free word where it would go. The page is never completely full.
 * A tag holds all bits that locate a word: its page (the lowest DEPTH_MAX bits) and its position in
 * the page. */
static uint64_t *page_find(struct attempts_page *page, uint64_t tag)
{
    uint32_t at = (uint32_t)(tag >> DEPTH_MAX) % PAGE_WORDS;
    while (page->words[at] != 0 && page->words[at] >> COUNT_BITS != tag)
        at = (at + 1) % PAGE_WORDS;
    return &page->words[at];
}

static void directory_double(struct octo_attempts *attempts)
{
    const size_t count = (size_t)1 << attempts->depth;
    struct attempts_page **pages = octo_arena_alloc(attempts->arena, 2 * count * sizeof *pages);
    octo_assert(pages != NULL);
    memcpy(pages, attempts->pages, count * sizeof *pages);
    memcpy(pages + count, attempts->pages, count * sizeof *pages);
    attempts->pages = pages;
    attempts->depth++;
}

/* Moves half of a page's words, those with the next bit set, to a new one. */
__attribute__((noinline)) static void page_split(struct octo_attempts *attempts,
                                                 struct attempts_page *page)
{
    octo_assert(page->depth < DEPTH_MAX);
    if (page->depth == attempts->depth)
        directory_double(attempts);
    memset(attempts->recent, 0, sizeof attempts->recent);

    uint64_t words[PAGE_WORDS];
    memcpy(words, page->words, sizeof words);
    const uint32_t bit = 1u << page->depth;
    struct attempts_page *other = page_create(attempts->arena, page->depth + 1);
    octo_assert(other != NULL);
    memset(page->words, 0, sizeof page->words);
    page->depth++;
    page->used = 0;
    for (uint32_t i = 0; i < PAGE_WORDS; i++) {
        if (words[i] == 0)
            continue;
        const uint64_t tag = words[i] >> COUNT_BITS;
        struct attempts_page *home = (tag & bit) != 0 ? other : page;
        *page_find(home, tag) = words[i];
        home->used++;
    }
    for (uint32_t i = 0; i < 1u << attempts->depth; i++) {
        if (attempts->pages[i] == page && (i & bit) != 0)
            attempts->pages[i] = other;
    }
}

static inline uint64_t who_of(const struct octo_key *key)
{
    return (uint64_t)key->purpose | (uint64_t)key->detail << 8 | (uint64_t)key->actor << 16 |
           (uint64_t)key->target << 24 | (uint64_t)key->incarnation << 32;
}

/* Returns the word of a key. A new word has the count 0, and must be incremented at once. */
static inline uint64_t *word_of(struct octo_attempts *attempts, const struct octo_key *key)
{
    const uint64_t half = octo_fold(who_of(key) ^ OCTO_FOLD_A, key->identity[0] ^ OCTO_FOLD_B);
    const uint64_t tag = octo_fold(half ^ key->identity[1], OCTO_FOLD_C) >> COUNT_BITS;

    for (;;) {
        struct attempts_page *page = attempts->pages[tag & ((1u << attempts->depth) - 1)];
        uint64_t *word = page_find(page, tag);
        if (*word != 0)
            return word;
        if (page->used < PAGE_FULL) {
            *word = tag << COUNT_BITS;
            page->used++;
            return word;
        }
        page_split(attempts, page);
    }
}

static uint32_t word_count(uint64_t *word)
{
    const uint32_t before = (uint32_t)(*word & COUNT_MASK);

    if (before < COUNT_MASK)
        *word += 1;
    return before;
}

uint32_t world_attempt(struct octo_world *world, const struct octo_key *key)
{
    return word_count(word_of(world->attempts, key));
}

uint32_t world_attempt_often(struct octo_world *world, const struct octo_key *key)
{
    const uint64_t who = who_of(key);
    const uint64_t spread = (who + (key->identity[0] << 20)) * OCTO_SPLITMIX_STEP;
    struct attempts_recent *recent = &world->attempts->recent[spread >> (64 - RECENT_BITS)];

    if (recent->who != who || recent->identity[0] != key->identity[0] ||
        recent->identity[1] != key->identity[1]) {
        uint64_t *word = word_of(world->attempts, key);
        *recent = (struct attempts_recent){who, {key->identity[0], key->identity[1]}, word};
    }
    return word_count(recent->word);
}
