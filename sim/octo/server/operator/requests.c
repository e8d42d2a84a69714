/* Carries a command to a server, and its answer back. The operator observes the server from
 * outside, and judges an answer at the moment when the server writes it. */
#include "server/transport/transport.h"
#include "sim/octo/server/operator/moves.h"

#include <stdio.h>

#define OPERATOR_ACTOR       255u
#define CONNECTIONS_ACCEPTED 8u   /* A server accepts this many connections at once, */
#define LINE_BYTES_ACCEPTED  255u /* and lines that are shorter than this. */
#define REMOTE_MAX           4u   /* Commands from other nodes take this many of the connections. */
#define ANSWER_BYTES_MAX     8192u /* The status of 15 members needs less than half of this. */

static struct request *requests_at(const struct octo_world *world, octo_node_id machine)
{
    return operator_of(world)->processes[machine].requests;
}

/* `ending` is 0 if the socket is gone already. The request keeps its `next` for a running loop. */
static void request_end(struct octo_world *world, struct request *request,
                        enum socket_ending ending)
{
    struct request **link = &operator_of(world)->processes[request->command.machine].requests;

    if (ending != 0)
        socket_close(world, request->socket, ending);
    request->socket = NULL;
    while (*link != request)
        link = &(*link)->next;
    *link = request->next;
    if (request->command.of_step)
        procedure_answered(world, &request->answer);
}

/* ---- The connection -------------------------------------------------------------------------- */

static void on_connected(struct octo_world *world, void *context)
{
    struct request *request = context;

    (void)world;
    request->connected = true;
}

static void ended_by_server(struct octo_world *world, struct request *request,
                            enum socket_ending ending)
{
    const bool whole =
        request->answer_bytes > 0 && request->received_bytes == request->answer_bytes;
    const bool stops =
        operator_of(world)->processes[request->command.machine].stopping_since != OCTO_NEVER;

    if (!whole && request->connected && !request->may_close && !stops)
        request_fail(world, request, "closes the connection after %u of %u bytes of an answer",
                     request->received_bytes, request->answer_bytes);
    request_end(world, request, ending);
}

static void on_received(struct octo_world *world, void *context, const uint8_t *bytes,
                        uint32_t size)
{
    struct request *request = context;

    (void)bytes;
    request->received_bytes += size;
    if (request->received_bytes > request->answer_bytes)
        request_fail(world, request, "sends more than one answer");
    if (size == 0)
        ended_by_server(world, request, SOCKET_CLOSE);
}

static void on_closed(struct octo_world *world, void *context)
{
    ended_by_server(world, context, 0);
}

static void line_write(struct octo_world *world, const struct command *command, char *line,
                       size_t size)
{
    static const char *const verbs[] = {
        [VERB_STATUS] = "status",     [VERB_SNAPSHOT] = "snapshot", [VERB_STOP] = "stop",
        [VERB_TRANSFER] = "transfer", [VERB_CAMPAIGN] = "campaign", [VERB_PROMOTE] = "promote",
        [VERB_DEMOTE] = "demote",     [VERB_REMOVE] = "remove",     [VERB_UPGRADE] = "upgrade",
        [VERB_CAN_STOP] = "can-stop"};
    const struct newcomer *newcomer = &command->newcomer;
    char key[OCTO_KEY_TEXT_BYTES];

    if (command->verb != VERB_ADD && command->verb != VERB_MOVE && command->verb != VERB_DIAL &&
        command->verb != VERB_MALFORMED) {
        if (command->id == 0)
            (void)snprintf(line, size, "%s", verbs[command->verb]);
        else
            (void)snprintf(line, size, "%s %u%s", verbs[command->verb], command->id,
                           command->force ? " force" : "");
        return;
    }
    const struct octo_shim_node node =
        cluster_node(world, 0, newcomer->address_of, newcomer->key_of);
    const bool both = !newcomer->without_client_address && node.client_address != NULL;
    octo_key_text(OCTO_KEY_PUBLIC, node.public_key, key);
    if (command->verb == VERB_ADD) {
        (void)snprintf(line, size, "add %s %s%s%s", key, node.address, both ? " " : "",
                       both ? node.client_address : "");
        return;
    }
    if (command->verb == VERB_DIAL) {
        (void)snprintf(line, size, "dial %u %s", command->id, node.address);
        return;
    }
    if (command->verb == VERB_MOVE) {
        (void)snprintf(line, size, "move %u %s%s%s%s", command->id, node.address, both ? " " : "",
                       both ? node.client_address : "", command->force ? " force" : "");
        return;
    }
    const size_t before = strcspn(command->text, "@");
    const bool keyed = command->text[before] == '@';
    (void)snprintf(line, size, "%.*s%s%s", (int)before, command->text, keyed ? key : "",
                   command->text + before + keyed);
}

