#include "sim/machine/host_reads.h"

#include "common/text/text.h"
#include "sim/machine/guard_state.h"
#include "sim/world/trace.h"
#include "sim/world/trap.h"

#include <stdio.h>

constexpr octo_time_ns YEAR_NS = 365 * 86400 * OCTO_SECOND;
constexpr uint32_t PID_COUNT = 1u << 30;
/* A step of a clock is up to 2^10 to 2^27 ns, so durations differ in each unit up to 100 ms. */
constexpr uint32_t STEP_BITS_MIN = 10;
constexpr uint32_t STEP_BITS_COUNT = 18;

/* The first sources are the clocks. */
enum { SOURCE_RANDOM = HOST_CLOCK_COUNT, SOURCE_PID };

thread_local const struct octo_machine_context *host_reader;

bool host_reads_simulated(void)
{
    return guard_place()->call != nullptr && !octo_wrap_suspended;
}

static struct host_reads *reads_of_world(void)
{
    return &guard_place()->world->guard->host;
}

static struct host_view *view_of_reader(void)
{
    struct guard *const guard = guard_place()->world->guard;
    struct host_view *const view =
        host_reader != nullptr ? states_host(&guard->states, host_reader) : nullptr;

    return view != nullptr ? view : &guard->host.stateless;
}

static uint64_t key_of(const struct host_view *view, unsigned source)
{
    return octo_mix(octo_mix(octo_mix(guard_place()->world->options.seed) + view->number) + source);
}

static void note(const char *function)
{
    struct host_read *const noted = reads_of_world()->noted;
    const struct host_read read = {function, guard_place()->call};
    uint32_t at = 0;

    /* What a client reads only chooses its command. */
    if (host_reader == nullptr && guard_place()->command == nullptr)
        return;
    while (at < HOST_READS_NOTED - 1 && noted[at].function != nullptr &&
           (strcmp(noted[at].function, function) != 0 ||
            strcmp(noted[at].callback, read.callback) != 0))
        at++;
    memmove(noted + 1, noted, at * sizeof *noted);
    noted[0] = read;
}

/* ---- Values ---------------------------------------------------------------------------------- */

octo_time_ns host_clock_pass(enum host_clock clock, octo_time_ns duration)
{
    struct host_view *const view = view_of_reader();
    const uint64_t key = key_of(view, clock);
    const octo_time_ns start =
        clock == HOST_CLOCK_WALL ? HOST_WALL_MIN_NS + key % (60 * YEAR_NS) : key % (4 * YEAR_NS);

    view->elapsed_ns[clock] += duration;
    return start + guard_place()->world->now + view->elapsed_ns[clock];
}

octo_time_ns host_read_clock(const char *function, enum host_clock clock)
{
    const uint64_t random = octo_mix(host_clock_pass(clock, 0));
    const uint64_t most = UINT64_C(1) << (STEP_BITS_MIN + (random >> 32) % STEP_BITS_COUNT);

    note(function);
    return host_clock_pass(clock, 1 + random % most);
}

uint64_t host_read_random(const char *function)
{
    struct host_view *const view = view_of_reader();

    note(function);
    view->draws++;
    return octo_mix(key_of(view, SOURCE_RANDOM) + view->draws);
}

pid_t host_read_pid(const char *function)
{
    note(function);
    return HOST_PID_MIN + (pid_t)(key_of(view_of_reader(), SOURCE_PID) % PID_COUNT);
}

void host_generator_seed(enum host_generator generator)
{
    reads_of_world()->seeded[generator] = guard_place()->world->calls;
}

bool host_generator_is_seeded(enum host_generator generator)
{
    return reads_of_world()->seeded[generator] == guard_place()->world->calls;
}

/* ---- Verdicts -------------------------------------------------------------------------------- */

void host_reads_explain(const struct host_reads *reads, struct octo_verdict *verdict)
{
    constexpr uint32_t explained = DIVERGENCE | PROPERTY_BIT(MACHINE) | PROPERTY_BIT(OUTCOME);
    char list[OCTO_WHY_BYTES / 2] = "", report[OCTO_WHY_BYTES];

    if (reads->noted[0].function == nullptr || (explained >> verdict->property & 1) == 0 ||
        trap_get()->call.number != 0)
        return;
    for (uint32_t i = 0; i < HOST_READS_NOTED && reads->noted[i].function != nullptr; i++)
        octo_append(list, sizeof list, "%s%s in %s", i > 0 ? ", " : "", reads->noted[i].function,
                    reads->noted[i].callback);
    (void)snprintf(
        report, sizeof report,
        SAY_NOTE("the machine has read the host, which differs between nodes (%s), and "), list);
    verdict_extend(verdict, verdict->property, report, "");
}
