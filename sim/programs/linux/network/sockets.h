/* Sockets: TCP and UDP, Unix sockets, and netlink for the list of interfaces. Private to
 * sim/programs/linux/. Functions that return int return 0 or a negative errno. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_SOCKETS_H
#define OCTO_SIM_PROGRAMS_LINUX_SOCKETS_H

#include "sim/programs/linux/files/files.h"

#include <linux/netlink.h>
#include <netinet/in.h>

#define TCP_BUFFER_BYTES   (512u << 10) /* for each of sending and receiving */
#define OTHER_BUFFER_BYTES 212992u
#define ASKED_BYTES_MAX    212992u /* of a buffer that a program sets */
#define BACKLOG_MAX        4096u
#define FIRST_LOCAL_PORT   32768u
#define LAST_LOCAL_PORT    60999u
#define MESSAGE_OVERHEAD   768u /* A message takes this much of a buffer besides its bytes. */

enum interface_index { INTERFACE_LOOPBACK = 1, INTERFACE_ETHERNET };

/* A host is an IPv4 address in host order, also where a program has mapped it into IPv6, or one of
 * these. Computers have no IPv6 address but ::1. */
#define HOST_ANY6      (1ull << 32)
#define HOST_LOOPBACK6 (HOST_ANY6 + 1)
#define HOST_OTHER6    (HOST_ANY6 + 2)

struct inet {
    uint64_t host;
    uint16_t port;
};

/* These options have their value in endpoint.options. */
enum option {
#define FLAG(level, name, ...)         OPTION_##name,
#define NUMBER(level, name, ...)       OPTION_##name,
#define INERT_FLAG(level, name, ...)   OPTION_##name,
#define INERT_NUMBER(level, name, ...) OPTION_##name,
#define OWN(...)
#define PRIVILEGED(...)
#define LACKS(...)
#include "sim/programs/linux/network/options.def"
    OPTION_COUNT
};

enum socket_state {
    SOCKET_NEW,
    SOCKET_LISTENING,
    SOCKET_CONNECTING,
    SOCKET_CONNECTED,
    SOCKET_ENDED /* Its TCP connection was refused or reset, has timed out, or is over. */
};

struct endpoint {
    struct file file;
    const struct protocol *protocol;
    struct endpoint *next, **link; /* of its computer */
    int domain, type;
    enum socket_state state;
    int error;
    struct address local, remote;
    bool input_ended, output_ended;
    bool starved;                   /* It is not writable, and has to be told when it is. */
    struct ucred maker, peer_maker; /* The process is 0 if there is no peer. */
    struct byte_queue received;

    struct linger linger;
    uint32_t send_bytes, receive_bytes;
    int options[OPTION_COUNT];

    struct endpoint *backlog, *backlog_last, *next_waiting; /* not accepted yet */
    uint32_t backlog_count, backlog_max;
    bool abandoned; /* Its listener has dropped it, so its peer gets a reset. */

    /* TCP and UDP */
    struct binding *binding;                  /* NULL: it has no port */
    struct inet asked;                        /* what bind was given */
    bool confirmed;                           /* connect has reported its success. */
    bool finished;                            /* The end of the stream has arrived. */
    uint32_t memberships;                     /* It is in so many multicast groups. */
    enum interface_index multicast_interface; /* 0: the default */
    uint32_t multicast_host;
    struct byte_queue errors; /* refused datagrams for MSG_ERRQUEUE; `from` is their destination */
    struct dns_stream *dns;   /* NULL unless it has a connection to the DNS server */

    int netlink_family;

    /* Unix */
    bool named;
    bool crowded;       /* A sender waits for space in `received`. */
    struct inode *name; /* NULL: it has no name, or an abstract one */
    struct endpoint *next_named;
    struct endpoint *peer;
    uint32_t followers; /* So many sockets have it as their peer. */
};

/* The calls of sockets.c check their arguments, and leave the rest to one of these. */
struct protocol {
    int (*bind)(struct thread *thread, struct endpoint *socket, struct address *address);
    int64_t (*connect)(struct thread *thread, struct endpoint *socket, struct address *address);
    int (*listen)(struct endpoint *socket); /* NULL for datagrams */
    int (*shutdown)(struct endpoint *socket, bool input, bool output);
    int64_t (*read)(struct endpoint *socket, struct transfer *transfer);
    int64_t (*write)(struct endpoint *socket, struct transfer *transfer);
    uint32_t (*ready)(struct endpoint *socket);
    void (*release)(struct endpoint *socket); /* optional */
};

extern const struct protocol tcp_protocol, udp_protocol, unix_protocol, netlink_protocol;

/* ---- sockets.c ---- */

extern const struct file_kind endpoint_kind;

static inline bool endpoint_is_inet(const struct endpoint *socket)
{
    return socket->domain == AF_INET || socket->domain == AF_INET6;
}

/* endpoint_of returns the socket of a descriptor, and holds it as call_file does. Otherwise it
 * returns NULL and a negative errno. */
