/* Removes `op` lines and simplifies those that remain.
 *
 * Removal alone gets stuck when commands depend on each other: a sum that has to reach a value, for
 * example. So for a failure of the state machine, a random search also replaces some commands while
 * it removes others. A new command could trigger another bug. Replacements therefore come only from
 * runs that survived them, and the command that fails is kept as long as possible. */
#include "sim/min/min.h"

#include <stdlib.h>

#define DRAWS_WANTED       3000u /* replacements */
#define DRAW_RUNS_MAX      64u
#define DRAW_RUN_OPS       96u
#define DRAW_SURVIVED      8u /* operations that a run must have passed after a replacement */
#define DRAW_TEXT_BYTES    24u
#define KINDS_TRIED        6u /* most kinds of command whose simplest member is tried */
/* consecutive failed tries, per square of the number of operations */
#define RANDOM_TRIES       400u
#define RANDOM_EVENTS      2000000u /* limit on the total events of those tries */
#define CULPRIT_OPERATIONS 6u       /* the failing command is replaced only in a longer plan */
#define NEARNESS           2u /* each step towards a command divides the number of choices by 4 */
#define SUSPECTS_MAX       8u /* plans that are rejected because they may show another bug */
#define SPARE_CLIENTS      8u
#define REPLACED_MAX       2u
#define SESSION_OF_FIRST   1u /* the first session of client c is c + 1 */

/* The random bits of a command, and the start of its text, or of its bytes if it has no text. */
struct draw {
    uint64_t bits;
    uint32_t size;
    uint8_t text[DRAW_TEXT_BYTES];
};

struct fewer {
    struct min_search *search;
    struct draw *draws; /* in alphabetical order */
    uint32_t draw_count;
    const struct draw *simplest[KINDS_TRIED]; /* of each kind of command, the simplest first */
    uint32_t kinds;
    /* The parameters of the present list of candidates. */
    uint32_t from, size, tries;
    uint64_t salt;
    uint32_t *places; /* for each operation, the position of its command among the draws */
};

static uint32_t operations_of(const struct fewer *fewer)
{
    return fewer->search->best.options.operations;
}

/* The `op` lines are the last lines of a plan. */
static struct octo_plan_line *operation_at(const struct octo_plan *plan, uint32_t number)
{
    return &plan->lines[plan->count - plan->options.operations + number];
}

static uint32_t take_first(struct fewer *fewer, min_candidate candidate)
{
    return min_take_first(fewer->search, candidate, fewer, min_bound(fewer->search));
}

/* ---- Editing --------------------------------------------------------------------------------- */

/* Lines name an operation by its session and sequence number, so later ones move up. */
static void lines_renumber(struct octo_plan *plan, uint8_t actor, uint64_t sequence)
{
    const uint64_t session = SESSION_OF_FIRST + actor - OCTO_ACTOR_CLIENT;

    for (uint32_t i = 0; i < plan->count - plan->options.operations; i++) {
        struct octo_key *key = &plan->lines[i].key;
        if ((key->actor == actor || key->target == actor) && key->identity[0] == session &&
            key->identity[1] > sequence)
            key->identity[1]--;
    }
}

/* Removes the operations whose purpose has been cleared. At least one must remain. */
static void operations_sweep(struct octo_plan *plan)
{
    const uint32_t first = plan->count - plan->options.operations;
    uint32_t sequences[PLAN_CLIENTS_MAX] = {0};
    uint32_t kept = first;

    for (uint32_t i = first; i < plan->count; i++) {
        const struct octo_plan_line *line = &plan->lines[i];
        uint32_t *sequence = &sequences[line->key.actor - OCTO_ACTOR_CLIENT];
        if (line->key.purpose != OCTO_PLAN_OP) {
            lines_renumber(plan, line->key.actor, *sequence + 1);
            continue;
        }
        ++*sequence;
        plan->lines[kept++] = *line;
    }
    octo_assert(kept > first);
    plan->count = kept;
    plan->options.operations = kept - first;
}

void min_operations_remove(struct octo_plan *plan, uint32_t from, uint32_t count, uint32_t step)
{
    for (uint64_t i = from; count > 0 && i < plan->options.operations; i += step, count--)
        operation_at(plan, (uint32_t)i)->key.purpose = OCTO_DECIDE_NONE;
    operations_sweep(plan);
}

