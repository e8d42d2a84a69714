/* Nodes within a test's process, on real disks and loopback. */
#ifndef OCTO_TESTS_UNIT_SERVICE_RIG_H
#define OCTO_TESTS_UNIT_SERVICE_RIG_H

#include "tests/tally.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <ftw.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define NODES 3u

struct nodes {
    char home[64];
    struct octo_shim_local local[NODES];
    struct octo_shim_options options[NODES];
};

static char why[OCTO_SHIM_WHY_BYTES];

/* Reserves free ports in a row until the process ends, as tests/cli/harness.py does. */
static inline uint16_t free_ports(uint32_t count)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    char path[64];

    snprintf(path, sizeof path, "/tmp/octo-test-ports.%u", (unsigned)getuid());
    const int locks = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    cr_assert_geq(locks, 0);
    for (;;) {
        const uint16_t port = (uint16_t)(10000 + rand() % 20000);
        struct flock lock = {.l_type = F_WRLCK, .l_start = port, .l_len = count};
        if (fcntl(locks, F_OFD_SETLK, &lock) != 0)
            continue;
        uint32_t free = 0;
        for (; free < count; free++) {
            const int listener = socket(AF_INET, SOCK_STREAM, 0);
            address.sin_port = htons((uint16_t)(port + free));
            const bool bound = bind(listener, (struct sockaddr *)&address, sizeof address) == 0;
            close(listener);
            if (!bound)
                break;
        }
        if (free == count)
            return port;
    }
}

static inline void nodes_make(struct nodes *nodes, uint32_t count)
{
    srand((unsigned)getpid());
    snprintf(nodes->home, sizeof nodes->home, "/tmp/octo-service.XXXXXX");
    cr_assert_not_null(mkdtemp(nodes->home));
    const uint16_t port = free_ports(count);
    for (uint32_t i = 0; i < count; i++) {
        struct octo_shim_options *options = &nodes->options[i];
        octo_shim_defaults(options);
        options->machine = &tally_machine;
        options->node_id = i + 1;
        options->node_count = count;
        options->memory_bytes = 16 << 20;
        options->sessions_max = 4096;
        options->log_level = OCTO_SHIM_ERROR;
        nodes->local[i].folder = nodes->home;
        nodes->local[i].port = port;
        cr_assert_eq(octo_shim_local(&nodes->local[i], options, why, sizeof why), OCTO_ERR_OK, "%s",
                     why);
    }
}

static inline int drop(const char *path, const struct stat *status, int kind, struct FTW *place)
{
    (void)status;
    (void)kind;
    (void)place;
    return remove(path);
}

static inline void nodes_drop(const struct nodes *nodes)
{
    nftw(nodes->home, drop, 16, FTW_DEPTH | FTW_PHYS);
}

static inline struct octo_service *started(const struct octo_shim_options *node,
                                           const struct octo_service_options *options)
{
    struct octo_service *service;

    cr_assert_eq(octo_service_start(node, options, &service, why, sizeof why), OCTO_ERR_OK, "%s",
                 why);
    return service;
}

#endif
