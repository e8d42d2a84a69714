/* The client side of the control socket, for octoctl. */
#include "shim/control/loops.h"
#include "shim/control/socket.h"
#include "shim/system/error_text.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static enum octo_err connect_to(const struct octo_complaint *complaint, int *connection)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    char path[OCTO_ADMIN_PATH_BYTES];
    const int directory = open(complaint->about, O_PATH | O_DIRECTORY | O_CLOEXEC);

    if (directory < 0)
        return octo_complain(complaint, errno == ENOENT ? OCTO_ERR_NOT_FOUND : OCTO_ERR_IO,
                             strerror(errno));
    octo_admin_path(directory, path);
    memcpy(address.sun_path, path, sizeof path);
    *connection = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    const bool connected =
        *connection >= 0 &&
        connect(*connection, (const struct sockaddr *)&address, sizeof address) == 0;
    const int error = errno;
    close(directory);
    if (connected)
        return OCTO_ERR_OK;
    if (*connection >= 0)
        close(*connection);
    if (error == ENOENT || error == ECONNREFUSED)
        return octo_complain(complaint, OCTO_ERR_NOT_FOUND, "no node runs there");
    return octo_complain(complaint, OCTO_ERR_IO, strerror(error));
}

/* Reads until the other side closes. */
static enum octo_err answer_read(const struct octo_complaint *complaint, int connection,
                                 uint32_t timeout_ms, struct octo_buffer *answer)
{
    answer->size = 0;
    for (;;) {
        struct pollfd wait = {.fd = connection, .events = POLLIN};
        const int ready = poll(&wait, 1, (int)timeout_ms);
        if (ready < 0 && errno == EINTR)
            continue;
        if (ready <= 0)
            return octo_complain(complaint, OCTO_ERR_IO, "the node does not answer");
        if (answer->size == answer->capacity)
            return octo_complain(complaint, OCTO_ERR_FULL, "the answer is too long");
        const ssize_t size =
            read(connection, answer->bytes + answer->size, answer->capacity - answer->size);
        if (size < 0)
            return octo_complain(complaint, OCTO_ERR_IO, strerror(errno));
        if (size == 0)
            break;
        answer->size += (uint32_t)size;
    }
    if (answer->size == 0 || answer->bytes[answer->size - 1] != '\n')
        return octo_complain(complaint, OCTO_ERR_IO, "the node has ended before it answered");
    answer->bytes[--answer->size] = 0;
    return OCTO_ERR_OK;
}

enum octo_err octo_shim_ask(const char *directory, const char *request, uint32_t timeout_ms,
                            struct octo_buffer *answer, char *why, size_t why_bytes)
{
    const struct octo_complaint complaint = {directory, why, why_bytes};
    char line[OCTO_ADMIN_REQUEST_BYTES];
    int connection = -1;
    const int size = snprintf(line, sizeof line, "%s\n", request);

    if ((size_t)size >= sizeof line)
        return octo_complain(&complaint, OCTO_ERR_FULL, "the request is too long");
    if (octo_loop_is_own_in(directory))
        return octo_complain(&complaint, OCTO_ERR_LOCKED,
                             "this thread runs the node, so it cannot wait for it: use "
                             "octo_service_admin, or another thread");
    enum octo_err err = connect_to(&complaint, &connection);
    if (err != OCTO_ERR_OK)
        return err;
    if (send(connection, line, (size_t)size, MSG_NOSIGNAL) != size)
        err = octo_complain(&complaint, OCTO_ERR_IO, strerror(errno));
    else
        err = answer_read(&complaint, connection, timeout_ms, answer);
    close(connection);
    return err;
}

enum octo_err octo_admin_ask(const char *directory, const char *request, uint32_t flags,
                             uint32_t timeout_ms, struct octo_buffer *answer, char *why,
                             size_t why_bytes)
{
    char line[OCTO_ADMIN_REQUEST_BYTES];

    (void)snprintf(line, sizeof line, "%s%s", (flags & OCTO_SHIM_FORWARD) != 0 ? "forward " : "",
                   request);
    return octo_shim_ask(directory, line, timeout_ms, answer, why, why_bytes);
}
