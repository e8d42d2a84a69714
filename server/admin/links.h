/* Finds out which of the other voters can reach each other. Private to server/.
 *
 * A connection that is up says little, because a firewall may have closed a moment ago. So a node
 * that is polled (can_stop.c) passes the question on to some peers, and reports each answer:
 *
 *     poller --question--> node --question--> peer
 *     poller <---report--- node <---answer--- peer
 *
 * A report shows that both directions have worked since the poll began. Its bytes are a 1, which no
 * answer begins with, and the peer's ID as a u32.
 *
 * Nodes keep no state for this. The rest is in the token, which an answer returns as it is:
 *
 *     bits  0 .. 43  the number of the poll
 *     bits 44 .. 59  a set of slots: the peers to ask, or with bit 63 the poller
 *     bit  62        always set, so that no forwarded command has this token
 *     bit  63        the question has been passed on
 */
#ifndef OCTO_SERVER_ADMIN_LINKS_H
#define OCTO_SERVER_ADMIN_LINKS_H

#include "server/server.h"

#define ADMIN_FRAME_HEADER_BYTES 9u /* the kind and the token (forward.c) */
#define ADMIN_QUESTION           "condition"
#define ADMIN_CONDITION_BYTES    20u /* The answer has at least this size (can_stop.c). */

/* This field says that a poll has checked every link. Releases before 0.8.0 lack it. */
#define ADMIN_LINKS_CHECKED ",\"unchecked\":[]"

/* Sets of nodes have the bit 1 << slot. */
struct admin_links {
    uint16_t reached[OCTO_NODES_MAX]; /* [slot - 1]: the nodes to which a link was reported */
};

/* admin_links_token returns the token of a new poll. admin_links_poll_of returns that token for the
 * token of an answer or a report. */
uint64_t admin_links_token(struct octo_server *server);
uint64_t admin_links_poll_of(uint64_t token);

/* admin_links_question_token returns the token for a question to a slot. It asks for those links to
 * the nodes `others` that are still unknown. */
uint64_t admin_links_question_token(const struct admin_links *links, uint64_t token, uint32_t slot,
                                    uint32_t others);

/* admin_links_asked passes a question on, if its token asks for that. admin_links_answered reports
 * the answer to such a question, and returns false if the token is of another kind. */
void admin_links_asked(struct octo_server *server, octo_node_id from, uint64_t token);
bool admin_links_answered(struct octo_server *server, octo_node_id from,
                          uint64_t token) OCTO_MUST_USE;

/* admin_links_note takes an answer to the poll, and ignores it unless it is a report. */
void admin_links_note(struct admin_links *links, const struct octo_members *members,
                      octo_node_id from, const uint8_t *bytes, uint32_t size);

/* admin_links_quorum returns true if `nodes` contain a quorum that has one of the `candidates`, and
 * whose nodes all reach each other. One node that reaches all others is not enough, because they
 * refuse their votes if its log is shorter. */
bool admin_links_quorum(const struct admin_links *links, const struct octo_members *members,
                        uint32_t nodes, uint32_t candidates);

/* admin_links_put appends the missing links among `nodes`, as far as they fit with `spare_bytes`
 * left over. */
void admin_links_put(struct octo_buffer *out, const struct admin_links *links,
                     const struct octo_members *members, uint32_t nodes, uint32_t spare_bytes);

#endif