static void operation_replace(struct octo_plan_line *line, const struct draw *draw)
{
    line->bits = draw->bits;
    line->key.detail = 0;
    line->readable = false;
    plan_line_unset(line, VALUE_COMMAND);
    plan_line_unset(line, VALUE_BYTES);
    plan_line_unset(line, VALUE_RESULT);
}

/* ---- Removing -------------------------------------------------------------------------------- */

static bool without_chunk(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct fewer *fewer = context;
    const uint64_t from = fewer->from + (uint64_t)number * fewer->size;

    if (from >= operations_of(fewer) || fewer->size >= operations_of(fewer) ||
        !octo_plan_copy(plan, &fewer->search->best))
        return false;
    min_operations_remove(plan, (uint32_t)from, fewer->size, 1);
    return true;
}

static void chunks_remove(struct fewer *fewer)
{
    for (uint32_t size = operations_of(fewer) / 2; size > 0 && !min_stop;) {
        const uint32_t before = operations_of(fewer);
        fewer->size = size;
        fewer->from = 0;
        for (uint32_t number; (number = take_first(fewer, without_chunk)) != UINT32_MAX;) {
            fewer->from += number * size;
            min_progress(fewer->search, "fewer operations");
        }
        if (size > 1 || operations_of(fewer) == before)
            size = size > 4 ? size / 2 : size - 1;
    }
}

/* ---- Replacements ---------------------------------------------------------------------------- */

static struct draw draw_of(const struct octo_plan *plan, const struct octo_plan_line *line)
{
    const struct plan_bytes text = plan_line_bytes(
        plan->data, line, plan_line_has(line, VALUE_COMMAND) ? VALUE_COMMAND : VALUE_BYTES);
    struct draw draw = {.bits = line->bits, .size = text.size};

    memcpy(draw.text, text.bytes, octo_min_u64(text.size, sizeof draw.text));
    return draw;
}

/* The shorter command is the simpler one. */
static int draw_order(const struct draw *a, const struct draw *b)
{
    if (a->size != b->size)
        return a->size < b->size ? -1 : 1;
    return memcmp(a->text, b->text, sizeof a->text);
}

static int simplest_first(const void *left, const void *right)
{
    return draw_order(*(const struct draw *const *)left, *(const struct draw *const *)right);
}

static int alphabetical(const void *left, const void *right)
{
    const struct draw *a = left;
    const struct draw *b = right;
    const int order = memcmp(a->text, b->text, sizeof a->text);

    return order != 0 ? order : (a->bits > b->bits) - (a->bits < b->bits);
}

/* Records the best plan with its commands. The caller frees *now, also after a failure. */
static bool commands_record(const struct fewer *fewer, struct octo_plan *now)
{
    struct min_replay replay;

    *now = (struct octo_plan){.form = OCTO_PLAN_READABLE};
    if (!min_record(&fewer->search->best, fewer->search->machine, NULL, now, &replay))
        return false;
    min_plan_arrange(now);
    return true;
}

/* Runs random operations on one node without faults, and keeps those that it survives. */
static void draws_add(struct fewer *fewer, uint32_t run)
{
    struct octo_plan_line lines[DRAW_RUN_OPS];
    struct octo_plan plan = {.options = fewer->search->best.options,
                             .base = OCTO_BASE_CALM,
                             .lines = lines,
                             .count = DRAW_RUN_OPS};
    struct octo_plan recorded = {.form = OCTO_PLAN_READABLE};
    struct min_replay replay;
    uint32_t begun = 0;

    plan.options.node_count = 1;
    plan.options.operations = DRAW_RUN_OPS;
    plan.options.tuning.step_count = 0;
    for (uint32_t i = 0; i < DRAW_RUN_OPS; i++)
        lines[i] = (struct octo_plan_line){
            .key = {.purpose = OCTO_PLAN_OP, .actor = (uint8_t)(OCTO_ACTOR_CLIENT + i % 3)},
            .bits = octo_mix(OCTO_SPLITMIX_STEP * (1 + run * DRAW_RUN_OPS + i))};
    if (min_record(&plan, fewer->search->machine, NULL, &recorded, &replay)) {
        min_plan_arrange(&recorded);
        while (begun < DRAW_RUN_OPS && plan_line_has_command(operation_at(&recorded, begun)))
            begun++;
    }
    for (uint32_t i = 0; i + DRAW_SURVIVED < begun && fewer->draw_count < DRAWS_WANTED; i++)
        fewer->draws[fewer->draw_count++] = draw_of(&recorded, operation_at(&recorded, i));
    octo_plan_free(&recorded);
}

