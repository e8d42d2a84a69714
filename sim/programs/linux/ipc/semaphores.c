/* System V semaphores. As on Linux, whoever changes a set performs the operations that wait for it,
 * in their order. So no waiter is overtaken, and none misses a zero that does not last. */
#include "sim/programs/linux/calls.h"
#include "sim/programs/linux/ipc/ipc.h"

#include <sys/sem.h>

#define SETS_MAX       32000u /* kernel.sem has these three. */
#define SEMAPHORES_MAX 32000
#define OPERATIONS_MAX 500u
#define VALUE_MAX      32767

/* This is one semop. If another thread ends its wait, thread->progress is 1 plus the errno. */
struct request {
    struct request *next;
    struct thread *thread;
    uint32_t count, blocked; /* The latter is the operation that has to wait. */
    struct sembuf operations[];
};

/* The end of a process adds these to the values. */
struct undo {
    struct undo *next;
    const struct process *process;
    int amounts[];
};

struct semaphore_set {
    struct semaphore_set *next;
    int id;
    struct semid_ds facts;
    struct request *waiting;
    struct undo *undos;
    struct semaphore {
        int value, process; /* that has changed it last */
    } items[];
};

static struct semaphore_set *set_find(const struct computer *computer, int id)
{
    struct semaphore_set *set = computer->semaphores;

    while (set != NULL && set->id != id)
        set = set->next;
    return set;
}

/* ---- Operations ------------------------------------------------------------------------------ */

static int *undo_amounts(struct semaphore_set *set, const struct process *process)
{
    struct undo **link = &set->undos;

    while (*link != NULL && (*link)->process != process)
        link = &(*link)->next;
    if (*link == NULL) {
        *link = model_alloc(process->computer->model,
                            sizeof **link + set->facts.sem_nsems * sizeof(int));
        (*link)->process = process;
    }
    return (*link)->amounts;
}

static void operation_apply(struct semaphore_set *set, const struct request *request, uint32_t i,
                            int sign)
{
    const struct sembuf *const operation = &request->operations[i];

    set->items[operation->sem_num].value += sign * operation->sem_op;
    if ((operation->sem_flg & SEM_UNDO) != 0)
        undo_amounts(set, request->thread->process)[operation->sem_num] -= sign * operation->sem_op;
}

/* Returns 0 if an operation can be made now, and otherwise a negative errno or CALL_WAITS. */
static int64_t operation_check(struct semaphore_set *set, const struct request *request, uint32_t i)
{
    const struct sembuf *const operation = &request->operations[i];
    const int value = set->items[operation->sem_num].value + operation->sem_op;

    if (operation->sem_op == 0 ? value != 0 : value < 0)
        return (operation->sem_flg & IPC_NOWAIT) != 0 ? -EAGAIN : CALL_WAITS;
    const int undone =
        (operation->sem_flg & SEM_UNDO) == 0
            ? 0
            : undo_amounts(set, request->thread->process)[operation->sem_num] - operation->sem_op;
    return value > VALUE_MAX || undone > VALUE_MAX || undone < -VALUE_MAX - 1 ? -ERANGE : 0;
}

/* Performs all operations or none, and returns as operation_check does. */
static int64_t request_try(struct semaphore_set *set, struct request *request)
{
    for (uint32_t i = 0; i < request->count; i++) {
        const int64_t result = operation_check(set, request, i);
        if (result == 0) {
            operation_apply(set, request, i, 1);
            continue;
        }
        for (request->blocked = i; i-- > 0;)
            operation_apply(set, request, i, -1);
        return result;
    }
    for (uint32_t i = 0; i < request->count; i++)
        set->items[request->operations[i].sem_num].process = request->thread->process->id;
    set->facts.sem_otime = ipc_now(request->thread);
    return 0;
}

static void request_end(struct request **link, int error)
{
    struct request *const request = *link;

    *link = request->next;
    request->thread->progress = 1 + (uint64_t)error;
    thread_wake(request->thread);
    model_free(model_of(request->thread), request);
}

static void set_changed(struct semaphore_set *set)
{
    for (struct request **link = &set->waiting; *link != NULL;) {
        const int64_t result = request_try(set, *link);
        if (result != CALL_WAITS)
            request_end(link, (int)-result);
        link = result == CALL_WAITS ? &(*link)->next : &set->waiting;
    }
}

