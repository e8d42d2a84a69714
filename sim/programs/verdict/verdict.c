/* This keeps the first verdict of a run, and what explains it. */
#include "sim/programs/verdict/verdict.h"
#include "common/text/text.h"
#include "sim/base/host_limits.h"
#include "sim/workload/clients.h"
#include "sim/scenario/masks.h"

#include <inttypes.h>
#include <stdarg.h>

/* Plans and JSON quote the reason, and it may hold the text of a program. */
static void reason_copy(char to[OCTO_WHY_BYTES], const char *why)
{
    (void)snprintf(to, OCTO_WHY_BYTES, "%s", why);
    verdict_text_clean(to);
    for (; *to != '\0'; to++) {
        if (*to == '"' || *to == '\\' || (unsigned char)*to < ' ')
            *to = *to == '"' ? '\'' : ' ';
    }
}

/* Returns the node whose uncaught exception best explains a stall, or 0. The names decide a tie,
 * because the numbers of nodes and the order of events change while a run is minimized. */
static octo_node_id thrower_find(const struct octo_world *world)
{
    const struct uncaught_exception *best = NULL;
    octo_node_id thrower = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct uncaught_exception *const own =
            uncaught_best(&run_of(world)->computers[id].uncaught);
        if (own != NULL && (best == NULL || own->rank > best->rank ||
                            (own->rank == best->rank && strcmp(own->name, best->name) < 0))) {
            best = own;
            thrower = id;
        }
    }
    return thrower;
}

static void stall_describe(const struct octo_world *world, struct octo_verdict *verdict)
{
    const octo_node_id id = thrower_find(world);
    char name[SERVICE_HOST_BYTES], clause[OCTO_WHY_BYTES], clean[OCTO_WHY_BYTES];

    if (id == 0)
        return;
    const struct uncaught_exception *const exception =
        uncaught_best(&run_of(world)->computers[id].uncaught);
    (void)snprintf(clause, sizeof clause, "; %s has an uncaught exception at %" PRIu64 " ms: %s",
                   computer_name(run_of(world), id, name), exception->at / (uint64_t)OCTO_MS,
                   exception->text);
    reason_copy(clean, clause);
    verdict_extend(verdict, verdict->property, "", clean);
    verdict_describe(verdict, exception->name);
}

/* After a limit of the simulator has been reached, nothing that follows counts. */
void run_violated(struct octo_world *world, enum octo_property property, const char *why)
{
    struct octo_verdict *const first = &run_of(world)->judgement->verdict;

    /* No code of a user runs in this process, so that assertion was the simulator's own. */
    if (property == OCTO_PROPERTY_ASSERT) {
        (void)operations_refuse(world, "%s: %s",
                                panic_lacked_memory() ? "the simulator lacks memory"
                                                      : PANIC_INTERNAL_ERROR ": an assertion fails",
                                panic_lacked_memory() ? sim_limit_of_memory() : why);
        return;
    }
    if (run_of(world)->model != NULL && run_of(world)->judgement->stall[0] == '\0')
        linux_loops_judge(run_of(world)->model, property == OCTO_PROPERTY_LIVENESS);
    world->over = true;
    if (first->property != OCTO_PROPERTY_NONE || first->undecided)
        return;
    first->event = world->events;
    char report[VERDICT_REPORT_BYTES];
    (void)snprintf(report, sizeof report, "%s", why);
    text_mask(run_of(world)->programs, report, sizeof report);
    verdict_set(first, property, report, true);
    if (property == OCTO_PROPERTY_LIVENESS || property == OCTO_PROPERTY_AVAILABILITY)
        stall_describe(world, first);
}

void run_undecided(struct octo_world *world, const char *why)
{
    struct octo_verdict *const first = &run_of(world)->judgement->verdict;

    if (run_of(world)->judgement->stall[0] != '\0') /* That came before the limit. */
        run_violated(world, OCTO_PROPERTY_LIVENESS, run_of(world)->judgement->stall);
    if (first->property == OCTO_PROPERTY_NONE && !first->undecided)
        (void)unstopped_judge(world);
    world->over = true;
    if (first->property != OCTO_PROPERTY_NONE || first->undecided)
        return;
    first->undecided = true;
    reason_copy(first->undecided_why, why);
    text_mask_secrets(run_of(world)->programs, first->undecided_why, sizeof first->undecided_why);
}

void run_give_up(struct octo_world *world, uint32_t computer, const char *why)
{
    char line[OCTO_WHY_BYTES], reason[2 * OCTO_WHY_BYTES];

    /* A stall has been judged already, and has its own stacks. */
    if (run_of(world)->judgement->stall[0] == '\0') {
        if (operations_judge(world))
            KIND_CALL(given_up, world);
        if (!world->over)
            stacks_look(world, computer);
    }
    (void)snprintf(reason, sizeof reason, "%s%s", why, last_line_clause(world, computer, line));
    run_undecided(world, reason);
}

void verdict_adopt(struct octo_world *world, const struct octo_verdict *verdict)
{
    run_of(world)->judgement->verdict = *verdict;
    run_of(world)->judgement->verdict.event = 0;
    world->over = true;
}

/* Without a client, a check that passes counts as an operation. */
void check_passed(struct octo_world *world, enum programs_check check)
{
    check_judged(world, check, 1);
    world->clients->begun += !kind_of_run(world)->has_clients;
    world->clients->acked += !kind_of_run(world)->has_clients;
}

