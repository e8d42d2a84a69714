/* What a program learns of its computer and its user. It is the same on every host. */
#include "sim/programs/linux/calls.h"

#include <linux/capability.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>

#define USUAL_PRIORITY 20 /* getpriority returns 20 minus the niceness. */

int64_t call_uname(struct thread *thread, const uint64_t *arg)
{
    struct utsname names = {"Linux", "", "6.1.0", "#1 SMP", "x86_64", "(none)"};

    memcpy(names.nodename, thread->computer->name, sizeof thread->computer->name);
    return guest_write(thread, arg[0], &names, sizeof names);
}

int64_t call_sysinfo(struct thread *thread, const uint64_t *arg)
{
    struct sysinfo info;

    memset(&info, 0, sizeof info);
    info.uptime = (long)(computer_clock(thread->computer) / OCTO_SECOND);
    info.totalram = info.freeram = MEMORY_BYTES;
    info.procs = 1;
    info.mem_unit = 1;
    return guest_write(thread, arg[0], &info, sizeof info);
}

int64_t call_getrandom(struct thread *thread, const uint64_t *arg)
{
    const size_t size = octo_min_u64(arg[1], SCRATCH_BYTES);

    model_random(thread->computer, model_of(thread)->scratch, size);
    return guest_write(thread, arg[0], model_of(thread)->scratch, size) != 0 ? -EFAULT
                                                                             : (int64_t)size;
}

/* ---- The user -------------------------------------------------------------------------------- */

int64_t call_getuid(struct thread *thread, const uint64_t *arg)
{
    (void)thread;
    (void)arg;
    return TRACER_USER;
}

int64_t call_getresuid(struct thread *thread, const uint64_t *arg)
{
    for (uint32_t i = 0; i < 3; i++) {
        if (guest_write(thread, arg[i], &(uint32_t){TRACER_USER}, sizeof(uint32_t)) != 0)
            return -EFAULT;
    }
    return 0;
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

int64_t call_capget(struct thread *thread, const uint64_t *arg)
{
    static const struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3];
    uint32_t version;

    if (guest_read(thread, arg[0], &version, sizeof version) != 0)
        return -EFAULT;
    if (version == _LINUX_CAPABILITY_VERSION_3)
        return guest_write_if(thread, arg[1], none, sizeof none);
    (void)guest_write(thread, arg[0], &(uint32_t){_LINUX_CAPABILITY_VERSION_3}, sizeof version);
    return arg[1] == 0 ? 0 : -EINVAL;
}

/* ---- Limits ---------------------------------------------------------------------------------- */

void limits_init(struct process *process)
{
    for (uint32_t i = 0; i < RLIM_NLIMITS; i++)
        process->limits[i] = (struct rlimit){RLIM_INFINITY, RLIM_INFINITY};
    process->limits[RLIMIT_STACK].rlim_cur = TRACER_STACK_BYTES;
    process->limits[RLIMIT_CORE].rlim_cur = 0;
    process->limits[RLIMIT_NOFILE] = (struct rlimit){DESCRIPTORS_MAX, DESCRIPTORS_MAX};
}

/* Only the limit on descriptors has an effect. */
int64_t call_prlimit64(struct thread *thread, const uint64_t *arg)
{
    struct process *const process = process_find(thread, (int)arg[0]);
    const uint32_t resource = (uint32_t)arg[1];

    if (process == NULL || resource >= RLIM_NLIMITS)
        return process == NULL ? -ESRCH : -EINVAL;
    const struct rlimit old = process->limits[resource];
    struct rlimit limit = old;
    if (arg[2] != 0 && guest_read(thread, arg[2], &limit, sizeof limit) != 0)
        return -EFAULT;
    if (limit.rlim_cur > limit.rlim_max || limit.rlim_max > old.rlim_max)
        return limit.rlim_cur > limit.rlim_max ? -EINVAL : -EPERM;
    process->limits[resource] = limit;
    return guest_write_if(thread, arg[3], &old, sizeof old);
}

