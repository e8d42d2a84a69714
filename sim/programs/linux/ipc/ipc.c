#include "sim/programs/linux/ipc/ipc.h"

#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/stat.h>

bool ipc_permits(const struct ipc_perm *rights, uint32_t wanted)
{
    return (wanted & ~rights->mode) == 0;
}

int ipc_get_check(const struct ipc_perm *found, key_t key, uint32_t flags)
{
    if (found == NULL)
        return key == IPC_PRIVATE || (flags & IPC_CREAT) != 0 ? 0 : -ENOENT;
    if ((flags & IPC_CREAT) != 0 && (flags & IPC_EXCL) != 0)
        return -EEXIST;
    return ipc_permits(found, (flags | flags << 3 | flags << 6) & S_IRWXU) ? 0 : -EACCES;
}

void ipc_rights_init(const struct thread *thread, struct ipc_perm *rights, key_t key,
                     uint32_t flags)
{
    rights->__key = key;
    rights->uid = rights->cuid = thread->user.uid.effective;
    rights->gid = rights->cgid = thread->user.gid.effective;
    rights->mode = flags & 0777;
}

int ipc_rights_set(const struct thread *thread, struct ipc_perm *rights, guest_ptr facts,
                   time_t *changed)
{
    struct ipc_perm wanted;

    if (guest_read(thread, facts, &wanted, sizeof wanted) != 0)
        return -EFAULT;
    rights->uid = wanted.uid;
    rights->gid = wanted.gid;
    rights->mode = (rights->mode & ~0777u) | (wanted.mode & 0777);
    *changed = ipc_now(thread);
    return 0;
}

int64_t ipc_refuse(const struct thread *thread, const char *kind, int command)
{
    static const struct named_number commands[] = {
        NAMED(IPC_INFO), NAMED(SHM_LOCK), NAMED(SHM_UNLOCK),   NAMED(SHM_STAT),     NAMED(SHM_INFO),
        NAMED(SEM_STAT), NAMED(SEM_INFO), NAMED(SHM_STAT_ANY), NAMED(SEM_STAT_ANY), {0, NULL}};

    return model_refuse_number(thread, EINVAL, commands, kind, (uint32_t)command);
}

time_t ipc_now(const struct thread *thread)
{
    return (time_t)(computer_wall(thread->computer) / OCTO_SECOND);
}
