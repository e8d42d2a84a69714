/* This checks that the history is linearizable with respect to the user's model.
 *
 * It is Wing and Gong's search (1993) with Lowe's memo (2017), for each part by itself. An
 * operation without a reply may take effect at any time after its invocation, or never. The search
 * tries such operations last, and keeps one only if the next operation depends on it: otherwise it
 * could as well be left for later.
 */
#include "sim/engine/history.h"

#include "sim/machine/user_checks.h"
#include "sim/workload/clients.h"
#include "sim/world/trap.h"

#include <stdlib.h>

#define STEPS_BASE          1000000u
#define STEPS_PER_OPERATION 100u
#define STEP_BYTES          256u /* A larger state makes a step count as several. */

/* `apply` works on a state that zeroes follow. Its writes just beyond the state are seen at once,
 * and the others when the search ends. Its reads find what a large enough state would hold. */
#define NEAR_BYTES  64u
#define FAR_BYTES   (64u << 10)
#define WHOLE_STEPS 20000u /* for the check that the parts are independent */

/* A frame is a prefix of an order, and the candidates for its next operation. */
struct frame {
    uint64_t set;     /* This is a hash of the operations in the prefix. */
    uint64_t limit;   /* A candidate was invoked before this reply, the earliest that is left. */
    uint32_t first;   /* No earlier operation with a reply is left. */
    uint32_t urgent;  /* This operation has that earliest reply. */
    uint32_t cursor;  /* This is the next candidate, and then the one that was taken, plus 1. */
    uint32_t replied; /* The prefix has this many operations with a reply. */
};

struct search {
    const struct octo_model *model;
    struct octo_arena scratch;
    /* The operations with a reply come first. Both groups are in the order of invocation. */
    const struct operation *const *operations;
    uint32_t replied, count;
    bool *taken;
    struct frame *frames;
    uint8_t *states; /* Each frame has one, and two more follow. */
    size_t stride;
    uint8_t *work;        /* This has a state and FAR_BYTES. */
    const char **mistake; /* The first mistake of the model is written here. */
    uint64_t *memo;
    uint64_t memo_count, memo_capacity;
    uint64_t steps_left;
    struct octo_buffer result, expected;
    const struct operation *blamed; /* The longest attempt failed here, and gave `expected`. */
    uint32_t longest;
};

enum answer { LINEARIZABLE, NOT_LINEARIZABLE, UNDECIDED };

static uint64_t *memo_slot(uint64_t *memo, uint64_t capacity, uint64_t word)
{
    uint64_t at = word >> 1;

    while (memo[at & (capacity - 1)] != 0 && memo[at & (capacity - 1)] != word)
        at++;
    return &memo[at & (capacity - 1)];
}

/* Returns true if the word is new. Without memory for it, the search ends undecided. */
static bool memo_add(struct search *search, uint64_t word)
{
    if (2 * search->memo_count >= search->memo_capacity) {
        const uint64_t capacity = octo_max_u64(4 * search->memo_capacity, 256);
        uint64_t *const memo = octo_arena_alloc(&search->scratch, capacity * sizeof *memo);
        if (memo == NULL) {
            search->steps_left = 0;
            return false;
        }
        memset(memo, 0, capacity * sizeof *memo);
        for (uint64_t i = 0; i < search->memo_capacity; i++) {
            if (search->memo[i] != 0)
                *memo_slot(memo, capacity, search->memo[i]) = search->memo[i];
        }
        search->memo = memo;
        search->memo_capacity = capacity;
    }
    uint64_t *const slot = memo_slot(search->memo, search->memo_capacity, word | 1);
    if (*slot != 0)
        return false;
    *slot = word | 1;
    search->memo_count++;
    return true;
}

static void model_blame(struct search *search, const char *mistake)
{
    if (*search->mistake == NULL)
        *search->mistake = mistake;
    search->steps_left = 0;
}

static void zeroes_check(struct search *search, size_t size)
{
    const uint8_t *const beyond = search->work + search->model->state_bytes;

    if (beyond[0] != 0 || memcmp(beyond, beyond + 1, size - 1) != 0)
        model_blame(search, "`apply` of the model writes beyond `state_bytes`");
}

/* Applies an operation to a copy of a state. Returns false if its reply had another result. */
static bool explains(struct search *search, const struct operation *operation, const uint8_t *from,
                     uint8_t *to)
{
    struct octo_buffer *const result = &search->result;

    search->steps_left -= octo_min_u64(search->steps_left, 1 + search->stride / STEP_BYTES);
    memcpy(search->work, from, search->stride);
    result->size = 0;
    search->model->apply(search->work, operation->command, operation->command_size, result);
    zeroes_check(search, NEAR_BYTES);
    memcpy(to, search->work, search->stride);
    if (result->size > result->capacity) {
        model_blame(search,
                    "`apply` of the model writes a result of more than OCTO_MODEL_BYTES_MAX");
        result->size = 0;
    }
    return operation->returned == 0 ||
           (result->size == operation->result_size &&
            memcmp(result->bytes, operation->result, result->size) == 0);
}

