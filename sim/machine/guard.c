/* The user's machine under guard: guard.h.
 *
 * A machine's functions have no argument that is ours, so what runs is known by thread. A breach
 * ends the step at once, as a broken assert does: nobody goes on with a machine that is broken. */
#include "sim/faults/doubts.h"
#include "sim/machine/guard_state.h"
#include "sim/machine/previous.h"
#include "sim/octo/replicas.h"
#include "sim/workload/kinds.h"
#include "sim/workload/malformed.h"
#include "sim/world/trace.h"
#include "sim/world/trap.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define EFFECTS_BACK 8u
#define RESTORED     ABOUT_RESTORE SAY_NODE " was restored from a snapshot at event " SAY_EVENT

static _Thread_local struct guard_place place;
static _Thread_local char failure[VERDICT_REPORT_BYTES]; /* "": none */
static _Thread_local bool ended;                         /* the step has broken off */

const struct guard_place *guard_place(void)
{
    return &place;
}

void guard_enter(struct octo_world *world)
{
    place = (struct guard_place){.world = world};
    if (world != NULL && world->guard != NULL) /* A failure may have left a call. */
        guard_code(NULL);
    failure[0] = '\0';
    ended = false;
    trap_call_end();
}

void guard_node(octo_node_id id)
{
    place.node = id;
}

/* ---- What is said ------------------------------------------------------------------------------
 */

/* What the machine is at. */
static struct own_text command_text(void)
{
    return own_say(octo_machine_tests(), place.command, place.size, NULL, 0);
}

[[noreturn]] void guard_fail(const char *format, ...)
{
    va_list list;

    va_start(list, format);
    (void)vsnprintf(failure, sizeof failure, format, list);
    va_end(list);
    octo_assert_failed(failure, "kernel/machine.h", 0);
}

/* Ends the step in place of a call that has killed an earlier process (trap.h). */
[[noreturn]] static void fail_trapped(const char *why)
{
    char node[24] = "";

    if (place.node != 0)
        (void)snprintf(node, sizeof node, "; on " SAY_NODE, place.node);
    if (place.command != NULL)
        guard_fail("the machine %s%s; the command: %s", why, node, command_text().text);
    guard_fail("the machine %s%s", why, node);
}

/* `text` has just been called for the trace. Within another failure's message, a crash in `text`
 * only changes the wording to hexadecimal. */
static void text_judge(void)
{
    if (!ended && place.world != NULL && trap_text_reached(place.world))
        fail_trapped(trap_get()->text.why);
}

bool guard_blames(const char *assertion, char why[VERDICT_REPORT_BYTES])
{
    const char *const about = place.about != NULL ? place.about : "";
    const char *const call = place.call;
    char who[16] = "an oracle";

    ended = true;
    place.call = NULL;
    octo_wrap_suspended = false; /* The assertion may have left `text`. */
    trap_call_end();
    if (failure[0] != '\0') {
        (void)snprintf(why, VERDICT_REPORT_BYTES, "%s%.*s", about, (int)VERDICT_REPORT_BYTES - 8,
                       failure);
        return true;
    }
    if (call == NULL)
        return false;
    if (place.node != 0)
        (void)snprintf(who, sizeof who, SAY_NODE, place.node);
    (void)snprintf(why, VERDICT_REPORT_BYTES,
                   "%san assertion of the machine breaks in %s, for %s: %.240s; the command: %s",
                   about, call, who, assertion, command_text().text);
    return true;
}

/* ---- Calls -------------------------------------------------------------------------------------
 */

static inline void call_begin(const char *name)
{
    if (!trap_call_begin(place.world, name))
        fail_trapped(trap_get()->call.why);
}

void guard_calls_for(const struct octo_machine_context *context, const char *name)
{
    host_reader = context;
    place.call = name;
    call_begin(name);
}

void guard_calls(const char *name)
{
    guard_calls_for(NULL, name);
}

static inline struct guard *enter(const struct octo_machine_context *context, const char *call,
                                  const uint8_t *command, uint32_t size)
{
    octo_assert(place.world != NULL);
    place.command = command;
    place.size = size;
    host_reader = context;
    place.call = call;
    call_begin(call);
    return place.world->guard;
}

