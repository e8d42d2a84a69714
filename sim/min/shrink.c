/* The order of the search: large deletions, then small deletions, then simpler numbers, repeated
 * until nothing helps. This is delta debugging (Zeller and Hildebrandt 2002), with adapted chunk
 * sizes and a greedy choice from each list. */
#include "sim/min/min.h"

#define ROUNDS_MAX       6u
#define SMALLER_TRIES    32u
#define OTHER_BITS_TRIES 24u
#define NUMBERS_SMALL    20u
#define QUIET_STEPS      12u
#define QUIET_FIRST_NS   (20 * OCTO_MS)
#define SHIFT_LEAST_NS   (50 * OCTO_MS)

/* A list examines many failures while its seeds wait. Each gets the work of so many of its runs,
 * within these limits of events. */
constexpr uint64_t CLASSES_RUNS = 25;
constexpr uint64_t CLASSES_EVENTS_LEAST = 1'000'000;
constexpr uint64_t CLASSES_EVENTS_MOST = 10'000'000;

/* ---- Trying ---------------------------------------------------------------------------------- */

/* Every list of candidates is made from the best plan so far. */
struct list {
    const struct min_search *search;
    uint32_t size; /* size of a chunk, or another parameter of the list */
    uint32_t from;
    uint32_t line;
};

static bool try_list(struct min_search *search, min_candidate candidate, struct list *list)
{
    return min_take_first(search, candidate, list, min_bound(search)) != UINT32_MAX;
}

/* ---- Deleting -------------------------------------------------------------------------------- */

/* Candidate n omits the lines of purpose n. Candidate 0 omits all lines that are not faults. */
static bool without_purpose(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct octo_plan *best = &((struct list *)context)->search->best;
    const uint32_t lines = min_lines(best);
    uint32_t kept = 0;

    if (number >= OCTO_DECISION_COUNT || lines == 0 || !octo_plan_copy(plan, best))
        return false;
    for (uint32_t i = 0; i < lines; i++) {
        const struct octo_plan_line *line = &best->lines[i];
        if (number == 0 ? octo_key_strikes(&line->key) : line->key.purpose != number)
            plan->lines[kept++] = *line;
    }
    min_lines_remove(plan, kept == lines ? 0 : kept,
                     lines); /* if it has none, try without any line */
    return true;
}

static bool without_chunk(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct list *list = context;
    const uint32_t lines = min_lines(&list->search->best);
    const uint64_t from = list->from + (uint64_t)number * list->size;

    if (from >= lines || !octo_plan_copy(plan, &list->search->best))
        return false;
    min_lines_remove(plan, (uint32_t)from, (uint32_t)octo_min_u64(from + list->size, lines));
    return true;
}

/* Deletes every chunk of this size that the failure does not need. Returns true if it deleted
 * any. */
static bool delete_chunks(struct min_search *search, uint32_t size)
{
    struct list list = {.search = search, .size = size};
    bool any = false;

    for (uint32_t number;
         !min_stop && (number = min_take_first(search, without_chunk, &list, min_bound(search))) !=
                          UINT32_MAX;) {
        any = true;
        list.from += number * size; /* the following lines have moved up to here */
        min_progress(search, "deleting");
    }
    return any;
}

static void delete_lines(struct min_search *search)
{
    while (!min_stop && try_list(search, without_purpose, &(struct list){.search = search}))
        min_progress(search, "deleting kinds");
    uint32_t size = min_lines(&search->best) / 2;
    while (size > 0 && !min_stop) {
        const bool any = delete_chunks(search, size);
        if (size == 1 && !any)
            break;
        size = (uint32_t)octo_min_u64(octo_max_u64(size / 2, 1), min_lines(&search->best));
    }
}

/* ---- A smaller cluster, less work, a shorter run ------------------------------------------------
 */

static bool is_window(const struct octo_plan_line *line)
{
    return line->fault != 0 && !line->timed && line->key.actor == 0 &&
           line->key.purpose != OCTO_DECIDE_STAGE;
}

/* The new id of each node in a smaller cluster, or 0 if it is left out. Index 0 is the clients. */
struct renaming {
    uint8_t ids[OCTO_SIM_NODES_MAX + 1];
};

static bool actor_rename(const struct renaming *renaming, uint8_t *actor)
{
    if (*actor == 0 || *actor > OCTO_SIM_NODES_MAX)
        return true;
    *actor = renaming->ids[*actor];
    return *actor != 0;
}

/* Returns false if a timed partition has no link left. */
static bool links_rename(const struct renaming *renaming, struct octo_plan_line *line)
{
    uint16_t links[OCTO_SIM_NODES_MAX + 1], renamed[OCTO_SIM_NODES_MAX + 1] = {0};
    bool any = false;

    plan_line_links(line, links);
    for (uint8_t a = 0; a <= OCTO_SIM_NODES_MAX; a++) {
        for (uint8_t b = 0; b <= OCTO_SIM_NODES_MAX; b++) {
            uint8_t from = a, to = b;
            if ((links[a] >> b & 1) == 0 || !actor_rename(renaming, &from) ||
                !actor_rename(renaming, &to))
                continue;
            renamed[from] |= (uint16_t)(1u << to);
            any = true;
        }
    }
    plan_line_set_links(line, renamed);
    return any;
}

