/* Checks that reads which nodes answer from their state, without a log entry, are linearizable.
 * Also checks that a leader reports the end of its leadership, or its clients would wait in vain.
 *
 * A read is checked twice: here, at once, by the applied index of the state that answered it, and
 * at the end of the run by its bytes (replay.c). */
#include "oracle/oracle_state.h"

#define READS_USUAL 64u /* the default of octo_config.reads_max */

static uint32_t asked_max(const struct octo_oracles *oracles)
{
    const uint32_t max = oracles->config.reads_max;

    return 1 + (max != 0 ? max : READS_USUAL); /* plus one that is refused */
}

bool oracle_reads_init(struct octo_oracles *oracles, struct oracle_node *node)
{
    node->asked = octo_arena_alloc(oracles->arena, asked_max(oracles) * sizeof *node->asked);
    return node->asked != NULL;
}

static void read_asked(struct octo_oracles *oracles, const struct oracle_step *step)
{
    struct oracle_node *node = step->node;

    if (node->asked_count == asked_max(oracles)) {
        oracle_break(oracles, OCTO_PROPERTY_BOUNDED,
                     ABOUT_READ "more than %u reads wait at " SAY_NODE, node->asked_count - 1,
                     node->id);
        return;
    }
    node->asked[node->asked_count] = (struct oracle_asked){
        .id = step->seen->input->read.id,
        .committed = oracles->committed_before,
        .event = oracles->event,
    };
    node->asked_count++;
}

static void read_answered(struct octo_oracles *oracles, const struct oracle_step *step,
                          const struct octo_effect *effect)
{
    struct oracle_node *node = step->node;
    uint32_t at = 0;

    while (at < node->asked_count && node->asked[at].id != effect->read.id)
        at++;
    if (at == node->asked_count) {
        oracle_break(oracles, OCTO_PROPERTY_LINEARIZABLE,
                     ABOUT_READ SAY_NODE " answers a read that does not wait there", node->id);
        return;
    }
    const struct oracle_asked asked = node->asked[at];
    node->asked_count--;
    memmove(&node->asked[at], &node->asked[at + 1], (node->asked_count - at) * sizeof *node->asked);
    if (effect->read.status != OCTO_ERR_OK)
        return;
    if (effect->read.index != step->view.applied)
        oracle_break(oracles, OCTO_PROPERTY_LINEARIZABLE,
                     ABOUT_READ SAY_NODE " answers a read at index " SAY_ENTRY
                                         ", but has applied " SAY_ENTRY,
                     node->id, effect->read.index, step->view.applied);
    else if (effect->read.index < asked.committed)
        oracle_break(oracles, OCTO_PROPERTY_LINEARIZABLE,
                     ABOUT_READ SAY_NODE " answers a read at index " SAY_ENTRY ", but " SAY_ENTRY
                                         " was committed before it was asked at event " SAY_EVENT,
                     node->id, effect->read.index, asked.committed, asked.event);
}

void oracle_reads(struct octo_oracles *oracles, const struct oracle_step *step)
{
    const struct octo_effects *effects = step->seen->effects;

    if (step->seen->input->kind == OCTO_EVENT_READ)
        read_asked(oracles, step);
    for (uint32_t i = 0; i < effects->count && !oracles->stopped; i++) {
        if (effects->items[i].kind == OCTO_EFFECT_READ)
            read_answered(oracles, step, &effects->items[i]);
    }
}

void oracle_lead_ends(struct octo_oracles *oracles, const struct oracle_step *step,
                      octo_term abandoned)
{
    const struct oracle_node *node = step->node;
    const bool leads = step->view.role == OCTO_ROLE_LEADER && step->view.term == node->term;
    const octo_term ended = node->leading && !leads ? node->term : 0;

    if (abandoned == ended)
        return;
    if (ended != 0)
        oracle_break(oracles, OCTO_PROPERTY_LIVENESS,
                     SAY_NODE " does not lead in term %" PRIu64
                              " any more, and its clients are not told: they wait for nothing",
                     node->id, ended);
    else
        oracle_break(oracles, OCTO_PROPERTY_LIVENESS,
                     SAY_NODE " says that it no longer leads in term %" PRIu64
                              ", which it did not or does",
                     node->id, abandoned);
}

uint32_t oracle_read_answer(const struct octo_oracles *oracles,
                            const struct octo_machine_context *machine,
                            const struct oracle_operation *operation, octo_time_ns time,
                            struct octo_buffer *answer)
{
    struct octo_machine_context context = *machine;
    const uint32_t capacity = answer->capacity;

    context.time = time;
    answer->size = 0;
    answer->capacity = oracles->config.result_bytes_max;
    if (operation->read_capacity != 0 && operation->read_capacity < answer->capacity)
        answer->capacity = operation->read_capacity;
    oracles->config.machine->query(&context, operation->read, operation->read_size, answer);
    const uint32_t given = answer->capacity;
    answer->capacity = capacity;
    return given;
}

bool oracle_read_early(const struct octo_machine_context *machine, octo_time_ns time)
{
    return machine->due != 0 && time >= machine->due && time > machine->time;
}

void oracle_early_broken(struct octo_oracles *oracles, const struct oracle_operation *read)
{
    oracle_break(oracles, OCTO_PROPERTY_LINEARIZABLE,
                 ABOUT_READ "a read sees an expiry that is not committed: client " SAY_CLIENT
                            " was answered at event " SAY_EVENT " from index " SAY_ENTRY,
                 read->client, read->ended_event, read->read_state.index);
}
