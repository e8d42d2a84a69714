/* Tells AddressSanitizer and valgrind's memcheck which bytes may be touched. Private to memory.c.
 *
 * Both are found at run time, so a library that was built without them works with them. Without a
 * tool the references are null and the requests do nothing. No result depends on either. */
#ifndef OCTO_KERNEL_BASE_POISON_H
#define OCTO_KERNEL_BASE_POISON_H

#include "kernel/base.h"

/* From <sanitizer/asan_interface.h>; the kernel includes only freestanding headers. */
__attribute__((weak)) void __asan_poison_memory_region(const volatile void *at, size_t size);
__attribute__((weak)) void __asan_unpoison_memory_region(const volatile void *at, size_t size);
__attribute__((weak)) int __asan_address_is_poisoned(const volatile void *at);

/* The numbers of memcheck's client requests, which valgrind keeps stable. */
enum memcheck_request {
    MEMCHECK_NO_ACCESS = 0x4d430000,
    MEMCHECK_UNDEFINED = 0x4d430001,
    MEMCHECK_DEFINED = 0x4d430002,
    MEMCHECK_CHECK_ADDRESSABLE = 0x4d430004,
};

/* A client request is a sequence of rotations that leaves a register unchanged, and that valgrind
 * recognizes. The result is 0 if memcheck does not run. */
static inline uint64_t memcheck(enum memcheck_request request, const void *at, size_t size)
{
    const uint64_t words[6] = {(uint64_t)request, (uintptr_t)at, size};
#if defined(__x86_64__)
    uint64_t result = 0;
    __asm__ volatile("rolq $3, %%rdi; rolq $13, %%rdi; rolq $61, %%rdi; rolq $51, %%rdi\n\t"
                     "xchgq %%rbx, %%rbx"
                     : "+d"(result)
                     : "a"(words)
                     : "cc", "memory");
#elif defined(__aarch64__)
    register uint64_t result __asm__("x3") = 0;
    register const uint64_t *arguments __asm__("x4") = words;
    __asm__ volatile("ror x12, x12, #3\n\tror x12, x12, #13\n\t"
                     "ror x12, x12, #51\n\tror x12, x12, #61\n\t"
                     "orr x10, x10, x10"
                     : "+r"(result)
                     : "r"(arguments)
                     : "cc", "memory");
#else
    const uint64_t result = 0;
    (void)words;
#endif
    return result;
}

static inline void poison(const void *at, size_t size)
{
    if (__asan_poison_memory_region != NULL)
        __asan_poison_memory_region(at, size);
    (void)memcheck(MEMCHECK_NO_ACCESS, at, size);
}

/* `contents` is MEMCHECK_DEFINED or MEMCHECK_UNDEFINED. */
static inline void unpoison(const void *at, size_t size, enum memcheck_request contents)
{
    if (__asan_unpoison_memory_region != NULL)
        __asan_unpoison_memory_region(at, size);
    (void)memcheck(contents, at, size);
}

/* If the byte is poisoned, memcheck also reports an error. */
static inline bool poisoned(const void *at)
{
    return (__asan_address_is_poisoned != NULL && __asan_address_is_poisoned(at) != 0) ||
           memcheck(MEMCHECK_CHECK_ADDRESSABLE, at, 1) != 0;
}

#endif