struct endpoint *endpoint_of(struct thread *thread, int descriptor, int *error);
/* endpoint_error returns the pending error as a negative errno, or 0, and clears it. */
int endpoint_error(struct endpoint *socket);
/* endpoint_wait waits for at most `timeout_ns`, or for ever if that is 0. It returns `otherwise`
 * when the time is over, or if the socket does not block. */
int64_t endpoint_wait(struct thread *thread, const struct endpoint *socket, enum wait wait,
                      uint64_t timeout_ns, int otherwise);
/* endpoint_queue makes a connected socket for a listener, which accept will return. */
struct endpoint *endpoint_queue(struct endpoint *listener);
bool backlog_is_full(const struct endpoint *listener);
/* backlog_drop resets the connections that nobody has accepted. */
void backlog_drop(struct endpoint *listener);
/* endpoint_blocks says whether a transfer would wait. endpoint_charge returns how much of a buffer
 * the messages take that a socket has received. */
bool endpoint_blocks(const struct endpoint *socket, const struct transfer *transfer);
size_t endpoint_charge(const struct endpoint *socket);
/* endpoint_events returns the POLL bits that follow from its error, its bytes and its shutdown. */
uint32_t endpoint_events(const struct endpoint *socket);
/* message_read is the read of a socket for datagrams. */
int64_t message_read(struct endpoint *socket, struct transfer *transfer);
/* message_deliver adds a chunk to what a socket has received. `from` may be NULL. */
void message_deliver(struct endpoint *socket, struct chunk *chunk, const struct address *from);

/* ---- addresses.c ---- */

/* `size_at` is the address of a socklen_t. */
int address_read(const struct thread *thread, guest_ptr at, int size, struct address *address);
int address_write(const struct thread *thread, const struct address *address, guest_ptr at,
                  guest_ptr size_at);

/* address_of makes an address of AF_INET or AF_INET6, and inet_of reads one. */
struct address address_of(int domain, struct inet inet);
struct inet inet_of(const struct address *address);
/* inet_check says whether a TCP or UDP socket can use an address as a destination, or to bind. */
int inet_check(const struct endpoint *socket, const struct address *address, bool binds);

bool host_is_ipv4(uint64_t host);
bool host_is_any(uint64_t host);
bool host_is_loopback(uint64_t host);
bool host_is_multicast(uint64_t host);
bool host_is_broadcast(uint64_t host);
/* computer_at returns the computer that has a host, or NULL. */
struct computer *computer_at(struct computer *from, uint64_t host);
/* route_find replaces a destination that means "this computer", and finds the host that the
 * receiver will see. It succeeds for every address of the network, even if no computer has it. */
int route_find(const struct endpoint *socket, uint64_t *to, uint64_t *source);

/* ---- ports.c ---- */

/* A binding is the use of a port. That of a TCP connection can outlive its socket. */
struct binding {
    struct binding *next, **link;
    struct computer *computer;
    struct endpoint *socket; /* NULL: it has been closed */
    struct socket *stream;   /* its end of one of the world's streams, or NULL */
    int domain, type;
    struct inet local, remote; /* The remote port is 0 unless it is connected. */
    bool reuses_address, reuses_port, only_ipv6;
    bool accepted;
    bool automatic;  /* connect has chosen the port, so connections to others may share it. */
    bool unroutable; /* No computer has the remote host. */
};

int port_bind(struct thread *thread, struct endpoint *socket, struct address *address);
/* port_choose gives a socket a port unless it has one. For a TCP connection, `remote` is its other
 * end, and otherwise NULL. It returns false if no port is free. */
bool port_choose(struct endpoint *socket, const struct inet *remote);
/* port_accept gives an accepted socket the port of its listener. */
void port_accept(struct endpoint *socket, struct inet local, struct inet remote);
/* port_connect sets both addresses of a socket that has a port. port_disconnect undoes that, and
 * gives up the port unless bind has named it. */
void port_connect(struct endpoint *socket, uint64_t source, struct inet remote);
void port_disconnect(struct endpoint *socket);
/* port_follow copies the options of a socket to its binding. */
void port_follow(const struct endpoint *socket);
bool port_is_shared_wrongly(const struct endpoint *socket);
void binding_free(struct binding *binding);
/* binding_next returns the binding after `previous`, or the first for NULL, or NULL. */
struct binding *binding_next(const struct computer *computer, const struct binding *previous);
/* binding_receives says whether a listener or a UDP socket takes what is sent to it. */
bool binding_receives(const struct binding *binding, int type, struct inet to, struct inet from);
/* bindings_at returns the list, by `next`, that has the listeners and UDP sockets of a port. */
struct binding *bindings_at(const struct computer *computer, uint16_t port);
/* endpoint_at returns the one socket among them that receives, or NULL. */
struct endpoint *endpoint_at(const struct computer *computer, int type, struct inet to,
                             struct inet from);

/* ---- netlink.c, diagnosis.c ---- */

#define NETLINK_BODY_BYTES 512u

struct netlink_message {
    struct nlmsghdr header;
    uint8_t body[NETLINK_BODY_BYTES];
};

