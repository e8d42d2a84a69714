#include "server/process/state.h"

#define CHECK_NS       OCTO_SECOND
#define HUNG_NS        (5 * OCTO_SECOND)
#define AHEAD_NS       (2 * OCTO_SECOND) /* Synchronized clocks differ by far less. */
#define AHEAD_PAUSE_NS (60 * OCTO_SECOND)

const struct server_step_down server_step_downs[SERVER_STEP_DOWN_CAUSES] = {
    {OCTO_MARK_STEPPED_DOWN_TERM, "newer-term", "another node has begun a later term"},
    {OCTO_MARK_STEPPED_DOWN_QUORUM, "no-majority", "it has not heard from a majority"},
    {OCTO_MARK_STEPPED_DOWN_DISK, "disk", "its disk is full, failing or hung"},
    {OCTO_MARK_STEPPED_DOWN_MEMBER, "no-voter", "it was removed or demoted"},
};

static const struct {
    enum octo_mark probe;
    const char *word, *text;
} repairs[SERVER_REPAIR_KINDS] = {
    {OCTO_MARK_RECORD_REWRITTEN, "log", "damaged records were rewritten from the other log copy"},
    {OCTO_MARK_READ_BACK_OTHER_COPY, "log-read",
     "a damaged record was read from the other log copy"},
    {OCTO_MARK_VOTE_COPY_TORN, "vote", "a copy of the vote was damaged, and another one was used"},
    {OCTO_MARK_SNAPSHOT_DAMAGED, "snapshot", "a snapshot was damaged, and is replaced"},
};

/* Returns how often a coverage probe was hit since *logged, and updates that. */
static uint64_t news(const struct octo_server *server, enum octo_mark probe, uint64_t *logged)
{
    const struct octo_node *node = server->kernel.node;
    const uint64_t before = *logged;

    *logged = octo_meter_probe(&server->meter, node == NULL ? NULL : octo_node_marks(node), probe);
    return *logged - before;
}

void server_diagnostics_role(struct octo_server *server, const struct octo_trace *trace)
{
    const char *word = "halted";
    const char *text = "the node has halted";

    if (trace->words[0] != OCTO_ROLE_LEADER || trace->words[1] == OCTO_ROLE_LEADER)
        return;
    for (uint32_t i = 0; i < SERVER_STEP_DOWN_CAUSES; i++) {
        if (news(server, server_step_downs[i].probe, &server->diagnostics.step_downs[i]) > 0) {
            word = server_step_downs[i].word;
            text = server_step_downs[i].text;
        }
    }
    server_log(server, OCTO_SHIM_INFO, "stepped-down", "term=%llu reason=%s why=\"%s\"",
               (unsigned long long)trace->words[2], word, text);
}

static void repairs_check(struct octo_server *server)
{
    for (uint32_t i = 0; i < SERVER_REPAIR_KINDS; i++) {
        const uint64_t count = news(server, repairs[i].probe, &server->diagnostics.repairs[i]);
        if (count > 0)
            server_log(
                server, OCTO_SHIM_WARNING, "repaired",
                "what=%s count=%llu why=\"%s\" do=\"Unless the power failed, check the disk.\"",
                repairs[i].word, (unsigned long long)count, repairs[i].text);
    }
}

/* The disk hangs if it completes nothing, or if one sync takes long while other operations end. */
static void disk_check(struct octo_server *server)
{
    struct server_diagnostics *state = &server->diagnostics;
    octo_time_ns since = server->now;

    if (server->kernel.disk_pending > 0)
        since = octo_min_u64(state->disk_active, octo_meter_oldest_sync(&server->meter));
    octo_assert(since <= server->now);
    const bool hung = server->now - since >= HUNG_NS;
    if (hung && state->hung_since == 0)
        server_log(server, OCTO_SHIM_WARNING, "disk-hangs",
                   "operations=%u ms=%llu do=\"See the system's log (dmesg).\"",
                   server->kernel.disk_pending,
                   (unsigned long long)((server->now - since) / OCTO_MS));
    else if (!hung && state->hung_since != 0)
        server_log(server, OCTO_SHIM_INFO, "disk-responds", "ms=%llu",
                   (unsigned long long)((server->now - state->hung_since) / OCTO_MS));
    if (hung != (state->hung_since != 0))
        state->hung_since = hung ? since | 1 : 0;
}

/* Log time never falls. Once a majority of the clocks was ahead, it stays ahead after they are set
 * right, and absolute expiry times cannot be honoured. */
static void log_time_check(struct octo_server *server)
{
    struct server_diagnostics *state = &server->diagnostics;
    const struct octo_node_view *view = &server->kernel.view;
    const octo_time_ns time = octo_max_u64(view->time, view->clock);

    if (time == state->log_time || server->wall == 0)
        return;
    state->log_time = time;
    state->ahead_ns = time > server->wall ? time - server->wall : 0;
    if (state->ahead_ns < AHEAD_NS || server->now < state->ahead_log_at)
        return;
    state->ahead_log_at = server->now + AHEAD_PAUSE_NS;
    server_log(
        server, OCTO_SHIM_WARNING, "log-time-ahead",
        "seconds=%llu why=\"the cluster's time is ahead of this node's clock, so writes with "
        "an absolute expiry time may fail\" do=\"Check the clocks of all nodes. If they are "
        "right, see octoctl restore --reset-time.\"",
        (unsigned long long)(state->ahead_ns / OCTO_SECOND));
}

void server_diagnostics_iteration(struct octo_server *server)
{
    log_time_check(server);
    if (server->now < server->diagnostics.due)
        return;
    server->diagnostics.due = server->now + CHECK_NS;
    repairs_check(server);
    disk_check(server);
}

octo_time_ns server_diagnostics_deadline(const struct octo_server *server)
{
    const bool watching = server->kernel.disk_pending > 0 || server->diagnostics.hung_since != 0;

    return watching ? server->diagnostics.due : OCTO_NEVER;
}
