/* The public header of the built-in state machine, for checks of its invariants. */
#ifndef OCTO_KERNEL_KV_KV_H
#define OCTO_KERNEL_KV_KV_H

#include "kernel/kv/store.h"

#endif
