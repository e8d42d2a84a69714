/* This describes the loop of a thread that computes without end, from samples of its steps.
 *
 * Real time chooses when a sample begins, so the description uses only what all samples of a loop
 * have in common: an instruction that runs regularly in the outermost function, and the registers
 * that are the same whenever it does. In an interpreter, those tell one loop from another. */
#include "kernel/kernel.h"
#include "sim/programs/tracer/decode.h"
#include "sim/programs/tracer/state.h"

#include <stdlib.h>
#include <sys/ptrace.h>

/* A sample is long if a short one has no period, and no earlier one has had any. */
#define SHORT_STEPS   2400u
#define LONG_STEPS    24000u
#define REPEATS_LEAST 3u  /* of a period in one sample */
#define RARE_MOST     30u /* visits of an instruction in a long sample */
#define OFTEN_PERCENT 71u /* of the most frequent instruction; it is no simple fraction */

struct loop_step {
    uint64_t address, stack;
    uint64_t registers[LOOP_REGISTERS];
    uint64_t condition; /* the status flags, if it is a conditional jump */
};

struct sample {
    uint32_t count, period; /* 0: it has none */
    struct loop_step steps[LONG_STEPS];
};

struct loop_samples {
    uint32_t count;
    const struct sample *periodic; /* the first with a period, or NULL */
    struct sample items[LOOP_SAMPLES];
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

/* Returns the number of steps after which a sample repeats its instructions, or 0. */
static uint32_t period_of(const struct sample *sample)
{
    for (uint32_t period = 1; period <= sample->count / REPEATS_LEAST; period++) {
        uint32_t at = period;
        while (at < sample->count &&
               sample->steps[at].address == sample->steps[at - period].address)
            at++;
        if (at == sample->count)
            return period;
    }
    return 0;
}

/* False: the thread is about to stop. */
static bool sample_extend(struct tracee *tracee, struct sample *sample, uint32_t count,
                          bool (*advance)(struct tracee *))
{
    while (sample->count < count) {
        struct loop_step *const step = &sample->steps[sample->count++];
        struct instruction instruction;
        uint8_t opcode;
        const bool branches =
            processor_fetch(tracee, &instruction, &opcode) && instruction.flow == FLOW_BRANCH;
        *step =
            (struct loop_step){.address = tracee->registers.rip,
                               .stack = tracee->registers.rsp,
                               .condition = branches ? tracee->registers.eflags & STATUS_FLAGS : 0};
        registers_take(tracee, step->registers);
        if (!advance(tracee))
            return false;
    }
    sample->period = period_of(sample);
    return true;
}

uint32_t loop_sample(struct tracee *tracee, struct loop_samples **samples)
{
    if (*samples == NULL)
        *samples = calloc(1, sizeof **samples);
    struct loop_samples *const all = *samples;
    octo_assert(all != NULL && all->count < LOOP_SAMPLES);
    struct sample *const sample = &all->items[all->count];
    const uint32_t turn = all->periodic != NULL ? all->periodic->period : 0;

    sample->count = 0;
    if (!sample_extend(tracee, sample, (uint32_t)octo_max_u64(SHORT_STEPS, turn), tracee_step) ||
        (sample->period == 0 && turn == 0 &&
         !sample_extend(tracee, sample, LONG_STEPS, tracee_step)))
        return all->count;
    if (sample->period != 0 && turn == 0)
        all->periodic = sample;
    return ++all->count;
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

/* A rare path, such as V8's call for its budget, may leave another value in a register. Real time
 * decides whether a sample has that path, so only a step that follows a usual turn counts. A sample
 * with less than two turns cannot show that, and one that begins at a breakpoint need not. */
static bool follows_usual_turn(const struct loop_samples *samples, const struct sample *sample,
                               const struct loop_step *step)
{
    const uint32_t period = samples->periodic != NULL ? samples->periodic->period : 0;

    if (samples->count < LOOP_SAMPLES || sample->count < 2 * period)
        return true;
    return step - sample->steps >= period && (step - period)->address == step->address;
}

static void registers_describe(const struct loop_samples *samples, struct loop *loop)
{
    bool first = true;

    for (const struct sample *sample = samples->items; sample < samples->items + LOOP_SAMPLES;
         sample++) {
        for (const struct loop_step *step = sample->steps; step < sample->steps + sample->count;
             step++) {
            if (step->address != loop->address || !follows_usual_turn(samples, sample, step))
                continue;
            if (first)
                memcpy(loop->registers, step->registers, sizeof loop->registers);
            for (uint32_t i = 0; i < LOOP_REGISTERS; i++)
                loop->varying |= (uint32_t)(step->registers[i] != loop->registers[i]) << i;
            first = false;
        }
    }
}

void loop_describe(const struct tracee *tracee, const struct loop_samples *samples,
                   struct loop *loop)
{
    const struct sample *const sample = samples->periodic;

    octo_assert(samples->count == LOOP_SAMPLES || sample != NULL);
    *loop =
        (struct loop){.address = sample != NULL ? address_of_period(sample->steps, sample->period)
                                                : address_of_samples(samples),
                      .only_waits = sample != NULL};
    for (uint32_t i = 0; sample != NULL && i + sample->period < sample->count; i++)
        loop->only_waits &=
            sample->steps[i].condition == sample->steps[i + sample->period].condition;
    for (; sample != NULL && loop->period < sample->period; loop->period++)
        loop->path += octo_mix(sample->steps[loop->period].address);
    registers_describe(samples, loop);
    if (!tracer_read(tracee, loop->address, loop->code, sizeof loop->code))
        loop->address = 0;
}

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
bool loop_only_counts(struct tracee *tracee, const struct loop_samples *samples)
{
    struct turn_state before, after;

    if (samples == NULL || samples->periodic == NULL)
        return false;
    const uint64_t address = address_of_period(samples->periodic->steps, samples->periodic->period);
    for (uint32_t i = 0; tracee->registers.rip != address; i++) {
        if (i == samples->periodic->period || !tracee_step(tracee))
            return false;
    }
    if (!turn_state_read(tracee, &before))
        return false;
    for (uint32_t i = 0; i < samples->periodic->period; i++) {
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

/* This sample begins at a breakpoint, not at a moment of real time, so one is enough. */
bool tracer_loop_recognize(struct tracee *tracee, const struct loop *known, struct loop *loop)
{
    struct loop_samples *const samples = calloc(1, sizeof *samples);

    octo_assert(samples != NULL);
    octo_assert(known->only_waits);
    struct sample *const sample = &samples->items[0];
    const uint32_t turns = (uint32_t)octo_max_u64(REPEATS_LEAST, SHORT_STEPS / known->period);
    bool same = sample_extend(tracee, sample, turns * known->period, tracer_step) &&
                sample->period == known->period;
    if (same) {
        samples->periodic = sample;
        loop_describe(tracee, samples, loop);
        same = loop->only_waits && loop->address == known->address && loop->path == known->path &&
               loop_only_counts(tracee, samples);
    }
    free(samples);
    return same;
}
