/* Requests between nodes within programs: every function of shim/rpc.h, over loopback. */
#include "service_rig.h"

#include <poll.h>
#include <pthread.h>

enum { ADD = 1, LATER = 2, NEVER = 3, COUNT = 4, NOWHERE = 5 };

#define THREADS 4u
#define EACH    500u

struct program {
    struct octo_service *_Atomic service;
    _Atomic uint32_t told, ran;
    pthread_t threads[8];
    uint32_t thread_count;
};

/* Every byte is one more. */
static bool add(void *context, const struct octo_rpc_event *asked, struct octo_buffer *answer)
{
    struct program *program = context;
    program->ran++;
    cr_assert_leq(asked->size, answer->capacity);
    for (uint32_t i = 0; i < asked->size; i++)
        answer->bytes[i] = (uint8_t)(asked->bytes[i] + 1);
    answer->size = asked->size;
    return true;
}

struct owed {
    struct program *program;
    uint64_t task;
};

static void *pay(void *context)
{
    struct owed *owed = context;
    struct octo_service *service = owed->program->service;
    usleep(20000);
    cr_assert_eq(octo_service_answer_node(service, owed->task, (const uint8_t *)"late", 4),
                 OCTO_ERR_OK);
    cr_assert_eq(octo_service_answer_node(service, owed->task, (const uint8_t *)"again", 5),
                 OCTO_ERR_OK, "nobody waits any more: nothing happens");
    free(owed);
    return NULL;
}

/* Another thread answers. */
static bool later(void *context, const struct octo_rpc_event *asked, struct octo_buffer *answer)
{
    struct program *program = context;
    struct owed *owed = malloc(sizeof *owed);
    (void)answer;
    *owed = (struct owed){program, asked->task};
    cr_assert_eq(pthread_create(&program->threads[program->thread_count++], NULL, pay, owed), 0);
    return false;
}

static bool never(void *context, const struct octo_rpc_event *asked, struct octo_buffer *answer)
{
    (void)context;
    (void)asked;
    (void)answer;
    return false;
}

static bool count(void *context, const struct octo_rpc_event *asked, struct octo_buffer *answer)
{
    struct program *program = context;
    (void)answer;
    cr_assert_eq(asked->kind, OCTO_RPC_EVENT_TOLD);
    program->told += asked->size;
    return true;
}

static void program_start(struct program *program, const struct octo_shim_options *node,
                          bool own_loop)
{
    const struct octo_rpc_served handlers[] = {{ADD, add, program},
                                               {LATER, later, program},
                                               {NEVER, never, NULL},
                                               {COUNT, count, program}};
    const struct octo_rpc_options rpc = {.handlers = handlers, .handler_count = 4};
    const struct octo_service_options options = {.rpc = &rpc, .own_loop = own_loop};
    program->service = started(node, &options);
}

static void reach(const struct program *program, octo_node_id node)
{
    for (uint32_t i = 0; i < 2000 && !octo_service_reaches(program->service, node); i++)
        usleep(10000);
    cr_assert(octo_service_reaches(program->service, node));
}

static enum octo_rpc_end call(const struct program *program, octo_node_id to, uint32_t handler,
                              const char *bytes, char answer[16])
{
    struct octo_buffer out = {.bytes = (uint8_t *)answer, .capacity = 15};
    const enum octo_rpc_end end = octo_service_call_node(
        program->service, to, handler, (const uint8_t *)bytes, (uint32_t)strlen(bytes), 2000, &out);
    answer[out.size < 15 ? out.size : 15] = '\0';
    return end;
}

static void programs_start(struct nodes *nodes, struct program *programs)
{
    nodes_make(nodes, NODES);
    for (uint32_t i = 0; i < NODES; i++)
        program_start(&programs[i], &nodes->options[i], false);
    for (uint32_t i = 0; i < NODES; i++)
        for (octo_node_id node = 1; node <= NODES; node++)
            reach(&programs[i], node);
}

