/* The requests of octo_service_admin. Each runs a blocking function of shim/shim.h on a thread of
 * its own, and reports to the node's loop. Private to shim/. */
#ifndef OCTO_SHIM_LIBRARY_ADMIN_H
#define OCTO_SHIM_LIBRARY_ADMIN_H

#include "shim/shim.h"

#include <pthread.h>
#include <stdatomic.h>

struct octo_admin_jobs {
    struct octo_service *service;
    const struct octo_shim_options *node;
    atomic_uint count; /* This counts the jobs in the list. */
    pthread_mutex_t lock;
    struct octo_admin_job *first;
    bool closed; /* No more jobs are accepted. */
};

/* *node must stay valid until octo_admin_jobs_end. */
void octo_admin_jobs_init(struct octo_admin_jobs *jobs, struct octo_service *service,
                          const struct octo_shim_options *node);

/* octo_admin_jobs_add is octo_service_admin. */
enum octo_err octo_admin_jobs_add(struct octo_admin_jobs *jobs,
                                  const struct octo_service_admin_request *request,
                                  octo_service_admin_done *done, void *context) OCTO_MUST_USE;

/* octo_admin_jobs_report makes the callbacks of the jobs that have finished. */
void octo_admin_jobs_report(struct octo_admin_jobs *jobs);

/* octo_admin_jobs_end refuses further jobs, waits for the others and makes their callbacks. The
 * node's control socket must be closed, so that none of them waits for the node. */
void octo_admin_jobs_end(struct octo_admin_jobs *jobs);

#endif
