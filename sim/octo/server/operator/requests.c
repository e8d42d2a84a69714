/* A command on its way through a server: the connection, the kernel's event and result, and the
 * answer. The operator observes the server from outside, and judges an answer at the moment when
 * the server writes it. */
#include "server/transport/transport.h"
#include "sim/octo/server/operator/state.h"

#include <stdio.h>

#define OPERATOR_ACTOR       255u
#define CONNECTIONS_ACCEPTED 8u    /* A server accepts this many connections at once, */
#define LINE_BYTES_ACCEPTED  255u  /* and lines that are shorter than this. */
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

static void line_write(struct octo_world *world, struct request *request)
{
    static const char *const verbs[] = {
        [VERB_STATUS] = "status",     [VERB_SNAPSHOT] = "snapshot", [VERB_STOP] = "stop",
        [VERB_TRANSFER] = "transfer", [VERB_CAMPAIGN] = "campaign", [VERB_PROMOTE] = "promote",
        [VERB_DEMOTE] = "demote",     [VERB_REMOVE] = "remove"};
    const struct command *command = &request->command;
    const struct newcomer *newcomer = &command->newcomer;
    char key[OCTO_KEY_TEXT_BYTES];

    if (command->verb != VERB_ADD && command->verb != VERB_MALFORMED) {
        if (command->id == 0)
            (void)snprintf(request->line, sizeof request->line, "%s", verbs[command->verb]);
        else
            (void)snprintf(request->line, sizeof request->line, "%s %u%s", verbs[command->verb],
                           command->id, command->force ? " force" : "");
        return;
    }
    const struct octo_shim_node node =
        cluster_node(world, 0, newcomer->address_of, newcomer->key_of);
    const bool both = !newcomer->without_client_address && node.client_address != NULL;
    octo_key_text(OCTO_KEY_PUBLIC, node.public_key, key);
    if (command->verb == VERB_ADD) {
        (void)snprintf(request->line, sizeof request->line, "add %s %s%s%s", key, node.address,
                       both ? " " : "", both ? node.client_address : "");
        return;
    }
    const size_t before = strcspn(command->text, "@");
    const bool keyed = command->text[before] == '@';
    (void)snprintf(request->line, sizeof request->line, "%.*s%s%s", (int)before, command->text,
                   keyed ? key : "", command->text + before + keyed);
}

/* Returns true if the kernel's event for a new request could stem from an open one as well. */
static bool ambiguous(const struct octo_world *world, const struct request *request)
{
    const struct command *command = &request->command;

    for (struct request *other = requests_at(world, command->machine); other; other = other->next) {
        if (verb_reaches_kernel(command->verb) && other->command.verb == command->verb &&
            other->command.id == command->id &&
            (command->verb != VERB_ADD || strcmp(other->line, request->line) == 0))
            return true;
    }
    return false;
}

/* A server may close the connections that exceed its limit. For a moment it still counts those that
 * the operator has abandoned. */
static void crowd_note(struct octo_world *world, octo_node_id machine)
{
    struct process_watch *process = &operator_of(world)->processes[machine];
    const octo_time_ns since =
        octo_max_u64(process->abandoned_at, world->hosts[machine].paused_until);

    if (world->now > since + OPERATOR_POLL_NS)
        process->abandoned = 0;
    uint32_t count = process->abandoned;
    for (struct request *request = requests_at(world, machine); request; request = request->next)
        count++;
    for (struct request *request = requests_at(world, machine); request; request = request->next)
        request->may_close = request->may_close || count > CONNECTIONS_ACCEPTED;
}

