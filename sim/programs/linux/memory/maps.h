/* The memory maps of an address space. Private to sim/programs/linux/.
 *
 * The table has every page that a program may touch. The model checks each call against it, chooses
 * the addresses, and only then has the real kernel make the same change. So neither the layout nor
 * an error depends on the host. Addresses and sizes are in bytes, and are multiples of PAGE_BYTES
 * unless a comment says otherwise. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_MAPS_H
#define OCTO_SIM_PROGRAMS_LINUX_MAPS_H

#include "sim/programs/linux/files/files.h"

#include <sys/mman.h>

#define ADDRESS_MIN       0x10000ull                              /* vm.mmap_min_addr */
#define ADDRESS_END       0x7ffffffff000ull                       /* of user space */
#define PLACES_END        0x7ffff7000000ull                       /* New maps go down from here. */
#define MAPS_MAX          65530u                                  /* vm.max_map_count */
#define STACK_USUAL_START (TRACER_STACK_END - TRACER_STACK_BYTES) /* that of a new program */

/* This is a half-open range of addresses. */
struct span {
    uint64_t start, end;
};

enum map_kind {
    KIND_ANONYMOUS = 1, /* If it is shared, it has an inode without a name. */
    KIND_FILE,
    KIND_SEGMENT, /* of System V shared memory */
    KIND_HEAP,
    KIND_STACK,     /* of the first thread */
    KIND_SIMULATOR, /* the vDSO and the clocks, which a program must not change */
};

struct map {
    uint64_t start, end;
    enum map_kind kind;
    uint32_t protection; /* PROT_READ, PROT_WRITE and PROT_EXEC */
    struct inode *inode; /* NULL: the memory is private and anonymous. */
    uint64_t offset;     /* of `start` in the inode */
    struct file *file; /* The map keeps it open, with its locks. NULL unless mmap was given one. */
    bool shared;
    bool stores; /* It is shared, and is or may become writable. */
    bool locked, grows_down;
    bool skips_fork, wiped_by_fork; /* MADV_DONTFORK, MADV_WIPEONFORK */
    bool guarded;                   /* See pages.c. */
};

#define WATCHED_SITES (TRACER_WATCHES - 1)

/* A thread is preempted at the start of a stretch, or at a site in a file or in generated code. */
enum point { POINT_START, POINT_FILE, POINT_GENERATED, POINTS };

/* This is for the preemption of the threads that share an address space; see threads.h. */
struct space_threads {
    uint64_t period; /* 0: it has had only one thread */
    octo_time_ns period_ends;
    uint64_t renewed; /* The latest test of a suite has begun in the period with this number. */
    octo_time_ns delayed_ns[2]; /* the sums of the drawn delays; the second is of generated code */
    bool is_go;
    uint64_t watched[WATCHED_SITES]; /* the armed sites of generated code, or 0 */
    uint32_t scouts_left;            /* See generated.c. */
    uint32_t heat[POINTS];           /* from recent preemptions */
    /* These are for locks.c. A word has the slot of its hash, until another one takes that. */
    struct lock_word {
        uint64_t address;
        uint32_t holder;   /* the thread or goroutine that has last compared it, or 0 */
        uint16_t releases; /* so far */
        uint8_t free;      /* the low byte that the holder has expected */
    } locks[256];
    uint64_t paused_rank;      /* A thread is delayed after the release of a lock with this rank, */
    octo_time_ns paused_until; /* until then. */
    uint8_t contexts[2048]; /* These count hits by a hash of the site, its caller and the thread. */
};

/* Invariants: the maps are not empty, are sorted, and do not overlap. Each holds a reference to its
 * inode and to its file. Processes that were cloned with CLONE_VM have the same address space. */
struct address_space {
    struct computer *computer;
    uint64_t id; /* unique in the run */
    uint32_t users;
    struct map *maps;
    uint32_t count, capacity;
    uint32_t storing_count;        /* of maps of files that have `stores` */
    uint64_t heap_start, heap_end; /* The end is not aligned. */
    struct stack_layout layout;
    uint64_t stack_start;           /* of the first thread, as RLIMIT_STACK has set it */
    bool locks_new_maps;            /* MCL_FUTURE */
    bool guarded;                   /* Some map may be. */
    struct breakpoint *breakpoints; /* See threads.h. */
    uint32_t breakpoint_count, breakpoint_capacity;
    struct aio_context *aio_contexts; /* A copy of the space has none. */
    struct space_threads threads;
};

/* ---- maps.c ---------------------------------------------------------------------------------- */

/* A pointer to a map is valid until the table changes. maps_find returns the map that holds any
 * address, or NULL. maps_next returns the next map that overlaps a span, or NULL. It begins with
 * the first if `map` is NULL. */
struct map *maps_find(const struct address_space *space, uint64_t address);
struct map *maps_next(const struct address_space *space, struct span span, struct map *map);
#define FOR_MAPS(name, space, span) \
    for (struct map * (name) = NULL; ((name) = maps_next((space), (span), (name))) != NULL;)
#define ALL_ADDRESSES ((struct span){0, ADDRESS_END})

/* map_part returns the part of a span that lies in a map. */
struct span map_part(const struct map *map, struct span span);
/* maps_first_hole returns the first address of a span that is not mapped, or span.end. */
uint64_t maps_first_hole(const struct address_space *space, struct span span);
/* maps_free_place returns the highest address within `bounds` that has `size` free bytes, or 0. */
uint64_t maps_free_place(const struct address_space *space, struct span bounds, uint64_t size);

/* maps_insert replaces whatever the place of the new map has. It takes its own references. */
void maps_insert(struct address_space *space, struct map added);
void maps_remove(struct address_space *space, struct span span);
/* These surround a change to the maps in a span. After maps_split, none reaches beyond it. */
void maps_split(struct address_space *space, struct span span);
void maps_merge(struct address_space *space, struct span span);

/* These are what the limits count. `data` is private and writable, and is no stack. */
struct space_sizes {
    uint64_t total, data, locked, stack;
};

struct space_sizes maps_sizes(const struct address_space *space, struct span span);
bool map_is_data(const struct map *map);
bool map_is_counted(const struct map *map);

/* ---- memory.c -------------------------------------------------------------------------------- */

/* span_of rounds a size up to whole pages. False: the address is not aligned, or the end wraps. */
bool span_of(uint64_t address, uint64_t size, struct span *span);
/* memory_map is mmap for the map `added`, whose addresses it sets. Of the flags, it heeds those
 * that place a map. It returns the result of the call, as memory_unmap does. */
int64_t memory_map(struct thread *thread, struct map added, struct span wanted, uint32_t flags);
int64_t memory_unmap(struct thread *thread, struct span span);
/* memory_create makes an open inode of zeros without a name. It returns as inode_open does. */
int64_t memory_create(struct thread *thread, uint64_t size, struct inode **inode);
/* memory_call has the real kernel make a call that the model has found valid. It returns the
 * result, or CALL_SETTLED if the host lacks memory. */
int64_t memory_call(struct thread *thread, uint64_t number, const uint64_t arguments[6]);

/* ---- aio.c ----------------------------------------------------------------------------------- */

void aio_drop(struct address_space *space);

/* ---- pages.c --------------------------------------------------------------------------------- */

/* pages_unguard gives all maps the protection that the table has. */
void pages_unguard(struct thread *thread);

#endif
