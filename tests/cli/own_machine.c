/* A user's state machine that keeps eight sums and has one bug, which the environment variable
 * OWN_FAULT selects. OWN_IN moves a fatal bug from apply to another callback, and OWN_AT from
 * the 20th command to another.
 *
 *     command = sum u8 | amount u8      result = value u32 */
#include "sim/sim.h"
#include "sim/farm/farm.h"

#include <assert.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define SUMS  8u
#define ROW   5u /* of a snapshot: index, 32-bit word of the state */
#define ROWS  (sizeof(struct sums) / 4)
#define LARGE (200u << 10)

struct sums {
    uint32_t values[SUMS];
    uint32_t commands;
    uint32_t expired; /* log time of the last expiry */
    uint64_t period;  /* at whose start the first sum expires; 0: none */
};

static uint32_t everywhere;   /* one for all replicas */
static int *volatile nowhere; /* NULL */

static bool fault(const char *name)
{
    const char *text = getenv("OWN_FAULT");
    return text != NULL && strcmp(text, name) == 0;
}

/* ---- Fatal bugs ------------------------------------------------------------------------------ */

/* std::__throw_out_of_range, if the test has preloaded the C++ library. */
__attribute__((weak)) void throw_out_of_range(const char *) __asm__(
    "_ZSt20__throw_out_of_rangePKc");

static volatile int zero;
static uint64_t applied; /* by this process, in all runs */

static int recurse(const volatile int *outer)
{
    volatile int frame[64] = {*outer};
    return zero != 0 ? 0 : recurse(frame) + frame[1];
}