void semaphores_forget(const struct thread *thread)
{
    for (struct semaphore_set *set = thread->computer->semaphores; set != NULL; set = set->next) {
        struct request **link = &set->waiting;
        while (*link != NULL && (*link)->thread != thread)
            link = &(*link)->next;
        model_free(model_of(thread), *link);
        *link = *link != NULL ? (*link)->next : NULL;
    }
}

void semaphores_undo(const struct process *process)
{
    for (struct semaphore_set *set = process->computer->semaphores; set != NULL; set = set->next) {
        struct undo **link = &set->undos;
        while (*link != NULL && (*link)->process != process)
            link = &(*link)->next;
        struct undo *const undo = *link;
        if (undo == NULL)
            continue;
        *link = undo->next;
        for (size_t i = 0; i < set->facts.sem_nsems; i++) {
            const int value = set->items[i].value + undo->amounts[i];
            if (undo->amounts[i] != 0)
                set->items[i] = (struct semaphore){
                    value < 0 ? 0 : (int)octo_min_u64((uint32_t)value, VALUE_MAX), process->id};
        }
        model_free(process->computer->model, undo);
        set_changed(set);
    }
}

static int request_check(const struct semaphore_set *set, const struct request *request)
{
    uint32_t wanted = S_IRUSR;

    if (set == NULL)
        return -EINVAL;
    for (uint32_t i = 0; i < request->count; i++) {
        if (request->operations[i].sem_num >= set->facts.sem_nsems)
            return -EFBIG;
        wanted = request->operations[i].sem_op != 0 ? S_IWUSR : wanted;
    }
    return ipc_permits(&set->facts.sem_perm, wanted) ? 0 : -EACCES;
}

/* The request is in the set's list if the result is CALL_WAITS. */
static int64_t request_make(struct thread *thread, int id, guest_ptr operations, uint32_t count)
{
    struct semaphore_set *const set = set_find(thread->computer, id);
    const size_t size = count * sizeof(struct sembuf);
    struct request *const request = model_alloc(model_of(thread), sizeof *request + size);

    request->thread = thread;
    request->count = count;
    int64_t result = guest_read(thread, operations, request->operations, size);
    if (result == 0 && (result = request_check(set, request)) == 0 &&
        (result = request_try(set, request)) == 0)
        set_changed(set);
    if (result != CALL_WAITS) {
        model_free(model_of(thread), request);
        return result;
    }
    struct request **link = &set->waiting;
    while (*link != NULL)
        link = &(*link)->next;
    *link = request;
    return result;
}

int64_t call_semtimedop(struct thread *thread, int id, guest_ptr operations, uint32_t count,
                        guest_ptr timeout)
{
    int64_t result;
    uint64_t ns;

    if (thread->progress != 0)
        return 1 - (int64_t)thread->progress;
    if (count == 0 || count > OPERATIONS_MAX)
        return count == 0 ? -EINVAL : -E2BIG;
    if (!thread->retry) {
        if ((result = guest_time(thread, timeout, 1, &ns)) != 0 ||
            (result = request_make(thread, id, operations, count)) != CALL_WAITS)
            return result;
        thread_timeout(thread, ns);
    }
    result = thread->continued ? -EINTR : thread_wait(thread, WAIT_SLEEP, INTERRUPT_FAILS, -EAGAIN);
    if (result != CALL_WAITS)
        semaphores_forget(thread);
    return result;
}

int64_t call_semop(struct thread *thread, int id, guest_ptr operations, uint32_t count)
{
    return call_semtimedop(thread, id, operations, count, 0);
}

/* ---- Sets ------------------------------------------------------------------------------------ */

