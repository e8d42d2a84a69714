/* The property "administration": an answer is true, and it comes in time.
 *
 * An answer is compared with what the oracles know of the whole cluster, and with the result that
 * the node's kernel gave. A server may also refuse a command by itself, if it has a reason.
 */
#include "sim/faults/exempt.h"
#include "sim/octo/server/clients/clients.h"
#include "sim/octo/server/operator/moves.h"
#include "sim/octo/server/state.h"
#include "sim/octo/strict/strict.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

/* A node waits this many election timeouts for the leader, beyond the request timeout. */
#define FORWARD_TIMEOUTS  4u
/* The kernel gives up a transfer after this many election timeouts. A poll takes fewer. */
#define TRANSFER_TIMEOUTS 2u
/* A snapshot may need the leader, then the missing entries, and then several attempts. */
#define SNAPSHOT_TIMEOUTS 4u

/* The key of "add" differs from seed to seed, and would split the signature of a failure. */
static int line_shown(const struct request *request)
{
    return (int)octo_min_u64(
        strcspn(request->line, request->command.newcomer.key_of != 0 ? " " : ""), 40);
}

/* This expands to the report about a request, and the first of its arguments. */
#define REQUEST_REPORT(request, format)                                           \
    "asked \"%.*s\", " SAY_NODE " " format, line_shown(request), (request)->line, \
        (request)->command.machine

void request_fail(struct octo_world *world, const struct request *request, const char *format, ...)
{
    char what[OCTO_WHY_BYTES / 2];
    va_list values;

    va_start(values, format);
    (void)vsnprintf(what, sizeof what, format, values);
    va_end(values);
    world_break(world, OCTO_PROPERTY_ADMINISTRATION, REQUEST_REPORT(request, "%s"), what);
    world->over = true;
}

void request_suspect(struct octo_world *world, const struct request *request, const char *what)
{
    check_broken(world, CHECK_ADMIN_RESULT, OCTO_PROPERTY_ADMINISTRATION,
                 REQUEST_REPORT(request, "%s"), what);
}

int64_t answer_number(const char *text, const char *key, int64_t missing)
{
    const size_t length = strlen(key);

    for (const char *at = text; (at = strstr(at + 1, key)) != NULL;) {
        if (at[-1] == '"' && at[length] == '"' && at[length + 1] == ':')
            return strtoll(at + length + 2, NULL, 10);
    }
    return missing;
}

static bool stopping(const struct octo_world *world, octo_node_id machine)
{
    return operator_of(world)->processes[machine].stopping_since != OCTO_NEVER;
}

/* Returns true if the machine has a kernel that takes commands. */
static bool serves(const struct octo_world *world, octo_node_id machine)
{
    const struct octo_node *kernel = machine_kernel(world, machine);
    struct octo_node_view view = {.role = OCTO_ROLE_HALTED};

    if (kernel != NULL)
        octo_node_look(kernel, &view);
    return view.role != OCTO_ROLE_HALTED && !stopping(world, machine) &&
           !stray_halting(world, machine);
}

/* Counts a case of `admin-result`, and returns true if the request has failed in the strict phase.
 * Before that, a fault, the load or another command may always be the cause. */
static bool failed_undisturbed(struct octo_world *world, const struct request *request, bool failed)
{
    if (strict_undisturbed(world, request->sent)) {
        case_judged(world, CHECK_ADMIN_RESULT);
        return failed;
    }
    if (replicas_fault_active(world, replicas_settled_from(world, request->sent)))
        case_in_faults(world, CHECK_ADMIN_RESULT_IN_FAULTS, !failed);
    else
        case_not_judged(world, CHECK_ADMIN_RESULT);
    return false;
}

/* Returns true if the answer passes on the result of the kernel. */
static bool relayed(struct octo_world *world, const struct request *request)
{
    const struct answer *answer = &request->answer;

    if (!request->decided)
        request_fail(world, request, "answers \"%s\" without a result from its kernel",
                     answer->ok || answer->code != OCTO_ERR_OK ? octo_err_text(answer->code)
                                                               : "an error");
    else if (answer->code != request->status || answer->ok != (request->status == OCTO_ERR_OK))
        request_fail(world, request, "answers \"%s\", but its kernel says \"%s\"",
                     octo_err_text(answer->code), octo_err_text(request->status));
    else if (answer->leader != request->leader)
        request_fail(world, request, "names node %u as the leader, but its kernel names node %u",
                     answer->leader, request->leader);
    return !world->over;
}

