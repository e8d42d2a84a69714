/* The patterns of SCAN. Private to kernel/kv/. */
#ifndef OCTO_KERNEL_KV_GLOB_H
#define OCTO_KERNEL_KV_GLOB_H

#include "kernel/kv/cells.h"

/* octo_kv_glob returns true if `text` matches `pattern` by Redis's rules: * matches any bytes, ?
 * one byte, and [abc], [^abc] or [a-z] one byte of a set. A backslash escapes the next byte. It
 * takes at most pattern.size * (text.size + 1) steps, and does not recurse. */
bool octo_kv_glob(struct kv_bytes pattern, struct kv_bytes text);

#endif
