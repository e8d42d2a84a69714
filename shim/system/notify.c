#include "shim/system/notify.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define PINGS_PER_TIMEOUT 4u

void octo_notify(const char *state)
{
    const char *path = getenv("NOTIFY_SOCKET");
    const size_t size = path == NULL ? 0 : strlen(path);
    struct sockaddr_un address = {.sun_family = AF_UNIX};

    if (size == 0 || size >= sizeof address.sun_path || (path[0] != '/' && path[0] != '@'))
        return;
    memcpy(address.sun_path, path, size + 1);
    if (path[0] == '@') /* The name is in the abstract namespace. */
        address.sun_path[0] = '\0';
    const int sender = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (sender < 0)
        return;
    (void)sendto(sender, state, strlen(state), MSG_NOSIGNAL, (const struct sockaddr *)&address,
                 (socklen_t)(offsetof(struct sockaddr_un, sun_path) + size));
    close(sender);
}

uint64_t octo_watchdog_ms(void)
{
    const char *timeout = getenv("WATCHDOG_USEC");
    const char *process = getenv("WATCHDOG_PID");

    if (timeout == NULL || (process != NULL && strtol(process, NULL, 10) != (long)getpid()))
        return 0;
    const uint64_t microseconds = strtoull(timeout, NULL, 10);
    return microseconds == 0 ? 0 : 1 + microseconds / 1000 / PINGS_PER_TIMEOUT;
}
