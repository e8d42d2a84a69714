/* These are the engine and the state machine of test_verdicts.py. WRONG names their mistake. A
 * mistake that comes in two variants takes the one that the tunable `variant` selects. */
#include "sim/engine_raft.h"
#include "sim/sim.h"
#include "sim/farm/farm.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#define APART __attribute__((noinline))

enum kind { ASK, GRANT, REFUSAL };

struct packet {
    uint64_t kind, term;
};

struct node {
    struct octo_at *at;
    uint32_t id;
    uint64_t term;
    uint64_t sums[64];
};

static const char *mistake = "";
static volatile int sink;
static uint64_t calls; /* This outlives a run. */

static bool wrong(const char *name)
{
    return strcmp(mistake, name) == 0;
}

/* ---- Sites. The assembler names are those that rustc gives, in its two schemes. -------------- */

APART static void pool_free(void *block)
{
    octo_heap_free(octo_here(), block);
    sink = 1;
}

APART static void drop_batch(void *block)
{
    pool_free(block);
    sink = 2;
}

APART static void drop_request(void *block)
{
    pool_free(block);
    sink = 3;
}

APART static void *make_batch(void)
{
    void *const block = octo_heap_alloc(octo_here(), 24);

    sink = 4;
    return block;
}

void rust_abort(void) __asm__("_RNvNtNtNtCs6j3v_3std3sys3pal4unix14abort_internal");
void rust_unwrap(void) __asm__("_ZN4core6option13unwrap_failed17h0123456789abcdefE");
void rust_append(void) __asm__("_RINvMs_NtCsa1_5store3logINtB5_3LoghE6appendRShEB7_");
void rust_drop(void) __asm__(
    "_ZN46_$LT$store..Log$u20$as$u20$core..ops..Drop$GT$4drop17hfedcba9876543210E");

APART void rust_abort(void)
{
    if (sink >= 0)
        abort();
}

APART void rust_unwrap(void)
{
    rust_abort();
    sink = 5;
}

APART void rust_append(void)
{
    rust_unwrap();
    sink = 6;
}

APART void rust_drop(void)
{
    rust_unwrap();
    sink = 7;
}

/* ---- The engine ------------------------------------------------------------------------------ */

static void mistakes(bool variant)
{
    volatile uint8_t *const block = make_batch();

    for (int i = 1; wrong("underrun") && i <= (variant ? 32 : 9); i++)
        block[-i] = 'A';
    if (wrong("overrun"))
        block[24] = 0;
    pool_free((void *)block);
    if (wrong("double-free"))
        (variant ? drop_batch : drop_request)((void *)block);
    if (wrong("panic"))
        (variant ? rust_append : rust_drop)();
    if (wrong("signal") && variant)
        (void)raise(atoi(getenv("SIGNAL")));
    if (wrong("killed-once") && mkdir("killed", 0700) == 0)
        (void)raise(SIGKILL);
}

static void *start(struct octo_at *at, uint32_t id, uint32_t nodes)
{
    struct node *const node = octo_heap_alloc(at, sizeof *node);

    (void)nodes;
    *node = (struct node){.at = at, .id = id};
    if (wrong("exits") && id == 2)
        octo_exit(at, octo_tunable(at, "variant") != 0 ? "segment 12 is torn" : "no manifest");
    octo_always(at, !wrong("global") || ++calls < 10, "a slot is free");
    if (strncmp(mistake, "leader-", strlen("leader-")) == 0)
        octo_raft_state(at, 0, false, 0);
    octo_after(at, id * 70 * OCTO_MS, 0);
    return node;
}

static void tell(const struct node *node, uint32_t to, enum kind kind, uint64_t term)
{
    octo_send(node->at, to, &(struct packet){kind, term}, sizeof(struct packet));
}

static void wake(void *context, uint64_t token, int64_t result)
{
    struct node *const node = context;

    (void)result;
    if (token == 0)
        mistakes(octo_tunable(node->at, "variant") != 0);
    if (wrong("timers") && node->id == 2)
        octo_after(node->at, 0, 1);
    for (int i = 0; wrong("messages") && node->id == 3 && i < 3000; i++)
        tell(node, 3, ASK, 1);
    if (wrong("describe"))
        tell(node, 1, GRANT, 1);
    if ((wrong("leader-refused") || wrong("leader-losing")) && node->id == 1) {
        octo_raft_voted(node->at, ++node->term, 1);
        octo_raft_state(node->at, node->term, false, 0);
        tell(node, 2, ASK, node->term);
        tell(node, 3, ASK, node->term);
        octo_after(node->at, 300 * OCTO_MS, 1);
    }
}

static void message(void *context, uint32_t from, const void *bytes, size_t size)
{
    const struct node *const node = context;
    const struct packet *const packet = bytes;
    const bool grants = wrong("leader-losing") && node->id == 2;

    (void)size;
    if (packet->kind != ASK)
        return;
    if (grants)
        octo_raft_voted(node->at, packet->term, from);
    tell(node, from, wrong("messages") ? ASK : grants ? GRANT : REFUSAL, packet->term);
}

static void describe(const void *bytes, size_t size, struct octo_message_info *info)
{
    const struct packet *const packet = bytes;

    (void)size;
    info->kind = (uint32_t)packet->kind;
    if (info->text != NULL && wrong("describe"))
        abort();
    if (info->text != NULL)
        (void)snprintf(info->text, info->text_bytes, "term=%u", (unsigned)packet->term);
}

