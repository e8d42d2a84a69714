/* This follows which clients and nodes take part in a run, and why operations fail. */
#include "sim/programs/verdict/verdict.h"
#include "sim/base/texts.h"

#include <inttypes.h>

#define ERROR_SHOWN 160

void service_received(struct octo_world *world, uint32_t computer, uint32_t sender)
{
    struct computer_state *const computers = run_of(world)->computers;

    computers[computer].connected = computers[sender].connected = true;
    run_of(world)->clues->awaits_reply[sender] = true;
    run_of(world)->clues->awaits_reply[computer] = false;
    deliveries_sent(world, sender);
    if (sender > LINUX_CLIENT)
        return;
    census_sent(world, sender);
    computers[computer].senders |= 1u << sender;
    computers[computer].changes_node |= computers[computer].command == PROGRAMS_INVOKE &&
                                        computers[computer].senders != 1u << sender;
    computers[computer].heard = sender;
    computers[computer].heard_event = world->events;
}

void service_refused(struct octo_world *world, const char *what, const char *program)
{
    char name[OBSERVATION_NAME_BYTES];

    (void)snprintf(name, sizeof name, "%.45s (%s)", what, program);
    observations_add(&run_of(world)->reached, OBSERVED_REFUSAL, name_clean(name), 1);
}

void service_unwatched(struct octo_world *world, const char *program)
{
    char name[OBSERVATION_NAME_BYTES];

    (void)snprintf(name, sizeof name, "%s", program);
    observations_add(&run_of(world)->reached, OBSERVED_CPUID_LEAK, name_clean(name), 1);
}

/* Promises differ in their numbers, so a run quotes only its first. */
void service_promised_early(struct octo_world *world, const char *path, const char *text,
                            size_t size)
{
    struct observations *const all = &run_of(world)->reached;
    const char *const end = memchr(text, '\n', size), *const slash = strrchr(path, '/');
    const size_t shown = octo_min_u64(end != NULL ? (size_t)(end - text) : size, 24);
    char name[OBSERVATION_NAME_BYTES];
    uint32_t count;

    (void)observations_of(all, OBSERVED_EARLY_PROMISE, &count);
    (void)snprintf(name, sizeof name, "'%.*s' during I/O on %.22s", (int)shown, text,
                   slash != NULL ? slash + 1 : path);
    if (count == 0)
        observations_add(all, OBSERVED_EARLY_PROMISE, name_clean(name), 1);
}

octo_node_id service_heard(const struct octo_world *world, uint32_t computer, uint64_t since)
{
    const struct computer_state *const state = &run_of(world)->computers[computer];

    return state->heard_event > since ? state->heard : 0;
}

void service_succeeded(struct octo_world *world, uint32_t computer, octo_node_id node)
{
    struct computer_state *const computers = run_of(world)->computers;

    octo_assert(node <= world->options.node_count);
    computers[computer].served = true;
    computers[node].served |= node != 0;
    event_tell(world, &(struct node_event){.kind = EVENT_OPERATION, .node = node});
}

void service_failed(struct octo_world *world, uint32_t computer, const char *error)
{
    struct programs_run *const run = run_of(world);

    if (*error == '\0')
        return;
    (void)snprintf(run->judgement->last_error, sizeof run->judgement->last_error,
                   "; the last error, of %s at %" PRIu64 " ms: %.*s",
                   linux_name(run->model, computer), world->now / (uint64_t)OCTO_MS, ERROR_SHOWN,
                   error);
    run->judgement->last_error_at = world->now;
}

/* A client that prints no error with its operations often logs it. */
const char *service_complaint(const struct octo_world *world, char text[COMPLAINT_BYTES])
{
    const struct programs_run *const run = run_of(world);
    uint32_t latest = FIRST_CLIENT;

    for (uint32_t i = FIRST_CLIENT; i < FIRST_CLIENT + run->client_count; i++) {
        if (run->computers[i].last_line[0] != '\0' &&
            (run->computers[latest].last_line[0] == '\0' ||
             run->computers[i].last_line_at > run->computers[latest].last_line_at))
            latest = i;
    }
    const struct computer_state *const client = &run->computers[latest];
    const bool recent =
        run->judgement->last_error[0] != '\0' &&
        run->judgement->last_error_at >= octo_min_u64(client->last_line_at, world->quiet_since);
    if (recent || client->last_line[0] == '\0')
        (void)snprintf(text, COMPLAINT_BYTES, "%s", run->judgement->last_error);
    else
        (void)snprintf(text, COMPLAINT_BYTES, "; the last line of %s, at %" PRIu64 " ms: %.*s",
                       linux_name(run->model, latest), client->last_line_at / (uint64_t)OCTO_MS,
                       ERROR_SHOWN, client->last_line);
    return text;
}

bool service_fault_missed(const struct octo_world *world, enum octo_fault fault)
{
    const bool error = fault == OCTO_FAULT_DISK_WRITE_ERROR || fault == OCTO_FAULT_DISK_SYNC_ERROR;

    return world->faults[fault] == 0 && !plan_calm(world) && !world_leaves_kind_out(world, fault) &&
           (world->options.tuning.kinds[fault] == OCTO_SIM_KIND_ON ||
            (error && world->options.io_error_ppm > 0));
}