static void programs_end(struct nodes *nodes, struct program *programs)
{
    for (uint32_t i = 0; i < NODES; i++) {
        for (uint32_t j = 0; j < programs[i].thread_count; j++)
            pthread_join(programs[i].threads[j], NULL);
        octo_service_free(programs[i].service);
    }
    nodes_drop(nodes);
}

Test(service_rpc, requests_and_their_ends)
{
    static struct program programs[NODES];
    struct nodes nodes;
    char answer[16] = "";

    programs_start(&nodes, programs);
    for (octo_node_id node = 1; node <= NODES; node++) { /* itself, too */
        cr_assert_eq(call(&programs[0], node, ADD, "HAL", answer), OCTO_RPC_ANSWERED);
        cr_assert_str_eq(answer, "IBM");
        cr_assert_eq(call(&programs[0], node, LATER, "", answer), OCTO_RPC_ANSWERED);
        cr_assert_str_eq(answer, "late");
    }
    cr_assert_eq(call(&programs[0], 2, NOWHERE, "", answer), OCTO_RPC_NO_HANDLER);
    cr_assert_eq(call(&programs[0], 2, NEVER, "", answer), OCTO_RPC_EXPIRED);
    cr_assert_eq(call(&programs[0], 4, ADD, "", answer), OCTO_RPC_TOO_LARGE, "there is no node 4");
    cr_assert_eq(octo_service_ask_node(programs[0].service, 2, ADD, NULL, 0, 0, NULL, NULL),
                 OCTO_ERR_RANGE);
    cr_assert_eq(octo_service_ask_node(programs[0].service, 2, OCTO_RPC_HANDLERS_MAX, NULL, 0, 9,
                                       NULL, NULL),
                 OCTO_ERR_RANGE);
    for (uint32_t i = 0; i < 100; i++)
        cr_assert_eq(octo_service_tell_node(programs[0].service, 3, COUNT, (const uint8_t *)"x", 1),
                     OCTO_ERR_OK);
    for (uint32_t i = 0; i < 1000 && programs[2].told < 100; i++)
        usleep(10000);
    cr_assert_eq(programs[2].told, 100);

    octo_service_free(programs[1].service); /* node 2 comes back with another life */
    cr_assert_neq(call(&programs[0], 2, ADD, "HAL", answer), OCTO_RPC_ANSWERED);
    for (uint32_t j = 0; j < programs[1].thread_count; j++)
        pthread_join(programs[1].threads[j], NULL);
    programs[1].thread_count = 0;
    program_start(&programs[1], &nodes.options[1], false);
    for (uint32_t i = 0; i < 1000; i++) {
        if (call(&programs[0], 2, ADD, "HAL", answer) == OCTO_RPC_ANSWERED)
            break;
        usleep(10000);
    }
    cr_assert_str_eq(answer, "IBM");
    programs_end(&nodes, programs);
}

/* As long as a request may be, there and back. */
Test(service_rpc, long_requests)
{
    static struct program programs[NODES];
    struct nodes nodes;

    programs_start(&nodes, programs);
    const uint32_t size = 1 << 20;
    uint8_t *bytes = malloc(size + 1), *back = malloc(size);
    struct octo_buffer answer = {.bytes = back, .capacity = size};
    for (uint32_t i = 0; i < size; i++)
        bytes[i] = (uint8_t)(i * 7 + i / 256);
    for (octo_node_id node = 1; node <= NODES; node++) {
        cr_assert_eq(
            octo_service_call_node(programs[2].service, node, ADD, bytes, size, 20000, &answer),
            OCTO_RPC_ANSWERED);
        cr_assert_eq(answer.size, size);
        for (uint32_t i = 0; i < size; i++)
            cr_assert(back[i] == (uint8_t)(bytes[i] + 1), "byte %u", i);
    }
    cr_assert_eq(octo_service_call_node(programs[2].service, 1, ADD, bytes, size + 1, 9, NULL),
                 OCTO_RPC_TOO_LARGE);
    free(bytes);
    free(back);
    programs_end(&nodes, programs);
}

