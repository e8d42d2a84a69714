/* What a program learns of its computer. It is the same on every host. */
#include "sim/programs/linux/calls.h"

#include <sys/personality.h>
#include <sys/random.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>

#define RANDOM_BYTES_MAX (32u << 20) /* in one call */

int64_t call_uname(struct thread *thread, guest_ptr names)
{
    struct utsname own = {"Linux", "", LINUX_RELEASE, LINUX_BUILD, "x86_64", "(none)"};

    memcpy(own.nodename, thread->computer->name, sizeof thread->computer->name);
    return guest_write(thread, names, &own, sizeof own);
}

int64_t call_sysinfo(struct thread *thread, guest_ptr facts)
{
    struct sysinfo info;

    memset(&info, 0, sizeof info);
    info.uptime = (long)((computer_clock(thread->computer) + OCTO_SECOND - 1) / OCTO_SECOND);
    info.totalram = MEMORY_BYTES;
    info.freeram = MEMORY_BYTES - memory_used(thread->computer);
    info.procs = (uint16_t)thread->computer->thread_count;
    info.mem_unit = 1;
    return guest_write(thread, facts, &info, sizeof info);
}

int64_t call_getrandom(struct thread *thread, guest_ptr buffer, size_t size, uint32_t flags)
{
    const uint32_t sources = GRND_RANDOM | GRND_INSECURE;
    uint8_t *const bytes = model_of(thread)->scratch;
    size_t done = 0;

    if ((flags & ~(sources | GRND_NONBLOCK)) != 0 || (flags & sources) == sources)
        return -EINVAL;
    while (done < octo_min_u64(size, RANDOM_BYTES_MAX)) {
        const size_t piece = octo_min_u64(size - done, SCRATCH_BYTES);
        model_random(thread->computer, bytes, piece);
        if (guest_write(thread, buffer + done, bytes, piece) != 0)
            return done > 0 ? (int64_t)done : -EFAULT;
        done += piece;
    }
    return (int64_t)done;
}

/* Addresses are never random, so programs that ask for that have it. */
int64_t call_personality(struct thread *thread, uint32_t persona)
{
    const uint32_t old = thread->process->options.personality;

    if (persona == UINT32_MAX)
        return old;
    if ((persona & ~(uint32_t)ADDR_NO_RANDOMIZE) != 0)
        return model_refuse(thread, EINVAL, "personality");
    thread->process->options.personality = persona;
    return old;
}