/* ---- Membership changes ---------------------------------------------------------------------- */

bool change_shown(struct octo_world *world, const struct command *command,
                  const struct octo_members *members)
{
    const uint32_t slot = octo_members_find(members, command->id);

    if (command->verb == VERB_ADD)
        return newcomer_find(world, &command->newcomer, members) != 0;
    if (command->verb == VERB_MOVE)
        return slot != 0 &&
               member_is_at(world, &members->items[octo_slot(command->id) - 1], &command->newcomer);
    if (command->verb == VERB_PROMOTE)
        return (slot & members->voters) != 0;
    if (command->verb == VERB_DEMOTE)
        return (slot & members->learners) != 0 ||
               (slot & members->outgoing & ~members->voters) != 0;
    return (slot & (members->voters | members->learners)) == 0;
}

/* After the first change, the log holds the addresses and keys of all members, and no two of them
 * are equal. A member may have moved on before a forwarded command gets its answer. */
static void metadata_judge(struct octo_world *world, const struct request *request,
                           const struct octo_members *members, octo_node_id added)
{
    struct octo_members others = *members;

    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++) {
        const struct octo_member *member = &members->items[i];
        const octo_node_id machine = octo_oracles_node(operator_oracles(world), member->id);
        const bool moved_on = (operator_of(world)->moved >> machine & 1) != 0 &&
                              members->index < operator_members(world)->index;
        if (machine != 0 && !(moved_on ? member_has_key : member_is)(world, member, machine))
            request_fail(world, request,
                         "commits a membership without the key and address of " SAY_NODE, machine);
    }
    if (added == 0)
        return;
    others.items[octo_slot(added) - 1].id = 0;
    struct newcomer newcomer = request->command.newcomer;
    /* A leader that knows a member under another address cannot recognize this one. */
    if ((operator_of(world)->use_aliases >> request->executor & 1) != 0)
        newcomer.address_of = 0;
    const octo_node_id twin = newcomer_conflict(world, &newcomer, &others);
    if (twin != 0)
        request_fail(world, request, "adds node %u with the key or the address of node %u", added,
                     twin);
}

static void change_done_judge(struct octo_world *world, const struct request *request)
{
    const struct command *command = &request->command;
    const struct octo_oracles *oracles = operator_oracles(world);
    struct octo_members members;

    if (request->index > octo_oracles_committed(oracles) ||
        request->index <= request->answer.committed) {
        request_fail(world, request, "reports success for entry " SAY_ENTRY ", which is %s",
                     request->index,
                     request->index <= request->answer.committed ? "older" : "not committed");
        return;
    }
    octo_oracles_membership(oracles, request->index, &members);
    const octo_node_id added =
        command->verb == VERB_ADD ? newcomer_find(world, &command->newcomer, &members) : 0;
    if (members.outgoing != 0 || !change_shown(world, command, &members))
        request_fail(world, request, "reports success, but entry " SAY_ENTRY " lacks the change",
                     request->index);
    else if (added != 0 && request->answer.value != added)
        request_fail(world, request, "reports the ID %" PRIu64 ", but the new member is node %u",
                     request->answer.value, added);
    else if (command->verb == VERB_PROMOTE && octo_oracles_node(oracles, command->id) == 0)
        request_fail(world, request, "promotes a learner that has never run");
    else
        metadata_judge(world, request, &members, added);
    if (command->verb == VERB_REMOVE)
        removal_expect(world, command->id);
}

