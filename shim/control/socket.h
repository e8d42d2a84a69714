/* A node's control socket. Private to shim/. */
#ifndef OCTO_SHIM_CONTROL_SOCKET_H
#define OCTO_SHIM_CONTROL_SOCKET_H

#include "server/server.h"
#include "shim/shim.h"

#include <stdio.h>

#define OCTO_ADMIN_PATH_BYTES 64u

/* The path goes through an open directory, because that of a UNIX socket has at most 107 bytes. */
static inline void octo_admin_path(int directory, char path[OCTO_ADMIN_PATH_BYTES])
{
    (void)snprintf(path, OCTO_ADMIN_PATH_BYTES, "/proc/self/fd/%d/" OCTO_SHIM_SOCKET, directory);
}

/* octo_admin_ask is octo_shim_ask with the flag OCTO_SHIM_FORWARD, if `flags` has it. */
enum octo_err octo_admin_ask(const char *directory, const char *request, uint32_t flags,
                             uint32_t timeout_ms, struct octo_buffer *answer, char *why,
                             size_t why_bytes) OCTO_MUST_USE;

#endif
