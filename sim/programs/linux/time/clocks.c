/* Clocks, CPU time and sleeping. A node's clocks follow the world's; a client's show virtual time.
 */
#include "sim/programs/linux/calls.h"

#include <sys/time.h>
#include <sys/times.h>
#include <sys/timex.h>
#include <time.h>

#define SECONDS_MAX    (1ll << 32) /* A longer time is for ever. */
#define YEAR_NS        (365ull * 86400 * OCTO_SECOND)
#define BOOT_NS        OCTO_SECOND /* The monotonic clock shows this after a boot. */
#define CLOCK_UNUSED   10          /* Linux no longer has this ID. */
#define UNSYNCED_ERROR 16000000    /* in microseconds, as adjtimex reports it without NTP */

/* The world gives a host a new offset and drift at each start, which only the wall clock shows. The
 * monotonic clock goes on from its last reading, or starts again after a loss of power. */
static void clock_rebase(struct computer *computer)
{
    struct octo_world *const world = computer->model->world;
    struct shared_clock *const clock = computer->clock;

    if (computer->halted)
        clock->monotonic_ns = BOOT_NS;
    else if (computer->clock_incarnation != 0)
        clock->monotonic_ns += world->now - computer->clock_read_at;
    else
        clock->monotonic_ns = host_clock(world, computer->node);
    computer->clock_base_ns = host_clock(world, computer->node) - clock->monotonic_ns;
    computer->clock_incarnation = world->hosts[computer->node].incarnation;
    computer->halted = false;
}

/* Readings advance the shared clock, so it may be a little ahead of the world's. */
uint64_t computer_clock(struct computer *computer)
{
    struct octo_world *const world = computer->model->world;
    uint64_t clock = BOOT_NS + world->now - computer->clock_base_ns;

    if (computer->node != 0) {
        if (computer->clock_incarnation != world->hosts[computer->node].incarnation)
            clock_rebase(computer);
        clock = host_clock(world, computer->node) - computer->clock_base_ns;
    }
    computer->clock_read_at = world->now;
    return computer->clock->monotonic_ns = octo_max_u64(computer->clock->monotonic_ns, clock);
}

static void wall_stepped(struct computer *computer)
{
    for (const struct process *process = computer->processes; process != NULL;
         process = process->next) {
        for (struct thread *thread = process->threads; thread != NULL; thread = thread->next) {
            if (thread->wait != WAIT_NONE && thread->deadline_is_wall)
                thread_wake(thread);
        }
    }
    timers_wall_stepped(computer);
}

uint64_t computer_wall(struct computer *computer)
{
    struct octo_world *const world = computer->model->world;
    const uint64_t clock = computer_clock(computer);
    const uint64_t elapsed = computer->node != 0 ? host_wall(world, &world->hosts[computer->node],
                                                             computer->clock_base_ns) -
                                                       WALL_START_NS
                                                 : computer->clock_base_ns;
    const uint64_t offset = computer->model->settings.date_ns + elapsed;

    if (offset != computer->clock->wall_offset_ns) {
        computer->clock->wall_offset_ns = offset;
        wall_stepped(computer);
    }
    return clock + offset;
}

void linux_clocks_look(struct linux_model *model)
{
    for (octo_node_id id = 1; id <= model->world->options.node_count; id++) {
        if (model->computers[id]->processes != NULL && !model->computers[id]->powerless)
            (void)computer_wall(model->computers[id]);
    }
}

octo_time_ns computer_reaches(struct computer *computer, uint64_t clock)
{
    struct octo_world *const world = computer->model->world;
    const uint64_t now = computer_clock(computer);

    if (computer->node == 0)
        return octo_max_u64(clock + computer->clock_base_ns, BOOT_NS + world->now + 1) - BOOT_NS;
    /* A thread that wakes too early waits again. */
    return host_clock_reaches(world, computer->node,
                              octo_min_u64(octo_max_u64(clock, now), now + 3600 * OCTO_SECOND) +
                                  computer->clock_base_ns);
}

uint64_t thread_time_left(struct thread *thread)
{
    if (thread->deadline == OCTO_NEVER)
        return OCTO_NEVER;
    const uint64_t now = thread->deadline_is_wall ? computer_wall(thread->computer)
                                                  : computer_clock(thread->computer);
    return thread->deadline > now ? thread->deadline - now : 0;
}

/* ---- IDs of clocks --------------------------------------------------------------------------- */

/* A negative ID has the complement of a process or thread ID above three bits: one that is set for
 * a thread, and two for the kind of CPU time. */
static bool cpu_clock_find(struct thread *thread, int id, struct clock_source *source)
{
    const int owner = ~id >> 3;

    if ((id & 3) == 3)
        return false;
    if ((id & 4) == 0) {
        *source = (struct clock_source){CLOCK_KIND_CPU, .process = process_find(thread, owner)};
        return source->process != NULL;
    }
    struct thread *const named = owner == 0 ? thread : thread_find(thread->computer, owner);
    *source = (struct clock_source){CLOCK_KIND_CPU, thread->process, named};
    return named != NULL && named->process == thread->process;
}