/* Returns false if the line concerns a node that is left out. */
static bool line_rename(const struct renaming *renaming, struct octo_plan_line *line)
{
    return actor_rename(renaming, &line->key.actor) &&
           (line->key.purpose == OCTO_DECIDE_DISK || actor_rename(renaming, &line->key.target)) &&
           (!plan_line_has(line, VALUE_CUT) || links_rename(renaming, line));
}

/* A smaller cluster. The tries keep other nodes, and then also draw the faults of windows again,
 * because the node that their bits select depends on the number of nodes. */
static bool fewer_nodes(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct octo_plan *best = &((struct list *)context)->search->best;
    const uint32_t before = best->options.node_count;
    const uint32_t nodes = number / SMALLER_TRIES + 1;
    const uint32_t try = number % SMALLER_TRIES;
    struct renaming renaming = {{0}};

    if (nodes >= before || !octo_plan_copy(plan, best))
        return false;
    for (uint32_t id = 1; id <= nodes; id++)
        renaming.ids[(id - 1 + try) % before + 1] = (uint8_t)id;
    plan->options.node_count = nodes;
    plan->count = 0;
    for (uint32_t i = 0; i < best->count; i++) {
        struct octo_plan_line line = best->lines[i];
        if (try >= before && is_window(&line))
            line.bits = octo_mix(line.bits + try);
        if (line_rename(&renaming, &line))
            plan->lines[plan->count++] = line;
    }
    return true;
}

static uint32_t small_number(uint32_t step) /* 1 2 3 4 6 8 12 16 ... */
{
    return step < 3 ? step + 1 : (step % 2 != 0 ? 4u : 6u) << (step - 3) / 2;
}

static bool fewer_operations(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct octo_plan *best = &((struct list *)context)->search->best;
    const uint32_t operations = small_number(number);

    if (operations >= best->options.operations || plan_operations(best) > 0 ||
        !octo_plan_copy(plan, best))
        return false;
    plan->options.operations = operations;
    return true;
}

static bool sooner_quiet(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct octo_plan *best = &((struct list *)context)->search->best;
    octo_time_ns quiet = number == 0 ? 0 : QUIET_FIRST_NS << (number - 1);

    for (uint32_t i = min_lines(best); i < best->count; i++) {
        if (best->lines[i].timed && best->lines[i].at_ns > quiet + PLAN_IDLE_NS / 2)
            quiet = best->lines[i].at_ns - PLAN_IDLE_NS / 2;
    }
    if (number > QUIET_STEPS || quiet >= best->quiet_ns || !octo_plan_copy(plan, best))
        return false;
    plan->quiet_ns = quiet;
    return true;
}

/* ---- Simpler numbers ------------------------------------------------------------------------- */

/* Moves the faults of all windows earlier by the same amount, so that the first is in window
 * `number` + 1. */
static bool sooner_windows(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct octo_plan *best = &((struct list *)context)->search->best;
    uint64_t first = UINT64_MAX;

    for (uint32_t i = 0; i < best->count; i++) {
        if (is_window(&best->lines[i]))
            first = octo_min_u64(first, best->lines[i].key.identity[0]);
    }
    if (first == UINT64_MAX || number + 1 >= first || !octo_plan_copy(plan, best))
        return false;
    for (uint32_t i = 0; i < plan->count; i++) {
        if (is_window(&plan->lines[i]))
            plan->lines[i].key.identity[0] -= first - 1 - number;
    }
    return true;
}

/* Moves the fault of one window to window `number` + 1. */
static bool sooner_window(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct list *list = context;
    const struct octo_plan_line *line = &list->search->best.lines[list->line];

    if (!is_window(line) || number + 1 >= line->key.identity[0] || number >= NUMBERS_SMALL ||
        !octo_plan_copy(plan, &list->search->best))
        return false;
    plan->lines[list->line].key.identity[0] = number + 1;
    return true;
}

/* Moves every timed fault earlier by the time of the first one, then by half of that, and so on. */
static bool sooner_faults(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct octo_plan *best = &((struct list *)context)->search->best;
    const uint32_t lines = min_lines(best);
    octo_time_ns first = OCTO_NEVER;

    for (uint32_t i = 0; i < lines; i++) {
        if (best->lines[i].timed)
            first = octo_min_u64(first, best->lines[i].at_ns);
    }
    if (first == OCTO_NEVER || first >> number < SHIFT_LEAST_NS || !octo_plan_copy(plan, best))
        return false;
    for (uint32_t i = 0; i < lines; i++) {
        if (plan->lines[i].timed)
            plan->lines[i].at_ns -= first >> number;
    }
    return true;
}

static uint64_t simple_bits(uint32_t number)
{
    return number == 0 ? 0 : number == 1 ? 1ull << 63 : UINT64_MAX;
}