/* The kind of a command is the first byte of its text that is neither a digit nor a space. */
static uint8_t draw_kind(const struct draw *draw)
{
    uint32_t at = 0;

    while (at + 1 < DRAW_TEXT_BYTES && draw->text[at] != '\0' &&
           strchr("0123456789 ", draw->text[at]) != NULL)
        at++;
    return draw->text[at];
}

static void draws_make(struct fewer *fewer)
{
    const struct draw *simplest[UINT8_MAX + 1] = {NULL};
    uint32_t kinds = 0;

    fewer->draws = malloc(DRAWS_WANTED * sizeof *fewer->draws);
    if (fewer->draws == NULL)
        return;
    for (uint32_t run = 0; run < DRAW_RUNS_MAX && fewer->draw_count < DRAWS_WANTED && !min_stop;
         run++)
        draws_add(fewer, run);
    qsort(fewer->draws, fewer->draw_count, sizeof *fewer->draws, alphabetical);
    for (uint32_t i = 0; i < fewer->draw_count; i++) {
        const struct draw **of_kind = &simplest[draw_kind(&fewer->draws[i])];
        if (*of_kind == NULL || draw_order(&fewer->draws[i], *of_kind) < 0)
            *of_kind = &fewer->draws[i];
    }
    for (uint32_t kind = 0; kind <= UINT8_MAX; kind++) {
        if (simplest[kind] != NULL)
            simplest[kinds++] = simplest[kind];
    }
    qsort(simplest, kinds, sizeof(const struct draw *), simplest_first);
    fewer->kinds = (uint32_t)octo_min_u64(kinds, KINDS_TRIED);
    memcpy(fewer->simplest, simplest, sizeof fewer->simplest);
}

/* Finds the position that each operation's command would have among the sorted draws. */
static bool places_find(struct fewer *fewer)
{
    struct octo_plan now;
    const bool recorded = commands_record(fewer, &now);

    free(fewer->places);
    fewer->places = recorded ? calloc(operations_of(fewer), sizeof *fewer->places) : NULL;
    for (uint32_t i = 0; fewer->places != NULL && i < operations_of(fewer); i++) {
        if (!plan_line_has_command(operation_at(&now, i)))
            continue;
        const struct draw draw = draw_of(&now, operation_at(&now, i));
        while (fewer->places[i] < fewer->draw_count &&
               alphabetical(&fewer->draws[fewer->places[i]], &draw) < 0)
            fewer->places[i]++;
    }
    octo_plan_free(&now);
    return fewer->places != NULL;
}

/* ---- The random search ----------------------------------------------------------------------- */

/* Removes one or more operations, but never the last: a range, a few, or a random subset. */
static void random_remove(struct octo_plan *plan, uint64_t *state)
{
    const uint32_t others = plan->options.operations - 1;
    const uint32_t way = min_random_below(state, 4);
    const uint32_t from = min_random_below(state, others);
    const uint32_t to = way == 0 ? from + min_random_below(state, others - from) : from;
    const uint32_t share = way == 1 ? min_random_below(state, others + 1) : way == 2;

    for (uint32_t i = 0; i < others; i++) {
        if ((i >= from && i <= to) || min_random_below(state, others) < share)
            operation_at(plan, i)->key.purpose = OCTO_DECIDE_NONE;
    }
    operations_sweep(plan);
}

/* Usually returns a command that resembles that of an operation: it is likely to use the same keys.
 */
static const struct draw *random_draw(const struct fewer *fewer, uint32_t operation,
                                      uint64_t *state)
{
    const uint32_t count = fewer->draw_count;
    const uint32_t width = 1 + ((count - 1) >> NEARNESS * min_random_below(state, 4));
    const uint32_t place = fewer->places[operation];

    return &fewer->draws[(place + count - width / 2 + min_random_below(state, width)) % count];
}