/* Returns true if the server has a reason to refuse a change that has no executor. */
static bool refusal_founded(struct octo_world *world, const struct request *request)
{
    const struct command *command = &request->command;
    struct octo_node_view view;
    struct octo_members members;

    if (request->status != OCTO_ERR_OK && request->answer.code == request->status &&
        request->answer.leader == request->leader) /* See adds_refuse. */
        return true;
    /* A node that started alone opens its peer port only when it needs it, which may fail. */
    if (command->verb == VERB_ADD && request->answer.code == OCTO_ERR_RANGE &&
        !cluster_peer_port_open(world, command->machine))
        return true;
    if (!serves(world, command->machine))
        return request->answer.code == OCTO_ERR_NOT_READY;
    octo_node_look(machine_kernel(world, command->machine), &view);
    octo_node_members(machine_kernel(world, command->machine), &members);
    if (command->verb == VERB_MOVE && request->answer.code == OCTO_ERR_IDENTITY) {
        members.items[octo_slot(command->id) - 1].id = 0;
        return newcomer_conflict(world, &command->newcomer, &members) != 0;
    }
    if (command->verb != VERB_ADD) /* A leader polls the other voters before it leaves them. */
        return links_polled(world, command) && view.role == OCTO_ROLE_LEADER &&
               (request->answer.code == OCTO_ERR_NO_MAJORITY ||
                request->answer.code == OCTO_ERR_NO_CANDIDATE ||
                request->answer.code == OCTO_ERR_CHANGING);
    if (view.role != OCTO_ROLE_LEADER)
        return false;
    if (request->answer.code == OCTO_ERR_FULL)
        return octo_members_count(octo_members_all(&members)) == OCTO_NODES_MAX ||
               request->may_close;
    /* The leader may know the real address of a member that has another one in the log, and always
     * knows its own. */
    const octo_node_id holder = machine_at(world, command->newcomer.address_of);
    return request->answer.code == OCTO_ERR_IDENTITY &&
           (newcomer_conflict(world, &command->newcomer, &members) != 0 ||
            machine_astray(world, holder) || holder == command->machine);
}

static void change_judge(struct octo_world *world, const struct request *request)
{
    const struct answer *answer = &request->answer;
    const bool unknown = answer->code == OCTO_ERR_TIMED_OUT;

    if (request->command.unsafe && request->appended)
        request_fail(world, request, "begins a change that leaves no running majority");
    else if (request->executor == 0 && !answer->ok && !refusal_founded(world, request))
        request_fail(world, request, "refuses without a reason: %s", octo_err_text(answer->code));
    else if (!answer->ok && !unknown && request->appended)
        request_fail(world, request, "refuses (%s), but has appended the change",
                     octo_err_text(answer->code));
    else if (unknown && !request->decided && !request->deposed)
        request_fail(world, request, "reports an unknown outcome, but has not stopped leading");
    else if (!answer->ok && (request->executor == 0 || (unknown && !request->decided)))
        return;
    else if (relayed(world, request) && answer->ok)
        change_done_judge(world, request);
}

/* ---- Leadership and snapshots ---------------------------------------------------------------- */

static void lead_judge(struct octo_world *world, const struct request *request)
{
    const struct command *command = &request->command;
    const struct answer *answer = &request->answer;
    const struct octo_oracles *oracles = operator_oracles(world);

    if (!answer->ok && !request->decided && !serves(world, command->machine))
        return;
    if (!relayed(world, request) || !answer->ok || command->verb != VERB_TRANSFER)
        return;
    const octo_node_id leader = octo_oracles_node(oracles, answer->leader);
    if (leader == 0 || octo_oracles_led(oracles, leader) <= request->term)
        request_fail(world, request, "reports that node %u has taken over, but it has not",
                     answer->leader);
    else if (command->id != 0 && answer->leader != command->id)
        request_fail(world, request, "reports success, but node %u has taken over", answer->leader);
}

