/* This describes the loop of a thread that computes without end, from samples of its steps.
 *
 * Real time chooses when those samples begin, so they only *locate* the loop: they give an
 * instruction that runs regularly in its outermost function. A loop may
 * have phases, each with an inner loop of its own, and all samples may be of one phase. So the
 * others are sought behind the jumps that no sample has taken, and the lowest address counts.
 *
 * All that affects a run comes from a later sample that begins at a breakpoint. That includes the
 * registers that are the same in each turn, which tell the loops of an interpreter apart. */
#include "kernel/kernel.h"
#include "sim/programs/tracer/decode.h"
#include "sim/programs/tracer/state.h"

#include <stdlib.h>
#include <sys/ptrace.h>

/* A sample ends when SHORT_STEPS have had a period, or else after LONG_STEPS. */
#define SHORT_STEPS   2400u
#define LONG_STEPS    24000u
#define REPEATS_LEAST 3u  /* of a period in one sample */
#define RARE_MOST     30u /* visits of an instruction in a long sample */
#define OFTEN_PERCENT 71u /* of the most frequent instruction; it is no simple fraction */

constexpr uint32_t PERIOD_MOST = LONG_STEPS / REPEATS_LEAST;
constexpr uint32_t TARGETS_MOST = 1024;
constexpr uint32_t PHASE_STEPS_MOST = 2 * LONG_STEPS; /* These suffice for 20 tight loops. */

struct loop_step {
    uint64_t address, stack;
    uint64_t registers[LOOP_REGISTERS];
    uint64_t condition;  /* the status flags, if it is a conditional jump */
    uint64_t targets[2]; /* of such a jump, or 0 */
    uint32_t gap;        /* the steps since the last one at its address, or 0 */
};

struct sample {
    uint32_t count, period; /* 0: it has none */
    uint32_t from;          /* The steps from this one on have that period. */
    struct loop_step steps[LONG_STEPS];
};

struct jump_target {
    uint64_t address;
    bool is_seen, is_armed;
    uint8_t before; /* the byte under its breakpoint */
};

struct loop_samples {
    uint32_t count;
    const struct sample *periodic; /* the latest with a period, or NULL */
    struct sample items[LOOP_SAMPLES];
    uint32_t target_count, phase_steps;
    struct jump_target targets[TARGETS_MOST];
};

/* Only the registers that a call preserves hold the state of a loop. */
static void registers_take(const struct tracee *tracee, uint64_t to[LOOP_REGISTERS])
{
    const struct user_regs_struct *const from = &tracee->registers;
    const uint64_t registers[LOOP_REGISTERS] = {from->rbx, from->rbp, from->r12,
                                                from->r13, from->r14, from->r15};

    memcpy(to, registers, sizeof registers);
}

bool tracer_in_loop(const struct tracee *tracee, const struct loop *loop)
{
    uint64_t registers[LOOP_REGISTERS];

    registers_take(tracee, registers);
    for (uint32_t i = 0; i < LOOP_REGISTERS; i++) {
        if ((loop->varying >> i & 1) == 0 && registers[i] != loop->registers[i])
            return false;
    }
    return tracee->registers.rip == loop->address;
}

/* So many steps in a row, up to `end`, have had the address of the step one period earlier. */
struct streak {
    uint16_t length, end;
};

/* Sets the period if the latest step completes one. Each step can, so an inner loop is found
 * wherever in the sample it begins. */
static void period_follow(struct sample *sample, struct streak streaks[PERIOD_MOST + 1])
{
    const uint32_t at = sample->count - 1;
    struct loop_step *const step = &sample->steps[at];

    for (uint32_t gap = 1; step->gap == 0 && gap <= at && gap <= PERIOD_MOST; gap++)
        step->gap = (step - gap)->address == step->address ? gap : 0;
    for (uint32_t period = 0; (step - period)->gap != 0;) {
        if ((period += (step - period)->gap) > PERIOD_MOST)
            return;
        struct streak *const streak = &streaks[period];
        *streak = (struct streak){(uint16_t)(streak->end == at ? streak->length + 1 : 1),
                                  (uint16_t)(at + 1)};
        if (streak->length + period >= octo_max_u64(SHORT_STEPS, REPEATS_LEAST * period)) {
            sample->period = period;
            sample->from = sample->count - streak->length - period;
            return;
        }
    }
}

