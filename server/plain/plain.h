/* The transport without encryption or authentication. It is for simulations only. */
#ifndef OCTO_SERVER_PLAIN_PLAIN_H
#define OCTO_SERVER_PLAIN_PLAIN_H

#include "kernel/kernel.h"

struct octo_transport octo_transport_plain(void);

/* This variant holds only two records for a connection, as a real node does with its large ones.
 * The rest of a message then waits in the queue while the first part is written. */
struct octo_transport octo_transport_plain_tight(void);

#endif
