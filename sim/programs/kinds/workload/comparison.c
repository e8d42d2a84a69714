#include "sim/programs/kinds/workload/comparison.h"
#include "sim/programs/faults/faults.h"

#include <inttypes.h>

#define TRACED_BYTES 160

/* Returns the nodes of `nodes` that have the role of its first one. */
static uint32_t first_role(const struct octo_world *world, uint32_t nodes)
{
    return nodes & roles_peers(world, nodes_nth(nodes, 0));
}

/* Returns the nodes of the roles that have replicas. */
static uint32_t nodes_compared(const struct octo_world *world)
{
    uint32_t nodes = programs_serving(&world->options) & roles_in_service(world), compared = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        nodes &= ~((uint32_t)service_of(world, id)->job << id);
    for (uint32_t role; nodes != 0; nodes &= ~role) {
        role = first_role(world, nodes);
        compared |= host_count(role) > 1 ? role : 0;
    }
    return compared;
}

/* The excuses of the final reads hold only for a node that does not serve. */
static uint32_t nodes_excused(const struct octo_world *world, uint32_t read)
{
    uint32_t may_rest = run_of(world)->programs->min_serving != 0 ? ~0u : census_damaged(world);

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        may_rest |= (uint32_t)node_of(world, id)->joins << id;
    return census_in_doubt(world) | (may_rest & ~read);
}

static uint32_t excused_now(const struct comparison *comparison)
{
    return comparison->excused | (comparison->failing & ~comparison->changed);
}

uint32_t comparison_sample(const struct octo_world *world)
{
    return (nodes_compared(world) & census_failing(world)) != 0 ? nodes_compared(world) : 0;
}

void comparison_begin(struct octo_world *world, struct comparison *comparison, uint32_t read,
                      bool has_data)
{
    comparison->open = nodes_compared(world);
    comparison->excused = nodes_excused(world, read);
    comparison->failing = census_failing(world) & ~comparison->excused;
    comparison->answered = 0;
    comparison->has_data = has_data;
    if (comparison->open == 0)
        verdict_withhold(world, "the replicas cannot be compared: 'local' needs a role with two "
                                "nodes in service; add nodes, or leave it out of 'functions'");
}

void comparison_hear(struct comparison *comparison, octo_node_id id, octo_node_id source)
{
    comparison->nodes[id].source = source;
}

void comparison_take(struct octo_world *world, struct comparison *comparison, octo_node_id id,
                     const struct answer *answer)
{
    struct compared_node *const node = &comparison->nodes[id];
    char text[LOCAL_TEXT_BYTES];

    memcpy(node->error, answer->error, sizeof node->error);
    if (answer->type != ANSWER_OK) {
        output_trace(world, id, "local", "gives no state: %s", answer->error);
        return;
    }
    local_state_free(&node->answer);
    node->answer = local_state_read(answer->state);
    if ((comparison->sampled >> id & 1) == 0)
        node->first = local_state_read(answer->state);
    comparison->sampled |= 1u << id;
    comparison->changed |= (uint32_t)!local_states_equal(&node->first, &node->answer) << id;
    comparison->answered |= 1u << id;
    (void)local_state_text(&node->answer, text);
    verdict_text_clean(text);
    output_trace(world, id, "local", "answers %.*s", TRACED_BYTES, text);
}

/* ---- Rounds ---------------------------------------------------------------------------------- */

/* Returns the largest set of `nodes` with equal answers, in this round or in the disputed one. */
static uint32_t largest_group(const struct comparison *comparison, uint32_t nodes, bool disputed)
{
    uint32_t largest = 0;

    for (uint32_t group; nodes != 0; nodes &= ~group) {
        const struct compared_node *const first = &comparison->nodes[nodes_nth(nodes, 0)];
        group = 1u << nodes_nth(nodes, 0);
        for (uint32_t rest = nodes & ~group; rest != 0; rest &= rest - 1) {
            const struct compared_node *const node = &comparison->nodes[nodes_nth(rest, 0)];
            if (disputed ? local_states_equal(&first->disputed, &node->disputed)
                         : local_states_equal(&first->answer, &node->answer))
                group |= 1u << nodes_nth(rest, 0);
        }
        largest = host_count(group) > host_count(largest) ? group : largest;
    }
    return largest;
}