static bool random_edit(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct fewer *fewer = context;
    uint64_t state = octo_mix(fewer->salt << 32 | number);

    if (number >= fewer->tries || !octo_plan_copy(plan, &fewer->search->best))
        return false;
    random_remove(plan, &state);
    const uint32_t count = plan->options.operations;
    const uint32_t last = operations_of(fewer) - 1;
    const bool culprit = fewer->search->any_culprit;
    if (culprit && fewer->draw_count > 0)
        operation_replace(operation_at(plan, count - 1), random_draw(fewer, last, &state));
    if (count == 1 || (culprit && min_random_below(&state, 2) == 0))
        return true;
    /* One replacement is the most likely to succeed. */
    const uint32_t replaced = (min_random_below(&state, 2 * REPLACED_MAX + 1) + 2) / 3;
    for (uint32_t i = 0; i < replaced && fewer->draw_count > 0; i++) {
        const struct draw *draw = random_draw(fewer, min_random_below(&state, last + 1), &state);
        operation_replace(operation_at(plan, min_random_below(&state, count - 1)), draw);
    }
    /* A client's commands may depend on its earlier ones, so this assigns one operation to an
     * existing or a new client. */
    if (replaced == 0 && min_random_below(&state, 2) == 0) {
        const uint32_t other = min_random_below(&state, 2 * count);
        const uint8_t actor = other < count ? operation_at(plan, other)->key.actor
                                            : (uint8_t)(OCTO_ACTOR_CLIENT + other % SPARE_CLIENTS);
        operation_at(plan, min_random_below(&state, count))->key.actor = actor;
    }
    return true;
}

static bool random_step(struct fewer *fewer, bool any_culprit)
{
    const uint64_t count = operations_of(fewer);

    if (count <= (any_culprit ? CULPRIT_OPERATIONS : 1) || !places_find(fewer))
        return false;
    fewer->tries = (uint32_t)octo_min_u64(RANDOM_TRIES * count * count,
                                          RANDOM_EVENTS / (fewer->search->cost.events + 1));
    fewer->salt++;
    fewer->search->any_culprit = any_culprit;
    const bool found = take_first(fewer, random_edit) != UINT32_MAX;
    fewer->search->any_culprit = false;
    return found;
}

/* The best plan fails at another command than `old` does. If that command also fails in the place
 * of the old one, it does not need the state that the old one needed, and probably hits another
 * bug. */
static bool is_suspect(const struct fewer *fewer, const struct octo_plan *old)
{
    const struct min_search *search = fewer->search;
    const struct octo_plan_line *line = operation_at(&search->best, operations_of(fewer) - 1);
    struct octo_plan control;
    struct octo_sim_result result;

    if (plan_line_has_command(line) || !octo_plan_copy(&control, old))
        return true;
    operation_replace(operation_at(&control, control.options.operations - 1),
                      &(struct draw){.bits = line->bits});
    const bool ran = min_run(&control, search->machine, UINT64_MAX, NULL, &result);
    octo_plan_free(&control);
    return !ran || result.verdict.property != OCTO_PROPERTY_NONE;
}

/* Tries to replace the failing command. Some commands need a long history, such as one that removes
 * the 40th element. */
static bool culprit_replace(struct fewer *fewer)
{
    struct min_search *search = fewer->search;
    const struct min_replay before = {.cost = search->cost, .culprit = search->culprit};
    struct octo_plan old;

    for (uint32_t i = 0; i < SUSPECTS_MAX && octo_plan_copy(&old, &search->best); i++) {
        const bool found = random_step(fewer, true);
        if (found)
            chunks_remove(fewer);
        if (!found || search->culprit == before.culprit || !is_suspect(fewer, &old)) {
            octo_plan_free(&old);
            return found;
        }
        min_adopt(search, &old, &before);
    }
    return false;
}

/* Each kind of step is repeated while it succeeds, because a step that fails takes long. */
static void random_search(struct fewer *fewer)
{
    for (bool replaced = true; replaced && !min_stop;) {
        while (!min_stop && random_step(fewer, false))
            chunks_remove(fewer);
        for (replaced = false; !min_stop && culprit_replace(fewer);)
            replaced = true;
    }
}

