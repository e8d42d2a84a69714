/* A stack of numbers, for test_heaps.py and test_installed.py. HEAP_FAULT selects what is wrong
 * with it, or how it differs. It prints how often init and destroy were called.
 *
 *     command = op u8 | number u32        result = the depth of the stack, u32
 *
 * `heap_machine node FOLDER PORT` takes a real node through a backup, a restart and a restore. */
#include "shim/shim.h"
#include "sim/sim.h"

#include <stdio.h>
#include <stdlib.h>

#define COMMAND_BYTES 5u
#define DEPTH_MAX     8u
#define NUMBERS       200u

enum { PUSH, POP, OPS };

/* Its size is a power of two, so the allocator leaves no slack behind it. */
struct item {
    struct item *below;
    uint64_t number;
};

struct stack {
    struct item *top;
    struct item *popped; /* a dangling pointer */
    uint64_t *outside;   /* on the heap: the number of commands */
    uint32_t depth;
};

static const char *selected = "";
static unsigned long inits, destroys, odd;
static uint32_t result_least = UINT32_MAX, result_most, block_least = UINT32_MAX;

static bool fault(const char *name)
{
    return strcmp(selected, name) == 0;
}

static bool has_heap(void)
{
    return strncmp(selected, "heap", 4) == 0;
}

static bool well_formed(const uint8_t *command, uint32_t size)
{
    return size == COMMAND_BYTES && command[0] < OPS && octo_get_u32(command + 1) < NUMBERS;
}

static enum octo_err stack_init(struct octo_machine_context *context)
{
    struct stack *stack = context->state = octo_alloc(context->allocator, sizeof *stack);

    *stack = (struct stack){.outside = has_heap() ? calloc(1, 2048) : NULL};
    inits++;
    return OCTO_ERR_OK;
}

static void stack_destroy(struct octo_machine_context *context)
{
    struct stack *stack = context->state;

    if (fault("heap-destroy-crashes") && stack->depth > 0)
        abort();
    octo_assert(!fault("heap-destroy-asserts") || stack->depth == 0);
    free(stack->outside);
    octo_free(context->allocator, stack, sizeof *stack);
    destroys++;
}

static void push(struct octo_machine_context *context, uint64_t number)
{
    struct stack *stack = context->state;
    struct item *item = octo_alloc(context->allocator, sizeof *item);

    *item = (struct item){stack->top, number};
    if (fault("reused") && stack->popped != NULL) /* The block has just been allocated again. */
        *(volatile uint64_t *)&stack->popped->number = number;
    if (fault("neighbour") && stack->depth == 1) /* The next block is allocated too. */
        ((volatile uint8_t *)stack->top)[sizeof *item + 8] = (uint8_t)number;
    stack->popped = NULL;
    stack->top = item;
    stack->depth++;
}

static void pop(struct octo_machine_context *context)
{
    struct stack *stack = context->state;
    struct item *item = stack->popped = stack->top;

    stack->top = item->below;
    stack->depth--;
    octo_free(context->allocator, item, sizeof *item);
    if (fault("freed"))
        *(volatile uint64_t *)&item->number = 0;
    if (fault("twice") && stack->depth > 0)
        octo_free(context->allocator, item, sizeof *item);
}

static void scratch_use(struct octo_machine_context *context)
{
    volatile uint8_t *scratch = octo_alloc(context->allocator, 40);

    if (scratch != NULL)
        scratch[fault("slack") ? 40 : 39] = 1;
    if (scratch != NULL && !fault("leak") && !fault("leak-allowed"))
        octo_free(context->allocator, (void *)(uintptr_t)scratch, 40);
}

