/* A runner's end of the socket to gdb. */
#include "sim/programs/gdb/state.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

union descriptor_message {
    max_align_t alignment;
    char bytes[CMSG_SPACE(sizeof(int))];
};

static struct msghdr message_of(union descriptor_message *control)
{
    static char byte;
    static struct iovec part = {&byte, 1};

    memset(control, 0, sizeof *control);
    return (struct msghdr){.msg_iov = &part,
                           .msg_iovlen = 1,
                           .msg_control = control,
                           .msg_controllen = sizeof control->bytes};
}

bool descriptor_send(int socket, int descriptor)
{
    union descriptor_message control;
    const struct msghdr message = message_of(&control);
    const struct cmsghdr header = {
        .cmsg_len = CMSG_LEN(sizeof descriptor), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};

    memcpy(control.bytes, &header, sizeof header);
    memcpy(control.bytes + CMSG_LEN(0), &descriptor, sizeof descriptor);
    return sendmsg(socket, &message, MSG_NOSIGNAL) == 1;
}

int descriptor_receive(int socket, int flags)
{
    union descriptor_message control;
    struct msghdr message = message_of(&control);
    int descriptor = -1;

    if (TEMP_FAILURE_RETRY(recvmsg(socket, &message, flags | MSG_CMSG_CLOEXEC)) == 1 &&
        message.msg_controllen >= CMSG_LEN(sizeof descriptor))
        memcpy(&descriptor, control.bytes + CMSG_LEN(0), sizeof descriptor);
    return descriptor;
}

/* A runner may stem from a checkpoint that is older than the connection. */
static int connection(void)
{
    static int socket = -1;

    if (socket < 0)
        socket = descriptor_receive(gdb->mailbox[0], MSG_PEEK);
    return socket;
}

static void bytes_send(const char *bytes, size_t size)
{
    while (size > 0) {
        const ssize_t sent = TEMP_FAILURE_RETRY(send(connection(), bytes, size, MSG_NOSIGNAL));
        if (sent <= 0)
            return;
        bytes += sent;
        size -= (size_t)sent;
    }
}

void connection_send(const struct packet *packet)
{
    static char frame[PACKET_BYTES + sizeof "$#00"] = "$";

    memcpy(frame + 1, packet->text, packet->size);
    (void)snprintf(frame + 1 + packet->size, sizeof "#00", "#%02x", packet_sum(packet));
    bytes_send(frame, packet->size + strlen("$#00"));
}

/* What follows a packet stays in the socket, because it may be for another runner. */
const char *connection_receive(void)
{
    static struct packet_reader reader;
    char bytes[512];

    for (;;) {
        const ssize_t size = TEMP_FAILURE_RETRY(recv(connection(), bytes, sizeof bytes, MSG_PEEK));
        enum packet_progress progress = PACKET_INCOMPLETE;
        ssize_t used = 0;
        while (used < size && progress == PACKET_INCOMPLETE)
            progress = packet_take(&reader, bytes[used++]);
        if (size <= 0 || recv(connection(), bytes, (size_t)used, 0) != used)
            return NULL;
        if (progress != PACKET_INCOMPLETE && !gdb->without_acknowledgements)
            bytes_send(progress == PACKET_WHOLE ? "+" : "-", 1);
        if (progress == PACKET_WHOLE)
            return reader.packet.text;
    }
}

bool connection_interrupted(void)
{
    char byte = 0;
    const ssize_t size = recv(connection(), &byte, 1, MSG_DONTWAIT);

    return size == 0 || byte == PACKET_INTERRUPT;
}
