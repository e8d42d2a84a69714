/* Follows a command through a kernel: the event that the server makes of it, and the result.
 *
 * A forwarded command reaches the kernel of any machine. It may do so after the operator has lost
 * its connection, so it is remembered until a kernel has received it or a server has refused it.
 */
#include "sim/octo/server/operator/moves.h"

/* ---- Events ---------------------------------------------------------------------------------- */

static bool change_matches(struct octo_world *world, const struct command *command,
                           const struct octo_members_change *change)
{
    static const uint8_t kinds[] = {[VERB_ADD] = OCTO_MEMBERS_ADD,
                                    [VERB_PROMOTE] = OCTO_MEMBERS_PROMOTE,
                                    [VERB_DEMOTE] = OCTO_MEMBERS_DEMOTE,
                                    [VERB_REMOVE] = OCTO_MEMBERS_REMOVE,
                                    [VERB_MOVE] = OCTO_MEMBERS_MOVE};
    struct octo_members added = {.items = {{.id = 1, .about_size = change->about_size}}};

    if (kinds[command->verb] != change->kind ||
        change->check != (command->force ? OCTO_MEMBERS_CHECK_NONE : OCTO_MEMBERS_CHECK_PROBE))
        return false;
    memcpy(added.items[0].about, change->about, change->about_size);
    /* Only a leader describes the address of a move. */
    if (command->verb == VERB_MOVE && change->about_size > 0 &&
        !member_is_at(world, &added.items[0], &command->newcomer))
        return false;
    if (command->verb != VERB_ADD)
        return change->id == command->id;
    return newcomer_find(world, &command->newcomer, &added) != 0;
}

static bool event_matches(struct octo_world *world, const struct request *request,
                          const struct octo_event *event)
{
    const struct command *command = &request->command;

    if (request->executor != 0 || request->settled)
        return false;
    if (event->kind == OCTO_EVENT_MEMBERS)
        return change_matches(world, command, event->members.change);
    if (event->kind == OCTO_EVENT_TRANSFER)
        return command->verb == VERB_TRANSFER && event->lead.to == command->id;
    return command->verb == VERB_CAMPAIGN;
}

/* Returns true if an event may stem from a request that cannot be told from another one. */
static bool event_shadowed(struct octo_world *world, const struct octo_event *event)
{
    for (const struct request *request = operator_of(world)->forwarded; request != NULL;
         request = request->next_forwarded) {
        if (request->shadowed && event_matches(world, request, event))
            return true;
    }
    return false;
}

/* The answer to any other request that such an event fits cannot be judged either. */
static void requests_shadow(struct octo_world *world, octo_node_id machine,
                            const struct octo_event *event)
{
    for (struct request *request = operator_of(world)->processes[machine].requests; request != NULL;
         request = request->next) {
        if (!request->shadowed && event_matches(world, request, event)) {
            request->shadowed = true;
            request->owed = OCTO_NEVER;
        }
    }
}

static struct request *event_request(struct octo_world *world, octo_node_id machine,
                                     const struct octo_event *event)
{
    const struct operator_state *state = operator_of(world);
    struct request *request = state->processes[machine].requests;

    while (request != NULL && !event_matches(world, request, event))
        request = request->next;
    if (request != NULL)
        return request;
    request = state->forwarded;
    while (request != NULL && !event_matches(world, request, event))
        request = request->next_forwarded;
    return request;
}

/* A node that does not lead need not describe the newcomer, so any "add" could be meant. Each gets
 * the refusal that is due as its status, and stays without an executor. */
static void adds_refuse(struct octo_world *world, octo_node_id machine,
                        const struct octo_node_view *view)
{
    for (struct request *request = operator_of(world)->processes[machine].requests; request != NULL;
         request = request->next) {
        if (request->command.verb != VERB_ADD || request->executor != 0)
            continue;
        request->status =
            view->role == OCTO_ROLE_STARTING ? OCTO_ERR_NOT_READY : OCTO_ERR_NOT_LEADER;
        request->leader = view->leader;
    }
}

static void event_attribute(struct octo_world *world, octo_node_id machine,
                            const struct octo_event *event, const struct octo_node_view *view)
{
    const bool changes = event->kind == OCTO_EVENT_MEMBERS;

    if (changes && event->members.change->kind == OCTO_MEMBERS_ADD &&
        view->role != OCTO_ROLE_LEADER) {
        adds_refuse(world, machine, view);
        return;
    }
    if (event_shadowed(world, event)) {
        requests_shadow(world, machine, event);
        return;
    }
    struct request *request = event_request(world, machine, event);
    if (request == NULL) {
        world_break(world, OCTO_PROPERTY_ADMINISTRATION,
                    SAY_NODE " asks its kernel for a %s that no command has requested", machine,
                    changes ? "membership change" : "new leader");
        world->over = true;
        return;
    }
    request->executor = machine;
    request->down = UINT32_MAX;
    request->token = changes ? event->members.token : event->lead.id;
    request->term = view->term;
    request->incarnation = world->hosts[machine].incarnation;
    if (changes && machine == request->command.machine)
        request->owed = OCTO_NEVER;
}