/* In a callback, clock() is simulated. */
static uint64_t real_cpu_ns(void)
{
    struct timespec now;

    (void)syscall(SYS_clock_gettime, CLOCK_PROCESS_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * OCTO_SECOND + (uint64_t)now.tv_nsec;
}

static void spin(uint64_t cpu_ns)
{
    const uint64_t begin = real_cpu_ns();
    while (real_cpu_ns() - begin < cpu_ns) {
        for (volatile int i = 0; i < 100000; i++) {
        }
    }
}

__attribute__((noinline)) static void fatal(int code)
{
    zero = code;
    abort();
}

static void die(void)
{
    if (fault("segfault"))
        *nowhere = 1;
    if (fault("divide"))
        zero = (zero + 7) / zero + raise(SIGFPE); /* not every processor traps */
    if (fault("bus"))
        (void)raise(SIGBUS);
    if (fault("stack"))
        zero = recurse(&zero);
    if (fault("abort"))
        abort();
    if (fault("helper"))
        fatal(1);
    if (fault("helper-too"))
        fatal(2);
    if (fault("c-assert"))
        assert(zero == 1 && "quoted; text");
    if (fault("exit"))
        exit(0);
    if (fault("_exit"))
        _exit(0);
    if (fault("killed"))
        (void)raise(SIGTERM);
    if (fault("throw"))
        throw_out_of_range("no such sum");
    if (fault("heap")) {
        char *volatile small = malloc(8);
        memset(small, 0, (size_t)zero + 9);
        zero = small[0];
        free(small);
    }
    if (fault("hang"))
        spin(UINT64_MAX);
    while (fault("blocked"))
        (void)pause();
}

static void die_in(const char *callback)
{
    const char *const chosen = getenv("OWN_IN");
    if (strcmp(chosen != NULL ? chosen : "apply", callback) == 0)
        die();
}

/* ---- The state machine ----------------------------------------------------------------------- */

/* With a fault in `due`, the first sum expires: it is cleared at the next multiple of PERIOD. */
#define PERIOD (50 * OCTO_MS)

static void due_set(struct octo_machine_context *context)
{
    const struct sums *sums = context->state;

    if (fault("due") || fault("due-forgotten"))
        context->due = sums->period * PERIOD;
    if (fault("due-stuck") || fault("due-busy"))
        context->due = sums->commands > 2 ? 1 : 0;
    if (fault("due-early") && sums->period != 0) /* allowed: it is not reset when nothing is due */
        context->due = sums->period * PERIOD;
}

static void expire(struct octo_machine_context *context, const uint8_t *command)
{
    struct sums *sums = context->state;

    if (command == NULL && fault("due-busy"))
        sums->values[1]++;
    if (!fault("due") && !fault("due-forgotten") && !fault("due-early"))
        return;
    if (command == NULL)
        context->due = 0;
    if (command == NULL && sums->period != 0 && sums->period * PERIOD <= context->time) {
        sums->values[0] = 0;
        sums->expired = (uint32_t)context->time;
        sums->period = 0;
    }
    if (command != NULL && command[0] == 0)
        sums->period = context->time / PERIOD + 1;
    if (command != NULL && command[0] == 1)
        sums->period = 0;
}

static enum octo_err own_init(struct octo_machine_context *context)
{
    die_in("init");
    if (context->machine->init != own_init)
        abort(); /* This is the program's own struct, not a wrapper of the simulator. */
    context->state =
        octo_alloc(context->allocator, fault("large") ? LARGE : (uint32_t)sizeof(struct sums));
    if (context->state == NULL)
        return OCTO_ERR_FULL;
    memset(context->state, 0, sizeof(struct sums));
    return OCTO_ERR_OK;
}

static void spring(struct octo_machine_context *context, const uint8_t *command)
{
    struct sums *sums = context->state;
    const char *const at = getenv("OWN_AT");

    applied++;
    if (fault("two") && command[1] == 11)
        nowhere[0] = 1;
    if (fault("two") && command[1] == 12)
        nowhere[1] = 2;
    if (fault("global-crash") && applied == 1000)
        abort();
    if (fault("slow") && applied == 1)
        spin(150 * OCTO_MS);
    if (fault("sleeps") && applied == 1)
        (void)usleep(200000);
    if (sums->commands != (at != NULL ? strtoul(at, NULL, 10) : 20))
        return;
    if (fault("assert"))
        octo_assert(sums->values[0] > 1000000);
    if (fault("wrecks")) { /* the simulator's own memory, too */
        memset((uint8_t *)context->allocator - 65536, 0xff, (size_t)zero + (1u << 20));
        abort();
    }
    die_in("apply");
}

static void own_apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                      struct octo_buffer *result)
{
    struct sums *sums = context->state;
    uint32_t more = 0;

    expire(context, command);
    sums->commands += size == 2;
    due_set(context);
    if (size != 2 || command[0] >= SUMS)
        return;
    spring(context, command);
    if (fault("clock"))
        more = (uint32_t)real_cpu_ns();
    if (fault("indexes")) /* allowed */
        more = (uint32_t)context->index;
    if (fault("fails") && command[1] == 7)
        context->failure = OCTO_ERR_RANGE;
    if (fault("global"))
        more = ++everywhere;
    if (fault("spills") && command[1] == 7)
        sums->values[(command[0] + 1u) % SUMS]++;
    sums->values[command[0]] += command[1] + more;
    octo_put_u32(result->bytes, sums->values[command[0]]);
    result->size = fault("long-result") ? result->capacity + 1 : 4;
}

static void own_compact(struct octo_machine_context *context)
{
    struct sums *const moved = octo_alloc(context->allocator, sizeof *moved);

    *moved = *(struct sums *)context->state;
    moved->commands += fault("compact-alters");
    octo_free(context->allocator, context->state, sizeof *moved);
    context->state = moved;
    if (fault("compact-fails"))
        context->failure = OCTO_ERR_IO;
}

static void own_query(const struct octo_machine_context *context, const uint8_t *command,
                      uint32_t size, struct octo_buffer *result)
{
    const struct sums *sums = context->state;

    (void)size;
    die_in("query");
    octo_put_u32(result->bytes, sums->values[command[0]] + fault("misreads"));
    result->size = 4;
}

static bool own_reads(const uint8_t *command, uint32_t size)
{
    die_in("reads");
    return size == 2 && command[1] == 0;
}

static bool own_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                         struct octo_buffer *out)
{
    const struct sums *sums = context->state;

    die_in("snapshot");
    out->size = 0;
    if (fault("stuck") || (fault("wants-room") && out->capacity < 480)) /* the second is lawful */
        return false;
    for (; *cursor < ROWS && out->size + ROW <= out->capacity; ++*cursor, out->size += ROW) {
        out->bytes[out->size] = (uint8_t)*cursor;
        memcpy(out->bytes + out->size + 1, (const uint8_t *)sums + 4 * *cursor, 4);
    }
    return *cursor == ROWS;
}