int64_t call_semget(struct thread *thread, key_t key, int count, uint32_t flags)
{
    struct computer *const computer = thread->computer;
    struct semaphore_set *set = computer->semaphores;
    uint32_t sets = 0;

    if (count < 0 || count > SEMAPHORES_MAX)
        return -EINVAL;
    for (; set != NULL && (key == IPC_PRIVATE || set->facts.sem_perm.__key != key); set = set->next)
        sets++;
    int error = ipc_get_check(set != NULL ? &set->facts.sem_perm : NULL, key, flags);
    if (error == 0 && (set != NULL ? (size_t)count > set->facts.sem_nsems : count == 0))
        error = -EINVAL;
    if (error != 0 || set != NULL)
        return error != 0 ? error : set->id;
    if (sets == SETS_MAX)
        return -ENOSPC;
    set = model_alloc(computer->model, sizeof *set + (size_t)count * sizeof set->items[0]);
    set->next = computer->semaphores;
    set->id = ++computer->last_ipc_id;
    ipc_rights_init(thread, &set->facts.sem_perm, key, flags);
    set->facts.sem_nsems = (size_t)count;
    set->facts.sem_ctime = ipc_now(thread);
    computer->semaphores = set;
    return set->id;
}

static void set_remove(struct computer *computer, struct semaphore_set *set)
{
    struct semaphore_set **link = &computer->semaphores;

    while (*link != set)
        link = &(*link)->next;
    *link = set->next;
    while (set->waiting != NULL)
        request_end(&set->waiting, EIDRM);
    for (struct undo *undo = set->undos; undo != NULL; undo = undo->next)
        model_free(computer->model, undo);
    model_free(computer->model, set);
}

void semaphores_drop(struct computer *computer)
{
    while (computer->semaphores != NULL)
        set_remove(computer, computer->semaphores);
}

/* Sets `count` values from `first` on, which no end of a process will undo. */
static int values_set(struct thread *thread, struct semaphore_set *set, size_t first,
                      const uint16_t *values, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (values[i] > VALUE_MAX)
            return -ERANGE;
    }
    for (size_t i = 0; i < count; i++) {
        set->items[first + i] = (struct semaphore){values[i], thread->process->id};
        for (struct undo *undo = set->undos; undo != NULL; undo = undo->next)
            undo->amounts[first + i] = 0;
    }
    set->facts.sem_ctime = ipc_now(thread);
    set_changed(set);
    return 0;
}

static int64_t semaphore_control(struct thread *thread, struct semaphore_set *set, uint32_t number,
                                 int command, uint32_t value)
{
    int waiters = 0;

    if (number >= set->facts.sem_nsems)
        return -EINVAL;
    if (command == SETVAL)
        return values_set(thread, set, number,
                          &(uint16_t){(uint16_t)octo_min_u64(value, UINT16_MAX)}, 1);
    if (command == GETVAL || command == GETPID)
        return command == GETVAL ? set->items[number].value : set->items[number].process;
    for (const struct request *request = set->waiting; request != NULL; request = request->next) {
        const struct sembuf *const operation = &request->operations[request->blocked];
        waiters += operation->sem_num == number && (operation->sem_op == 0) == (command == GETZCNT);
    }
    return waiters;
}

int64_t call_semctl(struct thread *thread, int id, uint32_t number, int command, uint64_t argument)
{
    struct semaphore_set *const set = set_find(thread->computer, id);
    uint16_t *const values = (uint16_t *)(void *)model_of(thread)->scratch;

    if (command != IPC_RMID && command != IPC_SET && command != IPC_STAT &&
        (command < GETPID || command > SETALL))
        return ipc_refuse(thread, "semctl command", command);
    if (set == NULL)
        return -EINVAL;
    if (command == IPC_RMID) {
        set_remove(thread->computer, set);
        return 0;
    }
    if (command == IPC_SET)
        return ipc_rights_set(thread, &set->facts.sem_perm, argument, &set->facts.sem_ctime);
    if (!ipc_permits(&set->facts.sem_perm,
                     command == SETVAL || command == SETALL ? S_IWUSR : S_IRUSR))
        return -EACCES;
    if (command == IPC_STAT)
        return guest_write(thread, argument, &set->facts, sizeof set->facts);
    if (command != GETALL && command != SETALL)
        return semaphore_control(thread, set, number, command, (uint32_t)argument);
    const size_t count = set->facts.sem_nsems;
    for (size_t i = 0; i < count; i++)
        values[i] = (uint16_t)set->items[i].value;
    if (command == GETALL)
        return guest_write(thread, argument, values, count * sizeof *values);
    if (guest_read(thread, argument, values, count * sizeof *values) != 0)
        return -EFAULT;
    return values_set(thread, set, 0, values, count);
}
