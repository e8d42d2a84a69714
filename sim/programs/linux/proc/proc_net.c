/* /proc/net, the settings of the network in /proc/sys, and /sys/class/net. */
#include "sim/programs/linux/proc/proc.h"
#include "sim/programs/linux/network/sockets.h"

#include <netinet/tcp.h>

#define CORE        "proc/sys/net/core/"
#define IPV4        "proc/sys/net/ipv4/"
#define LO          "sys/class/net/lo/"
#define ETH0        "sys/class/net/eth0/"
#define ACCEPTS     0x10000u /* in the flags of a Unix socket */
#define NO_POINTER  "0000000000000000"
#define NO_ADDRESS6 "00000000000000000000000000000000"
#define LOOPBACK6   "00000000000000000000000000000001"

/* ---- Sockets --------------------------------------------------------------------------------- */

/* An address is shown as words in the byte order of the processor. */
static void inet_print(struct proc_view *view, int domain, struct inet inet)
{
    uint32_t words[4];

    host_words(domain, inet.host, words);
    for (uint32_t i = 0; i < (domain == AF_INET ? 1 : 4); i++)
        PRINT(view, "%08X", words[i]);
    PRINT(view, ":%04X ", inet.port);
}

static void bindings_describe(struct proc_view *view)
{
    const int domain = view->entry->sockets.domain, type = view->entry->sockets.type;
    uint32_t count = 0;

    PRINT(view,
          "  sl  %-*s %-*s st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode%s\n",
          domain == AF_INET ? 13 : 37, "local_address", domain == AF_INET ? 13 : 37,
          domain == AF_INET ? "rem_address" : "remote_address",
          type != SOCK_STREAM ? " ref pointer drops" : "");
    for (const struct binding *at = NULL; (at = binding_next(view->computer, at)) != NULL;) {
        struct binding_facts facts;
        if (at->domain != domain || at->type != type || !binding_describe(at, &facts))
            continue;
        PRINT(view, "%4u: ", count++);
        inet_print(view, domain, at->local);
        inet_print(view, domain, facts.remote);
        PRINT(view, "%02X %08X:%08X 00:00000000 00000000 %5u        0 %" PRIu64 " 1 " NO_POINTER,
              facts.state, facts.state == TCP_LISTEN ? 0 : facts.unsent, facts.unread, facts.user,
              facts.number);
        PRINT(view, type == SOCK_DGRAM ? " 0\n" : " 20 0 0 10 -1\n");
    }
}

/* The zeros of an abstract name are shown as "@". */
static void unix_describe(struct proc_view *view)
{
    PRINT(view, "Num       RefCount Protocol Flags    Type St Inode Path\n");
    for (const struct endpoint *socket = view->computer->sockets; socket != NULL;
         socket = socket->next) {
        if (socket->domain != AF_UNIX)
            continue;
        const char *const path = socket->local.as.local.sun_path;
        const size_t size = unix_name_size(socket);
        PRINT(view, NO_POINTER ": 00000002 00000000 %08X %04X %02X %5" PRIu64 "%s",
              socket->state == SOCKET_LISTENING ? ACCEPTS : 0, socket->type,
              socket->state == SOCKET_CONNECTED ? 3 : 1, socket->file.number, size > 0 ? " " : "");
        for (size_t i = 0; i < size; i++)
            PRINT(view, "%c", path[i] != '\0' ? path[i] : '@');
        PRINT(view, "\n");
    }
}

static void netlink_describe(struct proc_view *view)
{
    PRINT(view,
          "sk               Eth Pid        Groups   Rmem     Wmem     Dump  Locks    Drops    "
          "Inode\n");
    for (const struct endpoint *socket = view->computer->sockets; socket != NULL;
         socket = socket->next) {
        if (socket->domain == AF_NETLINK)
            PRINT(view,
                  NO_POINTER " %-3d %-10d 00000000 %-8zu 0        0     2        0        %" PRIu64
                             "\n",
                  socket->netlink_family, socket->maker.pid, endpoint_charge(socket),
                  socket->file.number);
    }
}

static void sockstat_describe(struct proc_view *view)
{
    uint32_t sockets = 0, tcp = 0, waiting = 0, udp = 0;

    for (const struct endpoint *socket = view->computer->sockets; socket != NULL;
         socket = socket->next)
        sockets++;
    for (const struct binding *at = NULL; (at = binding_next(view->computer, at)) != NULL;) {
        struct binding_facts facts;
        if (binding_describe(at, &facts))
            ++*(at->type == SOCK_DGRAM ? &udp : facts.state == TCP_TIME_WAIT ? &waiting : &tcp);
    }
    PRINT(view, "sockets: used %u\nTCP: inuse %u orphan 0 tw %u alloc %u mem 0\n", sockets, tcp,
          waiting, tcp);
    PRINT(view, "UDP: inuse %u mem 0\nRAW: inuse 0\nFRAG: inuse 0 memory 0\n", udp);
}

/* Readers find a counter by its name. Those that the model does not keep are left out. */
static void snmp_describe(struct proc_view *view)
{
    uint32_t established = 0;

    for (const struct binding *at = NULL; (at = binding_next(view->computer, at)) != NULL;) {
        const int state = at->type == SOCK_STREAM ? connection_state(at) : TCP_CLOSE;
        established += state == TCP_ESTABLISHED || state == TCP_CLOSE_WAIT;
    }
    PRINT(view, "Ip: Forwarding DefaultTTL\nIp: 2 64\nTcp: MaxConn CurrEstab\nTcp: -1 %u\n",
          established);
}

/* ---- Interfaces ------------------------------------------------------------------------------ */

