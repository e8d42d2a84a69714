/* The transport without encryption or authentication. It is for simulations only. */
#ifndef OCTO_SERVER_PLAIN_PLAIN_H
#define OCTO_SERVER_PLAIN_PLAIN_H

#include "kernel/kernel.h"
#include "server/transport/noise.h"

struct octo_transport octo_transport_plain(void);

/* This variant holds only two records for a connection, as a real node does with its large ones.
 * The rest of a message then waits in the queue while the first part is written. */
struct octo_transport octo_transport_plain_tight(void);

/* plain_suite_init is `init` of octo_transport_noise with other cryptographic functions, which must
 * outlive the endpoint. */
enum octo_err plain_suite_init(const struct noise_suite *functions, void *block, size_t size,
                               const struct octo_transport_config *config, octo_time_ns now,
                               struct octo_endpoint **endpoint);

#endif
