/* The calls about users, groups and capabilities. Each changes only the calling thread. */
#include "sim/programs/linux/calls.h"

#include <linux/securebits.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#define GROUPS_MAX 65536u

/* ---- Questions ------------------------------------------------------------------------------- */

bool ids_have(const struct ids *ids, uint32_t id)
{
    return id == ids->real || id == ids->effective || id == ids->saved;
}

bool user_is_in(const struct credentials *user, uint32_t group)
{
    for (uint32_t i = 0; i < user->group_count; i++) {
        if (user->groups[i] == group)
            return true;
    }
    return user->gid.files == group;
}

bool user_owns(const struct credentials *user, const struct inode *inode)
{
    return inode->owner == user->uid.files || user_can(user, CAP_FOWNER);
}

bool user_may_signal(const struct credentials *user, const struct credentials *target)
{
    const struct ids *const own = &user->uid, *const other = &target->uid;

    return own->real == other->real || own->real == other->saved || own->effective == other->real ||
           own->effective == other->saved || user_can(user, CAP_KILL);
}

struct credentials credentials_of(uint32_t uid, uint32_t gid, uint32_t bounding)
{
    return (struct credentials){.uid = {uid, uid, uid, uid},
                                .gid = {gid, gid, gid, gid},
                                .effective = uid == 0 ? bounding : 0,
                                .permitted = uid == 0 ? bounding : 0,
                                .bounding = bounding};
}

struct credentials credentials_real(const struct credentials *user)
{
    struct credentials real = *user;

    real.uid.files = user->uid.real;
    real.gid.files = user->gid.real;
    if ((user->secure_bits & SECBIT_NO_SETUID_FIXUP) == 0)
        real.effective = user->uid.real == 0 ? user->permitted : 0;
    return real;
}

/* Every change ends with this, which returns 0. */
static int published(struct thread *thread)
{
    thread->process->user = thread->user;
    return 0;
}

void credentials_exec(struct thread *thread, const struct inode *program)
{
    struct credentials *const user = &thread->user;
    const uint32_t mode = thread->process->options.no_new_privileges ? 0 : program->mode;

    if (thread->computer->container == NULL)
        return;
    if ((mode & S_ISUID) != 0)
        user->uid.effective = program->owner;
    if ((mode & S_ISGID) != 0 && (mode & S_IXGRP) != 0)
        user->gid.effective = program->group;
    user->uid.saved = user->uid.files = user->uid.effective;
    user->gid.saved = user->gid.files = user->gid.effective;
    if (user->uid.effective != user->uid.real || user->gid.effective != user->gid.real)
        user->ambient = 0;
    const bool is_root = ids_have(&user->uid, 0) && (user->secure_bits & SECBIT_NOROOT) == 0;
    const uint32_t most = thread->process->options.no_new_privileges ? user->permitted : UINT32_MAX;
    user->permitted = (is_root ? (user->inheritable | user->bounding) & most : 0) | user->ambient;
    user->effective = user->uid.effective == 0 ? user->permitted : user->ambient;
    thread->process->options.keeps_capabilities = false;
    (void)published(thread);
}

/* ---- IDs: each call has a twin for groups ---------------------------------------------------- */

static bool is_about_groups(const struct thread *thread)
{
    const uint64_t number = thread->call.number;

    return number == SYS_getgid || number == SYS_getegid || number == SYS_getresgid ||
           number == SYS_setgid || number == SYS_setregid || number == SYS_setresgid ||
           number == SYS_setfsgid;
}

static struct ids *ids_of(struct thread *thread)
{
    return is_about_groups(thread) ? &thread->user.gid : &thread->user.uid;
}

static bool may_take_any(const struct thread *thread)
{
    return user_can(&thread->user, is_about_groups(thread) ? CAP_SETGID : CAP_SETUID);
}

static bool may_take(struct thread *thread, uint32_t id)
{
    return id == NO_ID || ids_have(ids_of(thread), id) || may_take_any(thread);
}

int64_t call_getuid(struct thread *thread)
{
    return ids_of(thread)->real;
}

int64_t call_geteuid(struct thread *thread)
{
    return ids_of(thread)->effective;
}

int64_t call_getresuid(struct thread *thread, guest_ptr real, guest_ptr effective, guest_ptr saved)
{
    const struct ids *const ids = ids_of(thread);

    if (guest_write(thread, real, &ids->real, sizeof ids->real) != 0 ||
        guest_write(thread, effective, &ids->effective, sizeof ids->effective) != 0)
        return -EFAULT;
    return guest_write(thread, saved, &ids->saved, sizeof ids->saved);
}