static void *many(void *context)
{
    const struct program *program = context;
    char text[16], answer[16];
    for (uint32_t i = 0; i < EACH; i++) {
        snprintf(text, sizeof text, "%u", i);
        cr_assert_eq(call(program, 1 + i % NODES, ADD, text, answer), OCTO_RPC_ANSWERED);
        cr_assert_eq(strlen(answer), strlen(text));
        for (size_t at = 0; text[at] != '\0'; at++)
            cr_assert_eq(answer[at], text[at] + 1);
    }
    return NULL;
}

Test(service_rpc, from_many_threads)
{
    static struct program programs[NODES];
    struct nodes nodes;
    pthread_t threads[NODES * THREADS];
    struct octo_rpc_counts counts;

    programs_start(&nodes, programs);
    for (uint32_t i = 0; i < NODES * THREADS; i++)
        cr_assert_eq(pthread_create(&threads[i], NULL, many, &programs[i % NODES]), 0);
    for (uint32_t i = 0; i < NODES * THREADS; i++)
        pthread_join(threads[i], NULL);
    cr_assert_eq(programs[0].ran + programs[1].ran + programs[2].ran, NODES * THREADS * EACH);
    do
        octo_service_rpc_counts(programs[0].service, &counts);
    while (counts.ends[OCTO_RPC_ANSWERED] < THREADS * EACH);
    cr_assert_eq(counts.waiting, 0);
    programs_end(&nodes, programs);
}

static void on_end(void *context, enum octo_rpc_end end, const uint8_t *bytes, uint32_t size)
{
    (void)bytes;
    (void)size;
    *(enum octo_rpc_end *)context = end;
}

/* One node, in the program's own loop, and what is left when it stops. */
Test(service_rpc, own_loop)
{
    static struct program program;
    struct nodes nodes;
    enum octo_rpc_end ends[2] = {OCTO_RPC_NONE, OCTO_RPC_NONE};

    nodes_make(&nodes, 1);
    nodes.options[0].stop_timeout_ms = 200;
    program_start(&program, &nodes.options[0], true);
    while (ends[0] != OCTO_RPC_ANSWERED) {
        if (octo_service_reaches(program.service, 1) && ends[0] == OCTO_RPC_NONE)
            cr_assert_eq(
                octo_service_ask_node(program.service, 1, ADD, NULL, 0, 1000, on_end, &ends[0]),
                OCTO_ERR_OK);
        struct pollfd ready = {.fd = octo_service_descriptor(program.service), .events = POLLIN};
        (void)poll(&ready, 1, octo_service_timeout_ms(program.service));
        octo_service_turn(program.service);
    }
    cr_assert_eq(octo_service_call_node(program.service, 1, ADD, NULL, 0, 1000, NULL),
                 OCTO_RPC_STOPPED); /* This thread would wait for itself. */
    cr_assert_eq(octo_service_ask_node(program.service, 1, NEVER, NULL, 0, 60000, on_end, &ends[1]),
                 OCTO_ERR_OK);
    octo_service_free(program.service);
    cr_assert_eq(ends[1], OCTO_RPC_STOPPED);
    nodes_drop(&nodes);
}

Test(service_rpc, wrong_options)
{
    struct nodes nodes;
    struct octo_service *service;
    const struct octo_rpc_served twice[] = {{1, add, NULL}, {1, never, NULL}};
    const struct octo_rpc_served beyond[] = {{OCTO_RPC_HANDLERS_MAX, add, NULL}};
    const struct octo_rpc_options wrong[] = {
        {.handlers = twice, .handler_count = 2},
        {.handlers = beyond, .handler_count = 1},
        {.requests_max = OCTO_RPC_AT_ONCE_MAX + 1},
    };

    nodes_make(&nodes, 1);
    for (uint32_t i = 0; i < 3; i++) {
        const struct octo_service_options options = {.rpc = &wrong[i]};
        cr_assert_eq(octo_service_start(&nodes.options[0], &options, &service, why, sizeof why),
                     OCTO_ERR_RANGE);
        cr_assert_neq(why[0], '\0');
    }
    service = started(&nodes.options[0], NULL);
    cr_assert_eq(octo_service_tell_node(service, 1, 1, NULL, 0), OCTO_ERR_NOT_READY);
    octo_service_free(service);
    nodes_drop(&nodes);
}