bool clock_find(struct thread *thread, int id, struct clock_source *source)
{
    const bool wall = id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE ||
                      id == CLOCK_REALTIME_ALARM || id == CLOCK_TAI;

    if (id < 0)
        return cpu_clock_find(thread, id, source);
    if (id == CLOCK_PROCESS_CPUTIME_ID || id == CLOCK_THREAD_CPUTIME_ID)
        *source = (struct clock_source){CLOCK_KIND_CPU, thread->process,
                                        id == CLOCK_THREAD_CPUTIME_ID ? thread : NULL};
    else
        *source = (struct clock_source){.kind = wall ? CLOCK_KIND_WALL : CLOCK_KIND_MONOTONIC};
    return id <= CLOCK_TAI && id != CLOCK_UNUSED;
}

uint64_t clock_read(struct computer *computer, const struct clock_source *source)
{
    if (source->kind == CLOCK_KIND_CPU)
        return source->thread != NULL ? source->thread->cpu_ns : source->process->cpu_ns;
    return source->kind == CLOCK_KIND_WALL ? computer_wall(computer) : computer_clock(computer);
}

int clock_check_timers(int id)
{
    if (id == CLOCK_MONOTONIC_RAW || id == CLOCK_REALTIME_COARSE || id == CLOCK_MONOTONIC_COARSE)
        return -EOPNOTSUPP;
    return id == CLOCK_REALTIME_ALARM || id == CLOCK_BOOTTIME_ALARM ? -EPERM : 0;
}

int guest_time(const struct thread *thread, guest_ptr address, uint64_t unit, uint64_t *ns)
{
    int64_t time[2];

    octo_assert(unit == 1 || unit == US);
    *ns = OCTO_NEVER;
    if (address == 0)
        return 0;
    if (guest_read(thread, address, time, sizeof time) != 0)
        return -EFAULT;
    if (time[0] < 0 || time[1] < 0 || (unit == 1 && time[1] >= (int64_t)OCTO_SECOND))
        return -EINVAL;
    if (time[0] < SECONDS_MAX && time[1] < SECONDS_MAX)
        *ns = (uint64_t)time[0] * OCTO_SECOND + (uint64_t)time[1] * unit;
    return 0;
}

int guest_write_time(const struct thread *thread, guest_ptr address, uint64_t unit, uint64_t ns)
{
    const uint64_t time[2] = {ns / OCTO_SECOND, ns % OCTO_SECOND / unit};

    return guest_write_if(thread, address, time, sizeof time);
}

/* ---- Readings -------------------------------------------------------------------------------- */

static uint64_t reading(struct thread *thread, enum clock_kind kind)
{
    thread->computer->clock->monotonic_ns += TRACER_READING_NS;
    return clock_read(thread->computer, &(struct clock_source){.kind = kind});
}

int64_t call_clock_gettime(struct thread *thread, int clock, guest_ptr time)
{
    struct clock_source source;

    if (!clock_find(thread, clock, &source))
        return -EINVAL;
    if (time == 0)
        return -EFAULT;
    thread->found_nothing = source.kind == CLOCK_KIND_CPU;
    return guest_write_time(thread, time, 1,
                            source.kind == CLOCK_KIND_CPU ? clock_read(thread->computer, &source)
                                                          : reading(thread, source.kind));
}

int64_t call_clock_getres(struct thread *thread, int clock, guest_ptr resolution)
{
    struct clock_source source;

    return clock_find(thread, clock, &source) ? guest_write_time(thread, resolution, 1, 1)
                                              : -EINVAL;
}

int64_t call_gettimeofday(struct thread *thread, guest_ptr time, guest_ptr zone)
{
    if (guest_write_time(thread, time, US, reading(thread, CLOCK_KIND_WALL)) != 0)
        return -EFAULT;
    return guest_write_if(thread, zone, &(struct timezone){0}, sizeof(struct timezone));
}

int64_t call_time(struct thread *thread, guest_ptr time)
{
    const int64_t seconds = (int64_t)(reading(thread, CLOCK_KIND_WALL) / OCTO_SECOND);

    return guest_write_if(thread, time, &seconds, sizeof seconds) != 0 ? -EFAULT : seconds;
}

static struct timeval timeval_of(uint64_t ns)
{
    return (struct timeval){(time_t)(ns / OCTO_SECOND), (suseconds_t)(ns % OCTO_SECOND / US)};
}

/* No daemon keeps the clocks of the computers together, so each says that it is not synchronized.
 */
