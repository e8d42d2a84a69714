/* The attributes of a program's request for a list of sockets. A filter ends, stays within its
 * bytes, and has one of three results. */
#include "fuzz/replay.h"
#include "sim/programs/linux/network/diagnosis_filter.h"

#include <errno.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    const struct bytes filter = attribute_find((struct bytes){bytes, size}, INET_DIAG_REQ_BYTECODE);
    const struct inet_diag_msg sockets[] = {
        {AF_INET, .id = {.idiag_sport = htons(4444), .idiag_src = {htonl(INADDR_LOOPBACK)}}},
        {AF_INET6, .id = {.idiag_dport = 1, .idiag_dst = {0, 0, htonl(0xffff), 10}}}};
    uint8_t *const copy = malloc(filter.size > 0 ? filter.size : 1); /* to see a read beyond it */

    octo_assert(copy != NULL);
    octo_assert(filter.size == 0 || filter.bytes + filter.size <= bytes + size);
    if (filter.size > 0)
        memcpy(copy, filter.bytes, filter.size);
    for (size_t i = 0; i < sizeof sockets / sizeof sockets[0]; i++) {
        const int result = filter_run((struct bytes){copy, filter.size}, &sockets[i]);
        octo_assert(result == 1 || (filter.size > 0 && (result == 0 || result == -EINVAL)));
    }
    free(copy);
    return 0;
}

void fuzz_seeds(const char *directory)
{
    SEED_TEXT(directory, "port", "\14\0\1\0\2\10\14\0\0\0\134\21");
    SEED_TEXT(directory, "host", "\24\0\1\0\7\20\24\0\2\10\0\0\377\377\377\377\177\0\0\0");
    SEED_TEXT(directory, "loop", "\10\0\3\0\6\1\0\0\10\0\1\0\1\0\0\0");
}
