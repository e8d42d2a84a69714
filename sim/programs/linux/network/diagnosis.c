/* NETLINK_SOCK_DIAG lists the sockets of a computer, as sock_diag(7) describes. `ss` uses it. */
#include "sim/programs/linux/network/sockets.h"
#include "sim/programs/linux/network/diagnosis_filter.h"

#include <linux/sock_diag.h>
#include <linux/unix_diag.h>
#include <netinet/tcp.h>

bool binding_describe(const struct binding *binding, struct binding_facts *facts)
{
    const struct endpoint *const socket = binding->socket;
    const bool connected = binding->remote.port != 0;

    *facts =
        (struct binding_facts){.remote = {binding->domain == AF_INET ? INADDR_ANY : HOST_ANY6, 0},
                               .state = connected ? TCP_ESTABLISHED : TCP_CLOSE};
    if (connected)
        facts->remote = binding->remote;
    if (binding->type == SOCK_STREAM)
        facts->state = connection_state(binding);
    if (socket != NULL && facts->state != TCP_TIME_WAIT) {
        const bool listens = facts->state == TCP_LISTEN;
        const size_t unread =
            binding->type == SOCK_STREAM ? socket->received.size : endpoint_charge(socket);
        facts->unread = listens ? socket->backlog_count : (uint32_t)unread;
        facts->unsent = listens ? socket->backlog_max : (uint32_t)connection_unsent(socket);
        facts->user = socket->maker.uid;
        facts->number = socket->file.number;
    }
    return binding->type != SOCK_STREAM || facts->state != TCP_CLOSE;
}

void host_words(int domain, uint64_t host, uint32_t words[4])
{
    const bool six = domain == AF_INET6;

    memset(words, 0, 4 * sizeof *words);
    words[2] = six && host_is_ipv4(host) ? htonl(0xffff) : 0;
    words[six ? 3 : 0] = htonl((uint32_t)host);
}

size_t unix_name_size(const struct endpoint *socket)
{
    const uint8_t *const path = socket->local.as.bytes + sizeof(sa_family_t);

    return path[0] != '\0' ? strlen((const char *)path) : socket->local.size - sizeof(sa_family_t);
}

/* ---- Lists ----------------------------------------------------------------------------------- */

static struct inet_diag_msg inet_message(const struct binding *binding,
                                         const struct binding_facts *facts)
{
    struct inet_diag_msg shown = {.idiag_family = (uint8_t)binding->domain,
                                  .idiag_state = (uint8_t)facts->state,
                                  .id = {.idiag_sport = htons(binding->local.port),
                                         .idiag_dport = htons(facts->remote.port),
                                         .idiag_cookie = {(uint32_t)facts->number}},
                                  .idiag_rqueue = facts->unread,
                                  .idiag_wqueue = facts->unsent,
                                  .idiag_uid = facts->user,
                                  .idiag_inode = (uint32_t)facts->number};

    host_words(binding->domain, binding->local.host, shown.id.idiag_src);
    host_words(binding->domain, facts->remote.host, shown.id.idiag_dst);
    return shown;
}

static int inet_list(struct endpoint *socket, const struct nlmsghdr *request,
                     const struct transfer *transfer)
{
    struct inet_diag_req_v2 asked;
    struct binding_facts facts;

    if (transfer->size < sizeof *request + sizeof asked)
        return -EINVAL;
    memcpy(&asked, transfer->bytes + sizeof *request, sizeof asked);
    const size_t used = sizeof *request + sizeof asked;
    const struct bytes attributes = {transfer->bytes + used, transfer->size - used};
    if ((asked.sdiag_protocol != IPPROTO_TCP && asked.sdiag_protocol != IPPROTO_UDP) ||
        attribute_find(attributes, INET_DIAG_REQ_PROTOCOL).size > 0) /* for numbers above 255 */
        return -ENOENT;
    const struct bytes filter = attribute_find(attributes, INET_DIAG_REQ_BYTECODE);
    for (const struct binding *at = NULL; (at = binding_next(socket->file.computer, at)) != NULL;) {
        if (at->domain != asked.sdiag_family ||
            (at->type == SOCK_STREAM) != (asked.sdiag_protocol == IPPROTO_TCP) ||
            !binding_describe(at, &facts) || (asked.idiag_states >> facts.state & 1) == 0)
            continue;
        const struct inet_diag_msg shown = inet_message(at, &facts);
        const int accepted = filter_run(filter, &shown);
        if (accepted < 0)
            return (int)model_refuse(transfer->thread, EINVAL, "a filter of NETLINK_SOCK_DIAG");
        if (accepted == 0)
            continue;
        struct netlink_message answer = netlink_begin(socket, request, SOCK_DIAG_BY_FAMILY);
        netlink_add(&answer, &shown, sizeof shown);
        if (at->domain == AF_INET6 && at->remote.port == 0)
            netlink_attribute_add(&answer, INET_DIAG_SKV6ONLY, &(uint8_t){at->only_ipv6}, 1);
        netlink_send(socket, &answer);
    }
    return 0;
}

/* The two families name an IPv4 address differently, and Linux finds a socket by either. */
static bool host_matches(uint8_t family, const uint32_t words[4], uint64_t host)
{
    uint32_t own[4];

    host_words(family, host, own);
    return family == AF_INET ? host_is_ipv4(host) && own[0] == words[0]
                             : memcmp(own, words, sizeof own) == 0;
}