static void snapshot_judge(struct octo_world *world, const struct request *request)
{
    const octo_node_id machine = request->command.machine;
    const struct answer *answer = &request->answer;
    /* A snapshot begins with a read, for which the clients may leave no place. */
    const bool crowded = answer->busy && server_clients_crowd_leader(world);

    if (failed_undisturbed(world, request, !answer->ok && !crowded))
        request_suspect(world, request, "reports an error, although nothing has failed");
    if (!answer->ok)
        return;
    if (answer->value >
        octo_oracles_saved(operator_oracles(world), machine, &replicas_of(world)->images)) {
        request_fail(world, request,
                     ABOUT_SNAPSHOT "reports a snapshot at index " SAY_ENTRY
                                    ", which is not durable",
                     answer->value);
    } else if (answer->value == 0 || (answer->value < answer->committed &&
                                      operator_judges(world, OCTO_PROPERTY_LINEARIZABLE))) {
        /* The procedure's command is the first half of a backup. */
        world_break(
            world, request->command.of_step ? OCTO_PROPERTY_BACKUP : OCTO_PROPERTY_ADMINISTRATION,
            ABOUT_SNAPSHOT SAY_NODE " reports a snapshot at index " SAY_ENTRY ", but " SAY_ENTRY
                                    " entries were committed before the command",
            machine, answer->value, answer->committed);
        world->over = true;
    }
}

/* ---- Any answer ------------------------------------------------------------------------------ */

static void stop_note(struct octo_world *world, octo_node_id machine)
{
    stop_expect(world, machine, world->now);
    cluster_expect_stop(world, machine);
}

/* The operator does not see a server refuse a forwarded command, or give up waiting for the leader.
 * This returns true if the answer may be one of these. */
static bool forwarding_failed(struct octo_world *world, const struct request *request)
{
    const bool unknown = request->answer.code == OCTO_ERR_TIMED_OUT;

    if (!request->command.forward)
        return false;
    if (failed_undisturbed(world, request, unknown && !request->decided && !request->deposed))
        request_suspect(world, request, "gives up on the leader, although nothing has failed");
    return !request->answer.ok && (unknown || request->executor == 0);
}

/* Checks the nesting, the strings and the commas of a JSON object. */
static bool well_formed(const char *text)
{
    bool quoted = false;
    int depth = 0;

    for (const char *at = text; *at != '\0'; at++) {
        if ((uint8_t)*at < ' ' || (depth == 0) != (at == text))
            return false;
        if (quoted && *at == '\\' && at[1] != '\0')
            at++;
        else if (*at == '"')
            quoted = !quoted;
        else if (!quoted && (*at == '{' || *at == '['))
            depth++;
        else if (!quoted && (*at == '}' || *at == ']'))
            depth--;
        if (!quoted && (*at == ',' || *at == ':') && strchr(",}]", at[1]) != NULL)
            return false;
    }
    return text[0] == '{' && depth == 0 && !quoted;
}

void answer_judge(struct octo_world *world, struct request *request, const char *text)
{
    static const char *const results[] = {
        [VERB_MALFORMED] = "error", [VERB_STATUS] = "applied",  [VERB_SNAPSHOT] = "snapshot",
        [VERB_STOP] = "stopping",   [VERB_TRANSFER] = "leader", [VERB_CAMPAIGN] = "leader",
        [VERB_ADD] = "last",        [VERB_PROMOTE] = "last",    [VERB_DEMOTE] = "last",
        [VERB_REMOVE] = "last",     [VERB_MOVE] = "last",       [VERB_UPGRADE] = "machine_version",
        [VERB_CAN_STOP] = "ready",  [VERB_DIAL] = "last"};
    const enum verb verb = request->command.verb;
    struct answer *answer = &request->answer;
    const int64_t value = answer_number(text, results[verb], -1);

    answer->ok = strstr(text, "\"error\":") == NULL;
    answer->code = (enum octo_err)answer_number(text, "code", OCTO_ERR_OK);
    answer->leader = (octo_node_id)answer_number(text, "leader", 0);
    answer->value = (uint64_t)value;
    answer->ready = strstr(text, "\"ready\":true") != NULL;
    answer->busy = strstr(text, octo_fate_text(OCTO_FATE_BUSY)) != NULL;
    request->settled = answer->ok || answer->code != OCTO_ERR_TIMED_OUT;
    if (!well_formed(text))
        request_fail(world, request, "answers with invalid JSON");
    else if (answer->ok ? value < 0 : verb == VERB_STATUS || verb == VERB_STOP)
        request_fail(world, request, "gives the answer to another command: " SAY_DATA("%.60s"),
                     text);
    else if (verb == VERB_STATUS)
        status_judge(world, request, text);
    else if (verb == VERB_SNAPSHOT)
        snapshot_judge(world, request);
    else if (verb == VERB_UPGRADE)
        rollout_judge(world, request);
    else if (verb == VERB_CAN_STOP)
        can_stop_judge(world, request);
    else if (verb == VERB_DIAL)
        dial_judge(world, request);
    else if (verb == VERB_STOP)
        stop_note(world, request->command.machine);
    else if (request->shadowed || forwarding_failed(world, request))
        return;
    else if (verb_changes_members(verb))
        change_judge(world, request);
    else if (verb != VERB_MALFORMED)
        lead_judge(world, request);
}