/* ---- Simplifying ----------------------------------------------------------------------------- */

/* Candidate 0 has no start times, and candidate 1 starts earlier. */
static bool simpler_times(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct fewer *fewer = context;
    const struct octo_plan_line *first = operation_at(&fewer->search->best, 0);
    const octo_time_ns usual = 200 * OCTO_MS; /* when a first line without a time starts */

    if (!first->timed || number > (first->at_ns > usual) ||
        !octo_plan_copy(plan, &fewer->search->best))
        return false;
    for (uint32_t i = 0; i < operations_of(fewer); i++) {
        struct octo_plan_line *line = operation_at(plan, i);
        line->timed = line->timed && number == 1;
        line->at_ns =
            line->timed ? octo_max_u64(line->at_ns, first->at_ns) - first->at_ns + usual : 0;
    }
    return true;
}

/* Candidate 0 has one client, and candidate 1 numbers the clients in the order of appearance. */
static bool simpler_clients(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct fewer *fewer = context;
    uint8_t actors[UINT8_MAX + 1] = {0};
    uint8_t next = OCTO_ACTOR_CLIENT;

    if (number > 1 || !octo_plan_copy(plan, &fewer->search->best))
        return false;
    for (uint32_t i = 0; i < operations_of(fewer); i++) {
        uint8_t *actor = &operation_at(plan, i)->key.actor;
        if (actors[*actor] == 0)
            actors[*actor] = number == 0 ? next : next++;
        *actor = actors[*actor];
    }
    return true;
}

/* Replaces the operations of a range by the simplest command of one kind. */
static bool simpler_command(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct fewer *fewer = context;

    if (number >= fewer->tries || !octo_plan_copy(plan, &fewer->search->best))
        return false;
    for (uint32_t i = fewer->from; i < fewer->from + fewer->size; i++)
        operation_replace(operation_at(plan, i), fewer->simplest[number]);
    return true;
}

/* Tries to simplify the whole range, and otherwise its halves. `now` lists the current commands. */
static void commands_simplify(struct fewer *fewer, const struct octo_plan *now, uint32_t from,
                              uint32_t size)
{
    struct draw longest = {.size = 0};

    for (uint32_t i = from; i < from + size; i++) {
        const struct octo_plan_line *line = operation_at(now, i);
        const struct draw draw = plan_line_has_command(line) ? draw_of(now, line) : longest;
        longest = draw_order(&draw, &longest) > 0 ? draw : longest;
    }
    fewer->from = from;
    fewer->size = size;
    fewer->tries = 0;
    while (fewer->tries < fewer->kinds && draw_order(fewer->simplest[fewer->tries], &longest) < 0)
        fewer->tries++;
    if (fewer->tries == 0 || min_stop || take_first(fewer, simpler_command) != UINT32_MAX ||
        size == 1)
        return;
    commands_simplify(fewer, now, from, size / 2);
    commands_simplify(fewer, now, from + size / 2, size - size / 2);
}

static void operations_simplify(struct fewer *fewer)
{
    struct octo_plan now;

    (void)take_first(fewer, simpler_times);
    (void)take_first(fewer, simpler_clients);
    if (commands_record(fewer, &now))
        commands_simplify(fewer, &now, 0, operations_of(fewer) - (fewer->search->symptom != 0));
    octo_plan_free(&now);
}

bool min_fewer_operations(struct min_search *search, bool thorough)
{
    struct fewer fewer = {.search = search};
    const uint32_t before = operations_of(&fewer);

    chunks_remove(&fewer);
    if (thorough && !min_stop) {
        if (operations_of(&fewer) > (search->symptom != 0))
            draws_make(&fewer);
        if (search->symptom != 0 || (min_machine_fails(search) && min_lines(&search->best) == 0)) {
            (void)take_first(&fewer, simpler_times);
            random_search(&fewer);
        }
        operations_simplify(&fewer);
        chunks_remove(&fewer);
    }
    free(fewer.draws);
    free(fewer.places);
    return operations_of(&fewer) < before;
}