/* Capabilities come and go with the ID of root. */
static void capabilities_follow(struct thread *thread, const struct ids *old)
{
    struct credentials *const user = &thread->user;

    if ((user->secure_bits & SECBIT_NO_SETUID_FIXUP) != 0)
        return;
    if (ids_have(old, 0) && !ids_have(&user->uid, 0)) {
        user->ambient = 0;
        if (!thread->process->options.keeps_capabilities)
            user->permitted = user->effective = 0;
    }
    if ((old->effective == 0) != (user->uid.effective == 0))
        user->effective = old->effective == 0 ? 0 : user->permitted;
}

int64_t call_setresuid(struct thread *thread, uint32_t real, uint32_t effective, uint32_t saved)
{
    struct ids *const ids = ids_of(thread);
    const struct ids old = thread->user.uid;

    if (!may_take(thread, real) || !may_take(thread, effective) || !may_take(thread, saved))
        return -EPERM;
    ids->real = real != NO_ID ? real : ids->real;
    ids->files = ids->effective = effective != NO_ID ? effective : ids->effective;
    ids->saved = saved != NO_ID ? saved : ids->saved;
    capabilities_follow(thread, &old);
    return published(thread);
}

int64_t call_setuid(struct thread *thread, uint32_t id)
{
    if (id == NO_ID)
        return -EINVAL;
    if (may_take_any(thread))
        return call_setresuid(thread, id, id, id);
    if (id != ids_of(thread)->real && id != ids_of(thread)->saved)
        return -EPERM;
    return call_setresuid(thread, NO_ID, id, NO_ID);
}

int64_t call_setreuid(struct thread *thread, uint32_t real, uint32_t effective)
{
    const struct ids *const ids = ids_of(thread);
    const bool saves = real != NO_ID || (effective != NO_ID && effective != ids->real);

    if (real != NO_ID && real != ids->real && real != ids->effective && !may_take_any(thread))
        return -EPERM;
    effective = effective != NO_ID ? effective : ids->effective;
    return call_setresuid(thread, real, effective, saves ? effective : NO_ID);
}

/* It returns the former ID, even if it fails. */
int64_t call_setfsuid(struct thread *thread, uint32_t id)
{
    static const uint32_t of_files = 1u << CAP_CHOWN | 1u << CAP_DAC_OVERRIDE | 1u << CAP_FOWNER |
                                     1u << CAP_FSETID | 1u << CAP_MKNOD;
    struct credentials *const user = &thread->user;
    const uint32_t old = ids_of(thread)->files;

    if (id == NO_ID || !may_take(thread, id))
        return old;
    ids_of(thread)->files = id;
    if (!is_about_groups(thread) && (old == 0) != (id == 0) &&
        (user->secure_bits & SECBIT_NO_SETUID_FIXUP) == 0)
        user->effective =
            (user->effective & ~of_files) | (id == 0 ? user->permitted & of_files : 0);
    (void)published(thread);
    return old;
}

/* ---- Supplementary groups -------------------------------------------------------------------- */

static int group_compare(const void *left, const void *right)
{
    const uint32_t a = *(const uint32_t *)left, b = *(const uint32_t *)right;

    return (a > b) - (a < b);
}

void credentials_groups_set(struct credentials *user, uint32_t *groups, uint32_t count)
{
    qsort(groups, count, sizeof *groups, group_compare);
    user->groups = groups;
    user->group_count = count;
}

int64_t call_getgroups(struct thread *thread, int capacity, guest_ptr list)
{
    const uint32_t count = thread->user.group_count;

    if (capacity < 0 || (capacity > 0 && (uint32_t)capacity < count))
        return -EINVAL;
    if (capacity > 0 && count > 0 &&
        guest_write(thread, list, thread->user.groups, count * sizeof(uint32_t)) != 0)
        return -EFAULT;
    return count;
}

int64_t call_setgroups(struct thread *thread, uint32_t count, guest_ptr list)
{
    if (thread->computer->container == NULL)
        return model_refuse(thread, EPERM, "setgroups");
    if (!user_can(&thread->user, CAP_SETGID))
        return -EPERM;
    if (count > GROUPS_MAX)
        return -EINVAL;
    uint32_t *const groups = model_alloc(model_of(thread), count * sizeof *groups);
    if (count > 0 && guest_read(thread, list, groups, count * sizeof *groups) != 0) {
        model_free(model_of(thread), groups);
        return -EFAULT;
    }
    credentials_groups_set(&thread->user, groups, count);
    return published(thread);
}