static inline void leave(void)
{
    place.call = NULL;
    place.about = NULL;
    place.command = NULL;
    trap_call_end();
}

void guard_returns(void)
{
    leave();
}

void guard_rpc_begin(const char *name)
{
    call_begin(name);
}

void guard_rpc_end(void)
{
    trap_call_end();
}

void guard_result_judge(const char *call, const struct octo_buffer *result)
{
    if (result->size > result->capacity)
        guard_fail("%s writes %u bytes where %u fit (command " SAY_DATA("%s") ")", call,
                   result->size, result->capacity, command_text().text);
}

uint64_t guarded_digest(const struct octo_machine_context *context)
{
    const struct guard *guard = enter(context, "digest", NULL, 0);
    const uint64_t digest = guard->machine->digest(context);

    leave();
    return digest;
}

uint64_t guard_node_digest(struct guard *guard, const struct octo_machine_context *context)
{
    if (!guard->known[place.node] || guard->versions[place.node] != context->version) {
        guard->versions[place.node] = context->version;
        guard->digests[place.node] = guarded_digest(context);
        guard->known[place.node] = true;
    }
    return guard->digests[place.node];
}

static enum octo_err guarded_init(struct octo_machine_context *context)
{
    context->machine = place.world->guard->machine;
    states_begin(place.world, place.world->guard->machine, context);
    struct guard *guard = enter(context, "init", NULL, 0);
    const enum octo_err err = guard->machine->init(context);

    if (err == OCTO_ERR_FULL)
        guard_fail("the machine's memory is too small for init: it has %u bytes in this run, "
                   "and --machine-memory gives it more",
                   context->allocator->size);
    if (err != OCTO_ERR_OK)
        guard_fail("init fails: %s", octo_err_text(err));
    states_returned(&guard->states, context);
    leave();
    guard->known[place.node] = false;
    guard->restored[place.node] = 0;
    due_reset(&guard->due, place.node);
    guard->in[place.node] = (struct stream){.hash = HASH_BASIS};
    return err;
}

/* The entry that is being applied: the kernel has just said so. */
static octo_index entry_index(void)
{
    const struct octo_effects *effects = replicas_of(place.world)->stepping;

    for (uint32_t i = 1; i <= effects->count && i <= EFFECTS_BACK; i++) {
        const struct octo_effect *effect = &effects->items[effects->count - i];
        if (effect->kind == OCTO_EFFECT_TRACE && effect->trace.kind == OCTO_TRACE_APPLY)
            return effect->trace.words[0];
    }
    return 0;
}

/* With the command that the machine is at: all replicas have it. */
static struct own_text outcome_text(const struct outcome *outcome)
{
    return own_say(octo_machine_tests(), place.command, place.size,
                   outcome->size <= RESULT_BYTES ? outcome->result : NULL, outcome->size);
}

static void applied_text(struct guard *guard, const struct outcome *outcome)
{
    const octo_index index = outcome->entry / 2;

    if (!text_watched(place.world))
        return;
    guard->applied[index % APPLIED].index = index;
    (void)snprintf(guard->applied[index % APPLIED].text, sizeof guard->applied[0].text,
                   " state=%016" PRIx64 " | %s", outcome->after, outcome_text(outcome).text);
    text_judge();
}

/* Both releases have applied the entry, so the older one's version was in force. */
static void releases_judge(struct guard *guard, const struct outcome *a, const struct outcome *b)
{
    const struct outcome *older = a->code < b->code ? a : b;
    const struct outcome *newer = a->code < b->code ? b : a;

    if (a->before == b->before && a->after == b->after && a->result_hash == b->result_hash)
        return;
    guard->diverged = true;
    guard_fail("version %u must behave as version %u until it is in force, but %s; version %u: %s; "
               "version %u: %s; entry %" PRIu64 " on " SAY_NODE,
               newer->code, older->code,
               a->before != b->before             ? "has another digest before a command"
               : a->result_hash != b->result_hash ? "gives another result"
                                                  : "has another digest after a command",
               older->code, outcome_text(older).text, newer->code, outcome_text(newer).text,
               a->entry / 2, b->node);
}