/* A server may close the connections that exceed its limit. For a moment it still counts those that
 * the operator has abandoned. */
static void crowd_note(struct octo_world *world, octo_node_id machine)
{
    struct process_watch *process = &operator_of(world)->processes[machine];

    if (world->now >
        deadline_of(world, machine, process->abandoned_at, 0).latest + OPERATOR_POLL_NS)
        process->abandoned = 0;
    uint32_t count = process->abandoned + (operator_of(world)->has_forwarded ? REMOTE_MAX : 0);
    for (struct request *request = requests_at(world, machine); request; request = request->next)
        count++;
    for (struct request *request = requests_at(world, machine); request; request = request->next)
        request->may_close = request->may_close || count > CONNECTIONS_ACCEPTED;
}

/* A node that is alone opens its peer port for the first "add", and looks up its name for that. */
static bool waits_for_others(const struct octo_world *world, const struct command *command)
{
    return command->verb == VERB_SNAPSHOT || command->verb == VERB_UPGRADE ||
           (command->verb == VERB_ADD && machines_members(world) == 1u << command->machine);
}

bool request_send(struct octo_world *world, const struct command *command)
{
    static const struct socket_handler handler = {on_connected, on_received, on_closed};
    const octo_node_id machine = command->machine;

    if (machine == 0 || cluster_server(world, machine) == NULL || rollback_active(world, machine))
        return false;
    struct request made = {.next = operator_of(world)->processes[machine].requests,
                           .command = *command,
                           .owed = waits_for_others(world, command) ? OCTO_NEVER : world->now,
                           .sent = world->now,
                           .disk_full_until = world->budget.full_until[machine],
                           .answer.committed = octo_oracles_committed(operator_oracles(world))};
    const char *prefix = command->forward ? "forward " : "";
    memcpy(made.line, prefix, strlen(prefix));
    line_write(world, command, made.line + strlen(prefix), sizeof made.line - strlen(prefix));
    made.may_close = strlen(made.line) >= LINE_BYTES_ACCEPTED;
    made.links_sound = links_sound(world, command);
    struct request *request =
        results_ambiguous(world, command) ? NULL : octo_arena_alloc(&world->arena, sizeof *request);
    if (request == NULL)
        return false;
    *request = made;
    operator_of(world)->processes[machine].requests = request;
    results_expect(world, request);
    if (command->verb == VERB_CAN_STOP && !command->aside)
        can_stop_expect(world, request);
    request->socket =
        cluster_connect(world, OPERATOR_ACTOR, machine, OCTO_PORT_ADMIN, &handler, request);
    socket_write(world, request->socket, request->line, (uint32_t)strlen(request->line));
    socket_write(world, request->socket, "\n", 1);
    text_request(world, machine, "operator", "sends: %.160s", request->line);
    crowd_note(world, machine);
    operator_wake(world, world->now + OPERATOR_POLL_NS);
    return true;
}

