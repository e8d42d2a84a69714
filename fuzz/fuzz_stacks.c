/* The memory of a process, as sim/programs/stacks/ reads the stacks of Python, Go and Java. The
 * input lies at BASE. Every walk ends, and the summary has only whole lines of printable text. */
#include "fuzz/replay.h"
#include "sim/programs/stacks/stacks.h"

#include <string.h>

#define BASE  0x1000u
#define STEPS 100000u

struct process {
    const uint8_t *bytes;
    size_t size;
    struct stack_summary summary;
    uint32_t visits;
};

static bool page_read(void *context, uint64_t address, uint8_t page[GUEST_PAGE_BYTES])
{
    const struct process *const process = context;
    const uint64_t offset = address - BASE;

    if (offset >= process->size)
        return false;
    memset(page, 0, GUEST_PAGE_BYTES);
    memcpy(page, process->bytes + offset, octo_min_u64(process->size - offset, GUEST_PAGE_BYTES));
    return true;
}

static void stack_take(void *context, const struct source_stack *stack)
{
    struct process *const process = context;
    const struct thread_activity activity = {.call = "futex"};

    octo_assert(stack->count > 0 && stack->count <= SOURCE_FRAMES_MAX);
    summary_add(&process->summary, (struct stack_origin){process->visits++ % 2, "program"}, stack,
                stack->thread != 0 ? &activity : NULL);
}

/* The first byte is the minor version of Python, 'J' for Java, or anything else for Go. The
 * layout of Java follows it, in two bytes for each member. */
static void summary_make(const uint8_t *data, size_t size, char *text, size_t capacity)
{
    static const struct guest_thread thread = {7, BASE, BASE + 0x700, 1, BASE + 0x740};
    static const char *const names[] = {"n1", "n2"};
    struct process process = {.bytes = data, .size = size};
    struct guest guest = {page_read, stack_take, &process, &thread, 1, .steps_left = STEPS};

    if (size > 0 && data[0] == 'J') {
        struct java_layout layout;
        java_layout_read(&guest, guest_word(&guest, BASE + 8), guest_word(&guest, BASE + 16),
                         &layout);
        layout.found = guest_word(&guest, BASE + 24);
        for (uint64_t i = 0; i < JAVA_MEMBERS_MAX; i++)
            layout.values[i] = guest_number(&guest, BASE + 32 + 2 * i, 2);
        java_read(&guest, &layout);
    } else if (size > 0 && !python_read(&guest, BASE, data[0])) {
        (void)go_read(&guest, go_module_find(&guest, BASE, BASE + size));
    }
    guest_release(&guest);
    (void)summary_end(&process.summary, names, text, capacity);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char text[2048];

    summary_make(data, size, text, sizeof text);
    for (const char *at = text; *at != '\0'; at++)
        octo_assert(*at == '\n' || (*at >= ' ' && *at <= '~' && at[1] != '\0'));
    return 0;
}

struct image {
    uint8_t bytes[0x800];
};

static void words_put(struct image *image, size_t offset, const uint64_t *words, size_t size)
{
    memcpy(image->bytes + offset, words, size);
}
#define PUT(offset, ...)                                         \
    words_put(&image, (offset), (const uint64_t[]){__VA_ARGS__}, \
              sizeof(const uint64_t[]){__VA_ARGS__})
#define TEXT(offset, text) memcpy(image.bytes + (offset), (text), sizeof(text))
#define AT(offset)         (BASE + (uint64_t)(offset))

static void seed_check(const char *directory, const char *name, const struct image *image,
                       const char *wanted)
{
    char text[2048];

    summary_make(image->bytes, sizeof image->bytes, text, sizeof text);
    octo_assert(strstr(text, wanted) != NULL);
    seed_put(directory, name, image->bytes, sizeof image->bytes);
}

/* The frame of its thread is its own caller, and its coroutine awaits itself. */
static void python_seed(const char *directory)
{
    struct image image = {{12}};

    PUT(40, AT(0x40));                               /* the interpreter */
    PUT(0x40 + 72, AT(0x100), AT(0x500), AT(0x500)); /* its thread, and a list of the collector */
    PUT(0x100 + 56, AT(0x100 + 64), AT(0x200));
    PUT(0x100 + 136, 1);
    PUT(0x200, AT(0x280), AT(0x200)); /* the frame */
    PUT(0x200 + 56, AT(0x280 + 194));
    PUT(0x280 + 8, AT(0x380)); /* its code */
    PUT(0x280 + 64, 10ull << 32);
    PUT(0x280 + 112, AT(0x400), 0, AT(0x400), AT(0x440));
    PUT(0x380 + 24, AT(0x3c0), AT(0x3c8)); /* two types */
    TEXT(0x3c0, "code\0\0\0\0coroutine");
    PUT(0x400 + 16, 4, 0, 0x64, 0x74696177);                /* a string */
    PUT(0x440 + 16, 5, 0, 0x04e80000d8);                    /* the lines */
    PUT(0x500, AT(0x40 + 80), AT(0x40 + 80), 1, AT(0x388)); /* the coroutine */
    PUT(0x510 + 64, 0xffull << 24, AT(0x280));
    PUT(0x510 + 72 + 64, 1, AT(0x510));
    seed_check(directory, "python", &image, "wait at wait:13\n");
}

/* Its one function is at the address 0x100000, and has a call inlined. */
static void go_seed(const char *directory)
{
    struct image image = {{0}};

    PUT(8, AT(0x200), AT(0x248), 32, 0, AT(0x280), 0, 0, AT(0x290), 0, 0, AT(0x2a0), 0, 0,
        AT(0x300), 0, 0, AT(0x2e0), 2);
    PUT(8 + 8 * 22, 0x100000, 0x100040, 0, 0, 0, 0, AT(0x400), AT(0x420));
    PUT(8 + 8 * 40, AT(0x380));
    PUT(0x200, 0x08010000fffffff1);
    TEXT(0x248, "\0main.main\0main.wait");
    TEXT(0x290, "main.go");
    TEXT(0x2a0, "\0\x02\x40\0\x10\x40\0\0\x08\x02\x38"); /* 0; 7; first -1 and then 0 */
    PUT(0x300, 1ull << 32, 0, 1 | 1ull << 32, 4 | 3ull << 32, 0, 4ull << 24, 7ull << 32);
    PUT(0x380, 11ull << 32);                   /* the inlined call */
    PUT(0x400, AT(0x420), 1, 1, 0, AT(0x500)); /* the list */
    PUT(0x500, AT(0x600), AT(0x700), 0, UINT64_MAX, 0, 0, 0, AT(0x680), 0x100010);
    PUT(0x500 + 8 * 16, AT(0x6f0), 0, 4, 1);
    seed_check(directory, "go", &image, "main.wait at main.go:7\n      main.main at main.go:7\n");
}

void fuzz_seeds(const char *directory)
{
    python_seed(directory);
    go_seed(directory);
}
