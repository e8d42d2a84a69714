/* Reports conditions that an operator should know of, and that no single event announces. Private
 * to server/. */
#ifndef OCTO_SERVER_PROCESS_DIAGNOSTICS_H
#define OCTO_SERVER_PROCESS_DIAGNOSTICS_H

#include "server/server.h"

#define SERVER_STEP_DOWN_CAUSES 4u
#define SERVER_REPAIR_KINDS     4u

/* A leader stops leading for one of these reasons, each of which has a coverage probe. */
struct server_step_down {
    enum octo_mark probe;
    const char *word, *text;
};

extern const struct server_step_down server_step_downs[SERVER_STEP_DOWN_CAUSES];

struct server_diagnostics {
    /* The counts of the coverage probes, as far as they have been logged. */
    uint64_t step_downs[SERVER_STEP_DOWN_CAUSES], repairs[SERVER_REPAIR_KINDS];
    octo_time_ns due;         /* time of the next check, if the server is awake */
    octo_time_ns disk_active; /* The disk last completed something, or was idle, at this time. */
    octo_time_ns hung_since;  /* 0 unless the disk has been reported as hung */
    octo_time_ns log_time;    /* log time at the last event-loop iteration */
    octo_time_ns ahead_ns; /* how far log time was ahead of the wall clock when it last changed */
    octo_time_ns ahead_log_at; /* the earliest time at which that is logged again */
};

void server_diagnostics_iteration(struct octo_server *server);
octo_time_ns server_diagnostics_deadline(const struct octo_server *server);

/* server_diagnostics_role takes the kernel's trace record ROLE. */
void server_diagnostics_role(struct octo_server *server, const struct octo_trace *trace);

#endif
