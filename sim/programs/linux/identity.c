/* What a program learns of its computer and its user. It is the same on every host. */
#include "sim/programs/linux/calls.h"

#include <linux/capability.h>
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

/* ---- The user -------------------------------------------------------------------------------- */

int64_t call_getresuid(struct thread *thread, guest_ptr real, guest_ptr effective, guest_ptr saved)
{
    const uint32_t id = TRACER_USER;

    if (guest_write(thread, real, &id, sizeof id) != 0 ||
        guest_write(thread, effective, &id, sizeof id) != 0)
        return -EFAULT;
    return guest_write(thread, saved, &id, sizeof id);
}

int64_t call_getgroups(struct thread *thread, int count)
{
    (void)thread;
    return count < 0 ? -EINVAL : 0;
}

/* The user and its group have one ID, and no privilege to change it. */
int64_t call_setuid(struct thread *thread, uint32_t id)
{
    (void)thread;
    if (id == UINT32_MAX)
        return -EINVAL;
    return id == TRACER_USER ? 0 : -EPERM;
}

static bool id_stays(uint32_t id)
{
    return id == TRACER_USER || id == UINT32_MAX;
}

int64_t call_setresuid(struct thread *thread, uint32_t real, uint32_t effective, uint32_t saved)
{
    (void)thread;
    return id_stays(real) && id_stays(effective) && id_stays(saved) ? 0 : -EPERM;
}

int64_t call_setreuid(struct thread *thread, uint32_t real, uint32_t effective)
{
    return call_setresuid(thread, real, effective, UINT32_MAX);
}

/* Returns how many sets of 32 capabilities the header asks for, or a negative errno. */
static int capability_sets(const struct thread *thread, guest_ptr address)
{
    struct __user_cap_header_struct header;

    if (guest_read(thread, address, &header, sizeof header) != 0)
        return -EFAULT;
    if (header.version != _LINUX_CAPABILITY_VERSION_1 &&
        header.version != _LINUX_CAPABILITY_VERSION_2 &&
        header.version != _LINUX_CAPABILITY_VERSION_3) {
        header.version = _LINUX_CAPABILITY_VERSION_3;
        (void)guest_write(thread, address, &header.version, sizeof header.version);
        return -EINVAL;
    }
    if (header.pid != 0 && thread_find(thread->computer, header.pid) == NULL)
        return -ESRCH;
    return header.version == _LINUX_CAPABILITY_VERSION_1 ? 1 : _LINUX_CAPABILITY_U32S_3;
}

static const struct __user_cap_data_struct no_capabilities[_LINUX_CAPABILITY_U32S_3];

int64_t call_capget(struct thread *thread, guest_ptr header, guest_ptr data)
{
    const int sets = capability_sets(thread, header);

    if (data == 0 && sets != -EFAULT) /* The program only asks for the version. */
        return 0;
    if (sets < 0)
        return sets;
    return guest_write(thread, data, no_capabilities, (size_t)sets * sizeof *no_capabilities);
}

int64_t call_capset(struct thread *thread, guest_ptr header, guest_ptr data)
{
    struct __user_cap_data_struct wanted[_LINUX_CAPABILITY_U32S_3] = {0};
    const int sets = capability_sets(thread, header);

    if (sets < 0)
        return sets;
    if (guest_read(thread, data, wanted, (size_t)sets * sizeof *wanted) != 0)
        return -EFAULT;
    return memcmp(wanted, no_capabilities, sizeof wanted) == 0 ? 0 : -EPERM;
}
