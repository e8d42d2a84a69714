/* What System V shared memory and semaphores have in common. Private to sim/programs/linux/. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_IPC_H
#define OCTO_SIM_PROGRAMS_LINUX_IPC_H

#include "sim/programs/linux/model.h"

#include <sys/ipc.h>

/* ipc_get_check returns 0 or the negative errno of a shmget or semget. `found` belongs to the
 * object with the key. If it is NULL, a result of 0 means that one is to be made, with
 * ipc_rights_init. */
int ipc_get_check(const struct ipc_perm *found, key_t key, uint32_t flags);
void ipc_rights_init(const struct thread *thread, struct ipc_perm *rights, key_t key,
                     uint32_t flags);
/* ipc_permits takes the owner's permission bits, such as S_IRUSR. */
bool ipc_permits(const struct ipc_perm *rights, uint32_t wanted);
/* ipc_rights_set performs IPC_SET, and returns 0 or -EFAULT. */
int ipc_rights_set(const struct thread *thread, struct ipc_perm *rights, guest_ptr facts,
                   time_t *changed);
/* ipc_refuse refuses a command of shmctl or semctl. */
int64_t ipc_refuse(const struct thread *thread, const char *kind, int command);
time_t ipc_now(const struct thread *thread);

#endif
