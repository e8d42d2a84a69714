/* A program's bytes, as the simulated DNS server reads them. The answer has the query's ID and
 * question, has a record only for a host that exists, and gets no answer itself. */
#include "fuzz/replay.h"
#include "sim/programs/linux/network/dns_message.h"

#include <stdlib.h>

#define HEADER "\x12\x34\1\0\0\1\0\0\0\0\0\0"

static char *const domains[] = {"a", "b.c", NULL};
static const struct dns_host hosts[] = {
    {"localhost", 0x7f000001, NULL}, {"n1", 0x0a000001, domains}, {"c64", 0x0a000140, NULL}};
#define HOSTS (sizeof hosts / sizeof hosts[0])

static void answer_check(const struct dns_query *query)
{
    uint8_t answer[DNS_ANSWER_BYTES];
    struct dns_query again;
    const size_t size = dns_answer_write(query, answer);

    octo_assert(size >= query->size && size <= sizeof answer);
    octo_assert(memcmp(answer, query->bytes, 2) == 0);
    octo_assert(memcmp(answer + DNS_HEADER_BYTES, query->bytes + DNS_HEADER_BYTES,
                       query->size - DNS_HEADER_BYTES) == 0);
    octo_assert((answer[3] & 0xf) == (int)query->code);
    octo_assert(answer[7] == (size > query->size));
    octo_assert(!dns_query_read(answer, size, hosts, HOSTS, &again));
    if (size == query->size)
        return;
    octo_assert(query->host != NULL && query->code == DNS_NO_ERROR);
    octo_assert(query->size + 12 + answer[query->size + 11] == size);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    uint8_t *const copy = malloc(size > 0 ? size : 1); /* so that a read beyond its end is seen */
    struct dns_query query;

    octo_assert(copy != NULL);
    if (size > 0)
        memcpy(copy, bytes, size);
    if (dns_query_read(copy, size, hosts, HOSTS, &query)) {
        answer_check(&query);
        query.code = DNS_SERVER_FAILURE;
        answer_check(&query);
    }
    free(copy);
    return 0;
}

void fuzz_seeds(const char *directory)
{
    SEED_TEXT(directory, "a", HEADER "\2N1\0\0\1\0\1");
    SEED_TEXT(directory, "aaaa", HEADER "\2n1\0\0\34\0\1");
    SEED_TEXT(directory, "ptr", HEADER "\00264\0011\0010\00210\7in-addr\4arpa\0\0\14\0\1");
    SEED_TEXT(directory, "unknown", HEADER "\2n1\7example\0\0\1\0\1");
    SEED_TEXT(directory, "pointer", HEADER "\300\14\0\1\0\1");
    SEED_TEXT(directory, "cut", HEADER "\11local");
    SEED_TEXT(directory, "class", HEADER "\2n1\0\0\1\0\3");
}
