#include "shim/askers.h"

#include <stddef.h>

uint64_t octo_askers_add(struct octo_askers *askers, void *asker)
{
    for (uint32_t i = 0; i < OCTO_ASKERS; i++) {
        if (askers->waiting[i].id != 0)
            continue;
        askers->waiting[i].id = ++askers->last_id;
        askers->waiting[i].asker = asker;
        return askers->last_id;
    }
    return 0;
}

void *octo_askers_take(struct octo_askers *askers, uint64_t id)
{
    for (uint32_t i = 0; id != 0 && i < OCTO_ASKERS; i++) {
        if (askers->waiting[i].id != id)
            continue;
        askers->waiting[i].id = 0;
        return askers->waiting[i].asker;
    }
    return NULL;
}

void *octo_askers_first(struct octo_askers *askers)
{
    for (uint32_t i = 0; i < OCTO_ASKERS; i++) {
        if (askers->waiting[i].id != 0)
            return octo_askers_take(askers, askers->waiting[i].id);
    }
    return NULL;
}

void octo_askers_forget(struct octo_askers *askers, const void *asker)
{
    for (uint32_t i = 0; i < OCTO_ASKERS; i++) {
        if (askers->waiting[i].asker == asker)
            askers->waiting[i].id = 0;
    }
}