static void frame_begin(const struct search *search, struct frame *frame)
{
    while (frame->first < search->replied && search->taken[frame->first])
        frame->first++;
    frame->cursor = frame->first;
    frame->limit = UINT64_MAX;
    for (uint32_t i = frame->first;
         i < search->replied && search->operations[i]->invoked < frame->limit; i++) {
        if (!search->taken[i] && search->operations[i]->returned < frame->limit) {
            frame->limit = search->operations[i]->returned;
            frame->urgent = i;
        }
    }
}

/* Returns true if the candidate extends the prefix to one that has not been tried. */
static bool candidate_fits(struct search *search, uint32_t depth, uint32_t candidate)
{
    const struct operation *const operation = search->operations[candidate];
    const struct frame *const frame = &search->frames[depth];
    uint8_t *const state = search->states + depth * search->stride;
    uint8_t *const next = state + search->stride;

    if (!explains(search, operation, state, next)) {
        if (candidate == frame->urgent &&
            (search->blamed == NULL || frame->replied > search->longest)) {
            search->blamed = operation;
            search->longest = frame->replied;
            search->expected.size = search->result.size;
            memcpy(search->expected.bytes, search->result.bytes, search->result.size);
            (void)explains(search, operation, state, next);
            if (search->result.size != search->expected.size ||
                memcmp(search->result.bytes, search->expected.bytes, search->result.size) != 0)
                model_blame(search, "`apply` of the model is not pure: it gives two results for "
                                    "one state and command");
        }
        return false;
    }
    if (operation->returned == 0 && memcmp(state, next, search->stride) == 0)
        return false;
    if (depth > 0 && frame[-1].cursor > search->replied &&
        explains(search, operation, state - search->stride, next + search->stride) &&
        memcmp(next, next + search->stride, search->stride) == 0)
        return false;
    return memo_add(search, octo_hash(next, search->stride, frame->set ^ octo_mix(candidate + 1)));
}

static bool frame_advance(struct search *search, uint32_t depth)
{
    struct frame *const frame = &search->frames[depth];

    while (frame->cursor < search->count) {
        const uint32_t candidate = frame->cursor++;
        if (search->operations[candidate]->invoked > frame->limit)
            frame->cursor = candidate < search->replied ? search->replied : search->count;
        else if (!search->taken[candidate] && candidate_fits(search, depth, candidate))
            return true;
    }
    return false;
}

static enum answer part_search(struct search *search)
{
    const size_t frames = search->count + 1;
    uint32_t depth = 0;

    search->taken = octo_arena_alloc(&search->scratch, frames);
    search->frames = octo_arena_alloc(&search->scratch, frames * sizeof *search->frames);
    search->states = octo_arena_alloc(&search->scratch, (frames + 2) * search->stride);
    if (search->taken == NULL || search->frames == NULL || search->states == NULL)
        return UNDECIDED;
    memset(search->taken, 0, frames);
    memset(search->states, 0, search->stride);
    search->frames[0] = (struct frame){.set = 0};
    frame_begin(search, &search->frames[0]);
    while (search->frames[depth].replied < search->replied) {
        const struct frame *const frame = &search->frames[depth];
        const bool advanced = frame_advance(search, depth);
        if (search->steps_left == 0)
            return UNDECIDED;
        if (advanced) {
            search->taken[frame->cursor - 1] = true;
            search->frames[++depth] =
                (struct frame){.set = frame->set ^ octo_mix(frame->cursor),
                               .first = frame->first,
                               .replied = frame->replied + (frame->cursor <= search->replied)};
            frame_begin(search, &search->frames[depth]);
        } else if (depth == 0) {
            return NOT_LINEARIZABLE;
        } else {
            search->taken[search->frames[--depth].cursor - 1] = false;
        }
    }
    return LINEARIZABLE;
}

/* ---- The whole history ----------------------------------------------------------------------- */

static int by_part(const void *left, const void *right)
{
    const struct operation *const a = *(const struct operation *const *)left;
    const struct operation *const b = *(const struct operation *const *)right;

    if (a->part != b->part)
        return a->part < b->part ? -1 : 1;
    if ((a->returned == 0) != (b->returned == 0))
        return a->returned == 0 ? 1 : -1;
    return (a->invoked > b->invoked) - (a->invoked < b->invoked);
}

