/* send and recv in all their forms. */
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/network/sockets.h"

#include <limits.h>

#define MESSAGES_MAX 1024u /* in one call */

/* There is never urgent data. Reading the queue of errors never waits. */
static int64_t flags_check(struct thread *thread, const struct endpoint *socket, int flags,
                           bool sends)
{
    if ((flags & MSG_OOB) != 0 && socket->type == SOCK_STREAM)
        return sends ? model_refuse(thread, EOPNOTSUPP, "MSG_OOB") : -EINVAL;
    if ((flags & MSG_OOB) != 0 && (sends || !endpoint_is_inet(socket)))
        return -EOPNOTSUPP;
    if (!endpoint_is_inet(socket))
        return 0;
    if ((flags & MSG_ERRQUEUE) != 0 && !sends && socket->errors.first == NULL)
        return -EAGAIN;
    if ((flags & MSG_FASTOPEN) != 0 && sends && socket->type == SOCK_STREAM)
        return model_refuse(thread, EOPNOTSUPP, "MSG_FASTOPEN");
    if ((flags & MSG_MORE) != 0 && sends && socket->type == SOCK_DGRAM)
        return model_refuse(thread, EOPNOTSUPP, "MSG_MORE for UDP");
    if ((flags & MSG_TRUNC) != 0 && !sends && socket->type == SOCK_STREAM)
        return model_refuse(thread, EOPNOTSUPP, "MSG_TRUNC for TCP");
    return 0;
}

/* Returns the socket, or NULL and a negative errno. As Linux does, it ignores unknown flags. */
static struct endpoint *message_begin(struct thread *thread, int descriptor, int flags, bool sends,
                                      struct transfer *transfer, int64_t *result)
{
    int error;
    struct endpoint *const socket = endpoint_of(thread, descriptor, &error);

    *result = socket == NULL ? error : flags_check(thread, socket, flags, sends);
    if (socket == NULL || *result != 0)
        return NULL;
    *transfer = (struct transfer){.thread = thread, .position = POSITION_CURRENT, .flags = flags};
    if (socket->type != SOCK_STREAM)
        transfer->flags &= ~MSG_WAITALL;
    if (!endpoint_is_inet(socket))
        transfer->flags &= ~MSG_ERRQUEUE;
    return socket;
}

static int64_t received_size(const struct transfer *transfer, int64_t size)
{
    return (transfer->flags & MSG_TRUNC) != 0 && transfer->whole > (size_t)size
               ? (int64_t)transfer->whole
               : size;
}

int64_t call_sendto(struct thread *thread, int descriptor, guest_ptr bytes, size_t size, int flags,
                    guest_ptr name, int name_size)
{
    struct transfer transfer;
    int64_t error;

    if (message_begin(thread, descriptor, flags, true, &transfer, &error) == NULL ||
        (name != 0 && (error = address_read(thread, name, name_size, &transfer.address)) != 0))
        return error;
    return transfer_buffer(thread->file, &transfer, true, bytes, size);
}

int64_t call_recvfrom(struct thread *thread, int descriptor, guest_ptr bytes, size_t size,
                      int flags, guest_ptr name, guest_ptr name_size)
{
    struct transfer transfer;
    int64_t result;

    if (message_begin(thread, descriptor, flags, false, &transfer, &result) == NULL ||
        (result = transfer_buffer(thread->file, &transfer, false, bytes, size)) < 0)
        return result;
    const int error = name != 0 ? address_write(thread, &transfer.address, name, name_size) : 0;
    return error != 0 ? error : received_size(&transfer, result);
}

static int header_read(const struct thread *thread, guest_ptr at, struct msghdr *message)
{
    if (guest_read(thread, at, message, sizeof *message) != 0)
        return -EFAULT;
    if (message->msg_name == NULL)
        message->msg_namelen = 0;
    if ((int)message->msg_namelen < 0)
        return -EINVAL;
    message->msg_namelen =
        (socklen_t)octo_min_u64(message->msg_namelen, sizeof(struct sockaddr_storage));
    return message->msg_iovlen > IOV_MAX ? -EMSGSIZE : 0;
}