static void dispute_keep(const struct octo_world *world, struct comparison *comparison,
                         uint32_t role, uint32_t nodes)
{
    comparison->disputed = (comparison->disputed & ~role) | nodes;
    comparison->agreed &= ~role;
    for (; nodes != 0; nodes &= nodes - 1) {
        struct compared_node *const node = &comparison->nodes[nodes_nth(nodes, 0)];
        local_state_free(&node->disputed);
        node->disputed = node->answer;
        node->disputed_at = world->now;
        node->answer = (struct local_state){.name = NULL};
    }
}

/* Any replicas agree if the client does not know `local`, or follows a redirect to their leader. */
static void agreement_doubt(struct octo_world *world, const struct comparison *comparison,
                            uint32_t equal)
{
    const struct local_state *const state = &comparison->nodes[nodes_nth(equal, 0)].answer;
    const octo_node_id source = comparison->nodes[nodes_nth(equal, 0)].source;
    bool one_source = source != 0;
    char names[NODE_NAMES_BYTES], name[OBSERVATION_NAME_BYTES], text[LOCAL_TEXT_BYTES];

    for (uint32_t rest = equal; rest != 0; rest &= rest - 1)
        one_source &= comparison->nodes[nodes_nth(rest, 0)].source == source;
    if (comparison->has_data && local_state_is_empty(state))
        verdict_withhold(world,
                         "the replicas cannot be compared: %s answer 'local' with the value %.80s, "
                         "although they have data; it has to be a node's elements, a digest or a "
                         "revision",
                         nodes_name(world, equal, names), local_state_text(state, text));
    if (!one_source)
        return;
    (void)snprintf(name, sizeof name, "an answer to 'local' that is not from %.24s",
                   linux_name(run_of(world)->model, source));
    observations_add(&run_of(world)->reached, OBSERVED_MISSING_EVIDENCE, name, 1);
}

/* Returns whether the role needs no further round. An excused node counts if it agrees. */
static bool round_closes(struct octo_world *world, struct comparison *comparison, uint32_t role,
                         bool is_last)
{
    const uint32_t answered = comparison->answered & role;
    const uint32_t bound = answered & ~excused_now(comparison);
    uint32_t equal = largest_group(comparison, bound != 0 ? bound : answered, false);
    /* A failing node that differs may only be late with the new write. */
    const uint32_t awaited = is_last ? 0 : answered & comparison->failing;

    if ((bound & ~equal) != 0) {
        const bool go_on = (comparison->failing & role) != 0 && (bound & ~comparison->changed) == 0;
        dispute_keep(world, comparison, role, bound);
        return awaited == 0 && census_excuses_stall(world, !go_on);
    }
    for (uint32_t rest = answered & ~equal; rest != 0; rest &= rest - 1) {
        if (local_states_equal(&comparison->nodes[nodes_nth(equal, 0)].answer,
                               &comparison->nodes[nodes_nth(rest, 0)].answer))
            equal |= 1u << nodes_nth(rest, 0);
    }
    if (host_count(equal) < 2)
        return (awaited & ~equal) == 0 && census_excuses_stall(world, true);
    comparison->agreed = (comparison->agreed & ~role) | equal;
    if ((comparison->disputed & role & ~equal) == 0)
        comparison->disputed &= ~role;
    if ((((role & ~excused_now(comparison)) | awaited) & ~equal) != 0)
        return false;
    agreement_doubt(world, comparison, equal);
    check_judged(world, PROGRAMS_CHECKED_CONVERGENCE, 1);
    if (equal != role)
        observations_add(&run_of(world)->reached, OBSERVED_EXCUSE,
                         "damaged or absent replicas that were not compared",
                         host_count(role & ~equal));
    return true;
}

void comparison_round_end(struct octo_world *world, struct comparison *comparison, bool is_last)
{
    for (uint32_t rest = comparison->open, role; rest != 0; rest &= ~role) {
        role = first_role(world, rest);
        if (round_closes(world, comparison, role, is_last))
            comparison->open &= ~role;
    }
    comparison->answered = 0;
}

/* ---- The verdict ----------------------------------------------------------------------------- */

static struct local_group group_of(const struct octo_world *world,
                                   const struct comparison *comparison, uint32_t nodes,
                                   char names[NODE_NAMES_BYTES])
{
    return (struct local_group){&comparison->nodes[nodes_nth(nodes, 0)].disputed,
                                nodes_name(world, nodes, names), host_count(nodes) > 1};
}