/* The next command may get the connection's number, and must not get its answer. */
void request_hang_up(struct octo_world *world, struct request *request)
{
    const struct command next = {.verb = VERB_SNAPSHOT, .machine = request->command.machine};

    text_request(world, next.machine, "operator", "hangs up: %s", request->line);
    operator_of(world)->processes[next.machine].abandoned++;
    operator_of(world)->processes[next.machine].abandoned_at = world->now;
    operator_of(world)->processes[next.machine].stops_abandoned +=
        request->command.verb == VERB_STOP;
    request_end(world, request, request->command.ending);
    (void)request_send(world, &next);
}

/* ---- The process ----------------------------------------------------------------------------- */

static void answer_written(struct octo_world *world, struct request *request, const uint8_t *bytes,
                           uint32_t size)
{
    char text[ANSWER_BYTES_MAX];

    case_judged(world, CHECK_ADMIN_TIME);
    request->answer_bytes = size;
    request->owed = world->now;
    if (size < 3 || size > sizeof text || memchr(bytes, '\n', size) != bytes + size - 1) {
        request_fail(world, request, "answers with something other than one line");
        return;
    }
    memcpy(text, bytes, size - 1);
    text[size - 1] = '\0';
    text_request(world, request->command.machine, "operator", "is answered: %.160s", text);
    answer_judge(world, request, text);
    links_judge(world, request, text);
}

/* A node still executes "stop" if the operator has hung up. */
static void unheard_written(struct octo_world *world, octo_node_id machine, const uint8_t *bytes,
                            uint32_t size)
{
    static const char stopping[] = "{\"stopping\":true}\n";
    struct process_watch *process = &operator_of(world)->processes[machine];

    if (process->stops_abandoned == 0 || size != sizeof stopping - 1 ||
        memcmp(bytes, stopping, size) != 0)
        return;
    process->stops_abandoned--;
    cluster_expect_stop(world, machine);
}

static void on_emitted(struct octo_world *world, octo_node_id machine,
                       const struct octo_server_effect *effect)
{
    if (effect->kind == OCTO_SERVER_OPEN) {
        operator_of(world)->processes[machine].opened = world->now;
        readiness_opened(world, machine);
    }
    if (effect->kind == OCTO_SERVER_STOPPING)
        stop_began(world, machine);
    if (effect->kind == OCTO_SERVER_PEERS)
        peers_judge(world, machine);
    if (effect->kind == OCTO_SERVER_LOG)
        unrecorded_note(world, machine, effect);
    if (effect->kind != OCTO_SERVER_WRITE ||
        octo_connection_port(effect->connection) != OCTO_PORT_ADMIN)
        return;
    struct request *request = cluster_connection_context(world, machine, effect->connection);
    /* Later writes carry the remainder of the same answer. */
    if (request == NULL || request->socket == NULL)
        unheard_written(world, machine, effect->write.bytes, effect->write.size);
    else if (request->answer_bytes == 0)
        answer_written(world, request, effect->write.bytes, effect->write.size);
}

static void on_allocation_failed(struct octo_world *world, octo_node_id machine)
{
    for (struct request *request = requests_at(world, machine); request; request = request->next)
        request->may_close = true;
}

static void on_process_ended(struct octo_world *world, octo_node_id machine,
                             const struct octo_server_effect *exit)
{
    if (exit != NULL)
        exit_judge(world, machine, exit);
    if (exit != NULL && (machines_members(world) >> machine & 1) == 0)
        machine_stop(world, machine);
    for (struct request *request = requests_at(world, machine); request; request = request->next)
        request_end(world, request, SOCKET_CLOSE);
    operator_of(world)->processes[machine] =
        (struct process_watch){.stopping_since = OCTO_NEVER, .stop_promised = OCTO_NEVER};
    operator_wake(world, world->now);
}

const struct cluster_observer requests_observer = {results_asked, results_stepped, on_emitted,
                                                   on_allocation_failed, on_process_ended};