static void dev_describe(struct proc_view *view)
{
    PRINT(view, "Inter-|   Receive                                                |  Transmit\n"
                " face |bytes    packets errs drop fifo frame compressed multicast|"
                "bytes    packets errs drop fifo colls carrier compressed\n");
    for (enum interface_index index = INTERFACE_LOOPBACK; index <= INTERFACE_ETHERNET; index++) {
        const struct interface interface = interface_of(view->computer, index);
        const struct traffic *const traffic = view->computer->traffic[index == INTERFACE_ETHERNET];
        PRINT(view, "%6s:", interface.name);
        for (int arrived = 1; arrived >= 0; arrived--)
            PRINT(view, " %7" PRIu64 " %7" PRIu64 "    0    0    0     0          0         0",
                  traffic[arrived].bytes, traffic[arrived].packets);
        PRINT(view, "\n");
    }
}

static void route_describe(struct proc_view *view)
{
    const struct interface interface = interface_of(view->computer, INTERFACE_ETHERNET);

    PRINT(view,
          "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n"
          "%s\t%08X\t00000000\t0001\t0\t0\t0\t%08X\t0\t0\t0\n",
          interface.name, htonl(interface.address & interface.mask), htonl(interface.mask));
}

static void hardware_describe(struct proc_view *view)
{
    const struct interface interface = interface_of(view->computer, INTERFACE_ETHERNET);

    for (size_t i = 0; i < sizeof interface.hardware; i++)
        PRINT(view, "%02x%c", interface.hardware[i],
              i + 1 < sizeof interface.hardware ? ':' : '\n');
}

static void port_range_describe(struct proc_view *view)
{
    PRINT(view, "%u\t%u\n", FIRST_LOCAL_PORT, LAST_LOCAL_PORT);
}

static void tcp_buffer_describe(struct proc_view *view)
{
    PRINT(view, "%u\t%u\t%u\n", PAGE_BYTES, TCP_BUFFER_BYTES, TCP_BUFFER_BYTES);
}

const struct proc_entry proc_net_entries[] = {
    {"proc/net/arp",
     .text = "IP address       HW type     Flags       HW address            Mask     Device\n"},
    {"proc/net/dev", .describe = dev_describe},
    {"proc/net/if_inet6", .text = LOOPBACK6 " 01 80 10 80       lo\n"},
    {"proc/net/ipv6_route", .text = LOOPBACK6 " 80 " NO_ADDRESS6 " 00 " NO_ADDRESS6
                                              " 00000000 00000001 00000000 80200001       lo\n"},
    {"proc/net/netlink", .describe = netlink_describe},
    {"proc/net/packet",
     .text = "sk               RefCnt Type Proto  Iface R Rmem   User   Inode\n"},
    {"proc/net/raw", .describe = bindings_describe, .sockets = {AF_INET, SOCK_RAW}},
    {"proc/net/raw6", .describe = bindings_describe, .sockets = {AF_INET6, SOCK_RAW}},
    {"proc/net/route", .describe = route_describe},
    {"proc/net/snmp", .describe = snmp_describe},
    {"proc/net/sockstat", .describe = sockstat_describe},
    {"proc/net/tcp", .describe = bindings_describe, .sockets = {AF_INET, SOCK_STREAM}},
    {"proc/net/tcp6", .describe = bindings_describe, .sockets = {AF_INET6, SOCK_STREAM}},
    {"proc/net/udp", .describe = bindings_describe, .sockets = {AF_INET, SOCK_DGRAM}},
    {"proc/net/udp6", .describe = bindings_describe, .sockets = {AF_INET6, SOCK_DGRAM}},
    {"proc/net/unix", .describe = unix_describe},

    {CORE "rmem_default", .number = OTHER_BUFFER_BYTES},
    {CORE "rmem_max", .number = ASKED_BYTES_MAX},
    {CORE "somaxconn", .number = BACKLOG_MAX},
    {CORE "wmem_default", .number = OTHER_BUFFER_BYTES},
    {CORE "wmem_max", .number = ASKED_BYTES_MAX},
    {IPV4 "ip_default_ttl", .number = 64},
    {IPV4 "ip_forward", .number = 0},
    {IPV4 "ip_local_port_range", .describe = port_range_describe},
    {IPV4 "tcp_fastopen", .number = 0},
    {IPV4 "tcp_fin_timeout", .number = 60},
    {IPV4 "tcp_keepalive_intvl", .number = 75},
    {IPV4 "tcp_keepalive_probes", .number = 9},
    {IPV4 "tcp_keepalive_time", .number = 7200},
    {IPV4 "tcp_max_syn_backlog", .number = BACKLOG_MAX},
    {IPV4 "tcp_retries2", .number = 15},
    {IPV4 "tcp_rmem", .describe = tcp_buffer_describe},
    {IPV4 "tcp_syn_retries", .number = 6},
    {IPV4 "tcp_wmem", .describe = tcp_buffer_describe},
    {"proc/sys/net/ipv6/bindv6only", .number = 0},
    {"proc/sys/net/ipv6/conf/all/disable_ipv6", .number = 0},

    {LO "address", .text = "00:00:00:00:00:00\n"},
    {LO "flags", .text = "0x9\n"},
    {LO "ifindex", .number = INTERFACE_LOOPBACK},
    {LO "mtu", .number = 65536},
    {LO "operstate", .text = "unknown\n"},
    {LO "type", .number = 772},
    {ETH0 "address", .describe = hardware_describe},
    {ETH0 "flags", .text = "0x1003\n"},
    {ETH0 "ifindex", .number = INTERFACE_ETHERNET},
    {ETH0 "mtu", .number = 1500},
    {ETH0 "operstate", .text = "up\n"},
    {ETH0 "type", .number = 1},
    {.name = NULL}};