static void blame(struct octo_world *world, const struct search *search)
{
    const struct operation *const wrong = search->blamed;
    const struct octo_machine_tests *const tests = octo_machine_tests();

    octo_assert(wrong != NULL); /* At the longest prefix, the urgent operation cannot fit. */
    world_break(
        world, wrong->audits ? OCTO_PROPERTY_NO_LOST_WRITE : OCTO_PROPERTY_LINEARIZABLE,
        "%s; c%u was told '%s' in event " SAY_EVENT ", where the model gives '%s'",
        wrong->audits ? "the state after the faults is not what was acknowledged"
                      : "no order of the operations explains a result",
        wrong->client,
        own_say(tests, wrong->command, wrong->command_size, wrong->result, wrong->result_size).text,
        wrong->event,
        own_say(tests, wrong->command, wrong->command_size, search->expected.bytes,
                search->expected.size)
            .text);
    user_of(world)->verdict.event = wrong->event;
}

/* Lists the operations that a node has accepted, and returns their number. */
static uint32_t operations_sort(const struct history *history, const struct operation **sorted,
                                bool in_parts)
{
    const struct octo_model *const model = user_model();
    uint32_t count = 0;

    for (uint32_t i = 0; i < history->count; i++) {
        struct operation *const operation = &history->operations[i];
        if (operation->invoked == 0)
            continue;
        operation->part = in_parts ? model->part(operation->command, operation->command_size) : 0;
        sorted[count++] = operation;
    }
    qsort(sorted, count, sizeof(const struct operation *), by_part);
    return count;
}

/* Searches each part, and leaves the one that fails in *search. */
static enum answer history_search(const struct history *history, struct search *search,
                                  bool in_parts, uint64_t steps)
{
    const struct operation **const sorted =
        octo_arena_alloc(&search->scratch, (history->count + 1) * sizeof(const struct operation *));
    const struct search usual = *search;
    enum answer all = sorted == NULL ? UNDECIDED : LINEARIZABLE;
    const uint32_t count = sorted == NULL ? 0 : operations_sort(history, sorted, in_parts);

    for (uint32_t first = 0; first < count && all != NOT_LINEARIZABLE && *usual.mistake == NULL;) {
        *search = usual;
        search->operations = sorted + first;
        for (; first < count && sorted[first]->part == search->operations[0]->part; first++) {
            search->count++;
            search->replied += sorted[first]->returned != 0;
        }
        search->steps_left = steps + (uint64_t)STEPS_PER_OPERATION * search->count;
        const enum answer answer = part_search(search);
        all = answer == LINEARIZABLE ? all : answer;
    }
    return all;
}

/* If the parts are independent, a history with a part that is not linearizable is not either. */
static void parts_check(const struct history *history, struct search whole)
{
    uint8_t expected[OCTO_MODEL_BYTES_MAX];

    whole.expected.bytes = expected;
    if (history_search(history, &whole, false, WHOLE_STEPS) == LINEARIZABLE)
        model_blame(&whole, "`part` of the model separates commands that depend on each other");
}

bool user_history_check(struct octo_world *world)
{
    struct user_engine *const user = user_of(world);
    const char *mistake = NULL;
    struct search usual = {.model = user_model(),
                           .scratch = world->arena,
                           .stride = octo_align_up(user_model()->state_bytes, 16),
                           .mistake = &mistake,
                           .result = world->clients->answer,
                           .expected = world->clients->command};
    enum answer answer = UNDECIDED;

    if (usual.model->apply == NULL || !user_call_begin(world, "'apply'"))
        return !world->over;
    usual.work = octo_arena_alloc(&usual.scratch, usual.stride + FAR_BYTES);
    struct search search = usual;
    if (usual.work != NULL) {
        memset(usual.work, 0, usual.stride + FAR_BYTES);
        answer = history_search(user->history, &search, usual.model->part != NULL, STEPS_BASE);
        zeroes_check(&search, FAR_BYTES);
    }
    if (answer == NOT_LINEARIZABLE && usual.model->part != NULL)
        parts_check(user->history, usual);
    trap_call_end();
    user_judged(world, CHECK_LINEARIZABLE, answer != UNDECIDED ? user->history->count : 0);
    if (usual.model->audit != NULL)
        user_judged(world, CHECK_AUDIT, answer != UNDECIDED ? user->history->audited : 0);
    if (mistake != NULL)
        world_break(world, OCTO_PROPERTY_ASSERT, "%s", mistake);
    else if (answer == NOT_LINEARIZABLE)
        blame(world, &search);
    else if (answer == UNDECIDED)
        world->engine->checks->undecided(
            world, "the search for a linearization exceeds its budget; `part` or fewer --ops help");
    return answer == LINEARIZABLE && mistake == NULL;
}