/* The state before the step counts: the same step may change the role, the leader and the term. */
void results_asked(struct octo_world *world, octo_node_id machine, const struct octo_event *event)
{
    struct octo_node_view view;

    if (event->kind != OCTO_EVENT_MEMBERS && event->kind != OCTO_EVENT_TRANSFER &&
        event->kind != OCTO_EVENT_CAMPAIGN)
        return;
    if (event->kind == OCTO_EVENT_TRANSFER && event->lead.id == OCTO_SERVER_HAND_OVER &&
        operator_of(world)->processes[machine].stopping_since != OCTO_NEVER)
        return;
    octo_node_look(machine_kernel(world, machine), &view);
    event_attribute(world, machine, event, &view);
}

/* ---- Results --------------------------------------------------------------------------------- */

static void result_note(struct request *request, const struct octo_effects *effects, bool leads)
{
    const bool changes = verb_changes_members(request->command.verb);
    bool appends = false;

    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_effect *effect = &effects->items[i];
        appends = appends ||
                  (effect->kind == OCTO_EFFECT_TRACE && effect->trace.kind == OCTO_TRACE_MEMBERS);
        if (changes ? effect->kind != OCTO_EFFECT_MEMBERS || effect->members.token != request->token
                    : effect->kind != OCTO_EFFECT_LEAD || effect->lead.id != request->token)
            continue;
        request->decided = true;
        request->status = changes ? effect->members.status : effect->lead.status;
        request->leader = changes ? effect->members.leader : effect->lead.leader;
        request->index = changes ? effect->members.index : 0;
    }
    request->deposed = request->deposed || (changes && !leads);
    /* A leader makes one change at a time, so the entry belongs to this one. */
    if (changes && appends && !request->deposed && request->status != OCTO_ERR_CHANGING)
        request->appended = true;
}

static void request_follow(struct octo_world *world, struct request *request, octo_node_id machine,
                           const struct octo_effects *effects, bool leads)
{
    struct command *command = &request->command;
    const bool executes =
        request->executor == machine && request->incarnation == world->hosts[machine].incarnation;

    if (request->socket == NULL || request->answer_bytes != 0)
        return;
    const bool appended = request->appended;
    if (executes && !request->decided)
        result_note(request, effects, leads);
    for (octo_node_id other = 1; executes && other <= world->options.node_count; other++)
        request->down &= ~((uint32_t)world->hosts[other].up << other);
    if (request->appended && !appended) {
        links_change_judge(world, request);
        move_judge(world, request);
    }
    if ((request->decided || request->deposed) && request->owed == OCTO_NEVER)
        request->owed = world->now;
    if (command->patience != 0 &&
        (verb_reaches_kernel(command->verb) ? executes : request->connected) &&
        --command->patience == 0)
        request_hang_up(world, request);
}

static void forwarded_follow(struct octo_world *world, octo_node_id machine,
                             const struct octo_effects *effects, bool leads)
{
    for (struct request **link = &operator_of(world)->forwarded; *link != NULL;) {
        struct request *request = *link;
        if (request->socket == NULL && (request->executor != 0 || request->settled)) {
            *link = request->next_forwarded;
            continue;
        }
        if (request->command.machine != machine)
            request_follow(world, request, machine, effects, leads);
        link = &request->next_forwarded;
    }
}

void results_stepped(struct octo_world *world, octo_node_id machine, const struct octo_event *event,
                     const struct octo_effects *effects)
{
    const struct operator_state *state = operator_of(world);
    const struct process_watch *process = &state->processes[machine];
    const bool stops = process->stopping_since != OCTO_NEVER;
    struct octo_node_view view;

    rollout_stepped(world, machine, effects);
    if (state->poll != NULL)
        can_stop_stepped(world, machine);
    if (!stops && process->requests == NULL && state->forwarded == NULL)
        return;
    octo_node_look(machine_kernel(world, machine), &view);
    const bool leads = view.role == OCTO_ROLE_LEADER;
    if (stops)
        hand_over_follow(world, machine, event, effects, leads);
    for (struct request *request = process->requests; request != NULL; request = request->next)
        request_follow(world, request, machine, effects, leads);
    forwarded_follow(world, machine, effects, leads);
}

/* ---- Commands that are alike ----------------------------------------------------------------- */

static bool alike(const struct command *a, const struct command *b)
{
    return verb_reaches_kernel(a->verb) && a->verb == b->verb && a->id == b->id &&
           a->newcomer.address_of == b->newcomer.address_of &&
           a->newcomer.key_of == b->newcomer.key_of;
}

bool results_ambiguous(const struct octo_world *world, const struct command *command)
{
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        for (const struct request *other = operator_of(world)->processes[machine].requests;
             other != NULL; other = other->next) {
            if (alike(command, &other->command) &&
                (machine == command->machine || command->forward || other->command.forward))
                return true;
        }
    }
    return false;
}

void results_expect(struct octo_world *world, struct request *request)
{
    struct operator_state *state = operator_of(world);

    for (struct request *other = state->forwarded; other != NULL; other = other->next_forwarded) {
        if (other->executor == 0 && !other->settled && alike(&request->command, &other->command))
            request->shadowed = other->shadowed = true;
    }
    if (request->shadowed)
        request->owed = OCTO_NEVER;
    if (!request->command.forward && !request->shadowed)
        return;
    request->next_forwarded = state->forwarded;
    state->forwarded = request;
    state->has_forwarded = true;
}
