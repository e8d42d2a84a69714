/* This reads what follows a request of NETLINK_SOCK_DIAG for TCP or UDP. The bytes are a program's,
 * so they may be anything. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_DIAGNOSIS_FILTER_H
#define OCTO_SIM_PROGRAMS_LINUX_DIAGNOSIS_FILTER_H

#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>

#include <linux/inet_diag.h>
#include <linux/netlink.h>

struct bytes {
    const uint8_t *bytes;
    size_t size;
};

/* attribute_find returns the contents of an attribute, which are empty if it is absent. */
struct bytes attribute_find(struct bytes attributes, uint16_t type);
/* filter_run returns 1 if a filter accepts a socket, 0 if it does not, and -EINVAL if it is
 * malformed or tests more than addresses and ports. An empty filter accepts all. */
int filter_run(struct bytes filter, const struct inet_diag_msg *shown);

#endif
