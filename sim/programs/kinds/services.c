/* Nodes without clients, which `check`, health checks and assertions judge
 * (docs/programs/services.md). */
#include "sim/programs/clients/clients.h"

static void observe(const struct octo_world *world, struct observations *out)
{
    const struct programs *const programs = run_of(world)->programs;
    char name[OBSERVATION_NAME_BYTES];

    if (programs_check_data(programs))
        return;
    observations_add(out, OBSERVED_MISSING_EVIDENCE, "no data was checked", 1);
    for (uint32_t i = 0; i < programs->cluster.role_count; i++) {
        const struct programs_role *const role = &programs->cluster.roles[i];
        (void)snprintf(name, sizeof name, "no health check of %s", role->name);
        if (!role->service.job && !has_health(world, nodes_nth(role->nodes, 0)))
            observations_add(out, OBSERVED_MISSING_EVIDENCE, name, 1);
    }
}

const struct kind_hooks services_hooks = {.look = clients_look, .observe = observe};
