/* The control socket of a node: who may read its directory asks for its status, or stops it.
 * Private to shim/. */
#ifndef OCTO_SHIM_ADMIN_H
#define OCTO_SHIM_ADMIN_H

#include "shim/shim.h"

#include <uv.h>

#define OCTO_ADMIN_ANSWER_BYTES  65536u
#define OCTO_ADMIN_REQUEST_BYTES 256u /* of a line, its end included */

struct octo_admin_change {
    enum octo_members_change_kind kind;
    struct octo_shim_node node; /* ADD: all but its id; else that alone */
};

struct octo_admin_host {
    void *context;
    /* Writes a JSON object, at most OCTO_ADMIN_ANSWER_BYTES. */
    void (*status)(void *context, struct octo_buffer *out);
    void (*stop)(void *context);
    /* Begins a snapshot, and answers `asker` with octo_admin_snapshot when it is there; false: not
     * now. `forget`: nobody waits for it any more. */
    bool (*snapshot)(void *context, void *asker);
    void (*forget)(void *context, void *asker);
    /* Asks the kernel for a TRANSFER or a CAMPAIGN, and answers with octo_admin_leader, maybe at
     * once; false: not now. */
    bool (*lead)(void *context, void *asker, enum octo_event_kind kind, octo_node_id to);
    /* Changes the members, and answers with octo_admin_changed, likewise. */
    bool (*change)(void *context, void *asker, const struct octo_admin_change *change);
};

struct octo_admin;

/* octo_admin_open makes the socket in the directory, in place of one that an ended process has
 * left. NULL: `why` says what went wrong. */
struct octo_admin *octo_admin_open(uv_loop_t *loop, const char *directory,
                                   const struct octo_admin_host *host, char *why,
                                   size_t why_bytes) OCTO_MUST_USE;

/* octo_admin_snapshot answers who asked for a snapshot: the index that it is of, or 0 and why there
 * is none. */
void octo_admin_snapshot(void *asker, octo_index index, const char *why);

/* octo_admin_leader answers who wanted another leader, as a LEAD effect does. */
void octo_admin_leader(void *asker, enum octo_err status, octo_node_id leader);

/* octo_admin_changed answers who wanted a change of the members, as a MEMBERS effect does; `last`
 * is the number of the newest member. TIMED_OUT: this node does not lead any more. */
void octo_admin_changed(void *asker, enum octo_err status, octo_node_id leader, uint64_t last);

/* octo_admin_refuse answers any asker with an error, and words of its own. */
void octo_admin_refuse(void *asker, enum octo_err status, const char *why);

/* octo_admin_close closes the sockets and removes the one in the directory; the loop has to run
 * once more before octo_admin_free. */
void octo_admin_close(struct octo_admin *admin);
void octo_admin_free(struct octo_admin *admin);

/* octo_admin_path writes the socket's path: by way of an open directory, since a UNIX socket's path
 * may not be longer than 107 bytes. */
#define OCTO_ADMIN_PATH_BYTES 64u
void octo_admin_path(int directory, char path[OCTO_ADMIN_PATH_BYTES]);

#endif