int64_t call_adjtimex(struct thread *thread, guest_ptr state)
{
    struct timex timex;

    if (guest_read(thread, state, &timex, sizeof timex) != 0)
        return -EFAULT;
    const unsigned modes = timex.modes;
    if (modes != 0 && modes != ADJ_OFFSET_SS_READ)
        return model_refuse(thread, EPERM, "adjtimex");
    memset(&timex, 0, sizeof timex);
    timex.modes = modes;
    timex.maxerror = timex.esterror = UNSYNCED_ERROR;
    timex.status = STA_UNSYNC;
    timex.precision = 1;
    timex.tick = TICK_NS / US;
    timex.time = timeval_of(reading(thread, CLOCK_KIND_WALL));
    return guest_write(thread, state, &timex, sizeof timex) != 0 ? -EFAULT : TIME_ERROR;
}

int64_t call_clock_adjtime(struct thread *thread, int clock, guest_ptr state)
{
    struct clock_source source;

    if (!clock_find(thread, clock, &source))
        return -EINVAL;
    return clock == CLOCK_REALTIME ? call_adjtimex(thread, state) : -EOPNOTSUPP;
}

/* ---- CPU time -------------------------------------------------------------------------------- */

void thread_charge(struct thread *thread, uint64_t ns)
{
    thread->cpu_ns += ns;
    thread->process->cpu_ns += ns;
    thread->computer->cpu_ns += ns;
}

int guest_write_usage(const struct thread *thread, guest_ptr address, uint64_t cpu_ns)
{
    const struct rusage usage = {.ru_utime = timeval_of(cpu_ns)};

    return guest_write_if(thread, address, &usage, sizeof usage);
}

int64_t call_times(struct thread *thread, guest_ptr times)
{
    const struct tms ticks = {.tms_utime = (clock_t)(thread->process->cpu_ns / TICK_NS),
                              .tms_cutime = (clock_t)(thread->process->children_cpu_ns / TICK_NS)};

    thread->found_nothing = true;
    if (guest_write_if(thread, times, &ticks, sizeof ticks) != 0)
        return -EFAULT;
    return (int64_t)(reading(thread, CLOCK_KIND_MONOTONIC) / TICK_NS);
}

int64_t call_getrusage(struct thread *thread, int who, guest_ptr usage)
{
    if (who != RUSAGE_SELF && who != RUSAGE_CHILDREN && who != RUSAGE_THREAD)
        return -EINVAL;
    if (usage == 0)
        return -EFAULT;
    thread->found_nothing = true;
    if (who == RUSAGE_CHILDREN)
        return guest_write_usage(thread, usage, thread->process->children_cpu_ns);
    return guest_write_usage(thread, usage,
                             who == RUSAGE_THREAD ? thread->cpu_ns : thread->process->cpu_ns);
}

/* ---- Sleeping -------------------------------------------------------------------------------- */

/* A sleep may last longer than it should. Runtimes such as Go's poll with sleeps of 20 us, and
 * would spend most of a run on that. */
#define SLEEP_LEAST_NS OCTO_MS
#define YIELD_CPU_NS   (100 * US) /* A yield lasts about this long. */

static int64_t sleep_begin(struct thread *thread, int clock, bool absolute, guest_ptr time)
{
    struct clock_source source;
    uint64_t ns;

    if (!clock_find(thread, clock, &source) || source.thread == thread)
        return -EINVAL;
    if (time == 0)
        return -EFAULT;
    int error = clock_check_timers(clock);
    if (error != 0 || (error = guest_time(thread, time, 1, &ns)) != 0)
        return error;
    if (source.kind == CLOCK_KIND_CPU)
        return model_refuse(thread, EOPNOTSUPP, "clock_nanosleep on CPU time");
    if (absolute)
        thread_deadline(thread, ns, source.kind == CLOCK_KIND_WALL);
    else
        thread_timeout(thread, octo_max_u64(ns, SLEEP_LEAST_NS));
    return 0;
}

int64_t call_clock_nanosleep(struct thread *thread, int clock, int flags, guest_ptr time,
                             guest_ptr remaining)
{
    const bool absolute = (flags & TIMER_ABSTIME) != 0;
    const int64_t error = thread->retry ? 0 : sleep_begin(thread, clock, absolute, time);

    if (error != 0)
        return error;
    const int64_t result = thread_wait(thread, WAIT_SLEEP, INTERRUPT_FAILS, 0);
    if (result == -EINTR && !absolute &&
        guest_write_time(thread, remaining, 1,
                         octo_min_u64(thread_time_left(thread), 100 * YEAR_NS)) != 0)
        return -EFAULT;
    return result;
}

int64_t call_nanosleep(struct thread *thread, guest_ptr time, guest_ptr remaining)
{
    return call_clock_nanosleep(thread, CLOCK_MONOTONIC, 0, time, remaining);
}

/* A yield takes time, or a thread that waits by yielding would stop the clock. */
int64_t call_sched_yield(struct thread *thread)
{
    if (!thread->retry)
        thread_charge(thread, YIELD_CPU_NS);
    thread_timeout(thread, 1);
    return thread_wait(thread, WAIT_SLEEP, INTERRUPT_NEVER, 0);
}
