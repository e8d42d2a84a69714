/* prctl. An option that is not performed here is refused by its name. */
#include "sim/programs/linux/calls.h"
#include "sim/scenario/programs.h"

#include <stdlib.h>
#include <sys/prctl.h>

#define TELLING_BYTES      8u /* A shorter part of a secret may be in any name by chance. */
#define SECRET_LEAST_BYTES 4u /* So may a shorter value. */

/* clang-format off */
static const struct named_number privileged[] = {
    NAMED(PR_CAPBSET_DROP), NAMED(PR_SET_SECUREBITS), NAMED(PR_SET_MM), NAMED(PR_SET_IO_FLUSHER),
    NAMED(PR_GET_IO_FLUSHER), {0, NULL}};
/* These depend on the kernel's configuration, or belong to other processors. */
static const struct named_number lacking[] = {
    NAMED(PR_GET_UNALIGN), NAMED(PR_SET_UNALIGN), NAMED(PR_GET_FPEMU), NAMED(PR_SET_FPEMU),
    NAMED(PR_GET_FPEXC), NAMED(PR_SET_FPEXC), NAMED(PR_GET_ENDIAN), NAMED(PR_SET_ENDIAN),
    NAMED(PR_GET_SECCOMP), NAMED(PR_SET_SECCOMP), NAMED(PR_SET_TSC), NAMED(PR_SET_TIMING),
    NAMED(PR_TASK_PERF_EVENTS_DISABLE), NAMED(PR_TASK_PERF_EVENTS_ENABLE), NAMED(PR_MCE_KILL),
    NAMED(PR_MCE_KILL_GET), NAMED(PR_SET_PTRACER), NAMED(PR_MPX_ENABLE_MANAGEMENT),
    NAMED(PR_MPX_DISABLE_MANAGEMENT), NAMED(PR_SET_FP_MODE), NAMED(PR_GET_FP_MODE),
    NAMED(PR_CAP_AMBIENT), NAMED(PR_SVE_SET_VL), NAMED(PR_SVE_GET_VL),
    NAMED(PR_GET_SPECULATION_CTRL), NAMED(PR_SET_SPECULATION_CTRL), NAMED(PR_PAC_RESET_KEYS),
    NAMED(PR_SET_TAGGED_ADDR_CTRL), NAMED(PR_GET_TAGGED_ADDR_CTRL),
    NAMED(PR_SET_SYSCALL_USER_DISPATCH), NAMED(PR_PAC_SET_ENABLED_KEYS),
    NAMED(PR_PAC_GET_ENABLED_KEYS), NAMED(PR_SCHED_CORE), NAMED(PR_SET_VMA),
    {63, "PR_SME_SET_VL"}, {64, "PR_SME_GET_VL"}, {65, "PR_SET_MDWE"}, {66, "PR_GET_MDWE"},
    {67, "PR_SET_MEMORY_MERGE"}, {68, "PR_GET_MEMORY_MERGE"}, {0x41555856, "PR_GET_AUXV"},
    {0, NULL}};
/* clang-format on */

/* The story in a minimized plan has the names of threads, and must not have a variable's value that
 * the scenario leaves out. */
static void secret_mask(struct thread *thread, const char *value)
{
    const size_t size = strlen(value), part = octo_min_u64(size, TELLING_BYTES);

    for (size_t at = 0; size >= SECRET_LEAST_BYTES && at + part < NAME_BYTES; at++) {
        if (memmem(value, size, thread->comm + at, part) != NULL)
            memset(thread->name + at, '*', part);
    }
}

void thread_rename(struct thread *thread, const char *name)
{
    const struct programs *const programs = model_of(thread)->settings.inputs;

    memset(thread->comm, 0, sizeof thread->comm);
    memcpy(thread->comm, name, strnlen(name, NAME_BYTES - 1));
    memcpy(thread->name, thread->comm, sizeof thread->name);
    if (!test_kind_of(programs)->runs_in_place)
        return;
    for (char **item = programs->test.environment; item != NULL && *item != NULL; item++) {
        const char *const value = strchr(*item, '=') == NULL ? getenv(*item) : NULL;
        if (value != NULL)
            secret_mask(thread, value);
    }
}