/* False: the thread is about to stop. */
static bool sample_take(struct tracee *tracee, struct sample *sample, uint64_t most,
                        bool (*advance)(struct tracee *))
{
    struct streak streaks[PERIOD_MOST + 1] = {};

    sample->count = sample->period = sample->from = 0;
    while (sample->period == 0 && sample->count < octo_min_u64(most, LONG_STEPS)) {
        struct loop_step *const step = &sample->steps[sample->count++];
        struct instruction instruction;
        uint8_t opcode;
        *step =
            (struct loop_step){.address = tracee->registers.rip, .stack = tracee->registers.rsp};
        if (processor_fetch(tracee, &instruction, &opcode) && instruction.flow == FLOW_BRANCH) {
            step->condition = tracee->registers.eflags & STATUS_FLAGS;
            step->targets[0] = step->address + instruction.length;
            step->targets[1] = step->targets[0] + (uint64_t)(int64_t)instruction.distance;
        }
        registers_take(tracee, step->registers);
        if (!advance(tracee))
            return false;
        period_follow(sample, streaks);
    }
    return true;
}

static void targets_note(struct loop_samples *samples, const struct sample *sample)
{
    struct jump_target *const targets = samples->targets;

    for (uint32_t i = 0; i < sample->count; i++) {
        for (uint32_t k = 0; k < 2 && sample->steps[i].targets[k] != 0; k++) {
            uint32_t at = 0;
            while (at < samples->target_count && targets[at].address != sample->steps[i].targets[k])
                at++;
            if (at == samples->target_count && at < TARGETS_MOST)
                targets[samples->target_count++].address = sample->steps[i].targets[k];
        }
    }
    for (uint32_t at = 0; at < samples->target_count; at++) {
        for (uint32_t i = 0; !targets[at].is_seen && i < sample->count; i++)
            targets[at].is_seen = sample->steps[i].address == targets[at].address;
    }
}

bool loop_sample(struct tracee *tracee, struct loop_samples **samples)
{
    if (*samples == nullptr)
        *samples = calloc(1, sizeof **samples);
    struct loop_samples *const all = *samples;
    octo_assert(all != nullptr && all->count < LOOP_SAMPLES);
    struct sample *const sample = &all->items[all->count];

    if (!sample_take(tracee, sample, LONG_STEPS, tracee_step))
        return false;
    if (sample->period != 0)
        all->periodic = sample;
    return ++all->count == LOOP_SAMPLES || (sample->period != 0 && sample->from == 0);
}

static uint32_t count_of(const struct loop_step *steps, uint32_t count, uint64_t address)
{
    uint32_t found = 0;

    for (uint32_t i = 0; i < count; i++)
        found += steps[i].address == address;
    return found;
}

/* Returns the lowest of the rarest instructions in the outermost function of one period. */
static uint64_t address_of_period(const struct loop_step *steps, uint32_t period)
{
    const struct loop_step *best = steps;
    uint32_t least = UINT32_MAX;

    for (const struct loop_step *step = steps; step < steps + period; step++) {
        if (step->stack < best->stack)
            continue;
        const uint32_t count = count_of(steps, period, step->address);
        if (step->stack > best->stack || count < least ||
            (count == least && step->address < best->address)) {
            best = step;
            least = count;
        }
    }
    return best->address;
}

static bool has_address(const struct sample *sample, uint64_t address)
{
    for (uint32_t i = 0; i < sample->count; i++) {
        if (sample->steps[i].address == address)
            return true;
    }
    return false;
}