/* Entry scripts change the user with `chroot --userspec USER /`. No other root is simulated. */
int64_t call_chroot(struct thread *thread, guest_ptr path)
{
    struct place place = {.inode = NULL};
    const int error = user_can(&thread->user, CAP_SYS_CHROOT)
                          ? path_existing(thread, AT_FDCWD, path, RESOLVE_FOLLOW, &place)
                          : 0;

    if (error != 0 || place.inode == thread->computer->root)
        return error;
    return model_refuse(thread, EPERM, "chroot");
}

/* ---- Capabilities ---------------------------------------------------------------------------- */

/* Returns how many sets of 32 capabilities the header asks for, or a negative errno. */
static int capability_sets(const struct thread *thread, guest_ptr address, const struct thread **of)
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
    if (header.pid != 0 && (*of = thread_find(thread->computer, header.pid)) == NULL)
        return -ESRCH;
    return header.version == _LINUX_CAPABILITY_VERSION_1 ? 1 : _LINUX_CAPABILITY_U32S_3;
}

int64_t call_capget(struct thread *thread, guest_ptr header, guest_ptr data)
{
    const struct thread *of = thread;
    const int sets = capability_sets(thread, header, &of);

    if (data == 0 && sets != -EFAULT) /* The program only asks for the version. */
        return 0;
    if (sets < 0)
        return sets;
    const struct __user_cap_data_struct held[_LINUX_CAPABILITY_U32S_3] = {
        {of->user.effective, of->user.permitted, of->user.inheritable}};
    return guest_write(thread, data, held, (size_t)sets * sizeof *held);
}

int64_t call_capset(struct thread *thread, guest_ptr header, guest_ptr data)
{
    struct __user_cap_data_struct wanted[_LINUX_CAPABILITY_U32S_3] = {0};
    struct credentials *const user = &thread->user;
    const struct thread *of = thread;
    const int sets = capability_sets(thread, header, &of);
    const uint32_t addable =
        user_can(user, CAP_SETPCAP) ? user->bounding : user->bounding & user->permitted;

    if (sets < 0)
        return sets;
    if (guest_read(thread, data, wanted, (size_t)sets * sizeof *wanted) != 0)
        return -EFAULT;
    if ((wanted[1].effective | wanted[1].permitted | wanted[1].inheritable) != 0 ||
        (wanted->permitted & ~user->permitted) != 0 ||
        (wanted->effective & ~wanted->permitted) != 0 ||
        (wanted->inheritable & ~(user->inheritable | addable)) != 0)
        return -EPERM;
    user->effective = wanted->effective;
    user->permitted = wanted->permitted;
    user->inheritable = wanted->inheritable;
    user->ambient &= user->permitted & user->inheritable;
    return published(thread);
}

static int ambient_control(struct thread *thread, uint64_t command, uint64_t capability)
{
    struct credentials *const user = &thread->user;

    if (capability > CAPABILITY_LAST || command < PR_CAP_AMBIENT_IS_SET ||
        command > PR_CAP_AMBIENT_CLEAR_ALL)
        return -EINVAL;
    const uint32_t bit = (uint32_t)(1ull << capability);
    if (command == PR_CAP_AMBIENT_IS_SET)
        return (user->ambient & bit) != 0;
    if (command != PR_CAP_AMBIENT_RAISE)
        user->ambient &= command == PR_CAP_AMBIENT_LOWER ? ~bit : 0;
    else if ((user->permitted & user->inheritable & bit) != 0 &&
             (user->secure_bits & SECBIT_NO_CAP_AMBIENT_RAISE) == 0)
        user->ambient |= bit;
    else
        return -EPERM;
    return published(thread);
}

/* Each of these bits is followed by its lock. */
static int secure_bits_set(struct thread *thread, uint64_t bits)
{
    bool *const keeps = &thread->process->options.keeps_capabilities;
    const uint32_t old = thread->user.secure_bits | (*keeps ? SECBIT_KEEP_CAPS : 0u);
    const uint32_t locks = old & SECURE_ALL_LOCKS;

    if (bits > UINT8_MAX || ((bits ^ old) & (locks | locks >> 1)) != 0)
        return -EPERM;
    *keeps = (bits & SECBIT_KEEP_CAPS) != 0;
    thread->user.secure_bits = (uint32_t)bits & ~(uint32_t)SECBIT_KEEP_CAPS;
    return published(thread);
}

int64_t capabilities_control(struct thread *thread, uint32_t option, uint64_t value)
{
    if (option == PR_CAP_AMBIENT)
        return ambient_control(thread, value, thread->call.arguments[2]);
    if (!user_can(&thread->user, CAP_SETPCAP))
        return -EPERM;
    if (option == PR_SET_SECUREBITS)
        return secure_bits_set(thread, value);
    if (value > CAPABILITY_LAST)
        return -EINVAL;
    thread->user.bounding &= ~(uint32_t)(1ull << value);
    return published(thread);
}