static int connection_show(struct endpoint *socket, const struct nlmsghdr *request,
                           const struct transfer *transfer)
{
    struct inet_diag_req_v2 asked = {.sdiag_protocol = 0};
    struct binding_facts facts;

    if (transfer->size >= sizeof *request + sizeof asked)
        memcpy(&asked, transfer->bytes + sizeof *request, sizeof asked);
    if ((asked.sdiag_family != AF_INET && asked.sdiag_family != AF_INET6) ||
        asked.sdiag_protocol != IPPROTO_TCP || asked.id.idiag_dport == 0)
        return (int)model_refuse(transfer->thread, EOPNOTSUPP, "NETLINK_SOCK_DIAG for one socket");
    for (const struct binding *at = NULL; (at = binding_next(socket->file.computer, at)) != NULL;) {
        if (at->type != SOCK_STREAM || at->local.port != ntohs(asked.id.idiag_sport) ||
            !binding_describe(at, &facts) || facts.remote.port != ntohs(asked.id.idiag_dport) ||
            !host_matches(asked.sdiag_family, asked.id.idiag_src, at->local.host) ||
            !host_matches(asked.sdiag_family, asked.id.idiag_dst, facts.remote.host))
            continue;
        const struct inet_diag_msg shown = inet_message(at, &facts);
        struct netlink_message answer = netlink_begin(socket, request, SOCK_DIAG_BY_FAMILY);
        answer.header.nlmsg_flags = 0;
        netlink_add(&answer, &shown, sizeof shown);
        netlink_send(socket, &answer);
        return 0;
    }
    return -ENOENT;
}

static void unix_describe(struct netlink_message *answer, const struct endpoint *shown,
                          uint32_t wanted)
{
    const bool listens = shown->state == SOCKET_LISTENING;
    struct unix_diag_rqlen queues = {shown->backlog_count, shown->backlog_max};

    if (!listens)
        queues = (struct unix_diag_rqlen){
            (uint32_t)shown->received.size,
            shown->peer != NULL ? (uint32_t)endpoint_charge(shown->peer) : 0};
    if ((wanted & UDIAG_SHOW_NAME) != 0 && unix_name_size(shown) > 0)
        netlink_attribute_add(answer, UNIX_DIAG_NAME, shown->local.as.bytes + sizeof(sa_family_t),
                              shown->local.size - sizeof(sa_family_t));
    if ((wanted & UDIAG_SHOW_PEER) != 0 && shown->peer != NULL)
        netlink_attribute_add(answer, UNIX_DIAG_PEER,
                              &(uint32_t){(uint32_t)shown->peer->file.number}, 4);
    if ((wanted & UDIAG_SHOW_RQLEN) != 0)
        netlink_attribute_add(answer, UNIX_DIAG_RQLEN, &queues, sizeof queues);
}

static int unix_list(struct endpoint *socket, const struct nlmsghdr *request,
                     const struct transfer *transfer)
{
    struct unix_diag_req asked;

    if (transfer->size < sizeof *request + sizeof asked)
        return -EINVAL;
    memcpy(&asked, transfer->bytes + sizeof *request, sizeof asked);
    for (const struct endpoint *at = socket->file.computer->sockets; at != NULL; at = at->next) {
        const uint8_t idle = at->state == SOCKET_LISTENING ? TCP_LISTEN : TCP_CLOSE;
        const struct unix_diag_msg shown = {
            .udiag_family = AF_UNIX,
            .udiag_type = (uint8_t)at->type,
            .udiag_state = at->state == SOCKET_CONNECTED ? TCP_ESTABLISHED : idle,
            .udiag_ino = (uint32_t)at->file.number,
            .udiag_cookie = {(uint32_t)at->file.number}};
        if (at->domain != AF_UNIX || (asked.udiag_states >> shown.udiag_state & 1) == 0)
            continue;
        struct netlink_message answer = netlink_begin(socket, request, SOCK_DIAG_BY_FAMILY);
        netlink_add(&answer, &shown, sizeof shown);
        unix_describe(&answer, at, asked.udiag_show);
        netlink_send(socket, &answer);
    }
    return 0;
}

/* Linux answers ENOENT for a kind of socket that it cannot list. Tools ask for every kind. */
int diagnosis_answer(struct endpoint *socket, const struct nlmsghdr *request,
                     const struct transfer *transfer)
{
    octo_assert(transfer->size > sizeof *request);
    const uint8_t family = transfer->bytes[sizeof *request];
    if (request->nlmsg_type == DCCPDIAG_GETSOCK)
        return -ENOENT;
    if (request->nlmsg_type != SOCK_DIAG_BY_FAMILY)
        return (int)model_refuse_number(
            transfer->thread, EOPNOTSUPP,
            (const struct named_number[]){NAMED(SOCK_DESTROY), NAMED(TCPDIAG_GETSOCK), {0, NULL}},
            "NETLINK_SOCK_DIAG request", request->nlmsg_type);
    if ((request->nlmsg_flags & NLM_F_DUMP) == 0)
        return connection_show(socket, request, transfer);
    if (family == AF_INET || family == AF_INET6)
        return inet_list(socket, request, transfer);
    return family == AF_UNIX ? unix_list(socket, request, transfer) : -ENOENT;
}