/* Each other answer is compared with the most common one. */
static void difference_report(struct octo_world *world, const struct comparison *comparison,
                              uint32_t nodes, octo_time_ns since)
{
    const uint32_t most = largest_group(comparison, nodes, true);
    char names[2][NODE_NAMES_BYTES], text[LOCAL_TEXT_BYTES], first[LOCAL_TEXT_BYTES] = "";
    const struct local_group usual = group_of(world, comparison, most, names[0]);

    evidence_set(world, "  replicas  their last answers to 'local', with sorted lists\n");
    for (uint32_t group; nodes != 0; nodes &= ~group) {
        group = largest_group(comparison, nodes, true);
        const struct local_group odd = group_of(world, comparison, group, names[1]);
        evidence_add(world, "    %s: %s\n", odd.names, local_state_text(odd.state, text));
        if (group == most)
            continue;
        (void)local_difference(odd, usual, text);
        verdict_text_clean(text);
        evidence_add(world, "      %s\n", text);
        output_trace(world, nodes_nth(group, 0), "differs", "%s", text);
        if ((group & comparison->failing) != 0)
            evidence_add(world,
                         "      a disk error is no excuse, because %s went on to apply writes\n",
                         odd.names);
        if (first[0] == '\0')
            memcpy(first, text, sizeof first);
    }
    check_judged(world, PROGRAMS_CHECKED_CONVERGENCE, 1);
    world_break(world, OCTO_PROPERTY_CONVERGENCE,
                "the replicas differ; %s; they have had %" PRIu64 " ms to agree%s", first,
                (comparison->nodes[nodes_nth(most, 0)].disputed_at - since) / (uint64_t)OCTO_MS,
                run_of(world)->judgement->restarted_at != 0 ? " since the last restart" : "");
}

static void silence_report(struct octo_world *world, const struct comparison *comparison,
                           uint32_t role)
{
    char names[NODE_NAMES_BYTES], last[OCTO_WHY_BYTES] = "";

    for (uint32_t rest = role; rest != 0 && last[0] == '\0'; rest &= rest - 1) {
        const char *const error = comparison->nodes[nodes_nth(rest, 0)].error;
        if (error[0] != '\0')
            (void)snprintf(last, sizeof last, "; the last error, for %s: %s",
                           linux_name(run_of(world)->model, nodes_nth(rest, 0)), error);
    }
    verdict_withhold(world,
                     "the replicas cannot be compared: fewer than two of %s%s answer 'local' with "
                     "'ok'%s",
                     nodes_name(world, role, names),
                     (role & excused_now(comparison)) != 0 ? " are sound and" : "", last);
}

/* A node that differs and then falls silent is judged like its last answer to the final reads. */
static void role_judge(struct octo_world *world, const struct comparison *comparison, uint32_t role,
                       octo_time_ns since)
{
    struct observations *const reached = &run_of(world)->reached;
    const uint32_t disputed = comparison->disputed & role;
    char name[OBSERVATION_NAME_BYTES];

    if (disputed != 0 &&
        comparison->nodes[nodes_nth(disputed, 0)].disputed_at >= since + recovery_time(world) / 2) {
        if (operations_judge(world))
            difference_report(world, comparison, disputed, since);
        return;
    }
    if ((comparison->agreed & role) == 0) {
        silence_report(world, comparison, role);
        return;
    }
    check_judged(world, PROGRAMS_CHECKED_CONVERGENCE, 1);
    if (disputed != 0)
        observations_add(reached, OBSERVED_EXCUSE, "replicas that differed early, and then stopped",
                         1);
    for (uint32_t rest = role & ~comparison->agreed & ~excused_now(comparison); rest != 0;
         rest &= rest - 1) {
        (void)snprintf(name, sizeof name, "an answer of %.32s to 'local'",
                       linux_name(run_of(world)->model, nodes_nth(rest, 0)));
        observations_add(reached, OBSERVED_MISSING_EVIDENCE, name, 1);
    }
}

void comparison_judge(struct octo_world *world, struct comparison *comparison, octo_time_ns since)
{
    for (uint32_t role; comparison->open != 0 && !world->over; comparison->open &= ~role) {
        role = first_role(world, comparison->open);
        role_judge(world, comparison, role, since);
    }
}

void comparison_free(struct comparison *comparison)
{
    for (octo_node_id id = 1; id <= OCTO_SIM_NODES_MAX; id++) {
        local_state_free(&comparison->nodes[id].first);
        local_state_free(&comparison->nodes[id].answer);
        local_state_free(&comparison->nodes[id].disputed);
    }
    *comparison = (struct comparison){.open = 0};
}
