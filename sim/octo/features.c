#include "sim/octo/features.h"

#include "sim/octo/server/state.h"

static_assert(SIM_FEATURE_COUNT <= 64, "a set of features is one word");

const char *sim_feature_text(size_t feature)
{
#define FEATURE_TEXT(name, text, condition) text,
    static const char *const texts[] = {SIM_FEATURES(FEATURE_TEXT)};
#undef FEATURE_TEXT

    octo_assert(feature < SIM_FEATURE_COUNT);
    return texts[feature];
}

uint64_t sim_features(const struct octo_world *world)
{
    if (world->engine != &octo_engine_kernel && world->engine != &octo_engine_server)
        return 0;
    const struct octo_replicas *const replicas = replicas_of(world);
    const struct server_engine *const servers = replicas->server;
    uint64_t features = 0;

#define FEATURE_ADD(name, text, condition) features |= (uint64_t)(condition) << SIM_FEATURE_##name;
    SIM_FEATURES(FEATURE_ADD)
#undef FEATURE_ADD
    return features;
}
