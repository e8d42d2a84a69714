/* The network interfaces of a computer, lo and eth0, and the ioctl of sockets. */
#include "sim/programs/linux/network/sockets.h"

#include <net/if.h>
#include <net/if_arp.h>
#include <sys/ioctl.h>

#include <linux/sockios.h>

#define INTERFACES    2
#define QUEUE_LENGTH  1000
#define WIRELESS_TYPE 0x8b /* of ioctl requests */

struct interface interface_of(const struct computer *computer, enum interface_index index)
{
    const uint32_t address = computer->address;

    if (index == INTERFACE_LOOPBACK)
        return (struct interface){"lo",
                                  1,
                                  65536,
                                  IFF_UP | IFF_RUNNING | IFF_LOOPBACK,
                                  ARPHRD_LOOPBACK,
                                  INADDR_LOOPBACK,
                                  0xff000000,
                                  {0}};
    return (struct interface){
        "eth0",       2,
        1500,         IFF_UP | IFF_RUNNING | IFF_BROADCAST | IFF_MULTICAST,
        ARPHRD_ETHER, address,
        0xffff0000,   {2, 0, 10, 0, (uint8_t)(address >> 8), (uint8_t)address}};
}

enum interface_index interface_toward(const struct computer *computer, uint64_t host)
{
    return host_is_loopback(host) || host == computer->address ? INTERFACE_LOOPBACK
                                                               : INTERFACE_ETHERNET;
}

/* ---- ioctl ----------------------------------------------------------------------------------- */

static void request_address(struct ifreq *request, uint32_t host)
{
    const struct address address = address_of(AF_INET, (struct inet){host, 0});

    memcpy(&request->ifr_addr, address.as.bytes, address.size);
}

static int interfaces_list(struct thread *thread, uint64_t address)
{
    struct ifreq requests[INTERFACES];
    struct ifconf list;

    if (guest_read(thread, address, &list, sizeof list) != 0)
        return -EFAULT;
    memset(requests, 0, sizeof requests);
    for (int i = 0; i < INTERFACES; i++) {
        const struct interface interface =
            interface_of(thread->computer, (enum interface_index)(i + 1));
        memcpy(requests[i].ifr_name, interface.name, IFNAMSIZ);
        request_address(&requests[i], interface.address);
    }
    const size_t size = sizeof requests[0] *
                        (list.ifc_buf == NULL
                             ? INTERFACES
                             : octo_min_u64((size_t)list.ifc_len / sizeof requests[0], INTERFACES));
    (void)guest_write_if(thread, (uintptr_t)list.ifc_buf, requests, size);
    return guest_write(thread, address, &(int){(int)size}, sizeof(int));
}

static bool request_answer(const struct interface *interface, uint32_t request,
                           struct ifreq *answer)
{
    memcpy(answer->ifr_name, interface->name, IFNAMSIZ);
    switch (request) {
    case SIOCGIFNAME:
    case SIOCGIFINDEX:
    case SIOCGIFMTU:
        answer->ifr_ifindex = request == SIOCGIFMTU ? interface->mtu : interface->index;
        return true;
    case SIOCGIFTXQLEN:
        answer->ifr_qlen = QUEUE_LENGTH;
        return true;
    case SIOCGIFMETRIC:
    case SIOCGIFMAP:
        return true;
    case SIOCGIFFLAGS:
        answer->ifr_flags = (short)interface->flags;
        return true;
    case SIOCGIFADDR:
    case SIOCGIFDSTADDR:
        request_address(answer, interface->address);
        return true;
    case SIOCGIFNETMASK:
        request_address(answer, interface->mask);
        return true;
    case SIOCGIFBRDADDR:
        request_address(answer, (interface->flags & IFF_BROADCAST) != 0
                                    ? interface->address | ~interface->mask
                                    : INADDR_ANY);
        return true;
    case SIOCGIFHWADDR:
        answer->ifr_hwaddr.sa_family = interface->hardware_type;
        memcpy(answer->ifr_hwaddr.sa_data, interface->hardware, sizeof interface->hardware);
        return true;
    default:
        return false;
    }
}

/* A driver need not have the requests that the model lacks, such as SIOCETHTOOL. */
static int64_t interface_control(struct thread *thread, uint32_t request, guest_ptr address)
{
    struct ifreq asked, answer;

    for (enum interface_index index = INTERFACE_LOOPBACK; index <= INTERFACES; index++) {
        const struct interface interface = interface_of(thread->computer, index);
        memset(&answer, 0, sizeof answer);
        if (!request_answer(&interface, request, &answer))
            return ioctl_refuse(thread, EOPNOTSUPP, request);
        if (guest_read(thread, address, &asked, sizeof asked) != 0)
            return -EFAULT;
        if (request == SIOCGIFNAME ? asked.ifr_ifindex == interface.index
                                   : strncmp(asked.ifr_name, interface.name, IFNAMSIZ) == 0)
            return guest_write(thread, address, &answer, sizeof answer);
    }
    return -ENODEV;
}

static size_t unsent_of(const struct endpoint *socket)
{
    return socket->peer != NULL ? endpoint_charge(socket->peer) : connection_unsent(socket);
}

int64_t socket_control(struct thread *thread, struct file *file, uint32_t request, uint64_t address)
{
    const struct endpoint *const socket = (const struct endpoint *)file;

    switch (request) {
    case SIOCOUTQ:
    case SIOCOUTQNSD:
        if (socket->state == SOCKET_LISTENING && endpoint_is_inet(socket))
            return -EINVAL;
        return guest_write(thread, address, &(int){(int)unsent_of(socket)}, sizeof(int));
    case SIOCATMARK: /* There is never urgent data. */
        return socket->type == SOCK_STREAM ? guest_write(thread, address, &(int){0}, sizeof(int))
                                           : -ENOTTY;
    case SIOCGIFCONF:
        return interfaces_list(thread, address);
    default:
        if (_IOC_TYPE(request) == SOCK_IOC_TYPE || _IOC_TYPE(request) == WIRELESS_TYPE)
            return interface_control(thread, request, address);
        return ioctl_refuse(thread, ENOTTY, request);
    }
}