/* Two replicas with one digest have made different things of a command. */
[[noreturn]] static void outcomes_blame(const struct outcome *first, const struct outcome *second)
{
    const struct outcome *const restored = first->restored > second->restored ? first : second;
    char both[2 * OCTO_WHY_BYTES];

    (void)snprintf(both, sizeof both,
                   "entry %" PRIu64 " gave " SAY_NODE ": %s, and the state %016" PRIx64
                   " (event " SAY_EVENT "); and " SAY_NODE ": %s, and the state %016" PRIx64,
                   second->entry / 2, first->node, outcome_text(first).text, first->after,
                   first->event, second->node, outcome_text(second).text, second->after);
    if (restored->restored == 0)
        guard_fail("the machine is not deterministic" SAY_NOTE(": from one state, %s"), both);
    guard_fail(RESTORED ", and now differs from a replica with the same digest" SAY_NOTE(
                   " (is a field missing from both snapshot and digest?); %s"),
               restored->node, restored->restored, both);
}

/* Replicas in one state make one state and one result of a command. */
static void outcome_judge(struct guard *guard, const struct outcome *outcome)
{
    struct outcome *first = &guard->outcomes[outcome->entry % OUTCOMES];

    guard->hash = octo_mix(guard->hash ^ outcome->entry ^ octo_mix(outcome->after ^ place.node) ^
                           outcome->result_hash);
    /* Otherwise the oracles report replicas that have diverged, as the kernel's fault. */
    if (guard->due.lost.noted && place.command != NULL && outcome->entry > 1 &&
        first->entry == outcome->entry && first->before != outcome->before) {
        guard->diverged = true;
        guard_fail("the state of " SAY_NODE " before entry %" PRIu64
                   " differs from that of " SAY_NODE " at event " SAY_EVENT,
                   outcome->node, outcome->entry / 2, first->node, first->event);
    }
    if (first->entry == outcome->entry && first->code != outcome->code && outcome->entry > 1)
        releases_judge(guard, first, outcome);
    if (first->entry != outcome->entry || first->before != outcome->before) {
        if (first->entry < outcome->entry)
            *first = *outcome;
        return;
    }
    if (first->result_hash == outcome->result_hash && first->after == outcome->after)
        return;
    guard->diverged = true;
    outcomes_blame(first, outcome);
}

static void applied_judge(struct guard *guard, struct outcome *outcome,
                          const struct octo_machine_context *context,
                          const struct octo_buffer *result)
{
    char why[OCTO_WHY_BYTES];
    struct octo_applied applied = {.context = context,
                                   .command = place.command,
                                   .command_size = place.size,
                                   .result = result->bytes,
                                   .result_size = result->size};

    outcome->size = result->size;
    memcpy(outcome->result, result->bytes, octo_min_u64(result->size, RESULT_BYTES));
    applied_text(guard, outcome);
    outcome_judge(guard, outcome);
    if (context->due == 0 || context->due > context->time)
        due_reset(&guard->due, place.node);
    else if (place.command == NULL &&
             !due_overdue(&guard->due, place.node, context,
                          outcome->before != (outcome->after ^ octo_mix(context->time)), why))
        guard_fail("%s", why);
    guard->diverged = !own_judge(&guard->own, outcome->entry, &applied, why);
    if (guard->diverged)
        guard_fail("%.440s; entry %" PRIu64 " on " SAY_NODE, why, outcome->entry / 2, place.node);
}

/* Without `reads`, any command that leaves the state as it is may be a read. */
static void kind_count(const struct guard *guard, bool changed, const struct octo_buffer *result)
{
    if (place.command == NULL || !kinds_wanted())
        return;
    const bool reads =
        guard->machine->reads != NULL && guard->machine->reads(place.command, place.size);
    if (changed && !reads)
        kinds_succeeded(place.command, place.size);
    else if (guard->machine->reads == NULL || reads)
        kinds_answered(place.command, place.size, result);
}