bool request_send(struct octo_world *world, const struct command *command)
{
    static const struct socket_handler handler = {on_connected, on_received, on_closed};
    const octo_node_id machine = command->machine;

    if (machine == 0 || cluster_server(world, machine) == NULL)
        return false;
    struct request made = {.next = operator_of(world)->processes[machine].requests,
                           .command = *command,
                           .owed = command->verb == VERB_SNAPSHOT ? OCTO_NEVER : world->now,
                           .sent = world->now,
                           .disturbance = operator_disturbance(world, machine),
                           .answer.committed = octo_oracles_committed(operator_oracles(world))};
    line_write(world, &made);
    made.may_close = strlen(made.line) >= LINE_BYTES_ACCEPTED;
    struct request *request =
        ambiguous(world, &made) ? NULL : octo_arena_alloc(&world->arena, sizeof *request);
    if (request == NULL)
        return false;
    *request = made;
    operator_of(world)->processes[machine].requests = request;
    request->socket =
        cluster_connect(world, OPERATOR_ACTOR, machine, OCTO_PORT_ADMIN, &handler, request);
    socket_write(world, request->socket, request->line, (uint32_t)strlen(request->line));
    socket_write(world, request->socket, "\n", 1);
    text_request(world, machine, "operator", "sends: %.160s", request->line);
    crowd_note(world, machine);
    operator_wake(world, world->now + OPERATOR_POLL_NS);
    return true;
}

/* ---- The kernel ------------------------------------------------------------------------------ */

static bool change_matches(struct octo_world *world, const struct command *command,
                           const struct octo_members_change *change)
{
    static const uint8_t kinds[] = {[VERB_ADD] = OCTO_MEMBERS_ADD,
                                    [VERB_PROMOTE] = OCTO_MEMBERS_PROMOTE,
                                    [VERB_DEMOTE] = OCTO_MEMBERS_DEMOTE,
                                    [VERB_REMOVE] = OCTO_MEMBERS_REMOVE};
    struct octo_members added = {.items = {{.id = 1, .about_size = change->about_size}}};

    if (kinds[command->verb] != change->kind ||
        command->force != (change->check == OCTO_MEMBERS_CHECK_NONE))
        return false;
    if (command->verb != VERB_ADD)
        return change->id == command->id;
    memcpy(added.items[0].about, change->about, change->about_size);
    return newcomer_find(world, &command->newcomer, &added) != 0;
}

static bool event_matches(struct octo_world *world, const struct command *command,
                          const struct octo_event *event)
{
    if (event->kind == OCTO_EVENT_MEMBERS)
        return change_matches(world, command, event->members.change);
    if (event->kind == OCTO_EVENT_TRANSFER)
        return command->verb == VERB_TRANSFER && event->lead.to == command->id;
    return command->verb == VERB_CAMPAIGN;
}

/* Finds the request that an event of the kernel stems from. */
static void event_attribute(struct octo_world *world, octo_node_id machine,
                            const struct octo_event *event, const struct octo_node_view *view)
{
    const bool changes = event->kind == OCTO_EVENT_MEMBERS;

    /* A node that does not lead need not describe the newcomer, so any "add" could be meant. */
    if (changes && event->members.change->kind == OCTO_MEMBERS_ADD &&
        view->role != OCTO_ROLE_LEADER)
        return;
    for (struct request *request = requests_at(world, machine); request; request = request->next) {
        if (request->taken || request->answer_bytes != 0 ||
            !event_matches(world, &request->command, event))
            continue;
        request->taken = true;
        request->token = changes ? event->members.token : event->lead.id;
        request->term = view->term;
        if (changes)
            request->owed = OCTO_NEVER;
        return;
    }
    world_break(world, OCTO_PROPERTY_ADMINISTRATION,
                "n%u asks its kernel for a %s that no command has requested", machine,
                changes ? "membership change" : "new leader");
    world->over = true;
}

static void result_note(struct request *request, const struct octo_effects *effects)
{
    const bool changes = verb_changes_members(request->command.verb);

    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_effect *effect = &effects->items[i];
        if (changes ? effect->kind != OCTO_EFFECT_MEMBERS || effect->members.token != request->token
                    : effect->kind != OCTO_EFFECT_LEAD || effect->lead.id != request->token)
            continue;
        request->decided = true;
        request->status = changes ? effect->members.status : effect->lead.status;
        request->leader = changes ? effect->members.leader : effect->lead.leader;
        request->index = changes ? effect->members.index : 0;
    }
}

