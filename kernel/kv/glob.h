/* Patterns of SCAN. Private to kernel/kv*.c. */
#ifndef OCTO_KERNEL_KV_GLOB_H
#define OCTO_KERNEL_KV_GLOB_H

#include "kernel/kv/cells.h"

/* octo_kv_glob says whether text matches pattern, as Redis has it: * any bytes, ? one byte, [abc]
 * [^abc] [a-z] one of a set, \ takes the next byte as it is. At most pattern.size * (text.size + 1)
 * steps; no recursion. */
bool octo_kv_glob(struct kv_bytes pattern, struct kv_bytes text);

#endif