static void guarded_apply(struct octo_machine_context *context, const uint8_t *command,
                          uint32_t size, struct octo_buffer *result)
{
    const struct octo_world *world = place.world;
    struct guard *guard = world->guard;
    const uint64_t before = place.node != 0 ? guard_node_digest(guard, context) : 0;

    (void)enter(context, "apply", command, size);
    place.about = ABOUT_APPLY;
    if (place.node != 0)
        own_before(&guard->own, context);
    states_call(&guard->states, context);
    guard->machine->apply(context, command, size, result);
    states_returned(&guard->states, context);
    if (context->failure != OCTO_ERR_OK)
        guard_fail("apply reports a local failure (%s), although nothing has failed in this run; a "
                   "command that is refused needs a result (command " SAY_DATA("%s") ")",
                   octo_err_text(context->failure), command_text().text);
    guard_result_judge("apply", result);
    if (place.node != 0) {
        guard->known[place.node] = false;
        const uint64_t after = guard_node_digest(guard, context);
        (void)enter(context, "apply", command, size);
        place.about = ABOUT_APPLY;
        if (after != before)
            malformed_took_effect(place.world, command, size);
        kind_count(guard, after != before, result);
        struct outcome outcome = {
            .entry = 2 * entry_index() + (command != NULL),
            .before = before ^ octo_mix(context->time),
            .after = after,
            /* What falls due has no result. */
            .result_hash = command == NULL ? 0 : octo_hash(result->bytes, result->size, 0),
            .event = world->events,
            .restored = guard->restored[place.node],
            .node = place.node,
            .code = guard->machine->version,
        };
        applied_judge(guard, &outcome, context, result);
    } else if (guard->inheriting) {
        guard_inherit(guard, context, result);
    }
    leave();
}

static void guarded_query(const struct octo_machine_context *context, const uint8_t *command,
                          uint32_t size, struct octo_buffer *result)
{
    const struct guard *guard = enter(context, "query", command, size);

    place.about = ABOUT_QUERY;
    guard->machine->query(context, command, size, result);
    guard_result_judge("query", result);
    kinds_answered(command, size, result);
    leave();
}

void guard_answered(struct octo_world *world, octo_node_id id, const struct octo_read_state *state,
                    const struct octo_buffer *command, const struct octo_buffer *answer)
{
    char why[OCTO_WHY_BYTES];

    if (world->guard == NULL)
        return;
    (void)enter(NULL, "query", command->bytes, command->size);
    place.about = ABOUT_ANSWER;
    world->guard->diverged = !models_read(
        &world->guard->own.models, state,
        octo_node_machine_version(replicas_of(world)->nodes[id].node), command, answer, why);
    if (world->guard->diverged)
        guard_fail("%.440s; a read on " SAY_NODE ", of entries up to %" PRIu64, why, id,
                   state->index);
    leave();
}

/* ---- The others --------------------------------------------------------------------------------
 */

static void guarded_sample(const struct octo_workload *workload, uint64_t random, uint64_t choice,
                           struct octo_buffer *command)
{
    const struct guard *guard = enter(NULL, "sample", NULL, 0);

    guard->machine->sample(workload, random, choice, command);
    guard_result_judge("sample", command);
    leave();
}

static bool guarded_reads(const uint8_t *command, uint32_t size)
{
    const struct guard *guard = enter(NULL, "reads", command, size);
    const bool reads = guard->machine->reads(command, size);

    leave();
    return reads;
}

/* ---- The whole ---------------------------------------------------------------------------------
 */

bool guard_create(struct octo_world *world)
{
    const struct octo_machine *machine = world->machine;

    if (world->program_machine == &octo_machine_kv && octo_machine_tests() == NULL)
        return true;
    struct guard *guard = octo_arena_alloc(&world->arena, sizeof *guard);
    if (guard == NULL || !host_calls_replace())
        return false;
    memset(guard, 0, sizeof *guard);
    guard->machine = machine;
    guard->guarded = (struct octo_machine){
        .name = machine->name,
        .version = machine->version,
        /* Bare kernels never raise the version, so they begin with the newest. */
        .version_oldest = replicas_of(world)->config.versions ? machine->version_oldest : 0,
        .init = guarded_init,
        .apply = guarded_apply,
        .query = machine->query != NULL ? guarded_query : NULL,
        .snapshot = machine->snapshot != NULL ? guarded_snapshot : NULL,
        .restore = machine->restore != NULL ? guarded_restore : NULL,
        .compact = machine->compact != NULL ? guarded_compact : NULL,
        .digest = guarded_digest,
        .sample = guarded_sample,
        .reads = machine->reads != NULL ? guarded_reads : NULL,
        .usage = machine->usage,
        .destroy = states_destroy,
        .freeze = octo_machine_freezes(machine) ? guarded_freeze : NULL,
        .thaw = guarded_thaw,
    };
    world->guard = guard;
    return states_create(world, &guard->states) && own_create(world, machine, &guard->own);
}

