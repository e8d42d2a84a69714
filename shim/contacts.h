/* A host's connections follow the members of its cluster. Private to shim/. */
#ifndef OCTO_SHIM_CONTACTS_H
#define OCTO_SHIM_CONTACTS_H

#include "server/peers/table.h"

struct octo_host;

struct octo_contacts {
    struct octo_roster roster;
    _Atomic octo_node_id present[OCTO_NODES_MAX]; /* the roster's by slot, for other threads */
    bool logged;          /* the kernel may count by other members than before */
    bool changed;         /* the roster may have */
    uint32_t untold;      /* slots that are due an introduction */
    octo_time_ns open_at; /* not before: the last attempt has failed */
};

/* octo_contacts_init begins with the nodes of the host's options. */
void octo_contacts_init(struct octo_host *host);

/* octo_contacts_open has the host listen for others and call them, if it does not yet: a node that
 * is alone needs neither a key nor a port. False: `why` says what went wrong. */
bool octo_contacts_open(struct octo_host *host, char *why, size_t why_bytes) OCTO_MUST_USE;

/* octo_contacts_follow goes on with what has changed: in each turn. */
void octo_contacts_follow(struct octo_host *host);

/* octo_contacts_has: whether `id`, any number, is this node or one that it talks to. From any
 * thread. */
bool octo_contacts_has(const struct octo_host *host, octo_node_id id);

#endif
