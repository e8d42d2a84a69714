#include "sim/programs/linux/network/diagnosis_filter.h"

#include <errno.h>
#include <string.h>

#define STEP_BYTES sizeof(struct inet_diag_bc_op)

/* These return 1 or 0 for the result of a test, or -EINVAL. `test` begins at the step. */
static int host_test(struct bytes test, const struct inet_diag_msg *shown, bool local)
{
    const uint32_t *words = local ? shown->id.idiag_src : shown->id.idiag_dst;
    struct inet_diag_hostcond wanted;

    if (test.size < STEP_BYTES + sizeof wanted)
        return -EINVAL;
    memcpy(&wanted, test.bytes + STEP_BYTES, sizeof wanted);
    const uint8_t *const prefix = test.bytes + STEP_BYTES + sizeof wanted;
    const size_t size = wanted.family == AF_INET6 ? 16 : wanted.family == AF_INET ? 4 : 0;
    if (test.size < STEP_BYTES + sizeof wanted + size || wanted.prefix_len > 8 * size)
        return -EINVAL;
    if (wanted.port != -1 &&
        wanted.port != ntohs(local ? shown->id.idiag_sport : shown->id.idiag_dport))
        return 0;
    if (wanted.family == AF_INET && shown->idiag_family == AF_INET6 && words[2] == htonl(0xffff))
        words += 3;
    else if (wanted.family != AF_UNSPEC && wanted.family != shown->idiag_family)
        return 0;
    for (uint32_t bit = 0; bit < wanted.prefix_len; bit++) {
        if (((((const uint8_t *)words)[bit / 8] ^ prefix[bit / 8]) & 0x80 >> bit % 8) != 0)
            return 0;
    }
    return 1;
}

static int step_test(struct bytes test, const struct inet_diag_msg *shown)
{
    const uint8_t code = test.bytes[0];
    const bool local = code == INET_DIAG_BC_S_GE || code == INET_DIAG_BC_S_LE ||
                       code == INET_DIAG_BC_S_EQ || code == INET_DIAG_BC_S_COND;
    const uint16_t port = ntohs(local ? shown->id.idiag_sport : shown->id.idiag_dport);
    struct inet_diag_bc_op operand;

    if (code == INET_DIAG_BC_NOP || code == INET_DIAG_BC_JMP)
        return code == INET_DIAG_BC_NOP;
    if (code == INET_DIAG_BC_S_COND || code == INET_DIAG_BC_D_COND)
        return host_test(test, shown, local);
    if (test.size < 2 * STEP_BYTES)
        return -EINVAL;
    memcpy(&operand, test.bytes + STEP_BYTES, sizeof operand);
    if (code == INET_DIAG_BC_S_GE || code == INET_DIAG_BC_D_GE)
        return port >= operand.no;
    if (code == INET_DIAG_BC_S_LE || code == INET_DIAG_BC_D_LE)
        return port <= operand.no;
    return code == INET_DIAG_BC_S_EQ || code == INET_DIAG_BC_D_EQ ? port == operand.no : -EINVAL;
}

/* A filter is a program of steps that only jump forward. It accepts by reaching its exact end. */
int filter_run(struct bytes filter, const struct inet_diag_msg *shown)
{
    while (filter.size > 0) {
        struct inet_diag_bc_op step;
        const int result = filter.size >= STEP_BYTES ? step_test(filter, shown) : -EINVAL;
        if (result < 0)
            return result;
        memcpy(&step, filter.bytes, sizeof step);
        const size_t jump = result == 1 ? step.yes : step.no;
        if (jump < STEP_BYTES)
            return -EINVAL;
        if (jump > filter.size)
            return 0;
        filter = (struct bytes){filter.bytes + jump, filter.size - jump};
    }
    return 1;
}

struct bytes attribute_find(struct bytes attributes, uint16_t type)
{
    struct nlattr head;

    for (size_t at = 0; at + sizeof head <= attributes.size; at += (head.nla_len + 3u) & ~3u) {
        memcpy(&head, attributes.bytes + at, sizeof head);
        if (head.nla_len < sizeof head || head.nla_len > attributes.size - at)
            break;
        if (head.nla_type == type)
            return (struct bytes){attributes.bytes + at + sizeof head, head.nla_len - sizeof head};
    }
    return (struct bytes){NULL, 0};
}
