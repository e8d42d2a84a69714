/* The answer to "status" agrees with the node's kernel. Once the cluster is at rest, it also shows
 * that the node's peer table holds exactly the members, and that the node is connected to them. */
#include "sim/octo/server/operator/moves.h"

#include <inttypes.h>
#include <stdio.h>

#define ROW_BYTES     256u
#define METRICS_EVERY 2u /* Inspections are many, so only some also look at the metrics. */

/* Returns true if the first value with this key is that string, or that word without quotes. */
static bool says(const char *text, const char *key, const char *value)
{
    char pattern[32];
    const int size = snprintf(pattern, sizeof pattern, "\"%s\":", key);
    const char *at = strstr(text, pattern);

    if (at == NULL)
        return false;
    at += size + (at[size] == '"');
    return strncmp(at, value, strlen(value)) == 0 && strchr("\",}", at[strlen(value)]) != NULL;
}

/* Copies the next object of the array "nodes", and returns what follows it, or NULL at the end. */
static const char *row_next(const char *at, char row[ROW_BYTES])
{
    if (at == NULL || at[1] != '{')
        return NULL;
    const size_t size = strcspn(at + 1, "}") + 1;
    (void)snprintf(row, ROW_BYTES, "%.*s", (int)size, at + 1);
    return at + 1 + size;
}

static const char *rows_of(const char *text)
{
    const char *at = strstr(text, "\"nodes\":[");

    return at == NULL ? NULL : strchr(at, '[');
}

static const char *role_of(const struct octo_members *members, octo_node_id id)
{
    const uint32_t slot = octo_members_find(members, id);

    if ((slot & members->voters) != 0)
        return "voter";
    if ((slot & members->outgoing) != 0)
        return "leaving";
    return slot != 0 ? "learner" : "none";
}

static const char *disk_text(uint8_t state)
{
    return state == OCTO_DISK_STATE_GOOD     ? "good"
           : state == OCTO_DISK_STATE_FULL   ? "full"
           : state == OCTO_DISK_STATE_FAILED ? "failed"
                                             : "unknown";
}

static void rows_judge(struct octo_world *world, const struct request *request, const char *text,
                       const struct octo_node_report *report, bool leads)
{
    const octo_node_id machine = request->command.machine;
    struct octo_members members;
    char row[ROW_BYTES];
    uint32_t slots = 0;

    octo_node_members(machine_kernel(world, machine), &members);
    for (const char *at = rows_of(text); (at = row_next(at, row)) != NULL;) {
        const octo_node_id id = (octo_node_id)answer_number(row, "id", 1);
        const bool follows = leads && id != replicas_of(world)->ids[machine];
        const int64_t match = follows ? (int64_t)report->nodes[octo_slot(id) - 1].match : -1;
        slots |= octo_members_bit(octo_slot(id));
        if (!says(row, "member", role_of(&members, id)))
            request_fail(world, request, "does not show node %u as %s", id, role_of(&members, id));
        else if (answer_number(row, "match", -1) != match)
            request_fail(world, request, "shows a wrong match index for node %u", id);
        else if (follows && !says(row, "disk", disk_text(report->nodes[octo_slot(id) - 1].disk)))
            request_fail(world, request,
                         ABOUT_STATE ABOUT_DISK "shows a wrong state of the disk of node %u", id);
    }
    if ((octo_members_all(&members) & ~slots) != 0)
        request_fail(world, request, "leaves out a member");
}

static void numbers_judge(struct octo_world *world, const struct request *request, const char *text,
                          const struct octo_node_view *view, const struct octo_node_report *report)
{
    const octo_node_id machine = request->command.machine;
    const struct {
        const char *key;
        uint64_t value;
    } fields[] = {
        {"node", replicas_of(world)->ids[machine]},
        {"leader", view->leader},
        {"term", view->term},
        {"last", view->last},
        {"durable", view->durable},
        {"commit", view->commit},
        {"applied", view->applied},
        {"snapshot", view->snapshot},
        {"memory_max", cluster_settings(world, machine)->options.memory_bytes},
        {"lost_below", view->floor_index},
        {"sessions", report->sessions},
        {"keys", report->things},
        {"memory", report->things_bytes},
    };

    for (uint32_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        const int64_t value = (int64_t)fields[i].value;
        const int64_t shown = answer_number(text, fields[i].key, -1);
        if (shown != value)
            request_fail(world, request, "shows %s %" PRId64 ", but its kernel has %" PRId64,
                         fields[i].key, shown, value);
    }
}

