/* The simulator with checks that break on demand, for test_doubts.py. DOUBTS has words such as
 * "prediction:7" or "late:*". Each names what happens in the run of a seed, or in all runs:
 *
 *   prediction, other   one of two predictions is broken when the first leader is elected
 *   late, stuck         the first wait then lasts as long as the wide bound, or longer
 *   unanswered          the run is late after its last operation, while permanent faults last
 *   slow                the operator's first command is late
 *   hung                a command is overdue for as long as permanent faults last
 *   promise             a promise is broken later */
#include "sim/faults/exempt.h"
#include "sim/farm/farm.h"
#include "sim/octo/replicas.h"
#include "sim/workload/clients.h"

#include <stdio.h>
#include <stdlib.h>

static typeof(leaders_follow) real_leaders_follow;
#define leaders_follow real_leaders_follow
#include "sim/octo/leaders.c" /* NOLINT(bugprone-suspicious-include) */
#undef leaders_follow

constexpr octo_time_ns BOUND_NS = OCTO_SECOND;

static bool is_wanted(const struct octo_world *world, const char *what)
{
    const char *const doubts = getenv("DOUBTS");
    char words[256], own[64], all[64];

    (void)snprintf(words, sizeof words, " %s ", doubts != nullptr ? doubts : "");
    (void)snprintf(own, sizeof own, " %s:%" PRIu64 " ", what, world->options.seed);
    (void)snprintf(all, sizeof all, " %s:* ", what);
    return strstr(words, own) != nullptr || strstr(words, all) != nullptr;
}

void leaders_follow(struct octo_world *world, octo_node_id id, const struct octo_event *event,
                    const struct octo_effects *effects, bool yields)
{
    const bool is_first = world->clients->acked == 0;

    real_leaders_follow(world, id, event, effects, yields);
    if (world->elections == 0)
        return;
    if (is_wanted(world, "slow") && is_first)
        check_overdue(world, CHECK_ADMIN_TIME, OCTO_PROPERTY_LIVENESS, 2 * BOUND_NS, BOUND_NS,
                      "the operator waits");
    if (is_wanted(world, "hung") && world->permanent.begun && !world->quiet &&
        world->now > world->permanent.sound_since)
        check_overdue(world, CHECK_ADMIN_TIME, OCTO_PROPERTY_LIVENESS,
                      10 * BOUND_NS + world->now - world->permanent.sound_since, 10 * BOUND_NS,
                      "the operator waits");
    if (((is_wanted(world, "late") || is_wanted(world, "stuck")) && is_first) ||
        (is_wanted(world, "unanswered") && clients_done(world) && !world->quiet)) {
        world->availability.overdue_until = world->now;
        check_overdue(world, CHECK_AVAILABILITY, OCTO_PROPERTY_AVAILABILITY,
                      4 * BOUND_NS + is_wanted(world, "stuck"), BOUND_NS, "a client waits");
    }
    if (is_wanted(world, "prediction"))
        check_broken(world, CHECK_STEADY_LEADER, OCTO_PROPERTY_STEADY_LEAD, "a node leads");
    if (is_wanted(world, "other"))
        check_broken(world, CHECK_QUORUM, OCTO_PROPERTY_LIVENESS, "a node still leads");
    if (is_wanted(world, "promise") && octo_oracles_committed(replicas_of(world)->oracles) > 3) {
        world_break(world, OCTO_PROPERTY_DURABLE_ACK, "an entry is lost");
        world->over = true;
    }
}

int main(int argc, char **argv)
{
    octo_farm_use();
    return octo_sim_main(argc, argv, &octo_machine_kv);
}