/* ---- Time ------------------------------------------------------------------------------------ */

static octo_time_ns time_allowed(struct octo_world *world, const struct request *request)
{
    const struct command *command = &request->command;
    const octo_time_ns election_ns = replicas_of(world)->config.election_timeout_ns;
    const uint32_t timeout_ms =
        cluster_settings(world, command->machine)->options.request_timeout_ms;

    if (request->answer_bytes != 0)
        return 0;
    if (command->forward && request->executor != command->machine)
        return timeout_ms * OCTO_MS + FORWARD_TIMEOUTS * election_ns;
    const bool waits =
        command->verb == VERB_TRANSFER || (links_polled(world, command) && request->executor == 0);
    return waits && !request->decided ? TRANSFER_TIMEOUTS * election_ns : 0;
}

/* A request that depends on other nodes, or on its disk, has only an estimate for its time. */
static void request_bound_judge(struct octo_world *world, const struct request *request)
{
    const octo_node_id machine = request->command.machine;
    const octo_time_ns bound = availability_bound(world);
    const octo_time_ns timeout_ns =
        cluster_settings(world, machine)->options.request_timeout_ms * OCTO_MS;

    if (request->command.verb == VERB_SNAPSHOT && world->now < request->disk_full_until &&
        machine_overdue(world, machine, request->sent, SNAPSHOT_TIMEOUTS * timeout_ns + bound)) {
        const octo_time_ns began = deadline_of(world, machine, request->sent, 0).latest;
        check_overdue(
            world, CHECK_ADMIN_TIME, OCTO_PROPERTY_ADMINISTRATION, world->now - began,
            SNAPSHOT_TIMEOUTS * timeout_ns + bound,
            REQUEST_REPORT(request, ABOUT_DISK "neither succeeds nor fails on a full disk"));
        if (world->now + DOUBTS_LOOK_NS >= request->disk_full_until)
            doubts_suspect(world);
    }
    if (world->now <= request->sent + bound || !operator_judges(world, OCTO_PROPERTY_AVAILABILITY))
        return;
    const octo_time_ns since = octo_max_u64(request->sent, availability_since(world, machine));
    if (since != OCTO_NEVER && world->now > since + bound)
        check_overdue(world, CHECK_ADMIN_TIME, OCTO_PROPERTY_ADMINISTRATION, world->now - since,
                      bound,
                      REQUEST_REPORT(request, "has not answered within %" PRIu64
                                              " ms, although a sound majority is there"),
                      (uint64_t)(bound / OCTO_MS));
}

static void request_deadline_judge(struct octo_world *world, const struct request *request)
{
    const octo_node_id machine = request->command.machine;
    /* A node that is the only voter may be waiting for the look-up of its name, to open its port.
     */
    const bool resolves = request->command.verb == VERB_ADD && request->executor == 0 &&
                          request->answer_bytes == 0 && world->swarm.look_up_ppm > 0;

    if (stopping(world, machine))
        return;
    if (request->owed == OCTO_NEVER || resolves)
        request_bound_judge(world, request);
    else if (machine_overdue(world, machine, request->owed, time_allowed(world, request)))
        request_fail(world, request, "has not %s after %" PRIu64 " ms, although it could",
                     request->answer_bytes == 0 ? "answered" : "closed the connection",
                     (uint64_t)((world->now - request->owed) / OCTO_MS));
}

bool deadlines_judge(struct octo_world *world)
{
    bool pending = false;

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        struct request *request = operator_of(world)->processes[machine].requests;
        pending = stop_deadline_judge(world, machine) || request != NULL || pending;
        for (; request != NULL; request = request->next)
            request_deadline_judge(world, request);
    }
    return pending;
}
