/* The computer that a member has left boots again, with the member's key and its former address.
 *
 * It has a real transport, which accepts the other members and dials them, but no kernel. A member
 * that sent it messages of its kernel could get a second vote of that node, so none may do that
 * once the move is in its log. A world has at most one such computer at a time. */
#ifndef OCTO_SIM_OCTO_SERVER_CLIENTS_OLD_COMPUTER_H
#define OCTO_SIM_OCTO_SERVER_CLIENTS_OLD_COMPUTER_H

#include "sim/world/socket.h"

/* old_computer_start boots the computer that `machine` has left at `address`. It knows the machines
 * `members`, of which those in `informed` have the move in their durable log. */
void old_computer_start(struct octo_world *world, octo_node_id machine, uint8_t address,
                        uint32_t members, uint32_t informed);
void old_computer_stop(struct octo_world *world);

/* old_computer_of returns that machine, or 0 if no old computer runs. old_computer_users returns
 * the machines that have dialled the computer, and are still connected. */
octo_node_id old_computer_of(const struct octo_world *world);
uint32_t old_computer_users(const struct octo_world *world);

/* Connections to the computer take the links to its machine. old_computer_at returns that machine
 * if the computer has this address, and else 0. old_computer_has returns true for the computer's
 * end of such a connection, which old_computer_accept takes. */
octo_node_id old_computer_at(const struct octo_world *world, uint8_t address);
bool old_computer_has(const struct octo_world *world, const struct socket *socket);
void old_computer_accept(struct octo_world *world, struct socket *socket);

#endif
