/* The messages of the simulated DNS server (RFC 1035, section 4). This part is pure, and reads the
 * bytes of programs without trusting them. Private to sim/programs/linux/. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_DNS_MESSAGE_H
#define OCTO_SIM_PROGRAMS_LINUX_DNS_MESSAGE_H

#include <stddef.h>
#include <stdint.h>

#define DNS_HEADER_BYTES 12u
#define DNS_ANSWER_BYTES 512u /* No answer is longer, so none is truncated. */

enum dns_code {
    DNS_NO_ERROR,
    DNS_FORMAT_ERROR,
    DNS_SERVER_FAILURE,
    DNS_NO_SUCH_NAME,
    DNS_NOT_IMPLEMENTED,
    DNS_REFUSED
};

/* Those with the same address are adjacent. */
struct dns_host {
    const char *name;     /* at most 63 bytes, with dots between its labels */
    uint32_t address;     /* in host order */
    char *const *domains; /* The name also resolves in each of these. NULL, or it ends with NULL. */
};

struct dns_query {
    const uint8_t *bytes;  /* the caller's message */
    size_t size;           /* of its header and question, which the answer repeats */
    enum dns_code code;    /* The caller may replace it before dns_answer_write. */
    uint32_t life_seconds; /* of the answer's records; likewise */
    uint16_t type;
    const struct dns_host *host; /* the first that it asks about, or NULL */
    const struct dns_host *end;  /* of all hosts */
    bool reverse;                /* It names the host by its address. */
};

/* dns_query_read reads a message, and looks for its name among the hosts. It returns false if the
 * message gets no answer, because it has no whole header or is an answer itself. */
bool dns_query_read(const uint8_t *bytes, size_t size, const struct dns_host *hosts, size_t count,
                    struct dns_query *query);
/* dns_answer_write returns the size of the answer. A name has an A record for each of its hosts, at
 * most 15, and an address has one PTR record. For other types, such as AAAA, the answer has no
 * error and no data. */
size_t dns_answer_write(const struct dns_query *query, uint8_t answer[DNS_ANSWER_BYTES]);

#endif
