/* A message, with its numbers in network order:
 *
 *     0   ID              2   flags and code    4   count of questions
 *     6   of answers      8   of authorities    10  of additional records
 *     12  a name, as labels with a length each and an empty one last; its type; its class
 *
 * Whatever follows the question, such as a record of EDNS, is ignored. */
#include "sim/programs/linux/network/dns_message.h"

#include "kernel/kernel.h"

#include <stdio.h>

#define NAME_BYTES_MAX  255u
#define LABEL_BYTES_MAX 63u
#define RECORDS_MAX     15u
#define LIFE_SECONDS    5u

enum { TYPE_A = 1, TYPE_PTR = 12, TYPE_ANY = 255, CLASS_INTERNET = 1 };
enum {
    FLAG_ANSWER = 0x8000,
    FLAG_OPERATION = 0x7800,
    FLAG_AUTHORITATIVE = 0x0400,
    FLAG_RECURSION_DESIRED = 0x0100,
    FLAG_RECURSION_AVAILABLE = 0x0080,
    NAME_POINTER = 0xc000
};

static uint16_t word_at(const uint8_t *bytes)
{
    return (uint16_t)(bytes[0] << 8 | bytes[1]);
}

static uint8_t *word_put(uint8_t *at, size_t word)
{
    at[0] = (uint8_t)(word >> 8);
    at[1] = (uint8_t)word;
    return at + 2;
}

/* Returns the size of a name, or 0 if it is malformed. The first name of a message has nothing that
 * it could point to, so a pointer is malformed too. */
static size_t name_size(const uint8_t *name, size_t size)
{
    for (size_t at = 0; at < size && at < NAME_BYTES_MAX; at += 1u + name[at]) {
        if (name[at] == 0)
            return at + 1;
        if (name[at] > LABEL_BYTES_MAX)
            return 0;
    }
    return 0;
}

static int lower(int letter)
{
    return letter >= 'A' && letter <= 'Z' ? letter - 'A' + 'a' : letter;
}

/* Compares the start of a well-formed name, in any case, with a text that has dots between its
 * labels. Returns the rest of the name, or NULL. */
static const uint8_t *name_after(const uint8_t *name, const char *text)
{
    for (; *text != '\0'; name += 1u + *name) {
        if (*name == 0 || strcspn(text, ".") != *name)
            return NULL;
        for (size_t i = 1; i <= *name; i++, text++) {
            if (lower(name[i]) != lower(*text))
                return NULL;
        }
        text += *text == '.';
    }
    return name;
}

static bool name_is(const uint8_t *name, const char *text)
{
    const uint8_t *const rest = name_after(name, text);

    return rest != NULL && *rest == 0;
}

static bool name_is_host(const uint8_t *name, const struct dns_host *host)
{
    const uint8_t *const rest = name_after(name, host->name);

    for (char *const *domain = host->domains; rest != NULL && domain != NULL && *domain != NULL;
         domain++) {
        if (name_is(rest, *domain))
            return true;
    }
    return rest != NULL && *rest == 0;
}

static bool name_is_address(const uint8_t *name, uint32_t address)
{
    char text[sizeof "255.255.255.255.in-addr.arpa"];

    (void)snprintf(text, sizeof text, "%u.%u.%u.%u.in-addr.arpa", address & 0xff,
                   address >> 8 & 0xff, address >> 16 & 0xff, address >> 24);
    return name_is(name, text);
}

static enum dns_code question_read(struct dns_query *query, size_t size,
                                   const struct dns_host *hosts, size_t count)
{
    const uint8_t *const name = query->bytes + DNS_HEADER_BYTES;
    const size_t name_bytes = name_size(name, size - DNS_HEADER_BYTES);

    if ((word_at(query->bytes + 2) & FLAG_OPERATION) != 0)
        return DNS_NOT_IMPLEMENTED;
    if (word_at(query->bytes + 4) != 1 || name_bytes == 0 ||
        DNS_HEADER_BYTES + name_bytes + 4 > size)
        return DNS_FORMAT_ERROR;
    query->size += name_bytes + 4;
    query->type = word_at(name + name_bytes);
    if (word_at(name + name_bytes + 2) != CLASS_INTERNET)
        return DNS_REFUSED;
    for (size_t i = 0; i < count; i++) {
        query->reverse = name_is_address(name, hosts[i].address);
        if (query->reverse || name_is_host(name, &hosts[i])) {
            query->host = &hosts[i];
            return DNS_NO_ERROR;
        }
    }
    return name[0] == 0 ? DNS_NO_ERROR : DNS_NO_SUCH_NAME; /* The root exists. */
}

bool dns_query_read(const uint8_t *bytes, size_t size, const struct dns_host *hosts, size_t count,
                    struct dns_query *query)
{
    if (size < DNS_HEADER_BYTES || (word_at(bytes + 2) & FLAG_ANSWER) != 0)
        return false;
    *query = (struct dns_query){.bytes = bytes,
                                .size = DNS_HEADER_BYTES,
                                .life_seconds = LIFE_SECONDS,
                                .end = hosts + count};
    query->code = question_read(query, size, hosts, count);
    octo_assert(query->size <= size);
    return true;
}

static uint8_t *record_put(uint8_t *at, const struct dns_query *query, const struct dns_host *host)
{
    octo_assert(strlen(host->name) <= LABEL_BYTES_MAX);
    at = word_put(at, NAME_POINTER | DNS_HEADER_BYTES);
    at = word_put(at, query->reverse ? TYPE_PTR : TYPE_A);
    at = word_put(at, CLASS_INTERNET);
    at = word_put(word_put(at, query->life_seconds >> 16), query->life_seconds);
    if (!query->reverse)
        return word_put(word_put(word_put(at, 4), host->address >> 16), host->address);
    at = word_put(at, strlen(host->name) + 2);
    for (const char *label = host->name; *label != '\0'; label += *label == '.') {
        const size_t size = strcspn(label, ".");
        *at++ = (uint8_t)size;
        at = (uint8_t *)memcpy(at, label, size) + size;
        label += size;
    }
    *at = 0;
    return at + 1;
}

size_t dns_answer_write(const struct dns_query *query, uint8_t answer[DNS_ANSWER_BYTES])
{
    const uint32_t repeated = word_at(query->bytes + 2) & (FLAG_OPERATION | FLAG_RECURSION_DESIRED);
    const bool has_record =
        query->code == DNS_NO_ERROR && query->host != NULL &&
        (query->type == TYPE_ANY || query->type == (query->reverse ? TYPE_PTR : TYPE_A));

    octo_assert(query->size <= DNS_HEADER_BYTES + NAME_BYTES_MAX + 4);
    memcpy(answer, query->bytes, query->size);
    uint8_t *at = word_put(answer + 2, repeated | FLAG_ANSWER | FLAG_AUTHORITATIVE |
                                           FLAG_RECURSION_AVAILABLE | query->code);
    at = word_put(at, query->size > DNS_HEADER_BYTES);
    uint8_t *end = answer + query->size;
    const struct dns_host *last = NULL;
    size_t count = 0;
    for (const struct dns_host *host = query->host;
         has_record && host < query->end && count < RECORDS_MAX; host++) {
        if (last == NULL || (host->address != last->address && !query->reverse &&
                             name_is_host(query->bytes + DNS_HEADER_BYTES, host))) {
            end = record_put(end, query, host);
            last = host;
            count++;
        }
    }
    memset(word_put(at, count), 0, 4);
    return (size_t)(end - answer);
}
