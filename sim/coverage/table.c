#include "kernel/kernel.h"
#include "sim/coverage/coverage.h"

#include <stdatomic.h>
#include <sys/mman.h>
#include <unistd.h>

#define WORDS         (1u << 27) /* 1 GiB, for about 30 million points */
#define RESERVE_WORDS (1u << 17) /* of them, for modules without points */

static struct {
    struct coverage_module *_Atomic modules;
    _Atomic uint64_t used, image_bytes;
    uint64_t words[WORDS];
} * shared;

static int images = -1;
static uint64_t file_limit;

bool coverage_open(void)
{
    void *const memory = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE,
                              MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    shared = memory != MAP_FAILED ? memory : NULL;
    coverage_images_renew();
    return images >= 0;
}

void coverage_close(void)
{
    if (shared != NULL)
        (void)munmap(shared, sizeof *shared);
    shared = NULL;
    coverage_images_renew();
}

bool coverage_is_open(void)
{
    return shared != NULL;
}

void coverage_limit(uint64_t file_bytes)
{
    file_limit = file_bytes;
}

uint64_t coverage_file_limit(void)
{
    return file_limit;
}

int coverage_images(void)
{
    return images;
}

void coverage_images_renew(void)
{
    if (images >= 0)
        (void)close(images);
    images = shared != NULL ? memfd_create("octo-coverage", MFD_CLOEXEC) : -1;
}

struct coverage_module *coverage_modules(void)
{
    return shared->modules;
}

struct coverage_module *coverage_find(uint64_t digest)
{
    struct coverage_module *module = shared->modules;

    while (module != NULL && module->digest != digest)
        module = module->next;
    return module;
}

static void *allocate(uint64_t size, uint64_t limit)
{
    const uint64_t words = size / sizeof(uint64_t) + 1;

    for (uint64_t at = shared->used; at + words <= limit;) {
        if (atomic_compare_exchange_weak(&shared->used, &at, at + words))
            return shared->words + at;
    }
    return NULL;
}

static void *append(uint8_t **end, const void *bytes, size_t size)
{
    void *const start = *end;

    if (bytes != NULL)
        memcpy(start, bytes, size);
    *end += size;
    return start;
}

static struct coverage_module *module_copy(const struct coverage_module *from)
{
    const size_t count = from->count, path = strlen(from->path) + 1;
    const size_t omission = strlen(from->omission) + 1;
    const size_t each = sizeof *from->seeds + sizeof *from->points + sizeof *from->unsaved;
    uint8_t *end = allocate(sizeof *from + count * each + from->text_bytes + path + omission,
                            count > 0 ? WORDS - RESERVE_WORDS : WORDS);

    if (end == NULL)
        return NULL;
    struct coverage_module *const module = append(&end, from, sizeof *from);
    module->seeds = append(&end, NULL, count * sizeof *from->seeds);
    module->points = append(&end, from->points, count * sizeof *from->points);
    module->unsaved = append(&end, NULL, count * sizeof *from->unsaved);
    module->text = append(&end, from->text, from->text_bytes);
    module->path = append(&end, from->path, path);
    module->omission = append(&end, from->omission, omission);
    module->image_offset = atomic_fetch_add(&shared->image_bytes, from->image_bytes);
    module->has_unsaved = true;
    for (size_t i = 0; i < count; i++)
        atomic_init(&module->seeds[i], COVERAGE_NEVER);
    return module;
}

struct coverage_module *coverage_add(const struct coverage_module *module)
{
    for (struct coverage_module *copy = NULL;;) {
        struct coverage_module *first = shared->modules;
        struct coverage_module *const known = coverage_find(module->digest);
        if (known != NULL)
            return known;
        if (copy == NULL && (copy = module_copy(module)) == NULL)
            return NULL;
        copy->next = first;
        if (atomic_compare_exchange_strong(&shared->modules, &first, copy))
            return copy;
    }
}

void coverage_reach(struct coverage_module *module, uint32_t point, uint64_t seed)
{
    octo_assert(point < module->count);
    seed = octo_min_u64(seed, COVERAGE_NEVER - 1);
    for (uint64_t lowest = module->seeds[point];
         seed < lowest && !atomic_compare_exchange_weak(&module->seeds[point], &lowest, seed);) {
    }
    module->unsaved[point] = true;
    module->has_unsaved = true;
}

void coverage_omit(const char *path, const char *why)
{
    (void)coverage_add(&(struct coverage_module){.digest = octo_hash(path, strlen(path), 1),
                                                 .path = path,
                                                 .omission = why,
                                                 .text = "",
                                                 .text_bytes = 1});
}