static void kernel_judge(struct octo_world *world, const struct request *request, const char *text,
                         const struct octo_node *kernel)
{
    const octo_node_id machine = request->command.machine;
    struct octo_node_report report;
    struct octo_node_view view;

    octo_node_look(kernel, &view);
    octo_node_tell(kernel, replicas_of(world)->effects.machine, &report);
    struct octo_server_view server;
    octo_server_look(cluster_server(world, machine), &server);
    report.sessions -= octo_node_sessions_expired(kernel, server.now);
    numbers_judge(world, request, text, &view, &report);
    if (!request->command.inspects || world->events % METRICS_EVERY == 0)
        metrics_judge(world, request, text, &report);
    if (!says(text, "role", octo_role_text(view.role)))
        request_fail(world, request, "does not show its role, %s", octo_role_text(view.role));
    if (!says(text, "disk", disk_text(report.disk)))
        request_fail(world, request, ABOUT_DISK "does not show that its disk is %s",
                     disk_text(report.disk));
    rows_judge(world, request, text, &report, view.role == OCTO_ROLE_LEADER);
    if (request->answer.ready != (octo_server_unready(cluster_server(world, machine)) == NULL))
        request_fail(world, request, "disagrees with /ready");
    readiness_judge(world, machine);
}

/* Returns what a row lacks for a cluster at rest, or NULL. */
static const char *row_inspect(struct octo_world *world, octo_node_id asked, const char *row,
                               octo_node_id id)
{
    const octo_node_id machine = octo_oracles_node(operator_oracles(world), id);

    if (octo_members_find(operator_members(world), id) == 0)
        return "is no member";
    if (machine == 0)
        return says(row, "connected", "false") ? NULL : "is connected, but has never run";
    const bool sought = host_excused(world, machine) && move_misleads(world, asked, machine);
    if (!sought && !says(row, "address", machine_address(world, asked, machine)))
        return "has a wrong address";
    return says(row, "connected", "true") || host_excused(world, machine) ? NULL
                                                                          : "is not connected";
}

/* A status that falls short is no violation yet. The operator asks again, and the cluster is not at
 * rest meanwhile. */
static void inspect(struct octo_world *world, octo_node_id machine, const char *text)
{
    struct operator_state *state = operator_of(world);
    char row[ROW_BYTES];

    for (const char *at = rows_of(text); (at = row_next(at, row)) != NULL;) {
        const octo_node_id id = (octo_node_id)answer_number(row, "id", 0);
        const char *lack = row_inspect(world, machine, row, id);
        if (lack == NULL)
            continue;
        (void)snprintf(state->inspection, sizeof state->inspection,
                       "the status of n%u lists node %u, which %s", machine, id, lack);
        return;
    }
    if (says(text, "ready", "true"))
        state->inspected |= 1u << machine;
    else
        (void)snprintf(state->inspection, sizeof state->inspection, "n%u is not ready", machine);
}

void status_judge(struct octo_world *world, struct request *request, const char *text)
{
    const octo_node_id machine = request->command.machine;
    const struct octo_node *kernel = machine_kernel(world, machine);
    const bool stops = operator_of(world)->processes[machine].stopping_since != OCTO_NEVER;

    if (!says(text, "stopping", stops ? "true" : "false"))
        request_fail(world, request, "does not show that it is %s", stops ? "stopping" : "running");
    if (kernel == NULL)
        return;
    kernel_judge(world, request, text, kernel);
    if (request->command.inspects && octo_node_readable(kernel))
        inspect(world, machine, text);
}
