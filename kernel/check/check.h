/* This steps a node and checks the step against the rules of the protocol. Only simulations use it.
 *
 * Retries and heartbeats hide a node that omits an answer, oversleeps, or keeps the state of an
 * earlier role. The rules therefore relate one step's event, its effects, and the state before and
 * after it. They hold for any input, and so under any faults. */
#ifndef OCTO_KERNEL_CHECK_CHECK_H
#define OCTO_KERNEL_CHECK_CHECK_H

#include "kernel/node.h"

/* octo_node_step_checked calls octo_node_step. It returns NULL, or the first rule that the step has
 * broken, as a static string with its place in the source. */
const char *octo_node_step_checked(struct octo_node *node, const struct octo_event *event,
                                   struct octo_effects *effects);

/* octo_ship_frame_recode decodes a frame of kernel/ship/ and encodes it to `out`, except for the
 * bytes of a piece. `out` must have room for `size` bytes. It returns the size, or 0 if the frame
 * is invalid. */
uint32_t octo_ship_frame_recode(const uint8_t *bytes, uint32_t size, uint8_t *out);

#endif
