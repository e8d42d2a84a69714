/* The transport without encryption or authentication. It is for simulations only. */
#ifndef OCTO_SERVER_PLAIN_PLAIN_H
#define OCTO_SERVER_PLAIN_PLAIN_H

#include "kernel/kernel.h"

struct octo_transport octo_transport_plain(void);

#endif
