/* Under AddressSanitizer, POISON marks bytes as inaccessible, and UNPOISON undoes that. */
#ifndef OCTO_SIM_WORLD_POISON_H
#define OCTO_SIM_WORLD_POISON_H

#if defined(__has_feature)
#if __has_feature(address_sanitizer)
#define WORLD_POISONS 1
#endif
#endif
#if defined(__SANITIZE_ADDRESS__)
#define WORLD_POISONS 1
#endif
#if defined(WORLD_POISONS)
#include <sanitizer/asan_interface.h>
#define POISON(at, size)   ASAN_POISON_MEMORY_REGION((at), (size))
#define UNPOISON(at, size) ASAN_UNPOISON_MEMORY_REGION((at), (size))
#else
#define POISON(at, size)   ((void)(at), (void)(size))
#define UNPOISON(at, size) ((void)(at), (void)(size))
#endif

#endif