int64_t call_getrlimit(struct thread *thread, const uint64_t *arg)
{
    return call_prlimit64(thread, (const uint64_t[]){0, arg[0], 0, arg[1]});
}

int64_t call_setrlimit(struct thread *thread, const uint64_t *arg)
{
    return call_prlimit64(thread, (const uint64_t[]){0, arg[0], arg[1], 0});
}

/* ---- Scheduling ------------------------------------------------------------------------------ */

int64_t call_sched_getaffinity(struct thread *thread, const uint64_t *arg)
{
    const uint64_t cores = (1u << CORES) - 1;

    if ((uint32_t)arg[1] < sizeof cores)
        return -EINVAL;
    return guest_write(thread, arg[2], &cores, sizeof cores) != 0 ? -EFAULT : (int64_t)sizeof cores;
}

int64_t call_getcpu(struct thread *thread, const uint64_t *arg)
{
    (void)guest_write_if(thread, arg[1], &(uint32_t){0}, sizeof(uint32_t));
    return guest_write_if(thread, arg[0], &(uint32_t){0}, sizeof(uint32_t));
}

int64_t call_getpriority(struct thread *thread, const uint64_t *arg)
{
    (void)thread;
    (void)arg;
    return USUAL_PRIORITY;
}

int64_t call_sched_getparam(struct thread *thread, const uint64_t *arg)
{
    return guest_write(thread, arg[1], &(struct sched_param){0}, sizeof(struct sched_param));
}

/* ---- prctl ----------------------------------------------------------------------------------- */

static int64_t name_set(struct thread *thread, uint64_t address)
{
    char name[NAME_BYTES] = "";

    if (guest_string(thread, address, name, sizeof name - 1) == -EFAULT)
        return -EFAULT;
    memset(thread->name, 0, sizeof thread->name);
    memcpy(thread->name, name, strlen(name));
    return 0;
}

int64_t call_prctl(struct thread *thread, const uint64_t *arg)
{
    struct process *const process = thread->process;

    switch ((int)arg[0]) {
    case PR_SET_NAME:
        return name_set(thread, arg[1]);
    case PR_GET_NAME:
        return guest_write(thread, arg[1], thread->name, sizeof thread->name);
    case PR_SET_PDEATHSIG:
        if (arg[1] > SIGNALS)
            return -EINVAL;
        process->parent_death_signal = (int)arg[1];
        return 0;
    case PR_GET_PDEATHSIG:
        return guest_write(thread, arg[1], &process->parent_death_signal, sizeof(int));
    case PR_SET_CHILD_SUBREAPER:
        process->reaps_orphans = arg[1] != 0;
        return 0;
    case PR_GET_DUMPABLE:
    case PR_GET_NO_NEW_PRIVS:
    case PR_GET_THP_DISABLE:
        return 1;
    case PR_SET_DUMPABLE: /* These change nothing that a program can observe here. */
    case PR_SET_NO_NEW_PRIVS:
    case PR_SET_THP_DISABLE:
    case PR_SET_TIMERSLACK:
    case PR_SET_KEEPCAPS:
    case PR_SET_PTRACER:
    case PR_CAPBSET_READ:
    case PR_GET_SECCOMP:
    case PR_GET_SECUREBITS:
    case PR_GET_KEEPCAPS:
    case PR_MCE_KILL:
        return 0;
    case PR_GET_TIMERSLACK:
        return 50000;
    case PR_GET_CHILD_SUBREAPER:
        return guest_write(thread, arg[1], &(int){process->reaps_orphans}, sizeof(int));
    case PR_SET_MM:
    case PR_SET_SECUREBITS:
    case PR_CAPBSET_DROP:
        return -EPERM;
    case PR_SET_VMA: /* These depend on the kernel's configuration. */
    case PR_SET_SECCOMP:
    case PR_CAP_AMBIENT:
    case PR_GET_SPECULATION_CTRL:
    case PR_SET_SPECULATION_CTRL:
    case PR_GET_TID_ADDRESS:
        return -EINVAL;
    default:
        return model_undecided(thread, "calls prctl with the option %d, which is not simulated",
                               (int)arg[0]);
    }
}