/* Returns the lowest instruction of the outermost function that all samples pass, or NULL. */
static const struct loop_step *step_in_common(const struct loop_samples *samples)
{
    const struct sample *const first = &samples->items[0];
    const struct loop_step *best = NULL;

    for (const struct loop_step *step = first->steps; step < first->steps + first->count; step++) {
        bool common = best == NULL || step->stack > best->stack ||
                      (step->stack == best->stack && step->address < best->address);
        for (uint32_t i = 1; common && i < LOOP_SAMPLES; i++)
            common = has_address(&samples->items[i], step->address);
        best = common ? step : best;
    }
    return best;
}

/* Returns the lowest of the frequent instructions of a function, and how frequent any is. The start
 * of a sample has them all. */
static uint64_t address_frequent(const struct sample *sample, uint64_t stack, uint32_t *most)
{
    uint32_t counts[SHORT_STEPS] = {0};
    uint64_t address = UINT64_MAX;

    *most = 0;
    for (uint32_t i = 0; i < SHORT_STEPS; i++) {
        if (sample->steps[i].stack == stack)
            counts[i] = count_of(sample->steps, sample->count, sample->steps[i].address);
        *most = counts[i] > *most ? counts[i] : *most;
    }
    for (uint32_t i = 0; i < SHORT_STEPS; i++) {
        if (counts[i] > 0 && 100 * counts[i] >= OFTEN_PERCENT * *most)
            address = octo_min_u64(address, sample->steps[i].address);
    }
    return address;
}

/* Without a period, the turns are long, or they take different paths. In that case a rare path
 * must not decide. If the samples then disagree, real time would choose, so there is no address. */
static uint64_t address_of_samples(const struct loop_samples *samples)
{
    const struct loop_step *const common = step_in_common(samples);
    uint32_t most;

    if (common == NULL)
        return 0;
    const uint64_t address = address_frequent(&samples->items[0], common->stack, &most);
    if (most <= RARE_MOST)
        return common->address;
    for (uint32_t i = 1; i < LOOP_SAMPLES; i++) {
        if (address_frequent(&samples->items[i], common->stack, &most) != address)
            return 0;
    }
    return address;
}

static struct loop loop_of_period(const struct sample *sample)
{
    const struct loop_step *const steps = sample->steps + sample->from;
    struct loop loop = {.address = address_of_period(steps, sample->period),
                        .only_waits = true,
                        .period = sample->period};

    for (uint32_t i = 0; sample->from + i + loop.period < sample->count; i++)
        loop.only_waits &= steps[i].condition == steps[i + loop.period].condition;
    for (uint32_t i = 0; i < loop.period; i++)
        loop.path += octo_mix(steps[i].address);
    return loop;
}

static void code_take(const struct tracee *tracee, struct loop *loop)
{
    if (!tracer_read(tracee, loop->address, loop->code, sizeof loop->code))
        loop->address = 0;
}

/* A sample that has met a loop only on its way shows that the thread does other work too. */
void loop_locate(const struct tracee *tracee, struct loop_samples *samples, struct loop *loop)
{
    const struct sample *const sample = samples->periodic;

    octo_assert(samples->count == LOOP_SAMPLES || sample != nullptr);
    if (sample == nullptr) {
        *loop = (struct loop){.address = address_of_samples(samples)};
    } else {
        *loop = loop_of_period(sample);
        loop->only_waits &= sample->from == 0;
        targets_note(samples, sample);
    }
    code_take(tracee, loop);
}

/* ---- Phases ---------------------------------------------------------------------------------- */

void loop_exits_arm(const struct tracee *tracee, struct loop_samples *samples)
{
    for (uint32_t i = 0; i < samples->target_count; i++) {
        struct jump_target *const target = &samples->targets[i];
        target->is_armed =
            !target->is_seen && tracer_breakpoint_set(tracee, target->address, &target->before);
    }
}

bool loop_exits_disarm(struct tracee *tracee, struct loop_samples *samples, bool has_trapped)
{
    bool has_left = false;

    for (uint32_t i = 0; i < samples->target_count; i++) {
        const struct jump_target *const target = &samples->targets[i];
        if (!target->is_armed)
            continue;
        tracer_breakpoint_clear(tracee, target->address, target->before);
        has_left |= has_trapped && tracee->registers.rip == target->address + 1;
    }
    if (has_left)
        tracer_jump(tracee, tracee->registers.rip - 1);
    return has_left;
}

