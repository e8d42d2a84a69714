/* Some seeds of a test preempt a thread just after it has released a lock. That is where it may go
 * on with a value that it has read under the lock, while another thread changes it.
 *
 * Nothing marks a lock in machine code. A thread is taken to acquire a word by a
 * compare-and-exchange, and to release it by its next atomic instruction on that word, unless that
 * stores another value than the word had before. A release may also go unseen, as a plain store
 * does. The thread is then preempted just before it acquires the word again.
 *
 * Each word has a random rank, like the priorities of PCT. While one thread is delayed, another is
 * preempted only at a word with a higher rank, and then goes on after the first. So if the other
 * thread releases k other locks before it takes the same one, it overtakes with a chance of at
 * least 1 / (k + 1). */
#include "sim/programs/linux/threads/threads.h"
#include "sim/scenario/programs.h"

constexpr uint32_t CERTAIN_PPM = 1'000'000;
constexpr uint32_t SEEDS_TURN = 6;
constexpr uint32_t AIMING_SEEDS = 0b001100; /* Bit n stands for the seeds n + 1, n + 7 and so on. */

bool locks_are_aimed_at(const struct linux_model *model)
{
    return model->settings.tests_threads && !model->world->is_reference &&
           (AIMING_SEEDS >> (model->world->options.seed - 1) % SEEDS_TURN & 1) != 0;
}

/* A delay changes nothing unless another thread can use it. */
static bool has_rival(const struct thread *thread)
{
    const octo_time_ns soon = model_of(thread)->world->now + PREEMPTION_MOST_NS;

    for (const struct thread *other = thread->process->threads; other != nullptr;
         other = other->next) {
        if (other != thread && other->wake <= soon)
            return true;
    }
    return false;
}

/* The locks of an allocator or an interpreter are released all the time, so they soon rest. */
struct lock_chance lock_use(const struct thread *thread, uint64_t visitor)
{
    struct space_threads *const threads = &thread->process->space->threads;
    const struct octo_world *const world = model_of(thread)->world;
    const struct memory_access access = thread_access(thread);
    struct lock_word *const word =
        &threads->locks[octo_mix(access.address) % (sizeof threads->locks / sizeof *word)];
    const bool holds = word->address == access.address && word->holder == (uint32_t)visitor;
    const bool retakes = holds && access.compares && access.expected == word->free;
    const bool releases = holds && !retakes && (!access.exchanges || access.stored == word->free);

    if (access.address == 0 || (!holds && !access.compares))
        return (struct lock_chance){};
    if (word->address != access.address)
        *word = (struct lock_word){.address = access.address};
    word->holder = releases || !access.compares ? 0 : (uint32_t)visitor;
    word->free = access.expected;
    if (!releases && !retakes)
        return (struct lock_chance){};
    word->releases = (uint16_t)octo_min_u64(word->releases + 1u, UINT16_MAX);
    const uint64_t rank = model_draw(thread->computer, DRAW_SITES, access.address, 0) | 1;
    if (!has_rival(thread) || (world->now < threads->paused_until && rank <= threads->paused_rank))
        return (struct lock_chance){};
    return (struct lock_chance){CERTAIN_PPM / word->releases / word->releases, releases, rank};
}

void lock_pause(const struct thread *thread, uint64_t rank, octo_time_ns delay)
{
    thread->process->space->threads.paused_rank = rank;
    thread->process->space->threads.paused_until = model_of(thread)->world->now + delay;
}
