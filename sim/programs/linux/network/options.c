/* getsockopt and setsockopt, by the table in options.def. */
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/network/sockets.h"

#include <limits.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>

#define SEND_BYTES_MIN    4608u
#define RECEIVE_BYTES_MIN 2304u
#define FIN_WAIT_MAX      120 /* seconds */
#define PRIORITY_MAX      6
#define SEGMENT_BYTES_MIN 88
#define ECN_BITS          3

/* The headers of the C library lack these, or those of older systems do. */
#define IPV6_FLOWINFO      11
#define IPV6_FLOWLABEL_MGR 32
#define IPV6_FLOWINFO_SEND 33
#ifndef SO_PASSPIDFD
#define SO_PASSPIDFD 76
#define SO_PEERPIDFD 77
#endif
#ifndef IP_LOCAL_PORT_RANGE
#define IP_LOCAL_PORT_RANGE 51
#endif

enum use { USE_FLAG, USE_NUMBER, USE_OWN, USE_PRIVILEGED, USE_LACKS };

static const struct row {
    int level, name;
    const char *text;
    enum use use;
    enum option slot; /* of a flag or a number */
    int initial, least, most;
} rows[] = {
#define FLAG(level, name, initial) {level, name, #name, USE_FLAG, OPTION_##name, initial, 0, 1},
#define INERT_FLAG(level, name, initial) \
    {level, name, #name, USE_FLAG, OPTION_##name, initial, 0, 1},
#define NUMBER(level, name, ...)       {level, name, #name, USE_NUMBER, OPTION_##name, __VA_ARGS__},
#define INERT_NUMBER(level, name, ...) {level, name, #name, USE_NUMBER, OPTION_##name, __VA_ARGS__},
#define OWN(level, name)               {level, name, #name, USE_OWN, OPTION_COUNT, 0, 0, 0},
#define PRIVILEGED(level, name)        {level, name, #name, USE_PRIVILEGED, OPTION_COUNT, 0, 0, 0},
#define LACKS(level, name)             {level, name, #name, USE_LACKS, OPTION_COUNT, 0, 0, 0},
#include "sim/programs/linux/network/options.def"
};
#define ROWS_END (rows + sizeof rows / sizeof rows[0])

union value {
    int number;
    struct linger linger;
    struct timeval time;
    struct ucred peer;
    struct tcp_info tcp;
    struct group_req group;
};

void options_init(struct endpoint *socket)
{
    for (const struct row *row = rows; row < ROWS_END; row++) {
        if (row->slot != OPTION_COUNT)
            socket->options[row->slot] = row->initial;
    }
}

static bool has_level(const struct endpoint *socket, int level)
{
    if (level == SOL_SOCKET)
        return true;
    if (!endpoint_is_inet(socket))
        return socket->domain == AF_NETLINK && level == SOL_NETLINK;
    return level == IPPROTO_IP || (level == IPPROTO_IPV6 && socket->domain == AF_INET6) ||
           level == (socket->type == SOCK_STREAM ? IPPROTO_TCP : IPPROTO_UDP);
}

/* Returns the row of an option that the model has. Otherwise it notes the refusal. */
static const struct row *row_find(const struct thread *thread, int level, int name)
{
    const struct row *row = rows;
    char text[64];

    while (row < ROWS_END && (row->level != level || row->name != name))
        row++;
    if (row < ROWS_END && row->use != USE_LACKS)
        return row;
    (void)snprintf(text, sizeof text, "the socket option %d of level %d", name, level);
    (void)model_refuse(thread, ENOPROTOOPT, row < ROWS_END ? row->text : text);
    return NULL;
}

/* ---- setsockopt ------------------------------------------------------------------------------ */

/* Applies the rules that the table cannot express. */
static int number_adjust(struct endpoint *socket, enum option slot, int *value)
{
    const bool stream = socket->type == SOCK_STREAM;

    if ((slot == OPTION_IP_TTL && *value == 0) || (slot == OPTION_IP_MULTICAST_TTL && stream) ||
        (slot == OPTION_IPV6_V6ONLY && socket->binding != NULL) ||
        (slot == OPTION_TCP_MAXSEG && *value != 0 && *value < SEGMENT_BYTES_MIN))
        return -EINVAL;
    if (slot == OPTION_SO_PRIORITY && (*value < 0 || *value > PRIORITY_MAX))
        return -EPERM;
    if (slot == OPTION_SO_RCVLOWAT && *value <= 0)
        *value = *value == 0 ? 1 : INT_MAX;
    if (slot == OPTION_IP_TOS || slot == OPTION_IPV6_TCLASS)
        *value &= stream ? UINT8_MAX & ~ECN_BITS : UINT8_MAX;
    if (slot == OPTION_TCP_LINGER2 && *value != 0)
        *value = *value < 0 ? -1 : (int)octo_min_u64((uint32_t)*value, FIN_WAIT_MAX);
    if (slot == OPTION_SO_TIMESTAMP || slot == OPTION_SO_TIMESTAMPNS)
        socket->options[OPTION_SO_TIMESTAMP] = socket->options[OPTION_SO_TIMESTAMPNS] = 0;
    return 0;
}

static int number_set(struct endpoint *socket, const struct row *row, int value)
{
    if (row->use == USE_FLAG)
        value = value != 0;
    if (value < row->least || value > row->most)
        return -EINVAL;
    if ((value == -1 && row->least == -1) ||
        (value == 0 && (row->slot == OPTION_TCP_LINGER2 || row->slot == OPTION_TCP_MAXSEG)))
        value = row->initial;
    const int error = number_adjust(socket, row->slot, &value);
    if (error == 0)
        socket->options[row->slot] = value;
    if (value == 0 && (row->slot == OPTION_IP_RECVERR || row->slot == OPTION_IPV6_RECVERR))
        byte_queue_clear(socket->file.computer->model, &socket->errors);
    return error;
}

/* Linux doubles the size, to make up for its own overhead. */
static uint32_t buffer_bytes(int asked, uint32_t least)
{
    return (uint32_t)octo_max_u64(2 * octo_min_u64((uint32_t)asked, ASKED_BYTES_MAX), least);
}

/* A negative time means that calls do not wait. */
static int timeout_set(uint64_t *timeout_ns, const struct timeval *time, size_t size)
{
    if (size < sizeof *time)
        return -EINVAL;
    if (time->tv_usec < 0 || (uint64_t)time->tv_usec >= OCTO_SECOND / US)
        return -EDOM;
    if (time->tv_sec < 0)
        *timeout_ns = 1;
    else if (time->tv_sec > INT32_MAX)
        *timeout_ns = 0;
    else
        *timeout_ns = (uint64_t)time->tv_sec * OCTO_SECOND + (uint64_t)time->tv_usec * US;
    return 0;
}

static int socket_level_set(struct endpoint *socket, int name, const union value *value,
                            size_t size)
{
    switch (name) {
    case SO_SNDBUF:
        socket->send_bytes = buffer_bytes(value->number, SEND_BYTES_MIN);
        file_changed(&socket->file, POLLOUT);
        return 0;
    case SO_RCVBUF:
        socket->receive_bytes = buffer_bytes(value->number, RECEIVE_BYTES_MIN);
        return 0;
    case SO_SNDTIMEO:
        return timeout_set(&socket->file.send_timeout_ns, &value->time, size);
    case SO_RCVTIMEO:
        return timeout_set(&socket->file.receive_timeout_ns, &value->time, size);
    case SO_LINGER:
        if (size < sizeof value->linger)
            return -EINVAL;
        socket->linger.l_onoff = value->linger.l_onoff != 0;
        if (socket->linger.l_onoff != 0)
            socket->linger.l_linger = value->linger.l_linger;
        return 0;
    default:
        return -ENOPROTOOPT; /* It can only be read. */
    }
}

static int64_t own_set(const struct thread *thread, struct endpoint *socket, const struct row *row,
                       const union value *value, size_t size)
{
    if (row->level == SOL_SOCKET)
        return socket_level_set(socket, row->name, value, size);
    if (row->level == IPPROTO_IPV6 || (row->level == IPPROTO_IP && row->name == IP_OPTIONS))
        return size == 0 ? 0 : model_refuse(thread, ENOPROTOOPT, row->text);
    if (row->level != IPPROTO_IP || row->name == IP_MTU)
        return -ENOPROTOOPT;
    if (row->name == IP_MULTICAST_IF)
        return multicast_interface(socket, value, size);
    return multicast_membership(socket, row->name, value, size);
}

static int privileged_set(const struct row *row, int value)
{
    const bool socket_level = row->level == SOL_SOCKET;

    if (value == 0 &&
        !(socket_level && (row->name == SO_RCVBUFFORCE || row->name == SO_SNDBUFFORCE)))
        return 0;
    return socket_level && row->name == SO_DEBUG ? -EACCES : -EPERM;
}

int64_t call_setsockopt(struct thread *thread, int descriptor, int level, int name, guest_ptr at,
                        int size)
{
    union value value;
    int error;
    struct endpoint *const socket = endpoint_of(thread, descriptor, &error);

    if (socket == NULL)
        return error;
    connection_call(socket, CONNECTION_OPTION);
    if (size < 0)
        return -EINVAL;
    if (!has_level(socket, level))
        return socket->domain == AF_UNIX ? -EOPNOTSUPP : -ENOPROTOOPT;
    const struct row *const row = row_find(thread, level, name);
    if (row == NULL)
        return -ENOPROTOOPT;
    if (size < (int)sizeof(int) && level != IPPROTO_IP)
        return -EINVAL;
    size_t used = row->use == USE_OWN ? sizeof value : sizeof(int);
    if (row->use != USE_OWN && size < (int)sizeof(int)) /* IP also takes a single byte. */
        used = 1;
    memset(&value, 0, sizeof value);
    if (guest_read(thread, at, &value, octo_min_u64((uint32_t)size, used)) != 0)
        return -EFAULT;
    if (row->use == USE_PRIVILEGED)
        return privileged_set(row, value.number);
    const int64_t result = row->use == USE_OWN ? own_set(thread, socket, row, &value, (size_t)size)
                                               : number_set(socket, row, value.number);
    port_follow(socket);
    if (socket->protocol == &tcp_protocol)
        connection_tune(socket);
    return result;
}

/* ---- getsockopt ------------------------------------------------------------------------------ */

static int timeout_get(uint64_t ns, union value *value)
{
    value->time =
        (struct timeval){(time_t)(ns / OCTO_SECOND), (suseconds_t)(ns % OCTO_SECOND / US)};
    return sizeof value->time;
}

/* These return the size of the value, or a negative errno. */
static int socket_level_get(struct endpoint *socket, int name, union value *value)
{
    switch (name) {
    case SO_ERROR:
        value->number = -endpoint_error(socket);
        break;
    case SO_TYPE:
    case SO_DOMAIN:
        value->number = name == SO_TYPE ? socket->type : socket->domain;
        break;
    case SO_PROTOCOL:
        value->number = socket->netlink_family;
        if (endpoint_is_inet(socket))
            value->number = socket->type == SOCK_STREAM ? IPPROTO_TCP : IPPROTO_UDP;
        break;
    case SO_INCOMING_NAPI_ID: /* No interface is polled. */
        break;
    case SO_ACCEPTCONN:
        value->number = socket->state == SOCKET_LISTENING;
        break;
    case SO_SNDBUF:
    case SO_RCVBUF:
        value->number = (int)(name == SO_SNDBUF ? socket->send_bytes : socket->receive_bytes);
        break;
    case SO_SNDTIMEO:
        return timeout_get(socket->file.send_timeout_ns, value);
    case SO_RCVTIMEO:
        return timeout_get(socket->file.receive_timeout_ns, value);
    case SO_LINGER:
        value->linger = socket->linger;
        return sizeof value->linger;
    case SO_PEERCRED:
        value->peer =
            socket->peer_maker.pid != 0 ? socket->peer_maker : (struct ucred){0, NO_ID, NO_ID};
        return sizeof value->peer;
    default:
        octo_assert(name == SO_SNDLOWAT);
        value->number = 1;
    }
    return sizeof value->number;
}

static int own_get(struct endpoint *socket, const struct row *row, union value *value)
{
    const struct computer *const computer = socket->file.computer;

    if (row->level == SOL_SOCKET)
        return socket_level_get(socket, row->name, value);
    if (row->level == IPPROTO_TCP) {
        value->tcp.tcpi_state = (uint8_t)endpoint_tcp_state(socket);
        value->tcp.tcpi_snd_mss = (uint32_t)socket->options[OPTION_TCP_MAXSEG];
        value->tcp.tcpi_unacked = socket->backlog_count; /* That is their use for a listener. */
        value->tcp.tcpi_sacked = socket->backlog_max;
        return sizeof value->tcp;
    }
    if (row->level == IPPROTO_IPV6 || row->name == IP_MTU) {
        if (socket->state != SOCKET_CONNECTED)
            return -ENOTCONN;
        const uint64_t to = inet_of(&socket->remote).host;
        const int mtu = interface_of(computer, interface_toward(computer, to)).mtu;
        value->number = host_is_ipv4(to) && mtu > UINT16_MAX ? UINT16_MAX : mtu;
        return sizeof value->number;
    }
    if (row->name == IP_MULTICAST_IF) {
        value->number = (int)htonl(socket->multicast_host);
        return sizeof value->number;
    }
    return row->name == IP_OPTIONS ? 0 : -ENOPROTOOPT;
}

int64_t call_getsockopt(struct thread *thread, int descriptor, int level, int name, guest_ptr at,
                        guest_ptr size_at)
{
    union value value;
    int capacity, error;
    struct endpoint *const socket = endpoint_of(thread, descriptor, &error);

    if (socket == NULL)
        return error;
    connection_call(socket, CONNECTION_OPTION);
    if (!has_level(socket, level))
        return socket->domain == AF_INET6 ? -ENOPROTOOPT : -EOPNOTSUPP;
    if (guest_read(thread, size_at, &capacity, sizeof capacity) != 0)
        return -EFAULT;
    if (capacity < 0)
        return -EINVAL;
    const struct row *const row = row_find(thread, level, name);
    if (row == NULL)
        return -ENOPROTOOPT;
    memset(&value, 0, sizeof value);
    if (row->slot != OPTION_COUNT)
        value.number = socket->options[row->slot];
    int size = row->use == USE_OWN ? own_get(socket, row, &value) : (int)sizeof value.number;
    if (size < 0)
        return size;
    size = size < capacity ? size : capacity;
    if (guest_write(thread, at, &value, (size_t)size) != 0)
        return -EFAULT;
    return guest_write(thread, size_at, &size, sizeof size);
}