void demand_note(struct octo_world *world, enum demand demand)
{
    run_of(world)->judgement->demands |= 1u << demand;
}

void unstopped_note(struct octo_world *world, octo_node_id id)
{
    struct judgement *const judgement = run_of(world)->judgement;

    if (judgement->unstopped != 0)
        return;
    judgement->unstopped = id;
    judgement->unstopped_at = world->now;
    stacks_keep(world, id);
}

bool unstopped_judge(struct octo_world *world)
{
    const struct judgement *const judgement = run_of(world)->judgement;
    const octo_node_id id = judgement->unstopped;
    char name[SERVICE_HOST_BYTES], why[OCTO_WHY_BYTES];

    if (id == 0)
        return true;
    (void)snprintf(
        why, sizeof why, "a node does not stop after %s; %s had to be killed at %" PRIu64 " ms",
        service_of(world, id)->stated ? "its signal" : "SIGTERM",
        computer_name(run_of(world), id, name), judgement->unstopped_at / (uint64_t)OCTO_MS);
    stacks_recall(world, id);
    demand_note(world, DEMAND_STOP);
    check_judged(world, PROGRAMS_CHECKED_PROGRESS, 1);
    run_violated(world, OCTO_PROPERTY_LIVENESS, why);
    return false;
}

void evidence_set(struct octo_world *world, const char *format, ...)
{
    va_list list;

    va_start(list, format);
    (void)vsnprintf(run_of(world)->judgement->evidence, PROGRAMS_EVIDENCE_BYTES, format, list);
    va_end(list);
}

void evidence_add(struct octo_world *world, const char *format, ...)
{
    char *const evidence = run_of(world)->judgement->evidence;
    const size_t used = strlen(evidence);
    va_list list;

    va_start(list, format);
    octo_text_add_list(&(struct octo_text){evidence, PROGRAMS_EVIDENCE_BYTES, used}, format, list);
    va_end(list);
    verdict_text_clean(evidence + used);
}

void verdict_withhold(struct octo_world *world, const char *format, ...)
{
    va_list list;

    va_start(list, format);
    if (run_of(world)->judgement->withheld[0] == '\0')
        (void)vsnprintf(run_of(world)->judgement->withheld, OCTO_WHY_BYTES, format, list);
    va_end(list);
}

void verdict_final_note(struct octo_world *world)
{
    run_of(world)->judgement->final_since = world->now;
}

void verdict_restart_note(struct octo_world *world)
{
    run_of(world)->judgement->restarted_at = world->now;
}

void verdict_rescue_note(struct octo_world *world)
{
    struct judgement *const judgement = run_of(world)->judgement;

    judgement->rescued_at = octo_max_u64(judgement->rescued_at, world->now);
}

const char *nodes_name(const struct octo_world *world, uint32_t nodes, char text[NODE_NAMES_BYTES])
{
    char name[SERVICE_HOST_BYTES];
    size_t size = 0;

    text[0] = '\0';
    for (; nodes != 0 && size < NODE_NAMES_BYTES; nodes &= nodes - 1)
        size += (size_t)snprintf(text + size, NODE_NAMES_BYTES - size, "%s%s",
                                 size == 0               ? ""
                                 : host_count(nodes) > 1 ? ", "
                                                         : " and ",
                                 computer_name(run_of(world), nodes_nth(nodes, 0), name));
    return text;
}

const char *last_line_clause(const struct octo_world *world, uint32_t computer,
                             char text[OCTO_WHY_BYTES])
{
    const char *const line = run_of(world)->computers[computer].last_line;

    (void)snprintf(text, OCTO_WHY_BYTES, "%s%s", *line != '\0' ? "; its last line: " : "", line);
    return text;
}

const char *deadlock_clause(const struct octo_world *world, uint32_t computer,
                            char text[OCTO_WHY_BYTES])
{
    struct programs_run *const run = run_of(world);

    if (!world->over)
        stacks_look(world, computer);
    (void)snprintf(text, OCTO_WHY_BYTES, "; ");
    return linux_deadlock(run->model, computer, text + 2, OCTO_WHY_BYTES / 2) ? text : "";
}

/* This is deadlock_clause for the first node that has a deadlock, or else for a `ready` that still
 * runs. */
static const char *stall_clause(const struct octo_world *world, char text[OCTO_WHY_BYTES])
{
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (linux_deadlock(run_of(world)->model, id, text, OCTO_WHY_BYTES))
            return deadlock_clause(world, id, text);
    }
    if ((run_of(world)->phase == PHASE_STARTING || run_of(world)->phase == PHASE_READY) &&
        has(world, PROGRAMS_READY) && linux_runs(run_of(world)->model, FIRST_CLIENT))
        return deadlock_clause(world, FIRST_CLIENT, text);
    return "";
}

bool stall_note(struct octo_world *world, const char *why)
{
    struct programs_run *const run = run_of(world);
    char complaint[COMPLAINT_BYTES], deadlock[OCTO_WHY_BYTES];

    linux_loops_judge(run->model, true);
    if (!operations_judge(world))
        return false;
    const char *const cause = stall_clause(world, deadlock);
    if (*cause == '\0')
        stacks_look_for_stall(world);
    (void)snprintf(run->judgement->stall, sizeof run->judgement->stall, "%.280s%.*s", why,
                   (int)COMPLAINT_BYTES,
                   *cause != '\0' ? cause : service_complaint(world, complaint));
    return true;
}
