/* The lines of a plan that preempt threads in a function. They hold in every process that has
 * threads and that function, and those with `how=process` in any process of a test. The names come
 * from Octo's own reader of ELF files. */
#include "sim/decisions/table.h"
#include "sim/elf/rust_names.h"
#include "sim/plan/preemptions.h"
#include "sim/plan/waits.h"
#include "sim/programs/linux/threads/threads.h"
#include "sim/world/survey.h"

#include <sys/syscall.h>

#define EVERY_HITS        64u   /* A line without `nth=` preempts at so many hits. */
#define WHOLE_HITS        4u    /* The first ones get the whole delay. */
#define PERIOD_HITS       1000u /* at one address, which may be a lock that other callers take too */
#define FRAMES_MAX        16u
#define AHEAD_STEPS       3000u /* for which a thread is followed */
#define INSTRUCTION_BYTES 15u   /* at most */

static bool is_file_code(const struct map *map)
{
    return map != NULL && map->inode != NULL && !map->shared &&
           (map->protection & (PROT_EXEC | PROT_WRITE)) == PROT_EXEC;
}

/* ---- Where a thread is ----------------------------------------------------------------------- */

static bool function_name(const struct process *process, uint64_t address,
                          char name[PLAN_FUNCTION_BYTES])
{
    const struct map *const map = maps_find(process->space, address);

    return is_file_code(map) &&
           tracer_function(map->inode->handle, map->offset + (address - map->start), name,
                           PLAN_FUNCTION_BYTES);
}

/* This knows more libraries than place_is_library, on which the `caller=` of stored plans rests. */
static bool is_own_code(const struct process *process, uint64_t address)
{
    static const char go_packages[] =
        " bufio bytes container crypto database encoding errors fmt hash io log maps math net os"
        " reflect regexp runtime slices sort strconv strings sync syscall testing time unicode ";
    char name[PLAN_FUNCTION_BYTES], word[PLAN_FUNCTION_BYTES + 2], text[PLACE_BYTES];

    if (!function_name(process, address, name) ||
        place_is_library(place_name(process, address, text)) || strstr(text, "(ld-") != NULL)
        return false;
    if (!process->space->threads.is_go)
        return strncmp(name, "alloc::", 7) != 0 && strncmp(name, "<alloc::", 8) != 0 &&
               !place_is_library(name + (name[0] == '<'));
    (void)snprintf(word, sizeof word, " %.*s ", (int)strcspn(name, "./"), name);
    return strchr(name, '.') != NULL && strstr(go_packages, word) == NULL;
}

/* Returns the address in the function that it has named, or 0. */
static uint64_t caller_name(const struct thread *thread, char name[PLAN_FUNCTION_BYTES])
{
    struct stack_frame frames[FRAMES_MAX];
    const uint32_t count = stack_read(thread, frames, FRAMES_MAX);
    char text[PLACE_BYTES];
    uint32_t i = 0;

    while (i < count && place_is_library(place_name(thread->process, frames[i].address, text)))
        i++;
    return i > 0 && i < count && function_name(thread->process, frames[i].address, name)
               ? frames[i].address
               : 0;
}

static struct code_place place_of(const struct thread *thread)
{
    const uint64_t address = tracer_address(thread->tracee);
    const struct map *const map = maps_find(thread->process->space, address);
    struct code_place place = {.file = is_file_code(map) ? map->inode->handle : -1};

    const uint64_t caller = caller_name(thread, place.caller);
    place.is_own = is_own_code(thread->process, caller != 0 ? caller : address);
    if (!function_name(thread->process, address, place.function))
        return place;
    const int handle = map->inode->handle;
    const uint64_t offset = map->offset + (address - map->start);
    const struct tracer_ranges *const ranges =
        tracer_function_ranges(handle, place.function, PLAN_FUNCTION_BYTES);
    for (uint32_t i = 0; i < ranges->count; i++) {
        if (offset < ranges->from[i] || offset >= ranges->to[i])
            continue;
        const struct tracer_sites sites = tracer_sites(handle, ranges->from[i], offset + 1);
        place.is_entry = offset == ranges->from[i];
        if (sites.count > 0 && sites.offsets[sites.count - 1] == offset)
            place.site = (uint32_t)sites.count;
    }
    return place;
}