static int64_t name_set(struct thread *thread, guest_ptr address)
{
    char name[NAME_BYTES] = "";

    if (guest_string(thread, address, name, sizeof name - 1) == -EFAULT)
        return -EFAULT;
    thread_rename(thread, name);
    return 0;
}

static int64_t flag_set(bool *flag, uint64_t value)
{
    if (value > 1)
        return -EINVAL;
    *flag = value == 1;
    return 0;
}

/* These are only stored, because what they would affect is not simulated. */
static int64_t stored_option(struct thread *thread, uint32_t option, uint64_t value)
{
    struct process_options *const options = &thread->process->options;

    switch (option) {
    case PR_SET_DUMPABLE:
        return flag_set(&options->dumpable, value);
    case PR_GET_DUMPABLE:
        return options->dumpable;
    case PR_SET_KEEPCAPS:
        return flag_set(&options->keeps_capabilities, value);
    case PR_GET_KEEPCAPS:
        return options->keeps_capabilities;
    case PR_SET_NO_NEW_PRIVS:
        return value == 1 ? flag_set(&options->no_new_privileges, value) : -EINVAL;
    case PR_GET_NO_NEW_PRIVS:
        return options->no_new_privileges;
    case PR_SET_THP_DISABLE:
        return flag_set(&options->no_huge_pages, value != 0);
    case PR_GET_THP_DISABLE:
        return options->no_huge_pages;
    default:
        break;
    }
    if (number_name(privileged, option) != NULL)
        return model_refuse(thread, EPERM, number_name(privileged, option));
    return model_refuse_number(thread, EINVAL, lacking, "prctl option", option);
}

int64_t call_prctl(struct thread *thread, uint32_t option, uint64_t value)
{
    struct process *const process = thread->process;

    switch (option) {
    case PR_SET_NAME:
        return name_set(thread, value);
    case PR_GET_NAME:
        return guest_write(thread, value, thread->comm, sizeof thread->comm);
    case PR_SET_PDEATHSIG:
        if (value > SIGNALS)
            return -EINVAL;
        process->parent_death_signal = (int)value;
        return 0;
    case PR_GET_PDEATHSIG:
        return guest_write(thread, value, &process->parent_death_signal, sizeof(int));
    case PR_SET_CHILD_SUBREAPER:
        return flag_set(&process->reaps_orphans, value != 0);
    case PR_GET_CHILD_SUBREAPER:
        return guest_write(thread, value, &(int){process->reaps_orphans}, sizeof(int));
    case PR_SET_TIMERSLACK:
        thread->options.slack_ns = value != 0 ? octo_min_u64(value, INT64_MAX / 4) : SLACK_NS;
        return 0;
    case PR_GET_TIMERSLACK:
        return (int64_t)thread->options.slack_ns;
    case PR_GET_TID_ADDRESS:
        return guest_write(thread, value, &thread->clear_id_at, sizeof thread->clear_id_at);
    case PR_GET_TSC:
        return guest_write(thread, value, &(int){PR_TSC_ENABLE}, sizeof(int));
    case PR_GET_TIMING:
        return PR_TIMING_STATISTICAL;
    case PR_CAPBSET_READ:
        return value <= CAPABILITY_LAST ? (int64_t)thread->user.bounding >> value & 1 : -EINVAL;
    case PR_GET_SECUREBITS:
        return thread->user.secure_bits;
    case PR_CAPBSET_DROP:
    case PR_SET_SECUREBITS:
    case PR_CAP_AMBIENT:
        return thread->computer->container != NULL ? capabilities_control(thread, option, value)
                                                   : stored_option(thread, option, value);
    default:
        return stored_option(thread, option, value);
    }
}
