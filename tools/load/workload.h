/* The workload: it chooses operations and keys, encodes the commands, and interprets the answers.
 * It performs no I/O.
 *
 * Every written value names its writer: "17.42" is the 42nd operation of client 17, padded with 'x'
 * to the requested size. An appended value is such a name with a comma, without padding. */
#ifndef OCTO_TOOLS_LOAD_WORKLOAD_H
#define OCTO_TOOLS_LOAD_WORKLOAD_H

#include "tools/load/answer.h"
#include "tools/load/options.h"

#define LOAD_KEY_BYTES 48u

/* A growing byte buffer. A zeroed one is empty. */
struct load_bytes {
    uint8_t *bytes;
    size_t size, capacity;
};

/* load_bytes_space returns space for `more` bytes at the end of the buffer. The program exits if
 * memory runs out. */
uint8_t *load_bytes_space(struct load_bytes *bytes, size_t more);

/* The writer of a value: a client and the number of its operation. Client 0 means none. */
struct load_name {
    uint32_t client, number;
};

struct load_operation {
    enum load_kind kind;
    uint32_t key;
    struct load_name writes;  /* the value that it writes */
    struct load_name expects; /* cas: the value that it expects */
};

enum load_outcome {
    LOAD_OK = 1,
    LOAD_FAILED = 2,   /* it certainly had no effect */
    LOAD_UNKNOWN = 3,  /* it may have had an effect, or may still have one */
    LOAD_NONSENSE = 4, /* not a valid answer to this operation */
};

struct workload {
    const struct load_options *options;
    uint64_t random;
    char prefix[LOAD_KEY_BYTES / 2]; /* of all keys */
    struct load_name *last;          /* by key: the last value known to be set */
};

/* workload_init returns false if memory runs out. With a history, the keys are unique to this run,
 * so that they begin without a value. */
bool workload_init(struct workload *workload, const struct load_options *options);
void workload_free(struct workload *workload);

/* workload_draw draws an operation. `name` gives its client and its number. */
struct load_operation workload_draw(struct workload *workload, struct load_name name);

/* workload_write appends the command. */
void workload_write(const struct workload *workload, const struct load_operation *operation,
                    struct load_bytes *out);

/* workload_key and workload_value write a text without a NUL to `out`, and return its size. They
 * need LOAD_KEY_BYTES and workload_value_space bytes, respectively. */
size_t workload_key(const struct workload *workload, uint32_t key, char *out);
size_t workload_value(const struct workload *workload, struct load_name name, bool append,
                      char *out);
size_t workload_value_space(const struct workload *workload);

/* workload_judge returns the outcome that the answer implies, and records the value that was
 * set. */
enum load_outcome workload_judge(struct workload *workload, const struct load_operation *operation,
                                 const struct answer *answer);

#endif