/* These build one message that answers a request, and give it to the socket. */
struct netlink_message netlink_begin(struct endpoint *socket, const struct nlmsghdr *request,
                                     uint16_t type);
void netlink_add(struct netlink_message *answer, const void *bytes, size_t size);
void netlink_attribute_add(struct netlink_message *answer, uint16_t type, const void *bytes,
                           size_t size);
void netlink_send(struct endpoint *socket, const struct netlink_message *answer);
/* diagnosis_answer sends the list that a request of NETLINK_SOCK_DIAG asks for, without its end. */
int diagnosis_answer(struct endpoint *socket, const struct nlmsghdr *request,
                     const struct transfer *transfer);

/* This is what /proc/net and NETLINK_SOCK_DIAG show of a binding. For a listener, `unread` and
 * `unsent` are the length of its backlog and the limit. */
struct binding_facts {
    struct inet remote;
    int state; /* TCP_ESTABLISHED or one of its relatives, also for UDP */
    uint32_t unread, unsent, user;
    uint64_t number; /* of its inode; 0: it has been closed */
};

/* binding_describe returns false for a binding that Linux does not list. */
bool binding_describe(const struct binding *binding, struct binding_facts *facts);
/* host_words writes an address in network order. One of IPv4 takes the first word. */
void host_words(int domain, uint64_t host, uint32_t words[4]);
/* unix_name_size returns how many bytes of sun_path are the name of a Unix socket. */
size_t unix_name_size(const struct endpoint *socket);

/* ---- options.c ---- */

void options_init(struct endpoint *socket);

/* ---- controls of messages (ancillary.c) ---- */

/* ancillary_take reads the control messages of a send into its transfer. ancillary_give writes
 * those of a receive, and updates the size and the flags in *message. */
int ancillary_take(const struct endpoint *socket, struct transfer *transfer,
                   const struct msghdr *message);
int ancillary_give(const struct endpoint *socket, const struct transfer *transfer,
                   struct msghdr *message);

/* ---- connections.c ---- */

/* connections_create makes the world's streams. It returns false if the arena is full. */
bool connections_create(struct linux_model *model);
/* connection_call precedes a call on any socket. A fault may reset its TCP connection there. */
void connection_call(struct endpoint *socket, enum connection_call call);
/* connection_tune applies the options of a TCP socket to its connection. */
void connection_tune(struct endpoint *socket);
/* connection_unsent returns how many bytes of a TCP socket have not been acknowledged. */
size_t connection_unsent(const struct endpoint *socket);
/* connection_state returns TCP_ESTABLISHED or one of its relatives, for a binding of TCP. */
int connection_state(const struct binding *binding);
/* endpoint_tcp_state does so for a socket, which is TCP_CLOSE during TIME_WAIT. */
int endpoint_tcp_state(const struct endpoint *socket);
/* traffic_trace writes the line for bytes that leave `here` for `there`, or arrive from there. */
void traffic_trace(const struct computer *here, const struct computer *there, bool arrives,
                   const char *what, size_t size);

/* ---- datagrams.c, multicast.c ---- */

void datagram_item(struct linux_model *model, const struct octo_item *item);
/* datagram_deliver hands a datagram from the model itself to the socket at `to`, if there is one.
 */
void datagram_deliver(struct computer *computer, struct inet from, struct inet to,
                      const uint8_t *bytes, size_t size);

/* These perform the options with the same names. `value` has `size` bytes. */
int multicast_membership(struct endpoint *socket, int name, const void *value, size_t size);
int multicast_interface(struct endpoint *socket, const void *value, size_t size);
void multicast_leave_all(struct endpoint *socket);
/* multicast_reaches says whether a socket takes a group's datagrams from an interface. */
bool multicast_reaches(const struct endpoint *socket, uint64_t group,
                       enum interface_index interface);

/* ---- dns.c ---- */

bool dns_is_at(const struct computer *computer, struct inet address);
void dns_datagram(struct computer *computer, struct inet from, struct inet server,
                  const uint8_t *bytes, size_t size);
/* These stand in for the stream of a TCP socket that connects to the server. The last two ignore
 * other sockets. */
void dns_connect(struct endpoint *socket, struct inet server);
void dns_write(struct endpoint *socket, const uint8_t *bytes, size_t size);
void dns_shutdown(struct endpoint *socket);
void dns_close(struct endpoint *socket);
void dns_item(struct linux_model *model, const struct octo_item *item);

/* ---- unix.c ---- */

/* unix_join connects two Unix sockets. */
void unix_join(struct endpoint *a, struct endpoint *b);

/* ---- interfaces.c ---- */

struct interface {
    char name[16];
    int index, mtu;
    uint16_t flags, hardware_type;
    uint32_t address, mask;
    uint8_t hardware[6];
};

struct interface interface_of(const struct computer *computer, enum interface_index index);
/* interface_toward returns the interface on which a computer sends to a host. */
enum interface_index interface_toward(const struct computer *computer, uint64_t host);

#endif