static enum octo_err own_restore(struct octo_machine_context *context, const uint8_t *bytes,
                                 uint32_t size, bool last)
{
    struct sums *sums = context->state;

    die_in("restore");
    if (last && fault("refuses"))
        return OCTO_ERR_MALFORMED;
    for (; size >= ROW; size -= ROW, bytes += ROW) {
        if (bytes[0] < ROWS && !(bytes[0] == SUMS && fault("forgets")))
            memcpy((uint8_t *)sums + 4 * bytes[0], bytes + 1, 4);
    }
    if (last && !fault("due-forgotten"))
        due_set(context);
    return size == 0 ? OCTO_ERR_OK : OCTO_ERR_MALFORMED;
}

static uint64_t own_digest(const struct octo_machine_context *context)
{
    die_in("digest");
    return octo_hash(context->state, sizeof(struct sums), 0);
}

static void own_sample(const struct octo_workload *workload, uint64_t random, uint64_t choice,
                       struct octo_buffer *command)
{
    (void)workload;
    die_in("sample");
    command->bytes[0] = (uint8_t)(random % SUMS);
    command->bytes[1] = (uint8_t)(choice % 4 == 0 ? 0 : choice >> 8); /* 0: it only reads */
    command->size = 2;
}

/* ---- Its tests ------------------------------------------------------------------------------- */

struct asker {
    uint32_t asked, answered;
    uint8_t last[2];
};

/* What it is told of its last operation is so; amounts tell later ones from what was asked before.
 */
static void own_ask(const struct octo_client *client, uint64_t random, struct octo_buffer *command)
{
    struct asker *asker = client->state;

    die_in("ask");
    octo_assert(client->number < client->count);
    octo_assert((asker->asked == 0) == (client->ended == OCTO_ASKED_NOTHING));
    octo_assert((client->ended == OCTO_ASKED_ANSWERED) == (client->answer != NULL));
    octo_assert(asker->asked == 0 ||
                (client->command_size == 2 && memcmp(client->command, asker->last, 2) == 0));
    octo_assert(client->answer == NULL || client->answer_size == 4);
    octo_assert(client->time > 1700000000 * OCTO_SECOND);
    command->bytes[0] = (uint8_t)(random % SUMS);
    command->bytes[1] = (uint8_t)(++asker->asked);
    command->size = 2;
    memcpy(asker->last, command->bytes, 2);
}

/* The same sums, but for one amount. */
static void model_apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                        struct octo_buffer *result)
{
    struct sums *sums = context->state;

    sums->values[command[0]] += command[1];
    if (size == 2 && command[1] == 7 && fault("model"))
        sums->values[command[0]]--;
    octo_put_u32(result->bytes, sums->values[command[0]]);
    result->size = 4;
}

static const struct octo_machine model = {.name = "model", .init = own_init, .apply = model_apply};

static const struct octo_machine_tests tests = {
    .size = sizeof tests,
    .ask = own_ask,
    .client_bytes = sizeof(struct asker),
    .model = &model,
    .memory_bytes = 256 << 10,
};

static void own_part(const uint8_t *command, uint32_t size, struct octo_buffer *part)
{
    (void)size;
    die_in("'part'");
    part->size = (uint32_t)snprintf((char *)part->bytes, part->capacity, "sum %u", command[0]);
}

/* A single one. */
static void one_apply(struct octo_machine_context *context, const uint8_t *command, uint32_t size,
                      struct octo_buffer *result)
{
    uint32_t *sum = context->state;

    die_in("its model");
    *sum += command[1];
    if (size == 2 && command[1] == 7 && fault("part"))
        ++*sum;
    octo_put_u32(result->bytes, *sum);
    result->size = 4;
}

static const struct octo_machine one = {.name = "one", .init = own_init, .apply = one_apply};
static const struct octo_machine_tests apart = {
    .size = sizeof apart, .model = &one, .part = own_part};

static uint32_t own_reached(const struct octo_applied *entry)
{
    die_in("'reached'");
    return entry->command != NULL && entry->command[1] == 7;
}

