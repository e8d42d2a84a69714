/* The key-value machine's `sample`. Private to kernel/kv/machine.c. */
#ifndef OCTO_KERNEL_KV_SAMPLE_H
#define OCTO_KERNEL_KV_SAMPLE_H

#include "kernel/machine.h"

#define KV_SAMPLE_KEYS 16u

/* octo_kv_sample writes a command to `out`. `random` selects the operation and the key, and
 * `choice` the values. `workload` sets the size of values and the number of keys, at most 16.
 * out->size is 0 if not even a command with an empty value fits. */
void octo_kv_sample(const struct octo_workload *workload, uint64_t random, uint64_t choice,
                    struct octo_buffer *out);

/* octo_kv_sample_calls does the same if the workload asks for Redis's commands. */
void octo_kv_sample_calls(const struct octo_workload *workload, uint64_t random, uint64_t choice,
                          struct octo_buffer *out);

#endif
