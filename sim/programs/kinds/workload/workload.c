/* A generated workload (docs/programs/workloads.md): Octo gives operations to the command `invoke`.
 */
#include "sim/programs/kinds/workload/driver.h"

static void destroy(struct octo_world *world)
{
    final_reads_free(&driver_of(world)->recovery.reads);
    comparison_free(&driver_of(world)->recovery.comparison);
}

static void redraw(struct octo_world *world, octo_time_ns added_ns)
{
    driver_of(world)->generator.settings.time_ns += added_ns;
    generator_redraw(&driver_of(world)->generator, world);
    callers_draw(&run_of(world)->clients->callers, world);
    load_pace(world);
}

/* The final reads of a workload begin when all other operations have ended. */
static void look(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    char why[OCTO_WHY_BYTES];

    if (!world->quiet || (run->phase == PHASE_WORK && !recovery_test_look(world)))
        return;
    if (!driver_finished(world) || (run->phase == PHASE_WORK && !nodes_are_back(world)))
        return;
    if (run->phase == PHASE_WORK) {
        phase_begin(world, PHASE_FINAL);
        recovery_begin(world);
        return;
    }
    if (recovery_advance(world, why) || world->over)
        return;
    if (why[0] != '\0')
        commands_stalled(world, why);
    else if (recovery_test_judge(world))
        clients_stop(world);
}

static void given_up(struct octo_world *world)
{
    (void)recovery_test_judge(world);
}

/* A node that has lost its power resets no connection, so its clients would wait out their timeout.
 * Seeds with many faults have no time for that. With `availability`, the run measures the wait. */
static void node_boots(struct octo_world *world, octo_node_id id)
{
    const struct programs_run *const run = run_of(world);

    if (!node_is_set_up(world, id) || !run->policies->many_losses ||
        driver_of(world)->generator.settings.impatient)
        return;
    for (uint32_t i = 0; i < run->client_count && !world->over; i++) {
        const struct driver_client *const client = &driver_of(world)->clients[i];
        const struct driver_slot *const oldest = driver_oldest(client);
        if (oldest != NULL && oldest->purpose == PURPOSE_WORK &&
            oldest->began < run->computers[id].power_lost_at && client->holds == 0 &&
            run->computers[FIRST_CLIENT + i].heard == id && !client_is_harmed(world, i) &&
            !client_is_tested(world, i))
            driver_replace(world, i, "no answer before its node lost power and started again");
    }
}

static void client_kill(struct octo_world *world, uint32_t client)
{
    driver_replace(world, client, "a fault has killed the client");
}

static octo_time_ns idle_since(const struct octo_world *world)
{
    const struct driver_client *const clients = driver_of(world)->clients;
    octo_time_ns since = 0;

    for (uint32_t i = 0; i < run_of(world)->client_count; i++)
        since = octo_max_u64(since, clients[i].busy != 0 ? OCTO_NEVER : clients[i].ended);
    return since;
}

static void observe(const struct octo_world *world, struct observations *out)
{
    const struct programs_run *const run = run_of(world);
    const uint32_t serving = programs_serving(&world->options) & roles_in_service(world);
    char name[SERVICE_HOST_BYTES];

    for (uint32_t i = 0; !client_is_reserve(world, i); i++) {
        const struct computer_state *const state = &run->computers[FIRST_CLIENT + i];
        if (driver_of(world)->clients[i].answered_elsewhere && state->connected &&
            !state->changes_node)
            observations_add(out, OBSERVED_FIXED_CLIENT, computer_name(run, FIRST_CLIENT + i, name),
                             1);
    }
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (((serving & ~driver_of(world)->recovery.read) >> id & 1) != 0 &&
            !service_of(world, id)->job)
            observations_add(out, OBSERVED_UNREAD_NODE, computer_name(run, id, name), 1);
    }
}

const struct kind_hooks workload_hooks = {.bytes = sizeof(struct driver),
                                          .create = driver_create,
                                          .destroy = destroy,
                                          .redraw = redraw,
                                          .look = look,
                                          .item = driver_item,
                                          .given_up = given_up,
                                          .node_boots = node_boots,
                                          .clients_start = driver_wake,
                                          .wake = driver_wake,
                                          .moved = adapter_moved,
                                          .aim = load_aim,
                                          .client_kill = client_kill,
                                          .client_pause = driver_pause,
                                          .client_rests = driver_rests,
                                          .idle_since = idle_since,
                                          .answer = driver_line,
                                          .exited = driver_exited,
                                          .observe = observe};
