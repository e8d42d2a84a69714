/* This header lets the simulator test your RPC handlers with a workload that you define. The
 * handlers run in scenarios that set `node-requests` (docs/scenarios.md), while nodes crash and the
 * network loses messages, duplicates them and is partitioned.
 *
 *     static const struct octo_rpc_tests tests = {
 *         .size = sizeof tests, .handlers = handlers, .handler_count = 2, .ask = ask};
 *
 *     octo_rpc_tests_use(&tests);                     // before octo_sim_main
 *
 * The functions must use no clock, randomness or global variables, because runs would not be
 * reproducible otherwise. The simulator always checks that a handler runs at most once per request,
 * and that each request completes exactly once, in time, with its own response.
 */
#ifndef OCTO_SIM_RPC_TESTS_H
#define OCTO_SIM_RPC_TESTS_H

#include "kernel/kernel.h"

OCTO_C_BEGIN

#define OCTO_RPC_TESTS_BYTES 480u /* This is the maximum size of a request or response. */

struct octo_rpc_tested {
    uint32_t number;
    octo_rpc_handler *run; /* The simulator delays some responses until after this returns. */
};

struct octo_rpc_tests {
    uint32_t size; /* Set this to the size of the struct. */
    /* Each node has this many bytes of state, which are zeroed when it starts. The state is the
     * context of the handlers and the first argument of `ask` and `ended`. */
    uint32_t state_bytes;

    const struct octo_rpc_tested *handlers;
    uint32_t handler_count;

    /* ask lets a node send a request. It sets request->to (1 .. node_count, which includes the node
     * itself) and request->handler, and writes the payload to `bytes`, up to its capacity. It
     * returns false to send nothing. `random` is a new random word in each call. */
    bool (*ask)(void *state, octo_node_id node, uint32_t node_count, uint64_t random,
                struct octo_rpc_request *request, struct octo_buffer *bytes);

    /* ended receives the END event of a request. It returns NULL if the outcome is correct, or a
     * short description of the violation. The member may be NULL. */
    const char *(*ended)(void *state, octo_node_id node, const struct octo_rpc_event *end);
};

/* octo_rpc_tests_use registers the tests for all worlds. Call it before octo_sim_main. The struct
 * must stay valid while the program runs. NULL selects the built-in echo handlers. */
void octo_rpc_tests_use(const struct octo_rpc_tests *tests);

OCTO_C_END

#endif