void named_place_tell(const struct thread *thread, const struct octo_key *key)
{
    const struct octo_world *const world = model_of(thread)->world;

    if (!SURVEYS(world, place) || world->hooks.survey->followed != NULL)
        return;
    const struct code_place place = place_of(thread);
    SURVEY_TELL(world, place, key, &place);
}

bool named_follow_begins(const struct thread *thread, const struct octo_key *key)
{
    const struct run_survey *const survey = model_of(thread)->world->hooks.survey;

    if (survey == NULL || survey->followed == NULL ||
        octo_key_hash(0, key) != octo_key_hash(0, survey->followed))
        return false;
    model_of(thread)->followed =
        (struct followed_thread){thread->id, thread->computer, AHEAD_STEPS};
    return true;
}

static bool is_site(const struct process *process, uint64_t address)
{
    const struct map *const map = maps_find(process->space, address);

    if (!is_file_code(map))
        return false;
    const uint64_t offset = map->offset + (address - map->start);
    return tracer_sites(map->inode->handle, offset, offset + 1).count > 0;
}

/* Besides own functions, this tells of the sites in the libraries that they call. */
void named_follow(struct thread *thread)
{
    struct followed_thread *const followed = &model_of(thread)->followed;

    while (followed->steps_left > 0 && followed->id == thread->id &&
           followed->computer == thread->computer) {
        const uint64_t before = tracer_address(thread->tracee);
        followed->steps_left--;
        if (!thread_execute(thread))
            return;
        const uint64_t address = tracer_address(thread->tracee);
        const bool has_jumped =
            address - before > INSTRUCTION_BYTES && is_own_code(thread->process, address);
        if (!has_jumped && !is_site(thread->process, address))
            continue;
        const struct code_place place = place_of(thread);
        const struct run_survey *const survey = model_of(thread)->world->hooks.survey;
        if (has_jumped || (place.is_own && place.caller[0] != '\0'))
            survey->place(survey->context, survey->followed, &place);
    }
}

/* ---- Breakpoints ----------------------------------------------------------------------------- */

/* Says whether a line names a function, begins within `ahead_ns`, and has hits left. */
static bool line_listens(const struct octo_world *world, const struct octo_plan_line *line,
                         octo_time_ns ahead_ns)
{
    const uint64_t nth = line->key.identity[1];

    return plan_key_names_function(&line->key) && !plan_branched(world) &&
           plan_line_from(line) <= plan_clock(world) + ahead_ns &&
           plan_slot_of(world->plan, &line->key)->hits < (nth != 0 ? nth : EVERY_HITS);
}

static void offset_arm(const struct thread *thread, const struct map *map, uint64_t offset)
{
    if (offset >= map->offset && offset - map->offset < map->end - map->start)
        breakpoint_arm(thread,
                       breakpoint_add(thread->process->space, map->start + offset - map->offset),
                       FOR_NAME);
}

static void function_arm(const struct thread *thread, const struct map *map,
                         const struct octo_key *key, const char *name)
{
    const int handle = map->inode->handle;
    const struct tracer_ranges *const ranges =
        tracer_function_ranges(handle, name, PLAN_FUNCTION_BYTES);

    for (uint32_t i = 0; i < ranges->count; i++) {
        if (key->detail == PLAN_PREEMPTION_AT_CALL) {
            offset_arm(thread, map, ranges->from[i]);
            continue;
        }
        const struct tracer_sites sites = tracer_sites(handle, ranges->from[i], ranges->to[i]);
        for (size_t k = 0; k < sites.count; k++)
            offset_arm(thread, map, sites.offsets[k]);
    }
}

static bool line_fits(const struct octo_plan_line *line, const struct process *process)
{
    return process->threads->next != NULL ||
           (plan_line_has(line, VALUE_HOW) && plan_line_value(line, VALUE_HOW) == HOW_PROCESS);
}