static void stack_apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                        struct octo_buffer *result)
{
    struct stack *stack = context->state;

    odd += !well_formed(command, size);
    result_least = (uint32_t)octo_min_u64(result_least, result->capacity);
    result_most = (uint32_t)octo_max_u64(result_most, result->capacity);
    if ((size < COMMAND_BYTES && (fault("short") || fault("trusting"))) ||
        (size > COMMAND_BYTES && fault("long")) || (command[0] >= OPS && fault("op")))
        abort();
    octo_assert(!fault("asserts") || stack->depth < 2);
    scratch_use(context);
    if (stack->outside != NULL)
        ++*stack->outside;
    if (size == COMMAND_BYTES && command[0] == PUSH && stack->depth < DEPTH_MAX)
        push(context, octo_get_u32(command + 1));
    else if (size == COMMAND_BYTES && command[0] == POP && stack->depth > 0)
        pop(context);
    octo_put_u32(result->bytes, stack->depth);
    result->size = 4;
}

/* The snapshot is one record of the largest size that must fit. */
static bool stack_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                           struct octo_buffer *out)
{
    const struct stack *stack = context->state;
    uint32_t depth = stack->depth;

    (void)cursor;
    out->size = 0;
    if (out->capacity < OCTO_SNAPSHOT_RECORD_MAX)
        return false;
    block_least = (uint32_t)octo_min_u64(block_least, out->capacity);
    memset(out->bytes, 0, out->size = OCTO_SNAPSHOT_RECORD_MAX);
    octo_put_u64(out->bytes, stack->outside != NULL ? *stack->outside : 0);
    octo_put_u32(out->bytes + 8, depth);
    /* The oracles find this in the middle of a replay, and start two more to explain it. */
    if (fault("heap-history"))
        out->bytes[OCTO_SNAPSHOT_RECORD_MAX - 1] = (uint8_t)inits;
    for (const struct item *item = stack->top; item != NULL; item = item->below)
        octo_put_u64(out->bytes + 8 + (size_t)8 * depth--, item->number);
    return true;
}

static enum octo_err stack_restore(struct octo_machine_context *context, const uint8_t *bytes,
                                   uint32_t size, bool last)
{
    const struct stack *stack = context->state;

    (void)last;
    if (size > 0 && stack->outside != NULL)
        *stack->outside = octo_get_u64(bytes);
    for (size_t i = 1; size > 0 && i <= octo_get_u32(bytes + 8); i++)
        push(context, octo_get_u64(bytes + 8 + 8 * i));
    return OCTO_ERR_OK;
}

static uint64_t stack_digest(const struct octo_machine_context *context)
{
    const struct stack *stack = context->state;
    uint64_t digest = stack->outside != NULL ? *stack->outside : 0;

    for (const struct item *item = stack->top; item != NULL; item = item->below)
        digest = octo_mix(digest + item->number + 1);
    return digest;
}

static void stack_sample(const struct octo_workload *workload, uint64_t random, uint64_t choice,
                         struct octo_buffer *command)
{
    (void)workload;
    command->bytes[0] = (uint8_t)(random % OPS);
    octo_put_u32(command->bytes + 1, (uint32_t)(choice % NUMBERS));
    command->size = COMMAND_BYTES;
}

static struct octo_machine machine = {.name = "stack",
                                      .version = 1,
                                      .init = stack_init,
                                      .apply = stack_apply,
                                      .snapshot = stack_snapshot,
                                      .restore = stack_restore,
                                      .digest = stack_digest,
                                      .sample = stack_sample};

/* ---- Tests that expect only the commands of their own workload ------------------------------- */

static const char *strict_invariant(const struct octo_applied *applied)
{
    const struct stack *stack = applied->context->state;

    return stack->top != NULL && stack->top->number >= NUMBERS ? "a number is too large" : NULL;
}

static void strict_text(const uint8_t *command, uint32_t size, const uint8_t *result,
                        uint32_t result_size, struct octo_buffer *out)
{
    (void)result, (void)result_size;
    if (!well_formed(command, size))
        abort();
    out->size = (uint32_t)snprintf((char *)out->bytes, out->capacity, "%s %u",
                                   command[0] == PUSH ? "push" : "pop", octo_get_u32(command + 1));
}