bool loop_phase_add(struct tracee *tracee, struct loop_samples *samples, struct loop *loop)
{
    struct sample *const sample = &samples->items[0];

    (void)sample_take(tracee, sample, LONG_STEPS, tracee_step);
    targets_note(samples, sample);
    const struct loop other = sample->period != 0 ? loop_of_period(sample) : *loop;
    if (other.address < loop->address) {
        *loop = other;
        code_take(tracee, loop);
    }
    return (samples->phase_steps += sample->count) < PHASE_STEPS_MOST;
}

/* ---- Loops that wait ------------------------------------------------------------------------- */

struct turn_state {
    uint64_t words[offsetof(struct user_regs_struct, orig_rax) / sizeof(uint64_t)];
    struct user_fpregs_struct floats;
};

static bool turn_state_read(const struct tracee *tracee, struct turn_state *state)
{
    *state = (struct turn_state){.words = {0}};
    memcpy(state->words, &tracee->registers, sizeof state->words);
    return ptrace(PTRACE_GETFPREGS, tracee->tid, NULL, &state->floats) == 0;
}

/* The flags do not show the progress of a floating-point counter, a wide stride or a scan. A
 * register may hold that in only a part of the turn, so real time must not choose the place. */
bool tracer_loop_only_counts(struct tracee *tracee, const struct loop *loop)
{
    struct turn_state before, after;

    if (!loop->only_waits)
        return false;
    for (uint32_t i = 0; tracee->registers.rip != loop->address; i++) {
        if (i == loop->period || !tracee_step(tracee))
            return false;
    }
    if (!turn_state_read(tracee, &before))
        return false;
    for (uint32_t i = 0; i < loop->period; i++) {
        if (!tracee_step(tracee))
            return false;
    }
    if (!turn_state_read(tracee, &after))
        return false;
    for (size_t i = 0; i < sizeof before.words / sizeof before.words[0]; i++) {
        if (after.words[i] - before.words[i] > 1 && before.words[i] - after.words[i] > 1)
            return false;
    }
    return memcmp(&before.floats, &after.floats, sizeof before.floats) == 0;
}

/* ---- At a breakpoint ------------------------------------------------------------------------- */

/* Too few turns cannot show that a register is constant. */
static void registers_describe(const struct sample *sample, struct loop *loop)
{
    uint32_t turns = 0;

    for (const struct loop_step *step = sample->steps + sample->from;
         step < sample->steps + sample->count; step++) {
        if (step->address != loop->address)
            continue;
        if (turns++ == 0)
            memcpy(loop->registers, step->registers, sizeof loop->registers);
        for (uint32_t i = 0; i < LOOP_REGISTERS; i++)
            loop->varying |= (uint32_t)(step->registers[i] != loop->registers[i]) << i;
    }
    loop->varying |= turns < REPEATS_LEAST ? UINT32_MAX : 0;
}

/* There is room for a second start of the period, in case a phase has just ended. */
bool tracer_loop_recognize(struct tracee *tracee, const struct loop *known, struct loop *loop)
{
    struct sample *const sample = malloc(sizeof *sample);
    const uint64_t most = known->path == 0
                              ? LONG_STEPS
                              : 3 * octo_max_u64(SHORT_STEPS, REPEATS_LEAST * known->period);

    octo_assert(sample != nullptr);
    bool same = sample_take(tracee, sample, most, tracer_step) &&
                (sample->period != 0
                     ? count_of(sample->steps + sample->from, sample->period, known->address) > 0
                     : known->period == 0);
    if (same) {
        *loop = sample->period != 0 ? loop_of_period(sample) : (struct loop){};
        loop->address = known->address;
        loop->is_early = known->is_early;
        registers_describe(sample, loop);
        same = known->path == 0 || loop->path == known->path;
    }
    free(sample);
    return same;
}