void named_sites_arm(const struct thread *thread, octo_time_ns period_ns)
{
    const struct octo_world *const world = model_of(thread)->world;
    const struct octo_plan *const plan = &world->plan->source;
    char name[PLAN_PATTERN_BYTES];

    for (uint32_t i = 0; i < plan->count; i++) {
        if (!line_listens(world, &plan->lines[i], period_ns) ||
            !line_fits(&plan->lines[i], thread->process))
            continue;
        (void)plan_line_text(plan->data, &plan->lines[i], VALUE_IN, name);
        FOR_MAPS (map, thread->process->space, ALL_ADDRESSES) {
            if (is_file_code(map))
                function_arm(thread, map, &plan->lines[i].key, name);
        }
    }
}

/* Such a process has no periods, so this follows each call that may have mapped code. */
void named_sites_arm_alone(const struct thread *thread)
{
    const struct stop *const call = &thread->call;

    if (model_of(thread)->world->plan != NULL &&
        (thread->steps == 0 ||
         (call->kind == STOP_CALL &&
          (call->number == SYS_execve || call->number == SYS_execveat ||
           (call->number == SYS_mmap && (call->arguments[2] & PROT_EXEC) != 0)))))
        named_sites_arm(thread, PLAN_TIME_MAX);
}

/* ---- Hits ------------------------------------------------------------------------------------ */

static bool line_names(const struct octo_plan *plan, const struct octo_plan_line *line,
                       const struct code_place *place)
{
    const uint64_t site = line->key.identity[0];
    char name[PLAN_PATTERN_BYTES];

    if (!sim_rust_name_covers(plan_line_text(plan->data, line, VALUE_IN, name), place->function) ||
        (plan_line_has(line, VALUE_CALLER) &&
         !sim_rust_name_covers(plan_line_text(plan->data, line, VALUE_CALLER, name),
                               place->caller)))
        return false;
    if (line->key.detail == PLAN_PREEMPTION_AT_CALL)
        return place->is_entry;
    return place->site != 0 && (site == 0 || site == place->site);
}

static void line_record(const struct octo_world *world, const struct octo_plan_line *line)
{
    struct octo_plan_line copy = *line;
    char name[PLAN_PATTERN_BYTES];

    copy.at_ns = world->now;
    if (plan_line_has(line, VALUE_FROM))
        plan_line_set(&copy, VALUE_FROM, plan_shifted(world->plan, plan_line_from(line)));
    (void)plan_record_line(&copy);
    plan_record_text(VALUE_IN, plan_line_text(world->plan->data, line, VALUE_IN, name));
    if (plan_line_has(line, VALUE_CALLER))
        plan_record_text(VALUE_CALLER, plan_line_text(world->plan->data, line, VALUE_CALLER, name));
}

/* Threads that are always delayed alike would keep their order. */
static octo_time_ns delay_of(const struct octo_plan *plan, const struct octo_plan_line *line,
                             uint32_t hit)
{
    const octo_time_ns delay = plan_line_value(line, VALUE_DELAY);

    if (line->key.identity[1] != 0 || hit <= WHOLE_HITS)
        return delay;
    return delay >> octo_range(octo_mix(octo_mix(plan->luck) + hit), 6);
}

const struct octo_plan_line *named_site_hit(const struct thread *thread, struct breakpoint *site,
                                            octo_time_ns *delay)
{
    const struct octo_world *const world = model_of(thread)->world;
    const struct octo_plan *const plan = &world->plan->source;
    const struct code_place place = place_of(thread);
    const struct octo_plan_line *taken = NULL;
    bool wanted = false;

    for (uint32_t i = 0; i < plan->count; i++) {
        const struct octo_plan_line *const line = &plan->lines[i];
        wanted |= line_listens(world, line, PLAN_TIME_MAX);
        if (!line_fits(line, thread->process) || !line_listens(world, line, 0) ||
            !line_names(plan, line, &place))
            continue;
        struct plan_slot *const slot = plan_slot_of(world->plan, &line->key);
        if (++slot->hits < line->key.identity[1] || taken != NULL)
            continue;
        if (!slot->matched && plan_recorder() != NULL)
            line_record(world, line);
        slot->matched = true;
        taken = line;
        *delay = delay_of(plan, line, slot->hits);
    }
    if (!wanted || ++site->named_hits >= PERIOD_HITS)
        breakpoint_disarm(thread, site, FOR_NAME);
    return taken;
}