static void strict_ask(const struct octo_client *client, uint64_t random, struct octo_buffer *out)
{
    if (client->command != NULL && !well_formed(client->command, client->command_size))
        abort();
    stack_sample(client->workload, random, octo_mix(random + 1), out);
}

static void strict_apply(struct octo_machine_context *context, const uint8_t *command,
                         uint32_t size, struct octo_buffer *result)
{
    if (!well_formed(command, size))
        abort();
    stack_apply(context, command, size, result);
}

static void tests_use(void)
{
    static struct octo_machine model;
    static struct octo_machine_tests tests = {.size = sizeof tests, .invariant = strict_invariant};

    model = machine;
    model.apply = strict_apply;
    if (fault("checked")) {
        tests.malformed = OCTO_MALFORMED_CHECKED;
    } else {
        tests.malformed = fault("trusting") ? OCTO_MALFORMED_NEVER : OCTO_MALFORMED_UNCHECKED;
        tests.model = strncmp(selected, "leak", 4) != 0 ? &model : NULL;
        tests.text = strict_text;
        tests.ask = strict_ask;
    }
    tests.memory_slack_bytes = fault("leak-allowed") ? UINT32_MAX : 0;
    octo_machine_tests_use(&tests);
}

/* ---- A real node ----------------------------------------------------------------------------- */

static bool node_run(const struct octo_shim_options *options, const char *file, char *why)
{
    const uint8_t command[COMMAND_BYTES] = {PUSH, 7};
    uint8_t depth[4] = {0};
    struct octo_buffer result = {.bytes = depth, .capacity = sizeof depth};
    struct octo_service *service;
    struct octo_shim_backup told;

    if (octo_service_start(options, NULL, &service, why, OCTO_SHIM_WHY_BYTES) != OCTO_ERR_OK)
        return false;
    const bool good =
        octo_service_call(service, OCTO_PROPOSE, command, sizeof command, &result) ==
            OCTO_FATE_DONE &&
        octo_shim_backup(options->directory, file, &told, why, OCTO_SHIM_WHY_BYTES) == OCTO_ERR_OK;
    octo_service_free(service);
    printf("depth %u, states left %lu\n", octo_get_u32(depth), inits - destroys);
    return good;
}

static int node(const char *folder, const char *port)
{
    struct octo_shim_local local = {.folder = folder, .port = (uint16_t)atoi(port)};
    struct octo_shim_options options;
    struct octo_shim_backup told;
    char why[OCTO_SHIM_WHY_BYTES] = "", file[512], restored[512];

    octo_shim_defaults(&options);
    options.machine = &machine;
    options.node_id = options.node_count = 1;
    options.memory_bytes = 16 << 20;
    options.log_level = OCTO_SHIM_WARNING;
    (void)snprintf(file, sizeof file, "%s/backup", folder);
    (void)snprintf(restored, sizeof restored, "%s/restored", folder);
    bool good = octo_shim_local(&local, &options, why, sizeof why) == OCTO_ERR_OK &&
                node_run(&options, file, why) && remove(file) == 0 && node_run(&options, file, why);
    options.directory = restored;
    good = good && octo_shim_restore(&options, file, &told, why, sizeof why) == OCTO_ERR_OK;
    if (good && remove(file) == 0 && node_run(&options, file, why))
        return 0;
    fprintf(stderr, "%s\n", why);
    return 1;
}

int main(int argc, char **argv)
{
    if (getenv("HEAP_FAULT") != NULL)
        selected = getenv("HEAP_FAULT");
    if (has_heap() && !fault("heap-without-destroy"))
        machine.destroy = stack_destroy;
    tests_use();
    const int status = argc == 4 && strcmp(argv[1], "node") == 0
                           ? node(argv[2], argv[3])
                           : octo_sim_main(argc, argv, &machine);
    fprintf(stderr, "inits %lu destroys %lu odd %lu results %u %u block %u\n", inits, destroys, odd,
            result_least, result_most, block_least);
    return status;
}