int64_t call_sendmsg(struct thread *thread, int descriptor, guest_ptr header, int flags)
{
    struct transfer transfer;
    struct msghdr message;
    int64_t result;
    const struct endpoint *const socket =
        message_begin(thread, descriptor, flags, true, &transfer, &result);

    if (socket == NULL || (result = header_read(thread, header, &message)) != 0)
        return result;
    if (message.msg_namelen != 0)
        result = address_read(thread, (uintptr_t)message.msg_name, (int)message.msg_namelen,
                              &transfer.address);
    if (result == 0 && message.msg_controllen != 0 && thread->progress == 0)
        result = ancillary_take(socket, &transfer, &message);
    if (result == 0)
        result = transfer_vector(thread->file, &transfer, true, (uintptr_t)message.msg_iov,
                                 message.msg_iovlen);
    rights_free(model_of(thread), transfer.rights);
    return result;
}

static int64_t message_finish(const struct transfer *transfer, struct msghdr *message, guest_ptr at,
                              int64_t size)
{
    const struct thread *const thread = transfer->thread;

    message->msg_flags = (transfer->whole > (size_t)size ? MSG_TRUNC : 0) |
                         (transfer->flags & (MSG_CMSG_CLOEXEC | MSG_ERRQUEUE));
    if (ancillary_give((const struct endpoint *)thread->file, transfer, message) != 0 ||
        (message->msg_name != NULL &&
         address_write(thread, &transfer->address, (uintptr_t)message->msg_name,
                       at + offsetof(struct msghdr, msg_namelen)) != 0) ||
        guest_write(thread, at + offsetof(struct msghdr, msg_controllen), &message->msg_controllen,
                    sizeof(size_t)) != 0 ||
        guest_write(thread, at + offsetof(struct msghdr, msg_flags), &message->msg_flags,
                    sizeof(int)) != 0)
        return -EFAULT;
    return received_size(transfer, size);
}

int64_t call_recvmsg(struct thread *thread, int descriptor, guest_ptr header, int flags)
{
    struct transfer transfer;
    struct msghdr message;
    int64_t result;

    if (message_begin(thread, descriptor, flags, false, &transfer, &result) == NULL ||
        (result = header_read(thread, header, &message)) != 0)
        return result;
    transfer.takes_rights = true;
    result = transfer_vector(thread->file, &transfer, false, (uintptr_t)message.msg_iov,
                             message.msg_iovlen);
    if (result >= 0)
        result = message_finish(&transfer, &message, header, result);
    rights_free(model_of(thread), transfer.rights);
    return result;
}

/* ---- Several messages ------------------------------------------------------------------------ */

/* An error after the first message ends the call, and a socket's own is kept for the next. */
static int64_t many_move(struct thread *thread, int descriptor, guest_ptr headers, uint32_t count,
                         int flags,
                         int64_t (*move)(struct thread *thread, int descriptor, guest_ptr header,
                                         int flags))
{
    int error;
    struct endpoint *const socket = endpoint_of(thread, descriptor, &error);

    if (socket == NULL)
        return error;
    thread->messages = thread->retry ? thread->messages : 0;
    while (thread->messages < octo_min_u64(count, MESSAGES_MAX)) {
        const guest_ptr header = headers + thread->messages * sizeof(struct mmsghdr);
        const bool hurries = thread->messages > 0 && (flags & MSG_WAITFORONE) != 0;
        if (thread->messages > 0 && socket->error != 0 && (flags & MSG_ERRQUEUE) == 0)
            break;
        int64_t size = move(thread, descriptor, header, flags | (hurries ? MSG_DONTWAIT : 0));
        if (size == CALL_WAITS || size == CALL_SETTLED)
            return size;
        if (size >= 0)
            size = guest_write(thread, header + offsetof(struct mmsghdr, msg_len),
                               &(uint32_t){(uint32_t)size}, sizeof(uint32_t));
        if (size < 0)
            return thread->messages > 0 ? thread->messages : size;
        thread->messages++;
        thread->progress = 0;
        if (socket->type == SOCK_STREAM) /* It may have moved only a part. */
            break;
    }
    return thread->messages;
}

int64_t call_sendmmsg(struct thread *thread, int descriptor, guest_ptr headers, uint32_t count,
                      int flags)
{
    return many_move(thread, descriptor, headers, count, flags & ~MSG_WAITFORONE, call_sendmsg);
}

/* Linux looks at the timeout only after each message. This takes it as over by then. */
int64_t call_recvmmsg(struct thread *thread, int descriptor, guest_ptr headers, uint32_t count,
                      int flags, guest_ptr timeout)
{
    uint64_t ns;
    const int error = guest_time(thread, timeout, 1, &ns);

    if (error != 0)
        return error;
    return many_move(thread, descriptor, headers, count,
                     flags | (timeout != 0 ? MSG_WAITFORONE : 0), call_recvmsg);
}