static const struct octo_machine_tests alone = {.size = sizeof alone,
                                                .part = own_part,
                                                .marks = {"seven-added", "never-at-all"},
                                                .reached = own_reached};

static const char *own_invariant(const struct octo_applied *entry)
{
    (void)entry;
    die_in("'invariant'");
    return NULL;
}

static void own_text(const uint8_t *command, uint32_t command_size, const uint8_t *result,
                     uint32_t result_size, struct octo_buffer *out)
{
    (void)command_size, (void)result, (void)result_size;
    if (command[0] == 3)
        die_in("'text'");
    out->size = (uint32_t)snprintf((char *)out->bytes, out->capacity, "add to sum %u", command[0]);
}

static bool rpc_handle(void *state, const struct octo_rpc_event *event, struct octo_buffer *answer)
{
    (void)state, (void)event, (void)answer;
    die_in("an RPC handler");
    return true;
}

static bool rpc_ask(void *state, octo_node_id node, uint32_t node_count, uint64_t random,
                    struct octo_rpc_request *request, struct octo_buffer *bytes)
{
    (void)state, (void)random, (void)bytes;
    request->to = node % node_count + 1;
    request->handler = 1;
    return true;
}

/* Tests that have every callback. */
static void all_tests_use(const char *chosen)
{
    static const struct octo_rpc_tested handlers[] = {{1, rpc_handle}};
    static const struct octo_rpc_tests rpc = {
        .size = sizeof rpc, .handlers = handlers, .handler_count = 1, .ask = rpc_ask};
    struct octo_machine_tests all = apart;

    all.ask = strcmp(chosen, "ask") == 0 ? own_ask : NULL;
    all.client_bytes = sizeof(struct asker);
    all.invariant = own_invariant;
    all.reached = own_reached;
    all.text = own_text;
    octo_machine_tests_use(&all);
    octo_rpc_tests_use(&rpc);
}

static void *wait_for_input(void *descriptor)
{
    char byte;
    return read(*(int *)descriptor, &byte, 1) == 1 ? descriptor : NULL;
}

/* A program that has a thread of its own, and needs it after the runs. */
static int main_with_thread(int argc, char **argv, const struct octo_machine *machine)
{
    pthread_t thread;
    int ends[2];
    void *result = NULL;

    if (pipe(ends) != 0 || pthread_create(&thread, NULL, wait_for_input, &ends[0]) != 0)
        return 99;
    const int status = octo_sim_main(argc, argv, machine);
    if (write(ends[1], "x", 1) != 1 || pthread_join(thread, &result) != 0 || result == NULL)
        return 99;
    return status;
}

int main(int argc, char **argv)
{
    const char *const chosen = getenv("OWN_IN");
    const char *const overdue = getenv("OWN_OVERDUE");
    const struct octo_machine_tests patient = {
        .size = sizeof patient, .overdue_calls_max = overdue != NULL ? (uint32_t)atoi(overdue) : 0};
    const bool queries = fault("queries") || fault("misreads") || chosen != NULL;

    if (fault("asks") || fault("model"))
        octo_machine_tests_use(&tests);
    if (fault("part") || queries)
        octo_machine_tests_use(&apart);
    if (fault("alone") || fault("spills"))
        octo_machine_tests_use(&alone);
    if (fault("indexes"))
        octo_machine_tests_use(&alone);
    if (overdue != NULL)
        octo_machine_tests_use(&patient);
    if (chosen != NULL)
        all_tests_use(chosen);
    struct octo_machine own = {
        .name = "sums",
        .version = 1,
        .init = own_init,
        .apply = own_apply,
        .query = fault("query") || queries ? own_query : NULL,
        .reads = queries ? own_reads : NULL,
        .snapshot = own_snapshot,
        .restore = own_restore,
        .compact = fault("indexes") || fault("compact-alters") || fault("compact-fails")
                       ? own_compact
                       : NULL,
        .digest = own_digest,
        .sample = own_sample,
    };
    octo_farm_use();
    if (getenv("OWN_THREAD") != NULL)
        return main_with_thread(argc, argv, &own);
    const int status = octo_sim_main(argc, argv, &own);
    if (fault("counts"))
        printf("applied %llu\n", (unsigned long long)applied);
    return status;
}