static const char *pending(void *context)
{
    const struct node *const node = context;

    if (!wrong("leader-pending") || node->id == 1)
        return NULL;
    return octo_tunable(node->at, "variant") != 0 ? "the log is being loaded" : "no peer is known";
}

/* A command is the number of a sum, which it raises and returns. */
static void generate(uint64_t random, struct octo_buffer *command)
{
    command->bytes[0] = (uint8_t)(wrong("model-far") ? 60 + random % 4 : random % 4);
    command->bytes[1] = (uint8_t)(random >> 8 & 1);
    command->size = wrong("model-command") ? command->capacity + 1 : 2;
}

static void count(void *state, const uint8_t *command, struct octo_buffer *result)
{
    octo_put_u64(result->bytes, ++((uint64_t *)state)[command[0]]);
    result->size = 8;
}

static void model_apply(void *state, const uint8_t *command, uint32_t size,
                        struct octo_buffer *result)
{
    (void)size;
    count(state, command, result);
    if (wrong("model-result"))
        result->size = result->capacity + 1;
    if (wrong("model-impure"))
        octo_put_u64(result->bytes, ++calls);
}

static uint64_t part(const uint8_t *command, uint32_t size)
{
    (void)size;
    return command[wrong("model-parts")];
}

static void request(void *context, const struct octo_operation *operation)
{
    struct node *const node = context;
    uint8_t bytes[8];
    struct octo_buffer result = {.bytes = bytes};

    if (node->id != 1) {
        octo_refuse(node->at, operation->id);
        return;
    }
    count(node->sums, operation->command, &result);
    octo_reply(node->at, operation->id, bytes, result.size);
}

/* ---- The state machine: it answers each letter with the one before --------------------------- */

struct echo {
    uint64_t count;
    uint8_t last; /* Snapshot and digest lack this. */
};

static enum octo_err echo_init(struct octo_machine_context *context)
{
    context->state = octo_alloc(context->allocator, sizeof(struct echo));
    if (context->state == NULL)
        return OCTO_ERR_FULL;
    *(struct echo *)context->state = (struct echo){.last = '-'};
    return OCTO_ERR_OK;
}

static void echo_apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                       struct octo_buffer *result)
{
    struct echo *const echo = context->state;

    result->bytes[0] = wrong("machine-forgets") ? echo->last : '-';
    result->size = wrong("machine-result") ? result->capacity + 1 : 1;
    echo->last = size > 0 ? (uint8_t)('a' + command[0] % 26) : '-';
    echo->count++;
}

static bool echo_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                          struct octo_buffer *out)
{
    out->size = out->capacity < 8 ? 0 : 8;
    *cursor += out->size;
    memcpy(out->bytes, context->state, out->size);
    return out->size > 0;
}

static enum octo_err echo_restore(struct octo_machine_context *context, const uint8_t *bytes,
                                  uint32_t size, bool last)
{
    (void)last;
    if (size == 8)
        memcpy(context->state, bytes, size);
    return size == 0 || size == 8 ? OCTO_ERR_OK : OCTO_ERR_MALFORMED;
}

static uint64_t echo_digest(const struct octo_machine_context *context)
{
    return ((const struct echo *)context->state)->count;
}

static void echo_sample(const struct octo_workload *workload, uint64_t random, uint64_t choice,
                        struct octo_buffer *command)
{
    (void)workload, (void)choice;
    command->bytes[0] = (uint8_t)('a' + random % 26);
    command->size = 1;
}

static void echo_text(const uint8_t *command, uint32_t command_size, const uint8_t *result,
                      uint32_t result_size, struct octo_buffer *out)
{
    out->size = (uint32_t)snprintf((char *)out->bytes, out->capacity, "say %c, hear %c",
                                   command_size > 0 ? 'a' + command[0] % 26 : '?',
                                   result_size > 0 ? result[0] : '?');
}

int main(int argc, char **argv)
{
    static const struct octo_machine_tests tests = {.size = sizeof tests, .text = echo_text};
    static const struct octo_machine echo = {.name = "echo",
                                             .version = 1,
                                             .init = echo_init,
                                             .apply = echo_apply,
                                             .snapshot = echo_snapshot,
                                             .restore = echo_restore,
                                             .digest = echo_digest,
                                             .sample = echo_sample};

    mistake = getenv("WRONG") != NULL ? getenv("WRONG") : "";
    octo_farm_use();
    if (strncmp(mistake, "machine-", strlen("machine-")) == 0) {
        octo_machine_tests_use(&tests);
        return octo_sim_main(argc, argv, &echo);
    }
    const bool clients = strncmp(mistake, "model-", strlen("model-")) == 0;
    const struct octo_model model = {.size = sizeof model,
                                     .generate = generate,
                                     .apply = model_apply,
                                     .state_bytes = wrong("model-near") ? 8 : 32,
                                     .part = part};
    const struct octo_engine engine = {.size = sizeof engine,
                                       .name = "failing",
                                       .nodes_min = 3,
                                       .operations = 20,
                                       .start = start,
                                       .message = message,
                                       .request = clients ? request : NULL,
                                       .wake = wake,
                                       .pending = pending,
                                       .model = clients ? &model : NULL,
                                       .describe = describe,
                                       .messages = {"ask", "grant", "refusal"},
                                       .tunables = {{"variant", 0, 1}}};
    if (getenv("NAME") != NULL)
        argv[0] = getenv("NAME");
    return octo_engine_main(argc, argv, &engine);
}
