/* This describes the loop of a thread that computes without end, from samples of its steps.
 *
 * Real time chooses when a sample begins, so the description uses only what all samples of a loop
 * have in common: an instruction that runs regularly in the outermost function, and the registers
 * that are the same whenever it does. In an interpreter, those tell one loop from another. */
#include "kernel/kernel.h"
#include "sim/programs/tracer/decode.h"
#include "sim/programs/tracer/state.h"

#include <stdlib.h>

#define SAMPLE_STEPS  2400u
#define STEPS         (LOOP_SAMPLES * SAMPLE_STEPS)
#define REPEATS_LEAST 3u  /* of a period, or of an instruction, in one sample */
#define OFTEN_PERCENT 71u /* of the most frequent instruction; it is no simple fraction */

struct loop_step {
    uint64_t address, stack;
    uint64_t registers[LOOP_REGISTERS];
    uint64_t condition; /* the status flags, if it is a conditional jump */
};

struct loop_samples {
    uint32_t count;
    struct loop_step steps[STEPS];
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

uint32_t loop_sample(struct tracee *tracee, struct loop_samples **samples)
{
    if (*samples == NULL)
        *samples = calloc(1, sizeof **samples);
    octo_assert(*samples != NULL && (*samples)->count < LOOP_SAMPLES);
    struct loop_step *const steps = (*samples)->steps + (size_t)(*samples)->count * SAMPLE_STEPS;

    for (uint32_t i = 0; i < SAMPLE_STEPS; i++) {
        struct instruction instruction;
        uint8_t opcode;
        const bool branches =
            processor_fetch(tracee, &instruction, &opcode) && instruction.flow == FLOW_BRANCH;
        steps[i] =
            (struct loop_step){.address = tracee->registers.rip,
                               .stack = tracee->registers.rsp,
                               .condition = branches ? tracee->registers.eflags & STATUS_FLAGS : 0};
        registers_take(tracee, steps[i].registers);
        if (!tracee_step(tracee))
            return (*samples)->count;
    }
    return ++(*samples)->count;
}

/* Returns the number of steps after which a sample repeats its instructions, or 0. */
static uint32_t period_of(const struct loop_step *steps)
{
    for (uint32_t period = 1; period <= SAMPLE_STEPS / REPEATS_LEAST; period++) {
        uint32_t at = period;
        while (at < SAMPLE_STEPS && steps[at].address == steps[at - period].address)
            at++;
        if (at == SAMPLE_STEPS)
            return period;
    }
    return 0;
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
        const uint32_t count = count_of(steps, period, step->address);
        if (step->stack > best->stack ||
            (step->stack == best->stack &&
             (count < least || (count == least && step->address < best->address)))) {
            best = step;
            least = count;
        }
    }
    return best->address;
}

/* Without a period, it is the lowest of the frequent instructions of the outermost function. */
static uint64_t address_of_samples(const struct loop_step *steps)
{
    uint32_t counts[SAMPLE_STEPS], most = 0;
    uint64_t stack = 0, address = 0;

    for (uint32_t i = 0; i < SAMPLE_STEPS; i++) {
        counts[i] = count_of(steps, STEPS, steps[i].address);
        if (counts[i] < REPEATS_LEAST * LOOP_SAMPLES || steps[i].stack < stack)
            continue;
        most = steps[i].stack > stack || counts[i] > most ? counts[i] : most;
        stack = steps[i].stack;
    }
    for (uint32_t i = 0; i < SAMPLE_STEPS; i++) {
        if (steps[i].stack == stack && 100 * counts[i] >= OFTEN_PERCENT * most &&
            (address == 0 || steps[i].address < address))
            address = steps[i].address;
    }
    return address;
}

static void registers_describe(const struct loop_step *steps, struct loop *loop)
{
    bool first = true;

    for (const struct loop_step *step = steps; step < steps + STEPS; step++) {
        if (step->address != loop->address)
            continue;
        if (first)
            memcpy(loop->registers, step->registers, sizeof loop->registers);
        for (uint32_t i = 0; i < LOOP_REGISTERS; i++)
            loop->varying |= (uint32_t)(step->registers[i] != loop->registers[i]) << i;
        first = false;
    }
}

void loop_describe(const struct tracee *tracee, const struct loop_samples *samples,
                   struct loop *loop)
{
    const struct loop_step *steps = samples->steps;
    uint32_t period = 0;

    octo_assert(samples->count == LOOP_SAMPLES);
    while (steps < samples->steps + STEPS && (period = period_of(steps)) == 0)
        steps += SAMPLE_STEPS;
    *loop = (struct loop){.address = period != 0 ? address_of_period(steps, period)
                                                 : address_of_samples(samples->steps),
                          .only_waits = period != 0};
    for (uint32_t i = period; period != 0 && i < SAMPLE_STEPS; i++)
        loop->only_waits &= steps[i].condition == steps[i - period].condition;
    registers_describe(samples->steps, loop);
    if (!tracer_read(tracee, loop->address, loop->code, sizeof loop->code))
        loop->address = 0;
}