/* Tries bits in the order of simplicity, and stops at the line's current bits. */
static bool simpler_bits(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct list *list = context;
    const uint64_t bits = list->search->best.lines[list->line].bits;

    if (number > 2 || list->search->best.lines[list->line].readable ||
        bits == simple_bits(number) || !octo_plan_copy(plan, &list->search->best))
        return false;
    plan->lines[list->line].bits = simple_bits(number);
    return true;
}

static bool simplify_lines(struct min_search *search)
{
    bool any = false;
    struct list list = {.search = search};

    for (list.line = 0; list.line < min_lines(&search->best) && !min_stop; list.line++) {
        any = try_list(search, sooner_window, &list) || any;
        any = try_list(search, simpler_bits, &list) || any;
    }
    return any;
}

/* Tries another place, time or duration for a fault, so that the run needs fewer messages. */
static bool other_bits(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct list *list = context;

    if (number >= OTHER_BITS_TRIES || !is_window(&list->search->best.lines[list->line]) ||
        !octo_plan_copy(plan, &list->search->best))
        return false;
    plan->lines[list->line].bits = octo_mix(number) & ~(uint64_t)UINT32_MAX; /* short in hex */
    return true;
}

static bool sooner_injections(struct min_search *search)
{
    bool any = false;
    struct list list = {.search = search};

    for (; list.line < min_lines(&search->best) && search->cost.deliveries > 0 && !min_stop;
         list.line++) {
        const struct min_cost bound = {.events = min_bound(search).events,
                                       .deliveries = search->cost.deliveries - 1};
        any = min_take_first(search, other_bits, &list, bound) != UINT32_MAX || any;
    }
    return any;
}

static void rounds_run(struct min_search *search)
{
    struct min_replay replay;

    for (uint32_t round = 0; round < ROUNDS_MAX && !min_stop; round++) {
        struct list list = {.search = search};
        const uint32_t lines = search->best.count;
        bool any = false;

        min_progress(search, "deleting");
        delete_lines(search);
        any = search->best.count < lines;
        any = min_fewer_crashes(search) || any;
        if (plan_operations(&search->best) > 0) {
            any = min_fewer_operations(search, false) || any;
            any = min_wait(search) || any;
            any = min_smaller_settings(search) || any;
        }
        any = try_list(search, fewer_operations, &list) || any;
        any = try_list(search, fewer_nodes, &list) || any;
        min_progress(search, "simplifying");
        any = try_list(search, sooner_windows, &list) || any;
        any = try_list(search, sooner_faults, &list) || any;
        any = try_list(search, sooner_quiet, &list) || any;
        any = simplify_lines(search) || any;
        any = sooner_injections(search) || any;
        min_progress(search, "round over");
        if (!any || min_stop)
            break;
        /* Drop the lines that the run no longer uses. */
        (void)min_normalize(&search->best, search->machine, min_bound(search).events, &replay);
    }
}

static void operations_list_and_shrink(struct min_search *search)
{
    if (min_stop || !(min_run_in_sequence(search) || min_list_operations(search)))
        return;
    rounds_run(search);
    if (search->depth == MIN_CLASSES) /* The rest is slow, and rarely removes a fault. */
        return;
    const bool fewer = min_fewer_operations(search, true);
    if (min_perturb(search) || fewer)
        rounds_run(search);
}

static uint64_t size_of(const struct octo_plan *plan)
{
    return (uint64_t)min_lines(plan) + plan->options.operations;
}

/* Returns true if the classes are already known. Without a fault, only the commands of a state
 * machine are left to tell causes apart. */
static bool classes_begin(struct min_search *search)
{
    const uint64_t events = octo_max_u64(CLASSES_EVENTS_LEAST, CLASSES_RUNS * search->cost.events);

    min_pool_budget(search->pool, octo_min_u64(events, CLASSES_EVENTS_MOST));
    if (min_machine_fails(search))
        return false;
    delete_lines(search);
    return min_lines(&search->best) == 0;
}

void min_shrink(struct min_search *search)
{
    struct min_search original;

    /* If a plan already gives its commands, nothing is lost by listing its operations at once. */
    if (min_lines(&search->best) < search->best.count)
        (void)min_list_operations(search);
    if (search->depth == MIN_CLASSES && classes_begin(search))
        return;
    if (!min_copy(&original, search))
        return;
    rounds_run(search);
    if (plan_operations(&search->best) == 0)
        min_fewer_commands(search);
    operations_list_and_shrink(search);
    /* A small run may fail only because of what idle clients do, which `op` lines cannot express.
     * The search then starts again, and lists the operations first. */
    if (plan_operations(&search->best) == 0) {
        operations_list_and_shrink(&original);
        if (size_of(&original.best) < size_of(&search->best))
            min_exchange(search, &original);
    }
    octo_plan_free(&original.best);
    if (min_stop || !min_make_readable(search))
        return;
    min_progress(search, "rounding");
    do /* A fault may have become several lines. */
        delete_lines(search);
    while (min_fewer_crashes(search) && !min_stop);
    min_round_times(search);
}
