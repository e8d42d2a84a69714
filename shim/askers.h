/* Connections of octoctl that wait for an answer of the kernel's. Private to shim/. */
#ifndef OCTO_SHIM_ASKERS_H
#define OCTO_SHIM_ASKERS_H

#include <stdint.h>

#define OCTO_ASKERS 8u /* as many as there are connections */

struct octo_askers {
    uint64_t last_id;
    struct {
        uint64_t id; /* 0: free */
        void *asker;
    } waiting[OCTO_ASKERS];
};

/* octo_askers_add gives the id for the kernel's event; 0: too many wait. */
uint64_t octo_askers_add(struct octo_askers *askers, void *asker);

/* octo_askers_take: who waits for the answer with this id, and does so no more; NULL: nobody.
 * octo_askers_first: any of those that wait, likewise. */
void *octo_askers_take(struct octo_askers *askers, uint64_t id);
void *octo_askers_first(struct octo_askers *askers);

/* octo_askers_forget: it waits no more, if it did. */
void octo_askers_forget(struct octo_askers *askers, const void *asker);

#endif