static void change_follow(struct octo_world *world, struct request *request,
                          const struct octo_node *kernel, bool leads)
{
    struct octo_members members;

    octo_node_members(kernel, &members);
    const bool shown = change_shown(world, &request->command, &members);
    request->deposed = request->deposed || (request->taken && !leads);
    if (request->taken && !request->deposed && shown && !request->shown && request->followed)
        request->appended = true;
    request->shown = shown;
    request->followed = true;
}

/* The next command may get the connection's number, and must not get its answer. */
static void hang_up(struct octo_world *world, struct request *request)
{
    const struct command next = {.verb = VERB_SNAPSHOT, .machine = request->command.machine};

    text_request(world, next.machine, "operator", "hangs up: %s", request->line);
    operator_of(world)->processes[next.machine].abandoned++;
    operator_of(world)->processes[next.machine].abandoned_at = world->now;
    request_end(world, request, request->command.ending);
    (void)request_send(world, &next);
}

static void on_kernel_stepped(struct octo_world *world, octo_node_id machine,
                              const struct octo_event *event, const struct octo_effects *effects)
{
    const bool asks = event->kind == OCTO_EVENT_MEMBERS || event->kind == OCTO_EVENT_TRANSFER ||
                      event->kind == OCTO_EVENT_CAMPAIGN;
    struct octo_node_view view;

    if (!asks && operator_of(world)->processes[machine].requests == NULL)
        return;
    const struct octo_node *kernel = machine_kernel(world, machine);
    octo_node_look(kernel, &view);
    if (asks)
        event_attribute(world, machine, event, &view);
    for (struct request *request = requests_at(world, machine); request; request = request->next) {
        const enum verb verb = request->command.verb;
        if (request->answer_bytes != 0)
            continue;
        if (verb_changes_members(verb) && !request->decided)
            change_follow(world, request, kernel, view.role == OCTO_ROLE_LEADER);
        if (request->taken && !request->decided)
            result_note(request, effects);
        if ((request->decided || request->deposed) && request->owed == OCTO_NEVER)
            request->owed = world->now;
        if (request->command.patience != 0 &&
            (verb_reaches_kernel(verb) ? request->taken : request->connected) &&
            --request->command.patience == 0)
            hang_up(world, request);
    }
}

/* ---- The process ----------------------------------------------------------------------------- */

static void answer_written(struct octo_world *world, struct request *request, const uint8_t *bytes,
                           uint32_t size)
{
    char text[ANSWER_BYTES_MAX];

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
}

static void on_emitted(struct octo_world *world, octo_node_id machine,
                       const struct octo_server_effect *effect)
{
    struct process_watch *process = &operator_of(world)->processes[machine];

    if (effect->kind == OCTO_SERVER_STOPPING) {
        process->stopping_since = world->now;
        operator_of(world)->disruptions++;
        operator_wake(world, world->now + OPERATOR_POLL_NS);
    }
    if (effect->kind == OCTO_SERVER_PEERS)
        peers_judge(world, machine);
    if (effect->kind != OCTO_SERVER_WRITE ||
        octo_connection_port(effect->connection) != OCTO_PORT_ADMIN)
        return;
    struct request *request = cluster_connection_context(world, machine, effect->connection);
    /* Later writes carry the remainder of the same answer. */
    if (request != NULL && request->socket != NULL && request->answer_bytes == 0)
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
    for (struct request *request = requests_at(world, machine); request; request = request->next)
        request_end(world, request, SOCKET_CLOSE);
    operator_of(world)->processes[machine] =
        (struct process_watch){.stopping_since = OCTO_NEVER, .stop_promised = OCTO_NEVER};
    operator_of(world)->disruptions++;
    operator_wake(world, world->now);
}

const struct cluster_observer requests_observer = {on_kernel_stepped, on_emitted,
                                                   on_allocation_failed, on_process_ended};
