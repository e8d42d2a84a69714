/* These are the checks of an engine (sim/engine.h). Each is switched on by using it, and the report
 * lists those that stayed off. A call that finds a violation ends the run, and does not return.
 *
 * Failures are grouped by their signature, which contains the `name` or `what` of the check. Those
 * should therefore be constant. sim/engine_raft.h has further checks for Raft.
 */
#ifndef OCTO_SIM_ENGINE_CHECKS_H
#define OCTO_SIM_ENGINE_CHECKS_H

#include "kernel/kernel.h"

OCTO_C_BEGIN

struct octo_at;

/* ---- Assertions ---- */

/* octo_always breaks the property `always` unless the condition holds. octo_fail does so in any
 * case, and adds details that are not part of the signature. */
void octo_always(struct octo_at *at, bool holds, const char *name);
__attribute__((noreturn, format(printf, 3, 4))) void octo_fail(struct octo_at *at, const char *name,
                                                               const char *format, ...);

/* octo_sometimes counts how often a condition holds. The name must be in `sometimes` of the engine.
 * Reports list the names that never held, and a scenario can `require` one. */
#define OCTO_ENGINE_SOMETIMES_MAX 32u
void octo_sometimes(struct octo_at *at, bool holds, const char *name);

/* octo_agree reports a value that is decided, such as the hash of log entry number `place`. The
 * property `agreement` breaks if any node ever reports another value for the same `what` and place.
 */
void octo_agree(struct octo_at *at, const char *what, uint64_t place, uint64_t value);

/* octo_promise reports that the node has told somebody that `what` is durable up to a position.
 * octo_recovered reports how far it reaches after a start. The property `durable-ack` breaks if
 * that is less than the node's latest promise. */
void octo_promise(struct octo_at *at, const char *what, uint64_t position);
void octo_recovered(struct octo_at *at, const char *what, uint64_t position);

/* ---- Models ---- */

#define OCTO_MODEL_BYTES_MAX 4096u /* This limits a command, and a result. */

/* A model generates the clients' commands, and defines their results as a sequential program. All
 * functions must be pure. Only `size` and `generate` are required. */
struct octo_model {
    size_t size; /* Set this to the size of the struct. Later versions may add members. */

    /* generate writes a command. `random` is uniform, and octo_mix(random + 1) is another word. */
    void (*generate)(uint64_t random, struct octo_buffer *command);

    /* apply executes a command. With it, the clients' history must be linearizable. The state has
     * state_bytes, at most 64 KiB, and is zeroed at first. It is copied and compared as bytes, so
     * it holds no pointers. */
    void (*apply)(void *state, const uint8_t *command, uint32_t size, struct octo_buffer *result);
    uint32_t state_bytes;

    /* part returns the independent part of the state that a command uses, such as a hash of its
     * key. Each part is checked by itself, which is much faster. */
    uint64_t (*part)(const uint8_t *command, uint32_t size);

    /* When faults have stopped, a client sends the commands that `audit` writes for number 0, 1,
     * ..., until it returns false; at most 256. They should read everything, so that the loss of an
     * acknowledged write is seen. Without it, the client sends one generated command. */
    bool (*audit)(uint32_t number, struct octo_buffer *command);

    /* These are as in struct octo_machine_tests. They are not needed if commands and results are
     * text. */
    void (*text)(const uint8_t *command, uint32_t command_size, const uint8_t *result,
                 uint32_t result_size, struct octo_buffer *out);
    bool (*parse)(const char *text, struct octo_buffer *command);
};

/* These two models have four numbers, named a to d, which start at 0. Commands and results are
 * text, without a terminating '\0':
 *
 *     octo_model_registers    "set a 17" -> "ok"     "get a" -> "17"
 *     octo_model_counters     "add a 5"  -> "22"     "get a" -> "22"
 *
 * A replication protocol can use `apply` and struct octo_numbers as its state machine. A store
 * decodes the commands instead. */
extern const struct octo_model octo_model_registers, octo_model_counters;

#define OCTO_NUMBERS            4u
#define OCTO_NUMBERS_TEXT_BYTES 32u /* No command and no result is longer. */

struct octo_numbers {
    uint64_t values[OCTO_NUMBERS];
};

struct octo_numbers_command {
    char verb;      /* This is 'g', 's' or 'a'. */
    uint32_t key;   /* The range is 0 .. OCTO_NUMBERS - 1. */
    uint64_t value; /* This is below 10^18, and 0 for "get". */
};

/* octo_numbers_decode returns false if the bytes are not a command of these models. */
bool octo_numbers_decode(const uint8_t *command, uint32_t size, struct octo_numbers_command *out);

OCTO_C_END

#endif
