/* The options of octo-load. */
#ifndef OCTO_TOOLS_LOAD_OPTIONS_H
#define OCTO_TOOLS_LOAD_OPTIONS_H

#include "common/command/command.h"

#include <sys/socket.h>

#define LOAD_NODES_MAX      16u
#define LOAD_PASSWORD_BYTES 514u /* including its terminator; octod accepts 512 */

/* The kinds of operations, as --mix and the report name them. */
#define LOAD_KINDS(K) K(GET, get) K(SET, set) K(CAS, cas) K(APPEND, append) K(DEL, del)

enum load_kind {
#define LOAD_KIND_ENUM(name, word) LOAD_##name,
    LOAD_KINDS(LOAD_KIND_ENUM)
#undef LOAD_KIND_ENUM
        LOAD_KIND_COUNT
};

const char *load_kind_name(enum load_kind kind);

enum load_place {
    LOAD_AT_LEADER = 0,
    LOAD_AT_SPREAD = 1, /* client n uses node n, modulo the number of nodes */
    LOAD_AT_FIRST = 2,  /* the first node in the list that is up */
};

struct load_address {
    const char *name; /* HOST:PORT as it was given */
    struct sockaddr_storage socket;
};

struct load_options {
    /* The values as given on the command line. */
    const char *connect;
    const char *rate_text;
    const char *mix;
    const char *read;
    const char *at;
    const char *history;
    const char *password_file;
    uint64_t clients, pipeline;
    uint64_t time_ns, timeout_ns;
    uint64_t keys, value_bytes;
    uint64_t seed;
    bool json;

    /* The parsed values. */
    struct load_address nodes[LOAD_NODES_MAX];
    uint32_t node_count;
    uint64_t rate; /* operations per second; 0: as fast as the answers arrive */
    uint32_t weights[LOAD_KIND_COUNT];
    uint32_t weights_total;
    enum load_place place;
    bool stale;
    char password[LOAD_PASSWORD_BYTES]; /* empty: none */
};

extern const struct command load_command;

/* load_options_read parses the command line, and resolves host names. */
enum command_verdict load_options_read(int argc, char **argv, struct load_options *options)
    __attribute__((warn_unused_result));

#endif
