/* The lines of the commands that change the members, as a client writes them. Pure. */
#ifndef OCTO_SERVER_ADMIN_REQUESTS_H
#define OCTO_SERVER_ADMIN_REQUESTS_H

#include "server/options.h"

#define OCTO_ADMIN_REQUEST_BYTES 256u /* This limits a command line, with its end. */
#define OCTO_ADMIN_NO_MEMBER     "that node is no such member"

struct octo_admin_change {
    enum octo_members_change_kind kind;
    /* ADD uses all but the ID, MOVE all but the key, and the others the ID. */
    struct octo_shim_node node;
    bool force; /* The line ends with the word "force". */
    bool local; /* This MOVE is the command `dial`, which changes only the node that is asked. */
};

/* octo_admin_change_check returns NULL if some cluster could accept the change. Otherwise it
 * returns a static text, and sets *err to RANGE or NOT_FOUND. */
const char *octo_admin_change_check(const struct octo_admin_change *change, enum octo_err *err);

/* octo_admin_change_write writes the line for a change that has passed that check. */
void octo_admin_change_write(const struct octo_admin_change *change,
                             char line[OCTO_ADMIN_REQUEST_BYTES]);

/* octo_admin_change_polls returns true if a leader checks the links between the other voters before
 * it makes this change to itself. */
bool octo_admin_change_polls(const struct octo_admin_change *change);

/* octo_admin_change_done returns true if an answer reports success. It then sets *last to the
 * highest ID so far. */
bool octo_admin_change_done(const char *answer, octo_node_id *last) OCTO_MUST_USE;

/* octo_admin_change_reword replaces the text of a refusal if its code says more to an operator. */
void octo_admin_change_reword(enum octo_err code, octo_node_id leader, char *text, size_t size);

#endif