struct states *guard_states(const struct octo_world *world)
{
    return &world->guard->states;
}

struct own *guard_own(const struct octo_world *world)
{
    return &world->guard->own;
}

struct guard_use guard_use(const struct octo_world *world)
{
    const struct guard *const guard = world->guard;
    struct guard_use use = {guard->own.invariant_broke, guard->has_restored,
                            guard->own.tests != NULL && guard->own.tests->previous != NULL &&
                                replicas_of(world)->rollout.on,
                            false};

    for (uint32_t i = 0; i < world->options.operations; i++)
        use.has_malformed |= malformed_change(world, i) != 0;
    return use;
}

void guard_code(const struct octo_machine *machine)
{
    struct guard *guard = place.world->guard;

    guard->machine = machine != NULL ? machine : place.world->machine;
    guard->own.foreign = machine != NULL;
}

const struct octo_machine_tests *guard_tests(const struct octo_world *world)
{
    return world->guard != NULL ? world->guard->own.tests : NULL;
}

void guard_ask(struct octo_world *world, const struct octo_client *client, uint64_t random,
               struct octo_buffer *command)
{
    (void)enter(NULL, "ask", NULL, 0);
    guard_tests(world)->ask(client, random, command);
    guard_result_judge("ask", command);
    leave();
}

/* A field that is missing from both snapshot and digest shows only in later results. */
static void restore_explain(const struct guard *guard, struct octo_verdict *verdict)
{
    const struct verdict_subject subject = verdict_finding(verdict).subject;
    char before[OCTO_WHY_BYTES];

    if ((!guard->diverged && (DIVERGENCE >> verdict->property & 1) == 0) ||
        verdict_is_about(&subject, ABOUT_RESTORE))
        return;
    for (uint32_t i = 0; i < VERDICT_LIST_MAX && subject.nodes[i] != 0; i++) {
        if (guard->restored[subject.nodes[i]] == 0)
            continue;
        (void)snprintf(before, sizeof before, SAY_NOTE(RESTORED ", and "), subject.nodes[i],
                       guard->restored[subject.nodes[i]]);
        verdict_extend(verdict, verdict->property, before, "");
        return;
    }
}

static void machine_explain(const struct octo_world *world, struct octo_verdict *verdict)
{
    due_explain(&world->guard->due, world->guard->diverged, verdict);
    previous_explain(world, verdict);
    restore_explain(world->guard, verdict);
    host_reads_explain(&world->guard->host, verdict);
    if (world->over)
        growth_judge(&world->guard->growth, world->events, verdict);
}

void guard_verdict(const struct octo_world *world, struct octo_verdict *verdict)
{
    *verdict = *world->engine->checks->verdict(world);
    if (world->guard != NULL)
        machine_explain(world, verdict);
    doubts_verdict(world, verdict);
}

void guard_probes(const struct octo_world *world, uint64_t probes[OCTO_OWN_MARKS_MAX])
{
    if (world->guard != NULL)
        memcpy(probes, world->guard->own.probes, sizeof world->guard->own.probes);
}

const struct octo_machine *guard_machine(const struct octo_world *world)
{
    return world->guard != NULL ? &world->guard->guarded : world->machine;
}

uint64_t guard_hash(const struct octo_world *world)
{
    return world->guard != NULL ? world->guard->hash : 0;
}

const char *guard_applied(const struct octo_world *world, octo_index index)
{
    const struct guard *guard = world->guard;

    if (guard == NULL || guard->applied[index % APPLIED].index != index)
        return "";
    return guard->applied[index % APPLIED].text;
}

void guard_says(const struct octo_world *world, const struct octo_buffer *command,
                const struct octo_buffer *result, char text[GUARD_TEXT_BYTES])
{
    text[0] = '\0';
    if (world->guard != NULL || world->machine != world->program_machine)
        (void)snprintf(text, GUARD_TEXT_BYTES, " | %s",
                       own_say(octo_machine_tests(), command->bytes, command->size,
                               result != NULL ? result->bytes : NULL,
                               result != NULL ? result->size : 0)
                           .text);
    text_judge();
}
